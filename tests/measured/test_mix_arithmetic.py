"""The arithmetic on a mix of requests, and the reader of a log's times, on examples that are worked by hand."""

import numpy as np
import pyarrow as pa
import pytest

from scalemodel.measured.log_latencies import latency_reader
from scalemodel.measured.mix import common_share, main_kinds, mix_weights


def test_a_kind_that_the_sample_lacks_comes_from_its_lowest_load():
    kind, in_sample = np.array([0, 0, 1, 1]), np.array([True, False, False, False])
    weights = mix_weights(kind, np.full(4, 1000.0), in_sample, np.array([1.0, 2, 3, 4]))
    assert weights == pytest.approx([0.5, 0, 0.5, 0])


def test_the_main_kind_has_the_most_time_and_not_the_most_requests():
    is_main = main_kinds(np.arange(3), np.array([900.0, 50, 50]), np.array([1.0, 4, 2]), windows=4)
    assert is_main.tolist() == [False, True, False]


def test_a_part_without_the_costly_kind_shares_only_the_work_of_the_other():
    assert common_share(np.array([10.0, 0]), np.array([90.0, 10]), seconds=np.array([1.0, 3])) == pytest.approx(0.25)


def test_the_longest_of_several_times_is_that_of_the_request():
    lines = ['"-" "curl/8" 1.026 1.000, 0.026', '"-" "curl/8" 0.004 -']
    assert latency_reader(lines, None)(pa.array(lines)) == pytest.approx([1.026, 0.004])
