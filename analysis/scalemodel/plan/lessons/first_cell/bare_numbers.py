"""The numbers that need their unit in a first cell, although a function takes them as seconds or as a share."""

from collections.abc import Mapping
from typing import Any

from ...._base import check as _check
from ....units import ms
from ...file.tables.amounts import KEY_AMOUNTS
from ...parameters import bare_number, downtime_without_unit, read_parameter

LATENCY = KEY_AMOUNTS["latency.*.*"]
MAX_BARE_DOWNTIME = 0.1
MAX_MEDIAN_IN_SECONDS = 0.1
"""No replica answers in fewer milliseconds than this, so a smaller p50 shows that the reader types seconds."""


def refuse_bare_numbers(parameters: Mapping[str, Any]) -> None:
    """Refuse a `node_down` that may be a percentage, and a percentile that may be milliseconds.

    Examples
    --------
    >>> refuse_bare_numbers({"p50": 0.8, "p99": 25})
    Traceback (most recent call last):
        ...
    scalemodel.errors.InputError: p99 is 25 without a unit: write "25 ms" or "25 s"
    """
    node_down, p50, p99 = (parameters.get(name) for name in ("node_down", "p50", "p99"))
    if isinstance(node_down, float) and MAX_BARE_DOWNTIME < node_down < _check.LIKELY_UP:
        raise downtime_without_unit(node_down)
    if (bare_number(p50) or 0) >= 1:
        LATENCY.typed(p50, "p50")  # raises the error of a plan's file
    if (bare_number(p99) or 0) >= 1 and p50 is not None and not _is_seconds(p99, p50):
        LATENCY.typed(p99, "p99")


def _is_seconds(p99: Any, p50: Any) -> bool:
    """Return whether the p50 shows that a bare p99 is seconds, as in ``1500 * ms``."""
    median: float = read_parameter("p50", p50, LATENCY)
    if isinstance(p99, float) and median < MAX_MEDIAN_IN_SECONDS:
        return True
    has_unit = bare_number(p50) is None
    return has_unit and float(p99) * ms < median
