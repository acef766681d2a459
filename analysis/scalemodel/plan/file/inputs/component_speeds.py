"""The speeds that the components of a system state for their machines."""

from collections.abc import Mapping
from typing import Any

from ....services.components import Part, System
from ....services.queue_rules import QueueRules
from ...machines.managed_machines import component_system, known_machine
from ...system_model.store_component import StoreRules
from ..tables.components import COMPONENT_TABLES
from ..tables.names import store_name
from .defaults import fill_in
from .stated_speeds import StatedSpeed, speed_of


def component_speeds(system: System, tables: Mapping[str, Any]) -> dict[str, StatedSpeed]:
    """Return the speed of each component that states one, by its table, such as "services.web"."""
    speeds = {}
    for name, part in system.parts.items():
        kind = COMPONENT_TABLES[part.kind]
        if speed := _speed(part, tables[kind][name]):
            speeds[f"{kind}.{name}"] = speed
    return speeds


def _speed(part: Part, table: Any) -> StatedSpeed | None:
    if isinstance(part.rules, StoreRules):
        return speed_of(part.rules.design)
    # Beside a price, a machine can have any name.
    machine = known_machine(table.get("machine") or "", component_system(table.get("system")))
    if isinstance(part.rules, QueueRules):
        speed = part.rules.queue.stated_speed
        return None if speed is None else StatedSpeed(speed.capacity, machine, speed.vcpu if "vcpu" in table else None)
    max_cores = max_cores_of(table.get("system"))
    if table.get("capacity") is not None:
        return StatedSpeed(part.capacity, machine, max_cores=max_cores)
    if table.get("workers") is not None:
        return StatedSpeed(None, machine)
    # An observed capacity follows its machine by itself.
    observed_cpu = (table.get("observed") or {}).get("cpu")
    return None if observed_cpu is None else StatedSpeed(part.capacity, None, max_cores=max_cores)


def max_cores_of(system: str | None) -> int | None:
    """Return the most cores that the product behind a cache uses."""
    if system is None:
        return None
    placement = fill_in({"system": store_name(system)})[0]["placement"]
    return 1 if placement.get("one_core") else placement.get("max_cores")
