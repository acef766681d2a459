"""A consumer takes no further message while it waits for its calls."""

import math

import pytest

from scalemodel.plan import SystemPlan
from scalemodel.services.backlog import catch_ups
from scalemodel.services.simulation import simulate
from scalemodel.services.state import SystemState


def plan(rate=100, partitions=None, **sender):
    """A message takes 10 ms of work, and a call of 90 ms."""
    queue = {"nodes": 1, "workers": 1, "latency": "0 s", "consumer": "sender"}
    return SystemPlan.of(
        {
            "requests": {"post": {"rate": rate, "service": "api", "calls": ["jobs"]}},
            "services": {
                "api": {"nodes": 1, "workers": 64, "latency": "1 ms"},
                "sender": {"nodes": 2, "latency": {"constant": "10 ms"}, "calls": ["partner"]} | sender,
                "partner": {"nodes": 1, "workers": 200, "latency": "90 ms"},
            },
            "queues": {"jobs": queue | ({"partitions": partitions} if partitions else {})},
            "targets": {"utilisation": "75%"},
        }
    )


@pytest.mark.parametrize(
    ("keys", "use"),
    [
        ({"workers": 4}, 10 / 8),
        ({"workers": 4, "threads": 20}, 10 / 40),
        ({"workers": 4, "partitions": 12}, 2 * 10 / 12),  # some workers read two partitions
        ({"workers": 4, "threads": 4, "nodes": 30, "partitions": 5}, 10 / 5),
        ({"capacity": 400, "partitions": 20}, 10 / 20),
        ({"capacity": 400}, 100 / 800),
        ({"observed": {"rate": 100, "nodes": 2, "cpu": "25%"}, "partitions": 4}, 0.25),
    ],
)
def test_ten_messages_are_in_progress(keys, use):
    assert SystemState(plan(**keys).system).use("sender") == pytest.approx(use, rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{}, {"partitions": 8}, {"partitions": 8, "threads": 50}], ids=str)
def test_threads_are_suggested_for_batches_only_where_they_help(keys):
    threads_help = SystemState(plan(workers=4, **keys | {"threads": 50}).system).use("sender") < 1
    finding = plan(workers=4, **keys).evaluate()._finding
    assert ("services.sender.threads" in finding, "share of 1/n" in finding) == (threads_help, not threads_help)


def test_one_worker_is_an_mm1_queue():
    state = SystemState(plan(rate=6, nodes=1, workers=1, latency={"constant": "0.01 ms"}).system)
    assert state.lag("jobs").quantile(0.99) == pytest.approx(math.log(100) / (1 / 0.09 - 6), rel=0.02)


@pytest.mark.slow
@pytest.mark.weekly(unless=["keys4-change4"])
@pytest.mark.parametrize(
    ("keys", "change"),
    [
        ({"workers": 4}, {"services.sender.nodes": 4}),
        ({"workers": 4, "partitions": 5}, {"services.sender.nodes": 4, "queues.jobs.partitions": 14}),
        ({"capacity": 400, "partitions": 5}, {"queues.jobs.partitions": 14}),
        ({"workers": 4, "scale": {"max_replicas": 3}}, {"services.sender.scale.max_replicas": 4}),
        (
            {"workers": 4, "partitions": 5, "scale": {"max_replicas": 3}},
            {"services.sender.scale.max_replicas": 4, "queues.jobs.partitions": 14},
        ),
    ],
)
def test_the_fix_has_room_for_14_messages(keys, change):
    assert plan(**keys).evaluate().recommended.change == change


@pytest.mark.parametrize("keys", [{"workers": 10}, {"capacity": 400, "partitions": 20}])
def test_a_backlog_drains_at_the_rate_of_the_waiting_workers(keys):
    """20 messages at a time are 200 per second, as for a consumer whose own work takes 100 ms."""
    [waiting] = catch_ups(plan(**keys).system)
    [working] = catch_ups(plan(workers=10, latency="100 ms", calls=[]).system)
    assert waiting.course.drained == pytest.approx(working.course.drained, rel=0.05)


@pytest.mark.slow
@pytest.mark.weekly(unless=["keys1"])
@pytest.mark.parametrize(
    "keys", [{"workers": 7}, {"capacity": 400, "partitions": 16}, {"workers": 4, "threads": 8, "partitions": 16}]
)
def test_the_lag_agrees_with_the_simulation(keys):
    system = plan(**keys).system
    simulated_lag = simulate(system).lags["jobs"].response.quantile(0.99)
    assert SystemState(system).lag("jobs").quantile(0.99) == pytest.approx(simulated_lag, rel=0.05)
