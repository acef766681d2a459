"""The input of the simulation kernel: tables of components, operations, calls and nodes."""

import math
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from .._base import check as _check
from .._base.arrays import Floats
from ..errors import InputError
from ..latency import Exponential, Latency
from ..latency.draws import quantile_tables
from ._kernels import requests as kernels
from .call_mix import own_store_latency
from .components import Call, Part, Steps, System
from .losses import busiest_share, call_copies, nodes_left, regions_left
from .pools import PoolName, pool_loads
from .situations import SystemSituation
from .store_calls import as_workers
from .traffic import Arrivals, arrivals
from .users import users_at

MAX_NODES = 1_000_000

_UNLIMITED_WORKERS = 2**40


class Outage(NamedTuple):
    """A period during which the workers of a component stop."""

    component: str
    start: float
    seconds: float


class _Operation(NamedTuple):
    """An operation of a component, or the delivery of a queue's message, for which `part` is empty."""

    part: str
    calls: Steps
    queue: str = ""
    """The queue whose messages the operation handles."""
    node: int = -1
    """The only node that performs the operation; -1 for any node."""
    write: bool = False
    """Whether the operation is a write to a store with its own rules."""
    latency: Latency | None = None
    """The latency that the call states."""
    trip: float = 0.0
    """The round trip to the component's region."""


class _Pool(NamedTuple):
    """The number of queues of a component, and the workers and threads (0 if unlimited) per queue."""

    queues: int
    workers: int
    threads: int


class SimulationTables:
    """The tables of a system in a situation, optionally with an outage.

    Attributes
    ----------
    groups : tuple of str
        The requests and then the queues whose latencies are counted. They own the first operations.
    parts : mapping of str to Part
        The components, and then one for each connection pool. It has a thread for each connection, and no work.
        Last comes one for each queue with a delivery delay, or with partitions that share their workers.
    """

    def __init__(self, system: System, situation: SystemSituation, outage: Outage | None = None) -> None:
        self.system = system
        self.situation = situation
        self.outage = outage
        if outage is not None:
            _check.known(outage.component, system.parts, f"component {outage.component!r}")
        consumer_calls = {name: part.consumer for name, part in system.parts.items() if part.consumer}
        self._readers = {call.to: system.parts[name] for name, call in consumer_calls.items()}
        self.pools = {name: self._pool(part) for name, part in system.parts.items()}
        self.parts = dict(system.parts)
        self.connection_pools: dict[PoolName, str] = {}
        self._pools_per_caller: dict[str, int] = {}
        self._add_connection_pools()
        if sum(pool.queues for pool in self.pools.values()) > MAX_NODES:
            raise InputError(f"the system has more than {MAX_NODES:,} nodes; simulate a part of it")
        self.groups = (*(request.name for request in system.requests), *consumer_calls)
        self._operations = [
            _Operation(request.service, (*system.parts[request.service].calls, *request.calls))
            for request in system.requests
        ]
        self._operations += [
            _Operation("", (*self._add_delivery(system.parts[name]), (call,)), name)
            for name, call in consumer_calls.items()
        ]
        self._numbers: dict[_Operation, int] = {}
        self._spans: list[tuple[int, int]] = []
        calls: list[tuple[float, int, int, bool]] = []
        for operation in self._operations:  # the list grows during the loop
            start = len(calls)
            for step in operation.calls:
                queue = "" if operation.part else operation.queue
                rows = [row for call in step for row in self._rows(call, queue, operation.part)]
                calls += [(*row, i == len(rows) - 1) for i, row in enumerate(rows)]
            self._spans.append((start, len(calls)))
        self._calls = np.array(calls, kernels.CALL)

    def _pool(self, part: Part) -> _Pool:
        """Return the queues of a component: one per node, or for a consumer one shared queue or its partitions."""
        if part.rules is not None:
            workers = self._store_workers(part)
            return _Pool(1, _UNLIMITED_WORKERS, 0) if workers is None else _Pool(workers.nodes, workers.workers, 0)
        nodes = nodes_left(part, self.situation.lost)
        threads = part.threads or 0
        queue = self._readers.get(part.name)
        if queue is not None and queue.partitions is not None:
            if part._has_thread_per_partition:
                threads = math.ceil(queue.partitions / max(nodes, 1))
            return _Pool(nodes * part.workers, 1, math.ceil(threads / part.workers))
        if queue is not None or part.routing == "shared":
            return _Pool(min(nodes, 1), nodes * part.workers, nodes * threads)
        return _Pool(nodes, part.workers, threads)

    @cached_property
    def _arrivals(self) -> dict[str, Arrivals]:
        """The calls that each component receives if none fails."""
        nodes = {name: nodes_left(part, self.situation.lost) for name, part in self.system.parts.items()}
        cold_caches = frozenset(self.system.parts if self.situation.cold else ())
        return arrivals(self.system, self.situation.load, nodes, {}, cold_caches)

    def _store_workers(self, store: Part, latency: Latency | None = None, *, write: bool = False) -> Part | None:
        """Return the workers of a store with its own rules, if it receives parallel calls."""
        return as_workers(store, self._arrivals[store.name], self.situation.lost, latency, write=write)

    def _add_connection_pools(self) -> None:
        """Add a component for the pools from each caller to each store, with a node for each pool."""
        system = self.system
        if not system.has_pools:
            return
        nodes = {name: nodes_left(part, self.situation.lost) for name, part in system.parts.items()}
        calls = arrivals(system, self.situation.load, nodes, {})
        for (owner, store), load in pool_loads(system, calls, nodes, self.situation.lost).items():
            name = self.connection_pools[owner, store] = f"{owner}\0{store}"  # no component has such a name
            pools_per_process = max(round(1 / load.node_share), 1) if load.node_share else 1
            self.parts[name] = Part(name, routing="key")
            self.pools[name] = _Pool(load.pools.processes * pools_per_process, _UNLIMITED_WORKERS, load.pools.size)
            if owner != store and self.pools[owner].queues == load.pools.processes:
                self._pools_per_caller[name] = pools_per_process

    def _add_delivery(self, queue: Part) -> Steps:
        """Add a component in which the messages of a queue wait for their delivery, and return the call to it."""
        if queue.delivery_delay is None:
            return ()
        name = f"{queue.name}\0"  # no component has such a name
        self.parts[name] = Part(name, latency=queue.delivery_delay)
        self.pools[name] = _Pool(1, _UNLIMITED_WORKERS, 0)
        return ((Call(name),),)

    def _operation(self, call: Call, queue: str, node: int, caller: str) -> _Operation:
        """Return the operation that a call starts: taking a connection of its pool or pooler, or the callee's own."""
        part = self.parts[call.to]
        inner_call = replace(call, share=1.0, times=1, every_node=False, caller="")
        pool = self.connection_pools.get((call.caller, call.to)) or self.connection_pools.get((call.to, call.to))
        if pool and pool != caller:
            return _Operation(pool, ((inner_call,),))
        partitions = self.parts[queue].partitions if queue and part._has_thread_per_partition else None
        if partitions and partitions > self.pools[call.to].queues:  # a message first waits for its partition
            name = f"\0{queue}"  # no component has such a name
            self.parts[name] = Part(name, routing="key")
            self.pools[name] = _Pool(partitions, 1, 1)
            return _Operation(name, ((inner_call,),))
        return _Operation(
            call.to, part.calls, queue, node, call.write and part.rules is not None, call.latency, call._trip
        )

    def _rows(self, call: Call, queue: str, caller: str) -> Iterator[tuple[float, int, int]]:
        """Yield the share, operation and count of a call; one row per node for a call to every node."""
        share = 1.0 if queue else call.share
        for node in self._called_nodes(call):
            operation = self._operation(call, queue, node, caller)
            if operation not in self._numbers:
                self._numbers[operation] = len(self._operations)
                self._operations.append(operation)
            yield share, self._numbers[operation], call.times
            share = -1.0  # a negative share reuses the decision made for the first node

    def _called_nodes(self, call: Call) -> list[int]:
        """Return the nodes that a call goes to; -1 for any node. Any node of a store also has a failed one's shards."""
        callee = self.parts[call.to]
        if not call.every_node or (callee.rules is not None and self.pools[call.to].queues > 1):
            return [-1]
        nodes = nodes_left(callee, self.situation.lost)
        lost_shards = call_copies(call, callee, nodes) // call.times - nodes
        return [*range(self.pools[call.to].queues), *[-1] * lost_shards]

    @cached_property
    def operations(self) -> NDArray[Any]:
        """A row for each operation."""
        parts = self.parts
        part_indices = {name: i for i, name in enumerate([*parts, ""])}
        first_nodes = dict(
            zip(parts, np.cumsum([0, *(pool.queues for pool in self.pools.values())]).tolist(), strict=False)
        )
        rows = np.zeros(len(self._operations), kernels.OPERATION)
        for row, operation, (start, end) in zip(rows, self._operations, self._spans, strict=True):
            row["part"] = part_indices[operation.part]
            row["first_call"] = start
            row["end_call"] = end
            row["work"] = -1
            row["message"] = -1
            row["think"] = -1
            row["floor"] = -1
            row["occupied"] = 1
            if not operation.part:
                continue
            part = parts[operation.part]
            pool = self.pools[operation.part]
            row["work"] = part_indices[operation.part]
            row["occupied"] = part.occupied
            row["trip"] = operation.trip
            row["hits"] = 0.0 if self.situation.cold else part.hits
            if part.consumer:
                row["message"] = self.groups.index(part.name)
                row["handed"] = part.consumer.share
            row["first_node"] = first_nodes[part.name]
            row["first_pooled"] = first_nodes[part.name]
            row["nodes"] = pool.queues
            row["partitions"] = pool.queues if part._has_separate_queues else 0
            if part.name in self._pools_per_caller:
                row["partitions"] = -self._pools_per_caller[part.name]
            elif operation.queue:
                row["partitions"] = part.dealt_shares(
                    parts[operation.queue].partitions or 0, pool.queues // part.workers
                )
            elif operation.node >= 0:
                row["first_node"] = first_nodes[part.name] + operation.node
                row["nodes"] = 1
                row["partitions"] = 0
            elif part.routing == "round robin":
                row["balancers"] = regions_left(part, self.situation.lost)
            elif part._skew is not None and pool.queues > 1:
                row["hot"] = (busiest_share(part, self.situation.lost) * pool.queues - 1) / (pool.queues - 1)
        return rows

    @cached_property
    def rates(self) -> Floats:
        """The rate of each operation per second, if no call fails."""
        rows = self.operations
        calls = self._calls
        requests = self.system.requests
        calling_operation = np.repeat(np.arange(len(rows)), np.diff(self._spans, axis=1)[:, 0])
        share = calls["share"].copy()
        for i in np.flatnonzero(share < 0):
            share[i] = share[i - 1]
        request_rates = np.zeros(len(rows))
        request_rates[: len(requests)] = [self.situation.load * request.rate for request in requests]
        rates = request_rates
        previous_rates = np.zeros(len(rows))
        publishing_operations = np.flatnonzero(rows["message"] >= 0)
        while (rates != previous_rates).any():  # each round propagates the rates one call deeper
            previous_rates = rates
            call_rates = ((1 - rows["hits"]) * rates)[calling_operation] * share * calls["times"]
            rates = request_rates + np.bincount(calls["operation"], call_rates, len(rows))
            rates += np.bincount(
                rows["message"][publishing_operations],
                (rows["handed"] * previous_rates)[publishing_operations],
                len(rows),
            )
        return rates

    @cached_property
    def store_responses(self) -> dict[str, Any]:
        """The modelled utilisation and latencies of stores with their own rules, which are not simulated."""
        rates: Counter[tuple[str, bool]] = Counter()
        for operation, rate in zip(self._operations, self.rates.tolist(), strict=True):
            rates[operation.part, operation.write] += rate
        lost = self.situation.lost
        return {
            name: part.rules.under(rates[name, False], rates[name, True], lost)
            for name, part in self.system.parts.items()
            if part.rules is not None
        }

    def initial_state(self, random: int) -> kernels.System:
        """Return the initial state of the simulation, with empty job tables."""
        parts = list(self.parts.values())
        table = np.zeros(len(parts) + 1, kernels.PART)
        table["timeout"] = table["stall"] = table["resume"] = np.inf
        table["attempts"] = 1
        table["first_due"] = table["last_due"] = -1
        for row, part in zip(table, parts, strict=False):
            _, row["workers"], row["threads"] = self.pools[part.name]
            row["timeout"] = part.timeout
            row["attempts"] = part.attempts
            if self.outage is not None and part.name == self.outage.component:
                row["stall"] = self.outage.start
                row["resume"] = self.outage.start + self.outage.seconds
        nodes = np.zeros(sum(pool.queues for pool in self.pools.values()), kernels.NODE)
        for link_field in ("first", "last", "first_out", "last_out"):
            nodes[link_field] = -1
        clock = np.zeros(1, kernels.CLOCK)
        clock["random"] = random
        clock["unused"] = -1
        operations = self.operations.copy()
        latencies = [part.usual_latency or part.latency for part in parts]
        for row, operation in zip(operations, self._operations, strict=True):
            if operation.part in self.store_responses:
                latency = (
                    self.store_responses[operation.part].writes
                    if operation.write
                    else self.store_responses[operation.part].reads
                )
                if latency is not None and operation.latency is not None:
                    store = self.parts[operation.part]
                    lost = self.situation.lost
                    latency = own_store_latency(store, operation.latency, latency, lost, write=operation.write)
                row["nodes"] *= latency is not None
                row["work"] = len(latencies)
                latencies += [latency] if latency is not None else []
                workers = self._store_workers(self.parts[operation.part], operation.latency, write=operation.write)
                if latency is not None and workers is not None:  # the store's latency already has the other waits
                    row["floor"] = row["work"]
                    row["work"] = len(latencies)
                    row["occupied"] = workers.occupied
                    latencies.append(workers.latency)
            elif operation.latency is not None:
                row["work"] = len(latencies)
                latencies.append(operation.latency)
        event_times = [np.zeros(0)]
        event_targets = [np.zeros(0, np.int64)]
        for kind, request in enumerate(self.system.requests):
            if request.users:
                users, think_time = users_at(request, self.situation.load)
                operations["think"][kind] = len(latencies)
                latencies.append(Exponential(think_time))
                # Every user starts at the beginning of a think time.
                event_times.append(latencies[-1].quantile((np.arange(users) + 0.5) / users))
                event_targets.append(np.full(users, kernels.ASK + kind))
        order = np.argsort(np.concatenate(event_times), kind="stable")
        clock["events"] = len(order)
        events = np.concatenate(event_times)[order], np.concatenate(event_targets)[order]
        dynamic_tables = np.zeros(0, kernels.JOB), *events, clock, np.zeros(0, kernels.ENDED)
        return kernels.System(table, operations, self._calls, quantile_tables(tuple(latencies)), nodes, *dynamic_tables)

    @cached_property
    def max_new_jobs(self) -> int:
        """The largest number of jobs that can start between two checks of the free space."""
        step_ends = np.flatnonzero(self._calls["last"]) + 1
        calls_per_step = (
            np.add.reduceat(self._calls["times"], np.concatenate([[0], step_ends[:-1]]))
            if len(step_ends)
            else np.zeros(1)
        )
        return int(calls_per_step.max()) + len(self.parts) + 2
