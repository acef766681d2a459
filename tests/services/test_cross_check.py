"""``scalemodel simulate``: the figures of the model beside those of a simulation, differences marked."""

import json
import math
import threading
from functools import partial

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT
from systems import system
from wording import ends_with, says

from scalemodel.cli import main
from scalemodel.latency import Constant, Exponential
from scalemodel.plan import read_plan
from scalemodel.services import Call, Part, after_outage, cross_check, simulate, situation_of
from scalemodel.services.simulated_run import AllCores, SystemRun

SHOP = str(ROOT / "data/systems/shop.toml")


def told(*arguments):
    return CliRunner().invoke(main, ["simulate", *arguments], catch_exceptions=False)


@pytest.mark.weekly
def test_model_and_simulation_agree_on_the_shop():
    answer = told(SHOP, "--duration", "200 s")
    assert answer.exit_code == 0
    first, *lines = answer.stdout.splitlines()
    assert first == "Shop at peak: model and simulation agree within 5%."
    assert sum(line.startswith(("GET /product", "POST /order", "emails lag")) for line in lines) == 3
    assert "Busiest component: reviews, 7" in lines[-1]


@pytest.mark.weekly
def test_overloaded_requests_have_no_latency_in_model_or_simulation():
    answer = json.loads(told(SHOP, "--down", "zone", "--duration", "5 min", "--json").stdout)
    rows = {(row["request"], row["measure"]): row for row in answer["requests"]}
    assert rows["GET /product", "p99"]["simulated"] is rows["GET /product", "p99"]["model"] is None
    assert rows["POST /order", "p99"]["simulated"] == pytest.approx(rows["POST /order", "p99"]["model"], rel=0.1)
    assert {row["component"]: row["utilisation"] for row in answer["components"]}["reviews"] > 1


def test_a_difference_is_marked_and_the_simulated_values_are_recommended():
    """Calls in turn to nodes behind a load balancer find other queues than the model has."""
    web = Part("web", nodes=3, workers=4, latency=Exponential(0.0002), calls=((Call("db"),),) * 5)
    db = Part("db", nodes=4, latency=Constant(0.002), routing="least")
    found = cross_check(system(320, web, db), duration=300)
    off = {pair.measure for pair in found.pairs if pair.differs}
    assert "p50" in off
    assert says(found.title, snapshot("Use the simulated values"))
    assert "≠" in str(found)
    assert not found.agrees


@pytest.mark.weekly
def test_an_outage_is_followed_until_the_backlog_is_gone():
    """Mails take 67% of their consumers at the peak: after 10 s, the backlog is gone 10 x 0.67 / 0.33 = 20 s later."""
    answer = told(SHOP, "--outage", "mailer", "--lasting", "10 s", "--duration", "2 min", "--json")
    rows = {row["request"]: row for row in json.loads(answer.stdout)["designs"]}
    assert rows["emails"]["recovered_after_s"] == pytest.approx(20, abs=7)
    assert rows["GET /product"]["recovered_after_s"] == 0
    assert says(json.loads(answer.stdout)["title"], snapshot("mailer down for {} s: recovers within"), 10)


def test_a_system_without_any_node_left():
    """A zone takes the only node of each."""
    single = system(30, Part("web", latency=Constant(0.02), calls=((Call("db"),),)), Part("db", latency=Constant(0.05)))
    zone = situation_of(single, down=["zone"])
    assert ends_with(
        str(cross_check(single, zone, duration=10, progress=False)), snapshot("No component has a node left.")
    )
    with pytest.raises(ValueError, match="db has no node left with one zone down"):
        after_outage(single, "db", situation=zone)


def test_a_cold_cache_forwards_every_call():
    cache = Part("cache", "cache", hits=0.9, latency=Constant(0.001), workers=8, calls=((Call("db"),),))
    parts = cache, Part("db", "store", workers=100, latency=Exponential(0.01))
    drawn = system(50, *parts)
    cold = cross_check(drawn, situation_of(drawn, cold=True), duration=200).simulated
    assert cold.components.set_index("component")["calls_per_s"]["db"] == pytest.approx(50, rel=0.05)


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ([SHOP, "--outage", "mail"], "unknown component 'mail'"),
        ([SHOP, "--load", "christmas"], "unknown load 'christmas'; choose from mean, peak"),
        ([SHOP, "--duration", "0 s"], "duration must be a positive number of seconds (got 0.0)"),
        ([str(ROOT / "data/designs/session_store.toml")], "has no [requests]"),
    ],
)
def test_invalid_arguments_exit_with_an_error_message(arguments, said):
    answer = told(*arguments)
    assert answer.exit_code == 2
    assert said in answer.stderr


def test_numbers_are_the_same_for_any_number_of_workers():
    from concurrent.futures import ThreadPoolExecutor

    drawn = system(100, Part("web", nodes=2, latency=Exponential(0.01)))
    with ThreadPoolExecutor(2) as executor:
        both = [simulate(drawn, duration=50, seeds=3, executor=each) for each in (None, executor)]
    assert both[0].to_frame().equals(both[1].to_frame())
    assert math.isfinite(both[0].percentile("GET /", 0.5)[1])


@pytest.fixture
def four_cores(set_cores):
    set_cores(4)


@pytest.mark.slow
def test_the_command_runs_seeds_in_parallel_with_the_same_result(four_cores, monkeypatch):
    plan = read_plan(SHOP)
    serial = cross_check(plan.system, duration=5, seeds=3).to_dict()
    all_started, run = threading.Barrier(3, timeout=60), SystemRun.__call__

    def run_with_the_others(self, seed):
        all_started.wait()
        return run(self, seed)

    monkeypatch.setattr(SystemRun, "__call__", run_with_the_others)
    printed = json.loads(told(SHOP, "--duration", "5 s", "--seeds", "3", "--json").stdout)
    assert printed == serial | {"files": [], "file_warnings": [], "warnings": []}


def test_runs_that_exceed_their_share_of_memory_run_sequentially(four_cores):
    overloaded = system(1000, Part("web", latency=Exponential(0.01)))  # 9,000 requests wait after 10 s
    run = partial(simulate, overloaded, duration=10, seeds=4)
    assert run(most=20_000, executor=AllCores()).to_frame().equals(run().to_frame())
    with pytest.raises(ValueError, match="overloaded"):
        run(most=5_000, executor=AllCores())
