"""Each store's own words and rules of replication, against arithmetic and sampled commits."""

import json

import numpy as np
import pytest
from scipy.stats import binom, norm

from scalemodel.cluster.traffic import crossed
from scalemodel.errors import InputError
from scalemodel.plan import Model, Plan
from scalemodel.plan.cluster_model.state.consistency import write_level_name
from scalemodel.plan.cluster_model.state.guarantees import tolerated_failures
from scalemodel.units import years

DOWN = 1 - 0.995 * 0.9999
"""By default, a replica is down if its node or its zone is."""


def store(system, nodes=3, **keys):
    cluster = {"nodes": nodes, "zones": min(nodes, 3), "capacity": 100_000}
    plan = Plan.of(system=system, workload={"rate": 10, "read_fraction": 0.5}, cluster=cluster)
    return plan.replace(**keys)


def down(plan):
    return 1 - plan.evaluate().availability


def with_failovers(quorum_loss, seconds):
    return pytest.approx(1 - (1 - quorum_loss) * (1 - 24 * seconds / years), rel=1e-6)


@pytest.mark.parametrize(
    ("system", "word", "level"),
    [
        *(("kafka", word, "IN_SYNC") for word in ("all", "ALL", -1, "acks=all", "in-sync")),
        ("kafka", 1, 1),
        ("kafka", "acks=1", 1),
        ("redpanda", "acks=1", 1),
        ("msk", "all", "IN_SYNC"),
        ("redpanda", "all", "QUORUM"),
        ("cassandra", "all", "ALL"),
        ("cassandra", "majority", "QUORUM"),
        ("mongodb", "Majority", "QUORUM"),
        ("postgresql", "synchronous", 2),
        ("postgresql", "async", 1),
        ("MariaDB", "semi-sync", "IN_SYNC"),
        ("rds", "sync", "IN_SYNC"),
    ],
)
def test_a_word_has_the_meaning_that_its_store_gives_it(system, word, level):
    assert store(system, **{"consistency.writes": word}).design.consistency.writes == level


def test_one_word_for_both_sides_leaves_the_reads_on_the_primary():
    assert store("mongodb", consistency="majority").design == store("mongodb").design
    explored = store("kafka", **{"explore.consistency": ["all", 1]})
    assert explored.space == store("kafka", **{"explore.consistency": [[1, "IN_SYNC"], 1]}).space


def test_the_word_of_another_store_is_refused():
    with pytest.raises(InputError, match="synchronous"):
        store("cassandra", consistency="synchronous")


@pytest.mark.parametrize(
    ("system", "writes", "name"),
    [
        ("postgresql", 1, "asynchronous replication"),
        ("postgresql", 2, "1 synchronous standby"),
        ("rds", "IN_SYNC", "1 synchronous standby"),
        ("kafka", 1, "writes wait only for the leader"),
        ("mongodb", "majority", "writes wait for a majority"),
    ],
)
def test_a_level_is_named_as_its_users_know_it(system, writes, name):
    assert write_level_name(store(system, **{"consistency.writes": writes}).design) == name


@pytest.mark.parametrize(
    ("keys", "quorum_loss", "failover"),
    [
        ({"consistency.writes": "all"}, binom.sf(1, 3, DOWN), 12 * (24 + 2 * 3) / 24),  # followers crash, too
        ({"consistency.writes": 1}, binom.sf(1, 3, DOWN), 12),  # consumers see nothing below the minimum
        ({"consistency.writes": 1, "min_in_sync": 1}, DOWN**3, 12),
        ({"replicas": 1}, DOWN, 0),
        ({"replicas": 1, "min_in_sync": 2}, DOWN, 0),
        ({"replicas": 2}, DOWN**2, 12 * (24 + 3) / 24),
        ({"replicas": 2, "min_in_sync": 2}, binom.sf(0, 2, DOWN), 12 * (24 + 3) / 24),
    ],
)
def test_kafkas_minimum_in_sync(keys, quorum_loss, failover):
    assert down(store("kafka", 6, **keys)) == with_failovers(quorum_loss, failover)


def test_two_kafka_replicas_tolerate_a_zone_unless_the_plan_needs_both():
    plan = store("kafka", 6, replicas=2, tolerate="zone")
    assert plan.evaluate().holds
    assert "placement.min_in_sync" in str(plan.replace(min_in_sync=2).evaluate())


@pytest.mark.parametrize(("replicas", "minimum"), [(2, 1), (3, 2)])
def test_a_queue_has_the_same_default_minimum(replicas, minimum):
    plan = Plan.of(
        requests={"send": {"rate": 10, "service": "api"}},
        services={
            "api": {"nodes": 3, "capacity": 100, "latency": "5 ms", "calls": ["log"]},
            "worker": {"nodes": 3, "capacity": 100, "latency": "5 ms"},
        },
        queues={"log": {"system": "kafka", "nodes": 3, "partitions": 6, "replicas": replicas, "consumer": "worker"}},
    )
    assert plan.system.parts["log"].rules.queue.min_in_sync == minimum


@pytest.mark.parametrize(("reads_from", "replicas", "share"), [("primary", 3, 2 / 3), ("any", 3, 0), ("any", 2, 1 / 3)])
def test_consumers_fetch_from_a_follower_in_their_own_zone(reads_from, replicas, share):
    reads, writes = crossed(store("kafka", 6, reads_from=reads_from, replicas=replicas).design.tables)
    assert (reads.zones, writes.zones) == pytest.approx((share, 2 / 3 + replicas - 1))


@pytest.mark.parametrize(("nodes", "replicas"), [(5, 5), (6, 3), (7, 7)])
def test_mongodb_nodes_that_cannot_be_shards_of_three_are_one_replica_set(nodes, replicas):
    assert store("mongodb", nodes).design.replicas == replicas


@pytest.mark.parametrize(
    "keys",
    [
        {"cluster.regions": {"us-east-1": 2, "us-west-2": 2, "eu-west-1": 1}},
        {"cluster.regions": ["us-east-1", "us-west-2", "eu-west-1"]},
        {"cluster.regions": ["us-east-1", "us-west-2", "eu-west-1"], "cluster.nodes": 10, "replicas": 5},
    ],
)
def test_five_mongodb_members_in_three_regions_survive_one_of_them(keys):
    plan = store("mongodb", 5, zones=1, down={"node": 0, "zone": 0, "region": 0.01}, **keys)
    assert list(plan.design.held.values()) == [2, 2, 1]
    assert down(plan) == with_failovers(binom.sf(1, 3, 0.01), 12)


@pytest.mark.parametrize(
    ("keys", "members", "failover"),
    [({"standbys": 0}, 1, 0), ({}, 2, 90), ({"standbys": 0, "takeover": "35 s"}, 3, 35)],
    ids=["single-AZ", "Multi-AZ instance", "Multi-AZ cluster"],
)
def test_rds_does_not_fail_over_to_a_read_replica(keys, members, failover):
    plan = store("rds", 4, **keys)
    assert down(plan) == with_failovers(DOWN**members, failover)
    assert tolerated_failures(plan.design, "writes") == members - 1
    for failures in (1, 2):
        assert plan.replace(tolerate=["node"] * failures).evaluate().holds == (failures < members)


@pytest.mark.slow
def test_a_single_az_instance_with_a_read_replica_is_told_to_turn_on_multi_az(tmp_path):
    values = {"engine": "postgres", "instance_class": "db.r6g.xlarge", "allocated_storage": 500, "multi_az": False}
    resources = [
        {"address": f"aws_db_instance.{name}", "mode": "managed", "type": "aws_db_instance", "name": name}
        | {"values": values | {"identifier": name, "replicate_source_db": source}}
        for name, source in (("shop", None), ("reader", "shop"))
    ]
    file = tmp_path / "state.json"
    file.write_text(json.dumps({"format_version": "1.0", "values": {"root_module": {"resources": resources}}}), "utf-8")
    evaluation = Plan.of(
        workload={"rate": 100},
        cluster={"from": {"file": str(file), "resource": "aws_db_instance.shop"}, "zones": 2},
        targets={"availability": "99.95%", "tolerate": "zone"},
    ).evaluate()
    assert evaluation.availability == pytest.approx(1 - DOWN)
    assert evaluation.recommended.change == {"placement.standbys": 1, "cluster.nodes": 3}
    assert "set `multi_az = true`." in str(evaluation)


@pytest.mark.parametrize(
    ("system", "nodes", "writes", "standbys", "p50", "p99", "trip"),
    [
        ("postgresql", 3, 2, (1, 2), 0.5e-3, 5e-3, 0),
        ("postgresql", 3, 3, (2, 2), 0.5e-3, 5e-3, 0),
        ("mysql", 2, 2, (1, 1), 1e-3, 1.3e-3, 0),
        ("sharded-sql", 12, 2, (1, 2), 1e-3, 3e-3, 0),
        ("postgresql", 2, 2, (1, 1), 1e-3, 4e-3, 0.03),
        ("postgresql", 2, 2, (1, 1), 20e-3, 60e-3, 0.03),
        ("rds", 5, "IN_SYNC", (1, 1), 1e-3, 4e-3, 0),
    ],
)
def test_a_synchronous_standby_flushes_after_the_primary(system, nodes, writes, standbys, p50, p99, trip):
    plan = store(system, nodes, **{"consistency.writes": writes, "latency.write": {"p50": p50, "p99": p99}})
    if trip:
        trips = [{"between": ["a", "b"], "seconds": trip}]
        plan = plan.replace(zones=1, round_trips=trips, **{"cluster.regions": ["a", "b"]})
    needed, listed = standbys
    draws = np.random.default_rng(0).lognormal(0, np.log(p99 / p50) / norm.ppf(0.99), (400_000, 1 + listed))
    commits = p50 * draws[:, 0] + min(p50, 5e-3) * np.sort(draws[:, 1:])[:, needed - 1]
    loaded = Model(plan.design, plan.workload).under(10).loaded
    for region in range(2 if trip else 1):
        percentiles = loaded.writes_from(region).quantile([0.5, 0.99]) - trip * (1 + region)
        assert percentiles == pytest.approx(np.quantile(commits, [0.5, 0.99]), rel=0.02)


def test_the_headroom_of_synchronous_commits_ends_at_their_target():
    plan = store("postgresql", consistency="sync", rate=20_000, **{"targets.write_p99": "5 ms"})
    limit = 20_000 * (1 + plan.evaluate().headroom)
    assert Model(plan.design, plan.workload).under(limit).writes.quantile(0.99) == pytest.approx(5e-3, rel=0.02)
