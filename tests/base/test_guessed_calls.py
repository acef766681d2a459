"""A call that a new user would guess works, or its refusal names the call that does."""

import numpy as np
import pytest
from scipy import stats

from scalemodel import cache, latency


def test_percentiles_can_be_written_as_in_a_plan():
    law = latency.from_percentiles({"p50": "800 µs", "P99": "20ms", "p999": "0.5 s", "p99.99": 1})
    assert law.quantile([0.5, 0.99, 0.999, 0.9999]) == pytest.approx([0.0008, 0.02, 0.5, 1])


@pytest.mark.parametrize(
    ("call", "advice"),
    [
        (lambda: cache.che(cache.Zipf(100, 1), np.array([5, 10])), "che_curve"),
        (lambda: cache.simulate([1, 2], "lru", [5, 10]), "cache.sweep"),
        (lambda: cache.simulate([1, 2], "lru", "1 MB"), 'by="bytes"'),
        (lambda: latency.kth_of(1, [stats.expon] * 2), "frozen"),
        (lambda: latency.from_percentiles({"p50": 0.001, "p100": 1}), "p99"),
        (lambda: latency.from_percentiles({"p50": "1 ms", "p99": "1,500 ms"}), "1.5 ms"),
    ],
)
def test_a_refusal_names_the_call_that_works(call, advice):
    with pytest.raises(TypeError, match=advice):
        call()
