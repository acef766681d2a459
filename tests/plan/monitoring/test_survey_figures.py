"""What `init` and `observe` compute from the series of a cluster. Each query is answered by a function of time."""

import re
import tomllib
from pathlib import Path

import numpy as np
import pytest

from scalemodel.errors import InputError
from scalemodel.measured.prometheus_server import Series
from scalemodel.plan import Plan, observe
from scalemodel.plan.file.starters.starters import store_kind
from scalemodel.plan.monitoring.discovery import Coverage, coverage_of, find_nodes
from scalemodel.plan.monitoring.node_queries import queries_for
from scalemodel.plan.monitoring.range_queries import ExporterQueries, _cumulative_counts
from scalemodel.plan.monitoring.store_metrics import metrics_of
from scalemodel.plan.monitoring.survey import TimeSeries, _is_steady, running_nodes, survey_of
from scalemodel.plan.monitoring.survey_plan import _PlanWriter

NOW = 1_800_000_000.0
HOUR = 3600
DAY = 24 * HOUR
(MYSQL,) = queries_for("mysql", "")
EXPORTER = MYSQL.exporter


class Server:
    """A Prometheus that has scraped three nodes for some time. A value is a number, or a function of its age."""

    url = "the server"

    def __init__(self, age, values=(), scrape_interval=15):
        self.age = age
        self.values = {f"count({MYSQL.nodes})": 3, **dict(values)}
        self.scrape_interval = scrape_interval
        self.ranges = []

    def query_range(self, query, start, stop, step, warnings=None):
        assert start <= stop <= NOW
        assert (stop - start) / step < 11_000
        self.ranges.append((NOW - start, NOW - stop, step))
        times = np.arange(start, stop + 1e-3, step)
        times = times[times >= NOW - self.age]
        value = self.values.get(query)
        if window := re.fullmatch(r"max\(count_over_time\(.*\[(\d+)s]\)\)", query):
            value = min(int(window[1]), self.age) / self.scrape_interval
        if value is None or not len(times):
            return []
        return [Series({}, times, np.full(len(times), value(NOW - times) if callable(value) else value, float))]


@pytest.mark.parametrize(("age", "searches"), [(70, 4), (2000, 3), (30 * DAY, 2), (900 * DAY, 1)])
def test_the_first_sample_is_found_within_a_400th_of_its_age(age, searches):
    """The steps of the searches are 2 days, 432 s, 1.08 s and 0.25 s."""
    server = Server(age)
    start, stop, scrape_interval = coverage_of(server, MYSQL, NOW - 800 * DAY, NOW)
    assert 0 <= min(age, 800 * DAY) - (stop - start) <= max(age / 400, 0.25)
    assert scrape_interval == pytest.approx(15)
    assert [step for _, _, step in server.ranges[:-1]] == pytest.approx([2 * DAY, 432, 1.08, 0.25][:searches])


def test_a_scrape_interval_is_at_most_five_minutes():
    assert coverage_of(Server(DAY, scrape_interval=900), MYSQL, NOW - HOUR, NOW) == (NOW - HOUR, NOW, 300)


@pytest.mark.parametrize(("seconds", "asked"), [(2000, (2000, 0, 5)), (100.5, (100, 0, 1))])
def test_an_exporter_is_sought_at_400_times_that_end_now(seconds, asked):
    server = Server(10)
    assert find_nodes(server, [*queries_for("redis", ""), MYSQL], NOW - seconds, NOW) == [MYSQL]
    assert set(server.ranges) == {asked}
    assert running_nodes(server, store_kind("mysql"), "", NOW) == MYSQL


@pytest.mark.parametrize(("seconds", "window", "first_age"), [(2000, 300, 1500), (810, 202, 606), (130, 60, 60)])
def test_four_whole_windows_fit_unless_they_would_have_fewer_than_four_scrapes(seconds, window, first_age):
    coverage = Coverage(NOW - seconds, NOW, 15)
    assert (coverage.window(300, 4), NOW - coverage.first_time(window)) == (window, first_age)


def test_a_rate_needs_two_windows():
    with pytest.raises(InputError, match="needs 2 min"):
        Coverage(NOW - 119, NOW, 15).window(300, 4)


def load(age):
    """Return 1,000 requests/s, with 4,000 two days ago and 9,000 before the last week."""
    return np.select([age == 2 * DAY, age >= 7 * DAY], [4000, 9000], 1000)


def rate_query(selectors):
    return f"sum({MYSQL.total(selectors, '300s')})"


@pytest.fixture(scope="module")
def server():
    """Eight days of a primary and two replicas. A fourth node was removed a day ago, and the last scrape missed one."""
    reads = MYSQL.reads("300s")
    values = {
        f"count({MYSQL.nodes})": lambda age: 3 + (age > DAY) - (age == 0),
        f"count({MYSQL.replicas})": 2,
        f"sum({MYSQL.requests('300s')})": load,
        f"sum({MYSQL.or_zero(reads)})": lambda age: 0.6 * load(age),
        f"sum({reads} and {MYSQL.replicas})": lambda age: 0.4 * load(age),
        f"max({MYSQL.utilisation('300s')})": lambda age: load(age) / 10_000,
        f"max({MYSQL.of_nodes(MYSQL.total(EXPORTER.data))})": lambda age: 1e9 * (50 - age / DAY),
        f"max({MYSQL.total(EXPORTER.connections)})": 90,
        rate_query(EXPORTER.errors): 6,
        rate_query(EXPORTER.attempts): 2000,
        rate_query(EXPORTER.server_latencies[0].time): 5,
    }
    return Server(8 * DAY, values)


@pytest.fixture(scope="module")
def survey(server):
    return survey_of(server, MYSQL, store_kind("mysql"), NOW)


def test_a_survey_has_the_peak_and_the_means_of_the_last_week(survey):
    assert survey.peak == (NOW - 2 * DAY, 4000, 4, 0.4, None, 48e9, 90, None, None, None)
    assert (survey.mean_rate, survey.read_fraction, survey.replica_reads) == pytest.approx(
        (1000 + 3000 / 2016, 0.6, 0.4)
    )
    assert (survey.nodes, survey.most_nodes, survey.primaries) == (3, 4, 1)
    assert (NOW - survey.load.times).tolist() == list(range(8 * DAY - 300, -1, -300))
    assert (NOW - survey.data.times).tolist() == list(range(8 * DAY - HOUR, -1, -HOUR))


@pytest.mark.parametrize(
    ("high_rate", "busy_connections", "is_steady"),
    [(129, 100, False), (131, 100, True), (400, 131, True), (400, 133, False), (9000, 158, True), (9000, 159, False)],
)
def test_fixed_pools_grow_by_at_most_the_fifth_root_of_the_load(high_rate, busy_connections, is_steady):
    """The fifth root of 4 is 1.32. A load counts up to a factor of 10, whose fifth root is 1.585."""
    rates, connections = (TimeSeries(np.arange(20), np.tile([100, high], 10)) for high in (high_rate, busy_connections))
    assert _is_steady(connections, rates) == is_steady


def first_plan(survey, system="mysql", **changes):
    (text,) = _PlanWriter(Path("db.toml"), system, store_kind(system), survey._replace(**changes), "").files().values()
    return tomllib.loads(text) | {"text": text}


def test_the_first_plan_has_the_figures_of_the_survey(survey):
    plan = first_plan(survey, mean_rate=1600)
    assert plan["observed"] == {"rate": 4000, "nodes": 4, "cpu": "40%", "disk": "48 GB", "connections": 90}
    assert [plan["workload"][key] for key in ("rate", "peak", "read_fraction")] == [1600, 2.5, "60%"]
    assert "4 reported recently" in plan["text"]
    assert first_plan(survey, peak=survey.peak._replace(cpu=1.2))["observed"]["cpu"] == "99%"
    assert first_plan(survey, read_fraction=None, replica_reads=0.9)["workload"]["read_fraction"] == "90%"
    assert first_plan(survey, "redis", nodes=12, primaries=4)["placement"]["replicas"] == 3
    log = first_plan(survey, "kafka", nodes=2, primaries=None, object_bytes=700.4)
    assert (log["placement"]["replicas"], log["workload"]["object_bytes"]) == (2, 700)


@pytest.mark.parametrize(("share", "choice"), [(0.19, "primary"), (0.21, "any"), (0.49, "any"), (0.51, "replicas")])
def test_reads_go_where_the_share_of_the_replicas_is_nearest(survey, share, choice):
    """With 60% reads, two of three nodes serve 0, 40% or 60% of all requests."""
    placement = {**store_kind("mysql").placement, **first_plan(survey, replica_reads=share).get("placement", {})}
    assert placement["reads_from"] == choice


@pytest.mark.parametrize(("connections", "clients"), [(9, None), (11, {"processes": 1, "pool": 11})])
def test_a_pool_has_5_ms_for_each_call_to_its_primary(survey, connections, clients):
    peak = survey.peak._replace(connections=connections)
    assert first_plan(survey, peak=peak, primaries=2, has_fixed_pools=True).get("clients") == clients


def planned(**tables):
    workload = {"rate": 960, "peak": 3.9, "read_fraction": 0.64, "objects": 1e6}
    return Plan.of(system="mysql", workload=workload, cluster={"nodes": 3, "capacity": 9000}, **tables)


def test_an_observation_allows_5_percent_more_load_and_no_more_errors(server):
    plan = planned(targets={"availability": 0.998, "utilisation": 0.45})
    answer = observe(plan, server, last=3 * DAY, now=NOW)
    expected = {
        "mean load": (960, 1000 + 3000 / 864, True),
        "peak load": (3744, 4000, False),
        "read fraction": (0.64, 0.6, True),
        "availability": (0.998, 0.997, False),
        "utilisation": (0.45, 0.4, True),
    }
    for row, (name, (value, measured, kept)) in zip(answer.compared, expected.items(), strict=True):
        assert row[:5] == pytest.approx((name, value, measured, measured, kept))
    notes = " ".join(answer.notes)
    assert ("2.5 ms" in notes, "reports 4 nodes" in notes, "cover only" in notes) == (True, True, False)
    assert "cover only" in observe(plan, server, last=10 * DAY, now=NOW).notes[-1]


def test_rates_add_up_to_requests_and_a_latency_has_its_unit(server):
    queries = ExporterQueries(server, metrics_of(planned(), None), NOW - 600, NOW, 300)
    assert (queries.requests(), queries.requests("read")) == (900_000, 540_000)
    in_milliseconds = EXPORTER.server_latencies[0]._replace(unit=1e-3)
    assert queries._server_latency(in_milliseconds) == pytest.approx(2.5e-6)
    gauge = in_milliseconds._replace(time=EXPORTER.connections, requests=())
    assert queries._server_latency(gauge) == pytest.approx(0.09)


def test_the_hits_of_a_cache_are_added_to_what_the_exporter_counts():
    metrics = metrics_of(planned(cache={"objects": 750_000, "policy": "lfu"}), None)
    assert (metrics.miss_ratio, metrics.requests_per_count) == pytest.approx((0.25, 1 / (0.36 + 0.16)))


def test_a_histogram_that_omits_a_bound_counts_with_its_next_lower_one():
    buckets = [("a", 1, 10), ("a", 2, 30), ("a", 8, 70), ("b", 4, 5), ("b", 8, 6)]
    series = [Series({"node": node, "le": str(bound)}, np.arange(2), np.full(2, rate)) for node, bound, rate in buckets]
    assert _cumulative_counts(series) == {1: 20, 2: 60, 4: 70, 8: 152}
