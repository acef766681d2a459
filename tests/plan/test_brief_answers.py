"""A short answer shows what the plan asks about, and shows it once."""

import pandas as pd
import pytest
from click.testing import CliRunner

from scalemodel import Plan
from scalemodel.cli import main
from scalemodel.plan.evaluation.display.table import TableEntry, html_of
from scalemodel.plan.report.notebooks import named_originals, originals


def cassandra(workload=(), **targets):
    return Plan.of(
        system="cassandra",
        workload={"read_fraction": 0.7, **(dict(workload) or {"rate": 10_000, "peak": 2})},
        cluster={"nodes": 9, "zones": 3, "capacity": 10_000, "price": 1000},
        targets={"utilisation": 0.7, **targets},
    )


def words(answer):
    return " ".join(str(answer).split())


@pytest.mark.slow
@pytest.mark.parametrize(("question", "row"), [("tail_latency", "peak"), ("consistency", "(now)")])
def test_a_p95_with_a_target_is_the_last_column(question, row):
    plan = cassandra(read_p95="50 ms")
    frame = getattr(plan, question)().to_frame()
    (value,) = frame.loc[frame.iloc[:, 0].str.endswith(row), "read_p95_ms"]
    assert value == pytest.approx(1e3 * plan.evaluate().model.under(20_000).reads.quantile(0.95))
    assert list(frame) == [*getattr(cassandra(), question)().to_frame(), "read_p95_ms"]


@pytest.mark.slow
def test_more_nodes_first_offer_more_months():
    comparison = cassandra({"rate": 9000, "growth": 0.4}).compare(nodes=[9, 12, 15])
    assert [reason.partition(" offers ")[2].split()[:2] for reason in comparison.reasons[:2]] == [
        ["capacity", "for"]
    ] * 2


@pytest.mark.slow
def test_a_verdict_with_dated_orders_has_its_trade_off_once():
    plan = Plan.of(
        system="mongodb",
        workload={"rate": 6000, "growth": 0.5, "as_of": "2026-01-01", "read_fraction": 0.5},
        cluster={"nodes": 3, "zones": 3, "capacity": 10_000},
        targets={"utilisation": 0.7},
    )
    evaluation = plan.evaluate()
    assert evaluation._decision.advice_has_dates
    (tradeoff, *_) = evaluation.recommended.tradeoffs
    for text in (words(evaluation), evaluation._repr_html_(), evaluation.verdict):
        assert text.count(tradeoff) == 1


@pytest.mark.slow
@pytest.mark.parametrize(("column", "is_shown"), [("rps", False), ("load", True)])
def test_a_question_repeats_how_a_history_was_read_only_if_its_unit_is_assumed(column, is_shown):
    times = pd.date_range("2026-01-01", periods=24 * 120, freq="h")
    answer = cassandra({"history": pd.Series(5000.0 + 10 * times.hour, times, name=column)}).load_balance()
    assert ("was read as" in words(answer)) == is_shown
    assert "was read as" in words(answer.full_text())


@pytest.mark.slow
def test_a_varied_rf_is_shown_by_region_without_a_warning(tmp_path):
    path = (
        cassandra()
        .replace(**{"cluster.regions": ["us-east-1", "us-west-2", "eu-west-1"]})
        .to_toml(tmp_path / "db.toml")
    )
    result = CliRunner().invoke(main, ["compare", str(path), "--vary", "rf=1,2", "--all"], catch_exceptions=False)
    assert "replicas by region 1 + 1 + 1 2 + 2 + 2" in words(result.stdout)
    assert "per region" not in result.stderr


def test_only_a_long_text_may_break_in_a_notebook():
    texts = ["consistency", "w: majority, reads from the primary", "3-year reserved"]
    _, long_cell, short_cell = html_of([[TableEntry("")], list(map(TableEntry, texts))]).split("<td")[1:]
    assert ("nowrap" in long_cell, "nowrap" in short_cell) == (False, True)


def test_a_notebook_has_every_name_of_its_question():
    names = ["availability", "durability"]
    assert named_originals(names, originals()) == named_originals(["replicas-and-zones", "data-loss"], originals())
