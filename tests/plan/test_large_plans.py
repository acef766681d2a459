"""Large plans: bounded caches, notes that try few sizes, and work in proportion to the services."""

from unittest.mock import patch

from scalemodel._array_cache import SHARED_MEMORY
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.cluster_model.model import ClusterModel
from scalemodel.plan.evaluation.estimates.confidence import RANGE_PRECISION, nodes_between
from scalemodel.plan.evaluation.estimates.estimate_wording import node_range
from scalemodel.services.response_times import ResponseTimes


def cluster(nodes, alpha=0.8):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 3_000 * nodes, "read_fraction": 0.7, "objects": 10**9, "alpha": alpha},
        cluster={"nodes": nodes, "zones": 3, "capacity": 15_000},
        targets={"utilisation": "70%"},
    )
    return ClusterModel.of(plan.design, plan.workload, plan.targets)


def test_a_note_has_the_exact_size_of_a_small_cluster():
    assert nodes_between(cluster(12), cluster(36)) == (cluster(12).fewest_nodes(), cluster(36).fewest_nodes())
    assert node_range(9, 45) == "Within that range, the plan needs 9 to 45 nodes."


def test_a_note_has_a_sufficient_and_nearly_minimal_size_of_a_large_cluster():
    large_cluster = cluster(330)
    fewest = large_cluster.fewest_nodes()
    assert fewest > 200
    assert fewest <= nodes_between(cluster(12), large_cluster)[1] <= (1 + RANGE_PRECISION) * fewest
    assert node_range(96, 1_770) == "Within that range, the plan needs about 96 to 1,770 nodes."


def test_a_note_does_not_size_a_huge_cluster():
    with patch.object(ClusterModel, "fewest_nodes", side_effect=AssertionError):
        assert nodes_between(cluster(3_000), cluster(9_999)) is None


def test_a_small_cache_bounds_the_memory_and_changes_no_result():
    with patch.object(SHARED_MEMORY, "max_bytes", 100_000):
        fewest = cluster(90, alpha=0.8123).fewest_nodes()  # no other test has cached these keys
        assert SHARED_MEMORY.used_bytes <= 100_000
    assert cluster(90, alpha=0.8123).fewest_nodes() == fewest


def test_the_work_for_a_call_tree_is_proportional_to_its_services(tmp_path):
    def steps_examined(services):
        lines = ["[requests]", 'page = { rate = 10, service = "c0", p99 = "2 s" }', "[services]"]
        for index in range(services):
            calls = [f"c{callee}" for callee in (2 * index + 1, 2 * index + 2) if callee < services]
            lines.append(f'c{index} = {{ nodes = 2, workers = 4, calls = {calls}, latency = "3 ms" }}')
        path = tmp_path / f"tree_{services}.toml"
        path.write_text("\n".join(lines))
        with patch.object(ResponseTimes, "reached", autospec=True, side_effect=ResponseTimes.reached) as reached:
            assert read_plan(path).evaluate().holds
        return reached.call_count

    assert steps_examined(31) < 6 * steps_examined(7)
