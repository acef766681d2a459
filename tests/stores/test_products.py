"""Managed services and compatible products: their names, failover, partitions and regions."""

import pytest
from asked import ask, busiest, plan, state

from scalemodel.plan import Plan
from scalemodel.stores import store_of
from scalemodel.stores.borrowed_rules import PRODUCTS_WITHOUT_RULES
from scalemodel.stores.products import PRODUCTS

ZONE = {"tolerate": "zone"}


@pytest.mark.parametrize(
    ("typed", "name"),
    [
        ("Amazon ElastiCache for Redis 7", "elasticache"),
        ("AWS MemoryDB", "memorydb"),
        ("RDS for MySQL", "rds"),
        ("amazon rds", "rds"),
        ("RDS Aurora", "aurora"),
        ("Amazon OpenSearch", "opensearch-service"),
        *((product.title, name) for name, product in PRODUCTS.items()),
    ],
)
def test_a_product_is_known_in_any_spelling(typed, name):
    assert plan(typed, 100, 0.5, 6, 3).design.placing.system == name


@pytest.mark.parametrize("name", PRODUCTS_WITHOUT_RULES)
def test_borrowed_rules_are_named_also_after_a_change(name):
    changed = plan(name.upper(), 100, 0.5, 6, 3).replace(**{"workload.rate": 200})
    assert store_of(name) is PRODUCTS_WITHOUT_RULES[name].store
    has_own_failover = PRODUCTS_WITHOUT_RULES[name].failover
    start = f"{name} has its own failover" if has_own_failover else f"scalemodel has no specific rules for {name}"
    if name in ("Riak", "YugabyteDB"):
        start = f"{name} has its own rule for reads"
    assert any(note.startswith(start) for note in changed.notes)


def test_an_alias_gets_no_note_about_borrowed_rules():
    assert not [note for note in plan("Postgres 16", 100, 0.5, 3, 3).notes if "no rules" in note]


@pytest.mark.parametrize("system", ["elasticache", "memorydb", "documentdb", "rds"])
def test_the_provider_promotes_the_only_replica(system):
    assert ask(system, 500, 0.8, 2, 2, targets=ZONE).holds


def test_redis_cluster_with_one_shard_cannot_vote():
    assert not ask("redis", 500, 0.8, 2, 2, targets=ZONE).holds


def test_documentdb_has_one_writer():
    answer = ask("documentdb", 12_000, 0.0, 3, 3)
    assert busiest(answer) == pytest.approx(1.2)
    assert answer._decision.fix is None


@pytest.mark.parametrize("cluster", [{"capacity": None}, {"nodes": 4, "machine": "i4i.2xlarge"}])
def test_a_key_of_keyspaces_has_one_partition_whatever_the_nodes(cluster):
    """30% of 10,000 writes go to a partition that takes 1,000."""
    shape = {"object_bytes": 1000, "hottest": 0.3}
    answer = ask("amazon keyspaces", 10_000, 0.0, None, cluster=cluster, workload=shape)
    assert busiest(answer) == pytest.approx(3.0, rel=0.01)


def test_redpanda_needs_a_majority_where_kafka_needs_two_replicas():
    tables = {"placement": {"replicas": 5}, "targets": ZONE}
    assert ask("kafka", 1000, 0.5, 6, 2, **tables).holds
    assert not ask("redpanda", 1000, 0.5, 6, 2, **tables).holds


@pytest.mark.parametrize(("system", "least", "most"), [("amazon rds", 60, 120), ("consul", 5, 10), ("tidb", 10, 20)])
def test_a_failover_takes_as_long_as_the_vendor_says(system, least, most):
    assert least <= plan(system, 100, 0.5, 3, 3).design.takeover <= most


@pytest.mark.parametrize(("reads_from", "nodes", "readers"), [("any", 2, 1), ("any", 3, 2), ("replicas", 4, 2)])
def test_the_standby_of_rds_serves_no_reads(reads_from, nodes, readers):
    answer = ask("rds", 6000, 1.0, nodes, 2, placement={"reads_from": reads_from})
    assert busiest(answer) == pytest.approx(0.6 / readers, rel=0.01)


def test_keydb_uses_more_cores_than_redis():
    cluster = {"capacity": None, "machine": "r7a.2xlarge", "operations_per_vcpu": 50_000}
    capacities = [plan(system, 100, 0.5, 6, 3, cluster=cluster).design.capacity for system in ("redis", "keydb")]
    assert capacities == pytest.approx([50_000, 100_000])


def test_a_lock_store_in_two_zones_loses_its_majority():
    described = plan("postgresql", 500, 0.8, 2, 2, placement={"coordinator": {"zones": 2}}, targets=ZONE)
    answer = described.evaluate()
    assert state(answer, "a zone lost").without_quorum == 1
    assert answer._decision.fix.change == {"placement.coordinator": {"members": 3, "zones": 3, "regions": 1}}
    assert described.replace(**answer._decision.fix.change).evaluate().holds


def test_an_unstated_lock_store_is_named_where_there_are_two_sites():
    notes = [" ".join(plan("postgresql", 500, 0.8, zones, zones, targets=ZONE).notes) for zones in (2, 3)]
    assert ["placement.coordinator" in text for text in notes] == [True, False]


def two_regions(system, **tables):
    trips = [{"between": ["east", "west"], "seconds": 0.07}]
    cluster = {"regions": ["east", "west"], "round_trips": trips, **tables.pop("cluster", {})}
    return Plan.of(system=system, cluster=cluster, **{"workload": {"rate": 100}, **tables})


@pytest.mark.parametrize(("regions", "holds"), [(1, False), (2, False), (3, True)])
def test_a_lock_store_needs_a_third_region(regions, holds):
    tables = {"placement": {"coordinator": {"regions": regions}}, "targets": {"tolerate": "region"}}
    assert two_regions("postgresql", cluster={"nodes": 2, "capacity": 1000}, **tables).evaluate().holds == holds


def test_dedicated_masters_let_two_zones_tolerate_the_loss_of_one():
    assert ask("opensearch service", 100, 0.5, 4, 2, targets=ZONE).holds
    assert ask("elasticsearch", 100, 0.5, 4, 2, placement={"coordinator": {}}, targets=ZONE).holds
    assert not ask("opensearch service", 100, 0.5, 4, 2, placement={"majority_failover": "nodes"}, targets=ZONE).holds


def test_two_shards_use_four_of_eight_nodes():
    """Each of 2 x 2 copies takes 6,000 writes of 5,000."""
    answer = ask("elasticsearch", 12_000, 0.0, 8, cluster={"capacity": 5000}, placement={"partitions": 2})
    assert busiest(answer) == pytest.approx(1.2, rel=0.01)
    assert answer._decision.fix.change == {"placement.partitions": 4}


@pytest.mark.parametrize(("system", "partitions", "share"), [("kafka", 1, 1), ("mongodb", 1, 1), ("mongodb", 3, 2 / 3)])
def test_a_node_holds_whole_partitions(system, partitions, share):
    answer = ask(system, 6000, 0.0, 6, 3, placement={"partitions": partitions})
    assert busiest(answer) == pytest.approx(0.6 * share, rel=0.01)


def test_each_region_of_a_global_table_takes_its_own_writes():
    loaded = state(two_regions("dynamodb").evaluate()).loaded
    here, there = (float(loaded.writes_from(region).quantile(0.5)) for region in (0, 1))
    assert there == pytest.approx(here, rel=0.01)
    assert there < 0.035


@pytest.mark.parametrize(("read_fraction", "limit"), [(1.0, 2 * 15_000), (0.0, 2700)])
def test_a_spanner_node_does_less_across_regions(read_fraction, limit):
    workload = {"rate": 1000, "read_fraction": read_fraction}
    answer = two_regions("spanner", cluster={"nodes": 1}, workload=workload).evaluate()
    assert busiest(answer) == pytest.approx(1000 / limit, rel=0.01)


@pytest.mark.parametrize("system", ["Amazon ElastiCache", "memorydb", "keydb"])
def test_a_product_of_redis_can_be_the_cache_of_a_system(system):
    described = Plan.of(
        requests={"GET /": {"rate": 100, "service": "web", "calls": ["pages"]}},
        services={"web": {"nodes": 3, "capacity": 1000, "latency": "1 ms"}},
        caches={"pages": {"system": system, "nodes": 3, "hits": 0.9, "machine": "r7a.large"}},
    )
    assert described.system.parts["pages"].capacity > 50_000
