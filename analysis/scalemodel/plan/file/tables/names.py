"""Aliases and spelling variants of store names, keys and keywords in a plan."""

from collections.abc import Mapping, Sequence
from typing import Any

from ...._values.words import folded, squashed
from ....stores import find_store
from ....stores.borrowed_rules import PRODUCTS_WITHOUT_RULES
from ....stores.spelling import MAX_NAME_LENGTH

KEY_ALIASES: Mapping[str, Mapping[str, str]] = {
    "workload": {
        "rps": "rate",
        "qps": "rate",
        "tps": "rate",
        "requests_per_second": "rate",
        "read_ratio": "read_fraction",
        "object_size": "object_bytes",
        "zipf": "alpha",
    },
    "cluster": {
        "azs": "zones",
        "availability_zones": "zones",
        "region": "regions",
        "instance": "machine",
        "instance_type": "machine",
        "machine_type": "machine",
    },
    "placement": {"rf": "replicas", "fresh": "linearizable", "elects": "majority_failover"},
    "consistency": {"read": "reads", "write": "writes"},
    "clients": {"at_once": "max_concurrent", "pause": "backoff"},
    "targets": {"survive": "tolerate"},
}
"""The documented name of a key for each of its other names, by table."""

TABLE_ALIASES: Mapping[str, str] = {"promises": "targets"}
"""The documented name of a table for each of its other names."""


def canonical_key(key: str) -> str:
    """Return the name that the manual has for a key.

    Examples
    --------
    >>> canonical_key("promises.survive"), canonical_key("promises"), canonical_key("workload.rate")
    ('targets.tolerate', 'targets', 'workload.rate')
    """
    table, dot, rest = key.partition(".")
    table = TABLE_ALIASES.get(table, table)
    if table == "observed":
        return ".".join(canonical_path(key.split(".")))
    return table + dot + KEY_ALIASES.get(table, {}).get(rest, rest)


def canonical_path(path: Sequence[str]) -> list[str]:
    """Return the path of a key with today's name, where a store or an observation has a former name.

    Both take the keys of a cluster's plan. `rf` is left to that plan, because it can count per region.

    Examples
    --------
    >>> canonical_path(["stores", "db", "fresh"]), canonical_path(["observed", "clients", "pause"])
    (['stores', 'db', 'linearizable'], ['observed', 'clients', 'backoff'])
    >>> canonical_path(["stores", "db", "tables", "fresh"])
    ['stores', 'db', 'tables', 'fresh']
    """
    match path:
        case ["stores", store, "fresh" | "elects" as name]:  # the only aliases that need no table
            return ["stores", store, KEY_ALIASES["placement"][name]]
        case ["stores", store, *inner_path]:
            return ["stores", store, *canonical_path(inner_path)]
        case ["observed", *inner_path]:
            return ["observed", *canonical_path(inner_path)]
        case ["placement" | "clients" as table, name] if name != "rf":
            return [table, KEY_ALIASES[table].get(name, name)]
    return list(path)


def store_name(text: str) -> str:
    """Return the name that a store has here, however people write it; any other text in lower case.

    Examples
    --------
    >>> store_name("DynamoDB "), store_name("Postgres 16"), store_name("redis cluster"), store_name("Amazon Aurora")
    ('dynamodb', 'postgresql', 'redis', 'aurora')
    >>> store_name("CouchDB")
    'couchdb'
    """
    store = find_store(text)
    return folded(text[:MAX_NAME_LENGTH]).strip() if store is None else store.name


def system_name(text: str) -> str:
    """Return the name of a store, or that of a product which borrows the store's rules.

    Examples
    --------
    >>> system_name("Postgres 16"), system_name("mariadb 11"), system_name("RDS for MariaDB")
    ('postgresql', 'MariaDB', 'rds')
    """
    name = store_name(text)
    spelling = squashed(text)
    products = {title: product for title, product in PRODUCTS_WITHOUT_RULES.items() if product.store.name == name}
    titles = [title for title, product in products.items() if product.word in spelling]
    if not titles and "azure" in spelling:  # other clouds sell several products for one store
        titles = [title for title, product in products.items() if product.cloud == "azure"]
    return titles[-1] if titles else name


def scheme_name(text: Any) -> Any:
    """Return the name of a placement scheme, however it is spelled. Anything but text is left to validation.

    Examples
    --------
    >>> scheme_name("Ring"), scheme_name("multi-probe"), scheme_name("redis_slots")
    ('ring', 'multiprobe', 'redis_slots')
    """
    return squashed(text) if isinstance(text, str) and text != "redis_slots" else text
