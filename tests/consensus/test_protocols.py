"""Protocols against their messages one by one, against each other, and bad input."""

import math

import matplotlib as mpl
import matplotlib.pyplot as plt
import numpy as np
import pytest
from deployments import AWS, NETWORK, PLACES, PLAIN, TRIPS, in_one_spot
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import leaders as reference
from trip_matrices import trips_of

from scalemodel.consensus import (
    Aurora,
    Batch,
    Chain,
    Deployment,
    EPaxos,
    FastPaxos,
    FlexiblePaxos,
    MultiPaxos,
    PrimaryBackup,
    Raft,
    Spanner,
    TrueTime,
    TwoPhaseCommit,
    compare_protocols,
    fit_two_phase_commit,
    place_replicas,
)
from scalemodel.latency import Exponential, Gamma
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms

mpl.use("Agg")


quick = settings(max_examples=30, deadline=None)
NOISY = Deployment(NETWORK, message=Exponential(4 * ms), storage=Gamma(shape=2.0, mean=3 * ms))
SIX = Deployment(NETWORK, list("aabbcc"), message=NOISY.message, storage=NOISY.storage)
TRIALS = 20_000
EVERY = range(5)
CLOCK = (1 * ms, 200e-6, 30.0)


def network(seed=0):
    return reference.Network(
        TRIPS,
        lambda rng, n: rng.exponential(4 * ms, n),
        lambda rng, n: rng.gamma(2.0, 1.5 * ms, n),
        TRIALS,
        seed,
    )


def agrees(law, drawn, errors=4.0):
    """The mean, and the share below several times, are within so many standard errors."""
    assert abs(law.mean() - drawn.mean()) < errors * drawn.std() / math.sqrt(len(drawn))
    for t in np.quantile(drawn, [0.05, 0.3, 0.5, 0.8, 0.95, 0.99]):
        p = law.cdf(float(t))
        assert abs((drawn <= t).mean() - p) < errors * math.sqrt(p * (1 - p) / len(drawn)) + 1 / len(drawn)


def groups(deployment, leaders):
    return [Raft(deployment, leader=leader) for leader in leaders]


# --- message by message -----------------------------------------------------------------------------------------------


CASES = {
    "raft": (
        lambda: MultiPaxos(NOISY, "c").commit_latency("e"),
        lambda net: reference.led_commit(net, 4, 2, EVERY, 3),
    ),
    "raft in the client's place": (
        lambda: Raft(NOISY, "a").commit_latency("a"),
        lambda net: reference.led_commit(net, 0, 0, EVERY, 3),
    ),
    "raft with one down": (
        lambda: Raft(NOISY.without("b"), "a").commit_latency("d"),
        lambda net: reference.led_commit(net, 3, 0, [0, 2, 3, 4], 3),
    ),
    "read index": (
        lambda: Raft(NOISY, "c").read_latency("e", "index"),
        lambda net: reference.led_read(net, 4, 2, EVERY, 3),
    ),
    "follower read": (
        lambda: Raft(NOISY, "c").read_latency("e", "follower"),
        lambda net: reference.led_read(net, 4, 2, EVERY, 3, near=4),
    ),
    "follower read at the leader": (
        lambda: Raft(NOISY, "c").read_latency("c", "follower"),
        lambda net: reference.led_read(net, 2, 2, EVERY, 3, near=2),
    ),
    "flexible": (
        lambda: FlexiblePaxos(NOISY, "b", q1=4, q2=2).commit_latency("d"),
        lambda net: reference.led_commit(net, 3, 1, EVERY, 2),
    ),
    "primary, two backups": (
        lambda: PrimaryBackup(NOISY, "b", acks=2).commit_latency("c"),
        lambda net: reference.primary_backup(net, 2, 1, EVERY, 2),
    ),
    "primary alone": (
        lambda: PrimaryBackup(NOISY, "b", acks=0).commit_latency("c"),
        lambda net: reference.primary_backup(net, 2, 1, EVERY, 0),
    ),
    "chain": (lambda: Chain(NOISY).commit_latency("c"), lambda net: reference.chain(net, 2, EVERY)),
    "epaxos": (
        lambda: EPaxos(NOISY, 0.3).commit_latency("d"),
        lambda net: reference.coordinated(net, 3, 3, EVERY, 3, 3, 0.3),
    ),
    "fast paxos": (
        lambda: FastPaxos(NOISY, "b", 0.25).commit_latency("e"),
        lambda net: reference.fast_paxos(net, 4, 1, EVERY, 4, 3, 0.25),
    ),
    "spanner": (
        lambda: Spanner(NOISY, "b").commit_latency("c"),
        lambda net: reference.spanner_commit(net, 2, 1, EVERY, CLOCK),
    ),
    "spanner one after the other": (
        lambda: Spanner(NOISY, "b", overlapped=False).commit_latency("c"),
        lambda net: reference.spanner_commit(net, 2, 1, EVERY, CLOCK, False),
    ),
    "aurora write": (
        lambda: Aurora(SIX, "b").commit_latency("a"),
        lambda net: reference.aurora(net, 0, 1, [0, 0, 1, 1, 2, 2], 4),
    ),
    "aurora recovery": (
        lambda: Aurora(SIX, "b").read_latency("a", "recovery"),
        lambda net: reference.aurora(net, 0, 1, [0, 0, 1, 1, 2, 2], 3, store=False),
    ),
    "aurora read": (
        lambda: Aurora(SIX, "b").read_latency("a"),
        lambda net: reference.aurora(net, 0, 1, [1], 1, store=False),
    ),
    "fast paxos without a fast quorum": (
        lambda: FastPaxos(NOISY.without("a", "e"), "b").commit_latency("e"),
        lambda net: reference.fast_paxos(net, 4, 1, [1, 2, 3], 3, 3, 1.0),
    ),
    "two-phase commit": (
        lambda: TwoPhaseCommit(groups(NOISY, "bde"), per_participant=1 * ms).commit_latency("a"),
        lambda net: reference.two_phase_commit(net, 0, [(i, EVERY) for i in (1, 3, 4)], per_participant=1 * ms),
    ),
    "two-phase commit in Spanner": (
        lambda: TwoPhaseCommit([Spanner(NOISY, "b"), Spanner(NOISY, "d")]).commit_latency("a"),
        lambda net: reference.two_phase_commit(net, 0, [(1, EVERY), (3, EVERY)], clock=CLOCK),
    ),
    "parallel commit": (
        lambda: TwoPhaseCommit(groups(NOISY, "bde"), parallel=True).commit_latency("a"),
        lambda net: reference.two_phase_commit(net, 0, [(i, EVERY) for i in (1, 3, 4)], True),
    ),
}


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("case", CASES)
def test_latencies_match_a_message_level_simulation(case):
    law, simulate = CASES[case]
    agrees(law(), simulate(network(seed=sorted(CASES).index(case))))


def test_spanner_waits_out_a_sawtooth_between_near_replicas():
    near = 1e-3 * np.array([[0.5, 2, 13], [2, 0.5, 3], [13, 3, 0.5]])
    group = Spanner(Deployment(trips_of("abc", near)), leader="a", overlapped=True)
    net = reference.Network(near, lambda rng, n: 0.0, lambda rng, n: 0.0, TRIALS, 5)
    agrees(group.commit_latency("b"), reference.spanner_commit(net, 1, 0, range(3), CLOCK))
    steady = Spanner(Deployment(trips_of("abc", near)), "a", clock=TrueTime(4 * ms, drift=0.0))
    assert steady.commit_latency("b").mean() == pytest.approx(2 * ms + 8 * ms)
    slow = Spanner(Deployment(NETWORK), "a")
    assert slow.commit_latency("a").mean() == Raft(Deployment(NETWORK), "a").commit_latency("a").mean()
    # within the sawtooth: E max(9, U(2, 14)) ms
    group = Spanner(Deployment(RoundTrips({("a", "b"): 9 * ms}, within=0.0)), leader="a")
    assert group.commit_latency("a").mean() == pytest.approx((9 * 7 / 12 + 11.5 * 5 / 12) * ms)
    assert TrueTime(1 * ms, 0.0).commit_wait.mean() == pytest.approx(2 * ms)


def test_batch_wait_matches_simulation():
    batch = Batch(window=2 * ms, rate=1500)
    waits = reference.batch_waits(np.random.default_rng(3), 2 * ms, 1500, 5000)
    assert len(waits) / 5000 == pytest.approx(batch.size, abs=4 * math.sqrt(3 / 5000))
    # requests of one batch wait together: count batches, not requests
    assert batch.wait.mean() == pytest.approx(waits.mean(), abs=4 * waits.std() / math.sqrt(5000))
    assert batch.wait.cdf(1 * ms) == pytest.approx((waits <= 1 * ms).mean(), abs=4 * 0.5 / math.sqrt(5000))
    plain, batched = Raft(PLAIN, "a"), Raft(PLAIN, "a", batch=batch)
    assert batched.commit_latency("b").mean() == pytest.approx(plain.commit_latency("b").mean() + batch.wait.mean())
    assert batched.messages_per_commit == 4  # 2, and 8 for a batch of 4
    assert plain.messages_per_commit == 10


# --- how protocols compare --------------------------------------------------------------------------------------------


matrices = st.lists(st.integers(1, 300), min_size=15, max_size=15)


def deployment(numbers, **more):
    """Five places at any distances."""
    trips = iter(numbers)
    pairs = {(PLACES[i], PLACES[j]): next(trips) * ms for i in range(5) for j in range(i, 5) if j != i}
    return Deployment(RoundTrips(pairs, within=0.5 * ms), **more)


def seconds(protocol, client="a", operation="commit"):
    return protocol.latency(operation, client).mean()


@pytest.mark.slow
@quick
@given(matrices)
def test_more_acknowledgements_are_never_faster(numbers):
    d = deployment(numbers)
    assert np.all(np.diff([seconds(FlexiblePaxos(d, "b", q1=5, q2=q)) for q in range(1, 6)]) >= 0)
    assert np.all(np.diff([seconds(PrimaryBackup(d, "b", acks=k)) for k in range(5)]) >= 0)
    assert seconds(FlexiblePaxos(d, "b", q1=3, q2=3)) == seconds(MultiPaxos(d, "b")) == seconds(Raft(d, "b"))
    assert seconds(PrimaryBackup(d, "b", acks=2)) == seconds(Raft(d, "b"))
    assert seconds(PrimaryBackup(d, "b")) == seconds(FlexiblePaxos(d, "b", q1=1, q2=5))


@pytest.mark.weekly
@quick
@given(matrices, st.sampled_from(PLACES))
def test_latency_depends_on_the_leader_location(numbers, client):
    d = deployment(numbers)
    here = Raft(d, client)
    # with the leader in its place a client waits for one round: never longer than a leaderless commit without conflicts
    assert seconds(here, client) == pytest.approx(seconds(EPaxos(d), client))
    assert seconds(here, client, "lease") == min(seconds(Raft(d, x), client, "lease") for x in PLACES)
    best = Raft(d)
    assert best.commit_latency().mean() == min(best.with_leader(x).commit_latency().mean() for x in PLACES)
    # reads: from the nearest replica, from the leader, confirmed, through the log
    raft = Raft(d, "c")
    stale, lease, index, follower, log = (
        seconds(raft, client, x) for x in ("stale", "lease", "index", "follower", "log")
    )
    assert stale <= lease <= index == log
    assert follower == pytest.approx(index) if client == "c" else follower >= index - 1e-12 or follower >= stale


@pytest.mark.slow
@quick
@given(matrices, st.sampled_from(PLACES), st.floats(0, 1))
def test_fast_rounds_and_conflicts(numbers, client, rate):
    d = deployment(numbers)
    fast = FastPaxos(d, "b")
    # without collisions a client waits for one round trip, to the fourth nearest
    assert seconds(fast, client) == sorted(d.reach(client, x).trip for x in PLACES)[3]
    mixed = seconds(FastPaxos(d, "b", rate), client)
    quickly, slowly = (seconds(FastPaxos(d, "b", x), client) for x in (0, 1))
    assert mixed == pytest.approx((1 - rate) * quickly + rate * slowly)
    assert seconds(EPaxos(d, rate), client) >= seconds(EPaxos(d), client) - 1e-12


@quick
@given(matrices, st.integers(1, 4))
def test_two_phase_commit_latency_is_bounded_by_its_rounds(numbers, others):
    d = deployment(numbers)
    parts = groups(d, ("b", *PLACES[:others]))
    one, two, parallel = (
        TwoPhaseCommit(parts[:1]),
        TwoPhaseCommit(parts),
        TwoPhaseCommit(parts, parallel=True),
    )
    assert seconds(one) == pytest.approx(seconds(parts[0]))
    assert seconds(one) <= seconds(parallel) + 1e-12
    assert seconds(parallel) <= seconds(two)
    assert seconds(two) <= seconds(one) + seconds(parallel)
    assert seconds(two) <= seconds(TwoPhaseCommit([*parts, *groups(d, "e")])) + 1e-12


@pytest.mark.weekly
def test_far_replicas_that_never_matter_leave_the_moments_finite():
    noisy = Deployment(AWS, list(AWS.places)[:6], message=Exponential(0.5 * ms), storage=Exponential(1 * ms))
    for client in AWS.places:
        law = Raft(noisy, "us-east-1").commit_latency(client)
        near = law.quantile(0.5)
        assert near < law.mean() < near + 1 * ms
    chosen = Raft(noisy)
    assert chosen.commit_latency().mean() == pytest.approx(
        min(chosen.with_leader(x).commit_latency().mean() for x in noisy.up), rel=1e-12
    )


@pytest.mark.weekly
@quick
@given(st.integers(1, 9), st.integers(1, 9), st.integers(1, 9))
def test_flexible_quorums_must_intersect(n, q1, q2):
    d = in_one_spot(n)
    if max(q1, q2) <= n < q1 + q2:
        paxos = FlexiblePaxos(d, q1=q1, q2=q2)
        assert (paxos.q1, paxos.q2, paxos.resilience) == (q1, q2, n - max(q1, q2))
    else:
        with pytest.raises(ValueError, match=r"so that quorums intersect|q[12] \(for \d+ replicas\)"):
            FlexiblePaxos(d, q1=q1, q2=q2)
    both = FlexiblePaxos(d)
    assert both.q1 + both.q2 == n + 1
    fast = FastPaxos(d)
    assert 2 * fast.fast + fast.classic > 2 * n >= 2 * (fast.fast - 1) + fast.classic


def test_distances_in_closed_form():
    raft = Raft(PLAIN, "b")
    assert seconds(raft) == pytest.approx((10 + 25) * ms)
    assert seconds(Raft(PLAIN, "a")) == pytest.approx((1 + 30) * ms)
    assert seconds(Chain(PLAIN), "c") == pytest.approx((30 + 10 + 25 + 45 + 20 + 50) / 2 * ms)
    assert seconds(Chain(PLAIN), "c", "tail") == pytest.approx(50 * ms)
    assert seconds(Spanner(PLAIN, "b"), "d", "strong") == pytest.approx((1 + 60) * ms)
    assert seconds(Spanner(PLAIN, "b"), "d", "stale") == pytest.approx(1 * ms)
    everyone = raft.commit_latency()
    assert everyone.mean() == pytest.approx(np.mean([seconds(raft, x) for x in PLACES]))
    with_noise = Raft(NOISY, "b").commit_latency("a").mean()
    assert with_noise > (10 + 25 + 2 * 4) * ms
    # equal exponential legs: the second fastest of four, and the disk of the leader is not waited for
    star = RoundTrips({(a, b): 0.0 for a in PLACES for b in PLACES}, within=0.0)
    flat = Raft(Deployment(star, storage=Exponential(6 * ms)), "a").round_latency()
    assert flat.mean() == pytest.approx(6 * (1 / 5 + 1 / 4 + 1 / 3) * ms)


def test_deployments_on_a_topology():
    cluster = Topology.grid(
        6,
        regions=["us", "eu"],
        zones=3,
        round_trips=RoundTrips({("us", "eu"): 80 * ms, ("us", "us"): 1 * ms}, 0.2 * ms),
    )
    d = Deployment(cluster, ["usa-1", "usb-1", "eua-1"], ["us", "eu", "usc", "eua-1"])
    assert d.reach("us", "usa-1").trip == 1 * ms
    assert d.reach("eua-1", "eua-1").trip == 0.0
    assert d.reach("usc", "eua-1").trip == 80 * ms
    assert d.between("usa-1", "usb-1").trip == 1 * ms
    assert Raft(d, "usa-1").commit_latency("eu").mean() == pytest.approx(81 * ms)
    assert Deployment(cluster).n == 6
    assert Deployment(cluster, clients=["us"]).nearest("eu") == "eua-1"
    assert hash(d) == hash(Deployment(cluster, ["usa-1", "usb-1", "eua-1"], ["us", "eu", "usc", "eua-1"]))


def test_latency_with_replicas_down():
    hurt = PLAIN.without("b", "c")
    assert hurt.up == ("a", "d", "e")
    assert seconds(Raft(hurt, "a")) == pytest.approx((1 + 90) * ms)
    assert seconds(Chain(hurt), "a") == pytest.approx((1 + 70 + 20 + 90) / 2 * ms)
    with pytest.raises(ValueError, match="commits of FastPaxos need 4 replicas, but only 3 are up"):
        FastPaxos(hurt, "a").path_latency("a")
    with pytest.raises(ValueError, match="commits of Raft need 3 replicas, but only 2 are up"):
        Raft(hurt.without("e"))
    for protocol in all_protocols(PLAIN):
        assert 0 <= protocol.resilience < 5
    tolerated = {p.name: p.resilience for p in all_protocols(PLAIN)}
    assert tolerated == {
        "Raft": 2, "MultiPaxos": 2, "FlexiblePaxos": 1, "PrimaryBackup": 4, "Chain": 4, "EPaxos": 2,
        "FastPaxos": 2, "Spanner": 2, "TwoPhaseCommit": 2, "Aurora": 1,
    }  # fmt: skip
    messages = {p.name: p.messages_per_commit for p in all_protocols(PLAIN)}
    assert messages == {
        "Raft": 10, "MultiPaxos": 10, "FlexiblePaxos": 10, "PrimaryBackup": 10, "Chain": 6, "EPaxos": 14,
        "FastPaxos": 14, "Spanner": 10, "TwoPhaseCommit": 21, "Aurora": 12,
    }  # fmt: skip


@pytest.mark.parametrize(
    "make",
    [
        lambda d: Raft(d, "e"),
        lambda d: FlexiblePaxos(d, "e", q1=2, q2=4),
        lambda d: FastPaxos(d, "e"),
        EPaxos,
        lambda d: Spanner(d, "e"),
        lambda d: TwoPhaseCommit(groups(d, "ee")),
        lambda d: Aurora(d, "e"),
    ],
)
def test_commits_go_on_with_as_many_failures_as_are_tolerated_and_no_more(make):
    tolerated = make(PLAIN).resilience
    whole = seconds(make(PLAIN), "e")
    for down in range(1, tolerated + 1):
        hurt = seconds(make(PLAIN.without(*"dcba"[:down])), "e")
        assert hurt >= whole
    with pytest.raises(ValueError, match=r"need \d+ replicas, but only \d+ are up"):
        make(PLAIN.without(*"dcba"[: tolerated + 1])).commit_latency("e")


def all_protocols(d):
    return [
        Raft(d), MultiPaxos(d), FlexiblePaxos(d, q1=4, q2=2), PrimaryBackup(d), Chain(d), EPaxos(d),
        FastPaxos(d), Spanner(d), TwoPhaseCommit(groups(d, "ab")), Aurora(d, "a"),
    ]  # fmt: skip


@pytest.mark.slow
def test_results_can_be_displayed():
    for protocol in all_protocols(PLAIN):
        frame = protocol.to_frame()
        assert len(frame) == 5 * (1 + len(protocol.reads))
        assert {"client", "share", "operation", "mean_ms", "p99.9_ms"} <= set(frame.columns)
        assert np.isfinite(frame.mean_ms).all()
        assert protocol.name in str(protocol)
        protocol.plot()
        plt.close("all")
    table = compare_protocols(all_protocols(PLAIN)[:4])
    assert set(table.protocol) == {"Raft", "MultiPaxos", "FlexiblePaxos", "PrimaryBackup"}
    assert "round_trip_ms" in PLAIN.to_frame()
    assert "5 replicas" in PLAIN.title


# --- bad input --------------------------------------------------------------------------------------------------------


LACKING = RoundTrips({("a", "b"): 0.01, ("b", "c"): 0.01}, within=0.001)


@pytest.mark.parametrize(
    ("make", "sentence"),
    [
        (lambda: Raft(Deployment(LACKING)), "no round trip between 'a' and 'c': add the pair"),
        (lambda: Raft(Deployment(RoundTrips({("a", "b"): 0.01}))), "no round trip within 'a'"),
        (lambda: place_replicas(LACKING, 2), "no round trip between 'a' and 'c': add the pair"),
        (lambda: Deployment(NETWORK, ["a", "f"]), "there is no location 'f' in the network"),
        (lambda: Deployment(NETWORK, clients=["us"]), "there is no location 'us' in the network"),
        (
            lambda: Deployment(AWS, ["us-east-3"]),
            r"there is no location 'us-east-3' in the network; did you mean 'us-east-2'\?",
        ),
        (lambda: Deployment(NETWORK, []), "replicas is empty"),
        (
            lambda: Deployment(NETWORK, clients=["a", "b", "a"]),
            "clients lists 'a' more than once: give a mapping of locations to shares",
        ),
        (
            lambda: Deployment(Topology.grid(zones=3, round_trips=AWS), ["a-1", "a-1"]),
            "replicas lists the node 'a-1' more than once: give each replica its own node",
        ),
        (
            lambda: Deployment(RoundTrips({("a", "a-1"): 1.0}), ["a", "a", "a-1"]),
            "the deployment uses the replica name 'a-1' more than once: rename the locations",
        ),
        (
            lambda: Deployment(NETWORK, clients={"a": 0, "b": 1}),
            "the share of clients in 'a' is 0: omit this location",
        ),
        (lambda: Deployment(NETWORK, clients={"a": -1}), "non-negative"),
        (lambda: Deployment(Topology.grid(zones=3)), "the topology has no round trips"),
        (lambda: Deployment(NETWORK, down=["x"]), "there is no replica 'x'"),
        (lambda: Deployment(NETWORK, ["a"], down=["a"]), "all replicas are down"),
        (lambda: Raft(PLAIN, "x"), "there is no replica 'x' among a, b, c, d, e"),
        (lambda: Raft(PLAIN.without("a"), "a"), "replica 'a' is down: choose one of b, c, d, e"),
        (lambda: Raft(PLAIN, "a").commit_latency("x"), "there is no location 'x' in the network"),
        (
            lambda: Raft(PLAIN, "a").read_latency("a", "leas"),
            r"Raft has no read mode 'leas' \(its modes are index, lease, log.*; did you mean 'lease'",
        ),
        (lambda: TwoPhaseCommit(groups(PLAIN, "a")).read_latency("a"), "no reads of its own"),
        (
            lambda: FlexiblePaxos(PLAIN, q1=2, q2=3),
            r"q1 \+ q2 must exceed the 5 replicas so that quorums intersect \(got q1 =",
        ),
        (lambda: FlexiblePaxos(PLAIN, q1=6, q2=3), r"q1 \(for 5 replicas\) must be an integer from 1 to 5 \(got 6\)"),
        (lambda: FlexiblePaxos(PLAIN, q1=5, q2=0), r"q2 \(for 5 replicas\) must be an integer from 1 to 5 \(got 0\)"),
        (lambda: PrimaryBackup(PLAIN, acks=5), r"acks \(for 4 backups\) must be an integer from 0 to 4 \(got 5\)"),
        (lambda: FastPaxos(PLAIN, conflict_rate=2), r"conflict rate must .*got 2"),
        (lambda: EPaxos(PLAIN, conflict_rate=math.nan), r"the conflict rate must .*got nan"),
        (
            lambda: Aurora(Deployment(NETWORK), "a", write=2, read=4),
            r"with 5 replicas, write \+ read must exceed 5 and write must exceed 2\.5",
        ),
        (
            lambda: Aurora(Deployment(NETWORK), "a", write=4, read=7),
            r"read \(for 5 replicas\) must be an integer from 1 to 5 \(got 7\)",
        ),
        (lambda: Aurora(Deployment(NETWORK), "x"), "there is no location 'x' in the network"),
        (lambda: Batch(0, 1), r"the window of a batch must .*got 0"),
        (lambda: Batch(1, -1), r"the request rate must be a positive number of requests per second \(got -1\)"),
        (lambda: TrueTime(-1), r"delay of the time masters must .*got -1"),
        (lambda: TrueTime(poll=0), r"the poll interval must .*got 0"),
        (lambda: TwoPhaseCommit([]), "a transaction has no participants"),
        (
            lambda: TwoPhaseCommit([Spanner(PLAIN)], parallel=True),
            "Spanner cannot coordinate a parallel commit: omit `parallel`, or use Raft",
        ),
        (
            lambda: fit_two_phase_commit([1, 2], [0.1]),
            r"participants, means and errors must have the same length \(got 2, 1 and 1\)",
        ),
        (lambda: fit_two_phase_commit([2, 2], [0.1, 0.2]), "two different numbers"),
        (
            lambda: fit_two_phase_commit([1, 2], [0.1, 0.2], [0.0, 0.1]),
            r"errors must be standard deviations above 0 seconds \(got 0\)",
        ),
        (lambda: place_replicas(NETWORK, 6), r"n \(for 5 candidates\) must be an integer from 1 to 5 \(got 6\)"),
        (
            lambda: place_replicas(NETWORK, 3, quorum=4),
            r"quorum \(for 3 replicas\) must be an integer from 1 to 3 \(got 4\)",
        ),
        (
            lambda: place_replicas(NETWORK, 3, objective="p99"),
            r"the objective must be 'mean' or a percentile such as 0\.99 \(got 'p99'\)",
        ),
        (lambda: place_replicas(NETWORK, 3, objective=99), r"did you mean 0.99"),
        (
            lambda: place_replicas(NETWORK, 3, objective=0),
            r"the objective must be 'mean' or a percentile above 0 \(got 0\)",
        ),
        (lambda: place_replicas(NETWORK, 3, reads="lease"), r"reads must be 'leader' or 'nearest' \(got 'lease'\)"),
        (lambda: place_replicas(NETWORK, 2, candidates=["a", "a"]), "a candidate appears more than once"),
        (lambda: place_replicas(NETWORK, 2, read_share=1.5), r"read_share must .*got 1.5"),
    ],
)
def test_invalid_input_has_a_one_sentence_error(make, sentence):
    with pytest.raises(ValueError, match=sentence):
        make()


@pytest.mark.parametrize(
    ("make", "sentence"),
    [
        (lambda: Deployment({"a": 1}), r"the network must be RoundTrips or a Topology \(got \{'a': 1\}\)"),
        (lambda: Deployment(NETWORK, "abc"), r"replicas must be a list of names \(got 'abc'\)"),
        (
            lambda: Deployment(NETWORK, message=0.1),
            r"message must be a latency, such as Exponential\(5 \* ms\) or a column of durations \(got 0\.1\)",
        ),
        (lambda: Raft(NETWORK), r"the deployment must be a Deployment\(network, replicas, clients\) \(got"),
        (lambda: Raft(PLAIN, batch=3), r"batch must be a Batch\(window, rate\) \(got 3\)"),
        (lambda: Spanner(PLAIN, clock=3), r"the clock must be a TrueTime\(delay, drift, poll\) \(got 3\)"),
        (lambda: TwoPhaseCommit([PLAIN]), r"each participant must be a protocol with a leader, such as Raft \(got"),
    ],
)
def test_invalid_types_have_a_one_sentence_error(make, sentence):
    with pytest.raises(TypeError, match=sentence):
        make()
