"""The load on the nodes while a cache fills again, and when its hottest key expires."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd

from ....cache import WarmUp, stampede
from ...cluster_model.checks.situations import ClusterSituation
from ...cluster_model.design.clients import client_timeout
from ...cluster_model.design.design import Cache, Design
from ...cluster_model.state.cache_refill import expiry_arguments, refill, survives_refill
from ...cluster_model.state.state import Model, State
from ..answer.analysis import SubjectAnalysis

DEFAULT_UTILISATION_LIMIT = 0.9
"""The assumed utilisation limit of a plan that sets none."""

STRATEGIES = {
    "plain": "every request that finds it expired",
    "lock": "the first, and the others wait",
    "lease": "the first, and the others get the old copy",
    "xfetch": "some request shortly before it expires",
}
"""The row name of each refresh strategy of `scalemodel.cache.stampede`."""


@dataclass(frozen=True, eq=False, repr=False)
class WarmUpAnalysis(SubjectAnalysis):
    """The figures of `ColdCache`: the cache of `design` loses `lost_share` of its contents at once."""

    design: Design
    lost_share: float
    cache_pays: bool = True

    @property
    def is_for_advised_cache(self) -> bool:
        """Whether the answer is for the cache of `cache_size`, because the plan has none."""
        return self.plan.design.cache is None

    @property
    def caches(self) -> tuple[Cache | None, ...]:
        """The cache that is lost."""
        return (self.design.cache,)

    @cached_property
    def warm_and_cold(self) -> Mapping[str, tuple[State, State]]:
        """The state of the cluster with a warm and with a cold cache, at each planned load."""
        model = Model(self.design, self.plan.workload)
        loads = [situation for situation in self.states if situation.lost is None and not situation.cold]
        return {load.label: (load.of(model), load._replace(cold=True).of(model)) for load in loads}

    @property
    def highest_load(self) -> str:
        """The name of the highest load."""
        return max(self.warm_and_cold, key=lambda name: self.warm_and_cold[name][0].rate)

    # ---- at the highest load

    @property
    def situation(self) -> ClusterSituation:
        """The situation of the highest load."""
        return next(situation for situation in self.states if situation.label == self.highest_load)

    @property
    def warm(self) -> State:
        """The cluster with a warm cache."""
        return self.warm_and_cold[self.highest_load][0]

    @property
    def utilisation_after_loss(self) -> float:
        """The utilisation of the busiest node just after the share of the cache is lost."""
        warm, cold = (state.utilisation.median for state in self.warm_and_cold[self.highest_load])
        return warm + self.lost_share * (cold - warm)

    @property
    def stays_within_limit(self) -> bool:
        """Whether the utilisation after the loss meets the plan's target, or else the default limit."""
        return self.utilisation_after_loss <= (self.plan.targets.utilisation or DEFAULT_UTILISATION_LIMIT)

    @cached_property
    def warm_up(self) -> WarmUp:
        """The `WarmUp` of the cache at the highest load, with the hit ratio and the misses over time."""
        return refill(*self.warm_and_cold[self.highest_load], self.lost_share)

    @property
    def timeout(self) -> float:
        """The client timeout, in seconds."""
        return client_timeout(self.plan.design.clients)

    @property
    def survives(self) -> bool:
        """Whether every read is answered before its timeout while the cache fills."""
        return survives_refill(self.warm, self.warm_up)

    @property
    def is_beyond_bound(self) -> bool:
        """Whether the load after the loss exceeds a lower bound of the capacity, and no real limit."""
        if not self.design.node.has_lower_bound or self.utilisation_after_loss < 1:
            return False
        return self.warm.model.under(self.warm.rate, self.situation.lost, cold=True).is_beyond_bound

    @cached_property
    def expiry(self) -> pd.DataFrame:
        """The effect of each refresh strategy when the hottest key expires."""
        read_rate, ttl, fetch_seconds = expiry_arguments(self.warm)
        outcomes = [stampede(read_rate, ttl, fetch_seconds, strategy) for strategy in STRATEGIES]
        return pd.DataFrame(
            {
                "who_refreshes_it": STRATEGIES.values(),
                "refreshed_by_requests": [round(outcome.regenerations, 1) for outcome in outcomes],
                "requests_that_wait": [round(outcome.waiting, 1) for outcome in outcomes],
                "old_copies_served": [round(outcome.stale, 1) for outcome in outcomes],
            }
        )

    @property
    def refreshes_without_coalescing(self) -> float:
        """The requests that reload the hottest key each time it expires."""
        return self.expiry["refreshed_by_requests"].iloc[0]  # the strategy "plain"
