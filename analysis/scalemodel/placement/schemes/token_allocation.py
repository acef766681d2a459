"""Cassandra's token allocation for joining nodes: by splitting ranges, or by balancing with or without replicas.

Tokens are signed 64-bit integers. Sums and ratios are rounded as in Cassandra, so the same first token gives the same
ring.
"""

import heapq
import math
from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from fractions import Fraction
from itertools import chain, islice

import numpy as np

from ..._base.arrays import Floats, Ints
from ...errors import InputError
from ...topology import Topology
from ._kernels import cassandra as kernels

MIN_TOKEN = -(2**63)
MAX_TOKEN = 2**63 - 1

RANDOM_SPLITS = (1 - 1 / math.sqrt(5), 1 - 1 / math.sqrt(5) + 0.075)
"""The least and the greatest part of a range that one of the first nodes takes."""

BALANCING_SPLITS = (1 - 0.9, 0.9)
"""The same for a node that evens out the others. The last bit matters, so the first is not written as 0.1."""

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
    tokens = np.fromiter(chain.from_iterable(other_tokens.values()), np.int64)
    if len(set(groups[list(other_tokens)].tolist())) < replicas or count > len(tokens):
        return _tokens_by_splitting(tokens.tolist(), count, first_token)
    owners = np.repeat(list(other_tokens), list(map(len, other_tokens.values())))
    order = np.argsort(tokens, kind="stable")
    if replicas == 1:
        return _tokens_without_replicas(tokens[order], owners[order], count)
    return _tokens_with_replicas(tokens[order], owners[order], node, groups, replicas, count)


def _tokens_with_replicas(tokens: Ints, owners: Ints, node: int, groups: Ints, replicas: int, count: int) -> list[int]:
    """Choose among the middles of the ranges, so that nodes and tokens replicate nearly equal shares."""
    candidates = middles(tokens)
    slot_tokens = np.column_stack([candidates, tokens]).ravel()
    slot_owners = np.column_stack([np.full_like(owners, node), owners]).ravel()
    slot_groups = np.where(slot_owners == node, kernels.VACANT, groups[slot_owners])
    counts = np.bincount(owners, minlength=len(groups))
    counts[node] = count
    work = kernels.workspace(len(slot_tokens), len(counts), replicas)
    kernels.allocate(slot_tokens, slot_owners, slot_groups, counts, int(groups[node]), work)
    return candidates[slot_groups[::2] != kernels.VACANT].tolist()


def middles(tokens: Ints) -> Ints:
    """Return the middle of the range that ends at each sorted token. The wrapping range counts one step less."""
    starts = np.roll(tokens, 1)
    halfway: Ints = (starts >> 1) + (tokens >> 1) + (starts & tokens & 1)  # their sum can overflow
    wrapping = (2**64 - 1 + int(starts[0]) + int(tokens[0])) // 2
    halfway[0] = wrapping if wrapping <= MAX_TOKEN else MIN_TOKEN + wrapping - MAX_TOKEN
    return halfway


def _tokens_by_splitting(tokens: list[int], count: int, first_token: int) -> list[int]:
    """Split the largest range repeatedly, at varying ratios, so that later nodes find ranges of many sizes."""

    def largest_first(start: int, end: int) -> tuple[float, int, int]:
        return -_range_size(start, end), end, start

    new_tokens = [] if tokens else [first_token]
    ends = sorted(tokens + new_tokens)
    heap = sorted(map(largest_first, [ends[-1], *ends], ends, strict=False))
    low, high = RANDOM_SPLITS
    for draw in islice(_java_doubles(len(tokens)), count - len(new_tokens)):
        _, end, start = heapq.heappop(heap)
        token = _split_token(start, end, low + (high - low) * draw)
        heapq.heappush(heap, largest_first(start, token))
        heapq.heappush(heap, largest_first(token, end))
        new_tokens.append(token)
    return new_tokens


def _tokens_without_replicas(ends: Ints, owners: Ints, count: int) -> list[int]:
    """Split the largest ranges of the nodes that own the most, until their share matches the new node's."""
    starts = np.roll(ends, 1)
    sizes = (ends - starts) * 2.0**-64
    sizes[sizes <= 0] += 1
    owned = np.bincount(owners, sizes).astype(float)
    ranking = np.argsort(owned, kind="stable")[::-1][: np.count_nonzero(owned)]
    remaining_shares = _remaining_shares(owned[ranking], count)
    split_counts = np.bincount(np.arange(count) % len(remaining_shares))
    low, high = BALANCING_SPLITS
    new_tokens = []
    for node, remaining, split_count in zip(ranking, remaining_shares, split_counts, strict=False):
        ranges = np.flatnonzero(owners == node)
        largest = ranges[np.argsort(sizes[ranges], kind="stable")[::-1][:split_count]]
        ratio = min(max(float((owned[node] - remaining) / sizes[largest].cumsum()[-1]), low), high)
        new_tokens += [_split_token(int(starts[index]), int(ends[index]), ratio) for index in largest]
    if missing := count - len(new_tokens):  # some nodes have too few ranges
        new_tokens += _tokens_by_splitting(ends.tolist() + new_tokens, missing, first_token=0)
    return new_tokens


def _remaining_shares(owned: Floats, count: int) -> Floats:
    """Return the share that each donor keeps, from the shares of all nodes in descending order.

    The donors are the first nodes that own more than the mean of the donors and the new node. They keep slightly
    different shares around that mean, so that the next node finds donors again.
    """
    means = owned.cumsum() / np.arange(2, len(owned) + 2)
    donors = int(np.logical_and.accumulate(owned > means)[:count].sum())
    mean = means[donors - 1]
    width = mean * min(1, (count + 1) / (len(owned) + 1)) * 2 / (2 * count + 1)
    return np.cumsum([mean + width / 2, *[-width / donors] * (donors - 1)])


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
