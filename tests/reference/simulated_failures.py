"""Years of node, zone and region failures, with a failover each time the leader of a key goes down.

Nothing here is imported from the library. The rules are those of the stores' manuals.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

import numpy as np

YEAR = 365.25 * 86_400
BATCHES = 20
"""The run is cut into this many periods, whose spread gives the standard error."""

DOMAIN_OUTAGES_PER_YEAR = 4
"""How often a zone or a region fails. The share of the time that it is down then sets the length of an outage."""

CRASHES_PER_YEAR = 3
"""The stops of a node that are no orderly shutdowns."""


class Replica(NamedTuple):
    region: str
    zone: int


class Risks(NamedTuple):
    """The share of the time that a node, zone and region are down, how often a node stops, and a failover's seconds."""

    node: float
    zone: float
    region: float
    stops_per_year: float
    takeover: float
    followers_stall: bool = False
    """Whether the crash of any replica stops writes for a failover, as in Kafka."""


Rule = Callable[[np.ndarray, np.ndarray], np.ndarray]
"""Whether a request is served, from which replicas are up (periods x replicas) and which are in the client's region."""


def majority(up: np.ndarray, local: np.ndarray) -> np.ndarray:
    return 2 * up.sum(axis=1) > up.shape[1]


def local_majority(up: np.ndarray, local: np.ndarray) -> np.ndarray:
    return majority(up[:, local], local)


def at_least(count: int) -> Rule:
    return lambda up, local: up.sum(axis=1) >= count


def _changes(rng: np.random.Generator, down: float, outages_per_year: float, seconds: float) -> np.ndarray:
    """Return the times at which something goes down, comes back, goes down..."""
    if not down:
        return np.empty(0)
    cycle = YEAR / outages_per_year
    cycles = int(1.5 * seconds / cycle) + 50
    times = rng.exponential([(1 - down) * cycle, down * cycle], (cycles, 2)).ravel().cumsum()
    return times[times < seconds]


def _history(
    rng: np.random.Generator, replicas: Sequence[Replica], risks: Risks, seconds: float
) -> tuple[np.ndarray, np.ndarray, dict[str, np.ndarray]]:
    """Return the start of each period without a change, and which replicas and regions are up in it."""
    own_stops = risks.stops_per_year - DOMAIN_OUTAGES_PER_YEAR * (bool(risks.zone) + bool(risks.region))
    nodes = [_changes(rng, risks.node, own_stops, seconds) for _ in replicas]
    zones = {place: _changes(rng, risks.zone, DOMAIN_OUTAGES_PER_YEAR, seconds) for place in sorted(set(replicas))}
    regions = {
        region: _changes(rng, risks.region, DOMAIN_OUTAGES_PER_YEAR, seconds)
        for region in sorted({replica.region for replica in replicas})
    }
    starts = np.sort(np.concatenate([[0.0], *nodes, *zones.values(), *regions.values()]))

    def is_up(changes: np.ndarray) -> np.ndarray:
        return np.searchsorted(changes, starts, "right") % 2 == 0

    columns = [
        is_up(node) & is_up(zones[replica]) & is_up(regions[replica.region])
        for node, replica in zip(nodes, replicas, strict=True)
    ]
    return starts, np.column_stack(columns), {region: is_up(changes) for region, changes in regions.items()}


def _leader_losses(starts: np.ndarray, up: np.ndarray) -> np.ndarray:
    """Return the times at which the leader goes down. The first replica that is up succeeds it."""
    down_periods = [np.flatnonzero(~column) for column in up.T]
    periods_with_a_replica = np.flatnonzero(up.any(axis=1))
    losses = []
    period = 0
    while (index := np.searchsorted(periods_with_a_replica, period)) < len(periods_with_a_replica):
        period = periods_with_a_replica[index]
        leader_down = down_periods[up[period].argmax()]
        if (index := np.searchsorted(leader_down, period)) == len(leader_down):
            break
        period = leader_down[index]
        losses.append(starts[period])
    return np.array(losses)


def simulate_downtime(
    replicas: Sequence[Replica], clients: Sequence[str], rule: Rule, risks: Risks, years: float, seed: int
) -> list[tuple[float, float]]:
    """Return for the clients of each region the share of the time in which a key is not served, and its error.

    The clients of a region that is down use the first region that is up.
    """
    seconds = years * YEAR
    rng = np.random.default_rng(seed)
    starts, up, up_by_region = _history(rng, replicas, risks, seconds)
    losses = _leader_losses(starts, up) if risks.takeover else np.empty(0)
    if risks.followers_stall:
        stops = starts[1:][(up[:-1] & ~up[1:]).any(axis=1)]
        losses = np.union1d(losses, stops[rng.random(len(stops)) < CRASHES_PER_YEAR / risks.stops_per_year])
    elections = losses + risks.takeover
    edges = np.linspace(0, seconds, BATCHES + 1)
    times = np.unique(np.concatenate([starts, elections[elections < seconds], edges]))
    begins = times[:-1]
    is_leaderless = np.searchsorted(losses, begins, "right") > np.searchsorted(elections, begins, "right")
    period = np.searchsorted(starts, begins, "right") - 1
    batch = np.searchsorted(edges, begins, "right") - 1
    results = []
    for client in clients:
        regions = list(dict.fromkeys([client, *up_by_region]))
        has_quorum = [rule(up, np.array([replica.region == region for replica in replicas])) for region in regions]
        is_served = np.select([up_by_region[region] for region in regions], has_quorum, False)[period] & ~is_leaderless
        shares = np.bincount(batch, np.diff(times) * ~is_served, BATCHES) / (seconds / BATCHES)
        results.append((float(shares.mean()), float(shares.std(ddof=1) / np.sqrt(BATCHES))))
    return results
