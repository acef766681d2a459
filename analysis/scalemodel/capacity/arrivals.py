"""Arrival processes: Poisson, any inter-arrival distribution, a time-varying load, or a recorded trace."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import numpy as np

from .. import streams
from .._base import check as _check
from .._base.arrays import Floats
from .._base.same_time import clock_rounding
from ..errors import InputError
from ..latency import Latency
from ..latency.data import is_from_scipy, latency_of
from ..workload import Load, Trace
from ._kernels.simulator import gaps_to_times

DEFAULT_REQUESTS = 1_000_000
"""The mean number of requests in a run without a given duration."""

_SUMMED_ROUNDINGS = 8  # a response adds several service times and trips to an arrival, and each sum is rounded

Arrivals = float | Latency | Load | Trace | Sequence[float] | Floats


@dataclass(frozen=True, eq=False)
class Source:
    """A source of requests."""

    arrivals: float | Latency | Load | Floats
    rate: float
    duration: float
    recorded_rounding: float = 0.0
    """The rounding of recorded times in seconds, which remains after their start is subtracted."""

    @property
    def rounding(self) -> float:
        """The seconds within which two instants of a run are the same."""
        return self.recorded_rounding + _SUMMED_ROUNDINGS * clock_rounding(self.duration)

    @property
    def steady(self) -> bool:
        """Whether the rate is the same at all times, so that there is a steady state."""
        return isinstance(self.arrivals, float | Latency)

    @classmethod
    def of(cls, arrivals: Arrivals, duration: float | None) -> Source:
        """Validate the caller's arrivals and return their source."""
        if duration is not None:
            duration = _check.duration(duration, "duration", may_be_zero=False)
        if isinstance(arrivals, Load):
            default_duration = (
                arrivals.period if 0 < arrivals.period < math.inf else DEFAULT_REQUESTS / max(arrivals.mean(), 1e-300)
            )
            duration = duration or default_duration
            return cls(arrivals, arrivals.requests(0, duration) / duration, duration)
        if is_from_scipy(arrivals):
            arrivals = latency_of(arrivals, "the gap between arrivals")
        if isinstance(arrivals, Latency):
            rate = 1 / _check.positive(arrivals.mean(), "the mean gap between arrivals")
            return cls(arrivals, rate, duration or DEFAULT_REQUESTS / rate)
        if isinstance(arrivals, Trace):
            if arrivals.times is None:
                raise InputError(
                    "the trace has no timestamps: give a trace with timestamps, or a rate in requests per second"
                )
            arrivals = arrivals.times
        if np.ndim(arrivals):
            times = _check.seconds(arrivals, "arrivals", dates=True).copy()
            if len(times) < 2 or not np.isfinite(times).all() or not (np.diff(times) >= 0).all() or not np.ptp(times):
                raise InputError("the arrival times are too few or out of order: give increasing times in seconds")
            rounding = clock_rounding(times)
            times -= times[0]
            duration = duration or float(np.nextafter(times[-1], math.inf))
            return cls(times[times < duration], np.sum(times < duration) / duration, duration, rounding)
        rate = _check.positive(arrivals, "arrivals", " of requests per second, a latency, a load or a trace")
        return cls(rate, rate, duration or DEFAULT_REQUESTS / rate)

    def instants(self, seed: int) -> Iterator[Floats]:
        """Yield increasing arrival times in chunks."""
        if isinstance(self.arrivals, np.ndarray):
            for _, chunk_slice in streams.chunks(len(self.arrivals)):
                yield self.arrivals[chunk_slice]
            return
        clock = 0.0
        chunk = 0
        chunk_count = max(1, math.ceil(self.rate * self.duration / streams.CHUNK))
        while clock < self.duration:
            generator = streams.stream(seed, chunk)
            if isinstance(self.arrivals, float):
                gaps = generator.standard_exponential(streams.CHUNK)
            elif isinstance(self.arrivals, Latency):
                gaps = self.arrivals.sample(streams.CHUNK, int(generator.integers(2**62)))
            else:
                start, stop = (self.duration * i / chunk_count for i in (chunk, chunk + 1))
                yield self.arrivals.arrivals(stop - start, int(generator.integers(2**62)), start)
                chunk = chunk + 1
                clock = stop if chunk < chunk_count else self.duration  # the last stop may be rounded down
                continue
            times = gaps_to_times(gaps, self.arrivals if isinstance(self.arrivals, float) else 1.0, clock)
            yield times if times[-1] < self.duration else times[times < self.duration]
            clock = float(times[-1])
            chunk = chunk + 1
