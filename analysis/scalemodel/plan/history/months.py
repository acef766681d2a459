"""Timestamps of a history, and calendar months as numbers."""

import datetime
import re
import unicodedata
from collections.abc import Sequence
from itertools import pairwise

import numpy as np

from ..._base.arrays import Floats
from ..._base.check import quoted
from ..._base.progress import steps
from ..._tables import dates
from ...errors import InputError
from ...units import days

EPOCH = datetime.date(1970, 1, 1)

MONTH_NAMES = (
    *("January", "February", "March", "April", "May", "June"),
    *("July", "August", "September", "October", "November", "December"),
)

_MONTH_PREFIXES = (
    *("jan ene gen", "feb fev", "mar mrz mrt maa", "apr avr abr", "may mai mag mei", "jun juin giu"),
    *("jul juil lug", "aug aou ago", "sep set", "oct okt ott out", "nov", "dec dez dic"),
)
"""How each month begins in English, German, French, Spanish, Portuguese, Italian and Dutch, without accents."""

_SHORT_DATE = re.compile(r"(\d\d)[-/.](\d\d)[-/.](\d\d)")
_ISO = re.compile(r"\d{4}-(?:\d\d-\d\d|W\d\d)")
_MONTH_FORMATS = (
    re.compile(r"(?P<year>\d{4})[-/.](?P<month>\d\d?)"),
    re.compile(r"(?P<month>\d\d?)[-/.](?P<year>\d{4})"),
    re.compile(r"(?P<month>(?:[^\W\d_][\u0300-\u036f]?){3,})\.?[-/\s](?P<year>\d{4}|\d\d)"),
)
_NUMBER = re.compile(r"\d+(?:\.\d*)?(?:[eE]\+?\d+)?")
_EPOCH_AS_SPREADSHEET_DAY = 25_569
"""The serial number of 1970-01-01 in a spreadsheet."""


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
    return dates.is_date(text) or bool(_ISO.match(text)) or any(form.fullmatch(text) for form in _MONTH_FORMATS)


def parse_times(texts: Sequence[str], order: str | None = None) -> tuple[Floats, Floats]:
    """Return timestamps as seconds since 1970 on the clock of the file, and that clock's offsets from UTC.

    Examples
    --------
    >>> [part.tolist() for part in parse_times(["1970-01-02T01:00:00+01:00"])]
    [[90000.0], [3600.0]]
    >>> parse_times(["Feb 1970", "Mar 1970"])[0] / 86400
    array([31., 59.])
    """
    first = texts[0]
    if any(form.fullmatch(first) for form in _MONTH_FORMATS[1:]) or re.fullmatch(r"\d{4}[-/.]\d\d?", first):
        return np.array([_month_start(text) for text in texts]), np.zeros(len(texts))
    if _NUMBER.fullmatch(first) and not re.fullmatch(r"(?:19|20)\d{6}", first):
        try:
            return from_numbers(np.array(texts, float)), np.zeros(len(texts))
        except ValueError:
            mismatch = next(text for text in texts if not _NUMBER.fullmatch(text))
            raise InputError(f"{quoted(mismatch)} does not match the format of the earlier timestamps") from None
    try:
        return _parse_iso(texts)
    except ValueError:  # not ISO 8601
        return _parse_other_formats(texts, order)


def from_numbers(numbers: Floats) -> Floats:
    """Return Unix times in s, ms, µs or ns, or the serial dates of a spreadsheet, as seconds since 1970."""
    median_number = float(np.median(numbers)) if len(numbers) else 0.0
    if _EPOCH_AS_SPREADSHEET_DAY < median_number < 100_000:
        return np.round((numbers - _EPOCH_AS_SPREADSHEET_DAY) * days)
    return numbers / next((unit for unit in (1e9, 1e6, 1e3) if median_number > 1e8 * unit), 1.0)


def _parse_iso(texts: Sequence[str]) -> tuple[Floats, Floats]:
    seconds = np.empty(len(texts))
    offsets = np.zeros(len(texts))
    epoch_ordinal = EPOCH.toordinal()
    parse = datetime.datetime.fromisoformat
    for row, text in enumerate(steps(texts, "Reading the times")):
        time = parse(text)
        seconds[row] = 86_400 * (time.toordinal() - epoch_ordinal) + 3600 * time.hour + 60 * time.minute + time.second
        if time.tzinfo is not None:
            offsets[row] = (time.utcoffset() or datetime.timedelta()).total_seconds()
    return seconds, offsets


def _parse_other_formats(texts: Sequence[str], order: str | None) -> tuple[Floats, Floats]:
    """Read dates in any other form. Each distinct day and time of day is parsed once."""
    clock_positions = [max(text.find(":") - 2, 0) or len(text) for text in texts]  # split before the hour
    day_texts = [text[:position] for text, position in zip(texts, clock_positions, strict=True)]
    clock_texts = [text[position:] for text, position in zip(texts, clock_positions, strict=True)]
    stripped_days = {text: text.rstrip(", T") for text in dict.fromkeys(day_texts)}
    if order is None and _begin_with_year(list(dict.fromkeys(stripped_days.values()))):
        stripped_days = {text: f"20{day}" for text, day in stripped_days.items()}
    form = dates.form_of(stripped_days.values(), order or _order_of_months(list(stripped_days.values())))
    day_starts = {text: dates.parse(day, form)[0] for text, day in stripped_days.items()}
    clocks = {text: dates.parse(text, "clock") if text else (0.0, 0.0) for text in dict.fromkeys(clock_texts)}
    times, offsets = np.array([clocks[text] for text in clock_texts]).T
    return np.array([day_starts[text] for text in day_texts]) + times, offsets


def _begin_with_year(texts: Sequence[str]) -> bool:
    """Return whether dates such as 26-08-01 are in order only if their first field is the year."""
    matches = [match for text in texts if (match := _SHORT_DATE.fullmatch(text))]
    if len(matches) < len(texts):
        return False

    def are_in_order(year: int, month: int, day: int) -> bool:
        fields = [(int(match[year]), int(match[month]), int(match[day])) for match in matches]
        is_monotonic = len({earlier < later for earlier, later in pairwise(fields)}) == 1
        return is_monotonic and all(field[1] <= 12 and field[2] <= 31 for field in fields)

    return are_in_order(1, 2, 3) and not are_in_order(3, 2, 1) and not are_in_order(3, 1, 2)


def _order_of_months(texts: Sequence[str]) -> str | None:
    """Return the order of dates such as 01/03/2026 in monthly rows: the field that never changes is the day."""
    fields = [re.split("[-/]", text) for text in texts]
    if len(fields) < 3 or any(len(parts) != 3 for parts in fields):
        return None
    if all(parts[0] in ("1", "01") for parts in fields if parts[0].isdigit()):
        return "day first"
    return "month first" if all(parts[1] in ("1", "01") for parts in fields) else None


def _month_start(text: str) -> float:
    match = next((match for form in _MONTH_FORMATS if (match := form.fullmatch(text))), None)
    if match is not None:
        month = unicodedata.normalize("NFKD", match["month"].lower()).encode("ascii", "ignore").decode()
        year = int(match["year"])
        named_months = [
            number for number, prefixes in enumerate(_MONTH_PREFIXES, 1) if month.startswith(tuple(prefixes.split()))
        ]
        month_number = int(month) if month.isdigit() else next(iter(named_months), 0)
        if 1 <= month_number <= 12:
            return (datetime.date(year if year > 99 else 2000 + year, month_number, 1) - EPOCH).days * days
    raise InputError(f"{quoted(text)} is not a month: write it as 2026-03 or Mar 2026")
