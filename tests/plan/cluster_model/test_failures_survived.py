"""The failures that a design survives, by hand and against every combination of failures."""

import random
from dataclasses import replace
from itertools import combinations

import numpy as np
import pytest
from click.testing import CliRunner
from paths import TEST_PLANS

from scalemodel import stores
from scalemodel.cli import main
from scalemodel.cluster.operations import work
from scalemodel.errors import InputError
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.cluster_model.state.guarantees import guarantees_of
from scalemodel.plan.cluster_model.state.key_availability import has_manual_region_failover

REGIONS = ["us-east-1", "us-west-2", "us-east-2"]
STORES = ["cassandra", "kafka", "mongodb", "cockroachdb", "postgresql", "redis", "etcd", "elasticsearch", "rds"]
MAX_NODES = 12


def design_of(system, nodes, zones=3, **keys):
    tables = {"workload": {"rate": 10}, "cluster": {"nodes": nodes, "zones": zones, "capacity": 1000}}
    for key, value in keys.items():
        table = {"regions": "cluster", "reads": "consistency", "writes": "consistency"}.get(key, "placement")
        tables.setdefault(table, {})[key] = value
    return Plan.of(system=system, **tables).design


def by_brute_force(cluster, domain, *, has_voter_in_each=False, are_nodes=False):
    """Fail every set of domains, the smallest first, until some request is not served."""
    without = cluster._without_nodes if are_nodes else cluster.without
    labels = np.unique(domain)
    for count in range(1, len(labels)):
        voters_left = max(len(labels), 3) - count
        if has_voter_in_each and voters_left <= count:
            return count - 1
        for failed in combinations(labels, count):
            if work(without(np.isin(domain, failed))).unserved.max() > 1e-9:
                return count - 1
    return len(labels) - 1


def assert_equal_to_brute_force(design):
    cluster = design.tables
    if len(design.regions) > 1 and has_manual_region_failover(design):
        cluster = replace(cluster, leaders_keep_region=True)
    store = stores.store_of(design.placing.system).name
    assumes_coordinator = cluster.coordinator is None and store in (
        "kafka",
        "msk",
        "postgresql",
        "mysql",
        "sharded-sql",
    )
    assert guarantees_of(design).survived == {
        "node": by_brute_force(cluster, np.arange(len(cluster.nodes)), are_nodes=True),
        "zone": by_brute_force(cluster, cluster.nodes.zone, has_voter_in_each=assumes_coordinator),
        "region": by_brute_force(cluster, cluster.nodes.region, has_voter_in_each=assumes_coordinator),
    }, design


def random_design(rng, system):
    while True:
        keys = {"regions": REGIONS[: rng.choice([1, 1, 2, 3])]}
        if system not in ("postgresql", "etcd", "rds"):
            keys["replicas"] = rng.randint(1, 6)
            keys["spread"] = rng.choice(["zone", "zone", "none"])
        if system == "cassandra":
            levels = ["ONE", "TWO", "LOCAL_ONE", "QUORUM", "LOCAL_QUORUM", "LOCAL_QUORUM", "EACH_QUORUM", "ALL"]
            keys |= {"reads": rng.choice(levels), "writes": rng.choice(levels)}
        elif system == "kafka":
            keys["min_in_sync"] = rng.randint(1, keys["replicas"])
        elif system in ("postgresql", "mongodb"):
            keys["writes"] = rng.randint(1, 3)
        try:
            return design_of(system, rng.randint(1, 9), rng.randint(1, 4), **keys)
        except InputError:
            continue


@pytest.mark.weekly(after=15)
@pytest.mark.parametrize("system", STORES)
@pytest.mark.parametrize(
    "count", [3, pytest.param(12, marks=pytest.mark.slow), pytest.param(100, marks=pytest.mark.weekly)]
)
def test_random_clusters_agree_with_brute_force(system, count):
    rng = random.Random(f"{system} {count}")
    for _ in range(count):
        assert_equal_to_brute_force(random_design(rng, system))


@pytest.mark.weekly
def test_the_starters_and_the_corpus_agree_with_brute_force(tmp_path):
    for system in stores.STORES:
        assert CliRunner().invoke(main, ["init", str(tmp_path / f"{system}.toml"), "--system", system]).exit_code == 0
    paths = sorted([*tmp_path.glob("*.toml"), *(TEST_PLANS / "corpus").glob("*.toml")])
    designs = [replace(plan.design, others=()) for plan in map(read_plan, paths) if isinstance(plan, Plan)]
    in_tables = [design for design in designs if not (design.placing.successors or design.placing.storage)]
    small_designs = [design for design in in_tables if len(design.tables.nodes) <= MAX_NODES]
    assert len(small_designs) >= 25
    for design in small_designs:
        assert_equal_to_brute_force(design)


def test_a_majority_survives_a_minority():
    """The table of cluster sizes in https://github.com/wpjunior/etcd-slides/blob/master/cluster-size.html."""
    assert [guarantees_of(design_of("etcd", nodes, 1)).nodes for nodes in range(1, 8)] == [0, 0, 1, 1, 2, 2, 3]


@pytest.mark.parametrize(
    ("system", "nodes", "keys", "survived", "copies", "lost_with"),
    [
        ("cassandra", 15, {}, (1, 1, 0), (2, 2), "region"),
        ("cassandra", 15, {"zones": 1}, (1, 0, 0), (2, 2), "zone"),
        ("cassandra", 15, {"replicas": 5}, (2, 0, 0), (3, 3), "zone"),  # 3 + 1 + 1
        ("cassandra", 15, {"replicas": 5, "zones": 5}, (2, 2, 0), (3, 3), "region"),
        ("cassandra", 15, {"reads": "ONE", "writes": "ONE"}, (2, 2, 0), (1, 1), "node"),
        ("cassandra", 18, {"regions": REGIONS}, (1, 1, 2), (2, 2), "region"),
        ("cockroachdb", 15, {"replicas": 5}, (2, 1, 0), (3, 3), "region"),  # 2 + 2 + 1
        ("cockroachdb", 9, {"replicas": 5, "regions": REGIONS}, (2, 2, 1), (3, 3), None),
        ("kafka", 6, {}, (1, 1, 0), (2, 3), "region"),
        ("kafka", 6, {"min_in_sync": 1}, (2, 1, 0), (1, 3), "region"),  # the controllers need two zones
        ("mongodb", 3, {"writes": 1}, (1, 1, 0), (1, 1), "node"),
        ("postgresql", 3, {}, (2, 1, 0), (1, 1), "node"),  # the lock store needs two zones
        ("postgresql", 3, {"writes": 2}, (1, 1, 0), (2, 2), "region"),
        ("rds", 2, {"zones": 2}, (1, 1, 0), (1, 2), "region"),
        ("aurora", 3, {}, (2, 1, 0), (4, 4), "region"),  # two zones hold 4 of the 6 copies
        ("memcached", 6, {}, (5, 2, 0), (1, 1), "node"),
    ],
)
def test_usual_designs_by_hand(system, nodes, keys, survived, copies, lost_with):
    guarantees = guarantees_of(design_of(system, nodes, **keys))
    assert tuple(guarantees.survived.values()) == survived
    assert (guarantees.min_write_copies, guarantees.write_copies) == copies
    assert guarantees.writes_lost_with == lost_with
