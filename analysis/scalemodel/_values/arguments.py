"""The one reader of an amount that is an argument of a Python call, or a parameter of a notebook."""

from typing import Any

import numpy as np

from .._base import check as _check
from ..errors import InputError
from .amount import KEY_PLACEHOLDER, Amount


def read_amount(
    value: Any, amount: Amount, name: str, *, floats_are_seconds: bool = True, takes_bare_percent: bool = False
) -> Any:
    """Return a value in base units. Text is read as in a plan's file, and a number is refused if a file would doubt it.

    Parameters
    ----------
    value : float, str or duration
        What the user passed.
    amount : Amount
        Its kind, its valid range, and the numbers that need no unit.
    name : str
        The name of the value in an error.
    floats_are_seconds : bool
        Whether any float is a time in seconds, as the limit ``1500 * ms`` is. A measured 65.3 is not.
    takes_bare_percent : bool
        Whether the number 99.9 is 99.9%, as in a file. `Plan.of` refuses it, because shares in Python end at 1.

    Examples
    --------
    >>> from scalemodel._values.targets import AVAILABILITY, SHORT_TIME
    >>> read_amount("1,5 ms", SHORT_TIME, "read_p99"), read_amount("99.9", AVAILABILITY, "availability")
    (0.0015, 0.999)
    >>> read_amount(20, SHORT_TIME, "read_p99")
    Traceback (most recent call last):
        ...
    scalemodel.errors.InputError: read_p99 is 20 without a unit: write "20 ms" or "20 s"
    """
    is_text = isinstance(value, str)
    is_time = amount.kind == "seconds"
    if is_time and not is_text and (seconds := _check.in_seconds(value)) is not value:
        value = seconds
    elif not (is_time and floats_are_seconds and isinstance(value, float | np.floating)):
        as_in_a_file = amount.typed(value, name)
        value = as_in_a_file if is_text or takes_bare_percent else value
    try:
        return amount.read(value)
    except InputError as error:
        raise InputError(str(error).replace(KEY_PLACEHOLDER, name)) from None
