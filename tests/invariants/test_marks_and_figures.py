"""A mark, the verdict and the headroom follow from the printed figure, whatever the shape of the latency is."""

import json
import math
import random

import pytest
from click.testing import CliRunner

from scalemodel._planner.checks import holds
from scalemodel.cli import main
from scalemodel.plan import Plan, SystemPlan

PERCENTILES = {"p25": 0.25, "p50": 0.5, "p75": 0.75, "p95": 0.95, "p99": 0.99, "p999": 0.999}
JUDGED = ("p50", "p99", "p999")
PAUSES = """
system = "cassandra"
workload = { rate = 1000 }
cluster = { nodes = 6, zones = 3, capacity = 20_000 }
consistency = { reads = "ONE", writes = "ONE" }
latency = { read = { p50 = "1 ms", p95 = "2 ms", p99 = "200 ms" } }
targets = { read_p99 = "20 ms" }
"""


def random_percentiles(rng):
    """Return two to six percentiles in seconds. One step between them is up to 300 times."""
    names = sorted(rng.sample(list(PERCENTILES), rng.randint(2, 6)), key=PERCENTILES.get)
    pause = rng.choice(names[1:])
    seconds = rng.uniform(0.0002, 0.001)
    percentiles = {}
    for name in names:
        seconds *= 300 ** rng.uniform(0.3, 1) if name == pause else rng.uniform(1.1, 2)
        percentiles[name] = seconds
    return percentiles


def with_units(percentiles):
    return {name: f"{seconds:.12f} s" for name, seconds in percentiles.items()}


def random_cluster(rng):
    """Return a function from a limit to a plan."""
    store = rng.choice(["cassandra", "postgresql", "mongodb", "redis", "elasticsearch", "cockroachdb"])
    tables = {
        "system": store,
        "workload": {"rate": rng.uniform(200, 6_000), "peak": 1.5, "read_fraction": 0.7, "objects": 1_000_000},
        "cluster": {"nodes": 6, "zones": 3, "capacity": 20_000},
        "latency": {"read": with_units(random_percentiles(rng)), "contention": rng.choice([0, 0.5])},
    }
    tables |= rng.choice(
        [{}, {"cache": {"objects": 300_000}}, {"tables": {"log": {"share": 0.2, "read_fraction": 0.1}}}]
    )
    target = f"{rng.choice(['read', 'write'])}_{rng.choice(JUDGED)}"
    others = {"utilisation": 0.7, "availability": 0.99} | rng.choice([{}, {"tolerate": "node"}])
    return lambda limit: Plan.of(**tables, targets=with_units({target: limit}) | others)


def random_system(rng):
    store = {"nodes": 3, "capacity": 2_000, "latency": with_units(random_percentiles(rng))}
    store |= rng.choice([{}, {"system": "cassandra"}])
    request = {"service": "web", "rate": rng.uniform(10, 500), "calls": ["db"]}
    target = rng.choice(JUDGED)
    components = {"services": {"web": {"nodes": 3, "workers": 8, "latency": "1 ms"}}, "stores": {"db": store}}
    return lambda limit: SystemPlan.of({"requests": {"get": request | with_units({target: limit})}, **components})


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["0-random_cluster", "0-random_system", "1-random_system"])
@pytest.mark.parametrize("kind", [random_cluster, random_system])
@pytest.mark.parametrize("seed", range(30))
def test_each_mark_says_whether_its_figure_is_within_the_limit(kind, seed):
    plan_with = kind(random.Random(seed))
    checks = plan_with(0.02).evaluate().checks
    figure = max(check.value for check in checks if check.binding and check.target.metric.name.endswith(JUDGED))
    for limit in (0.02, *(figure * factor for factor in (0.999, 1.001) if 1e-5 < figure < math.inf)):
        evaluation = plan_with(limit).evaluate()
        checks = [check for check in evaluation._decision.shown_checks if check.binding and check.met is not None]
        for check in checks:
            is_availability = "availability" in check.target.metric.name
            assert check.met == (
                check.value >= check.target.limit if is_availability else check.value <= check.target.limit
            )
        # Long pauses can also use up the 100 connections that PostgreSQL accepts by default.
        has_connections = all(check.met for check in checks if check.target.metric.name == "connections")
        assert evaluation.holds == all(check.met for check in checks) == (figure <= limit and has_connections)
        assert evaluation.holds == (evaluation.headroom >= 0)
        assert evaluation.holds == holds(evaluation._decision.planned), "a search judges the plan differently"


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("seed", range(30))
def test_an_idle_replica_keeps_its_percentiles(seed):
    percentiles = random_percentiles(random.Random(seed))
    plan = Plan.of(
        workload={"rate": 1},
        cluster={"nodes": 1, "capacity": 20_000},
        latency={"read": with_units(percentiles), "contention": seed % 2 / 2},
    )
    reads = plan.evaluate().model.under(1).reads
    assert {name: reads.quantile(PERCENTILES[name]) for name in percentiles} == pytest.approx(percentiles, rel=0.025)


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("rules", [{}, {"system": "postgresql"}])
@pytest.mark.parametrize("seed", range(15))
def test_an_idle_store_keeps_its_percentiles_in_a_system(seed, rules):
    percentiles = random_percentiles(random.Random(seed))
    system = {
        "requests": {"get": {"service": "web", "rate": 0.01, "calls": ["db"], **dict.fromkeys(JUDGED, "1 s")}},
        "services": {"web": {"nodes": 1, "workers": 8, "latency": "0.001 ms"}},
        "stores": {"db": {"nodes": 1, "capacity": 2_000, "latency": with_units(percentiles), **rules}},
    }
    checks = SystemPlan.of(system).evaluate().checks
    figures = {check.target.metric.name: check.value for check in checks if check.binding}
    for name in percentiles.keys() & JUDGED:
        assert figures[name] == pytest.approx(percentiles[name], rel=0.05), name


def test_a_system_resolves_a_median_far_below_the_tail():
    service = {"nodes": 1, "capacity": 2_000, "latency": {"p50": "1 ms", "p95": "300 ms"}}
    request = {"service": "web", "rate": 0.01, "p50": "2 ms"}
    checks = SystemPlan.of({"requests": {"get": request}, "services": {"web": service}}).evaluate().checks
    assert next(check.value for check in checks if check.target.metric.name == "p50") == pytest.approx(0.001, rel=0.02)


@pytest.mark.weekly
def test_long_pauses_fail_a_short_target(tmp_path):
    path = tmp_path / "pauses.toml"
    path.write_text(PAUSES, encoding="utf-8")
    (answer,) = json.loads(CliRunner().invoke(main, ["evaluate", str(path), "--json"]).stdout)
    cell = next(cell for cell in answer["promises"] if cell["promise"] == "read_p99")
    assert (cell["got"], cell["kept"]) == (pytest.approx(0.2, rel=0.02), False)
    assert CliRunner().invoke(main, ["check", str(path)]).exit_code == 1
