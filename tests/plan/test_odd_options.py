"""The options of a plan's methods: checked when they are given, and used in full."""

import pandas as pd
import pytest

from scalemodel import Plan, read_plan
from scalemodel.errors import InputError

CLUSTER = {
    "system": "cassandra",
    "workload": {"rate": 9000, "peak": 1},
    "cluster": {"nodes": 6, "zones": 3, "capacity": 15_000, "price": 500},
    "targets": {"utilisation": 0.35},
}
SYSTEM = {
    "requests": {"GET /": {"rate": 300, "service": "web"}},
    "services": {"web": {"nodes": 2, "capacity": 900, "latency": "5 ms"}},
}


def test_a_time_may_be_a_duration():
    plan = Plan.of(**CLUSTER)
    assert plan.recovery(pd.Timedelta(seconds=5)).outage == 5
    assert plan.headroom(duration=pd.Timedelta(minutes=5)).duration == 300


def test_a_wrong_option_is_refused_when_the_question_is_asked():
    system = Plan.of(**SYSTEM)
    for name, ask in {
        "correlation": lambda: Plan.of(**CLUSTER).tail_latency(correlation=30),
        "outage": lambda: system.recovery(-5),
        "load": lambda: system.latency("GET /", load=-1),
    }.items():
        with pytest.raises(InputError, match=f"^{name} must be"):
            ask()


def test_a_budget_above_one_and_a_text_as_a_flag_warn():
    plan = Plan.of(**CLUSTER)
    with pytest.warns(UserWarning, match="for 5%, give 0.05"):
        plan.tail_latency(budget=5)
    with pytest.warns(UserWarning, match="read as False"):
        assert plan.compare(sized="no", nodes=[9, 12]).to_frame()["nodes"].tolist() == [9, 12]


def test_a_missing_value_of_pandas_is_like_nan():
    plan = Plan.of(**CLUSTER)
    with pytest.raises(InputError, match=r"cluster\.nodes must be a finite number"):
        plan.replace(nodes=pd.NA)
    assert plan.explore(replicas=[3, pd.NA]).to_frame()["replicas"].tolist() == [3]


def test_the_partitions_cannot_be_uncertain():
    with pytest.raises(InputError, match="partitions cannot be uncertain"):
        Plan.of(**CLUSTER | {"system": "kafka", "placement": {"partitions": {"p5": 10, "p50": 20, "p95": 40}}})


@pytest.mark.slow
def test_a_front_tries_each_listed_count():
    plan = Plan.of(**CLUSTER)
    counts = [3, 6, 7, 15, 20, 33]
    passing = [nodes for nodes in counts if plan.replace(nodes=nodes).evaluate().holds]
    assert passing == counts[1:]
    front = plan.pareto(["cost", "utilisation"], nodes=counts, replicas=[3]).to_frame()
    assert set(front["nodes"]) >= {6, 15, 20, 33}  # 7 nodes in 3 zones are no less busy than 6
    assert set(front["nodes"]) <= set(passing)


@pytest.mark.slow
def test_a_front_says_that_it_samples_a_long_range():
    front = Plan.of(**CLUSTER).pareto(["cost", "utilisation"], nodes=range(3, 100), replicas=[3])
    assert "list at most 50" in " ".join(str(front).split())


@pytest.mark.parametrize(
    "alternative", ['history = "load.csv"', 'workload.trace = { file = ["*.csv"] }', 'stores.db = "store.toml"']
)
def test_a_report_does_not_replace_a_file_of_an_alternative(tmp_path, alternative):
    cluster = "cluster = { nodes = 3, capacity = 5000 }"
    (tmp_path / "load.csv").write_text("time,rps", encoding="utf-8")
    (tmp_path / "store.toml").write_text(f'workload.history = "load.csv"\n{cluster}', encoding="utf-8")
    (tmp_path / "plan.toml").write_text(
        f"workload.rate = 900\n{cluster}\n[alternatives.other]\n{alternative}", encoding="utf-8"
    )
    with pytest.raises(InputError, match="would replace"):
        read_plan(tmp_path / "plan.toml").report(tmp_path / "load.csv")
    assert (tmp_path / "load.csv").read_text(encoding="utf-8") == "time,rps"


@pytest.mark.parametrize("alternative", ['system = "redis"', 'machine = "r*/*"'])
def test_an_earlier_report_is_no_file_of_an_alternative(tmp_path, monkeypatch, alternative):
    monkeypatch.setattr("scalemodel.plan.report.page.page", lambda *_: "new")
    report = tmp_path / "redis/report.html"
    report.parent.mkdir()
    report.write_text("old", encoding="utf-8")
    text = "workload.rate = 900\ncluster = { nodes = 3, capacity = 5000 }\n[alternatives.other]\n" + alternative
    (tmp_path / "plan.toml").write_text(text, encoding="utf-8")
    assert read_plan(tmp_path / "plan.toml").report(report).read_text(encoding="utf-8") == "new"
