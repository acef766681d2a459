"""The percentiles and amounts of the targets that a plan and `compare_replicas` share."""

from .amount import Amount

PERCENTILES = frozendict(p50=0.5, p90=0.9, p95=0.95, p99=0.99, p999=0.999)
"""The percentiles of reads and writes that can have a target, in ascending order."""

SHORT_TIME = Amount("seconds", plain=(0, 1), units=("ms", "s"))
"""A latency limit or a round trip. From 1 on, a number without a unit may be milliseconds."""

REPLICA_LATENCY = Amount("seconds", plain=(0, 0.1), units=("ms", "s"))

AVAILABILITY = Amount("share", whole=True)

STALE_READS = Amount("share", whole=True, plain=(0, 1))
"""A 1 without a unit may be 1% or 100%."""
