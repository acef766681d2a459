"""The requests of a kind that show its latency without a queue, although they ran at a higher load than the lowest."""

from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .._base.lazy import pd
from .sustained import MIN_DEVIATIONS

MIN_REQUESTS_OF_KIND = 10
"""Fewer requests do not show the latency of their kind."""


class Requests(NamedTuple):
    """The rows of a log. `in_sample` marks those at its lowest load, and `start` is None for rounded timestamps."""

    kind: Ints
    counts: Floats
    latency: Floats
    ok: Bools
    in_sample: Bools
    start: Floats | None = None


class Queue:
    """The wait at each load, which is the same for all kinds of request. `load` is what each row found at its start.

    The kinds that the sample has show the wait: it is the time by which they exceed their mean latency in the sample.
    """

    def __init__(self, requests: Requests, load: Floats) -> None:
        self._requests = requests
        self._load = load
        kind, count, latency, ok, in_sample, start = requests
        sample = count * (ok & in_sample)
        sampled = np.bincount(kind, sample)
        excess = latency - (np.bincount(kind, sample * latency) / sampled.clip(1))[kind]
        known = np.flatnonzero(ok & (sampled >= MIN_REQUESTS_OF_KIND)[kind])
        index, self._known_loads = pd.factorize(load[known], sort=True)
        self._known_counts = np.bincount(index, count[known])
        self._waits = np.bincount(index, (count * excess)[known]) / self._known_counts
        self._previous_wait = np.zeros_like(load)
        if start is not None:
            known = known[np.argsort(start[known], kind="stable")]
            self._previous_wait = np.append(0.0, excess[known])[np.searchsorted(start[known], start)]
        self._sample_size = float(sample.sum())
        self._usual_latency = float(np.average(latency, weights=sample))
        self._usual_spread = float(np.sqrt(np.average(excess**2, weights=sample)))

    def unqueued(self, rows: Ints, needed: float) -> Ints:
        """Return those rows of one kind that stand for its idle latency; none if the sample must stand for it.

        They are the rows up to the highest load without a wait beyond chance. If those are fewer than the `needed`
        requests, rows at higher loads count without their wait. But then their work must exceed that wait, and
        beyond chance the latency of the sample. Otherwise the queue alone may have made them slow.
        """
        needed = min(needed, self._requests.counts[rows].sum())
        rows = self._without_unseen_queue(rows, needed)
        count = self._requests.counts[rows]
        latency = self._requests.latency[rows]
        index, loads = pd.factorize(self._load[rows], sort=True)
        counts = np.bincount(index, count)
        totals = np.cumsum(counts)
        last = min(int(np.searchsorted(totals, needed)), len(loads) - 1)
        if not len(self._known_loads):
            return rows[index <= last]

        # Each array describes the rows up to a load. The standard errors are in units of the latencies' spread.
        waits = np.cumsum(counts * np.interp(loads, self._known_loads, self._waits)) / totals
        known_counts = np.interp(loads, self._known_loads, self._known_counts)
        errors = np.sqrt(np.cumsum(counts**2 / known_counts) / totals**2 + 1 / self._sample_size)
        is_free = waits <= MIN_DEVIATIONS * errors * self._usual_spread
        last = np.flatnonzero(is_free & (loads < self._known_loads[-1])).max(initial=last)
        if is_free[last]:
            return rows[index <= last]

        successes = count * self._requests.ok[rows]
        means, squares, previous_waits = (
            np.cumsum(np.bincount(index, successes * values)) / np.cumsum(np.bincount(index, successes)).clip(1e-9)
            for values in (latency, latency**2, self._previous_wait[rows])
        )
        longest_waits = np.maximum(waits, previous_waits).clip(0)  # on shared cores, later requests slow a row too
        works = means - longest_waits
        work_errors = np.sqrt((errors**2 + 1 / totals) * (squares - means**2).clip(0))
        shows_work = (works > longest_waits) & (works > self._usual_latency + MIN_DEVIATIONS * work_errors)
        # With rounded timestamps, fewer requests may be those of the step in which the queue began or ended.
        shows_work &= totals >= (needed if self._requests.start is None else MIN_REQUESTS_OF_KIND)
        last = np.flatnonzero(shows_work[: last + 1]).max(initial=-1)
        return self._without_wait(rows[index <= last], waits[last] - work_errors[last]) if last >= 0 else rows[:0]

    def _without_unseen_queue(self, rows: Ints, needed: float) -> Ints:
        """Return the rows of a kind, or only the first if it queued at loads that no other kind met.

        There, only a latency that rises with the load shows a queue. It may have begun at the others' highest load.
        """
        _, count, latency, *_ = self._requests
        index, loads = pd.factorize(self._load[rows], sort=True)
        last = min(int(np.searchsorted(np.cumsum(np.bincount(index, count[rows])), needed)), len(loads) - 1)
        calmest = rows[index <= last]
        highest_known = self._known_loads.max(initial=0)
        load = self._load[calmest]
        if loads[last] <= highest_known or not _rises(load, latency[calmest]):
            return rows
        calmest = calmest[np.lexsort((latency[calmest], load))]
        fewest = int(np.searchsorted(np.cumsum(count[calmest]), MIN_REQUESTS_OF_KIND)) + 1
        return calmest[: max(fewest, np.count_nonzero((load < highest_known) | (load == 0)))]

    def _without_wait(self, rows: Ints, wait: float) -> Ints:
        """Return the fastest rows, as many as have the mean latency of all less a wait."""
        rows = rows[self._requests.ok[rows] | (self._requests.latency[rows] > wait)]  # a rejection does not wait
        rows = rows[np.argsort(self._requests.latency[rows], kind="stable")]
        count = self._requests.counts[rows]
        means = np.cumsum(count * self._requests.latency[rows]) / np.cumsum(count)
        return rows[means <= max(means[-1] - wait, means[0])]


def _rises(load: Floats, latency: Floats) -> bool:
    """Return whether the correlation of the latency with the load is positive beyond chance."""
    covariance = np.mean((load - load.mean()) * (latency - latency.mean()))
    return bool(covariance * np.sqrt(len(load)) > MIN_DEVIATIONS * load.std() * latency.std())
