"""Schemes that choose the nodes of each key on their own spread a failed node's reads evenly, and so do their plans."""

import numpy as np
import pytest

from scalemodel.cluster.independent import independent_ranges
from scalemodel.placement import build
from scalemodel.plan import Plan
from scalemodel.stores.tables import INDEPENDENT_SCHEMES, REMAINDER_SCHEMES
from scalemodel.topology import Topology

RATE = 60_000
CAPACITY = 20_000


def plan_of(nodes=12, zones=1, reads=2, workload=None, **placement):
    return Plan.of(
        workload={"rate": RATE, "peak": 1, "read_fraction": 1, "objects": 10**9, "alpha": 0} | (workload or {}),
        cluster={"nodes": nodes, "zones": zones, "capacity": CAPACITY},
        placement={"scheme": "rendezvous", "replicas": 3} | placement,
        consistency={"reads": reads, "writes": reads},
        targets={"utilisation": "60%", "tolerate": "node"},
    )


def utilisations(plan):
    checks = plan.evaluate().checks.to_frame()
    return checks[checks["target"] == "utilisation"].set_index("situation")["value"]


@pytest.mark.parametrize(
    ("nodes", "zones", "reads", "heirs", "excess", "placement"),
    [
        (12, 1, 2, 11, 0.02, {}),
        (60, 1, 2, 59, 0.02, {}),
        (24, 3, 2, 16, 0.02, {}),
        (24, 4, 2, 18, 0.02, {}),
        (24, 3, 2, 23, 0.02, {"spread": "none"}),
        (24, 1, 1, 23, 0.03, {"replicas": 2}),
        (24, 3, 1, 16, 0.03, {"replicas": 2}),
        (24, 3, 1, 16, 0.04, {"reads_from": "primary"}),
        (36, 1, 1, 35, 0.04, {"replicas": 1, "successors": True}),
    ],
    ids=str,
)
def test_a_failure_is_just_above_the_closed_form(nodes, zones, reads, heirs, excess, placement):
    healthy = reads * RATE / nodes / CAPACITY
    even = healthy * (1 + 1 / heirs)
    figures = utilisations(plan_of(nodes, zones, reads, **placement))
    assert figures["load"] == pytest.approx(healthy, rel=1e-3)
    assert even <= figures["1 node down"] <= (1 + excess) * even


@pytest.mark.weekly(unless=["rendezvous"])
@pytest.mark.parametrize("scheme", INDEPENDENT_SCHEMES + REMAINDER_SCHEMES)
def test_a_plan_agrees_with_the_replicas_of_its_scheme(scheme):
    for nodes, zones, copies, reads in [(12, 1, 3, 2), (24, 3, 3, 2), (24, 1, 2, 1)]:
        placement = build(scheme, Topology.grid(nodes, zones=zones))
        members = placement.replicas(np.arange(100_000), copies, "zone" if zones > 1 else None)
        holds = np.zeros((len(members), nodes))
        np.put_along_axis(holds, members, 1, axis=1)
        shared = holds.T @ holds / len(members)
        held = shared.diagonal().copy()
        np.fill_diagonal(shared, 0)
        busiest = (held + shared / (copies - 1)).max() * reads / copies * RATE / CAPACITY
        figure = utilisations(plan_of(nodes, zones, reads, scheme=scheme, replicas=copies))["1 node down"]
        assert figure == pytest.approx(busiest, rel=0.035)


def test_twelve_nodes_carry_what_eleven_even_ones_can():
    assert plan_of(workload={"rate": 64_000}).evaluate().holds
    assert not plan_of(workload={"rate": 67_000}).evaluate().holds


def test_a_lost_zone_and_writes_are_not_spread():
    assert utilisations(plan_of(zones=3))["1 zone down"] == pytest.approx(0.75, rel=1e-3)
    assert utilisations(plan_of(workload={"read_fraction": 0})).tolist() == pytest.approx([0.75, 0.75], rel=1e-3)


@pytest.mark.parametrize("nodes", [12, 24])
@pytest.mark.parametrize("placement", [{"reads_from": "primary"}, {"replicas": 1, "successors": True}], ids=str)
def test_the_leaders_of_a_lost_zone_are_succeeded_evenly(nodes, placement):
    figure = utilisations(plan_of(nodes, zones=3, reads=1, **placement))["1 zone down"]
    assert figure == pytest.approx(RATE / (nodes * 2 / 3) / CAPACITY, rel=1e-3)


@pytest.mark.parametrize(("nodes", "replicas"), [(24, 4), (15, 5), (24, 7)])
def test_a_lost_zone_with_several_copies_is_succeeded_about_evenly(nodes, replicas):
    figure = utilisations(plan_of(nodes, zones=3, reads=1, replicas=replicas, reads_from="primary"))["1 zone down"]
    assert figure == pytest.approx(RATE / (nodes * 2 / 3) / CAPACITY, rel=0.04)


@pytest.mark.parametrize("nodes", [16, 30])
@pytest.mark.parametrize("placement", [{"reads_from": "primary"}, {"replicas": 1, "successors": True}], ids=str)
def test_one_of_two_zones_with_three_copies_is_succeeded_about_evenly(nodes, placement):
    figure = utilisations(plan_of(nodes, zones=2, reads=1, **placement))["1 zone down"]
    assert figure == pytest.approx(RATE / (nodes / 2) / CAPACITY, rel=0.06)


def test_a_zone_for_each_of_four_copies_is_succeeded_evenly():
    figure = utilisations(plan_of(24, zones=4, reads=1, replicas=4, reads_from="primary"))["1 zone down"]
    assert figure == pytest.approx(RATE / 18 / CAPACITY, rel=1e-3)


def test_a_primary_in_a_single_zone_is_succeeded_about_evenly():
    figure = utilisations(plan_of(24, reads=1, replicas=2, reads_from="primary"))["1 node down"]
    assert figure == pytest.approx(RATE / 23 / CAPACITY, rel=0.03)


def test_a_client_that_ignores_zones_finds_a_successor_outside_a_lost_one():
    plan = plan_of(zones=3, reads=1, replicas=1, successors=True, spread="none", workload={"rate": 1000})
    assert plan.replace(tolerate="zone").evaluate().holds


def test_the_reads_of_a_hot_key_move_only_to_its_other_replicas():
    figures = utilisations(plan_of(workload={"hot_keys": {"star": 0.5}}))
    assert figures["1 node down"] == pytest.approx((0.5 + 0.5 * 2 / 11) * RATE / CAPACITY, rel=0.01)


@pytest.mark.parametrize(
    "placement", [{"scheme": "table"}, {"scheme": "crush", "pg_num": 32768}, {"scheme": "maglev", "table_size": 65_521}]
)
def test_tables_keep_their_random_ranges(placement):
    assert utilisations(plan_of(**placement))["1 node down"] == pytest.approx(7 / 12, rel=1e-3)


def test_a_table_that_ignores_zones_keeps_the_figures_of_release_0_13():
    figures = utilisations(plan_of(zones=3, scheme="table", spread="none"))
    assert figures.tolist() == pytest.approx([0.5104, 0.5990, 0.6302], rel=1e-3)


@pytest.mark.parametrize("leads", [False, True])
@pytest.mark.parametrize(
    ("zones", "replicas"),
    [
        (((1,),), (1,)),
        (((3,),), (3,)),
        (((5, 4, 4),), (3,)),
        (((3, 3, 3),), (5,)),
        (((2, 2, 2), (3, 3, 3)), (3, 3)),
        (((4,), (4,), (4,)), (1, 1, 1)),
        (((40,),), (35,)),
    ],
    ids=str,
)
def test_each_range_keeps_distinct_nodes_in_even_zones_and_all_nodes_lead_alike(zones, replicas, leads):
    members = independent_ranges(zones, replicas, "even", leads=leads).members
    sizes = [size for region in zones for size in region]
    in_zones = np.eye(len(sizes), dtype=int)[np.repeat(np.arange(len(sizes)), sizes)[members]].sum(axis=1)
    assert np.diff(np.sort(members, axis=1), axis=1).all()
    for counts, copies in zip(np.hsplit(in_zones, len(zones)), replicas, strict=True):
        assert (counts.sum(axis=1) == copies).all()
        assert np.ptp(counts, axis=1).max() <= 1
    if leads:
        assert np.ptp(np.bincount(members[:, 0], minlength=sum(zones[0]))) <= 1
