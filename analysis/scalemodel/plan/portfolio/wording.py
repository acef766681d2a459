"""A portfolio in words: the next order, the totals with what they lack, and its tables."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import groupby
from operator import itemgetter

lazy import pandas as pd

from ..cluster_model.state.bill import ASSUMED_PRICE, STATED_PRICE, combined
from ..cluster_model.wording.bill_wording import basis_text, unpriced_text
from ..evaluation.estimates.estimate_wording import shortfall_clause, state_clause
from ..file.tables.timeline import MAX_AGE_DAYS
from ..forecasting import step_wording
from ..forecasting.limit_wording import limit_columns
from ..forecasting.outlook import plan_outlook
from ..forecasting.steps import ScaleDown, Step, as_orders
from ..forecasting.wording import assumed_growth, deciding_spikes, growth_caveats, renewals
from ..history.months import month_name, month_of
from ..wording.note import texts_of
from ..wording.text import counted, joined, listed, money
from .analysis import PlanForecast, PortfolioAnalysis
from .selection import store_files

MAX_JOINT_LIMITS = 5
"""The limits that a summary shows, besides the first of each plan."""


def decision(analysis: PortfolioAnalysis) -> str:
    """Name the next order and a second one within a month of it, and count those that are overdue."""
    orders = _orders(analysis)
    if not orders:
        names = [member.name for member in analysis.members if member.outlook.dead_end is not None]
        if names:
            return f"No change was found that helps {listed(names)}"
        names = [member.name for member in analysis.members if member.forecast._analysis.open_facts]
        return f"An order may be needed for {listed(names)}" if names else "No order is needed"
    first_deadline = orders[0][1].order
    named_orders = [(member, step) for member, step in orders[:2] if step.order.is_within_a_month_of(first_deadline)]
    sentences = [
        _next_orders_text(member, [step for _, step in entries])
        for member, entries in groupby(named_orders, key=itemgetter(0))
    ]
    count = {0: "no order is", 1: "1 order is"}.get(analysis.overdue, f"{counted(analysis.overdue, 'order')} are")
    return joined(*sentences, f"As of {analysis.start}, {count} overdue")


def _orders(analysis: PortfolioAnalysis) -> list[tuple[PlanForecast, Step]]:
    """Return the orders of all plans by their deadlines. As in a plan's own forecast, its due steps are one order."""
    orders: list[tuple[PlanForecast, Step]] = []
    for member in analysis.members:
        steps = [step for owner, step in analysis.steps if owner is member and not isinstance(step, ScaleDown)]
        orders += [(member, step) for step in as_orders(steps)]
    return sorted(orders, key=lambda entry: entry[1].order.key)


def _next_orders_text(member: PlanForecast, orders: list[Step]) -> str:
    is_unconfirmed = member.forecast._analysis.decision.is_only_beyond_bound
    condition = ", unless a test with more load confirms its capacity" if is_unconfirmed else ""
    return f"{member.name}: {step_wording.next_orders(member.outlook, orders)}{condition}."


def tables(analysis: PortfolioAnalysis) -> list[pd.DataFrame]:
    """Return the orders, the first limits, and the expected and the high costs, which are one table if equal."""
    orders = pd.DataFrame(
        {
            "order": joined(step.order.text, "(overdue)" if row["overdue"] else ""),
            "plan": member.name,
            "add": f"{step.added:,}" if member.outlook.has_nodes else "",
            "total nodes": f"{step.size.nodes:,}" if member.outlook.has_nodes else "",
            "change to": "" if step_wording.only_adds_nodes(step) else row["label"],
            step_wording.ADDED_COST_LABEL: step_wording.added_cost_text(step, row["currency"]),
            "reason": row["reason"] or "",
            "firm": "yes" if row["firm"] else "no",
        }
        for (member, step), row in zip(analysis.steps, analysis.order_rows, strict=True)
    )
    costs = {"expected cost": _cost_rows(analysis, "cost_p50"), "high cost": _cost_rows(analysis, "cost")}
    if costs["expected cost"] == costs["high cost"]:
        costs = {"cost": costs["high cost"]}
    budgets = (pd.DataFrame(rows, columns=[name, *quarter_labels(analysis), "total"]) for name, rows in costs.items())
    return [
        table for table in (orders.loc[:, orders.ne("").any()], _first_limits(analysis), *budgets) if not table.empty
    ]


def _first_limits(analysis: PortfolioAnalysis) -> pd.DataFrame:
    """Return the resources that run out first, but at least the first of each plan that runs out."""
    entries = [(member, row) for member, row in analysis.limits if row.month is not None]
    shown = [
        (member, row)
        for rank, (member, row) in enumerate(entries)
        if rank < MAX_JOINT_LIMITS or row is member.forecast._analysis.limits[0]
    ]
    columns = limit_columns([(member.outlook, row) for member, row in shown])
    return pd.DataFrame({"runs out": columns.pop("runs out"), "plan": [member.name for member, _ in shown], **columns})


def _cost_rows(analysis: PortfolioAnalysis, column: str) -> list[list[str]]:
    """Return the cells of each plan, and then those of the total of each currency."""
    budget = analysis.budget
    currencies = analysis.totals["currency"].tolist()
    groups = list(budget.groupby("plan"))
    for currency in currencies:
        name = f"total, {currency or 'no currency'}" if len(currencies) > 1 else "total"
        groups.append((name, budget[budget["currency"] == currency]))
    rows = []
    for label, group in groups:
        costs = group.groupby("quarter")[column].sum(min_count=1)
        rows.append(
            [str(label), *(money(cost, group["currency"].iloc[0]) for cost in (*costs, costs.sum(min_count=1)))]
        )
    return rows


def quarter_labels(analysis: PortfolioAnalysis) -> list[str]:
    """Return the name of each quarter, with a star if the budget has only a part of it."""
    month_counts = analysis.by_month.groupby("quarter")["date"].nunique()
    return [f"{quarter}{'*' if count < 3 else ''}" for quarter, count in month_counts.items()]


def totals(analysis: PortfolioAnalysis) -> str:
    """State the cost of all months, for each currency, and which plans it lacks."""
    frame = analysis.by_month
    period = " to ".join(dict.fromkeys(month_name(month_of(date)) for date in frame["date"].iloc[[0, -1]]))
    expected, high = (
        " plus ".join(map(money, analysis.totals[column], analysis.totals["currency"], strict=True)) or "unknown"
        for column in ("cost_p50", "cost")
    )
    amounts = high if expected == high else f"expected to be {expected}, and is {high} with every order"
    names = frame.loc[frame["cost"].isna(), "plan"].unique().tolist()
    return joined(
        f"The cost for {period} is {amounts}.",
        f"This lacks all or part of the cost of {listed(names)}." if names else "",
        "A star marks a partial quarter." if "*" in "".join(quarter_labels(analysis)) else "",
    )


def notes(analysis: PortfolioAnalysis) -> list[str]:
    """Say what the totals lack or rest on, what is doubtful about the inputs, and which plans were added up."""
    system_counts = Counter(file for member in analysis.members for file in sorted(store_files(member.plan)))
    return [
        *_grouped(analysis, partial(_gaps, analysis)),
        *growths(analysis),
        *_grouped(analysis, partial(_assumptions, analysis)),
        *(f"{plan._first_file} is the store of a system, and counts only as a part of it." for plan in analysis.stores),
        *(f"{file.name} counts in each of {count} systems." for file, count in system_counts.items() if count > 1),
        f"Summed: {listed(str(member.plan.file or member.name) for member in analysis.members)}.",
    ]


def growths(analysis: PortfolioAnalysis) -> list[str]:
    """Name the growth that each plan assumes."""
    return _grouped(analysis, lambda member: [_growth(member)])


def _growth(member: PlanForecast) -> str:
    if plan_outlook(member.plan) is None:
        return "No growth is known, so the load and the cost are constant."
    return assumed_growth(member.outlook)


def _grouped(analysis: PortfolioAnalysis, texts_for: Callable[[PlanForecast], Iterable[str]]) -> list[str]:
    """Return each text once, after the names of the plans that have it."""
    names_by_text: dict[str, list[str]] = {}
    for member in analysis.members:
        for text in dict.fromkeys(filter(None, texts_for(member))):
            names_by_text.setdefault(text, []).append(member.name)
    return [f"{listed(names)}: {text}" for text, names in names_by_text.items()]


def missed_targets(member: PlanForecast) -> str:
    """Say that a plan misses a target today, or will miss one despite its orders. Empty if it does neither."""
    outlook = member.outlook
    if outlook.dead_end is not None:
        month = outlook.calendar.name(outlook.dead_end)
        return f"No design meets the targets from {month}, so the cost of these months is unknown."
    if outlook.over_budget is not None:
        return f"The cost exceeds its target {outlook.calendar.when(outlook.over_budget)}."
    decision = member.forecast._analysis.decision
    if outlook.fails_today and decision.is_only_beyond_bound:
        return "Not confirmed: the capacity is only a lower bound. Measure before you order."
    is_missed = outlook.fails_today or not (decision.holds or outlook.steps)
    return "Today's design misses its targets." if is_missed else ""


def _gaps(analysis: PortfolioAnalysis, member: PlanForecast) -> Iterator[str]:
    """Yield the reasons why the orders or the cost of a plan are incomplete, or may not make it pass."""
    verdict = member.forecast._analysis.decision
    if member.outlook.model.cost is None:
        yield "Some nodes have no price, so the cost is unknown."
    yield missed_targets(member)
    if verdict.unconfirmed:
        yield f"The pass is not confirmed ({state_clause(verdict.unconfirmed)})."
    elif risks := member.forecast._risks_of_missed_target:
        yield f"{shortfall_clause(risks)}."
    elif open_facts := member.forecast._analysis.open_facts:
        yield f"An order may be needed ({state_clause(open_facts)})."
    if (start := member.plan._timeline.start) is not None and (analysis.start - start).days > MAX_AGE_DAYS:
        yield f"The load is that of {start}, long before the latest plan's. Update it."


def _assumptions(analysis: PortfolioAnalysis, member: PlanForecast) -> Iterator[str]:
    """Yield what is assumed about the prices and the growth of a plan, and the warnings about its inputs."""
    bill = combined(member.forecast._analysis.budget.bills)
    if bill.has_assumed_price:
        yield "The price of a node is assumed."
    elif bill.total and not member.currency:
        yield f"The prices have no currency, and are added {'apart' if len(analysis.totals) > 1 else 'as they are'}."
    if set(bill.basis) - {ASSUMED_PRICE, STATED_PRICE}:  # the kinds of list prices differ severalfold
        yield basis_text(bill)
    yield renewals(member.outlook, member.forecast._analysis.budget)
    if bill.unpriced:
        yield f"The cost excludes {unpriced_text(bill.unpriced)}."
    if plan_outlook(member.plan) is not None and member.plan._timeline.start is None:
        yield "No date is stated, so the forecast starts today."
    timeline = member.plan._timeline
    yield from (file.text for file in (*timeline.readings, timeline.planned) if file and file.is_assumed)
    yield timeline.pattern_text
    yield from growth_caveats(member.outlook)
    yield from texts_of(member.forecast._analysis.evaluation._caveats.doubts)
    yield deciding_spikes(member.outlook)
