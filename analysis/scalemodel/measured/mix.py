"""Latencies that do not depend on how the mix of requests changes during a log."""

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .sustained import MIN_DEVIATIONS, rows_by_kind

MIN_REQUESTS_OF_KIND = 10
"""Fewer requests do not show the latency of their kind."""


def mix_weights(kind: Ints, count: Floats, in_sample: Bools, load: Floats) -> Floats:
    """Return the weight of each row with which a sample keeps its size, and has the mix of all rows.

    The quietest stage of a test may have mostly cheap requests. A kind of which the sample has too few to be weighted
    gets more from the rows with the lowest `load`. It gets no more than it needs, because they may have queued.
    """
    totals = np.bincount(kind, count)
    sampled = np.bincount(kind, count * in_sample)
    expected = totals * sampled.sum() / totals.sum()
    differs = np.abs(sampled - expected) > MIN_DEVIATIONS * np.sqrt(expected.clip(min=MIN_DEVIATIONS**2))
    weights = in_sample.astype(np.float64)
    for index, rows in rows_by_kind(kind, np.flatnonzero(differs)):
        is_chosen = in_sample[rows]
        if sampled[index] < MIN_REQUESTS_OF_KIND:
            order = rows[np.argsort(load[rows], kind="stable")]
            last = min(int(np.searchsorted(np.cumsum(count[order]), MIN_REQUESTS_OF_KIND)), len(order) - 1)
            is_chosen |= load[rows] <= load[order[last]]
        weights[rows] = is_chosen * expected[index] / count[rows][is_chosen].sum()
    return weights * (sampled.sum() / (weights * count).sum()) if differs.any() else weights


def main_kinds(kind: Ints, count: Floats, seconds: Floats, windows: int) -> Bools:
    """Return the rows of the kind with the most total time, given the requests and the total seconds of each row.

    If that kind is too rare to be compared between the windows of the log, the next ones are added.
    """
    order = np.argsort(-np.bincount(kind, seconds), kind="stable")
    last = np.searchsorted(np.cumsum(np.bincount(kind, count)[order]), MIN_REQUESTS_OF_KIND * windows)
    return np.isin(kind, order[: last + 1])


def common_share(part: Floats, whole: Floats, seconds: Floats) -> float:
    """Return the share of a log's work that the mix of a part of it has too, given the requests of each kind.

    The work of a kind is its total seconds. In a log without latencies, it is its number of requests.
    """
    relative_shares = part / max(part.sum(), 1e-9) / (whole / whole.sum()).clip(1e-12)
    return float(np.average(relative_shares.clip(max=1), weights=seconds if seconds.any() else whole))
