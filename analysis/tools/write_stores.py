"""Write the generated parts of stores.md and of the pages in stores/, and the files defaults.csv and names.csv there.

A part lies between `<!-- NAME -->` and `<!-- end -->`. Its name is that of a store, of a file of `scalemodel.stores`
whose docstring it shows, or of a table in `TABLES`. The text around the parts is written by hand.
"""

import csv
import io
import json
import re
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module
from inspect import getdoc
from itertools import groupby
from pathlib import Path
from typing import Any

from generated import DOCS, with_parts

from scalemodel.display import format_share, format_time
from scalemodel.stores import QUEUES, STORES, all_stores
from scalemodel.stores.borrowed_rules import PRODUCTS_WITHOUT_RULES
from scalemodel.stores.products import PRODUCTS
from scalemodel.stores.quotas import QUANTITIES, Quota
from scalemodel.stores.rules import ASSUMED, Rule
from scalemodel.stores.store import Store

OVERVIEW = DOCS / "stores.md"
PAGES = [OVERVIEW, *sorted(OVERVIEW.with_suffix("").glob("*.md"))]
DEFAULTS_FILE = DOCS / "stores" / "defaults.csv"
NAMES_FILE = DOCS / "stores" / "names.csv"

ONLY_IN_FILE = {
    *("scheme", "shards", "primary", "hosted", "sequential", "in_memory", "successors"),
    *("cpu", "operations_per_vcpu", "read", "write", "hit", "contention"),
    *("io_per_read", "io_per_write", "write_amplification", "request_overhead", "object_overhead"),
}
"""The keys that a page leaves out: the structure that its text describes, and the costs that users should measure."""

IN_OVERVIEW = {"reads_from", "linearizable", "consistency", "majority_failover"}
"""The keys that the overview shows for stores. A page lists them only for products."""

REPEATED_BULLETS = {
    "aurora.py": ("Shards", "Failover"),
    "cassandra.py": ("Failover",),
    "cockroachdb.py": ("Requests", "Failover"),
    "dynamodb.py": ("Requests", "Failover"),
    "elasticsearch.py": ("Requests",),
    "etcd.py": ("Shards", "Requests"),
    "kafka.py": ("Requests",),
    "memcached.py": ("Requests", "Failover"),
    "mongodb.py": ("Requests",),
    "spanner.py": ("Requests", "Failover", "Limits"),
    "sql.py": ("Requests", "Failover"),
}
"""The bullets of each docstring that a page leaves out, because the overview or the page's table has their facts."""

FIXED_LIMITS = {"placement.max_item", "placement.max_shard_writes", "placement.max_cluster_nodes"}
"""The keys whose reason only repeats their value, unless it has a second clause after a semicolon."""

BULLET = re.compile(r"^- (\w+): .*\n(?:  .*\n)*", re.MULTILINE)

URL = re.compile(r"https://\S+")

UNLISTED_NAMES = {"a store that the plan describes"}
"""Descriptions that a plan accepts as the name of a store."""

DESCRIBED_WITH = {
    "scylladb": "cassandra",
    "redis-sentinel": "redis",
    "consul": "etcd",
    "zookeeper": "etcd",
    "mysql": "postgresql",
    "sharded-sql": "postgresql",
}
"""The stores that list only their differences from another store on their page."""

TIMES = {"takeover", "cpu", "read", "write", "hit"}
SHARES = {"max_fill", "advised_fill", "index_overhead", "down"}
SIZES = {
    "max_data",
    "advised_data",
    "max_item",
    "object_overhead",
    "request_overhead",
    "read_bytes",
    "write_bytes",
    "bytes",
}

SIZE_UNITS = {"TiB": 2**40, "GiB": 2**30, "GB": 10**9, "MiB": 2**20, "MB": 10**6, "KiB": 2**10, "B": 1}


READ_LABELS = {
    "primary": "the primary",
    "replicas": "a replica, if there is one",
    "all_shards": "one replica of every shard",
}
"""The replica that serves a read, by `placement.reads_from`."""

LINEARIZABLE_READ_LABELS = {
    "leader": "any replica, after checking with the leader",
    "majority": "any member, after a quorum check",
}
"""The replica that serves a linearizable read, by `placement.linearizable`."""

LEVEL_LABELS = {
    1: "one replica",
    "LOCAL_ONE": "one replica",
    "LOCAL_QUORUM": "a regional majority",
    "QUORUM": "a majority",
    "IN_SYNC": "all in-sync replicas",
}
"""The replicas that a request waits for, by its level in `consistency`."""

MAJORITY_LABELS = {
    "members": "a majority",
    "primaries": "a majority of the primaries",
    "voters": "a majority of the sentinels",
    "nodes": "a majority of the nodes",
}
"""The majority that a failover needs, by `placement.majority_failover`."""


def written(page: Path) -> str:
    """Return the text of a page with its generated parts up to date."""
    return with_parts(page, _part)


def defaults_csv() -> str:
    """Return every default and quota of every store and product, as a plan would state it."""
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(("system", "default", "reason", "source", "measured with"))
    for name, store in all_stores().items():
        for rule in all_rules(store):
            writer.writerow((name, _default_text(rule).replace("`", ""), rule.why, rule.source, rule.measured))
        for quota in store.quotas:
            default = toml_line(f"placement.{quota.key}", quota.default)
            writer.writerow((name, default, f"quota: {quota.remedy}", quota.source, ""))
    return text.getvalue()


def names_csv() -> str:
    """Return each name that a plan accepts as its `system`, with the store whose rules it selects."""
    rows = [
        f"{name},{store.name}\n"
        for store in all_stores().values()
        for name in (store.name, *store.also)
        if name not in UNLISTED_NAMES
    ]
    return "".join(["name,system\n", *rows])


def _part(name: str) -> str:
    if name in TABLES:
        return TABLES[name]()
    if name.endswith(".py"):
        return _description(name)
    return _store_section(all_stores()[name])


def _description(file_name: str) -> str:
    docstring = f"{getdoc(import_module('scalemodel.stores.' + file_name.removesuffix('.py')))}\n"
    return BULLET.sub(lambda bullet: "" if bullet[1] in REPEATED_BULLETS.get(file_name, ()) else bullet[0], docstring)


def _overview_table() -> str:
    header = ("store", "`system`", "reads are served by", "writes wait for", "failover needs")
    return _table(header, map(_overview_row, STORES.values()))


def _overview_row(store: Store) -> Iterator[str]:
    defaults = {rule.key.removeprefix("placement."): rule.value for rule in store.rules}
    levels = defaults["consistency"]
    storage = defaults.get("storage")
    yield _link(store)
    yield f"`{store.name}`"
    yield (
        LINEARIZABLE_READ_LABELS.get(defaults.get("linearizable", ""))
        or READ_LABELS.get(defaults.get("reads_from", ""))
        or LEVEL_LABELS[levels["reads"]]
    )
    if storage:
        yield f"{storage['need']} of {storage['copies']} storage copies"
    else:
        yield "the primary only" if levels["writes"] == 1 else LEVEL_LABELS[levels["writes"]]
    yield _failover_text(defaults)


def _failover_text(defaults: dict[str, Any]) -> str:
    if defaults.get("successors"):
        return "another server, which starts empty"
    if not defaults.get("primary"):
        return "no failover"
    hosted = "partition" in defaults or "storage" in defaults
    requirement = "the service" if hosted else MAJORITY_LABELS.get(defaults.get("majority_failover", ""), "any replica")
    return f"{requirement}, {defaults['takeover']:g} s" if "takeover" in defaults else requirement


def _link(store: Store) -> str:
    page = next(page for page in PAGES if f"<!-- {store.name} -->" in page.read_text(encoding="utf-8"))
    is_section = store.base is not None or store.name in DESCRIBED_WITH
    anchor = "#" + store.title.lower().replace(" ", "-") if is_section else ""
    return f"[{store.title}](stores/{page.name}{anchor})"


def _products_table() -> str:
    rows = []
    for name, store in STORES.items():
        products = [f"{_link(product)} (`{product.name}`)" for product in PRODUCTS.values() if product.base is store]
        borrowers = [title for title, product in PRODUCTS_WITHOUT_RULES.items() if product.store is store]
        if products or borrowers:
            rows.append((f"`{name}`", ", ".join(products), ", ".join(borrowers)))
    return _table(("rules of", "with some rules of their own", "with borrowed rules"), rows)


def _queue_quotas_table() -> str:
    rows = [
        (f"`{name}`", f"`{quota.key}`", QUANTITIES[quota.key].format(quota.default), _cited(quota.remedy, quota.source))
        for name, queue in QUEUES.items()
        for quota in queue.quotas
    ]
    return _table(("`system`", "key", "quota", "remedy"), rows)


TABLES: dict[str, Callable[[], str]] = {
    "overview": _overview_table,
    "products": _products_table,
    "queue-quotas": _queue_quotas_table,
}


def _store_section(store: Store) -> str:
    """Return the rules of a store, without what it has in common with its parent."""
    parent = store.base or STORES.get(DESCRIBED_WITH.get(store.name, ""))
    sentences = [] if parent is None else [_inheritance_text(store, parent)]
    if store.priced_by != (parent.priced_by if parent else "machines"):
        sentences.append(f"Priced by {store.priced_by}.")
    if parent is None or store.fresh_reads != parent.fresh_reads:
        sentences.append(f"Cost of a strongly consistent read: {store.fresh_reads}.")
    omitted_keys = ONLY_IN_FILE if store.base else ONLY_IN_FILE | IN_OVERVIEW
    if any(rule.key == "placement.object_overhead" for rule in store.rules):
        omitted_keys = omitted_keys | {"index_overhead"}  # the page links to the rule that has both
    rules = [rule for rule in all_rules(store) if rule.key.rpartition(".")[2] not in omitted_keys]
    rules = [rule for rule in rules if not _is_on_every_node(rule)]  # the text of the page says so
    quotas = store.quotas
    caveats = [store.caveat, store.price_caveat]
    if parent is not None:
        inherited = [(rule.key, rule.value) for rule in all_rules(parent)]
        rules = [rule for rule in rules if (rule.key, rule.value) not in inherited]
        quotas = tuple(quota for quota in quotas if quota not in parent.quotas)
        caveats = [caveat for caveat in caveats if caveat not in (parent.caveat, parent.price_caveat)]
    rows = [*_rule_rows(rules), *map(_quota_row, quotas)]
    text = "\n".join(filter(None, [*sentences, *caveats])) + "\n"
    return f"{text}\n{_table(('default', 'reason'), rows)}" if rows else text


def _inheritance_text(store: Store, parent: Store) -> str:
    keys = _keys(store)
    absent = ", ".join(f"`{key}`" for key in _keys(parent) if key not in keys)
    return f"`{store.name}` is based on `{parent.name}`" + (f", without {absent}." if absent else ".")


def _keys(store: Store) -> list[str]:
    keys = [rule.key for rule in all_rules(store)]
    return list(dict.fromkeys([*keys, *(f"placement.{quota.key}" for quota in store.quotas)]))


def all_rules(store: Store) -> Iterator[Rule]:
    """Yield the rules of a store. The reason of a conditional rule starts with its condition."""
    yield from store.rules
    conditional_rules = [("with a machine", store.cpu), ("with a machine without a local disk", store.cpu_on_volumes)]
    conditional_rules += [("with several regions, multiplied by their number", rule) for rule in store.across_regions]
    for condition, rule in conditional_rules:
        if rule is not None:
            yield rule._replace(why=f"{condition}: {rule.why}")


def _rule_rows(rules: list[Rule]) -> Iterator[tuple[str, str]]:
    """Yield a row for each run of rules with the same reason."""
    previous_source = ""
    for (reason, source), run in groupby(rules, lambda rule: (_reason(rule), rule.source)):
        is_repeated = source == previous_source and source != ASSUMED and not URL.fullmatch(source)
        previous_source = source
        yield ", ".join(map(_default_text, run)), _cited(reason, "same source" if is_repeated else source)


def _reason(rule: Rule) -> str:
    return "a fixed limit" if rule.key in FIXED_LIMITS and ";" not in rule.why else rule.why


def _is_on_every_node(rule: Rule) -> bool:
    return rule.key == "placement.replicas" and rule.value == "nodes"


def _default_text(rule: Rule) -> str:
    if _is_on_every_node(rule):
        return f"`{rule.key}`: the number of nodes"
    return f"`{toml_line(rule.key, rule.value)}`"


def _quota_row(quota: Quota) -> tuple[str, str]:
    return f"quota: `{toml_line(f'placement.{quota.key}', quota.default)}`", _cited(quota.remedy, quota.source)


def toml_line(key: str, value: Any) -> str:
    """Return a key and its value as a plan would state them, with units."""
    return f"{key} = {_toml_value(value, key.rpartition('.')[2])}"


def _toml_value(value: Any, name: str) -> str:
    if isinstance(value, dict):
        has_one_unit = name in TIMES | SHARES | {"traffic_prices"}
        entries = (f"{key} = {_toml_value(inner, name if has_one_unit else key)}" for key, inner in value.items())
        return f"{{ {', '.join(entries)} }}"
    if name in TIMES:
        return f'"{value:g} s"' if value >= 1 or value == 0 else f'"{format_time(value, 3)}"'
    if name in SHARES:
        return f'"{format_share(value)}"'
    if name in SIZES:
        return f'"{_size_text(value)}"'
    if name == "max_shard_writes":
        return f'"{_size_text(value)}/s"'
    if name == "traffic_prices":
        return f'"{value * 1e9:g} / GB"'
    if isinstance(value, bool | str):
        return json.dumps(value)
    return f"{value:_.12g}"


def _size_text(size: float) -> str:
    """Return a size in the largest unit that gives a whole or a half number, so that nothing is rounded."""
    unit = next((unit for unit, factor in SIZE_UNITS.items() if size >= factor and 2 * size % factor == 0), "B")
    return f"{size / SIZE_UNITS[unit]:.12g} {unit}"


def _cited(text: str, source: str) -> str:
    """Return a text as a link to its source, or followed by a source that is more than an address."""
    if URL.fullmatch(source):
        return f"[{text}]({source})"
    return f"{text} ({'assumed' if source == ASSUMED else source})"


def _table(header: tuple[str, ...], rows: Iterable[Iterable[str]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    return "".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |\n" for line in lines)


if __name__ == "__main__":
    for path in PAGES:
        path.write_text(written(path), encoding="utf-8")
    DEFAULTS_FILE.write_text(defaults_csv(), encoding="utf-8")
    NAMES_FILE.write_text(names_csv(), encoding="utf-8")
