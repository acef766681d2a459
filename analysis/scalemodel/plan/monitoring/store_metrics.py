"""The metrics of a plan's store: its exporter's, unless the user names a histogram."""

from dataclasses import dataclass, field, replace

from ... import _check
from ...stores import store_of
from ...stores.exporter import Exporter, LatencyHistogram
from ..cluster_model.state.state import Model
from ..plan import Plan
from ..values.text import joined
from .metrics import NO_EXPORTER, Metrics
from .node_queries import NodeQueries
from .selectors import name_of, requests_within, selected

MIN_MISS_RATIO = 1e-6
"""Keeps the load finite behind a cache that holds every object."""


@dataclass(frozen=True)
class StoreMetrics(Metrics):
    """The queries of `Metrics`, for a store's exporter.

    Attributes
    ----------
    nodes : NodeQueries
    requests_per_count : float
        The plan's requests for each one that the exporter counts. A message of a log is also read by its consumers,
        and the hits of a cache never reach the store.
    miss_ratio : float
        The share of the plan's reads that reach the store.
    has_default_busy : bool
        Whether `busy` is the CPU of the nodes, and not the user's query.
    """

    nodes: NodeQueries = field(kw_only=True, repr=False)
    requests_per_count: float = field(default=1.0, kw_only=True, repr=False)
    miss_ratio: float = field(default=1.0, kw_only=True, repr=False)
    has_default_busy: bool = field(default=True, kw_only=True, repr=False)

    @property
    def histogram(self) -> LatencyHistogram:
        """The histogram of the latency."""
        return self.nodes.exporter.histogram

    @property
    def selector(self) -> str:
        """The series that count requests."""
        exporter = self.nodes.exporter
        return selected((exporter.requests or exporter.reads or exporter.writes)[0], self.where)

    def rate(self, window: str, side: str = "", failed: bool = False) -> str:
        """Return the query for the requests per second: all, of a side, or failed."""
        nodes = self.nodes
        if failed:
            return f"sum({nodes.total(nodes.exporter.errors, window)})"
        if side == "read":
            return _times(f"sum({nodes.or_zero(nodes.reads(window))})", 1 / self.miss_ratio)
        if side:
            return f"sum({nodes.or_zero(nodes.writes(window))})"
        return _times(f"sum({nodes.requests(window)})", self.requests_per_count)

    @property
    def load_caveat(self) -> str:
        """What a user must know to read the load."""
        cache_text = "The load includes the cache hits that the plan predicts." if self.miss_ratio < 1 else ""
        return joined(self.nodes.exporter.caveat, cache_text)

    def attempts(self, window: str) -> str:
        """Return the query for the rate that the failures are a share of."""
        attempts = self.nodes.total(self.nodes.exporter.attempts, window)
        return f"sum({attempts or self.nodes.requests(window)})"

    def histogram_series(self, side: str, suffix: str) -> str:
        """Return the selector of the buckets, the sum or the count of one side."""
        histogram = self.histogram
        matchers = self._machine_matchers if histogram.of_clients else [self.where]
        return selected(histogram.read if side == "read" else histogram.write, *matchers, suffix=suffix)

    def within(self, seconds: float, side: str = "") -> str:
        """Return the selector of the buckets. Any bounds will do, since users cannot choose an exporter's."""
        return self.histogram_series(side, "_bucket")

    def slow_share(self, seconds: float, window: str, side: str = "") -> str:
        """Return the query for the share of requests above the first bucket that is not below `seconds`."""
        buckets = self.histogram_series(side, "_bucket")
        all_buckets = selected(buckets, 'le="+Inf"')
        fast_requests = requests_within(buckets, seconds / self.histogram.unit, window)
        return f"1 - {fast_requests} / sum(rate({all_buckets}[{window}]))"

    def missing_bucket_text(self, seconds: float, side: str) -> str:
        """Say which histogram is missing."""
        name = name_of(self.histogram_series(side, ""))
        if self.histogram.of_clients:
            return f"{self.nodes.exporter.name} has no latency that includes queueing, and no client publishes {name}"
        return f"Prometheus has no histogram {name}"


def _times(query: str, factor: float) -> str:
    return query if factor == 1 else f"({query} * {factor:.6g})"


def exporters_for(plan: Plan, metrics: Metrics) -> tuple[Exporter, ...]:
    """Return the exporters that may publish the metrics of a plan's store.

    Raises
    ------
    ValueError
        If `metrics` names an exporter that the store does not have.
    """
    store = store_of(plan.design.placing.system or "custom")
    if metrics.exporter in ("", NO_EXPORTER):
        return store.exporters
    exporter_by_name = {exporter.name: exporter for exporter in store.exporters}
    _check.one_of(metrics.exporter, f"the exporter of {store.title}", [*exporter_by_name, NO_EXPORTER])
    return (exporter_by_name[metrics.exporter],)


def metrics_of(plan: Plan, metrics: Metrics | None, window: str = "5m") -> Metrics:
    """Return the metrics of a plan's cluster. `window` is that of the CPU's rate."""
    if isinstance(metrics, StoreMetrics):
        return metrics
    placing = plan.design.placing
    metrics = (metrics or Metrics()).for_store(placing)
    exporters = exporters_for(plan, metrics)
    if not exporters:
        return metrics
    nodes = NodeQueries(exporters[0], metrics.where)
    cores = metrics.cores or plan.design.node.cores(placing)
    utilisation = nodes.utilisation(window, cores, is_limited=metrics.cores is not None)
    # Without a match by host or pod, the labels of machines are the only link between the store and its CPU.
    if metrics.names_histogram or not (metrics.all_machines or metrics.cores):
        utilisation = f"({utilisation}) or on () ({metrics.utilisation})"
    busy = utilisation if metrics.by_cpu else metrics.busy
    if metrics.names_histogram:
        return replace(metrics, busy=busy)
    workload = plan.workload
    hits = Model(plan.design, workload).hits(workload.load.mean()) if plan.design.cache else None
    miss_ratio = 1.0 if hits is None else max(float(hits.miss_ratio), MIN_MISS_RATIO)
    counted_share = 1 - workload.read_fraction * (1 if nodes.exporter.counts_only_writes else 1 - miss_ratio)
    return StoreMetrics(
        where=metrics.where,
        busy=busy,
        nodes=nodes,
        has_default_busy=metrics.by_cpu,
        requests_per_count=1 / (counted_share or 1),
        miss_ratio=miss_ratio,
    )
