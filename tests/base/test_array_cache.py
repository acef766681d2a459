"""The cache that is limited in bytes."""

import weakref
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import numpy as np

from scalemodel._base.array_cache import ArrayHolder, CacheMemory


@dataclass(frozen=True, eq=False)
class Loads(ArrayHolder):
    values: np.ndarray


def zeros(size):
    return np.zeros(size, np.uint8)


def test_functions_share_one_limit_and_lose_the_least_recently_used_result():
    memory = CacheMemory(max_bytes=1_000)
    first = memory.cache(maxsize=100)(zeros)
    second = memory.cache(maxsize=100)(zeros)
    reused = weakref.ref(first(400))
    unused = weakref.ref(second(401))
    assert first(400) is reused()
    second(402)
    assert unused() is None
    assert first(400) is reused()
    assert memory.used_bytes == 802


def test_small_results_are_limited_in_number():
    memory = CacheMemory(max_bytes=1_000)
    cached = memory.cache(maxsize=2)(zeros)
    for size in (1, 2, 1, 4):
        cached(size=size)
    assert memory.used_bytes == 1 + 4


def test_a_result_above_the_limit_is_returned_and_not_stored():
    memory = CacheMemory(max_bytes=1_000)
    assert len(memory.cache(maxsize=2)(zeros)(1_001)) == 1_001
    assert memory.used_bytes == 0


def test_arguments_count_and_shared_arrays_count_once():
    memory = CacheMemory(max_bytes=1_000)
    head = memory.cache(maxsize=1)(lambda loads: (loads.values[:1], loads))
    head(Loads(zeros(600)))
    assert memory.used_bytes == 600
    head(Loads(zeros(30)))
    assert memory.used_bytes == 30


def test_threads_keep_the_count_right():
    memory = CacheMemory(max_bytes=200)
    cached = memory.cache(maxsize=5)(zeros)
    sizes = [7 * call % 60 for call in range(2_000)]
    with ThreadPoolExecutor(4) as threads:
        assert [len(array) for array in threads.map(cached, sizes)] == sizes
    cached(200)
    cached(199)
    assert memory.used_bytes == 199
