"""At the load of a test, its fitted plan has the test's percentiles, pauses included, in every format."""

import itertools
import json

import numpy as np
import pandas as pd
import pytest
import simulated_load_tests as simulated
from click.testing import CliRunner
from simulated_load_tests import COURSES, LOGS, LOOPS, PAUSES, REPORTS, simulated_test

from scalemodel.cli import main
from scalemodel.measured import MeasuredLoad, Measurement, read
from scalemodel.measured.formats import READERS
from scalemodel.plan import Plan, fit_system, read_plan
from scalemodel.plan.questions.load_tests.fitted_percentiles import plan_percentiles
from scalemodel.services.state import SystemState

WITHOUT_LOAD_OR_LATENCY = {"hgrm", "openmetrics", "prometheus", "redis-monitor"}
TOLERANCE = 1.12


def cases(writers, courses, seeds, per_writer):
    """Return some kinds of test for each writer, so that all kinds occur. All seeds but the first are weekly."""
    kinds = list(itertools.product(PAUSES[::-1], LOOPS, courses))
    for seed in range(seeds):
        order = itertools.cycle(np.random.default_rng(seed).permutation(len(kinds)))
        for writer in [*writers] * per_writer:
            kind = kinds[next(order)]
            if writer is simulated.locust_history and kind[2] == "warm-up":
                continue  # its percentiles cover ten seconds, which blurs the end of a warm-up
            name = "-".join([writer.__name__, *kind, str(seed)])
            yield pytest.param(writer, seed, kind, id=name, marks=[pytest.mark.weekly] if seed else [])


def fitted_plan(tmp_path, text):
    (tmp_path / "result").write_text(text, encoding="utf-8")
    result = CliRunner().invoke(main, ["fit", str(tmp_path / "result")], catch_exceptions=False)
    assert result.exit_code == 0, result.output
    (tmp_path / "plan.toml").write_text(result.stdout, encoding="utf-8")
    return read_plan(tmp_path / "plan.toml")


def reads_at(plan, rate):
    state, *_ = plan.replace(**{"workload.rate": rate, "workload.peak": 1.0}).evaluate()._decision.states.values()
    return state.reads


def assert_percentiles(latency, test, shares):
    """Compare with the requests. A percentile can lie at the edge of a pause, so its rank has a tolerance too."""
    latencies = test.latency[test.is_usual]
    for share in shares:
        if (1 - share) * len(latencies) >= 15:
            margin = min(0.1, (1 - share) / 2)
            low, high = np.quantile(latencies, [share - margin, share + 0.8 * margin])
            assert low / TOLERANCE <= latency.quantile(share) <= high * TOLERANCE, share


def test_every_format_is_generated():
    assert {*LOGS.values(), *(kind for kind, _ in REPORTS.values())} == READERS.keys() - WITHOUT_LOAD_OR_LATENCY


@pytest.mark.slow
@pytest.mark.weekly(after=len(LOGS))
@pytest.mark.parametrize(("writer", "seed", "kind"), list(cases(LOGS, COURSES, seeds=4, per_writer=3)))
def test_the_plan_of_a_log_has_its_percentiles(tmp_path, writer, seed, kind):
    test = simulated_test(seed, *kind)
    plan = fitted_plan(tmp_path, writer(test))
    assert_percentiles(reads_at(plan, test.usual_rate), test, (0.5, 0.99, 0.999))
    if kind[2] == "constant":
        assert plan.workload.load.mean() == pytest.approx(test.usual_rate, rel=0.05)


@pytest.mark.slow
@pytest.mark.parametrize(("writer", "seed", "kind"), list(cases(REPORTS, ["constant"], seeds=6, per_writer=1)))
def test_the_plan_of_a_report_has_its_percentiles(tmp_path, writer, seed, kind):
    test = simulated_test(seed, *kind)
    plan = fitted_plan(tmp_path, writer(test))
    rate = min(test.usual_rate, plan.workload.load.mean())  # a report may round its rate down, and shows no more
    assert_percentiles(reads_at(plan, rate), test, REPORTS[writer][1])


@pytest.mark.slow
@pytest.mark.parametrize("pauses", PAUSES)
def test_a_plan_that_is_given_the_latencies_has_their_percentiles(pauses):
    test = simulated_test(0, pauses, "open", "constant")
    latency = {"read": pd.Series(pd.to_timedelta(test.latency, unit="s"))}
    cluster = {"nodes": 1, "capacity": 7 * test.usual_rate}
    plan = Plan.of(workload={"rate": test.usual_rate}, cluster=cluster, latency=latency)
    assert_percentiles(reads_at(plan, test.usual_rate), test, (0.5, 0.99, 0.999))


@pytest.mark.slow
@pytest.mark.weekly(unless=["frequent-thinking"])
@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("pauses", PAUSES)
def test_a_fitted_system_has_the_percentiles_of_its_traces_or_says_that_it_does_not(tmp_path, pauses, loop):
    test = simulated_test(0, pauses, loop, "constant")
    spans = [
        {
            "traceId": f"{number:x}",
            "id": "1",
            "name": "GET /",
            "kind": "SERVER",
            "localEndpoint": {"serviceName": "web"},
        }
        | {"timestamp": round(1e6 * start), "duration": round(1e6 * latency)}
        for number, (start, latency, _) in enumerate(test.rows(), 1)
    ]
    (tmp_path / "traces.json").write_text(json.dumps(spans), encoding="utf-8")
    fitted = fit_system(tmp_path / "traces.json")
    assert_percentiles(fitted.plan.system.parts["web"].latency, test, (0.5, 0.99, 0.999))
    if not any(note.startswith("Not reproduced") for note in fitted.notes):
        assert_percentiles(SystemState(fitted.plan.system).response("GET /"), test, (0.5, 0.99))


def paused_requests(rate, seconds, pause_starts, pause_seconds=1.0):
    """Return the times and latencies of evenly spaced requests of 3 ms, which wait for the end of a pause."""
    times = np.arange(rate * seconds) / rate + 0.001
    waits = sum(
        (start + pause_seconds - times) * (abs(times - start - pause_seconds / 2) < pause_seconds / 2)
        for start in pause_starts
    )
    return times, 0.003 + waits


@pytest.mark.parametrize("pause_starts", [(15, 35, 45), (5, 25, 58.5)])
def test_three_pauses_of_a_second_set_the_p99(pause_starts):
    """Of 2,400 requests, 120 wait for up to a second, and 24 of these for more than 0.8 s."""
    times, latencies = paused_requests(40, 60, pause_starts)
    load = MeasuredLoad(Measurement(latencies, times))
    assert plan_percentiles(load.at_low_load())["p99"] == pytest.approx(0.8, rel=0.03)


def test_a_pause_without_responses_is_no_gap_between_runs_and_no_peak():
    times, latencies = paused_requests(400, 60, [30], pause_seconds=5)
    load = MeasuredLoad(Measurement(latencies, np.floor(times)))
    assert (len(load.pauses), load.rate.value, load.peak) == (0, pytest.approx(400, rel=0.02), None)


def test_pauses_count_after_a_ramp_up():
    times, latencies = paused_requests(200, 60, (25, 35, 45))
    is_sent = np.random.default_rng(0).random(len(times)) < times / 12
    load = MeasuredLoad(Measurement(latencies[is_sent], times[is_sent]))
    assert plan_percentiles(load.at_low_load())["p99"] == pytest.approx(0.82, rel=0.03)


def test_a_run_with_a_pause_counts_like_another_at_the_same_rate(tmp_path):
    tests = [simulated_test(0, "none", "open", "constant")] * 2
    tests[1] = tests[0]._replace(latency=np.where(abs(tests[0].start - 30) < 3, 2.0, tests[0].latency))
    (tmp_path / "runs").write_text("".join(map(simulated.hey_report, tests)), encoding="utf-8")
    assert MeasuredLoad(read(tmp_path / "runs")).at_low_load().percentile(0.999)[0] == pytest.approx(2, rel=0.01)


def test_an_overload_at_a_constant_rate_is_no_pause():
    times = np.arange(6000) / 100
    load = MeasuredLoad(Measurement(0.003 + 0.1 * np.maximum(times - 30, 0), times))
    assert load.at_low_load().percentile(1)[1] == pytest.approx(0.003, rel=1e-12, abs=0)


def test_a_report_that_ends_at_p95_keeps_the_pauses_that_it_shows(tmp_path):
    trend = {"min": 1, "med": 3, "p(90)": 5, "p(95)": 400, "max": 2000}
    metrics = {"http_reqs": {"count": 6000, "rate": 100}, "http_req_duration": trend}
    (tmp_path / "k6.json").write_text(json.dumps({"metrics": metrics}), encoding="utf-8")
    assert plan_percentiles(read(tmp_path / "k6.json")) == pytest.approx({"p50": 0.003, "p90": 0.005, "p95": 0.4})


def test_a_wide_bucket_far_above_the_others_is_kept():
    sample = Measurement([0.008, 0.02, 0.5], high=[0.016, 0.0216, 2.5], count=[800, 160, 40])
    assert 0.5 < plan_percentiles(sample)["p99"] < 2.5


@pytest.mark.parametrize("section", ["ALL STATS", "BEST RUN RESULTS"])
@pytest.mark.parametrize("length", [{"Seconds": 60}, {"Requests per client": 30_000}])
def test_memtier_without_a_runtime(tmp_path, section, length):
    buckets = [{"<=msec": time, "percent": percent} for time, percent in ((1, 5), (2, 55), (4, 99), (9, 100))]
    command = {"Ops/sec": 50_000, "Latency": 2.0}
    stats = {"Sets": command, "Gets": command, "Totals": {"Ops/sec": 100_000}, "SET": buckets, "GET": buckets}
    report = {"configuration": {"clients": 50, "threads": 4}, "run information": length, section: stats}
    (tmp_path / "run.json").write_text(json.dumps(report), encoding="utf-8")
    load = MeasuredLoad(read(tmp_path / "run.json"))
    assert (load.rate.value, load.seconds, load.read_fraction.value) == pytest.approx((100_000, 60, 0.5))
    assert plan_percentiles(load.at_low_load("read"))["p99"] == pytest.approx(0.004)


@pytest.mark.parametrize("kind", ["auto", "redis-benchmark"])
def test_redis_benchmark_without_latencies_names_the_version_that_has_them(tmp_path, kind):
    (tmp_path / "run.csv").write_text('"PING_INLINE","81000.50"\n"MSET (10 keys)","52000.00"\n', encoding="utf-8")
    with pytest.raises(ValueError, match=r"writes no latencies before version 6\.2"):
        read(tmp_path / "run.csv", kind)
