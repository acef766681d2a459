"""`fit` finds the peak, the limit and the idle latency that a load test really had."""

import heapq
import re

import numpy as np
import pandas as pd
import pytest
from paths import DATA
from staged_load_tests import CAPACITY, PROFILES, access_log, arrivals, queued, staged_test

from scalemodel.measured import MeasuredLoad, Measurement, read
from scalemodel.measured.peaks import find_peak
from scalemodel.measured.rows import Rows
from scalemodel.plan import fit_plan


def peak_rate(log):
    load = MeasuredLoad(log)
    return load.rate.value * (load.peak.value if load.peak else 1)


def is_saturated(log):
    return fit_plan(log).capacity.note.startswith("saturated")


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("profile", PROFILES)
def test_a_test_below_the_capacity_has_its_peak_and_no_limit(profile, seed):
    test = staged_test(seed, profile, 0.6)
    assert 0.88 < peak_rate(test.log) / test.peak_rate < 1.25
    assert not is_saturated(test.log)


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("profile", ["ramp", "steps", "spike", "spike after a rest"])
def test_an_overload_has_its_peak_and_its_capacity(profile, seed):
    test = staged_test(seed, profile, 1.5)
    assert 0.88 < peak_rate(test.log) / test.peak_rate < 1.25
    assert is_saturated(test.log)
    assert fit_plan(test.log).planned_capacity.estimate.value == pytest.approx(CAPACITY, rel=0.1)


@pytest.mark.slow
@pytest.mark.weekly(after=len(PROFILES))
@pytest.mark.parametrize("profile", PROFILES)
@pytest.mark.parametrize("seed", range(4))
def test_the_idle_latency_is_not_below_that_of_the_workers(profile, seed):
    test = staged_test(seed, profile, 0.75)
    p50, p99 = fit_plan(test.log).laws["read"].quantile([0.5, 0.99])
    assert 0.85 < p50 / test.idle_p50 < 3  # one worker at 75% has a queue throughout
    assert 0.8 < p99 / test.idle_p99 < 5


# ---- contention


def steps_of(rng, rows, requests=30_000):
    """Return log-normal requests for steps that each have a rate, and a p50 and a p99 in milliseconds."""
    rates, p50s, p99s = np.array(rows).T
    seconds = requests / rates.sum()
    times = arrivals(rng, *((seconds, rate) for rate in rates))
    step = (times // seconds).astype(int)
    return Measurement(p50s[step] * (p99s / p50s)[step] ** (rng.normal(size=len(times)) / 2.326) / 1e3, times)


@pytest.mark.slow
def test_noise_within_one_stage_gives_no_contention():
    rng = np.random.default_rng(0)
    times = arrivals(rng, (200, 100))
    assert "contention" not in fit_plan(Measurement(rng.exponential(0.01, len(times)), times)).tables["latency"]


@pytest.mark.slow
def test_the_stretch_that_is_removed_is_that_of_the_sample():
    """The first step is too short to be the only sample, and the second is stretched by 2."""
    steps = [(100, 1 / 0.9), (500, 2), (600, 2.5), (750, 4), (1000, 30)]
    times = np.concatenate([12 * number + np.arange(0, 12, 1 / rate) for number, (rate, _) in enumerate(steps)])
    stretches = np.array([stretch for _, stretch in steps])[(times // 12).astype(int)]
    fitted = fit_plan(Measurement(stretches * np.random.default_rng(0).lognormal(np.log(0.01), 0.3, len(times)), times))
    assert fitted.tables["latency"]["read"]["p50"] == pytest.approx(0.01, rel=0.15)


def measured_steps(store):
    """Return the steps of a real server at 20, 40, 55, 70 and 85% of its saturation."""
    runs = pd.read_csv(DATA / "measured" / "latency" / f"latency_{store}.csv")
    return runs.groupby("load")[["achieved_rate", "p50_ms", "p99_ms"]].median().to_numpy()[:5]


@pytest.mark.parametrize("store", ["redis", "postgresql"])
def test_a_real_server_that_slows_down_is_saturated_only_near_its_limit(store):
    steps = measured_steps(store)
    rng = np.random.default_rng(0)
    assert [is_saturated(steps_of(rng, steps[:count])) for count in (3, 4, 5)] == [False, False, True]


@pytest.mark.slow
def test_a_tail_that_rises_alone_does_not_make_the_idle_node_much_faster():
    steps = measured_steps("redis")
    fitted = fit_plan(steps_of(np.random.default_rng(0), steps[:3], 60_000))
    assert 0.45 < 1e3 * fitted.tables["latency"]["read"]["p50"] / steps[0, 1] <= 1


# ---- saturation


def test_a_lull_between_equal_loads_is_no_limit():
    for rng in map(np.random.default_rng, range(20)):
        times = arrivals(rng, (50, 100), (20, 10), (50, 100))
        assert not is_saturated(Measurement(rng.exponential(0.1, len(times)), times))


@pytest.mark.parametrize("failure_share", [0.1, 0.5])
def test_quick_failures_at_an_unchanged_latency_are_no_limit(failure_share):
    rng = np.random.default_rng(0)
    times = arrivals(rng, (40, 100), (40, 200), (40, 300))
    has_failed = (times > 90) & (rng.random(len(times)) < failure_share)
    latencies = np.where(has_failed, 0.001, rng.exponential(0.1, len(times)))
    assert not is_saturated(Measurement(latencies, times, ok=~has_failed))


def test_quick_responses_in_the_middle_of_a_steady_log_are_no_lower_load():
    rng = np.random.default_rng(0)
    times = arrivals(rng, (120, 200))
    assert not is_saturated(Measurement(rng.lognormal(np.where(abs(times - 60) < 8, -7, -3), 0.3), times))


def test_a_passing_slow_period_at_the_same_load_is_no_queue():
    times = np.arange(24_000) / 200
    assert not is_saturated(Measurement(np.where(abs(times - 60) < 8, 0.1, 0.02), times))


def test_health_checks_at_night_do_not_make_the_day_an_overload():
    rng = np.random.default_rng(0)
    times = arrivals(rng, (100, 5), (100, 200))
    assert not is_saturated(Measurement(rng.lognormal(np.where(times < 100, -7, -3), 0.3), times))


@pytest.mark.parametrize("rate", [100, 1000])
def test_a_median_that_jumps_between_hits_and_misses_is_no_queue(rate):
    rng = np.random.default_rng(0)
    times = arrivals(rng, (10, rate / 2), (20, rate))
    assert not is_saturated(Measurement(rng.choice([0.002, 0.05], len(times)), times))


def test_a_median_that_moves_to_the_next_bucket_is_no_queue():
    steps = [(1000, 0.025, 0.05)] * 10 + [(2000, 0.05, 0.1)] * 10
    rows = [Rows(low, high, float(second), count=count, step=1.0) for second, (count, low, high) in enumerate(steps)]
    assert not is_saturated(Measurement.of(rows))


def test_a_second_client_that_only_waits_for_the_first_shows_the_limit():
    times = np.arange(4000) / 100
    assert is_saturated(Measurement(np.where(times < 20, 0.0101, 0.0202), times, concurrency=1 + (times >= 20)))


def test_a_short_ramp_up_into_a_lasting_overload_shows_the_limit():
    times = np.arange(30_000) / 100
    users = np.minimum(1 + 10 * times, 100)
    assert is_saturated(Measurement(users / 100, times, concurrency=users))


def closed_loop(users, workers, *, has_users):
    """Return 10 s of each number of users, who never think, before workers that each serve 50 requests/s."""
    work = iter(np.random.default_rng(0).gamma(6, 0.02 / 6, 50_000).tolist())
    due = [10.0 * step for step, new_users in enumerate(np.diff(users, prepend=0)) for _ in range(new_users)]
    free_times = [0.0] * workers
    rows = []
    while (time := due[0]) < 10 * len(users):
        end = max(time, free_times[0]) + next(work)
        heapq.heapreplace(free_times, end)
        heapq.heapreplace(due, end)
        rows.append((end - time, time, users[int(time // 10)] if has_users else np.nan))
    latencies, times, concurrency = np.array(rows).T
    return Measurement(latencies, times, concurrency=concurrency)


@pytest.mark.parametrize(
    ("users", "workers", "has_users"),
    [
        ([2, 4, 6], 4, True),
        ([2, 4, 6], 4, False),
        ([1, 2, 3, 4, 5, 6], 4, False),
        ([2, 4, 8, 16], 10, True),
        ([2, 6], 4, True),
        ([1, 5, 10], 8, True),
    ],
)
def test_more_users_that_add_little_throughput_give_the_capacity(users, workers, has_users):
    capacity = fit_plan(closed_loop(users, workers, has_users=has_users)).planned_capacity
    assert "did not reach the limit" not in capacity.note
    assert capacity.estimate.value == pytest.approx(50 * workers, rel=0.1)


def test_more_users_that_add_as_much_throughput_show_no_limit():
    assert not is_saturated(closed_loop([2, 4, 6], 8, has_users=True))


def test_a_slower_second_half_of_a_steady_log_is_no_limit():
    times = np.arange(12_000) / 200
    assert not is_saturated(Measurement(np.where(times < 30, 0.02, 0.03), times))


def test_more_users_that_share_a_fixed_rate_show_no_limit():
    rng = np.random.default_rng(0)
    times = arrivals(rng, (60, 200))
    assert not is_saturated(Measurement(rng.lognormal(-3, 0.3, len(times)), times, concurrency=50 * (1 + times // 20)))


def test_more_throughput_for_each_user_shows_no_limit_at_a_higher_latency():
    times = arrivals(np.random.default_rng(0), (30, 100), (30, 200))
    assert not is_saturated(Measurement(np.where(times < 30, 0.02, 0.032), times, concurrency=100 * (1 + times // 30)))


def test_more_users_of_a_mostly_idle_server_show_no_limit():
    times = np.arange(12_000) / 200
    assert not is_saturated(Measurement(np.where(times < 30, 0.002, 0.0032), times, concurrency=1 + times // 30))


def test_a_rate_that_still_rises_shows_no_limit_without_the_users():
    times = np.concatenate([30 * step + np.arange(0, 30, 1 / rate) for step, rate in enumerate([100, 160, 200])])
    assert not is_saturated(Measurement(np.where(times < 60, 0.02, 0.03), times))


# ---- peaks


def requests_at(times, rng):
    return Measurement(rng.lognormal(np.log(0.01), 0.4, len(times)), times)


@pytest.mark.parametrize(
    "stages",
    [
        [(60, 200), (30, 0), (30, 400), (60, 200)],
        [(60, 300), (30, 10), (5, 1500), (60, 300)],
        [(150, 20), (5, 80), (145, 20)],
    ],
    ids=["after a rest", "after a lull", "shorter than a window"],
)
def test_a_stage_keeps_its_peak(stages):
    rng = np.random.default_rng(0)
    log = requests_at(arrivals(rng, *stages), rng)
    assert peak_rate(log) == pytest.approx(max(rate for _, rate in stages), rel=0.12)
    assert not any("latency was higher" in note or "burst" in note for note in MeasuredLoad(log).notes)


def test_a_spike_without_a_gap_has_no_note_and_the_plan_gives_its_length():
    times = np.sort(np.append(np.arange(0, 300, 0.05), np.arange(150, 152, 0.01)))
    fitted = fit_plan(Measurement(np.full(len(times), 0.01), times))
    assert fitted.load.notes == ()
    assert next(fitted._direct_values()).estimate.value * fitted.load.peak.value == pytest.approx(120, rel=0.03)
    assert list(fitted._direct_values())[1].note.endswith("in the busiest 2 s")


def test_an_access_log_has_a_peak_above_the_capacity():
    times = arrivals(np.random.default_rng(0), (60, 50), (30, 150), (60, 50))
    assert peak_rate(access_log(times, queued(times, np.full(len(times), 0.01)))) == pytest.approx(150, rel=0.08)


@pytest.mark.parametrize("name", ["", "duration="])
def test_apache_logs_the_start_of_a_request(tmp_path, name):
    times = arrivals(np.random.default_rng(0), (60, 50), (30, 150), (60, 50))
    line = '192.0.2.1 - - [02/Mar/2026:10:{:02}:{:02} +0000] "GET / HTTP/1.1" 200 5 ' + name + "{:.0f}\n"
    latencies = queued(times, np.full(len(times), 0.01))
    lines = [line.format(*divmod(int(time), 60), 1e6 * seconds) for time, seconds in zip(times, latencies, strict=True)]
    (tmp_path / "access.log").write_text("".join(lines), encoding="utf-8")
    log = read(tmp_path / "access.log", unit="us")
    assert peak_rate(log) == pytest.approx(150, rel=0.15)
    assert fit_plan(log).capacity.estimate.value == pytest.approx(100, rel=0.05)


def test_nginx_logs_the_end_of_a_request(tmp_path):
    line = '192.0.2.1 - - [02/Mar/2026:10:00:{:02} +0000] "GET / HTTP/1.1" 200 5 {}\n'
    (tmp_path / "access.log").write_text(line.format(1, "0.010") + line.format(9, "5.000"), encoding="utf-8")
    assert np.ptp(read(tmp_path / "access.log").time) == pytest.approx(8, abs=1e-6)


@pytest.mark.parametrize("name", ["", "took="])
def test_each_latency_of_an_access_log_has_its_own_unit(tmp_path, name):
    line = '192.0.2.1 - - [02/Mar/2026:10:00:{:02} +0000] "GET / HTTP/1.1" 200 5 ' + name + "{}\n"
    lines = [line.format(second, text) for second, text in enumerate(["900µs", "250ms", "800us", "5.5s"])]
    (tmp_path / "access.log").write_text("".join(lines), encoding="utf-8")
    log = read(tmp_path / "access.log")
    assert log.low == pytest.approx([900e-6, 0.25, 800e-6, 5.5], rel=1e-9)
    assert np.ptp(log.time) == pytest.approx(3, abs=1e-6)


def test_a_rare_burst_in_a_long_log_is_named_but_is_not_the_peak():
    load = load_of(np.sort(np.append(np.arange(0, 7200, 0.1), np.arange(1000, 1002, 0.01))))
    assert load.peak.value == pytest.approx(1.3, rel=0.05)  # of its minute
    (note,) = load.notes
    assert re.search("at second 1,000 is left out, as under 1% .* set peak = 1[01]", note)


def test_a_small_rare_burst_is_not_the_peak_either():
    load = load_of(np.sort(np.append(np.arange(0, 14_400, 0.2), np.arange(1000, 1002, 0.09))))
    assert load.peak is None
    (note,) = load.notes
    assert "at second 1,000 is left out" in note


def test_the_random_bursts_of_a_steady_log_are_not_named():
    for counts in np.random.default_rng(0).poisson(0.5, (30, 96 * 150)):
        assert find_peak(counts.astype(float), 0.5, 150).rare_burst is None


@pytest.mark.parametrize(("share", "is_rare"), [(0.008, True), (0.012, False)])
def test_a_burst_is_rare_below_one_percent_of_the_requests(share, is_rare):
    counts = np.full(96 * 150, 5.0)
    counts[5000:5004] = share * counts.sum() / 4
    assert (find_peak(counts, 0.5, 150).rare_burst is not None) == is_rare


@pytest.mark.parametrize(("seconds", "is_rare"), [(32, True), (56, False)])
def test_a_burst_of_nearly_a_minute_is_not_rare(seconds, is_rare):
    counts = np.full(96 * 1000, 5.0)
    counts[5000 : 5000 + 2 * seconds] = 20
    assert (find_peak(counts, 0.5, 1000).rare_burst is not None) == is_rare


def test_short_bursts_that_recur_are_the_peak():
    bursts = np.add.outer(np.arange(30, 7200, 300), np.arange(0, 2, 0.01)).ravel()
    load = load_of(np.sort(np.append(np.arange(0, 7200, 0.1), bursts)))
    assert load.rate.value * load.peak.value == pytest.approx(110, rel=0.05)
    assert load.notes == ()


def test_the_busiest_minute_of_a_month_is_its_peak():
    counts = np.where(np.arange(43_200) == 5000, 3000.0, 600.0)
    log = Measurement.of([Rows(0.0, np.inf, 60.0 * np.arange(len(counts)), count=counts, step=60.0)])
    assert peak_rate(log) == pytest.approx(50, rel=0.01)


def test_latencies_that_change_give_a_steady_access_log_no_peak():
    times = np.arange(24_000) / 200
    assert peak_rate(access_log(times, 0.2 + 0.6 * np.sin(times / 5) ** 2)) < 1.1 * 200


@pytest.mark.parametrize("end", [35.0, 35.3, 35.95])
def test_the_responses_after_a_stall_give_an_access_log_no_peak(end):
    times = np.arange(24_000) / 400
    assert peak_rate(access_log(times, 0.003 + (end - times) * (abs(times - end + 2) < 2))) < 1.2 * 400


@pytest.mark.parametrize("page_seconds", [0.2, 3])
def test_the_requests_of_a_page_are_no_spike(page_seconds):
    rng = np.random.default_rng(0)
    pages = arrivals(rng, (3600, 1))
    load = MeasuredLoad(requests_at(np.repeat(pages, 20) + rng.uniform(0, page_seconds, 20 * len(pages)), rng))
    assert (load.rate.value, load.notes) == (pytest.approx(20, rel=0.05), ())
    assert load.peak.value < 2


def paused_sender(*pauses, rate=200, seconds=120):
    """Return evenly spaced times, for pauses that each have a start, a length and the time of catching up."""
    times = np.arange(rate * seconds) / rate
    for start, gap, catch_up in pauses:
        is_held = (start <= times) & (times < start + gap + catch_up)
        times = np.where(is_held, start + gap + (times - start) * catch_up / (gap + catch_up), times)
    return times


def load_of(times):
    return MeasuredLoad(Measurement(np.full(len(times), 0.01), times))


def test_a_burst_that_is_left_out_is_named_with_its_time_rate_and_peak():
    load = load_of(paused_sender((50, 2, 0.2)))
    assert load.peak is None
    (note,) = load.notes
    assert re.search("400/s at second 5[12] is left out", note)
    assert note.endswith("peak = 2")


def test_the_time_of_a_burst_includes_the_pause_between_runs():
    load = load_of(np.append(paused_sender(seconds=30), 1000 + paused_sender((50, 2, 0.2))))
    assert re.search("at second 1,05[12] ", load.notes[1])


def test_many_bursts_are_all_left_out_and_counted():
    load = load_of(paused_sender(*((start, 2, 0.2) for start in range(20, 220, 40)), seconds=240))
    assert load.peak is None
    assert len(load.notes) == 4
    assert "backlogs: 2," in load.notes[-1]


def test_a_long_time_of_catching_up_is_a_peak_that_followed_a_gap():
    load = load_of(paused_sender((50, 10, 5)))
    assert load.peak.value == pytest.approx(3, rel=0.02)
    assert "followed a gap" in load.notes[0]


def test_a_stage_is_the_peak_and_the_burst_after_a_pause_is_a_backlog():
    counts = np.array([500.0] * 20 + [0, 0, 1500] + [500] * 20 + [900, 900] + [500] * 15)
    peak = find_peak(counts, 1.0, 10)
    assert [peak.period.rate, *(backlog.rate for backlog in peak.backlogs)] == pytest.approx([900, 1000])
