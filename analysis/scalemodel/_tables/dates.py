"""Parses dates and times of day in common formats into seconds since 1970."""

import datetime
import re
from collections.abc import Iterable
from typing import Any

import numpy as np

from .._base.arrays import Floats
from .._base.check import NeedsOption, quoted
from .._base.lazy import pa, pc
from .._io.encoding import check_decoded
from ..errors import InputError

ORDERS = ("day first", "month first")

_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_ZONE = r"Z|UTC|GMT|[+-]\d{2}:?(?:\d{2})?"
_CLOCK = (
    r"(?P<hour>\d{1,2}):(?P<minute>\d{2})(?::(?P<second>\d{2}(?:[.,]\d+)?))?"
    rf"(?:\s?(?P<half>[AaPp])\.?[Mm]\.?)?(?:\s?(?P<zone>{_ZONE}))?"
)
_MONTH_NAME = r"(?P<month>[A-Za-z]{3})[a-z]*"
_FORMAT_PATTERNS = {
    "year": rf"(?P<year>\d{{4}})[-/.](?P<month>\d{{1,2}})[-/.](?P<day>\d{{1,2}})(?:[T ]\s*{_CLOCK})?",
    "dots": rf"(?P<day>\d{{1,2}})\.(?P<month>\d{{1,2}})\.(?P<year>\d{{4}}|\d\d)(?:,?\s+{_CLOCK})?",
    "day first": rf"(?P<day>\d{{1,2}})[-/](?P<month>\d{{1,2}})[-/](?P<year>\d{{4}}|\d\d)(?:,?\s+{_CLOCK})?",
    "month first": rf"(?P<month>\d{{1,2}})[-/](?P<day>\d{{1,2}})[-/](?P<year>\d{{4}}|\d\d)(?:,?\s+{_CLOCK})?",
    "log": rf"(?:[A-Za-z]{{3}},?\s+)?(?P<day>\d{{1,2}})[-/ ]{_MONTH_NAME}[-/ ](?P<year>\d{{4}}|\d\d)(?:[: ]{_CLOCK})?",
    "C": rf"[A-Za-z]{{3}}\s+{_MONTH_NAME}\s+(?P<day>\d{{1,2}})\s+{_CLOCK}\s+(?P<year>\d{{4}})",
    "words": rf"{_MONTH_NAME}\s+(?P<day>\d{{1,2}}),?\s+(?P<year>\d{{4}})(?:,?\s+{_CLOCK})?",
    "clock": _CLOCK,
}
"""The pattern of each date format. In ``dots``, the day always comes first."""

_NUMERIC_DATE = re.compile(r"\s*(\d{1,2})[-/](\d{1,2})[-/](?:\d{4}|\d\d)(?!\d)")
_ISO_TIME = re.compile(rf"\d{{4}}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d{{1,9}})?)?(?P<zone> ?(?:{_ZONE}))?", re.ASCII)


def is_date(text: str) -> bool:
    """Return whether a text is a date or a time of day.

    Examples
    --------
    >>> is_date("2026-12-22T09:00:01.5Z"), is_date("22.12.2026 09:00"), is_date("1.5"), is_date("cart:9")
    (True, True, False, False)
    """
    return any(re.fullmatch(form, text.strip()) for form in _FORMAT_PATTERNS.values())


def has_zone(text: str) -> bool:
    """Return whether a date or a time of day states its time zone.

    Examples
    --------
    >>> has_zone("2026-12-22T09:00:01Z"), has_zone("22/Dec/2026:09:00:01 +0100"), has_zone("2026-12-22 09:00")
    (True, True, False)
    """
    matches = (re.fullmatch(form, text.strip()) for form in _FORMAT_PATTERNS.values())
    return any(match["zone"] for match in matches if match)


def form_of(examples: Iterable[str], order: str | None = None) -> str:
    """Detect the date format from some examples. `order` resolves an ambiguous order of day and month.

    Examples
    --------
    >>> form_of(["03/05/2026", "03/13/2026"]), form_of(["03/05/2026"], "day first")
    ('month first', 'day first')
    """
    texts = [text.strip() for text in examples if text.strip()]
    first = texts[0] if texts else ""
    for name, form in _FORMAT_PATTERNS.items():
        if name in ORDERS or not re.fullmatch(form, first):
            continue
        return name
    pairs = [(int(match[1]), int(match[2])) for text in texts if (match := _NUMERIC_DATE.match(text))]
    if not pairs:
        check_decoded([first])
        raise InputError(
            f"{quoted(first)} is neither a time nor a date: use seconds, or dates such as 2026-12-22 09:00:01.5"
        )
    if any(first_number > 12 for first_number, _ in pairs):
        return "day first"
    if any(second_number > 12 for _, second_number in pairs):
        return "month first"
    if order in ORDERS:
        return str(order)
    if pairs[0][0] == pairs[0][1] and len(set(pairs)) == 1:
        return "day first"  # both readings are the same
    first_number, second_number = pairs[0]
    raise NeedsOption(
        f"{quoted(first)} is ambiguous (day {first_number} of month {second_number}, or day {second_number} of month "
        f"{first_number}): "
        'set dates="day first" or "month first" (--dates), or write 2026-12-22'
    )


def seconds(column: Any, form: str) -> Floats:
    """Return a column of dates as seconds since 1970, NaN where it is empty; without a zone, they are UTC.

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
    if zone:
        if not pc.all(pc.ends_with(text, zone)).as_py():
            return None
        text = pc.utf8_slice_codeunits(text, 0, -len(zone))
    # Arrow also accepts an hour without minutes, and its nanoseconds cover only the years from 1678 to 2261.
    earliest, latest = pc.min_max(text).as_py().values()
    if pc.min(pc.binary_length(text)).as_py() < len("2026-12-22T09:00") or earliest < "1678" or latest >= "2262":
        return None
    try:
        local_times = text.cast(pa.timestamp("ns"))
    except pa.ArrowInvalid:
        return None
    minutes, nanoseconds = np.divmod(np.asarray(local_times.cast(pa.int64())), 60 * 10**9)
    return 60.0 * minutes + nanoseconds / 1e9 - _utc_offset(zone.strip())


def _matched_seconds(text: Any, form: str) -> Floats:
    """Convert dates by the pattern of their format."""
    matches = pc.extract_regex(text, f"^(?:{_FORMAT_PATTERNS[form]})$")
    is_mismatch = pc.and_(pc.is_null(matches), pc.greater(pc.utf8_length(text.fill_null("")), 0))
    if pc.any(is_mismatch).as_py():
        example = text.filter(is_mismatch)[0].as_py()
        check_decoded([example])
        raise InputError(f"{quoted(example)} does not match the format of the earlier dates: use one format")
    parts = dict(zip((field.name for field in matches.type), _unchunked(matches).flatten(), strict=True))

    def group_values(group_name: str, missing: float = 0.0) -> Floats:
        if group_name not in parts:
            return np.full(len(text), missing)
        digits = pc.replace_substring(parts[group_name], ",", ".")
        digits = pc.cast(pc.if_else(pc.equal(digits, ""), None, digits), pa.float64())
        return np.asarray(digits.fill_null(missing).to_numpy(zero_copy_only=False), np.float64)

    year = group_values("year", 1970)
    day = group_values("day", 1)
    year = np.where(year < 100, 2000 + year, year)
    if form in ("log", "C", "words"):
        month_names = pc.utf8_lower(parts["month"]).fill_null("jan")
        index = pc.index_in(month_names, pa.array(_MONTHS))
        if index.null_count:
            raise InputError(
                f"{quoted(month_names.filter(pc.is_null(index))[0].as_py())} is not a month: use Jan, Feb, Mar and so "
                "on"
            )
        month = index.to_numpy(zero_copy_only=False) + 1.0
    else:
        month = group_values("month", 1)
    hour = group_values("hour")
    if "half" in parts:
        meridiem = pc.utf8_lower(parts["half"]).fill_null("")
        is_pm, is_am = (np.asarray(pc.equal(meridiem, letter).to_numpy(zero_copy_only=False), bool) for letter in "pa")
        hour = np.where(is_pm & (hour < 12), hour + 12, np.where(is_am & (hour == 12), 0, hour))
    if ((month < 1) | (month > 12) | (day < 1) | (day > 31) | (hour > 24)).any():
        index = int(np.argmax((month < 1) | (month > 12) | (day < 1) | (day > 31) | (hour > 24)))
        raise InputError(f"{quoted(text[index].as_py())} is not a valid date: check the day, month and hour")
    epoch_seconds = (
        86400 * _days_since_1970(year, month, day) + 3600 * hour + 60 * group_values("minute") + group_values("second")
    )
    epoch_seconds -= _utc_offsets(parts["zone"]) if "zone" in parts else 0
    return np.where(
        np.asarray(pc.equal(text.fill_null(""), "").to_numpy(zero_copy_only=False), bool), np.nan, epoch_seconds
    )


def parse(text: str, form: str) -> tuple[float, float]:
    """Return one date as seconds since 1970 in local time, and its offset from UTC. Does not import Arrow.

    Examples
    --------
    >>> parse("02.01.1970 1:00 pm", "dots"), parse("01:30+01:00", "clock")
    ((133200.0, 0.0), (5400.0, 3600.0))
    """
    match = re.fullmatch(_FORMAT_PATTERNS[form], text.strip())
    if match is None:
        raise InputError(f"{quoted(text)} does not match the format of the earlier dates: use one format")
    parts = {name: part.lower() for name, part in match.groupdict().items() if part}
    year = int(parts.get("year", 1970))
    month = parts.get("month", "1")
    hour = int(parts.get("hour", 0))
    if "half" in parts:
        hour = hour % 12 + (12 if parts["half"] == "p" else 0)
    try:
        month_number = int(month) if month.isdigit() else _MONTHS.index(month) + 1
        day = datetime.date(2000 + year if year < 100 else year, month_number, int(parts.get("day", 1)))
    except ValueError:
        raise InputError(f"{quoted(text)} is not a valid date: check the day and month") from None
    clock_seconds = 3600 * hour + 60 * int(parts.get("minute", 0)) + float(parts.get("second", "0").replace(",", "."))
    return 86400 * (day - datetime.date(1970, 1, 1)).days + clock_seconds, _utc_offset(parts.get("zone", ""))


def _unchunked(column: Any) -> Any:
    return column.combine_chunks() if isinstance(column, pa.ChunkedArray) else column


def _days_since_1970(year: Floats, month: Floats, day: Floats) -> Floats:
    """Return the days since 1970 in the Gregorian calendar."""
    months = (year.astype(np.int64) - 1970) * 12 + month.astype(np.int64) - 1
    return months.astype("datetime64[M]").astype("datetime64[D]").astype(np.int64) + day - 1


def _utc_offsets(zones: Any) -> Floats:
    """Return the seconds by which local times are ahead of UTC."""
    encoded = zones.dictionary_encode()
    offsets = [_utc_offset(zone or "") for zone in encoded.dictionary.to_pylist()]
    codes = encoded.indices.fill_null(len(offsets)).to_numpy(zero_copy_only=False)
    return np.array([*offsets, 0.0])[codes]


def _utc_offset(zone: str) -> float:
    if zone[:1] not in ("+", "-"):
        return 0.0
    digits = zone[1:].replace(":", "").ljust(4, "0")
    return (1 if zone[0] == "+" else -1) * (3600.0 * int(digits[:2]) + 60 * int(digits[2:]))
