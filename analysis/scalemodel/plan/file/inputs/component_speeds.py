"""The speeds that the components of a system state for their machines."""

from collections.abc import Mapping
from typing import Any

from ....services.components import Part, System
from ....services.queue_rules import QueueRules
from ...system_model.store_component import StoreRules
from ...values.managed_machines import component_system, known_machine
from ...values.names import store_name
from ..tables.components import COMPONENT_TABLES
from .defaults import fill_in
from .stated_speeds import StatedSpeed, speed_of


def component_speeds(system: System, tables: Mapping[str, Any]) -> dict[str, StatedSpeed]:
    """Return the speed of each component that names a machine, by its table, such as "services.web"."""
    speeds = {}
    for name, part in system.parts.items():
        kind = COMPONENT_TABLES[part.kind]
        if speed := _speed(part, tables[kind][name]):
            speeds[f"{kind}.{name}"] = speed
    return speeds


def _speed(part: Part, table: Any) -> StatedSpeed | None:
    if isinstance(part.rules, StoreRules):
        return speed_of(part.rules.design)
    if table.get("machine") is None:
        return None
    machine = known_machine(table["machine"], component_system(table.get("system")))
    if machine is None:  # beside a price, a machine can have any name
        return None
    if isinstance(part.rules, QueueRules):
        speed = part.rules.queue.stated_speed
        return None if speed is None else StatedSpeed(speed.capacity, machine, speed.vcpu if "vcpu" in table else None)
    if table.get("capacity") is None:
        return None if table.get("workers") is None else StatedSpeed(None, machine)
    return StatedSpeed(part.capacity, machine, max_cores=max_cores_of(table.get("system")))


def max_cores_of(system: str | None) -> int | None:
    """Return the most cores that the product behind a cache uses."""
    if system is None:
        return None
    placement = fill_in({"system": store_name(system)})[0]["placement"]
    return 1 if placement.get("one_core") else placement.get("max_cores")
