"""The inputs of a cluster or a system that a sensitivity analysis varies, each with a low and a high value."""

import math
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from heapq import nlargest
from typing import Any, NamedTuple

from ...._base.unit_names import Kind
from ...._io.files import HeldData
from ...._values.quantity import quantity
from ....services.components import Part, Request, System
from ....services.queue_rules import QueueRules
from ....stores.any_store import CONTENTION_KEY
from ....stores.resources import CPU_UNCERTAINTY
from ...cluster_model.checks.targets import MEASURES
from ...cluster_model.design.calibration import Calibration
from ...cluster_model.guesses import CONTENTION_RANGE, DOWNTIME_UNCERTAINTY, LATENCY_UNCERTAINTY
from ...cluster_model.state.corrections import LATENCY_KEYS
from ...file.descriptions.cluster_description import ClusterDescription
from ...file.descriptions.system_defaults import own_tables, store_tables
from ...file.descriptions.system_description import SystemDescription
from ...file.inputs.editing import BaseDescription, number_of
from ...file.tables.latency import MAX_CONTENTION, latency_table_of
from ...forecasting.outlook import at_horizon
from ...system_model.measurements import AVAILABILITY, TIMES
from ...system_model.sizes import file_key, store_key
from ...system_model.store_component import StoreRules
from ..design_figures import nodes_of
from ..system_sizes import corrected, fewest_nodes
from .varied_history import with_forecast_of

TIME_KEYS = re.compile(r"p\d+|mean|value|constant|scale|read|write|(write_)?per_kb")
"""Keys of a latency or of a CPU cost whose values are times."""

UNSCALED_KEYS = ("law", "shape", "contention")
"""Keys of a latency that stay as they are when it is scaled."""

DISPLAY_KEYS = ("p99", "read", "node")
"""The keys whose value is displayed for an input that is a table, in order of preference."""

MAX_OBSERVED_CPU = 0.99
"""The highest CPU utilisation to which an observed one is raised."""

MAX_REQUESTS_VARIED = 6
"""The number of requests whose load is varied. Those with the highest load are chosen."""

MAX_COMPONENTS_VARIED = 12
"""The number of components whose figures are varied. Those that need the most nodes are chosen."""

BANDWIDTH_UNCERTAINTY = 2.0
"""Factor by which the default bandwidth of a broker may be wrong."""


class VariedInput(NamedTuple):
    """An input with its low and its high value.

    Attributes
    ----------
    key : str
    low, high : float or mapping
        Values as the plan file has them, in base units.
    default : bool
        Whether the plan leaves it to a default.
    held : mapping
        Defaults that would change when the input is stated, and are therefore stated with it.
    """

    key: str
    low: Any
    high: Any
    default: bool = False
    held: Mapping[str, Any] = frozendict()

    def keys_for(self, value: Any) -> dict[str, Any]:
        """Return the change that gives the input a value."""
        return {self.key: value, **self.held}

    def applied_to[P: BaseDescription](self, plan: P, value: Any) -> P:
        """Return a plan in which the input has a value. A history keeps its band, as it does in the plan itself."""
        return with_forecast_of(plan, plan._varied(self.keys_for(value)))


def cluster_inputs(plan: ClusterDescription, swing: float) -> list[VariedInput]:
    """Return the uncertain inputs of a cluster with their 5th and 95th percentiles, then the others."""
    inputs = {key: VariedInput(key, quantiles.p5, quantiles.p95) for key, quantiles in plan.uncertain.items()}
    for varied_input in _certain_inputs(plan, swing):
        inputs.setdefault(varied_input.key, varied_input)
    return list(inputs.values())


def _certain_inputs(plan: ClusterDescription, swing: float) -> Iterator[VariedInput]:
    targets = plan.targets.given
    for key, rate in plan._rates.items():
        yield input_around(key, rate, swing)
    yield from load_inputs(plan, swing)
    yield from node_inputs(plan, swing, with_latency=any(MEASURES[name].percentile for name in targets))
    for default in plan.assumed:
        if default.key.startswith("risks.down") and "availability" in targets:
            yield from default_input(default.key, default.value, DOWNTIME_UNCERTAINTY, "share")
    for name in ("read_fraction", "alpha", "object_bytes", "objects", "data", "retention"):
        key = f"workload.{name}"
        if plan.value(key) is not None and key not in plan.uncertain:
            varied_input = input_around(
                key, number_of(plan, key), swing, maximum=1.0 if name == "read_fraction" else math.inf
            )
            yield (
                varied_input._replace(low=math.ceil(varied_input.low), high=math.ceil(varied_input.high))
                if name == "objects"
                else varied_input
            )


class SystemVariations:
    """The inputs of a system. Each variation sizes only the group of components that its input affects."""

    def __init__(self, plan: SystemDescription, swing: float) -> None:
        self._plan = plan
        self._swing = swing
        system = corrected(at_horizon(plan)[0].system)
        self._corrections = system._corrections
        self._smallest_system = fewest_nodes(system)
        parts = (self._smallest_system or plan.system).parts.values()
        self._requests = nlargest(
            MAX_REQUESTS_VARIED, plan.system.requests, lambda request: request.users or request.rate
        )
        self._parts = nlargest(MAX_COMPONENTS_VARIED, parts, lambda part: part.nodes)

    @property
    def nodes(self) -> float:
        """The nodes that are needed with the plan's own inputs."""
        return _node_count(self._smallest_system)

    @property
    def note(self) -> str:
        """Which inputs were left out. Empty if none were."""
        system = self._plan.system
        if len(self._requests) == len(system.requests) and len(self._parts) == len(system.parts):
            return ""
        components = f"{len(self._parts)} largest of {len(system.parts):,} components"
        requests = f"{len(self._requests)} busiest of {len(system.requests):,} requests"
        return f"Only the {requests} and the {components} were varied."

    def nodes_with(self, entry: VariedInput, value: object) -> float:
        """Return the nodes that are needed with another value of an input."""
        system = replace(at_horizon(entry.applied_to(self._plan, value))[0].system, _corrections=self._corrections)
        return _node_count(fewest_nodes(system))

    def inputs(self) -> Iterator[VariedInput]:
        """Yield the loads, the figures of the components, and the default risks where a target depends on them."""
        plan = self._plan
        metrics = {target.metric for target in plan._model.targets if target.limit is not None}
        yield from load_inputs(plan, self._swing)
        if plan.value("workload.history") is None:  # a history sets the sum of the rates
            yield from map(self._load_input, self._requests)
        for part in self._parts:
            yield from self._component_inputs(part, with_latency=not metrics.isdisjoint(TIMES))
        if AVAILABILITY in metrics and plan.value("risks.down") is None:
            yield from default_input("risks.down", plan.system.down, DOWNTIME_UNCERTAINTY, "share")

    def _load_input(self, request: Request) -> VariedInput:
        if not request.users:
            return input_around(f"requests.{request.name}.rate", request.rate, self._swing)
        users = input_around(f"requests.{request.name}.users", request.users, self._swing, minimum=1)
        return users._replace(low=math.floor(users.low), high=math.ceil(users.high))

    def _component_inputs(self, part: Part, *, with_latency: bool) -> Iterator[VariedInput]:
        plan = self._plan
        swing = self._swing
        capacity_key, latency_key, bandwidth_key = (file_key(part, key) for key in ("capacity", "latency", "bandwidth"))
        if isinstance(part.rules, StoreRules):
            yield from self._store_inputs(part, with_latency=with_latency)
            return
        calibration = plan._pool_calibrations.get(file_key(part, "").removesuffix("."))
        yield from observed_inputs(calibration, file_key(part, "observed"), swing)
        if plan.value(capacity_key) is not None:
            yield from scaled_input(capacity_key, number_of(plan, capacity_key), 1 - swing, 1 + swing, "count")
        if plan.value(latency_key) is not None and (with_latency or part.capacity is None):
            yield from scaled_input(latency_key, plan.value(latency_key), 1 - swing, 1 + swing)
        if 0 < part.hits < 1 and not (calibration and calibration.of("hits")):
            yield _hits_input(file_key(part, "hits"), part.hits, swing)
        if isinstance(part.rules, QueueRules) and (bandwidth := part.rules.queue.broker_bandwidth):
            if part.rules.queue.default_bandwidth is not None:
                yield from default_input(bandwidth_key, bandwidth, BANDWIDTH_UNCERTAINTY, "bytes")
            elif plan.value(bandwidth_key) is not None:
                yield input_around(bandwidth_key, bandwidth, swing)

    def _store_inputs(self, part: Part, *, with_latency: bool) -> Iterator[VariedInput]:
        """Yield the inputs of a store as a cluster has them. The latencies in a store's own file stay as they are."""
        table = self._plan._stated_value(f"stores.{part.name}")
        latency_key = file_key(part, "latency")
        path = table if isinstance(table, str) else table.get("plan")
        tables = store_tables(table) if path is None else own_tables(table)
        if isinstance(part.rules, StoreRules) and part.rules.design.node.calibration is not None:
            tables["observed"] = part.rules.design.node.calibration
        stated_latency = self._plan.value(latency_key)
        has_single_latency = stated_latency is not None and not (
            isinstance(stated_latency, Mapping) and stated_latency == latency_table_of(stated_latency)
        )
        if with_latency and has_single_latency:
            yield from scaled_input(latency_key, stated_latency, 1 - self._swing, 1 + self._swing)
        with_side_latencies = with_latency and not has_single_latency and (path is None or "latency" not in tables)
        for varied_input in node_inputs(ClusterDescription.of(**tables), self._swing, with_latency=with_side_latencies):
            fixed_values = {file_key(part, key): value for key, value in varied_input.held.items()}
            yield varied_input._replace(key=file_key(part, store_key(varied_input.key)), held=fixed_values)


def load_inputs(plan: BaseDescription, swing: float) -> Iterator[VariedInput]:
    """Yield the peak and the growth of any plan, where it has them."""
    demand = plan._model.demand
    if demand.peak > 1 or plan.value("workload.peak") is not None:
        yield input_around("workload.peak", demand.peak, swing, minimum=1.0)
    if demand.growth > 0:
        yield input_around("workload.growth", demand.growth, swing)


def node_inputs(plan: ClusterDescription, swing: float, *, with_latency: bool) -> Iterator[VariedInput]:
    """Yield the speed of a node, and its latency if a target depends on that."""
    design = plan.design
    defaults = {default.key: default.value for default in plan.assumed}
    calibration = design.node.calibration
    yield from observed_inputs(calibration, "observed", swing, with_latency=with_latency)
    if plan.value("cluster.capacity") is not None:
        yield input_around("cluster.capacity", design.capacity, swing)
    elif not design.placing.is_serverless and not (calibration and calibration.of("cpu")):
        speed_kinds: Mapping[str, Kind] = {"cluster.operations_per_vcpu": "count", "cluster.cpu": "seconds"}
        for key, kind in speed_kinds.items():
            if key in defaults:
                yield from default_input(key, defaults[key], CPU_UNCERTAINTY, kind)
            elif plan.value(key) is not None and key not in plan.uncertain:
                yield from scaled_input(key, number_of(plan, key), 1 - swing, 1 + swing, kind)
    if with_latency:
        yield from _latency_inputs(plan, defaults, swing)


def _latency_inputs(plan: ClusterDescription, defaults: Mapping[str, Any], swing: float) -> Iterator[VariedInput]:
    contention = plan.design.latency.contention
    if contention and CONTENTION_KEY not in defaults:
        yield input_around(CONTENTION_KEY, contention, swing, maximum=MAX_CONTENTION)
    elif contention and "latency.read" not in defaults:
        yield VariedInput(CONTENTION_KEY, *CONTENTION_RANGE, default=True)
    for key in ("latency.read", "latency.write"):
        if key in defaults:
            for varied_input in default_input(key, defaults[key], LATENCY_UNCERTAINTY):
                yield varied_input._replace(held={CONTENTION_KEY: contention})
        elif plan.value(key) is not None:
            yield from scaled_input(key, plan.value(key), 1 - swing, 1 + swing)


def observed_inputs(
    calibration: Calibration | None, table: str, swing: float, *, with_latency: bool = False
) -> Iterator[VariedInput]:
    """Yield the measurements that stand for the speed of a node, for its latency and for the cache hits."""
    for correction in calibration.corrections if calibration else ():
        key = f"{table}.{correction.resource}"
        if correction.resource == "cpu":
            yield input_around(key, correction.observed, swing, maximum=max(MAX_OBSERVED_CPU, correction.observed))
        elif correction.resource == "hits":
            # An observed hit ratio must stay above 0.
            yield _hits_input(key, correction.observed, swing, min_hits=correction.observed / 2)
        elif correction.resource == "iops" or (with_latency and correction.resource in LATENCY_KEYS):
            yield input_around(key, correction.observed, swing)


def _hits_input(key: str, hits: float, swing: float, min_hits: float = 0.0) -> VariedInput:
    """Vary the misses of a cache, because they are the load on what lies behind it."""
    misses = input_around("", 1 - hits, swing, maximum=1 - min_hits)
    return VariedInput(key, 1 - misses.high, 1 - misses.low)


def display_value(value: Any) -> float:
    """Return the number that stands for the value of an input."""
    if not isinstance(value, Mapping):
        return float(value)
    numbers = {key: number for key, number in value.items() if key not in UNSCALED_KEYS}
    return float(next((numbers[key] for key in DISPLAY_KEYS if key in numbers), max(numbers.values())))


def input_around(key: str, value: float, swing: float, minimum: float = 0.0, maximum: float = math.inf) -> VariedInput:
    """Return an input that varies by the share `swing` below and above its value."""
    return VariedInput(key, max(value * (1 - swing), minimum), min(value * (1 + swing), maximum))


def scaled_input(key: str, value: Any, low: float, high: float, kind: Kind = "seconds") -> Iterator[VariedInput]:
    """Yield an input with multiples of its value, or of the values of its table, unless these are not all amounts."""
    if isinstance(value, HeldData):
        return  # samples or a distribution, for which no number stands
    if not isinstance(value, Mapping):
        yield VariedInput(key, low * quantity(value, kind, key), high * quantity(value, kind, key))
        return
    amounts = {name: amount for name, amount in value.items() if name not in UNSCALED_KEYS}
    if any(isinstance(amount, Mapping) for amount in amounts.values()):
        return  # quantiles, which are inputs of their own
    if amounts and (kind != "seconds" or all(map(TIME_KEYS.fullmatch, amounts))):
        base_amounts = {name: quantity(amount, kind, key) for name, amount in amounts.items()}
        scaled_tables = [
            {**value, **{name: factor * number for name, number in base_amounts.items()}} for factor in (low, high)
        ]
        yield VariedInput(key, scaled_tables[0], scaled_tables[1])


def default_input(key: str, value: Any, factor: float, kind: Kind = "seconds") -> Iterator[VariedInput]:
    """Yield a default, divided and multiplied by the factor by which it may be wrong."""
    return (varied_input._replace(default=True) for varied_input in scaled_input(key, value, 1 / factor, factor, kind))


def _node_count(system: System | None) -> float:
    return math.inf if system is None else float(nodes_of(system))
