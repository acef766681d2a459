"""Is a majority the best quorum?"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ...._planner.fix import Fix
from ...._planner.moves import CONSISTENCY, KeyChange
from ....display import Shown, format_count, format_share
from ....errors import InputError
from ....quorum import QuorumWays
from ....quorum.ways import CUSTOM_CLIENT_ONLY, Way
from ....stores.placing import Consistency
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.changes import OTHER_WAITS_TRADEOFF
from ...cluster_model.state.guarantees import STALE, freshness_of
from ...cluster_model.state.state import Model
from ...file.descriptions.cluster_description import ClusterDescription
from ...wording.text import counted
from ..answer.advice import AnswerWording, change_gist, resize_clause, verdict_gist
from ..answer.analysis import ChoiceAnalysis
from ..answer.answer_estimates import Gist
from ..answer.base_result import Result
from ..answer.figure import Figure
from ..answer.result import DoesNotApply, question
from ..answer.subject_search import nodes_alone
from ..answer.tables import PlottedTable, TitledTable, with_target_column
from ..consistency.levels import replicas_at_risk
from .planned_ways import PlannedWays, maximum_rate, with_quorums
from .throughput import QuorumThroughput

COLUMN_NAMES = {
    "who can": "available with",
    "busy_percent": "node_utilisation_percent",
    "reads survive": "node failures tolerated by reads",
    "writes survive": "by writes",
}
"""Maps the column names of `QuorumWays` to those that the answer shows."""


@dataclass(frozen=True, eq=False, repr=False)
class QuorumAnalysis(ChoiceAnalysis[Way]):
    """The figures of `QuorumChoice`. `older` is the relative capacity of an older node."""

    older: float

    suggested_moves = (CONSISTENCY,)

    @cached_property
    def replicas(self) -> int:
        """The number of replicas in the first region, which serves most requests."""
        return next(iter(self.plan.design.held.values()))

    @cached_property
    def todays_sizes(self) -> tuple[int, ...]:
        """The replicas that the plan's reads and writes wait for, R and W. 0 means all that are up."""
        return tuple(max(self.plan.design.needed(side).values()) for side in ("reads", "writes"))

    @property
    def uses_majority(self) -> bool:
        """Whether the plan waits for majorities, of one region or of all."""
        design = self.plan.design
        return all(
            count == design.held.get(region, design.replicas) // 2 + 1
            for side in ("reads", "writes")
            for region, count in design.needed(side).items()
        )

    @property
    def overlaps_today(self) -> bool:
        """Whether the plan's quorums overlap within each region, as all those that the question compares do."""
        return freshness_of(self.plan.design) != STALE

    @cached_property
    def node_requests(self) -> tuple[float, float]:
        """The reads and writes that reach a region's nodes, per client request."""
        read_fraction = self.plan.workload.read_fraction
        region_count = len(self.plan.design.held)  # regions share the reads, but each gets all writes
        return read_fraction * (1 - self.peak.hit_ratio) / region_count, 1 - read_fraction

    @cached_property
    def _majority_model(self) -> Model:
        return with_quorums(self.peak.model, Consistency.of("LOCAL_QUORUM"))

    @cached_property
    def planned_rate(self) -> float:
        """The rate in requests per second that saturates the busiest node with the plan's quorums."""
        return maximum_rate(self.peak.model)

    @cached_property
    def majority_rate(self) -> float:
        """The rate in requests per second that saturates the busiest node with majority quorums."""
        return maximum_rate(self._majority_model)

    def _ways(self, capacities: Sequence[float]) -> QuorumWays:
        """Return the quorum systems for replicas with these relative capacities."""
        reads, writes = self.node_requests
        resilience = min(replicas_at_risk(self.plan), (self.replicas - 1) // 2)
        if self.todays_sizes == (1, self.replicas) and not self.plan.targets.lost:
            resilience = 0  # the plan already accepts that writes fail with any replica
        return PlannedWays.of(self._majority_model, capacities, reads / (reads + writes), resilience)

    @cached_property
    def ways(self) -> QuorumWays:
        """The quorum systems on the plan's nodes, by increasing throughput."""
        return self._ways([1.0] * self.replicas)

    @cached_property
    def ways_with_older_zone(self) -> QuorumWays:
        """The quorum systems with one replica of each key on an older node."""
        return self._ways([1.0] * (self.replicas - 1) + [self.older])

    @cached_property
    def _choice_and_fix(self) -> tuple[Way, Fix[ClusterModel] | None]:
        """The quorum system with the highest throughput that the store offers, and that passes the checks."""
        majority, *other_ways = (way for way in self.ways.all if way.who != CUSTOM_CLIENT_ONLY)
        design = self.plan.design
        if len(design.regions) > 1:  # no level waits for more than a majority within a region
            return majority, None
        for way in reversed(other_ways):
            resilience = way.system.read_resilience, way.system.write_resilience  # tolerated node failures
            read_quorum, write_quorum = (self.replicas - failures for failures in resilience)
            changed_design = replace(design, consistency=Consistency(read_quorum, write_quorum))
            if (read_quorum, write_quorum) == self.todays_sizes:
                is_as_resilient = way.system.resilience >= majority.system.resilience
                if self.decision.holds or is_as_resilient or nodes_alone(self.decision):
                    return way, None
                continue  # they tolerate fewer failures, which may be why the plan misses a target
            label = f'the quorums "{way.name}"'
            change = KeyChange(CONSISTENCY, label, self.keys_of(changed_design), OTHER_WAITS_TRADEOFF)
            if fix := self.checked_fix(change):
                return way, fix
        return majority, None

    @property
    def older_zone_rate(self) -> float:
        """The maximum requests per second with older nodes in one zone, and no smaller reads than recommended."""
        return max(
            way.capacity
            for way in self.ways_with_older_zone.all
            if way.who != CUSTOM_CLIENT_ONLY and way.system.read_resilience <= self.best.system.read_resilience
        )

    @property
    def proposed_fix(self) -> Fix[ClusterModel] | None:
        """The change to the recommended quorums. Whether to pay for overlapping quorums is another question."""
        return self._choice_and_fix[1] if self.overlaps_today else None


def _name_of_best(quorums: QuorumAnalysis) -> str:
    if quorums.best is not quorums.ways.all[0]:
        return f'"{quorums.best.name}"'
    return "LOCAL_QUORUM" if len(quorums.plan.design.held) > 1 else "a majority"


def _resilience_clause(way: Way, majority: Way) -> str:
    """Return how many failures writes tolerate, if that is fewer than with a majority."""
    failures = way.system.write_resilience
    if failures >= majority.system.resilience:
        return ""
    return f", but writes tolerate {counted(failures, 'failure')} instead of {majority.system.resilience}"


def _headline(quorums: QuorumAnalysis) -> str:
    best = quorums.best
    majority = quorums.ways.all[0]
    if not quorums.overlaps_today:
        scope = " within a region" if len(quorums.plan.design.held) > 1 else ""
        return (
            "The planned quorums do not always overlap, so reads may be stale. "
            f"The best choice with overlap{scope} is {_name_of_best(quorums)}"
        )
    if best is not majority:
        verb = "Use" if quorums.proposed_fix else "Keep"
        gain = format_share(best.capacity / majority.capacity - 1)
        advice = f'{verb} the quorums "{best.name}"{resize_clause(quorums)}'
        return f"{advice}: throughput is {gain} above that of a majority{_resilience_clause(best, majority)}"
    if not (quorums.decision.holds and quorums.uses_majority):
        return "Majority quorums are the best choice among those with the same guarantees"
    return "Keep majority quorums: they have the highest throughput of the store's quorums that meet the targets"


def _findings(quorums: QuorumAnalysis) -> tuple[str, ...]:
    best = quorums.best
    fastest = quorums.ways.all[-1]
    saturation = f"The busiest node saturates at {format_count(best.capacity)} requests/s"
    planned = format_count(quorums.planned_rate)
    if best is quorums.ways.all[0] and planned != format_count(quorums.majority_rate):
        saturation += f" with {_name_of_best(quorums)}, and at {planned} as planned"
    elif not quorums.overlaps_today:
        saturation += " with that choice"
    findings = [f"{saturation}. The peak load is {format_count(quorums.plan.workload.load.peak())} requests/s."]
    if fastest.who == CUSTOM_CLIENT_ONLY:
        gain = format_share(fastest.capacity / best.capacity - 1)
        findings.append(
            f"A custom client that writes only to a quorum of the replicas would raise throughput by {gain}."
        )
    if (throughput_ratio := quorums.older_zone_rate / best.capacity) < 0.99:
        fall = format_share(1 - throughput_ratio)
        if (even_fall := format_share(1 - quorums.older)) != fall:
            fall += f" if reads avoid them, and by {even_fall} if not"
        findings.append(
            f"If the nodes in one zone ran at only {format_share(quorums.older)} of their speed, throughput would "
            f"fall by {fall}."
        )
    return tuple(findings)


def _gist(quorums: QuorumAnalysis) -> Gist:
    return change_gist(quorums) or verdict_gist(quorums).also_valid_if_targets_missed()


@dataclass(frozen=True, eq=False, repr=False)
class QuorumChoice(Result):
    """The maximum throughput with each quorum system in which reads see the last write.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    older : float
        The capacity of a node in an older zone, as a share of the capacity of the others.
    """

    plan: ClusterDescription
    older: float

    _wording = AnswerWording(_headline, _findings, _gist)
    quorum = Figure[str]("The name of the recommended quorum system.")
    majority_per_s = Figure[float]("The requests per second that saturate the busiest node with majorities.")
    best_per_s = Figure[float]("The requests per second that saturate the busiest node with the recommended quorums.")
    own_client_per_s = Figure[float](
        "The maximum requests per second of all quorum systems, including those that need a custom client."
    )
    older_zone_per_s = Figure[float]("The maximum requests per second with older machines in one zone.")

    @cached_property
    def _analysis(self) -> QuorumAnalysis:
        return QuorumAnalysis(self.plan, self._question, self.older)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """The maximum requests per second with a majority, with the best quorums, and with older nodes in one zone."""
        analysis = self._analysis
        return {
            "quorum": analysis.best.name,
            "majority_per_s": analysis.ways.all[0].capacity,
            "best_per_s": analysis.best.capacity,
            "own_client_per_s": analysis.ways.all[-1].capacity,
            "older_zone_per_s": analysis.older_zone_rate,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each quorum system.

        Returns
        -------
        DataFrame
            The rows are sorted by increasing throughput. The columns are ``quorums``, ``available with`` (the stores or
            clients that offer them), the maximum ``requests_per_s``, ``node_utilisation_percent`` of the busiest node
            at peak, ``node failures tolerated by reads`` and ``by writes``. With `targets.utilisation`, the column
            ``target`` is "met" or "missed".
        """
        return self._frame_of(self._analysis.ways)

    def _frame_of(self, ways: QuorumWays) -> pd.DataFrame:
        limit = self.plan.targets.utilisation
        return with_target_column(ways.to_frame(), "busy_percent", limit and 100 * limit).rename(columns=COLUMN_NAMES)

    @property
    def table(self) -> TitledTable:
        """The quorum systems, formatted for display."""
        labels = {"requests_per_s": "maximum requests/s", "target": "utilisation target"}
        return TitledTable("", self.to_frame(), _labels=labels)

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"older zone"`` has the columns of the main table, for older nodes in one zone.
        ``"throughput"`` states and draws the maximum requests per second of a majority and of the best quorums.
        """
        return {
            "older zone": PlottedTable(
                self._analysis.ways_with_older_zone.title,
                self._frame_of(self._analysis.ways_with_older_zone),
                self._analysis.ways_with_older_zone,
            ),
            "throughput": QuorumThroughput(self),
        }

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the maximum throughput of each quorum system.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return self._analysis.ways.plot(ax)


@question("quorum-systems")
def quorum_systems(plan: ClusterDescription, older: float) -> Result:
    """Compare the quorums that a plan's replicas may have."""
    if not 0 < _check.share(older, "older") <= 1:
        raise InputError("older must be above 0%: it is the relative capacity of an older node, such as 50%")
    design = plan.design
    replicas = next(iter(design.held.values()))  # in the first region
    has_leader = design.placing.led
    if has_leader and design.replicas > 1:
        return DoesNotApply(
            plan, f"a {design.placing.head} orders the writes, so clients cannot choose quorums", instead="consistency"
        )
    if replicas < 3:
        reason = (
            "a single replica has no quorum"
            if replicas == 1
            else "two replicas have no quorum that tolerates a failure"
        )
        if replicas < design.replicas:
            reason = "quorums are compared within the first region, which has fewer than three replicas"
        return DoesNotApply(plan, reason, instead="replicas-and-zones")
    answer = QuorumChoice(plan, older)
    if design.cache is not None and not any(answer._analysis.node_requests):
        return DoesNotApply(plan, "the cache serves every request", instead="cold-cache")
    return answer
