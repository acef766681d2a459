"""The verdict on a whole plan, shortened to the first answer of a notebook."""

import math
from dataclasses import dataclass
from textwrap import fill
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, format_count
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.estimates.estimate_wording import keys_to_state
from ...evaluation.verdict import Verdict
from ...plan import Plan
from ...wording.text import joined, listed
from ..context import LessonContext
from .charts import lowered
lazy from ...evaluation.system_evaluation import SystemEvaluation

BARS_SCALE = 0.85
DIAGRAM_SCALE = 0.62
"""The heights of the charts in an opening, as shares of their usual ones."""

TITLE_WIDTH = 44
"""The characters in a line of the title, which begins to the right of the names of the situations."""


@dataclass(frozen=True, eq=False, repr=False)
class ClusterVerdict(Stated):
    """Whether a cluster passes the capacity check, and the recommended change."""

    evaluation: Evaluation
    subject: str

    @property
    def markdown(self) -> str:
        """The outcome in bold, the change, and the reason."""
        evaluation = self.evaluation
        if not evaluation.holds:
            outcome = "fails"
        elif evaluation.confirmed:
            outcome = "passes"
        else:
            outcome = "is not confirmed to pass"
        headline = f"**{self.subject.capitalize()} {outcome} the capacity check.**"
        return joined(headline, _advice_text(evaluation), _reason_text(evaluation))

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the evaluation."""
        return self.evaluation.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw how much of each limit is used in each situation."""
        ax = self.evaluation.plot(ax) if ax else lowered(self.evaluation.plot(), BARS_SCALE)
        ax.set_title(fill(ax.get_title(), TITLE_WIDTH))
        return ax


@dataclass(frozen=True, eq=False, repr=False)
class SystemVerdict(Stated):
    """The bottleneck of a system, and whether it meets its targets."""

    evaluation: SystemEvaluation
    context: LessonContext

    @property
    def markdown(self) -> str:
        """The bottleneck in bold, the reason for the verdict, and the change. One cluster gets its own verdict."""
        if isinstance(own_plan := self.context.own_plan, Plan):
            return ClusterVerdict(own_plan.evaluate(), "your plan").markdown
        return joined(self._bottleneck_text, _reason_text(self.evaluation), _advice_text(self.evaluation))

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


def _advice_text(evaluation: Verdict[Any]) -> str:
    """Name the recommended change. A pass that is not confirmed calls for a measurement, and not for "no change"."""
    option = evaluation.recommended
    if option is None or (evaluation.holds and not evaluation.confirmed and not option.change):
        return ""
    return f"Recommended: {option}."


def _reason_text(evaluation: Verdict[Any]) -> str:
    """State the largest miss, else the inputs that a pass depends on, and else the headroom."""
    decision = evaluation._decision
    if (miss := decision.largest_miss) is not None:
        return decision.words.failure(miss)
    if decision.unconfirmed:
        keys = listed([f"`{key}`" for key in keys_to_state(decision.unconfirmed)])
        return f"It meets its targets with default values, but may miss them with the real ones. Set {keys}."
    return evaluation._finding
