"""A tolerated node can be a member of the coordinator."""

import numpy as np
import pytest

from scalemodel.plan import Model, Plan


def plan_of(members, system="kafka", **targets):
    return Plan.of(
        system=system,
        workload={"rate": 100},
        cluster={"nodes": 5, "capacity": 10_000},
        placement={"replicas": 5, "coordinator": {"members": members, "zones": 1}},
        targets={"utilisation": "70%"} | targets,
    )


@pytest.mark.parametrize("system", ["kafka", "elasticsearch", "postgresql"])
@pytest.mark.parametrize("tolerate", ["node", "2 nodes"])
def test_a_coordinator_needs_three_members_to_lose_a_node(system, tolerate):
    verdicts = [plan_of(members, system, tolerate=tolerate).evaluate().holds for members in (1, 2, 3, 4)]
    assert verdicts == [False, False, True, True]


def test_the_fix_is_a_third_member():
    plan = plan_of(2, tolerate="node")
    change = plan.evaluate()._decision.fix.change
    assert change == {"placement.coordinator": {"members": 3, "zones": 1, "regions": 1}}
    assert plan.replace(**change).evaluate().holds


def test_the_verdict_names_the_coordinator():
    assert "The coordinator that decides failovers loses its majority" in plan_of(2, tolerate="node").evaluate().verdict


def test_the_verdict_of_a_system_names_the_coordinator():
    plan = Plan.of(
        requests={"page": {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 3, "capacity": 1000, "latency": "5 ms", "calls": ["db"]}},
        stores={
            "db": {"system": "postgresql", "nodes": 3, "capacity": 1000, "coordinator": {"members": 1, "zones": 1}}
        },
        targets={"tolerate": "node"},
    )
    assert "too few members of its coordinator are left" in plan.evaluate().verdict


def test_a_service_that_hides_its_nodes_hides_those_of_its_coordinator():
    plan = Plan.of(
        system="spanner",
        workload={"rate": 100},
        cluster={"nodes": 3},
        placement={"coordinator": {"members": 1, "zones": 1}},
        targets={"tolerate": "node"},
    )
    assert plan.evaluate().holds


def test_a_given_node_of_the_store_is_no_member():
    plan = plan_of(1)
    assert not plan.design.tables._without_nodes(np.arange(5) == 0).coordinator_lost
    model = Model(plan.design, plan.workload)
    assert [model.under(100, lost).without_quorum for lost in (plan.design.topology.nodes[0], "node")] == [0, 1]


def test_without_a_tolerated_node_there_is_only_a_warning():
    small, usual = (plan_of(members, availability="99%").evaluate() for members in (1, 3))
    assert small.holds
    yearly, usual_yearly = (
        next(check.value for check in evaluation.checks if check.target.metric.name == "availability")
        for evaluation in (small, usual)
    )
    assert 1 - yearly == pytest.approx(1 - usual_yearly)
    assert "Warning: requests fail with one node down" in str(small)
