"""The unit of a history's values: from the plan, from its cells, from the name of its column, or assumed."""

import re
from typing import Literal, NamedTuple

from ..._base.arrays import Floats
from ..._base.check import quoted
from ..._tables.column_units import ColumnUnit, has_decimals, rate_in_cell, unit_in_name, words_of
from ...errors import InputError
from .series import Series

Subject = Literal["load", "data"]

MIN_PLAIN_BYTES = 1e7
"""Sizes without a unit are taken as bytes only if they reach this value."""

_FREE_SPACE = re.compile(r"\b(?:free|freeable|avail|available|remaining|unused|frei|libre)\b")
_DIVISION = re.compile(r"/[ (]*\d(?:\d{3}|\d*[e^]\d)")
"""A query that converts bytes, as with / 1024 or / 1e9. A smaller divisor counts copies."""


class NeedsKey(InputError):
    """A history can be read only if the plan sets a key, such as "column"."""

    def __init__(self, message: str, key: str = "") -> None:
        super().__init__(message)
        self.key = key


class SeriesUnit(NamedTuple):
    """The unit in which a series is read.

    Attributes
    ----------
    unit : ColumnUnit
    is_assumed : bool
        Whether neither the file nor the plan states it.
    is_converted : bool
        Whether the values are in base units already, because each cell has its own unit.
    """

    unit: ColumnUnit
    is_assumed: bool = False
    is_converted: bool = False


def load_unit(
    series: Series, cell_unit: str, values: Floats, step: float, per: float | None, size: float | None
) -> SeriesUnit:
    """Return the unit of a load. `per` and `size` are the keys `per` and `unit` of the plan.

    Raises
    ------
    InputError
        If the column is not a load, or its name or its values leave the period open.
    """
    stated_unit = rate_in_cell(cell_unit) if cell_unit else None
    if stated_unit is not None and stated_unit.seconds:
        return SeriesUnit(stated_unit._replace(multiple=1.0), is_converted=True)
    unit = unit_in_name(series.unit_name)
    unit = unit._replace(multiple=1.0 if cell_unit or size else unit.multiple, size=size or unit.size)
    if per is not None:
        return SeriesUnit(unit._replace(seconds=per))
    name = quoted(series.names[0])
    if unit.is_other_quantity:
        raise InputError(f"the column {name} is not a load: export requests per second")
    if series.is_sum:
        return SeriesUnit(unit._replace(seconds=step))
    if unit.seconds and not series.may_be_sums:
        return SeriesUnit(unit)
    reason = "the values could be rates or counts"
    if unit.unclear_period:
        reason = f"the period {quoted(unit.unclear_period)} of the column {name} is not understood"
    elif words_of(series.unit_name) in ("requests", "count") and not series.may_be_sums:
        if not has_decimals(values):
            return SeriesUnit(unit._replace(seconds=step), is_assumed=True)
        reason = f"the column {name} is named like a count, but its values have decimals"
    elif not (unit.is_count or series.may_be_sums):
        return SeriesUnit(unit._replace(seconds=1.0), is_assumed=True)
    raise NeedsKey(
        f'{reason}: set workload.history.per = "1 s" for requests per second, or "{step:.0f} s" for requests per row',
        "per",
    )


def data_unit(series: Series, cell_unit: str, values: Floats, size: float | None) -> SeriesUnit:
    """Return the unit of a column of sizes, such as "used (GB)". `size` is the key `unit` of the plan.

    Raises
    ------
    InputError
        If the column is free space or a percentage, or has small values without a unit.
    """
    name = quoted(series.names[0])
    words = words_of(series.unit_name)
    if _FREE_SPACE.search(words) and not re.search(r"\bused\b| - |\bminus\b", words):
        raise InputError(f"the column {name} is free space: export the bytes used on all disks together")
    if re.search(r"\b(?:increase|delta|rate)(?:\(| ?\d)", words):
        raise InputError(f"the column {name} is a change of size: export the bytes used on all disks together")
    if cell_unit:
        return SeriesUnit(ColumnUnit(size=1.0), is_converted=True)
    if size is not None:
        return SeriesUnit(ColumnUnit(size=size))
    if re.search(r"%|percent", words):
        raise InputError(f"the column {name} is a percentage: export the bytes used on all disks together")
    unit = unit_in_name(series.unit_name, of_sizes=True)
    is_divided = _DIVISION.search(words) or "/1024/" in series.unit_name  # which looks like a path
    if is_divided or (unit.size is None and re.search(r"(?:blocks|pages|sectors)\b", words)):
        raise NeedsKey(
            f'the name {name} implies a scale that is not read: set workload.data_history.unit, such as "1 KiB"', "unit"
        )
    if unit.size is not None:
        return SeriesUnit(ColumnUnit(unit.multiple, size=unit.size))
    if values.max() < MIN_PLAIN_BYTES or unit.multiple > 1:
        raise NeedsKey(
            f'the values (at most {values.max():,.0f}) have no unit: set workload.data_history.unit, such as "GB"',
            "unit",
        )
    return SeriesUnit(ColumnUnit(size=1.0), is_assumed=True)


def names_size(name: str) -> bool:
    """Return whether the name of a column is that of a size, and not of a rate.

    Examples
    --------
    >>> names_size("used (GB)"), names_size("pg_database_size_bytes"), names_size("in (MB/s)"), names_size("requests")
    (True, True, False, False)
    """
    words = words_of(name)
    unit = unit_in_name(name, of_sizes=True)
    is_rate = unit.seconds or re.search(r"rate|\bbytes (in|out)\b|\b(sent|received)\b", words)
    return not is_rate and bool(unit.size or re.search(r"\b(size|storage space)\b", words))
