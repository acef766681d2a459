"""A report opens with the comparison of the alternatives, which says that a new region is given clients."""

import re
from itertools import combinations

import matplotlib.pyplot as plt
import pytest
from click.testing import CliRunner
from paths import ROOT

from scalemodel.cli import main
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.report.actions import Urgency
from scalemodel.plan.report.choice import alternative_text, chosen_alternative, comparison_with_fix
from scalemodel.plan.report.first_page import summary
from scalemodel.plan.report.page import page_parts, render_page
from scalemodel.plan.report.sections import Status, alternatives_sections
from scalemodel.plan.wording.text import per_year

EQUAL_SHARE = "Each new region is assumed to get an equal share of the clients."
REGIONS = ["eu-west-1", "eu-west-2", "eu-central-1"]
TRIPS = [{"between": pair, "seconds": "15 ms"} for pair in map(list, combinations(REGIONS, 2))]


def database(alternatives, workload=(), regions=REGIONS[:1]):
    return Plan.of(
        system="mongodb",
        workload={"rate": 1000, "peak": 1, "read_fraction": 0.8, **dict(workload)},
        cluster={"nodes": 3, "zones": 3, "capacity": 3000, "price": 1000, "regions": regions, "round_trips": TRIPS},
        targets={"utilisation": "70%"},
        alternatives=alternatives,
    )


SPREAD = {"spread": {"cluster": {"regions": REGIONS}}}
FASTER = {"faster": {"cluster": {"capacity": 6000}}}


@pytest.mark.parametrize(
    ("plan", "is_assumed"),
    [
        (lambda: database(SPREAD), True),
        (lambda: database(SPREAD, {"regions": {"eu-west-1": "100%"}}), False),
        (lambda: database(FASTER), False),
        (lambda: database(FASTER, regions=REGIONS), False),
        (lambda: database({"fewer": {"cluster": {"regions": REGIONS[:1]}}}, regions=REGIONS), False),
    ],
)
def test_a_comparison_names_the_assumed_clients_of_a_new_region(plan, is_assumed):
    comparison = plan().compare()
    for text in (str(comparison), " ".join(comparison.to_dict()["notes"]), comparison.full_text()):
        assert " ".join(text.split()).count(EQUAL_SHARE) == is_assumed


@pytest.mark.slow
@pytest.mark.parametrize("workload", [{}, {"growth": "200%", "as_of": "2026-01-01"}], ids=["steady", "growing"])
@pytest.mark.parametrize("is_plan_best", [False, True])
def test_page_1_has_the_comparison_after_any_orders_for_the_best_design(tmp_path, workload, is_plan_best):
    price = {"price": 3000} if is_plan_best else {}  # above the cost of the six nodes that growth needs
    alternatives = {name: {"cluster": tables["cluster"] | price} for name, tables in (SPREAD | FASTER).items()}
    plan = database(alternatives, workload)
    first_page, _, rest = plan.report(tmp_path / "plan.html").read_text("utf-8").partition("</header>")
    before, _, comparison = first_page.partition("Which alternative is best?")
    assert ("Steps over time" in before) == (bool(workload) and is_plan_best) == ("Cost today" in before)
    assert ("Use the alternative" in before) != is_plan_best
    assert ("Steps over time" in first_page + rest.partition("<nav")[0]) == bool(workload)
    assert all(text in comparison for text in ('<th scope="row">spread', "faster", EQUAL_SHARE, "<img"))
    assert first_page.count("<img") == 1
    assert "Cost per year, by part" in rest.partition("<nav")[0]


def overloaded(**alternatives):
    """Return nine PostgreSQL nodes whose primary is too busy."""
    return Plan.of(
        system="postgresql",
        workload={"rate": 15_000, "peak": 2, "read_fraction": 0.8, "data": "100 GB"},
        observed={"rate": 30_000, "nodes": 9, "machine": "r6i.4xlarge", "cpu": "90%"},
        cluster={"nodes": 9, "zones": 3, "machine": "r6i.4xlarge"},
        targets={"utilisation": "70%"},
        alternatives={name: {"cluster": cluster} for name, cluster in alternatives.items()},
    )


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [3, 12])
def test_the_recommendation_is_the_best_row_with_its_size_and_cost(nodes):
    plan = overloaded(bigger={"nodes": nodes, "machine": "r6i.8xlarge"})
    fix, alternative = plan.evaluate().recommended, plan.compare().options[1]
    parts = page_parts(plan, plan._ask)
    page = parts["summary"]
    best = min(fix, alternative, key=lambda option: option.cost)
    assert (best is alternative) == (nodes == 3) == page.recommends_alternative
    assert re.search(rf"\b{best.nodes} (r6i.8xlarge )?nodes", page.recommendation)
    assert per_year(best.cost, "USD") in page.recommendation
    opening = '"bigger"' if best is alternative else f'Of the compared options, "planner: {fix.label}"'
    assert page.comparison.decision.startswith(opening)
    assert any("reads may be stale" in reason for reason in page.comparison.reasons) == (best is fix)
    assert len(page.comparison.frame) == 3
    assert any(option.recommended for option in page.options) <= (best is fix)
    (action,) = (action for action in parts["actions"] if action.urgency == Urgency.TARGETS)
    assert page.recommendation.startswith(action.text.removesuffix("."))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("capacity", "best"), [(5_000, "other, with 11 nodes"), (4_500, "planner: 11 nodes"), (10_000, "other")]
)
def test_a_cheaper_alternative_wins_only_if_it_lasts_as_long_as_the_planners_fix(capacity, best):
    """Six nodes of 5,000 operations/s are 60% busy. The load doubles, so they reach 70% within three months.

    In a year, it needs 11 of these nodes for 11,000, or 12 of the slower ones for 11,400.
    """
    plan = Plan.of(
        workload={"rate": 18_000, "peak": 1, "growth": "100%", "as_of": "2026-01-01", "objects": 10**9, "alpha": 0},
        cluster={"nodes": 6, "capacity": 5_000, "price": 1000},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": "70%"},
        alternatives={"other": {"cluster": {"capacity": capacity, "price": 950}}},
    )
    assert plan.compare().best == "other"
    comparison = comparison_with_fix(plan, plan.evaluate())
    overview, _ = alternatives_sections(comparison, plan.evaluate())
    plt.close("all")
    lasts = best == "other"
    assert comparison.best == best
    assert (chosen_alternative(comparison) is None) == best.startswith("planner")
    assert ("because cheaper ones run out sooner" in overview.decision) != lasts
    assert [reason.split('"')[1] for reason in overview.reasons] == ([] if lasts else ["other", "current"])
    assert all("March 2026" in reason for reason in overview.reasons[1:])


@pytest.mark.slow
def test_the_later_pages_follow_a_recommended_alternative():
    plan = database(FASTER | {"slower": {"cluster": {"capacity": 1000}}}, {"growth": "200%", "as_of": "2026-01-01"})
    parts = page_parts(plan, plan._ask)
    (forecast,) = (section for section in parts["plan_sections"] if section.name == "forecast")
    assert forecast.status == Status.REPLACED
    assert plan.forecast().decision in forecast.reasons[0]
    assert "and run any others on demand" in plan.forecast().full_text().replace("\n  ", " ")
    assert not any("run any others on demand" in reason for reason in forecast.reasons)
    first_page, _, rest = render_page(**parts).partition("</header>")
    assert "Order " not in rest.partition("<nav")[2].partition("</nav>")[0]
    assert [reason.partition(":")[0] for reason in parts["summary"].comparison.reasons] == ['"slower" fails']
    assert re.findall('<tr class="recommended"><th scope="row">(.*?)<', first_page) == ["faster"]
    assert "growth of 200% per year" in first_page


@pytest.mark.slow
@pytest.mark.parametrize(
    ("nodes", "machine", "winner", "drawback"),
    [
        (15, "m6gd.4xlarge", "Other", "ARM instead of x86"),
        (30, "r6a.4xlarge", "planner: 12 nodes", "needs a load test"),
    ],
)
def test_a_cheaper_option_of_the_planner_is_explained_on_page_1(nodes, machine, winner, drawback):
    """The planner recommends 12 of today's nodes. Fifteen of the alternative's cost less, and 30 cost more."""
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 20_000, "peak": 2, "data": "100 GB", "growth": "40%", "as_of": "2027-01-10"},
        cluster={"nodes": 6, "zones": 3, "machine": "r6i.2xlarge"},
        observed={"rate": 40_000, "nodes": 6, "machine": "r6i.2xlarge", "cpu": "60%"},
        targets={"utilisation": "70%", "tolerate": "zone"},
        explore={"machine": ["r6i.2xlarge", machine]},
        alternatives={"Other": {"cluster": {"nodes": nodes, "machine": "m6i.2xlarge"}}},
    )
    verdict = plan.evaluate()
    assert min(verdict.options, key=lambda option: option.cost).label == machine
    overview, _ = alternatives_sections(comparison_with_fix(plan, verdict), verdict)
    assert overview.frame.iloc[overview.best_row, 0] == winner
    assert any(machine in reason and drawback in reason for reason in overview.reasons)
    assert overview.decision.startswith("Of the compared options")


def test_a_pass_that_is_not_confirmed_does_not_meet_all_targets():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 40_000, "peak": 2, "read_fraction": 0.7, "objects": 2e9, "object_bytes": 1000, "alpha": 0.5},
        cluster={"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"},
        targets={"utilisation": 0.7, "tolerate": "zone"},
    )
    comparison = plan.compare(nodes=[3, 12])
    assert [(option.holds, option.confirmed) for option in comparison.options] == [(False, False), (True, False)]
    assert "would pass, but is not confirmed" in comparison.title
    assert "meets all targets" not in comparison.decision
    assert "would pass, but is not confirmed" in alternative_text(comparison._passing[0], comparison)


def test_a_wrong_alternative_stops_the_report(tmp_path):
    path = overloaded(fine={"nodes": 3}).to_toml(tmp_path / "plan.toml")
    path.write_text(path.read_text("utf-8") + "\n[alternatives.wrong.cluster]\nnodse = 3\n", encoding="utf-8")
    compared = CliRunner().invoke(main, ["compare", str(path)])
    reported = CliRunner().invoke(main, ["report", str(path), "--output", str(tmp_path / "plan.html")])
    assert (reported.exit_code, reported.stderr) == (2, compared.stderr)
    assert "nodse" in reported.stderr
    assert not (tmp_path / "plan.html").exists()


@pytest.mark.slow
def test_orders_are_related_to_the_recommended_size():
    evaluation = read_plan(ROOT / "notebooks" / "orders.toml").evaluate()
    page = summary(evaluation, "")
    plt.close("all")
    assert page.recommendation.startswith("Order")
    assert f"steps to the recommended design ({evaluation.recommended.label})" in page.recommendation
