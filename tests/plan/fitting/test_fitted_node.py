"""The percentiles, intervals, capacity and contention that are fitted to small measurements with known values."""

import math

import numpy as np
import pytest

from scalemodel.measured import Measurement
from scalemodel.measured.load import Estimate
from scalemodel.plan import Plan, fit_plan
from scalemodel.plan.questions.load_tests import LoadTests
from scalemodel.plan.questions.load_tests.fitted_contention import MeasuredCurve
from scalemodel.plan.questions.load_tests.fitted_percentiles import (
    confidence_interval,
    percentile_range,
    plan_percentiles,
)
from scalemodel.plan.questions.load_tests.load_profile import LoadCourse
from scalemodel.plan.questions.load_tests.measured_node import FittedValue, zipf_exponent
from scalemodel.workload import Trace, Zipf


def buckets(*rows):
    """Return a measurement from rows of a count and its range in milliseconds."""
    count, low, high = np.array(rows, float).T
    return Measurement(low / 1e3, high=high / 1e3, count=count)


@pytest.mark.parametrize(
    ("estimate", "most", "value"),
    [
        ((99.1, 100, 100.9), math.inf, 100),
        ((98.9, 100, 101.1), math.inf, {"p5": 98.9, "p50": 100, "p95": 101.1}),
        ((0, 100, 200), math.inf, 100),
        ((0.4, 0.5, 0.62), 1, {"p5": 0.4, "p50": 0.5, "p95": 0.62}),  # 0.5 * 1.24³ is 0.95
        ((0.4, 0.5, 0.64), 1, 0.5),  # 0.5 * 1.28³ is 1.05
    ],
)
def test_an_interval_is_written_if_it_is_wide_and_its_tail_is_possible(estimate, most, value):
    assert FittedValue("key", Estimate(*estimate), "", most).value == value


@pytest.mark.parametrize(("requests", "percents"), [(99, [50]), (100, [50, 90]), (999, [50, 90]), (1000, [50, 90, 99])])
def test_a_percentile_needs_ten_slower_requests(requests, percents):
    sample = Measurement(np.linspace(0.1, 0.2, requests))
    expected = {f"p{percent}": 0.1 + percent / 1000 for percent in percents}
    assert plan_percentiles(sample) == pytest.approx(expected, rel=0.01)


@pytest.mark.parametrize(
    ("rows", "milliseconds"),
    [
        ([(800, 8, 16), (200, 20, 22)], {"p50": 13, "p90": 21, "p99": 21.9}),
        ([(800, 8, 16), (120, 16, 20), (80, 20, 21.6)], {"p50": 13, "p95": 20.6, "p99": 21.4}),
        ([(800, 0.4, 1.2), (120, 1.2, 2.5), (80, 2.5, 3.5)], {"p50": 0.9, "p95": 2.875, "p99": 3.375}),
        ([(800, 8, 16), (160, 20, 21.6), (40, 30, 900)], {"p50": 13, "p90": 21}),
        ([(800, 8, 16), (200, 20, 820)], {"p50": 13, "p90": 420, "p99": 780}),
        ([(800, 8, 16), (160, 20, 21.6), (40, 33, math.inf)], {"p50": 13, "p90": 21, "p99": 33}),
        ([(800, 8, 16), (160, 20, 21.6), (40, 30, math.inf)], {"p50": 13, "p90": 21}),
    ],
    ids=["narrow", "only p95", "whole milliseconds", "wide tail", "all wide", "timeout", "open last bucket"],
)
def test_a_plan_gets_the_percentiles_that_the_buckets_determine(rows, milliseconds):
    percentiles = {name: 1e3 * seconds for name, seconds in plan_percentiles(buckets(*rows)).items()}
    assert percentiles == pytest.approx(milliseconds, rel=0.005)


@pytest.mark.parametrize(("rank", "ends"), [(88, (20, 50)), (89, (20, 20)), (92, (20, 20)), (93, (1, 20))])
def test_a_reported_percentile_is_found_among_the_neighbouring_ranks(rank, ends):
    sample = buckets((rank, 1, 20), (1, 20, 20), (100 - rank, 20, 50))
    assert percentile_range(sample, 0.9) == pytest.approx(np.array(ends) / 1e3)


def test_the_interval_of_a_percentile_is_that_of_its_binomial_rank():
    # Of 900 requests, 810 ± 1.645 * 9 are below the true p90.
    interval = confidence_interval(Measurement(np.arange(1, 901) / 1e4), 0.9)
    assert interval == pytest.approx((0.0795, 0.0825), abs=1e-4)


def test_the_interval_of_an_exponent_is_that_of_the_jackknife_pseudovalues():
    keys = Zipf(500, 0.9).sample(3000, seed=3)
    alpha = Trace(keys).describe().zipf_alpha
    others = [np.delete(keys.reshape(10, 300), block, axis=0).ravel() for block in range(10)]
    pseudovalues = [10 * alpha - 9 * Trace(part).describe().zipf_alpha for part in others]
    margin = 1.645 * np.std(pseudovalues, ddof=1) / math.sqrt(10)
    assert zipf_exponent(Trace(keys)) == pytest.approx((alpha - margin, alpha, alpha + margin))


def test_the_idle_p99_is_the_geometric_mean_of_what_each_step_implies():
    curve = MeasuredCurve(np.array([0.5, 0.75]), np.array([3 * 0.002, 7 * 0.008]))
    assert curve.idle_p99(2) == pytest.approx(0.004)
    assert curve.squared_error(curve.p99s * np.exp([0.3, -0.4])) == pytest.approx(0.25)


def even_shares(count):
    """Return numbers that fill the unit interval evenly, in any stretch of the sequence."""
    return (np.arange(1, count + 1) * (math.sqrt(5) - 1) / 2) % 1


@pytest.fixture(scope="module")
def stepped():
    """Two nodes that saturate at 600 requests/s of three operations, with contention 1.5 and 40 to 60 ms when idle."""
    steps = [(0.25, 1.5), (0.5, 2.5), (0.75, 5.5), (1, 20), (1, 40)]
    times = [30 * number + np.arange(0, 30, 1 / (600 * load)) for number, (load, _) in enumerate(steps)]
    factors = np.repeat([factor for _, factor in steps], [len(part) for part in times])
    latencies = factors * (0.04 + 0.02 * even_shares(len(factors)))
    return fit_plan(Measurement(latencies, np.concatenate(times)), nodes=2, operations=3)


def test_steps_give_the_capacity_contention_and_idle_latency_of_one_node(stepped):
    rows = stepped.to_frame().set_index("key")
    assert rows["value"]["cluster.capacity"] == pytest.approx(900, rel=0.02)
    assert rows["value"]["latency.contention"] == pytest.approx(1.5, rel=0.1)
    low, value, high, _ = rows.loc["latency.read.p50"]
    assert value == pytest.approx(0.045, rel=0.05)  # both replicas beat their median in a quarter of the requests
    margin = 0.4 * 1.645 * 0.5 / math.sqrt(stepped.samples["read"].requests)  # the range is 0.4 medians wide
    assert (1 - low / value, high / value - 1) == pytest.approx((margin, margin), rel=0.15)
    assert stepped.tables["placement"] == {"replicas": 2}


def test_the_next_test_has_the_load_of_a_node_at_the_horizon_with_a_zone_down(stepped):
    plan = Plan.of(
        workload={"rate": 1000, "peak": 1.6, "growth": 0.5},
        cluster={"nodes": 9, "zones": 3, "capacity": 2000},
        consistency="ONE",
        targets={"utilisation": 0.8, "tolerate": "zone"},
    )
    answer = LoadTests(plan, stepped, tested=2)
    assert (answer.planned_capacity, answer.nodes, answer.nodes_with_lowest_capacity) == (2000, 6, 6)
    assert (answer.capacity_low, answer.capacity, answer.capacity_high) == stepped.capacity.estimate
    assert answer.next_test_per_s == pytest.approx(2 * 2400 / 6, rel=0.01)
    assert answer._analysis.next_test.share == pytest.approx(800 / 1600, rel=0.01)


def test_an_unsaturated_node_gets_the_load_that_it_served():
    latencies = -0.02 * np.log(even_shares(3000))
    node = fit_plan(Measurement(latencies, np.arange(3000) / 200, ok=np.arange(3000) % 200 > 0))
    assert node.tables["risks"]["errors"] == 0.005
    assert node.tables["cluster"]["capacity"] == pytest.approx(200, rel=0.01)
    assert node.tables["cluster"]["capacity_is_lower_bound"]
    assert node._idle_percentiles(2)["read"]["p50"] == pytest.approx(0.02 * math.log(2) / 3, rel=0.02)


def test_a_load_profile_is_a_day_of_eight_minutes_and_a_minute_for_each_event():
    plan = Plan.of(workload={"rate": 1000}, cluster={"nodes": 3, "capacity": 9000}, events={"Sale": 3, "Launch": 5})
    events = ((490, 300), (540, 300), (550, 100), (560, 500), (610, 500), (620, 100))
    assert LoadCourse(plan, 0.1).moments == ((0, 100), (480, 100), *events)
    seconds, rates = np.array(LoadCourse(plan.replace(peak=1.5), 0.1).moments[:25]).T
    assert seconds == pytest.approx(range(0, 481, 20))
    assert rates[0] == rates[24] == rates.min()
    assert (rates[12], rates[:24].mean()) == pytest.approx((150, 100), rel=0.01)
