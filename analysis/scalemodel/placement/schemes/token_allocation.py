"""Cassandra's token allocation for joining nodes: by splitting ranges, or by balancing with or without replicas.

Tokens are signed 64-bit integers. Sums and ratios are rounded as in Cassandra, so the same first token gives the same
ring.
"""

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from fractions import Fraction

import numpy as np

from ..._base.arrays import Ints
from ...errors import InputError
from ...topology import Topology
from ._kernels import cassandra as kernels

MIN_TOKEN = -(2**63)
MAX_TOKEN = 2**63 - 1

MIN_SPLIT_RATIO = 1 - 1 / math.sqrt(5)
SPLIT_RATIO_RANGE = MIN_SPLIT_RATIO + 0.075 - MIN_SPLIT_RATIO
"""The first ranges are split at a ratio between `MIN_SPLIT_RATIO` and `MIN_SPLIT_RATIO` plus this value."""

MAX_TAKEOVER_RATIO = 0.9
"""When a range is split for balance, the new node gets between a tenth and this fraction of it."""

TokensByNode = Mapping[str, Sequence[int]]
"""Tokens by node."""


def allocate_tokens(
    topology: Topology,
    existing_tokens: TokensByNode,
    counts: Sequence[int],
    replicas: int,
    spread: str | None,
    first_tokens: Sequence[int],
) -> dict[str, list[int]]:
    """Return the tokens of every node: those in `existing_tokens`, and `counts` new tokens for each joining node.

    `spread` is the rack level. `first_tokens` holds the token that each node would use to start a ring.

    Raises
    ------
    InputError
        If there is more than one rack, but fewer racks than replicas.
    """
    racks = topology.domains(spread) if spread else np.zeros(len(topology), np.int64)
    rack_count = int(racks.max()) + 1
    if 1 < rack_count < replicas:
        raise InputError(
            f"token allocation for {replicas} replicas needs either one {spread} or at least {replicas} (got "
            f"{rack_count}); reduce replication_factor, use allocation='random', or omit spread"
        )
    ring_per_rack = rack_count > 1 and rack_count == replicas  # each rack then holds one replica of every key
    groups = racks if rack_count > replicas > 1 else np.arange(len(topology))
    ring_of = racks if ring_per_rack else np.zeros(len(topology), np.int64)
    joining_nodes = [index for index, node in enumerate(topology.nodes) if node not in existing_tokens]
    if not existing_tokens:
        rank_in_rack = [int((racks[:index] == racks[index]).sum()) for index in range(len(topology))]
        joining_nodes.sort(key=lambda index: rank_in_rack[index])  # round-robin across racks

    tokens = {
        index: list(existing_tokens[node]) for index, node in enumerate(topology.nodes) if node in existing_tokens
    }
    for index in joining_nodes:
        other_tokens = {other: node_tokens for other, node_tokens in tokens.items() if ring_of[other] == ring_of[index]}
        if other_tokens:
            new_tokens = _tokens_for_new_node(
                index, other_tokens, groups, 1 if ring_per_rack else replicas, counts[index], first_tokens[index]
            )
        else:  # Cassandra does not know a rack before its first node has joined, so that node splits the whole ring
            all_tokens = [token for node_tokens in tokens.values() for token in node_tokens]
            new_tokens = _tokens_by_splitting(all_tokens, counts[index], first_tokens[index])
        used_tokens = {token for node_tokens in tokens.values() for token in node_tokens} if ring_per_rack else set()
        for k, token in enumerate(new_tokens):
            while token in used_tokens:
                token = _wrap_to_int64(token + 1)
            new_tokens[k] = token
        tokens[index] = sorted(new_tokens)
    return {node: tokens[index] for index, node in enumerate(topology.nodes)}


def _tokens_for_new_node(
    node: int, other_tokens: Mapping[int, Sequence[int]], groups: Ints, replicas: int, count: int, first_token: int
) -> list[int]:
    """Return the tokens of a node that joins others."""
    ring = sorted((token, other) for other, node_tokens in other_tokens.items() for token in node_tokens)
    if len(set(groups[list(other_tokens)].tolist())) < replicas or count > len(ring):
        return _tokens_by_splitting([token for token, _ in ring], count, first_token)
    if replicas == 1:
        return _tokens_without_replicas(ring, count)
    tokens, owners = (np.array(column) for column in zip(*ring, strict=True))
    return kernels.allocate(tokens, owners.astype(np.int32), groups, node, replicas, count).tolist()


def _tokens_by_splitting(tokens: list[int], count: int, first_token: int) -> list[int]:
    """Split the largest range repeatedly, at varying ratios, so that later nodes find ranges of many sizes."""
    tokens = sorted(tokens)
    ratios = _java_doubles(len(tokens))
    new_tokens = []
    if not tokens:
        tokens.append(first_token)
        new_tokens.append(first_token)
    while len(new_tokens) < count:
        widest_range = max(range(len(tokens)), key=lambda i: _range_size(tokens[i - 1], tokens[i]))
        token = _split_token(
            tokens[widest_range - 1], tokens[widest_range], MIN_SPLIT_RATIO + SPLIT_RATIO_RANGE * next(ratios)
        )
        new_tokens.append(token)
        tokens = sorted([*tokens, token])
    return new_tokens


def _tokens_without_replicas(ring: list[tuple[int, int]], count: int) -> list[int]:
    """Split the largest ranges of the nodes that own the most, until their share matches the new node's."""
    ranges_by_owner: dict[int, list[tuple[float, int]]] = defaultdict(list)
    for i, (token, owner) in enumerate(ring):
        ranges_by_owner[owner].append((_range_size(ring[i - 1][0], token), i))
    ownership = sorted(
        ((sum(size for size, _ in ranges), owner) for owner, ranges in ranges_by_owner.items()), reverse=True
    )
    donors: list[tuple[float, int]] = []
    total = average = 0.0
    for share, owner in ownership[:count]:
        total += share
        if share <= total / (len(donors) + 2):
            break
        donors.append((share, owner))
        average = total / (len(donors) + 1)
    # The target share falls from slightly above the average for the first donor to slightly below it for the last.
    share_range = average * min(1.0, (count + 1.0) / (len(ownership) + 1.0)) * 2.0 / (2 * count + 1)
    target_share = average + share_range / 2
    new_tokens = []
    for k, (share, owner) in enumerate(donors):
        ranges = sorted(ranges_by_owner[owner], reverse=True)[: count // len(donors) + (k < count % len(donors))]
        size = sum(size for size, _ in ranges)
        ratio = min(max((share - target_share) / size, 1 - MAX_TAKEOVER_RATIO), MAX_TAKEOVER_RATIO)
        new_tokens += [_split_token(ring[i - 1][0], ring[i][0], ratio) for _, i in ranges]
        target_share -= share_range / len(donors)
    if len(new_tokens) < count:  # the donors have fewer tokens than the new node
        new_tokens += _tokens_by_splitting([token for token, _ in ring] + new_tokens, count - len(new_tokens), 0)
    return new_tokens


def _range_size(start: int, end: int) -> float:
    """Return the share of the circle from one token to another, all of it if they are equal."""
    share = _wrap_to_int64(end - start) * 2.0**-64
    return share if share > 0 else share + 1


def _split_token(start: int, end: int, ratio: float) -> int:
    """Return the token at which Murmur3Partitioner splits a range. A wrapping range counts one step less."""
    width = end - start if start < end else 2**64 - 1 + end - start
    token = int(width * Fraction(Decimal(repr(ratio))) + start)
    return token if token <= MAX_TOKEN else MIN_TOKEN + token - MAX_TOKEN


def _java_doubles(seed: int) -> Iterator[float]:
    """Yield what ``nextDouble`` of ``java.util.Random(seed)`` returns."""
    state = seed ^ 0x5DEECE66D
    while True:
        halves = []
        for bits in (26, 27):
            state = (state * 0x5DEECE66D + 0xB) % 2**48
            halves.append(state >> (48 - bits))
        yield (halves[0] * 2**27 + halves[1]) * 2.0**-53


def _wrap_to_int64(number: int) -> int:
    return (number + 2**63) % 2**64 - 2**63
