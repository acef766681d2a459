"""The metrics of a plan's store: its exporter's, unless the user names a histogram."""

from dataclasses import dataclass, field, replace

from ..._base import check as _check
from ...errors import InputError
from ...stores import Store, store_of
from ...stores.exporter import CLIENT_OPERATION, LatencyHistogram
from ..cluster_model.state.resources import usable_network
from ..cluster_model.state.state import Model
from ..file.tables.selector import read_selector
from ..plan import Plan
from ..wording.text import joined
from .metrics import NATIVE, NO_EXPORTER, Metrics
from .node_queries import NodeQueries, queries_for
from .selectors import name_of, requests_within, selected

NO_SERIES = "vector(0) > 0"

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
        return selected(self.nodes.exporter.load_counter, self.where)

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
        if side == "read":
            return selected(histogram.read, *matchers, suffix=suffix)
        has_operation = self._has_label(CLIENT_OPERATION, side) if CLIENT_OPERATION in histogram.write else ""
        return selected(histogram.write, has_operation, *matchers, suffix=suffix)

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
            scope = f" for {side}s by the label {CLIENT_OPERATION}" if CLIENT_OPERATION in self.histogram.write else ""
            cause = f"{self.nodes.exporter.name} has no latency that includes queueing"
            return f"{cause}, and no client publishes {name}{scope}"
        return f"Prometheus has no histogram {name}"


def _times(query: str, factor: float) -> str:
    return query if factor == 1 else f"({query} * {factor:.6g})"


def with_selector(plan: Plan, metrics: Metrics) -> Metrics:
    """Return the metrics with the plan's `selector` in place of the labels and the exporter that they leave open.

    Raises
    ------
    InputError
        If the selector names a metric of none of the store's exporters.
    """
    selector = read_selector(plan.value("selector") or "")
    exporter = metrics.exporter
    if selector.metric and not exporter:
        exporter_by_metric = {name_of(exporter.node): exporter.name for exporter in _store(plan).exporters}
        if selector.metric not in exporter_by_metric:
            allowed = " or ".join(["only label matchers", *(f"{name}{{...}}" for name in exporter_by_metric)])
            raise InputError(_check.must_be("selector", allowed, plan.value("selector")))
        exporter = exporter_by_metric[selector.metric]
    return replace(metrics, where=metrics.where or selector.where, exporter=exporter)


def _store(plan: Plan) -> Store:
    return store_of(plan.design.placing.system or "custom")


def nodes_of(plan: Plan, metrics: Metrics) -> list[NodeQueries]:
    """Return the queries for each exporter that may publish the metrics of a plan's store.

    Raises
    ------
    InputError
        If `metrics` names an exporter that the store does not have.
    """
    metrics = with_selector(plan, metrics)
    nodes_by_name = {nodes.exporter.name: nodes for nodes in queries_for(plan.design.placing.system, metrics.where)}
    if metrics.exporter in ("", NO_EXPORTER, NATIVE):
        return list(nodes_by_name.values())
    _check.one_of(metrics.exporter, f"the exporter of {_store(plan).title}", [*nodes_by_name, NO_EXPORTER, NATIVE])
    return [nodes_by_name[metrics.exporter]]


def metrics_of(plan: Plan, metrics: Metrics | None, window: str = "5m") -> Metrics:
    """Return the metrics of a plan's cluster. `window` is that of the CPU's rate."""
    if isinstance(metrics, StoreMetrics):
        return metrics
    placing = plan.design.placing
    given_metrics = (metrics or Metrics()).for_store(placing)
    metrics = replace(with_selector(plan, given_metrics), _only_writes=plan.workload.read_fraction == 0)
    candidates = nodes_of(plan, metrics)
    if not candidates:
        return metrics
    nodes = candidates[0]
    cores = metrics.cores or plan.design.node.cores(placing)
    utilisation = nodes.utilisation(window, cores, is_limited=metrics.cores is not None) or NO_SERIES
    # Without a match by host or pod, the labels of machines are the only link between the store and its CPU.
    # The plan's selector was not chosen for machines, and could select the host of an exporter.
    if nodes.shows_machines and (metrics.names_histogram or not (given_metrics.all_machines or metrics.cores)):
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
        _only_writes=metrics._only_writes,
    )


def sent_bytes_query(plan: Plan, metrics: Metrics, window: str) -> str:
    """Return the query for the bytes per second that each node sends; empty if the exporter does not count them."""
    if metrics.names_histogram and plan.value("selector"):
        metrics = replace(metrics, where="")  # these labels are the clients'
    candidates = [metrics.nodes] if isinstance(metrics, StoreMetrics) else nodes_of(plan, metrics)
    return candidates[0].total(candidates[0].exporter.sent_bytes, window) if candidates else ""


def network_utilisation(plan: Plan, metrics: Metrics, window: str) -> str:
    """Return the query for the share of its network that each node sends; empty if that is unknown."""
    query = sent_bytes_query(plan, metrics, window)
    limit = usable_network(plan.design)
    return f"{query} / {limit:.6g}" if query and limit else ""
