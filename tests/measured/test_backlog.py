"""Requests that wait in a backlog were not served during vegeta's attack."""

import json

import numpy as np
import pytest

from scalemodel.measured.file_sets import read_files
from scalemodel.plan import fit_plan


def figures(rate, latencies):
    """Return the seconds of the attack, those of the wait after it, and the latencies by vegeta's names."""
    starts = np.arange(len(latencies)) / rate
    percentiles = {f"{percent}th": np.percentile(latencies, percent) for percent in (50, 90, 95, 99)}
    summary = {"min": latencies.min(), "mean": latencies.mean(), **percentiles, "max": latencies.max()}
    return starts[-1], (starts + latencies).max() - starts[-1], summary


def as_text(rate, latencies, success=1.0):
    attack, wait, summary = figures(rate, latencies)
    return (
        f"Requests      [total, rate]  {len(latencies)}, {rate:.2f}\n"
        f"Duration      [total, attack, wait]  {attack + wait:.3f}s, {attack:.3f}s, {wait:.3f}s\n"
        f"Latencies     [min, mean, 50, 90, 95, 99, max]  {', '.join(f'{time:.3f}s' for time in summary.values())}\n"
        f"Success       [ratio]  {success:.2%}\nStatus Codes  [code:count]  200:{success * len(latencies):.0f}\n"
    )


def as_json(rate, latencies, success=1.0):
    attack, wait, summary = figures(rate, latencies)
    report = {"latencies": {name: round(1e9 * time) for name, time in summary.items()}}
    report |= {"duration": round(1e9 * attack), "wait": round(1e9 * wait)}
    return json.dumps(report | {"requests": len(latencies), "rate": rate, "success": success}) + "\n"


@pytest.fixture(params=[as_text, as_json])
def fit(request, tmp_path):
    def of_attacks(*attacks):
        paths = [tmp_path / f"attack{i}.txt" for i in range(len(attacks))]
        for path, attack in zip(paths, attacks, strict=True):
            path.write_text(request.param(*attack), encoding="utf-8")
        return fit_plan(read_files(paths))

    return of_attacks


def one_worker(rate, seconds=10):
    """Return the latencies of a server for 50 requests/s."""
    return 0.02 + np.arange(rate * seconds) * max(0.02 - 1 / rate, 0)


def test_sending_faster_does_not_raise_the_capacity(fit):
    slower, faster = (fit((rate, one_worker(rate))) for rate in (75, 150))
    assert [slower.capacity.estimate.value, faster.capacity.estimate.value] == pytest.approx([50, 50], rel=0.01)
    assert faster.planned_capacity.estimate == pytest.approx(slower.planned_capacity.estimate, rel=0.01)


def test_steps_into_an_overload_show_the_limit(fit):
    fitted = fit(*((rate, one_worker(rate)) for rate in (20, 40, 75, 150)))
    assert fitted.planned_capacity.estimate.value == pytest.approx(50, rel=0.01)


def test_a_few_failures_do_not_hide_the_backlog(fit):
    assert fit((150, one_worker(150), 0.95)).load.rate.value == pytest.approx(50, rel=0.01)


def test_a_wait_for_timeouts_is_no_backlog(fit):
    fitted = fit((100, np.minimum(one_worker(100, 60), 30), 0.5))
    assert fitted.capacity.estimate.value == pytest.approx(50, rel=0.01)


SPREAD = np.random.default_rng(0).lognormal(0, 0.5, 1500)
HEALTHY = {
    "ten times the median": SPREAD[:500],
    "short": 0.3 * SPREAD[:250],
    "slow and long": 2 * SPREAD,
    "evenly slow": np.full(500, 4.0),
    "one fast answer": np.append(0.002, np.full(499, 2.0)),
    "one straggler": np.append(np.full(499, 0.02), 20),
}


@pytest.mark.parametrize("name", HEALTHY)
def test_a_server_without_a_queue_keeps_its_rate(fit, name):
    assert fit((50, HEALTHY[name])).load.rate.value == pytest.approx(50, rel=0.01)


def test_a_slow_server_keeps_its_rate_in_a_report_without_a_minimum(tmp_path):
    report = json.loads(as_json(40, np.full(400, 2.0)))
    del report["latencies"]["min"]
    path = tmp_path / "attack.json"
    path.write_text(json.dumps(report) + "\n", encoding="utf-8")
    assert fit_plan(read_files([path])).load.rate.value == pytest.approx(40, rel=0.01)
