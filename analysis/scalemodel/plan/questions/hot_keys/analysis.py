"""The load of the hottest keys, and the remedy that relieves their nodes."""

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

import numpy as np

from ...._base.arrays import Floats
from ...._planner.fix import Fix
from ...._planner.moves import CONSISTENCY, HOT_KEY_CACHE, KeyChange
from ...._planner.rule import saves
from ....cluster.operations import work
from ....stores.placing import Consistency
from ...cluster_model.checks.situations import ClusterSituation
from ...cluster_model.design.design import Cache, Design
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.caches import hot_key_cache
from ...cluster_model.moves.sizes import hottest_key
from ...cluster_model.state.guarantees import STALE_READS
from ...cluster_model.state.state import Model, State
from ...cluster_model.wording.wording import MIN_HOT_KEY_SHARE
from ..answer.analysis import ChoiceAnalysis, as_planned_with
from ..answer.subject_search import nodes_alone

MAX_KEYS_SHOWN = 10
"""The number of hot keys in the table."""

LARGER_CACHE_FACTOR = 100
"""Two caches are compared as remedies. The second holds this many times as many keys as the first."""

MAX_LOAD_RATIO = 0.9
"""A remedy counts as helpful if it reduces the load of the busiest node to below this share of its planned load."""

AS_PLANNED = "as it is"


class HottestKey(NamedTuple):
    """The highest load of one key on a node, as a share of the utilisation limit, and a phrase for when it occurs."""

    share_of_limit: float
    when: str


@dataclass(frozen=True, eq=False, repr=False)
class HotKeyAnalysis(ChoiceAnalysis[str | None]):
    """The calculations behind `HotKeys`. `cached_keys` is the number of hot keys that a cache would hold."""

    cached_keys: int

    suggested_moves = (HOT_KEY_CACHE, CONSISTENCY)

    @property
    def unit(self) -> str:
        """The unit that has a capacity limit: "node" or "partition"."""
        return "partition" if self.plan.design.placing.is_serverless else "node"

    @property
    def limit(self) -> float:
        """The utilisation limit of a node."""
        return self.plan.targets.utilisation or 1.0

    # ---- the keys

    @property
    def key_rates(self) -> Floats:
        """Requests per second for each of the hottest keys at the peak."""
        read_and_write_shares = self.peak.loaded.profile.hot[:, :MAX_KEYS_SHOWN]
        rates: Floats = read_and_write_shares.sum(axis=0) * self.peak.rate
        return rates

    @property
    def key_names(self) -> list[str]:
        """A label for each hot key: the name of the plan's key with the same request rate, or else its rank."""
        unmatched_rates = {name: share * self.peak.rate for name, share in self.plan.design.hot_keys.items()}
        names = []
        for rank, rate in enumerate(self.key_rates, 1):
            name = next((name for name, named_rate in unmatched_rates.items() if math.isclose(named_rate, rate)), None)
            if name is not None:
                del unmatched_rates[name]
            names.append(f"no. {rank}" if name is None else name)
        return names

    @cached_property
    def key_utilisations(self) -> Floats:
        """The peak load of each hot key, as a share of the capacity of each node that holds it."""
        profile = self.peak.loaded.profile
        tables = self.plan.design.tables
        hot_rates = profile.hot[:, :MAX_KEYS_SHOWN] * self.peak.rate  # a row of reads/s and a row of writes/s
        if tables.limits:  # a provider limits each partition, and the tightest limit counts
            return np.max([np.array(limit) @ hot_rates for limit in tables.limits], axis=0)
        work_per_request = work(tables)
        work_per_key = (
            work_per_request.hot_reads * reads + work_per_request.writes * writes for reads, writes in hot_rates.T
        )
        # A key can be in any shard, so average the operations of its busiest replica over the shards.
        operations = np.array([tables.shards.share @ by_replica.max(axis=1) for by_replica in work_per_key])
        capacity_shares = operations / self.plan.design.speed
        # Convert shares of the operation capacity to shares of the resource that the hottest key uses most.
        return capacity_shares * (self.peak.loaded.hottest / (self.peak.operations.hottest or 1.0))

    @cached_property
    def hottest_key(self) -> HottestKey:
        """The load of the hottest key in the situation in which it is highest."""
        return HottestKey(*hottest_key(self.decision.planned))

    @property
    def hottest_key_utilisation(self) -> float:
        """The highest load of the hottest key, as a share of a node's capacity."""
        return self.hottest_key.share_of_limit * self.limit

    @property
    def sub_keys_needed(self) -> int:
        """The number of sub-keys into which the hottest key must be split to stay within the limit."""
        return max(math.ceil(self.hottest_key.share_of_limit - 1e-9), 1)

    @cached_property
    def worst(self) -> tuple[ClusterSituation, State]:
        """The situation with the busiest node, of those in which targets apply."""
        states_with_targets = [(situation, state) for situation, state in self.states.items() if situation.asked]
        return max(states_with_targets, key=lambda pair: pair[1].utilisation.median)

    @property
    def key_overloads_node(self) -> bool:
        """Whether the busiest node exceeds its limit, and one key is a large part of its load."""
        _, state = self.worst
        utilisation = state.utilisation.median
        return utilisation > self.limit and self.hottest_key_utilisation > MIN_HOT_KEY_SHARE * utilisation

    @property
    def misses_own_target(self) -> bool:
        """Whether the plan misses a target and a key is too hot, which makes the miss this question's concern."""
        return not self.decision.holds and (self.key_overloads_node or self.sub_keys_needed > 1)

    # ---- the remedies

    @cached_property
    def states_by_remedy(self) -> Mapping[str, State]:
        """The `State` of the cluster in the worst situation, by the name of the remedy. "as it is" has no remedy."""
        situation, state = self.worst
        designs = self._designs_by_remedy()
        return {AS_PLANNED: state} | {name: situation.of(Model(design, self.plan.workload)) for name, design in designs}

    def _designs_by_remedy(self) -> Iterator[tuple[str, Design]]:
        """Yield the name and design of each remedy that the store allows: two caches, and reads from one replica."""
        design = self.plan.design
        popularity = self.plan.workload.popularity
        if design.cache is None and design.placing.cacheable and popularity is not None:
            for key_count in (self.cached_keys, LARGER_CACHE_FACTOR * self.cached_keys):
                if key_count < popularity.n:
                    remedy = hot_key_cache(key_count)
                    yield remedy.summary, as_planned_with(self.plan, remedy.apply(design))
        is_leaderless_cluster = not (design.placing.led or design.placing.is_serverless)
        if is_leaderless_cluster and max(design.needed("reads").values()) > 1:
            reads_at_one = Consistency(reads=1, writes=design.consistency.writes)
            yield "reads from one replica, which may be stale", replace(design, consistency=reads_at_one)

    @cached_property
    def _helpful_remedies(self) -> list[str]:
        """The remedies that clearly relieve the busiest node. Those that bring it within the limit come first."""
        utilisations = {name: state.utilisation.median for name, state in self.states_by_remedy.items()}
        clearly_lower = MAX_LOAD_RATIO * utilisations[AS_PLANNED]
        helpful = [name for name, utilisation in utilisations.items() if utilisation < clearly_lower]
        return sorted(helpful, key=lambda name: utilisations[name] > self.limit)

    def suggestion(self, remedy_name: str) -> KeyChange:
        """Return a remedy as a change to the settings of the plan."""
        design = self.states_by_remedy[remedy_name].model.design
        if design.cache is None or self.plan.design.cache is not None:  # the remedy adds no cache
            return KeyChange(CONSISTENCY, "reads from one replica", self.keys_of(design), STALE_READS)
        remedy = hot_key_cache(round(design.cache.size))
        return KeyChange(remedy.move, remedy.summary, remedy.change, remedy.tradeoff)

    @cached_property
    def _choice_and_fix(self) -> tuple[str | None, Fix[ClusterModel] | None]:
        """The best remedy, with its change if a key overloads a node and the remedy is cheaper than adding nodes."""
        if self.key_overloads_node:
            for name in self._helpful_remedies:
                fix = self.checked_fix(self.suggestion(name))
                more_nodes = nodes_alone(self.decision)
                if fix is not None and (more_nodes is None or saves(fix, more_nodes)):
                    return name, fix
        return next(iter(self._helpful_remedies), None), None

    @property
    def remedy_adds_cache(self) -> bool:
        """Whether the best remedy is a cache of the hottest keys, which each client keeps."""
        return self.plan.design.cache not in self.caches

    @property
    def caches(self) -> tuple[Cache | None, ...]:
        """The cache of the design with the best remedy."""
        return () if self.best is None else (self.states_by_remedy[self.best].model.design.cache,)
