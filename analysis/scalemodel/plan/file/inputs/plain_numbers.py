"""Refuse a number in a Python call that a plan's file would refuse, because it is probably meant in another unit.

A time that is a float is in seconds, because it is what a product such as ``1500 * ms`` gives.
"""

from collections.abc import Iterable, Iterator, Mapping
from numbers import Real
from typing import Any

import numpy as np

from ...._values.amount import MIN_PLAIN_THROUGHPUT, Amount, Bandwidth, YearlyGrowth
from ....capacity.growth import IMPLAUSIBLE_GROWTH
from ....errors import InputError
from ..tables.amounts import Unavailability
from ..tables.values import StrictTable
from .normalise import QUANTILES, amounts_at, as_in_a_file, model_of

SHORT_NUMBERS = (1e-6, 1e6)
"""People choose a unit that keeps a number short: nobody writes 67108864 for gigabytes."""

KEYS_IN_SECONDS = ("polling_interval", "start_delay", "window", "think_time", "timeout")
"""Keys whose usual values are whole seconds. A timeout of `MAX_TIMEOUT` or more is probably in milliseconds."""

MAX_TIMEOUT = 100

CACHE_SIZES = ("objects", "bytes")
"""Advice sets one of these keys together with the yearly `cache.price`, which is a few dollars for a small cache."""


def question_numbers(
    given: Mapping[str, Any], tables: Mapping[str, Any], earlier_tables: Mapping[str, Any] | None = None
) -> None:
    """Refuse the doubtful numbers of a plan's tables that are among a user's arguments, and are new.

    The other numbers come from files, from texts with units, or from data, so their units are known.
    """
    given_numbers = set(_numbers_in(given))
    earlier_values = dict(_values_by_path(earlier_tables or {}))
    for path, value in _values_by_path(tables):
        if path[-2:] == ("cache", "price") and any(".".join((*path[:-1], size)) in given for size in CACHE_SIZES):
            continue
        if path[0] != "alternatives" and not given_numbers.isdisjoint(_numbers_in(value)):
            for number, amount in amounts_at(model_of(tables), path, value):
                is_new = number in given_numbers and number not in _numbers_in(earlier_values.get(path))
                if is_new and (doubt := _doubt(number, amount, ".".join(path))):
                    raise InputError(doubt)


def question_store_numbers(typed_tables: Mapping[str, Any], model: type[StrictTable]) -> None:
    """Refuse the doubtful numbers in the stores of a file, which pass the keys of a cluster on as they were typed."""
    for path, value in _values_by_path(typed_tables):
        if path[0] == "stores" and path[-2:] != ("cache", "price"):  # saved plans have the plain price of advice
            for number, amount in amounts_at(model, path, value):
                if doubt := _doubt(number, amount, ".".join(path)):
                    raise InputError(doubt)


def question_choices(key: str, choices: Iterable[Any], tables: Mapping[str, Any]) -> None:
    """Refuse the choices for a key if all their plain numbers are doubtful. One usual number shows their unit."""
    own_values = dict(_values_by_path(tables))
    doubts: dict[tuple[str, ...], list[str]] = {}
    for choice in choices:
        for path, value in _values_by_path({key.rpartition(".")[2]: choice}, tuple(key.split(".")[:-1])):
            for number, amount in amounts_at(model_of(tables), path, as_in_a_file(value)):
                if number and number not in _numbers_in(own_values.get(path)):
                    doubts.setdefault(path, []).append(_doubt(number, amount, ".".join(path)))
    for path, texts in doubts.items():
        if all(texts) and path[0] != "alternatives":
            raise InputError(texts[0])


def _values_by_path(table: Mapping[str, Any], path: tuple[str, ...] = ()) -> Iterator[tuple[tuple[str, ...], Any]]:
    for key, value in table.items():
        if isinstance(value, Mapping) and set(value) != QUANTILES:
            yield from _values_by_path(value, (*path, str(key)))
        else:
            yield (*path, str(key)), value


def _numbers_in(value: Any) -> Iterator[float]:
    if isinstance(value, Mapping | list | tuple):
        for item in value.values() if isinstance(value, Mapping) else value:
            yield from _numbers_in(item)
    elif isinstance(value, Real) and not isinstance(value, bool | np.timedelta64):
        yield float(value)


def _doubt(number: float, amount: Amount, key: str) -> str:
    """Return what a file says about a number. Return nothing if the number is usual in Python."""
    if amount.kind == "seconds" and isinstance(number, float):
        return ""
    is_usual_growth = isinstance(amount, YearlyGrowth) and number < IMPLAUSIBLE_GROWTH
    name = key.rpartition(".")[2]
    is_usual_wait = name in KEYS_IN_SECONDS and (name != "timeout" or number < MAX_TIMEOUT)
    upper_limit = MIN_PLAIN_THROUGHPUT if isinstance(amount, Bandwidth) else SHORT_NUMBERS[1]
    is_short = SHORT_NUMBERS[0] <= number < upper_limit
    if is_usual_growth or is_usual_wait or not is_short or isinstance(amount, Unavailability):
        return ""
    try:
        amount.typed(number, key)
    except InputError as error:
        return str(error)
    return ""
