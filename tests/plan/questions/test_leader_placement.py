"""Where the leader should be: against round trips added by hand, and the search of `scalemodel.consensus`."""

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.consensus import place_replicas
from scalemodel.plan import Plan
from scalemodel.topology import RoundTrips

TRIPS = {("us", "eu"): 0.068, ("us", "asia"): 0.215, ("eu", "asia"): 0.160}
CLIENTS = {"us": 0.30, "eu": 0.55, "asia": 0.15}


def plan(clients=CLIENTS, **tables):
    """Describe three replicas, one in each region, whose nodes answer at once."""
    said = {
        "system": "cockroachdb",
        "workload": {"rate": 100, "read_fraction": 0.0, "objects": 10_000, "regions": clients},
        "cluster": {
            "nodes": 9,
            "regions": ["us", "eu", "asia"],
            "round_trips": [{"between": list(pair), "seconds": trip} for pair, trip in TRIPS.items()],
            "capacity": 10_000,
        },
        "latency": {"read": {"law": "constant", "value": 1e-6}, "write": {"law": "constant", "value": 1e-6}},
    }
    return Plan.of(**(said | tables))


def test_a_write_goes_to_the_leader_and_from_there_to_the_nearest_replica():
    answer = plan().leader_placement()
    times = {home.region: [write for _, write in home.seconds.values()] for home in answer.homes}
    assert times["us"] == pytest.approx([0.068, 0.136, 0.283], abs=2e-4)
    assert times["eu"] == pytest.approx([0.136, 0.068, 0.228], abs=2e-4)
    assert times["asia"] == pytest.approx([0.375, 0.320, 0.160], abs=2e-4)
    assert answer.change == {"cluster.regions": ["eu", "us", "asia"]}


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("clients", [CLIENTS, {"us": 0.6, "eu": 0.3, "asia": 0.1}, {"us": 0.1, "eu": 0.0, "asia": 0.9}])
def test_the_best_region_agrees_with_the_placement_search(clients):
    answer = plan(clients).leader_placement()
    asking = {region: share for region, share in clients.items() if share}
    found = place_replicas(RoundTrips(TRIPS, within=0.0), 3, asking, list(CLIENTS))
    assert answer._analysis.ranked[0].region == found.leader
    assert answer._analysis.ranked[0].mean(0.0) == pytest.approx(found.value, abs=2e-4)


@pytest.mark.slow
def test_listing_a_region_first_moves_the_leader_there():
    trips = [{"between": list(pair), "seconds": trip} for pair, trip in TRIPS.items()]
    cluster = {"nodes": 9, "regions": ["eu", "us", "asia"], "round_trips": trips, "capacity": 10_000}
    moved = plan(cluster=cluster)
    assert (moved.leader_placement()._analysis.best.region, moved.leader_placement().change) == ("eu", {})
    state = next(iter(moved.evaluate()._decision.states.values()))
    assert float(state.writes.quantile(0.5)) == pytest.approx(
        plan().leader_placement()._analysis.best.seconds["eu"][1], abs=1e-4
    )


@pytest.mark.slow
def test_a_region_that_would_miss_a_target_is_not_recommended():
    """With the leader in Asia, its nearest other replica is 160 ms away."""
    clients = {"us": 0.1, "eu": 0.1, "asia": 0.8}
    assert plan(clients).leader_placement()._analysis.best.region == "asia"
    kept = plan(clients, targets={"write_p99": "100 ms"}).leader_placement()
    assert kept._analysis.best.region != "asia"


def test_a_leader_in_a_region_that_is_too_small_is_no_alternative():
    """28,000 writes a second are too many for one node elsewhere."""
    trips = [{"between": list(pair), "seconds": trip} for pair, trip in TRIPS.items()]
    cluster = {"regions": {"us": 9, "eu": 3, "asia": 3}, "round_trips": trips, "capacity": 10_000}
    work = {"rate": 60_000, "read_fraction": 0.8, "objects": 10_000, "alpha": 0, "regions": CLIENTS}
    answer = plan(cluster=cluster, workload=work).leader_placement()
    assert (answer._analysis.best.region, answer.change) == ("us", {})
    assert answer.reasons[-1].endswith("most requests fail.")
    assert says(plan().quorum_systems().decision, snapshot("A leader orders the writes"))


@pytest.mark.parametrize(
    ("clients", "to_eu", "to_us"), [(CLIENTS, 0.3 * 68 + 0.15 * 160, 0.55 * 68 + 0.15 * 215), (None, 228 / 3, 283 / 3)]
)
def test_the_mean_latency_is_weighted_by_clients_and_by_reads_and_writes(clients, to_eu, to_us):
    """A read goes to the leader. A write takes 68 ms more, with the leader in either region."""
    answer = plan().replace(**{"workload.read_fraction": 0.8, "workload.regions": clients}).leader_placement()
    assert (answer.region, answer.region_now) == ("eu", "us")
    assert (1e3 * answer.mean_p50, 1e3 * answer.mean_p50_now) == pytest.approx((to_eu + 13.6, to_us + 13.6), abs=0.2)
    assert says(answer.decision, snapshot("from {} ms to {} ms"), round(to_us + 13.6), round(to_eu + 13.6))
    assert answer.to_frame().iloc[0].tolist()[1:4] == pytest.approx([to_eu, to_eu + 68, to_eu + 13.6], abs=0.2)


def test_a_leader_does_not_move_for_a_gain_of_one_percent():
    answer = plan({"us": 0.493, "eu": 0.507, "asia": 0}).leader_placement()
    assert (answer._analysis.ranked[0].region, answer.region) == ("eu", "us")
