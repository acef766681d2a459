"""A history gives today's load at any length, and its weeks count in the mean and in the retained data."""

import json
import tomllib

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner

import scalemodel
from scalemodel import Plan, read_plan
from scalemodel.cli import main
from scalemodel.errors import InputError

CLUSTER = {"cluster": {"nodes": 3, "capacity": 600}, "placement": {"replicas": 1, "scheme": "jump"}}
DAYS = pd.date_range("2026-03-02", periods=91)
IS_WEEKEND = DAYS.day_of_week > 4
HOURS = pd.date_range("2026-08-03", periods=14 * 168, freq="h")
QUIET_WEEKENDS = pd.Series(np.where(HOURS.day_of_week < 5, 30_000, 6_000), HOURS, name="messages/s")


def steady(count, step="D", name="rps"):
    """Return a load of 1,000 requests/s that varies by 2%."""
    times = pd.date_range("2026-03-02", periods=count, freq=step)
    return pd.Series(np.resize([980, 1020], count), times, name=name)


def plan_of(history, **workload):
    return Plan.of(workload={"history": history, **workload}, targets={"utilisation": 0.7}, **CLUSTER)


@pytest.fixture
def fitted(tmp_path):
    def of_text(text, *options):
        (tmp_path / "export").write_text(text, encoding="utf-8", newline="")
        run = CliRunner().invoke(main, ["fit", str(tmp_path / "export"), *options])
        if run.exit_code:
            raise InputError(" ".join(run.stderr.split()))
        return tomllib.loads(run.stdout)

    return of_text


@pytest.mark.parametrize(
    ("history", "is_confirmed"),
    [
        (steady(28), False),
        (steady(92), False),
        (steady(6, "W", "mean rps"), False),
        (steady(14, "W", "rate(hits[1w])"), False),
        (steady(6, "W", "peak rps"), True),
        (steady(600, "min"), True),
        ({"file": steady(28), "burst": 1.1}, True),
    ],
    ids=["month", "quarter", "weekly means", "weekly rates", "weekly peaks", "minutes", "burst"],
)
def test_means_of_days_or_weeks_do_not_confirm_a_peak(history, is_confirmed):
    evaluation = plan_of(history, objects=10**6, alpha=0).evaluate()
    assert evaluation.holds
    assert bool(evaluation) == is_confirmed


@pytest.mark.parametrize("step", ["D", "MS"])
@pytest.mark.parametrize(("rate", "is_clear"), [(900, False), (100, True)])
def test_totals_of_days_or_months_give_an_all_clear_only_with_room_for_a_peak(step, rate, is_clear):
    """The limit is 1,260 requests/s."""
    days = pd.date_range("2024-01-01", "2025-12-31")
    totals = pd.Series(86_400 * rate * np.resize([0.98, 1.02], len(days)), days, name="requests").resample(step).sum()
    plan = plan_of(totals.round(), objects=10**6, alpha=0)
    answer = plan.forecast().to_dict()
    assert not answer["steps"]
    assert answer["confirmed"] is is_clear
    assert answer["decision"].startswith("No order is needed") == is_clear
    assert ("workload.history.burst" in answer["decision"]) != is_clear
    assert scalemodel.forecast([plan]).decision.startswith("No order is needed") == is_clear


def test_daily_totals_give_no_all_clear_if_a_peak_fits_only_today():
    """Twice today's 500 requests/s fit the limit of 1,260, but not after a year at 60% growth."""
    days = pd.date_range("2024-01-01", "2025-12-31")
    rates = 500 * 1.6 ** np.linspace(-2, 0, len(days)) * np.resize([0.98, 1.02], len(days))
    answer = plan_of(pd.Series(rates, days, name="rps"), objects=10**6, alpha=0).forecast().to_dict()
    assert answer["confirmed"]
    assert not answer["steps"]
    assert "workload.history.burst" in answer["decision"]


@pytest.mark.parametrize(("rate", "months"), [(500, 3), (500, 12), (300, 12), (300, 24)])
def test_an_all_clear_without_a_peak_covers_the_months_of_the_forecast(rate, months):
    """The plan could also shrink, which must not hide that its own size may run out."""
    workload = {"rate": rate, "growth": 0.6, "objects": 10**6, "alpha": 0}
    plan = Plan.of(workload=workload, targets={"utilisation": 0.7}, **CLUSTER)
    needs_order = bool(plan.replace(peak=2).forecast(months=months).to_dict()["steps"])
    assert needs_order == (2 * rate * 1.6 ** (months / 12) > 1260)
    assert plan.forecast(months=months).decision.startswith("An order may be" if needs_order else "No order is")


def growing_plan(rate, **workload):
    workload |= {"rate": rate, "growth": 0.6, "as_of": "2026-12-01", "objects": 10**6, "alpha": 0}
    return Plan.of(workload=workload, targets={"utilisation": 0.7}, **CLUSTER)


def test_a_headline_states_the_doubt_about_the_peak_once():
    assert growing_plan(700).forecast().decision.count("peak") == 1


def test_the_order_of_another_plan_does_not_hide_that_one_may_be_needed():
    plans = [growing_plan(500), growing_plan(1_200, peak=1)]
    assert "An order may be needed (state workload.peak)" in " ".join(str(scalemodel.forecast(plans)).split())


def test_a_peak_beside_a_history_is_pointed_to_burst():
    with pytest.raises(InputError, match=r"history = \{ file = \.\.\., burst"):
        plan_of(steady(92), peak=2)


def test_a_short_history_gives_a_load_but_no_forecast():
    plan = plan_of(steady(82) * np.linspace(0.5, 1, 82) ** (np.arange(82) < 54))
    assert [plan.value(key) for key in ("rate", "peak", "growth")] == pytest.approx([1000, 1.02, None])
    assert plan.workload.growth == 0
    forecast = plan.forecast()
    assert not forecast.applies
    assert "only 82 days of data, and a forecast needs 12 weeks" in " ".join(str(forecast).split())
    assert "gives no growth" in " ".join(plan.evaluate().full_text().split())
    assert plan_of(steady(84)).forecast().applies


def test_a_short_history_takes_a_stated_growth_and_gives_way_to_a_rate():
    plan = plan_of(steady(48, "h"))
    assert plan.replace(growth=0.5) == plan_of(steady(48, "h"), growth=0.5)
    assert plan.replace(growth=0.5).evaluate().months == 6  # 1,260 / 1,020 is 1.5 to the power of 0.52
    assert plan.replace(rate=500).workload.load.peak() == pytest.approx(510)


def test_a_short_history_of_the_data_is_refused():
    with pytest.raises(InputError, match=r"only 28 days of data.*workload\.data instead"):
        plan_of(steady(92), data_history=steady(28, name="used (GB)"))


@pytest.mark.parametrize(
    ("header", "form", "step"),
    [
        ("date,requests", "%Y%m%d", "D"),
        ("date,requests", "%F", "D"),
        ("time,requests", "%Y%m%d%H", "h"),
        ("time,requests", "%Y%m%d%H%M", "min"),
        ("time,count", "%Y%m%d%H%M%S", "10s"),
        ("time,requests", "%m/%d/%Y %I:%M\u202f%p", "12h"),
        ("time,requests,errors", "%F %T", "min"),
        ("time,requests,latency_ms", "%F", "D"),
        ("Run 1\ntime,requests", "%F", "D"),
    ],
)
@pytest.mark.parametrize("line_end", ["\n", "\r\r\n"])
def test_counts_by_time_are_a_history_at_any_length(fitted, header, form, step, line_end):
    load = steady(28, step)
    seconds = (load.index[1] - load.index[0]).total_seconds()
    rows = [f"{time:{form}},{rate * seconds:.0f}" + ",5" * (header.count(",") - 1) for time, rate in load.items()]
    tables = fitted(line_end.join([header, *rows, ""]))
    assert not tables["cluster"]
    load = Plan.of(workload=tables["workload"], **CLUSTER).workload.load
    assert (load.mean(), load.peak()) == pytest.approx((1000, 1020))


@pytest.mark.parametrize("start", [1_772_445_600, 2_001_010_100], ids=["2026", "2033"])
def test_times_since_1970_keep_their_meaning(fitted, start):
    each_second = fitted("time,requests\n" + "".join(f"{start + row},{990 + row % 2 * 20}\n" for row in range(120)))
    assert each_second["workload"]["rate"] == 1000
    assert each_second["cluster"]["capacity_is_lower_bound"]
    hourly = fitted("time,requests\n" + "".join(f"{start + 3600 * row},3600000\n" for row in range(48)))
    assert Plan.of(workload=hourly["workload"], **CLUSTER).workload.load.mean() == 1000


def test_digits_that_spell_dates_are_no_seconds_in_a_load_test(fitted):
    with pytest.raises(InputError, match="is a date"):
        fitted("time,latency_ms\n" + "".join(f"202603021015{row // 5:02},7\n" for row in range(300)))


def test_a_daily_counter_does_not_confirm_a_peak_as_a_load_test(fitted):
    values = [[1_772_445_600 + 86_400 * day, str(86_400_000 * day)] for day in range(28)]
    data = {"resultType": "matrix", "result": [{"metric": {"__name__": "hits_total"}, "values": values}]}
    assert fitted(json.dumps({"status": "success", "data": data}))["workload"] == {"rate": 1000}


def matrix(*series):
    """Return a response of Prometheus, given the labels, the step and the values of each series."""
    result = [
        {"metric": labels, "values": [[1_772_445_600 + step * row, str(value)] for row, value in enumerate(values)]}
        for labels, step, values in series
    ]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": result}})


def test_a_daily_histogram_gives_its_latencies(fitted):
    buckets = [
        ({"__name__": "duration_seconds_bucket", "le": limit}, 86_400, 86_400 * rate * np.arange(14))
        for limit, rate in {"0.01": 50, "0.1": 99, "1": 100, "+Inf": 100}.items()
    ]
    assert fitted(matrix(*buckets))["latency"]["read"]["p50"] == "10 ms"


def counts(header, count, step, groups=("",)):
    """Return a table of 100 requests/s, which its groups share."""
    times = pd.date_range("2026-03-16", periods=count, freq=f"{step}s")
    return f"{header}\n" + "".join(f"{time},{group}{100 * step // len(groups)}\n" for time in times for group in groups)


@pytest.mark.parametrize("step", [60, 86_400])
@pytest.mark.parametrize(
    "export",
    [
        lambda step: counts("time,RequestCount", 28, step),
        lambda step: counts("time,endpoint,request_count", 28, step, ("/a,", "/b,")),
        lambda step: matrix(*(({"instance": name}, step, [49, 51] * 14) for name in "ab")),
    ],
    ids=["RequestCount", "groups", "Prometheus"],
)
def test_short_counts_need_no_option(fitted, export, step):
    assert plan_of(fitted(export(step))["workload"]["history"]).value("rate") == pytest.approx(100)


@pytest.mark.parametrize(("sign", "count"), [(".", "6,000"), (",", "6.000")])
def test_a_plan_keeps_the_decimal_sign_of_its_history(fitted, sign, count):
    text = counts("time,requests", 30, 60).replace(",6000", f',"{count}"')
    assert plan_of(fitted(text, "--decimal", sign)["workload"]["history"]).value("rate") == pytest.approx(100)


def test_a_forecast_does_not_guess_that_groups_add_up(fitted):
    with pytest.raises(InputError, match="-o sum=true"):
        fitted(counts("time,endpoint,requests", 84, 86_400, ("/a,", "all,")))


@pytest.mark.parametrize(
    ("options", "capacity"),
    [
        (["--nodes", "4"], 25),
        (["--operations", "2"], 200),
        (["-o", "count=requests"], 100),
        (["--unit", "ms"], 100),
        (["-o", "concurrent=true"], 100),
    ],
)
def test_the_options_of_a_load_test_choose_its_reader(fitted, options, capacity):
    tables = fitted(counts("time,requests", 30, 60), *options)
    assert tables["cluster"]["capacity"] == pytest.approx(capacity, rel=0.02)


def test_short_daily_counts_keep_the_options_of_a_load_test_and_leave_the_peak_open(fitted):
    tables = fitted(counts("time,endpoint,requests", 28, 86_400, ("GET /a,", "PUT /b,")), "--nodes", "4")
    assert tables["workload"] == {"rate": 100, "read_fraction": 0.5}
    plan = Plan.of(workload=tables["workload"], **CLUSTER).replace(capacity=50)
    assert plan.evaluate().holds
    assert "workload.peak" in plan.evaluate().to_dict()["keys_to_state"]


def test_a_day_above_the_usual_peak_is_kept_beside_the_nodes(fitted):
    rows = "".join(f"{day:%F},{86_400 * (900 if day.day == 9 else 100)}\n" for day in DAYS[:28])
    workload = fitted(f"time,requests\n{rows}", "--nodes", "4")["workload"]
    assert Plan.of(workload=workload, **CLUSTER).value("peak") == pytest.approx(900 / (3600 / 28), rel=0.02)


@pytest.mark.parametrize("step", [60, 3600])
def test_equal_counts_of_two_statuses_add_up(fitted, step):
    tables = fitted(counts("time,status,count", 30, step, ("200,", "304,")))
    assert tables["workload"]["rate"] == 100


def test_counts_of_successes_by_region_are_no_statuses(fitted):
    rows = "".join(f"{day:%F},eu,8640000,8630000\n{day:%F},us,4320000,4310000\n" for day in DAYS)
    assert "history" in fitted(f"date,region,requests,success\n{rows}", "-o", "sum=true")["workload"]


def test_a_long_history_stays_one_beside_the_nodes(fitted):
    assert "history" in fitted(counts("time,requests", 84, 86_400), "--nodes", "4")["workload"]


def test_a_timestamp_beside_the_dates_is_no_series(fitted):
    rows = "".join(f"{time:%F},{time.timestamp():.0f},{rate}\n" for time, rate in steady(28).items())
    assert plan_of(fitted(f"date,UnixTimeStamp,rps\n{rows}")["workload"]["history"]).value("rate") == 1000


@pytest.mark.parametrize(
    ("form", "step", "end"),
    [("%m/%d/%Y", "MS", "2026-06-30"), ("%d/%m/%Y", "MS", "2026-06-30"), ("%m/%d/%Y %H:%M", "6h", "2026-01-03")],
)
def test_only_the_firsts_of_months_are_months(fitted, form, step, end):
    times = pd.date_range("2026-01-01", f"{end} 23:00", freq=step)
    history = fitted("date,rps\n" + "".join(f"{time:{form}},900\n" for time in times))["workload"]["history"]
    assert str(plan_of(history)._timeline.start) == end


@pytest.mark.parametrize(
    ("is_zero", "share"),
    [
        (IS_WEEKEND, 5 / 7),
        (DAYS.day_of_week != 2, 1 / 7),
        (IS_WEEKEND & (DAYS != "2026-05-16"), 21 / 28),
        (IS_WEEKEND | ((DAYS > "2026-05-12") & (DAYS < "2026-05-22")), 5 / 7),
        ((DAYS > "2026-05-08") & (DAYS < "2026-05-29"), 1),
        (DAYS.isin(pd.to_datetime(["2026-05-12", "2026-05-19"])), 1),
        (DAYS > "2026-05-25", 1),
    ],
    ids=["weekends", "batch", "one busy Saturday", "weekends and outage", "outage", "two Tuesdays", "the end"],
)
def test_only_zeros_that_recur_each_week_count_in_the_mean(is_zero, share):
    load = plan_of(pd.Series(1000.0 * ~is_zero, DAYS, name="rps")).workload.load
    assert load.mean() == pytest.approx(1000 * share, rel=0.01)
    assert load.peak() == pytest.approx(1000, rel=0.01)


def test_zeros_count_in_the_length_but_not_in_the_peaks_or_the_orders():
    load = steady(182)
    is_weekend = load.index.day_of_week > 4
    zeros, absent = (plan_of(history) for history in (load * ~is_weekend, load[~is_weekend]))
    with_zeros, without = (plan.forecast().to_frame() for plan in (zeros, absent))
    assert with_zeros["peak_p95"].tolist() == pytest.approx(without["peak_p95"].tolist())
    assert zeros._timeline.load.paths(zeros._timeline.history.first_month_ahead, 1).mean.mean() == pytest.approx(
        714, rel=0.02
    )
    assert plan_of((load * ~is_weekend)[:84]).forecast().applies
    assert not zeros._timeline.readings[0].warnings
    assert "no rows for 29% of its last 28 days" in absent._timeline.readings[0].warnings[0]


def kafka(load, retention):
    workload = load if isinstance(load, dict) else {"history": load}
    return Plan.of(
        system="msk",
        workload=workload | {"retention": retention * 3600, "object_bytes": 900},
        cluster={"nodes": 6, "zones": 3, "machine": "kafka.m7g.2xlarge", "disk": "3.8 TB"},
        targets={"disk": 0.8},
    )


def retained(plan):
    return plan.workload.popularity.n


@pytest.mark.parametrize("hours", [24, 36, 72, 168, 240, 672])
@pytest.mark.parametrize(
    "load",
    [QUIET_WEEKENDS, QUIET_WEEKENDS * (HOURS.day_of_week < 5), pd.Series(1000 + 40 * HOURS.hour, HOURS, name="rps")],
    ids=["quiet weekends", "idle weekends", "equal days"],
)
def test_retained_data_is_the_largest_sum_over_a_retention(load, hours):
    assert retained(kafka(load, hours)) == pytest.approx(3600 * load.rolling(hours).sum().max(), rel=1e-6)


def test_quiet_weekends_fill_the_disks_on_friday():
    checks = kafka(QUIET_WEEKENDS, 72).evaluate().checks.to_frame()
    assert checks.query("target == 'disk'")["value"].max() == pytest.approx(30_000 * 72 * 3600 * 900 / 2 / 3.8e12)


def test_other_retentions_daily_peaks_and_stated_rates_keep_their_rule():
    mean = QUIET_WEEKENDS.mean()
    assert retained(kafka(QUIET_WEEKENDS, 12)) == pytest.approx(30_000 * 12 * 3600, rel=0.01)
    assert retained(kafka(QUIET_WEEKENDS, 30 * 24)) == pytest.approx(mean * 30 * 86_400)
    daily_peaks = QUIET_WEEKENDS.resample("D").max().rename("peak messages/s")
    assert retained(kafka(daily_peaks, 72)) == retained(kafka({"rate": mean}, 72)) == pytest.approx(mean * 72 * 3600)


def test_an_override_keeps_the_busiest_days_and_no_file_loses_them(tmp_path):
    plan = kafka(QUIET_WEEKENDS, 72)
    doubled = plan.replace(rate=2 * plan.value("rate")).replace(nodes=9)
    assert retained(doubled) == pytest.approx(2 * retained(plan))
    with pytest.raises(ValueError, match="would retain less data"):
        doubled.to_toml(tmp_path / "plan.toml")
    assert not list(tmp_path.iterdir())
    monthly = kafka(QUIET_WEEKENDS, 30 * 24).replace(rate=50_000)
    assert retained(read_plan(monthly.to_toml(tmp_path / "plan.toml"))) == pytest.approx(retained(monthly))


def pipeline(load, times=1):
    """Return a system that writes each request to a queue and to a store. Both retain it for three days."""
    calls = ["events", "table.write"]
    retention = {"nodes": 6, "zones": 3, "retention": "72 h", "disk": "4.2 TB"}
    return Plan.of(
        workload=load,
        requests={"click": {"service": "web", "calls": calls, "rate": times * QUIET_WEEKENDS.mean()}},
        services={name: {"nodes": 6, "capacity": 50_000, "latency": "1 ms"} for name in ("web", "reader")},
        queues={"events": {"system": "kafka", "partitions": 48, "message": 900, "consumer": "reader", **retention}},
        stores={"table": {"system": "cassandra", "capacity": 50_000, "object_bytes": 900, **retention}},
        targets={"disk": 0.8},
    )


def disks(plan):
    return plan.evaluate().checks.to_frame().query("target == 'disk'")["value"].tolist()


def test_the_queues_and_stores_of_a_system_retain_the_busiest_days(tmp_path):
    plan = pipeline({"history": QUIET_WEEKENDS})
    busiest = disks(pipeline({}, 30_000 / QUIET_WEEKENDS.mean()))
    assert len(busiest) == 2
    assert disks(plan) == pytest.approx(busiest, rel=1e-4)
    stated = plan.replace(growth=0).replace(**{"reader.nodes": 9})
    assert disks(stated) == pytest.approx(busiest, rel=1e-4)
    with pytest.raises(ValueError, match="would retain less data"):
        stated.to_toml(tmp_path / "plan.toml")
