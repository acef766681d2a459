"""`nodetool status` gives the load of the ring that it summarises."""

import numpy as np
import pytest

from scalemodel import Plan
from scalemodel.placement import CassandraRing
from scalemodel.topology import Topology


def plan_of(folder, racks, ownership):
    rows = [
        f"UN  10.0.0.{node}  1 GiB  4  {owns}  id-{node}  {rack}"
        for node, (rack, owns) in enumerate(zip(racks, ownership, strict=True))
    ]
    (folder / "status.txt").write_text("\n".join(["Datacenter: dc1", *rows]), encoding="utf-8")
    cluster = {"from": folder / "status.txt", "capacity": 10_000}
    return Plan.of(system="cassandra", workload={"rate": 18_000, "read_fraction": 0}, cluster=cluster)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["9-3", "12-1"])
@pytest.mark.parametrize(("nodes", "racks"), [(9, 3), (5, 1), (12, 1), (8, 4), (10, 3)])
def test_each_node_gets_the_writes_that_it_owns(tmp_path, nodes, racks):
    topology = Topology.grid(nodes, zones=list("abcd")[:racks])
    shares = CassandraRing(topology, num_tokens=4, allocation="random").ownership(3, "zone" if racks > 1 else None)
    ownership = 3 * shares / shares.sum()
    answer = plan_of(tmp_path, topology.places["zone"], [f"{share:.1%}" for share in ownership]).load_balance()
    assert answer.busy == pytest.approx(np.sort(1.8 * ownership)[::-1], abs=0.005)
    assert answer._tokens.fullest == pytest.approx(ownership.max() / ownership.mean(), abs=0.005)


def test_without_ownership_the_load_is_not_called_even(tmp_path):
    plan = plan_of(tmp_path, "abc" * 3, "?" * 9)
    assert plan.design.placing.options["num_tokens"] == 4
    assert "load is even" not in plan.load_balance().decision
    assert "unknown" in plan.replace(**{"placement.num_tokens": 16}).load_balance().decision
