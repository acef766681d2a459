"""The work that `compare_replicas` leaves out changes no figure."""

from itertools import product
from statistics import fmean
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest

from scalemodel.latency import Constant, Exponential
from scalemodel.replication import Cassandra, compare_replicas
from scalemodel.replication.comparison import figures
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms

REPLICA = Exponential(20 * ms)
TRIPS = {("a", "b"): 5 * ms, ("a", "c"): 30 * ms, ("b", "c"): 18 * ms}
SLOW_WITHIN = TRIPS | {(region, region): 6 * ms for region in "abc"}


@pytest.mark.parametrize(
    ("replicas", "level", "options"),
    [
        ({"a": 3, "b": 2, "c": 2}, "QUORUM", {}),
        ({"a": 1, "b": 1, "c": 3}, "QUORUM", {"send_to": "all", "with_coordinator": False}),
        ({"a": 3, "b": 5, "c": 4}, "EACH_QUORUM", {"with_coordinator": False}),
        ({"a": 5, "b": 3}, "LOCAL_QUORUM", {}),
        ({"a": 1, "b": 2, "c": 1}, "ONE", {"targets": {"tolerate": "region"}}),
        pytest.param(
            {"a": 1, "b": 1},
            "ONE",
            {"round_trips": SLOW_WITHIN, "targets": {"tolerate": "node"}},
            id="only a remote coordinator adds its trip",
        ),
        pytest.param(
            {"a": 1, "b": 3},
            "ONE",
            {
                "round_trips": SLOW_WITHIN,
                "targets": {"tolerate": "region"},
                "send_to": "all",
                "with_coordinator": False,
            },
            id="fewer replicas are left at the same distance",
        ),
        pytest.param(
            {"a": 1, "b": 7},
            "LOCAL_QUORUM",
            {"round_trips": TRIPS | {("a", "a"): 25 * ms}, "with_coordinator": False},
            id="one region has the slower median and another the slower tail",
        ),
    ],
)
def test_each_percentile_is_the_maximum_over_all_clients_and_outages(replicas, level, options, monkeypatch):
    def table():
        return compare_replicas(
            REPLICA, replicas=replicas, levels=[level], **{"round_trips": TRIPS} | options
        ).to_frame()

    shortened = table()
    monkeypatch.setattr(figures, "_possibly_slowest", lambda stores, _: stores)
    monkeypatch.setattr(figures.DesignFigures, "_upper_bounds", lambda *_: np.array([np.inf]))
    pd.testing.assert_frame_equal(shortened, table(), rtol=1e-9)


@pytest.mark.parametrize("with_coordinator", [True, False])
@pytest.mark.parametrize("level", ["ONE", "QUORUM", "EACH_QUORUM"])
@pytest.mark.parametrize("side", ["read", "write"])
def test_no_percentile_exceeds_the_bound_by_which_a_client_is_left_out(side, level, with_coordinator):
    topology = Topology.grid(9, regions=list("abc"), round_trips=RoundTrips(TRIPS, within=0.0))
    options = {"reads": level, "writes": level, "write": REPLICA, "ack": Constant(0.0), "response": REPLICA}
    down = {"a": 1} if level == "EACH_QUORUM" else {"a": 3}
    store = Cassandra(topology, dict.fromkeys("abc", 3), "a", **options, with_coordinator=with_coordinator, down=down)
    designs = figures.DesignFigures(
        topology, tuple("abc"), REPLICA, REPLICA, None, SimpleNamespace(latencies={}), "closest", with_coordinator
    )
    excess = designs._upper_bounds(store, side, level) - designs._quantiles_of(store, side)
    assert -1e-9 < excess.min() < 50 * ms


@pytest.mark.parametrize(
    "levels", [("LOCAL_QUORUM", "LOCAL_QUORUM"), ("LOCAL_ONE", "QUORUM"), ("QUORUM", "LOCAL_ONE"), ("ONE", "ONE")]
)
def test_the_stale_share_is_that_of_a_store_in_all_regions(levels):
    placements = [{"a": 3, "b": 2}, {"a": 3, "b": 2, "c": 2}, {"a": 3, "b": 3, "c": 1}]
    table = compare_replicas(REPLICA, replicas=placements, levels=[levels], round_trips=TRIPS).to_frame()
    topology = Topology.grid(9, regions=list("abc"), round_trips=RoundTrips(TRIPS, within=0.0))
    options = {"reads": levels[0], "writes": levels[1], "write": REPLICA, "ack": Constant(0.0)}
    expected = [
        fmean(
            Cassandra(topology, replicas, writer, **options).staleness(10 * ms, reader)
            for writer, reader in product(replicas, repeat=2)
        )
        for replicas in placements
    ]
    assert sorted(table["stale_share"]) == pytest.approx(sorted(expected), rel=1e-9)
