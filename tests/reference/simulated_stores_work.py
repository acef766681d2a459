"""Who does how much: the work that requests are expected to bring to each node, and the loss that is worst for it."""

from collections.abc import Iterable
from dataclasses import replace
from functools import lru_cache
from itertools import product
from typing import Any

import numpy as np
from scipy.sparse import csr_array

from .simulated_stores_placement import Shards, merged, requests_of
from .simulated_stores_plan import Cluster
from .simulated_stores_rules import STORES, VENDOR, Answered, Route, State, Store

Lost = str | Iterable[str | int] | None
READ, WRITE = 0, 1
COORDINATOR_SHARE = 0.6
"""The share of a write with one replica that its coordinator spends. In a healthy cluster, a write costs one operation
per replica in total."""
RINGS = 3
"""So many rings are drawn for a plan; seeds beyond put popular keys elsewhere on them."""


class Routes:
    """The shards of a cluster, and what a request for each of them costs its nodes."""

    def __init__(self, cluster: Cluster, store: Store, seed: int) -> None:
        self.cluster, self.store = cluster, store
        self.shards: Shards = merged(store.place(cluster, np.random.default_rng(seed)))
        self.rows = max(len(cluster.nodes), 1 + max(node for shard in self.shards for node in shard.members))
        self._routes: dict[Any, Answered] = {}
        self._costs: dict[frozenset[int], list[csr_array]] = {}
        self._shares: dict[int, np.ndarray] = {}
        self._slowness: dict[frozenset[int], tuple[float, float, bool]] = {}

    def clients(self, state: State) -> dict[str, float]:
        """The regions from which requests come, the first that is up first, and their shares."""
        shares = dict.fromkeys(state.up, 0.0)
        for client, share in self.cluster.clients.items():
            shares[state.serving(client)] += share
        return shares

    def shares(self, seed: int) -> np.ndarray:
        """The share of requests for each shard, with popular keys where chance puts them."""
        if seed not in self._shares:
            self._shares[seed] = requests_of(self.cluster, self.shards, np.random.default_rng([seed, 1]))
        return self._shares[seed]

    def slowness(self, gone: frozenset[int]) -> tuple[float, float, bool]:
        """What clients of the first region left feel of a loss: keys unanswered, the longest way, nodes nearby."""
        if gone not in self._slowness:
            state = State(self.cluster, self.shards, gone)
            home = state.up[0] if state.up else ""
            every = list(product((READ, WRITE), range(len(self.shards)))) if home else []
            routes = {(kind, i): self.route(state, kind, i, home) for kind, i in every}
            missed = sum(self.shards[i].width for (_, i), route in routes.items() if route is None)
            way = max((route.way for route in routes.values() if route), default=0.0)
            inside = any(state.region(node) == home for node in gone if node != VENDOR)
            self._slowness[gone] = round(missed, 6), way, inside
        return self._slowness[gone]

    def route(self, state: State, kind: int, i: int, client: str) -> Answered:
        """A route depends on which members are lost; where shards are few, ask for each loss anew."""
        lost = state.lost if len(self.shards) < 100 else state.lost.intersection((*self.shards[i].members, VENDOR))
        key = kind, i, client, lost
        if key not in self._routes:
            rule = self.store.write if kind else self.store.read
            self._routes[key] = rule(state, self.shards[i], client)
        return self._routes[key]

    def costs(self, lost: frozenset[int]) -> list[csr_array]:
        """Matrices whose sum gives, from the requests by shard: each node's reads, writes and extra CPU; and misses."""
        if lost not in self._costs:
            state, intact = State(self.cluster, self.shards, lost), State(self.cluster, self.shards)
            if not lost or len(state.up) < len(self.cluster.regions) or len(self.shards) < 100:
                self._costs[lost] = [self._cost(state, range(len(self.shards)))]
            else:  # only shards of the lost nodes change
                touched = [i for i, shard in enumerate(self.shards) if lost.intersection(shard.members)]
                change = self._cost(state, touched) - self._cost(intact, touched)
                self._costs[lost] = [*self.costs(frozenset()), change]
        return self._costs[lost]

    def _cost(self, state: State, shards: Iterable[int]) -> csr_array:
        rows, columns, values = [], [], []
        kinds = [(READ, self.cluster.read_fraction), (WRITE, 1 - self.cluster.read_fraction)]
        parts = [
            (client, kind, part * often)
            for (client, part), (kind, often) in product(self.clients(state).items(), kinds)
            if part * often
        ]
        for i, (client, kind, requests) in product(shards, parts):
            route = self.route(state, kind, i, client)
            cost = [(3 * self.rows, requests)] if route is None else []
            for group in route.groups if route else ():
                each = requests * group.ask / len(group.members) if group.members else 0.0
                cost += [(kind * self.rows + node, each) for node in group.members if node != VENDOR]
            if route and route.is_coordinated:
                cost += [(2 * self.rows + node, requests * extra) for node, extra in self._coordination(route, i)]
            rows += [row for row, _ in cost]
            values += [value for _, value in cost]
            columns += [i] * len(cost)
        return csr_array((values, (rows, columns)), shape=(3 * self.rows + 1, len(self.shards)))

    def _coordination(self, route: Route, i: int) -> Iterable[tuple[int, float]]:
        """The CPU of each replica of a write beyond one operation. The nearest replicas take turns to coordinate."""
        replicas = len(self.shards[i].members)
        single_write = replicas / ((1 - COORDINATOR_SHARE) * replicas + COORDINATOR_SHARE)
        trips = {node: trip for group in route.groups for node, trip in zip(group.members, group.trips, strict=True)}
        nearest = [node for node, trip in trips.items() if trip == min(trips.values())]
        for node in trips:
            coordinated_share = (node in nearest) / len(nearest)
            yield node, single_write * (1 - COORDINATOR_SHARE + COORDINATOR_SHARE * coordinated_share) - 1


class Placed:
    """A cluster whose popular keys are where chance has put them."""

    def __init__(self, cluster: Cluster, seed: int) -> None:
        if cluster.system not in STORES:
            raise ValueError(f"the simulation has no rules for {cluster.system!r}, only for {', '.join(STORES)}")
        self.cluster, self.store = cluster, STORES[cluster.system]
        splits = cluster.rate if cluster.system == "dynamodb" else 0.0  # only there the load decides on the shards
        self.routes = _routes(_Same(replace(cluster, rate=splits, capacity=0.0)), seed % RINGS)
        self.share = self.routes.shares(seed)

    def work(self, lost: frozenset[int]) -> tuple[np.ndarray, float]:
        """Return the reads and writes that each node is expected to do for one request, and the share unanswered."""
        state = State(self.cluster, self.routes.shards, lost)
        if not state.up or self.store.stops(state):
            return np.zeros((self.routes.rows, 2)), 1.0
        sums = self._sums(lost)
        return sums[:-1].reshape(3, -1)[:2].T, float(sums[-1])

    def cpu_factor(self, lost: frozenset[int]) -> np.ndarray:
        """Return the CPU time of each node's mean operation, which coordination makes more or less than 1."""
        reads, writes, extra = self._sums(lost)[:-1].reshape(3, -1)
        return 1 + extra / np.maximum(reads + writes, 1e-9)

    def _sums(self, lost: frozenset[int]) -> np.ndarray:
        return np.sum([cost @ self.share for cost in self.routes.costs(lost)], axis=0)

    def utilisation(self, work: np.ndarray, gone: frozenset[int]) -> np.ndarray:
        factor = self.cpu_factor(gone) if work.any() else 1.0
        return factor * self.store.utilisation(self.cluster, *(work.T * self.cluster.rate), VENDOR in gone)

    def worst(self, lost: Lost) -> list[frozenset[int]]:
        """Return the nodes lost: those named by number, or the worst node, zone or region, or the worst of each kind.

        One loss may leave most requests unanswered, and another the busiest node. With several regions a third may be
        worse for latency, which only clients of the first see: then all are returned.
        """
        if lost is None or self.store.vendor:
            return [frozenset([VENDOR] if lost == "zone" else [])]  # one of three copies; lost machines are replaced
        choices = self._choices([lost] if isinstance(lost, str) else lost)
        load = {gone: self._load(gone) for gone in choices}
        found = [max(choices, key=lambda gone: (load[gone], sorted(gone)))]
        found.append(max(choices, key=lambda gone: (load[gone][::-1], sorted(gone))))
        if len(self.cluster.regions) > 1 and len(choices) > 1:
            found.append(max(choices, key=lambda gone: (self.routes.slowness(gone), load[gone], sorted(gone))))
        return list(dict.fromkeys(found))

    def _choices(self, kinds: Iterable[str | int]) -> set[frozenset[int]]:
        nodes = self.cluster.nodes
        lists: list[list[frozenset[int]]] = []
        for what in kinds:
            if isinstance(what, int):
                lists.append([frozenset([what])])
            elif what == "node":
                lists.append([frozenset([i]) for i in range(len(nodes))])
            else:
                also = {VENDOR} if what == "zone" else set()
                places = sorted({getattr(node, what) for node in nodes})
                held = [{i for i, node in enumerate(nodes) if getattr(node, what) == place} for place in places]
                lists.append([frozenset(gone | also) for gone in held])
        return {frozenset().union(*chosen) for chosen in product(*lists)}

    def _load(self, gone: frozenset[int]) -> tuple[float, float]:
        work, missed = self.work(gone)
        return round(missed, 6), round(float(self.utilisation(work, gone).max()), 9)


class _Same:
    """A cluster that equals another one with the same text, for the memory of `_routes`."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.text = cluster, repr(cluster)

    def __hash__(self) -> int:
        return hash(self.text)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Same) and self.text == other.text


@lru_cache(maxsize=16)
def _routes(same: _Same, seed: int) -> Routes:
    return Routes(same.cluster, STORES[same.cluster.system], seed)
