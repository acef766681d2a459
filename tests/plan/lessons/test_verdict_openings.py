"""The first answers on a whole cluster or system are short, and give their reason."""

import re
import tomllib

import matplotlib.pyplot as plt
import nbformat
import pytest
from answer_length import MAX_WORDS_OF_DECISION
from notebooks.test_other_clusters import run_for_text
from notebooks.test_own_numbers import path_of
from paths import ROOT, TEST_PLANS

from scalemodel import Plan, read_plan
from scalemodel.plan import Lesson

pytestmark = pytest.mark.slow

SHOP = "../data/systems/shop.toml"


def opening(plan, example):
    lesson = Lesson.read(plan, example, None)
    text = run_for_text("lesson.show(lesson.plan.evaluate())", {"lesson": lesson})
    plt.close("all")
    return text.rpartition("\n- ")[0]


def plan_to_copy(number):
    text = "\n".join(cell.source for cell in nbformat.read(path_of(number), 4).cells)
    return re.search(r"(?s)```toml\n(.*?)```", text)[1], text


def test_a_failure_comes_with_its_change_and_its_cause():
    text = opening(None, "orders.toml")
    assert text.startswith("**The example fails the capacity check.** Recommended: 21 nodes. Fails with one zone down")


def test_a_pass_that_is_not_confirmed_names_the_reading_that_confirms_it(tmp_path):
    tables, notebook_text = plan_to_copy("00")
    path = tmp_path / "mine.toml"
    path.write_text(tables, encoding="utf-8")
    text = opening(path, "orders.toml")
    assert text.startswith("**Your plan is not confirmed to pass the capacity check.** It meets its targets with")
    assert "Set `cluster.cpu`" in text
    assert "no change" not in text

    reading = re.search(r"`(observed = \{.*?\})`", notebook_text)[1]
    path.write_text(f"{reading}\n{tables}", encoding="utf-8")
    assert opening(path, "orders.toml").startswith("**Your plan passes the capacity check.**")


def test_the_system_to_copy_has_a_cache_and_meets_its_targets():
    tables = tomllib.loads(plan_to_copy("16")[0])
    evaluation = Plan.of(**tables).evaluate()
    rates = evaluation.components.query("situation == 'today'").set_index("component")["rate"]
    assert rates["products"] == pytest.approx(0.2 * rates["cache"])
    assert {"utilisation", "tolerate"} <= tables["targets"].keys()
    assert evaluation.confirmed


@pytest.mark.weekly(unless=["shop"])
@pytest.mark.parametrize("path", sorted((ROOT / "data" / "systems").glob("*.toml")), ids=lambda path: path.stem)
def test_the_first_answer_on_a_system_is_short_and_names_the_bottleneck(path, request):
    text = opening(path, SHOP)
    component = read_plan(path).headroom().component  # none saturates under a fixed number of users
    assert f"{component} saturates first" in text if component else "saturates" not in text
    if path.stem == "clickstream":
        request.applymarker(pytest.mark.xfail(reason="the miss of a consumer comes with its advice", strict=True))
    assert len(text.split()) <= MAX_WORDS_OF_DECISION


def test_a_serverless_store_is_sized_in_partitions():
    sensitivity = read_plan(TEST_PLANS / "questions" / "dynamodb.toml").sensitivity()
    assert "partitions are enough" in sensitivity.title
    assert not re.search(r"nodes? (is|are) enough", str(sensitivity))
