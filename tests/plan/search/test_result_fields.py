"""The fields of a search and of a comparison that scripts read."""

import pickle

import pytest

from scalemodel.plan import Plan


@pytest.fixture(scope="module")
def plan():
    return Plan.of(
        system="cassandra",
        workload={"rate": 20_000},
        cluster={"nodes": 9, "zones": 3, "machine": "i4i.xlarge"},
        targets={"utilisation": "70%", "tolerate": "node"},
    )


def test_each_row_of_a_front_has_its_change_also_in_a_pickle(plan):
    front = pickle.loads(pickle.dumps(plan.pareto()))
    assert len(front.changes) > 1
    nodes = [plan.replace(**change).design.nodes for change in front.changes]
    assert sorted(nodes) == sorted(front.to_frame()["nodes"])


def test_a_target_is_neither_met_nor_missed_in_a_failure_that_need_not_be_tolerated(plan):
    checks = plan.compare(nodes=[9, 12]).to_dict()["options"][0]["checks"]
    met = {check["situation"]: check["met"] for check in checks if check["metric"] == "utilisation"}
    assert met["a node lost"] is True
    assert met["a zone lost"] is None
