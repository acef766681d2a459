"""What the tests need to know about each notebook that takes a plan."""

from typing import Any, NamedTuple


class Row(NamedTuple):
    """`typed` has numbers for the first cell that change the example plan. No output may then follow its other keys.

    `ignored` has changes of the example's load and targets that must not matter with these numbers.
    """

    typed: dict[str, Any] | None = None
    ignored: dict[str, Any] | None = None


OTHER_TARGETS = {"targets.utilisation": "20%", "targets.read_p99": "3 ms", "targets.availability": "99.9999%"}
OTHER_LOAD = {"workload.rate": 400_000, "workload.read_fraction": "50%"} | OTHER_TARGETS
LOWER_LOAD = OTHER_LOAD | {"workload.rate": 10_000}
"""For a lesson on speculative reads, which an overloaded example cannot send."""

ROWS = {
    # Load balance
    "01": Row({"nodes": 40}, OTHER_LOAD),
    # Tail latency
    "04": Row({"p50": "3 ms", "p99": "40 ms"}, LOWER_LOAD),
    # Quorum latency
    "05": Row({"p50": "3 ms", "p99": "40 ms"}, OTHER_LOAD | {"targets.stale_after": "1 s"}),
    # Cache size
    "08": Row({"log": [number**2 % 97 for number in range(500)]}, OTHER_LOAD | {"workload.objects": 10**9}),
    # Availability
    "10": Row({"nodes": 10, "zones": 4, "node_down": "0.2%"}, OTHER_LOAD),
    # Replication factor
    "18": Row({"nodes": 9, "zones": 3, "node_down": "0.2%"}, OTHER_LOAD),
}
