"""The manual: everything is found in it, its examples run, and they print what it says."""

import json
import re
import shlex
import subprocess
import sys
import tomllib

import click
import pytest
import write_commands
import write_guesses
import write_keys
import write_policies
import write_schemes
from function_entries import with_function_entries
from jsonschema import Draft202012Validator
from member_tables import with_member_tables
from paths import ROOT
from website.api import NAME, TASK, signature, with_name_tables
from website.pages import OUTSIDE_DOCS
from write_outputs import API_PAGES, FENCE, GUIDES, MODEL_PAGES, README, TUTORIAL, written

from scalemodel.cache import miss_ratio_curve
from scalemodel.cli import main
from scalemodel.plan import Evaluation, Plan
from scalemodel.plan.file.schema import SCHEMA
from scalemodel.plan.questions import QUESTIONS
from scalemodel.replication import ReplicaComparison
from scalemodel.stores import STORES

MANUAL = [ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs").rglob("*.md"))]
PAGES = sorted({README, *MANUAL, *(ROOT / name for name in OUTSIDE_DOCS)})
PAGES_WITHOUT_OUTPUTS = [page for page in MANUAL if page not in (TUTORIAL, *MODEL_PAGES, *GUIDES, *API_PAGES)]
NUMBER = re.compile(r"\d+(?:\.\d+)?")


def linked(page):
    """Return the pages that a page links to."""
    found = (page.parent / link for link in re.findall(r"\]\(([^):#\s]+\.md)", page.read_text(encoding="utf-8")))
    return {path.resolve() for path in found}


def fences(kind, pages):
    """Return the examples of one kind on these pages."""
    return [
        pytest.param(text, id=f"{page.stem}-{number}")
        for page in pages
        for number, (found, text) in enumerate(FENCE.findall(page.read_text(encoding="utf-8")))
        if found == kind
    ]


def anchors(page):
    """Return the anchors of a page's headings, as GitHub and the site name them."""
    headings = re.findall(r"^#+ (.*)", FENCE.sub("", page.read_text(encoding="utf-8")), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def test_every_link_leads_to_a_file_and_its_heading():
    broken = []
    for page in PAGES:
        for link in re.findall(r"\]\((?!http|<)([^)\s]+)", page.read_text(encoding="utf-8")):
            name, _, anchor = link.partition("#")
            target = page.parent / name if name else page
            if not target.exists() or (anchor and anchor not in anchors(target)):
                broken.append(f"{page.relative_to(ROOT)}: {link}")
    assert broken == []


def test_every_page_that_a_source_file_names_exists():
    patterns = (
        "analysis/**/*.py",
        "notebooks/*.py",
        "notebooks/*.ipynb",
        "data/*.toml",
        "data/*.yml",
        ".github/**/*.yml",
    )
    texts = [path.read_text(encoding="utf-8") for pattern in patterns for path in ROOT.glob(pattern)]
    names = {name for text in texts for name in re.findall(r"(?:\.\./|[\s`(])(docs/[\w/-]+\.md)", text)}
    assert "docs/reference/keys.md" in names
    assert [name for name in sorted(names) if not (ROOT / name).exists()] == []


@pytest.mark.parametrize(
    "writer",
    [write_commands, write_guesses, write_keys, write_policies, write_schemes],
    ids=lambda writer: writer.PAGE.stem,
)
def test_the_generated_parts_of_a_page_are_up_to_date(writer):
    assert writer.PAGE.read_text(encoding="utf-8") == writer.written(), (
        f"run: python analysis/tools/{writer.__name__}.py"
    )


def test_everything_is_two_clicks_from_the_readme():
    near = linked(README)
    text = "\n".join(page.read_text(encoding="utf-8") for page in near.union(*map(linked, near)))
    example = (ROOT / "data" / "every_key.toml").read_text(encoding="utf-8")
    tables = [table for table in tomllib.loads(example).values() if isinstance(table, dict)]
    chosen_by_user = {"sessions", "Black Friday", "A sale", "A launch", "A customer", "num_tokens"}
    keys = {key for table in tables for key in table} - chosen_by_user
    keys |= set(re.findall(r"^# (\w+) = ", example, re.MULTILINE))
    assert len(keys) > 80
    first_cells = re.findall(r"^\| ((?:`\w+`, )*`\w+`) \|", text, re.MULTILINE)
    assert keys - set(re.findall(r"\w+", " ".join(first_cells))) == set()
    assert [name for name in (*STORES, *QUESTIONS) if f"`{name}`" not in text] == []
    assert [name for name in main.commands if not re.search(rf"\n\| \[?`{name}`", text)] == []


@pytest.mark.slow
@pytest.mark.parametrize("guide", [*MODEL_PAGES, *GUIDES], ids=lambda page: page.stem)
def test_a_guide_shows_what_its_examples_print(guide, tmp_path):
    assert_alike(written(guide, tmp_path), guide.read_text(encoding="utf-8"))


@pytest.mark.slow
@pytest.mark.parametrize("text", fences("console", [*PAGES_WITHOUT_OUTPUTS, ROOT / "tests" / "comparisons.md"]))
def test_the_command_of_a_measurement_runs(text):
    program, *arguments = shlex.split(re.sub(r"--plans \d+", "--plans 1", text.removeprefix("$ ")))
    assert program == "python"
    run = subprocess.run([sys.executable, *arguments], cwd=ROOT, capture_output=True, encoding="utf-8")
    assert run.returncode in (0, 1), run.stderr
    assert "Traceback" not in run.stderr


def assert_alike(printed, shown):
    assert words(printed) == words(shown), "run: python analysis/tools/write_outputs.py"
    assert numbers(printed) == pytest.approx(numbers(shown), rel=0.05), "run: python analysis/tools/write_outputs.py"


def words(text):
    """Return what a command prints, its numbers aside: simulated ones differ a little between machines."""
    return NUMBER.sub("0", text).split()


def numbers(text):
    return [float(number) for number in NUMBER.findall(re.sub(r"± \S+", "", text))]


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("page", API_PAGES, ids=lambda page: page.stem)
def test_an_api_page_shows_what_its_example_prints_and_draws(page, tmp_path):
    text = page.read_text(encoding="utf-8")
    assert NUMBER.search(dict(FENCE.findall(text))["text"])
    assert_alike(written(page, tmp_path), text)
    assert (tmp_path / "pictures" / f"{page.stem}.png").is_file()


@pytest.mark.parametrize("page", API_PAGES, ids=lambda page: page.stem)
def test_an_api_page_has_the_source_signature_and_summary_of_each_name(page):
    text = page.read_text(encoding="utf-8")
    lines = [line for _, names in TASK.findall(text) for line in names.splitlines()]
    assert lines
    assert [line for line in lines if not NAME.match(line)] == []
    assert text == with_member_tables(with_name_tables(text, page)), "run: python analysis/tools/write_outputs.py"


def test_a_signature_shows_only_what_a_user_can_type():
    assert "read_options=…, executor=…" in signature(miss_ratio_curve)
    assert not signature(ReplicaComparison)


def test_a_main_function_links_to_its_entry():
    table = "## Order\n\n| name | purpose |\n|---|---|\n| `kth_of` |\n"
    assert "[`kth_of`](../quorums.md#latencykth_of)" in with_name_tables(table, ROOT / "docs" / "api" / "latency.md")


def test_a_class_lists_its_fields_properties_and_methods():
    table = with_member_tables("<!-- members of plan.Evaluation -->\n<!-- end -->")
    purposes = dict(re.findall(r"^\| `(\w+).*` \| (.*) \|$", table, re.MULTILINE))
    assert purposes.keys() == {name for name in dir(Evaluation) if name[0] != "_"} | {"name", "model", "targets"}
    assert all(purpose.endswith(".") for purpose in purposes.values())


def test_a_new_row_gets_its_signature_and_summary():
    page = ROOT / "docs" / "api" / "placement.md"
    table = "## Balance\n\n| name | purpose |\n|---|---|\n"
    (row,) = with_name_tables(f"{table}| `expected_peak_to_mean` |\n", page).removeprefix(table).splitlines()
    assert ".py)`(nodes, vnodes)` | Return the expected peak-to-mean ratio" in row
    with pytest.raises(LookupError, match="purpose of the constant"):
        with_name_tables(f"{table}| `SCHEMES` |\n", page)


@pytest.mark.parametrize("page", MODEL_PAGES, ids=lambda page: page.stem)
def test_the_page_of_a_model_has_the_arguments_of_its_main_functions(page):
    text = page.read_text(encoding="utf-8")
    headings = re.findall(r"^## (.*)", text, re.MULTILINE)
    assert headings[-4:] == ["Assumptions", "Method", "Limits", "Main functions"]
    assert "Returns `" in text
    assert text == with_function_entries(text), "run: python analysis/tools/write_outputs.py"


def test_every_program_is_on_a_page_whose_examples_run():
    assert fences("python", PAGES_WITHOUT_OUTPUTS) == []


def test_a_picture_needs_an_example_that_draws_it(tmp_path):
    page = tmp_path / "page.md"
    page.write_text("```python\nnodes = 3\n```\n\n![Nodes](pictures/nodes.png)\n", encoding="utf-8")
    with pytest.raises(LookupError, match="draws no figure"):
        written(page, tmp_path)


@pytest.mark.parametrize("text", fences("toml", MANUAL))
def test_lines_of_a_plan_are_accepted(text):
    table, allowed = "", Draft202012Validator(json.loads(SCHEMA.read_text(encoding="utf-8")))
    if "[requests]" in text:  # a whole plan
        assert [error.message for error in allowed.iter_errors(tomllib.loads(text))] == []
        assert Plan.of(**tomllib.loads(text)).system.requests
        return
    tomllib.loads(text)  # it can be pasted
    for line in text.splitlines():
        if line.startswith("["):
            table = line
        elif line:
            plan = tomllib.loads(f"{table}\n{line}")
            plan["workload"] = {"rate": 1} | plan.get("workload", {})
            if "observed" in plan:
                plan["observed"] = {"rate": 1} | plan["observed"]
            assert [error.message for error in allowed.iter_errors(plan)] == [], line


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_every_command_that_a_page_mentions_exists(page):
    """Options and arguments, too; an argument may be left out where a sentence is about an option."""
    text = page.read_text(encoding="utf-8")
    shown = re.findall(r"`scalemodel ([a-z][^`]*)`", text)
    for _, example in FENCE.findall(text):
        shown += re.findall(r"^(?:\$ )?scalemodel (.*)", example, re.MULTILINE)
    for command in [] if page.stem == "commands" else shown:
        name, *arguments = shlex.split(re.split(r" [>|#]", command)[0], comments=True)
        assert name in main.commands, command
        try:
            main.commands[name].make_context(name, arguments, click.Context(main, **main.context_settings))
        except click.MissingParameter:
            assert "`" in text
