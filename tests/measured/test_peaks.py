"""A log has a peak only where its load had one: not from a timer's jitter, and not from a backlog."""

import json

import numpy as np
import pytest
from hdrh.histogram import HdrHistogram

from scalemodel.measured import MeasuredLoad, Measurement, read, together
from scalemodel.measured.rows import Rows, gather
from scalemodel.plan import fit_plan

START = 1_800_000_000
SEEDS = range(10)


def interval_log(rng, rates, jitter=0.002, start=START):
    """Return a histogram for each second, whose timer is off by up to `jitter`."""
    starts = start + np.arange(len(rates)) + rng.uniform(-jitter, jitter, len(rates))
    latencies = np.array([0.005, 0.01, 0.02])
    return Measurement.of(
        Rows(latencies, latencies, time, count=rng.poisson(rate * np.array([0.3, 0.5, 0.2])), step=1.0)
        for time, rate in zip(starts, rates, strict=True)
    )


def peak_of(measured):
    peak = MeasuredLoad(measured).peak
    return peak.value if peak else 1.0


@pytest.mark.parametrize("jitter", [0.0, 0.002, 0.05])
@pytest.mark.parametrize("spike_seconds", [0, 1, 3])
def test_jitter_creates_no_peak_and_hides_no_spike(spike_seconds, jitter):
    for rng in map(np.random.default_rng, SEEDS):
        rates = np.full(60, 2000.0)
        rates[rng.integers(5, 50) :][:spike_seconds] *= 5
        assert peak_of(interval_log(rng, rates, jitter)) == pytest.approx(rates.max() / rates.mean(), rel=0.1)


@pytest.mark.parametrize("offset", [0.001, 0.25, 0.5, 0.75, 0.999])
def test_generators_that_start_apart_have_no_peak(offset):
    rng = np.random.default_rng(0)
    logs = [interval_log(rng, np.full(60, 2000.0), start=START + delay) for delay in (0, offset)]
    assert peak_of(together(logs)) < 1.1


@pytest.mark.parametrize("rates", [[2000] * 30 + [8000] * 3 + [2000] * 27, np.repeat([1000, 2000, 4000, 8000], 15)])
def test_jitter_changes_no_fitted_figure(rates):
    exact, jittered = (fit_plan(interval_log(np.random.default_rng(1), rates, jitter)) for jitter in (0.0, 0.002))
    assert jittered.load.sustained[0].value == pytest.approx(8000, rel=0.03)
    assert jittered.load.rates == pytest.approx(exact.load.rates)
    assert jittered.planned_capacity.estimate == pytest.approx(exact.planned_capacity.estimate, rel=1e-3)


def hdr_log(edges, counts):
    lines = [f"#[StartTime: {START}.000 (seconds since epoch)]"]
    for start, length, count in zip(edges, np.diff(edges), counts, strict=False):
        histogram = HdrHistogram(10**6, 10**8, 1)
        histogram.record_value(10**7, count)
        lines.append(f"{start:.3f},{length:.3f},0.01,{histogram.encode().decode()}")
    return "\n".join(lines) + "\n"


def otel_log(edges, counts):
    points = [
        {"startTimeUnixNano": round(1e9 * (START + start)), "timeUnixNano": round(1e9 * (START + end))}
        | {"explicitBounds": [0.01], "bucketCounts": [count, 0]}
        for start, end, count in zip(edges, edges[1:], counts, strict=False)
    ]
    metric = {"name": "latency", "unit": "s", "histogram": {"aggregationTemporality": 1, "dataPoints": points}}
    return json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})


def scrapes(edges, counts):
    values = [[START + time, str(total)] for time, total in zip(edges, np.cumsum([0, *counts]), strict=True)]
    series = [{"metric": {"__name__": "latency_seconds_bucket", "le": le}, "values": values} for le in ("0.01", "+Inf")]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": series}})


def read_steady_log(tmp_path, write, edges, rate=5000):
    (tmp_path / "log").write_text(write(edges, [round(rate * length) for length in np.diff(edges)]), encoding="utf-8")
    return read(tmp_path / "log")


@pytest.mark.parametrize("write", [hdr_log, otel_log, scrapes])
@pytest.mark.parametrize("jitter", [0.002, 0.009, 0.03])
def test_the_steps_do_not_drift_away_from_the_timer(tmp_path, write, jitter):
    edges = np.round(1 + np.arange(91) + np.random.default_rng(0).uniform(-jitter, jitter, 91), 3)
    measured = read_steady_log(tmp_path, write, edges)
    assert MeasuredLoad(measured).rate.value == pytest.approx(5000, rel=0.005)
    assert peak_of(measured) < 1.02 + 2 * jitter


@pytest.mark.parametrize("edges", [[0, *np.arange(0.3, 60)], [*np.arange(60), 59.6]])
def test_a_short_first_or_last_interval_is_no_peak(tmp_path, edges):
    assert peak_of(read_steady_log(tmp_path, hdr_log, np.array(edges))) < 1.02


def test_merged_steps_hold_a_whole_number_of_intervals():
    rng = np.random.default_rng(0)
    latencies = np.geomspace(0.001, 0.1, 50)
    starts = START + 10 * np.arange(256) + rng.uniform(-0.002, 0.002, 256)
    table, _, step = gather([Rows(latencies, latencies, start, step=10.0) for start in starts], max_rows=5000)
    assert step in (20, 40, 80)
    merged = Measurement.of([Rows(0.01, 0.01, table["time"], count=table["count"], step=step)])
    assert MeasuredLoad(merged).rates == pytest.approx(5)


def requests_of(times, rng):
    return Measurement(rng.lognormal(np.log(0.01), 0.4, len(times)), times)


def steady_times(rng, rate=500, start=0, seconds=96):
    return start + np.sort(rng.uniform(0, seconds, rate * seconds))


@pytest.mark.parametrize("stuck", ["server", "sender"])
@pytest.mark.parametrize(("start", "seconds", "release"), [(40, 2, 0.2), (40.4, 0.7, 0.2), (40.9, 5, 0.3), (40, 3, 2)])
def test_a_burst_that_repays_a_gap_is_no_peak(stuck, start, seconds, release):
    """The requests of a pause are logged as starting after it. Those in a paused server wait for its end."""
    for rng in map(np.random.default_rng, SEEDS[:3]):
        times = steady_times(rng)
        end = start + seconds
        latencies = rng.lognormal(np.log(0.01), 0.4, len(times))
        if stuck == "server":
            latencies += seconds * ((times < start) & (times + latencies > start))
        times = np.where((start <= times) & (times < end), end + (times - start) * release / seconds, times)
        load = MeasuredLoad(Measurement(latencies, times))
        assert load.peak is None or load.peak.value < 1.25
        assert load.rate.value == pytest.approx(500, rel=0.005)


@pytest.mark.parametrize("stuck", ["server", "sender"])
@pytest.mark.parametrize(
    ("pauses", "kept"), [([(40, 2), (45, 2)], 1), ([(93, 2)], 1), ([(0.5, 2)], 1), ([(40, 30)], 1), ([(40, 4)], 0.5)]
)
def test_a_backlog_is_no_peak_wherever_it_lies_and_however_much_of_it_is_sent(stuck, pauses, kept):
    rng = np.random.default_rng(0)
    times = steady_times(rng)
    latencies = rng.lognormal(np.log(0.01), 0.4, len(times))
    is_sent = np.ones(len(times), bool)
    for start, seconds in pauses:
        latencies += seconds * ((stuck == "server") & (times < start) & (times + latencies > start))
        is_held = (start <= times) & (times < start + seconds)
        is_sent &= ~is_held | (rng.random(len(times)) < kept)
        times = np.where(is_held, start + seconds + (times - start) * 0.2 / seconds, times)
    assert peak_of(Measurement(latencies[is_sent], times[is_sent])) < 1.25


def test_a_lower_step_is_no_gap():
    rates = np.array([2000] * 20 + [500] * 10 + [10_000] + [2000] * 29)
    assert peak_of(interval_log(np.random.default_rng(0), rates)) == pytest.approx(10_000 / rates.mean(), rel=0.05)


def test_the_bursts_of_a_varying_load_are_no_backlogs():
    rates = np.tile([2000, 600, 2000, 0, 4000, 1200], 10)
    assert peak_of(interval_log(np.random.default_rng(0), rates)) == pytest.approx(4000 / rates.mean(), rel=0.1)


def test_a_spike_of_one_window_is_a_peak_even_after_a_gap():
    for rng in map(np.random.default_rng, SEEDS[:4]):
        times = np.concatenate([steady_times(rng), steady_times(rng, 2000, 42, 1)])
        assert peak_of(requests_of(times, rng)) == pytest.approx(4.8, rel=0.1)
        assert peak_of(requests_of(times[(times < 41.2) | (times > 42)], rng)) == pytest.approx(4.8, rel=0.1)


def test_a_ramp_with_a_stall_keeps_its_low_load():
    """The load is 200 + 8t requests/s, so the first ten seconds have 4% of the requests."""
    for rng in map(np.random.default_rng, SEEDS[:6]):
        times = np.sqrt(625 + np.sort(rng.uniform(0, 56_064, 56_064)) / 4) - 25
        waits = (55 - times) * (abs(times - 54.5) < 0.5)
        low_load = MeasuredLoad(Measurement(rng.lognormal(np.log(0.01), 0.4, len(times)) + waits, times)).at_low_load()
        assert low_load.requests < 0.2 * len(times)
        assert low_load.percentile(0.99)[1] == pytest.approx(0.025, rel=0.1)


@pytest.mark.parametrize("seconds", [10, 15, 20])
def test_a_run_at_twice_the_rate_does_not_repay_the_sleep_before_it(seconds):
    rng = np.random.default_rng(0)
    runs = [steady_times(rng, rate, run * (seconds + 10), seconds) for run, rate in enumerate((200, 400, 200))]
    load = MeasuredLoad(requests_of(np.concatenate(runs), rng))
    assert (len(load.pauses), load.peak.value) == (2, pytest.approx(1.5, rel=0.15))


def test_a_day_does_not_repay_its_night():
    hours = np.tile([3000, 1000, 5000], 8)
    load = MeasuredLoad(Measurement.of([Rows(0.01, 0.01, 28_800 * np.arange(24.0), count=28_800 * hours, step=28_800)]))
    assert load.peak.value == pytest.approx(5 / 3)
