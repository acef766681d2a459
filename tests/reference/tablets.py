"""Tablets, their nodes and what requests touch, the slow and obvious way.

A key is a tuple of what it needs of each resource; limits are a tuple of what a tablet may need. Numbers are whole or
fractions, so that nothing is rounded. A tablet is the pair of its first key and the one behind its last.
"""

import itertools
from collections import Counter
from collections.abc import Sequence
from fractions import Fraction

Needs = Sequence[Sequence[int]]
Tablet = tuple[int, int]


def need(keys: Needs, lo: int, hi: int, resource: int) -> int:
    return sum(key[resource] for key in keys[lo:hi])


def times(keys: Needs, lo: int, hi: int, limits: Sequence[int]) -> list[Fraction]:
    """What the keys need of each resource, over its limit."""
    return [Fraction(need(keys, lo, hi, d), limit) for d, limit in enumerate(limits)]


def halve(keys: Needs, lo: int, hi: int, limits: Sequence[int]) -> list[Tablet]:
    """Cut where the most used resource is nearest to half, then cut both parts.

    Of equally near cuts take one before half, and of several on one side the innermost.
    """
    used = times(keys, lo, hi, limits)
    if max(used, default=0) <= 1 or hi - lo <= 1:
        return [(lo, hi)]
    worst = used.index(max(used))
    whole = need(keys, lo, hi, worst)
    beyond = {cut: 2 * need(keys, lo, cut, worst) - whole for cut in range(lo + 1, hi)}
    at = min(beyond, key=lambda cut: (abs(beyond[cut]), beyond[cut] >= 0, cut if beyond[cut] >= 0 else -cut))
    return halve(keys, lo, at, limits) + halve(keys, at, hi, limits)


def assign(
    loads: Sequence[int], weights: Sequence[int], domains: Sequence[int], replicas: int
) -> tuple[list[list[int]], list[int]]:
    """Give the heaviest tablet first to the least loaded nodes; return each tablet's nodes and each node's load."""
    held = [0] * len(weights)
    count = [0] * len(weights)
    table: list[list[int]] = [[] for _ in loads]
    order = sorted(range(len(loads)), key=lambda t: (-loads[t], t))
    for t in order:
        for _ in range(replicas):
            free = [i for i in range(len(weights)) if domains[i] not in [domains[j] for j in table[t]]]
            node = min(
                free,
                key=lambda i: (
                    Fraction(held[i] + loads[t], weights[i]),
                    Fraction(count[i] + 1, weights[i]),
                    i,
                ),
            )
            table[t].append(node)
            held[node] += loads[t]
            count[node] += 1
    leads = [0] * len(weights)
    for t in order:
        leader = min(table[t], key=lambda i: Fraction(leads[i] + loads[t], weights[i]))
        at = table[t].index(leader)
        table[t][0], table[t][at] = table[t][at], table[t][0]
        leads[leader] += loads[t]
    return table, held


def best_peak(loads: Sequence[int], nodes: int) -> int:
    """Load of the busiest node under the best of all assignments to equal nodes."""
    peaks = []
    for owners in itertools.product(range(nodes), repeat=len(loads)):
        held = Counter()
        for load, owner in zip(loads, owners, strict=True):
            held[owner] += load
        peaks.append(max(held.values(), default=0))
    return min(peaks)


def touched(keys: int, shares: Sequence[Fraction]) -> list[Fraction]:
    """Law of the number of parts that some keys touch, by trying every way they can fall."""
    law = [Fraction(0)] * (min(keys, len(shares)) + 1)
    for parts in itertools.product(range(len(shares)), repeat=keys):
        chance = Fraction(1)
        for part in parts:
            chance *= shares[part]
        law[len(set(parts))] += chance
    return law


def fullest(balls: int, bins: int) -> dict[int, Fraction]:
    """Law of the fullest bin, by trying every way the balls can fall."""
    law: Counter[int] = Counter()
    for fall in itertools.product(range(bins), repeat=balls):
        law[max(Counter(fall).values())] += 1
    return {most: Fraction(count, bins**balls) for most, count in law.items()}
