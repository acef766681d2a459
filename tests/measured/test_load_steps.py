"""Each step of a load test has its own requests."""

import pytest

from scalemodel.measured.file_sets import read_files
from scalemodel.measured.load import MeasuredLoad
from scalemodel.measured.load_steps import load_steps


def sysbench(rate, mean, p99):
    return (
        f"SQL statistics:\n    transactions: {60 * rate} ({rate:.2f} per sec.)\nLatency (ms):\n"
        f"  min: 1.00\n  avg: {mean:.2f}\n  max: 20.00\n  99th percentile: {p99:.2f}\n"
        "    execution time (avg/stddev): 1/0\n"
    )


@pytest.mark.parametrize("with_pauses", [False, True])
def test_a_step_does_not_take_the_latencies_of_a_higher_concurrency(tmp_path, with_pauses):
    paths = [tmp_path / f"run{i}.txt" for i in range(3)]
    for path, run in zip(paths, [(4000, 2.0, 2.3), (7220, 2.2, 2.57), (7902, 4.2, 6.71)], strict=True):
        path.write_text(sysbench(*run), encoding="utf-8")
    step = load_steps(MeasuredLoad(read_files(paths)), "", with_pauses=with_pauses)[1]
    assert step.throughput == pytest.approx(7220)
    assert step.requests.requests == 60 * 7220
