"""What a change of a design gives up."""

from collections.abc import Iterator

from ....display import format_bytes
from ...values.text import listed
from ..design.design import Design
from ..state.consistency import always_fresh

LOCAL_DISK_TRADEOFF = "a stopped machine loses the data on its local disks"
STALE_READS = "reads may be stale"
LOST_WRITES_TRADEOFF = "a node failure can lose acknowledged writes"
OTHER_WAITS_TRADEOFF = "requests wait for another number of replicas"
FEWER_REPLICAS_TRADEOFF = "the data has fewer replicas"


def machine_tradeoff(current: Design, proposed: Design) -> str:
    """Say what a move from volumes to local disks gives up. Empty for any other change."""
    placing = current.placing
    stores_on_disk = not placing.in_memory and placing.storage is None
    if not stores_on_disk or not current.node.on_volume or proposed.node.machine is None or proposed.node.on_volume:
        return ""
    sizes = {
        "disk": (current.disk, proposed.disk),
        "memory": (current.node.usable_memory, proposed.node.usable_memory),
    }
    reduction_texts = [
        f"{format_bytes(after)} of {resource} (now {format_bytes(before)})"
        for resource, (before, after) in sizes.items()
        if before and after and after < 0.99 * before
    ]
    return (
        f"{LOCAL_DISK_TRADEOFF}, and a node has {listed(reduction_texts)}" if reduction_texts else LOCAL_DISK_TRADEOFF
    )


def lost_guarantees(current: Design, proposed: Design) -> Iterator[str]:
    """Yield what a design loses with another number of replicas. Another consistency states its own trade-off."""
    if proposed.replicas < current.replicas:
        yield FEWER_REPLICAS_TRADEOFF
    if proposed.replicas == current.replicas or changes_consistency(current, proposed):
        return
    if always_fresh(current) and not always_fresh(proposed):
        yield STALE_READS
    if _replicas_per_write(proposed) == 1 < _replicas_per_write(current):
        yield LOST_WRITES_TRADEOFF


def changes_consistency(current: Design, proposed: Design) -> bool:
    """Return whether requests have another consistency level, or reads go to other replicas."""
    return (
        proposed.consistency != current.consistency
        or proposed.placing.reads_from != current.placing.reads_from
        or proposed.placing.fresh != current.placing.fresh
    )


def consistency_tradeoff(proposed: Design) -> str:
    """Say what another consistency gives up."""
    clauses = [] if always_fresh(proposed) else [STALE_READS]
    if _replicas_per_write(proposed) == 1:
        clauses.append(LOST_WRITES_TRADEOFF)
    return ", and ".join(clauses) or OTHER_WAITS_TRADEOFF


def _replicas_per_write(design: Design) -> int:
    """Return how many replicas have a write when it is acknowledged."""
    return sum(design.needed("writes").values()) or design.replicas
