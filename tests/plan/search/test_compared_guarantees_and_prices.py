"""A comparison shows what its options guarantee and how they are priced, and claims no more than that."""

import math

import pytest
from inline_snapshot import snapshot
from wording import ends_with, says

from scalemodel.plan import Plan, SystemPlan, compare
from scalemodel.plan.search.comparison.guarantees import region_failure

WORKLOAD = {"rate": 8000, "peak": 2.5, "read_fraction": 0.8, "objects": 1e8, "object_bytes": "2 kB", "alpha": 0.6}
TARGETS = {"utilisation": "70%", "tolerate": "zone"}
CLUSTER = {"nodes": 9, "zones": 3, "machine": "i4i.2xlarge"}
REGIONS = ["us-east-1", "us-west-2", "us-east-2"]


def cassandra(workload=WORKLOAD, **tables):
    return Plan.of(**{"system": "cassandra", "workload": workload, "cluster": CLUSTER, "targets": TARGETS} | tables)


def row(comparison, label):
    return list(comparison.in_words.set_index("option").loc[label])


@pytest.fixture(scope="module")
def three_stores():
    aurora = {"system": "aurora", "cluster": {"nodes": 3, "machine": "r6g.8xlarge"}}
    return cassandra(alternatives={"DynamoDB": {"system": "dynamodb"}, "Aurora": aurora}).compare(sized=True)


@pytest.mark.slow
def test_another_store_has_the_figures_of_its_own_plan(three_stores):
    option = three_stores.options[1]
    alone = compare({"alone": Plan.of(system="dynamodb", workload=WORKLOAD, targets=TARGETS)}).options[0]
    assert (option.cost, option.headroom) == (alone.cost, alone.headroom)
    assert option.changes["cluster.nodes"] is option.changes["cluster.machine"] is None


@pytest.mark.parametrize(
    ("system", "dropped"),
    [
        ("scylladb", set()),
        ("cockroachdb", {"placement.num_tokens", "consistency.reads", "consistency.writes"}),
        (
            "Aurora",
            {"placement.num_tokens", "placement.replicas", "consistency.reads", "consistency.writes", "cluster.disk"},
        ),
    ],
)
def test_an_alternative_drops_only_the_keys_that_its_store_lacks(system, dropped):
    plan = cassandra(
        cluster=CLUSTER | {"machine": "r6g.2xlarge", "disk": "1 TB"},
        placement={"num_tokens": 4, "replicas": 3},
        consistency={"reads": "QUORUM", "writes": "QUORUM"},
    )
    changes = plan.compare(system=[system]).options[0].changes
    assert {key for key, value in changes.items() if value is None} == dropped


def test_a_class_of_one_product_becomes_the_machine_of_another():
    plan = Plan.of(system="rds", workload={"rate": 100}, cluster={"nodes": 2, "machine": "db.r6g.large"})
    options = plan.compare(system=["rds", "postgresql", "aurora"]).options
    assert [option.plan.design.node.machine.product for option in options] == ["rds", "", "aurora"]


def test_the_table_has_guarantees_and_the_parts_of_the_cost(three_stores):
    assert row(three_stores, "stale reads") == ["never", "possible", "possible"]
    assert row(three_stores, "price basis") == ["3-year reserved", "provisioned capacity", "3-year reserved"]
    assert row(three_stores, "SLA") == ["", "99.99%", "99.99%"]
    for option in three_stores.to_dict()["options"]:
        assert sum(option["cost_by_part"].values()) == pytest.approx(option["cost"])
        assert option["region_failure"]["needs_backup"]


def test_no_availability_is_claimed_beyond_an_sla_or_within_a_failover(three_stores):
    assert three_stores.options[2]._record.figures.availability > 0.99995  # Aurora's SLA is 99.99%
    assert "availability" not in three_stores.decision
    plan = Plan.of(system="postgresql", workload={"rate": 100}, cluster={"nodes": 4, "machine": "m6i.large"})
    comparison = plan.replace(**{"risks.down": {"node": 0.005, "zone": 0}}).compare(nodes=[4, 5])
    downtimes = [(1 - option._record.figures.availability) * 365.25 * 86_400 for option in comparison.options]
    assert downtimes[1] < downtimes[0]
    assert downtimes == pytest.approx([24 * plan.design.takeover] * 2, rel=0.01)
    assert "availability" not in comparison.decision
    assert "availability" in plan.compare(nodes=[1, 3]).decision


@pytest.mark.parametrize(
    ("system", "regions", "writes", "loses_data", "recovery"),
    [
        ("cassandra", 1, None, True, math.inf),
        ("cassandra", 2, None, True, 0.0),
        ("cassandra", 3, "QUORUM", False, 0.0),
        ("cockroachdb", 2, None, True, math.inf),
        ("cockroachdb", 3, None, False, 5.0),
        ("postgresql", 2, None, True, 26.0),
        ("rds", 2, None, True, math.inf),
    ],
)
def test_a_region_failure_loses_what_no_other_region_acknowledged(system, regions, writes, loses_data, recovery):
    cluster = {"nodes": 3 * regions, "regions": REGIONS[:regions], "capacity": 1000}
    tables = {"consistency": {"writes": writes}} if writes else {}
    design = Plan.of(system=system, workload={"rate": 10}, cluster=cluster, **tables).design
    failure = region_failure(design)
    assert (failure.data_lost > 0, failure.recovery) == (loses_data, recovery)
    if regions == 2:
        assert failure.data_lost == pytest.approx(design.trip("us-west-2") / 2)


def test_a_table_in_a_system_loses_to_a_cheaper_cluster():
    requests = {
        "seats": {"rate": 3000, "service": "api", "calls": ["db"]},
        "hold": {"rate": 400, "service": "api", "calls": ["db.write"]},
    }
    tables = {
        "workload": {"peak": 3},
        "requests": requests,
        "services": {"api": {"nodes": 12, "capacity": 2000, "latency": "4 ms", "machine": "c7g.xlarge"}},
        "stores": {
            "db": {"system": "cassandra", "nodes": 3, "machine": "i4i.xlarge", "objects": 2e8, "object_bytes": 2000}
        },
    }
    comparison = SystemPlan.of(tables).compare(**{"stores.db.system": ["dynamodb", "cassandra", "aurora"]})
    assert comparison.best == "system cassandra"
    assert comparison.options[0].cost == pytest.approx(25_800, rel=0.005)
    assert any("estimated prices of Amazon Aurora" in note for note in comparison.notes)


def test_a_ranking_says_what_its_cheapest_cost_leaves_out():
    complete = cassandra()
    without_size = cassandra({"rate": 8000}, cluster=CLUSTER | {"nodes": 6})
    comparison = compare({"complete": complete, "without size": without_size})
    assert comparison.best == "without size"
    assert ends_with(comparison.title, snapshot("excluding storage and traffic"))
    assert "may be cheaper" in comparison.reasons[0]


def test_a_what_if_says_what_its_cheapest_cost_leaves_out():
    comparison = compare({"complete": cassandra(), "without size": cassandra({"rate": 8000})})
    assert comparison.best == "without size"
    assert row(comparison, "not priced")[1] == "storage and traffic"
    assert "may be cheaper" in " ".join(str(comparison).split())


def test_a_size_that_passes_is_found_although_larger_ones_fail():
    comparison = cassandra().compare(sized=True, replicas=[5])
    assert (comparison.options[0].holds, comparison.options[0].nodes) == (True, 6)
    assert says(comparison.decision, snapshot("With {} nodes it fails"), 9)


@pytest.mark.weekly
def test_an_option_that_no_size_fixes_names_the_remaining_cause():
    plan = cassandra(WORKLOAD | {"objects": 2.5e9}, cluster=CLUSTER | {"nodes": 6})
    comparison = plan.compare(sized=True, replicas=[3, 5])
    assert "lose their quorum" in comparison.reasons[0]
    assert "disk" not in comparison.reasons[0]
    assert row(comparison, "nodes")[1] == row(comparison, "cluster.nodes")[1]
    assert int(row(comparison, "nodes")[1]) >= 5 * 5e12 / 1.875e12  # five copies of the data fit the disks
    assert comparison.to_dict()["options"][1]["nodes"] is None


@pytest.mark.slow
def test_four_options_with_long_values_fit_one_table():
    regions = [REGIONS[:1], REGIONS[:2], REGIONS, ["us-east-1", "eu-central-1"]]
    text = str(cassandra(cluster=CLUSTER | {"nodes": 18}).compare(**{"cluster.regions": regions}))
    assert text.count("verdict") == 1
    assert max(map(len, text.splitlines())) <= 80


def test_a_missing_round_trip_names_the_alternative_and_what_to_write():
    plan = cassandra(alternatives={"far": {"cluster": {"regions": [*REGIONS[:2], "mars"]}}})
    with pytest.raises(ValueError, match=r'alternatives\.far: .*between = \["us-east-1", "mars"\]'):
        plan.compare()
