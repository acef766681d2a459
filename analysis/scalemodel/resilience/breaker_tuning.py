"""Tuning a circuit breaker to open quickly during outages and rarely otherwise."""

from collections.abc import Sequence
from dataclasses import asdict, dataclass
from itertools import product
from typing import Any

import numpy as np
lazy import pandas as pd

from .._base import check as _check
from .._base.arrays import Floats, Ints
from ..display import Shown, format_time
from ..errors import InputError, InputTypeError
from ._kernels.breakers import CLOSED, OPEN
from .breakers import Breaker, Resilience4j
from .recorded_calls import breaker_decisions, call_columns


@dataclass(frozen=True, eq=False)
class Tuning(Shown):
    """Breakers evaluated on the same recorded calls, as returned by `tune`.

    Attributes
    ----------
    breakers : tuple
        The breakers that were evaluated.
    undetected : float64[breakers]
        The mean number of seconds per outage during which the breaker was still closed.
    false_openings : int64[breakers]
        The number of times that the breaker opened without an outage.
    refused : int64[breakers]
        Rejected calls that would have succeeded.
    wasted : int64[breakers]
        Permitted calls that failed during an outage.
    rate : float
        Calls per second.
    false_opening_costs : float
        The cost of one false opening, in seconds of undetected outage.
    outages : int
        The number of outages.
    """

    breakers: tuple[Breaker, ...]
    undetected: Floats
    false_openings: Ints
    refused: Ints
    wasted: Ints
    rate: float
    false_opening_costs: float
    outages: int

    @property
    def cost(self) -> Floats:
        """The wrongly decided calls in seconds of traffic, plus the cost of the false openings."""
        return (self.refused + self.wasted) / self.rate + self.false_openings * self.false_opening_costs

    @property
    def ranks(self) -> Ints:
        """The indices of the breakers, best first. Costs that are equal to the millisecond keep their order."""
        return np.argsort(self.cost.round(3), kind="stable")

    @property
    def best(self) -> Breaker:
        """The breaker that costs least."""
        return self.breakers[self.ranks[0]]

    @property
    def title(self) -> str:
        """The verdict in one line."""
        best_text = f"The best of {len(self.breakers)} breakers"
        best_index = self.ranks[0]
        count = int(self.false_openings[best_index])
        if count == 0:
            openings_text = "has no false openings"
        elif count == 1:
            openings_text = "has 1 false opening"
        else:
            openings_text = f"has {count:,} false openings"
        if not self.outages:
            return f"{best_text} {openings_text}"
        detection_time = format_time(round(float(self.undetected[best_index]), 3))
        return f"{best_text} opens {detection_time} into an outage and {openings_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return a row per breaker, the best first, with the settings in which they differ."""
        settings = pd.DataFrame({"breaker": type(breaker).__name__, **asdict(breaker)} for breaker in self.breakers)
        varying_settings = [name for name in settings if settings[name].nunique(dropna=False) > 1]  # noqa: PD101
        outcomes = {"undetected": self.undetected, "false_openings": self.false_openings, "refused": self.refused}
        outcomes["wasted"] = self.wasted
        return settings[varying_settings].assign(**outcomes).iloc[self.ranks].reset_index(drop=True)


def tune(
    calls: Any,
    outages: Sequence[tuple[float, float]] = (),
    breakers: Sequence[Breaker] | None = None,
    false_opening_costs: float = 60.0,
    overlap: bool = False,
) -> Tuning:
    """Evaluate breakers on recorded calls, weighing wrongly rejected calls against calls permitted during outages.

    Parameters
    ----------
    calls, overlap
        As for `replay`.
    outages : sequence of (float, float)
        The start and end of each outage from the incident log, in seconds or dates on the same clock as the calls.
        Without outages, every opening is false.
    breakers : sequence of Resilience4j, Hystrix or Consecutive, optional
        The breakers to evaluate; by default, 96 settings of `Resilience4j`.
    false_opening_costs : float
        The cost of one false opening in seconds of outage, in addition to the calls that it rejects.

    Examples
    --------
    One call in ten fails. After 600 s, nine in ten fail for a minute:

    >>> import numpy as np
    >>> from scalemodel.resilience import Resilience4j
    >>> time = np.arange(0, 3600, 0.1)
    >>> down = (time >= 600) & (time < 660)
    >>> calls = {"time": time, "duration": 0.05, "ok": np.where(down, time * 10 % 10 < 1, time * 10 % 10 >= 1)}
    >>> tuning = tune(calls, [(600, 660)], [Resilience4j(size=size, wait=10.0) for size in (2, 10, 100)])
    >>> tuning.best.size
    10
    """
    time, duration, ok = call_columns(calls)
    candidates = tuple(_default_breakers() if breakers is None else breakers)
    if not candidates or not all(isinstance(breaker, Breaker) for breaker in candidates):
        raise InputTypeError("there is no breaker to try: give a list of Resilience4j, Hystrix or Consecutive, or None")
    cost = _check.duration(false_opening_costs, "the cost of a false opening")
    outage_spans = [_checked_outage(outage) for outage in outages]
    is_healthy = np.ones(time.size, bool)
    for start, end in outage_spans:
        is_healthy &= (time < start) | (time >= end)
    detection_rows = []
    false_openings = []
    refused_counts = []
    wasted_counts = []
    for breaker in candidates:
        permitted, states, *_ = breaker_decisions(time, duration, ok, breaker, overlap)
        was_open = np.concatenate(([False], states[:-1] == OPEN))
        just_opened = (states == OPEN) & (permitted | ~was_open)
        false_openings.append(np.count_nonzero(just_opened & is_healthy))
        refused_counts.append(np.count_nonzero(~permitted & ok))
        wasted_counts.append(np.count_nonzero(permitted & ~ok & ~is_healthy))
        not_closed_times = time[states != CLOSED]
        detection_rows.append([_detection_time(not_closed_times, *span) for span in outage_spans])
    detection_times = np.array(detection_rows, dtype=float).reshape(len(candidates), -1)
    mean_detection_times = detection_times.mean(axis=1) if outage_spans else np.zeros(len(candidates))
    rate = time.size / max(time[-1] - time[0], 1e-3) if time.size else 1.0
    return Tuning(
        breakers=candidates,
        undetected=mean_detection_times,
        false_openings=np.array(false_openings),
        refused=np.array(refused_counts),
        wasted=np.array(wasted_counts),
        rate=rate,
        false_opening_costs=cost,
        outages=len(outage_spans),
    )


def _default_breakers() -> list[Resilience4j]:
    failure_rates = (10.0, 25.0, 50.0, 75.0)
    waits = (5.0, 20.0, 60.0)
    windows: list[Any] = [("count", size, size) for size in (10, 20, 50, 100)]
    windows += [("time", size, minimum_calls) for size, minimum_calls in product((10, 60), (10, 50))]
    return [
        Resilience4j(window=kind, size=size, minimum_calls=minimum_calls, failure_rate=rate, wait=wait)
        for (kind, size, minimum_calls), rate, wait in product(windows, failure_rates, waits)
    ]


def _checked_outage(outage: Any) -> tuple[float, float]:
    try:
        start, end = outage
    except TypeError, ValueError:
        raise InputTypeError(
            f"an outage must be a pair of start and end in seconds (got {_check.quoted(outage)})"
        ) from None
    start, end = _check.seconds([start, end], "an outage", dates=True).tolist()
    if not start < end:
        raise InputError(f"an outage must start before it ends (got {start:g} to {end:g} s)")
    return start, end


def _detection_time(not_closed_times: Floats, start: float, end: float) -> float:
    """Return the seconds from the start of an outage until it was noticed, or until its end if it was not."""
    index = np.searchsorted(not_closed_times, start)
    return min(not_closed_times[index], end) - start if index < not_closed_times.size else end - start
