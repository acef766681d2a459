"""The failure rates that give the replay of a log back.

The rate of a level is the time for which replicas within it had no majority, less what chance and the wider levels
explain. The constants were chosen on small samples of real fleets; ``docs/accuracy.md`` has the errors.
"""

from collections.abc import Iterator
from typing import NamedTuple

import numpy as np

from .._base.arrays import Floats, Ints
from .._base.bad_periods import down_counts
from ..failures import USUAL_NODE, USUAL_OVERDISPERSION
from ..units import years
from .outage_fleet import Fleet
from .outage_replay import DownStates

PRIOR_SECONDS = years
"""The time of one node at the default downtime that is added to a log, so that a quiet log does not give zero."""

PRIOR_OVERLAPS = 10
"""With this many expected overlaps, the logged overdispersion weighs as much as the default."""

type Domain = list[Ints]
"""The parts over which replicas are spread, each as its zones. In a single part, they are spread over its nodes."""


class LoggedRates(NamedTuple):
    """Shares of the time for which each cause takes a node down, and how much of two estimates is the default."""

    own: float
    common: float
    region: float
    zone: float
    overdispersion: float
    default_part_of_own: float
    default_weight_of_overdispersion: float


def logged_rates(states: DownStates, fleet: Fleet, lengths: Floats, period: float) -> LoggedRates:
    """Return the rates of a fleet, given its replay and the lengths of its outages."""
    # By state and zone, the share of the time that no level accounts for.
    unshared = np.ones_like(states.down, np.float64)
    rates = {"common": 0.0, "region": 0.0, "zone": 0.0}
    for level, domains in _levels(fleet):
        replays, sizes = [], []
        for domain in domains:
            parts = states.joined(domain)
            zones = np.concatenate(domain)
            if counts := _matched_replicas(parts):
                lost = [parts.mostly_down(count) for count in counts]
                unshared[:, zones] = np.minimum(unshared[:, zones], 1 - lost[0][:, None])
                replays.append(list(zip(counts, np.dot(lost, states.shares), strict=True)))
                sizes.append(parts.sizes.sum())
        if replays:
            own, _ = _own_downtime(states, unshared, period)
            by_chance = {count: _by_chance(count, own) for count in range(2, 6)}
            excesses = [[replayed - by_chance[count] for count, replayed in replay] for replay in replays]
            excess = np.average(excesses, axis=0, weights=sizes).max()
            rates[level] = float(np.clip(excess - sum(rates.values()), 0, 1))
    own, default_part = _own_downtime(states, unshared, period)
    overdispersion, default_weight = _overdispersion(states, unshared, lengths)
    return LoggedRates(
        own=own,
        **rates,
        overdispersion=overdispersion,
        default_part_of_own=default_part,
        default_weight_of_overdispersion=default_weight,
    )


def _levels(fleet: Fleet) -> Iterator[tuple[str, list[Domain]]]:
    """Yield each level from the widest, with its domains.

    An outage belongs to the smallest domain that is known. So the only region is the fleet, and a stated zone is a
    zone, even if it is all of its region.
    """
    regions = fleet.regions
    is_one_region = len(regions) == 1
    if not is_one_region:
        yield "common", [regions]
    divisible_regions = [zones for zones in regions if len(zones) > 1 or not fleet.has_zones]
    yield "common" if is_one_region else "region", [list(zones[:, None]) for zones in divisible_regions]
    if fleet.has_zones:
        yield "zone", [[zone] for zone in np.concatenate(regions)[:, None]]


def _matched_replicas(parts: DownStates) -> tuple[int, ...]:
    """Return the replicas of the smaller and the larger majority that measure a domain: three and five, if they fit.

    The loss of one of several parts must stop neither, because it belongs to a narrower level.
    """
    nodes = int(parts.sizes.sum())
    if nodes == 1:
        return ()
    if len(parts.sizes) == 2:  # the question is then whether a node of each was down
        return 2, 2
    larger = min(5, nodes)
    if len(parts.sizes) > 1 and 2 * parts.even_spread(larger)[0].max() > larger:
        larger = 3
    return min(3, nodes), larger


def _by_chance(replicas: int, node: float) -> float:
    """Return how often most of some nodes are down without a shared cause, if they share the usual bad periods."""
    return float(down_counts((replicas,), node, USUAL_OVERDISPERSION)[replicas // 2 + 1 :].sum())


def _mean_total(states: DownStates, unshared: Floats, counts: Ints) -> float:
    """Return the sum of a count over the zones, averaged over the time. Only its `unshared` part counts."""
    return float(np.einsum("s,sz,sz->", states.shares, np.broadcast_to(counts, unshared.shape), unshared))


def _own_downtime(states: DownStates, unshared: Floats, period: float) -> tuple[float, float]:
    """Return the downtime of a node on its own, and the part of it that comes from the default."""
    down_seconds, seconds = (_mean_total(states, unshared, counts) * period for counts in (states.down, states.sizes))
    added_seconds = USUAL_NODE * PRIOR_SECONDS
    return (down_seconds + added_seconds) / (seconds + PRIOR_SECONDS), added_seconds / (down_seconds + added_seconds)


def _overdispersion(states: DownStates, unshared: Floats, lengths: Floats) -> tuple[float, float]:
    """Return the overdispersion, and the weight of the default in it."""
    down = states.down
    sizes = states.sizes
    down_nodes, all_nodes, down_pairs, all_pairs = (
        _mean_total(states, unshared, counts) for counts in (down, sizes, down * (down - 1), sizes * (sizes - 1))
    )
    if not (down_nodes and all_pairs):
        return USUAL_OVERDISPERSION, 1.0
    node = down_nodes / all_nodes
    logged = down_pairs / all_pairs / node**2 - 1
    # A few long outages say less than as many equal ones, so they count by their effective number.
    overlaps = float(lengths.sum() ** 2 / (lengths**2).sum() * (sizes.mean() - 1) * node)
    weight = overlaps / (overlaps + PRIOR_OVERLAPS)
    return max(USUAL_OVERDISPERSION + weight * (logged - USUAL_OVERDISPERSION), 0.0), 1 - weight
