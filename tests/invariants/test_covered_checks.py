"""A search skips checks and judges by bounds. It must reach the verdict of the full table, whatever the limits are."""

import random
from dataclasses import replace
from itertools import permutations

import pytest
from typical_plans import KINDS, write_typical_plan

from scalemodel._planner.checks import checks, holds
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.cluster_model.model import ClusterModel

RINGS = ("cassandra", "cassandra", "scylladb")
OTHER_STORES = ("cockroachdb", "mongodb", "postgresql", "redis", "memcached", "kafka", "elasticsearch")
LATENCY = {"read": {"p50": "1 ms", "p99": "8 ms"}, "write": {"p50": "0.6 ms", "p99": "5 ms"}}
SLOW_WRITES = {"read": {"p50": "1 ms", "p99": "3 ms"}, "write": {"p50": "10 ms", "p99": "30 ms"}}


def random_cluster(seed):
    """Return a cluster with any of regions, leaders, a TTL, hedges and retries. At peak, it is 20 to 70% busy."""
    rng = random.Random(seed)
    store = rng.choice(RINGS if seed % 2 else OTHER_STORES)
    workload = {"rate": 1000, "peak": 2, "object_bytes": rng.choice([500, 20_000])}
    tables = {
        "cluster": {"nodes": rng.choice([6, 9, 12]), "zones": 3, "machine": "i4i.xlarge"},
        "targets": {
            "utilisation": rng.choice([0.5, 0.7]),
            "read_p99": rng.choice(["9 ms", "15 ms"]),
            "write_p99": rng.choice(["8 ms", "90 ms"]),
            "availability": 0.999,
            "tolerate": rng.choice(["node", "zone", "zone"]),
        },
        "events": {"sale": rng.choice([1.5, 2.5])},
    }
    if store == "kafka":
        workload["retention"] = "1 h"
    else:
        workload |= {"read_fraction": rng.choice([0.1, 0.7, 0.98]), "objects": 10**5, "alpha": rng.choice([0, 0.9])}
    if store in (*RINGS, "cockroachdb", "mongodb") and rng.random() < 0.4:
        tables["cluster"] |= {"nodes": rng.choice([12, 18]), "regions": ["us-east-1", "eu-west-1"]}
    if store in RINGS:
        levels = ("ONE", "LOCAL_QUORUM", "QUORUM")
        tables["consistency"] = {"reads": rng.choice(levels), "writes": rng.choice(levels)}
        if "regions" not in tables["cluster"]:
            tables["placement"] = {"replicas": rng.choice([1, 2, 3, 3, 5])}
    if store != "kafka" and rng.random() < 0.4:
        tables["cache"] = {"objects": 50_000, "ttl": "20 s", "writes": rng.choice(["cache-aside", "write-through"])}
    if rng.random() < 0.6:
        tables["clients"] = {"timeout": rng.choice(["25 ms", "1 s"]), "attempts": 2}
        tables["clients"] |= {"hedge": "6 ms"} if store in RINGS and rng.random() < 0.5 else {}
    latency = rng.choice([LATENCY, SLOW_WRITES]) | rng.choice([{}, {"contention": 0}])
    plan = Plan.of(system=store, workload=workload, latency=latency, **tables)
    utilisation = model_of(plan).model.under(2000).utilisation.median
    return plan.replace(**{"workload.rate": round(1000 * rng.uniform(0.2, 0.7) / utilisation)})


def model_of(plan):
    return ClusterModel.of(plan.design, plan.workload, plan.targets)


def full_table(model, target):
    """Return the binding checks of a target, each judged by its value alone."""
    return [replace(check, is_reported=True) for check in checks(model, [target]) if check.binding]


def assert_holds_agrees(model):
    for target in model.targets:
        if target.metric.per_situation:
            assert holds(model, [target]) == (not any(check.missed for check in full_table(model, target))), target


@pytest.mark.slow(after=4)
@pytest.mark.weekly(unless=["0", "1", "2", "3", "21"])
@pytest.mark.parametrize("seed", range(24))
def test_a_cluster_holds_if_every_cell_of_its_table_does(seed):
    model = model_of(random_cluster(seed))
    assert_holds_agrees(model)
    for target in model.targets:
        for harder, milder in permutations(full_table(model, target), 2):
            if model.covers(target, harder.situation, milder.situation):  # then that must be so for any limit
                assert milder.used <= harder.used * (1 + 1e-6) + 1e-6, (milder, harder, milder.used, harder.used)


@pytest.mark.slow(after=4)
@pytest.mark.weekly(unless=["0", "1", "2", "3", "13"])
@pytest.mark.parametrize("seed", range(24))
def test_the_bounds_of_a_state_enclose_its_figures(seed):
    for _, state in model_of(random_cluster(seed)).binding_states[1:4]:
        assert state._loads.least_utilisation() <= state.utilisation_in(0.5) * (1 + 1e-9)
        assert state._uptime(can_leave=False) <= state.uptime
        nodes = state.loaded
        region = nodes.profile.cluster.first_region
        for is_write, latency in ((False, nodes.reads), (True, nodes.writes)):
            for seconds in (0.02, 0.1, 0.3):
                late_share = latency.sf(seconds) - latency.without_quorum
                assert nodes._late_share_at_most(region, seconds, is_write=is_write) >= late_share - 1e-10


@pytest.mark.parametrize(
    ("read_fraction", "rate", "capacity", "contention", "clients", "limit"),
    [
        (0.95, 650, 1000, 0, {"timeout": "25 ms", "attempts": 1}, "100 ms"),
        (0.95, 650, 1000, 0, None, "20 ms"),
        (0.1, 1337, 50_000, 0.5, {"processes": 4, "pool": 4}, "48 ms"),
    ],
)
def test_reads_that_wait_behind_slow_writes_miss_their_target(
    read_fraction, rate, capacity, contention, clients, limit
):
    plan = Plan.of(
        system="postgresql",
        workload={"rate": rate, "read_fraction": read_fraction},
        cluster={"nodes": 1, "capacity": capacity},
        latency=SLOW_WRITES | {"contention": contention},
        targets={"read_p99": limit},
        **({"clients": clients} if clients else {}),
    )
    model = model_of(plan)
    target = model.target("read_p99")
    assert full_table(model, target)[0].missed
    assert not holds(model, [target])


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("seed", [seed for seed in range(60) if KINDS[seed % len(KINDS)] == "system"])
def test_a_system_holds_if_every_cell_of_its_table_does(seed, tmp_path):
    assert_holds_agrees(read_plan(write_typical_plan(seed, tmp_path)).evaluate()._decision.planned)
