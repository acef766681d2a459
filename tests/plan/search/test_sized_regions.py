"""Options with nodes by region: each machine is judged on its own layout, and the answer names the hardware."""

import tomllib

import pytest

from scalemodel import Plan
from scalemodel._planner.checks import holds

COCKROACH = """
system = "cockroachdb"
workload = { rate = 9_000, peak = 2.4, read_fraction = 0.65, data = "900 GB", object_bytes = "600 B", alpha = 0.6 }
targets = { utilisation = "65%", tolerate = "region" }
[cluster]
regions = { us-east-1 = 6, us-east-2 = 6, ca-central-1 = 6 }
zones = 3
machine = "m6i.2xlarge"
disk = "600 GB"
"""
REGIONS = ["us-east-1", "us-east-2", "ca-central-1"]


@pytest.fixture(scope="module")
def plan():
    return Plan.of(**tomllib.loads(COCKROACH))


@pytest.fixture(scope="module")
def five(plan):
    return plan.compare(replicas=[5], sized=True).options[0]


def cells(comparison, label):
    return comparison.in_words.set_index("option").loc[label].tolist()


@pytest.mark.slow
def test_five_replicas_get_the_larger_machine_in_unequal_regions(plan, five):
    assert five.changes["cluster.regions"] == dict(zip(REGIONS, (3, 2, 1), strict=True))
    assert five.changes["cluster.machine"] == "m6i.4xlarge"
    applied = plan.replace(**five.changes).evaluate()
    assert applied.holds
    assert applied.cost == five.cost == pytest.approx(36_193, rel=0.01)


@pytest.mark.slow
def test_a_latency_target_keeps_that_size_unless_remote_clients_miss_it(plan, five):
    remote = plan.replace(read_p95="20 ms")
    assert not remote.replace(**five.changes).evaluate().holds
    local = remote.replace(**{"workload.regions": dict(zip(REGIONS, ("100%", "0%", "0%"), strict=True))})
    (option,) = local.compare(replicas=[5], sized=True).options
    assert option.holds
    assert option.changes == five.changes


def test_equal_zones_are_found_although_one_more_node_fails(plan):
    plan = plan.replace(**{"replicas": 3, "cluster.iops": 12_000, "cluster.regions": dict.fromkeys(REGIONS, 1)})
    model = plan._model
    assert [holds(model.with_nodes(nodes)) for nodes in (8, 9, 10, 11)] == [False, True, False, True]
    assert model.fewest_nodes() == 9


@pytest.mark.weekly
def test_each_option_has_its_own_size_and_names_its_hardware(plan, five):
    comparison = plan.compare(replicas=[3, 5, 7], sized=True)
    assert comparison.options[1].plan == five.plan
    assert [option.cost for option in comparison.options] == pytest.approx([27_411, 36_193, 45_275], rel=0.01)
    summary = " ".join(str(comparison).split())
    for text in ('3" (9 m6i.2xlarge nodes', '5" (6 m6i.4xlarge nodes', '7" (12 m6i.2xlarge nodes'):
        assert text in summary


@pytest.mark.weekly
@pytest.mark.parametrize(
    ("change", "nodes", "cost"),
    [
        ({"cluster.regions": None, "nodes": 18, "targets.tolerate": "zone"}, 6, 23_805),
        ({"cluster.regions": REGIONS, "nodes": 18}, 18, 50_713),
        ({"system": "mongodb", "cluster.regions": dict.fromkeys(REGIONS, 3)}, 30, 81_121),
    ],
    ids=["one region", "list", "mongodb"],
)
def test_a_layout_that_follows_from_its_total_keeps_todays_machine(plan, change, nodes, cost):
    (option,) = plan.replace(**change).compare(replicas=[5], sized=True).options
    assert (option.nodes, option.plan.design.machine) == (nodes, "m6i.2xlarge")
    assert option.cost == pytest.approx(cost, rel=0.01)


@pytest.mark.slow
def test_the_table_names_the_regions_only_if_they_differ(plan):
    plan = plan.replace(**{"workload.alpha": 0, "targets.tolerate": None})
    sizes = [dict(zip(REGIONS, nodes, strict=True)) for nodes in ((6, 6, 6), (9, 6, 3))]
    assert cells(plan.compare(**{"cluster.regions": sizes}), "cluster.regions") == ["6 + 6 + 6", "9 + 6 + 3"]
    orders = [sizes[0], dict(reversed(sizes[0].items()))]
    assert cells(plan.compare(**{"cluster.regions": orders}), "cluster.regions")[1].startswith("{ ca-central-1 = 6")


@pytest.mark.slow
def test_the_row_of_the_slowest_region_has_the_percentile_of_its_target(plan):
    (p95,) = cells(plan.replace(read_p95="20 ms", **{"cluster.iops": 16_000}).compare(replicas=[3]), "read p95")
    assert float(p95.split()[0]) == pytest.approx(1000 * plan.design.trip("ca-central-1"), abs=2.5)
