"""Who a read of `Cassandra` asks, its coordinator, replicas that are down, and readers in another data centre."""

import math

import numpy as np
import pytest
from replication.test_compare_replicas import stalling_sample

from scalemodel.errors import InputError
from scalemodel.latency import Constant, Empirical, Exponential
from scalemodel.replication import Cassandra, Replication
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms

PLACES = Topology.grid(6, regions=["us", "eu"], round_trips=RoundTrips({("us", "eu"): 80 * ms}, within=0))
BOTH = {"us": 3, "eu": 3}
LEGS = {"write": Exponential(10 * ms), "ack": Exponential(2 * ms)}


def of_round_trips(trip, replicas=frozendict(us=3), **options):
    return Cassandra(PLACES, replicas, "us", write=trip, ack=Constant(0), response=trip, **options)


@pytest.mark.parametrize("percentile", [90, 99])
def test_a_percentile_of_a_speculative_retry_is_that_of_whole_reads(percentile):
    seconds = stalling_sample(1.4, 100_000, seed=3)
    draws = np.random.default_rng(0).choice(seconds, (400_000, 3))
    draws[:, 2] += np.quantile(draws[:, :2].max(axis=1), percentile / 100)
    reads = of_round_trips(Empirical(seconds), speculative_retry=f"{percentile}p").read_latency()
    assert reads.quantile([0.99, 0.999]) == pytest.approx(
        np.quantile(np.median(draws, axis=1), [0.99, 0.999]), rel=0.04
    )


def test_a_retry_hides_another_replica_but_not_the_coordinator():
    trip = Exponential(2 * ms)
    hop = trip.quantile(0.05)
    reads = of_round_trips(trip, with_coordinator=True, speculative_retry="3 ms").read_latency()
    others_late = trip.sf(10 * ms - hop) * trip.sf(7 * ms - hop)
    assert reads.cdf(10 * ms) == pytest.approx(trip.cdf(10 * ms) * (1 - others_late))


def test_a_write_through_a_coordinator_has_the_mean_of_its_two_stages():
    writes = of_round_trips(Exponential(2 * ms), with_coordinator=True).write_latency()
    overlap = 0.2 * 2 * ms * math.log(2)
    assert writes.mean() == pytest.approx(2 * ms + ms * math.exp(-overlap / ms), rel=1e-4)
    assert writes.sf(writes.quantile(0.99)) == pytest.approx(0.01, rel=1e-3)


@pytest.mark.parametrize(("r", "w"), [(1, 1), (2, 1), (2, 2)])
def test_reads_to_all_replicas_are_those_of_a_dynamo_store(r, w):
    store = Cassandra(PLACES, {"us": 3}, "us", reads=r, writes=w, send_to="all", **LEGS)
    dynamo = Replication(3, r, w, **LEGS)
    assert store.read_latency().quantile(0.99) == pytest.approx(dynamo.read_latency().quantile(0.99))
    assert (store.strict, store.read_resilience) == (dynamo.strict, 3 - r)
    assert store.staleness(2 * ms) == pytest.approx(dynamo.staleness(2 * ms), abs=0.002)


def test_replicas_that_are_down_neither_respond_nor_are_spare():
    store = of_round_trips(Constant(2 * ms), BOTH, reads="TWO", writes="QUORUM", down={"us": 2})
    assert store.read_latency().quantile(0.5) == pytest.approx(82 * ms)
    assert (store.read_resilience, store.write_resilience, store.answers_alone) == (2, 0, False)
    assert store.levels == ("LOCAL_ONE", "ONE", "TWO", "THREE", "QUORUM")
    with pytest.raises(InputError, match="reads at LOCAL_QUORUM have no quorum"):
        store.at("LOCAL_QUORUM")


@pytest.mark.parametrize("ack", [Constant(0), Exponential(1e-7)], ids=["summed", "integrated"])
def test_a_reader_elsewhere_waits_for_the_write_to_travel(ack):
    store = Cassandra(PLACES, BOTH, "us", reads="LOCAL_ONE", writes="LOCAL_ONE", write=LEGS["write"], ack=ack)
    assert store.staleness(0, reader="us") == store.staleness(0) == pytest.approx(2 / 3, rel=1e-4)
    # After 40 ms, the remote replica is stale if it is slower than the fastest of three.
    assert store.staleness(40 * ms, reader="eu") == pytest.approx(3 / 4, rel=1e-4)


def test_the_repr_has_every_option():
    assert repr(of_round_trips(Constant(ms))).endswith("send_to='closest', with_coordinator=False, down=None)")
