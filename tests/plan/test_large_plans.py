"""Large plans: bounded caches, notes that try few sizes, and work in proportion to the services."""

import tracemalloc
import weakref
from itertools import pairwise
from unittest.mock import patch

import pytest
from paths import ROOT

from scalemodel._base.array_cache import SHARED_MEMORY
from scalemodel.cluster import load
from scalemodel.errors import InputError
from scalemodel.latency import Constant
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.cluster_model.model import ClusterModel
from scalemodel.plan.cluster_model.moves.layouts import other_replica_counts
from scalemodel.plan.cluster_model.moves.sizes import sizes_for_note
from scalemodel.plan.system_model.measurements import MeasuredSystem
from scalemodel.services.grid import discretize
from scalemodel.services.response_times import ResponseTimes
from scalemodel.services.traffic import skipped_after_timeouts

SHOP = ROOT / "data" / "systems" / "shop.toml"


def cluster(nodes, alpha=0.8):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 3_000 * nodes, "read_fraction": 0.7, "objects": 10**9, "alpha": alpha},
        cluster={"nodes": nodes, "zones": 3, "capacity": 15_000},
        targets={"utilisation": "70%"},
    )
    return ClusterModel.of(plan.design, plan.workload, plan.targets)


def test_a_note_tries_every_size_of_a_small_cluster_and_few_of_a_large_one():
    design = cluster(12).design
    assert sizes_for_note(design, 36, precision=0.1) is None
    sizes = sizes_for_note(design, 330, precision=0.1)
    assert sizes[0] == 330
    assert all(1 < larger / smaller <= 1.1 for smaller, larger in pairwise(sizes))
    assert sizes_for_note(design, 9_999, precision=0.1) == []


@pytest.mark.slow
def test_a_small_cache_bounds_the_memory_and_changes_no_result():
    with patch.object(SHARED_MEMORY, "max_bytes", 100_000):
        fewest = cluster(90, alpha=0.8123).fewest_nodes()  # no other test has cached these keys
        assert SHARED_MEMORY.used_bytes <= 100_000
    assert cluster(90, alpha=0.8123).fewest_nodes() == fewest


def test_service_times_and_their_later_transforms_share_the_limit():
    with patch.object(SHARED_MEMORY, "max_bytes", 1_000_000):
        transforms = [weakref.ref(discretize(Constant(0.123), 1.0 + index).transform) for index in range(20)]
        assert sum(transform() is not None for transform in transforms) == 5  # each has three arrays of 65.5 kB


def test_the_states_of_a_system_are_freed_without_a_garbage_collection():
    model = MeasuredSystem(read_plan(SHOP).system)
    state = weakref.ref(model.state_of("web", model.demand.at_peak))
    del model
    assert state() is None


def test_the_failures_in_all_regions_share_one_placement_of_the_load():
    tables = cluster(12).design.tables
    with patch.object(load, "node_loads", side_effect=load.node_loads) as node_loads:
        profiles = [load.profile(tables, load.Keys.of(None, 0.4321), region) for region in (None, -1, 0, None)]
    assert node_loads.call_count == 1
    assert (profiles[0].loads == profiles[-1].loads).all()


def test_a_timeout_can_lower_only_the_load_of_later_steps():
    shop = read_plan(SHOP)
    assert skipped_after_timeouts(shop.system) == {"orders", "emails", "mailer"}  # the steps after the payment


def test_the_work_for_a_call_tree_is_proportional_to_its_services(tmp_path):
    def steps_examined(services):
        lines = ["[requests]", 'page = { rate = 10, service = "c0", p99 = "2 s" }', "[services]"]
        for index in range(services):
            calls = [f"c{callee}" for callee in (2 * index + 1, 2 * index + 2) if callee < services]
            lines.append(f'c{index} = {{ nodes = 2, workers = 4, calls = {calls}, latency = "3 ms" }}')
        path = tmp_path / f"tree_{services}.toml"
        path.write_text("\n".join(lines), encoding="utf-8")
        with patch.object(ResponseTimes, "reached", autospec=True, side_effect=ResponseTimes.reached) as reached:
            assert read_plan(path).evaluate().holds
        return reached.call_count

    assert steps_examined(31) < 6 * steps_examined(7)


def widely_replicated(replicas):
    return Plan.of(
        system="cassandra",
        workload={"rate": 1_000, "read_fraction": 0.7},
        cluster={"nodes": replicas + 2, "zones": 3, "capacity": 10_000},
        placement={"replicas": replicas},
    )


@pytest.mark.weekly
def test_a_node_failure_among_301_replicas_takes_little_memory():
    tracemalloc.start()
    try:
        profile = load.profile(widely_replicated(301).design.tables, load.Keys.of(None, 0.7), worst_of=-1)
        peak_bytes = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak_bytes < 300e6
    assert profile.total == pytest.approx(0.7 * 151 + 0.3 * 301 * 302 / 303, rel=0.001)
    assert profile.busiest.median == pytest.approx(profile.mean, rel=0.02)


def test_a_search_tries_the_nearest_and_the_usual_replica_counts():
    def lower_counts(replicas):
        return [count for (count,) in other_replica_counts(widely_replicated(replicas).design) if count < replicas]

    assert lower_counts(9) == [8, 7, 6, 5, 4, 3]
    assert lower_counts(301) == [300, 299, 298, 297, 6, 5, 4, 3]


def test_thousands_of_replicas_are_refused():
    with pytest.raises(InputError, match=r"replicas must be at most 2,000 per key \(got 3,001\)"):
        str(widely_replicated(3_001).evaluate())
