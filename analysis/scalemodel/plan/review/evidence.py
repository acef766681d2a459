"""The evidence of a plan, and the rule that a change of the design or the targets cannot pass by editing it.

Evidence is a trace, a history, the mix of the requests, a downtime, a reading or a capacity.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from ...errors import InputError
from ..cluster_model.wording.calibration_notes import CalibratedComponent
from ..evaluation.verdict_parts import breaches
from ..file.descriptions.observed_design import value_of
from ..file.inputs.stated_speeds import MachineChange
from ..plan import Plan
from ..wording.text import joined, listed
from .observations import remeasured
from .plan_review import headroom_problems, least_change_text, review_alone
from .result import Problem, Review, ReviewPolicy
from .speeds import stated_speeds
from .targets import ChangedValue
from .version import Version

EVIDENCE_KEY = re.compile(
    r"(observed|trace|hits\.trace|hits$|history|data_history|read_fraction|capacity|operations_per_vcpu|cpu"
    r"|(risks\.)?down(\.\w+)?|risks\.failovers_per_year)(?=\.|$)"
)
"""How a key of evidence begins, within its table or its component."""

LOAD_TABLES = ("workload", "events", "requests", "latency", "risks", "explore")
"""The tables that describe no design."""

NO_TRAFFIC = 1e-9
"""The share of the mix that a new request has under the evidence of the base."""


def evidence_key(name: str, version: Version) -> str:
    """Return the key of the evidence that an input is part of, such as "workload.history". Empty for other inputs."""
    plan: Any = version.plan
    parts = () if isinstance(plan, Plan) else plan.system.parts.values()
    prefixes = [*(f"{part.kind}s.{part.name}." for part in parts), "cluster.", "workload.", ""]
    key = name if name.startswith("requests.") else name.rpartition(".toml, ")[2]  # a store may have its own file
    prefix = next(prefix for prefix in prefixes if key.startswith(prefix))
    match = EVIDENCE_KEY.match(key.removeprefix(prefix))
    return name.removesuffix(key) + prefix + match[0] if match else ""


def _states_a_guess(name: str, old: Version) -> bool:
    """Return whether a key settles a guess of the base."""
    guesses = old.evaluation._decision.variations
    settlements = (guess.settlement_for(component) for guess in guesses for component in guess.components or ("",))
    keys = {key for settlement in settlements for key in settlement.values}
    return name not in old.inputs and any(f"{name}.".startswith(f"{key}.") for key in keys)


def edits_only_evidence(inputs: Sequence[ChangedValue], old: Version, new: Version) -> bool:
    """Return whether a change only enters evidence or states guesses, so that it is judged as written.

    Another `read_fraction` does not count, because a reading belongs to the mix at which it was taken. Nor
    does a first `memory`, which can be less than the observed nodes had.
    """

    def is_entered(changed: ChangedValue) -> bool:
        key = evidence_key(changed.name, new)
        return bool(key) and not key.endswith("read_fraction") and not changed.is_deleted

    def is_stated(name: str) -> bool:
        return _states_a_guess(name, old) and not name.endswith(".memory")

    return all(is_entered(changed) or is_stated(changed.name) for changed in inputs)


def _changes_design(inputs: Sequence[ChangedValue], old: Version, new: Version) -> bool:
    def is_design(name: str) -> bool:
        is_load = name.partition(".")[0] in LOAD_TABLES and not (name.endswith(".calls") and name in old.inputs)
        return not (is_load or evidence_key(name, new) or evidence_key(name, old) or _states_a_guess(name, old))

    return any(is_design(changed.name) for changed in inputs)


def review_evidence(review: Review, old: Version, new: Version, policy: ReviewPolicy) -> None:
    """Fail a change of the design or the targets that would fail with the evidence of the base."""
    if type(old.plan) is not type(new.plan):
        return
    mix = _former_mix(old, new)
    if NO_TRAFFIC in mix.values():
        review.notes.append("The history sets the total load, so a new request lowers the rates of the others.")
    if review.failed or not (review.targets or _changes_design(review.inputs, old, new)):
        return
    former, names = _with_former_evidence(_former_values(review.inputs, old, new), mix, old, new)
    if names and (outcome := _failure(review.path, former, policy)):
        text = f"This change passes only with its new {listed(names)}. With the evidence of the base, {outcome}."
        hint = "If the new evidence is right, merge it first, in a pull request of its own."
        keys = tuple(name.strip("[]") for name in names)
        review.problems.append(Problem(joined(text, least_change_text(former)), keys, hint))


def _with_former_evidence(
    values: dict[str, Any], mix: dict[str, float], old: Version, new: Version
) -> tuple[Version, list[str]]:
    """Return a version with the evidence of the base that still fits its design, and the names of that evidence."""
    components = {f"[{component.observed_table}]": component for component in remeasured(old, new)}
    values = values | _former_capacities(old, new)
    for key, component in _replaced_readings(old, new).items():
        if key not in values:
            values[key] = None
            components[key] = component
    changes = {key: {key: value} for key, value in values.items()} | ({"mix of requests": mix} if mix else {})
    plan = new.plan
    names = []
    for name, change in changes.items():
        with suppress(InputError):
            plan = plan._with_values(change)
            names.append(name)
    for name, component in components.items():
        with suppress(InputError):
            plan = plan._with_calibrations({component.table: component.calibration})
            names.append(name)
    return replace(new, plan=plan, evaluation=plan.evaluate()), list(dict.fromkeys(names))


def _failure(path: Path, version: Version, policy: ReviewPolicy) -> str:
    """Say why a version fails. Empty if it passes. Only uncertain inputs need a whole review, which seeks a fix."""
    holds = review_alone(path, version, policy).holds if version.plan.uncertain else version.evaluation.holds
    if not holds:
        clauses = [*breaches(version.decision), version.decision.lead_time_breach]
        return f"it fails: {next(filter(None, clauses), 'too many scenarios miss a target')}"
    return "it misses --min-headroom" if any(headroom_problems(version, policy)) else ""


def _former_values(inputs: Sequence[ChangedValue], old: Version, new: Version) -> dict[str, Any]:
    """Return the base's value of the changed evidence that is a key. A first value replaces only a guess."""
    values = {}
    measured_tables = {
        component.table or "cluster" for component in new.plan._calibrated if component.calibration.of("cpu")
    }
    for key in filter(None, (evidence_key(changed.name, old) for changed in inputs)):
        table, _, name = key.rpartition(".")
        is_corrected = name == "cpu" and table in measured_tables  # the reading sets the scale of these times
        is_key = name not in ("observed", "capacity") and ".toml, " not in key
        if name == "hits" and not _has_same_memory(table, old, new):  # the base's ratio is that of another cache
            continue
        if is_key and not is_corrected and (value := value_of(old.plan._tables, key)) is not None:
            values[key] = value
    return values


def _has_same_memory(table: str, old: Version, new: Version) -> bool:
    before, after = (version.plan._stated_hits.get(table) for version in (old, new))
    return before is not None and after is not None and (before.nodes, before.machine) == (after.nodes, after.machine)


def _former_mix(old: Version, new: Version) -> dict[str, float]:
    """Return the base's rate of each request whose rate has changed, in a system whose rates give only the mix."""
    before, after = (version.plan._tables.get("requests", {}) for version in (old, new))
    if value_of(new.plan._tables, "workload.history") is None or not before.keys() & after.keys():
        return {}
    rates = {name: before[name].get("rate") if name in before else NO_TRAFFIC for name in after}
    return {f"requests.{name}.rate": rate for name, rate in rates.items() if rate and rate != after[name].get("rate")}


def _replaced_readings(old: Version, new: Version) -> dict[str, CalibratedComponent]:
    """Return the components whose measured CPU has given way to a stated capacity, by the key of that capacity."""
    tables = {component.table or "cluster": component for component in old.plan._calibrated}
    return {
        f"{table}.capacity": component
        for table, component in tables.items()
        if "cpu" in component.calibration.observation and new.plan.value(f"{table}.capacity") is not None
    }


def _former_capacities(old: Version, new: Version) -> dict[str, Any]:
    """Return the base's value of each changed capacity, scaled to the new machine if both are known."""
    before = stated_speeds(old.plan)
    after = stated_speeds(new.plan)
    changes = [MachineChange(table, before[table], after[table]) for table in after if table in before]
    return {
        change.key: change.scaled if all(change.cores) else change.old.capacity
        for change in changes
        if change.old.capacity and change.new.capacity and change.old.capacity != change.new.capacity
        if new.plan.value(f"{change.table}.observed.cpu") is None  # else the capacity follows from the reading
    }
