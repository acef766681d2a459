"""CockroachDB and the similar YugabyteDB: key ranges, each replicated by its own Raft group.

- Shards: ranges of up to 512 MiB with three replicas each, rebalanced evenly across the nodes.
- Requests: the leaseholder of a range serves reads alone. It acknowledges a write once a majority of replicas has it.
- Failover: another replica acquires the lease within seconds, provided that a majority is up.
- Limits: CPU. All requests for one row go to its leaseholder.
- Growth: one node at a time. In equal zones, advice adds one per zone.
"""

from .machine_classes import MinMachine
from .resources import LOG_STRUCTURED_RULES, cpu_rule
from .rules import Rule
from .store import Store

REPLICATION_DOCS = "https://www.cockroachlabs.com/docs/stable/architecture/replication-layer"
TRANSACTION_DOCS = "https://www.cockroachlabs.com/docs/stable/architecture/life-of-a-distributed-transaction"
PERFORMANCE_DOCS = "https://www.cockroachlabs.com/docs/v23.1/performance"

FOLLOWER_READ_AGE = 4.2
"""Seconds, of follower_read_timestamp(): https://www.cockroachlabs.com/docs/stable/follower-reads."""

COCKROACHDB = Store(
    "cockroachdb",
    "CockroachDB",
    rules=(
        Rule(
            "placement.scheme",
            "table",
            "ranges of up to 512 MiB, rebalanced evenly across the nodes",
            REPLICATION_DOCS,
            "placement.scheme",
        ),
        Rule(
            "placement.replicas",
            3,
            "num_replicas: 3",
            "https://www.cockroachlabs.com/docs/stable/configure-replication-zones",
        ),
        Rule("placement.reads_from", "primary", "the range's leaseholder serves reads", TRANSACTION_DOCS),
        Rule("placement.primary", True, "the range's leaseholder handles writes", TRANSACTION_DOCS),
        Rule(
            "consistency", {"reads": 1, "writes": "QUORUM"}, "a write waits for a majority", REPLICATION_DOCS, "quorum"
        ),
        Rule(
            "placement.majority_failover", "members", "a majority of each range's replicas must be up", REPLICATION_DOCS
        ),
        Rule("placement.takeover", 5.0, "a lease expires a few seconds after its node disconnects", REPLICATION_DOCS),
        Rule(
            "placement.rebuilds",
            True,
            "after 5 minutes a node counts as dead, and its replicas move to other nodes",
            "https://cockroachlabs.com/docs/v1.1/stop-a-node",
        ),
        Rule(
            "cluster.operations_per_vcpu",
            3111,
            "336,000 point reads per second on 3 nodes of 36 vCPU; 118,000 inserts with 3 replicas give a similar rate",
            PERFORMANCE_DOCS,
        ),
        *LOG_STRUCTURED_RULES,
    ),
    cpu=cpu_rule(400, 425, 3, "fitted to sysbench and to YCSB; the cost per kB is assumed", PERFORMANCE_DOCS),
    fresh_reads="nothing extra, because the leaseholder has the latest write",
    follower_read_age=FOLLOWER_READ_AGE,
    also=("cockroach", "crdb", "yugabytedb", "yugabyte"),
    min_machine=MinMachine(4, 0.0, 'CockroachDB, "Production Checklist"', burstable=False),
    in_each_region=False,
)
