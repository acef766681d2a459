"""The wait for a worker, depending on how calls are routed to nodes.

Every kind of routing yields a `WorkerQueue`: the probability that all workers are busy, and the number of calls ahead.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import NamedTuple

import numpy as np
lazy import scipy

from .._base.array_cache import array_cache
from .._base.arrays import Floats
from .grid import NO_DELAY, ServiceTime, Transform, residuals, sums

MAX_STATES = 200_000
"""Largest number of open requests that the model of a load balancer distinguishes."""

MAX_BATCH = 200
"""Largest batch of calls that the model of a load balancer distinguishes."""

LOG_CUTOFF = 45.0
"""States whose log probability is this far below the most likely state are dropped. The cutoff is multiplied by the
batch size."""

MAX_PLAIN_LOG = 300.0
"""Ratios of probabilities need no rescaling up to this logarithm."""

IMBALANCE = 0.045
"""Scales the odds that the chosen node has one request fewer than the others. Fitted by
`tests/services/fitted_constants.py`."""

NODES_TO_AVOID_HALF = 6.0
"""With this many other nodes, a load balancer avoids half of the long service times. Chosen on random systems."""

BATCH_SHARE_DONE = 0.25
"""Mean share of a batch that is finished when the next request arrives. An assumption, chosen on random systems."""

MAX_DOWNSTREAM_RATIO = 600.0
"""If downstream calls take this many service times, the number of open requests says nothing about the queues."""


@dataclass(frozen=True, eq=False)
class WorkerQueue:
    """The state that an arriving call, or the first call of a batch, finds at one group of workers.

    Attributes
    ----------
    workers : int
    wait_probability : float
        Probability that all workers are busy.
    ratio : float
        Ratio of the geometric distribution of the number of requests ahead, given that the call waits.
    occupancy : float64[workers]
        Probability that 0, 1, ... workers are busy while at least one is free.
    batch_rest : float64[m]
        Probability that a request ahead is followed by 0, 1, ... others of its batch.
    fresh_share : float
        Probability that the service in progress has only just begun: see `fresh_service_share`.
    full_service_share : float
        Probability that the requests further ahead count as full service times instead of residual ones. This keeps
        the mean and shortens the tail.
    mean_visits : float
        Mean number of sequential visits of a request. A returning call waits for services that have not begun, so
        variance matters less with more visits (see `correlated_waits`).
    spacing : (float, float), optional
        For regular arrivals at one worker, the arguments of `ServiceTime.late_residual`.
    """

    workers: int
    wait_probability: float
    ratio: float
    occupancy: Floats
    batch_rest: Floats
    fresh_share: float = 0.0
    full_service_share: float = 0.0
    mean_visits: float = 1.0
    spacing: tuple[float, float] | None = None

    def scaled(self, factor: float) -> WorkerQueue:
        """Return the queue with `factor` times the mean wait, to account for arrivals that are not Poisson.

        The queue length stays geometric, as it does for a renewal process (GI/M/c).
        """
        if factor == 1 or not self.wait_probability:
            return self
        odds = factor * self.ratio / (1 - self.ratio)
        ratio = odds / (1 + odds)
        wait_probability = min(self.wait_probability * ratio / self.ratio if self.ratio else self.wait_probability, 1.0)
        return replace(
            self,
            wait_probability=wait_probability,
            ratio=ratio,
            occupancy=self.occupancy * (1 - wait_probability) / (1 - self.wait_probability),
        )

    def wait(self, work: ServiceTime) -> Transform:
        """Return the transform of the wait."""
        if not self.wait_probability:
            return NO_DELAY
        first_free, residual, departure = residuals(work, self.workers)
        if self.spacing is not None:
            first_free = residual = work.late_residual(*self.spacing)
        first_free = (
            (1 - self.fresh_share) * first_free + self.fresh_share * departure if self.fresh_share else first_free
        )
        if self.mean_visits > 1:
            residual = (2 * residual + (self.mean_visits - 1) * departure) / (self.mean_visits + 1)
        if len(self.batch_rest) > 1:
            batch_rest = polynomial(self.batch_rest, departure)
            first_free = first_free * batch_rest
            residual = residual * batch_rest
        queued_work = (1 - self.ratio) / (1 - self.ratio * residual)
        if self.full_service_share:
            odds = self.ratio / (1 - self.ratio) * sums(residual)[1] / sums(departure)[1]
            queued_work = (1 - self.full_service_share) * queued_work + self.full_service_share / (
                1 + odds - odds * departure
            )
        return 1 - self.wait_probability + self.wait_probability * first_free * queued_work


def share_beyond_threads(workers: int, threads: int, utilisation: float, threads_away: float) -> float:
    """Return the share of a geometric queue for a node's workers that waits without a thread, to three digits.

    It is 0 if the threads cannot keep the workers that busy, so that the whole queue shows their overload.
    """
    share = round(utilisation ** max(threads - workers, 0), 3) if utilisation < 1 else 0.0
    return share if share and utilisation < max_utilisation(workers, threads, threads_away) else 0.0


def max_utilisation(workers: int, threads: int, threads_away: float) -> float:
    """Return the utilisation of a node's workers if all its threads are always taken (M/M/c//N).

    `threads_away` is the mean number of threads that would wait for downstream calls if all workers were busy.

    Examples
    --------
    >>> round(max_utilisation(1, 2, 1.0), 3), max_utilisation(2, 3, 0.0)
    (0.8, 1.0)
    """
    if not threads_away:
        return 1.0
    busy_shares = np.minimum(np.arange(threads + 1) / workers, 1.0)
    log_weights = np.append(0.0, np.log(np.arange(threads, 0, -1) / threads_away / busy_shares[1:]).cumsum())
    return float(np.average(busy_shares, weights=np.exp(log_weights - log_weights.max())))


def isolated_queue(workers: int, load: float, batch_sizes: Mapping[int, float]) -> WorkerQueue:
    """Return the queue of a group of workers that shares no load with other groups: M/G/c with batch arrivals.

    Parameters
    ----------
    workers : int
    load : float
        Mean number of busy workers, below `workers`.
    batch_sizes : mapping of int to float
        The share of the batches that have each size.

    Notes
    -----
    Exact for one worker and for exponential service times; otherwise the approximation of Tijms.
    """
    mean_batch = sum(size * share for size, share in batch_sizes.items())
    max_batch = max(batch_sizes)
    batch_survival = np.zeros(max_batch)  # P(batch size > i)
    for size, share in batch_sizes.items():
        batch_survival[:size] += share
    weights = np.zeros(workers)
    weights[0] = 1.0
    for k in range(1, workers):  # the flows across the cut between k - 1 and k balance
        max_jump = min(k, max_batch)
        weights[k] = load / mean_batch / k * float(weights[k - max_jump : k] @ batch_survival[:max_jump][::-1])
        if weights[k] > 1e200:
            weights /= weights[k]
    counts = np.arange(workers)
    occupancy = weights * (workers - load) / float((workers - counts) @ weights)  # the mean number busy is the load
    return WorkerQueue(
        workers=workers,
        wait_probability=max(1 - float(occupancy.sum()), 0.0),
        ratio=load / workers,
        occupancy=occupancy,
        batch_rest=batch_survival / mean_batch,
    )


def balanced_queue(
    nodes: int,
    workers: int,
    load: float,
    downstream: float,
    batch_sizes: Mapping[int, float] | None = None,
) -> WorkerQueue:
    """Return the queue of the node that a least-connections load balancer chooses.

    Parameters
    ----------
    nodes, workers : int
        `workers` is per node.
    load : float
        Mean number of busy workers per node.
    downstream : float
        Time in downstream calls, as a multiple of the service time. These requests are open but need no worker.
    batch_sizes : mapping of int to float, optional
        The share of the batches that have each size.

    Notes
    -----
    All nodes have about the same number of open requests. Each node is therefore a closed network whose customers
    are at its workers or downstream (Gordon and Newell), and the total is a birth-death process. `IMBALANCE` sets
    the probability, at most one half, that the chosen node has one request fewer.
    """
    if nodes == 1 or downstream > MAX_DOWNSTREAM_RATIO or not load:
        return isolated_queue(workers, load, (batch_sizes or {1: 1.0}) if nodes == 1 else {1: 1.0})
    requests = open_requests(nodes, workers, load, downstream, batch_sizes or {1: 1.0}, within_batch=True)
    levels = len(requests.total) // nodes
    waiting = requests.waiting
    ahead = requests.ahead
    level_probabilities = np.asarray(
        np.bincount(np.arange(len(requests.total)) // nodes, requests.total, levels), float
    )
    imbalance = requests.fewer
    level_probabilities = (1 - imbalance) * level_probabilities + imbalance * np.append(level_probabilities[1:], 0.0)
    wait_probability = float(level_probabilities @ waiting[:levels])
    mean_ahead = float(level_probabilities @ ahead[:levels])
    if wait_probability < 1e-12:
        return WorkerQueue(
            workers=workers,
            wait_probability=0.0,
            ratio=0.0,
            occupancy=np.full(workers, 1 / workers),
            batch_rest=np.ones(1),
        )
    log_occupancy = np.arange(workers) * math.log(load) - log_factorials(workers)
    occupancy = np.exp(log_occupancy - log_occupancy.max())
    return WorkerQueue(
        workers=workers,
        wait_probability=wait_probability,
        ratio=max(1 - wait_probability / mean_ahead, 0.0),
        occupancy=occupancy * (1 - wait_probability) / occupancy.sum(),
        batch_rest=np.ones(1),
    )


def fresh_service_share(nodes: int, workers: int, scv: float) -> float:
    """Return the probability that a call behind a load balancer waits for a service that has only just begun.

    Requests pile up behind a long service, and the balancer then avoids that node. With more nodes, fewer calls wait
    for the rest of a long service.

    Parameters
    ----------
    nodes, workers : int
        `workers` is per node.
    scv : float
        Squared coefficient of variation of the service time. Up to 1, no service counts as long.
    """
    return (nodes - 1) / (nodes - 1 + NODES_TO_AVOID_HALF * workers**2) if scv > 1 else 0.0


class OpenRequests(NamedTuple):
    """The distribution of open requests that a load balancer sees.

    Attributes
    ----------
    nodes, workers, downstream
        See `balanced_queue`.
    total : float64[m]
        Probability of 0, 1, ... open requests on all nodes together.
    waiting, ahead : float64[m]
        For 0, 1, ... open requests on a node: the probability that all workers are busy, and the mean number ahead.
    """

    nodes: int
    workers: int
    downstream: float
    total: Floats
    waiting: Floats
    ahead: Floats

    @property
    def fewer(self) -> float:
        """Probability that the chosen node has one request fewer than the average node."""
        odds = IMBALANCE * self.nodes**1.5 * self.workers * (1 + self.downstream)
        return odds / (1 + odds) / 2


def open_requests(
    nodes: int, workers: int, load: float, downstream: float, batch_sizes: Mapping[int, float], within_batch: bool
) -> OpenRequests:
    """Return the distribution of open requests behind a load balancer when a call arrives.

    Parameters
    ----------
    nodes, workers, load, downstream, batch_sizes
        See `balanced_queue`.
    within_batch : bool
        Whether the call is any call of its batch, instead of the first.
    """
    spread = math.sqrt(workers * (1 + downstream))
    mean_batch_size = _size_biased_mean(batch_sizes)
    levels = math.ceil(load * (1 + downstream) + 8 * spread + 12 * mean_batch_size / (1 - load / workers) / nodes + 8)
    levels = min(levels, max(MAX_STATES // nodes, 8))
    throughput, waiting, ahead = _closed_network(levels + 1, workers, load, downstream)
    request_counts = np.arange(nodes * levels)
    per_node = request_counts // nodes
    fraction = request_counts % nodes / nodes
    completions = (1 - fraction) * throughput[per_node] + fraction * throughput[per_node + 1]
    if max(batch_sizes) > 1:
        completions = _with_imbalance(completions, nodes, mean_batch_size)
    log_probabilities = np.concatenate([[0.0], np.cumsum(math.log(load) - np.log(completions[1:]))])
    if max(batch_sizes) == 1:
        probabilities = np.exp(log_probabilities - log_probabilities.max())
    else:
        likely_states = np.flatnonzero(log_probabilities > log_probabilities.max() - LOG_CUTOFF * mean_batch_size)
        window = slice(int(likely_states[0]), int(likely_states[-1]) + 1)
        probabilities = np.zeros(len(log_probabilities))
        probabilities[window] = _seen_by_batches(
            log_probabilities[window], completions[window], load, batch_sizes, within_batch
        )
    return OpenRequests(
        nodes=nodes,
        workers=workers,
        downstream=downstream,
        total=probabilities / probabilities.sum(),
        waiting=waiting,
        ahead=ahead,
    )


def _size_biased_mean(batch_sizes: Mapping[int, float]) -> float:
    """Return the mean size of the batch that a random call belongs to."""
    mean = sum(size * share for size, share in batch_sizes.items())
    return sum(size**2 * share for size, share in batch_sizes.items()) / mean


def _with_imbalance(completions: Floats, nodes: int, mean_batch_size: float) -> Floats:
    """Return the completion rates if batches leave the nodes with unequal numbers of requests."""
    finished_per_node = BATCH_SHARE_DONE * mean_batch_size / nodes
    request_counts = np.arange(len(completions))
    mixed_completions = np.zeros(len(completions))
    probability = math.exp(-finished_per_node)
    count = 0
    remaining_probability = 1.0
    while remaining_probability > 1e-3:
        mixed_completions += probability * np.interp(
            request_counts + (finished_per_node - count) * nodes, request_counts, completions
        )
        remaining_probability -= probability
        count += 1
        probability *= finished_per_node / count
    mixed_completions = np.minimum(mixed_completions / (1 - remaining_probability), completions)
    mixed_completions[0] = 0.0
    return mixed_completions


def _seen_by_batches(
    logs: Floats, completions: Floats, load: float, batch_sizes: Mapping[int, float], within_batch: bool
) -> Floats:
    """Return the distribution of open requests that a call finds if calls arrive in batches.

    Parameters
    ----------
    logs : float64[m]
        Log probabilities for single arrivals.
    completions : float64[m]
        Completions per service time, for each number of open requests.
    load : float
        Arrivals per service time.
    batch_sizes : mapping of int to float
    within_batch : bool
        Whether the call also finds the earlier calls of its own batch.
    """
    if logs.max() < MAX_PLAIN_LOG:  # otherwise, compute ratios to the probabilities for single arrivals
        logs = np.zeros(len(logs))
    batch_survival = np.zeros(min(max(batch_sizes), MAX_BATCH))  # P(batch size > i)
    for size, share in batch_sizes.items():
        batch_survival[:size] += share
    mean_batch = batch_survival.sum()
    state_count = len(logs)
    rows = np.zeros((len(batch_survival) + 1, state_count))  # balance equations of the cut below each state
    rows[0] = np.maximum(completions, 1e-300)
    for i, probability in enumerate(batch_survival, 1):
        rows[i, :-i] = -load / mean_batch * probability * np.exp(np.clip(logs[:-i] - logs[i:], -600, 600))
    rows[0, 0] = 1.0
    right_side = np.zeros(state_count)
    right_side[0] = 1.0
    with np.errstate(over="ignore", invalid="ignore"):
        factors, _ = scipy.linalg.lapack.dtbtrs(rows, right_side[:, None], uplo="L")
        weights = np.exp(logs - logs.max()) * factors[:, 0]
    if not 0 < weights.sum() < math.inf:  # with this many open requests, batches hardly matter
        weights = np.exp(logs - logs.max())
    return np.convolve(weights, batch_survival / mean_batch)[:state_count] if within_batch else weights


def _closed_network(max_requests: int, workers: int, load: float, downstream: float) -> tuple[Floats, Floats, Floats]:
    """Return the busy workers, P(all busy) and the mean number ahead, for 0 to `max_requests` requests on a node."""
    counts = np.arange(max_requests + 1)
    log_factorial = log_factorials(max_requests + 1)

    def poisson(mean: float) -> Floats:
        return np.exp(counts * math.log(mean) - log_factorial - mean) if mean else (counts == 0).astype(float)

    downstream_weights = poisson(load * downstream)
    worker_weights = poisson(load)
    free_states = min(workers, max_requests + 1)
    all_busy_weights = np.zeros(max_requests + 1)
    if workers <= max_requests:
        all_busy_weights[workers:] = worker_weights[workers] * downstream_weights[: max_requests + 1 - workers]
    all_busy_weights = _geometric_filter(all_busy_weights, load / workers)
    ahead_weights = _geometric_filter(all_busy_weights, load / workers)
    normaliser = np.convolve(downstream_weights, worker_weights[:free_states])[: max_requests + 1] + all_busy_weights
    busy_weights = (
        np.convolve(downstream_weights, worker_weights[:free_states] * counts[:free_states])[: max_requests + 1]
        + workers * all_busy_weights
    )
    reachable = normaliser > 1e-250  # other states do not occur
    normaliser = np.where(reachable, normaliser, 1.0)
    ahead = np.minimum(ahead_weights / normaliser, np.maximum(counts + 1 - workers, 0))
    return (
        np.where(reachable, busy_weights / normaliser, counts / (1 + downstream)),
        all_busy_weights / normaliser,
        ahead,
    )


def _geometric_filter(weights: Floats, ratio: float) -> Floats:
    """Return ``result[k] = weights[k] + ratio * result[k - 1]``."""
    term_count = math.ceil(-40 / math.log(ratio)) + 1
    return np.convolve(weights, ratio ** np.arange(min(len(weights), term_count)))[: len(weights)]


@array_cache(maxsize=256)
def log_factorials(count: int) -> Floats:
    """Return the logarithms of 0!, 1!, ..."""
    return np.concatenate([[0.0], np.cumsum(np.log(np.arange(1, count)))])


def polynomial(weights: Floats, service: Transform) -> Transform:
    """Return the transform of the sum of 0, 1, ... service times, with the probabilities in `weights`."""
    total = np.full_like(service, weights[-1])
    for weight in weights[-2::-1]:
        total *= service
        total += weight
    return total
