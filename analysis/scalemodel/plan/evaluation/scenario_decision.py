"""The options of a cluster that must meet its targets in a share of the scenarios of its uncertain inputs.

The one search runs on a single adverse scenario. Each of its options is then confirmed on all scenarios.
"""

import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from ..._planner.checks import holds
from ..._planner.fix import Fix, Search, confirmed, on_sufficient_machines, ranked_search, search_of
from ..._planner.moves import Change
from ..._planner.rule import roles_of
from ..cluster_model.model import ClusterModel
from ..cluster_model.moves.machines import can_change_machine
from ..file.descriptions.cluster_description import ClusterDescription
from ..forecasting.outlook import Outlook
from .cluster_decision import ClusterDecision
from .estimates.confidence import DEFAULT_CONFIDENCE
from .estimates.estimates import Estimate
from .observations import search_with_context
from .scenarios.odds import DEFAULT_SCENARIO_COUNT, Odds, adverse_inputs, odds_of
from .scenarios.sample_points import with_inputs
from .scenarios.scenarios import Scenarios

GROWTH_KEY = "workload.growth"


@dataclass(frozen=True, eq=False, repr=False, kw_only=True)
class ScenarioDecision(ClusterDecision):
    """The figures of a plan with uncertain inputs.

    `kept` is the share of the scenarios in which it meets all targets, and `adverse` has the inputs of the one at the
    required confidence. A search holds thousands of verdicts, so these do not keep their sampled plans.
    `decide` evaluates a single scenario.
    """

    plan: ClusterDescription
    kept: float
    adverse: Mapping[str, float]
    decide: Callable[[ClusterDescription], ClusterDecision]
    _shares: dict[str, float] = field(default_factory=dict)

    @cached_property
    def _today(self) -> Scenarios:
        return Scenarios.of(self.plan, DEFAULT_SCENARIO_COUNT)

    @cached_property
    def scenarios(self) -> Odds:
        """The nodes that each scenario needs today. They take much longer than `kept`."""
        return odds_of(self._today)

    @property
    def _may_shrink(self) -> bool:
        """False: fewer nodes must reach the confidence, so they come from `search`."""
        return False

    @property
    def confidence(self) -> float:
        """The share of the scenarios in which all targets must be met."""
        return self.planned.stated_targets.confidence or DEFAULT_CONFIDENCE

    @property
    def holds(self) -> bool:
        """Whether every target is met wherever it applies, and in enough scenarios of the uncertain inputs."""
        return super().holds and self.kept >= self.confidence

    @property
    def is_only_overdue(self) -> bool:
        """Whether the lead time is missed, and enough scenarios meet all other targets."""
        return super().is_only_overdue and self.kept >= self.confidence

    @cached_property
    def verdict_estimates(self) -> list[Estimate]:
        """The guesses within whose range the verdict changes. They are tried at the medians, so these must agree."""
        return super().verdict_estimates if self.holds or self.missed else []

    @cached_property
    def planned_inputs(self) -> dict[str, float]:
        """The inputs of the scenario at the required confidence, for which a forecast plans. Growth keeps its range."""
        return {key: value for key, value in self.adverse.items() if key != GROWTH_KEY}

    @cached_property
    def _planned_scenario(self) -> ClusterDescription:
        return with_inputs(self.plan, self.planned_inputs)

    @cached_property
    def outlook(self) -> Outlook | None:
        """The forecast of the scenario at the required confidence, or None if nothing changes with time."""
        outlook = super().outlook
        return self.decide(self._planned_scenario).outlook if outlook is not None and self.planned_inputs else outlook

    def _months_of(self, fix: Fix[ClusterModel], outlook: Outlook) -> int | None:
        return outlook.months_lasting(self._planned_scenario._model_with(fix.change))

    @cached_property
    def _later_scenarios(self) -> Odds:
        """The scenarios at the horizon. They are today's if the plan does not grow."""
        return odds_of(self._today.at_horizon()) if self.horizon else self.scenarios

    @cached_property
    def horizon_search(self) -> Search[ClusterModel]:
        """The changes that reach the required confidence. Without a machine, nodes are preferred if they do."""
        node_search = self._search_nodes()
        node_fixes = node_search.options if node_search.lasts_horizon else ()
        lasts_horizon = self.holds and self._later_scenarios.kept >= self.confidence
        if lasts_horizon or (node_fixes and not can_change_machine(self.planned.design)):
            return node_search
        inputs = adverse_inputs(self._today.at_horizon(), self.confidence)
        fixes = next((fixes for fixes in map(self._confirmed_fixes, inputs) if fixes is not None), [])
        if not fixes:
            return node_search
        fixes += [replace(fix, grown_model=self.grown(fix.model)) for fix in node_fixes]
        return search_with_context(ranked_search(roles_of(on_sufficient_machines(fixes))), self.calibrated)

    def sizing_basis(self, horizon: float) -> str:
        """Empty: the options reach the stated confidence."""
        return ""

    def _search_nodes(self) -> Search[ClusterModel]:
        """Return the node count that reaches the required confidence. It can be lower than today's."""
        nodes_today = self.scenarios.nodes_for(self.confidence)
        nodes_later = self._later_scenarios.nodes_for(self.confidence)
        lasts_horizon = not math.isinf(nodes_later)
        nodes = max(nodes_today, nodes_later) if lasts_horizon else nodes_today
        current_nodes = self.planned.design.nodes
        grows_later = nodes > max(nodes_today, current_nodes)
        if math.isinf(nodes) or (self.holds and not grows_later and (nodes >= current_nodes or not lasts_horizon)):
            return Search()
        fix = confirmed(self.planned, self.planned.with_nodes(int(nodes)), rebuild=self.rebuild)
        if fix is not None and not holds(fix.model):
            return Search(over_budget=fix)
        if fix is None or (self.holds and not grows_later):
            return Search(fix)
        return search_of([fix])._replace(lasts_horizon=lasts_horizon)

    def _confirmed_fixes(self, inputs: Mapping[str, float]) -> list[Fix[ClusterModel]] | None:
        """Return the options of one scenario that change more than the nodes, and reach the confidence.

        The result is None if the scenario is too mild: it needs no change, or the first of these options falls short.
        """
        decision = self.decide(with_inputs(self.plan, inputs))
        if decision.holds and decision.lasts_horizon:
            return None
        fixes = [self._confirmed_fix(fix) for fix in decision.search.options if fix.remedies]
        return None if fixes and fixes[0] is None else list(filter(None, fixes))

    def _confirmed_fix(self, scenario_fix: Fix[ClusterModel]) -> Fix[ClusterModel] | None:
        ahead = None if self.at_horizon is self.planned else self.grown
        fix = confirmed(self.planned, scenario_fix.model, scenario_fix.remedies, self.rebuild, ahead)
        if fix is None or not fix.change or not fix.is_within_budget:
            return None
        return fix if self._share_met(fix.change) >= self.confidence else None

    def _share_met(self, change: Change) -> float:
        """Return the share of the scenarios in which a change meets all targets, today or at the horizon if lower."""
        if (key := repr(change)) not in self._shares:
            plan = self.plan._varied(change)
            if not plan.uncertain:  # the confirmed change has replaced the last range
                return 1.0
            today = Scenarios.of(plan, DEFAULT_SCENARIO_COUNT)
            dates = (today, today.at_horizon()) if self.horizon else (today,)
            self._shares[key] = min(scenarios.kept for scenarios in dates)
        return self._shares[key]

    def _chance_of(self, fix: Fix[ClusterModel]) -> float | None:
        return self._share_met(fix.change) if fix.remedies else self._later_scenarios._share_with(fix.nodes)
