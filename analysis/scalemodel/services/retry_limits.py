"""What the retry budgets, circuit breakers, threads and pools of a component's callers allow.

Budgets and breakers are the default ones of `scalemodel.resilience`, with one client process per 100 calls/s, as in a
cluster's plan. The sources of their rules are in that package.

Threads and pools limit the open calls, also behind a service without a timeout, because its callers keep waiting. After
an outage, the model starts from the share of the capacity that these calls fill. A queue's consumer takes a message
only when it is free, so its backlog causes no timeouts.
"""

import math
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from .components import IDLE_RATE, Steps, System
from .losses import call_copies
lazy from ..resilience import Hystrix, Resilience4j, TokenBudget, WindowBudget

CALLS_PER_PROCESS = 100.0
"""The calls per second, including retries, of a client process."""


class RetryIncome(NamedTuple):
    """The retries that a budget earns by a first attempt, by its success and by that of a retry, and its size."""

    per_call: float
    per_success: float
    per_late_success: float
    size: float


class BreakerRule(NamedTuple):
    """The calls that a breaker judges, the failed share that opens it, its seconds open, and its trial calls."""

    window: int
    failed_share: float
    wait: float
    trials: int


@cache
def retry_income(budget: str) -> RetryIncome:
    """Return the income of a client process with a "tokens" or "window" budget."""
    if budget == "tokens":
        tokens = TokenBudget()
        return RetryIncome(0.0, tokens.earned, 1.0, tokens.most)
    window = WindowBudget()
    first_attempts = (CALLS_PER_PROCESS - window.reserve) / (1 + window.share)
    retries = CALLS_PER_PROCESS - first_attempts
    return RetryIncome(retries / first_attempts, 0.0, 0.0, window.window * retries)


def breaker_rule(breaker: str) -> BreakerRule:
    """Return the rule of a client process with a "resilience4j" or "hystrix" breaker."""
    settings = Resilience4j() if breaker == "resilience4j" else Hystrix()
    trials = settings.permitted if isinstance(settings, Resilience4j) else 1
    return BreakerRule(settings.minimum_calls, settings.failure_rate / 100, settings.wait, trials)


def granted_share(budget: str, attempts: int, failed: float) -> float:
    """Return the share of the calls that a budget allows to retry, if a share of the attempts fails.

    Examples
    --------
    >>> granted_share("tokens", 3, failed=0.01), granted_share("tokens", 3, failed=1.0)
    (1.0, 0.0)
    """
    if budget == "none":
        return 1.0
    income = retry_income(budget)
    retries = sum(failed**count for count in range(1, attempts))
    earned = income.per_call + income.per_success * (1 - failed)
    spent = retries * (1 - income.per_late_success * (1 - failed))
    return earned / spent if spent > earned else 1.0


def max_open_calls(system: System, nodes: Mapping[str, int], name: str) -> float:
    """Return the most calls that can wait for a component while their timeout runs, given the nodes that are up.

    A consumer has none: it takes a message when it is free, and the backlog waits in the queue without a timeout.
    """

    @cache
    def open_calls(callee: str) -> float:
        return _open_calls_of(system, nodes, callee, open_calls)

    return 0.0 if system._is_consumer(name) else open_calls(name)


def _open_calls_of(system: System, nodes: Mapping[str, int], name: str, open_calls: Callable[[str], float]) -> float:
    """Return the most open calls of a component, given those of its callers.

    A caller works on no more calls than are open at it, unless its own callers give up and leave it the work.
    """
    if any(request.service == name for request in system.requests):
        return math.inf
    callee = system.parts[name]
    total = 0.0
    for caller in system.parts.values():
        if all(call.to != name for call in system.calls_of(caller)):
            continue
        if caller.kind == "queue":
            return math.inf
        requests = (request for request in system.requests if request.service == caller.name)
        steps = (*caller.calls, *(step for request in requests for step in request.calls))
        copies = max(
            (sum(call_copies(call, callee, nodes[name]) for call in step if call.to == name) for step in steps),
            default=1,
        )
        by_threads = caller.threads * copies if caller.threads else math.inf
        by_pool = caller.pools[name] * nodes[name] if name in caller.pools else math.inf
        is_held_by_callers = math.isinf(caller.timeout) and not system._is_consumer(caller.name)
        by_callers = open_calls(caller.name) * max(copies, 1) if is_held_by_callers else math.inf
        total += min(max(nodes[caller.name], 1) * min(by_threads, by_pool), by_callers)
    return total


def with_open_breakers(system: System) -> System:
    """Return the system without the calls that open breakers reject, and without these breakers."""
    protected = {name for name, part in system.parts.items() if part.breaker != "none"}

    def admitted(steps: Steps) -> Steps:
        return tuple(
            tuple(replace(call, share=0.0) if call.to in protected else call for call in step) for step in steps
        )

    parts = {
        name: replace(
            part,
            breaker="none",
            calls=admitted(part.calls),
            consumer=part.consumer and admitted(((part.consumer,),))[0][0],
        )
        for name, part in system.parts.items()
    }
    requests = tuple(
        replace(
            request, calls=admitted(request.calls), rate=IDLE_RATE if request.service in protected else request.rate
        )
        for request in system.requests
    )
    return replace(system, requests=requests, parts=parts)
