"""The response time of a simulated call to a store with its own rules, given its time in the store's queue.

The store's own latency holds for single calls that arrive at random. So a call gets the percentile of that latency
which its time in the queue would have among such calls. A wait that they hardly ever have is added in full.
"""

from typing import NamedTuple

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Floats
from ..capacity.load_curve import LoadCurve
from ..capacity.waiting import waiting_tail
from ..latency import Latency
from ._kernels.requests import mapped
from .components import Part

LATE_SHARES = np.concatenate([[0.999, 0.99], np.linspace(0.95, 0.1, 18), np.geomspace(0.07, 1e-4, 16)])
"""The shares of slower calls at which the two times are matched."""

RARE_WAIT_SHARE = 1e-3
"""A wait that a smaller share of random arrivals has is not included in the store's latency."""

_MEAN_EDGES = np.append(np.linspace(1, 0.1, 46), np.geomspace(0.09, 1e-6, 60))  # the shares of slower calls
_TIMES = np.geomspace(1e-4, 1e5, 1000)  # as multiples of the mean latency
_COARSE_STEP = 32
"""The coarse pass tries one in this many times. Near the square root of their number, both passes are shortest."""


class TimeMap(NamedTuple):
    """Matching times in the queue and response times, and the longest wait that the response times include."""

    queue_times: Floats
    response_times: Floats
    included_wait: float

    def mean_without_wait(self, work: Latency) -> float:
        """Return the mean response time of the calls that find a free worker."""
        maps = np.array([[self.queue_times, self.response_times]])
        times = np.asarray(work.quantile(1 - (_MEAN_EDGES[1:] + _MEAN_EDGES[:-1]) / 2))
        return float(np.average([mapped(maps, 0, time) for time in times], weights=-np.diff(_MEAN_EDGES)))


def time_map(workers: Part, utilisation: float, latency: Latency) -> TimeMap:
    """Return the map for a store's queue, given the store's own latency at a utilisation."""
    times = workers.latency.mean() * _TIMES
    curve = _curve(workers.workers, workers.latency, workers.occupied)
    late_shares = np.maximum(curve.sf([utilisation], times)[0], 1e-300)
    queue_times = np.interp(-np.log(LATE_SHARES), np.maximum.accumulate(-np.log(late_shares)), times)
    included_wait = _longest_usual_wait(curve, utilisation, times)
    return TimeMap(queue_times, np.asarray(latency.quantile(1 - LATE_SHARES)), included_wait)


def _longest_usual_wait(curve: LoadCurve, utilisation: float, times: Floats) -> float:
    """Return the last time at which a wait is not rare, or 0. Each time is costly, so a coarse pass finds the range."""

    def usual(waits: Floats) -> Floats:
        return waits[waiting_tail(curve.c, [utilisation], curve.service, waits)[0] > RARE_WAIT_SHARE]

    start = max(len(usual(times[::_COARSE_STEP])) - 1, 0) * _COARSE_STEP
    return float(usual(times[start : start + _COARSE_STEP]).max(initial=0.0))


@array_cache(maxsize=32)
def _curve(workers: int, latency: Latency, occupied: float) -> LoadCurve:
    return LoadCurve(workers, latency * occupied, own=latency)
