"""Load balancing policies, with and without knowledge of the load.

Each job or event comes with a random uint64, from which a policy derives further random numbers with SplitMix64. A
node's load is its number of jobs. Nodes are compared by their load with one more job, divided by their weight.
"""

import numpy as np

from scalemodel._base.jit import helper, inlined, kernel
from scalemodel._kernels.hashing import high_product, splitmix64

U64 = np.uint64
GAMMA = U64(0x9E3779B97F4A7C15)

CHOICES, ROUND_ROBIN, LEAST_LOADED = range(3)


@kernel
def by_weight(number, ends):
    """Return a weighted random node: the first whose interval of [0, 2^64) ends above the random number."""
    low, high = 0, len(ends) - 1
    while low < high:
        middle = (low + high) // 2
        if number < ends[middle]:
            high = middle
        else:
            low = middle + 1
    return low


@helper
def least_of(number, d, loads, weights, ends):
    """Return the least loaded of d nodes, sampled by weight with replacement. Ties go to the first sample."""
    best = by_weight(splitmix64(number), ends)
    for _ in range(1, d):
        number += GAMMA
        node = by_weight(splitmix64(number), ends)
        if (loads[node] + 1) * weights[best] < (loads[best] + 1) * weights[node]:
            best = node
    return best


@helper
def least_of_all(number, loads, weights):
    """Return the least loaded node, and break ties at random."""
    best = 0
    equals = U64(1)
    for node in range(1, len(loads)):
        mine, its = (loads[node] + 1) * weights[best], (loads[best] + 1) * weights[node]
        if mine < its:
            best = node
            equals = U64(1)
        elif mine == its:
            equals += U64(1)
            number += GAMMA
            if high_product(splitmix64(number), equals) == U64(0):
                best = node
    return best


@kernel
def next_turn(credits, weights):
    """Return the next node by smooth weighted round robin, as in nginx."""
    best = 0
    for node in range(len(weights)):
        credits[node] += weights[node]
        if credits[node] > credits[best]:
            best = node
    credits[best] -= weights.sum()
    return best


@inlined
def pick(policy, number, d, loads, credits, weights, ends):
    if policy == CHOICES:
        return least_of(number, d, loads, weights, ends)
    if policy == LEAST_LOADED:
        return least_of_all(number, loads, weights)
    return next_turn(credits, weights)


@kernel
def dispatch(numbers, policy, d, weights, ends):
    """Return each node's final number of jobs, when no job leaves."""
    loads = np.zeros(len(weights), np.int64)
    credits = np.zeros(len(weights), np.float64)
    for i in range(len(numbers)):
        node = pick(policy, numbers[i], d, loads, credits, weights, ends)
        loads[node] += 1
    return loads


@kernel
def dispatch_queue(numbers, policy, d, weights, ends, arrival, skipped, levels):
    """Return the time average of the number of nodes with at least k jobs, for k below `levels`.

    Events occur at a constant rate. An event whose random number is below `arrival` is a new job. Any other event
    completes a job, if there is one, at a node sampled by weight. A node of weight w therefore serves w times as fast.
    The first `skipped` events are excluded from the average.
    """
    loads = np.zeros(len(weights), np.int64)
    credits = np.zeros(len(weights), np.float64)
    holding = np.zeros(levels + 1, np.int64)  # nodes with at least k jobs
    holding[0] = len(weights)
    since = np.full(levels + 1, skipped, np.int64)
    totals = np.zeros(levels + 1, np.float64)
    for i in range(len(numbers)):
        number = splitmix64(numbers[i])
        if numbers[i] < arrival:
            node = pick(policy, number, d, loads, credits, weights, ends)
            loads[node] += 1
            level = min(loads[node], levels)
            change = 1
        else:
            node = by_weight(number, ends)
            if loads[node] == 0:
                continue
            level = min(loads[node], levels)
            loads[node] -= 1
            change = -1
        totals[level] += holding[level] * max(i - since[level], 0)
        since[level] = max(i, skipped)
        holding[level] += change
    for level in range(levels):
        totals[level] += holding[level] * (len(numbers) - since[level])
    return totals[:levels] / (len(numbers) - skipped)
