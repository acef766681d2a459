"""Moves that searches combine: zones with a cache, and hardware with uncertain inputs."""

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel._planner import fix as fixes
from scalemodel.plan import Plan


def uncertain_primary(**workload):
    rate = {"p5": 3_000, "p50": 4_500, "p95": 7_000}
    data = {"objects": 300_000_000, "object_bytes": "1.5 kB", "alpha": 0.75}
    return Plan.of(
        system="postgresql",
        workload={"rate": rate, "peak": 1.8, "read_fraction": 0.8, **data, **workload},
        cluster={"nodes": 3, "zones": 3, "machine": "r7i.4xlarge", "disk": "800 GB", "iops": 4_000},
        targets={"utilisation": "70%", "tolerate": "zone", "confidence": 0.9},
    )


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("workload", [{}, {"growth": "20%"}])
def test_a_primary_with_uncertain_inputs_gets_hardware_for_the_confidence(workload):
    plan = uncertain_primary(**workload)
    evaluation = plan.evaluate()
    assert not evaluation.holds
    assert evaluation.recommended.disruption == "resize"
    assert evaluation.recommended.change["cluster.iops"] > 15_000  # what the median needs
    for option in evaluation.options:
        changed = plan.replace(**option.change).evaluate()
        assert changed.holds
        assert 0.9 <= option.chance <= changed.scenarios.kept
    assert evaluation.recommended.label in str(evaluation)


@pytest.mark.weekly
def test_the_options_for_uncertain_inputs_are_limited_like_any_others(monkeypatch):
    all_changes = [option.change for option in uncertain_primary().evaluate().options]
    monkeypatch.setattr(fixes, "MAX_OPTIONS", 1)
    assert len(all_changes) > 1
    assert [option.change for option in uncertain_primary().evaluate().options] == all_changes[:1]


@pytest.mark.parametrize(
    ("system", "rate", "cluster"),
    [("cassandra", 18_000, {"nodes": 9, "capacity": 7_000}), ("postgresql", 6_500, {"nodes": 3, "capacity": 10_000})],
)
def test_a_plan_with_uncertain_inputs_can_miss_its_lead_time(system, rate, cluster):
    """The sentence on the lead time names a step of the search, and the search asks for the verdict."""
    plan = Plan.of(
        system=system,
        workload={"rate": {"p5": 0.9 * rate, "p50": rate, "p95": 1.2 * rate}, "read_fraction": 0.8, "growth": "100%"},
        cluster={"zones": 3, **cluster},
        targets={"utilisation": "70%", "confidence": 0.9, "lead_time": "6 months"},
    )
    evaluation = plan.evaluate()
    assert (evaluation.holds, evaluation._decision.missed) == (False, ())
    assert says(" ".join(evaluation._missed_lines), snapshot("an order is overdue"))
    assert plan.replace(**evaluation.recommended.change).evaluate().holds


@pytest.mark.weekly
def test_optimize_combines_more_zones_with_a_cache():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 150_000, "read_fraction": 0.98, "objects": 10**7, "object_bytes": 500, "alpha": 0.6},
        cluster={"nodes": 12, "zones": 2, "capacity": 10_000, "price": 5_000},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    best = plan.optimize()
    assert best.change["cluster.zones"] == 3
    assert "cache" in best.change
    assert best.cost == pytest.approx(plan.replace(**{"cluster.zones": 3}).optimize().cost)
    assert best.cost < min(option.cost for option in plan.evaluate().options)
    assert plan.pareto(objectives=("cost", "utilisation")).change == best.change
    assert plan.explore().cost == pytest.approx(best.cost)
    assert plan.replace(**best.change).evaluate().holds


@pytest.mark.parametrize(("budget", "is_found"), [(1_000_000, True), (1, False)])
def test_the_best_design_of_a_system_says_whether_it_was_found(budget, is_found):
    plan = Plan.of(
        targets={"cost": budget},
        requests={"GET /": {"rate": 500, "service": "api"}},
        services={"api": {"nodes": 2, "workers": 1, "latency": "10 ms", "price": 1_000}},
    )
    best = plan.optimize()
    assert best.found is best.to_dict()["found"] is is_found


@pytest.mark.weekly
def test_a_faster_volume_competes_with_nodes_under_uncertain_inputs():
    rate = {"p5": 15_000, "p50": 22_000, "p95": 30_000}
    data = {"objects": 800_000_000, "object_bytes": "1.5 kB", "alpha": 0.65}
    plan = Plan.of(
        system="cassandra",
        workload={"rate": rate, "peak": 1.8, "read_fraction": 0.65, **data},
        cluster={"nodes": 12, "zones": 3, "machine": "m7i.4xlarge", "disk": "800 GB", "iops": 4_000},
        targets={"utilisation": "70%", "tolerate": "zone", "confidence": 0.9},
    )
    evaluation = plan.evaluate()
    nodes_alone = next(option for option in evaluation.options if option.change == evaluation._decision.fix.change)
    assert list(nodes_alone.change) == ["cluster.nodes"]
    assert evaluation.recommended.cost < 0.7 * nodes_alone.cost
    assert evaluation.recommended.chance >= 0.9
    assert plan.replace(**evaluation.recommended.change).evaluate().holds
