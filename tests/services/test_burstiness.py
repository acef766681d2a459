"""How unevenly calls come to each component: closed forms, and the simulation."""

from dataclasses import replace

import pytest
from services.systems import calls, page, system

from scalemodel.latency import Constant, Exponential
from scalemodel.services import Call, Part, simulate
from scalemodel.services.burstiness import Pool
from scalemodel.services.state import SystemState


def store(name, busy, *steps, rate=1.0, **keys):
    """One worker with exponential work, so busy at so many calls per second."""
    return Part(name, "store", latency=Exponential(busy / rate), calls=calls(*steps), **keys)


def test_poisson_arrivals_stay_poisson_after_exponential_service():
    """Burke: what leaves M/M/1 comes at random moments, also after several."""
    found = SystemState(page("a", rate=1.0, parts=[store("a", 0.7, "b"), store("b", 0.8, "c"), store("c", 0.5)]))
    assert all(found.arrivals[name].burstiness.effective == pytest.approx(0, abs=1e-9) for name in "abc")


def test_simultaneous_calls_count_fully_towards_burstiness():
    found = SystemState(page(Call("db", times=8), rate=1.0, parts=[store("db", 0.5, rate=8)]))
    assert found.arrivals["db"].burstiness == pytest.approx((7, 7))


def test_sequential_steps_add_no_burstiness():
    """Kelly: a queue that requests visit twice in turn has the waits of one whose calls come at random."""
    twice = SystemState(page("db", "db", rate=1.0, parts=[store("db", 0.7, rate=2)]))
    assert twice.arrivals["db"].burstiness.effective == pytest.approx(0, abs=1e-6)


@pytest.mark.weekly
def test_waits_of_repeated_visits_are_correlated():
    """Two stays at a queue that is 70% busy: if they had nothing to do with each other, p99 would be 20% less."""
    drawn = page("db", "db", rate=1.0, parts=[store("db", 0.7, rate=2)])
    simulated = simulate(drawn, duration=500_000, progress=False).percentile("GET /", 0.99)[1]
    assert SystemState(drawn).response("GET /").quantile(0.99) == pytest.approx(simulated, rel=0.04)


def test_repeated_visits_include_the_calls_of_a_request_type():
    """It is the same whether a service always makes both calls, or one of them for this type of request."""
    web, db = Part("web", latency=Exponential(0.1)), store("db", 0.7, rate=2)
    always = SystemState(system(1.0, replace(web, calls=calls("db", "db")), db))
    at_times = SystemState(system(1.0, replace(web, calls=calls("db")), db, more=calls("db")))
    for share in (0.5, 0.99):
        found, wanted = (state.response("GET /").quantile(share) for state in (at_times, always))
        assert found == pytest.approx(wanted, rel=1e-6)


@pytest.mark.slow
def test_two_paths_to_one_queue_are_partly_correlated():
    """Two calls at once, one of them by way of another component: they meet, but not always."""
    parts = store("near", 0.1, "db"), store("db", 0.7, rate=2)
    drawn = page(["near", "db"], rate=1.0, parts=parts)
    found = SystemState(drawn)
    assert 0.5 < found.arrivals["db"].burstiness.effective < found.arrivals["db"].burstiness.total == pytest.approx(1)
    simulated = simulate(drawn, duration=300_000, progress=False).percentile("GET /", 0.99)[1]
    assert found.response("GET /").quantile(0.99) == pytest.approx(simulated, rel=0.05)


def test_relaxation_time_matches_mm1():
    """M/M/1: after one more call, it is empty 1 / (1 - utilisation) works later than without, on average."""
    pool = Pool(work=1.0, scv=1.0, groups=1, workers=1, utilisation=0.6)
    low = 1e-6
    passed = pool.start_response(low, 0.0) / (1 + 1j * low)  # the wait, then an exponential service
    assert -passed.imag / low == pytest.approx(1 + 0.6 / 0.4**2, rel=1e-3)


def test_constant_service_times_smooth_downstream_arrivals():
    web = Part("web", latency=Constant(0.9), calls=calls("db"))
    assert SystemState(system(1.0, web, store("db", 0.9))).arrivals["db"].burstiness.effective < -0.2
