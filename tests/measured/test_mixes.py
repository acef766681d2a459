"""The capacity and the latencies are those of the whole test's mix of requests, and not those of one phase."""

import heapq

import numpy as np
import pytest
from staged_load_tests import arrivals, queued

from scalemodel.measured import Measurement, read
from scalemodel.plan import fit_plan


def capacity(log):
    return fit_plan(log).planned_capacity.estimate.value


def served(rng, workers, *kinds):
    """Return a log and its capacity. Each kind has a label, its mean work, and the times of its requests."""
    times = np.concatenate([kind[2] for kind in kinds])
    order = np.argsort(times)
    labels, work = (
        np.repeat([kind[field] for kind in kinds], [len(kind[2]) for kind in kinds])[order] for field in (0, 1)
    )
    latencies = queued(times[order], work * rng.gamma(6, 1 / 6, len(work)), workers)
    return Measurement(latencies, times[order], label=labels), workers / work.mean()


def scripted_users(users, rounds, *, are_in_step):
    """One worker serves users who log in for 1 s, and open five pages of 50 ms: 4.8 requests/s."""
    due = [(user / 1000, 0 if are_in_step else user) for user in range(users)]
    free_time, rows = 0.0, []
    for _ in range(6 * users * rounds):
        time, place = due[0]
        free_time = max(free_time, time) + (0.05 if place % 6 else 1)
        heapq.heapreplace(due, (free_time, place + 1))
        rows.append((free_time - time, time, f"GET /page{place % 6}"))
    latencies, times, labels = zip(*rows, strict=True)
    return Measurement(latencies, times, label=labels, concurrency=users)


@pytest.mark.parametrize("are_in_step", [True, False])
@pytest.mark.parametrize(("users", "rounds"), [(30, 3), (50, 6), (400, 2)])
def test_users_who_repeat_a_script_show_the_capacity_for_all_of_it(users, rounds, are_in_step):
    assert capacity(scripted_users(users, rounds, are_in_step=are_in_step)) == pytest.approx(4.8, rel=0.1)


def test_responses_that_end_together_are_no_higher_throughput():
    """100 users share a core, so all of their requests end every 10 s."""
    times = np.repeat(10.0 * np.arange(8), 100) + np.tile(np.arange(100) / 1000, 8)
    assert capacity(Measurement(np.full(800, 10.0), times)) == pytest.approx(10, rel=0.05)


def test_a_stage_of_cheap_requests_is_not_the_capacity():
    rng = np.random.default_rng(0)
    cheap, costly = arrivals(rng, (40, 300), (120, 10)), arrivals(rng, (40, 1), (120, 35))
    log, true_capacity = served(rng, 4, ("GET /home", 0.004, cheap), ("GET /search", 0.1, costly))
    assert 0.7 < capacity(log) / true_capacity < 1  # the cheap stage had twice as many requests


@pytest.mark.parametrize("seed", range(3))
def test_steps_into_an_overload_show_the_limit_beside_health_checks(seed):
    rng = np.random.default_rng(seed)
    items = arrivals(rng, (40, 20), (40, 50), (40, 80), (40, 130))
    log, _ = served(rng, 8, ("GET /ping", 0.002, np.arange(0, 160, 0.05)), ("GET /item", 0.08, items))
    assert not fit_plan(log).is_lower_bound
    assert capacity(log) == pytest.approx(100 * 150 / 130, rel=0.05)  # 100 items, and the pings between them


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("has_overlap", [True, False])
def test_more_of_the_slow_requests_are_no_queue(seed, has_overlap):
    rng = np.random.default_rng(seed)
    pings = np.arange(0, 450 if has_overlap else 300, 0.05)
    items = arrivals(rng, (300, 4 * has_overlap), (150, 60))
    fitted = fit_plan(served(rng, 100, ("GET /ping", 0.002, pings), ("GET /item", 0.08, items))[0])
    assert fitted.is_lower_bound
    assert fitted.tables["latency"]["read"]["p99"] == pytest.approx(0.165, rel=0.15)


def test_the_p99_has_the_slow_requests_that_the_quietest_stage_lacked():
    rng = np.random.default_rng(0)
    cheap, costly = arrivals(rng, (100, 50), (100, 50)), arrivals(rng, (100, 0.2), (100, 20))
    log, _ = served(rng, 100, ("GET /home", 0.005, cheap), ("GET /search", 0.2, costly))
    assert fit_plan(log).laws["read"].quantile([0.5, 0.99]) == pytest.approx(log.law.quantile([0.5, 0.99]), rel=0.2)


def in_whole_seconds(log):
    """Return a log with the second of each response, as in an access log."""
    return Measurement.of([log.rows()._replace(time=np.floor(log.time + log.low), step=1.0)])


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
@pytest.mark.parametrize("sale_rate", [75, 120, 270])
@pytest.mark.parametrize("seed", range(3))
def test_requests_that_only_a_spike_has_do_not_bring_its_queue_into_the_idle_latency(seed, sale_rate, logged):
    rng = np.random.default_rng(seed)
    usual, sale = arrivals(rng, (300, 30)), 150 + arrivals(rng, (30, sale_rate))
    log, _ = served(rng, 4, ("GET /home", 0.04, usual), ("GET /sale", 0.04, sale))
    assert fit_plan(logged(log)).laws["read"].quantile(0.99) == pytest.approx(0.087, rel=0.1)  # the p99 of the work


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
@pytest.mark.parametrize(("workers", "work", "rate", "p99"), [(4, 0.04, 150, 0.087), (200, 0.2, 60, 0.38)])
def test_a_last_stage_with_its_own_label_brings_its_work_but_not_its_queue(workers, work, rate, p99, logged):
    rng = np.random.default_rng(0)
    usual, last = arrivals(rng, (270, 30)), 270 + arrivals(rng, (30, rate))
    log, _ = served(rng, workers, ("GET /home", 0.04, usual), ("GET /sale", work, last))
    assert fit_plan(logged(log)).laws["read"].quantile(0.99) == pytest.approx(p99, rel=0.15)


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
@pytest.mark.parametrize(("workers", "utilisation"), [(1, 0.7), (4, 0.9)])
def test_slow_requests_that_only_a_busy_stage_has_are_in_the_p99(workers, utilisation, logged):
    rng = np.random.default_rng(0)
    cheap, costly = arrivals(rng, (300, 30)), 150 + arrivals(rng, (150, utilisation * workers / 0.2))
    log, _ = served(rng, workers, ("GET /home", 0.001, cheap), ("GET /search", 0.2, costly))
    assert 0.25 < fit_plan(logged(log)).laws["read"].quantile(0.99) < 0.6  # the p99 of the work is 0.27 s or 0.34 s


@pytest.mark.parametrize("seed", range(3))
def test_slow_requests_that_only_an_overload_has_are_left_out_and_named(seed):
    rng = np.random.default_rng(seed)
    cheap, costly = arrivals(rng, (300, 30)), 200 + arrivals(rng, (100, 15))
    log, _ = served(rng, 4, ("GET /home", 0.01, cheap), ("GET /search", 0.3, costly))
    fitted = fit_plan(log)
    assert fitted.laws["read"].quantile(0.99) == pytest.approx(0.0218, rel=0.1)  # the p99 of the cheap work
    assert "the latencies leave out 14% of the requests, such as 'GET /search'" in fitted.to_toml()


@pytest.mark.parametrize(("exports", "is_named"), [(85, False), (95, True)])
def test_requests_that_are_left_out_are_named_if_they_can_decide_the_p99(exports, is_named):
    """Beside 9,000 cheap requests, the last stage has costly ones, and overloads the worker."""
    cheap, costly = np.append(np.arange(6000) / 30, 200 + np.arange(3000) / 120), 205 + np.arange(exports) / 5
    log, _ = served(np.random.default_rng(0), 1, ("GET /home", 0.01, cheap), ("GET /export", 1.0, costly))
    fitted = fit_plan(log)
    assert "GET /export" not in set(fitted.samples["read"].to_frame().label)
    assert ("the latencies leave out" in fitted.to_toml()) == is_named


@pytest.mark.parametrize(("early_start", "is_named"), [(100, False), (145, True), (211, True), (250, False)])
def test_a_few_quiet_requests_stand_for_their_kind_unless_they_are_next_to_its_overload(early_start, is_named):
    """Of 30 windows of 10 s, those from 150 s to 210 s have a queue. Twelve other sales come in a quiet window."""
    usual, sales, early = np.linspace(0, 300, 9000), np.linspace(150, 209, 3000), early_start + np.arange(12) / 4
    times = np.concatenate([usual, early, sales])
    work = np.where(np.arange(len(times)) < len(usual), 0.04, 0.05)
    wait = np.where((times >= 150) & (times < 209), (times - 149) / 60, 0)
    fitted = fit_plan(Measurement(work + wait, times, label=np.where(work == 0.04, "GET /home", "GET /sale")))
    assert fitted.laws["read"].quantile(0.9) == pytest.approx(0.04 if is_named else 0.05, rel=0.02)
    assert ("the latencies leave out" in fitted.to_toml()) == is_named


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
@pytest.mark.parametrize("seed", range(4))
def test_the_wait_of_constant_users_with_their_own_label_is_no_idle_latency(seed, logged):
    """After a quiet stage, 50 users share four workers, so each request waits for most of its 0.5 s."""
    rng = np.random.default_rng(seed)
    times = arrivals(rng, (200, 20)).tolist()
    latencies, usual = (0.04 * rng.gamma(6, 1 / 6, len(times))).tolist(), len(times)
    due, free = [200.5 + user / 100 for user in range(50)], [0.0] * 4
    while (time := due[0]) < 260:
        end = max(time, free[0]) + 0.04 * rng.gamma(6, 1 / 6)
        heapq.heapreplace(free, end)
        heapq.heapreplace(due, end)
        times.append(time)
        latencies.append(end - time)
    log = Measurement(latencies, times, label=np.where(np.arange(len(times)) < usual, "GET /home", "GET /sale"))
    assert fit_plan(logged(log)).laws["read"].quantile(0.99) == pytest.approx(0.087, rel=0.1)


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
def test_a_slow_kind_that_only_constant_users_send_is_in_the_p99(logged):
    """After a quiet stage, 8 users have a worker each."""
    rng = np.random.default_rng(0)
    usual, work = arrivals(rng, (200, 20)), 0.4 * rng.gamma(6, 1 / 6, (8, 150))
    times = np.append(usual, 200.5 + work.cumsum(axis=1) - work)
    latencies = np.append(0.04 * rng.gamma(6, 1 / 6, len(usual)), work)
    log = Measurement(latencies, times, label=["GET /home"] * len(usual) + ["GET /sale"] * work.size)
    assert fit_plan(logged(log)).laws["read"].quantile(0.99) == pytest.approx(np.quantile(latencies, 0.99), rel=0.1)


def on_shared_cores(times, work, cores):
    """Return the latencies of requests that all run at once."""
    running, latencies, now, progress = [], np.zeros(len(times)), 0.0, 0.0
    for index, time in enumerate([*times.tolist(), 1e9]):
        while running and (end := now + (running[0][0] - progress) * max(len(running) / cores, 1)) <= time:
            now, (progress, done) = end, heapq.heappop(running)
            latencies[done] = now - times[done]
        if index < len(times):
            now, progress = time, progress + (time - now) / max(len(running) / cores, 1)
            heapq.heappush(running, (progress + work[index], index))
    return latencies


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
@pytest.mark.parametrize(("other_rate", "sale_rate"), [(30, 75), (30, 270), (0, 120), (0, 300)])
@pytest.mark.parametrize("start", [150.4, 156.2, 164.8])
def test_a_spike_on_shared_cores_is_not_in_the_idle_latency(start, other_rate, sale_rate, logged):
    rng = np.random.default_rng(0)
    usual = arrivals(rng, (start, 30), (30, other_rate), (270 - start, 30))
    times = np.append(usual, start + arrivals(rng, (30, sale_rate)))
    order = np.argsort(times)
    latencies = on_shared_cores(times[order], 0.04 * rng.gamma(6, 1 / 6, len(times)), 4)
    log = Measurement(latencies, times[order], label=np.where(order < len(usual), "GET /home", "GET /sale"))
    assert fit_plan(logged(log)).laws["read"].quantile(0.99) == pytest.approx(0.087, rel=0.1)  # the p99 of the work


def test_the_level_latency_of_a_full_queue_is_no_idle_latency():
    """In the last stage, the server rejects a third of the requests, and the others wait for 0.2 s."""
    rng = np.random.default_rng(0)
    times = np.append(arrivals(rng, (270, 30)), 270 + arrivals(rng, (30, 150)))
    is_sale = times >= 270
    ok = ~is_sale | (rng.random(len(times)) > 1 / 3)
    latencies = np.where(ok, 0.04 * rng.gamma(6, 1 / 6, len(times)) + 0.2 * is_sale, 0.001)
    log = Measurement(latencies, times, ok=ok, label=np.where(is_sale, "GET /sale", "GET /home"))
    assert fit_plan(log).laws["read"].quantile(0.99) == pytest.approx(0.087, rel=0.1)


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
def test_the_spread_of_an_idle_server_is_no_queue(logged):
    rng = np.random.default_rng(0)
    usual, searches = arrivals(rng, (100, 20), (100, 40), (100, 80)), 100 + arrivals(rng, (200, 10))
    latency = np.append(rng.lognormal(np.log(0.024), 1, len(usual)), rng.lognormal(np.log(0.13), 0.5, len(searches)))
    log = Measurement(latency, np.append(usual, searches), label=["GET /"] * len(usual) + ["GET /s"] * len(searches))
    sample = fit_plan(logged(log)).load._latency_sample("read")
    assert np.median(sample.low[sample.label == sample.labels.index("GET /s")]) == pytest.approx(0.13, rel=0.2)


@pytest.mark.parametrize("logged", [lambda log: log, in_whole_seconds], ids=["exact", "whole seconds"])
@pytest.mark.parametrize("seed", range(3))
def test_a_short_quiet_stage_does_not_make_the_p99_of_a_mix_an_extrapolation(seed, logged):
    rng = np.random.default_rng(seed)
    usual, searches = arrivals(rng, (100, 9), (100, 40), (100, 80)), 100 + arrivals(rng, (200, 10))
    log, _ = served(rng, 200, ("GET /home", 0.02, usual), ("GET /search", 0.15, searches))
    assert fit_plan(logged(log)).laws["read"].quantile(0.99) == pytest.approx(log.law.quantile(0.99), rel=0.05)
    assert "leave out" not in fit_plan(logged(log)).to_toml()


def test_in_whole_seconds_a_request_is_not_its_own_load():
    """Otherwise the slowest requests of a quiet log would seem to have met the highest load."""
    times = 5.0 * np.arange(200)
    log = in_whole_seconds(Measurement(np.linspace(0.1, 2, 200), times))
    assert not fit_plan(log).load._load_at_start().any()


def test_in_an_access_log_paths_with_numbers_are_one_kind_and_refusals_another(tmp_path):
    requests = [("/item/1", 200), ("/item/b2?x=1", 200), ("/cart", 200), ("/item/1", 401)]
    line = '192.0.2.1 - - [02/Mar/2026:10:00:00 +0000] "GET {} HTTP/1.1" {} 5 0.010\n'
    (tmp_path / "access.log").write_text("".join(line.format(*request) for request in requests), encoding="utf-8")
    log = read(tmp_path / "access.log")
    assert log.kind[0] == log.kind[1]
    assert len(set(log.kind)) == 3
    assert set(log.labels) == {"GET /item/1", "GET /item/b2", "GET /cart"}


@pytest.mark.parametrize(("low", "high"), [(0.0, np.inf), (0.5, 0.5)], ids=["without latencies", "with latencies"])
def test_a_production_log_whose_mix_drifts_served_its_peak(low, high):
    rng = np.random.default_rng(0)
    rates = np.outer(1 - 0.7 * np.cos(np.arange(12) * np.pi / 6), 5 / np.arange(1, 31)) * rng.lognormal(
        0, 0.2, (12, 30)
    )
    stage, kind = np.divmod(np.repeat(np.arange(rates.size), rng.poisson(600 * rates).ravel()), 30)
    times = 600 * (stage + rng.random(len(stage)))
    log = Measurement(np.full(len(times), low), times, label=kind.astype(str), high=high)
    busiest_minute = np.bincount((times // 60).astype(int)).max() / 60
    assert rates.sum(axis=1).max() <= capacity(log) <= 1.02 * busiest_minute


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("seconds_per_label", [12, 60])
def test_the_labels_of_stages_do_not_lower_the_capacity(seed, seconds_per_label):
    rng = np.random.default_rng(seed)
    times = arrivals(rng, (60, 30), (60, 60), (60, 90), (60, 120))
    latencies = queued(times, 0.04 * rng.gamma(6, 1 / 6, len(times)), 4)
    log = Measurement(latencies, times, label=(times // seconds_per_label).astype(str))
    assert capacity(log) == pytest.approx(100, rel=0.03)


@pytest.mark.parametrize(("work", "rate"), [(0.004, 300), (0.004, 1300), (0.02, 260), (0.06, 60)])
def test_cheap_requests_that_ran_alone_are_not_the_capacity(work, rate):
    rng = np.random.default_rng(0)
    cheap, costly = arrivals(rng, (40, rate)), 60 + arrivals(rng, (120, 35))
    log, true_capacity = served(rng, 4, ("GET /home", work, cheap), ("GET /search", 0.1, costly))
    assert 0.7 < capacity(log) / true_capacity < 1
