"""Kafka's placer, fetches, segments and stalls, against its source code and measurements of real brokers."""

import math
import random

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from wording import says, starts_with

from scalemodel.cluster.striped import skips_leaders, striped
from scalemodel.plan import Plan
from scalemodel.stores.kafka import SEGMENTS
from scalemodel.units import GiB, MiB, days, ms

REGIONS = ["a", "b", "c", "d", "e"]
WRITE_AT_ACKS_1 = {"p50": "1.4 ms", "p99": "8 ms"}


def brokers(nodes=9, system="kafka", partitions=36, **keys):
    """100 MB/s for four consumer groups. A broker sends 6 times what it leads, and can send 100 MB/s."""
    plan = Plan.of(
        system=system,
        workload={"ingest": "100 MB/s", "object_bytes": "1 kB", "groups": 4, "retention": "1 day"},
        cluster={"nodes": nodes, "zones": 3, "network": "125 MB/s", "capacity": 1e6},
        placement={"partitions": partitions} if partitions else {},
        targets={"utilisation": "70%"},
    )
    return plan.replace(**keys)


def in_a_system(rate, tables=None, **queue):
    service = {"nodes": 3, "capacity": 1e9, "latency": 1e-6}
    return Plan.of(
        requests={"publish": {"rate": rate, "service": "app", "calls": ["log"]}},
        services={"app": service, "worker": service},
        queues={"log": {"system": "kafka", "consumer": "worker"} | queue},
        **(tables or {}),
    )


def at_mean_load(plan):
    return plan._model.model.under(plan.workload.load.mean())


def text_of(answer):
    return " ".join(str(answer).split())


# ---- placement


@pytest.mark.parametrize(
    ("racks", "partitions", "leaders"),
    [
        ((2, 2, 2), 36, 6),
        ((4, 4, 4), 48, 4),
        ((2, 2, 1), 30, 10),
        ((3, 3, 3), 36, 9),
        ((3, 3, 3), 900, 123),
        ((6, 6, 6), 72, 9),
    ],
)
def test_the_busiest_broker_leads_what_kafkas_placer_gives_it(racks, partitions, leaders):
    """The medians of 201 topics from StripedReplicaPlacer of Kafka 3.9."""
    members = brokers(sum(racks), partitions=partitions).design.tables.shards.members
    assert np.bincount(members[:, 0]).max() == pytest.approx(leaders, rel=0.03)


def test_a_partition_spans_as_many_racks_as_it_can():
    draw = random.Random(0)
    for _ in range(40):
        racks = tuple(draw.randint(1, 4) for _ in range(draw.randint(1, 5)))
        replicas = draw.randint(1, min(sum(racks), 6))
        members = striped((racks,), (replicas,), draw.randint(1, 40)).members
        rack_of = np.repeat(np.arange(len(racks)), racks)
        assert {len(set(row)) for row in members.tolist()} == {replicas}
        assert {len(set(row)) for row in rack_of[members].tolist()} == {min(replicas, len(racks))}


@pytest.mark.parametrize(("racks", "replicas"), [(1, 3), (2, 3), (3, 1), (3, 2), (3, 3), (4, 3)])
def test_a_search_knows_the_sizes_with_uneven_leaders(racks, replicas):
    for size in range(3, 7):
        members = striped(((size,) * racks,), (replicas,), size * racks).members
        assert (np.bincount(members[:, 0]).max() > 1) == skips_leaders(size * racks, racks, replicas)


@pytest.mark.parametrize("system", ["kafka", "msk", "redpanda"])
def test_the_only_broker_of_a_zone_holds_every_partition(system):
    model = brokers(5, system, 30)._model.model
    assert model.design.tables.held.max() == pytest.approx(1)
    assert model.under(1, "zone").without_quorum == 0


@pytest.mark.parametrize("partitions", [None, 30])
def test_the_only_broker_of_a_zone_leads_a_third(partitions):
    assert at_mean_load(brokers(5, partitions=partitions)).resources["network out"] == pytest.approx(6 / 3, rel=0.03)


@pytest.mark.slow
def test_uneven_leaders_fail_a_plan_and_are_named():
    evaluation = brokers().evaluate()
    assert evaluation._decision.failure.value == pytest.approx(6 * 9 / 36, rel=1e-4)
    assert says(
        text_of(evaluation), snapshot("one broker leads {} of the partitions. Reassigning the leaders evenly"), "25%"
    )
    assert evaluation.recommended.change == {"cluster.nodes": 12}
    assert "Reassigning" not in text_of(brokers(6).evaluate())
    assert brokers(system="redpanda").evaluate().holds


def test_a_queue_leads_as_unevenly_as_a_cluster():
    keys = {"nodes": 9, "zones": 3, "partitions": 36, "groups": 4, "bandwidth": "100 MB/s"}
    assert in_a_system(100_000, **keys).evaluate()._decision.failure.value == pytest.approx(1.5)


def test_an_observed_network_outranks_the_placer():
    """The observed imbalance stays at other sizes, so 12 brokers carry three quarters of what 9 do."""
    observed = {"rate": 100_000, "nodes": 9, "network": "80 MB/s"}
    plan = Plan.of(
        **{key: brokers().value(key) for key in ("system", "workload", "cluster", "placement")}, observed=observed
    )
    uses = [at_mean_load(plan.replace(nodes=nodes)).resources["network out"] for nodes in (9, 12)]
    assert uses == pytest.approx([80 / 125, 60 / 125], rel=1e-4)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("ingest", [45, 60, 100, 130, 170, 200, 260, 330])
def test_the_search_finds_the_fewest_brokers(ingest):
    model = brokers(3, partitions=72, ingest=f"{ingest} MB/s")._model
    uses = {size: model.with_nodes(size).state(model.demand.at_peak).utilisation.median for size in range(3, 40, 3)}
    assert model.fewest_nodes() == min(size for size, use in uses.items() if use <= 0.7)


# ---- fetches


def stretched(rate, trip=40 * ms, replicas=3, system="kafka", acks="all", **tables):
    regions = REGIONS[:replicas]
    trips = [{"between": [a, b], "seconds": trip} for a in regions for b in regions if a < b]
    return Plan.of(
        system=system,
        workload={"rate": rate},
        cluster={"nodes": replicas, "zones": 1, "regions": regions, "capacity": 1e5, "round_trips": trips},
        placement={"replicas": replicas},
        consistency={"writes": acks},
        **(tables or {"latency": {"write": WRITE_AT_ACKS_1}}),
    )


@pytest.mark.parametrize(("acks", "rate", "p50", "p99"), [(1, 60, 1.4, 8), ("all", 3, 46, 65), ("all", 120, 76, 100)])
def test_writes_over_distance_take_as_long_as_on_real_brokers(acks, rate, p50, p99):
    writes = at_mean_load(stretched(rate, acks=acks)).writes
    assert writes.quantile(0.5) == pytest.approx(p50 * ms, rel=0.05)
    assert 1 / 1.3 < writes.quantile(0.99) / (p99 * ms) < 1.3


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["1e-06-3", "0.1-2"])
@pytest.mark.parametrize(("trip", "replicas"), [(1e-6, 3), (0.02, 3), (0.1, 2), (0.002, 3), (0.04, 5)])
def test_busy_writes_agree_with_a_simulation_of_the_fetches(trip, replicas):
    plan = stretched(2000, trip, replicas)
    draws = np.random.default_rng(0).random((2, replicas, 100_000))
    responses = plan.design.latency.write.quantile(draws[0])
    fetch_ends = np.cumsum(trip + plan.design.latency.write.quantile(np.random.default_rng(1).random(300_000)))
    arrivals = draws[1, 1:] * fetch_ends[-1]
    waits = fetch_ends[np.searchsorted(fetch_ends, arrivals)] - arrivals
    seconds = responses[0] + (waits + trip + responses[1:]).max(axis=0)
    writes = at_mean_load(plan).writes
    for share in (0.1, 0.5, 0.99):
        assert writes.quantile(share) == pytest.approx(np.quantile(seconds, share), rel=0.03)


def test_redpanda_waits_one_round_trip():
    assert at_mean_load(stretched(120, system="redpanda")).writes.quantile(0.99) < 50 * ms


@pytest.mark.slow
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize("p99", [60 * ms, 82 * ms, 100 * ms])
def test_an_observed_p99_holds_also_below_two_round_trips(p99):
    plan = stretched(
        120, observed={"rate": 120, "nodes": 3, "replicas": 3, "consistency": {"writes": "all"}, "write_p99": p99}
    )
    assert at_mean_load(plan).writes.quantile(0.99) == pytest.approx(p99, rel=0.01)


@pytest.mark.slow
def test_an_observed_p99_that_all_regions_can_have_is_that_of_the_slowest():
    observed = {"rate": 120, "nodes": 3, "replicas": 3, "consistency": {"writes": "all"}, "write_p99": 300 * ms}
    plan = stretched(120, observed=observed)
    assert at_mean_load(plan).writes.quantile(0.99) == pytest.approx((300 - 40) * ms, rel=0.01)  # beside the leaders
    assert plan.replace(**{"targets.write_p99": 303 * ms}).evaluate().holds
    assert not plan.replace(**{"targets.write_p99": 297 * ms}).evaluate().holds


@pytest.mark.parametrize(("system", "trips"), [("kafka", 1 + math.sqrt(0.5)), ("redpanda", 1)])
def test_a_stretched_queue_waits_for_its_slower_follower(system, trips):
    regions = REGIONS[:3]
    tables = {"regions": regions, "round_trips": [{"between": ["a", other], "seconds": 0.04} for other in "bc"]}
    plan = in_a_system(100, tables, system=system, nodes=3, partitions=3, span="stretched", latency=1e-6)
    assert plan.system.parts["log"].latency.quantile(0.5) == pytest.approx(0.04 * trips, rel=0.01)


# ---- segments


def short_log(system="kafka", **keys):
    """5 MB/s for 6 hours are 108 GB."""
    plan = Plan.of(
        system=system,
        workload={"ingest": "5 MB/s", "object_bytes": "1 kB", **(keys or {"retention": "6 h"})},
        cluster={"nodes": 3, "zones": 3, "disk": "250 GB", "capacity": 2e5},
    )
    return plan.replace(partitions=300)


@pytest.mark.parametrize(("system", "segment"), [("kafka", GiB), ("msk", GiB), ("redpanda", 128 * MiB)])
def test_each_partition_holds_a_segment_beyond_its_retention(system, segment):
    fill = (108e9 + 300 * segment) / 250e9
    assert short_log(system)._model.model.disk_use == pytest.approx(fill)
    keys = {"system": system, "nodes": 3, "partitions": 300, "disk": "250 GB", "retention": "6 h"}
    queue = in_a_system(5000, **keys).evaluate()
    assert queue._decision.planned.queue_disk("log", queue._decision.planned.demand.at_peak) == pytest.approx(fill)
    for evaluation in (short_log(system).evaluate(), queue):
        assert f"segments of {'1 GiB' if segment == GiB else '128 MiB'}" in text_of(evaluation)


def test_real_brokers_held_as_much():
    """100 kB/s for 20 s on 12 partitions with segments of 1 MiB reached 14.7 MB."""
    assert 2e6 + SEGMENTS._replace(size=MiB).expired_bytes(100e3, 12) == pytest.approx(14.7e6, rel=0.01)


def test_nothing_is_added_to_a_stated_or_an_observed_size():
    assert short_log(data="100 GB")._model.model.disk_use == pytest.approx(0.4)
    plan = Plan.of(
        system="kafka",
        workload={"rate": 5000},
        cluster=short_log().value("cluster"),
        placement={"partitions": 300},
        observed={"rate": 5000, "nodes": 3, "disk": "100 GB"},
    )
    assert plan._model.model.disk_use == pytest.approx(0.4)
    assert "segments" not in text_of(plan.evaluate())


@pytest.mark.parametrize("ingest", [1e3, 1e5, 2e6])
def test_the_disks_are_full_at_their_headroom(ingest):
    plan = short_log().replace(ingest=f"{ingest:.0f} B/s", partitions=100)
    model = plan._model
    factor = model.max_load(model.target("disk"), model.demand.at_peak)
    assert plan.replace(ingest=f"{ingest * factor:.0f} B/s")._model.model.disk_use == pytest.approx(0.8, rel=1e-3)


# ---- stalls, catching up, and the limit on partitions


def test_a_dead_follower_stalls_writes():
    assert list(brokers().failover().to_frame()["stalled_writes_percent"]) == pytest.approx([100 / 3, 100])
    for plan in (brokers(system="redpanda"), brokers(**{"consistency.writes": 1})):
        assert "stalled_writes_percent" not in plan.failover().to_frame()


def test_the_crashes_of_followers_use_the_error_budget_but_not_their_restarts():
    """Of 24 stops per year, 3 are crashes."""
    shares = [
        brokers(system=system, availability="99.99%").failover().share_of_target for system in ("kafka", "redpanda")
    ]
    assert shares[0] == pytest.approx((24 + 2 * 3) / 24 * shares[1])
    assert shares[0] == pytest.approx((24 + 2 * 3) * 12 / (365.25 * 86_400 * 1e-4), rel=0.001)


def test_a_throttle_must_exceed_the_ingest_at_peak():
    answer = brokers(6, partitions=60, ingest="60 MB/s", retention="3 days", peak=2).moving_data(40e6)
    assert answer._analysis.failure.longest == math.inf
    assert "above 60 MB/s" in answer.decision


@pytest.mark.weekly
def test_a_broker_that_must_be_replaced_is_timed_as_a_replacement():
    """One new broker copies 1.2 TB at 100 MB/s, of which producers take 12 MB/s."""
    cluster = {"nodes": 5, "machine": "m5.2xlarge", "disk": "1.6 TB", "rebalance_bandwidth": "100 MB/s"}
    answer = Plan.of(system="kafka", workload={"ingest": "20 MB/s", "data": "2 TB"}, cluster=cluster).moving_data()
    assert starts_with(answer.decision, snapshot("Replace a failed node"))
    assert answer._analysis.failure.longest == pytest.approx(1.2e12 / 88e6)


def test_a_broker_catches_up_only_above_the_ingest_of_its_partitions():
    """The other broker of a zone takes half of the partitions: 30 MB/s for 3 days."""
    plan = brokers(6, partitions=60, ingest="60 MB/s", retention="3 days")
    answer = plan.moving_data()
    assert answer._analysis.failure.longest == math.inf
    assert answer.to_dict()["numbers"]["failure_seconds"] is None
    assert "above 30 MB/s" in answer.decision
    assert "falls behind" in answer.decision
    assert answer.plot() is not None
    assert plan.moving_data(40e6)._analysis.failure.longest == pytest.approx(
        (30e6 * 3 * days + 30 * GiB) / (40e6 - 30e6)
    )


@pytest.mark.parametrize(
    ("system", "machine", "limit"),
    [
        ("kafka", "m6i.large", 1000),
        ("kafka", "m6i.2xlarge", 2000),
        ("msk", "kafka.t3.small", 300),
        ("redpanda", "m6i.xlarge", 10_000),
    ],
)
@pytest.mark.parametrize("excess", [0, 3])
def test_a_cluster_warns_at_the_limit_on_partitions_of_a_queue(system, machine, limit, excess):
    cluster = {"nodes": 3, "zones": 3, "machine": machine}
    targets = {"utilisation": "70%"}
    plan = Plan.of(
        system=system, workload={"rate": 10}, cluster=cluster, placement={"partitions": limit + excess}, targets=targets
    )
    queue = in_a_system(10, {"targets": targets}, system=system, partitions=limit + excess, **cluster)
    assert queue.evaluate().holds == (not excess)
    assert plan.evaluate().holds
    assert ("partition replicas, but the vendor advises" in text_of(plan.evaluate())) == bool(excess)
    assert plan.replace(max_node_shards=limit).evaluate().holds == (not excess)


@pytest.mark.slow
@pytest.mark.parametrize("median", [0.8 * ms, 12 * ms])
def test_a_write_meets_the_pause_of_each_replica_once(median):
    draws = np.random.default_rng(0)
    count = 50_000
    pauses = (draws.random(count) < 0.006) * draws.exponential(45 * median, count)
    samples = pd.Series(pd.to_timedelta(draws.lognormal(np.log(median), 0.45, count) + pauses, "s"))
    writes = at_mean_load(brokers(ingest="1 MB/s", **{"latency.write": samples})).writes
    p_paused = (samples.dt.total_seconds() > 25 * median).mean()
    assert writes.sf(25 * median) == pytest.approx(3 * p_paused, rel=0.15)
