"""Measured requests: counted latencies and the resulting bounds on percentiles."""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import ArrayLike
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .. import latency
from .._base import check as _check
from .._base.arrays import Bools, Floats, Ints
from .._base.labels import check_samples, has_labels, in_one_order, in_order_of_names
from ..display import Shown, axes, format_count, format_share, format_time
from ..errors import InputError
from ..latency.data import warn_about_unit
from .rows import COLUMNS, Rows, gather, midpoints

DEFAULT_PERCENTILES = (0.5, 0.9, 0.95, 0.99, 0.999)


class Run(NamedTuple):
    """A run that a report summarises. All its rows have `start` as their time."""

    start: float
    seconds: float
    clock: float = math.nan
    """When it began, in seconds since 1970, if the report says so."""


@dataclass(frozen=True, init=False, eq=False)
class Measurement(Shown):
    """The requests of a load test or a running system. Use `read` to load them from a file.

    Exact values, buckets and percentiles all have the same representation: rows in which `count` requests took between
    `low` and `high` seconds.

    Parameters
    ----------
    latency : array of float
        Latencies in seconds, or their lower bounds if `high` is given.
    time : array of float, optional
        The start of each request in seconds since 1970; NaN if unknown.
    ok : array of bool, optional
        Whether each request succeeded; true by default.
    label : str or array of str, optional
        The name of each request.
    concurrency : array of float, optional
        The number of active users, threads or connections; NaN if unknown.
    count : array of float, optional
        How many requests each row stands for; one by default.
    high : array of float, optional
        The upper bound of the latency; ``inf`` if unknown.

    Attributes
    ----------
    low, high, time, concurrency, count : float64[rows]
    estimate : float64[rows]
        The most likely latency within a wide range, based on the reported mean; otherwise NaN.
    ok : bool[rows]
    label : int32[rows]
        Indices into `labels`.
    labels : tuple of str
    step : float
        The length in seconds of the time steps in which completed requests were counted, or 0. With steps, `time` is
        the start of the step.
    notes : tuple of str
        What the reader of a file counted, left out or assumed.
    corrected : bool
        Whether the tool itself corrected its latencies for coordinated omission.

    Raises
    ------
    InputError
        If there are no requests, a latency is negative, or the lengths differ.

    Examples
    --------
    >>> test = Measurement([0.010, 0.012, 0.011, 0.250], ok=[True, True, True, False])
    >>> test.requests, test.failures, test.percentile(0.5)
    (4, 1, (0.011, 0.012))
    """

    low: Floats = field(repr=False)
    high: Floats = field(repr=False)
    time: Floats = field(repr=False)
    ok: Bools = field(repr=False)
    label: Ints = field(repr=False)
    concurrency: Floats = field(repr=False)
    count: Floats = field(repr=False)
    labels: tuple[str, ...]
    step: float = field(repr=False)
    notes: tuple[str, ...] = field(repr=False)
    corrected: bool = field(repr=False)
    estimate: Floats = field(repr=False)
    _runs: tuple[Run, ...] = field(repr=False)
    _has_relative_times: bool = field(repr=False)  # whether a file counts time from its own start
    _max_timeout: float = field(default=math.nan, repr=False)  # see File.max_timeout

    def __init__(
        self,
        latency: ArrayLike,
        time: ArrayLike = math.nan,
        ok: ArrayLike = True,
        label: str | Sequence[str] = "",
        concurrency: ArrayLike = math.nan,
        count: ArrayLike = 1.0,
        high: ArrayLike | None = None,
    ) -> None:
        warn_about_unit(latency)
        check_samples(latency, "latency")
        columns = in_one_order(
            low=latency,
            high=latency if high is None else high,
            time=time,
            ok=ok,
            label=label,
            concurrency=concurrency,
            count=count,
        )
        if _check.is_column(label) and not has_labels(label):
            for name, column in columns.items():
                if has_labels(column) and column.index.dtype.kind == "O":  # names, and no times
                    columns[name] = in_order_of_names(label, column, name)
        self._gather([Rows(**columns)])

    @classmethod
    def of(cls, blocks: Iterable[Rows], read: Any = None) -> Measurement:
        """Create a measurement from blocks of rows. `read` holds the notes made while reading them."""
        measurement = object.__new__(cls)
        measurement._gather(blocks, read)
        return measurement

    def _gather(self, blocks: Iterable[Rows], source: Any = None) -> None:
        table, labels, step = gather(blocks)
        if table is None or not len(table):
            raise InputError("there are no requests: give at least one")
        vars(self).update({name: _check.read_only(table[name].to_numpy().copy()) for name in table.column_names})
        notes = tuple(getattr(source, "notes", ()))
        corrected = bool(getattr(source, "corrected", False))
        vars(self).update(labels=labels, step=step, notes=notes, corrected=corrected)
        vars(self).update(
            _runs=getattr(source, "_runs", ()), _has_relative_times=getattr(source, "_has_relative_times", False)
        )
        vars(self).update(_max_timeout=getattr(source, "_max_timeout", math.nan))

    def _where(self, selection: Bools | Ints) -> Measurement:
        part = object.__new__(type(self))
        rows = np.flatnonzero(selection) if selection.dtype == bool else selection  # to scan a mask only once
        vars(part).update({name: _check.read_only(getattr(self, name)[rows]) for name in COLUMNS})
        vars(part).update(labels=self.labels, step=self.step, notes=self.notes, corrected=self.corrected)
        vars(part).update(_max_timeout=self._max_timeout)
        starts = set(part.time.tolist()) if self._runs else set()
        vars(part).update(
            _runs=tuple(run for run in self._runs if run.start in starts), _has_relative_times=self._has_relative_times
        )
        return part

    def rows(self) -> Rows:
        """Return all rows, in a form from which another measurement can be built."""
        row_labels = np.array(self.labels)[self.label]
        return Rows(
            low=self.low,
            high=self.high,
            time=self.time,
            ok=self.ok,
            label=row_labels,
            concurrency=self.concurrency,
            count=self.count,
            step=self.step,
            estimate=self.estimate,
            kind=self.kind,
        )

    def only(self, label: str | None = None, ok: bool | None = None) -> Measurement:
        """Return the requests with one label, or those that succeeded (`ok`) or failed.

        Examples
        --------
        >>> test = Measurement([0.010, 0.250], ok=[True, False], label=["GET /", "GET /cart"])
        >>> test.only(ok=True).requests, test.only(label="GET /cart").failures
        (1, 1)
        """
        row_mask = np.ones(len(self.low), np.bool_)
        if label is not None:
            _check.known(label, self.labels, f"label {label!r}")
            row_mask &= self.label == self.labels.index(label)
        if ok is not None:
            row_mask &= self.ok == ok
        if not row_mask.any():
            raise InputError(f"no request has label {label!r} and ok {ok!r}: omit one of the two filters")
        return self._where(row_mask)

    @cached_property
    def kind(self) -> Ints:
        """A number for each row, which is the same for requests that do the same work; 0 if only the label shows it."""
        return np.zeros_like(self.label)

    @cached_property
    def _kind_index(self) -> Ints:
        """The kind of request of each row, counted from 0."""
        return pd.factorize(np.where(self.kind, self.kind, self.label))[0].astype(np.int32)

    @cached_property
    def requests(self) -> int:
        """Number of requests, failures included."""
        return round(float(self.count.sum()))

    @cached_property
    def failures(self) -> int:
        """Number of requests that failed."""
        return round(float(self.count[~self.ok].sum()))

    @cached_property
    def duration(self) -> float:
        """Seconds from the first request to the last; NaN without timestamps."""
        if self._runs:
            return sum(run.seconds for run in self._runs)
        known_times = self.time[np.isfinite(self.time)]
        return float(known_times.max() - known_times.min()) + self.step if len(known_times) else math.nan

    @cached_property
    def _sorted_bounds(self) -> tuple[tuple[Floats, Floats], ...]:
        """The sorted lower and upper bounds, each with its cumulative count."""
        low = _sorted_with_ranks(self.low, self.count)
        return low, low if np.array_equal(self.low, self.high) else _sorted_with_ranks(self.high, self.count)

    def percentile(self, p: float) -> tuple[float, float]:
        """Return the lower and upper bound of the percentile in seconds, as far as the measurement determines it.

        If individual requests were measured, the bounds are the two values between which numpy's quantile interpolates.

        Parameters
        ----------
        p : float
            A share, such as 0.99.

        Examples
        --------
        Of ten requests, nine took up to 0.1 s, and one up to 0.5 s:

        >>> Measurement([0, 0.1], high=[0.1, 0.5], count=[9, 1]).percentile(0.99)
        (0.0, 0.5)
        """
        first_rank, last_rank = ranks(_check.share(p, "the percentile"), float(self.count.sum()))
        (low, low_counts), (high, high_counts) = self._sorted_bounds
        indices = np.searchsorted(low_counts, first_rank, "right"), np.searchsorted(high_counts, last_rank, "right")
        return float(low[min(indices[0], len(low) - 1)]), float(high[min(indices[1], len(high) - 1)])

    @cached_property
    def law(self) -> latency.Latency:
        """The latency as a distribution, assumed to be uniform within each row's range.

        A row with an `estimate` has that latency. As in Prometheus, a row without an upper bound is placed at its lower
        bound. Requests without a measured latency are excluded.
        """
        has_latency = (self.low > 0) | np.isfinite(self.high)
        if not has_latency.any():
            raise InputError("the measurement has request counts but no latencies: read a file that has them")
        low = self.low[has_latency]
        high = self.high[has_latency]
        count = self.count[has_latency]
        high = np.where(np.isfinite(high), high, low)
        estimate = self.estimate[has_latency]
        low, high = (np.where(np.isnan(estimate), end, estimate) for end in (low, high))
        is_exact = high <= low
        parts: list[latency.Latency] = []
        if is_exact.any():
            values_differ = low[is_exact].min() < low[is_exact].max()
            parts.append(
                latency.Empirical(low[is_exact], count[is_exact])
                if values_differ
                else latency.Constant(low[is_exact][0])
            )
        if not is_exact.all():
            parts.append(_histogram_of_ranges(low[~is_exact], high[~is_exact], count[~is_exact]))
        if len(parts) == 1:
            return parts[0]
        return latency.Mixture(parts, [count[is_exact].sum(), count[~is_exact].sum()])

    def percentiles(self, p: Sequence[float] = DEFAULT_PERCENTILES) -> pd.DataFrame:
        """Return for each percentile the estimate in seconds, and the range in which it lies."""
        low, high = np.array([self.percentile(share) for share in p]).T
        estimate = np.clip(self.law.quantile(p), low, high)
        percentile_labels = [f"p{100 * share:g}" for share in p]
        return pd.DataFrame({"percentile": percentile_labels, "low": low, "estimate": estimate, "high": high})

    @property
    def title(self) -> str:
        """What was measured."""
        failure_text = f", {format_share(self.failures / self.requests)} failed" if self.failures else ""
        duration_text = f" in {format_time(self.duration)}" if self.duration > 0 else ""
        noun = "request" if self.requests == 1 else "requests"
        return f"{format_count(self.requests)} {noun}{duration_text}{failure_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return the rows: time, latency (the middle of its range), ok, label, concurrency; low, high and count."""
        label = pd.Categorical.from_codes(self.label, pd.Index(self.labels))
        columns = {"time": self.time, "latency": midpoints(self.low, self.high), "ok": self.ok, "label": label}
        other_columns = {name: getattr(self, name) for name in ("concurrency", "low", "high", "count")}
        return pd.DataFrame(columns | other_columns)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the share of slower requests against latency, as a band where the measurement is imprecise."""
        ax = axes(ax)
        total = float(self.count.sum())
        tail_shares = np.geomspace(1, max(1 / total, 1e-6), 200)
        bounds = np.array([self.percentile(1 - share) for share in tail_shares])
        bounds = np.where(np.isfinite(bounds), bounds, np.nan)
        ax.fill_betweenx(tail_shares, bounds[:, 0], bounds[:, 1], alpha=0.3)
        ax.plot(bounds.mean(axis=1), tail_shares)
        ax.set(yscale="log", xlabel="latency (s)", ylabel="share of slower requests", title=self.title)
        return ax


def _sorted_with_ranks(values: Floats, count: Floats) -> tuple[Floats, Floats]:
    """Return some values in increasing order, and their cumulative count."""
    if (count == count[:1]).all():  # the values alone are sorted many times faster
        return np.sort(values), np.cumsum(count)
    order = np.argsort(values, kind="stable")
    return values[order], np.cumsum(count[order])


def _histogram_of_ranges(low: Floats, high: Floats, count: Floats) -> latency.Histogram:
    """Return the histogram of possibly overlapping ranges, with each count spread uniformly over its range."""
    edges = np.unique(np.concatenate([low, high]))
    density = count / (high - low)
    density_change = np.bincount(np.searchsorted(edges, low), density, len(edges))
    density_change -= np.bincount(np.searchsorted(edges, high), density, len(edges))
    return latency.Histogram(edges, np.maximum(np.cumsum(density_change)[:-1], 0) * np.diff(edges))


def ranks(p: Any, requests: Any) -> tuple[Any, Any]:
    """Return the zero-based ranks of the two requests between which numpy's quantile interpolates.

    Examples
    --------
    >>> ranks(np.array([0.5, 0.9]), 4)
    (array([1., 2.]), array([2., 3.]))
    """
    rank = np.maximum(_check.floats(requests, "requests") - 1, 0) * _check.shares(p, "p")
    if not np.isfinite(rank).all():
        raise InputError(f"requests must be finite numbers (got {_check.quoted(requests)})")
    return np.floor(rank + 1e-6), np.ceil(rank - 1e-6)
