"""The opening of each notebook answers for each example plan, whatever its store."""

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from notebooks.test_other_clusters import PLANNERS, UNKNOWN, code, run, run_for_text
from paths import ROOT

EXAMPLES = sorted((ROOT / "notebooks").glob("*.toml"))

pytestmark = pytest.mark.slow


def first_answer(path, plan):
    parameters, opening, *_ = code(path)
    names = {}
    run(parameters.source, names)
    names["plan"] = plan.name
    try:
        with mpl.rc_context({"backend": "agg"}):
            return run_for_text(opening.source, names)
    except Exception as error:
        error.add_note(f"with plan = {plan.name!r}")
        raise
    finally:
        plt.close("all")


@pytest.mark.weekly(unless=["18"])
@pytest.mark.parametrize("path", PLANNERS, ids=lambda path: path.name[:2])
def test_an_opening_answers_for_each_example_plan(path, monkeypatch):
    monkeypatch.chdir(path.parent)
    answers = {plan.name: first_answer(path, plan) for plan in EXAMPLES}
    assert {name: text for name, text in answers.items() if not text.strip() or UNKNOWN.search(text)} == {}
