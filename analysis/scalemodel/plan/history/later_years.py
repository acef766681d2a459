"""How planned figures by month go on after their last row. All figures are logarithms, one for each month in a row."""

import numpy as np

from ..._base.arrays import Floats

NEARBY_MONTHS = 5
"""The rows that give a month's usual level. A rise or a fall is lasting once it has most of them."""

MIN_UNUSUAL_OFFSET = 0.1
"""A month that is closer to its usual level is on the curve of the figures."""

QUARTER = 3
"""Growth is measured over this many months, because a budget can be rounded, or rise only with each quarter."""


def unusual_offsets(logs: Floats) -> Floats:
    """Return how far each month is from the median of the nearby months, or 0 if it is close to that.

    Examples
    --------
    >>> np.exp(unusual_offsets(np.log([50, 50, 50, 100, 100, 100, 100, 130, 180]))).round(2).tolist()
    [1.0, 1.0, 1.0, 1.0, 1.0, 1.0, 1.0, 1.3, 1.8]
    """
    offsets = np.zeros(len(logs))
    if len(logs) < NEARBY_MONTHS - 1:  # no three other rows can outvote a month
        return offsets
    rows = np.arange(len(logs))
    for row in range(len(logs)):
        start = max(min(row - NEARBY_MONTHS // 2, len(logs) - NEARBY_MONTHS), 0)
        nearby = rows[start : start + NEARBY_MONTHS]
        others = nearby[nearby != row]
        is_centred = 2 * row == nearby[0] + nearby[-1]  # the median then lies on any steady rise or fall
        slope = 0.0 if is_centred else np.median(np.diff(logs[others]) / np.diff(others))
        offsets[row] = logs[row] - np.median(logs[nearby] - slope * (nearby - row))
    return np.where(np.abs(offsets) > MIN_UNUSUAL_OFFSET, offsets, 0.0)


def yearly_growth(logs: Floats, months_ahead: int) -> float:
    """Return the growth of the first year of the last `months_ahead` months. A fall counts as no growth.

    With less than a year ahead, it is the median growth within the last 13 rows, which no launch or sale decides.

    Examples
    --------
    >>> yearly_growth(np.log([*[100] * 10, 130, 180]), 2), round(yearly_growth(np.log(1.04) * np.arange(6), 5), 2)
    (0.0, 0.6)
    """
    offsets = unusual_offsets(logs)
    usual = logs - offsets
    today = len(logs) - 1 - months_ahead
    if months_ahead < 12:
        rows = usual[-13:-1] if len(usual) > 2 else usual
        span = min(QUARTER, len(rows) - 1)
        change = np.median(rows[span:] - rows[:-span]) * 12 / span
    elif months_ahead == 12 and offsets[-1]:
        change = usual[-1] - usual[today]
    else:
        change = logs[today + 12] - logs[today]
    return max(round(float(np.expm1(change)), 12), 0.0)
