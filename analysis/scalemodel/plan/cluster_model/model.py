"""The planner's model of one cluster: the changes that it proposes, and its minimum size."""

import math
from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import chain
from operator import methodcaller
from typing import Any, Self

from ..._planner.checks import Check, Target, holds, without_cost
from ..._planner.interface import CapacityModel, Change, Knob, LostGuarantee, Remedy, SizeMove
from ..._planner.moves import CONNECTION_SETTINGS, HEDGE, NODES, QUOTA, UNEVEN_ZONES, VOLUME, Move, MoveChoice
from ..._planner.sizing import least_value, turn_back
from ...capacity.nodes_needed import fewest_enough
from ...errors import InputError
from ...workload import Workload
from .checks.measurements import MeasuredCluster
from .checks.placement_chance import chance_of
from .checks.targets import Targets
from .design.connections import CONNECTIONS, POOL
from .design.design import Design, evenly
from .design.machine_choice import adds_undersized_nodes
from .hot_key_screen import without_hopeless
from .moves.caches import cheaper_caches
from .moves.changes import lost_guarantees, size_moves, size_with_guarantees, with_placing
from .moves.connection_remedies import connection_remedies, new_poolers
from .moves.hedges import can_hedge, hedges, read_latency_targets
from .moves.larger_nodes import higher_memory_limit, larger_node_moves, larger_nodes
from .moves.levels import weaker_reads
from .moves.moves import remedies, savings, write_safeguards, zones_for_standbys
from .moves.quota_remedies import (
    exceeds_default_nodes,
    has_raisable_quotas,
    raised_node_quota,
    raised_quotas,
    stated_node_quota,
)
from .moves.relayouts import relayouts
from .moves.sizes import (
    candidate_sizes,
    is_commit_latency,
    likely_size,
    min_valid_size,
    missed_by_distance,
    resized,
    sizes_with_equal_zones,
)
from .moves.timeouts import longer_timeout
from .moves.upgrades import hardware_moves, upgrades
from .state.bill import Bill, bill_of
from .state.connection_load import has_limit
from .state.guarantees import Guarantees, guarantees_of, lost_clauses, write_safety_lost
from .state.index_shards import exact_fits, misfit_rule
from .state.key_availability import needs_region_failover
from .state.rejected_settings import needs_equal_zones
from .state.split_partitions import split_further
from .state.state import Model, state_at_peak

MIN_NODES_SAVED = 0.15
"""Share of the nodes of a fix that zones of different sizes must spare to be mentioned."""

MIN_LATENCY_SAVED = 0.1
"""Share of a latency without load that some remedy must remove. Otherwise the search for remedies ends."""

MAX_UNSPLIT_KEY_LOAD = 0.1
"""Share of a partition's limit above which a provider gives a key its own partition."""


@dataclass(frozen=True, eq=False)
class ClusterModel(MeasuredCluster):
    """A design under a workload, with its targets and the changes that may meet them."""

    @classmethod
    def of(cls, design: Design, workload: Workload, targets: Targets) -> Self:
        """Return the model of a design."""
        return cls(Model(design, workload), targets)

    def having(self, design: Design) -> Self:
        """Return the model with another design."""
        return self if design is self.design else self.of(design, self.workload, self.stated_targets)

    def with_nodes(self, nodes: int) -> Self:
        """Return the model with another number of nodes."""
        return self if nodes == self.design.nodes else self.having(replace(self.design, nodes=nodes))

    @property
    def cost(self) -> float | None:
        """The cost per year, or None if a node has no price."""
        return self.model.cost

    @cached_property
    def bill(self) -> Bill:
        """The cost per year by part."""
        return bill_of(self.model)

    @property
    def bills(self) -> dict[str, Bill]:
        """The bill of each component. A cluster is one component without a name."""
        return {"": self.bill}

    @property
    def hardware_cost(self) -> float | None:
        """The cost per year without traffic, or None if a node has no price."""
        costs = self.model.costs
        return None if costs is None else math.fsum(cost for part, cost in costs.items() if part != "traffic")

    @property
    def node_count(self) -> int:
        """The number of nodes."""
        return self.design.nodes

    @property
    def chance(self) -> float | None:
        """The share of the hot-key placements in which no node is too busy; None where placement plays no part."""
        return chance_of(self.design, self.workload, self.stated_targets)

    @property
    def moves(self) -> list[Move]:
        """The moves that apply to the cluster."""
        inputs = self.design, self.workload, self.stated_targets
        connections = self.design.connections
        connection_moves = [CONNECTION_SETTINGS] if connections.limits_calls or has_limit(self.design) else []
        design_moves = [remedy.move for remedy in chain(remedies(*inputs), savings(*inputs))]
        quota_moves = [QUOTA] if has_raisable_quotas(self.design) else []
        hedge_moves = [HEDGE] if read_latency_targets(self) and can_hedge(self.design) else []
        return [
            NODES,
            *hardware_moves(self.design),
            *larger_node_moves(self.design),
            *([VOLUME] if higher_memory_limit(self.design) else []),
            *connection_moves,
            *design_moves,
            *hedge_moves,
            *quota_moves,
        ]

    @property
    def members(self) -> Mapping[str, CapacityModel]:
        """None: a cluster is a single component."""
        return {}

    def relieved_members(self) -> Sequence[Mapping[str, CapacityModel]]:
        """Return none: a cluster chooses its hardware for its own latency targets."""
        return ()

    def adopted(self, member: str, remedy: Remedy[Any]) -> Remedy[Self]:
        """Return the remedy itself."""
        return remedy

    def designed_like(self, other: Self) -> Self:
        """Return the design of another cluster under this workload. A provider's partitions follow the load."""
        if self.design.splits and replace(other.design, nodes=self.design.nodes) == self.design:
            return self
        return self.having(other.design)

    @property
    def independent(self) -> tuple[Self]:
        """The cluster itself."""
        return (self,)

    def joined(self, parts: Sequence[Self]) -> Self:
        """Return the only part."""
        return parts[0]

    def lower_bound(self) -> Self:
        """Return the cluster itself: the values of its knob start at the lower bound."""
        return self

    def focused(self, missed: Check) -> Self:
        """Return the cluster itself."""
        return self

    def enlarged(self, missed: Check) -> None:
        """Return None: the knob of a cluster tries all its sizes."""

    def knobs(self, missed: Check) -> Iterator[Knob[Self]]:
        """Propose the number of nodes, unless moving replicas or slots between today's nodes is enough.

        Nodes are not added for the sake of a pool or of the connection limit, nor removed for a default quota.
        """
        name = missed.target.metric.name
        if exceeds_default_nodes(self.design):
            return
        if name != POOL and (name != CONNECTIONS or self._growth_relieves(missed.target)):
            yield self.nodes_knob(() if self.relayout_is_enough else None)

    def _growth_relieves(self, target: Target) -> bool:
        """Return whether a target is met with the nodes that the other targets need."""
        other_targets = [other for other in without_cost(self) if other != target]
        nodes = None if holds(self, other_targets) else least_value(self, self.nodes_knob(), other_targets)
        return nodes is not None and holds(self.with_nodes(nodes), [target])

    @property
    def relayout_is_enough(self) -> bool:
        """Whether the nodes of an imported cluster meet the targets in an even layout."""
        return any(holds(self._edited(edit), without_cost(self)) for edit in relayouts(self.design))

    def nodes_knob(self, allowed: Sequence[int] | None = None) -> Knob[Self]:
        """Return the knob for the number of nodes, which must meet all targets alone."""
        set_nodes = type(self).with_nodes
        targets = without_cost(self)
        if self.design.splits:
            return Knob(
                set_nodes, [with_split_partitions(self.design, self.workload, self.stated_targets).nodes], targets
            )
        sizes = candidate_sizes(self, allowed)
        if sizes and needs_region_failover(self.design, self.workload.read_fraction, self.limits.availability):
            min_nodes = fewest_enough(
                sizes, lambda size: self.with_nodes(size).model.clients_can_leave(), self.design.nodes
            )
            sizes = () if min_nodes is None else sizes[sizes.index(min_nodes) :]
        likely = likely_size(self) if sizes else 0.0
        other_targets = [target for target in targets if not is_commit_latency(self, target)]
        if len(other_targets) < len(targets):
            needed_nodes = least_value(self, Knob(set_nodes, sizes, likely=likely), other_targets) or 0
            sizes = sizes[: bisect_right(sizes, max(needed_nodes, self.design.nodes))]
        return Knob(
            set_nodes,
            sizes,
            targets,
            likely,
            current=self.design.nodes,
            exact_fits=exact_fits(self.design) or sizes_with_equal_zones(self.design, sizes),
            is_misfit=misfit_rule(self.design),
        )

    def fewest_nodes(self, allowed: Sequence[int] | None = None) -> int | None:
        """Return the fewest nodes that meet all targets except the cost, or None if no number does."""
        design = self.design
        knob = self.nodes_knob(allowed)
        fewest = least_value(self, knob, _disk_before_load(knob.settles))
        is_between_steps = allowed is None and design.nodes % design.step and design.nodes >= min_valid_size(design)
        if is_between_steps and design.nodes < (fewest or math.inf) and holds(self, knob.settles):
            return design.nodes
        return fewest

    def minimal(self, allowed: Sequence[int] | None = None) -> Self | None:
        """Return the cluster with its fewest nodes, in each region if they differ. None if no number is enough."""
        nodes = self.fewest_nodes(allowed)
        if nodes is None:
            return None
        sized_model = self.with_nodes(nodes)
        targets = _disk_before_load(without_cost(self))
        return sized_model if allowed is not None else turn_back(sized_model, sized_model, targets)

    def spare(self, floor: Self) -> Iterator[Knob[Self]]:
        """Propose fewer nodes for each region, where regions differ. A cluster that grew keeps the nodes it had."""
        design = self.design
        if len(design.nodes_in) < 2 or design.listing or design.placing.is_fully_replicated or design.placing.shards:
            return
        for region, copies in enumerate(design.held.values()):
            min_nodes = sum(floor.design.sizes[region]) if design.nodes > floor.design.nodes else 1
            sizes = range(max(copies, min_nodes), sum(design.sizes[region]))
            yield Knob(partial(type(self)._with_region, region=region), sizes, likely=sizes.stop)

    def _with_region(self, nodes: int, region: int) -> Self:
        design = self.design
        sizes = *design.sizes[:region], evenly(nodes, design.zones), *design.sizes[region + 1 :]
        return self.having(replace(design, nodes=sum(map(sum, sizes)), nodes_in=sizes))

    def remedies(self, missed: Check) -> Iterator[Remedy[Self]]:
        """Propose changes on today's machine, for a cluster that no number of nodes fixes."""
        if exceeds_default_nodes(self.design):
            needed_nodes = self.having(with_placing(self.design, max_cluster_nodes=None)).fewest_nodes()
            return iter([self.remedy_of(stated_node_quota(self.design, needed_nodes or 0))])
        if missed.target.metric.name in (POOL, CONNECTIONS):
            return map(self.remedy_of, connection_remedies(self))
        useful_hedges = hedges(self) if missed.target in read_latency_targets(self) else ()
        design_remedies = [
            *longer_timeout(self),
            *remedies(self.design, self.workload, self.stated_targets, useful_hedges),
        ]
        for check in missed_by_distance(self):
            if not any(self._shortens(check, edit) for edit in design_remedies):
                return iter(())
        edits = chain(raised_quotas(self), connection_remedies(self), larger_nodes(self))
        return map(self.remedy_of, chain(edits, without_hopeless(self, design_remedies)))

    def _shortens(self, missed: Check, edit: Remedy[Design]) -> bool:
        """Return whether an edit meets a latency check, or comes so much closer that it may do so with others."""
        try:
            check = replace(missed, model=self._edited(edit))
        except InputError:  # no such design can exist
            return False
        return not check.missed or check.used < (1 - MIN_LATENCY_SAVED) * missed.used

    def remedy_of(self, edit: Remedy[Design]) -> Remedy[Self]:
        """Return a remedy for a design as one for the model."""
        return edit.applied_by(methodcaller("_edited", edit))

    def _edited(self, edit: Remedy[Design]) -> Self:
        return self.having(edit.apply(self.design))

    def implied_remedies(self, original: Self) -> list[Remedy[Self]]:
        """Propose other zones for the copies that a single node gains, and a quota for more nodes."""
        standbys = zones_for_standbys(original.design, self.design)
        return list(map(self.remedy_of, chain(standbys, raised_node_quota(self))))

    def upgrades(self, choice: MoveChoice, max_cost: float) -> Iterator[Sequence[Remedy[Any]]]:
        """Propose the best machines and volumes of each class. A store that lacks memory first gets what is idle."""
        edit = higher_memory_limit(self.design)
        if edit is None or not choice.allows(edit.move) or holds(self, [self.target("disk")]):
            return upgrades(self, choice, max_cost)
        hardware = chain([()], upgrades(self._edited(edit), choice, max_cost))
        return ([self.remedy_of(edit), *upgrade] for upgrade in hardware)

    def savings(self, resized: Self) -> Iterator[Remedy[Self]]:
        """Propose a hedge, a cache, weaker reads, other settings, fewer shards, a pooler, or uneven zones."""
        if self._is_sized_for_read_latency(resized):
            yield from map(self.remedy_of, chain(hedges(self), weaker_reads(self.design)))
        yield from map(self.remedy_of, cheaper_caches(resized.model))
        for edit in savings(self.design, self.workload, self.stated_targets):
            if "clients.breaker" not in edit.change or self._may_be_sized_for_recovery(resized):
                yield self.remedy_of(edit)
        yield from map(self.remedy_of, new_poolers(self))
        if resized._write_safety_lost(self):  # the new nodes may only avoid timeouts, by acknowledging from nearby
            yield from map(self.remedy_of, longer_timeout(self))
        design = resized.design
        grows_alike = design.placing.scheme == "cassandra" or needs_equal_zones(design.placing.system)
        if design.step > 1 and not design.placing.shards and not grows_alike:
            min_nodes = max(design.nodes - design.step, self.design.nodes) + 1
            sizes = range(min_nodes, math.ceil((1 - MIN_NODES_SAVED) * design.nodes))
            if nodes := next((size for size in sizes if holds(self.with_nodes(size), without_cost(self))), None):
                yield Remedy("zones of different sizes", {}, methodcaller("with_nodes", nodes), move=UNEVEN_ZONES)

    def _is_sized_for_read_latency(self, resized: Self) -> bool:
        """Return whether a grown cluster needs its last nodes for the latency of reads alone."""
        read_targets = read_latency_targets(self)
        fewer_nodes = resized.design.nodes - resized.design.step
        if fewer_nodes < self.design.nodes or holds(self, read_targets):
            return False
        other_targets = [target for target in without_cost(self) if target not in read_targets]
        return holds(resized.with_nodes(fewer_nodes), other_targets)

    def _may_be_sized_for_recovery(self, resized: Self) -> bool:
        """Return False if a cluster that already recovers from an outage has to grow. A breaker cannot spare that."""
        return resized.design.nodes <= self.design.nodes or not holds(self, [self.target("recovery")])

    def size_moves(self, original: Self) -> list[SizeMove]:
        """Describe the nodes, if they differ from those of the original."""
        return size_moves(original.design, self.design)

    @property
    def _guarantees(self) -> dict[str, Guarantees]:
        """The guarantees of each store. A cluster is one store without a name."""
        return {"": guarantees_of(self.design).tolerating(self.demand.tolerated)}

    def _adds_undersized_nodes(self, original: Self) -> bool:
        return adds_undersized_nodes(original.design, self.design)

    def _is_weaker_than(self, original: Self) -> bool:
        return bool(lost_clauses(original._guarantees, self._guarantees))

    def _write_safety_lost(self, original: Self) -> int:
        return write_safety_lost(original._guarantees, self._guarantees)

    def _write_safeguards(self, original: Self) -> list[Remedy[Self]]:
        return list(map(self.remedy_of, write_safeguards(original.design, self.design)))

    def _with_guarantees_of(self, original: Self) -> Self:
        return self.with_nodes(size_with_guarantees(original.design, self.design))

    def lost_guarantees(self, original: Self) -> list[LostGuarantee]:
        """Describe what the cluster loses with another number of replicas than the original's."""
        return [LostGuarantee(clause, clause) for clause in lost_guarantees(original.design, self.design)]

    def resized(self, original: Self) -> Change:
        """Return the plan keys for the nodes, if they differ from those of the original."""
        return resized(original.design, self.design)


def _disk_before_load(targets: Sequence[Target]) -> list[Target]:
    """Order the targets of a search for a size. Full disks rule a size out without its load in each failure."""
    return sorted(targets, key=lambda target: target.metric.name not in ("tolerate", "disk"))


def has_bounded_capacity(model: CapacityModel) -> bool:
    """Return whether the capacity of a cluster, or of a store in a system, is only a lower bound."""
    parts = (model, *model.members.values())
    return any(isinstance(part, ClusterModel) and part.design.node.has_lower_bound for part in parts)


def fewest_nodes(
    design: Design, workload: Workload, targets: Targets, allowed: Sequence[int] | None = None
) -> int | None:
    """Return the fewest nodes with which a design meets all targets except the cost, or None if no number does.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> workload = Workload(100_000, 0.7, Zipf(400_000_000, 0.8))
    >>> fewest_nodes(Design(nodes=6, capacity=15_000, zones=3), workload, Targets(utilisation=0.7))
    24
    """
    return ClusterModel.of(design, workload, targets).fewest_nodes(allowed)


def with_split_partitions(design: Design, workload: Workload, targets: Targets) -> Design:
    """Return a design with as many partitions as a provider makes: a hot key soon has its own."""
    fully_split = split_further(replace(design, splits=True))
    if state_at_peak(Model(fully_split, workload)).loaded.hottest < MAX_UNSPLIT_KEY_LOAD:
        return replace(
            fully_split, nodes=fewest_nodes(replace(design, splits=False), workload, targets) or fully_split.nodes
        )
    return fully_split
