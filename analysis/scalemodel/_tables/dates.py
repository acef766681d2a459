"""The one reader of dates and times of day. It returns seconds since 1970.

A text is split into its day, its minute and its seconds, and each distinct day and minute is parsed once. So lists of
Python and columns of Arrow share one grammar. Both leave plain ISO 8601 to a faster call of their library.
"""

import datetime
import re
import unicodedata
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Floats
from .._base.check import NeedsOption, must_be, quoted
from .._base.progress import Stage
from .._io.encoding import check_decoded
from ..errors import InputError

ORDERS = ("day first", "month first", "year first")
"""The readings of a date such as 03/05/26."""

ROWS_PER_STEP = 2**12

MAX_EVEN_STEP = 92
"""The days of the longest quarter."""

_DAY = 86_400
_EPOCH_ORDINAL = datetime.date(1970, 1, 1).toordinal()

_MONTH_PREFIXES = (
    *("jan ene gen", "feb fev", "mar mrz mrt maa", "apr avr abr", "may mai mag mei", "jun juin giu"),
    *("jul juil lug", "aug aou ago", "sep set", "oct okt ott out", "nov", "dec dez dic"),
)
"""How each month begins in English, German, French, Spanish, Portuguese, Italian and Dutch, without accents."""

_ZONE = r"Z|UTC|GMT|[+-]\d{2}:?(?:\d{2})?"
_NO_BREAK = "\u00a0\u202f"  # for Arrow, these are no white space
_SUFFIX = rf"(?:[\s{_NO_BREAK}]?[AaPp]\.?[Mm]\.?)?(?:\s?(?:{_ZONE}))?"
_PARTS = re.compile(
    rf"(?P<day>|.*?[T\s{_NO_BREAK}]|.*?/\d{{4}}:)(?P<minute>\d\d?:\d\d)(?::(?P<second>(?:[0-5]\d|60)(?:[.,]\d+)?))?"
    rf"(?P<suffix>{_SUFFIX})(?P<year>\s+\d{{4}})?"
)
"""A text with a time of day. C's asctime writes the year last."""

_MINUTE = re.compile(rf"(?P<hour>\d+):(?P<minute>\d\d)(?:\s?(?P<half>[AaPp])\.?[Mm]\.?)?\s?(?P<zone>{_ZONE})?")
_MONTH_NAME = r"(?P<month>(?:[^\W\d_][\u0300-\u036f]?){3,})\.?"
_WEEKDAY = r"(?:[A-Za-z]{3},?\s+)?"
_YEAR = r"(?P<year>\d{4}|\d\d)"
_DAY_PATTERNS = {
    "year": r"(?P<year>\d{4})[-/.](?P<month>\d\d?)[-/.](?P<day>\d\d?)",
    "day first": rf"(?P<day>\d\d?)[-/.](?P<month>\d\d?)[-/.]{_YEAR}",
    "month first": rf"(?P<month>\d\d?)[-/](?P<day>\d\d?)[-/]{_YEAR}",
    "year first": r"(?P<year>\d\d)[-/.](?P<month>\d\d?)[-/.](?P<day>\d\d?)",
    "log": rf"{_WEEKDAY}(?P<day>\d\d?)\.?[-/ ]{_MONTH_NAME}[-/ ]{_YEAR}",
    "words": rf"{_WEEKDAY}{_MONTH_NAME}\s+(?P<day>\d\d?),?\s+(?P<year>\d{{4}})",
    "clock": "",
}
"""The pattern of the day in each form of date. Between dots, the month never comes first."""

_MONTH_PATTERNS = (
    r"(?P<year>\d{4})[-/.](?P<month>\d\d?)",
    r"(?P<month>\d\d?)[-/.](?P<year>\d{4})",
    rf"{_MONTH_NAME}[-/\s]{_YEAR}",
)
"""The form "month". It is not that of a date, because 2026.5 can be a number."""

_ISO_TIME = re.compile(rf"\d{{4}}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d{{1,9}})?)?(?P<zone> ?(?:{_ZONE}))?", re.ASCII)


def _split(text: str) -> tuple[str, str, str]:
    """Return the day, the minute with its zone, and the seconds. A text without a time of day is all day."""
    if ":" not in text or (match := _PARTS.fullmatch(text)) is None:
        return text, "", ""
    day, minute, second, suffix, year = match.groups("")
    return day + year, minute + suffix, second


def _day_match(day: str, form: str) -> re.Match[str] | None:
    patterns = _MONTH_PATTERNS if form == "month" else [_DAY_PATTERNS[form]]
    text = day.rstrip(f", \tT:{_NO_BREAK}")
    return next(filter(None, (re.fullmatch(pattern, text) for pattern in patterns)), None)


def is_date(text: str) -> bool:
    """Return whether a text is a date or a time of day.

    Examples
    --------
    >>> is_date("2026-12-22T09:00:01.5Z"), is_date("22.12.2026 09:00"), is_date("1.5"), is_date("cart:9")
    (True, True, False, False)
    """
    day, minute, _ = _split(text.strip())
    return bool(_ANY_DAY.fullmatch(day.rstrip(f", \tT:{_NO_BREAK}") if minute else day)) if day else bool(minute)


_ANY_DAY = re.compile(re.sub(r"\?P<\w+>", "?:", "|".join(filter(None, _DAY_PATTERNS.values()))))


def is_month(text: str) -> bool:
    """Return whether a text can be a month, such as 2026-03 or Mar 2026."""
    return _day_match(text, "month") is not None


def has_zone(text: str) -> bool:
    """Return whether a date or a time of day states its time zone.

    Examples
    --------
    >>> has_zone("2026-12-22T09:00:01Z"), has_zone("22/Dec/2026:09:00:01 +0100"), has_zone("2026-12-22 09:00")
    (True, True, False)
    """
    match = _MINUTE.fullmatch(_split(text.strip())[1])
    return bool(match and match["zone"])


def form_of(
    texts: Iterable[str], order: str | None = None, *, other_dates: Iterable[str] = (), is_log: bool = False
) -> str:
    """Return the form of a column. For one of the `ORDERS`, `texts` must have all of its distinct days.

    A reading must have no month above 12. If several remain, the stated `order` decides, then a reading that alone
    has evenly spaced rows, then the `other_dates` of the table, and then a reading with only the firsts of months.
    A log, whose order no reading changes, takes the fewest days. The year comes first only for evenly spaced rows.

    Examples
    --------
    >>> form_of(["03/05/2026", "03/13/2026"]), form_of(["03/05/2026"], "day first"), form_of(["26/03/14", "26/03/15"])
    ('month first', 'day first', 'year first')
    """
    if order is not None and order not in ORDERS:
        raise InputError(must_be("dates", '"day first", "month first" or "year first"', order))
    texts = list(filter(None, map(str.strip, texts)))
    first = texts[0] if texts else ""
    first_day = _split(first)[0]
    form = next((form for form in (*_DAY_PATTERNS, "month") if first and _day_match(first_day, form)), None)
    if form is None:
        check_decoded([first])
        raise InputError(
            f"{quoted(first)} is neither a time nor a date: use seconds, or dates such as 2026-12-22 09:00:01.5"
        )
    if form not in ORDERS:
        return form
    day_numbers = _readings(texts)
    if order in day_numbers:
        return str(order)
    steps_by_order = {name: _even_step(numbers) for name, numbers in day_numbers.items()}
    year_step = steps_by_order.pop("year first", 0)
    other_steps = steps_by_order.values()
    if (year_step == 1 and 1 not in other_steps) or (year_step and not any(other_steps)):
        return "year first"
    if len(steps_by_order) < 2 or np.array_equal(day_numbers["day first"], day_numbers["month first"]):
        return next(iter(steps_by_order), "day first")  # an invalid date is named when it is parsed
    times_of_day = {_split(text)[1] for text in texts[:1000]} - {""}
    has_events = is_log or len(times_of_day) > 2  # these are not a month apart
    even_orders = [name for name, step in steps_by_order.items() if step == 1 or (step and not has_events)]
    other_orders = _readings([text for text in other_dates if is_date(text)]).keys() - {"year first"}
    may_be_months = not is_log and len(times_of_day) < 2
    month_orders = [name for name in steps_by_order if may_be_months and _are_months(day_numbers[name])]
    for remaining_orders in (even_orders, list(other_orders), month_orders):
        if len(remaining_orders) == 1:
            return remaining_orders[0]
    if is_log:
        return min(steps_by_order, key=lambda name: np.ptp(day_numbers[name]))
    example, a, b = next(
        (text, *numbers) for text in texts if len(set(numbers := [*map(int, re.findall(r"\d+", text)[:2])])) > 1
    )
    raise NeedsOption(
        f"{quoted(example)} is ambiguous (day {a} of month {b}, or day {b} of month {a}): "
        'set dates="day first" or "month first" (--dates), or write 2026-12-22'
    )


def _readings(texts: Iterable[str]) -> dict[str, Floats]:
    """Return the days under each order that has only months up to 12, and days up to 31."""
    days = list(dict.fromkeys(_split(text)[0] for text in texts))
    readings = {}
    for order in ORDERS:
        matches = filter(None, (_day_match(day, order) for day in days))
        fields = np.array([[int(match[name]) for name in ("year", "month", "day")] for match in matches])
        if len(fields) and _day_match(days[0], order) and (fields[:, 1:] <= (12, 31)).all() and fields[:, 1:].all():
            year, month, day = fields.T
            months = (np.where(year < 100, 2000 + year, year) - 1970) * 12 + month - 1
            readings[order] = months.astype("datetime64[M]").astype("datetime64[D]").astype(float) + day - 1
    return readings


def _are_months(days: Floats) -> bool:
    dates = np.unique(days).astype("datetime64[D]")
    return len(dates) > 2 and bool((dates == dates.astype("datetime64[M]")).all())


def _even_step(days: Floats) -> float:
    """Return the days between the rows of a daily to quarterly series that has most of its rows; otherwise 0."""
    gaps = np.sort(np.diff(np.unique(days)))
    step = float(gaps[(len(gaps) - 1) // 2]) if len(gaps) else 0.0
    return step if step <= MAX_EVEN_STEP and 2 * step * len(gaps) > gaps.sum() else 0.0


def _day_seconds(day: str, form: str) -> float:
    if (match := _day_match(day, form)) is None:
        if form == "month":
            raise _Invalid("is not a month: write it as 2026-03 or Mar 2026")
        raise _Invalid("does not match the format of the earlier dates: use one format")
    fields = {"year": "1970", "month": "1", "day": "1"} | match.groupdict()
    year = int(fields["year"])
    try:
        date = datetime.date(2000 + year if year < 100 else year, _month_number(fields["month"]), int(fields["day"]))
    except ValueError:
        if form == "month":
            raise _Invalid("is not a month: write it as 2026-03 or Mar 2026") from None
        raise _Invalid("is not a valid date: check the day and month") from None
    return float(_DAY * (date.toordinal() - _EPOCH_ORDINAL))


def _month_number(month: str) -> int:
    if month.isdigit():
        return int(month)
    name = unicodedata.normalize("NFKD", month.lower()).encode("ascii", "ignore").decode()
    numbers = (number for number, prefixes in enumerate(_MONTH_PREFIXES, 1) if name.startswith(tuple(prefixes.split())))
    return next(numbers, 0)


def _minute_seconds(minute: str) -> tuple[float, float]:
    """Return the seconds since midnight of a text such as "9:05 pm +01:00", and its offset from UTC."""
    if (match := _MINUTE.fullmatch(minute)) is None:
        return 0.0, 0.0
    hour = int(match["hour"])
    if match["half"] and hour <= 12:
        hour = hour % 12 + (12 if match["half"] in "Pp" else 0)
    if hour > 24 or int(match["minute"]) > 59:
        raise _Invalid("is not a valid date: check the hour and minute")
    return 3600.0 * hour + 60 * int(match["minute"]), _utc_offset(match["zone"] or "")


def _utc_offset(zone: str) -> float:
    if zone[:1] not in ("+", "-"):
        return 0.0
    digits = zone[1:].replace(":", "").ljust(4, "0")
    return (1 if zone[0] == "+" else -1) * (3600.0 * int(digits[:2]) + 60 * int(digits[2:]))


class _Invalid(Exception):
    """A part of a date is wrong. The caller knows the whole text."""


def local_seconds(
    texts: Sequence[str], order: str | None = None, other_dates: Iterable[str] = ()
) -> tuple[Floats, Floats]:
    """Return dates as seconds since 1970 on their own clock, and its offsets from UTC. Does not import Arrow.

    Examples
    --------
    >>> [part.tolist() for part in local_seconds(["02.01.1970 1:00 pm", "02.01.1970 01:30+01:00"])]
    [[133200.0, 91800.0], [0.0, 3600.0]]
    """
    with suppress(ValueError):
        return _iso_local_seconds(texts)
    days, clocks = _days_and_clocks(texts)
    form = form_of([*texts[:100], *dict(zip(days, texts, strict=True)).values()], order, other_dates=other_dates)

    def parsed(parts: Sequence[str], parse: Callable[[str], Any]) -> Floats:
        codes = {part: code for code, part in enumerate(dict.fromkeys(parts))}
        indices = np.fromiter(map(codes.__getitem__, parts), np.int64, len(parts))
        return _each(codes, parse, lambda part: texts[parts.index(part)])[indices]

    midnights = parsed(days, partial(_day_seconds, form=form))
    clock_seconds, offsets = parsed(clocks, _clock_seconds).T
    return midnights + clock_seconds, offsets


def _days_and_clocks(texts: Sequence[str]) -> tuple[Sequence[str], Sequence[str]]:
    """Split dates before their hours. Most forms need no pattern for that."""
    days: list[str] = []
    clocks: list[str] = []
    for rows in _row_steps(len(texts)):
        some_texts = texts[rows]
        cuts = [colon - 2 if (colon := text.find(":")) > 1 else len(text) * (colon < 0) for text in some_texts]
        days += [text[:cut] for text, cut in zip(some_texts, cuts, strict=True)]
        clocks += [text[cut:] for text, cut in zip(some_texts, cuts, strict=True)]
    if not any(_split(clock.strip())[0] for clock in set(clocks)):
        return days, clocks
    matches = [match for rows in _row_steps(len(texts)) for match in map(_PARTS.fullmatch, texts[rows])]
    days = [match["day"] + (match["year"] or "") if match else text for match, text in zip(matches, texts, strict=True)]
    return days, [match.string[match.start("minute") : match.end("suffix")] if match else "" for match in matches]


def _clock_seconds(clock: str) -> tuple[float, float]:
    _, minute, second = _split(clock.strip())
    minute_seconds, offset = _minute_seconds(minute)
    return minute_seconds + float(second.replace(",", ".") or 0), offset


def _each(parts: Iterable[str], parse: Callable[[str], Any], text_with: Callable[[str], str]) -> Floats:
    """Parse the distinct parts of some dates. A refusal shows the first whole `text_with` an invalid part."""
    values = []
    for part in parts:
        try:
            values.append(parse(part))
        except _Invalid as fault:
            check_decoded([text_with(part)])
            raise InputError(f"{quoted(text_with(part))} {fault}") from None
    return np.array(values, np.float64)


def _row_steps(row_count: int) -> Iterator[slice]:
    """Yield the rows in slices, and show the progress."""
    with Stage("Reading the times", row_count) as stage:
        for start in range(0, row_count, ROWS_PER_STEP):
            yield slice(start, start + ROWS_PER_STEP)
            stage.advance(min(ROWS_PER_STEP, row_count - start))


def _iso_local_seconds(texts: Sequence[str]) -> tuple[Floats, Floats]:
    """Convert ISO 8601, which includes weeks and dates without dashes."""
    times = np.empty(len(texts))
    offsets = np.zeros(len(texts))
    for rows in _row_steps(len(texts)):
        moments = list(map(datetime.datetime.fromisoformat, texts[rows]))
        times[rows] = [_DAY * time.toordinal() + 3600 * time.hour + 60 * time.minute + time.second for time in moments]
        if any(time.tzinfo for time in moments):
            offsets[rows] = [(time.utcoffset() or datetime.timedelta()).total_seconds() for time in moments]
    return times - _DAY * _EPOCH_ORDINAL, offsets


def column_form(
    first_text: str,
    read_all: Callable[[], Iterable[Any]],
    order: str | None,
    *,
    other_dates: Iterable[str] = (),
    is_log: bool = False,
) -> str:
    """Return the `form_of` a column. `read_all` yields its Arrow strings, and is called only if an order is open."""
    if (form := form_of([first_text], order, is_log=True)) not in ORDERS:
        return form
    if len(readings := _readings([first_text])) == 1 and form in readings:
        return form
    texts = [first_text]
    for block in read_all():
        column = block.drop_null()
        texts += column[:: max(len(column) // 10, 1)].to_pylist()  # these show whether the time of day varies
        days = pc.list_element(pc.split_pattern(pc.ascii_ltrim_whitespace(column), " ", max_splits=1), 0)
        texts += days.unique().to_pylist()
    return form_of(texts, order, other_dates=other_dates, is_log=is_log)


def seconds(column: Any, form: str) -> Floats:
    """Return an Arrow column of dates as seconds since 1970, NaN where it is empty; without a zone, they are UTC.

    Examples
    --------
    >>> seconds(pa.array(["1970-01-02 00:00:01.5", "1970-01-01T02:00+01:00"]), "year").tolist()
    [86401.5, 3600.0]
    """
    text = pc.utf8_trim_whitespace(column)
    iso_seconds = _iso_seconds(text) if form == "year" else None
    return _matched_seconds(text, form) if iso_seconds is None else iso_seconds


def _iso_seconds(text: Any) -> Floats | None:
    """Convert ISO 8601 times of one zone by Arrow's cast, which is faster than a pattern. Return None for any others.

    The terms are added in the order of `_matched_seconds`, so that both return the same bits.
    """
    if not len(text) or text.null_count or not (first := _ISO_TIME.fullmatch(text[0].as_py())):
        return None
    zone = first["zone"] or ""
    if zone not in ("", "Z"):
        if not pc.all(pc.ends_with(text, zone)).as_py():
            return None
        text = pc.utf8_slice_codeunits(text, 0, -len(zone))
    # Arrow also accepts an hour without minutes, and its nanoseconds cover only the years from 1678 to 2261.
    earliest, latest = pc.min_max(text).as_py().values()
    if pc.min(pc.binary_length(text)).as_py() < len("2026-12-22T09:00") or earliest < "1678" or latest >= "2262":
        return None
    try:
        local_times = text.cast(pa.timestamp("ns", "UTC" if zone == "Z" else None))
    except pa.ArrowInvalid:
        return None
    minutes, nanoseconds = np.divmod(np.asarray(local_times.cast(pa.int64())), 60 * 10**9)
    return 60.0 * minutes + nanoseconds / 1e9 - _utc_offset(zone.strip())


def _matched_seconds(text: Any, form: str) -> Floats:
    """Convert dates by their parts, as `_split` returns them."""
    text = (text.combine_chunks() if isinstance(text, pa.ChunkedArray) else text).cast(pa.string()).fill_null("")
    day, minute, second, suffix, year = pc.extract_regex(text, f"^(?:{_PARTS.pattern})$").flatten()

    def parsed(parts: Any, parse: Callable[[str], Any]) -> Floats:
        encoded = parts.dictionary_encode()
        values = _each(
            encoded.dictionary.to_pylist(), parse, lambda part: text.filter(pc.equal(parts, part))[0].as_py()
        )
        return values[np.asarray(encoded.indices)]

    is_empty = pc.equal(text, "")
    if pc.all(is_empty).as_py() is not False:
        return np.full(len(text), np.nan)
    days = pc.if_else(is_empty, "-", pc.coalesce(pc.binary_join_element_wise(day, year, ""), text))
    midnights = parsed(days, lambda part: np.nan if part == "-" else _day_seconds(part, form))
    clocks, offsets = parsed(pc.binary_join_element_wise(minute, suffix, "").fill_null(""), _minute_seconds).T
    digits = pc.replace_substring(pc.if_else(pc.equal(second, ""), "0", second).fill_null("0"), ",", ".")
    return midnights + clocks + np.asarray(digits.cast(pa.float64())) - offsets
