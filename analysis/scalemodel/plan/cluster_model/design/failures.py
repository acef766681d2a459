"""The failures of a cluster: the worst node, zone or region, a named one, or several at once."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import TYPE_CHECKING

import numpy as np

from ...._base import check as _check
from ...._base.array_cache import array_cache
from ...._base.arrays import Bools
from ....cluster import Cluster
from ....cluster.failures import OtherTables, worst_with_tables
from ....cluster.tables import Coordinator
from ....errors import InputError
from ....stores import store_of
from ....stores.systems import provider_failover

if TYPE_CHECKING:
    from .design import Design

Lost = str | tuple[str, ...]
"""A failure: the worst "node", "zone" or "region", the name of one, or a tuple of simultaneous failures."""

MAX_CASES = 12
"""The maximum number of combinations of failed nodes, or of milder losses, to evaluate."""


@dataclass(frozen=True)
class Loss:
    """Nodes that are lost together: the worst node, zone or region, or those that have a name."""

    part: str
    named: tuple[int, ...] = ()
    coordinator: Coordinator | None = None  # one that the plan does not describe, and that shares the lost sites

    def of(self, cluster: Cluster) -> Iterator[Bools]:
        """Yield a node mask for each candidate of this failure."""
        if self.named:
            yield np.isin(np.arange(len(cluster.nodes)), self.named)
            return
        if self.part == "node":
            yield from (np.arange(len(cluster.nodes)) == node for node in _worst_nodes(cluster))
            return
        places = cluster.nodes.zone if self.part == "zone" else cluster.nodes.region
        for place in np.unique(places[~cluster.down]):
            yield places == place


def undescribed_coordinator(design: "Design") -> str:
    """Name the separate service that decides failovers, if the plan does not say where it runs."""
    placing = design.placing
    is_known = placing.coordinator is not None or provider_failover(placing.system)
    return "" if is_known else store_of(placing.system).coordinator


def assumed_coordinator(design: "Design", lost: Sequence[str]) -> Coordinator | None:
    """Return a coordinator with a member in each zone of the plan, if several zones or regions fail.

    A single site needs none, because two sites are assumed to have a third.
    """
    if max(lost.count("zone"), lost.count("region")) < 2 or not undescribed_coordinator(design):
        return None
    regions = len(design.held)
    return Coordinator(members=design.zones * regions, zones=design.zones, regions=regions)


def losses(design: "Design", lost: Lost | None) -> tuple[tuple[Loss, ...], bool]:
    """Return what fails first, and whether the worst of the remaining nodes fails as well."""
    parts = (lost,) if isinstance(lost, str) else tuple(lost or ())
    domains = sorted((part for part in parts if part != "node"), key=lambda part: part != "region")
    coordinator = assumed_coordinator(design, domains)
    domain_losses = tuple(
        Loss(part, () if part in ("zone", "region") else _nodes_named(design, part), coordinator) for part in domains
    )
    # A managed service hides the failures of single nodes.
    failed_node_count = 0 if design.placing.hosted or design.placing.partition else parts.count("node")
    return (*domain_losses, *[Loss("node")] * (failed_node_count - 1)), failed_node_count > 0


@array_cache(maxsize=256)
def after_losses(cluster: Cluster, lost: tuple[Loss, ...], others: OtherTables = ()) -> tuple[Cluster, ...]:
    """Return the cluster after the candidates of the failures that are worst for it and the other tables."""
    if lost and lost[0].coordinator is not None:
        cluster = replace(cluster, coordinator=lost[0].coordinator)
    clusters: tuple[Cluster, ...] = (cluster,)
    for loss in lost:
        if loss.part == "node":  # keep all candidates, because the worst depends on which node fails next
            clusters = tuple(current.without(node) for current in clusters for node in loss.of(current))[:MAX_CASES]
        else:
            clusters = tuple(
                survivor for current in clusters for survivor in worst_with_tables(current, loss.of(current), others)
            )
    return clusters


@array_cache(maxsize=256)
def after_milder_losses(cluster: Cluster, lost: tuple[Loss, ...], others: OtherTables = ()) -> tuple[Cluster, ...]:
    """Return the cluster without each zone or region that `after_losses` leaves out, if a single one fails."""
    if len(lost) != 1 or lost[0].part == "node":
        return ()
    worst_masks = [survivor.down for survivor in after_losses(cluster, lost, others)]
    masks = (mask for mask in lost[0].of(cluster) if not any(np.array_equal(mask, down) for down in worst_masks))
    return tuple(map(cluster.without, islice(masks, MAX_CASES)))


def _worst_nodes(cluster: Cluster) -> list[int]:
    """Return a leader and a follower of each region: those that share most keys with the nodes that are down."""
    members = cluster.shards.members
    nodes = np.arange(len(cluster.nodes))
    overlap_with_down_nodes = cluster.on_nodes(cluster.up * cluster.down[members].sum(axis=1, keepdims=True) ** 4.0)
    ranked_nodes = np.lexsort((-cluster.held.round(9), -overlap_with_down_nodes.round(9)))
    kinds = 2 * cluster.nodes.region + np.isin(nodes, cluster.leaders, invert=True)
    worst_by_kind: dict[int, int] = {}
    for node in ranked_nodes[~cluster.down[ranked_nodes]].tolist():
        worst_by_kind.setdefault(int(kinds[node]), node)
    return list(worst_by_kind.values())


def _nodes_named(design: "Design", name: str) -> tuple[int, ...]:
    """Return the nodes of a place, or the node, with this name."""
    topology = design.topology
    zone = design.tables.nodes.zone
    order = np.argsort(zone, kind="stable")  # the topology lists the nodes zone by zone
    for labels in (topology.nodes, *topology.places.values()):
        if name in labels:
            return tuple(int(order[i]) for i, label in enumerate(labels) if label == name)
    valid_names = ["node", "zone", "region", *topology.places.get("region", ()), *topology.places.get("zone", ())]
    raise InputError(f"the failure must be one of {', '.join(dict.fromkeys(valid_names))} (got {_check.quoted(name)})")
