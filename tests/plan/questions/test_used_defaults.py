"""A question names a default if and only if another value of it changes the figures."""

import pytest

from scalemodel.plan import Plan

pytestmark = pytest.mark.slow

RING = {
    "system": "cassandra",
    "workload": {"rate": 3000, "objects": 2e6, "object_bytes": "1 kB", "read_fraction": 0.7, "alpha": 0.9},
    "cluster": {"nodes": 6, "zones": 3, "vcpu": 4},
}
RAFT = {
    "system": "etcd",
    "workload": {"rate": 300},
    "cluster": {"nodes": 3, "vcpu": 4, "regions": ["us-east-1", "us-west-2", "eu-west-1"]},
}
RING_QUESTIONS = ("load-balance", "hot-keys", "tail-latency", "consistency", "quorum-systems", "replicas-and-zones")

CHANGES = {
    "observed.cpu": {"cluster.capacity": 7000},
    "latency.read": {"latency.read": "7 ms"},
    "risks.down": {"risks.down.node": 0.002},
}


def figures(answer):
    return repr(dict(answer._numbers)), answer.to_frame().to_csv()


@pytest.mark.weekly(unless=["tables7-failover"])
@pytest.mark.parametrize(
    ("tables", "question"),
    [*((RING, question) for question in RING_QUESTIONS), (RAFT, "leader-placement"), (RAFT, "failover")],
)
def test_the_named_defaults_are_those_that_set_the_figures(tables, question):
    plan = Plan.of(**tables)
    answer = plan._ask(question)
    text = " ".join([*answer.reasons, *answer.caveats])
    used_keys = [key for key in CHANGES if figures(plan.replace(**CHANGES[key])._ask(question)) != figures(answer)]
    assert [key for key in CHANGES if key in text] == used_keys


def test_a_default_price_is_not_named_for_a_latency():
    plan = Plan.of(system="aurora", workload={"rate": 100}, cluster={"nodes": 2, "machine": "db.r6g.large"})
    assert "prices" in str(plan.evaluate())
    assert "prices" not in " ".join(plan.tail_latency().caveats)
