"""The guarantees that each consistency level gives up, and the level to use."""

from dataclasses import dataclass
from functools import cached_property

from ...._planner.fix import Fix
from ...._planner.moves import CONSISTENCY, KeyChange
from ...._planner.situations import LEVELS, Level
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.changes import OTHER_WAITS_TRADEOFF
from ...cluster_model.state.consistency import level_name, waits_of
from ...cluster_model.state.guarantees import FRESH, FRESH_IN_REGION, Advantage, survival_advantages, write_advantages
from ..answer.analysis import ChoiceAnalysis
from .levels import ConsistencyOption, own_guarantees, replicas_at_risk, stale_reads_clause

MAX_LATENCY_RATIO = 0.98
"""Another level is recommended if it reduces latency to at most this share."""


@dataclass(frozen=True, eq=False, repr=False)
class LevelAnalysis(ChoiceAnalysis[ConsistencyOption]):
    """The figures of `ConsistencyChoice`. The first of the `levels` is the plan's."""

    levels: tuple[ConsistencyOption, ...]

    suggested_moves = (CONSISTENCY,)

    @property
    def current(self) -> ConsistencyOption:
        """The consistency of the plan."""
        return self.levels[0]

    # ---- the drawbacks of a level

    def failures_given_up(self, level: ConsistencyOption) -> list[Advantage]:
        """Return the failures that requests survive today, but not at another level."""
        return list(survival_advantages(own_guarantees(self.current), own_guarantees(level)))

    def durability_given_up(self, level: ConsistencyOption) -> list[Advantage]:
        """Return the ways in which a level can lose writes that today's level keeps.

        If the plan misses a target today, a level only needs enough copies of a write to survive the tolerated failure.
        """
        if self.current.missed and level.stored > replicas_at_risk(self.plan):
            return []
        return list(write_advantages(own_guarantees(self.current), own_guarantees(level)))

    def is_too_stale(self, level: ConsistencyOption) -> bool:
        """Return whether a level exceeds the target for stale reads or, without a target, is less fresh than today."""
        if level.fresh == FRESH:
            return False
        target = self.plan.targets.stale_reads
        return level.fresh < self.current.fresh if target is None else level.stale > target

    def gives_up_guarantee(self, level: ConsistencyOption) -> bool:
        """Return whether a level is weaker than today's in availability, durability or freshness."""
        return bool(self.failures_given_up(level) or self.durability_given_up(level) or self.is_too_stale(level))

    @property
    def some_level_passes(self) -> bool:
        """Whether there is a level at which the plan meets all targets."""
        return not all(level.missed for level in self.levels)

    @property
    def misses_target_that_levels_affect(self) -> bool:
        """Whether the plan misses a target for latency, stale reads or availability."""
        return super().misses_own_target

    @property
    def misses_own_target(self) -> bool:
        """Whether the plan misses such a target, or any other that a different level would meet."""
        return (bool(self.current.missed) and self.some_level_passes) or self.misses_target_that_levels_affect

    # ---- the choice

    @cached_property
    def ranked(self) -> tuple[ConsistencyOption, ...]:
        """The levels, best first: those without a drawback, then by latency. Today's level wins a tie."""

        def rank(level: ConsistencyOption) -> tuple[bool, float, bool]:
            misses_needlessly = self.some_level_passes and bool(level.missed)
            has_drawback = self.gives_up_guarantee(level) or misses_needlessly
            return has_drawback, level.wait, level is not self.current

        return tuple(sorted(self.levels, key=rank))

    def _checked_level(self, level: ConsistencyOption) -> Fix[ClusterModel] | None:
        """Return the change to a level that keeps the guarantees, if that fixes the plan or is clearly faster."""
        if level is self.current or level.missed or self.gives_up_guarantee(level):
            return None
        if self.decision.holds and not is_clearly_faster(level, self.current):
            return None
        # A level that is less fresh gets here only if targets.stale_reads allows it.
        tradeoff = stale_reads_clause(level) if level.fresh < self.current.fresh else OTHER_WAITS_TRADEOFF
        label = f"consistency level {level.name}"
        return self.checked_fix(KeyChange(CONSISTENCY, label, self.keys_of(level.design), tradeoff))

    @cached_property
    def _choice_and_fix(self) -> tuple[ConsistencyOption, Fix[ClusterModel] | None]:
        """The fastest safe level with its change, or else the level that `evaluate` recommends, or else today's."""
        for level in self.ranked:
            if fix := self._checked_level(level):
                return level, fix
        fix = self.verdict_fix if self.misses_own_target else None
        if fix is not None and fix.model.design.replicas == self.plan.design.replicas:
            for level in self.levels[1:]:
                if waits_of(level.design) == waits_of(fix.model.design):
                    return level, fix
        return self.current, None

    @property
    def fix_with_guarantees(self) -> Fix[ClusterModel] | None:
        """The top-ranked change, if it meets the targets at today's level and `proposed_fix` gives up a guarantee."""
        if self.proposed_fix is None or self.decision.holds or not self.proposed_fix._gives_up_guarantee:
            return None
        fix = self.ranked_fixes[0]
        keeps_level = level_name(fix.model.design) == self.current.name
        return fix if keeps_level and not fix._gives_up_guarantee else None

    # ---- the alternatives that are worth naming

    @property
    def safest_passing_level(self) -> ConsistencyOption | None:
        """The safest level that meets the targets, if only levels weaker than today's meet them."""
        if self.proposed_fix is not None or not self.best.missed:
            return None
        weaker_levels = [level for level in self.ranked if self.gives_up_guarantee(level) and not level.missed]

        def safety(level: ConsistencyOption) -> tuple[float, int, int]:
            available_share = round(min(level.served.values()), 6)  # ignore rounding errors
            return available_share, level.stored, level.fresh

        return max(weaker_levels, key=safety, default=None)

    @property
    def fresher_level(self) -> ConsistencyOption | None:
        """The best level at which every read sees the latest write, if the recommended one is not such a level."""
        if self.best.fresh == FRESH:
            return None
        return next((level for level in self.ranked if level.fresh == FRESH), None)

    @property
    def more_durable_level(self) -> ConsistencyOption | None:
        """The best level that is as fresh and stores a write twice, if the recommended one stores it once."""
        if self.best.stored != 1:
            return None
        durable_levels = [level for level in self.ranked if level.stored > 1 and level.fresh >= self.best.fresh]
        return min(durable_levels, key=lambda level: bool(level.missed), default=None)

    @property
    def faster_but_weaker_level(self) -> ConsistencyOption | None:
        """The fastest level, if it is clearly faster than the recommended one and gives up a guarantee."""
        fastest = min(self.levels, key=lambda level: level.wait)
        return fastest if is_clearly_faster(fastest, self.best) and self.gives_up_guarantee(fastest) else None

    @property
    def failure_with_hints(self) -> Level | None:
        """The largest tolerated failure, if reads can hit a returning node before hinted handoff has updated it."""
        plan = self.plan
        has_hints = plan.design.tables.writes.coordinated and plan.workload.read_fraction < 1
        if not has_hints or all(level.fresh >= FRESH_IN_REGION for level in self.levels):
            return None
        return next((lost for lost in reversed(LEVELS) if lost in plan.targets.tolerated), None)


def is_clearly_faster(level: ConsistencyOption, other: ConsistencyOption) -> bool:
    """Return whether requests wait clearly less at one level than at another."""
    return level.wait < MAX_LATENCY_RATIO * other.wait
