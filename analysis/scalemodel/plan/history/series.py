"""A series of an export, as every reader returns it."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Floats


class Samples(NamedTuple):
    """Times in seconds since 1970 on the file's clock, that clock's offsets from UTC, and values; NaN is missing."""

    times: Floats
    offsets: Floats
    values: Floats
    unit: str = ""
    """The unit that the cells of a table carry, such as "K req/s" or "K". It is already applied to the values."""


NO_SAMPLES = Samples(np.empty(0), np.empty(0), np.empty(0))


@dataclass(frozen=True)
class Series:
    """One series of an export, which is parsed only if it is chosen.

    Attributes
    ----------
    names : tuple of str
        The names by which `column` can choose it. The first one is shown.
    read : function
    unit_name : str
        The text that may state its unit: the name of its column or metric, and the unit field of a response.
    may_be_sums : bool
        Whether the export leaves open if its values are rates or sums over a step.
    is_sum : bool
        Whether the export says that its values are sums over a step.
    server_warning : str
        What the server said about the response being incomplete.
    """

    names: tuple[str, ...]
    read: Callable[[], Samples]
    unit_name: str
    may_be_sums: bool = False
    is_sum: bool = False
    server_warning: str = ""
