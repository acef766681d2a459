"""The load of the connection pools of a system, and the queue in which calls wait for a connection.

A call holds its connection for the idle latency of the store, and for its wait for a worker. The pools themselves limit
that wait: no more calls are ahead than there are connections. So a connection per worker can use the whole capacity.
A store's contention describes the same wait for callers whom nothing limits, so only what no queue explains counts.
An observed latency includes the wait at the observed load, so only the change of that wait is added to it.

A pool is overloaded if it serves less than its rate with all connections busy, while the store's other callers keep
their rates. If the store itself is overloaded, the pool shows the idle latency.
"""

import math
from collections import defaultdict
from collections.abc import Mapping
from typing import NamedTuple

from .._base.special import root
from ..latency import Constant, Exponential, Latency
from ..stores.connection_limits import Pools
from .burstiness import scv_of, service_scv
from .call_mix import CallFlow, flows_to, in_flight, mixed_latency, on_busiest_node
from .components import FULL, ClusterRules, Level, Part, System
from .fork_join import wait_beyond
from .grid import Transform, discretize
from .limited_waits import open_wait, wait_behind_pools
from .queueing import WorkerQueue, balanced_queue, isolated_queue
from .round_robin import round_robin_queue
from .traffic import Arrivals, idle_times

PoolName = tuple[str, str]
"""The component that has a pool, and the one that it calls. A pooler belongs to its store, so both names are equal."""


class PoolLoad(NamedTuple):
    """The pools from the nodes of one component to the busiest node of another.

    Attributes
    ----------
    owner, store : str
    pools : Pools
        Those on the nodes that are up.
    busy : float
        The mean number of busy connections in all these pools.
    rate : float
        Calls per second through these pools.
    node_share : float
        The busiest node's share of the owner's calls to the store.
    holding_time : Latency
    added_seconds : float
        The mean wait for a worker, which adds to the `holding_time`. It is included in `busy`.
    """

    owner: str
    store: str
    pools: Pools
    busy: float
    rate: float
    node_share: float
    holding_time: Latency
    added_seconds: float = 0.0

    @property
    def share(self) -> float:
        """The share of the connections that is busy."""
        return self.busy / self.pools.total

    def copies(self, times: int) -> int:
        """Return how many of some parallel calls use the same pool. Each may use another node of a pooler."""
        sharing_pools = self.pools.processes if self.owner == self.store else 1
        return max(math.ceil(times * self.node_share / sharing_pools - 1e-9), 1)


class HeldWait(NamedTuple):
    """How much of the wait in a store's queue adds to the time for which the calls of a pool hold a connection.

    Attributes
    ----------
    observed : float
        The mean seconds of that wait which an observed latency already includes.
    share : float
        The share of the wait that counts at any load. An observed latency shows that it is below 1 if the
        queue alone would take longer at the observed load.
    fixed : float
        The mean seconds that a simulation counts in place of that wait.
    """

    observed: float = 0.0
    share: float = 1.0
    fixed: float = 0.0


def pool_loads(
    system: System,
    arrivals: Mapping[str, Arrivals],
    nodes: Mapping[str, int],
    lost: tuple[Level, ...],
    held_waits: Mapping[PoolName, HeldWait] | None = None,
) -> dict[PoolName, PoolLoad]:
    """Return the load of each pool and pooler that receives calls, if no call waited for a worker.

    An observed latency includes such a wait, unless that is given in `held_waits`.
    """
    loads: dict[PoolName, PoolLoad] = {}
    for store in system.parts.values() if system.has_pools else ():
        callers = [part for part in system.parts.values() if store.name in part.pools]
        if not callers and store.server.pooler is None:
            continue
        flows = flows_to(store, arrivals[store.name], lost)
        groups = [(caller.name, Pools(nodes[caller.name], caller.pools[store.name])) for caller in callers]
        if store.server.pooler is not None:
            groups.append((store.name, store.server.pooler))
        for owner, pools in groups:
            wait = (held_waits or {}).get((owner, store.name), HeldWait()).observed
            own_flows = [
                _slowed(flow, store, arrivals[store.name], lost, wait)
                for flow in flows
                if owner in (store.name, flow.caller)
            ]
            if owner != store.name:
                own_flows = [_from_its_region(flow, store, lost) for flow in own_flows]
            if own_flows and pools.processes and nodes[store.name]:
                loads[owner, store.name] = _pool_load(owner, store, pools, own_flows, nodes[store.name], lost)
    return loads


def held_wait(
    load: PoolLoad, loads: Mapping[PoolName, PoolLoad], store: Part, calls: Arrivals, lost: tuple[Level, ...]
) -> HeldWait:
    """Return how the wait for a worker counts for one of the `pool_loads`.

    The rest of an observed latency limits the calls that can be ahead, so its wait is the root of an equation.
    """
    queue = calls.workers
    if not isinstance(store.rules, ClusterRules) or queue is None or not load.rate:
        return HeldWait()
    if store.rules.has_lower_bound:  # the store has served that rate, so its queue does not fill there
        return HeldWait(share=0.0)
    utilisation = store.rules.observed_utilisation
    if not 0 < utilisation < FULL:
        return HeldWait()
    load_factor = utilisation * queue.nodes * queue.node_rate / calls.rate
    reads, writes = load_factor * (calls.rate - calls.writes), load_factor * calls.writes
    slowdowns = store.rules.slowdowns(reads, writes, lost, math.inf)
    longest_wait = min(-slowdowns[flow.write] for flow in flows_to(store, calls, lost))
    workers = queue.workers * (1 if queue._has_separate_queues else queue.nodes)
    queue_wait = queue.workers / queue.node_rate * (1 + service_scv(queue)) / 2 * open_wait(workers, utilisation)
    if longest_wait <= 0:  # without contention, the latency is that of an idle store
        return HeldWait()
    share = longest_wait / max(queue_wait, longest_wait)

    def excess(wait: float) -> float:
        rest = load._replace(busy=load.busy - load.rate * wait)
        return _wait_for_worker(rest, loads, store, calls, queue.nodes, share, load_factor) - wait

    return HeldWait(longest_wait if excess(longest_wait) >= 0 else root(excess, 0.0, longest_wait, 1e-9, 1e-6), share)


def _slowed(flow: CallFlow, store: Part, calls: Arrivals, lost: tuple[Level, ...], wait: float) -> CallFlow:
    """Return some calls to a store with their latency at its load, without their wait for a worker."""
    if not isinstance(store.rules, ClusterRules):
        return flow
    included_wait = 0.0 if flow.has_own_latency else wait
    seconds = store.rules.slowdowns(calls.rate - calls.writes, calls.writes, lost, included_wait)[flow.write]
    if seconds < 0:
        return flow._replace(latency=flow.latency * (1 + seconds / flow.latency.mean()))
    return flow._replace(latency=flow.latency + Constant(seconds)) if seconds else flow


def _from_its_region(flow: CallFlow, store: Part, lost: tuple[Level, ...]) -> CallFlow:
    """Return some calls with the time for which they hold a connection, which includes the way to other regions."""
    seconds = flow.trip + (
        store.rules.detours(flow.region, lost)[flow.write] if isinstance(store.rules, ClusterRules) else 0.0
    )
    return flow._replace(latency=flow.latency + Constant(seconds)) if seconds else flow


def _pool_load(
    owner: str, store: Part, pools: Pools, flows: list[CallFlow], store_nodes: int, lost: tuple[Level, ...]
) -> PoolLoad:
    rate = on_busiest_node(store, ((flow.rate, flow.write) for flow in flows), store_nodes, lost)
    return PoolLoad(
        owner=owner,
        store=store.name,
        pools=pools,
        busy=in_flight(store, flows, store_nodes, lost),
        rate=rate,
        node_share=rate / sum(flow.rate for flow in flows),
        holding_time=mixed_latency(flows),
    )


def loaded_pools(
    system: System, arrivals: Mapping[str, Arrivals], nodes: Mapping[str, int], lost: tuple[Level, ...]
) -> dict[PoolName, PoolLoad]:
    """Return the `pool_loads` with the waits for the workers of their stores."""
    loads = pool_loads(system, arrivals, nodes, lost)
    held_waits = {
        name: held_wait(load, loads, system.parts[load.store], arrivals[load.store], lost)
        for name, load in loads.items()
    }
    if any(wait.observed for wait in held_waits.values()):
        loads = pool_loads(system, arrivals, nodes, lost, held_waits)
    waits = {
        name: _wait_for_worker(
            load, loads, system.parts[load.store], arrivals[load.store], nodes[load.store], held_waits[name].share
        )
        for name, load in loads.items()
    }
    return {
        name: load._replace(busy=load.busy + load.rate * waits[name], added_seconds=waits[name])
        for name, load in loads.items()
    }


def _wait_for_worker(
    load: PoolLoad,
    loads: Mapping[PoolName, PoolLoad],
    store: Part,
    calls: Arrivals,
    nodes: int,
    share: float,
    load_factor: float = 1.0,
) -> float:
    """Return a share of the mean seconds that the calls of a pool wait in their store, unless that is overloaded.

    Connections that are held for a share of the wait admit as long a queue as ``1 / share`` times as many would.
    """
    queue = store if store.rules is None else calls.workers
    if queue is None or not queue.latency.mean() or not load.rate or not share:
        return 0.0
    nodes = nodes if store.rules is None else queue.nodes
    if load_factor * calls.rate >= FULL * nodes * queue.node_rate:
        return 0.0
    groups = nodes if queue._has_separate_queues else 1
    work = queue.workers / queue.node_rate
    own_rate = load.rate / load.node_share
    scale = own_rate / groups / load.rate / share  # from the pools of the busiest node to those of a group of workers
    others = [other for other in loads.values() if other.store == store.name != other.owner != load.owner]
    are_all_pooled = sum(rate for call, rate in calls.by_call.items() if call.caller) >= calls.rate * (1 - 1e-9)
    wait = wait_behind_pools(
        workers=queue.workers * nodes // groups,
        load=load_factor * own_rate / groups * work,
        connections=math.ceil(scale * load.pools.total - 1e-9),
        away=load.busy / load.rate / work / share - 1,
        other_load=load_factor * max(calls.rate - own_rate, 0.0) / groups * work,
        other_connections=scale * sum(other.pools.total for other in others) if are_all_pooled else math.inf,
        variation=(1 + service_scv(queue)) / 2,
    )
    return share * work * wait


def added_wait(load: PoolLoad, wait: Transform, store_wait: Transform, width: float) -> Transform:
    """Return what a wait for a connection adds to a store's queue. A single pool holds the end of that queue."""
    if load.pools.processes > 1 or not load.added_seconds or not store_wait.any():
        return wait
    return wait_beyond(wait * discretize(Exponential(load.added_seconds), width).transform, store_wait)


def pool_queue(system: System, arrivals: Mapping[str, Arrivals], load: PoolLoad, busy: float) -> WorkerQueue:
    """Return the queue of one pool with `busy` connections in use on average.

    A load balancer evens out the open requests of the callers, and so their pools, unless these requests spend most
    of their time elsewhere. Round robin spaces out the calls of a node, as far as each request makes one.
    """
    owner = system.parts[load.owner]
    is_pooler = load.owner == load.store
    batch_rates: dict[int, float] = defaultdict(float)
    for call, rate in arrivals[load.store].by_call.items():
        if is_pooler or call.caller == load.owner:
            batch_rates[load.copies(call.times)] += rate / load.copies(call.times)
    total = sum(batch_rates.values())
    batch_sizes = {size: rate / total for size, rate in batch_rates.items()} if total else {1: 1.0}
    if is_pooler or owner.routing not in ("least", "round robin") or max(batch_sizes) > 1 or not load.busy:
        return isolated_queue(load.pools.size, busy, batch_sizes)
    if owner.routing == "round robin":
        calling_share = load.rate / arrivals[owner.name].rate
        in_turn = round(1 / (1 - calling_share * (1 - 1 / load.pools.processes))) if calling_share < 1 + 1e-9 else 1
        return round_robin_queue(in_turn, load.pools.size, busy, scv_of(load.holding_time))
    elsewhere_ratio = max(_open_requests(system, arrivals, owner) / load.busy - 1, 0.0)
    return balanced_queue(load.pools.processes, load.pools.size, busy, elsewhere_ratio)


def _open_requests(system: System, arrivals: Mapping[str, Arrivals], owner: Part) -> float:
    """Return the mean number of requests in progress at a component, if nothing queued."""
    below, of_requests = idle_times(system)
    requests = [request for request in system.requests if request.service == owner.name]
    request_rate = sum(request.rate for request in requests) or 1.0
    request_seconds = sum(request.rate * of_requests[request.name] for request in requests) / request_rate
    calls = arrivals[owner.name]
    return calls.rate * (owner.latency.mean() + below[owner.name]) + calls.clients * request_seconds


def pools_prevent_queueing(store: Part, calls: Arrivals, loads: Mapping[PoolName, PoolLoad]) -> bool:
    """Return whether the pools admit no more calls to a node of a component than it has workers."""
    if not loads or store.occupied > 1 + 1 / store.workers:  # a worker may still be occupied after the response
        return False
    pooler = store.server.pooler
    if pooler is not None and pooler.total <= store.workers:
        return True
    connections = sum(load.pools.total for load in loads.values() if load.owner != load.store == store.name)
    pooled_rate = sum(rate for call, rate in calls.by_call.items() if call.caller)
    return 0 < connections <= store.workers and pooled_rate >= calls.rate * (1 - 1e-9)
