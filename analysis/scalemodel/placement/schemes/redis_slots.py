"""Redis Cluster: 16384 hash slots, assigned to nodes in ranges."""

import heapq
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Self

import numpy as np
lazy import pandas as pd

from ..._base.arrays import ArrayData, Ints, Words
from ..._base.check import labelled
from ...errors import InputError
from ...hashing import Keys, integers_as_text, key_bytes
from ...streams import stream
from ...topology import Nodes, Topology, Weights
from ..placement import Placement, Positions, for_each_node, single_precision
from ..rebalancing import moved_slots
from ._kernels import redis_slots as kernels
from .slots import SlotTable

SLOTS = 16384

Spans = Iterable[int | Sequence[int]]

Ranges = Mapping[str, Spans] | Sequence[Spans]
"""The slots of each node, keyed by name or in node order, as single slots and (first, last) pairs."""


@dataclass(frozen=True, init=False)
class RedisSlots(SlotTable):
    """The masters of a Redis Cluster. A key's slot is the CRC16 of the key, or of its hash tag, modulo 16384.

    Slots are assigned as by ``redis-cli --cluster create``. If the weights differ, slots are then moved as by
    ``--cluster rebalance --cluster-weight``. A new node takes its share from the lowest slots of the nodes that are
    furthest above their share. The slots of a removed node go to nodes below their share, preferring the owner of the
    adjacent slots if the balance is the same. A hashed key maps to a slot by its remainder. The additional nodes that
    `replicas` returns are the masters of other slots, whereas Redis itself replicates each master as a whole.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of masters, up to 16384, or their names. A topology or frame also provides weights and failure
        domains.
    weights : sequence of float, mapping or Series, optional
        Relative share of each node. Must be positive. Pass one per node, in node order or by name. By default, the
        weights of the topology, or 1.
    ranges : mapping or sequence, optional
        The slots of each node, keyed by name or in node order, as single slots and (first, last) pairs. The pairs are
        inclusive, and every slot must be listed exactly once.
    seed : int
        0 assigns the slots in node order. Other seeds shuffle the order.

    Examples
    --------
    >>> cluster = RedisSlots(3)
    >>> cluster.ranges
    (((0, 5460),), ((5461, 10922),), ((10923, 16383),))
    >>> cluster.slot(["user1000", "{user1000}.following", "{user1000}.followers"])
    array([3443, 3443, 3443], dtype=int32)
    >>> cluster.moves(cluster.add("n3"))
       first   last  slots source destination
    0      0   1364   1365     n0          n3
    1   5461   6826   1366     n1          n3
    2  10923  12287   1365     n2          n3

    References
    ----------
    Redis Cluster specification, "Key distribution model" and "Hash tags".
    """

    ranges: tuple[tuple[tuple[int, int], ...], ...]

    def __init__(
        self, nodes: Nodes, weights: Weights | None = None, ranges: Ranges | None = None, seed: int = 0
    ) -> None:
        super().__init__(nodes, weights, seed=seed)
        n = len(self.nodes)
        if n > SLOTS:
            raise InputError(f"the number of nodes must not exceed the {SLOTS} hash slots (got {n})")
        if ranges is not None:
            table = _explicit_table(self.nodes, ranges)
        else:
            table = initial_table(n)
            if self.seed:
                table = stream(self.seed).permutation(n).astype(np.int32)[table]
            if len(set(self.topology.weights)) > 1:
                table = rebalanced_table(table, self.topology.weights, threshold=0.0)
        object.__setattr__(self, "ranges", _ranges_by_node(table, n))

    def slot(self, keys: Keys) -> Positions:
        """Return the slot of each key, ``int32[m]``, like ``CLUSTER KEYSLOT``. Integers are hashed as decimal text.

        Parameters
        ----------
        keys : sequence or Series of int, str or bytes, length m
            Key names. If a name has a hash tag, such as ``{user1000}``, only the tag is hashed. A single key must be in
            a list.
        """
        return self._hashes(keys, hashed=False).astype(np.int32)

    def moves(self, after: RedisSlots) -> pd.DataFrame:
        """List the slot ranges that move between this cluster and `after`, in slot order.

        Parameters
        ----------
        after : RedisSlots
            The cluster after the change, such as the result of `add`, `remove` or `rebalance`.

        Returns
        -------
        DataFrame
            One row per range. The columns are ``first`` and ``last`` (inclusive), ``slots`` (their number), and the
            nodes ``source`` and ``destination``.
        """
        plan = moved_slots(self, after)
        endpoints = plan[["source", "destination"]]
        starts_range = plan["slot"].diff().ne(1) | (endpoints != endpoints.shift()).any(axis=1)
        slot_columns = {"first": ("slot", "min"), "last": ("slot", "max"), "slots": ("slot", "size")}
        endpoint_columns = {end: (end, "first") for end in ("source", "destination")}
        return (
            plan.groupby(starts_range.cumsum().to_numpy())
            .agg(**slot_columns, **endpoint_columns)
            .reset_index(drop=True)
        )

    def rebalance(self, weights: Mapping[str, float] | ArrayData | None = None, threshold: float = 0.02) -> Self:
        """Return the cluster after ``redis-cli --cluster rebalance --cluster-use-empty-masters``.

        Parameters
        ----------
        weights : mapping of str to float, or Series, optional
            As in ``--cluster-weight``: nodes that are not listed have weight 1. By default, the weights do not change.
        threshold : float
            Nothing moves unless some node deviates from its share by more than this fraction of its slots. 0 always
            rebalances.

        Returns
        -------
        RedisSlots
            The cluster with its new weights and slot ranges. `moves` lists the ranges that move.

        Examples
        --------
        >>> RedisSlots(3).rebalance({"n0": 2}).counts
        array([8192, 4096, 4096])
        """
        if not 0 <= threshold < 1:
            raise InputError(f"threshold must be at least 0 and below 1 (got {threshold})")
        by_node = labelled(weights)
        for node in by_node or {}:
            self.topology.index(node)
        node_weights = self.topology.weights if weights is None else [by_node.get(node, 1.0) for node in self.nodes]
        topology = self.topology.with_weights(node_weights)
        ranges = _ranges_by_node(rebalanced_table(self.table, topology.weights, threshold), len(node_weights))
        return type(self)(topology, ranges=ranges, seed=self.seed)

    def _described_options(self) -> dict[str, Any]:
        return {}

    def _with(self, topology: Topology | None = None, **changes: Any) -> Self:
        if topology is None:
            return type(self)(self.topology, **(changes or self._options()))
        table = self.table
        nodes = self.nodes
        weight_by_node = dict(
            zip((*self.nodes, *topology.nodes), (*self.topology.weights, *topology.weights), strict=True)
        )
        for node in topology.nodes:
            if node not in nodes:
                nodes = (*nodes, node)
                table = table_after_join(table, [weight_by_node[name] for name in nodes])
        for node in self.nodes:
            if node not in topology.nodes:
                index = nodes.index(node)
                nodes = (*nodes[:index], *nodes[index + 1 :])
                table = table_after_removal(table, index, [weight_by_node[name] for name in nodes])
        ranges_by_node = dict(zip(nodes, _ranges_by_node(table, len(nodes)), strict=True))
        return type(self)(topology, ranges=ranges_by_node, seed=self.seed)

    def _hashes(self, keys: Any, hashed: bool) -> Words:
        return super()._hashes(keys, hashed) if hashed else kernels.key_slots(*key_bytes(integers_as_text(keys)))

    @property
    def _is_determined(self) -> bool:
        return True

    def _hashes_like(self, other: Placement) -> bool:
        return isinstance(other, RedisSlots)

    def _slot_count(self) -> int:
        return SLOTS

    def _fill(self) -> Positions:
        return _explicit_table(self.nodes, self.ranges)


def initial_table(n: int) -> Positions:
    """Return the node of each slot after ``redis-cli --cluster create`` with n masters, which rounds to float32."""
    shares = np.cumsum(np.full(n, SLOTS / n, np.float32))
    ends = np.floor((shares - 1).astype(np.float64) + 0.5)
    ends[-1] = SLOTS - 1
    nodes = np.arange(n)
    ends = np.maximum.accumulate(ends - nodes) + nodes  # at least one slot each
    return np.searchsorted(ends, np.arange(SLOTS)).astype(np.int32)


def rebalanced_table(table: Positions, weights: Sequence[float], threshold: float) -> Positions:
    """Return the node of each slot after ``redis-cli --cluster rebalance``.

    Each donor gives its lowest slots. These fill the vacancies of the receivers in order, where donors and receivers
    both start with the node that is furthest from its share. Slots left over from rounding go to the receivers.
    """
    rounded_weights = single_precision(weights)
    shares = (np.float32(SLOTS) / rounded_weights.cumsum()[-1] * rounded_weights).astype(np.int64)
    counts = np.bincount(table, minlength=len(shares))
    receivers = np.flatnonzero(counts <= shares)
    if not receivers.size or (threshold > 0 and not _exceeds_threshold(counts, shares, threshold)):
        return table
    np.add.at(shares, np.resize(receivers, max(SLOTS - shares.sum(), 0)), 1)
    surplus = counts - shares
    ranking = np.argsort(surplus, kind="stable")
    vacancies = np.repeat(ranking, np.maximum(-surplus[ranking], 0))
    slots_by_node = np.split(np.argsort(table, kind="stable"), counts.cumsum())
    offers = [slots_by_node[node][: max(surplus[node], 0)] for node in ranking[::-1]]
    if shares.sum() > SLOTS:  # rounding has promised too many slots, and the last receiver pays for that
        offers.append(slots_by_node[vacancies[-1]])
    moved = np.concatenate(offers)[: len(vacancies)]
    table = table.copy()
    table[moved] = vacancies[: len(moved)]
    return table


def _exceeds_threshold(counts: Ints, shares: Ints, threshold: float) -> bool:
    """Return whether some node is further from its share than this fraction of its slots."""
    percent = np.abs(100 - 100 * shares / np.maximum(counts, 1)).astype(np.float32)
    return bool(np.where(counts > 0, percent > np.float32(100 * threshold), shares > 1).any())


def table_after_join(table: Positions, weights: Sequence[float]) -> Positions:
    """Return the node of each slot after the last node joins and takes its share, rounded down."""
    share = SLOTS * np.array(weights) / sum(weights)
    new_node = len(share) - 1
    slot_counts = np.bincount(table, minlength=new_node)
    donated_counts = [0] * new_node
    donor_heap = [(share[node] - slot_counts[node], node) for node in range(new_node)]
    heapq.heapify(donor_heap)
    for _ in range(int(share[new_node])):
        deficit, node = donor_heap[0]
        donated_counts[node] += 1
        heapq.heapreplace(donor_heap, (deficit + 1, node))
    table = table.copy()
    for node, slots in enumerate(donated_counts):
        table[np.flatnonzero(table == node)[:slots]] = new_node
    return table


def table_after_removal(table: Positions, removed_node: int, weights: Sequence[float]) -> Positions:
    """Return the node of each slot after a node is removed. Weights and indices refer to the remaining nodes."""
    orphaned_slots = np.flatnonzero(table == removed_node)
    table = np.where(table > removed_node, table - 1, table).astype(np.int32)
    table[orphaned_slots] = -1
    share = SLOTS * np.array(weights) / sum(weights)
    deficits = np.floor(share).astype(np.int64) - np.bincount(table[table >= 0], minlength=len(share))
    room = np.maximum(deficits, 0)
    spare_slots = len(orphaned_slots) - int(room.sum())  # left over from rounding the shares down
    may_round_up = (share % 1 > 0) & (deficits >= 0)
    for slot in orphaned_slots[::-1]:
        node = table[slot + 1] if slot + 1 < SLOTS and spare_slots >= 0 else -1
        if node < 0 or (room[node] == 0 and not (spare_slots > 0 and may_round_up[node])):
            node = int(np.argmax(room + share % 1 * may_round_up))
        if room[node] > 0:
            room[node] -= 1
        else:
            spare_slots -= 1
            may_round_up[node] = False
        table[slot] = node
    return table


def _ranges_by_node(table: Positions, n: int) -> tuple[tuple[tuple[int, int], ...], ...]:
    """Return the runs of slots of each node."""
    run_starts = np.flatnonzero(np.diff(table, prepend=-1))
    runs: list[list[tuple[int, int]]] = [[] for _ in range(n)]
    for first, last in zip(run_starts.tolist(), [*(run_starts[1:] - 1).tolist(), SLOTS - 1], strict=True):
        runs[table[first]].append((first, last))
    return tuple(map(tuple, runs))


def _explicit_table(nodes: tuple[str, ...], ranges: Ranges) -> Positions:
    """Return the node of each slot. Every slot must be listed exactly once."""
    table = np.full(SLOTS, -1, np.int32)
    for index, spans in enumerate(for_each_node(nodes, ranges, "ranges")):
        for first, last in _checked_spans(spans, nodes[index]):
            if (taken_offsets := np.flatnonzero(table[first : last + 1] >= 0)).size:
                slot = first + int(taken_offsets[0])
                raise InputError(
                    f"slot {slot} is assigned to both {nodes[table[slot]]!r} and {nodes[index]!r}; each slot must have "
                    "one owner"
                )
            table[first : last + 1] = index
    if (free_slots := np.flatnonzero(table < 0)).size:
        raise InputError(
            f"ranges must cover all slots from 0 to {SLOTS - 1} ({free_slots.size} unassigned, starting at slot "
            f"{free_slots[0]})"
        )
    return table


def _checked_spans(spans: Spans, node: str) -> Iterator[tuple[int, int]]:
    for span in spans:
        ends = span if isinstance(span, (tuple, list)) else (span, span)
        are_integers = all(isinstance(end, (int, np.integer)) and not isinstance(end, bool) for end in ends)
        if not (are_integers and len(ends) == 2 and 0 <= ends[0] <= ends[1] < SLOTS):
            raise InputError(
                f"each range of {node!r} must be a slot from 0 to {SLOTS - 1} or a (first, last) pair of slots (got "
                f"{span!r})"
            )
        yield int(ends[0]), int(ends[1])
