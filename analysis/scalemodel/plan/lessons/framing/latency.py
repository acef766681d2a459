"""How the latency of idle replicas relates to the reads of a plan."""

from ..context import LessonContext
from .base import Framing


def hedge_framing(context: LessonContext) -> Framing:
    """Add the decision for the reader's plan, which has its load and its failures."""
    if context.is_example:
        return Framing(uses_whole_plan=False)
    return Framing(after=f"For the whole cluster of {context.subject}: {context.answer.decision}.")


def levels_framing(context: LessonContext) -> Framing:
    """Add the decision for the reader's plan. A quorum is a what-if for a plan whose reads wait for one replica."""
    if context.is_example:
        return Framing()
    if sum(context.plan.design.needed("reads").values()) == 1:
        return Framing(what_if="the reads of your plan wait for one replica")
    return Framing(after=f"With those, for {context.subject}: {context.answer.decision}.")
