"""Cassandra's ring, and the rules that its chosen tokens obey: whole numbers and fractions, no shortcuts."""

from bisect import bisect_left
from collections.abc import Collection, Iterator, Sequence
from fractions import Fraction
from itertools import chain, pairwise

import xxhash

from .engines import JavaRandom

TURN = 2**64
TIE = Fraction(1, 10**12)
ROUNDING = Fraction(2**20, TURN)
"""How far a token may be from its exact place, because Cassandra computes ratios in floating point."""


def signed(number: int) -> int:
    return (number + 2**63) % TURN - 2**63


def random_tokens(name: str, count: int, seed: int) -> list[int]:
    return [signed(xxhash.xxh64_intdigest(f"{name}_{i}".encode(), seed)) for i in range(count)]


def walk(token: int, tokens: Sequence[Sequence[int]]) -> Iterator[int]:
    """The nodes from the first token at or after a signed one."""
    ring = sorted((theirs, node) for node, held in enumerate(tokens) for theirs in held)
    first = bisect_left(ring, (token, -1))
    return (node for _, node in chain(ring[first:], ring[:first]))


def part(start: int, end: int) -> Fraction:
    return Fraction((end - start) % TURN or TURN, TURN)


def middle(start: int, end: int) -> int:
    if start < end:
        return (start + end) // 2
    found = (TURN - 1 + start + end) // 2
    return found if found < 2**63 else found - (TURN - 1)


def ranges(tokens: Collection[int]) -> list[tuple[int, int]]:
    ring = sorted(tokens)
    return list(pairwise([ring[-1], *ring]))


def is_cut_at(token: int, start: int, end: int, ratio: Fraction) -> bool:
    return abs(part(start, token) - ratio * part(start, end)) < ROUNDING


def splits_largest_ranges(old: Collection[int], new: Collection[int], first: int) -> bool:
    """Whether the new tokens have an order in which each cuts the largest range at the next drawn ratio.

    The draws are seeded with the number of old tokens. An empty ring starts with the token `first`.
    """
    ring = set(old) or {first}
    generator = JavaRandom(len(old))
    for _ in set(new) - ring:
        draw = Fraction(generator.next(26) * 2**27 + generator.next(27), 2**53)
        ratio = 1 - Fraction(5**-0.5) + Fraction(75, 1000) * draw
        start, end = max(ranges(ring), key=lambda ends: part(*ends))
        ring |= {token for token in new if is_cut_at(token, start, end, ratio)}
    return ring == {*old, *new}


def replicated(held: dict[int, int], groups: Sequence[int], replicas: int) -> dict[int, Fraction]:
    """What each token replicates: up to the token of the last of so many other groups, or of its own."""
    ring = sorted(held)
    found = {}
    for at, token in enumerate(ring):
        others: list[int] = []
        for before in [*ring[:at][::-1], *ring[at:][::-1]]:
            group = groups[held[before]]
            if group not in others:
                others.append(group)
            if group == groups[held[token]] or len(others) == replicas:
                found[token] = part(before, token)
                break
    return found


def variance(
    held: dict[int, int], groups: Sequence[int], replicas: int, ideal: Fraction, node: int, count: int, worth: Fraction
) -> Fraction:
    """How far tokens and nodes are from their ideals; the tokens that a node is still to get are ideal."""
    shares = replicated(held, groups, replicas)
    counts = {owner: list(held.values()).count(owner) for owner in held.values()}
    missing = count - counts.get(node, 0)
    counts[node] = count
    total = sum(((share - ideal) / counts[held[token]]) ** 2 for token, share in shares.items())
    for owner, tokens in counts.items():
        owned = sum(share for token, share in shares.items() if held[token] == owner)
        owned += missing * ideal if owner == node else 0
        total += (owned / tokens - ideal) ** 2 * (worth if owner == node else 1)
    return total


def even_out(
    held: dict[int, int], groups: Sequence[int], replicas: int, node: int, count: int, preferred: Sequence[int]
) -> None:
    """Give a node the middles of ranges that lower the variance most, each looked at again when it seems the best.

    Of those that are as good as each other a preferred one is taken.
    """
    ideal = Fraction(replicas, len(held) + count)
    ring = sorted(held)

    def gain(token: int, k: int) -> Fraction:
        before, after = (
            variance(now, groups, replicas, ideal, node, count, Fraction(k, count))
            for now in (held, held | {token: node})
        )
        return before - after

    candidates = {token: gain(token, 1) for token in map(middle, [ring[-1], *ring], ring, strict=False)}
    for k in range(1, count + 1):
        while True:
            ties = [token for token, worth in candidates.items() if worth > max(candidates.values()) - TIE]
            best = next((token for token in ties if token in preferred), ties[0])
            candidates[best] = gain(best, k) if k > 1 else candidates[best]
            if candidates[best] > max(candidates.values()) - TIE:
                break
        del candidates[best]
        held[best] = node


def levels_largest_nodes(held: dict[int, int], new: Collection[int]) -> bool:
    """Whether the new tokens bring the nodes that own the most down to the level of the new node.

    The donors are the nodes above that level, as far as the tokens suffice. They are cut about equally often, each in
    its largest ranges and at one ratio. What they keep falls in equal steps through a band around the level.
    """
    all_ranges = sorted(ranges(held), key=lambda ends: part(*ends), reverse=True)
    cuts = {(start, end): token for start, end in all_ranges for token in new if part(start, token) < part(start, end)}
    ranges_of = {node: [ends for ends in all_ranges if held[ends[1]] == node] for node in held.values()}
    cut_ranges_of = {node: [ends for ends in own if ends in cuts] for node, own in ranges_of.items()}
    owned = {node: sum(part(*ends) for ends in own) for node, own in ranges_of.items()}
    ranking = sorted(owned, key=owned.__getitem__, reverse=True)
    donors = [node for node in ranking if cut_ranges_of[node]]
    level = sum(owned[node] for node in donors) / (len(donors) + 1)
    band = level * min(1, Fraction(len(new) + 1, len(owned) + 1)) / (len(new) + Fraction(1, 2))
    cut_counts = [len(cut_ranges_of[node]) for node in donors]

    def keeps_its_share(rank: int, node: int) -> bool:
        surplus = owned[node] - (level + band * (Fraction(1, 2) - Fraction(rank, len(donors))))
        ratio = surplus / sum(part(*ends) for ends in cut_ranges_of[node])
        allowed_ratio = min(max(ratio, Fraction(1, 10)), Fraction(9, 10))
        return all(is_cut_at(cuts[ends], *ends, allowed_ratio) for ends in cut_ranges_of[node])

    return (
        len(cuts) == len(new)
        and donors == [node for node in ranking if owned[node] > level][: len(new)]
        and cut_counts == sorted(cut_counts, reverse=True)
        and cut_counts[0] - cut_counts[-1] <= 1
        and all(cut_ranges_of[node] == ranges_of[node][: len(cut_ranges_of[node])] for node in donors)
        and all(keeps_its_share(rank, node) for rank, node in enumerate(donors))
    )


def misplaced_nodes(
    names: Sequence[str],
    racks: Sequence[int] | None,
    count: int,
    replicas: int,
    seed: int,
    tokens: Sequence[Sequence[int]],
) -> list[str]:
    """The nodes whose tokens break the rule for the ring that they joined, one node of each rack after another."""
    number = len(set(racks)) if racks else 1
    groups = racks if racks and number > replicas > 1 else range(len(names))
    rings = racks if racks and 1 < number == replicas else [0] * len(names)
    order = sorted(range(len(names)), key=lambda node: racks[:node].count(racks[node]) if racks else node)
    if 1 < number == replicas:
        replicas = 1
    misplaced = []
    for position, node in enumerate(order):
        whole = {token: owner for owner in order[:position] for token in tokens[owner]}
        held = {token: owner for token, owner in whole.items() if rings[owner] == rings[node]}
        if len({groups[owner] for owner in held.values()}) < replicas or count > len(held):
            # the first node of a rack splits the ranges of all racks
            is_right = splits_largest_ranges(held or whole, tokens[node], random_tokens(names[node], 1, seed)[0])
        elif replicas == 1:
            is_right = levels_largest_nodes(held, tokens[node])
        else:
            even_out(held, groups, replicas, node, count, tokens[node])
            is_right = all(held.get(token) == node for token in tokens[node])
        if not is_right or len(set(tokens[node]) - set(whole)) != count:
            misplaced.append(names[node])
    return misplaced
