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


CLIENT = "10.0.0.1 - - [22/Dec/2026:09:00:00 +0000]"
REQUESTS = [("GET /a", 200), ("GET /a", 200), ("POST /a", 200), ("GET /b", 500), ("GET /b", 500)]


@pytest.mark.parametrize(
    ("name", "content", "command"),
    [
        ("plan", PLAN, "evaluate input --set read_p99=5"),
        ("resources", dict(FENCE.findall(page("reference/resources.md")))["toml"], "evaluate input"),
        ("files", "date,rps\n03/05/2026,5\n04/06/2026,6\n05/09/2026,6\n", "fit input"),
        ("traces", "".join(f'{CLIENT} "{path} HTTP/1.1" {status} 512\n' for path, status in REQUESTS), "mrc input"),
    ],
    ids=["plan", "resources", "files", "traces"],
)
def test_the_message_on_a_page_of_the_reference(name, content, command):
    Path("input").write_text(content, encoding="utf-8")
    (message,) = re.findall(r"^> (.*)", page(f"reference/{name}.md"), re.MULTILINE)
    assert message in output_of(f"scalemodel {command}")


REFERENCE = sorted(path.stem for path in (ROOT / "docs" / "reference").glob("*.md"))


def opening_blocks(name):
    return FENCE.findall(page(f"reference/{name}.md").partition("\n## ")[0])


@pytest.mark.parametrize("name", REFERENCE)
def test_a_page_of_the_reference_opens_with_an_example(name):
    assert opening_blocks(name)


@pytest.mark.parametrize(
    ("name", "files"),
    [
        ("files", ["load.csv"]),
        ("histories", ["peaks.csv"]),
        ("infrastructure", ["nodes.csv", "plan.toml"]),
        ("resources", ["plan.toml"]),
        ("traces", ["keys.csv"]),
        ("verdicts", ["plan.toml"]),
    ],
)
def test_the_opening_example_prints_what_it_shows(name, files):
    *contents, command, shown = (text for _, text in opening_blocks(name))
    for file, content in zip(files, contents, strict=True):
        Path(file).write_text(content, encoding="utf-8")
    printed = output_of(command)
    for excerpt in shown.split(DOTS):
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


def assert_result(result, printed):
    """Compare a review with the status, the quotations and the figures in a description of its result."""
    assert printed.startswith("plan.toml: FAIL" if result.startswith("It fails") else "plan.toml: PASS")
    claims = re.findall(r'"([^"]+)"', result)
    claims += [f"Headroom: {share}" for share in re.findall(r"with a headroom of (\d+%)", result)]
    claims += [f"CPU ({share}" for share in re.findall(r"(?:would be|fails with) (\d+%)", result)]
    claims += ["CPU (98%"] if "in the same way" in result else []
    assert [claim for claim in claims if claim not in printed] == []


MORE_READS = {"read_fraction = 0.7": "read_fraction = 0.9"}
NO_READING = {"observed =": "# observed ="}


@pytest.mark.parametrize(
    ("row", "edits"),
    [
        ("sets `cluster.nodes` to 6", nodes(6)),
        ("also sets `observed.nodes` to 6", nodes(6, 6)),
        ("also sets `observed.cpu` to 37%", nodes(6, 6) | {"36%": "37%"}),
        ("sets both `nodes` to 9, and `observed.cpu` to 48%", nodes(9, 9) | {"36%": "48%"}),
        ("raises `workload.read_fraction` from 0.7 to 0.9", MORE_READS),
        (
            "does the same, and adds `read_fraction = 0.7` to `[observed]`",
            MORE_READS | {'"36%"': '"36%", read_fraction = 0.7'},
        ),
    ],
)
def test_an_example_of_check(row, edits):
    (result,) = re.findall(rf"^\| {re.escape(row)} \| (.*) \|$", page("reference/commands.md"), re.MULTILINE)
    assert_result(result, review(edits))


@pytest.mark.parametrize(
    ("edits", "result"),
    [
        (nodes(6) | {"40_000": "80_000"}, 'It fails with 98% CPU: "The observation in [observed] is not new".'),
        (nodes(6, 6) | {'"36%"': '"36%", read_p99 = "8 ms"'}, "It fails with 98% CPU."),
        (nodes(6, 6) | {'"36%"': "0.36"}, "It fails with 98% CPU."),
        (
            nodes(6) | NO_READING,
            'It fails with 98% CPU: "This change deletes observed.cpu, so the plan is judged with what the base '
            'measured."',
        ),
        (nodes(9), "It passes with a headroom of 7%."),
        (
            nodes(9, 9),
            'It fails: "The file overstates its headroom, which misleads the next change. The headroom is 6.7% with '
            'the measurements of the base, and 42% as written."',
        ),
        ({"40_000": "20_000"}, "It fails with 99% CPU."),
        ({"70%": "80%"}, 'It fails: "Target weakened: utilisation, from 70% to 80%."'),
    ],
)
def test_a_rule_of_check(edits, result):
    assert_result(result, review(edits))


@pytest.mark.parametrize(
    ("edits", "result"),
    [
        ({"300 GB": "600 GB"}, "It fails with 98% CPU."),
        ({"36%": "37%"}, 'It fails: "observed.disk is unchanged, so its old observation is used."'),
    ],
)
def test_an_observed_disk_is_renewed_on_its_own(edits, result):
    with_disk = {', data = "1 TB"': "", '"36%"': '"36%", disk = "300 GB"'}
    assert_result(result, review(nodes(6, 6) | edits, with_disk))
