"""Load curves, layouts, batches and simulation statistics, against closed forms and small cases."""

import math

import numpy as np
import pytest
from scipy import interpolate, optimize, stats

from scalemodel.capacity import USL, Autoscaler, Batching, GGc, LoadCurve, MMc, MMcK, autoscale, simulated
from scalemodel.capacity import cluster_latency as clusters
from scalemodel.capacity.batching import LingerChoice, _fastest_linger
from scalemodel.capacity.hyperexponential_servers import fit_phases, wait_rates_and_weights
from scalemodel.capacity.load_curve import _monotone_interpolator
from scalemodel.capacity.uneven_nodes import KeyLoads, Layout, Quorum, node_loads
from scalemodel.capacity.waiting import waiting_tail
from scalemodel.latency import Exponential, Gamma, Hyperexponential
from scalemodel.workload import Empirical, SpikeLoad, Uniform

MM1 = LoadCurve(1, Exponential(0.02))
"""Its response time is exponential, with a mean of 20 ms / (1 - utilisation)."""

TWO_PHASES = Hyperexponential([0.01, 0.06], [0.8, 0.2])


def test_the_load_curve_of_one_exponential_server():
    utilisations = np.array([0.13, 0.5, 0.87])
    times = np.array([0.004, 0.03, 0.09])
    tails = MM1.sf(utilisations, times)
    assert tails == pytest.approx(np.exp(-np.outer(1 - utilisations, times) / 0.02), rel=0.01)
    assert MM1.late(utilisations[:, None], times) == pytest.approx(tails, rel=0.005)
    frame = MM1.to_frame()
    assert list(frame["p99_ms"]) == pytest.approx(list(20 * math.log(100) / (1 - frame["utilisation"])), rel=0.01)


def test_contention_stretches_a_service_without_a_queue():
    """At 60%, a contention of 0.4 adds 0.4 · 1.5 of the service time."""
    for service in (Exponential(0.02), Gamma(50, 0.02)):
        curve = LoadCurve(200, service, contention=0.4)
        assert curve.quantile(0.9, [0.6]) == pytest.approx([1.6 * service.quantile(0.9)], rel=0.005)


def test_the_interpolation_is_scipys_away_from_the_ends():
    x = np.array([0, 0.4, 1.7, 2.0, 3.5, 6.0])
    y = np.array([[0.0], [1.0], [1.5], [4.0], [3.0], [0.5]])
    points = np.linspace(0.4, 3.5, 12)
    assert _monotone_interpolator(x, y)(points) == pytest.approx(interpolate.PchipInterpolator(x, y)(points))


@pytest.mark.parametrize("phases", [2, 3])
def test_fitted_phases_keep_the_residual_service_time(phases):
    shares, means = fit_phases(TWO_PHASES, phases)
    times = np.array([0.005, 0.03, 0.2])
    residual_tail = 0.4 * np.exp(-times / 0.01) + 0.6 * np.exp(-times / 0.06)
    assert np.exp(-times[:, None] / means) @ (shares * means) / 0.02 == pytest.approx(residual_tail, rel=0.05)
    assert shares @ means**2 == pytest.approx(0.8 * 0.01**2 + 0.2 * 0.06**2, rel=1e-3)


def test_many_servers_are_scaled_from_fewer():
    rates, weights = wait_rates_and_weights(50, np.array([0.9]), np.array([0.8, 0.2]), np.array([0.01, 0.06]))
    exact = (weights * np.exp(-rates * 0.006)).sum()
    assert waiting_tail(50, [0.9], TWO_PHASES, [0.006])[0, 0] == pytest.approx(exact, rel=0.06)


def test_fractional_servers_and_bursts():
    """At 60%, one server is busy for 60% of the requests and two for 45%. Bursts double the waits."""
    expected = 0.75 * 0.6 * math.exp(-0.4) + 0.25 * 0.45 * math.exp(-0.8)
    assert waiting_tail(1.25, [0.6], Exponential(0.02), [0.04], 3.0)[0, 0] == pytest.approx(expected)
    for service in (Exponential(0.01), Gamma(1.0, 0.01)):
        assert waiting_tail(0.5, [0.6], service, [0.02])[0, 0] == pytest.approx(0.6 * math.exp(-0.4), rel=1e-4)
    assert GGc(30, Gamma(2.0, 0.02), 1, arrival_cv2=3.0).waiting.mean() == pytest.approx(0.03 * 3.5 / 2, rel=1e-3)


def test_nearly_exponential_service_waits_as_erlang_says():
    expected = MMc(105, 50, 3).waiting.sf([0.005, 0.05])
    assert waiting_tail(3, [0.7], Gamma(1.0001, 0.02), [0.005, 0.05])[0] == pytest.approx(expected, rel=1e-3)


def test_two_servers_with_one_place_to_wait():
    """With an offered load of 3, the states have the weights 4, 12, 18 and 27."""
    queue = MMcK(15, 5, 2, places=1)
    assert (queue.turned_away, queue.utilisation) == pytest.approx((27 / 61, (6 + 18 + 27) / 61))
    assert queue.response.mean() == pytest.approx(0.2 + 18 / 34 * 0.1)


@pytest.mark.parametrize(
    ("layout", "expected"),
    [
        (Layout((3, 3, 3), 5), [0, 1 / 3, 2 / 3, 0, 0, 0]),
        (Layout((4, 1), 3), [0, 0, 1, 0]),
        (Layout((4, 3, 2), 3, apart=False), stats.hypergeom.pmf(range(4), 9, 4, 3)),
        (Layout((2, 2, 2), 2, grouped=True), [1 / 3, 2 / 3, 0]),
    ],
)
def test_replicas_lost_with_the_first_zone(layout, expected):
    assert layout.lost_with_zone == pytest.approx(expected)


def test_the_fullest_node():
    assert Layout((4, 2), 2).fullest == pytest.approx(1 / 4)
    shares = np.random.default_rng(0).dirichlet([12] * 9, 5000)
    assert Layout((9,), 3, apart=False, tokens=4).fullest == pytest.approx(np.median(shares.max(axis=1)), rel=0.02)


@pytest.mark.parametrize(
    ("lost", "primary", "expected"),
    [
        (None, False, [0.3 + 0.7 / 2] * 4),
        ("node", False, [0] + [0.3 + 0.7 * 2 / 3] * 3),
        (None, True, [0.3 + 0.7 / 3] * 3 + [1]),
        ("zone", True, [0] + [0.3 + 0.7 / 2] * 2 + [1]),
    ],
)
def test_reads_of_two_out_of_four_replicas(lost, primary, expected):
    layout = Layout((1, 1, 1, 1), 4, grouped=True, primary=primary)
    profile = clusters.load_profile(KeyLoads.of(Uniform(50), 0.7), layout, Quorum(2, 1, 3), lost)
    assert sorted(profile._loads.loads[0]) == pytest.approx(expected)
    assert profile.hottest == pytest.approx(max(expected) / 50)
    assert profile.reads.operations == pytest.approx(1.4)
    assert profile.reads.share == pytest.approx([0.02, 0.02, 0.02, 0.94])


@pytest.mark.parametrize("grouped", [False, True])
def test_the_keys_of_a_node_are_binomial(grouped):
    keys = KeyLoads.of(Uniform(200), 0.6)
    layout = Layout((4, 4, 4), 3, grouped=grouped)
    loads = node_loads(keys, layout, Quorum(1, 1, 2)).loads * 200 / (0.4 + 0.6 / 3)
    assert loads.mean() == pytest.approx(50, rel=0.01)
    assert loads.std() == pytest.approx(stats.binom(200, 1 / 4).std(), rel=0.05)
    assert node_loads(keys, layout, Quorum(1, 1, 2), "node").copies_lost == pytest.approx([0.75, 0.25, 0, 0])
    assert keys.cached(50).reads @ keys.counts == pytest.approx(0.45)


@pytest.mark.parametrize("tokens", [math.inf, 64])
def test_hot_keys_have_distinct_nodes_in_proportion_to_their_shares(tokens):
    holders = node_loads(KeyLoads.of(Uniform(32), 0.6), Layout((5, 3), 4, tokens=tokens), Quorum(1, 1, 2)).holders
    assert np.diff(np.sort(holders)).all()
    assert np.bincount(holders.ravel()) / holders.size == pytest.approx([1 / 10] * 5 + [1 / 6] * 3, rel=0.04)


def test_a_cluster_waits_for_a_near_and_a_far_replica():
    """Nodes at 60% answer in 50 ms on average. One request in ten has no quorum."""
    profile = clusters.load_profile(KeyLoads.of(Empirical([1]), 0.0), Layout((3,), 3), Quorum(1, 1, 2))
    wait = clusters.Wait((clusters.Copies(1), clusters.Copies(1, later=0.05)), 2)
    cases = (clusters.Asked(np.array([0.9]), (wait,)), clusters.Asked(np.array([0.1]), ()))
    latency = clusters.ClusterLatency(profile.writes, 0.6, MM1, cases)
    assert latency.cdf(0.15) == pytest.approx(0.9 * (1 - math.exp(-3)) * (1 - math.exp(-2)), rel=0.002)
    assert latency.of_one.pdf(0.1) == pytest.approx(20 * math.exp(-2), rel=0.03)
    assert latency.of_one.room(0.2, math.exp(-1)) == pytest.approx(0.9 / 0.6, rel=0.002)
    assert clusters.ClusterLatency(profile.writes, 1.25, MM1, cases).unserved == pytest.approx(1 - 0.9 * 0.8**2)


def test_spare_replicas_replace_failed_local_ones():
    wait = clusters.Wait((clusters.Copies(4), clusters.Copies(1, 0.01, spare=2), clusters.Copies(0, 0.02, spare=2)), 6)
    assert [group.number for group in wait.without(1).copies] == [1, 3, 1]
    assert wait.needed_here == 1


def test_batches_of_at_most_two():
    """A second request arrives within the linger in half of the cases."""
    linger = math.log(2) / 100
    batching = Batching(100, 2, linger, per_batch=0.006, per_request=0.003)
    assert batching.service == pytest.approx((0.009 + 2 * 0.012) / 3)

    def growth(decay):  # Cramér's equation: the mean of exp(decay · (work - gap)) is 1
        alone = math.exp(decay * (0.009 - linger)) / 2
        pair = stats.expon(scale=0.01).expect(lambda gap: math.exp(decay * (0.012 - gap)), ub=linger)
        return (alone + pair) * 100 / (100 + decay) - 1

    assert batching.waiting.mean() == pytest.approx(0.7 / optimize.brentq(growth, 20, 300))


def test_the_linger_of_a_server_without_work():
    """Half of the batches leave full. The first requests of the others, a third of all, wait for the whole linger."""
    linger = math.log(2) / 100
    batching = Batching(100, 2, linger)
    expected = {"linger_ms": 1e3 * linger, "mean_size": 1.5, "mean_delay_ms": 5 / 1.5, "p99_ms": 1e3 * linger}
    choice = LingerChoice(batching, 0.008, 0.99, (batching,))
    for frame in (batching.to_frame(), choice.to_frame().query("kept")):
        assert frame[list(expected)].iloc[0].to_dict() == pytest.approx(expected)
    assert _fastest_linger(lambda seconds: seconds + 0.03**2 / seconds, 0.002) == pytest.approx(0.03, rel=0.002)


def test_the_scalability_law_against_a_scan():
    law = USL(0.08, 0.002, 300)
    nodes = np.linspace(1, 40, 39_001)
    throughputs = law.throughput(nodes)
    assert law.throughput(5) == pytest.approx(1500 / 1.36)
    assert law.half_load == pytest.approx(nodes[np.argmax(np.gradient(throughputs, nodes) < 150)], abs=0.002)
    for count in (2, 7, 18):
        assert [law.load_for(law.throughput(count) + extra, lose=2) for extra in (-1, 1)] == [count + 2, count + 3]


def test_a_spike_that_is_over_before_new_replicas_start():
    """300 requests/s need 6 replicas at 50%. For 30 s, 900 requests/s need 9 at full utilisation."""
    spike = SpikeLoad(300.0, at=120, duration=30, factor=3)
    run = autoscale(spike, 100, Autoscaler(0.5, 20, start_delay=120), start=60, stop=240)
    assert run.overload.longest_wait == pytest.approx(30 * 300 / 600)
    assert (run.enough_replicas, run.enough_target) == (9, 0.37)
    assert (run.fixed_replicas, run.fixed_node_hours) == pytest.approx((18, 0.9))


def run_with(fast_counts, lost=(5, 20)):
    """Return a run whose batches each have 100 responses in one of two neighbouring bins, just above 1 s."""
    fast_counts = np.array(fast_counts)
    responses = np.zeros((len(fast_counts), len(simulated.EDGES) + 1), int)
    first_bin = np.searchsorted(simulated.EDGES, 1.0)
    responses[:, first_bin] = fast_counts
    responses[:, first_bin + 1] = 100 - fast_counts
    tally = simulated.Tally(responses, responses, np.outer(fast_counts, [2, 0]), np.zeros((len(responses), 2)) + lost)
    return simulated.Simulated("run", 256.0, 0.0, True, np.zeros(1), tally, tally)


def student_interval(values):
    low, high = stats.ttest_1samp(values, 0).confidence_interval()
    return low, np.mean(values), high


def test_intervals_from_batches_are_students():
    counts = np.array([78, 80, 81, 79, 82])
    run = run_with(counts)
    row = run.to_frame().iloc[0]
    assert list(row[["mean_ms_low", "mean_ms", "mean_ms_high"]]) == pytest.approx(student_interval(20 * counts))
    assert (row["turned_away"], row["timed_out"]) == pytest.approx((0.04, 0.16))
    assert run.response.cdf(run.percentile(0.4)) == pytest.approx(student_interval(counts / 200), abs=1e-4)
    lost = np.outer(counts, [0, 1])
    assert run_with(counts, lost).served() == pytest.approx(student_interval(100 / (100 + counts)), abs=1e-4)


def test_a_run_over_time():
    row = run_with([80] * 128).over_time().iloc[3]
    assert list(row[["time_s", "turned_away", "timed_out"]]) == pytest.approx([7, 0.04, 0.16])
    assert row["p50_ms"] == pytest.approx(1000, rel=0.05)


@pytest.mark.parametrize(("first_mean", "slices"), [(3.0, 4), (9.0, 0)])
def test_only_a_fast_start_is_a_warm_up(first_mean, slices):
    counts = np.arange(10, 50).reshape(-1, 1, 1)
    means = np.reshape([first_mean] * 4 + [5.0, 5.2] * 18, counts.shape)
    assert simulated.warm_up(simulated.Tally(counts, counts, counts * means, counts)) == slices
