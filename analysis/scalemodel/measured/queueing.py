"""The requests of a kind that show its latency without a queue, although they ran at a higher load than the lowest."""

from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .._base.lazy import pd
from .saturation import MAX_HEALTHY_FAILURES, MAX_LOAD_VARIATION, MIN_SLOWDOWN
from .sustained import MIN_DEVIATIONS

MIN_REQUESTS_OF_KIND = 10
"""Fewer requests do not show the latency of their kind."""


class Requests(NamedTuple):
    """The rows of a log. `in_sample` marks those at its lowest load, and `is_settled` those not next to a rise."""

    kind: Ints
    counts: Floats
    latency: Floats
    ok: Bools
    in_sample: Bools
    is_settled: Bools
    start: Floats | None = None
    """The number of the step in which a row started, if timestamps are rounded."""


class Queue:
    """The wait at each load, which is the same for all kinds of request. `load` is what each row found at its start.

    The `is_known` rows show the wait: it is the time by which they exceed their kind's mean latency in the sample.
    On shared cores, later requests slow a row too. So the waits in the sample say nothing of those at busier times.
    """

    def __init__(self, requests: Requests, load: Floats, is_known: Bools) -> None:
        self._requests = requests
        self._load = load
        kind, count, latency, ok, in_sample, *_ = requests
        sample = count * (ok & in_sample)
        excess = latency - (np.bincount(kind, sample * latency) / np.bincount(kind, sample).clip(1))[kind]
        self._usual_latency = float(np.average(latency, weights=sample))
        self._usual_spread = float(np.sqrt(np.average(excess**2, weights=sample)))
        self._sample_size = float(sample.sum())
        self._wait = np.zeros_like(load)
        self._known_count = np.full_like(load, np.inf)
        self._is_seen = in_sample.copy()
        for part in (in_sample, ~in_sample):
            if (known := part & ok & is_known).any():
                index, loads = pd.factorize(load[known], sort=True)
                counts = np.bincount(index, count[known])
                self._wait[part] = np.interp(load[part], loads, np.bincount(index, (count * excess)[known]) / counts)
                self._known_count[part] = np.interp(load[part], loads, counts)
                self._is_seen |= part & (load <= loads[-1])

    def unqueued(self, rows: Ints, needed: float) -> Ints:
        """Return those rows of one kind that show its idle latency; none if it ran only in a queue.

        They are the rows up to the highest load without a wait beyond chance, or else the `needed` requests at the
        lowest loads, or else the settled ones of the sample.
        """
        index, _ = pd.factorize(self._load[rows], sort=True)
        totals = np.cumsum(np.bincount(index, self._requests.counts[rows]))
        last = min(int(np.searchsorted(totals, needed)), len(totals) - 1)
        is_free = self._is_free(rows, index) & (np.bincount(index, ~self._is_seen[rows]) == 0)
        latency = self._requests.latency
        usual = self._usual_latency
        is_served = self._mean(self._requests.ok, rows) >= 1 - MAX_HEALTHY_FAILURES  # a full queue is level too
        for calmest in (rows[index <= np.flatnonzero(is_free).max(initial=last)], rows[index <= last]):
            mean = self._mean(latency, calmest)
            is_level = is_served and self._mean(latency, rows) <= MAX_LOAD_VARIATION * mean
            # A wait looks like work if it is short, or at a load that no other kind met.
            is_clear = self._is_seen[calmest].all() and not usual < mean < MIN_SLOWDOWN * usual
            if (is_level or (is_clear and self._lasted(calmest))) and self._is_calm(calmest):
                return calmest
        sampled = rows[self._requests.is_settled[rows]]
        is_enough = self._requests.counts[sampled].sum() >= MIN_REQUESTS_OF_KIND
        return sampled if is_enough and self._is_calm(sampled) else rows[:0]

    def _is_free(self, rows: Ints, index: Ints) -> Bools:
        """Return whether the rows up to each load had no wait beyond chance. `index` is the rank of their loads."""
        count = self._requests.counts[rows]
        counts = np.bincount(index, count)
        totals = np.cumsum(counts)
        waits = np.cumsum(np.bincount(index, count * self._wait[rows])) / totals
        variances = np.cumsum(counts * np.bincount(index, count / self._known_count[rows])) / totals**2
        return waits <= MIN_DEVIATIONS * self._usual_spread * np.sqrt(variances + 1 / self._sample_size)

    def _is_calm(self, rows: Ints) -> bool:
        """Return whether some rows had no wait, or a short one beside the time that they add to the usual latency."""
        if _rises(self._load[rows], self._requests.latency[rows]):
            return False
        index, _ = pd.factorize(self._load[rows], sort=True)
        wait = 0 if self._is_free(rows, index)[-1] else self._mean(self._wait, rows)
        added = self._mean(self._requests.latency, rows) - self._usual_latency
        return wait == 0 or added < MIN_SLOWDOWN * (added - wait)

    def _lasted(self, rows: Ints) -> bool:
        """Return whether some rows are more than the step in which a queue began, and its two neighbours."""
        return self._requests.start is None or len(pd.unique(self._requests.start[rows])) > 3

    def _mean(self, values: Floats | Bools, rows: Ints) -> float:
        return float(np.average(values[rows], weights=self._requests.counts[rows]))


def _rises(load: Floats, latency: Floats) -> bool:
    """Return whether the correlation of the latency with the load is positive beyond chance."""
    covariance = np.mean((load - load.mean()) * (latency - latency.mean()))
    return bool(covariance * np.sqrt(len(load)) > MIN_DEVIATIONS * load.std() * latency.std())
