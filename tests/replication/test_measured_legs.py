"""Samples and histograms as the legs of a store, against trials in numpy."""

import numpy as np
import pytest

from scalemodel.latency import Constant, Empirical, Histogram, LogNormal
from scalemodel.replication import (
    Cassandra,
    DynamoDB,
    QuorumSizes,
    Replication,
    ReplicationMixture,
    replication_table,
)
from scalemodel.topology import RoundTrips, Topology

SAMPLES = np.random.default_rng(0).lognormal(-6, 0.7, 10_000)
TRIALS = 300_000
NOISE = 0.004  # about four standard errors of a probability


def histogram(buckets):
    edges = np.geomspace(SAMPLES.min(), SAMPLES.max(), buckets + 1)
    return Histogram(edges, np.histogram(SAMPLES, edges)[0])


MEASURED = {
    "10,000 samples": Empirical(SAMPLES),
    "1,000 samples": Empirical(SAMPLES[:1000]),
    "50 samples": Empirical(SAMPLES[:50]),
    "60 buckets": histogram(60),
    "2,000 buckets": histogram(2000),
}
each_measurement = pytest.mark.parametrize("leg", MEASURED.values(), ids=MEASURED)


def draws(leg, n):
    """The write, ack, read and response times of n replicas."""
    rng = np.random.default_rng(1)
    shape = (4, TRIALS, n)
    if isinstance(leg, Empirical):
        return rng.choice(leg.times, shape, p=leg.masses)
    bucket = rng.choice(len(leg.counts), shape, p=leg.counts / leg.counts.sum())
    return rng.uniform(leg.edges[bucket], leg.edges[bucket + 1])


def waits(leg, n, r, w):
    """How long after the commit a read must start for each of its r responses to be fresh."""
    write, ack, read, response = draws(leg, n)
    first = np.argsort(read + response, axis=1, kind="stable")[:, :r]
    return np.take_along_axis(write - read, first, axis=1) - np.sort(write + ack)[:, [w - 1]]


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("method", ["exact", "monte_carlo"])
def test_the_t_visibility_of_many_samples(method):
    store = Replication(3, 1, 1, write=Empirical(SAMPLES))
    assert store.t_visibility(0.999, method) == pytest.approx(0.0138, rel=0.03)


@pytest.mark.slow
@pytest.mark.weekly(unless=["1,000 samples"])
@each_measurement
def test_a_store_shows_its_latency_and_staleness_with_intervals(leg):
    store = Replication(3, 1, 1, write=leg)
    row = store.to_frame().iloc[0]
    expected = waits(leg, 3, 1, 1)
    _, _, read, response = draws(leg, 3)
    assert row["read_p99_ms"] == pytest.approx(1e3 * np.quantile((read + response).min(axis=1), 0.99), rel=0.02)
    assert row["stale_at_0"] == store.staleness(0) == pytest.approx(np.mean(expected > 0), abs=NOISE)
    assert row["stale_at_0_low"] < row["stale_at_0"] < row["stale_at_0_high"] < row["stale_at_0_low"] + 0.002
    assert store.t_visibility(0.99) == pytest.approx(np.quantile(expected, 0.99), rel=0.03)
    assert store.t_visibility(1) == leg.support[1]


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(("n", "r", "w"), [(3, 2, 2), (5, 2, 1)])
def test_responses_disagree_as_in_the_trials(n, r, w):
    leg = MEASURED["1,000 samples"]
    is_stale = waits(leg, n, r, w) > 0.001
    expected = np.mean(is_stale.any(axis=1) & ~is_stale.all(axis=1))
    assert Replication(n, r, w, write=leg).disagreement(0.001) == pytest.approx(expected, rel=0.03)


@pytest.mark.weekly
def test_a_mixture_of_different_quorums_is_the_weighted_mean():
    leg = MEASURED["1,000 samples"]
    mixture = ReplicationMixture([Replication(3, 1, 1, write=leg), Replication(3, 2, 2, write=leg)], [3, 1])
    assert mixture.staleness(0) == pytest.approx(0.75 * np.mean(waits(leg, 3, 1, 1) > 0), abs=NOISE)


@pytest.mark.weekly
@each_measurement
def test_dynamodb(leg):
    write, ack, read, _ = draws(leg, 2)
    follower_is_stale = write[:, 0] - read[:, 0] > (write + ack).min(axis=1)
    eventual, consistent = DynamoDB(write=leg).to_frame()["stale_at_0"]
    assert eventual == pytest.approx(2 / 3 * follower_is_stale.mean(), abs=NOISE / 2)
    assert consistent == 0


@pytest.mark.slow
@pytest.mark.weekly(unless=["few"])
@pytest.mark.parametrize("leg", [MEASURED["10,000 samples"], MEASURED["50 samples"]], ids=["many", "few"])
def test_cassandra_at_every_level(leg):
    topology = Topology.grid(6, regions=["us", "eu"], round_trips=RoundTrips({("us", "eu"): 0.002}, within=0.0))
    store = Cassandra(topology, {"us": 3, "eu": 3}, "us", write=leg)
    write, ack, read, _ = draws(leg, 6)
    acks = write + ack + [0, 0, 0, 0.002, 0.002, 0.002]
    fresh = write - read
    rows = store.prices().set_index("level")
    assert rows.loc["TWO", "stale_at_0ms"] == pytest.approx(
        np.mean(fresh[:, :2].min(axis=1) > np.sort(acks)[:, 1]), abs=0.001
    )
    one_wait = fresh[:, 0] - acks.min(axis=1)
    assert store.at("ONE", "ONE").t_visibility(0.99) == pytest.approx(np.quantile(one_wait, 0.99), rel=0.03)
    commit = np.maximum(np.sort(acks[:, :3])[:, 1], np.sort(acks[:, 3:])[:, 1])
    assert rows.loc["EACH_QUORUM", "write_p99_ms"] == pytest.approx(1e3 * np.quantile(commit, 0.99), rel=0.02)
    assert store.at("ONE", "EACH_QUORUM").staleness(0) == pytest.approx(np.mean(fresh[:, 0] > commit), abs=0.001)


@pytest.mark.weekly
def test_tables_of_all_quorums():
    leg = MEASURED["10,000 samples"]
    table = replication_table([3, 5], write=leg, p=0.99).set_index(["n", "r", "w"])
    for quorums in [(3, 1, 1), (3, 1, 2), (5, 2, 1), (3, 2, 2)]:
        expected = waits(leg, *quorums).min(axis=1)
        assert table.loc[quorums, "stale_at_0ms"] == pytest.approx(np.mean(expected > 0), abs=NOISE)
    expected_ms = 1e3 * np.quantile(waits(leg, 3, 1, 1), 0.99)
    assert table.loc[(3, 1, 1), "t_visibility_99_ms"] == pytest.approx(expected_ms, rel=0.03)
    write = draws(leg, 3)[0]
    for sizes in QuorumSizes(3, leg, after=0.001).all:
        is_stale = write[:, : sizes.r].min(axis=1) > np.sort(write)[:, sizes.w - 1] + 0.001
        assert sizes.stale == pytest.approx(is_stale.mean(), abs=NOISE)


@pytest.mark.weekly
def test_a_histogram_of_few_buckets_is_still_integrated():
    store = Replication(3, 1, 1, write=histogram(8))
    assert store.staleness(0, seed=1) == store.staleness(0, seed=2)
    assert store.staleness(0) == pytest.approx(np.mean(waits(histogram(8), 3, 1, 1) > 0), abs=NOISE)


def test_the_documented_legs_of_a_measured_round_trip():
    trip = LogNormal(0.001, 1.0)
    store = Replication(1, 1, 1, write=trip, ack=Constant(0), response=trip)
    assert store.write_latency().quantile(0.99) == store.read_latency().quantile(0.99) == trip.quantile(0.99)
