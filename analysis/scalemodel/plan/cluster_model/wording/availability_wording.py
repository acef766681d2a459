"""What makes up the downtime of a cluster, and what its yearly availability leaves out."""

from collections.abc import Iterator

from ...._planner.checks import holds
from ....display import format_share, format_time
from ....units import years
from ...values.note import Note, assumed
from ...values.text import joined, listed
from ..checks.measurements import MeasuredCluster
from ..checks.targets import availability_text
from ..design.clients import client_timeout
from ..design.design import Design, even_tables
from ..state.key_availability import counted_failovers, has_failovers, needs_region_failover, sla_of, worst_quorum_loss
from ..state.state import Model

MIN_TIMEOUT_SHARE = 0.001
"""Share of the requests from which timeouts get a warning."""

MIN_FAILOVER_SHARE = 0.1
"""Share of the downtime from which failovers are named as a cause."""


def downtime_causes(model: Model, target: float) -> Iterator[str]:
    """Say why a cluster misses its availability target."""
    design = model.design
    unavailability = model.yearly_unavailability
    if unavailability is None:
        return
    failover_share = counted_failovers(design, model.workload.read_fraction)
    timed_out = model._with_timeouts(0.0, model.workload.load.mean()) or 0.0
    if timed_out > min(1 - target, unavailability / 2):
        yield f"At the mean load, {timeout_clause(design, timed_out)}."
    elif design.nodes == 1 and _places_nodes(design):
        yield "No replica can take over from the only node."
    elif cause := replica_setting_cause(design):
        yield cause
    elif failover_share >= MIN_FAILOVER_SHARE * unavailability and design.takeover:
        failovers_per_year = failover_share * years / design.takeover  # also those of followers that stall writes
        yield (
            f"Failovers take {format_time(failover_share * years)} per year ({failovers_per_year:g} of "
            f"{format_time(design.takeover)} each), and the target allows {format_time((1 - target) * years)} "
            "of downtime."
        )
    elif needs_region_failover(design, model.workload.read_fraction, target) and not model.clients_can_leave():
        yield "A failed region counts as downtime, because the other regions cannot carry its load."
    elif region := _worst_region(model):
        yield f"Availability is lowest for clients in {region}."


def timeout_clause(design: Design, share: float, requests: str = "requests") -> str:
    """Say that a share of some requests times out."""
    timeout = format_time(client_timeout(design.clients))
    return (
        f"{format_share(share)} of the {requests} fail, because they exceed the timeout of {timeout} (clients.timeout)"
    )


def timeout_warnings(cluster: MeasuredCluster) -> Iterator[str]:
    """Warn of the situation in which the most requests time out, although the plan meets its targets."""
    if not cluster.design.clients or not holds(cluster):
        return
    shares = {
        situation: state.model._with_timeouts(0.0, state.rate, state.lost) or 0.0
        for situation, state in cluster.binding_states
    }
    situation = max(shares, key=shares.__getitem__)
    if shares[situation] >= MIN_TIMEOUT_SHARE:
        requests = joined("requests", situation.when)
        yield f"Warning: {timeout_clause(cluster.design, shares[situation], requests)}."


def replica_setting_cause(design: Design) -> str:
    """Name the setting because of which one failure stops requests despite their replicas; empty if there is none."""
    if design.replicas == 1:
        return ""
    if even_tables(design).promotable == 1:
        return "The provider fails over only to a standby, and an operator must promote a read replica."
    if even_tables(design).writes.least == design.replicas:
        return f"A write needs all {design.replicas} replicas in sync (placement.min_in_sync)."
    if design.placing.ships_after_flush and sum(design.needed("writes").values()) == design.replicas:
        return "Commits wait while a synchronous standby is down, because no other standby can replace it."
    return ""


def downtime_inputs_text(design: Design) -> str:
    """State the downtimes that an availability rests on, and that regions never fail if the plan gives them none."""
    failures = design.risks.failures
    if failures is None:
        return ""
    down = {"node": failures.node, **failures.levels}
    shares = [f"{format_share(share)} for a {level}" for level, share in down.items() if isinstance(share, int | float)]
    return joined(
        f"The assumed downtime is {listed(shares)}." if shares else "",
        "Regions are assumed never to fail (set risks.down.region)." if _ignores_region_failures(design) else "",
    )


def availability_notes(model: Model, target: float | None) -> Iterator[Note]:
    """Say what the availability of a plan with such a target leaves out, and what its provider promises."""
    design = model.design
    if target is None or (unavailability := model.yearly_unavailability) is None:
        return
    if _ignores_region_failures(design):
        yield assumed("regions never fail", "risks.down.region")
    sla = sla_of(design)
    if sla and design.zones == 1 and len(design.regions) <= 1 and _places_nodes(design):
        yield Note(f"The provider's SLA of {availability_text(sla)} applies only to nodes in several zones.", "warning")
    elif sla:
        consequence = ", which is below the target" if sla < target else ""
        yield Note(
            f"The calculated availability is {availability_text(1 - unavailability, target=target)}. "
            f"The provider's SLA promises {availability_text(sla)}{consequence}.",
            "warning" if consequence else "other",
        )
    elif has_failovers(design) and design.takeover is None and design.risks.failovers_per_year:
        text = "Availability excludes failovers, because their duration is unknown. Set placement.takeover."
        yield Note(text, "unchecked", "failovers", "placement.takeover")


def _ignores_region_failures(design: Design) -> bool:
    failures = design.risks.failures
    return len(design.regions) > 1 and failures is not None and "region" not in failures.levels


def _places_nodes(design: Design) -> bool:
    """Return whether the plan chooses the nodes and their zones, and not the provider."""
    return not (design.placing.hosted or design.placing.partition)


def _worst_region(model: Model) -> str:
    """Return the region of the clients with the most downtime, unless it is the first region that has clients."""
    design = model.design
    client = worst_quorum_loss(design, can_leave=model.clients_can_leave()).client
    return design.regions[client] if even_tables(design).clients[:client].any() else ""
