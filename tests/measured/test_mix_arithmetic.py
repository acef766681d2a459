"""The arithmetic on a mix of requests, and the reader of a log's times, on examples that are worked by hand."""

import numpy as np
import pyarrow as pa
import pytest

from scalemodel.measured.log_latencies import latency_reader
from scalemodel.measured.mix import common_share, main_kinds, mix_weights
from scalemodel.measured.queueing import Queue, Requests


def test_a_kind_that_the_sample_lacks_comes_from_its_lowest_load():
    kind, in_sample = np.array([0, 0, 1, 1]), np.array([True, False, False, False])
    requests = Requests(kind, np.full(4, 1000.0), np.ones(4), np.full(4, True), in_sample)
    weights = mix_weights(requests, np.full(4, True), lambda: np.array([1.0, 2, 3, 4]))
    assert weights == pytest.approx([0.5, 0, 0.5, 0])


def unqueued(usual, added, needed=100):
    """Return the latencies that stand for an added kind. Each row is a load and a latency, and has 100 requests."""
    load, latency = np.array([(0, 0.9), (0, 1.1), *usual, *added], dtype=float).T
    rows = np.arange(len(load))
    kind = (rows >= 2 + len(usual)).astype(int)
    requests = Requests(kind, np.full(len(load), 100.0), latency, rows >= 0, rows < 2)
    return sorted(latency[Queue(requests, load).unqueued(rows[kind == 1], needed)])


def test_a_kind_counts_up_to_the_load_at_which_the_others_waited():
    assert unqueued([(1, 1), (2, 1), (3, 4), (4, 6)], [(1, 5), (2, 9), (3, 8)]) == [5, 9]


def test_a_kind_that_always_waited_loses_its_slowest_requests():
    """They took 10 s on average, of which they waited 3 s."""
    assert unqueued([(1, 4)], [(1, 6), (1, 8), (1, 11), (1, 15)]) == [6, 8]


def test_a_kind_that_is_only_slower_by_its_wait_is_left_out():
    assert unqueued([(1, 1.5)], [(1, 1.4), (1, 1.5), (1, 1.6)]) == []


def test_a_kind_that_waited_longer_than_it_worked_is_left_out():
    assert unqueued([(1, 8)], [(1, 9), (1, 10), (1, 11)]) == []


def test_the_main_kind_has_the_most_time_and_not_the_most_requests():
    is_main = main_kinds(np.arange(3), np.array([900.0, 50, 50]), np.array([1.0, 4, 2]), windows=4)
    assert is_main.tolist() == [False, True, False]


def test_a_part_without_the_costly_kind_shares_only_the_work_of_the_other():
    assert common_share(np.array([10.0, 0]), np.array([90.0, 10]), seconds=np.array([1.0, 3])) == pytest.approx(0.25)


def test_the_longest_of_several_times_is_that_of_the_request():
    lines = ['"-" "curl/8" 1.026 1.000, 0.026', '"-" "curl/8" 0.004 -']
    assert latency_reader(lines, None)(pa.array(lines)) == pytest.approx([1.026, 0.004])
