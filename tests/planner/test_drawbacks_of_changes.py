"""A change has the same trade-offs, whether `evaluate` or a search finds it."""

import pytest
from inline_snapshot import snapshot
from paths import TEST_PLANS

from scalemodel._planner import fix as fixes
from scalemodel._planner.moves import CACHE, MoveChoice
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.evaluation.evaluate import decide


def primary(nodes):
    return Plan.of(
        system="postgresql",
        workload={"rate": 500, "read_fraction": 0.8},
        cluster={"nodes": nodes, "zones": 1, "capacity": 10_000, "price": 1_000},
    )


def test_fewer_nodes_name_the_replicas_and_the_failure_that_they_give_up():
    plan = primary(3)
    keep, smaller = plan.evaluate().options
    assert (keep.tradeoffs, smaller.change) == ([], {"cluster.nodes": 1})
    assert smaller.tradeoffs == ["the data has fewer replicas", "requests fail with one node down"]
    best = plan.optimize()
    assert best.change == smaller.change
    assert best.tradeoffs == best.recommended.tradeoffs == smaller.tradeoffs


def test_more_replicas_name_the_stale_reads_of_a_fixed_quorum():
    """Two reads and two writes overlap among three replicas, and not among four."""
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 100, "read_fraction": 0.5},
        cluster={"nodes": 12, "capacity": 10_000},
        consistency={"reads": 2, "writes": 2},
        targets={"tolerate": ["node", "node"]},
    )
    option = plan.evaluate().recommended
    assert option.change == {"placement.replicas": 4}
    assert option.tradeoffs == ["reads may be stale", "every write goes to more replicas"]


def test_stale_reads_are_named_once_if_replicas_and_a_cache_both_cause_them():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 100, "objects": 10**6, "alpha": 1.0},
        cluster={"nodes": 4, "capacity": 10_000},
        consistency={"reads": 2, "writes": 2},
    )
    best = plan.optimize("nodes", replicas=[4], cache=[10**5])
    assert sum("reads may be stale" in clause for clause in best.tradeoffs) == 1


def test_a_step_of_a_forecast_says_that_a_replica_set_must_be_sharded():
    plan = Plan.of(
        system="mongodb",
        workload={"rate": 5_000, "read_fraction": 0.5, "growth": 1.5},
        cluster={"nodes": 3, "capacity": 10_000},
        targets={"utilisation": "70%"},
    )
    first_step = plan.forecast().to_dict()["steps"][0]
    assert first_step["tradeoffs"] == plan.evaluate().recommended.tradeoffs
    assert first_step["tradeoffs"] == ["the data must be sharded, so the application needs a shard key"]


@pytest.mark.slow
def test_a_search_of_a_system_names_the_loss_of_local_disks_once():
    plan = read_plan(TEST_PLANS / "corpus" / "system_observed.toml")
    best = plan.optimize(**{"db.machine": ["i4g.2xlarge"]})
    assert best.tradeoffs == ["ARM instead of x86; a stopped machine loses the data on its local disks"]


def test_a_new_cache_says_that_requests_fail_while_it_is_cold():
    """One primary serves 10,000 operations per second, so 30,000 overload it without its cache."""
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 30_000, "read_fraction": 0.999, "objects": 10**8, "alpha": 1.0},
        cluster={"nodes": 3, "capacity": 10_000},
    )
    decision = decide(plan)
    search = decision.search_with(MoveChoice(frozenset({CACHE.name})), decision.horizon)
    option = decision.option_of(search.recommended, is_recommended=True)
    assert "cache.objects" in option.change
    assert option.tradeoffs[-1] == snapshot("requests fail with a cold cache")


def test_the_failures_of_a_change_are_computed_on_first_use(monkeypatch):
    monkeypatch.setattr(fixes, "uncovered", lambda _: pytest.fail("computed for a candidate"))
    assert primary(1).replace(**{"workload.rate": 12_000, "cluster.nodes": 3}).evaluate()._decision.search.options
