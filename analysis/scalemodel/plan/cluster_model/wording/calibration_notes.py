"""The notes and warnings of a plan that is calibrated from an observation."""

import math
from collections.abc import Iterator
from typing import Any, NamedTuple

from ....display import format_bytes, format_count, format_share, format_time
from ...machines.catalogue import MachineType
from ...wording.note import Note
from ...wording.text import counted, joined, listed
from ..design.calibration import Calibration, Correction, SampledValue
from ..state.corrections import LATENCY_KEYS
from ..state.state import Model, p99_seconds

MAX_PLAUSIBLE_FACTOR = 10.0
"""A correction beyond this factor, either way, suggests a wrong unit."""

MAX_ORDINARY_FACTOR = 100.0
"""The limit instead for slower requests and for less disk use, which complex queries and a warm cache explain."""

MIN_SHARE_OF_PEAK = 0.9
"""Share of the peak from which an observation counts as one of the peak."""

RELIABLE_CPU_RANGE = (0.10, 0.90)
"""The range of CPU utilisation within which an observation shows the cost of a request."""


LIKELY_MISTAKES = {
    "cpu": "the rate is per second and for all nodes, and that cpu is a share of all cores of the busiest node",
    "iops": "both rates are per second, the requests for all nodes and the IOPS for one",
    "disk_bandwidth": "both rates are per second, the requests for all nodes and the bytes for one",
    "network": "both rates are per second, the requests for all nodes and the bytes (not bits) for one",
    "read_p99": "it is not in another unit of time",
    "write_p99": "it is not in another unit of time",
}
"""What to check if a correction is implausibly large or small."""


class CalibratedComponent(NamedTuple):
    """A cluster or a component of a system that has an observation.

    Attributes
    ----------
    name : str
        Empty for a cluster.
    calibration : Calibration
    machine : MachineType, optional
        The machine that the plan has now.
    model : Model, optional
        None for a component that is a pool of identical nodes.
    table : str
        The component's table, such as "stores.orders"; empty for a cluster.
    """

    name: str
    calibration: Calibration
    machine: MachineType | None
    model: Model | None = None
    table: str = ""

    @property
    def observed_table(self) -> str:
        """The table that holds the observation."""
        return f"{self.table}.observed" if self.table else "observed"

    @property
    def of_name(self) -> str:
        """The words that attach a figure to the component; empty for a cluster."""
        return f" of {self.name}" if self.name else ""

    @property
    def sampled(self) -> dict[str, SampledValue]:
        """The values of the observation that were taken from Series, by key."""
        return {key: value for key, value in self.calibration.observation.items() if isinstance(value, SampledValue)}

    def rows(self) -> list[dict[str, Any]]:
        """Return each measurement with the model's figure before the correction, for JSON."""
        return [
            {"component": self.name or "cluster", "resource": resource, "observed": observed, "modelled": modelled}
            for resource, observed, modelled, *_ in self.calibration.corrections
        ]


def calibrated_cluster(model: Model, name: str = "", table: str = "") -> tuple[CalibratedComponent, ...]:
    """Return a cluster or a store as a calibrated component; nothing if it has no observation."""
    node = model.design.node
    if node.calibration is None:
        return ()
    return (CalibratedComponent(name, node.calibration, node.machine, model, table),)


def observed_design_note(component: CalibratedComponent) -> str:
    """Describe the load and the design that were observed."""
    design = component.calibration.design
    machine = f" of {design.machine.name}" if design.machine else ""
    nodes = "" if design.nodes is None else f" on {counted(design.nodes, 'node')}{machine}"
    parts = [f"{format_count(design.rate)} requests/s{nodes}"]
    if design.replicas is not None:
        parts += [f"{format_share(design.read_fraction or 0.0)} reads", counted(design.replicas, "replica")]
        parts += [f"consistency {design.consistency}", "a cache" if design.has_cache else "no cache"]
    return f"Observed design{component.of_name}: {'; '.join(parts)}."


def grown_disk_note(component: CalibratedComponent) -> Note:
    """Say by how much the observed data of a log was enlarged. A plan cannot tell growth from a quiet hour."""
    growth = round(component.calibration._log_growth, 2)
    data = component.calibration.value("disk")
    if growth == 1 or data is None:
        return Note("")
    key = f"{component.table or 'workload'}.data"
    label = f"that {component.observed_table}.disk has grown {growth:g} times with the mean load"
    action = f'if a quiet hour was observed, replace it by {key} = "{format_bytes(data, decimal=True)}"'
    return Note(f"Assumed: {label} ({action}).", "assumed", label, key, action)


def samples_text(component: CalibratedComponent) -> str:
    """Say which samples of its Series an observation uses. Empty if it was stated in numbers."""
    keys_by_source: dict[str, list[str]] = {}
    for key, value in component.sampled.items():
        keys_by_source.setdefault(value.source, []).append(joined(key, value.text))
    clauses = "; ".join(f"{listed(keys)} ({source})" for source, keys in keys_by_source.items())
    return clauses and f"Observed peak{component.of_name}: {clauses}."


def calibration_warnings(component: CalibratedComponent, peak_rate: float) -> Iterator[str]:
    """Yield a warning for each measurement that is not used, implausible or unreliable."""
    calibration = component.calibration
    if keys := [f"observed.{correction.resource}" for correction in calibration.dropped]:
        subject = f"{listed(keys)}{component.of_name} {'are' if len(keys) > 1 else 'is'} not used"
        if component.model is not None and component.model.design.placing.system != calibration.design.system:
            yield f"{subject}, because the measured store was {calibration.design.system}. The defaults apply instead."
        else:
            yield f"{subject}, because a changed key replaces the measurement."
    for correction in calibration.corrections:
        yield from filter(None, [_factor_warning(component, correction)])
    yield from _distant_region_texts(component)
    cpu = calibration.of("cpu")
    min_cpu = 0.0 if calibration.design.rate >= MIN_SHARE_OF_PEAK * peak_rate else RELIABLE_CPU_RANGE[0]
    if cpu is not None and not min_cpu <= cpu.observed <= RELIABLE_CPU_RANGE[1]:
        consequence = (
            "which does not show the cost of a request. Observe at the daily peak."
            if cpu.observed < RELIABLE_CPU_RANGE[0]
            else "so requests may have been held back. Observe at a lower load."
        )
        yield f"Warning: the observed CPU{component.of_name} is {format_share(cpu.observed)}, {consequence}"
    cache = None if component.model is None else component.model.design.cache
    if cache is not None and calibration.of("hits") is not None:
        observed_policy = calibration.design_tables["cache"].get("policy") or "lru"
        if cache.policy != observed_policy:
            yield (
                f"Warning: the policy {cache.policy} keeps the hit ratio{component.of_name} that was observed with "
                f"{observed_policy}. Only a trace can compare policies."
            )


def _distant_region_texts(component: CalibratedComponent) -> Iterator[str]:
    """Give both p99s, where round trips alone keep the clients of a region above the observed one."""
    calibration = component.calibration
    for key, regions in calibration._latency_regions.items():
        correction = calibration.of(key)
        if correction is not None and 0 < len(regions) < len(calibration._model.design.regions):
            slowest = p99_seconds(calibration._model.under(calibration.design.rate), LATENCY_KEYS[key])
            yield (
                f"A distant region is slower than the observed one: observed.{key}{component.of_name} is "
                f"{format_time(correction.observed)}, but round trips make it {format_time(slowest)} there."
            )


def _factor_warning(component: CalibratedComponent, correction: Correction) -> str:
    factor = correction.amount
    ordinary_resources = ("cpu", "read_p99", "write_p99") if factor > 1 else ("iops", "disk_bandwidth")
    max_factor = MAX_ORDINARY_FACTOR if correction.resource in ordinary_resources else MAX_PLAUSIBLE_FACTOR
    if correction.kind != "factor" or not factor or abs(math.log(factor)) <= math.log(max_factor):
        return ""
    comparison = f"{factor:,.0f} times" if factor > 1 else f"1/{1 / factor:,.0f} of"
    return joined(
        f"Warning: observed.{correction.resource}{component.of_name} is {comparison} the model's figure.",
        f"Check that {LIKELY_MISTAKES[correction.resource]}.",
    )
