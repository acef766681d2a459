"""pandas keeps the name of a column through a division, so the unit in that name can be outdated."""

import pandas as pd
import pytest

from scalemodel import Plan, latency
from scalemodel.errors import InputError

SAMPLES = pd.Series([150.0, 200.0, 250.0], name="latency_ms")
PERCENTILES = pd.Series({0.5: 20, 0.99: 250}, name="latency_ms")


def holds(column):
    cluster = {"nodes": 3, "capacity": 5_000}
    plan = Plan.of(workload={"rate": 100, "read_fraction": 1}, cluster=cluster, targets={"read_p99": "50 ms"})
    return plan.replace(latency={"read": column}).evaluate().holds


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    "column",
    [
        pd.Series([0.2, 0.4, 0.9], name="write_ms"),
        pd.Series({0.5: 0.4, 0.99: 3.0}, name="write_ms"),
        pd.Series([0.4] * 9 + [1.5, 2.5], name="write_ms").value_counts(),
    ],
)
def test_a_fast_store_is_read_in_milliseconds_without_a_warning(column):
    assert latency.kth_of(1, [column]).quantile(0.5) == pytest.approx(0.0004)


@pytest.mark.parametrize(
    ("column", "reading"),
    [
        (SAMPLES.rename("latency_us") / 1000, "0.2 means 200 ns"),
        (PERCENTILES / 1000, "0.02 means 20 µs"),
        (pd.Series([0.02] * 9 + [0.15, 0.25], name="latency_ms").value_counts(), "0.02 means 20 µs"),
    ],
)
def test_a_median_below_that_of_a_fast_store_is_warned_about_once(column, reading):
    with pytest.warns(UserWarning, match=reading) as caught:
        latency.kth_of(1, [column, column])
    assert [warning.filename for warning in caught] == [__file__]


def test_a_divided_column_of_a_fast_store_is_refused():
    with pytest.raises(InputError, match="may be in seconds already"):
        holds(pd.Series([1.0, 1.5, 4.0], name="write_ms") / 1000)


@pytest.mark.parametrize("column", [SAMPLES, PERCENTILES])
def test_durations_and_true_names_need_no_warning(column):
    assert not holds(column)
    assert not holds(pd.to_timedelta(column / 1000, unit="s"))
    assert not holds((column / 1000).rename("latency_s"))


def test_constructors_read_seconds():
    assert latency.from_percentiles(PERCENTILES / 1000).quantile(0.99) == pytest.approx(0.25)
    with pytest.warns(UserWarning, match="is read as seconds"):
        assert latency.Empirical(SAMPLES / 1000).mean() == pytest.approx(0.2)
