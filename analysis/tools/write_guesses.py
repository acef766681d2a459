"""Write the library's table of guesses into reference/verdicts.md."""

from collections.abc import Iterable

from generated import DOCS, with_parts

from scalemodel._base.server_memory import KEY_OVERHEAD
from scalemodel.plan.cluster_model.guesses import (
    CONTENTION_RANGE,
    DOWNTIME_IMPROVEMENT,
    DOWNTIME_UNCERTAINTY,
    FAILOVER_RANGE,
    GUESSES,
    KEY_OVERHEAD_RANGE,
    LATENCY_UNCERTAINTY,
    LONG_ROUND_TRIP_MS,
    MANY_GROUPS,
    MIN_READ_FRACTION,
    OBJECT_SIZE_RANGE,
    PAGE_CACHE_UNCERTAINTY,
    PLACEMENT_CONFIDENCE,
    SKEWED_ALPHA,
    TYPICAL_HIT_RATIO,
    USUAL_DAILY_PEAK,
    USUAL_ZONES,
)
from scalemodel.stores.resources import CPU_UNCERTAINTY, PAGE_CACHE_SHARE, SQL_CPU_UNCERTAINTY

PAGE = DOCS / "reference" / "verdicts.md"

COMMON_GUESSES = ("cpu", "peak", "read_fraction", "popularity", "latency", "object_size")
"""The rows that the page shows without unfolding."""

DEFAULTS_AND_RANGES = {
    "cpu": (
        "that of the store",
        f"÷{CPU_UNCERTAINTY:g} to ×{CPU_UNCERTAINTY:g}, or ×{SQL_CPU_UNCERTAINTY:g} for PostgreSQL, MySQL and "
        "Aurora; see below once it is observed",
    ),
    "lower_bound": (
        "with `cluster.capacity_is_lower_bound`, the highest load that a node has served",
        "any higher capacity",
    ),
    "hit_ratio": (
        "Che's approximation. Once it is observed: an empirical rule for other cache sizes",
        f"{TYPICAL_HIT_RATIO:.0%} in a cluster that was observed with a cache. Once it is observed: the error "
        "range of that rule",
    ),
    "volume": (
        "what a volume includes without surcharge",
        "up to the most that the machine allows; down to the observation, if that exceeds the default",
    ),
    "page_cache": (
        f"the misses of a page cache with {PAGE_CACHE_SHARE:.0%} of the memory, capped by an observation",
        f"a page cache that is {PAGE_CACHE_UNCERTAINTY:.0%} smaller, or as much larger with skewed keys; "
        "up to a fully busy disk at the observed load",
    ),
    "data": (
        "no disk operations, if the size of the data is unstated and the IOPS of a node are known",
        "up to a miss of the page cache for every request, as far as the disk could have served an observed load",
    ),
    "popularity": ("uniform", f"up to a Zipf exponent of {SKEWED_ALPHA:g}"),
    "latency": (
        "that of the store. The latency of writes is assumed until it is stated or observed at the plan's write level",
        f"÷{LATENCY_UNCERTAINTY:g} to ×{LATENCY_UNCERTAINTY:g}",
    ),
    "tail": (
        "extrapolated beyond the last stated or observed percentile",
        f"÷{LATENCY_UNCERTAINTY:g} to ×{LATENCY_UNCERTAINTY:g}, or as steep as the last two percentiles",
    ),
    "contention": (
        "0.5, or 0.1 for Redis and memcached",
        f"{CONTENTION_RANGE[0]:g} to {CONTENTION_RANGE[1]:g}, if the latency is observed or stated",
    ),
    "routing": ("round robin, by one load balancer in each region", "down to random routing"),
    "downtime": (
        "0.5% of the time for a node",
        f"÷{DOWNTIME_IMPROVEMENT:g} (zones ÷{DOWNTIME_UNCERTAINTY:g}) to ×{DOWNTIME_UNCERTAINTY:g}",
    ),
    "failovers": ("24 per year", f"{FAILOVER_RANGE[0]} to {FAILOVER_RANGE[1]}"),
    "object_size": (
        "1 kB",
        f"{OBJECT_SIZE_RANGE[0]} B to {OBJECT_SIZE_RANGE[1] // 1000} kB where it sets the load or the data; else "
        "1 kB for the resources that are not checked without it",
    ),
    "key_length": (f"{KEY_OVERHEAD} B, in Redis and memcached", "{} B to {} B".format(*KEY_OVERHEAD_RANGE)),
    "clients": ("3 attempts without a retry budget; in a system, 1", "1 to 3 attempts"),
    "zones": ("the fewest that the infrastructure code allows", f"up to {USUAL_ZONES}"),
    "burst": ("1, in a history with averages of a day or more", f"up to {USUAL_DAILY_PEAK}"),
    "regions": ("equal shares", "down to all clients in the first region, as with a standby region"),
    "placement": (
        "the median placement of the hot keys, unless the CPU was observed on these nodes",
        f"up to the worst of {PLACEMENT_CONFIDENCE:.0%} of the placements",
    ),
    "samples": (
        "the observation at the highest rates, although other samples under load are higher",
        "up to what those samples reached on two days, or throughout the last day",
    ),
    "round_trips": (
        "0 in a system, between regions that are not known cloud regions",
        f"up to {LONG_ROUND_TRIP_MS} ms",
    ),
    "peak": ("1", f"up to {USUAL_DAILY_PEAK}, or to the observed rate if that is higher"),
    "read_fraction": ("100%", f"down to {MIN_READ_FRACTION:.0%}"),
    "groups": ("1, in a cluster of Kafka, MSK or Redpanda", f"up to {MANY_GROUPS}"),
    "endpoint": ("the readers, in Aurora", "the writer"),
    "copies": ("all, unless a stated or observed size shows it", "down to one"),
    "price": ("0, for a component of a system that has no price", "any price, if the plan has `targets.cost`"),
}


def written() -> str:
    """Return the page with its tables up to date."""
    others = _guesses_table(name for name in GUESSES if name not in COMMON_GUESSES)
    folded = f"<details><summary>The other assumed defaults</summary>\n\n{others}\n</details>\n"
    return with_parts(PAGE, lambda _: f"{_guesses_table(COMMON_GUESSES)}\n{folded}")


def _guesses_table(names: Iterable[str]) -> str:
    lines = ["| name | default | range | key |", "|---|---|---|---|"]
    for name in names:
        default, ends = DEFAULTS_AND_RANGES[name]
        lines.append(f"| `{name}` | {default} | {ends} | `{GUESSES[name].key}` |")
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
