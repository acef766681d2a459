"""Amazon Aurora: one writer and up to 15 readers on shared, managed storage.

- Shards: one. The storage layer keeps six copies in three zones, regardless of the number of instances.
- Requests: the writer handles every write and responds when four of the six copies have it. The reader endpoint
  spreads reads over the readers, which lag by milliseconds. What a write costs a reader is small but unknown: the
  model counts the writer's cost, or nothing if the CPU was observed.
- Failover: the service promotes a reader.
- Limits: the write throughput of one instance.
- Growth: readers add read capacity only. For more writes, use a larger writer.
"""

import math

from ..units import TiB
from .connection_limits import SUPERUSER_CONNECTIONS, DefaultLimit, rds_postgresql_limit
from .machine_classes import AURORA_CLASSES
from .resources import SQL_CPU_UNCERTAINTY, cpu_rule
from .rules import ASSUMED, Rule
from .service_terms import ServiceTerms
from .sql import MYSQL_EXPORTER, POSTGRESQL_EXPORTER
from .store import Store

STORAGE_DOCS = "https://docs.aws.amazon.com/AmazonRDS/latest/AuroraUserGuide/Aurora.Overview.StorageReliability.html"
QUORUM_DOCS = "https://aws.amazon.com/blogs/database/amazon-aurora-under-the-hood-reducing-costs-using-quorum-sets/"
ENDPOINT_DOCS = "https://docs.aws.amazon.com/AmazonRDS/latest/AuroraUserGuide/Aurora.Overview.Endpoints.html"
FAILOVER_DOCS = "https://docs.aws.amazon.com/AmazonRDS/latest/AuroraUserGuide/Concepts.AuroraHighAvailability.html"
LIMITS_DOCS = "https://docs.aws.amazon.com/AmazonRDS/latest/AuroraUserGuide/index.html"
CONNECTIONS_DOCS = "https://docs.aws.amazon.com/AmazonRDS/latest/AuroraUserGuide/AuroraMySQL.Managing.Performance.html"
POSTGRESQL_CONNECTIONS_DOCS = (
    "https://docs.aws.amazon.com/AmazonRDS/latest/AuroraUserGuide/AuroraPostgreSQL.Managing.html"
)
PRICING_URL = "https://aws.amazon.com/rds/aurora/pricing/"
PGBENCH_URL = "https://github.com/ClickHouse/PostgresBench/blob/main/aurora/results/aurora_4cpu_32gb_6849.json"


def _mysql_limit(memory: float) -> float:
    """Return the limit of Aurora MySQL, which rises by a whole step when the memory doubles."""
    return max(45 * round(math.log2(memory / 805_306_368)), 1_000 * round(math.log2(memory / 8_187_281_408)))


def _lower_limit(memory: float) -> float:
    """Return the limit of a plan that names no engine."""
    return min(rds_postgresql_limit(memory), _mysql_limit(memory))


LIMIT_OF_ANY_ENGINE = DefaultLimit("Aurora", _lower_limit, CONNECTIONS_DOCS, has_poolers=True, is_managed=True)

LIMIT_BY_ENGINE = {
    "mysql": LIMIT_OF_ANY_ENGINE._replace(title="Aurora MySQL", connections=_mysql_limit),
    "postgres": LIMIT_OF_ANY_ENGINE._replace(
        title="Aurora PostgreSQL",
        connections=rds_postgresql_limit,
        source=POSTGRESQL_CONNECTIONS_DOCS,
        reserved=SUPERUSER_CONNECTIONS,
    ),
}


AURORA = Store(
    "aurora",
    "Amazon Aurora",
    rules=(
        Rule("placement.scheme", "table", "every instance reads the same storage", STORAGE_DOCS, "placement.scheme"),
        Rule("placement.shards", True, "every instance reads the same storage", STORAGE_DOCS),
        Rule("placement.replicas", "nodes", "every instance reads the same storage", STORAGE_DOCS),
        Rule("placement.reads_from", "replicas", "the reader endpoint uses the readers, if any", ENDPOINT_DOCS),
        Rule("placement.primary", True, "the writer handles every write", ENDPOINT_DOCS),
        Rule(
            "consistency",
            {"reads": 1, "writes": 1},
            "the writer responds once four of the six storage copies have the write",
            QUORUM_DOCS,
            "quorum",
        ),
        Rule(
            "placement.storage",
            {"need": 4, "copies": 6, "zones": 3},
            "a write waits for four of six copies, with two copies in each of three zones",
            QUORUM_DOCS,
        ),
        Rule("placement.most_nodes", 16, "a writer and up to 15 readers", FAILOVER_DOCS),
        Rule("placement.max_replicas", 16, "a writer and up to 15 readers", FAILOVER_DOCS),
        Rule(
            "placement.max_data", int(256 * TiB), "the volume grows to 256 TiB; 128 TiB on older engines", LIMITS_DOCS
        ),
        Rule(
            "cluster.unit_prices",
            {"byte": 0.1e-9, "io": 0.2e-6},
            "USD per byte per month, billed once, and per I/O operation, in Aurora Standard",
            PRICING_URL,
            "cluster.price",
        ),
        Rule("placement.takeover", 60.0, "a reader is promoted, typically in less than 60 s", FAILOVER_DOCS),
        Rule(
            "cluster.operations_per_vcpu",
            639,
            "2,556 TPC-B transactions per second on 4 vCPU (median of three runs); a plain read costs less",
            PGBENCH_URL,
        ),
    ),
    cpu=cpu_rule(146, 333, 3, "1.85 times PostgreSQL's cost; no benchmark on equal processors confirms it", ASSUMED),
    priced_by="instances, storage and I/O operations",
    fresh_reads="a read from the writer",
    also=("amazon aurora", "aws aurora", "aurora mysql", "aurora postgresql", "aurora postgres", "rds aurora"),
    managed=True,
    machine_classes=AURORA_CLASSES,
    price_caveat="The I/O charge is an estimate from the share of the data that fits in memory.",
    exporters=(POSTGRESQL_EXPORTER, MYSQL_EXPORTER),
    terms=ServiceTerms(sla=0.9999, free_replication=True, io_optimized_price_factors=(1.3, 2.25)),
    connection_limit=LIMIT_OF_ANY_ENGINE,
    connection_limit_by_engine=frozendict(LIMIT_BY_ENGINE),
    max_cpu_factor=SQL_CPU_UNCERTAINTY,
)
