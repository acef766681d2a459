"""Every spelling of a value gives one answer: in a plan, and in a change by any route."""

import json
import random
from contextlib import suppress
from decimal import Decimal
from functools import cache
from typing import get_origin

import pytest
from click.testing import CliRunner

from scalemodel._io.toml import toml
from scalemodel._values.amount import Bandwidth, BytePrice, Throughput, WholeNumber
from scalemodel.cli import main
from scalemodel.cli.plan_values import value_to_set
from scalemodel.errors import InputError
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.file.inputs import normalise
from scalemodel.plan.file.inputs.differences import differences, inputs_of
from scalemodel.plan.file.inputs.editing import edited, has_value
from scalemodel.plan.file.tables.cluster_tables import PlanTables
from scalemodel.plan.file.tables.system_tables import SystemTables
from scalemodel.plan.search.comparison.varied_values import parsed_value

KINDS = {
    "seconds": (0.05, {" ms": "0.001", " s": "1", "us": "1e-6"}),
    "bytes": (4e9, {" B": "1", " kB": "1000", "GB": "1e9"}),
    "bandwidth": (5e7, {" MB/s": "1e6", " Mbit/s": "125000"}),
    "share": (0.2, {"%": "0.01", " percent": "0.01"}),
    "count": (3.0, {"k": "1000", " M": "1e6"}),
    "whole": (3, {"": "1", "k": "1000"}),
    "rate": (4000.0, {"/s": "1", "k/s": "1000", " rps": "1"}),
    "money": (2000.0, {" / year": "1", "k": "1000"}),
    "byte price": (2e-11, {" / GB": "1e-9", " per TB": "1e-12"}),
    "times": (3.0, {"x": "1", "%": "0.01"}),
}
"""For each kind of quantity: a usual value, and some units with their factors."""

MONTH = 2_629_800.0


def under(table, **values):
    return {f"{table}.{key}": value for key, value in values.items()}


SMALL = {"system": "scylladb", "workload.rate": 3000.0, "workload.object_bytes": 2000.0}
SMALL |= under("cluster", nodes=6, zones=3, machine="m6i.2xlarge", disk=1e12)
OBSERVED = under("observed", rate=3000.0, nodes=6, machine="m6i.2xlarge", cpu=0.12, disk=450e9)
RICH = SMALL | {
    **under("workload", objects=20_000_000),
    **under("clients", processes=4, pool=4, timeout=0.5),
    **under("events.x", times=2.0, **{"in": 3 * MONTH}),
    **under("explore", horizon=6 * MONTH, **{"nodes.from": 3, "nodes.to": 12}),
    **under("targets", lead_time=MONTH, confidence=0.9, availability=0.999),
    **under("risks", repair=7200.0, failures_per_year=0.05),
    **under("risks.election", heartbeat=0.1, timeout=1.0),
    **under("latency.read", p50=0.002, p99=0.02),
    **under("tables.x", share=0.2, replicas=3),
}
CACHED = SMALL | {"workload.objects": 20_000_000, "cache.bytes": 1e9}
LOG = SMALL | {"system": "kafka", "workload.retention": 86400.0, "placement.partitions": 36}
REGIONAL = SMALL | {"cluster.nodes": None, "cluster.regions.x": 6, "placement.replicas.x": 3, "workload.regions.x": 1.0}
POOL = {"nodes": 6, "latency": 0.01, "capacity": 2000.0}
SYSTEM = {
    **under("requests.x", rate=1000.0, service="web"),
    **under("services.web", **POOL, calls=("items", "db", "log")),
    **under("services.worker", **POOL),
    **under("caches.items", **POOL, hits=0.8),
    **under("stores.db", **POOL),
    **under("queues.log", **POOL, consumer="worker"),
    **under("events.x", times=2.0, **{"in": 3 * MONTH}),
    "explore.horizon": 6 * MONTH,
    "targets.lead_time": MONTH,
}
NO_POOL = dict.fromkeys(POOL)
RULED_STORE = SYSTEM | under("stores.db", **NO_POOL | {"nodes": 6}, system="scylladb", machine="m6i.2xlarge")
RULED_STORE |= under("stores.db", disk=1e12, object_bytes=2000.0)
OBSERVED_SYSTEM = RULED_STORE | {f"stores.db.{key}": value for key, value in OBSERVED.items()}
OBSERVED_SYSTEM |= {"stores.db.observed.object_bytes": 2000.0}
OBSERVED_SYSTEM |= under("queues.log", partitions=60, **{"consumer": None, "consumer.to": "worker"})
for pool in ("services.worker", "caches.items"):
    OBSERVED_SYSTEM |= {f"{pool}.capacity": None} | under(f"{pool}.observed", rate=1000.0, nodes=6, cpu=0.3)

PLANNED = {"workload.as_of": "2026-01-31"} | under("workload.growth", file="planned.csv", per=60.0)

CLUSTERS = [
    SMALL,
    RICH,
    CACHED,
    LOG,
    CACHED | {"cache.bytes": None, "cache.objects": 1000.0},
    SMALL | {"cluster.nodes": None, "cluster.zones": None, "cluster.zones.x": 3},
    REGIONAL,
    SMALL | under("workload.popularity", law="hotset", objects=10**6, hot_share=0.01, hot_requests=0.5),
    SMALL | under("workload.popularity", law="zipf", objects=10**6, alpha=0.8),
    SMALL | under("cluster.cpu", read=1e-4, write=2e-4),
    SMALL | under("cluster.pooler", nodes=2, pool=4) | {"system": "postgresql", "cluster.nodes": 3},
    SMALL | under("placement.storage", need=4, copies=6, zones=3),
    LOG | under("placement.coordinator", members=3, zones=1),
    {"system": "dynamodb", "workload.rate": 3000.0, "cluster.unit_prices.byte": 2.5e-10}
    | under("placement.partition", reads=300.0, read_bytes=4096.0, writes=100.0, write_bytes=1024.0, bytes=1e10),
    SMALL | {"workload.rate": None} | under("workload.history", file="load.csv", per=60.0),
    SMALL | {"workload.rate": None} | under("workload.history", file="bytes.csv", per=60.0, unit=1000.0),
    SMALL | under("workload.data_history", file="bytes.csv", unit=1000.0),
    SMALL | PLANNED,
]
SYSTEMS = [
    SYSTEM,
    SYSTEM | under("requests.x", rate=None, users=40),
    SYSTEM | under("services.worker.scale", max_replicas=12) | under("stores.db.pooler", nodes=2, pool=4),
    SYSTEM | under("caches.items", hits=None, **{"hits.trace": "keys.txt", "hits.objects": 2.0}),
    SYSTEM | under("caches.items", hits=None, **{"hits.trace": "sizes.csv", "hits.bytes": 2000.0}),
    SYSTEM | under("queues.log", **NO_POOL | {"nodes": 6}, system="kafka", partitions=36, zones=3, machine="m5.xlarge"),
    *(SYSTEM | under("queues.log", **NO_POOL, system=system) for system in ("sqs", "sqs_fifo")),
    SYSTEM | under("queues.log", **NO_POOL, system="kinesis", shards=4),
    *(SYSTEM | under("queues.log", **POOL | {"nodes": 3}, system=system) for system in ("rabbitmq", "nats")),
    RULED_STORE,
    SYSTEM | under("services.worker", calls=("db",), pool=4),
    SYSTEM | under("services.worker", calls=("db",), **{"pool.db": 4}),
    SYSTEM | under("workload.history", file="load.csv", per=60.0),
    SYSTEM | PLANNED,
    RULED_STORE | under("workload.data_history", file="bytes.csv", unit=1000.0),
    SYSTEM | {"regions": ("x",), "workload.regions.x": 1.0},
]
OBSERVED_CLUSTERS = [
    SMALL | OBSERVED,
    RICH | OBSERVED | {"observed.disk": None, "observed.object_bytes": 1000.0},
    CACHED | OBSERVED | under("observed", disk=None, hits=0.6, **{"cache.bytes": 1e9}),
    LOG | OBSERVED | {"observed.disk": None},
    REGIONAL | OBSERVED | {"observed.replicas.x": 3},
]
OBSERVED_SYSTEMS = [OBSERVED_SYSTEM, OBSERVED_SYSTEM | under("caches.items", hits=None, **{"observed.hits": 0.8})]
OWNERS = {"services": "worker", "caches": "items", "stores": "db", "queues": "log"}


def keys_with_units(allowed_types, path=()):
    """Yield each key of a schema that takes a unit, with its kind of quantity."""
    if path and path[-1] != "law" and (amount := normalise._amount(allowed_types, path)):
        special_kinds = {Bandwidth: "bandwidth", Throughput: "bandwidth", BytePrice: "byte price"}
        is_whole = isinstance(normalise._annotated_amount(allowed_types), WholeNumber)
        yield ".".join(path), "whole" if is_whole else special_kinds.get(type(amount), amount.kind)
    names = {
        name for choice in allowed_types if normalise._is_table(choice.type) for name in normalise._fields(choice.type)
    }
    if any(get_origin(choice.type) is dict for choice in allowed_types):
        names.add(
            {"down": "node", "traffic_prices": "zone", "unit_prices": "byte", "pool": "db", **OWNERS}.get(path[-1], "x")
        )
    for name in sorted(names):
        yield from keys_with_units(normalise._types_of_key(allowed_types, name), (*path, name))


CLUSTER_KINDS = dict(keys_with_units((normalise.AllowedType(PlanTables, ()),)))
CLUSTER_KINDS |= {"latency.read.p50": "seconds", "latency.read.p99": "seconds"}
CLUSTER_KINDS |= {"observed.cache.bytes": "bytes", "observed.object_bytes": "bytes"}
SYSTEM_KINDS = dict(keys_with_units((normalise.AllowedType(SystemTables, ()),)))
del SYSTEM_KINDS["workload.history.unit"]  # the load of a system is never in bytes
SYSTEM_KINDS |= under(
    "stores.db", disk="bytes", object_bytes="bytes", **under("observed", disk="bytes", object_bytes="bytes")
)


@pytest.fixture(scope="module", autouse=True)
def folder(tmp_path_factory):
    path = tmp_path_factory.mktemp("spellings")
    for name, column in (("load.csv", "requests"), ("bytes.csv", "bytes")):
        rows = [f"{1_767_225_600 + 86400 * day},{200_000 + 100 * (day % 7)}" for day in range(100)]
        (path / name).write_text("\n".join([f"time,{column}", *rows]), encoding="utf-8")
    months = "".join(f"2026-{month:02},{1000 + 50 * month}\n" for month in range(1, 13))
    (path / "planned.csv").write_text(f"month,requests\n{months}", encoding="utf-8")
    (path / "keys.txt").write_text("a\nb\na\nc\n" * 100, encoding="utf-8")
    (path / "sizes.csv").write_text("key,size\n" + "a,500\nb,900\n" * 100, encoding="utf-8")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(path)
        yield path


def tables_of(keys):
    return edited({}, {key: value for key, value in keys.items() if value is not None})


def spelled(number, kind, generator):
    unit, factor = generator.choice(list(KINDS[kind][1].items()))
    digits = (Decimal(repr(number)) / Decimal(factor)).normalize()
    return f"{digits:f}{'0' * (digits.as_tuple().exponent == -3)}{unit}"  # three decimals can be thousands


def respelled(keys, kinds, generator):
    return {
        key: spelled(value, kinds[key], generator) if key in kinds and isinstance(value, int | float) else value
        for key, value in keys.items()
    }


def write(path, keys):
    path.write_text("\n".join(f"{name} = {toml(table)}" for name, table in tables_of(keys).items()), encoding="utf-8")
    return path


@cache
def plan_of(keys):
    return Plan.of(**tables_of(dict(keys)))


def accepted_change(keys_of_plans, candidates):
    """Return the first plan in which a key can get another value, with that change. Plans that set the key go first."""
    trials = [(keys, key, kind) for keys in keys_of_plans for key, kind in candidates.items()]
    for keys, key, kind in sorted(trials, key=lambda trial: trial[0].get(trial[1]) is None):
        old = keys.get(key)
        plan = plan_of(tuple(keys.items()))
        for value in [KINDS[kind][0]] if old is None else [2 * old, old // 2 if kind == "whole" else old / 2, old]:
            with suppress(InputError):
                return keys, {key: value}, plan.replace(**{key: value})
    return None


def by_subject(kinds):
    """Group the keys that all kinds of components have."""
    groups = {}
    for key, kind in kinds.items():
        table, _, name = key.partition(".")
        groups.setdefault(f"component.{name.partition('.')[2]}" if table in OWNERS else key, {})[key] = kind
    return groups


SUBJECTS = {
    **{key: (CLUSTERS, OBSERVED_CLUSTERS, {key: kind}) for key, kind in CLUSTER_KINDS.items()},
    **{f"system.{name}": (SYSTEMS, OBSERVED_SYSTEMS, kinds) for name, kinds in by_subject(SYSTEM_KINDS).items()},
}
FIRST_SUBJECTS = ["workload.object_bytes", "observed.object_bytes", "system.component.object_bytes"]


@pytest.mark.slow(after=3)
@pytest.mark.weekly(after=25)
@pytest.mark.parametrize(
    "subject", dict.fromkeys([*FIRST_SUBJECTS, *random.Random(0).sample(list(SUBJECTS), len(SUBJECTS))])
)
def test_every_key_has_one_value_in_all_its_spellings(subject, tmp_path):
    """Plans are equal if all that they have built is equal, so they have the same answers."""
    generator = random.Random(subject)
    plain_plans, observed_plans, candidates = SUBJECTS[subject]
    changes = [accepted_change(plans, candidates) for plans in (plain_plans, observed_plans)]
    assert any(changes), "no plan of this file accepts the key"
    for keys, change, expected in filter(None, changes):
        kinds = SYSTEM_KINDS if plain_plans is SYSTEMS else CLUSTER_KINDS
        ((key, text),) = respelled(change, kinds, generator).items()
        plan = Plan.of(**tables_of(respelled(keys, kinds, generator)))
        file = write(tmp_path / "plan.toml", respelled(keys, kinds, generator))
        assert plan == plan_of(tuple(keys.items()))
        routes = {
            "replace": plan.replace(**{key: text}),
            "compare": plan.replace(**{key: parsed_value(plan, key, text, is_typed=False)}),
            "--set": read_plan(file, dict([value_to_set(f"{key}={text}")])),
        }
        for route, changed in routes.items():
            assert changed == expected, (route, key, text)
            assert differences(inputs_of(expected), inputs_of(changed)) == {}, (route, key, text)


def disk_use(evaluation):
    return next(check.value for check in evaluation.checks if check.target.metric.name == "disk")


@pytest.mark.parametrize(("old", "new"), [(2000, 5000), ("2 kB", "5 kB"), (2000, "5 kB"), ("2 kB", 5000)])
def test_larger_objects_fill_an_observed_disk(old, new):
    plan = Plan.of(**tables_of(SMALL | OBSERVED | {"workload.object_bytes": old}))
    evaluation = plan.replace(object_bytes=new).evaluate()
    assert (evaluation.holds, disk_use(evaluation)) == (False, pytest.approx(0.45 * 2.5))
    assert plan.value("object_bytes") == old


def test_more_objects_fill_the_observed_memory():
    keys = {"system": "redis", "workload.rate": 3000, "workload.objects": "20M", "cluster.machine": "r6i.xlarge"}
    keys |= {"cluster.nodes": 6} | under("observed", rate=3000, nodes=6, machine="r6i.xlarge", disk="8 GB")
    plan = Plan.of(**tables_of(keys))
    assert disk_use(plan.replace(**{"workload.objects": "40M"}).evaluate()) == pytest.approx(
        2 * disk_use(plan.evaluate())
    )


@pytest.mark.slow
@pytest.mark.parametrize("keys", [SMALL, SMALL | OBSERVED])
def test_a_comparison_and_a_search_have_one_answer(keys):
    keys = keys | {"workload.data": None if "observed.disk" in keys else 1e12, "cluster.disk": 1.2e12}

    def answers(plan_keys, size):
        plan = Plan.of(**tables_of(plan_keys))
        option = plan.compare(object_bytes=[size]).options[0].plan
        return disk_use(option.evaluate()), option.optimize().change, option.sensitivity().to_frame().to_dict()

    assert answers(respelled(keys, CLUSTER_KINDS, random.Random(0)), "5 kB") == answers(keys, 5000)


@pytest.mark.slow
@pytest.mark.parametrize(("keys", "kinds"), [(SMALL | OBSERVED, CLUSTER_KINDS), (OBSERVED_SYSTEM, SYSTEM_KINDS)])
@pytest.mark.parametrize("factor", [1, 2.5])
def test_a_review_has_one_answer(keys, kinds, factor, tmp_path):
    size_key = next(key for key in keys if key.endswith("object_bytes"))
    context = {"observed.object_bytes" if kinds is CLUSTER_KINDS else "stores.db.observed.object_bytes": 2000.0}
    context["workload.peak"] = 1.0

    def review(spell):
        old = write(tmp_path / "old.toml", spell(keys | context))
        new = write(tmp_path / "new.toml", spell(keys | context | {size_key: 2000.0 * factor}))
        result = CliRunner().invoke(main, ["check", str(new), "--base", str(old), "--output-format", "json"])
        (plan,) = json.loads(result.stdout)
        return result.exit_code, len(plan["problems"]), len(plan["base"]["inputs"])

    generator = random.Random(1)
    outcome = review(lambda values: respelled(values, kinds, generator))
    assert outcome == review(dict)
    assert (outcome[0], outcome[2]) == (int(factor > 1),) * 2


def test_a_search_does_not_count_another_spelling_as_a_change():
    plan = Plan.of(**tables_of(SYSTEM))
    assert has_value(plan, "services.web.capacity", "2k/s")
    assert not has_value(plan, "services.web.capacity", "3k/s")


@pytest.mark.parametrize("nodes", ["2", 2.0])
def test_a_small_store_has_fewer_zones_in_any_spelling(nodes):
    keys = RULED_STORE | under("stores.db", system="postgresql", replicas=2)
    assert Plan.of(**tables_of(keys | {"stores.db.nodes": nodes})).system.parts["db"].zones == 2
