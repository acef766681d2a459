"""One decision about a plan: verdict, bullets and tables agree, and every design in them does what it says."""

import pytest
from inline_snapshot import snapshot
from paths import ROOT, TEST_PLANS
from shared_plans import shared_plan
from wording import says

from scalemodel.plan import evaluate, optimize

PLANS = sorted((TEST_PLANS / "questions").glob("*.toml"))
CHANGES = {
    "as it is": {},
    "two replicas": {"placement.replicas": 2},
    "two zones": {"cluster.zones": 2},
    "one zone": {"cluster.zones": 1},
    "growth": {"workload.growth": 0.4, "cluster.nodes": 60},
    "uniform keys": {"workload.alpha": 0.0, "workload.growth": 0.4},
    "far too large a load": {"workload.rate": 400_000},
    "far too many nodes": {"workload.rate": 4_000},
}


@pytest.mark.slow
@pytest.mark.weekly(unless=["etcd"])
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_one_decision_for_each_store(path):
    agrees(shared_plan(path))


@pytest.mark.slow
@pytest.mark.weekly(unless=["far too many nodes"])
@pytest.mark.parametrize("change", CHANGES)
def test_one_decision_for_each_cluster(change):
    agrees(shared_plan(ROOT / "tests/data/starter/orders.toml").with_values(CHANGES[change]))


def agrees(plan):
    answer, verdict = plan.recommend(), plan.evaluate()
    assert answer.decision == f"{verdict.title}. {verdict.advice}".strip().removesuffix(".")
    for name, design in answer.designs.items():
        if name != "as planned":
            assert evaluate(design, answer.workload, plan.targets).holds, name
    assert answer.options[: len(verdict.options)] == verdict.options
    costs = answer.to_frame().set_index("design")["cost"]
    if answer.cheapest.found:
        best = answer.part("designs").kept.iloc[0]
        assert answer.cheapest.best.model.cost <= best["cost"] / 0.95  # a new cache must save 5%
        meeting = [name for name in costs.index if evaluate(answer.designs[name], answer.workload, plan.targets).holds]
        assert costs[meeting].min() <= answer.cheapest.best.model.cost / 0.99
    cheaper = [reason for reason in answer.reasons if reason.startswith("The cheapest design has ")]
    assert bool(cheaper) == ("cheapest" in answer.designs)


@pytest.mark.slow
def test_the_tradeoffs_of_the_cheapest_design_are_reported():
    plan = shared_plan(TEST_PLANS / "sessions.toml").replace(rate=20_000)
    best = optimize(plan.savings, plan.workload, plan.targets).design
    assert (best.replicas, str(best.consistency)) == (3, "LOCAL_QUORUM")  # writes at ONE are cheaper, but can be lost
    with_stale_reads = plan.with_values({"explore.consistency": [["ONE", "LOCAL_QUORUM"], "LOCAL_QUORUM"]})
    reason = with_stale_reads.recommend().reasons[2]  # after the guesses and the finding
    assert "can lose acknowledged writes" not in reason
    assert says(reason, snapshot("reads may be stale"))
    assert says(reason, snapshot("could change these settings: nodes and consistency"))
