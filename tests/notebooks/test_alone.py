"""A notebook that is copied alone uses its packaged example, and nothing else is ever replaced."""

import re
import shutil
from pathlib import Path

import nbformat
import pytest
from click.testing import CliRunner
from paths import ROOT

from scalemodel import read_plan
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan.report.notebooks import originals

NOTEBOOKS = ROOT / "notebooks"


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    (tmp_path / "empty").mkdir()
    monkeypatch.chdir(tmp_path / "empty")


def code(path):
    return [cell.source for cell in nbformat.read(path, 4).cells if cell.cell_type == "code"]


def read_by(path):
    """Run a notebook until it has read its plan, and return that plan."""
    parameters, opening, *_ = code(path)
    names = {}
    exec(parameters + "\n" + re.match(r"(?s).*?\nlesson = .*?\)\n(?![ )])", opening)[0], names)
    return names["lesson"].plan


@pytest.mark.parametrize("path", sorted({*originals(), *originals(system=True)}), ids=lambda path: path.stem)
def test_the_first_cell_names_no_file_that_a_lone_notebook_would_lack(path):
    names = {}
    exec(code(path)[0], names)
    assert names["plan"] is None
    assert not [value for value in names.values() if isinstance(value, str)]


def test_a_lesson_without_a_plan_reads_the_packaged_example():
    Path("news.toml").touch()
    assert read_by(NOTEBOOKS / "01_load_balance.ipynb").title == "News"


def test_read_plan_never_uses_an_example():
    with pytest.raises(FileNotFoundError, match=r"orders\.toml"):
        read_plan("orders.toml")


def test_a_copy_fails_without_its_plan_although_that_had_the_name_of_the_example():
    shutil.copy(NOTEBOOKS / "orders.toml", ".")
    assert CliRunner().invoke(main, ["notebook", "orders.toml", "0", "15", "--to", "."]).exit_code == 0
    assert read_by("00_your_cluster.ipynb").title == "Orders"
    Path("orders.toml").unlink()
    with pytest.raises(InputError, match=r"orders\.toml"):
        read_by("00_your_cluster.ipynb")


def test_a_copy_of_a_lesson_reads_the_plan_with_its_overrides():
    shutil.copy(NOTEBOOKS / "orders.toml", "news.toml")
    for nodes in (15, 18):
        result = CliRunner().invoke(main, ["notebook", "news.toml", "1", "--to", ".", "--set", f"nodes={nodes}"])
        assert result.exit_code == 0, result.output
        plan = read_by("01_load_balance.ipynb")
        assert (plan.title, plan.design.nodes) == ("Orders", nodes)


def test_a_downloaded_original_does_not_pass_for_a_copy_of_another_plan():
    shutil.copy(NOTEBOOKS / "orders.toml", "mine.toml")
    shutil.copy(NOTEBOOKS / "01_load_balance.ipynb", ".")
    result = CliRunner().invoke(main, ["notebook", "mine.toml", "1", "--to", "."])
    assert result.exit_code == 2
    assert "names no plan" in result.output


def test_the_first_notebook_names_the_missing_package_of_its_sliders(monkeypatch):
    monkeypatch.setattr("importlib.util.find_spec", lambda name: None)
    (source,) = (cell for cell in code(NOTEBOOKS / "00_your_cluster.ipynb") if ".interactive()" in cell)
    statements, _, expression = source.rpartition("\n")
    names = {"Answer": str}
    exec(statements, names)
    assert "%pip install ipywidgets" in eval(expression, names)
