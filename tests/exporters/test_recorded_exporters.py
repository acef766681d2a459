"""The queries of every exporter, evaluated by a real Prometheus on series with known values."""

import json
import re
import subprocess
import time
import tomllib

import pytest
import yaml
from click.testing import CliRunner
from exporters.recorded_series import CLUSTERS, Recording, growing_redis
from lab.scraped_stores import Prometheus, storage_of
from lab.servers import Servers, find

from scalemodel.cli import main
from scalemodel.plan import Metrics, Plan, export, observe, read_plan
from scalemodel.plan.values.quantity import quantity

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
    for cluster in (*CLUSTERS, growing_redis):
        cluster(recording)
    with Servers() as servers:
        (servers.folder / "series.txt").write_text(recording.text())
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


def figures_of(prometheus, plan, **names):
    observed = observe(plan, prometheus.url, metrics=Metrics(**names))
    return observed, {figure.name: figure for figure in observed.compared}


def run(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)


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
    _, figures = figures_of(prometheus, plan)
    assert [figures[name].low for name in ("mean load", "read fraction")] == pytest.approx([5400, 8 / 9], rel=0.01)


def test_rollbacks_do_not_fail_a_plan_or_page_anyone(prometheus):
    plan = plan_of("postgresql", availability="99.99%")
    assert figures_of(prometheus, plan)[1]["availability"].kept is None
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


@pytest.mark.parametrize("job", JOBS)
def test_init_writes_a_plan_that_has_a_forecast(prometheus, job, tmp_path):
    path = tmp_path / "db.toml"
    result = run("init", path, "--system", SYSTEMS[job], "--prometheus", prometheus.url, "--where", f'job="{job}"')
    assert result.exit_code == 0, result.output
    text = path.read_text()
    tables = tomllib.loads(text)
    rate = 600 if job == "kafka" else 3000
    assert [tables["observed"][key] for key in ("rate", "nodes", "cpu")] == [rate, 3, "40%"]
    assert tables["observed"].get("disk") == (None if job == "kafka" else "5 GB")
    assert {"rate", "peak", "as_of", "growth"} <= set(tables["workload"])
    assert re.search(r"^growth = .*TODO", text, re.MULTILINE)
    assert max(map(len, [*text.splitlines(), *result.output.replace(str(tmp_path), "").splitlines()])) <= 80
    assert list(tmp_path.iterdir()) == [path]
    assert read_plan(path).forecast().numbers["limit"] > 0
    path.write_text(re.sub(r"^# (?=machine|disk)", "", text, flags=re.MULTILINE))
    assert read_plan(path).design.machine


def test_init_saves_a_long_history_beside_the_plan(prometheus, tmp_path):
    path = tmp_path / "db.toml"
    arguments = ("init", path, "--system", "redis", "--prometheus", prometheus.url, "--where", 'job="growing"')
    result = run(*arguments)
    assert result.exit_code == 0, result.output
    tables = tomllib.loads(path.read_text())
    assert float(tables["workload"].pop("read_fraction").rstrip("%")) == pytest.approx(80, abs=0.2)
    assert tables["workload"] == {"history": "db_load.csv", "data_history": "db_data.csv"}
    assert tables["observed"]["rate"] == pytest.approx(1500, rel=0.01)
    assert (tables["cluster"]["nodes"], tables["placement"]["replicas"]) == (6, 2)
    assert float((tmp_path / "db_data.csv").read_text().split(",")[-1]) == pytest.approx(2e9, rel=0.001)
    plan = read_plan(path)
    assert plan.workload.load.mean() == pytest.approx(1000 * 2 ** (-14 / 365), rel=0.01)
    first_rate = float((tmp_path / "db_load.csv").read_text().splitlines()[1].split(",")[1])
    assert first_rate == pytest.approx(1000 * 2 ** (-91 / 365), rel=0.2)
    assert plan.forecast().numbers["growth"] > 0

    path.unlink()
    assert "db_load.csv" in run(*arguments).stderr
    assert not path.exists()


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (["--system", "redis"], """2 jobs, "growing", "redis": choose one with --where 'job="growing"\'"""),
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
