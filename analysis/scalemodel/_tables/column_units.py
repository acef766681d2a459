"""The one parser for the units of columns in histories, traces, CPU tables and load tests: in names and in cells."""

import re
import unicodedata
from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import NamedTuple

import numpy as np

from .. import units
from .._base.arrays import Floats
from .._base.check import NeedsOption, quoted
from .._io.encoding import ESCAPE
from ..errors import InputError
from .layout import is_empty, plain
from .numbers import normalised, one_of_each_shape, plain_number, without_groups
from .table import Table
from .time_numbers import are_serial_dates, from_serial_dates, spell_dates, to_epoch_seconds

MONTH = units.years / 12

LATENCY_UNITS = {
    **dict.fromkeys(("ns", "nsec", "nanos", "nanoseconds"), units.ns),
    **dict.fromkeys(("us", "µs", "μs", "usec", "micros", "microseconds"), units.us),
    **dict.fromkeys(("ms", "msec", "millis", "milliseconds"), units.ms),
    **dict.fromkeys(("s", "sec", "secs", "seconds"), 1.0),
}

_PERIOD_NAMES = {
    units.ms: "ms msec millisecond",
    1.0: "s sec second sek sekunde sekunden seconde seg segundo secondo secondi",
    units.minutes: "m min minute minuten minuto minuti minuut",
    units.hours: "h hr hour std stunde stunden heure hora ora ore uur",
    units.days: "d day tag tage jour día dia giorno giorni dag",
    7 * units.days: "w wk week woche wochen semaine semana settimana",
    MONTH: "mo month monat monate mois mes mês mese maand",
    units.years: "y yr year jahr an año ano anno jaar",
}
"""In English, German, French, Spanish, Portuguese, Italian and Dutch."""

_PERIODS = {name: seconds for seconds, names in _PERIOD_NAMES.items() for name in names.split()}
_PERIOD_ADJECTIVES = {"hourly": units.hours, "daily": units.days, "weekly": 7 * units.days, "monthly": MONTH}

CELL_MULTIPLES = {"k": 1e3, "K": 1e3, "M": 1e6, "Mil": 1e6, "B": 1e9, "G": 1e9, "Bil": 1e9, "T": 1e12, "Tri": 1e12}
"""Grafana's abbreviations."""

_NOUN = (
    r"(?:req(?:uest)?s?|ops?|operations?|quer(?:y|ies)|reads?|writes?|gets?|sets?|puts?|selects?|calls?|hits?"
    r"|events?|messages?|msgs?|transactions?|commands?|count|anfragen|requêtes|peticiones)"
)
_SHORT_RATE = r"(?:[rqtwce]|o|io|req)p(?P<period>[smh])"
_AFTER_LETTER = rf"(?=\s?(?:{_NOUN}\b|[rqt]p[sm]\b|/))"
_NAME_MULTIPLES = {
    1e3: rf"(?i:\b(?:thousands?|tausend|tsd|milliers)\b|(?:\bx|×|\bin) ?1[,.]?000s?\b(?![,.]\d)|[(\[]['’]?1?000s?[)\]]"
    rf"|[(\[](?:in )?k[)\]]|\bk{_AFTER_LETTER}|(?:(?<=[rqto]p[sm])|(?<=/s)|(?<=requests)) k$)",
    1e6: rf"(?i:\b(?:millions?|millionen|mio|mn)\b)|[(\[](?:in )?M[)\]]|\bM(?i:{_AFTER_LETTER})",
    1e9: r"(?i:\b(?:billions?|bn|mrd)\b)",
}
_PERIOD = re.compile(
    r"(?P<mark>/|\b(?:per|pro|par|por|je|every|each)\b)\s*(?P<number>\d+(?:\.\d+)?)?[\s-]*(?P<word>[^\W\d]+)"
)
_BARE_PERIOD = re.compile(rf"\b{_NOUN} [(\[]?(?P<word>[^\W\d]+)[)\]]?$")
_WINDOW = re.compile(r"(?<![\w.-])\d+ ?(?:s|sec|m|min|minutes?|h|hours?|d|days?)\b")
_STATISTIC = re.compile(r"peak|max|avg|average|mean|rate")

_SIZE_PREFIXES = {"k": "kilo kibi", "m": "mega mebi", "g": "giga gibi", "t": "tera tebi", "p": "peta pebi"}
_SIZE = re.compile(
    r"(?<![^\W_])(?<!\d )(?:(?P<letter>[kmgtp])(?P<binary>i)?"
    rf"|(?P<prefix>{'|'.join(' '.join(_SIZE_PREFIXES.values()).split())}))?"
    r"(?P<base>bytes?|bits?|b)(?P<rate>ps)?(?:(?<=bytes)(?:in|out))?(?![^\W\d_])(?! count)",
    re.IGNORECASE,
)
_BLOCKS = re.compile(r"(?<![\w.])(\d+) ?(?:([kmg])(?:ib)?|b|bytes?)?[ -](?:blocks|pages|sectors)\b", re.IGNORECASE)
"""Such as the "1K-blocks" of df, whose prefixes are binary."""

_LABELS = re.compile(r'\{[^{}]*\}|\b\w+="[^"]*"|(?<![^\s=:])/[\w.:-]+/\S*|\b(?:GET|POST|PUT|DELETE) /\S*')
"""Label values and paths, which are names of things and never units."""

_OTHER_QUANTITY = re.compile(r"%|(?<!-)\bms\b|\b(?:latency|milliseconds|percent(?:age)?|p99|p95)\b")
_CELL = re.compile(r"(?P<number>[-+]?[\d.,][\d.,'’\s]*(?:[eE][-+]?\d+)?)\s*(?P<unit>.*)")
_CELL_MULTIPLE = re.compile(rf"(?:{'|'.join(CELL_MULTIPLES)})\b(?!/)|[kKM](?=[roqt/])|")


class ColumnUnit(NamedTuple):
    """What a name or a cell says about the unit of a column.

    Attributes
    ----------
    multiple : float
        Such as 1000 for thousands.
    seconds : float, optional
        The period over which each value counts.
    size : float, optional
        The bytes of one unit, if the column counts bytes.
    unclear_period : str
        Words that seem to name a period, but are not understood.
    is_count : bool
        Whether the name says that the values are counts, without saying over which period.
    is_other_quantity : bool
        Whether the column is a latency or a percentage.
    """

    multiple: float = 1.0
    seconds: float | None = None
    size: float | None = None
    unclear_period: str = ""
    is_count: bool = False
    is_other_quantity: bool = False


def split_unit(name: str) -> tuple[str, str]:
    """Return a column's name in lower case, and its unit separately.

    Examples
    --------
    >>> split_unit("Duration (ms)"), split_unit("response_time_us"), split_unit("elapsed")
    (('duration', 'ms'), ('response_time', 'us'), ('elapsed', ''))
    """
    normalised_name = re.sub(r"\W+", "_", ESCAPE.sub("", str(name)).strip().lower()).strip("_")
    base_name, _, unit = normalised_name.rpartition("_")
    if not base_name or unit not in LATENCY_UNITS:
        return normalised_name, ""
    return base_name.removesuffix(f"_{unit}"), unit  # once in the name, and once in a row of units


def split_time_unit(name: str) -> tuple[str, float | None]:
    """Return the `plain` name of a column of times without its unit, and the seconds of that unit.

    Examples
    --------
    >>> split_time_unit("TTL (ms)"), split_time_unit("ttlInMinutes"), split_time_unit("Time (UTC)")
    (('ttl', 0.001), ('ttl', 60.0), ('time', None))
    """
    words = re.findall(r"[^\W_]+", words_of(re.sub("(?<=[a-z])(?=[A-Z])", " ", ESCAPE.sub("", str(name)))))
    unit = (LATENCY_UNITS.get(words[-1]) or _seconds_of(words[-1])) if len(words) > 1 else None
    if unit is None or plain(name) != "".join(words):  # `plain` has removed the brackets
        return plain(name), unit
    return "".join(word for word in words[:-1] if word != "in"), unit


def _spaced(name: str) -> str:
    """Return a name without its labels, and with spaces between its words."""
    normal_name = unicodedata.normalize("NFKC", name)
    return re.sub(r"(?<=[a-z]{2})(?=[A-Z][a-z]|[KMGT]i?B\b)|_", " ", _LABELS.sub(" ", normal_name)).strip()


def words_of(name: str) -> str:
    """Return a name in separate lowercase words, without labels: RequestCount and request_count are the same."""
    return _spaced(name).lower()


def unit_in_name(name: str, *, of_sizes: bool = False) -> ColumnUnit:
    """Return the unit that the name of a column states.

    Unless the column is `of_sizes`, an abbreviation such as "gb" is a size only before a period. It may be a country.

    Examples
    --------
    >>> unit_in_name("Peak RPS (k)")[:2], unit_in_name("Requests per 5 minutes")[:2], unit_in_name("in (MB/s)")[:3]
    ((1000.0, 1.0), (1.0, 300.0), (1.0, 1.0, 1000000.0))
    """
    text = _spaced(name)
    multiple = 1.0
    for factor, pattern in _NAME_MULTIPLES.items():
        text, replacements = re.subn(pattern, " ", text)
        multiple *= factor if replacements else 1.0
    words = " ".join(re.sub(r"[(\[]\s*(?:in)?\s*[)\]]", " ", text.lower()).split())
    size, is_byte_rate = _size_in(text, of_sizes=of_sizes)
    seconds, unclear_period = _period_in(words)
    seconds = seconds or (1.0 if is_byte_rate else None)
    names_count = bool(re.search(r"\bcount\b|\bincrease\(", words)) or (words == "requests" and multiple > 1)
    is_rate_query = bool(re.search(r"\bi?rate\(", words))
    return ColumnUnit(
        multiple=multiple,
        seconds=seconds,
        size=size,
        unclear_period="" if seconds else unclear_period,
        is_count=not seconds and names_count,
        is_other_quantity=not is_rate_query
        and bool(_OTHER_QUANTITY.search(words.replace("ms", "") if seconds == units.ms else words)),
    )


def _size_in(text: str, *, of_sizes: bool) -> tuple[float | None, bool]:
    """Return the bytes of the size that a text names, and whether it is a rate such as Mbps."""
    if of_sizes and (blocks := _BLOCKS.search(text)):
        return int(blocks[1]) * 1024.0 ** " kmg".index((blocks[2] or " ").lower()), False
    for match in sorted(_SIZE.finditer(text), key=lambda match: not (match["letter"] or match["prefix"])):
        base = match["base"]
        prefix = (match["letter"] or match["prefix"] or "").lower()
        is_rate = bool(match["rate"] or re.match(r"\s*(?:/|per\b)", text[match.end() :]))
        if not prefix and base in "bB" and not (match["rate"] or re.match(r"/s\b", text[match.end() :])):
            continue  # a name such as "cluster B"
        if not (of_sizes or is_rate or base.lower().startswith("byte")):
            continue
        is_bits = base.lower().startswith("bit") or (base == "b" and is_rate and not match[0].islower())
        is_bits = is_bits or match[0].endswith("bps")
        power = list(_SIZE_PREFIXES).index(prefix[0]) + 1 if prefix else 0
        radix = 1024.0 if match["binary"] or prefix.endswith("bi") else 1000.0
        return radix**power / (8 if is_bits else 1), bool(match["rate"])
    return None, False


def _seconds_of(word: str, number: str | None = None) -> float | None:
    seconds = _PERIODS.get(word) or (_PERIODS.get(word.removesuffix("s")) if len(word) > 2 else None)
    return None if seconds is None else seconds * (float(number or 1) or 1.0)


def _period_in(words: str) -> tuple[float | None, str]:
    """Return the seconds of the period that a name states, or else the words that seem to state one."""
    if re.search(r"(?<!as )\bi?rate\(", words):
        return _scaled_period(1.0, words)
    if increase := re.search(r"\bincrease(?:\([^\[]*\[| ?)(\d+)([smhdw])\b", words):  # also a rule's increase5m
        return _scaled_period(int(increase[1]) * _PERIODS[increase[2]], words)
    rule = re.match(r"[^:]*:.*\b(increase\w*|(?:delta|count|sum|total)\d\w+)", words)
    unclear_period = rule[1] if rule else ""
    for match in _PERIOD.finditer(words):
        follows_noun = re.search(rf"\b{_NOUN}\s*$", words[: match.start()]) and not re.fullmatch(_NOUN, match["word"])
        seconds = _seconds_of(match["word"], match["number"])
        if seconds and (seconds >= 1 or follows_noun):
            return seconds, ""
        if follows_noun or match["mark"] == "per":
            unclear_period = match[0]
    adjectives = "|".join(_PERIOD_ADJECTIVES)
    short_rate = re.search(rf"\b(?!ops\b){_SHORT_RATE}\b", words)
    if short_rate:
        return _PERIODS[short_rate["period"]], ""
    counted = re.search(rf"\b({adjectives}) (?:total )?{_NOUN}\b(?! rate)|^{_NOUN} \(?({adjectives})\)?$", words)
    if counted:
        return _PERIOD_ADJECTIVES[counted[1] or counted[2]], ""
    if (bare := _BARE_PERIOD.search(words)) and (seconds := _seconds_of(bare["word"])) and seconds >= 1:
        return seconds, ""
    if not unclear_period and re.search(r"\bops\b|\bas rate\(|\brate\d+[smh]\b", words):
        return 1.0, ""
    window = None if _STATISTIC.search(words) else _WINDOW.search(words) or re.search(adjectives, words)
    return None, unclear_period or (window[0] if window else "")


def _scaled_period(seconds: float, query: str) -> tuple[float | None, str]:
    """Apply the factors with which a query changes its period. Others, as for a pair of servers, correct the load."""
    factor = 1.0
    for operator, number, leading_number in re.findall(
        r"([*/])\s*(\d+(?:\.\d+)?(?:e\d+)?)|\b(\d+)\s*\*(?!\s*\d)", query
    ):
        factor *= (float(number or leading_number) or 1.0) ** (-1 if operator == "/" else 1)
    if (period := round(seconds * factor, 9)) in _PERIODS.values() and period >= 1:
        return period, ""
    return (seconds, "") if 0.1 <= factor <= 10 else (None, f"x {factor:g}")


def subject_of(name: str) -> str:
    """Return the words of a name without its period and its multiple.

    Examples
    --------
    >>> subject_of("Requests/min (k)"), subject_of("requests_s"), subject_of("RPS")
    ('requests', 'requests', '')
    """
    text = _spaced(name)
    for pattern in _NAME_MULTIPLES.values():
        text = re.sub(pattern, " ", text)
    words = re.findall(r"[^\W\d]+", re.sub(rf"\b{_SHORT_RATE}\b", " ", _PERIOD.sub(" ", text.lower())))
    return " ".join(word for word in words if not _seconds_of(word))


def rate_in_cell(text: str) -> ColumnUnit | None:
    """Return the unit after the number of a rate or a count, such as "K ops/m"; None if it is neither.

    Examples
    --------
    >>> rate_in_cell("K ops/m")[:2], rate_in_cell("Mil")[:2], rate_in_cell("ms")
    ((1000.0, 60.0), (1000000.0, None), None)
    """
    abbreviation = "" if _SIZE.match(text) and text != "B" else _CELL_MULTIPLE.match(text)[0]  # type: ignore[index]
    multiple = CELL_MULTIPLES.get(abbreviation, 1.0)
    if not (remainder := text[len(abbreviation) :].strip()):
        return ColumnUnit(multiple)
    unit = unit_in_name(remainder)
    if unit.seconds is None or unit.is_other_quantity:
        return None
    return unit._replace(multiple=multiple * unit.multiple)


def size_in_cell(text: str) -> ColumnUnit | None:
    """Return the unit after the number of a size, such as "TB" or "Gi"; None if it is not a size."""
    if re.fullmatch("[KMGTP]bs?", text):  # bits or bytes
        return None
    if text in "bB":
        return ColumnUnit(size=1.0)
    size_name = f"{text}B" if re.fullmatch("(?i)[kmgtp]i?", text) else re.sub("(?<=[bB])s$", "", text)
    size, is_rate = _size_in(size_name, of_sizes=True) if _SIZE.fullmatch(size_name) else (None, False)
    return None if size is None or is_rate else ColumnUnit(size=size)


def parse_cells(table: Table, name: str, texts: Sequence[str], *, of_sizes: bool = False) -> tuple[Floats, str]:
    """Return the cells of a column, and the last unit among them. Cells with a unit are converted to base units.

    Raises
    ------
    InputError
        If a cell is not a number, or has the unit of another quantity.
    """
    examples = one_of_each_shape(texts)
    sign = table.decimal(name, examples)
    if texts and all(example.isascii() and plain_number(example, sign) for example in examples if example):
        is_plain = all(without_groups(example, sign) == example for example in examples)
        numbers = texts if is_plain else without_groups("\0".join(texts), sign).split("\0")
        return np.array([number or "nan" for number in numbers] if "" in examples else numbers, float), ""
    stated_units = [""]

    @cache
    def scale(unit_text: str) -> float:
        unit = size_in_cell(unit_text) if of_sizes else rate_in_cell(unit_text)
        if unit is None:
            expected_form = "a size such as 1.2 TB" if of_sizes else "a rate such as 12.3K req/s"
            raise InputError(f"the column {quoted(name)} is in {quoted(unit_text)}: it must be {expected_form}")
        stated_units.insert(len(stated_units) if unit.seconds or unit.size else 1, unit_text)
        return unit.multiple * (unit.size or 1.0) / (unit.seconds or 1.0)

    @cache
    def value(text: str) -> float:
        if is_empty(text):
            return np.nan
        cell = _CELL.fullmatch(normalised(text).strip())
        factor = scale(cell["unit"]) if cell and cell["unit"] else 1.0
        if (number := plain_number(cell["number"] if cell else text, sign)) is not None:
            return float(number) * factor
        if re.fullmatch(r"(?i)[-+]?inf(?:inity)?", text.strip()):  # as Prometheus writes a division by zero
            return np.nan
        raise InputError(f"{quoted(text)} in the column {quoted(name)} is not a number")

    return np.array([value(text) for text in texts]), stated_units[-1]


def has_decimals(values: Floats) -> bool:
    """Return whether too many values have decimals for them to be counts."""
    finite_values = values[np.isfinite(values)]
    return bool(len(finite_values)) and float(np.mean(np.abs(finite_values - np.round(finite_values)) > 1e-3)) > 0.05


def period_text(seconds: float) -> str:
    """Write a period as it follows "per", and as a plan accepts it.

    Examples
    --------
    >>> period_text(1), period_text(300), period_text(28_800), period_text(31 * 86_400)
    ('second', '5 minutes', '8 hours', 'month')
    """
    if 27 * units.days < seconds < 32 * units.days:
        return "month"
    lengths = {"week": 7 * units.days, "day": units.days, "hour": units.hours, "minute": units.minutes}
    word = next((word for word, length in lengths.items() if seconds % length == 0), "second")
    number = seconds / lengths.get(word, 1.0)
    return word if number == 1 else f"{number:g} {word}s"


def unit_text(unit: ColumnUnit, noun: str = "requests") -> str:
    """Write a unit in full.

    Examples
    --------
    >>> unit_text(ColumnUnit(1e3, 60.0)), unit_text(ColumnUnit(size=2.0**20))
    ('thousands of requests per minute', 'MiB')
    """
    if unit.size is not None:
        names = {1.0: "bytes", 1 / 8: "bits"}
        for power, letter in enumerate("kMGTP", 1):
            names[1000.0**power] = f"{letter}B"
            names[1024.0**power] = f"{letter.upper()}iB"
            names[1000.0**power / 8] = f"{letter}bit"
        noun = names.get(unit.size, f"units of {unit.size:g} bytes")
    multiple_names = {1.0: "", 1e3: "thousands of ", 1e6: "millions of ", 1e9: "billions of "}
    multiple = multiple_names.get(unit.multiple, f"multiples of {unit.multiple:g} ")
    return f"{multiple}{noun}" + (f" per {period_text(unit.seconds)}" if unit.seconds else "")


def time_reader(table: Table, name: str) -> Callable[[Floats], Floats]:
    """Return the function that converts a column of `times`, as `Table.blocks` yields it, to seconds."""
    if table.has_dates(name):
        return np.asarray
    if unit := split_time_unit(name)[1]:
        return partial(np.multiply, unit)
    if spell_dates(examples := table.examples(name)):
        raise InputError(f"{quoted(examples[0])} in column {quoted(name)} is a date: write it as 2026-12-22 09:00:01")
    first_numbers = np.array([number for text in examples[:9] if (number := _first_reading(text))], float)
    is_serial = are_serial_dates(first_numbers, lambda: (block[name] for block in table.blocks(numbers=[name])))
    if is_serial is None:
        raise NeedsOption(
            f"{quoted(examples[0])} in column {quoted(name)} is ambiguous (seconds, or the serial date of "
            f"a spreadsheet): rename the column to '{name} (s)' or '{name} (days)'"
        )
    return from_serial_dates if is_serial else to_epoch_seconds


def _first_reading(text: str) -> str | None:
    return plain_number(text, ",") or plain_number(text, ".") if "," in text else plain_number(text, ".")
