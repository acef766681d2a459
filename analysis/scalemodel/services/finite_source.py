"""Finite-source queues: a caller that waits makes no further call.

An arriving call sees the queue as it would be without that caller (the arrival theorem).
"""

import math
from dataclasses import dataclass, field

import numpy as np

from .._base.arrays import Floats
from .grid import NO_DELAY, ServiceTime, Transform, residuals
from .queueing import WorkerQueue, log_factorials, polynomial
from .users import ArrivalSource

TRANSFORM_FLOOR = 1e-60
"""Added to transforms, so that they have logarithms."""

MIN_RELATIVE_PROBABILITY = 1e-10
"""Numbers of calls ahead that are this much less likely than the most likely number are dropped."""


@dataclass(frozen=True, eq=False)
class FiniteSourceQueue(WorkerQueue):
    """A queue with a limited number of callers, which is shorter than with Poisson arrivals.

    Attributes
    ----------
    waiting : float64[m]
        Probability that a waiting call needs 0, 1, ... departures after the first one.
    slowdown : float
        Factor on the service time while all workers are busy.
    """

    waiting: Floats = field(default_factory=lambda: np.ones(1))
    slowdown: float = 1.0

    def wait(self, work: ServiceTime) -> Transform:
        """Return the transform of the wait."""
        if not self.wait_probability:
            return NO_DELAY
        first_free, _, departure = residuals(
            work if self.slowdown == 1 else _stretched(work, self.slowdown), self.workers
        )
        first_free = (
            (1 - self.fresh_share) * first_free + self.fresh_share * departure if self.fresh_share else first_free
        )
        if len(self.batch_rest) > 1:
            first_free = first_free * polynomial(self.batch_rest, departure)
        if (max_magnitude := float(np.abs(departure).max())) > 1:  # powers would amplify rounding above 1
            departure = departure / max_magnitude
        likely_counts = np.flatnonzero(self.waiting > MIN_RELATIVE_PROBABILITY * self.waiting.max())
        low, high = int(likely_counts[0]), int(likely_counts[-1]) + 1
        wait = polynomial(self.wait_probability * self.waiting[low:high], departure)
        wait *= first_free * departure**low if low else first_free
        wait += 1 - self.wait_probability + TRANSFORM_FLOOR
        return wait

    def mean_wait(self, work: float, scv: float) -> float:
        """Return the mean wait in seconds, given the service time's mean and squared coefficient of variation."""
        services_ahead = (1 + scv) / 2 + float(self.waiting @ np.arange(len(self.waiting)))
        return self.wait_probability * services_ahead * self.slowdown * work / self.workers


def _stretched(work: ServiceTime, factor: float) -> ServiceTime:
    """Return the service time multiplied by a factor."""
    times = np.arange(len(work.limited_mean)) * work.step
    limited_mean, survival = (np.interp(times / factor, times, values) for values in (work.limited_mean, work.survival))
    return ServiceTime(step=work.step, mean=factor * work.mean, limited_mean=factor * limited_mean, survival=survival)


def _log_arrival_probabilities(source: ArrivalSource, departure_rates: Floats, kind: int | None) -> Floats:
    """Return the log probabilities that a call finds 0, 1, ... others, given the departure rate of each state."""
    calls_present = np.arange(len(departure_rates), dtype=float)
    rates = source.rate(calls_present)
    own_rates = rates if kind is None else source.rate(calls_present, kind)
    log_probabilities = np.log(own_rates / own_rates[0])
    log_probabilities[1:] += np.log(rates / departure_rates)[:-1].cumsum()
    return log_probabilities


def finite_source_queue(
    queue: WorkerQueue,
    source: ArrivalSource,
    kind: int | None,
    work: float,
    load: float,
    groups_per_queue: int,
    scv: float,
) -> FiniteSourceQueue:
    """Return the queue of a component whose arrival rate falls as more calls are present.

    Parameters
    ----------
    queue : WorkerQueue
        The queue with Poisson arrivals.
    source : ArrivalSource
    kind : int, optional
        The request type whose calls are of interest; all types by default.
    work, load : float
        The mean service time in seconds and the mean number of busy workers that `queue` was computed for.
    groups_per_queue : int
        Groups of workers whose queues a load balancer keeps equally long; 1 for an isolated group.
    scv : float
        Squared coefficient of variation of the service time.

    Notes
    -----
    Each state probability of the open queue is multiplied by the reduction of the arrival rate on the way to that
    state. This is exact for exponential service times and one group (M/M/c//N).
    """
    workers = queue.workers * groups_per_queue
    residual_factor = (1 + scv) / 2
    log_factors = _log_arrival_probabilities(
        source, np.full(max(math.ceil(source.max_concurrent), 1), load / work), kind
    )
    log_waiting_weights = log_factors[workers::groups_per_queue]
    if not len(log_waiting_weights) or not queue.wait_probability:
        return FiniteSourceQueue(
            workers=queue.workers,
            wait_probability=0.0,
            ratio=0.0,
            occupancy=np.full(queue.workers, 1 / queue.workers),
            batch_rest=queue.batch_rest,
        )
    occupancy = queue.occupancy
    if groups_per_queue > 1:
        occupancy = np.exp(np.arange(workers) * math.log(load) - log_factorials(workers) - load)
        occupancy *= (1 - queue.wait_probability) / occupancy.sum()
    mean_ahead = queue.ratio / (1 - queue.ratio) * residual_factor  # in full service times
    log_waiting_weights = (
        log_waiting_weights[0]
        + (log_waiting_weights - log_waiting_weights[0]) / residual_factor
        + np.arange(len(log_waiting_weights)) * math.log(max(mean_ahead / (1 + mean_ahead), 1e-300))
    )
    max_log = max(log_factors[:workers].max(), log_waiting_weights.max())
    free_worker_weights = occupancy * np.exp(log_factors[:workers] - max_log)
    waiting_weights = queue.wait_probability / (1 + mean_ahead) * np.exp(log_waiting_weights - max_log)
    wait_probability = float(waiting_weights.sum() / (free_worker_weights.sum() + waiting_weights.sum()))
    occupancy = (
        queue.occupancy * (1 - wait_probability) / max(1 - queue.wait_probability, 1e-300)
        if groups_per_queue > 1
        else free_worker_weights * (1 - wait_probability) / max(free_worker_weights.sum(), 1e-300)
    )
    waiting_weights /= waiting_weights.sum()
    mean_waiting = float(waiting_weights @ np.arange(len(waiting_weights)))
    ratio = mean_waiting / (1 + mean_waiting)
    return FiniteSourceQueue(
        workers=queue.workers,
        batch_rest=queue.batch_rest,
        wait_probability=wait_probability,
        ratio=ratio,
        occupancy=occupancy,
        fresh_share=queue.fresh_share,
        mean_visits=queue.mean_visits,
        waiting=waiting_weights,
    )


def thread_queue(
    threads: int,
    source: ArrivalSource,
    kind: int | None,
    holding_seconds: float,
    bottleneck_seconds: float,
    bottleneck_wait: float,
    scv: float,
) -> FiniteSourceQueue:
    """Return the queue for threads that are held while the slowest downstream component serves their calls.

    Parameters
    ----------
    threads : int
    source, kind
        See `finite_source_queue`.
    holding_seconds : float
        Mean seconds for which a thread is held.
    bottleneck_seconds : float
        Seconds per call of the slowest downstream component when it is saturated.
    bottleneck_wait : float
        Mean seconds that a thread waits for that component.
    scv : float
        Squared coefficient of variation of the time between two releases of a thread.
    """
    offered_load = max(holding_seconds - bottleneck_wait - bottleneck_seconds, 0.0) / bottleneck_seconds
    blocking_probability = 1.0
    departure_rates = np.zeros(threads)
    for count in range(threads):  # the machine repairman model
        blocked_load = offered_load * blocking_probability
        blocking_probability = blocked_load / (count + 1 + blocked_load)
        busy_share = (count + 1) / (count + 1 + blocked_load)  # 1 - blocking_probability can round to 0
        departure_rates[count] = busy_share / bottleneck_seconds
    state_count = max(math.ceil(source.max_concurrent), 1)
    log_probabilities = _log_arrival_probabilities(
        source, np.append(departure_rates, np.full(state_count, departure_rates[-1]))[:state_count], kind
    )
    log_probabilities[threads:] = log_probabilities[threads : threads + 1] + (
        log_probabilities[threads:] - log_probabilities[threads : threads + 1]
    ) * 2 / (1 + scv)
    probabilities = np.exp(log_probabilities - log_probabilities.max())
    probabilities /= probabilities.sum()
    wait_probability = float(probabilities[threads:].sum())
    occupancy = np.append(probabilities, np.zeros(threads))[:threads]
    waiting = probabilities[threads:] / wait_probability if wait_probability else np.ones(1)
    slowdown = threads / departure_rates[-1] / holding_seconds
    return FiniteSourceQueue(
        workers=threads,
        wait_probability=wait_probability,
        ratio=0.0,
        occupancy=occupancy,
        batch_rest=np.ones(1),
        waiting=waiting,
        slowdown=slowdown,
    )
