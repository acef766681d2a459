"""The first answers for results that are too long to open a notebook, or that do not know whose plan they judge."""

from ....display import Shown, Stated
from ...evaluation.cluster_evaluation import Evaluation
from ..context import LessonContext
from .forecasts import forecast_opening
from .load_tests import load_test_opening
from .replicas import ChosenDesign
from .verdicts import ClusterVerdict, SystemVerdict
lazy from ....replication.comparison.result import ReplicaComparison
lazy from ...evaluation.system_evaluation import SystemEvaluation
lazy from ...questions.forecast import Forecast
lazy from ...questions.load_tests import LoadTests


def stated(result: Shown, context: LessonContext) -> Stated:
    """Return a result that can open a notebook."""
    match result:
        case Stated():
            return result
        case Evaluation():
            return ClusterVerdict(result, context.subject)
        case SystemEvaluation():
            return SystemVerdict(result, context)
        case Forecast():
            return forecast_opening(result, context)
        case LoadTests():
            return load_test_opening(result, context)
        case ReplicaComparison():
            return ChosenDesign(result)
    raise TypeError(f"a lesson cannot open with a {type(result).__name__}")
