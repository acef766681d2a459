"""The defaults common to all stores: a quorum store with three replicas, like Dynamo."""

from ..failures import USUAL_NODE, USUAL_ZONE
from .rules import ASSUMED, Rule
from .service_terms import AWS_TRAFFIC_RULE
from .store import Store

DYNAMO_PAPER = "DeCandia et al., Dynamo, SOSP 2007, section 6: the common (N, R, W) is (3, 2, 2)"

CONTENTION_KEY = "latency.contention"

PLAIN_QUEUE_RULE = Rule(CONTENTION_KEY, 0.0, "a custom store with a stated latency is a plain queue", ASSUMED)
THROTTLED_RULE = Rule(CONTENTION_KEY, 0.0, "the provider throttles a partition before its servers are busy", ASSUMED)

CUSTOM = Store(
    "custom",
    "Custom store",
    rules=(
        Rule(
            "placement.scheme",
            "table",
            "partitions are spread evenly",
            ASSUMED,
            "placement.scheme",
        ),
        Rule("placement.replicas", 3, "three replicas of each key", DYNAMO_PAPER),
        Rule(
            "consistency",
            {"reads": "QUORUM", "writes": "QUORUM"},
            "reads and writes wait for a majority",
            DYNAMO_PAPER,
            "quorum",
        ),
        Rule(
            "latency.read",
            {"p50": 0.52e-3, "p99": 2.0e-3},
            "round-trip latency of LinkedIn's store on SSDs",
            "Bailis et al., VLDB 2012, table 3",
        ),
        Rule(CONTENTION_KEY, 0.5, "half of a request's time is spent on resources that requests share", ASSUMED),
        Rule(
            "latency.hit",
            {"p50": 0.45e-3, "p99": 0.9e-3},
            "the p50 is a round trip within a zone, and the p99 is twice that",
            "https://gist.github.com/josephmisiti/10312241",
        ),
        Rule(
            "risks.down",
            {"node": USUAL_NODE, "zone": USUAL_ZONE},
            "AWS's SLA promises 99.5% uptime for a single instance; 99.99% is assumed for a zone",
            "https://aws.amazon.com/rds/sla/ and https://aws.amazon.com/compute/sla/historical/",
        ),
        Rule(
            "cluster.operations_per_vcpu",
            2865,
            "Cassandra's 3.3 million replica writes per second on 288 machines with 4 vCPUs each",
            "https://netflixtechblog.com/benchmarking-cassandra-scalability-on-aws-over-a-million-writes-per-second-39f45f066c9e",
        ),
        AWS_TRAFFIC_RULE,
    ),
    fresh_reads="overlapping read and write quorums",
    also=("riak", "voldemort", "a store that the plan describes"),
)
