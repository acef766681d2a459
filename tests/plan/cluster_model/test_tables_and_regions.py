"""A second table or region counts in timeouts, retries, percentiles, stale reads and bills."""

import pytest

from scalemodel.plan import Plan, SystemPlan
from scalemodel.services.state import SystemState

REGIONS = ["us-east-1", "eu-west-1"]
FAST = {"p50": "1 ms", "p99": "2 ms"}
WEB = {"web": {"nodes": 6, "workers": 64, "latency": "0.1 ms"}}


def two_regions(system, attempts=1, **tables):
    return Plan.of(
        system=system,
        workload={"rate": 1_000, "read_fraction": 0.5, "regions": {"us-east-1": "40%", "eu-west-1": "60%"}},
        cluster={"nodes": 6, "zones": 3, "regions": REGIONS, "capacity": 20_000},
        latency={"read": FAST, "write": FAST},
        clients={"timeout": "50 ms", "attempts": attempts},
        targets={"availability": "99.9%"},
        **tables,
    )


def figure(plan, metric):
    return next(check.value for check in plan.evaluate().checks if check.target.metric.name == metric)


def test_clients_that_are_farther_than_their_timeout_are_not_served():
    assert figure(two_regions("postgresql"), "availability") == pytest.approx(0.4, abs=0.001)


def test_their_retries_load_the_primary():
    once, thrice = (figure(two_regions("postgresql", attempts), "utilisation") for attempts in (1, 3))
    assert thrice / once == pytest.approx(0.4 + 3 * 0.6, rel=0.01)


@pytest.mark.parametrize(("read_fraction", "served"), [(0.5, 0.75), (0, 0.5), (1, 1)])
def test_the_timeouts_of_a_table_count_by_its_share(read_fraction, served):
    levels = {"reads": "LOCAL_QUORUM", "writes": "EACH_QUORUM"}
    tables = {"ledger": {"share": 0.5, "read_fraction": read_fraction, "consistency": levels}}
    assert figure(two_regions("cassandra", tables=tables), "availability") == pytest.approx(served, abs=0.001)


def test_the_median_is_that_of_the_table_with_the_highest_median():
    """A pause of either local replica gives the higher p99, and a distant quorum the higher median."""
    plan = Plan.of(
        system="custom",
        workload={"rate": 100},
        cluster={"nodes": 6, "zones": 3, "regions": REGIONS, "capacity": 20_000},
        placement={"replicas": {"us-east-1": 2, "eu-west-1": 3}},
        consistency={"reads": 1, "writes": "LOCAL_QUORUM"},
        tables={"ledger": {"share": 0.5, "consistency": {"reads": 1, "writes": "QUORUM"}}},
        latency={"read": {"p50": "1 ms", "p95": "2 ms", "p99": "500 ms"}},
        targets={"write_p50": "20 ms"},
    )
    assert figure(plan, "write_p50") > 0.06


def test_stale_reads_count_by_the_share_of_each_table():
    weak = {"reads": "ONE", "writes": "ONE"}
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 100},
        cluster={"nodes": 6, "zones": 3, "capacity": 20_000},
        tables={"clicks": {"share": 0.3, "consistency": weak}},
        targets={"stale_reads": "1%", "stale_after": "0 ms"},
    )
    assert figure(plan, "stale_reads") == pytest.approx(0.3 * 2 / 3, rel=0.01)


def test_a_table_of_a_hosted_store_cannot_have_other_replicas():
    with pytest.raises(ValueError, match="keeps 3 replicas of all tables"):
        Plan.of(
            system="spanner", workload={"rate": 1}, cluster={"nodes": 3}, tables={"a": {"share": 0.1, "replicas": 1}}
        )


def test_the_writes_of_a_table_are_billed():
    workload = {"rate": 1_000, "objects": 1_000_000, "object_bytes": "1 kB"}
    tables = {"log": {"share": 0.5, "read_fraction": 0}}
    split = Plan.of(system="dynamodb", workload=workload | {"read_fraction": 1}, tables=tables)
    mixed = Plan.of(system="dynamodb", workload=workload | {"read_fraction": 0.5})
    assert split.evaluate().cost == pytest.approx(mixed.evaluate().cost)


def test_the_replicas_of_a_table_add_traffic():
    def traffic(**tables):
        workload = {"rate": 5_000, "read_fraction": 0.5, "objects": 1_000_000, "object_bytes": "1 kB"}
        cluster = {"nodes": 9, "zones": 3, "machine": "i4i.xlarge"}
        return Plan.of(system="tidb", workload=workload, cluster=cluster, **tables).evaluate().model.costs["traffic"]

    expected = 0.8 * traffic() + 0.2 * traffic(placement={"replicas": 5})
    assert traffic() < traffic(tables={"ledger": {"share": 0.2, "replicas": 5}}) == pytest.approx(expected)


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(
    ("timeout", "tables"),
    [("80 ms", {}), ("500 ms", {"latency": {"read": {"p50": "1 ms", "p99": "3 ms", "p999": "2 s"}}})],
)
def test_a_longer_timeout_is_the_fix_that_keeps_the_writes(timeout, tables):
    plan = Plan.of(
        system="mysql",
        workload={"rate": 4_000, "peak": 2, "read_fraction": 0.8},
        cluster={"nodes": 3, "regions": ["us-east-1", "us-east-2", "us-west-2"], "machine": "r6i.4xlarge"},
        consistency={"writes": "sync"},
        clients={"timeout": timeout, "attempts": 1},
        targets={"tolerate": "region", "availability": "99.9%"},
        **tables,
    )
    assert list(plan.replace(max_connections=10_000).evaluate()._decision.fix.change) == ["clients.timeout"]


@pytest.mark.weekly
def test_a_service_that_is_farther_from_its_store_than_the_timeout_is_not_served():
    store = {"system": "postgresql", "nodes": 6, "capacity": 20_000, "timeout": "50 ms", "attempts": 1}
    request = {"service": "web", "rate": 100, "calls": ["db"], "availability": "99.9%"}
    plan = SystemPlan.of({"regions": REGIONS, "requests": {"get": request}, "services": WEB, "stores": {"db": store}})
    assert figure(plan, "availability") == pytest.approx(0.5, abs=0.001)
    assert "timeout" in str(plan.evaluate())


def test_a_system_retries_the_writes_that_time_out():
    store = {"system": "cassandra", "nodes": 6, "capacity": 20_000, "timeout": "50 ms", "attempts": 3}
    store["consistency"] = {"reads": "LOCAL_ONE", "writes": "EACH_QUORUM"}
    request = {"service": "web", "rate": 100, "calls": ["db", "db.write"]}
    plan = SystemPlan.of({"regions": REGIONS, "requests": {"put": request}, "services": WEB, "stores": {"db": store}})
    calls = SystemState(plan.system).arrivals["db"]
    assert (calls.rate, calls.writes) == pytest.approx((400, 300), rel=0.001)
