"""The decision guide says what its schemes do."""

import numpy as np
import pytest

from scalemodel.placement import (
    HashRing,
    JumpHash,
    PartitionTable,
    Rendezvous,
    Topology,
    balance,
    compare,
    movement,
)
from scalemodel.placement.rebalancing import one_fewer
from scalemodel.workload import Zipf


def test_rows_match_balance_and_movement():
    schemes = {"ring": HashRing(10, 64), "hrw": Rendezvous(10)}
    table = compare(schemes, workload=Zipf(1000, 1.0)).to_frame().set_index("scheme")
    ring = schemes["ring"]
    assert table.loc["ring", "peak_to_mean"] == balance(ring).peak_to_mean
    assert table.loc["ring", "requests_peak_to_mean"] == balance(ring, Zipf(1000, 1.0)).peak_to_mean
    assert table.loc["ring", "moved"] == pytest.approx(movement(ring, ring.add("new-1")).moved)
    assert table.loc["hrw", "moved"] == pytest.approx(1 / 11)
    assert table["even"].tolist() == pytest.approx([1 / 11] * len(table), rel=1e-15, abs=0)


def test_unsupported_features_are_reported():
    table = compare({"jump": JumpHash(10), "hrw": Rendezvous(10)}, "remove").to_frame().set_index("scheme")
    assert not table.loc["jump", "any_node_may_leave"]
    assert not table.loc["jump", "weights"]
    assert np.isnan(table.loc["jump", "moved"])
    assert table.loc["hrw", "moved"] == pytest.approx(0.1)


def test_comparison_uses_the_requested_replicas():
    topology = Topology.grid(16, zones=4)
    schemes = {"ring": HashRing(topology, 64), "table": PartitionTable(topology, 2**12, spread="zone")}
    table = compare(schemes, "remove", replicas=3, spread="zone").to_frame().set_index("scheme")
    for name, placement in schemes.items():
        change = movement(placement, one_fewer(placement), 3, spread="zone")
        assert table.loc[name, "peak_to_mean"] == balance(placement, replicas=3, spread="zone").peak_to_mean
        assert table.loc[name, "moved"] == change.moved
        assert table.loc[name, "needless"] == change.needless
        assert table.loc[name, "exact"]
    assert table.loc["table", "moved"] == pytest.approx(1 / 16, abs=1e-3)


@pytest.mark.slow
def test_monotone_and_own_replicas_columns():
    schemes = ["ring", "jump", "rendezvous", "anchor", "ketama", "maglev", "copysets"]
    table = compare(schemes, nodes=12).to_frame().set_index("scheme")
    monotone = table.index[table["monotone"]].tolist()
    assert monotone == ["ring", "jump", "rendezvous", "anchor"]  # ketama is, but for weights that differ
    assert table.index[table["own_replicas"]].tolist() == ["ring", "rendezvous", "ketama", "maglev", "copysets"]


@pytest.mark.slow
def test_table_bytes_exclude_the_caches_of_other_analyses():
    ring, table = HashRing(10, 64), PartitionTable(10, 2**10)
    rows = compare({"ring": ring, "table": table}).to_frame().set_index("scheme")
    again = compare({"ring": HashRing(10, 64), "table": PartitionTable(10, 2**10)}).to_frame().set_index("scheme")
    assert rows["table_bytes"].tolist() == again["table_bytes"].tolist()
    assert rows.loc["table", "table_bytes"] == pytest.approx(3 * 4 * 2**10, abs=100)


@pytest.mark.slow
def test_names_of_schemes_that_are_alike_share_a_label():

    ax = compare(["jump", "rendezvous", "ring", "copysets"]).plot()
    assert [text.get_text() for text in ax.texts] == ["jump, rendezvous", "ring", "copysets"]
    assert not compare(["jump"], "remove").plot().texts


def test_custom_change():
    table = compare({"ring": HashRing(4, 64)}, lambda p: p.remove("n0").remove("n1")).to_frame()
    assert table["moved"].item() == pytest.approx(HashRing(4, 64).ownership()[:2].sum())
    assert table["table_bytes"].item() > 4 * 64 * 12


@pytest.mark.weekly
def test_all_schemes_by_default():
    from scalemodel.placement import SCHEMES

    table = compare(nodes=5).to_frame()
    assert table["scheme"].tolist() == list(SCHEMES)
    assert (table["peak_to_mean"] >= 1 - 1e-12).all()


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (([],), "schemes must contain at least one placement scheme"),
        ((["rings"],), "did you mean 'ring'"),
        ((["ring"], "grow"), r"change must be 'add', 'remove' or a function that takes a placement \(got 'grow'\)"),
    ],
)
def test_bad_input(arguments, says):
    with pytest.raises(ValueError, match=says):
        compare(*arguments)
