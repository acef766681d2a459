"""What an operator is told beside the recommended option."""

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan

TARGETS = {"utilisation": "70%", "tolerate": "node"}


def notes_of(plan):
    return " ".join(plan.evaluate().options.notes)


@pytest.mark.weekly
def test_a_migration_is_named_only_if_it_costs_under_half():
    plan = Plan.of(
        system="kafka",
        workload={"ingest": "77 MB/s", "object_bytes": "1 kB", "peak": 1.8, "groups": 4, "retention": "3 days"},
        cluster={"nodes": 9, "zones": 3, "machine": "m6i.2xlarge", "disk": "7 TB", "disk_bandwidth": "250 MB/s"},
        targets=TARGETS,
    )
    for changed_plan, is_named in ((plan, False), (plan.replace(**{"cluster.traffic_prices.zone": 0}), True)):
        resize, *others = changed_plan.evaluate().options
        migration = next(option for option in others if option.disruption == "migrate")
        assert resize.disruption == "resize"
        assert (migration.cost < resize.cost / 2) == is_named
        assert (f"A migration costs under half as much: {migration.label}." in notes_of(changed_plan)) == is_named


def test_a_change_for_an_event_can_be_undone_unless_the_peak_needs_it_too():
    plan = Plan.of(
        workload={"rate": 10_000},
        cluster={"nodes": 6, "capacity": 10_000},
        targets=TARGETS,
        events={"Black Friday": 4},
    )
    assert says(notes_of(plan), snapshot("needed only for Black Friday, and can be undone"))
    assert "undone" not in notes_of(plan.replace(rate=30_000))


def test_new_memcached_servers_start_empty():
    """Consistent hashing gives the new servers their share of the keys."""
    plan = Plan.of(
        system="memcached", workload={"rate": 400_000}, cluster={"nodes": 4, "capacity": 100_000}, targets=TARGETS
    )
    nodes = plan.evaluate().recommended.nodes
    assert f"start empty and take {1 - 4 / nodes:.0%} of the keys" in notes_of(plan)
    assert "empty" not in notes_of(plan.replace(system="cassandra"))


def test_nodes_for_a_hot_key_say_that_further_nodes_help_little():
    workload = {"rate": 100_000, "objects": 10**7, "alpha": 0, "hot_keys": {"flags": "50%"}}
    plan = Plan.of(system="redis", workload=workload, cluster={"nodes": 6, "capacity": 80_000}, targets=TARGETS)
    assert says(notes_of(plan), snapshot("even more nodes would help little"))


def test_a_primary_without_cpu_credits_leaves_the_burstable_classes():
    plan = Plan.of(
        system="rds mysql",
        workload={"rate": 650, "peak": 2, "read_fraction": 0.9},
        cluster={"nodes": 2, "zones": 2, "machine": "db.t3.large", "disk": "200 GB"},
        observed={"rate": 1_300, "nodes": 2, "machine": "db.t3.large", "cpu": "56%"},
        targets=TARGETS,
    )
    machines = [option.change["cluster.machine"] for option in plan.evaluate().options]
    assert machines
    assert not any(machine.startswith("db.t") for machine in machines)


@pytest.mark.slow
def test_a_cache_that_saves_nothing_against_nodes_alone_is_not_listed():
    data = {"objects": 17_000_000, "object_bytes": 4_000, "alpha": 0.5}
    plan = Plan.of(
        system="memorydb",
        workload={"rate": 70_000, "peak": 2.5, "read_fraction": 0.95, **data},
        cluster={"nodes": 4, "zones": 3, "machine": "db.r7g.xlarge"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    assert [option.label for option in plan.evaluate().options] == ["12 nodes", "db.r7g.4xlarge"]


@pytest.mark.weekly
def test_a_cost_that_is_mostly_traffic_says_so():
    plan = Plan.of(
        system="memcached",
        workload={"rate": 30_000, "read_fraction": 0.95, "objects": 10**6, "object_bytes": "14 kB"},
        cluster={"nodes": 3, "zones": 3, "machine": "r5.large"},
        targets=TARGETS,
    )
    traffic_cost = round(plan.evaluate()._decision.bill.parts["traffic"], -3)
    assert f"(3-year reserved; ${traffic_cost:,.0f} for network traffic)" in notes_of(plan)


@pytest.mark.slow
def test_more_replicas_of_an_index_name_its_own_setting():
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 1_000, "read_fraction": 1},
        cluster={"nodes": 6, "zones": 3, "capacity": 500},
        placement={"partitions": 3},
        targets=TARGETS,
    )
    option = plan.evaluate().recommended
    assert f"number_of_replicas: {option.change['placement.replicas'] - 1})" in option.label
