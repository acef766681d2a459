"""The figures of a running cluster that a first plan needs, read from Prometheus."""

from dataclasses import dataclass, field
from typing import NamedTuple

import numpy as np

from ..._arrays import Floats
from ..._progress import Stage
from ...measured.prometheus_server import PrometheusServer
from ...stores.exporter import Exporter
from ...units import days, hours, minutes
from ..file.starters.starters import StoreKind
from .discovery import coverage_of, find_nodes, no_exporter_text
from .node_queries import NodeQueries
from .selectors import selected

MAX_HISTORY = 800 * days
"""Two years show the yearly season."""

RECENT = 7 * days
"""The peak of this last part of the data is observed."""

RATE_WINDOW = 5 * minutes
DATA_STEP = 1 * hours

WANTED_WINDOWS = 4
"""The window shrinks until the data of a new Prometheus fills this many."""


class TimeSeries(NamedTuple):
    """Values at ascending times, in seconds since 1970."""

    times: Floats
    values: Floats


class Peak(NamedTuple):
    """The moment of the highest recent load. Measurements are of the busiest node, and None if unknown."""

    time: float
    rate: float
    nodes: int
    cpu: float | None
    iops: float | None
    data: float | None
    connections: float | None


class Survey(NamedTuple):
    """What Prometheus has of a cluster. Unknown figures are None.

    Attributes
    ----------
    load, data : TimeSeries
        Requests per second in each `window`, and bytes: of one copy if every node has all data, or else of all nodes.
    nodes, most_nodes : int
        The nodes that report now, and the most that reported at the same time recently.
    """

    exporter: Exporter
    window: float
    load: TimeSeries
    data: TimeSeries
    peak: Peak
    mean_rate: float
    read_fraction: float | None
    object_bytes: float | None
    nodes: int
    most_nodes: int
    primaries: int | None
    vcpus: float | None
    max_connections: float | None


@dataclass(frozen=True)
class _Reader:
    """Queries for single series, which refuse partial data."""

    server: PrometheusServer
    lookback: float = RATE_WINDOW
    warnings: list[str] = field(default_factory=list)

    def series(self, query: str, start: float, stop: float, step: float) -> TimeSeries:
        all_series = self.server.query_range(query, start, stop, step, self.warnings)
        if self.warnings:
            raise ValueError(f"Prometheus returned partial data ({'; '.join(self.warnings)}): try again later")
        if not all_series:
            return TimeSeries(np.empty(0), np.empty(0))
        is_finite = np.isfinite(all_series[0].values)
        return TimeSeries(all_series[0].times[is_finite], all_series[0].values[is_finite])

    def value(self, aggregate: str, query: str, time: float) -> float | None:
        """Return the last aggregate over the nodes up to a time. A failed scrape hides a node until the next one."""
        if not query:
            return None
        values = self.series(f"{aggregate}({query})", time - self.lookback, time, self.lookback / 10).values
        if not len(values):
            return None
        return float(values.max() if aggregate == "count" else values[-1])


def running_nodes(server: PrometheusServer, kind: StoreKind, where: str, now: float) -> NodeQueries:
    """Return the queries for the cluster of a store that runs now.

    Raises
    ------
    ValueError
        If there is no such cluster, or there are several.
    """
    exporters = kind.store.exporters
    if not exporters:
        raise ValueError(f"no exporter of {kind.store.title} is known: leave out --prometheus, and enter the figures")
    present_nodes = find_nodes(server, exporters, where, now - RATE_WINDOW, now)
    if not present_nodes:
        raise ValueError(f"{no_exporter_text(server, exporters, where)}: check that it is scraped")
    if len(present_nodes) > 1:
        names = " and ".join(nodes.exporter.name for nodes in present_nodes)
        raise ValueError(f"{server.url} has metrics of {names}: choose the cluster with --where 'job=\"NAME\"'")
    return present_nodes[0]


def other_system_of(server: PrometheusServer, nodes: NodeQueries, kind: StoreKind, now: float) -> str:
    """Return the system that describes the cluster if the requested one does not, or else an empty text."""
    if not nodes.exporter.other_system or kind.placement.get("least_shards", 1) == 1:
        return ""
    selector, system = nodes.exporter.other_system
    return system if _Reader(server).value("count", selected(selector, nodes.where), now) else ""


def survey_of(server: PrometheusServer, nodes: NodeQueries, kind: StoreKind, now: float) -> Survey:
    """Read the history of a cluster, and its figures at the recent peak.

    Raises
    ------
    ValueError
        If the data is partial, too short for a rate, or without requests.
    """
    exporter = nodes.exporter
    now = float(int(now))  # so that the times in a response are exactly those of the query
    coverage = coverage_of(server, nodes, now - MAX_HISTORY, now)
    step = coverage.window(RATE_WINDOW, WANTED_WINDOWS)
    window = f"{step:.0f}s"
    first_time = coverage.first_time(step)
    reader = _Reader(server, step)
    data_query = nodes.of_nodes(nodes.total(exporter.data))
    with Stage("Reading the history"):
        load = reader.series(f"sum({nodes.requests(window)})", first_time, now, step)
        data_aggregate = "max" if kind.has_full_copies else "sum"
        data_start = now - DATA_STEP * ((now - first_time) // DATA_STEP)
        data = reader.series(f"{data_aggregate}({data_query})", data_start, now, DATA_STEP)
    is_recent = load.times > now - RECENT
    recent_rates = load.values[is_recent]
    if not recent_rates.any():
        raise ValueError(f"{exporter.name} has counted no requests recently: a plan needs a cluster under load")
    recent_start = float(load.times[is_recent][0])

    def per_request(query: str) -> float | None:
        values = reader.series(f"sum({query})", recent_start, now, step).values if query else ()
        return float(np.sum(values) / recent_rates.sum()) if len(values) else None

    peak_time = float(load.times[is_recent][recent_rates.argmax()])
    node_count = reader.value("count", nodes.nodes, now) or 1
    node_counts = reader.series(f"count({nodes.nodes})", recent_start, now, step).values
    replica_count = reader.value("count", nodes.replicas, now) or 0
    cores = 1 if kind.placement.get("one_core") else kind.placement.get("max_cores")
    peak = Peak(
        time=peak_time,
        rate=float(recent_rates.max()),
        nodes=round(reader.value("count", nodes.nodes, peak_time) or node_count),
        cpu=reader.value("max", nodes.utilisation(window, cores, is_limited=cores is not None), peak_time),
        iops=reader.value("max", nodes.disk_operations(window), peak_time),
        data=reader.value("max", data_query, peak_time),
        connections=reader.value("max", nodes.total(exporter.connections), peak_time),
    )
    return Survey(
        exporter=exporter,
        window=step,
        load=load,
        data=data,
        peak=peak,
        mean_rate=float(recent_rates.mean()),
        read_fraction=per_request(nodes.or_zero(nodes.reads(window))) if exporter.reads else None,
        object_bytes=per_request(nodes.total(exporter.written_bytes, window)),
        nodes=round(node_count),
        most_nodes=round(node_counts.max(initial=node_count)),
        primaries=round(node_count - replica_count) if exporter.replica else None,
        vcpus=reader.value("min", nodes.vcpus, now),
        max_connections=reader.value("min", nodes.total(exporter.max_connections), now),
    )
