"""The latencies, statuses and timestamps of an access log mean what their writer meant."""

import numpy as np
import pytest
from staged_load_tests import arrivals, queued

from scalemodel.errors import InputError
from scalemodel.measured import log_stamps, read
from scalemodel.plan import fit_plan


@pytest.fixture
def log(tmp_path):
    def of_lines(trailers, seconds=None, statuses=200, paths="/", **options):
        seconds = np.arange(len(trailers)) // 20 if seconds is None else seconds
        lines = [
            f'192.0.2.1 - - [02/Mar/2026:10:{second // 60:02}:{second % 60:02} +0000] "GET {path} HTTP/1.1" '
            f"{status} 5 {trailer}\n"
            for trailer, second, status, path in np.broadcast(trailers, np.asarray(seconds, int), statuses, paths)
        ]
        (tmp_path / "access.log").write_text("".join(lines), encoding="utf-8")
        return read(tmp_path / "access.log", **options)

    return of_lines


def p99(measured):
    return fit_plan(measured).tables["latency"]["read"]["p99"]


@pytest.mark.parametrize(
    "form",
    [
        "{request} {upstream}",
        "{upstream} {request}",
        '"-" "curl/8.1 (9.999)" {request} {upstream} .',
        '"-" "curl/8.1" "{upstream}" "{request}"',
        '"-" "curl/8.1" {request} 2.75',
        '"-" "curl/8.1" {request} 1772445600.123',
        '"-" "curl/8.1" 1772445600.123 {request}',
        '"-" "curl/8.1" 412 {request} [shop-80] [] 10.0.0.7:8080 5 {upstream} 200 0f3a',
        'rt={request} uct="0.001" urt="{upstream}"',
        "upstream_time={upstream} request_time={request}",
    ],
)
def test_of_several_times_the_requests_is_read(log, form):
    times = [("0.020", "0.019"), ("1.026", "1.000, 0.026"), ("0.004", "-"), ("0.300", "0.100 : 0.200")]
    measured = log([form.format(request=request, upstream=upstream) for request, upstream in times])
    assert measured.low == pytest.approx([0.02, 1.026, 0.004, 0.3])


@pytest.mark.parametrize("number", ["2.75", "1772445600.123"])
def test_a_gzip_ratio_or_a_clock_is_no_latency(log, number):
    assert np.isinf(log([f'"-" "curl/8.1" {number}'] * 3).high).all()


@pytest.mark.parametrize("unit", [None, "ms"])
@pytest.mark.parametrize("name", ["", "took="])
def test_a_duration_of_go_is_read_whole(log, name, unit):
    durations = {"18.3ms": 0.0183, "850ns": 850e-9, "1m0.0012s": 60.0012, "2.5s": 2.5, "1h2m3s": 3723, "7µs": 7e-6}
    assert log([name + text for text in durations], unit=unit).low == pytest.approx(list(durations.values()))


def test_the_unit_applies_to_bare_numbers(log):
    assert log(["40", "2.5s", "30"], unit="ms").low == pytest.approx([0.04, 2.5, 0.03])
    with pytest.raises(InputError, match="--unit"):
        log(["40", "30"])


def usual_times(count=4000):
    return np.random.default_rng(0).lognormal(np.log(0.02), 0.3, count).round(3)


@pytest.mark.parametrize(("seconds", "expected_p99"), [(1.0, 1.0), (0.005, 0.04)])
def test_a_client_that_left_is_a_failure_and_if_it_waited_long_a_timeout(log, seconds, expected_p99):
    has_left = np.arange(4000) % 10 == 0
    times = np.where(has_left, seconds, usual_times())
    fitted = fit_plan(log([f"{time:.3f}" for time in times], statuses=np.where(has_left, 499, 200)))
    assert fitted.tables["risks"]["errors"] == 0.1
    assert fitted.tables["latency"]["read"]["p99"] == pytest.approx(expected_p99, rel=0.05)
    assert not any("4xx" in note for note in fitted.load.notes)


def test_a_request_without_a_status_is_a_failure(log):
    assert log(["0.010"] * 3, statuses=["200", "000", "404"]).ok.tolist() == [True, False, True]


def test_the_life_of_an_upgraded_connection_is_no_latency(log):
    is_upgrade = np.arange(4000) % 40 == 0
    times = np.where(is_upgrade, 60, usual_times())
    measured = log([f"{time:.3f}" for time in times], statuses=np.where(is_upgrade, 101, 200))
    assert (measured.requests, measured.failures) == (4000, 0)
    assert p99(measured) == pytest.approx(0.04, rel=0.05)


def written(log, starts, latencies, stamp, unit, *, is_sorted=False):
    """Return a log whose lines were written as their requests ended."""
    seconds = np.floor(starts + latencies * (stamp == "end"))
    order = np.argsort(starts + latencies)
    if is_sorted:
        order = order[np.argsort(seconds[order], kind="stable")]
    form, factor = {None: ("{:.3f}", 1), "ms": ("{:.0f}", 1e3), "us": ("{:.0f}", 1e6)}[unit]
    return log([form.format(factor * latency) for latency in latencies[order]], seconds[order], unit=unit)


@pytest.mark.parametrize(("workers", "is_sorted"), [(1, False), (4, False), (4, True)])
@pytest.mark.parametrize(("stamp", "unit"), [("end", "us"), ("end", None), ("start", "ms"), ("start", "us")])
def test_an_overload_has_its_capacity_and_peak_with_either_timestamp(log, stamp, unit, workers, is_sorted):
    rng = np.random.default_rng(0)
    starts = arrivals(rng, (40, 50), (40, 80), (30, 150), (80, 50))
    latencies = queued(starts, rng.gamma(6, workers / 600, len(starts)), workers)
    fitted = fit_plan(written(log, starts, latencies, stamp, unit, is_sorted=is_sorted))
    assert fitted.capacity.estimate.value == pytest.approx(100, rel=0.06)
    assert fitted.load.rate.value * fitted.load.peak.value == pytest.approx(150, rel=0.15)
    assert (log_stamps.STARTS_NOTE in fitted.load.notes) == (stamp == "start")


@pytest.mark.parametrize(("stamp", "unit"), [("end", "us"), ("end", None), ("start", "ms"), ("start", None)])
def test_a_slow_period_gives_a_steady_log_no_peak_with_either_timestamp(log, stamp, unit):
    starts = np.arange(3000) / 25
    latencies = np.where(abs(starts - 55) < 5, 8, usual_times(3000))
    fitted = fit_plan(written(log, starts, latencies, stamp, unit))
    assert fitted.load.peak is None
    assert fitted.tables["latency"]["read"]["p99"] == pytest.approx(8, rel=0.01)


@pytest.mark.parametrize("stamp", ["end", "start"])
def test_a_sorted_log_that_stops_during_an_overload_keeps_its_capacity_and_peak(log, stamp):
    rng = np.random.default_rng(0)
    starts = arrivals(rng, (60, 50), (90, 140))
    latencies = queued(starts, rng.gamma(3, 4 / 300, len(starts)), 4)
    fitted = fit_plan(written(log, starts, latencies, stamp, None, is_sorted=True))
    assert fitted.capacity.estimate.value == pytest.approx(100, rel=0.06)
    assert fitted.load.rate.value * fitted.load.peak.value == pytest.approx(140, rel=0.15)


@pytest.mark.parametrize("form", ['"2.104" {:.3f}', '{:.3f} "2.104"', "{:.3f} 2.104", "0.000 {:.3f}"])
def test_a_number_that_never_varies_is_no_time(log, form):
    times = usual_times(50)
    assert log([form.format(time) for time in times]).low == pytest.approx(times)


@pytest.mark.parametrize(("trailer", "seconds"), [("0.037 0.033", 0.037), ("0.001 -", 0.001), ('"2.104"', 0)])
def test_equal_lines_keep_their_times_but_not_a_version(log, trailer, seconds):
    assert log([trailer] * 5).low.tolist() == [seconds] * 5


def test_a_named_latency_is_read_beside_the_age_of_a_connection(log):
    times = usual_times(50)
    assert log([f"{31.45 + index:.3f} rt={time:.3f}" for index, time in enumerate(times)]).low == pytest.approx(times)


@pytest.mark.parametrize(("longest", "next_time"), [(0.9, 0.001), (5.0, 0.06)])
def test_times_that_do_not_rise_together_keep_the_longest(log, longest, next_time):
    trailers = [f"{longest + index / 1000:.3f} {next_time + index % 2 / 1000:.3f}" for index in range(20)]
    assert log(trailers).low == pytest.approx(longest + np.arange(20) / 1000)


def test_slow_requests_with_two_decimals_are_no_gzip_ratio(log):
    assert log(["1.25", "2.50", "1.75"]).low == pytest.approx([1.25, 2.5, 1.75])
    assert np.isinf(log(["1.25", "2.50", "-"]).high).all()


@pytest.mark.parametrize("hit", ["0.000 -", "0.000 - HIT"])
def test_cache_hits_keep_their_time_beside_connections_of_0_seconds(log, hit):
    assert log([hit, hit, "0.034 0.000", hit, "0.051 0.000"]).low == pytest.approx([0, 0, 0.034, 0, 0.051])


@pytest.mark.parametrize("short_times", [[0.001], [0.0, 0.001, 0.002], [0.001, 0.02], [0.009, 0.021, 0.034]])
def test_slow_requests_keep_their_time_beside_that_of_a_connect_or_a_header(log, short_times):
    times = (175 * usual_times(50)).round(3)
    pairs = zip(times, np.resize(short_times, 50), strict=True)
    assert log([f"{time:.3f} {short_time:.3f}" for time, short_time in pairs]).low == pytest.approx(times)


def test_times_that_every_line_of_a_fast_server_has_are_kept(log):
    trailers = ["0.001 0.000 0.001", "0.001 0.000 0.000", "0.002 0.000 0.001"]
    assert log(trailers).low == pytest.approx([0.001, 0.001, 0.002])
