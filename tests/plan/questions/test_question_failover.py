"""How long a failover takes: against real etcd, and sums worked by hand."""

import pandas as pd
import pytest
from inline_snapshot import snapshot
from paths import ROOT
from wording import says

from scalemodel.plan import Plan, read_plan

REDIS = {
    "system": "redis",
    "workload": {"rate": 30_000, "peak": 2.0, "read_fraction": 0.5, "objects": 1_000_000},
    "cluster": {"nodes": 12, "zones": 3, "capacity": 100_000},
    "placement": {"replicas": 2},
}


@pytest.mark.slow
def test_etcd_takes_as_long_as_measured():
    """40 real failovers with the default timers, in data/etcd_failovers.csv."""
    measured = pd.read_csv(ROOT / "data" / "etcd_failovers.csv").set_index("run")
    mean = measured.loc["3 members default timers", "leader_mean_ms"] / 1e3
    answer = read_plan(ROOT / "notebooks" / "configuration.toml").failover()
    assert answer._numbers["takeover"] == pytest.approx(mean, rel=0.05)


@pytest.mark.slow
def test_the_failover_time_agrees_with_the_evaluation():
    plan = read_plan(ROOT / "notebooks" / "configuration.toml")
    (found,) = [each.value for each in plan.evaluate()._numbers if each.name == "time to replace a lost primary"]
    assert plan.failover()._numbers["takeover"] == found


def test_requests_to_a_lost_primary_fail():
    """One of 6 primaries leads a sixth of the keys; it is replaced in 17 s."""
    answer = Plan.of(**REDIS).failover(restarts=10)
    node = answer.to_frame().iloc[0]
    assert node["keys_without_leader_percent"] == pytest.approx(100 / 6)
    assert node["failed_requests"] == pytest.approx(60_000 / 6 * 17)
    assert answer._numbers["downtime_per_year"] == pytest.approx(170)
    assert (answer._numbers["takeover"], answer.change) == (17, {})


def test_follower_reads_continue_during_a_failover():
    """Any server of ZooKeeper answers reads, so that only the writes fail: a tenth."""
    plan = Plan.of(
        system="zookeeper",
        workload={"rate": 1000, "read_fraction": 0.9, "objects": 1000},
        cluster={"nodes": 3, "zones": 3, "capacity": 10_000},
    )
    answer = plan.failover()
    assert answer.to_frame().iloc[0]["failing_requests_per_s"] == pytest.approx(100)
    assert answer.to_frame().iloc[0]["keys_without_leader_percent"] == pytest.approx(100)


def test_restarts_can_exhaust_the_error_budget():
    """400 times 17 s are 113 min, and 99.99% allows 52.6 min."""
    answer = Plan.of(**REDIS, targets={"availability": "99.99 %"}).failover(restarts=400)
    assert answer._numbers["share_of_target"] == pytest.approx(400 * 17 / 3155.76)
    assert answer.decision.startswith("Switch over")
    assert answer._gist.choice == "over budget"


def test_failover_needs_a_majority():
    """In two zones, one has most of the members."""
    plan = Plan.of(
        system="etcd",
        workload={"rate": 1000, "objects": 1000},
        cluster={"nodes": 3, "zones": 2, "capacity": 10_000},
    )
    assert says(plan.failover().reasons[-1], snapshot("With one zone down, some keys cannot fail over"))


@pytest.mark.weekly
def test_the_recommended_timers_need_no_further_change():
    plan = read_plan(ROOT / "notebooks" / "configuration.toml")
    answer = plan.failover(pauses=0)
    best = answer._numbers
    assert list(answer.change.values()) == [best["best_heartbeat"], best["best_timeout"]]
    changed = plan.replace(**answer.change)
    assert changed.failover(pauses=0).change == {}
    assert changed.failover()._numbers["takeover"] < answer._numbers["takeover"] / 2


def test_does_not_apply_to_a_leaderless_store():
    answer = Plan.of(**(REDIS | {"system": "cassandra"})).failover()
    assert says(answer.decision, snapshot("there is no failover"))


def test_keys_without_a_majority_have_no_leader():
    """Zone a has 4 of the 6 members of 2 shards, so two of each; without them, neither shard elects a leader."""
    cluster = {"zones": {"a": 4, "b": 1, "c": 1}, "capacity": 10_000}
    plan = Plan.of(system="mongodb", workload={"rate": 1000}, cluster=cluster)
    found = plan.failover().to_frame().set_index("lost")
    assert found["keys_without_leader_percent"].to_dict() == pytest.approx({"one node": 50, "one zone": 100})


def test_timers_allow_for_the_distance_between_regions():
    """etcd's guide asks for heartbeats of about a round trip and for timeouts of ten: here 200 ms and 2 s."""
    trips = [{"between": pair, "seconds": 0.19} for pair in (("a", "b"), ("a", "c"), ("b", "c"))]
    near, far = (
        Plan.of(
            system="etcd",
            workload={"rate": 1000, "objects": 1000},
            cluster={"nodes": 3, "capacity": 10_000} | places,
            risks={"election": {"members": 3, "heartbeat": 0.2, "timeout": 10.0}},
        ).failover()
        for places in ({"zones": 3}, {"regions": ["a", "b", "c"], "round_trips": trips})
    )
    best = far._numbers
    assert (best["best_heartbeat"], best["best_timeout"]) == pytest.approx((0.2, 2.0))
    later = best["takeover"] - near._numbers["takeover"]
    assert 3 * 0.19 < later < 1, "a round trip each for PreVote, for the votes and for the first write"


def test_restarts_override_the_plan_even_at_their_usual_value():
    plan = Plan.of(**REDIS, risks={"failovers_per_year": 5})
    assert (plan.failover().restarts, plan.failover(24).restarts) == (5, 24)


def test_writes_and_cache_misses_fail_with_their_primary():
    """At peak, these are 12,000 writes/s and a quarter of 48,000 reads/s."""
    plan = Plan.of(**REDIS, cache={"objects": 750_000, "policy": "lfu"}).replace(read_fraction=0.8)
    answer = plan.failover()
    frame = answer.to_frame()
    assert frame["failing_requests_per_s"].tolist() == pytest.approx([24_000 / 6, 24_000 / 3], rel=1e-3)
    assert frame["replaced"].tolist() == [True, True]
    assert answer.retry_seconds == 2 * 17


def test_the_busiest_leader_has_the_largest_share_of_the_partitions():
    plan = Plan.of(**REDIS | {"system": "kafka", "workload": {"rate": 100}, "placement": {"partitions": 18}})
    assert plan.failover().to_frame()["keys_without_leader_percent"][0] == pytest.approx(100 * 2 / 18)


def test_very_distant_members_get_a_heartbeat_of_a_round_trip_and_a_timeout_of_ten():
    trips = [{"between": list(pair), "seconds": 0.28} for pair in ("ab", "ac", "bc")]
    answer = Plan.of(
        system="etcd",
        workload={"rate": 100},
        cluster={"nodes": 3, "capacity": 10_000, "regions": ["a", "b", "c"], "round_trips": trips},
        risks={"election": {"members": 3, "heartbeat": 1.0, "timeout": 10.0}},
    ).failover(pauses=0)
    timers = answer.timers.to_frame()
    assert (set(timers["heartbeat_ms"]), set(timers["timeout_low_ms"])) == ({300, 1000}, {3000, 10_000})
    assert (answer.best_timeout, list(answer.tradeoffs)) == (3, ["pauses cause more false failovers"])


def test_only_timeouts_of_five_heartbeats_are_listed_but_all_can_be_looked_up():
    answer = read_plan(ROOT / "notebooks" / "configuration.toml").failover(pauses=0)
    listed = answer.parts["timers"].to_frame()
    assert (listed["timeout_ms"] / listed["heartbeat_ms"]).min() == 5
    assert len(answer.timers.to_frame()) == 3 * 8
    assert 0 < answer.timers.downtime(0.05, 0.2) < answer.timers.downtime(0.05, 0.3)
    assert answer.timers.downtime(0.1, 1.0) == pytest.approx(answer.downtime_per_year, rel=0.01)
