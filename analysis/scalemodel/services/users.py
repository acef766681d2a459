"""A closed workload: users who wait for each response, think, and send the next request."""

import math
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from .._base.arrays import Floats
from .burstiness import callers_first
from .components import Call, Part, Request, Steps, System
from .losses import call_copies
from .traffic import miss_ratio

MIN_CYCLE_SECONDS = 1e-6
"""Minimum time between two requests of a user."""


def users_at(request: Request, load: float) -> tuple[int, float]:
    """Return the number of users at a multiple of the mean load, and their think time."""
    return max(round(load * (request.users or 0)), 1), max(request.think_time, MIN_CYCLE_SECONDS)


def users_in_region(request: Request, load: float) -> int:
    """Return the whole number of users that a region's copy of a request has. All copies add up to `users_at`."""
    start, end = (round(share * users_at(request, load)[0]) for share in request._user_range)
    return end - start


def without_waiting_users(system: System) -> System | None:
    """Return the system with users who never wait for a response, which loads every component at least as much.

    Return None without users or think times, and where timeouts, threads, pools or autoscaling react to the load.
    """
    think_times = [request.think_time for request in system.requests if request.users]
    if not think_times or min(think_times) < MIN_CYCLE_SECONDS:
        return None
    if system.has_pools:
        return None
    if any(part.threads or part.scale or math.isfinite(part.timeout) for part in system.parts.values()):
        return None
    requests = (
        replace(request, rate=request.users / request.think_time, users=None) if request.users else request
        for request in system.requests
    )
    return replace(system, requests=tuple(requests))


def without_waits(system: System) -> System:
    """Return the system with the rates that its users would have if no call waited for a worker."""
    seconds: dict[str, float] = {}

    def seconds_of(part: Part, steps: Steps) -> float:
        return miss_ratio(part) * sum(
            max((call.share * (call._trip + seconds[call.to]) for call in step), default=0.0) for step in steps
        )

    def with_rate(request: Request) -> Request:
        users, think_time = users_at(request, 1.0)
        start, end = request._user_range
        response = request._trip + seconds[request.service] + seconds_of(system.parts[request.service], request.calls)
        return replace(request, rate=(end - start) * users / (think_time + response), users=None)

    for part in (system.parts[name] for name in reversed(system.order)):
        seconds[part.name] = part.latency.mean() + seconds_of(part, part.calls)
    requests = (with_rate(request) if request.users else request for request in system.requests)
    return replace(system, requests=tuple(requests))


class _Calls(NamedTuple):
    """For each request type: its calls per second, those that a client waits for, and how many of those at most."""

    rates: Floats
    awaited: Floats
    max_awaited: Floats

    def thinned(self, share: float) -> _Calls:
        """Return a random share of these calls."""
        return _Calls(share * self.rates, share * self.awaited, self.max_awaited)


class Callers:
    """The callers of each component.

    Parameters
    ----------
    system : System
    rates, users : float64[requests]
        Requests per second and users of each request type. Users are infinite for an open workload.
    nodes : mapping of str to int
        Nodes that are up, by component.
    cold : set of str
        Caches that are empty.

    Attributes
    ----------
    calls, max_concurrent : mapping of str to float64[requests]
        Calls per second, and the largest number of concurrent calls, for each request type. Nobody waits for a
        message, so any number of them can be present, unless their users also wait for a call that is behind them.
    holding : mapping of str to (mapping of str to float)
        Calls per second that hold a thread, by the component that owns the thread.
    """

    def __init__(
        self, system: System, rates: Floats, users: Floats, nodes: Mapping[str, int], cold: frozenset[str]
    ) -> None:
        self.calls, self._awaited, self._max_awaited = (
            {name: np.zeros(len(rates)) for name in system.parts} for _ in range(3)
        )
        self.max_concurrent: dict[str, Floats] = {}
        self.holding: dict[str, dict[str, float]] = {name: defaultdict(float) for name in system.parts}
        self._system = system
        self._nodes = nodes
        self._types = np.cumsum([not request._user_range[0] for request in system.requests])  # equal for all regions
        for name in callers_first(system):
            part = system.parts[name]
            miss_share = miss_ratio(system.parts[name], name in cold)
            for kind, request in enumerate(system.requests):
                if request.service == name:
                    is_this_kind = np.arange(len(rates)) == kind
                    own = _Calls(rates * is_this_kind, rates * is_this_kind, np.where(is_this_kind, users, 0.0))
                    self._add(name, own, {})
                    self._add_steps(part, request.calls, own.thinned(miss_share))
            calls = _Calls(self.calls[name], self._awaited[name], self._max_awaited[name])
            self.max_concurrent[name] = self._max_concurrent(calls)
            if part.threads:
                self.holding[name] = {name: float(self.calls[name].sum())}
            self._add_steps(part, part.calls, calls.thinned(miss_share))
            messages = _Calls(calls.rates, np.zeros(len(rates)), np.zeros(len(rates)))
            for share, delivery in system._deliveries(part):
                self._add_call(delivery, messages.thinned(share), {})
            if part._has_fills:
                self.calls[name] = self.calls[name] * (1 + miss_share)

    def open_share(self, name: str) -> float:
        """Return the share of a component's calls whose rate does not fall when they are slow."""
        calls = self.calls[name]
        return float(calls[np.isinf(self.max_concurrent[name])].sum() / calls.sum()) if calls.any() else 1.0

    def _max_concurrent(self, calls: _Calls) -> Floats:
        """Return the largest number of calls present.

        In a common queue, each awaited call has its share of the messages ahead of it. These may come from the same
        type of request in another region, whose users slow down alike.
        """
        awaited, max_awaited = (np.bincount(self._types, values)[self._types] for values in calls[1:])
        with np.errstate(divide="ignore", invalid="ignore"):
            limits = np.where(awaited > 0, max_awaited * calls.rates / awaited, math.inf)
        return np.where(calls.rates > calls.awaited, limits, calls.max_awaited)

    def _add_steps(self, part: Part, steps: Steps, calls: _Calls) -> None:
        total = self.calls[part.name].sum() or 1.0
        thread_shares = (
            {part.name: 1.0} if part.threads else {name: rate / total for name, rate in self.holding[part.name].items()}
        )
        for call in (call for step in steps for call in step):
            self._add_call(call, calls, {} if np.isinf(self._max_concurrent(calls)).all() else thread_shares)

    def _add_call(self, call: Call, calls: _Calls, thread_shares: Mapping[str, float]) -> None:
        times = call_copies(call, self._system.parts[call.to], self._nodes[call.to])
        self._add(call.to, _Calls(*(times * values for values in calls.thinned(call.share))), thread_shares)

    def _add(self, name: str, calls: _Calls, thread_shares: Mapping[str, float]) -> None:
        self.calls[name] = self.calls[name] + calls.rates
        self._awaited[name] = self._awaited[name] + calls.awaited
        self._max_awaited[name] = np.maximum(self._max_awaited[name], calls.max_awaited)
        for thread_owner, share in thread_shares.items():
            self.holding[name][thread_owner] += share * float(calls.rates.sum())


class ArrivalSource(NamedTuple):
    """An arrival rate that falls linearly with the number of calls present, for each request type.

    Attributes
    ----------
    calls, slopes : float64[kinds]
        Calls per second with no call present, and the decrease for each call that is present.
    max_concurrent : float
        The largest number of calls present.
    """

    calls: Floats
    slopes: Floats
    max_concurrent: float

    def rate(self, present: Floats, kind: int | None = None) -> Floats:
        """Return the calls per second of one request type or of all types, for each number of calls present."""
        kinds = slice(None) if kind is None else slice(kind, kind + 1)
        calls = self.calls[kinds, None]
        slopes = self.slopes[kinds, None]
        rates = np.maximum(calls - slopes * present, 1e-9 * calls)
        return rates[0] if len(rates) == 1 else rates.sum(axis=0)
