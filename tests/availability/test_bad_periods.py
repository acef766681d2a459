"""Overdispersion of node failures, against sums over all states of the nodes and against drawn moments."""

import pickle

import numpy as np
import pytest
from reference.bad_periods import all_states, drawn_states

from scalemodel._base.bad_periods import down_counts
from scalemodel.availability import (
    Failures,
    Maintenance,
    key_downtimes,
    partition_unavailability,
    system_failures,
    unavailability,
)
from scalemodel.errors import InputError
from scalemodel.placement import HashRing, neighbours
from scalemodel.quorum import Node, choose, majority
from scalemodel.topology import Topology

USUAL = Failures(0.005, zone=1e-4, overdispersion=1)


def majority_down(topology, failures, **options):
    return unavailability(majority([Node(name) for name in topology]), topology, failures, **options)


@pytest.mark.parametrize(
    ("replicas", "zones", "independent", "right"),
    [
        (2, 1, 1.007400e-2, 1.004900e-2),
        (3, 1, 1.747425e-4, 2.484852e-4),
        (3, 2, 1.757325e-4, 2.004750e-4),
        (3, 3, 7.774948e-5, 7.774948e-5),
        (5, 3, 4.269595e-6, 5.006231e-6),
    ],
)
def test_majorities_with_the_default_failures(replicas, zones, independent, right):
    topology = Topology.grid(replicas, zones=list("abc"[:zones]))
    assert majority_down(topology, None).both == majority_down(topology, USUAL).both == pytest.approx(right, rel=1e-6)
    assert majority_down(topology, {"node": 0.005, "zone": 1e-4}).both == pytest.approx(independent, rel=1e-6)


def test_one_replica_in_each_zone_keeps_every_bit():
    topology = Topology.grid(3, zones=3)
    assert majority_down(topology, USUAL).both == majority_down(topology, USUAL.replace(overdispersion=0)).both


@pytest.mark.parametrize("c", [0, 1e-9, 0.3, 1, 20])
@pytest.mark.parametrize(("places", "is_shared"), [({}, True), ({"region": "xx"}, True), ({"region": "xy"}, False)])
def test_two_nodes_overlap_as_the_definition_says(c, places, is_shared):
    topology = Topology(["a", "b"], places={level: list(labels) for level, labels in places.items()})
    failures = Failures(0.001, overdispersion=c)
    assert unavailability(Node("a"), topology, failures).both == pytest.approx(0.001, rel=1e-12, abs=0)
    assert unavailability(Node("a") + Node("b"), topology, failures).both == pytest.approx(1e-6 * (1 + c * is_shared))


@pytest.mark.parametrize("seed", range(12))
def test_exact_results_are_the_sum_over_all_states(seed):
    rng = np.random.default_rng(seed)
    zones = rng.choice(list("xyz"), 6).tolist()
    a, b, c, d, e, f = nodes = [Node(name) for name in "abcdef"]
    reads, writes = [
        (choose(3, nodes), choose(4, nodes)),
        ((a + b) * (c + d + e) + f,) * 2,
        (a * b + b * c + d * e * f, choose(5, nodes)),
    ][seed % 3]
    p = rng.choice([1e-4, 0.02, 0.4], 6)
    overdispersion = rng.choice([0.5, 1, 4])
    failures = Failures(dict(zip("abcdef", p, strict=True)), zone=1e-3, beta=0.1, overdispersion=overdispersion)
    down, probability = all_states(zones, p - 0.1 * p.min(), overdispersion, zone=1e-3, common=0.1 * p.min())
    down[:, 0] |= seed > 5
    lost = ["a"] * (seed > 5)
    result = unavailability((reads, writes), Topology(list("abcdef"), places={"zone": zones}), failures, lost=lost)
    no_read, no_write = (~side.holds(dict(zip(nodes, ~down.T, strict=True))) for side in (reads, writes))
    expected = [probability[states].sum() for states in (no_read, no_write, no_read | no_write, no_read & no_write)]
    assert [result.read, result.write, result.both, result.either] == pytest.approx(expected, rel=1e-12, abs=0)


def test_the_sides_of_a_partition_between_racks_share_their_bad_periods():
    topology = Topology(list("abcd"), places={"zone": list("xxxy"), "rack": list("1123")})
    quorum = majority([Node(name) for name in "abcd"])
    down, probability = all_states(list("xxxy"), 0.1, 1)
    result = partition_unavailability(quorum, topology, 1.0, Failures(0.1, overdispersion=1), level="rack")
    assert result.any_replica[0] == pytest.approx(0.02)
    racks_up = (~down[:, :2]).any(axis=1).astype(int) + (~down[:, 2:]).sum(axis=1)
    assert result.diverge == pytest.approx(probability[racks_up > 1].sum(), rel=1e-12)
    connected = partition_unavailability(quorum, topology, 0.0, Failures(0.1, overdispersion=1), level="rack")
    assert connected.write[0] == pytest.approx(probability[down.sum(axis=1) > 1].sum(), rel=1e-12)


@pytest.mark.parametrize(
    ("replicas", "zones", "failures"),
    [
        (5, 1, USUAL),
        (5, 1, USUAL.replace(overdispersion=0)),
        (9, 3, USUAL.replace(beta=1e-5)),
        (21, 3, Failures(0.05, zone=1e-4, overdispersion=1, maintenance=Maintenance(600, 86400))),
    ],
)
def test_the_reported_sampling_error_covers_the_real_one(replicas, zones, failures):
    topology = Topology.grid(replicas, zones=list("abc"[:zones]))
    exact = majority_down(topology, failures).both
    samples = [majority_down(topology, failures, method="sampled", seed=seed) for seed in range(4)]
    errors = np.array([(sample.both / exact - 1) / sample.relative_error for sample in samples])
    assert 0.2 < np.sqrt(np.mean(errors**2)) < 2
    assert max(sample.relative_error for sample in samples) < 0.1


@pytest.mark.parametrize("zones", [15, 40])
def test_a_majority_is_exact_in_any_number_of_zones(zones):
    result = majority_down(Topology.grid(2 * zones, zones=zones), Failures(0.05, overdispersion=1), method="exact")
    assert result.both == pytest.approx(down_counts((2,) * zones, 0.05, 1.0)[zones:].sum(), rel=1e-12, abs=0)


def test_many_zones_that_span_two_gates_are_sampled():
    names = [f"{side}{zone}" for side in "ab" for zone in range(15)]
    topology = Topology(names, places={"zone": [name[1:] for name in names]})
    nodes = [Node(name) for name in names]
    either_side = choose(15, nodes[:15]) + choose(15, nodes[15:])
    result = unavailability(either_side, topology, Failures(0.05, overdispersion=1), samples=8000)
    both_sides_up = (1 - 2 * 0.05 + 2 * 0.05**2) ** 15
    assert result.both == pytest.approx(1 - 2 * 0.95**15 + both_sides_up, rel=4 * result.relative_error)
    with pytest.raises(InputError, match="at most 14 zones"):
        unavailability(either_side, topology, USUAL, method="exact")


@pytest.mark.parametrize("seed", range(12))
def test_summing_zone_by_zone_equals_the_list_of_all_periods(seed, monkeypatch):
    rng = np.random.default_rng(seed)
    places = [(region, zone, rng.integers(2)) for region in "xyz" for zone in "12" for _ in range(rng.integers(1, 4))]
    levels = {
        level: [str(place[:depth]) for place in places] for depth, level in enumerate(["region", "zone", "rack"], 1)
    }
    names = [f"{place[0]}{i}" for i, place in enumerate(places)]
    nodes = [Node(name) for name in names]
    groups = [[node for node in nodes if node.name[0] == region] for region in "xyz"] if seed % 2 else [nodes]
    system = tuple(
        choose(len(groups) // 2 + 1, [choose(int(rng.integers(1, len(group) + 1)), group) for group in groups])
        for _ in range(2)
    )
    down = dict(zip(names, rng.choice([1e-4, 0.02, 0.4], len(names)), strict=True))
    failures = Failures(down, rack=0.01, zone=1e-3, region=1e-4, overdispersion=2)

    def probabilities():
        result = unavailability(system, Topology(names, places=levels), failures, lost=names[: seed % 3])
        return [result.read, result.write, result.both, result.either]

    zone_by_zone = probabilities()
    monkeypatch.setattr(system_failures, "joint_tails_over_periods", lambda *_: None)
    assert zone_by_zone == pytest.approx(probabilities(), rel=1e-12, abs=0)


@pytest.mark.parametrize(("nodes", "zones", "spread"), [(7, 1, None), (8, 2, None), (9, 3, "zone"), (24, 3, None)])
def test_the_downtimes_of_many_keys(nodes, zones, spread):
    topology = Topology.grid(nodes, zones=list("abc"[:zones]))
    keys = neighbours(HashRing(topology, vnodes=2), 3, spread=spread)
    zone_of = topology.domains("zone")[[topology.index(name) for name in keys.nodes]]
    result = key_downtimes(keys, topology, Failures(0.04, zone=0.01, overdispersion=2), page_reads=5)
    if nodes < 10:
        down, probability = all_states(zone_of, 0.04, 2, zone=0.01)
    else:
        down = drawn_states(zone_of, 0.04, 2, 0.01, 100_000, np.random.default_rng(0))
        probability = np.full(len(down), 1 / len(down))
    lost = (down[:, keys.sets].sum(axis=2) > 1) @ (keys.shares / keys.shares.sum())
    expected = np.array([lost, 1 - (1 - lost) ** 5, lost > 0]) @ probability
    assert [result.average_key, result.page, result.some_key] == pytest.approx(
        expected, rel=0.03 if nodes > 10 else 1e-9
    )


@pytest.mark.parametrize("c", [0, 1, 6])
def test_the_count_of_nodes_that_are_down(c):
    down, probability = all_states([0, 0, 0, 1, 1, 2], 0.1, c)
    assert down_counts((3, 2, 1), 0.1, c) == pytest.approx(np.bincount(down.sum(axis=1), probability), rel=1e-12)


def test_a_changed_copy_keeps_the_other_arguments():
    arguments = {"beta": 0.1, "overdispersion": 2, "maintenance": Maintenance(60, 3600), "rack": 0.01}
    failures = Failures(0.005, zone=1e-4, **arguments)
    assert failures.replace(node=0.1, zone=None) == Failures(0.1, **arguments) != Failures(0.1, beta=0.1)
    assert pickle.loads(pickle.dumps(failures)) == failures != failures.replace(overdispersion=0)
    assert "overdispersion=2.0" in repr(failures)
    with pytest.raises(InputError, match="overdispersion must be 0 or more"):
        Failures(overdispersion=-1)
