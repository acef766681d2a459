"""The downtimes of a key, of a page and of some key, against a formula and against sampled moments."""

import itertools
import math

import numpy as np
import pytest
from reference.sampled_downtimes import sampled_downtimes

from scalemodel.availability import Failures, Maintenance, key_downtimes, spread_unavailability
from scalemodel.errors import InputError
from scalemodel.placement import HashRing, Topology, neighbours

USUAL = Failures(node=0.005, zone=0.0001)


def ring(nodes, tokens, replicas=3, zones=3):
    topology = Topology.grid(nodes, zones=zones)
    return neighbours(HashRing(topology, vnodes=tokens), replicas, spread="zone"), topology


def by_formula(zone_size, node=0.005, zone=0.0001):
    """If all triples hold keys and the shares a, b, c of the zones are down, ab + ac + bc - 2abc of the keys are."""
    chances = [
        (1 - zone) * math.comb(zone_size, down) * node**down * (1 - node) ** (zone_size - down)
        for down in range(zone_size + 1)
    ]
    chances[-1] += zone
    totals = np.zeros(3)
    for counts in itertools.product(range(zone_size + 1), repeat=3):
        a, b, c = np.divide(counts, zone_size)
        lost = a * b + a * c + b * c - 2 * a * b * c
        totals += math.prod(chances[count] for count in counts) * np.array([lost, 1 - (1 - lost) ** 20, lost > 0])
    return totals


@pytest.mark.parametrize(("nodes", "is_exact"), [(3, True), (12, True), (21, False), (45, False)])
def test_many_tokens_give_the_downtimes_of_all_triples(nodes, is_exact):
    down = key_downtimes(*ring(nodes, 256), USUAL)
    assert [down.average_key, down.page, down.some_key] == pytest.approx(by_formula(nodes // 3), rel=0.03)
    assert down.worst_key == pytest.approx(spread_unavailability(2, 3, 3, 0.005, 0.0001), rel=1e-9)
    assert (down.relative_error == 0) == is_exact


@pytest.mark.parametrize(
    ("nodes", "tokens", "replicas", "zones", "needed"),
    [(21, 1, 3, 3, 2), (21, 16, 3, 3, 2), (20, 4, 5, 5, 3), (21, 4, 3, 3, 1), (9, 4, 3, 3, 3)],
)
def test_the_downtimes_are_those_of_sampled_moments(nodes, tokens, replicas, zones, needed):
    keys, topology = ring(nodes, tokens, replicas, zones)
    down = key_downtimes(keys, topology, Failures(node=0.08, zone=0.02), needed=needed)
    zone = np.unique(topology.places["zone"], return_inverse=True)[1]
    sampled = sampled_downtimes(keys.sets, keys.shares, zone, needed, node=0.08, zone=0.02)
    assert [down.average_key, down.page, down.some_key] == pytest.approx(sampled, rel=0.05)


def test_a_region_and_a_common_cause_take_down_all_keys_at_once():
    topology = Topology.grid(21, regions=["eu"], zones=3)
    keys = neighbours(HashRing(topology, vnodes=16), 3, spread="zone")
    alone = key_downtimes(keys, topology, Failures(node=0.0009, zone=0.0001))
    down = key_downtimes(keys, topology, Failures(node=0.001, beta=0.1, zone=0.0001, region=0.0002))
    assert down[:4] == pytest.approx(np.add(alone[:4], 0.0003), rel=0.01)


def test_the_standard_error_describes_the_spread_over_seeds():
    keys, topology = ring(90, 16)
    results = [key_downtimes(keys, topology, USUAL, seed=seed) for seed in range(20)]
    some_key = np.array([result.some_key for result in results])
    assert 0.4 < some_key.std() / some_key.mean() / results[0].relative_error < 1.5


def test_a_page_of_one_read_is_a_key():
    down = key_downtimes(*ring(30, 4), USUAL, page_reads=1)
    assert down.page == pytest.approx(down.average_key)


def test_nodes_that_never_fail_cause_no_downtime():
    assert key_downtimes(*ring(30, 4), 0.0) == (0, 0, 0, 0, 0)


@pytest.mark.parametrize(
    "arguments", [{"needed": 4}, {"page_reads": 0}, {"failures": Failures(0.01, maintenance=Maintenance(60, 86_400))}]
)
def test_impossible_arguments_are_refused(arguments):
    with pytest.raises(InputError, match=next(iter(arguments))):
        key_downtimes(*ring(6, 4), **arguments)
