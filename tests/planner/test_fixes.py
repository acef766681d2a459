"""Plans whose fix was wrong, missing or silent about what it gives up."""

import math

import pytest
from inline_snapshot import snapshot
from verdicts import failure, overloaded
from wording import says

from scalemodel.plan import Plan, read_plan


def cluster(system, rate, read_fraction, nodes, **tables):
    return Plan.of(system=system, workload={"rate": rate, "read_fraction": read_fraction}, cluster=nodes, **tables)


def regions(sizes, capacity, *trips, **more):
    between = [{"between": [a, b], "seconds": seconds} for a, b, seconds in trips]
    return {"regions": sizes, "capacity": capacity, "round_trips": between} | more


def fix_of(plan):
    """Return the keys of the fix, after checking that the plan fails without them and holds with them."""
    answer = plan.evaluate()
    assert not answer.holds
    change = answer.to_dict()["advice"]["change"]
    assert plan.replace(**change).evaluate().holds
    return change


@pytest.mark.weekly
def test_tolerating_two_nodes_checks_two_simultaneous_failures():
    """The two may be primaries, and one of three is no majority. Five primaries with two replicas each are enough."""
    plan = cluster("redis", 20_000, 0.8, {"nodes": 6, "capacity": 70_000}, targets={"tolerate": ["node", "node"]})
    assert failure(plan.evaluate()) == ("", "without_quorum", "a node and a node lost", 1.0)
    assert plan.replace(tolerate="node").evaluate().holds
    assert fix_of(plan) == {"placement.replicas": 3, "cluster.nodes": 15}


@pytest.mark.parametrize(("replicas", "lost", "holds"), [(3, 1, True), (3, 2, False), (5, 2, True), (5, 3, False)])
def test_a_quorum_survives_the_loss_of_a_minority_of_replicas(replicas, lost, holds):
    tables = {"placement": {"replicas": replicas}, "targets": {"tolerate": ["node"] * lost}}
    assert cluster("cassandra", 100, 0.5, {"nodes": 12, "capacity": 10_000}, **tables).evaluate().holds == holds


@pytest.mark.weekly
def test_no_number_of_nodes_shortens_a_round_trip():
    """Without us-east, a majority needs both other regions, which are 135 ms apart."""
    trips = ("us-east", "us-west", 0.060), ("us-east", "eu-west", 0.075), ("us-west", "eu-west", 0.135)
    nodes = regions({"us-east": 2, "us-west": 3, "eu-west": 2}, 20_000, *trips, zones=3)
    targets = {"tolerate": "region", "write_p99": "100 ms"}
    plan = cluster("cockroachdb", 5_000, 0.8, nodes, placement={"replicas": 6}, targets=targets)
    assert failure(plan.evaluate())[1:3] == ("write_p99", "today")  # for the clients in eu-west, 75 + 60 ms away
    plan = plan.replace(**{"workload.regions": {"us-east": 1, "us-west": 0, "eu-west": 0}})
    answer = plan.evaluate()
    assert failure(answer)[1:3] == ("write_p99", "a region lost")
    assert failure(answer)[3] > 0.135
    assert answer._decision.fix is None
    assert "write p99" in answer._advice_sentences
    assert plan.explore().table.query("broken == ''").empty
    assert not plan.optimize().found


def test_a_queue_gets_nodes_and_replicas_together():
    """A majority of 2 is 2, and so is a majority of 3."""
    queue = {"system": "rabbitmq", "nodes": 2, "replicas": 2, "capacity": 10_000, "consumer": "worker"}
    plan = Plan.of(
        targets={"tolerate": "node"},
        requests={"publish": {"rate": 100, "service": "app", "calls": ["orders"]}},
        queues={"orders": queue},
        services={name: {"nodes": 3, "capacity": 200, "latency": "2 ms"} for name in ("app", "worker")},
    )
    assert failure(plan.evaluate()) == overloaded("orders", "a node lost", math.inf)
    assert "quorum" in plan.evaluate()._finding
    assert "overloaded" not in plan.evaluate()._finding
    assert fix_of(plan) == {"queues.orders.nodes": 3, "queues.orders.replicas": 3}


def test_elasticsearch_grows_by_one_node():
    plan = cluster("elasticsearch", 50, 0.8, {"nodes": 2, "capacity": 1_000}, targets={"tolerate": "node"})
    assert fix_of(plan) == {"cluster.nodes": 3}


@pytest.mark.weekly
def test_replicas_by_region_grow_in_each_region():
    """LOCAL_QUORUM of 2 is 2. QUORUM would pass as well, but would serve nothing with a region down."""
    nodes = regions({"east": 12, "west": 12}, 10_000, ("east", "west", 0.015))
    placement = {"replicas": {"east": 2, "west": 2}}
    plan = cluster("cassandra", 20_000, 0.8, nodes, placement=placement, targets={"tolerate": "node"})
    assert fix_of(plan) == {"placement.replicas": {"east": 3, "west": 3}}
    assert plan.evaluate().to_dict()["advice"]["tradeoffs"] == ["every write goes to more replicas"]


@pytest.mark.weekly
def test_a_fix_says_what_it_gives_up():
    nodes = regions({"dc1": 3, "dc2": 3}, 10_000, ("dc1", "dc2", 0.030))
    tables = {"placement": {"replicas": {"dc1": 3, "dc2": 3}}, "targets": {"tolerate": "region"}}
    plan = cluster("cassandra", 3_000, 0.8, nodes, consistency="QUORUM", **tables)
    # In one zone, a local quorum would lose its writes with that zone.
    assert fix_of(plan) == {"consistency": {"reads": "LOCAL_QUORUM", "writes": "LOCAL_QUORUM"}, "cluster.zones": 3}
    tradeoffs = plan.evaluate().to_dict()["advice"]["tradeoffs"]
    assert tradeoffs == [
        "a region failure can lose acknowledged writes",
        "requests fail with 2 nodes down",
        "reads may miss recent writes from another region",
        "nodes move to other zones, and traffic between zones can add latency and cost",
    ]
    assert all(tradeoff in plan.evaluate()._advice_sentences for tradeoff in tradeoffs)


def test_fewer_nodes_name_the_failure_that_is_no_longer_tolerated():
    """Reads of one replica: 25,000 per second fit on 3 nodes of 10,000, and not on the 2 that a failure leaves."""
    answer = cluster(
        "cassandra", 25_000, 1.0, {"nodes": 9, "zones": 3, "capacity": 10_000}, consistency="ONE"
    ).evaluate()
    assert answer._decision.fix.change == {"cluster.nodes": 3}
    assert [situation.name for situation in answer._decision.fix.no_longer_served] == ["a node lost", "a zone lost"]
    assert "one zone down" in answer._advice_sentences


@pytest.mark.weekly
def test_no_search_tries_more_replicas_than_a_region_has_nodes():
    """Of 11 replicas a region has 4. With one more lost, 6 are left."""
    trips = ("east", "west", 0.06), ("east", "europe", 0.08), ("west", "europe", 0.14)
    nodes = regions({"east": 4, "west": 3, "europe": 3}, 10_000, *trips, zones=3)
    targets = {"utilisation": "70 %", "tolerate": ["region", "node"]}
    plan = cluster("cockroachdb", 6_000, 0.2, nodes, placement={"replicas": 5}, targets=targets)
    assert fix_of(plan)["placement.replicas"] > 5
    with pytest.raises(ValueError, match=r"4 replicas in west need at least 4 nodes there \(got 3\)"):
        plan.replace(**{"placement.replicas": {"east": 3, "west": 4, "europe": 3}})


def test_one_side_of_the_consistency_keeps_its_default():
    nodes = {"nodes": 2, "capacity": 4_000}
    plan = cluster("postgresql", 500, 0.5, nodes, consistency={"writes": 2}, targets={"tolerate": "node"})
    assert fix_of(plan) == {"cluster.nodes": 3}


@pytest.mark.weekly
def test_an_imported_cluster_gets_more_nodes(tmp_path):
    """36,000 quorum reads x 2 on 6 nodes are 12,000 each, of 10,000."""
    rows = [
        f"UN  10.0.0.{number}  100 GiB  16  50.0%  00000000-0000-4000-8000-{number:012}  {rack}"
        for number, rack in enumerate("aabbcc", 1)
    ]
    head = ["Datacenter: west", "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
    (tmp_path / "status.txt").write_text("\n".join([*head, *rows]), encoding="utf-8")
    plan = cluster("cassandra", 36_000, 1.0, {"from": str(tmp_path / "status.txt"), "capacity": 10_000})
    assert failure(plan.evaluate()) == overloaded("", "today", 1.2)
    assert fix_of(plan) == {"cluster.nodes": 9}


def test_an_imported_shard_without_a_replica_gets_one(tmp_path):
    slots = {1: "0-5460", 2: "5461-10922", 3: "10923-16383"}
    lines = [f"{i:040x} 10.0.0.{i}:6379@16379 master - 0 1 {i} connected {own}" for i, own in slots.items()]
    lines += [f"{i + 3:040x} 10.0.1.{i}:6379@16379 slave {i:040x} 0 1 {i} connected" for i in (1, 2)]
    lines.append(f"{6:040x} 10.0.1.3:6379@16379 slave,fail {3:040x} 2 1 3 disconnected")
    (tmp_path / "nodes.txt").write_text("\n".join(lines), encoding="utf-8")
    nodes = {"from": str(tmp_path / "nodes.txt"), "capacity": 10_000}
    plan = cluster("redis", 15_000, 1.0, nodes, targets={"tolerate": "node"})
    assert failure(plan.evaluate())[1:3] == ("without_quorum", "a node lost")
    assert fix_of(plan) == {"cluster.nodes": 6}


def test_a_fix_comes_with_its_cost():
    plan = cluster("cassandra", 36_000, 1.0, {"nodes": 6, "zones": 3, "capacity": 10_000, "price": 1_000})
    answer = plan.evaluate().to_dict()
    assert (answer["cost"], answer["advice"]["cost"]) == (6_000, 9_000)
    assert answer["unpriced"] == ["storage", "traffic"]
    tight = plan.replace(**{"targets.cost": 8_000}).evaluate()
    assert tight._decision.fix is None
    assert tight._decision.search.over_budget.model.cost == 9_000


def test_a_store_in_its_own_file_takes_a_fix(tmp_path):
    (tmp_path / "orders.toml").write_text(
        'system = "cassandra"\nworkload = { rate = 1 }\ncluster = { nodes = 6, zones = 3, capacity = 10_000 }\n',
        encoding="utf-8",
    )
    system = 'requests = { get = { rate = 36_000, service = "orders" } }\nstores = { orders = %s }\n'
    (tmp_path / "shop.toml").write_text(system % '"orders.toml"', encoding="utf-8")
    assert fix_of(read_plan(tmp_path / "shop.toml")) == {"stores.orders.nodes": 9}
    (tmp_path / "shop.toml").write_text(system % '{ plan = "orders.toml", nodes = 9 }', encoding="utf-8")
    assert read_plan(tmp_path / "shop.toml").evaluate().holds


def test_a_region_without_replicas_can_fail():
    trips = ("east", "west", 0.02), ("east", "north", 0.07), ("west", "north", 0.02)
    nodes = regions(["east", "west", "north"], 8_000, *trips, nodes=18)
    plan = cluster("elasticsearch", 2_000, 0.9, nodes, placement={"replicas": 2}, targets={"tolerate": "region"})
    assert plan.evaluate().holds


def test_zookeeper_needs_five_zones_to_tolerate_a_zone_and_a_node():
    """Of at most seven voters in three zones, a zone and a node are four."""
    nodes = {"nodes": 5, "zones": 3, "capacity": 10_000}
    assert fix_of(cluster("zookeeper", 100, 0.9, nodes, targets={"tolerate": ["zone", "node"]})) == {"cluster.zones": 5}


def test_a_search_index_spreads_over_regions_of_different_sizes():
    trips = ("east", "west", 0.02), ("east", "north", 0.07), ("west", "north", 0.02)
    nodes = regions({"east": 2, "west": 1, "north": 1}, 8_000, *trips)
    plan = cluster("elasticsearch", 2_000, 0.8, nodes, placement={"replicas": 2})
    assert plan.design.tables.held.tolist() == pytest.approx([0.5, 0.5, 1.0, 0.0])


def test_a_provider_has_more_zones_than_the_plan_names():
    plan = cluster("spanner", 2_000, 0.8, {"zones": {"a": 2, "b": 4}, "capacity": 8_000})
    assert len(plan.design.topology) == sum(plan.design.sizes[0])
    assert len(plan.explore(progress=False).table.query("broken == ''")) > 0


def test_the_forecast_of_a_service_that_loses_its_only_node():
    plan = Plan.of(
        workload={"growth": "30 %"},
        targets={"utilisation": "60 %", "tolerate": "node"},
        requests={"get": {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 1, "capacity": 1_000, "latency": "2 ms"}},
    )
    assert says(str(plan._ask("forecast")), snapshot("web has no node left with one node down"))
