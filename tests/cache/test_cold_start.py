"""Caches that start empty."""

import numpy as np
import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.cache import irm_trace, simulate, warm_up
from scalemodel.workload import Zipf


def test_warming_up_against_replays():
    law, rate, size = Zipf(20_000, 0.9), 1000.0, 2000
    told = warm_up(law, rate, size)
    hits = np.zeros(40)
    for seed in range(4):
        hit = simulate(irm_trace(law, 40_000, seed=seed), "lru", size).hit
        hits += hit.reshape(40, 1000).mean(axis=1) / 4
    expected = [told.hit_ratio(np.linspace(second, second + 1, 21)).mean() for second in range(40)]
    assert np.abs(hits - expected).max() < 0.03
    assert hits[-10:].mean() == pytest.approx(told.steady_hit_ratio, abs=0.01)
    filled = np.argmax(np.cumsum(simulate(irm_trace(law, 40_000), "lru", size).hit == 0) == size) / rate
    assert told.fill_time == pytest.approx(filled, rel=0.05)
    assert told.hit_ratio(told.time_to(0.8)) == pytest.approx(0.8 * told.steady_hit_ratio)
    assert told.peak_origin_factor == pytest.approx(1 / (1 - told.steady_hit_ratio))


def test_a_cache_of_all_objects_has_no_steady_origin_load():
    """Every request misses just after a restart, and none did before."""
    told = warm_up(Zipf(10**6, 1.0), rate=10_000, size=10**6)
    assert told.peak_origin_factor == np.inf
    assert "origin load jumps from 0 to 10k requests/s; the hit ratio reaches 90% of normal" in told.title
    kept = warm_up(Zipf(10**6, 1.0), rate=10_000, size=10**5, lost=0.1)
    assert kept.title.endswith("the hit ratio stays above 90% of normal")
    assert warm_up(Zipf(100, 1.0), rate=10, size=100, lost=0).peak_origin_factor == 1


def test_a_partial_loss_has_a_proportional_effect():
    whole, part = (warm_up(Zipf(10_000, 1.0), 500, 1000, lost) for lost in (1.0, 0.25))
    assert part.hit_ratio(0.0) == pytest.approx(0.75 * whole.steady_hit_ratio)
    assert whole.counts @ whole.hits == pytest.approx(1000, rel=1e-6)
    assert warm_up(Zipf(100, 1.0), 500, 1000).steady_hit_ratio == pytest.approx(1.0)
    assert warm_up(Zipf(10_000, 1.0), 500, 1000, 0.05).time_to(0.9) == 0.0
    assert whole.to_frame()["hit_ratio"].is_monotonic_increasing
    assert whole.plot().get_ylabel() == "origin load (requests/s)"


def test_an_overloaded_origin_against_a_queue_second_by_second():
    law, rate, size, capacity = Zipf(10**6, 0.9), 10_000, 10**5, 5000
    cold = warm_up(law, rate, size, capacity=capacity)
    step = cold.overloaded_for / 5000
    queue, longest, over = 0.0, 0.0, 0.0
    for i in range(10_000):
        more = rate * (1 - cold.hit_ratio((i + 0.5) * step)) - capacity
        queue = max(0.0, queue + more * step)
        longest, over = max(longest, queue / capacity), over + step * (queue > 0)
    assert cold.longest_wait == pytest.approx(longest, rel=1e-3)
    assert cold.overloaded_for == pytest.approx(over, rel=1e-3)
    assert says(cold.title, snapshot("the origin is overloaded for"))
    assert cold.plot().get_title(loc="center") + cold.plot().get_title(loc="left")


def test_how_much_of_a_cache_may_restart_at_once():
    law = Zipf(10**6, 0.9)
    cold = warm_up(law, 10_000, 10**5, capacity=5000)
    assert warm_up(law, 10_000, 10**5, cold.most_lost * 0.999, capacity=5000).overloaded_for == 0
    assert warm_up(law, 10_000, 10**5, cold.most_lost * 1.001, capacity=5000).overloaded_for > 0
    assert warm_up(law, 10_000, 10**5).most_lost == 1
    steady = warm_up(law, 10_000, 10**5, capacity=1000)
    assert (steady.most_lost, steady.overloaded_for, steady.longest_wait) == (0, np.inf, np.inf)
    assert steady.title.endswith("overloaded indefinitely")
