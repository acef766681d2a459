"""Latencies that do not depend on how the mix of requests changes during a log."""

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .saturation import MAX_LOAD_VARIATION
from .sustained import MIN_DEVIATIONS, rows_by_kind

MIN_REQUESTS_OF_KIND = 10
"""Fewer requests do not show the latency of their kind."""


def mix_weights(kind: Ints, count: Floats, in_sample: Bools, load: Floats) -> Floats:
    """Return the weight of each row with which a sample keeps its size, and has the mix of all rows.

    The quietest stage of a test may have mostly cheap requests. A kind of which the sample has too few to be weighted
    gets more from the rows with the lowest `load`. It gets no more than it needs, because they may have queued.
    Rows with an infinite load are never added.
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
            is_chosen |= np.isfinite(load[rows]) & (load[rows] <= load[order[last]])
        if is_chosen.any():
            weights[rows] = is_chosen * expected[index] / count[rows][is_chosen].sum()
    return weights * (sampled.sum() / (weights * count).sum()) if differs.any() else weights


def met_queue(kind: Ints, start: Floats, latency: Floats, successes: Floats, in_sample: Bools, step: float) -> Bools:
    """Return the rows of kinds that a sample lacks that were slowed by waiting, and so say little of their kind.

    The kinds that the sample has show the wait: it is the time by which the last such request before a row
    exceeded its mean latency in the sample. A later one may have waited for the row itself. With timestamps that are
    rounded to a `step`, the starts within a step are ordered only by their latencies. So the mean of the row's step
    counts, or that of the next one, in which the row may have started.
    """
    sampled = np.bincount(kind, successes * in_sample)
    is_known = (sampled >= MIN_REQUESTS_OF_KIND)[kind]
    has_queued = np.zeros_like(in_sample)
    if is_known.all() or not is_known.any():
        return has_queued
    usual_latency = np.bincount(kind, successes * in_sample * latency) / sampled.clip(1)
    known = np.flatnonzero(is_known & (successes > 0))
    time, delays = (start // step, (1, 2)) if step else (start, (0,))
    known_times, index = np.unique(time[known], return_inverse=True)
    total_waits = np.bincount(index, (successes * (latency - usual_latency[kind]))[known])
    waits = np.append(0.0, total_waits / np.bincount(index, successes[known]))
    wait = np.max([waits[np.searchsorted(known_times, time[~is_known] + delay)] for delay in delays], axis=0)
    has_queued[~is_known] = latency[~is_known] > MAX_LOAD_VARIATION * (latency[~is_known] - wait)
    return has_queued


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
