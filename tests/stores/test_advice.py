"""The advised change is applied: the plan then meets its targets, and with one step fewer nodes it does not."""

import pytest
from asked import ask, plan
from verdicts import advised_change

FAILS = {
    "cassandra": (60_000, 0.5, 6, 3),
    "scylladb": (60_000, 0.5, 6, 3),
    "redis": (60_000, 0.5, 6, 3),
    "memcached": (60_000, 0.9, 3, 3),
    "mongodb": (30_000, 0.5, 6, 3),
    "sharded-sql": (30_000, 0.5, 6, 3),
    "cockroachdb": (30_000, 0.5, 6, 3),
    "kafka": (30_000, 0.5, 6, 3),
    "elasticsearch": (20_000, 0.5, 4, 2),
    "aurora": (30_000, 0.95, 3, 3),
    "spanner": (30_000, 0.9, 1, 1),
    "dynamodb": (4000, 0.0, 3, 3),
    "custom": (60_000, 0.5, 6, 3),
}
"""Clusters that are too small: requests per second, share of reads, nodes, zones."""


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["cassandra", "scylladb", "sharded-sql"])
@pytest.mark.parametrize("system", FAILS)
def test_the_advised_size_is_enough_and_the_smallest(system):
    small = plan(system, *FAILS[system], targets={"utilisation": "70 %"})
    if system == "elasticsearch":  # new nodes need shards to move to them
        small = small.replace(**{"placement.partitions": 4, "workload.read_fraction": 0})
    before = small.evaluate()
    assert not before.holds
    advice = before.to_dict()["advice"]
    assert list(advice["change"]) == ["cluster.nodes"]
    grown = small.replace(**advice["change"])
    after = grown.evaluate()
    assert after.holds
    assert (after.model.design.nodes, after.model.design.replicas) == (advice["nodes"], advice["replicas"])
    unit = after.model.design.replicas if system == "dynamodb" else 1
    assert before._advice_sentences.startswith(f"Fix: {advice['nodes'] // unit:,} ")
    fewer = advice["nodes"] - after.model.design.step
    assert fewer == before.model.design.nodes or not small.replace(**{"cluster.nodes": fewer}).evaluate().holds


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("store", "tables", "change"),
    [
        (("etcd", 100, 0.5, 2), {"targets": {"tolerate": "node"}}, {"cluster.nodes": 3}),
        (("redis-sentinel", 100, 0.5, 2), {"targets": {"tolerate": "node"}}, {"cluster.nodes": 3}),
        (("redis", 100, 0.5, 8, 3), {"targets": {"tolerate": "zone"}}, {"cluster.nodes": 10}),
        (
            ("cassandra", 100, 0.5, 6, 3),
            {"placement": {"replicas": 2}, "targets": {"tolerate": "zone"}},
            {"placement.replicas": 3},
        ),
        (("mongodb", 100, 0.5, 6, 2), {"targets": {"tolerate": "zone"}}, {"cluster.zones": 3}),
    ],
)
def test_the_advised_change_tolerates_the_loss(store, tables, change):
    small = plan(*store, **tables)
    advice = advised_change(small.evaluate())
    assert advice == change
    assert small.replace(**advice).evaluate().holds


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("system", ["etcd", "postgresql", "mysql", "redis-sentinel", "aurora"])
def test_no_change_is_advised_where_none_helps(system):
    """12,000 writes per second on a primary that does 10,000."""
    answer = ask(system, 12_000, 0.0, 3, 3)
    assert not answer.holds
    assert answer.to_dict()["advice"].items() >= {"nodes": None, "replicas": None, "change": {}}.items()
    assert "does not help" in answer.verdict
    assert "Fix:" not in answer.verdict
    assert answer.options == []
