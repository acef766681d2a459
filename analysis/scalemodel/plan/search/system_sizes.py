"""The minimum sizes of variants of a system. A group of components is resized only if a variant affects it."""

from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache

from ...services.components import Part, System
from ..evaluation.system_decision import MAX_SEARCHES
from ..system_model.confirmation import confirm
from ..system_model.model import SystemModel

MAX_CACHED_GROUPS = 1024
"""Most designs of a search share all groups but one, so each is sized once. This assumed limit only bounds memory."""


def cheapest(system: System) -> System | None:
    """Return the cheapest sizes that meet the targets, or the fewest nodes without prices. None if no size does."""
    parts: dict[str, Part] = {}
    for group in SystemModel(system).independent:
        if (sized_parts := _minimal_parts(group.system)) is None:
            return None
        parts |= sized_parts
    return replace(system, parts={name: parts[name] for name in system.parts})


@lru_cache(maxsize=MAX_CACHED_GROUPS)
def _minimal_parts(group: System) -> Mapping[str, Part] | None:
    minimal_group = SystemModel(group).minimal()  # only its parts are kept, as its states are large
    return None if minimal_group is None else minimal_group.system.parts


def fewest_nodes(system: System) -> System | None:
    """Return the fewest nodes that meet the targets, whatever they cost. None if no number does."""
    unpriced_parts = {name: replace(part, price=None) for name, part in system.parts.items()}
    if (sized_system := cheapest(replace(system, parts=unpriced_parts))) is None:
        return None
    priced_parts = {name: replace(part, price=system.parts[name].price) for name, part in sized_system.parts.items()}
    return replace(sized_system, parts=priced_parts)


def corrected(system: System) -> System:
    """Return a system with the corrections under which its fewest nodes pass a simulation."""
    for _ in range(MAX_SEARCHES):
        if (sized_system := fewest_nodes(system)) is None:
            break
        corrections = confirm(SystemModel(sized_system)).corrections
        if corrections == system._corrections:
            break
        system = replace(system, _corrections=corrections)
    return system
