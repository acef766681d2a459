"""The five laws of tests/README.md, for queues, overload, batches and autoscalers."""

import math
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest
from laws import assert_arguments_count, assert_displays, assert_same, assert_units_agree, round_draws, seeds

from scalemodel import capacity
from scalemodel.latency import Constant, Empirical, Exponential
from scalemodel.workload import ConstantLoad, SpikeLoad

TWO_GROUPS = Empirical([0.001] * 9 + [0.02])
SPIKE = SpikeLoad(500.0, at=300, duration=600, factor=3.0, period=1800)


def overload_figures(result, unit=1):
    return [result.slow_share, result.refused_share, result.longest_wait / unit, result.overloaded / unit]


def lost_shares(result):
    return [result.timed_out, result.turned_away]


# --- units


def overload(draw, time, unit):
    limit = draw()
    start = draw(1, 1000)
    period = {"start": time(start), "stop": time(start + 3000), "slow": time(limit)}
    return [
        overload_figures(capacity.overloaded(12 / unit, 10 / unit, **period, **limits), unit)
        for limits in ({"timeout": time(limit)}, {"queue": 10 * limit}, {"timeout": time(2 * limit)})
    ]


def paced_requests(draw, time, unit):
    gap = draw()
    arrivals = [time(gap * i) for i in range(200)]
    service = Constant(time(3 * gap))
    return [
        lost_shares(capacity.simulate(arrivals, capacity.Station(service, servers, queue), timeout=time(gaps * gap)))
        for servers, queue, gaps in [(3, 0, 3), (2, 1, 4), (2, None, 6), (1, 3, 6)]
    ]


def quorum_requests(draw, time, unit):
    service = draw()
    trip = draw()
    result = capacity.simulate_cluster(
        0.1 / unit,
        capacity.Station(Constant(time(service)), 30),
        [[0, 1]],
        {"write": capacity.Operation(1, wait_for=2)},
        time(3000),
        network=Constant(time(trip)),
        timeout=time(service + trip),
    )
    return result.timed_out


def queues(draw, time, unit):
    service = draw()
    curve = capacity.LoadCurve(2, Exponential(service * unit))
    return [curve.sf([0.5], [time(2 * service)])]


def batches(draw, time, unit):
    linger = draw(5, 20)
    batching = capacity.Batching(0.2 / unit, draw(2, 10), time(linger), time(draw(1, 3)), time(1))
    return [batching.utilisation, batching.delay.sf(time(linger)), batching.waiting.mean() / unit]


def autoscaler(draw, time, unit):
    sync = draw(1, 5)
    rules = capacity.ScalingRules((("pods", 2, time(3 * sync)),), window=time(draw(1, 3) * sync))
    delays = {"metric_lag": time(draw(1, 3) * sync), "start_delay": time(3 * sync), "sync": time(sync)}
    load = SpikeLoad(10 / unit, at=10 * sync * unit, duration=30 * sync * unit, factor=3.0, period=100 * sync * unit)
    settings = capacity.Autoscaler(0.5, 50, up=rules, down=rules, **delays)
    result = capacity.autoscale(load, 5 / unit, settings, timeout=time(sync), slow=time(sync))
    return [result.replicas, result.ready, result.bad_share, result.fixed_replicas]


def lag_scaler(draw, time, unit):
    poll = draw(1, 5)
    scaler = capacity.LagScaler(5, 1, 10, time(poll), time(3 * poll), time(10 * poll))
    results = [
        capacity.scale_on_lag(3 / unit, 1 / unit, scaler, outage=time(draw(10, 30) * poll), within=time(polls * poll))
        for polls in (3, 5, 10, 100)
    ]
    return [[result.drained / unit, result.lag, result.ready] for result in results]


@seeds()
@pytest.mark.parametrize("call", [overload, paced_requests, quorum_requests, queues, batches, autoscaler, lag_scaler])
def test_units(call, seed):
    assert_units_agree(call, seed, rel=1e-6, margin=1e-9)


@pytest.mark.parametrize(("excess", "is_late"), [(0, False), (1e-6, True)])
def test_a_time_at_its_limit_is_not_late(excess, is_late):
    result = capacity.overloaded(1200, 1000, timeout=0.1 + excess, slow=0.1)
    assert result.slow_share == pytest.approx(is_late * 1000 / 1200, rel=1e-3)
    station = capacity.Station(Constant(0.1 + excess), 100)
    assert capacity.simulate(10, station, 1000, timeout=0.1).timed_out == is_late


def test_consumers_that_just_match_the_rate_are_too_few_in_any_unit():
    results = [capacity.scale_on_lag(*rates, capacity.LagScaler(), within=60) for rates in ((3, 1), (0.3, 0.1))]
    assert [result.replicas[0] for result in results] == [4, 4]


# --- order and form


@pytest.mark.parametrize(
    "arrivals",
    [1.7e9 + np.arange(300) / 10, pd.Series(np.arange(300) / 10), pd.date_range("2026", periods=300, freq="100ms")],
    ids=["since 1970", "Series", "dates"],
)
def test_the_form_of_arrivals_changes_nothing(arrivals):
    results = [capacity.simulate(arrivals, capacity.Station(Constant(0.3), servers, 0)) for servers in (3, 2)]
    assert_same([result.turned_away for result in results], [0, 1 / 3])


def test_the_order_of_scaling_policies_changes_nothing():
    policies = (("pods", 4, 60), ("percent", 30, 15))
    settings = [capacity.Autoscaler(0.5, 50, up=capacity.ScalingRules(rules)) for rules in (policies, policies[::-1])]
    assert_same(*(capacity.autoscale(SPIKE, 100, scaler).replicas for scaler in settings))


# --- two routes; test_two_groups.py compares queues with their simulation


@seeds(1)
def test_a_curve_agrees_with_its_queue(seed):
    servers = round_draws(seed)(2, 10)
    queue = capacity.GGc(0.8 * servers / TWO_GROUPS.mean(), TWO_GROUPS, servers)
    assert_same(capacity.LoadCurve(servers, TWO_GROUPS).quantile(0.99, [0.8]), queue.response.quantile(0.99), rel=0.03)
    assert_same(queue.waiting.sample(100_000, seed).mean(), queue.mean_wait, rel=0.03)
    assert_displays(queue)


def test_a_fluid_overload_agrees_with_single_requests():
    result = capacity.overloaded(SPIKE, 1000, stop=400, queue=10_000)
    simulated = capacity.simulate(SPIKE, capacity.Station(Constant(0.001), 1, 10_000), 400)
    assert_same(simulated.turned_away, result.refused_share, rel=0.03)
    assert_displays(result)
    assert_displays(simulated)


@pytest.mark.parametrize("rate", [200_000, 500_000])
def test_a_load_sends_the_requests_of_its_duration(rate):
    result = capacity.simulate(ConstantLoad(rate), capacity.Station(Constant(1e-6)), 0.7)
    assert_same(result.answered, 0.7 * rate, rel=0.01)


@seeds()
def test_an_autoscaler_agrees_with_the_documented_rule_and_a_queue_by_seconds(seed):
    """Without delays or limits, Kubernetes sets ceil(replicas * metric / target) unless the ratio is within 10%."""
    draw = round_draws(seed)
    load = SpikeLoad(100.0 * draw(2, 10), at=60, duration=15 * draw(5, 20), factor=draw(3, 10), period=600)
    rules = capacity.ScalingRules((("pods", 1000, 15),))
    settings = capacity.Autoscaler(0.5, 1000, up=rules, down=rules, metric_lag=0, start_delay=0)
    replicas = [round(load.rate(0) / 50)]
    backlogs = [0]
    for poll in range(40):
        served = 0
        for rate in load.rate(15 * poll + np.arange(15) + 0.5):
            served += min(backlogs[-1] + rate, 100 * replicas[-1])
            backlogs.append(max(backlogs[-1] + rate - 100 * replicas[-1], 0))
        percent = served // (15 * replicas[-1])
        replicas.append(replicas[-1] if 45 <= percent <= 55 else math.ceil(percent / 50 * replicas[-1]))
    result = capacity.autoscale(load, 100, settings)
    assert result.replicas.tolist() == replicas[:-1]
    assert_same([result.overload.queue.max(), result.node_hours], [max(backlogs), sum(replicas[:-1]) / 240])
    assert_displays(result)


# --- arguments count

ARGUMENTS = {
    "GGc": (
        lambda **arguments: capacity.GGc(**arguments).mean_wait,
        {"arrival_rate": 500, "service": TWO_GROUPS, "c": 2},
        {"arrival_rate": 300, "service": Exponential(0.0029), "c": 2.5, "arrival_cv2": 2},
    ),
    "LoadCurve": (
        lambda **arguments: capacity.LoadCurve(**arguments).quantile(0.99, [0.5]),
        {"c": 2, "service": Exponential(0.001)},
        {"c": 3, "arrival_cv2": 2, "own": Exponential(0.002), "contention": 2},
    ),
    "overloaded": (
        lambda **arguments: overload_figures(capacity.overloaded(SPIKE, **arguments)),
        {"capacity": 1000},
        {"capacity": 1200, "start": 500, "stop": 500, "queue": 100, "timeout": 5, "slow": 10},
    ),
    "simulate": (
        lambda **arguments: lost_shares(capacity.simulate(300, capacity.Station(TWO_GROUPS), **arguments)),
        {"duration": 10, "timeout": 0.03},
        {"duration": 20, "timeout": 0.05, "abandon": False, "seeds": 2},
    ),
    "Batching": (
        lambda **arguments: capacity.Batching(**arguments).utilisation,
        {"rate": 1000, "size": 5, "linger": 0.005, "per_batch": 0.001},
        {"rate": 500, "size": 10, "linger": 0.01, "per_batch": 0.002, "per_request": 0.0001},
    ),
    "Autoscaler": (
        lambda **arguments: capacity.autoscale(SPIKE, 100, capacity.Autoscaler(**arguments)).ready,
        {"target": 0.5, "max_replicas": 50},
        {"target": 0.7, "max_replicas": 20, "min_replicas": 20, "metric": "requests"}
        | {"metric_lag": 30, "start_delay": 30, "sync": 30},
    ),
    "scale_on_lag": (
        lambda **arguments: capacity.scale_on_lag(100, 30, capacity.LagScaler(), **arguments).lag,
        {"outage": 60, "within": 600, "partitions": 10},
        {"outage": 30, "within": 300, "partitions": 5, "before": 10, "workers": 2},
    ),
}


@pytest.mark.parametrize("name", ARGUMENTS)
def test_arguments_count(name):
    assert_arguments_count(*ARGUMENTS[name])


# --- ends


@pytest.mark.parametrize("rate", [20, 50, 100, 200, 1000, 1800])
def test_a_batch_of_one_is_a_single_server(rate):
    batching = capacity.Batching(rate, 1, 0, 0.0005)
    queue = capacity.MG1(rate, Constant(0.0005))
    assert_same([batching.capacity, batching.waiting.sf(0)], [queue.capacity, queue.waiting_share], rel=1e-6)
    # An exception: the wait of a batch is a documented approximation, which has only the right rate of decay.
    assert 0.7 < batching.time_within(0.99) / queue.response.quantile(0.99) < 1.01
    assert replace(batching, linger=1).time_within(0.99) == pytest.approx(batching.time_within(0.99))
    assert_displays(batching)


@seeds()
def test_exponential_queues_end_at_the_formulas_of_erlang(seed):
    servers = round_draws(seed)()
    load = servers / 2
    queues = capacity.GGc(load, Exponential(1), servers), capacity.MMcK(load, 1, servers, 100)
    assert_same([queue.mean_wait for queue in queues], [capacity.erlang_c(servers, load) / load] * 2, rel=1e-6)
    assert_same(capacity.MMcK(load, 1, servers, 0).turned_away, capacity.erlang_b(servers, load))


def test_an_autoscaler_without_a_range_is_a_fixed_cluster():
    result = capacity.autoscale(SPIKE, 100, capacity.Autoscaler(0.5, 10, 10), timeout=5)
    assert_same(overload_figures(result.overload), overload_figures(capacity.overloaded(SPIKE, 1000, timeout=5)))
