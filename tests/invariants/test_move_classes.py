"""A search over [explore] gives a change the class and the trade-off that `evaluate` gives it."""

import pytest
from inline_snapshot import snapshot
from move_classes import class_of
from wording import says

from scalemodel.plan import Plan

TARGETS = {"utilisation": "70%"}

CASSANDRA = {
    "system": "cassandra",
    "workload": {"rate": 5_000, "read_fraction": 0.8, "objects": 10**7, "object_bytes": 500, "alpha": 0.8},
    "cluster": {"nodes": 6, "zones": 2, "machine": "i4i.xlarge"},
}
INDEX = {
    "system": "elasticsearch",
    "workload": {"rate": 200, "read_fraction": 0.95, "objects": 10**7, "object_bytes": 2_000},
    "cluster": {"nodes": 6, "zones": 3, "machine": "m6g.2xlarge", "disk": "200 GB"},
    "placement": {"partitions": 3, "replicas": 3},
}
PRIMARY = {
    "system": "postgresql",
    "workload": {"rate": 500, "read_fraction": 0.8, "objects": 10**7, "object_bytes": 500},
    "cluster": {"nodes": 1, "machine": "r7i.xlarge", "disk": "200 GB"},
}
SYSTEM = {
    "requests": {"GET /": {"rate": 200, "service": "web", "calls": ["db", "index", "events"]}},
    "services": {
        "web": {"nodes": 3, "capacity": 1_000, "latency": "4 ms", "machine": "m7a.xlarge"},
        "writer": {"nodes": 3, "capacity": 1_000, "latency": "3 ms"},
    },
    "stores": {
        "db": {"system": "postgresql", "nodes": 3, "machine": "r7i.xlarge", "disk": "200 GB"},
        "index": {"system": "elasticsearch", "nodes": 6, "capacity": 2_000, "partitions": 3, "replicas": 3},
    },
    "queues": {"events": {"system": "kafka", "nodes": 3, "partitions": 12, "consumer": "writer"}},
}


def searched_option(tables, key, value):
    """Return the best design of a search space with one value, after checking the class of every option."""
    plan = Plan.of(**tables, targets=TARGETS, explore={key: [value]})
    best = plan.optimize("nodes")
    for option in best.options:
        assert option.disruption == class_of(plan, plan.replace(**option.change), option.change)
        assert option.tradeoffs or option.disruption in ("none", "resize")
    (option,) = (option for option in best.options if option.change == best.change)
    return option


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("tables", "key", "value", "disruption"),
    [
        (INDEX, "replicas", 4, "resize"),
        (INDEX, "replicas", 2, "redesign"),
        (CASSANDRA, "replicas", 5, "redesign"),
        (CASSANDRA, "zones", 3, "migrate"),
        (CASSANDRA, "consistency", "ONE", "redesign"),
        (CASSANDRA, "cache", 100_000, "redesign"),
        (CASSANDRA, "machine", "i4i.2xlarge", "migrate"),
        (PRIMARY, "machine", "r7i.2xlarge", "resize"),
        (PRIMARY, "machine", "i4i.xlarge", "redesign"),
        (PRIMARY, "zones", 2, "resize"),
    ],
)
def test_a_choice_of_a_cluster_has_its_class(tables, key, value, disruption):
    assert searched_option(tables, key, value).disruption == disruption


@pytest.mark.slow(after=1)
@pytest.mark.weekly(
    unless=[
        "queues.events.partitions-24-resize",
        "queues.events.replicas-2-redesign",
        "stores.index.partitions-6-migrate",
        "stores.db.reads_from-any-redesign",
        "stores.db.max_connections-1000-migrate",
        "services.web.threads-800-redesign",
        "services.web.zones-2-migrate",
        "services.web.regions-2-redesign",
    ]
)
@pytest.mark.parametrize(
    ("key", "value", "disruption"),
    [
        ("queues.events.partitions", 24, "resize"),
        ("queues.events.partitions", 6, "migrate"),
        ("queues.events.replicas", 2, "redesign"),
        ("stores.index.replicas", 4, "resize"),
        ("stores.index.partitions", 6, "migrate"),
        ("stores.db.disk", "400 GB", "resize"),
        ("stores.db.machine", "r7i.2xlarge", "resize"),
        ("stores.db.reads_from", "any", "redesign"),
        ("stores.db.max_connections", 1_000, "migrate"),
        ("stores.db.timeout", "1 s", "resize"),
        ("services.web.machine", "m7a.2xlarge", "resize"),
        ("services.web.machine", "m7g.xlarge", "migrate"),
        ("services.web.capacity", 2_000, "resize"),
        ("services.web.pool", 20, "resize"),
        ("services.web.threads", 800, "redesign"),
        ("services.web.zones", 2, "migrate"),
        ("services.web.regions", 2, "redesign"),
    ],
)
def test_a_key_of_a_system_has_its_class(key, value, disruption):
    assert searched_option(SYSTEM, key, value).disruption == disruption


@pytest.mark.slow
def test_more_replicas_of_an_index_are_a_resize_in_a_question():
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 100, "objects": 10**7, "object_bytes": 1_000},
        cluster={"nodes": 6, "zones": 3, "capacity": 5_000},
        placement={"replicas": 2},
    ).replace(rebalance_bandwidth="150 kB/s")  # a repair takes 6 hours
    option = plan.data_loss(mistakes=0, outages=0, restore_fails=0.9).options[0]
    assert (option.change, option.disruption, option.tradeoffs) == ({"placement.replicas": 3}, "resize", [])
    answer = plan.replicas_and_zones()
    layout = next(layout for layout in answer.layouts if (layout.replicas, layout.zones) == (3, 3))
    assert answer._analysis._suggestion(layout).move.disruption == "resize"


def test_more_partitions_of_a_log_are_not_a_repartitioning():
    option = searched_option(SYSTEM, "queues.events.partitions", 24)
    assert says(option.tradeoffs, snapshot("keys move to other partitions, which breaks their order once"))
    assert "the data must be repartitioned" not in option.tradeoffs


@pytest.mark.weekly
def test_a_search_states_the_tradeoff_that_evaluate_states():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 3_000, "read_fraction": 0.8},
        cluster={
            "regions": {"dc1": 3, "dc2": 3},
            "capacity": 10_000,
            "round_trips": [{"between": ["dc1", "dc2"], "seconds": 0.03}],
        },
        placement={"replicas": {"dc1": 3, "dc2": 3}},
        consistency="QUORUM",
        targets={"tolerate": "region"},
    )
    assert "cluster.zones" in plan.optimize("nodes", consistency=["LOCAL_QUORUM"]).change  # which keeps more writes
    best = plan.optimize("nodes", consistency=["LOCAL_QUORUM"], zones=[1])
    [in_same_zones] = (option for option in plan.evaluate().options if "cluster.zones" not in option.change)
    assert best.tradeoffs == in_same_zones.tradeoffs
    assert best.tradeoffs == [  # each region is one zone, and its quorum is 2 of 3
        "a zone or region failure can lose acknowledged writes",
        "requests fail with 2 nodes down",
        "reads may miss recent writes from another region",
    ]
