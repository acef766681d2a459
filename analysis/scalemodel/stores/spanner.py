"""Google Spanner: splits of the key space, which the service spreads over the nodes of an instance.

- Shards: the service creates splits by size and load. Each node of an instance provides capacity in all three zones.
- Requests: the leader of a split handles writes and waits for a majority. Any replica serves a read after checking
  with the leader that it is up to date.
- Failover: the replicas of a split elect a new leader, provided that a majority is up.
- Limits: the reads and writes per second of a node.
- Growth: one node at a time, or 100 processing units (a tenth of a node) below one node. A single row does not get
  faster.
"""

from ..units import TiB
from .rules import Rule
from .service_terms import ServiceTerms
from .store import Store

REPLICATION_DOCS = "https://docs.cloud.google.com/spanner/docs/replication"
PERFORMANCE_DOCS = "https://docs.cloud.google.com/spanner/docs/performance"
PRICING_URL = "https://kindatechnical.com/google-cloud-spanner-guide/understanding-pricing-models.html"

SPANNER = Store(
    "spanner",
    "Google Spanner",
    rules=(
        Rule("placement.scheme", "table", "splits are created by size and load", REPLICATION_DOCS, "placement.scheme"),
        Rule("placement.replicas", 3, "read-write replicas in three zones", REPLICATION_DOCS),
        Rule("placement.hosted", True, "each node spans all zones; the service places the replicas", REPLICATION_DOCS),
        Rule("placement.linearizable", "leader", "a strong read checks with the leader first", REPLICATION_DOCS),
        Rule("placement.primary", True, "the leader of a split handles its writes", REPLICATION_DOCS),
        Rule(
            "consistency",
            {"reads": 1, "writes": "QUORUM"},
            "one replica serves a read; a write waits for a majority",
            REPLICATION_DOCS,
            "quorum",
        ),
        Rule(
            "placement.majority_failover", "members", "a majority of the voting replicas must be up", REPLICATION_DOCS
        ),
        Rule(
            "placement.write_cost",
            6.43,
            "a node serves 22,500 reads or 3,500 writes per second",
            PERFORMANCE_DOCS,
            "cluster.capacity",
        ),
        Rule("cluster.capacity", 22_500, "reads per second per node", PERFORMANCE_DOCS, "cluster.machine"),
        Rule("placement.max_data", int(10 * TiB), "a node stores up to 10 TiB", PERFORMANCE_DOCS),
        Rule("cluster.price", 7889.4, "$0.90 per node per hour in one region", PRICING_URL, "cluster.machine"),
        Rule("cluster.unit_prices", {"byte": 0.3e-9}, "USD per byte per month", PRICING_URL, "cluster.price"),
    ),
    priced_by="nodes and storage",
    fresh_reads="a round trip to the split's leader (the default)",
    also=("google spanner", "cloud spanner", "google cloud spanner"),
    across_regions=(
        Rule(
            "cluster.capacity", 15_000, "a node serves 15,000 reads/s per region", PERFORMANCE_DOCS, "cluster.machine"
        ),
        Rule(
            "placement.write_cost", 5.556, "a node serves 2,700 writes/s in total", PERFORMANCE_DOCS, "cluster.capacity"
        ),
    ),
    managed=True,
    terms=ServiceTerms(sla=0.9999, multi_region_sla=0.99999),
    units_per_node=1000,
    price_caveat="Spanner prices are unverified single-region prices. Multi-region instances cost more.",
)
