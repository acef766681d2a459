"""Round robin and random routing, against closed forms and the simulation."""

import math

import numpy as np
import pytest
from verdicts import advised_change, note_texts

from scalemodel.errors import InputError
from scalemodel.latency import Constant, Exponential, Gamma, from_percentiles
from scalemodel.plan import Plan
from scalemodel.services import Call, Part, Request, System, simulate
from scalemodel.services.state import SystemState

ROUTINGS = ["least", "round robin", "random"]


def api_plan(p99="700 ms", rate=96, **keys):
    api = {"nodes": 12, "workers": 1, "latency": "100 ms"} | keys
    return Plan.of(
        requests={"page": {"rate": rate, "service": "api", "p99": p99}}, services={"api": api}, workload={"peak": 1}
    )


def p99_of(system, lost=()):
    return SystemState(system, 1.0, lost).response("page").quantile(0.99)


def erlang_p99(nodes, utilisation):
    """Return the p99 of E_n/M/1 with a mean service time of 100 ms. One node gives M/M/1."""
    root = 0.0
    for _ in range(2000):
        root = (nodes * utilisation / (nodes * utilisation + 1 - root)) ** nodes
    return 0.1 * math.log(100) / (1 - root)


@pytest.mark.parametrize(("routing", "in_turn"), [("random", 1), ("round robin", 12)])
def test_one_worker_per_node_has_a_closed_form(routing, in_turn):
    assert p99_of(api_plan(routing=routing).system) == pytest.approx(erlang_p99(in_turn, 0.8), rel=0.002)


@pytest.mark.parametrize("timeout", [math.inf, 600.0])
@pytest.mark.parametrize(("nodes", "utilisation", "slowest"), [(6, 0.7, 12), (20, 0.4, 12), (6, 0.7, 6)])
def test_round_robin_with_a_heavy_tail_agrees_with_lindleys_recursion(nodes, utilisation, slowest, timeout):
    usual = from_percentiles({0.5: 1.0, 0.99: slowest})
    latency = usual * (0.006 / usual.mean())
    rng = np.random.default_rng(0)
    work = latency.quantile((rng.permutation(1_000_000) + 0.5) / 1_000_000)
    backlog = np.cumsum(work - rng.gamma(nodes, 0.006 / utilisation / nodes, len(work)))
    responses = (backlog - np.minimum.accumulate(backlog))[:-1] + work[1:]
    request = Request("page", rate=utilisation * nodes / 0.006, service="api")
    system = System("api", (request,), {"api": Part("api", nodes=nodes, latency=latency, timeout=timeout)})
    modelled = [SystemState(system).response("page").quantile(share) for share in (0.5, 0.9, 0.99)]
    assert modelled == pytest.approx(np.quantile(responses, [0.5, 0.9, 0.99]), rel=0.04)


def test_the_default_is_round_robin():
    """nginx gives 1,307 ms with its default, and passes 700 ms only with more workers or with `least_conn`."""
    assert p99_of(api_plan().system) == pytest.approx(erlang_p99(12, 0.8), rel=0.002)
    assert not api_plan().evaluate().holds
    assert api_plan(workers=16).evaluate().holds
    assert Part("api").routing == "round robin"


def test_round_robin_deals_to_the_nodes_that_are_left():
    system = api_plan(rate=64, routing="round robin").system
    assert p99_of(system, ("zone",)) == pytest.approx(erlang_p99(8, 0.8), rel=0.002)


def test_each_region_has_its_own_round_robin():
    assert p99_of(api_plan(routing="round robin", regions=3).system) == pytest.approx(erlang_p99(4, 0.8), rel=0.002)


def test_with_one_node_all_routings_agree():
    p99s = [p99_of(api_plan(rate=8, nodes=1, routing=routing).system) for routing in ROUTINGS]
    assert p99s == pytest.approx([erlang_p99(1, 0.8)] * 3, rel=0.002)


def behind_web(routing, rate, times=1, users=None, **api):
    api = {"nodes": 6, "latency": Exponential(0.1)} | api
    parts = {"web": Part("web", latency=Constant(1e-4), workers=100), "api": Part("api", routing=routing, **api)}
    request = Request("page", rate, "web", ((Call("api", times=times),),), users=users, think_time=1.0)
    return System("", (request,), parts)


CASES = {
    "one worker": {"rate": 42},
    "four workers": {"rate": 192, "workers": 4},
    "regions": {"rate": 42, "regions": 2},
    "constant": {"rate": 51, "latency": Constant(0.1)},
    "variable": {"rate": 80, "workers": 2, "latency": Gamma(0.5, 0.1)},
    "few parallel calls": {"rate": 10, "times": 4},
    "many parallel calls": {"rate": 3, "times": 20, "workers": 2},
    "threads": {"rate": 90, "workers": 50, "threads": 2},
    "users": {"rate": 0, "users": 50},
}


@pytest.mark.slow
@pytest.mark.weekly(unless=["round robin"])
@pytest.mark.parametrize("routing", ["round robin", "random"])
@pytest.mark.parametrize("case", CASES)
def test_the_simulation_agrees(routing, case):
    system = behind_web(routing, **CASES[case])
    simulated = simulate(system, calls=1e6, progress=False).percentile("page", 0.99)[1]
    assert p99_of(system) == pytest.approx(simulated, rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(("routing", "nodes"), [("round robin", 17), ("random", 29)])
def test_the_advice_has_the_fewest_nodes_of_the_closed_form(routing, nodes):
    assert advised_change(api_plan(routing=routing).evaluate()) == {"services.api.nodes": nodes}
    p99s = [erlang_p99(count if routing == "round robin" else 1, 9.6 / count) for count in (nodes - 1, nodes)]
    assert p99s[0] > 0.7 > p99s[1]


@pytest.mark.parametrize(
    ("keys", "is_estimate"), [({"p99": "1.5 s"}, True), ({"routing": "least"}, False), ({"p99": "3 s"}, False)], ids=str
)
def test_the_routing_is_a_guess_that_is_named_only_where_it_decides(keys, is_estimate):
    verdict = api_plan(**keys).evaluate()
    assert verdict.holds
    assert [estimate["default"] for estimate in verdict.to_dict()["estimates"]] == ["routing"] * is_estimate
    assert ("routing" in " ".join([str(verdict), *note_texts(verdict)])) == is_estimate


@pytest.mark.parametrize("table", ["services", "stores", "queues"])
def test_the_key_is_refused_where_it_has_no_effect(table):
    node = {"nodes": 2, "workers": 4, "latency": "1 ms"}
    tables = {
        "services": {"worker": node, "web": node},
        "stores": {"db": node},
        "queues": {"jobs": node | {"consumer": "worker"}},
    }
    name = next(iter(tables[table]))
    tables[table][name] = tables[table][name] | {"routing": "random"}
    with pytest.raises(InputError, match="routing"):
        Plan.of(requests={"page": {"rate": 1, "service": "web", "calls": ["db", "jobs"]}}, **tables)


def test_a_misspelt_routing_is_refused():
    with pytest.raises(InputError, match="round robin"):
        Part("api", routing="round-robin")
