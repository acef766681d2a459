"""The month in which a growing cluster is full, and the nodes of each year."""

import math

import pytest

from scalemodel.capacity.growth import full_at
from scalemodel.units import years
from scalemodel.workload import DiurnalLoad, Workload


def test_capacity_is_reached_when_the_load_meets_the_limit():
    answer = full_at(1000.0, 20, 100, growth=0.5, utilisation=0.7)
    time = answer.full_in
    assert time == pytest.approx(math.log(1.4) / math.log(1.5) * years)
    assert answer.load_after(time / years) == pytest.approx(20 * 100 * 0.7)
    assert answer.title == "20 nodes are at capacity in 9 months; 49 are needed in 3 years"


def test_each_year_has_the_fewest_nodes_that_are_enough():
    frame = full_at(1000.0, 20, 100, growth=0.5, horizon=6).to_frame()
    assert list(frame.columns) == ["years", "peak_load", "nodes", "enough"]
    for row in frame.itertuples():
        assert row.peak_load == pytest.approx(1000 * 1.5**row.years)
        assert row.nodes * 70 >= row.peak_load - 1e-6 > (row.nodes - 1) * 70
        assert row.enough == (row.nodes <= 20)


def test_a_workload_grows_from_its_peak():
    answer = full_at(Workload(DiurnalLoad(500, 2.2)), 20, 100, growth=0.3)
    assert answer.load == pytest.approx(1100)


def test_growth_given_as_a_percentage_warns():
    with pytest.warns(UserWarning, match="^growth is 20, which is 2000% per year: for 20%, give 0.2$"):
        assert full_at(1000, 20, 100, growth=20).growth == 20


def test_capacity_reached_today_or_never():
    assert full_at(1000, 10, 100, growth=0.2).title.startswith("10 nodes are at capacity today: the peak needs 15")
    assert full_at(1000, 10, 100, growth=0.2).full_in == 0
    steady = full_at(1000, 20, 100, growth=0)
    assert steady.title == "20 nodes are enough as long as the load does not grow"


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        ((0, 1, 1, 0.1), r"the peak load must .*got 0"),
        ((1, 0, 1, 0.1), r"nodes must .*got 0"),
        ((1, 1, 0, 0.1), r"capacity must .*got 0"),
        ((1, 1, 1, -1), r"growth must be -0.99 or more, where 0.4 is 40% per year \(got -1\)"),
        ((1, 1, 1, 0.1, 70), r"did you mean 0.7"),
    ],
)
def test_bad_growth(arguments, says):
    with pytest.raises(ValueError, match=says):
        full_at(*arguments)
