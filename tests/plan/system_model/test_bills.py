"""The cost of a store by part, alone and in a system, against arithmetic with the published prices."""

import random

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan, SystemPlan
from scalemodel.plan.report.first_page import summary
from scalemodel.stores import PRODUCTS, STORES

SECONDS_PER_YEAR = 365.25 * 86_400

MACHINES = {
    "aurora": "db.r6g.xlarge",
    "documentdb": "db.r6g.xlarge",
    "rds": "db.m6g.xlarge",
    "elasticache": "cache.r6g.xlarge",
    "memorydb": "db.r6g.xlarge",
    "msk": "kafka.m5.xlarge",
    "opensearch-service": "r6g.xlarge.search",
}

APP = {"nodes": 3, "capacity": 1e6, "latency": "1 ms", "price": 0}


def bill(system, workload, **cluster):
    return Plan.of(system=system, workload=workload, cluster=cluster).evaluate()._decision.bill


def system_with(store, reads, writes, peak=1, **tables):
    requests = {
        "read": {"rate": reads, "service": "app", "calls": ["db"]},
        "write": {"rate": writes, "service": "app", "calls": ["db.write"]},
    }
    common = {"workload": {"peak": peak}, "requests": requests, "services": {"app": APP}, "stores": {"db": store}}
    return SystemPlan.of(common | tables)


def system_with_queue(rate=30_000, **keys):
    queue = {"system": "kafka", "nodes": 6, "partitions": 36, "retention": "1 day", "consumer": "writer"} | keys
    requests = {"POST": {"rate": rate, "service": "app", "calls": ["events"]}}
    tables = {"requests": requests, "services": {"app": APP, "writer": APP}, "queues": {"events": queue}}
    return SystemPlan.of(tables).evaluate()


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("store", [*STORES, *PRODUCTS])
def test_a_store_costs_the_same_alone_and_as_the_only_store_of_a_system(store):
    draw = random.Random(store)
    for _ in range(3):
        reads = draw.randint(100, 20_000)
        writes = draw.randint(100, 5_000)
        peak = draw.choice([1, 1.5, 3])
        data = {"objects": draw.randint(10**5, 10**8), "object_bytes": draw.randint(100, 9_000)}
        cluster = {"zones": 3, "pricing": draw.choice(["reserved", "on-demand"])}
        if store not in ("dynamodb", "keyspaces"):
            cluster["nodes"] = draw.choice([6, 12])
        if store not in ("dynamodb", "keyspaces", "spanner"):
            cluster["machine"] = MACHINES.get(store) or draw.choice(["m6i.xlarge", "i4i.xlarge", "n2-standard-8"])
        load = {"rate": reads + writes, "read_fraction": reads / (reads + writes), "peak": peak}
        alone = Plan.of(system=store, workload=load | data, cluster=cluster).evaluate()
        within = system_with({"system": store, **cluster, **data}, reads, writes, peak).evaluate()
        assert alone.cost > 0
        assert within.cost == pytest.approx(alone.cost)
        assert within._decision.bill.parts == pytest.approx(alone._decision.bill.parts)
        assert alone._decision.bill.total == pytest.approx(alone.cost)


def test_a_table_in_a_system_is_provisioned_for_its_peak():
    store = {"system": "dynamodb", "objects": 2e8, "object_bytes": "2 kB"}
    units = 4500 * 0.00013 * 8766 + 2400 * 0.00065 * 8766
    assert system_with(store, 3000, 400, peak=3).evaluate()._decision.bill.parts == pytest.approx(
        {"storage": 1200, "io": units}
    )


def test_a_store_in_its_own_file_is_priced_at_the_load_of_the_system(tmp_path):
    file = tmp_path / "table.toml"
    file.write_text(
        'system = "dynamodb"\nworkload = { rate = 5, objects = 2e8, object_bytes = "2 kB" }\n', encoding="utf-8"
    )
    inline = {"system": "dynamodb", "objects": 2e8, "object_bytes": "2 kB"}
    costs = [system_with(store, 3000, 400, peak=3).evaluate().cost for store in (str(file), inline)]
    assert costs[0] == pytest.approx(costs[1])


@pytest.mark.parametrize(
    ("machine", "per_gb"), [("i4i.2xlarge", 0.02), ("n2-standard-8", 0.01 / 1.073741824), ("Standard_L8s_v3", 0.0)]
)
def test_traffic_between_zones_has_the_price_of_the_cloud(machine, per_gb):
    workload = {"rate": 1000, "read_fraction": 0, "objects": 1e6, "object_bytes": 1000}
    parts = bill("cassandra", workload, nodes=9, zones=3, machine=machine).parts
    assert parts.get("traffic", 0.0) == pytest.approx(1e-3 * SECONDS_PER_YEAR * (2 / 3 + 2) * per_gb)


def test_stated_traffic_prices_win_and_misspelt_ones_are_refused():
    workload = {"rate": 1000, "read_fraction": 0, "objects": 1e6, "object_bytes": 1000}
    cluster = {"nodes": 9, "zones": 3, "machine": "Standard_L8s_v3"}
    parts = bill("cassandra", workload, **cluster, traffic_prices={"zone": "0.03 / GB"}).parts
    assert parts["traffic"] == pytest.approx(1e-3 * SECONDS_PER_YEAR * (2 / 3 + 2) * 0.03)
    with pytest.raises(ValueError, match="did you mean 'zone'"):
        bill("cassandra", workload, **cluster, traffic_prices={"zones": "0.03 / GB"})


def test_msk_bills_clients_and_volumes_but_no_replication():
    workload = {"rate": 60_000, "read_fraction": 0.66, "objects": 1e9, "object_bytes": 1000}
    parts = bill("msk", workload, nodes=3, zones=3, machine="m5.large", disk="2 TB").parts
    assert parts["traffic"] == pytest.approx(0.06 * SECONDS_PER_YEAR * 2 / 3 * 0.02)
    assert parts["storage"] == pytest.approx(6000 * 0.10 * 12)


@pytest.mark.parametrize(("gigabytes", "billed_iops"), [(300, 12_000), (500, 3000)])
def test_an_rds_volume_includes_more_iops_from_400_gb(gigabytes, billed_iops):
    workload = {"rate": 100, "objects": 1e6, "object_bytes": 1000}
    parts = bill("rds", workload, nodes=2, machine="db.m6g.4xlarge", disk=gigabytes * 1e9, iops=15_000).parts
    assert parts["storage"] == pytest.approx(2 * gigabytes * 0.115 * 12)
    assert parts["io"] == pytest.approx(2 * billed_iops * 0.02 * 12)


def test_aurora_bills_io_or_the_surcharge_of_io_optimized_storage():
    cluster = {"nodes": 2, "machine": "db.r6g.4xlarge"}
    workload = {"rate": 100, "read_fraction": 0.5, "objects": 1e6, "object_bytes": 1000}
    assert bill("aurora", workload, **cluster).parts["io"] == pytest.approx(50 * SECONDS_PER_YEAR * 0.2e-6)
    busy = bill("aurora", workload | {"rate": 20_000}, **cluster).parts
    assert busy["io"] == pytest.approx(0.3 * busy["nodes"] + 1.25 * busy["storage"])
    assert "I/O" in bill("aurora", {"rate": 100, "object_bytes": 1000}, **cluster).unpriced
    assert bill("aurora", workload, **cluster, price=1000).parts == {"nodes": 2000}


def test_memorydb_bills_the_bytes_written():
    workload = {"rate": 1000, "read_fraction": 0, "objects": 1e6, "object_bytes": 1000}
    assert bill("memorydb", workload, nodes=2, machine="db.r7g.large").parts["io"] == pytest.approx(6311.52)


@pytest.mark.parametrize(
    ("keys", "crossings"),
    [
        ({"machine": "i3en.2xlarge"}, 2 / 3 + 2 + 2 / 3),
        ({"machine": "i3en.2xlarge", "groups": 3}, 2 / 3 + 2 + 2),
        ({"machine": "i3en.2xlarge", "traffic_prices": {"zone": "$0.01 per GB"}}, (2 / 3 + 2 + 2 / 3) / 2),
        ({"machine": "kafka.m5.2xlarge", "system": "msk"}, 2 / 3 + 2 / 3),
        ({"machine": "Standard_L8s_v3"}, 0),
    ],
)
def test_a_queue_in_a_system_pays_for_its_traffic(keys, crossings):
    parts = system_with_queue(message="1 kB", **keys)._decision.bill.parts
    assert parts.get("traffic", 0.0) == pytest.approx(0.03 * SECONDS_PER_YEAR * crossings * 0.02)


@pytest.mark.parametrize("disk", [{}, {"disk": "4 TB"}])
def test_a_queue_costs_what_its_cluster_costs_alone(disk):
    workload = {"rate": 60_000, "read_fraction": 0.5, "retention": "1 day", "object_bytes": 1000}
    cluster = {"nodes": 6, "zones": 3, "machine": "m5.2xlarge", **disk}
    alone = (
        Plan.of(system="kafka", workload=workload, cluster=cluster, placement={"partitions": 36})
        .evaluate()
        ._decision.bill
    )
    assert "storage" in alone.parts
    assert system_with_queue(message="1 kB", machine="m5.2xlarge", **disk)._decision.bill.parts == pytest.approx(
        alone.parts
    )


@pytest.mark.parametrize(("keys", "copies"), [({"nodes": 7}, 2), ({"nodes": 7, "zones": 1}, 0)])
def test_a_queue_in_each_region_pays_for_all_nodes(keys, copies):
    parts = system_with_queue(message="1 kB", price=1000, regions=2, **keys)._decision.bill.parts
    assert parts["nodes"] == pytest.approx(7000)
    assert parts.get("traffic", 0.0) == pytest.approx(0.03 * SECONDS_PER_YEAR * copies * 5 / 3 * 0.02)


def test_what_has_no_price_is_named_and_hides_nothing_else():
    assert "traffic of events" in system_with_queue(machine="i3en.2xlarge").to_dict()["unpriced"]
    store = {"system": "dynamodb", "objects": 2e8, "object_bytes": "2 kB"}
    app = {"nodes": 1, "capacity": 1000, "latency": "1 ms"}
    evaluation = system_with(store, 3000, 400, services={"app": app}).evaluate()
    answer = evaluation.to_dict()
    assert (answer["cost"], answer["unpriced"]) == (None, ["app"])
    assert answer["cost_by_part"]["storage"] == pytest.approx(1200)
    assert answer["cost_by_component"]["db"]["price_basis"] == ["provisioned capacity"]
    assert says(evaluation._advice_sentences, snapshot("The other parts cost {}/year"), "$7,470")
    assert "Not priced: app." in evaluation._details()


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("cluster", "basis"),
    [
        ({"capacity": 15_000}, "assumed price"),
        ({"capacity": 15_000, "price": 900}, "stated price"),
        ({"machine": "i4i.large"}, "3-year reserved"),
        ({"machine": "i4i.large", "pricing": "on-demand"}, "on demand"),
    ],
)
def test_the_price_basis_is_shown_and_an_assumed_price_is_marked(cluster, basis):
    plan = Plan.of(workload={"rate": 30_000}, cluster={"nodes": 3} | cluster, targets={"utilisation": 0.7})
    evaluation = plan.evaluate()
    assert evaluation.to_dict()["price_basis"] == [basis]
    assert f"Price basis: {basis}." in evaluation._details()
    for text in (evaluation._advice_sentences, plan.compare(nodes=[48]).title):
        assert ("assumed node price" in text) == (basis == "assumed price")


GROWING = {"rate": 20_000, "growth": "100%", "read_fraction": 0.5, "objects": 1e8, "object_bytes": 1000}


@pytest.mark.weekly
def test_a_forecast_costs_what_its_advice_on_reservations_costs():
    cluster = {"nodes": 6, "zones": 3, "machine": "i4i.2xlarge", "capacity": 13_000}
    plan = Plan.of(system="cassandra", workload=GROWING, cluster=cluster, targets={"utilisation": 0.7})
    machine = plan.design.node.machine
    forecast = plan.forecast(on_demand=machine.on_demand / machine.reserved)
    reserved = forecast._numbers["reserved_nodes"]
    on_demand = sum(max(nodes - reserved, 0) for nodes in forecast.to_frame()["nodes"]) / 12
    in_service = sum(min(nodes, reserved) for nodes in forecast.to_frame()["nodes"]) / 12
    parts = forecast.to_dict()["cost_by_part"]
    assert on_demand > 0
    assert parts["nodes"] == pytest.approx(in_service * machine.reserved + on_demand * machine.on_demand)
    assert forecast._numbers["cost"] == pytest.approx(parts["nodes"] + parts["traffic"])
    assert forecast.to_dict()["price_basis"] == ["3-year reserved", "on demand"]
    page = summary(plan.evaluate(), "")
    total = float(f"{plan.forecast().cost:.3g}")
    assert page.figures["Cost of the next 12 months"] == f"${total:,.0f}"
    assert page.costs["now"][page.costs["part"].index("traffic")].startswith("$")
    assert "3-year reserved" in page.cost_note


@pytest.mark.slow
def test_a_forecast_reserves_nothing_where_nothing_can_be_reserved():
    plan = Plan.of(system="msk", workload=GROWING, cluster={"nodes": 3, "zones": 3, "machine": "kafka.m5.2xlarge"})
    forecast = plan.forecast()
    assert forecast._numbers["reserved_nodes"] is None
    assert forecast.to_dict()["cost_by_part"]["nodes"] == pytest.approx(plan.evaluate()._decision.bill.parts["nodes"])


@pytest.mark.parametrize(
    ("regions", "nodes"), [(["us-east-1", "us-east-2", "us-west-2"], 3), (["us-east-1", "us-east-2"], 6)]
)
def test_mongodb_spreads_one_replica_set_over_its_regions(regions, nodes):
    cluster = {"nodes": nodes, "regions": regions, "machine": "m6i.2xlarge"}
    plan = Plan.of(system="mongodb", workload={"rate": 3000}, cluster=cluster, targets={"tolerate": "region"})
    assert plan.design.replicas == nodes
    assert plan.evaluate().holds == (len(regions) == 3)
