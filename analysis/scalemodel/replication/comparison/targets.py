"""The targets of a comparison, under the keys of a plan, and which of them a design misses."""

import math
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..._base import check as _check
from ..._values.amount import Amount
from ..._values.arguments import read_amount
from ..._values.failure_words import failure_words
from ..._values.targets import AVAILABILITY, PERCENTILES, SHORT_TIME, STALE_READS
from ...errors import InputError, InputTypeError
from ...units import minutes, ms, years

LATENCY_KEYS = tuple(f"{side}_{name}" for side in ("read", "write") for name in PERCENTILES)
AMOUNTS: Mapping[str, Amount] = frozendict(
    dict.fromkeys(LATENCY_KEYS, SHORT_TIME), availability=AVAILABILITY, stale_reads=STALE_READS, stale_after=SHORT_TIME
)
KEYS = (*AMOUNTS, "tolerate")
KEYS_OF_PLANS = ("utilisation", "disk", "cost", "recovery", "confidence", "lead_time")

USUAL_STALE_AFTER = 0.010
MAX_TOLERATED = 4
"""The most failures at once. Every combination of their regions is evaluated."""

TOLERANCE = 1e-9
"""A figure that equals its limit except for rounding meets it."""

type Row = Mapping[str, Any]
"""A design and its figures, by column."""

type Lost = tuple[str, ...]
"""Failures at the same time, such as ``("zone", "node")``."""


class LatencyTarget(NamedTuple):
    """A limit in seconds on a percentile of reads or writes."""

    side: str
    percentile: float
    limit: float


def failure_text(lost: Lost) -> str:
    """Name some failures.

    Examples
    --------
    >>> failure_text(("zone",)), failure_text(("zone", "node", "node"))
    ('zone', 'zone and 2 nodes')
    """
    return " and ".join(level if count == 1 else f"{count} {level}s" for level, count in Counter(lost).items())


def latency_column(side: str, percentile: float, lost: Lost = ()) -> str:
    """Name the column of a percentile.

    Examples
    --------
    >>> latency_column("read", 0.999), latency_column("write", 0.99, ("node", "node"))
    ('read_p99.9_ms', 'write_p99_2_nodes_down_ms')
    """
    situation = f"_{failure_text(lost).replace(' ', '_')}_down" if lost else ""
    return f"{side}_p{100 * percentile:g}{situation}_ms"


@dataclass(frozen=True)
class DesignTargets:
    """What a design must meet. Without `stale_reads`, its quorums must overlap."""

    latencies: Mapping[str, LatencyTarget]
    availability: float | None
    stale_reads: float | None
    stale_after: float
    tolerate: Lost

    @property
    def are_stated(self) -> bool:
        """Whether the user set any target."""
        return bool(self.latencies or self.tolerate) or self.availability is not None or self.stale_reads is not None

    @property
    def allowed_minutes(self) -> float:
        """The downtime per year that the availability allows."""
        return math.inf if self.availability is None else (1 - self.availability) * years / minutes

    def worst_latency(self, row: Row, key: str) -> tuple[float, Lost]:
        """Return the seconds that a latency target is compared with, and the failure in which they occur."""
        side, percentile, limit = self.latencies[key]
        healthy = row[latency_column(side, percentile)] * ms
        degraded = row[latency_column(side, percentile, self.tolerate)] * ms
        return (degraded, self.tolerate) if healthy <= limit and degraded > healthy else (healthy, ())

    def misses(self, row: Row) -> list[str]:
        """Return the keys of the targets that a design misses."""
        margin = 1 + TOLERANCE
        is_missed = {
            key: self.worst_latency(row, key)[0] > target.limit * margin for key, target in self.latencies.items()
        }
        is_missed["availability"] = row["downtime_min"] > self.allowed_minutes * margin
        is_missed["tolerate"] = any(
            math.isnan(row[latency_column(side, 0.5, self.tolerate)]) for side in ("read", "write")
        )
        is_missed["stale_reads"] = not row["strict"] and (
            not self.stale_reads or row["stale_share"] > self.stale_reads * margin
        )
        return [key for key, value in is_missed.items() if value]

    def miss_factor(self, row: Row, key: str) -> float:
        """Return a design's figure as a multiple of a limit that it misses; infinite if there is no such number."""
        if key == "tolerate":
            return math.inf
        if key == "availability":
            figure, limit = row["downtime_min"], self.allowed_minutes
        elif key == "stale_reads":
            figure, limit = row["stale_share"], self.stale_reads or 0.0
        else:
            figure, limit = self.worst_latency(row, key)[0], self.latencies[key].limit
        return float(figure / limit) if limit else math.inf


def read_targets(targets: Any) -> DesignTargets:
    """Check a mapping with the keys of a plan's ``[targets]``."""
    targets = {} if targets is None else _check.labelled(targets)
    if not isinstance(targets, Mapping):
        raise InputTypeError(_check.must_be("targets", 'a mapping such as {"write_p99": "20 ms"}', targets))
    stated = {str(key).replace("p99.9", "p999"): value for key, value in targets.items() if value is not None}
    for key in stated:
        if key in KEYS_OF_PLANS:
            raise InputError(f"the target {key!r} needs a load and machines: leave it out, or use a plan's compare")
        if key in PERCENTILES:
            raise InputError(f"the target {key!r} must name its requests: set 'read_{key}', 'write_{key}' or both")
        _check.known(key, KEYS, f"target {key!r}")
    amounts = {key: read_amount(stated[key], AMOUNTS[key], f"the target {key}") for key in AMOUNTS if key in stated}
    latencies = {}
    for key in filter(stated.__contains__, LATENCY_KEYS):
        side, name = key.split("_")
        latencies[key] = LatencyTarget(side, PERCENTILES[name], amounts[key])
    availability = amounts.get("availability")
    if availability is not None and availability < 0.5:
        allowed = 'the share of the time that requests are served, such as "99.99%"'
        raise InputError(_check.must_be("the target availability", allowed, stated["availability"]))
    lost = failure_words(stated.get("tolerate", ()), "tolerate")
    if len(lost) > MAX_TOLERATED:
        raise InputError(f"tolerate must have at most {MAX_TOLERATED} failures (got {len(lost)})")
    return DesignTargets(
        latencies=latencies,
        availability=availability,
        stale_reads=amounts.get("stale_reads"),
        stale_after=amounts.get("stale_after", USUAL_STALE_AFTER),
        tolerate=tuple(sorted(lost, key=("region", "zone", "node").index)),
    )
