"""The fast kernels for objects of size 1 agree with the general ones, request by request."""

import numpy as np
import pytest

from scalemodel.cache import Trace, simulate


def key_sequences():
    generator = np.random.default_rng(0)
    for objects, requests in [(1, 1), (5, 127), (30, 129), (300, 5000), (3000, 20_000)]:
        yield generator.integers(objects, size=requests)
        yield generator.zipf(1.2, requests) % objects
        yield np.arange(requests) % objects
        yield np.repeat(generator.integers(objects, size=requests), 3)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("policy", "options"),
    [
        ("fifo", {}),
        ("lru", {}),
        ("sieve", {}),
        ("s3fifo", {"small": 0.25, "ghost": 1}),
        ("s3fifo", {"small": 0.5, "ghost": 0, "threshold": 1}),
        ("s3fifo", {"small": 0.75, "ghost": 3, "threshold": 3}),
    ],
)
def test_counting_objects_equals_counting_bytes_of_size_one(policy, options):
    for keys in key_sequences():
        trace = Trace(keys, sizes=np.ones(len(keys), int))
        capacities = {1, 2, 4, 17, 200, trace.objects // 2, trace.objects - 1, trace.objects, 2**40}
        for capacity in (size for size in capacities if size >= (4 if policy == "s3fifo" else 1)):
            fast, general = (simulate(trace, policy, capacity, by, **options) for by in ("objects", "bytes"))
            np.testing.assert_array_equal(fast.hit, general.hit)
            assert (fast.evictions, fast.resident) == (general.evictions, general.resident)
