"""The CPU time of a node's operations, as the plan key `cluster.cpu`, and helpers that write it as TOML."""

from dataclasses import dataclass
from textwrap import wrap
from typing import Any

from .._base import check as _check
from .._base.mapping import without_none
from .._io.toml import printable, toml_table
from ..display import format_time
from ..errors import InputError
from .load import Estimate

KB = 1000
"""Bytes per kB in `per_kb`."""

REMOVE_CAPACITY_ADVICE = (
    "In the plan, remove cluster.capacity and cluster.operations_per_vcpu, which override cluster.cpu."
)

SET_CORES_ADVICE = "Set cluster.machine or cluster.vcpu, unless the store uses only one core."

MIN_SPREAD = 1.02
"""Ratio of the ends of an interval. A narrower interval is written as one number."""


@dataclass(frozen=True)
class CpuCost:
    """CPU seconds per read and per write, and what each kB of the object adds to them; with 90% intervals.

    A cost that was not measured is None. `write_per_kb` is `per_kb` by default.

    Examples
    --------
    >>> cost = CpuCost(Estimate(9e-6, 10e-6, 11e-6), Estimate(12e-6, 12e-6, 12e-6), Estimate(0, 0, 0))
    >>> print(cost.to_toml())
    [cluster.cpu]
    read = { p5 = "9 us", p50 = "10 us", p95 = "11 us" }
    write = "12 us"
    per_kb = "0 s"
    """

    read: Estimate | None
    write: Estimate | None
    per_kb: Estimate
    write_per_kb: Estimate | None = None

    def __post_init__(self) -> None:
        for key, cost in self.estimates.items():
            for seconds in cost:
                _check.number(seconds, key, hint=" of CPU seconds")

    @property
    def estimates(self) -> dict[str, Estimate]:
        """The known costs, by their key in a plan."""
        costs = {"read": self.read, "write": self.write, "per_kb": self.per_kb, "write_per_kb": self.write_per_kb}
        return without_none(costs)

    def seconds(self, read_fraction: float, object_bytes: float = 0.0) -> float:
        """Return the mean CPU time of an operation. One core completes the inverse of it per second."""
        total = 0.0
        for name, share, fixed_cost, per_kb in (
            ("read", read_fraction, self.read, self.per_kb),
            ("write", 1 - read_fraction, self.write, self.write_per_kb or self.per_kb),
        ):
            if fixed_cost is not None:
                total += share * (fixed_cost.value + per_kb.value * object_bytes / KB)
            elif share:
                raise InputError(f"the CPU time of a {name} was not measured")
        return total

    @property
    def table(self) -> dict[str, Any]:
        """The value of `cluster.cpu`."""
        table: dict[str, Any] = {}
        for key, (low, value, high) in self.estimates.items():
            if low > 0 and high / low >= MIN_SPREAD:
                table[key] = {"p5": format_duration(low), "p50": format_duration(value), "p95": format_duration(high)}
            else:
                table[key] = format_duration(value)
        return table

    def to_toml(self) -> str:
        """Return the table for a plan file."""
        return toml_table("cluster.cpu", self.table)


def format_duration(seconds: float) -> str:
    """Format a duration in ASCII, for a plan file."""
    return format_time(seconds, digits=3).replace("µ", "u")


def toml_comment(*sentences: str) -> str:
    """Write sentences as a TOML comment of 80 columns. A line break in a name cannot end the comment."""
    printable_sentences = (printable(sentence).replace("µs", "us") for sentence in sentences)  # "us" as in the values
    return "\n".join(
        f"# {line}" for sentence in printable_sentences for line in wrap(sentence, 78, break_on_hyphens=False)
    )
