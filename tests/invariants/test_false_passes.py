"""Plans that must not pass, and headlines that must be safe to follow."""

import math

import pandas as pd
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from safety_invariants import basic_speeds
from wording import says, starts_with

from scalemodel.cli import main
from scalemodel.plan import Plan, SystemPlan
from scalemodel.plan.exports.alert_rules import rules
from scalemodel.plan.report.actions import answer_action
from scalemodel.units import GB, years

BUSY_RDS = {
    "system": "rds",
    "workload": {
        "rate": 20_000,
        "peak": 2,
        "read_fraction": 0.97,
        "objects": 900_000_000,
        "object_bytes": "1 kB",
        "alpha": 0.8,
    },
    "cluster": {"nodes": 3, "zones": 3, "machine": "db.r6i.12xlarge", "disk": "2 TB"},
    "targets": {"utilisation": "70%"},
}
DAILY_INGEST = {
    "system": "postgresql",
    "workload": {"rate": 20, "data": "0.5 GB", "ingest": "45 MB per day"},
    "cluster": {"nodes": 3, "vcpu": 1, "disk": "5 GB"},
}
FILLING = {
    "system": "cassandra",
    "workload": {"rate": 20_000, "peak": 1.5, "read_fraction": 0.2, "growth": "30%"},
    "cluster": {"nodes": 9, "zones": 3, "machine": "i3en.xlarge"},
    "observed": {"rate": 30_000, "nodes": 9, "machine": "i3en.xlarge", "cpu": "25%", "disk": "1.6 TB"},
    "targets": {"utilisation": "70%", "tolerate": "zone"},
}
WEB = {"nodes": 3, "workers": 64, "latency": "1 ms"}


def system_of(rate, stores, **tables):
    calls = [call for name in stores for call in (name, f"{name}.write")]
    return SystemPlan.of(
        {
            "requests": {"get": {"rate": rate, "service": "web", "calls": calls}},
            "services": {"web": WEB},
            "stores": stores,
            **tables,
        }
    )


# ---- volumes


def test_a_volume_is_advised_for_the_primary_that_serves_all_reads():
    """The primary needs 29,600 IOPS, which is 70% of 42,300."""
    plan = Plan.of(**BUSY_RDS)
    assert plan.evaluate().headroom == pytest.approx(0.7 * 12_000 / 29_600 - 1, abs=0.01)
    assert plan.evaluate().recommended.change["cluster.iops"] > 42_300


@pytest.mark.parametrize("change", [{}, {"utilisation": 0.3, "rate": 8_000}, {"events": {"sale": 6}, "rate": 8_000}])
def test_stating_the_included_speeds_changes_nothing(change):
    plan = Plan.of(**BUSY_RDS).replace(**change)
    stated, unstated = plan.replace(**basic_speeds(plan)).evaluate(), plan.evaluate()
    assert (stated.headroom, stated.cost) == pytest.approx((unstated.headroom, unstated.cost))


def test_a_store_of_a_system_pays_only_for_stated_speeds():
    store = {"system": "rds", **BUSY_RDS["cluster"], "objects": 900_000_000, "object_bytes": "1 kB"}
    unstated, stated = (system_of(5_000, {"db": store | speeds}).evaluate() for speeds in ({}, {"iops": 20_000}))
    assert stated._decision.bill.total - unstated._decision.bill.total == pytest.approx(
        3 * (20_000 - 12_000) * 0.02 * 12
    )


# ---- reviews

INDEX = """
system = "elasticsearch"
workload = { rate = 9_000, peak = 1, read_fraction = 0.95, alpha = 0, objects = 1_000_000 }
cluster = { nodes = 6, zones = 3, capacity = 5_000 }
targets = { utilisation = "70%" }
[placement]
"""
INDEX_IN_SYSTEM = """
requests.search = { rate = 9_000, service = "web", calls = ["index"] }
services.web = { nodes = 3, workers = 64, latency = "1 ms" }
workload = { peak = 1 }
targets = { utilisation = "70%" }
[stores.index]
system = "elasticsearch"
nodes = 6
zones = 3
capacity = 5_000
"""


@pytest.mark.slow
@pytest.mark.parametrize("text", [INDEX, INDEX_IN_SYSTEM], ids=["cluster", "system"])
def test_more_replicas_do_not_reindex(text, tmp_path):
    base = tmp_path / "base.toml"
    base.write_text(text, encoding="utf-8")

    def status(lines, *options):
        (tmp_path / "new.toml").write_text(text + lines, encoding="utf-8")
        return CliRunner().invoke(main, ["check", str(tmp_path / "new.toml"), *options]).exit_code

    assert status("replicas = 3") == 0
    assert status("replicas = 3", "--base", str(base)) == 1
    assert status("replicas = 3\npartitions = 2", "--base", str(base)) == 0


# ---- providers


@pytest.mark.slow
@pytest.mark.parametrize(("disk", "usable"), [(80, 80 * 0.95 * 0.8), (1000, 1000 * 0.95 - 21.47)])
def test_no_target_lifts_the_reserve_of_opensearch_service(disk, usable):
    plan = Plan.of(
        system="opensearch-service",
        workload={"rate": 50, "data": 0.99 * 3 * usable * GB},
        cluster={"nodes": 6, "zones": 3, "machine": "r6g.large.search", "disk": disk * GB},
        targets={"disk": "100%"},
    )
    assert plan.evaluate().holds
    overfull = plan.replace(data=1.01 * 3 * usable * GB)
    assert not overfull.evaluate().holds
    change = overfull.evaluate().recommended.change
    assert list(change) == ["cluster.disk"]
    assert overfull.replace(**change).evaluate().holds


@pytest.mark.parametrize(("machine", "measured"), [("db.t4g.small", 181), ("db.m7g.large", 832)])
def test_rds_accepts_the_measured_connections(machine, measured):
    """Of the measured max_connections, PostgreSQL reserves 3 for superusers."""
    plan = Plan.of(system="rds", workload={"rate": 100}, cluster={"nodes": 1, "machine": machine})
    assert plan.replace(clients={"processes": int(0.99 * measured) - 3, "pool": 1}).evaluate().holds
    assert not plan.replace(clients={"processes": measured - 2, "pool": 1}).evaluate().holds


@pytest.mark.parametrize("targets", [{}, {"disk": "100%"}])
def test_azure_cache_reserves_a_fifth_of_the_memory(targets):
    cluster = {"nodes": 2, "zones": 2, "vcpu": 4, "memory": "26 GB"}
    plan = Plan.of(
        system="Azure Cache for Redis", workload={"rate": 100, "data": "20.7 GB"}, cluster=cluster, targets=targets
    )
    assert plan.evaluate().holds
    assert "vendor advises" not in plan.evaluate().verdict
    assert not plan.replace(data="20.9 GB").evaluate().holds


def test_a_partition_of_an_express_broker_takes_15_mb_per_second():
    plan = Plan.of(
        system="msk",
        workload={"rate": 149_000, "object_bytes": 1000, "retention": "1 d"},
        cluster={"nodes": 3, "zones": 3, "machine": "express.m7g.4xlarge"},
        placement={"partitions": 10},
    )
    assert plan.evaluate().headroom == pytest.approx(150 / 149 - 1, abs=0.003)
    assert not plan.replace(**{"placement.partitions": 9}).evaluate().holds
    assert not plan.replace(rate=100_000, events={"sale": 1.6}).evaluate().holds
    assert plan.replace(rate=100_000, growth=0.5).evaluate()._decision.outlook.cause.level == pytest.approx(2 * 150_000)
    assert not any("always have 3 zones" in note for note in plan.notes)
    assert any("always have 3 zones" in note for note in plan.replace(nodes=4, zones=2, replicas=2).notes)


def test_a_queue_on_express_brokers_gets_more_partitions():
    queue = {"system": "msk", "nodes": 3, "machine": "express.m7g.4xlarge", "partitions": 6, "message": "100 kB"}
    plan = SystemPlan.of(
        {
            "requests": {"put": {"rate": 1500, "service": "web", "calls": ["log"]}},
            "services": {"web": WEB, "worker": WEB},
            "queues": {"log": queue | {"consumer": "worker"}},
        }
    )
    evaluation = plan.evaluate()
    assert not evaluation.holds
    assert evaluation.recommended.change["queues.log.partitions"] >= 10


def test_defaults_agree_with_their_sources():
    tables = {"workload": {"rate": 100}, "cluster": {"nodes": 3, "machine": "r6g.xlarge"}}
    assert Plan.of(system="scylladb", **tables).design.placing.tokens == 256
    sources = {default.key: default.source for default in Plan.of(system="aurora", **tables).assumed}
    assert "an assumption" in sources["cluster.cpu"]


# ---- observations


def test_an_observed_network_is_a_share_of_the_link():
    plan = Plan.of(
        system="redis",
        workload={"rate": 10_000},
        cluster={"nodes": 6, "vcpu": 2, "network": "100 MB/s"},
        observed={"rate": 10_000, "nodes": 6, "vcpu": 2, "network": "74 MB/s"},
        targets={"utilisation": "80%"},
    )
    assert plan.evaluate().headroom == pytest.approx(80 / 74 - 1, abs=0.002)


@pytest.mark.parametrize(
    ("change", "warns"),
    [({}, False), ({"peak": 1.3}, False), ({"peak": 1}, True), ({"peak": 1, "events": {"sale": 2}}, False)],
)
def test_a_peak_far_below_the_observed_rate_warns(change, warns):
    evaluation = Plan.of(**FILLING).replace(**change).evaluate()
    assert evaluation.holds
    assert any("30k were observed" in warning for warning in evaluation.file_warnings) == warns


def test_a_component_with_a_low_peak_is_named():
    web = {"nodes": 3, "latency": "1 ms", "observed": {"rate": 3_000, "nodes": 3, "cpu": "50%"}}
    plan = SystemPlan.of({"requests": {"get": {"rate": 1_000, "service": "web"}}, "services": {"web": web}})
    assert says(plan.evaluate().verdict, snapshot("load of web is {} requests/s, but {} were observed"), "1k", "3k")
    assert not plan.replace(peak=3).evaluate().file_warnings


# ---- ingest


@pytest.mark.parametrize(("change", "days"), [({}, 89), ({"growth": "20%"}, 87), ({"compression": 2}, 178)])
def test_an_ingest_fills_the_disk(change, days):
    """There are 4 GB left below 90%."""
    plan = Plan.of(**DAILY_INGEST).replace(**change)
    evaluation = plan.evaluate()
    assert plan.workload.data_after(days / 365.25) == pytest.approx(9, rel=0.01)
    assert evaluation._decision.outlook.demand_until(days * 86_400)[1] == pytest.approx(9, rel=0.01)
    assert evaluation._decision.outlook.runs_out() == round(days / 30.4)
    assert any("all ingest adds to the data" in note for note in plan.notes)


def test_a_retention_or_a_history_of_the_data_outranks_the_ingest():
    plan = Plan.of(**DAILY_INGEST)
    sizes = pd.Series(1.5 * GB, pd.date_range("2025-01-01", periods=200), name="bytes")
    for steady_plan in (plan.replace(data=None, retention="7 days"), plan.replace(data_history=sizes)):
        assert steady_plan.workload.data_after(1) == pytest.approx(1, abs=0.01)
        assert not any("all ingest" in note for note in steady_plan.notes)


def test_an_ingest_follows_a_history_of_the_load():
    workload = {"history": pd.Series(20.0, pd.date_range("2025-01-01", "2025-06-30", freq="h"), name="rps")}
    plan = Plan.of(**DAILY_INGEST | {"workload": workload | {"data": "0.5 GB", "ingest": "50 MB per day"}})
    outlook = plan.evaluate()._decision.outlook
    assert outlook.calendar.name(outlook.runs_out()) == "September 2025"  # after 80 days


def test_memcached_evicts_instead():
    assert Plan.of(**DAILY_INGEST | {"system": "memcached"}).evaluate()._decision.outlook is None


def test_each_store_of_a_system_fills_at_its_own_rate():
    store = {"system": "postgresql", "nodes": 3, "vcpu": 1, "disk": "5 GB", "data": "0.5 GB"}
    stores = {"fast": store | {"ingest": "45 MB per day"}, "slow": store | {"ingest": "1 MB per day"}, "plain": store}
    outlook = system_of(1, stores, workload={"growth": "20%"}).evaluate()._decision.outlook
    later = outlook.ahead(outlook.model, years)
    days = 365.25 * 0.2 / math.log(1.2)
    sizes = [later.stores[name].model.largest_node / GB for name in stores]
    assert sizes == pytest.approx([0.5 + 0.045 * days, 0.5 + 0.001 * days, 0.6], rel=0.002)
    assert outlook.stored_at(outlook.demand_until(years)[1]) == pytest.approx(3 * sum(sizes) * GB, rel=0.002)
    assert outlook.runs_out() == 3


# ---- headlines


@pytest.mark.parametrize(
    ("system", "mean", "longest"),
    [
        ("Azure Database for PostgreSQL", 90, 120),
        ("Azure Database for MySQL", 90, 120),
        ("Cloud SQL for PostgreSQL", 60, 60),
        ("Cloud SQL for MySQL", 60, 60),
        ("rds", 90, 120),
        ("etcd", 1.2, 2),
    ],
)
def test_retries_cover_the_documented_failovers(system, mean, longest):
    answer = Plan.of(system=system, workload={"rate": 100}, cluster={"nodes": 3, "zones": 3, "vcpu": 8}).failover()
    assert answer.takeover == mean
    assert answer.retry_seconds > longest


@pytest.mark.slow
def test_retries_cover_the_p99_of_an_election():
    """The earlier of two timeouts between 1 and 2 s has a p99 of 1.9 s, and starts up to one heartbeat early."""
    risks = {"election": {"timeout": 1.0, "heartbeat": 0.1}}
    plan = Plan.of(system="etcd", workload={"rate": 100}, cluster={"nodes": 3, "vcpu": 2}, risks=risks)
    assert 1.8 < plan.failover().retry_seconds < 2.5


@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "start"), [("80%", "Replace a failed node"), ("100%", "The other nodes can absorb")]
)
def test_absorbing_a_node_respects_the_disk_target(target, start):
    """The other broker of the zone goes from 48% to 96%."""
    cluster = {"nodes": 6, "zones": 3, "vcpu": 4, "disk": "1 TB"}
    plan = Plan.of(system="kafka", workload={"rate": 1000, "data": "960 GB"}, cluster=cluster, targets={"disk": target})
    assert plan.moving_data().decision.startswith(start)


@pytest.mark.slow
def test_the_mean_disk_usage_allows_for_the_fill_limit():
    answer = Plan.of(system="kafka", workload={"rate": 1000}, cluster={"nodes": 6, "zones": 3, "vcpu": 4}).moving_data()
    assert answer.disks_may_fill == pytest.approx(0.8 / 2)
    assert starts_with(answer.decision, snapshot("Mean disk usage must stay below {}"), "40%")


@pytest.mark.slow
@pytest.mark.parametrize("lead_months", [0, 3])
def test_disks_that_fill_first_get_an_alert_in_bytes(lead_months):
    """The limit is 80% of 2.5 TB, which is 1.25 times today's data."""
    answer = Plan.of(**FILLING).replace(lead_time=f"{lead_months} months" if lead_months else None).headroom()
    months_before = 12 * math.log(1.25 / answer.alert_data, 1.3)
    assert lead_months < months_before <= lead_months + 1
    assert f"Set an alert at {1.6 * answer.alert_data:.3g} TB on the fullest node" in str(answer)


@pytest.fixture
def overloaded():
    """With a zone down, 4 nodes serve 2 * 16,000 reads, which is 80% of their capacity."""
    cluster = {"nodes": 6, "zones": 3, "capacity": 10_000}
    return Plan.of(workload={"rate": 16_000}, cluster=cluster, targets={"utilisation": "70%", "tolerate": "zone"})


def test_a_report_says_that_its_alert_is_for_the_changed_design(overloaded):
    answer = overloaded.replace(nodes=9).headroom()
    assert answer_action("headroom", answer, overloaded.evaluate(), of_system=False).text.startswith("After the")
    assert answer_action("headroom", answer, answer._analysis.evaluation, of_system=False).text.startswith(
        "Set an alert"
    )


def test_explain_explains_the_value_that_fails(overloaded):
    assert overloaded.evaluate().explain("utilisation").steps[-1][1] == pytest.approx(0.8, rel=0.01)
    assert overloaded.replace(nodes=9).evaluate().explain("utilisation").steps[-1][1] == pytest.approx(
        32 / 90, rel=0.01
    )


# ---- limits that follow from the size of a volume or a machine


def small_rds(disk="300 GB", iops=2600):
    machine = {"nodes": 2, "machine": "db.m6g.2xlarge"}
    return Plan.of(
        system="rds",
        workload={"rate": 7500, "read_fraction": 0.8, "object_bytes": "1 kB"},
        cluster=machine | {"zones": 2, "disk": disk},
        observed=machine | {"rate": 5000, "cpu": "30%", "iops": iops, "disk": "210 GB"},
    )


def test_a_small_rds_volume_has_3000_iops():
    assert small_rds().evaluate()._decision.failure.value == pytest.approx(2600 * 1.5 / 3000, rel=1e-3)
    assert small_rds().design.node.bandwidth_limits[0] == 125 * 2**20
    assert small_rds(disk="400 GiB").evaluate().holds
    assert small_rds(iops=4000).evaluate().holds  # the observation shows Provisioned IOPS storage


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "machine", "connections", "limit", "larger"),
    [("rds", "db.m7g.large", 520, 832, "db.m7g.xlarge"), ("documentdb", "db.r6g.large", 2200, 3400, "db.r6g.xlarge")],
)
def test_observed_connections_must_fit_a_providers_limit(system, machine, connections, limit, larger):
    cluster = {"nodes": 2, "machine": machine}
    observed = cluster | {"rate": 300, "cpu": "5%", "connections": connections}
    evaluation = Plan.of(system=system, workload={"rate": 600}, cluster=cluster, observed=observed).evaluate()
    assert evaluation._decision.failure.value == pytest.approx(2 * connections / limit, rel=0.02)
    assert evaluation.recommended.change["cluster.machine"] == larger
    whole = system_of(300, {"db": cluster | {"system": system, "observed": observed}}).evaluate()
    assert whole.recommended.change["stores.db.machine"] == larger


@pytest.mark.slow
def test_the_volume_that_a_system_pays_for_meets_its_latency_target():
    store = {"system": "rds", **BUSY_RDS["cluster"], "objects": 900_000_000, "object_bytes": "1 kB"}
    basic = system_of(8_000, {"db": store | {"disk_bandwidth": "500 MiB/s"}})
    fast = basic.replace(**{"stores.db.iops": 40_000}).evaluate()
    p99 = next(check.value for check in fast.checks if check.target.metric.name == "p99")
    tight = basic.replace(**{"requests.get.p99": 1.2 * p99, "targets.cost": 1e6, "services.web.price": 100})
    assert not tight.evaluate().holds

    def io_cost(plan):
        return plan.evaluate()._decision.bill.parts.get("io", 0)

    provisioned = tight.replace(**{"stores.db.iops": 40_000})
    assert provisioned.evaluate().holds
    # 3 volumes at $0.02 per IOPS and month, beyond 12,000
    assert io_cost(provisioned) - io_cost(tight) == pytest.approx(3 * 0.02 * 12 * 28_000)


def data_thresholds(plan):
    queries = [rule["expr"] for rule in rules(plan)["groups"][0]["rules"] if rule.get("alert") == "TooMuchData"]
    return [float(query.rpartition(" > ")[2]) for query in queries]


@pytest.mark.slow
def test_exported_rules_alert_before_the_disk_is_full():
    growing = Plan.of(**DAILY_INGEST)
    assert data_thresholds(growing.replace(ingest=None)) == [pytest.approx(0.9 * 5 * GB)]
    [threshold] = data_thresholds(growing)
    assert 4.5 - 31 * 0.045 <= threshold / GB < 4.5
    cache = Plan.of(system="memcached", workload={"rate": 100}, cluster={"nodes": 3, "machine": "r6g.large"})
    assert data_thresholds(cache) == []


@pytest.mark.slow
@pytest.mark.parametrize(("cpu", "decides"), [(0.46, True), (0.36, False)])
def test_an_aurora_failover_names_the_cpu_that_was_not_observed(cpu, decides):
    """If the writer is as busy as the reader, the survivor has twice the observed CPU."""
    cluster = {"nodes": 2, "machine": "db.r6g.4xlarge"}
    evaluation = Plan.of(
        system="aurora",
        workload={"rate": 20_000, "peak": 1, "read_fraction": 0.8, "object_bytes": "1 kB"},
        cluster=cluster | {"zones": 2},
        observed=cluster | {"rate": 20_000, "cpu": cpu},
        targets={"utilisation": "75%", "tolerate": "zone"},
    ).evaluate()
    assert evaluation.holds
    assert "the CPU of the writer" in " ".join((str(evaluation) if decides else evaluation.full_text()).split())
    assert bool(evaluation.to_dict()["estimates"]) == decides
