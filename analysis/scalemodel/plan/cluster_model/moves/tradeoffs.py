"""What a change of a design gives up."""

from ....display import format_bytes
from ...values.text import listed
from ..design.design import Design

LOCAL_DISK_TRADEOFF = "a stopped machine loses the data on its local disks"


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
