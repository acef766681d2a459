"""Queues against closed forms, the balance of all their states, and requests one by one."""

import math

import numpy as np
import pytest
from reference import queues as slow

from scalemodel.capacity.exponential_queues import MMc, MMcK
from scalemodel.capacity.load_curve import LoadCurve
from scalemodel.capacity.queues import MG1, GGc
from scalemodel.capacity.waiting import waiting_tail
from scalemodel.latency import Constant, Exponential, Gamma, Hyperexponential, LogNormal, Pareto


def of_variation(cv2):
    """A log-normal service time with a mean of 1 s."""
    sigma = math.sqrt(math.log1p(cv2))
    return LogNormal(math.exp(-(sigma**2) / 2), sigma=sigma)


def test_one_exponential_server():
    queue = MMc(9, 10, 1)
    assert queue.response.quantile(0.99) == pytest.approx(4.605170186, rel=1e-10)
    assert queue.response.mean() == pytest.approx(1.0, rel=1e-12)
    assert (queue.utilisation, queue.waiting_share) == pytest.approx((0.9, 0.9))


@pytest.mark.parametrize(("c", "busy", "response"), [(4, 0.75, 1.5094340), (8, 0.9, 1.8769)])
def test_many_exponential_servers(c, busy, response):
    queue = MMc(c * busy, 1, c)
    assert queue.response.mean() == pytest.approx(response, rel=1e-5)
    spare = c * (1 - busy)
    for p in (0.5, 0.99, 0.9999):
        t = queue.response.quantile(p)
        mixed = (math.exp(-t) - math.exp(-spare * t)) / (spare - 1) if abs(spare - 1) > 1e-9 else t * math.exp(-t)
        late = math.exp(-t) + queue.waiting_share * mixed
        assert late == pytest.approx(1 - p, rel=1e-9)


def test_two_servers_with_a_constant_service_time_against_requests_one_by_one():
    """The servers take turns, so a request starts a second after the last but one, or else when it arrives."""
    arrivals = np.random.default_rng(0).gamma(2, 1.0, 200_000).cumsum()  # at one of the servers
    slack = arrivals - np.arange(len(arrivals))
    waits = np.maximum.accumulate(slack) - slack
    times = np.array([0.25, 0.5, 1.0])
    errors = waiting_tail(2, [0.5], Constant(1.0), times)[0] - (waits > times[:, None]).mean(axis=1)
    assert 0 < errors.min() <= errors.max() < 0.02  # for several servers, the formula is an approximation


def test_one_server_is_exact():
    regular = MG1(0.8, Constant(1.0))
    times = (0.3, 1.7, 4.2)
    exact = [
        0.2 * sum((0.8 * (j - t)) ** j / math.factorial(j) * math.exp(0.8 * (t - j)) for j in range(int(t) + 1))
        for t in times
    ]
    assert regular.waiting.cdf(times) == pytest.approx(exact, abs=2e-4)  # Crommelin's formula
    assert regular.mean_wait == pytest.approx(2.0, rel=1e-12)
    for service in (Gamma(2.5, 0.01), of_variation(3), Hyperexponential([0.3, 4], [0.8, 0.2])):
        queue = MG1(0.7 / service.mean(), service)
        mean = 0.7 / 0.3 * (service.var() + service.mean() ** 2) / (2 * service.mean())
        assert queue.mean_wait == pytest.approx(mean, rel=1e-12)
        assert queue.waiting.mean() == pytest.approx(mean, rel=1e-4)
    assert MG1(0.5, Pareto(0.3, 1.5)).mean_wait == math.inf


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("c", [1, 2, 5])
def test_a_mixture_of_exponentials_is_exact(c):
    service = Hyperexponential([0.5, 5.0], [0.9, 0.1])
    rate = 0.8 * c / service.mean()
    queue = GGc(rate, service, c)
    assert queue.mean_queue == pytest.approx(slow.mean_queue(c, rate, [0.9, 0.1], [0.5, 5.0]), rel=1e-3)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["0.3-3-0.8", "5-2-0.6"])
@pytest.mark.parametrize(("cv2", "c", "busy"), [(0.3, 3, 0.8), (2, 4, 0.7), (5, 2, 0.6), (2, 12, 0.85)])
def test_queue_matches_a_request_level_simulation(cv2, c, busy):
    service, n = of_variation(cv2), 400_000
    queue = GGc(c * busy, service, c)
    served = service.sample(n, seed=3)
    waits = np.array(slow.waits(Exponential(1 / (c * busy)).sample(n, seed=5), served, c))

    def agrees(computed, drawn, p):
        parts = np.quantile(drawn.reshape(20, -1)[1:], p, axis=1)  # the first part warms up
        error = parts.std(ddof=1) / math.sqrt(len(parts))
        return abs(computed.quantile(p) - np.quantile(drawn[n // 20 :], p)) < 4 * error + 0.03 * computed.quantile(p)

    assert queue.waiting_share == pytest.approx((waits > 0).mean(), rel=0.03)
    for p in (0.9, 0.99):
        assert agrees(queue.waiting, waits, p)
        assert agrees(queue.response, waits + served, p)


def test_waiting_tail_matches_the_waiting_distribution():
    times = [0.0, 0.4, 3.0]
    for service in (of_variation(4), Gamma(2.0, 1.0), Exponential(1.0)):
        for c in (0.5, 1, 2.5, 6, 50):
            tail = waiting_tail(c, [0.0, 0.6, 0.9, 1.0, 3.0], service, times)
            law = GGc(0.9 * c / service.mean(), service, c).waiting
            assert tail[2] == pytest.approx(law.sf(times), abs=2e-5)
            assert (tail[0] == 0).all()
            assert (tail[3:] == 1).all()
            assert (np.diff(tail, axis=0) >= 0).all()


def test_bursts_wait_longer():
    waits = [GGc(0.8, Exponential(1.0), 1, arrival_cv2=cv2).mean_wait for cv2 in (0, 1, 3)]
    assert waits == pytest.approx([2, 4, 8])


@pytest.mark.slow
@pytest.mark.weekly(unless=["3.5-service1"])
@pytest.mark.parametrize(("c", "service"), [(1, of_variation(2)), (3.5, of_variation(6)), (20, Gamma(2.0, 1.0))])
def test_the_load_curve_is_that_of_the_queues(c, service):
    curve, loads = LoadCurve(c, service), [0.25, 0.77, 0.96]
    for p in (0.5, 0.99):
        exact = [GGc(load * c, service, c).response.quantile(p) for load in loads]
        assert curve.quantile(p, loads) == pytest.approx(exact, rel=0.015)
    assert curve.quantile(0.99, [1.2])[0] == math.inf
    assert len(curve.to_frame()) == 10
    assert curve.plot().get_xlabel() == "utilisation (%)"


def test_a_finite_queue_turns_some_away():
    none = MMcK(8, 1, 10, places=0)
    assert none.turned_away == pytest.approx(0.12166106)  # Erlang's B
    assert none.waiting.quantile(0.99) == 0
    queue = MMcK(3, 1, 2, places=5)
    weights = [1, 3, *(4.5 * 1.5**n for n in range(6))]
    assert queue.turned_away == pytest.approx(weights[-1] / sum(weights))
    assert queue.mean_queue == pytest.approx(queue.waiting.mean() * 3 * (1 - queue.turned_away))
    assert MMcK(9, 10, 1, places=3000).mean_wait == pytest.approx(MMc(9, 10, 1).mean_wait)
    assert MMcK(20, 1, 10, places=50_000).turned_away == pytest.approx(0.5)


def test_above_the_capacity_the_queue_grows():
    queue = MMc(1500, 100, 10)
    assert (queue.growth, queue.mean_wait) == (500, math.inf)
    assert "grows by 500 requests/s" in queue.title
    assert queue.to_frame()["response_p99_ms"][0] == math.inf


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: MMc(1500, 100, 10).waiting, "the queue grows without bound at 1500 requests/s: give a rate below"),
        (lambda: MMc(1, 1, 1).response, "the queue grows without bound at 1 requests/s: give a rate below the"),
        (lambda: MMc(1, 1, 1.5), r"c must be an integer of at least 1 \(got 1.5\)"),
        (lambda: GGc(0, Exponential(1.0)), r"arrival_rate must .*got 0"),
        (lambda: GGc(1, Exponential(1.0), c=0), r"c must .*got 0"),
        (lambda: waiting_tail(1, [-0.1], Exponential(1.0), [1]), r"utilisation must .*got -0.1"),
    ],
)
def test_bad_input(call, message):
    with pytest.raises(ValueError, match=message):
        call()


def test_a_service_time_is_a_latency():
    with pytest.raises(
        TypeError,
        match=r"service must be a latency, such as Exponential\(5 \* ms\) .*\(got 0\.01\)",
    ):
        GGc(1, 0.01)
