"""The size of a cache that costs least."""

import numpy as np
import pytest

from scalemodel.cache import cache_cost, che, che_curve, expiring_lru, irm_trace, miss_ratio_curve
from scalemodel.units import GiB
from scalemodel.workload import Uniform, Zipf


def test_the_best_size_minimises_total_cost():
    curve = miss_ratio_curve(irm_trace(Zipf(5000, 0.9), 100_000))
    cost = cache_cost(curve, 50.0, 3.0, 0.5, bytes_per_object=2**20)
    month = 365.25 / 12 * 86400
    sums = [size / 1024 * 3.0 + curve.at(size) * 50 * month / 1e6 * 0.5 for size in curve.sizes.tolist()]
    assert cost.best == curve.sizes[int(np.argmin(sums))]
    assert cost.total.min() == pytest.approx(min(sums))
    assert cost.best in cost.to_frame()["size_objects"].tolist()
    assert cache_cost(curve, 50, 0, 0.5, 1).best == curve.size_for(curve.miss_ratios[-1])
    assert cache_cost(curve, 50, 3.0, 0.5, 1, sizes=[10, 100]).sizes.tolist() == [10, 100]
    assert "per month" in cost.title
    assert cost.plot().get_ylabel() == "cost per month"


def test_a_modelled_curve_has_no_compulsory_misses():
    law = Zipf(20_000, 0.9)
    curve = che_curve(law, object_size=100, sizes=[50_000, 500_000])
    assert curve.miss_ratios == pytest.approx([che(law, size).miss_ratio for size in (500, 5000)])
    assert "28% at 488 KiB" in curve.title
    assert curve.compulsory == 0
    whole = che_curve(law, "klru")
    assert whole.sizes[-1] == law.n
    assert whole.at(law.n) == pytest.approx(0, abs=1e-9)
    trace = irm_trace(law, 200_000)
    first = miss_ratio_curve(trace).compulsory
    assert 0.05 < first < 0.1
    assert f"{100 * first:.2g}% of requests are compulsory" in cache_cost(miss_ratio_curve(trace), 50, 3, 0.5, 1).title


def test_objects_without_a_size_draw_a_warning_and_keep_their_price():
    curve = che_curve(Uniform(10_000))
    with pytest.warns(UserWarning, match="each is priced as 1 byte of memory: pass bytes_per_object"):
        cost = cache_cost(curve, 500, 4.0, 0.4)
    assert cost.least == cache_cost(curve, 500, 4.0, 0.4, bytes_per_object=1.0).least
    assert cost.memory[-1] == pytest.approx(4.0 * cost.sizes[-1] / 2**30)


def test_memory_that_costs_more_than_it_saves_is_not_bought():
    curve = che_curve(Uniform(10_000), object_size=2**20)
    dear, cheap = (cache_cost(curve, 100, price, 1.0) for price in (1000.0, 0.01))
    assert (dear.pays, cheap.pays) == (False, True)
    assert dear.title == "A cache does not pay off: the lowest cost is 262.98 per month, without a cache"
    assert cheap.best == curve.sizes[-1]
    assert cheap.hit_ratio == pytest.approx(1)
    assert dear.plot().get_xlabel() == cheap.plot().get_xlabel() == "cache size"


def test_a_single_result_as_curve_and_bytes_as_objects_are_rejected():
    law = Zipf(400_000_000, 0.99)
    with pytest.raises(
        TypeError, match=r"curve must be the result of miss_ratio_curve\(trace\) or che_curve\(popularity\) \(got"
    ):
        cache_cost(che(law, 10**6), 100, 1.0, 1.0)
    for model in (lambda: che(law, 40 * GiB), lambda: expiring_lru(law, 40 * GiB, 100)):
        with pytest.raises(
            ValueError, match=r"the cache size of 42.9G objects far exceeds the 400M objects that exist"
        ):
            model()
    assert 0.7 < che(law, 40 * GiB, object_size=2048).hit_ratio < 0.9
