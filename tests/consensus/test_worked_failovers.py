"""Commits, detectors and election timers with numbers that can be followed by hand."""

import math

import numpy as np
import pytest
from deployments import NETWORK
from scipy import stats
from trip_matrices import trips_of

from scalemodel.consensus import (
    Aurora,
    Chain,
    Deployment,
    EPaxos,
    FastPaxos,
    FixedTimeout,
    PhiAccrual,
    PrimaryBackup,
    Raft,
    RaftElection,
    Spanner,
    Swim,
    TrueTime,
    TwoPhaseCommit,
    expected_downtime,
    failover_budget,
    fit_two_phase_commit,
    tune_election,
)
from scalemodel.consensus.time_without_leader import ElectionDowntime
from scalemodel.latency import Constant, Exponential, Uniform
from scalemodel.units import days, ms, years

SITES = Deployment(NETWORK, storage=Constant(3 * ms))
"""From a, the round trips to a, b, c, d and e take 1, 10, 30, 70 and 90 ms; from b, 10, 1, 25, 60 and 85 ms."""

GROUPS = [Raft(SITES, "a"), PrimaryBackup(SITES, "b", acks=1), Raft(SITES, "b")]


@pytest.mark.parametrize(
    ("protocol", "commit_ms", "messages", "resilience"),
    [
        (PrimaryBackup(SITES, "b", acks=0), 10 + 3, 2 + 8, 0),
        (PrimaryBackup(SITES, "b", acks=3), 10 + 60 + 3, 2 + 8, 3),
        (Chain(SITES), (1 + 10 + 25 + 45 + 20 + 90) / 2 + 5 * 3, 6, 4),
        (Aurora(SITES, "b", write=4, read=2), 10 + 60 + 3, 2 + 10, 1),
        (EPaxos(SITES, conflict_rate=0.2), 1 + 33 + 0.2 * 33, 2 + 12 + 0.2 * 8, 2),
        (FastPaxos(SITES, "b", conflict_rate=0.2), 0.8 * 73 + 0.2 * (15 + 3 + 12.5 + 28 + 5), 14 + 0.2 * 9, 2),
        (Spanner(SITES, "b", clock=TrueTime(2 * ms, 1e-4, 60), overlapped=False), 10 + 28 + 2 * 5, 2 + 8, 2),
        (TwoPhaseCommit(GROUPS, per_participant=2 * ms), 1 + 6 + (10 + 28) + 33, 2 + 24 + 6, 1),
        (TwoPhaseCommit(GROUPS, parallel=True), 1 + (10 + 28), 2 + 24 + 6, 1),
    ],
    ids=lambda value: type(value).__name__,
)
def test_a_commit_from_the_first_site(protocol, commit_ms, messages, resilience):
    assert protocol.commit_latency("a").mean() / ms == pytest.approx(commit_ms)
    assert protocol.messages_per_commit == pytest.approx(messages)
    assert protocol.resilience == resilience


def test_reads_and_degraded_commits():
    aurora = Aurora(SITES, "b", write=3, read=3)
    assert [aurora.read_latency("a", kind).mean() / ms for kind in aurora.reads] == pytest.approx([11, 35])


def test_a_primary_waits_for_its_own_disk_too():
    """The backup answers 10 ms later, and the primary's write outlasts it with probability e^(-1/2) / 2."""
    pair = PrimaryBackup(Deployment(NETWORK, ["a", "b"], storage=Exponential(20 * ms)), "a")
    assert pair.round_latency().mean() / ms == pytest.approx(10 + 20 + 20 * math.exp(-0.5) / 2)


@pytest.mark.parametrize("commit", [None, 0.01])
def test_a_fit_weighs_repeated_measurements_by_their_precision(commit):
    """With weights of 4 and 1, the means of 20 and 25 ms count as 21 ms."""
    fit = fit_two_phase_commit([1, 10, 10, 100], [0.0101, 0.02, 0.025, 0.03], [0.001, 0.002, 0.004, 0.001], commit)
    assert fit.to_frame().iloc[2].to_dict() == pytest.approx(
        {"participants": 10, "measured_ms": 25, "model_ms": 21, "residual_ms": 4, "residual_in_deviations": 1}
    )
    assert fit.mean(1) == pytest.approx(0.0101)


def test_a_fixed_timeout_with_lost_heartbeats():
    """The last heartbeat that arrived is half an interval old, plus 1/4 of an interval for the lost ones."""
    assert FixedTimeout(0.4, 5.0, 0.1, loss=0.2).detection.mean() == pytest.approx(5.1 - 0.75 * 0.4, abs=0.004)
    # After a loss, the next heartbeat is due at the timeout, and is later than the last one in half of the cases.
    detector = FixedTimeout(0.4, 0.8, Uniform(0.1, 0.2), loss=0.2)
    assert detector.mistakes_per_year == pytest.approx(2 * years * 0.2 * (0.2 + 0.8 / 2))


def test_phi_reaches_its_threshold_at_the_timeout():
    """A gap is a geometric number of intervals, plus the difference of two delays."""
    gap = stats.norm(0.4 / 0.8 + 3, math.hypot(0.4 * stats.geom(0.8).std(), 0.3, 0.3))
    timeouts = {
        law: PhiAccrual(0.4, 2.0, Exponential(0.3), 0.2, law=law, pause=3.0).timeout
        for law in ("normal", "akka", "exponential")
    }
    assert timeouts["normal"] == pytest.approx(gap.isf(0.01))
    assert timeouts["akka"] == pytest.approx(gap.isf(0.01), abs=0.002)
    assert timeouts["exponential"] == pytest.approx(stats.expon(loc=3, scale=0.5).isf(0.01))
    assert PhiAccrual(0.4, 2.0, 0.0, least_deviation=0.25).timeout == pytest.approx(stats.norm(0.4, 0.25).isf(0.01))


def test_false_positives_of_swim():
    """A direct probe takes two messages within 0.5 s, and each of two indirect ones four within 1.5 s."""
    swim = Swim(4, 2.0, 0.5, 2, Exponential(0.3), 0.1, suspicion=3.0)
    unanswered = (1 - 0.81 * stats.gamma.cdf(0.5 / 0.3, 2)) * (1 - 0.81**2 * stats.gamma.cdf(5, 4)) ** 2
    assert swim.period / swim.probed == pytest.approx(2 * 27 / 19)
    assert swim.mistake_rate == pytest.approx(unanswered / 2 * (8 / 27 + 19 / 27 * unanswered) ** 3)


@pytest.mark.parametrize(("check_quorum", "disruption"), [(False, 0.0), (True, 7.0)])
def test_spurious_elections_from_losses_and_stalls(check_quorum, disruption):
    """Two lost heartbeats in a row depose the leader, and so do the 60% of stalls that exceed 0.4 s."""
    group = RaftElection(5, network=0.02, disk=0.05, check_quorum=check_quorum)
    stalls = {"stalls_per_day": 30, "stall": Uniform(0, 1), "disruption": disruption}
    tuning = tune_election(group, 12, [0.2], [0.5], loss=0.1, spread=3.0, trials=500, **stalls)
    row = tuning.rows.iloc[0]
    from_losses = 4 * 5 * years * 0.009 * (3 * 0.009**2 if check_quorum else 1)  # two of three others must agree
    assert row["needless_per_year"] == pytest.approx(from_losses + 0.6 * 30 * 365.25)
    failover = row["downtime_per_loss_ms"] * ms
    election = disruption or failover - (0.7 - 0.1)  # the first of four timers from 0.5 to 1.5 s has already run
    assert tuning.downtime(0.2, 0.5) == pytest.approx(12 * failover + row["needless_per_year"] * election, rel=1e-9)
    assert (tuning.best.heartbeat, tuning.best.low[0], tuning.best.high[0]) == pytest.approx((0.2, 0.5, 1.5))


def test_each_split_vote_costs_another_term():
    """Two timers within a tenth of their range split the vote in 19% of the terms."""
    expected = (3 + 6 / 3 + 0.6) / 0.81 + 0.6 + 0.05 - 0.4
    assert expected_downtime(2, 3, 3.0, 9.0, 0.6, heartbeat=0.8, disk=0.05) == pytest.approx(expected)


def test_the_table_of_simulated_elections():
    seconds = np.array([0.2, 0.3, 0.4, 0.6, 1.0])
    row = ElectionDowntime(RaftElection(3), seconds, np.array([1, 1, 1, 2, -1])).to_frame().iloc[0]
    expected = {"mean_ms": 500, "standard_error_ms": stats.sem(seconds / ms), "p50_ms": 400, "max_ms": 1000}
    expected |= {"contested": 0.4, "undecided": 0.2}
    assert row[list(expected)].to_dict() == pytest.approx(expected)


def test_three_failovers_fit_into_ten_days():
    row = failover_budget(20.0, 8e-5, 73.05, period=10 * days).to_frame().iloc[0]
    expected = {"downtime_mean_ms": 20_000, "downtime_p99_ms": 20_000, "budget_s": 69.12, "period_days": 10}
    expected |= {"used": 40 / 69.12, "chance_to_miss": stats.poisson.sf(3, 2)}
    assert row[list(expected)].to_dict() == pytest.approx(expected)


def test_epaxos_without_a_fast_quorum_takes_two_rounds_of_a_majority():
    """Seven replicas lie 10 ms apart on a line. The fast quorum is five, and the fourth replica is 30 ms away."""
    positions = np.arange(7) * 10 * ms
    line = Deployment(trips_of(list("abcdefg"), abs(positions[:, None] - positions)))
    assert EPaxos(line).commit_latency("a").mean() / ms == pytest.approx(40)
    assert EPaxos(line.without("e", "f", "g")).commit_latency("a").mean() / ms == pytest.approx(30 + 30)
