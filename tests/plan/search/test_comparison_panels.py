"""Which figures the chart of a comparison shows, and how it labels them."""

import matplotlib.pyplot as plt
import pytest

from scalemodel import Plan
from scalemodel.plan.search.comparison.comparison_chart import OptionStyle, PlottedFigure, _bars, _most_different

DOWNTIME = "downtime of the worst key per year"


def labels_of(ax):
    plt.close(ax.figure)
    return [panel.get_xlabel() for panel in ax.figure.axes]


@pytest.mark.slow
def test_the_chart_of_consistency_levels_has_the_latency_that_differs_most():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 30_000, "peak": 2, "read_fraction": 0.8},
        cluster={"nodes": 18, "zones": 3, "machine": "i4i.2xlarge", "regions": ["us-east-1", "eu-west-1"]},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    levels = ["LOCAL_ONE", "LOCAL_QUORUM", {"reads": "LOCAL_QUORUM", "writes": "EACH_QUORUM"}]
    ax = plan.compare(consistency=levels).plot()
    ax.figure.draw_without_rendering()
    first, second, _ = (panel.xaxis.label.get_window_extent() for panel in ax.figure.axes)
    assert first.x1 < second.x0
    assert labels_of(ax)[1:] == ["headroom", "write p99"]
    assert ax.figure.get_size_inches() == pytest.approx([7.5, 3.75])


@pytest.mark.parametrize(("count", "labels"), [(0, ""), (1, "c"), (2, "ac"), (3, "abc"), (4, "abc")])
def test_the_latencies_that_differ_most_keep_their_order(count, labels):
    panels = [PlottedFigure(label, [1, None, most], str) for label, most in zip("abc", (5, 2, 9), strict=True)]
    assert "".join(panel.label for panel in _most_different(panels, count)) == labels


@pytest.mark.parametrize(("count", "lines"), [(2, 1), (3, 2)])
def test_only_a_long_label_below_three_panels_is_wrapped(count, lines):
    styles = [OptionStyle(**dict.fromkeys(OptionStyle._fields, "") | {"name": "a", "colour": "black"})]
    panels = [PlottedFigure(label, [1], str) for label in ("cost per year (USD)", DOWNTIME, "headroom")[:count]]
    cost, downtime, *_ = labels_of(_bars(styles, panels, None))
    assert cost == "cost per year (USD)"
    assert (len(downtime.splitlines()), downtime.split()) == (lines, DOWNTIME.split())
