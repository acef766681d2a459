"""The check that the selected series are those of one cluster, so that two are never added."""

import math
import shlex
from collections.abc import Mapping, Sequence
from itertools import combinations

from ..._io.toml import quoted
from ...errors import InputError
from ...measured.prometheus_server import PrometheusServer
from .discovery import POINTS_PER_SEARCH, Coverage
from .node_queries import SCRAPE_LABELS, NodeQueries
from .selectors import has_label

CLUSTER_LABELS = ("cluster", "namespace", "env", "environment")
"""Labels whose values tell clusters apart, even if their nodes have the same names."""

MAX_LISTED_VALUES = 12

Scrapes = Sequence[Mapping[str, str]]
"""The labels of each scrape of each node."""


def refuse_several_clusters(
    server: PrometheusServer, nodes: NodeQueries, coverage: Coverage, *, has_one_primary: bool
) -> None:
    """Raise an InputError that names the label in which clusters differ, now or earlier in the time range."""
    exporter = nodes.exporter
    stop = coverage.stop

    def labels_of(query: str, start: float = stop, step: float = 1.0) -> Scrapes:
        query = query and f"group without ({', '.join(exporter.own_labels)}) ({query})"
        return [series.labels for series in server.query_range(query, start, stop, step)] if query else []

    def names_of(query: str) -> set[str]:
        return _values(labels_of(query), exporter.node_label)

    step = math.ceil((stop - coverage.start) / POINTS_PER_SEARCH) or 1
    current = labels_of(nodes.selector)
    past = labels_of(f"count_over_time({nodes.selector}[{step}s])", stop - step * POINTS_PER_SEARCH, step)
    members = _values(current, exporter.node_label)
    replica_set = members if len(members - names_of(nodes.replicas)) == 1 else set()
    # The present comes first, because a cluster can inherit an address from another.
    for scrapes in (current, past):
        if label := _cluster_label(scrapes, nodes, replica_set):
            raise InputError(_refusal(nodes, label, [*current, *scrapes], "clusters"))
    if label := _label_within_a_node(current, exporter.node_label, names_of(nodes.namesakes)):
        raise InputError(_refusal(nodes, label, current, f"servers with the same {exporter.node_label}"))
    primaries = names_of(nodes.meeting(exporter.primary)) if has_one_primary else set()
    if len(primaries) > 1:
        label = _label_between_primaries(current, primaries, exporter.node_label)
        raise InputError(_refusal(nodes, label, current, "primaries"))


def refuse_several_regions(server: PrometheusServer, nodes: NodeQueries, time: float) -> None:
    """Raise an InputError if the nodes are in several datacenters, whose replicas the metrics do not show."""
    label = nodes.exporter.region_label
    if not label or has_label(nodes.where, label):
        return
    all_series = server.query_range(f"group by ({label}) ({nodes.selector})", time, time, 1.0)
    regions = sorted(map(quoted, _values([series.labels for series in all_series], label)))
    if len(regions) > 1:
        example = ",".join(filter(None, (nodes.where, f"{label}={regions[0]}")))
        raise InputError(
            f"{nodes.exporter.name} has series of several datacenters, which differ in the label {label} "
            f"({', '.join(regions[:MAX_LISTED_VALUES])}) and each hold their own replicas: choose one with --where "
            f"{shlex.quote(example)}"
        )


def _values(scrapes: Scrapes, label: str) -> set[str]:
    return {labels[label] for labels in scrapes if label in labels}


def _cluster_label(scrapes: Scrapes, nodes: NodeQueries, replica_set: set[str]) -> str:
    """Return a label that tells clusters apart, and that the user has not chosen the values of."""
    exporter = nodes.exporter
    for label in (*exporter.cluster_labels, *CLUSTER_LABELS):
        if len(_values(scrapes, label)) > 1 and not has_label(nodes.where, label):
            return label
    is_named = any(all(label in labels for labels in scrapes) for label in exporter.cluster_labels)
    if is_named or has_label(nodes.where, exporter.node_label):
        return ""
    # Two jobs, or two services of a job, are one cluster if they share a node or a primary.
    groups: dict[tuple[str, str, str], set[str]] = {}
    for labels in scrapes:
        name = labels.get(exporter.node_label, "")
        job = labels.get("job", "")
        for group in (("job", "", job), ("service", job, labels.get("service", ""))):
            groups.setdefault(group, set()).update(replica_set if name in replica_set else {name})
    for first, second in combinations(sorted(groups), 2):
        label = first[0]
        if first[:2] == second[:2] and groups[first].isdisjoint(groups[second]) and not has_label(nodes.where, label):
            return label
    return ""


def _label_within_a_node(scrapes: Scrapes, node_label: str, namesakes: set[str]) -> str:
    """Return a label that tells two servers apart which the queries would take for one node."""
    first_scrapes: dict[tuple[str | None, ...], Mapping[str, str]] = {}
    for labels in scrapes:
        scrape_labels = () if labels.get(node_label) in namesakes else SCRAPE_LABELS
        first = first_scrapes.setdefault(tuple(map(labels.get, (node_label, *scrape_labels))), labels)
        if differences := first.items() ^ labels.items():
            return min(differences)[0]
    return ""


def _label_between_primaries(scrapes: Scrapes, primaries: set[str], node_label: str) -> str:
    """Return a label that differs between the primaries. That with the fewest values also groups their replicas."""
    primary_scrapes = [labels for labels in scrapes if labels.get(node_label) in primaries]
    names = sorted({name for labels in primary_scrapes for name in labels} - {*SCRAPE_LABELS} | {"job", "service"})
    differing_names = [name for name in names if len(_values(primary_scrapes, name)) > 1]
    return min([node_label, *differing_names], key=lambda name: (len(_values(scrapes, name)), name == node_label))


def _refusal(nodes: NodeQueries, label: str, scrapes: Scrapes, noun: str) -> str:
    values = [quoted(value) for value in dict.fromkeys(row.get(label, "") for row in scrapes)]
    values_text = ", ".join(sorted(values)[:MAX_LISTED_VALUES])
    if len(values) > MAX_LISTED_VALUES:
        values_text += f" and {len(values) - MAX_LISTED_VALUES} more"
    example = ",".join(filter(None, (nodes.where, f"{label}={values[0]}")))
    return (
        f"{nodes.exporter.name} has series of several {noun}, which differ in the label {label} ({values_text}): "
        f'choose with --where {shlex.quote(example)}, or with {label}=~"a|b" if one cluster has several values'
    )
