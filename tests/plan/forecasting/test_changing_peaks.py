"""A plan follows a busy day that starts, stops or grows. A launch counts once, and a load test not at all."""

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner

from scalemodel import Plan
from scalemodel.cli import main

TIMES = pd.date_range("2025-01-01", "2026-06-30 23:00", freq="h")
USUAL = pd.Series(20_000 + 10_000 * np.cos((TIMES.hour - 14) / 12 * np.pi), TIMES, name="rps")
IS_SATURDAY = TIMES.day_of_week == 5
LOAD_TEST = USUAL.mask(TIMES == "2026-05-12 14:00", 90_000)


def cluster(history):
    """Return a plan whose limit is 42,000 requests/s. The usual peak is 30,000."""
    return Plan.of(
        system="cassandra",
        workload={"history": history},
        cluster={"nodes": 24, "zones": 3},
        observed={"nodes": 24, "rate": 30_000, "cpu": 0.5},
        targets={"utilisation": 0.7, "lead_time": "1 month"},
    )


@pytest.mark.parametrize(
    "history",
    [
        LOAD_TEST,
        USUAL.mask(TIMES == "2025-08-12 14:00", 90_000),
        USUAL.where(TIMES >= "2026-04-26", USUAL / 1.6),
        USUAL.where(TIMES >= "2026-04-04", USUAL * 1.6),
        USUAL.mask(IS_SATURDAY & (TIMES < "2026-02-01"), 2 * USUAL),
        USUAL.where(IS_SATURDAY, USUAL / 2),
    ],
    ids=["load test", "old load test", "late launch", "early drop", "ended busy day", "steady busy day"],
)
def test_a_cluster_that_fits_needs_no_order(history):
    forecast = cluster(history).forecast(12)
    assert forecast._analysis.evaluation.holds
    assert forecast.steps.empty


def test_each_short_answer_names_the_spike_that_it_leaves_out():
    plan = cluster(LOAD_TEST)
    for answer in (plan.evaluate(), plan.forecast()):
        text = " ".join(str(answer).split())
        assert text.count("2026-05-12 (4.5 times the mean)") == 1
        assert "[events]" in text


def test_new_saturdays_are_todays_peak():
    plan = cluster(USUAL.mask(IS_SATURDAY & (TIMES >= "2026-01-01"), 2 * USUAL))
    assert plan.workload.load.peak() == pytest.approx(60_000, rel=0.02)
    assert not plan.evaluate().holds


def test_saturdays_that_double_yearly_keep_growing():
    years = np.asarray((TIMES - TIMES[-1]).days) / 365
    forecast = cluster(USUAL / 2.5 * np.where(IS_SATURDAY, 3 * 2**years, 1)).forecast(12)
    assert np.median(forecast.paths[:, -1]) == pytest.approx(72_000, rel=0.12)


def test_a_disk_must_hold_a_brief_spike():
    sizes = (1e7 * LOAD_TEST).rename("bytes")
    trend = cluster(USUAL).replace(data_history=sizes)._timeline.data
    assert (trend.levels.brief_spike, len(trend.levels.spikes)) == (None, 1)


def test_fit_offers_the_spike_as_an_event(tmp_path):
    LOAD_TEST.rename_axis("time").to_csv(tmp_path / "load.csv")
    text = CliRunner().invoke(main, ["fit", str(tmp_path / "load.csv")]).output
    assert "brief spike of 2026-05-12" in text
    assert '"Like 2026-05-12" = { times = 4.5' in text


@pytest.mark.parametrize(
    ("weekday_growth", "saturday_growth", "peak"), [(1.6, 1, 0.9 * 1.6 * 30_000), (1, 0.6, 0.9 * 30_000)]
)
def test_a_fading_busy_day_does_not_hide_the_other_days(weekday_growth, saturday_growth, peak):
    years = np.asarray((TIMES - TIMES[-1]).days) / 365
    history = USUAL * np.where(IS_SATURDAY, saturday_growth**years, 0.9 * weekday_growth**years)
    assert 0.95 * peak < np.median(cluster(history).forecast(12).paths[:, -1]) < 1.25 * peak
