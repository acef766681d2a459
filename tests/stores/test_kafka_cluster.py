"""A plan of one Kafka cluster gives the figures of the same brokers as a queue in a system."""

import datetime

import pytest

from scalemodel.plan import Plan, SystemPlan

BROKERS = {"nodes": 6, "zones": 3, "machine": "m5.2xlarge", "disk": "6 TB"}
TARGETS = {"utilisation": "60%", "tolerate": "zone"}


def cluster(system="kafka", brokers=BROKERS, **workload):
    return Plan.of(system=system, workload=workload, cluster=brokers, targets=TARGETS)


def queue(rate, workload, **keys):
    tables = {
        "workload": workload,
        "targets": TARGETS,
        "requests": {"produce": {"rate": rate, "service": "gateway", "calls": ["clicks"]}},
        "services": {name: {"nodes": 3, "capacity": 1e7, "latency": "0.01 ms"} for name in ("gateway", "sink")},
        "queues": {"clicks": {"system": "kafka", "partitions": 120, "consumer": "sink", **BROKERS, **keys}},
    }
    return SystemPlan.of(tables)


@pytest.mark.parametrize(
    "workload",
    [{"rate": 60_000, "read_fraction": 0.5, "object_bytes": "1 kB"}, {"ingest": "30 MB/s"}, {"rate": 30_000}],
)
def test_the_default_retention_overfills_the_disks(workload):
    """30 MB/s for 7 days in 3 replicas are 54.4 TB, of 36 TB."""
    plan = cluster(peak=1.7, **workload)
    assert plan._model.model.disk_use == pytest.approx(1.512)
    assert plan._model.fewest_nodes() == 12
    assert plan.replace(retention="3 days")._model.model.disk_use == pytest.approx(0.648)


@pytest.mark.parametrize("system", ["kafka", "msk", "redpanda"])
def test_the_disks_of_a_machine_hold_the_default_retention(system):
    plan = cluster(system, {"nodes": 3, "zones": 3, "machine": "i3en.xlarge"}, rate=30_000)
    assert plan._model.model.disk_use == pytest.approx(30_000 * 1_000 * 7 * 86_400 / 2.5e12, rel=0.01)
    assert not plan.evaluate().holds
    assert plan.replace(rate=300).evaluate().holds


def test_a_rate_and_an_ingest_give_the_size_of_a_message():
    assert cluster(rate=50_000, ingest="30 MB/s").workload.mean_object_size == pytest.approx(600)


@pytest.mark.parametrize("groups", [1, 4])
@pytest.mark.parametrize("lost", [(), ("zone",)])
def test_the_brokers_are_as_busy_as_those_of_a_queue(groups, lost):
    plan = cluster(rate=30_000, groups=groups, object_bytes="2 kB", retention="1 day").replace(partitions=120)
    rules = queue(30_000, {}, groups=groups, message="2 kB", retention="1 day").system.parts["clicks"].rules
    resources = plan._model.model.under(plan.workload.load.mean(), lost or None).resources
    names = {"network in": "inbound bandwidth", "network out": "outbound bandwidth", "disk space": "disk"}
    expected = rules.queue.through(30_000, lost) | rules.queue.kept(30_000)
    for name, utilisation in resources.items():
        assert utilisation == pytest.approx(expected[names.get(name, name)], rel=1e-3)


GROWING = {"peak": 1.7, "growth": "36%", "as_of": datetime.date(2026, 12, 1)}


@pytest.mark.weekly
def test_retained_messages_fill_the_disks_in_a_forecast():
    """At 36% per year, 64.8% of the disks become 80% after 8.2 months. With 1.1% in segments, they take 7.7."""
    alone = cluster(rate=30_000, retention="3 days", **GROWING).replace(partitions=120)
    for plan in (alone, queue(30_000, GROWING, retention="3 days")):
        answer = plan.replace(lead_time="1 month")._ask("forecast")
        numbers = answer._numbers
        assert (numbers["first_missed"], numbers["runs_out"]) == ("disk", "2027-07")
        assert numbers["order_by"] < "2027-07"
        assert plan.replace(**answer.to_dict()["steps"][-1]["change"])._ask("forecast")._numbers["runs_out"] is None


def write_history(path, header, unit=""):
    """Write a year of load that ends at 30 and grows by 36% per year."""
    start = datetime.date(2025, 12, 1)
    rows = [f"{start + datetime.timedelta(day)},{30 * 1.36 ** (day / 365 - 1):.4f}{unit}" for day in range(365)]
    for day in range(0, 365, 7):  # without a weekly dip, the series would be taken for a counter
        rows[day] = f"{start + datetime.timedelta(day)},{29.5 * 1.36 ** (day / 365 - 1):.4f}{unit}"
    path.write_text("\n".join([f"time,{header}", *rows]), encoding="utf-8")
    return str(path)


@pytest.mark.slow
@pytest.mark.weekly(unless=["value- MB/s"])
@pytest.mark.parametrize(("header", "unit"), [("in (MB/s)", ""), ("value", " MB/s"), ("value", "K req/s")])
def test_retained_messages_follow_a_history(tmp_path, header, unit):
    plan = cluster(history=write_history(tmp_path / "load.csv", header, unit), retention="3 days")
    assert plan.workload.write_rate == pytest.approx(30_000, rel=0.02)
    assert "2027-08" <= plan._ask("forecast")._numbers["runs_out"] <= "2027-10"  # the trend is damped
    assert plan.replace(growth=0.0).workload.write_rate == pytest.approx(plan.workload.write_rate)


@pytest.mark.weekly
def test_a_queue_follows_a_history_like_a_cluster(tmp_path):
    history = write_history(tmp_path / "load.csv", "value", "K req/s")
    alone = cluster(history=history, retention="3 days").replace(partitions=120)
    forecasts = [plan._ask("forecast") for plan in (alone, queue(1, {"history": history}, retention="3 days"))]
    assert len({forecast._numbers["runs_out"] for forecast in forecasts}) == 1
    assert len({tuple(forecast.to_frame()["probability"]) for forecast in forecasts}) == 1


@pytest.mark.parametrize("load", [{"rate": 30_000}, {"ingest": "30 MB/s"}])
def test_an_observed_rate_counts_the_messages_produced(load):
    observed = {"rate": 30_000, "nodes": 6, "machine": "m5.2xlarge", "cpu": "40%", "disk": "3 TB"}
    plan = Plan.of(system="kafka", workload={"groups": 2, **load}, cluster=BROKERS, observed=observed)
    resources = plan._model.model.under(plan.workload.load.mean()).resources
    assert (resources["CPU"], resources["disk space"]) == pytest.approx((0.4, 0.5), rel=0.01)
