"""The keys of a cluster's plan."""

from pydantic import BaseModel

from scalemodel.plan.cluster_model.design.guessed_size import DEFAULT_OBJECT_BYTES
from scalemodel.plan.file.tables.cluster_tables import PlanTables
from scalemodel.plan.file.tables.errors import models_in
from scalemodel.plan.questions.moving_data.analysis import DEFAULT_BANDWIDTH
from scalemodel.stores import STORES

from .cells import default_text
from .rows import COMMENTS, MEANINGS, Row, explained, field_rows, markdown, rows_of

UNITS_BY_KEY = {
    "workload.rate": "requests per second",
    "cluster.capacity": "operations per second",
    "cluster.operations_per_vcpu": "operations per second",
    "cluster.iops": "operations per second",
    "placement.partition.reads": "units per second",
    "placement.partition.writes": "units per second",
    "placement.max_read_units": "units per second",
    "placement.max_write_units": "units per second",
    "workload.history.burst": "number",
    "explore.consistency": "list (level or pair of levels)",
    "observed.iops": "operations per second",
}
"""The keys whose type does not give their unit."""

LATENCY_TARGETS = {
    path: "limit on this percentile of the latency; `p999` is the 99.9th"
    for path in COMMENTS
    if path.startswith(("targets.read_p", "targets.write_p"))
}
"""One meaning for all percentiles, so that they share a row."""

USUAL_PLACEMENT_KEYS = ("scheme", "replicas", "spread", "reads_from", "min_in_sync", "standbys", "topics", "takeover")
"""The keys of [placement] that operators configure. They precede those that describe the store itself."""

STORE_KEYS_TEXT = (
    "The other keys describe the store itself. Set them for a [custom store](../stores/custom.md), or to raise a quota."
)

SET_BY_STORES = {rule.key for store in STORES.values() for rule in store.rules}

DEFAULT_DOWNTIMES = {
    f"risks.down.{level}": default_text(share, "share")
    for rule in STORES["custom"].rules
    if rule.key == "risks.down"
    for level, share in rule.value.items()
}

DEFAULTS_OF_MODELS = {
    "workload.object_bytes": f"[assumed](verdicts.md#assumed-defaults) {default_text(DEFAULT_OBJECT_BYTES, 'bytes')}",
    "cluster.rebalance_bandwidth": default_text(DEFAULT_BANDWIDTH, "bytes per second"),
}
"""The defaults that a model supplies, and that the key's type therefore lacks."""


def cluster_tables() -> str:
    """Return the top-level keys, and a section for each table."""
    fields = PlanTables.model_fields
    top_rows = [row for key in ("title", "system", "selector") for row in field_rows(key, fields[key])]
    text = markdown(explained(top_rows, COMMENTS))
    for name, field in fields.items():
        for model in models_in(field.annotation):
            heading = name + ".NAME" * (name in ("tables", "events"))
            text += f"\n### [{heading}]\n\n{_section(name, model)}"
    return text


def _section(name: str, model: type[BaseModel]) -> str:
    rows = [
        row._replace(meaning=MEANINGS["on_page"].get(f"{name}.{row.key}", row.meaning))
        for row in _table_rows(name, model)
    ]
    if name != "placement":
        return markdown(rows)
    usual_rows = [row for row in rows if row.key in USUAL_PLACEMENT_KEYS]
    return f"{markdown(usual_rows)}\n{STORE_KEYS_TEXT}\n\n{markdown(row for row in rows if row not in usual_rows)}"


def cluster_rows() -> list[Row]:
    """Return the rows of all tables, with the full paths of their keys."""
    return [
        row._replace(key=f"{name}.{row.key}")
        for name, field in PlanTables.model_fields.items()
        for model in models_in(field.annotation)
        for row in _table_rows(name, model)
    ]


def _table_rows(name: str, model: type[BaseModel]) -> list[Row]:
    meanings = COMMENTS | {f"events.{key}": meaning for key, meaning in MEANINGS["events"].items()} | LATENCY_TARGETS
    return [
        row._replace(
            value=UNITS_BY_KEY.get(f"{name}.{row.key}", row.value),
            default=_default(name, row),
        )
        for row in explained(rows_of(model), meanings, f"{name}.")
    ]


def _default(table: str, row: Row) -> str:
    path = f"{table}.{row.key}"
    if table == "risks" and row.key.startswith("down"):
        return DEFAULT_DOWNTIMES.get(path, "")
    has_store_default = path in SET_BY_STORES or table in SET_BY_STORES or path.startswith("cluster.traffic_prices.")
    return "*store*" if has_store_default else DEFAULTS_OF_MODELS.get(path, row.default)
