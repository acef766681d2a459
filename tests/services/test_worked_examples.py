"""Systems whose figures follow by hand, or were published."""

import numpy as np
import pytest
from services.systems import calls, page, system

from scalemodel.latency import Constant, Exponential, LogNormal
from scalemodel.services import Call, Part, Request, System
from scalemodel.services.availability import availability
from scalemodel.services.saturation import full_at, recovery
from scalemodel.services.state import SystemState


def mean(read):
    """Mean seconds of a response that nobody fails to get."""
    return float(np.sum(1 - read.ended)) * read.step


def test_two_mm1_stations_in_series():
    """Two M/M/1: each response is exponential, with a mean of 10 / 0.6 and of 20 / 0.2 ms."""
    found = SystemState(
        system(
            40,
            Part("web", latency=Exponential(0.010), calls=calls("db")),
            Part("db", "store", latency=Exponential(0.020)),
        )
    )
    assert (found.utilisation("web"), found.utilisation("db")) == pytest.approx((0.4, 0.8))
    read = found.response("GET /")
    assert mean(read) == pytest.approx(0.11667, rel=1e-3)
    assert (read.quantile(0.5), read.quantile(0.99)) == pytest.approx((0.08734, 0.47875), rel=1e-3)


def test_the_slowest_of_a_hundred_parallel_calls():
    """The last of 100 exponential answers: 10 ms x H100 on average, p99 where each is below with 0.99^(1/100)."""
    store = Part("db", "store", nodes=100, latency=Exponential(0.010))
    read = SystemState(page(Call("db", every_node=True), parts=[store])).response("GET /")
    assert mean(read) == pytest.approx(0.05187, rel=2e-3)
    assert (read.quantile(0.5), read.quantile(0.99)) == pytest.approx((0.04975, 0.09205), rel=2e-3)


def test_threads_are_full_while_processors_are_idle():
    """A thread is held for 2 + 40 ms: 24 of them are enough for 24 / 42 ms = 571 requests/s, which need 14% of 8."""
    web = Part("web", nodes=2, workers=4, threads=12, latency=Constant(0.002), calls=calls("db"))
    db = Part("db", "store", workers=10_000, latency=Constant(0.040))
    found = full_at(system(1.0, web, db))
    assert (found.component, found.threads) == ("web", True)
    assert found.load == pytest.approx(571, rel=0.005)
    assert SystemState(system(571, web, db)).utilisation("web") == pytest.approx(0.143, abs=0.001)


def test_threads_that_wait_for_workers_are_not_the_limit():
    """Work of 10 ms keeps 4 workers busy at 400 requests/s; 50 threads fill up just before that."""
    found = full_at(system(1.0, Part("web", workers=4, threads=50, latency=Exponential(0.010))))
    assert (found.component, found.threads) == ("web", False)
    assert found.load == pytest.approx(400, rel=0.02)


@pytest.mark.weekly
def test_retries_have_a_stable_limit_and_a_recovery_limit():
    """10 nodes do 1,000/s; after an outage every call is made three times, so 333 requests/s is the most to recover."""
    db = Part("db", "store", nodes=10, latency=Exponential(0.010), timeout=0.1, attempts=3)
    found = recovery(page("db", rate=1.0, parts=[db]))
    assert found.recovers == pytest.approx(333, rel=0.003)
    assert found.runs == pytest.approx(695, rel=0.01)


def test_client_retries_also_have_a_recovery_limit():
    """1,000 requests/s at most, asked for up to three times."""
    web = Part("web", nodes=10, latency=Exponential(0.01), timeout=0.1, attempts=3)
    assert recovery(system(1.0, web)).recovers == pytest.approx(333, rel=0.003)


def test_retries_keep_a_store_in_metastable_failure():
    """HotOS 2021: of 300 queries/s, 280 with one retry are 560; up to 150 it recovers."""
    db = Part("db", "store", nodes=1, workers=30, latency=Exponential(0.1), timeout=1.0, attempts=2)
    stuck = SystemState(page("db", rate=280, parts=[db]), after_outage=True)
    assert stuck.rate("db") == pytest.approx(560)
    assert recovery(page("db", rate=1.0, parts=[db])).recovers == pytest.approx(150, rel=0.003)


@pytest.mark.parametrize(("partitions", "p50", "p99"), [(None, 0.065, 0.417), (24, 0.250, 1.658)])
def test_one_queue_or_many_partitions(partitions, p50, p99):
    """200 messages/s of 90 ms for 24 workers: M/M/24, or 24 times M/M/1."""
    queue = Part("events", "queue", consumer=Call("worker"), partitions=partitions)
    worker = Part("worker", nodes=24, latency=Exponential(0.090), routing="shared")
    lag = SystemState(page("events", rate=200, parts=[queue, worker])).lag("events")
    assert (lag.quantile(0.5), lag.quantile(0.99)) == pytest.approx((p50, p99), rel=0.01)


def test_more_workers_than_partitions_are_idle():
    queue = Part("events", "queue", consumer=Call("worker"), partitions=10)
    worker = Part("worker", nodes=20, latency=Exponential(0.1), routing="shared")
    assert SystemState(page("events", rate=50, parts=[queue, worker])).utilisation("worker") == pytest.approx(0.5)


def test_a_store_without_its_cache():
    """90% hits before a store that is 49% busy: without them it would be 485% busy."""
    cache = Part("cache", "cache", latency=Constant(0.0002), hits=0.9, calls=calls("db"))
    db = Part("db", "store", nodes=2, latency=Exponential(0.0097))
    both = page("cache", rate=1000, parts=[cache, db])
    assert SystemState(both).utilisation("db") == pytest.approx(0.485)
    assert SystemState(both, cold=frozenset(["cache"])).utilisation("db") == pytest.approx(4.85)


def test_a_component_that_two_calls_need_counts_once():
    """99.99% x 99.95% x 99.95% x 99.99%; with the store counted twice it would be 99.870%."""
    parts = [
        Part("web", down=1e-4, calls=calls(["one", "other"])),
        Part("one", down=5e-4, calls=calls("db")),
        Part("other", down=5e-4, calls=calls("db")),
        Part("db", "store", down=1e-4),
    ]
    shop = system(1.0, *parts)
    assert availability(shop, shop.requests[0], dict.fromkeys(shop.parts, 1.0)) == pytest.approx(0.99880, abs=1e-6)


@pytest.mark.parametrize(("shards", "published"), [(2, 2.875), (4, 3.790), (8, 4.785), (32, 6.887)])
def test_scatter_gather_matches_nelson_and_tantawi(shards, published):
    """Nelson and Tantawi 1988: the mean time until K M/M/1 have answered, in mean works, at 50% utilisation."""
    db = Part("db", "store", nodes=shards, latency=Exponential(0.010))
    read = SystemState(page(Call("db", every_node=True), rate=50, parts=[db])).response("GET /")
    assert mean(read) / 0.010 == pytest.approx(published, rel=0.05)


def test_four_open_stations():
    """LQNS, regression model 92-open: stations of 10.52, 10.73, 7.55 and 17.12 in turn; mean 52.53 to 52.60."""
    works = {"a": 10.52, "b": 10.73, "c": 7.55, "d": 17.12}
    parts = [Part(name, "store", latency=Exponential(work)) for name, work in works.items()]
    found = SystemState(page(*works, rate=0.01, parts=parts))
    assert [found.utilisation(name) for name in works] == pytest.approx([0.1052, 0.1073, 0.0755, 0.1712])
    assert 52.53 * 0.999 < mean(found.response("GET /")) < 52.60 * 1.001


@pytest.mark.slow
def test_one_thread_is_the_limit():
    """LQNS, rads-bookstore: one thread is held for 61.6 ms a request, and 2.6% of the time by somebody else."""
    held = {"long": (0.1158, 0.422), "twice": (0.027, 0.422), "short": (0.00115, 0.105), "other": (0.062, 0.020)}
    parts = {"manager": Part("manager", threads=1, routing="key")}
    parts |= {name: Part(name, "store", workers=1000, latency=Constant(seconds)) for name, (seconds, _) in held.items()}
    requests = tuple(Request(name, share, "manager", calls(name)) for name, (_, share) in held.items())
    full = full_at(System("Bookstore", requests, parts))
    assert full.threads
    assert 0.974 * full.load == pytest.approx(15.82, rel=0.01)


def test_the_tail_at_scale():
    """1% of the answers are slow: of requests that need 100 answers, 63.4% are."""
    slow = 1 - 0.99**100
    store = Part("db", "store", nodes=100, latency=LogNormal(0.005, sigma=0.5))
    read = SystemState(page(Call("db", every_node=True), parts=[store])).response("GET /")
    p99 = store.latency.quantile(0.99)
    assert 1 - read.ended[int(p99 / read.step)] == pytest.approx(slow, abs=0.01)


def test_batches_at_a_load_balancer_with_many_open_requests():
    """A load balancer with hundreds of open requests, which come 5 at once: the queue is that of calls one by one."""
    slow = Part("slow", "store", workers=10_000, latency=Constant(10.0))
    web = Part("web", nodes=10, latency=Exponential(0.010), calls=calls("slow"))
    read = SystemState(page(Call("web", times=5), rate=140, parts=[web, slow])).response("GET /")
    assert 10.01 < read.quantile(0.5) < 10.2
