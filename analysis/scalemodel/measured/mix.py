"""Latencies that do not depend on how the mix of requests changes during a log."""

from collections.abc import Callable

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .queueing import MIN_REQUESTS_OF_KIND, Queue, Requests
from .sustained import MIN_DEVIATIONS, rows_by_kind

REQUESTS_FOR_P99 = 1000
"""The size of a sample that shows a p99. That of a mix cannot be extrapolated from its lower percentiles."""


def mix_weights(requests: Requests, is_used: Bools, load_at_start: Callable[[], Floats]) -> Floats:
    """Return the weight of each row with which the used part of a sample has the mix of all used rows.

    The quietest stage of a test may have mostly cheap requests. A kind of which it has too few for the p99 of the mix
    gets more from busier stages, without their queue.
    """
    kind = requests.kind
    count = requests.counts * is_used
    in_sample = requests.in_sample & is_used
    totals = np.bincount(kind, count)
    sampled = np.bincount(kind, count * in_sample)
    shares = totals / totals.sum()
    expected = shares * sampled.sum()
    differs = np.abs(sampled - expected) > MIN_DEVIATIONS * np.sqrt(expected.clip(min=MIN_DEVIATIONS**2))
    weights = in_sample.astype(np.float64)
    if not differs.any():
        return weights
    needed = np.maximum(shares * REQUESTS_FOR_P99, MIN_REQUESTS_OF_KIND)
    is_lacking = differs & (sampled < needed)
    queue = Queue(requests, load_at_start()) if is_lacking.any() else None
    for index, rows in rows_by_kind(kind, np.flatnonzero(differs)):
        if queue and is_lacking[index]:
            weights[queue.unqueued(rows[is_used[rows]], needed[index])] = 1
        if chosen := weights[rows] @ count[rows]:
            weights[rows] *= expected[index] / chosen
    size = max(sampled.sum(), min(REQUESTS_FOR_P99, totals.sum()))
    return weights * (size / (weights * count).sum())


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
