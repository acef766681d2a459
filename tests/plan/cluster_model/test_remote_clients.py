"""The latency and the availability of the clients in each region."""

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan

REGIONS = ["eu-west-1", "eu-central-1", "us-east-1"]
DOWN = {"node": 0.005, "zone": 0.0001}
COCKROACHDB = {"system": "cockroachdb", "placement.replicas": 5}


def inventory(regions: list[str] = REGIONS, region_down: float = 0.0005, **tables) -> Plan:
    return Plan.of(
        system="cassandra",
        workload={"rate": 22_000, "read_fraction": 0.75},
        cluster={"nodes": 9 * len(regions), "zones": 3, "capacity": 40_000, "regions": regions},
        risks={"down": DOWN | {"region": region_down}},
        targets={"read_p99": "50 ms"},
        **tables,
    )


@pytest.mark.slow
def test_only_a_region_with_clients_can_miss_the_target():
    assert inventory().evaluate().holds
    assert not inventory().replace(**COCKROACHDB).evaluate().holds
    shares = dict(zip(REGIONS, (0.5, 0.5, 0.0), strict=True))
    assert inventory().replace(**(COCKROACHDB | {"workload.regions": shares})).evaluate().holds


@pytest.mark.slow
def test_a_comparison_shows_the_p99_of_the_slowest_region():
    comparison = inventory(alternatives={"CockroachDB": COCKROACHDB}).compare()
    local, remote = (option["p99"]["read"] for option in comparison.to_dict()["options"])
    assert local < 0.005
    assert remote == pytest.approx(inventory().design.trip("us-east-1"), abs=0.005)


@pytest.mark.parametrize("count", [1, 2, 3])
def test_a_local_level_loses_only_the_time_in_which_all_regions_are_down(count):
    replica_down = 1 - (1 - DOWN["node"]) * (1 - DOWN["zone"])
    without_quorum = 3 * replica_down**2 - 2 * replica_down**3
    availability = inventory(REGIONS[:count]).evaluate().availability
    assert 1 - availability == pytest.approx(1 - (1 - without_quorum) * (1 - 0.0005**count))


def test_a_level_that_needs_every_region_loses_each_in_full():
    plan = inventory(consistency={"reads": "LOCAL_ONE", "writes": "EACH_QUORUM"})
    read, write = plan.evaluate().model.unavailability
    assert read < 1e-6
    assert write > 3 * 0.0005


def two_regions(nodes: int, rate: float, **tables) -> Plan:
    return Plan.of(
        system="cassandra",
        workload={"rate": rate, "read_fraction": 0.75},
        cluster={"nodes": nodes, "zones": 3, "capacity": 14_000, "regions": ["eu-west-1", "us-east-1"]},
        risks={"down": {"node": "0.1%", "region": "0.5%"}},
        targets={"availability": "99.99%"},
        **tables,
    )


@pytest.mark.slow
@pytest.mark.parametrize(("rate", "events"), [(24_000, {}), (12_000, {"sale": 2})])
def test_a_region_whose_load_the_others_cannot_carry_counts_in_full(rate, events):
    evaluation = two_regions(6, rate, events=events).evaluate()
    assert not evaluation.holds
    assert evaluation.availability == pytest.approx(0.995, abs=1e-5)
    assert says(evaluation.verdict, snapshot("the other regions cannot carry its load"))
    assert two_regions(6, 12_000).evaluate().holds


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "rate"), [(6, 24_000), (240, 1_000_000)])
def test_the_fix_has_the_fewest_nodes_that_carry_a_failed_region(nodes, rate):
    evaluation = two_regions(nodes, rate).evaluate()
    fewest = evaluation._decision.planned.fewest_nodes()
    assert two_regions(fewest, rate).evaluate().holds
    assert not two_regions(fewest - 6, rate).evaluate().holds
