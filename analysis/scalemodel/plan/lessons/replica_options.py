"""The replication factors that a lesson compares for a plan without alternatives."""

from typing import Any

from ..plan import Plan


def replica_options(plan: Plan) -> dict[str, list[Any]]:
    """Return the replication factors to compare, as an argument of `Plan.compare` that counts as the store does."""
    by_region = plan.design.held
    store = plan.design.placing
    has_leaders = store.elects or store.shards or store.sequential
    if len(by_region) == 1 or has_leaders:
        return {"replicas": sorted({1, 2, 3, 4, 5, plan.design.replicas})}
    factors: list[Any] = [1, 2, 3, 4, 5]  # per region
    if len(set(by_region.values())) > 1 or max(by_region.values()) > 5:
        factors.append(dict(by_region))
    return {"rf": factors}
