"""The plan with the node that a load test has measured: its verdict, the change that it needs, and the next test."""

from copy import copy
from dataclasses import dataclass, replace
from functools import cached_property, partial
from typing import Any

from ...._planner.fix import Fix
from ...._planner.interface import Change
from ...cluster_model.checks.situations import ClusterSituation
from ...cluster_model.model import ClusterModel, fewest_nodes
from ...cluster_model.state.state import Model
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.decision import Decision
from ...evaluation.evaluate import evaluate
from ...evaluation.options import Options
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.analysis import Analysis
from ..answer.subject_search import holds_with, options_of, ranked_fixes
from .load_profile import LoadCourse
from .measured_node import FittedNode
from .measured_plan import MeasuredPlan
from .tested_nodes import NodesUnderTest


@dataclass(frozen=True, eq=False, repr=False)
class LoadTestAnalysis(Analysis):
    """The figures of `LoadTests`. `measured_node` is None if no load test has been run yet."""

    measured_node: FittedNode | None
    tested_nodes: int

    @cached_property
    def measurements(self) -> MeasuredPlan | None:
        """The results of the test beside the plan's other inputs."""
        return None if self.measured_node is None else MeasuredPlan(self.plan, self.measured_node)

    @property
    def measured_settings(self) -> dict[str, Any]:
        """The plan's settings that the test has measured, such as `cluster.capacity`."""
        return {} if self.measurements is None else self.measurements.settings

    @cached_property
    def measured_plan(self) -> ClusterDescription:
        """The plan with the measured capacity and latencies of a node."""
        return self.plan._varied(self.measured_settings) if self.measured_settings else self.plan

    @cached_property
    def measured_evaluation(self) -> Evaluation:
        """The evaluation of `measured_plan`."""
        return self.evaluation if self.measured_node is None else evaluate(self.measured_plan)

    @property
    def measured_decision(self) -> Decision[ClusterModel]:
        """The figures of `measured_evaluation`."""
        return self.measured_evaluation._decision

    @cached_property
    def fix(self) -> Fix[Any] | None:
        """The change with which the measured node meets the targets. It also sets the measured values."""
        fix = None if self.measured_node is None else self.measured_decision.fix
        if fix is None or not holds_with(self.measured_plan, fix.change):
            return None
        return replace(fix, change={**self.measured_settings, **fix.change})

    @cached_property
    def options(self) -> Options:
        """The options of the plan with the measured node. Each change includes the measured values."""
        decision = self.measured_decision
        if self.measured_node is None:
            return options_of(decision, ranked_fixes(decision, None, is_optional=False), self.moves)
        options = copy(decision.options)
        options[:] = [replace(option, change={**self.measured_settings, **option.change}) for option in options]
        return options

    @cached_property
    def at_horizon(self) -> Evaluation:
        """The cluster of measured nodes under the demand of the planning horizon."""
        return self._at_horizon(self.measured_plan)

    def _at_horizon(self, plan: ClusterDescription) -> Evaluation:
        model = Model(plan.design, replace(self.measured_decision.at_horizon.workload, growth=0.0))
        rebuild = partial(self._changed_at_horizon, plan)
        return Evaluation(plan.title, model, plan.targets, _rebuild=rebuild, _stated=plan.value)

    def _changed_at_horizon(self, plan: ClusterDescription, change: Change) -> ClusterModel:
        return self.measured_decision.grown(plan._model_with(change))

    @cached_property
    def beyond_bound(self) -> Evaluation | None:
        """The cluster of far faster nodes at the horizon, if it meets a target that a lower bound cannot confirm."""
        if self.measurements is None or not self.measurements.uses_bound or self.at_horizon.holds:
            return None
        faster = self._at_horizon(self.plan._varied(self.measurements.settings_without_limit))
        return faster if len(faster._decision.missed) < len(self.at_horizon._decision.missed) else None

    @property
    def when(self) -> str:
        """The planning horizon as a phrase, such as " in a year". Empty if the load does not grow."""
        period = self.measured_decision.period(self.measured_decision.horizon)
        return f" in {period}" if period else ""

    @cached_property
    def busiest_situation(self) -> ClusterSituation:
        """The situation at the horizon, among those in which targets apply, with the highest load on one node."""
        states = self.at_horizon._decision.states
        with_targets = [situation for situation in states if situation.asked]
        return max(with_targets, key=lambda situation: states[situation].cpu.utilisation.median)

    @cached_property
    def busiest_node_rate(self) -> float:
        """Operations per second of the busiest node at the horizon, in the worst situation in which targets apply."""
        state = self.at_horizon._decision.states[self.busiest_situation]
        return state.cpu.utilisation.median * self.measured_plan.design.capacity

    @property
    def matching_rate(self) -> float:
        """The requests per second that give each tested node the load of the busiest node.

        A lower bound confirms a limit on the utilisation only if the test includes that headroom.
        """
        rate = self.busiest_node_rate * self.tested_nodes / self.tested.operations
        return rate if self.beyond_bound is None else rate / (self.plan.targets.utilisation or 1.0)

    @cached_property
    def tested(self) -> NodesUnderTest:
        """The tested nodes under the plan's share of reads."""
        return NodesUnderTest.like(self.measured_plan.design, self.tested_nodes, self.plan.workload.read_fraction)

    @cached_property
    def next_test(self) -> LoadCourse:
        """The plan's load profile, scaled so that each tested node gets the load of the busiest node."""
        share = self.matching_rate / self._highest_planned_rate
        return LoadCourse(self.plan, float(f"{share:.3g}"))

    @property
    def next_test_rate(self) -> float:
        """The highest requests per second of the next test."""
        return self.next_test.share * self._highest_planned_rate

    @property
    def _highest_planned_rate(self) -> float:
        return max(moment.rate for moment in LoadCourse(self.plan).moments)

    @cached_property
    def nodes(self) -> int | None:
        """The minimum node count at the horizon, or None if no count meets the targets."""
        return fewest_nodes(self.at_horizon.model.design, self.at_horizon.model.workload, self.plan.targets)

    @cached_property
    def nodes_at_low_end(self) -> int | None:
        """The fewest nodes at the low end of the measured capacity."""
        if self.measurements is None or not self.measurements.uses_tested_capacity:
            return self.nodes
        slow_design = replace(self.at_horizon.model.design, capacity=self.measurements.capacity.low)
        return fewest_nodes(slow_design, self.at_horizon.model.workload, self.plan.targets)
