"""A question has one answer: as a method, a command, a notebook and a section of the report."""

import json
import re
from functools import cache
from inspect import signature

import pytest
from answer_length import assert_short
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT, TEST_PLANS
from shared_plans import evaluation_of, shared_plan
from wording import says

from scalemodel.cli import main
from scalemodel.plan import Plan
from scalemodel.plan.question_options import describe_options
from scalemodel.plan.questions import QUESTIONS, Result, options_of, question_of
from scalemodel.plan.report.sections import answer_section

PLANS = sorted((TEST_PLANS / "questions").glob("*.toml"))
each_question = pytest.mark.parametrize("name", QUESTIONS)


@cache
def answer_to(name, path):
    return shared_plan(path)._ask(name)


@pytest.mark.slow
@pytest.mark.weekly(after=58)
@each_question
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_the_command_prints_the_answer_of_the_method(name, path):
    answer = answer_to(name, path)
    assert isinstance(answer, Result)
    if path == PLANS[0] or not answer.applies:  # the command does the same for every store
        shown = CliRunner().invoke(main, ["ask", name, str(path)])
        assert (shown.exit_code, shown.output) == (0, f"{answer}\n")
    part = answer_section(QUESTIONS[name].asks, answer)  # of the report
    reminders = ("The plan misses ", "Note that the plan misses ")
    findings = tuple(reason for reason in answer.reasons if not reason.startswith(reminders))
    if answer.applies and answer._named_guesses:  # only the appendix has keys
        findings = (re.sub(r" \([a-z]+\.[^)]*\)", "", findings[0]), *findings[1:])
    assert (part.decision, part.reasons) == (
        answer.decision,
        findings if answer.applies else (),
    )  # the report states the verdict once
    assert answer.applies == (part.frame is not None)
    told = answer.to_dict()
    assert json.loads(json.dumps(told, allow_nan=False)) == told
    assert answer.applies or not told["table"]
    said = [answer.decision, *answer.reasons]
    assert len(answer.reasons) <= 4 + bool(answer._named_guesses)
    assert_short(answer, evaluation_of(path))
    assert not answer.change or shared_plan(path).replace(**answer.change).evaluate().holds
    assert not answer.decision.endswith(".")
    assert all(re.fullmatch(r"[A-Z\d].*\.", reason) for reason in answer.reasons), answer.reasons
    assert not re.search(r"\b(nan|inf|None|True|False)\b|  ", " ".join(said)), said


@pytest.mark.slow
@pytest.mark.weekly(unless=["leader-placement"])
@each_question
def test_json_has_the_same_numbers(name):
    found = CliRunner().invoke(main, ["ask", name, str(PLANS[0]), "--json"])
    assert json.loads(found.output) == {"question": name} | answer_to(name, PLANS[0]).to_dict()


OWN_NUMBERS = {
    "load-balance": ("nodes", "max_imbalance"),
    "tail-latency": ("p50", "p99"),
    "consistency": ("p50", "p99"),
    "cache-size": ("log", "hit_ratio"),
    "replicas-and-zones": ("nodes", "zones", "node_down", "outages", "period", "fleet", "dates"),
    "forecast": ("others",),
}
"""The parameters of a notebook that are no options of its question."""


@each_question
def test_each_notebook_calls_its_question_with_its_options(name):
    question = QUESTIONS[name]
    cells = [
        "".join(cell["source"])
        for cell in json.loads((ROOT / "notebooks" / f"{question.notebook}.ipynb").read_text("utf-8"))["cells"]
        if cell["cell_type"] == "code"
    ]
    assert re.findall(r"^(\w+) = ", cells[0], re.MULTILINE) == ["plan", *OWN_NUMBERS.get(name, ()), *question.options]
    assert re.search(rf'Lesson\.read\(\s*plan,\s*"[^"]*",\s*"{name}"', cells[1])


def test_help_names_every_question():
    listed = CliRunner().invoke(main, ["ask", "--help"]).output
    assert [name for name in QUESTIONS if f" {name} " not in listed] == []


@each_question
def test_help_explains_every_option(name):
    shown = " ".join(CliRunner().invoke(main, ["ask", name, "--help"]).output.split())
    for option in describe_options(QUESTIONS[name]):
        assert re.fullmatch(r"[A-Z].{10,}[^.]", option.meaning), option
        assert f"-o {option.name}=VALUE {option.meaning}." in shown
        assert not option.default or f"[default: {option.default}]" in shown
        typed = options_of(QUESTIONS[name], [f"{option.name}={option.default}"] if option.default else [])
        assert typed == {key: pytest.approx(value) for key, value in defaults(name).items() if key in typed}


def defaults(name):
    return {key: each.default for key, each in signature(getattr(Plan, QUESTIONS[name].method)).parameters.items()}


def test_an_unknown_question_is_refused_with_a_suggestion():
    assert question_of("Tail latency").name == "tail-latency"
    with pytest.raises(ValueError, match="did you mean 'tail-latency'"):
        question_of("tail-latncy")


@pytest.mark.parametrize(
    ("option", "said"),
    [
        ("budget", "an option must be written as NAME=VALUE (got 'budget')"),
        ("bugdet=5%", "unknown option 'bugdet' of tail-latency; did you mean 'budget'?"),
        ("budget=5 ms", "budget must be a share, such as 0.7 or \"70%\" (got '5 ms')"),
    ],
)
def test_an_invalid_option_is_refused(option, said):
    run = CliRunner().invoke(main, ["ask", "tail-latency", str(PLANS[0]), "-o", option])
    assert run.exit_code == 2
    assert said in run.output


def test_labels_change_the_display_and_not_the_names():
    plan = Plan.of(workload={"rate": 100, "objects": 10**6}, cluster={"nodes": 6, "zones": 3, "capacity": 900})
    answer = plan.data_loss()
    assert answer.to_dict()["table"][1]["with"] == "a backup"
    assert says(answer.table.to_frame(), snapshot("disks, one by one"))
    assert "\nbackups " in str(answer)
    assert "disks, one by one" not in str(answer)
