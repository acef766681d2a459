"""The actions and statuses of a report, and its first page for plans of each kind."""

import html
import re

import pytest
from inline_snapshot import snapshot
from paths import ROOT
from shared_plans import shared_plan
from wording import says

from scalemodel.plan import Plan, read_plan
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.report.actions import Action, Urgency, recommendation, verdict_actions
from scalemodel.plan.report.first_page import MAX_ACTIONS, fit_to_sheet, summary
from scalemodel.plan.report.page import page
from scalemodel.plan.report.plan_keys import names_key
from scalemodel.plan.report.sections import Status, question_section, with_keys_moved
from scalemodel.plan.wording.note import Note

SYSTEMS = ROOT / "data" / "systems"


@pytest.fixture(scope="module")
def growing():
    return shared_plan(ROOT / "notebooks" / "growing.toml")


def small_plan(**targets):
    return Plan.of(
        system="cassandra",
        workload={"rate": 15_000, "peak": 1, "read_fraction": 1},
        cluster={"nodes": 6, "zones": 3, "capacity": 5_000, "price": 1_000},
        targets={"utilisation": "70%", **targets},
    )


@pytest.mark.parametrize("path", sorted(SYSTEMS.glob("*.toml")), ids=lambda path: path.stem)
def test_each_example_system_has_a_cost(path):
    verdict = read_plan(path).evaluate()
    assert verdict.cost > 0
    assert not verdict._decision.bill.unpriced


@pytest.mark.weekly
def test_page_1_of_a_system_has_its_cost_and_draws_the_situation_of_its_finding():
    plan = shared_plan(SYSTEMS / "shop.toml")
    first_page, rest = html.unescape(page(plan, plan._ask)).replace("\N{NO-BREAK SPACE}", " ").split("</header>")
    assert says(first_page, snapshot("Fails with one node down"))
    assert "(peak, 1 node down)</figcaption>" in first_page
    assert says(first_page, snapshot("Recommendation: Use {} nodes for reviews, {} nodes for mailer."), 5, 5)
    assert f"${round(plan.evaluate().recommended.cost, -2):,.0f}" in first_page
    before_appendix, appendix = rest.split('<section id="appendix">')
    assert "services.reviews.nodes = 5" in appendix
    assert "services.reviews" not in first_page + before_appendix


@pytest.mark.slow
def test_page_1_of_a_growing_plan_says_how_its_history_was_read_and_when_it_exceeded_the_limit(growing):
    verdict = growing.evaluate()
    first_page = summary(verdict, growing.description)
    assert Note(verdict.files_read[0], "file") in first_page.assumptions
    assert "November 2026" in first_page.finding
    assert not first_page.options
    assert "cost/year" in " ".join(first_page.steps), "without options, the steps have the costs"
    first_order = next(verdict_actions(verdict, verdict))
    assert growing.forecast().to_dict()["steps"][0]["order_by"] in first_order.text


@pytest.mark.slow
def test_the_cache_of_a_growing_plan_is_a_dated_comparison_without_a_second_cost_of_the_same_nodes(growing):
    section = question_section(QUESTIONS["cache-size"], growing._ask, growing.evaluate())
    assert (section.status, section.action, section.frame) == (Status.COMPARISON, None, None)
    assert re.search(r"It is sized for the load until \w+ 20\d\d", section.decision)
    text = " ".join([section.decision, *section.reasons])
    assert "resize" not in text
    assert text.count("$") == 1


@pytest.mark.weekly
def test_an_action_of_a_growing_plan_leaves_the_size_to_the_recommendation(growing):
    section = question_section(QUESTIONS["recovery"], growing._ask, growing.evaluate())
    assert (section.status, section.action.text) == (Status.UNSTATED, "Use a retry budget in the clients.")
    assert "nodes" not in section.decision


def test_a_plan_that_needs_no_change_has_no_action_for_its_targets():
    verdict = small_plan().replace(nodes=12).evaluate()
    assert recommendation(verdict) == "No change needed."
    assert all(action.urgency != Urgency.TARGETS for action in verdict_actions(verdict, verdict))
    assert summary(verdict, "").costs == {"part": ["nodes", "total"], "now": ["12,000", "12,000"]}


@pytest.mark.parametrize("service", ["cache.front", "front"])
def test_the_recommendation_is_the_first_order_even_if_a_name_looks_like_a_key(service):
    verdict = Plan.of(
        workload={"growth": 0.5, "as_of": "2026-12-01"},
        requests={"GET /": {"rate": 1_200, "service": service}},
        services={service: {"nodes": 2, "capacity": 1_000, "latency": 0.005}},
        targets={"utilisation": "70%"},
    ).evaluate()
    first_page = summary(verdict, "")
    assert first_page.recommendation.startswith(f"Order 1 more node for {service} by ")
    assert first_page.finding


def test_a_fix_beyond_the_budget_is_the_first_action_without_being_called_enough():
    verdict = small_plan(cost=6_000).evaluate()
    action = next(verdict_actions(verdict, verdict))
    assert (action.urgency, action.reason) == (Urgency.TARGETS, "")
    assert "cost target" in action.text


def test_notes_that_name_keys_move_to_the_appendix_whole():
    plan = small_plan().replace(nodes=12)
    section = question_section(QUESTIONS["moving-data"], plan._ask, plan.evaluate())
    moved = with_keys_moved(section)
    assert any("workload.object_bytes" in note for note in moved.key_notes)
    assert sorted([*moved.reasons, *moved.notes, *moved.key_notes]) == sorted([*section.reasons, *section.notes])
    assert not any(map(names_key, moved.reasons))


def test_page_1_takes_only_the_actions_that_fit():
    short_action = Action(Urgency.DATA, "Take backups.")
    long_action = short_action._replace(reason=500 * "x")
    first_page = summary(small_plan().evaluate(), "")._replace(assumptions=10 * [Note("An assumption.")])
    roomy_page, short_count = fit_to_sheet(first_page, 10 * [short_action])
    full_page, long_count = fit_to_sheet(first_page, 10 * [long_action])
    assert (short_count, len(roomy_page.assumptions)) == (MAX_ACTIONS, 10)
    assert long_count == 4
    assert len(full_page.assumptions) < 10


def test_a_pass_that_is_not_confirmed_does_not_recommend_doing_nothing():
    cluster = {"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"}
    plan = Plan.of(system="cassandra", workload={"rate": 100_000}, cluster=cluster, targets={"utilisation": "70%"})
    verdict = plan.evaluate()
    assert (verdict.holds, verdict.confirmed) == (True, False)
    assert recommendation(verdict).startswith("Confirm the assumed defaults.")
