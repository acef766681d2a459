"""What a lesson adds to the answer of a model, which knows nothing of the reader's plan."""

from ....display import Stated
from .base import Framing, LessonContext
from .caches import cache_framing
from .placement import vnodes_framing
lazy from ....placement.vnode_target import VnodeTarget
lazy from ...cache_target import CacheTarget
lazy from ...questions.replicas_and_zones.factors import ReplicationFactors


def framing_of(result: Stated, context: LessonContext) -> Framing:
    """Relate a result to the plan of a lesson, and to the answer for that plan."""
    match result:
        case VnodeTarget():
            return vnodes_framing(context)
        case CacheTarget():
            return cache_framing(result, context)
        case ReplicationFactors(has_latency=False):
            return Framing(unused=("p50", "p99"))
    return Framing()
