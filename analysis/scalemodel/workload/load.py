"""Load over time: requests per second as a periodic function of time. See `load_shapes` for common shapes."""

import math
from abc import ABC, abstractmethod
from dataclasses import dataclass, field
from numbers import Real
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from .. import streams
from .._base import check as _check
from .._base.arrays import Floats
from ..errors import InputError

MAX_ARRIVALS = 1e9
"""Maximum number of arrival times generated at once (8 GB)."""

MAX_LOG_GROWTH = 300
"""Logarithm of the largest supported growth factor."""

_CELLS_PER_PERIOD = 2**16  # cells per period, for peaks without a closed form


class Load(ABC):
    """Requests per second as a function of time.

    Loads can be added, as in ``DiurnalLoad(900, 2) + ConstantLoad(100)``, and scaled, as in ``1.4 * load``.
    """

    period: float
    """Period in seconds, or 0 for a constant load."""

    @abstractmethod
    def _rate(self, t: Floats) -> Floats: ...

    @abstractmethod
    def _requests_until(self, t: float) -> float:
        """Return the integral of the rate from 0 to t."""

    @abstractmethod
    def _breaks(self) -> Floats:
        """Return the times in [0, period) of jumps, kinks and extremes.

        The rate is smooth and monotone between them.
        """

    def rate(self, t: ArrayLike) -> Floats:
        """Requests per second at time `t` in seconds, which can be an array of any shape."""
        times = _check.seconds(t, "t")
        if not np.isfinite(times).all():
            raise InputError("t must be a finite number of seconds")
        return self._rate(times)[()]

    def requests(self, start: float, stop: float) -> float:
        """Expected number of requests between two times in seconds."""
        start = moment(start, "start")
        stop = _check.number(_check.in_seconds(stop), "stop", start)
        return self._requests_until(stop) - self._requests_until(start)

    def breaks(self, start: float, stop: float) -> Floats:
        """Return `start`, `stop` and all times between them at which the rate has a jump, kink or extreme.

        Between consecutive times, the rate is smooth and monotone.
        """
        start = moment(start, "start")
        stop = moment(stop, "stop")
        cycles = np.arange(start // self.period, stop // self.period + 1) if self.period else np.zeros(1)
        times = (self._breaks() + self.period * cycles[:, None]).ravel()
        return np.unique(np.concatenate([[start, stop], times[(times > start) & (times < stop)]]))

    def mean(self) -> float:
        """Mean requests per second over a period."""
        return self._requests_until(self.period) / self.period

    def peak(self) -> float:
        """Peak requests per second. Exact, except for sums of curved loads, where the relative error is below 1e-7."""
        edges = self._cell_edges(0.0, self.period or 1.0)  # a constant load can be sampled over any interval
        just_before_edges = np.nextafter(edges[1:], -math.inf)  # a rate may jump at an edge: look at both of its sides
        return float(max(self._rate(edges[:-1]).max(), self._rate(just_before_edges).max()))

    @property
    def peak_to_mean(self) -> float:
        """Peak divided by mean, or 1 if there are no requests."""
        mean = self.mean()
        return self.peak() / mean if mean else 1.0

    def _cell_edges(self, start: float, stop: float) -> Floats:
        """Divide an interval into cells that contain no break, and return their edges."""
        breaks = self.breaks(start, stop)
        pieces = len(breaks) - 1
        # halving whole seconds leaves no rounding error
        cells_per_piece = 2 ** max(2, math.ceil(math.log2(_CELLS_PER_PERIOD / pieces)))
        return np.interp(np.arange(pieces * cells_per_piece + 1) / cells_per_piece, np.arange(pieces + 1), breaks)

    def arrivals(self, duration: float, seed: int = 0, start: float = 0.0) -> Floats:
        """Generate request arrival times from a Poisson process whose rate is this load.

        Candidates arrive at the peak rate, and a candidate at time t is kept with probability ``rate(t) / peak()``
        (thinning). The result is identical for any number of workers, and a longer duration extends a shorter one.

        Parameters
        ----------
        duration : float
            Duration in seconds.
        seed : int
            Random seed, 0 or more.
        start : float
            Start time in seconds.

        Returns
        -------
        float64[requests]
            Arrival times in seconds, in ascending order, within [start, start + duration).

        References
        ----------
        P. A. W. Lewis and G. S. Shedler, "Simulation of nonhomogeneous Poisson processes by thinning", Naval
        Research Logistics Quarterly 26, 1979.

        Examples
        --------
        >>> ConstantLoad(100.0).arrivals(duration=3600.0).size
        359342
        """
        duration = _check.number(_check.in_seconds(duration), "duration")
        clock = moment(start, "start")
        stop = clock + duration
        peak = self.peak()
        if peak * duration > MAX_ARRIVALS:
            raise InputError(
                f"this would generate {peak * duration:.3g} requests, but the limit is {MAX_ARRIVALS:.0g}; use a "
                "shorter duration or a lower rate"
            )
        accepted_times = [np.empty(0)]
        chunk = 0
        while clock < stop and peak > 0:
            generator = streams.stream(seed, chunk)
            times = clock + np.cumsum(generator.standard_exponential(streams.CHUNK)) / peak
            is_accepted = generator.random(streams.CHUNK) * peak < self._rate(times)
            accepted_times.append(times[is_accepted & (times < stop)])
            clock = float(times[-1])
            chunk += 1
        return np.concatenate(accepted_times)

    def __add__(self, other: Load) -> SumLoad:
        return SumLoad((self, other)) if isinstance(other, Load) else NotImplemented

    def __mul__(self, factor: float) -> ScaledLoad:
        return ScaledLoad(self, factor) if isinstance(factor, Real) else NotImplemented

    __rmul__ = __mul__

    def grown(self, growth: float, years: float) -> ScaledLoad:
        """Return the load after `years` years of compound growth. A `growth` of 0.4 means 40% per year.

        Examples
        --------
        >>> ConstantLoad(1000.0).grown(0.5, years=2).mean()
        2250.0
        """
        yearly_factor = 1 + _check.number(growth, "growth", -1, hint=", such as 0.4 for 40% per year")
        if yearly_factor and math.log(yearly_factor) * _check.number(years, "years") > MAX_LOG_GROWTH:
            raise InputError(
                f"years is too large for this growth rate (got {_check.quoted(years)}); use a shorter period"
            )
        return ScaledLoad(self, yearly_factor ** _check.number(years, "years"))


@dataclass(frozen=True)
class ConstantLoad(Load):
    """A constant load.

    Parameters
    ----------
    value : float
        Requests per second, 0 or more.

    Examples
    --------
    >>> ConstantLoad(250.0).peak_to_mean
    1.0
    """

    value: float
    period: float = field(default=0.0, init=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "value", _check.number(self.value, "the load in requests per second"))

    def _rate(self, t: Floats) -> Floats:
        return np.full(t.shape, self.value)

    def _requests_until(self, t: float) -> float:
        return self.value * t

    def _breaks(self) -> Floats:
        return np.empty(0)

    def mean(self) -> float:
        """Mean requests per second."""
        return self.value

    def peak(self) -> float:
        """Peak requests per second."""
        return self.value


@dataclass(frozen=True)
class SumLoad(Load):
    """The sum of several loads, such as ``a + b``.

    Parameters
    ----------
    parts : tuple of Load
        The loads to add. The longest period must be a multiple of each of the others.

    Examples
    --------
    >>> from scalemodel.workload import DiurnalLoad
    >>> load = DiurnalLoad(900.0, 2.0) + ConstantLoad(100.0)
    >>> load.mean(), load.peak()
    (1000.0, 1900.0)
    """

    parts: tuple[Load, ...]
    period: float = field(init=False, repr=False)

    def __post_init__(self) -> None:
        parts = tuple(as_load(part, "a part of the sum") for part in self.parts)
        if not parts:
            raise InputError("parts must contain at least one load")
        object.__setattr__(self, "parts", parts)
        object.__setattr__(self, "period", max(part.period for part in parts))
        for part in parts:
            check_period(part, self.period)

    def _rate(self, t: Floats) -> Floats:
        return np.sum([part._rate(t) for part in self.parts], axis=0)

    def _requests_until(self, t: float) -> float:
        return math.fsum(part._requests_until(t) for part in self.parts)

    def _breaks(self) -> Floats:
        return np.concatenate([part.breaks(0.0, self.period)[:-1] for part in self.parts])

    def mean(self) -> float:
        """Mean requests per second."""
        return math.fsum(part.mean() for part in self.parts)


@dataclass(frozen=True)
class ScaledLoad(Load):
    """A load multiplied by a constant factor, such as ``1.4 * load``.

    Parameters
    ----------
    base : Load
        The load that is multiplied.
    factor : float
        The multiplier, 0 or more.
    """

    base: Load
    factor: float
    period: float = field(init=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "factor", _check.number(self.factor, "the load factor"))
        object.__setattr__(self, "period", self.base.period)

    def _rate(self, t: Floats) -> Floats:
        return self.factor * self.base._rate(t)

    def _requests_until(self, t: float) -> float:
        return self.factor * self.base._requests_until(t)

    def _breaks(self) -> Floats:
        return self.base._breaks()

    def mean(self) -> float:
        """Mean requests per second."""
        return self.factor * self.base.mean()

    def peak(self) -> float:
        """Peak requests per second."""
        return self.factor * self.base.peak()


def moment(value: Any, name: str) -> float:
    """Return the seconds since the start of a period, which can be negative, for a number or a duration."""
    return _check.number(_check.in_seconds(value), name, -math.inf)


def as_load(load: Load | float, name: str) -> Load:
    """Return a load unchanged, or convert a number to a constant load."""
    return load if isinstance(load, Load) else ConstantLoad(_check.number(load, name, hint=" or a Load"))


def check_period(load: Load, period: float) -> None:
    """Reject a period that is not a multiple of the load's own period."""
    ratio = period / load.period if load.period else 1.0
    if abs(ratio - round(ratio)) > 1e-9 or round(ratio) < 1:
        raise InputError(
            f"cannot combine loads with periods of {load.period:g} s and {period:g} s; the longer period must be a "
            "multiple of the shorter one"
        )
