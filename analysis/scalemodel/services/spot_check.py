"""Find latencies that the model gets more than 5% wrong.

`caveat_of` estimates the error of a request's latency, with coefficients that were chosen on random systems.
`differences` then checks the requests that have a caveat against a short simulation.
"""

import math
from collections import Counter
from collections.abc import Collection, Sequence
from typing import NamedTuple

from .._base.progress import Stage
from ..display import format_time
from .burstiness import service_scv
from .components import Request, System
from .correlated_waits import MAX_VISITS
from .saturation import recovers
from .simulated_run import Overloaded
from .simulation import SimulatedSystem, simulate
from .situations import SystemSituation
from .state import SystemState

POSSIBLE_ERROR_THRESHOLD = 0.0024
LIKELY_ERROR_THRESHOLD = 0.02
"""Standard errors, as shares of the median, from which on an error of 5% is possible and from which on it is
likely."""

# Standard errors, in seconds per second of wait
DISPERSED_BURST_ERROR = 0.12  # calls of a burst arrive slightly apart
REVISIT_ERROR = 0.11  # a queue is visited again
BALANCED_BURST_ERROR = 0.1  # a load balancer spreads a burst
VARIABILITY_ERROR = 0.08  # balanced nodes with one worker, per unit between 1 and the squared coefficient of variation
SMOOTHING_ERROR = 0.1  # busy upstream workers space the calls out
FINITE_SOURCE_ERROR = 0.1  # few callers, who call less while they wait

THREAD_LIMIT_SHARE = 0.5
"""From this share of threads in use, the thread limit reduces a component's downstream calls."""

MIN_FAILURE_RATE = 0.01
"""From this share of failed attempts, retries change the load."""

TOLERANCE = 0.05
"""The relative difference that should be reported."""

MIN_REPORTED_DIFFERENCE = 0.037
"""The difference from which on it is reported, since a short simulation may underestimate it."""

MIN_DIFFERENCE_TO_RERUN = 0.02
"""The difference from which on a longer simulation is worth running."""

SIMULATED_CALLS = 1e6, 3e6
"""The first run takes a third of a second. The second takes a second, and is made if the first is inconclusive."""

MIN_REQUESTS = 3_000
MAX_P99_SHARE = 0.05
"""A comparison needs this many requests of a type, and a p99 of at most this share of the simulated time."""

SEED = 25
"""Differs from the default seed of `simulate`, so that the two are independent."""

PERCENTILES = {"p50": 0.5, "p99": 0.99}


class ModelCaveat(NamedTuple):
    """The reason why the modelled latency of a request may be wrong, and the component concerned."""

    request: str
    component: str
    reason: str
    error: float


class LatencyDifference(NamedTuple):
    """A modelled and a simulated latency of a request; `measure` is empty if the run had too few requests."""

    caveat: ModelCaveat
    measure: str
    modelled: float
    simulated: float
    margin: float

    @property
    def size(self) -> float:
        """The error of the model, as a share of the simulated latency."""
        return abs(self.modelled / self.simulated - 1) if self.measure and self.simulated else 0.0

    @property
    def inconclusive(self) -> bool:
        """Whether a longer run may move the difference to the other side of 5%."""
        return self.size > MIN_DIFFERENCE_TO_RERUN and abs(self.size - TOLERANCE) * self.simulated < self.margin

    @property
    def significant(self) -> bool:
        """Whether the difference should be reported."""
        if not self.measure:
            return self.caveat.error > LIKELY_ERROR_THRESHOLD
        return self.size > MIN_REPORTED_DIFFERENCE and self.size * self.simulated > self.margin / 2

    def __str__(self) -> str:
        if not self.measure:
            return f"the latency of {self.caveat.request} may be more than 5% off, because {self.caveat.reason}"
        if math.isinf(self.simulated):
            return f"the system becomes overloaded in a short simulation, because {self.caveat.reason}"
        simulated = format_time(self.simulated)
        modelled = format_time(self.modelled)
        comparison = f"{simulated} in a short simulation and {modelled} in the model"
        return f"the {self.measure} of {self.caveat.request} is {comparison}, because {self.caveat.reason}"


def differences(
    system: System,
    situation: SystemSituation,
    states: Sequence[SystemState],
    close_calls: Collection[str] | None = None,
) -> list[LatencyDifference]:
    """Return the latencies that are likely to be more than 5% off, or that a short simulation shows to be.

    Parameters
    ----------
    system : System
    situation : SystemSituation
        No component may be overloaded in it.
    states : sequence of SystemState
        The independent parts of the system in this situation.
    close_calls : collection of str, optional
        The requests that are worth a simulation if they are in doubt; by default all. Retries are always simulated,
        because they can overload a system that is far from its targets.
    """
    caveats = [caveat for state in states for caveat in _caveats(state, situation)]
    state_of = {request.name: state for state in states for request in state.system.requests}
    comparisons = [
        [LatencyDifference(caveat=caveat, measure="", modelled=math.nan, simulated=math.nan, margin=math.nan)]
        for caveat in caveats
    ]
    needs_simulation = any(
        close_calls is None or caveat.request in close_calls or math.isinf(caveat.error) for caveat in caveats
    )
    for calls in SIMULATED_CALLS if needs_simulation else ():
        try:
            with Stage("Checking by simulation"):
                run = simulate(system, situation, calls=calls, most=int(calls / 2), seeds=[SEED], progress=False)
        except Overloaded:
            return [
                LatencyDifference(caveat=caveat, measure="p50", modelled=0.0, simulated=math.inf, margin=0.0)
                for caveat in caveats
            ]
        comparisons = [_compare_latencies(caveat, state_of[caveat.request], run) for caveat in caveats]
        if not any(difference.inconclusive for comparison in comparisons for difference in comparison):
            break
    largest_differences = [max(comparison, key=lambda difference: difference.size) for comparison in comparisons]
    return [difference for difference in largest_differences if difference.significant]


def _caveats(state: SystemState, situation: SystemSituation) -> list[ModelCaveat]:
    """Return the reasons why the latencies of a state may be off."""
    requests = state.system.requests
    return _metastability_caveats(state.system, situation, state) or list(
        filter(None, (caveat_of(state, request) for request in requests))
    )


def caveat_of(state: SystemState, request: Request) -> ModelCaveat | None:
    """Return why the modelled latency of a request may be more than 5% off; None if that is very unlikely."""
    system = state.system
    model = state.response_times
    retried_components = [
        name
        for name, failures in state.failure_rates.items()
        if failures.attempt > MIN_FAILURE_RATE and system.parts[name].attempts > 1
    ]
    if retried_components:
        return ModelCaveat(
            request=request.name,
            component=retried_components[0],
            reason=f"calls to {retried_components[0]} are retried after timeouts",
            error=math.inf,
        )
    steps = (*system.parts[request.service].calls, *request.calls)
    probabilities: dict[str, float] = {}
    for step in steps:
        for name, probability in model.reached(step).items():
            probabilities[name] = max(probabilities.get(name, 0.0), probability)
    visits = Counter[str]()
    for sequence in (steps, *(system.parts[name].calls for name in probabilities)):
        visits |= Counter(name for step in sequence for name in model.reached(step))
    dispersion_errors, revisit_errors, balancing_errors, variability_errors, smoothing_errors, finite_source_errors = (
        errors_by_cause
    ) = [{"": 0.0} for _ in range(6)]
    has_finite_source = any(request_type.users for request_type in system.requests) or any(
        (state.threads(name) or 0) > THREAD_LIMIT_SHARE for name in system.parts
    )
    for name, probability in {request.service: 1.0, **probabilities}.items():
        part = system.parts[name]
        arrivals = state.arrivals[name]
        utilisation = state.utilisation(name)
        burstiness = arrivals.burstiness
        if part.rules is not None or not 0 < utilisation < 1:
            continue
        # The wait that one call causes for another.
        added_wait = probability * part.latency.mean() / (part.workers * state.nodes[name]) / (1 - utilisation)
        smoothing_errors[name] = SMOOTHING_ERROR * added_wait * abs(burstiness.effective - arrivals.batch_peers)
        if has_finite_source:
            finite_source_errors[name] = FINITE_SOURCE_ERROR * probability * model.mean(model.wait(part))
        if burstiness.total > 0:
            met_share = min(max(burstiness.effective / burstiness.total, 0.0), 1.0)
            dispersion_errors[name] = (
                DISPERSED_BURST_ERROR * added_wait * burstiness.total * 4 * met_share * (1 - met_share)
            )
        if visits[name] > 1:
            merged_visits = max(visits[name] / MAX_VISITS, 1.0)  # the model treats these as one longer visit
            revisit_errors[name] = REVISIT_ERROR * merged_visits * probability * model.mean(model.wait(part))
        if part.routing == "least" and state.nodes[name] > 1:
            balancing_errors[name] = BALANCED_BURST_ERROR * added_wait * max(burstiness.effective, 0.0)
            excess_scv = service_scv(part) - 1 if part.workers == 1 else 0.0
            variability_errors[name] = VARIABILITY_ERROR * abs(excess_scv) * probability * model.mean(model.wait(part))
    median = state.response(request.name).quantile(0.5)
    error = math.hypot(*(sum(errors.values()) for errors in errors_by_cause)) / (median or math.inf)
    if error <= POSSIBLE_ERROR_THRESHOLD:
        return None
    main_cause = max(errors_by_cause, key=lambda errors: sum(errors.values()))
    name = max(main_cause, key=lambda name: main_cause[name])
    if main_cause is revisit_errors:
        return ModelCaveat(
            request=request.name, component=name, reason=f"a request queues at {name} more than once", error=error
        )
    if main_cause is variability_errors:
        variation = "highly variable" if service_scv(system.parts[name]) > 1 else "regular"
        return ModelCaveat(
            request=request.name,
            component=name,
            reason=f"{name} has one worker per node and {variation} service times",
            error=error,
        )
    if main_cause is smoothing_errors:
        return ModelCaveat(
            request=request.name,
            component=name,
            reason=f"busy upstream workers smooth the calls to {name}",
            error=error,
        )
    if main_cause is finite_source_errors:
        reason = f"the model is approximate where a fixed number of callers queue at {name}"
        return ModelCaveat(request=request.name, component=name, reason=reason, error=error)
    return ModelCaveat(
        request=request.name, component=name, reason=f"parallel calls queue behind each other at {name}", error=error
    )


def _metastability_caveats(system: System, situation: SystemSituation, state: SystemState) -> list[ModelCaveat]:
    """Return a caveat for every request if the system is metastable, since one burst may then bring it down."""
    retried_components = [
        part.name for part in system.parts.values() if part.attempts > 1 and math.isfinite(part.timeout)
    ]
    if not retried_components or recovers(system, situation.load, situation.lost):
        return []
    busiest = max(retried_components, key=state.busy)
    reason = f"calls to {busiest} are retried after timeouts"
    return [
        ModelCaveat(request=request.name, component=busiest, reason=reason, error=math.inf)
        for request in system.requests
    ]


def _compare_latencies(caveat: ModelCaveat, state: SystemState, run: SimulatedSystem) -> list[LatencyDifference]:
    """Compare the p50 and p99 of a request, if the run has enough of them."""
    modelled = state.response(caveat.request)
    simulated = run.requests[caveat.request]
    if simulated.answered < MIN_REQUESTS or modelled.quantile(0.99) > MAX_P99_SHARE * simulated.duration:
        return [LatencyDifference(caveat=caveat, measure="", modelled=math.nan, simulated=math.nan, margin=math.nan)]
    comparison = []
    for measure, share in PERCENTILES.items():
        low, middle, high = run.percentile(caveat.request, share)
        margin = (high - low) / 2 if math.isfinite(middle) else 0.0
        comparison.append(
            LatencyDifference(
                caveat=caveat, measure=measure, modelled=modelled.quantile(share), simulated=middle, margin=margin
            )
        )
    return comparison
