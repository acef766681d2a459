"""The models take frames and columns, and refuse those with two meanings."""

import runpy
import subprocess
import sys
from collections import Counter
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest
from paths import ROOT

from scalemodel import availability, cache, capacity, latency, measured, placement, quorum, replication, workload
from scalemodel.errors import BAD_INPUT
from scalemodel.topology import Topology

SCRIPT = Path(__file__).with_name("first_calls.py")
LOG = pd.DataFrame({"key": list("abacabad"), "user_id": [7, 8, 7, 9, 7, 8, 7, 5], "views": range(1, 9)})
NODES = pd.DataFrame({"node": ["x", "y", "z"], "zone": ["a", "a", "b"], "weight": [1.0, 2.0, 3.0]})
MILLISECONDS = pd.Series([1.0, 2.0, 3.0, 4.0, 5.0], name="latency_ms")
DURATIONS = pd.to_timedelta(MILLISECONDS, unit="ms")


@pytest.mark.slow
def test_the_first_calls_of_a_pandas_user():
    script = SimpleNamespace(**runpy.run_path(str(SCRIPT)))
    assert script.ring.nodes == script.weighted_ring.nodes == tuple(script.nodes.node)
    shares = np.bincount(script.ring.lookup(list("abcd")), [4 / 8, 2 / 8, 1 / 8, 1 / 8], 6)
    for balance in script.balances:
        assert balance.share == pytest.approx(shares)
    assert script.curve.at(4) == pytest.approx(4 / 400)
    assert script.cache.hit_ratio == pytest.approx(0.5)
    assert script.percentiles.quantile([0.5, 0.75]) == pytest.approx([0.003, 0.004])
    assert script.quorum.cdf(0.0015) == pytest.approx(3 * 0.2**2 * 0.8 + 0.2**3)
    assert script.plan.workload.load.mean() == pytest.approx(2000)
    assert script.with_trace.workload.popularity.head(1) == pytest.approx(0.5)
    assert script.with_zones.design.sizes == script.with_nodes.design.sizes == ((2, 2, 2),)
    assert script.with_latency.design.latency.read.mean() == pytest.approx(0.003)


@pytest.mark.weekly
def test_mypy_accepts_the_first_calls():
    command = [sys.executable, "-m", "mypy", SCRIPT]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout


@pytest.mark.parametrize(
    "frame",
    [
        NODES,
        NODES.set_index("node"),
        NODES.set_index("node").rename_axis(None),
        NODES.rename(columns={"node": "Host", "zone": "Availability Zone"}),
        NODES.assign(vcpu=[4, 8, 12], remark=["new", None, None]).set_axis([5, 3, 9]),
    ],
)
def test_a_frame_of_nodes(frame):
    assert placement.HashRing(frame).topology == Topology(["x", "y", "z"], [1, 2, 3], {"zone": ["a", "a", "b"]})


def test_series_by_node_are_matched_by_name():
    by_node = NODES.set_index("node").iloc[::-1]
    assert Topology(NODES.node, by_node.weight, {"zone": by_node.zone}) == Topology.from_frame(NODES)
    assert Topology(by_node.weight).weights == (3, 2, 1)


def test_quorums_and_availability_take_a_frame():
    system = quorum.read_one_write_all(NODES.drop(columns="weight"))
    assert [(node.name, node.place) for node in system.nodes] == [("x", "a"), ("y", "a"), ("z", "b")]
    assert system.unavailability({"zone": 0.1}, NODES).read == pytest.approx(0.01)
    assert availability.replica_nodes(NODES, 2) == availability.replica_nodes(Topology.from_frame(NODES), 2)


@pytest.mark.parametrize(
    "value",
    [
        LOG,
        LOG.key,
        LOG.key.astype("category"),
        LOG.key.tolist(),
        LOG.key.to_numpy(),
        LOG.user_id,
        LOG.user_id.set_axis(pd.date_range("2026-01-01", periods=8)),
        LOG.user_id.value_counts(),
        LOG.key.value_counts(normalize=True),
        LOG.key.value_counts().reset_index(),
        LOG.groupby("user_id").size(),
        LOG.groupby("key").views.count(),
        Counter(LOG.key),
        LOG.set_index("key")[["user_id"]],
        LOG.assign(hits=LOG.key.duplicated().astype(int)),
        LOG.groupby("key").agg(count=("views", "size")).assign(bytes=100),
        pd.concat([LOG.key[:4].value_counts(), LOG.key[4:].value_counts()]),
    ],
)
def test_each_form_of_a_popularity(value):
    assert workload.Workload(1, popularity=value).popularity.pmf(range(4)) == pytest.approx([0.5, 0.25, 0.125, 0.125])


@pytest.mark.parametrize(
    "value",
    [
        DURATIONS,
        DURATIONS.to_numpy(),
        DURATIONS.value_counts(),
        DURATIONS.quantile([0.5, 0.75]),
        MILLISECONDS,
        MILLISECONDS.quantile([0.5, 0.75]),
        MILLISECONDS.to_numpy() / 1000,
        {0.5: pd.Timedelta("3 ms"), 0.75: 0.004},
    ],
)
def test_each_form_of_a_latency(value):
    for model in (
        latency.fastest([value]),
        capacity.MG1(1, value).service,
        replication.Replication(3, 2, 2, write=value).write,
    ):
        assert model.quantile([0.5, 0.75]) == pytest.approx([0.003, 0.004])


def test_a_single_duration_is_a_time():
    assert latency.timeout(DURATIONS, pd.Timedelta("2 ms")).mean() == pytest.approx(0.0018)
    assert latency.hedged(
        latency.Constant(pd.Timedelta("9 ms")), DURATIONS.median(), backup=DURATIONS
    ).mean() == pytest.approx(0.006)


def test_a_saved_series_of_durations_is_a_load_test(tmp_path):
    DURATIONS.set_axis(pd.date_range("2026-01-01", periods=5, freq="min")).to_csv(tmp_path / "latency.csv")
    measurement = measured.read(tmp_path / "latency.csv")
    assert measurement.low == pytest.approx([0.001, 0.002, 0.003, 0.004, 0.005])
    assert np.diff(measurement.time) == pytest.approx([60] * 4)


def test_a_frame_of_requests_has_the_columns_of_its_file(tmp_path):
    frame = LOG.assign(bytes=100, op=["GET", "SET"] * 4, time=pd.date_range("2026-01-01", periods=8, tz="CET"))
    frame.to_csv(tmp_path / "log.csv")
    trace = cache.simulate(frame, "lru", 2).trace
    pd.testing.assert_frame_equal(trace.to_frame(), workload.Trace.read(tmp_path / "log.csv").to_frame())
    assert (trace.footprint_bytes, trace.writes.sum(), trace.duration) == (400, 4, 7 * 86_400)


@pytest.mark.parametrize(
    ("call", "advice"),
    [
        (lambda: cache.che(LOG.views, 2), r"Trace\(x\).*Empirical\(x\)"),
        (lambda: cache.che(LOG.groupby("key").user_id.count(), 2), "keys or counts"),
        (lambda: cache.che(LOG.drop(columns="key"), 2), r"frame\[NAME\]"),
        (lambda: cache.simulate(LOG.key.value_counts(), "lru", 2), "irm_trace"),
        (lambda: cache.che(LOG.groupby("key", as_index=False).size(), 2), 'NAME: "count"'),
        (lambda: cache.simulate("keys.txt", "lru", 2), "Trace.read"),
        (lambda: latency.fan_out(MILLISECONDS.rename("latency"), 2), "no unit.*to_timedelta"),
        (lambda: latency.fan_out(MILLISECONDS / 1000, 2), "seconds already.*to_timedelta"),
        (lambda: latency.fan_out(MILLISECONDS.describe(), 2), "quantile"),
        (lambda: latency.fan_out(MILLISECONDS.groupby(MILLISECONDS).count(), 2), "summary.*reset_index"),
        (lambda: latency.fan_out(MILLISECONDS.set_axis([50, 75, 90, 95, 99]), 2), "summary"),
        (lambda: cache.che(LOG.assign(day=LOG.index // 4).groupby(["day", "key"], as_index=False).size(), 2), "rename"),
        (lambda: cache.che(LOG.user_id.value_counts().to_frame().assign(bytes=100), 2), "their counts"),
        (lambda: latency.fan_out(DURATIONS.shift(), 2), "dropna"),
        (lambda: replication.Replication(5, 1, 1, write=DURATIONS), "one time per replica"),
        (lambda: placement.HashRing(NODES[["zone", "weight"]]), "rename"),
        (lambda: placement.HashRing(NODES.zone.value_counts()), "Topology.grid"),
    ],
)
def test_a_refusal_names_the_call_that_works(call, advice):
    with pytest.raises(BAD_INPUT, match=advice):
        call()


def test_a_call_that_worked_keeps_its_meaning_and_warns():
    with pytest.warns(UserWarning, match="read as seconds"):
        assert latency.Empirical(MILLISECONDS).mean() == 3
    with pytest.warns(UserWarning, match="read as seconds"):
        assert measured.Measurement(MILLISECONDS).low.mean() == 3
    with pytest.warns(UserWarning, match="read as seconds"):
        assert latency.from_histogram(MILLISECONDS, [1, 1, 1, 1]).quantile(0.5) == pytest.approx(3)
    with pytest.warns(UserWarning, match="from_percentiles"):
        assert latency.Empirical(DURATIONS.quantile([0.5, 0.75])).n == 2
    assert latency.Empirical(MILLISECONDS / 1000).mean() == pytest.approx(0.003)


def test_unequal_nodes_without_weights_cause_a_warning():
    with pytest.warns(UserWarning, match="differ in 'vcpu'"):
        assert Topology(NODES.rename(columns={"weight": "vcpu"})).weights == (1, 1, 1)


def test_a_named_column_needs_no_numpy_type():
    class Column(list):  # as in polars
        name = "latency"
        dtype = "Float64"

    assert latency.Empirical(Column([1.0, 3.0])).mean() == 2


def test_the_weights_of_selected_rows_follow_their_nodes():
    nodes = NODES.set_axis([0, 1, 4])
    assert placement.HashRing(nodes.node[::-1], weights=nodes.weight).topology.weights == (3, 2, 1)


def test_each_key_keeps_its_size():
    log = pd.DataFrame({"key": list("abbcccdddd"), "bytes": [900, 50, 50, 7, 7, 7, 1, 1, 1, 1]})
    ring = placement.HashRing(5)
    shares = np.bincount(ring.lookup(log.key), log.bytes, 5) / log.bytes.sum()
    for requests, sizes in [(log, None), (log.key, log.groupby("key").bytes.max())]:
        assert placement.balance(ring, requests, by="traffic", sizes=sizes).share == pytest.approx(shares)


def test_keys_by_time_can_expire():
    keys = pd.Series("a", pd.date_range("2026-01-01", periods=4, freq="min"))
    assert cache.simulate(keys, "lru", 1, ttl=90).hit_ratio == pytest.approx(0.5)
