"""A closed queueing network: the request rate of users and their response times determine each other.

A user who waits at one component calls no other. The arrival rate therefore falls linearly with the calls present,
with a slope set by how fast users return. This is exact for think times and service times, and a close approximation
if users also queue elsewhere. Threads that are held during calls limit the downstream calls, as in layered queueing
networks.
"""

import math
from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from functools import cache, cached_property
from typing import Any

import numpy as np

from .._base.arrays import Floats
from .._base.special import root
from .burstiness import scv_of, service_scv
from .components import FULL, Part, System
from .finite_source import FiniteSourceQueue, finite_source_queue, thread_queue
from .grid import ServiceTime, Transform, discretize, sums
from .network import Network
from .pools import PoolLoad
from .queueing import WorkerQueue, isolated_queue
from .response_times import OCCUPANCY_TOLERANCE, ResponseTimes, SharedResults
from .store_calls import store_use
from .traffic import Arrivals, arrivals
from .users import MIN_CYCLE_SECONDS, ArrivalSource, Callers, users_at

MAX_OPEN_UTILISATION = 0.98
"""The open queue is computed for at most this utilisation; the queue of a busier component is derived from it."""

MAX_RANDOM_UTILISATION = 0.9
"""Up to this utilisation, a store with its own rules answers users as it would answer random arrivals."""

EXTRA_QUEUE_LENGTH = 1000
"""Waiting calls that are modelled beyond those of the users, if there are also open arrivals."""

MAX_QUEUE_LENGTH = 20_000
"""Longest modelled queue with open arrivals. Longer queues occur only close to overload."""

MIN_SHARE_ON_GRID = 0.998
"""Share of the responses that must fit on a grid for their mean to be used."""

WIDTH_FACTOR = 4.0
MAX_WIDTH_FACTOR = 4.0**12
"""The factor between the widths of successive grids, and between the widest grid and the first."""

HISTORY_LENGTH = 5
"""Iterations from which the next one is extrapolated."""

MAX_RESIDUAL_RATIO = 3.0
"""Iterations whose residual exceeds the smallest one by this factor are ignored."""

INITIAL_UTILISATION = 0.9
"""The first guess has no waits unless that would exceed this utilisation."""

TOLERANCE = 2e-4
TOLERANCE_GROWTH = 1.25
"""The relative change of the response times that counts as converged, and its growth per iteration."""

FIXED_POINT_TOLERANCE = 1e-5
"""The relative error of the time that a call spends at one component."""

MIN_TRANSFORM_MAGNITUDE = 0.02
"""A wait can be split only if the magnitude of its transform stays above this value."""

NEGLIGIBLE_SHARE = 1e-6
"""Stands for 0 where a formula divides by it."""

NEVER_SECONDS = 1e9
"""Stands for the time of a response that never arrives."""

MeanTimes = Mapping[tuple[str, str], float]
"""Mean seconds by component and key. "worker" and "thread" are the wait plus the use of a worker or thread, "held"
is the use of a thread, and "below" is the downstream time. "full" is 1 plus the probability that no thread is
free, so that it has a logarithm like the others."""


class ClosedResponseTimes(ResponseTimes):
    """The response time distributions of a system with users.

    Parameters
    ----------
    callers : Callers
    mean_times : MeanTimes
        From the previous iteration.
    kind : int, optional
        The request type whose responses are of interest; a call never waits behind itself.
    *arguments
        See `ResponseTimes`.
    """

    def __init__(self, callers: Callers, mean_times: MeanTimes, kind: int | None, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._callers = callers
        self._mean_times = mean_times
        self._kind = kind
        self._arguments = arguments
        self._views: dict[int, ClosedResponseTimes] = {}
        self._full: dict[str, float] = {}

    def seen_by(self, kind: int) -> ClosedResponseTimes:
        """Return the distributions as one request type sees them."""
        if kind not in self._views:
            self._views[kind] = ClosedResponseTimes(self._callers, self._mean_times, kind, *self._arguments)
        return self._views[kind]

    def means(self) -> dict[tuple[str, str], float]:
        """Return the `MeanTimes` of these distributions."""
        means = {}
        for name, part in self.system.parts.items():
            if self.arrivals[name].rate and self._has_queue(part) and part.latency.mean():
                means[name, "worker"] = self.mean(self.worker_wait(part)) + self.occupied(part).mean
                means[name, "below"] = self._mean_downstream(part)
            if part.threads is not None and self.nodes[name] and name not in self._threaded_consumers:
                means[name, "thread"] = self.mean(self._thread_wait(part)) + self.shared.held[name]
                means[name, "held"] = self.shared.held[name]
                means[name, "full"] = 1 + self._full.get(name, 0.0)
        for load in self.pools.values():
            queue = self._queue_of_pool(load)
            holding_time = discretize(load.holding_time, self.width)
            wait = self.width if queue is None else self.mean(queue.wait(holding_time))
            means[load.store, f"pool of {load.owner}"] = wait + holding_time.mean
        return means

    # ---- arrivals

    def _independent_groups(self, part: Part) -> tuple[float, int]:
        """Return the number of independent queues, and the number of worker groups that share each of them."""
        groups = self.groups(part)[0]
        if part.routing != "least" or part.name in self._partitioned or groups < 2:
            return groups, 1
        downstream_ratio = self._mean_times.get((part.name, "below"), 0.0) / (part.latency.mean() or math.inf)
        groups_per_queue = round(groups ** (1 / (1 + downstream_ratio)))
        return groups / groups_per_queue, groups_per_queue

    @cached_property
    def _calls_in_queues(self) -> dict[str, tuple[float, Floats]]:
        """For each component: its number of queues, and the mean calls of each request type in one queue."""
        queues = {}
        for name, part in self.system.parts.items():
            if (name, "worker") in self._mean_times:
                groups, groups_per_queue = self._independent_groups(part)
                if self._is_blocking(part):  # its handling time depends on the queues that are being computed
                    work = part.latency.mean() + self._mean_times[name, "below"]
                else:
                    work = self.occupied(part).mean
                seconds = self._mean_times[name, "worker"] - work + work / (self.groups(part)[1] * groups_per_queue)
                queues[name] = groups, self._callers.calls[name] * seconds / groups
        return queues

    @cached_property
    def _squared_queue_lengths(self) -> Floats | float:
        """The squares of the mean calls of each request type, summed over all queues."""
        return sum((count * present**2 for count, present in self._calls_in_queues.values()), 0.0)

    def _source(
        self, part: Part, groups: float, seconds: float, previous_seconds: float, threads: float
    ) -> ArrivalSource:
        """Return the arrival rate of one of `groups` worker groups.

        Parameters
        ----------
        part : Part
        groups : float
        seconds : float
            Mean time of a call at the component.
        previous_seconds : float
            That time at the call rates of `Callers`.
        threads : float
            The largest number of calls present, since each holds a thread.
        """
        calls = self._callers.calls[part.name]
        max_concurrent = self._callers.max_concurrent[part.name]
        rates_per_group = (
            calls
            / np.maximum(1 + calls * (seconds - previous_seconds) / np.maximum(max_concurrent, 1e-300), 0.01)
            / groups
        )
        callers_elsewhere = (
            max_concurrent
            - rates_per_group * seconds
            + self._squared_queue_lengths
            - self._calls_in_queues.get(part.name, (0.0, 0.0))[1] ** 2
        )
        slopes = (
            rates_per_group**2 / rates_per_group.sum() / np.maximum(callers_elsewhere, 1e-3 * max_concurrent + 1e-300)
        )
        max_present = float(max_concurrent[rates_per_group > 0].sum())
        if math.isinf(max_present):
            max_present = (
                rates_per_group.sum() * seconds + rates_per_group.sum() / max(slopes.sum(), 1e-300) + EXTRA_QUEUE_LENGTH
            )
            max_present = min(max_present, MAX_QUEUE_LENGTH)
        return ArrivalSource(
            rates_per_group + slopes * rates_per_group.sum() * seconds, slopes, min(max_present, threads)
        )

    # ---- queues

    def loads(self, part: Part) -> list[tuple[float, float]]:
        """Return the mean busy workers of each kind of group. With users, a cap keeps the open queue stable."""
        if self.open_share(part) == 1:
            return super().loads(part)
        max_busy_workers = MAX_OPEN_UTILISATION * self.groups(part)[1]
        return [(min(load, max_busy_workers), share) for load, share in super().loads(part)]

    def _utilisation(self, part: Part) -> float:
        if part.rules is not None or not self.nodes[part.name]:
            return super()._utilisation(part)
        return self._worker_utilisation(part)

    def _worker_utilisation(self, part: Part) -> float:
        return max(load for load, _ in super().loads(part)) / self.groups(part)[1]

    def _has_queue(self, part: Part) -> bool:
        return self._workers(part).rules is None and self.nodes[part.name] > 0

    def open_share(self, part: Part) -> float:
        """Return the share of a component's calls whose rate does not fall when they are slow."""
        return self._callers.open_share(part.name)

    def keeps_up(self, part: Part) -> bool:
        """Return whether users wait for a component, and the open arrivals alone do not overload it."""
        open_share = self.open_share(part)
        return open_share < 1 and self._has_queue(part) and open_share * self._worker_utilisation(part) < FULL

    def random_share(self, part: Part) -> float:
        """Return the share of a store's load at which its own model, which assumes random arrivals, is evaluated.

        Near saturation that model has no limit, but the users have. So their queue takes its place. A store that
        rejects calls has no queue, and its utilisation shows how many calls the users would make.
        """
        utilisation = self.utilisation(part)
        open_share = self.open_share(part)
        if not MAX_RANDOM_UTILISATION < utilisation < math.inf or open_share == 1 or open_share * utilisation >= FULL:
            return 1.0
        remaining_share = max(1 - utilisation, 0.0) / (1 - MAX_RANDOM_UTILISATION) if self._has_queue(part) else 1.0
        return remaining_share * MAX_RANDOM_UTILISATION / utilisation

    def queues(self, part: Part) -> list[tuple[float, WorkerQueue]]:
        """Return the queues of a component, each with the share of the calls that it receives."""
        cache_key = f"{part.name} for {self._kind}"
        if cache_key not in self.shared.queues:
            queues: list[tuple[float, WorkerQueue]] = []
            for (share, queue), (load, _) in zip(super().queues(part), super().loads(part), strict=True):
                queues += [
                    (share * inner_share, inner) for inner_share, inner in self._finite_source_queues(part, queue, load)
                ]
            self.shared.queues[cache_key] = queues
        return self.shared.queues[cache_key]

    def _finite_source_queues(self, part: Part, queue: WorkerQueue, load: float) -> list[tuple[float, WorkerQueue]]:
        """Return the queues that users see. Calls that had to wait for a thread see a different queue."""
        groups, groups_per_queue = self._independent_groups(part)
        work = self.occupied(part).mean
        scv = service_scv(part)
        calls = self._callers.calls[part.name].sum()
        rates_holding_thread = self._callers.holding[part.name]
        if np.isinf(self._callers.max_concurrent[part.name][self._callers.calls[part.name] > 0]).all():
            return [(1.0, queue)]
        if part._skew is not None and load:  # as if all groups were as busy as this one
            groups = max(self.arrivals[part.name].rate * work / load, 1.0)
        load = min(load, MAX_OPEN_UTILISATION * self.groups(part)[1])
        previous_seconds = self._mean_times.get((part.name, "worker"), work)
        threads = {name: (self.system.parts[name].threads or 1.0) * self.nodes[name] for name in rates_holding_thread}
        spread = dict.fromkeys(threads, groups)  # the queues that the calls of these threads may reach
        if part.name in threads:  # its own threads stay on their node
            threads[part.name], spread[part.name] = threads[part.name] / groups, 1.0
        max_concurrent = sum(threads.values()) if sum(rates_holding_thread.values()) > 0.999 * calls else math.inf

        def queue_for(source: ArrivalSource, kind: int | None = None) -> FiniteSourceQueue:
            return finite_source_queue(queue, source, kind, work, load * groups_per_queue, groups_per_queue, scv)

        @cache
        def queue_at(seconds: float, kind: int | None) -> FiniteSourceQueue:
            return queue_for(self._source(part, groups, seconds, previous_seconds, max_concurrent), kind)

        kind = self._kind if self._kind is None or self._callers.calls[part.name][self._kind] else None
        usual_queue = queue_at(
            _fixed_point(lambda time: work + queue_at(time, None).mean_wait(work, scv), work, previous_seconds), kind
        )
        queues: list[tuple[float, WorkerQueue]] = []
        for name, rate in rates_holding_thread.items():
            full_share = min(max(self._mean_times.get((name, "full"), 1.0) - 1, 0.0), 1.0)
            if thread_waiter_share := full_share * rate / calls:
                time_away = self._mean_times[name, "held"] * self._callers.calls[name].sum() / rate - previous_seconds
                return_rate = np.array([1 / max(time_away, 1e-3 * previous_seconds) / spread[name]])
                queues.append(
                    (
                        thread_waiter_share,
                        queue_for(ArrivalSource(threads[name] * return_rate, return_rate, threads[name])),
                    )
                )
        return [(1 - sum(share for share, _ in queues), usual_queue), *queues]

    def worker_wait(self, part: Part) -> Transform:
        """Return the transform of the wait for a worker."""
        if part.name not in self._waits and self.utilisation(part) >= FULL and self.keeps_up(part):
            work = self.occupied(part)
            self._waits[part.name] = np.sum([share * queue.wait(work) for share, queue in self.queues(part)], axis=0)
        return super().worker_wait(part)

    def _shortened(self, wait: Transform, factor: float) -> Transform:
        """Let fewer calls wait. The wait of a limited number of callers is no sum of independent parts."""
        return 1 - factor + factor * wait

    def _thread_queue(self, part: Part, holding_time: ServiceTime) -> WorkerQueue | None:
        """Return the queue for threads with the given holding time; None if there are too few threads."""
        calls = self._callers.calls[part.name]
        if np.isinf(self._callers.max_concurrent[part.name][calls > 0]).all():
            return super()._thread_queue(part, holding_time)
        reached = {part.name: 1.0}
        for step in (*part.calls, *(step for _, steps in self.request_calls(part) for step in steps)):
            reached |= self.reached(step)
        utilisations = {name: self.utilisation(self.system.parts[name]) for name in reached}
        # With round robin, calls queue at their node. With spare threads, the queue of its workers has that wait.
        # And the nodes stay in step if they wait for the same, busier component.
        waits_elsewhere = max(utilisations.values()) > utilisations[part.name]
        is_in_step = self._in_turn(part) > 1 and (waits_elsewhere or not self._threads_prevent_queueing(part))
        groups = self.nodes[part.name] if part._has_separate_queues and not is_in_step else 1
        threads = (part.threads or 1) * self.nodes[part.name] // groups
        if self._threads_prevent_queueing(part) and part.occupied < 1 + OCCUPANCY_TOLERANCE:
            utilisations[part.name] *= NEGLIGIBLE_SHARE  # its own workers are no bottleneck
        busiest = self.system.parts[max(utilisations, key=utilisations.__getitem__)]
        bottleneck_seconds = utilisations[busiest.name] / float(calls.sum())  # one node may use all of it
        if busiest.name == part.name:  # but it has only its own workers
            bottleneck_seconds *= groups
        if math.isinf(bottleneck_seconds):
            return None  # the busiest component has no nodes, so threads are held forever
        never_waits = busiest.name == part.name and self._threads_prevent_queueing(part)
        bottleneck_wait = 0.0 if never_waits else reached[busiest.name] * self.mean(self.worker_wait(busiest))
        scv = holding_time.scv if bottleneck_seconds * threads * groups < holding_time.mean else service_scv(busiest)
        arrival_scv = 1 / min(self._in_turn(part), groups)  # calls that come in turn are more regular
        variation = max(scv, 0.0) + arrival_scv - 1  # as in Kingman's formula, only the sum matters
        previous_seconds = self._mean_times.get((part.name, "thread"), holding_time.mean)

        def queue_for(seconds: float, kind: int | None = None) -> FiniteSourceQueue:
            source = self._source(part, groups, seconds, previous_seconds, math.inf)
            return thread_queue(
                threads, source, kind, holding_time.mean, bottleneck_seconds, bottleneck_wait, variation
            )

        def residence_time(seconds: float) -> float:
            return holding_time.mean + queue_for(seconds).mean_wait(holding_time.mean, scv)

        kind = self._kind if self._kind is None or calls[self._kind] else None
        queue = queue_for(_fixed_point(residence_time, holding_time.mean, previous_seconds), kind)
        self._full[part.name] = queue.wait_probability
        return queue

    def _pool_queue(self, load: PoolLoad) -> WorkerQueue | None:
        """Return the queue for the connections of one pool, at which users who wait send no more calls."""
        store = self.system.parts[load.store]
        calls = self._callers.calls[load.store]
        is_open = np.isinf(self._callers.max_concurrent[load.store])
        work = load.holding_time.mean()
        if is_open[calls > 0].all() or not load.busy:
            return super()._pool_queue(load)
        if load.share * calls[is_open].sum() / calls.sum() >= FULL:
            return None
        busy = min(load.share, MAX_OPEN_UTILISATION) * load.pools.size
        open_queue = isolated_queue(load.pools.size, busy, {1: 1.0})
        groups = float(calls.sum()) / load.rate * load.pools.processes
        scv = scv_of(load.holding_time)
        previous_seconds = self._mean_times.get((load.store, f"pool of {load.owner}"), work)

        def queue_for(seconds: float, kind: int | None = None) -> FiniteSourceQueue:
            source = self._source(store, groups, seconds, previous_seconds, math.inf)
            return finite_source_queue(open_queue, source, kind, work, busy, 1, scv)

        seconds = _fixed_point(lambda time: work + queue_for(time).mean_wait(work, scv), work, previous_seconds)
        return queue_for(seconds, self._kind if self._kind is None or calls[self._kind] else None)

    def mean(self, distribution: Transform) -> float:
        """Return the mean of a distribution in seconds."""
        return max(super().mean(distribution), 0.0)  # rounding can make it negative on a very wide grid

    def wait_correlation(self, name: str) -> float:
        """Return the share of the wait that simultaneous calls have in common; 0 if the wait hardly varies."""
        wait = self.wait(self.system.parts[name])
        return super().wait_correlation(name) if np.abs(wait).min() > MIN_TRANSFORM_MAGNITUDE else 0.0


def _fixed_point(function: Callable[[float], float], low: float, guess: float) -> float:
    """Return the fixed point of a decreasing function, at least `low`."""

    @cache
    def excess(time: float) -> float:
        difference = function(time) - time
        return 0.0 if abs(difference) < FIXED_POINT_TOLERANCE * time else difference

    high = guess + excess(guess)
    if high == guess:
        return guess
    if excess(guess) * excess(high) <= 0:  # as the function decreases, it maps a point to the other side
        return root(excess, guess, high, 0.0, FIXED_POINT_TOLERANCE / 10)
    high = max(high, guess, low) * 1.01
    while excess(high) > 0:
        high *= 4
    return root(excess, low, high, 0.0, FIXED_POINT_TOLERANCE / 10) if excess(low) > 0 else low


class ClosedNetwork:
    """The fixed-point iteration between the users' request rates and the response times.

    Attributes
    ----------
    network : Network
        With the request rates of the current iteration.
    has_users : bool
        Whether any request type has users.
    """

    def __init__(self, network: Network, load: float, cold: frozenset[str]) -> None:
        self.network = network
        self._load = load
        self._cold = cold
        requests = network.system.requests
        self.has_users = any(request.users for request in requests)
        users = [users_at(request, load) if request.users else (math.inf, 0.0) for request in requests]
        self._users, self._think_times = np.array(users).reshape(-1, 2).T
        self._users *= [end - start for start, end in (request._user_range for request in requests)]
        self._response_times = np.zeros(len(users))
        self._mean_times = dict[tuple[str, str], float]()
        self._width_factor = 1.0
        self._history = list[tuple[Floats, Floats]]()
        if self.has_users:
            self._update_rates()
            utilisation = max(self._utilisations().values(), default=0.0)
            self._response_times += self._think_times * max(utilisation / INITIAL_UTILISATION - 1, 0.0)
            self._update_rates()

    @property
    def system(self) -> System:
        """The system of `network`."""
        return self.network.system

    def _utilisations(self) -> dict[str, float]:
        """Return the utilisation of each component that is up."""
        nodes = self.network.nodes
        calls = arrivals(self.system, self._load, nodes, {}, self._cold)
        utilisations = {
            name: calls[name].rate / part.node_rate / max(nodes[name], 1)
            if part.rules is None
            else store_use(part, calls[name], self.network.lost)[0]
            for name, part in self.system.parts.items()
        }
        return {name: utilisation for name, utilisation in utilisations.items() if math.isfinite(utilisation)}

    def _queue_at_bottleneck(self) -> None:
        """Let the users that the busiest component cannot serve wait there.

        Otherwise every component would seem overloaded, and each would claim the same waiting users.
        """
        utilisations = {name: use for name, use in self._utilisations().items() if (name, "worker") in self._mean_times}
        if max(utilisations.values(), default=0.0) <= 1:
            return
        bottleneck = max(utilisations, key=utilisations.__getitem__)
        callers = self._callers()
        calls = callers.calls[bottleneck]
        slowdowns = calls / np.maximum(callers.max_concurrent[bottleneck], 1e-300)  # per second of the wait

        def excess(wait: float) -> float:
            return utilisations[bottleneck] * float((calls / (1 + slowdowns * wait)).sum() / calls.sum()) - 1

        if callers.holding[bottleneck] or excess(NEVER_SECONDS) >= 0:  # the users wait for threads, or forever
            return
        wait = root(excess, 0.0, NEVER_SECONDS, MIN_CYCLE_SECONDS, FIXED_POINT_TOLERANCE)
        self._response_times += (self._think_times + self._response_times) * slowdowns * wait
        self._mean_times[bottleneck, "worker"] += wait
        self._update_rates()

    def _callers(self) -> Callers:
        rates = np.array([self._load * request.rate for request in self.system.requests])
        return Callers(self.system, rates, self._users, self.network.nodes, self._cold)

    def _update_rates(self) -> None:
        """Set the users' request rates from the current response times."""
        cycles = np.maximum(self._think_times + self._response_times, MIN_CYCLE_SECONDS)
        rates = (self._users / cycles / self._load).tolist()
        requests_with_rates = zip(self.system.requests, rates, strict=True)
        requests = tuple(
            replace(request, rate=rate) if request.users else request for request, rate in requests_with_rates
        )
        self.network = replace(self.network, system=replace(self.system, requests=requests))

    def response_times(
        self,
        calls: Mapping[str, Arrivals],
        width: float,
        shared: SharedResults,
        instant: Collection[str] = (),
    ) -> ResponseTimes:
        """Return the response time distributions of the current iteration."""
        arguments = self.network, calls, width, shared, self._cold, instant
        if not self.has_users:
            return ResponseTimes(*arguments)
        return ClosedResponseTimes(self._callers(), self._mean_times, None, *arguments)

    def keeps_up(self, model: ResponseTimes, name: str) -> bool:
        """Return whether a component can serve all calls because users wait for it."""
        return isinstance(model, ClosedResponseTimes) and model.keeps_up(self.system.parts[name])

    def open_share(self, model: ResponseTimes, name: str) -> float:
        """Return the share of a component's calls whose rate does not fall when they are slow."""
        return model.open_share(self.system.parts[name]) if isinstance(model, ClosedResponseTimes) else 1.0

    def is_stuck(self, request: str) -> bool:
        """Return whether the users of a request type wait forever, so that they send no requests."""
        names = [candidate.name for candidate in self.system.requests]
        return bool(self._response_times[names.index(request)] >= NEVER_SECONDS)

    def seen_by(self, model: ResponseTimes, request: str) -> ResponseTimes:
        """Return the distributions as one request type sees them."""
        names = [candidate.name for candidate in self.system.requests]
        if isinstance(model, ClosedResponseTimes) and len(names) > 1:
            return model.seen_by(names.index(request))
        return model

    def first_width(self, width: float) -> float:
        """Return a grid width that fits most responses, given the width without users."""
        return width * self._width_factor

    def iterate(self, model: ResponseTimes) -> bool:
        """Update the estimates from the distributions; return whether they have converged."""
        if not isinstance(model, ClosedResponseTimes):
            return True
        kinds = np.flatnonzero(np.isfinite(self._users) & (self._response_times < NEVER_SECONDS))
        responses = [model.request(self.system.requests[kind]).completed for kind in kinds]
        kinds_beyond_grid = [
            kind for kind, response in zip(kinds, responses, strict=True) if sums(response)[0] < MIN_SHARE_ON_GRID
        ]
        if kinds_beyond_grid:
            self._width_factor *= WIDTH_FACTOR
            if self._width_factor > MAX_WIDTH_FACTOR:  # open arrivals overload a component that these users need
                self._width_factor = 1.0
                self._response_times[kinds_beyond_grid] = NEVER_SECONDS
                self._history.clear()  # the number of unknowns changes
                self._update_rates()
            return False
        means = model.means()
        new_point = np.log(np.maximum([*map(model.mean, responses), *means.values()], MIN_CYCLE_SECONDS))
        old_times = [
            *self._response_times[kinds],
            *(self._mean_times.get(name, seconds) for name, seconds in means.items()),
        ]
        point = np.log(np.maximum(old_times, MIN_CYCLE_SECONDS))
        self._history.append((point, new_point - point))
        estimate = np.exp(_anderson_step(self._history))
        is_first_estimate = bool(means) and not self._mean_times
        if is_first_estimate:  # without earlier mean times, a small residual is only chance
            self._history[-1] = point, np.full(len(point), math.inf)
        self._response_times[kinds] = estimate[: len(kinds)]
        self._mean_times = dict(zip(means, estimate[len(kinds) :].tolist(), strict=True))
        self._update_rates()
        if is_first_estimate:
            self._queue_at_bottleneck()
        residuals = abs(self._history[-1][1][: len(kinds)])
        return bool(residuals.max(initial=0.0) < TOLERANCE * TOLERANCE_GROWTH ** len(self._history))


def _anderson_step(history: list[tuple[Floats, Floats]]) -> Floats:
    """Estimate a fixed point from earlier points and their residuals (Anderson acceleration)."""
    residuals = [abs(move).max() for _, move in history]
    best_index = int(np.argmin(residuals))
    if residuals[-1] > MAX_RESIDUAL_RATIO * residuals[best_index]:
        return history[best_index][0] + 0.5 ** (len(history) - 1 - best_index) * np.clip(
            history[best_index][1], -1.0, 1.0
        )
    recent = [
        step
        for step, residual in zip(history, residuals, strict=True)
        if residual <= MAX_RESIDUAL_RATIO * residuals[best_index]
    ][-HISTORY_LENGTH:]
    points, moves = map(np.array, zip(*recent, strict=True))
    if len(recent) == 1:
        return points[0] + moves[0]
    weights = np.linalg.lstsq(np.diff(moves, axis=0).T, moves[-1], rcond=1e-6)[0]
    estimate = points[-1] + moves[-1] - weights @ (np.diff(points, axis=0) + np.diff(moves, axis=0))
    return np.clip(estimate, points[-1] - 1.0, points[-1] + 1.0)
