"""Simulated systems against exact formulas, examples worked by hand, and the same system in SimPy."""

import math

import numpy as np
import pytest
from random_systems import compare, random_system
from reference import simulator as exact
from reference.systems import Twin
from scipy.optimize import brentq

from scalemodel.latency import Constant, Exponential, LogNormal
from scalemodel.services import Call, Part, Request, System
from scalemodel.services.components import StoreResponse
from scalemodel.services.simulated_tables import Outage
from scalemodel.services.simulation import simulate
from scalemodel.services.situations import SystemSituation


def system(rate, *parts, calls=(), first=None):
    steps = tuple(step if isinstance(step, tuple) else (step,) for step in calls)
    return System("Test", (Request("GET", rate, first or parts[0].name, steps),), {part.name: part for part in parts})


def near(interval, value, widths=2):
    """Whether a value is within so many times the interval around its middle."""
    low, middle, high = interval
    return middle - widths * (middle - low) <= value <= middle + widths * (high - middle)


def used(found, name, column="utilisation"):
    return found.components.set_index("component").loc[name, column]


def test_two_stations_in_series_match_jackson():
    """M/M/1 at 40 and 80%: the response is the sum of two exponential times, of 16.67 and 100 ms."""
    line = system(40, Part("a", latency=Exponential(0.01)), Part("b", latency=Exponential(0.02)), calls=[Call("b")])
    found = simulate(line, duration=25_000)
    assert near(found.requests["GET"].mean(), 0.11667)
    assert near(found.percentile("GET", 0.5), 0.08734)
    assert near(found.percentile("GET", 0.99), 0.47875)
    assert [used(found, "a"), used(found, "b")] == pytest.approx([0.4, 0.8], rel=0.01)
    assert found.requests["GET"].utilisation == pytest.approx([0.4, 0.8], rel=0.01)


def test_a_shared_queue_matches_erlang_c_and_partitions_match_mm1():
    """200 messages/s of 90 ms for 24 workers: 65 and 417 ms from one queue, 250 and 1658 ms from 24 partitions."""
    worker = Part("worker", nodes=6, workers=4, latency=Exponential(0.09))
    topic = Part("topic", "queue", latency=Constant(0.0), consumer=Call("worker"))
    _, slower = exact.erlang(24, 18.0)
    expected = [0.09 * brentq(lambda t, p=p: slower(t) - 1 + p, 0, 100) for p in (0.5, 0.99)]
    assert expected == pytest.approx([0.065, 0.417], abs=6e-4)
    found = simulate(system(200, topic, worker), duration=2_000)
    assert all(near(found.percentile("topic", p), t) for p, t in zip((0.5, 0.99), expected, strict=True))

    partitions = Part("topic", "queue", latency=Constant(0.0), consumer=Call("worker"), partitions=24)
    found = simulate(system(200, partitions, worker), duration=5_000)
    assert near(found.percentile("topic", 0.5), 0.36 * math.log(2))
    assert near(found.percentile("topic", 0.99), 0.36 * math.log(100))


def test_derived_workers_share_the_partitions_of_their_node():
    """3 partitions for 2 workers: evenly shared, each worker is an M/M/1 queue that is 50% busy."""
    topic = Part("topic", "queue", latency=Constant(0.0), consumer=Call("worker"), partitions=3)
    worker = Part("worker", workers=2, latency=Exponential(0.1), has_derived_workers=True)
    found = simulate(system(10, topic, worker), duration=20_000)
    assert near(found.percentile("topic", 0.99), 0.2 * math.log(100))


def test_a_worker_without_a_partition_stands_idle():
    topic = Part("topic", "queue", latency=Constant(0.0), consumer=Call("worker"), partitions=2)
    found = simulate(system(10, topic, Part("worker", nodes=3, workers=2, latency=Exponential(0.1))), duration=20_000)
    assert near(found.percentile("topic", 0.5), 0.2 * math.log(2))  # two queues, each 50% busy
    assert used(found, "worker") == pytest.approx(1 / 6, rel=0.02)


@pytest.mark.weekly
def test_parallel_calls_take_as_long_as_the_slowest():
    """100 exponential times of 10 ms: mean 10 ms x H(100), p99 92.05 ms."""
    leaf = Part("leaf", "store", nodes=100, workers=1000, latency=Exponential(0.01))
    found = simulate(system(10, Part("web"), leaf, calls=[Call("leaf", times=100)]), duration=5_000)
    assert near(found.requests["GET"].mean(), 0.01 * sum(1 / k for k in range(1, 101)))
    assert near(found.percentile("GET", 0.99), 0.09205)


def test_fork_join_of_two_shards_matches_flatto_and_hahn():
    """M/M/1 each with the same arrivals: mean (12 - rho) / 8 x S / (1 - rho)."""
    shard = Part("shard", "store", nodes=2, latency=Exponential(0.01))
    asked = system(50, Part("web"), shard, calls=[Call("shard", every_node=True)])
    assert near(simulate(asked, duration=10_000).requests["GET"].mean(), 2.875 * 0.01)


@pytest.mark.weekly
def test_threads_are_held_until_the_calls_are_answered():
    """2 x 12 threads of 42 ms are full at 571 requests/s, with the processors 14% busy."""
    web = Part("web", nodes=2, workers=4, threads=12, latency=Constant(0.002), routing="shared")
    store = Part("store", "store", workers=10_000, latency=Exponential(0.04))
    held = simulate(system(500, web, store, calls=[Call("store")]), duration=500)
    assert used(held, "web", "threads") == pytest.approx(500 * 0.042 / 24, rel=0.01)
    assert used(held, "web") == pytest.approx(0.125, rel=0.01)
    assert math.isfinite(held.percentile("GET", 0.99)[1])
    full = simulate(system(600, web, store, calls=[Call("store")]), duration=500)
    assert used(full, "web", "threads") == pytest.approx(600 / 571.4, rel=0.01)
    assert full.percentile("GET", 0.99)[1] == math.inf


@pytest.mark.weekly
def test_failed_attempts_are_repeated():
    """With a share f of failures, a request makes 1 + f + f^2 calls, and f^3 of the requests fail."""
    slow = Part("slow", workers=10_000, latency=Exponential(0.1), timeout=0.1, attempts=3)
    found = simulate(system(100, Part("web"), slow, calls=[Call("slow")]), duration=5_000)
    f = math.exp(-1)
    assert used(found, "slow", "calls_per_s") == pytest.approx(100 * (1 + f + f**2), rel=0.01)
    assert near(found.requests["GET"].served(), 1 - f**3)  # 0.950
    assert found.percentile("GET", 0.94)[1] < 0.3 < 1 < found.percentile("GET", 0.96)[1]


def test_a_zone_failure_removes_its_nodes():
    zone = SystemSituation("a zone lost", "1 zone down", 1.0, ("zone",))
    lost = simulate(system(60, Part("web", "store", nodes=3, latency=Exponential(0.01))), zone, duration=10_000)
    assert near(lost.percentile("GET", 0.99), 0.01 * math.log(100) / 0.7)
    gone = simulate(system(60, Part("web", nodes=1, latency=Exponential(0.01))), zone, duration=100)
    assert gone.requests["GET"].served()[1] == 0


@pytest.mark.weekly
def test_the_lag_after_an_outage_drains():
    """Consumers that are 75.7% busy and stand still for 60 s have caught up 60 x 0.757 / 0.243 = 187 s later."""
    topic = Part("topic", "queue", latency=Constant(0.001), consumer=Call("worker"))
    worker = Part("worker", workers=10, latency=Exponential(0.0757))
    found = simulate(system(100, topic, worker), outage=Outage("worker", 60, 60), duration=512, seeds=8)
    lag = found.lags["topic"].over_time().set_index("time_s")["p50_ms"]
    assert lag.loc[:58].max() < 200
    assert lag.loc[62] == pytest.approx(58_000, rel=0.03)
    late = lag.loc[120:][lag > 500].index.max()
    assert 120 + 187 * 0.85 < late < 120 + 187 * 1.1


@pytest.mark.slow
def test_retries_make_a_stable_load_unrecoverable_after_an_outage():
    """10 nodes x 100/s, 3 attempts: back up to 1000 / 3 = 333 requests/s after an outage, yet 550/s run without one."""
    retried = Part("web", "store", nodes=10, latency=Exponential(0.01), timeout=0.1, attempts=3)

    def served(rate, outage):
        found = simulate(system(rate, retried), outage=outage, duration=128).requests["GET"]
        return 1 - found.over_time()["timed_out"].iloc[-10:].max()

    assert served(280, Outage("web", 10, 5)) > 0.99
    assert served(400, Outage("web", 10, 5)) < 0.01
    assert served(550, None) > 0.99


def test_a_store_with_rules_has_its_modelled_latency():
    asked = []

    class Rules:
        def under(self, reads, writes, lost):
            asked.append((reads, writes, lost))
            return StoreResponse(utilisation=0.4, reads=Constant(0.002), writes=Constant(0.008))

    store = Part("store", "store", latency=Constant(0.001), rules=Rules())
    steps = [Call("store"), Call("store", write=True, share=0.5), Call("store", times=3)]
    found = simulate(system(100, Part("web"), store, calls=steps), duration=100)
    assert list(set(asked)) == [(pytest.approx(400), pytest.approx(50), ())]
    assert found.percentile("GET", 0.25)[1] == pytest.approx(0.004, rel=0.02)
    assert found.percentile("GET", 0.75)[1] == pytest.approx(0.012, rel=0.02)
    assert used(found, "store") == pytest.approx(0.4, rel=1e-12)


def everything():
    """A system with all there is."""
    parts = (
        Part("web", nodes=3, workers=2, threads=12, latency=Exponential(0.004)),
        Part(
            "api", nodes=2, workers=3, latency=LogNormal(0.005, 0.8), timeout=0.04, attempts=2, calls=((Call("db"),),)
        ),
        Part("cache", "cache", nodes=4, latency=Constant(0.002), hits=0.7, calls=((Call("db", share=0.5, times=3),),)),
        Part("db", "store", nodes=5, workers=1, latency=LogNormal(0.004, 1.0), timeout=0.03, attempts=3),
        Part("topic", "queue", nodes=2, latency=Exponential(0.002), consumer=Call("worker", times=2)),
        Part("worker", workers=4, latency=Exponential(0.015), routing="shared", calls=((Call("api"),),)),
    )
    get = Request("GET", 75, "web", ((Call("cache", times=2),), (Call("api", share=0.8), Call("cache"))))
    post = Request("POST", 25, "web", ((Call("db"),), (Call("topic"),)))
    return System("Everything", (get, post), {part.name: part for part in parts})


@pytest.mark.weekly
def test_a_system_with_everything_is_as_in_simpy():
    ours, twin = simulate(everything(), duration=5_000), Twin(everything(), 6_000, seed=2)
    calls = ours.components.set_index("component")["calls_per_s"]
    assert {name: 100 * count / 6_000 for name, count in twin.calls.items()} == pytest.approx(dict(calls), rel=0.05)
    for name, responses in twin.responses.items():
        found = {**ours.requests, **ours.lags}[name]
        for p, close in ((0.5, 0.04), (0.95, 0.08)):  # of 1,500 to 4,500 responses
            assert found.percentile(p)[1] == pytest.approx(np.quantile(responses, p), rel=close), (name, p)
    for name, found in ours.requests.items():  # they fail at the same time, so that their number is a matter of chance
        failed = twin.failed[name] / (twin.failed[name] + len(twin.responses[name]))
        assert 1 - found.served()[1] == pytest.approx(failed, rel=0.5)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["0", "14"])
@pytest.mark.parametrize("seed", [0, 6, 8, 9, 14, 18])
def test_the_model_agrees_on_random_systems(seed):
    """A few of them; `random_systems.py` draws any number, and says how many are within 5%."""
    found = compare(random_system(seed), calls=1e6)
    for error, reach, truth in zip(found.errors, found.reach, found.simulated, strict=True):
        assert abs(error) < 0.05 + reach / truth
