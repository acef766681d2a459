"""Apache Cassandra and ScyllaDB: a leaderless ring of token ranges.

- Shards: each key hashes to a token. Each node owns 16 token ranges, and the replicas of a range are the next nodes
  on the ring that are in other racks.
- Requests: one replica coordinates a request. It forwards a write to all others, and waits for as many replicas as the
  consistency level requires, including itself. It forwards a read only to the required number of replicas.
- Failover: none, because there is no leader. A request fails if fewer replicas are up than its level requires.
- Limits: CPU first, then disk, because compaction rewrites data and needs free space. All requests for one key go to
  the same replicas, regardless of cluster size. In Cassandra, one of them serves every quorum read of that key.
- Growth: one node per rack.
"""

from ..units import GB
from .exporter import Exporter, LatencyHistogram, ServerLatency, client_histogram
from .machine_classes import MinMachine
from .resources import BENCHANT_URL, LOG_STRUCTURED_RULES, cpu_rule
from .rules import Rule
from .store import Store

ARCHITECTURE_DOCS = "https://cassandra.apache.org/doc/stable/cassandra/architecture/dynamo.html"
SETTINGS_URL = "https://github.com/apache/cassandra/blob/trunk/conf/cassandra.yaml"
DISK_DOCS = "https://docs.datastax.com/en/cassandra-oss/2.2/cassandra/planning/planPlanningDiskCapacity.html"
SCYLLA_DISK_DOCS = "https://github.com/scylladb/scylladb/blob/master/docs/getting-started/system-requirements.rst"
SCYLLA_SETTINGS_URL = "https://github.com/scylladb/scylladb/blob/00c1231/conf/scylla.yaml"
SCYLLA_TESTS_URL = "https://github.com/scylladb/scylla-cluster-tests/tree/bcde45b/configurations/performance"

RING_RULES = (
    Rule(
        "placement.scheme",
        "cassandra",
        "tokens on a ring, replicas in different racks",
        ARCHITECTURE_DOCS,
        "placement.scheme",
    ),
    Rule("placement.num_tokens", 16, "the default in cassandra.yaml", SETTINGS_URL, "placement.scheme"),
    Rule(
        "placement.allocation",
        "replicas",
        "by default, Cassandra allocates tokens to balance the load for a replication factor of 3",
        SETTINGS_URL,
        "placement.scheme",
    ),
    Rule("placement.replicas", 3, "set per keyspace; 3 is common", ARCHITECTURE_DOCS),
    Rule(
        "consistency",
        {"reads": "LOCAL_QUORUM", "writes": "LOCAL_QUORUM"},
        "a common choice for strong consistency; the drivers default to LOCAL_ONE",
        "https://github.com/apache/cassandra-java-driver/blob/4.x/core/src/main/resources/reference.conf",
        "quorum",
    ),
)

_UNCOUNTED_REQUESTS = "Range scans and lightweight transactions are not counted."


def _agent(name: str, source: str, prefix: str, count_suffix: str, data_suffix: str, region_label: str) -> Exporter:
    """Return the metrics of an agent within Cassandra. The two agents differ only in names, and in their case."""
    latency = f"{prefix}_client_request_latency"
    return Exporter(
        name=name,
        source=source,
        node=f'{latency}_{count_suffix}{{request_type=~"[Rr]ead"}}',
        histogram=LatencyHistogram(
            f'{latency}{{request_type=~"[Rr]ead"}}', f'{latency}{{request_type=~"[Ww]rite"}}', 1e-6
        ),
        reads=(f'{latency}_{count_suffix}{{request_type=~"[Rr]ead"}}',),
        writes=(f'{latency}_{count_suffix}{{request_type=~"[Ww]rite"}}',),
        node_reads=(f"{prefix}_table_read_latency_{count_suffix}",),
        node_writes=(f"{prefix}_table_write_latency_{count_suffix}",),
        errors=tuple(
            f'{prefix}_client_request_{failure}_total{{request_type=~"[Rr]ead|[Ww]rite"}}'
            for failure in ("timeouts", "unavailables", "failures")
        ),
        data=(f"{prefix}_table_live_disk_space_used{data_suffix}",),
        connections=(f"{prefix}_client_connected_native_clients",),
        caveat=_UNCOUNTED_REQUESTS,
        cluster_labels=("cluster", "exported_cluster"),
        region_label=region_label,
        zone_label="rack",
        is_in_server=True,
    )


_REQUEST_LATENCY = "cassandra_clientrequest_latency_seconds"

JMX_EXPORTER = Exporter(
    name="jmx_exporter",
    source="https://github.com/prometheus/jmx_exporter/blob/23808d0/examples/cassandra.yml",
    node="cassandra_storage_load_count",  # the example's list of beans has this one, but lacks ClientRequest
    histogram=client_histogram("cassandra", "select"),
    reads=(f'{_REQUEST_LATENCY}_count{{clientrequest="Read"}}',),
    writes=(f'{_REQUEST_LATENCY}_count{{clientrequest="Write"}}',),
    node_reads=("cassandra_keyspace_readlatency_seconds_count",),
    node_writes=("cassandra_keyspace_writelatency_seconds_count",),
    errors=tuple(
        f'cassandra_clientrequest_{failure}_count{{clientrequest=~"Read|Write"}}'
        for failure in ("timeouts", "unavailables", "failures")
    ),
    cpu=("process_cpu_seconds_total",),
    data=("cassandra_storage_load_count",),
    connections=("cassandra_client_connectednativeclients",),
    server_latencies=(
        ServerLatency("read", "p99", 1.0, (f'{_REQUEST_LATENCY}{{clientrequest="Read",quantile="0.99"}}',)),
        ServerLatency("write", "p99", 1.0, (f'{_REQUEST_LATENCY}{{clientrequest="Write",quantile="0.99"}}',)),
    ),
    caveat=_UNCOUNTED_REQUESTS,
    tested="Cassandra 5.0 with jmx_exporter 1.0",
    region_label="datacenter",
    zone_label="rack",
    is_in_server=True,
)

CASSANDRA_EXPORTERS = (
    _agent(
        name="k8ssandra",
        source="https://github.com/k8ssandra/management-api-for-apache-cassandra",
        prefix="org_apache_cassandra_metrics",
        count_suffix="count",
        data_suffix="",
        region_label="datacenter",
    ),
    _agent(
        name="mcac",
        source="https://github.com/datastax/metric-collector-for-apache-cassandra",
        prefix="mcac",
        count_suffix="total",
        data_suffix="_total",
        region_label="dc",
    ),
    JMX_EXPORTER,
)

_COORDINATOR = "scylla_storage_proxy_coordinator"

SCYLLADB_EXPORTER = Exporter(
    name="scylladb",
    source="https://github.com/scylladb/scylla-monitoring",
    node="scylla_reactor_utilization",
    histogram=LatencyHistogram(f"{_COORDINATOR}_read_latency", f"{_COORDINATOR}_write_latency", 1e-6),
    reads=(f"{_COORDINATOR}_read_latency_count",),
    writes=(f"{_COORDINATOR}_write_latency_count",),
    node_reads=("scylla_database_total_reads",),
    node_writes=("scylla_database_total_writes",),
    errors=tuple(
        f"{_COORDINATOR}_{side}_{failure}" for side in ("read", "write") for failure in ("timeouts", "unavailable")
    ),
    core_percent="scylla_reactor_utilization",
    data=("scylla_column_family_live_disk_space",),
    connections=("scylla_transport_current_connections",),
    own_labels=("shard",),
    cluster_labels=("cluster",),
    region_label="dc",
    zone_label="rack",
    is_in_server=True,
)

CASSANDRA = Store(
    "cassandra",
    "Apache Cassandra",
    rules=(
        *RING_RULES,
        Rule(
            "cluster.operations_per_vcpu",
            2865,
            "3.3 million replica writes per second on 288 machines with 4 vCPUs each",
            "https://netflixtechblog.com/benchmarking-cassandra-scalability-on-aws-over-a-million-writes-per-second-39f45f066c9e",
        ),
        *LOG_STRUCTURED_RULES,
        Rule(
            "placement.max_fill",
            0.8,
            "compaction needs free space, so the recommended maximum is between 50 and 80%",
            DISK_DOCS,
        ),
        Rule("placement.advised_fill", 0.55, "near the lower end of the recommended range of 50 to 80%", DISK_DOCS),
    ),
    cpu=cpu_rule(
        190, 225, 3, "fitted to YCSB with 50% reads on 1 to 9 nodes; the cost per kB is assumed", BENCHANT_URL
    ),
    fresh_reads="overlapping read and write levels, such as QUORUM for both",
    also=("apache cassandra", "cassandra db", "c*", "datastax", "dse"),
    min_machine=MinMachine(2, 8 * GB, 'Apache Cassandra documentation, "Hardware Choices"'),
    exporters=CASSANDRA_EXPORTERS,
    has_write_coordinator=True,
    keeps_read_order=True,  # ScyllaDB shuffles equally near replicas: do_sort_by_proximity in locator/topology.cc
    hint_throttle=2**20,  # hinted_handoff_throttle in cassandra.yaml
)

SCYLLADB = Store(
    "scylladb",
    "ScyllaDB",
    rules=(
        *(rule for rule in RING_RULES if rule.source != SETTINGS_URL),
        Rule("placement.num_tokens", 256, "the default in scylla.yaml", SCYLLA_SETTINGS_URL, "placement.scheme"),
        Rule("placement.allocation", "random", "tokens are random", SCYLLA_SETTINGS_URL, "placement.scheme"),
        Rule(
            "cluster.operations_per_vcpu",
            6250,
            "12,500 simple operations per second per physical core (2 vCPU)",
            "https://github.com/scylladb/scylladb/blob/master/docs/operating-scylla/procedures/tips/benchmark-tips.rst",
        ),
        *LOG_STRUCTURED_RULES,
        Rule("placement.max_fill", 0.8, "compaction needs free space: at most 80%", SCYLLA_DISK_DOCS),
        Rule("placement.advised_fill", 0.7, "70% with incremental compaction", SCYLLA_DISK_DOCS),
    ),
    cpu=cpu_rule(24, 45, 3, "fitted to the vendor's tests on local NVMe; the cost per kB is assumed", SCYLLA_TESTS_URL),
    cpu_on_volumes=cpu_rule(205, 195, 3, "fitted to YCSB on small machines with network volumes", BENCHANT_URL),
    fresh_reads="overlapping read and write levels, such as QUORUM for both",
    also=("scylla",),
    min_machine=MinMachine(2, 8 * GB, "an assumption: that of Cassandra"),
    exporters=(SCYLLADB_EXPORTER,),
    has_write_coordinator=True,
)
