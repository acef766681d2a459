"""Inputs that have one meaning are accepted, and give the result of their longer form."""

import pytest
from verdicts import note_texts

from scalemodel.plan import Plan, read_plan

CLUSTER = {"nodes": 3, "capacity": 10_000}
WORKLOAD = {"rate": 5_000, "read_fraction": 0.8, "objects": 1_000_000}


def three_cache_nodes(data: str = "53.44 GiB") -> Plan:
    return Plan.of(
        system="elasticache",
        workload={"rate": 5_000, "read_fraction": 0.8, "data": data},
        cluster={"nodes": 3, "zones": 3, "machine": "cache.r5.2xlarge"},
    )


def test_an_odd_number_of_managed_redis_nodes_is_one_group():
    plan = three_cache_nodes()
    assert not plan.evaluate().holds
    assert plan.evaluate().model.fullest_disk == pytest.approx(1.36, abs=0.01)
    assert [plan.replace(nodes=nodes).design.replicas for nodes in (3, 4, 5, 6)] == [3, 2, 5, 2]
    for change in ({"nodes": 9}, {"replicas": 2}):
        with pytest.raises(ValueError, match="multiple of the 2 replicas"):
            plan.replace(**change)


@pytest.mark.slow
def test_more_shards_keep_the_replicas_of_the_group():
    plan = three_cache_nodes()
    options = [option for option in (*plan.evaluate().options, *plan.optimize().options) if option.nodes > 3]
    assert options
    for option in options:
        changed = plan.replace(**option.change)
        assert (changed.design.replicas, changed.evaluate().holds) == (3, True)


def test_a_saturated_cpu_is_accepted_with_a_warning():
    tables = {"system": "postgresql", "workload": {"rate": 2_000}, "cluster": {"nodes": 1, "vcpu": 4}}
    plan = Plan.of(**tables, observed={"rate": 4_000, "nodes": 1, "vcpu": 4, "cpu": "100%"})
    evaluation = plan.evaluate()
    assert evaluation.model.under(2_000).utilisation.median == pytest.approx(0.5, rel=0.01)
    assert any("observed CPU is 100%" in note for note in note_texts(evaluation))
    with pytest.raises(ValueError, match="at most 100%"):
        Plan.of(**tables, observed={"rate": 4_000, "nodes": 1, "vcpu": 4, "cpu": "101%"})


def test_a_cache_with_only_a_ttl_has_room_for_every_object():
    plan = Plan.of(workload=WORKLOAD | {"read_fraction": 1}, cluster=CLUSTER, cache={"ttl": "60 s"})
    reads_per_lifetime = 60 * 5_000 / 1_000_000
    hit_ratio = plan.evaluate().model.under(5_000).hit_ratio
    assert hit_ratio == pytest.approx(reads_per_lifetime / (1 + reads_per_lifetime), rel=1e-3)
    with pytest.raises(ValueError, match="either objects or bytes"):
        Plan.of(workload=WORKLOAD, cluster=CLUSTER, cache={"policy": "lru"})


def test_a_cache_with_only_a_ttl_is_billed_for_what_it_can_hold():
    def cost(**size) -> float:
        workload = WORKLOAD | {"object_bytes": 1000}
        plan = Plan.of(workload=workload, cluster=CLUSTER | {"price": 1000}, cache={"ttl": "60 s", **size})
        return plan.evaluate().model.costs["cache"]

    assert cost() == pytest.approx(cost(objects=60 * 5_000))
    assert cost() == pytest.approx(0.3 * cost(objects=1_000_000))
    with pytest.raises(ValueError, match=r"workload\.objects"):
        Plan.of(workload={"rate": 100, "read_fraction": 0.9}, cluster=CLUSTER, cache={"ttl": "60 s"})


@pytest.mark.parametrize(
    ("typed", "reads"),
    [
        ({"reads": "eventual"}, "LOCAL_ONE"),
        ("Eventual", "LOCAL_ONE"),
        ("strong", "LOCAL_QUORUM"),
        ({"reads": "Strongly consistent"}, "LOCAL_QUORUM"),
    ],
)
def test_dynamodb_accepts_its_own_words_for_a_level(typed, reads):
    levels = Plan.of(system="DynamoDB", workload=WORKLOAD, consistency=typed).design.consistency
    assert (levels.reads, levels.writes) == (reads, "LOCAL_QUORUM")
    with pytest.raises(ValueError, match="unknown level"):
        Plan.of(system="cassandra", workload=WORKLOAD, cluster=CLUSTER, consistency=typed)


def test_one_time_is_the_mean_of_a_latency(tmp_path):
    path = tmp_path / "plan.toml"
    start = "workload.rate = 100\ncluster = { nodes = 3, capacity = 1000 }\n"
    path.write_text(start + 'latency.read = "100 ms"', encoding="utf-8")
    exponential = {"latency.read": {"law": "exponential", "mean": "100 ms"}}
    assert read_plan(path).design.latency.read == read_plan(path, exponential).design.latency.read
    path.write_text(start + "latency.read = 100", encoding="utf-8")
    with pytest.raises(ValueError, match=r"latency\.read is 100 without a unit"):
        read_plan(path)


def test_an_override_replaces_a_rejected_amount(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text(
        'workload.rate = 100\ncluster = { nodes = 3, capacity = 1000, compression = "40%" }', encoding="utf-8"
    )
    assert read_plan(path, {"compression": 2.5}).design.node.compression == pytest.approx(2.5)
    with pytest.raises(ValueError, match="compression is ambiguous"):
        read_plan(path, {"nodes": 6})


@pytest.mark.parametrize("size", [{"objects": 4e9, "object_bytes": "1 kB"}, {"data": "1 TB"}])
def test_a_compression_below_one_is_the_share_that_remains(size):
    cluster = CLUSTER | {"disk": "2 TB", "compression": 0.25}
    evaluation = Plan.of(workload={"rate": 100} | size, cluster=cluster).evaluate()
    assert evaluation.model.fullest_disk == pytest.approx(0.5)
    assert any("read as a ratio of 4" in note for note in note_texts(evaluation))


def test_an_unknown_machine_gets_no_list_of_unrelated_ones():
    with pytest.raises(ValueError, match=r"^unknown machine 'M40'; `scalemodel machines` lists"):
        Plan.of(system="mongodb", workload=WORKLOAD, cluster={"nodes": 3, "machine": "M40"})


def test_default_traffic_prices_are_in_dollars_without_a_node_price():
    cluster = {"nodes": 2, "zones": 2, "vcpu": 2}
    plan = Plan.of(system="Memorystore for Redis", workload=WORKLOAD | {"object_bytes": 1000}, cluster=cluster)
    assert plan.evaluate()._decision.words.currency == "USD"
    assert plan.replace(traffic_prices={"zone": "0.03 / GB"}).evaluate()._decision.words.currency == ""
