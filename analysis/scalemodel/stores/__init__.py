"""The built-in rules of each store: data placement, request routing, failover and limits.

Each store has its own module, which cites a source for every rule. A plan selects its store with `system` and can
override any rule. With `system = "custom"`, the plan sets all rules itself.

>>> from scalemodel.stores import STORES
>>> [rule.value for rule in STORES["redis"].rules if rule.key == "placement.replicas"]
[2]
"""

from collections.abc import Mapping

from .. import _check
from .any_store import CUSTOM
from .aurora import AURORA
from .cassandra import CASSANDRA, SCYLLADB
from .cockroachdb import COCKROACHDB
from .dynamodb import DYNAMODB
from .elasticsearch import ELASTICSEARCH
from .etcd import CONSUL, ETCD, ZOOKEEPER
from .kafka import KAFKA, Kafka, Redpanda
from .kinesis import Kinesis
from .listing_formats import read_nodes
from .listings import Listing
from .memcached import MEMCACHED
from .mongodb import MONGODB
from .nats import Nats
from .products import PRODUCTS, PRODUCTS_WITHOUT_RULES
from .queues import VendorQueue
from .rabbitmq import RabbitMQ
from .redis import REDIS, SENTINEL
from .rules import Rule, Store
from .spanner import SPANNER
from .sql import MYSQL, POSTGRESQL, SHARDED_SQL
from .sqs import Sqs, SqsFifo

STORES = {
    store.name: store
    for store in (
        CASSANDRA,
        SCYLLADB,
        DYNAMODB,
        REDIS,
        SENTINEL,
        MEMCACHED,
        ETCD,
        CONSUL,
        ZOOKEEPER,
        SPANNER,
        COCKROACHDB,
        POSTGRESQL,
        MYSQL,
        SHARDED_SQL,
        AURORA,
        MONGODB,
        ELASTICSEARCH,
        KAFKA,
        CUSTOM,
    )
}

QUEUES: Mapping[str, type[VendorQueue]] = {
    queue.system: queue for queue in (Kafka, Redpanda, Kinesis, Sqs, SqsFifo, RabbitMQ, Nats)
}
"""The queues and logs that a whole system can include."""

_STORES_BY_SPELLING = {
    alias.replace("-", " "): store
    for store in reversed((*STORES.values(), *PRODUCTS.values()))  # the first store with an alias keeps it
    for alias in (store.name, store.title.lower(), *store.also)
}


def store_of(name: str) -> Store:
    """Return a store by its name or one of its aliases.

    Examples
    --------
    >>> store_of("Redis Cluster").name, store_of("Postgres").name
    ('redis', 'postgresql')
    """
    spelling = " ".join(str(name).lower().replace("_", " ").replace("-", " ").split())
    if name in PRODUCTS_WITHOUT_RULES:
        return STORES[PRODUCTS_WITHOUT_RULES[name][0]]
    if spelling in _STORES_BY_SPELLING:
        return _STORES_BY_SPELLING[spelling]
    _check.known(name, [*STORES, *PRODUCTS], f"system {_check.quoted(name)}")
    return STORES[name]


__all__ = ["QUEUES", "STORES", "Listing", "Rule", "Store", "read_nodes", "store_of"]
