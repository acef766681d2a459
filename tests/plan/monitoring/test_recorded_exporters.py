"""The queries of every exporter, evaluated by a real Prometheus on series with known values."""

import json
import re
import subprocess
import time
import tomllib

import pytest
import yaml
from click.testing import CliRunner
from inline_snapshot import snapshot
from lab.capacity.scraped_stores import Prometheus, storage_of
from lab.harness.servers import Servers, find
from real_scrapes import record_real_scrapes
from recorded_series import CLUSTERS, Recording, growing_redis
from set_ups import ODD_TEXT, record_set_ups
from wording import says

from scalemodel._values.quantity import quantity
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.measured import PrometheusServer
from scalemodel.plan import Metrics, Plan, export, observe, read_plan
from scalemodel.stores.resources import NETWORK_EFFICIENCY

JOBS = [cluster.__name__ for cluster in CLUSTERS]
SYSTEMS = {job: job for job in JOBS} | {"redis": "redis-sentinel", "mcac": "cassandra"}
WITH_HISTOGRAM = ("etcd", "cassandra", "mcac", "scylladb")

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not find("promtool"), reason="Debian's package prometheus is not installed"),
]


@pytest.fixture(scope="module")
def prometheus():
    recording = Recording(time.time())
    for cluster in CLUSTERS:
        cluster(recording)
    recording.scrape_again()
    growing_redis(recording)
    record_set_ups(recording)
    record_real_scrapes(recording)
    with Servers() as servers:
        (servers.folder / "series.txt").write_text(recording.text(), encoding="utf-8")
        command = [find("promtool"), "tsdb", "create-blocks-from", "--max-block-duration=10000h", "openmetrics"]
        subprocess.run([*command, servers.folder / "series.txt", storage_of(servers)], check=True, capture_output=True)
        yield Prometheus(servers, {})


def plan_of(job, **targets):
    workload = {"rate": 600, "groups": 4} if job == "kafka" else {"rate": 3000, "read_fraction": 0.8}
    return Plan.of(
        system=SYSTEMS[job],
        workload=workload,
        cluster={"nodes": 3, "capacity": 50_000},
        targets={"utilisation": "70%", "availability": "99.5%", "read_p99": "10 ms"} | targets,
    )


def figures_of(prometheus, plan, now=None, **names):
    observed = observe(plan, prometheus.url, metrics=Metrics(**names), now=now)
    return observed, {figure.name: figure for figure in observed.compared}


def run(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)


@pytest.mark.weekly(unless=["kafka"])
@pytest.mark.parametrize("job", JOBS)
def test_observe_needs_no_names(prometheus, job):
    observed, figures = figures_of(prometheus, plan_of(job), where=f'job="{job}"')
    assert observed.holds
    assert [figures[name].low for name in ("mean load", "peak load")] == pytest.approx([3000, 3000])
    assert figures["availability"].low == pytest.approx(0.999)
    assert figures["utilisation"].low == pytest.approx(0.4)
    if job in ("postgresql", "kafka"):
        assert figures["read fraction"].kept is None
    else:
        assert figures["read fraction"].low == pytest.approx(0.8)
    if job in WITH_HISTOGRAM:
        assert (figures["read_p99"].low, figures["read_p99"].high) == pytest.approx((0.005, 0.01))
    else:
        assert figures["read_p99"].kept is None


@pytest.mark.parametrize(("job", "text"), [("redis", "5 µs"), ("mongodb", "250 µs"), ("kafka", "12 ms")])
def test_the_latency_of_a_server_has_its_unit(prometheus, job, text):
    observed, _ = figures_of(prometheus, plan_of(job), where=f'job="{job}"')
    assert f"reports {text} per" in observed.notes[0]


def test_a_histogram_in_microseconds_with_different_bounds(prometheus):
    names = {"requests": "redis_commands_latencies_usec", "reads": 'cmd=~"get|hgetall"', "where": 'job="redis"'}
    _, figures = figures_of(prometheus, plan_of("redis"), **names)
    assert (figures["read_p99"].low, figures["read_p99"].high) == pytest.approx((4e-6, 8e-6))
    assert figures["utilisation"].low == pytest.approx(0.4)
    assert prometheus.values(Metrics(**names).slow_share(4e-6, "5m", "read")) == pytest.approx([60.2 / 800])


def test_the_load_behind_a_cache_counts_as_the_load_before_it(prometheus):
    """Half of the 4,800 reads are hits, so the store gets the recorded 2,400 reads and 600 writes."""
    plan = Plan.of(
        system="mysql",
        workload={"rate": 5400, "read_fraction": 4800 / 5400, "objects": 100_000},
        cluster={"nodes": 3, "capacity": 50_000},
        cache={"objects": 50_000},
    )
    _, figures = figures_of(prometheus, plan, where='job="mysql"')
    assert [figures[name].low for name in ("mean load", "read fraction")] == pytest.approx([5400, 8 / 9], rel=0.01)


def test_rollbacks_do_not_fail_a_plan_or_page_anyone(prometheus):
    plan = plan_of("postgresql", availability="99.99%")
    assert figures_of(prometheus, plan, where='job="postgresql"')[1]["availability"].kept is None
    rules = yaml.safe_load(export(plan, "rules"))["groups"][0]["rules"]
    assert {rule["labels"]["severity"] for rule in rules if rule["labels"].get("promise") == "availability"} == {
        "ticket"
    }


@pytest.mark.parametrize("job", JOBS)
def test_exported_queries_give_the_known_values(prometheus, job):
    metrics = Metrics(where=f'job="{job}"', exporter="mcac" if job == "mcac" else "")
    plan = plan_of(job, read_p99="4 ms")
    rules = yaml.safe_load(export(plan, "rules", metrics))["groups"][0]["rules"]
    values = {rule.get("record") or rule["alert"]: prometheus.values(rule["expr"]) for rule in rules}
    assert values["plan:requests:rate5m"] == pytest.approx([3000])
    assert values["plan:availability_missed:rate5m"] == pytest.approx([0.001])
    assert values["plan:read_p99_missed:rate5m"] == pytest.approx([0.1] if job in WITH_HISTOGRAM else [])
    assert bool(values["BucketMissing"]) != (job in WITH_HISTOGRAM)
    assert values["ErrorsMissing"] == values["UtilisationMissing"] == []
    panels = json.loads(export(plan, "dashboard", metrics))["panels"]
    queries = {panel["title"]: panel["targets"][0]["expr"].replace("$__rate_interval", "5m") for panel in panels}
    assert prometheus.values(queries["Node utilisation"]) == pytest.approx([0.4])
    median = [0.005 * 0.5 / 0.9] if job in WITH_HISTOGRAM else []
    assert prometheus.values(queries["Latency of reads"]) == pytest.approx(median)


def test_every_figure_that_is_missing_has_an_alert(prometheus):
    rules = yaml.safe_load(export(plan_of("etcd"), "rules", Metrics(where='job="typo"')))["groups"][0]["rules"]
    firing = {rule["alert"] for rule in rules if "alert" in rule and prometheus.values(rule["expr"])}
    assert firing == {"RequestsMissing", "ErrorsMissing", "BucketMissing", "UtilisationMissing"}


@pytest.mark.weekly(unless=["etcd"])
@pytest.mark.parametrize("job", JOBS)
def test_init_writes_a_plan_that_has_a_forecast(prometheus, job, tmp_path):
    path = tmp_path / "db.toml"
    result = run("init", path, "--system", SYSTEMS[job], "--prometheus", prometheus.url, "--where", f'job="{job}"')
    assert result.exit_code == 0, result.output
    text = path.read_text(encoding="utf-8")
    tables = tomllib.loads(text)
    rate = 600 if job == "kafka" else 3000
    assert [tables["observed"][key] for key in ("rate", "nodes", "cpu")] == [rate, 3, "40%"]
    assert tables["observed"].get("disk") == (None if job == "kafka" else "5 GB")
    assert {"rate", "peak", "as_of", "growth"} <= set(tables["workload"])
    assert re.search(r"^growth = .*TODO", text, re.MULTILINE)
    assert max(map(len, [*text.splitlines(), *result.output.replace(str(tmp_path), "").splitlines()])) <= 80
    assert list(tmp_path.iterdir()) == [path]
    assert read_plan(path).forecast()._numbers["limit"] > 0
    path.write_text(re.sub(r"^# (?=machine|disk)", "", text, flags=re.MULTILINE), encoding="utf-8")
    assert read_plan(path).design.machine


def test_init_saves_a_long_history_beside_the_plan(prometheus, tmp_path):
    path = tmp_path / "db.toml"
    arguments = ("init", path, "--system", "redis", "--prometheus", prometheus.url, "--where", 'job="growing"')
    result = run(*arguments)
    assert result.exit_code == 0, result.output
    tables = tomllib.loads(path.read_text(encoding="utf-8"))
    assert float(tables["workload"].pop("read_fraction").rstrip("%")) == pytest.approx(80, abs=0.2)
    assert tables["workload"] == {"history": "db_load.csv", "data_history": "db_data.csv"}
    assert tables["observed"]["rate"] == pytest.approx(1500, rel=0.01)
    assert (tables["cluster"]["nodes"], tables["placement"]["replicas"]) == (6, 2)
    assert float((tmp_path / "db_data.csv").read_text(encoding="utf-8").split(",")[-1]) == pytest.approx(2e9, rel=0.001)
    plan = read_plan(path)
    assert plan.workload.load.mean() == pytest.approx(1000 * 2 ** (-14 / 365), rel=0.01)
    first_rate = float((tmp_path / "db_load.csv").read_text(encoding="utf-8").splitlines()[1].split(",")[1])
    assert first_rate == pytest.approx(1000 * 2 ** (-91 / 365), rel=0.2)
    assert plan.forecast()._numbers["growth"] > 0

    path.unlink()
    assert "db_load.csv" in run(*arguments).stderr
    assert not path.exists()


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (["--system", "redis", "--where", 'case=""'], 'the label job ("again", "growing", "redis"): choose with'),
        (["--system", "cassandra"], "k8ssandra and mcac"),
        (["--system", "etcd", "--where", 'job="typo"'], "no metrics of etcd"),
        (["--system", "etcd", "--where", "job=etcd"], "label matchers"),
        (["--system", "dynamodb"], "no exporter of"),
        ([], "needs --system"),
    ],
)
def test_init_says_what_to_choose(prometheus, tmp_path, options, words):
    result = run("init", tmp_path / "db.toml", "--prometheus", prometheus.url, *options)
    assert result.exit_code == 2
    assert words in " ".join(result.stderr.split())
    assert not list(tmp_path.iterdir())


def test_fit_needs_no_queries(prometheus):
    result = run("fit", "--prometheus", prometheus.url, "--where", 'job="growing"')
    assert result.exit_code == 0, result.output
    costs = tomllib.loads(result.stdout)["cluster"]["cpu"]
    assert [quantity(costs[side], "seconds", side) for side in ("read", "write")] == pytest.approx(
        [10e-6, 30e-6], rel=0.01
    )
    assert "--system" in run("fit", "--prometheus", prometheus.url, "--where", 'job!="growing"').stderr


def init(prometheus, folder, system, where):
    folder.mkdir(exist_ok=True)
    return run("init", folder / "db.toml", "--system", system, "--prometheus", prometheus.url, "--where", where)


def first_plan(prometheus, folder, system, where):
    """Return the tables that `init` writes, after checking that `observe` and the alerts agree with them."""
    result = init(prometheus, folder, system, where)
    assert result.exit_code == 0, result.output
    path = folder / "db.toml"
    result = run("observe", path, "--prometheus", prometheus.url)
    assert result.exit_code == 0, result.output
    assert "matches its plan" in result.output
    plan = read_plan(path)
    rules = yaml.safe_load(export(plan, "rules"))["groups"][0]["rules"]
    (rate,) = prometheus.values(next(rule["expr"] for rule in rules if rule.get("record") == "plan:requests:rate5m"))
    assert 0.45 < rate / plan.workload.load.peak() < 1.01
    assert not prometheus.values(next(rule["expr"] for rule in rules if rule.get("alert") == "NodeTooBusy"))
    return tomllib.loads(path.read_text(encoding="utf-8"))


@pytest.mark.weekly(unless=["mysql-rds"])
@pytest.mark.parametrize(("job", "system"), [*SYSTEMS.items(), ("mysql", "rds")])
def test_a_second_scrape_changes_no_figure(prometheus, tmp_path, job, system):
    once = first_plan(prometheus, tmp_path / "once", system, f'job="{job}"')
    again = first_plan(prometheus, tmp_path / "again", system, f'team="{job}"')
    assert once.pop("selector") == again.pop("selector").replace("team=", "job=")
    assert once == again


def test_two_datacenters_are_not_read_as_one_region(prometheus, tmp_path):
    refusal = " ".join(init(prometheus, tmp_path, "cassandra", 'case="datacenters"').stderr.split())
    assert 'the label datacenter ("east", "west")' in refusal
    result = init(prometheus, tmp_path, "cassandra", refusal.rpartition("--where ")[2].strip("'"))
    assert result.exit_code == 0, result.output
    tables = tomllib.loads((tmp_path / "db.toml").read_text(encoding="utf-8"))
    assert (tables["cluster"]["nodes"], tables["workload"]["rate"]) == (3, 3000)


def test_a_second_scrape_doubles_no_machine(prometheus, tmp_path):
    first_plan(prometheus, tmp_path, "postgresql", 'team="postgresql"')
    assert "with 4 vCPUs" in (tmp_path / "db.toml").read_text(encoding="utf-8")


@pytest.mark.weekly(unless=["full-elasticache-expected1", "evicting-redis-expected2"])
@pytest.mark.parametrize(
    ("case", "system", "expected"),
    [
        ("full", "redis", {"cluster.disk": "8 GB", "observed.disk": "7.4 GB"}),
        ("full", "elasticache", {"cluster.disk": "8 GB", "placement.max_fill": "100%"}),
        ("evicting", "redis", {"cluster.disk": None}),
        ("unlimited", "redis", {"cluster.disk": None}),
        ("spread-reads", "mysql", {"placement.reads_from": "any", "observed.rate": 7000}),
        ("spread-reads", "postgresql", {"placement.reads_from": "any", "observed.rate": 7000}),
        ("spread-reads", "redis", {"placement.reads_from": "any", "observed.rate": 7000}),
        ("spread-reads", "mongodb", {"placement.reads_from": "any", "placement.replicas": 3, "cluster.nodes": 3}),
        ("without-roles", "postgresql", {"placement.reads_from": "any"}),
        ("read-replicas", "mysql", {"placement.reads_from": "replicas", "observed.rate": 3500}),
        ("job-per-role", "redis", {"placement.reads_from": None, "cluster.nodes": 2, "observed.rate": 4000}),
        ("fixed-pools", "postgresql", {"clients.pool": 160, "observed.connections": None}),
        ("no-pools", "postgresql", {"clients.pool": None, "observed.connections": pytest.approx(160, abs=5)}),
        ("multiplexed", "redis", {"clients.pool": None, "observed.connections": None}),
        ("remote", "postgresql", {"observed.cpu": None}),
        ("remote-machine", "postgresql", {"observed.cpu": "50%"}),
        ("local", "postgresql", {"observed.cpu": "12%"}),
        ("local", "rds", {"observed.cpu": None}),
        ("local", "Cloud SQL for PostgreSQL", {"observed.cpu": None}),
        ("promoted", "mysql", {"observed.rate": 4000, "workload.read_fraction": "80%"}),
        ("pair", "mysql", {"observed.rate": 4000, "workload.read_fraction": "80%", "placement.reads_from": None}),
        ("galera", "mysql", {"observed.rate": 3300, "cluster.nodes": 3, "placement.reads_from": "any"}),
        ("only-writes", "mongodb", {"workload.rate": 400, "workload.read_fraction": "0%"}),
        ("tiers", "elasticsearch", {"cluster.nodes": 2, "observed.rate": 2000}),
        ("renamed-job", "postgresql", {"observed.rate": 4000, "workload.rate": 4000}),
    ],
)
def test_init_reads_nodes_by_their_role(prometheus, tmp_path, case, system, expected):
    plan = first_plan(prometheus, tmp_path, system, f'case="{case}"')
    values = {key: plan.get(key.partition(".")[0], {}).get(key.partition(".")[2]) for key in expected}
    assert values == expected


@pytest.mark.parametrize(
    ("case", "cpu"),
    [
        ("iowait", "20%"),
        ("exporter-0.20", "50%"),
        ("kube-prometheus", "75%"),
        ("unlimited-sidecar", "75%"),
        ("limited-sidecar", None),
        ("sidecar-quota", None),
    ],
)
def test_init_reads_the_cpu_that_the_store_uses(prometheus, tmp_path, case, cpu):
    assert init(prometheus, tmp_path, "postgresql", f'case="{case}"').exit_code == 0
    assert tomllib.loads((tmp_path / "db.toml").read_text(encoding="utf-8"))["observed"].get("cpu") == cpu


@pytest.mark.parametrize(
    ("case", "system", "nodes"), [("valkey", "redis-sentinel", 3), ("valkey-cluster", "valkey", 6)]
)
def test_init_reads_the_mode_of_valkey(prometheus, tmp_path, case, system, nodes):
    assert init(prometheus, tmp_path, "valkey", f'case="{case}"').exit_code == 0
    tables = tomllib.loads((tmp_path / "db.toml").read_text(encoding="utf-8"))
    assert (tables["system"], tables["cluster"]["nodes"]) == (system, nodes)


@pytest.mark.parametrize(
    ("names", "label"),
    [
        ({}, "db_operation_name"),
        ({"exporter": "none"}, "method"),
        ({"requests": "db_client_operation_duration_seconds", "reads": 'db_operation_name="SELECT"'}, "--reads"),
    ],
)
def test_reads_do_not_confirm_the_latency_of_writes(prometheus, names, label):
    plan = plan_of("postgresql", write_p99="50 ms")
    now = time.time() - 2 * 86_400
    unnamed, named = (
        figures_of(prometheus, plan, now, where=f'env="{env}"', **names)[1] for env in ("unnamed", "named")
    )
    assert (unnamed["write_p99"].kept, named["write_p99"].kept, named["read_p99"].kept) == (None, False, True)
    assert label in unnamed["write_p99"].words


@pytest.mark.parametrize("names", [{}, {"exporter": "none"}])
def test_all_requests_of_a_plan_without_reads_are_writes(prometheus, names):
    plan = plan_of("postgresql", write_p99="50 ms").replace(read_fraction=0)
    _, figures = figures_of(prometheus, plan, time.time() - 2 * 86_400, where='env="unnamed"', **names)
    assert figures["write_p99"].kept is True


def test_the_halves_of_a_range_have_the_same_points(prometheus, monkeypatch):
    server = PrometheusServer(prometheus.url)
    arguments = ('sum(redis_commands_total{job="redis"})', time.time() - 3000, time.time(), 7.3337)
    (whole,) = server.query_range(*arguments)
    get = PrometheusServer._get

    def limited_get(server, endpoint, parameters):
        if float(parameters["end"]) - float(parameters["start"]) > 200:
            raise InputError("the query time range exceeds the limit")
        return get(server, endpoint, parameters)

    monkeypatch.setattr(PrometheusServer, "_get", limited_get)
    (halves,) = server.query_range(*arguments)
    assert halves.times == pytest.approx(whole.times, rel=0, abs=1e-4)


def test_the_limits_that_init_reads_decide_the_answer(prometheus, tmp_path):
    init(prometheus, tmp_path / "full", "redis", 'case="full"')
    assert not read_plan(tmp_path / "full" / "db.toml").evaluate().holds
    init(prometheus, tmp_path / "pools", "postgresql", 'case="fixed-pools"')
    limit = read_plan(tmp_path / "pools" / "db.toml").forecast()._numbers["limit"]
    assert limit == pytest.approx(2000 * 0.7 / 0.15, rel=0.01)


def test_the_machines_of_an_environment_are_not_those_of_a_remote_server(prometheus, tmp_path):
    """The exporter's host is at 90% CPU."""
    assert "cpu" not in first_plan(prometheus, tmp_path, "postgresql", 'case="remote",env="live"')["observed"]


@pytest.mark.weekly(after=8)
@pytest.mark.parametrize(
    ("case", "system", "choice", "rate"),
    [
        ("two-services", "redis", 'service="orders"', 4000),
        ("two-primaries", "redis", 'app="orders"', 4000),
        ("two-primaries", "mysql", 'instance="a:9104"', 4000),
        ("two-primaries", "postgresql", 'app="orders"', 4000),
        ("former-cluster", "postgresql", 'job="pg"', 4000),
        ("two-servers", "postgresql", 'server="a:5432"', 4000),
        ("same-address", "postgresql", 'job="a"', 4000),
        ("two-kafkas", "kafka", 'strimzi_io_cluster="a"', 600),
        ("two-sets", "mongodb", 'cl_id="a"', 400),
    ],
)
def test_several_clusters_are_refused_with_their_label(prometheus, tmp_path, case, system, choice, rate):
    result = init(prometheus, tmp_path, system, f'case="{case}"')
    where = f'case="{case}",{choice}'
    assert result.exit_code == 2
    assert f"--where '{where}'" in " ".join(result.stderr.split())
    assert first_plan(prometheus, tmp_path, system, where)["observed"]["rate"] == rate
    result = run("observe", tmp_path / "db.toml", "--prometheus", prometheus.url, "--where", f'case="{case}"')
    assert result.exit_code == 2
    assert choice in result.stderr


def test_hints_about_the_names_of_counters_change_nothing(prometheus, tmp_path, monkeypatch):
    """Prometheus 2.53 adds this entry to the warnings of its response."""
    expected = first_plan(prometheus, tmp_path / "without", "postgresql", 'job="postgresql"')
    get = PrometheusServer._get
    hint = 'PromQL info: metric might not be a counter, name does not end in _total/_sum/_count/_bucket: "pg_stat"'
    monkeypatch.setattr(PrometheusServer, "_get", lambda *arguments: get(*arguments) | {"warnings": [hint]})
    assert first_plan(prometheus, tmp_path / "with", "postgresql", 'job="postgresql"') == expected


def test_a_missing_counter_is_named(prometheus, tmp_path):
    result = init(prometheus, tmp_path, "kafka", 'case="metrics-reporter"')
    assert says(
        " ".join(result.stderr.split()),
        snapshot("no recent series of kafka_server_brokertopicmetrics_messagesin_total"),
    )


def test_the_selector_stays_text(prometheus, tmp_path):
    where = f"case={json.dumps(ODD_TEXT, ensure_ascii=False)}"
    assert first_plan(prometheus, tmp_path, "redis", where)["selector"] == where
    panels = json.loads(run("export", tmp_path / "db.toml", "--to", "dashboard").stdout)["panels"]
    queries = [target["expr"].replace("$__rate_interval", "5m") for panel in panels for target in panel["targets"]]
    assert not re.search(r"\$[a-z{]|\[\[", "".join(queries)), "Grafana would replace these"
    results = [prometheus.values(query) for query in queries]
    assert results[0] == pytest.approx([4000])
    (tmp_path / "rules.yml").write_text(run("export", tmp_path / "db.toml", "--to", "rules").stdout, encoding="utf-8")
    subprocess.run([find("promtool"), "check", "rules", tmp_path / "rules.yml"], check=True, capture_output=True)


@pytest.mark.parametrize("case", ["idle-topics", "reassignment"])
def test_idle_topics_and_past_copies_do_not_change_the_placement(prometheus, tmp_path, case):
    result = init(prometheus, tmp_path, "kafka", f'instance=~"{case}.*"')
    assert result.exit_code == 0, result.output
    plan = tomllib.loads((tmp_path / "db.toml").read_text(encoding="utf-8"))
    assert plan["placement"] == {"replicas": 3, "partitions": 4, "topics": 1}


def test_init_reads_the_scrapes_of_real_brokers(prometheus, tmp_path):
    plan = first_plan(prometheus, tmp_path, "kafka", 'job="real-kafka"')
    assert plan["placement"] == {"replicas": 3, "partitions": 8, "topics": 2}
    assert (plan["workload"]["groups"], plan["workload"]["rate"], plan["cluster"]["nodes"]) == (2, 600, 4)
    assert plan["workload"]["object_bytes"] == pytest.approx(1000, rel=0.02)
    assert float(plan["observed"]["network"].removesuffix(" kB/s")) == pytest.approx(909.6, rel=0.01)


def test_observe_and_the_alerts_see_a_broker_whose_network_is_over_the_target(prometheus):
    """With one group instead of two, the plan passes. The busiest broker uses 90% of what its link sustains."""
    plan = Plan.of(
        system="kafka",
        selector='job="real-kafka"',
        workload={"rate": 600, "object_bytes": "1 kB", "groups": 1},
        cluster={"nodes": 4, "zones": 3, "network": 909.6e3 / 0.9 / NETWORK_EFFICIENCY, "vcpu": 8},
        targets={"utilisation": "70%"},
    )
    assert plan.evaluate().holds
    observed, figures = figures_of(prometheus, plan)
    assert (observed.holds, figures["utilisation"].kept) == (False, True)
    assert figures["network utilisation"].low == pytest.approx(0.9, rel=0.01)
    assert re.search(r"CPU utilisation +70% .* ok\n *network utilisation +70% +9\d% +deviates", str(observed))
    rules = yaml.safe_load(export(plan, "rules"))["groups"][0]["rules"]
    firing = {rule["alert"] for rule in rules if "alert" in rule and prometheus.values(rule["expr"])}
    assert firing == {"NetworkTooBusy", "RequestsMissing"}  # no rule has recorded the load
    panel = json.loads(export(plan, "dashboard"))["panels"][-1]
    query = panel["targets"][0]["expr"].replace("$__rate_interval", "5m")
    assert prometheus.values(query) == pytest.approx([0.9], rel=0.01)


def test_a_network_without_a_limit_is_not_called_ok(prometheus):
    observed, figures = figures_of(prometheus, plan_of("kafka"), where='job="real-kafka"')
    assert figures["network utilisation"].kept is None
    assert "cluster.network" in observed.verdict


def test_init_reads_the_scrapes_of_real_cassandra(prometheus, tmp_path):
    plan = first_plan(prometheus, tmp_path, "cassandra", 'job="real-cassandra"')
    assert plan["cluster"] == {"nodes": 6, "zones": 3}
    assert plan["workload"]["rate"] == pytest.approx(600, rel=0.01)
    assert float(plan["workload"]["read_fraction"].rstrip("%")) == pytest.approx(70, abs=0.5)
    assert quantity(plan["observed"]["read_p99"], "seconds", "p99") >= 0.6549
    assert set(plan["consistency"]) == {"reads", "writes"}
    assert not re.search(r"^zones.*TODO", (tmp_path / "db.toml").read_text(encoding="utf-8"), re.MULTILINE)


@pytest.mark.parametrize("job", ["cassandra", "mcac", "scylladb"])
def test_init_reads_the_p99_of_a_histogram(prometheus, tmp_path, job):
    """Of the requests, 90% take up to 5 ms and 99.5% up to 10 ms."""
    plan = first_plan(prometheus, tmp_path, SYSTEMS[job], f'job="{job}"')
    assert quantity(plan["observed"]["read_p99"], "seconds", "p99") == pytest.approx(0.005 * (1 + 9 / 9.5), rel=0.001)


@pytest.mark.weekly
def test_the_alert_on_the_load_has_the_tolerance_of_observe():
    rules = yaml.safe_load(export(plan_of("etcd"), "rules"))["groups"][0]["rules"]
    (query,) = (rule["expr"] for rule in rules if rule.get("alert") == "MoreLoadThanPlanned")
    assert float(query.split()[-1]) == pytest.approx(1.05 * 3000)
