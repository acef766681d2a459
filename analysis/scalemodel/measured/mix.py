"""Latencies that do not depend on how the mix of requests changes during a log."""

from collections.abc import Callable

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .queueing import MIN_REQUESTS_OF_KIND, Queue, Requests
from .sustained import MIN_DEVIATIONS, rows_by_kind

REQUESTS_FOR_P99 = 1000
"""The size of a sample that shows a p99. That of a mix cannot be extrapolated from its lower percentiles."""

REQUESTS_FOR_WORK = 20
"""A kind that overloads the server has few requests before its own queue."""


def mix_weights(requests: Requests, is_used: Bools, load_at_start: Callable[[], Floats]) -> tuple[Floats, Bools]:
    """Return the weight of each row with which the used part of a sample has the mix of all used rows.

    The quietest stage of a test may have mostly cheap requests. A kind of which it has too few for the p99 of the mix
    gets more from busier stages, without their queue. The second result marks the kinds that ran only in a queue.
    A latency that was measured in a queue is no idle latency, so they get no more.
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
    is_left_out = np.zeros_like(in_sample)
    if not differs.any():
        return weights, is_left_out
    needed = np.maximum(shares * REQUESTS_FOR_P99, MIN_REQUESTS_OF_KIND)
    is_lacking = differs & (sampled < needed)
    is_rare = is_lacking & (sampled < expected)
    is_known = ~is_rare & (
        np.bincount(kind, requests.counts * requests.in_sample * requests.ok) >= MIN_REQUESTS_OF_KIND
    )
    queue = Queue(requests, load_at_start(), is_known[kind]) if is_lacking.any() else None
    for index, rows in rows_by_kind(kind, np.flatnonzero(differs)):
        if queue and is_lacking[index]:
            unqueued = queue.unqueued(rows[is_used[rows]], needed[index])
            if len(unqueued):
                weights[rows] = 0
                weights[unqueued] = 1
            elif is_rare[index]:
                is_left_out[rows] = is_used[rows]
                continue
        weights[rows] *= expected[index] / (weights[rows] @ count[rows])
    weights[is_left_out] *= 1 - count[is_left_out].sum() / totals.sum()  # they keep their share of the sample
    size = max(sampled.sum(), min(REQUESTS_FOR_P99, totals.sum()))
    return weights * (size / (weights * count).sum()), is_left_out


def work_by_kind(kind: Ints, ok: Bools, latency: Floats, load_at_start: Floats) -> Floats:
    """Return the relative work of each kind: the median latency of its requests that met the lowest load."""
    work = np.zeros(kind.max() + 1)
    for index, rows in rows_by_kind(kind, np.unique(kind[ok])):
        served = rows[ok[rows]]
        loads = load_at_start[served]
        work[index] = np.median(latency[served[loads <= np.sort(loads)[:REQUESTS_FOR_WORK][-1]]])
    return work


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
