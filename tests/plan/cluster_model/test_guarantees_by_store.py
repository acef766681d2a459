"""Fresh reads, copies of a write and spare replicas, by each store's own rules."""

from itertools import combinations, product

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from wording import says

from scalemodel.cli import main
from scalemodel.plan import Model, Plan
from scalemodel.plan.cluster_model.state.guarantees import (
    FRESH,
    FRESH_IN_REGION,
    STALE,
    guarantees_of,
    tolerated_failures,
)

REGIONS = ["us-east-1", "us-west-2"]


def store(system, nodes=3, **keys):
    cluster = {"nodes": nodes, "zones": min(nodes, 3), "capacity": 9000, "price": 1000}
    return Plan.of(system=system, workload={"rate": 10, "read_fraction": 0.5}, cluster=cluster).replace(**keys)


def in_two_regions(counts, **keys):
    replicas = dict(zip(REGIONS, counts, strict=True))
    return store("cassandra", 12, replicas=replicas, **{"cluster.regions": REGIONS}, **keys)


def stale(plan, after):
    return Model(plan.design, plan.workload).under(10).stale_reads(after)


def test_a_tie_does_not_give_up_a_region_for_a_global_quorum():
    comparison = in_two_regions((3, 3)).compare(consistency=["QUORUM", "LOCAL_ONE", "LOCAL_QUORUM"])
    assert comparison.best == "consistency LOCAL_QUORUM"
    assert str(comparison).count("\nconsistency ") == 1


def test_follower_reads_of_cockroachdb_are_seconds_old():
    plan = store("cockroachdb", reads_from="any", stale_reads="1%")
    assert [stale(plan, after) for after in (0.01, 4, 5)] == pytest.approx([1, 1, 0], abs=1e-6)
    assert not plan.evaluate().holds
    assert stale(store("cockroachdb"), 0) == 0
    assert stale(store("tidb", reads_from="any"), 1) < 1e-6


@pytest.mark.parametrize(
    ("system", "nodes", "level"), [("postgresql", 2, "sync"), ("rds", 3, "sync"), ("kafka", 3, "all")]
)
def test_a_follower_acknowledges_a_write_before_it_can_return_it(system, nodes, level):
    plan = store(system, nodes, reads_from="any", consistency=level)
    assert guarantees_of(plan.design).freshness == STALE
    assert stale(plan, 0) > 0.1
    assert stale(plan, 1) < 1e-6


def test_a_standby_that_serves_no_reads_makes_none_stale():
    assert stale(store("rds", 2, reads_from="any"), 0) == 0


@pytest.mark.parametrize("counts", [(3, 3), (3, 5), (5, 1), (1, 3)])
def test_freshness_in_uneven_regions_agrees_with_all_pairs_of_quorums(counts):
    members = [range(counts[0]), range(counts[0], sum(counts))]

    def majorities(replicas):
        return list(combinations(replicas, len(replicas) // 2 + 1))

    quorums = {
        "LOCAL_ONE": [list(combinations(local, 1)) for local in members],
        "LOCAL_QUORUM": list(map(majorities, members)),
        "QUORUM": [majorities(range(sum(counts)))] * 2,
        "EACH_QUORUM": [[east + west for east, west in product(*map(majorities, members))]] * 2,
    }
    for reads, writes in product(["LOCAL_ONE", "LOCAL_QUORUM"], quorums):
        misses = [
            reader == writer
            for reader, writer in product((0, 1), repeat=2)
            if any(
                set(read).isdisjoint(write) for read, write in product(quorums[reads][reader], quorums[writes][writer])
            )
        ]
        expected = STALE if any(misses) else FRESH_IN_REGION if misses else FRESH
        plan = in_two_regions(counts, consistency={"reads": reads, "writes": writes})
        assert guarantees_of(plan.design).freshness == expected, (reads, writes)


def test_a_lower_minimum_in_sync_never_shows_more_copies():
    answers = [store("kafka", min_in_sync=minimum).consistency() for minimum in (1, 2, 3)]
    assert [answer._analysis.current.stored for answer in answers] == [1, 2, 3]
    assert says(answers[0].decision, snapshot("can lose acknowledged writes while replicas lag"))
    assert not answers[0].change


@pytest.mark.parametrize("counts", [(3, 2), (2, 3)])
def test_the_region_with_the_fewest_spare_replicas_counts(counts):
    assert tolerated_failures(in_two_regions(counts).design, "writes") == 0


@pytest.mark.parametrize(
    ("system", "nodes", "keys", "spares"),
    [
        ("kafka", 6, {}, [2, 1]),
        ("redis", 6, {"replicas": 3, "cluster.nodes": 9}, [2, 2]),
        ("zookeeper", 5, {}, [2, 2]),
        ("memcached", 6, {}, [0, 0]),
    ],
)
def test_the_spare_replicas_of_one_key(system, nodes, keys, spares):
    design = store(system, nodes, **keys).design
    assert [tolerated_failures(design, side) for side in ("reads", "writes")] == spares


@pytest.mark.slow
@pytest.mark.parametrize(("zones", "exit_code"), [(3, 0), (1, 1)])
def test_a_review_counts_the_zone_although_only_the_downtime_of_nodes_is_stated(tmp_path, zones, exit_code):
    """One zone alone uses up the 0.01% that the target allows."""
    path = tmp_path / "plan.toml"
    cluster = "cluster = { nodes = 9, zones = 3, capacity = 9000 }"
    path.write_text(f'system = "cassandra"\nworkload.rate = 10\n{cluster}\ntargets.availability = "99.99%"', "utf-8")
    changes = ["--set", f"zones={zones}", "--set", "risks.down.node=0.5%"]
    result = CliRunner().invoke(main, ["check", str(path), "--base", str(path), *changes], catch_exceptions=False)
    assert result.exit_code == exit_code, result.output
