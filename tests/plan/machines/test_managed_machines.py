"""The machine classes of managed products, burstable machines, and which machines may be recommended."""

import csv
import json
from dataclasses import replace

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from outside_data import unpublished_file
from verdicts import note_texts
from wording import says

from scalemodel.cli import main
from scalemodel.plan import Plan
from scalemodel.plan.machines.managed_machines import offering_of, system_machine
from scalemodel.plan.search.designs.optimum import optimize_machines
from scalemodel.stores import all_stores
from scalemodel.stores.machine_classes import Family
from scalemodel.units import GiB

SYSTEM_OF_PRODUCT = {
    "rds-postgresql": "rds",
    "rds-mysql": "rds mysql",
    "elasticache-valkey": "elasticache valkey",
    "msk-express": "msk",
    "opensearch": "opensearch-service",
}


def plan(system, machine, *, nodes=2, rate=300, reads=0.8, objects=1e6, size="1 kB", alpha=0.8, peak=2, **cluster):
    workload = {"rate": rate, "peak": peak, "read_fraction": reads, "objects": objects, "object_bytes": size}
    return Plan.of(
        system=system,
        workload=workload | {"alpha": alpha},
        cluster={"nodes": nodes, "zones": min(nodes, 3), "machine": machine, **cluster},
        targets={"utilisation": 0.7},
    )


def text_of(result):
    return " ".join(str(result).split())


def listed(*arguments):
    result = CliRunner().invoke(main, ["machines", "--json", *arguments])
    return {row["name"]: row for row in json.loads(result.output)["machines"]}


def test_prices_and_memory_agree_with_the_published_classes():
    path = unpublished_file("clusters/managed_machines.csv")
    with path.open(newline="", encoding="utf-8") as lines:
        rows = list(csv.DictReader(lines))
    assert len(rows) > 700
    for row in rows:
        offering = offering_of(SYSTEM_OF_PRODUCT.get(row["product"], row["product"]))
        machine = offering.machines[row["machine"]]
        assert machine.vcpu == int(row["vcpu"]), row
        assert machine.on_demand == pytest.approx(float(row["price"]), rel=0.02), row
        assert "on-demand" not in machine.unverified
        if row["reserved_3y"]:
            assert machine.reserved == pytest.approx(float(row["reserved_3y"]), rel=0.03), row
        if offering.classes.maxmemory:
            assert machine.memory == pytest.approx(float(row["memory_gib"]) * GiB, rel=0.02), row


@pytest.mark.parametrize(
    ("system", "name", "ec2_name", "nodes", "hourly_price"),
    [
        ("rds", "db.r6g.large", "r6g.large", 2, 0.225),
        ("RDS for MySQL", "db.r6g.large", "r6g.large", 2, 0.215),
        ("aurora", " DB.R6G.large", "r6g.large", 2, 0.26),
        ("documentdb", "db.r6g.large", "r6g.large", 2, 0.2632),
        ("memorydb", "db.r6g.large", "r6g.large", 2, 0.309),
        ("elasticache", "cache.r6g.large", "r6g.large", 2, 0.206),
        ("ElastiCache for Valkey", "cache.r6g.large", "r6g.large", 2, 0.1648),
        ("ElastiCache for Memcached", "cache.r6g.large", "r6g.large", 2, 0.206),
        ("msk", "kafka.m5.large", "m5.large", 3, 0.21),
        ("opensearch-service", "r6g.large.search", "r6g.large", 3, 0.167),
        ("opensearch-service", "r6g.large.elasticsearch", "r6g.large", 3, 0.167),
    ],
)
def test_a_class_and_its_ec2_name_have_the_products_price(system, name, ec2_name, nodes, hourly_price):
    by_class = plan(system, name, nodes=nodes, pricing="on-demand")
    by_ec2_name = by_class.replace(**{"cluster.machine": ec2_name})
    assert by_class.design.price == pytest.approx(8760 * hourly_price, rel=0.01)
    assert replace(by_ec2_name.design.node.machine, name=name) == by_class.design.node.machine
    assert by_class.design.node.machine.offered


def test_elasticache_holds_only_maxmemory():
    cache = plan("elasticache", "r7g.large", nodes=6, objects=33e6)
    assert cache.design.disk == pytest.approx(14_037_181_030, rel=1e-4)
    assert cache.evaluate().model.fullest_disk == pytest.approx(11e6 * 1220 / (0.75 * 14_037_181_030), abs=0.01)
    assert not cache.evaluate().holds
    assert cache.replace(**{"system": "redis"}).evaluate().holds


def test_a_class_has_the_limits_of_its_hardware():
    assert plan("rds", "db.r6g.xlarge", peak=3, objects=20e6, disk="200 GB").evaluate().holds
    busy = plan("rds", "db.m5.4xlarge", rate=3000, peak=1, objects=1e9, alpha=0, disk="1500 GiB", iops=4500)
    assert busy.evaluate().model.under(3000).resources["disk operations"] == pytest.approx(1.48, abs=0.01)


def test_only_opensearch_keeps_data_on_the_local_disks_of_a_class():
    assert plan("rds", "db.r6gd.xlarge").design.node.on_volume
    assert not plan("opensearch-service", "r6gd.xlarge.search", nodes=3).design.node.on_volume


def test_a_class_that_is_not_offered_works_with_a_warning():
    evaluation = plan("aurora", "c6g.4xlarge").evaluate()
    assert evaluation.holds
    assert says(text_of(evaluation), snapshot("c6g.4xlarge, is not a known class of Amazon Aurora"))
    assert "unverified estimate" in " ".join(note_texts(evaluation))


def test_a_class_under_the_self_managed_store_names_the_product():
    redis = plan("redis", "cache.r7g.large", nodes=6)
    assert redis.design.price == system_machine("cache.r7g.large", "elasticache").price()
    assert 'Set system = "elasticache"' in text_of(redis.evaluate())


@pytest.mark.parametrize(
    ("system", "name", "message"),
    [
        ("rds", "db.r6g.lage", "for Amazon RDS; did you mean 'db.r6g.large'"),
        ("rds", "cache.r6g.large", 'needs system = "elasticache": change the system, or use db.r6g.large'),
        ("cassandra", "kafka.m5.large", 'needs system = "msk": change the system, or use m5.large'),
    ],
)
def test_a_wrong_class_is_refused_with_its_cause(system, name, message):
    with pytest.raises(ValueError, match=message):
        plan(system, name, nodes=3)


@pytest.mark.slow
def test_a_stated_price_or_price_list_wins(tmp_path):
    stated = plan("rds", "db.r6g.large", price=777)
    assert stated.design.price == 777
    assert "unverified" not in text_of(stated.evaluate())
    prices = tmp_path / "prices.csv"
    prices.write_text("machine,vcpu,memory,price\ndb.r6g.large,2,16,555\nr6g.xlarge,4,32,999\n", encoding="utf-8")
    for name, price in {"db.r6g.large": 555, "r6g.large": 555, "db.r6g.xlarge": 999}.items():
        own = plan("rds", name, machines=str(prices))
        assert own.design.price == price
        assert own.design.node.machine.volume_iops
        assert own.optimize().cost <= own.evaluate().cost


@pytest.mark.parametrize(("system", "name"), [("msk", "kafka.m5.large"), ("documentdb", "db.r5.large")])
def test_a_product_without_reservations_is_priced_on_demand(system, name):
    reserved = plan(system, name, nodes=3)
    assert reserved.design.price == reserved.replace(**{"cluster.pricing": "on-demand"}).design.price
    assert reserved.design.node.price_kind == "on demand"
    assert f"has no reserved nodes, so {name} is priced on demand" in " ".join(note_texts(reserved.evaluate()))


def test_a_family_is_one_row():
    msk = offering_of("msk")
    classes = replace(msk.classes, families=(*msk.classes.families, Family("m8g", ("large",), 2.0)))
    machine = replace(msk, classes=classes).find("kafka.m8g.large")
    assert (machine.offered, machine.on_demand) == (True, 2 * system_machine("m8g.large").on_demand)
    assert not msk.find("kafka.m8g.large").offered


def test_the_command_lists_what_a_store_runs_on():
    assert {name.split(".")[1][0] for name in listed("--system", "Amazon Aurora")} == {"r", "t", "x"}
    assert list(listed("--system", "rds", "r6g.x*")) == ["db.r6g.xlarge"]
    assert min(row["vcpu"] for row in listed("--system", "cockroachdb").values()) == 4
    for system in (name for name, store in all_stores().items() if store.machine_classes):
        assert max(map(len, CliRunner().invoke(main, ["machines", "--system", system]).output.splitlines())) <= 80


def test_components_of_a_system_use_their_products_classes():
    system = Plan.of(
        requests={"read": {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 3, "latency": "5 ms", "capacity": 500, "price": 1, "calls": ["sessions", "events"]}},
        caches={"sessions": {"system": "elasticache", "nodes": 3, "machine": "cache.r7g.large", "hits": 0.9}},
        queues={"events": {"system": "msk", "nodes": 3, "partitions": 6, "machine": "m5.large", "consumer": "db"}},
        stores={"db": {"system": "RDS for MySQL", "nodes": 2, "machine": "db.r6g.large", "pricing": "on-demand"}},
    )
    prices = {name: part.price for name, part in system.system.parts.items()}
    assert prices == pytest.approx({"web": 1, "sessions": 0.45 * 1918, "events": 1840, "db": 1883}, rel=0.01)
    assert says(" ".join(system.notes), snapshot("Amazon MSK has no reserved nodes"))
    assert says(
        " ".join(system.replace(**{"queues.events.machine": "i4i.large"}).notes), snapshot("is not a known class")
    )


@pytest.mark.parametrize("peak", [1, 2, 8])
def test_a_burstable_machine_is_judged_by_its_mean_load(peak):
    """The primary serves every request. 200 of 2,000 per second are 10% of the CPU, and half of a baseline of 20%."""
    database = plan("rds", "db.t4g.medium", rate=200, peak=peak, size="100 B", capacity=2000)
    evaluation = database.evaluate()
    used = evaluation.model.under(200 * peak).resources
    assert (used["CPU"], used["CPU credits"]) == pytest.approx((0.1 * peak, 0.5))
    assert evaluation._decision.planned.max_load(
        evaluation._decision.planned.target("utilisation"), evaluation._decision.planned.demand.at_peak
    ) == (pytest.approx(peak * 0.7 / max(0.5, 0.1 * peak)))
    assert not database.replace(**{"workload.rate": 300}).evaluate().holds


@pytest.mark.parametrize("rate", [250, 300])
def test_a_burstable_store_has_the_same_verdict_in_a_system(rate):
    alone = plan("rds", "db.t4g.medium", rate=rate, peak=3, reads=1.0, capacity=2000)
    system = Plan.of(
        workload={"peak": 3},
        requests={"read": {"rate": rate, "service": "web"}},
        services={"web": {"nodes": 6, "latency": "1 ms", "capacity": 5000, "calls": ["db"]}},
        stores={"db": {"system": "rds", "nodes": 2, "machine": "db.t4g.medium", "capacity": 2000}},
        targets={"utilisation": 0.7},
    )
    assert system.evaluate().holds == alone.evaluate().holds == (rate == 250)


def test_redis_may_use_the_credits_of_both_cores():
    cache = plan("elasticache", "cache.t4g.medium", rate=1000, peak=1, size="100 B")
    used = cache.evaluate().model.under(1000).resources
    assert used["CPU credits"] == pytest.approx(used["CPU"] / 0.4)


@pytest.mark.slow
def test_aurora_gets_a_larger_writer():
    aurora = plan("aurora", "db.r6g.2xlarge", rate=20_000, reads=0.4, objects=2e9, size="500 B", alpha=0.7)
    evaluation = aurora.replace(**{"targets.tolerate": "zone"}).evaluate()
    assert evaluation._decision.fix.change["cluster.machine"] == "db.r6g.4xlarge"
    assert says(text_of(evaluation), snapshot("the writer handles every write"))


@pytest.mark.slow
def test_rds_stays_on_volumes_and_names_the_link_as_the_limit():
    evaluation = plan("rds", "m6g.xlarge", rate=1500, peak=3, objects=2e8, disk="400 GB", iops=12_000).evaluate()
    assert says(text_of(evaluation), snapshot("link of {} IOPS, not the volume of {}"), "6,000", "12,000")
    node = evaluation._decision.fix.model.design.node
    assert node.on_volume
    assert node.machine.offered


def test_the_iops_of_a_striped_volume_cost_nothing_if_its_size_is_typed_in_gb():
    """RDS offers 12,000 IOPS on gp3 only from 400 GiB on, and includes them there."""

    def cost(disk):
        return plan("rds", "m6g.xlarge", rate=100, objects=2e8, disk=disk, iops=12_000).evaluate().cost

    assert cost("400 GB") == pytest.approx(cost("400 GiB"), rel=0.03)
    assert cost("400 GB") < cost("400 GiB")


@pytest.mark.parametrize(("disk", "surcharge"), [("400 GB", 0), ("399 GB", 2 * 375 * 0.08 * 12)])
def test_the_bandwidth_of_a_striped_volume_costs_nothing_if_its_size_is_typed_in_gb(disk, surcharge):
    unstated = plan("rds", "m6g.xlarge", nodes=2, rate=100, objects=2e8, disk=disk)
    faster, basic = (unstated.replace(**{"cluster.disk_bandwidth": f"{speed} MiB/s"}) for speed in (500, 125))
    assert faster.evaluate().cost - basic.evaluate().cost == pytest.approx(surcharge)


@pytest.mark.weekly
def test_msk_gets_only_its_own_brokers():
    kafka = plan("msk", "m5.large", nodes=3, rate=60_000, reads=0.66, objects=1.7e9, alpha=0, disk="2 TB")
    families = {
        kafka.replace(**option.change).design.machine.partition(".")[0] for option in optimize_machines(kafka).options
    }
    assert families
    assert families <= {"m5", "m7g"}


@pytest.mark.slow
def test_local_disks_are_not_limited_by_the_old_volume_and_state_their_tradeoff():
    database = plan(
        "postgresql", "m6i.4xlarge", rate=20_000, reads=0.3, objects=4e9, size="300 B", disk="2 TB", iops=16_000
    )
    local = database.design.on_machine("i4i.8xlarge").node
    assert local.iops_limits == (local.machine.read_iops, local.machine.write_iops)
    (option,) = (option for option in database.evaluate().options if option.disruption == "redesign")
    assert option.change["cluster.iops"] is None
    assert says(option.tradeoffs[0], snapshot("a stopped machine loses the data"))
    assert says(database.optimize(machine=["i4i.*"]).tradeoffs[0], snapshot("a stopped machine loses the data"))


@pytest.mark.slow
def test_no_search_goes_below_the_vendors_minimum():
    cassandra = plan("cassandra", "m6i.xlarge", nodes=6, rate=5000)
    designs = [cassandra.replace(**change).design for change in optimize_machines(cassandra).changes]
    assert min(design.node.usable_memory for design in designs) > 8e9
    choices = cassandra.replace(**{"explore.machine": ["c6g.large", "m6g.large"]})
    assert choices.optimize().change["cluster.machine"] == "c6g.large"
    assert says(" ".join(choices.notes), snapshot("c6g.large is below the advised minimum"))


def test_a_pattern_for_every_family_skips_burstable_machines_and_estimated_prices():
    def candidates(machine, *patterns):
        return plan("rds", machine).replace(**{"explore.machine": list(patterns)}).space.machine

    assert not {"db.t4g.large", "db.r8g.large"} & set(candidates("db.m5.large", "*"))
    assert {"db.t4g.large", "db.r8g.large"} <= set(candidates("db.m5.large", "t4g.*", "db.r8g.*"))
    assert "db.t4g.large" in candidates("db.t3.large", "db.*")


@pytest.mark.parametrize(
    ("system", "machine", "has_tiering"),
    [
        ("elasticache", "cache.r6gd.xlarge", True),
        ("memorydb", "db.r6gd.xlarge", True),
        ("elasticache", "cache.r6g.xlarge", False),
        ("redis", "r6gd.xlarge", False),
    ],
)
def test_only_a_class_with_data_tiering_holds_more_than_its_memory(system, machine, has_tiering):
    design = plan(system, machine, nodes=6, disk="99 GiB").design
    assert design.disk == (99 * 2**30 if has_tiering else design.node.usable_memory)
