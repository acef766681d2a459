"""The sentences and tables of an answer name the load, the size and the cause that their figures rest on."""

import re

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan
from scalemodel.plan.evaluation.display.wording import keys_text

pytestmark = pytest.mark.slow

ZONE = {"utilisation": "70%", "tolerate": "zone"}


@pytest.mark.parametrize("is_system", [False, True])
def test_a_disk_that_fills_only_in_a_rebuild_says_so(is_system):
    cluster = {"nodes": 6, "zones": 3, "capacity": 50_000, "disk": "2 TB"}
    if is_system:
        plan = Plan.of(
            workload={"growth": "15%"},
            requests={"get": {"rate": 100, "service": "api", "calls": ["db"]}},
            services={"api": {"nodes": 6, "capacity": 10_000, "latency": "1 ms"}},
            stores={"db": cluster | {"system": "tidb", "data": "1.4 TB"}},
        )
    else:
        plan = Plan.of(system="tidb", workload={"rate": 100, "data": "1.4 TB", "growth": "15%"}, cluster=cluster)
    assert says(plan.replace(targets=ZONE).evaluate()._finding, snapshot("once a lost node is rebuilt."))
    assert "is rebuilt" not in plan.evaluate()._finding


def test_nodes_are_not_enough_for_an_index_because_its_shards_are_fixed():
    cluster = {"nodes": 6, "zones": 3, "capacity": 1_000}
    plan = Plan.of(system="elasticsearch", workload={"rate": 1_500}, cluster=cluster, targets=ZONE)
    assert says(plan.evaluate()._finding, snapshot("More nodes alone are not enough: the shard copies are fixed"))


def test_inputs_are_ranked_by_their_resizes_if_nodes_are_never_enough():
    tornado = Plan.of(
        system="postgresql",
        workload={"rate": 8_000},
        cluster={"nodes": 1, "vcpu": 2},
        observed={"rate": 4_000, "nodes": 1, "cpu": "65%", "vcpu": 2},
        targets={"utilisation": "70%"},
    ).sensitivity()
    assert set(tornado.table["nodes_low"]) == set(tornado.table["nodes_high"]) == {float("inf")}
    differs = [low != high for _, _, low, _, high in tornado.in_words.to_numpy()]
    assert differs[0]
    assert differs == sorted(differs, reverse=True)
    assert "whichever" not in tornado.title


PRIMARY = Plan.of(
    system="postgresql",
    workload={"rate": 4_000, "growth": "40%"},
    cluster={"nodes": 1, "machine": "r6i.xlarge"},
    observed={"rate": 4_000, "nodes": 1, "machine": "r6i.xlarge", "cpu": "60%"},
    targets={"utilisation": "70%", "lead_time": "1 month"},
)


def test_the_cost_of_a_step_names_its_load():
    forecast = PRIMARY.forecast()
    assert re.search(r"cost/year at .*\n.* that time\n", str(forecast))
    assert "cost/year at that time" in forecast._part("steps")._repr_html_()
    assert "cost/year" in forecast._part("steps").to_frame()


def test_the_steps_have_no_empty_row_for_today():
    lines = str(PRIMARY.evaluate()).splitlines()
    assert any(line.startswith("needed by") for line in lines)
    assert "current" not in lines


@pytest.mark.parametrize(("reads_from", "is_named"), [("any", True), ("primary", False)])
def test_a_standby_is_named_where_replicas_are_meant_to_serve_reads(reads_from, is_named):
    plan = Plan.of(
        system="rds",
        workload={"rate": 20_000, "read_fraction": 0.9},
        cluster={"nodes": 2, "machine": "db.m5.2xlarge"},
        placement={"reads_from": reads_from},
        observed={"rate": 20_000, "nodes": 2, "machine": "db.m5.2xlarge", "cpu": "89%"},
        targets={"utilisation": "70%"},
    )
    assert ("One node is a standby, which serves no reads." in plan.evaluate()._finding) == is_named


def test_the_shards_of_a_failed_node_fall_to_different_nodes():
    model = (
        Plan.of(
            system="elasticsearch",
            workload={"rate": 100},
            cluster={"nodes": 6, "zones": 3, "capacity": 1_000},
            placement={"partitions": 6, "replicas": 2},
        )
        .evaluate()
        .model
    )
    assert model.under(100, "node").utilisation.median == pytest.approx(1.5 * model.under(100).utilisation.median)
    # Both neighbours of some node are in one zone, so it alone answers all searches of its two shards.
    assert model.under(100, "zone").utilisation.median == pytest.approx(2 * 100 / 1_000)


def mysql(cpu):
    return Plan.of(
        system="mysql",
        workload={"rate": 1_500, "peak": 2, "read_fraction": 0.8, "growth": "5%"},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.16xlarge", "disk": "2 TB", "iops": 20_000},
        observed={"rate": 3_000, "nodes": 3, "machine": "r6i.16xlarge", "cpu": cpu, "iops": 900, "disk": "220 GB"},
        targets=ZONE,
    )


@pytest.mark.parametrize(("cpu", "is_oversized"), [("11%", True), ("45%", False)])
def test_an_oversized_cluster_is_not_told_to_reserve_its_size(cpu, is_oversized):
    text = " ".join(mysql(cpu).forecast().full_text().split())
    assert ("look for a smaller size" in text, "Reserve 3 nodes" in text) == (is_oversized, not is_oversized)
    assert ("requests/s and 1.6 times today's data" in text) == is_oversized, "only then is the limit the disk's"


@pytest.mark.parametrize(("machine", "may_be_slower"), [("db.r7g", False), ("db.r7i", True), ("db.m7g", True)])
def test_a_newer_generation_is_not_assumed_to_be_slower(machine, may_be_slower):
    evaluation = Plan.of(
        system="rds",
        workload={"rate": 5_000},
        cluster={"nodes": 2, "machine": f"{machine}.2xlarge"},
        observed={"rate": 5_000, "nodes": 2, "machine": "db.r6g.2xlarge", "cpu": "60%"},
        targets={"utilisation": "70%"},
    ).evaluate()
    assert evaluation.holds
    assert ("With 0.6 times the speed" in " ".join(str(evaluation).split())) == may_be_slower


def test_a_stated_price_follows_the_vcpus():
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 3_000, "growth": "40%"},
        cluster={"nodes": 1, "vcpu": 2, "price": 2_000},
        observed={"rate": 3_000, "nodes": 1, "cpu": "60%", "vcpu": 2},
        targets={"utilisation": "70%"},
    )
    assert plan.evaluate().recommended.change == {"cluster.vcpu": 4, "cluster.price": 4_000}


@pytest.mark.weekly
def test_every_answer_writes_a_volume_with_its_unit_and_names_the_limit_of_the_data():
    plan = PRIMARY.replace(**{"cluster.disk": "1 TB", "observed.disk": "800 GB", "observed.cpu": "30%"})
    assert keys_text(plan.evaluate().recommended.change) == 'cluster.disk = "1.4 TB"'
    assert "1.4 TB" in str(plan.compare(zones=[1], sized=True))
    assert says(plan.headroom().decision, snapshot("the data can grow by only"))


@pytest.mark.weekly
def test_an_index_gets_the_next_size_although_a_few_more_nodes_would_be_worse():
    observed = {"rate": 1_500, "nodes": 6, "replicas": 2, "machine": "r6g.2xlarge.search"}
    plan = Plan.of(
        system="opensearch-service",
        workload={"rate": 1_500, "read_fraction": 0.9, "object_bytes": "4 kB", "growth": "30%"},
        cluster={"nodes": 6, "zones": 3, "machine": "r6g.2xlarge.search", "disk": "300 GB"},
        placement={"partitions": 6, "replicas": 2},
        observed=observed | {"cpu": "56%", "disk": "110 GB"},
        targets=ZONE,
    )
    # A lost zone doubles the busiest node, so the next size would last less than a year.
    assert plan.replace(machine="r7g.4xlarge.search").evaluate().months < 12
    assert plan.evaluate().recommended.change == {"placement.replicas": 3, "cluster.nodes": 18}
    plan = plan.replace(**{"targets.tolerate": "node"})
    assert plan.evaluate().recommended.change == {"cluster.machine": "r7g.4xlarge.search"}
    assert "another machine family" not in plan.replace(machine="r6g.4xlarge.search").evaluate()._finding


def test_the_mean_load_counts_in_full_against_cpu_credits():
    plan = Plan.of(
        system="rds",
        workload={"rate": 250, "peak": 1.6},
        cluster={"nodes": 1, "machine": "db.t3.medium"},
        observed={"rate": 400, "nodes": 1, "machine": "db.t3.medium", "cpu": "55%"},
        targets=ZONE,
    )
    evaluation = plan.evaluate()
    baseline = 0.2
    uses = [state.utilisation.median for state in evaluation._decision.states.values()]
    assert uses == pytest.approx([0.55 / 1.6 / baseline] * 2)
    without_failure = plan.replace(**{"targets.tolerate": None}).evaluate()
    assert says(without_failure._finding, snapshot("limit at {} requests/s, below the required {}"), 102, 250)
    assert says(str(evaluation), snapshot("✗ the cluster has a single zone"))
    assert "172% of credits" in str(evaluation)


def test_own_hardware_has_no_certain_saving_and_no_free_disks():
    plan = Plan.of(
        system="mysql",
        workload={"rate": 22_000, "growth": "20%"},
        cluster={"nodes": 3, "vcpu": 32, "disk": "3.84 TB", "price": 6_000},
        observed={"rate": 22_000, "nodes": 3, "vcpu": 32, "cpu": "40%", "disk": "3.2 TB"},
    )
    assert list(plan.evaluate().recommended.tradeoffs) == ["the larger disks are not in the cost"]
    assert says(
        " ".join(plan.forecast().full_text().split()),
        snapshot("If you can rent nodes on demand at {} times the price, reserve"),
        "2.1",
    )


@pytest.mark.weekly
def test_another_copy_of_an_index_is_tried_where_it_spares_nodes():
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 1_520, "read_fraction": 0.9, "growth": "25%"},
        cluster={"nodes": 6, "zones": 3, "machine": "m6i.4xlarge", "disk": "300 GB"},
        placement={"partitions": 6, "replicas": 2},
        observed={"rate": 1_500, "nodes": 6, "replicas": 2, "machine": "m6i.4xlarge", "cpu": "50%", "disk": "95 GB"},
        targets={"utilisation": "75%", "tolerate": "zone"},
    ).replace(**{"workload.rate": 800, "workload.peak": 1.9, "observed.read_p99": "90 ms", "targets.read_p99": 0.25})
    evaluation = plan.evaluate()
    assert evaluation.recommended.change == {"placement.replicas": 3, "cluster.nodes": 9}
    assert says(str(evaluation), snapshot("fullest disk ≤ {}: {} once a lost node is rebuilt"), "85%", "48%")


@pytest.mark.weekly
def test_faster_volumes_come_before_nodes_that_cost_more():
    plan = Plan.of(
        system="cockroachdb",
        workload={"rate": 24_000, "read_fraction": 0.75, "growth": "50%"},
        cluster={"nodes": 9, "zones": 3, "machine": "m6i.4xlarge", "disk": "1.5 TB", "iops": 8_000},
        observed={"rate": 24_000, "nodes": 9, "machine": "m6i.4xlarge", "cpu": "41%", "iops": 3_800, "disk": "610 GB"},
        targets=ZONE | {"disk": "70%"},
    )
    assert plan.forecast().steps["label"].tolist() == ["11,000 IOPS", "12 nodes"]


@pytest.mark.parametrize(("disk", "iops"), [("300 GB", 3_000), ("500 GB", 12_000)])
def test_a_volume_of_rds_has_the_speed_that_its_size_includes(disk, iops):
    plan = Plan.of(
        system="rds",
        workload={"rate": 1_000, "objects": 10**8, "object_bytes": 1_000},
        cluster={"nodes": 2, "machine": "db.r6g.8xlarge", "disk": disk},
    )
    assert plan.design.node.iops_limits[0] == iops


@pytest.mark.weekly
def test_a_resize_gives_up_the_margin_of_its_volume_to_stay_within_the_budget():
    workload = {"rate": 10_000, "peak": 2.5, "object_bytes": 300, "read_fraction": 0.95, "objects": 1.6e9, "alpha": 0.9}
    plan = Plan.of(
        system="mysql",
        workload=workload,
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.2xlarge", "disk": "800 GB"},
        targets={"utilisation": "70%", "tolerate": "node"},
    )
    assert plan.evaluate().recommended.label == "r6i.8xlarge, 16,000 IOPS"
    assert plan.replace(cost=27_000).evaluate().recommended.label == "r6i.8xlarge, 15,000 IOPS"


def test_fewer_readers_of_a_shared_volume_are_not_fewer_copies():
    plan = Plan.of(system="aurora", workload={"rate": 100}, cluster={"nodes": 5, "zones": 3, "capacity": 10_000})
    assert list(plan.evaluate().options[1].tradeoffs) == [
        "fewer readers can take over",
        "requests fail with 3 nodes down",
    ]


def test_a_forecast_without_a_step_has_the_way_out_of_the_evaluation():
    workload = {"rate": 24_000, "read_fraction": 0.4, "object_bytes": 900, "data": "300 GB", "hottest": "8%"}
    forecast = Plan.of(system="dynamodb", workload=workload | {"growth": "20%"}).forecast()
    assert says(" ".join(str(forecast).split()), snapshot("Split the hottest key into {} parts"), 2)


@pytest.mark.weekly
def test_a_forecast_names_no_guess_about_a_smaller_size():
    workload = {"ingest": "900 GB per day", "object_bytes": 800, "rate": 20, "peak": 1.8, "retention": "14 days"}
    plan = Plan.of(
        system="elasticsearch",
        workload=workload | {"growth": "40%"},
        cluster={"nodes": 9, "zones": 3, "machine": "i3en.2xlarge", "compression": 2.0},
        targets=ZONE,
    )
    # Eight nodes do not last: after the loss of a zone, two of them hold a whole copy.
    assert "the cheaper option" not in " ".join(str(plan.evaluate()).split())
    plan = plan.replace(ingest="700 GB per day")
    assert "the cheaper option" in " ".join(str(plan.evaluate()).split())
    assert "the cheaper option" not in " ".join(str(plan.forecast()).split())


@pytest.mark.weekly
def test_no_node_is_advised_that_no_machine_comes_near():
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 100_000, "object_bytes": "100 MB"},
        cluster={"nodes": 3, "machine": "r6g.2xlarge"},
    )
    assert says(plan.evaluate()._advice_sentences, snapshot("No machine that was tried has enough network out. Split"))


def test_an_outage_of_the_only_zone_counts_once_in_a_cluster_that_needs_all_shards():
    plan = Plan.of(
        system="redis",
        workload={"rate": 100},
        cluster={"nodes": 6, "zones": 1, "capacity": 1_000},
        risks={"down": {"node": 1e-9, "zone": "0.01%"}, "failovers_per_year": 0},
    )
    assert 1 - plan.evaluate().availability == pytest.approx(1e-4, rel=1e-3)


def test_a_kafka_finding_counts_the_messages_in_both_directions():
    # Each of three brokers stores all 200,000 messages/s that come in, and sends a third of those that go out.
    plan = Plan.of(
        system="kafka",
        workload={"rate": 400_000, "object_bytes": "1 kB", "read_fraction": 0.5},
        cluster={"nodes": 3, "capacity": 100_000},
        targets={"utilisation": "60%"},
    )
    assert says(
        plan.evaluate()._finding, snapshot("limit at {} messages/s (in + out), below the required {}"), "90k", "400k"
    )


@pytest.mark.parametrize(("target", "is_met_by_half"), [("99.994%", True), ("99.996%", False)])
def test_the_caveat_of_a_system_names_the_downtime_that_was_tried(target, is_met_by_half):
    # The only zone is down 0.01% of the time. Half of that leaves just under 99.995%, and a fifth would leave 99.998%.
    plan = Plan.of(
        requests={"get": {"rate": 100, "service": "api"}},
        services={"api": {"nodes": 2, "zones": 1, "capacity": 10_000, "latency": "1 ms"}},
        targets={"availability": target},
    )
    text = " ".join(str(plan.evaluate()).split())
    assert ("With half the downtime, the plan passes" in text) == is_met_by_half
    assert "a fifth" not in text


@pytest.mark.weekly(unless=["postgresql-cassandra-15000-users- for users."])
@pytest.mark.parametrize(
    ("first", "second", "rate", "named", "rest"),
    [
        ("cassandra", "cassandra", 15_000, "history", " for history and users."),
        ("cassandra", "postgresql", 15_000, "history", " for history."),
        ("postgresql", "cassandra", 15_000, "users", " for users."),
        ("cassandra", "postgresql", 30_000, "history", " for history, and the defaults for users."),
    ],
)
def test_a_guess_of_several_stores_is_named_with_the_value_of_the_store_that_decides(first, second, rate, named, rest):
    # At the lower rate, PostgreSQL must not decide, although it is tried at ten times its CPU time.
    machines = {"cassandra": "m6i.2xlarge", "postgresql": "m6i.8xlarge" if rate == 15_000 else "m6i.2xlarge"}

    def caveat(systems):
        plan = Plan.of(
            requests={"get": {"rate": rate, "service": "api"}},
            services={"api": {"nodes": 6, "capacity": 100_000, "latency": "1 ms", "calls": list(systems)}},
            stores={
                name: {"system": system, "nodes": 3, "machine": machines[system]} for name, system in systems.items()
            },
            targets={"utilisation": "70%"},
        )
        return re.search(r"This assumes (.*? per write\))(.*?\.)", " ".join(str(plan.evaluate()).split())).groups()

    value_alone, _ = caveat({named: "cassandra"})
    assert caveat({"history": first, "users": second}) == (value_alone, rest)
