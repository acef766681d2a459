"""Charts, tables and costs say what their figures are."""

import matplotlib.pyplot as plt
import pytest
from paths import ROOT

from scalemodel import read_plan
from scalemodel.placement import HashRing, balance
from scalemodel.plan import Plan

pytestmark = pytest.mark.slow


def growing(**cluster):
    return Plan.of(
        system="cassandra",
        workload={"rate": 15_000, "growth": "50%"},
        cluster={"nodes": 6, "zones": 3, "machine": "i4i.xlarge", "capacity": 10_000, **cluster},
        targets={"utilisation": "50%"},
    )


@pytest.mark.parametrize(("cluster", "basis"), [({}, "3-year reserved"), ({"pricing": "on demand"}, "on demand")])
def test_the_cost_names_its_basis(cluster, basis):
    assert f"/year ({basis}" in str(growing(**cluster).evaluate()).split("Cost now:")[1]


def test_a_month_with_enough_nodes_is_not_shown_as_out_of_capacity():
    forecast = growing().forecast()
    assert "yes" not in forecast.full_text().split()
    table = forecast.table
    assert "out of capacity" not in repr(table)
    assert table.frame["out of capacity"].iloc[-1] == "yes"


def test_a_mean_of_medians_is_not_shown_as_a_percentile():
    table = read_plan(ROOT / "notebooks" / "ledger.toml").leader_placement().table
    assert "p50" not in repr(table)
    assert "write_p50_ms" in table.to_frame()


@pytest.mark.parametrize(("count", "named"), [(9, 9), (100, 20)])
def test_the_bars_of_a_balance_have_the_names_of_their_nodes(count, named):
    result = balance(HashRing([f"cache-{i}" for i in range(count)], vnodes=8))
    ax = result.plot()
    heights = {label.get_text(): ax.patches[label.get_position()[0]].get_height() for label in ax.get_xticklabels()}
    plt.close(ax.figure)
    assert len(heights) == named
    assert heights.items() <= dict(zip(result.nodes, result.relative, strict=True)).items()
    assert max(heights.values()) == result.peak_to_mean


def test_the_summary_has_the_size_of_a_cache_in_the_unit_of_the_answers():
    plan = growing().replace(**{"workload.objects": 1e8, "workload.object_bytes": 1000, "cache.bytes": "26 GiB"})
    assert "26 GiB" in plan.summary
