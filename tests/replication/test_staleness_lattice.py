"""The integrals of staleness against sums over a fine lattice, which share no code with them."""

import math
from itertools import combinations

import pytest
from reference.staleness_lattice import Lattice, Replica

from scalemodel.latency import (
    Constant,
    Empirical,
    Exponential,
    Gamma,
    Histogram,
    LogNormal,
    Mixture,
    Pareto,
    Uniform,
    fastest,
    from_percentiles,
)
from scalemodel.replication import Cassandra, Replication, replication_table
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms

NETWORK = LogNormal(0.5 * ms, 0.4)
DISK = from_percentiles({0.5: 2 * ms, 0.99: 8 * ms})
STALLS = Mixture([NETWORK, Constant(20 * ms)], [0.99, 0.01])
STALLS_SOON = Mixture([NETWORK, Constant(5 * ms)], [0.9, 0.1])
BUCKETS = Histogram([0.0, 1 * ms, 2 * ms, 5 * ms, 10 * ms], [50, 30, 15, 5])
FLAT = Uniform(0.2 * ms, 1 * ms)
TWO_TIMES = Empirical([0.5 * ms, 1 * ms])
MEMORYLESS = Exponential(2 * ms)


def half_constant(milliseconds):
    return Mixture([Exponential(milliseconds * ms), Constant(milliseconds * ms)])


def replicas_of(store):
    legs = [
        leg if isinstance(leg, tuple) else [leg] * store.n
        for leg in (store.write, store.ack, store.read, store.response)
    ]
    replicas = [Replica(*four_legs) for four_legs in zip(*legs, strict=True)]
    if store.coordinator is not None:
        replicas[store.coordinator] = Replica(*[Constant(0.0)] * 4)
    for i in store.down:
        replicas[i] = store.handoff and replicas[i]._replace(handoff=store.handoff)
    return [replica for replica in replicas if replica]


def dynamo(sizes, lattice_ms, times_ms, read_sets=None, **options):
    store = Replication(*sizes, **options)
    return store, replicas_of(store), {"any": store.w}, store.r, read_sets, lattice_ms, times_ms


def cassandra(levels, needed, read_set, lattice_ms, times_ms, write, ack):
    """Three replicas near the coordinator, and three that are 2 ms away."""
    topology = Topology.grid(6, regions=["us", "eu"], round_trips=RoundTrips({("us", "eu"): 4 * ms}, within=0.2 * ms))
    store = Cassandra(topology, {"us": 3, "eu": 3}, "us", reads=levels[0], writes=levels[1], write=write, ack=ack)
    ways = {"us": 0.1 * ms, "eu": 2 * ms}
    replicas = [Replica(write + way, *[ack + way] * 3, site=site) for site, way in ways.items() for _ in range(3)]
    return store, replicas, needed, len(read_set), [read_set], lattice_ms, times_ms


NEAR_AND_FAR = [NETWORK, NETWORK + 1 * ms, NETWORK + 2 * ms]

CASES = {
    "fitted": dynamo((3, 1, 1), (0.1, 25, 4), [0, 5, 30, 120], write=DISK, ack=NETWORK),
    "fitted, three percentiles": dynamo(
        (4, 2, 1),
        (0.1, 25, 4),
        [0, 5, 8, 30, 100],
        write=from_percentiles({0.5: 2 * ms, 0.99: 8 * ms, 0.999: 30 * ms}),
        ack=NETWORK,
    ),
    "fitted, slow reads": dynamo(
        (3, 1, 1), (0.1, 5, 40), [0, 1, 4], write=NETWORK, read=Gamma(2, 4 * ms), response=NETWORK
    ),
    "heavy tail": dynamo((4, 1, 1), (0.1, 50, 4), [0, 1, 100, 1e5, 1e8], write=Pareto(1 * ms, 1.5), ack=NETWORK),
    "heavy tails of all legs": dynamo(
        (4, 2, 1), (0.1, 15, 15), [0, 1, 10, 200], write=Pareto(1 * ms, 2.5), ack=Pareto(0.5 * ms, 3)
    ),
    "bounded": dynamo((3, 1, 1), (0.05, 6, 2), [0, 1, 3, 3.4], write=Uniform(1 * ms, 5 * ms), ack=FLAT),
    "bounded, with a gap": dynamo(
        (5, 2, 2),
        (0.025, 13, 2),
        [0, 2, 8, 10, 10.4],
        write=Mixture([Uniform(1 * ms, 4 * ms), Uniform(10 * ms, 12 * ms)], [0.98, 0.02]),
        ack=FLAT,
    ),
    "histogram": dynamo((3, 1, 2), (0.1, 14, 4), [0, 1, 5, 8, 9], write=BUCKETS, ack=NETWORK),
    "samples": dynamo(
        (4, 2, 1), (0.05, 11, 4), [0, 1, 4, 5.5], write=Empirical([1 * ms, 2 * ms, 2 * ms, 3 * ms, 7 * ms]), ack=NETWORK
    ),
    "samples of reads": dynamo((3, 1, 1), (0.1, 20, 3), [0, 3, 50], write=MEMORYLESS, ack=NETWORK, read=TWO_TIMES),
    "stalls": dynamo((3, 1, 1), (0.05, 25, 4), [0, 10, 18, 19, 19.4], write=STALLS, ack=NETWORK),
    "timeout": dynamo((4, 2, 1), (0.05, 9, 4), [0, 2, 3, 3.5], write=fastest([DISK, Constant(5 * ms)]), ack=NETWORK),
    "constant reads": dynamo((3, 1, 1), (0.1, 15, 2), [0, 2, 7, 8.5], write=BUCKETS, ack=Constant(0.5 * ms)),
    "ties": dynamo((4, 2, 1), (0.5, 6, 3), [0, 1, 2], write=Empirical([1 * ms, 3 * ms, 5 * ms]), ack=TWO_TIMES),
    "steps of the response": dynamo(
        (2, 1, 1), (0.05, 6, 5), [0, 2, 3], write=STALLS_SOON, ack=Constant(0.5 * ms), read=NETWORK, response=TWO_TIMES
    ),
    "steps of the write, constant responses": dynamo(
        (4, 2, 1),
        (0.05, 2, 2),
        [0, 0.1],
        write=TWO_TIMES,
        ack=Exponential(0.5 * ms),
        read=FLAT,
        response=Constant(0.5 * ms),
    ),
    "instant responses": dynamo(
        (5, 3, 1), (0.05, 14, 6), [0, 2, 7], write=BUCKETS, ack=NETWORK, response=Constant(0.0)
    ),
    "handoff to all": dynamo(
        (2, 2, 1), (0.1, 14, 6), [0, 5, 9], write=BUCKETS, ack=NETWORK, down=[0, 1], handoff=Uniform(0, 10 * ms)
    ),
    "half constant": dynamo(
        (3, 1, 1), (0.25, 20, 10), [0, 0.5, 1, 10, 45], write=half_constant(2), ack=half_constant(0.5)
    ),
    "half constant, r = 2": dynamo(
        (4, 2, 1), (0.25, 20, 10), [0, 0.5, 1, 10, 22], write=half_constant(2), ack=half_constant(0.5)
    ),
    "unequal": dynamo((3, 1, 1), (0.1, 15, 4), [0, 5, 15, 80], write=[DISK, MEMORYLESS, BUCKETS], ack=NETWORK),
    "unequal, r = 2": dynamo(
        (3, 2, 1), (0.1, 35, 5), [0, 5, 18, 19], write=[STALLS, MEMORYLESS, MEMORYLESS], ack=[NETWORK, NETWORK, FLAT]
    ),
    "regions": dynamo((3, 1, 1), (0.1, 8, 9), [0, 1, 2, 4], write=NEAR_AND_FAR, read=NEAR_AND_FAR[::-1]),
    "a near replica that is rarely late": dynamo(
        (2, 1, 1),
        (0.1, 10, 22),
        [0, 2, 6, 10],
        write=[Uniform(0, 1 * ms), MEMORYLESS],
        ack=FLAT,
        read=[Exponential(0.5 * ms), FLAT],
        response=[FLAT, FLAT + 9 * ms],
    ),
    "r = 3": dynamo((5, 3, 1), (0.1, 25, 4), [0, 3, 12], write=DISK, ack=NETWORK),
    "r = 4 of 9": dynamo((9, 4, 2), (0.1, 14, 3), [0, 3, 7], write=BUCKETS, ack=NETWORK),
    "r = 3, unequal": dynamo((5, 3, 2), (0.1, 28, 4), [0, 3, 12], write=[MEMORYLESS] * 3 + [STALLS] * 2, ack=NETWORK),
    "sent to r": dynamo(
        (5, 3, 1), (0.05, 25, 6), [0, 18, 18.8], [*combinations(range(5), 3)], write=STALLS, ack=NETWORK, send_to="r"
    ),
    "sent to r, unequal": dynamo(
        (3, 1, 2),
        (0.1, 35, 6),
        [0, 8, 50],
        [(0,), (1,), (2,)],
        write=[BUCKETS, MEMORYLESS, STALLS],
        ack=NETWORK,
        send_to="r",
    ),
    "sent to the closest": dynamo(
        (4, 2, 1),
        (0.1, 16, 8),
        [0, 4, 7],
        [(0, 1), (0, 2)],
        write=BUCKETS,
        ack=NETWORK,
        read=[NETWORK, *[NETWORK + 1 * ms] * 2, NETWORK + 2 * ms],
        send_to="closest",
    ),
    "one down": dynamo((4, 1, 2), (0.1, 14, 4), [0, 8], write=BUCKETS, ack=NETWORK, down=[1]),
    "handoff": dynamo(
        (3, 1, 2),
        (0.1, 20, 4),
        [0, 10, 40, 52],
        write=MEMORYLESS,
        ack=NETWORK,
        down=[0],
        handoff=Uniform(10 * ms, 50 * ms),
    ),
    "handoff at a fixed time": dynamo(
        (3, 2, 2), (0.05, 14, 4), [0, 10, 18, 19], write=BUCKETS, ack=NETWORK, down=[0, 1], handoff=Constant(20 * ms)
    ),
    "handoff, sent to r": dynamo(
        (3, 2, 2),
        (0.1, 20, 6),
        [0, 10, 45],
        [(0, 1), (0, 2), (1, 2)],
        write=MEMORYLESS,
        ack=NETWORK,
        down=[2],
        handoff=Exponential(50 * ms),
        send_to="r",
    ),
    "Cassandra, ONE": cassandra(("ONE", "ONE"), {"any": 1}, (0,), (0.1, 20, 6), [0, 5, 120], DISK, NETWORK),
    "Cassandra, stalls": cassandra(
        ("LOCAL_ONE", "LOCAL_QUORUM"), {"us": 2}, (0,), (0.05, 26, 6), [0, 18, 18.8], STALLS, NETWORK
    ),
    "Cassandra, histogram": cassandra(("TWO", "QUORUM"), {"any": 4}, (0, 1), (0.1, 20, 6), [0, 2, 4], BUCKETS, NETWORK),
    "Cassandra, bounded": cassandra(
        ("ONE", "EACH_QUORUM"), {"us": 2, "eu": 2}, (0,), (0.1, 16, 2), [0, 1, 3, 4], Uniform(1 * ms, 10 * ms), FLAT
    ),
    "Cassandra, two sites": cassandra(
        ("QUORUM", "ONE"), {"any": 1}, (0, 1, 2, 3), (0.1, 22, 8), [0, 2, 8], MEMORYLESS, NETWORK
    ),
    "Cassandra, ties": cassandra(
        ("TWO", "ONE"),
        {"any": 1},
        (0, 1),
        (0.1, 7, 2),
        [0, 0.8, 1.8, 2],
        Empirical([1 * ms, 3 * ms, 5 * ms]),
        TWO_TIMES,
    ),
}


@pytest.mark.slow(unless=["stalls", "half constant", "regions", "r = 3", "sent to r", "handoff", "Cassandra, bounded"])
@pytest.mark.parametrize("name", CASES)
def test_the_integrals_agree_with_the_lattice(name):
    store, replicas, needed, r, read_sets, lattice_ms, times_ms = CASES[name]
    times = [t * ms for t in times_ms]
    expected = Lattice(*(time * ms for time in lattice_ms)).staleness(replicas, needed, r, times, read_sets)
    assert [store.staleness(t) for t in times] == pytest.approx(expected, rel=2e-5, abs=0)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("name", ["stalls", "timeout", "r = 4 of 9", "heavy tail"])
def test_the_table_of_settings_agrees_with_the_lattice(name):
    store, replicas, needed, r, _, lattice_ms, times_ms = CASES[name]
    times = [t * ms for t in times_ms]
    expected = Lattice(*(time * ms for time in lattice_ms)).staleness(replicas, needed, r, times)
    row = replication_table(store.n, r, store.w, write=store.write, ack=store.ack, times=times).iloc[0]
    assert row.filter(like="stale_at").tolist() == pytest.approx(expected, rel=2e-5, abs=0)


def test_the_lattice_agrees_with_a_closed_form():
    """One read in three goes to the first replica. Else the first of three reads races a memoryless write."""
    replica = Replica(Exponential(1 * ms), Constant(0.0), Exponential(1 * ms), Constant(0.0))
    staleness = Lattice(0.1 * ms, 12 * ms, 8 * ms).staleness([replica] * 3, {"any": 1}, 1, [0.0, 25 * ms])
    assert staleness == pytest.approx([2 / 3 * 3 / 4, 2 / 3 * 3 / 4 * math.exp(-25)], rel=1e-7, abs=0)
