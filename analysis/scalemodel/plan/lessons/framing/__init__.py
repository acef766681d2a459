"""What a lesson adds to the answer of a model, which knows nothing of the reader's plan."""

from ....display import Stated
from ..context import LessonContext
from .base import Framing
from .caches import cache_framing
from .latency import hedge_framing, levels_framing
from .placement import vnodes_framing
from .replicas import design_framing, downtime_framing
lazy from ....placement.vnode_target import VnodeTarget
lazy from ...cache_target import CacheTarget
lazy from ...questions.consistency.idle import IdleLevels
lazy from ...questions.data_loss.causes import LossesByCause
lazy from ...questions.failover.yearly_downtime import DowntimeByFailovers
lazy from ...questions.headroom.utilisation import UtilisationByLoad
lazy from ...questions.leader_placement.medians import LeaderMedians
lazy from ...questions.moving_data.throttles import CopyingByThrottle
lazy from ...questions.quorum_systems.throughput import QuorumThroughput
lazy from ...questions.recovery.planned_outage import PlannedOutage
lazy from ...questions.replicas_and_zones.factors import ReplicationFactors
lazy from ...questions.replicas_and_zones.zones import DowntimeByZones
lazy from ...questions.tail_latency.idle import IdleHedge
lazy from ..openings.forecasts import NextOrder, NextOrderOfAll
lazy from ..openings.load_tests import CapacityForPlan, ThroughputOfTest
lazy from ..openings.replicas import ChosenDesign


def framing_of(result: Stated, context: LessonContext) -> Framing:
    """Relate a result to the plan of a lesson, and to the answer for that plan."""
    match result:
        case DowntimeByFailovers(counts_false_failovers=False):
            return Framing(unused=("pauses", "pause", "disruption"), chart_subject=context.subject)
        case DowntimeByFailovers() | LossesByCause() | PlannedOutage():
            return Framing(chart_subject=context.subject)
        case UtilisationByLoad():
            return Framing(unused=("spike", "duration"), chart_subject=context.subject)
        case NextOrder():
            return Framing(unused=("on_demand",))
        case NextOrderOfAll():
            return Framing(uses_whole_plan=False)
        case CapacityForPlan(is_sample=True):
            return Framing(unused=("tested",))
        case ThroughputOfTest():
            return Framing(unused=("store", "nodes"), uses_whole_plan=False)
        case VnodeTarget():
            return vnodes_framing(context)
        case IdleHedge():
            return hedge_framing(context)
        case IdleLevels():
            return levels_framing(context)
        case CopyingByThrottle() | LeaderMedians():
            has_notice = context.is_example and context.own_plan is not None  # which names the example itself
            return Framing(before="" if has_notice else f"For {context.subject}:")
        case QuorumThroughput():
            return Framing(chart_subject=context.subject)
        case CacheTarget():
            return cache_framing(result, context)
        case ReplicationFactors(has_latency=False):
            return Framing(unused=("p50", "p99"))
        case DowntimeByZones():
            return downtime_framing(context)
        case ChosenDesign():
            return design_framing(context)
    return Framing()
