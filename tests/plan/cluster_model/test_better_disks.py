"""An observation caps only what is guessed about a disk, and a better disk never has less headroom."""

import random
from itertools import pairwise

import pytest

from scalemodel.plan import Plan

MACHINES = dict.fromkeys(
    (
        "tidb",
        "cassandra",
        "scylladb",
        "cockroachdb",
        "postgresql",
        "mysql",
        "mongodb",
        "elasticsearch",
        "kafka",
        "etcd",
    ),
    "r6i.8xlarge",
) | {"rds": "db.r6i.8xlarge", "msk": "kafka.m5.8xlarge"}
AMOUNTS = {
    "iops": (3_000, 5_000, 8_000, 12_000, 18_000, 27_000, 40_000),
    "disk_bandwidth": (250e6, 350e6, 500e6, 700e6, 1000e6),
    "disk": (1e12, 2e12, 8e12),
}


def writer(observed, system="cassandra", **cluster):
    """Return a plan in which each node stores 120 MB/s on a disk of 100 MB/s."""
    return Plan.of(
        system=system,
        workload={"rate": 30_000, "read_fraction": 0.2, "object_bytes": "10 kB", "objects": 5_000_000},
        cluster={"nodes": 6, "zones": 3, "vcpu": 64, "disk_bandwidth": "100 MB/s", "iops": 16_000, **cluster},
        observed={"rate": 30_000, "nodes": 6, "vcpu": 64, **observed},
        targets={"utilisation": "70%"},
    )


def bandwidth_use(plan):
    return plan._model.model.under(30_000).resources["disk bandwidth"]


@pytest.mark.parametrize("system", ["cassandra", "cockroachdb", "mongodb"])
@pytest.mark.parametrize("observed", [{"iops": 1_500}, {"cpu": "20%"}, {"connections": 50}], ids=str)
def test_the_stated_bytes_are_written_once_whatever_else_is_observed(system, observed):
    plan = writer(observed, system)
    assert bandwidth_use(plan) == pytest.approx(1.2, rel=0.01)
    assert not plan.evaluate().holds


def test_the_written_bytes_follow_the_compression_and_a_changed_load():
    assert bandwidth_use(writer({"iops": 1_500}, compression=3)) == pytest.approx(0.4, rel=0.01)
    assert bandwidth_use(writer({"iops": 1_500}).replace(read_fraction=0.6)) == pytest.approx(0.6, rel=0.01)


def test_a_measured_bandwidth_outranks_the_stated_bytes():
    assert bandwidth_use(writer({"disk_bandwidth": "30 MB/s"})) == pytest.approx(0.3)


@pytest.mark.parametrize("iops", [10_000, 20_000])
def test_a_guessed_disk_leaves_the_headroom_to_the_measured_cpu(iops):
    plan = Plan.of(
        system="tidb",
        workload={"rate": 12_000, "peak": 1.6, "read_fraction": 0.75, "growth": "15%"},
        cluster={"nodes": 6, "zones": 3, "machine": "r6i.4xlarge", "disk": "2 TB", "iops": iops},
        observed={"rate": 19_200, "nodes": 6, "machine": "r6i.4xlarge", "cpu": "24%", "disk": "700 GB"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    assert plan.evaluate().headroom == pytest.approx(1.34, abs=0.01)


def random_tables(system, measurements):
    rng = random.Random(f"{system} {measurements}")
    size = {"nodes": 3 if system in ("postgresql", "mysql", "rds", "etcd") else 6, "machine": MACHINES[system]}
    rate = rng.randrange(5_000, 30_000)
    tables = {
        "system": system,
        "workload": {
            "rate": rate,
            "read_fraction": rng.choice([0.3, 0.75, 0.95]),
            "object_bytes": rng.choice([500, 4_000, 20_000]),
            "data": "1 GB" if system == "etcd" else "600 GB",
        },
        "cluster": {**size, "zones": 3, **{key: rng.choice(amounts) for key, amounts in AMOUNTS.items()}},
        "targets": {"utilisation": "70%", "tolerate": rng.choice(["node", "zone"])},
    }
    values = {"cpu": rng.uniform(0.15, 0.5), "iops": rng.uniform(500, 2_500), "disk_bandwidth": 80e6, "connections": 50}
    if measurements:
        tables["observed"] = {"rate": rate, **size, **{key: values[key] for key in measurements.split()}}
    return tables


def stores_with_measurements():
    """Yield each pair. Those with the CPU and one more per store are slow, and the rest weekly."""
    others = ("", "iops", "cpu disk_bandwidth", "connections")
    for i, system in enumerate(MACHINES):
        for measurements in ("cpu", *others):
            is_sampled = measurements in ("cpu", others[i % len(others)])
            yield pytest.param(system, measurements, marks=pytest.mark.slow if is_sampled else pytest.mark.weekly)


@pytest.mark.weekly(unless=["tidb-"])
@pytest.mark.parametrize(("system", "measurements"), list(stores_with_measurements()))
def test_more_iops_bandwidth_or_disk_never_lower_the_headroom(system, measurements):
    tables = random_tables(system, measurements)
    plan = Plan.of(**tables)
    for key, amounts in AMOUNTS.items():
        edited_files = [Plan.of(**tables | {"cluster": tables["cluster"] | {key: amount}}) for amount in amounts]
        changed_plans = [plan.replace(**{f"cluster.{key}": amount}) for amount in amounts[::2]]
        for plans in (edited_files, changed_plans):
            headrooms = [variant.evaluate().headroom for variant in plans]
            assert all(1 + more >= 0.998 * (1 + less) for less, more in pairwise(headrooms)), (key, headrooms)
