"""The verdict on a whole plan, shortened to the first answer of a notebook."""

import math
from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, format_count
from ...evaluation.cluster_evaluation import Evaluation
from ...plan import Plan
from ...wording.text import joined
from ..framing.base import LessonContext
from .charts import lowered
lazy from ...evaluation.system_evaluation import SystemEvaluation

BARS_SCALE = 0.85
DIAGRAM_SCALE = 0.62
"""The heights of the charts in an opening, as shares of their usual ones."""


@dataclass(frozen=True, eq=False, repr=False)
class ClusterVerdict(Stated):
    """Whether a cluster passes the capacity check, and the recommended change."""

    evaluation: Evaluation
    subject: str

    @property
    def markdown(self) -> str:
        """The outcome in bold, and the change."""
        evaluation = self.evaluation
        outcome = "passes" if evaluation.holds else "fails"
        if evaluation.holds and not evaluation.confirmed:
            outcome = "is not confirmed to pass"
        advice = f"Recommended: {evaluation.recommended}." if evaluation.recommended else ""
        return joined(f"**{self.subject.capitalize()} {outcome} the capacity check.**", advice)

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the evaluation."""
        return self.evaluation.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw how much of each limit is used in each situation."""
        return self.evaluation.plot(ax) if ax else lowered(self.evaluation.plot(), BARS_SCALE)


@dataclass(frozen=True, eq=False, repr=False)
class SystemVerdict(Stated):
    """The bottleneck of a system, and whether it meets its targets."""

    evaluation: SystemEvaluation
    context: LessonContext

    @property
    def markdown(self) -> str:
        """The bottleneck in bold, and the verdict. A reader whose plan is one cluster gets the verdict on that."""
        if isinstance(own_plan := self.context.own_plan, Plan):
            return f"For your plan: {own_plan.evaluate().verdict}"
        return joined(self._bottleneck_text, self.evaluation.verdict)

    @property
    def _bottleneck_text(self) -> str:
        limit = self.context.plan.headroom()
        if not limit.component or not 0 < limit.requests_per_s < math.inf:
            return ""
        rate = format_count(limit.requests_per_s)
        return f"**With all nodes up, {limit.component} saturates first, at {rate} requests/s.**"

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the evaluation."""
        return self.evaluation.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the calls between the components, with their utilisations."""
        return self.evaluation.plot(ax) if ax else lowered(self.evaluation.plot(), DIAGRAM_SCALE)
