"""CRUSH, Ceph's placement algorithm, applied to a topology."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import count, pairwise
from typing import Any, Self

import numpy as np
from numpy.typing import NDArray

from ..._base.arrays import Floats, Ints, Words
from ..._base.check import labelled, whole
from ...errors import InputError
from ...topology import LEVELS, Nodes, Topology, Weights, as_topology
from ..placement import Placement, Positions
from ._kernels import crush as kernels
from .crush_map import CrushMap, checked_id, reweight_units
from .crush_straws import straw_chances
from .crush_text import UNIT_WEIGHT, Bucket, Device, Rule, Tunables

HIERARCHY = (*LEVELS, "host")
"""Topology levels that become buckets by default, outermost first."""

MAX_DISTINCT_WEIGHTS = 12
"""Maximum number of distinct weights in a bucket for which item probabilities are computed exactly."""

Ids = Iterable[tuple[str, str, int]]


@dataclass(frozen=True, init=False)
class Crush(Placement):
    """CRUSH with straw2 buckets and Ceph's tunables since "jewel": root > region > zone > rack > host > node.

    At each level, every item draws a straw, ``ln(u) / weight``, where ``u`` is a 16-bit hash of the key, the item and
    the attempt. The longest straw wins. Further replicas use further attempts, as in
    ``step chooseleaf firstn n type <spread>``. The result matches ``crushtool`` bit for bit on `map`, the equivalent
    CRUSH map. A bucket's weight is the sum of its items, so removing a node also moves some keys between other nodes.

    Without `pg_num`, the low 32 bits of a hashed key are the input to the rule. With `pg_num`, they select a placement
    group, whose number is hashed with the pool id as in Ceph. Shares are then counted exactly over the groups.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of nodes, their names, or a topology or frame with their weights and failure domains. Unlike in CRUSH
        itself, replicas can be spread across a level that is not a bucket.
    weights : sequence of float, mapping or Series, optional
        Relative capacity of each node. Weights must be positive and sum to less than 65536. CRUSH rounds them to
        multiples of 1/65536. Pass one per node, in node order or by name. By default, the weights of the topology, or
        1.
    seed : int
        Seed for hashing keys. With `pg_num`, its low 32 bits are the pool id.
    pg_num : int, optional
        Number of placement groups in the pool. By default, there are no groups, and each key is placed on its own.
    choose_total_tries : int
        Number of retries before CRUSH gives up on a replica.
    levels : sequence of str, optional
        Levels that become buckets, outermost first. By default, those of region, zone, rack and host that the topology
        has.
    ids : iterable of (level, name, id)
        Ids of nodes (level ``"node"``, from 0 up) and buckets (from -1 down; the root is ``("root", "")``). The ids are
        inputs to the hash. Items without an id get the first free one, as in Ceph.
    reweights : mapping or Series of node to share, or iterable of (node, share)
        The fraction of its keys that each listed node accepts (``ceph osd reweight``). 0 marks a node as out.

    Examples
    --------
    >>> import numpy as np
    >>> crush = Crush(Topology.grid(40, racks=10))
    >>> crush.replicas(np.arange(3, dtype=np.uint64), 3, spread="rack", hashed=True)
    array([[13,  9, 38],
           [18, 24,  0],
           [ 9, 22,  0]], dtype=int32)

    References
    ----------
    Weil, Brandt, Miller and Maltzahn, "CRUSH: controlled, scalable, decentralized placement of replicated data", SC
    2006.
    """

    pg_num: int | None
    choose_total_tries: int
    levels: tuple[str, ...]
    ids: tuple[tuple[str, str, int], ...]
    reweights: tuple[tuple[str, float], ...]

    def __init__(
        self,
        nodes: Nodes,
        weights: Weights | None = None,
        seed: int = 0,
        *,
        pg_num: int | None = None,
        choose_total_tries: int = 50,
        levels: Sequence[str] | None = None,
        ids: Ids = (),
        reweights: Iterable[tuple[str, float]] | Mapping[str, float] = (),
    ) -> None:
        topology = as_topology(nodes, weights)
        pg_num = None if pg_num is None else whole(pg_num, "pg_num", 1, 2**31 - 1)
        bucket_levels = (
            tuple(level for level in HIERARCHY if level in topology.places) if levels is None else tuple(levels)
        )
        for level in bucket_levels:
            topology.count(level)  # raises if the level is unknown
        for outer, inner in pairwise(bucket_levels):
            _check_nesting(topology, outer, inner)
        reweights = labelled(reweights)
        pairs = reweights.items() if isinstance(reweights, Mapping) else reweights
        reweight_by_node = {str(node): float(share) for node, share in pairs}
        for node, share in reweight_by_node.items():
            topology.index(node)
            reweight_units(node, share)
        super().__init__(
            topology,
            seed=seed,
            pg_num=pg_num,
            choose_total_tries=whole(choose_total_tries, "choose_total_tries", 1, 2**31 - 1),
            levels=bucket_levels,
            ids=_assign_ids(topology, bucket_levels, ids),
            reweights=tuple(sorted((node, share) for node, share in reweight_by_node.items() if share < 1)),
        )
        weights = self.topology.weights
        if round(sum(weights) * UNIT_WEIGHT) >= 2**32:
            raise InputError(f"CRUSH weights must sum to at most 65535 (got {sum(weights):g})")
        if min(weights) * UNIT_WEIGHT < 0.5:
            raise InputError(
                f"CRUSH stores weights in steps of 1/65536 and would round {min(weights):g} to 0; use a larger weight"
            )

    @classmethod
    def from_text(cls, text: str, root: str | None = None, seed: int = 0, pg_num: int | None = None) -> Self:
        """Build a placement from a text CRUSH map (``crushtool -d``), using the devices under one bucket.

        The map must be regular: all devices are at the same depth under buckets of the same types, and each bucket's
        weight is the sum of its items. For other maps, and to run a map's own rules, use `CrushMap.from_text`.

        Parameters
        ----------
        text : str
            The content of a decompiled map, not the path of its file.
        root : str, optional
            Name of the bucket. By default, the only top-level bucket.
        seed : int
            Seed for hashing keys. With `pg_num`, its low 32 bits are the pool id.
        pg_num : int, optional
            Number of placement groups in the pool. By default, each key is placed on its own.

        Returns
        -------
        Crush
            A placement whose nodes are the devices, with their weights and ids. The bucket types below `root` are the
            levels of its topology.

        Raises
        ------
        InputError
            If the text is not a valid map, or the map is not regular.

        Examples
        --------
        >>> Crush.from_text(Crush(8).map.to_text()) == Crush(8)
        True
        """
        crush = CrushMap.from_text(text)
        topology, levels, ids = _as_topology(crush, root)
        if crush.tunables != Tunables(crush.tunables.choose_total_tries):
            raise InputError(f"Crush supports only {Tunables()}, but the map has {crush.tunables}; use CrushMap.place")
        tries = crush.tunables.choose_total_tries
        return cls(topology, seed=seed, pg_num=pg_num, choose_total_tries=tries, levels=levels, ids=ids)

    def reweight(self, node: str, share: float) -> Self:
        """Return a new placement in which a node accepts this fraction of its keys, from 0 (out) to 1 (all).

        Unlike a change of weight, this does not affect the weights of the buckets.

        Parameters
        ----------
        node : str
            Name of the node.
        share : float
            Fraction of its keys that the node accepts, as in ``ceph osd reweight``. It replaces an earlier reweight of
            the node.

        Returns
        -------
        Crush
            A placement with the same nodes. The original does not change.

        Examples
        --------
        >>> crush = Crush(4).reweight("n2", 0)
        >>> sorted(set(crush.lookup(range(100)).tolist()))
        [0, 1, 3]
        """
        return self._with(reweights=[*self.reweights, (node, share)])

    @property
    def description(self) -> str:
        """Short description of the scheme, its size and its options."""
        pg_num_text = f", pg_num={self.pg_num}" if self.pg_num else ""
        return f"{type(self).__name__}, {len(self.nodes)} nodes{pg_num_text}, levels={'>'.join(self.levels) or None}"

    @cached_property
    def map(self) -> CrushMap:
        """The cluster as a CRUSH map, with a rule for replicas on distinct nodes and one for each level."""
        id_of = {(level, name): id_ for level, name, id_ in self.ids}
        used_names: set[str] = set()
        name_of = {place: _unique_name(place, used_names) for place in id_of}
        devices = [Device(id_of["node", node], name_of["node", node]) for node in self.nodes]
        weights = [round(weight * UNIT_WEIGHT) for weight in self.topology.weights]
        children = [("node", node) for node in self.nodes]
        weight_of = dict(zip(children, weights, strict=True))
        buckets = []
        for level in ("root", *self.levels)[::-1]:
            labels = [""] * len(self.nodes) if level == "root" else self.topology.places[level]
            parents = [(level, label) for label in labels]
            items: dict[tuple[str, str], list[tuple[str, str]]] = {}
            for item, parent in dict.fromkeys(zip(children, parents, strict=True)):
                items.setdefault(parent, []).append(item)
            for parent, members in items.items():
                weighted_items = tuple((name_of[item], weight_of[item]) for item in members)
                buckets.append(Bucket(id_of[parent], name_of[parent], level, weighted_items))
                weight_of[parent] = buckets[-1].weight
            children = parents
        root = name_of["root", ""]
        rules = [Rule(0, "osd", (("take", root), ("choose", "firstn", "0", "type", "osd"), ("emit",)))]
        for level in self.levels:
            steps = (("take", root), ("chooseleaf", "firstn", "0", "type", level), ("emit",))
            rules.append(Rule(len(rules), level, steps))
        types = ("osd", *self.levels[::-1], "root")
        return CrushMap(devices, types, buckets, rules, Tunables(self.choose_total_tries))

    def _with(self, topology: Topology | None = None, **changes: Any) -> Self:
        if topology is not None:  # drop the ids and reweights of removed items
            remaining_items = set(_item_keys(topology, self.levels))
            changes["ids"] = [row for row in self.ids if row[:2] in remaining_items]
            changes["reweights"] = [row for row in self.reweights if row[0] in topology.nodes]
        return super()._with(topology, **changes)

    def _lookup(self, hashes: Words) -> Positions:
        return self._replicas(hashes, 1, np.arange(len(self.nodes)))[:, 0]

    def _replicas(self, hashes: Words, n: int, domains: Ints) -> Positions:
        if self.pg_num is None:
            return self._choose(hashes, n, domains)
        return self._choose(self._group_inputs, n, domains)[stable_mod(hashes, self.pg_num)]

    def _choose(self, inputs: NDArray[np.unsignedinteger], n: int, domains: Ints) -> Positions:
        """Run the rule. Keeping leaves in distinct domains is equivalent to choosing domains and then leaves."""
        steps = np.array([[kernels.TAKE, self._root, 0], [kernels.CHOOSE_FIRSTN, n, 0], [kernels.EMIT, 0, 0]])
        device_of = np.array([id_ for level, _, id_ in self.ids if level == "node"])
        node_of = np.full(device_of.max() + 1, -1, np.int32)
        node_of[device_of] = np.arange(len(device_of))
        devices = np.zeros((len(node_of), 2), np.int64)
        devices[device_of, 0] = UNIT_WEIGHT
        devices[device_of, 1] = domains
        for node, share in self.reweights:
            devices[device_of[self.topology.index(node)], 0] = reweight_units(node, share)
        chosen_devices = kernels.place(
            inputs.astype(np.uint32), steps, n, self.map._retry_settings, self.map._tables, devices
        )
        if (failure_count := (chosen_devices == kernels.NONE).any(axis=1).sum()) > 0:
            raise InputError(
                f"CRUSH could not place {n} replicas for {failure_count} of {len(chosen_devices)} keys after "
                f"{self.choose_total_tries} retries; raise choose_total_tries, even out the weights, or use fewer "
                "replicas"
            )
        return node_of[chosen_devices]

    @property
    def _root(self) -> int:
        return next(id_ for level, _, id_ in self.ids if level == "root")

    @cached_property
    def _group_inputs(self) -> NDArray[np.uint32]:
        """The input to the rule for each placement group."""
        return kernels.hash_pairs(np.arange(self.pg_num or 1, dtype=np.uint32), np.uint32(self.seed % 2**32))

    @property
    def _seed_changes_ownership(self) -> bool:
        return self.pg_num is not None

    def _slot_count(self) -> int | None:
        return self.pg_num and 2 ** (self.pg_num - 1).bit_length()

    def _shards_of_cells(self, count: int) -> Ints:
        return stable_mod(np.arange(count, dtype=np.uint64), self.pg_num or count).astype(np.int64)

    def _accepted_weights(self) -> Sequence[float]:
        shares = dict(self.reweights)
        return [weight * shares.get(node, 1.0) for node, weight in zip(self.nodes, self.topology.weights, strict=True)]

    def _exact_ownership(self, replicas: int, domains: Ints, spread: str | None) -> Floats | None:
        if replicas == len(self.nodes) and all(self._accepted_weights()):  # every node holds every key
            return np.full(replicas, 1 / replicas)
        if self.pg_num is None and replicas == 1 and not self.reweights:
            return self._node_probabilities
        return super()._exact_ownership(replicas, domains, spread)

    @cached_property
    def _node_probabilities(self) -> Floats | None:
        """Probability of each node, assuming independent and uniform 16-bit hashes, or None if too costly."""
        chance_by_id = {self._root: 1.0}
        for bucket in reversed(self.map.buckets):
            if len({weight for _, weight in bucket.items}) > MAX_DISTINCT_WEIGHTS:
                return None
            shares = straw_chances(tuple(weight for _, weight in bucket.items))
            for (name, _), share in zip(bucket.items, shares, strict=True):
                chance_by_id[self.map._ids[name]] = chance_by_id[bucket.id] * share
        return np.array([chance_by_id[id_] for level, _, id_ in self.ids if level == "node"])


def stable_mod(hashes: Words, pg_num: int) -> Words:
    """Return the placement group of each hash: its low bits, with one bit fewer if that group does not exist.

    When `pg_num` grows, only groups that split move.
    """
    bits = (pg_num - 1).bit_length()
    group = hashes & np.uint64(2**bits - 1)
    return np.where(group < np.uint64(pg_num), group, group & np.uint64(2**bits // 2 - 1 if bits else 0))


# --- conversion between a topology and a map --------------------------------------------------------------------------


def _item_keys(topology: Topology, levels: Sequence[str]) -> list[tuple[str, str]]:
    """Return the level and name of every item with an id: first the nodes, then the buckets from the root down."""
    buckets = [(level, label) for level in levels for label in topology.places[level]]
    return list(dict.fromkeys([*(("node", node) for node in topology.nodes), ("root", ""), *buckets]))


def _assign_ids(topology: Topology, levels: Sequence[str], ids: Ids) -> tuple[tuple[str, str, int], ...]:
    """Return the id of every node and bucket: the explicit id, or else the first free one."""
    places = _item_keys(topology, levels)
    id_of: dict[tuple[str, str], int] = {}
    for level, name, item_id in ids:
        if (level, name) not in places:
            raise InputError(f"ids refers to {level} {name!r}, which is not in the topology")
        id_of[level, name] = checked_id(item_id, f"{level} {name!r}", level == "node")
    used_ids = set(id_of.values())
    if len(used_ids) < len(id_of):
        raise InputError("ids assigns the same id to two items; ids must be unique")
    free_devices = (device_id for device_id in count() if device_id not in used_ids)
    free_buckets = (-1 - index for index in count() if -1 - index not in used_ids)
    for place in places:
        if place not in id_of:
            id_of[place] = next(free_devices if place[0] == "node" else free_buckets)
    return tuple((*place, id_of[place]) for place in places)


def _check_nesting(topology: Topology, outer: str, inner: str) -> None:
    pairs = set(zip(topology.domains(outer), topology.domains(inner), strict=True))
    if len(pairs) > topology.count(inner):
        raise InputError(f"a {inner} spans more than one {outer}; only nested levels can be buckets, so change levels")


def _unique_name(place: tuple[str, str], used_names: set[str]) -> str:
    """Return a unique one-word name for a node or bucket, as a map requires."""
    level, name = place
    unique_name = re.sub(r"[^A-Za-z0-9_.-]", "_", name) or "default"
    while unique_name in used_names:
        unique_name = f"{unique_name}-{level}"
    used_names.add(unique_name)
    return unique_name


def _as_topology(crush: CrushMap, root: str | None) -> tuple[Topology, tuple[str, ...], list[tuple[str, str, int]]]:
    """Return the topology below a bucket of a map, the bucket types that are its levels, and all ids."""
    buckets = {bucket.name: bucket for bucket in crush.buckets}
    nested_items = {item for bucket in crush.buckets for item, _ in bucket.items}
    top_level_names = [name for name in buckets if name not in nested_items]
    if root is None and len(top_level_names) == 1:
        root = top_level_names[0]
    if root not in buckets:
        problem = (
            "root must be set unless the map has exactly one top-level bucket"
            if root is None
            else f"unknown bucket {root!r}"
        )
        raise InputError(f"{problem}; top-level buckets: {', '.join(map(repr, top_level_names))}")
    device_ids = {device.name: device.id for device in crush.devices}
    rows: list[tuple[str, int, tuple[Bucket, ...]]] = []

    def walk(bucket: Bucket, ancestors: tuple[Bucket, ...]) -> None:
        for name, weight in bucket.items:
            if name in device_ids:
                rows.append((name, weight, ancestors))
                continue
            if weight != buckets[name].weight:
                raise InputError(
                    f"{name!r} has weight {weight / UNIT_WEIGHT:g} in {bucket.name!r}, but its items sum to "
                    f"{buckets[name].weight / UNIT_WEIGHT:g}; use CrushMap.place for maps in which these weights differ"
                )
            walk(buckets[name], (*ancestors, buckets[name]))

    walk(buckets[root], ())
    levels = tuple(bucket.type for bucket in rows[0][2]) if rows else ()
    if not rows or len(set(levels)) < len(levels) or any(tuple(b.type for b in row[2]) != levels for row in rows):
        raise InputError(
            f"the devices under {root!r} are not all in buckets of the same types; use CrushMap.place for irregular "
            "maps"
        )
    names, weights, ancestries = zip(*rows, strict=True)
    places = {level: [ancestors[i].name for ancestors in ancestries] for i, level in enumerate(levels)}
    topology = Topology(names, [weight / UNIT_WEIGHT for weight in weights], places)
    ids = [("node", name, device_ids[name]) for name in names] + [("root", "", buckets[root].id)]
    ids += dict.fromkeys((bucket.type, bucket.name, bucket.id) for ancestors in ancestries for bucket in ancestors)
    return topology, levels, ids
