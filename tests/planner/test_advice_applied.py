"""Answers and advice that a planner acts on: each change is applied, and figures are worked by hand."""

import pytest
from inline_snapshot import snapshot
from verdicts import advised_change, failure
from wording import says, starts_with

from scalemodel.plan import Plan, read_plan


def shop(**cluster):
    """A PostgreSQL primary with two replicas: 12,500 requests per second at the peak, 90% of them reads."""
    return Plan.of(
        system="postgresql",
        workload={"rate": 5_000, "peak": 2.5, "read_fraction": 0.9, "objects": 10**6},
        cluster={"nodes": 3, "zones": 3, "capacity": 14_000} | cluster,
        targets={"utilisation": "70 %", "tolerate": "zone"},
    )


def test_reads_may_go_to_the_replicas_of_a_full_primary():
    """The primary does 12,500 of 14,000; with reads spread over three, 1,250 + 11,250 / 3 = 5,000."""
    plan = shop()
    found = plan.evaluate()
    assert advised_change(found) == {"placement.reads_from": "any"}
    assert found.to_dict()["advice"]["tradeoffs"] == ["reads may be stale"]
    assert says(found._finding, snapshot("Adding nodes does not help: the primary handles every read and write"))
    assert plan.replace(**advised_change(found)).evaluate().holds


def test_no_cache_is_advised_that_is_too_small():
    """The primary may do 9,800 requests of 12,500, so a cache has to serve 2,700 of 11,250 reads, 24%, or more."""
    plan = shop(price=5_000)
    found = plan.cache_size()
    assert found._numbers["hit_ratio"] >= 0.24
    assert plan.replace(**{"cache.objects": found._numbers["cache_objects"]}).evaluate().holds


@pytest.mark.weekly
def test_optimize_matches_the_cost_of_the_best_cache_size():
    """A cache for all objects leaves a few nodes, where one for a hundredth of them leaves dozens."""
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 120_000, "peak": 2, "read_fraction": 0.98, "objects": 50_000_000, "object_bytes": "4 kB"},
        cluster={"nodes": 24, "zones": 3, "machine": "i4i.xlarge"},
        targets={"utilisation": "60 %", "tolerate": "zone"},
    )
    assert plan.optimize().best.model.cost <= 1.05 * plan.cache_size()._numbers["cost"]


def uncertain(nodes):
    return Plan.of(
        system="cassandra",
        workload={"rate": {"p5": 20e3, "p50": 30e3, "p95": 48e3}, "peak": 2, "read_fraction": 0.8},
        cluster={"nodes": nodes, "zones": 3, "capacity": 12_000},
        targets={"utilisation": "70 %", "tolerate": "zone", "confidence": "90 %"},
    )


@pytest.mark.parametrize("nodes", [18, 24])
def test_the_fix_meets_the_targets_with_the_required_confidence(nodes):
    """With 24 nodes they do for the median rate, which is not enough."""
    found = uncertain(nodes).evaluate()
    assert not found.holds
    enough = advised_change(found)["cluster.nodes"]
    assert uncertain(enough).evaluate().holds
    assert not uncertain(enough - 3).evaluate().holds
    assert uncertain(enough).evaluate()._advice_sentences == "No change needed."


def test_disk_usage_includes_growth_until_a_dated_event():
    """400 GB x 3 replicas on 9 disks of 300 GB are 44.4% today, and 1.6² times that in two years."""
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 2_000, "objects": 500_000_000, "object_bytes": 800, "growth": "60 %"},
        cluster={"nodes": 9, "zones": 3, "capacity": 9_000, "disk": "300 GB"},
        targets={"disk": "70 %"},
        events={"expansion": {"in": "2 years"}},
    )
    found = plan.evaluate()
    assert failure(found) == ("", "disk", "today", pytest.approx(1.6**2 * 4 / 9, rel=0.005))
    assert advised_change(found) == {"cluster.nodes": 15}
    assert plan.replace(**{"cluster.nodes": 15}).evaluate().holds


def test_the_default_machine_has_the_memory_and_disk_of_a_node():
    def machine(system, disk):
        plan = Plan.of(system=system, workload={"rate": 100}, cluster={"nodes": 4, "capacity": 60_000, "disk": disk})
        return next(each.source for each in plan.assumed if each.key == "cluster.price")

    assert machine("redis", "1 GB") != machine("redis", "256 GB")
    assert "volume of" not in machine("cassandra", "100 GB")
    assert "volume of" in machine("cassandra", "100 TB")


@pytest.mark.weekly
def test_advice_gives_the_nodes_of_each_region():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 60_000, "read_fraction": 0.7},
        cluster={"nodes": 24, "zones": 3, "regions": {"eu": 15, "us": 9}, "capacity": 5_000}
        | {"round_trips": [{"between": ["eu", "us"], "seconds": 0.08}]},
        targets={"utilisation": "70 %"},
    )
    found = plan.evaluate()
    sizes = advised_change(found)["cluster.regions"]
    assert f"{sizes['eu']} in eu, {sizes['us']} in us (now 15 in eu, 9 in us)" in found._advice_sentences
    assert plan.replace(**advised_change(found)).evaluate().holds


@pytest.mark.weekly
def test_each_region_grows_by_what_it_needs():
    """Reads of one replica nearby: 54,000 a second on nodes that may do 7,000 take 8, and 6,000 the 3 there are."""
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 60_000, "read_fraction": 1.0, "regions": {"eu": "90 %", "us": "10 %"}},
        cluster={"regions": {"eu": 3, "us": 3}, "capacity": 10_000}
        | {"round_trips": [{"between": ["eu", "us"], "seconds": 0.08}]},
        consistency={"reads": "LOCAL_ONE", "writes": "LOCAL_ONE"},
        targets={"utilisation": "70 %"},
    )
    found = plan.evaluate()
    assert advised_change(found) == {"cluster.regions": {"eu": 8, "us": 3}}
    assert plan.replace(**advised_change(found)).evaluate().holds
    assert says(plan.optimize(cache=[0]).title, snapshot("{} nodes ({} in eu, {} in us)"), 11, 8, 3)
    assert says(plan.explore(cache=[0], replicas=[6]).title, snapshot("{} nodes ({} in eu, {} in us)"), 11, 8, 3)
    assert plan.pareto(cache=[0]).table["regions"].iloc[0] == "8 in eu, 3 in us"


def test_a_replica_in_the_zone_of_its_primary_is_moved(tmp_path):
    """Three primaries with a replica each, the first two of which share a zone."""
    slots = [(0, 5460), (5461, 10922), (10923, 16383)]
    lines = [
        f"{i:040x} 10.0.0.{i}:6379@16379 master - 0 1 {i} connected {low}-{high}"
        for i, (low, high) in enumerate(slots, 1)
    ] + [f"{i + 3:040x} 10.0.0.{i + 3}:6379@16379 slave {i:040x} 0 1 {i} connected" for i in (1, 2, 3)]
    (tmp_path / "nodes.txt").write_text("\n".join(lines), encoding="utf-8")
    zones = {1: "a", 2: "b", 3: "c", 4: "a", 5: "c", 6: "b"}
    table = "".join(f"10.0.0.{i},{zone}\n" for i, zone in zones.items())
    (tmp_path / "zones.csv").write_text(f"node,zone\n{table}", encoding="utf-8")
    (tmp_path / "plan.toml").write_text(
        f"""system = "redis"
        workload = {{ rate = 1000 }}
        cluster = {{ from = ["{tmp_path / "nodes.txt"}", "{tmp_path / "zones.csv"}"], capacity = 75_000 }}
        targets = {{ tolerate = "zone" }}""",
        encoding="utf-8",
    )
    advice = read_plan(tmp_path / "plan.toml").evaluate()._advice_sentences
    assert advice.startswith("Fix: move 10.0.0.4:6379 out of the zone of its primary 10.0.0.1:6379")


def test_advice_explains_why_a_smaller_size_fails():
    """Four primaries in three zones: two of them are in one, and the other two are no majority."""
    plan = Plan.of(
        system="redis",
        workload={"rate": 180_000, "read_fraction": 0.8, "objects": 10**7},
        cluster={"nodes": 6, "zones": 3, "capacity": 75_000},
        targets={"utilisation": "75 %", "tolerate": "zone"},
    )
    answer = plan.evaluate()
    assert advised_change(answer) == {"cluster.nodes": 10}
    assert "With 8 nodes," in answer._advice_sentences
    assert failure(plan.replace(nodes=8).evaluate()) == ("", "without_quorum", "a zone lost", 1.0)


def test_a_primary_that_cannot_share_its_writes_needs_larger_nodes():
    """7,836 writes and reads per second at the event, of which it may do 60%: 13,060 instead of 6,000."""
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 4_898, "read_fraction": 0.0},
        cluster={"nodes": 3, "zones": 3, "capacity": 6_000},
        targets={"utilisation": "60 %"},
        events={"sale": 1.6},
    )
    assert says(plan.evaluate()._advice_sentences, snapshot("Use nodes with {} times the capacity, "), "2.18")
    assert plan.replace(**{"cluster.capacity": 2.18 * 6_000}).evaluate().holds
    assert not plan.replace(**{"cluster.capacity": 2.17 * 6_000}).evaluate().holds


@pytest.mark.slow
def test_a_cache_is_tried_where_no_number_of_readers_is_enough():
    """Each of 15 readers repeats 1,000 writes and takes 6,600 reads, and may do 6,000 of both."""
    plan = Plan.of(
        system="aurora",
        workload={"rate": 100_000, "read_fraction": 0.99, "objects": 10**8, "alpha": 0.8},
        cluster={"nodes": 5, "zones": 3, "capacity": 10_000},
        targets={"utilisation": "60 %"},
    )
    found = plan.evaluate()
    assert advised_change(found)["cache.objects"] == 1_000_000
    assert plan.replace(**advised_change(found)).evaluate().holds


def test_a_cluster_in_one_zone_is_spread_over_three():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 9_000, "read_fraction": 0.7},
        cluster={"nodes": 3, "zones": 1, "capacity": 10_000},
        targets={"utilisation": "70 %", "tolerate": "zone"},
    )
    found = plan.evaluate()
    assert advised_change(found)["cluster.zones"] == 3
    assert plan.replace(**advised_change(found)).evaluate().holds


TWO_ZONES = {"zones": {"a": 2, "b": 1}, "capacity": 60_000}


@pytest.mark.slow(after=4)
@pytest.mark.parametrize(
    ("system", "cluster", "more", "words", "nodes"),
    [
        ("postgresql", {"nodes": 2, "capacity": 12_000}, {"consistency": {"reads": 1, "writes": 2}}, "3 nodes", 3),
        ("postgresql", {"nodes": 1, "capacity": 4_000}, {}, "a standby in a second zone, reads", 2),
        ("mongodb", TWO_ZONES, {}, "3 zones", 3),
        ("cassandra", TWO_ZONES, {}, "3 zones", 3),
        ("redis-sentinel", TWO_ZONES | {"capacity": 4_000}, {}, "3 zones and reads from all replicas", 3),
    ],
)
def test_advice_adds_a_missing_server_or_zone(system, cluster, more, words, nodes):
    """3,000 requests per second, of which 10% are writes.

    Two servers that both must have a write lose it with either; one of 4,000 is 75% busy, two are 41%. Two zones
    lose a majority with the larger.
    """
    lost = "zone" if "zones" in cluster else None if cluster["nodes"] == 1 else "node"
    plan = Plan.of(
        system=system,
        workload={"rate": 3_000, "read_fraction": 0.9},
        cluster=cluster,
        targets={"utilisation": "70 %"} | ({"tolerate": lost} if lost else {}),
        **more,
    )
    found = plan.evaluate()
    assert f"Fix: {words}" in found._advice_sentences
    fixed = plan.replace(**advised_change(found))
    assert fixed.design.nodes == nodes
    assert fixed.evaluate().holds


@pytest.mark.parametrize("system", ["postgresql", "etcd"])
def test_a_small_region_needs_no_node_in_each_zone(system):
    """10,000 requests per second grow to 13,000, and a server may do 14,000."""
    trips = [{"between": ["a", "b"], "seconds": "70 ms"}]
    plan = Plan.of(
        system=system,
        workload={"rate": 10_000, "growth": "30 %", "regions": {"a": "100 %", "b": "0 %"}},
        cluster={"regions": {"a": 3, "b": 2}, "zones": 3, "capacity": 20_000, "round_trips": trips},
        targets={"utilisation": "70 %"},
    )
    assert plan.evaluate()._advice_sentences == "No change needed."


@pytest.mark.slow
def test_a_third_region_is_advised_if_two_cannot_keep_a_majority():
    trips = [{"between": ["a", "b"], "seconds": "25 ms"}]
    plan = Plan.of(
        system="mongodb",
        workload={"rate": 3_000, "read_fraction": 0.9},
        cluster={"regions": {"a": 3, "b": 2}, "capacity": 15_000, "round_trips": trips},
        placement={"replicas": {"a": 3, "b": 2}},
        targets={"tolerate": "region"},
    )
    assert plan.evaluate()._advice_sentences == snapshot("Add a third region to cluster.regions, or relax the targets.")


def test_a_larger_disk_is_advised_if_every_server_holds_all_data():
    """500 GB on disks of 400 GB that may be 80% full: 1.5625 times; 3,000 writes where 2,100 are allowed: 1.43."""
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 3_000, "read_fraction": 0.0, "objects": 500_000_000, "object_bytes": 1_000},
        cluster={"nodes": 3, "capacity": 3_000, "disk": "400 GB"},
        targets={"utilisation": "70 %", "disk": "80 %"},
    )
    assert starts_with(
        plan.evaluate()._advice_sentences,
        snapshot("Use nodes with {} times the capacity and {} times the disk space, split"),
        "1.43",
        "1.57",
    )
    assert plan.replace(**{"cluster.capacity": 4_290, "cluster.disk": "628 GB"}).evaluate().holds


def test_uneven_slots_are_moved_before_nodes_are_bought(tmp_path):
    """One of three primaries has half of the slots: 100,000 requests per second give it 50,000, and 33,333 if even."""
    slots = [(0, 8191), (8192, 12287), (12288, 16383)]
    lines = [
        f"{i:040x} 10.0.0.{i}:6379@16379 master - 0 1 {i} connected {low}-{high}"
        for i, (low, high) in enumerate(slots, 1)
    ] + [f"{i + 3:040x} 10.0.0.{i + 3}:6379@16379 slave {i:040x} 0 1 {i} connected" for i in (1, 2, 3)]
    (tmp_path / "nodes.txt").write_text("\n".join(lines), encoding="utf-8")
    plan = Plan.of(
        system="redis",
        workload={"rate": 100_000},
        cluster={"from": str(tmp_path / "nodes.txt"), "capacity": 60_000},
        targets={"utilisation": "80 %"},
    )
    assert starts_with(plan.evaluate()._advice_sentences, snapshot("Fix: give every primary the same number of slots"))


def test_one_extra_node_is_offered_as_an_alternative_if_it_is_enough():
    """20,000 x (0.8 + 0.2 x 3) are 9,333 on each of 3 nodes that may do 9,000; a fourth takes some of that."""
    plan = Plan.of(
        system="cockroachdb",
        workload={"rate": 20_000, "read_fraction": 0.8},
        cluster={"nodes": 3, "zones": 3, "capacity": 12_000},
        targets={"utilisation": "75 %"},
    )
    search = plan.evaluate()._decision.search
    assert [fix.change for fix in (search.fix, *search.alternatives)] == [{"cluster.nodes": 6}, {"cluster.nodes": 4}]
    assert plan.replace(**{"cluster.nodes": 4}).evaluate().holds


def test_a_lower_min_in_sync_is_advised_to_tolerate_a_node_failure():
    """With three replicas and a node down, two are left."""
    plan = Plan.of(
        system="kafka",
        workload={"rate": 1_000, "read_fraction": 0.5},
        cluster={"nodes": 9, "zones": 3, "capacity": 300_000},
        placement={"min_in_sync": 3},
        targets={"tolerate": "node"},
    )
    found = plan.evaluate()
    assert advised_change(found) == {"placement.min_in_sync": 2}
    assert plan.replace(**advised_change(found)).evaluate().holds
