"""The figures of a cluster over a time range, from its exporter or from a histogram of requests."""

import math
from dataclasses import dataclass, field, replace

import numpy as np

from ..._base.arrays import Floats
from ...display import format_time
from ...errors import InputError
from ...latency import Histogram, from_histogram
from ...measured.prometheus_server import PrometheusServer, Series
from ...measured.promql import never_falling
from ...stores.exporter import ServerLatency
from .metrics import NATIVE, Metrics, label_in
from .selectors import name_of
from .store_metrics import StoreMetrics


@dataclass(frozen=True)
class RangeQueries:
    """Range queries to one server, all with the same time range and step."""

    server: PrometheusServer
    metrics: Metrics
    start: float
    stop: float
    step: float
    warnings: list[str] = field(default_factory=list)
    """The server's warnings about partial data."""
    values: dict[str, set[str]] = field(default_factory=dict)
    """The values of the labels that may identify reads and failures."""

    def series(self, query: str) -> list[Series]:
        """Return the series of a query."""
        return self.server.query_range(query, self.start, self.stop, self.step, self.warnings)

    def with_detected_labels(self) -> RangeQueries:
        """Return a copy whose matchers use the labels that the series have."""
        values: dict[str, set[str]] = {}
        for series in self.series(self.metrics.by_label(self.window)):
            for name, value in series.labels.items():
                values.setdefault(name, set()).add(value)
        return replace(self, metrics=self.metrics.spelled(values), values=values)

    def no_data_text(self, query: str) -> str:
        """Describe an empty result, and list the available labels."""
        try:
            values_by_label = self.server.label_values(self.metrics.selector, self.start, self.stop)
        except OSError, InputError:
            values_by_label = {name: sorted(values) for name, values in self.values.items()}
        labels = "; ".join(f"{name}: {', '.join(values)}" for name, values in sorted(values_by_label.items())) or "none"
        return f"{query} returned no data. The labels of {self.metrics.requests} are {labels}"

    def no_reads_text(self) -> str:
        """Say why the reads are unknown."""
        return f"{self.no_data_text(self.metrics.rate(self.window, 'read'))}. Select reads with --reads"

    def no_failures_text(self) -> str:
        """Say why the failures are unknown."""
        return f"{self.no_data_text(self.metrics.rate(self.window, failed=True))}. Select failures with --failed"

    def no_latency_text(self, side: str) -> str:
        """Say why the latency is unknown."""
        if self._has_unknown_reads:
            return f"{self.metrics.requests} has no label {label_in(self.metrics.reads)}. Select reads with --reads"
        return self.no_data_text(self.metrics.buckets(self.window, side))

    def no_utilisation_text(self) -> str:
        """Say why the utilisation is unknown."""
        return f"max({self.metrics.utilisation}) returned no data (see --busy)"

    @property
    def window(self) -> str:
        """The step, as the range of a rate."""
        return f"{round(self.step)}s"

    def single_series(self, query: str) -> tuple[Floats, Floats]:
        """Return the times and values of a query that gives one series; empty arrays if it gives none."""
        all_series = self.series(query)
        if not all_series:
            return np.empty(0), np.empty(0)
        is_finite = np.isfinite(all_series[0].values)
        return all_series[0].times[is_finite], all_series[0].values[is_finite]

    def requests(self, side: str = "", failed: bool = False) -> float | None:
        """Return the number of requests, or None if no label identifies reads or failures."""
        values = self.single_series(self.metrics.rate(self.window, side, failed))[1]
        if not len(values) and not self.metrics.finds_none("failed" if failed else "reads", self.values):
            return None
        return float(values.sum() * self.step)

    def attempts(self) -> float | None:
        """Return the number that the failures are a share of."""
        return self._total(self.metrics.attempts(self.window))

    def _total(self, rate_query: str) -> float | None:
        values = self.single_series(rate_query)[1]
        return float(values.sum() * self.step) if len(values) else None

    def mean_latency_note(self) -> str:
        """Write the exact mean latency, and its estimate from the histogram buckets."""
        request_seconds = self.single_series(self.metrics.mean(self.window))[1]
        histogram = self.latency("")
        if histogram is None:
            return ""
        estimate = float(histogram.mean())
        requests = self.requests()
        if not len(request_seconds) or not requests:
            return f"The mean latency is about {format_time(estimate)}, estimated from the histogram buckets."
        mean = float(request_seconds.sum() * self.step) / requests
        return (
            f"The mean latency is {format_time(mean, digits=3)}. The histogram buckets alone give a mean of "
            f"{format_time(estimate, digits=3)}. If the two differ widely, do not rely on the percentiles."
        )

    @property
    def _has_unknown_reads(self) -> bool:
        """Whether the histogram lacks the label of reads. That of an exporter selects its writes by their own names."""
        if isinstance(self.metrics, StoreMetrics) or self.metrics._only_writes:
            return False
        return label_in(self.metrics.reads) not in self.values and self.requests("read") is None

    def latency(self, side: str) -> Histogram | None:
        """Return the latencies of one side, in the buckets that there are."""
        if side == "write" and self._has_unknown_reads:  # all requests would count as writes
            return None
        query = self.metrics.buckets(self.window, side)
        if self.metrics.exporter == NATIVE:
            totals = _cumulated(self.server._native_buckets(query, self.start, self.stop, self.step, self.warnings))
        else:
            totals = _cumulative_counts(self.series(query))
        edges = np.array(sorted(edge for edge in totals if edge > 0))
        if len(edges) < 2 or not max(totals.values()) > 0:
            return None
        counts = never_falling(np.array([totals[edge] for edge in edges]))
        seconds = np.array([float(f"{edge * self.metrics.histogram.unit:.12g}") for edge in edges])
        return from_histogram(seconds, counts, cumulative=True)


@dataclass(frozen=True)
class ExporterQueries(RangeQueries):
    """Range queries for a store's exporter."""

    metrics: StoreMetrics

    def requests(self, side: str = "", failed: bool = False) -> float | None:
        """Return the number of requests, or None if the exporter does not count reads or failures."""
        if side and not self.metrics.nodes.exporter.reads:
            return None
        return self._total(self.metrics.rate(self.window, side, failed))

    def no_reads_text(self) -> str:
        """Say why the reads are unknown."""
        return f"{self.metrics.nodes.exporter.name} does not count reads"

    def no_failures_text(self) -> str:
        """Say why the failures are unknown."""
        return f"{name_of(self.metrics.nodes.exporter.errors[0])} has no series"

    def no_latency_text(self, side: str) -> str:
        """Say why the latency is unknown."""
        return f"{self.metrics.missing_bucket_text(0.0, side)}. Name a histogram with --requests"

    def no_utilisation_text(self) -> str:
        """Say why the utilisation is unknown."""
        if not self.metrics.has_default_busy:
            return super().no_utilisation_text()
        return (
            f"{self.metrics.nodes.exporter.name} does not show it, and no series of node_exporter or cAdvisor has the "
            "host or the pod of a node (see --busy)"
        )

    def mean_latency_note(self) -> str:
        """Write the latencies that the server measures itself."""
        figures = [
            f"{format_time(seconds)} per {latency.side} ({latency.statistic})"
            for latency in self.metrics.nodes.exporter.server_latencies
            if (seconds := self._server_latency(latency))
        ]
        if not figures:
            return ""
        return f"The server reports {' and '.join(figures)}. Clients wait longer, so this confirms no target."

    def _server_latency(self, latency: ServerLatency) -> float | None:
        nodes = self.metrics.nodes
        if not latency.requests:
            values = self.single_series(f"max({nodes.total(latency.time)})")[1]
            return float(np.median(values)) * latency.unit if len(values) else None
        time, count = (
            self._total(f"sum({nodes.total(part, self.window)})") for part in (latency.time, latency.requests)
        )
        return latency.unit * time / count if time and count else None


def _cumulative_counts(all_series: list[Series]) -> dict[float, float]:
    """Return the requests up to each bound. A histogram that omits a bound counts with its next lower one."""
    histograms: dict[tuple[tuple[str, str], ...], dict[float, float]] = {}
    for series in all_series:
        if "le" in series.labels:
            labels = tuple(sorted(pair for pair in series.labels.items() if pair[0] != "le"))
            counts = histograms.setdefault(labels, {})
            bound = float(series.labels["le"])
            counts[bound] = counts.get(bound, 0.0) + float(np.nansum(series.values))
    bounds = {bound for counts in histograms.values() for bound in counts}
    return {bound: sum(_count_up_to(bound, counts) for counts in histograms.values()) for bound in bounds}


def _cumulated(buckets: dict[tuple[float, float], float]) -> dict[float, float]:
    """Return the requests up to each bound of a native histogram, which leaves out its empty buckets."""
    bounds = {math.inf, *(bound for pair in buckets for bound in pair)}
    return {bound: sum(count for (_, high), count in buckets.items() if high <= bound) for bound in bounds}


def _count_up_to(limit: float, counts: dict[float, float]) -> float:
    lower_bounds = [bound for bound in counts if bound <= limit]
    return counts[max(lower_bounds)] if lower_bounds else 0.0
