"""Elasticsearch and OpenSearch: an index of primary shards, each with replicas on other nodes.

- Shards: the hash of a document's id selects a shard. The number of shards is fixed per index: new nodes and
  replicas add none. With a retention, indices roll over, and the default shards spread to new nodes.
- Requests: a search queries one copy of every shard. A write goes to the primary, then to all in-sync copies.
- Failover: the elected master promotes an in-sync copy. A majority of the master-eligible nodes must be up. Without
  that majority, writes fail and searches return results only from the remaining shards.
- Limits: CPU, because each search runs on every shard, then memory and disk.
- Growth: one node at a time, as long as the index has more shard copies than nodes.
"""

from ..units import GB, MiB
from .exporter import Exporter, ServerLatency, client_histogram
from .machine_classes import MinMachine
from .quotas import Quota
from .resources import cpu_rule
from .rules import ASSUMED, Rule
from .store import Store

REPLICATION_DOCS = "https://www.elastic.co/docs/deploy-manage/distributed-architecture/reading-and-writing-documents"
SETTINGS_DOCS = "https://docs.opensearch.org/latest/install-and-configure/configuring-opensearch/index-settings/"
WATERMARK_DOCS = "https://elastic.co/guide/en/elasticsearch/reference/7.3/disk-allocator.html"
SHARD_LIMIT_DOCS = "https://www.elastic.co/docs/reference/autoops-insights/max_shards_per_node"
STORAGE_DOCS = "https://docs.aws.amazon.com/opensearch-service/latest/developerguide/bp-storage.html"
DOCUMENT_SIZE_DOCS = "https://elastic.co/docs/deploy-manage/production-guidance/general-recommendations"
INDEXING_SOURCE = 'OpenSearch documentation, "Remote-backed storage"'

EXPORTER = Exporter(
    name="elasticsearch_exporter",
    source="https://github.com/prometheus-community/elasticsearch_exporter",
    node="elasticsearch_indices_store_size_bytes",
    histogram=client_histogram("elasticsearch", "m?search|m?get|count|scroll"),
    reads=("elasticsearch_indices_search_query_total", "elasticsearch_indices_get_total"),
    writes=("elasticsearch_indices_indexing_index_total",),
    errors=("elasticsearch_thread_pool_rejected_count",),
    cpu=("elasticsearch_process_cpu_seconds_total",),
    data=("elasticsearch_indices_store_size_bytes",),
    server_latencies=(
        ServerLatency(
            side="read",
            statistic="mean",
            unit=1.0,
            time=("elasticsearch_indices_search_query_time_seconds",),
            requests=("elasticsearch_indices_search_query_total",),
        ),
        ServerLatency(
            side="write",
            statistic="mean",
            unit=1.0,
            time=("elasticsearch_indices_indexing_index_time_seconds_total",),
            requests=("elasticsearch_indices_indexing_index_total",),
        ),
    ),
    node_label="name",
    host_label="host",
    counts_operations=True,
    caveat="A search is counted on each shard, and a document on each replica, so the clients send fewer requests.",
    # With only a tier's role, such as data_hot, es_data_node is false.
    data_node='elasticsearch_indices_store_size_bytes{es_data_node!="false"} or '
    'elasticsearch_nodes_roles{role=~"data.*"} == 1',
    cluster_labels=("cluster", "exported_cluster"),
)

ELASTICSEARCH = Store(
    "elasticsearch",
    "Elasticsearch",
    rules=(
        Rule(
            "placement.scheme",
            "table",
            "shards are rebalanced evenly across the nodes",
            SETTINGS_DOCS,
            "placement.scheme",
        ),
        Rule("placement.replicas", 2, "a primary and number_of_replicas: 1", SETTINGS_DOCS),
        Rule("placement.shards", True, "each node of the plan as written has equally many shard copies", ASSUMED),
        Rule("placement.max_node_shards", 1000, "cluster.max_shards_per_node is 1,000", SHARD_LIMIT_DOCS),
        Rule(
            "placement.index_overhead",
            0.1,
            "source data and index are often 110% of the source; a stated data size or compression includes the index",
            STORAGE_DOCS,
            "cluster.compression",
        ),
        Rule(
            "placement.reads_from",
            "all_shards",
            "a search queries one copy of every shard of the index",
            REPLICATION_DOCS,
        ),
        Rule(
            "placement.majority_failover",
            "nodes",
            "every node is master-eligible, and a majority must be up",
            SETTINGS_DOCS,
            "placement.coordinator",
        ),
        Rule("placement.primary", True, "a write goes to the primary first", REPLICATION_DOCS),
        Rule(
            "consistency",
            {"reads": 1, "writes": "IN_SYNC"},
            "a write waits for all in-sync copies",
            REPLICATION_DOCS,
            "quorum",
        ),
        Rule(
            "placement.takeover",
            30.0,
            "three 10 s checks detect a hung node; a closed connection is detected immediately",
            "https://docs.opensearch.org/latest/install-and-configure/configuring-opensearch/cluster-settings/",
        ),
        Rule(
            "cluster.operations_per_vcpu",
            500,
            "Netflix plans with 2 ms of CPU per small search",
            "https://github.com/Netflix-Skunkworks/service-capacity-modeling/blob/main/service_capacity_modeling/models/org/netflix/elasticsearch.py",
        ),
        Rule(
            "placement.rebuilds",
            True,
            "index.unassigned.node_left.delayed_timeout: after 1 minute, a lost node's shards move to other nodes",
            SETTINGS_DOCS,
        ),
        Rule("placement.request_overhead", 0, "documents are indexed in bulk", ASSUMED),
        Rule("placement.write_amplification", 3, "the translog, the segment, and merges", ASSUMED),
        Rule(
            "placement.max_fill",
            0.85,
            "above the low watermark, no more shards are allocated to a node",
            WATERMARK_DOCS,
        ),
    ),
    cpu=cpu_rule(
        2000,
        31,
        0,
        "Netflix plans with 2 ms per small search per shard; writes are fitted to bulk indexing",
        INDEXING_SOURCE,
        write_per_kb=230,
    ),
    fresh_reads="an index refresh, or a get by id",
    also=("elastic", "opensearch", "es"),
    min_machine=MinMachine(2, 8 * GB, '"Elasticsearch: The Definitive Guide", "Hardware"'),
    quotas=(Quota("max_item", 100 * MiB, "Raise http.max_content_length", DOCUMENT_SIZE_DOCS),),
    in_each_region=False,
    exporters=(EXPORTER,),
)
