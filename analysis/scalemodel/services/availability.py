"""The availability of a request: the probability that every component that it needs has enough nodes."""

import math
from collections.abc import Collection, Mapping

import numpy as np

from .._base.arrays import Floats
from .components import Part, Request, Steps, System
from .traffic import miss_ratio

ALMOST_ONE = 1 - 1e-16

IDLE_RATE = 1e-6
"""Calls per second that overload nothing."""


def reached(system: System, request: Request) -> dict[str, float]:
    """Return the probability that a request needs each component; several calls to one component count once."""
    probabilities: dict[str, float] = {}

    def visit(name: str, probability: float, extra_steps: Steps = ()) -> None:
        part = system.parts[name]
        probabilities[name] = max(probabilities.get(name, 0.0), probability)
        for step in (*part.calls, *extra_steps):
            for call in step:
                visit(call.to, probability * miss_ratio(part) * call.share)

    visit(request.service, 1.0, request.calls)
    return probabilities


def written_components(system: System, request: Request) -> set[str]:
    """Return the components that a request writes to."""
    steps = (request.calls, *(system.parts[name].calls for name in reached(system, request)))
    return {call.to for calls in steps for step in calls for call in step if call.write}


def availability(system: System, request: Request, rates: Mapping[str, float]) -> float:
    """Return the share of the time in which all components of a request have enough nodes for their load.

    A zone failure affects all components.

    Parameters
    ----------
    system : System
    request : Request
    rates : mapping of str to float
        Calls per second of each component.
    """
    return 1 - _unavailability(system, reached(system, request), written_components(system, request), rates)


def downtimes(system: System, request: Request, rates: Mapping[str, float]) -> dict[str, float]:
    """Return the unavailability that each component alone causes for a request, in descending order."""
    writes = written_components(system, request)
    shares = {
        name: _unavailability(system, {name: probability}, writes, rates)
        for name, probability in reached(system, request).items()
    }
    return dict(sorted(shares.items(), key=lambda item: -item[1]))


def _unavailability(
    system: System, need_probabilities: Mapping[str, float], written_names: Collection[str], rates: Mapping[str, float]
) -> float:
    """Return the probability that a request fails, given the probability that it needs each component."""
    parts = [system.parts[name] for name in need_probabilities]
    zones = max(part.zones * part.regions for part in parts)
    unavailability = 0.0  # summing unavailability keeps more digits than summing availability
    for lost_zones, probability in enumerate(_binomial(zones, system.down.get("zone", 0.0))):
        failure_probabilities = [
            min(
                need_probabilities[part.name]
                * _node_shortage_probability(system, part, lost_zones, part.name in written_names, rates),
                ALMOST_ONE,
            )
            for part in parts
        ]
        unavailability -= probability * math.expm1(
            sum(map(math.log1p, (-failure for failure in failure_probabilities)))
        )
    region_unavailability = system.down.get("region", 0.0)
    if region_unavailability and any(map(_needs_every_region, parts)):
        return unavailability + (1 - unavailability) * region_unavailability
    return unavailability


def _needs_every_region(part: Part) -> bool:
    """Return whether a component is down with one region: it has no other, or it loses its quorum."""
    if part.down is not None:
        return False
    if part.regions == 1 or part.rules is None:
        return part.regions == 1
    return math.isinf(part.rules.under(IDLE_RATE, IDLE_RATE, ("region",)).utilisation)


def _node_shortage_probability(
    system: System, part: Part, lost_zones: int, write: bool, rates: Mapping[str, float]
) -> float:
    """Return the probability that a component has too few nodes when its `lost_zones` largest zones are down."""
    if part.down is not None:
        return part.down
    if part.rules is not None:
        return part.rules.down(lost_zones, system.down.get("node", 0.0), write)
    zones = part.zones * part.regions
    per_zone, remainder = divmod(part.nodes, zones)
    sizes = sorted([per_zone + 1] * remainder + [per_zone] * (zones - remainder), reverse=True)
    surviving_nodes = sum(sizes[min(lost_zones, zones) :])
    needed_nodes = max(math.ceil(rates[part.name] / part.node_rate - 1e-9), 1)
    if surviving_nodes < needed_nodes:
        return 1.0
    return float(_binomial(surviving_nodes, system.down.get("node", 0.0))[surviving_nodes - needed_nodes + 1 :].sum())


def _binomial(total: int, probability: float) -> Floats:
    """Return the probability that 0, 1, ... of `total` units are down."""
    counts = np.arange(total + 1)
    if not probability:
        return (counts == 0).astype(float)
    log_combinations = np.array(
        [math.lgamma(total + 1) - math.lgamma(k + 1) - math.lgamma(total - k + 1) for k in counts]
    )
    return np.exp(log_combinations + counts * math.log(probability) + (total - counts) * math.log1p(-probability))
