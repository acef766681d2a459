"""The queries of `fit --prometheus`, from the exporter of a store."""

import time
from dataclasses import replace

from ...errors import InputError
from ...measured import CpuFit, PrometheusServer
from ...measured.cpu_regression import fit_cores
from ...measured.cpu_samples import Sources, query_cpu_samples
from ...stores import STORES
from ..file.tables.names import system_name
from .clusters import refuse_several_clusters
from .discovery import coverage_of, find_nodes, no_exporter_text
from .metrics import Metrics
from .node_queries import NodeQueries, queries_for

WANTED_SAMPLES = 30
"""The step shrinks until a short history gives this many samples."""


def fit_store_cpu(server: PrometheusServer, system: str | None, where: str, last: float, step: float) -> CpuFit:
    """Return the CPU costs of the store whose exporter Prometheus scrapes.

    Raises
    ------
    InputError
        If there is no such store, there are several, or the CPU time of its nodes is unknown.
    """
    stop = time.time()
    nodes = _only_store(server, system, Metrics(where=where).where, stop - last, stop)
    exporter = nodes.exporter
    coverage = coverage_of(server, nodes, stop - last, stop)
    refuse_several_clusters(server, nodes, coverage, has_one_primary=False)
    step = coverage.window(step, WANTED_SAMPLES)
    window = f"{step:.0f}s"
    first_time = coverage.first_time(step)
    cpu = nodes.used_cores(window, one_core=bool(exporter.main_thread_cpu))
    if not cpu or not server.query_range(f"count({cpu})", first_time, stop, step):
        raise InputError(
            f"{exporter.name} publishes no CPU time, and no series of node_exporter or cAdvisor has the same host or "
            "pod: give the queries --cpu, --read-rate and --write-rate"
        )
    notes = [f"The samples come from {exporter.name}. {exporter.caveat}".strip()]
    if exporter.reads:
        reads = nodes.or_zero(nodes.total(exporter.node_reads or exporter.reads, window))
        writes = nodes.or_zero(nodes.total(exporter.node_writes or exporter.writes, window))
    else:
        reads = writes = f"{nodes.requests(window)} / 2"
        notes.append("The exporter does not separate reads from writes, so each is taken as half of the requests.")
    if exporter.counts_only_writes:
        notes.append("The cost of a message includes its replication and its consumers, so it is too high for a plan.")
    if not exporter.cpu and not exporter.core_percent:
        notes.append("The CPU time is that of the whole pod or machine.")
    samples, warnings = query_cpu_samples(server, Sources(cpu, reads, writes), stop - first_time, step)
    fit = fit_cores(*samples)
    return replace(fit, notes=(*notes, *fit.notes, *(f"Prometheus warned: {warning}" for warning in warnings)))


def _only_store(server: PrometheusServer, system: str | None, where: str, start: float, stop: float) -> NodeQueries:
    if system is None:
        exporters = dict.fromkeys(exporter for store in STORES.values() for exporter in store.exporters)
        candidates = [NodeQueries(exporter, where) for exporter in exporters]
    else:
        candidates = queries_for(system_name(system), where)
    present_nodes = find_nodes(server, candidates, start, stop)
    if len(present_nodes) == 1:
        return present_nodes[0]
    if present_nodes:
        names = ", ".join(nodes.exporter.name for nodes in present_nodes)
        raise InputError(f"{server.url} has metrics of {names}: choose a store with --system or --where")
    cause = f"{server.url} has no metrics of a known exporter"
    if system is not None:
        cause = no_exporter_text(server, candidates) if candidates else f"no exporter of {system} is known"
    raise InputError(f"{cause}: give the queries --cpu, and --read-rate or --write-rate or both")
