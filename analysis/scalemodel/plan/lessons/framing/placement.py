"""How the vnodes of a random ring relate to the store of a plan."""

from ..context import LessonContext
from .base import Framing

RING_SCHEMES = ("cassandra", "ring", "ketama")


def vnodes_framing(context: LessonContext) -> Framing:
    """Say so if the store has no ring, or one for each region."""
    design = context.plan.design
    if design.placing.scheme not in RING_SCHEMES:
        return Framing(what_if="the store of your plan has no ring, so it needs no vnodes")
    return Framing(before="Each region has its own ring." if len(design.regions) > 1 else "", uses_whole_plan=False)
