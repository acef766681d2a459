"""Every key that the reader of plans accepts has a row in reference/keys.md, and it knows the key of each row."""

import json
import re
import tomllib
from copy import deepcopy
from typing import NamedTuple

import pytest
import write_schemes
from key_tables.rows import COMMENTS, EXAMPLE, MEANINGS
from key_tables.schemes import option_rows
from key_tables.system import AS_FOR_A_CLUSTER, AS_FOR_A_COMPONENT, TABLES_OF_A_CLUSTER
from schemes import PLAN_SCHEMES
from write_keys import PAGE

from scalemodel.errors import BAD_INPUT
from scalemodel.placement import PartitionTable, scheme_options
from scalemodel.plan import Plan
from scalemodel.plan.file.schema import SCHEMA
from scalemodel.plan.file.tables.amounts import KEY_AMOUNTS
from scalemodel.plan.file.tables.cluster import PlacementTable
from scalemodel.plan.file.tables.cluster_tables import PlanTables
from scalemodel.plan.file.tables.components import CallTable, ScaleTable
from scalemodel.plan.file.tables.errors import models_in
from scalemodel.plan.file.tables.latency import DISTRIBUTIONS, DistributionTable
from scalemodel.plan.file.tables.names import KEY_ALIASES, TABLE_ALIASES, canonical_key
from scalemodel.plan.file.tables.system_tables import SystemTables
from scalemodel.stores import QUEUES, all_stores


class Row(NamedTuple):
    key: str
    value: str
    default: str
    owners: list[str]
    """The schemes, laws, kinds of component or systems that take the key; empty for all."""


def cells_of(section):
    """Yield the cells of each row of a section's tables of keys, by their headings."""
    for table in re.findall(r"^\| key \|.* meaning \|\n(?:\|.*\n)+", section, re.MULTILINE):
        headings, _, *lines = ([cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines())
        yield from (dict(zip(headings, line, strict=True)) for line in lines)


def rows_by_heading():
    """Return a row for each key. A key that refers to an earlier section has the value and the default of that."""
    sections = {}
    described = {AS_FOR_A_CLUSTER: {}, AS_FOR_A_COMPONENT: {}}
    for section in re.split(r"^#+ ", PAGE.read_text(encoding="utf-8"), flags=re.MULTILINE):
        heading = section.partition("\n")[0]
        rows = sections[heading] = []
        for cells in cells_of(section):
            owners = re.findall(r"`(\w+)`", "".join(cells.get(name, "") for name in ("scheme", "law", "of", "system")))
            for key in re.findall(r"`([\w.]+)`", cells["key"]):
                row = Row(key, cells["value"], cells.get("default", ""), owners)
                rows.append(row if row.value else described[cells["meaning"]][key]._replace(key=key, owners=owners))
        if heading.startswith("["):
            described[AS_FOR_A_CLUSTER] |= {f"{heading[1:-1]}.{row.key}": row for row in rows}
        if heading == "Components":
            described[AS_FOR_A_COMPONENT] = {row.key: row for row in rows}
    return sections


ROWS = rows_by_heading()
KINDS = ("services", "caches", "stores", "queues")

CLUSTER_SECTIONS = {"A cluster": ""} | {heading: f"{heading[1:-1]}." for heading in ROWS if heading.startswith("[")}
SYSTEM_SECTIONS = {"Settings of a system": "", "Requests": "requests.NAME.", "[events.NAME]": "events.NAME."}
"""The path of the keys under each heading."""

CLUSTER = {"workload": {"rate": 100, "objects": 1000}, "cluster": {"nodes": 3, "capacity": 500}}
NODES = {"nodes": 3, "latency": 0.005, "capacity": 100}
SYSTEM = {
    "requests": {"NAME": {"rate": 10, "service": "web"}},
    "services": {"web": NODES, "worker": NODES},
    "stores": {"db": NODES},
}
COMPONENTS = {
    "services": NODES,
    "caches": NODES | {"hits": 0.5},
    "stores": NODES,
    "queues": NODES | {"consumer": "worker"},
}

UNKNOWN_KEY = re.compile(
    r"is not a known key|is (not )?a key of|cannot have the key|is a table: write|is a top-level key"
    r"|is not a percentile|must be 'node'|unknown key"
)
"""How the reader says that a table has no such key."""

VALUES_BY_UNIT = {
    "time": "0.5 s",
    "bytes per second": "100 MB/s",
    "bytes": "1 GB",
    "share": "1%",
    "money": 1e-10,
    "text": "worker",
    "date": "2026-01-01",
    "list (text)": ["a", "b"],
    "list": [],
    "table": {},
    "[table]": {"max_replicas": 9},
    "[distribution]": {"p50": "1 ms", "p99": "9 ms"},
    "`true`": True,
}

VALUES_BY_KEY = {
    "pooler": {"pool": 5},
    "observed": {"rate": 10, "nodes": 3, "cpu": 0.5},
    "tokens": [[-9], [0], [9]],
    "ranges": [[[0, 99]], [[100, 999]], [[1000, 16_383]]],
    "buckets": [2, 1, 0],
    "levels": [],
    "table_size": 7,
    "load_factor": 1.5,
    "weights": [1, 2, 3],
    "backup": "c",
}


def value_for(row):
    """Return a value of the kind that a row names."""
    if row.key in VALUES_BY_KEY:
        return VALUES_BY_KEY[row.key]
    if unit := next((unit for unit in VALUES_BY_UNIT if row.value.startswith(unit)), None):
        return VALUES_BY_UNIT[unit]
    return row.value.split("`")[1] if row.value.startswith("`") else 3


def with_keys(plan, values):
    plan = deepcopy(plan)
    for path, value in values.items():
        *names, key = path.split(".")
        table = plan
        for name in names:
            table[name] = dict(table[name]) if isinstance(table.get(name), dict) else {}
            table = table[name]
        table[key] = value
    if "round_trips" in (table := plan.get("cluster", plan)) and isinstance(table["round_trips"], dict):
        table["round_trips"] = [table["round_trips"]]
    return plan


def refusal(plan, values):
    """Return why the reader refuses a plan with some more keys; empty if it accepts the plan."""
    try:
        Plan.of(**with_keys(plan, values))
    except (*BAD_INPUT, OSError) as error:
        return str(error)
    return ""


def is_known(plan, values):
    return not UNKNOWN_KEY.search(refusal(plan, values))


def field_paths(model, prefix=""):
    """Yield the path of each key of a table, and of the keys inside it that have no section of their own."""
    for name, field in model.model_fields.items():
        path = prefix + name.rstrip("_")
        yield path
        is_named = path in ("tables", "events", "requests", *KINDS)
        for inner in set(models_in(field.annotation)) - {DistributionTable, CallTable, ScaleTable}:
            yield from field_paths(inner, f"{path}{'.NAME' * is_named}.")


def row_paths(sections):
    return {canonical_key(prefix + row.key) for heading, prefix in sections.items() for row in ROWS[heading]}


def rows_for(heading, owner):
    return [row for row in ROWS[heading] if owner in row.owners or not row.owners]


def test_every_key_of_a_cluster_has_a_row():
    tables = PlanTables.model_fields.keys() - {"title", "system", "selector"}
    assert set(field_paths(PlanTables)) - tables - row_paths(CLUSTER_SECTIONS) == set()
    assert {canonical_key(prefix).partition(".")[0] for prefix in CLUSTER_SECTIONS.values()} >= tables


def test_every_key_of_a_system_has_a_row():
    """A component's row can be for another kind. The tests of each kind show that the others refuse its key."""
    sections = [SYSTEM_SECTIONS, {"Queues": "queues.NAME."}, *({"Components": f"{kind}.NAME."} for kind in KINDS)]
    tables = SystemTables.model_fields.keys() - {"title", "regions", "round_trips"}
    without_row = set(field_paths(SystemTables)) - tables - set().union(*map(row_paths, sections))
    in_a_cluster = {re.sub(r"^\w+\.NAME\.", "", path).rpartition(".") for path in without_row}
    assert {f"{TABLES_OF_A_CLUSTER[table]}.{key}" for table, _, key in in_a_cluster} <= row_paths(CLUSTER_SECTIONS)
    assert [name for name in tables if not re.search(rf"`(\[{name}\]`|{name}\.)", PAGE.read_text("utf-8"))] == []
    assert {row.key for row in ROWS["Calls"]} == set(field_paths(CallTable))
    assert {row.key for row in ROWS["Autoscaling"]} == set(field_paths(ScaleTable))


def test_every_key_with_a_rule_for_its_unit_and_every_unit_price_has_a_row():
    prices = [rule.value for store in all_stores().values() for rule in store.rules if rule.key.endswith("unit_prices")]
    keys = {f"cluster.unit_prices.{name}" for table in prices for name in table}
    assert (keys | {key for key in KEY_AMOUNTS if "*" not in key}) - row_paths(CLUSTER_SECTIONS) == set()


@pytest.mark.parametrize(
    ("plan", "sections", "table"),
    [
        (CLUSTER, CLUSTER_SECTIONS, "risks.down"),
        (CLUSTER, CLUSTER_SECTIONS, "cluster.traffic_prices"),
        (SYSTEM, SYSTEM_SECTIONS, "risks.down"),
    ],
)
def test_every_name_that_a_table_offers_has_a_row(plan, sections, table):
    message = refusal(plan, {f"{table}.xyz": 1e-10} | ({"cluster.zones": 3} if plan is CLUSTER else {}))
    names = set(re.findall(r"\w+", re.split(r"choose from|must be|\(got", message)[1])) - {"or"}
    assert {f"{table}.{name}" for name in names} == {key for key in row_paths(sections) if key.startswith(f"{table}.")}


def test_the_schema_has_every_other_name():
    cluster = json.loads(SCHEMA.read_text(encoding="utf-8"))["$defs"]["cluster"]
    assert TABLE_ALIASES.keys() <= cluster["properties"].keys()
    for table, aliases in KEY_ALIASES.items():
        (model,) = models_in(PlanTables.model_fields[table].annotation)
        assert aliases.keys() <= cluster["$defs"][model.__name__]["properties"].keys(), table


def test_a_meaning_for_the_page_replaces_one_of_the_example():
    assert MEANINGS["on_page"].keys() - COMMENTS.keys() == set()


def assert_rows_are_known(plan, prefix, rows):
    """Assert that the reader knows each key, and that it would have said so about a misspelled one."""
    values = {row.key: value_for(row) for row in rows}
    for row in rows:
        table = row.key.rpartition(".")[0]
        required = [
            other.key for other in rows if other.key.rpartition(".")[0] == table and other.default == "required"
        ]
        context = {prefix + key: values[key] for key in required if key != row.key and (table or prefix == "observed.")}
        if table == "popularity":
            context[f"{prefix}popularity.law"] = row.default.split("`")[1] if "`" in row.default else "uniform"
        path = prefix + row.key
        assert is_known(plan, context | {path: values[row.key]}), refusal(plan, context | {path: values[row.key]})
        if table != "unit_prices" and path != "explore.horizon":  # these tables take any name
            misspelled = context | ({path: values[row.key]} if row.default == "required" else {}) | {f"{path}_x": 3}
            assert not is_known(plan, misspelled), refusal(plan, misspelled)


@pytest.mark.parametrize("heading", [heading for heading in CLUSTER_SECTIONS if ROWS[heading]])
def test_the_reader_knows_the_rows_of_a_cluster(heading):
    assert_rows_are_known(CLUSTER, CLUSTER_SECTIONS[heading], ROWS[heading])


@pytest.mark.parametrize("heading", SYSTEM_SECTIONS)
def test_the_reader_knows_the_rows_of_a_system(heading):
    assert_rows_are_known(SYSTEM, SYSTEM_SECTIONS[heading], ROWS[heading])


def assert_takes_only_its_rows(plan, prefix, heading, owner):
    rows = rows_for(heading, owner)
    assert refusal(plan, {}) == ""
    assert_rows_are_known(plan, prefix, rows)
    own_keys = {row.key for row in rows}
    other_rows = [row for row in ROWS[heading] if row.key not in own_keys and "." not in row.key]
    assert [row.key for row in other_rows if not refusal(plan, {prefix + row.key: value_for(row)})] == []


@pytest.mark.parametrize("kind", KINDS)
def test_a_component_takes_the_keys_of_its_kind(kind):
    plan = with_keys(SYSTEM, {f"{kind}.NAME": COMPONENTS[kind], "requests.NAME.calls": ["NAME"]})
    assert_takes_only_its_rows(plan, f"{kind}.NAME.", "Components", kind)


@pytest.mark.parametrize("system", QUEUES)
def test_a_queue_takes_the_keys_of_its_system(system):
    required = [row for row in rows_for("Queues", system) if row.default == "required" and "." not in row.key]
    queue = {row.key: value_for(row) for row in required} | {"system": system}
    plan = with_keys(SYSTEM, {"queues.NAME": queue, "requests.NAME.calls": ["NAME"]})
    assert_takes_only_its_rows(plan, "queues.NAME.", "Queues", system)


@pytest.mark.parametrize("scheme", PLAN_SCHEMES)
def test_a_scheme_takes_the_options_of_its_rows(scheme):
    rows = {row.key: row for row in option_rows(scheme)}
    page = write_schemes.PAGE.read_text(encoding="utf-8")
    (named,) = re.findall(rf"^\| (.*) \| `{scheme}` \| `[A-Z]\w+` \|$", page, re.MULTILINE)
    assert set(re.findall(r"\w+", named)) == set(rows)
    assert {row.key for row in rows_for("Options of the schemes", scheme)} <= set(rows)
    plan = with_keys(CLUSTER, {"placement.scheme": scheme})
    for option, row in rows.items():
        values = re.findall(r"`(\w+)`", row.value) or [value_for(row)]
        if option == "table":
            values = [PartitionTable(3, partitions=3).state()["table"]]
        if option == "consistent":
            values = [True, False]
        context = {"placement.partitions": 3} if option == "table" else {}
        context |= {"placement.consistent": True} if "consistent" in rows else {}
        assert [refusal(plan, context | {f"placement.{option}": value}) for value in values] == [""] * len(values)
    # `more` is the name of the keyword arguments that some schemes inherit.
    for option in {*scheme_options(scheme)} - {*rows, *PlacementTable.model_fields, "more"}:
        assert option in refusal(plan, {f"placement.{option}": VALUES_BY_KEY[option]})


@pytest.mark.parametrize("law", DISTRIBUTIONS)
def test_a_latency_takes_the_keys_of_its_law_and_needs_them_all(law):
    rows = [row for row in ROWS["Latency distributions"] if law in row.owners]
    keys = ["p50", "p999"] if law == "percentiles" else [row.key for row in rows]
    latency = dict(zip(keys, (0.002, 3.0), strict=False)) | ({"shape": 3.0, "mean": 0.002} if law == "gamma" else {})
    assert rows
    assert refusal(CLUSTER, {"latency.read": {"law": law, **latency}}) == ""
    assert not is_known(CLUSTER, {"latency.read": {"law": law, **latency, "xyz": 1}})
    for key in keys:
        assert refusal(CLUSTER, {"latency.read": {"law": law} | {other: latency[other] for other in {*keys} - {key}}})


def test_an_uncertain_number_takes_the_keys_of_its_rows():
    quantiles = {row.key: 100 * number for number, row in enumerate(ROWS["Uncertain numbers"], 1)}
    assert list(Plan.of(**with_keys(CLUSTER, {"workload.rate": quantiles})).uncertain) == ["workload.rate"]


def test_the_comments_of_the_example_are_toml():
    """Whoever removes the `#` before a key gets a line that can be read."""
    lines = re.findall(r"^# +([\w.]+ = .*)", EXAMPLE.read_text(encoding="utf-8"), re.MULTILINE)
    assert len([tomllib.loads(line) for line in lines]) > 100


def stated_default(row):
    text = row.default.split("`")[1]
    try:
        return tomllib.loads(f"value = {text}")["value"]
    except tomllib.TOMLDecodeError:
        return text


def figures(plan):
    return Plan.of(**plan).evaluate().to_frame().to_csv(float_format="%.6g")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("heading", "prefix", "plan"),
    [
        *((f"[{table}]", f"{table}.", CLUSTER) for table in ("workload", "cluster", "risks", "targets")),
        ("Settings of a system", "", SYSTEM),
    ],
)
def test_stating_the_default_of_a_row_changes_no_figure(heading, prefix, plan):
    """An inner key is left out if its table needs other keys."""
    rows = [row for row in ROWS[heading] if row.default.startswith("`")]
    rows = [row for row in rows if (prefix + row.key).count(".") < 2 or "down" in row.key]
    assert rows
    for row in rows:
        assert figures(with_keys(plan, {prefix + row.key: stated_default(row)})) == figures(plan), row.key
