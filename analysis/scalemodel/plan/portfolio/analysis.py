"""The figures of a portfolio: the forecast of each plan until a common month, its orders, and its cost by quarter."""

import datetime
import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, NamedTuple, cast

lazy import pandas as pd

from ..._base import check as _check
from ..._base.progress import steps
from ...errors import InputError, prefixed
from ..base_plan import BasePlan
from ..file.descriptions.plan_names import display_names
from ..file.tables.timeline import MAX_MONTHS
from ..forecasting.budget import COST_PARTS, COSTS
from ..forecasting.limits import ResourceLimit
from ..forecasting.outlook import Outlook, plan_outlook
from ..forecasting.projection import DEFAULT_MONTHS
from ..forecasting.steps import ScaleDown, Step
from ..forecasting.wording import step_row
from ..questions.forecast import Forecast
from .currency import currency_of_plan
from .selection import real_file, store_files

ORDER_COLUMNS = [
    "order_by", "plan", "added", "nodes", "label", "reason", "firm", "overdue", "month", "change", "added_cost",
    "currency",
]  # fmt: skip


class PlanForecast(NamedTuple):
    """One plan of a portfolio. `plan` is as it was given, and `forecast` is for a copy with a date and a growth."""

    name: str
    plan: BasePlan
    forecast: Forecast
    outlook: Outlook
    currency: str


@dataclass(frozen=True, eq=False, repr=False)
class PortfolioAnalysis:
    """Several forecasts, seen from the latest date of a plan. `stores` are left out, because a system has them."""

    members: Sequence[PlanForecast]
    start: datetime.date
    months: int
    stores: Sequence[BasePlan]

    @cached_property
    def steps(self) -> list[tuple[PlanForecast, Step]]:
        """The steps that the plans pay for, by their deadlines. These say whether they are due or past at `start`."""
        entries = []
        for member in self.members:
            calendar = replace(member.outlook.calendar, start=self.start)
            for step in member.forecast._analysis.steps:
                deadline = calendar.deadline(step.month, member.outlook.timeline.lead_time or 0.0)
                entries.append((member, step if isinstance(step, ScaleDown) else step._replace(order=deadline)))
        return sorted(entries, key=lambda entry: entry[1].order.key)

    @cached_property
    def order_rows(self) -> list[dict[str, Any]]:
        """The `steps` for JSON."""
        currencies = dict(zip(self.by_month["plan"], self.by_month["currency"], strict=True))
        rows = []
        for member, step in self.steps:
            row = step_row(member.outlook, step)
            is_overdue = step.order.passed and not isinstance(step, ScaleDown)
            row |= {"plan": member.name, "firm": not row["provisional"], "overdue": is_overdue}
            row["currency"] = currencies[member.name]
            rows.append({name: row[name] for name in ORDER_COLUMNS})
        return rows

    @cached_property
    def limits(self) -> list[tuple[PlanForecast, ResourceLimit]]:
        """The resources of all plans, in the order in which they run out."""
        entries = [(member, row) for member in self.members for row in member.forecast._analysis.limits]
        return sorted(entries, key=lambda entry: _calendar_month(entry[0], entry[1].month))

    @property
    def overdue(self) -> int:
        """The number of orders whose last day is before the latest date of a plan."""
        return sum(row["overdue"] for row in self.order_rows)

    @cached_property
    def by_month(self) -> pd.DataFrame:
        """The months of all plans from `start`. Prices without a currency join the others if those all have one."""
        frame = pd.concat(
            member.forecast.to_frame().tail(self.months).assign(plan=member.name, currency=member.currency)
            for member in self.members
        ).reset_index(drop=True)
        costs = [*COSTS, *COST_PARTS]
        frame[costs] = frame[costs].dropna()  # the median forecast can have a design for longer than the orders do
        if len(currencies := set(frame.dropna(subset=COSTS)["currency"]) - {""}) == 1:
            frame["currency"] = frame["currency"].replace("", currencies.pop())
        return frame.assign(quarter=frame["date"].dt.to_period("Q").dt.strftime("%Y-Q%q"))

    @property
    def budget(self) -> pd.DataFrame:
        """A DataFrame with a row for each calendar quarter and plan.

        The column ``quarter`` is text such as "2027-Q1". ``cost`` is the high cost, and ``cost_p50`` the expected cost.
        They cover the ``months`` of the quarter that are in the budget and have a known cost, and are NaN if there are
        none. ``partial`` says that these are fewer than three. ``currency`` is that of the total which has the row.

        Each cost is the sum of five columns, whose names add ``_nodes``, ``_storage``, ``_io``, ``_traffic`` and
        ``_cache``. ``price_basis`` says whether the nodes are priced as reserved or on demand.
        """
        groups = self.by_month.groupby(["quarter", "plan", "currency"])
        months = groups["cost"].count()
        basis = groups["price_basis"].agg(_joined_basis)
        totals = groups[COSTS].sum(min_count=1).assign(months=months, partial=months < 3)
        return totals.join(groups[COST_PARTS].sum(min_count=1)).assign(price_basis=basis).reset_index()

    @property
    def totals(self) -> pd.DataFrame:
        """A DataFrame with the columns ``cost`` and ``cost_p50`` for all months, and a row for each ``currency``."""
        return self.by_month.groupby("currency")[COSTS].sum(min_count=1).dropna().reset_index()


def _calendar_month(member: PlanForecast, row: int | None) -> float:
    return math.inf if row is None else member.outlook.calendar.first + row


def _joined_basis(months: pd.Series) -> str:
    """Return each kind of price that some months have, once."""
    return ", ".join(dict.fromkeys(basis for text in months.dropna() for basis in text.split(", ")))


def analysis_of(all_plans: Sequence[BasePlan], months: int | None, on_demand: float | None) -> PortfolioAnalysis:
    """Forecast all plans to the same last month. By default, it is the latest that any plan would choose alone."""
    files_of_stores = {file for plan in all_plans for file in store_files(plan)}
    stores = [plan for plan in all_plans if real_file(plan) in files_of_stores]
    plans = [plan for plan in all_plans if real_file(plan) not in files_of_stores]
    if not plans:
        raise InputError("there is no plan to forecast: name some plans, files or folders")
    today = datetime.date.today()
    dates = [plan._timeline.start or today for plan in plans if plan._timeline.start or plan_outlook(plan)]
    start = max(dates, default=today)
    dated_plans = [_with_future(plan, today if plan_outlook(plan) else start) for plan in plans]
    outlooks = [cast(Outlook, plan_outlook(plan)) for plan in dated_plans]
    first = max(outlook.calendar.first for outlook in outlooks)
    if months is None:
        months = max(DEFAULT_MONTHS, *(outlook.calendar.first + outlook.months - first for outlook in outlooks))
    months = _check.whole(months, "months", 1, MAX_MONTHS)
    members = []
    for index, name in enumerate(steps(display_names(plans), "Forecasting")):
        own_months = first + months - outlooks[index].calendar.first
        with prefixed(f"{plans[index].file or name}, forecast from {outlooks[index].calendar.start}: "):
            forecast = cast(Forecast, dated_plans[index]._ask("forecast", months=own_months, on_demand=on_demand))
            _ = forecast.decision, forecast._analysis.rows  # the searches run here, where the progress bar counts them
        currency = currency_of_plan(plans[index], has_usd_list_prices=bool(forecast._outlook.model.currency))
        members.append(PlanForecast(name, plans[index], forecast, outlook=forecast._outlook, currency=currency))
    return PortfolioAnalysis(members=members, start=start, months=months, stores=stores)


def _with_future(plan: BasePlan, default_date: datetime.date) -> BasePlan:
    """Return a plan that has a dated forecast. A growth of 0 keeps the cost of a plan that passes."""
    if plan_outlook(plan) is None:
        plan = plan._varied({"workload.growth": 0})
    return plan if plan._timeline.start else plan._varied({"workload.as_of": default_date})
