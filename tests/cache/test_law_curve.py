"""The curve of measured rates, which averages similar rates, against `che`, which takes each rate as it is."""

import pickle

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scalemodel.cache import che, che_curve
from scalemodel.workload import Empirical


@settings(max_examples=30)
@given(
    sigma=st.sampled_from([0.0, 0.001, 0.1, 1.0, 4.0]),
    policy=st.sampled_from(["lru", "fifo", "lfu", "qlru", "klru"]),
    unused=st.integers(0, 3),
    seed=st.integers(0, 99),
)
def test_averaged_rates_give_the_miss_ratios_of_the_single_rates(sigma, policy, unused, seed):
    rates = np.append(np.random.default_rng(seed).lognormal(0, sigma, 10_000), np.zeros(unused))
    popularity = Empirical(rates)
    sizes = [1, 100, 3_000, 9_900]
    expected = [che(popularity, size, policy).miss_ratio for size in [*sizes, 500]]
    curve = che_curve(popularity, policy, sizes=sizes)
    assert [*curve.miss_ratios, curve.at(500)] == pytest.approx(expected, abs=1e-6, rel=0)


def test_a_pickled_curve_answers_for_other_sizes():
    curve = che_curve(Empirical(np.arange(1.0, 5_000)))
    assert pickle.loads(pickle.dumps(curve)).at(1234) == curve.at(1234)
