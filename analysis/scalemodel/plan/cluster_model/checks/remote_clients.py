"""The latency targets that clients miss in other regions than the one from which the targets are judged."""

from collections.abc import Iterator
from typing import NamedTuple

from ...values.text import listed
from .highest_rates import meets
from .measurements import MeasuredCluster
from .targets import MEASURES


class RemoteMiss(NamedTuple):
    """The worst value of a latency target, such as "read_p99", for the clients of a region."""

    target: str
    region: str
    seconds: float


def remote_misses(cluster: MeasuredCluster) -> Iterator[RemoteMiss]:
    """Yield the regions whose clients miss a latency target that the plan meets."""
    targets = cluster.stated_targets
    regions = cluster.design.regions
    for name in targets.given if len(regions) > 1 else ():
        percentile = MEASURES[name].percentile
        states = [state for _, state in cluster.binding_states]
        if percentile is None or not all(meets(state, name, targets) for state in states):
            continue
        side, share = percentile
        for index, region in enumerate(regions):
            latencies = [latency for state in states for latency in state.latencies_from(side, index)]
            seconds = max((float(latency.quantile(share)) for latency in latencies), default=0.0)
            if seconds > getattr(targets, name) and index != cluster.design.tables.first_region:
                yield RemoteMiss(name, region, seconds)


def remote_miss_text(cluster: MeasuredCluster) -> str:
    """Say which regions miss a latency target. The text is empty if there is none."""
    values_by_target: dict[str, list[str]] = {}
    for miss in remote_misses(cluster):
        values_by_target.setdefault(miss.target, []).append(
            f"{MEASURES[miss.target].text(miss.seconds)} in {miss.region}"
        )
    clauses = [
        f"{MEASURES[name].words} is {listed(values)} (target: {MEASURES[name].text(getattr(cluster.limits, name))})"
        for name, values in values_by_target.items()
    ]
    if not clauses:
        return ""
    return f"Warning: latency is judged from {cluster.design.regions[0]}. For other clients, {'; '.join(clauses)}."
