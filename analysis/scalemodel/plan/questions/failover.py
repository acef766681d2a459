"""How long does a failover take?"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np

from ... import _check
from ..._arrays import Ints
from ..._lazy import Axes, pd
from ..._planner.fix import Fix
from ..._planner.moves import ELECTION_TIMERS, KeyChange
from ...cluster.operations import work
from ...cluster.tables import Shards
from ...display import PALETTE, Shown, axes, format_count, format_share, format_time
from ...errors import InputError
from ...failures import write_stalls_per_year
from ...latency import LogNormal
from ...units import years
from ..cluster_model.checks.situations import domains
from ..cluster_model.model import ClusterModel
from ..cluster_model.state.key_availability import counted_failovers, has_failovers, replicas_that_stall_writes
from ..cluster_model.state.state import Model
from ..values.note import Note, assumed
from ..values.shape import Essential
from .answer_estimates import Gist
from .figure import Figure
from .result import AnswerWithFix, DoesNotApply, NotApplicable, PlottedTable, Result, question

if TYPE_CHECKING:
    from ...consensus import ElectionTuning, FailoverTimeline, RaftElection
    from ..file.descriptions.cluster_description import ClusterDescription

HEARTBEATS = (0.02, 0.05)
TIMEOUTS = (0.1, 0.15, 0.2, 0.3, 0.5, 0.7, 1.0, 2.0)
"""The heartbeat intervals and election timeouts that are tried besides the plan's, in seconds."""

COMMON_AVAILABILITY_TARGETS = (0.999, 0.9999, 0.99999)
"""Availability targets that the chart shows beside the plan's own."""

MIN_TIMEOUT_ROUND_TRIPS = 10
"""The minimum election timeout, in round trips. The minimum heartbeat is one: https://etcd.io/docs/v3.5/tuning/."""

ELECTIONS_SIMULATED = 4_000
"""Elections simulated for each pair of timers: the mean then has a standard error below 1%."""

SLOW_FAILOVER_FACTOR = 2.0
"""The assumed p99 of a failover over its mean. A timeout that is drawn evenly from any range stays below it."""

MAX_DOWNTIME_RATIO = 0.95
"""Other timers are recommended if they reduce the time without a leader to at most this share."""


@dataclass(frozen=True, eq=False, repr=False)
class Failover(AnswerWithFix):
    """The time from the failure of a leader to the first write on its successor.

    Attributes
    ----------
    plan : Plan
    restarts : float
        The number of failures and restarts per node per year.
    pauses : float
        The number of times per day that a node pauses and misses heartbeats.
    pause : float
        The median duration of a pause, in seconds.
    disruption : float
        The seconds for which a false failover disrupts the clients.
    """

    plan: "ClusterDescription" = field(repr=False)
    restarts: float
    pauses: float
    pause: float
    disruption: float = 1.0

    _subject_moves = (ELECTION_TIMERS,)

    _taught = (*AnswerWithFix._taught, "takeover", "timers")
    downtime_per_year = Figure[float]("Seconds without a leader per year.")
    share_of_target = Figure[float | None]("The share of the error budget that failovers use.")
    retry_seconds = Figure[float]("The time for which clients should retry, which covers the p99 of failovers.")
    best_heartbeat = Figure[float | None]("The recommended heartbeat interval, in seconds.")
    best_timeout = Figure[float | None]("The recommended election timeout, in seconds.")
    unavailability = Figure[float | None]("The yearly unavailability, including failovers.")

    @property
    def head(self) -> str:
        """The store's term for the replica that accepts writes."""
        return self.plan.design.placing.head

    @cached_property
    def election(self) -> "RaftElection | None":
        """The election that the plan describes, with timers in seconds."""
        election = self.plan.design.election
        if election is None or not election.tick:
            return election
        return replace(election, tick=0.0, timeout=tuple(zip(*(span.tolist() for span in election.spans), strict=True)))

    @cached_property
    def timeline(self) -> "FailoverTimeline | None":
        """The steps of an election; None where the plan does not describe one."""
        from ...consensus import failover_timeline

        election = self.plan.design.election
        return None if election is None else failover_timeline(election)

    @cached_property
    def timers(self) -> "ElectionTuning | None":
        """The time without a leader for other timers; None where the plan does not describe any."""
        from ...consensus import tune_election

        if self.election is None:
            return None
        round_trip = self.election.round_trip()
        heartbeats = [seconds for seconds in HEARTBEATS if seconds >= round_trip] or [math.ceil(20 * round_trip) / 20]
        timeouts = [seconds for seconds in TIMEOUTS if seconds >= MIN_TIMEOUT_ROUND_TRIPS * round_trip] or [
            MIN_TIMEOUT_ROUND_TRIPS * heartbeats[0]
        ]
        return tune_election(
            self.election,
            self.restarts,
            heartbeats=sorted({*heartbeats, self.election.heartbeat}),
            timeouts=sorted({*timeouts, self.election.low[0]}),
            stalls_per_day=self.pauses,
            stall=LogNormal(self.pause, 1.0),
            trials=ELECTIONS_SIMULATED,
            disruption=self.disruption,
        )

    @cached_property
    def takeover(self) -> float:
        """Mean seconds until a failed leader is replaced."""
        seconds = self.plan.design.takeover
        assert seconds is not None
        return seconds

    @property
    def _retry_seconds(self) -> float:
        return SLOW_FAILOVER_FACTOR * self.takeover if self.timeline is None else self.timeline.at(0.99)[-1]

    @property
    def _retry_advice(self) -> str:
        basis = "twice the mean time" if self.timeline is None else "the p99 of the time"
        return f"retry for more than {format_time(self._retry_seconds)}, {basis} to replace a failed {self.head}"

    @property
    def downtime(self) -> float:
        """The seconds per year for which a key has no leader."""
        return self.restarts * self.takeover

    @property
    def _followers_stall_writes(self) -> bool:
        return replicas_that_stall_writes(self.plan.design) > 1

    @property
    def _stalled_seconds(self) -> float:
        """The seconds per year for which the writes of a key wait for a failover."""
        return self.takeover * write_stalls_per_year(self.restarts, replicas_that_stall_writes(self.plan.design))

    @property
    def used(self) -> float | None:
        """The share of the error budget that failovers use, or None without an availability target."""
        target = self.plan.targets.availability
        if not target or target == 1:
            return None
        return counted_failovers(self._model.design, self.plan.workload.read_fraction) / (1 - target)

    @cached_property
    def _model(self) -> Model:
        """The plan with this number of failovers."""
        design = self.plan.design
        return Model(replace(design, risks=replace(design.risks, failovers_per_year=self.restarts)), self.plan.workload)

    @property
    def reading(self) -> float:
        """Share of the requests that are reads which need the leader."""
        reads_need_leader = self.plan.design.placing.reads_need_leader
        return self.plan.workload.read_fraction * (1 - self.peak.hit_ratio) if reads_need_leader else 0.0

    @cached_property
    def losses(self) -> "pd.DataFrame":
        """The effect of the worst node, zone and region failure."""
        design = self.plan.design
        workload = self.plan.workload
        peak = self.plan.workload.load.peak()
        nodes = design.tables.nodes
        shards = design.tables.shards
        rows = []
        stalled_percentages = []
        for level, domain_count in domains(design).items():
            if domain_count > 1:
                domain_of_node: Ints = {"node": np.arange(len(nodes)), "zone": nodes.zone, "region": nodes.region}[
                    level
                ]
                leaderless_share = float(np.bincount(domain_of_node[shards.members[:, 0]], shards.share).max())
                # In a zone or region failure, keys that lose their majority cannot elect a leader either.
                for domain in np.unique(domain_of_node) if level != "node" else ():
                    lacks_majority = work(design.tables.without(domain_of_node == domain)).unserved[1] > 0
                    leaderless_share = max(
                        leaderless_share,
                        float(shards.share @ (lacks_majority | (domain_of_node[shards.members[:, 0]] == domain))),
                    )
                served_share = 1 - Model(design, workload).under(peak, level).without_quorum
                stalled_share = leaderless_share
                if self._followers_stall_writes:
                    stalled_share = max(stalled_share, _largest_share_in_a_domain(shards, domain_of_node))
                stalled_percentages.append(100 * stalled_share)
                failing_rate = peak * (leaderless_share * self.reading + stalled_share * (1 - workload.read_fraction))
                rows.append(
                    (
                        f"one {level}",
                        100 * leaderless_share,
                        failing_rate,
                        failing_rate * self.takeover,
                        served_share > 1 - 1e-6,
                    )
                )
        columns = ["lost", "keys_without_leader_percent", "failing_requests_per_s", "failed_requests", "replaced"]
        frame = pd.DataFrame(rows, columns=columns)
        return frame.assign(stalled_writes_percent=stalled_percentages) if self._followers_stall_writes else frame

    @cached_property
    def better(self) -> "RaftElection | None":
        """The election with timers that leave clearly less time without a leader.

        It ignores `disruption`, so it need not be recommended. The recommended timers are in `change`.
        """
        return replace(self, disruption=0.0)._advised_election

    @property
    def _advised_election(self) -> "RaftElection | None":
        """The election with timers that cause clearly less downtime, counting false failovers."""
        if self.timers is None or self.election is None:
            return None
        current_downtime, best_downtime = (
            self.timers.downtime(election.heartbeat, election.low[0]) for election in (self.election, self.timers.best)
        )
        return self.timers.best if best_downtime < MAX_DOWNTIME_RATIO * current_downtime else None

    @cached_property
    def _own_fix(self) -> Fix[ClusterModel] | None:
        current = self.election
        best = self._advised_election
        if current is None or best is None:
            return None
        change = {"risks.election.heartbeat": best.heartbeat, "risks.election.timeout": best.low[0]}
        is_shorter = best.low[0] < current.low[0]
        tradeoff = "pauses cause more false failovers" if is_shorter else "a failover takes longer"
        label = f"a heartbeat of {format_time(best.heartbeat)}, an election timeout of {format_time(best.low[0])}"
        return self._checked_fix(KeyChange(ELECTION_TIMERS, label, change, tradeoff))

    @property
    def _decision(self) -> str:
        """Which timers to set, or for how long clients must retry."""
        current = self.election
        best = self._advised_election
        if current is not None and best is not None and self._own_fix is not None:
            timers = (
                f"the heartbeat to {format_time(best.heartbeat)} and the election timeout to {format_time(best.low[0])}"
            )
            return (
                f"Set {timers} "
                f"(now {format_time(current.heartbeat)} and {format_time(current.low[0])}){self._resize_clause}"
            )
        if self.used is not None and self.used > 1:
            share = f"failovers use {format_share(self.used)} of the error budget"
            return f"Switch over to another {self.head} before each planned restart: {share}"
        return f"Configure clients to {self._retry_advice}"

    @property
    def _own_assumptions(self) -> list[Note]:
        key = "risks.failovers_per_year"
        is_default = self.plan.value(key) is None and self.restarts == self.plan.design.risks.failovers_per_year
        return [assumed("failovers", key, f"{self.restarts:g} per year")] if is_default else []

    @property
    def _findings(self) -> tuple[str, ...]:
        findings = []
        if len(self.losses):
            node_failure_row = self.losses.iloc[0]
            request_noun = "requests" if self.reading else "writes"
            share = node_failure_row["keys_without_leader_percent"] / 100
            keys = "all keys" if share > 1 - 1e-9 else f"up to {format_share(share)} of the keys"
            effect = f"It affects {keys}."
            if self._followers_stall_writes:
                stalled_share = format_share(node_failure_row["stalled_writes_percent"] / 100)
                effect = f"It stalls {stalled_share} of the writes, because they also wait for a failed follower."
            findings.append(
                f"A failover takes {format_time(self.takeover)} on average, and fails "
                f"{format_count(node_failure_row['failed_requests'])} {request_noun} at peak. {effect}"
            )
        budget = "" if self.used is None else f" That is {format_share(self.used)} of the error budget."
        frequency = f"With {self.restarts:g} failures and restarts per node per year"
        outage = "the writes of a key stall" if self._followers_stall_writes else f"a key has no {self.head}"
        findings.append(f"{frequency}, {outage} for {format_time(self._stalled_seconds)} in total.{budget}")
        unrecoverable_failures = [str(row["lost"]) for _, row in self.losses.iterrows() if not row["replaced"]]
        if unrecoverable_failures:
            failure = unrecoverable_failures[0]
            findings.append(
                Essential(f"With {failure} down, some keys cannot fail over, because too few replicas remain.")
            )
        elif (
            self._own_fix
            and self.timers is not None
            and self._advised_election is not None
            and self.election is not None
        ):
            downtime_after, downtime_before = (
                format_time(self.timers.downtime(election.heartbeat, election.low[0]))
                for election in (self._advised_election, self.election)
            )
            findings.append(
                f"The new timers cut the downtime from {downtime_before} to {downtime_after} per year, "
                f"counting {format_time(self.disruption)} for each false failover."
            )
        elif self.election is not None and self._advised_election is None:
            findings.append(
                f"Keep the election timeout of {format_time(self.election.low[0])}. No other timers clearly cut the "
                f"downtime, counting {format_time(self.disruption)} for each false failover."
            )
        return tuple(findings)

    @property
    def _gist_without_change(self) -> Gist:
        if self.used is not None and self.used > 1:
            return Gist("over budget", f"failovers use {format_share(self.used)} of the error budget", self.used)
        return Gist("retry", "failovers stay within the error budget")

    @property
    def numbers(self) -> Mapping[str, Any]:
        """The failover time, the time without a leader per year, and the best timers, all in seconds."""
        best = self._advised_election or self.election
        return {
            "takeover": self.takeover,
            "retry_seconds": self._retry_seconds,
            "downtime_per_year": self.downtime,
            "share_of_target": self.used,
            "best_heartbeat": None if best is None else best.heartbeat,
            "best_timeout": None if best is None else best.low[0],
            "unavailability": self._model.yearly_unavailability,
        }

    def to_frame(self) -> "pd.DataFrame":
        """Return a row for the failure of a node, a zone and a region."""
        return self.losses

    @property
    def parts(self) -> Mapping[str, Shown]:
        """The steps of an election, and its timers."""
        steps = self.timeline
        timers = self.timers
        return {
            "steps": NotApplicable() if steps is None else PlottedTable("", steps.to_frame(), steps),
            "timers": NotApplicable()
            if timers is None
            else PlottedTable("", _best_timers_table(timers.to_frame()), timers),
        }

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the yearly time without a leader beside the downtime that availability targets allow."""
        targets = sorted({*COMMON_AVAILABILITY_TARGETS, self.plan.targets.availability or 1} - {1})
        names = ["failovers", *(f"allowed by {100 * target:.10g}%" for target in targets)]
        seconds = [self._stalled_seconds, *((1 - target) * years for target in targets)]
        ax = axes(ax, height=1.4 + 0.4 * len(names))
        bars = ax.barh(names, seconds, color=[PALETTE[0], *[PALETTE[6]] * len(targets)])
        ax.bar_label(bars, [format_time(time) for time in seconds], padding=4)
        ax.set_xscale("log")
        ax.set(xlabel="seconds per year", xlim=(min(time for time in seconds if time) / 10, 5 * max(seconds)))
        outage = "with stalled writes" if self._followers_stall_writes else f"without a {self.head}"
        ax.set_title(f"Time {outage}, with {self.restarts:g} failovers per year")
        ax.xaxis.set_major_formatter("{x:,g}")
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        return ax


def _largest_share_in_a_domain(shards: Shards, domain_of_node: Ints) -> float:
    """Return the largest share of the keys that have a replica in one node, zone or region."""
    domains_of_shard = np.sort(domain_of_node[shards.members], axis=1)
    is_first_in_domain = np.diff(domains_of_shard, axis=1, prepend=-1) > 0
    return float(np.bincount(domains_of_shard.ravel(), (shards.share[:, None] * is_first_in_domain).ravel()).max())


def _best_timers_table(timers: "pd.DataFrame") -> "pd.DataFrame":
    """Return the eight best pairs of timers, with the columns of the answer."""
    columns = ["heartbeat_ms", "timeout_low_ms", "downtime_per_loss_ms", "needless_per_year", "downtime_per_year_s"]
    new_column_names = {
        "timeout_low_ms": "timeout_ms",
        "needless_per_year": "needless_elections_per_year",
        "downtime_per_year_s": "downtime_per_year_seconds",
    }
    return timers.sort_values("downtime_per_year_s", kind="stable")[columns].rename(columns=new_column_names).head(8)


@question("failover")
def failover(
    plan: "ClusterDescription", restarts: float | None, pauses: float, pause: float, disruption: float
) -> Result:
    """Find how long a failover takes; the options are those of `Plan.failover`."""
    restarts = plan.design.risks.failovers_per_year if restarts is None else restarts
    _check.number(restarts, "restarts")
    _check.number(pauses, "pauses")
    _check.number(disruption, "disruption")
    _check.positive(pause, "pause", " in seconds")
    design = plan.design
    if not design.placing.led:
        return DoesNotApply(plan, "any replica accepts writes, so there is no failover", "replicas-and-zones")
    if design.replicas > 1 and design.placing.promotable == 1:
        return DoesNotApply(
            plan, "there is no standby, and an operator must promote a read replica", "replicas-and-zones"
        )
    if not has_failovers(design):
        return DoesNotApply(plan, "each key has a single replica, so there is no failover", "data-loss")
    if design.takeover is None:
        if design.placing.partition or design.placing.hosted:
            return DoesNotApply(plan, "the provider handles failover and does not publish its duration", "headroom")
        raise InputError("the failover time is unknown: set placement.takeover in the plan, such as 10 s")
    return Failover(plan, restarts, pauses, pause, disruption)
