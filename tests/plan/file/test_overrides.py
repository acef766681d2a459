"""`--set KEY=VALUE` must give what the same value gives in the file."""

import datetime
import json

import pytest
from click.testing import CliRunner
from paths import ROOT

from scalemodel.cli import main
from scalemodel.cli.plan_values import value_to_set
from scalemodel.plan import read_plan
from scalemodel.plan.evaluation.report_file import source

TEXT = """system = "cassandra"
workload = { rate = 25_000, peak = 2 }
cluster = { nodes = 12, zones = 3, machine = "i4i.2xlarge", capacity = 22_000 }
targets = { read_p99 = "20 ms", tolerate = "zone" }
"""
SHOP = ROOT / "data" / "systems" / "shop.toml"


@pytest.fixture
def path(tmp_path):
    (tmp_path / "plan.toml").write_text(TEXT, encoding="utf-8")
    return tmp_path / "plan.toml"


def run(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)


def test_every_command_that_reads_a_plan_has_the_option():
    for name, command in main.commands.items():
        reads_a_plan = name != "init" and any("PLAN.toml" in (option.metavar or "") for option in command.params)
        assert reads_a_plan <= any("--set" in option.opts for option in command.params), name


@pytest.mark.parametrize(
    ("text", "key", "value"),
    [
        (" nodes = 6 ", "nodes", 6),
        ("nodes=6\r", "nodes", 6),
        ('machine="i4i.large"', "machine", "i4i.large"),
        ("title=a=b # c", "title", "a=b # c"),
        ("as_of=2026-01-15", "as_of", datetime.date(2026, 1, 15)),
        ("latency={p50=1 ms, p99 = '9 ms'}", "latency", {"p50": "1 ms", "p99": "9 ms"}),
        ('requests."GET /a?b=1".rate=5', "requests.GET /a?b=1.rate", 5),
    ],
)
def test_values_are_toml_or_text(text, key, value):
    assert value_to_set(text) == (key, value)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["cluster.nodes=9-nodes = 12-nodes = 9", "rps=40k-25_000-40_000"])
@pytest.mark.parametrize(
    ("override", "old", "new"),
    [
        ("cluster.nodes=9", "nodes = 12", "nodes = 9"),
        ("rate=40,000/s", "25_000", "40_000"),
        ("rps=40k", "25_000", "40_000"),
        ("targets.read_p99=1 ms", "20 ms", "1 ms"),
        ("tolerate=[zone, node]", '"zone"', '["zone", "node"]'),
        ("machine=i4i.large", '2xlarge", capacity = 22_000', 'large", capacity = 5_500'),
    ],
)
def test_an_override_is_like_an_edit(path, override, old, new):
    result = run("evaluate", path, "--json", "--set", override)
    path.write_text(TEXT.replace(old, new), encoding="utf-8")
    assert result.stdout == run("evaluate", path, "--json").stdout
    assert ("cluster.capacity is scaled to 5,500" in result.stderr) == ("machine" in override)


@pytest.mark.parametrize(
    ("override", "cause"),
    [
        ("nodes", "KEY=VALUE"),
        ("cluster..nodes=3", "KEY=VALUE"),
        ("nodes=", "no value"),
        ("nodes=null", "no value"),
        ("nods=3", "'nodes'"),
        ("cluster.nods=3", "'nodes'"),
        ("nodes=many", "cluster.nodes"),
        ("read_p99=20", "targets.read_p99"),
        ("tolerate=rack", "targets.tolerate"),
        ("rate=25.000", "25_000"),
        ("regions=[us, eu", "brackets"),
        ("title=" + "[" * 1900, "brackets"),
        ("title=" + "a" * 3000, "2,000 characters"),
    ],
    ids=lambda text: text[:20],
)
def test_a_bad_override_is_refused_with_its_cause(path, override, cause):
    result = run("evaluate", path, "--set", override)
    assert (result.exit_code, result.stdout, result.stderr.count("\n")) == (2, "", 1)
    assert cause in result.stderr


def test_an_override_supplies_a_key_that_the_file_lacks(path):
    path.write_text(TEXT.replace("rate = 25_000, ", ""), encoding="utf-8")
    assert read_plan(path, {"rate": "30k"}).workload.load.mean() == pytest.approx(30_000)


@pytest.mark.weekly
def test_a_component_of_a_system_has_a_short_key():
    result = run("evaluate", SHOP, "--json", "--set", "reviews.nodes=7")
    expected = read_plan(SHOP).replace(**{"services.reviews.nodes": 7}).evaluate().to_dict()
    assert json.loads(result.stdout) == json.loads(json.dumps([expected]))


def test_comparisons_and_reports_show_the_overridden_value(path):
    path.write_text(TEXT + '[alternatives.strict]\ntargets.read_p99 = "5 ms"', encoding="utf-8")
    table = run("compare", path, "--set", "read_p99=33 ms", "--all").stdout
    assert ("33 ms" in table, "20 ms" in table) == (True, False)
    plan = read_plan(path, {"nodes": 9})
    assert "cluster.nodes = 9" in source(plan.file, plan._overrides)
