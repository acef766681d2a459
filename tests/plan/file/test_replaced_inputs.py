"""A change can put a measurement in the place of the key that stated the same input, as an edit of the file can."""

import pytest

from scalemodel.errors import InputError
from scalemodel.plan import Plan, SystemPlan

NODES = {"nodes": 6, "machine": "i4i.2xlarge"}
READING = {"rate": 9000, **NODES, "iops": 500}


def cluster(**tables):
    common = {"workload": {"rate": 9000}, "cluster": NODES, "observed": READING, "latency": {}}
    merged = {name: table | tables.get(name, {}) for name, table in common.items()}
    return Plan.of(system="cassandra", targets={"read_p99": 0.02, "utilisation": 0.7}, **merged)


def system(**store):
    tables = {
        "requests": {"GET /": {"rate": 9000, "service": "web", "calls": ["db"]}},
        "services": {"web": {"nodes": 9, "capacity": 10_000, "latency": 0.001}},
        "stores": {"db": {"system": "cassandra", **NODES, **store}},
        "targets": {"utilisation": 0.7},
    }
    return SystemPlan.of(tables)


def figures(plan):
    return plan.evaluate().checks.to_frame()["value"].dropna().tolist()


@pytest.mark.parametrize(
    ("table", "key", "stated", "measurement", "measured"),
    [
        ("latency", "read", 0.001, "read_p99", 0.009),
        ("cluster", "capacity", 50_000, "cpu", 0.4),
        ("workload", "data", 1e11, "disk", 9e11),
    ],
)
def test_a_measurement_replaces_a_key_only_if_that_is_removed(table, key, stated, measurement, measured):
    plan = cluster(**{table: {key: stated}})
    removal = {f"{table}.{key}": None}
    addition = {f"observed.{measurement}": measured}
    expected = pytest.approx(figures(cluster(observed={measurement: measured})))
    assert figures(plan) != expected
    assert figures(plan.replace(**removal, **addition)) == expected
    assert figures(plan.replace(**removal).replace(**addition)) == expected
    with pytest.raises(InputError, match="cannot be combined"):
        plan.replace(**addition)


def test_the_observed_cpu_replaces_the_capacity_of_a_store_in_a_system():
    change = {"stores.db.capacity": None, "stores.db.observed.cpu": 0.4}
    changed = system(capacity=50_000, observed=READING).replace(**change)
    assert figures(changed) == pytest.approx(figures(system(observed=READING | {"cpu": 0.4})))
