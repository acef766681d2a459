"""A network with users, whose rates and response times determine each other. A simulation finds both.

Users slow down with the components that they wait for, so they saturate these components but do not overload them.
They can overload a consumer, a serverless store, or a component that cannot serve them even when they give up after a
timeout. The utilisation of workers follows from the simulated rates.
"""

import math
from bisect import bisect_left
from collections.abc import Collection
from dataclasses import replace
from functools import cached_property, partial

import numpy as np

from .._base.arrays import Floats
from .availability import reached
from .burstiness import service_scv
from .components import FULL, Request
from .grid import CELLS
from .network import Network
from .network_state import NetworkState, ResponseTime
from .seeded_run import (
    LATE_RESPONSES,
    MAX_CALLS,
    MIN_P99S_PER_RUN,
    MIN_RESPONSES,
    SHARES,
    WARM_UP_SHARE,
    RunInput,
    SeededRun,
    TimeSample,
    run_of,
)
from .traffic import FailureRates, Way
from .user_loads import MAX_LATENCY_UTILISATION, NO_RATE, HeldResource, UserLoads, with_rates
from .users import has_users, users_at, users_in_region, without_waits

RUN_CALLS = (200_000, 750_000, MAX_CALLS)
"""The lengths of a run. The shortest one that supports a figure gives it."""

MAX_RUNS = 6
LATENCY_TOLERANCE = 0.04
"""Runs are repeated until a store's latency is within this error of that at the load which they find."""

MIN_RUN_SHARE = 0.25
"""A run that is shorter than this share of what a request needs says nothing about that request."""

NEARLY_FULL = 0.95
"""If users raise a utilisation above this, its queue changes as slowly as they think."""

MAX_P99_ERROR = 0.03
"""A run is extended until a p99 has this relative standard error, as far as `MAX_CALLS` allows."""

RATE_FACTORS = 1 - np.geomspace(1 - NO_RATE, 0.002, 63)
"""The shares of the users' rates at which the model may have the latencies of a run."""


def state_of(network: Network, load: float, cold: frozenset[str], *, after_outage: bool = False) -> NetworkState:
    """Return the state of a network: simulated if it has users, and otherwise modelled."""
    if not has_users(network.system):
        return NetworkState(network, load, cold, after_outage=after_outage)
    state = _simulated(network, load, cold)
    return state.after_outage if after_outage else state


def _simulated(network: Network, load: float, cold: frozenset[str]) -> UserState:
    """Repeat a run until it is long enough, and has started from the rates that it finds (Wegstein's method)."""
    rates = {}
    for request in without_waits(network.system).requests:
        if request.users:
            start, end = request._user_range
            rates[request.name] = request.rate / (end - start) / request.users * users_in_region(request, load)
    guess = UserState(with_rates(network, load, rates), load, cold).capped()
    calls = guess.calls_needed
    weight = 0.5
    earlier: tuple[float, float] | None = None
    for _ in range(MAX_RUNS):
        state = guess.after(run_of(RunInput(guess, calls)))
        if state.calls_needed <= calls and state.has_store_loads_of(guess):
            break
        calls = max(calls, state.calls_needed)
        if earlier is not None and earlier[0] != guess.call_rate:
            slope = (state.call_rate - earlier[1]) / (guess.call_rate - earlier[0])
            weight = 1 / (1 - min(slope, 0.0))
        earlier = guess.call_rate, state.call_rate
        share = 1.0 if state.has_store_loads_of(guess) else weight
        guess = guess.at_rates(
            {name: (1 - share) * guess.requests[name] + share * state.requests[name] for name in rates}
        )
    return state


class UserState(UserLoads):
    """The figures of a run. The model stands in only for requests that are too rare or too slow for any run."""

    # ---- the rates

    def _think_time(self, name: str) -> float:
        return users_at(self.network.requests[name], self.load)[1]

    def after(self, run: SeededRun) -> UserState:
        """Return the state with the rates of a run. Response times give them with far less noise than counts do."""

        def rate(name: str) -> float:
            sample = run.samples[name]
            return self.users[name] / (self._think_time(name) + (sample.mean or self.idle.mean_seconds(name)))

        state = self.at_rates({name: rate(name) for name in self.users}, run)
        rates = {name: NO_RATE for name in self.users if state._is_stuck(name)}
        for name in (name for name in self.users if name not in rates and state._is_too_slow(name)):
            alone = state._rare_state if name in state._rare_requests else None
            idle_rate = self.users[name] / (self._think_time(name) + self.idle.mean_seconds(name))
            rates[name] = idle_rate if alone is None else alone.requests[name]
        return (state.at_rates(rates) if rates else state).capped()

    def has_store_loads_of(self, guess: UserState) -> bool:
        """Return whether the stores with their own rules have about the latencies that a run has assumed."""
        names = [name for name, part in self.system.parts.items() if part.rules is not None]
        return all(
            math.isclose(
                *(1 - min(state.utilisation(name), MAX_LATENCY_UTILISATION) for state in (self.first_attempts, guess)),
                rel_tol=LATENCY_TOLERANCE,
            )
            for name in names
        )

    def _reach(self, name: str) -> dict[str, float]:
        """Return the probability that a request, or a message of a queue, needs each component."""
        if name in self.network.requests:
            return reached(self.system, self.network.requests[name])
        consumer = self.system.parts[name].consumer
        assert consumer is not None
        return {name: 1.0} | reached(self.system, Request(name, 0.0, consumer.to))

    @cached_property
    def _backlogs(self) -> list[tuple[str, str]]:
        """The owners and callees of the resources whose calls never end. Without nodes, calls fail instead."""
        return [
            (resource.owner, resource.callee)
            for resource in self.resources
            if self.is_overloaded(resource)
            and (self.network.nodes[resource.owner] or self.system.parts[resource.owner].rules)
            if math.isinf(resource.share)
            or not self._rejects_calls(resource)
            or self._open_share_of(resource) * resource.share >= FULL
        ]

    def _is_stuck(self, name: str) -> bool:
        """Return whether the users of a request type sooner or later wait forever."""
        if name not in self.users or not self._backlogs:
            return False
        with_timeout = [name for name, part in self.system.parts.items() if math.isfinite(part.timeout)]
        awaited = self.awaited(self.network.requests[name], with_timeout)
        return any(awaited.issuperset(backlog) for backlog in self._backlogs)

    def _unserved_share(self, name: str) -> float:
        """Return the share of the requests or messages that meet an overload."""
        reach = self._reach(name)
        is_lag = name not in self.network.requests
        if self._is_stuck(name) or (is_lag and any(map(self.has_full_partition, reach))):
            return 1.0
        return max((min(reach.get(part, 0.0) for part in backlog) for backlog in self._backlogs), default=0.0)

    def _is_served(self, name: str) -> bool:
        return self.rate_of(name) > 2 * NO_RATE and not self._unserved_share(name)

    # ---- the length of a run

    def _seconds_needed(self, name: str) -> float:
        """Return how long a run must be for the queues of a request or a message to fill, and for its users' rate."""
        sample = self.run.samples.get(name, TimeSample())
        reach = self._reach(name)
        seconds = max(float(np.interp(0.99, SHARES, sample.times)), sample.mean)
        seconds += sum(wait * reach.get(part, 0.0) for part, wait in self.missed_waits.items())
        if name not in self.users:
            return MIN_P99S_PER_RUN * max(
                seconds, *(self.system.parts[part].latency.mean() * p for part, p in reach.items())
            )
        cycle = self.users[name] / self.requests[name]
        response = max(cycle - self._think_time(name), 0.0)
        return max(
            MIN_P99S_PER_RUN * max(seconds, response), MIN_RESPONSES * (response / cycle) ** 2 / self.requests[name]
        )

    def _is_too_slow(self, name: str) -> bool:
        return MIN_RUN_SHARE * self._seconds_needed(name) > self.run.seconds / (1 - WARM_UP_SHARE)

    @cached_property
    def calls_needed(self) -> float:
        """The length of the run that gives the rates. What even the longest run would miss does not count."""
        names = list(filter(self._is_served, self.timed_names))
        seconds = [self._seconds_needed(name) for name in names]
        full = {
            resource.callee
            for resource in self.resources
            if math.inf > resource.share > NEARLY_FULL >= resource.share * self._open_share_of(resource)
        }
        seconds += [
            max(MIN_P99S_PER_RUN * self._think_time(name), self._seconds_needed(name))
            for name in names
            if name in self.users and full & {*self._reach(name)}
        ]
        calls = max((own for time in seconds if MIN_RUN_SHARE * (own := time * self.call_rate) <= MAX_CALLS), default=0)
        return next((length for length in RUN_CALLS if length >= calls), MAX_CALLS)

    def _run_length(self, name: str, responses: float) -> float | None:
        """Return the calls of the shortest run that has some responses; None if no run has."""
        if self._is_too_slow(name):
            return None
        responses_per_call = (1 - WARM_UP_SHARE) * self.rate_of(name) / self.call_rate
        lengths = (
            length for length in RUN_CALLS if length > self.run.calls and length * responses_per_call >= responses
        )
        return self.run.calls if self.run.samples[name].size >= responses else next(lengths, None)

    def _sample(self, name: str, responses: float) -> TimeSample | None:
        if (calls := self._run_length(name, responses)) is None:
            return None
        return self._sample_of_run(name, calls)

    def _precise(self, name: str, sample: TimeSample) -> TimeSample:
        """Return the sample of a longer run, if the p99 of a sample is too uncertain."""
        p99, error = (float(np.interp(0.99, SHARES, values)) for values in (sample.times, sample.errors))
        if not p99 or error <= MAX_P99_ERROR * p99:
            return sample
        responses = sample.size * (error / p99 / MAX_P99_ERROR) ** 2
        return self._sample_of_run(name, self._run_length(name, responses) or MAX_CALLS) or sample

    def _sample_of_run(self, name: str, calls: float) -> TimeSample | None:
        run = self.run if calls == self.run.calls else run_of(RunInput(self, calls))
        return run.samples[name] if run.samples[name].size else None

    # ---- the times

    def _response(self, name: str) -> ResponseTime:
        unserved = self._unserved_share(name)
        if unserved > FULL:
            return ResponseTime(1.0, np.zeros(CELLS), 0.0)
        sample = self._sample(name, MIN_RESPONSES) or self._estimate(name)
        times = self._with_missed_waits(name, sample)
        step = (float(np.interp(0.9999, SHARES, times)) or 1.0) / (CELLS - 1)
        ended = min(1 - sample.failed, 1 - unserved) * np.interp(
            step * (np.arange(CELLS) + 0.5), times, SHARES, right=1
        )
        return ResponseTime(step, ended, sample.failed, _percentile=partial(self._percentile, name, sample))

    @cached_property
    def for_messages(self) -> NetworkState | None:
        """The state of the network in which lags are measured, if that is another one."""
        return None if self.network.for_messages is None else state_of(self.network.for_messages, self.load, self.cold)

    def _with_missed_waits(self, name: str, sample: TimeSample) -> Floats:
        reach = self._reach(name)
        times = sample.times
        for part, wait in self.missed_waits.items():
            times = times + wait * (1 - reach.get(part, 0.0) <= SHARES)
        for resource in self.resources:
            probability = min(reach.get(resource.owner, 0.0), reach.get(resource.callee, 0.0))
            if probability and self._has_drifting_queues(resource):
                times = np.maximum(times, self._long_term_wait(resource, np.minimum((1 - SHARES) / probability, 1.0)))
        return times

    def _has_drifting_queues(self, resource: HeldResource) -> bool:
        """Return whether single calls saturate equal nodes whose queues nothing keeps equally long."""
        owner = self.system.parts[resource.owner]
        callee = self.system.parts[resource.callee]
        is_regular = owner.routing == "round robin" and not service_scv(owner)
        is_uneven = callee._skew is not None or callee.name in self.response_times.partitions
        has_batches = max(self.arrivals[callee.name].batches, default=1) > 1
        return (
            resource.share > NEARLY_FULL and owner._has_separate_queues and not (is_regular or is_uneven or has_batches)
        )

    def _long_term_wait(self, resource: HeldResource, late_shares: Floats) -> Floats:
        """Return the waits that some shares of calls exceed in the long run.

        Each division of the waiting calls among the queues is then equally likely, but a run sees only a few of them.
        If the number of these calls varies too, the waits are exponential. The lower of the two is a bound for both.
        """
        queues, wait = self.run.waits[(resource.owner, resource.callee) if resource.kind == "pool" else resource.owner]
        if queues < 2:
            return np.zeros(len(SHARES))
        multiples = np.minimum(queues * (1 - late_shares ** (1 / (queues - 1))), -np.log(late_shares))
        return np.minimum(wait * multiples, self.system.parts[resource.callee].timeout)

    def _percentile(self, name: str, usual_sample: TimeSample, share: float, errors: float | None) -> float:
        """Return a percentile, without the digits that its 95% interval leaves open."""
        sample = self._precise(name, usual_sample) if errors is None else usual_sample
        if (responses := round(LATE_RESPONSES / (1 - share))) > max(sample.size, MIN_RESPONSES) and sample.size:
            sample = self._sample(name, responses) or self._estimate(name, sample)
        failed = max(sample.failed, self._unserved_share(name))
        sample = sample._replace(failed=failed, times=self._with_missed_waits(name, sample))
        seconds = sample.percentile(share, errors or 0.0)
        if not 0 < seconds < math.inf:
            return seconds
        error = np.interp(share / (1 - failed), SHARES, sample.errors)
        magnitude = math.floor(math.log10(seconds))
        has_third_digit = bool(2 * error < 10.0 ** (magnitude - 1))
        return round(seconds, 1 + has_third_digit - magnitude)

    def is_too_rare(self, name: str) -> bool:
        """Return whether a request or a message is served, but no run samples it enough."""
        return self._is_served(name) and self._run_length(name, MIN_RESPONSES) is None

    @cached_property
    def _rare_requests(self) -> list[str]:
        return list(filter(self.is_too_rare, self.requests))

    @cached_property
    def _rare_state(self) -> NetworkState | None:
        """The state without the other types, in which rare users show how long they wait for each other."""
        requests = tuple(self.network.requests[name] for name in self._rare_requests)
        if self.users.keys().isdisjoint(self._rare_requests) or len(requests) == len(self.requests):
            return None
        return state_of(replace(self.network, system=replace(self.system, requests=requests)), self.load, self.cold)

    def _estimate(self, name: str, sample: TimeSample | None = None) -> TimeSample:
        """Return the highest of three lower bounds: the model, the rare types alone, and the few responses of a run."""
        sample = sample or (TimeSample() if self._is_too_slow(name) else self.run.samples[name])
        states = [self._model]
        if self._rare_state is not None and (name in self._rare_requests or name not in self.requests):
            states.append(self._rare_state)
        times = np.interp(np.minimum(SHARES, sample.max_share), SHARES, sample.times)
        failed = 0.0
        for response in (state.response(name) for state in states):
            ended = np.maximum.accumulate(response.ended)
            times = np.maximum(
                times, np.interp(SHARES * response.served, ended, response.step * (np.arange(CELLS) + 0.5))
            )
            failed = max(failed, 1 - response.served)
        return TimeSample(failed=failed, times=times)

    @cached_property
    def _model(self) -> NetworkState:
        """The model among the frequent users."""
        frequent = [name for name in self.users if name not in self._rare_requests]
        return self._matching(frequent, frequent)

    def _matching(self, users: Collection[str], subjects: Collection[str]) -> NetworkState:
        """Return the model in which some users arrive at random, but no faster than gives some types their p99."""

        def model_at(factor: float) -> NetworkState:
            rates = {name: factor * self.requests[name] * (name in users) for name in self.users}
            return NetworkState(with_rates(self.network, self.load, rates), self.load, self.cold)

        def is_slower(model: NetworkState) -> bool:
            p99s = ([state.response(name).quantile(0.99) for state in (model, self)] for name in subjects)
            return any(modelled > (1 + LATENCY_TOLERANCE) * simulated for modelled, simulated in p99s)

        if not is_slower(model := model_at(1.0)):
            return model
        index = bisect_left(RATE_FACTORS.tolist(), True, key=lambda factor: is_slower(model_at(factor)))
        return model_at(float(RATE_FACTORS[max(index - 1, 0)]))

    def time_spent(self, request: str, share: float = 0.99) -> dict[str, float]:
        """Return the share by which a percentile would shrink if each component took no time."""
        return self._model_of(request).time_spent(request, share)

    def time_at_once(self, request: str, share: float = 0.99) -> dict[tuple[str, ...], float]:
        """Return the share by which a percentile would shrink without each step of parallel calls, by its callees."""
        return self._model_of(request).time_at_once(request, share)

    def _model_of(self, request: str) -> NetworkState:
        if request not in self._models:
            self._models[request] = self._matching(self.users, [request])
        return self._models[request]

    @cached_property
    def _models(self) -> dict[str, NetworkState]:
        return {}

    # ---- failures

    def served_share(self, request: str) -> float:
        """Return the share of a request type of which no call fails. The model knows failures that a run misses."""
        sample = self.run.samples[request]
        if not self.run.failures or self._unserved_share(request) or sample.failed * sample.size >= LATE_RESPONSES:
            return self.response(request).served
        return max(self._model.served_share(request), 1 - sample.failed - LATE_RESPONSES / max(sample.size, 1))

    @property
    def failure_rates(self) -> dict[Way, FailureRates]:
        """The failure rates of the calls that have a timeout; those of the model where the run has no failure."""
        return {way: own if own.call else self._model.failure_rates[way] for way, own in self._solution[2].items()}

    @cached_property
    def after_outage(self) -> NetworkState:
        """The overload that retries sustain although the users wait for all their timeouts; else this state."""
        state = NetworkState(self.network, self.load, self.cold, after_outage=True)
        cycles = {name: self._think_time(name) + state.mean_seconds(name) for name in self.users}
        rates = {name: min(self.users[name] / cycle, self.requests[name]) for name, cycle in cycles.items()}
        state = NetworkState(with_rates(self.network, self.load, rates), self.load, self.cold, after_outage=True)
        is_failing = any(rates.attempt > FULL for rates in state.failure_rates.values())
        return state if is_failing and max(map(state.busy, self.system.parts)) >= FULL else self
