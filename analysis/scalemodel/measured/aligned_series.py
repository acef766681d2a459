"""Series from monitoring as one table of simultaneous samples, and the busiest of those samples."""

from collections.abc import Mapping
from typing import Literal

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd

from .._base.arrays import Floats
from .._tables.column_units import words_of
from ..errors import InputError

BUSIEST_SHARE = 0.05
MIN_BUSIEST_SAMPLES = 3
"""The median of three samples ignores one outlier."""

_STEPS_BY_METHOD: Mapping[Literal["nearest", "pad", "backfill"], float] = {
    "nearest": 0.5,
    "pad": 0.9999,
    "backfill": 0.9999,
}
"""How far from its label a sample of a step can lie."""


def busiest(load: Floats) -> NDArray[np.intp]:
    """Return the positions of the samples with the highest load."""
    return np.argsort(load, kind="stable")[-max(round(BUSIEST_SHARE * len(load)), MIN_BUSIEST_SAMPLES) :]


def names_percent(name: object) -> bool:
    """Return whether the name of a column says that it has percentages."""
    return any(word in words_of(str(name)) for word in ("%", "percent", "pct", "cpuutilization"))


def aligned(columns: Mapping[str, pd.Series]) -> pd.DataFrame:
    """Return Series of numbers side by side, as means over the longest of their steps. A gap is NaN.

    Raises
    ------
    InputError
        If the indexes do not say which samples are simultaneous.
    """
    first, *others = columns.values()
    if all(column.index.equals(first.index) for column in others):
        return pd.DataFrame(columns)
    names_by_zone = {}
    for name, column in columns.items():
        if not isinstance(column.index, pd.DatetimeIndex):
            raise InputError(
                f"the Series have different rows, and {name} has no times to match them by: index each by its times, "
                "as in frame.set_index(pd.to_datetime(frame[TIME]))"
            )
        names_by_zone[column.index.tz is not None] = name
    if len(names_by_zone) > 1:
        raise InputError(
            f"{names_by_zone[True]} has a time zone, but {names_by_zone[False]} has none: state it, as in "
            'x.tz_localize("UTC")'
        )
    by_time = {name: column.groupby(column.index.to_numpy("datetime64[ns]")).mean() for name, column in columns.items()}
    coarsest = max(by_time.values(), key=_step)
    frame = pd.DataFrame({name: _at_times_of(coarsest, column) for name, column in by_time.items()})
    return frame.tz_localize("UTC") if True in names_by_zone else frame


def _step(column: pd.Series) -> pd.Timedelta:
    return pd.Timedelta(np.median(np.diff(column.index)) if len(column) > 1 else 1)


def _at_times_of(coarsest: pd.Series, column: pd.Series) -> pd.Series:
    """Return the means of a column over the steps of another.

    Tools label a step with its middle, its start or its end. The reading that fits the values best is used.
    """
    candidates = []
    for method, steps in _STEPS_BY_METHOD.items():
        rows = coarsest.index.get_indexer(column.index, method, tolerance=steps * _step(coarsest))
        candidates.append(column.groupby(rows).mean().reindex(range(len(coarsest))).set_axis(coarsest.index))
    return max(candidates, key=lambda means: means.cov(coarsest, min_periods=2))
