"""Admission policies against a cache that is followed request by request, and against its steady state."""

import itertools

import numpy as np
import pytest

from scalemodel.cache import AdaptSize, Bloom, Probability, SizeLimit, SizeProbability, Trace, simulate

KEYS = np.random.default_rng(0).zipf(1.2, 3000) % 100
SIZES = np.array([10, 20, 50, 100, 1000])[KEYS % 5]


@pytest.mark.parametrize("room", [100, 1000])
@pytest.mark.parametrize(
    ("rule", "admits"),
    [
        (Bloom(), lambda size, was_seen: was_seen),
        (Bloom(1), lambda size, was_seen: True),
        (Probability(1), lambda size, was_seen: True),
        (SizeLimit(50), lambda size, was_seen: size <= 50),
    ],
)
def test_only_an_admitted_object_evicts_others(rule, admits, room):
    cached = {}
    seen = set()
    misses = 0
    for key, size in zip(KEYS.tolist(), SIZES.tolist(), strict=True):
        misses += key not in cached
        if cached.pop(key, None) or (size <= room and admits(size, key in seen)):
            cached[key] = size
        while sum(cached.values()) > room:
            del cached[next(iter(cached))]
        seen.add(key)
    assert simulate(Trace(KEYS, sizes=SIZES), "lru", room, "bytes", admission=rule).misses == misses


@pytest.mark.parametrize(
    ("rule", "chances"), [(Probability(0.2), [0.2] * 4), (SizeProbability(100), np.exp([-2, -1, -0.5, -0.1]))]
)
def test_random_admission_has_the_hits_of_its_markov_chain(rule, chances):
    shares = np.array([0.6, 0.2, 0.1, 0.1])
    states = list(itertools.permutations(range(4), 2))
    transitions = np.zeros((12, 12))
    for (i, state), key in itertools.product(enumerate(states), range(4)):
        chance = 1 if key in state else chances[key]
        transitions[i, i if key == state[0] else states.index((key, state[0]))] += shares[key] * chance
        transitions[i, i] += shares[key] * (1 - chance)
    hit_ratio = np.linalg.matrix_power(transitions, 1000)[0] @ shares[np.array(states)].sum(axis=1)
    keys = np.random.default_rng(0).choice(4, 200_000, p=shares)
    trace = Trace(keys, sizes=np.array([200, 100, 50, 10])[keys])
    assert simulate(trace, "lru", 2, admission=rule).hit_ratio == pytest.approx(hit_ratio, abs=0.006)


def test_adaptsize_gains_over_half_as_much_as_the_best_fixed_scale():
    """It gains less, because its model counts objects that are admitted only after far more requests."""
    trace = Trace(np.tile(KEYS, 10), sizes=np.tile(SIZES, 10))
    rules = [AdaptSize(3e3), *(SizeProbability(scale) for scale in (10, 30, 100, 300, 1000))]
    adapted, *fixed = (simulate(trace, "lru", 1000, "bytes", admission=rule, warmup=0.5).hit_ratio for rule in rules)
    plain = simulate(trace, "lru", 1000, "bytes", warmup=0.5).hit_ratio
    assert adapted - plain > (max(fixed) - plain) / 2 > 0
