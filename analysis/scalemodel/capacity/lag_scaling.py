"""Autoscaling of consumers on queue lag: whether they keep up, and how long messages wait.

References
----------
KEDA: https://keda.sh/docs/latest/scalers/apache-kafka/ and https://keda.sh/docs/latest/reference/scaledobject-spec/.
KEDA passes the lag to the Kubernetes autoscaler, whose rules are in `autoscaler`.
"""

import math
from dataclasses import dataclass, replace

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats, Ints
from .._base.same_time import SAME_TIME
from ..display import PALETTE, Shown, axes, format_time
from ..errors import InputError
from ..units import hours
from .autoscaler import DEFAULT_SCALE_DOWN, DEFAULT_SCALE_UP, Autoscaler, Controller, Replicas

MAX_POLLS = 1_000_000
"""Maximum number of polls of the lag."""


@dataclass(frozen=True)
class LagScaler:
    """The settings of a consumer that KEDA scales by the lag of its queue.

    Parameters
    ----------
    max_replicas, min_replicas : int
        The maximum and minimum number of consumers.
    lag_threshold : float
        The target lag per consumer in messages: KEDA's lagThreshold for Kafka, or queueLength for SQS.
    polling_interval : float
        How often the lag is polled, in seconds. The autoscaler polls every 15 s, but with KEDA's cached metrics it sees
        a new value only every 30 s.
    start_delay : float
        Seconds until a new consumer starts working. The default is an assumption.
    window : float
        The stabilisation window for scaling down, in seconds.

    Examples
    --------
    In AWS's example, 0.1 s per message and an allowed delay of 10 s give a threshold of 100 messages. There are 10
    consumers and 1,500 waiting messages.

    >>> LagScaler(lag_threshold=100).desired(10, lag=1500)
    15
    """

    max_replicas: int = 100
    min_replicas: int = 1
    lag_threshold: float = 10.0
    polling_interval: float = 15.0
    start_delay: float = 60.0
    window: float = 300.0

    def __post_init__(self) -> None:
        _check.whole(self.min_replicas, "min_replicas", 1)
        _check.whole(self.max_replicas, "max_replicas", self.min_replicas)
        _check.positive(self.lag_threshold, "lag_threshold", " of messages")
        _check.duration_field(self, "polling_interval", "polling_interval", may_be_zero=False)
        _check.duration_field(self, "start_delay", "start_delay")
        _check.duration_field(self, "window", "window")

    def desired(self, replicas: int, lag: float, partitions: int | None = None) -> int:
        """Return the desired number of consumers for a lag, before any limits.

        Parameters
        ----------
        replicas : int
            The current number of consumers.
        lag : float
            The total lag of all partitions, including messages that are being processed.
        partitions : int, optional
            The number of partitions. KEDA caps the lag so that it requests at most one consumer per partition.
        """
        replicas = _check.whole(replicas, "replicas", 1)
        lag = _check.number(lag, "lag", hint=" of messages")
        partitions = None if partitions is None else _check.whole(partitions, "partitions", 1)
        desired_replicas = lag / self.lag_threshold if partitions is None else min(lag / self.lag_threshold, partitions)
        if 1 - DEFAULT_SCALE_DOWN.tolerance <= round(desired_replicas / replicas, 9) <= 1 + DEFAULT_SCALE_UP.tolerance:
            return replicas
        return math.ceil(desired_replicas - 1e-9)


@dataclass(frozen=True, eq=False, repr=False)
class ScaledOnLag(Shown):
    """Consumers that follow the lag of a queue.

    Messages are modelled as a fluid. For short random waits, use the queueing models.

    Attributes
    ----------
    rate : float
        Messages per second.
    outage : float
        The duration in seconds of an initial outage of all consumers.
    times : float64[n]
        The times of all changes in seconds, in increasing order.
    lag : float64[n]
        Messages that wait at each time.
    replicas, ready : int64[n]
        The number of consumers after each time: the total, and those that are ready.
    partitions, workers : int
        As for `scale_on_lag`.
    """

    rate: float
    outage: float
    times: Floats
    lag: Floats
    replicas: Ints
    ready: Ints
    partitions: int | None = None
    workers: int = 1

    @property
    def most_replicas(self) -> int:
        """The highest number of consumers."""
        return int(self.replicas.max())

    @property
    def largest_lag(self) -> float:
        """The highest number of waiting messages."""
        return float(self.lag.max())

    @property
    def longest_wait(self) -> float:
        """The longest wait of any message, in seconds."""
        return self.largest_lag / self.rate

    @property
    def drained(self) -> float:
        """Seconds from the end of the outage until the backlog has drained; infinite if it does not shrink.

        A backlog that outlasts the simulation drains at its final rate.
        """
        drained_index = self._drained_at
        if drained_index == 0:
            return float(self.times[0])
        if drained_index is not None:
            return float(self.times[drained_index]) - self.outage
        if self._final_lag_change >= 0:
            return math.inf
        drain_rate = -self._final_lag_change / (self.times[-1] - self.times[-2])
        return float(self.times[-1] + self.lag[-1] / drain_rate) - self.outage

    @property
    def _final_lag_change(self) -> float:
        """The change of the lag in the last step of the simulation."""
        return 0.0 if math.isclose(*self.lag[-2:]) else float(self.lag[-1] - self.lag[-2])

    @property
    def returns(self) -> bool:
        """Whether the lag returns later because needed consumers were scaled down once the backlog had drained."""
        return self._drained_at is not None and bool(self.lag[self._drained_at :].any())

    @property
    def _drained_at(self) -> int | None:
        """The point at which the first backlog has drained; 0 if there is never a backlog."""
        backlog_indices = np.flatnonzero(self.lag)
        if not len(backlog_indices):
            return 0
        empty_indices = np.flatnonzero(self.lag[backlog_indices[0] :] == 0)
        return int(backlog_indices[0] + empty_indices[0]) if len(empty_indices) else None

    @property
    def title(self) -> str:
        """The time to drain the backlog, in one line."""
        if not self.lag.any():
            return f"No lag with {_format_consumers(self.most_replicas)}"
        if math.isinf(self.drained):
            return self._undrained_title
        timing = f"{format_time(self.drained)} after the outage" if self.outage else f"in {format_time(self.drained)}"
        relapse_text = ", but returns when consumers are scaled down" if self.returns else ""
        wait_lead_in = f"with up to {_format_consumers(self.most_replicas)}, the longest wait is"
        return f"The backlog drains {timing}{relapse_text}; {wait_lead_in} {format_time(self.longest_wait)}"

    @property
    def _undrained_title(self) -> str:
        """The title for a backlog that remains, because of too few consumers or too short a simulation."""
        lag_change = self._final_lag_change
        if self.ready[-1] < self.replicas[-1]:
            simulated_time = format_time(self.times[-1])
            return (
                f"The backlog has not drained after {simulated_time}, but more consumers are starting: increase within="
            )
        limiting_count = self.replicas[-1]
        noun = "consumer"
        if (
            self.partitions is not None and limiting_count * self.workers >= self.partitions
        ):  # further consumers would be idle
            limiting_count = self.partitions
            noun = "partition"
        count_text = f"1 {noun} is" if limiting_count == 1 else f"{limiting_count:,} {noun}s are"
        return f"{count_text} not enough: the backlog {'grows' if lag_change else 'does not shrink'}"

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each change."""
        return pd.DataFrame({"time_s": self.times, "lag": self.lag, "replicas": self.replicas, "ready": self.ready})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the lag over time."""
        ax = axes(ax)
        ax.plot(self.times, self.lag, color=PALETTE[0])
        ax.set(title=self.title, xlabel="seconds", ylabel="backlog (messages)")
        return ax


def _format_consumers(count: int) -> str:
    return "1 consumer" if count == 1 else f"{count:,} consumers"


def scale_on_lag(
    rate: float,
    capacity: float,
    scaler: LagScaler,
    *,
    before: float | None = None,
    outage: float = 0.0,
    workers: int = 1,
    partitions: int | None = None,
    within: float = 4 * hours,
) -> ScaledOnLag:
    """Simulate the consumers of a queue after a jump in load or an outage.

    Parameters
    ----------
    rate : float
        Messages per second.
    capacity : float
        Messages per second of one consumer.
    scaler : LagScaler
    before : float, optional
        Messages per second before the jump, which sets the initial number of consumers; `rate` by default.
    outage : float
        The duration in seconds of an initial outage of all consumers.
    workers : int
        The number of messages that a consumer processes concurrently.
    partitions : int, optional
        The number of partitions. Each gets an equal share of the messages and is read in order by one worker.
    within : float
        The simulated time in seconds.

    Examples
    --------
    Consumers at 75.7% utilisation stop for a minute. The backlog drains 60 x 0.757 / 0.243 = 187 s later.

    >>> found = scale_on_lag(75.7, capacity=10, scaler=LagScaler(10, 10), outage=60)
    >>> round(found.drained), round(found.largest_lag)
    (187, 4542)
    """
    rate = _check.positive(rate, "rate")
    capacity = _check.positive(capacity, "capacity")
    outage = _check.duration(outage, "outage")
    end = outage + _check.duration(within, "within", may_be_zero=False)
    if end / scaler.polling_interval > MAX_POLLS:
        raise InputError(f"the autoscaler would poll more than {MAX_POLLS:,} times: give a shorter within=")
    needed_consumers = consumers_needed(rate if before is None else before, capacity, workers, partitions)
    initial_consumers = min(max(needed_consumers, scaler.min_replicas), scaler.max_replicas)
    consumers = Replicas(initial_consumers, initial_consumers)
    rules = replace(DEFAULT_SCALE_DOWN, window=scaler.window)
    settings = Autoscaler(1.0, scaler.max_replicas, scaler.min_replicas, down=rules, sync=scaler.polling_interval)
    controller = Controller(settings, [(0.0, initial_consumers)])  # the desired count has been constant until now
    now = 0.0
    lag = 0.0
    polls = 0
    rows = [(now, lag, initial_consumers, initial_consumers)]
    while now < end:
        service_rate = (
            0.0 if now < outage else capacity / workers * _effective_workers(consumers.ready * workers, partitions)
        )
        next_poll = (polls + 1) * scaler.polling_interval
        event_times = [
            next_poll,
            end,
            *(ready_at for ready_at, _ in consumers.starting),
            *([outage] if now < outage else []),
        ]
        same_instant = min(event_times) * (1 + SAME_TIME)
        next_event = max(time for time in event_times if time <= same_instant)
        growth = 0.0 if math.isclose(rate, service_rate) else rate - service_rate
        drained_at = now - lag / growth if growth < 0 else math.inf
        if lag and drained_at < next_event * (1 - SAME_TIME):
            rows.append((drained_at, 0.0, consumers.total, consumers.ready))
        lag = 0.0 if drained_at <= same_instant else lag + growth * (next_event - now)
        now = next_event
        consumers.mark_ready(now)
        if now >= next_poll:
            in_progress = workers / capacity * (service_rate if lag else min(rate, service_rate))
            desired = max(scaler.desired(consumers.total, max(lag + in_progress, 0.0), partitions), 1)
            consumers.resize(controller.decide(now, consumers.total, desired), now + scaler.start_delay)
            consumers.mark_ready(now)
            polls += 1
        rows.append((now, lag, consumers.total, consumers.ready))
    times, lags, replicas, ready = map(np.array, zip(*rows, strict=True))
    return ScaledOnLag(
        rate=rate,
        outage=outage,
        times=times,
        lag=lags,
        replicas=replicas,
        ready=ready,
        partitions=partitions,
        workers=workers,
    )


def consumers_needed(rate: float, capacity: float, workers: int = 1, partitions: int | None = None) -> int:
    """Return the fewest consumers that keep the lag from growing, capped at one per partition.

    Examples
    --------
    16 workers at 10 messages/s each could handle 160/s. With 24 partitions, however, some workers read two and get
    13.3/s.

    >>> consumers_needed(155, capacity=10), consumers_needed(155, capacity=10, partitions=24)
    (16, 24)
    """
    workers = _check.whole(workers, "workers", 1)
    consumers = math.floor(_check.number(rate, "rate") / _check.positive(capacity, "capacity") + 1e-9) + 1
    if partitions is None:
        return consumers
    partitions = _check.whole(partitions, "partitions", 1)
    max_consumers = max(math.ceil(partitions / workers), 1)
    while (
        consumers < max_consumers and _effective_workers(consumers * workers, partitions) * capacity / workers <= rate
    ):
        consumers += 1
    return min(consumers, max_consumers)


def _effective_workers(workers: int, partitions: int | None) -> float:
    """Return the effective number of workers, which is limited by the worker with the most partitions."""
    if partitions is None or not workers:
        return workers
    return partitions / math.ceil(partitions / workers)
