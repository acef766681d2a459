"""The tutorial runs from top to bottom as written, and the plan behaves as its text says."""

import re
import shlex

import pytest
from click.testing import CliRunner
from paths import ROOT

from scalemodel.cli import main
from scalemodel.plan import read_plan

FENCE = re.compile(r"^```(\w+)\n(.*?)^```", re.MULTILINE | re.DOTALL)


def edited(text, diff):
    old, new = ("\n".join(line[1:] for line in diff.splitlines() if line[0] in signs) for signs in ("- ", "+ "))
    assert text.count(old) == 1, diff
    return text.replace(old, new)


@pytest.mark.slow
def test_the_tutorial(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    path, earlier = tmp_path / "orders.toml", []
    for kind, text in FENCE.findall((ROOT / "docs" / "tutorial.md").read_text("utf-8")):
        if kind == "diff":
            earlier.append(read_plan(path))
            path.write_text(edited(path.read_text("utf-8"), text), "utf-8")
        elif kind == "python":
            exec(text, {})
            assert capsys.readouterr().out.split() == ["36", "False", "48", "True", "60", "True"]
        else:
            for line in text.splitlines():
                run = CliRunner().invoke(main, shlex.split(line, comments=True)[1:])
                assert run.exit_code == int("exits with status 1" in line), f"{line}\n{run.output}"

    first, resized, with_budget = earlier
    balance = first.load_balance().numbers
    assert balance["mean_utilisation"] == pytest.approx(0.37, abs=0.01)
    assert balance["busiest_utilisation"] > 0.5
    assert 0 < resized.headroom().numbers["headroom"] < 0.1
    assert "alpha" in resized.sensitivity().title
    assert resized.recovery().to_dict()["numbers"]["recovery"] is None
    assert with_budget.recovery().numbers["recovery"] < 60
    assert (tmp_path / "orders.html").is_file()
    assert (tmp_path / "orders_notebooks" / "10_how_many_nines.ipynb").is_file()
