"""The numbers of replicas and zones that are compared, each as a design with its downtime."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from ....stores.placing import Consistency
from ....workload import Workload
from ...cluster_model.design.design import Design, evenly
from ...cluster_model.moves.layouts import MAX_ZONES, majority_spans_regions
from ...cluster_model.state.key_availability import yearly_unavailability
from ...cluster_model.state.state import Model
from ...values.text import counted, listed

REPLICAS = (1, 3, 5, 7)
REPLICAS_WITH_STANDBYS = (*REPLICAS, 2, 4)
ZONES = (1, 2, 3)
"""The replica and zone counts per region that are compared with the plan."""

MIN_REPLICAS_FOR_MORE_ZONES = 5
"""From this count on, four and five zones are compared too."""

REPLICAS_ACROSS_REGIONS = (3, 5, 7, 9)
"""The totals that are compared where one majority spans the regions."""


@dataclass(frozen=True, eq=False)
class Layout:
    """A number of replicas spread over a number of zones.

    Attributes
    ----------
    replicas, zones : int
        The counts per region. If the regions differ, `replicas` is that of the first region.
    design : Design
    read_fraction : float
        That of the workload. Failovers do not count if no request needs the leader.
    can_leave : bool
        Whether the other regions carry the load of a failed one. The layouts of a table share the plan's value.
    """

    replicas: int
    zones: int
    design: Design = field(repr=False)
    read_fraction: float = field(default=0.0, repr=False)
    can_leave: bool = field(default=False, repr=False)

    @property
    def held(self) -> int | str:
        """Replicas in each region: one number, or "3 + 2"."""
        replica_counts = list(self.design.held.values())
        return " + ".join(map(str, replica_counts)) if len(set(replica_counts)) > 1 else self.replicas

    @cached_property
    def down(self) -> float:
        """The share of time for which a key is unavailable for reads or writes."""
        unavailability = yearly_unavailability(self.design, self.read_fraction, can_leave=self.can_leave)
        assert unavailability is not None
        return unavailability

    def __str__(self) -> str:
        if isinstance(self.held, str):
            return f"{self.held} replicas and {counted(self.zones, 'zone')} per region"
        replicas = counted(self.replicas, "replica")
        zones = counted(self.zones, "zone")
        placing = self.design.placing
        if _has_standbys(self.design) and self.replicas > 1 and len(self.design.held) == 1:
            standbys = (self.design.tables.promotable or self.replicas) - 1
            roles = {
                "standby" if placing.everywhere else "replica": standbys,
                "read replica": self.replicas - 1 - standbys,
            }
            members = listed(["a primary", *(counted(count, role) for role, count in roles.items() if count)])
            replicas = members if placing.everywhere else f"{members} per shard"
        return f"{replicas} and {zones} per region" if len(self.design.held) > 1 else f"{replicas} in {zones}"


def _has_standbys(design: Design) -> bool:
    """Return whether any replica can replace the primary, without a majority."""
    return design.placing.head == "primary" and design.placing.elects != "members"


def _needs_majority(design: Design) -> bool:
    """Return whether a key usually needs most of its replicas, so that an even count gains nothing."""
    return not design.placing.led or design.placing.elects == "members"


def layout_of(design: Design, workload: Workload) -> Layout:
    """Return the layout of a design."""
    can_leave = Model(design, workload).clients_can_leave()
    return Layout(next(iter(design.held.values())), design.zones, design, workload.read_fraction, can_leave)


def layouts_to_compare(design: Design, workload: Workload) -> Iterator[Layout]:
    """Yield the plan's layout, and others whose replicas are spread evenly over the regions."""
    current = layout_of(design, workload)
    yield current
    for total in sorted(_replica_totals(design)):
        counts = evenly(total, len(design.held))
        has_more_zones = counts[0] >= MIN_REPLICAS_FOR_MORE_ZONES and _needs_majority(design)
        for zones in sorted({*(range(1, MAX_ZONES + 1) if has_more_zones else ZONES), current.zones}):
            is_current = (counts, zones) == (tuple(design.held.values()), current.zones)
            is_one_group = design.placing.everywhere or (design.in_groups and counts[0] > counts[-1])
            if not is_current and not (is_one_group and zones > counts[-1]):
                yield replace(current, replicas=counts[0], zones=zones, design=_with_layout(design, total, zones))


def _replica_totals(design: Design) -> set[int]:
    """Return the numbers of replicas to compare, in all regions together."""
    region_count = len(design.held)
    own_count = next(iter(design.held.values()))
    if majority_spans_regions(design):
        totals = {region_count, own_count * region_count, *REPLICAS_ACROSS_REGIONS}
        return {total for total in totals if total >= region_count}
    return {
        count * region_count
        for count in (*(REPLICAS if _needs_majority(design) else REPLICAS_WITH_STANDBYS), own_count)
    }


def _with_layout(design: Design, replicas: int, zones: int) -> Design:
    """Return a design with other replicas and zones, on at least as many nodes."""
    placing = design.placing
    zone_count = len(design.held) * zones
    step = replicas if placing.shards else zone_count
    min_nodes = max(design.nodes, replicas, zone_count, placing.least_shards * replicas)
    nodes = math.ceil((replicas if placing.everywhere else min_nodes) / step) * step
    replicas_per_region = math.ceil(replicas / len(design.held))
    sizes: tuple[tuple[int, ...], ...] = ()
    has_uneven_regions = len(set(map(sum, design.sizes))) > 1
    if has_uneven_regions and not (placing.everywhere or placing.shards):  # each region keeps its node count
        sizes = tuple(evenly(max(sum(region), replicas_per_region, zones), zones) for region in design.sizes)
        nodes = sum(map(sum, sizes))
    keeps_its_nodes = zones == design.zones and min(map(sum, design.sizes)) >= replicas_per_region
    ring = design._listed_ring if keeps_its_nodes else None
    return replace(
        design,
        replicas=replicas,
        zones=zones,
        nodes=nodes,
        placing=placing._for_replicas(replicas),
        consistency=Consistency(
            _level_for(design, design.consistency.reads, replicas),
            _level_for(design, design.consistency.writes, replicas),
        ),
        nodes_in=design.nodes_in if ring else sizes,
        replicas_in=(),
        zone_names=(),
        listing=ring,
    )


def _level_for(design: Design, level: Any, replicas: int) -> Any:
    """Return a level of a design for other replicas. A count that is a majority stays one, unless standbys have it."""
    if not isinstance(level, int):
        return level
    is_majority = 1 < level == design.replicas // 2 + 1 and not _has_standbys(design)
    return "QUORUM" if is_majority else min(level, replicas)
