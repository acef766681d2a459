"""A plan answers to the samples behind its observation: it follows them, or it warns, and it can draw them."""

import matplotlib.pyplot as plt
import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from made_exports import made_export, outcomes, plan_of
from wording import says

from scalemodel import Plan
from scalemodel.errors import InputError

HOURS = pd.date_range("2026-08-10", "2026-12-27 23:00", freq="h")
DAYS = np.asarray((HOURS - HOURS[-1]) / pd.Timedelta(days=1))
USERS = pd.Series(20_000 * 1.5 ** (DAYS / 365) * (1 + 0.6 * np.cos((HOURS.hour - 19) / 12 * np.pi)), HOURS, name="rps")
CPU = 0.04 + USERS * 13.6e-6  # 47% at the last peak
IS_NIGHT = HOURS.hour.isin([2, 3])
SIZE = {"nodes": 9, "machine": "i4i.2xlarge"}


def cluster(cpu=CPU, rate=USERS, workload=None, targets=None, **others):
    return Plan.of(
        system="cassandra",
        workload=(workload or {"rate": 32_000, "peak": 1}) | {"read_fraction": 0.8},
        cluster=SIZE | {"zones": 3},
        observed={"rate": rate, "cpu": cpu, **SIZE, **others},
        targets=targets or {"utilisation": "70%", "tolerate": "zone"},
    )


def at_peak(plan, target="utilisation"):
    checks = plan.evaluate().checks.to_frame()
    return checks.loc[(checks["target"] == target) & ~checks["situation"].str.contains("down"), "value"].max()


def warnings_of(plan):
    return " ".join(plan.evaluate().file_warnings)


@pytest.mark.weekly
@pytest.mark.parametrize("seeds", [range(10), pytest.param(range(100, 190), marks=pytest.mark.weekly)], ids=len)
def test_few_generated_exports_pass_silently_and_few_clean_ones_warn(seeds):
    results = outcomes(seeds)
    assert results["silent pass"].mean() <= 0.03
    assert results.loc[results["kind"] == "clean", "warns"].mean() <= 0.1


def test_a_deploy_counts_although_most_of_the_export_is_older():
    plan = cluster(1.25 * CPU * np.where(DAYS > -14, 1, 0.75))
    assert at_peak(plan) == pytest.approx(0.59, abs=0.01)
    assert not plan.evaluate().holds


def test_the_last_three_days_count():
    assert at_peak(cluster(CPU * np.where(DAYS > -3, 0.87, 0.6) / 0.475)) == pytest.approx(0.87, abs=0.01)


def test_a_short_daily_peak_keeps_its_p99():
    times = pd.date_range("2026-03-02", periods=7 * 24 * 12, freq="5min")
    is_peak = (times.hour == 12) & (times.minute < 30)
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 12_000, "peak": 1},
        cluster={"nodes": 1, "capacity": 30_000},
        observed={
            "rate": pd.Series(np.where(is_peak, 12_000, 9000), times),
            "read_p99": pd.Series(np.where(is_peak, 0.06, 0.004), times),
            "nodes": 1,
        },
        targets={"read_p99": "20 ms"},
    )
    assert at_peak(plan, "read_p99") == pytest.approx(0.06, rel=0.01)
    assert not plan.evaluate().holds


def test_a_clean_export_draws_no_warning():
    assert warnings_of(cluster()) == ""


@pytest.mark.weekly
def test_a_nightly_import_only_warns_and_does_so_in_every_answer():
    imports = np.where(IS_NIGHT, 80_000, 0)
    plan = cluster(CPU + imports * 2.2e-6, USERS + imports, {"history": USERS + imports})
    evaluation = plan.evaluate()
    assert evaluation.holds
    (warning,) = evaluation.file_warnings
    assert "from 18:00 to 21:00 on 7 of the last 7 days. It reached 47%" in warning
    answers = [evaluation, plan.forecast(), plan.headroom(), plan.compare(nodes=[9])]
    assert all(warning in " ".join(str(answer).split()) for answer in answers)


def test_a_backup_is_named_with_its_hours_and_leaves_the_verdict():
    plan = cluster(CPU.mask(IS_NIGHT, 0.9))
    assert "from 02:00 to 04:00 on 7 of the last 7 days. It reached 90%, against 47%" in warnings_of(plan)
    assert says(warnings_of(plan), snapshot("exceeds the limit of {}"), "70%")
    assert plan.evaluate().holds
    assert at_peak(plan) == pytest.approx(at_peak(cluster()))


def test_hours_are_those_of_the_time_zone_of_the_series():
    rate, cpu = (series.tz_localize("Asia/Tokyo") for series in (USERS, CPU.mask(HOURS.hour.isin([23, 0]), 0.9)))
    assert "from 23:00 to 01:00 JST" in warnings_of(cluster(cpu, rate))


def test_a_single_night_draws_no_warning():
    assert warnings_of(cluster(CPU.mask(IS_NIGHT & (HOURS.day == 24), 0.9))) == ""


def test_another_design_is_warned_of_samples_that_only_it_cannot_take():
    plan = cluster(CPU.mask(IS_NIGHT, 0.5), targets={"utilisation": "73%"})
    assert warnings_of(plan) == ""
    smaller = plan.replace(nodes=6)
    assert smaller.evaluate().holds
    assert says(
        warnings_of(smaller),
        snapshot("In the planned design, that is a utilisation of {}. That exceeds the limit of {}."),
        "75%",
        "73%",
    )


def test_an_incident_of_the_last_day_is_warned_of_and_does_not_give_the_reading():
    plan = cluster(CPU * np.where((DAYS > -0.9) & (DAYS < -0.1), 1.6, 1))
    assert at_peak(plan) == pytest.approx(at_peak(cluster()), rel=0.01)
    assert "higher in the last 24 hours" in warnings_of(plan)


@pytest.mark.parametrize("last_rate", [1, 0.6])
def test_a_dearer_last_day_stops_a_pass_until_a_reading_is_stated(last_rate):
    """Without a zone, a reading of 47% gives 71%, and 30% more gives 92%."""
    rate = USERS * np.where(DAYS > -1, last_rate, 1)
    cpu = (0.04 + rate * 13.6e-6) * np.where(DAYS > -1, 1.3, 1)
    plan = cluster(cpu, rate, targets={"utilisation": "80%", "tolerate": "zone"})
    assert plan.evaluate().holds
    assert "30% higher in the last 24 hours" in warnings_of(plan)
    assert list(plan.evaluate().to_dict()["keys_to_state"]) == ["observed.cpu"]
    assert plan.replace(**{"observed.cpu": 0.5}).evaluate().confirmed


@pytest.mark.parametrize(
    ("key", "unit", "text"), [("read_p99", 0.01, "9 ms"), ("iops", 1000, "900"), ("network", 1e8, "90 MB/s")]
)
def test_other_measurements_are_checked_too(key, unit, text):
    assert f"It reached {text}" in warnings_of(cluster(**{key: unit * CPU.mask(IS_NIGHT, 0.9)}))


@pytest.mark.parametrize("name", ["web", "db"])
def test_components_of_a_system_are_checked(name):
    observed = {"rate": USERS, "cpu": CPU.mask(IS_NIGHT, 0.6)}
    plan = Plan.of(
        requests={"page": {"rate": 32_000, "service": "web", "calls": ["db"]}},
        workload={"peak": 1},
        services={"web": {"nodes": 9, "latency": "1 ms", "capacity": 9000}},
        stores={"db": {"system": "cassandra", **SIZE}},
        targets={"utilisation": "80%"},
    )
    size = SIZE if name == "db" else {"nodes": 9}
    tables = {key: plan.value(key) for key in ("requests", "workload", "services", "stores", "targets")}
    component = tables["stores" if name == "db" else "services"][name]
    component.pop("capacity", None)
    component["observed"] = observed | size
    smaller = Plan.of(**tables).replace(**{f"{name}.nodes": 6})
    assert f"the CPU of {name} was higher" in warnings_of(smaller)
    assert says(warnings_of(smaller), snapshot("a utilisation of {}. That exceeds the limit of {}."), "90%", "80%")
    assert f"CPU of {name}" in smaller.evaluate().plot_samples(f"{name}.cpu").get_title()
    plt.close("all")


def test_a_resize_during_the_week_gives_a_reading_of_one_size():
    nodes = pd.Series(np.where(DAYS > -2, 9, 6), HOURS)
    plan = cluster(CPU * 9 / nodes, nodes=nodes)
    assert at_peak(plan) == pytest.approx(at_peak(cluster()), rel=0.01)
    assert warnings_of(plan) == ""


@pytest.mark.parametrize(
    "index",
    [HOURS.astype(str), HOURS.strftime("%Y-%m-%dT%H:%M:%SZ"), HOURS.to_period(), HOURS.as_unit("ms").asi8],
    ids=["text", "ISO", "periods", "Unix"],
)
def test_times_count_in_any_form(index):
    cpu = CPU * np.where(DAYS > -14, 1, 0.75)
    assert cluster(cpu.set_axis(index), USERS.set_axis(index)) == cluster(cpu)


@pytest.mark.parametrize("rows", [slice(-1, None), slice(-3, None), slice(None, None, 24), slice(None, None, -168)])
def test_few_samples_give_a_reading_and_a_chart(rows):
    evaluation = cluster(USERS[rows] / 64_000, USERS[rows]).evaluate()
    assert evaluation.model.under(32_000).cpu.utilisation.median == pytest.approx(0.5, rel=0.001)
    assert "agrees" in evaluation.plot_samples().get_title()
    plt.close("all")


@pytest.mark.parametrize("disk", [0.93, 93, CPU, 100 * CPU], ids=["share", "percent", "Series", "x100"])
def test_a_disk_that_can_only_be_a_share_is_refused(disk):
    with pytest.raises(InputError, match=r"observed\.disk .* looks like a share"):
        cluster(disk=disk)


def test_a_disk_in_text_needs_its_unit_as_in_a_file():
    with pytest.raises(InputError, match=r"observed\.disk is 0\.93 without a unit"):
        cluster(disk="0.93")


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("minutes", [60, 1])
def test_the_chart_has_the_samples_the_reading_and_the_excess(minutes):
    evaluation = plan_of(made_export("backup", 3, minutes, days=7)).evaluate()
    ax = evaluation.plot_samples()
    lines = {line.get_label(): line.get_ydata() for line in ax.lines}
    reading = evaluation.to_dict()["calibration"][0]["observed"]
    assert np.nanmedian(lines["reading"]) == pytest.approx(reading, rel=0.07)
    assert np.nanmin(lines["above the plan"]) > reading
    assert np.nanmax(lines["above the plan"]) == np.nanmax(lines["measured"])
    assert [text.get_text() for text in ax.texts][-1] == "limit 70%"
    assert "read p99" in evaluation.plot_samples("observed.read_p99").get_title()
    plt.close("all")


def test_the_chart_names_what_it_lacks():
    with pytest.raises(InputError, match="as Series with times"):
        cluster(0.5, 32_000).evaluate().plot_samples()
    with pytest.raises(InputError, match="cpu"):
        cluster().evaluate().plot_samples("iops")
