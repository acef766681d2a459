"""Requests that timed out belong to the latency of a log. Other failures do not."""

import json

import numpy as np
import pytest
from paths import GOLDEN

from scalemodel.measured import Measurement, read, together
from scalemodel.measured.timeouts import with_timeouts
from scalemodel.plan import fit_plan
from scalemodel.plan.questions.load_tests.fitted_percentiles import plan_percentiles

NUMBERS = np.arange(4000)
QUICK = (50 + NUMBERS * 37 % 101 % 100) / 1000
IS_FORTIETH = NUMBERS % 40 == 39


def fitted(latencies, has_failed):
    return fit_plan(Measurement(latencies, np.arange(len(latencies)) / 20, ok=~has_failed))


def percentiles(latencies, has_failed):
    return plan_percentiles(fitted(latencies, has_failed).samples["read"])


@pytest.fixture(scope="module")
def timed_out():
    return fitted(np.where(IS_FORTIETH, 1.0, QUICK), IS_FORTIETH)


@pytest.mark.slow
def test_the_p99_is_the_timeout_and_no_tail_lies_beyond_it(timed_out):
    assert timed_out.laws["read"].quantile([0.95, 0.99, 0.99999]) == pytest.approx([0.147, 1, 1], rel=0.01)
    assert "p99 1 s or more" in timed_out.to_toml()
    assert timed_out.tables["risks"]["errors"] == 0.025


@pytest.mark.slow
def test_the_plan_misses_its_p99_and_meets_its_p95(timed_out):
    plan = timed_out.plan.replace(**{"cluster.capacity": 1000})
    assert plan.replace(**{"targets.read_p95": "200 ms"}).evaluate().holds
    assert not plan.replace(**{"targets.read_p99": "500 ms"}).evaluate().holds


@pytest.mark.slow
@pytest.mark.parametrize("timeout", ["1 s", "2 s"])
def test_a_plan_with_the_timeout_counts_its_requests_once(timed_out, timeout):
    model = timed_out.plan.replace(**{"cluster.capacity": 1000, "clients.timeout": timeout}).evaluate().model
    assert model._with_timeouts(0.025, 20) == pytest.approx(0.025, rel=0.02)
    assert "a clients.timeout below 1 s counts them twice" in timed_out.known[-1].note


@pytest.mark.parametrize("latencies", [np.where(IS_FORTIETH, 0.002, QUICK), QUICK], ids=["quick", "ordinary"])
def test_other_failures_change_no_percentile(latencies):
    assert percentiles(latencies, IS_FORTIETH) == pytest.approx({"p50": 0.0995, "p90": 0.14, "p99": 0.149}, rel=0.015)


def test_the_slowest_of_ordinary_errors_are_no_timeouts():
    for rng in map(np.random.default_rng, range(10)):
        latencies = rng.lognormal(np.log(0.03), 0.8, 10_000)
        assert fitted(latencies, rng.random(10_000) < 0.3).samples["read"].failures == 0


@pytest.mark.parametrize("name", ["hey.csv", "nginx.log"])
def test_real_errors_that_are_as_slow_as_the_slow_successes_are_no_timeouts(name):
    assert fit_plan(read(GOLDEN / "measured" / name)).samples["read"].failures == 0


@pytest.mark.parametrize("error_latency", [0.002, QUICK], ids=["quick", "ordinary"])
def test_other_failures_do_not_hide_the_timeouts(error_latency):
    is_error = NUMBERS % 10 < 3
    latencies = np.select([IS_FORTIETH, is_error], [1.0, error_latency], QUICK)
    assert fitted(latencies, IS_FORTIETH | is_error).samples["read"].failures == 100


def test_the_slowest_ordinary_errors_do_not_join_the_timeouts():
    """Beside 1,000 timeouts, about 500 ordinary errors are slower than the p99 of the successes."""
    rng = np.random.default_rng(0)
    is_timeout = np.arange(100_000) % 100 == 0
    latencies = np.where(is_timeout, 1.0, rng.lognormal(np.log(0.03), 0.8, 100_000))
    log = Measurement(latencies, ok=~is_timeout & (rng.random(100_000) < 0.5))
    assert with_timeouts(log).failures == pytest.approx(1000, rel=0.1)


def sample_with_searches(latencies, ok, start=200):
    """Return the sample of a log of 300 s, in which a second kind of request is sent from `start` on."""
    times = np.append(NUMBERS * 0.075, np.linspace(start, 300, len(latencies)))
    labels = ["GET /home"] * len(QUICK) + ["GET /search"] * len(latencies)
    log = Measurement(np.append(QUICK, latencies), times, ok=np.append(QUICK > 0, ok), label=labels)
    return fit_plan(log).samples["read"]


def test_the_errors_of_a_slow_kind_that_begins_late_and_often_succeeds_are_no_timeouts():
    rng = np.random.default_rng(0)
    latencies = rng.lognormal(np.log(0.5), 0.4, 1500)
    ok = rng.random(1500) < 0.2
    p99 = np.quantile(np.append(QUICK, latencies[ok]), 0.99)
    assert sample_with_searches(latencies, ok).percentile(0.99)[0] == pytest.approx(p99, rel=0.15)


def test_a_timeout_that_cuts_off_the_tail_of_a_late_kind_is_the_p99_beside_more_errors():
    rng = np.random.default_rng(0)
    latencies = rng.lognormal(np.log(0.5), 0.4, 1500).clip(max=0.8)
    ok = (latencies < 0.8) & (rng.random(1500) < 0.02)
    assert sample_with_searches(latencies, ok).percentile(0.99)[0] == pytest.approx(0.8)


def test_timeouts_of_a_late_kind_count_although_its_few_successes_needed_as_many_retries():
    rng = np.random.default_rng(0)
    ok = rng.random(1500) < 0.02
    latencies = rng.integers(1, 4, 1500) - ok * rng.uniform(0, 0.5, 1500)
    assert sample_with_searches(latencies, ok).percentile(0.99)[0] == pytest.approx(3)


VARIED_TIMEOUTS = {
    "retries": lambda rng: (rng.integers(1, 6, 1500), np.full(1500, False)),
    "a queue in the generator": lambda rng: (2 + rng.exponential(0.3, 1500), np.full(1500, False)),
    "a few quick successes": lambda rng: (np.where(ok := rng.random(1500) < 0.01, 0.1, rng.uniform(3, 5, 1500)), ok),
    "a few slow successes": lambda rng: (
        np.where(ok := rng.random(1500) < 0.02, 1.5, 2) + rng.exponential(0.3, 1500),
        ok,
    ),
    "beside errors": lambda rng: (
        np.where((draw := rng.random(1500)) < 0.15, rng.uniform(5, 7, 1500), rng.lognormal(np.log(0.5), 0.3, 1500)),
        draw > 0.98,
    ),
}


@pytest.mark.parametrize("start", [0, 200])
@pytest.mark.parametrize("name", VARIED_TIMEOUTS)
def test_timeouts_that_vary_are_the_p99_although_their_kind_hardly_ever_succeeds(name, start):
    latencies, ok = VARIED_TIMEOUTS[name](np.random.default_rng(0))
    p99 = np.quantile(np.append(QUICK, latencies), 0.99)
    assert sample_with_searches(latencies, ok, start).percentile(0.99)[0] == pytest.approx(p99, rel=0.15)


def test_timeouts_at_low_load_count_although_a_queue_in_the_generator_delays_the_successes_too():
    rng = np.random.default_rng(0)
    ok = rng.random(1500) < 0.02
    latencies = np.where(ok, 1.8, 2) + rng.exponential(1, 1500)
    p99 = np.quantile(np.append(QUICK, latencies), 0.99)
    assert sample_with_searches(latencies, ok, start=0).percentile(0.99)[0] == pytest.approx(p99, rel=0.15)


@pytest.mark.parametrize("timeouts", [[1.0], [1.0, 1.0, 3.0]], ids=["one", "two"])
def test_a_kind_that_never_succeeds_can_time_out(timeouts):
    rng = np.random.default_rng(0)
    latencies = rng.choice(timeouts, 1500) + rng.exponential(0.005, 1500)
    sample = sample_with_searches(latencies, np.full(1500, False))
    assert sample.failures / sample.count[sample.ok].sum() == pytest.approx(1500 / 4000, rel=0.15)


def test_failures_that_are_slower_than_the_successes_of_their_kind_need_not_take_the_same_time():
    rng = np.random.default_rng(0)
    ok = rng.random(1500) < 0.9
    latencies = np.where(ok, 0.1, rng.lognormal(np.log(2), 0.4, 1500))
    sample = sample_with_searches(latencies, ok, start=0)
    assert sample.failures / sample.requests == pytest.approx((~ok).sum() / 5500, rel=0.1)


def test_a_few_successes_can_be_slower_than_the_timeout():
    latencies = np.select([IS_FORTIETH, NUMBERS % 400 == 0], [1.0, 1.5], QUICK)
    assert percentiles(latencies, IS_FORTIETH)["p99"] == 1


def test_a_timeout_that_cuts_off_the_tail_is_the_p99():
    latencies = np.random.default_rng(0).lognormal(np.log(0.2), 0.8, 4000)
    assert percentiles(latencies.clip(max=1), latencies > 1)["p99"] == 1


def test_timeouts_in_an_overload_stay_out_of_the_idle_latency():
    times = np.append(NUMBERS / 20, 200 + NUMBERS / 100)
    latencies = np.append(QUICK, np.where(NUMBERS % 4, 6 * QUICK, 1.0))
    sample = fit_plan(Measurement(latencies, times, ok=latencies < 1)).samples["read"]
    assert plan_percentiles(sample)["p99"] == pytest.approx(0.149, rel=0.01)


def test_an_idle_node_has_the_same_timeout(timed_out):
    idle = timed_out._idle_percentiles(2)["read"]
    assert idle["p50"] < 0.07
    assert idle["p99"] == 1


def test_timeouts_beside_successes_of_0_ms_are_not_the_whole_latency():
    assert percentiles(1.0 * IS_FORTIETH, IS_FORTIETH) == {}


def test_a_replica_has_the_timeout_of_its_requests():
    log = Measurement(np.where(IS_FORTIETH, 1.0, QUICK), NUMBERS / 20, ok=~IS_FORTIETH)
    assert fit_plan(log, nodes=3, operations=2).laws["read"].quantile(0.99) == pytest.approx(1)


def test_only_the_slow_failures_are_timeouts():
    log = with_timeouts(Measurement([0.01] * 90 + [0.002] * 5 + [1.0] * 5, ok=[True] * 90 + [False] * 10))
    assert log.failures == 5
    assert log.percentile(0.99) == pytest.approx((1.0, np.inf))


def k6_csv(rows):
    lines = [f"http_req_duration,{int(end)},{ms},GET,/,{code or ''},{0 if code else 200}" for end, ms, code in rows]
    return ["metric_name,timestamp,metric_value,method,name,error_code,status", *lines]


def k6_json(rows):
    for end, ms, code in rows:
        tags = {"name": "/", "status": "0", "error_code": str(code)} if code else {"name": "/", "status": "200"}
        data = {"time": f"{np.datetime64(round(end * 1e3), 'ms')}Z", "value": ms, "tags": tags}
        yield json.dumps({"metric": "http_req_duration", "type": "Point", "data": data})


@pytest.mark.parametrize("lines", [k6_csv, k6_json])
@pytest.mark.parametrize(("code", "is_timeout"), [(1050, True), (1211, True), (1212, False)])
def test_k6_logs_a_request_that_never_connected_with_0_ms(tmp_path, lines, code, is_timeout):
    rows = [
        (1_800_000_000 + number / 50, *((0, code) if number % 10 == 0 else (1e3 * QUICK[number], 0)))
        for number in range(2000)
    ]
    if is_timeout:
        rows[1000] = (rows[1000][0], 2000, 1050)  # one had a connection
    (tmp_path / "k6.txt").write_text("\n".join(lines(rows)) + "\n", encoding="utf-8")
    fit = fit_plan(read(tmp_path / "k6.txt"))
    assert fit.tables["risks"]["errors"] == 0.1
    assert fit.tables["latency"]["read"]["p99"] == pytest.approx(2 if is_timeout else 0.149, rel=0.02)
    assert ("or more" in fit.to_toml()) == is_timeout


def test_timeouts_of_k6_without_any_time_have_its_default_and_not_the_slowest_success(tmp_path):
    rows = [
        (1_800_000_000 + number / 50, *((0, 1050) if number % 20 == 0 else (1e3 * QUICK[number], 0)))
        for number in range(2000)
    ]
    (tmp_path / "k6.txt").write_text("\n".join(k6_csv(rows)) + "\n", encoding="utf-8")
    latency = fit_plan(read(tmp_path / "k6.txt")).tables["latency"]["read"]
    assert latency["p99"] == pytest.approx(60, rel=0.02)
    assert latency["p50"] == pytest.approx(np.median(QUICK[:2000]), rel=0.1)


def k6_iteration(lines, end, ms):
    return list(lines([(end, ms, 0)]))[-1].replace("http_req_duration", "iteration_duration")


@pytest.mark.parametrize("lines", [k6_csv, k6_json])
@pytest.mark.parametrize(
    ("logged_ms", "iteration_ms", "timeout"),
    [(0, 2500, 2.5), (0, 200_000, 60), (2000, 2500, 2), (0, None, 60)],
    ids=["short script", "long script", "logged time", "interrupted iterations"],
)
def test_a_timeout_of_k6_took_no_longer_than_its_iteration(tmp_path, lines, logged_ms, iteration_ms, timeout):
    """With a timeout of 2 s and a sleep of 0.5 s, k6 1.2.3 logs requests of 0 ms in iterations of 2.5 s."""
    log = list(lines([]))
    for number in range(2000):
        end = 1_800_000_000 + number / 50
        is_timeout = number >= 1900
        request = (end, logged_ms, 1050) if is_timeout else (end, 1e3 * QUICK[number], 0)
        log.append(list(lines([request]))[-1])
        if iteration_ms or not is_timeout:
            log.append(k6_iteration(lines, end, iteration_ms if is_timeout else 500 + request[1]))
    (tmp_path / "k6.txt").write_text("\n".join(log) + "\n", encoding="utf-8")
    fit = fit_plan(together([read(tmp_path / "k6.txt")]))
    assert fit.load.everything.requests == 2000
    assert with_timeouts(fit.load.measured).percentile(0.99)[0] == pytest.approx(timeout, rel=0.02)
