"""The repository agrees with itself: dependencies, the lock, what the wheel holds, what users are told."""

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
import zipfile
from importlib import metadata
from pathlib import Path
from typing import Any

import pytest
import write_report
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from paths import ROOT, TEST_PLANS
from repositories import PLAN, SMALL, start_repository
from stored.archives import unpacked
from stored.releases import COMMITS

from scalemodel.cli.first_plan import EXAMPLES
from scalemodel.plan import read_plan
from scalemodel.plan.file.tables.cluster_tables import PlanTables
from scalemodel.plan.file.tables.errors import models_in
from scalemodel.plan.report.notebooks import originals

PYPROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))


def test_conda_and_pip_ask_for_the_same():
    project = PYPROJECT["project"]
    wanted = {
        "python" + project["requires-python"],
        *project["dependencies"],
        *project["optional-dependencies"]["notebooks"],
        *PYPROJECT["dependency-groups"]["dev"],
    }
    listed = re.findall(r"^ +- (\S+[<>=]\S+)$", (ROOT / "environment.yml").read_text(encoding="utf-8"), re.M)
    assert set(listed) == wanted


def test_the_citation_and_the_changelog_have_the_version():
    project = PYPROJECT["project"]
    citation = yaml.safe_load((ROOT / "CITATION.cff").read_text(encoding="utf-8"))
    assert (citation["version"], citation["license"]) == (project["version"], project["license"])
    listed = re.findall(
        r"^## (?!Unreleased|Upgrading)(.+)$", (ROOT / "CHANGELOG.md").read_text(encoding="utf-8"), re.MULTILINE
    )
    assert listed[0] == project["version"]
    assert listed == list(reversed(COMMITS))


def test_conda_names_the_extras_that_the_tests_import():
    extras = re.search(r'pip install -e "\.\[(.*)\]"', (ROOT / "environment.yml").read_text(encoding="utf-8"))[1]
    assert {"notebooks", *extras.split(",")} == set(PYPROJECT["project"]["optional-dependencies"])


def test_each_file_asks_for_the_same_python():
    python = (ROOT / ".python-version").read_text(encoding="utf-8").strip()
    assert PYPROJECT["project"]["requires-python"] == f">={python}"
    assert PYPROJECT["tool"]["mypy"]["python_version"] == python
    assert PYPROJECT["tool"]["ruff"]["target-version"] == "py" + python.replace(".", "")
    for path in [*(ROOT / ".github" / "workflows").iterdir(), ROOT / "data" / "check_plans.yml"]:
        assert set(re.findall(r'python-version: "(.*)"', path.read_text(encoding="utf-8"))) == {python}, path


def test_the_lock_pins_hashes_and_names_no_index():
    lock = (ROOT / "requirements.lock").read_text(encoding="utf-8")
    assert "://" not in lock
    names = {name.lower() for name in re.findall(r"^([A-Za-z0-9_.-]+)==", lock, re.M)}
    assert lock.count("==") <= lock.count("--hash=sha256:")
    project = PYPROJECT["project"]
    extras = [requirement for extra in project["optional-dependencies"].values() for requirement in extra]
    for requirement in [*project["dependencies"], *extras, *PYPROJECT["dependency-groups"]["dev"]]:
        assert re.match(r"[\w-]+", requirement)[0].lower() in names, requirement


def test_dev_is_posix_and_short():
    text = (ROOT / "dev").read_text(encoding="utf-8")
    assert text.startswith("#!/bin/sh\n")
    subprocess.run(["sh", "-n", ROOT / "dev"], check=True)


def run_dev_alone(folder, *arguments):
    """Run a copy of `dev` where it finds no installer, and check that it creates nothing."""
    script = shutil.copy(ROOT / "dev", folder)
    for tool in ("cat", "dirname"):
        (folder / tool).symlink_to(shutil.which(tool))
    files = set(folder.iterdir())
    result = subprocess.run([script, *arguments], capture_output=True, text=True, env={"PATH": str(folder)})
    assert set(folder.iterdir()) == files
    return result


@pytest.mark.parametrize("option", ["--help", "-h", "help"])
def test_the_help_of_dev_has_a_line_for_each_job_and_installs_nothing(option, tmp_path):
    result = run_dev_alone(tmp_path, option)
    assert (result.returncode, result.stderr) == (0, "")
    jobs = re.findall(r"^    (\w+)\) ", (ROOT / "dev").read_text(encoding="utf-8"), re.MULTILINE)
    assert sorted(re.findall(r"^  (\w+)  +\w", result.stdout, re.MULTILINE)) == sorted([*jobs, "lock"])


@pytest.mark.parametrize("job", ["tests", "tes", "t.st", "--all", "run test"])
def test_dev_refuses_an_unknown_job_before_it_installs(job, tmp_path):
    result = run_dev_alone(tmp_path, job)
    assert (result.returncode, result.stdout) == (2, "")
    assert f"no job '{job}'" in result.stderr


def calls_of_uv(folder):
    """Run a copy of `dev` with a uv that prints its arguments, and stops at the first installation."""
    for name in ("dev", ".python-version", "pyproject.toml", "requirements.lock"):
        shutil.copy(ROOT / name, folder)
    (folder / "uv").write_text('#!/bin/sh\necho "$@"\n[ "$2" != pip ]\n', encoding="utf-8")
    (folder / "uv").chmod(0o755)
    environment = {"PATH": f"{folder}{os.pathsep}{os.environ['PATH']}"}
    return subprocess.run([folder / "dev", "test"], capture_output=True, text=True, env=environment).stdout


def test_dev_installs_only_into_its_own_environment(tmp_path):
    """Otherwise, `--exact` would remove the user's packages from an active environment, or that of UV_PYTHON."""
    assert "pip install --python .venv " in calls_of_uv(tmp_path)


@pytest.mark.parametrize(("python", "is_replaced"), [("3.11", True), ("3.15", False)])
def test_dev_replaces_only_an_environment_of_another_python(python, is_replaced, tmp_path):
    (tmp_path / ".venv" / "lib" / f"python{python}").mkdir(parents=True)
    (tmp_path / ".venv" / "pyvenv.cfg").touch()
    (tmp_path / ".venv" / "bin").mkdir()
    (tmp_path / ".venv" / "bin" / "python").touch(0o755)
    creations = [call for call in calls_of_uv(tmp_path).splitlines() if call.startswith("-q venv")]
    assert creations == ["-q venv --clear --python 3.15 .venv"] * is_replaced


def declared(*packages):
    """Return what packages and all that they depend on are called."""
    names, waiting = set(), list(packages)
    while waiting:
        name = canonicalize_name(waiting.pop())
        if name not in names:
            names.add(name)
            asked = map(Requirement, metadata.requires(name) or [])
            waiting += [one.name for one in asked if not one.marker or one.marker.evaluate({"extra": ""})]
    return names


def run_with_only(packages, *arguments):
    """Run the command as if nothing else were installed; return what it prints, and the packages that it imports."""
    owners = metadata.packages_distributions()
    absent = [module for module, those in owners.items() if packages.isdisjoint(map(canonicalize_name, those))]
    assert {"nbconvert", "IPython", "pytest"} < set(absent)
    absent.remove("sphinx")  # scipy imports it if the name is in sys.modules, even as None
    code = f"""import sys
sys.modules |= dict.fromkeys({absent})
from scalemodel.cli import main
main({[*map(str, arguments)]}, standalone_mode=False)
print(*(name for name, module in sys.modules.items() if module), file=sys.stderr)"""
    ran = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    assert "sphinx" not in ran.stderr.split()
    return ran.stdout, {canonicalize_name(owner) for name in ran.stderr.split() for owner in owners.get(name, ())}


@pytest.mark.slow
def test_the_first_answer_needs_no_more_than_is_declared():
    """Before `./dev run` shows the verdict, it installs what `pyproject.toml` declares and nothing for notebooks."""
    run_with_only(declared("scalemodel"), "evaluate", ROOT / "notebooks" / "orders.toml")


@pytest.mark.slow
def test_the_workflow_for_plans_installs_what_they_need_and_no_more(tmp_path, monkeypatch):
    steps = yaml.safe_load((ROOT / "data" / "check_plans.yml").read_text(encoding="utf-8"))["jobs"]["check"]["steps"]
    listed = re.findall(r'"([^"$]+)"', next(step["run"] for step in steps if "pip install" in step.get("run", "")))
    assert set(listed) < set(PYPROJECT["project"]["dependencies"]), "with the same bounds"
    names = {Requirement(each).name for each in listed}
    plans = [path for folder in ("designs", "systems") for path in (ROOT / "data" / folder).glob("*.toml")]
    plans += [
        ROOT / "notebooks" / "orders.toml",
        ROOT / "notebooks" / "news.toml",
        unpacked("e893b32") / "uncertain.toml",
    ]
    (tmp_path / "db.yaml").write_text(
        "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: db}\nspec: {instances: 3}\n",
        encoding="utf-8",
    )
    plans.append(tmp_path / "db.toml")
    plans[-1].write_text(
        'workload.rate = 10\ncluster = { from = "db.yaml", capacity = 50 }\ntargets.utilisation = 0.7', encoding="utf-8"
    )
    (tmp_path / "keys.csv").write_text(
        "time,key\n" + "".join(f"{time},{time % 70}\n" for time in range(2000)), encoding="utf-8"
    )
    plans.append(tmp_path / "trace.toml")
    plans[-1].write_text(
        'workload = { rate = 1000, trace = "keys.csv" }\ncluster = { nodes = 6, capacity = 5000 }\n'
        "targets.utilisation = 0.7\ncache.objects = 20",  # a short trace needs numba only for a replay
        encoding="utf-8",
    )
    plans.append(tmp_path / "recovery.toml")
    plans[-1].write_text(
        'workload.rate = 1000\ncluster = { nodes = 6, capacity = 5000 }\ntargets.recovery = "60 s"', encoding="utf-8"
    )
    said, imported = run_with_only(declared(*names), "evaluate", *plans)
    title_end = r"(?:meets|misses)\s+its\s+targets(?:\s+\([^)]*\))*\n"
    assert len(re.findall(title_end, said)) == len(plans)
    assert names <= imported
    start_repository(tmp_path, monkeypatch, SMALL)
    PLAN.write_text(SMALL.replace("70 %", "69 %"), encoding="utf-8")
    said, _ = run_with_only(declared(*names), "check", PLAN, "--base", "HEAD", "--output-format", "markdown")
    assert "69" in said


def test_the_first_run_shows_the_plan_of_the_readme():
    plan = (ROOT / "notebooks" / "orders.toml").read_text(encoding="utf-8")
    assert f"```toml\n{plan}```" in (ROOT / "README.md").read_text(encoding="utf-8")


def test_every_figure_of_the_readme_is_there():
    for picture in re.findall(r"!\[[^\]]+\]\(([^)]+)\)", (ROOT / "README.md").read_text(encoding="utf-8")):
        assert (ROOT / picture).is_file(), picture


def test_every_notebook_is_listed_with_its_title_and_its_plan():
    page = (ROOT / "notebooks" / "README.md").read_text(encoding="utf-8")
    for path in (ROOT / "notebooks").glob("*.ipynb"):
        sources = ["".join(cell["source"]) for cell in json.loads(path.read_text(encoding="utf-8"))["cells"]]
        title = sources[0].splitlines()[0].lstrip("# ")
        plan = re.search(r'(?:^plan = |Lesson\.read\(\s*plan,\s*)"(.+?)"', "\n".join(sources), re.MULTILINE)
        plan_cell = f"[{Path(plan[1]).name}]({plan[1]})" if plan else "none"
        assert f"| {title} | [{path.name[:2]}]({path.name}) | {plan_cell}" in page
    assert [path.name for path in (ROOT / "notebooks").glob("*.toml") if path.name not in page] == []


def test_the_gallery_has_one_sentence_for_each_notebook_and_begins_with_the_main_trade_offs():
    cards = [card for section in write_report.gallery().values() for card in section]
    assert sorted(card["name"] for card in cards) == sorted(path.stem for path in ROOT.glob("notebooks/*.ipynb"))
    assert [card["name"][:2] for card in cards[:6]] == ["01", "05", "04", "08", "10", "18"]
    assert all(card["summary"].count(".") == 1 for card in cards)


def test_links_of_the_notebooks_lead_somewhere_from_the_report():
    for path in (ROOT / "notebooks").glob("*.ipynb"):
        cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
        text = "".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "markdown")
        for link in re.findall(r"\]\((?!http|<|#)([^)#\s]+)", text):
            moved = write_report.with_report_links(f'href="{link}"').split('"')[1]
            is_notebook = link.endswith(".ipynb")
            assert Path(os.path.normpath(path.parent / link if is_notebook else write_report.BUILD / moved)).exists(), (
                link
            )
            assert not is_notebook or moved == link.replace(".ipynb", ".html")


def test_every_key_of_a_plan_is_explained():
    """Whoever writes a plan finds its keys in one file, which is itself a plan."""
    text = (ROOT / "data" / "every_key.toml").read_text(encoding="utf-8")
    read_plan(ROOT / "data" / "every_key.toml")
    waiting: list[Any] = [PlanTables]
    for table in waiting:
        for name, field in table.model_fields.items():
            assert re.search(rf"\b{name.rstrip('_')}\b", text), f"{table.__name__}.{name}"
            waiting += [inner for inner in models_in(field.annotation) if inner not in waiting]


def test_the_workflow_for_plans_checks_them():
    jobs = yaml.safe_load((ROOT / "data" / "check_plans.yml").read_text(encoding="utf-8"))["jobs"]
    assert "scalemodel check plans --output-format github" in jobs["check"]["steps"][-1]["run"]
    assert list(jobs) == ["check", "notebooks"]
    checkout, *steps = jobs["notebooks"]["steps"]
    assert "checkout" in checkout["uses"]
    assert {step["if"] for step in steps} == {"hashFiles('plans/**/*.ipynb')"}, "a repository may have no notebooks"


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    uv = next((p for p in (ROOT / ".uv/bin/uv", Path(sys.executable).parent / "uv") if p.exists()), "uv")
    folder = tmp_path_factory.mktemp("wheel")
    try:
        subprocess.run([uv, "build", "-q", "--wheel", "--out-dir", folder, ROOT], check=True)
    except FileNotFoundError:
        pytest.skip("uv is not on the path: run by ./dev test")
    return next(folder.glob("*.whl"))


@pytest.mark.slow
def test_the_wheel_holds_the_package_and_nothing_else(wheel):
    names = zipfile.ZipFile(wheel).namelist()
    assert {name.split("/")[0] for name in names} == {
        "scalemodel",
        f"scalemodel-{PYPROJECT['project']['version']}.dist-info",
    }
    assert "scalemodel/py.typed" in names
    assert "scalemodel/registry.csv" in names
    packaged = {str(p.relative_to(ROOT / "analysis")) for p in (ROOT / "analysis/scalemodel").rglob("*.py")}
    assert packaged <= set(names)
    assert {f"scalemodel/notebooks/{path.name}" for path in [*originals(), *originals(system=True)]} <= set(names)


@pytest.mark.slow
def test_the_wheel_has_the_examples_and_every_file_that_its_notebooks_name(wheel, tmp_path):
    zipfile.ZipFile(wheel).extractall(tmp_path / "site")
    package = tmp_path / "site" / "scalemodel"
    left_out = {path.name for path in (ROOT / "notebooks").glob("*.ipynb")} - set(os.listdir(package / "notebooks"))
    assert left_out == {"80_why_believe_it.ipynb", "90_real_traces.ipynb"}
    for path in (package / "notebooks").glob("*.ipynb"):
        cells = json.loads(path.read_text("utf-8"))["cells"]
        parameters = next("".join(cell["source"]) for cell in cells if "parameters" in cell["metadata"].get("tags", []))
        for name in re.findall(r'^\w+ = "([^"]+\.(?:toml|csv|gz))"', parameters, re.MULTILINE):
            assert (path.parent / name).is_file(), f"{path.name}: {name}"
    assert [name for name in EXAMPLES.values() if not (package / name).is_file()] == []
    command = [sys.executable, "-m", "scalemodel", "init", "--example", "shop"]
    subprocess.run(command, check=True, cwd=tmp_path, env=os.environ | {"PYTHONPATH": str(tmp_path / "site")})
    assert read_plan(tmp_path / "shop.toml").title == "Shop"


@pytest.mark.weekly
def test_notebooks_of_the_package_follow_the_plan(wheel, tmp_path):
    """With only the installed package: notebooks for a plan, one edit of the plan, and a new answer."""
    zipfile.ZipFile(wheel).extractall(tmp_path / "site")
    run = {"cwd": tmp_path, "env": os.environ | {"PYTHONPATH": str(tmp_path / "site")}, "text": True}
    plan = (TEST_PLANS / "sessions.toml").read_text(encoding="utf-8")
    start = "from scalemodel.cli import main; main(standalone_mode=False)"
    asked = Path("asked", "07_quorum_systems.ipynb")
    store = f"from pathlib import Path; from scalemodel.plan.report.notebooks import store; store(Path({str(asked)!r}))"
    answers = []
    for text in (plan, plan.replace("nodes = 3", "nodes = 12")):
        (tmp_path / "orders.toml").write_text(text, encoding="utf-8")
        arguments = ["notebook", "orders.toml", "07", "--to", "asked"]
        subprocess.run([sys.executable, "-c", f"{start}; {store}", *arguments], check=True, **run)
        book = json.loads((tmp_path / asked).read_text("utf-8"))
        (cell,) = (cell for cell in book["cells"] if cell["source"] == ["lesson.show_verdict()"])
        answers.append("".join(next(output["data"] for output in cell["outputs"] if "data" in output)["text/markdown"]))
    assert len(set(answers)) == 2
