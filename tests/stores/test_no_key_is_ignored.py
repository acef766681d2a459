"""Every key moves a figure or a check of the verdict, or the manual names the question or command that reads it."""

from datetime import date, timedelta
from functools import cache

import pytest
from schemes import PLAN_SCHEMES
from write_keys import NEUTRAL_OPTIONS, READERS

from scalemodel.placement.schemes import scheme_options
from scalemodel.plan import Plan, export
from scalemodel.plan.file.tables.cluster_tables import PlanTables
from scalemodel.plan.file.tables.errors import models_in
from scalemodel.plan.file.tables.names import canonical_key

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
CLIENTS = {"clients.attempts": 3, "clients.timeout": 0.1, "workload.rate": 8000, "targets.recovery": 600}
REDIS = {"system": "redis", "workload.objects": 1000}
STALE = {"consistency.reads": "ONE", "consistency.writes": "ONE"}
DURABLE = {"risks.failures_per_year": 0.05, "risks.repair": 3600}
TABLE = {"tables.sessions.share": 0.2, "tables.sessions.replicas": 5}
LAW = {"p50": 0.002, "p99": 0.02}
LATENCY = {"targets.read_p99": "1 s", "targets.write_p99": "1 s"}
AVAILABLE = {"targets.availability": 0.9}
LED = AVAILABLE | {"system": "mongodb"}
GROWING = {"workload.growth": 1.0, "targets.utilisation": 0.1}
LOG = {"system": "kafka", "workload.read_fraction": None, "workload.objects": None}
DYNAMODB = {"system": "dynamodb"} | {key: None for key in SMALL if key.startswith("cluster.")}
QUORUM = {"quorum.reads": "choose(2, a, b, c)"}
SALE = {"events.sale.times": 2, "workload.growth": 0.5, "targets.utilisation": 0.7}
OBSERVED = {
    "cluster.capacity": None,
    "observed.rate": 1000,
    "observed.nodes": 6,
    "observed.machine": "i4i.large",
    "observed.cpu": 0.3,
}

DAYS = [date(2026, 1, 1) + timedelta(days) for days in range(120)]
FILES = {
    "keys.txt": ["a", "b", "a", "c"] * 500,
    "load.csv": ["time,rate", *(f"{day},{2000 + 10 * (i % 7)}" for i, day in enumerate(DAYS))],
    "disk.csv": ["time,bytes", *(f"{day},{(300 + 5 * i) * 10**9}" for i, day in enumerate(DAYS))],
    "nodes.csv": ["node,zone", *(f"db{i},{zone}" for i, zone in enumerate("aaaabc"))],
    "prices.csv": ["machine,vcpu,memory,price", "i4i.large,2,16 GB,5000"],
}


def figures(plan):
    """Return the numbers of the verdict, without its sentences, its options and the details of --all.

    Any setting of the clients moves their simulated recovery, so that counts only where the plan has a target for it.
    """
    answer = plan.evaluate()
    resources = [
        {name: round(use, 9) for name, use in state.resources.items()} for state in answer._decision.states.values()
    ]
    checks = [
        (check.target, check.binding, check.value and round(check.value, 12))
        for check in answer.checks
        if check.target.metric.name != "recovery" or plan.value("targets.recovery")
    ]
    return repr((answer.holds, answer.cost, answer.months, answer.runs_out, resources, checks))


def verdict(plan):
    return plan.evaluate().verdict


def designs(plan):
    return str(plan.explore())


def losses(plan):
    return plan.data_loss()._analysis.planned_loss.per_year


def scheme(name, **options):
    return {"placement.scheme": name} | {f"placement.{option}": value for option, value in options.items()}


def key_owners(plan):
    return plan.design.placement.lookup([f"key:{i}" for i in range(1000)]).tolist()


THREE_NODES = {"cluster.nodes": 3, "cluster.zones": 1, "placement.replicas": 1}
FEW_GROUPS = scheme("crush", pg_num=16)
REFUSED_OPTIONS = {
    "weights": scheme("ring", weights=[1, 2, 3]),
    "backup": scheme("copysets", method="tiered", backup="c"),
    "table": scheme("table", table=[[0], [1], [2]]),
}

CHANGES = {
    "title": ("Another", {}, lambda plan: str(plan.evaluate())),
    "alternatives": (
        {"larger": {"cluster.nodes": 9}},
        {"alternatives": {"larger": {"cluster.nodes": 12}}},
        lambda plan: str(plan.compare()),
    ),
    "selector": ('job="orders"', None, lambda plan: export(plan, "rules")),
    "system": ("mongodb",),
    "workload.rate": (2000,),
    "workload.peak": (2,),
    "workload.read_fraction": (0.5,),
    "workload.objects": (10**7,),
    "workload.object_bytes": (2000,),
    "workload.alpha": (0.8,),
    "workload.growth": (0.4, GROWING),
    "workload.as_of": (date(2020, 1, 1), GROWING),
    "workload.hottest": (0.05,),
    "workload.hot_keys": ({"a": 0.1},),
    "workload.popularity": ({"law": "hotset", "hot_share": 0.01, "hot_requests": 0.5},),
    "workload.trace": ("keys.txt", {"workload.objects": None}),
    "workload.history": (
        {"file": "load.csv", "per": "minute"},
        {"workload.rate": None, "workload.history": "load.csv"},
    ),
    "workload.data_history": ("disk.csv", {"workload.objects": None}),
    "workload.data": (10**11, {"workload.objects": None}),
    "workload.ingest": (10**6, {"workload.read_fraction": None}),
    "workload.retention": ("1 day", LOG),
    "workload.groups": (3, LOG),
    "cluster.from": ("nodes.csv",),
    "cluster.machines": ("prices.csv",),
    "cluster.cpu": ({"read": "1 ms", "write": "1 ms"}, {"cluster.capacity": None}),
    "cluster.vcpu": (1, BY_CORES),
    "cluster.unit_prices": ({"read_unit": 0.01}, DYNAMODB),
    "cluster.pooler": ({"nodes": 2, "pool": 4},),
    "workload.regions": ({"a": 0.9, "b": 0.1}, REGIONS | STALE),
    "cluster.nodes": (9,),
    "cluster.zones": (2,),
    "cluster.regions": ({"a": 3, "b": 6}, REGIONS | {"cluster.nodes": None, "cluster.regions": {"a": 3, "b": 3}}),
    "cluster.round_trips": (trips(0.1), REGIONS | LATENCY),
    "cluster.machine": ("i4i.xlarge",),
    "cluster.pricing": ("on-demand",),
    "cluster.capacity": (5000,),
    "cluster.capacity_is_lower_bound": (True, {"targets.read_p99": "1 s", "workload.rate": 10_000}),
    "cluster.price": (100,),
    "cluster.disk": (3e11,),
    "cluster.operations_per_vcpu": (4000, BY_CORES),
    "cluster.memory": (4e9,),
    "cluster.network": (1e7,),
    "cluster.iops": (5000,),
    "cluster.disk_bandwidth": (1e7,),
    "cluster.compression": (2,),
    "cluster.max_connections": (50,),
    "cluster.rebalance_bandwidth": (5e7, {}, losses),
    "cluster.traffic_prices": ({"zone": 1e-10},),
    "placement.replicas": (5,),
    "placement.scheme": ("ring",),
    "placement.num_tokens": (4, {"system": "cassandra"}),
    "placement.allocation": ("random", {"system": "cassandra"}),
    "placement.replication_factor": (2, {"system": "cassandra", "cluster.nodes": 12, "placement.replicas": 2}),
    "placement.tokens": ([[-(2**62)], [0], [2**62]], THREE_NODES | scheme("cassandra")),
    "placement.vnodes": (4, scheme("ring")),
    "placement.hash": ("murmur2", scheme("ring"), key_owners),
    "placement.mode": ("md5", scheme("ketama"), key_owners),
    "placement.consistent": (True, scheme("haproxy")),
    "placement.partitions": (5,),
    "placement.ranges": ([[[0, 9999]], [[10_000, 12_999]], [[13_000, 16_383]]], THREE_NODES | scheme("redis")),
    "placement.capacity": (100, scheme("anchor"), key_owners),
    "placement.buckets": ([2, 1, 0], THREE_NODES | scheme("memento"), key_owners),
    "placement.removed": (
        [2, 1],
        THREE_NODES | scheme("memento", buckets=[0, 3, 4], removed=[1, 2]),
        key_owners,
    ),
    "placement.table_size": (7, scheme("maglev")),
    "placement.probes": (2, scheme("multiprobe")),
    "placement.load_factor": (1.01, scheme("bounded", vnodes=4)),
    "placement.variant": ("buraksezer", scheme("bounded")),
    "placement.pg_num": (16, scheme("crush")),
    "placement.seed": (1, FEW_GROUPS),
    "placement.levels": ([], FEW_GROUPS),
    "placement.choose_total_tries": (1, FEW_GROUPS),
    "placement.ids": ([["node", "n0", 7]], THREE_NODES | FEW_GROUPS),
    "placement.reweights": ([["n0", 0.5]], THREE_NODES | scheme("crush")),
    "placement.scatter_width": (2, scheme("copysets") | {"cluster.nodes": 7, "cluster.zones": 1}),
    "placement.method": ("random", scheme("copysets") | {"cluster.nodes": 7, "cluster.zones": 1}),
    "placement.spread": ("none",),
    "placement.shards": (True,),
    "placement.reads_from": ("primary", STALE),
    "placement.primary": (True,),
    "placement.linearizable": ("majority", STALE),
    "placement.majority_failover": ("members", STALE),
    "placement.full_coverage": (False, REDIS | AVAILABLE),
    "placement.successors": (False, {"system": "memcached"}),
    "placement.min_in_sync": (3,),
    "placement.hosted": (True,),
    "placement.write_cost": (2,),
    "placement.one_core": (True, BY_CORES),
    "placement.in_memory": (True,),
    "placement.sequential": (True, STALE),
    "placement.least_shards": (4, REDIS | {"cluster.nodes": 12}, verdict),
    "placement.most_nodes": (6, {"workload.rate": 40_000}, verdict),
    "placement.takeover": (60, LED),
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
    "placement.advised_data": (10**9,),
    "placement.max_data": (10**9,),
    "placement.max_item": (500,),
    "placement.max_replicas": (2,),
    "placement.max_cluster_nodes": (5,),
    "placement.max_node_shards": (10, {"placement.partitions": 60}),
    "placement.topics": (12, LOG | {"placement.partitions": 36, "targets.tolerate": "zone"}),
    "placement.max_shard_writes": ("1 MB/s",),
    "placement.max_read_units": (100, DYNAMODB),
    "placement.max_write_units": (100, DYNAMODB),
    "placement.max_cores": (1, BY_CORES),
    "placement.partition": (
        {"reads": 300, "read_bytes": 4096, "writes": 100, "write_bytes": 1024, "bytes": 10**10},
        DYNAMODB,
    ),
    "placement.storage": ({"need": 4, "copies": 6, "zones": 3},),
    "placement.coordinator": ({"members": 3, "zones": 1}, LOG | {"targets.tolerate": "zone"}),
    "quorum.reads": ("choose(1, a, b, c)", QUORUM),
    "quorum.writes": ("choose(3, a, b, c)", QUORUM),
    "consistency.reads": ("ONE",),
    "consistency.writes": ("ALL",),
    "tables.sessions.share": (0.4, TABLE),
    "tables.sessions.data": (0.05, TABLE),
    "tables.sessions.replicas": (4, TABLE),
    "tables.sessions.read_fraction": (0.1, TABLE),
    "tables.sessions.consistency": ({"reads": "ONE", "writes": "ONE"}, TABLE),
    "latency.read": (LAW, LATENCY),
    "latency.write": (LAW, LATENCY),
    "latency.contention": (2, LATENCY),
    "latency.hit": (LAW, CACHE | LATENCY),
    "cache.objects": (10**6,),
    "cache.bytes": (10**8, CACHE),
    "cache.policy": ("lfu", CACHE),
    "cache.ttl": (60, CACHE),
    "cache.writes": ("write-through", CACHE),
    "cache.price": (900, CACHE),
    "cache.object_overhead": (400, CACHE),
    "clients.processes": (8, {"clients.processes": 4, "clients.pool": 2}),
    "clients.timeout": (0.001, AVAILABLE | {"clients.timeout": 1, "clients.attempts": 1}),
    "clients.attempts": (1, CLIENTS),
    "clients.backoff": ("none", CLIENTS),
    "clients.budget": ("tokens", CLIENTS),
    "clients.breaker": ("resilience4j", CLIENTS),
    "clients.hedge": (0.001, LATENCY | {"clients.attempts": 1}),
    "clients.pool": (2, {"clients.processes": 4}),
    "clients.max_concurrent": (1, CLIENTS),
    "risks.down": ({"node": 0.02}, AVAILABLE),
    "risks.common_cause": (0.05, AVAILABLE),
    "risks.overdispersion": (3, AVAILABLE | {"placement.replicas": 5}),
    "risks.failures_per_year": (0.5, DURABLE, losses),
    "risks.repair": (7200, DURABLE, losses),
    "risks.errors": (0.001, AVAILABLE),
    "risks.failovers_per_year": (2, LED),
    "risks.election": ({"heartbeat": 0.1, "timeout": 1}, LED),
    **{f"targets.{side}_{name}": (0.5,) for side in ("read", "write") for name in ("p50", "p90", "p95", "p99", "p999")},
    "targets.availability": (0.99,),
    "targets.stale_reads": (0.01,),
    "targets.stale_after": (0.0001, STALE | {"targets.stale_reads": 0.9}),
    "targets.utilisation": (0.7,),
    "targets.disk": (0.7,),
    "targets.cost": (10**6,),
    "targets.recovery": (300, CLIENTS),
    "targets.tolerate": ("zone",),
    "targets.confidence": (0.95, {"workload.alpha": 1.0}),
    "targets.lead_time": ("24 months", GROWING),
    "events.sale.times": (3, SALE),
    "events.sale.in": ("6 months", SALE),
    "events.sale.tolerate": ("zone", SALE),
    "events.sale.lasting": (True, SALE | {"events.sale.in": "6 months"}),
    "observed.rate": (2000, OBSERVED),
    "observed.nodes": (9, OBSERVED),
    "observed.machine": ("i4i.xlarge", OBSERVED),
    "observed.vcpu": (1, OBSERVED),
    "observed.replicas": (5, OBSERVED),
    "observed.cpu": (0.5, OBSERVED),
    "observed.iops": (2000, OBSERVED),
    "observed.disk_bandwidth": ("20 MB/s", OBSERVED),
    "observed.network": ("20 MB/s", OBSERVED),
    "observed.disk": ("100 GB", OBSERVED | {"workload.objects": None}),
    "observed.connections": (300, OBSERVED | {"cluster.max_connections": 500}),
    "observed.read_p99": ("12 ms", OBSERVED | LATENCY),
    "observed.write_p99": ("12 ms", OBSERVED | LATENCY),
    "observed.hits": (0.9, OBSERVED | {"cache.bytes": 10**9, "observed.cache.bytes": 10**9}),
    "explore.horizon": ("60 months", {"workload.growth": 1.0}, designs),
    "explore.nodes": ([12], {}, designs),
    "explore.replicas": ([4], {}, designs),
    "explore.consistency": (["ONE"], {}, designs),
    "explore.zones": ([2], {}, designs),
    "explore.machine": (["i4i.xlarge"], {}, designs),
    "explore.cache": ([1000], {}, designs),
}
"""For each key: another value, the keys with which it matters, and the answer that reads it if the verdict does not."""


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


def test_every_key_and_every_option_of_a_scheme_is_tried():
    keys = {f"placement.{option}" for name in PLAN_SCHEMES for option in scheme_options(name)}
    keys -= {f"placement.{option}" for option in REFUSED_OPTIONS}
    keys.remove("placement.more")  # the name of the keyword arguments that some schemes inherit
    for table, field in PlanTables.model_fields.items():
        names = [name.rstrip("_") for model in models_in(field.annotation) for name in model.model_fields]
        keys |= {f"{table}.{name}" for name in names} or {table}
    assert {canonical_key(key.replace(".sessions.", ".").replace(".sale.", ".")) for key in CHANGES} == keys


@pytest.mark.parametrize("option", REFUSED_OPTIONS)
def test_an_option_that_a_plan_cannot_use_is_refused(option):
    with pytest.raises((TypeError, ValueError), match=option):
        plan_with(REFUSED_OPTIONS[option])


@pytest.mark.slow(after=5)
@pytest.mark.parametrize("key", CHANGES)
def test_a_key_moves_the_verdict_or_the_manual_names_its_reader(key, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, lines in FILES.items():
        (tmp_path / name).write_text("\n".join(lines), encoding="utf-8")

    def changes(value, context=None, answer=figures):
        before = answer(plan_with(context)) if context else of_small_plan(answer)
        return answer(plan_with((context or {}) | {key: value})) != before

    table, _, name = key.partition(".")
    is_listed = key in READERS or table in READERS or (table == "placement" and name in NEUTRAL_OPTIONS)
    assert changes(*CHANGES[key][:2]) != is_listed
    if is_listed:
        assert changes(*CHANGES[key])


@pytest.mark.slow(after=3)
@pytest.mark.parametrize(
    ("answer", "keys"),
    [(figures, {}), (verdict, {}), (designs, {"explore.replicas": [3]}), (figures, CLIENTS), (losses, {})],
)
def test_the_same_plan_has_the_same_answer(answer, keys):
    """Otherwise every key would seem to change it."""
    assert answer(plan_with(keys)) == answer(plan_with(keys))
