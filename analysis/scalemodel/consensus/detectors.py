"""Failure detectors: detection time and the rate of false positives."""

import math
from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal

import numpy as np
lazy import pandas as pd
lazy import scipy

from .. import units
from .._base import check as _check
from .._base.arrays import Floats
from .._base.same_time import SAME_TIME
from ..display import Shown, format_time
from ..errors import InputError
from ..latency import Histogram, Latency
from ..latency.data import LatencyLike
from ..latency.families import as_latency
from ..units import ms

_DELAY_QUANTILES = 2048  # number of quantiles over which network delays are averaged
_FAILURE_TIMES = 128  # number of evenly spaced failure times within a heartbeat interval
_DEFAULT_DEVIATION = 0.1  # Akka's minimum standard deviation in seconds
_MAX_HEARTBEATS = 400  # maximum number of consecutive heartbeats in a calculation


class FailureDetector(Shown):
    """A failure detector, with its detection time and its rate of false positives."""

    @property
    @abstractmethod
    def detection(self) -> Latency:
        """The time from a failure to its detection, as a `Latency`."""

    @property
    @abstractmethod
    def mistake_rate(self) -> float:
        """How often a healthy member is declared failed, per second."""

    @property
    def mistakes_per_year(self) -> float:
        """How often a healthy member is declared failed, per year."""
        return self.mistake_rate * units.years

    def to_frame(self) -> pd.DataFrame:
        """Return one row with the detection time in milliseconds and the false positives."""
        times = self.detection.summary((0.5, 0.99))
        return pd.DataFrame([{"detector": self.title} | times | {"mistakes_per_year": self.mistakes_per_year}])


@dataclass(frozen=True, init=False, eq=False, repr=False)
class FixedTimeout(FailureDetector):
    """Declares a member failed when no heartbeat has arrived for a fixed time.

    Parameters
    ----------
    interval : float
        Seconds between heartbeats.
    timeout : float
        Seconds without a heartbeat after which the member is declared failed.
    network : float or Latency
        The network delay of a heartbeat in seconds, independent for each heartbeat.
    loss : float
        Share of heartbeats that never arrive.

    Examples
    --------
    >>> from scalemodel.units import ms
    >>> watch = FixedTimeout(interval=1.0, timeout=2.5, network=1 * ms, loss=0.01)
    >>> round(watch.mistakes_per_year), round(watch.detection.quantile(0.5), 2)
    (3124, 2.0)

    References
    ----------
    W. Chen, S. Toueg, M. K. Aguilera, "On the quality of service of failure detectors", IEEE Trans. Computers 51(5),
    2002: detection time, mistake recurrence time.
    """

    interval: float
    timeout: float
    network: Latency
    loss: float

    def __init__(
        self, interval: float = 1.0, timeout: float = 3.0, network: float | LatencyLike = 0.25 * ms, loss: float = 0.0
    ) -> None:
        vars(self).update(
            interval=_check.duration(interval, "the heartbeat interval", may_be_zero=False),
            timeout=_check.duration(timeout, "the timeout", may_be_zero=False),
            network=as_latency(network, "the network delay"),
            loss=_checked_loss(loss),
        )
        if self.timeout < self.interval:
            raise InputError(
                f"the timeout of {format_time(self.timeout)} is below the heartbeat interval of "
                f"{format_time(self.interval)}, so every member would be declared failed: give a longer timeout"
            )

    @property
    def title(self) -> str:
        """The detector in a few words."""
        return f"fixed timeout of {format_time(self.timeout)}, heartbeats every {format_time(self.interval)}"

    @cached_property
    def detection(self) -> Latency:
        """The time from a failure to its detection, which is one timeout after the last heartbeat arrived."""
        delay_quantiles = self.network.isf(np.geomspace(1.0, 1e-9, 200))
        times = np.unique(np.r_[np.linspace(0.0, self.timeout, 401), self.timeout + delay_quantiles])
        heartbeat_ages = self.interval * (np.arange(_FAILURE_TIMES) + 0.5) / _FAILURE_TIMES
        # A failure is detected by a given time if every heartbeat arrived at least one timeout earlier, or was lost.
        p_all_arrived = np.ones((len(times), _FAILURE_TIMES))
        for heartbeat in range(_MAX_HEARTBEATS):
            allowed_delay = times[:, None] - self.timeout + heartbeat_ages + heartbeat * self.interval
            p_late = (1 - self.loss) * self.network.sf(allowed_delay)
            p_all_arrived *= 1 - p_late
            if p_late.max() < 1e-12:
                break
        return _latency_from_cdf(times, p_all_arrived.mean(axis=1))

    @cached_property
    def mistake_rate(self) -> float:
        """How often a healthy member is declared failed, per second: exact for independent delays and losses.

        A false positive follows a received heartbeat if every later one is lost or arrives after the timeout. One
        that arrives just at the timeout is late half of the time, as with any jitter. If heartbeats can overtake each
        other, the rate is an upper bound.
        """
        delays = self.network.quantile((np.arange(_DELAY_QUANTILES) + 0.5) / _DELAY_QUANTILES)
        rounding = 2 * SAME_TIME * (delays + self.timeout)  # beyond what the network counts as the same delay
        can_tie = len(self.network.atoms[0]) > 0
        p_silence = np.ones(_DELAY_QUANTILES)
        for heartbeat in range(1, _MAX_HEARTBEATS + 1):
            allowed_delay = delays + self.timeout - heartbeat * self.interval
            if (allowed_delay < -rounding).all():
                break
            if can_tie:
                p_late = (self.network.sf(allowed_delay - rounding) + self.network.sf(allowed_delay + rounding)) / 2
            else:
                p_late = self.network.sf(allowed_delay)
            p_silence *= self.loss + (1 - self.loss) * p_late
        return (1 - self.loss) * float(p_silence.mean()) / self.interval


@dataclass(frozen=True, init=False, eq=False, repr=False)
class PhiAccrual(FixedTimeout):
    """Declares a member failed when its silence is too unlikely, given the history of heartbeats.

    The suspicion after a silence of t seconds is phi = -log10 of the probability that an inter-arrival time is longer.

    Parameters
    ----------
    interval : float
        Seconds between heartbeats.
    threshold : float
        The phi that counts as a failure.
    network, loss
        As for `FixedTimeout`. The window of past arrivals is assumed to be long enough to give their true mean and
        standard deviation.
    law : {"normal", "akka", "exponential"}
        The assumed distribution of inter-arrival times: normal (the paper), Akka's logistic approximation of it, or
        exponential (Cassandra).
    pause : float
        Seconds added to every inter-arrival time and thus to the timeout, like Akka's acceptable heartbeat pause.
    least_deviation : float
        The minimum standard deviation in seconds; Akka's default is 0.1. The exponential law does not use it.

    Attributes
    ----------
    timeout : float
        The silence in seconds at which the threshold is reached.

    Examples
    --------
    >>> watch = PhiAccrual(interval=1.0, threshold=8.0, pause=3.0, least_deviation=0.1)
    >>> round(watch.timeout, 2)
    4.56
    >>> round(PhiAccrual(1.0, 8.0, law="exponential").timeout, 2)
    18.42

    References
    ----------
    N. Hayashibara et al., "The φ accrual failure detector", SRDS 2004. Akka, ``PhiAccrualFailureDetector.scala``.
    """

    threshold: float
    law: Literal["normal", "akka", "exponential"]
    pause: float
    least_deviation: float

    def __init__(
        self,
        interval: float = 1.0,
        threshold: float = 8.0,
        network: float | LatencyLike = 0.25 * ms,
        loss: float = 0.0,
        *,
        law: Literal["normal", "akka", "exponential"] = "normal",
        pause: float = 0.0,
        least_deviation: float = _DEFAULT_DEVIATION,
    ) -> None:
        _check.one_of(law, "law", ("normal", "akka", "exponential"))
        vars(self).update(
            interval=_check.duration(interval, "the heartbeat interval", may_be_zero=False),
            threshold=_check.positive(threshold, "the threshold"),
            network=as_latency(network, "the network delay"),
            loss=_checked_loss(loss),
            law=law,
            pause=_check.duration(pause, "the pause"),
            least_deviation=_check.duration(least_deviation, "the minimum standard deviation"),
        )
        if law == "exponential" and self.least_deviation not in (0, _DEFAULT_DEVIATION):
            _check.warn("least_deviation has no effect with the exponential law: omit it, or use law='normal'")
        vars(self)["timeout"] = self._threshold_silence()
        if self.timeout < self.interval:
            raise InputError(
                f"a threshold of {self.threshold:g} is reached after {format_time(self.timeout)}, below the heartbeat "
                f"interval of {format_time(self.interval)}: give a higher threshold"
            )

    @property
    def title(self) -> str:
        """The detector in a few words."""
        return f"phi of {self.threshold:g} ({self.law}), heartbeats every {format_time(self.interval)}"

    def _threshold_silence(self) -> float:
        """Return the silence in seconds at which the threshold is reached."""
        mean_gap = self.interval / (1 - self.loss)  # the number of intervals until one arrives is geometric
        if self.law == "exponential":
            return self.threshold * math.log(10) * mean_gap + self.pause
        deviation = max(math.sqrt(2 * self.network.var() + self.loss * mean_gap**2), self.least_deviation)
        probability = 10.0**-self.threshold
        if self.law == "normal":
            return mean_gap + self.pause - deviation * float(scipy.special.ndtri(probability))
        log_odds = math.log(probability / (1 - probability))  # y (1.5976 + 0.070566 y²) = -odds
        roots = np.roots([0.070566, 0.0, 1.5976, log_odds])
        return mean_gap + self.pause + deviation * float(roots[np.abs(roots.imag) < 1e-9].real[0])


@dataclass(frozen=True, init=False, eq=False, repr=False)
class Swim(FailureDetector):
    """The SWIM failure detector: direct probes, then indirect probes, then suspicion, then a declared failure.

    Each probe goes to a random member.

    Parameters
    ----------
    members : int
        The number of members, including the monitored one.
    period : float
        Seconds between two probes of a member.
    timeout : float
        The timeout of a direct probe in seconds.
    helpers : int
        The number of members that are asked to probe indirectly.
    network : float or Latency
        Seconds that a message takes one way.
    loss : float
        Share of messages that never arrive.
    suspicion : float
        The suspicion multiplier. A suspect is declared failed if it responds to no probe for this multiple of max(1,
        log10(members)) periods. With 0, it is declared failed immediately. memberlist uses 4.

    Examples
    --------
    >>> round(Swim(100, period=1.0, timeout=0.5).probed, 3)
    0.634

    References
    ----------
    A. Das, I. Gupta, A. Motivala, "SWIM: scalable weakly-consistent infection-style process group membership protocol",
    DSN 2002, sections 3.1 and 4. HashiCorp memberlist, ``suspicionTimeout``.
    """

    members: int
    period: float
    timeout: float
    helpers: int
    network: Latency
    loss: float
    suspicion: float

    def __init__(
        self,
        members: int = 100,
        period: float = 1.0,
        timeout: float = 0.5,
        helpers: int = 3,
        network: float | LatencyLike = 0.25 * ms,
        loss: float = 0.0,
        *,
        suspicion: float = 4.0,
    ) -> None:
        members = _check.whole(members, "members", 2, 10**6)
        vars(self).update(
            members=members,
            period=_check.duration(period, "the protocol period", may_be_zero=False),
            timeout=_check.duration(timeout, "the timeout", may_be_zero=False),
            helpers=_check.whole(helpers, "helpers", 0, members - 2),
            network=as_latency(network, "the network delay"),
            loss=_checked_loss(loss),
            suspicion=_check.number(suspicion, "the suspicion multiplier"),
        )
        if self.timeout >= self.period:
            raise InputError(
                f"the timeout of {format_time(self.timeout)} is not below the protocol period of "
                f"{format_time(self.period)}, which leaves no time for indirect probes: give a shorter timeout"
            )
        if (round_trip := 2 * self.network.quantile(0.5)) >= self.timeout:
            raise InputError(
                f"the timeout of {format_time(self.timeout)} is not above the round trip of "
                f"{format_time(round_trip)}: give a longer timeout"
            )

    @property
    def title(self) -> str:
        """The detector in a few words."""
        period = format_time(self.period)
        suspicion = format_time(self.suspicion_time)
        return f"SWIM, {self.members} members, period {period}, suspicion {suspicion}"

    @property
    def suspicion_time(self) -> float:
        """Seconds from suspicion to declaration."""
        return self.suspicion * max(1.0, math.log10(self.members)) * self.period

    @property
    def probed(self) -> float:
        """The probability that some member probes a given one within a period: 1 - 1/e for many members."""
        peers = self.members - 1
        return -math.expm1(peers * math.log1p(-1 / peers)) if peers > 1 else 1.0

    @cached_property
    def unanswered(self) -> float:
        """The probability that both the direct and the indirect probes of a healthy member fail."""
        round_trip = self.network + self.network
        p_direct_fails = 1 - (1 - self.loss) ** 2 * round_trip.cdf(self.timeout)
        if not self.helpers:
            return p_direct_fails
        p_indirect_fails = 1 - (1 - self.loss) ** 4 * (round_trip + round_trip).cdf(self.period - self.timeout)
        return p_direct_fails * p_indirect_fails**self.helpers

    @cached_property
    def detection(self) -> Latency:
        """The time from a failure to its declaration.

        Members probe on independent schedules. An unanswered probe ends with its period, and the suspicion timeout then
        starts. Every probe by another member targets this member with the same probability.
        """
        peers = self.members - 1
        p_missed = (1 - 1 / peers) ** np.arange(62.0)
        periods = np.linspace(0.0, 60.0, 6001)
        whole_periods = np.floor(periods).astype(int)
        fraction = periods - whole_periods
        p_probed = 1 - ((1 - fraction) * p_missed[whole_periods] + fraction * p_missed[whole_periods + 1]) ** peers
        return _latency_from_cdf((periods + 1) * self.period + self.suspicion_time, p_probed)

    @cached_property
    def suspicion_rate(self) -> float:
        """How often a healthy member is suspected, per second: the probe rate times the failure probability."""
        # Each member sends one probe per period, so each member receives one per period on average.
        return self.unanswered / self.period

    @cached_property
    def mistake_rate(self) -> float:
        """How often a healthy member is declared failed, per second: it is suspected and misses all later probes."""
        p_silent_period = (1 - self.probed) + self.probed * self.unanswered
        return self.suspicion_rate * p_silent_period ** (self.suspicion_time / self.period)


def compare_detectors(detectors: Sequence[FailureDetector]) -> pd.DataFrame:
    """Return one row per detector: the detection time and the false positives per year.

    Examples
    --------
    >>> rows = compare_detectors([FixedTimeout(1.0, 3.0, loss=0.01), FixedTimeout(1.0, 5.0, loss=0.01)])
    >>> rows.p50_ms.round(-2).tolist()
    [2500.0, 4500.0]
    """
    detectors = list(detectors)
    if not detectors:
        raise InputError("there are no detectors: give at least one")
    return pd.concat([detector.to_frame() for detector in detectors], ignore_index=True)


def _checked_loss(value: Any) -> float:
    """Return the share of messages that are lost, checked."""
    loss = _check.share(value, "the loss rate")
    if loss == 1:
        raise InputError("the loss rate must be below 1, or no message ever arrives")
    return loss


def _latency_from_cdf(times: Floats, cdf: Floats) -> Latency:
    """Return the latency with this CDF at increasing times, interpolated linearly."""
    cdf = np.maximum.accumulate(cdf)
    masses = np.diff(cdf)
    masses[0] += cdf[0]
    return Histogram(times, masses)
