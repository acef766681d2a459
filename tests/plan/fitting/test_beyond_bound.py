"""No answer calls a load beyond a lower bound of the capacity an overload, unless it also exceeds a real limit."""

import pytest

import scalemodel as sm
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.lessons.notices import overload_text

SLOW_DISK = {"machine": "m6i.large", "iops": 10}
QUESTIONS = ["headroom", "tail_latency", "recovery"]


def cluster(rate=1000, *, is_bound=True, nodes=(), **tables):
    return Plan.of(
        title="Orders",
        workload={"rate": rate, "peak": 1, "growth": "20%", "data": "500 GB", "objects": 1e6, "alpha": 0.9},
        cluster={"nodes": 3, "capacity": 410, "capacity_is_lower_bound": is_bound, "disk": "2 TB", **dict(nodes)},
        latency={"read": "2 ms"},
        targets={"read_p99": "50 ms", "utilisation": "70%"},
        **tables,
    )


def system(tmp_path, workers=800):
    store = "[workload]\nrate = 90\n[cluster]\nnodes = 3\ncapacity = 100\ncapacity_is_lower_bound = true\n"
    (tmp_path / "db.toml").write_text(store, encoding="utf-8")
    (tmp_path / "plan.toml").write_text(
        'requests.page = { rate = 400, service = "web", calls = ["db"], p99 = "200 ms" }\n'
        f'services.web = {{ nodes = 4, latency = "15 ms", workers = {workers} }}\n'
        'stores.db.plan = "db.toml"\n',
        encoding="utf-8",
    )
    return read_plan(tmp_path / "plan.toml")


def words(answer):
    return " ".join(str(answer).split())


@pytest.mark.slow
@pytest.mark.parametrize("question", QUESTIONS)
def test_a_question_does_not_call_the_load_an_overload(question):
    answer = getattr(cluster(), question)()
    assert "confirmed" in answer.decision
    assert "overload" not in words(answer)
    assert "misses its targets" not in words(answer)


@pytest.mark.slow
@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize("keys", [{"is_bound": False}, {"nodes": SLOW_DISK}], ids=["capacity", "disk"])
def test_a_real_limit_is_still_overloaded(question, keys):
    answer = getattr(cluster(**keys), question)()
    assert "confirmed" not in answer.decision
    assert "overloaded" in words(answer)


@pytest.mark.slow
def test_a_spike_beyond_the_bound_is_not_confirmed():
    text = words(cluster(300).headroom())
    assert "Not confirmed: a 10 min spike" in text
    assert "overload" not in text


@pytest.mark.slow
@pytest.mark.parametrize("rate", [900, 20_000])
def test_a_cold_cache_beyond_the_bound_is_not_confirmed(rate):
    answer = cluster(rate, cache={"objects": 500_000}).cold_cache()
    assert answer.decision.startswith("Not confirmed")
    assert ("warm cache" in answer.decision) == (rate == 20_000)
    assert "prolongs the overload" not in words(answer)
    assert "overloaded" not in words(answer)


def test_a_lesson_does_not_blame_the_bound_for_a_slow_disk():
    assert "not confirmed" in overload_text(cluster(), None)
    assert "is overloaded" in overload_text(cluster(nodes=SLOW_DISK), None)


@pytest.mark.slow
@pytest.mark.parametrize("question", ["evaluate", "tail_latency", "recovery"])
@pytest.mark.parametrize("workers", [800, 1])
def test_a_system_is_overloaded_only_at_a_real_limit(tmp_path, question, workers):
    answer = getattr(system(tmp_path, workers), question)()
    assert ("overloaded" in words(answer)) == (workers == 1)


@pytest.mark.slow
@pytest.mark.parametrize("is_bound", [True, False])
def test_a_fleet_asks_for_a_measurement_before_an_order(is_bound):
    text = words(sm.forecast([cluster(is_bound=is_bound)]))
    assert ("Not confirmed: the capacity is only a lower bound. Measure before you order." in text) == is_bound
    assert ("unless a test with more load" in text) == is_bound
    assert ("misses its targets" in text) != is_bound


@pytest.mark.slow
def test_the_worst_failure_of_a_system_is_a_certain_one(tmp_path):
    answer = system(tmp_path).failures()
    assert "node down" not in answer.decision
    assert "Not confirmed: the load with 1 node down exceeds" in words(answer)
