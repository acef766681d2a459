"""The calls that a component receives, by their service time. A call may state a latency of its own."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple

from ..latency import Constant, Latency, Mixture
from .components import ClusterRules, Level, Part, Steps, System
from .traffic import Arrivals

NEGLIGIBLE_SHARE = 1e-9
"""Share of a component's calls that counts as none."""

NEGLIGIBLE_WAIT = 0.01
"""Share of a latency below which a wait is ignored."""


class CallFlow(NamedTuple):
    """Calls per second that are alike, and their latency without queueing."""

    rate: float
    latency: Latency
    write: bool = False
    caller: str = ""
    """The component whose pool the calls use; empty without a pool."""
    trip: float = 0.0
    """The round trip from that component to the callee's region."""
    region: int = 0
    """The region of a store with its own rules that receives the calls."""
    has_own_latency: bool = False
    """Whether the calls state their latency."""


def flows_to(part: Part, calls: Arrivals, lost: tuple[Level, ...] = ()) -> list[CallFlow]:
    """Return the calls that a component receives, grouped by pool, latency and side."""
    read_latency = write_latency = part.usual_latency or part.latency
    if isinstance(part.rules, ClusterRules):
        read_latency, write_latency = part.rules.idle_latencies(lost)
    flows = [
        CallFlow(
            rate,
            call.latency or (write_latency if call.write else read_latency),
            call.write,
            call.caller,
            call._trip,
            call._region,
            has_own_latency=call.latency is not None,
        )
        for call, rate in calls.by_call.items()
    ]
    other_writes = calls.writes - sum(flow.rate for flow in flows if flow.write)
    other_reads = calls.rate - calls.writes - sum(flow.rate for flow in flows if not flow.write)
    flows += [CallFlow(other_reads, read_latency), CallFlow(other_writes, write_latency, write=True)]
    return [flow for flow in flows if flow.rate > NEGLIGIBLE_SHARE * calls.rate]


def on_busiest_node(part: Part, amounts: Iterable[tuple[float, bool]], nodes: int, lost: tuple[Level, ...]) -> float:
    """Return the busiest node's part of some amounts, each of which is spread like the writes or like the reads."""
    totals = [0.0, 0.0]
    for amount, write in amounts:
        totals[write] += amount
    reads, writes = totals
    if isinstance(part.rules, ClusterRules):
        return part.rules.on_busiest_node(reads, writes, lost)
    return (reads + writes) / (1 if part.hosted else max(nodes, 1))


def in_flight(part: Part, flows: Iterable[CallFlow], nodes: int, lost: tuple[Level, ...]) -> float:
    """Return the mean number of calls in progress at the busiest node, by Little's law."""
    return on_busiest_node(part, ((flow.rate * flow.latency.mean(), flow.write) for flow in flows), nodes, lost)


def mixed_latency(flows: Iterable[CallFlow]) -> Latency:
    """Return the latency of a random call of some flows."""
    rates: dict[Latency, float] = defaultdict(float)
    for flow in flows:
        rates[flow.latency] += flow.rate
    total = sum(rates.values())
    if len(rates) == 1:
        return next(iter(rates))
    return Mixture(list(rates), weights=[rate / total for rate in rates.values()])


def own_store_latency(
    store: Part, own: Latency, under_load: Latency, lost: tuple[Level, ...], *, write: bool
) -> Latency:
    """Return the latency of a call with its own latency to a store with rules: that, plus the store's mean wait."""
    if not isinstance(store.rules, ClusterRules):
        return own
    wait = under_load.mean() - store.rules.idle_latencies(lost)[write].mean()
    return own + Constant(wait) if wait > NEGLIGIBLE_WAIT * own.mean() else own


def with_faster_calls(system: System, callees: Collection[str], factor: float) -> System:
    """Return the system in which the calls of some components with a latency of their own are faster."""

    def faster(steps: Steps) -> Steps:
        return tuple(
            tuple(
                replace(call, latency=call.latency / factor) if call.latency and call.to in callees else call
                for call in step
            )
            for step in steps
        )

    return replace(
        system,
        requests=tuple(replace(request, calls=faster(request.calls)) for request in system.requests),
        parts={name: replace(part, calls=faster(part.calls)) for name, part in system.parts.items()},
    )


def with_mixed_latencies(system: System, arrivals: Mapping[str, Arrivals]) -> System:
    """Return the system in which the workers of each component serve its mix of calls.

    A slower call occupies a worker for longer, so it lowers the capacity. A store with its own rules counts
    operations instead, and keeps its capacity.
    """
    parts = dict(system.parts)
    for name, part in system.parts.items():
        if part.rules is not None or not any(call.latency for call in arrivals[name].by_call):
            continue
        if flows := flows_to(part, arrivals[name]):
            latency = mixed_latency(flows)
            slowdown = latency.mean() / part.latency.mean() if latency.mean() and part.latency.mean() else 1.0
            capacity = None if part.capacity is None else part.capacity / slowdown
            usual_latency = part.usual_latency or part.latency
            parts[name] = replace(part, latency=latency, usual_latency=usual_latency, capacity=capacity)
    return replace(system, parts=parts)
