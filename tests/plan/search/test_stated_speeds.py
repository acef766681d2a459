"""A stated capacity belongs to its machine: it follows the usable vCPUs wherever the machine is changed."""

from pathlib import Path

import pytest
from inline_snapshot import snapshot
from repositories import change, check, commit, review, start_repository
from verdicts import note_texts
from wording import says

from scalemodel import compare
from scalemodel.plan import Plan, read_plan

WALLET = """\
system = "cassandra"
workload = { rate = 25_000, peak = 2, read_fraction = 0.6, objects = 1e8, object_bytes = 100, alpha = 0 }
targets = { utilisation = "70%", tolerate = "zone" }

[cluster]
nodes = 12
zones = 3
machine = "i4i.2xlarge"
capacity = 22_000
"""

TICKETS = """\
workload = { peak = 3 }
targets = { utilisation = "70%", tolerate = "zone" }
requests."GET /seats" = { rate = 3400, service = "api" }
services.api = { nodes = 12, capacity = 2000, latency = "4 ms", machine = "c7g.xlarge" }
"""


def plan_of(tmp_path, text, name="plan.toml"):
    (tmp_path / name).write_text(text, encoding="utf-8")
    return read_plan(tmp_path / name)


def cluster(system="cassandra", **keys):
    return Plan.of(system=system, workload={"rate": 1000}, cluster={"nodes": 6, "zones": 3} | keys)


def system_with(**components):
    web = {"nodes": 3, "capacity": 1000, "latency": "2 ms", "calls": ["part"]}
    services = {"web": web} | components.pop("services", {})
    return Plan.of(requests={"GET /": {"rate": 100, "service": "web"}}, services=services, **components)


def test_a_quarter_of_the_vcpus_has_a_quarter_of_the_capacity(tmp_path):
    comparison = plan_of(tmp_path, WALLET).compare(machine=["i4i.large", "i4i.2xlarge"])
    small, large = comparison.options
    assert small.changes == {"cluster.machine": "i4i.large", "cluster.capacity": 5500}
    assert (small.holds, large.holds, comparison.best) == (False, True, "machine i4i.2xlarge")
    assert 1 + small.headroom == pytest.approx((1 + large.headroom) / 4, rel=0.01)
    assert says(
        comparison.notes[0],
        snapshot("scaled to {}, for {} usable vCPUs on i4i.large instead of {} on i4i.2xlarge"),
        "5,500",
        2,
        8,
    )


@pytest.mark.parametrize("system", ["cassandra", "postgresql", "redis", "memcached", "etcd"])
@pytest.mark.parametrize("keys", [{}, {"vcpu": 4}])
@pytest.mark.parametrize("machine", ["r6i.large", "r7g.8xlarge"])
def test_replace_scales_as_the_machine_search_does(system, keys, machine):
    plan = cluster(system, machine="r6i.2xlarge", capacity="24k", **keys)
    assert plan.replace(machine=machine).design.capacity == plan.design.on_machine(machine).capacity


def test_redis_uses_one_core_of_any_machine():
    plan = cluster("redis", machine="r6i.2xlarge", capacity=80_000)
    assert plan.replace(machine="r6i.large").design.capacity == 80_000


def test_the_capacity_stays_if_the_change_sets_it_or_the_plan_named_no_machine():
    plan = cluster(machine="i4i.2xlarge", capacity=22_000)
    table = {"nodes": 6, "machine": "i4i.large", "capacity": 22_000}
    assert plan.replace(machine="i4i.large", capacity=22_000).design.capacity == 22_000
    assert plan.replace(cluster=table).design.capacity == 22_000
    assert cluster(capacity=22_000).replace(machine="i4i.large").design.capacity == 22_000


def test_changing_the_machine_back_restores_the_capacity():
    smaller = cluster(machine="i4i.2xlarge", capacity=22_000).replace(instance_type="i4i.large")
    assert smaller.replace(nodes=9).design.capacity == 5500
    assert smaller.replace(machine="i4i.2xlarge").design.capacity == 22_000


def test_an_uncertain_capacity_scales_as_a_whole():
    plan = cluster(machine="i4i.2xlarge", capacity={"p5": 10_000, "p50": 20_000, "p95": 30_000})
    quantiles = plan.replace(machine="i4i.xlarge").uncertain["cluster.capacity"]
    assert (quantiles.p5, quantiles.p50, quantiles.p95) == (5000, 10_000, 15_000)


def test_an_alternative_scales_a_service(tmp_path):
    plan = plan_of(tmp_path, TICKETS + 'alternatives.Small.services.api.machine = "c7g.large"')
    current, small = plan.compare().options
    assert (current.holds, small.holds, small.changes["services.api.capacity"]) == (True, False, 1000)


NODES = {"nodes": 3, "machine": "r6i.xlarge", "capacity": 8000}
WORKER = {"worker": {"nodes": 3, "capacity": 1000, "latency": "2 ms"}}


@pytest.mark.parametrize(
    ("kind", "keys", "capacity"),
    [
        ("stores", {"system": "postgresql"}, 16_000),
        ("stores", {"latency": "1 ms"}, 16_000),
        ("caches", {"system": "memcached", "hits": 0.9}, 16_000),
        ("caches", {"system": "Redis", "hits": 0.9}, 8000),
        ("queues", {"system": "kafka", "partitions": 6, "consumer": "worker"}, 16_000),
        ("queues", {"system": "rabbitmq", "consumer": "worker"}, 8000),
    ],
)
def test_each_kind_of_component_counts_the_cores_that_it_uses(kind, keys, capacity):
    plan = system_with(services=WORKER if kind == "queues" else {}, **{kind: {"part": NODES | keys}})
    assert plan.replace(**{"part.machine": "r6i.2xlarge"}).value(f"{kind}.part.capacity") == capacity


def test_a_store_in_its_own_file_is_scaled(tmp_path):
    (tmp_path / "wallet.toml").write_text(WALLET, encoding="utf-8")
    plan = system_with(stores={"part": str(tmp_path / "wallet.toml")})
    assert plan.replace(**{"part.machine": "i4i.large"}).system.parts["part"].capacity == 5500


def test_a_search_of_a_system_returns_the_capacity_with_the_machine(tmp_path):
    plan = plan_of(tmp_path, TICKETS)
    change = plan.optimize(**{"api.machine": ["c7g.large"]}).change
    assert change["services.api.capacity"] == 1000
    assert change["services.api.nodes"] > 20  # 10,200 requests/s on two zones at 70% of 1,000


def test_workers_are_a_setting_and_the_comparison_says_so():
    plan = system_with(services={"part": {"nodes": 3, "workers": 4, "latency": "2 ms", "machine": "c7g.xlarge"}})
    comparison = plan.compare(**{"part.machine": ["c7g.large"]})
    assert comparison.options[0].plan.system.parts["part"].workers == 4
    assert says(comparison.notes[0], snapshot("its speed is not scaled"))


def test_a_machine_with_its_own_name_and_price_has_no_known_cores():
    part = {"nodes": 3, "capacity": 500, "latency": "2 ms", "machine": "rack 7", "price": 900}
    plan = system_with(services={"part": part})
    assert plan.replace(**{"part.machine": "c7g.large"}).system.parts["part"].capacity == 500


def test_files_are_compared_as_written_with_a_note(tmp_path):
    small = plan_of(tmp_path, WALLET.replace("2xlarge", "large"), "small.toml")
    comparison = compare([plan_of(tmp_path, WALLET), small])
    assert comparison.options[1].plan.design.capacity == 22_000
    assert any("it would be 5,500" in note for note in comparison.notes)


def test_a_capacity_that_overrides_the_cpu_times_is_reported():
    keys = {"machine": "i4i.2xlarge", "cpu": {"read": "80 us"}}
    note = "cluster.cpu is not used, because cluster.capacity overrides it. Remove one of them."
    assert note in note_texts(cluster(**keys, capacity=22_000).evaluate())
    assert note not in cluster(**keys).notes
    store = {"system": "cassandra", "nodes": 3, "capacity": 22_000} | keys
    assert note.replace("cluster.", "stores.part.") in system_with(stores={"part": store}).notes


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "machines", "table", "capacity"),
    [(WALLET, ("2xlarge", "large"), "cluster", 5500), (TICKETS, ("xlarge", "large"), "services.api", 1000)],
)
def test_check_fails_a_smaller_machine_with_the_old_capacity(tmp_path, monkeypatch, text, machines, table, capacity):
    start_repository(tmp_path, monkeypatch, text)
    change(machines, text=text)
    assert check().exit_code == 0  # as written
    result = review()
    assert (result["passed"], result["holds"]) == (False, False)
    assert result["headroom"] < 0 < result["base"]["headroom"]
    assert result["base"]["inputs"][-1]["new"] == f"{capacity:,} (scaled)"
    assert f"Write `capacity = {capacity}` in [{table}]" in " ".join(check("--base", "main").stdout.split())


@pytest.mark.slow
def test_check_accepts_a_smaller_machine_only_if_the_scaled_capacity_is_enough(tmp_path, monkeypatch):
    start_repository(tmp_path, monkeypatch, WALLET)
    change(("2xlarge", "large"), ("22_000", "21_000"), text=WALLET)
    result = review()
    assert [problem.partition(". ")[0] for problem in result["problems"]] == [
        "This change passes only with its new cluster.capacity"
    ]
    change(("2xlarge", "xlarge"), ("nodes = 12", "nodes = 24"), text=WALLET)
    assert "misleads the next change" in review()["problems"][0]
    assert "`capacity = 11000`" in review()["notes"][0]
    problems = review("--min-headroom", "60%")["problems"]  # as written, the headroom is over 100%
    assert any("--min-headroom" in problem for problem in problems)
    change(("2xlarge", "xlarge"), ("nodes = 12", "nodes = 24"), ("22_000", "11_000"), text=WALLET)
    assert review()["passed"]
    assert not review("--min-headroom", "60%")["passed"]


def test_check_fails_a_plan_that_passes_only_with_a_scaled_capacity(tmp_path, monkeypatch):
    start_repository(tmp_path, monkeypatch, WALLET)
    change(("2xlarge", "4xlarge"), ("nodes = 12", "nodes = 6"), text=WALLET)
    result = review()
    assert not result["passed"]
    assert "`capacity = 44000`" in result["notes"][0]


@pytest.mark.slow
def test_check_names_the_file_of_a_store(tmp_path, monkeypatch):
    text = TICKETS.replace('service = "api"', 'service = "api", calls = [{ to = "db", times = 4 }]')
    start_repository(tmp_path, monkeypatch, text + 'stores.db = "wallet.toml"')
    commit({"plans/wallet.toml": WALLET})
    Path("plans/wallet.toml").write_text(WALLET.replace("2xlarge", "large"), encoding="utf-8")
    assert not review()["passed"]
    assert "in [cluster] of wallet.toml" in " ".join(check("--base", "main").stdout.split())
