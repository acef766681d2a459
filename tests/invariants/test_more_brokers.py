"""Added brokers take their share, and a true list of a ring's nodes has that ring's handover."""

import math
import random

import numpy as np
import pytest

from scalemodel.cluster.placing import partitioned
from scalemodel.cluster.striped import reassigned
from scalemodel.placement import CassandraRing
from scalemodel.plan import Model, Plan
from scalemodel.topology import Topology


def observed_log(brokers, partitions, topics=1, ingest=180e6, system="kafka", replicas=3, zones=3, **reading):
    """With two groups, the mean broker sends four times its share of the ingest."""
    return Plan.of(
        system=system,
        workload={"ingest": ingest, "object_bytes": "1 kB", "groups": 2},
        cluster={"nodes": brokers, "zones": zones, "machine": "m5.xlarge"},
        placement={"partitions": partitions, "replicas": replicas} | ({"topics": topics} if system == "kafka" else {}),
        observed={"rate": ingest / 1000, "nodes": brokers, "replicas": replicas, "machine": "m5.xlarge"}
        | (reading or {"network": 4 * ingest / brokers}),
    )


def use(plan, lost=None, resource="network out"):
    return Model(plan.design, plan.workload).under(plan.workload.load.mean(), lost).resources[resource]


@pytest.mark.slow(after=4)
@pytest.mark.weekly(unless=["0", "1", "2", "3", "10"])
@pytest.mark.parametrize("seed", range(30))
def test_added_brokers_give_between_a_perfect_rebalance_and_no_change(seed):
    rng = random.Random(seed)
    brokers = rng.choice([3, 6, 9, 12])
    partitions = rng.choice([6, 12, 25, 36, 50, 72, 200])
    plan = observed_log(brokers, partitions, rng.choice([1, 1, 5]), 60e6, cpu=0.4, network=240e6 / brokers)
    for more in (brokers + 3, brokers + 6, brokers + 12):
        larger = plan.replace(nodes=more)
        assert use(larger) / use(plan) == pytest.approx(
            math.ceil(partitions / more) / math.ceil(partitions / brokers), rel=0.01
        )
        for resource in ("network out", "CPU"):
            for lost in (None, "node", "zone"):
                assert use(larger, None, resource) <= 1.001 * use(larger, lost, resource)
                assert use(larger, lost, resource) <= 1.001 * use(plan, lost, resource), (
                    brokers,
                    partitions,
                    more,
                    lost,
                    resource,
                )


@pytest.mark.parametrize("system", ["kafka", "redpanda"])
def test_a_thirteenth_broker_leaves_three_leaders_on_the_busiest(system):
    plan = observed_log(12, 36, system=system)
    assert use(plan.replace(nodes=13)) == pytest.approx(use(plan), rel=0.001)


def test_unequal_zones_that_were_observed_may_have_been_even():
    plan = observed_log(4, 72)
    assert use(plan.replace(nodes=6)) == pytest.approx(use(plan) * 4 / 6, rel=0.01)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["0", "6"])
@pytest.mark.parametrize("seed", range(40))
def test_one_more_broker_takes_its_share(seed):
    """A zone failure is left out, because a larger zone hands over more leaders."""
    rng = random.Random(seed)
    brokers = rng.randint(3, 13)
    keys = rng.choice([6, 12, 25, 36, 50, 72, 200]), rng.choice([1, 5]), 60e6
    plan = observed_log(brokers, *keys, replicas=rng.choice([2, 3]), cpu=0.4, network=240e6 / brokers)
    plans = [plan.replace(nodes=brokers + added) for added in range(5)]
    for resource in ("network out", "CPU"):
        for lost in (None, "node"):
            uses = np.array([use(larger, lost, resource) for larger in plans])
            assert (uses[1:] <= 1.001 * uses[:-1]).all(), (resource, lost, uses)
    most_leaders = np.ceil(keys[0] / np.arange(brokers, brokers + 5))
    assert [use(larger) / use(plan) for larger in plans] == pytest.approx(most_leaders / most_leaders[0], rel=0.01)


def test_two_more_brokers_help_three_zones():
    plan = observed_log(3, 120)
    assert use(plan.replace(nodes=5)) == pytest.approx(use(plan) * 3 / 5, rel=0.01)


@pytest.mark.parametrize(("racks", "replicas"), [(2, 3), (3, 2), (4, 3), (5, 2), (6, 3)])
def test_one_more_broker_gives_no_broker_more_replicas(racks, replicas):
    sizes = [tuple(np.bincount(np.arange(brokers) % racks).tolist()) for brokers in range(max(racks, 3), 3 * racks + 2)]
    layouts = [reassigned((size,), (replicas,), 12, 1, 3).members for size in sizes]
    most_replicas = [np.bincount(members.ravel()).max() for members in layouts]
    assert most_replicas == sorted(most_replicas, reverse=True)
    for size, members in zip(sizes, layouts, strict=True):
        assert {len(set(row)) for row in np.repeat(np.arange(racks), size)[members]} == {min(racks, replicas)}


def test_three_more_brokers_help_six_racks():
    plan = observed_log(6, 180, zones=6)
    for resource in ("network out", "network in"):
        assert use(plan.replace(nodes=9), None, resource) / use(plan, None, resource) == pytest.approx(6 / 9, rel=0.05)


@pytest.mark.parametrize(("brokers", "partitions"), [(5, 72), (8, 200), (11, 200)])
def test_the_broker_that_makes_three_racks_equal_helps_two_replicas_in_a_failure(brokers, partitions):
    plan = observed_log(brokers, partitions, 5, 60e6, replicas=2)
    for lost in ("node", "zone"):
        assert use(plan.replace(nodes=brokers + 1), lost) <= 1.001 * use(plan, lost)


@pytest.mark.parametrize("zones", [(5, 4, 4), (3, 2, 2), (7, 6), (4, 4, 3, 3)])
def test_whole_partitions_have_even_leaders_in_unequal_zones(zones):
    for partitions in range(1, 80):
        leaders = partitioned((zones,), (3,), partitions)[0].members[:, 0]
        assert np.bincount(leaders).max() == math.ceil(partitions / sum(zones)), partitions


@pytest.mark.parametrize(("brokers", "fewer"), [(18, 12), (9, 6), (12, 9)])
def test_removed_brokers_never_improve_the_balance(brokers, fewer):
    plan = observed_log(brokers, 72)
    assert 0.999 <= use(plan.replace(nodes=fewer)) / use(plan) * fewer / brokers <= 3


def test_half_as_many_brokers_again_take_a_third_of_the_load():
    plan = observed_log(12, 72)
    assert (use(plan), use(plan.replace(nodes=18))) == pytest.approx((0.384, 0.256), rel=0.01)


@pytest.mark.parametrize(("brokers", "more"), [(6, 12), (12, 18)])
def test_added_brokers_share_a_zone_failure_as_unevenly_as_the_observed_ones(brokers, more):
    """With even shares, the loss of one of three zones would add half of the load."""
    plan = observed_log(brokers, 72)
    assert use(plan, "zone") > 1.55 * use(plan)
    assert use(plan.replace(nodes=more), "zone") == pytest.approx(use(plan, "zone") * brokers / more, rel=0.01)


@pytest.mark.parametrize(("keys", "right"), [((9, 720), 0.65), ((24, 600, 100, 480e6), 0.68)])
def test_a_lost_broker_hands_its_partitions_to_many_others(keys, right):
    """The right figures are the medians of even leaders with random successors."""
    assert use(observed_log(*keys), "node") == pytest.approx(right, rel=0.06)


def test_one_broker_matters_less_in_a_larger_cluster():
    ratios = [use(plan, "node") / use(plan) for plan in (observed_log(brokers, 1440) for brokers in (3, 9, 36))]
    assert ratios == sorted(ratios, reverse=True)
    assert 1 + 1 / 24 <= ratios[-1] < 1.3


@pytest.mark.slow
@pytest.mark.weekly(unless=["6-256-random"])
@pytest.mark.parametrize(("tokens", "allocation"), [(16, "replicas"), (256, "random")])
@pytest.mark.parametrize("nodes", [6, 12, 30])
def test_a_list_of_nodes_has_the_handover_of_its_ring(tmp_path, nodes, tokens, allocation):
    """The other two replicas of a key each serve all of its quorum reads, instead of two thirds."""
    topology = Topology.grid(nodes, zones=list("abc"))
    ring = CassandraRing(topology, num_tokens=tokens, allocation=allocation, spread="zone", seed=nodes)
    holds_key = (ring.replicas(np.arange(100_000), 3, "zone")[:, :, None] == np.arange(nodes)).any(axis=1) * 1.0
    shared = holds_key.T @ holds_key / len(holds_key)
    owned = shared.diagonal().copy()
    np.fill_diagonal(shared, 0)
    lines = ["Datacenter: dc1", "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
    for node, rack in enumerate(topology.places["zone"]):
        lines.append(
            f"UN  10.0.0.{node + 1}  1 GiB  {tokens}  {owned[node]:.1%}  {node:08}-0000-0000-0000-{0:012}  {rack}"
        )
    (tmp_path / "status.txt").write_text("\n".join(lines), encoding="utf-8")
    cluster = {"from": str(tmp_path / "status.txt"), "capacity": 5000}
    plan = Plan.of(system="cassandra", workload={"rate": 1000, "read_fraction": 1}, cluster=cluster)
    assert use(plan, "node", "CPU") / use(plan, None, "CPU") == pytest.approx(
        (owned + shared / 2).max() / owned.max(), rel=0.06
    )


@pytest.mark.parametrize(("brokers", "partitions"), [(6, 72), (8, 36)])
def test_the_loss_of_one_of_two_zones_never_decides_what_brokers_receive(brokers, partitions):
    """Half of the partitions then take no writes. What is left depends on the layout, and can rise with a broker."""
    plan = observed_log(brokers, partitions, zones=2)
    for resource in ("network in", "disk bandwidth"):
        plans = [plan.replace(nodes=brokers + added) for added in range(5)]
        uses = np.array([max(use(larger, lost, resource) for lost in (None, "zone")) for larger in plans])
        assert (uses[1:] <= 1.001 * uses[:-1]).all()
