"""The plan that `fit` prints for a load test of several nodes reproduces that test."""

import tomllib

import pytest
from click.testing import CliRunner

from scalemodel import Plan
from scalemodel.cli import main

STEPS = [(8, 8000, 0.9, 2.0), (32, 24_000, 1.1, 4.0), (128, 36_000, 2.9, 12.0), (256, 36_500, 5.9, 25.0)]
"""Threads, requests per second, and the median and the p99 in ms."""


def stress_report(operation):
    lines = []
    for threads, rate, median, p99 in STEPS:
        figures = {
            "Op rate": f"{rate:,} op/s",
            "Latency mean": f"{1000 * threads / rate:.1f} ms",
            "Latency median": f"{median} ms",
            "Latency 95th percentile": f"{0.7 * p99:.1f} ms",
            "Latency 99th percentile": f"{p99} ms",
            "Latency 99.9th percentile": f"{3 * p99} ms",
            "Total partitions": f"{60 * rate:,}",
            "Total errors": "0",
        }
        lines += [f"Running with {threads} threadCount", "Results:"]
        lines += [f"{name:26}: {value} [{operation}: {value}]" for name, value in figures.items()]
        lines += ["Total operation time      : 00:01:00", ""]
    return "\n".join(lines)


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(
    ("side", "nodes", "operations"), [("write", 3, 1), ("read", 2, 1), ("write", 3, 3), ("read", 6, 2), ("write", 2, 2)]
)
def test_the_plan_has_the_utilisation_and_the_p99_of_a_step(tmp_path, side, nodes, operations):
    path = tmp_path / "stress.txt"
    path.write_text(stress_report(side.upper()), encoding="utf-8")
    result = CliRunner().invoke(main, ["fit", str(path), f"--nodes={nodes}", f"--operations={operations}"])
    state = Plan.of(**tomllib.loads(result.stdout)).evaluate().model.under(24_000)
    assert state.utilisation.median == pytest.approx(24_000 / 36_500, rel=0.03)
    # The contention is fitted to a single replica, which errs on the slow side for a quorum.
    assert 0.95 < getattr(state, f"{side}s").quantile(0.99) / 0.004 < (1.1 if operations == 1 else 1.2)
