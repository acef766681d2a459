"""A fitted plan has the p99 of each step of its test, or `fit` prints both. Pauses never raise the capacity."""

import re

import numpy as np
import pytest

from scalemodel.measured import Measurement
from scalemodel.plan import fit_plan

RATES = (50, 100, 200, 400)
STEP_SECONDS = 120


def ramp(seed, first_paused_step, pause=0.8):
    random = np.random.default_rng(seed)
    steps = np.repeat(range(len(RATES)), np.multiply(RATES, STEP_SECONDS))
    times = np.sort(STEP_SECONDS * (steps + random.random(len(steps))))
    waits = (pause - (times + 7 + seed) % 20).clip(min=0) * (steps >= first_paused_step)
    latencies = random.lognormal(np.log(0.002), 0.5, len(times)) + waits
    return fit_plan(Measurement(latencies, times)), [np.quantile(latencies[steps == step], 0.99) for step in range(4)]


def capacity(fitted):
    return fitted.planned_capacity.estimate.value


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(
    ("seed", "first_paused_step", "pause"), [(0, 2, 0.8), (1, 3, 0.4), (2, 0, 0.8), (3, 1, 2), (4, 4, 0)]
)
def test_each_step_has_its_p99_in_the_plan_or_in_a_comment(seed, first_paused_step, pause):
    fitted, p99s = ramp(seed, first_paused_step, pause)
    commented_rates = [int(rate) for rate in re.findall(r"at (\d+)/s, the read p99 was", fitted.to_toml())]
    model = fitted.plan.evaluate().model
    for rate, p99 in zip(RATES, p99s, strict=True):
        reads = model.under(rate).reads
        is_close = reads is not None and 0.5 <= reads.quantile(0.99) / p99 <= 2
        assert is_close != (pytest.approx(rate, rel=0.15) in commented_rates), fitted.to_toml()
    assert 0.95 * (1 - pause / 20) * RATES[-1] <= capacity(fitted) <= 1.02 * capacity(ramp(seed, len(RATES))[0])


def test_pauses_that_begin_under_load_limit_the_capacity_to_that_load():
    assert capacity(ramp(0, 2)[0]) == pytest.approx(400, rel=0.1)
