"""Where replicas and leader go."""

import math

import numpy as np
import pytest
from deployments import AWS, range_names
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import leaders as reference
from trip_matrices import trips_of

from scalemodel.consensus import Deployment, Raft, leader_search, place_replicas
from scalemodel.units import ms


@settings(max_examples=25, deadline=None)
@given(st.data())
def test_search_matches_brute_force(data):
    m = data.draw(st.integers(2, 7))
    n = data.draw(st.integers(1, m))
    rng = np.random.default_rng(data.draw(st.integers(0, 10**6)))
    trips = rng.integers(1, 200, (m, m)) * ms
    trips = np.maximum(trips, trips.T)
    names = range_names(m)
    weights = rng.integers(1, 9, m).astype(float)
    quorum = data.draw(st.integers(1, n))
    nearest = data.draw(st.booleans())
    share = data.draw(st.sampled_from([0.0, 0.5, 0.9]))
    p = data.draw(st.sampled_from([0.0, 0.5, 0.9, 1.0]))
    found = place_replicas(
        trips_of(names, trips),
        n,
        dict(zip(names, weights, strict=True)),
        quorum=quorum,
        objective=p or "mean",
        read_share=share,
        reads="nearest" if nearest else "leader",
        keep=1000,
    )
    between = trips * (1 - np.eye(m))
    loops = reference.placements(between, trips, weights / weights.sum(), n, quorum, share, nearest, p)
    assert found.tried == pytest.approx(sorted(loops.values()))
    for members, value in zip(found.sets, found.seconds, strict=True):
        assert value == pytest.approx(loops[tuple(names.index(x) for x in members)])
    assert np.all(np.diff(found.seconds) >= -1e-12)


def test_searches_agree_with_the_protocols():
    found = place_replicas(AWS, 5)
    model = Raft(Deployment(AWS, found.replicas, list(AWS.places)), found.leader)
    assert model.commit_latency().mean() == pytest.approx(found.value)
    p90 = place_replicas(AWS, 5, objective=0.9)
    model = Raft(Deployment(AWS, p90.replicas, list(AWS.places)), p90.leader)
    assert model.commit_latency().quantile(0.9) == pytest.approx(p90.value)


def test_ties_are_broken_by_latency_after_a_failure():
    found = place_replicas(AWS, 5)
    same = found.to_frame()[found.seconds == found.value]
    assert same.after_worst_loss_ms.is_monotonic_increasing
    worst = max(
        min(Raft(Deployment(AWS, found.replicas, list(AWS.places), down=[gone]), x).commit_latency().mean()
            for x in found.replicas if x != gone)
        for gone in found.replicas
    )  # fmt: skip
    assert found.after_loss[0] == pytest.approx(worst)
    assert math.isinf(place_replicas(AWS, 2, keep=1).after_loss[0])


def test_local_search_finds_the_best_of_many(monkeypatch):
    exact = place_replicas(AWS, 4, reads="nearest", read_share=0.5)
    monkeypatch.setattr(leader_search, "MAX_EXHAUSTIVE_SETS", 10)
    found = place_replicas(AWS, 4, reads="nearest", read_share=0.5)
    assert exact.exhaustive
    assert not found.exhaustive
    assert found.value == pytest.approx(exact.value)
    assert len(found.tried) < len(exact.tried)
    assert "local search" in found.title
    again = place_replicas(AWS, 4, reads="nearest", read_share=0.5)
    assert again.to_frame().equals(found.to_frame())


def test_two_replicas_in_one_location_are_a_local_round_trip_apart():
    network = trips_of(["a", "b"], np.array([[1, 30], [30, 2]]) * ms)
    np.testing.assert_allclose(Deployment(network, ["a", "a", "b"]).apart / ms, [[0, 1, 30], [1, 0, 30], [30, 30, 0]])
