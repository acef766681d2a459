"""The parts of a verdict that follow from its decision alone: some sentences, the usual options and the steps."""

from copy import copy
from typing import Any

from ..._base.terminal import table_text
from ..._io.toml import toml
from ..._planner.checks import Check
from ..forecasting.step_wording import MAX_UNBROKEN_CELL, left_out, shown_step_columns, summary_steps
from ..forecasting.wording import deciding_spikes, short_trend, summary
from ..wording.text import counted, joined, listed
from .decision import Decision
from .display import wording
from .display.check_table import is_plan_wide
from .display.table import COLOURS, MET_MARK, MISSED_MARK, UNCONFIRMED_COLOUR
from .estimates.estimate_wording import advice_remarks
from .options import Options, has_changes

TARGET_NAMES = {"disk": "storage", "tolerate": "fault tolerance"}


def title_colour(decision: Decision[Any]) -> str:
    """Return the colour of the title, which shows whether the plan meets its targets."""
    if decision.unconfirmed or decision.is_only_beyond_bound:
        return UNCONFIRMED_COLOUR
    return COLOURS[MET_MARK if decision.holds else MISSED_MARK]


def breaches(decision: Decision[Any]) -> list[str]:
    """Return a clause for each missed target, with the first situation in which it is missed."""
    shown_checks = decision.shown_checks
    hidden_checks = [check for check in decision.missed if not check.target.subject and check not in shown_checks]
    first_missed: dict[str, Check] = {}
    for check in (*hidden_checks, *shown_checks):
        if check.missed:
            first_missed.setdefault(decision.words.identifier(check.target), check)
    return [decision.words.breach(check) for check in first_missed.values()]


def lasts_text(decision: Decision[Any]) -> str:
    """Say when the plan runs out, and which limit it reaches. Empty if nothing grows, or if it has run out."""
    if decision.outlook is None or not decision.outlook.grows:
        return ""
    limit_is_named = decision.holds and not decision.words.unlimited(decision.limit)
    return summary(decision.outlook, decision.limit if limit_is_named else None)


def also_missed_text(decision: Decision[Any]) -> str:
    """Name the storage limits that are missed besides the largest miss. They can decide the size of the fix."""
    missed_limits = [
        f"{decision.words.target(check.target)} (now {decision.words.value(check)})"
        for check in decision.missed
        if check.target.metric.name == "disk" and check is not decision.largest_miss and check.met is not None
    ]
    return f"Also missed: {', '.join(missed_limits[: wording.MAX_NAMES_LISTED])}." if missed_limits else ""


def clients_text(decision: Decision[Any]) -> str:
    """Name `workload.regions`, if a latency is missed only for clients that the plan does not state."""
    if not decision.standby_shares:
        return ""
    return (
        "Every region is assumed to have clients. If one has none, as a standby region, first set "
        f"workload.regions = {toml(decision.standby_shares)}."
    )


def healthy_miss_text(decision: Decision[Any]) -> str:
    """Say that the plan also fails with all nodes up, if its largest miss is during a failure."""
    if decision.largest_miss is None or not decision.largest_miss.situation.lost:
        return ""
    metrics = [(check.target.metric, check.situation) for check in decision.missed]
    situations = [situation for metric, situation in metrics if metric.per_situation and not metric.yearly]
    healthy = [situation for situation in situations if not (situation.lost or situation.cold or situation.event)]
    mildest = min(healthy, key=lambda situation: situation.load, default=None)
    return "" if mildest is None else joined("It also fails", mildest.when, "with all nodes up.")


def until_event_text(decision: Decision[Any]) -> str:
    """Say how long the plan is enough, if it fails only at an event that has a date."""
    outlook = decision.outlook
    if outlook is None or outlook.fails_today or (month := outlook.runs_out()) is None:
        return ""
    return f"Today's load meets all targets, and a change is needed {outlook.calendar.when(month)}."


def past_spikes_text(decision: Decision[Any]) -> str:
    """Name the past spikes that decide the advice. They play no part in a fix that is sized only for today."""
    if decision.outlook is None or not (decision.horizon or decision.schedule):
        return ""
    return deciding_spikes(decision.outlook, decision.horizon)


def lower_bound_text(decision: Decision[Any]) -> str:
    """Say that the advice is sized for a lower bound of the capacity, if a faster node needs less."""
    if not decision.rests_on_lower_bound or not (decision.missed or decision.search.fix):
        return ""
    return (
        "Measure before you order: any change below is sized for a lower bound of the capacity, and may not be needed."
    )


def summary_text(decision: Decision[Any], *, uses_medians: bool) -> str:
    """Write the last line: the outcome, the number of situations that decide it, and the remarks that need a search."""
    if decision.is_only_beyond_bound:
        return f"NOT CONFIRMED: with the lower bound, {'; '.join(_outcome_clauses(decision))}."
    if decision.holds or decision.missed:
        clauses = _outcome_clauses(decision)
        condition = "with the median inputs, " if uses_medians and decision.missed else ""
    else:
        clauses = ["the lead time is missed" if decision.lead_time_breach else "too few scenarios meet the targets"]
        condition = "with a short history, " if decision.outlook and short_trend(decision.outlook) else ""
    clauses += advice_remarks(decision.estimates)
    if decision.unconfirmed:
        return f"NOT CONFIRMED: with the assumed values, {'; '.join(clauses)}."
    return f"{'PASS' if decision.holds else 'FAIL'}: {condition}{'; '.join(clauses)}."


def _missed_clause(metrics: list[str]) -> str:
    """Name the missed targets of the whole plan, such as its disks and its cost."""
    if metrics == ["quota"]:
        return "a vendor's limit is exceeded"
    names = listed([TARGET_NAMES.get(name, name.replace("_", " ")) for name in metrics])
    return f"the {names} {'target is' if len(metrics) == 1 else 'targets are'} missed"


def _outcome_clauses(decision: Decision[Any]) -> list[str]:
    """Name the missed targets of the whole plan, and count the situations that miss one or have failing requests."""
    missed = decision.missed
    situation_count = len({check.situation for check in missed if not is_plan_wide(check)})
    metrics = list(dict.fromkeys(check.target.metric.name for check in missed if is_plan_wide(check)))
    binding_count = sum(situation.binding for situation in decision.planned.demand.situations)
    total = counted(binding_count, "situation")
    clauses = [_missed_clause(metrics)] if metrics else []
    if situation_count == binding_count == 1:
        clauses.append("the only situation misses a target")
    elif situation_count:
        clauses.append(f"{situation_count:,} of {total} {'misses' if situation_count == 1 else 'miss'} a target")
    elif not missed:
        clauses.append(f"{'targets met' if decision.has_targets else 'load served'} in {total}")
    if decision.uncovered:
        follows_count = situation_count or not missed
        noun = "other situation" if follows_count else "situation"
        clauses.append(f"requests fail in {counted(len(decision.uncovered), noun)}")
    return clauses


def usual_options(all_options: Options) -> Options:
    """Return the options of the short answer, which has a move to local disks only if that is recommended."""
    options = copy(all_options)
    fixes = options.search.options
    shown_rows = [row for row, fix in enumerate(fixes) if not row or not wording.moves_to_local_disks(fix)]
    if len(shown_rows) < len(fixes):
        options[:] = [options[row] for row in shown_rows]
        shown_search = options.search._replace(options=tuple(fixes[row] for row in shown_rows))
        full_text, shown_text = map(wording.cheaper_option_text, (options.search, shown_search))
        options.notes = list(filter(None, (shown_text if note == full_text else note for note in options.notes)))
    return options


def shows_options(decision: Decision[Any]) -> bool:
    """Return whether an answer has the table of options. A plan that passes needs its dated steps, and none today."""
    return not (decision.holds and decision.advice_has_dates) and has_changes(decision.options)


def step_lines(decision: Decision[Any], *, with_costs: bool) -> list[str]:
    """Return the table of dated steps and the note on those left out. Empty without such steps.

    A table of options has the same sizes at today's load, so the steps beside it show only what they add.
    """
    if (outlook := decision.schedule) is None:
        return []
    columns = shown_step_columns(outlook, summary_steps(outlook), with_costs=with_costs)
    table = table_text(columns.items(), MAX_UNBROKEN_CELL)
    return [table, *filter(None, [left_out(outlook)])]
