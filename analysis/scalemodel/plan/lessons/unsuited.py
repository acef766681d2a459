"""Why a lesson has nothing to teach about a plan to which its question applies."""

import math

from ..questions.answer.result import Result
lazy from ..questions.data_loss import DataLoss
lazy from ..questions.headroom import Headroom


def why_unsuited(answer: Result | None) -> str:
    """Return the reason to teach with the example in place of the plan of this answer, or an empty text."""
    match answer:
        case DataLoss() if answer._analysis.provider_keeps_replicas:
            return "a provider keeps the replicas of your plan"
        case Headroom() if math.isinf(answer.capacity):
            return "no load saturates the nodes of your plan"
    return ""
