"""The mean wait for a worker if connections or threads limit the calls that can be ahead.

Times are multiples of the mean service time, and a load is a mean number of busy workers.
"""

import math
from functools import lru_cache

import numpy as np

from .._base.arrays import Floats
from .._base.special import root
from .burstiness import erlang_c
from .queueing import max_utilisation

NEGLIGIBLE_WAIT = 1e-6

SOLVED_COUNTS = 48
"""The numbers of busy connections whose throughput is computed. The others are interpolated."""

MAX_QUEUE_LENGTH = 1000
"""Longer queues count as geometric."""


def open_wait(workers: int, utilisation: float) -> float:
    """Return the wait if nothing limits the calls ahead (M/M/c)."""
    return erlang_c(workers, utilisation) / workers / (1 - utilisation)


@lru_cache(maxsize=1024)
def wait_behind_pools(
    workers: int,
    load: float,
    connections: int,
    away: float,
    other_load: float,
    other_connections: float,
    variation: float,
) -> float:
    """Return the wait of calls that hold one of some connections, beside the calls of others.

    The busy connections are a birth-death process, whose departures are the throughput of that many connections that
    are always busy (a flow-equivalent server). So the calls need all connections only if these cannot serve the load.

    Parameters
    ----------
    workers : int
    load, other_load : float
    connections, other_connections : int, float
    away : float
        The time for which a connection is held besides the work and the wait, such as a round trip.
    variation : float
        The wait as a multiple of that with exponential service times.

    Examples
    --------
    >>> wait = wait_behind_pools(4, 1.84, 2, 0.0, 1.76, math.inf, 1.0)
    >>> round(2 / (1 + wait) / 0.004)  # the calls per second of two connections, if the work takes 4 ms
    431
    """
    utilisation = (load + other_load) / workers
    is_limited = connections + other_connections <= workers
    if is_limited or utilisation >= 1 or open_wait(workers, utilisation) < NEGLIGIBLE_WAIT:
        return 0.0
    away = max(away, 0.0)
    connections = min(connections, math.ceil(2 * workers * (1 + away)) + MAX_QUEUE_LENGTH)
    counts = np.arange(1, connections + 1)
    knee = min(2 * workers * (1 + away), connections)
    solved = np.unique(np.append(np.linspace(1, knee, SOLVED_COUNTS), [min(workers, connections), connections]).round())
    throughputs = np.interp(counts, solved, [_served_beside(n, workers, other_load, other_connections) for n in solved])
    if away > NEGLIGIBLE_WAIT:
        at_store = (_stationary(np.arange(n, 0, -1) / away / throughputs[:n])[1:] for n in solved.astype(int))
        throughputs = np.interp(counts, solved, [shares @ throughputs[: len(shares)] for shares in at_store])
    full_wait = connections / throughputs[-1] - 1 - away
    wait = float(_stationary(load / throughputs, has_queue=True)[1:] @ counts) / load - 1 - away
    wait = min(wait, open_wait(workers, utilisation))  # the interpolation can exceed that of unlimited pools
    return float(max(full_wait if load >= throughputs[-1] else min(variation * wait, full_wait), 0.0))


def _served_beside(calls: float, workers: int, other_load: float, other_connections: float) -> float:
    """Return the workers that some calls keep busy if each is replaced as soon as it ends."""
    if other_load < NEGLIGIBLE_WAIT or not other_connections:
        return min(calls, workers)
    others = np.arange(math.ceil(min(other_connections, 4 * workers + MAX_QUEUE_LENGTH)) + 1)
    speeds = np.minimum(workers / (calls + others), 1.0)
    shares = _stationary(other_load / (others * speeds)[1:], has_queue=True)
    if math.isinf(other_connections):  # their queue grows until they get their load
        return float(shares @ ((calls + others) * speeds)) - other_load
    return calls * float(shares @ speeds)


def _stationary(ratios: Floats, *, has_queue: bool = False) -> Floats:
    """Return the probabilities of a birth-death process. With a queue, the last state includes all beyond it."""
    log_weights = np.append(0.0, np.log(ratios).cumsum())
    if has_queue and ratios[-1] >= 1:
        return (np.arange(len(log_weights)) == len(ratios)).astype(float)
    log_weights[-1] -= math.log1p(-ratios[-1]) if has_queue else 0.0
    weights = np.exp(log_weights - log_weights.max())
    return weights / weights.sum()


@lru_cache(maxsize=1024)
def wait_of_readers(workers: int, load: float, readers: int, away: float) -> float:
    """Return the wait of readers that each handle one message at a time, and spend `away` on its calls.

    They are the sources of an M/M/c//N queue, and stay away for as much longer as gives their load.

    Examples
    --------
    >>> round(wait_of_readers(1, 0.9, 2, 1.0), 3)  # two busy readers keep the worker 80% busy
    0.5
    """
    utilisation = load / workers
    if readers <= workers or not 0 < utilisation < 1 or open_wait(workers, utilisation) < NEGLIGIBLE_WAIT:
        return 0.0

    def excess(time: float) -> float:
        return max_utilisation(workers, readers, workers * time) - utilisation

    if excess(away) > 0:
        away = root(excess, away, readers / load, 1e-9, 1e-12)
    return max(readers / workers / max_utilisation(workers, readers, workers * away) - 1 - away, 0.0)
