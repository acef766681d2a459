"""The autoscaler against Kubernetes' own tests, its algorithm pod by pod, and spikes by hand."""

import math

import numpy as np
import pandas as pd
import pytest
from outside_data import dataset
from reference import autoscaling as reference

from scalemodel.capacity.autoscaler import DEFAULT_SCALE_DOWN, DEFAULT_SCALE_UP, Autoscaler, Controller, ScalingRules
from scalemodel.capacity.autoscaling import autoscale
from scalemodel.units import hours, minutes
from scalemodel.workload import DiurnalLoad, EmpiricalLoad, SpikeLoad

SALE = SpikeLoad(2000.0, at=1800, duration=3600, factor=3.0, period=7200)


def test_published_example():
    """50 replicas at 90 against 75 (Kubernetes blog on 1.33, configurable tolerance)."""
    assert Autoscaler(0.75, 100).desired(50, 0.90) == 60
    assert Autoscaler(0.75, 100).desired(50, 0.80) == 50
    assert Autoscaler(0.75, 100, up=ScalingRules(DEFAULT_SCALE_UP.policies, tolerance=0.05)).desired(50, 0.80) == 54


def test_starting_replicas_are_not_requested_twice():
    scaler = Autoscaler(0.5, 100)
    assert scaler.desired(10, 1.0) == 20
    assert scaler.desired(20, 1.0, starting=10) == 20
    assert scaler.desired(20, 0.6, starting=10) == 20
    assert scaler.desired(20, 0.2, starting=10) == 4


def rules(pods=None, percent=None):
    """One policy of so many pods, one of so many percents, each with its period."""
    return tuple((kind, *policy) for kind, policy in (("pods", pods), ("percent", percent)) if policy)


SPREAD = [(-100, 1), (-60, 5), (-20, 9)]  # changes of the last two minutes, the oldest first
DOWNS = [(time, -number) for time, number in SPREAD]
# TestScalingWithRules of pkg/controller/podautoscaler/horizontal_test.go:
# replicas, desired, least, most, policies, changes before, expected
KUBERNETES = [
    (5, 7, 3, 8, (), [], 7),
    (3, 1, 2, 8, (), [], 2),
    (20, 1000, 1, 10, (), [], 10),
    (100, 1000, 100, 150, (), [], 150),
    (3, 1000, 1, 2000, rules(None, (1, 60)), [], 4),
    (1000, 3, 3, 2000, rules((20, 60)), [], 980),
    (10, 50, 1, 1000, (), [], 20),
    (10, 500, 1, 1000, rules((100, 60), (100, 60)), [], 110),
    (10, 500, 1, 1000, rules((2, 60), (100, 60)), [], 20),
    (10, 50, 1, 1000, rules((100, 60)), [], 50),
    (10, 50, 1, 1000, rules((30, 60)), [], 40),
    (10, 50, 1, 1000, rules(None, (200, 60)), [], 30),
    (100, 2, 1, 1000, rules((20, 60), (1, 60)), [], 80),
    (100, 2, 1, 1000, rules((2, 60), (1, 60)), [], 98),
    (10, 0, 1, 1000, rules((100, 60)), [], 1),
    (10, 2, 5, 1000, rules(None, (100, 60)), [], 5),
    (10, 2, 1, 1000, rules((5, 60)), [], 5),
    (10, 5, 1, 1000, rules(None, (50, 60)), [], 5),
    (100, 500, 1, 200, rules((300, 60)), SPREAD, 200),
    (100, 500, 1, 200, rules(None, (10000, 60)), SPREAD, 200),
    (100, 500, 1, 1000, rules((5, 120)), SPREAD, 100),
    (100, 500, 1, 1000, rules((150, 120)), SPREAD, 235),
    (100, 500, 1, 1000, rules(None, (200, 120)), SPREAD, 255),
    (10, 5, 1, 1000, (), DOWNS, 5),
    (100, 0, 1, 1000, rules((115, 120)), DOWNS, 1),
    (100, 0, 5, 1000, rules((130, 120)), DOWNS, 5),
    (100, 2, 5, 1000, rules(None, (100, 120)), DOWNS, 5),
    (100, 2, 1, 1000, rules((5, 120)), DOWNS, 100),
    (100, 0, 1, 1000, rules(None, (50, 120)), [(-100, -2), (-60, -4), (-20, -6)], 56),
    (100, 0, 1, 1000, rules(None, (10, 120)), [(-100, -10), (-60, -10), (-20, -10)], 100),
    (10, 5, 1, 1000, rules(None, (1000, 120)), [(-100, -10), (-60, -10), (-20, -10)], 5),
]


@pytest.mark.parametrize(("replicas", "desired", "least", "most", "policies", "changes", "expected"), KUBERNETES)
def test_limits_as_kubernetes_tests_them(replicas, desired, least, most, policies, changes, expected):
    up, down = (
        ScalingRules(policies or DEFAULT_SCALE_UP.policies),
        ScalingRules(policies or DEFAULT_SCALE_DOWN.policies),
    )
    controller = Controller(Autoscaler(0.5, most, least, up=up, down=down), changes=changes)
    assert controller.limited_replicas(0.0, replicas, desired) == expected


# TestNormalizeDesiredReplicasWithBehavior: recommendations, replicas, desired, windows up and down
STABILISED = [
    ([], 100, 5, 0, 0, 5),
    ([(-120, 4), (-60, 5)], 100, 3, 0, 180, 5),
    ([(-120, 4), (-60, 5)], 1, 7, 300, 0, 4),
    ([(-120, 1), (-60, 2)], 100, 3, 300, 0, 3),
    ([(-120, 4), (-60, 5)], 1, 3, 0, 300, 3),
    ([(-600, 10), (-540, 9)], 100, 3, 0, 0, 3),
    ([(-600, 10), (-540, 9)], 1, 100, 0, 0, 100),
    ([(-600, 10), (-540, 9), (-120, 5), (-60, 4)], 100, 3, 0, 180, 5),
    ([(-6000, 10), (-180, 9), (-120, 5), (-60, 6)], 1, 100, 300, 0, 5),
]


@pytest.mark.parametrize(("past", "replicas", "desired", "up", "down", "expected"), STABILISED)
def test_stabilisation_as_kubernetes_tests_it(past, replicas, desired, up, down, expected):
    behaviour = {
        "up": ScalingRules(DEFAULT_SCALE_UP.policies, up),
        "down": ScalingRules(DEFAULT_SCALE_DOWN.policies, down),
    }
    controller = Controller(Autoscaler(0.5, 1000, **behaviour), recommendations=past)
    assert controller.stabilised_replicas(0.0, replicas, desired) == expected


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("seed", range(40))
@pytest.mark.weekly(after=12)
def test_equals_the_algorithm_pod_by_pod(seed):
    rng = np.random.default_rng(seed)

    def behaviour():
        policies = [("pods", int(rng.integers(1, 9)), int(rng.choice([15, 60, 90])))]
        policies += [("percent", int(rng.integers(5, 150)), int(rng.choice([15, 45, 120])))]
        select = str(rng.choice(["max", "min", "max", "min", "disabled"]))
        return ScalingRules(tuple(policies), int(rng.choice([0, 30, 300])), float(rng.choice([0, 0.05, 0.1])), select)

    up, down = (DEFAULT_SCALE_UP, DEFAULT_SCALE_DOWN) if seed < 5 else (behaviour(), behaviour())
    target, delay, lag = int(rng.integers(30, 95)), int(rng.integers(0, 9)), int(rng.integers(0, 4))
    scaler = Autoscaler(target / 100, 60, 2, up, down, metric_lag=15.0 * lag, start_delay=15.0 * delay)
    rates = np.repeat(rng.uniform(0, 50, 15), rng.integers(1, 40, 15)) * 100.0
    load = EmpiricalLoad(15.0 * np.arange(len(rates)), rates)
    answer = autoscale(load, 100, scaler)
    expected = reference.follow(
        (rates / 100).tolist(),
        int(answer.replicas[0]),
        target=target,
        least=2,
        most=60,
        delay=delay,
        lag=lag,
        sync=15,
        tolerance={"up": up.tolerance, "down": down.tolerance},
        windows={"up": int(up.window), "down": int(down.window)},
        policies={"up": list(up.policies), "down": list(down.policies)},
        select={"up": up.select, "down": down.select},
    )
    assert list(zip(answer.replicas.tolist(), answer.ready.tolist(), strict=True)) == expected


def test_a_spike_by_hand():
    """Busy replicas show 100%, so against 70% the autoscaler asks for 10/7 of those it knows, again and again."""
    answer = autoscale(SALE, 100, Autoscaler(0.7, 150))
    table = pd.DataFrame({"replicas": answer.replicas, "ready": answer.ready}, index=answer.times[:-1])
    assert table.loc[0, "replicas"] == 29
    assert table.loc[1815, "replicas"] == 29
    assert table.loc[1830, "replicas"] == math.ceil(29 / 0.7)
    assert table.loc[1875, "ready"] == 29
    assert table.loc[1890, "ready"] == 42
    assert answer.overload.growth == pytest.approx(6000 - 2900)
    assert answer.replicas[-100] == answer.fixed_replicas == 86
    assert answer.node_hours < answer.fixed_node_hours == 172


def test_requests_as_a_metric_show_the_whole_spike_at_once():
    busy, asked = (
        autoscale(SALE, 100, Autoscaler(0.7, 150, metric=metric, up=ScalingRules((("percent", 900, 15),))))
        for metric in ("utilisation", "requests")
    )
    assert asked.replicas[asked.times[:-1] == 1830].tolist() == [86]
    assert asked.bad_share < busy.bad_share / 2


@pytest.mark.slow
def test_advice_is_the_smallest_sufficient_change():
    answer = autoscale(SALE, 100, Autoscaler(0.7, 150), timeout=20)
    assert answer.bad_share > answer.allowed
    assert "wait more than 1 s or are rejected" in answer.title
    for settings, worse in [
        ({"min_replicas": answer.enough_replicas}, {"min_replicas": answer.enough_replicas - 1}),
        ({"target": answer.enough_target}, {"target": answer.enough_target + 0.01}),
    ]:
        good, bad = (
            autoscale(SALE, 100, Autoscaler(**{"target": 0.7, "max_replicas": 150} | changed), timeout=20)
            for changed in (settings, worse)
        )
        assert good.bad_share <= answer.allowed < bad.bad_share
        assert good.title.startswith("Keep the settings: ")
    frame = answer.to_frame()
    assert len(frame) == 4
    assert frame["slow_share"].iloc[-1] == 0
    assert autoscale(SALE, 100, Autoscaler(0.7, 40)).title.startswith("Allow more than 40 replicas: ")


def test_a_target_within_the_tolerance_of_full_never_adds_replicas():
    answer = autoscale(SALE, 100, Autoscaler(0.91, 150))
    assert answer.replicas.max() == answer.replicas[0] == 22
    assert "scale at" in answer.title


@pytest.mark.slow
def test_a_quiet_day_saves_node_hours():
    answer = autoscale(DiurnalLoad(68_000, 2.2), 1000, Autoscaler(0.7, 400), timeout=10)
    assert answer.title.startswith("Keep the settings: no request waits more than 1 s, with ")
    assert answer.title.endswith("fewer node hours than 214 fixed replicas")
    assert answer.node_hours < 0.6 * answer.fixed_node_hours
    assert answer.plot().get_title().replace("\n", " ") == answer.title


def test_a_recorded_load():
    recorded = pd.read_csv(dataset("nab_elb"), parse_dates=["timestamp"])
    load = EmpiricalLoad(recorded["timestamp"].to_numpy(), recorded["value"] / (5 * minutes))
    answer = autoscale(load, 0.02, Autoscaler(0.7, 200), stop=24 * hours)
    assert 0 < answer.bad_share < 0.5
    assert answer.node_hours < answer.fixed_node_hours


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (lambda: Autoscaler(75, 10), r"target must be between 0 and 1 \(got 75\); did you mean 0.75\?"),
        (lambda: Autoscaler(0.755, 10), r"target must be a whole percentage, such as 0\.75, as in Kubernetes \(got"),
        (lambda: Autoscaler(0.7, 3, 4), r"max_replicas must be an integer of at least 4 \(got 3\)"),
        (lambda: Autoscaler(0.7, 3, metric="cpu"), r"metric must .*got 'cpu'"),
        (lambda: ScalingRules(()), r'there are no scaling policies: give one such as \("pods", 4, 15\), also'),
        (lambda: ScalingRules((("pod", 4, 15),)), r"the kind of a policy must .*got 'pod'"),
        (lambda: ScalingRules((("pods", 0, 15),)), r"the pods of a policy must .*got 0"),
        (lambda: ScalingRules(DEFAULT_SCALE_UP.policies, select="Max"), r"select must .*got 'Max'"),
        (lambda: autoscale(SALE, 0, Autoscaler(0.7, 3)), r"capacity must .*got 0"),
        (
            lambda: autoscale(SALE, 1, Autoscaler(0.7, 3), stop=0),
            r"stop must be later than start \(got start=0\.0, stop=0\)",
        ),
    ],
)
def test_bad_settings(make, says):
    with pytest.raises(ValueError, match=says):
        make()
