"""The queues, parallel calls and outcomes of the service model, against Markov chains and closed forms."""

import itertools
import math
from dataclasses import replace

import numpy as np
import pytest
from scipy import linalg, stats

from scalemodel.latency import Constant, Exponential, Uniform
from scalemodel.plan import Plan
from scalemodel.services import Part, Request, System, fork_join, simulate
from scalemodel.services.correlated_waits import _arrivals_during_service, over_random_nodes, total_waits
from scalemodel.services.grid import CELLS, discretize, from_masses, masses, sums
from scalemodel.services.key_skew import KeySkew
from scalemodel.services.outcomes import Outcome, all_of, all_of_identical
from scalemodel.services.queueing import (
    OpenRequests,
    _with_imbalance,
    balanced_queue,
    fresh_service_share,
    isolated_queue,
    open_requests,
)
from scalemodel.services.state import SystemState

STEP = 0.025
WIDTH = CELLS * STEP
EXPONENTIAL = discretize(Exponential(2.0), WIDTH)
CONSTANT = discretize(Constant(2.0), WIDTH)
SINGLE = {1: 1.0}
BATCHES = {1: 0.25, 3: 0.75}


def mean(transform):
    total, cells = sums(transform)
    assert total == pytest.approx(1, abs=1e-5)
    return cells * STEP


def after(seconds):
    return discretize(Constant(seconds), WIDTH).transform


def atoms(transform):
    probabilities = masses(transform)
    return {round(cell * STEP, 6): probabilities[cell] for cell in np.flatnonzero(abs(probabilities) > 1e-4)}


def stationary(births, deaths, jumps=SINGLE):
    """Solve the chain whose state k grows at the rate ``births[k]``, and is entered from above at ``deaths[k]``."""
    births = np.broadcast_to(births, len(deaths))
    rates = np.diag(deaths, -1) + sum(
        np.diag(share * births[: len(deaths) + 1 - size], size) for size, share in jumps.items()
    )
    weights = linalg.null_space((rates - np.diag(rates.sum(axis=1))).T)[:, 0]
    return weights / weights.sum()


def busy_workers(workers, states=150):
    return np.minimum(np.arange(1.0, states), workers)


def test_batches_at_three_workers():
    chain = stationary(1.5 / 2.5, busy_workers(3), BATCHES)
    queue = isolated_queue(3, 1.5, BATCHES)
    assert queue.occupancy == pytest.approx(chain[:3])
    assert queue.wait_probability == pytest.approx(chain[3:].sum())


def test_a_batch_at_one_worker_is_one_long_service():
    """Pollaczek and Khinchine, for 0.12 batches/s of 2 s or 6 s."""
    expected = 0.12 * (0.25 * 4 + 0.75 * 36) / (2 * 0.4)
    assert mean(isolated_queue(1, 0.6, BATCHES).wait(CONSTANT)) == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize(
    ("changes", "first", "further"),
    [
        ({}, 1, 1),
        ({"fresh_share": 0.3}, 0.7 * 1 + 0.3 * 2, 1),
        ({"full_service_share": 0.3}, 1, 1),
        ({"mean_visits": 4}, 1, 0.4 * 1 + 0.6 * 2),
    ],
)
def test_a_call_waits_for_whole_services_or_their_rests(changes, first, further):
    """60% wait, for one call and 1.5 further ones. A service takes 2 s, of which 1 s is left on average."""
    queue = replace(isolated_queue(1, 0.6, SINGLE), **changes)
    assert mean(queue.wait(CONSTANT)) == pytest.approx(0.6 * (first + 1.5 * further), rel=1e-3)


def test_scaling_a_queue_scales_its_mean_wait():
    queue = isolated_queue(2, 1.2, SINGLE).scaled(0.4)
    assert mean(queue.wait(EXPONENTIAL)) == pytest.approx(0.4 * 2 * 0.6**2 / (1 - 0.6**2), rel=1e-3)
    assert queue.occupancy.sum() + queue.wait_probability == pytest.approx(1)


def test_the_rest_of_a_service():
    """For a uniform time up to 6 s, the rest exceeds t with probability (1 - t/6)²."""
    work = discretize(Uniform(0, 6), WIDTH)
    means = [mean(work.faster(3)), mean(work.residual(3)), mean(work.first_free(3))]
    assert means == pytest.approx([1, 2 / 3, 6 / 7], rel=1e-4)
    assert mean(from_masses(masses(work.transform), STEP, 3.0).transform) == pytest.approx(3, rel=1e-4)
    assert discretize(Exponential(300), WIDTH).limited_mean[-1] == pytest.approx(300 * -math.expm1(-WIDTH / 300))


def test_a_balanced_node_is_a_closed_network_of_its_workers_and_its_downstream_calls():
    requests = open_requests(3, 2, 1.4, 2.5, SINGLE, within_batch=False)
    throughputs = [0.0]
    for count in range(1, 40):
        at_workers = stationary(np.arange(count, 0, -1) / 2.5, busy_workers(2, count + 1))
        throughputs.append(at_workers[1:] @ busy_workers(2, count + 1))
        assert requests.waiting[count] == pytest.approx(at_workers[2:].sum())
        assert requests.ahead[count] == pytest.approx(at_workers[2:] @ np.arange(1, count))
    completions = [sum(throughputs[(total + node) // 3] for node in range(3)) for total in range(1, 110)]
    assert requests.total[:60] == pytest.approx(stationary(3 * 1.4, completions)[:60], abs=1e-9)


def test_a_balancer_without_downstream_calls_fills_its_nodes_level_by_level():
    """The 8 workers are one M/M/8 queue. The odds of an imbalance are 0.045 · 4^1.5 · 2 = 0.72."""
    levels = stationary(6.0, busy_workers(8, 160)).reshape(-1, 4).sum(axis=1)
    fewer = 0.72 / 1.72 / 2
    departures_needed = levels[2:] @ np.arange(1, 39) - fewer * levels[2:].sum()
    queue = balanced_queue(4, 2, 1.5, 0.0)
    assert queue.wait_probability == pytest.approx(levels[2:].sum() - fewer * levels[2])
    assert mean(queue.wait(EXPONENTIAL)) == pytest.approx(departures_needed, rel=1e-3)
    assert queue.occupancy / (1 - queue.wait_probability) == pytest.approx([0.4, 0.6])
    assert [fresh_service_share(25, 2, scv) for scv in (0.5, 3)] == pytest.approx([0, 0.5])


def test_batches_behind_a_balancer():
    """A call's batch has 2.8 calls on average, of which a quarter is done: a Poisson count of 0.35 on each node."""
    totals = np.arange(150)
    done = np.arange(4)
    shares = stats.poisson.pmf(done, 0.35)
    uneven = np.average(np.clip(totals[:, None] / 2 + 0.35 - done, 0, 3), axis=1, weights=shares)
    completions = np.minimum(uneven, totals / 2)
    assert _with_imbalance(np.minimum(totals / 2, 3), 2, 2.8) == pytest.approx(completions)
    chain = stationary(1.8 / 2.5, completions[1:], BATCHES)
    first, later = (open_requests(2, 3, 1.8, 0.0, BATCHES, within_batch=flag).total for flag in (False, True))
    assert first[:50] == pytest.approx(chain[:50], rel=1e-6)
    assert later[:50] == pytest.approx(np.convolve(chain, [0.4, 0.3, 0.3])[:50], rel=1e-6)


@pytest.mark.parametrize("persistence", [0.3, 1.0])
def test_each_visit_to_an_exponential_worker_has_the_same_mean_wait(persistence):
    """Jackson: feedback leaves the wait of M/M/1, which is 4/3 s at 40%."""
    queue = replace(isolated_queue(1, 0.4, SINGLE), mean_visits=2.5)
    waits = total_waits(queue, EXPONENTIAL, 1.0, 4, persistence)
    assert [mean(wait) for wait in waits[1:]] == pytest.approx(np.arange(1, 5) * 4 / 3, rel=1e-3)


@pytest.mark.parametrize(("scv", "count"), [(0, stats.poisson(0.8)), (0.25, stats.nbinom(4, 4 / 4.8))])
def test_arrivals_during_a_gamma_service_are_negative_binomial(scv, count):
    assert _arrivals_during_service(np.array([0.8]), scv) == pytest.approx([count.pmf(0)])


def test_calls_to_random_nodes_by_enumeration():
    answered = np.array([1, 0.9, 0.7, 0.5, 0.35, 0.2, 0.1])
    expected = np.mean([answered[np.bincount(nodes)].prod() for nodes in itertools.product(range(4), repeat=6)])
    assert over_random_nodes(list(answered[:, None]), 4) == pytest.approx([expected])
    assert fork_join.slowest_node(4, 6, answered[1:, None]) == pytest.approx([expected], rel=0.005)  # a saddle point
    assert fork_join.slowest_node(4, 6, 0.8 ** np.arange(1, 4)[:, None]) == pytest.approx([0.8**6])
    assert fork_join.calls_per_node(4, 6) == pytest.approx(stats.binom.pmf(range(7), 6, 1 / 4))


def test_five_calls_at_two_idle_workers():
    """Three departures of 1 s, and then the slower of two services, which takes 1 s and 2 s."""
    queue = isolated_queue(2, 0.0, SINGLE)
    for seconds in (0, 4):
        last = fork_join.last_of_group(queue, EXPONENTIAL, EXPONENTIAL.transform, after(seconds), 5)
        assert mean(last) == pytest.approx(6 + seconds, rel=1e-3)


@pytest.mark.parametrize("downstream", [0, 4])
def test_two_calls_at_two_busy_workers(downstream):
    """A quarter finds both idle. Otherwise the second call starts 1 s later, beside the first in half of the cases."""
    last = fork_join.last_of_group(
        isolated_queue(2, 1.2, SINGLE), EXPONENTIAL, EXPONENTIAL.transform, after(downstream), 2
    )
    assert mean(last) == pytest.approx(0.25 * 3 + 0.75 * (1 + (2 + 3) / 2) + downstream, abs=0.05)


def test_an_early_call_can_be_the_last_to_return_from_downstream():
    """Two calls leave one worker after 2 s and 4 s. The first is last with probability e^-1 / 2, by 2 s on average."""
    last = fork_join.last_of_group(isolated_queue(1, 0.0, SINGLE), CONSTANT, after(2), EXPONENTIAL.transform, 2)
    assert mean(last) == pytest.approx(4 + 2 + math.exp(-1), rel=1e-3)


@pytest.mark.parametrize(("calls", "calls_by_level"), [(3, {2: 1, 3: 2}), (11, {3: 2, 4: 4, 5: 2})])
def test_parallel_calls_through_a_balancer_join_the_emptiest_nodes(calls, calls_by_level):
    """Four nodes have 11 requests. Only the last 8 calls matter, and each waits for departures of 1 s."""
    levels = np.arange(9)
    requests = OpenRequests(4, 2, 0.0, np.eye(12)[11], 1.0 * (levels >= 2), np.maximum(levels - 1.0, 0))
    fewer = requests.fewer * 4 / (4 + calls)
    seconds = 200.5 * STEP
    expected = math.prod(
        ((1 - fewer) * stats.gamma.cdf(seconds, level) + fewer * stats.gamma.cdf(seconds, level - 1)) ** count
        for level, count in calls_by_level.items()
    )
    cdf = fork_join.last_of_balanced(requests, EXPONENTIAL, EXPONENTIAL.faster(2), calls, 0.3)
    assert cdf[200] == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize(
    ("combine", "served", "failed"),
    [
        (lambda call: call.then(call), {2: 0.64}, {3: 0.2, 4: 0.16}),
        (lambda call: call.delayed_by(after(5)), {6: 0.8}, {8: 0.2}),
        (lambda call: call.with_probability(0.25), {0: 0.75, 1: 0.2}, {3: 0.05}),
        (lambda call: call.with_retries(3), {1: 0.8, 4: 0.16, 7: 0.032}, {9: 0.008}),
        (lambda call: call.then(call).with_timeout(3.505, STEP), {2: 0.64}, {3: 0.2, 3.5: 0.128, 3.525: 0.032}),
        (lambda call: all_of_identical(call, 3), {1: 0.512}, {3: 0.488}),
        (lambda call: all_of([call, call.delayed_by(after(1))], 0.25), {2: 0.68}, {3: 0.12, 4: 0.2}),
    ],
)
def test_a_call_that_is_served_after_1_s_or_fails_after_3_s(combine, served, failed):
    outcome = combine(Outcome(0.8 * after(1), 0.2 * after(3)))
    assert atoms(outcome.served) == pytest.approx(served)
    assert atoms(outcome.failed) == pytest.approx(failed)


def test_a_timeout_between_two_grid_points():
    outcome = Outcome(EXPONENTIAL.transform).with_timeout(1.02, STEP)
    assert sums(outcome.failed)[0] == pytest.approx(math.exp(-0.51), rel=1e-4)


@pytest.mark.parametrize(("groups", "calls"), [(6, 200), (6, 1000), (3, 5000), (30, 600)])
def test_large_batches_to_random_nodes_by_sampling(groups, calls):
    most_calls = np.random.default_rng(0).multinomial(calls, [1 / groups] * groups, 20_000).max(axis=1)
    times = np.array([0.0, calls / groups / 2, *np.quantile(most_calls, [0.1, 0.5, 0.99]), 2 * calls])
    samples = np.random.default_rng(1).multinomial(calls, [1 / groups] * groups, 5_000)
    expected = [np.mean(stats.poisson.sf(np.arange(calls + 1) - 1, time)[samples].prod(axis=1)) for time in times]
    counts = fork_join.likely_counts(groups, calls)
    answered = stats.poisson.sf(np.array(counts)[:, None] - 1, times)  # one worker with exponential service times
    assert fork_join.slowest_node(groups, calls, answered, counts) == pytest.approx(expected, abs=0.01)


def with_thread_per_worker(load):
    service = {"nodes": 6, "workers": 1, "threads": 1, "latency": "20 ms", "routing": "random"}
    return SystemState(Plan.of(requests={"page": load | {"service": "web"}}, services={"web": service}).system)


def test_a_call_that_has_a_thread_does_not_wait_again_for_its_worker():
    """Each node is an M/M/1 queue with 40 of 50 requests/s."""
    state = with_thread_per_worker({"rate": 240})
    assert state.threads("web") == pytest.approx(0.8, rel=0.01)
    assert state.response("page").quantile(0.99) == pytest.approx(math.log(100) / 10, rel=0.02)


def test_users_keep_all_threads_busy_if_each_has_a_worker():
    """In a closed network of 6 equal queues, 120 users get 120 / 125 of the capacity."""
    state = with_thread_per_worker({"users": 120, "think_time": "0 s"})
    assert state.requests["page"] == pytest.approx(300 * 120 / 125, rel=0.05)


def called_service(load, calls, **service):
    services = {
        "web": {"nodes": 9, "capacity": 100_000, "latency": "0.01 ms"},
        "api": {"nodes": 6, "workers": 2, "latency": "20 ms"} | service,
    }
    return SystemState(Plan.of(requests={"page": load | {"service": "web", "calls": calls}}, services=services).system)


@pytest.mark.parametrize(
    ("rate", "calls", "service"),
    [(5, [{"to": "api", "times": 50}], {}), (16, ["api"] * 5, {"nodes": 1}), (450, ["api"], {"capacity": 90})],
    ids=["parallel calls", "repeated calls", "a lower capacity"],
)
def test_a_thread_for_each_worker_changes_nothing_in_a_service_without_calls(rate, calls, service):
    """Its calls are served in the same order and at the same times."""
    limited, unlimited = (
        called_service({"rate": rate}, calls, **service, **threads).response("page").quantile(0.99)
        for threads in ({"threads": 2}, {})
    )
    assert limited == pytest.approx(unlimited, rel=0.03)


def test_threads_do_not_hide_the_wait_at_a_hot_key():
    """One of six nodes gets half of the calls."""
    db = Part("db", nodes=6, workers=2, latency=Exponential(0.01), routing="key", _skew=KeySkew(0.4, 0.0))
    limited, unlimited = (
        SystemState(System("Hot key", (Request("read", 320, "db"),), {"db": part})).response("read").quantile(0.99)
        for part in (replace(db, threads=2), db)
    )
    assert limited == pytest.approx(unlimited, rel=0.03)


@pytest.mark.parametrize(("service", "capacity"), [({"threads": 4}, 600), ({"threads": 2, "capacity": 70}, 420)])
def test_users_get_no_more_than_the_capacity_of_nodes_with_threads(service, capacity):
    state = called_service({"users": 900, "think_time": "1 s"}, ["api"], routing="random", **service)
    assert 0.93 * capacity < state.requests["page"] <= capacity


@pytest.mark.parametrize(("workers", "threads"), [(1, 2), (2, 3), (2, 4), (4, 6)])
def test_a_few_spare_threads_are_enough_for_a_service_without_calls(workers, threads):
    """No worker is idle while a call waits, so the threads do not change the response times."""
    service = {"nodes": 6, "workers": workers, "latency": "20 ms"}
    requests = {"page": {"rate": 0.85 * 6 * workers * 50, "service": "web"}}
    limited, unlimited = (
        SystemState(Plan.of(requests=requests, services={"web": service | keys}).system)
        for keys in ({"threads": threads}, {})
    )
    assert limited.threads("web") < 0.85
    assert limited.response("page").quantile(0.99) == pytest.approx(unlimited.response("page").quantile(0.99), rel=0.05)


@pytest.mark.parametrize("routing", ["round robin", "least"])
def test_two_threads_cannot_keep_a_worker_busy_if_they_also_wait_for_a_call(routing):
    """With equal times for the work and the call, the worker is at most 80% busy (M/M/1//2)."""
    services = {
        "web": {"nodes": 6, "workers": 1, "threads": 2, "latency": "20 ms", "routing": routing, "calls": ["api"]},
        "api": {"nodes": 6, "workers": 64, "latency": "20 ms"},
    }
    plan = Plan.of(requests={"page": {"rate": 0.85 * 6 * 50, "service": "web"}}, services=services)
    assert SystemState(plan.system).threads("web") > 1


def with_a_call(rate, call_latency, **web):
    services = {
        "web": {"nodes": 6, "latency": "20 ms", "calls": ["api"]} | web,
        "api": {"nodes": 6, "workers": 64, "latency": call_latency},
    }
    return Plan.of(requests={"page": {"rate": rate, "service": "web"}}, services=services).system


def test_a_call_waits_for_a_spare_thread_and_then_for_a_worker():
    system = with_a_call(960, "20 ms", workers=4, threads=8)
    simulated = simulate(system, calls=1e6, progress=False).percentile("page", 0.99)[1]
    assert SystemState(system).response("page").quantile(0.99) == pytest.approx(simulated, rel=0.07)


def test_a_thread_for_each_worker_is_too_few_if_it_also_waits_for_a_call():
    """A thread is held for 22 ms, and a worker for 20 ms."""
    assert SystemState(with_a_call(480, "2 ms", workers=2, threads=2)).lacks_threads("web")


@pytest.mark.parametrize(("share", "is_overloaded"), [(0.9, False), (1.02, True)])
def test_few_threads_overload_a_node_at_the_throughput_of_its_closed_queue(share, is_overloaded):
    """With a call of half the work, two threads keep a worker busy for 12 / 13 of the time (M/M/1//2)."""
    services = {
        "web": {"nodes": 6, "workers": 1, "threads": 2, "latency": "20 ms", "calls": ["api"]},
        "api": {"nodes": 6, "workers": 64, "latency": "10 ms"},
    }
    plan = Plan.of(requests={"page": {"rate": share * 300 * 12 / 13, "service": "web"}}, services=services)
    assert (SystemState(plan.system).threads("web") > 1) == is_overloaded


def test_users_queue_at_their_node_with_round_robin_and_a_thread_per_worker():
    services = {"web": {"nodes": 6, "workers": 2, "threads": 2, "latency": "20 ms"}}
    system = Plan.of(requests={"page": {"users": 561, "think_time": "1 s", "service": "web"}}, services=services).system
    simulated = simulate(system, calls=3e5, progress=False).percentile("page", 0.99)[1]
    assert SystemState(system).response("page").quantile(0.99) == pytest.approx(simulated, rel=0.15)


def test_spare_threads_add_no_queue_for_users_with_regular_latencies():
    """The workers are 85% busy, and a node hardly ever holds all its threads."""
    services = {
        "web": {"nodes": 6, "latency": {"p50": "20 ms", "p99": "30 ms"}, "workers": 4, "threads": 16, "calls": ["api"]},
        "api": {"nodes": 3, "latency": {"p50": "10 ms", "p99": "15 ms"}, "workers": 64},
    }
    requests = {"page": {"users": 1035, "think_time": "1 s", "service": "web"}}
    system = Plan.of(requests=requests, services=services).system
    simulated = simulate(system, calls=2e5, progress=False).percentile("page", 0.99)[1]
    assert SystemState(system).response("page").quantile(0.99) == pytest.approx(simulated, rel=0.15)
