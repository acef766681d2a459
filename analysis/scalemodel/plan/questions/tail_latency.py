"""What is the tail latency, at which load does it miss its target, and what lowers it?"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any

import numpy as np

from ... import _check
from ..._lazy import Axes, pd
from ..._planner.checks import holds
from ..._planner.moves import HEDGE, KeyChange
from ..._planner.situations import Situation
from ...capacity import LoadCurve
from ...cluster.hedged_reads import CORRELATION
from ...cluster.loaded import MANAGED_SERVERS
from ...cluster.responses import coordinator_hop
from ...display import Shown, axes, format_count, format_share, format_time
from ...errors import InputError
from ...latency import Histogram, Latency, fan_out
from ...latency.table import piecewise_linear_table
from ...resilience import SpeculativeReads
from ...resilience.speculative_reads import LATENCY_TOLERANCE
from ..cluster_model.checks.highest_rates import highest_rates
from ..cluster_model.checks.targets import Targets
from ..cluster_model.design.clients import Clients
from ..cluster_model.design.design import Design
from ..cluster_model.model import ClusterModel
from ..cluster_model.moves.hedges import (
    MIN_HEDGE_DELAY,
    assumed_gain,
    can_hedge,
    clients_of,
    hedge_delay,
    hedges,
    is_forwarded,
    needs_retry_budget,
    never_asks_spare,
    with_hedge,
)
from ..cluster_model.state.split_partitions import split_further
from ..cluster_model.state.state import Model, State
from ..cluster_model.state.uncertain_defaults import with_speed
from ..file.tables.observed import NOT_SET
from ..values.shape import Detail, paragraph
from ..values.text import joined, listed
from .answer_estimates import Gist, varied_cluster
from .figure import Figure
from .result import AnswerWithFix, TitledTable, question
from .subject_search import cached_by_identity, nodes_alone, shared_evaluation, suggested_fix

if TYPE_CHECKING:
    from ..file.descriptions.cluster_description import ClusterDescription

PERCENTILES = {"p50": 0.5, "p99": 0.99, "p99.9": 0.999}

IDLE_SHARE = 1e-6
"""The share of the peak load at which no read waits."""

MIN_GAIN = 0.05
"""Share by which a change must lower the p99 to be named."""

MAX_P99_SHARE_OVER_BUDGET = 2 / 3
"""A delay that exceeds the budget is named if its p99 is at most this share of the best one within it."""

MAX_CURVE_UTILISATION = 0.998
"""Just below the utilisation from which a `LoadCurve` answers no request."""

LATENCY_BUCKETS = 400
NEGLIGIBLE_SHARE = 1e-6
"""The histogram of a node's latency has this many buckets, and omits this share at each end."""


@dataclass(frozen=True, eq=False, repr=False)
class TailLatency(AnswerWithFix):
    """The latency percentiles in each situation, and the effect of speculative (hedged) reads.

    Attributes
    ----------
    plan : Plan
    page_reads : int
        The number of parallel reads that a page waits for.
    correlation : float
        The correlation between the latencies of replicas.
    budget : float
        The maximum extra load from speculative reads, as a share.
    """

    plan: "ClusterDescription" = field(repr=False)
    page_reads: int
    correlation: float
    budget: float

    _subject_moves = (HEDGE,)
    _taught = (*AnswerWithFix._taught, "read_p99", "page_p50", "speculative")
    busiest_utilisation = Figure[float]("The utilisation of the busiest node at peak.")
    ask_one_more_after = Figure[float | None]("Seconds until a speculative read, if that helps.")
    read_p99_with_one_more = Figure[float | None]("The read p99 with speculative reads, in seconds.")
    worst_read_p99 = Figure[float]("The highest read p99 of the situations to which the targets apply, in seconds.")
    worst_write_p99 = Figure[float]("The same for writes.")
    max_rate = Figure[float | None]("Requests per second at which a p99 misses its target. None without a target.")

    @cached_property
    def speculative(self) -> SpeculativeReads | None:
        """The model of speculative reads, or None if they are not possible."""
        design = self.plan.design
        utilisation = self._unhedged.utilisation.median
        responses_needed = max(design.needed("reads").values())
        replicas = next(iter(design.held.values()))
        service_latency = design.latency.read
        if service_latency is None or not can_hedge(design) or not 0 < utilisation < 1:
            return None

        contention = design.latency.contention
        servers = MANAGED_SERVERS if contention else design.speed * service_latency.mean()
        curve = LoadCurve(servers, service_latency, contention=contention)

        def node_latency(load: float) -> Latency:
            utilisations = [min(load, MAX_CURVE_UTILISATION)]
            survival = curve.sf(utilisations, curve.grid)[0]
            start = curve.grid[survival > 1 - NEGLIGIBLE_SHARE].max(initial=curve.grid[0])
            stop = curve.grid[survival < NEGLIGIBLE_SHARE].min(initial=curve.grid[-1])
            edges = np.geomspace(start, stop, LATENCY_BUCKETS + 1)
            late_shares = np.minimum.accumulate(curve.sf(utilisations, edges[1:])[0])
            return Histogram(edges, -np.diff(late_shares.clip(max=1.0), prepend=1.0)).on_grid()

        read_fraction = self.plan.workload.read_fraction
        return SpeculativeReads(
            node_latency,
            utilisation,
            read_fraction,
            replicas,
            responses_needed,
            correlation=self.correlation,
            budget=self.budget,
            _hop=coordinator_hop(service_latency) if self._is_forwarded else None,
        )

    @property
    def _is_forwarded(self) -> bool:
        return is_forwarded(self.plan.design)

    @property
    def _has_no_retry(self) -> bool:
        return never_asks_spare(self.plan.design)

    @cached_property
    def _subject(self) -> "ClusterDescription":
        return plan_with_correlation(self.plan, self.correlation)

    @cached_property
    def evaluation(self) -> Any:
        """The evaluation of the plan, with the correlation of the question."""
        return shared_evaluation(self._subject)

    @cached_property
    def peak(self) -> State:
        """The cluster at its peak, with all nodes up."""
        return Model(self._subject.design, self.plan.workload).under(self.plan.workload.load.peak())

    @property
    def _clients(self) -> Clients:
        return clients_of(self.plan.design)

    def _peak_with(self, hedge: float | None, adds_budget: bool = False) -> State:
        """Return the state at peak with another hedge."""
        design = with_correlation(with_hedge(self.plan.design, hedge, adds_budget=adds_budget), self.correlation)
        return Model(design, self.plan.workload).under(self.peak.rate)

    @cached_property
    def _unhedged(self) -> State:
        return self._peak_with(None) if self._clients._hedge() else self.peak

    @cached_property
    def _own_fix(self) -> Any:
        evaluation = self.evaluation
        if not any(check.target.metric.name.startswith("read_p") for check in evaluation.missed):
            return None
        for hedge in hedges(evaluation._at_horizon, self.budget):
            suggestion = KeyChange(hedge.move, hedge.label, hedge.change, assumed_gain(self.correlation))
            fix = suggested_fix(self._subject, evaluation, suggestion, evaluation.search.options)
            nodes = nodes_alone(evaluation)
            return fix if fix is not None and (nodes is None or fix.nodes < nodes.nodes) else None
        return None

    @cached_property
    def _best_delay(self) -> Any:
        if self._own_fix is not None:
            return self._own_fix.model.design.clients.policy.hedge
        return hedge_delay(self._unhedged, self.budget) if self.speculative else None

    @property
    def _needs_budget(self) -> bool:
        if self._own_fix is not None:
            return "clients.budget" in self._own_fix.change
        return needs_retry_budget(self._clients, self._unhedged.utilisation.median)

    @cached_property
    def _hedged(self) -> State:
        """The state at peak with the advised hedge."""
        return self._peak_with(self._best_delay, self._needs_budget)

    @cached_property
    def _hedged_cluster(self) -> ClusterModel:
        return replace(self.evaluation.planned, model=self._hedged.model)

    @cached_property
    def read_p99(self) -> float:
        """The read p99 at peak, in seconds. It is infinite if the nodes are overloaded."""
        return self._seconds(self.peak.reads, 0.99)

    @cached_property
    def page_p50(self) -> float:
        """The median latency of a page that waits for `page_reads` reads, in seconds."""
        reads = self.peak.reads
        return self._seconds(None if reads is None else fan_out(reads, self.page_reads), 0.5)

    @property
    def faster(self) -> bool:
        """Whether speculative reads lower the read p99 within the budget."""
        if self.speculative is None or self._best_delay is None:
            return False
        return self._p99(self._hedged, "read") < (1 - LATENCY_TOLERANCE) * self._p99(self._unhedged, "read")

    @cached_property
    def _recommends_speculation(self) -> bool:
        """Whether to send speculative reads: they help, there is no read p99 target, and the nodes carry them."""
        if self.plan.targets.read_p99 is not None or self._clients._hedge():
            return False
        if not (self.evaluation.holds and self.faster):
            return False
        load_targets = [
            target
            for target in self._hedged_cluster.targets
            if target.metric.per_situation and not target.metric.yearly
        ]
        return holds(self._hedged_cluster, load_targets)

    def _p99(self, state: State, side: str = "") -> float:
        return self._seconds(getattr(state, f"{side or self._side}s"), 0.99)

    def _worst_p99(self, side: str) -> float:
        return max(self._p99(state, side) for _, state in self.evaluation.planned.binding_states)

    @cached_property
    def _side(self) -> str:
        """The requests that the answer is about, "read" or "write": those whose p99 is closest to its target."""
        targets = {side: limit for side in ("read", "write") if (limit := getattr(self.plan.targets, f"{side}_p99"))}
        default = "read" if self.plan.workload.read_fraction else "write"
        return max(targets, key=lambda side: self._worst_p99(side) / targets[side], default=default)

    @property
    def _target(self) -> float | None:
        return getattr(self.plan.targets, f"{self._side}_p99")

    @cached_property
    def _worst(self) -> tuple[Situation, State]:
        """The situation with the highest p99 among those to which the targets apply; of equal ones, the hardest."""
        states = reversed(self.evaluation.planned.binding_states)
        return max(states, key=lambda pair: round(self._p99(pair[1]), 7))

    def _rate_at(self, seconds: float) -> float:
        """Return the request rate at which the p99 reaches a time, in the worst situation."""
        state = self._worst[1]
        model = Model(split_further(state.model.design), state.model.workload)
        targets = Targets(read_p99=seconds) if self._side == "read" else Targets(write_p99=seconds)
        return highest_rates(model, targets, state.lost)[f"{self._side}_p99"]

    @property
    def _decision(self) -> str:
        """The p99 at peak and in the worst situation, against its target."""
        if math.isinf(self._p99(self.peak)):
            return f"The busiest node is overloaded at peak, so {self._side} latency grows without bound"
        is_guessed = any(
            variation.name == "latency" and variation.value and (variation.affects_reads or self._side == "write")
            for variation in self._own_variations
        )
        text = joined("The", "estimated" if is_guessed else "", self._p99_clause(self.peak, "at peak"))
        situation, state = self._worst
        worst_p99 = self._p99(state)
        if math.isinf(worst_p99):
            return f"{text}, but {self._side}s go unanswered {situation.when}"
        if situation.lost or situation.load > self.evaluation.planned.demand.peak:
            text += f" and {format_time(worst_p99)} {situation.when}"
        if self._target is not None:
            verb = "meets" if worst_p99 <= self._target else "misses"
            text += f", which {verb} the target of {format_time(self._target)}"
        if self._recommends_speculation and self.speculative:
            hedged_p99 = format_time(self._p99(self._hedged, "read"))
            senders = "(driver and table)" if self._is_forwarded else "(from the client)"
            delay = self._best_delay
            timing = f"after {format_time(delay)}" if delay > MIN_HEDGE_DELAY else "with every read"
            advice = f"Send a speculative read {timing} {senders} to lower the read p99 at peak to {hedged_p99}"
            return f"{text}. {advice}{self._hedge_caveat}"
        return text

    @property
    def _hedge_caveat(self) -> str:
        """A further sentence of the decision, if the advised hedge gains nothing in some situation."""
        states = reversed(self._hedged_cluster.binding_states)
        situation, state = max(states, key=lambda pair: round(self._p99(pair[1], "read"), 7))
        if state.loaded.reads is None or state.loaded.reads._has_spare:
            return ""
        return f". No replica is spare {situation.when}, so the p99 is then {format_time(self._p99(state, 'read'))}"

    def _p99_clause(self, state: State, when: str) -> str:
        seconds = self._p99(state)
        return joined(f"{self._side} p99 is", format_time(seconds) if math.isfinite(seconds) else "unbounded", when)

    @property
    def _findings(self) -> tuple[str, ...]:
        if math.isinf(self._p99(self.peak)):
            return (self._limit_text,)
        load_text = joined(self._limit_text, self._lever_text)
        if not self.plan.workload.read_fraction or math.isinf(self.read_p99):
            return (load_text,)
        page_text = (
            f"A web page that needs {self.page_reads} parallel reads waits a median of {format_time(self.page_p50)}."
        )
        if self._recommends_speculation:
            return self._speculation_text, load_text, page_text
        return load_text, self._speculation_text, page_text

    @property
    def _limit_text(self) -> str:
        """The load at which the p99 misses its target. Empty without a target."""
        situation, state = self._worst
        if self._target is None or math.isinf(rate := self._rate_at(self._target)):
            return ""
        limit = format_time(self._target)
        claim = joined(f"The {self._side} p99 exceeds {limit}", situation.when if situation.lost else "")
        if not rate:
            return f"{claim} at any load."
        return f"{claim} above {format_count(rate)} requests/s, and the plan needs {format_count(state.rate)}."

    @cached_property
    def _levers(self) -> dict[str, float]:
        """The p99 at peak after each change that keeps the guarantees of the design."""
        model = self.peak.model
        design = model.design
        placing = design.placing
        models = {}
        if not (placing.partition or placing.hosted or placing.one_core):
            models["twice the CPU per node"] = with_speed(model, 2)
        if not (placing.partition or placing.everywhere):
            label = "twice the shards" if design.in_groups else "twice the nodes"
            models[label] = Model(replace(design, nodes=2 * design.nodes), model.workload)
        p99s = {label: self._p99(changed.under(self.peak.rate)) for label, changed in models.items()}
        if self._side == "read" and self.faster:
            label = f"a hedge after {format_time(self._best_delay)}" if self._clients._hedge() else "speculative reads"
            p99s[label] = self._p99(self._hedged)
        return p99s

    @property
    def _lever_text(self) -> str:
        """The changes that lower the p99, the most effective first, and the part that no capacity removes."""
        idle_p99 = self._p99(self.peak.model.under(IDLE_SHARE * self.peak.rate))
        limit = (1 - MIN_GAIN) * self._p99(self.peak)
        ranked_levers = sorted(self._levers.items(), key=lambda lever: round(lever[1], 7))
        gains = [f"to {format_time(p99)} with {label}" for label, p99 in ranked_levers if p99 < limit]
        gain_text = f"At peak, the p99 falls {listed(gains, 'or')}." if gains else ""
        if idle_p99 >= limit:
            return joined(gain_text, f"The load causes less than {format_share(MIN_GAIN)} of the p99 at peak.")
        gain_text = gain_text or f"To lower the p99, relieve the {self.peak.bottleneck} of the busiest node."
        return joined(gain_text, f"Without load, the p99 is {format_time(idle_p99)}.")

    @property
    def _speculation_text(self) -> str:
        if hedge := self._clients._hedge():
            effect = (
                f"These figures include the hedge after {format_time(hedge.delay)} (clients.hedge). Without it, "
                f"the read p99 at peak is {format_time(self._p99(self._unhedged, 'read'))}, and the busiest node is at "
                f"{format_share(self._unhedged.utilisation.median)} instead of "
                f"{format_share(self.peak.utilisation.median)}."
            )
            return joined(effect, self._hedge_settings_text if self.speculative else "")
        if self._has_no_retry:
            return "Speculative reads do not apply, because a coordinator never asks a spare replica at EACH_QUORUM."
        if self.speculative is None:
            return "Speculative reads do not apply, because no spare replica can serve a read."
        if not self.faster:
            budget_clause = f"With at most {format_share(self.budget)} more load"
            effect = f"{budget_clause}, speculative reads lower the read p99 by less than {format_share(0.01)}."
            return joined(effect, self._larger_budget_text)
        delay = self._best_delay
        timing = f"after {format_time(delay)}" if delay > MIN_HEDGE_DELAY else "along with each read"
        effect = (
            f"Speculative reads sent {timing} would lower the read p99 at peak "
            f"by {format_share(1 - self._p99(self._hedged, 'read') / self.read_p99)}. "
            f"Utilisation of the busiest node would rise from {format_share(self.peak.utilisation.median)} to "
            f"{format_share(self._hedged.utilisation.median)}."
        )
        has_shape = not isinstance(self.plan.value("latency.read"), str | int | float | None)
        shape_text = "" if has_shape else "The gain rests on an assumed shape of the tail (latency.read)."
        steps = self._hedge_settings_text, "" if self._own_fix else Detail(self._hedge_keys_text)
        return paragraph(Detail(effect), *steps, self._larger_budget_text, shape_text)

    @property
    def _larger_budget_text(self) -> str:
        """The gain of the first delay that exceeds the budget, if it is much greater."""
        choices = self.speculative
        assert choices is not None
        after = next((after for after, load in choices.extra_load.items() if load > self.budget + 1e-12), None)
        if not after or choices.seconds(after) > MAX_P99_SHARE_OVER_BUDGET * choices.seconds(choices.best):
            return ""
        p99 = self._p99(self._peak_with(choices.choice(after)[0]), "read")
        budget = format_share(math.ceil(100 * choices.extra_load[after]) / 100)
        return f"With {budget} more load (budget), the p99 at peak would be {format_time(p99)}."

    @property
    def _hedge_keys_text(self) -> str:
        keys = [f'clients.hedge = "{format_time(self._best_delay)}"']
        if self._needs_budget:
            keys.append('clients.budget = "tokens"')
        calibration = self.plan.design.node.calibration
        if calibration is not None and {"clients", "clients.hedge"}.isdisjoint(calibration.context_keys):
            keys.append(f'observed.clients.hedge = "{NOT_SET}"')
        return f"To plan with them, set {listed(keys)}."

    @property
    def _hedge_settings_text(self) -> str:
        """What makes a real system send the speculative reads of the plan."""
        hedge = self._clients._hedge()
        if not self.plan.design.tables.reads.coordinated:
            return "The client must send each to another replica, and use the first response."
        driver_advice = "Enable the driver's speculative execution of idempotent reads"
        if not self._is_forwarded:
            return f"{driver_advice}. The table option speculative_retry cannot hide a paused coordinator."
        delay = hedge.delay if hedge else self._best_delay
        value = f"{float(f'{1e3 * delay:.2g}'):g}ms" if delay > MIN_HEDGE_DELAY else "ALWAYS"
        return f"{driver_advice}, and set the table's speculative_retry = '{value}'. Neither alone hides a pause."

    @property
    def _gist(self) -> Gist:
        if math.isinf(self.read_p99):
            return Gist("overloaded", "the busiest node is overloaded at peak")
        situation, state = self._worst
        if math.isinf(self._p99(state)):
            situation = self.evaluation.planned.demand.at_peak
            state = self.peak
        clause = f"the {self._p99_clause(state, situation.when)}"
        if self._target is not None and self._p99(state) > self._target:
            return Gist("misses", f"{clause} and misses its target", self._p99(state))
        if self._recommends_speculation:
            return Gist("speculate", clause, self._p99(state))
        return Gist("meets", clause, self._p99(state))

    @property
    def numbers(self) -> Mapping[str, Any]:
        """Latencies and the recommended delay of a speculative read, in seconds."""
        speculative_reads = self.speculative if self.faster else None
        return {
            "read_p99": self.read_p99,
            "page_p50": self.page_p50,
            "busiest_utilisation": self.peak.utilisation.median,
            "ask_one_more_after": None
            if speculative_reads is None
            else (self._best_delay if self._best_delay > MIN_HEDGE_DELAY else 0.0),
            "read_p99_with_one_more": None if speculative_reads is None else self._p99(self._hedged, "read"),
            "worst_read_p99": self._worst_p99("read"),
            "worst_write_p99": self._worst_p99("write"),
            "max_rate": self._target and self._rate_at(self._target),
        }

    def to_frame(self) -> "pd.DataFrame":
        """Return the percentiles of reads and writes in each situation, in milliseconds."""
        rows = []
        for situation, state in self.states.items():
            row: dict[str, Any] = {"situation": situation.label}
            for side in ("read", "write"):
                latency = getattr(state, f"{side}s")
                row |= {f"{side}_{name}_ms": 1e3 * self._seconds(latency, share) for name, share in PERCENTILES.items()}
            rows.append(row)
        return pd.DataFrame(rows)

    @property
    def parts(self) -> Mapping[str, Shown]:
        """The effect of each delay before a speculative read."""
        speculative_reads = self.speculative
        table = TitledTable("No spare replica can serve a speculative read")
        if speculative_reads is not None:
            correlation = f"{format_share(self.correlation)} correlation between replicas"
            heading = f"Speculative reads, assuming {correlation} and all nodes as loaded as the busiest"
            table = TitledTable(
                heading, speculative_reads.to_frame().rename(columns={"busy_percent": "node_utilisation_percent"})
            )
        return {"one more replica": table}

    def plot(self, ax: "Axes | None" = None) -> "Axes | None":
        """Draw the latency of a read and of a page at peak, also with speculative reads if they are recommended."""
        if self.peak.reads is None or math.isinf(self.read_p99):
            return None
        speculative_reads = self.speculative
        latencies = {"single read": self.peak.reads}
        if (
            speculative_reads is not None
            and self._recommends_speculation
            and (hedged_latency := speculative_reads.choice(speculative_reads.best)[1]) is not None
        ):
            unhedged_latency = speculative_reads.choice(1.0)[1] or self.peak.reads
            latencies = {  # tables are quick to draw, and make the reads of a page independent of each other
                "single read": piecewise_linear_table(unhedged_latency),
                "with speculative reads": piecewise_linear_table(hedged_latency),
            }
        page_read_latencies = {f"page with {self.page_reads} reads": latencies["single read"]}
        if len(latencies) > 1:
            page_read_latencies["page with speculative reads"] = latencies["with speculative reads"]
        ax = axes(ax)
        for name, latency in latencies.items():
            latency.plot(ax, label=name, deepest=1e-3)
        for name, latency in page_read_latencies.items():
            fan_out(latency, self.page_reads).plot(ax, label=name, deepest=1e-3)
        ax.set_title("Latency at peak")
        return ax

    @staticmethod
    def _seconds(latency: Latency | None, share: float) -> float:
        return math.nan if latency is None else float(latency.quantile(share))


def with_correlation(design: Design, correlation: float) -> Design:
    """Return a design whose hedge, if it has one, assumes a correlation between the latencies of replicas."""
    return replace(design, clients=design.clients and replace(design.clients, _correlation=correlation))


def _cluster_with_correlation(correlation: float, cluster: ClusterModel) -> ClusterModel:
    return cluster.having(with_correlation(cluster.design, correlation))


@cached_by_identity
def plan_with_correlation(plan: "ClusterDescription", correlation: float) -> "ClusterDescription":
    """Return a plan under a correlation, which no key can state."""
    return plan if correlation == CORRELATION else varied_cluster(plan, partial(_cluster_with_correlation, correlation))


@question("tail-latency")
def tail_latency(plan: "ClusterDescription", page_reads: int, correlation: float, budget: float) -> TailLatency:
    """Find the tail latency; the options are those of `Plan.tail_latency`."""
    _check.whole(page_reads, "page_reads", 1)
    if plan.design.latency.read is None:
        raise InputError("the node latency is unknown: set latency.read in the plan")
    return TailLatency(plan, page_reads, correlation, budget)
