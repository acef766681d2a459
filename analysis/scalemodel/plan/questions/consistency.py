"""How many replicas should a request wait for?"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

from ..._lazy import Axes, pd
from ..._planner.fix import Fix
from ..._planner.moves import CONSISTENCY, KeyChange
from ...display import axes, format_share, format_time
from ...errors import InputError
from ...units import minutes
from ..cluster_model.design.design import Design
from ..cluster_model.design.failures import Lost
from ..cluster_model.model import ClusterModel
from ..cluster_model.moves.changes import OTHER_WAITS_TRADEOFF
from ..cluster_model.state.consistency import consistencies, level_name, waits_of
from ..cluster_model.state.guarantees import (
    FRESH,
    FRESH_IN_REGION,
    LOST_WRITES,
    STALE_READS,
    Guarantees,
    freshness_of,
    guarantees_of,
    survival_advantages,
    write_advantages,
)
from ..cluster_model.state.hints import replay_per_outage
from ..cluster_model.state.state import Model, State
from ..values.shape import Essential
from ..values.text import sentence
from .answer_estimates import Gist
from .charts import bars
from .figure import Figure
from .result import AnswerWithFix, DoesNotApply, Result, first_missed_target, question

if TYPE_CHECKING:
    from ..file.descriptions.cluster_description import ClusterDescription

MAX_WORDS_OF_NAMED_LEVEL = 4
"""A level with a longer name is in the headline only if it is advised. The table has all levels."""

MAX_LATENCY_RATIO = 0.98
"""Another level is recommended if it reduces latency to at most this share."""

MAX_BARS = 8
"""The maximum number of choices in the chart."""


@dataclass(frozen=True, eq=False)
class ConsistencyOption:
    """A consistency level, and its behaviour at peak.

    Attributes
    ----------
    name : str
    design : Design
    plan : Plan
    """

    name: str
    design: Design
    plan: "ClusterDescription" = field(repr=False)

    @cached_property
    def state(self) -> State:
        """The cluster at its peak."""
        return Model(self.design, self.plan.workload).under(self.plan.workload.load.peak())

    @cached_property
    def p99(self) -> tuple[float, float]:
        """The read p99 and the write p99, in seconds."""
        latencies = self.state.reads, self.state.writes
        read, write = (math.nan if latency is None else float(latency.quantile(0.99)) for latency in latencies)
        return read, write

    @property
    def wait(self) -> float:
        """The p99 of reads and writes, weighted by their shares of the requests."""
        read_fraction = self.plan.workload.read_fraction
        read, write = self.p99
        return (read_fraction * read if read_fraction else 0.0) + (
            (1 - read_fraction) * write if read_fraction < 1 else 0.0
        )

    @cached_property
    def stale(self) -> float:
        """The share of reads that are stale shortly after a write."""
        return self.state.stale_reads(self.plan.targets.stale_after) or 0.0

    @property
    def _guarantees(self) -> Guarantees:
        return guarantees_of(replace(self.design, others=()))

    @property
    def stored(self) -> int:
        """The number of replicas that store a write when it is acknowledged.

        A log counts its minimum in sync. In a store without one, a write is on all replicas that are kept in sync.
        """
        guarantees = self._guarantees
        has_minimum = self.design.placing.sequential or guarantees.min_write_copies > 1
        return guarantees.min_write_copies if has_minimum else guarantees.write_copies

    @property
    def fresh(self) -> int:
        """Which writes every read sees: 2 for all, 1 for those made in its own region, 0 for none."""
        return freshness_of(self.design)

    @cached_property
    def served(self) -> Mapping[Lost, float]:
        """Share of the keys that can be read and written, with the loss that the plan tolerates and the largest one."""
        model = Model(self.design, self.plan.workload)
        design = self.design
        largest_failure: Lost
        if len(design.held) > 1:
            largest_failure = "region"
        elif design.zones > 1:
            largest_failure = "zone"
        else:
            largest_failure = "node"
        losses = dict.fromkeys((self.plan.targets.survive or "node", largest_failure))
        peak = self.plan.workload.load.peak()
        return {lost: 1 - model.under(peak, lost).without_quorum for lost in losses}

    @cached_property
    def missed(self) -> str:
        """A description of the first missed target. It is empty if all targets are met."""
        return first_missed_target(self.plan, self.design)


@dataclass(frozen=True, eq=False, repr=False)
class ConsistencyChoice(AnswerWithFix):
    """The consistency levels that the store offers, and the fastest one that keeps the plan's guarantees.

    Attributes
    ----------
    plan : Plan
    choices : tuple of ConsistencyOption
        The levels that are compared, starting with the plan's.
    """

    plan: "ClusterDescription" = field(repr=False)
    choices: tuple[ConsistencyOption, ...]

    _subject_moves = (CONSISTENCY,)

    consistency = Figure[str]("The recommended consistency level.")
    consistency_now = Figure[str]("The plan's consistency level.")
    read_p99 = Figure[float]("Seconds, at the recommended level.")
    write_p99 = Figure[float]("Seconds, at the recommended level.")
    stale_reads = Figure[float]("The share of stale reads at the recommended level.")

    @property
    def today(self) -> ConsistencyOption:
        """The consistency of the plan."""
        return self.choices[0]

    @cached_property
    def ranked(self) -> tuple[ConsistencyOption, ...]:
        """The choices without a drawback first, and the fastest of these."""

        def rank(choice: ConsistencyOption) -> tuple[bool, float, bool]:
            return bool(self._drawback(choice)), choice.wait, choice is not self.today

        return tuple(sorted(self.choices, key=rank))

    @cached_property
    def _choice_and_fix(self) -> tuple[ConsistencyOption, Fix[ClusterModel] | None]:
        """The fastest safe choice that passes the checks, or else the choice of the verdict's fix."""
        meets_targets = self.evaluation.holds
        for choice in self.ranked:
            is_faster = choice.wait < MAX_LATENCY_RATIO * self.today.wait
            if choice is self.today or choice.missed or self.given_up(choice) or (meets_targets and not is_faster):
                continue
            # A choice that is less fresh gets here only if targets.stale_reads allows it.
            tradeoff = self.misses(choice) if choice.fresh < self.today.fresh else OTHER_WAITS_TRADEOFF
            label = f"consistency level {choice.name}"
            if fix := self._checked_fix(KeyChange(CONSISTENCY, label, self._keys_of(choice.design), tradeoff)):
                return choice, fix
        fix = self._verdict_fix if self._misses_own_target else None
        if fix is not None and fix.model.design.replicas == self.plan.design.replicas:
            for choice in self.choices[1:]:
                if waits_of(choice.design) == waits_of(fix.model.design):
                    return choice, fix
        return self.today, None

    @property
    def best(self) -> ConsistencyOption:
        """The recommended choice. It is the plan's, unless another one is clearly faster or fixes the plan."""
        return self._choice_and_fix[0]

    @property
    def _own_fix(self) -> Fix[ClusterModel] | None:
        return self._choice_and_fix[1]

    @property
    def _fix_with_guarantees(self) -> Fix[ClusterModel] | None:
        """The recommended fix, if it keeps today's level and a guarantee that the answer's own change gives up."""
        if self._own_fix is None or self.evaluation.holds or not self._own_fix._gives_up_guarantee:
            return None
        fix = self._ranked_fixes[0]
        keeps_level = level_name(fix.model.design) == self.today.name
        return fix if keeps_level and not fix._gives_up_guarantee else None

    def _drawback(self, choice: ConsistencyOption) -> str:
        """Describe the guarantee that a choice gives up, or a target that it misses and another choice meets."""
        miss_is_avoidable = not all(other.missed for other in self.choices)
        return self.given_up(choice) or (choice.missed if miss_is_avoidable else "")

    def _all_drawbacks(self, choice: ConsistencyOption) -> str:
        """Describe each kind of drawback: failed requests or another missed target, lost writes, and stale reads."""
        drawback = self._drawback(choice)
        staleness = self._lost_freshness(choice)
        survives_fewer_failures = any(survival_advantages(self.today._guarantees, choice._guarantees))
        names_miss = not survives_fewer_failures and not all(other.missed for other in self.choices)
        clauses = [
            drawback,
            choice.missed if names_miss else "",
            LOST_WRITES if choice.stored == 1 and (drawback == staleness or survives_fewer_failures) else "",
            STALE_READS if staleness and drawback != staleness else "",
        ]
        return "; ".join(dict.fromkeys(filter(None, clauses))) or "none"

    def given_up(self, choice: ConsistencyOption) -> str:
        """Describe the guarantee that a choice gives up. The text is empty if it keeps all guarantees."""
        current = self.today
        guarantees = current._guarantees, choice._guarantees
        lost = list(survival_advantages(*guarantees))
        if not current.missed or choice.stored <= replicas_at_risk(self.plan):  # a fix may give up spare copies
            lost += write_advantages(*guarantees)
        return lost[0].loss if lost else self._lost_freshness(choice)

    def _lost_freshness(self, choice: ConsistencyOption) -> str:
        target = self.plan.targets.stale_reads
        current = self.today
        if choice.fresh == FRESH or (choice.stale <= target if target is not None else choice.fresh >= current.fresh):
            return ""
        if current.fresh == FRESH_IN_REGION:
            return "reads may miss the latest write from their own region"
        return self.misses(choice)

    def misses(self, choice: ConsistencyOption) -> str:
        """Describe the share of stale reads."""
        return f"reads can be stale ({_stale_share(choice)} of reads, {self._after_write} after a write)"

    @property
    def _after_write(self) -> str:
        return format_time(self.plan.targets.stale_after)

    @property
    def other(self) -> str:
        """Describe an alternative: one that meets all targets, or else a safer one, or else the fastest."""
        best = self.best
        weaker_choices = (choice for choice in self.ranked if self.given_up(choice) and not choice.missed)
        if self._own_fix is None and best.missed and (unsafe_choices := list(weaker_choices)):
            safest = max(
                unsafe_choices, key=lambda choice: (round(min(choice.served.values()), 6), choice.stored, choice.fresh)
            )
            return f'The setting "{safest.name}" meets all targets, but has a drawback: {self.given_up(safest)}.'
        fresh_choice = next((choice for choice in self.ranked if choice.fresh == FRESH), None)
        if fresh_choice is not None and best.fresh < FRESH:
            return f'With "{fresh_choice.name}", every read sees the latest write{self.price_of(fresh_choice)}.'
        durable_choices = [choice for choice in self.ranked if choice.stored > 1 and choice.fresh >= best.fresh]
        if best.stored == 1 and durable_choices:
            durable = min(durable_choices, key=lambda choice: bool(choice.missed))
            return f'With "{durable.name}", a node failure loses no acknowledged write{self.price_of(durable)}.'
        fastest = min(self.choices, key=lambda choice: choice.wait)
        if fastest.wait < MAX_LATENCY_RATIO * best.wait and self.given_up(fastest):
            return f'With "{fastest.name}", {self.given_up(fastest)}.'
        return ""

    def price_of(self, choice: ConsistencyOption) -> str:
        """Describe the price of a stronger level: a missed target, a higher cost or a higher latency."""
        if choice.missed and choice.missed != self.best.missed:
            return f", but {choice.missed}"
        best_cost = self.best.state.model.cost
        choice_cost = choice.state.model.cost
        if best_cost and choice_cost and choice_cost > 1.01 * best_cost:
            return f", and the cost rises by {format_share(choice_cost / best_cost - 1)}"
        return f", but {_p99(choice)}" if choice.wait > self.best.wait / MAX_LATENCY_RATIO else " at the same latency"

    @property
    def _misses_own_target(self) -> bool:
        level_decides = bool(self.today.missed) and not all(choice.missed for choice in self.choices)
        return level_decides or super()._misses_own_target

    @property
    def _decision(self) -> str:
        """The latencies of the levels, and the level to use. A change comes first."""
        sentences = [self._latencies_text, self._verdict_text]
        return ". ".join(filter(None, sentences if self._own_fix is None else reversed(sentences)))

    @property
    def _latencies_text(self) -> str:
        """State the p99 of today's level, and that of the advised one, or else of the fastest or the next one."""
        others = sorted(self.choices[1:], key=lambda choice: choice.wait)
        other = self.best if self._own_fix is not None else others[0]
        levels = [(self.today, "today")]
        if self._own_fix is not None or len(other.name.split()) <= MAX_WORDS_OF_NAMED_LEVEL:
            levels.append((other, f'with "{other.name}"'))
        clauses = [
            f"{' and '.join(map(format_time, choice.p99))} {label}"
            for choice, label in levels
            if all(map(math.isfinite, choice.p99))
        ]
        return f"At peak, reads and writes have a p99 of {', or '.join(clauses)}" if clauses else ""

    @property
    def _verdict_text(self) -> str:
        current_name = self.today.name
        if (safer_fix := self._fix_with_guarantees) is not None:
            return (
                f"Keep the consistency level ({current_name}) with {safer_fix.label}, "
                f"or weaken it to {self.best.name}{self._resize_clause}"
            )
        if self._own_fix is not None:
            return f"Change the consistency level to {self.best.name} (now {current_name}){self._resize_clause}"
        if self._misses_only_other_targets:
            return f"The fastest consistency level that keeps today's guarantees is {self.ranked[0].name}"
        if not self.evaluation.holds:
            return f"No consistency level meets the targets without weakening the guarantees of {current_name}"
        if self.today.stored == 1 < self.plan.design.replicas:
            writer = f"the {self.plan.design.placing.head}" if self.plan.design.placing.led else "one replica"
            risk = f"Writes are acknowledged by {writer} alone, so its failure can lose the latest ones"
            if self.today._guarantees.write_copies > 1:
                risk = f"With placement.min_in_sync = 1, {LOST_WRITES} while replicas lag"
            return f"Keep the consistency level ({current_name}). {risk}"
        if (
            self.plan.design.placing.ships_after_flush
            and self.today._guarantees.min_write_copies == 1 < self.today.stored
        ):
            risk = f"Commits continue without a standby, and then {LOST_WRITES}"
            return f"Keep the consistency level ({current_name}). {risk}"
        has_faster_level = any(choice.wait < MAX_LATENCY_RATIO * self.today.wait for choice in self.choices)
        reason = "faster levels allow stale reads, lost writes or failed requests"
        return (
            f"Keep the consistency level ({current_name}): {reason if has_faster_level else 'none is clearly faster'}"
        )

    @property
    def _findings(self) -> tuple[str, ...]:
        best = self.best
        if not math.isfinite(best.wait):
            return (self.other,)
        freshness = {
            0: sentence(self.misses(best)),
            1: f"Reads see the latest write from their own region, but {self.misses(best)}.",
            2: "Every read sees the latest write.",
        }
        if best.fresh == FRESH:
            return self.other, freshness[FRESH], self._stale_after_return
        return self.other, Essential(freshness[best.fresh]), self._stale_after_return

    @property
    def _stale_after_return(self) -> str:
        """Say how long returning nodes serve stale data, if the plan tolerates a failure and a level allows that."""
        plan = self.plan
        tolerated = [lost for lost in ("region", "zone", "node") if lost in plan.targets.tolerated]
        has_hints = plan.design.tables.writes.coordinated and plan.workload.read_fraction < 1
        if not (tolerated and has_hints and any(choice.fresh < FRESH_IN_REGION for choice in self.choices)):
            return ""
        text = f"After a {tolerated[0]} returns, reads at ONE can be stale until the hints are replayed"
        if replay := replay_per_outage(plan.design, plan.workload, tolerated[0]):
            text += f": at least {format_time(replay * minutes)} per minute of the outage, at the default throttle"
        return Essential(f"{text}.")

    @property
    def _verdict_advice(self) -> str:
        """The verdict's fix, only if it is for a target on latency or consistency."""
        return super()._verdict_advice if super()._misses_own_target else "See `scalemodel evaluate`."

    @property
    def _gist_without_change(self) -> Gist:
        return self._verdict_gist.kept_on_a_miss()

    @property
    def numbers(self) -> Mapping[str, Any]:
        """The recommended consistency level, its latencies in seconds, and its share of stale reads."""
        return {
            "consistency": self.best.name,
            "consistency_now": self.today.name,
            "read_p99": self.best.p99[0],
            "write_p99": self.best.p99[1],
            "stale_reads": self.best.stale,
        }

    def to_frame(self) -> "pd.DataFrame":
        """Return a row for each choice, the best first."""
        return pd.DataFrame(
            {
                "consistency": f"{choice.name}{' (now)' if choice is self.today else ''}",
                "read_p99_ms": 1e3 * choice.p99[0],
                "write_p99_ms": 1e3 * choice.p99[1],
                "stale_reads_percent": 100 * choice.stale,
                "replicas_of_a_new_write": choice.stored,
                "drawback": self._all_drawbacks(choice),
            }
            for choice in self.ranked
        )

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the read and write p99 of each choice."""
        choices = [choice for choice in self.ranked if math.isfinite(choice.wait)][:MAX_BARS] or list(self.ranked[:1])
        names = [f"{choice.name}{' (now)' if choice is self.today else ''}".replace(", ", ",\n") for choice in choices]
        p99_ms = {
            side: [1e3 * choice.p99[i] if math.isfinite(choice.p99[i]) else 0.0 for choice in choices]
            for i, side in enumerate(("reads", "writes"))
        }
        ax = axes(ax, height=1.4 + 0.55 * len(choices))
        for side, side_bars in enumerate(bars(ax, names, p99_ms)):
            p99s = [choice.p99[side] for choice in choices]
            labels = [format_time(p99) if math.isfinite(p99) else "overloaded" for p99 in p99s]
            ax.bar_label(side_bars, labels, padding=3, fontsize="small")
        ax.set(xlabel="p99 at peak (ms)", ylabel="", title="Latency by consistency level")
        ax.set_xlim(0, 1.35 * max(max(side) for side in p99_ms.values()) or 1)
        ax.grid(visible=False, axis="y")
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1))
        return ax


def replicas_at_risk(plan: "ClusterDescription") -> int:
    """Return the number of replicas of a key that the largest tolerated failure takes down."""
    replicas = max(plan.design.held.values())
    tolerated_failures = plan.targets.lost
    if "region" in tolerated_failures:
        return replicas
    if "zone" in tolerated_failures:
        return math.ceil(replicas / plan.design.zones)
    return 1


@question("consistency")
def consistency(plan: "ClusterDescription") -> Result:
    """Compare the consistency levels that a plan's store offers."""
    design = plan.design
    if design.replicas == 1 or design.placing.successors:
        return DoesNotApply(plan, "each key has a single replica", "replicas-and-zones")
    if design.latency.read is None:
        raise InputError("the node latency is unknown: set latency.read in the plan")
    designs = consistencies(design)
    if len(designs) == 1:
        return DoesNotApply(plan, "the store has no configurable consistency level", "tail-latency")
    return ConsistencyChoice(
        plan, tuple(ConsistencyOption(name, level_design, plan) for name, level_design in designs.items())
    )


def _p99(choice: ConsistencyOption) -> str:
    """Describe the read and write p99 of a choice."""
    if math.inf in choice.p99:
        return "requests fail at peak"
    read, write = map(format_time, choice.p99)
    return f"the read p99 is {read} and the write p99 is {write}"


def _stale_share(choice: ConsistencyOption) -> str:
    return format_share(choice.stale) if choice.stale >= 1e-5 else f"fewer than {format_share(1e-5)}"
