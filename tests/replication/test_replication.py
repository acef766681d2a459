"""Replication and staleness: published figures, numpy twins, closed forms, and bad input."""

import math

import matplotlib as mpl
import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from paths import DATA
from reference import replication as reference

from scalemodel.latency import (
    Constant,
    Discrete,
    Empirical,
    Erlang,
    Exponential,
    LogNormal,
    Mixture,
    Pareto,
    Uniform,
    kth_of,
    p99,
    slowest,
)
from scalemodel.replication import LEVELS, Cassandra, DynamoDB, Replication, ReplicationMixture, replication_table
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms

mpl.use("Agg")
TABLE4 = pd.read_csv(DATA / "pbs_table4.csv")


def fits():
    """The legs of PBS's production settings: write, and the other three."""
    found = {}
    for row in pd.read_csv(DATA / "pbs_legs.csv").itertuples():
        parts = [Pareto(row.pareto_scale_ms * ms, row.pareto_shape), Exponential(ms / row.exponential_rate_per_ms)]
        law = Mixture(parts, [row.pareto_weight, 1 - row.pareto_weight])
        found.setdefault(row.setting, {})[row.legs] = law
    return found


FITS = fits()


def pbs(setting, n, r, w, **more):
    if setting == "WAN":
        legs = FITS["LNKD-DISK"]

        def ways(leg, home):
            return [legs[leg] if i == home else legs[leg] + 75 * ms for i in range(n)]

        return ReplicationMixture(
            Replication(
                n, r, w,
                write=ways("write", a), ack=ways("others", a), read=ways("others", b), response=ways("others", b),
            )
            for a in range(n)
            for b in range(n)
        )  # fmt: skip
    legs = FITS[setting]
    return Replication(n, r, w, write=legs["write"], ack=legs["others"], **more)


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("row", list(TABLE4.itertuples(index=False)), ids=lambda row: f"{row[0]}-r{row[1]}w{row[2]}")
def test_latencies_of_the_pbs_table_4(row):
    store = pbs(row[0], 3, row[1], row[2])
    assert 1e3 * store.read_latency().quantile(0.999) == pytest.approx(row[3], rel=0.04)
    assert 1e3 * store.write_latency().quantile(0.999) == pytest.approx(row[4], rel=0.04)


@pytest.mark.parametrize(
    ("setting", "r", "w", "exact"),
    [
        ("LNKD-SSD", 1, 1, 1.9682),
        ("LNKD-SSD", 1, 2, 1.8537),
        ("LNKD-DISK", 1, 1, 52.148),
        ("LNKD-DISK", 1, 2, 48.264),
        ("LNKD-DISK", 2, 1, 14.139),
        ("YMMR", 1, 1, 1460.37),
        ("YMMR", 1, 2, 1436.2),
        ("YMMR", 2, 1, 218.53),
    ],
)
def test_the_exact_t_visibility_that_the_paper_understates(setting, r, w, exact):
    t = 1e3 * pbs(setting, 3, r, w).t_visibility(0.999)
    assert t == pytest.approx(exact, rel=5e-4)
    (published,) = TABLE4.query("setting == @setting and r == @r and w == @w")["t_visibility_99.9_ms"]
    assert 1.01 < t / published < 1.16


@pytest.mark.slow(after=7)
@pytest.mark.parametrize(
    ("setting", "n", "t", "consistent"),
    [
        ("LNKD-SSD", 3, 0, 0.973607),
        ("LNKD-SSD", 3, 5, 0.999993),
        ("LNKD-DISK", 3, 0, 0.43669),
        ("LNKD-DISK", 3, 10, 0.92621),
        ("LNKD-DISK", 2, 0, 0.57585),
        ("LNKD-DISK", 10, 0, 0.21031),
        ("YMMR", 3, 0, 0.88722),
        ("WAN", 3, 0, 0.33364),
    ],
)
def test_the_probability_of_a_consistent_read(setting, n, t, consistent):
    assert 1 - pbs(setting, n, 1, 1).staleness(t * ms) == pytest.approx(consistent, abs=7e-5)


@pytest.mark.slow
def test_immediate_staleness_with_discontinuous_densities():
    """Pareto's legs begin at a jump. The integral over a grid twenty times as fine gives these digits."""
    for r, w, stale in ((2, 1, 0.2372802), (1, 1, 0.5633113), (1, 2, 0.2871761)):
        store = pbs("LNKD-DISK", 3, r, w)
        assert store.staleness(0.0) == pytest.approx(stale, abs=1e-6)
        legs = FITS["LNKD-DISK"]
        (row,) = replication_table(3, r, w, write=legs["write"], ack=legs["others"], times=[0.0]).to_dict("records")
        assert row["stale_at_0ms"] == pytest.approx(stale, abs=2e-6)


@pytest.mark.slow
def test_asking_only_r_replicas_is_less_stale_than_waiting_for_the_fastest():
    # PBS says that it does not matter; the fastest answer comes from a replica that was asked early
    for setting, consistent in (("LNKD-SSD", 0.9751), ("LNKD-DISK", 0.4447), ("YMMR", 0.8935)):
        assert 1 - pbs(setting, 3, 1, 1, send_to="r").staleness(0.0) == pytest.approx(consistent, abs=2e-4)


LAWS = [
    lambda x: Exponential((1 + 9 * x) * ms),
    lambda x: Erlang(3, (1 + 9 * x) * ms),
    lambda x: LogNormal((1 + 5 * x) * ms, 0.8),
    lambda x: Mixture([Pareto((0.2 + x) * ms, 2.5), Exponential(8 * ms)], [0.8, 0.2]),
    lambda x: Uniform(x * ms, (3 + 4 * x) * ms),
    lambda x: Exponential(3 * ms) + (1 + x) * ms,
]


@pytest.mark.weekly
@pytest.mark.parametrize("case", range(12))
def test_heterogeneous_staleness_against_simulation(case):
    rng = np.random.default_rng(case)
    n = int(rng.integers(2, 5))
    legs = [[LAWS[rng.integers(len(LAWS))](rng.random()) for _ in range(n)] for _ in range(4)]
    samples = 200_000
    _, _, waits = reference.wars(legs, samples, case)
    drawn = Replication(n, 1, 1, write=legs[0], ack=legs[1], read=legs[2], response=legs[3]).simulate(samples, case)
    for r in range(1, n + 1):
        for w in range(1, n + 1):
            store = Replication(n, r, w, write=legs[0], ack=legs[1], read=legs[2], response=legs[3])
            if r + w > n:
                assert store.strict
                assert store.staleness(0.0) == 0.0
                assert (waits[r, w] <= 0).all()
                continue
            for t in (0.0, 2 * ms, 8 * ms):
                exact = store.staleness(t)
                error = math.sqrt(exact * (1 - exact) / samples) + 1e-6
                assert abs((waits[r, w] > t).mean() - exact) < 4 * error
                assert abs(drawn.staleness(t, r, w) - exact) < 4 * error


def drawn_stale(legs, t, r, w, seed=5, samples=200_000, **more):
    """Return the share of stale reads by the slow twin."""
    _, _, waits = reference.wars(legs, samples, seed, **more)
    return (waits[r, w] > t).mean(), samples


def close(exact, drawn, samples):
    return abs(exact - drawn) < 4 * math.sqrt(exact * (1 - exact) / samples) + 1e-6


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize(("n", "r", "w"), [(4, 1, 1), (4, 2, 1), (5, 2, 2)])
def test_atoms_are_integrated_exactly(n, r, w):
    # constant ways back, and replicas whose answers come at the very same time
    legs = [
        [Exponential(4 * ms)] * n,
        [Constant(1 * ms)] * n,
        [Constant(0.5 * ms)] * (n // 2) + [Exponential(1 * ms)] * (n - n // 2),
        [Constant(1 * ms)] * n,
    ]
    store = Replication(n, r, w, write=legs[0], ack=legs[1], read=legs[2], response=legs[3])
    for t in (0.0, 3 * ms):
        assert close(store.staleness(t), *drawn_stale(legs, t, r, w))


def test_the_coordinator_on_a_replica():
    law = Exponential(4 * ms)
    here = [[Constant(0.0)] + [law] * 3 for _ in range(4)]
    # its own answer is the first, and it holds every write
    assert Replication(4, 1, 2, write=law, coordinator=0).staleness(0.0) == pytest.approx(0.0, abs=1e-12)
    assert Replication(4, 1, 1, write=law, coordinator=0).write_latency().quantile(0.999) == 0.0
    moved = Replication(4, 1, 1, write=here[0], read=[law] * 4)  # the read has another coordinator
    assert close(moved.staleness(0.0), *drawn_stale([here[0], here[1], [law] * 4, [law] * 4], 0.0, 1, 1))
    assert Replication(4, 2, 2, write=law, coordinator=0).read_latency().quantile(0.9) == pytest.approx(
        Replication(3, 1, 1, write=law).read_latency().quantile(0.9)
    )


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("handed", [False, True])
def test_answers_that_differ_are_repaired_in_a_second_round(handed):
    laws, samples = [Exponential(x * ms) for x in (2, 4, 8)], 300_000
    handoff = Exponential(20 * ms) if handed else None
    store = Replication(3, 2, 2, write=laws, down=[1] if handed else (), handoff=handoff)
    rng = np.random.default_rng(3)
    write, ack, read, response = (
        np.stack([law.quantile(rng.random(samples)) for law in laws], axis=1) for _ in range(4)
    )
    commit = np.sort(write + ack, axis=1)[:, 1]
    if handoff is not None:
        write[:, 1] = handoff.quantile(rng.random(samples))
    order = np.argsort(read + response, axis=1)[:, :2]
    for t in (0.0, 5 * ms):
        stale = np.take_along_axis(write - read > commit[:, None] + t, order, axis=1)
        assert close(store.disagreement(t), (stale.any(axis=1) & ~stale.all(axis=1)).mean(), samples)
    assert store.repaired_read_latency(0.0).mean() > store.read_latency().mean()
    assert Replication(3, 1, 1, write=laws).disagreement(0.0) == 0.0


def test_replicas_that_are_down():
    law = Exponential(4 * ms)
    three, two = Replication(4, 1, 2, write=law, down=[3]), Replication(3, 1, 2, write=law)
    assert three.staleness(1 * ms) == pytest.approx(two.staleness(1 * ms), rel=1e-9)
    assert three.write_latency().quantile(0.99) == two.write_latency().quantile(0.99)
    assert (three.read_resilience, three.write_resilience) == (2, 1)
    assert three.strict == two.strict
    assert Replication(3, 2, 1, write=law, down=2).strict


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["1", "3"])
@pytest.mark.parametrize("r", [1, 2, 3])
def test_sloppy_quorums_break_the_overlap_guarantee(r):
    law, handoff = Exponential(4 * ms), Exponential(50 * ms)
    sloppy = Replication(3, r, 2, write=law, down=[1, 2], handoff=handoff)
    assert not sloppy.strict
    for t in (0.0, 30 * ms):
        share, samples = drawn_stale([[law] * 3] * 4, t, r, 2, handoffs=[None, handoff, handoff])
        assert close(sloppy.staleness(t), share, samples)
        assert close(sloppy.staleness(t), sloppy.simulate(samples, seed=9).staleness(t), samples)
    if r == 2:
        assert sloppy.staleness(0.0) > 0.1


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("send_to", ["r", "closest"])
def test_reads_that_are_sent_to_r_replicas_only(send_to):
    laws = [Exponential(x * ms) for x in (2, 3, 5, 9)]
    store = Replication(4, 2, 1, write=laws, send_to=send_to)
    samples = 300_000
    drawn = store.simulate(samples, seed=2)
    for t in (0.0, 4 * ms):
        assert close(store.staleness(t), drawn.staleness(t), samples)
    assert drawn.read_quantile(0.9) == pytest.approx(store.read_latency().quantile(0.9), rel=0.02)
    # two of these four replicas, at random or the first two, by brute force
    rng = np.random.default_rng(0)
    write, ack, read = (np.stack([law.quantile(rng.random(samples)) for law in laws], axis=1) for _ in range(3))
    commit = (write + ack).min(axis=1)
    absent = write - read > commit[:, None]
    pick = np.argsort(rng.random((samples, 4)), axis=1)[:, :2] if send_to == "r" else np.tile([0, 1], (samples, 1))
    assert close(store.staleness(0.0), np.take_along_axis(absent, pick, axis=1).all(axis=1).mean(), samples)


def test_mixed_disks_of_the_pbs_article():
    # CACM 2014: one and two disks of three (35, 43) agree with the exact value, three (45.5) do not
    disk, flash = FITS["LNKD-DISK"]["write"], FITS["LNKD-SSD"]["write"]
    for disks, seconds in ((1, 34.02), (2, 43.78), (3, 52.15)):
        store = Replication(3, 1, 1, write=[disk] * disks + [flash] * (3 - disks), ack=flash)
        assert 1e3 * store.t_visibility(0.999) == pytest.approx(seconds, rel=1e-3)


def test_k_staleness():
    def fresh(r, w, k):
        return 1 - Replication(3, r, w, write=Exponential(0.01)).k_staleness(k)

    assert [round(fresh(1, 1, k), 4) for k in (2, 3)] == [0.5556, 0.7037]
    assert [round(fresh(1, 2, k), 4) for k in (1, 2)] == [0.6667, 0.8889]
    assert fresh(1, 1, 5) > 0.868
    assert fresh(1, 2, 5) > 0.995
    assert fresh(2, 2, 1) == 1.0


def test_known_bugs_of_other_tools_are_absent():
    # pbs-predictor draws the way back of a read from that of a write: 54.3 ms in the place of 3.43
    wide = pbs("WAN", 3, 1, 1)
    assert 1e3 * wide.read_latency().quantile(0.999) == pytest.approx(3.43, abs=0.02)
    # Cassandra's predictor never draws the slowest of the replicas, and shifts the others
    slow = Replication(3, 3, 1, write=Exponential(1 * ms), read=[Exponential(1 * ms)] * 2 + [Constant(1.0)])
    assert slow.read_latency().quantile(0.01) > 1.0
    drawn = slow.simulate(10_000)
    assert drawn.read_quantile(0.01) > 1.0


def test_table_rows_match_individual_replications():
    legs = FITS["YMMR"]
    table = replication_table(range(1, 6), write=legs["write"], ack=legs["others"], times=(0.0, 0.02))
    assert len(table) == 1 + 4 + 9 + 16 + 25
    assert (table.query("r + w > n")["stale_at_0ms"] == 0).all()
    for n, r, w in ((3, 1, 1), (3, 2, 1), (5, 2, 2), (4, 3, 2), (1, 1, 1)):
        (row,) = table.query("n == @n and r == @r and w == @w").to_dict("records")
        store = pbs("YMMR", n, r, w)
        assert row["read_p99.9_ms"] == pytest.approx(1e3 * store.read_latency().quantile(0.999), rel=1e-9)
        assert row["write_p50_ms"] == pytest.approx(1e3 * store.write_latency().quantile(0.5), rel=1e-9)
        assert row["stale_at_20ms"] == pytest.approx(store.staleness(0.02), rel=2e-5, abs=1e-15)
        assert row["t_visibility_99.9_ms"] == pytest.approx(1e3 * store.t_visibility(0.999), rel=3e-4)
        assert (row["read_resilience"], row["write_resilience"]) == (n - r, n - w)


@pytest.mark.slow
def test_one_pass_is_the_same_for_any_number_of_threads_and_has_intervals():
    store = pbs("LNKD-DISK", 3, 1, 1)
    one, two = store.simulate(200_000, seed=3), store.simulate(200_000, seed=3)
    assert (one.stale == two.stale).all()
    assert (one.stale != store.simulate(200_000, seed=4).stale).any()
    for r, w in ((1, 1), (1, 2), (2, 1)):
        exact = pbs("LNKD-DISK", 3, r, w)
        low, high = one.staleness_interval(0.01, r, w, level=0.9999)
        assert low < exact.staleness(0.01) < high
        early, late = one.t_visibility_interval(0.99, r, w, level=0.9999)
        assert early < exact.t_visibility(0.99) < late
    assert one.staleness(0.0, 2, 2) == 0.0
    assert one.t_visibility(0.999, 3, 1) == 0.0
    assert store.staleness(0.01, method="monte_carlo", samples=100_000) == pytest.approx(0.0738, abs=0.004)
    assert store.t_visibility(0.9, method="monte_carlo", samples=100_000) == pytest.approx(
        store.t_visibility(0.9), rel=0.05
    )
    assert len(one.to_frame()) == 9
    assert one.plot().get_xlabel()


def test_simulation_preserves_gaps_and_point_masses():
    # a tenth of the answers takes a hundred times as long, nothing between; and an atom
    gap = Mixture([Uniform(1 * ms, 2 * ms), Uniform(0.1, 0.2)], [0.9, 0.1])
    drawn = Replication(1, 1, 1, write=gap, ack=Constant(0.0), read=Empirical([1 * ms, 5 * ms])).simulate(300_000)
    assert drawn.write_quantile(0.899) == pytest.approx(gap.quantile(0.899), rel=0.02)
    assert drawn.write_quantile(0.902) == pytest.approx(gap.quantile(0.902), rel=0.02)
    assert drawn.read_quantile(0.1) == pytest.approx(2 * ms, rel=0.02)
    assert drawn.read_quantile(0.5) == pytest.approx(6 * ms, rel=0.02)


TRIPS = RoundTrips({("us", "eu"): 80 * ms, ("us", "ap"): 150 * ms, ("eu", "ap"): 220 * ms}, within=0.5 * ms)
PLACES = Topology.grid(9, regions=["us", "eu", "ap"], round_trips=TRIPS)
LEG = LogNormal(1 * ms, 0.8)


def cassandra(**more):
    return Cassandra(PLACES, {"us": 3, "eu": 3, "ap": 3}, local="us", write=LEG, **more)


@pytest.mark.slow
def test_consistency_levels_wait_for_the_right_replicas():
    store = cassandra()
    near, eu = LEG + LEG + 0.5 * ms, LEG + LEG + 80 * ms
    ap = LEG + LEG + 150 * ms
    everyone = [near] * 3 + [eu] * 3 + [ap] * 3
    expected = {
        "ONE": kth_of(1, everyone),
        "TWO": kth_of(2, everyone),
        "THREE": kth_of(3, everyone),
        "QUORUM": kth_of(5, everyone),
        "LOCAL_ONE": kth_of(1, [near] * 3),
        "LOCAL_QUORUM": kth_of(2, [near] * 3),
        "EACH_QUORUM": slowest([kth_of(2, [near] * 3), kth_of(2, [eu] * 3), kth_of(2, [ap] * 3)]),
        "ALL": slowest(everyone),
    }
    for level in LEVELS:
        for p in (0.5, 0.999):
            assert store.at(writes=level).write_latency().quantile(p) == pytest.approx(
                expected[level].quantile(p), rel=1e-6
            )
    assert store.at("QUORUM").read_latency().quantile(0.9) == pytest.approx(
        slowest([near] * 3 + [eu] * 2).quantile(0.9)
    )
    assert store.at("LOCAL_ONE").read_latency().quantile(0.9) == pytest.approx(near.quantile(0.9))


def test_speculative_retry_asks_one_more():
    plain, spared = cassandra(reads="ALL"), cassandra(speculative_retry=p99, reads="ALL")
    near = LEG + LEG + 0.5 * ms
    after = near.quantile(0.99)
    for t in (2 * ms, after, after + 3 * ms):
        assert spared.at("LOCAL_ONE").read_latency().sf(t) == pytest.approx(near.sf(t) * near.sf(t - after), rel=1e-6)
    spared_two, plain_two = (store.at("LOCAL_QUORUM").read_latency() for store in (spared, plain))
    assert spared_two.quantile(0.999) < plain_two.quantile(0.999)
    assert spared.read_latency().quantile(0.9) == plain.read_latency().quantile(0.9)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["LOCAL_ONE-LOCAL_ONE", "LOCAL_ONE-EACH_QUORUM"])
@pytest.mark.parametrize(
    ("read", "write"),
    [("LOCAL_ONE", "LOCAL_ONE"), ("LOCAL_ONE", "LOCAL_QUORUM"), ("ONE", "QUORUM"), ("LOCAL_ONE", "EACH_QUORUM")],
)
def test_staleness_of_levels_against_simulation(read, write):
    samples = 200_000
    rng = np.random.default_rng(1)
    ways = [0.25 * ms] * 3 + [40 * ms] * 3 + [75 * ms] * 3
    arrive, acked = (np.stack([LEG.quantile(rng.random(samples)) + way for way in ways], axis=1) for _ in range(2))
    acked += arrive
    reads = LEG.quantile(rng.random(samples)) + ways[0]
    commit = {
        "LOCAL_ONE": acked[:, :3].min(axis=1),
        "LOCAL_QUORUM": np.sort(acked[:, :3], axis=1)[:, 1],
        "QUORUM": np.sort(acked, axis=1)[:, 4],
        "EACH_QUORUM": np.max([np.sort(acked[:, i : i + 3], axis=1)[:, 1] for i in (0, 3, 6)], axis=0),
    }[write]
    for t in (0.0, 1 * ms):
        exact = cassandra(reads=read, writes=write).staleness(t)
        assert close(exact, (arrive[:, 0] - reads > commit + t).mean(), samples)


@pytest.mark.slow
def test_prices_of_levels():
    store = cassandra()
    prices = store.prices().set_index("level")
    assert list(prices.index) == list(LEVELS)
    assert prices["answers_alone"].to_dict() == {
        "LOCAL_ONE": True, "ONE": True, "TWO": True, "THREE": True, "LOCAL_QUORUM": True,
        "QUORUM": False, "EACH_QUORUM": False, "ALL": False,
    }  # fmt: skip
    assert list(prices["resilience"]) == [2, 8, 7, 6, 1, 4, 1, 0]
    assert prices.loc[["LOCAL_QUORUM", "QUORUM", "EACH_QUORUM", "ALL"], "strict"].all()
    assert (prices.loc[["QUORUM", "ALL"], "stale_at_0ms"] == 0).all()
    weakest = store.at("LOCAL_ONE", "LOCAL_ONE")
    assert prices.loc["LOCAL_ONE", "t_visibility_99.9_ms"] == pytest.approx(1e3 * weakest.t_visibility(0.999))
    assert weakest.staleness(weakest.t_visibility(0.99)) == pytest.approx(0.01, rel=1e-6)
    assert "us" in str(store)


@pytest.mark.slow(after=3)
@pytest.mark.parametrize(
    ("store", "level", "resilience"),
    [
        (Replication(3, 1, 2, write=LEG), "r = 1", (2, 1)),
        (Replication(3, 2, 3, write=LEG, send_to="r"), "r = 2", (1, 0)),
        (Replication(3, 1, 1, write=LEG, down=[0]), "r = 1", (1, 1)),
        (cassandra(reads="LOCAL_ONE", writes="LOCAL_QUORUM"), "LOCAL_ONE", (2, 1)),
        (Cassandra(PLACES, {"us": 1}, local="us", reads="ONE", writes="ALL", write=LEG), "ONE", (0, 0)),
        (DynamoDB(write=LEG), "eventually consistent", (2, 1)),
    ],
    ids=lambda value: type(value).__name__,
)
def test_stores_share_one_interface(store, level, resilience):
    assert store.read_level == level
    assert (store.read_resilience, store.write_resilience) == resilience
    assert store.read_latency().mean() > 0 < store.write_latency().mean()
    assert store.strict == (store.t_visibility(1 - 1e-9) == 0)
    assert store.staleness(0.0) >= store.staleness(1 * ms)


def test_dynamodb_reads():
    table = DynamoDB(write=Exponential(1 * ms), read=Exponential(0.5 * ms))
    samples = 300_000
    rng = np.random.default_rng(1)
    write, ack = rng.exponential(1 * ms, (2, samples, 2))
    stale = write[:, 0] - rng.exponential(0.5 * ms, samples) > (write + ack).min(axis=1)
    exact = table.staleness(0.0)
    assert close(1.5 * exact, stale.mean(), samples)
    sure = DynamoDB(write=Exponential(1 * ms), read=Exponential(0.5 * ms), consistent=True)
    assert sure.staleness(0.0) == 0.0
    assert table.t_visibility(0.999) > 0 == sure.t_visibility(0.999)
    assert len(table.to_frame()) == 2


@pytest.mark.slow
@settings(max_examples=25, deadline=None)
@given(
    n=st.integers(2, 5), data=st.data(), t=st.floats(0, 0.05), mean=st.floats(0.5, 20), back=st.floats(0.5, 20)
)  # fmt: skip
def test_staleness_falls_with_time_r_and_w(n, data, t, mean, back):
    r = data.draw(st.integers(1, n - 1))
    w = data.draw(st.integers(1, n - 1))
    legs = {"write": Exponential(mean * ms), "ack": Exponential(back * ms)}
    stale = Replication(n, r, w, **legs).staleness(t)
    assert 0 <= stale <= 1
    assert Replication(n, r, w, **legs).staleness(t + 1 * ms) <= stale + 1e-9
    assert Replication(n, r, w + 1, **legs).staleness(t) <= stale + 1e-9
    assert Replication(n, r + 1, w, **legs).staleness(t) <= stale + 1e-9


EXP = Exponential(1 * ms)


@pytest.mark.parametrize(
    ("make", "error", "says"),
    [
        (
            lambda: Replication(3, 0, 1, write=EXP),
            ValueError,
            r"r \(for n = 3 replicas\) must be an integer from 1 to 3 \(got 0\)",
        ),
        (
            lambda: Replication(3, 4, 1, write=EXP),
            ValueError,
            r"r \(for n = 3 replicas\) must be an integer from 1 to 3 \(got 4\)",
        ),
        (
            lambda: Replication(3, 1, 4, write=EXP),
            ValueError,
            r"w \(for n = 3 replicas\) must be an integer from 1 to 3 \(got 4\)",
        ),
        (
            lambda: Replication(0, 1, 1, write=EXP),
            ValueError,
            r"n, the number of replicas, must be an integer from 1 to 1001 \(got 0\)",
        ),
        (
            lambda: Replication(3, 1, 1, write=5.0),
            TypeError,
            r"write must be a latency, such as Exponential\(5 \* ms\), or one per",
        ),
        (
            lambda: Replication(3, 1, 1, write="fast"),
            TypeError,
            r"write must be a latency, such as Exponential\(5 \* ms\), or one per",
        ),
        (lambda: Replication(3, 1, 1, write=[EXP, EXP]), ValueError, "2 latencies for 3 replicas"),
        (
            lambda: Replication(2, 1, 1, write=[EXP, "x"]),
            TypeError,
            r"write must contain only latencies, such as Exponential\(5 \* ms\) \(got",
        ),
        (lambda: Replication(3, 1, 1, write=EXP, send_to="none"), ValueError, r"send_to must .*got 'none'"),
        (lambda: Replication(3, 1, 1, write=EXP, coordinator=3), ValueError, r"coordinator must .*got 3"),
        (
            lambda: Replication(3, 1, 1, write=EXP, coordinator=1, down=[1]),
            ValueError,
            "the coordinator, replica 1, is down: choose another replica",
        ),
        (lambda: Replication(3, 2, 2, write=EXP, down=[0, 1]), ValueError, "only 1 of 3 replicas are up"),
        (lambda: Replication(3, 1, 1, write=EXP, handoff=EXP), ValueError, "no replica is down"),
        (lambda: Replication(3, 1, 1, write=EXP, down=[1], handoff=3), TypeError, r"handoff must .*got 3"),
        (
            lambda: Replication(3, 1, 1, write=EXP).staleness(-1),
            ValueError,
            r"t must be a finite time after the commit, 0 s or more \(got -1\)",
        ),
        (
            lambda: Replication(3, 1, 1, write=EXP).staleness(math.nan),
            ValueError,
            r"t must be a finite time after the commit, 0 s or more \(got nan\)",
        ),
        (
            lambda: Replication(3, 1, 1, write=EXP).staleness(0, method="guess"),
            ValueError,
            r"method must .*got 'guess'",
        ),
        (lambda: Replication(3, 1, 1, write=EXP).t_visibility(99.9), ValueError, r"did you mean 0.999"),
        (lambda: Replication(3, 1, 1, write=EXP).simulate(0), ValueError, r"samples must .*got 0"),
        (lambda: Replication(3, 1, 1, write=EXP).simulate(10, seed=-1), ValueError, r"seed must .*got -1"),
        (lambda: Replication(3, 1, 1, write=EXP).simulate(10).staleness(0, 4, 1), ValueError, "r = 4 and w = 1"),
        (
            lambda: Replication(3, 1, 1, write=EXP).k_staleness(0),
            ValueError,
            "k, the number of versions, must be an integer from 1 to 2147483648",
        ),
        (
            lambda: Replication(3, 1, 1, write=Empirical(np.arange(100.0))).t_visibility(0.999, samples=1000),
            ValueError,
            r"p must be at most 0.99, because these latencies are simulated with 1,000 samples",
        ),
        (lambda: ReplicationMixture([]), ValueError, "no parts"),
        (
            lambda: ReplicationMixture([EXP]),
            TypeError,
            r"each part must be a Replication \(got Exponential\(mean=0\.001\)\)",
        ),
        (
            lambda: ReplicationMixture([Replication(1, 1, 1, write=EXP)], [0]),
            ValueError,
            r"the mixture needs 1 weights, one per part and not all zero \(got 1\)",
        ),
        (lambda: replication_table(3, 4, 1, write=EXP), ValueError, "at most n = 3"),
        (lambda: replication_table([], write=EXP), ValueError, "n is empty"),
        (lambda: replication_table(3, write=EXP, p=1), ValueError, r"p must be a probability below 1 \(got 1\)"),
        (
            lambda: replication_table(17, write=Constant(1)),
            ValueError,
            "n must be at most 16 for latencies with point masses",
        ),
        (lambda: cassandra(reads="MOST"), ValueError, r"reads must .*got 'MOST'"),
        (
            lambda: Cassandra(PLACES, {"mars": 3}, local="us", write=EXP),
            ValueError,
            "unknown region 'mars'; choose from us, eu, ap",
        ),
        (lambda: Cassandra(PLACES, {"us": 4}, local="us", write=EXP), ValueError, r"replicas in 'us' must .*got 4"),
        (
            lambda: Cassandra(PLACES, {"us": 3}, local="eu", write=EXP),
            ValueError,
            r"local must be a data centre with replicas, one of us \(got 'eu'\)",
        ),
        (
            lambda: Cassandra(PLACES, {"us": 3}, local="us", write=EXP, place="rack"),
            ValueError,
            r"place must be a level of the topology, which has 'region' \(got 'rack'\)",
        ),
        (lambda: Cassandra(Topology.grid(3, regions=["a"]), {"a": 3}, local="a", write=EXP), ValueError, "no round tr"),
        (lambda: Cassandra(PLACES, {"us": 2}, local="us", write=EXP).needed("THREE"), ValueError, "THREE needs 3"),
    ],
)
def test_bad_input_is_refused_in_one_sentence(make, error, says):
    with pytest.raises(error, match=says):
        make()


def test_a_seeded_simulation_gives_each_sample_its_own_draws():
    """A shuffle and a handoff take further draws. The figures are those of a plain loop over the samples."""
    write = Discrete([0.001, 0.002, 0.004], [0.5, 0.25, 0.25])
    handoff = Discrete([0.003, 0.01], [0.5, 0.5])
    result = Replication(4, 2, 1, write=write, send_to="r", down=(1,), handoff=handoff).simulate(1000, seed=1)
    assert [result.staleness(0.0005), result.staleness(0.0045, 1, 1)] == pytest.approx([0.035, 0.093])
