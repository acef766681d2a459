"""Format the targets and values of a system, and find the maximum number of users that meets the targets."""

import math
from dataclasses import replace
from functools import partial

from ..._planner.checks import COST, Check, Target, checks
from ..._planner.headroom import TOLERANCE
from ..._planner.situations import Situation
from ...capacity.nodes_needed import fewest_enough
from ...display import format_share, format_time
from ...services.components import FULL, System
from ...services.saturation import full_at
from ...services.state import SystemState
from ..cluster_model.checks.targets import MEASURES, OVERLOADED, UNTESTED, availability_text
from ..wording.text import per_year, share_text
from .measurements import AVAILABILITY, LAGS, QUOTA, RETRY_LOAD, TIMES, UTILISATION, MeasuredSystem
from .store_component import StoreRules


def name_of(target: Target) -> str:
    """Name the figure of a target: "p99 of GET /product", "p99 lag of emails"."""
    if target.metric in TIMES:
        percentile = TIMES[target.metric].replace("p999", "p99.9")
        return (
            f'{percentile} lag of queue "{target.subject}"'
            if target.metric in LAGS
            else f"{percentile} of {target.subject}"
        )
    if target.metric == RETRY_LOAD:
        return f"utilisation of {target.subject} after an outage"
    if target.metric in (AVAILABILITY, UTILISATION):
        return f"{target.metric.name} of {target.subject}"
    return "cost" if target.metric == COST else f"{MEASURES[target.metric.name].words} of {target.subject}"


def value_text(target: Target, value: float | None, failed: float = 0.0, digits: int = 2, currency: str = "") -> str:
    """Write a value in the unit of a target."""
    if value is None:
        return "?"
    if target.metric in TIMES:
        return time_text(value, failed, digits)
    if target.metric == AVAILABILITY:
        return availability_text(value, digits)
    if target.metric == QUOTA and math.isinf(value):
        return "rejected"
    return (
        per_year(value, currency, max(digits, 3))
        if target.metric == COST
        else utilisation_text(value, limit=target.limit)
    )


def time_text(seconds: float, failed: float = 0.0, digits: int = 2) -> str:
    """Write a percentile, or why there is none."""
    if math.isfinite(seconds):
        return format_time(seconds, digits)
    return f"{format_share(failed)} fail" if 0 < failed < FULL else OVERLOADED


def time_text_in(state: SystemState, seconds: float, failed: float = 0.0) -> str:
    """Write a percentile as `time_text` does. Beyond a lower bound of the capacity, it is unknown."""
    return UNTESTED if math.isinf(seconds) and exceeds_only_bounds(state) else time_text(seconds, failed)


def utilisation_text(share: float, resource: str = "", limit: float | None = None) -> str:
    """Write a utilisation: "60% of disk"."""
    if math.isinf(share):
        return "down"
    return f"{share_text(share, limit)} of {resource}" if resource else share_text(share, limit)


def is_beyond_bound(state: SystemState, name: str) -> bool:
    """Return whether a store exceeds a lower bound of its capacity, and no real limit."""
    rules = state.system.parts[name].rules
    if not isinstance(rules, StoreRules) or not rules.has_lower_bound or math.isinf(state.utilisation(name)):
        return False
    calls = state.arrivals[name]
    return calls.rate > 0 and rules.state(calls.rate - calls.writes, calls.writes, state.lost).is_beyond_bound


def exceeds_only_bounds(state: SystemState) -> bool:
    """Return whether some stores exceed a lower bound of their capacity, and nothing is overloaded or down."""
    parts = state.system.parts
    bounded = {name for name in parts if is_beyond_bound(state, name)}
    return bool(bounded) and all(state.utilisation(name) < FULL for name in parts if name not in bounded)


def overuse_text(state: SystemState, name: str, limit: float) -> str:
    """Say how a component exceeds a utilisation limit, or that it is down and why."""
    utilisation = state.use(name)
    resource = state.used(name)
    subject = f'{state.system.parts[name].kind} "{name}"'
    if math.isinf(utilisation):
        if not state.nodes[name]:
            cause = f"are in the failed {state.lost[0]}" if state.lost in (("zone",), ("region",)) else "have failed"
            return f"{subject} is down (all its nodes {cause})"
        if resource == "threads":
            return f"{subject} waits for a component that does not respond"
        return f"{subject} loses its quorum (too few {resource or 'replicas'} are left)"
    if is_beyond_bound(state, name):
        return f"{subject} needs {format_share(utilisation)} of its tested load"
    if utilisation >= FULL:
        return f"{subject} is overloaded ({format_share(utilisation)} of its {resource or 'capacity'})"
    share = share_text(utilisation, limit)
    return f"{subject} uses {share} of its {resource or 'capacity'} (limit: {format_share(limit)})"


def most_users(system: System, situation: Situation) -> tuple[int, str]:
    """Return how many users of all requests together meet the targets in a situation, and what happens with more."""
    users = sum(request.users or 0 for request in system.requests)
    groups = MeasuredSystem(system).independent

    def missed(group: MeasuredSystem, user_count: int) -> Check | None:
        targets = [target for target in group.targets if target.metric.per_situation]
        loaded_situation = replace(situation, load=user_count / users, binding=True)
        model = MeasuredSystem(group.system, group.whole)  # a new model, so that its large states are not cached
        return next((check for check in checks(model, targets, [loaded_situation]) if check.missed), None)

    def is_missed(group: MeasuredSystem, user_count: int) -> bool:
        return missed(group, user_count) is not None

    saturations = {group: full_at(group.system, situation.lost) for group in groups}
    saturation = min(saturations.values(), key=lambda limit: limit.load)
    max_users = max(int(saturation.load * users), 1)
    first_missed = None
    for group in groups:  # the limits of the headroom need few precise runs
        for target in filter(group.is_simulated, group.targets):
            if (load := group.max_load(target, situation) or math.inf) * users < max_users:
                max_users = round(load * users)
                first_missed = Check(group, target, situation)
    # Start with the group that saturates first. Most other groups then pass at its limit and need no search.
    for group in sorted(groups, key=lambda group: saturations[group].load):
        if max_users and missed(group, max_users) is not None:
            guess = max_users if first_missed else min(max_users, round(max_users * (system.utilisation or 1.0)))
            step = max(int(TOLERANCE * max_users), 1)  # finer steps would only follow the noise of the runs
            counts = range(step, max_users + 1, step)
            min_failing_users = fewest_enough(counts, partial(is_missed, group), guess) or max_users
            max_users = (min_failing_users - 1) // step * step
            first_missed = missed(group, min_failing_users)
    if first_missed is None:
        return max_users, f"{saturation.component} saturates, and further users only wait longer"
    target = first_missed.target
    limit = value_text(first_missed.target, first_missed.target.limit)
    if target.metric != UTILISATION:
        return max_users, f"{name_of(target)} exceeds {limit}"
    if first_missed.value == math.inf:
        return max_users, f"{target.subject} has no node left"
    return max_users, f"{target.subject} uses more than {limit}"
