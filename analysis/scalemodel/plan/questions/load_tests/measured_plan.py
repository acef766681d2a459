"""The settings that a load test gives a plan, and the plan's inputs that disagree with the test.

Of two measurements, the less favourable one decides. A test outranks a guess, and a lower bound outranks nothing that
was observed.
"""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, NamedTuple

from ....measured.load import Estimate, MeasuredLoad
from ....stores.any_store import CONTENTION_KEY
from ...cluster_model.state.corrections import TIE_MARGIN, is_observed
from ...cluster_model.state.resources import CPU, DISK_BANDWIDTH, DISK_OPERATIONS, OBSERVED_KEYS
from ...cluster_model.state.state import Model, State, p99_seconds, state_at_peak
from ...file.descriptions.cluster_description import ClusterDescription
from ...file.inputs.lower_bound import BOUND_KEY, BOUND_REMOVALS, replacing_bound
from ...file.inputs.stated_load import requests_per_stated_request
from .measured_node import FittedNode
from .tested_nodes import IDLE_CAPACITY, NodesUnderTest

CAPACITY_KEY = "cluster.capacity"
ERRORS_KEY = "risks.errors"

UNLIMITED_SPEED = 1000.0
"""The multiple of a lower bound that stands for a node of any speed."""


class Disagreement(NamedTuple):
    """A figure that both the test and `[observed]` give. `key` is that of the observation."""

    key: str
    tested: float
    observed: float
    uses_test: bool


def fitted_node(plan: ClusterDescription, load: MeasuredLoad, nodes: int) -> FittedNode:
    """Fit a node to a test of some nodes of a plan. A log without labels counts what `workload.rate` counts."""
    design = plan._varied({CAPACITY_KEY: IDLE_CAPACITY}).design  # a stated capacity changes some defaults
    read_fraction = plan.workload.read_fraction if load.read_fraction is None else load.read_fraction.value
    requests = requests_per_stated_request(plan._tables) if load.read_fraction is None else 1
    tested = NodesUnderTest.like(design, nodes, read_fraction)
    return FittedNode(load, nodes, requests * tested.operations, _planned_nodes=tested)


@dataclass(frozen=True, eq=False)
class MeasuredPlan:
    """A plan and the results of its load test."""

    plan: ClusterDescription
    node: FittedNode

    @property
    def capacity(self) -> Estimate:
        """The operations per second of a tested node."""
        return self.node.planned_capacity.estimate

    @property
    def served_rate(self) -> float:
        """The highest requests per second that the tested nodes sustained, as the log counts them."""
        return self.node._saturation_rate

    @cached_property
    def settings(self) -> dict[str, Any]:
        """The values that the plan takes from the test."""
        slower = {f"latency.{rival.key.removesuffix('_p99')}" for rival in self.latency_rivals if not rival.uses_test}
        latencies = {key: value for key, value in self._latency_settings.items() if key not in slower}
        return self._capacity_settings | latencies | self._error_settings | self._disk_settings()

    @property
    def settings_without_limit(self) -> dict[str, Any]:
        """The settings for a node that is far faster than its lower bound."""
        return (
            self.settings | self._disk_settings(UNLIMITED_SPEED) | {CAPACITY_KEY: UNLIMITED_SPEED * self.capacity.value}
        )

    # ---- the capacity

    @property
    def uses_tested_capacity(self) -> bool:
        """Whether the capacity is that of the test, and not that of an observed CPU."""
        return self.cpu_rival is None or self.cpu_rival.uses_test

    @property
    def uses_bound(self) -> bool:
        """Whether the capacity is a lower bound."""
        return self.uses_tested_capacity and self.node.is_lower_bound

    @cached_property
    def cpu_rival(self) -> Disagreement | None:
        """Both capacities, if the CPU was observed. A saturated test replaces an observation of other processors."""
        node = self.plan.design.node
        if node.calibration is None or not node.calibration.of("cpu"):
            return None
        if node.calibration.on_other_family(node.machine) and not self.node.is_lower_bound:
            return None
        tested = self.capacity.value
        observed = tested * _at_peak(self._with_tested_capacity).resources[CPU] / _at_peak(self.plan).resources[CPU]
        return Disagreement("cpu", tested, observed, uses_test=tested < observed and not self.node.is_lower_bound)

    @cached_property
    def _with_tested_capacity(self) -> ClusterDescription:
        return self.plan._varied(replacing_bound(self.plan._tables, {CAPACITY_KEY: self.capacity.value}))

    @property
    def _capacity_settings(self) -> dict[str, Any]:
        capacity = {CAPACITY_KEY: self.capacity.value}
        if self.uses_bound:
            return BOUND_REMOVALS | capacity | {BOUND_KEY: True}
        return replacing_bound(self.plan._tables, capacity) if self.uses_tested_capacity else {}

    # ---- the latencies and the errors

    @cached_property
    def _latency_settings(self) -> dict[str, Any]:
        """The latencies of one idle replica. A test with only one load cannot measure the contention."""
        latencies = {f"latency.{name}": value for name, value in self.node.tables.get("latency", {}).items()}
        if self.node.is_lower_bound and not self.uses_bound:
            latencies.pop(CONTENTION_KEY, None)  # it was fitted against the bound
        if CONTENTION_KEY in latencies:
            return latencies
        contention = self.plan._varied(self._capacity_settings | latencies).design.latency.contention
        return {f"latency.{side}": value for side, value in self.node._replica_percentiles(contention).items()}

    @cached_property
    def latency_rivals(self) -> list[Disagreement]:
        """Both p99s at the observed load, for each side that was tested and observed."""
        calibration = self.plan.design.node.calibration
        sides = [side for side in self.node.laws if is_observed(self.plan.design, f"{side}_p99")]
        if calibration is None or not sides:
            return []
        # The observed design keeps its own utilisation, so that only the latency of a replica differs.
        observed_model = calibration._model
        tested_latency = self.plan._varied(self._capacity_settings | self._latency_settings).design.latency
        tested_model = Model(replace(observed_model.design, latency=tested_latency), observed_model.workload)
        rivals = []
        for side in sides:
            regions = calibration._latency_regions.get(f"{side}_p99", ())
            tested, observed = (
                p99_seconds(model.under(calibration.design.rate), f"{side}s", regions)
                for model in (tested_model, observed_model)
            )
            rivals.append(Disagreement(f"{side}_p99", tested, observed, uses_test=tested > observed))
        return rivals

    @property
    def failed_share(self) -> float:
        """The share of the test's requests that failed below the capacity."""
        return self.node._errors().estimate.value

    @property
    def _error_settings(self) -> dict[str, float]:
        return {ERRORS_KEY: self.failed_share} if self.failed_share > self.plan.design.risks.errors else {}

    # ---- the other resources

    @cached_property
    def overloads(self) -> dict[str, float]:
        """The modelled utilisation at the tested load, for each resource that could not have served that load."""
        plan = self._with_tested_capacity
        workload = replace(plan.workload, read_fraction=self.node._tested.read_fraction)
        uses = state_at_peak(Model(replace(plan.design, cache=None), workload)).resources
        return {name: uses[name] / uses[CPU] for name in uses if name in OBSERVED_KEYS and uses[name] > uses[CPU]}

    def is_guessed(self, resource: str) -> bool:
        """Return whether the use of a resource is a guess. A log writes each byte once, so its bandwidth is none."""
        design = self.plan.design
        is_disk = resource == DISK_OPERATIONS or (resource == DISK_BANDWIDTH and not design.placing.sequential)
        return is_disk and not is_observed(design, OBSERVED_KEYS[resource])

    def _disk_settings(self, speed: float = 1.0) -> dict[str, float]:
        """Return the guessed costs of a disk with which it serves a multiple of the tested load."""
        placing = self.plan.design.placing
        factors = {
            name: (1 - TIE_MARGIN) / (speed * use) for name, use in self.overloads.items() if self.is_guessed(name)
        }
        settings = {}
        if factor := factors.get(DISK_OPERATIONS):
            settings["placement.io_per_read"] = factor * placing.io_per_read
            settings["placement.io_per_write"] = factor * placing.io_per_write
        if factor := factors.get(DISK_BANDWIDTH):  # each byte is still written once
            amplification = placing.write_amplification
            settings["placement.write_amplification"] = max(factor * amplification, min(amplification, 1.0))
        return settings


def _at_peak(plan: ClusterDescription) -> State:
    return state_at_peak(Model(plan.design, plan.workload))
