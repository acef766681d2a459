"""MongoDB: shards, each a replica set with a primary.

- Shards: ranges or hashes of the shard key, kept even by the balancer. An unsharded replica set counts as one shard.
- Requests: the primary serves reads. It acknowledges a write once a majority of members has journaled it.
- Failover: a majority of at most seven voters elects a new primary. Without it, secondaries still serve stale reads.
- Limits: the write throughput of one primary. All requests for one shard key go to the same primary.
- Growth: one shard at a time. Secondaries add capacity for stale reads, but not for writes.
"""

from typing import Literal

from ..units import GB, MiB
from .exporter import Exporter, ServerLatency, client_histogram
from .machine_classes import MinMachine
from .resources import B_TREE_RULES, BENCHANT_URL, cpu_rule
from .rules import Rule
from .store import Store

ELECTION_DOCS = "https://www.mongodb.com/docs/manual/core/replica-set-elections/"
DEFAULTS_DOCS = "https://www.mongodb.com/docs/manual/reference/mongodb-defaults/"
LIMITS_DOCS = "https://mongodb.com/docs/v6.1/reference/limits"
MEMBERS_DOCS = "https://mongodb.com/docs/v4.4/core/replica-set-members"
MEASURED_VERSION = "mongod 8.3.7"

_NO_ROUTERS = 'cl_role!~"mongos|configsvr"'
_WRITES = f'{{{_NO_ROUTERS},legacy_op_type=~"insert|update|delete"}}'


def _mean_latency(side: Literal["read", "write"]) -> ServerLatency:
    labels = f'{{{_NO_ROUTERS},op_type="{side}s"}}'
    return ServerLatency(
        side=side,
        statistic="mean",
        unit=1e-6,
        time=(f"mongodb_ss_opLatencies_latency{labels}",),
        requests=(f"mongodb_ss_opLatencies_ops{labels}",),
    )


EXPORTER = Exporter(
    name="mongodb_exporter",
    source="https://github.com/percona/mongodb_exporter",
    node=f'mongodb_ss_connections{{{_NO_ROUTERS},rs_state!="7"}}',  # 7 is an arbiter
    histogram=client_histogram("mongodb", "find|getmore|aggregate|count|distinct"),
    reads=(f'mongodb_ss_opcounters{{{_NO_ROUTERS},legacy_op_type="query"}}',),
    writes=(f"mongodb_ss_opcounters{_WRITES}",),
    replica='mongodb_ss_connections{cl_role!="configsvr",rs_state="2"}',
    node_writes=(f"mongodb_ss_opcounters{_WRITES}", f"mongodb_ss_opcountersRepl{_WRITES}"),
    errors=(f'mongodb_ss_asserts{{{_NO_ROUTERS},assert_type=~"regular|msg|user"}}',),
    doubtful_errors="assertions",
    cpu=("mongodb_ss_extra_info_user_time_us", "mongodb_ss_extra_info_system_time_us"),
    cpu_unit=1e-6,
    data=("mongodb_dbstats_storageSize", "mongodb_dbstats_indexSize"),
    connections=('mongodb_ss_connections{conn_type="current"}',),
    server_latencies=(_mean_latency("read"), _mean_latency("write")),
    caveat="Commands such as aggregate and getMore are not counted, because monitoring and replication use them too.",
    primary='mongodb_ss_connections{cl_role!="configsvr",rs_state="1"}',
    own_labels=("conn_type", "rs_state"),
    cluster_labels=("cl_id",),
)

MONGODB = Store(
    "mongodb",
    "MongoDB",
    rules=(
        Rule(
            "placement.scheme",
            "table",
            "a balancer keeps the shards even",
            "https://www.mongodb.com/docs/manual/core/sharding-data-partitioning/",
            "placement.scheme",
        ),
        Rule("placement.shards", True, "all members of a replica set hold the same documents", ELECTION_DOCS),
        Rule("placement.replicas", 3, "three members are typical", ELECTION_DOCS),
        Rule("placement.reads_from", "primary", "read preference primary", DEFAULTS_DOCS, measured=MEASURED_VERSION),
        Rule("placement.primary", True, "only the primary accepts writes", ELECTION_DOCS, measured=MEASURED_VERSION),
        Rule(
            "consistency",
            {"reads": 1, "writes": "QUORUM"},
            "write concern majority",
            DEFAULTS_DOCS,
            "quorum",
            MEASURED_VERSION,
        ),
        Rule(
            "placement.majority_failover",
            "members",
            "a majority of the replica set must be up",
            ELECTION_DOCS,
            measured=MEASURED_VERSION,
        ),
        Rule(
            "placement.takeover",
            12.0,
            "a 10 s timeout plus the election; the median is 12 s",
            ELECTION_DOCS,
            measured=MEASURED_VERSION,
        ),
        Rule(
            "cluster.operations_per_vcpu",
            1711,
            "YCSB, 6,846 operations per second on 4 vCPU in the slowest of six mixes; 38,165 in the fastest",
            "https://support.huaweicloud.com/en-us/pwp-dds/dds_pwp_0016.html",
        ),
        Rule("placement.max_item", int(16 * MiB), "the maximum BSON document size is 16 MiB", LIMITS_DOCS),
        Rule("placement.max_replicas", 50, "a replica set has up to 50 members", MEMBERS_DOCS),
        *B_TREE_RULES,
    ),
    cpu=cpu_rule(
        200, 390, 3, "fitted to YCSB with 50% reads on 1 and 3 nodes; the cost per kB is assumed", BENCHANT_URL
    ),
    fresh_reads="read concern linearizable: a round trip from the primary to a majority",
    write_levels=frozendict({"majority": "QUORUM"}),
    ships_after_apply=True,
    max_voters=7,  # https://www.mongodb.com/docs/v3.2/tutorial/configure-a-non-voting-replica-set-member/
    also=("mongo", "atlas"),
    min_machine=MinMachine(2, 8 * GB, 'MongoDB, "Production Notes"; the memory is that of Atlas M30', cores=2),
    in_each_region=False,
    exporters=(EXPORTER,),
)
