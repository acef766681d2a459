"""A system under load: the utilisation of each component and the response time of each request."""

import math
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache

import numpy as np

from .._base.arrays import Floats
from ..latency import Latency
from .availability import reached
from .closed_network import ClosedNetwork
from .components import Call, Level, Part, Request, Steps, System
from .grid import CELLS, masses
from .losses import nodes_left
from .outcomes import Outcome
from .pools import PoolLoad, PoolName
from .queue_rules import scarcest_limit
from .regions import region_count, seen_from
from .response_times import FULL, ResponseTimes, SharedResults
from .store_calls import IDLE_RATE
from .traffic import Arrivals, FailureRates, arrivals

MAX_SHARE_BEYOND_GRID = 1e-3
"""Share of the responses that may lie beyond the grid from which percentiles are read."""

WIDTH_FACTOR = 4.0
"""The factor between the widths of successive grids."""

MIN_GRID_USE = 1 / (1.5 * WIDTH_FACTOR)
"""A distribution that covers a smaller share of its grid is read from a narrower grid."""

MIN_PERCENTILE_CELLS = 8
"""A percentile within fewer cells, such as the median of a latency with long pauses, is read from a narrower grid."""

MAX_GRID_CHANGES = 14
MAX_ITERATIONS = 60
"""Limit of the fixed-point iteration for failure rates and users."""

TOLERANCE = 1e-5

MIN_SERVED_SHARE = 1e-6
"""A smaller share of served requests counts as none."""


@dataclass(frozen=True, eq=False)
class ResponseTime:
    """The response time distribution of served requests, on a grid.

    Attributes
    ----------
    step : float
        Seconds between two grid points.
    ended : float64[CELLS]
        Probability that a request has been served by each grid point.
    failed : float
        Share of the requests that fail.
    _start : ResponseTime, optional
        The start of the distribution on a narrower grid.
    """

    step: float
    ended: Floats
    failed: float
    _start: "ResponseTime | None" = None

    @property
    def served(self) -> float:
        """Share of the requests that are served; 0 if a component is overloaded."""
        return max(1 - self.failed, 0.0) if self.ended[-1] > MIN_SERVED_SHARE else 0.0

    def quantile(self, share: float) -> float:
        """Return the time within which a share of all requests is served; infinite if fewer are ever served."""
        index = int(np.searchsorted(self.ended, share))
        if index >= len(self.ended):
            return math.inf
        if index < MIN_PERCENTILE_CELLS and self._start is not None:
            return self._start.quantile(share)
        low = self.ended[index - 1] if index else 0.0
        fraction = (share - low) / (self.ended[index] - low)
        return float(max((index - 0.5 + fraction) * self.step, 0.0))


class SystemState:
    """A system at a given load, with given failures.

    Parameters
    ----------
    system : System
    load : float
        As a multiple of the mean.
    lost : tuple of {"node", "zone", "region"}
        The failures. Each component loses its largest zone or region.
    cold : set of str
        Caches that are empty.
    after_outage : bool
        Whether all calls with a timeout have just failed. Retries may then keep the system down.
    """

    def __init__(
        self,
        system: System,
        load: float = 1.0,
        lost: tuple[Level, ...] = (),
        cold: frozenset[str] = frozenset(),
        after_outage: bool = False,
    ) -> None:
        self.system = system
        self.load = load
        self.cold = cold
        self.lost = lost
        self.nodes = {name: nodes_left(part, lost) for name, part in system.parts.items()}
        self.after_outage = after_outage
        self._network = ClosedNetwork(system, load, self.nodes, cold)
        self._responses: dict[str, ResponseTime] = {}
        self._lags: dict[str, ResponseTime] = {}
        self._savings: dict[tuple[str, float], dict[str, float]] = {}

    # ---- results

    def rate(self, name: str) -> float:
        """Calls per second of a component."""
        return self.arrivals[name].rate

    @property
    def asked(self) -> System:
        """The system with the request rates that its users achieve."""
        return self.response_times.system

    @property
    def requests(self) -> dict[str, float]:
        """Requests per second of each type. The rates of users depend on the response times."""
        return {
            request.name: self.load * request.rate if request.rate > 1e-6 else 0.0 for request in self.asked.requests
        }

    def is_asked_by_users(self, name: str) -> bool:
        """Return whether a component serves all calls even when saturated, because its users wait for it."""
        return self._network.keeps_up(self.response_times, name)

    def utilisation(self, name: str) -> float:
        """Share of its capacity that a component needs; above 1 it is overloaded."""
        return max(self.response_times.utilisation(self.system.parts[name]), self.scarcest(name)[1])

    def scarcest(self, name: str) -> tuple[str, float]:
        """Return the vendor limit that a queue is closest to, and the share used; no name for other components."""
        rate = self.rate(name)
        return scarcest_limit(self.system.parts[name], rate, rate / self.load if self.load else 0.0, self.lost)

    def threads(self, name: str) -> float | None:
        """Share of its threads that are held, in the region where that is highest; None without a limit."""
        return None if self.system.parts[name].threads is None else self._with_most_threads(name)._held(name)

    def _held(self, name: str) -> float:
        return self.response_times.held(self.system.parts[name])

    def _with_most_threads(self, name: str) -> "SystemState":
        return max((self, *self._other_regions.values()), key=lambda state: state._held(name))

    def seen_from(self, region: int) -> "SystemState":
        """Return the state with the round trips of the requests that arrive in a region, given its position."""
        return self._other_regions.get(region, self)

    @cached_property
    def _other_regions(self) -> dict[int, "SystemState"]:
        """The states of the regions whose calls have other round trips."""
        states: dict[int, SystemState] = {}
        for region in range(1, region_count(self.system)):
            if (system := seen_from(self.system, region)) is not self.system:
                states[region] = _RegionState(system, self.load, self.lost, self.cold, self.after_outage)
        return states

    @property
    def pools(self) -> Mapping[PoolName, PoolLoad]:
        """The load of each pool and pooler, in the region where it is highest."""
        pools = dict(self.response_times.pools)
        for state in self._other_regions.values() if pools else ():
            pools |= {
                name: load for name, load in state.pools.items() if name in pools and load.share > pools[name].share
            }
        return pools

    def fullest_pool(self, name: str) -> PoolLoad | None:
        """Return the fullest pool of a component, or its pooler; None if it has none that receives calls."""
        loads = (load for load in self.pools.values() if load.owner == name)
        return max(loads, key=lambda load: load.share, default=None)

    def pool(self, name: str) -> float | None:
        """Return the busy share of the fullest pool of a component; None without a pool."""
        load = self.fullest_pool(name)
        return None if load is None else load.share

    def busy(self, name: str) -> float:
        """Return the highest utilisation of workers, threads and pools, ignoring a queue's retained data."""
        worker_utilisation = self.response_times.utilisation(self.system.parts[name])
        return max(worker_utilisation, self.threads(name) or 0.0, self.pool(name) or 0.0)

    @property
    def rates(self) -> dict[str, float]:
        """Calls per second of each component."""
        return {name: calls.rate for name, calls in self.arrivals.items()}

    @property
    def held_nodes(self) -> dict[str, float]:
        """The nodes whose threads or pools each component of a fixed size needs, unless these are overloaded."""
        shares = [(load.owner, load.share) for load in self.response_times.pools.values() if load.owner != load.store]
        shares += [(name, self._held(name)) for name, part in self.system.parts.items() if part.threads]
        shares = [(name, share) for name, share in shares if share < FULL and self.system.parts[name].scale is None]
        return {name: self.nodes[name] * share for name, share in sorted(shares)}  # the largest share comes last

    def lacks_threads(self, name: str) -> bool:
        """Return whether threads are scarcer than workers, not counting threads that only wait for a worker."""
        part = self.system.parts[name]
        nodes = max(self.nodes[name], 1)
        if part.threads is None:
            return False
        if (state := self._with_most_threads(name)) is not self:
            return state.lacks_threads(name)
        if name in self.response_times._threaded_consumers:
            return self.response_times.held(part) > self.utilisation(name)
        waiting_share = (
            self.rate(name) * self.response_times.mean(self.response_times.wait(part)) / (part.threads * nodes)
        )
        return self.response_times.held(part) - waiting_share > self.utilisation(name)

    def use(self, name: str) -> float:
        """Return the utilisation of the scarcest resource; an overloaded worker or pool comes before threads."""
        worker_utilisation = self.utilisation(name)
        if worker_utilisation >= FULL:
            return worker_utilisation
        pool_utilisation = self.pool(name) or 0.0
        return (
            pool_utilisation
            if pool_utilisation >= FULL
            else max(worker_utilisation, pool_utilisation, self.threads(name) or 0.0)
        )

    def used(self, name: str) -> str:
        """Return the name of the scarcest resource, such as "threads", "pool" or a vendor limit; "" for workers."""
        if self.threads(name) == self.use(name):
            return "threads"
        if self.pool(name) == self.use(name):
            return "pool"
        return self.scarcest(name)[0] or self.response_times.bottleneck(self.system.parts[name])

    @property
    def busiest(self) -> str:
        """The most utilised component, except one whose threads or pools are full because it waits for an overload."""
        return self.busiest_of(self.system.parts)

    def busiest_of(self, names: Collection[str]) -> str:
        """Return the busiest of the named components."""
        overloaded = {name for name in names if self.use(name) >= FULL}
        causes = [
            name for name in overloaded if self.utilisation(name) >= FULL or overloaded.isdisjoint(self.below(name))
        ]
        return max(sorted(causes) or names, key=self.use)

    def below(self, name: str) -> set[str]:
        """Return all components that a component waits for, including those of individual request types."""
        own_steps = [request.calls for request in self.system.requests if request.service == name]
        return self._waits_for((*self.system.parts[name].calls, *(step for steps in own_steps for step in steps))) - {
            name
        }

    def _waits_for(self, steps: Steps) -> set[str]:
        callees = {call.to for step in steps for call in step}
        return callees.union(*(self._waits_for(self.system.parts[name].calls) for name in callees))

    def response(self, request: str) -> ResponseTime:
        """Return the end-to-end response time of a request type."""
        if request not in self._responses:
            request_type = _request_named(self.system, request)
            self._responses[request] = self._read(
                lambda model: self._network.seen_by(model, request).request(request_type)
            )
        return self._responses[request]

    def time_spent(self, request: str, share: float = 0.99) -> dict[str, float]:
        """Return the share by which a percentile would shrink if each component took no time."""
        if (request, share) not in self._savings:
            self._savings[request, share] = self._time_spent(request, share)
        return dict(self._savings[request, share])

    def _time_spent(self, request: str, share: float) -> dict[str, float]:
        response = self.response(request)
        request_type = _request_named(self.system, request)
        percentile = response.quantile(share)
        savings = {}
        for name in reached(self.system, request_type):
            model = self._network.response_times(
                self.arrivals, self.lost, response.step * CELLS, self.response_times.shared, name
            )
            savings[name] = 1 - _OnGrid(model.request(request_type), model.width).response.quantile(share) / percentile
        return dict(sorted(savings.items(), key=lambda item: -item[1]))

    def time_at_once(self, request: str, share: float = 0.99) -> dict[tuple[str, ...], float]:
        """Return the share by which a percentile would shrink without each step of parallel calls, by its callees."""
        response = self.response(request)
        request_type = _request_named(self.system, request)
        sequences = request_type.calls, *(self.system.parts[name].calls for name in reached(self.system, request_type))
        steps = dict.fromkeys(step for calls in sequences for step in calls)
        percentile = response.quantile(share)
        savings = {}
        for step in steps:
            if len(names := tuple(dict.fromkeys(call.to for call in step))) > 1:
                model = self._network.response_times(
                    self.arrivals, self.lost, response.step * CELLS, self.response_times.shared
                )
                model.system = _without_step(self.system, step)
                changed_request = _request_named(model.system, request)
                savings[names] = (
                    1 - _OnGrid(model.request(changed_request), model.width).response.quantile(share) / percentile
                )
        return dict(sorted(savings.items(), key=lambda item: -item[1]))

    def lag(self, queue: str) -> ResponseTime:
        """Return the time from publishing a message until it has been handled."""
        if queue not in self._lags:
            self._lags[queue] = self._read(lambda model: model.lag(self.system.parts[queue]))
        return self._lags[queue]

    # ---- computation

    @cached_property
    def _solution(self) -> tuple[dict[str, Arrivals], ResponseTimes, dict[str, FailureRates]]:
        """The arrivals, response times and failure rates at the fixed point."""
        system = self.system
        parts_with_timeout = [part for part in system.parts.values() if math.isfinite(part.timeout)]
        failures = {part.name: FailureRates(1.0, 1.0) for part in parts_with_timeout} if self.after_outage else {}
        width = self._first_width(parts_with_timeout)
        converged = not self._network.has_users
        for _ in range(MAX_ITERATIONS if parts_with_timeout or not converged else 1):
            calls = arrivals(self._network.system, self.load, self.nodes, failures, self.cold)
            model = self._network.response_times(calls, self.lost, self._network.first_width(width), SharedResults())
            previous_failures = failures
            failures = {part.name: _failure_rates(part, model) for part in parts_with_timeout}
            converged = self._network.iterate(model)
            if converged and all(
                abs(rates.attempt - previous.attempt) < TOLERANCE
                for name in failures
                for rates, previous in zip(
                    failures[name]._sides, previous_failures.get(name, FailureRates())._sides, strict=True
                )
            ):
                break
        return calls, model, failures

    def _first_width(self, parts_with_timeout: list[Part]) -> float:
        """Return a grid width that fits every timeout, and most responses unless waits are long."""
        longest_p999 = max((_p999(part.latency) for part in self.system.parts.values()), default=1.0)
        has_threads = any(part.threads for part in self.system.parts.values())
        means: dict[str, float] = {}

        def mean_of(steps: Steps) -> float:
            return sum(max(means[call.to] + call._trip for call in step) for step in steps)

        for name in reversed(self.system.order):
            part = self.system.parts[name]
            means[name] = part.latency.mean() + mean_of(part.calls)
            if has_threads and part.rules is not None:  # the time for which they are held is read from this grid
                means[name] += self._longest_stay(part)
        slowest_request = max(
            (means[request.service] + mean_of(request.calls) for request in self.system.requests), default=0.0
        )
        return max(
            [4 * longest_p999, 2 * slowest_request, *(2 * part.timeout * part.attempts for part in parts_with_timeout)]
        )

    def _longest_stay(self, store: Part) -> float:
        """Return the seconds that a store with rules adds for other regions, and for the largest batch of calls."""
        calls = (call for part in self.system.parts.values() for call in self.system.calls_of(part))
        seconds = (max((call.times for call in calls if call.to == store.name), default=1) - 1) / store.node_rate
        if store.regions > 1 and store.rules is not None:
            response = store.rules.under(IDLE_RATE, IDLE_RATE, self.lost)
            seconds += max((latency.mean() for latency in (response.reads, response.writes) if latency), default=0.0)
        return seconds

    @property
    def arrivals(self) -> dict[str, Arrivals]:
        """The calls that each component receives."""
        return self._solution[0]

    @property
    def failure_rates(self) -> dict[str, FailureRates]:
        """The failure rates of the components that have a timeout."""
        return self._solution[2]

    @cached_property
    def _grids(self) -> dict[int, ResponseTimes]:
        return {0: self._solution[1]}

    @property
    def response_times(self) -> ResponseTimes:
        """The response time distributions of all components, on a grid that fits most of them."""
        return self._grids[0]

    def _grid(self, width_exponent: int) -> ResponseTimes:
        """Return the distributions on a grid that is `WIDTH_FACTOR ** width_exponent` times as wide as the first."""
        if width_exponent not in self._grids:
            first = self._grids[0]
            shared = first.shared if width_exponent < 0 else SharedResults()
            width = first.width * WIDTH_FACTOR**width_exponent
            self._grids[width_exponent] = self._network.response_times(self.arrivals, self.lost, width, shared)
        return self._grids[width_exponent]

    def _read(self, outcome_of: Callable[[ResponseTimes], Outcome]) -> ResponseTime:
        """Read a response time from the narrowest grid that fits it."""
        width_exponent = 0
        current = self._on_grid(outcome_of, 0)
        if not current.fits:
            while not current.fits and width_exponent < MAX_GRID_CHANGES and not current.overloaded:
                width_exponent += 1
                current = self._on_grid(outcome_of, width_exponent)
            return self._with_start(current.response, outcome_of, width_exponent)
        while width_exponent > -MAX_GRID_CHANGES and current.grid_use < MIN_GRID_USE:
            shrink_steps = max(1, int(math.log(MIN_GRID_USE / max(current.grid_use, 1 / CELLS), WIDTH_FACTOR)))
            candidate = self._on_grid(outcome_of, width_exponent - shrink_steps)
            if not candidate.fits:
                break
            width_exponent = width_exponent - shrink_steps
            current = candidate
        return self._with_start(current.response, outcome_of, width_exponent)

    def _with_start(
        self, response: ResponseTime, outcome_of: Callable[[ResponseTimes], Outcome], width_exponent: int
    ) -> ResponseTime:
        """Return a response time with as many narrower grids as its median needs."""
        if response.ended[MIN_PERCENTILE_CELLS - 1] < 0.5 or width_exponent <= -MAX_GRID_CHANGES:
            return response
        start = self._on_grid(outcome_of, width_exponent - 2).response
        return replace(response, _start=self._with_start(start, outcome_of, width_exponent - 2))

    def _on_grid(self, outcome_of: Callable[[ResponseTimes], Outcome], width_exponent: int) -> "_OnGrid":
        model = self._grid(width_exponent)
        return _OnGrid(outcome_of(model), model.width)


class _RegionState(SystemState):
    """The state of one region alone."""

    @cached_property
    def _other_regions(self) -> dict[int, SystemState]:
        return {}


class _OnGrid:
    """An outcome on one grid."""

    def __init__(self, outcome: Outcome, width: float) -> None:
        served_cdf = np.cumsum(masses(outcome.served))
        failed = 0.0 if outcome.failed is None else float(masses(outcome.failed).sum())
        self.response = ResponseTime(width / CELLS, served_cdf, failed)
        total = float(served_cdf[-1])
        self.overloaded = not outcome.served.any()
        self.fits = total + failed >= 1 - MAX_SHARE_BEYOND_GRID
        self.grid_use = float(np.searchsorted(served_cdf, (1 - MAX_SHARE_BEYOND_GRID) * total)) / CELLS


def _request_named(system: System, name: str) -> Request:
    return next(request for request in system.requests if request.name == name)


def _without_step(system: System, removed_step: tuple[Call, ...]) -> System:
    """Return the system without a step of calls."""
    steps = {part.name: tuple(step for step in part.calls if step != removed_step) for part in system.parts.values()}
    return replace(
        system,
        requests=tuple(
            replace(request, calls=tuple(step for step in request.calls if step != removed_step))
            for request in system.requests
        ),
        parts={name: replace(part, calls=steps[name]) for name, part in system.parts.items()},
    )


@lru_cache(maxsize=512)
def _p999(latency: Latency) -> float:
    return latency.quantile(0.999)


def _failure_rates(part: Part, model: ResponseTimes) -> FailureRates:
    def rates_of(outcome: Outcome) -> FailureRates:
        failed = 0.0 if outcome.failed is None else min(max(float(masses(outcome.failed).sum()), 0.0), 1.0)
        return FailureRates(failed, failed**part.attempts)

    rates = rates_of(model.attempt(part.name))
    if part.rules is None or not model.arrivals[part.name].writes:
        return rates
    return replace(rates, _writes=rates_of(model.attempt(part.name, write=True)))


__all__ = ["FULL", "ResponseTime", "SystemState"]
