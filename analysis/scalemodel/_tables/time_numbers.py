"""Times that are written as numbers: since 1970, as the serial dates of a spreadsheet, or as the digits of a date."""

import re
from collections.abc import Callable, Iterable, Sequence

import numpy as np

from .._base.arrays import Floats
from .._base.check import floats
from ..units import days

SERIAL_DATES = (36_526, 73_051)
"""The numbers by which a spreadsheet stores the first days of 2000 and 2100."""

SERIAL_EPOCH = 25_569
"""The serial date of 1970-01-01."""


_DIGITS_OF_DATE = re.compile(
    r"(?:199|20\d)\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])(?:(?:[01]\d|2[0-3])(?:[0-5]\d){0,2})?"
)


def spell_dates(texts: Sequence[str]) -> bool:
    """Return whether all numbers are dates, such as 20260302 or 2026030215. Few counts of seconds are valid dates."""
    return bool(texts) and all(map(_DIGITS_OF_DATE.fullmatch, texts))


def to_epoch_seconds(times: Floats) -> Floats:
    """Return times since 1970 in seconds, whether they are in s, ms, µs or ns.

    Examples
    --------
    >>> to_epoch_seconds(np.array([1.7e12, 1.7e12 + 500])).tolist()
    [1700000000.0, 1700000000.5]
    """
    return times * epoch_unit(times)


def epoch_unit(times: Floats) -> float:
    """Return the seconds per number of times since 1970, by their digits."""
    largest = float(np.nanmax(np.abs(floats(times, "times")), initial=0.0))
    return next((unit for below, unit in ((1e11, 1.0), (1e14, 1e-3), (1e17, 1e-6)) if largest < below), 1e-9)


def from_serial_dates(numbers: Floats) -> Floats:
    """Return serial dates as seconds since 1970. A spreadsheet keeps no more than milliseconds."""
    return np.round((numbers - SERIAL_EPOCH) * days, 3)


def are_serial_dates(first_numbers: Floats, read_all: Callable[[], Iterable[Floats]]) -> bool | None:
    """Return whether the clock of a log has serial dates instead of seconds, or None if it can have either.

    As seconds, such numbers are those since midnight or since a start. `read_all` yields the whole column.

    Examples
    --------
    >>> columns = np.array([[46095.375, 46095.376], [46095.375, 46395.376], [46095.375, 46097.5]])
    >>> [are_serial_dates(column, lambda: [column]) for column in columns]
    [True, False, None]
    """
    if not _are_in_range(first_numbers):
        return False
    numbers = np.concatenate(list(read_all()))
    numbers = numbers[np.isfinite(numbers)]
    if not _are_in_range(numbers) or not (numbers % 1).any():
        return False
    if np.ptp(numbers) < 1:  # no log ends within a second
        return True
    has_whole_seconds_as_days = _are_whole(numbers * days, 0.05)
    has_whole_ms_as_seconds = _are_whole(numbers * 1000, 1e-5)
    return None if has_whole_seconds_as_days == has_whole_ms_as_seconds else has_whole_seconds_as_days


def _are_in_range(numbers: Floats) -> bool:
    known_numbers = numbers[np.isfinite(numbers)]
    return bool(len(known_numbers) and SERIAL_DATES[0] <= known_numbers.min() <= known_numbers.max() < SERIAL_DATES[1])


def _are_whole(numbers: Floats, tolerance: float) -> bool:
    return bool((np.abs(numbers - np.round(numbers)) < tolerance).all())
