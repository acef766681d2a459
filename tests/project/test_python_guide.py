"""The first example of the Python guide gives the results that its comments state."""

import re
from contextlib import chdir

import pandas as pd
import pytest
from matplotlib import pyplot
from paths import ROOT


@pytest.mark.slow
def test_a_verdict_a_what_if_plot_and_dated_steps(tmp_path):
    guide = (ROOT / "docs" / "guides" / "python.md").read_text(encoding="utf-8")
    plan_text, program = re.findall(r"^```\w+\n(.*?)^```", guide, re.MULTILINE | re.DOTALL)[:2]
    (tmp_path / "scans.toml").write_text(plan_text, encoding="utf-8")
    names = {}
    with chdir(tmp_path):
        exec(program, names)
    now, table, forecast = names["now"], names["table"], names["forecast"]
    assert now.holds
    assert now.headroom == pytest.approx(0.286, abs=0.001)
    assert now.cost == pytest.approx(120_000, rel=0.05)
    assert [len(line.get_xdata()) for line in pyplot.gca().lines[:3]] == [3, 3, 3]
    assert table.set_index(["workload.growth", "cluster.nodes"])["runs_out"][0.5, 6] == forecast.runs_out
    assert (forecast.runs_out, forecast.order_by) == (pd.Timestamp("2027-08-01"), pd.Timestamp("2027-07-01"))
    assert forecast.steps["label"].tolist() == ["6.5 TB volumes", "9 nodes"]
    assert now.cost < forecast.steps["cost"][0] < forecast.steps["cost"][1]
