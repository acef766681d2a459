"""The first answer on a forecast: for one plan, or for several together."""

from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated
from ...wording.text import counted
from ..context import LessonContext
from .charts import lowered
lazy from ...portfolio.portfolio import Portfolio
lazy from ...questions.forecast import Forecast

FORECAST_SCALE = 0.68
BUDGET_SCALE = 0.8
"""The heights of the charts, as shares of their usual ones."""


def forecast_opening(answer: Forecast, context: LessonContext) -> Stated:
    """Return the opening for all plans of the first cell."""
    portfolio = context.numbers.portfolio
    if portfolio is None:
        return NextOrder(answer, context.subject)
    return NextOrderOfAll(portfolio, has_example=context.own_plan is None)  # otherwise, a notice names any example


@dataclass(frozen=True, eq=False, repr=False)
class NextOrder(Stated):
    """The next order of one plan, and its forecast."""

    forecast: Forecast
    subject: str

    @property
    def markdown(self) -> str:
        """The order in bold."""
        return f"**{self.forecast.decision}.**"

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the forecast."""
        return self.forecast.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the forecast, and the capacity with each order."""
        ax = self.forecast.plot(ax) if ax else lowered(self.forecast.plot(), FORECAST_SCALE)
        ax.set_title(f"Peak load and capacity of {self.subject}")
        return ax


@dataclass(frozen=True, eq=False, repr=False)
class NextOrderOfAll(Stated):
    """The next order among several plans, and their budget. An example is never one of them."""

    portfolio: Portfolio
    has_example: bool

    @property
    def markdown(self) -> str:
        """The order in bold."""
        text = f"**{self.portfolio.decision}.** This answer covers {counted(len(self.portfolio.forecasts), 'plan')}."
        return f"{text} *The sections on a single plan use the example.*" if self.has_example else text

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the orders."""
        return self.portfolio.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the cost of each quarter by plan."""
        return self.portfolio.plot(ax) if ax else lowered(self.portfolio.plot(), BUDGET_SCALE)
