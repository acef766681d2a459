"""How the size for a hit ratio relates to the writes and expiries of a plan."""

from ....display import format_share
from ..context import LessonContext
from .base import Framing
lazy from ...cache_target import CacheTarget
lazy from ...questions.cache_size import CacheSize

MIN_HITS_LOST = 0.005
"""A plan that lowers the hit ratio of a log by less needs no sentence."""


def cache_framing(target: CacheTarget, context: LessonContext) -> Framing:
    """Name the source of the hits. A replay knows nothing of the plan's writes and expiries, which can cap them."""
    if target.trace is None:
        return Framing(chart_subject=context.subject)
    unused = () if target.trace.sizes is None else ("object_bytes",)
    framing = Framing(unused=unused, chart_subject="the log", uses_whole_plan=False)
    if context.is_example or not isinstance(context.answer, CacheSize):
        return framing
    best_ratio = context.answer.hit_ratio_with(target.trace.popularity().n)
    if best_ratio >= target.hit_ratio - MIN_HITS_LOST:
        return framing
    best_text = format_share(best_ratio, digits=3)
    return framing._replace(after=f"But the writes and expiries of your plan cap the hits at **{best_text}**.")
