"""What callers give is checked in one place, in one sentence."""

import datetime
import math
from decimal import Decimal

import numpy as np
import pandas as pd
import pytest

from scalemodel._base import check as _check


def test_numbers_are_converted_to_builtin_types():
    for value in (3, 3.0, np.int64(3), np.float64(3)):
        assert type(_check.whole(value, "k", 1, 5)) is int
        assert type(_check.number(value, "x")) is float
    assert _check.whole(1e9, "k", 1) == 10**9
    assert _check.share(0, "p") == 0.0
    assert _check.share(1, "p") == 1.0


@pytest.mark.parametrize(
    ("check", "error", "says"),
    [
        (lambda: _check.whole(True, "k", 0, 5), ValueError, "k must be an integer from 0 to 5 (got True)"),
        (lambda: _check.whole(1.5, "k", 0), ValueError, "k must be an integer of at least 0 (got 1.5)"),
        (lambda: _check.whole("3", "k", 0), ValueError, "k must be an integer of at least 0 (got '3')"),
        (lambda: _check.whole(-1, "k", 0), ValueError, "k must be an integer of at least 0 (got -1)"),
        (lambda: _check.number(True, "x"), TypeError, "x must be a number (got True)"),
        (lambda: _check.number(math.nan, "x"), ValueError, "x must be a finite number (got nan)"),
        (lambda: _check.positive(0, "x", " of seconds"), ValueError, "x must be a positive number of seconds (got 0)"),
        (lambda: _check.share(99, "p"), ValueError, "p must be between 0 and 1 (got 99); did you mean 0.99?"),
        (lambda: _check.share(1, "p", ends=False), ValueError, "p must be greater than 0 and less than 1 (got 1)"),
        (lambda: _check.integers([1, 7], "ids", 5), ValueError, "ids must contain integers from 0 to 5 (got 7)"),
        (
            lambda: _check.integers([1, pd.NA], "ids", 5),
            TypeError,
            "ids must contain integers from 0 to 5 (got missing values)",
        ),
        (
            lambda: _check.integers([Decimal(1)], "ids", 5),
            TypeError,
            "ids must contain integers from 0 to 5 (got type decimal)",
        ),
        (lambda: _check.number(Decimal(1), "x"), TypeError, "x must be an int or a float (got Decimal('1'))"),
        (lambda: _check.floats([1] * 99 + [pd.NA], "x"), TypeError, "x must contain numbers (got <NA>)"),
        (lambda: _check.floats(np.array([1j]), "x"), TypeError, "x must contain numbers (got complex numbers)"),
        (lambda: _check.shares([0.5, 99], "p"), ValueError, "p must be in [0, 1] (got 99.0); did you mean 0.99?"),
        (lambda: _check.truths([1, None], "ok"), TypeError, "ok must contain only True and False (got [1, None])"),
    ],
)
def test_errors_state_the_value_the_allowed_range_and_advice(check, error, says):
    with pytest.raises(error) as refused:
        check()
    assert str(refused.value) == says


def test_quoted_values_are_truncated():
    for endless in ("x" * 10**6, list(range(10**5)), 10**5000, np.eye(300), {"a": object()}):
        with pytest.raises(
            ValueError, match=r"^k must be an integer (of at least 0|below \S+) \(got .{5,90}\)$"
        ) as refused:
            _check.whole(endless, "k", 0)
        assert " at 0x" not in str(refused.value)


def test_a_misspelt_word_gets_a_suggestion():
    assert _check.nearest("quorm", ["node", "quorum"]) == "; did you mean 'quorum'?"
    assert _check.nearest("leader", ["node", "quorum"]) == ""
    assert _check.nearest(3, {"node": 1}) == ""


DURATIONS = pd.Series(pd.to_timedelta([1500, 250], unit="ms"))
DATES = pd.Series(pd.to_datetime(["2024-01-01 00:00", "2024-01-01 00:01"]))


@pytest.mark.parametrize(
    "kind", [pd.Series, np.array, list, pd.Index, lambda given: [each.to_pytimedelta() for each in given]]
)
def test_durations_are_converted_where_seconds_are_expected(kind):
    assert _check.seconds(kind(DURATIONS), "t") == pytest.approx([1.5, 0.25], rel=1e-12, abs=0)
    with pytest.raises(
        TypeError,
        match=r"^sizes must contain numbers \(got durations\); convert .* with x / np.timedelta64\(1, 's'\)",
    ):
        _check.floats(kind(DURATIONS), "sizes")


@pytest.mark.parametrize("duration", [DURATIONS[0], np.timedelta64(5, "ns"), datetime.timedelta(1)])
def test_a_scalar_duration_is_rejected_as_a_number(duration):
    with pytest.raises(TypeError, match="timeout must be a number of seconds"):
        _check.positive(duration, "timeout", " of seconds")


@pytest.mark.parametrize("kind", [pd.Series, np.array, list, pd.Index, lambda given: given.dt.tz_localize("UTC")])
def test_dates_are_seconds_since_1970_or_refused(kind):
    assert _check.seconds(kind(DATES), "time", dates=True).tolist() == [1704067200, 1704067260]
    for check in (_check.floats, _check.seconds):
        with pytest.raises(TypeError, match=r"t must contain numbers \(got dates\)"):
            check(kind(DATES), "t")


def test_dates_with_a_time_zone_are_converted_to_utc():
    berlin = DATES.dt.tz_localize("Europe/Berlin")
    assert _check.seconds(berlin, "time", dates=True).tolist() == [1704063600, 1704063660]


@pytest.mark.parametrize(
    "values",
    [
        [1.0, None],
        pd.Series([1, None], dtype="Int64"),
        pd.Series([1, None], dtype="double[pyarrow]"),
        pd.Series([pd.Timedelta("1s"), pd.NaT]),
        [pd.Timedelta("1s"), pd.NaT],
    ],
)
def test_missing_values_do_not_become_numbers(values):
    np.testing.assert_array_equal(_check.seconds(values, "x"), [1, math.nan])


def test_masked_values_are_refused():
    for check in (_check.floats, _check.seconds, lambda values, name: _check.integers(values, name, 9)):
        with pytest.raises(ValueError, match="x has masked values: fill or drop them"):
            check(np.ma.array([1, 2], mask=[False, True]), "x")
    assert _check.floats(np.ma.array([1, 2]), "x").tolist() == [1, 2]


def test_a_series_with_names_is_a_mapping():
    """What is given by name must not be taken in the order of the rows."""
    named = pd.Series({"c": 0.3, "a": 0.1})
    assert _check.labelled(named) == pytest.approx({"c": 0.3, "a": 0.1}, rel=1e-12, abs=0)
    for other in (pd.Series([0.3, 0.1]), [0.3, 0.1], {"c": 0.3}, 0.3):
        assert _check.labelled(other) is other
