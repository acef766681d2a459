"""A plan from measurements: of simulated servers, whose numbers are known, and of a real one."""

import time
import tomllib

import numpy as np
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from live_server import serving, step_test
from paths import GOLDEN
from simulated_node import worked
from wording import starts_with

from scalemodel.capacity import MMc
from scalemodel.cli import main
from scalemodel.latency import Exponential
from scalemodel.measured import Measurement
from scalemodel.plan import fit_plan, read_plan, simulate_scenarios
from scalemodel.plan.questions.load_tests.fitted_popularity import zipf_exponent
from scalemodel.workload import ConstantLoad, Trace, Zipf


@pytest.fixture(scope="module")
def step():
    """A step test of four workers that take 10 ms each: 400 requests per second at most."""
    parts = [
        worked(clients, 30.0, Exponential(0.010), 4) + np.array([30.0 * i, 0])
        for i, clients in enumerate([1, 2, 3, 4, 6, 8, 12])
    ]
    time, latency = np.concatenate(parts).T
    label = np.where(np.random.default_rng(0).random(len(time)) < 0.7, "GET /", "PUT /")
    return Measurement(latency, time, label=label.tolist())


@pytest.mark.weekly
def test_the_capacity_and_the_latency_of_known_servers_are_found(step):
    found = fit_plan(step)
    low, value, high = found.capacity.estimate
    assert low < 400 < high
    assert value == pytest.approx(400, rel=0.03)
    assert found.laws["read"].quantile(0.5) == pytest.approx(0.010 * np.log(2), rel=0.1)
    assert found.laws["read"].quantile(0.99) == pytest.approx(0.010 * np.log(100), rel=0.2)
    assert found.load.read_fraction.value == pytest.approx(0.7, abs=0.01)


def test_the_fitted_capacity_scales_with_operations_per_node(step):
    assert fit_plan(step, nodes=3, operations=2.3).capacity.estimate.value == pytest.approx(
        fit_plan(step).capacity.estimate.value * 2.3 / 3
    )


@pytest.mark.weekly
def test_the_fitted_toml_is_a_valid_plan(step, tmp_path):
    path = tmp_path / "fitted.toml"
    path.write_text(fit_plan(step).to_toml(), encoding="utf-8")
    plan = read_plan(path)
    assert set(plan.uncertain) >= {"workload.peak", "cluster.capacity"}
    assert plan.design.latency.read.quantile(0.5) == pytest.approx(0.010 * np.log(2), rel=0.1)
    assert 0 <= simulate_scenarios(plan, worlds=64).kept <= 1, "every world that the quantiles allow is a plan"
    assert fit_plan(step).plan.evaluate().verdict == plan.evaluate().verdict


@pytest.mark.slow
def test_a_constant_load_gives_only_a_lower_bound_on_capacity():
    times = ConstantLoad(100.0).arrivals(300.0)
    found = fit_plan(Measurement(np.full(len(times), 0.002), times))
    assert "at least" in found.capacity.note
    assert found.tables["workload"]["peak"] == 1


def test_the_exponent_of_a_trace_lies_in_its_interval():
    keys = Zipf(10_000, 0.9).sample(200_000, seed=3)
    found = zipf_exponent(Trace(keys))
    assert found.low < 0.9 < found.high
    assert found.high - found.low < 0.1


@pytest.mark.weekly
def test_keys_that_are_requested_equally_often_have_no_exponent(step):
    """Each of 100 keys in turn, as many load tests ask: popularity does not fall with the rank."""
    text = fit_plan(step, trace=Trace(np.arange(5000) % 100)).to_toml()
    assert "alpha = 0.0 " in text


@pytest.mark.weekly
def test_the_capacity_of_a_real_server_is_found():
    """Four workers, and reads of 8 ms and writes of 14 ms, if the machine has time for them."""
    took = []

    def answer(method, path, headers, rng):
        start = time.perf_counter()
        time.sleep(0.008 if method == "GET" else 0.014)
        took.append(time.perf_counter() - start)
        return 200, b"ok"

    for _ in range(3):
        took.clear()
        with serving(answer, workers=4) as url:
            rows = step_test(url, [1, 2, 4, 8, 12], 1.5)
        at, latency, label, ok, _ = zip(*rows, strict=True)
        told = np.mean([0.008 if each.startswith("GET") else 0.014 for each in label])
        if np.mean(took) < 1.05 * told:
            break
    else:
        pytest.skip(f"the machine is busy: what should take {told:.4f} s takes {np.mean(took):.4f} s")
    found = fit_plan(Measurement(latency, at, ok, label=list(label)))
    assert found.capacity.estimate.value == pytest.approx(4 / told, rel=0.25)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["40.0", "320.0"])
@pytest.mark.parametrize("rate", [40.0, 120.0, 240.0, 320.0])
def test_the_plan_predicts_the_latency_at_untested_loads(step, rate):
    """It was fitted to clients that wait for their answers, and is asked for requests that come at random."""
    plan = fit_plan(step).plan.replace(**{"workload.rate": rate, "workload.peak": 1.0})
    (state, *_) = plan.evaluate()._decision.states.values()
    known = MMc(rate, 100.0, 4).response.quantile(0.95)
    assert float(state.reads.quantile(0.95)) == pytest.approx(float(known), rel=0.2)


@pytest.mark.weekly
def test_the_command_prints_a_plan(step, tmp_path):
    log, plan = tmp_path / "log.csv", tmp_path / "plan.toml"
    step.to_frame()[["time", "latency", "label", "ok"]].to_csv(log, index=False)
    answer = CliRunner().invoke(main, ["fit", str(log), str(log), "--nodes", "3"])
    assert answer.exit_code == 0, answer.output
    plan.write_text(answer.output, encoding="utf-8")
    assert read_plan(plan).design.nodes == 3
    answer = CliRunner().invoke(main, ["fit", str(log), "--reads", "("])
    assert answer.exit_code == 2
    assert starts_with(answer.output, snapshot("scalemodel: reads must be a regular expression (got '(')"))


@pytest.mark.slow
def test_the_requests_of_locust_count_once(tmp_path):
    """All four files of one run are about the same requests."""
    (tmp_path / "locust_exceptions.csv").write_text("Count,Message,Traceback,Nodes\n", encoding="utf-8")
    paths = [str(GOLDEN / "measured" / f"locust_{name}.csv") for name in ("stats_history", "stats", "failures")]
    paths.append(str(tmp_path / "locust_exceptions.csv"))
    alone, together = (CliRunner().invoke(main, ["fit", *given]).stdout for given in (paths[:1], paths))
    assert tomllib.loads(together) == tomllib.loads(alone) != {}
    assert together.count("# skipped locust_") == 3
