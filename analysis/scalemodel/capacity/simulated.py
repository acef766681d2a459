"""Simulation results: response times with confidence intervals, excluding the warm-up."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

import numpy as np
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats, Ints
from ..display import Shown, axes, format_count, format_share, format_time
from ..errors import InputError
from ..latency import Histogram
from ..latency.draws import EDGES

SLICES = 128
"""The number of equal time slices in which a run is recorded."""

BATCHES = 16
"""The number of batches into which a run is divided after its warm-up."""

CONFIDENCE = 0.95
"""Confidence of the intervals."""

MIN_GROWTH_RATIO = 1.5
"""The ratio to an earlier response time that indicates growth. A linearly growing queue gives 2.3."""

Interval = tuple[float, float, float]

_BIN_EDGES = np.concatenate([EDGES, [2 * EDGES[-1], math.inf]])  # including the overflow bin


class Tally(NamedTuple):
    """The counts of a run. The first axis is time, in slices or batches, and the second is the request group."""

    responses: Ints
    """The histogram of the response times."""
    waits: Ints
    """The histogram of the waiting times."""
    sums: Floats
    """Seconds of the responses and of the waits, ``float64[..., 2]``."""
    lost: Ints
    """The numbers of rejected and timed-out requests, ``int64[..., 2]``."""

    def joined(self, starts: Sequence[int] | Ints) -> Tally:
        """Add up the slices from each start to the next."""
        return Tally(*(np.add.reduceat(part, starts, axis=0) for part in self))

    def of(self, groups: slice) -> Tally:
        """Add up some groups, which leaves time as the only axis before the counts."""
        return Tally._make(part[:, groups].sum(axis=1) for part in self)


def warm_up(tally: Tally) -> int:
    """Return the number of warm-up slices, at most half, whose removal minimises the error of the mean.

    A system starts empty, so the warm-up must be faster than the rest. Slower initial slices are random variation and
    are kept.

    White, "An effective truncation heuristic for bias reduction in simulation output", Simulation 69 (1997): MSER.
    """
    means = tally.sums[:, :, 0].sum(axis=1) / np.maximum(tally.responses.sum(axis=(1, 2)), 1)
    errors = np.array([np.var(means[start:]) / (len(means) - start) for start in range(len(means) // 2)])
    best_start = int(np.argmax(errors <= errors.min() * (1 + 1e-9)))
    return best_start if means[:best_start].sum() < best_start * means[best_start:].mean() else 0


@dataclass(frozen=True, eq=False)
class Simulated(Shown):
    """The performance of a simulated system, as returned by `simulate` and `simulate_cluster`.

    Attributes
    ----------
    name : str
        What was simulated.
    duration, warm_up : float
        The duration of a run and of its excluded warm-up in seconds, averaged over the runs.
    steady : bool
        Whether the arrival rate was constant. If so, the intervals come from batches within each run. Otherwise they
        come from whole runs, so a single run has no intervals.
    utilisation : float64[stations] or float64[nodes]
        Share of the time that servers are busy.
    parts : dict of str to Simulated
        The results for subsets of the requests, such as reads.
    """

    name: str
    duration: float
    warm_up: float
    steady: bool
    utilisation: Floats = field(repr=False)
    batches: Tally = field(repr=False)
    """The counts after the warm-up, in the batches that give the intervals."""
    slices: Tally = field(repr=False)
    """The counts of each time slice, including the warm-up."""
    parts: Mapping[str, Simulated] = field(default_factory=dict, repr=False)

    @cached_property
    def response(self) -> Histogram:
        """The response time of the requests that completed within the timeout.

        The buckets are at most 1.6% wide.
        """
        return _histogram(self.batches.responses.sum(axis=0))

    @cached_property
    def waiting(self) -> Histogram:
        """The part of `response` that was spent in queues."""
        return _histogram(self.batches.waits.sum(axis=0))

    @property
    def answered(self) -> int:
        """The number of requests that completed within the timeout, excluding the warm-up."""
        return int(self.batches.responses.sum())

    @property
    def turned_away(self) -> float:
        """Share of the requests that found a full queue."""
        return self._lost_share(0)

    @property
    def timed_out(self) -> float:
        """The share of requests that timed out."""
        return self._lost_share(1)

    def _lost_share(self, kind: int) -> float:
        return float(self.batches.lost[:, kind].sum() / max(1, self.answered + int(self.batches.lost.sum())))

    def mean(self) -> Interval:
        """Return the mean response time in seconds, between the bounds of its 95% interval."""
        estimate, error = _ratio_with_error(self.batches.sums[:, 0], self.batches.responses.sum(axis=1))
        return max(0.0, estimate - error), estimate, estimate + error

    def percentile(self, p: float) -> Interval:
        """Return a percentile of the response time in seconds, between the bounds of its 95% interval.

        A short run of a busy system can miss the rare long queues, which makes the interval of a high percentile too
        narrow. At 90% utilisation, simulate a million requests or more.

        Parameters
        ----------
        p : float
            Between 0 and 1: 0.99 is the p99.
        """
        p = _check.share(p, "p", ends=False)
        estimate = self.response.quantile(p)
        counts = self.batches.responses
        _, error = _ratio_with_error(_counts_up_to(counts, estimate), counts.sum(axis=1))
        if error == math.inf:
            return 0.0, estimate, math.inf
        log_odds = math.log(p / (1 - p))
        spread = error / (p * (1 - p))
        low, high = self.response.quantile(1 / (1 + np.exp([spread - log_odds, -spread - log_odds])))
        return float(min(low, estimate)), estimate, float(max(high, estimate))

    def served(self) -> Interval:
        """Return the share of requests that completed in time, between the bounds of its 95% interval."""
        answered = self.batches.responses.sum(axis=1)
        share, error = _ratio_with_error(answered, answered + self.batches.lost.sum(axis=1))
        return max(0.0, share - error), share, min(1.0, share + error)

    def grows(self, p: float) -> bool:
        """Return whether a percentile of the response time kept growing, which indicates overload."""
        early_counts = self.slices.responses[SLICES // 4 : SLICES // 2]
        late_counts = self.slices.responses[-SLICES // 4 :]
        if not (early_counts.any() and late_counts.any()):
            return bool(early_counts.any())
        return bool(
            _histogram(late_counts.sum(axis=0)).quantile(p)
            > MIN_GROWTH_RATIO * _histogram(early_counts.sum(axis=0)).quantile(p)
        )

    def over_time(self, percentiles: Sequence[float] = (0.5, 0.99)) -> pd.DataFrame:
        """Return one row for each of 128 time slices, including the warm-up and combining all runs."""
        counts = self.slices.responses
        lost = self.slices.lost
        answered = counts.sum(axis=1)
        total = np.maximum(answered + lost.sum(axis=1), 1)
        times = (np.arange(SLICES) + 0.5) * self.duration / SLICES
        frame = pd.DataFrame({"time_s": times, "answered": answered})
        for p in percentiles:
            frame[f"p{100 * p:g}_ms"] = [1e3 * _histogram(row).quantile(p) if row.any() else math.nan for row in counts]
        frame["turned_away"] = lost[:, 0] / total
        frame["timed_out"] = lost[:, 1] / total
        return frame

    @property
    def title(self) -> str:
        """The verdict in one line."""
        if not self.answered:
            return f"{self.name}: no request was served"
        low, middle, high = (format_time(value) for value in self.percentile(0.99))
        interval_text = f" (95% between {low} and {high})" if high != "inf s" else ""
        utilisation_text = format_share(float(self.utilisation.max()))
        requests_text = format_count(self.answered)
        return (
            f"{self.name}: p99 {middle}{interval_text}, "
            f"highest utilisation {utilisation_text}, {requests_text} requests"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row for all requests and one per part: response times in milliseconds, and failed shares."""
        rows = []
        for name, part in {"all": self, **self.parts}.items():
            row: dict[str, float | str] = {"requests": name}
            if part.answered:
                measures = {"mean": part.mean(), "p50": part.percentile(0.5), "p99": part.percentile(0.99)}
                for measure, interval in measures.items():
                    suffixed_values = zip(("_ms_low", "_ms", "_ms_high"), interval, strict=True)
                    row |= {measure + suffix: 1e3 * value for suffix, value in suffixed_values}
            rows.append(row | {"turned_away": part.turned_away, "timed_out": part.timed_out})
        return pd.DataFrame(rows)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the tail of the response time, or its percentiles over time if the load varies."""
        if self.steady:
            for name, part in (self.parts or {self.name: self}).items():
                ax = part.response.plot(ax, label=name)
            return axes(ax)
        ax = axes(ax)
        frame = self.over_time()
        for column, label in (("p50_ms", "p50"), ("p99_ms", "p99")):
            ax.plot(frame["time_s"], frame[column], label=label)
        ax.set(xlabel="time (s)", ylabel="response time (ms)", yscale="log", title=self.name)
        ax.legend()
        return ax


def _histogram(counts: Ints) -> Histogram:
    """Return the histogram of the counts per bin."""
    occupied_bins = np.flatnonzero(counts)
    if not len(occupied_bins):
        raise InputError("no request was served in time: lower the load, or give a longer timeout or queue")
    start, stop = occupied_bins[0], occupied_bins[-1] + 1
    return Histogram(_BIN_EDGES[start : stop + 1], counts[start:stop].astype(np.float64))


def _counts_up_to(counts: Ints, time: float) -> Floats:
    """Return the count of each row up to a time, interpolated linearly within its bin."""
    bin_index = int(np.searchsorted(_BIN_EDGES, time, "right")) - 1
    bin_fraction = (time - _BIN_EDGES[bin_index]) / (_BIN_EDGES[bin_index + 1] - _BIN_EDGES[bin_index])
    return counts[:, :bin_index].sum(axis=1) + bin_fraction * counts[:, bin_index]


def _ratio_with_error(numerators: Floats | Ints, denominators: Ints) -> tuple[float, float]:
    """Return the ratio of two sums over batches, and half the width of its interval; infinite for one batch."""
    n = len(numerators)
    total = max(1, int(denominators.sum()))
    ratio = float(numerators.sum() / total)
    if n < 2:
        return ratio, math.inf
    error = math.sqrt(n / (n - 1) * float(np.sum((numerators - ratio * denominators) ** 2))) / total
    return ratio, error * float(scipy.special.stdtrit(n - 1, (1 + CONFIDENCE) / 2))
