"""Compare the yearly availability of random plans with a simulation of failures and failovers.

Run `python tests/plan/cluster_model/random_failures.py [COUNT]`.
The simulation takes only the replicas' places from the library.
"""

import sys
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np

sys.path.insert(0, str(Path(__file__).parents[2]))

from reference.simulated_failures import (
    CRASHES_PER_YEAR,
    DOMAIN_OUTAGES_PER_YEAR,
    YEAR,
    Replica,
    Risks,
    Rule,
    at_least,
    local_majority,
    majority,
    simulate_downtime,
)

from scalemodel.plan import Plan

REGIONS = ("us-east-1", "us-west-2", "eu-west-1")
SCREENING_YEARS = 100
YEARS = 400

STORES: tuple[tuple[str, str | None, Rule], ...] = (
    ("cassandra", "LOCAL_QUORUM", local_majority),
    ("cockroachdb", None, majority),
    ("cassandra", "QUORUM", majority),
    ("postgresql", None, at_least(1)),
    ("cassandra", "LOCAL_QUORUM", local_majority),
    ("kafka", None, at_least(2)),
    ("mongodb", None, majority),
    ("etcd", None, majority),
)
"""A store, its consistency level, and the replicas that a write needs. All but Cassandra also need a leader."""


class Agreement(NamedTuple):
    """The unavailability of a plan in the model and in the simulation."""

    tables: dict[str, Any]
    model: float
    simulated: float
    error: float
    repeated_stalls: float
    """The model's excess for Kafka. No key says how often a zone fails, so each of its replicas counts as a stall."""

    @property
    def errors_apart(self) -> float:
        return abs(self.model - self.repeated_stalls - self.simulated) / self.error


def random_tables(seed: int) -> dict[str, Any]:
    """Return a plan with uneven zones, or with regions that differ in their nodes and replicas."""
    rng = np.random.default_rng(seed)
    system, level, _ = STORES[seed % len(STORES)]
    has_few_nodes = system in ("postgresql", "mongodb", "etcd")
    regions = REGIONS[: 1 if system == "kafka" else rng.integers(1, 4)]
    zone_count = int(rng.integers(2, 5))
    if len(regions) == 1:
        replicas: Any = int(rng.choice([3, 5] if has_few_nodes else [3, 4, 5]))
        cuts = np.sort(rng.choice(np.arange(1, replicas), min(zone_count, replicas) - 1, replace=False))
        sizes = np.diff([0, *cuts, replicas]) if has_few_nodes else rng.integers(3, 9, zone_count)
        cluster: dict[str, Any] = {"zones": dict(zip("abcd", sizes.tolist(), strict=False))}
    else:
        replicas = {region: int(rng.integers(1, 4) if has_few_nodes else rng.integers(2, 6)) for region in regions}
        nodes = replicas if has_few_nodes else {region: int(rng.integers(6, 16)) for region in regions}
        cluster = {"regions": nodes, "zones": min(zone_count, *nodes.values())}
    down = {"node": rng.uniform(0.002, 0.01), "zone": rng.uniform(1e-4, 1e-3)}
    if len(regions) > 1:
        down["region"] = rng.uniform(2e-5, 2e-4)
    placement = {} if has_few_nodes and system != "mongodb" else {"replicas": replicas}
    if system != "cassandra":
        placement["takeover"] = f"{rng.integers(5, 120)} s"
    return {
        "system": system,
        "workload": {"rate": 100, "read_fraction": 0.5},
        "cluster": cluster | {"capacity": 10_000},
        "placement": placement,
        "risks": {"down": down, "failovers_per_year": int(rng.integers(12, 40))},
    } | ({"consistency": level} if level else {})


def agreement(seed: int) -> Agreement:
    """Simulate every placement of a key to find the worst one, then simulate that one again with other failures."""
    tables = random_tables(seed)
    plan = Plan.of(**tables)
    rule = STORES[seed % len(STORES)][2]
    down = tables["risks"]["down"]
    takeover = float(tables["placement"].get("takeover", "0 s").split()[0])
    stops = tables["risks"]["failovers_per_year"]
    risks = Risks(down["node"], down["zone"], down.get("region", 0.0), stops, takeover, tables["system"] == "kafka")
    regions = list(tables["cluster"].get("regions", REGIONS[:1]))
    nodes = plan.design.tables.nodes
    key_by_shape = {}
    for members in plan.design.tables.shards.members:
        key = [Replica(regions[nodes.region[node]], int(nodes.zone[node])) for node in members]
        key_by_shape[tuple(sorted((place.region, key.count(place)) for place in set(key)))] = key
    candidates = [
        (share, key, client)
        for key in key_by_shape.values()
        for client, (share, _) in zip(
            regions, simulate_downtime(key, regions, rule, risks, SCREENING_YEARS, seed), strict=True
        )
    ]
    _, key, client = max(candidates)
    [(simulated, error)] = simulate_downtime(key, [client], rule, risks, YEARS, seed + 1_000_000)
    further_replicas_in_zones = len(key) - len(set(key)) if risks.followers_stall else 0
    repeated_stalls = further_replicas_in_zones * DOMAIN_OUTAGES_PER_YEAR * CRASHES_PER_YEAR / stops * takeover / YEAR
    model = 1 - plan.evaluate().availability
    return Agreement(tables, model=model, simulated=simulated, error=error, repeated_stalls=repeated_stalls)


def main(count: int) -> None:
    results = [agreement(seed) for seed in range(count)]
    for seed, result in enumerate(results):
        if result.errors_apart > 3:
            print(seed, result)
    apart = np.array([result.errors_apart for result in results])
    ratios = np.array([result.model / result.simulated for result in results])
    print(f"{count} plans: {(apart <= 2).sum()} within 2 standard errors, {(apart <= 3).sum()} within 3")
    print(f"largest distance: {apart.max():.1f} standard errors")
    print(f"model / simulation: median {np.median(ratios):.3f}, from {ratios.min():.3f} to {ratios.max():.3f}")
    print(f"largest excess by repeated stalls: {max(r.repeated_stalls / r.simulated for r in results):.0%}")
    print(f"median standard error: {np.median([result.error / result.simulated for result in results]):.1%}")


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 100)
