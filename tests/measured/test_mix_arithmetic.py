"""The arithmetic on a mix of requests, and the reader of a log's times, on examples that are worked by hand."""

import numpy as np
import pyarrow as pa
import pytest

from scalemodel.measured.log_latencies import latency_reader
from scalemodel.measured.mix import common_share, main_kinds, mix_weights
from scalemodel.measured.queueing import Queue, Requests


def test_a_kind_that_the_sample_lacks_comes_from_its_lowest_load():
    kind, in_sample = np.array([0, 0, 1, 1]), np.array([True, False, False, False])
    requests = Requests(kind, np.full(4, 1000.0), np.ones(4), np.full(4, True), in_sample, in_sample)
    weights, _ = mix_weights(requests, np.full(4, True), lambda: np.array([1.0, 2, 3, 4]))
    assert weights == pytest.approx([0.5, 0, 0.5, 0])


@pytest.mark.parametrize(("sampled", "is_enough"), [(490, False), (510, True)])
def test_a_kind_gets_more_requests_until_it_has_its_share_of_a_thousand(sampled, is_enough):
    """It is half of the log."""
    kind, count = np.array([0, 1, 0, 1]), np.array([5000.0, sampled, 5000, 10_000 - sampled])
    in_sample = np.arange(4) < 2
    requests = Requests(kind, count, np.ones(4), kind >= 0, in_sample, in_sample)
    weights, _ = mix_weights(requests, kind >= 0, lambda: np.ones(4))
    assert (weights[3] == 0) == is_enough


@pytest.mark.parametrize(("sampled", "logged", "size"), [(990, 5000, 1000), (1010, 5000, 1010), (100, 990, 990)])
def test_a_sample_with_added_requests_counts_as_a_thousand_if_the_log_has_them(sampled, logged, size):
    kind, count = np.arange(2), np.array([sampled, logged - sampled], float)
    requests = Requests(kind, count, np.ones(2), kind >= 0, kind == 0, kind == 0)
    weights, _ = mix_weights(requests, kind >= 0, lambda: np.ones(2))
    assert weights @ count == pytest.approx(size)


def unqueued(usual, added, needed=100):
    """Return the latencies that stand for an added kind. Each row is a load and a latency, and has 100 requests."""
    load, latency = np.array([(0, 0.9), (0, 1.1), *usual, *added], dtype=float).T
    rows = np.arange(len(load))
    kind = (rows >= 2 + len(usual)).astype(int)
    requests = Requests(kind, np.full(len(load), 100.0), latency, rows >= 0, rows < 2, rows < 2)
    return sorted(latency[Queue(requests, load, kind == 0).unqueued(rows[kind == 1], needed)])


def test_a_kind_counts_up_to_the_load_at_which_the_others_waited():
    assert unqueued([(1, 1), (2, 1), (3, 4), (4, 6)], [(1, 5), (2, 9), (3, 8)]) == [5, 9]


@pytest.mark.parametrize("usual", [[(1, 2)], [(1, 2), (2, 3)]])
def test_a_costly_kind_counts_despite_a_short_wait(usual):
    """They took 10 s on average, of which they waited 1 s."""
    assert unqueued(usual, [(1, 6), (1, 8), (1, 11), (1, 15)]) == [6, 8, 11, 15]


def test_a_kind_that_queued_at_loads_that_no_other_met_is_left_out():
    assert unqueued([(1, 1)], [(5, 4), (6, 9)]) == []
    assert unqueued([(1, 1)], [(5, 4), (6, 4.1)]) == [4]


def test_a_kind_that_queued_and_is_never_much_slower_than_the_sample_is_left_out():
    assert unqueued([(1, 1), (2, 9)], [(1, 1.3), (2, 9)]) == []
    assert unqueued([(1, 1), (2, 9)], [(1, 3), (2, 11)]) == [3]


def test_a_kind_whose_latency_rises_with_the_load_is_left_out_although_the_others_did_not_wait():
    assert unqueued([(1, 1), (20, 1)], [(load, load) for load in range(1, 21)], needed=2000) == []


def test_a_kind_whose_latency_falls_with_the_load_had_no_queue():
    assert len(unqueued([(1, 1), (20, 1)], [(load, 30 - load) for load in range(1, 21)], needed=2000)) == 20


@pytest.mark.parametrize("is_settled", [True, False])
def test_a_kind_that_queued_later_is_weighted_only_by_its_settled_requests(is_settled):
    """The sample has 1,000 usual requests and 20 of a kind that is half of the log."""
    kind, count = np.array([0, 1, 0, 1]), np.array([1000.0, 20, 1000, 1980])
    in_sample = np.arange(4) < 2
    settled = in_sample & np.array([True, is_settled, True, True])
    requests = Requests(kind, count, np.array([1.0, 5, 50, 54]), kind >= 0, in_sample, settled)
    weights, is_left_out = mix_weights(requests, kind >= 0, lambda: np.array([0.0, 0, 50, 50]))
    assert weights[1] / weights[0] == pytest.approx(50 if is_settled else 1, rel=0.03)
    assert weights[2:].tolist() == [0, 0]
    assert is_left_out.tolist() == [False, not is_settled] * 2


@pytest.mark.parametrize(("steps", "is_used"), [(3, False), (4, True)])
def test_with_rounded_timestamps_the_steps_around_the_start_of_a_queue_are_not_enough(steps, is_used):
    load, latency = np.array([(0, 0.9), (0, 1.1), (1, 1), (2, 9), *[(1, 3)] * steps, (2, 11)], dtype=float).T
    rows = np.arange(len(load))
    kind = (rows >= 4).astype(int)
    requests = Requests(kind, np.full(len(load), 100.0), latency, rows >= 0, rows < 2, rows < 2, rows.astype(float))
    assert len(Queue(requests, load, kind == 0).unqueued(rows[4:], 100)) == steps * is_used


@pytest.mark.parametrize(("failures", "is_used"), [(4, True), (6, False)])
def test_a_level_latency_counts_only_with_few_failures(failures, is_used):
    kind, count = np.array([0, 0, 1, 1]), np.array([100.0, 100, 100 - failures, failures])
    requests = Requests(kind, count, np.array([0.9, 1.1, 5, 5]), np.arange(4) < 3, kind == 0, kind == 0)
    assert len(Queue(requests, 9.0 * kind, kind == 0).unqueued(np.array([2, 3]), 100)) == 2 * is_used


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
