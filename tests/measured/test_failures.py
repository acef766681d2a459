"""Latencies come from the successes wherever a file separates them, and no reported failure vanishes."""

import json

import pytest

from scalemodel.measured import read
from scalemodel.measured.tables import is_served
from scalemodel.plan import fit_plan

K6 = """\
     http_req_duration..............: avg=81.2ms   min=310µs  med=1.6ms  max=1.4s p(90)=262ms p(95)=341ms
       { expected_response:true }...: avg=201ms    min=42ms   med=170ms  max=1.4s p(90)=371ms p(95)=455ms
     http_req_failed................: 60.00% 36000 out of 60000
     http_reqs......................: 60000  1000/s
     vus............................: 82     min=82        max=82
"""
K6_METRICS = {
    "http_req_duration": {"avg": 81.2, "min": 0.31, "med": 1.6, "max": 1400, "p(90)": 262, "p(95)": 341},
    "http_req_duration{expected_response:true}": {"avg": 201, "min": 42, "med": 170, "max": 1400}
    | {"p(90)": 371, "p(95)": 455},
    "http_req_failed": {"passes": 36000, "fails": 24000},
    "http_reqs": {"count": 60000, "rate": 1000},
}
WRK = """\
Running 1m test @ http://localhost:8080/
  4 threads and 400 connections
  Thread Stats   Avg      Stdev     Max   +/- Stdev
    Latency    20.10ms    8.00ms 120.00ms   80.00%
    Req/Sec     1.50k   100.00     2.00k    70.00%
  Latency Distribution
     50%   18.00ms
     90%   30.00ms
     99%   55.00ms
  360000 requests in 1.00m, 80.00MB read
  Socket errors: connect 10000, read 60000, write 20000, timeout 0
Requests/sec:   6000.00
"""
AB = "This is ApacheBench\nTime taken for tests: 10 seconds\nComplete requests: 1000\n"
YCSB = "[OVERALL], RunTime(ms), 10000\n[READ], Operations, {}\n[READ], AverageLatency(us), 900\n"
MEMTIER = {"Runtime": {"Total duration": 10_000}, "Gets": {"Ops/sec": 100, "Average Latency": 1}}


@pytest.fixture
def measured(tmp_path):
    def read_text(text, kind="auto"):
        (tmp_path / "run.txt").write_text(text, encoding="utf-8")
        return read(tmp_path / "run.txt", kind)

    return read_text


@pytest.mark.parametrize(
    "text",
    [
        K6,
        K6.replace("       { exp", "       { name:cart }....: avg=1ms med=1ms\n       { exp"),
        "".join(f"k6-1  | {line}" for line in K6.splitlines(keepends=True)),
        json.dumps({"metrics": K6_METRICS}),
        json.dumps({"metrics": {name: {"values": values} for name, values in K6_METRICS.items()}}),
    ],
    ids=["console", "other tags", "Docker", "export", "handleSummary"],
)
def test_quick_rejections_do_not_lower_the_latency_of_k6(measured, text):
    fitted = fit_plan(measured(text))
    assert fitted.tables["latency"]["read"]["p50"] == pytest.approx(0.170, rel=0.01)
    assert (fitted.tables["workload"]["rate"], fitted.tables["risks"]["errors"]) == (1000, 0.6)
    assert fitted.load.in_flight == pytest.approx([81.2], rel=0.05)


def test_socket_errors_of_wrk_are_failures_beside_its_responses(measured):
    fitted = fit_plan(measured(WRK))
    assert (fitted.tables["workload"]["rate"], fitted.tables["risks"]["errors"]) == (7500, 0.2)
    assert fitted.tables["latency"]["read"]["p50"] == pytest.approx(0.018, rel=0.01)
    assert fitted.capacity.estimate.value == pytest.approx(6000)


@pytest.mark.parametrize(
    ("kind", "text", "requests", "failures"),
    [
        ("ab", AB + "   (Connect: 30, Length: 0, Exceptions: 20)\n", 1000, 50),
        ("ab", AB + "   (Connect: 1, Receive: 2, Length: 7, Exceptions: 3)\nWrite errors:      40\n", 1000, 46),
        ("ycsb", YCSB.format(1000) + "[READ], Return=-1, 1000\n", 1000, 1000),
        ("ycsb", YCSB.format(1000) + "[READ], Return=BATCHED_OK, 990\n[READ], Return=OK, 10\n", 1000, 0),
        (
            "ycsb",
            YCSB.format(900) + "[READ], Return=OK, 900\n[READ], Return=ERROR, 100\n[READ-ERROR], Operations, 100\n",
            1000,
            100,
        ),
        (
            "pgbench",
            "1766000000 100 100000 110000000 500 2000 0 0 0 0 0 0 0 5 0\n1766000001 0 0 0 0 0 0 0 0 0 0 0 0 60 35\n",
            200,
            100,
        ),
    ],
)
def test_a_report_keeps_its_failures(measured, kind, text, requests, failures):
    measurement = measured(text, kind)
    assert (measurement.requests, measurement.failures) == (requests, failures)


@pytest.mark.parametrize(
    ("kind", "text", "words"),
    [
        ("memtier", json.dumps({"ALL STATS": MEMTIER | {"Totals": {"Connection Errors": 7}}}), "7 connection errors"),
        ("csv", "time,latency_ms,error\n1,5,\n2,1,refused\n", "'error' is not read"),
        ("jmeter", "timeStamp,elapsed,responseCode\n1766000000000,5,200\n1766000001000,1,503\n", "'responseCode' is"),
        (
            "pgbench",
            "transaction type: a\nnumber of transactions actually processed: 900\n"
            "number of transactions skipped: 100 (10.000%)\nlatency average = 2 ms\ntps = 90 (without)\n",
            "100 transactions that pgbench skipped",
        ),
    ],
)
def test_failures_that_cannot_be_counted_are_named(measured, kind, text, words):
    assert any(words in note for note in measured(text, kind).notes)


def scrape(series):
    return "".join(
        f'rpc_seconds_bucket{{{name}="{value}",le="{bound}"}} 10\n'
        for name, value in series
        for bound in ("0.1", "+Inf")
    )


def otel_export(series):
    points = [
        {
            "attributes": [{"key": name, "value": {"stringValue": value}}],
            "explicitBounds": [0.1],
            "bucketCounts": [10, 0],
        }
        for name, value in series
    ]
    metric = {"name": "rpc.server.duration", "histogram": {"aggregationTemporality": 1, "dataPoints": points}}
    return json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})


@pytest.mark.parametrize("write", [scrape, otel_export])
@pytest.mark.parametrize(
    ("name", "served", "failed"),
    [
        ("code", "404", "503"),
        ("status", "4xx", "5xx"),
        ("grpc_code", "NotFound", "Unavailable"),
        ("rpc.grpc.status_code", "0", "14"),
        ("outcome", "CLIENT_ERROR", "SERVER_ERROR"),
        ("error.type", "", "timeout"),
        ("error.type", "none", "timeout"),
        ("error.type", "None", "NoneType"),
    ],
)
def test_the_labels_of_a_histogram_separate_its_failures(measured, write, name, served, failed):
    name = name.replace(".", "_") if write is scrape else name
    measurement = measured(write([(name, served), (name, failed)]))
    assert measurement.failures == 10
    assert measurement.only(ok=False).to_frame()["label"].str.contains(failed).all()


@pytest.mark.parametrize(
    ("labels", "served"),
    [
        ({"grpc_response_status": "", "response_code": "503"}, False),
        ({"grpc_response_status": "14", "response_code": "200"}, False),
        ({"grpc_response_status": "0", "response_code": "200"}, True),
        ({"result": "error", "status": "404"}, True),
        ({"status": "error"}, False),
        ({"http.status_code": "0"}, False),
        ({"exit_code": "0"}, True),
    ],
)
def test_every_status_of_a_histogram_counts_in_any_order(labels, served):
    assert is_served(labels) == is_served(dict(reversed(labels.items()))) == served


def test_a_client_of_grpc_counts_every_status_but_ok_as_a_failure():
    assert [is_served({"grpc_code": code}, server=False) for code in ("OK", "NotFound")] == [True, False]
