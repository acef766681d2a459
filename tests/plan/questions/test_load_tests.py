"""What a load test says about a cluster: the simulated node is found again, and the plan with it gives the verdict."""

import re

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT
from step_tests import saved, step_test
from verdicts import advised_change
from wording import says

from scalemodel.cli import main
from scalemodel.display import format_count
from scalemodel.measured import Measurement
from scalemodel.measured.load import MeasuredLoad
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.exports.load_test import LoadTest
from scalemodel.plan.lessons.notices import overload_text
from scalemodel.plan.questions.load_tests.measured_plan import MeasuredPlan, fitted_node
from scalemodel.plan.questions.load_tests.tested_nodes import NodesUnderTest

LOG = ROOT / "data" / "step_test.csv.gz"
CAPACITY = 20 / 0.001374
"""Of the simulated node: 20 workers, whose answers take 1.37 ms in the mean (0.8 ms the median, 9 ms the p99)."""


def operations_per_request(plan, nodes):
    return NodesUnderTest.like(plan.design, nodes, plan.workload.read_fraction).operations


def cluster(growth=0.0, **more):
    return Plan.of(
        workload={"rate": 50_000, "objects": 10**9, "growth": growth},
        cluster={"nodes": 12, "zones": 3, "capacity": 10_000} | more,
        placement={"replicas": 3},
        consistency={"reads": "ONE", "writes": "ONE"},
        targets={"utilisation": 0.5},
    )


@pytest.mark.weekly
def test_the_fit_recovers_the_capacity_of_a_simulated_node():
    numbers = cluster().load_tests(str(LOG))._numbers
    assert numbers["capacity"] == pytest.approx(CAPACITY, rel=0.05)
    assert numbers["capacity_low"] < numbers["capacity"] < numbers["capacity_high"]
    pair = cluster().load_tests(str(LOG), tested=2)
    reads = pair.found.load.read_fraction.value  # each node serves half of them, and every write
    assert pair.capacity == pytest.approx(CAPACITY * (reads / 2 + 1 - reads), rel=0.05)


def test_the_node_count_matches_a_hand_calculation():
    """100,000 reads/s in a year at half of the capacity of each node, in zones of equal size."""
    answer = cluster(growth=1.0).load_tests(str(LOG))
    needed = 100_000 / 0.5 / answer._numbers["capacity"]
    assert answer._numbers["nodes"] == -(-needed // 3) * 3
    assert answer.change["cluster.nodes"] == answer._numbers["nodes"]
    assert answer.plan.replace(**answer.change).evaluate().holds


@pytest.mark.weekly
def test_the_verdict_is_that_of_the_plan_with_the_measured_node():
    plan = read_plan(ROOT / "tests/data/starter/orders.toml")
    answer = plan.load_tests(str(LOG))
    changed = plan.replace(**{"cluster.capacity": answer._numbers["capacity"], **latencies(answer)})
    assert changed.evaluate()._finding == answer.reasons[1]
    assert advised_change(changed.evaluate()) == {"cluster.nodes": answer._numbers["nodes"]}


def latencies(answer):
    return {f"latency.{side}": times for side, times in answer.found.tables["latency"].items()}


def test_the_next_test_reproduces_the_load_of_the_busiest_node():
    """50,000 reads/s on 12 nodes."""
    answer = cluster().load_tests(tested=3)
    assert answer._numbers["next_test_per_s"] == pytest.approx(3 * 50_000 / 12, rel=0.02)
    share = float(answer.reasons[1].rpartition(" ")[2].rstrip("`."))
    assert max(moment.rate for moment in LoadTest(cluster(), share).moments) == pytest.approx(12_500, rel=0.02)


@pytest.mark.parametrize(
    ("content", "needs_fit"),
    [
        ("time,wait\n1,0.5\n2,0.7\n", True),
        ("1,0.5\n2,0.7\n", True),
        ("time,latency\n1,5\n2,7\n", True),
        ("latency_ms\n" + 200 * "5\n", True),
        ("1700000000 10 5000 2600000 400 600\n", False),
    ],
    ids=["no latency", "no header", "no unit", "no time", "an option of pgbench"],
)
def test_an_error_points_to_fit_only_if_an_option_of_fit_resolves_it(tmp_path, content, needs_fit):
    log = tmp_path / "run.log"
    log.write_text(content, encoding="utf-8")
    with pytest.raises(ValueError, match=r"[ (]-[-o]") as error:
        cluster().load_tests(str(log))
    assert ("run `scalemodel fit` instead" in str(error.value)) == needs_fit


@pytest.mark.weekly
def test_the_command_reads_a_log():
    path = ROOT / "tests/data/starter/orders.toml"
    run = CliRunner().invoke(main, ["ask", "load-tests", str(path), "-o", f"log={LOG}", "-o", "tested=1"])
    assert run.output == f"{read_plan(path).load_tests(str(LOG))}\n"
    missing = CliRunner().invoke(main, ["ask", "load-tests", str(path), "-o", "log=nothing.csv"])
    assert missing.exit_code == 2
    assert "nothing.csv" in missing.output


@pytest.mark.slow
def test_three_nodes_cannot_form_pairs_and_are_primaries():
    plan = Plan.of(system="redis", workload={"rate": 1000}, cluster={"nodes": 6, "capacity": 10_000})
    assert [operations_per_request(plan, nodes) for nodes in (2, 3, 4, 5, 6)] == [2, 1, 2, 1, 2]


def test_what_a_log_measures_is_no_longer_assumed():
    plan = Plan.of(system="cassandra", workload={"rate": 9_000}, cluster={"nodes": 3, "vcpu": 4})
    assert says(" ".join(plan.load_tests().caveats), snapshot("CPU time per request"))
    assert "CPU time per request" not in " ".join(plan.load_tests(str(LOG)).caveats)


@pytest.mark.parametrize(
    ("system", "nodes", "operations"),
    [("cassandra", 3, 2.2), ("cassandra", 12, 2.2), ("postgresql", 3, 3), ("redis", 6, 2), ("cassandra", 2, 2)],
)
def test_a_request_of_a_test_has_the_operations_of_the_plans_replication(system, nodes, operations):
    """With 80% reads: quorums of three replicas, or primaries that serve every request."""
    workload = {"rate": 1000, "peak": 1, "read_fraction": 0.8, "objects": 10**9, "alpha": 0}
    plan = Plan.of(system=system, workload=workload, cluster={"nodes": max(nodes, 3), "capacity": 10_000})
    assert operations_per_request(plan, nodes) == pytest.approx(operations)
    assert operations_per_request(plan, 1) == 1
    if nodes >= 3:  # a test of the whole cluster needs the plan's own load
        assert plan.load_tests(tested=nodes).next_test_per_s == pytest.approx(1000, rel=0.06)


@pytest.mark.parametrize(
    ("regions", "replicas", "level", "replicas_read"),
    [
        (["us-east-1"], 5, "QUORUM", 2),
        (["us-east-1"], 5, "ALL", 3),
        (["us-east-1"], 5, "ONE", 1),
        (["us-east-1", "eu-west-1"], 6, "QUORUM", 2),
        (["us-east-1", "eu-west-1"], 6, "EACH_QUORUM", 2),
    ],
)
def test_a_quorum_of_three_tested_nodes_is_two_however_many_replicas_the_plan_has(
    regions, replicas, level, replicas_read
):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 1000, "read_fraction": 0.8},
        cluster={"nodes": 12, "capacity": 10_000, "regions": regions},
        placement={"replicas": replicas},
        consistency=level,
    )
    assert operations_per_request(plan, 3) == pytest.approx(0.8 * replicas_read + 0.2 * 3)


def test_two_standbys_that_serve_the_reads_each_get_half_of_them_and_every_write():
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 1000, "read_fraction": 0.8},
        cluster={"nodes": 3, "capacity": 10_000},
        placement={"reads_from": "replicas"},
    )
    assert operations_per_request(plan, 3) == pytest.approx(3 * (0.8 / 2 + 0.2))


@pytest.mark.slow
def test_a_read_of_one_replica_has_the_measured_latency_however_many_nodes_are_tested():
    one, three = (cluster().load_tests(str(LOG), tested=nodes).to_frame().set_index("key") for nodes in (1, 3))
    assert three["value"]["latency.read.p99"] == pytest.approx(one["value"]["latency.read.p99"])


def three_nodes(system="cassandra", rate=7500, cluster=(), workload=(), targets=(), **tables):
    """Return a plan for the nodes of a test that sustains 15,000 requests/s."""
    return Plan.of(
        system=system,
        workload={"rate": rate, "peak": 1, "read_fraction": 0.7, **dict(workload)},
        cluster={"nodes": 3, "zones": 3, **dict(cluster)},
        targets={"utilisation": 0.7, **dict(targets)},
        **tables,
    )


def answer_to(plan, folder, log=None):
    return plan.load_tests(saved(step_test(15_000, 0.7) if log is None else log, folder), tested=3)


def unsaturated_test():
    """Return a test that serves up to 10,000 requests/s."""
    return step_test(15_000, 0.7, users=(2, 4, 8))


def measured_use(answer, resource="CPU"):
    return answer._analysis.measured_evaluation.model.under(answer.plan.workload.load.peak()).resources[resource]


def text_of(answer):
    return " ".join(str(answer).split())


@pytest.mark.slow
def test_failed_requests_count_against_the_availability(tmp_path):
    log = step_test(15_000, 0.7).assign(ok=lambda log: log.index % 20 > 0)
    answer = answer_to(three_nodes(cluster={"capacity": 10_000}, targets={"availability": 0.999}), tmp_path, log)
    evaluation = answer._analysis.measured_evaluation
    assert evaluation.availability == pytest.approx(0.95, abs=0.002)
    assert [check.target.metric.name for check in evaluation._decision.missed] == ["availability"]
    assert "risks.errors = 0.05" in text_of(answer)


@pytest.mark.slow
def test_rejections_above_the_capacity_are_no_errors(tmp_path):
    steps = []
    random = np.random.default_rng(0)
    for step, rate in enumerate((300, 600, 900, 1500, 2000)):
        ok = random.random(10 * rate) < 1000 / rate
        latencies = np.where(ok, random.lognormal(1, 0.3, len(ok)) * (1 if rate < 1000 else 20), 0.2)
        times = 10 * step + np.sort(random.uniform(0, 10, len(ok)))
        steps.append(pd.DataFrame({"time": times, "latency_ms": latencies, "status": np.where(ok, 200, 503)}))
    plan = three_nodes(rate=300, cluster={"capacity": 10_000}, targets={"availability": 0.999})
    answer = answer_to(plan, tmp_path, pd.concat(steps))
    assert answer.found.load.sustained[0].value == pytest.approx(1000, rel=0.1)
    assert answer._analysis.measured_evaluation.holds


@pytest.mark.slow
@pytest.mark.parametrize(
    ("observed_cpu", "is_saturated", "expected"),
    [(0.85, True, 0.85), (0.2, True, 0.5), (0.2, False, 0.2), (0.85, False, 0.85)],
)
def test_the_slower_of_a_test_and_an_observed_cpu_decides_unless_it_is_a_bound(
    tmp_path, observed_cpu, is_saturated, expected
):
    plan = three_nodes(observed={"rate": 7500, "nodes": 3, "cpu": observed_cpu})
    answer = answer_to(plan, tmp_path, None if is_saturated else unsaturated_test())
    assert measured_use(answer) == pytest.approx(expected, abs=0.03)
    assert answer._analysis.measured_evaluation.holds == (expected < 0.7)
    assert format_count(answer.capacity) in answer.reasons[0]
    assert format_count(plan.design.capacity) in answer.reasons[0]


@pytest.mark.slow
@pytest.mark.parametrize("observed_p99", [0.2, 0.001])
def test_the_slower_of_a_tested_and_an_observed_p99_decides(tmp_path, observed_p99):
    tested_p99 = (
        answer_to(three_nodes(cluster={"capacity": 11_500}), tmp_path)
        ._analysis.measured_evaluation.model.under(7500)
        .reads.quantile(0.99)
    )
    observed = {"rate": 7500, "nodes": 3, "read_p99": observed_p99}
    answer = answer_to(three_nodes(cluster={"capacity": 11_500}, observed=observed), tmp_path)
    p99 = answer._analysis.measured_evaluation.model.under(7500).reads.quantile(0.99)
    assert p99 == pytest.approx(max(observed_p99, tested_p99), rel=0.02)
    assert "observed.read_p99" in answer.reasons[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "rate", "tables", "nodes"),
    [
        ("spanner", 13_000, {}, 4),
        ("opensearch", 7500, {"cluster": {"capacity": 900}, "placement": {"partitions": 12}}, None),
    ],
)
def test_the_operations_of_a_test_follow_the_store(tmp_path, system, rate, tables, nodes):
    answer = answer_to(three_nodes(system, rate, **tables), tmp_path)
    assert measured_use(answer) == pytest.approx(rate / 15_000, rel=0.05)
    assert answer.change.get("cluster.nodes") == nodes


def test_guessed_shards_do_not_multiply_the_capacity_of_one_tested_node():
    tables = {"system": "opensearch", "workload": {"rate": 100}, "cluster": {"nodes": 30, "capacity": 1000}}
    assert operations_per_request(Plan.of(**tables), 1) == pytest.approx(1)
    assert operations_per_request(Plan.of(**tables, placement={"partitions": 15}), 1) == pytest.approx(15)


@pytest.mark.slow
@pytest.mark.parametrize("has_observed_iops", [False, True])
def test_a_guessed_disk_load_orders_nothing_but_an_observed_one_does(tmp_path, has_observed_iops):
    observed = {"rate": 7500, "nodes": 3, "machine": "r6i.2xlarge", "iops": 2700}
    tables = {"cluster": {"machine": "r6i.2xlarge", "iops": 3000}, "workload": {"data": "500 GB"}}
    answer = answer_to(
        three_nodes("postgresql", **tables, **{"observed": observed} if has_observed_iops else {}), tmp_path
    )
    assert measured_use(answer, "disk operations") == pytest.approx(0.9 if has_observed_iops else 0.5, abs=0.03)
    assert bool(answer.change) == has_observed_iops
    assert ("Set observed.iops" in answer.reasons[0]) != has_observed_iops


@pytest.mark.slow
@pytest.mark.parametrize(("rate", "words"), [(5000, None), (9000, "confirms the load"), (25_000, "too low to confirm")])
def test_a_lower_bound_confirms_the_loads_within_it_and_shows_no_overload(tmp_path, rate, words):
    answer = answer_to(three_nodes(rate=rate, cluster={"capacity": 10_000}), tmp_path, unsaturated_test())
    if words is None:
        assert answer.decision.endswith("no change is needed")
    else:
        assert answer.decision == "Not confirmed: test with more load"
        assert words in answer.reasons[1]
        assert answer.next_test_per_s == pytest.approx(rate / 0.7, rel=0.01)
    assert not re.search("overloaded|Fails", text_of(answer))


@pytest.mark.slow
def test_a_lower_bound_does_not_hide_failed_requests(tmp_path):
    plan = three_nodes(rate=25_000, cluster={"capacity": 10_000}, targets={"availability": 0.999})
    answer = answer_to(plan, tmp_path, unsaturated_test().assign(ok=lambda log: log.index % 20 > 0))
    assert answer.decision.startswith("Not confirmed")
    assert "availability" in answer.reasons[1]


@pytest.mark.slow
def test_an_overload_names_the_line_for_the_plan_and_the_reason_for_a_machine(tmp_path):
    plan = three_nodes("postgresql", 30_000, {"machine": "r6i.2xlarge"}, {"growth": 0.5})
    answer = answer_to(plan, tmp_path)
    assert re.search(r"needs machine r6i\S+ \(now r6i.2xlarge\) on its 3 nodes now, to last a year", answer.decision)
    assert "Adding nodes does not help" in text_of(answer)
    capacity = float(re.search(r"cluster.capacity = ([\d.]+\d)", text_of(answer))[1])
    assert plan.evaluate().holds
    assert plan.replace(capacity=capacity).evaluate().model.under(30_000).resources["CPU"] == pytest.approx(2, rel=0.05)


@pytest.mark.slow
def test_the_answer_says_how_it_read_the_rate_of_a_log(tmp_path):
    plan = Plan.of(system="kafka", workload={"rate": 1000, "groups": 2}, cluster={"nodes": 3, "capacity": 9000})
    assert "messages produced, each read by 2 consumer groups" in text_of(answer_to(plan, tmp_path, step_test(5000)))


@pytest.mark.slow
@pytest.mark.parametrize("is_saturated", [False, True])
def test_a_lesson_calls_a_plan_overloaded_only_after_a_saturated_test(tmp_path, is_saturated):
    plan = three_nodes(rate=25_000, cluster={"capacity": 50_000})
    text = overload_text(plan, answer_to(plan, tmp_path, None if is_saturated else unsaturated_test()))
    assert ("overloaded" in text, "cluster.capacity = " in text) == (is_saturated, is_saturated)


def measurements_of(plan, log):
    measured = Measurement(
        log["latency_ms"] / 1000, log["time"], ok=log.get("ok", True), concurrency=log["concurrency"]
    )
    return MeasuredPlan(plan, fitted_node(plan, MeasuredLoad(measured), 3))


@pytest.mark.parametrize(("observed_cpu", "uses_test"), [(0.2, True), (0.85, False)])
def test_a_test_sets_the_capacity_only_if_it_is_slower_than_the_observed_cpu(observed_cpu, uses_test):
    plan = three_nodes(observed={"rate": 7500, "nodes": 3, "cpu": observed_cpu})
    assert measurements_of(plan, step_test(15_000)).uses_tested_capacity == uses_test


def test_a_lower_bound_never_replaces_an_observed_cpu():
    plan = three_nodes(observed={"rate": 7500, "nodes": 3, "cpu": 0.2})
    assert not measurements_of(plan, unsaturated_test()).uses_tested_capacity


def test_an_unlabelled_test_of_kafka_counts_the_messages_produced():
    plans = (
        Plan.of(system="kafka", workload={"rate": 1000, "groups": groups}, cluster={"nodes": 3, "capacity": 9000})
        for groups in (1, 3)
    )
    operations = [measurements_of(plan, step_test(5000)).node.operations for plan in plans]
    assert operations == pytest.approx([3 + 1, 3 + 3], rel=0.01)


@pytest.mark.parametrize(("stated", "expected"), [(0.01, 0.05), (0.1, None)])
def test_the_higher_of_the_tested_and_the_stated_errors_counts(stated, expected):
    log = unsaturated_test().assign(ok=lambda log: log.index % 20 > 0)
    plan = three_nodes(cluster={"capacity": 10_000}, risks={"errors": stated})
    assert measurements_of(plan, log).settings.get("risks.errors") == pytest.approx(expected, abs=0.002)


@pytest.mark.parametrize(("observed_p99", "uses_test"), [(0.2, False), (0.001, True)])
def test_a_test_sets_the_latency_only_if_it_is_slower_than_the_observed_p99(observed_p99, uses_test):
    plan = three_nodes(cluster={"capacity": 11_500}, observed={"rate": 7500, "nodes": 3, "read_p99": observed_p99})
    assert ("latency.read" in measurements_of(plan, unsaturated_test()).settings) == uses_test
