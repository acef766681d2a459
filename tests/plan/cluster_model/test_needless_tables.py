"""Tables that take long to build are built only where a figure depends on them."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from scalemodel._planner.checks import missed_checks
from scalemodel.plan import Plan
from scalemodel.plan.cluster_model import hot_key_screen
from scalemodel.plan.cluster_model.design import design
from scalemodel.plan.cluster_model.state.guarantees import guarantees_of


@pytest.mark.parametrize("replicas", [1, 5, 7])
def test_guarantees_need_no_shares_of_a_ring(replicas, monkeypatch):
    plan = Plan.of(system="cassandra", workload={"rate": 100}, cluster={"nodes": 9, "zones": 1, "capacity": 1000})
    other_design = replace(plan.design, replicas=replicas)
    monkeypatch.setattr(design, "with_imbalance", Mock(side_effect=AssertionError))
    assert guarantees_of(other_design).write_copies == replicas // 2 + 1


def with_hot_key(read_fraction, system="cassandra"):
    """One key has 15,000 requests/s, and a node may do 7,000 operations/s."""
    return Plan.of(
        system=system,
        workload={"rate": 150_000, "read_fraction": read_fraction, "objects": 10**6, "hot_keys": {"hot": 0.1}},
        cluster={"nodes": 204, "zones": 3, "capacity": 10_000},
        targets={"utilisation": "70%"},
    )


def tried_keys(plan):
    model = plan.evaluate()._decision.planned
    return {key for remedy in model.remedies(next(missed_checks(model))) for key in remedy.change}


def test_a_large_cluster_tries_only_remedies_that_relieve_its_hot_key():
    assert tried_keys(with_hot_key(read_fraction=0.02)) == set(), "every replica does 14,700 writes/s"
    assert {"cache.objects", "consistency"} <= tried_keys(with_hot_key(read_fraction=0.98))


def test_a_remedy_that_only_relieves_a_hot_key_is_kept_for_combinations():
    """A cache takes the key's reads, but each replica still does 10,500 writes/s."""
    assert "cache.objects" in tried_keys(with_hot_key(read_fraction=0.3))


@pytest.mark.slow
@pytest.mark.weekly(unless=["cassandra-0.95"])
@pytest.mark.parametrize("read_fraction", [0.3, 0.6, 0.95])
@pytest.mark.parametrize("system", ["cassandra", "redis", "cockroachdb", "mongodb", "custom"])
def test_the_skipped_remedies_change_no_verdict(system, read_fraction, monkeypatch):
    verdict = str(with_hot_key(read_fraction, system).evaluate())
    monkeypatch.setattr(hot_key_screen, "MAX_SMALL_SIZE", 10**6)
    assert str(with_hot_key(read_fraction, system).evaluate()) == verdict
