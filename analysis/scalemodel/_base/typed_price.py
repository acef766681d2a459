"""A price that is an ordinary number, but remembers the currency with which it was typed."""

import re
from typing import Any

import numpy as np

from .unit_names import currency_in


class TypedPrice:
    """A yearly price in the tables of a plan. It compares, prints and computes as its number does.

    Attributes
    ----------
    text : str
        The price with its currency, as a file can state it.
    """

    text: str


class _WholePrice(TypedPrice, int):
    pass


class _DecimalPrice(TypedPrice, float):
    pass


def with_currency(number: Any, typed: Any) -> Any:
    """Return the number that a text was read as, and keep the text if it names a currency.

    Examples
    --------
    >>> price = with_currency(1200.0, "€100 / month")
    >>> price, typed_text(price), typed_text(with_currency(1200.0, "100 / month"))
    (1200.0, '€100 / month', '')
    """
    if type(number) not in (int, float) or not isinstance(typed, str) or not currency_in(typed):
        return number
    price = _WholePrice(number) if isinstance(number, int) else _DecimalPrice(number)
    price.text = typed
    return price


def in_currency_of(old_price: Any, number: Any) -> Any:
    """Return a price that replaces another. A plain number is in the currency of the old price."""
    currency = currency_in(typed_text(old_price))
    if currency and isinstance(number, np.number):
        number = number.item()
    digits = re.sub(r"\.\d{3}$", r"\g<0>0", str(number))  # in a text, 234.567 could be 234,567
    return with_currency(number, f"{digits} {currency} / year") if currency else number


def typed_text(price: Any) -> str:
    """Return a price as it was typed. The text is empty for a plain number."""
    if isinstance(price, TypedPrice):
        return price.text
    return price if isinstance(price, str) else ""
