"""What the tools' files say is read to the tools' own totals, and each percentile lies where it must."""

import csv
import gzip
import json
import subprocess
import sys
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import pairwise
from threading import Thread

import numpy as np
import pandas as pd
import pytest
import samples
from inline_snapshot import snapshot
from paths import GOLDEN
from wording import says

from scalemodel.measured import read
from scalemodel.measured.formats import READERS

KEPT = GOLDEN / "measured"
SHARES = (0.01, 0.25, 0.5, 0.66, 0.9, 0.95, 0.99, 0.999, 1.0)


def encloses(measured, latencies, rounded=False):
    """Tell whether each percentile of the latencies is in the range that is told.

    Locust rounds latencies, and its percentile is the next request where a share ends between two.
    """
    rank = np.ceil(np.array(SHARES) * len(latencies)).astype(int) - 1
    truth = np.sort(latencies)[np.minimum([rank, rank + rounded], len(latencies) - 1)]
    slack = np.where(truth < 0.1, 0.0005, 0.05 * truth) if rounded else np.full((2, 1), 1e-9)
    low, high = np.array([measured.percentile(p) for p in SHARES]).T
    return ((low <= truth[1] + slack[1]) & (truth[0] - slack[0] <= high)).all()


@pytest.fixture(scope="module")
def locust():
    """The latencies that Locust counted, in seconds, of each label, and its numbers of failures."""
    told = json.loads((KEPT / "locust_counts.json").read_text(encoding="utf-8"))
    counts = {f"{each['method']} {each['name']}": Counter(each["response_times"]) for each in told}
    latencies = {label: [int(ms) / 1000 for ms in held.elements()] for label, held in counts.items()}
    return latencies, sum(each["num_failures"] for each in told)


def test_locust_statistics(locust):
    latencies, failures = locust
    measured = read(KEPT / "locust_stats.csv")
    assert (measured.requests, measured.failures) == (sum(map(len, latencies.values())), failures)
    for label, held in latencies.items():
        assert measured.only(label=label).requests == len(held)
        assert encloses(measured.only(label=label), held, rounded=True)
    assert encloses(measured, [latency for held in latencies.values() for latency in held], rounded=True)


def test_locust_statistics_give_the_test_duration():
    """From the requests and their rate; the history has 20 seconds."""
    measured = read(KEPT / "locust_stats.csv")
    assert measured.duration == pytest.approx(20, abs=1)


def test_a_percentile_that_locust_publishes_is_known_to_its_rounding():
    with (KEPT / "locust_stats.csv").open(encoding="utf-8") as file:
        home = next(csv.DictReader(file))
    measured = read(KEPT / "locust_stats.csv").only(label='GET /, "home"')
    for name in ("50%", "75%", "90%", "95%", "99%"):
        low, high = measured.percentile(float(name[:-1]) / 100)
        assert low <= int(home[name]) / 1000 <= high <= low + 0.0010001


def test_locust_history(locust):
    latencies, failures = locust
    measured = read(KEPT / "locust_stats_history.csv")
    with (KEPT / "locust_stats_history.csv").open(encoding="utf-8") as file:
        last = list(csv.DictReader(file))[-1]
    assert measured.requests == int(last["Total Request Count"])
    assert measured.failures == int(last["Total Failure Count"]) == failures
    assert measured.concurrency.max() == 8
    assert measured.duration == 20
    assert set(measured.labels) == set(latencies)
    low, high = measured.percentile(0.5)
    assert low <= np.median([latency for held in latencies.values() for latency in held]) <= high <= 0.03


def test_locust_failures(locust):
    measured = read(KEPT / "locust_failures.csv")
    assert measured.requests == measured.failures == locust[1]
    assert measured.percentile(0.5) == (0, np.inf)
    with pytest.raises(
        ValueError, match="the measurement has request counts but no latencies: read a file that has them"
    ):
        _ = measured.law


@pytest.mark.parametrize(
    ("name", "failures", "separator", "columns"),
    [("without_names", 2, ",", (1, 2, 7)), ("semicolons", 2, ";", (1, 2, 6))],
)
def test_jmeter_tables(name, failures, separator, columns):
    path = KEPT / f"jmeter_{name}.jtl"
    with path.open(newline="", encoding="utf-8") as file:
        rows = [row for row in csv.reader(file, delimiter=separator) if row[0] != "timeStamp"]
    elapsed, label, success = zip(*([row[i] for i in columns] for row in rows), strict=True)
    measured = read(path)
    frame = measured.to_frame()
    assert (measured.requests, measured.failures) == (80, failures)
    assert frame["latency"].tolist() == pytest.approx([int(ms) / 1000 for ms in elapsed])
    assert frame["label"].tolist() == list(label)
    assert frame["ok"].tolist() == [word == "true" for word in success]
    assert frame["time"].tolist() == pytest.approx([int(row[0]) / 1000 for row in rows])
    assert (frame["concurrency"] == 4).all()


def test_jmeter_timestamps_may_be_formatted_dates(tmp_path):
    path = tmp_path / "dates.jtl"
    path.write_text("timeStamp,elapsed\n2023/11/14 22:13:20.500,12\n2023/11/14 22:13:21,13\n", encoding="utf-8")
    assert read(path).time == pytest.approx([1_700_000_000.5, 1_700_000_001], rel=1e-15)


def test_jmeter_xml():
    measured = read(KEPT / "jmeter_xml.jtl")
    assert (measured.requests, measured.failures) == (80, 1)
    assert measured.only(label='Cart, "big" <b>').requests == 20
    assert measured.low.max() == pytest.approx(0.217)


@pytest.mark.parametrize(("name", "text"), [("results.csv", samples.K6_CSV), ("results.json", samples.K6_JSON)])
def test_k6(tmp_path, name, text):
    (tmp_path / name).write_text(text, encoding="utf-8")
    frame = read(tmp_path / name).to_frame()
    assert frame["latency"].tolist() == pytest.approx([0.0125, 0.25], rel=1e-12)
    assert frame["ok"].tolist() == [True, False]
    assert frame["label"].tolist() == ["GET http://a/", "POST http://a/b,c"]
    assert frame["time"].tolist() == pytest.approx([1700000001, 1700000002], abs=0.5)
    assert frame["concurrency"].tolist() == ([7, 7] if name.endswith("csv") else [5, 5])


def test_wrk():
    measured = read(KEPT / "wrk.txt")
    assert (measured.requests, measured.failures, measured.duration) == (285, 9, pytest.approx(5.03))
    assert measured.percentile(0.99) == pytest.approx((0.143995, 0.144005))
    assert measured.percentile(0.95) == pytest.approx((0.100105, 0.144005)), "between the 90th and the 99th"
    assert read(KEPT / "wrk_without_latencies.txt").percentile(0.5) == pytest.approx((0, 0.064405))


def test_wrk2_counts_from_when_a_request_was_due(tmp_path):
    path = tmp_path / "report.txt"
    path.write_text(samples.WRK2, encoding="utf-8")
    measured = read(path)
    assert (measured.requests, measured.failures) == (1000, 100)
    assert measured.percentile(0.9) == pytest.approx((0.004003, 0.004003), rel=2e-3)
    twice = samples.WRK2.replace("-----", samples.WRK2[samples.WRK2.index("  Latency Dist") :], 1)
    path.write_text(twice.replace("Recorded", "Uncorrected", 2).replace("Uncorrected", "Recorded", 1), encoding="utf-8")
    assert read(path).percentile(0.9) == measured.percentile(0.9)
    assert read(path).failures == 100


@pytest.mark.slow
@pytest.mark.weekly(unless=["hgrm"])
@pytest.mark.parametrize("kind", ["hlog", "hgrm"])
def test_hdrhistogram(tmp_path, kind):
    total = samples.hdr(tmp_path / "file.hlog", tmp_path / "file.hgrm")
    measured = read(tmp_path / f"file.{kind}")
    assert measured.requests == total.get_total_count()
    for p in SHARES:
        low, high = measured.percentile(p)
        below, above = (total.get_value_at_percentile(100 * p + to) / 1e9 for to in (-0.07, 0.07))  # a request further
        assert low * (1 - 1e-3) - 1e-6 <= above
        assert high * (1 + 1e-3) + 1e-6 >= below
    if kind == "hlog":
        assert (measured.time.min(), measured.duration) == (1_700_000_000, 3)
        assert measured.percentile(0.5)[1] == pytest.approx(measured.percentile(0.5)[0], rel=2e-2)


@pytest.mark.parametrize("openmetrics", [False, True])
def test_a_scrape(tmp_path, openmetrics):
    text, latencies = samples.scrape(openmetrics)
    (tmp_path / "metrics").write_text(text, encoding="utf-8")
    measured = read(tmp_path / "metrics")
    assert measured.requests == len(latencies)
    assert len(measured.labels) == 6
    assert encloses(measured, latencies)
    failed = measured.only(ok=False)
    assert failed.requests == measured.failures > 0
    assert all('code="503"' in measured.labels[label] for label in set(failed.label))


def test_a_native_histogram_in_openmetrics(tmp_path):
    """Bucket 0 ends at 1, bucket 1 at 2, and 3 skips one."""
    text = (
        "# TYPE took_seconds histogram\n"
        "took_seconds {count:10,sum:9.5,schema:0,zero_threshold:0.001,zero_count:2,"
        "positive_spans:[0:2,1:1],positive_deltas:[3,1,-3]}\n# EOF\n"
    )
    (tmp_path / "metrics").write_text(text, encoding="utf-8")
    frame = read(tmp_path / "metrics", "openmetrics").to_frame()
    assert frame[["low", "high", "count"]].to_numpy() == pytest.approx(
        np.array([[0.5, 1, 3], [1, 2, 4], [4, 8, 1], [0, 0.001, 2]])
    )


def test_prometheus_api_responses():
    """The counters were set back once, at a restart."""
    for name in ("classic", "native", "counter"):
        series = json.loads((KEPT / f"prometheus_{name}.json").read_text(encoding="utf-8"))["data"]["result"]
        grown = 0
        for each in series:
            if each["metric"].get("le", "+Inf") == "+Inf":
                values = [float(v) for _, v in each.get("values", ())]
                values = values or [float(held["count"]) for _, held in each["histograms"]]
                grown += sum(b - a if b >= a else b for a, b in pairwise(values))
        measured = read(KEPT / f"prometheus_{name}.json")
        assert measured.requests == grown, name
        assert measured.duration == 20
    instant = read(KEPT / "prometheus_instant.json")
    assert instant.requests == 778
    assert np.isnan(instant.time).all()


def test_rates_are_taken_over_their_steps():
    series = json.loads((KEPT / "prometheus_rate.json").read_text(encoding="utf-8"))["data"]["result"]
    rates = next(each["values"] for each in series if each["metric"]["le"] == "+Inf")
    measured = read(KEPT / "prometheus_rate.json")
    assert measured.requests == round(sum(2 * float(rate) for _, rate in rates))
    assert measured.duration == 2 * len(rates)


def test_a_sum_of_counters_is_not_taken_for_rates(tmp_path):
    """PromQL's `sum` takes the name away, and hides restarts."""
    answer = json.loads((KEPT / "prometheus_rate.json").read_text(encoding="utf-8"))
    for series in answer["data"]["result"]:
        series["values"] = [[time, str(100 + i)] for i, (time, _) in enumerate(series["values"])]
    (tmp_path / "sum.json").write_text(json.dumps(answer), encoding="utf-8")
    with pytest.raises(
        ValueError, match="its series are unnamed and only increase, like a sum of counters: query a sum of"
    ):
        read(tmp_path / "sum.json")


def test_estimates_are_those_of_histogram_quantile():
    """But for what is beyond the last bucket that has an end."""
    instant = read(KEPT / "prometheus_instant.json")
    for told in json.loads((KEPT / "prometheus_answers.json").read_text(encoding="utf-8"))["classic"]:
        answers = {q: float(answer) for q, answer in told["quantiles"] if q in (0.05, 0.5, 0.9, 0.99)}
        alike = [instant.only(label=label) for label in instant.labels]
        estimates = [each.percentiles(list(answers))["estimate"].tolist() for each in alike]
        assert any(each == pytest.approx(list(answers.values()), rel=1e-9) for each in estimates)


def test_any_table_with_named_columns(tmp_path):
    path = tmp_path / "table.tsv"
    path.write_text("date\tDuration (ms)\tsuccess\tendpoint\n2023-11-14T22:13:20+00:00\t12\tyes\t/\n", encoding="utf-8")
    frame = read(path).to_frame()
    assert frame.iloc[0].tolist()[2:4] == [True, "/"]
    assert frame.iloc[0].tolist()[:2] == pytest.approx([1_700_000_000, 0.012], rel=1e-12)
    path.write_text("a,b\n1700000000000,5\n", encoding="utf-8")
    assert read(path, latency="b", time="a", unit=1e-6).to_frame().iloc[0].tolist()[:2] == [
        1_700_000_000,
        pytest.approx(5e-6),
    ]


def test_rows_are_weighted_by_their_request_count(tmp_path):
    """As CloudWatch exports them: 18,000 a minute are 300 a second. Without times, it is a histogram."""
    path = tmp_path / "table.csv"
    path.write_text(
        "".join(["time,RequestCount,latency_s\n", *(f"{60 * i},18000,0.02\n" for i in range(10))]), encoding="utf-8"
    )
    measured = read(path)
    assert (measured.requests, measured.duration) == (180_000, 600)
    assert says(measured.notes[0], snapshot("its mean latency is ignored"))
    path.write_text("latency_ms,count\n10,99\n50,1\n", encoding="utf-8")
    assert read(path).percentile(0.5) == pytest.approx((0.01, 0.01))
    assert read(path).requests == 100


def test_a_compressed_file(tmp_path):
    path = tmp_path / "locust_stats.csv.gz"
    path.write_bytes(gzip.compress((KEPT / "locust_stats.csv").read_bytes()))
    assert read(path).requests == 1641
    path.write_bytes(path.read_bytes()[:-200])
    with pytest.raises(ValueError, match=r"cannot read .*locust_stats\.csv\.gz: "):
        read(path)


@pytest.mark.parametrize(
    ("text", "options", "message"),
    [
        ("", {}, "it is empty"),
        ("a,b\n1,2\n", {}, r"no latency column found among \['a', 'b'\]: choose one with -o latency=COLUMN"),
        ("latency\n", {}, "there are no requests"),
        ("latency\n-1\n", {}, r"latencies must be finite and 0 or more \(got -1 s\)"),
        ("time,latency\ninf,-1\n", {}, r"latencies must be finite and 0 or more \(got -1 s\)"),
        ("time,latency\n1,5\n2,\n3,6\n", {"unit": "ms"}, "a request has no latency: remove its row"),
        (
            "latency_s,ok\n1,maybe\n",
            {},
            r"a request's outcome must be true or false, 1 or 0, or a status such as 200 \(got",
        ),
        ("latency_s\n1\n", {"latncy": "b"}, "csv has no option 'latncy'; did you mean 'latency'"),
        (
            "latency_s\n1\n",
            {"latency": "latenc"},
            r"no column 'latenc' \(columns: latency_s\); did you mean 'latency_s'\?",
        ),
        ("latency\n1\n", {"format": "jmetr"}, "unknown format 'jmetr' .*; did you mean 'jmeter'"),
        ("1700000000000,5,a\n", {}, "its first line has 3 fields and no header, but JMeter writes 12, 16 or"),
        ("timeStamp,elapsed\n1,2\n3,", {}, "its last line is cut off"),
        ('a_bucket{le="1"} 5\n', {}, r"the histogram a has no \+Inf bucket, so the file is cut off"),
        ('a_bucket{le="1"} 5\na_buck', {}, "its last line is cut off"),
        ("# TYPE up gauge\nup 1\n", {}, "there is no histogram"),
        (
            'a_bucket{le="+Inf"} 5\nb_bucket{le="+Inf"} 5\n',
            {},
            r"there are several histograms \(a, b\): choose one with -o metric=NAME \(metric= in",
        ),
        ('{"status":"error","error":"query timed out"}', {}, "query timed out"),
        ('{"status":"success","data":{"resultType":"matrix","result":[]}}', {}, "there is no histogram"),
        ("Running 5s test @ http://a\n  2 threads and 4 connections\n", {}, "the report is cut off"),
        (
            "<?xml version='1.0'?><testResults><sample t='1'/>",
            {},
            r"its XML is invalid or incomplete \(no element found: line 1, column 49\)",
        ),
        ('{"type":"Point","metric":"http_req_duration","data":{', {}, "its last line is cut off"),
    ],
)
def test_invalid_files_get_a_one_sentence_error(tmp_path, text, options, message):
    path = tmp_path / "file"
    path.write_text(text, encoding="utf-8")
    with pytest.raises(ValueError, match=message) as caught:
        read(path, **options)
    assert str(path) in str(caught.value)


@pytest.mark.slow
def test_each_format_is_found_by_how_its_files_begin(tmp_path):
    from scalemodel.measured.files import File
    from scalemodel.measured.formats import detect

    found = {detect(File(path)) for path in samples.files(tmp_path)}
    assert found == set(READERS)


@pytest.mark.weekly
def test_a_run_of_locust_is_read_to_its_own_totals(tmp_path):
    class Server(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(503 if self.path == "/bad" else 200)
            self.end_headers()

        def log_message(self, *_):
            pass

    (tmp_path / "locustfile.py").write_text(
        "import gevent\n"
        "from locust import HttpUser, task\n"
        "class User(HttpUser):\n"
        "    @task\n"
        "    def all(self):\n"
        "        for path in ['/', '/bad'] * 40:\n"
        "            self.client.get(path)\n"
        "        gevent.sleep(3)  # the files are written once a second\n"
        "        self.environment.runner.quit()\n",
        encoding="utf-8",
    )
    with ThreadingHTTPServer(("127.0.0.1", 0), Server) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        options = f"--headless -u 1 -t 60s --csv run --json --host http://127.0.0.1:{server.server_port}".split()
        command = [sys.executable, "-m", "locust", *options]
        told = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=90, check=False).stdout
        server.shutdown()
    told = json.loads(told[told.index("[") :])
    measured = read(tmp_path / "run_stats.csv")
    assert measured.requests == sum(each["num_requests"] for each in told) == 80
    assert measured.failures == sum(each["num_failures"] for each in told) == 40
    latencies = [int(ms) / 1000 for each in told for ms in Counter(each["response_times"]).elements()]
    assert encloses(measured, latencies, rounded=True)
    assert read(tmp_path / "run_failures.csv").failures == measured.failures


@pytest.mark.slow
@pytest.mark.weekly(unless=["locust_stats.csv"])
@pytest.mark.parametrize("name", ["locust_stats_history.csv", "locust_stats.csv", "run.jtl", "hey.csv", "ab.tsv"])
def test_a_table_without_a_final_newline_is_complete(tmp_path, name):
    """Some editors leave it out."""
    [whole] = [path for path in samples.files(tmp_path) if path.name == name]
    (tmp_path / "open").write_bytes(whole.read_bytes().rstrip())
    expected, found = (read(path).to_frame() for path in (whole, tmp_path / "open"))
    pd.testing.assert_frame_equal(found, expected)


def test_labels_are_unicode_normalised(tmp_path):
    rows = [f"{1_700_000_000_000 + i},{i + 5},GET /caf{'é' if i % 2 else 'e' + chr(0x301)},true" for i in range(4)]
    (tmp_path / "run.jtl").write_text("\n".join(["timeStamp,elapsed,label,success", *rows, ""]), encoding="utf-8")
    assert set(read(tmp_path / "run.jtl").to_frame()["label"]) == {"GET /café"}
