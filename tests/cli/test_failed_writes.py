"""On a full disk, each command leaves the user's old file, or none, and names it."""

import json
import os
from pathlib import Path
from types import SimpleNamespace

import nbformat
import pytest
from click.testing import CliRunner
from full_disk import contents, fails_to_write, room_for
from plans_with_files import write_plans

from scalemodel import read_plan
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan.report import notebooks
from scalemodel.sweep import sweep


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(write_plans(tmp_path))
    monkeypatch.setattr("scalemodel.plan.base_plan.page", lambda plan, ask: "<p>a long page</p>" * 100)
    return tmp_path


def run(*arguments):
    return CliRunner().invoke(main, arguments, catch_exceptions=False)


def assert_nothing_is_lost(name, *arguments, room=100):
    before = contents(Path())
    with room_for(room):
        result = run(*arguments)
    assert result.exit_code == 2
    assert name in result.stderr
    assert contents(Path()) == before


def test_init_leaves_no_half_plan():
    assert_nothing_is_lost("new.toml", "init", "new.toml")
    assert run("init", "new.toml").exit_code == 0


def test_init_from_prometheus_leaves_none_of_its_files(monkeypatch):
    plan = SimpleNamespace(files={Path("new.toml"): "short", Path("new.csv"): "long" * 100}, findings=())
    monkeypatch.setattr("scalemodel.cli.first_plan.plan_from_prometheus", lambda *_: plan)
    monkeypatch.setattr("scalemodel.cli.first_plan.PrometheusServer", lambda *_: None)
    assert_nothing_is_lost("new.csv", "init", "new.toml", "--system", "redis", "--prometheus", "unused")


def test_a_report_leaves_the_old_page():
    Path("prices.html").write_text("old", "utf-8")
    assert_nothing_is_lost("prices.html", "report", "prices.toml")


@pytest.mark.parametrize("name", ["store.toml", "history.toml", "traffic.csv", "link.html"])
def test_a_report_does_not_replace_a_file_of_its_plan(name):
    Path("link.html").symlink_to("store.toml")
    assert_nothing_is_lost(f"would replace {name}", "report", "store.toml", "-o", name, room=10**6)
    with pytest.raises(InputError, match="would replace"):
        read_plan("store.toml", {"web.nodes": 6}).report(Path(name).absolute())


def test_a_report_does_not_replace_its_plan_after_a_change_or_in_another_folder(folder, monkeypatch):
    plan = read_plan("prices.toml")
    monkeypatch.chdir(folder.parent)
    for version in (plan, plan.replace(nodes=6).replace(rate=5)):
        with pytest.raises(InputError, match="would replace"):
            version.report(Path(folder.name, "prices.toml"))


@pytest.mark.slow
def test_a_chart_leaves_the_old_image():
    arguments = "mrc", "keys.txt", "--plot", "curve.svg"
    assert run(*arguments).exit_code == 0
    assert_nothing_is_lost("curve.svg", *arguments)


def test_a_notebook_is_copied_and_changed_whole_or_not_at_all():
    name = notebooks.originals(system=False)[0].name
    with fails_to_write(Path(name)):
        notebooks.write_copies(Path("prices.toml"), Path(), [name])
    (copy,) = notebooks.write_copies(Path("prices.toml"), Path(), [name])
    with fails_to_write(copy):
        notebooks.write_copies(Path("prices.toml"), Path(), [name], {"nodes": 6})


def test_a_refreshed_notebook_is_stored_whole_or_not_at_all(monkeypatch):
    path = Path("mine.ipynb")
    path.write_text("the user's cells", "utf-8")
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell("é" * 1000)])
    monkeypatch.setattr(notebooks, "execute", lambda path: notebook)
    with fails_to_write(path):
        notebooks.store(path)
    notebooks.store(path)
    nbformat.write(notebook, "expected.ipynb")
    assert path.read_bytes() == Path("expected.ipynb").read_bytes()
    assert json.loads(path.read_bytes())["cells"]


def double(x):
    return {"double": 2 * x}


@pytest.mark.parametrize("room", [10, 700])  # too little for the manifest, and for a block
def test_a_stored_sweep_resumes_after_a_failed_write(room):
    with pytest.raises(OSError, match="too large"), room_for(room):
        sweep(double, {"x": range(1, 4)}, None, store="store", block=3)
    assert set(contents(Path("store"))) <= {"manifest.json"}
    assert list(sweep(double, {"x": range(1, 4)}, None, store="store")["double"]) == [2, 4, 6]


@pytest.mark.parametrize("arguments", [("report", "-o", "absent/r.html"), ("forecast", "--plot", "absent/f.png")])
def test_a_missing_folder_is_refused_before_the_work(monkeypatch, arguments):
    monkeypatch.setattr("scalemodel.plan.base_plan.page", lambda plan, ask: pytest.fail("the page was made"))
    before = contents(Path())
    result = run(*arguments, "store.toml")
    assert (result.exit_code, result.stdout) == (2, "")
    assert arguments[-1] in result.stderr.replace("\\", "/")
    assert contents(Path()) == before


def test_a_read_only_report_is_refused_before_the_work(monkeypatch):
    monkeypatch.setattr("scalemodel.plan.base_plan.page", lambda plan, ask: pytest.fail("the page was made"))
    monkeypatch.setattr("os.access", lambda path, mode: Path(path).name != "r.html" or mode != os.W_OK)  # also for root
    Path("r.html").write_text("old", encoding="utf-8")
    result = run("report", "-o", "r.html", "store.toml")
    assert (result.exit_code, Path("r.html").read_text(encoding="utf-8")) == (2, "old")
    assert "r.html" in result.stderr
