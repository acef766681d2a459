"""The chart of a load test shows the capacity that the plan uses."""

import pytest
from matplotlib.figure import Figure
from paths import DATA

from scalemodel.measured import read
from scalemodel.plan import fit_plan


@pytest.mark.slow
def test_the_capacity_is_drawn_in_responses_of_all_tested_nodes():
    fitted = fit_plan(read(DATA / "step_test.csv.gz"), nodes=3, operations=2)
    ax = fitted.plot_throughput(Figure().subplots())
    (line,) = (line for line in ax.lines if line.get_label().startswith("capacity"))
    assert line.get_ydata()[0] == pytest.approx(fitted.planned_capacity.estimate.value * 3 / 2)
    assert line.get_ydata()[0] == pytest.approx(20 / 0.001375, rel=0.05), "20 workers, with a mean of 1.375 ms"
    assert [other.get_linestyle() for other in ax.lines if other is not line] == ["None"], "only points, and no fit"
