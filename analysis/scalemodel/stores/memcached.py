"""memcached: independent servers, sharded by the client.

- Shards: the client selects a server for each key by consistent hashing. There is no replication.
- Requests: the key's server handles all reads and writes.
- Failover: clients skip a failed server. Other servers take over its keys without their data, so those reads miss.
- Limits: memory and CPU. All requests for one key go to one server.
- Growth: one server at a time. In equal zones, advice adds one per zone. A new server starts empty.
"""

from .connection_limits import DefaultLimit
from .exporter import Exporter, client_histogram
from .quotas import Quota
from .redis import CONTENTION_RULE, OBJECT_MEMORY_RULES, READ_LATENCY_RULE
from .resources import DRAGONFLY_URL, cpu_rule
from .rules import Rule
from .store import Store

MEASURED_VERSION = "memcached 1.6.18"

MANUAL_URL = "https://github.com/memcached/memcached/blob/master/doc/memcached.1"

CONNECTION_LIMIT = DefaultLimit("memcached", 1_024, MANUAL_URL, reserved=24)
"""The default of `-c`, which also counts the server's own files. The measured version served 1,000 clients."""

EXPORTER = Exporter(
    name="memcached_exporter",
    source="https://github.com/prometheus/memcached_exporter",
    node="memcached_current_connections",
    histogram=client_histogram("memcached", "get.*"),
    reads=('memcached_commands_total{command="get"}',),
    writes=('memcached_commands_total{command=~"set|cas|delete|incr|decr|touch"}',),
    errors=("memcached_connections_rejected_total", "memcached_item_no_memory_total"),
    cpu=("memcached_process_user_cpu_seconds_total", "memcached_process_system_cpu_seconds_total"),
    data=("memcached_current_bytes",),
    connections=("memcached_current_connections",),
    caveat="Each key of a multi-get counts as a request.",
)

MEMCACHED = Store(
    "memcached",
    "memcached",
    rules=(
        Rule(
            "placement.scheme",
            "ketama",
            "160 points per server",
            "https://github.com/RJ/ketama",
            "placement.scheme",
            MEASURED_VERSION,
        ),
        Rule("placement.replicas", 1, "each key is on one server", MANUAL_URL),
        Rule(
            "placement.reads_from",
            "primary",
            "the client reads from the key's server",
            MANUAL_URL,
            measured=MEASURED_VERSION,
        ),
        Rule(
            "placement.successors",
            True,
            "clients skip a failed server, and others take over its keys without their data",
            "https://github.com/pinterest/pymemcache/blob/master/pymemcache/client/hash.py",
            measured=MEASURED_VERSION,
        ),
        Rule(
            "consistency",
            {"reads": 1, "writes": 1},
            "each key is on one server",
            MANUAL_URL,
            "quorum",
            MEASURED_VERSION,
        ),
        Rule("placement.in_memory", True, "all items are kept in memory", MANUAL_URL),
        Rule(
            "cluster.operations_per_vcpu",
            24_000,
            "41 microseconds of CPU for a read of 1.5 kB, in Netflix's clusters",
            "https://github.com/Netflix-Skunkworks/service-capacity-modeling/blob/main/service_capacity_modeling/models/org/netflix/evcache.py",
        ),
        READ_LATENCY_RULE,
        CONTENTION_RULE,
        *OBJECT_MEMORY_RULES,
    ),
    cpu=cpu_rule(46, 46, 0.3, "fitted to reads on 64 vCPU; writes and the cost per kB are assumed", DRAGONFLY_URL),
    fresh_reads="nothing extra, because there is only one copy",
    also=("memcache",),
    quotas=(Quota("max_item", 2**20, "Raise it with memcached -I", MANUAL_URL),),
    exporters=(EXPORTER,),
    connection_limit=CONNECTION_LIMIT,
    keeps_rules_on_classes=True,
    serves_as_cache=True,
)
