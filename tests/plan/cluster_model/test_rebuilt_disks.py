"""The disks of stores that rebuild a lost node by themselves, and of those whose operator replaces it."""

from itertools import combinations, combinations_with_replacement

import numpy as np
import pytest
from inline_snapshot import snapshot
from scipy.optimize import linprog
from verdicts import note_texts
from wording import says, starts_with

from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.checks.rebuilding import node_shares, rebuild_growth
from scalemodel.plan.cluster_model.wording.transient_warnings import rebuild_note


def plan(system="tidb", nodes=6, zones=3, tolerate="zone", **tables):
    """One replica of the data is 1.1 disks."""
    return Plan.of(
        system=system,
        workload={"rate": 100, "read_fraction": 0.7, "data": "1.1 TB", "object_bytes": "1 kB"},
        cluster={"nodes": nodes, "zones": zones, "capacity": 10_000, "disk": "1 TB"},
        targets={"tolerate": tolerate} if tolerate else {},
        **tables,
    )


def judged(evaluation):
    return next(check.value for check in evaluation.checks if check.target.metric.name == "disk")


@pytest.mark.slow
@pytest.mark.weekly(unless=["cockroachdb"])
@pytest.mark.parametrize("system", ["tidb", "cockroachdb"])
def test_the_other_node_of_the_zone_needs_room_for_a_lost_node(system):
    evaluation = plan(system).evaluate()
    question = plan(system).moving_data()
    assert not evaluation.holds
    assert judged(evaluation) == pytest.approx(2 * evaluation.model.fullest_disk)
    assert question._analysis.disk_after == pytest.approx(judged(evaluation))
    assert question.change == {"cluster.nodes": 9}
    assert says(evaluation._finding, snapshot("rebuilds a lost node"))
    larger = plan(system, nodes=9).evaluate()
    assert larger.holds
    assert any("rebuilds a lost node" in note for note in note_texts(larger))


def test_without_tolerate_it_is_a_warning():
    evaluation = plan(tolerate=None).evaluate()
    assert evaluation.holds
    [warning] = evaluation._decision.words.risks
    assert "targets.tolerate" in warning
    assert plan(nodes=9, tolerate=None).evaluate()._decision.words.risks == []


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("system", ["cassandra", "kafka"])
def test_no_nodes_are_asked_for_if_the_operator_replaces_the_node(system):
    question = plan(system).moving_data()
    assert question._analysis.evaluation.holds
    assert question._analysis.disk_after > 1
    assert starts_with(question.decision, snapshot("Replace a failed node"))
    assert not question.change


def test_without_a_spare_node_nothing_is_rebuilt():
    assert rebuild_growth(plan(nodes=3).design) is None


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize(("nodes", "zones"), [(6, 3), (5, 1), (8, 4)])
def test_the_growth_agrees_with_keys_that_are_placed_again(nodes, zones):
    question = plan(nodes=nodes, zones=zones).moving_data()
    assert question._analysis.disk_after == pytest.approx(question._analysis.disks.fullest_after, rel=0.03)


def test_a_shard_of_an_index_moves_as_a_whole():
    """6 shards with 2 copies on 6 nodes are 2 per node. Two of the 5 remaining nodes get a third."""
    assert rebuild_growth(plan("elasticsearch", placement={"partitions": 6}).design) == pytest.approx(1.5)


def test_a_store_in_a_system_is_judged_as_it_is_alone():
    store = {"system": "tidb", "nodes": 6, "zones": 3, "capacity": 10_000, "disk": "1 TB"}
    tables = {
        "requests": {"GET /": {"rate": 100, "service": "web"}},
        "services": {"web": {"nodes": 3, "capacity": 1_000, "latency": "2 ms", "calls": ["db"]}},
        "stores": {"db": store | {"data": "1.1 TB", "object_bytes": "1 kB"}},
    }
    evaluation = Plan.of(**tables, targets={"tolerate": "zone"}).evaluate()
    assert judged(evaluation) == pytest.approx(judged(plan().evaluate()))
    assert any("db rebuilds a lost node" in warning for warning in Plan.of(**tables).evaluate()._decision.words.risks)


def test_an_index_rebuilds_a_lost_zone_in_the_other_two():
    """2 copies of 1.1 TB end up on 6 of 9 disks of 1 TB, or on 8 after the loss of a node."""
    for tolerate, disks in (("zone", 6), ("node", 8)):
        index = plan("elasticsearch", nodes=9, tolerate=tolerate, placement={"partitions": 36})
        assert judged(index.evaluate()) == pytest.approx(2.2 / disks, rel=0.01)


def layout(system, nodes, zones, replicas, tolerate, data="1 TB", **tables):
    return Plan.of(
        system=system,
        workload={"rate": 100, "read_fraction": 0.5, "data": data},
        cluster={"nodes": nodes, "zones": zones, "capacity": 20_000, "price": 1000, "disk": "1 TB"},
        placement={"replicas": replicas} | ({"partitions": 24} if system == "elasticsearch" else {}),
        targets={"tolerate": tolerate},
        **tables,
    )


@pytest.mark.parametrize(
    ("keys", "copies_per_node", "named"),
    [
        (("cockroachdb", 15, 5, 5, "2 nodes"), 1, "group of nodes"),
        (("cockroachdb", 20, 5, 5, "2 nodes"), 1 / 2, "group of nodes"),
        (("cockroachdb", 9, 3, 5, "2 nodes"), 1, "group of nodes"),
        (("cockroachdb", 9, 3, 5, "node"), 5 / 8, "node"),
        (("cockroachdb", 8, 4, 5, "node"), 1, "node"),
        (("cockroachdb", 12, 6, 5, "2 zones"), 1 / 2, "zone"),  # only one zone is spare
        (("cockroachdb", 14, 7, 5, "2 zones"), 1 / 2, "group of zones"),
        (("cockroachdb", 12, 4, 7, ["zone", "node"]), 7 * 3 / 4 / 8, "group of zones and nodes"),  # no spare zone
        (("elasticsearch", 12, 4, 3, ["zone", "node"]), 1 / 2, "group of zones and nodes"),
        (("elasticsearch", 11, 3, 3, "2 nodes"), 1, "group of nodes"),
        (("elasticsearch", 8, 3, 3, "node"), 1, "node"),
        (("elasticsearch", 6, 3, 4, "node"), 20 / 24, "node"),  # two zones may hold all four copies
    ],
)
def test_a_disk_has_room_for_the_whole_tolerated_failure(keys, copies_per_node, named):
    evaluation = layout(*keys).evaluate()
    assert judged(evaluation) == pytest.approx(copies_per_node, rel=0.01)
    assert f"a lost {named} on" in rebuild_note(evaluation._decision.planned)


def test_the_failure_of_an_event_is_not_added_to_that_of_the_peak():
    for tolerate, nodes_left in (("node", 3), ("2 nodes", 2)):
        events = {"sale": {"times": 2, "tolerate": tolerate}}
        evaluation = layout("cockroachdb", 20, 5, 5, "node", events=events).evaluate()
        assert judged(evaluation) == pytest.approx(1 / nodes_left)


def test_a_tolerated_region_covers_the_rebuild_of_a_zone():
    keys = {"cluster.regions": ["us-east-1", "us-east-2", "us-west-2"]}
    assert judged(layout("cockroachdb", 18, 3, 3, "region").replace(**keys).evaluate()) == pytest.approx(1 / 4)


@pytest.mark.parametrize(("nodes", "zones", "after"), [(8, 4, 1), (9, 3, 5 / 8)])
def test_the_chart_of_five_replicas_has_the_figure_of_the_verdict(nodes, zones, after):
    question = layout("cockroachdb", nodes, zones, 5, "node").moving_data()
    assert (question._analysis.disk_after, question._analysis.disks.fullest_after) == pytest.approx(
        (after, after), rel=0.01
    )
    assert question._analysis.disks.may_fill == pytest.approx(5 / nodes / after)


@pytest.mark.parametrize("partitions", [None, 5, 24])
@pytest.mark.parametrize(("nodes", "zones", "copies"), [(7, 3, 2), (13, 3, 2), (11, 3, 3), (10, 4, 3), (14, 4, 3)])
def test_an_index_keeps_its_copies_apart_in_unequal_zones(nodes, zones, copies, partitions):
    index = layout("elasticsearch", nodes, zones, copies, "zone", data="1 GB")
    tables = index.replace(**{"placement.partitions": partitions}).design.tables
    assert all(len(set(row)) == copies for row in tables.nodes.zone[tables.shards.members])
    assert tables.held.max() < max(copies / nodes, (copies == zones) / (nodes // zones)) + 1 / len(tables.shards)


def test_an_index_has_one_copy_in_each_of_three_unequal_zones():
    tables = layout("elasticsearch", 8, 3, 3, "node").design.tables
    assert np.bincount(tables.nodes.zone, tables.held) == pytest.approx([1, 1, 1])


@pytest.mark.slow
def test_more_replicas_are_no_cure_for_a_full_disk():
    assert layout("cockroachdb", 9, 3, 3, "2 nodes", data="1.2 TB").evaluate().recommended.nodes == 12


def fullest_by_linear_program(sizes, copies):
    """Spread the copies as evenly over the zones as whole copies allow, and then over the nodes."""
    zones = len(sizes)
    bounds = [(copies // zones, -(-copies // zones))] * zones
    per_node = np.column_stack([np.eye(zones), -sizes])
    return linprog(
        [0] * zones + [1], per_node, np.zeros(zones), [[1] * zones + [0]], [copies], [*bounds, (0, None)]
    ).fun


@pytest.mark.parametrize("seed", range(8))
def test_no_choice_of_zones_and_nodes_fills_a_disk_more(seed):
    rng = np.random.default_rng(seed)
    sizes = rng.choice([2, 3, 4, 5, 12], rng.integers(3, 7))
    copies = int(rng.choice([3, 5]))
    lost_zones = int(len(sizes) > copies)
    lost = ("zone",) * lost_zones + ("node",) * int(rng.integers(1, 3))
    layouts = {
        tuple(sorted(np.array(left) - np.bincount(nodes, minlength=len(left))))
        for left in combinations(sizes, len(sizes) - lost_zones)
        for count in range(1, lost.count("node") + 1)
        for nodes in combinations_with_replacement(range(len(left)), count)
    }
    worst = max(fullest_by_linear_program(np.trim_zeros(np.array(left)), copies) for left in layouts)
    design = layout(
        "cockroachdb", int(sizes.sum()), dict(zip("abcdef", sizes.tolist(), strict=False)), copies, "node"
    ).design
    before = design.tables.held.max()
    assert rebuild_growth(design, (lost,)) * before == pytest.approx(max(min(worst, 1), before))


@pytest.mark.parametrize("system", ["cockroachdb", "elasticsearch"])
def test_a_small_zone_is_full_before_the_others_exceed_their_share(system):
    assert node_shares(plan(system).design.placing, [1, 5, 5], 6) == pytest.approx([1, 0.5, 0.5])
