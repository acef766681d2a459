"""Searches rule out hopeless designs without checking each, and the shortcuts leave the figures unchanged."""

from dataclasses import replace

import numpy as np
import pytest
from inline_snapshot import snapshot
from paths import ROOT
from wording import says

from scalemodel.cluster import Keys, Loaded, Shards, load, profile, together
from scalemodel.latency import Exponential
from scalemodel.plan import Model, Plan, read_plan
from scalemodel.plan.cluster_model.model import ClusterModel
from scalemodel.plan.cluster_model.moves.sizes import candidate_sizes, keeps_quorum
from scalemodel.plan.cluster_model.moves.upgrades import HardwareSearch
from scalemodel.plan.system_model.model import SystemModel

PLANS = ROOT / "analysis" / "benchmarks" / "plans"
WORKLOAD = {"rate": 3_000, "read_fraction": 0.7, "objects": 1_000_000, "alpha": 0.9}


def test_one_placement_of_a_single_shard_gives_the_figures_of_many(monkeypatch):
    plan = Plan.of(system="postgresql", workload=WORKLOAD, cluster={"nodes": 3, "zones": 3, "capacity": 9_000})
    keys = Keys.of(plan.workload.popularity, 0.7)

    def state():
        return Loaded(profile(plan.design.tables, keys, worst_of=-1), 3_000, 9_000, Exponential(0.002))

    one = state()
    monkeypatch.setattr(load, "_placement_count", lambda *_: load.MAX_PLACEMENTS)
    many = state()
    assert (len(one.profile.loads), len(many.profile.loads)) == (1, 400)
    assert one.utilisation == pytest.approx(many.utilisation, rel=1e-12)
    assert one.reads.quantile(0.99) == pytest.approx(many.reads.quantile(0.99), rel=1e-12)


@pytest.mark.parametrize("order", [1, -1])
def test_a_table_with_one_shard_shares_its_nodes_with_one_that_has_many(order):
    plan = Plan.of(system="cassandra", workload=WORKLOAD, cluster={"nodes": 3, "zones": 3, "capacity": 9_000})
    sharded = plan.design.tables
    whole = replace(sharded, shards=Shards(np.array([[0, 1, 2]]), np.ones(1)))
    keys = Keys.of(plan.workload.popularity, 0.7)
    first_table, second_table = (sharded, whole)[::order]
    first = profile(first_table, keys, -1)
    second = profile(second_table, keys, -1, first.lost)
    for table in together([(0.5, first), (0.5, second)]):
        assert table.loads == pytest.approx((first.loads + second.loads) / 2)
        assert len(table.where) == len(table.lost) == 400


@pytest.mark.weekly
def test_no_machine_is_sized_for_a_primary_whose_writes_alone_are_just_too_many(monkeypatch):
    sized_machines = []
    monkeypatch.setattr(HardwareSearch, "_sized", lambda _, design, nodes: sized_machines.append(design.machine))
    assert not read_plan(PLANS / "unfixable_primary.toml").evaluate().options
    assert sized_machines == []


@pytest.mark.slow
def test_the_advice_names_the_resource_that_stops_the_best_machine():
    plan = read_plan(PLANS / "unfixable_primary.toml")
    best = plan.replace(machine="c8gn.16xlarge")
    assert Model(best.design, best.workload).under(best.workload.load.peak()).bottleneck == "CPU"
    assert says(
        plan.evaluate()._advice_sentences,
        snapshot("Machines with more network out do not have enough CPU. Split the data"),
    )


@pytest.mark.slow
def test_sizes_end_where_a_zone_failure_costs_keys_their_quorum():
    cluster = {"nodes": 6, "zones": 3, "capacity": 9_000}
    tables = {"placement": {"replicas": 5}, "targets": {"tolerate": "zone"}}
    plan = Plan.of(system="cassandra", workload=WORKLOAD, cluster=cluster, **tables)
    sizes = candidate_sizes(ClusterModel.of(plan.design, plan.workload, plan.targets))
    assert list(sizes) == [6, 9, 12]
    assert not any(keeps_quorum(replace(plan.design, nodes=nodes), plan.targets) for nodes in range(15, 61, 3))


@pytest.mark.parametrize(
    ("load_keys", "sizes"), [({"rate": 500}, [7, 8]), ({"users": 500, "think_time": "1 s"}, [3, 4, 5, 6, 7, 8])]
)
def test_a_grown_service_is_not_tried_below_the_nodes_that_its_rate_needs(load_keys, sizes):
    """500 requests/s need 6.25 nodes of 100 requests/s at 80%. Users who wait may need fewer."""
    plan = Plan.of(
        requests={"page": load_keys | {"service": "web"}},
        services={"web": {"nodes": 3, "capacity": 100, "latency": "10 ms"}},
        workload={"peak": 1},
        targets={"utilisation": "80%"},
    )
    model = SystemModel(plan.system)
    (knob,) = model.with_size(9, "web").spare(model)
    assert list(knob.values) == sizes
