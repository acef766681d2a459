"""Plans whose answer follows from the network, the disks or the memory of their machine."""

import json

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from verdicts import advised_change, missed_targets, note_texts
from wording import says

from scalemodel.cli import main
from scalemodel.plan import Plan, explore, optimize
from scalemodel.plan.machines.catalogue import machine_types
from scalemodel.plan.search.designs.optimum import optimize_machines
from scalemodel.units import GiB


def plan(system, rate, reads, objects, size, nodes, machine=None, tables=None, **cluster):
    workload = {"rate": rate, "read_fraction": reads, "object_bytes": size}
    if objects:
        workload |= {"objects": objects, "alpha": 0}
    cluster = {"nodes": nodes, "zones": 3, **({"machine": machine} if machine else {}), **cluster}
    return Plan.of(
        system=system, workload=workload, cluster=cluster, **{"targets": {"utilisation": 0.7}} | (tables or {})
    )


def used(answer, component="cluster"):
    rows = answer.to_dict()["resources"]
    first = [row for row in rows if row["situation"] == rows[0]["situation"] and row["component"] == component]
    return {row["resource"]: row["utilisation"] for row in first}


def fixed_nodes(answer):
    assert not answer.holds
    return answer._decision.advised_design.nodes


@pytest.mark.weekly
def test_large_values_fill_the_network_of_redis():
    """1,200 MB/s from 3 primaries are 410% of the baseline, of which 80% can be used. 13 primaries are the least."""
    answer = plan("redis", 12_000, 1, 50_000, "100 kB", 6, "r7a.large").evaluate()
    assert used(answer)["network out"] == pytest.approx(4.10 / 0.8, rel=0.01)
    assert "network out (515" in answer._finding
    assert fixed_nodes(answer) >= 26
    (other,) = (fix for fix in answer._decision.search.alternatives if fix.disruption == "migrate")
    assert other.model.design.node.network_limit > 3 * answer.model.design.node.network_limit
    assert other.model.cost < answer._decision.fix.model.cost


def test_three_consumer_groups_fill_the_network_and_the_disks_of_kafka():
    answer = plan("kafka", 240_000, 0.75, None, "10 kB", 3, "i3en.xlarge").replace(retention="5 min").evaluate()
    assert used(answer)["network out"] == pytest.approx(1000 / 525 / 0.8, rel=0.01)
    assert used(answer)["disk bandwidth"] == pytest.approx(1.8, rel=0.01)
    assert "network out" in answer._finding
    assert fixed_nodes(answer) >= 6


@pytest.mark.weekly
def test_cold_reads_exceed_the_link_to_the_volumes():
    """The volume has twice the 20,000 IOPS of the link."""
    answer = plan("scylladb", 90_000, 1, 2 * 10**9, "1 kB", 3, "r7a.4xlarge", iops=40_000).evaluate()
    assert used(answer)["disk operations"] == pytest.approx(2 * 60_000 * (1 - 65.5 / 2000) / 20_000, rel=0.01)
    assert "disk operations" in answer._finding
    assert fixed_nodes(answer) >= 8


@pytest.mark.slow
def test_cassandra_needs_room_for_compaction():
    answer = plan("cassandra", 5000, 0.5, 3_450_000_000, "1 kB", 6, "i4i.2xlarge").evaluate()
    assert used(answer)["disk space"] == pytest.approx(0.92, rel=0.01)
    assert 9 <= fixed_nodes(answer) <= 12


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("system", "nodes"), [("redis", 30), ("elasticache", 42)])
def test_small_keys_take_more_memory_than_their_values(system, nodes):
    """1.5 billion keys of 142 B are 213 GB. A shard holds 90% of 16.4 GB, or 75% of 14 GB in ElastiCache."""
    answer = plan(system, 30_000, 0.9, 1_500_000_000, "20 B", 6, "r7a.large").evaluate()
    assert "memory" in answer._finding
    assert fixed_nodes(answer) == nodes


@pytest.mark.slow
def test_no_number_of_members_helps_etcd_with_twenty_gigabytes():
    answer = plan("etcd", 500, 0.9, 2_000_000, "10 kB", 3, "i4i.xlarge").evaluate()
    assert (answer.holds, answer._decision.fix) == (False, None)
    assert used(answer)["database size"] == pytest.approx(20e9 / (2 * GiB))
    assert "split the data" in answer.verdict.lower()
    large = plan("etcd", 500, 0.9, 300_000, "10 kB", 3, "i4i.xlarge").evaluate()
    assert (large.holds, list(large._decision.fix.change)) == (False, ["placement.advised_data"])
    assert "2 GiB" in large.verdict


def test_documents_in_bulk_are_no_searches():
    answer = plan("elasticsearch", 10_000, 0, 10**8, "500 B", 3, "r6id.xlarge").evaluate()
    assert answer.holds
    assert 0.15 <= used(answer)["CPU"] <= 0.5


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["redis-50000-100000000-cost-patterns0", "redis-2000000-1000000-nodes-patterns2"])
@pytest.mark.parametrize(
    ("system", "rate", "objects", "objective", "patterns"),
    [
        ("redis", 50_000, 10**8, "cost", ["*"]),
        ("memcached", 50_000, 4 * 10**8, "cost", ["*"]),
        ("redis", 2_000_000, 10**6, "nodes", ["r7a.*"]),
    ],
)
def test_on_other_machines_data_stay_in_memory_and_redis_on_one_core(system, rate, objects, objective, patterns):
    given = plan(system, rate, 0.9, objects, "1 kB", 12, "r6id.2xlarge", {"explore": {"machine": patterns}})
    best = optimize(given, objective=objective).design
    assert best.nodes * machine_types()[best.machine].memory >= objects * 1000 * best.replicas
    assert given.replace(**{"cluster.machine": best.machine, "cluster.nodes": best.nodes}).evaluate().holds


@pytest.mark.slow
def test_disks_of_a_given_size_are_not_filled_to_the_last_byte():
    """36 TB on 2 TB at 80% take 22.5 nodes; five nodes at 99% become six at 82.5%, which is within 85%."""
    cassandra = plan("cassandra", 5000, 0.5, 12 * 10**9, "1 kB", 21, capacity=10_000, disk="2 TB")
    assert fixed_nodes(cassandra.evaluate()) == optimize(cassandra).design.nodes == 24
    search = plan("elasticsearch", 1200, 0.01, 9 * 10**9, "1 kB", 5, capacity=5000, disk="4 TB", zones=1)
    assert search.evaluate().recommended.change == {"cluster.nodes": 6}


@pytest.mark.parametrize(("nodes", "warns", "enough"), [(27, True, 27), (48, False, 33)])
def test_above_the_advised_disk_usage_the_verdict_warns_and_never_shrinks_the_cluster(nodes, warns, enough):
    """36 TB on 2 TB at 55% take 32.7 nodes."""
    given = plan("cassandra", 5000, 0.5, 12 * 10**9, "1 kB", nodes, capacity=10_000, disk="2 TB")
    answer = given.evaluate()
    assert (answer.holds, "advises" in answer.verdict) == (True, warns)
    assert (
        answer._decision.advised_design.nodes
        == optimize(given).design.nodes
        == explore(given, cache=[0]).table.query("broken == ''")["nodes"].min()
        == enough
    )
    stated = given.replace(**{"targets.disk": 0.8}).evaluate()
    assert (stated._decision.advised_design.nodes, "advised" in stated.verdict) == (24, False)


def test_a_faster_volume_is_advised_where_it_costs_less_than_nodes():
    answer = plan("scylladb", 6000, 1, 2 * 10**9, "1 kB", 3, "r7a.4xlarge", iops=3000).evaluate()
    volume = next(other for other in answer._decision.search.alternatives if "cluster.iops" in other.change)
    assert volume.change == {"cluster.iops": 13_000}  # 4,000 reads x 97% x 2 / 70%, and a tenth more
    assert volume.model.cost < answer._decision.fix.model.cost


@pytest.mark.slow
def test_a_primary_that_more_nodes_do_not_help_gets_a_larger_machine():
    given = plan("postgresql", 40_000, 0.2, 10**6, "200 B", 3, "m6i.large")
    change = advised_change(given.evaluate())
    assert set(change) == {"cluster.machine"}
    assert given.replace(**change).evaluate().holds


@pytest.mark.weekly
def test_no_machine_of_an_exhaustive_search_beats_the_best():
    given = plan("cassandra", 15_000, 0.5, 5 * 10**8, "2 kB", 6, "Standard_L8s_v3", iops=3000, disk_bandwidth=125e6)
    every = explore(given, machine=["*"]).table.query("broken == ''").sort_values("cost")
    assert optimize_machines(given).cost <= every["cost"].iloc[0] * (1 + 1e-9)


@pytest.mark.slow
def test_a_machine_whose_binding_limit_is_unknown_is_not_recommended():
    """Nobody has published how fast the disks of m8gd are."""
    given = plan("scylladb", 90_000, 1, 10**9, "1 kB", 3, "i4i.4xlarge")
    assert optimize(given, machine=["m8gd.*", "i4i.4xlarge"]).design.machine == "i4i.4xlarge"
    machines = [given.replace(**option.change).design.machine for option in optimize_machines(given).options]
    assert all(machine_types()[name].read_iops for name in machines)


@pytest.mark.weekly
def test_the_command_prints_the_best_machines_and_all_resources(tmp_path):
    path = tmp_path / "plan.toml"
    workload = 'workload = { rate = 12_000, objects = 50_000, object_bytes = "100 kB" }'
    path.write_text(
        f'system = "redis"\n{workload}\ncluster = {{ nodes = 6, zones = 3, machine = "r7a.large" }}\n', encoding="utf-8"
    )
    designs = json.loads(CliRunner().invoke(main, ["optimize", "--machines", "--json", str(path)]).output)["designs"]
    text = CliRunner().invoke(main, ["optimize", "--machines", str(path)]).output
    assert designs[0]["disruption"] == "migrate"
    assert all(design["machine"] in text for design in designs)
    assert max(map(len, text.splitlines())) <= 80
    bars = [
        line for line in CliRunner().invoke(main, ["evaluate", "--all", str(path)]).output.splitlines() if "█" in line
    ]
    assert [line.count("█") for line in bars if line.strip().startswith(("CPU", "network out", "memory"))] == [3, 20, 2]
    path.write_text(f'system = "redis"\n{workload}\ncluster = {{ nodes = 6 }}\n', encoding="utf-8")
    assert "cluster.machine" in CliRunner().invoke(main, ["optimize", "--machines", str(path)]).output


def test_unchecked_resources_and_on_demand_prices_are_reported():
    notes = note_texts(plan("cassandra", 100, 0.5, 10**6, "1 kB", 3, capacity=1000).evaluate())
    assert says(notes, snapshot("Not checked: network, disk I/O and disk space. Set cluster.machine."))
    assert any("on-demand" in note for note in note_texts(plan("redis", 1, 1, 9, 9, 6, "Standard_E8ds_v5").evaluate()))


def system(rate, calls, targets=None, **components):
    services = {"web": {"nodes": 30, "workers": 200, "latency": "1 ms", "calls": calls}}
    if "queues" in components:
        services["reader"] = {"nodes": 30, "workers": 200, "latency": "1 ms"}
    requests = {"GET /": {"service": "web", "rate": rate}}
    return Plan.of(requests=requests, services=services, targets=targets or {}, **components).evaluate()


@pytest.mark.weekly
def test_a_store_within_a_system_has_the_resources_that_it_has_alone():
    keys = {"system": "redis", "nodes": 6, "machine": "r7a.large", "objects": 50_000, "object_bytes": "100 kB"}
    answer = system(12_000, ["pages"], stores={"pages": keys})
    alone = plan("redis", 12_000, 1, 50_000, "100 kB", 6, "r7a.large").evaluate()
    assert used(answer, "pages") == pytest.approx(used(alone))
    assert "network out" in answer._finding
    assert advised_change(answer)["stores.pages.nodes"] >= 26


@pytest.mark.slow
def test_a_store_within_a_system_keeps_its_fill_level():
    keys = {"system": "cassandra", "nodes": 6, "machine": "i4i.2xlarge", "objects": 3.2e9, "object_bytes": "1 kB"}
    assert advised_change(system(100, ["orders"], stores={"orders": keys})) == {"stores.orders.nodes": 9}
    assert system(100, ["orders"], {"disk": 0.9}, stores={"orders": keys}).holds


@pytest.mark.weekly
def test_kafka_as_a_queue_has_the_resources_that_it_has_as_a_cluster():
    keys = {"system": "kafka", "nodes": 3, "partitions": 96, "groups": 3, "message": "10 kB", "machine": "i3en.xlarge"}
    answer = system(60_000, ["events"], queues={"events": keys | {"retention": "1 h", "consumer": "reader"}})
    cluster = plan("kafka", 240_000, 0.75, None, "10 kB", 3, "i3en.xlarge").replace(retention="1 h", partitions=96)
    as_queue, alone = used(answer, "events"), used(cluster.evaluate())
    assert {name: as_queue[name] for name in alone} == pytest.approx(alone, rel=0.01)
    assert as_queue["disk space"] == pytest.approx((600e6 * 3600 + 96 * 2**30) / 2.5e12, rel=0.01)
    assert "events disk" in missed_targets(answer)


@pytest.mark.slow
def test_a_default_cpu_cost_that_decides_is_named_once():
    """60,000 requests/s take 31.8 vCPU by default. Three times that needs 17 nodes of 8 at 70%."""

    def answer(rate, **cluster):
        return plan("cassandra", rate, 0.5, 10**6, "1 kB", 9, "i4i.2xlarge", **cluster).evaluate()

    assert "observed.cpu" in answer(60_000).verdict
    assert str(answer(60_000)).count("observed.cpu") == 1
    assert "observed.cpu" not in answer(1000).verdict
    assert "observed.cpu" not in str(answer(60_000, capacity=40_000)) + str(answer(60_000, cpu={"read": "200 us"}))
