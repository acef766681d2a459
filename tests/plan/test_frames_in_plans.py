"""A plan takes data in memory wherever it takes a file of data, and reads what pandas writes."""

import json
import pickle
import subprocess
import sys
from functools import partial

import numpy as np
import pandas as pd
import pytest
from paths import TEST_PLANS

import scalemodel as sm
from scalemodel._io.toml import context_lines
from scalemodel.errors import BAD_INPUT, InputError
from scalemodel.sweep import sweep

PLAN = sm.Plan.of(workload={"rate": 2000}, cluster={"nodes": 6, "zones": 3, "capacity": 5000})
TRAFFIC = pd.Series(2000.0, pd.date_range("2026-01-01", periods=120), name="rps")
KEYS = pd.Series(list("abacabad") * 50, name="key")
DURATIONS = pd.Series(pd.to_timedelta([1, 2, 3, 4, 5], unit="ms"))


def random_data(seed):
    """Return a history, a trace and nodes, each in one of the shapes that a notebook has."""
    rng = np.random.default_rng(seed)

    def one_of(*options):
        return options[rng.integers(len(options))]

    times = pd.date_range("2026-01-01", periods=400, freq=one_of("6h", "D"), tz=one_of(None, "UTC", "Europe/Berlin"))
    rates = pd.Series(rng.uniform(1000, 2000, 400), times.rename(one_of(None, "time")), name=one_of("rps", "rpm"))
    ids = pd.Series(rng.zipf(1.2, 2000) % 300)
    keys = one_of(ids, "user:" + ids.astype(str))
    log = pd.DataFrame({"key": keys, "size": 100 * ids, "op": rng.choice(["HGETALL", "GET", "SET"], 2000)})
    nodes = pd.DataFrame({"node": [f"db-{i}" for i in range(9)], "zone": [*"abc", *rng.choice(list("abc"), 6)]})
    return (
        one_of(rates, rates.rename(None), rates.to_frame(), rates.reset_index()),
        one_of(keys, keys.rename("customer"), log, log[ids > 1]),
        one_of(nodes, nodes.set_index("node"), nodes.set_index("node").zone, nodes.sort_values("zone")),
    )


def plan_with(history, trace, nodes):
    return sm.Plan.of(
        workload={"history": history, "trace": trace}, cluster={"from": nodes, "capacity": 5000}, cache={"objects": 20}
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(16))
@pytest.mark.weekly(unless=["4"])
def test_in_memory_equals_from_a_file(tmp_path, seed):
    tables = random_data(seed)
    files = [tmp_path / f"{name}.csv" for name in ("history", "trace", "nodes")]
    for table, file in zip(tables, files, strict=True):
        table.to_csv(file)
    plan = plan_with(*tables)
    for table in tables:
        table.iloc[:] = table.iloc[::-1].to_numpy()  # the plan has a copy
    for same_plan in (plan_with(*files), pickle.loads(pickle.dumps(plan)), plan.replace(capacity=5000)):
        assert same_plan == plan
        assert hash(same_plan) == hash(plan)
        pd.testing.assert_frame_equal(same_plan.evaluate().checks.to_frame(), plan.evaluate().checks.to_frame())
    assert plan != plan.replace(trace=KEYS)
    assert plan != plan.replace(history=TRAFFIC)


CALLS = []


def counted_call(plan, number, seed):
    CALLS.append(number)
    return {"nodes": plan.design.nodes}


@pytest.mark.slow
@pytest.mark.parametrize(("key", "column"), [("history", TRAFFIC), ("trace", KEYS), ("latency.read", DURATIONS)])
def test_a_stored_sweep_resumes_only_with_the_same_data(tmp_path, key, column):
    def run(values):
        plan = PLAN.replace(**{key: values})
        return sweep(partial(counted_call, plan), {"number": [1, 2]}, store=tmp_path)

    CALLS.clear()
    run(column)
    run(column.copy())
    assert CALLS == [1, 2]
    with pytest.raises(InputError):
        run(column.iloc[1:])


@pytest.mark.slow
def test_a_system_takes_data_too():
    plan = sm.Plan.of(
        workload={"history": TRAFFIC},
        requests={"read": {"rate": 1, "service": "api"}},
        services={"api": {"nodes": 3, "workers": 16, "latency": DURATIONS, "calls": ["pages", "db"]}},
        caches={"pages": {"nodes": 3, "workers": 16, "latency": "1 ms", "hits": {"trace": KEYS, "objects": 4}}},
        stores={"db": {"system": "cassandra", "from": random_data(0)[2], "capacity": 5000}},
    )
    assert plan.system.parts["api"].latency.mean() == pytest.approx(0.003)
    assert plan.system.parts["pages"].hits == pytest.approx(1 - 4 / 400)
    assert plan.system.parts["db"].nodes == 9
    assert pickle.loads(pickle.dumps(plan)) == plan != plan.replace(**{"api.latency": 2 * DURATIONS})


@pytest.mark.slow
def test_histories_can_be_compared():
    comparison = PLAN.compare(history=[TRAFFIC, 2 * TRAFFIC])
    single, double = comparison.to_frame().headroom
    assert 1 + single == pytest.approx(2 * (1 + double), rel=0.01)
    assert "data in memory" in json.dumps(comparison.to_dict())


def test_overrides_and_options_take_data(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text("workload = { rate = 1000 }\ncluster = { nodes = 3, capacity = 5000 }", encoding="utf-8")
    history = {"file": pd.DataFrame({"eu": TRAFFIC, "us": 3 * TRAFFIC}), "column": "us", "per": "1 min"}
    trace = {"file": pd.DataFrame({"id": range(400), "page": KEYS}), "column": "page"}
    workload = sm.read_plan(path, {"history": history, "trace": trace}).workload
    assert (workload.load.mean(), workload.popularity.n) == pytest.approx((100, 4))


@pytest.mark.parametrize(
    ("key", "value", "advice"),
    [
        ("history", TRAFFIC.reset_index(drop=True), "set_index"),
        ("history", TRAFFIC.astype(int).rename(None), "rename"),
        ("history", TRAFFIC.astype(int).rename(None).reset_index(), "rename"),
        ("trace", KEYS.value_counts(), "column of keys"),
        ("rate", TRAFFIC, "workload.history"),
        ("latency", DURATIONS, "read"),
        ("zones", pd.Series(list("aabb")), "value_counts"),
        ("machines", TRAFFIC.to_frame(), "to_csv"),
        ("latency.read", pd.Series([2.0, 9.0]), "to_timedelta"),
    ],
)
def test_a_refusal_names_the_call_that_works(key, value, advice):
    with pytest.raises(BAD_INPUT, match=advice):
        PLAN.replace(**{key: value})


@pytest.mark.parametrize("zone", [None, "America/New_York"])
@pytest.mark.parametrize("index_name", [None, "when"])
@pytest.mark.parametrize(("name", "rate"), [(None, 2000), ("requests_per_minute", 2000 / 60)])
@pytest.mark.parametrize("shape", [pd.Series.copy, pd.Series.reset_index])
def test_the_defaults_of_to_csv(tmp_path, zone, index_name, name, rate, shape):
    shape(TRAFFIC.tz_localize(zone).rename_axis(index_name).rename(name)).to_csv(tmp_path / "load.csv")
    assert PLAN.replace(history=tmp_path / "load.csv").workload.load.mean() == pytest.approx(rate)


@pytest.mark.parametrize("keys", [KEYS, KEYS.map(ord)])
def test_saved_counts_are_not_taken_for_requests(tmp_path, keys):
    keys.to_frame().groupby("key").size().to_csv(tmp_path / "counts.csv")
    with pytest.raises(InputError, match="counts per key"):
        PLAN.replace(trace=tmp_path / "counts.csv")


def test_lines_of_toml_say_how_to_save_data():
    assert "to_csv()" in context_lines({"workload.trace": PLAN.replace(trace=KEYS).value("trace")})


def test_the_csv_of_cloudwatchs_console(tmp_path):
    head = "Id,m1\nStatusCode,Complete\nMessages,\nFull label,AWS/ApiGateway Count\nLabel,Count\n"
    rows = "".join(f"{day:%Y/%m/%d} 00:00:00,{500 * 86_400}\n" for day in TRAFFIC.index)
    (tmp_path / "load.csv").write_text(head + rows, encoding="utf-8")
    plan = PLAN.replace(history={"file": tmp_path / "load.csv", "per": "1 d"})
    assert plan.workload.load.mean() == pytest.approx(500)


@pytest.mark.parametrize(
    ("text", "growth"),
    [
        ("4% per month", 0.601),
        ("4 %/month", 0.601),
        ("10% a quarter", 0.464),
        ("4% per year", 0.04),
        ("10%/month", 2.138),
    ],
)
def test_a_growth_and_a_bandwidth_name_their_period(tmp_path, text, growth):
    path = tmp_path / "plan.toml"
    path.write_text(
        f'workload = {{ rate = 9000, growth = "{text}" }}\ncluster = {{ nodes = 3, machine = "m6i.xlarge" }}\n'
        'observed = { rate = 9000, nodes = 3, machine = "m6i.xlarge", network = "27.9 GB per minute" }',
        encoding="utf-8",
    )
    plan = sm.read_plan(path)
    assert plan.workload.growth == PLAN.replace(growth=text).workload.growth == pytest.approx(growth, abs=5e-4)
    assert plan.value("observed.network") == pytest.approx(465e6)


@pytest.mark.weekly
def test_a_plan_from_a_file_imports_nothing_for_frames():
    code = "import sys, scalemodel; scalemodel.read_plan('scans.toml').evaluate(); print(*sys.modules)"
    modules = subprocess.check_output([sys.executable, "-c", code], cwd=TEST_PLANS, text=True).split()
    assert not {"pandas", "pyarrow", "scalemodel.workload.text_formats"}.intersection(modules)


def test_a_change_may_remove_the_keys_that_its_data_replaces():
    assert PLAN.replace(rate=None, history=2 * TRAFFIC).workload.load.mean() == pytest.approx(4000)
    assert PLAN.replace(hot_keys={"x": 0.1}).replace(hot_keys=None, trace=KEYS).workload.popularity.head(
        1
    ) == pytest.approx(0.5)


def test_zones_may_be_numbered():
    assert PLAN.replace(zones=pd.Series([1, 2, 3] * 3).value_counts()).design.sizes == ((3, 3, 3),)
