"""`workload.growth` as figures by month: the load follows their ratios to today's."""

import datetime
import math
import pickle

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from even_plans import PER_NODE, simple
from inline_snapshot import snapshot
from wording import says

from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.search.sensitivity.sensitivity_inputs import load_inputs
from scalemodel.units import days

CUSTOMERS = [50, 51, 53, 90, 70, 71, 72, 73, 74, 76, 110, 79, 75]
MONTHS = pd.period_range("2026-12", periods=13, freq="M")
FINANCE = pd.Series(CUSTOMERS, MONTHS, name="customers")
PEAKS = 10_000 * np.array(CUSTOMERS) / 50
TODAY = {"rate": 5000, "peak": 2, "as_of": "2026-12-31"}

PLAN = """
workload = {{ {load}, growth = {growth} }}
cluster = {{ nodes = 10, capacity = 2000, price = 1200 }}
placement = {{ replicas = 1, scheme = "jump" }}
targets = {{ utilisation = "80%" }}
"""


def planned(growth=FINANCE, **tables):
    return simple(TODAY | {"growth": growth}, **tables)


def plan_file(folder, growth='{ file = "finance.csv" }', load='rate = 5000, peak = 2, as_of = "2026-12-31"'):
    FINANCE.rename_axis("month").to_csv(folder / "finance.csv")
    (folder / "plan.toml").write_text(PLAN.format(growth=growth, load=load), encoding="utf-8")
    return folder / "plan.toml"


def peaks_of(plan, months=13):
    return plan.forecast(months).paths[0]


def test_the_peaks_and_the_orders_follow_the_figures():
    forecast = planned().forecast(13)
    assert forecast.paths.shape == (1, 13)
    assert forecast.paths[0] == pytest.approx(PEAKS)
    needed = np.maximum.accumulate(np.maximum(np.ceil(PEAKS / PER_NODE), 10))
    assert forecast.to_frame()["nodes"].tolist() == needed.tolist()
    assert forecast.runs_out == forecast.limits["runs_out"][0] == pd.Timestamp("2027-03-01")
    assert says(str(forecast), snapshot("follows the figures in workload.growth without a margin"))


def test_the_verdict_sizes_for_the_busiest_month_of_the_year():
    evaluation = planned().evaluate()
    assert (evaluation.months, evaluation.recommended.nodes) == (3, math.ceil(22_000 / PER_NODE))


def test_the_first_years_growth_moves_the_data_and_continues():
    plan = simple(TODAY | {"growth": FINANCE, "data": "100 GB"})
    frame = plan.forecast(25).to_frame()
    assert plan.workload.growth == pytest.approx(0.5)
    assert frame["peak_p50"][24] == pytest.approx(10_000 * 1.5**2)
    assert frame["data_p50"][12] / frame["data_p50"][0] == pytest.approx(1.5, rel=1e-3)


def budget(figures, *, months_ahead, name="customers"):
    """Return a plan whose figures end some months after December 2026."""
    months = pd.period_range(end=MONTHS[0] + months_ahead, periods=len(figures), freq="M")
    return planned(pd.Series(figures, months, name=name))


@pytest.mark.parametrize("months_ahead", [1, 2, 6, 11, 12, 17])
@pytest.mark.parametrize("earlier_rows", [0, 10])
def test_a_steady_rise_continues(months_ahead, earlier_rows):
    plan = budget(100 * 1.04 ** np.arange(earlier_rows + months_ahead + 1), months_ahead=months_ahead)
    assert plan.workload.growth == pytest.approx(0.601, abs=1e-3)
    assert peaks_of(plan, 25) == pytest.approx(10_000 * 1.04 ** np.arange(25))


def test_a_fall_is_not_continued():
    peaks = peaks_of(budget([100, 95, 90, 85, 80, 75, 70], months_ahead=6))
    assert peaks[6:] == pytest.approx(7000)


@pytest.mark.parametrize("months_ahead", [6, 11, 12, 17])
@pytest.mark.parametrize("factor", [1 / 3, 0.8, 1.8])
def test_an_unusual_last_month_sets_neither_the_growth_nor_the_later_level(factor, months_ahead):
    expected = 10_000 * 1.02 ** np.arange(30)
    expected[months_ahead::12] *= factor
    plan = budget(expected[: months_ahead + 1], months_ahead=months_ahead)
    assert plan.workload.growth == pytest.approx(1.02**12 - 1)
    assert peaks_of(plan, 30) == pytest.approx(expected)


def test_a_busy_end_of_the_year_returns_and_needs_no_further_order():
    forecast = budget([*[100] * 10, 130, 180], months_ahead=2).forecast(16)
    assert forecast.paths[0] == pytest.approx(100 * np.array([100, 130, 180, *[100] * 10, 130, 180, 100]))
    assert forecast.to_frame()["nodes"].max() == math.ceil(18_000 / PER_NODE)
    assert says(str(forecast), snapshot("is 80% above the usual level"))


def test_figures_from_one_busy_month_to_the_next_keep_their_growth():
    figures = np.array([1.8, *[1] * 11, 1.8]) * 1.3 ** (np.arange(13) / 12)
    assert peaks_of(budget(100 * figures, months_ahead=12), 25)[24] == pytest.approx(10_000 * 1.3**2)


@pytest.mark.parametrize(
    ("figures", "growth"),
    [
        ([*[50] * 6, *[90] * 6], 0.0),  # a launch is not repeated
        ([*[50] * 9, *[90] * 3], 0.0),
        (np.repeat(100 * 1.1 ** np.arange(4), 3), 1.1**4 - 1),  # a budget by quarters
        ([0, 100, 104, 108.16, 112.4864], 1.04**12 - 1),
    ],
)
def test_a_level_that_lasts_three_months_continues(figures, growth):
    plan = budget(figures, months_ahead=2)
    assert plan.workload.growth == pytest.approx(growth)
    assert peaks_of(plan)[3] == pytest.approx(10_000 * figures[-1] / figures[-3] * (1 + growth) ** (1 / 12))


def assert_continued(course, rows, months_ahead, name="orders", rel=1e-6):
    """Give a plan the first rows of a course, and expect all of it from today on."""
    expected = course[rows - 1 - months_ahead :]
    plan = budget(100 * course[:rows], months_ahead=months_ahead, name=name)
    assert peaks_of(plan, len(expected)) == pytest.approx(10_000 * expected / expected[0], rel=rel)


ROWS = np.arange(36)
TREND = 1.3 ** (ROWS / 12)


@pytest.mark.parametrize(("rows", "months_ahead"), [(12, 11), (12, 2), (13, 12), (24, 9), (24, 23)])
@pytest.mark.parametrize("busiest_row", [3, 6, 11])
def test_a_smooth_season_returns_and_is_no_growth(busiest_row, rows, months_ahead):
    course = TREND * (1 + 0.25 * np.cos(2 * np.pi * (ROWS - busiest_row) / 12))
    assert_continued(course, rows, months_ahead, rel=0.05)


def test_the_rising_half_of_a_weak_season_is_no_growth():
    figures = TREND * (1 + 0.08 * np.cos(2 * np.pi * (ROWS - 6) / 12))
    assert budget(figures[:12], months_ahead=11).workload.growth == pytest.approx(0.3, abs=0.01)


@pytest.mark.parametrize("january", [1.0, 0.8])
def test_figures_can_end_just_after_their_busy_months(january):
    assert_continued(TREND * np.tile([january, *[1] * 9, 1.3, 1.8], 3), 13, 12, rel=0.03)


def test_a_month_after_a_busy_quarter_is_not_low():
    assert budget([*[100] * 9, 120, 150, 180, 100], months_ahead=12).workload.growth == 0


@pytest.mark.parametrize("name", ["customers", "orders"])
def test_a_large_customer_in_the_last_two_rows_stays(name):
    assert_continued(TREND * np.where(ROWS < 22, 1, 1.5), 24, 23, name)


@pytest.mark.parametrize("rows", [12, 24])
def test_two_equally_busy_months_of_orders_are_a_season(rows):
    assert_continued(TREND * np.where(ROWS % 12 < 10, 1, 1.5), rows, rows - 1)


def test_a_launch_in_the_last_two_rows_of_a_year_of_customers_stays():
    assert peaks_of(budget([*[100] * 10, 150, 152], months_ahead=11), 24)[12:].min() >= 15_200


def test_the_months_before_an_early_launch_do_not_return():
    assert_continued(np.where(ROWS < 2, 1, 1.6), 12, 6)


def test_a_lost_customer_is_no_season():
    assert_continued(TREND * np.where(ROWS < 5, 1, 0.7), 12, 11)


@pytest.mark.parametrize("name", ["customers", "orders"])
@pytest.mark.parametrize("months_ahead", [6, 11, 12])
def test_the_data_grows_with_a_launch_ahead(months_ahead, name):
    plan = budget([*[100] * 7, *[150] * 6], months_ahead=months_ahead, name=name).replace(data="100 GB")
    data = plan.forecast(13).to_frame()["data_p50"]
    assert data[12] / data[0] == pytest.approx(1.5, rel=1e-3)


def test_a_busy_last_quarter_of_orders_is_no_growth():
    assert budget([*[100] * 9, 120, 150, 180], months_ahead=2, name="orders").workload.growth == 0


@pytest.mark.parametrize("rows", [12, 13])
@pytest.mark.parametrize("dip", [0.7, 0.85])
def test_a_quiet_last_month_does_not_cut_a_steady_growth(rows, dip):
    figures = 100 * 1.04 ** np.arange(rows)
    figures[-1] *= dip
    assert budget(figures, months_ahead=rows - 1, name="customers").workload.growth == pytest.approx(1.04**12 - 1)


@pytest.mark.parametrize("months_ahead", [6, 11])
def test_a_rise_of_orders_that_began_before_the_last_quarter_is_growth(months_ahead):
    figures = 100 * 1.05 ** np.maximum(np.arange(12) - 6, 0)
    assert budget(figures, months_ahead=months_ahead, name="orders").workload.growth == pytest.approx(1.05**5 - 1)


@pytest.mark.parametrize(
    "figures",
    [
        [100, 180, 100],
        [100, 180, 100, 100],
        [100, 100, 100, 180],
        [100, 130, 180, 100],
        [100, 100, 130, 180, 100],
        [100, 100, 100, 130, 180],
        [*[100] * 8, 130, 180, 100, 100],
        [100, 120, 150, 180, 100],
        [100, 120, 150, 180, 100, 100],
    ],
)
def test_a_sale_in_a_short_budget_sets_neither_the_growth_nor_the_later_level(figures):
    plan = budget(figures, months_ahead=len(figures) - 1, name="orders")
    later_peaks = peaks_of(plan, len(figures) + 12)[len(figures) :]
    assert plan.workload.growth == 0
    assert (later_peaks.min(), np.median(later_peaks)) == pytest.approx((10_000, 10_000))


@pytest.mark.parametrize(("name", "is_guessed"), [("orders", True), ("orders per month", False), ("customers", False)])
def test_the_summary_says_how_a_column_was_read_if_that_is_a_guess(name, is_guessed):
    text = " ".join(str(planned(FINANCE.rename(name)).forecast()).split())
    assert ("workload.growth.per" in text) == ("was read as" in text) == is_guessed


@pytest.mark.parametrize(
    "growth",
    [
        1000 * FINANCE.rename(None),
        FINANCE.set_axis(MONTHS.astype(str)),
        FINANCE.set_axis(MONTHS.to_timestamp(how="end").normalize()),
        FINANCE.set_axis(MONTHS.strftime("%b %Y")),
        (FINANCE / 1000).rename("customers in millions"),
        (FINANCE / 50).rename("growth"),
        FINANCE[::-1],
        FINANCE.set_axis(MONTHS.strftime("%Y%m")),
        pd.DataFrame({"month": 100 * MONTHS.year + MONTHS.month, "customers": CUSTOMERS}),
        pd.DataFrame({"year": MONTHS.year, "month": MONTHS.month, "customers": CUSTOMERS}),
        pd.DataFrame({"Month": MONTHS.strftime("%B"), "Year": MONTHS.year, "customers": CUSTOMERS}),
        pd.DataFrame({"year": MONTHS.year, "month": MONTHS.astype(str), "customers": CUSTOMERS}),
        FINANCE.set_axis(pd.MultiIndex.from_arrays([MONTHS.year, MONTHS.month], names=["year", "month"])),
        (100 * FINANCE).rename("high growth"),
        (2 * FINANCE).rename("customer growth"),
        (FINANCE / 40).rename("high growth"),
        (FINANCE / 40).rename("Base case growth")[::-1],
        pd.concat([pd.Series([100], [MONTHS[0] - 1]), 2.1 * FINANCE]).rename("load_pct"),
        FINANCE.rename("monthly active users"),
        (2 * FINANCE).rename("load (%)"),
        FINANCE.to_timestamp().rename_axis("month").reset_index(),
        pd.concat([pd.Series([0, 999], pd.period_range("2026-09", periods=2, freq="M")), FINANCE]),
        (FINANCE * MONTHS.days_in_month).rename("orders per month"),
        {"file": (FINANCE * MONTHS.days_in_month).rename("orders"), "per": "1 month"},
        {"file": pd.DataFrame({"eu": FINANCE - 20, "us": 20}), "sum": True},
        {"file": pd.DataFrame({"staff": 20, "customers": FINANCE}), "column": "customers"},
    ],
)
def test_other_forms_of_the_figures_give_the_same_peaks(growth):
    assert peaks_of(planned(growth)) == pytest.approx(PEAKS)


@pytest.mark.parametrize("growth", ['{ file = "finance.csv" }', '"finance.csv"'])
def test_a_file_is_found_beside_its_plan_and_kept(growth, tmp_path):
    plan = read_plan(plan_file(tmp_path, growth))
    stored = pickle.dumps(plan)
    (tmp_path / "finance.csv").unlink()
    assert peaks_of(pickle.loads(stored).replace(nodes=11)) == pytest.approx(PEAKS)


@pytest.mark.parametrize(
    ("growth", "cause"),
    [
        (FINANCE[1:], "no figure for December 2026"),
        (FINANCE.drop(MONTHS[4]), "no figure for April 2027"),
        (FINANCE[:1], "end with December 2026"),
        (FINANCE.replace(70, 0), "April 2027 is 0"),
        (FINANCE.replace(70, -3), "April 2027 is negative"),
        (FINANCE.replace(50, 0.001), "1,000-fold"),
        (FINANCE.rename("growth (%)"), "percentage"),
        ((FINANCE / 1000).rename("growth"), "percentage"),
        (pd.Series(0.03, MONTHS), "percentage"),
        (pd.Series(0.03, MONTHS, name="MoM"), "percentage"),
        (pd.Series(3.0, MONTHS, name="monthly growth"), "percentage"),
        (pd.Series(8.0, MONTHS, name="growth_pct"), "percentage"),
        (pd.Series(1.0, MONTHS, name="growth_pct"), "percentage"),
        (pd.Series(8.0, MONTHS, name="Percent"), "percentage"),
        (pd.Series(8.0, MONTHS, name="customer growth"), "percentage"),
        (pd.Series(8.0, MONTHS, name="CustomerGrowthRate"), "percentage"),
        (pd.Series([3, 3, 4, 3, 5, 5, 4, 5, 6, 6, 5, 6, 7], MONTHS, name="customer growth"), "percentage"),
        (pd.Series([50, 60, 70], pd.period_range("2026Q4", periods=3, freq="Q")), "one row per month"),
        (pd.Series(range(1, 61), pd.date_range("2026-12-01", periods=60)), "several figures"),
        (pd.DataFrame({"staff": 20, "customers": FINANCE}), "workload.growth.column"),
        ({"file": "nowhere.csv"}, "no such file"),
    ],
)
def test_unusable_figures_are_refused_by_their_key(growth, cause):
    with pytest.raises(InputError, match=cause) as error:
        planned(growth)
    assert str(error.value).startswith("workload.growth")


def test_a_plan_without_a_date_begins_with_the_current_month():
    months = pd.period_range(datetime.date.today(), periods=13, freq="M")
    assert peaks_of(simple({"rate": 5000, "peak": 2, "growth": FINANCE.set_axis(months)})) == pytest.approx(PEAKS)


def test_a_series_of_quantiles_is_still_a_range():
    assert "workload.growth" in planned(pd.Series({"p5": 0.1, "p50": 0.3, "p95": 0.6})).uncertain


def test_a_number_replaces_the_figures():
    assert peaks_of(planned().replace(growth=0.5)) == pytest.approx(peaks_of(planned(0.5)))


def test_an_event_multiplies_the_figure_of_its_month():
    plan = planned(events={"Sale": {"times": 3, "in": "2027-03-05"}})
    assert plan.forecast().to_frame()["peak_p50"][3] == pytest.approx(3 * 5000 * 90 / 50)


@pytest.fixture(scope="module")
def busy_july():
    dates = pd.date_range("2025-01-01", "2026-12-31")
    history = pd.Series(5000 * (1 + 0.2 * np.cos(2 * np.pi * (dates.day_of_year - 196) / 365)), dates, name="peak rps")
    return simple({"history": history}, events={"Sale": {"times": 3, "in": "2027-07-31"}}), simple({"history": history})


def test_counts_of_customers_keep_the_season_of_a_history(busy_july):
    customers = pd.Series(100 * 1.3 ** (np.arange(13) / 12), MONTHS, name="customers")
    for plan in busy_july:
        peaks, stated_peaks = (
            plan.replace(growth=growth).forecast(13).to_frame()["peak_p50"].to_numpy() for growth in (customers, 0.3)
        )
        assert peaks == pytest.approx(stated_peaks, rel=0.005)
        assert peaks[7] > 1.4 * 1.3 ** (7 / 12) * peaks[0]


def test_a_sale_beside_planned_customers_meets_the_season(busy_july):
    plan, _ = busy_july
    level, stated = (plan.replace(growth=growth)._timeline for growth in (pd.Series(100, MONTHS, name="customers"), 0))
    assert level.season_at(200 * days) == pytest.approx(stated.season_at(200 * days))
    assert level.season_at(200 * days) > 1.4


def test_other_figures_replace_the_season_and_say_so(busy_july):
    _, plan = busy_july
    today = plan.value("rate") * plan.value("peak")
    with_orders = plan.replace(growth=(FINANCE * MONTHS.days_in_month).rename("orders per month"))
    assert peaks_of(with_orders) == pytest.approx(today * PEAKS / 10_000)
    assert says(str(with_orders.forecast()), snapshot("replace the season of the history"))
    assert peaks_of(with_orders.replace(growth=0.3)) == pytest.approx(peaks_of(plan.replace(growth=0.3)))


@pytest.mark.parametrize(
    "figures", [1 + 0.2 * np.cos(2 * np.pi * (MONTHS.month - 7) / 12), np.where(MONTHS.month.isin([7, 8]), 1.5, 1)]
)
def test_users_with_their_own_season_do_not_get_it_twice(busy_july, figures):
    _, plan = busy_july
    users = pd.Series(figures, MONTHS, name="monthly active users")
    forecast = plan.replace(growth=users).forecast(13)
    assert forecast.paths[0] / forecast.paths[0, 0] == pytest.approx((users / users.iloc[0]).to_numpy())
    assert says(str(forecast), snapshot("replace the season of the history"))
    assert not says(str(forecast), snapshot("name their column"))


def test_sensitivity_varies_the_growth_and_keeps_the_shape():
    plan = planned()
    growth = next(varied for varied in load_inputs(plan, 0.2) if varied.key == "workload.growth")
    assert growth.high == pytest.approx(0.6)
    expected = PEAKS * (1.6 / 1.5) ** (np.arange(13) / 12)
    assert peaks_of(growth.applied_to(plan, growth.high)) == pytest.approx(expected, rel=1e-3)


def test_a_saved_plan_has_the_figures(tmp_path):
    planned().to_toml(tmp_path / "saved.toml")
    assert peaks_of(read_plan(tmp_path / "saved.toml")) == pytest.approx(PEAKS)


@pytest.mark.parametrize(("first", "second"), [(0.3, FINANCE), (FINANCE, 0.3), (FINANCE[:7], FINANCE)])
def test_an_observed_plan_is_saved_with_another_growth(first, second, tmp_path):
    plan = Plan.of(
        workload=TODAY | {"growth": first},
        cluster={"nodes": 10},
        observed={"rate": 10_000, "nodes": 10, "cpu": "40%"},
    ).replace(growth=second)
    plan.to_toml(tmp_path / "saved.toml")
    assert peaks_of(read_plan(tmp_path / "saved.toml")) == pytest.approx(peaks_of(plan))


@pytest.mark.slow
def test_a_yearly_spike_stays_beside_the_figures_and_saving_says_that_it_is_lost(tmp_path):
    dates = pd.date_range("2025-01-01", "2026-12-31")
    peaks = np.where((dates.month == 2) & (dates.day == 14), 20_000, 5000) + dates.day % 3
    plan = simple({"history": pd.Series(peaks, dates, name="peak rps")}).replace(growth=FINANCE)
    assert peaks_of(plan)[2] == pytest.approx(20_000 * 53 / 50, rel=0.02)
    with pytest.warns(UserWarning, match="lacks the monthly pattern"):
        plan.to_toml(tmp_path / "saved.toml")


def test_a_system_follows_the_figures():
    plan = Plan.of(
        workload={"peak": 2, "as_of": "2026-12-31", "growth": FINANCE},
        requests={"page": {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 4, "capacity": 100, "latency": "10 ms"}},
        targets={"utilisation": "80%"},
    )
    forecast = plan.forecast(13)
    assert forecast.paths[0] == pytest.approx(PEAKS / 50)
    assert forecast.runs_out == forecast.limits["runs_out"][0] == pd.Timestamp("2027-03-01")


@pytest.mark.parametrize(("days_ahead", "is_named"), [(0, False), (25, False), (200, True)])
def test_the_command_names_growth_for_a_history_that_ends_in_the_future(days_ahead, is_named, tmp_path):
    dates = pd.date_range(end=datetime.date.today() + datetime.timedelta(days_ahead), periods=30)
    pd.Series(5000 + dates.day % 3, dates, name="peak rps").to_csv(tmp_path / "load.csv")
    path = plan_file(tmp_path, '"20%"', 'history = "load.csv"')
    output = CliRunner().invoke(main, ["forecast", str(path)]).output
    assert bool(says(output, snapshot("For planned figures, set workload.growth"))) == is_named, output
