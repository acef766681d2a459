"""Several plans have one calendar and one budget, which are the sums of their own forecasts."""

import datetime
import io
import json
import pickle
import re

import matplotlib.pyplot as plt
import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT
from wording import says

import scalemodel as sm
from scalemodel._io.toml import toml
from scalemodel._sweeps.value_digest import library_digest
from scalemodel.cli import main
from scalemodel.errors import InputError, InputTypeError
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.file.inputs.differences import differences, inputs_of

DOUBLING = {"rate": 12_000, "peak": 1, "growth": "100%", "as_of": "2026-01-01"}
"""Ten nodes serve 16,000 requests/s. This load needs 11 in June, 12 in July, 13 in September, 14 in October, 15 in
November and December."""

STEADY = {"rate": 1000, "peak": 1}

SYSTEM = """
title = "Site"
workload = { peak = 1, growth = "80%", as_of = "2026-02-10" }
requests."GET /" = { rate = 900, service = "web" }
services.web = { nodes = 4, machine = "c6i.xlarge", workers = 4, latency = "10 ms" }
targets = { utilisation = "70%", lead_time = "1 month" }
"""

TABLE = """
title = "Carts"
system = "dynamodb"
workload = { rate = 2000, peak = 2, read_fraction = 0.8, objects = 1e7, object_bytes = "1 kB", growth = "60%", as_of = "2025-11-20" }
"""  # noqa: E501


def tables_of(workload=DOUBLING, price=1200, targets=(), **tables):
    """Return a plan whose nodes share the load evenly, and cost 100 per month."""
    return {
        "workload": workload,
        "cluster": {"nodes": 10, "zones": 1, "capacity": 2000} | ({"price": price} if price else {}),
        "placement": {"replicas": 1, "scheme": "jump"},
        "targets": {"utilisation": 0.8, **dict(targets)},
    } | tables


def plan(title, *arguments, **keys):
    return Plan.of(title=title, **tables_of(*arguments, **keys))


def write(path, *arguments, **keys):
    path.parent.mkdir(exist_ok=True)
    tables = tables_of(*arguments, **keys)
    path.write_text("".join(f"{name} = {toml(table)}\n" for name, table in tables.items()), encoding="utf-8")
    return path


def run(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)


def total(portfolio, column="cost"):
    return portfolio.totals[column].item()


def start_of(portfolio):
    return pd.Timestamp(portfolio.to_dict()["start"])


def note_on(portfolio, name):
    return " ".join(note for note in portfolio.notes if name in note.partition(": ")[0])


@pytest.fixture
def folder(tmp_path):
    write(tmp_path / "plans/growing.toml")
    write(tmp_path / "plans/steady.toml", STEADY)
    return tmp_path / "plans"


def test_the_budget_and_the_orders_by_hand():
    portfolio = sm.forecast([plan("A", targets={"lead_time": "30 days"}), plan("B", STEADY)])
    costs = portfolio.budget.pivot_table("cost", "quarter", "plan")
    assert costs.index.tolist() == ["2026-Q1", "2026-Q2", "2026-Q3", "2026-Q4"]
    assert costs["A"].tolist() == pytest.approx([3000, 1000 + 1000 + 1100, 1200 + 1200 + 1300, 1400 + 1500 + 1500])
    assert costs["B"].tolist() == pytest.approx(4 * [3000])
    assert (total(portfolio), total(portfolio, "cost_p50")) == pytest.approx((26_200, 26_200))
    assert not portfolio.budget["partial"].any()
    orders = portfolio.orders
    assert orders["nodes"].tolist() == [11, 12, 13, 14, 15, 16]
    assert orders["month"].dt.month.tolist() == [
        6,
        7,
        9,
        10,
        11,
        1,
    ]  # as alone, the size for a full year is ordered too
    assert (orders["month"] - orders["order_by"]).dt.days.eq(30).all()
    assert portfolio.decision == snapshot(
        "A: Order 1 node by 2026-05-02, and 1 more by 2026-06-01. As of 2026-01-01, no order is overdue"
    )


@pytest.mark.slow
@pytest.mark.parametrize("on_demand", [None, 2.5])
def test_clusters_a_system_and_a_serverless_store_add_up_to_their_own_forecasts(tmp_path, on_demand):
    (tmp_path / "site.toml").write_text(SYSTEM, encoding="utf-8")
    (tmp_path / "carts.toml").write_text(TABLE, encoding="utf-8")
    write(tmp_path / "exact.toml")
    write(tmp_path / "range.toml", DOUBLING | {"growth": {"p5": 0.1, "p50": 0.4, "p95": "100%"}, "as_of": "2025-12-31"})
    portfolio = sm.forecast(tmp_path, on_demand=on_demand)
    assert start_of(portfolio) == pd.Timestamp("2026-02-10")
    totals = []
    for name, file, months in [
        ("Site", "site", 12),
        ("Carts", "carts", 15),
        ("exact", "exact", 13),
        ("range", "range", 14),
    ]:
        alone = read_plan(tmp_path / f"{file}.toml").forecast(months, on_demand)
        by_month = alone.to_frame().query("'2026-02' <= month")
        assert by_month["month"].iloc[[0, -1]].tolist() == ["2026-02", "2027-01"]
        by_quarter = by_month.groupby(by_month["date"].dt.to_period("Q"))[["cost", "cost_p50"]].sum()
        budget = portfolio.budget[portfolio.budget["plan"] == name]
        assert budget[["cost", "cost_p50"]].to_numpy() == pytest.approx(by_quarter.to_numpy(), rel=1e-12)
        assert budget["months"].tolist() == [2, 3, 3, 3, 1]
        assert budget["partial"].tolist() == [True, False, False, False, True]
        columns = ["order_by", "month", "added", "nodes", "label", "reason", "change"]
        orders = portfolio.orders[portfolio.orders["plan"] == name]
        assert orders[columns].to_dict("records") == alone.steps[columns].to_dict("records")
        assert portfolio.forecasts[name].to_dict() == alone.to_dict()
        totals.append(by_quarter.sum())
    assert [total(portfolio), total(portfolio, "cost_p50")] == pytest.approx(sum(totals).tolist())
    assert total(portfolio) > total(portfolio, "cost_p50")
    assert portfolio.orders["order_by"].is_monotonic_increasing
    assert set(portfolio.orders["plan"]) == {"Site", "exact", "range"}
    assert set(re.findall(r"\S+\*", str(portfolio))) == {"2026-Q1*", "2027-Q1*"}
    assert max(map(len, str(portfolio).splitlines())) <= 80


@pytest.mark.slow
def test_a_history_keeps_its_provisional_orders_and_its_two_costs():
    shop = read_plan(ROOT / "notebooks" / "growing.toml")
    portfolio = sm.forecast([shop, plan("Steady", STEADY)])
    alone = shop.forecast()
    assert portfolio.orders["firm"].tolist() == (~alone.steps["provisional"]).tolist() == 2 * [False]
    assert (total(portfolio), total(portfolio, "cost_p50")) == pytest.approx(
        (alone.cost + 12_000, alone.cost_p50 + 12_000)
    )
    assert says(portfolio.decision, snapshot("(both provisional)"))


@pytest.mark.parametrize(
    ("date", "overdue"), [("2026-05-31", 0), ("2026-06-01", 0), ("2026-06-02", 1), ("2026-07-02", 2)]
)
def test_an_order_is_overdue_after_its_day_at_the_latest_date(date, overdue):
    portfolio = sm.forecast([plan("Old"), plan("New", STEADY | {"as_of": date})], months=3)
    assert portfolio.overdue == portfolio.orders["overdue"].sum() == str(portfolio).count("(overdue)") == overdue
    assert portfolio.budget.query("plan == 'Old'")["months"].sum() == 3
    assert portfolio.decision.startswith("Old: Order 2 nodes now" if overdue == 2 else "Old: Order 1 node")
    assert says(note_on(portfolio, "Old"), snapshot("The load is that of {}"), "2026-01-01")


def test_all_plans_reach_the_last_event_and_its_nodes_are_given_back():
    sale = plan("Sale", STEADY | {"as_of": "2026-01-01"}, events={"Sale": {"times": 31, "in": "2027-03-10"}})
    assert {len(own.to_frame()) for own in sm.forecast([sale, plan("B", STEADY)]).forecasts.values()} == {15}
    portfolio = sm.forecast([sale, plan("B", STEADY | {"as_of": "2027-04-15"})], months=2)
    assert portfolio.orders[["added", "nodes", "overdue"]].to_numpy().tolist() == [[10, 20, True], [-10, 10, False]]
    assert total(portfolio) == pytest.approx(4000)


def test_a_growing_plan_without_a_date_starts_today_and_a_steady_one_follows_the_others():
    today = pd.Timestamp(datetime.date.today())
    undated = plan("Undated", STEADY | {"growth": 0.1})
    assert start_of(sm.forecast([undated, plan("B", STEADY)])) == start_of(sm.forecast(plan("B", STEADY))) == today
    assert start_of(sm.forecast([plan("A"), plan("B", STEADY)])) == pd.Timestamp("2026-01-01")


def test_a_plan_without_growth_that_fails_today_has_its_order():
    portfolio = sm.forecast([plan("Full", {"rate": 19_000, "peak": 1, "as_of": "2026-01-01"})])
    assert portfolio.orders[["added", "nodes"]].to_numpy().tolist() == [[2, 12]]
    assert total(portfolio) == pytest.approx(14_400)
    assert says(note_on(portfolio, "Full"), snapshot("Today's design misses its targets."))


def test_a_history_that_is_too_short_for_a_growth_has_a_constant_cost():
    history = pd.Series(5000.0, pd.date_range("2026-03-01", periods=24 * 14, freq="h"), name="rps")
    portfolio = sm.forecast([plan("Short", {"history": history}), plan("B", STEADY)])
    assert start_of(portfolio).month == 3
    assert total(portfolio) == pytest.approx(24_000)


def test_an_assumed_price_is_added_and_named():
    guessed = plan("Guessed", STEADY, price=None)
    portfolio = sm.forecast([plan("Priced", STEADY), guessed])
    assert total(portfolio) == pytest.approx(12_000 + guessed.evaluate().cost)
    assert says(note_on(portfolio, "Guessed"), snapshot("The price of a node is assumed."))


def test_the_basis_of_list_prices_is_named():
    cluster = {"nodes": 10, "zones": 1, "capacity": 2000, "machine": "i4i.large"}
    reserved = plan("Reserved", STEADY, cluster=cluster)
    rented = plan("Rented", STEADY, cluster=cluster | {"pricing": "on-demand"})
    portfolio = sm.forecast([reserved, rented], months=1)
    assert "3-year reserved" in note_on(portfolio, "Reserved")
    assert "on demand" in note_on(portfolio, "Rented")


def test_a_basis_is_named_for_any_list_price_and_for_no_other(tmp_path):
    mixed = tmp_path / "mixed.toml"
    jobs = 'services.jobs = { nodes = 4, workers = 4, latency = "1 ms", price = 900 }'
    mixed.write_text(SYSTEM.replace('"web" }', '"web", calls = ["jobs"] }') + jobs, encoding="utf-8")
    portfolio = sm.forecast([mixed, plan("Guessed", STEADY, price=None)], months=1)
    assert "3-year reserved" in note_on(portfolio, "Site")
    assert "Price basis" not in note_on(portfolio, "Guessed")


def test_a_plan_without_a_price_is_named_and_unknown(tmp_path):
    free = tmp_path / "free.toml"
    free.write_text(SYSTEM.replace('machine = "c6i.xlarge", ', "").replace("Site", "Free"), encoding="utf-8")
    portfolio = sm.forecast([plan("Priced", STEADY), free])
    assert total(portfolio) == pytest.approx(12_000)
    assert portfolio.budget.query("plan == 'Free'")["cost"].isna().all()
    assert set(portfolio.orders["plan"]) == {"Free"}
    assert says(" ".join(str(portfolio).split()), snapshot("This lacks all or part of the cost of {}."), "Free")
    assert says(note_on(portfolio, "Free"), snapshot("Some nodes have no price"))
    alone = sm.forecast(free)
    assert "is unknown" in str(alone)
    assert alone.to_dict()["totals"] == []


@pytest.mark.slow
def test_a_plan_without_a_passing_design_is_named():
    slow = plan("Slow", targets={"read_p99": "1 ms"}, latency={"read": {"p50": "5 ms", "p99": "9 ms"}})
    portfolio = sm.forecast([slow, plan("B", STEADY)])
    assert total(portfolio) == pytest.approx(12_000)
    assert says(portfolio.decision, snapshot("No change was found that helps {}"), "Slow")
    assert says(" ".join(str(portfolio).split()), snapshot("This lacks all or part of the cost of {}."), "Slow")
    assert says(note_on(portfolio, "Slow"), snapshot("No design meets the targets from January 2026"))


@pytest.mark.slow
def test_the_months_before_a_dead_end_stay_in_the_budget():
    cluster = {"nodes": 3, "zones": 3, "capacity": 20_000, "price": 1200}
    workload = DOUBLING | {"read_fraction": 0}
    leader = Plan.of(title="Leader", system="etcd", workload=workload, cluster=cluster, targets={"utilisation": 0.8})
    costs = leader.forecast().to_frame()["cost"]
    portfolio = sm.forecast([leader, plan("B", STEADY)])
    assert 0 < costs.count() < 12
    assert portfolio.budget.query("plan == 'Leader'")["months"].sum() == costs.count()
    assert total(portfolio) == pytest.approx(12_000 + costs.sum())
    assert says(" ".join(str(portfolio).split()), snapshot("This lacks all or part of the cost of {}."), "Leader")
    assert len(portfolio.plot().patches) == 8
    plt.close("all")


def test_a_pass_that_is_not_confirmed_is_named():
    cluster = {"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"}
    tables = {"workload": {"rate": 100_000}, "cluster": cluster, "targets": {"utilisation": "70%"}}
    guessed = Plan.of(title="Guessed", system="cassandra", **tables)
    assert guessed.evaluate().holds
    assert not guessed.evaluate().confirmed
    portfolio = sm.forecast([guessed, plan("Stated", STEADY | {"read_fraction": 0.5})])
    assert "not confirmed" in note_on(portfolio, "Guessed")
    assert "not confirmed" not in note_on(portfolio, "Stated")


@pytest.mark.parametrize(
    ("prices", "totals"),
    [
        ((1200, 1200), {"": 24_000}),
        (("$1200", 1200), {"USD": 24_000}),
        (("€100 / month", "1200 EUR", 1200), {"EUR": 36_000}),
        (("€1200", "$1200"), {"EUR": 12_000, "USD": 12_000}),
        (("£1200", "1200 USD", 1200), {"GBP": 12_000, "USD": 12_000, "": 12_000}),
    ],
)
@pytest.mark.parametrize("in_files", [True, False])
def test_only_equal_currencies_are_added(tmp_path, prices, totals, in_files):
    plans = [
        write(tmp_path / f"p{index}.toml", STEADY, price) if in_files else plan(f"p{index}", STEADY, price)
        for index, price in enumerate(prices)
    ]
    portfolio = sm.forecast(plans)
    assert portfolio.budget.groupby("currency")["cost"].sum().to_dict() == pytest.approx(totals)
    assert dict(portfolio.totals[["currency", "cost"]].to_numpy()) == pytest.approx(totals)
    for index, price in enumerate(prices):
        assert ("no currency" in note_on(portfolio, f"p{index}")) == (price == 1200)


def test_the_currency_of_a_price_list_and_of_an_override_counts(tmp_path):
    (tmp_path / "list.csv").write_text("machine,vcpu,memory,price\nbox,4,16,100 EUR / month\n", encoding="utf-8")
    cluster = {"nodes": 10, "zones": 1, "capacity": 2000}
    write(tmp_path / "own.toml", STEADY, cluster=cluster | {"machines": "list.csv", "machine": "box"})
    write(tmp_path / "listed.toml", STEADY, cluster=cluster | {"machine": "i4i.large"})
    portfolio = sm.forecast(tmp_path)
    assert dict(portfolio.budget[["plan", "currency"]].to_numpy()) == {"own": "EUR", "listed": "USD"}
    assert len(portfolio.plot().figure.axes) == 2
    plt.close("all")
    changed = sm.forecast(read_plan(write(tmp_path / "euros.toml", STEADY, "€1200"), {"cluster.price": "£1200"}))
    assert set(changed.budget["currency"]) == {"GBP"}


def test_a_file_counts_once_but_a_copy_is_another_cluster(folder):
    steady = folder / "steady.toml"
    (folder / "link.toml").symlink_to(steady)
    (folder / "pyproject.toml").write_text("[project]\n", encoding="utf-8")
    own = read_plan(steady)
    assert total(sm.forecast([folder, steady, [folder / "../plans/steady.toml"], own, own])) == pytest.approx(26_200)
    copy = write(folder / "west/steady.toml", STEADY)
    portfolio = sm.forecast([copy, own, own.replace(nodes=20, title="Larger")])
    assert total(portfolio) == pytest.approx(48_000)
    assert len(portfolio.forecasts) == 3
    assert total(sm.forecast([steady, own.replace(nodes=20, title="West")])) == pytest.approx(36_000)


@pytest.mark.slow
def test_the_store_of_a_system_counts_only_there(tmp_path):
    store = 'system = "redis"\ncluster = { nodes = 6, zones = 3, machine = "r6i.large" }\n'
    (tmp_path / "db.toml").write_text("workload.rate = 100\n" + store, encoding="utf-8")
    system = SYSTEM.replace('"10 ms"', '"10 ms", calls = ["db"]') + 'stores.db = "db.toml"\n'
    (tmp_path / "site.toml").write_text(system, encoding="utf-8")
    portfolio = sm.forecast(tmp_path, months=2)
    assert total(portfolio) == pytest.approx(read_plan(tmp_path / "site.toml").forecast(2).cost)
    assert says(" ".join(portfolio.notes), snapshot("db.toml is the store of a system"))
    (tmp_path / "other.toml").write_text(system, encoding="utf-8")
    assert says(" ".join(sm.forecast(tmp_path, months=2).notes), snapshot("db.toml counts in each of 2 systems"))


@pytest.mark.parametrize("text", ["workload = {", "[workload]\nrat = 5\n"])
def test_an_unreadable_file_stops_the_command(folder, text):
    (folder / "broken.toml").write_text(text, encoding="utf-8")
    result = run("forecast", folder)
    assert (result.exit_code, result.stdout) == (2, "")
    assert "broken.toml" in result.stderr


def test_bad_arguments_are_refused(folder, tmp_path):
    (tmp_path / "empty").mkdir()
    with pytest.raises(InputError, match="contains no plans"):
        sm.forecast([folder, tmp_path / "empty"])
    with pytest.raises(InputError, match="no plan to forecast"):
        sm.forecast([])
    with pytest.raises(InputTypeError, match="list of plans"):
        sm.forecast({"a": folder})
    with pytest.raises(InputError, match="months must be"):
        sm.forecast(folder, months=0)
    with pytest.raises(InputError, match=r"^A, forecast from 2026-01-01: months must be"):
        sm.forecast([plan("A"), plan("B", STEADY | {"as_of": "2026-02-01"})], months=120)
    assert "missing.toml" in run("forecast", folder, "missing.toml").stderr


def test_the_json_has_both_tables_and_set_applies_to_every_plan(folder):
    launch = 'events.Launch={ times = 20, in = "2026-03-01", lasting = true }'
    arguments = ["--months", "3", "--json", "--set", launch, "--set", "as_of=2026-01-01"]
    answer = json.loads(run("forecast", folder, *arguments).stdout)
    assert [(row["plan"], row["reason"]) for row in answer["orders"]] == [("growing", "Launch"), ("steady", "Launch")]
    assert (answer["start"], answer["overdue"]) == ("2026-01-01", 0)
    for entry, row in zip(answer["plans"], answer["budget"], strict=True):
        alone = json.loads(run("forecast", entry["file"], *arguments).stdout)
        assert alone == {"question": "forecast"} | entry["forecast"]
        assert row["cost"] == pytest.approx(alone["cost"])
    assert answer["totals"][0]["cost"] == pytest.approx(sum(row["cost"] for row in answer["budget"]))


def test_the_text_has_the_order_the_tables_and_the_files(folder, monkeypatch):
    monkeypatch.chdir(folder)
    portfolio = sm.forecast(".", months=7)
    assert str(portfolio) == snapshot("""\
growing: Order 1 node by 2026-06-01, and 1 more by 2026-07-01. As of 2026-01-01,
no order is overdue.

order          plan     add  total nodes  added cost/year  reason  firm
by 2026-06-01  growing    1           11           +1,200  load    yes
by 2026-07-01  growing    1           12           +1,200  load    yes

runs out   plan     resource  now  limit
June 2026  growing  CPU       60%    80%

cost     2026-Q1  2026-Q2  2026-Q3*   total
growing    3,000    3,100     1,200   7,300
steady     3,000    3,000     1,000   7,000
total      6,000    6,100     2,200  14,300

The cost for January 2026 to July 2026 is 14,300. A star marks a partial
quarter.
- growing: The pass is not confirmed (state workload.alpha and
  workload.objects).
- growing: The load is assumed to grow by 100% per year.
- steady: No growth is known, so the load and the cost are constant.
- growing and steady: The prices have no currency, and are added as they are.
- growing and steady: The cost excludes storage and traffic.
- Summed: growing.toml and steady.toml.\
""")
    assert str(pickle.loads(pickle.dumps(portfolio))) == str(portfolio)
    assert portfolio.forecasts["growing"].full_text() in run("forecast", ".", "--months", "7", "--all").stdout


def test_the_chart_stacks_all_plans_although_it_has_few_colours():
    plans = [plan(f"_${index}$", STEADY | {"as_of": "2026-02-01"}, price=120 * index) for index in range(1, 11)]
    ax = sm.forecast(plans, months=5).plot()
    tops = [bar.get_y() + bar.get_height() for bar in ax.containers[-1]]
    assert tops == pytest.approx([2 * 5500, 3 * 5500])
    assert [label.get_text() for label in ax.get_xticklabels()] == ["2026\nQ1*", "2026\nQ2"]
    assert [text.get_text() for text in ax.get_legend().get_texts()][:3] == ["high cost", "others", r"_\$4\$"]
    assert plans[0].replace(title="Shop", growth=0.1).forecast().plot().get_title().startswith("Shop: ")
    plt.close("all")


def test_the_tables_and_the_chart_tell_the_two_costs_apart():
    uncertain = plan("A", DOUBLING | {"growth": {"p5": 0.1, "p50": 0.4, "p95": "100%"}})
    portfolio = sm.forecast(uncertain, on_demand=3)
    assert portfolio.forecasts["A"].on_demand == 3
    expected, high = total(portfolio, "cost_p50"), total(portfolio)
    assert expected < 0.95 * high
    printed = re.findall(r"^(expected|high) cost.*\n.*\ntotal.* (\S+)$", str(portfolio), re.MULTILINE)
    assert {name: float(cost.replace(",", "")) for name, cost in printed} == pytest.approx(
        {"expected": expected, "high": high}, rel=0.005
    )
    ax = portfolio.plot()
    assert sum(bar.get_height() for bar in ax.patches) == pytest.approx(expected)
    assert sum(segment[0, 1] for segment in ax.collections[0].get_segments()) == pytest.approx(high)
    plt.close("all")


def test_a_report_of_several_plans_needs_a_name_and_replaces_no_plan(folder):
    assert "-o" in run("report", folder).stderr
    steady = (folder / "steady.toml").read_bytes()
    assert run("report", folder, "-o", folder / "steady.toml").exit_code == 2
    assert (folder / "steady.toml").read_bytes() == steady


@pytest.mark.slow
def test_the_report_has_the_orders_the_budget_and_each_forecast(folder, tmp_path):
    write(folder / "tag.toml", STEADY, title="<b>Tag")
    for _ in range(2):  # it replaces its earlier version
        assert run("report", folder, "-o", tmp_path / "all.html").exit_code == 0
    page = (tmp_path / "all.html").read_text("utf-8")
    assert re.findall("<h[23]>(.*?) ?<", page) == [
        "The forecast of each plan",
        *("growing", "steady", "&lt;b&gt;Tag"),
    ]
    assert "<b>Tag" not in page
    assert ">38,200<" in page.partition("</header>")[0]
    assert page.count("<img") == 4


@pytest.mark.slow
@pytest.mark.parametrize(
    ("targets", "colour", "status"),
    [({}, "good", "No action"), ({"cost": 5000}, "bad", "Missed"), ({"read_p99": "1 ms"}, "bad", "Missed")],
)
def test_the_report_marks_a_missed_target_that_no_order_fixes(tmp_path, targets, colour, status):
    steady = plan("A", STEADY, targets=targets, latency={"read": {"p50": "5 ms", "p99": "9 ms"}})
    page = sm.forecast(steady, months=2).report(tmp_path / "all.html").read_text("utf-8")
    assert f'class="verdict" style="--colour: var(--{colour})"' in page
    assert re.findall("<h3>A <span.*?>(.*?)<", page) == [status]


def totals_beside_dollars(euro_plan):
    totals = sm.forecast([euro_plan, plan("ohio", STEADY, "$1200")]).totals
    return dict(totals[["currency", "cost"]].to_numpy())


@pytest.mark.parametrize("route", ["saved", "pickled", "half edited", "changed", "overridden"])
def test_a_plan_keeps_its_currency_without_its_file(tmp_path, route):
    path = write(tmp_path / "paris.toml", STEADY, "€50 / month" if route in ("changed", "overridden") else "€1200")
    paris = read_plan(path, {"cluster.price": 1200} if route == "overridden" else {})
    path.write_text("cluster = {", encoding="utf-8")
    if route == "pickled":
        path.unlink()
        paris = pickle.loads(pickle.dumps(paris))
    elif route != "half edited":
        paris = paris.replace(**{"cluster.price": 1200}) if route == "changed" else paris
        paris.to_toml(tmp_path / "copy.toml")
        assert read_plan(tmp_path / "copy.toml") == paris
        paris = read_plan(tmp_path / "copy.toml")
    assert paris.value("cluster.price") == 1200
    assert totals_beside_dollars(paris) == pytest.approx({"EUR": 12_000, "USD": 12_000})


def test_a_price_from_numpy_keeps_the_currency(tmp_path):
    paris = read_plan(write(tmp_path / "paris.toml", STEADY, "€900")).replace(**{"cluster.price": np.int64(1200)})
    assert totals_beside_dollars(paris) == pytest.approx({"EUR": 12_000, "USD": 12_000})


def test_an_hourly_price_is_questioned_in_any_currency(tmp_path):
    with pytest.raises(InputError, match="without a unit"):
        read_plan(write(tmp_path / "paris.toml", STEADY, "€1200")).replace(**{"cluster.price": 0.17})


def test_a_pickled_system_keeps_the_currency_of_its_store(tmp_path):
    write(tmp_path / "db.toml", STEADY, "€1200", latency={"read": "1 ms", "write": "1 ms"})
    system = 'workload.peak = 1\nrequests.get = { rate = 10, service = "web", calls = ["db"] }\nstores.db = "db.toml"\n'
    service = 'services.web = { nodes = 2, workers = 4, latency = "10 ms", price = 100 }'
    (tmp_path / "site.toml").write_text(system + service, encoding="utf-8")
    pickled = pickle.dumps(read_plan(tmp_path / "site.toml"))
    for file in tmp_path.glob("*.toml"):
        file.unlink()
    assert totals_beside_dollars(pickle.loads(pickled)) == pytest.approx({"EUR": 12_200, "USD": 12_000})


def test_a_piped_plan_keeps_its_currency(tmp_path, monkeypatch):
    content = write(tmp_path / "paris.toml", STEADY, "€1200").read_bytes()
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(content)))
    assert totals_beside_dollars(read_plan("-")) == pytest.approx({"EUR": 12_000, "USD": 12_000})


def test_a_currency_is_no_change_for_a_review_or_a_stored_sweep(tmp_path):
    path = tmp_path / "plan.toml"
    plain = read_plan(write(path, STEADY, "1200 / year"))
    in_euros = read_plan(write(path, STEADY, "€1200"))
    assert library_digest(in_euros) == library_digest(plain) is not None
    assert not differences(inputs_of(plain), inputs_of(in_euros))


@pytest.mark.slow
def test_a_fleet_keeps_what_each_forecast_assumes_about_its_growth():
    days = pd.date_range("2026-01-01", "2026-12-31")
    growth = 1.3 ** (np.arange(len(days)) / 365)
    load = {"history": pd.Series(5000 * growth + 50 * (days.day % 2), days, name="peak rps")}
    budget = pd.Series([100] * 6 + [180], pd.period_range("2026-12", periods=7, freq="M"), name="orders")
    plans = [
        plan("Fixed", load | {"data": "10 GB"}),
        plan("Measured", load | {"data_history": pd.Series(1e10 * growth, days, name="bytes")}),
        plan("Planned", STEADY | {"as_of": "2026-12-31", "growth": budget}),
    ]
    text = " ".join(str(sm.forecast(plans)).split())
    assert re.findall(r"- ([^.]*): Data is assumed not to grow", text) == ["Fixed"]
    assert says(text, snapshot("Planned: The last figure, of June 2027"))
    assert says(text, snapshot("Planned: In workload.growth"))
