"""A real Dask scheduler, whose two worker processes are in another folder and cannot read the files of a plan."""

import os
import shutil
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from types import SimpleNamespace

import numpy as np
import pytest
from plans_with_files import write_plans
from scipy import stats

from scalemodel import capacity, read_plan, services
from scalemodel.cache import read_lru_curve
from scalemodel.consensus import RaftElection, election_downtime
from scalemodel.errors import InputError, InputTypeError
from scalemodel.latency import Exponential
from scalemodel.sweep import PointFailed, sweep

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    distributed = pytest.importorskip("distributed")
    options = {"n_workers": 2, "threads_per_worker": 1, "host": "127.0.0.1", "dashboard_address": None}
    any_port = {"dashboard_address": "127.0.0.1:0"}  # even without a dashboard, a scheduler takes port 8787
    with distributed.Client(processes=True, scheduler_kwargs=any_port, **options) as client:
        client.run(os.chdir, tmp_path_factory.mktemp("workers"))
        assert len(set(client.run(os.getpid).values()) - {os.getpid()}) == 2
        yield client


def test_workers_give_the_clients_verdict_and_forecast(client, tmp_path, monkeypatch):
    def answers(plan):  # a local function, so that the workers need not import this file
        return str(plan.evaluate()), str(plan.forecast(months=6)), bool(plan.evaluate().options)

    names = "history", "trace", "listing", "terraform"
    monkeypatch.chdir(write_plans(tmp_path / "plans"))
    expected = [answers(read_plan(f"{name}.toml")) for name in names]
    plans = [read_plan(f"{name}.toml") for name in names]
    monkeypatch.chdir(tmp_path)
    shutil.rmtree(tmp_path / "plans")
    assert client.gather([client.submit(answers, plan, pure=False) for plan in plans]) == expected
    assert all(has_options for *_, has_options in expected)


def test_the_simulations_take_the_client(client):
    web = services.Part("web", "store", nodes=2, latency=Exponential(0.01))
    system = services.System("Shop", (services.Request("GET /", 50, "web"),), {"web": web})
    election = RaftElection(3, timeout=(0.15, 0.3), heartbeat=0.075)
    for simulate in (
        lambda **where: services.simulate(system, duration=20, seeds=2, **where).to_frame(),
        lambda **where: capacity.simulate(
            50, capacity.Station(Exponential(0.01)), duration=20, seeds=2, **where
        ).to_frame(),
        lambda **where: election_downtime(election, 1000, **where).quantile([0.5, 0.99]),
    ):
        np.testing.assert_equal(np.asarray(simulate(executor=client)).tolist(), np.asarray(simulate()).tolist())


@pytest.mark.parametrize("form", ["client", "its executor", "a wrapper"])
def test_an_error_ends_with_its_cause(client, tmp_path, form):
    forms = {"client": client, "its executor": client.get_executor()}
    executor = forms.get(form, SimpleNamespace(get_executor=lambda: client.get_executor()))
    path = tmp_path / "size.txt"

    def read(name):
        with open(name, encoding="utf-8") as file:
            return {"size": int(file.read())}

    with pytest.raises(PointFailed, match="FileNotFoundError") as failure:  # which keeps the failed task alive
        sweep(read, {"name": [str(path)]}, None, executor=executor)
    for size in (5, 7):
        path.write_text(str(size), encoding="utf-8")
        assert sweep(read, {"name": [str(path)]}, None, executor=executor)["size"].tolist() == [size]
    del failure


def test_a_repaired_log_is_read(client, tmp_path):
    rows = [f"{1_800_000_000 + row},{row % 301}\n" for row in range(6000)]
    logs = ["time,key\n" + "".join(rows[server::2]) for server in (0, 1)]
    (tmp_path / "a.csv").write_text(logs[0], encoding="utf-8")
    (tmp_path / "b.csv").write_text(logs[1] + "1,2,3\n", encoding="utf-8")
    with pytest.raises(InputError, match=r"b\.csv") as failure:
        read_lru_curve(tmp_path, rate=0.5, executor=client)
    (tmp_path / "b.csv").write_text(logs[1], encoding="utf-8")
    assert read_lru_curve(tmp_path, rate=0.5, executor=client).at(100) == read_lru_curve(tmp_path, rate=0.5).at(100)
    del failure


def p99s(laws, executor):
    return sweep(lambda law: {"p99": float(law.icdf(0.99))}, {"law": laws}, None, executor=executor)["p99"].tolist()


def test_a_normal_does_not_arrive_as_the_standard_normal(client):
    normal = stats.Normal(mu=0.02, sigma=0.003)
    for law in (normal, stats.exp(normal), stats.truncate(normal, lb=0), stats.Mixture([normal])):
        with pytest.raises(InputTypeError, match=r"would send Normal\(mu=0.02, sigma=0.003\) to another process"):
            p99s([stats.Uniform(a=0, b=1), law], client)


def test_a_normal_among_a_notebooks_globals_is_refused_too(client):
    notebook = {"__name__": "__main__", "law": stats.Normal(mu=0.02, sigma=0.003)}
    exec("def tail(q): return float(law.icdf(q))\ndef row(q): return {'time': tail(q)}", notebook)
    with pytest.raises(InputTypeError, match="would send Normal"):
        sweep(notebook["row"], {"q": [0.99]}, None, executor=client)


def test_variables_that_survive_a_pickle_are_sent(client):
    assert p99s([stats.Uniform(a=0, b=1), stats.Normal()], client) == pytest.approx([0.99, 2.326348])
    grid = {"law": [stats.norm(0.02, 0.003)]}
    table = sweep(lambda law: {"p99": law.ppf(0.99)}, grid, None, executor=client)
    assert table["p99"].tolist() == pytest.approx([0.02 + 2.326348 * 0.003])


def test_an_executor_within_the_process_takes_a_normal():
    class AtOnce(Executor):
        def submit(self, function, /, *args):
            future = Future()
            future.set_result(function(*args))
            return future

    with ThreadPoolExecutor(1) as threads:
        for executor in (threads, AtOnce(), SimpleNamespace(get_executor=AtOnce)):
            assert p99s([stats.Normal(mu=0.02, sigma=0.003)], executor) == pytest.approx([0.02 + 2.326348 * 0.003])
