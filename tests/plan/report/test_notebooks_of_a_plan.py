"""Copies of the notebooks for a plan of one's own."""

import json
import re
import threading
import time

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT, TEST_PLANS
from wording import says

from scalemodel import Plan
from scalemodel.cli import main
from scalemodel.plan.report import notebooks

ORDERS = ROOT / "notebooks" / "orders.toml"


def copied(folder, *more):
    (folder / "plans").mkdir(exist_ok=True)
    plan = folder / "plans" / "my orders.toml"
    plan.write_bytes(ORDERS.read_bytes())
    return CliRunner().invoke(main, ["notebook", str(plan), "--to", str(folder / "asked"), *more])


@pytest.mark.weekly
def test_copied_notebooks_name_the_plan_and_have_no_outputs(tmp_path):
    run = copied(tmp_path)
    assert run.exit_code == 0, run.output
    written = sorted((tmp_path / "asked").glob("*.ipynb"))
    assert [path.name for path in written] == [path.name for path in notebooks.originals()]
    for path in written:
        cells = [cell for cell in json.loads(path.read_text("utf-8"))["cells"] if cell["cell_type"] == "code"]
        assert cells[0]["source"][0].startswith('plan = "../plans/my orders.toml"')
        assert cells[0]["metadata"]["tags"] == ["parameters"]
        assert not any(cell["outputs"] or cell["execution_count"] for cell in cells)
        assert "../data/" not in "".join(cells[0]["source"]), "the load test of another cluster"


@pytest.mark.parametrize("user_id", [0, 1000])
def test_a_refusal_of_jupyterlab_says_that_the_notebooks_exist_and_how_to_open_them(tmp_path, monkeypatch, user_id):
    monkeypatch.setattr("scalemodel.cli.pages.open_lab", lambda first, plan: 1)
    monkeypatch.setattr(notebooks.os, "geteuid", lambda: user_id, raising=False)
    plan = tmp_path / ORDERS.name
    plan.write_bytes(ORDERS.read_bytes())
    run = CliRunner().invoke(main, ["notebook", str(plan), "consistency"])
    assert run.exit_code == 1
    assert says(run.stderr, snapshot("the notebooks are written"))
    assert "orders_notebooks" in run.stderr.splitlines()[-1]
    assert ("--allow-root" in run.stderr) == (user_id == 0)


def test_the_notebooks_that_apply_are_listed_and_opened_first(tmp_path, monkeypatch):
    opened = []
    monkeypatch.setattr("scalemodel.cli.pages.open_lab", lambda first, plan: opened.append(first.name) or 0)
    plan = tmp_path / "postgresql.toml"
    plan.write_bytes((TEST_PLANS / "notebooks" / plan.name).read_bytes())
    run = CliRunner().invoke(main, ["notebook", str(plan), "1", "3", "10", "11"])
    assert run.output.splitlines()[-6:] == [
        "For your plan:",
        "  10_how_many_nines.ipynb",
        "  11_failover.ipynb",
        "Not for this plan, so they use an example:",
        "  01_load_balance.ipynb",
        "  03_hot_keys_and_partitions.ipynb",
    ]
    assert opened == ["10_how_many_nines.ipynb"]


@pytest.mark.weekly
def test_edited_notebooks_are_not_overwritten(tmp_path):
    copied(tmp_path)
    first = min((tmp_path / "asked").glob("*.ipynb"))
    first.write_text(first.read_text("utf-8").replace("plan = ", "plan =  "), "utf-8")
    changed = first.read_bytes()
    assert copied(tmp_path).exit_code == 0
    assert first.read_bytes() == changed


def test_an_invalid_plan_is_refused_before_anything_is_written(tmp_path):
    (tmp_path / "orders.toml").write_text("[workload]\nrate = -1\n", encoding="utf-8")
    run = CliRunner().invoke(main, ["notebook", str(tmp_path / "orders.toml")])
    assert (run.exit_code, "workload.rate" in run.output) == (2, True)
    assert not (tmp_path / "orders_notebooks").exists()


def test_missing_jupyterlab_gives_an_install_hint(tmp_path, monkeypatch):
    monkeypatch.setattr(notebooks, "find_spec", lambda name: None)
    (tmp_path / "orders.toml").write_bytes(ORDERS.read_bytes())
    run = CliRunner().invoke(main, ["notebook", str(tmp_path / "orders.toml")])
    assert run.exit_code == 2
    assert says(run.output, snapshot("jupyterlab is not installed: install scalemodel[notebooks]"))


def test_a_whole_system_has_a_notebook_of_its_own(tmp_path):
    shop = ROOT / "data" / "systems" / "shop.toml"
    run = CliRunner().invoke(main, ["notebook", str(shop), "--to", str(tmp_path)])
    assert run.exit_code == 0, run.output
    assert sorted(path.stem for path in tmp_path.iterdir()) == ["16_whole_system", "17_when_do_we_run_out"]


def names_in(folder):
    return sorted(path.name[:2] for path in (folder / "asked").iterdir())


@pytest.mark.slow
def test_only_named_notebooks_are_written_and_deleted_ones_stay_away(tmp_path):
    assert copied(tmp_path, "forecast", "4,08_cache_sizing.ipynb", "your-cluster").exit_code == 0
    assert names_in(tmp_path) == ["00", "04", "08", "17"]
    (tmp_path / "asked" / "08_cache_sizing.ipynb").unlink()
    copied(tmp_path)
    assert names_in(tmp_path) == ["00", "04", "17"]
    copied(tmp_path, "all")
    assert len(names_in(tmp_path)) == len(notebooks.originals())


def test_a_misspelt_notebook_is_refused_before_anything_is_written(tmp_path):
    run = copied(tmp_path, "4", "forcast")
    assert (run.exit_code, "'forecast'" in run.output) == (2, True)
    assert not (tmp_path / "asked").exists()


def test_refresh_runs_the_notebooks_of_the_plan_that_exist(tmp_path, monkeypatch):
    runs = []
    monkeypatch.setattr("scalemodel.cli.pages.run_all", lambda paths: runs.append([path.name for path in paths]) or 0)
    copied(tmp_path, "4", "17")
    folder = tmp_path / "asked"
    (folder / "17_when_do_we_run_out.ipynb").rename(folder / "budget.ipynb")
    (folder / "unrelated.ipynb").write_text('{"cells": []}', encoding="utf-8")
    assert [copied(tmp_path, "--refresh", *names).exit_code for names in ([], ["4"])] == [0, 0]
    assert runs == [["04_tail_latency.ipynb", "budget.ipynb"], ["04_tail_latency.ipynb"]]


def test_refresh_starts_no_more_kernels_than_the_process_has_cores(set_cores, monkeypatch):
    set_cores(1)
    monkeypatch.setattr(notebooks.os, "cpu_count", lambda: 64)
    threads = set()

    def run(path):
        threads.add(threading.get_ident())
        time.sleep(0.01)  # a pool starts another thread only while the others are busy

    assert notebooks.refresh([ORDERS] * 4, run) == 0
    assert len(threads) == 1


@pytest.mark.weekly
def test_overrides_become_a_parameter_of_each_notebook(tmp_path):
    copied(tmp_path, "--set", "nodes=12")
    assert copied(tmp_path, "--set", "nodes=48", "--set", "as_of=2026-01-15").exit_code == 0
    for path in (tmp_path / "asked").iterdir():
        cells = [cell for cell in json.loads(path.read_text("utf-8"))["cells"] if cell["cell_type"] == "code"]
        parameters, *others = ("".join(cell["source"]) for cell in cells)
        variables = {}
        exec(parameters, variables)
        assert variables["overrides"] == {"nodes": 48, "as_of": "2026-01-15"}
        calls = re.findall(
            r"read_plan\(plan, overrides\)|Lesson\.read\(\s*plan,[^,]+,[^,]+, overrides\b", "".join(others)
        )
        assert parameters.count("overrides") == len(calls) == 1


@pytest.mark.slow
def test_the_notebook_on_forecasts_has_the_orders_of_a_whole_system(tmp_path, monkeypatch):
    plan = Plan.of(
        workload={"growth": "50%"},
        requests={"page": {"rate": 4000, "service": "web"}},
        services={"web": {"nodes": 10, "capacity": 600, "latency": "1 ms", "price": 1200}},
        targets={"utilisation": "70%"},
    )
    (copy,) = notebooks.write_copies(plan.to_toml(tmp_path / "site.toml"), tmp_path, ["forecast"])
    monkeypatch.chdir(tmp_path)
    names = {}
    for cell in json.loads(copy.read_text("utf-8"))["cells"]:
        if "".join(cell["source"]).startswith("## How it works"):
            break
        if cell["cell_type"] == "code":
            exec("".join(cell["source"]), names)
    assert not names["lesson"].is_example
    assert names["components"]["nodes of web"].iloc[-1] == 15  # 4,000 * 1.5 ** (11.5 / 12) / 420
    assert names["budget"]["orders"].iloc[-1] == pytest.approx(15 * 100)


def test_a_copy_names_the_pages_of_the_manual(tmp_path):
    assert copied(tmp_path, "8").exit_code == 0
    text = (tmp_path / "asked" / "08_cache_sizing.ipynb").read_text("utf-8")
    assert "../docs" not in text
    assert "(`guides/your-own` in the scalemodel manual)" in text
