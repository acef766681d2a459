"""The README prints what it shows, its commands answer for its plan, and its figures are those of the manual."""

import csv
import re
import runpy
import shlex
import tomllib

import pytest
from click.testing import CliRunner
from paths import ROOT
from write_outputs import FENCE, README, written

from scalemodel.cli import main
from scalemodel.plan import Plan

TEXT = README.read_text(encoding="utf-8")
PLAN = dict(FENCE.findall(TEXT))["toml"]


@pytest.mark.slow
def test_the_examples_print_what_it_shows(tmp_path):
    assert written(README, tmp_path) == TEXT, "run: python analysis/tools/write_outputs.py"


@pytest.mark.slow
def test_its_plan_has_no_hot_key_and_needs_more_nodes():
    plan = Plan.of(**tomllib.loads(PLAN))
    balance = plan.load_balance()
    assert balance.busiest_utilisation < 1.05 * balance.mean_utilisation
    evaluation = plan.evaluate()
    assert list(evaluation.recommended.change) == ["cluster.nodes"]
    assert f"which lasts {evaluation.recommended.months} months" in TEXT
    smaller = plan.replace(nodes=18).evaluate()
    assert "18 nodes would pass today" in TEXT
    assert smaller.holds
    assert smaller.months < 12


@pytest.mark.slow
@pytest.mark.parametrize("command", re.findall(r"\| `scalemodel (.*)` \|", TEXT))
def test_a_command_answers_for_its_plan(command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "orders.toml").write_text(PLAN, encoding="utf-8")
    name, *arguments = shlex.split(command)
    without_jupyter = ["--to", "copies"] if name == "notebook" else []
    run = CliRunner().invoke(main, [name, *arguments, *without_jupyter])
    answers = {
        "notebook": "ready",
        "ask": "99.9922%",
        "forecast": "Order",
        "compare": "meets all targets",
        "check": "Fix: 21 nodes",
    }
    assert answers[name] in " ".join(run.stdout.split())
    assert run.exit_code == (1 if name == "check" else 0)


@pytest.mark.parametrize(
    ("work", "race"),
    [
        ("look-up of (.*) text keys", "ring look-up, {} text keys"),
        ("latency of the (.*) unequal replicas", "latency of the {} replicas"),
        ("LRU cache on a file of (.*) requests", "one LRU cache, {} requests"),
    ],
)
def test_its_speed_figures_hold_against_the_fastest_peer(work, race):
    ((sizes, peer, ratios),) = re.findall(rf"{work} \| (.*) \| (.*) \|", TEXT)
    rows = [*csv.DictReader((ROOT / "analysis" / "benchmarks" / "races.csv").read_text(encoding="utf-8").splitlines())]
    for size, ratio in zip(sizes.split(" / "), ratios.split(" / "), strict=True):
        fastest = min((row for row in rows if row["race"] == race.format(size)), key=lambda row: float(row["ratio"]))
        assert fastest["peer"] == peer
        assert float(fastest["ratio"]) == pytest.approx(float(ratio), abs=0.05)


def test_its_count_of_lost_races_is_the_recorded_one():
    rows = [*csv.DictReader((ROOT / "analysis" / "benchmarks" / "races.csv").read_text(encoding="utf-8").splitlines())]
    races = [row for row in rows if row["peer"] != "reference work"]
    lost = {row["race"] for row in races if float(row["ratio"]) < 1}
    assert f"faster in {len(lost)} of {len({row['race'] for row in races})} benchmarks" in TEXT


@pytest.mark.parametrize(
    ("claim", "page", "measurement"),
    [
        ("by a factor of 3", "accuracy.md", "uncertain by a factor of 3"),
        ("72 percentage points too low", "accuracy.md", "72 percentage points too low"),
        ("median factor of 1.4", "accuracy.md", "median factor 1.40, and 8.1 at worst"),
        ("8.1 at worst", "accuracy.md", "median factor 1.40, and 8.1 at worst"),
        ("17 of 60 tests", "accuracy.md", "17 of 60 predictions"),
    ],
)
def test_its_errors_are_those_of_the_page_on_accuracy(claim, page, measurement):
    assert claim in " ".join(TEXT.split())
    assert measurement in (ROOT / "docs" / page).read_text(encoding="utf-8")


@pytest.mark.slow
def test_dev_run_shows_its_figures_of_the_models_before_the_verdict(capsys):
    runpy.run_path(str(ROOT / "analysis" / "tools" / "show_models.py"), run_name="__main__")
    printed = capsys.readouterr().out
    outputs = [text for kind, text in FENCE.findall(TEXT.partition("```toml")[0]) if kind == "text"]
    assert [text in printed for text in outputs] == [True, True]
    script = (ROOT / "dev").read_text(encoding="utf-8")
    assert script.index("show_models.py") < script.index("scalemodel evaluate")


def test_ci_runs_its_test_command():
    assert re.search(r"^\./dev test +#", TEXT, re.MULTILINE)
    assert "./dev test" in (ROOT / ".ci" / "run").read_text(encoding="utf-8").splitlines()
