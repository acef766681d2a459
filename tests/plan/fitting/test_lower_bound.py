"""A test that did not reach the limit gives a lower bound, which neither makes a queue nor orders nodes."""

import numpy as np
import pytest
from click.testing import CliRunner

from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.measured import Measurement
from scalemodel.plan import Plan, export, fit_plan, read_plan

TARGET = {"targets.utilisation": 0.7}


@pytest.fixture(scope="module")
def quiet_day():
    """One request per second, and four for half an hour. The p99 is 128 ms."""
    rng = np.random.default_rng(0)
    times = np.append(rng.uniform(0, 86_400, 86_400), rng.uniform(40_000, 41_800, 5400))
    return fit_plan(Measurement(rng.lognormal(np.log(0.04), 0.5, len(times)), times, label="GET /"))


@pytest.fixture
def opened(tmp_path):
    def of_text(text):
        (tmp_path / "plan.toml").write_text(text, encoding="utf-8")
        return read_plan(tmp_path / "plan.toml")

    return of_text


def bounded(**changes):
    cluster = {"nodes": 1, "capacity": 100, "capacity_is_lower_bound": True}
    latency = {"read": {"p50": 0.04, "p99": 0.128}, "contention": 0.4}
    return Plan.of(workload={"rate": 90}, cluster=cluster, placement={"replicas": 1}, latency=latency).replace(
        **changes
    )


def test_the_bound_of_a_quiet_day_is_its_busy_half_hour(quiet_day):
    assert quiet_day.tables["cluster"]["capacity"] == pytest.approx(4, rel=0.07)
    assert quiet_day.tables["cluster"]["capacity_is_lower_bound"]


@pytest.mark.parametrize(("p99", "holds"), [("135 ms", True), ("120 ms", False)])
def test_the_plan_keeps_the_logged_latency_up_to_the_logged_peak(quiet_day, opened, p99, holds):
    verdict = opened(quiet_day.to_toml()).replace(**{"targets.read_p99": p99}).evaluate()
    assert verdict.holds == holds
    assert "scenarios" not in str(verdict)
    assert "thousands" not in str(verdict)


def test_a_failure_that_only_the_bound_causes_says_how_to_measure_more():
    text = " ".join(str(bounded(**TARGET).evaluate()).split())
    assert all(words in text for words in ("lower bound", "observed.cpu", "more load", "may not be needed"))


@pytest.mark.parametrize("search", ["optimize", "explore"])
@pytest.mark.parametrize(
    ("changes", "is_doubted"), [({}, True), ({"cluster.capacity": 100}, False), ({"workload.rate": 9}, False)]
)
def test_a_search_does_not_present_the_nodes_for_a_bound_as_needed(search, changes, is_doubted):
    text = " ".join(str(getattr(bounded(**TARGET, **changes), search)()).split())
    assert ("may not be needed. Change: cluster.nodes = 2" in text) == ("may not be needed" in text) == is_doubted


def test_the_search_of_a_system_names_the_bound_of_its_store(tmp_path, opened):
    store = "[workload]\nrate = 90\n[cluster]\nnodes = 3\ncapacity = 100\ncapacity_is_lower_bound = true\n"
    (tmp_path / "db.toml").write_text(store, encoding="utf-8")
    system = opened(
        'requests.page = { rate = 150, service = "web", calls = ["db"] }\n'
        'services.web = { nodes = 2, latency = "5 ms", workers = 8 }\n'
        'stores.db.plan = "db.toml"\n'
    )
    assert "may not be needed" in " ".join(str(system.optimize()).split())
    assert "only a lower bound" in export(system, "rules")


@pytest.mark.parametrize(
    ("to", "words"), [("rules", "only a lower bound"), ("hpa", "only a lower bound"), ("dashboard", "(at most)")]
)
def test_an_export_does_not_present_a_bound_as_the_limit(to, words):
    assert words in export(bounded(), to)
    assert words not in export(bounded(**{"cluster.capacity": 100}), to)


@pytest.mark.parametrize(
    ("changes", "sized", "is_named"), [({}, True, True), ({}, False, False), ({"cluster.capacity": 100}, True, False)]
)
def test_a_comparison_says_that_its_sizes_are_for_a_bound(changes, sized, is_named):
    comparison = bounded(**TARGET, **changes).compare(rate=[90, 300], sized=sized)
    assert ("sized for a lower bound" in " ".join(str(comparison).split())) == is_named


def test_a_failure_that_no_faster_node_cures_does_not_blame_the_bound():
    verdict = bounded(**{"targets.read_p99": "50 ms"}).evaluate()
    assert not verdict.holds
    assert "may not be needed" not in verdict._advice_sentences


def test_one_cpu_reading_replaces_the_bound(quiet_day, opened):
    text, observed = quiet_day.to_toml().split("# [observed]")
    plan = opened(text + "[observed]" + observed.replace("\n# ", "\n").replace("?%", "5%"))
    assert not plan.design.node.has_lower_bound
    assert plan.design.capacity == pytest.approx(4 / 0.05, rel=0.07)
    assert plan.replace(**TARGET).evaluate().holds


@pytest.mark.parametrize(
    "change", [{"cluster.capacity": 1000}, {"observed": {"rate": 90, "cpu": 0.09, "nodes": 1, "replicas": 1}}]
)
def test_the_contention_is_replaced_with_the_bound(change):
    design = bounded(**change).design
    assert (design.capacity, design.node.has_lower_bound) == (pytest.approx(1000), False)
    assert design.latency.contention != bounded().design.latency.contention


def test_a_bound_needs_its_capacity():
    with pytest.raises(InputError, match=r"needs cluster\.capacity"):
        Plan.of(workload={"rate": 9}, cluster={"nodes": 3, "machine": "m6i.large", "capacity_is_lower_bound": True})


def test_another_capacity_replaces_a_bound_without_a_contention(quiet_day):
    assert not quiet_day.plan.replace(**{"cluster.capacity": 80}).design.node.has_lower_bound


@pytest.mark.parametrize(("wait", "failed", "bound"), [(0, 0, 200), (2, 0, 38), (0, 0.5, 29)])
def test_a_spike_is_the_bound_only_if_it_neither_queued_nor_failed(wait, failed, bound):
    """A spike of 5 s fits into a queue. Otherwise the bound is what the node served in 50 s."""
    rng = np.random.default_rng(0)
    times = np.append(rng.uniform(0, 1000, 20_000), rng.uniform(500, 505, 900))
    in_spike = (times > 500) & (times < 505)
    latencies = rng.lognormal(np.log(0.04), 0.5, len(times)) + in_spike * wait * (times - 500) / 5
    fit = fit_plan(Measurement(latencies, times, ok=~in_spike | (rng.random(len(times)) >= failed)))
    assert fit.planned_capacity.estimate.value == pytest.approx(bound, rel=0.1)


@pytest.mark.parametrize("seed", range(3))
def test_the_busiest_seconds_of_a_steady_test_are_no_missed_step(seed):
    rng = np.random.default_rng(seed)
    times = np.cumsum(rng.exponential(1 / 100, 6000))
    fitted = fit_plan(Measurement(rng.lognormal(np.log(0.01), 0.4, len(times)), times, label="GET /"))
    assert fitted.tables["cluster"]["capacity_is_lower_bound"]
    assert "but this plan" not in fitted.to_toml()


@pytest.mark.parametrize(("changes", "is_doubted"), [({}, True), ({"cluster.capacity": 100}, False)])
def test_the_caveats_of_sized_options_name_the_bound(changes, is_doubted):
    caveats = bounded(**TARGET).replace(**changes).compare(sized=True, replicas=[1, 3]).caveats
    assert ("lower bound" in " ".join(caveats)) == is_doubted


@pytest.mark.slow
@pytest.mark.parametrize("disk", ["1 TB", "10 GB"])
def test_a_load_beyond_the_bound_is_not_confirmed_unless_another_target_is_missed(disk):
    evaluation = Plan.of(
        workload={"rate": 1000, "peak": 1, "data": "50 GB"},
        cluster={"nodes": 1, "capacity": 410, "capacity_is_lower_bound": True, "disk": disk},
        latency={"read": "2 ms"},
        targets={"read_p99": "50 ms"},
    ).evaluate()
    assert not evaluation
    assert "overloaded" not in str(evaluation)
    assert ("NOT CONFIRMED" in str(evaluation)) == (disk == "1 TB")


@pytest.mark.slow
@pytest.mark.parametrize("disk", ["1 TB", "10 GB"])
@pytest.mark.parametrize("command", ["check", "forecast", "compare --vary nodes=3,4", "compare --vary rate=1000,2000"])
def test_no_command_calls_a_load_beyond_the_bound_a_failure(tmp_path, command, disk):
    path = Plan.of(
        workload={"rate": 1000, "peak": 1, "growth": "20%", "data": "50 GB"},
        cluster={"nodes": 3, "capacity": 410, "capacity_is_lower_bound": True, "disk": disk},
        latency={"read": "2 ms"},
        targets={"read_p99": "50 ms", "utilisation": "70%"},
    ).to_toml(tmp_path / "plan.toml")
    name, *options = command.split()
    result = CliRunner().invoke(main, [name, str(path), *options], catch_exceptions=False)
    text = " ".join(result.output.split())
    is_full = disk == "10 GB"
    assert result.exit_code == (name == "check")
    assert ("not confirmed" in text.lower()) != is_full
    assert any(words in text for words in ("FAIL", "1 failed", "fail ✗", "misses its", "overloaded")) == is_full
