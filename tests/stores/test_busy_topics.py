"""A log whose topics are not equally busy."""

import random
import tomllib

import numpy as np
import pytest

from scalemodel import Plan
from scalemodel._io.toml import context_lines
from scalemodel.cluster.busy_partitions import BusyPartitions, with_busy_partitions
from scalemodel.cluster.striped import reassigned, striped
from scalemodel.errors import InputError
from scalemodel.plan import Model


def log(hot_keys, brokers=6, partitions=120, **tables):
    return Plan.of(
        system="kafka",
        workload={"rate": 60_000, "object_bytes": 1000, "hot_keys": hot_keys},
        cluster={"nodes": brokers, "zones": 3} | ({} if "observed" in tables else {"capacity": 100_000}),
        placement={"partitions": partitions},
        **tables,
    )


@pytest.mark.parametrize("seed", range(20))
def test_busy_partitions_keep_the_counts_and_the_zones_of_a_layout(seed):
    choose = random.Random(seed).choice
    racks = choose([(5,), (2, 2), (2, 2, 2), (4, 3, 3), (2, 2, 2, 2)])
    partitions = choose([20, 61, 200])
    busy = [BusyPartitions(choose([1, 4, 9]), partitions, share) for share in (0.5, 0.1)]
    zone = np.repeat(np.arange(len(racks)), racks)
    before = reassigned((racks,), (choose([1, 2, 3]),), partitions, 1, None)
    after = with_busy_partitions(before, zone, busy, partitions)
    assert (zone[after.members] == zone[before.members]).all()
    assert (np.bincount(after.members.ravel()) == np.bincount(before.members.ravel())).all()
    assert np.diff(np.sort(after.members)).all()
    assert after.share.sum() == pytest.approx(1)
    assert np.isclose(after.share, 0.5 / busy[0].partitions).sum() >= busy[0].partitions
    led_share = np.bincount(after.members[:, 0], after.share).max()
    assert led_share <= 1 / len(zone) + 2 * after.share.max()


def test_no_added_broker_makes_a_log_with_a_busy_topic_busier():
    observed = {"rate": 60_000, "nodes": 4, "replicas": 3, "cpu": 0.5}
    plan = log({"orders: 4 of 120 partitions": 0.72}, 4, observed=observed)
    plans = [plan.replace(nodes=brokers) for brokers in range(4, 16)]
    uses = np.array([Model(plan.design, plan.workload).under(60_000).utilisation.median for plan in plans])
    assert (uses[1:] <= 1.001 * uses[:-1]).all()


def test_a_message_key_stays_a_key():
    design = log({"user-42": 0.2, "orders: 6 of 120 partitions": 0.54}).design
    assert dict(design.hot_keys) == pytest.approx({"user-42": 0.2})
    assert np.sort(design.tables.shards.share)[-7:] == pytest.approx([0.46 / 114, *[0.09] * 6])


@pytest.mark.parametrize(("partitions", "share"), [(60, 0.5), (120, 0.5), (239, 0.5), (240, 0.25)])
def test_a_busy_topic_gains_whole_partitions_in_proportion(partitions, share):
    plan = log({"orders: 1 of 120 partitions": 0.5}, partitions=partitions)
    assert plan.design.tables.shards.share.max() == pytest.approx(share)


@pytest.mark.parametrize(("share", "holds"), [(0.7, True), (0.8, False)])
def test_the_busiest_partition_counts_against_the_15_mb_per_second_of_express(share, holds):
    plan = Plan.of(
        system="msk",
        workload={"rate": 20_000, "object_bytes": 1000, "hot_keys": {"orders: 1 of 60 partitions": share}},
        cluster={"nodes": 6, "zones": 3, "machine": "express.m7g.4xlarge"},
        placement={"partitions": 60},
    )
    assert plan.evaluate().holds == holds


@pytest.mark.slow
def test_more_partitions_are_advised_for_a_topic_that_no_broker_can_lead():
    option = log({"orders: 1 of 120 partitions": 0.8}, targets={"utilisation": 0.7}).evaluate().recommended
    assert option.change["placement.partitions"] >= 240
    assert "busiest topics" in "".join(option.tradeoffs)


@pytest.mark.parametrize(
    "hot_keys", [{"a: 120 of 120 partitions": 0.5}, {"a: 1 of 120 partitions": 0.5, "b: 1 of 120 partitions": 0.5}]
)
def test_the_named_topics_must_leave_something_for_the_others(hot_keys):
    with pytest.raises(InputError, match="hot_keys"):
        log(hot_keys)


@pytest.mark.parametrize("brokers", [6, 9, 12])
@pytest.mark.parametrize("topics", [1, 3, 7, 11])
def test_the_busy_partitions_of_a_failed_zone_go_to_different_brokers(brokers, topics):
    zone = np.arange(brokers) // (brokers // 3)
    layout = striped(((brokers // 3,) * 3,), (3,), 120, topics)
    shards = with_busy_partitions(layout, zone, [BusyPartitions(brokers, 120, 0.6)], 120)
    leaders, successors, _ = shards.members[shards.share > 0.01].T
    assert len(set(leaders)) == len(set(zip(zone[leaders], successors, strict=True))) == brokers


@pytest.mark.parametrize(("partitions", "share"), [(119, 0.3), (61, 0.3), (60, 0.6)])
def test_a_busy_topic_loses_only_whole_partitions(partitions, share):
    plan = log({"orders: 2 of 120 partitions": 0.6}, partitions=partitions)
    assert plan.design.tables.shards.share.max() == pytest.approx(share)


def test_a_topic_is_never_taken_for_one_key():
    with pytest.raises(InputError, match=r"needs placement\.partitions"):
        log({"orders: 4 of 120 partitions": 0.72}).replace(**{"placement.partitions": None})


def test_message_keys_share_a_leader_where_partitions_do_not():
    """Six hashed keys reach six different brokers with a chance of 6! / 6^6 = 1.5%."""
    plans = log(dict.fromkeys("abcdef", 0.12)), log({"orders: 6 of 120 partitions": 0.72})
    of_keys, of_topic = (Model(plan.design, plan.workload).under(60_000).utilisation.median for plan in plans)
    assert of_keys > 1.2 * of_topic


@pytest.mark.parametrize("name", ["orders: 6 of 120 partitions", "tenant:1", "user-42"])
def test_a_suggested_line_with_a_hot_key_is_valid_toml(name):
    line = context_lines({f"workload.hot_keys.{name}": "54%"}).strip("`")
    assert tomllib.loads(line) == {"workload": {"hot_keys": {name: "54%"}}}


def test_the_advice_adds_one_broker_per_zone():
    assert log({}, targets={"utilisation": 0.395}).evaluate().recommended.change == {"cluster.nodes": 9}


@pytest.mark.parametrize(
    "name", ["orders: 60 of 1,200 partitions", "orders:60 of 1_200 Partitions", "orders : 60  OF 1 200 partitions "]
)
def test_a_busy_topic_can_have_separators_spaces_and_capitals(name):
    design = log({name: 0.54}, partitions=1200).design
    assert not design.hot_keys
    assert design.tables.shards.share.max() == pytest.approx(0.54 / 60)


def test_a_zone_failure_loads_an_observed_log_at_least_as_in_its_best_placement():
    """Six brokers may have led a sixth each, and one of the four that remain must lead a quarter."""
    observed = {"rate": 60_000, "nodes": 6, "replicas": 3, "cpu": 0.25}
    plan = log({"orders: 1 of 120 partitions": 0.09}, observed=observed)
    model = Model(plan.design, plan.workload)
    uses = [model.under(plan.workload.load.mean(), lost).utilisation.median for lost in (None, "zone")]
    assert uses == pytest.approx([0.25, 0.32], abs=0.005)
