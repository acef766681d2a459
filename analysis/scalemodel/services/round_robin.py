"""The queue of a node that receives calls in turn with the other nodes, and so more regularly than at random."""

import math
from collections import defaultdict
from dataclasses import replace

from .._base.special import root
from .burstiness import interpolated_erlang_c
from .fork_join import dealt
from .queueing import WorkerQueue, isolated_queue
from .traffic import Arrivals

MIN_LOG_GROWTH = 1e-12
MAX_LOG_GROWTH = 50.0
"""Beyond this logarithm of the service time's transform at the decay rate of the wait, no call waits."""


def round_robin_queue(nodes: int, workers: int, load: float, scv: float, calls: Arrivals | None = None) -> WorkerQueue:
    """Return the queue of one node behind one round-robin load balancer.

    Parameters
    ----------
    nodes, workers : int
        `workers` is per node.
    load : float
        Mean number of busy workers per node.
    scv : float
        Squared coefficient of variation of the service time.
    calls : Arrivals, optional
        Their batches and their regularity count, but not their rate. By default, calls arrive singly and at random.

    Notes
    -----
    A node receives every n-th call, so the time between its calls has a gamma distribution of shape n: E_n/G/c. Bursts
    lower that shape. The result is exact for single Poisson arrivals at one worker with exponential service times.
    """
    batches, variance_deficit = (calls.dealt_batches(nodes), calls.variance_deficit) if calls else ({1: 1.0}, 0.0)
    node_batches: dict[int, float] = defaultdict(float)
    for batch, rate in batches.items():
        for size, count in dealt(batch, nodes):
            node_batches[size] += rate * count / nodes
    if not (batch_rate := sum(node_batches.values())):
        return isolated_queue(workers, load, {1: 1.0})
    sizes = {size: rate / batch_rate for size, rate in node_batches.items()}
    queue = isolated_queue(workers, load, sizes)
    mean, mean_square = (sum(size**power * share for size, share in sizes.items()) for power in (1, 2))
    node_variance = (sum(batch**2 * rate for batch, rate in batches.items()) + variance_deficit) / nodes**2
    shape = batch_rate * mean_square / max(node_variance, 1e-6 * batch_rate)
    if shape <= 1 or not queue.wait_probability:
        return queue
    regular = _with_regular_arrivals(queue, shape, scv / mean + mean_square / mean**2 - 1)
    if workers > 1 or not 0 < regular.ratio < queue.ratio < 1:
        return regular
    kept_share = regular.ratio / (1 - regular.ratio) * (1 - queue.ratio) / queue.ratio  # of the mean wait
    return replace(regular, spacing=(kept_share, scv))


def _with_regular_arrivals(queue: WorkerQueue, shape: float, scv: float) -> WorkerQueue:
    """Return a queue whose arrivals have gamma-distributed gaps, given the queue with Poisson arrivals."""
    utilisation = queue.ratio
    ratio = _geometric_ratio(utilisation, shape, scv)
    # Regular arrivals find a free worker as often as Poisson arrivals would with more, slower workers (Hayward). That
    # gives the effect of further workers. With one worker, the probability of a wait is the ratio.
    peakedness = 1 - (1 - 1 / shape) / (1 + scv)
    of_one, of_all = (
        interpolated_erlang_c(workers / peakedness, utilisation)
        / max(interpolated_erlang_c(workers, utilisation), 1e-300)
        for workers in (1, queue.workers)
    )
    wait_probability = queue.wait_probability * ratio / utilisation * of_all / of_one if of_one else 0.0
    occupancy = queue.occupancy * (1 - wait_probability) / (1 - queue.wait_probability)
    return replace(queue, wait_probability=wait_probability, ratio=ratio, occupancy=occupancy)


def _geometric_ratio(utilisation: float, shape: float, scv: float) -> float:
    """Return the ratio with which the tail of the wait decays as in a queue with gamma gaps and gamma service times.

    In units of the mean service time, the decay rate r solves ``E[exp(r service)] E[exp(-r gap)] = 1``. The unknown is
    the logarithm of the first factor, which has no pole.
    """

    def decay_rate(log_growth: float) -> float:
        return -math.expm1(-log_growth * scv) / scv if scv > 1e-9 else log_growth

    def excess(log_growth: float) -> float:
        return 1 - shape * math.log1p(decay_rate(log_growth) / (shape * utilisation)) / log_growth

    if excess(MAX_LOG_GROWTH) <= 0:
        return 0.0
    if excess(MIN_LOG_GROWTH) >= 0:  # the load equals the capacity but for rounding, so the tail does not decay
        return utilisation
    log_growth = root(excess, MIN_LOG_GROWTH, MAX_LOG_GROWTH, 0.0, 1e-10)
    return min(decay_rate(log_growth) / math.expm1(log_growth), utilisation)
