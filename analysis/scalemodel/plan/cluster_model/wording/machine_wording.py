"""The sentences about a design's machine: whether the store runs on it, and what limits it."""

from collections.abc import Iterable

from ....display import format_share
from ....stores import store_of
from ....stores.machine_classes import MinMachine
from ....units import GB, MB
from ...machines.catalogue import MachineType
from ...machines.managed_machines import known_machine, offering_of
from ...wording.note import Note
from ...wording.text import joined
from ..design.design import Design
from ..design.machine_choice import objection_to
from ..design.node import Node
from ..state.resources import DISK_BANDWIDTH, DISK_OPERATIONS


def machine_warnings(machine: MachineType | None, system: str, name: str = "") -> list[str]:
    """Warn of a class that the product does not offer, or of a product's class under another store's rules."""
    offering = None if machine is None else offering_of(machine.product)
    if machine is None or offering is None:
        return []
    product = offering.product
    subject = f"Warning: the machine{name and f' of {name}'}, {machine.name},"
    if not machine.offered:
        command = f"`scalemodel machines --system {product.name}`"
        return [f"{subject} is not a known class of {product.title}. {command} lists the classes."]
    store = store_of(system or "custom")
    if store.machine_classes is not None or store.keeps_rules_on_classes:
        return []
    return [
        f"{subject} is a class of {product.title}, but the plan uses the rules of {store.title}. "
        f'Set system = "{offering.system}".'
    ]


def machine_notes(machine: MachineType | None, system: str) -> list[Note]:
    """Say that a machine is burstable, or is not what the vendor advises."""
    if machine is None:
        return []
    notes = []
    if machine.baseline is not None:
        text = (
            f"{machine.name} is burstable. CPU credits compare the mean load with its baseline of "
            f"{format_share(machine.baseline)} per vCPU. Above the baseline, it is throttled or costs extra."
        )
        notes.append(Note(text))
    if machine.offered and (objection := _objection_text(machine, system)):
        notes.append(Note(f"{objection}.", "risk"))
    return notes


def node_price_note(node: Node) -> str:
    """Say that a node has no reserved price, or that its price is unverified. Otherwise return an empty text."""
    if node.machine is None or not node.machine.source or node.price is not None:
        return ""
    machine = node.machine
    offering = offering_of(machine.product)
    lacks_reservation = node.pricing == "reserved" and machine.reserved is None
    notes = []
    if lacks_reservation and offering is not None and offering.classes.reserved is None:
        notes.append(f"{offering.product.title} has no reserved nodes, so {machine.name} is priced on demand.")
    elif lacks_reservation:
        notes.append(f"{machine.name} has no reserved price in the catalogue, so its on-demand price is used.")
    if "on-demand" in machine.unverified:
        notes.append(f"The price of {machine.name} is an unverified estimate from similar classes.")
    elif node.pricing in machine.unverified:
        share = format_share(round(machine.price() / machine.on_demand, 2))
        notes.append(f"The reserved price of {machine.name} is unverified: {share} of on-demand is assumed.")
    return joined(*notes)


def excluded_machine_notes(design: Design, names: Iterable[str]) -> list[str]:
    """Say why a search leaves out machines that the plan names in full, or tries them only because it names them."""
    system = design.placing.system
    notes = []
    for machine in (known_machine(name, design.machine_system) for name in names if name != design.machine):
        if machine is not None and (objection := objection_to(machine, system)):
            outcome = (
                "but searches try it as the plan names it" if objection == "too small" else "so searches leave it out"
            )
            notes.append(f"{_objection_text(machine, system)}, {outcome}.")
    return notes


def _objection_text(machine: MachineType, system: str) -> str:
    objection = objection_to(machine, system)
    if objection is None:
        return ""
    store = store_of(system)
    if objection == "not offered":
        return f"{machine.name} is not a known class of {store_of(machine.product).title}"
    if objection == "burstable":
        return f"{machine.name} is burstable, which is not advised for {store.title}"
    assert store.min_machine is not None
    return f"{machine.name} is below the advised minimum for {store.title} ({minimum_text(store.min_machine)})"


def minimum_text(minimum: MinMachine) -> str:
    """Write the smallest advised machine: "2 vCPU and 8 GB of memory"."""
    cpu = f"{minimum.cores} physical cores" if minimum.cores > 1 else f"{minimum.vcpu} vCPU"
    return f"{cpu} and {minimum.memory / GB:g} GB of memory" if minimum.memory else cpu


def link_cause(design: Design, bottleneck: str) -> str:
    """Say that the machine's link is slower than the volume that the plan states. Otherwise return an empty text."""
    node = design.node
    if node.machine is None or not node.on_volume:
        return ""
    if bottleneck == DISK_OPERATIONS:
        return _slow_link_sentence(node.iops, node.machine.volume_iops, 1.0, "IOPS")
    if bottleneck == DISK_BANDWIDTH:
        return _slow_link_sentence(node.disk_bandwidth, node.machine.volume_bandwidth, MB, "MB/s")
    return ""


def _slow_link_sentence(volume_limit: float | None, link_limit: float | None, unit: float, unit_name: str) -> str:
    if volume_limit is None or link_limit is None or volume_limit <= link_limit:
        return ""
    return (
        f"The limit is the machine's link of {link_limit / unit:,.0f} {unit_name}, "
        f"not the volume of {volume_limit / unit:,.0f} {unit_name}."
    )
