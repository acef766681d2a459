"""Timestamps of a history, and calendar months as numbers."""

import datetime
import re
from collections.abc import Iterable, Sequence

import numpy as np

from ..._base.arrays import Floats
from ..._base.check import quoted
from ..._tables import dates
from ..._tables.time_numbers import SERIAL_EPOCH, from_serial_dates, spell_dates, to_epoch_seconds
from ...errors import InputError

EPOCH = datetime.date(1970, 1, 1)

MONTH_NAMES = (
    *("January", "February", "March", "April", "May", "June"),
    *("July", "August", "September", "October", "November", "December"),
)

_ISO = re.compile(r"\d{4}-(?:\d\d-\d\d|W\d\d)")
DIGITS_OF_MONTH = re.compile(r"(?:199|20\d)\d(?:0[1-9]|1[0-2])(?:\.0)?")
_NUMBER = re.compile(r"\d+(?:\.\d*)?(?:[eE]\+?\d+)?")


def month_of(day: datetime.date) -> int:
    """Return the number of a day's month, counted from January 1970."""
    return 12 * (day.year - 1970) + day.month - 1


def first_day(month: int) -> datetime.date:
    """Return the first day of a month."""
    return datetime.date(1970 + month // 12, month % 12 + 1, 1)


def month_name(month: int) -> str:
    """Write a month in English, whatever the locale is.

    Examples
    --------
    >>> month_name(month_of(datetime.date(2027, 8, 9)))
    'August 2027'
    """
    return f"{MONTH_NAMES[month % 12]} {1970 + month // 12}"


def date_of(day: int) -> datetime.date:
    """Return the date of a day that is counted from 1970-01-01."""
    return EPOCH + datetime.timedelta(days=int(day))


def is_time(text: str) -> bool:
    """Return whether a text is a date, a week or a month."""
    return dates.is_date(text) or bool(_ISO.match(text)) or dates.is_month(text)


def parse_times(
    texts: Sequence[str], order: str | None = None, other_dates: Iterable[str] = ()
) -> tuple[Floats, Floats]:
    """Return timestamps as seconds since 1970 on the clock of the file, and that clock's offsets from UTC.

    Examples
    --------
    >>> [part.tolist() for part in parse_times(["1970-01-02T01:00:00+01:00"])]
    [[90000.0], [3600.0]]
    >>> parse_times(["Feb 1970", "Mar 1970"])[0] / 86400
    array([31., 59.])
    """
    first = texts[0]
    if spell_dates(texts):
        return dates.local_seconds([f"{text[:8]}T{text[8:]:0<4}" for text in texts])
    if all(map(DIGITS_OF_MONTH.fullmatch, texts)):
        return dates.local_seconds([f"{text[:4]}-{text[4:6]}" for text in texts])
    if _NUMBER.fullmatch(first) and not dates.is_month(first) and not re.fullmatch(r"(?:19|20)\d{6}", first):
        try:
            return from_numbers(np.array(texts, float)), np.zeros(len(texts))
        except ValueError:
            mismatch = next(text for text in texts if not _NUMBER.fullmatch(text))
            raise InputError(f"{quoted(mismatch)} does not match the format of the earlier timestamps") from None
    return dates.local_seconds(texts, order, other_dates)


def from_numbers(numbers: Floats) -> Floats:
    """Return Unix times in s, ms, µs or ns, or the serial dates of a spreadsheet, as seconds since 1970."""
    median_number = float(np.median(numbers)) if len(numbers) else 0.0
    return np.round(from_serial_dates(numbers)) if SERIAL_EPOCH < median_number < 100_000 else to_epoch_seconds(numbers)
