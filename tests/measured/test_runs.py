"""Several runs, appended to one file or kept in several, and fitted results against what their files say."""

import json
import re
import tomllib

import numpy as np
import pytest
import reports
import samples
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import GOLDEN
from wording import says

from scalemodel.cli import main
from scalemodel.measured import MeasuredLoad, Measurement, read, together
from scalemodel.measured.file_sets import read_files
from scalemodel.measured.formats import READERS
from scalemodel.plan import Plan, fit_plan
from scalemodel.plan.questions.load_tests.fitted_percentiles import plan_percentiles

START = 1_800_000_000


def wrk(users, rate, seconds, ms):
    return (
        f"Running {seconds}s test @ http://shop/\n  2 threads and {users} connections\n"
        f"  Thread Stats   Avg      Stdev     Max   +/- Stdev\n    Latency {ms:.2f}ms 1.00ms {4 * ms:.2f}ms 88.00%\n"
        f"  Latency Distribution\n     50% {ms:.2f}ms\n     90% {1.5 * ms:.2f}ms\n     99% {2 * ms:.2f}ms\n"
        f"  {rate * seconds} requests in {seconds}.00s, 11.44MB read\nRequests/sec: {rate}.00\n"
    )


def ab(users, rate, seconds, ms):
    return (
        f"This is ApacheBench, Version 2.3\nConcurrency Level: {users}\nTime taken for tests: {seconds}.000 seconds\n"
        f"Complete requests: {rate * seconds}\nTime per request: {ms:.3f} [ms] (mean)\n"
        f"Percentage of the requests served within a certain time (ms)\n  50% {ms:.0f}\n  99% {2 * ms:.0f}\n"
        f" 100% {4 * ms:.0f} (longest request)\n"
    )


def hey(users, rate, seconds, ms):
    return (
        f"\nSummary:\n  Total: {seconds}.0000 secs\n  Slowest: {4e-3 * ms:.4f} secs\n  Requests/sec: {rate}.0000\n"
        f"  50% in {1e-3 * ms:.4f} secs\n  99% in {2e-3 * ms:.4f} secs\n  [200] {rate * seconds} responses\n"
    )


def ycsb(users, rate, seconds, ms):
    return (
        f"[OVERALL], RunTime(ms), {1000 * seconds}\n[READ], Operations, {rate * seconds}\n"
        f"[READ], 50thPercentileLatency(us), {1000 * ms}\n[READ], 99thPercentileLatency(us), {2000 * ms}\n"
    )


def redis(users, rate, seconds, ms, command="GET"):
    return (
        f"====== {command} ======\n  {rate * seconds} requests completed in {seconds}.00 seconds\n"
        f"  {users} parallel clients\nLatency by percentile distribution:\n100.000% <= {4 * ms:.3f} milliseconds\n"
        f"Summary:\n  throughput summary: {rate}.00 requests per second\n  latency summary (msec):\n"
        f"  avg min p50 p95 p99 max\n  {ms} 0.1 {ms} {1.5 * ms} {2 * ms} {4 * ms}\n"
    )


def stress(users, rate, seconds, ms):
    return (
        f"Running READ with {users} threads\nResults:\nOp rate : {rate} op/s\nLatency median : {ms}.0 ms\n"
        f"Latency 99th percentile : {2 * ms}.0 ms\nTotal partitions : {rate * seconds}\n"
        f"Total operation time : 00:00:{seconds}\n\nEND\n"
    )


def vegeta_text(users, rate, seconds, ms):
    return (
        f"Requests [total, rate] {rate * seconds}, {rate}\nDuration [total, attack, wait] {seconds}s, {seconds}s, 1ms\n"
        f"Latencies [mean, 50, 99] {ms}ms, {ms}ms, {2 * ms}ms\nSuccess [ratio] 100%\nStatus [code:count] 200:1\n"
    )


def vegeta_json(users, rate, seconds, ms, **more):
    latencies = {"50th": ms * 1e6, "99th": ms * 2e6, "max": ms * 4e6}
    return json.dumps(
        {"latencies": latencies, "requests": rate * seconds, "duration": seconds * 1e9, "success": 1} | more
    )


def k6(users, rate, seconds, ms):
    metrics = {"http_reqs": {"count": rate * seconds, "rate": rate}, "http_req_duration": {"med": ms, "p(99)": 2 * ms}}
    return json.dumps({"metrics": metrics}, indent=1)


def memtier(users, rate, seconds, ms):
    gets = {"Count": rate * seconds, "Ops/sec": rate, "Percentile Latencies": {"p50.00": ms, "p99.00": 2 * ms}}
    return json.dumps({"ALL STATS": {"Gets": gets}}, indent=1)


def gatling(users, rate, seconds, ms):
    stats = {"numberOfRequests": {"total": rate * seconds, "ok": rate * seconds, "ko": 0}}
    times = {"minResponseTime": 1, "maxResponseTime": 4 * ms, "percentiles1": ms, "percentiles2": ms}
    times |= {"percentiles3": 2 * ms, "percentiles4": 2 * ms}
    stats |= {name: {"ok": value} for name, value in times.items()}
    return json.dumps({"stats": stats | {"meanNumberOfRequestsPerSecond": {"total": rate}}})


def locust(users, rate, seconds, ms):
    header = "Type,Name,Request Count,Failure Count,Min Response Time,Max Response Time,Requests/s,50%,99%\n"
    return f"{header}GET,/,{rate * seconds},0,1,{4 * ms},{rate},{ms},{2 * ms}\n"


REPORTS = (wrk, ab, hey, ycsb, redis, stress, vegeta_text, vegeta_json, k6, memtier, gatling, locust)
STEPS = ((10, 2000, 30, 5), (100, 3100, 10, 32))
"""Users, requests per second, seconds and median in ms."""


def write(folder, *texts):
    paths = [folder / f"run{number}" for number in range(len(texts))]
    for path, text in zip(paths, texts, strict=True):
        path.write_text(text, encoding="utf-8")
    return paths


def fit(*arguments):
    return CliRunner().invoke(main, ["fit", *map(str, arguments)], catch_exceptions=False)


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("appended", [False, True])
@pytest.mark.parametrize("report", REPORTS)
def test_runs_are_steps_of_one_test(tmp_path, report, appended):
    texts = [report(*step) for step in STEPS]
    fitted = fit_plan(read_files(write(tmp_path, *(["".join(texts)] if appended else texts))))
    assert fitted.load.rates == pytest.approx([2000, 3100])
    assert fitted.load.rate.value == pytest.approx(91_000 / 40)
    assert fitted.planned_capacity.estimate.value == pytest.approx(3100)
    latency = fitted.tables["latency"]["read"]
    assert (latency["p50"], latency["p99"]) == pytest.approx((0.005, 0.010))


@pytest.mark.parametrize("report", [wrk, ab, ycsb, redis, hey])
def test_lines_of_a_shell_loop_between_reports_are_ignored(tmp_path, report):
    (path,) = write(tmp_path, "".join(f"--- {step[0]} users\n{report(*step)}" for step in reversed(STEPS)))
    assert MeasuredLoad(read(path)).rates == pytest.approx([3100, 2000])


def test_rates_are_added_if_the_user_says_so(tmp_path):
    sweep = "".join(wrk(*step) for step in STEPS)
    paths = write(tmp_path, sweep, sweep, wrk(*STEPS[0]))
    assert tomllib.loads(fit(*paths[:2], "--concurrent").stdout)["cluster"]["capacity"] == 6200
    assert MeasuredLoad(read_files(paths[:2])).rates == pytest.approx([2000, 3100] * 2)
    assert "the same number of runs (got 1 and 2)" in fit(*paths, "--concurrent").stderr


@pytest.mark.parametrize(("second", "rates"), [("01", [5100]), ("40", [2000, 3100])])
def test_rates_are_added_if_timestamps_say_so(tmp_path, second, rates):
    first = vegeta_json(10, 2000, 30, 5, earliest="2027-01-15T08:00:00Z")
    other = vegeta_json(10, 3100, 30, 5, earliest=f"2027-01-15T08:00:{second}Z")
    assert MeasuredLoad(read_files(write(tmp_path, other, first, first))).rates == pytest.approx(rates)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("header", ["response-time,status-code,offset", "latency_s,status,time"])
def test_logs_without_a_clock_follow_each_other(tmp_path, header):
    logs = [f"{header}\n" + "".join(f"0.01,200,{i / rate}\n" for i in range(10 * rate)) for rate in (20, 60)]
    paths = write(tmp_path, *logs, "".join(logs))
    for measured in (read_files(paths[:2]), read(paths[2])):
        assert MeasuredLoad(measured).rate.value == pytest.approx(40, rel=0.01)
        assert "--concurrent" in measured.notes[-1]
    assert MeasuredLoad(read(paths[2], concurrent=True)).rate.value == pytest.approx(80, rel=0.01)


@pytest.mark.slow
def test_commands_that_ran_for_different_times_are_mixed(tmp_path):
    (path,) = write(tmp_path, redis(50, 80_000, 7, 0.35, "SET") + redis(50, 70_000, 8, 0.9))
    fitted = fit_plan(read(path))
    assert fitted.load.rate.value == fitted.capacity.estimate.value == pytest.approx(1_120_000 / 15)
    assert fitted.capacity.note.startswith("at least"), "a slower command is not a higher load"
    assert [fitted.tables["latency"][side]["p50"] for side in ("write", "read")] == pytest.approx([0.00035, 0.0009])


@pytest.mark.slow
def test_appended_logs_whose_counts_or_clocks_restart(tmp_path):
    history = (GOLDEN / "measured" / "locust_stats_history.csv").read_text(encoding="utf-8")
    log = reports.hdr_log(1)
    later = re.sub(r"(?m)^1797509", "1797609", history), log.replace(str(reports.START), str(reports.START + 40))
    scrape, latencies = samples.scrape()
    paths = write(tmp_path, history + later[0], log + later[1], scrape * 2)
    assert read(paths[0]).requests == 2 * 1640
    assert (read(paths[1]).requests, read(paths[1]).duration) == (4000, 80)
    assert read(paths[2]).requests == len(latencies)


def pgbench_log(rate=50, seconds=40, every=1):
    return "".join(
        f"0 {i + 1} {4000 + i % 7} 0 {START + i // rate} {i % rate * 10**6 // rate}\n"
        for i in range(0, rate * seconds, every)
    )


LOGS = {name: reports.FILES[name] for name in ("vegeta.csv", "vegeta.json", "access.log", "run.jtl", "german.csv")}
LOGS |= {"pgbench": pgbench_log(), "simulation.log": reports.gatling_log(), "hdr": reports.hdr_log(1)}
LOGS["relative"] = "time,latency_ms\n" + "".join(f"{i / 50},{took}\n" for i, took in enumerate(reports.TOOK))
HEADER_LINES = {"run.jtl": 1, "german.csv": 1, "simulation.log": 2, "hdr": 2, "relative": 1}


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["0-vegeta.csv", "0-pgbench"])
@pytest.mark.parametrize("name", LOGS)
@pytest.mark.parametrize("seed", range(4))
def test_splitting_a_run_over_files_changes_nothing(tmp_path, name, seed):
    """Even seeds cut the log into pieces, as rotation does. Odd seeds deal its lines out, as threads do."""
    rng, lines = np.random.default_rng(seed), LOGS[name].splitlines(keepends=True)
    header, body = lines[: HEADER_LINES.get(name, 0)], np.array(lines[HEADER_LINES.get(name, 0) :])
    files = rng.permutation(np.append(np.arange(4), rng.integers(4, size=len(body) - 4)) % (2 + seed % 3))
    files = files if seed % 2 else np.sort(files)
    texts = ["".join([*header, *body[files == number]]) for number in rng.permutation(files.max() + 1)]
    whole, *pieces = write(tmp_path, LOGS[name], *texts)
    split = read_files(pieces)
    if name == "relative" and seed % 2:  # no clock says that they overlapped
        assert "--concurrent" in split.notes[-1]
        split = read_files(pieces, concurrent=True)
    if name == "pgbench" and seed % 2:  # a thread has whole clients; a client with gaps was sampled
        assert says(split.notes[0], snapshot("the log is sampled"))
        return
    expected, actual = MeasuredLoad(read(whole)), MeasuredLoad(split)
    assert (split.requests, split.failures) == (expected.everything.requests, expected.everything.failures)
    assert actual.rate.value == pytest.approx(expected.rate.value, rel=0.01)
    assert plan_percentiles(actual.at_low_load()) == pytest.approx(plan_percentiles(expected.at_low_load()), rel=0.01)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("seed", range(6))
def test_any_grouping_of_reports_into_files_gives_the_same_result(tmp_path, seed):
    rng = np.random.default_rng(seed)
    steps = [(2**i, *rng.integers((100, 5, 2), (5000, 60, 40)).tolist()) for i in range(6)]
    texts = np.array([REPORTS[2 * seed](*step) for step in steps])
    pieces = np.split(texts, np.sort(rng.choice(np.arange(1, 6), 2, replace=False)))
    whole, *paths = write(tmp_path, "".join(texts), *map("".join, pieces))
    assert read_files(paths).to_frame().equals(read(whole).to_frame())
    assert MeasuredLoad(read(whole)).rates == pytest.approx([step[1] for step in steps])


def test_cumulative_counts_that_continue_in_another_file_count_once(tmp_path):
    header, *rows = (
        (GOLDEN / "measured" / "locust_stats_history.csv").read_text(encoding="utf-8").splitlines(keepends=True)
    )
    cut = next(i for i, row in enumerate(rows) if row.startswith("1797509508"))
    measured = read_files(write(tmp_path, "".join([header, *rows[:cut]]), "".join([header, *rows[cut:]])))
    assert measured.requests == pytest.approx(1640, rel=0.03)
    exports = reports.otel().splitlines(keepends=True)
    for cut in (1, 2, 3):
        measured = read_files(write(tmp_path, "".join(exports[:cut]), "".join(exports[cut:])))
        assert MeasuredLoad(measured).rate.value == pytest.approx(50, rel=0.05)
    other = reports.otel().replace(
        '"scopeMetrics"', '"resource": {"attributes": [{"key": "pod", "value": {}}]}, "scopeMetrics"'
    )
    assert read_files(write(tmp_path, reports.otel(), other)).requests == 2 * reports.REQUESTS


def test_reports_and_logs_with_pauses_are_steps_together(tmp_path):
    later = pgbench_log(rate=100, seconds=10).replace(" 18000000", " 18000009")
    measured = read_files(write(tmp_path, samples.PGBENCH, pgbench_log(), later))
    assert MeasuredLoad(measured).rates == pytest.approx([2000, 50, 100], rel=0.01)


def test_a_log_given_twice_counts_once(tmp_path):
    measured = read_files(write(tmp_path, pgbench_log(), pgbench_log()))
    assert measured.requests == 2000
    assert "an exact copy" in measured.notes[0]


def test_pgbench(tmp_path):
    intervals = "".join(f"{START + 5 * i} 250 1000000 4250000000 1000 9000 0 0 0 0 0 0 0 0 0\n" for i in range(8))
    failed = f"0 2001 failed 0 {START + 39} 999999\n0 2002 skipped 0 {START + 39} 999999\n"
    report, log, sample, aggregated = write(
        tmp_path, samples.PGBENCH, pgbench_log() + failed, pgbench_log(every=10), intervals
    )
    assert (read(report).requests, read(report).duration) == (20_000, pytest.approx(10))
    assert read(report).law.mean() == pytest.approx(0.002, rel=0.05)
    assert (read(log).requests, read(log).failures) == (2001, 1)
    for measured in (read(log), read(sample), read(aggregated)):
        assert MeasuredLoad(measured).rate.value == pytest.approx(50, rel=0.02)
        assert measured.only(ok=True).law.quantile(0.5) == pytest.approx(0.004, rel=0.05)


@pytest.mark.slow
def test_columns_separated_by_blanks(tmp_path):
    (path,) = write(tmp_path, pgbench_log())
    plan = tomllib.loads(fit(path, "-o", "latency=3", "-o", "time=5", "--unit", "us").stdout)
    assert (plan["workload"]["rate"], plan["latency"]["read"]["p50"]) == (50, "4 ms")


def coarse_histogram():
    point = {"startTimeUnixNano": START * 10**9, "timeUnixNano": (START + 10) * 10**9, "sum": 40.0}
    point |= {"explicitBounds": [0.1], "bucketCounts": [20_000, 0]}
    metric = {"name": "latency", "unit": "s", "histogram": {"aggregationTemporality": 1, "dataPoints": [point]}}
    return json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})


WITHOUT_MEDIAN = {
    "wrk": (re.sub(r"(?m)^ +\d+% .*\n", "", wrk(10, 5000, 30, 2)).replace("8.00ms", "120.00ms"), 0.002),
    "ab, below its resolution": (ab(1, 20_000, 1, 0.05), 0.00005),
    "YCSB": (ycsb(1, 2000, 10, 9).replace("50th", "95th") + "[READ], AverageLatency(us), 2000\n", 0.002),
    "pgbench": (samples.PGBENCH, 0.002),
    "OpenTelemetry": (coarse_histogram(), 0.002),
}


@pytest.mark.parametrize("name", WITHOUT_MEDIAN)
def test_an_estimated_median_agrees_with_the_mean(tmp_path, name):
    text, mean = WITHOUT_MEDIAN[name]
    measured = read(write(tmp_path, text)[0])
    assert measured.percentile(0.5)[1] <= 2.001 * mean
    assert 0.2 * mean < plan_percentiles(measured)["p50"] <= mean


def requests_at(rates, latency):
    """Return 20 seconds at each rate, with a latency that depends on the time."""
    time = np.concatenate([20 * step + np.arange(20 * rate) / rate for step, rate in enumerate(rates)])
    return Measurement(latency(time) * np.random.default_rng(0).uniform(0.9, 1.1, len(time)), time)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["rates0-slow0-warm-up-0.0594", "rates2-slow2-at the same load-0.245"])
@pytest.mark.parametrize(
    ("rates", "slow", "note", "p90"),
    [
        ([20], (0, 3), "warm-up", 0.0594),
        ([40, 50, 60], (0, 10), "warm-up", 0.0594),
        ([100] * 3, (25, 35), "at the same load", 0.245),  # a sixth of the requests are slow
    ],
)
def test_a_slow_phase_without_more_load_is_not_saturation(rates, slow, note, p90):
    fitted = fit_plan(requests_at(rates, lambda time: np.where((slow[0] <= time) & (time < slow[1]), 0.25, 0.055)))
    assert fitted.capacity.note.startswith("at least")
    assert fitted.tables["latency"]["read"]["p90"] == pytest.approx(p90, rel=0.02)
    assert note in fitted.load.notes[-1]


def test_a_slow_phase_with_more_load_is_saturation():
    fitted = fit_plan(requests_at([100, 50, 20], lambda time: np.where(time < 20, 0.5, 0.055)))
    assert not fitted.capacity.note.startswith("at least")
    assert fitted.planned_capacity.estimate.low < 100 < fitted.planned_capacity.estimate.high
    assert fitted.load.notes == ()


@pytest.mark.slow
def test_a_slow_first_run_with_the_same_load_is_not_saturation(tmp_path):
    fitted = fit_plan(read_files(write(tmp_path, wrk(100, 1000, 10, 40), wrk(100, 1000, 10, 5))))
    assert fitted.capacity.note.startswith("at least")
    assert fitted.tables["latency"]["read"]["p50"] == pytest.approx(0.005)


@pytest.mark.slow
def test_an_implausible_unit_is_questioned(tmp_path):
    samples.hdr(tmp_path / "log", tmp_path / "percentiles")
    assert read(tmp_path / "log").notes == read(tmp_path / "percentiles").notes == ()
    assert "--unit" in read(tmp_path / "percentiles", unit="ns").notes[0]
    assert "implausibly long" in read(tmp_path / "log", unit="ms").notes[0]
    assert "implausibly short" in read(write(tmp_path, reports.access_log())[0], unit="us").notes[0]


@pytest.mark.parametrize(("name", "failures"), [("access.log", 0), ("otel.json", 0), ("german.csv", 100)])
def test_4xx_fails_a_load_test_but_not_a_server(tmp_path, name, failures):
    measured = read(write(tmp_path, re.sub(r'([ ";])503\b', r"\g<1>404", reports.FILES[name]))[0])
    assert measured.failures == failures
    assert name == "otel.json" or "4xx" in measured.notes[0]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ('{"results": [1, 2]}', ", ".join(READERS)),
        ("apples\npears\nplums\n", ", ".join(READERS)),
        ("Dear all,\nthe test went well, I think.\n", ", ".join(READERS)),
        (wrk(*STEPS[0]) + wrk(*STEPS[1])[:-60], "run 2 of 2: "),
        (wrk(*STEPS[0]) + ab(*STEPS[0]), "reports of both ab and wrk"),
        (wrk(*STEPS[0]).replace("Latency 5.00ms", "Latency 1.00ms"), "exceeds twice its mean"),
        (ycsb(*STEPS[0]) * 2001, "2,001 runs, and the limit is 2,000"),
        ("Count,Message,Traceback,Nodes\n", "Locust's errors"),
        ("when,latency_ms\n" + "1,2\n" * 100, "-o time=COLUMN"),
    ],
    ids=range(9),
)
def test_a_refusal_names_the_cause(tmp_path, text, message):
    result = fit(*write(tmp_path, text))
    assert result.exit_code == 2
    assert message in result.stderr


def test_a_short_cloudwatch_export_gives_its_rate_with_the_suggested_option(tmp_path):
    series = {"Id": "m1", "Label": "RequestCount", "Values": [5000.0, 7500.0, 5500.0]}
    series["Timestamps"] = [f"2026-03-03T10:0{minute}:00+00:00" for minute in range(3)]
    (path,) = write(tmp_path, json.dumps({"MetricDataResults": [series]}))
    assert "-o per=" in fit(path).stderr
    workload = tomllib.loads(fit(path, "-o", "per=60 s").stdout)["workload"]
    load = Plan.of(workload=workload, cluster={"nodes": 3, "capacity": 1000}).workload.load
    assert (load.mean(), load.peak()) == pytest.approx((100, 125))


def test_parts_made_in_python_keep_their_times():
    part = Measurement(np.full(100, 0.01), np.arange(100.0))
    assert together([part, part]).duration == 99
