"""The five laws of tests/README.md, for failure detectors, elections and commits."""

import itertools

import numpy as np
import pandas as pd
import pytest
from laws import Refused, assert_arguments_count, assert_displays, assert_same, assert_units_agree, round_draws, seeds

from scalemodel import consensus
from scalemodel.errors import InputError
from scalemodel.latency import Constant, Empirical, Exponential, Uniform
from scalemodel.topology import RoundTrips, Topology

TRIPS = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
PROTOCOLS = [consensus.Raft, consensus.MultiPaxos, consensus.Spanner]
LEADERLESS_PROTOCOLS = [consensus.EPaxos]


def detector_figures(detector, unit=1):
    return [detector.mistake_rate * unit, detector.detection.mean() / unit]


def mean_downtime(election):
    return consensus.election_downtime(election, 1000).mean


# --- units


def fixed_timeout(draw, time, unit):
    interval = draw()
    timers = time(interval), time(draw(2, 5) * interval)
    networks = time(draw(1, 3)), Empirical(unit * np.array([1, 2, 1 + interval, 1 + interval]))
    return [consensus.FixedTimeout(*timers, network, 0.01).mistake_rate * unit for network in networks]


def phi_accrual(draw, time, unit):
    detector = consensus.PhiAccrual(time(draw()), 8, time(1), 0.01, pause=time(draw()), least_deviation=time(draw()))
    return detector_figures(detector, unit)


def swim(draw, time, unit):
    delay = draw()
    return detector_figures(consensus.Swim(10, time(7 * delay), time(3 * delay), 3, time(delay), 0.1), unit)


def elections(draw, time, unit):
    heartbeat = draw(3, 30)
    timeout = time(10 * heartbeat), time(20 * heartbeat)
    delays = {"network": time(1), "disk": time(1)}
    groups = [
        consensus.RaftElection(5, timeout, time(heartbeat), timer_slack=time(1), **delays),
        consensus.RaftElection(3, (3, 6), time(9), tick=time(3), network=time(1)),
        consensus.RaftElection.etcd(3, time(heartbeat + 4), time(5 * (heartbeat + 4)), **delays),
        consensus.LeaseElection(3, timeout[0], time(heartbeat), (0, time(heartbeat)), **delays),
    ]
    formula = consensus.expected_downtime(4, 5, *timeout, time(1), time(heartbeat), time(1))
    return np.array([formula, *map(mean_downtime, groups)]) / unit


def tuning(draw, time, unit):
    heartbeat = draw(5, 50)
    timeouts = [time(beats * heartbeat) for beats in (2, 3, 5)]
    group = consensus.RaftElection(3, timeouts[:2], time(heartbeat), network=time(1))
    result = consensus.tune_election(
        group, 12 / unit, [time(heartbeat)], timeouts, loss=0.01, trials=100, disruption=time(100)
    )
    return [result.downtime(time(heartbeat), timeout) for timeout in timeouts]


def commits(draw, time, unit):
    fit = consensus.fit_two_phase_commit([1, 2, 5], [time(10), time(20), time(30)], [time(1)] * 3, time(draw(1, 5)))
    times = [
        consensus.TrueTime(time(draw()), 0.001, time(1000)).commit_wait.mean(),
        consensus.Batch(time(draw()), 1 / unit).wait.mean(),
        consensus.failover_budget(time(1), 0.001, period=time(draw(100, 1000))).budget,
        fit.prepare,
    ]
    return np.array(times) / unit


@seeds()
@pytest.mark.parametrize("call", [fixed_timeout, phi_accrual, swim, elections, tuning, commits])
def test_units(call, seed):
    assert_units_agree(call, seed, rel=1e-6)


def test_a_duration_is_no_number_of_ticks():
    with pytest.raises(InputError, match="ticks"):
        consensus.RaftElection(3, (pd.Timedelta("1s"), pd.Timedelta("2s")), 0.1, tick=0.1)


# --- order and form


@pytest.mark.parametrize("protocol", PROTOCOLS + LEADERLESS_PROTOCOLS)
def test_the_order_of_replicas_and_the_form_of_clients_change_nothing(protocol):
    options = {"leader": "eu"} if protocol in PROTOCOLS else {}
    deployments = [
        consensus.Deployment(TRIPS, ["us", "eu", "asia"], {"us": 3, "asia": 1}),
        consensus.Deployment(TRIPS, ["asia", "us", "eu"], pd.Series({"asia": 1, "us": 3})),
    ]
    assert_same(*(protocol(deployment, **options).commit_latency().mean() for deployment in deployments))


def test_the_order_of_timers_changes_no_advice():
    results = [
        consensus.tune_election(consensus.RaftElection(3), 12, heartbeats, timeouts, loss=0.01, trials=100)
        for heartbeats, timeouts in [([0.05, 0.1], [0.2, 0.3, 0.5]), ([0.1, 0.05], pd.Series([0.5, 0.3, 0.2]))]
    ]
    assert_same(*([result.best.heartbeat, result.best.low] for result in results))
    assert_displays(results[0])


# --- two routes


@pytest.mark.parametrize("delay", [0, 0.00025, 0.0005, 0.001])
def test_a_heartbeat_at_the_timeout_is_as_late_as_with_any_jitter(delay):
    for network in (delay, Uniform(delay, delay + 1e-6)):
        detector = consensus.FixedTimeout(1, 3, network, 0.01)
        assert_same(detector.mistake_rate, 0.99 * 0.01**2 * (0.01 + 0.99 / 2), rel=1e-6)
    assert_same(consensus.FixedTimeout(1, 3.000001, delay, 0.01).mistake_rate, 0.99 * 0.01**3)
    assert_same(consensus.FixedTimeout(1, 2.999999, delay, 0.01).mistake_rate, 0.99 * 0.01**2)


@seeds()
@pytest.mark.parametrize("tick", [0, 0.1])
def test_an_election_between_two_members_agrees_with_their_timers(tick, seed):
    """Both stand for election in each term, until one asks before the timer of the other fires."""
    generator = np.random.default_rng(seed)
    trials = 50_000
    delay = 0.13
    starts = -tick * generator.random((trials, 2))  # the latest tick of each clock
    times = np.full(trials, np.nan)
    while np.isnan(times).any():
        starts += tick * generator.integers(5, 10, starts.shape) if tick else generator.uniform(0.5, 0.9, starts.shape)
        is_won = np.isnan(times) & (np.ptp(starts, axis=1) > delay)
        times[is_won] = starts[is_won].min(axis=1) + 2 * delay
    group = consensus.RaftElection(2, (5, 9) if tick else (0.5, 0.9), network=delay, tick=tick, start="cold")
    result = consensus.election_downtime(group, trials, seed)
    assert result.mean == pytest.approx(times.mean(), abs=5 * result.standard_error)
    assert_displays(result)


def test_the_round_trips_of_an_election_are_no_part_of_its_detection():
    regions = ["us", "eu", "asia"]
    trips = RoundTrips(dict.fromkeys(itertools.combinations(regions, 2), 0.1), within=0.0)
    groups = [
        consensus.RaftElection(Topology(regions, None, {"region": regions}, trips), (1, 2), 0.1, network=0),
        consensus.RaftElection(3, (1, 2), 0.1, network=0.05),
    ]
    assert_same(*(consensus.failover_timeline(group, 1000).at(0.5) for group in groups))


# --- arguments count

GROUP_VALUES = {"members": 3, "heartbeat": 0.05, "network": 0.005, "disk": 0.005, "down": 1}
GROUP_VALUES |= {"start": "cold", "until": "commit"}
ARGUMENTS = {
    "FixedTimeout": (
        lambda **arguments: detector_figures(consensus.FixedTimeout(**arguments)),
        {},
        {"interval": 2, "timeout": 5, "network": 0.1, "loss": 0.1},
    ),
    **{
        f"PhiAccrual, {law}": (
            lambda **arguments: detector_figures(consensus.PhiAccrual(**arguments)),
            {"law": law},
            {"interval": 2, "threshold": 5, "network": 0.1, "loss": 0.1, "pause": 3, "least_deviation": 2},
        )
        for law in ("normal", "akka", "exponential")
    },
    "Swim": (
        lambda **arguments: detector_figures(consensus.Swim(**arguments)),
        {"network": Exponential(0.1)},
        {"members": 10, "period": 2, "timeout": 0.3, "helpers": 1, "loss": 0.1, "suspicion": 2},
    ),
    # Exceptions: a cold start has no heartbeat, and ticks have no `timer_slack`.
    "RaftElection": (
        lambda **arguments: mean_downtime(consensus.RaftElection(**arguments)),
        {"network": Exponential(0.02), "logs": [1, 1, 1, 2, 2]},
        GROUP_VALUES
        | {"timeout": (0.2, 0.3), "timer_slack": 0.2, "pre_vote": True, "check_quorum": True, "reset": "term"}
        | {"priorities": [1, 2, 3, 4, 5], "logs": None, "leader": "n4", "members": Refused(3, "logs")},
    ),
    "RaftElection without logs": (
        lambda **arguments: mean_downtime(consensus.RaftElection(**arguments)),
        {},
        {"members": 3},
    ),
    "LeaseElection": (
        lambda **arguments: mean_downtime(consensus.LeaseElection(**arguments)),
        {},
        GROUP_VALUES | {"lease": 5, "backoff": (0, 2), "drift": 0.01},
    ),
    "tune_election": (
        lambda **arguments: consensus.tune_election(consensus.RaftElection(3), 12, [0.1], [0.3], **arguments).rows,
        {"loss": 0.01, "trials": 100},
        {"loss": 0.1, "trials": 200, "delay": Exponential(0.1), "spread": 3, "seed": 1, "disruption": 1}
        | {"stall": Constant(1), "stalls_per_day": Refused(1, "need a duration")},
    ),
}


@pytest.mark.parametrize("name", ARGUMENTS)
def test_arguments_count(name):
    assert_arguments_count(*ARGUMENTS[name])


@pytest.mark.parametrize("law", ["normal", "akka", "exponential"])
def test_a_pause_adds_its_length_to_the_timeout(law):
    assert_same(consensus.PhiAccrual(law=law, pause=3).timeout, consensus.PhiAccrual(law=law).timeout + 3)


# --- ends


@seeds()
def test_an_instant_election_ends_with_the_first_timeout(seed):
    members = round_draws(seed)(3, 10)
    result = consensus.election_downtime(consensus.RaftElection(members, (1, 2), 0.1, network=0), 5000, seed)
    assert result.mean == pytest.approx(1 + 1 / members - 0.05, abs=4 * result.standard_error)
    assert_same(consensus.expected_downtime(members - 1, members, 1, 2, 0, 0.1), 1 + 1 / members - 0.05)
    assert result.contested == consensus.split_vote_probability(members - 1, members, 0) == 0


def test_a_transaction_with_one_participant_is_its_commit():
    group = consensus.Raft(consensus.Deployment(TRIPS))
    transaction = consensus.TwoPhaseCommit((group,), per_participant=pd.Timedelta("1ms"))
    assert_same(transaction.commit_latency().mean(), group.commit_latency().mean() + 0.001)
