"""Each item of a cluster's cost, from the prices in docs/reference/resources.md and data/ATTRIBUTION.md."""

from dataclasses import replace

import pytest
from round_plans import CACHE, SECONDS_PER_YEAR, TWO_REGIONS, round_cluster, round_model

from scalemodel.plan.cluster_model.state.costs import currency_of
from scalemodel.plan.machines.catalogue import built_in
from scalemodel.plan.machines.price_list import machines
from scalemodel.units import GiB, MiB

VOLUMES = {"machine": "m6i.4xlarge", "memory": "50 GB"}
"""The page cache holds 25 GB of a node's 1 TB, so 97.5% of the reads go to the volume."""

SERVERLESS = dict.fromkeys(("nodes", "zones", "capacity"))


def parts(system=None, **changes):
    return round_cluster(system, **changes).bill.parts


def test_stated_volumes_are_billed_beyond_what_gp3_includes():
    cluster = round_cluster(cluster=VOLUMES | {"disk": "1.5 TB", "iops": 10_000, "disk_bandwidth": "325 MiB/s"})
    hardware = {"nodes": 6 * 2656, "storage": 6 * 1500 * 0.96, "io": 6 * (7000 * 0.06 + 200 * 0.48)}
    assert {part: cluster.bill.parts[part] for part in hardware} == pytest.approx(hardware)
    assert cluster.hardware_cost == pytest.approx(sum(hardware.values()))
    assert cluster.bill.scaled(3).total == pytest.approx(3 * cluster.cost)


def test_a_volume_that_is_slower_than_included_earns_no_refund():
    assert "io" not in parts(cluster=VOLUMES | {"iops": 2000, "disk_bandwidth": "100 MiB/s"})


@pytest.mark.parametrize("changes", [{}, {"cache": CACHE}, {"targets": {"tolerate": "zone"}}, {"events": {"Sale": 9}}])
def test_unstated_volumes_hold_the_data_and_have_only_the_included_speeds(changes):
    bill = parts(cluster=VOLUMES, **changes)
    assert bill["storage"] == pytest.approx(6000 * 0.96)
    assert "io" not in bill


@pytest.mark.parametrize(("gigabytes", "extra_iops", "extra_mib"), [(300, 12_000, 425), (500, 3000, 50)])
def test_the_data_decides_whether_an_rds_volume_is_striped(gigabytes, extra_iops, extra_mib):
    cluster = {"nodes": 3, "machine": "db.m6g.4xlarge", "iops": 15_000, "disk_bandwidth": 550 * MiB}
    bill = parts("rds", workload={"objects": None, "data": gigabytes * 1e9}, cluster=cluster)
    assert bill["storage"] == pytest.approx(3 * gigabytes * 0.115 * 12)
    assert bill["io"] == pytest.approx(3 * 12 * (extra_iops * 0.02 + extra_mib * 0.08))


def test_shared_storage_bills_the_pages_of_misses_and_the_log_of_writes():
    """An object is stored in 20 kB, which is 3 pages or 5 log writes. 75% of 80 GB cache 30% of the 200 GB."""
    bill = parts(
        "aurora",
        workload={"objects": 10**7, "object_bytes": 40_000},
        cluster={"nodes": 3, "memory": "80 GB", "compression": 2, "price": 900, "unit_prices": {"io": 1e-7}},
        placement={"io_per_read": 2},
        cache=CACHE | {"objects": 2 * 10**6},
    )
    page_reads = 0.7 * 3 * 2  # the smaller cache in front answers only what the store holds too
    assert bill["io"] == pytest.approx((7000 * page_reads + 3000 * (page_reads + 5)) * SECONDS_PER_YEAR * 1e-7)


@pytest.mark.parametrize(
    ("system", "rate", "cost"),
    [
        ("memorydb", 10_000, 0.006 * SECONDS_PER_YEAR * 0.20),
        ("memorydb valkey", 10_000, (0.006 * SECONDS_PER_YEAR - 120_000) * 0.04),
        ("memorydb valkey", 5000, 0),
    ],
)
def test_bytes_written_are_billed_at_the_mean_load(system, rate, cost):
    bill = parts(system, workload={"rate": rate}, cluster={"machine": "db.r7g.large"})
    assert bill.get("io", 0) == pytest.approx(cost)


def test_traffic_counts_hits_misses_and_each_copy_of_a_write():
    """Two thirds of the requests cross a zone. A write has two more copies in each region, and crosses over once."""
    levels = {"reads": "LOCAL_ONE", "writes": "LOCAL_QUORUM"}
    gigabytes = 2000 * SECONDS_PER_YEAR / 1e9
    bill = parts(cluster={"traffic_prices": {"zone": "0.03 / GB"}}, consistency=levels, cache=CACHE)
    assert bill["traffic"] == pytest.approx((7000 * 2 / 3 + 3000 * (2 / 3 + 2)) * gigabytes * 0.03)
    cluster = TWO_REGIONS | {"traffic_prices": {"zone": "0.03 / GB", "region": "0.05 / GB"}}
    bill = parts("cassandra", cluster=cluster, placement={"replicas": 6}, consistency=levels)
    assert bill["traffic"] == pytest.approx(((10_000 * 2 / 3 + 3000 * 4) * 0.03 + 3000 * 0.05) * gigabytes)


def test_a_primary_serves_remote_clients_and_sends_a_write_to_each_remote_replica():
    cluster = TWO_REGIONS | {"nodes": 4, "zones": 1, "traffic_prices": {"zone": 0, "region": "0.05 / GB"}}
    bill = parts("postgresql", workload={"regions": {"eu": 0.6, "us": 0.4}}, cluster=cluster)
    assert bill["traffic"] == pytest.approx((0.4 * 10_000 + 2 * 3000) * 2e-6 * SECONDS_PER_YEAR * 0.05)


@pytest.mark.parametrize(
    ("pricing", "read_price", "write_price"),
    [
        ("reserved", 3 * 8766 * 0.00013, 3 * 8766 * 0.00065),
        ("on-demand", SECONDS_PER_YEAR * 1.25e-7, SECONDS_PER_YEAR * 6.25e-7),
    ],
)
def test_a_global_table_bills_a_read_once_and_a_write_in_each_region(pricing, read_price, write_price):
    """An item of 2 kB takes half a read unit, and two write units. The prices are for one unit at the mean load."""
    cluster = SERVERLESS | TWO_REGIONS | {"pricing": pricing}
    model = round_model("dynamodb", workload={"regions": {"eu": 0.6, "us": 0.4}}, cluster=cluster)
    costs = {"read units": 3500 * read_price, "write units": 12_000 * write_price, "storage": 2 * 2000 * 0.25 * 12}
    assert model.costs == pytest.approx(costs)


@pytest.mark.parametrize(
    ("changes", "gigabytes"),
    [
        ({"cache": CACHE}, 400 * 1.16),  # a value of 2,000 B takes 2,320 B
        ({"cache": {"bytes": "30 GB"}}, 30),
        ({"cache": {"ttl": "100 s"}}, 6 * 1.16),  # what 30,000 requests/s can insert within the TTL
        ({"cache": {"ttl": "1 day"}}, 2320),  # all objects
        ({"cache": {"bytes": "30 GB"}, "cluster": TWO_REGIONS}, 60),
        ({"cache": {"ttl": "100 s"}, "cluster": TWO_REGIONS}, 7.8 * 1.16),  # 10,500 reads/s each, and all 9,000 writes
    ],
)
def test_the_cache_of_each_region_costs_the_cheapest_memory(changes, gigabytes):
    per_gb = 1e9 / max(machine.memory / machine.price for machine in machines().values())
    assert parts(**changes)["cache"] == pytest.approx(gigabytes * per_gb)


def test_a_stated_price_covers_the_caches_of_all_regions():
    assert parts(cache=CACHE | {"price": 700}, cluster=TWO_REGIONS)["cache"] == 700


def test_a_list_price_with_a_volume_is_in_dollars():
    design = round_model(cluster={"disk": "100 TB"}).design
    assert design.price - 96_000 in [pytest.approx(machine.price) for machine in machines().values()]
    assert (currency_of(design), currency_of(replace(design, price=123))) == ("USD", "")


def test_the_catalogue_is_read_in_the_units_of_its_columns():
    machine = built_in("i4i.xlarge")
    assert (machine.disk, machine.network, machine.write_bandwidth) == pytest.approx((873 * GiB, 1.875e9 / 8, 562e6))
    assert machine.memory == pytest.approx(0.954 * 32 * GiB, rel=0.001)
    assert built_in("t3.large").memory == pytest.approx(0.954 * 8 * GiB, rel=0.001)
