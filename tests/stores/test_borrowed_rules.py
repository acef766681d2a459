"""A product that borrows the rules of a store still follows its own documents."""

import pytest
from ring_plans import SLOW, at_peak, ring

from scalemodel import Plan
from scalemodel.cluster.traffic import crossed
from scalemodel.errors import InputError
from scalemodel.plan.cluster_model.design.reads import replicas_read
from scalemodel.plan.file.tables.names import system_name
from scalemodel.stores import find_store, store_of

TWO_REGIONS = {"cluster.regions": ["us-east-1", "us-west-2"], "placement.replicas": 6, "consistency": "LOCAL_QUORUM"}


def utilisation(plan):
    return at_peak(plan).utilisation.median


def test_riak_fails_where_a_store_that_asks_only_its_quorum_passes():
    plan = ring(system="riak", rate=20_000, read_fraction=0.9, nodes=6, capacity=12_000, utilisation="70%")
    assert utilisation(plan) == pytest.approx(20_000 * 3 / (6 * 12_000), rel=1e-4)
    assert not plan.evaluate().holds
    for system in ("voldemort", "custom"):
        assert utilisation(plan.replace(system=system)) == pytest.approx(20_000 * 2.1 / (6 * 12_000), rel=1e-4)


@pytest.mark.parametrize("reads", [1, 3, 5])
def test_the_read_quorum_of_riak_sets_its_availability_but_not_its_load(reads):
    plan = ring(system="riak", replicas=5, zones=1, consistency={"reads": reads, "writes": 1})
    assert utilisation(plan) == pytest.approx(10_000 * 5 / 180_000, rel=1e-4)
    assert plan.evaluate().availability == pytest.approx(plan.replace(system="custom").evaluate().availability, 1e-12)


def test_a_quorum_read_of_riak_takes_the_second_of_three_responses():
    """3 p² - 2 p³ is 99% for p = 94.11%."""
    plan = ring(system="riak", rate=10, latency={"read": {"p50": "1 ms", "p99": "60 ms"}})
    assert at_peak(plan).reads.quantile(0.99) == pytest.approx(plan.design.latency.read.quantile(0.9411), rel=0.02)


def test_a_local_read_of_riak_stays_in_its_region():
    plan = ring(TWO_REGIONS, system="riak")
    assert utilisation(plan) == pytest.approx((8_000 * 3 + 2_000 * 6) / 180_000, rel=1e-4)
    assert crossed(plan.design.tables)[0].regions == 0
    assert plan.evaluate().availability == pytest.approx(plan.replace(system="custom").evaluate().availability, 1e-12)


@pytest.mark.parametrize(
    ("keys", "replicas"), [({}, 3), (TWO_REGIONS, 3), ({"placement.reads_from": "primary", "consistency": "ONE"}, 1)]
)
def test_the_replicas_that_a_read_of_riak_asks_are_those_that_it_loads(keys, replicas):
    plan = ring(keys, system="riak", read_fraction=1)
    assert replicas_read(plan.design) == replicas
    assert utilisation(plan) == pytest.approx(10_000 * replicas / 180_000, rel=1e-4)


def test_only_the_awaited_responses_of_riak_prevent_a_stale_read():
    riak, custom = (at_peak(ring(system=system, rate=10, consistency="ONE")) for system in ("riak", "custom"))
    assert 0.01 < riak.stale_reads(0.0) == pytest.approx(custom.stale_reads(0.0), rel=0.01)


def test_riak_has_no_spare_replica_for_a_hedge():
    plan = ring(system="riak", latency=SLOW)
    hedged = plan.replace(clients={"hedge": "5 ms"})
    assert utilisation(hedged) == pytest.approx(1 / 6, rel=1e-4)
    assert at_peak(hedged).reads.quantile(0.99) == pytest.approx(at_peak(plan).reads.quantile(0.99))
    assert plan.tail_latency().ask_one_more_after is None
    assert "no spare replica" in " ".join(hedged.tail_latency().reasons)


def test_only_a_custom_client_spares_replicas_of_riak():
    riak, custom = (ring(system=system, replicas=5, zones=1).quorum_systems() for system in ("riak", "custom"))
    assert riak.best_per_s == pytest.approx(180_000 / 5, rel=1e-4)
    assert riak.older_zone_per_s == pytest.approx(riak.older * 180_000 / 5, rel=1e-4)
    assert riak.own_client_per_s == pytest.approx(custom.own_client_per_s, rel=1e-4)
    assert riak.own_client_per_s == pytest.approx(83_000, rel=0.01)


@pytest.mark.parametrize(
    ("system", "reads_from", "seconds", "share"),
    [
        ("yugabytedb", "any", 10, 1),
        ("yugabytedb", "replicas", 29, 1),
        ("yugabytedb", "any", 31, 0),
        ("yugabytedb", "primary", 1, 0),
        ("cockroachdb", "any", 4, 1),
        ("cockroachdb", "any", 10, 0),
    ],
)
def test_the_age_of_follower_reads(system, reads_from, seconds, share):
    plan = ring({"placement.reads_from": reads_from}, system=system)
    assert at_peak(plan).stale_reads(seconds) == pytest.approx(share, abs=1e-5)


@pytest.mark.parametrize(
    ("system", "placement", "is_named"),
    [
        ("tidb", {"reads_from": "any"}, True),
        ("tidb", {"reads_from": "any", "linearizable": "leader"}, False),
        ("tidb", {"reads_from": "primary"}, False),
        ("cockroachdb", {"reads_from": "any"}, False),
    ],
)
def test_stale_follower_reads_of_tidb_name_the_key_that_corrects_them(system, placement, is_named):
    plan = ring(system=system, placement=placement)
    for answer in (plan.evaluate(), plan.load_balance()):
        assert ("placement.linearizable" in str(answer)) == is_named


@pytest.mark.parametrize(
    ("system", "placement", "grows"),
    [
        ("Memorystore for Valkey", {}, False),
        ("Memorystore for Redis", {"full_coverage": True}, True),
        ("valkey", {}, True),
    ],
)
def test_whether_the_downtime_of_a_key_grows_with_the_shards(system, placement, grows):
    plan = Plan.of(system=system, workload={"rate": 100}, cluster={"nodes": 6, "zones": 3}, placement=placement)
    few, many = (1 - plan.replace(nodes=nodes).evaluate().availability for nodes in (6, 60))
    assert many > 2 * few if grows else many == pytest.approx(few)


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("Azure PostgreSQL", "Azure Database for PostgreSQL"),
        ("Postgres (Azure)", "Azure Database for PostgreSQL"),
        ("azure mysql 8", "Azure Database for MySQL"),
        ("Azure Redis", "Azure Cache for Redis"),
        ("Azure MariaDB", "MariaDB"),
        ("Azure Cassandra", "cassandra"),
        ("AWS Postgres", "postgresql"),
        ("PostgreSQL", "postgresql"),
    ],
)
def test_azure_selects_its_product(text, name):
    assert system_name(text) == name
    assert (
        Plan.of(system=text, workload={"rate": 100}, cluster={"nodes": 6, "capacity": 1000}).design.placing.system
        == name
    )


@pytest.mark.parametrize(
    ("system", "nodes", "zones", "availability"),
    [("Azure PostgreSQL", 2, 2, 0.999906), ("PostgreSQL", 2, 2, 0.999954), ("Memorystore for Valkey", 20, 3, 0.999951)],
)
def test_the_availability_follows_the_failover_of_the_product(system, nodes, zones, availability):
    plan = ring(system=system, rate=100, nodes=nodes, zones=zones)
    assert plan.evaluate().availability == pytest.approx(availability, abs=1e-6)


@pytest.mark.parametrize(("system", "holds"), [("Azure Redis", True), ("redis", False)])
def test_azure_promotes_the_replica_of_a_pair(system, holds):
    assert ring(system=system, rate=100, nodes=2, zones=2, tolerate="node").evaluate().holds == holds


@pytest.mark.parametrize(("system", "count"), [("riak", 1), ("voldemort", 1), ("custom", 0)])
def test_a_search_says_that_rules_are_borrowed(system, count):
    assert " ".join(str(ring(system=system).optimize()).split()).count("a generic quorum store") == count


@pytest.mark.parametrize(
    ("name", "suggestion"),
    [
        ("Memorystore", "memorystore for redis"),
        ("Memorystore for Redis Cluster", "memorystore for redis"),
        ("Riak KV", "riak"),
    ],
)
def test_an_unknown_name_suggests_a_product_with_borrowed_rules(name, suggestion):
    with pytest.raises(InputError, match=f"did you mean '{suggestion}'"):
        store_of(name)
    assert find_store(suggestion)
