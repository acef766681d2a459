"""How long a run with users is, on both sides of each rule, and which searches need a precise one."""

import math
from dataclasses import replace

import numpy as np
import pytest

from scalemodel._planner.checks import Check
from scalemodel.latency import Constant, Exponential
from scalemodel.plan import Plan
from scalemodel.plan.system_model import measurements
from scalemodel.services import Part, Request, System, seeded_run, trial, user_state
from scalemodel.services.network import networks
from scalemodel.services.seeded_run import RunInput, run_of
from scalemodel.services.state import SystemState
from scalemodel.services.user_loads import UserLoads

SHORT, MEDIUM, LONG = user_state.RUN_CALLS


def state_of(*requests, **parts):
    parts = {name: Part(name, **keys) for name, keys in parts.items()}
    return SystemState(System("Test", requests, parts)).placements[0]


def users(number, think_time):
    return Request("page", 0.0, "web", users=number, think_time=think_time)


def beside_fast_users(seconds):
    """The users and the slow jobs make 1,010 calls/s, so the three runs last 198, 743 and 2,970 s."""
    slow = {"workers": 10_000, "latency": Constant(seconds)}
    return state_of(users(100, 0.1), Request("job", 10, "slow"), web={}, slow=slow)


@pytest.mark.parametrize(("seconds", "calls"), [(9.5, SHORT), (10.5, MEDIUM)])
def test_a_run_lasts_twenty_times_the_slowest_request(seconds, calls):
    assert beside_fast_users(seconds).run.calls == calls


@pytest.mark.parametrize(("seconds", "calls"), [pytest.param(580, LONG, marks=pytest.mark.slow), (610, SHORT)])
def test_the_model_takes_a_request_for_which_no_run_has_a_quarter_of_that_length(seconds, calls):
    state = beside_fast_users(seconds)
    assert (state.run.calls, state.is_too_rare("job")) == (calls, calls == SHORT)
    assert state.response("job").quantile(0.99) == pytest.approx(seconds, rel=0.01)


@pytest.mark.parametrize(
    ("number", "rate", "calls"), [(18_800, 1, SHORT), (19_200, 1, MEDIUM), (20, 960, SHORT)], ids=str
)
def test_a_run_lasts_twenty_think_times_if_users_nearly_fill_a_component(number, rate, calls):
    """The workers serve 1,000 requests/s, and are 94% or 96% busy."""
    web = {"workers": 10, "latency": Exponential(0.01)}
    assert state_of(users(number, 20.0), Request("open", rate, "web"), web=web).run.calls == calls


@pytest.fixture
def lengths_with_error(monkeypatch):
    """Return a function that gives all runs a relative error, and returns the list that collects their lengths."""
    monkeypatch.setattr(measurements, "_measurements_of", lambda design: {})  # other tests must not see these errors

    def set_error(error):
        lengths = []

        def run_with_error(run):
            lengths.append(run.length)
            result = run_of(run)
            samples = {name: own._replace(errors=error * own.times) for name, own in result.samples.items()}
            return result._replace(samples=samples)

        monkeypatch.setattr(user_state, "run_of", run_with_error)
        return lengths

    return set_error


@pytest.mark.parametrize(("error", "expected"), [(0.029, [SHORT]), (0.031, [SHORT, MEDIUM])])
def test_a_p99_gets_a_longer_run_if_its_error_is_over_three_percent(lengths_with_error, error, expected):
    lengths = lengths_with_error(error)
    state_of(users(50, 1.0), web={"latency": Exponential(0.01)}).response("page").quantile(0.99)
    assert lengths == expected


def plan_of(users, p99, think_time=1.0, workers=1):
    request = {"users": users, "think_time": think_time, "service": "web", "p99": f"{p99} s"}
    return Plan.of(requests={"page": request}, services={"web": {"nodes": 1, "workers": workers, "latency": "10 ms"}})


@pytest.mark.parametrize(("errors", "verdict"), [(-3.5, False), (-2.5, None), (8.5, None), (9.5, True)])
def test_a_search_trusts_the_first_run_only_far_from_the_target(lengths_with_error, errors, verdict):
    lengths = lengths_with_error(0.1)
    p99 = SystemState(plan_of(50, 1).system).response("page").quantile(0.99, errors=0.0)
    model = plan_of(50, (1 + 0.1 * errors) * p99)._model
    assert model.meets(model.targets[-1], model.demand.at_peak) is verdict
    assert set(lengths) == {SHORT}


@pytest.mark.parametrize(("load", "verdict"), [(1.98, None), (2.02, True)])
def test_a_search_trusts_the_first_run_beyond_twice_the_load(lengths_with_error, load, verdict):
    lengths_with_error(0.1)
    p99 = SystemState(plan_of(25, 1).system, load).response("page").quantile(0.99, errors=0.0)
    model = plan_of(25, 1.01 * p99)._model
    assert model.meets(model.targets[-1], replace(model.demand.at_peak, load=load)) is verdict


def test_a_headroom_is_lowered_if_the_first_runs_are_too_fast(monkeypatch):
    """By the M/M/1//N queue, 88 users have a p99 of 200 ms. First runs that are 20% too fast would allow more."""

    def first_runs_too_fast(run):
        result = run_of(RunInput(run.take_state(), SHORT))
        factor, error = (0.8, 0.1) if run.length == SHORT else (1.0, 0.0)
        page = result.samples["page"]
        page = page._replace(times=factor * page.times, errors=error * page.times)
        return result._replace(calls=run.length, samples={"page": page})

    monkeypatch.setattr(measurements, "_measurements_of", lambda design: {})
    monkeypatch.setattr(user_state, "run_of", first_runs_too_fast)
    model = plan_of(50, 0.2)._model
    assert 82 < 50 * model.max_load(model.targets[-1], model.demand.at_peak) < 90


def test_a_headroom_takes_fewer_runs_than_a_bisection(lengths_with_error):
    """A bisection between 25 and 101 users would take ten runs, with both ends. The M/M/1//N queue allows 88 users."""
    lengths = lengths_with_error(0.0)
    model = plan_of(25, 0.2)._model
    assert 25 * model.max_load(model.targets[-1], model.demand.at_peak) == pytest.approx(88, abs=3)
    assert len(lengths) < 10


def test_a_plan_that_only_a_precise_run_passes_has_no_headroom(monkeypatch):
    def first_runs_too_slow(run):
        result = run_of(RunInput(run.take_state(), SHORT))
        factor, error = (1.2, 0.1) if run.length == SHORT else (1.0, 0.0)
        page = result.samples["page"]
        page = page._replace(times=factor * page.times, errors=error * page.times)
        return result._replace(calls=run.length, samples={"page": page})

    monkeypatch.setattr(measurements, "_measurements_of", lambda design: {})
    monkeypatch.setattr(user_state, "run_of", first_runs_too_slow)
    model = plan_of(86, 0.2)._model
    assert model.max_load(model.targets[-1], model.demand.at_peak) == 1


def test_a_latency_that_equals_its_target_at_any_low_load_has_headroom():
    """Some 1,000 users keep 10 of the 50 workers busy, so that nobody waits."""
    web = {"nodes": 1, "workers": 50, "latency": {"law": "constant", "value": "10 ms"}}
    model = plan_of(1_000, 0.01).replace(**{"services.web": web})._model
    assert 3 < model.max_load(model.targets[-1], model.demand.at_peak) < 4


@pytest.mark.slow
def test_the_users_that_a_headroom_names_pass_a_precise_run():
    """An M/M/1 queue with 10 ms has a p99 of 230 ms at 80 requests/s, which 8,000 users send."""
    limit = round(6_000 * (1 + plan_of(6_000, 0.23, 100.0).evaluate().headroom))
    assert limit == pytest.approx(8_000, rel=0.04)
    model = plan_of(limit, 0.23, 100.0)._model
    assert Check(model, model.targets[-1], model.demand.at_peak, is_reported=True).met


@pytest.mark.parametrize(("rate", "modelled_rate"), [(3_500, 3_500), (3_700, 3_600)])
def test_users_raise_the_latency_of_a_store_up_to_nine_tenths_of_its_capacity(rate, modelled_rate):
    db = {"system": "postgresql", "nodes": 1, "capacity": 4_000, "latency": "10 ms"}
    [network] = networks(Plan.of(requests={"page": {"users": 500, "service": "db"}}, stores={"db": db}).system)
    state = UserLoads(network, 1.0, frozenset()).at_rates({"page": rate})
    assert rate * state.latency_load_share("db") == pytest.approx(modelled_rate)


@pytest.mark.parametrize(("rate", "is_full", "growth"), [(90, False, 1.0), (110, True, 2.3)])
def test_a_run_shows_that_a_latency_behind_full_threads_grows(rate, is_full, growth):
    """With a linear growth, the middle of the last of eight blocks is 2.3 times as late as that of the third."""
    state = state_of(Request("open", rate, "web"), web={"workers": 8, "threads": 1, "latency": Constant(0.01)})
    run = run_of(RunInput(state, SHORT))
    assert run.has_full_threads == is_full
    assert np.interp(0.5, seeded_run.SHARES, run.samples["open"].growth) == pytest.approx(growth, rel=0.2)
    assert trial._percentiles(run.samples["open"], can_grow=True)["p50"].grows == is_full


@pytest.mark.parametrize(("rate", "failed"), [(50, 0.0), (195, 1.0)])
def test_a_run_shows_whether_it_ends_in_a_collapse(rate, failed):
    """The workers serve 200 requests/s, but only 67 if each needs three attempts."""
    web = {"workers": 4, "latency": Exponential(0.02), "timeout": 0.2, "attempts": 3}
    run = run_of(RunInput(state_of(Request("open", rate, "web"), web=web), SHORT))
    assert run.samples["open"].failed_at_end == pytest.approx(failed, abs=0.01)


def test_the_error_of_a_percentile_includes_that_of_the_failed_share():
    sample = seeded_run.TimeSample(size=10_000, failed=0.012, failed_error=0.002, times=seeded_run.SHARES)
    assert sample.percentile(0.99) == math.inf
    assert sample.percentile(0.99, errors=-2) == pytest.approx(0.99 / 0.992)
