"""The numbers of the lesson on forecasts, for one plan or for all that the first cell names."""

from functools import cached_property

lazy import pandas as pd

from .base import BaseNumbers
lazy from ...forecasting.limit_wording import limit_columns
lazy from ...portfolio.portfolio import Portfolio

COST_HEADINGS = {"cost": "orders", "cost_p50": "median forecast"}


class ForecastNumbers(BaseNumbers):
    """The limits and the budget of a forecast."""

    portfolio: Portfolio | None = None
    """The forecast of the reader's plan and of `others` together. None without `others`."""

    @cached_property
    def resource_limits(self) -> pd.DataFrame:
        """The resources of all plans in the order in which they run out, formatted as in the answer."""
        if self.portfolio is None:
            return pd.DataFrame(self._answer._limit_columns(is_summary=False))
        limits = self.portfolio._analysis.limits
        names = [member.name for member, _ in limits]
        return pd.DataFrame({"plan": names} | limit_columns([(member.outlook, row) for member, row in limits]))

    @cached_property
    def monthly(self) -> pd.DataFrame:
        """The frame of the plan's forecast, by the name of the month. That is "+3" if the plan has no date."""
        frame: pd.DataFrame = self._answer.to_frame()
        names = frame["date"].dt.strftime("%b %Y").fillna(frame["month"])
        return frame.drop(columns="month").set_index(names.rename("month"))

    @cached_property
    def currency(self) -> str:
        """The currency of `spending`, which is the first if the plans have several. It can be empty."""
        if self.portfolio is None:
            return self._answer.options.currency or ""
        return next(iter(self.portfolio.totals["currency"]), "")

    @cached_property
    def spending(self) -> pd.DataFrame:
        """The cost with all orders and with those for the median: by month, or by quarter for several plans."""
        if self.portfolio is None:
            return self.monthly[list(COST_HEADINGS)].rename(columns=COST_HEADINGS)
        budget = self.portfolio.budget
        by_quarter = budget[budget["currency"] == self.currency].groupby("quarter")
        return by_quarter[list(COST_HEADINGS)].sum(min_count=1).rename(columns=COST_HEADINGS)
