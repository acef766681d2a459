"""Worked examples of Amazon Aurora."""

import pytest
from asked import ask, busiest

from scalemodel.plan import Model, Plan


def test_more_instances_add_read_capacity_only():
    """The same writes, as there is one writer; 3 readers instead of 1 share the reads."""
    assert [busiest(ask("aurora", 6000, 0.0, nodes)) for nodes in (2, 4)] == pytest.approx([0.6, 0.6])
    assert [busiest(ask("aurora", 6000, 1.0, nodes)) for nodes in (2, 4)] == pytest.approx([0.6, 0.2])


def test_the_storage_has_six_copies_whatever_the_instances():
    """4 of 6 copies are left without one of three zones, which is enough to write."""
    assert ask("aurora", 100, 0.5, 2, 2, targets={"tolerate": "zone"}).holds


@pytest.mark.parametrize(
    ("lost", "lost_at_home"), [(("region",), None), (("zone",), "zone"), (("region", "zone"), "zone")]
)
def test_the_storage_of_a_region_loses_only_its_own_zones(lost, lost_at_home):
    plan = Plan.of(
        system="aurora",
        workload={"rate": 100, "read_fraction": 0.5},
        cluster={"nodes": 6, "zones": 3, "regions": ["us-east-1", "us-west-2"], "machine": "db.r6g.2xlarge"},
        latency={"read": {"p50": "1 ms", "p99": "4 ms"}, "write": {"p50": "2 ms", "p99": "6 ms"}},
        targets={"write_p99": "200 ms", "tolerate": list(lost)},
    )
    one_region = plan.replace(**{"cluster.regions": None, "cluster.nodes": 3, "targets.tolerate": None})
    expected = Model(one_region.design, plan.workload).under(100, lost_at_home).writes.quantile(0.99)
    assert Model(plan.design, plan.workload).under(100, lost).writes.quantile(0.99) == pytest.approx(expected, rel=0.01)
    assert plan.evaluate().holds
