"""The tutorial runs from top to bottom, prints what it shows, and its plan behaves as its text says."""

import pytest
from click.testing import CliRunner
from write_outputs import TUTORIAL, written

from scalemodel.cli import main
from scalemodel.plan import read_plan


@pytest.mark.slow
def test_the_tutorial(tmp_path, monkeypatch):
    assert TUTORIAL.read_text(encoding="utf-8") == written(TUTORIAL, tmp_path), (
        "run: python analysis/tools/write_outputs.py"
    )
    monkeypatch.chdir(tmp_path)
    assert (tmp_path / "db.html").is_file()
    assert CliRunner().invoke(main, "check db.toml").exit_code == 0
    assert CliRunner().invoke(main, "notebook db.toml --to copies").exit_code == 0
    assert {"10_how_many_nines", "17_when_do_we_run_out"} <= {path.stem for path in tmp_path.glob("copies/*.ipynb")}

    last = read_plan("db.toml")
    assert last.recovery().to_dict()["numbers"]["recovery"] is None
    first = last.replace(rate=9_000, machine="r6g.2xlarge").evaluate()
    assert first.headroom == pytest.approx(0.70 / 0.62 - 1, abs=0.005)
    assert first.months == 4
    assert first.recommended.change == {"cluster.machine": last.value("cluster.machine")}
