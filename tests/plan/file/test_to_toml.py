"""`to_toml` writes a file with the plan's verdict, or nothing."""

import os
import pickle
import shutil
import tomllib
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from paths import DATA, ROOT, TEST_PLANS
from scipy import stats
from support.full_disk import contents, fails_to_write
from support.made_series import series
from support.plans_with_files import PLANS, write_history, write_plans, write_prices

from scalemodel import Plan, latency, read_plan
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan.file.descriptions import saving

EXAMPLES = sorted([*ROOT.glob("notebooks/*.toml"), *DATA.rglob("*.toml"), *TEST_PLANS.glob("corpus/*.toml")])
SMALL = {
    "workload": {"rate": 9000, "peak": 1},
    "cluster": {"nodes": 3, "zones": 3, "capacity": 14_000},
    "placement": {"scheme": "jump"},
    "targets": {"utilisation": 0.7},
}
ODD_TEXTS = ['the "big" one', "back\\slash\\table", "two\nlines\r\n", "it's # 1 = [x]\t\x7f", "Zoë ☃", "p99.9 = '''"]


def small(**tables):
    return Plan.of(**SMALL | tables)


def assert_same_verdict(saved, plan, rel=1e-9):
    new, old = saved.evaluate(), plan.evaluate()
    assert (new.holds, new.months) == (old.holds, old.months)
    assert (1 + new.headroom, new.cost or 0) == pytest.approx((1 + old.headroom, old.cost or 0), rel=rel)


def traffic():
    times, load = series("2025-01-01", "2025-07-01", step=6 * 3600)
    return pd.Series(load, pd.to_datetime(times, unit="s"), name="rps")


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(write_plans(tmp_path / "plans"))
    return tmp_path / "plans"


@pytest.mark.parametrize("path", EXAMPLES, ids=lambda path: path.stem)
def test_an_example_comes_back_equal(path, tmp_path):
    plan = read_plan(path)
    assert read_plan(plan.to_toml(tmp_path / "saved.toml")) == plan


def test_the_file_reads_as_one_written_by_hand(tmp_path):
    plan = small(title="Carts", targets={"read_p99": 0.02, "write_p99": 1.0, "utilisation": 2 / 3, "tolerate": "zone"})
    assert plan.to_toml(str(tmp_path / "carts.toml")).read_text(encoding="utf-8") == (
        'title = "Carts"\n\n[workload]\nrate = 9_000\npeak = 1\n\n[cluster]\nnodes = 3\nzones = 3\ncapacity = 14_000\n'
        '\n[placement]\nscheme = "jump"\n\n[targets]\nread_p99 = "20 ms"\nwrite_p99 = "1 s"\n'
        'utilisation = 0.6666666666666666\ntolerate = "zone"\n'
    )
    assert CliRunner().invoke(main, ["check", str(tmp_path / "carts.toml")]).exit_code == int(not plan.evaluate().holds)


@pytest.mark.parametrize(
    "values",
    [
        {"growth": 1.5, "object_bytes": 40, "workload.objects": np.int64(10**6)},
        {"cluster.disk": 5e8, "cluster.network": 5e5},
        {"risks.down": {"node": 0.02}, "risks.repair": pd.Timedelta(seconds=30), "failures_per_year": 0.02},
        {"rate": {"p5": 8000, "p50": 9000, "p95": 12_000.5}},
        {"as_of": pd.Timestamp("2026-12-20"), "events": {"Black Friday": 150 / 100}},
        {"latency.read": 0.25, "clients.timeout": 120.0, "latency.write": {"p50": 0.2, "p99": np.float64(1.5)}},
    ],
    ids=lambda values: next(iter(values)),
)
def test_a_number_that_a_file_would_misread_gets_its_unit(values, tmp_path):
    plan = small().replace(**values)
    assert read_plan(plan.to_toml(tmp_path / "saved.toml")) == plan


@pytest.mark.parametrize("kind", PLANS)
def test_other_files_are_named_from_the_new_folder_also_after_chdir(kind, folder, tmp_path):
    plan = read_plan(f"{kind}.toml")
    os.chdir(tmp_path)
    text = plan.to_toml(Path("ci", "capacity", "saved.toml")).read_text(encoding="utf-8")
    assert '"../../plans/' in text
    assert os.listdir("ci/capacity") == ["saved.toml"]
    os.chdir("ci")
    assert_same_verdict(read_plan("capacity/saved.toml"), plan)


def test_values_from_terraform_stay_in_the_code(folder):
    plan = read_plan("terraform.toml")
    assert plan.value("machine")
    saved = tomllib.loads(plan.replace(rate=5000).to_toml("saved.toml").read_text(encoding="utf-8"))
    assert saved["cluster"] == {"from": {"file": "code.json", "resource": "aws_db_instance.orders"}}


def test_a_change_of_a_store_with_its_own_file_is_written_beside_that_files_name(folder):
    plan = read_plan("store.toml").replace(**{"data.nodes": 6})
    saved = tomllib.loads(plan.to_toml("saved.toml").read_text(encoding="utf-8"))
    assert saved["stores"]["data"] == {"plan": "history.toml", "nodes": 6}


@pytest.mark.parametrize("key", ["history", "workload.history", '"workload.history"'])
def test_alternatives_find_their_files_from_another_folder(key, folder, tmp_path):
    write_history("doubled.csv", 2)
    with Path("history.toml").open("a", encoding="utf-8") as file:
        file.write(f'[alternatives.doubled]\n{key} = "doubled.csv"\n[alternatives.larger]\nnodes = 6\n')
    os.chdir(tmp_path)
    plan = read_plan("plans/history.toml")
    expected = plan.compare().to_frame()["headroom"].tolist()
    changed = plan.replace(title="Changed")
    (tmp_path / "ci").mkdir()
    os.chdir("ci")
    assert read_plan(changed.to_toml("saved.toml")).compare().to_frame()["headroom"].tolist() == expected
    assert len(set(expected)) == 3


def test_alternatives_of_a_plan_from_python_find_their_files_after_chdir(folder):
    clusters = small(alternatives={"a": {"history": "traffic.csv"}})
    system = read_plan("store.toml").replace(alternatives={"a": {"stores.data": "listing.toml"}})
    os.chdir("..")
    for name, plan in {"cluster.toml": clusters, "system.toml": system}.items():
        (file,) = tomllib.loads(plan.to_toml(name).read_text(encoding="utf-8"))["alternatives"]["a"].values()
        assert file in ("plans/traffic.csv", "plans/listing.toml")


def test_an_alternative_that_removes_a_key_is_refused(tmp_path):
    with pytest.raises(InputError, match=r"cannot hold alternatives\.a\.utilisation \(got None\)"):
        small(alternatives={"a": {"utilisation": None, "nodes": 6}}).to_toml(tmp_path / "saved.toml")


def test_a_tilde_is_the_home_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for variable in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(variable, str(tmp_path / "home"))
    assert small().to_toml("~/saved.toml").samefile(tmp_path.joinpath("home", "saved.toml"))
    assert os.listdir() == ["home"]


def test_components_with_similar_names_keep_their_own_data(tmp_path):
    sizes = {"a b": 2, "a-b": 3}
    nodes = {name: pd.DataFrame({"node": list("xyz")[:count], "zone": "z"}) for name, count in sizes.items()}
    plan = Plan.of(
        requests={"page": {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 2, "capacity": 900, "latency": "5 ms", "calls": list(sizes)}},
        stores={name: {"system": "memcached", "from": nodes[name], "capacity": 9000} for name in sizes},
    )
    parts = read_plan(plan.to_toml(tmp_path / "saved.toml")).system.parts
    assert {name: parts[name].nodes for name in sizes} == sizes


@pytest.mark.parametrize(
    ("figures", "agree"),
    [
        ({"headroom": 0.503, "cost": 1003}, True),
        ({"headroom": 0.52}, False),
        ({"cost": 1010}, False),
        ({"holds": False}, False),
        ({"months": 11}, False),
    ],
    ids=str,
)
def test_unequal_plans_must_have_the_same_verdict(figures, agree):
    def plan_with(**values):
        verdict = SimpleNamespace(**{"holds": True, "months": 12, "headroom": 0.5, "cost": 1000} | values)
        return SimpleNamespace(evaluate=lambda: verdict)

    assert saving._agree(plan_with(), plan_with(**figures)) == agree


def test_a_changed_price_list_is_named(folder):
    plan = read_plan("prices.toml")
    write_prices("prices.csv", 1020)
    with pytest.raises(InputError, match=r"prices\.csv has changed"):
        plan.to_toml("saved.toml")


@pytest.mark.skipif(os.name == "nt", reason="a link needs a privilege")
def test_a_linked_folder_does_not_bend_the_relative_names(folder, tmp_path):
    (tmp_path / "far" / "away").mkdir(parents=True)
    Path("link").symlink_to(tmp_path / "far" / "away")
    plan = read_plan("listing.toml")
    assert read_plan(plan.to_toml("link/saved.toml")) == plan


def test_data_in_memory_goes_into_files_beside_the_plan(tmp_path):
    keys = pd.Series(np.random.default_rng(0).zipf(1.3, 5000) % 500).map("user:{}".format)
    nodes = pd.DataFrame({"node": list("abc"), "zone": list("xyz")})
    plan = small(workload={"history": traffic(), "trace": keys}, cluster={"from": nodes, "capacity": 14_000})
    plan.to_toml(tmp_path / "first" / "orders.toml")
    moved = shutil.move(tmp_path / "first", tmp_path / "second")
    assert sorted(os.listdir(moved)) == ["orders.toml", "orders_from.csv", "orders_history.csv", "orders_trace.csv"]
    assert_same_verdict(read_plan(moved / "orders.toml"), plan)


@pytest.mark.parametrize(
    "keys", [[text.strip() for text in ODD_TEXTS], ["007", "7", "7.0"], ["a,b", "c;d"], [7, 8, 9]], ids=str
)
def test_the_keys_of_a_trace_come_back_the_same(keys, tmp_path):
    plan = small(workload={"rate": 9000, "trace": pd.Series(keys * 200)})
    saved = read_plan(plan.to_toml(tmp_path / "saved.toml"))
    assert saved.workload.popularity.keys_at(np.arange(len(keys))).tolist() == (
        plan.workload.popularity.keys_at(np.arange(len(keys))).tolist()
    )


@pytest.mark.parametrize("keys", [[" a", "a"], ["NA", "b"], [b"a", b"\xff"]], ids=str)
def test_keys_that_csv_would_change_are_refused_with_advice_that_works(keys, tmp_path):
    log = pd.DataFrame({"key": keys * 200})
    with pytest.raises(InputError, match=r"keys of workload\.trace: save them with to_parquet"):
        small(workload={"rate": 9000, "trace": log}).to_toml(tmp_path / "saved.toml")
    assert os.listdir(tmp_path) == []
    log.to_parquet(tmp_path / "log.parquet")
    plan = small(workload={"rate": 9000, "trace": tmp_path / "log.parquet"})
    assert read_plan(plan.to_toml(tmp_path / "saved.toml")).workload.popularity.n == 2


@pytest.mark.parametrize("text", ODD_TEXTS)
def test_titles_and_keys_come_back_as_the_same_text(text, tmp_path):
    plan = Plan.of(
        title=text,
        requests={text: {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 2, "capacity": 900, "latency": "5 ms"}},
        events={text: 2},
        alternatives={text: {"web.nodes": 3}},
    )
    saved = read_plan(plan.to_toml(tmp_path / "saved.toml"))
    assert (saved, saved.title) == (plan, plan.title)
    tables = tomllib.loads((tmp_path / "saved.toml").read_text(encoding="utf-8"))
    assert [tables["title"], *tables["requests"], *tables["events"], *tables["alternatives"]] == [text] * 4


@pytest.mark.skipif(os.name == "nt", reason="Windows has no such file names")
@pytest.mark.parametrize("text", ODD_TEXTS)
def test_file_names_come_back_as_the_same_text(text, tmp_path):
    listing = tmp_path / f"{text}.csv"
    listing.write_text("node,zone\nn1,a\nn2,b\nn3,c\n", encoding="utf-8")
    plan = small(workload={"history": traffic()}, cluster={"from": listing, "capacity": 14_000})
    tables = tomllib.loads(plan.to_toml(tmp_path / f"{text}.toml").read_text(encoding="utf-8"))
    assert (tables["cluster"]["from"], tables["workload"]["history"]) == (f"{text}.csv", f"{text}_history.csv")


@pytest.mark.parametrize(
    "law",
    [
        latency.from_percentiles({0.05: 0.0004, 0.5: 0.001, 0.999: 0.025}),
        latency.LogNormal(0.002, 0.8),
        latency.Exponential(0.25),
        latency.Constant(0.001),
        latency.Uniform(0.001, 0.002),
        latency.Gamma(2.5, 0.001),
        latency.Weibull(0.001, 1.5),
        latency.Pareto(0.001, 3),
    ],
    ids=lambda law: type(law).__name__,
)
def test_a_latency_that_a_file_can_state_is_written_as_its_keys(law, tmp_path):
    saved = read_plan(small(latency={"read": law}).to_toml(tmp_path / "saved.toml"))
    assert saved.design.latency.read.quantile([0.1, 0.99]) == pytest.approx(law.quantile([0.1, 0.99]), rel=1e-12)


@pytest.mark.parametrize(
    "law", [np.linspace(0.001, 0.01, 500), stats.lognorm(1, scale=0.002)], ids=["samples", "scipy"]
)
def test_another_latency_is_refused_with_advice(law, tmp_path):
    with pytest.raises(InputError, match=r"cannot hold latency\.read .*state its percentiles"):
        small(workload={"history": traffic()}, latency={"read": law}).to_toml(tmp_path / "saved.toml")
    assert os.listdir(tmp_path) == []


OBSERVED = {
    "system": "cassandra",
    "workload": {"rate": 20_000, "peak": 1, "read_fraction": 0.7, "objects": 10**8, "object_bytes": "1 kB"},
    "cluster": {"nodes": 6, "zones": 3, "machine": "i4i.2xlarge"},
    "placement": {"scheme": "jump"},
    "observed": {"rate": 20_000, "nodes": 6, "machine": "i4i.2xlarge", "cpu": "40%"},
    "targets": {"utilisation": "70%"},
}


@pytest.mark.parametrize(
    "copy", [lambda plan: plan, lambda plan: pickle.loads(pickle.dumps(plan))], ids=["", "pickled"]
)
@pytest.mark.parametrize(
    "change",
    [
        {"nodes": 9},
        {"object_bytes": "40 kB"},
        {"read_fraction": 0.2},
        {"replicas": 5},
        {"machine": "i4i.4xlarge"},
        {"consistency.reads": "ONE"},
        {"capacity": 9000},
        {"system": "scylladb"},
        {"cache": {"objects": 10**6}},
        {"history": traffic()},
    ],
    ids=lambda change: next(iter(change)),
)
def test_a_changed_plan_keeps_its_calibration(change, copy, tmp_path):
    plan = copy(Plan.of(**OBSERVED).replace(**change))
    assert_same_verdict(read_plan(plan.to_toml(tmp_path / "saved.toml")), plan, rel=0.005)


def test_observed_gets_the_old_size_and_nothing_else(tmp_path):
    path = Plan.of(**OBSERVED).replace(object_bytes="40 kB", nodes=9, rate=5000).to_toml(tmp_path / "saved.toml")
    observed = tomllib.loads(path.read_text(encoding="utf-8"))["observed"]
    assert observed == OBSERVED["observed"] | {"workload": {"object_bytes": "1000 B"}}


@pytest.mark.parametrize(
    "change",
    [
        {"db.machine": "r6i.2xlarge"},
        {"db.object_bytes": "30 kB"},
        {"web.nodes": 12},
        {"web.capacity": 900},
        {"db.capacity": 9000},
    ],
)
def test_a_changed_system_keeps_its_calibrations(change, tmp_path):
    plan = read_plan(TEST_PLANS / "corpus" / "system_observed.toml").replace(**change)
    assert_same_verdict(read_plan(plan.to_toml(tmp_path / "saved.toml")), plan, rel=0.005)


@pytest.mark.parametrize("name", ["saved.toml", "saved_history.csv"])
def test_nothing_is_overwritten(name, tmp_path):
    (tmp_path / name).write_bytes(b"mine")
    with pytest.raises(FileExistsError, match=name):
        small(workload={"history": traffic()}).to_toml(tmp_path / "saved.toml")
    assert contents(tmp_path) == {name: b"mine"}


@pytest.mark.parametrize("line_ending", [b"\n", b"\r\n"])
def test_the_same_plan_can_be_saved_again(line_ending, tmp_path):
    path = small(workload={"history": traffic()}).to_toml(tmp_path / "saved.toml")
    for file in tmp_path.iterdir():
        file.write_bytes(line_ending.join(file.read_bytes().splitlines()) + line_ending)
    before = contents(tmp_path)
    assert small(workload={"history": traffic()}).to_toml(path) == path
    assert contents(tmp_path) == before


@pytest.mark.parametrize("name", ["saved.toml", "saved_history.csv"])
def test_a_missing_file_is_written_beside_an_equal_one(name, tmp_path):
    plan = small(workload={"history": traffic()})
    path = plan.to_toml(tmp_path / "saved.toml")
    before = contents(tmp_path)
    (tmp_path / name).unlink()
    plan.to_toml(path)
    assert contents(tmp_path) == before


def test_another_plan_or_history_is_never_overwritten(tmp_path):
    plan = small(workload={"history": traffic()})
    path = plan.to_toml(tmp_path / "saved.toml")
    before = contents(tmp_path)
    for name, change in {"saved.toml": {"nodes": 30}, "saved_history.csv": {"history": 2 * traffic()}}.items():
        with pytest.raises(FileExistsError, match=name):
            plan.replace(**change).to_toml(path)
        assert contents(tmp_path) == before


def test_an_error_keeps_the_equal_files_that_existed(tmp_path, monkeypatch):
    plan = small(workload={"history": traffic()})
    path = plan.to_toml(tmp_path / "saved.toml")
    path.unlink()
    before = contents(tmp_path)
    monkeypatch.setattr("scalemodel.plan.file.descriptions.saving._agree", lambda *plans: False)
    with pytest.raises(InputError, match="another verdict"):
        plan.to_toml(path)
    assert contents(tmp_path) == before


def test_a_full_disk_leaves_no_file(tmp_path):
    plan = small(workload={"history": traffic()})
    with fails_to_write(tmp_path / "saved_history.csv", size=1000):
        plan.to_toml(tmp_path / "saved.toml")


def test_a_file_that_has_changed_or_is_gone_is_named(folder):
    plan = read_plan("history.toml")
    before = sorted(os.listdir())
    write_history("traffic.csv", 3)
    with pytest.raises(InputError, match=r"traffic\.csv has changed since the plan was read"):
        plan.to_toml("new/folder/saved.toml")
    assert sorted(os.listdir()) == before
    Path("traffic.csv").unlink()
    with pytest.raises(InputError, match=r"traffic\.csv is gone"):
        plan.to_toml("saved.toml")


def test_a_file_that_was_only_written_again_is_no_obstacle(folder):
    plan = read_plan("history.toml")
    os.utime("traffic.csv", (1, 1))
    assert read_plan(plan.to_toml("saved.toml")) == plan


@pytest.mark.parametrize("price", [234.567, 234.56, 1234.567, 234])
def test_a_replaced_price_in_a_currency_is_saved(price, tmp_path):
    plan = Plan.of(**SMALL | {"cluster": SMALL["cluster"] | {"price": "€100 / month"}})
    plan = plan.replace(**{"cluster.price": price})
    plan.to_toml(tmp_path / "plan.toml")
    assert read_plan(tmp_path / "plan.toml").design.price == price
