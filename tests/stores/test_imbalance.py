"""The verdict has the imbalance of the plan's scheme, and keeps that of a listed ring at any size."""

import numpy as np
import pytest
from schemes import PLAN_SCHEMES

from scalemodel import Plan
from scalemodel.placement import balance
from scalemodel.plan.cluster_model.design import imbalance
from scalemodel.plan.cluster_model.state.state import Model
from scalemodel.plan.questions.ring import typical_ring

WRITES = {"rate": 18_000, "read_fraction": 0}
ONE_RACK = [68, 57, 52, 47, 41, 35]
THREE_RACKS = [33.1, 57.5, 35.6, 43.7, 7.1, 44.7, 23.1, 35.4, 19.8]

OPTIONS = [
    *(("cassandra", {"num_tokens": count, "allocation": "replicas"}) for count in (4, 1, 2, 8, 16)),
    ("multiprobe", {"probes": 2}),
    ("bounded", {"load_factor": 1.05}),
    ("bounded", {"variant": "buraksezer"}),
    ("bounded", {"partitions": 50, "vnodes": 4}),
    ("crush", {"pg_num": 32}),
    ("maglev", {"table_size": 53}),
    ("table", {"partitions": 30}),
    ("ring", {"vnodes": 4}),
    ("ring", {"hash": "murmur2"}),
    ("copysets", {"scatter_width": 2}),
    ("nginx", {"consistent": True}),
    ("haproxy", {"consistent": True}),
    *((scheme, {}) for scheme in PLAN_SCHEMES),
]


def busiest(plan, lost=None):
    return Model(plan.design, plan.workload).under(plan.workload.load.peak(), lost).utilisation.median


def placed(nodes, zones=1, **placement):
    return Plan.of(workload=WRITES, cluster={"nodes": nodes, "zones": zones, "capacity": 10_000}, placement=placement)


def excess_ratio(plan):
    return busiest(plan) / (1.8 * plan.design.replicas / plan.design.nodes)


def listed(folder, lines, **tables):
    (folder / "nodes.txt").write_text("\n".join(lines), encoding="utf-8")
    cluster = {"from": folder / "nodes.txt"} | ({} if "observed" in tables else {"capacity": 10_000})
    return Plan.of(
        **{"system": "cassandra", "workload": WRITES, "targets": {"utilisation": 0.7}} | tables, cluster=cluster
    )


def status(percentages, racks=1, tokens=4):
    return [f"UN 10.0.0.{i} 1 GiB {tokens} {owns:.1f}% id-{i} rack{i % racks}" for i, owns in enumerate(percentages)]


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["12-3-3-cassandra-{'num_tokens': 4, 'allocation': 'replicas'}", "12-3-3-copysets-{}"])
@pytest.mark.parametrize(("scheme", "options"), OPTIONS, ids=str)
@pytest.mark.parametrize(("nodes", "zones", "replicas"), [(12, 3, 3), (20, 1, 1), (20, 1, 3)])
def test_the_verdict_has_the_balance_of_its_scheme(scheme, options, nodes, zones, replicas):
    plan = placed(nodes, zones, scheme=scheme, replicas=replicas, **options)
    placement = plan.design.placement

    def ratio_of(placement):
        return balance(placement, replicas=replicas, spread=plan.design.spread).peak_to_mean

    if np.isfinite(plan.design.placing.tokens):  # the verdict is the median over random rings
        ratios = [ratio_of(placement.with_seed(seed)) for seed in range(20)]
        assert min(ratios) < excess_ratio(plan) < max(ratios)
    else:
        assert excess_ratio(plan) == pytest.approx(ratio_of(placement), rel=0.05)


def test_the_ring_of_haproxy_is_less_even_than_that_of_nginx():
    haproxy, nginx = (placed(20, scheme=name, consistent=True, replicas=1) for name in ("haproxy", "nginx"))
    assert excess_ratio(haproxy) == pytest.approx(balance(haproxy.design.placement).peak_to_mean, rel=0.01)
    assert excess_ratio(haproxy) > excess_ratio(nginx) > 1.1
    assert excess_ratio(placed(20, scheme="haproxy", replicas=1)) == pytest.approx(1, rel=0.01)


@pytest.mark.parametrize("scheme", ["kafka", "Elasticsearch"])
def test_a_plan_refuses_a_scheme_that_chooses_partitions(scheme):
    with pytest.raises(ValueError, match=r"remove it and set placement\.partitions"):
        placed(6, scheme=scheme, partitions=12)


def test_four_tokens_add_a_ninth_to_the_load_and_the_disk():
    even = Plan.of(
        system="cassandra",
        workload={"rate": 26_400, "read_fraction": 0, "data": "1 TB", "alpha": 0},
        cluster={"nodes": 12, "zones": 3, "capacity": 10_000, "disk": "1 TB"},
        targets={"utilisation": 0.7},
    )
    plan = even.replace(num_tokens=4)
    assert [busiest(even), busiest(plan)] == pytest.approx([0.66, 0.733], abs=0.002)
    assert Model(plan.design, plan.workload).disk_use == pytest.approx(0.25 * 10 / 9, rel=0.01)
    assert not plan.evaluate().holds
    assert plan.load_balance().change["placement.num_tokens"] == 16


@pytest.mark.parametrize("system", ["cassandra", "scylladb", "redis", "memcached", "kafka", "cockroachdb"])
def test_the_default_scheme_of_a_store_is_neither_built_nor_fitted(system, monkeypatch):
    monkeypatch.delattr(imbalance, "_like_scheme")
    plan = Plan.of(system=system, workload={"rate": 1000}, cluster={"nodes": 6, "capacity": 10_000})
    assert np.ptp(plan.design.tables.shards.share) == 0


@pytest.mark.slow
def test_stated_tokens_decide_the_load():
    plan = placed(3, scheme="cassandra", replicas=1, tokens=[[-(2**62)], [0], [2**62]])
    assert [excess_ratio(plan), excess_ratio(plan.replace(nodes=6))] == pytest.approx([1.5, 1.5], rel=0.01)


@pytest.mark.slow
def test_a_ring_of_replicated_shards_is_as_uneven_as_one_of_nodes():
    ring = placed(8, scheme="ring", vnodes=4, replicas=1).design.placement
    plan = placed(16, scheme="ring", vnodes=4, replicas=2, shards=True)
    assert excess_ratio(plan) == pytest.approx(balance(ring).peak_to_mean, rel=0.01)


@pytest.mark.slow
def test_nodes_beyond_the_slots_of_a_scheme_do_not_help():
    assert busiest(placed(40, scheme="bounded", partitions=10, replicas=1)) == pytest.approx(0.18, rel=0.01)


@pytest.mark.slow
def test_a_listed_ring_keeps_its_imbalance_until_it_gets_new_tokens(tmp_path):
    tables = {"observed": {"rate": 18_000, "cpu": 0.78}}
    plan = listed(tmp_path, status(ONE_RACK), **tables)
    assert [busiest(plan.replace(nodes=nodes)) for nodes in (5, 6, 7)] == pytest.approx([0.936, 0.78, 0.669], abs=0.002)
    assert busiest(plan.replace(num_tokens=4)) == pytest.approx(0.78)
    edited = listed(tmp_path, status(ONE_RACK), placement={"num_tokens": 16}, **tables)
    for new_ring in (plan.replace(**plan.load_balance().change), edited):
        assert busiest(new_ring) == pytest.approx(0.78 / 1.36, abs=0.002)


@pytest.mark.slow
def test_as_many_allocated_tokens_replace_a_listed_random_ring(tmp_path):
    plan = listed(tmp_path, status(THREE_RACKS, 3, tokens=16))
    assert busiest(plan.replace(**plan.load_balance().change)) == pytest.approx(0.6, abs=0.002)


def test_a_new_node_relieves_only_its_rack(tmp_path):
    plan = listed(tmp_path, status(THREE_RACKS, 3))
    assert [busiest(plan.replace(nodes=nodes)) for nodes in (10, 12)] == pytest.approx([1.035, 0.776], abs=0.002)


def test_another_table_is_on_the_listed_ring(tmp_path):
    plan = listed(tmp_path, status(THREE_RACKS, 3), tables={"events": {"share": 0.9, "replicas": 3}})
    assert busiest(plan) == pytest.approx(1.035, abs=0.002)


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "share"), [(9, 0.575), (12, 0.431)])
def test_moving_data_starts_from_the_listed_imbalance(tmp_path, nodes, share):
    design = listed(tmp_path, status(THREE_RACKS, 3)).replace(nodes=nodes).design
    assert 3 * typical_ring(design).ownership(3, "zone").max() == pytest.approx(share, rel=0.05)


@pytest.mark.weekly
def test_each_region_of_a_listing_has_its_own_racks(tmp_path):
    europe = [line.replace("10.0.0", "10.0.1") for line in status(ONE_RACK)]
    lines = ["Datacenter: us-east-1", *status(THREE_RACKS, 3), "Datacenter: eu-west-1", *europe]
    (tmp_path / "nodes.txt").write_text("\n".join(lines), encoding="utf-8")
    cluster = {"from": tmp_path / "nodes.txt", "capacity": 20_000, "regions": ["us-east-1", "eu-west-1"], "nodes": 20}
    plan = Plan.of(system="cassandra", workload=WRITES, cluster=cluster)
    assert busiest(plan) == pytest.approx(0.9 * 0.68 * 6 / 8, rel=0.01)
    assert "36% more data" in " ".join(str(plan.load_balance()).split())


def test_a_joining_node_is_left_out(tmp_path):
    plan = listed(tmp_path, [*status(THREE_RACKS, 3), "UJ 10.0.0.20 1 GiB 4 ? id-20 rack0"])
    assert (plan.design.nodes, busiest(plan)) == (9, pytest.approx(1.035, abs=0.002))


def test_a_zone_outranks_a_rack(tmp_path):
    lines = ["node,availability_zone,rack", *(f"db{i},{'ab'[i // 3]},r{i}" for i in range(6))]
    plan = listed(tmp_path, lines, system="cockroachdb", workload={"rate": 100}, targets={"tolerate": "zone"})
    assert plan.design.sizes == ((3, 3),)
    assert not plan.evaluate().holds


@pytest.mark.slow
@pytest.mark.weekly(unless=["14"])
@pytest.mark.parametrize("seed", range(15))
def test_fewer_nodes_of_a_listed_ring_are_never_less_busy(tmp_path, seed):
    rng = np.random.default_rng(seed)
    zones = 1 + seed % 5
    nodes = int(rng.integers(6, 16))
    tokens = rng.integers(-(2**63), 2**63 - 1, (nodes, rng.choice([1, 4, 16])))
    racks = [i % zones if seed % 3 or i < zones else rng.integers(zones) for i in range(nodes)]
    lines = [f"10.0.0.{i} r{racks[i]} Up Normal 1 GiB ? {token}" for i in range(nodes) for token in tokens[i]]
    if seed % 2:
        design = listed(tmp_path, lines).design
        shares = zip(design.listing.members, design.tables.held, strict=True)
        lines = [f"UN {node.name} 1 GiB 4 {owns:.1%} id-{node.name} {node.zone}" for node, owns in shares]
    plan = listed(tmp_path, lines, workload={"rate": 10_000, "read_fraction": 0.9})
    plans = [plan.replace(nodes=size) for size in range(3, nodes + 5)]
    # Each size has other ranges, so the neighbours that take over from a failed node differ a little.
    for lost, tolerance in ((None, 0.001), ("node", 0.02)):
        loads = np.array([busiest(resized, lost) for resized in plans])
        assert (loads[:-1] >= (1 - tolerance) * loads[1:]).all(), loads


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "racks"), [(12, 3), (30, 3), (12, 1)])
def test_a_list_of_nodes_without_tokens_does_not_soften_a_failure(tmp_path, nodes, racks):
    workload = {"rate": 10_000, "read_fraction": 1}
    plan = listed(tmp_path, status([300 / nodes] * nodes, racks, tokens=16), workload=workload)
    unlisted = Plan.of(
        system="cassandra", workload=workload, cluster={"nodes": nodes, "zones": racks, "capacity": 10_000}
    )
    assert busiest(plan, "node") / busiest(plan) == pytest.approx(
        busiest(unlisted, "node") / busiest(unlisted), rel=0.03
    )


def test_a_primary_without_slots_gets_some(tmp_path):
    lines = []
    for i, slots in enumerate(["0-5460", "5461-10922", "10923-16383", ""]):
        lines.append(f"{i:040} 10.0.0.{i}:6379@16379 master - 0 0 {i} connected {slots}")
        lines.append(f"{i + 4:040} 10.0.1.{i}:6379@16379 slave {i:040} 0 0 {i} connected")
    plan = listed(tmp_path, lines, system="redis", workload={"rate": 25_000})
    answer = plan.load_balance()
    assert answer._analysis.excess == pytest.approx(1 / 3, abs=0.001)
    assert "rebalanced slots" in answer.decision
    assert busiest(plan.replace(**answer.change)) == pytest.approx(0.625, abs=0.001)


@pytest.mark.weekly
def test_partitions_are_raised_to_a_multiple_of_the_nodes():
    plan = Plan.of(
        system="kafka",
        workload={"ingest": "60 MB/s", "retention": "1 day", "groups": 2},
        cluster={"nodes": 3, "machine": "m5.xlarge", "disk": "8 TB"},
        placement={"partitions": 4},
        targets={"utilisation": 0.7},
    )
    assert plan.load_balance().change == plan.evaluate().recommended.change == {"placement.partitions": 6}
    assert busiest(plan.replace(partitions=6)) == pytest.approx(busiest(plan) / 1.5, rel=0.01)
    assert not plan.replace(ingest="10 MB/s").load_balance().options[0].change
