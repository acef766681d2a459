"""The simulation that confirms a system's pass and its headroom. What it refutes becomes a correction of the model."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from ..._base.special import bisected
from ..._planner.checks import Check, Target, holds, without_cost
from ..._planner.headroom import MAX_FACTOR, headroom
from ..._planner.situations import LEVELS, Situation
from ...services.components import PERCENTILES, Collapse, Corrections, System
from ...services.network import original_name
from ...services.network_state import NetworkState
from ...services.situations import state_in
from ...services.state import SystemState
from ...services.trial import longest_estimate, trial_of
from ...services.user_state import UserState
from .measurements import LAGS, TIMES, UTILISATION, MeasuredSystem

MIN_MODEL_ERROR = 1.1
"""The simulation decides only if the lower end of its interval exceeds this multiple of the model's figure."""

SURVIVAL_TRIALS = 4
"""The bisections that find the share of a load at which a simulation no longer refutes the model."""

RECOMPUTATION_MARGIN = 1 + 1e-9
"""Keeps a figure that has passed within its own limit when it is computed again."""


class Confirmation(NamedTuple):
    """The corrections of a system after its simulation, and what had too few calls in it.

    Attributes
    ----------
    corrections : Corrections
        Those that the system had, unless the simulation has refuted a pass.
    unconfirmed : tuple of str
        The requests and queues whose latency the model decides alone, and "" for a possible collapse.
    """

    corrections: Corrections
    unconfirmed: tuple[str, ...] = ()


class _Finding(NamedTuple):
    """The result for one situation: the refuted latencies with their ratios, and a component that cannot keep up."""

    ratios: dict[Target, float]
    collapsed: str
    unconfirmed: list[str]


def with_corrections[Model: MeasuredSystem](model: Model, corrections: Corrections) -> Model:
    """Return a model with other corrections; itself if it has them."""
    system = model.system
    return (
        model
        if corrections == system._corrections
        else replace(model, system=replace(system, _corrections=corrections))
    )


def confirm(model: MeasuredSystem) -> Confirmation:
    """Simulate a system that meets its targets in the model. A failure is never turned into a pass."""
    confirmation = _confirm_at(model, 1.0) if _needs_simulation(model) else Confirmation(model.system._corrections)
    return confirmation._replace(unconfirmed=(*confirmation.unconfirmed, *_too_rare_beside_users(model)))


def _too_rare_beside_users(model: MeasuredSystem) -> list[str]:
    """Return the requests and queues of a passing system whose targets no run with users can judge."""
    subjects = (
        target.subject
        for target in model.targets
        if model.is_simulated(target) and holds(model, without_cost(model))
        for state in model.home(target).state(_hardest_first(model)[0]).placements
        if isinstance(state, UserState) and any(map(state.is_too_rare, _copies(state, target)))
    )
    return list(dict.fromkeys(subjects))


def confirm_headroom(model: MeasuredSystem) -> Confirmation:
    """Confirm a pass, and then correct the model until the load that its headroom names passes too.

    The further corrections apply only above today's figures, so they leave the verdict as it is.
    The model follows neither a latency nor a collapse beyond `MAX_FACTOR`, so such a load is not simulated.
    """
    confirmation = confirm(model)
    model = with_corrections(model, confirmation.corrections)
    while _needs_simulation(model) and 1 < (factor := headroom(model).factor) < MAX_FACTOR:
        corrected_model = with_corrections(model, _confirm_at(model, factor).corrections)
        if headroom(corrected_model).factor >= factor:
            break
        model = corrected_model
    return confirmation._replace(corrections=model.system._corrections)


def _time_targets(model: MeasuredSystem) -> list[Target]:
    """Return the latency targets that the model judges. Those of a group with users are simulated already."""
    targets = (target for target in model.targets if target.metric in TIMES and target.limit is not None)
    return [target for target in targets if not model.is_simulated(target)]


def _needs_simulation(model: MeasuredSystem) -> bool:
    return bool(_time_targets(model) or model.system.has_retries) and holds(model, without_cost(model))


def _confirm_at(model: MeasuredSystem, factor: float) -> Confirmation:
    """Simulate a multiple of the load. Above 1, today's load has passed already."""
    corrections = model.system._corrections
    unconfirmed: list[str] = []
    for group in model.independent:
        targets = _time_targets(group)
        passed: list[Situation] = []
        for today in _hardest_first(group) if targets or group.system.has_retries else ():
            situation = replace(today, load=factor * today.load)
            corrected_group = with_corrections(group, corrections)
            if any(_is_milder(situation, other, group.system) for other in passed) or any(
                Check(corrected_group, Target(UTILISATION, 1.0, collapse.component, implicit=True), situation).missed
                for collapse in corrections.collapses
                if collapse.component in group.system.parts
            ):
                continue
            if factor == 1 and targets and _passes_with_more_load(group, today, targets, headroom(model).factor):
                passed.append(situation)
                continue
            finding = _simulated(group.state(situation), targets)
            unconfirmed += finding.unconfirmed
            if finding.collapsed:
                collapse = _collapse(group, situation, targets, finding.collapsed, today.load if factor > 1 else 0.0)
                if factor > 1:
                    uses = (group.utilisation(collapse.component, other) for other in _hardest_first(group))
                    collapse = collapse._replace(
                        utilisation=max(collapse.utilisation, RECOMPUTATION_MARGIN * max(uses))
                    )
                corrections = corrections._replace(collapses=(*corrections.collapses, collapse))
            elif finding.ratios:
                ratios = dict(corrections.ratios)
                passed_times = dict(corrections.passed_times)
                passing = [today, _hardest_passing(group, today, situation.load, targets)] if factor > 1 else []
                for target, ratio in finding.ratios.items():
                    key = target.metric.name, target.subject, situation.name
                    ratios[key] = ratio
                    times = (group.modelled_time(target, other) for other in passing)
                    passed_times[key] = RECOMPUTATION_MARGIN * max(times, default=0.0)
                corrections = Corrections(tuple(ratios.items()), corrections.collapses, tuple(passed_times.items()))
            else:
                passed.append(situation)
    return Confirmation(corrections, tuple(dict.fromkeys(unconfirmed)))


def _passes_with_more_load(
    model: MeasuredSystem, situation: Situation, targets: Sequence[Target], factor: float
) -> bool:
    """Return whether a higher load shows that a situation passes. The run for the headroom then serves both."""
    harder = replace(situation, load=factor * situation.load)
    if factor >= MAX_FACTOR or not _is_milder(situation, harder, model.system):
        return False
    return not any(_simulated(model.state(harder), targets, compared_with=model.state(situation)))


def _hardest_first(model: MeasuredSystem) -> list[Situation]:
    def severity(situation: Situation) -> tuple[float, int, int]:
        return situation.load, len(situation.lost), max(map(LEVELS.index, situation.lost), default=0)

    return sorted(model.demand.hardest_first, key=severity, reverse=True)


def _is_milder(situation: Situation, other: Situation, system: System) -> bool:
    """Return whether a situation has no more load than another, and loses only nodes that the other loses too.

    Autoscaling keeps the nodes equally busy at a lower load.
    """
    has_fewer_failures = situation.lost in ((), other.lost) or (situation.lost == ("node",) and "zone" in other.lost)
    has_same_nodes = situation.load == other.load or not any(part.scale for part in system.parts.values())
    return situation.load <= other.load and has_fewer_failures and has_same_nodes


def _copies(state: NetworkState, target: Target) -> list[str]:
    if target.metric in LAGS:
        return [copy for copy in state.network.copies[target.subject] if state.message_rate(copy)]
    return [origin.name for origin in state.network.origins[target.subject]]


def _modelled(state: NetworkState, target: Target) -> float:
    share = PERCENTILES[TIMES[target.metric]]
    return max((state.response(copy).quantile(share) for copy in _copies(state, target)), default=0.0)


def _worst_placements(state: SystemState, targets: Sequence[Target]) -> Iterator[NetworkState]:
    """Yield the placements of the failures in which a target is tightest, or a component is busiest."""
    for target in targets:
        yield max(state.placements, key=lambda placement: _modelled(placement, target))
    if state.system.has_retries:
        yield max(state.placements, key=lambda placement: max(map(placement.busy, placement.system.parts)))


def _simulated(state: SystemState, targets: Sequence[Target], compared_with: SystemState | None = None) -> _Finding:
    """Simulate a state, and compare its latencies with the targets and with the model of that state or another."""
    ratios: dict[Target, float] = {}
    unconfirmed: list[str] = []
    for placement in dict.fromkeys(_worst_placements(state, targets)):
        trial = trial_of(placement, {copy for target in targets for copy in _copies(placement, target)})
        if trial.collapsed:
            return _Finding({}, original_name(trial.collapsed), [])
        if trial.is_too_short:
            unconfirmed.append("")
        for target in targets:
            modelled = max(_modelled(other, target) for other in (compared_with or state).placements)
            for copy in _copies(placement, target):
                if copy not in trial.percentiles:
                    unconfirmed.append(target.subject)
                    continue
                low, estimate, grows = trial.percentiles[copy][TIMES[target.metric]]
                exceeds_model = low > MIN_MODEL_ERROR * modelled  # a stable queue grows too, from empty to that length
                if math.isinf(low) or (grows and exceeds_model):
                    return _Finding({}, state.busiest, [])
                seconds = estimate if math.isfinite(estimate) else low
                high = 2 * seconds - low
                is_undecided = target.allows(low) and not target.allows(high)
                if exceeds_model and is_undecided and compared_with is None:
                    longer = longest_estimate(placement, copy, TIMES[target.metric])
                    seconds = longer if math.isfinite(longer) else high
                if not target.allows(seconds) and exceeds_model and modelled:
                    ratios[target] = max(ratios.get(target, 1.0), seconds / modelled)
    return _Finding(ratios, "", unconfirmed)


def _hardest_passing(model: MeasuredSystem, today: Situation, max_load: float, targets: Sequence[Target]) -> Situation:
    """Find the highest load that passes. A ratio alone would give far less, because it grows with the load."""

    def passes(load: float) -> bool:
        finding = _simulated(model.state(replace(today, load=load)), targets)
        return not (finding.ratios or finding.collapsed)

    return replace(today, load=bisected(passes, today.load, max_load, SURVIVAL_TRIALS)[0])


def _collapse(
    model: MeasuredSystem, situation: Situation, targets: Sequence[Target], component: str, passed_load: float
) -> Collapse:
    """Find the utilisation of a component that a system survives, by simulating lower loads on the same nodes."""
    fixed_parts = {name: replace(part, scale=None) for name, part in model.state(situation).system.parts.items()}
    system = replace(model.system, parts=fixed_parts)

    def survives(load: float) -> bool:
        return load <= passed_load or not _simulated(state_in(system, replace(situation, load=load)), targets).collapsed

    low, high = bisected(survives, 0.0, situation.load, SURVIVAL_TRIALS)
    utilisation = state_in(system, replace(situation, load=low or high / 2)).use(component)
    attempts = tuple((name, part.attempts) for name, part in system.parts.items() if part.attempts > 1)
    return Collapse(component, min(utilisation, math.nextafter(model.utilisation(component, situation), 0.0)), attempts)
