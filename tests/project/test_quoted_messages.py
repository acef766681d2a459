"""The messages and verdicts that the manual quotes are those of the program."""

import re
import shlex
from pathlib import Path

import pandas as pd
import pytest
from click.testing import CliRunner
from paths import ROOT
from write_outputs import DOTS, FENCE, Reader

import scalemodel as sm
from scalemodel.cli import main
from scalemodel.errors import InputError


def page(name):
    return (ROOT / "docs" / name).read_text(encoding="utf-8")


def one_line(text):
    return " ".join(text.split())


def output_of(command):
    return one_line(CliRunner().invoke(main, shlex.split(command)[1:], catch_exceptions=False).output)


OPENING, *PROBLEMS = page("problems.md").split("\n## ")
PLAN = dict(FENCE.findall(OPENING))["toml"]


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("problem", PROBLEMS, ids=lambda section: section.partition("\n")[0])
def test_the_example_of_a_problem_prints_its_message(problem):
    blocks = dict(FENCE.findall(problem))
    reader = Reader()
    reader.follow("toml", PLAN)
    Path("base.toml").write_text(PLAN, encoding="utf-8")
    if "diff" in blocks:
        reader.follow("diff", blocks["diff"])
    if "py" in blocks:
        with pytest.raises(InputError) as error:
            exec(blocks["py"], {"pd": pd, "sm": sm})
        printed = f"InputError: {error.value}"
    else:
        printed = output_of(blocks["sh"])
    for excerpt in blocks["text"].split(DOTS):
        assert one_line(excerpt) in printed


def nodes(planned, observed=12):
    return {"{ nodes = 12": f"{{ nodes = {planned}", ", nodes = 12": f", nodes = {observed}"}


def edited(text, edits):
    for old, new in edits.items():
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text


def review(edits, base_edits=None):
    """Return the review of an edit of the guide's plan."""
    base = edited(FENCE.findall(page("guides/ci.md"))[0][1], base_edits or {})
    Path("base.toml").write_text(base, encoding="utf-8")
    Path("plan.toml").write_text(edited(base, edits), encoding="utf-8")
    return output_of("scalemodel check plan.toml --base base.toml")


def assert_as_documented(row, printed):
    """Compare a review with the status, the quotations and the figures in the result of a row of the reference."""
    (result,) = re.findall(rf"^\| {re.escape(row)} \| (.*) \|$", page("reference/commands.md"), re.MULTILINE)
    assert printed.startswith("plan.toml: FAIL" if result.startswith("It fails") else "plan.toml: PASS")
    claims = re.findall(r'"([^"]+)"', result)
    claims += [f"Headroom: {share}" for share in re.findall(r"with a headroom of (\d+%)", result)]
    claims += [f"CPU ({share}" for share in re.findall(r"(?:would be|fails with) (\d+%)", result)]
    claims += ["CPU (98%"] if "in the same way" in result else []
    assert [claim for claim in claims if claim not in printed] == []
    assert "without a warning" not in result or "Warning" not in printed


MORE_READS = {"read_fraction = 0.7": "read_fraction = 0.9"}
NO_READING = {"observed =": "# observed ="}
OLD_CPU = "sets `observed.nodes` to 6, or doubles `observed.rate`"
RESPELT = "sets `observed.nodes` to 6, and adds a `read_p99` or writes the CPU as `0.36`"


@pytest.mark.parametrize(
    ("row", "edits"),
    [
        ("changes nothing else", nodes(6)),
        (OLD_CPU, nodes(6, 6)),
        (OLD_CPU, nodes(6) | {"40_000": "80_000"}),
        (RESPELT, nodes(6, 6) | {'"36%"': '"36%", read_p99 = "8 ms"'}),
        (RESPELT, nodes(6, 6) | {'"36%"': "0.36"}),
        ("deletes `[observed]`", nodes(6) | NO_READING),
        ("sets `observed.nodes` to 6, and `observed.cpu` to 37%", nodes(6, 6) | {"36%": "37%"}),
        ("sets `cluster.nodes` to 9", nodes(9)),
        ("sets both `nodes` to 9, and `observed.cpu` to 48%", nodes(9, 9) | {"36%": "48%"}),
        ("sets both `nodes` to 9, and keeps the CPU", nodes(9, 9)),
        ("lowers `observed.rate` from 40,000 to 20,000", {"40_000": "20_000"}),
        ("raises `workload.read_fraction` from 0.7 to 0.9", MORE_READS),
        (
            "does the same, and adds `read_fraction = 0.7` to `[observed]`",
            MORE_READS | {'"36%"': '"36%", read_fraction = 0.7'},
        ),
        ("raises `targets.utilisation` to 80%", {"70%": "80%"}),
    ],
)
def test_a_case_of_check(row, edits):
    assert_as_documented(row, review(edits))


@pytest.mark.parametrize(
    ("row", "edits"), [("`disk` to 600 GB", {"300 GB": "600 GB"}), ("`cpu` to 37%", {"36%": "37%"})]
)
def test_a_case_of_check_with_an_observed_disk(row, edits):
    with_disk = {', data = "1 TB"': "", '"36%"': '"36%", disk = "300 GB"'}
    assert_as_documented(row, review(nodes(6, 6) | edits, with_disk))
