"""The shortcuts of a search give the same answers as solving every state."""

import pytest

from scalemodel._planner.checks import checks
from scalemodel.plan import read_plan
from scalemodel.plan.system_model.measurements import UTILISATION, MeasuredSystem
from scalemodel.services.situations import state_in

USERS = """
workload = { peak = 1.3 }
targets = { utilisation = "80%", tolerate = "zone" }
[requests]
browse = { users = 7, think_time = "THINK", service = "web", calls = ["db"], p99 = "200 ms" }
buy = { rate = 5, service = "web", calls = [["db", "stock"]], p99 = "100 ms" }
[services]
web = { nodes = 3, workers = 2, latency = "5 ms" }
stock = { nodes = 4, workers = 1, latency = "8 ms" }
db = { nodes = NODES, workers = 1, latency = "10 ms" }
"""


def model_of(tmp_path, think="1 s", nodes=3):
    (tmp_path / "plan.toml").write_text(USERS.replace("THINK", think).replace("NODES", str(nodes)), encoding="utf-8")
    return MeasuredSystem(read_plan(tmp_path / "plan.toml").system)


@pytest.mark.slow
@pytest.mark.weekly(unless=["6-1 s"])
@pytest.mark.parametrize("think", ["5 ms", "80 ms", "1 s"])
@pytest.mark.parametrize("nodes", [2, 3, 6])
def test_shared_measurements_agree_with_the_state(tmp_path, think, nodes):
    model = model_of(tmp_path, think, nodes)
    states = {situation: state_in(model.system, situation) for situation in model.demand.situations}
    for check in checks(model):
        state, subject = states[check.situation], check.target.subject
        value = state.use(subject) if check.target.metric == UTILISATION else state.response(subject).quantile(0.99)
        assert check.value == pytest.approx(value, rel=1e-3)
        assert check.met == (value <= check.target.limit)


def test_a_network_with_users_is_solved_once(tmp_path, monkeypatch):
    solved = []
    monkeypatch.setattr(
        "scalemodel.plan.system_model.measurements.state_in",
        lambda system, situation: solved.append(system) or state_in(system, situation),
    )
    assert all(check.met for check in checks(model_of(tmp_path, "3 s", 12)))
    assert solved
    solved.clear()
    assert all(check.met for check in checks(model_of(tmp_path, "3 s", 12)))
    assert solved == []
