"""The time of a failover, the requests that it fails, and the election timers that shorten it."""

import math
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from typing import Any

import numpy as np
lazy import pandas as pd

from ...._base.arrays import Ints
from ...._planner.fix import Fix
from ...._planner.moves import ELECTION_TIMERS, KeyChange
from ...._planner.situations import Level
from ....cluster.operations import work
from ....cluster.tables import Cluster, Shards
from ....display import format_time
from ....failures import write_stalls_per_year
from ....latency import LogNormal
from ...cluster_model.checks.situations import domains
from ...cluster_model.design.design import Design
from ...cluster_model.model import ClusterModel
from ...cluster_model.state.key_availability import counted_failovers, replicas_that_stall_writes
from ...cluster_model.state.state import Model
from ..answer.analysis import SubjectAnalysis
lazy from ....consensus import ElectionTuning, FailoverTimeline, RaftElection, failover_timeline, tune_election

HEARTBEATS = (0.02, 0.05)
TIMEOUTS = (0.1, 0.15, 0.2, 0.3, 0.5, 0.7, 1.0, 2.0)
"""The heartbeat intervals and election timeouts that are tried besides the plan's, in seconds."""

MIN_TIMEOUT_ROUND_TRIPS = 10
"""The minimum election timeout, in round trips. The minimum heartbeat is one: https://etcd.io/docs/v3.5/tuning/."""

MIN_TIMEOUT_HEARTBEATS = 5
"""etcd refuses an election timeout of fewer heartbeat intervals."""

ELECTIONS_SIMULATED = 4_000
"""Elections simulated for each pair of timers: the mean then has a standard error below 1%."""

SLOW_FAILOVER_FACTOR = 2.0
"""The assumed p99 of a failover over its mean. A timeout that is drawn evenly from any range stays below it."""

MAX_DOWNTIME_RATIO = 0.95
"""Other timers are recommended if they reduce the time without a leader to at most this share."""


@dataclass(frozen=True, eq=False, repr=False)
class FailoverAnalysis(SubjectAnalysis):
    """The figures of `Failover`, which documents the fields."""

    restarts: float
    pauses: float
    pause: float
    disruption: float

    suggested_moves = (ELECTION_TIMERS,)

    @property
    def leader_term(self) -> str:
        """The store's term for the replica that accepts writes."""
        return self.plan.design.placing.head

    @cached_property
    def takeover(self) -> float:
        """Mean seconds until a failed leader is replaced."""
        seconds = self.plan.design.takeover
        assert seconds is not None
        return seconds

    @property
    def retry_seconds(self) -> float:
        """The time for which clients should retry, which covers the p99 of failovers."""
        if self.timeline is None:
            return SLOW_FAILOVER_FACTOR * self.takeover
        _, _, first_write_seconds = self.timeline.at(0.99)
        return first_write_seconds

    # ---- over one year

    @property
    def leaderless_seconds(self) -> float:
        """The seconds per year for which a key has no leader."""
        return self.restarts * self.takeover

    @property
    def followers_stall_writes(self) -> bool:
        """Whether a write also waits for a failed follower, as with Kafka's acks=all."""
        return replicas_that_stall_writes(self.plan.design) > 1

    @property
    def stalled_seconds(self) -> float:
        """The seconds per year for which the writes of a key wait for a failover."""
        return self.takeover * write_stalls_per_year(self.restarts, replicas_that_stall_writes(self.plan.design))

    @cached_property
    def model(self) -> Model:
        """The model of the plan, with `restarts` as its failovers per year."""
        design = self.plan.design
        return Model(replace(design, risks=replace(design.risks, failovers_per_year=self.restarts)), self.plan.workload)

    @property
    def share_of_error_budget(self) -> float | None:
        """The share of the error budget that failovers use, or None without an availability target."""
        target = self.plan.targets.availability
        if not target or target == 1:
            return None
        return counted_failovers(self.model.design, self.plan.workload.read_fraction) / (1 - target)

    @property
    def exceeds_error_budget(self) -> bool:
        """Whether failovers alone cause more downtime than the availability target allows."""
        return self.share_of_error_budget is not None and self.share_of_error_budget > 1

    # ---- one failure at peak

    @property
    def leader_read_fraction(self) -> float:
        """Share of the requests that are reads which need the leader."""
        reads_need_leader = self.plan.design.placing.reads_need_leader
        return self.plan.workload.read_fraction * (1 - self.peak.hit_ratio) if reads_need_leader else 0.0

    @cached_property
    def effects(self) -> pd.DataFrame:
        """The effect of the worst node, zone and region failure, in that order."""
        rows = [self._effect_of(level) for level, count in domains(self.plan.design).items() if count > 1]
        columns = ["lost", "keys_without_leader_percent", "failing_requests_per_s", "failed_requests", "replaced"]
        if self.followers_stall_writes:
            columns.append("stalled_writes_percent")
        return pd.DataFrame(rows, columns=columns)

    def _effect_of(self, level: Level) -> dict[str, Any]:
        tables = self.plan.design.tables
        workload = self.plan.workload
        nodes = tables.nodes
        domain_of_node: Ints = {"node": np.arange(len(nodes)), "zone": nodes.zone, "region": nodes.region}[level]
        leaderless_share = _largest_leaderless_share(tables, domain_of_node, is_single_node=level == "node")
        stalled_share = leaderless_share
        if self.followers_stall_writes:
            stalled_share = max(stalled_share, _largest_share_in_a_domain(tables.shards, domain_of_node))
        failing_share = leaderless_share * self.leader_read_fraction + stalled_share * (1 - workload.read_fraction)
        failing_rate = workload.load.peak() * failing_share
        after_failover = Model(self.plan.design, workload).under(workload.load.peak(), level)
        return {
            "lost": f"one {level}",
            "keys_without_leader_percent": 100 * leaderless_share,
            "failing_requests_per_s": failing_rate,
            "failed_requests": failing_rate * self.takeover,
            "replaced": after_failover.without_quorum < 1e-6,
            "stalled_writes_percent": 100 * stalled_share,
        }

    # ---- the election

    @cached_property
    def election(self) -> RaftElection | None:
        """The election that the plan describes, with timers in seconds."""
        election = self.plan.design.election
        if election is None or not election.tick:
            return election
        shortest, longest = election.spans  # each member's timeouts, converted from ticks to seconds
        return replace(election, tick=0.0, timeout=tuple(zip(shortest.tolist(), longest.tolist(), strict=True)))

    @cached_property
    def timeline(self) -> FailoverTimeline | None:
        """The steps of an election; None where the plan does not describe one."""
        election = self.plan.design.election
        return None if election is None else failover_timeline(election)

    @cached_property
    def _tuning(self) -> ElectionTuning | None:
        """The time without a leader with continuous timers; None where the plan does not describe any."""
        if self.election is None:
            return None
        round_trip = self.election.round_trip()
        heartbeats = [seconds for seconds in HEARTBEATS if seconds >= round_trip]
        heartbeats = heartbeats or [math.ceil(20 * round_trip) / 20]  # rounded up to a multiple of 50 ms
        timeouts = [seconds for seconds in TIMEOUTS if seconds >= MIN_TIMEOUT_ROUND_TRIPS * round_trip]
        timeouts = timeouts or [MIN_TIMEOUT_ROUND_TRIPS * heartbeats[0]]
        return tune_election(
            self.election,
            self.restarts,
            heartbeats=sorted({*heartbeats, self.election.heartbeat}),
            timeouts=sorted({*timeouts, timeout_of(self.election)}),
            stalls_per_day=self.pauses,
            stall=LogNormal(median=self.pause, sigma=1.0) if self.pauses else None,
            trials=ELECTIONS_SIMULATED,
            disruption=self.disruption,
        )

    @cached_property
    def all_timers(self) -> ElectionTuning | None:
        """The time without a leader for other timers, as an `ElectionTuning`. None without `risks.election`.

        It includes timers that etcd refuses.
        """
        if self._tuning is None or self.timers is None:
            return None
        return replace(self._tuning, rows=self.timers.rows.combine_first(self._tuning.rows))

    @cached_property
    def timers(self) -> ElectionTuning | None:
        """The time without a leader for the plan's timers, and for the others that etcd accepts."""
        tuning = self._tuning
        if tuning is None or self.election is None:
            return None
        timers_ms = tuning.rows[["heartbeat_ms", "timeout_low_ms"]].to_numpy()
        is_planned = np.isclose(timers_ms / 1e3, (self.election.heartbeat, timeout_of(self.election))).all(axis=1)
        is_allowed = timers_ms[:, 1] >= MIN_TIMEOUT_HEARTBEATS * timers_ms[:, 0]
        return self._with_plan_takeovers(replace(tuning, rows=tuning.rows[is_planned | is_allowed]))

    def _with_plan_takeovers(self, tuning: ElectionTuning) -> ElectionTuning:
        """Give each row the failover time of a plan, which counts its timers in ticks and waits for the first write."""
        rows = tuning.rows
        designs = map(self.design_with, rows["heartbeat_ms"] / 1e3, rows["timeout_low_ms"] / 1e3, strict=False)
        takeovers_ms = 1e3 * np.array([design.takeover for design in designs])
        yearly_seconds = (
            rows["downtime_per_year_s"] + self.restarts * (takeovers_ms - rows["downtime_per_loss_ms"]) / 1e3
        )
        return replace(tuning, rows=rows.assign(downtime_per_loss_ms=takeovers_ms, downtime_per_year_s=yearly_seconds))

    def design_with(self, heartbeat: float, timeout: float) -> Design:
        """Return the design with other timers, in seconds."""
        design = self.model.design
        election = _with_timers(design.risks.election, heartbeat, timeout)
        return replace(design, risks=replace(design.risks, election=election))

    def yearly_downtime_with(self, election: RaftElection) -> float:
        """Return the seconds of downtime per year with the timers of an election, counting false failovers."""
        assert self.timers is not None
        return self.timers.downtime(election.heartbeat, timeout_of(election))

    @property
    def advised_election(self) -> RaftElection | None:
        """The election with timers that cause clearly less downtime, counting false failovers."""
        if self.timers is None or self.election is None:
            return None
        best = self.timers.best
        is_better = self.yearly_downtime_with(best) < MAX_DOWNTIME_RATIO * self.yearly_downtime_with(self.election)
        return best if is_better else None

    @cached_property
    def proposed_fix(self) -> Fix[ClusterModel] | None:
        """The change to the advised timers."""
        current = self.election
        best = self.advised_election
        if current is None or best is None:
            return None
        change = {"risks.election.heartbeat": best.heartbeat, "risks.election.timeout": timeout_of(best)}
        is_shorter = timeout_of(best) < timeout_of(current)
        tradeoff = "pauses cause more false failovers" if is_shorter else "a failover takes longer"
        label = f"a heartbeat of {format_time(best.heartbeat)}, an election timeout of {format_time(timeout_of(best))}"
        return self.checked_fix(KeyChange(ELECTION_TIMERS, label, change, tradeoff))


@lru_cache(maxsize=64)  # elections compare by identity, and the same election is simulated only once
def _with_timers(election: RaftElection, heartbeat: float, timeout: float) -> RaftElection:
    """Return the election of a plan whose table [risks.election] has other timers."""
    return election.etcd(election.members, heartbeat, timeout, network=election.network, disk=election.disk)


def timeout_of(election: RaftElection) -> float:
    """Return the configured election timeout: the lower end of the first member's random range."""
    return election.low[0]


def _largest_leaderless_share(tables: Cluster, domain_of_node: Ints, *, is_single_node: bool) -> float:
    """Return the largest share of the keys that have no leader when one node, zone or region fails."""
    shards = tables.shards
    domain_of_leader = domain_of_node[shards.members[:, 0]]  # member 0 is the leader
    share = float(np.bincount(domain_of_leader, shards.share).max())
    if is_single_node:
        return share
    for domain in np.unique(domain_of_node):  # keys that lose their majority cannot elect a leader either
        _, unserved_writes = work(tables.without(domain_of_node == domain)).unserved
        share = max(share, float(shards.share @ ((unserved_writes > 0) | (domain_of_leader == domain))))
    return share


def _largest_share_in_a_domain(shards: Shards, domain_of_node: Ints) -> float:
    """Return the largest share of the keys that have a replica in one node, zone or region."""
    domains_of_shard = np.sort(domain_of_node[shards.members], axis=1)
    is_first_in_domain = np.diff(domains_of_shard, axis=1, prepend=-1) > 0  # count a shard once per domain
    return float(np.bincount(domains_of_shard.ravel(), (shards.share[:, None] * is_first_in_domain).ravel()).max())
