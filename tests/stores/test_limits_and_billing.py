"""Size limits, quotas and bills as the vendors state them."""

import pytest
from asked import ask, plan

from scalemodel.units import MiB, TiB

NO_CAPACITY = {"capacity": None}


@pytest.mark.slow
def test_an_item_above_a_fixed_limit_fails_the_plan():
    answer = ask("dynamodb", 20, 0.8, None, cluster=NO_CAPACITY, workload={"object_bytes": 600_000})
    assert not answer.holds
    assert answer._decision.fix is None
    assert answer.model.quota_use == pytest.approx(600_000 / (400 * 1024))


@pytest.mark.parametrize(("system", "limit"), [("rds", 64 * TiB), ("rds mysql", 64 * TiB), ("documentdb", 128 * TiB)])
def test_data_above_the_largest_volume_fails_without_a_machine(system, limit):
    fits, too_large = (
        ask(system, 100, 0.9, 2, 2, workload={"objects": round(share * limit / 1000), "object_bytes": 1000})
        for share in (0.9, 1.5)
    )
    assert fits.holds
    assert not too_large.holds
    assert too_large.model.quota_use == pytest.approx(1.5)
    assert too_large._decision.fix is None


def test_a_document_of_documentdb_has_16_mib_at_most():
    shapes = ({"objects": 100, "object_bytes": size * MiB} for size in (16, 17))
    assert [ask("documentdb", 1, 0.9, 2, 2, workload=shape).holds for shape in shapes] == [True, False]


def test_a_spanner_node_holds_10_tib():
    answer = ask("spanner", 2000, 0.9, 1, cluster=NO_CAPACITY, workload={"objects": 10**11, "object_bytes": 1000})
    assert answer.model.quota_use == pytest.approx(1e14 / (10 * TiB))
    assert answer._decision.fix.change == {"cluster.nodes": 10}


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("system", "setting"),
    [
        ("etcd", "--max-request-bytes"),
        ("consul", "kv_max_value_size"),
        ("zookeeper", "jute.maxbuffer"),
        ("memcached", "-I"),
        ("kafka", "message.max.bytes"),
    ],
)
def test_a_default_limit_decides_like_a_stated_one(system, setting):
    default = plan(system, 1, 0.5, 3, 3, workload={"objects": 100, "object_bytes": 2e6})
    raised, too_low = (default.replace(**{"placement.max_item": limit}).evaluate() for limit in (3e6, 1e6))
    assert not default.evaluate().holds
    assert setting in default.evaluate().verdict
    assert raised.holds
    assert setting not in raised.verdict
    assert not too_low.holds


def test_the_quota_of_a_table_ends_the_headroom():
    default = plan("dynamodb", 50_000, 0.0, None, cluster=NO_CAPACITY)
    assert "placement.max_write_units" in default.evaluate().verdict
    assert not default.replace(**{"placement.max_write_units": 40_000}).evaluate().holds
    raised = default.replace(**{"placement.max_write_units": 100_000}).evaluate()
    assert raised._decision.limit.factor == pytest.approx(2, rel=0.01)


def test_a_shard_of_elasticache_has_six_nodes_at_most():
    assert [ask("elasticache", 100, 0.5, n, placement={"replicas": n}).holds for n in (6, 7)] == [True, False]


def test_a_primary_of_memorydb_takes_100_mb_per_second():
    answer = ask("memorydb", 2500, 0.0, 2, 2, workload={"object_bytes": 100_000})
    assert answer._decision.fix.change == {"cluster.nodes": 6}


@pytest.mark.parametrize("system", ["zookeeper", "consul"])
def test_coordination_services_keep_their_data_in_memory(system):
    cluster, shape = {"capacity": None, "machine": "i4i.xlarge"}, {"objects": 10**8, "object_bytes": 1000}
    model = plan(system, 1000, 0.9, 3, 3, cluster=cluster, workload=shape)._model_with({}).model
    assert model.fullest_disk == pytest.approx(3.05, rel=0.01)


@pytest.mark.parametrize(("machine", "nodes"), [("r7a.2xlarge", 3), ("r6id.2xlarge", 2)])
def test_aurora_stores_and_bills_its_data_once(machine, nodes):
    cluster, shape = {"capacity": None, "machine": machine}, {"objects": 2 * 10**9, "object_bytes": 1000}
    answer = ask("aurora", 1000, 0.8, nodes, nodes, cluster=cluster, workload=shape)
    assert answer.holds
    assert answer.model.costs["storage"] == pytest.approx(2400)
    assert "volumes" not in answer.model.costs


@pytest.mark.parametrize(("rate", "peak", "budget", "cost"), [(1000, 10, 20_000, 10_900), (2000, 8, 30_000, 21_700)])
def test_a_short_peak_is_cheaper_on_demand(rate, peak, budget, cost):
    """Half of the requests write, at 0.625 USD a million; the others take half a read unit, at 0.125."""
    shape = {"objects": 10**7, "object_bytes": 1000, "peak": peak}
    answer = ask("dynamodb", rate, 0.5, None, cluster=NO_CAPACITY, workload=shape, targets={"cost": budget})
    assert answer._decision.fix.change == {"cluster.pricing": "on-demand"}
    assert answer._decision.fix.model.cost == pytest.approx(cost, rel=0.01)


def test_a_steady_load_is_cheaper_provisioned():
    steady = plan("dynamodb", 1000, 0.5, None, cluster=NO_CAPACITY)
    assert "cluster.pricing" not in " ".join(steady.notes)
    assert 'cluster.pricing = "reserved"' in " ".join(steady.replace(**{"cluster.pricing": "on-demand"}).notes)


def test_processing_units_below_one_spanner_node_are_reported():
    """The peak takes 6.86% of a node, which is 0.106 nodes at 65%: 0.2 x 7,889 + 72 for storage."""
    shape = {"objects": 2 * 10**7, "object_bytes": 1000, "peak": 2}
    small = plan("spanner", 500, 0.9, 1, cluster=NO_CAPACITY, workload=shape, targets={"utilisation": 0.65})
    assert "200 processing units cost $1,650/year" in " ".join(str(small.optimize()).split())
