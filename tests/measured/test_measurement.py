"""Percentiles of counted ranges, against requests written out one by one."""

import numpy as np
import pandas as pd
import pytest
from hypothesis import given
from hypothesis import strategies as st

from scalemodel.latency import LogNormal
from scalemodel.measured import Measurement
from scalemodel.measured.rows import Rows, gather
from scalemodel.measured.summaries import from_percentiles

ROWS = st.lists(st.tuples(st.integers(0, 20), st.integers(0, 5), st.integers(1, 4)), min_size=1, max_size=12)


SHARES = st.integers(0, 1000).map(lambda n: n / 1000)


@pytest.mark.slow
@given(ROWS, SHARES)
def test_percentile_bounds_contain_the_true_percentile(rows, p):
    low, width, count = np.array(rows).T
    measured = Measurement(low, high=low + width, count=count)
    drawn = np.random.default_rng(0).uniform(size=count.sum())
    requests = np.repeat(low, count) + drawn * np.repeat(width, count)
    start, end = measured.percentile(p)
    for method in ("inverted_cdf", "linear", "higher"):
        assert start - 1e-9 <= np.quantile(requests, p, method=method) <= end + 1e-9


@pytest.mark.slow
@given(st.lists(st.floats(0, 10), min_size=1, max_size=40), SHARES)
def test_single_requests_are_known_exactly(latencies, p):
    low, high = Measurement(latencies).percentile(p)
    assert low == pytest.approx(np.quantile(latencies, p, method="lower"))
    assert high == pytest.approx(np.quantile(latencies, p, method="higher"))


@pytest.mark.weekly
@given(st.lists(st.floats(0.001, 10), min_size=1, max_size=60), st.sets(SHARES, min_size=1, max_size=6))
def test_published_percentiles_enclose_the_others(latencies, shares):
    p = sorted(shares)
    told = np.quantile(latencies, p)
    measured = Measurement.of([from_percentiles(p, told, told, len(latencies), min(latencies), max(latencies))])
    assert measured.requests == len(latencies)
    for share, value in zip(p, told, strict=True):
        low, high = measured.percentile(share)
        assert low <= value <= high


def test_many_rows_are_bucketed_and_percentiles_keep_three_digits():
    latencies = LogNormal(0.005, 1.0).sample(200_000)
    time = np.linspace(0, 3600, len(latencies))
    blocks = [Rows(latencies[i::10], latencies[i::10], time[i::10], concurrency=7.0) for i in range(10)]
    table, _, step = gather(blocks, max_rows=20_000)
    assert len(table) <= 20_000
    low, high, count = (table[name].to_numpy() for name in ("low", "high", "count"))
    measured = Measurement(low, high=high, count=count)
    assert measured.requests == len(latencies)
    assert np.allclose(table["concurrency"].to_numpy(), 7)
    assert step > 1
    for p in (0.5, 0.99, 0.999):
        start, end = measured.percentile(p)
        assert start <= np.quantile(latencies, p) <= end <= start * 1.003


def test_labels_beyond_a_thousand_are_merged():
    measured = Measurement(np.ones(3000), label=[f"/{i}" for i in range(3000)])
    assert len(measured.labels) == 1001
    assert measured.only(label="(others)").requests == 2000


def test_the_distribution_spreads_counts_over_their_ranges():
    measured = Measurement([0.0, 1.0, 1.0], high=[2.0, 2.0, 1.0], count=[2, 1, 1])
    assert measured.law.cdf(1.0) == pytest.approx(0.5)
    assert measured.law.mean() == pytest.approx(1.125)
    assert Measurement([3.0, 3.0]).law.quantile(0.5) == 3
    assert measured.percentiles([0.5])["estimate"].item() == pytest.approx(1.0)


def test_a_measurement_has_a_title_a_table_and_a_plot():
    measured = Measurement([0.010, 0.012, 0.250], time=[0, 1, 2], ok=[True, True, False])
    assert measured.title == "3 requests in 2 s, 33% failed"
    assert list(measured.to_frame())[:5] == ["time", "latency", "ok", "label", "concurrency"]
    assert measured.plot().get_xlabel() == "latency (s)"


def test_pandas_columns_are_accepted():
    times = pd.Series(pd.date_range("2024-01-01", periods=2, freq="min", tz="UTC"))
    measured = Measurement(pd.Series(pd.to_timedelta([10, 30], "ms")), times, pd.array([True, False]))
    assert measured.low == pytest.approx([0.01, 0.03], rel=1e-12, abs=0)
    assert measured.time.tolist() == [1704067200, 1704067260]
    with pytest.raises(
        TypeError,
        match=r"ok must contain only True and False \(got <BooleanArray> \[True, <NA>\] Length: 2, dtype: boolean\)",
    ):
        Measurement([1, 2], ok=pd.array([True, None]))


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (([],), "there are no requests"),
        (([1.0, -1.0],), r"latencies must be finite and 0 or more \(got -1 s\)"),
        (([[1.0], [2.0]],), r"the latencies must be a flat list or one column of a table \(got shape \(2, 1\)\)"),
        (([1.0], [1, 2, 3], [True, False]), "every column must have one value for each of the 1 latencies"),
        (([1.0], 0, True, "", 1, -1), "a count is negative"),
    ],
)
def test_bad_measurements_are_refused(arguments, message):
    with pytest.raises(ValueError, match=message):
        Measurement(*arguments)
