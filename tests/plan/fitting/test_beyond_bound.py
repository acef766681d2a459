"""No answer calls a load beyond a lower bound of the capacity an overload, unless it also exceeds a real limit."""

import pytest

import scalemodel as sm
from scalemodel.errors import InputError
from scalemodel.plan import Plan, SystemPlan, read_plan
from scalemodel.plan.cluster_model.wording.transient_warnings import cache_warnings
from scalemodel.plan.lessons.notices import overload_text
from scalemodel.plan.system_model.notes import cold_risk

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
@pytest.mark.parametrize(("workers", "word"), [(800, "untested"), (1, "overloaded")])
def test_the_latencies_of_a_system_agree_with_its_verdict(tmp_path, workers, word):
    plan = system(tmp_path, workers)
    requests, _ = plan.evaluate()._all_figures
    assert requests["p99"].tolist() == [word]
    with pytest.raises(InputError, match=word):
        plan.latency("page")


@pytest.mark.slow
def test_cold_caches_of_a_system_do_not_overload_a_bound(tmp_path):
    tables = system(tmp_path)._tables
    plan = SystemPlan.of(
        {
            **tables,
            "requests": {"page": {"rate": 400, "service": "web", "calls": ["hot"]}},
            "caches": {"hot": {"nodes": 3, "capacity": 9000, "latency": "1 ms", "hits": "95%", "calls": ["db"]}},
        }
    )
    assert 'with cold caches: store "db" needs 267% of its tested load' in cold_risk(plan.system)


@pytest.mark.slow
@pytest.mark.parametrize("is_bound", [True, False])
def test_the_warning_of_a_cold_cache_names_the_bound(is_bound):
    plan = cluster(900, is_bound=is_bound, cache={"objects": 500_000}, clients={"timeout": "60 s"})
    (warning,) = (text for text in cache_warnings(plan.evaluate()._decision.planned) if "cold cache" in text)
    assert ("tested load" in warning, "overloads" in warning) == (is_bound, not is_bound)


@pytest.mark.slow
@pytest.mark.parametrize(("is_bound", "word"), [(True, "untested"), (False, "overloaded")])
def test_the_chart_of_the_levels_agrees_with_their_table(is_bound, word):
    labels = {text.get_text() for text in cluster(3000, is_bound=is_bound).consistency().plot().texts}
    assert labels == {word}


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
