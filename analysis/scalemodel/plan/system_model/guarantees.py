"""The guarantees of the components of a system whose replication is known."""

from ...services.components import Part
from ...services.queue_rules import QueueRules
from ...stores.kafka import Kafka
from ..cluster_model.state.guarantees import FRESH, Guarantees, coordinator_survives, guarantees_of
from .store_component import StoreRules


def component_guarantees(part: Part) -> Guarantees | None:
    """Return the guarantees of a store or of a Kafka queue, and None for any other component."""
    if isinstance(part.rules, StoreRules):
        return guarantees_of(part.rules.design)
    if not isinstance(part.rules, QueueRules) or not isinstance(log := part.rules.queue, Kafka):
        return None

    def survived(level: str) -> int:
        return sum(log.replicas_left([level] * count) >= log.least_in_sync for count in range(1, log.replicas))

    def durable_levels(copies: int) -> int:
        return sum(copies > log.replicas - log.replicas_left([level]) for level in ("node", "zone", "region"))

    return Guarantees(
        nodes=survived("node"),
        zones=min(survived("zone"), coordinator_survives(log.zones * log.regions)),
        regions=min(survived("region"), coordinator_survives(log.regions)) if log.regions > 1 else part.regions - 1,
        write_copies=log.replicas,
        min_write_copies=log.least_in_sync,
        durable_levels=durable_levels(log.replicas),
        min_durable_levels=durable_levels(log.least_in_sync),
        freshness=FRESH,
    )
