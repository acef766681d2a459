"""A plan states its data as a size, or as an ingest with a retention."""

import pytest
from verdicts import note_texts

from scalemodel.plan import Plan, SystemPlan, read_plan
from scalemodel.plan.evaluation.scenarios.scenarios import Scenarios
from scalemodel.units import GiB, days

CLUSTER = {"nodes": 3, "zones": 3, "capacity": 10_000, "disk": "1 TB"}


def disk_use(plan):
    return plan._model.model.disk_use


def test_data_is_one_copy():
    cluster = {"nodes": 3, "machine": "m6g.large", "disk": "90 GiB"}
    plan = Plan.of(system="elasticsearch", workload={"rate": 10, "data": "66 GiB"}, cluster=cluster)
    assert disk_use(plan) == pytest.approx(66 * 2 / 270, rel=0.01)
    assert plan.workload.data_bytes == pytest.approx(66 * GiB)
    assert any("workload.object_bytes" in note for note in note_texts(plan.evaluate()))


@pytest.mark.parametrize("keys", [{}, {"objects": 10**8}, {"object_bytes": "4 kB"}, {"alpha": 0.9}])
def test_data_is_as_stored(keys):
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 100, "data": "600 GB", **keys},
        cluster=CLUSTER | {"compression": 3},
        placement={"object_overhead": 50},
    )
    assert disk_use(plan) == pytest.approx(0.6)


def test_data_and_objects_are_the_plan_with_their_size():
    cluster = {"nodes": 3, "zones": 3, "machine": "i4i.xlarge"}
    by_data = Plan.of(system="cassandra", workload={"rate": 100, "objects": 10**7, "data": "200 GB"}, cluster=cluster)
    by_size = Plan.of(
        system="cassandra", workload={"rate": 100, "objects": 10**7, "object_bytes": 2e4}, cluster=cluster
    )
    assert (by_data.design, by_data.workload) == (by_size.design, by_size.workload)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"data": "1 TB", "objects": 10**9, "object_bytes": 1000}, "remove one of the three"),
        ({"data": "1 GB", "objects": 10**12}, "too small"),
        ({"data": "1 TB", "retention": "3 days", "read_fraction": 0}, "retention and workload.data both"),
        ({"objects": 10**9, "retention": "3 days", "read_fraction": 0}, "retention and workload.objects both"),
        ({"retention": "3 days"}, "needs writes"),
        ({"ingest": "1 MB/s", "read_fraction": 0.5}, "remove read_fraction"),
        ({"ingest": "2 TB"}, "a size per time"),
        ({"groups": 2}, "consumer groups of Kafka"),
    ],
)
def test_keys_that_contradict_each_other_are_refused(keys, message):
    with pytest.raises(ValueError, match=message):
        Plan.of(workload={"rate": 100, **keys}, cluster=CLUSTER)


@pytest.mark.parametrize(
    "ingest", ["10 MB/s", "10MB/sec", "80 Mbit/s", "80 Mbps", "10 MBps", "864 GB per day", "864GB/day", "36 GB an hour"]
)
def test_an_ingest_adds_writes_to_the_reads(ingest):
    workload = Plan.of(workload={"rate": 1000, "ingest": ingest, "object_bytes": "2 kB"}, cluster=CLUSTER).workload
    assert (workload.read_rate, workload.write_rate) == pytest.approx((1000, 5000))


def test_a_retention_keeps_the_compressed_ingest():
    """100 GB per day for 30 days, in 2 copies at half the size, are 3 TB."""
    plan = Plan.of(
        system="elasticsearch",
        workload={"ingest": "100 GB per day", "retention": "30 days"},
        cluster={"nodes": 3, "machine": "r5.xlarge", "disk": "2 TB", "compression": 2},
    )
    assert disk_use(plan) == pytest.approx(0.5)
    assert plan.evaluate()._decision.limit.factor == pytest.approx(0.85 / 0.5)


def test_an_uncertain_ingest_reaches_the_disks():
    ingest = {"p5": 5e6, "p50": 1e7, "p95": 2e7}
    plan = Plan.of(workload={"ingest": ingest, "retention": days}, cluster=CLUSTER)
    scenarios = Scenarios.of(plan, 200, 0)
    assert scenarios._relative_disk_use == pytest.approx(scenarios.drawn["workload.ingest"] / 1e7, rel=1e-4)


@pytest.mark.parametrize("line", ["data = 900", "ingest = 30", "retention = 7", 'compression = "40%"'])
@pytest.mark.parametrize("in_system", [False, True])
def test_an_ambiguous_value_is_refused(tmp_path, line, in_system):
    table = "cluster" if "compression" in line else "workload"
    header = '[requests]\n[stores.db]\nsystem = "mysql"' if in_system else f"[{table}]"
    path = tmp_path / "plan.toml"
    path.write_text(f"{header}\n{line}\n", encoding="utf-8")
    with pytest.raises(ValueError, match=r"without a unit|ratio 2.5 if 40% of the data remains, or 1.67"):
        read_plan(path)


def system_with(store, **tables):
    """Return a system that sends 1,000 reads and 1,000 writes per second to a store."""
    tables = dict(
        requests={"order": {"rate": 1000, "service": "web", "calls": ["db.read", "db.write"]}},
        services={"web": {"nodes": 3, "capacity": 1e6, "latency": "1 ms"}},
        stores={"db": store},
        **tables,
    )
    return SystemPlan.of(tables)


STORE = {"system": "cassandra", "nodes": 3, "capacity": 1e6, "disk": "1 TB"}


@pytest.mark.parametrize(
    ("keys", "use"),
    [
        ({"data": "600 GB"}, 0.6),
        ({"retention": "5 days"}, 0.432),
        ({"retention": "2 days", "object_bytes": "2 kB"}, 0.3456),
        ({"retention": "2 days", "ingest": "100 GB per day"}, 0.2),
    ],
)
def test_a_store_in_a_system_states_its_data_too(keys, use):
    plan = system_with(STORE | keys)
    assert plan._model.stores["db"].model.disk_use == pytest.approx(use)
    assert not any("Warning" in note for note in plan.notes)


def test_a_store_with_its_own_plan_retains_the_writes_of_the_system(tmp_path):
    path = tmp_path / "db.toml"
    path.write_text(
        'workload = { rate = 10, read_fraction = 0, retention = "5 days" }\n'
        'cluster = { nodes = 3, capacity = 1e6, disk = "1 TB" }\n',
        encoding="utf-8",
    )
    assert system_with(str(path))._model.stores["db"].model.disk_use == pytest.approx(0.432)


def test_an_ingest_that_the_calls_do_not_carry_is_reported():
    plan = system_with(STORE | {"ingest": "30 MB/s", "object_bytes": "1 kB"})
    assert any("stores.db.ingest" in note for note in plan.notes)


@pytest.mark.slow
def test_a_retention_limits_the_load_of_a_system():
    """43% of the disks become 80% with 1.85 times the load, which takes 10.6 months at 100% per year."""
    plan = system_with(
        STORE | {"retention": "5 days"}, workload={"growth": 1.0, "as_of": "2027-01-01"}, targets={"disk": 0.8}
    )
    assert plan.evaluate()._decision.limit.factor == pytest.approx(0.8 / 0.432)
    assert plan._ask("forecast")._numbers["runs_out"] == "2027-11"


def test_a_store_with_an_ingest_can_be_observed():
    store = {"system": "cassandra", "nodes": 3, "disk": "1 TB", "ingest": "1 MB/s", "retention": "1 day"}
    plan = system_with(store | {"observed": {"rate": 2000, "nodes": 3, "cpu": "40%"}})
    assert plan._model.stores["db"].model.under(2000).utilisation.median == pytest.approx(0.4, rel=0.01)
