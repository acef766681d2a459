"""Every key that data/every_key.toml sets changes some answer."""

import tomllib
from functools import cache
from pathlib import Path

import pytest

from scalemodel.plan import Plan, export

EXAMPLE = tomllib.loads((Path(__file__).parents[2] / "data" / "every_key.toml").read_text(encoding="utf-8"))

SMALL = {
    "workload.rate": 1000,
    "workload.read_fraction": 0.8,
    "workload.objects": 10**8,
    "workload.object_bytes": 1000,
    "cluster.nodes": 6,
    "cluster.zones": 3,
    "cluster.capacity": 10_000,
    "cluster.machine": "i4i.large",
}


def trips(seconds):
    return [{"between": ["a", "b"], "seconds": seconds}]


REGIONS = {"cluster.regions": ["a", "b"], "cluster.round_trips": trips(0.07)}
BY_CORES = {"cluster.capacity": None, "cluster.operations_per_vcpu": 5000}
CACHE = {"cache.bytes": 10**9, "workload.alpha": 0.8}
CLIENTS = {"clients.attempts": 3, "clients.timeout": 0.1, "workload.rate": 8000}
REDIS = {"system": "redis", "workload.objects": 1000}
STALE = {"consistency.reads": "ONE", "consistency.writes": "ONE"}
DURABLE = {"risks.failures_per_year": 0.05, "risks.repair": 3600}
TABLE = {"tables.sessions.share": 0.2, "tables.sessions.replicas": 5}
LAW = {"p50": 0.002, "p99": 0.02}


def evaluation(plan):
    answer = plan.evaluate()
    resources = [dict(state.resources) for state in answer.states.values()]
    return repr((plan.title, answer.numbers, resources, [(c.target, c.value) for c in answer.checks]))


def options(plan):
    return [option.label for option in plan.evaluate().options]


def verdict(plan):
    return plan.evaluate().verdict


def designs(plan):
    return str(plan.explore())


def recovery(plan):
    return plan.recovery().to_frame().to_csv()


CHANGES = {
    "title": ("Another",),
    "selector": ('job="orders"', None, lambda plan: export(plan, "rules")),
    "system": ("mongodb",),
    "workload.rate": (2000,),
    "workload.peak": (2,),
    "workload.read_fraction": (0.5,),
    "workload.objects": (10**7,),
    "workload.object_bytes": (2000,),
    "workload.alpha": (0.8,),
    "workload.growth": (0.4, {}, verdict),
    "workload.regions": ({"a": 0.9, "b": 0.1}, REGIONS | STALE),
    "cluster.nodes": (9,),
    "cluster.zones": (2,),
    "cluster.regions": (["b", "a"], REGIONS),
    "cluster.round_trips": (trips(0.1), REGIONS),
    "cluster.machine": ("i4i.xlarge",),
    "cluster.pricing": ("on-demand",),
    "cluster.capacity": (5000,),
    "cluster.price": (100,),
    "cluster.disk": (3e11,),
    "cluster.operations_per_vcpu": (4000, BY_CORES),
    "cluster.memory": (4e9,),
    "cluster.network": (1e7,),
    "cluster.iops": (5000,),
    "cluster.disk_bandwidth": (1e7,),
    "cluster.compression": (2,),
    "cluster.max_connections": (50,),
    "cluster.rebalance_bandwidth": (5e7,),
    "cluster.traffic_prices": ({"zone": 1e-10},),
    "placement.replicas": (5,),
    "placement.scheme": ("ring",),
    "placement.num_tokens": (4, {"system": "cassandra", "placement.allocation": "random"}),
    "placement.spread": ("none",),
    "placement.shards": (True,),
    "placement.reads_from": ("primary", STALE),
    "placement.primary": (True,),
    "placement.linearizable": ("majority", STALE),
    "placement.majority_failover": ("members", STALE),
    "placement.full_coverage": (False, REDIS),
    "placement.successors": (False, {"system": "memcached"}),
    "placement.min_in_sync": (3,),
    "placement.hosted": (True,),
    "placement.write_cost": (2,),
    "placement.one_core": (True, BY_CORES),
    "placement.in_memory": (True,),
    "placement.sequential": (True, {"workload.alpha": 1.5, "workload.rate": 50_000}, options),
    "placement.least_shards": (4, REDIS | {"cluster.nodes": 12}, verdict),
    "placement.most_nodes": (6, {"workload.rate": 40_000}, verdict),
    "placement.takeover": (10,),
    "placement.rebuilds": (True, {"targets.tolerate": "node"}),
    "placement.request_overhead": (500,),
    "placement.object_overhead": (100,),
    "placement.index_overhead": (0.5,),
    "placement.write_amplification": (4,),
    "placement.io_per_read": (3,),
    "placement.io_per_write": (2,),
    "placement.max_fill": (0.5,),
    "placement.advised_fill": (0.05, {}, verdict),
    "placement.standbys": (1, STALE | {"placement.shards": True}),
    "consistency.reads": ("ONE",),
    "consistency.writes": ("ALL",),
    "tables.sessions.share": (0.4, TABLE),
    "tables.sessions.data": (0.05, TABLE),
    "tables.sessions.replicas": (4, TABLE),
    "tables.sessions.read_fraction": (0.1, TABLE),
    "tables.sessions.consistency": ({"reads": "ONE", "writes": "ONE"}, TABLE),
    "latency.read": (LAW,),
    "latency.write": (LAW,),
    "latency.contention": (2,),
    "latency.hit": (LAW, CACHE),
    "cache.bytes": (10**8, CACHE),
    "cache.policy": ("lfu", CACHE),
    "cache.ttl": (60, CACHE),
    "cache.writes": ("write-through", CACHE),
    "cache.price": (900, CACHE),
    "clients.processes": (5000, CLIENTS | {"clients.budget": "tokens"}, recovery),
    "clients.timeout": (2, CLIENTS, recovery),
    "clients.attempts": (1, CLIENTS, recovery),
    "clients.backoff": ("none", CLIENTS, recovery),
    "clients.budget": ("tokens", CLIENTS, recovery),
    "clients.breaker": ("resilience4j", CLIENTS, recovery),
    "clients.hedge": (0.005, CLIENTS, recovery),
    "clients.pool": (2, {"clients.processes": 4}),
    "clients.max_concurrent": (1, CLIENTS, recovery),
    "risks.down": ({"node": 0.02},),
    "risks.common_cause": (0.05,),
    "risks.failures_per_year": (0.5, DURABLE),
    "risks.repair": (7200, DURABLE),
    "risks.errors": (0.001,),
    "risks.failovers_per_year": (2, {"system": "mongodb"}),
    "risks.election": ({"heartbeat": 0.1, "timeout": 1},),
    **{f"targets.{side}_{name}": (0.5,) for side in ("read", "write") for name in ("p50", "p99", "p999")},
    "targets.availability": (0.99,),
    "targets.stale_reads": (0.01,),
    "targets.stale_after": (0.0001, STALE | {"targets.stale_reads": 0.9}),
    "targets.utilisation": (0.7,),
    "targets.disk": (0.7,),
    "targets.cost": (10**6,),
    "targets.recovery": (300, CLIENTS),
    "targets.tolerate": ("zone", {}, verdict),
    "targets.confidence": (0.95, {"workload.alpha": 1.0}),
    "events": ({"Sale": 2.0},),
    "explore.horizon": ("60 months", {"workload.growth": 1.0}, designs),
    "explore.nodes": ([12], {}, designs),
    "explore.replicas": ([4], {}, designs),
    "explore.consistency": (["ONE"], {}, designs),
    "explore.zones": ([2], {}, designs),
    "explore.machine": (["i4i.xlarge"], {}, designs),
    "explore.cache": ([1000], {}, designs),
}
"""For each key: another value, the keys with which it matters, and the answer that shows it."""


def plan_with(keys):
    tables = {}
    for key, value in (SMALL | keys).items():
        *path, name = key.split(".")
        table = tables
        for part in path:
            table = table.setdefault(part, {})
        if value is not None:
            table[name] = value
    return Plan.of(**tables)


@cache
def of_small_plan(answer):
    return answer(plan_with({}))


def example_keys():
    for name, table in EXAMPLE.items():
        if name == "tables":
            yield from (f"tables.sessions.{key}" for key in table["sessions"])
        elif isinstance(table, dict) and name not in ("events", "alternatives"):
            yield from (f"{name}.{key}" for key in table)
        elif name != "alternatives":  # those are whole plans, which `compare` shows
            yield name


@pytest.mark.slow(after=5)
@pytest.mark.parametrize("key", list(example_keys()))
def test_a_key_changes_an_answer(key):
    def changes(value, context=None, answer=evaluation):
        before = answer(plan_with(context)) if context else of_small_plan(answer)
        return answer(plan_with((context or {}) | {key: value})) != before

    assert changes(*CHANGES[key])


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("answer", [evaluation, verdict, designs, recovery])
def test_the_same_plan_has_the_same_answer(answer):
    """Otherwise every key would seem to change it."""
    keys = CLIENTS if answer is recovery else {"explore.replicas": [3]}
    assert answer(plan_with(keys)) == answer(plan_with(keys))
