"""The calendar, demand, limits, orders and costs of a forecast, each against a hand calculation."""

import datetime
import math
from dataclasses import replace

import numpy as np
import pytest
from even_plans import DOUBLING, ENDS, PER_NODE, column, simple
from made_series import DAY, JANUARY_2024, monthly_history, write_csv

from scalemodel.plan import Plan
from scalemodel.plan.forecasting.budget import MonthlyBudget
from scalemodel.plan.forecasting.calendar import Calendar
from scalemodel.plan.forecasting.causes import cause_of
from scalemodel.plan.forecasting.data_alert import data_alert
from scalemodel.plan.forecasting.demand import DATA, PEAK, DemandPaths, quantile
from scalemodel.plan.forecasting.outlook import plan_outlook
from scalemodel.plan.forecasting.reservation import best_reservation
from scalemodel.plan.forecasting.run_out import first_failing_month, over_budget
from scalemodel.plan.forecasting.schedule import Schedule

YEAR = 365.25 * DAY
MONTH = YEAR / 12
UNDATED = {"rate": 5000, "peak": 2, "growth": 1.0}
DATED = Calendar(datetime.date(2024, 1, 20), JANUARY_2024)


def outlook(workload, **tables):
    return plan_outlook(simple(workload, **tables))


def with_disks(workload, **targets):
    """Return the outlook of nodes that may each store 400 GB."""
    workload = {"object_bytes": 1000} | workload
    return outlook(workload, cluster={"disk": "500 GB"}, targets={"disk": 0.8, **targets})


def chosen_paths(mean, data=1.0):
    mean, data = np.broadcast_arrays(np.array(mean, float), np.array(data, float))
    return DemandPaths(mean=mean, peak=2 * mean, data=data, events=(), dated=np.zeros(mean.shape))


def test_months_end_on_the_calendar_or_half_a_month_from_now():
    assert DATED.ends(3) * 365.25 == pytest.approx([12, 41, 72])
    assert Calendar().ends(3) * 12 == pytest.approx([0.5, 1.5, 2.5])
    assert [DATED.row(days * DAY) for days in (11, 12, 40, 41)] == [0, 1, 1, 2]
    assert [Calendar().row(months * MONTH) for months in (2.4, 2.6)] == [2, 3]
    assert DATED.date(13).date() == datetime.date(2025, 2, 1)


def test_a_month_after_the_last_of_january_is_in_february():
    after_history = Calendar(datetime.date(2024, 1, 31), JANUARY_2024 + 1)
    assert [after_history.row(seconds) for seconds in (0, 3600, MONTH, 30 * DAY, 3 * MONTH)] == [0, 0, 0, 1, 2]


@pytest.mark.parametrize(
    ("calendar", "lead_time", "key", "is_now", "passed"),
    [
        (DATED, 10 * DAY, "2024-04-21", False, False),
        (DATED, 10.2 * DAY, "2024-04-20", False, False),
        (DATED, 102 * DAY, "2024-01-20", True, False),
        (DATED, 103 * DAY, "2024-01-19", True, True),
        (Calendar(), 1.8 * MONTH, "+2", False, False),
        (Calendar(), 3.4 * MONTH, "+0", False, False),
        (Calendar(), 3.6 * MONTH, "+0", True, True),
    ],
)
def test_an_order_is_due_one_lead_time_before_its_month(calendar, lead_time, key, is_now, passed):
    deadline = calendar.deadline(4, lead_time)
    assert (deadline.key, deadline.text == "now", deadline.passed) == (key, is_now, passed)


def test_the_first_failing_month_is_found_with_few_checks():
    for failing in range(3, 121):
        checked = []

        def passes(month, failing=failing, checked=checked):
            checked.append(month)
            return month < failing

        assert first_failing_month(passes, 3, 120) == (failing if failing < 120 else None)
        assert len(set(checked)) == len(checked) <= 4 + 6  # strides of 12, 24, 48 and 96 months, and a bisection


def test_a_quantile_is_the_least_value_that_covers_its_share():
    assert [quantile(np.arange(1.0, 21), share) for share in (0, 0.5, 0.51, 0.95, 1)] == [1, 10, 11, 19, 20]


EVENTS = {
    "Launch": {"times": 1.5, "in": "3 months", "lasting": True},
    "Split": {"times": 0.4, "in": "6 months", "lasting": True},
    "Sale": {"times": 5, "in": "4 months"},
    "Payday": 3,
}


def test_lasting_events_multiply_the_load_and_later_events_but_not_the_data():
    future = outlook(UNDATED, events=EVENTS)
    paths = future.paths
    grown = 2 ** (np.arange(0.5, 8) / 12)
    assert paths.data[0, :8] == pytest.approx(grown)
    assert paths.mean[0, :8] / grown == pytest.approx([1, 1, 1, 1.5, 1.5, 1.5, 0.6, 0.6])
    assert paths.peak[0, :8] / grown == pytest.approx([2, 2, 2, 3, 3, 3, 3, 1.2])
    sale = 5 * 1.5 * 2 ** (4 / 12)
    assert paths.dated[0, :6] == pytest.approx([0, 0, 0, 0, sale, 0])
    (events,) = paths.events
    assert events.load[0, 3:6] == pytest.approx([4.5 * grown[3], sale, 4.5 * grown[5]])
    assert events.names[3:6] == ["Payday", "Sale", "Sale"]
    assert future.multiple_of_mean("Sale") == pytest.approx(5)


@pytest.mark.parametrize(
    ("months", "load", "data", "retained"),
    [
        (2, 2 ** (2 / 12), 2 ** (4 / 12), 1.5 * 2 ** (4 / 12)),  # the sale counts, with the data of its month
        (9, 1.5 * 2 ** (6 / 12), 2 ** (9 / 12), 1.5 * 2 ** (6 / 12)),  # the load is highest just before the split
        (36, 0.6 * 8, 8, 0.6 * 8),
    ],
)
def test_a_plan_is_sized_for_the_highest_demand_until_its_horizon(months, load, data, retained):
    future = outlook(UNDATED | {"objects": 1e6, "object_bytes": 1000}, events=EVENTS)
    model = future.ahead(future.model, months * MONTH)
    assert (model.rate, model.stored) == pytest.approx((5000 * load, 1e9 * data))
    assert dict(model.demand.events) == pytest.approx({"Payday": 3, "Sale": 7.5 * 2 ** (4 / 12) / load})
    assert future.retained_until(months * MONTH) == pytest.approx(retained)


@pytest.mark.parametrize(
    ("tables", "months", "horizon"),
    [
        ({}, 12, 12),
        ({"targets": {"lead_time": "15 months"}}, 16, 12),
        ({"events": {"Sale": {"times": 3, "in": "20 months"}}}, 21, 20),
    ],
)
def test_a_forecast_covers_a_year_the_lead_time_and_the_last_event(tables, months, horizon):
    future = outlook(UNDATED, **tables)
    assert (future.months, future.horizon / MONTH) == pytest.approx((months, horizon))
    assert future.paths.peak.shape == (1, 120)


def test_an_ingest_adds_the_integral_of_the_growing_load():
    future = with_disks(UNDATED | {"data": "2 TB", "ingest": "5 GB/day"})

    def stored(years):
        return 2e12 + 5e9 * 365.25 * (2**years - 1) / math.log(2)

    assert future.stored_at(future.paths.data[0, :24]) == pytest.approx(stored(np.arange(0.5, 24) / 12), rel=1e-3)
    assert future.ahead(future.model, 1.5 * YEAR).stored == pytest.approx(stored(1.5), rel=1e-3)


def test_data_run_out_at_the_disk_target_and_alert_one_lead_time_before():
    future = with_disks(DOUBLING | {"rate": 500, "data": "2.5 TB"}, lead_time="10 weeks")
    assert future.runs_out() == 8  # 12 log2(4 / 2.5) is 8.1 months
    assert (future.cause.of_data, future.cause.level) == (True, pytest.approx(1.6, rel=0.002))
    assert data_alert(future).multiple == pytest.approx(2 ** ENDS[4])  # June to August cover the ten weeks
    assert [size.nodes for size in future.sizes] == np.maximum(np.ceil(2500 * 2**ENDS / 400), 10).tolist()


@pytest.mark.parametrize(("rate", "is_oversized"), [(1950, True), (2050, False)])
def test_a_plan_is_oversized_if_it_stays_below_half_of_its_limit(rate, is_oversized):
    assert outlook(DOUBLING | {"rate": rate}).is_oversized == is_oversized


def test_steps_have_their_nodes_cost_deadline_and_the_limit_that_they_lift():
    # The peaks at the ends of September to December are 16,790, 17,810, 18,850 and 19,990 requests/s.
    future = outlook(DOUBLING, targets={"lead_time": "14 days"})
    assert [(step.month, step.added, step.cost, step.order.key) for step in future.steps] == [
        (8, 1, 11 * 1200, "2026-08-18"),
        (9, 1, 12 * 1200, "2026-09-17"),
        (11, 1, 13 * 1200, "2026-11-17"),
    ]
    assert [step.cause.level / PER_NODE for step in future.steps] == pytest.approx([10, 11, 12], rel=0.005)
    assert {step.cause.data for step in future.steps} == {None}
    assert future.cost(future.sizes) == pytest.approx(100 * (8 * 10 + 11 + 12 + 12 + 13))
    assert (future.cost(future.sizes, 9), future.cost(future.sizes[:5])) == (pytest.approx(9100), None)
    assert (future.dead_end, future.blocked, future.over_budget) == (None, None, None)


def test_nodes_stop_helping_at_the_most_that_the_store_allows():
    future = plan_outlook(simple(DOUBLING).replace(**{"placement.most_nodes": 11}))
    assert (future.blocked, future.dead_end, future.reservation(3)) == (9, 9, None)
    assert MonthlyBudget(future.table).bill() is None
    assert MonthlyBudget(future.table).bill(8).total == pytest.approx(8000)


def test_nodes_for_an_event_are_paid_on_demand_for_its_month_only():
    plan = simple(DOUBLING | {"growth": 0}, events={"Sale": {"times": 5, "in": "2026-04-15"}})
    answer = plan.forecast(on_demand=3)
    assert column(answer, "nodes") == [10] * 3 + [16] + [10] * 8  # for 25,000 requests/s
    assert (answer.reserved_nodes, answer.order_nodes, answer.situation) == (10, 6, "Sale")
    assert (answer.cost, answer.cost_reserved) == pytest.approx([100 * (12 * 10 + 3 * 6)] * 2)
    assert answer.cost_on_demand == pytest.approx(300 * (12 * 10 + 6))


def test_each_year_reserves_the_nodes_that_a_third_of_its_months_need():
    future = replace(outlook(UNDATED | {"growth": 0.5}), asked_months=24)
    nodes = np.maximum(np.ceil(10_000 * 1.5 ** (np.arange(0.5, 24) / 12) / PER_NODE), 10)
    reserved = np.minimum(nodes, nodes[12 + 7])
    reservation = future.reservation(3)
    assert (reservation.nodes, [month[""] for month in reservation.by_month]) == (10, reserved.tolist())
    cost = 100 * (reserved + 3 * (nodes - reserved)).sum()
    assert (reservation.cost, MonthlyBudget(future.table, reservation).bill().total) == pytest.approx((cost, cost))


def test_the_price_ratio_of_a_listed_machine_is_that_of_its_two_bills():
    reserved, on_demand = (
        plan_outlook(Plan.of(workload=UNDATED, cluster={"nodes": 3, "machine": "i4i.large", "pricing": pricing}))
        for pricing in ("reserved", "on-demand")
    )
    ratio = on_demand.model.bill.parts["nodes"] / reserved.model.bill.parts["nodes"]
    assert reserved.listed_on_demand == pytest.approx(ratio)
    assert outlook(UNDATED, cluster={"machine": "i4i.large"}).model.prices[""] == pytest.approx((1200, 1200 * ratio))


@pytest.fixture(scope="module")
def four_futures():
    """Return a schedule of three months. One path runs out of disk space, and two run out of CPU."""
    nodes_for_load = np.array([[7, 7, 7], [7, 7, 7], [7, 10.5, 12.5], [7, 13.5, 9]])
    nodes_for_data = np.array([[5, 5, 5], [5, 6, 11.5], [5, 5, 5], [5, 5, 5]])
    paths = chosen_paths(nodes_for_load * PER_NODE / 10_000, nodes_for_data / 5)
    return Schedule(with_disks(UNDATED | {"data": "2 TB"}).model, paths, 3)


@pytest.mark.parametrize(("confidence", "nodes"), [(0.25, [10, 10, 10]), (0.75, [10, 11, 13]), (0.95, [10, 14, 14])])
def test_a_size_serves_its_share_of_the_paths(four_futures, confidence, nodes):
    assert [size.nodes for size in four_futures.sizes(confidence)] == nodes


def test_paths_that_reach_different_limits_add_up(four_futures):
    today = four_futures.today
    assert today.limits[[PEAK, DATA], 2] == pytest.approx([3.2, 2], rel=0.005)
    assert four_futures.exceeded(today).any(axis=0).sum(axis=0).tolist() == [0, 2, 3]
    assert four_futures.first_shortage(today, 0, 0.5) == 2
    assert list(four_futures.sizes(0.5))[-1].nodes in (12, 13)
    cause = cause_of(four_futures, today, 2)
    assert (cause.of_data, cause.level) == (False, pytest.approx(16_000, rel=0.005))


def test_the_reservation_has_the_least_expected_cost():
    needed = np.array([[10, 10], [10, 11], [11, 12], [12, 13], [13, 15]])
    schedule = Schedule(outlook(UNDATED).model, chosen_paths((needed - 0.5) * PER_NODE / 10_000), 2)
    least_sizes, choices = schedule.least_sizes(range(2), schedule.sizes(0.5))
    assert [size.nodes for size in least_sizes] == [11, 12, 13, 15]
    assert np.bincount(choices.ravel()).tolist() == [5, 2, 2, 1]
    sizes = list(schedule.sizes(0.95))
    reservation = best_reservation(schedule, sizes, list(schedule.sizes(0.2)), sizes, sizes, 2.5)
    costs = {nodes: 200 * (nodes + 2.5 * np.maximum(needed - nodes, 0).mean()) for nodes in range(16)}
    assert reservation.nodes == min(costs, key=costs.get)
    assert (reservation.cost, reservation.on_demand) == pytest.approx((min(costs.values()), 500 * needed.mean()))


def table_on_demand(**targets):
    workload = UNDATED | {"rate": 500, "read_fraction": 0.8, "data": "500 GB", "object_bytes": 900}
    return plan_outlook(
        Plan.of(system="dynamodb", workload=workload, cluster={"pricing": "on-demand"}, targets=targets)
    )


def test_a_bill_that_grows_with_load_and_data_passes_its_budget():
    bill = table_on_demand().model.bill
    future = table_on_demand(cost=1.5 * bill.total)
    assert future.runs_out() == 7  # 12 log2(1.5) is 7.02 months
    cause = future.cause
    assert cause.of_budget
    assert (cause.limit.factor, cause.level) == pytest.approx((2 ** (7.5 / 12), 1000 * 2 ** (7.5 / 12)))

    storage = bill.parts["storage"] / bill.total
    for_load = np.array([[0.2, 0.48, 0.3], [0.2, 0.3, 0.1]])  # shares of today's bill that are added
    for_data = np.array([[0.2, 0.0, 0.22], [0.0, 0.22, 0.22]])
    for paths in (
        chosen_paths(1 + for_load / (1 - storage), 1 + for_data / storage),
        chosen_paths(*[1 + for_load + for_data] * 2),
    ):
        assert over_budget(future.model, paths).tolist() == [[False, False, True], [False, True, True]]


def test_more_data_lower_the_limit_of_a_plan_with_a_cache():
    # The cache holds 60% of today's equally popular keys, and the nodes serve 16,000 misses/s.
    future = outlook(DOUBLING | {"rate": 10_000, "objects": 1e8}, cache={"objects": 6e7})
    assert future.runs_out() == 5  # 20,000 (x - 0.6) is 16,000 at x = 1.4, after 5.8 months
    data = 2 ** ENDS[5]
    assert (future.cause.data, future.cause.level) == pytest.approx((data, 16_000 / (1 - 0.6 / data)), rel=0.01)

    data = np.array([1, 1.5, 3])
    limits = 1.6 / (1 - 0.6 / data)
    paths = chosen_paths([[1, 0.98 * limits[1] / 2, 1], [1, 1.02 * limits[1] / 2, 1]], data)
    schedule = Schedule(future.model, paths, 3)
    assert schedule.today.limits[PEAK] == pytest.approx(limits, rel=0.01)
    assert schedule.exceeded(schedule.today)[PEAK, :, 1].tolist() == [False, True]


def test_an_uncertain_growth_runs_out_in_the_same_month_behind_a_large_cache():
    workload = DOUBLING | {"rate": 20_000, "objects": 1e8, "growth": {"p5": 0.99, "p50": 1.0, "p95": 1.01}}
    future = outlook(workload, cache={"objects": 9.5e7})
    assert future.runs_out() == 5  # 40,000 (x - 0.95) is 16,000 at x = 1.35, after 5.2 months


def history_file(folder, levels):
    """Write a load with two rows per day, whose peaks are the levels of their months and 1.6 times the mean."""
    history = monthly_history(levels)
    times = (DAY * history.days[:, None] + [0, DAY // 2]).ravel()
    return str(write_csv(folder / "load.csv", times, np.outer(history.peaks, [1, 0.25]).ravel()))


def test_the_highest_peak_of_the_last_year_is_compared_with_the_limit(tmp_path):
    history = history_file(tmp_path, [30_000, 8000, 17_000, *[8000] * 10])
    assert outlook({"history": history}).past_excess == pytest.approx((JANUARY_2024 + 2, 17_000, 16_000), rel=1e-3)
    assert outlook({"history": history}, nodes=11).past_excess is None


def test_a_history_is_sized_for_the_95th_percentile_of_three_months_and_the_80th_of_all(tmp_path):
    plan = simple({"history": history_file(tmp_path, [8000] * 6)}, events={"Sale": {"times": 3, "in": "2 months"}})
    answer = plan.forecast()
    assert answer._outlook.timeline.load.past_peaks == pytest.approx([8000] * 6)
    assert np.median(answer.paths, axis=0) == pytest.approx([8000] * 12, rel=0.002)
    future = plan_outlook(plan)
    model = future.ahead(future.model, 5 * MONTH)
    peak = max(np.sort(answer.paths[:, :3].max(axis=1))[1899], np.sort(answer.paths[:, :5].max(axis=1))[1599])
    assert (model.rate, 5000 * future.retained_until(5 * MONTH)) == pytest.approx([peak / 1.6] * 2, rel=0.002)
    assert model.rate * model.demand.events["Sale"] == pytest.approx(3 / 1.6 * np.sort(answer.paths[:, 1])[1899])


def test_a_straight_data_history_is_extended_from_its_own_end(tmp_path):
    days = monthly_history([1] * 4).days
    sizes = write_csv(tmp_path / "disk.csv", days * DAY, 2000 + 2 * (days - days[-1]), "used (GB)")
    from_may = with_disks({"rate": 5000, "data_history": str(sizes)})
    # There are 32 days from 30 April to 1 June. Later medians are a little higher, because no path ever falls.
    assert np.median(from_may.stored_at(from_may.paths.data[:, 0])) == pytest.approx(1e9 * (2000 + 2 * 32))
    from_july = with_disks({"history": history_file(tmp_path, [8000] * 6), "data_history": str(sizes)})
    np.testing.assert_allclose(from_july.paths.data[:, :-2], from_may.paths.data[:, 2:])


def system_outlook(request, **components):
    web = {"nodes": 2, "capacity": 1000, "latency": "1 ms"}
    tables = {"requests": {"page": {"service": "web", **request}}, "services": {"web": web}, **components}
    return plan_outlook(Plan.of(workload={"growth": 1.0}, targets={"utilisation": 0.8, "disk": 0.8}, **tables))


@pytest.mark.parametrize("load", [{"rate": 1000}, {"users": 5000, "think_time": "5 s"}])
def test_users_grow_like_a_rate(load):
    future = system_outlook(load)
    assert future.ahead(future.model, YEAR / 2).rate == pytest.approx(1000 * math.sqrt(2), rel=0.001)
    assert future.runs_out() == 8  # 12 log2(1.6) is 8.1 months


def test_each_store_of_a_system_fills_at_its_own_rate():
    store = {"system": "cassandra", "nodes": 3, "capacity": 9000, "disk": "20 TB", "object_bytes": 1000}
    stores = {"log": store | {"data": "1 TB", "ingest": "5 GB/day"}, "db": store | {"data": "2 TB"}}
    future = system_outlook({"rate": 100, "calls": ["log.write", "db"]}, stores=stores)
    stored = 3 * (1e12 + 5e9 * 365.25 * 3 / math.log(2) + 4 * 2e12)
    assert future.ahead(future.model, 2 * YEAR).stored == pytest.approx(stored, rel=0.002)
    assert future.stored_at(future.demand_until(2 * YEAR)[1]) == pytest.approx(stored, rel=0.002)


def test_what_a_log_retains_follows_the_mean_load():
    services = {name: {"nodes": 2, "capacity": 1000, "latency": "1 ms"} for name in ("web", "worker")}
    log = {"system": "kafka", "nodes": 3, "partitions": 6, "consumer": "worker", "disk": "40 GB", "retention": 1e5}
    future = system_outlook({"rate": 200, "calls": ["log"]}, services=services, queues={"log": log})
    segments = 6 * 2**30
    assert future.model.retained == pytest.approx(3 * (200 * 1000 * 1e5 + segments))
    assert future.model.at(2, 1, {}, retained=1.5).retained == pytest.approx(3 * (300 * 1000 * 1e5 + segments))
    assert (future.runs_out(), future.cause.of_retained) == (4, True)
    assert future.cause.level == pytest.approx((0.8 * 40e9 - segments) / 20e9, rel=0.001)


def test_a_default_quota_is_raised_in_the_month_in_which_the_load_passes_it():
    """A table may use 40,000 write units per second by default, which is 1.6 times today's peak."""
    workload = UNDATED | {"rate": 12_500, "read_fraction": 0, "object_bytes": 900}
    future = plan_outlook(Plan.of(system="dynamodb", workload=workload, cluster={"pricing": "on-demand"}))
    (step,) = future.steps
    assert (future.runs_out(), step.month, len(future.sizes)) == (8, 8, 12)
    assert step.size.fix.change["placement.max_write_units"] >= 50_000
