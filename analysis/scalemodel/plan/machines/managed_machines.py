"""The machines that a plan's `system` can name: a managed product's classes, or the machines of the catalogue."""

import fnmatch
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property, lru_cache
from statistics import median

from ..._base import check as _check
from ...errors import InputError
from ...stores import Store, all_stores, find_store, store_of
from ...stores.machine_classes import MAXMEMORY_GIB, MAXMEMORY_SHARE, Family, MachineClasses
from ...stores.systems import sold_as
from ...units import GiB
from ..wording.text import listed
from .catalogue import (
    USABLE_MEMORY,
    MachineType,
    Pricing,
    built_in,
    hardware_of_class,
    machine_type,
    machine_types,
    matching,
)
from .price_list import file_version, machines

_CLASS_NAME = re.compile(r"(?:db|cache|kafka)\.(?P<after>.+)|(?P<before>.+)\.(?:elastic)?search")


def short_name(name: str) -> str:
    """Return the family and size of a class; any other name as it is.

    Examples
    --------
    >>> short_name("db.r6g.large"), short_name("R6G.large.search "), short_name("Standard_D2s_v5")
    ('r6g.large', 'r6g.large', 'Standard_D2s_v5')
    """
    match = _CLASS_NAME.fullmatch(name.strip().lower())
    return name if match is None else match["after"] or match["before"]


@dataclass(frozen=True, eq=False)
class Offering:
    """The machine classes of a managed product, at the prices of one engine."""

    product: Store
    classes: MachineClasses
    engine: str = ""

    @property
    def system(self) -> str:
        """The value of `system` that selects these classes."""
        return f"{self.product.name} {self.engine}".strip()

    @cached_property
    def machines(self) -> Mapping[str, MachineType]:
        """All classes by their names."""
        all_classes = [self._class(family, size) for family in self.classes.families for size in family.sizes]
        return {machine.name: machine for machine in all_classes}

    def class_name(self, name: str) -> str:
        """Return the product's name for a machine, which may have its EC2 name."""
        family_and_size = short_name(name).strip().lower()
        has_own_prefix = family_and_size.count(".") > 1  # express.m7g.large
        return family_and_size if has_own_prefix else self.classes.pattern.format(family_and_size)

    def owns(self, name: str) -> bool:
        """Return whether a name has the form of this product's classes."""
        spelling = name.strip().lower().replace(".elasticsearch", ".search")
        return spelling == self.class_name(name) and (spelling in self.machines or short_name(name) != name)

    def find(self, name: str) -> MachineType | None:
        """Return a machine under the given name, even if the product does not offer it. None if it is unknown."""
        is_class_name = short_name(name) != name
        if is_class_name and not self.owns(name):
            return None
        if machine := self.machines.get(self.class_name(name)):
            return replace(machine, name=name)
        hardware = built_in(name) or hardware_of_class(short_name(name).strip().lower())
        if hardware is None:
            return None
        if hardware.cloud == "aws":
            factor = median(family.factor for family in self.classes.families if family.verified)
            hardware = self._priced(hardware, Family("", (), factor, verified=False))
        return replace(hardware, name=name, product=self.system, offered=False)

    def _class(self, family: Family, size: str) -> MachineType:
        hardware = hardware_of_class(f"{family.hardware or family.name}.{size}")
        assert hardware is not None, f"the catalogue has no machine for {family.name}.{size}"
        if not self.classes.local_disks:
            hardware = hardware.without_local_disks()
        name = self.class_name(f"{family.name}.{size}")
        return replace(self._priced(hardware, family), name=name, product=self.system)

    def _priced(self, hardware: MachineType, family: Family) -> MachineType:
        """Return an EC2 machine with the prices and the memory that it has in the product."""
        classes = self.classes
        engine_factor = (family.engine_factor or classes.engines[self.engine]) if self.engine else 1.0
        on_demand = float(round(hardware.on_demand * family.factor * engine_factor))
        reserved_share = family.reserved or classes.reserved
        unverified: list[Pricing] = [] if family.verified else ["on-demand"]
        if reserved_share and (unverified or not family.reserved):
            unverified.append("reserved")
        return replace(
            hardware,
            memory=_maxmemory(hardware) if classes.maxmemory else hardware.memory,
            on_demand=on_demand,
            reserved=float(round(on_demand * reserved_share)) if reserved_share else None,
            unverified=tuple(unverified),
            has_data_tiering=family.has_data_tiering,
            dated="2025-12",
            source="moto aws-price-watcher",
        )


def _maxmemory(hardware: MachineType) -> float:
    nominal_gib = round(hardware.memory / USABLE_MEMORY / GiB, 1)
    return GiB * (MAXMEMORY_GIB.get(round(nominal_gib)) or MAXMEMORY_SHARE * nominal_gib)


@cache
def offering_of(system: str) -> Offering | None:
    """Return the classes of a system, such as "rds" or "elasticache valkey"; None if it has none."""
    store = sold_as(system)
    classes = store.machine_classes
    return None if classes is None else Offering(store, classes, store.engine_in(system))


def _own_offerings() -> list[Offering]:
    """Return the classes of each product that has some, at the prices of its usual engine."""
    return [offering for name in all_stores() if (offering := offering_of(name))]


def _offering_for(name: str, system: str) -> Offering | None:
    """Return the classes among which a name is looked up: the system's, or those of its managed version."""
    if offering := offering_of(system):
        return offering
    return next((offering for offering in _managed_versions(system) if offering.owns(name)), None)


def _managed_versions(system: str) -> list[Offering]:
    """Return the classes that a machine can belong to where the plan names only the store, or no system at all."""
    if not system:
        return [offering for offering in _own_offerings() if offering.classes.identifies_product]
    store = store_of(system)
    typed_name = f"{store.name} {system}"  # the engine of Percona is its store, and that of Valkey is its title
    products = [
        with_engine(name, typed_name) for name, product in all_stores().items() if store.name in product.manages
    ]
    return [offering for product in products if (offering := offering_of(product))]


def with_engine(system: str, typed_name: str) -> str:
    """Add the engine to a product's name if the user named one that has its own prices or limits.

    Examples
    --------
    >>> with_engine("elasticache", "ElastiCache for Valkey"), with_engine("rds", "RDS PostgreSQL")
    ('elasticache valkey', 'rds')
    """
    store = all_stores().get(system)
    engine = "" if store is None else store.engine_in(typed_name)
    return f"{system} {engine}" if engine else system


def component_system(typed_name: str | None) -> str:
    """Return the system whose machines a cache or a queue can name, given its `system` as the user typed it."""
    if typed_name is None:
        return ""
    store = find_store(typed_name)
    return "custom" if store is None else with_engine(store.name, typed_name)


def without_engine(system: str) -> str:
    """Return the product of a name that `with_engine` returned."""
    store = all_stores().get(system.partition(" ")[0])
    return store.name if store is not None and store.machine_classes is not None else system


def known_machine(name: str, system: str = "") -> MachineType | None:
    """Return a system's machine with its list prices; None if the name is unknown."""
    offering = _offering_for(name, system) if name else None
    return built_in(name) if offering is None else offering.find(name)


def system_machine(name: str, system: str = "", price_list: str = "", key: str = "") -> MachineType:
    """Return the machine that a name means for a system. For a managed product, an EC2 name means its class.

    Raises
    ------
    InputError
        If the name is unknown, or belongs to another product.

    Examples
    --------
    >>> [system_machine(name, "rds").on_demand for name in ("db.r6g.large", "r6g.large")]
    [1971.0, 1971.0]
    """
    machine = known_machine(name, system)
    if price_list:
        listed_name = _name_in_list(name, price_list)
        return replace(machine_type(listed_name, price_list, key, machine), name=name)
    if machine is not None:
        return machine
    description = f"machine {_check.quoted(name)}" + (f" ({key})" if key else "")
    offering = _offering_for(name, system)
    if offering is not None and (offering.owns(name) or short_name(name) == name):
        hint = _check.nearest(offering.class_name(name), offering.machines)
        listing_hint = f"; `scalemodel machines --system {offering.product.name}` lists the classes"
        raise InputError(f"unknown {description} for {offering.product.title}{hint or listing_hint}")
    owning_products = [
        f'"{owner.system}"'
        for owner in _own_offerings()
        if owner.owns(name) and owner.class_name(name) in owner.machines
    ]
    if owning_products:
        other_name = short_name(name) if offering is None else offering.class_name(name)
        advice = f"use {other_name}" if known_machine(other_name, system) else "use another machine"
        raise InputError(
            f"the {description} needs system = {listed(owning_products, 'or')}: change the system, or {advice}"
        )
    return machine_type(name, key=key)


def _name_in_list(name: str, price_list: str) -> str:
    """Return the row of a price list for a machine, which may have the class's name or the EC2 name."""
    listed_machines = machines(price_list)
    if name in listed_machines:
        return name
    return next((listed_name for listed_name in listed_machines if short_name(listed_name) == short_name(name)), name)


def system_machines(system: str = "", price_list: str = "", like: str = "") -> Mapping[str, MachineType]:
    """Return all machines of a system or of its price list. Classes have EC2 names if the name `like` is one."""
    if price_list:
        return _listed_machines(system, price_list, file_version(price_list))
    offering = _offering_for(like, system)
    if offering is None:
        return machine_types()
    if not like or offering.owns(like):
        return offering.machines
    return {short_name(name): replace(machine, name=short_name(name)) for name, machine in offering.machines.items()}


@lru_cache(maxsize=8)
def _listed_machines(system: str, price_list: str, _file_version: tuple[int, ...]) -> Mapping[str, MachineType]:
    return {name: system_machine(name, system, price_list) for name in machines(price_list)}


def matching_machines(
    patterns: Sequence[str], system: str = "", price_list: str = "", like: str = "", cloud: str = ""
) -> tuple[str, ...]:
    """Return the names of a system's machines that match some patterns, which may use class names or EC2 names.

    Raises
    ------
    InputError
        If a pattern matches no machine.

    Examples
    --------
    >>> matching_machines(["r6g.4x*", "db.r5.large"], "aurora")
    ('db.r6g.4xlarge', 'db.r5.large')
    """
    catalogue = system_machines(system, price_list, like)
    if price_list or _offering_for(like, system) is None:
        return matching(patterns, catalogue, cloud)
    names: dict[str, None] = {}
    for pattern in patterns:
        short_pattern = short_name(pattern).strip().lower()
        matches = [name for name in catalogue if fnmatch.fnmatch(short_name(name), short_pattern)]
        other_machines = [] if matches else fnmatch.filter(machine_types(), pattern)
        names |= dict.fromkeys(matches or other_machines or [system_machine(pattern, system).name])
    return tuple(names)
