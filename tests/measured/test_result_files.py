"""Console output, units of columns, sampled traces, and what a result says about saturation."""

import json
from pathlib import Path

import numpy as np
import pytest
from hdrh.histogram import HdrHistogram

from scalemodel.measured import Measurement, fit_cpu, read
from scalemodel.measured.cpu_samples import Sources, read_cpu_table
from scalemodel.measured.files import File
from scalemodel.measured.load import MeasuredLoad
from scalemodel.plan import Plan, fit_plan, fit_system

GOLDEN = Path(__file__).parents[1] / "golden" / "measured"
START = 1_772_445_600

K6 = """\
     http_req_duration..............: avg=48.2ms  min=910µs   med=40ms    max=1m2s   p(90)=85ms    p(95)=1.1s
       { expected_response:true }...: avg=48.6ms  min=2ms     med=41ms    max=1m2s   p(90)=86ms    p(95)=1.1s
     http_req_failed................: 1.00%  ✓ 90       ✗ 8910
     http_reqs......................: 9000   150.000000/s
     iterations.....................: 3000   50.000000/s
     vus............................: 20     min=1      max=20
"""

MEMTIER = """\
[RUN #1] Preparing benchmark client...
4         Threads
5         Connections per thread
30        Seconds


ALL STATS
=======================================================================================================
Type         Ops/sec     Hits/sec   Misses/sec    Avg. Latency     p50 Latency     p99 Latency   KB/sec
-------------------------------------------------------------------------------------------------------
Sets         1000.00          ---          ---         2.10000         2.01500         4.09500    77.00
Gets         9000.00      9000.00         0.00         1.90000         1.79900         3.90300   350.00
Waits           0.00          ---          ---             ---             ---             ---      ---
Totals      10000.00      9000.00         0.00         1.92000         1.80700         3.95100   427.00
"""


def write(tmp_path, text):
    path = tmp_path / "result.txt"
    path.write_text(text, encoding="utf-8", newline="")
    return path


def percentile(measured, share):
    return sum(measured.percentile(share)) / 2


@pytest.mark.parametrize(
    "text",
    [
        K6,
        K6.replace("\n", "\r\n"),
        K6.replace("40ms", "\x1b[36m40ms\x1b[0m").replace("reqs..", "reqs\x1b[2m.."),
        K6.replace("     http", "k6-1  | http"),
        "  scenarios: (100.00%) 1 scenario\n" + "running (0m01.0s), 20/20 VUs, 50 complete\n" * 2000 + K6,
    ],
    ids=["plain", "Windows", "colours", "Docker", "long run"],
)
def test_the_console_of_k6(tmp_path, text):
    measured = read(write(tmp_path, text))
    assert (measured.requests, measured.failures, measured.concurrency.max()) == (9000, 90, 20)
    assert MeasuredLoad(measured).rate.value == pytest.approx(150)
    assert percentile(measured.only(ok=True), 0.5) == pytest.approx(0.041, rel=0.01)
    assert measured.high.max() == pytest.approx(63)


def test_the_console_of_a_real_k6_run():
    measured = read(GOLDEN / "k6_console.txt")
    assert (measured.requests, measured.failures) == (320, 31)
    assert MeasuredLoad(measured).rate.value == pytest.approx(159.094033)


@pytest.mark.parametrize(
    "text",
    [
        MEMTIER,
        MEMTIER.replace("\n", "\r\n"),
        MEMTIER.replace("30        Seconds", "15000     Requests per client"),
        MEMTIER.replace("ALL STATS", "BEST RUN RESULTS").replace("9000.00", "9900.00")
        + MEMTIER[MEMTIER.index("ALL") :].replace("ALL STATS", "AGGREGATED AVERAGE RESULTS (3 runs)"),
    ],
    ids=["plain", "Windows", "requests", "three runs"],
)
def test_the_console_of_memtier(tmp_path, text):
    load = MeasuredLoad(read(write(tmp_path, text)))
    assert (load.rate.value, load.read_fraction.value, load.seconds) == pytest.approx((10_000, 0.9, 30))
    assert percentile(load.served("write"), 0.99) == pytest.approx(4.095e-3)


@pytest.mark.slow
def test_the_report_of_a_real_sysbench_run():
    fitted = fit_plan(read(GOLDEN / "sysbench.txt"))
    assert (fitted.load.rate.value, fitted.load.read_fraction.value) == pytest.approx((209.55, 0))
    assert fitted.tables["latency"]["write"]["p95"] == pytest.approx(17.01e-3, rel=0.01)
    assert "a transaction of 20 queries" in fitted.load.notes[0]


@pytest.mark.parametrize(
    "text", [K6, MEMTIER, (GOLDEN / "sysbench.txt").read_text(encoding="utf-8")], ids=["k6", "memtier", "sysbench"]
)
def test_appended_console_output_is_several_runs(tmp_path, text):
    single_run = read(write(tmp_path, text))
    runs = read(write(tmp_path, text * 3))
    assert (runs.requests, runs.duration) == pytest.approx((3 * single_run.requests, 3 * single_run.duration))
    with pytest.raises(ValueError, match="run 2 of 2"):
        read(write(tmp_path, text + text[: int(0.4 * len(text)) if text is K6 else int(0.7 * len(text))]))


def test_ycsb_with_percentiles_in_milliseconds(tmp_path):
    figures = {"Operations": 10_000, "AverageLatency(us)": 4200.5, "MinLatency(us)": 800, "MaxLatency(us)": 90_000}
    figures |= {"95thPercentileLatency(ms)": 12, "99thPercentileLatency(ms)": 30, "Return=0": 9900, "Return=1": 100}
    lines = ["[OVERALL], RunTime(ms), 10000", *(f"[READ], {name}, {value}" for name, value in figures.items()), ""]
    measured = read(write(tmp_path, "\n".join(lines)))
    assert measured.percentile(0.99) == pytest.approx((0.030, 0.031))
    assert measured.failures == 100


@pytest.mark.parametrize("lengths", [[1] * 8 + [12], [10, 10, 10, 0.5], [1, 3, 2, 5, 1, 8]])
def test_histograms_of_uneven_intervals_have_a_constant_rate(tmp_path, lengths):
    lines = [f"#[StartTime: {START}.000 (seconds since epoch)]"]
    for start, length in zip(np.cumsum([0, *lengths]), lengths, strict=False):
        histogram = HdrHistogram(1, 10**9, 2)
        histogram.record_value(2_000_000, round(500 * length))
        lines.append(f"{start:.3f},{length:.3f},2.0,{histogram.encode().decode()}")
    load = MeasuredLoad(read(write(tmp_path, "\n".join([*lines, ""]))))
    assert (load.everything.requests, load.everything.duration) == pytest.approx((500 * sum(lengths), sum(lengths)))
    assert (load.rate.value, load.sustained[0].value, load.peak) == (pytest.approx(500), pytest.approx(500), None)


def test_the_sampling_of_a_root_span_applies_to_its_trace(tmp_path):
    def span(trace, service, parents, tags):
        return {
            **{"traceID": trace, "spanID": service, "operationName": "GET /", "process": {"serviceName": service}},
            "references": [{"traceID": trace, "spanID": parent} for parent in parents],
            "startTime": START * 10**6 + 500_000 * int(trace) + 1000 * len(parents),
            "duration": 20_000 - 2000 * len(parents),
            "tags": [{"key": key, "value": value} for key, value in {"span.kind": "server", **tags}.items()],
        }

    sampler = {"sampler.type": "probabilistic", "sampler.param": 0.01}
    traces = [{"spans": [span(str(i), "search", ["web"], {}), span(str(i), "web", [], sampler)]} for i in range(110)]
    fitted = fit_system(write(tmp_path, json.dumps({"data": traces})))
    assert fitted.tables["requests"]["GET /"]["rate"] == pytest.approx(200, rel=0.01)
    assert fitted.plan.evaluate().holds
    assert "a sample of 1%" in fitted.to_toml()
    assert "Not reproduced" not in fitted.to_toml()


def closed_loop(*stages, failure_share=0.0):
    """Return the requests of stages that each have users, a throughput and a duration."""
    times, latencies, concurrency = [], [], []
    start = 0.0
    for users, rate, seconds in stages:
        times += list(start + np.arange(rate * seconds) / rate)
        latencies += [users / rate] * (rate * seconds)
        concurrency += [users] * (rate * seconds)
        start += seconds
    ok = np.arange(len(times)) % 100 >= 100 * failure_share
    return Measurement(latencies, np.array(times) + 0.001, ok=ok, concurrency=concurrency)


def test_a_throughput_that_collapses_is_reported():
    fitted = fit_plan(closed_loop((4, 40, 30), (100, 10, 90)))
    assert "/s to 10/s as the concurrency rose to 100, and stayed low" in fitted.load.notes[-1]
    assert fitted.planned_capacity.estimate.value == pytest.approx(40, rel=0.05)


def test_a_collapse_across_reports_is_reported(tmp_path):
    overloaded_run = MEMTIER.replace("5         Conn", "50        Conn").replace("9000.00", "2000.00")
    notes = MeasuredLoad(read(write(tmp_path, MEMTIER + overloaded_run))).notes
    assert "fell from 10k/s to 3k/s as the concurrency rose to 200" in notes[-1]


def test_a_load_that_is_lowered_is_not_a_collapse():
    assert not any("fell" in note for note in MeasuredLoad(closed_loop((40, 40, 30), (10, 10, 90))).notes)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["unthrottled", "mostly failed"])
@pytest.mark.parametrize(
    ("stages", "failure_share", "shows_spare_capacity"),
    [
        ([(8, 100, 30)], 0.0, False),
        ([(0.2, 100, 30)], 0.0, True),
        ([(0.2, 100, 30)], 0.83, False),
        ([(2, 25, 40), (4, 50, 40), (8, 100, 40)], 0.0, True),
    ],
    ids=["unthrottled", "mostly idle", "mostly failed", "rising load"],
)
def test_spare_capacity_is_claimed_only_if_the_test_shows_it(stages, failure_share, shows_spare_capacity):
    fitted = fit_plan(closed_loop(*stages, failure_share=failure_share))
    assert ("did not reach the limit" in fitted.capacity.note) is shows_spare_capacity
    assert ("does not show" in fitted.planned_capacity.note) is not shows_spare_capacity


def cpu_table(tmp_path, name, cell):
    """Write a table of 8 vCPUs, in which a read takes 200 µs and a write 400 µs."""
    rates = np.random.default_rng(0).integers(10, 90, (36, 2)) * 100
    rows = [f"{(0.2 * reads + 0.4 * writes) / 80},{cell(reads)},{cell(writes)}" for reads, writes in rates]
    return File(write(tmp_path, "\n".join([f"cpu (%),{name.format('read')},{name.format('write')}", *rows])))


@pytest.mark.slow(after=3)
@pytest.mark.parametrize(
    ("name", "cell"),
    [
        ("{} rpm", lambda rate: 60 * rate),
        ("{}s/m", lambda rate: 60 * rate),
        ("{}s_min", lambda rate: 60 * rate),
        ("{}s/5min", lambda rate: 300 * rate),
        ("{}s/s (1 min avg)", str),
        ("{}s (1 min avg)", str),
        ("{}s/s (k)", lambda rate: rate / 1000),
        ("{}s", str),
        ("{}s", lambda rate: f"{rate / 1000:.2f}K ops/s"),
        ("{}s", lambda rate: f"{rate * 0.06:.0f}K ops/m"),
    ],
)
def test_the_units_of_a_cpu_table(tmp_path, name, cell):
    file = cpu_table(tmp_path, name, cell)
    cost = fit_cpu(*read_cpu_table([file], Sources(vcpu=8))).cpu
    assert (cost.read.value, cost.write.value) == pytest.approx((200e-6, 400e-6), rel=0.01)
    assert f"{name.format('read')!r} as " in file.notes[0]


@pytest.mark.parametrize("name", ["{} count", "{}s per shift"])
def test_a_cpu_table_with_counts_of_an_unknown_period_is_rejected(tmp_path, name):
    with pytest.raises(ValueError, match="could hold rates or counts"):
        read_cpu_table([cpu_table(tmp_path, name, str)], Sources(vcpu=8))


@pytest.mark.parametrize(
    ("name", "value"), [("requests", 6000), ("requests/min", 1200), ("rps", 20), ("Requests per hour (k)", 72)]
)
def test_the_units_of_interval_counts(tmp_path, name, value):
    rows = [f"{START + 300 * row},{value},3" for row in range(24)]
    load = MeasuredLoad(read(write(tmp_path, "\n".join([f"time,{name},latency_msec", *rows]))))
    assert load.rate.value == pytest.approx(20)
    assert load.notes[1].startswith(f"read {name!r} as ")


def test_a_target_rate_beside_single_requests_is_not_a_count(tmp_path):
    rows = [f"{START + row / 20},20,3" for row in range(200)]
    assert read(write(tmp_path, "\n".join(["time,rps,latency_ms", *rows]))).requests == 200


def test_interval_counts_with_decimals_are_rejected(tmp_path):
    rows = [f"{START + 300 * row},20.37,3" for row in range(24)]
    with pytest.raises(ValueError, match="could hold rates or counts"):
        read(write(tmp_path, "\n".join(["time,requests,latency_ms", *rows])))


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("column", "operations", "read_fraction"),
    [("op", ("get", "set"), 0.5), ("Command", ("HGET", "GET", "INCR", "MGET"), 0.75), ("op", ("28", "2a"), 1.0)],
)
def test_the_operations_of_a_trace_give_its_reads(tmp_path, column, operations, read_fraction):
    rows = [f"u{row % 37},{operations[row % len(operations)]}" for row in range(600)]
    trace = str(write(tmp_path, "\n".join([f"key,{column}", *rows])))
    plan = Plan.of(workload={"rate": 100, "trace": trace}, cluster={"nodes": 3, "capacity": 1000})
    assert plan.workload.read_fraction == pytest.approx(read_fraction)


@pytest.mark.slow
def test_a_trace_without_repeated_keys_has_no_hits(tmp_path):
    trace = str(write(tmp_path, "".join(f"u{row}\n" for row in range(600))))
    workload = {"rate": 100, "trace": trace}
    plan = Plan.of(workload=workload, cluster={"nodes": 3, "capacity": 1000}, cache={"objects": 30})
    assert plan.evaluate().to_dict()["holds"]
    assert plan.evaluate()._details()
