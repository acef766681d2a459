"""Commit latencies that others have measured or printed."""

import numpy as np
import pandas as pd
import pytest
from deployments import AWS, COMMITS, GCP, TABLE, in_one_spot
from outside_data import unpublished_file
from paths import DATA
from trip_matrices import trips_of

from scalemodel.consensus import (
    Aurora,
    Deployment,
    EPaxos,
    FastPaxos,
    FlexiblePaxos,
    MultiPaxos,
    Raft,
    Spanner,
    TrueTime,
    TwoPhaseCommit,
    fit_two_phase_commit,
    leader_search,
    place_replicas,
)
from scalemodel.latency import Exponential
from scalemodel.topology import RoundTrips
from scalemodel.units import ms


def published(system, what):
    return COMMITS[(COMMITS.system == system) & (COMMITS.what == what)]


def test_majorities_over_aws_round_trips():
    rows = published("aws", "closest quorum")
    assert len(rows) == 8
    for row in rows.itertuples():
        replicas = row.replicas.split()
        raft = Raft(Deployment(AWS, replicas), leader=row.place)
        assert raft.round_latency().mean() == pytest.approx(row.value * ms, abs=0.0505 * ms)
    five = Raft(Deployment(AWS, published("aws", "closest quorum").replicas.iloc[-1].split()))
    rounds = pd.Series({name: five.with_leader(name).round_latency().mean() / ms for name in five.deployment.up})
    assert (round(rounds.min(), 1), round(rounds.max(), 1)) == (48.6, 152.4)
    assert rounds.idxmin() == "us-east-2"


def test_quorums_of_fantoch_over_google_round_trips():
    for row in published("gcp", "closest quorum").itertuples():
        wait = FlexiblePaxos(Deployment(GCP), row.place, q2=row.size).round_latency().mean()
        assert int(1e3 * wait) == row.value
    for row in published("gcp", "leaderless commit").itertuples():  # it counts 1 ms to the own region
        wait = EPaxos(Deployment(GCP)).commit_latency(row.place).mean()
        assert int(1e3 * (wait - GCP.between(row.place, row.place))) + 1 == row.value


def test_quorum_sizes():
    for row in published("epaxos", "fast quorum").itertuples():
        assert EPaxos(in_one_spot(row.size)).fast_quorum == row.value
    for n, fast in {3: 3, 4: 3, 5: 4, 6: 5, 7: 6, 8: 6}.items():  # Lamport: n > 2 e + f
        assert FastPaxos(in_one_spot(n)).fast == fast


def test_the_small_table_is_part_of_the_full_matrix():
    full = pd.read_csv(unpublished_file("latency/cloud_rtt.csv"))
    full = full[(full.stat == "avg") & full.date.isin(["2020-06-05", "2019-08"])]
    for provider, small in TABLE.groupby("provider"):
        trips = RoundTrips.from_frame(full[full.provider == provider])
        for row in small.itertuples():
            assert trips.between(row.src, row.dst) == pytest.approx(row.rtt_ms * ms, abs=0.5e-6)


@pytest.mark.slow
def test_replica_placement_over_the_full_matrix(monkeypatch):
    full = pd.read_csv(unpublished_file("latency/cloud_rtt.csv"))
    trips = RoundTrips.from_frame(full[(full.stat == "avg") & (full.date == "2019-08")])  # 20 places
    found = place_replicas(trips, 5)
    assert found.exhaustive
    assert len(found.tried) == 15_504
    monkeypatch.setattr(leader_search, "MAX_EXHAUSTIVE_SETS", 10)
    climbed = place_replicas(trips, 5, reads="nearest", read_share=0.3)
    assert len(climbed.tried) < 5_000
    monkeypatch.undo()
    assert climbed.value == pytest.approx(place_replicas(trips, 5, reads="nearest", read_share=0.3).value)
    # with one leader: it and the two nearest others, whoever else there is
    best = min(
        np.mean([trips.between(c, lead) for c in trips.places])
        + sorted(trips.between(lead, other) for other in trips.places if other != lead)[1]
        for lead in trips.places
    )
    assert found.value == pytest.approx(best)


def test_spanners_table_of_two_phase_commit():
    table = pd.read_csv(DATA / "spanner_two_phase_commit.csv")
    known = sum(published("spanner", what).value.iloc[0] for what in ("commit wait, one replica", "Paxos, one replica"))
    fit = fit_two_phase_commit(table.participants, table.mean_ms * ms, table.mean_deviation_ms * ms, commit=known * ms)
    assert (1e3 * fit.prepare, 1e3 * fit.per_participant) == pytest.approx((8.6, 0.55), abs=0.01)
    assert fit.prepare == pytest.approx(published("spanner", "Paxos, one replica").value.iloc[0] * ms, rel=0.05)
    assert np.abs(fit.to_frame().residual_in_deviations).max() < 2
    assert fit.residuals == pytest.approx(table.mean_ms * ms - fit.mean(table.participants))
    # the table itself says 17 ms for one participant, and without a commit the model misses by 4.3 deviations
    free, without = (
        fit_two_phase_commit(table.participants, table.mean_ms * ms, table.mean_deviation_ms * ms, **more)
        for more in ({}, {"commit": 0.0})
    )
    assert 1e3 * free.mean(1) == pytest.approx(17.0, abs=0.05)
    typical = [np.sqrt((found.to_frame().residual_in_deviations ** 2).mean()) for found in (free, without)]
    assert typical == pytest.approx([1.0, 4.3], abs=0.05)
    # the same two costs as a model of messages: 9 ms of Paxos, 5 ms of commit wait after it
    group = Spanner(
        Deployment(RoundTrips({("a", "b"): 9 * ms}, within=0.0)),
        leader="a",
        clock=TrueTime(2.5 * ms, drift=0.0),
        overlapped=False,
    )
    assert group.round_latency().mean() == pytest.approx(known * ms)
    for n in (2, 10, 100):
        model = TwoPhaseCommit([group] * n, per_participant=fit.per_participant)
        assert model.commit_latency("a").mean() == pytest.approx((known + 9) * ms + n * fit.per_participant, rel=1e-9)


def test_aurora():
    copies, write, read = (int(published("aurora", w).value.iloc[0]) for w in ("copies", "write quorum", "read quorum"))
    zones = trips_of("abc", 1e-3 * np.array([[0.2, 1, 2], [1, 0.2, 1.5], [2, 1.5, 0.2]]))
    volume = Aurora(Deployment(zones, list("aabbcc"), ["a"]), "a")
    assert (volume.n, volume.write, volume.read) == (copies, write, read)
    assert volume.deployment.replicas == ("a-1", "a-2", "b-1", "b-2", "c-1", "c-2")
    assert volume.commit_latency().mean() == pytest.approx((0.2 + 1) * ms)
    assert volume.read_latency().mean() == pytest.approx((0.2 + 0.2) * ms)
    assert volume.read_latency(read="recovery").mean() == pytest.approx((0.2 + 1) * ms)
    assert (volume.resilience, volume.read_resilience) == (2, 3)
    # a zone lost: writes go on; a zone and a copy: reads do
    zone = Aurora(volume.deployment.without("b"), "a")
    assert zone.commit_latency().mean() == pytest.approx((0.2 + 2) * ms)
    more = Aurora(zone.deployment.without("c-1"), "a")
    assert more.read_latency(read="recovery").mean() == pytest.approx((0.2 + 2) * ms)
    with pytest.raises(ValueError, match="commits of Aurora need 4 replicas, but only 3 are up"):
        more.commit_latency()
    assert volume.messages_per_commit == 14


def test_dynamodb_commits_within_a_region_take_single_digits():
    assert "single-digit milliseconds" in published("dynamodb", "peak requests per second").source.iloc[0]
    zones = RoundTrips({("a", "b"): 1 * ms, ("a", "c"): 1 * ms, ("b", "c"): 1 * ms}, within=0.3 * ms)
    table = MultiPaxos(Deployment(zones, message=Exponential(0.2 * ms), storage=Exponential(1 * ms)))
    assert table.commit_latency().quantile(0.99) < 10 * ms
