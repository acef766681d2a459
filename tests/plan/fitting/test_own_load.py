"""A fitted plan is valid, serves the load that the test served, and has only the errors below its capacity."""

from importlib import import_module

import numpy as np
import pytest
from paths import ROOT

from scalemodel.errors import InputError
from scalemodel.measured import Measurement, read, together
from scalemodel.plan import Plan, fit_plan, read_plan

WRK = """Running 10s test @ http://localhost:8080/
  2 threads and 8 connections
  Thread Stats   Avg      Stdev     Max   +/- Stdev
    Latency     4.00ms    1.00ms  12.00ms   70.00%
  {} requests in 10.00s, 2.00MB read
  Non-2xx or 3xx responses: {}
Requests/sec:   {}
"""


@pytest.fixture
def written(tmp_path):
    def of_log(log):
        (tmp_path / "plan.toml").write_text(fit_plan(log).to_toml(), encoding="utf-8")
        return read_plan(tmp_path / "plan.toml")

    return of_log


@pytest.fixture
def report(tmp_path):
    def of_counts(requests, failures, title=""):
        path = tmp_path / f"{requests}.txt"
        path.write_text(title + WRK.format(requests, failures, requests / 10), encoding="utf-8")
        return read(path)

    return of_counts


def stages(*rates):
    """Return even arrivals, for 100 s at each rate."""
    return np.concatenate([100 * stage + np.arange(100 * rate) / rate for stage, rate in enumerate(rates)])


def errors(log):
    return fit_plan(log).tables.get("risks", {}).get("errors", 0)


@pytest.mark.parametrize("rates", [(4, 4, 30), (4, 30, 4), (30, 4, 4)])
@pytest.mark.parametrize("share", [0, 0.05])
def test_errors_are_those_below_the_capacity(rates, share):
    """At 30 requests/s, the server rejects what exceeds its 10."""
    times = stages(*rates)
    numbers = np.arange(len(times))
    is_accepted = (np.array(rates)[(times // 100).astype(int)] < 10) | (numbers % 3 == 0)
    log = Measurement(np.where(is_accepted, 0.1, 0.001), times, ok=is_accepted & (numbers % 20 >= 20 * share))
    fitted = fit_plan(log)
    assert errors(log) == pytest.approx(share, abs=0.003)
    assert fitted.planned_capacity.estimate.value == pytest.approx(10 * (1 - share), rel=0.05)
    assert "above the capacity" in fitted.to_toml()


def test_the_timeouts_of_a_draining_queue_belong_to_the_overload():
    times = stages(5, 5, 14, 5, 5)
    wait = np.interp(times, [200, 300, 380], [0, 40, 0])
    assert errors(Measurement(np.minimum(0.1 + wait, 20), times, ok=wait < 20)) == 0


@pytest.mark.parametrize("fails", [lambda times: times * 20 % 10 < 0.5, lambda times: abs(times - 150) < 15])
def test_the_errors_of_a_steady_load_stay(fails):
    times = np.sort(np.random.default_rng(0).uniform(0, 300, 6000))
    assert errors(Measurement(np.full(6000, 0.01), times, ok=~fails(times))) == pytest.approx(
        fails(times).mean(), rel=1e-3
    )


def test_a_single_summary_keeps_its_share_and_several_leave_out_the_overload(report):
    assert errors(report(30_000, 20_000)) == pytest.approx(2 / 3, rel=1e-3)
    assert errors(together([report(4000, 40), report(30_000, 20_000)])) == pytest.approx(0.01)


@pytest.mark.parametrize("title", ["Run 1\n", "Namespace: ns-1\nNodes 3\n"])
def test_a_title_does_not_make_a_report_a_scrape(report, written, title):
    plan = written(report(20_000, 0, title))
    assert (plan.value("rate"), plan.value("peak")) == (2000, 1)


def test_a_short_test_of_slow_requests_serves_its_own_load(written):
    latencies = np.random.default_rng(0).uniform(0.7, 1.2, (5, 24))
    plan = written(Measurement(latencies.ravel(), (latencies.cumsum(axis=1) - latencies).ravel()))
    assert plan.evaluate().holds
    assert plan.design.capacity == pytest.approx(5 / 0.95, rel=0.05)


@pytest.mark.parametrize("seconds", [4000, 250_000], ids=["over 100", "over 1000"])
def test_a_small_site_with_a_high_peak_serves_it(written, seconds):
    times = np.sort(np.append(np.random.default_rng(0).uniform(0, seconds, 300), 2000 + np.arange(60) / 15))
    plan = written(Measurement(np.full(360, 0.04), times))
    assert plan.value("peak") > 100
    assert plan.workload.load.peak() == pytest.approx(15, rel=0.25)
    assert plan.evaluate().holds


@pytest.mark.parametrize("seed", [1097, 1129, 1145], ids=["late responses", "think time", "a peak of cheap pages"])
def test_users_who_log_in_together_do_not_raise_the_bound_above_the_capacity(seed, monkeypatch, tmp_path):
    """They saturate the server throughout, so the latency is never lower than at the peak."""
    monkeypatch.syspath_prepend(ROOT / "analysis" / "benchmarks")
    test = import_module("workloads.load_tests_labelled").labelled_profile(seed)
    fit = fit_plan(together(read(path, **test.options) for path in test.write(tmp_path)))
    assert fit.tables["cluster"]["capacity"] == pytest.approx(test.capacity, rel=0.1)


@pytest.mark.parametrize("label", ["GET /", np.tile(["GET /", "GET /cart"], 60)], ids=["one path", "two paths"])
def test_a_short_test_is_served_whatever_its_paths(written, label):
    latencies = np.random.default_rng(1).uniform(0.7, 1.2, (5, 24))
    starts = latencies.cumsum(axis=1) - latencies
    assert written(Measurement(latencies.ravel(), starts.ravel(), label=label)).evaluate().holds


def test_slow_requests_of_equal_paths_are_served_despite_one_late_response(written):
    rng = np.random.default_rng(0)
    times = 60 * np.sort(rng.random(1200))
    latencies = rng.lognormal(0, 0.6, 1200)
    latencies[-20] = 30
    assert written(Measurement(latencies, times, label=rng.choice(["GET /", "GET /cart"], 1200))).evaluate().holds


@pytest.mark.parametrize("seed", [1, 4])
def test_a_short_overload_that_free_workers_absorb_is_not_the_bound(seed):
    """Ninety workers of 3 s serve 30 requests/s. A spike of 14 s has 33."""
    rng = np.random.default_rng(seed)
    times = np.sort(rng.uniform(0, 120, 33 * 120))
    times = times[rng.random(len(times)) < np.where(abs(times - 60) < 7.2, 1, 0.4)]
    labels = np.array(["GET /a", "GET /b"])[rng.integers(0, 2, len(times))]
    free_at = np.zeros(90)
    latencies = []
    for time, work in zip(times, 3 * rng.lognormal(-0.125, 0.5, len(times)), strict=True):
        worker = free_at.argmin()
        free_at[worker] = max(free_at[worker], time) + work
        latencies.append(free_at[worker] - time)
    assert 25 < fit_plan(Measurement(np.array(latencies), times, label=labels)).tables["cluster"]["capacity"] < 30


def test_a_backlog_does_not_raise_the_bound():
    times = stages(20, 20, 20)
    times = np.where((times > 150) & (times < 155), 155 + (times - 150) / 10, times)
    assert fit_plan(Measurement(np.full(6000, 0.01), times)).tables["cluster"]["capacity"] < 27


def test_a_typed_peak_of_150_stays_ambiguous(tmp_path):
    (tmp_path / "plan.toml").write_text("workload = { rate = 1, peak = 150 }", encoding="utf-8")
    with pytest.raises(InputError, match="without a unit"):
        read_plan(tmp_path / "plan.toml")


def test_a_test_in_which_everything_failed_is_refused():
    with pytest.raises(InputError, match="shows no capacity"):
        fit_plan(Measurement(np.full(400, 0.01), stages(4), ok=False))


def test_errors_are_named_as_the_cause_of_downtime():
    plan = Plan.of(
        workload={"rate": 1000},
        cluster={"nodes": 6, "zones": 3, "capacity": 5000},
        risks={"errors": 0.01},
        targets={"availability": 0.999},
    )
    evaluation = plan.evaluate()
    text = " ".join(str(evaluation).split())
    assert "The largest cause of downtime is risks.errors (99.2%)" in text
    assert "Replace failed nodes" not in text
    steps = evaluation.explain("availability").to_frame().set_index("cause")["adds"]
    assert steps["errors"] == pytest.approx(-0.01, rel=0.001)


@pytest.mark.parametrize(("level", "is_named"), [("ONE", True), ("QUORUM", False)])
def test_data_loss_names_the_writes_that_one_replica_acknowledged(level, is_named):
    cluster = {"nodes": 6, "zones": 3, "capacity": 5000}
    plan = Plan.of(system="cassandra", workload={"rate": 1000}, cluster=cluster, consistency={"writes": level})
    assert ("can also lose the latest writes" in " ".join(str(plan.data_loss()).split())) == is_named
