"""The first answers for results that are too long to open a notebook, or that do not know whose plan they judge."""

from ....display import Shown, Stated
from ...evaluation.cluster_evaluation import Evaluation
from ..framing.base import LessonContext
from .verdicts import ClusterVerdict, SystemVerdict
lazy from ...evaluation.system_evaluation import SystemEvaluation


def stated(result: Shown, context: LessonContext) -> Stated:
    """Return a result that can open a notebook."""
    match result:
        case Stated():
            return result
        case Evaluation():
            return ClusterVerdict(result, context.subject)
        case SystemEvaluation():
            return SystemVerdict(result, context)
    raise TypeError(f"a lesson cannot open with a {type(result).__name__}")
