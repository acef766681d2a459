"""Simulated queues and clusters against exact formulas, a simulation event by event, SimPy and Ciw."""

import math
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
from reference import queues_elsewhere as elsewhere
from reference import simulator as reference
from scipy.optimize import brentq

from scalemodel import streams
from scalemodel.capacity.cluster_simulator import Operation, simulate_cluster
from scalemodel.capacity.simulator import simulate
from scalemodel.capacity.stations import Station
from scalemodel.latency import Constant, Erlang, Exponential, LogNormal, Uniform
from scalemodel.workload import ConstantLoad, SpikeLoad, Trace

TIMES = np.cumsum(streams.stream(5).exponential(1.0, 600))
TIMES -= TIMES[0]
SERVICES = 2**40


def near(interval, value, widths=2):
    """Whether a value is within so many times the interval around its middle."""
    low, middle, high = interval
    return middle - widths * (middle - low) <= value <= middle + widths * (high - middle)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("servers", "offered"), [(1, 0.8), (8, 7.2), (40, 36.0)])
def test_m_m_c_is_as_erlang_says(servers, offered):
    mean, slower = reference.erlang(servers, offered)
    ours = simulate(offered / 0.008, Station(Exponential(0.008), servers), seeds=2)
    assert near(ours.mean(), 0.008 * mean)
    for p in (0.5, 0.99):
        assert near(ours.percentile(p), 0.008 * brentq(lambda t, p=p: slower(t) - 1 + p, 0, 100))
    assert ours.utilisation == pytest.approx([offered / servers], rel=0.01)
    assert ours.response.mean() == pytest.approx(ours.mean()[1], rel=1e-3)
    assert ours.waiting.mean() == pytest.approx(ours.mean()[1] - 0.008, rel=0.01)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("service", [Constant(1.0), Erlang(3, 1.0), LogNormal(0.5, 1.0)])
def test_one_server_is_as_pollaczek_and_khinchine_say(service):
    ours = simulate(0.7, Station(service), seeds=3)
    second = service.var() + service.mean() ** 2
    assert near(ours.mean(), service.mean() + 0.7 * second / (2 * (1 - 0.7 * service.mean())))


def test_inter_arrival_times_may_have_any_distribution():
    """D/M/1: sigma = exp(-(1 - sigma) / rho), and the mean response is 1 / (1 - sigma) (Kleinrock 1975, 6.4)."""
    sigma = brentq(lambda s: s - math.exp(-(1 - s) / 0.8), 0, 0.99)
    assert near(simulate(Constant(1.25), Station(Exponential(1.0))).mean(), 1 / (1 - sigma))


@pytest.mark.weekly
def test_the_intervals_hold_the_truth_as_often_as_they_say():
    mean, slower = reference.erlang(2, 1.4)
    p90 = brentq(lambda t: slower(t) - 0.1, 0, 100)
    runs = [simulate(1.4, Station(Exponential(1.0), 2), 50_000, seeds=[seed]) for seed in range(200)]
    for intervals, truth in (([run.mean() for run in runs], mean), ([run.percentile(0.9) for run in runs], p90)):
        assert 0.9 <= np.mean([low <= truth <= high for low, _, high in intervals]) <= 0.985


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("abandon", [True, False])
@pytest.mark.parametrize(("servers", "queue", "timeout"), [(1, 3, 2.5), (2, None, 1.5), (20, 0, 1.0), (3, 40, 9.0)])
def test_stations_in_series_match_an_event_simulation(servers, queue, timeout, abandon):
    line = [Station(Uniform(0, 1.9 * servers), servers, queue), Station(Uniform(0.1, 1.8), 1, 30)]
    ours = simulate(TIMES, line, timeout=timeout * servers, abandon=abandon, seeds=[3])
    patience = timeout * servers if abandon else math.inf
    came, here, lost = list(TIMES), list(TIMES), []
    for place, station in enumerate(line):
        draws = reference.Draws(int(streams.stream(3, SERVICES + place).integers(2**64, dtype=np.uint64)))
        node = reference.Node(station.servers, math.inf if station.queue is None else station.queue)
        kind = reference.Kind(1, "all", [0], 1, 1, station.service.quantile)
        answered = [time for _, time in reference.serve(here, came, patience, draws, [kind], [node])]
        lost += [time for time in answered if math.isinf(time)]
        going = sorted((time, first) for time, first in zip(answered, came, strict=True) if math.isfinite(time))
        here, came = [time for time, _ in going], [first for _, first in going]
    responses = np.array(here) - came
    good = responses <= timeout * servers
    assert ours.answered == good.sum()
    assert ours.mean()[1] == pytest.approx(responses[good].mean(), rel=1e-9)
    assert ours.turned_away == pytest.approx(lost.count(-math.inf) / len(TIMES))
    assert ours.timed_out == pytest.approx((lost.count(math.inf) + np.sum(~good)) / len(TIMES))


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(("queue", "timeout"), [(None, math.inf), (4, math.inf), (None, 3.0), (2, 4.0)])
def test_cluster_matches_an_event_simulation(queue, timeout):
    holders, shares, speeds = [[0, 1, 2], [2, 3, 0], [4, 1, 3]], [5, 1, 2], [1, 2, 1, 1, 1.5]
    read, write, cache, trip = Uniform(0.1, 2), Uniform(1, 2), Uniform(0, 0.1), Uniform(0.2, 0.4)
    operations = {
        "read": Operation(3, ask=2, wait_for=2, hit_ratio=[0.5, 0, 0.1], service=read),
        "write": Operation(1, wait_for=2),
    }
    ours = simulate_cluster(
        TIMES, Station(write, 2, queue), holders, operations, shares=shares, speeds=speeds, network=trip, cache=cache,
        timeout=timeout, seeds=[3],
    )  # fmt: skip
    kinds = []
    for i, hit in enumerate([0.5, 0, 0.1]):
        kinds.append(reference.Kind(3 * shares[i] * (1 - hit), "read", holders[i], 2, 2, read.quantile, cache.quantile))
        if hit:
            kinds.append(reference.Kind(3 * shares[i] * hit, "read", holders[i], 0, 0, read.quantile, cache.quantile))
    kinds += [reference.Kind(shares[i], "write", holders[i], 3, 2, write.quantile) for i in range(3)]
    nodes = [reference.Node(2, math.inf if queue is None else queue, speed, trip.quantile) for speed in speeds]
    draws = reference.Draws(int(streams.stream(3, SERVICES).integers(2**64, dtype=np.uint64)))
    results = reference.serve(TIMES, TIMES, timeout, draws, kinds, nodes)
    for name, part in ours.parts.items():
        responses = np.array([time - came for (of, time), came in zip(results, TIMES, strict=True) if of == name])
        good = (responses >= 0) & (responses <= timeout) & np.isfinite(responses)
        assert part.answered == good.sum()
        assert part.mean()[1] == pytest.approx(responses[good].mean(), rel=1e-9)
        assert part.turned_away == pytest.approx(np.mean(responses < 0))
    assert ours.answered == sum(part.answered for part in ours.parts.values())


def test_unreplicated_cluster_matches_independent_queues():
    """Each node gets Poisson arrivals of its own: M/M/1 at 0.4 and at 0.8."""
    ours = simulate_cluster(1.2, Station(Exponential(1.0)), [[0], [1]], {"read": Operation()}, shares=[1, 2])
    assert ours.utilisation == pytest.approx([0.4, 0.8], rel=0.01)
    assert near(ours.mean(), 1 / 3 / 0.6 + 2 / 3 / 0.2)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("load", [0.3, 0.8])
def test_waiting_for_both_of_two_nodes_is_as_flatto_and_hahn_say(load):
    """The mean of a fork-join queue of two: (12 - rho) / 8 times that of M/M/1 (Nelson and Tantawi 1988)."""
    ours = simulate_cluster(load, Station(Exponential(1.0)), [[0, 1]], {"write": Operation(wait_for=2)}, seeds=2)
    assert near(ours.mean(), (12 - load) / 8 / (1 - load))


def agree(ours, runs):
    """Whether ours are the means of somebody else's runs, within four standard errors of these."""
    its = {"mean": ours.mean()[1], "turned_away": ours.turned_away, "timed_out": ours.timed_out}
    for name in runs[0]:
        values = [run[name] for run in runs]
        error = np.std(values, ddof=1) / math.sqrt(len(runs))
        assert its[name] == pytest.approx(np.mean(values), rel=0, abs=4 * error), name


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(
    ("rate", "queue", "timeout"), [(1.5, None, math.inf), (2.5, 5, math.inf), (2.5, None, 2.0), (2.2, 8, 3.0)]
)
def test_simpy_gives_the_same(rate, queue, timeout):
    room = math.inf if queue is None else queue
    runs = [elsewhere.in_simpy(rate, 2, 5000, room, timeout, seed) for seed in range(12)]
    agree(simulate(rate, Station(Exponential(1.0), 2, queue), timeout=timeout), runs)


@pytest.mark.weekly
def test_ciw_gives_the_same():
    agree(simulate(2.5, Station(Exponential(1.0), 2, 5)), [elsewhere.in_ciw(2.5, 2, 3000, 5, s) for s in range(10)])


def test_a_load_that_changes_starts_empty_and_is_seen_over_time():
    growing = simulate(ConstantLoad(1200.0), Station(Exponential(0.001)), 60, seeds=4)
    over_time = growing.over_time()
    assert over_time["p50_ms"].iloc[-1] == pytest.approx(1e3 * 60 * 0.2, rel=0.05), (
        "200 too many a second, for a minute"
    )
    assert growing.warm_up == 0
    assert 0 < growing.mean()[0] < growing.mean()[1]
    sale = SpikeLoad(500.0, at=30, duration=10, factor=3, period=100)
    through = simulate(sale, Station(Exponential(0.001))).over_time()
    slow = through["time_s"][through["p50_ms"] > 100]
    assert 30 < slow.min() < 32
    assert 48 < slow.max() < 52, "5,000 too many have come in 10 s, and 500 a second are caught up"


def test_recorded_arrivals_are_those_of_the_trace():
    trace = Trace(np.arange(len(TIMES)), times=TIMES + 1e6)
    ours, same = (simulate(given, Station(Exponential(0.5))) for given in (trace, TIMES))
    assert ours.answered == len(TIMES)
    assert ours.mean()[1] == pytest.approx(same.mean()[1], rel=1e-6)


def test_runs_are_identical_on_any_executor():
    def run(executor):
        return simulate(1.5, Station(LogNormal(0.7, 1.0), 2), 1e5, seeds=4, executor=executor)

    with ThreadPoolExecutor(2) as pool:
        here, there = run(None), run(pool)
    assert all(np.array_equal(a, b) for a, b in zip(here.batches, there.batches, strict=True))
    assert here.mean() == there.mean()


def test_result_has_a_title_table_and_plot():
    ours = simulate(0.5, Station(Exponential(1.0)), 1e4)
    assert ours.title.startswith("1 server: p99 ")
    assert list(ours.to_frame()["requests"]) == ["all"]
    assert ours.plot().lines
    assert simulate(ConstantLoad(0.5), Station(Exponential(1.0)), 1e4).plot().lines


@pytest.mark.slow(after=5)
@pytest.mark.parametrize(
    ("call", "message"),
    [
        (
            lambda: simulate(1200, Station(Exponential(0.001))),
            r"station 1 gets 1\.2k requests/s and can serve 1k, so its queue grows",
        ),
        (
            lambda: simulate([3, 2, 1], Station(Exponential(1))),
            "the arrival times are too few or out of order: give increasing times",
        ),
        (lambda: simulate(Trace([1, 2]), Station(Exponential(1))), "the trace has no timestamps"),
        (lambda: simulate(0, Station(Exponential(1))), r"arrivals must .*got 0"),
        (lambda: Station(Exponential(1), 0), r"servers must .*got 0"),
        (
            lambda: simulate(1, Station(Constant(2.0), queue=9), timeout=1).response,
            "no request was served in time: lower the load, or give a longer",
        ),
        (lambda: store(holders=[[0, 0]]), "holders must be a table with one row of distinct nodes per key class"),
        (
            lambda: store(read=Operation(ask=1, wait_for=2)),
            "read waits for 2 responses from only 1 nodes: raise ask or lower",
        ),
        (lambda: store(shares=[9, 1]), r"node 0 would run at 1\.35 times its capacity: give at most 1\.11"),
        (
            lambda: simulate_cluster(1, Station(Constant(0.1)), [[0]], {str(i): Operation() for i in range(40)}),
            r"there must be 1 to 32 operations \(got 40\)",
        ),
        (lambda: store(timeout=-1), r"timeout must be a positive number of seconds \(got -1\)"),
        (lambda: store([[10_000]], node=Station(Constant(1.0), 100_000)), "10001 nodes of 100000 servers"),
        (lambda: store(speeds=[1]), r"speeds must have a value above 0 for every node up to node 1 \(got 1 values\)"),
    ],
)
def test_bad_input_gets_a_clear_answer(call, message):
    with pytest.raises(ValueError, match=message):
        call()


def store(holders=([0], [1]), read=None, node=None, **options):
    return simulate_cluster(1.5, node or Station(Exponential(1.0)), holders, {"read": read or Operation()}, **options)
