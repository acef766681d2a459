"""Fork-join: the time until the last of several parallel calls is answered."""

import math
from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

from .._base.array_cache import array_cache
from .._base.arrays import Floats
from .grid import CELLS, ServiceTime, Transform, residuals
from .outcomes import cumulative, from_cumulative
from .queueing import OpenRequests, WorkerQueue, log_factorials

QUANTILE_EDGES = np.array([0, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 0.95, 0.975, 0.99, 0.995, 0.998, 0.999, 1])
"""One number of open requests represents each interval between these quantiles."""

MAX_START_TIMES = 12
"""If more calls than this wait for workers, several are treated as starting together."""

MIN_PROBABILITY = 1e-7
"""Less likely numbers of calls per node are dropped."""


def last_of_group(
    queue: WorkerQueue, work: ServiceTime, own_latency: Transform, downstream: Transform, calls: int
) -> Transform:
    """Return the time from the end of the first call's wait until the last call to one group of workers is answered.

    Parameters
    ----------
    queue : WorkerQueue
    work : ServiceTime
        The time for which a call occupies a worker.
    own_latency, downstream : complex128[m]
        The transforms of the component's own latency and of its downstream calls.
    calls : int
    """
    unqueued_response = own_latency * downstream
    if calls == 1:
        return unqueued_response
    workers = queue.workers
    _, _, departure = residuals(work, workers)
    response_cdf = np.clip(cumulative(unqueued_response), 0.0, 1.0)
    downstream_cdf = np.clip(cumulative(downstream), 0.0, 1.0)
    last_response = queue.wait_probability * _last_response(
        1, calls - 1, workers, departure, response_cdf, downstream_cdf
    )
    waiting_probabilities = np.zeros(calls + 1)  # by the number of calls that find no free worker
    for busy, probability in enumerate(queue.occupancy):
        waiting_probabilities[max(calls - (workers - busy), 0)] += probability
    for waiting, probability in _three_point_approximation(waiting_probabilities):
        last_response = last_response + probability * _last_response(
            calls - waiting, waiting, workers, departure, response_cdf, downstream_cdf
        )
    return last_response


def _last_response(
    started: int, waiting: int, workers: int, departure: Transform, response_cdf: Floats, downstream_cdf: Floats
) -> Transform:
    """Return the time until the last of several calls to one group of workers is answered.

    Parameters
    ----------
    started, waiting : int
        The calls that start immediately, and those that start one by one as workers become free.
    workers : int
    departure : complex128[m]
        The transform of the time between two departures.
    response_cdf, downstream_cdf : float64[times]
        The cumulative distributions of one call's response time, and of its downstream calls.
    """
    if downstream_cdf[0] == 1:
        in_service = float(started)
        for _ in range(waiting):
            in_service += 1 - in_service / workers
        return departure**waiting * from_cumulative(response_cdf**in_service)
    departure_shares = np.zeros(waiting)  # probability that each departure is one of these calls
    in_service = float(started)
    for i in range(waiting):
        departure_shares[i] = in_service / workers
        in_service += 1 - departure_shares[i]
    last_response = from_cumulative(response_cdf**in_service)
    for group in reversed(np.array_split(departure_shares, min(MAX_START_TIMES, waiting)) if waiting else []):
        combined_cdf = np.clip(cumulative(last_response), 0.0, 1.0) * np.prod(
            [1 - probability + probability * downstream_cdf for probability in group], axis=0
        )
        last_response = departure ** len(group) * from_cumulative(combined_cdf)
    return last_response


def last_of_balanced(
    requests: OpenRequests, work: ServiceTime, unqueued_response: Transform, calls: int, fresh_share: float
) -> Floats:
    """Return the cumulative distribution of the slowest of several parallel calls through a load balancer.

    Each call goes to the node with the fewest open requests, so the nodes end up with about equal numbers.

    Parameters
    ----------
    requests : OpenRequests
        When the first call arrives.
    work : ServiceTime
        The time for which a call occupies a worker.
    unqueued_response : complex128[m]
        The transform of a response without a wait.
    calls : int
    fresh_share : float
        See `WorkerQueue`.
    """
    first_free, residual, departure = residuals(work, requests.workers)
    first_free = (1 - fresh_share) * first_free + fresh_share * departure
    nodes = requests.nodes
    in_service = math.ceil(requests.workers * (1 + requests.downstream))
    imbalance = requests.fewer * nodes / (nodes + calls)  # the first calls fill the less loaded nodes
    open_counts = np.searchsorted(np.cumsum(requests.total), (QUANTILE_EDGES[1:] + QUANTILE_EDGES[:-1]) / 2)
    first_positions = np.maximum(open_counts, open_counts + calls - nodes * in_service)
    levels = np.arange(int(first_positions.min()) // nodes, (int(open_counts.max()) + calls - 1) // nodes + 1)
    log_cdfs = np.zeros((len(levels), CELLS))
    for i, level in enumerate(levels):
        index = min(int(level), len(requests.waiting) - 1)
        previous = max(index - 1, 0)
        wait_probability = (1 - imbalance) * requests.waiting[index] + imbalance * requests.waiting[previous]
        mean_ahead = (1 - imbalance) * requests.ahead[index] + imbalance * requests.ahead[previous]
        response = unqueued_response
        if wait_probability > 1e-6:
            calls_ahead = max(mean_ahead / wait_probability - 1, 0.0) + level - index
            whole_calls = int(calls_ahead)
            fraction = calls_ahead % 1
            response = unqueued_response * (
                1
                - wait_probability
                + wait_probability * first_free * residual**whole_calls * (1 - fraction + fraction * residual)
            )
        log_cdfs[i] = np.log(np.clip(cumulative(response), 1e-30, 1.0))
    starts = np.clip((levels * nodes)[None, :], first_positions[:, None], (open_counts + calls)[:, None])
    ends = np.clip(((levels + 1) * nodes)[None, :], first_positions[:, None], (open_counts + calls)[:, None])
    return np.diff(QUANTILE_EDGES) @ np.exp((ends - starts) @ log_cdfs)


def _three_point_approximation(probabilities: Floats) -> list[tuple[int, float]]:
    """Approximate a distribution of whole numbers by at most three values with their probabilities."""
    values = np.flatnonzero(probabilities > 0)
    tercile = np.minimum(
        (np.cumsum(probabilities[values]) - probabilities[values] / 2) / probabilities.sum() * 3, 2
    ).astype(int)
    points = []
    for index in range(3):
        group = values[tercile == index]
        if len(group):
            points.append(
                (round(float(np.average(group, weights=probabilities[group]))), float(probabilities[group].sum()))
            )
    return points


def slowest_node(groups: int, calls: int, cdfs: Floats) -> Floats:
    """Return the cumulative distribution of the slowest of several parallel calls that are routed by key.

    Parameters
    ----------
    groups, calls : int
    cdfs : float64[max_calls, times]
        The probability that a node has answered 1, 2, ... calls.

    Notes
    -----
    ``calls! / groups^calls [z^calls] (sum F_b z^b / b!)^groups``, the coefficient by the saddle point method.
    """
    weights = np.exp(-log_factorials(len(cdfs) + 1))[1:]
    mean_calls = calls / groups
    is_possible = cdfs[0] > 1e-9
    terms = [weight * np.where(is_possible, cdf, 1.0) for weight, cdf in zip(weights, cdfs, strict=True)]
    saddle = np.full(cdfs.shape[1], mean_calls)

    def moments(saddle: Floats) -> tuple[Floats, Floats, Floats]:
        """Return the sum for one node, and the mean and the variance of the number of its calls."""
        total, first_moment, second_moment = (np.zeros_like(saddle) for _ in range(3))
        for count, term in zip(range(len(terms), 0, -1), reversed(terms), strict=True):
            total = (total + term) * saddle
            first_moment = (first_moment + count * term) * saddle
            second_moment = (second_moment + count**2 * term) * saddle
        total += 1
        mean = first_moment / total
        return total, mean, second_moment / total - mean**2

    for _ in range(6):  # Newton's method on the logarithm, until the mean number per node equals `mean_calls`
        _, mean, variance = moments(saddle)
        saddle = saddle * np.exp(np.clip((mean_calls - mean) / np.maximum(variance, 1e-12), -1.0, 1.0))
    total, _, variance = moments(saddle)
    log_coefficients = groups * np.log(total) - calls * np.log(saddle) - np.log(variance) / 2
    return np.where(
        is_possible, np.exp(np.minimum(log_coefficients - _log_normaliser(groups, calls, len(cdfs)), 0.0)), 0.0
    )


@lru_cache(maxsize=256)
def _log_normaliser(groups: int, calls: int, max_calls: int) -> float:
    """Return the logarithm of the sum in `slowest_node` when every call has been answered."""
    mean_calls = calls / groups
    call_counts = np.arange(max_calls + 1)
    weights = np.exp(-log_factorials(max_calls + 1))
    low, high = math.log(mean_calls) - 1, math.log(mean_calls) + 3
    for _ in range(80):
        middle = (low + high) / 2
        terms = weights * np.exp(middle * call_counts)
        low, high = (middle, high) if terms @ call_counts < mean_calls * terms.sum() else (low, middle)
    terms = weights * np.exp(low * call_counts)
    total = terms.sum()
    mean = terms @ call_counts / total
    return float(groups * math.log(total) - calls * low - math.log(terms @ call_counts**2 / total - mean**2) / 2)


@array_cache(maxsize=512)
def calls_per_node(groups: int, calls: int) -> Floats:
    """Return the probability that one node receives 0, 1, 2, ... of the calls, without the negligible tail."""
    counts = np.arange(calls + 1)
    if groups == 1:
        return (counts == calls).astype(float)
    log_factorial = log_factorials(calls + 1)
    log_probabilities = (
        log_factorial[-1]
        - log_factorial
        - log_factorial[::-1]
        - counts * math.log(groups)
        + (calls - counts) * math.log1p(-1 / groups)
    )
    probabilities = np.exp(log_probabilities)
    return probabilities[: int(np.flatnonzero(probabilities > MIN_PROBABILITY)[-1]) + 1]


def dealt(calls: int, nodes: int) -> list[tuple[int, int]]:
    """Return the numbers of calls that the nodes receive in turn, each with the number of such nodes.

    Examples
    --------
    >>> dealt(14, 4), dealt(3, 4)
    ([(3, 2), (4, 2)], [(1, 3)])
    """
    per_node, remainder = divmod(calls, nodes)
    return [(size, count) for size, count in ((per_node, nodes - remainder), (per_node + 1, remainder)) if size * count]


def split_wait(wait: Transform, share: float) -> tuple[Transform, Transform]:
    """Split an infinitely divisible wait into a part that is common to all nodes and an independent part."""
    phase = np.unwrap(np.angle(wait))
    log_transform: NDArray[np.complex128] = np.log(np.abs(wait)) + 1j * phase
    common = np.exp(share * log_transform)
    return common, np.exp((1 - share) * log_transform)
