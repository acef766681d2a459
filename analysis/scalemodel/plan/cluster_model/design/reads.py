"""The replicas that a read of a design asks, at once and as a hedge."""

from ....cluster.hedged_reads import ReadHedge
from ....stores.systems import reads_ask_all
from .design import Design


def replicas_read(design: Design) -> int:
    """Return the number of replicas that a read asks."""
    needed = design.needed("reads")
    if reads_ask_all(design.placing):
        return sum(design.held.get(place, design.replicas) for place in needed)
    return sum(needed.values())


def read_hedge(design: Design, granted: float = 1.0) -> ReadHedge | None:
    """Return the clients' hedge, of which a budget grants a share. A read that asks all replicas has none."""
    return None if design.clients is None or reads_ask_all(design.placing) else design.clients._hedge(granted)
