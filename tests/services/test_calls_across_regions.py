"""The round trips between the regions of a system. The right figures are sums of round trips, and Little's law."""

import pytest
from verdicts import advised_change

from scalemodel.plan import Plan
from scalemodel.services import simulate
from scalemodel.services.state import SystemState

US, EU, WEST = "us-east-1", "eu-west-1", "us-west-2"
TRIP = 0.07
REGIONS = {"regions": [US, EU], "round_trips": [{"between": [US, EU], "seconds": TRIP}]}
WEB = {"nodes": 6, "capacity": 4_000, "latency": "2 ms"}
POSTGRES = {"system": "postgres", "nodes": 2, "capacity": 50_000, "latency": "1 ms"}
PLAIN = {"nodes": 3, "capacity": 50_000, "latency": "1 ms"}


def plan_of(store, calls=("db",), web=(), tables=REGIONS, services=(), **more_tables):
    return Plan.of(
        requests={"page": {"rate": 1_000, "service": "web", "calls": list(calls)}},
        services={"web": WEB | dict(web), **dict(services)},
        stores={"db": store},
        **tables,
        **more_tables,
    )


def p99s(plan):
    """Return the p99 in the first and in the last region with clients."""
    responses = list(SystemState(plan.system).responses("page").values())
    return [responses[region].quantile(0.99) for region in (0, -1)]


def trips(plan, alone):
    """Return the round trips that a request makes from each region, given the same calls in one region."""
    return [round((p99 - p99s(alone)[0]) / TRIP, 1) for p99 in p99s(plan)]


@pytest.mark.parametrize(
    ("store", "keys", "expected"),
    [
        (POSTGRES, {"regions": [EU]}, [1, 0]),
        (POSTGRES, {"regions": [US]}, [0, 1]),
        (POSTGRES, {"regions": 1}, [0, 1]),
        (POSTGRES, {}, [0, 1]),
        (POSTGRES, {"regions": [EU, US]}, [1, 0]),
        (POSTGRES, {"regions": ["dc1", "dc2"], "round_trips": [{"between": ["dc1", "dc2"], "seconds": TRIP}]}, [0, 1]),
        (PLAIN, {"regions": 1}, [0, 1]),
        (PLAIN, {}, [0, 0]),
    ],
    ids=str,
)
def test_a_call_to_another_region_takes_a_round_trip(store, keys, expected):
    assert trips(plan_of(store | keys), plan_of(store, tables={})) == expected


def test_sequential_calls_add_their_round_trips_and_parallel_calls_share_one():
    calls = ["db", {"to": "db", "times": 5}, ["db", "db"]]
    assert trips(plan_of(PLAIN | {"regions": 1}, calls), plan_of(PLAIN, calls, tables={})) == [0, 3]


def test_a_service_calls_on_from_its_own_region():
    api = WEB | {"calls": ["db", "db"]}
    remote = plan_of(POSTGRES, ["api"], services={"api": api | {"regions": 1}})
    assert trips(remote, plan_of(POSTGRES, ["api"], services={"api": api}, tables={})) == [0, 1]


@pytest.mark.parametrize("order", [["api", "near"], ["near", "api"]], ids=str)
def test_a_store_that_is_called_from_two_regions_is_judged_from_that_of_the_request(order):
    services = {"api": WEB | {"calls": ["db"], "regions": 1}, "near": WEB | {"calls": ["db"]}}
    first, second = p99s(plan_of(POSTGRES, order, services=services))
    assert second - first > 1.9 * TRIP  # to api, and from near to the primary


def test_a_call_goes_to_the_nearest_region_of_its_callee():
    pairs = {(US, EU): TRIP, (US, WEST): 3 * TRIP, (EU, WEST): 2 * TRIP}
    round_trips = [{"between": list(pair), "seconds": seconds} for pair, seconds in pairs.items()]
    plan = plan_of(PLAIN | {"regions": 2}, tables={"regions": [US, EU, WEST], "round_trips": round_trips})
    assert p99s(plan)[1] - p99s(plan)[0] == pytest.approx(2 * TRIP, rel=0.01)


@pytest.mark.parametrize(
    "store",
    [
        {"system": "dynamodb"},
        {"system": "cassandra", "nodes": 6, "capacity": 9_000, "replicas": 6}
        | {"consistency": {"reads": "LOCAL_QUORUM", "writes": "LOCAL_QUORUM"}},
    ],
    ids=["dynamodb", "cassandra"],
)
def test_local_quorums_are_local_in_both_regions(store):
    first, second = p99s(plan_of(store, ["db", "db.write"]))
    assert first == pytest.approx(second, rel=0.02)
    assert first < TRIP


def test_components_in_the_same_single_region_make_no_round_trip():
    alone = p99s(plan_of(POSTGRES, tables={}))
    assert p99s(plan_of(POSTGRES | {"regions": 1}, web={"regions": 1})) == pytest.approx(alone, rel=0.01)
    assert p99s(plan_of(POSTGRES | {"regions": [EU]}, tables={})) == pytest.approx(alone, rel=0.01)


def test_the_round_trip_of_a_consumer_adds_to_the_lag_but_not_to_the_request():
    queues = {"jobs": {"nodes": 2, "capacity": 9_000, "latency": "1 ms", "consumer": "worker"}}
    services = {"worker": WEB | {"calls": ["db"]}}
    plan = plan_of(POSTGRES | {"regions": [EU]}, ["jobs"], services=services, queues=queues)
    assert max(p99s(plan)) < 0.015
    assert TRIP < SystemState(plan.system).lag("jobs").quantile(0.99) < TRIP + 0.02


@pytest.mark.parametrize("store", [POSTGRES | {"regions": [US]}, POSTGRES, PLAIN | {"regions": 1}], ids=str)
def test_a_timeout_below_the_round_trip_fails_the_remote_half(store):
    assert plan_of(store | {"timeout": "50 ms"}).evaluate().availability == pytest.approx(0.5, abs=0.001)
    assert plan_of(store | {"timeout": "100 ms"}).evaluate().availability > 0.9999


@pytest.mark.parametrize("store", [POSTGRES, PLAIN | {"regions": 1}], ids=["postgres", "plain"])
@pytest.mark.parametrize(("key", "seconds"), [("threads", 0.002 + 3 * (0.001 + TRIP)), ("pool", 3 * (0.001 + TRIP))])
def test_threads_and_connections_are_held_during_a_round_trip(store, key, seconds):
    state = SystemState(plan_of(store, ["db"] * 3, web={key: 16}).system)
    nodes_of_store = 3 if key == "pool" and "system" not in store else 1  # a node has a pool for each of them
    assert state.use("web") == pytest.approx(500 * seconds / (3 * 16 * nodes_of_store), rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize("store", [POSTGRES, POSTGRES | {"regions": [US]}], ids=["two regions", "one region"])
def test_the_simulation_holds_a_connection_during_a_round_trip(store):
    components = simulate(plan_of(store, web={"pool": 16}).system, calls=1e5, progress=False).components
    assert components["pool"].max() == pytest.approx(500 * (0.001 + TRIP) / (3 * 16), rel=0.05)


@pytest.mark.slow
def test_remote_users_get_one_call_per_round_trip_from_each_connection():
    users = {"users": 4_000, "think_time": "1 s", "service": "web", "calls": ["db"]}
    plan = Plan.of(requests={"page": users}, services={"web": WEB | {"pool": 16}}, stores={"db": POSTGRES}, **REGIONS)
    rate = 3 * 16 / (0.001 + TRIP)
    assert SystemState(plan.system).response("page").quantile(0.5) == pytest.approx(2_000 / rate - 1, rel=0.05)


@pytest.mark.slow
def test_the_advice_has_enough_threads_for_the_remote_region():
    plan = plan_of(POSTGRES, ["db"] * 3, web={"threads": 16})
    verdict = plan.evaluate()
    assert advised_change(verdict) == {"services.web.nodes": 14}
    assert plan.replace(**advised_change(verdict)).evaluate().holds


def test_the_details_list_the_regions_whose_latency_differs():
    assert plan_of(PLAIN | {"regions": 1}).evaluate()._all_figures[0]["request"].tolist() == [
        "page",
        f"page in {US}",
        f"page in {EU}",
    ]
    assert plan_of(PLAIN).evaluate()._all_figures[0]["request"].tolist() == ["page"]


@pytest.mark.parametrize(("keys", "is_confirmed"), [({"regions": 1}, False), ({}, True)])
def test_an_unknown_round_trip_confirms_no_latency_that_needs_it(keys, is_confirmed):
    plan = plan_of(PLAIN | keys, tables={"regions": ["north", "south"]})
    assert p99s(plan) == pytest.approx(p99s(plan_of(PLAIN, tables={})), rel=0.01)
    assert plan.replace(**{"requests.page.p99": "50 ms"}).evaluate().confirmed == is_confirmed


@pytest.mark.slow
@pytest.mark.parametrize("keys", [{}, {"timeout": "73 ms", "attempts": 2}], ids=["patient", "retrying"])
def test_the_simulation_makes_the_same_round_trips(keys):
    system = plan_of(PLAIN | {"regions": 1} | keys, web={"threads": 16}).system
    state = SystemState(system)
    simulated = simulate(system, calls=5e5, progress=False)
    assert simulated.percentile("page", 0.5)[1] == pytest.approx(state.response("page").quantile(0.5), rel=0.05)
    components = simulated.components.set_index("component")
    assert components["threads"]["web"] == pytest.approx(state.threads("web"), rel=0.03)
    assert components["calls_per_s"]["db"] == pytest.approx(state.rate("db"), rel=0.02)
