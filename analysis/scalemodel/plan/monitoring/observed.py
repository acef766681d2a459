"""A running cluster's Prometheus metrics, compared with its plan and its targets."""

import math
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base import check as _check
from ..._base.arrays import Floats
from ..._base.terminal import table_text
from ...display import PALETTE, Shown, axes, format_count, format_share, format_time, html_table, plot_text
from ...errors import InputError
from ...measured.prometheus_server import PrometheusServer
from ...stores.exporter import Exporter
from ...units import days, minutes
from ..cluster_model.checks.targets import MEASURES
from ..cluster_model.state.resources import NETWORK_OUT
from ..cluster_model.state.state import Model, State
from ..file.descriptions.plan_type import cluster_plan
from ..plan import Plan
from ..questions.answer.table_layout import wrap_text
from ..wording.text import sentence
from .clusters import refuse_several_clusters
from .discovery import MIN_WINDOWS, coverage_of, find_nodes, no_exporter_text
from .metrics import LOAD_TOLERANCE, NATIVE, NO_EXPORTER, Metrics
from .node_queries import NodeQueries
from .range_queries import ExporterQueries, RangeQueries
from .selectors import name_of
from .store_metrics import StoreMetrics, metrics_of, network_utilisation, nodes_of, sent_bytes_query, with_selector

NETWORK_ROW = "network utilisation"


class PlannedAndMeasured(NamedTuple):
    """A planned value, and the bounds of the measured value.

    Attributes
    ----------
    name : str
        A target, or ``"mean load"``, ``"peak load"``, ``"read fraction"``, ``"network utilisation"``.
    planned, low, high : float
        The planned value and the bounds of the measurement, in SI units.
    kept : bool, optional
        Whether the measurement matches the plan, or None if it is inconclusive.
    words : str
        A description of the deviation, or of why the value is unknown.
    """

    name: str
    planned: float
    low: float
    high: float
    kept: bool | None
    words: str


@dataclass(frozen=True, eq=False)
class Observed(Shown):
    """A comparison of a running cluster with its plan. Returned by `observe`.

    Attributes
    ----------
    plan : Plan
        The plan whose load and targets the measurements were compared with.
    times, load : float64[steps]
        Seconds since 1970, and the requests per second in the step that ended then.
    compared : tuple of PlannedAndMeasured
        The rows of `to_frame`. Each also has `words`, which describes a deviation or why the value is unknown.
    notes : tuple of str
        Notes on partial data, on estimates, and on the labels that identify reads and failures.
    """

    plan: Plan = field(repr=False)
    times: Floats = field(repr=False)
    load: Floats = field(repr=False)
    compared: tuple[PlannedAndMeasured, ...] = field(repr=False)
    notes: tuple[str, ...] = field(default=(), repr=False)
    _utilisation_name: str = field(default="utilisation", repr=False)

    @property
    def holds(self) -> bool:
        """Whether no measurement contradicts the plan."""
        return not any(figure.kept is False for figure in self.compared)

    @property
    def is_compared(self) -> bool:
        """Whether any value could be compared with the plan."""
        return any(figure.kept is not None for figure in self.compared)

    @property
    def verdict(self) -> str:
        """The deviations from the plan, and the values that could not be checked."""
        deviations = [figure.words for figure in self.compared if figure.kept is False]
        findings = deviations or (["all measured values are within the planned limits"] if self.is_compared else [])
        unknown_findings = [f"cannot determine {figure.words}" for figure in self.compared if figure.kept is None]
        return " ".join(map(sentence, findings + unknown_findings))

    @property
    def title(self) -> str:
        """Whether the cluster matches its plan."""
        period = format_time(float(np.ptp(self.times)))
        unknown_count = sum(figure.kept is None for figure in self.compared)
        outcome = "matches its plan" if self.holds else "deviates from its plan"
        if not self.is_compared:
            outcome = "could not be compared with its plan"
        elif self.holds and unknown_count:
            period += f" ({unknown_count} of {len(self.compared)} values could not be checked)"
        return f"{self.plan.title}: {outcome} over the last {period}"

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each value: the plan, the bounds of the measurement, and whether they match.

        Returns
        -------
        DataFrame
            Loads are in requests per second, latencies in seconds, and the other values are fractions. The columns are:

            - ``name``: ``"mean load"``, ``"peak load"``, ``"read fraction"``, ``"network utilisation"``, or a target
              such as ``"read_p99"``.
            - ``planned``: the plan's value, or the limit of the target.
            - ``low`` and ``high``: the bounds of the measurement, or NaN without data. They differ only for a latency,
              which lies between two buckets of a histogram.
            - ``kept``: whether the measurement matches the plan, or None if it is inconclusive. A load may exceed the
              plan by 5%, and the read fraction may differ by 0.05.
        """
        return pd.DataFrame([figure._replace(words="") for figure in self.compared]).drop(columns="words")

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the load, and the mean and the peak that were planned.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax)
        load = self.plan.workload.load
        ax.plot((self.times - self.times[-1]) / 3600, self.load, label="measured")
        for name, rate, colour in (("mean", load.mean(), PALETTE[2]), ("peak", load.peak(), PALETTE[3])):
            ax.axhline(rate, color=colour, linestyle="--", label=f"planned {name}")
        ax.legend()
        ax.set(xlabel="hours before now", ylabel="requests per second", ylim=(0, None), title=plot_text(self.title))
        return ax

    def _table(self) -> pd.DataFrame:
        return pd.DataFrame(map(_row, self.compared)).replace({"metric": {"utilisation": self._utilisation_name}})

    def _repr_html_(self) -> str:
        return html_table(self._table(), self.title)

    def __str__(self) -> str:
        table = table_text(self._table().items())
        return "\n".join([wrap_text(self.title), wrap_text(self.verdict), "", table, *map(wrap_text, self.notes)])


def _per_second(rate: float) -> str:
    return f"{format_count(rate)}/s"


def _row(figure: PlannedAndMeasured) -> dict[str, str]:
    """Return a comparison as a row of the displayed table."""
    format_value: Callable[[float], str] = _per_second if figure.name.endswith("load") else format_share
    if figure.name in MEASURES:
        format_value = MEASURES[figure.name].text
    if math.isnan(figure.low):
        measured_text = "no data"
    elif math.isinf(figure.high):
        measured_text = f"over {format_value(figure.low)}"
    else:
        measured_text = " to ".join(dict.fromkeys(map(format_value, (figure.low, figure.high))))
    result = {True: "ok", False: "deviates", None: "unknown"}[figure.kept]
    name = figure.name.replace("_", " ")
    return {"metric": name, "plan": format_value(figure.planned), "measured": measured_text, "result": result}


def observe(
    plan: Plan,
    prometheus: str | PrometheusServer,
    *,
    metrics: Metrics | None = None,
    last: float = 1 * days,
    step: float = 5 * minutes,
    now: float | None = None,
) -> Observed:
    """Compare a running cluster with its plan, using Prometheus metrics.

    Parameters
    ----------
    plan : Plan
        The plan of one cluster. Its load and read fraction are compared, and its targets for latency, availability
        and utilisation.
    prometheus : str or PrometheusServer
        The Prometheus server, or its URL.
    metrics : Metrics, optional
        The names of the Prometheus metrics. By default, those of the store's exporter.
    last : float
        The length of the time range, in seconds. It must cover at least two steps.
    step : float
        The range of ``rate()``, in seconds. Use at least four scrape intervals.
    now : float, optional
        The end of the time range, as a Unix time. The default is the current time.

    Returns
    -------
    Observed
        `holds` is false if a measurement contradicts the plan, and `verdict` names the deviations. `is_compared` is
        false if nothing could be compared. `to_frame()` has each planned value beside its measurement.

    Raises
    ------
    InputError
        If Prometheus has no such metrics, or refuses a query.
    OSError
        If the server cannot be reached.

    Examples
    --------
    >>> plan = Plan.of(workload={"rate": 1000}, cluster={"nodes": 3, "capacity": 2000})
    >>> metrics = Metrics(where='job="orders"')
    >>> print(observe(plan, "http://localhost:9090", metrics=metrics, last=3600).verdict)  # doctest: +SKIP
    """
    cluster_plan(plan, "observe", "use the plan of one store, or export alert rules")
    step = _check.number(step, "step", 1.0, hint=" of seconds")
    last = _check.positive(last, "last", " of seconds")
    if last < 2 * step:
        raise InputError(
            f"--last must cover at least two steps of {format_time(step)} (got {format_time(last)}): "
            "raise --last, or lower --step"
        )
    server = PrometheusServer(prometheus) if isinstance(prometheus, str) else prometheus
    stop = time.time() if now is None else now
    metrics = metrics or Metrics()
    candidates = [] if metrics.names_histogram else nodes_of(plan, metrics)
    present_nodes = find_nodes(server, candidates, stop - last, stop)
    if present_nodes:
        queries, notes = _exporter_queries(plan, server, metrics, present_nodes[0], stop - last, stop, step)
    else:
        queries, notes = _histogram_queries(plan, server, metrics, stop - last, stop, step)
    times, load = queries.single_series(queries.metrics.rate(queries.window))
    if candidates and not present_nodes:
        absence = no_exporter_text(server, candidates)
        if not load.any():
            raise InputError(f"{absence}: check --where, or set --requests to the cluster's latency histogram")
        notes.append(f"{absence}, so the requests are those in {metrics.requests}.")
    if not load.any():
        raise InputError(
            f"{server.url} has no requests in {name_of(queries.metrics.selector).removesuffix('_count')}: set "
            "--requests to the cluster's latency histogram, and --where to its labels"
        )
    utilisation_name = "CPU utilisation" if metrics.by_cpu else "utilisation by --busy"
    compared = tuple(_Comparison(plan, queries, load, utilisation_name).comparisons())
    notes.insert(0, queries.mean_latency_note())
    if queries.warnings:
        compared = tuple(figure if figure.kept is False else _as_inconclusive(figure) for figure in compared)
        notes.append(f"Prometheus returned partial data: {'; '.join(queries.warnings)}.")
    return Observed(plan, times, load, compared, tuple(filter(None, notes)), utilisation_name)


def _histogram_queries(
    plan: Plan, server: PrometheusServer, metrics: Metrics, start: float, stop: float, step: float
) -> tuple[RangeQueries, list[str]]:
    """Return the queries for a histogram of requests, and notes on its labels and its unit."""

    def has_series(kind: str) -> bool:
        selector = with_selector(plan, replace(metrics, exporter=kind)).selector
        return bool(server.query_range(f"count({selector})", start + step, stop, step))

    notes = []
    if metrics.exporter != NATIVE:
        is_native = not has_series(NO_EXPORTER) and has_series(NATIVE)
        metrics = replace(metrics, exporter=NATIVE if is_native else NO_EXPORTER)
        if is_native:
            notes.append(f"{metrics.requests} is a native histogram. To export rules for it, add --exporter {NATIVE}.")
    metrics = metrics_of(plan, metrics, f"{round(step)}s")
    queries = RangeQueries(server, metrics, start + step, stop, step).with_detected_labels()
    if queries.metrics != metrics:
        notes.append(f"Detected labels: {queries.metrics.reads} for reads, {queries.metrics.failed} for failures.")
    if metrics.histogram.unit != 1:
        notes.append(f"The buckets of {metrics.requests} are read in units of {format_time(metrics.histogram.unit)}.")
    return queries, notes


def _exporter_queries(
    plan: Plan, server: PrometheusServer, metrics: Metrics, nodes: NodeQueries, start: float, stop: float, step: float
) -> tuple[RangeQueries, list[str]]:
    """Return the queries for an exporter, in the part of the range that it covers, and notes on what they count."""
    exporter = nodes.exporter
    coverage = coverage_of(server, nodes, start, stop)
    refuse_several_clusters(server, nodes, coverage, has_one_primary=plan.design.placing.is_fully_replicated)
    window = coverage.window(step, MIN_WINDOWS)
    store_metrics = metrics_of(plan, replace(metrics, exporter=exporter.name), f"{window:.0f}s")
    assert isinstance(store_metrics, StoreMetrics)
    queries = ExporterQueries(server, store_metrics, coverage.first_time(window), stop, window)
    node_count = int(queries.single_series(f"count({nodes.nodes})")[1].max(initial=0))
    nodes_text = "1 node" if node_count == 1 else f"{node_count} nodes"
    plan_text = "" if node_count == plan.design.nodes else f", and the plan has {plan.design.nodes}"
    notes = [f"{exporter.name} reports {nodes_text}{plan_text}. {store_metrics.load_caveat}".strip()]
    if coverage.start > start + step:
        notes.append(f"Its metrics cover only the last {format_time(stop - coverage.start)}.")
    return queries, notes


def _as_inconclusive(figure: PlannedAndMeasured) -> PlannedAndMeasured:
    """Mark a comparison as inconclusive, because Prometheus returned partial data."""
    if figure.kept is None:
        return figure
    return figure._replace(
        kept=None, words=f"{figure.name.replace('_', ' ')}, because Prometheus returned partial data"
    )


@dataclass(frozen=True, eq=False)
class _Comparison:
    """The comparison of a plan with the measured load and the other metrics of its cluster."""

    plan: Plan
    queries: RangeQueries
    load: Floats
    utilisation_name: str

    @cached_property
    def state(self) -> State:
        """The modelled state at the highest measured load."""
        return Model(self.plan.design, self.plan.workload).under(float(self.load.max()))

    @property
    def exporter(self) -> Exporter | None:
        """The exporter that counts the requests, unless a histogram does."""
        metrics = self.queries.metrics
        return metrics.nodes.exporter if isinstance(metrics, StoreMetrics) else None

    def comparisons(self) -> Iterator[PlannedAndMeasured]:
        """Compare the load, then each target that the metrics can show."""
        planned_load = self.plan.workload.load
        for name, planned_rate, measured_rate in (
            ("mean", planned_load.mean(), self.load.mean()),
            ("peak", planned_load.peak(), self.load.max()),
        ):
            description = (
                f"the {name} load is {format_count(measured_rate)} requests/s (planned {format_count(planned_rate)})"
            )
            is_within_plan: bool | None = bool(measured_rate <= planned_rate * (1 + LOAD_TOLERANCE))
            if not is_within_plan and self.exporter and self.exporter.counts_operations:
                is_within_plan = None
                description = f"the {name} load, because the exporter counts operations on shards"
            yield PlannedAndMeasured(
                name=f"{name} load",
                planned=planned_rate,
                low=float(measured_rate),
                high=float(measured_rate),
                kept=is_within_plan,
                words=description,
            )
        yield from self._reads()
        for name in self.plan.targets.given:
            percentile = MEASURES[name].percentile
            if percentile is not None:
                yield self._latency(name, *percentile)
        yield from self._failures()
        yield from self._utilisations()

    def _reads(self) -> Iterator[PlannedAndMeasured]:
        planned_fraction = self.plan.workload.read_fraction
        read_count = self.queries.requests("read")
        if read_count is None:
            description = f"the read fraction: {self.queries.no_reads_text()}"
            yield PlannedAndMeasured(
                name="read fraction",
                planned=planned_fraction,
                low=math.nan,
                high=math.nan,
                kept=None,
                words=description,
            )
            return
        read_fraction = min(read_count / (self.queries.requests() or 1.0), 1.0)
        description = f"the read fraction is {format_share(read_fraction)} (planned {format_share(planned_fraction)})"
        yield PlannedAndMeasured(
            name="read fraction",
            planned=planned_fraction,
            low=read_fraction,
            high=read_fraction,
            kept=abs(read_fraction - planned_fraction) <= LOAD_TOLERANCE,
            words=description,
        )

    def _latency(self, name: str, side: str, share: float) -> PlannedAndMeasured:
        limit = getattr(self.plan.targets, name)
        histogram = self.queries.latency(side.removesuffix("s"))
        if histogram is None:
            return PlannedAndMeasured(
                name=name,
                planned=limit,
                low=math.nan,
                high=math.nan,
                kept=None,
                words=f"the latency of {side}: {self.queries.no_latency_text(side.removesuffix('s'))}",
            )
        low, high = (float(end) for end in histogram.quantile_bounds(share))
        percentile = f"{side.removesuffix('s')} p{100 * share:g}"
        modelled_latency: Any = getattr(self.state, side)
        expected_clause = (
            "" if modelled_latency is None else f" (expected: {format_time(float(modelled_latency.quantile(share)))})"
        )
        if low < limit < high:
            has_fixed_bounds = self.exporter or self.queries.metrics.exporter == NATIVE
            remedy = "It lies between two buckets" if has_fixed_bounds else "Add a histogram bucket at that value"
            description = f"whether the {percentile} is within {format_time(limit)}. {remedy}"
            return PlannedAndMeasured(name=name, planned=limit, low=low, high=high, kept=None, words=description)
        bounds = f"over {format_time(low)}" if math.isinf(high) else f"{format_time(low)} to {format_time(high)}"
        return PlannedAndMeasured(
            name=name,
            planned=limit,
            low=low,
            high=high,
            kept=high <= limit,
            words=f"the {percentile} is {bounds}, above the target of {format_time(limit)}{expected_clause}",
        )

    def _failures(self) -> Iterator[PlannedAndMeasured]:
        target = self.plan.targets.availability
        if target is not None:
            failure_count = self.queries.requests(failed=True)
            if failure_count is None:
                description = f"the error rate: {self.queries.no_failures_text()}"
                yield PlannedAndMeasured(
                    name="availability", planned=target, low=math.nan, high=math.nan, kept=None, words=description
                )
                return
            failed_share = min(failure_count / (self.queries.attempts() or 1.0), 1.0)
            description = (
                f"{format_share(failed_share)} of requests failed, and the target allows {format_share(1 - target)}"
            )
            is_within_target: bool | None = failed_share <= 1 - target + 1e-12
            if not is_within_target and self.exporter and (errors := self.exporter.doubtful_errors):
                is_within_target = None
                description = (
                    f"the error rate: {format_share(failed_share)} of requests ended in {errors}, which need not be "
                    "failures"
                )
            yield PlannedAndMeasured(
                name="availability",
                planned=target,
                low=1 - failed_share,
                high=1 - failed_share,
                kept=is_within_target,
                words=description,
            )

    def _utilisations(self) -> Iterator[PlannedAndMeasured]:
        """Compare the CPU with the target, and the network if the exporter counts its bytes."""
        if self.plan.targets.utilisation is None:
            return
        queries = self.queries
        metrics = queries.metrics
        cpu = self._utilisation(self.utilisation_name, metrics.utilisation, self.state.cpu.utilisation.median)
        if cpu.kept is None:
            cpu = cpu._replace(words=f"node utilisation: {queries.no_utilisation_text()}")
        yield cpu._replace(name="utilisation")
        if sent_bytes_query(self.plan, metrics, queries.window):
            query = network_utilisation(self.plan, metrics, queries.window)
            network = self._utilisation(NETWORK_ROW, query, self.state.resources.get(NETWORK_OUT))
            cause = "the exporter has no series of the bytes out" if query else "set cluster.machine or cluster.network"
            yield network._replace(words=f"the {NETWORK_ROW}: {cause}") if network.kept is None else network

    def _utilisation(self, name: str, query: str, expected: float | None) -> PlannedAndMeasured:
        target = self.plan.targets.utilisation or 1.0
        values = self.queries.single_series(f"max({query})")[1] if query else ()
        if not len(values):
            return PlannedAndMeasured(name=name, planned=target, low=math.nan, high=math.nan, kept=None, words="")
        highest = float(np.max(values))
        expected_clause = "" if expected is None else f" (expected: {format_share(expected)})"
        description = (
            f"the busiest node reached {format_share(highest)} {name}, above its target of {format_share(target)}"
            f"{expected_clause}"
        )
        return PlannedAndMeasured(
            name=name, planned=target, low=highest, high=highest, kept=highest <= target, words=description
        )
