"""Amazon DynamoDB: managed partitions, each with its own throughput limits.

- Shards: the hash of the partition key selects a partition.
- Requests: the partition's leader handles writes and waits for one other replica. Reads are eventually consistent by
  default, and any replica serves them.
- Failover: the service replaces a failed leader automatically.
- Limits: the read and write units of a partition. Units are rounded up per item, and an eventually consistent read
  costs half a unit.
- Regions: each region of a global table accepts its own writes and applies those of all other regions.
- Billing: capacity provisioned for the peak, or per request with `cluster.pricing = "on-demand"`.
- Growth: the service splits partitions by size and by load. A single item is limited to one partition's throughput.
  In a table of more than 1,000 partitions, the other items are assumed to use a quarter of that partition.
"""

from .quotas import Quota
from .rules import Rule
from .service_terms import ServiceTerms
from .store import Store

DYNAMODB_PAPER = "Elhemali et al., DynamoDB, USENIX ATC 2022"
PARTITION_DOCS = "https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/bp-partition-key-design.html"
QUOTAS_URL = "https://github.com/awsdocs/amazon-dynamodb-developer-guide/blob/e2c2715/doc_source/ServiceQuotas.md"
PRICING_URL = "https://aws.amazon.com/dynamodb/pricing/provisioned/"

READ_LEVELS = {
    **dict.fromkeys(("eventual", "eventually consistent"), "LOCAL_ONE"),
    **dict.fromkeys(("strong", "strongly consistent"), "LOCAL_QUORUM"),
}
"""The levels that DynamoDB's own words for a read stand for. Its writes are always at LOCAL_QUORUM."""

DYNAMODB = Store(
    "dynamodb",
    "Amazon DynamoDB",
    rules=(
        Rule(
            "placement.scheme",
            "table",
            "the hash of the partition key selects the partition",
            DYNAMODB_PAPER,
            "placement.scheme",
        ),
        Rule("placement.shards", True, "a partition's replicas form a group", DYNAMODB_PAPER),
        Rule("placement.replicas", 3, "one replica in each of three zones", DYNAMODB_PAPER),
        Rule("placement.primary", True, "the partition's leader handles writes", DYNAMODB_PAPER),
        Rule(
            "consistency",
            {"reads": "LOCAL_ONE", "writes": "LOCAL_QUORUM"},
            "a write waits for two of three replicas; any replica serves an eventually consistent read",
            DYNAMODB_PAPER,
            "quorum",
        ),
        Rule(
            "placement.partition",
            {"reads": 3000, "read_bytes": 4096, "writes": 1000, "write_bytes": 1024, "bytes": 10_000_000_000},
            "read and write units per second, the size of each unit, and the maximum partition size",
            PARTITION_DOCS,
        ),
        Rule(
            "cluster.unit_prices",
            {
                "read_unit": 0.00013,
                "write_unit": 0.00065,
                "read_request": 0.125e-6,
                "write_request": 0.625e-6,
                "byte": 0.25e-9,
            },
            "USD per provisioned unit per hour, per on-demand unit (not verified), and per byte per month",
            PRICING_URL,
        ),
        Rule("placement.max_item", 400 * 1024, "the maximum item size is 400 KB", QUOTAS_URL),
        Rule(
            "latency.read",
            {"p50": 5e-3, "p99": 15e-3},
            "Netflix plans with a mean of 5 to 15 ms",
            "https://github.com/Netflix-Skunkworks/service-capacity-modeling/blob/main/service_capacity_modeling/models/org/netflix/ddb.py",
        ),
    ),
    priced_by="read and write units, and storage",
    fresh_reads="a full read unit instead of half, and must go to the leader",
    also=("dynamo", "dynamo db", "ddb", "aws dynamodb", "amazon dynamodb"),
    quotas=(
        Quota("max_read_units", 40_000, "Raise the table's read throughput in Service Quotas", QUOTAS_URL),
        Quota("max_write_units", 40_000, "Raise the table's write throughput in Service Quotas", QUOTAS_URL),
    ),
    managed=True,
    terms=ServiceTerms(sla=0.9999, multi_region_sla=0.99999),
)
