"""A plan shows its measurements under the measured conditions, and a guess does not explain them away."""

import itertools

import numpy as np
import pandas as pd
import pytest
from step_tests import saved, step_test

from scalemodel import Plan
from scalemodel.measured import read
from scalemodel.plan import fit_plan

RATE = 24_000
DAYS = pd.date_range("2026-06-01", "2026-12-27", freq="D")
GROWTH = 1 + np.arange(-len(DAYS) + 1, 1) / 1200
LOAD = pd.Series(RATE / 2 * GROWTH * np.where(DAYS.day_of_week < 5, 1, 0.9), DAYS, name="rps")

SHARDED_STORES = (
    *("cassandra", "scylladb", "redis", "memcached", "cockroachdb", "sharded-sql", "mongodb", "elasticsearch"),
    *("kafka", "msk", "redpanda", "spanner", "custom"),
)
PARTITIONED_STORES = ("cockroachdb", "sharded-sql", "mongodb", "elasticsearch", "kafka", "msk", "redpanda", "custom")
LOGS = ("kafka", "msk", "redpanda")


def data_history(total_bytes):
    return {"file": pd.Series(total_bytes * GROWTH, DAYS, name="bytes")}


def ring_listing(nodes, random, folder):
    shares = random.uniform(0.8, 1.25, (nodes // 3, 3))
    rows = [
        f"UN  10.0.0.{node}  100 GiB  16  {share:.1%}  {node:08}-0000-0000-0000-000000000000  rack{node % 3}"
        for node, share in enumerate((shares / shares.sum(axis=0)).ravel())
    ]
    header = "Datacenter: dc1\n--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"
    (folder / "status.txt").write_text("\n".join([header, *rows]), encoding="utf-8")
    return str(folder / "status.txt")


def further_keys(system, nodes, random, folder):
    """Return inputs that describe the same cluster, any of which could displace a measurement."""
    keys = {
        "history": {"workload.history": LOAD, "workload.rate": None, "workload.peak": None},
        "data history": {"workload.data_history": data_history(random.uniform(2e10, 2e11) * nodes)},
        "objects": {"workload.objects": 10**7, "workload.alpha": 0.6},
        "object size": {"workload.object_bytes": 700, "workload.objects": None},
        "compression": {"cluster.compression": 2},
        "growth": {"events.Sale": 1.2},
        "table": {"tables.audit": {"share": 0.2, "replicas": 2, "data": 0.4}},
        "listing": {"cluster.from": ring_listing(nodes, random, folder), "cluster.zones": None},
        "partitions": {"placement.partitions": int(random.choice([24, 36, 50]))},
        "hedge": {"clients.hedge": "5 ms"},
        "hot key": {"workload.hot_keys": {"home": 0.02}},
    }
    if system not in PARTITIONED_STORES:
        del keys["partitions"]
    if system not in ("cassandra", "scylladb"):
        del keys["listing"], keys["table"]
    if system in ("redis", "memcached"):
        del keys["compression"]
    if system in LOGS:
        del keys["hedge"]
    return keys


def tables_of(keys):
    tables = {}
    for key, value in keys.items():
        table, _, name = key.partition(".")
        if value is not None:
            tables[table] = tables.get(table, {}) | {name: value} if name else value
    return tables


@pytest.mark.slow(after=4)
@pytest.mark.weekly(unless=["0", "1", "2", "3", "12"])
@pytest.mark.parametrize("seed", [*range(42), *(pytest.param(n, marks=pytest.mark.weekly) for n in range(42, 280))])
def test_the_observed_design_has_the_observed_cpu_disk_and_p99(seed, tmp_path):
    random = np.random.default_rng(seed)
    stores = [store for store in (*SHARDED_STORES, "postgresql", "mysql") if store != "spanner"]
    system = stores[seed % len(stores)]
    nodes = 3 if system in ("postgresql", "mysql") else int(random.choice([6, 12, 18]))
    cpu = random.uniform(0.2, 0.7)
    disk_share = random.uniform(0.2, 0.9)
    p99 = random.uniform(0.005, 0.06)
    space_key = "cluster.memory" if system in ("redis", "memcached") else "cluster.disk"
    keys = {
        "system": system,
        "workload.rate": RATE / 2,
        "workload.peak": 2,
        "workload.read_fraction": 0.7,
        "cluster.nodes": nodes,
        "cluster.zones": 3,
        space_key: 2e11,
        "observed": {"rate": RATE, "nodes": nodes, "cpu": cpu, "disk": disk_share * 2e11, "read_p99": p99},
    }
    further = further_keys(system, nodes, random, tmp_path)
    for name in further:
        keys |= further[name] if random.random() < 0.4 else {}
    plan = Plan.of(**tables_of(keys))
    model = plan.evaluate().model
    state = model.under(RATE)
    assert state.resources["CPU"] == pytest.approx(cpu, rel=0.005)
    listed_share = 100 * 2**30 / 2e11 if "cluster.from" in keys else 0  # a second measurement of the same disks
    assert state.resources[model.space] == pytest.approx(max(disk_share, listed_share), rel=0.005)
    assert state.reads.quantile(0.99) == pytest.approx(p99, rel=0.01)


def disks_plan(frame, disk="1560 GB"):
    size = {"nodes": 9, "machine": "i4i.2xlarge"}
    return Plan.of(
        system="cassandra",
        workload={"rate": RATE, "object_bytes": "2 kB", "data_history": {"file": frame, "sum": True, "unit": "GB"}},
        cluster=size | {"zones": 3},
        observed={"rate": RATE, "cpu": 0.3, **size} | ({"disk": disk} if disk else {}),
    )


def uneven_disks():
    frame = pd.DataFrame({f"db{node}": 1200 * GROWTH for node in range(9)}, DAYS)
    return frame.assign(db0=1.3 * frame["db0"])


@pytest.mark.parametrize("has_outage", [False, True])
def test_a_history_of_the_data_leaves_the_fullest_disk(has_outage):
    frame = uneven_disks()
    if has_outage:
        frame.loc["2026-12-26":, ["db1", "db2"]] = np.nan
    evaluation = disks_plan(frame).evaluate()
    assert evaluation.model.disk_use == pytest.approx(1560 / 1875, rel=0.001)
    assert not evaluation.holds
    assert disks_plan(frame, None).evaluate().model.disk_use == pytest.approx(1200 * 9.3 / 9 / 1875, rel=0.01)


@pytest.mark.slow
def test_a_history_gives_the_growth_of_an_observed_disk():
    months = disks_plan(uneven_disks(), "1300 GB").evaluate().months
    assert months == pytest.approx((1500 / 1300 - 1) * 1200 / 30.4, abs=1)


def test_a_history_above_the_observed_disk_draws_a_warning():
    warning = "observed.disk implies 8.19 TiB in 3 copies, but workload.data_history ends at 10.1 TiB"
    assert warning in " ".join(disks_plan(uneven_disks(), "1 TB").evaluate().file_warnings)
    assert disks_plan(uneven_disks()).replace(replicas=2).evaluate().file_warnings == []


def observed_store(system, nodes, replicas, partitions=None, cpu=0.3, **workload):
    return Plan.of(
        system=system,
        workload={"rate": RATE, "peak": 1, **workload},
        cluster={"nodes": nodes, "zones": 3},
        placement={"replicas": replicas} | ({"partitions": partitions} if partitions else {}),
        observed={"rate": RATE, "nodes": nodes, "replicas": replicas, "cpu": cpu},
        targets={"utilisation": "70%"},
    )


def cpu_of(plan):
    return plan.evaluate().model.under(plan.workload.load.peak()).resources["CPU"]


@pytest.mark.parametrize(
    ("system", "replicas", "partitions", "observed_nodes", "cpu", "nodes", "expected"),
    [
        ("kafka", 3, 36, 9, 0.65, 6, 0.975),
        ("kafka", 3, 72, 18, 0.6, 12, 0.9),
        ("kafka", 3, 36, 9, 0.6, 12, 0.45),
        ("cassandra", 2, None, 24, 0.58, 18, 0.773),
        ("cassandra", 1, None, 30, 0.32, 12, 0.8),
    ],
)
def test_a_resize_spreads_the_observed_cpu(system, replicas, partitions, observed_nodes, cpu, nodes, expected):
    workload = {"groups": 4} if system == "kafka" else {"read_fraction": 0.7}
    plan = observed_store(system, observed_nodes, replicas, partitions, cpu, **workload).replace(nodes=nodes)
    assert cpu_of(plan) == pytest.approx(expected, abs=0.005)
    assert plan.evaluate().holds == (expected < 0.7)


@pytest.mark.slow
def test_a_guess_does_not_make_a_clear_pass_an_estimate():
    assert not observed_store("kafka", 9, 3, 36, 0.65, groups=4).replace(nodes=12).evaluate().to_dict()["estimates"]


def layouts():
    """Yield each store with its replicas and its partitions per node, which divide evenly at the observed size."""
    for index, (system, replicas) in enumerate(itertools.product(SHARDED_STORES, (3, 2, 1, 5))):
        for per_node in (0, 4) if system in PARTITIONED_STORES else (0,):
            is_first = index % 4 == 0 and system in ("cassandra", "cockroachdb", "kafka")
            yield pytest.param(system, replicas, per_node, 0, marks=() if is_first else pytest.mark.slow)
            yield from (pytest.param(system, replicas, per_node, seed, marks=pytest.mark.weekly) for seed in (1, 2, 3))


@pytest.mark.weekly(
    unless=[
        "cassandra-3-0-0",
        "cockroachdb-3-0-0",
        "cockroachdb-3-4-0",
        "cockroachdb-1-0-0",
        "kafka-3-0-0",
        "kafka-3-4-0",
    ]
)
@pytest.mark.parametrize(("system", "replicas", "partitions_per_node", "seed"), list(layouts()))
def test_the_total_cpu_of_the_busiest_node_does_not_fall_with_a_resize(system, replicas, partitions_per_node, seed):
    random = np.random.default_rng([seed, replicas, SHARDED_STORES.index(system)])
    has_groups = system in ("redis", "sharded-sql", "mongodb", "elasticsearch")
    sizes = (np.lcm(3, replicas) if has_groups else 3) * np.arange(2, 11)
    observed_nodes, *other_sizes = map(int, random.choice(sizes, 5, replace=False))
    partitions = partitions_per_node * observed_nodes
    plan = observed_store(system, observed_nodes, replicas, partitions, read_fraction=random.choice([0.3, 0.7, 0.95]))
    for nodes in other_sizes:
        tables = {name: plan.value(name) for name in ("system", "workload", "placement", "observed")}
        edited_file = Plan.of(**tables, cluster={"nodes": nodes, "zones": 3})
        assert cpu_of(edited_file) == pytest.approx(cpu_of(plan.replace(nodes=nodes)))
        assert cpu_of(edited_file) * nodes >= 0.985 * 0.3 * observed_nodes, nodes


@pytest.mark.parametrize(("key", "resource"), [("disk", "disk space"), ("network", "network out")])
def test_other_measurements_keep_their_imbalance_too(key, resource):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": RATE, "object_bytes": "2 kB"},
        cluster={"nodes": 30, "zones": 3, "disk": "2 TB", "network": "1 GB/s", "vcpu": 8},
        placement={"replicas": 1},
        observed={"rate": RATE, "nodes": 30, "vcpu": 8, "replicas": 1, key: "500 GB" if key == "disk" else "3 MB/s"},
    )
    uses = [plan.replace(nodes=nodes).evaluate().model.under(RATE).resources[resource] * nodes for nodes in (30, 12)]
    assert uses[1] == pytest.approx(uses[0], rel=0.005)


def test_other_replicas_keep_the_guessed_imbalance():
    plan = observed_store("cassandra", 24, 2, read_fraction=0)
    assert cpu_of(plan.replace(replicas=3)) == pytest.approx(0.3 * (0.6 + 3 * 0.4) / (0.6 + 2 * 0.4), rel=0.005)


def test_more_tokens_are_a_stated_reason_for_less_imbalance():
    tables = {"workload": {"rate": RATE}, "cluster": {"nodes": 12}, "observed": {"rate": RATE, "nodes": 12, "cpu": 0.6}}
    plan = Plan.of(**tables, placement={"scheme": "ring", "vnodes": 2})
    assert cpu_of(plan.replace(vnodes=256)) < 0.5


def test_an_observed_cpu_does_not_even_out_the_network():
    tables = {
        "system": "kafka",
        "workload": {"ingest": "50 MB/s", "groups": 4, "object_bytes": "1 kB"},
        "cluster": {"nodes": 9, "zones": 3, "network": "200 MB/s", "vcpu": 8},
        "placement": {"partitions": 36},
    }
    plans = Plan.of(**tables), Plan.of(**tables, observed={"rate": 50_000, "nodes": 9, "vcpu": 8, "cpu": 0.3})
    guessed, observed = (plan.evaluate().model.under(250_000).resources["network out"] for plan in plans)
    assert observed == pytest.approx(guessed)


def test_a_store_in_a_system_keeps_its_imbalance():
    store = {"system": "cassandra", "nodes": 30, "zones": 3, "replicas": 1}
    plan = Plan.of(
        requests={"page": {"rate": RATE, "service": "web", "calls": ["db"]}},
        workload={"peak": 1},
        services={"web": {"nodes": 9, "latency": "1 ms", "capacity": 9000}},
        stores={"db": store | {"observed": {"rate": RATE, "nodes": 30, "replicas": 1, "cpu": 0.32}}},
    )
    rows = plan.replace(**{"db.nodes": 12}).evaluate().resources.to_rows()
    cpu = next(row["utilisation"] for row in rows if (row["component"], row["resource"]) == ("db", "CPU"))
    assert cpu == pytest.approx(0.8, abs=0.005)


def assert_reproduces(plan, log, limit, sides):
    """At the tested limit, the CPU is full. At a low load, the requests are as fast as in the test."""
    model = plan.evaluate().model
    requests = model.workload.load.mean() / plan.value("rate")  # those of consumer groups come on top
    assert model.under(requests * limit).resources["CPU"] == pytest.approx(1, abs=0.03)
    quiet = model.under(requests * limit / 6)
    measured = log.query("concurrency <= 4")["latency_ms"] / 1000
    for side, share in itertools.product(sides, (0.5, 0.99)):
        assert getattr(quiet, side).quantile(share) == pytest.approx(measured.quantile(share), rel=0.2), (side, share)


TESTED_STORES = (*SHARDED_STORES, "opensearch", "postgresql", "mysql", "aurora", "etcd")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "seed"),
    [
        pytest.param(
            system, seed, marks=() if seed == 0 and system in ("elasticsearch", "kafka") else pytest.mark.weekly
        )
        for system in TESTED_STORES
        for seed in (0, 1)
    ],
)
def test_the_tested_cluster_has_the_tested_limit_and_latency(system, seed, tmp_path, request):
    if (system, seed) == ("spanner", 0):
        reason = "the model of slow nodes queues at a low load, which adds half to the tested p99"
        request.applymarker(pytest.mark.xfail(reason=reason, strict=True))
    random = np.random.default_rng([seed, TESTED_STORES.index(system)])
    nodes = 3 if system in ("postgresql", "mysql", "aurora", "etcd") else int(random.choice([6, 12]))
    mix = {"groups": int(random.integers(1, 4))} if system in LOGS else {"read_fraction": random.choice([0.3, 0.7])}
    log = step_test(5000, mix.get("read_fraction"), requests=8000, seed=seed)  # enough for a p99 of each side
    plan = Plan.of(
        system=system,
        workload={"rate": 1000, "peak": 1, **mix},
        cluster={"nodes": nodes, "zones": 3} | ({} if system == "spanner" else {"capacity": 50_000}),
        placement={"partitions": 2 * nodes} if system in PARTITIONED_STORES and seed == 0 else {},
    )
    answer = plan.load_tests(saved(log, tmp_path), tested=nodes)
    sustained = answer.found.load.sustained[0].value
    assert sustained == pytest.approx(5000, rel=0.1)
    assert "Check --operations" not in answer.found.to_toml().replace("\n#", "")
    assert_reproduces(answer._analysis.measured_plan, log, sustained, ("reads", "writes"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("nodes", "read_fraction", "operations"),
    [
        (3, None, 3),
        *(
            pytest.param(*case, marks=pytest.mark.weekly)
            for case in [
                (1, 0.7, 1),
                (3, None, 2.2),
                (3, None, 1.4),
                (3, 0.7, 2.3),
                (6, 0.7, 3),
                (6, 0.7, 1.6),
                (5, None, 5),
            ]
        ),
    ],
)
def test_a_fitted_plan_has_the_tested_limit_and_latency(nodes, read_fraction, operations, tmp_path):
    log = step_test(5000, read_fraction)
    fitted = fit_plan(read(saved(log, tmp_path)), nodes=nodes, operations=operations)
    plan = fitted.plan.replace(rate=1000, peak=1, capacity=fitted.capacity.estimate.value)
    assert_reproduces(plan, log, fitted.load.sustained[0].value, ("reads", "writes"))
    assert "Check --operations" not in fitted.to_toml()


@pytest.mark.parametrize("seed", [*range(6), *(pytest.param(n, marks=pytest.mark.weekly) for n in range(6, 60))])
def test_the_fullest_listed_disk_holds_its_load(seed, tmp_path):
    random = np.random.default_rng(seed)
    lines = []
    loads = []
    replica_sizes = []
    for region in ("us-east-1", "eu-west-1")[: random.integers(1, 3)]:
        nodes = random.choice([3, 6, 9])
        copies = random.integers(1, 4)
        sizes = (random.uniform(200, 700) * random.uniform(0.9, 1.1, nodes)).round(1)
        lines += [f"Datacenter: {region}", "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
        for node, size in enumerate(sizes):
            name = f"10.0.{len(loads)}.1"
            lines.append(f"UN  {name}  {size} GiB  16  {copies / nodes:.1%}  id-{name}  rack{node % 3}")
            loads.append(size * 2**30)
        replica_sizes.append(sizes.sum() * 2**30 / copies)
    (tmp_path / "status.txt").write_text("\n".join(lines), encoding="utf-8")
    stale = random.uniform(0.2, 0.9) * min(replica_sizes)
    sizes = [{}, {"data": stale}, {"objects": 10**9}, {"objects": int(stale / 2000), "object_bytes": 1000}]
    sizes += [{"data_history": data_history(stale)}, {"read_fraction": 0.5, "retention": 3600}]
    plan = Plan.of(
        system=random.choice(["cassandra", "scylladb"]),
        workload={"rate": 5000} | sizes[seed % len(sizes)],
        cluster={"from": tmp_path / "status.txt", "capacity": 20_000, "disk": "1 TB"},
    )
    assert plan.evaluate().model.largest_node == pytest.approx(max(loads), rel=0.001)


@pytest.mark.parametrize("last_day", [1.0, 1.3])
def test_data_that_swings_with_compaction_names_its_highest_day(last_day):
    sizes = pd.Series(np.resize(np.linspace(1, 1.3, 14), len(DAYS)), DAYS, name="bytes")
    sizes.iloc[-1] = last_day
    workload = {"rate": 100, "data_history": {"file": 2e12 * sizes, "copies": 3}}
    plan = Plan.of(system="cassandra", workload=workload, cluster={"nodes": 3, "capacity": 9000, "disk": "1 TB"})
    assert any("87% full, and not 67%" in note for note in plan.notes) == (last_day == 1)


@pytest.mark.slow
@pytest.mark.parametrize(("write_p99", "is_too_fast"), [(0.02, True), (0.3, False)])
def test_a_p99_that_a_distant_region_cannot_have_is_named(write_p99, is_too_fast):
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 1000, "read_fraction": 0.5},
        cluster={"nodes": 4, "regions": ["us-east-1", "eu-west-1"], "capacity": 9000},
        observed={"rate": 1000, "nodes": 4, "write_p99": write_p99},
    )
    doubts = [note.text for note in plan.evaluate()._caveats.doubts]
    assert any("distant region" in text for text in doubts) == is_too_fast
