"""What files of load tests hold beside single requests, and what would be counted twice, too long or not at all."""

import json
import re

import numpy as np
import pytest
import reports
from inline_snapshot import snapshot
from wording import says

from scalemodel.measured import coordinated_omission, read
from scalemodel.plan import fit_plan
from scalemodel.plan.questions.load_tests.measured_node import BOUND_MARGIN

NAMES = "timeStamp,elapsed,label,responseMessage,success,allThreads\n"
START = 1_766_000_000_000
PAGE = [40, 40, 40, 120, 40, 40, 40, 40, 40, 120]


def jmeter(tmp_path, rows, name="run.jtl"):
    (tmp_path / name).write_text(
        NAMES + "".join(f"{START + at},{took},{label},{said},true,4\n" for at, took, label, said in rows),
        encoding="utf-8",
    )
    return tmp_path / name


def pages(number, start=0, every=100):
    return [(start + every * i, PAGE[i % 10], "GET /cart", "OK") for i in range(number)]


@pytest.mark.slow
def test_embedded_resources_are_not_counted_as_requests(tmp_path):
    rows = []
    for at, took, label, _ in pages(150):
        rows += [
            (at, took, label, "OK"),
            (at, took // 2, f"{label}-0", "OK"),
            (at + took // 2, took // 2, f"{label}-1", "OK"),
        ]
    found = fit_plan(read(jmeter(tmp_path, rows)))
    assert found.load.rate.value == pytest.approx(10, rel=0.05)
    assert found.laws["read"].quantile(0.5) == pytest.approx(0.040)
    assert "left out: 300 rows of embedded resources" in found.to_toml()


def test_numbered_labels_are_not_mistaken_for_embedded_resources(tmp_path):
    """There is a page of the same name, but they are not within its time."""
    rows = [(100 * i, 20, f"Step-{i % 3}" if i % 3 else "Step", "OK") for i in range(150)]
    assert read(jmeter(tmp_path, rows)).requests == 150


@pytest.mark.parametrize("alone", [False, True])
def test_a_transaction_controller_is_not_counted_with_its_requests(tmp_path, alone):
    rows = []
    for at, took, _, _ in pages(80, every=200):
        requests = [(at, took // 2, "GET /1", "OK"), (at + took // 2, took // 2, "GET /2", "OK")]
        told = "Number of samples in transaction : 2; number of failing samples : 0"
        rows += [*(() if alone else requests), (at, took, "Buy", told)]
    measured = read(jmeter(tmp_path, rows))
    assert measured.requests == (80 if alone else 160)
    assert ("each row is a transaction" if alone else "left out: 80 rows of Transaction") in " ".join(measured.notes)


def test_requests_within_a_transaction_of_xml_are_counted(tmp_path):
    sample = '<httpSample t="20" ts="{0}" s="true" lb="GET /"/>'
    (tmp_path / "run.xml").write_text(
        '<?xml version="1.0" encoding="UTF-8"?>\n<testResults version="1.2">\n'
        + "".join(
            f'<sample t="40" ts="{START + 100 * i}" s="true" lb="Buy" rm="Number of samples in transaction : 2, x">'
            f"{sample.format(START + 100 * i) * 2}</sample>\n"
            for i in range(50)
        )
        + "</testResults>\n",
        encoding="utf-8",
    )
    measured = read(tmp_path / "run.xml")
    assert (measured.requests, measured.labels) == (100, ("GET /",))


def test_idle_time_between_runs_is_excluded(tmp_path):
    rows = pages(60) + pages(60, 3_600_000)
    found = fit_plan(read(jmeter(tmp_path, rows)))
    assert found.load.rate.value == pytest.approx(10, rel=0.05)
    assert found.load.peak is None
    assert found.to_toml().startswith("# from 120 requests in 12 s\n# 2 runs: the idle time between them (60 min)")


@pytest.mark.slow
def test_low_traffic_at_night_is_not_a_pause(tmp_path):
    """Twenty times as many requests come by day as by night, in which a minute may pass without one."""
    drawn = np.random.default_rng(5)
    minutes = np.arange(3 * 1440)
    counts = drawn.poisson(np.where(minutes % 1440 < 720, 1.0, 20.0))
    times = np.sort(np.repeat(minutes * 60_000, counts) + drawn.integers(0, 60_000, counts.sum()))
    found = fit_plan(read(jmeter(tmp_path, [(int(at), 20, "GET /", "OK") for at in times])))
    assert not len(found.load.pauses)


def test_a_very_short_run(tmp_path):
    rows = [(i * 50 // 110, 20 + 40 * (i % 2), "GET /", "OK") for i in range(110)]
    assert fit_plan(read(jmeter(tmp_path, rows))).load.rate.value == pytest.approx(2200, rel=0.05)


@pytest.mark.slow
def test_evenly_paced_requests_give_a_capacity_above_their_rate(tmp_path):
    rows = [(100 * i, 20, "GET /", "OK") for i in range(120)]
    found = fit_plan(read(jmeter(tmp_path, rows)))
    assert found.capacity.estimate.low > 9.99
    assert "at least" in found.capacity.note
    # The test did not saturate, so the plan gets a lower bound: the rate that was served, with a margin.
    assert found.planned_capacity.value == pytest.approx(BOUND_MARGIN * found.load._served_rate, rel=1e-3)


def test_the_short_history_of_locust_has_latencies_since_the_start(tmp_path):
    """The first 20 seconds were busy and slow; all requests of the quiet time took 10 ms."""
    columns = (
        "Timestamp,User Count,Type,Name,Requests/s,Failures/s,50%,90%,100%,Total Request Count,Total Failure Count,"
    )
    columns += (
        "Total Median Response Time,Total Average Response Time,Total Min Response Time,Total Max Response Time\n"
    )
    text, total = columns, 0
    for second in range(60):
        total += 40 if second < 20 else 100
        median = 500 if total < 1600 else 10
        text += f"{1_766_000_000 + second},20,,Aggregated,40,0,{median},500,500,{total},0,{median},99,10,500\n"
    (tmp_path / "run_stats_history.csv").write_text(text, encoding="utf-8")
    found = fit_plan(read(tmp_path / "run_stats_history.csv"))
    assert found.laws["read"].quantile(0.5) == pytest.approx(0.010, rel=0.1)
    assert says(" ".join(found.load.notes), snapshot("use --csv-full-history to get them"))


WRK = """\
Running 30s test @ http://shop/
  4 threads and 64 connections
  Thread Stats   Avg      Stdev     Max   +/- Stdev
    Latency    14.00ms   20.00ms   1.99s    96.10%
    Req/Sec   1250.00     60.00   1666.67     71.00%
  Latency Distribution
     50%  10.00ms
     75%  14.00ms
     90%  20.00ms
     99%  60.00ms
  150000 requests in 30.00s, 100.14MB read
  Socket errors: connect 0, read 0, write 0, timeout 6000
Requests/sec:   5000.00
Transfer/sec:      3.34MB
"""


def test_wrk_timeouts_count_as_slow_and_are_not_corrected_twice(tmp_path):
    (tmp_path / "wrk.txt").write_text(WRK, encoding="utf-8")
    measured = read(tmp_path / "wrk.txt")
    assert measured.requests == 150_000
    assert measured.percentile(0.97)[0] >= 2
    assert measured.law.quantile(0.5) == pytest.approx(0.010, rel=0.05)
    assert measured.corrected
    found = coordinated_omission(measured)
    assert found.corrected is measured
    assert found.title.startswith("No correction needed")


def native(points):
    """Return an answer of Prometheus with a native histogram: the buckets at each time."""
    histograms = [
        [
            60 * i,
            {
                "count": "0",
                "sum": "0",
                "buckets": [[0, str(low), str(high), str(count)] for low, high, count in buckets],
            },
        ]
        for i, buckets in enumerate(points)
    ]
    series = {"metric": {"__name__": "took_seconds"}, "histograms": histograms}
    return {"status": "success", "data": {"resultType": "matrix", "result": [series]}}


def test_a_native_histogram_that_lowers_its_resolution_loses_and_gains_nothing(tmp_path):
    root = 2**0.5
    fine, coarse = [(0.5, 0.5 * root, 100), (0.5 * root, 1, 200)], [(0.5, 1, 330), (1, 2, 4)]
    (tmp_path / "answer.json").write_text(
        json.dumps(native([fine, coarse, [(0.5, 1, 340), (1, 2, 4)]])), encoding="utf-8"
    )
    measured = read(tmp_path / "answer.json")
    assert measured.requests == 30 + 4 + 10
    assert measured.duration == 120


def test_a_restart_counts_from_zero_in_all_buckets(tmp_path):
    points = [[(0.5, 1, 100), (1, 2, 1)], [(0.5, 1, 20), (1, 2, 3)]]
    (tmp_path / "answer.json").write_text(json.dumps(native(points)), encoding="utf-8")
    assert read(tmp_path / "answer.json").requests == 23


def test_a_partial_prometheus_response_adds_a_note(tmp_path):
    answer = native([[(0.5, 1, 100)], [(0.5, 1, 300)]]) | {"warnings": ["store-2 did not answer"]}
    (tmp_path / "answer.json").write_text(json.dumps(answer), encoding="utf-8")
    assert read(tmp_path / "answer.json").notes == (
        "PARTIAL: Prometheus returned incomplete data: store-2 did not answer",
    )


def test_a_partial_victoriametrics_response_adds_a_note(tmp_path):
    answer = native([[(0.5, 1, 100)], [(0.5, 1, 300)]]) | {"isPartial": True}
    (tmp_path / "answer.json").write_text(json.dumps(answer), encoding="utf-8")
    assert read(tmp_path / "answer.json").notes[0].startswith("PARTIAL")


APACHE = re.sub(r" 0\.(\d{3})\n", r" \g<1>000\n", reports.access_log())
"""With ``%D``, microseconds, at the end of each line."""


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            "time,latency\n1,12\n2,30\n",
            r"the column 'latency' has no unit, so 30 could be 30 ms or 30 s: set --unit \(unit= in",
        ),
        ("date,took_ms\n03/05/2026 09:00:00,12\n", "day 3 of month 5, or day 5 of month 3"),
        (
            "Percentage served,Time in ms\n0,5.7\n1,5.8\n",
            "ab -e writes percentiles without the number of requests: give ab's printed report",
        ),
        (
            "\x00\x00\x00\x053.13.1",
            r"it is a binary file\. For Gatling up to 3\.13\.4, give the stats\.json of a report \(later versions",
        ),
        ("\0\0\0\0\x063.13.1\0\0\0\0\x08shop.Sim\0", r"it is a binary file\. For Gatling"),
        (APACHE, r"its lines end in whole numbers without a unit, such as '150000': set --unit \(unit="),
    ],
)
def test_ambiguous_input_is_rejected(tmp_path, text, message):
    (tmp_path / "file").write_text(text, encoding="utf-8")
    with pytest.raises(ValueError, match=message):
        read(tmp_path / "file")


def test_an_option_resolves_ambiguous_input(tmp_path):
    (tmp_path / "file").write_text("time,latency\n1,12\n2,30\n", encoding="utf-8")
    assert read(tmp_path / "file", unit="ms").percentile(0) == pytest.approx((0.012, 0.012))
    (tmp_path / "file").write_text("date,took_ms\n03/05/2026 09:00:00,12\n", encoding="utf-8")
    assert read(tmp_path / "file", dates="day first").time.tolist() == [1777798800]
    (tmp_path / "file").write_text(APACHE, encoding="utf-8")
    assert read(tmp_path / "file", unit="us").percentile(0)[0] == pytest.approx(0.010)


@pytest.mark.parametrize("agent", ["curl/8.5", "Mozilla/5.0 (X11; Linux x86_64; rv:140.0)"])
def test_latencies_are_found_wherever_the_beginning_of_a_long_log_ends(tmp_path, agent):
    """The first 64 KiB end within the agent of a line; nginx itself answers every fifth, in no time of a server."""
    lines = reports.access_log().replace("curl/8.5", agent).splitlines()
    timed = [line if i % 5 else re.sub(r"\S+$", "-", line) for i, line in enumerate(lines)]
    (tmp_path / "access.log").write_text("\n".join([*timed, ""]), encoding="utf-8")
    measured = read(tmp_path / "access.log")
    assert measured.requests == reports.REQUESTS
    assert float(measured.law.quantile(0.5)) == pytest.approx(0.010)
