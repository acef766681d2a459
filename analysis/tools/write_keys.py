"""Write each key of a plan, with its unit, default and meaning, into reference/keys.md."""

from generated import DOCS, with_parts
from key_tables import cluster, distributions, schemes, system
from key_tables.cells import code_list
from key_tables.rows import table_text

PAGE = DOCS / "reference" / "keys.md"

READERS = {
    "title": "the heading of every answer",
    "selector": "`observe` and `export`",
    "cluster.rebalance_bandwidth": "`ask moving-data` and `ask data-loss`",
    **dict.fromkeys(("risks.failures_per_year", "risks.repair"), "`ask data-loss`"),
    **dict.fromkeys(("placement.least_shards", "placement.most_nodes"), "the options of `evaluate`, and every search"),
    "placement.advised_fill": "a warning of `evaluate`",
    "explore": "`explore`, `optimize` and `pareto`; its `horizon` and `machine` also by `forecast` and `evaluate`",
    "alternatives": "`compare`",
}
"""The keys and tables that change no figure or check of the verdict, each with what reads it. A test tries them all."""

NEUTRAL_OPTIONS = ("hash", "mode", "capacity", "buckets", "removed")
"""The options of schemes that decide which node has a key, but not how many keys a node has."""


def _readers_table() -> str:
    rows = [
        [code_list(key for key in READERS if READERS[key] == reader), reader]
        for reader in dict.fromkeys(READERS.values())
    ]
    options = f"the scheme options {code_list(NEUTRAL_OPTIONS)}"
    return table_text(["key", "read by"], [*rows, [options, "`plan.design.placement`, which `ask moving-data` uses"]])


PARTS = {
    "cluster": cluster.cluster_tables,
    "readers": _readers_table,
    "scheme-options": schemes.option_table,
    "latency": distributions.latency_table,
    "uncertain": distributions.uncertain_table,
    "system": system.settings_table,
    "requests": system.request_table,
    "calls": system.call_table,
    "components": system.component_table,
    "queues": system.queue_table,
    "scale": system.scale_table,
}
"""What writes each generated part of the page."""


def written() -> str:
    """Return the page with its tables up to date."""
    return with_parts(PAGE, lambda name: PARTS[name]())


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
