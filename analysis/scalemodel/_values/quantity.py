"""Parsing of numbers in any common notation, and of quantities with units."""

import math
import re
from decimal import Decimal
from typing import Any

from .._base import check as _check
from .._base.unit_names import UNITS, Kind, factor
from .._io.encoding import check_decoded
from .._tables.numbers import SIGNS, plain_number
from ..errors import InputError

_NOUNS = {"seconds": "a duration", "bytes": "a size", "share": "a share", "rate": "a rate", "times": "a multiple"}

_EXAMPLES = {
    "seconds": '0.02 or "20 ms"',
    "bytes": '2048 or "2 KiB"',
    "share": '0.7 or "70%"',
    "count": '150_000 or "150k"',
    "rate": '150_000 or "150k/s"',
    "money": '1_200 or "100 / month"',
    "times": '2.2 or "220%"',
}

_MULTIPLIER_PREFIX = re.compile(r"[kmgb](?:n|io|illions?|rps|qps|ops)?\b|thousand", re.IGNORECASE)
"""Units of thousands and more: before them a comma with three digits can be a decimal sign."""

_DURATION_PART = re.compile(r"\d+\s*[a-zµμ]+", re.IGNORECASE)
_COMPOUND_DURATION = re.compile(rf"\s*(?:{_DURATION_PART.pattern}[\s,]*){{2,}}", re.IGNORECASE)
"""A duration such as 1 h 30 min."""

_QUANTITY = re.compile(
    r"\s*(?:[$€£¥]\s*)?([-+−]?(?:[\d.,][\d.,\s_'’]*)?[\d.,](?:e[-+]?\d+)?)\s*([^\d\s](?:.*\S)?)?\s*", re.IGNORECASE
)


def quantity(value: Any, kind: Kind, name: str) -> float:
    """Read a value in base units: seconds, bytes, a share from 0 to 1, or a count.

    Raises
    ------
    InputError, InputTypeError
        If the value is not a finite number, or its unit does not match the kind.

    Examples
    --------
    >>> quantity("20 ms", "seconds", "read_p99"), quantity("99.99%", "share", "availability")
    (0.02, 0.9999)
    """
    if isinstance(value, str):
        return _read(value, kind, name)
    return _check.number(value, name, -math.inf, hint=f", such as {_EXAMPLES[kind]}")


def ambiguous(name: str, value: Any, first: str, second: str) -> str:
    """Return the message for a value with two readings."""
    return f"{name} is ambiguous (got {_check.quoted(value)}): write {first} or {second}"


def _read(text: str, kind: Kind, name: str) -> float:
    """Read a number and its unit. Reject an ambiguous comma or point if the readings differ."""
    if kind == "seconds" and len(text) <= _check.MAX_QUOTED_LENGTH and _COMPOUND_DURATION.fullmatch(text):
        return sum(_read(part, kind, name) for part in _DURATION_PART.findall(text))
    number, unit = split(text)
    possible_values = readings(number)
    scale = factor(unit, kind)
    if not possible_values or scale is None:
        check_decoded([text])
        if kind == "bytes" and (bit_unit_match := re.fullmatch("([KMGTP])bs?", unit)):
            raise InputError(
                ambiguous(name, text, f'"{number} {bit_unit_match[1]}B"', f'"{number} {bit_unit_match[1]}bit"')
            )
        allowed = f"{_NOUNS.get(kind, 'a number')}, such as {_EXAMPLES[kind]}"
        units = f"; the units are {', '.join(UNITS[kind])}" if len(UNITS[kind]) > 1 else ""
        raise InputError(_check.must_be(name, allowed, text) + units)
    is_count = kind in ("count", "rate", "money") and not _MULTIPLIER_PREFIX.match(unit)
    if is_count and re.fullmatch(r"[1-9]\d{0,2}\.\d{3}", number):
        possible_values = (*possible_values, 1000 * possible_values[0])
    if len(possible_values) == 2 and (unit if not is_count else "." in number):
        first, second = (f'"{reading.normalize():f} {unit}"'.replace(' "', '"') for reading in possible_values)
        raise InputError(ambiguous(name, text, first, second))
    result = float(possible_values[0] * Decimal(str(scale)))  # as decimals, 99.99% is 0.9999 to the last digit
    if kind == "times" and scale == 0.01 and number[0] in "+-−":  # +50% means a factor of 1.5
        result += 1
    if abs(result) > _check.MAX_QUANTITY:
        raise InputError(_check.must_be(name, f"less than {_check.MAX_QUANTITY:g}", text))
    return result


def split(text: str) -> tuple[str, str]:
    """Split a quantity into its number and its unit; a currency may stand before the number."""
    match = None if len(text) > _check.MAX_QUOTED_LENGTH else _QUANTITY.fullmatch(text)
    return ("", text) if match is None else (match[1], match[2] or "")


def readings(text: str) -> tuple[Decimal, ...]:
    """Return the numbers that a text may stand for: none if it is not a number, two if a comma is ambiguous.

    A single point is a decimal point, as in the file itself.

    Examples
    --------
    >>> [*map(str, readings("1,000,000") + readings("99,9") + readings("1.234,5") + readings("2.5e3"))]
    ['1000000', '99.9', '1234.5', '2.5E+3']
    >>> [*map(str, readings("1,500"))]
    ['1500', '1.500']
    """
    if re.search(r"[eE][-+]?\d{4}", text):
        return ()
    number = re.sub(r"(?<=\d)_(?=\d)", "", text)  # TOML allows them between any digits
    signs = SIGNS[:1] if number.count(".") == 1 and "," not in number else SIGNS
    return tuple(map(Decimal, dict.fromkeys(filter(None, (plain_number(number, sign) for sign in signs)))))
