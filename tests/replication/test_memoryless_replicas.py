"""Every figure of a replicated store, for message latencies that have a closed form.

A write takes an exponential time to arrive, and is acknowledged at once. At the commit, w replicas have the write, and
each of the others still needs a whole exponential time. The order of the responses does not depend on the write.
"""

import math

import numpy as np
import pytest
from scipy import stats

from scalemodel.latency import Constant, Empirical, Exponential, Uniform
from scalemodel.replication import Cassandra, DynamoDB, QuorumSizes, Replication, ReplicationMixture, replication_table
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import ms

WRITE_MS = 10
READ_MS = 4
INSTANT = Constant(0.0)
LEGS = {"write": Exponential(WRITE_MS * ms), "ack": INSTANT, "read": Exponential(READ_MS * ms), "response": INSTANT}
SAMPLES = 200_000
TWO_SITES = Topology.grid(6, regions=["us", "eu"], round_trips=RoundTrips({("us", "eu"): 800 * ms}, within=2 * ms))


def stale_share(n, r, w, after_ms=0):
    """The first r reads reach replicas outside the write quorum, and each wins its race with the pending writes."""
    races = [(n - done) / READ_MS / ((n - done) / READ_MS + (r - done) / WRITE_MS) for done in range(r)]
    return math.comb(n - w, r) / math.comb(n, r) * math.prod(races) * math.exp(-r * after_ms / WRITE_MS)


def visibility_ms(n, r, w, p):
    return WRITE_MS / r * math.log(stale_share(n, r, w) / (1 - p))


def kth_ms(k, n, mean_ms, p):
    """The k-th of n uniform numbers has a beta distribution."""
    return stats.expon(scale=mean_ms).ppf(stats.beta.ppf(p, k, n + 1 - k))


@pytest.fixture(scope="module")
def simulated():
    return Replication(5, 1, 3, **LEGS).simulate(SAMPLES)


@pytest.mark.parametrize(("n", "r", "w"), [(5, 1, 3), (7, 3, 2)])
def test_exact_figures(n, r, w):
    store = Replication(n, r, w, **LEGS)
    expected = {
        "read_p50_ms": kth_ms(r, n, READ_MS, 0.5),
        "write_p99.9_ms": kth_ms(w, n, WRITE_MS, 0.999),
        "t_visibility_99.9_ms": visibility_ms(n, r, w, 0.999),
        "read_resilience": n - r,
        "write_resilience": n - w,
        "r": r,
        "w": w,
    }
    for frame in (store.to_frame(), replication_table(n, r, w, **LEGS)):
        assert frame[list(expected)].iloc[0].to_dict() == pytest.approx(expected, rel=1e-4)
    assert store.staleness(3 * ms) == pytest.approx(stale_share(n, r, w, 3), rel=1e-4)
    assert store.k_staleness(2) == pytest.approx((math.comb(n - w, r) / math.comb(n, r)) ** 2)


def test_visibility_just_after_the_commit():
    p = 1 - stale_share(3, 1, 2, after_ms=0.002)
    table = replication_table(3, [1, 2], 2, p=p, **LEGS)
    assert list(table.filter(like="t_visibility").iloc[:, 0]) == pytest.approx([0.002, 0], rel=1e-3)
    assert list(table["strict"]) == [False, True]
    assert Replication(3, 1, 2, **LEGS).t_visibility(p) == pytest.approx(0.002 * ms, rel=1e-3)


def test_a_write_is_visible_for_certain_once_it_has_reached_the_slowest_replica():
    assert Replication(2, 1, 1, write=[Uniform(0, 0.03), Uniform(0, 0.07)], ack=INSTANT).t_visibility(
        1
    ) == pytest.approx(0.07)


def test_simulated_figures_default_to_the_quorums_of_the_store(simulated):
    assert simulated.read_quantile(0.9) / ms == pytest.approx(kth_ms(1, 5, READ_MS, 0.9), rel=0.01)
    assert simulated.write_quantile(0.9) / ms == pytest.approx(kth_ms(3, 5, WRITE_MS, 0.9), rel=0.01)
    assert simulated.staleness(3 * ms) == pytest.approx(stale_share(5, 1, 3, 3), rel=0.015)
    assert simulated.t_visibility(0.9) / ms == pytest.approx(visibility_ms(5, 1, 3, 0.9), rel=0.02)
    for p in (0.7, 0.9, 0.99):
        assert simulated.staleness(simulated.t_visibility(p)) == pytest.approx(1 - p)


def test_intervals_of_a_simulation(simulated):
    stale_reads = round(simulated.staleness(0.0) * SAMPLES)
    expected = stats.binomtest(stale_reads, SAMPLES).proportion_ci(0.9)
    assert simulated.staleness_interval(0.0, level=0.9) == pytest.approx(tuple(expected), rel=1e-8)
    fewest, most = stats.binom.interval(0.9, SAMPLES, 0.2)
    bounds = simulated.t_visibility_interval(0.8, level=0.9)
    assert SAMPLES * simulated.staleness(np.array(bounds)) == pytest.approx([most, fewest], abs=1)


def test_the_table_of_a_simulation(simulated):
    row = simulated.to_frame().set_index(["r", "w"]).loc[2, 1]
    expected = {"read_p99.9_ms": kth_ms(2, 5, READ_MS, 0.999), "write_p99.9_ms": kth_ms(1, 5, WRITE_MS, 0.999)}
    for suffix in ("", "_low", "_high"):
        expected[f"stale_at_0{suffix}"] = stale_share(5, 2, 1)
        expected[f"t_visibility_99.9_ms{suffix}"] = visibility_ms(5, 2, 1, 0.999)
    assert row.to_dict() == pytest.approx(expected, rel=0.06)


def test_requests_with_two_possible_delays():
    """A request that arrives 4 ms after the other one is answered first with probability e^(-4/3) / 2."""
    store = Replication(2, 1, 1, **LEGS | {"read": Empirical([1 * ms, 5 * ms]), "response": Exponential(3 * ms)})
    late_share = 1 / 4 + 1 / 2 * math.exp(-4 / 3) / 2
    expected = (late_share * math.exp(-5 / WRITE_MS) + (1 - late_share) * math.exp(-1 / WRITE_MS)) / 2
    assert store.staleness(0.0) == pytest.approx(expected)


def test_responses_with_two_possible_delays():
    """If only one response is delayed by a second, the other replica answers, however late its request is."""
    store = Replication(2, 1, 1, **LEGS | {"response": Empirical([2 * ms, 1.0])})
    assert store.staleness(0.0) == pytest.approx((stale_share(2, 1, 1) + 1 / 2 * 10 / 14) / 2, rel=1e-5)


def test_a_mixture_weighs_its_parts():
    inner = ReplicationMixture([Replication(3, 1, 1, **LEGS), Replication(3, 1, 2, **LEGS)], [3, 1])
    outer = ReplicationMixture([inner, Replication(3, 2, 2, **LEGS)], [2, 3])
    assert outer.staleness(0.0) == pytest.approx(0.3 * stale_share(3, 1, 1) + 0.1 * stale_share(3, 1, 2))
    assert outer.write_latency().mean() / ms == pytest.approx(10 / 3 + 0.7 * 10 / 2)


def test_read_repair_in_a_mixture_takes_the_round_trip_of_its_own_part():
    """Both replicas are read after 2 ms. They differ if the second write takes longer, and a repair is one write."""
    parts = [
        Replication(2, 2, 1, **LEGS | {"write": Exponential(mean_ms * ms), "read": Constant(2 * ms)})
        for mean_ms in (1, 50)
    ]
    mixture = ReplicationMixture(parts, [9, 1])
    near, far = 0.9 * math.exp(-2 / 1), 0.1 * math.exp(-2 / 50)
    assert mixture.disagreement(0.0) == pytest.approx(near + far, rel=1e-5)
    assert mixture.repaired_read_latency(0.0).mean() / ms == pytest.approx(2 + near * 1 + far * 50, rel=1e-5)


def test_dynamodb_is_stale_only_on_the_slower_follower():
    """One read in three goes there, and beats the write with probability 10 / (10 + 4)."""
    eventual, _ = DynamoDB(**LEGS).to_frame().to_dict("records")
    assert eventual["stale_at_0"] == pytest.approx(10 / 42)
    assert eventual["t_visibility_99.9_ms"] == pytest.approx(WRITE_MS * math.log(1000 * 10 / 42))
    assert eventual["read_p50_ms"] == pytest.approx(READ_MS * math.log(2))
    assert eventual["read_p99.9_ms"] == pytest.approx(READ_MS * math.log(1000))


def test_quorum_sizes_with_one_read_and_two_writes():
    choices = QuorumSizes(3, LEGS["write"], read_fraction=0.8, stale=0.05, after=20 * ms)
    read_ms, write_ms = kth_ms(1, 1, WRITE_MS, 0.99), kth_ms(2, 3, WRITE_MS, 0.99)
    assert list(choices.to_frame().iloc[0]) == pytest.approx(
        [1, 2, read_ms, write_ms, 100 * math.exp(-2) / 3, 1, "kept"]
    )
    assert choices.wait(choices.best) / ms == pytest.approx(0.8 * read_ms + 0.2 * write_ms)


def test_cassandra_adds_half_a_round_trip_to_each_message():
    store = Cassandra(TWO_SITES, {"us": 3, "eu": 2}, local="us", **LEGS)
    one, each = store.prices(t=3 * ms, p=0.99, levels=["LOCAL_ONE", "EACH_QUORUM"]).to_dict("records")
    immediately_stale = 2 / 3 * 10 / 14 * math.exp(-2 / WRITE_MS)  # the acknowledgement and the read take 1 ms more
    assert one["stale_at_3ms"] == pytest.approx(immediately_stale * math.exp(-3 / WRITE_MS))
    assert one["t_visibility_99_ms"] == pytest.approx(WRITE_MS * math.log(100 * immediately_stale))
    assert one["read_p99_ms"] == pytest.approx(2 + READ_MS * math.log(100))
    assert each["read_p99_ms"] == pytest.approx(800 + kth_ms(2, 2, READ_MS, 0.99))
    assert each["write_p99_extra_ms"] == pytest.approx(798 + kth_ms(2, 2, 10, 0.99) - kth_ms(1, 3, 10, 0.99))
    assert [(row["resilience"], row["answers_alone"]) for row in (one, each)] == [(2, True), (0, False)]
    assert store.needed("QUORUM") == {"any": 3}


def test_staleness_with_four_exponential_legs():
    """A write takes 4 ms, and the other legs 1 ms. Two of three replicas commit, and the other two are stale and first.

    With x = exp(-s / 4), an acknowledgement's survival is a polynomial, and each pending write contributes one x.
    Stale responses have the density 4 (exp(-v) - exp(-5v / 4)), and another is later with (1 + v) exp(-v).
    """
    x = np.polynomial.Polynomial([0, 1])
    late = (4 * x - x**4) / 3
    commit = (6 * (1 - late) * late * late.deriv() * x**2).integ()(1)
    density = {1: 4, 1.25: -4}
    share = {0: 0.8, 1: -4, 1.25: 3.2}
    first_responses = sum(
        2 * density[a] * share[b] * math.perm(3, k) / (a + b + 3) ** (k + 1)
        for a in density
        for b in share
        for k in range(4)
    )
    exact = math.comb(5, 2) * commit * first_responses * math.exp(-2 * 10 / 4)
    store = Replication(5, 2, 2, write=Exponential(4 * ms), ack=Exponential(ms))
    assert exact == pytest.approx(1.0034407e-3, rel=1e-7)
    assert store.staleness(10 * ms) == pytest.approx(exact, rel=1e-6)


@pytest.mark.parametrize(("samples", "is_bounded"), [(100, False), (3687, False), (3688, True)])
def test_too_few_samples_do_not_bound_the_time_until_reads_are_fresh(samples, is_bounded):
    """All samples are below the p99.9 with the probability 0.999 ** samples, which is 2.5% at 3,687.03."""
    simulation = Replication(3, 1, 1, **LEGS).simulate(samples)
    assert math.isfinite(simulation.t_visibility_interval(0.999)[1]) == is_bounded
    assert simulation.t_visibility_interval(0.999, r=2, w=2) == (0.0, 0.0)


@pytest.mark.parametrize("method", ["staleness", "staleness_interval"])
def test_a_simulated_read_cannot_start_before_the_commit(simulated, method):
    with pytest.raises(ValueError, match="t must be a time after the commit"):
        getattr(simulated, method)([0.0, -1.0])


def test_a_missing_time_has_no_simulated_staleness(simulated):
    assert np.isnan(simulated.staleness([0.0, math.nan])).tolist() == [False, True]
