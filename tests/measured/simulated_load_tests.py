"""Load tests of a simulated server that pauses, and the files that each tool would write about them."""

import heapq
import json
import math
from bisect import bisect_right
from itertools import pairwise
from typing import NamedTuple

import numpy as np
from hdrh.histogram import HdrHistogram

START = 1_800_000_000
PAUSES = ("none", "rare", "frequent")
LOOPS = ("open", "closed", "thinking")
COURSES = ("constant", "warm-up", "ramp", "ramp and back")
BOUNDS = np.geomspace(1e-3, 1e3, 121)
"""The buckets of histograms, in seconds."""


class SimulatedTest(NamedTuple):
    """The requests in the order of their start. `is_usual` marks those of the lowest load, after the warm-up."""

    start: np.ndarray
    latency: np.ndarray
    users: np.ndarray
    is_usual: np.ndarray
    usual_rate: float

    @property
    def end(self):
        return self.start + self.latency

    @property
    def seconds(self):
        return float(self.end.max())

    def ms(self, share):
        return 1e3 * float(np.quantile(self.latency, share))

    def rows(self):
        """Return the start in seconds since 1970, the latency and the users of each request, as it was answered."""
        return np.column_stack([START + self.start, self.latency, self.users])[np.argsort(self.end)].tolist()

    def intervals(self, step):
        """Return the latencies of the requests that were answered in each interval."""
        index = self.end // step
        return [self.latency[index == number] for number in range(math.ceil(self.seconds / step))]


class Server:
    """Workers that serve in the order of arrival, are slow during a warm-up, and all stop during a pause."""

    def __init__(self, rng, workers, median, warm_up, pause_starts, pause_seconds):
        self.rng = rng
        self.free_times = [0.0] * workers
        self.median = median
        self.warm_up = warm_up
        self.pause_ends = (pause_starts + pause_seconds).tolist()
        self.pause_seconds = pause_seconds

    def answer(self, arrival):
        """Return the time of the response."""
        begin = max(arrival, heapq.heappop(self.free_times))
        end = begin + self.median * self.rng.lognormal(0, 0.4) * (4 if begin < self.warm_up else 1)
        pause = bisect_right(self.pause_ends, begin)
        if pause < len(self.pause_ends) and end > self.pause_ends[pause] - self.pause_seconds:
            end += min(self.pause_seconds, self.pause_ends[pause] - begin)
        heapq.heappush(self.free_times, end)
        return end


def simulated_test(seed, pauses, loop, course):
    """Return a test at about 15% of the capacity. A ramp then doubles the load until the server is overloaded."""
    rng = np.random.default_rng([seed, PAUSES.index(pauses), LOOPS.index(loop), COURSES.index(course)])
    seconds = float(rng.choice([60, 120]))
    rate = rng.uniform(50, 150)
    median = rng.uniform(0.02, 0.04)
    mean = median * math.exp(0.4**2 / 2)
    users = max(round(rate * mean), 1)
    workers = 7 * users
    warm_up = rng.uniform(0.05, 0.15) * seconds if course == "warm-up" else 0.0
    steps = [(1, seconds)]
    if course.startswith("ramp"):
        steps += [(2, 10.0), (4, 10.0), (10, 8.0), (16, 8.0)] + ([(1, 40.0)] if course == "ramp and back" else [])
    edges = np.cumsum([0, *(length for _, length in steps)])
    pause_starts, pause_seconds = _pauses(rng, pauses, warm_up + 0.1 * seconds if warm_up else 2.0, seconds, edges[-1])
    server = Server(rng, workers, median, warm_up, pause_starts, pause_seconds)
    think = 9 * mean if loop == "thinking" else 0.0
    requests = []
    for (factor, _), (begin, end) in zip(steps, pairwise(edges), strict=True):
        if loop == "open":
            times = np.sort(rng.uniform(begin, end, rng.poisson(factor * users / mean * (end - begin))))
            requests += [(time, server.answer(time) - time, math.nan) for time in times.tolist()]
        else:
            requests += _closed_loop(server, factor * users * (10 if think else 1), think, begin, end)
    start, latency, user_counts = np.array(requests).T
    is_usual = (warm_up <= start) & (start < seconds)
    return SimulatedTest(start, latency, user_counts, is_usual, is_usual.sum() / (seconds - warm_up))


def _pauses(rng, kind, earliest, usual_end, end):
    """Return the starts and the length of the pauses. The rare ones fall into the time of the lowest load."""
    if kind == "frequent":
        period = rng.uniform(1, 8)
        starts = np.cumsum(period * rng.uniform(0.6, 1.4, 400))
        return starts[starts < end], period * rng.uniform(0.04, 0.2)
    slots = np.arange(earliest, usual_end - 8, 6.0)
    count = rng.integers(1, 4) if kind == "rare" else 0
    return np.sort(rng.choice(slots, count, replace=False)) + rng.uniform(0, 1, count), rng.uniform(1, 4)


def _closed_loop(server, users, think, begin, end):
    next_times = sorted((begin + server.rng.exponential(think, users)).tolist())
    while (time := heapq.heappop(next_times)) < end:
        response = server.answer(time)
        yield time, response - time, users
        heapq.heappush(next_times, response + server.rng.exponential(think))


# ---- logs, which say when each request was made or answered


def _lines(test, line, header=""):
    return header + "".join(line(*row) + "\n" for row in test.rows())


def _stamp(seconds):
    return f"{np.datetime64(round(seconds * 1e6), 'us')}Z"


def table(test):
    return _lines(test, lambda start, latency, _: f"{start:.4f},{1e3 * latency:.3f}", "time,latency_ms\n")


def jmeter(test):
    has_users = np.isfinite(test.users).all()
    return _lines(
        test,
        lambda start, latency, users: (
            f"{1e3 * start:.0f},{1e3 * latency:.0f},GET /,200,true" + (f",{users:.0f}" if has_users else "")
        ),
        "timeStamp,elapsed,label,responseCode,success" + (",allThreads\n" if has_users else "\n"),
    )


def k6_table(test):
    header = "metric_name,timestamp,metric_value,method,name,status\n"
    return _lines(
        test,
        lambda start, latency, _: f"http_req_duration,{int(start + latency)},{1e3 * latency:.3f},GET,/,200",
        header,
    )


def k6_points(test):
    def point(start, latency, _):
        data = {"time": _stamp(start + latency), "value": 1e3 * latency, "tags": {"name": "/", "status": "200"}}
        return json.dumps({"metric": "http_req_duration", "type": "Point", "data": data})

    return _lines(test, point)


def vegeta_table(test):
    return _lines(test, lambda start, latency, _: f"{1e9 * start:.0f},200,{1e9 * latency:.0f},0,9,,,,0,GET,http://a/,")


def gatling_log(test):
    return _lines(
        test,
        lambda start, latency, _: f"REQUEST\t\tGET /\t{1e3 * start:.0f}\t{1e3 * (start + latency):.0f}\tOK\t ",
        f"RUN\tShop\tshop\t{START}000\t \t3.9.5\n",
    )


def hey_table(test):
    header = "response-time,status-code,offset\n"
    return _lines(test, lambda start, latency, _: f"{latency:.4f},200,{start - START:.4f}", header)


def ab_table(test):
    return _lines(
        test,
        lambda start, latency, _: f"Fri\t{int(start)}\t0\t{1e3 * latency:.0f}\t{1e3 * latency:.0f}\t0",
        "starttime\tseconds\tctime\tdtime\tttime\twait\n",
    )


def pgbench_log(test):
    return _lines(
        test,
        lambda start, latency, _: (
            f"0 1 {1e6 * latency:.0f} 0 {int(start + latency)} {int((start + latency) % 1 * 1e6)}"
        ),
    )


def access_log(test):
    def line(start, latency, _):
        stamp = _stamp(start + latency)
        return f'192.0.2.1 - - [{stamp[8:10]}/Jan/2027:{stamp[11:19]} +0000] "GET / HTTP/1.1" 200 9 {latency:.3f}'

    return _lines(test, line)


def hdr_log(test):
    lines = [f"#[StartTime: {START}.000 (seconds since epoch)]\n"]
    for second, latencies in enumerate(test.intervals(1)):
        histogram = HdrHistogram(1000, 10**12, 2)
        for latency in latencies.tolist():
            histogram.record_value(round(1e9 * latency))
        lines.append(f"{second}.000,1.000,0.0,{histogram.encode().decode()}\n")
    return "".join(lines)


def _bucket_counts(latencies):
    return np.bincount(np.searchsorted(BOUNDS, latencies), minlength=len(BOUNDS) + 1)


def otel(test):
    points = [
        {"startTimeUnixNano": (START + 2 * number) * 10**9, "timeUnixNano": (START + 2 * number + 2) * 10**9}
        | {"explicitBounds": BOUNDS.tolist(), "bucketCounts": _bucket_counts(latencies).tolist()}
        for number, latencies in enumerate(test.intervals(2))
    ]
    metric = {"name": "latency", "unit": "s", "histogram": {"aggregationTemporality": 1, "dataPoints": points}}
    return json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})


def prometheus_response(test):
    counts = np.array([_bucket_counts(latencies) for latencies in [[], *test.intervals(5)]]).cumsum(0).cumsum(1)
    series = [
        {"metric": {"__name__": "latency_seconds_bucket", "le": bound}}
        | {"values": [[START + 5 * number, str(count)] for number, count in enumerate(column)]}
        for bound, column in zip([*map(str, BOUNDS), "+Inf"], counts.T.tolist(), strict=True)
    ]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": series}})


LOCUST_PERCENTS = (50, 66, 75, 80, 90, 95, 98, 99, 99.9, 99.99, 100)


def _locust_percentiles(latencies):
    times = 1e3 * np.quantile(latencies, np.array(LOCUST_PERCENTS) / 100, method="higher")
    return ",".join(f"{time if time < 100 else float(f'{time:.2g}'):.0f}" for time in times)


def locust_history(test):
    header = "Timestamp,User Count,Type,Name,Total Request Count,Total Failure Count,Total Min Response Time,"
    lines = [header + "Total Max Response Time," + ",".join(f"{percent}%" for percent in LOCUST_PERCENTS)]
    seconds = test.intervals(1)
    for second in range(1, len(seconds) + 1):
        earlier = np.concatenate(seconds[:second])
        users = np.nan_to_num(test.users[np.searchsorted(test.start, second) - 1])
        lines.append(
            f"{START + second},{users:.0f},GET,/,{len(earlier)},0,{1e3 * earlier.min()},{1e3 * earlier.max()},"
            + _locust_percentiles(np.concatenate(seconds[max(second - 10, 0) : second]))
        )
    return "\n".join(lines) + "\n"


LOGS = {
    table: "csv",
    access_log: "access-log",
    hdr_log: "hdr",
    jmeter: "jmeter",
    k6_table: "k6",
    k6_points: "k6",
    vegeta_table: "vegeta",
    gatling_log: "gatling",
    hey_table: "hey",
    ab_table: "ab",
    pgbench_log: "pgbench",
    otel: "otel",
    prometheus_response: "prometheus-api",
    locust_history: "locust",
}


# ---- reports, which have some percentiles of the whole test


def _rate(test):
    return len(test.start) / test.seconds


def _mean_ms(test):
    return 1e3 * float(test.latency.mean())


def ab_report(test):
    percentiles = "".join(f"  {p}% {test.ms(p / 100):.0f}\n" for p in (50, 66, 75, 80, 90, 95, 98, 99))
    return (
        f"This is ApacheBench, Version 2.3\nTime taken for tests: {test.seconds:.3f} seconds\n"
        f"Complete requests: {len(test.start)}\nTime per request: {_mean_ms(test):.3f} [ms] (mean)\n"
        f"Percentage of the requests served within a certain time (ms)\n{percentiles}"
        f" 100% {test.ms(1):.0f} (longest request)\n"
    )


def hey_report(test):
    percentiles = "".join(f"  {p}% in {test.ms(p / 100) / 1e3:.4f} secs\n" for p in (10, 25, 50, 75, 90, 95, 99))
    return (
        f"Summary:\n  Total: {test.seconds:.4f} secs\n  Slowest: {test.latency.max():.4f} secs\n"
        f"  Requests/sec: {_rate(test):.4f}\n{percentiles}  [200] {len(test.start)} responses\n"
    )


def wrk_report(test):
    percentiles = "".join(f"     {p}% {test.ms(p / 100):.2f}ms\n" for p in (50, 75, 90, 99))
    return (
        "Running 1m test @ http://a/\n  Thread Stats   Avg      Stdev     Max   +/- Stdev\n"
        f"    Latency {_mean_ms(test):.2f}ms {1e3 * test.latency.std():.2f}ms {test.ms(1):.2f}ms 88.00%\n{percentiles}"
        f"  {len(test.start)} requests in {test.seconds:.2f}s, 1MB read\nRequests/sec: {_rate(test):.2f}\n"
    )


def ycsb_report(test):
    figures = {f"{p}thPercentile": test.ms(p / 100) for p in (50, 95, 99)}
    figures |= {"Average": _mean_ms(test), "Min": test.ms(0), "Max": test.ms(1)}
    lines = "".join(f"[READ], {name}Latency(us), {1e3 * time:.0f}\n" for name, time in figures.items())
    return f"[OVERALL], RunTime(ms), {1e3 * test.seconds:.0f}\n[READ], Operations, {len(test.start)}\n{lines}"


def redis_report(test):
    shares = [*(1 - 0.5 ** np.arange(14)), 1]
    percentiles = "".join(f"{100 * share:.3f}% <= {test.ms(share):.3f} milliseconds\n" for share in shares)
    summary = " ".join(f"{test.ms(share):.3f}" for share in (0, 0.5, 0.95, 0.99, 1))
    return (
        f"====== GET ======\n  {len(test.start)} requests completed in {test.seconds:.2f} seconds\n"
        f"Latency by percentile distribution:\n{percentiles}Summary:\n"
        f"  throughput summary: {_rate(test):.2f} requests per second\n  latency summary (msec):\n"
        f"  avg min p50 p95 p99 max\n  {_mean_ms(test):.3f} {summary}\n"
    )


def stress_report(test):
    names = {"median": 0.5, "95th percentile": 0.95, "99th percentile": 0.99, "99.9th percentile": 0.999, "max": 1}
    percentiles = "".join(f"Latency {name} : {test.ms(share):.1f} ms\n" for name, share in names.items())
    return (
        f"Results:\nOp rate : {_rate(test):.0f} op/s\n{percentiles}Total partitions : {len(test.start)}\n"
        "Total operation time : 00:01:00\n\nEND\n"
    )


def vegeta_report(test):
    latencies = {f"{p}th": 1e6 * test.ms(p / 100) for p in (50, 90, 95, 99)} | {"max": 1e6 * test.ms(1)}
    return json.dumps(
        {"latencies": latencies, "requests": len(test.start), "duration": 1e9 * test.seconds, "success": 1}
    )


def k6_summary(test):
    trend = {"avg": _mean_ms(test), "min": test.ms(0), "med": test.ms(0.5), "max": test.ms(1)}
    trend |= {f"p({p})": test.ms(p / 100) for p in (90, 95)}
    metrics = {"http_reqs": {"count": len(test.start), "rate": _rate(test)}, "http_req_duration": trend}
    return json.dumps({"metrics": metrics}, indent=1)


def memtier_report(test):
    percentiles = {f"p{p:.2f}": test.ms(p / 100) for p in (50, 99, 99.9)}
    gets = {"Count": len(test.start), "Ops/sec": _rate(test), "Percentile Latencies": percentiles}
    return json.dumps({"ALL STATS": {"Gets": gets | {"Min Latency": test.ms(0), "Max Latency": test.ms(1)}}})


def older_memtier_report(test):
    times, counts = np.unique([float(f"{1e3 * latency:.2g}") for latency in test.latency], return_counts=True)
    percents = np.round(100 * counts.cumsum() / counts.sum(), 2)
    buckets = [{"<=msec": time, "percent": percent} for time, percent in zip(times, percents, strict=True)]
    stats = {"Gets": {"Ops/sec": _rate(test), "Latency": _mean_ms(test)}, "GET": buckets}
    return json.dumps({"run information": {"Seconds": round(test.seconds)}, "ALL STATS": stats})


def gatling_stats(test):
    times = {f"percentiles{number}": test.ms(share) for number, share in enumerate((0.5, 0.75, 0.95, 0.99), 1)}
    times |= {"minResponseTime": test.ms(0), "maxResponseTime": test.ms(1), "meanResponseTime": _mean_ms(test)}
    stats = {name: {"ok": round(time)} for name, time in times.items()}
    stats["numberOfRequests"] = {"total": len(test.start), "ok": len(test.start), "ko": 0}
    return json.dumps({"stats": stats | {"meanNumberOfRequestsPerSecond": {"total": _rate(test)}}})


def locust_stats(test):
    times = {"Median": test.ms(0.5), "Average": _mean_ms(test), "Min": test.ms(0), "Max": test.ms(1)}
    cells = {"Request Count": len(test.start), "Failure Count": 0}
    cells |= {f"{name} Response Time": time for name, time in times.items()}
    cells |= {"Average Content Size": 9, "Requests/s": _rate(test), "Failures/s": 0}
    header = ",".join(["Type", "Name", *cells, *(f"{percent}%" for percent in LOCUST_PERCENTS)])
    figures = ",".join([*map(str, cells.values()), _locust_percentiles(test.latency)])
    return f"{header}\nGET,/,{figures}\n,Aggregated,{figures}\n"


def sysbench_report(test):
    return (
        f"SQL statistics:\n    transactions: {len(test.start)} ({_rate(test):.2f} per sec.)\nLatency (ms):\n"
        f"  min: {test.ms(0):.2f}\n  avg: {_mean_ms(test):.2f}\n  max: {test.ms(1):.2f}\n"
        f"  95th percentile: {test.ms(0.95):.2f}\n    execution time (avg/stddev): 1/0\n"
    )


REPORTS = {
    ab_report: ("ab", (0.5, 0.99)),
    hey_report: ("hey", (0.5, 0.99)),
    wrk_report: ("wrk", (0.5, 0.99)),
    ycsb_report: ("ycsb", (0.5, 0.99)),
    redis_report: ("redis-benchmark", (0.5, 0.99)),
    stress_report: ("cassandra-stress", (0.5, 0.99, 0.999)),
    vegeta_report: ("vegeta", (0.5, 0.99)),
    k6_summary: ("k6", (0.5, 0.95)),
    memtier_report: ("memtier", (0.5, 0.99, 0.999)),
    older_memtier_report: ("memtier", (0.5, 0.99)),
    gatling_stats: ("gatling", (0.5, 0.99)),
    locust_stats: ("locust", (0.5, 0.99, 0.999)),
    sysbench_report: ("sysbench", (0.95,)),
}
"""The format of each report, and the percentiles that are compared because the report has them."""
