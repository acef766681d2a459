"""What users stored with an earlier release opens with this one, whole."""

import json
import sqlite3
import tomllib

import fakeredis
import pandas as pd
import pytest
from click.testing import CliRunner
from stored import releases
from stored.releases import releases_with

from scalemodel import datasets, measured
from scalemodel.cli import main
from scalemodel.placement import CrushMap, Tablets, restore
from scalemodel.plan import Plan, read_plan
from scalemodel.resilience import IdempotencyStore
from scalemodel.units import GB, TB, GiB, MiB, TiB, days

SMALL = {
    "workload": {"rate": 1000, "objects": 10**6, "object_bytes": 1000},
    "cluster": {"nodes": 6, "zones": 3, "capacity": 15_000},
}


def load(path):
    return json.loads(path.read_text(encoding="utf-8"))


@releases_with("placements.json")
def test_placements_keep_every_key_where_it_was(release):
    for name, then in load(release / "placements.json").items():
        now = releases.homes(restore(then.pop("state")))
        assert now == then, name


@releases_with("maps.json")
def test_maps_of_crush_and_tablets_say_the_same(release):
    then = load(release / "maps.json")
    crush, tablets = CrushMap.from_text(then["crush"]["text"]), Tablets.from_state(then["tablets"]["state"])
    assert crush.place(range(12), 2).tolist() == then["crush"]["places"]
    assert tablets.load("reads").tolist() == then["tablets"]["reads"]


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("release", releases.RELEASES, indirect=True, ids=lambda folder: folder.name)
def test_every_plan_opens(release, tmp_path):
    (recorded,) = (folder for folder in releases.RELEASES if release.name.startswith(folder.name))
    plans = [release / path.relative_to(recorded) for path in recorded.rglob("*.toml")]
    plans += releases.example_folder(recorded, tmp_path).glob("*.toml")
    assert plans
    for path in plans:
        assert read_plan(path).summary, path


@releases_with("plan_keys.txt")
def test_plans_have_their_keys(release):
    refused = []
    for line in (release / "plan_keys.txt").read_text(encoding="utf-8").splitlines():
        contents = tomllib.loads(line.replace("; ", "\n"))
        for name, small in SMALL.items():
            contents[name] = small | contents.get(name, {})
        if "machine" in contents["cluster"] and "operations_per_vcpu" in contents["cluster"]:
            del contents["cluster"]["capacity"]
        observed = contents.get("observed", {})
        if "cpu" in contents["cluster"] or "cpu" in observed:
            del contents["cluster"]["capacity"]
        if contents["workload"].keys() & {"data", "retention"} or "disk" in observed:
            del contents["workload"]["objects"]
        if "history" in contents["workload"]:
            del contents["workload"]["rate"]
        try:
            Plan.of(**contents)
        except (TypeError, ValueError) as error:
            refused.append(f"{line}: {error}")
    assert not refused, "\n".join(refused)


@releases_with("written.toml")
def test_a_plan_from_to_toml_is_read_as_it_was_meant(release):
    plan = read_plan("written.toml")
    assert plan.workload.load.mean() == pytest.approx(6000, rel=0.01)
    assert plan.workload.popularity.n == pd.concat(map(pd.read_csv, ["server_a.csv", "server_b.csv"]))["key"].nunique()
    targets = plan.targets
    limits = (targets.read_p90, targets.read_p95, targets.write_p90, targets.write_p95)
    assert limits == pytest.approx((0.02, 0.03, 0.04, 0.05))


@releases_with("confident.toml")
def test_the_confidence_of_a_system_is_read_as_it_was_meant(release):
    plan = read_plan("confident.toml")
    assert plan.value("targets.confidence") == pytest.approx(0.9)
    assert "nodes needed (p90)" in plan.forecast().table.to_frame()


@releases_with("overhead.toml")
def test_the_overhead_of_cached_objects_is_read_as_it_was_meant(release):
    plan = read_plan("overhead.toml")
    assert plan.value("cache.object_overhead") == 120
    assert plan.design != plan.replace(**{"cache.object_overhead": 0}).design


@releases_with("busy_topics.toml")
def test_a_busy_topic_is_read_as_it_was_meant(release):
    shares = sorted(read_plan("busy_topics.toml").design.tables.shards.share)
    assert shares == pytest.approx([0.46 / 114] * 114 + [0.09] * 6)


@releases_with("riak.toml")
def test_products_with_borrowed_rules_are_read_as_they_were_meant(release):
    riak, memorystore, azure = (read_plan(f"{name}.toml") for name in ("riak", "memorystore", "azure"))
    all_asked = riak.replace(**{"consistency.reads": 3})
    assert riak.evaluate().headroom == pytest.approx(all_asked.evaluate().headroom, rel=0.01)
    assert not memorystore.design.placing.full_coverage
    assert azure.design.placing.standbys == 1


@releases_with("routed.toml")
def test_routing_and_the_fields_of_a_log_are_read_as_they_were_meant(release):
    routed = read_plan("routed.toml")
    assert (routed.value("api.routing"), routed.value("local.routing")) == ("round robin", "random")
    assert read_plan("fields.toml").workload.popularity.n == len(pd.read_csv("fields.csv").groupby(["host", "path"]))


@releases_with("statuses.toml")
def test_statuses_a_lower_bound_and_a_standby_region_are_read_as_they_were_meant(release):
    plan = read_plan("statuses.toml")
    assert plan.value("workload.trace")["status"] == "code"
    assert plan.value("cluster.capacity_is_lower_bound")
    assert read_plan("standby_region.toml").value("workload.regions") == {"us-east-1": 1, "us-west-2": 0}


@releases_with("two_prices.toml")
def test_the_column_of_a_price_list_is_read_as_it_was_meant(release):
    assert read_plan("two_prices.toml").evaluate().cost == pytest.approx(3 * 0.20 * 24 * 365.25)


@releases_with("planned.toml")
def test_planned_figures_bad_periods_and_limits_of_retries_are_read_as_they_were_meant(release):
    planned = read_plan("planned.toml")
    assert planned.workload.growth == pytest.approx(1600 / 1000 - 1)
    assert planned.value("risks.overdispersion") == pytest.approx(0.5)
    parts = read_plan("protected.toml").system.parts
    assert (parts["web"].breaker, parts["db"].budget) == ("resilience4j", "window")


@releases_with("proxied.toml")
def test_the_ring_of_a_proxy_is_read_as_it_was_meant(release):
    plan = read_plan("proxied.toml")
    assert (plan.value("placement.scheme"), plan.value("placement.consistent")) == ("nginx", True)


@releases_with("topics.toml")
def test_topics_and_the_size_of_a_cache_are_read_as_they_were_meant(release):
    plan = read_plan("topics.toml")
    assert (plan.value("placement.topics"), plan.value("placement.partitions")) == (4, 48)
    assert plan.design != plan.replace(**{"placement.topics": 1}).design
    assert read_plan("resized_cache.toml").value("cache.bytes") == 26 * GB


@releases_with("stretched.toml")
def test_rf_is_read_as_the_total_that_it_was_meant_to_be(release):
    plan = read_plan("stretched.toml")
    assert (plan.design.replicas, plan.value("rf"), plan.replace(rf=6).design.replicas) == (3, 3, 6)


@releases_with("passive.toml")
def test_counts_of_failures_idle_regions_and_semisync_are_read_as_they_were_meant(release):
    plan = read_plan("passive.toml")
    assert plan.targets == plan.replace(tolerate=["node", "node"]).targets != plan.replace(tolerate="node").targets
    assert plan.value("workload.regions") == {"us-east-1": 1, "eu-west-1": 0}
    semisync = read_plan("semisync.toml")
    for level in ("sync", "async"):
        assert semisync.design != semisync.replace(**{"consistency.writes": level}).design


@releases_with("contended.toml")
def test_contention_observed_hits_and_words_for_levels_are_read_as_they_were_meant(release):
    plan = read_plan("contended.toml")
    assert plan.value("latency.contention") == pytest.approx(1.5)
    assert plan.design.node.calibration.of("hits").observed == pytest.approx(0.87)
    assert plan.design.consistency == plan.replace(consistency="QUORUM").design.consistency
    standby = read_plan("standby.toml")
    assert standby.design.consistency == standby.replace(**{"consistency.writes": "sync"}).design.consistency
    assert read_plan("started_cassandra.toml").design.replicas == 3


@releases_with("selected.toml")
def test_a_selector_and_a_cache_without_a_size_are_read_as_they_were_meant(release):
    plan = read_plan("selected.toml")
    assert plan.value("selector") == 'job="orders"'
    assert (plan.design.cache.size, plan.design.cache.ttl) == (2_000_000, 10)
    assert read_plan("started_cockroachdb.toml").design.disk == 2 * TB
    assert read_plan("started_elasticache.toml").design.machine == "cache.r6g.xlarge"


@pytest.mark.parametrize("name", ["small", "uncertain", "every_key", "fitted"])
@releases_with("small.toml")
def test_plans_are_read_as_they_were_meant(release, name):
    plan = read_plan(release / f"{name}.toml")
    rate, nodes = {"small": (9000, 6), "uncertain": (9000, 6), "every_key": (40_000, 24), "fitted": (10, 1)}[name]
    assert plan.workload.load.mean() == pytest.approx(rate, rel=0.01)
    assert plan.design.nodes == nodes


@releases_with("shop.toml")
def test_systems_and_imported_clusters_are_read_as_they_were_meant(release):
    fitted = read_plan("fitted_system.toml").system
    assert {name: part.kind for name, part in fitted.parts.items()} == {"web": "service", "cart": "service"}
    assert [request.rate for request in fitted.requests] == pytest.approx([2], rel=0.1)
    assert read_plan("shop.toml").system.parts["web"].nodes == 6
    assert read_plan("every_system_key.toml").system.parts["orders"].nodes == 6
    assert read_plan("imported.toml").design.nodes == 6


@releases_with("growing.toml")
def test_histories_traces_and_resources_are_read_as_they_were_meant(release):
    growing = read_plan("growing.toml").workload
    assert growing.load.mean() == pytest.approx(10_300, rel=0.01)
    assert growing.growth == pytest.approx(0.5, abs=0.1)
    assert read_plan("traced.toml").workload.popularity.n == len(set(pd.read_csv("keys.csv")["key"]))
    assert read_plan("every_key.toml").design.nodes == 24


def evaluated(plan):
    """Return what ``scalemodel evaluate --json`` prints for a plan."""
    result = CliRunner().invoke(main, ["evaluate", "--json", plan], catch_exceptions=False)
    (answer,) = json.loads(result.stdout)
    return answer


@releases_with("measured.toml")
def test_observations_are_read_as_they_were_meant(release):
    rows = evaluated("measured.toml")["calibration"]
    assert {row["resource"]: row["observed"] for row in rows} == pytest.approx(
        {
            "cpu": 0.45,
            "iops": 900,
            "disk_bandwidth": 20e6,
            "network": 8e6,
            "disk": 300 * GB,
            "connections": 120,
            "read_p99": 0.012,
            "write_p99": 0.018,
        }
    )
    plan = read_plan("measured.toml")
    then = plan.design.node.calibration.design
    assert (then.nodes, then.machine.name) == (2, "r6i.xlarge")
    assert (plan.design.nodes, plan.design.zones, plan.design.machine) == (3, 3, "r6i.2xlarge")


@releases_with("brokers.toml")
def test_data_ingest_and_retention_are_read_as_they_were_meant(release):
    database, brokers, indices = (read_plan(f"{name}.toml").workload for name in ("slow_volume", "brokers", "indices"))
    assert database.data_bytes == pytest.approx(400 * GB)
    assert (brokers.write_rate, brokers.read_rate, brokers.retention) == pytest.approx((5000, 10_000, 2 * days))
    assert (indices.write_rate, indices.read_rate, indices.retention) == pytest.approx((1000, 20, 10 * days))


@releases_with("pooled.toml")
def test_pools_and_limits_are_read_as_they_were_meant(release):
    connections = read_plan("pooled.toml").design.connections
    assert connections.limit == 150
    assert (connections.clients.processes, connections.clients.size) == (30, 10)
    assert (connections.pooler.processes, connections.pooler.size) == (2, 100)
    placing = read_plan("indices.toml").design.placing
    assert (placing.index_overhead, placing.max_node_shards, placing.rebuilds) == (0.2, 800, True)
    assert read_plan("slow_volume.toml").design.risks.failovers_per_year == 6


@releases_with("connected.toml")
def test_components_are_read_as_they_were_meant(release):
    parts = read_plan("connected.toml").system.parts
    assert parts["web"].pools == {"db": 40, "sessions": 5}
    assert parts["web"].capacity == pytest.approx(300 / 3 / 0.5), "from its observation"
    assert (parts["sessions"].nodes, parts["sessions"].server.limit) == (6, 1000)
    assert (parts["api"].nodes, parts["api"].scale.max_replicas) == (3, 9)
    worker = parts["worker"]
    assert (worker.nodes, worker.scale.max_replicas, worker.scale.lag_threshold) == (2, 6, 50)
    assert (parts["orders"].nodes, parts["orders"].partitions) == (3, 12)


def design_from(file, resource, **keys):
    return Plan.of(workload={"rate": 100}, cluster={"from": {"file": file, "resource": resource}}, **keys).design


@pytest.mark.parametrize(
    ("resource", "nodes", "machine", "stated"),
    [
        ("aws_elasticache_replication_group.sessions", 6, "cache.r7g.large", {"replicas": 2}),
        ("aws_memorydb_cluster.carts", 6, "db.r7g.large", {"replicas": 3}),
        ("aws_rds_cluster.ledger", 2, "db.r6g.large", {}),
        ("aws_msk_cluster.events", 3, "kafka.m7g.large", {"zones": 3, "disk": 1000 * GiB}),
        ("aws_opensearch_domain.search", 4, "r6g.large.search", {"zones": 2, "disk": 200 * GiB}),
    ],
)
@releases_with("terraform_state.json")
def test_terraform_states_are_read_as_they_were_meant(release, resource, nodes, machine, stated):
    design = design_from("terraform_state.json", resource)
    assert (design.nodes, design.machine) == (nodes, machine)
    assert {name: getattr(design, name) for name in stated} == stated


@releases_with("terraform_plan.json")
def test_terraform_plans_are_read_as_they_will_be_applied(release):
    design = read_plan("provisioned.toml").design
    assert (design.nodes, design.placing.standbys, design.machine) == (3, 1, "db.r6g.xlarge")
    assert (design.disk, design.node.iops, design.node.disk_bandwidth) == (500 * GiB, 15_000, 600 * MiB)


@pytest.mark.parametrize(
    ("resource", "keys", "stated"),
    [
        ("shop/StatefulSet/ring", {"system": "cassandra"}, (5, 3.5, 16 * GiB, 200 * GiB)),
        ("shop/Kafka/events", {}, (3, 4, 8 * GiB, 500 * GiB)),
        ("KafkaTopic/orders", {}, (3, 4, 8 * GiB, 500 * GiB)),
        ("Cluster/ledger", {}, (3, 2, 8 * GiB, 100 * GiB)),
        ("K8ssandraCluster/profiles", {}, (6, 8, 32 * GiB, TiB)),
        ("Elasticsearch/search", {}, (4, 4, 16 * GiB, 300 * GiB)),
    ],
    ids=["StatefulSet", "Kafka", "KafkaTopic", "CloudNativePG", "K8ssandra", "ECK"],
)
@releases_with("manifests.yaml")
def test_manifests_are_read_as_they_were_meant(release, resource, keys, stated):
    design = design_from("manifests.yaml", resource, **keys)
    assert (design.nodes, design.node.vcpu, design.node.memory, design.disk) == stated


@pytest.mark.parametrize(
    ("name", "writes", "reads", "stated"),
    [
        ("postgresql", 1200, 4800, {"nodes": 3, "machine": "r6g.2xlarge", "disk": 2 * TB}),
        ("redis", 5000, 20_000, {"nodes": 6, "machine": "r6g.xlarge"}),
        ("kafka", 30_000, 60_000, {"nodes": 6, "machine": "m7g.xlarge", "disk": 8 * TB}),
        ("dynamodb", 1200, 4800, {}),
        ("terraform", 200, 800, {"nodes": 3, "machine": "db.r6g.xlarge"}),
        ("kubernetes", 200, 800, {"nodes": 5, "disk": 200 * GiB}),
    ],
)
@releases_with("started_postgresql.toml")
def test_first_plans_are_read_as_they_were_meant(release, name, writes, reads, stated):
    plan = read_plan(f"started_{name}.toml")
    assert (plan.workload.write_rate, plan.workload.read_rate) == pytest.approx((writes, reads))
    assert {name: getattr(plan.design, name) for name in stated} == stated


@releases_with("scraped.toml")
def test_a_plan_and_its_histories_from_prometheus_are_read_as_they_were_meant(release):
    answer = evaluated("scraped.toml")
    observed = {row["resource"]: row["observed"] for row in answer["calibration"]}
    assert observed == pytest.approx({"cpu": 0.4, "iops": 700, "disk": 290 * GB, "connections": 80})
    load, data = answer["files"]
    last_28_days = pd.read_csv("scraped_load.csv").iloc[-28 * 288 :, 1]
    assert (load["value"], load["value_unit"]) == (pytest.approx(last_28_days.mean(), rel=0.01), "requests/s")
    assert (data["value"], data["value_unit"]) == (pytest.approx(290 * GB, rel=0.01), "bytes")
    assert not load["assumed"]
    assert not data["assumed"]
    assert read_plan("scraped.toml").workload.data_bytes == pytest.approx(290 * GB, rel=0.01), "one copy of three"


@releases_with("by_node.csv")
def test_the_series_of_a_history_are_added(release):
    history = {"file": "by_node.csv", "sum": True}
    plan = Plan.of(workload={"history": history}, cluster={"nodes": 3, "capacity": 5000})
    assert plan.workload.load.mean() == pytest.approx(1000, rel=0.01)


@releases_with("sysbench.txt")
def test_results_of_sysbench_are_read_as_they_were_meant(release):
    result = measured.read("sysbench.txt")
    assert (result.requests, result.duration) == pytest.approx((5000, 10))
    fitted = tomllib.loads(CliRunner().invoke(main, ["fit", "sysbench.txt"], catch_exceptions=False).stdout)
    assert (fitted["workload"]["rate"], fitted["workload"]["read_fraction"]) == (500, 0)
    assert fitted["latency"]["write"]["p95"] == "15 ms"


@pytest.mark.parametrize("target", releases.EXPORTS)
@releases_with("exports.json")
def test_exports_keep_the_names_that_others_build_upon(release, target):
    assert set(load(release / "exports.json")[target]) - set(releases.exported(target)) == set()


@pytest.mark.parametrize("target", releases.SYSTEM_EXPORTS)
@releases_with("system_exports.json")
def test_exports_of_a_system_keep_their_names(release, target):
    names = load(release / "system_exports.json")[target]
    assert set(names) - set(releases.exported(target, "stack.toml")) == set()


@pytest.mark.parametrize("place", ["SQLite", "Redis"])
@releases_with("keys.sql")
def test_work_that_was_done_is_not_done_again(release, place):
    if place == "SQLite":
        with sqlite3.connect("keys.db") as table:
            table.executescript((release / "keys.sql").read_text(encoding="utf-8"))
        table.close()
        client = "keys.db"
    else:
        client = fakeredis.FakeRedis()
        client.mset(load(release / "redis.json") | {"order 18": "?somebody"})
    with IdempotencyStore(client) as keys:
        assert keys.once("order 17", lambda: pytest.fail("it is done again")) == {"charged": 42, "to": "Zoë"}
        if place == "Redis":
            with pytest.raises(TimeoutError, match="still in progress"):
                keys.once("order 18", lambda: pytest.fail("somebody is at it"), patience=0.0)


@releases_with("datasets.json")
def test_data_sets_are_found_where_they_were_put(release, tmp_path, monkeypatch):
    cache = tmp_path / "cache"
    monkeypatch.setattr(datasets.pooch, "os_cache", lambda name: cache / name)
    for name, (file, cached) in load(release / "datasets.json").items():
        for folder, path in ((tmp_path / "mine", file), (cache / "scalemodel", cached)):
            monkeypatch.setenv("SCALEMODEL_DATA", str(tmp_path / "mine"))
            assert not datasets.available(name)
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).touch()
            assert datasets.available(name)
            (folder / path).unlink()


@releases_with("fitted_excel.toml")
def test_a_history_that_excel_saved_is_read_as_it_was_meant(release):
    history = read_plan("fitted_excel.toml")._timeline.history
    assert history.peaks.tolist() == list(range(1510, 1630, 10))
    assert str(history.end) == "2024-12-31"


@releases_with("fitted_months.toml")
def test_twelve_monthly_dates_are_read_as_they_were_meant(release):
    history = read_plan("fitted_months.toml")._timeline.history
    assert history.peaks.tolist() == list(range(1510, 1630, 10))
    assert str(history.end) == "2024-12-31"
