"""Completion shows the taught names, their reprs are short, and a type checker knows their types."""

import re
import subprocess
import sys

import jedi
import pytest
from paths import ROOT, TEST_PLANS
from shared_plans import shared_plan

from scalemodel._base.reprs import MAX_REPR_LENGTH
from scalemodel.plan import Evaluation, Plan, SystemPlan
from scalemodel.plan.evaluation.system_evaluation import SystemEvaluation
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.search.comparison.comparison import Comparison
from scalemodel.sweep import sweep

SCANS = TEST_PLANS / "scans.toml"
SYSTEM = ROOT / "data" / "systems" / "slow_storage.toml"


def public_names(value):
    return {name for name in dir(value) if not name.startswith("_")}


def test_completion_shows_the_taught_names():
    plan = shared_plan(SCANS)
    evaluation = plan.evaluate()
    assert public_names(evaluation) == {
        *("holds", "verdict", "headroom", "cost", "availability", "runs_out", "months", "recommended", "options"),
        *("checks", "resources", "explain", "plot", "plot_samples", "to_frame", "to_dict"),
        *("confirmed", "full_text", "files_read", "file_warnings"),
        *("title", "name", "model", "targets", "assumed", "notes", "scenarios"),  # as in the API reference
    }
    assert {question.method for question in QUESTIONS.values()} < public_names(plan)
    assert "explore" in public_names(plan) & public_names(shared_plan(SYSTEM))
    assert public_names(plan).isdisjoint({"ask", "with_values"})


@pytest.mark.weekly
def test_ipython_completes_only_the_taught_names():
    forecast = shared_plan(SCANS).forecast()
    completions = jedi.Interpreter("forecast.", [{"forecast": forecast}]).complete()
    assert {completion.name for completion in completions if completion.name[0] != "_"} == public_names(forecast)


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("path", [SCANS, SYSTEM], ids=lambda path: path.stem)
def test_every_taught_name_exists_and_has_a_short_repr(path):
    plan = shared_plan(path).replace(growth=0.5, title="A long title " * 40)
    results = [plan, plan.evaluate(), plan.forecast(), plan.headroom(), plan.compare(peak=[1.5, 2])]
    values = [
        getattr(result, name) for result in results for name in public_names(result) - {"table"}
    ]  # shows its rows
    for value in [*results, *values, plan.evaluate().checks[0]]:
        if type(value).__module__.startswith("scalemodel"):
            assert len(repr(value)) <= MAX_REPR_LENGTH, type(value)


def test_a_sweep_tells_apart_plans_with_the_same_repr():
    plans = [shared_plan(SCANS).replace(utilisation=limit) for limit in (0.5, 0.6)]
    assert repr(plans[0]) == repr(plans[1])
    table = sweep(lambda plan: {"limit": plan.targets.utilisation}, {"plan": plans}, seeds=None, progress=False)
    assert table["limit"].tolist() == pytest.approx([0.5, 0.6])


def taught_expressions():
    """Return an expression for each taught name of the plans and of what their questions return."""
    classes = {"plan": Plan, "system": SystemPlan, "plan.evaluate()": Evaluation, "plan.compare()": Comparison}
    classes["system.evaluate()"] = SystemEvaluation
    for method in (question.method for question in QUESTIONS.values()):
        classes[f"plan.{method}()"] = getattr(Plan, method).__annotations__["return"]
    for method in ("tail_latency", "headroom", "recovery", "failures"):
        classes[f"system.{method}()"] = getattr(SystemPlan, method).__annotations__["return"]
    return [f"{owner}.{name}" for owner, cls in classes.items() for name in sorted(public_names(cls))]


@pytest.mark.slow
def test_mypy_knows_the_type_of_every_taught_name(tmp_path):
    expressions = taught_expressions()
    head = ["import scalemodel as sm", 'plan = sm.read_plan("scans.toml")', "system = sm.plan.SystemPlan.of({})"]
    script = tmp_path / "script.py"
    script.write_text(
        "\n".join([*head, *(f"reveal_type({expression})" for expression in expressions)]), encoding="utf-8"
    )
    result = subprocess.run([sys.executable, "-m", "mypy", script], cwd=ROOT, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout
    types = dict(zip(expressions, re.findall(r'Revealed type is "(.*)"', result.stdout), strict=True))
    assert [expression for expression, name in types.items() if re.search(r"^Any\b|-> Any$", name)] == [
        "plan.interactive",  # ipywidgets has no types
        "plan.value",  # a key can have any type
        "system.interactive",
        "system.value",
    ]
    assert re.fullmatch(r"[\w.]*Timestamp \| None", types["plan.forecast().runs_out"])
    assert re.fullmatch(r"(builtins\.)?float \| None", types["plan.headroom().alert_rate"])
