"""Decisions that depend on a store's own rules: each with its right answer, worked out by hand.

The first test of each pair is a plan that somebody brought; the next ones are another store or size where the same rule
decides.
"""

import pytest
from asked import ask, busiest, p99, plan, state
from verdicts import advised_change

from scalemodel.plan import read_plan

CONTINENTS = {
    "regions": ["us-east-1", "eu-west-1", "ap-northeast-1"],
    "round_trips": [
        {"between": ["us-east-1", "eu-west-1"], "seconds": "70 ms"},
        {"between": ["us-east-1", "ap-northeast-1"], "seconds": "150 ms"},
        {"between": ["eu-west-1", "ap-northeast-1"], "seconds": "220 ms"},
    ],
}
AT_THE_LEADER = {"regions": {"us-east-1": "100%", "eu-west-1": "0%", "ap-northeast-1": "0%"}}
NODE, ZONE, REGION = ({"tolerate": part} for part in ("node", "zone", "region"))


def advice(answer):
    """Return the size and the keys of the advice, as the JSON has them."""
    fields = answer.to_dict()["advice"]
    return {name: fields[name] for name in ("nodes", "replicas", "change")}


# --- who must respond, and where they are


@pytest.mark.parametrize(("read_p99", "holds"), [("20 ms", False), ("90 ms", True)])
def test_a_read_of_etcd_waits_for_a_majority(read_p99, holds):
    """The leader and its nearest follower are two of three: 70 ms there and back, and 2 ms for the response."""
    answer = ask("etcd", 800, 0.9, 3, cluster=CONTINENTS, workload=AT_THE_LEADER, targets={"read_p99": read_p99})
    assert p99(answer, "reads") == pytest.approx(0.072, abs=0.002)
    assert answer.holds is holds


def test_a_leaseholder_of_cockroachdb_reads_alone_but_writes_with_a_majority():
    """As etcd for the writes, 70 ms and 2 ms; a read needs no other replica, so it takes a local 2 ms."""
    answer = ask("cockroachdb", 800, 0.9, 3, cluster=CONTINENTS, workload=AT_THE_LEADER, targets={"read_p99": "20 ms"})
    assert p99(answer, "reads") == pytest.approx(0.002, abs=0.0005)
    assert p99(answer, "writes") == pytest.approx(0.072, abs=0.002)
    assert answer.holds


@pytest.mark.parametrize(("system", "replicas"), [("cassandra", 9), ("cockroachdb", 3), ("kafka", 3)])
def test_three_replicas_are_meant_for_each_datacenter_or_for_the_cluster(system, replicas):
    """Cassandra's keyspaces count them in each datacenter; ranges and partitions have three wherever they lie."""
    assert plan(system, 100, 0.5, 9, cluster=CONTINENTS).design.replicas == replicas


def test_the_primary_of_a_shard_responds_to_writes():
    """One server's own 10 ms; the fastest of three would have taken 2 ms."""
    latency = {"read": {"p50": "1 ms", "p99": "10 ms"}, "write": {"p50": "1 ms", "p99": "10 ms"}, "contention": 0}
    answer = ask("sharded-sql", 1000, 0.5, 3, 3, latency=latency, targets={"write_p99": "5 ms"})
    assert p99(answer, "writes") == pytest.approx(0.010, rel=0.02)
    assert not answer.holds


@pytest.mark.parametrize("system", ["redis-sentinel", "postgresql", "aurora"])
def test_the_primary_of_a_single_group_responds_to_writes(system):
    """The same 10 ms: the other servers follow and nobody waits for them."""
    latency = {"read": {"p50": "1 ms", "p99": "10 ms"}, "write": {"p50": "1 ms", "p99": "10 ms"}}
    answer = ask(system, 100, 0.5, 3, 3, latency=latency)
    assert p99(answer, "writes") == pytest.approx(0.010, rel=0.02)


def test_quorum_latency_after_a_region_loss_uses_the_remaining_regions():
    """With us-east-1, two of three replicas are 70 ms apart; without it, the two that are left are 220 ms apart."""
    answer = ask("cassandra", 3000, 0.5, 9, **_quorum(), targets={"write_p99": "180 ms", **REGION})
    assert p99(answer, "writes") == pytest.approx(0.072, abs=0.002)
    assert p99(answer, "writes", "a region lost") == pytest.approx(0.222, abs=0.002)
    assert not answer.holds


def test_one_node_in_each_region_is_a_cluster_too():
    """Three nodes, three replicas: the same 222 ms with a region lost, which is within 400 ms."""
    answer = ask("cassandra", 3000, 0.5, 3, **_quorum(), targets={"write_p99": "400 ms", **REGION})
    assert p99(answer, "writes", "a region lost") == pytest.approx(0.222, abs=0.002)
    assert answer.holds


def _quorum():
    """One replica on each continent, two of three respond."""
    levels = {"reads": "QUORUM", "writes": "QUORUM"}
    return {"cluster": CONTINENTS, "placement": {"replicas": 3}, "consistency": levels}


# --- whose majority must be up


def test_four_primaries_in_three_zones_are_too_many_for_the_loss_of_one():
    """One zone has two of the four primaries; the two that are left are no majority of four, which is three."""
    answer = ask("redis", 40_000, 0.9, 8, 3, cluster={"capacity": 80_000}, targets=ZONE)
    assert state(answer, "a zone lost").without_quorum == 1
    assert not answer.holds


@pytest.mark.parametrize(("nodes", "holds"), [(6, True), (10, True), (12, True)])
def test_other_numbers_of_primaries_in_three_zones(nodes, holds):
    """Of 3 primaries 2 are left, of 5 (2 + 2 + 1) 3, of 6 (2 + 2 + 2) 4: always more than half."""
    assert ask("redis", 10_000, 0.9, nodes, 3, targets=ZONE).holds is holds


def test_a_single_primary_of_a_cluster_cannot_be_replaced():
    """Of 1 primary none is left to vote, of 2 one, which is no majority; of 3 there are two: 3 x 2 replicas = 6."""
    answer = ask("redis", 10_000, 0.9, 2, 2, cluster={"capacity": 80_000}, targets=NODE)
    assert not answer.holds
    assert advice(answer) == {"nodes": 6, "replicas": 2, "change": {"cluster.nodes": 6}}


@pytest.mark.parametrize(("system", "holds"), [("redis-sentinel", False), ("postgresql", True), ("aurora", True)])
def test_two_servers_fail_over_only_with_an_external_coordinator(system, holds):
    """Sentinels run beside the servers: 1 of 2 is no majority. Patroni's lock service and AWS run elsewhere."""
    assert ask(system, 1000, 0.9, 2, 2, targets=NODE).holds is holds


def test_a_third_member_of_etcd_makes_one_dispensable():
    """A majority of 2 is 2, and so is that of 3."""
    answer = ask("etcd", 100, 0.5, 2, targets=NODE)
    assert not answer.holds
    assert advice(answer) == {"nodes": 3, "replicas": 3, "change": {"cluster.nodes": 3}}


@pytest.mark.parametrize(("nodes", "down", "holds"), [(3, 2, False), (4, 2, False), (5, 2, True), (6, 3, False)])
def test_members_of_etcd_that_may_be_down_at_once(nodes, down, holds):
    """The FAQ of etcd: 3 and 4 members tolerate one, 5 and 6 tolerate two."""
    answer = ask("etcd", 100, 0.5, nodes)
    names = answer.model.design.topology.nodes
    assert (answer.model.under(100, tuple(names[:down])).without_quorum == 0) is holds


def test_a_third_replica_needs_no_more_nodes():
    """A majority of 2 replicas is 2, and so is that of 3, which fit on the 3 nodes that are there."""
    answer = ask("cassandra", 1000, 0.5, 3, placement={"replicas": 2}, targets=NODE)
    assert not answer.holds
    assert advice(answer) == {"nodes": 3, "replicas": 3, "change": {"placement.replicas": 3}}


# --- what more nodes are good for


def test_every_member_of_etcd_does_every_write():
    """2,700 writes per second on each member, which does 2,000: however many there are."""
    answer = ask("etcd", 3000, 0.1, 3, 3, cluster={"capacity": 2000})
    assert busiest(answer) >= 1.35
    assert advice(answer) == {"nodes": None, "replicas": None, "change": {}}


@pytest.mark.parametrize("system", ["aurora", "postgresql", "mysql", "redis-sentinel"])
def test_a_single_primary_does_every_write(system):
    """12,000 writes per second on a server that does 10,000."""
    answer = ask(system, 15_000, 0.2, 2, 2)
    assert busiest(answer) >= 1.2
    assert advice(answer) == {"nodes": None, "replicas": None, "change": {}}


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("system", ["redis", "mongodb", "sharded-sql", "cockroachdb", "cassandra", "scylladb"])
def test_stores_with_shards_spread_the_same_writes(system):
    """12,000 writes and 3,000 reads per second are not too much for several primaries."""
    answer = ask(system, 15_000, 0.2, 3 if system != "redis" else 2, 3 if system != "redis" else 2)
    assert not answer.holds
    assert answer._decision.advised_design is not None


def test_readers_of_aurora_share_the_reads():
    """The writer does 1,000 writes; each of n readers those and 29,400 / n reads, so that four readers are needed.

    1,000 + 29,400 / 4 = 8,350 of 10,000, and with three 10,800. With the writer there are five.
    """
    three = plan("aurora", 30_400, 29_400 / 30_400, 3, 3)
    answer = three.evaluate()
    assert not answer.holds
    assert advised_change(answer) == {"cluster.nodes": 5}
    assert busiest(three.replace(**advised_change(answer)).evaluate()) == pytest.approx(0.835, rel=0.01)


def test_aurora_has_no_more_than_fifteen_readers():
    """15 x 10,000 = 150,000 of 250,000 reads per second."""
    assert ask("aurora", 250_000, 0.999, 2, 2)._decision.advised_design is None


def test_losing_the_only_node_of_a_zone_overloads_the_remaining_replicas():
    """Four nodes in zones of 2, 1, 1: each lone node has a replica of every key.

    If one fails, both replicas that are left respond to each read at quorum, and the other lone node has one of each:
    all 9,000 reads per second, 90% of what it does.
    """
    answer = ask("cassandra", 9000, 1.0, 4, 3, targets={"utilisation": "80 %", **NODE})
    assert busiest(answer, "a node lost") == pytest.approx(0.9, rel=0.01)
    assert not answer.holds


def test_five_nodes_in_uneven_zones_are_enough():
    """Zones of 2, 2, 1: the partner of a lost node does 9,000 x 2 / 3 reads more than half of its zone's 6,000.

    With its partner lost, a node has its zone's replica of every key. The lone node responds to two of three reads, as
    it did before, and to those of the lost node's keys always: 9,000 x (1 / 2 + 2 / 3 / 2) = 7,500.
    """
    answer = ask("cassandra", 9000, 1.0, 5, 3, targets={"utilisation": "80 %", **NODE})
    assert busiest(answer, "a node lost") == pytest.approx(0.75, rel=0.01)
    assert answer.holds
    assert advice(answer) == {"nodes": 5, "replicas": 3, "change": {}}


# --- what limits a node or a partition


def test_redis_keeps_its_data_in_memory():
    """100 million keys of 1,220 B, twice, on 6 nodes: 40.7 GB each. An r6id.large has 16 GiB, and an SSD of 118 GB."""
    cluster = {"machine": "r6id.large", "capacity": 80_000}
    workload = {"objects": 100_000_000, "object_bytes": "1 kB"}
    answer = ask("redis", 10_000, 0.8, 6, 3, cluster=cluster, workload=workload, targets={"disk": "80 %"})
    assert answer.model.disk_use == pytest.approx(122e9 * 2 / 6 / (16 * 2**30), rel=0.05)
    assert not answer.holds


def test_cassandra_keeps_the_same_data_on_its_disk():
    """The same machines and bytes for each node, 33.3 GB, are 28% of the SSD if the tokens are even."""
    cluster = {"machine": "r6id.large", "capacity": 80_000}
    workload = {"objects": 100_000_000, "object_bytes": "1 kB"}
    tables = {"placement": {"replicas": 2, "replication_factor": 2}, "targets": {"disk": "80 %"}}
    answer = ask("cassandra", 10_000, 0.8, 6, 3, cluster=cluster, workload=workload, **tables)
    assert answer.model.disk_use == pytest.approx(0.28, abs=0.03)
    assert answer.holds


def test_a_process_of_redis_does_about_two_hundred_thousand_requests():
    """60,000 GETs per second on 3 primaries are 20,000 each; 160,000 to 220,000 are published without pipelining."""
    answer = ask("redis", 60_000, 1.0, 6, 3, cluster={"machine": "r6id.large", "capacity": None})
    assert 20 / 220 <= busiest(answer) <= 20 / 160
    assert answer.holds


def test_more_cores_do_not_speed_up_redis_but_memcached():
    """Commands run on one thread of Redis and on all of memcached: 32 vCPU instead of 2 are worth 1 or 16 times."""
    large, small = ({"machine": f"r6id.{size}", "capacity": None} for size in ("8xlarge", "large"))
    speeds = {
        system: [ask(system, 1000, 1.0, 6, 3, cluster=each).model.design.capacity for each in (large, small)]
        for system in ("redis", "memcached")
    }
    assert speeds["redis"][0] == speeds["redis"][1]
    assert speeds["memcached"][0] == 16 * speeds["memcached"][1]


@pytest.mark.parametrize(
    ("rate", "read_fraction", "size", "used"),
    [
        (250, 0.0, "10 kB", 250 * 10 / 1000),  # 10,000 bytes are 10 write units of 1,024, rounded up
        (250, 0.0, "1.5 kB", 250 * 2 / 1000),
        (900, 0.5, "1 kB", 450 / 1000),  # and 225 of 3,000 read units, which have a limit of their own
        (6000, 1.0, "4 kB", 6000 * 0.5 / 3000),  # half a unit for a read that may be stale
        (1000, 1.0, "10 kB", 1000 * 3 * 0.5 / 3000),  # 3 units of 4,096 bytes
    ],
)
def test_a_partition_of_dynamodb_is_limited_by_units(rate, read_fraction, size, used):
    """1,000 write units of 1 KiB and 3,000 read units of 4 KiB per second, each item rounded up."""
    answer = ask("dynamodb", rate, read_fraction, 3, 3, cluster={"capacity": None}, workload={"object_bytes": size})
    assert busiest(answer) == pytest.approx(used, rel=1e-6)
    assert answer.holds is (used <= 1)


def test_a_table_of_dynamodb_has_no_nodes():
    """450 of the 1,000 write units of a partition: nothing more need be known."""
    answer = ask("dynamodb", 900, 0.5, None, cluster={"capacity": None}, workload={"object_bytes": "1 kB"})
    assert answer.holds
    assert busiest(answer) == pytest.approx(0.45)


def test_units_of_dynamodb_are_paid_for_by_the_hour():
    """900 write units x 0.00065 USD x 8,760 hours = 5,125 USD a year, and 3 USD for 1 GB."""
    workload = {"object_bytes": "1 kB"}
    answer = ask("dynamodb", 900, 0.0, 3, 3, cluster={"capacity": None}, workload=workload, targets={"cost": 3000})
    assert answer.model.cost == pytest.approx(900 * 0.00065 * 8760 + 1e9 * 0.25e-9 * 12, rel=0.005)
    assert not answer.holds


def test_one_node_is_an_instance_of_spanner():
    """Its three replicas are the service's; 1,000 requests per second are far less than one node does."""
    answer = ask("spanner", 1000, 0.8, 1)
    assert answer.holds
    assert answer._decision.advised_design.nodes == 1


# --- who has not seen the last write


def test_staleness_includes_the_clients_of_all_regions():
    """50 ms after a write the far region has none from the two others, and they have none from it.

    (1 / 3 + 1 / 3 + 2 / 3) / 3 = 4 / 9 of the reads, if each region sends a third of reads and writes.
    """
    near_and_far = {
        "regions": ["us-east-1", "us-east-2", "ap-southeast-2"],
        "round_trips": [
            {"between": ["us-east-1", "us-east-2"], "seconds": "10 ms"},
            {"between": ["us-east-1", "ap-southeast-2"], "seconds": "200 ms"},
            {"between": ["us-east-2", "ap-southeast-2"], "seconds": "200 ms"},
        ],
    }
    answer = ask("cassandra", 3000, 0.5, 9, cluster=near_and_far, targets={"stale_reads": "40 %", "stale_after": 0.05})
    assert state(answer).stale_reads(0.05) == pytest.approx(4 / 9, rel=0.01)
    assert not answer.holds


@pytest.mark.parametrize("system", ["redis", "etcd", "spanner", "cockroachdb", "mongodb", "kafka"])
def test_reads_through_a_leader_are_never_stale(system):
    """Whoever responds to a read is the leader, or has asked it."""
    assert state(ask(system, 1000, 0.5, 6, 3)).stale_reads(0.0) == 0


def test_a_write_invalidates_the_cached_entry_by_default():
    """The next read then asks one of three replicas, two of which have not acknowledged the write."""
    tables = {
        "cluster": {"capacity": 300},
        "workload": {"objects": 100_000},
        "consistency": {"reads": "ONE", "writes": "ONE"},
        "latency": {"read": {"p50": "1 ms", "p99": "20 ms"}},
    }
    unsaid, said = (
        state(ask("cassandra", 100, 0.9, 6, 3, cache={"objects": 20_000, "ttl": "1 min", **writes}, **tables))
        for writes in ({}, {"writes": "cache-aside"})
    )
    assert unsaid.stale_reads(0.001) == said.stale_reads(0.001)
    assert 0.3 < unsaid.stale_reads(0.001) < 0.4


# --- growth


def test_growth_of_sixty_without_a_unit_is_rejected_as_ambiguous(tmp_path):
    """60% more after a year are 16,000 requests per second; a file that says 60 is asked which of both it means."""
    written = """
        system = "cassandra"
        workload = { rate = 10_000, objects = 1_000, growth = GROWTH }
        cluster = { nodes = 12, zones = 3, capacity = 15_000 }
        events = { "Next year" = { times = 1.0, in = "1 year" } }
    """
    file = tmp_path / "grows.toml"
    file.write_text(written.replace("GROWTH", "60"), encoding="utf-8")
    with pytest.raises(ValueError, match=r'workload.growth is 60 without a unit: write "60%"'):
        read_plan(file)
    file.write_text(written.replace("GROWTH", '"60 %"'), encoding="utf-8")
    grown = next(each for each in read_plan(file).evaluate()._decision.states if each.name == "Next year")
    assert grown.rate == pytest.approx(16_000)
