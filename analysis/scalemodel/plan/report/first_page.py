"""Page 1 of a report: the finding, the recommendation, the options, the costs and the assumptions."""

import math
from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import Any, NamedTuple

from ..cluster_model.state.bill import PART_LABELS
from ..cluster_model.wording.bill_wording import basis_and_exclusions_text
from ..evaluation.decision import Decision
from ..evaluation.display.option_table import figure_columns, tradeoff_text
from ..evaluation.estimates.estimate_wording import estimate_sentence
from ..evaluation.verdict import Verdict
from ..evaluation.verdict_parts import breaches, lasts_text, shows_options
from ..forecasting import step_wording, wording
from ..forecasting.budget import MonthlyBudget
from ..forecasting.chart import draw
from ..forecasting.outlook import Outlook
from ..forecasting.projection import DEFAULT_MONTHS
from ..history import notes as history
from ..history.trend import backtest
from ..wording.note import WARNING_KINDS, Note, as_notes, last_line, of_kind, texts_of
from ..wording.text import counted, joined, listed, money, per_year, sentence
from .actions import Action, recommendation
from .component_sizes import component_columns
from .plan_keys import names_key, without_keys
from .sections import ReportSection

SHEET_LINES = 32
"""Lines of an A4 sheet that are left for texts and table rows, beside the headings, the figures and the chart."""

LINE_CHARACTERS = 100
"""Characters in a printed line, with a wide font."""

MAX_ACTIONS = 7

RECOMMENDED_COST = "Cost with the recommendation"

MIN_ASSUMPTIONS = 2
"""The first assumptions, which describe the plan and its history, take precedence over actions."""


class OptionRow(NamedTuple):
    """An option as its table shows it, with its figures by column."""

    label: str
    tradeoff: str
    recommended: bool
    figures: dict[str, str]


class Summary(NamedTuple):
    """Page 1, except for the actions. `figures` has values by name; three fields are tables by column.

    A `comparison` with alternatives moves the options, the chart and the costs of the plan itself to the next page.
    If it `recommends_alternative`, the orders for the plan itself move there too. `growth` is the assumption that
    names the growth, which stays on the page however full it is.
    """

    finding: str
    recommendation: str
    figures: dict[str, str]
    options: list[OptionRow]
    option_note: str
    steps: dict[str, list[str]]
    left_out: str
    components: dict[str, list[str]]
    costs: dict[str, list[str]]
    cost_note: str
    chart: Any
    chart_caption: str
    assumptions: list[Note]
    last_line: str
    growth: str = ""
    comparison: ReportSection | None = None
    recommends_alternative: bool = False


def summary(answer: Verdict[Any], description: str) -> Summary:
    """Return page 1 of the report of a cluster or of a system."""
    decision = answer._decision
    outlook = answer._decision.outlook
    figures = _cost_figures(decision)
    steps: dict[str, list[str]] = {}
    assumptions = [*as_notes([description]), *answer._caveats.files]
    if outlook is None:
        chart = answer.plot().set(title="")[0].axes  # type: ignore[attr-defined]
        caption = answer._chart_caption
    else:
        figures = _date_figures(outlook) | figures | _yearly_cost_figure(outlook)
        if outlook.steps:
            with_costs = not shows_options(decision)  # which has the same sizes at today's load
            steps = step_wording.shown_step_columns(outlook, step_wording.summary_steps(outlook), with_costs=with_costs)
        assumptions += as_notes(_forecast_assumptions(outlook), "assumed")
        chart = draw(outlook, "", height=3.3)
        caption = "Monthly peak load and planned capacity"
    # Situations are in the table of targets, and risks are among the actions.
    notes = answer._table_notes
    assumptions += of_kind(notes, *WARNING_KINDS)
    return Summary(
        finding=joined(_finding(answer), estimate_sentence(decision.estimates, with_keys=False)),
        recommendation=joined(recommendation(answer), _size_and_cost(decision)),
        figures=figures,
        options=_option_rows(decision),
        option_note=_option_note(decision),
        steps=steps,
        left_out="" if outlook is None else step_wording.left_out(outlook),
        components={} if outlook is None else component_columns(outlook),
        costs=_cost_columns(decision),
        cost_note=_cost_note(decision),
        chart=chart,
        chart_caption=caption,
        assumptions=[note for note in assumptions if not names_key(note.text)],
        last_line=last_line(notes, with_keys=False),
        growth="" if outlook is None else _growth_text(outlook),
    )


def with_comparison(
    page: Summary, answer: Verdict[Any], chosen: Verdict[Any], comparison: ReportSection, advice: str
) -> Summary:
    """Return page 1 with a comparison. `advice` recommends an alternative in place of the planner's change, if any.

    `chosen` is the verdict on that alternative, or else `answer`. The guesses that decide it are among the assumptions.
    """
    estimates = estimate_sentence(chosen._decision.estimates, with_keys=False)
    assumptions = [*page.assumptions[:1], *as_notes([estimates] if estimates else []), *page.assumptions[1:]]
    page = page._replace(finding=_finding(answer), assumptions=assumptions, comparison=comparison)
    if not advice:
        return page
    return page._replace(
        recommendation=advice,
        recommends_alternative=True,
        figures={name: value for name, value in page.figures.items() if not name.startswith(RECOMMENDED_COST)},
        options=[option._replace(recommended=False) for option in page.options],
        costs={"planner's fix" if name == "recommended" else name: cells for name, cells in page.costs.items()},
    )


def _size_and_cost(decision: Decision[Any]) -> str:
    """State the nodes and the cost of the recommended option, and that any orders are steps towards it."""
    option = decision.options.recommended
    if option is None or not option.change:
        return ""
    has_orders = decision.advice_has_dates or bool(decision.outlook and decision.outlook.steps[1:])
    if has_orders and not shows_options(decision):  # the steps then have the only sizes and costs
        return ""
    size = counted(option.nodes, "node") if decision.options.counts_nodes else ""
    facts = [f"has {size}"] if size and not option.label.startswith(size) else []
    if option.cost is not None:
        cost = per_year(option.cost, decision.words.currency)
        facts.append(f"costs {cost}{'' if decision.outlook is None else " at today's load"}")
    if not has_orders:
        return f"That design {listed(facts)}." if facts else ""
    figures = f", which {listed(facts)}" if facts else ""
    if decision.outlook is not None and decision.outlook.fix_of(decision.outlook.steps[-1]).change == option.change:
        return f"The orders are steps to the recommended design ({option.label}){figures}."
    return f"To order only once, choose the recommended design ({option.label}){figures}."


def _finding(answer: Verdict[Any]) -> str:
    """Return the finding. One that names a key is in the appendix, and page 1 has the parts of it that name none."""
    if not names_key(answer._finding):
        return answer._finding
    return (
        joined(*without_keys([*map(sentence, breaches(answer._decision)), lasts_text(answer._decision)]))
        or "The finding is in the appendix."
    )


def _option_rows(decision: Decision[Any]) -> list[OptionRow]:
    if not shows_options(decision):
        return []
    columns = figure_columns(decision.options)
    return [
        OptionRow(
            label=option.label,
            tradeoff=tradeoff_text(option),
            recommended=option.recommended,
            figures={heading: cells[row] for heading, cells in columns.items()},
        )
        for row, option in enumerate(decision.options)
    ]


def _option_note(decision: Decision[Any]) -> str:
    """Explain the columns of the options that are not obvious."""
    options = decision.options
    sentences = ["Headroom is the extra load that an option can take today."]
    if any(option.chance is not None for option in options):
        sentences.append("Chance is the share of hot-key placements that meet the targets.")
    if decision.period(decision.horizon):
        sentences.append(decision.horizon_text(decision.search, decision.horizon))
        sentences.append("Costs are at today's load.")
    return joined(*sentences)


def _cost_figures(decision: Decision[Any]) -> dict[str, str]:
    """Return the cost today. For a plan without a forecast, the cost with the recommendation follows."""
    if decision.cost is None:
        return {}
    currency = decision.words.currency
    remark = " (an estimate)" if decision.bill.has_assumed_price else ""
    figures = {f"Cost today{remark}": per_year(decision.cost, currency)}
    option = decision.options.recommended
    if decision.outlook is None and option is not None and option.change and option.cost is not None:
        figures[f"{RECOMMENDED_COST}{remark}"] = per_year(option.cost, currency)
    return figures


def _cost_columns(decision: Decision[Any]) -> dict[str, list[str]]:
    """Return the yearly cost of each part, today and with the recommended change. Empty if nothing has a price."""
    bills = {"now": decision.bill}
    fix = decision.options.search.recommended
    if fix is not None and fix.change:
        bills["recommended"] = fix.model.bill
    parts = [part for part in PART_LABELS if any(part in bill.parts for bill in bills.values())]
    if not any(bill.total for bill in bills.values()):
        return {}
    currency = decision.words.currency
    columns = {"part": [*(PART_LABELS[part] for part in parts), "total"]}
    for heading, bill in bills.items():
        cells = [money(bill.parts[part], currency) if part in bill.parts else "" for part in parts]
        columns[heading] = [*cells, money(bill.total, currency)]
    return columns


def _cost_note(decision: Decision[Any]) -> str:
    """Write the price basis of the costs, with an assumed price, and what they leave out."""
    fix = decision.options.search.recommended
    bill = decision.bill if fix is None else fix.model.bill
    price = decision.node_price if decision.bill.has_assumed_price else None
    assumption = "" if price is None else f"A node is assumed to cost {per_year(price, decision.words.currency)}."
    return joined(assumption, basis_and_exclusions_text(bill))


def _date_figures(outlook: Outlook) -> dict[str, str]:
    figures = {"Capacity runs out": wording.run_out_date(outlook)}
    if outlook.steps:
        figures["First order"] = f"{step_wording.order_subject(outlook.orders[0])} {outlook.orders[0].order.text}"
    return figures


def _yearly_cost_figure(outlook: Outlook) -> dict[str, str]:
    """Return the cost with the orders. If the median forecast needs less, its cost is the expected one."""
    budget = MonthlyBudget(outlook.table)
    if (bill := budget.bill(DEFAULT_MONTHS)) is None:
        return {}
    cost = wording.cost_text(outlook, bill.total)
    median_bill = budget.bill(DEFAULT_MONTHS, of_median=True)
    if median_bill is not None and (median_cost := wording.cost_text(outlook, median_bill.total)) != cost:
        cost += f" (median forecast: {median_cost})"
    return {"Cost of the next 12 months": cost}


def _growth_text(outlook: Outlook) -> str:
    """Say what the forecast is made from. If that names a key, which page 1 must not, say only how the load grows."""
    basis = wording.basis(outlook)
    return wording.assumed_growth(outlook) if names_key(basis) else basis


def _forecast_assumptions(outlook: Outlook) -> list[str]:
    """Say what the forecast assumes."""
    timeline = outlook.timeline
    calendar = outlook.calendar
    assumptions = [_growth_text(outlook), wording.deciding_spikes(outlook, with_keys=False)]
    if timeline.events:
        demand = outlook.model.demand
        events = [
            f"{name} {calendar.when(calendar.row(seconds))} ({outlook.multiple_of_mean(name):.3g} times the mean)"
            for name, seconds in timeline.events.items()
            if name in demand.events
        ]
        assumptions.append(f"Events: {history.first_few(events)}.")
    revision = wording.revision(outlook)
    order_note = (
        f"{'Firm' if revision else 'The'} orders are enough in {100 * outlook.confidence:g}% of the simulated futures."
    )
    order_notes = [] if outlook.is_certain else [order_note, revision]
    lead_time_note = (
        f"The lead time is {wording.lead_time(outlook)}." if timeline.lead_time else "No lead time is assumed."
    )
    assumptions.append(" ".join(filter(None, [*order_notes, lead_time_note])))
    if timeline.load is not None:
        assumptions += [history.backtest_note(backtest(timeline.load.history)), *history.blind_spots(timeline.load)]
    return assumptions


def fit_to_sheet(page: Summary, actions: Sequence[Action], other_texts: Iterable[str] = ()) -> tuple[Summary, int]:
    """Return page 1 with the assumptions that fit one sheet, and the number of actions that fit."""
    assumptions = texts_of(page.assumptions)
    kept_count = max(MIN_ASSUMPTIONS, assumptions.index(page.growth) + 1 if page.growth in assumptions else 0)
    texts = [
        page.finding,
        page.recommendation,
        page.last_line,
        *other_texts,
        *assumptions[:kept_count],
    ]
    if page.comparison is None:
        texts += [text for option in page.options for text in (option.label, option.tradeoff)]
    else:
        comparison = page.comparison
        texts += [comparison.asks, comparison.decision, *comparison.reasons, *comparison.notes]
        texts += comparison.frame.iloc[:, 0].tolist()
    step_rows = len(page.steps["needed by"]) + 2 if page.steps else 0
    component_rows = len(page.components["component"]) + 2 if page.components else 0
    order_rows = 0 if page.recommends_alternative else step_rows + component_rows
    free_lines = SHEET_LINES - sum(map(_lines, texts)) - order_rows
    action_lines = [_lines(joined(action.text, action.reason)) for action in actions[:MAX_ACTIONS]]
    action_count = max(_count_within(action_lines, free_lines), min(len(actions), 1))
    free_lines -= sum(action_lines[:action_count])
    assumption_lines = list(map(_lines, assumptions[kept_count:]))
    assumption_count = kept_count + _count_within(assumption_lines, free_lines)
    return page._replace(assumptions=page.assumptions[:assumption_count]), action_count


def _lines(text: str) -> int:
    return math.ceil(len(text) / LINE_CHARACTERS)


def _count_within(lines: Iterable[int], max_lines: int) -> int:
    return sum(total <= max_lines for total in accumulate(lines))
