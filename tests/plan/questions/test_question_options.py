"""Every answer has the options of the one search, and recommends what the verdict recommends."""

import pytest
from inline_snapshot import snapshot
from paths import ROOT, TEST_PLANS
from shared_plans import shared_plan
from wording import says

from scalemodel.plan import Plan, read_plan
from scalemodel.plan.evaluation import decision

ORDERS = ROOT / "tests/data/starter/orders.toml"
TARGETS = {"utilisation": "70%", "tolerate": "zone"}


def read_heavy(**workload):
    data = {"objects": 10**8, "object_bytes": "1 kB", "alpha": 0.9}
    return Plan.of(
        system="cassandra",
        workload={"rate": 30_000, "read_fraction": 0.95, **data, **workload},
        cluster={"nodes": 24, "zones": 3, "capacity": 10_000, "price": 3_000},
        targets=TARGETS,
    )


@pytest.mark.weekly
def test_the_questions_about_one_plan_mark_the_same_option():
    plan = shared_plan(ORDERS)
    recommended = plan.evaluate().recommended
    assert recommended.change == {"cache.objects": 10, "cache.policy": "lfu"}
    for answer in (plan.hot_keys(), plan.cache_size(), plan.load_balance(), plan.load_tests()):
        assert answer.recommended == recommended
    assert plan.hot_keys().change == recommended.change
    assert plan.moving_data().change == {"cluster.nodes": 51}
    assert "scalemodel evaluate" in " ".join(plan.moving_data().reasons)


@pytest.mark.slow
def test_only_the_recommended_option_is_an_instruction_and_it_has_its_chance():
    answer = shared_plan(ORDERS).replace(rate=43_000, alpha=0.95).hot_keys()
    nodes, cache = answer.options
    assert (answer.change, cache.disruption) == (cache.change, "redesign")
    assert answer.decision.startswith(f"Use {nodes.label}, with a chance of {nodes.chance:.0%} to meet the targets:")
    assert f"is {nodes.label}, because that is less disruptive." in " ".join(answer.reasons)


@pytest.mark.slow
def test_a_cheaper_cache_is_listed_beside_the_recommended_option():
    answer = shared_plan(ORDERS).cache_size()
    recommended, cache, _ = answer.options
    assert (cache.change, cache.cost, cache.disruption) == (answer.change, answer.cost, "redesign")
    assert cache.cost < recommended.cost
    assert answer._moves == ["nodes", "cache"]
    assert answer.decision.startswith("The best cache")
    assert recommended.label in answer.decision


@pytest.mark.weekly
def test_the_headroom_has_all_moves_of_a_cluster_and_of_a_system():
    for path in (ORDERS, ROOT / "data" / "systems" / "shop.toml"):
        plan = shared_plan(path)
        evaluation = plan.evaluate()
        answer = plan.headroom()
        assert (answer.options, answer._moves) == (evaluation.options, evaluation._decision.moves)
        assert plan.tail_latency().recommended == evaluation.recommended


def test_the_answers_about_a_plan_share_the_search_of_its_verdict(monkeypatch):
    choices = []
    find_fixes = decision.find_fixes

    def recording(model, choice, *arguments):
        choices.append(choice)
        return find_fixes(model, choice, *arguments)

    monkeypatch.setattr(decision, "find_fixes", recording)
    plan = read_plan(ORDERS)
    for name in ("headroom", "hot-keys", "moving-data"):
        assert plan._ask(name).options
    assert len(choices) == 1


@pytest.mark.weekly
def test_price_alone_does_not_make_a_new_cache_the_recommendation():
    answer = read_heavy().cache_size()
    keep, cache = answer.options
    assert (keep.recommended, keep.change) == (True, {})
    assert cache.change == answer.change
    assert cache.cost < 0.95 * answer._numbers["cost_without_cache"]
    assert says(answer.tradeoffs[0], snapshot("reads may be stale"))


@pytest.mark.weekly
def test_a_saving_that_a_cold_cache_would_overload_is_not_recommended():
    answer = read_heavy().replace(**{"cache.bytes": "100 MB"}).cache_size()
    assert answer.tradeoffs == ["requests fail with a cold cache"]
    assert answer.recommended.change == {}


@pytest.mark.weekly
def test_a_new_cache_must_save_five_percent():
    """A cache spares three cheap nodes, and none of the traffic that makes up most of the cost."""
    workload = {"rate": 20_000, "peak": 3, "read_fraction": 0.8, "objects": 10**8, "object_bytes": "1 kB", "alpha": 0.9}
    cluster = {"nodes": 6, "zones": 3, "capacity": 80_000, "price": 200}
    plan = Plan.of(system="cassandra", workload=workload, cluster=cluster, targets=TARGETS)
    answer = plan.cache_size()
    assert 0.95 < answer._numbers["cost"] / answer._numbers["cost_without_cache"] < 0.98
    assert answer.change == plan.optimize().change == {}


@pytest.mark.slow
def test_optimize_and_the_question_find_the_same_cache():
    plan = read_heavy()
    assert plan.cache_size().cost == pytest.approx(plan.optimize().cost)


@pytest.mark.weekly
def test_no_design_is_called_the_cheapest_if_a_faster_volume_costs_less():
    data = {"objects": 10**9, "object_bytes": "500 B", "alpha": 0.9}
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 8_000, "peak": 2.5, "read_fraction": 0.85, **data},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.4xlarge", "disk": "1 TB", "iops": 12_000},
        targets=TARGETS,
    )
    answer, cheapest = plan.evaluate(), plan.optimize()
    assert list(answer.recommended.change) == ["cluster.iops"]
    assert cheapest.cost <= min(option.cost for option in answer.options)
    assert cheapest.design.cache is None


@pytest.mark.weekly
def test_the_nodes_behind_a_cache_last_until_the_horizon():
    plan = read_heavy(growth=2.0)
    answer = plan.cache_size()
    changed = plan.replace(**answer.change)
    assert changed.replace(rate=3 * 30_000, growth=0.0).evaluate().holds
    assert answer.cost == answer._numbers["cost"] == pytest.approx(changed.evaluate().cost)
    more_nodes = next(option for option in plan.evaluate().options if option.change.keys() == {"cluster.nodes"})
    assert answer._numbers["cost_without_cache"] == pytest.approx(more_nodes.cost)
    assert says(" ".join(answer.reasons), snapshot("sized for the load in {} months"), 12)
    for_today = plan.replace(**{"explore.horizon": 0}).cache_size()
    assert for_today._numbers["nodes_without_cache"] < answer._numbers["nodes_without_cache"]
    assert "sized for" not in " ".join(for_today.reasons)


@pytest.mark.weekly
def test_sizes_for_a_later_load_name_its_month():
    answer = shared_plan(ROOT / "notebooks" / "growing.toml").cache_size()
    assert says(answer.decision, snapshot("(now {}) for the load until November {}."), 9, 2027)


def test_a_question_that_does_not_apply_has_no_options():
    answer = shared_plan(TEST_PLANS / "questions" / "redis.toml").cache_size()
    assert (answer.options, answer.recommended, answer.to_dict()["moves"]) == ([], None, [])


@pytest.mark.slow
def test_the_chart_says_when_no_cache_size_is_enough():
    workload = {"rate": 100_000, "read_fraction": 0.2, "objects": 10**6, "object_bytes": "1 kB", "alpha": 0.99}
    ax = Plan.of(system="dynamodb", workload=workload, targets={"utilisation": "80%"}).cache_size().plot()
    ax.figure.canvas.draw()
    assert [text.get_text() for text in ax.texts] == ["No cache size meets the targets"]
