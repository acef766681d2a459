"""etcd and the similar Consul and ZooKeeper: a few members, each of which holds all keys.

- Shards: one.
- Requests: the leader orders all writes, and a write waits until a majority has it on disk. In etcd, any member serves
  a read after the leader has confirmed its leadership with a majority. In Consul, the leader serves reads without that
  check. In ZooKeeper, any server serves reads from its own copy, which may be stale.
- Failover: a majority elects a new leader. Without a majority, writes and linearizable reads fail.
- Limits: every member stores every write, so the slowest disk in the majority sets the pace.
- Growth: more members tolerate more failures, but add no write throughput or storage.
"""

from dataclasses import replace

from ..units import GB, GiB, KiB, MiB
from .exporter import Exporter, LatencyHistogram
from .machine_classes import MinMachine
from .quotas import Quota
from .resources import cpu_rule
from .rules import ASSUMED, Rule
from .store import Store

FAQ_URL = "https://etcd.io/docs/v3.6/faq/"
GUARANTEES_DOCS = "https://etcd.io/docs/v3.6/learning/api_guarantees/"
PERFORMANCE_DOCS = "https://etcd.io/docs/v3.6/op-guide/performance/"

LIMITS_DOCS = "https://etcd.io/docs/v3.6/dev-guide/limit/"

DATABASE_SIZE_RULES = (
    Rule("placement.max_data", int(8 * GiB), "the suggested maximum database size is 8 GiB", LIMITS_DOCS),
    Rule("placement.advised_data", int(2 * GiB), "--quota-backend-bytes is 2 GiB by default", LIMITS_DOCS),
)

MEASURED_VERSION = "etcd 3.4.23"

_KEYS_SERVICE = 'grpc_service="etcdserverpb.KV"'
_READS = f'{{{_KEYS_SERVICE},grpc_method="Range"}}'
_WRITES = f'{{{_KEYS_SERVICE},grpc_method=~"Put|DeleteRange|Txn"}}'

FAILURE_CODES = "Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"
"""The gRPC codes that etcd's own alerts count."""

EXPORTER = Exporter(
    name="etcd",
    source="https://github.com/etcd-io/etcd/tree/main/contrib/mixin",
    node="etcd_server_is_leader",
    histogram=LatencyHistogram(f"grpc_server_handling_seconds{_READS}", f"grpc_server_handling_seconds{_WRITES}"),
    reads=(f"grpc_server_handled_total{_READS}",),
    writes=(f"grpc_server_handled_total{_WRITES}",),
    node_writes=("etcd_mvcc_put_total", "etcd_mvcc_delete_total"),
    errors=(f'grpc_server_handled_total{{{_KEYS_SERVICE},grpc_code=~"{FAILURE_CODES}"}}',),
    cpu=("process_cpu_seconds_total",),
    data=("etcd_mvcc_db_total_size_in_bytes",),
    caveat="Each transaction counts as a write. Watches and leases are not counted.",
    tested="etcd 3.4",
    primary="etcd_server_is_leader{} == 1",
    is_in_server=True,
)

ETCD = Store(
    "etcd",
    "etcd",
    rules=(
        Rule("placement.scheme", "table", "there is one shard", FAQ_URL, "placement.scheme"),
        Rule("placement.shards", True, "every member holds all keys", FAQ_URL),
        Rule("placement.replicas", "nodes", "every member holds all keys", FAQ_URL, measured=MEASURED_VERSION),
        Rule(
            "placement.linearizable",
            "majority",
            "reads are linearizable: the leader first checks with a majority",
            GUARANTEES_DOCS,
            measured=MEASURED_VERSION,
        ),
        Rule("placement.primary", True, "the leader handles every write", PERFORMANCE_DOCS, measured=MEASURED_VERSION),
        Rule(
            "consistency",
            {"reads": 1, "writes": "QUORUM"},
            "one member serves a read; a write waits for a majority",
            PERFORMANCE_DOCS,
            "quorum",
            MEASURED_VERSION,
        ),
        Rule(
            "placement.majority_failover",
            "members",
            "a majority of members must be up",
            FAQ_URL,
            measured=MEASURED_VERSION,
        ),
        Rule("placement.most_nodes", 7, "at most seven members are recommended", FAQ_URL),
        Rule(
            "placement.takeover",
            1.2,
            "each member waits one to two election timeouts of 1 s, and the first to time out is elected",
            "https://github.com/etcd-io/raft/blob/main/raft.go",
            measured=MEASURED_VERSION,
        ),
        Rule(
            "cluster.operations_per_vcpu",
            6260,
            "50,104 writes per second on each of three members with 8 vCPU",
            PERFORMANCE_DOCS,
        ),
        Rule("placement.write_amplification", 2, "a write goes to the log, then to the database", ASSUMED),
        *DATABASE_SIZE_RULES,
    ),
    cpu=cpu_rule(
        160, 160, 3, "50,104 writes per second on 8 vCPU; reads and the cost per kB are assumed", PERFORMANCE_DOCS
    ),
    fresh_reads="a round trip from the leader to a majority (the default)",
    quotas=(Quota("max_item", 1.5 * MiB, "Raise --max-request-bytes", LIMITS_DOCS),),
    min_machine=MinMachine(2, 8 * GB, 'etcd, "Hardware recommendations": the smallest example'),
    exporters=(EXPORTER,),
)


def _derived_rules(store: Store, *rules: Rule) -> tuple[Rule, ...]:
    """Return the rules of a store, some of them replaced, and without etcd's quota."""
    dropped_keys = {rule.key for rule in (*rules, *DATABASE_SIZE_RULES)}
    return (*(rule._replace(measured="") for rule in store.rules if rule.key not in dropped_keys), *rules)


CONSUL_SERVER_DOCS = "https://github.com/hashicorp/consul/blob/main/website/content/docs/install/performance.mdx"
ZOOKEEPER_DOCS = "https://github.com/apache/zookeeper"
CONSUL_READ_DOCS = "https://developer.hashicorp.com/consul/api-docs/features/consistency"

CONSUL = replace(
    ETCD,
    name="consul",
    title="Consul",
    rules=_derived_rules(
        ETCD,
        Rule(
            "placement.reads_from", "primary", "by default, the leader serves reads under its lease", CONSUL_READ_DOCS
        ),
        Rule("placement.linearizable", False, "only `consistent` reads check with a majority", CONSUL_READ_DOCS),
        Rule(
            "placement.takeover",
            6.0,
            "raft_multiplier is 5, so timeouts are 5 s; with 1, set 1.2 s",
            CONSUL_SERVER_DOCS,
        ),
        Rule("placement.in_memory", True, "every server keeps all data in memory", CONSUL_SERVER_DOCS),
        Rule("placement.advised_fill", 0.5, "memory should be 2 to 4 times the data size", CONSUL_SERVER_DOCS),
    ),
    fresh_reads="a round trip from the leader to a majority; other reads are stale only during a leader change",
    also=("hashicorp consul",),
    quotas=(Quota("max_item", 512 * KiB, "Raise kv_max_value_size", CONSUL_SERVER_DOCS),),
    min_machine=None,
    exporters=(),
)

ZOOKEEPER = replace(
    ETCD,
    name="zookeeper",
    title="Apache ZooKeeper",
    rules=_derived_rules(
        ETCD,
        Rule(
            "placement.linearizable",
            False,
            "any server serves reads from its own copy (not verified)",
            "https://zookeeper.apache.org/doc/current/zookeeperInternals.html",
        ),
        Rule("placement.takeover", 2.5, "about twice the failover time of etcd", ASSUMED),
        Rule("placement.in_memory", True, "every server keeps all data in memory", ZOOKEEPER_DOCS),
    ),
    fresh_reads="a `sync` before the read",
    also=("apache zookeeper", "zk"),
    quotas=(Quota("max_item", MiB - 1, "Raise jute.maxbuffer", ZOOKEEPER_DOCS),),
    min_machine=None,
    exporters=(),
)
