"""The racks and zones of a frame of nodes change a measure, or its title names them."""

import numpy as np
import pandas as pd
import pytest

from scalemodel import placement as p
from scalemodel.workload import Empirical, Zipf

NAMES = [f"db{number}" for number in range(12)]
UNEQUAL = list("aaaabbbbcc")


def nodes_in(**levels):
    count = len(next(iter(levels.values())))
    return pd.DataFrame({"node": NAMES[:count], **levels})


@pytest.mark.parametrize("level", ["rack", "zone"])
@pytest.mark.parametrize("allocation", ["random", "replicas"])
def test_each_of_three_racks_holds_a_whole_copy(level, allocation):
    result = p.balance(p.CassandraRing(nodes_in(**{level: UNEQUAL}), allocation=allocation), replicas=3)
    assert pd.Series(result.share).groupby(UNEQUAL).sum().tolist() == pytest.approx([1 / 3] * 3)
    assert result.peak_to_mean > 1.666
    assert "ignore" not in result.title


def test_tokens_are_allocated_for_the_racks():
    nodes = nodes_in(rack=list("abc") * 4)
    ring = p.CassandraRing(nodes, allocation="replicas")
    assert ring.tokens == p.CassandraRing(nodes, allocation="replicas", spread="rack").tokens
    assert p.balance(ring, replicas=3).peak_to_mean < 1.1


def test_new_node_streams_only_from_its_rack():
    ring = p.CassandraRing(nodes_in(rack=list("abc") * 4))
    moves = p.movement(ring, ring.add("new", rack="a"), replicas=3).to_frame()
    assert set(moves["source"]) == set(NAMES[::3])


@pytest.mark.parametrize("allocation", ["random", "replicas"])
def test_ring_that_has_one_rack_or_ignores_its_racks_is_like_one_without(allocation):
    plain = p.balance(p.CassandraRing(NAMES[:10], allocation=allocation), replicas=3)
    for nodes, spread in [(nodes_in(rack=["a"] * 10), None), (nodes_in(rack=UNEQUAL), "node")]:
        result = p.balance(p.CassandraRing(nodes, allocation=allocation, spread=spread), replicas=3)
        assert result.share == pytest.approx(plain.share)
        assert result.title == plain.title


def test_measure_can_ignore_the_racks():
    result = p.balance(p.CassandraRing(nodes_in(rack=UNEQUAL)), replicas=3, spread="node")
    assert result.title == p.balance(p.CassandraRing(NAMES[:10]), replicas=3).title


@pytest.mark.parametrize("allocation", ["random", "replicas"])
def test_every_key_is_in_both_of_two_racks(allocation):
    racks = np.array(list("aaaaaaabbb"))
    sets = p.neighbours(p.CassandraRing(nodes_in(rack=racks), allocation=allocation), 3).sets
    assert {frozenset(row) for row in racks[sets]} == {frozenset("ab")}


def test_ring_prefers_racks_and_names_the_zones_around_them():
    nodes = nodes_in(zone=list("xy") * 6, rack=list("abcd") * 3)
    result = p.balance(p.CassandraRing(nodes), replicas=3)
    assert result.share == pytest.approx(p.CassandraRing(nodes).ownership(3, "rack"))
    assert result.ignored_levels == ("zone",)
    assert p.balance(p.CassandraRing(nodes_in(zone=UNEQUAL, rack=UNEQUAL)), replicas=3).ignored_levels == ()


MEASURES = {
    "balance": lambda ring, **options: p.balance(ring, **options),
    "requests": lambda ring, **options: p.balance(ring, Zipf(100, 1.0), **options),
    "seeds": lambda ring, **options: p.balance_over_seeds(ring, seeds=2, **options),
    "report": lambda ring, **options: p.balance_report(ring, Empirical.from_trace(list("aab")), seeds=2, **options),
    "movement": lambda ring, **options: p.movement(ring, ring.remove("db0"), **options),
    "neighbours": lambda ring, **options: p.neighbours(ring, **options),
    "disks": lambda ring, **options: p.disk_use(ring, 1e12, 1e12, **options),
    "compare": lambda ring, **options: p.compare({"ring": ring}, **options),
}


@pytest.mark.parametrize("measure", MEASURES.values(), ids=MEASURES)
def test_other_scheme_keeps_its_figures_and_names_the_zones(measure):
    ring = p.HashRing(nodes_in(zone=UNEQUAL), vnodes=4)
    result = measure(ring, replicas=3)
    assert "ignore the zones" in result.title
    pd.testing.assert_frame_equal(result.to_frame(), measure(p.HashRing(NAMES[:10], vnodes=4), replicas=3).to_frame())
    for options in [{"replicas": 1}, {"replicas": 3, "spread": "node"}, {"replicas": 3, "spread": "zone"}]:
        assert "ignore" not in measure(ring, **options).title


def test_copies_of_hot_keys_name_the_zones():
    ring = p.HashRing(nodes_in(zone=UNEQUAL), vnodes=4)
    assert "ignore the zones" in p.hot_key_relief(ring, Zipf(100, 1.0), keys=[5], copies=[3]).title
    assert "ignore" not in p.hot_key_relief(ring, Zipf(100, 1.0), keys=[5], copies=[]).title


@pytest.mark.parametrize(
    ("levels", "ignored"),
    [
        ({"rack": UNEQUAL}, ("rack",)),
        ({"region": list("xxxxxxxxyy"), "zone": UNEQUAL}, ("region", "zone")),
        ({"zone": ["a"] * 10}, ()),
        ({"zone": list("abc")}, ()),
        ({"owner": UNEQUAL}, ()),
    ],
)
def test_only_levels_that_could_matter_are_named(levels, ignored):
    assert p.balance(p.HashRing(nodes_in(**levels), vnodes=4), replicas=3).ignored_levels == ignored


def test_table_with_its_own_spread_ignores_nothing():
    nodes = nodes_in(zone=UNEQUAL)
    assert p.balance(p.PartitionTable(nodes), replicas=3).ignored_levels == ("zone",)
    assert p.balance(p.PartitionTable(nodes, replicas=3, spread="zone"), replicas=3).ignored_levels == ()


def test_client_that_lists_replicas_may_know_the_zones():
    scheme = p.Custom(nodes_in(zone=UNEQUAL), lambda nodes: lambda key: ["db0", "db4", "db8"], samples=100)
    assert p.balance(scheme, replicas=3).ignored_levels == ()
