"""The sentences of a verdict, for any kind of plan. A model supplies only the clauses that are about itself."""

import math
from collections.abc import Container, Sequence
from dataclasses import replace
from typing import Any, Protocol

from ...._io.toml import context_lines, toml
from ...._planner.checks import Check, Target
from ...._planner.fix import Attempt, Fix, Search
from ...._planner.headroom import LoadLimit
from ...._planner.interface import CapacityModel, Change
from ...._planner.moves import REVERSIBLE_MOVES
from ...._planner.situations import Situation
from ...._values.quantity import quantity
from ....display import format_bytes
from ...cluster_model.moves.changes import LOCAL_DISK_TRADEOFF
from ...cluster_model.moves.moves import volume_text
from ...cluster_model.state.bill import ASSUMED_PRICE, STATED_PRICE, Bill, BilledModel
from ...cluster_model.wording.bill_wording import unpriced_text, with_caveats
from ...wording.shape import Detail, paragraph
from ...wording.text import joined, listed, money, per_year
from ...wording.tradeoffs import tradeoffs

MIN_HEADROOM_SHOWN = 0.01

MAX_NAMES_LISTED = 4

MAX_NODE_SHARE_ITEMISED = 0.5
"""A cost is itemised if the nodes account for less than this share of it."""

MIN_SHARE_ITEMISED = 0.05

MIN_TRAFFIC_SHARE_NAMED = 0.5
"""Share of the cost above which the table of options names the traffic, which no hardware changes."""

COST_LABELS = {"io": "I/O", "traffic": "network traffic", "cache": "the cache"}

DISRUPTION_NOUNS = {"migrate": "migration", "redesign": "redesign"}

NO_CHANGE = "No change needed."


class Wording(Protocol):
    """The clauses and sentences that a model says about itself."""

    def situation(self, situation: Situation) -> str:
        """Write the heading of a situation."""

    def target(self, target: Target) -> str:
        """Write a target. Targets with the same text share a line of the table."""

    def identifier(self, target: Target) -> str:
        """Return the name of a target in JSON."""

    def value(self, check: Check) -> str:
        """Write the measured value of a check."""

    def breach(self, check: Check) -> str:
        """Say in a clause what is the case where a check is missed."""

    def way_to_raise(self, check: Check) -> str:
        """Say how the quota that a check exceeds is raised. Empty for a fixed limit, and for any other target."""

    def failure(self, check: Check) -> str:
        """Write the sentences that say how a check is missed, and why."""

    def reached(self, limit: LoadLimit) -> str:
        """Say in a clause what happens at a limit."""

    def limiting(self, limit: LoadLimit) -> str:
        """Name the metric that reaches its limit first."""

    def unlimited(self, limit: LoadLimit) -> str:
        """Write the sentence that replaces the headroom where a number would mislead, or an empty text."""

    def dropped(self, situation: Situation) -> str:
        """Say in a clause why requests fail in a situation."""

    def sizes(self, fixed: Any) -> str:
        """Write how the sizes of a changed model differ from today's, or an empty text."""

    def about(self, fixed: Any) -> str:
        """Write a sentence about a surprising size, or an empty text."""

    @property
    def currency(self) -> str:
        """The currency of the costs, if it is known."""

    def about_nodes(self, failure: Check, fixed: Any) -> str:
        """Say why nodes alone do not fix a failure, given the recommended design. Empty if they do."""

    def way_out(self, attempt: Attempt[Any] | None) -> str:
        """Say what is left to do where there is no fix."""

    @property
    def risks(self) -> list[str]:
        """Sentences about risks that no target covers."""


def headroom_text(words: Wording, limit: LoadLimit, data_factor: float = math.inf) -> str:
    """Say how much more load a plan can take, and which target it misses then.

    `data_factor` is the multiple of today's data at which the plan runs out, if growth reaches that first.
    """
    if replacement := words.unlimited(limit):
        return replacement
    extra_load = limit.factor - 1
    multiple = f"{limit.factor:.1f}" if round(limit.factor, 1) < 10 else f"{limit.factor:,.0f}"
    headroom = f"{extra_load:.0%}" if extra_load < 1 else f"up to {multiple} times the current load"
    if extra_load < MIN_HEADROOM_SHOWN:
        headroom = f"less than {MIN_HEADROOM_SHOWN:.0%}"
    is_data_tighter = round(data_factor, 2) < round(limit.factor, 2) - MIN_HEADROOM_SHOWN
    data_clause = f", but the data can grow by only {data_factor - 1:.0%}" if is_data_tighter else ""
    when = "" if limit.target.metric.name == "recovery" else limit.situation.when  # its name includes the load
    return f"Headroom: {headroom} (limit: {joined(words.limiting(limit), when)}){data_clause}."


def failure_text(words: Wording, failure: Check, search: Search[Any]) -> str:
    """Say which check fails and why, and why nodes do not help if they do not."""
    changes = filter(None, (search.fix or search.over_budget, *search.alternatives))
    nodes_help = failure.met is None or any(change.only_resizes for change in changes)
    fixed = search.recommended and search.recommended.model
    return joined(words.failure(failure), "" if nodes_help else words.about_nodes(failure, fixed))


def fix_paragraphs(words: Wording, model: CapacityModel, search: Search[Any], head: str = "") -> list[str]:
    """Write the recommended change with its cost and its trade-offs, or say why there is none."""
    fix = search.recommended or search.fix
    if fix is not None:
        return [joined(change_text(words, head or "Fix", fix, model.cost), left_out_text(search))]
    if search.over_budget is None:
        return [words.way_out(search.attempt)]
    return [over_budget_text(words, search.over_budget)]


def horizon_text(search: Search[Any], period: str, basis: str = "") -> str:
    """Say for which period of growth the options are sized, or that none lasts so long. Empty without growth."""
    if not period or not search.options:
        return ""
    if search.lasts_horizon:
        return f"Sized for {period} of growth{basis and f', {basis}'}."
    scope = "within the cost target " if search.over_budget else ""
    return f"No change {scope}lasts for {period} of growth. This one lasts longest."


def left_out_text(search: Search[Any]) -> str:
    """Say which optional parts of a search reached its limit of designs. Empty for a complete search."""
    if not search.left_out:
        return ""
    parts = listed(search.left_out)
    return f"The search reached its limit, and left out some {parts}. `scalemodel optimize` tries all."


def moves_to_local_disks(fix: Fix[Any]) -> bool:
    """Return whether a change moves data from volumes to local disks."""
    return any(LOCAL_DISK_TRADEOFF in remedy.tradeoff for remedy in fix.remedies)


def cheaper_option_text(search: Search[Any]) -> str:
    """Name the cheapest more disruptive option, if it costs under half as much as the recommended one."""
    recommended, *others = search.options
    max_cost = (recommended.model.cost or 0.0) / 2
    bargains = [
        option
        for option in others
        if option.disruption in DISRUPTION_NOUNS
        and option.disruption != recommended.disruption
        and (option.model.cost or math.inf) < max_cost
    ]
    if not bargains:
        return ""
    cheapest = min(bargains, key=lambda option: option.model.cost)
    return f"A {DISRUPTION_NOUNS[cheapest.disruption]} costs under half as much: {cheapest.label}."


def event_text(missed: Sequence[Check], recommended: Fix[Any]) -> str:
    """Say that only events need a change, if it can be undone after them."""
    events = dict.fromkeys(check.situation.event for check in missed)
    is_reversible = REVERSIBLE_MOVES.issuperset(recommended.moves)
    if not events or "" in events or not recommended.change or not is_reversible:
        return ""
    return f"The change is needed only for {listed(events)}, and can be undone afterwards."


def option_notes(words: Wording, model: BilledModel, fixes: Sequence[Fix[Any]], node_price: float | None) -> list[str]:
    """Write the notes below a table of options: how to apply the first one, and what the costs include."""
    recommended = fixes[0]
    change = without_context(recommended)
    cost_now = cost_text(words, model)
    if model.cost is not None:
        price_text = "" if node_price is None else money(node_price, words.currency)
        total_text = f"Cost now: {per_year(model.cost, words.currency)}"
        traffic_cost = model.bill.parts.get("traffic", 0.0)
        is_mostly_traffic = traffic_cost > MIN_TRAFFIC_SHARE_NAMED * model.cost
        remarks = [basis for basis in model.bill.basis if basis not in (ASSUMED_PRICE, STATED_PRICE)]
        if is_mostly_traffic:
            remarks.append(f"{money(traffic_cost, words.currency)} for network traffic")
        cost_now = f"{with_caveats(total_text, model.bill, *remarks, node_price=price_text)}."
    keys = keys_sentence(change, "it" if len(fixes) == 1 else "the first option")
    return [joined(keys, context_text(recommended)), words.about(recommended.model), cost_now]


def without_context(fix: Fix[Any]) -> Change:
    """Return the keys of a fix that change the design. `context_text` has the others."""
    context_keys = {f"{table}.{key}" for table, lines in fix.context.items() for key in lines}
    return {key: value for key, value in fix.change.items() if key not in context_keys}


def keys_sentence(change: Change, subject: str = "it") -> str:
    """Say which keys of the plan to set and to remove.

    Examples
    --------
    >>> keys_sentence({"cluster.disk": 1_500_000_000_000, "cluster.iops": None})
    'To apply it, set cluster.disk = "1.5 TB" and remove cluster.iops.'
    """
    assignments = [f"{key} = {toml(with_unit(key, value))}" for key, value in change.items() if value is not None]
    removed_keys = [key for key, value in change.items() if value is None]
    actions = [f"{verb} {', '.join(keys)}" for verb, keys in (("set", assignments), ("remove", removed_keys)) if keys]
    return f"To apply {subject}, {' and '.join(actions)}." if actions else ""


def keys_text(change: Change) -> str:
    """Write keys with their values.

    Examples
    --------
    >>> keys_text({"cluster.machine": "i4i.large", "cluster.price": None})
    'cluster.machine = "i4i.large", remove cluster.price'
    """
    return ", ".join(
        f"remove {key}" if value is None else f"{key} = {toml(with_unit(key, value))}" for key, value in change.items()
    )


def with_unit(key: str, value: Any) -> Any:
    """Return the size of a cache, a memory or a volume, or the bandwidth of a volume, with its unit. Others stay."""
    if key.endswith("cache.bytes") and isinstance(value, int | float):
        texts = (format_bytes(value, decimal=decimal) for decimal in (True, False))
        return next((text for text in texts if abs(quantity(text, "bytes", key) - value) < 1), value)
    table, _, name = key.rpartition(".")
    is_of_node = name in ("disk", "disk_bandwidth", "memory") and not table.endswith(("targets", "observed"))
    return volume_text(name, value) if is_of_node and isinstance(value, int | float) else value


def over_budget_text(words: Wording, cheapest: Fix[Any], head: str = "No fix") -> str:
    """Say what the targets other than the cost need, and what that costs."""
    needed_changes = changes_text(words, cheapest) or "the current nodes"
    cost = cheapest.model.cost or 0.0
    return (
        f"{head} meets the cost target. The other targets need {needed_changes}, at {per_year(cost, words.currency)}."
    )


def change_text(words: Wording, head: str, fix: Fix[Any], cost_now: float | None = None) -> str:
    """Write one change."""
    clauses = tradeoffs(fix)
    return joined(
        f"{head}: {changes_text(words, fix)}.",
        words.about(fix.model),
        cost_text(words, fix.model, cost_now),
        f"Trade-off: {'; '.join(clauses)}." if clauses else "",
        context_text(fix),
    )


def context_text(fix: Fix[Any]) -> str:
    """Say which lines keep an observation tied to the measured design; empty if the change needs none."""
    additions = [f"{context_lines(lines)} to [{table}]" for table, lines in fix.context.items()]
    if not additions:
        return ""
    return f"Also add {listed(additions)}, to describe your reading."


def changes_text(words: Wording, fix: Fix[Any]) -> str:
    """Write what a fix changes: its remedies, then its sizes."""
    changes = list(filter(None, [*(remedy.label for remedy in fix.remedies), words.sizes(fix.model)]))
    return listed(changes) if changes else ""


def cost_text(words: Wording, model: BilledModel, cost_now: float | None = None) -> str:
    """Write the yearly cost of a model, and name the parts that have no price."""
    bill = model.bill
    if model.cost is None:
        priced_cost = with_caveats(per_year(bill.total, words.currency), replace(bill, unpriced=()))
        other_parts_sentence = f"The other parts cost {priced_cost}." if bill.total else ""
        unpriced_components = [
            name or "nodes" for name, component_bill in model.bills.items() if "nodes" in component_bill.unpriced
        ]
        return joined(
            f"The cost is unknown, because no price is set for {unpriced_text(unpriced_components)}.",
            other_parts_sentence,
        )
    remarks = []
    if cost_now is not None:
        remarks.append(
            "unchanged" if money(cost_now) == money(model.cost) else f"now {money(cost_now, words.currency)}"
        )
    text = with_caveats(f"Cost: {per_year(model.cost, words.currency)}", bill, *remarks)
    return paragraph(f"{text}.", Detail(_itemised(bill, words.currency)))


def _itemised(bill: Bill, currency: str) -> str:
    """Name the main parts of a cost, if the nodes account for little of it."""
    if not 0 < bill.parts.get("nodes", 0.0) < MAX_NODE_SHARE_ITEMISED * bill.total:
        return ""
    other_parts = [
        f"{money(cost, currency)} for {COST_LABELS.get(name, name)}"
        for name, cost in bill.parts.items()
        if name != "nodes" and cost >= MIN_SHARE_ITEMISED * bill.total
    ]
    nodes_clause = f"{money(bill.parts['nodes'], currency)} is for nodes"
    return f"Of this, {listed([nodes_clause, *other_parts])}."


def warning_text(words: Wording, uncovered: Sequence[Situation], dated: Container[str]) -> str:
    """Warn of the situations in which requests fail and no target applies. Return an empty text if there are none.

    `dated` has the names of the events with a date, whose load includes the growth until then.
    """
    if not uncovered:
        return ""
    first, *others = uncovered
    other_failures = f"They also fail {listed(situation.when for situation in others)}." if others else ""
    if first.cold:
        hint = "Restart the cache nodes one at a time."
    elif first.event and first.lost:
        tolerate = f"tolerate = {toml(first.lost[0] if len(first.lost) == 1 else list(first.lost))}"
        rewritten_event = f"{toml(first.event)} = {{ times = {first.load:.6g}, {tolerate} }}"
        action = f"add {tolerate} to the event" if first.event in dated else f"change the event to {rewritten_event}"
        hint = f"To plan for this failure, {action}."
    else:
        hint = "To plan for this failure, set targets.tolerate."
    return joined(f"Warning: requests fail {first.when}, because {words.dropped(first)}.", other_failures, hint)
