"""The work that a lost node hands over, against the loads of the cluster without that node."""

from dataclasses import replace

import numpy as np
import pytest

from scalemodel import Plan
from scalemodel.cluster.extra_failure import ExtraFailure, handover_of
from scalemodel.cluster.operations import Requests, work

REGIONS = {"regions": {"a": 4, "b": 4}, "capacity": 1000, "round_trips": [{"between": ["a", "b"], "seconds": "50 ms"}]}


@pytest.mark.parametrize("has_absent_members", [False, True])
@pytest.mark.parametrize(
    ("system", "reads", "crosses_regions"),
    [("cassandra", "LOCAL_ONE", False), ("cassandra", "QUORUM", True), ("cockroachdb", None, True)],
)
def test_each_node_receives_what_it_gains_without_the_lost_one(system, reads, crosses_regions, has_absent_members):
    consistency = {"consistency": {"reads": reads, "writes": "ONE"}} if reads else {}
    placement = {"replicas": {"a": 3, "b": 2} if reads else {"a": 1, "b": 2}}
    cluster = Plan.of(
        system=system, workload={"rate": 100}, cluster=REGIONS, placement=placement, **consistency
    ).design.tables
    if has_absent_members:
        absent = np.zeros(cluster.shards.members.shape, bool)
        absent[::3, 1] = True
        cluster = replace(cluster, shards=replace(cluster.shards, absent=absent))
    nodes = np.arange(len(cluster.nodes))

    def loads(state):
        return state.on_nodes(0.75 * work(state).reads + 0.25 * work(state).writes)

    gains = np.transpose([loads(cluster._without_nodes(nodes == lost)) - loads(cluster) for lost in nodes])
    requests = Requests(np.zeros((2, 0)), np.array([0.75, 0.25]), np.zeros(3), np.zeros(0, int))
    failure = ExtraFailure(cluster, handover_of(cluster), requests, np.zeros((1, 0), int))
    receivers = np.array([0, 1, 3, 6])
    np.testing.assert_allclose(failure.other_key_work_for(receivers), gains[receivers], atol=1e-12)
    assert (np.abs([gains[4:, :4], gains[:4, 4:]]).max() > 1e-6) == crosses_regions
