"""Amounts with units and valid ranges.

In Python, numbers are in SI units. For a number typed without a unit, in a file or on the command line,
`Amount.typed` picks the only plausible unit or rejects the number as ambiguous.
"""

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

lazy from pydantic import BeforeValidator, GetCoreSchemaHandler
lazy from pydantic_core import CoreSchema

from .._base import check as _check
from .._base.unit_names import Kind, factor
from ..errors import BAD_INPUT, InputError, InputTypeError
from ..units import years
from .quantity import ambiguous, quantity, split

MAX_LOAD_MULTIPLE = 1000
"""Limit of a peak or an event, as a multiple of the mean load."""

MIN_PLAIN_THROUGHPUT = 1e5
"""Bytes per second below which a number without a unit is probably meant in another unit."""

KEY_PLACEHOLDER = "\ue000"
"""Placeholder in a message for the path of a value in the file: a private-use character."""


@dataclass(frozen=True)
class Amount:
    """A number with a unit, and the rule for reading one that has no unit.

    Attributes
    ----------
    kind : str
        The kind of quantity; see `quantity`.
    low, above : float, bool
        The lower bound, and whether it is exclusive.
    whole : bool
        Whether it is a share of a whole, and so 1 at most.
    plain : tuple of float
        The half-open range in which a number without a unit is taken to be in the base unit.
    units : tuple of str
        The units that a number outside that range may be meant in.
    """

    kind: Kind
    low: float = 0.0
    above: bool = False
    whole: bool = False
    plain: tuple[float, float] = (-math.inf, math.inf)
    units: tuple[str, ...] = ()

    def read(self, value: Any) -> Any:
        """Return a value in base units."""
        number = self._number(value)
        if number < self.low or (self.above and number <= self.low) or (self.whole and number > 1):
            minimum = f"greater than {self.low:g}" if self.above else f"{self.low:g} or more"
            allowed = "between 0% and 100%" if self.whole else minimum
            question = f'; did you mean "{number:g}%"?' if self.whole and 1 < number <= 100 else ""
            raise InputError(_check.must_be(KEY_PLACEHOLDER, allowed, value) + question)
        if 0 < number < 1 / _check.MAX_QUANTITY and not self.whole:  # a division by it would overflow
            raise InputError(_check.must_be(KEY_PLACEHOLDER, f"at least {1 / _check.MAX_QUANTITY:g}", value))
        return number

    def _quantity(self, value: Any, name: str) -> float:
        return quantity(value, self.kind, name)

    def _number(self, value: Any) -> float:
        try:
            return self._quantity(value, KEY_PLACEHOLDER)
        except InputTypeError as error:  # pydantic adds the key's path only to a ValueError
            raise InputError(str(error)) from None

    def typed(self, value: Any, name: str) -> Any:
        """Return what was typed as a value for `read`, which also refuses what makes no sense.

        Raises
        ------
        InputError
            If no unit was written, and two may be meant.

        Examples
        --------
        >>> Amount("share", whole=True).typed(99.9, "targets.availability")
        0.999
        >>> Amount("seconds", plain=(0, 1), units=("ms", "s")).typed("20", "targets.read_p99")
        Traceback (most recent call last):
            ...
        scalemodel.errors.InputError: targets.read_p99 is 20 without a unit: write "20 ms" or "20 s"
        """
        try:
            number = self._quantity(value, name)
        except BAD_INPUT:
            return value
        if isinstance(value, str) and (unit := split(value)[1]):
            if unit == "m" and self.units[:1] in (("ms",), ("months",)):
                text = split(value)[0]
                raise InputError(ambiguous(name, value, f'"{text} {self.units[0]}"', f'"{text} min"'))
            return number
        if self.whole and 1 < number <= 100:
            return float(as_decimal(number) / 100)
        is_too_large = self.whole and number > 100  # even as a percentage, so no unit would help
        if not number or is_too_large or self.plain[0] <= number < self.plain[1]:
            return number if isinstance(value, str) else value
        raise InputError(f"{name} is {as_decimal(number):f} without a unit: write {self._unit_suggestions(number)}")

    def _unit_suggestions(self, number: float) -> str:
        """Return both ways in which a number without a unit can be meant."""
        digits = as_decimal(number)
        if self.kind == "share":
            return f'"{digits:f}%" or "{100 * digits:f}%"'
        return " or ".join(f'"{digits:f} {unit}"' for unit in self.units)

    def __get_pydantic_core_schema__(self, source: Any, handler: GetCoreSchemaHandler) -> CoreSchema:
        """Let pydantic read the value."""
        reader = BeforeValidator(self.read, json_schema_input_type=float | str)
        return reader.__get_pydantic_core_schema__(source, handler)


def as_decimal(number: float | Decimal) -> Decimal:
    """Return a number with the digits that were typed."""
    return Decimal(repr(float(number))).normalize()


class BytePrice(Amount):
    """The price of a byte, which price lists give for a GB, or for one a month.

    Examples
    --------
    >>> price = BytePrice("money")
    >>> [f"{price.read(value):.3g}" for value in ("$0.02 per GB", "0.25 / GB-month", 2e-11)]
    ['2e-11', '2.5e-10', '2e-11']
    """

    def _number(self, value: Any) -> float:
        text = " ".join(value.split()) if isinstance(value, str) else ""
        match = _PRICE_PER_SIZE.fullmatch(text) if len(text) <= 2 * _check.MAX_QUOTED_LENGTH else None
        size = factor(match["size"], "bytes") if match else None
        if match is None or size is None:
            return super()._number(value)
        return float(as_decimal(super()._number(match["money"])) / as_decimal(size))

    def typed(self, value: Any, name: str) -> Any:
        """Return the typed value. Reject a price that is too high to be per byte."""
        try:
            number = self._number(value)
        except InputError:
            return value
        if number >= 1e-6:
            raise InputError(f'{name} is {as_decimal(number):f} without a unit: write "{as_decimal(number):f} / GB"')
        return value


_PRICE_PER_SIZE = re.compile(r"(?P<money>.+?)\s*(?:/|\bper\b|\ba\b)\s*(?P<size>\w+?)(?:\s*[-/ ]\s*month)?")


class Multiple(Amount):
    """A multiple of the mean load."""

    def read(self, value: Any) -> float:
        """Return a value as a factor."""
        number = math.nan if isinstance(value, Mapping) else self._number(value)
        if not 0 < number <= MAX_LOAD_MULTIPLE:
            raise InputError(_check.must_be(KEY_PLACEHOLDER, "a multiple of the mean load, such as 2.2", value))
        return number

    def typed(self, value: Any, name: str) -> Any:
        """Return what was typed; a value that cannot be a multiple is left to `read`."""
        return value if isinstance(value, int | float) and value > MAX_LOAD_MULTIPLE else super().typed(value, name)


class Bandwidth(Amount):
    """Bytes per second: "200 MB/s", "10 Gbit/s" or "12 GB per minute". The period can be left out."""

    def _quantity(self, value: Any, name: str) -> float:
        size, seconds = _split_period(value)
        return super()._quantity(size, name) / (seconds or 1.0)


class YearlyGrowth(Amount):
    """A growth per year. That of another period is compounded.

    Examples
    --------
    >>> [round(YearlyGrowth("share").read(value), 3) for value in ("4%", "4% per year", "4% per month")]
    [0.04, 0.04, 0.601]
    """

    def _quantity(self, value: Any, name: str) -> float:
        share, seconds = _split_period(value)
        if seconds is None or seconds == years:
            return super()._quantity(value, name)
        growth = super()._quantity(share, name)
        if not split(share)[1] or growth <= -1 or math.log1p(growth) * years / seconds > math.log(MAX_LOAD_MULTIPLE):
            allowed = f'a percentage such as "4% per month", and less than {MAX_LOAD_MULTIPLE:,}-fold per year'
            raise InputError(_check.must_be(name, allowed, value))
        return round((1 + growth) ** (years / seconds) - 1, 12)  # the last bits of pow depend on the processor


def _split_period(value: Any) -> tuple[Any, float | None]:
    """Return the amount of a text such as "2 TB per day" and the seconds of its period, or else the value and None."""
    is_text = isinstance(value, str) and len(value) <= _check.MAX_QUOTED_LENGTH
    match = _PER_PERIOD.fullmatch(value.strip()) if is_text else None
    if match is None or match["period"] == "m":
        return value, None
    seconds = years / 4 if match["period"].lower() == "quarter" else factor(match["period"], "seconds")
    return (value, None) if seconds is None else (match["size"], seconds)


class Throughput(Amount):
    """Bytes over any period, as bytes per second.

    Examples
    --------
    >>> [Throughput("bytes").read(value) for value in ("30 MB/s", "240 Mbps", "864 GB per day")]
    [30000000.0, 30000000.0, 10000000.0]
    """

    def _quantity(self, value: Any, name: str) -> float:
        if not isinstance(value, str) or len(value) > _check.MAX_QUOTED_LENGTH:
            return super()._quantity(value, name)
        unit = split(value)[1]
        if not unit or (unit.endswith("ps") and factor(unit, "bytes")):
            return super()._quantity(value, name)
        size, seconds = _split_period(value)
        if seconds is None:
            raise InputError(_check.must_be(name, 'a size per time, such as "30 MB/s" or "2 TB per day"', value))
        return super()._quantity(size, name) / seconds

    def typed(self, value: Any, name: str) -> Any:
        """Return the typed value. Reject a number without a unit that is too small for bytes per second."""
        if isinstance(value, int | float) and not isinstance(value, bool) and 0 < value < MIN_PLAIN_THROUGHPUT:
            number = f"{as_decimal(value):f}"
            raise InputError(f'{name} is {number} without a unit: write "{number} MB/s" or "{number} GB per day"')
        return super().typed(value, name)


_PER_PERIOD = re.compile(r"(?P<size>.*?\S)\s*(?:/|\s(?:per|an?|each|every)\s)\s*(?P<period>[a-z]+)", re.IGNORECASE)


class WholeNumber(Amount):
    """A count."""

    minimum = 1

    def read(self, value: Any) -> int:
        """Return a value as a whole number."""
        return _check.whole(value if isinstance(value, int) else self._number(value), KEY_PLACEHOLDER, self.minimum)


class WholeNumberOrZero(WholeNumber):
    """A count that can be 0."""

    minimum = 0
