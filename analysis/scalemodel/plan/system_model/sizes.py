"""The sizes of a system: the nodes of its components, and the numbers that nodes do not replace.

In a mapping of sizes, "indexer" has the nodes of that component, and "events.partitions" has the value of that key.
"""

from collections.abc import Mapping
from dataclasses import replace
from operator import attrgetter

from ...services.components import Part, System
from ...services.queue_rules import QueueRules

Sizes = dict[str, int]

MAX_REPLICAS_KEY = "scale.max_replicas"
"""The key that limits the autoscaling of a queue's consumer."""


def sizes_of(system: System) -> Sizes:
    """Return all sizes of a system, in the order of its components."""
    sizes: Sizes = {}
    for name, part in system.parts.items():
        keys = [*part.rules.queue.needed(0.0)] if isinstance(part.rules, QueueRules) else []
        if part.partitions is not None and part.counted != "shards":
            keys.append("partitions")
        if part.scale is not None:
            keys.append(MAX_REPLICAS_KEY)
        sizes |= {f"{name}.{key}": _number(part, key) for key in keys} | {name: part.nodes}
    return sizes


def changed_sizes(original: System, changed: System) -> Sizes:
    """Return the sizes of a changed system that differ from those of the original."""
    before = sizes_of(original)
    return {key: number for key, number in sizes_of(changed).items() if number != before[key]}


def with_sizes(system: System, sizes: Mapping[str, int]) -> System:
    """Return a system with other sizes."""
    parts = dict(system.parts)
    for where, number in sizes.items():
        name, key = split(system, where)
        parts[name] = parts[name].with_nodes(number) if where == name else _with_number(parts[name], key, number)
    return replace(system, parts=parts) if sizes else system


def split(system: System, where: str) -> tuple[str, str]:
    """Return the component and the key of a size."""
    if where in system.parts:
        return where, system.parts[where].counted
    name = max((name for name in system.parts if where.startswith(f"{name}.")), key=len)
    return name, where.removeprefix(f"{name}.")


def present(system: System, where: str) -> int:
    """Return the value of a size."""
    name, key = split(system, where)
    return system.parts[name].nodes if where == name else _number(system.parts[name], key)


def partitions_of(queue: Part) -> str:
    """Return the name of the size for the partitions of a queue. Where it has shards, each is a partition."""
    return queue.name if queue.counted == "shards" else f"{queue.name}.partitions"


def file_key(part: Part, key: str) -> str:
    """Return a key of a component as the plan's file has it: "services.web.nodes"."""
    return f"{part.kind}s.{part.name}.{key}"


def size_text(system: System, where: str, number: int) -> str:
    """Write a new size beside the one that a system has: "8 nodes of web (now 6)"."""
    name, key = split(system, where)
    rules = system.parts[name].rules
    template = rules.queue.advised.get(key) if isinstance(rules, QueueRules) else None
    if key == MAX_REPLICAS_KEY:
        template = "an autoscaling limit of {} nodes for {}"
    return f"{(template or f'{{}} {key} for {{}}').format(f'{number:,}', name)} (now {present(system, where):,})"


def _number(part: Part, key: str) -> int:
    of_queue = isinstance(part.rules, QueueRules) and key != MAX_REPLICAS_KEY
    return int(attrgetter(f"rules.queue.{key}" if of_queue else key)(part))


def _with_number(part: Part, key: str, number: int) -> Part:
    rules = part.rules
    if key == MAX_REPLICAS_KEY and part.scale is not None:
        return replace(part, scale=replace(part.scale, max_replicas=number))
    if isinstance(rules, QueueRules):
        rules = replace(rules, queue=replace(rules.queue, **{key: number}))
    return replace(part, rules=rules, partitions=number if key == "partitions" else part.partitions)


def store_key(key: str) -> str:
    """Return a key of a cluster's plan as the table of a store has it.

    Examples
    --------
    >>> store_key("placement.replicas"), store_key("cache.objects")
    ('replicas', 'cache.objects')
    """
    table, _, rest = key.partition(".")
    return rest if table in ("cluster", "placement", "workload") else key
