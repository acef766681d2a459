"""Which quorum carries most: against loads worked by hand, and the plan's own evaluation."""

import pytest
from inline_snapshot import snapshot
from verdicts import advised_change
from wording import says

from scalemodel.plan import Plan


def plan(replicas=3, **tables):
    """Describe 60 nodes with even keys, each of which does 10,000 operations per second."""
    said = {
        "workload": {"rate": 100_000, "peak": 1.0, "read_fraction": 0.7},
        "cluster": {"nodes": 60, "zones": replicas, "capacity": 10_000},
        "placement": {"replicas": replicas},
    }
    return Plan.of(**(said | tables))


def two_regions(reads, writes, replicas=(3, 3)):
    trips = [{"between": ["a", "b"], "seconds": 0.03}]
    return plan(
        cluster={"nodes": 60, "regions": ["a", "b"], "round_trips": trips, "zones": 3, "capacity": 20_000},
        placement={"replicas": dict(zip("ab", replicas, strict=True))},
        consistency={"reads": reads, "writes": writes},
    )


def test_replicas_in_other_regions_are_not_said_to_have_no_quorum():
    answer = two_regions("QUORUM", "QUORUM", replicas=(1, 2)).quorum_systems()
    assert not answer.applies
    assert says(answer.why, snapshot("within the first region"))


def test_majority_throughput_matches_a_hand_calculation():
    """A read works on 2 of 3 nodes, a write on all: 0.7 * 2 + 0.3 * 3 operations, of 600,000."""
    answer = plan().quorum_systems()
    assert answer._numbers["majority_per_s"] == pytest.approx(600_000 / 2.3, rel=0.01)
    assert answer._numbers["own_client_per_s"] == pytest.approx(600_000 / 2, rel=0.01)
    assert answer.decision.startswith("Keep majority quorums")


def test_throughput_with_older_nodes_matches_a_hand_calculation():
    """If x of the reads ask the slow node, it is as full as the others: 2 (0.3 + 0.7 x) = 0.3 + 0.7 (1 - x / 2)."""
    x = 0.4 / 1.75
    answer = plan().quorum_systems(older=0.5)
    assert answer._numbers["older_zone_per_s"] == pytest.approx(200_000 / (1 - 0.35 * x), rel=0.01)


def test_the_decision_says_if_writes_tolerate_fewer_failures():
    """Writes wait for 4 of 5 replicas instead of 3. Of 4 replicas, they wait for 3 with either choice."""
    assert says(plan(5).quorum_systems().decision, snapshot("but writes tolerate {} failure instead of {}"), 1, 2)
    assert "tolerate" not in plan(4).quorum_systems().decision


def test_four_replicas_get_a_read_quorum_of_two():
    """0.7 * 2 + 0.3 * 4 operations in place of 0.7 * 3 + 0.3 * 4; reads see the last write, as 2 + 3 > 4."""
    small = plan(4)
    answer = small.quorum_systems()
    assert answer.change == {"consistency": {"reads": 2, "writes": 3}}
    assert answer._numbers["best_per_s"] / answer._numbers["majority_per_s"] == pytest.approx(3.3 / 2.6, rel=0.01)
    changed = small.replace(**{"consistency": {"reads": 2, "writes": 3}}).evaluate()
    state = next(iter(changed._decision.states.values()))
    assert 100_000 / state.utilisation.median == pytest.approx(answer._numbers["best_per_s"], rel=0.01)


def test_a_missed_target_is_fixed_first():
    """With two of four copies in a zone, neither 2 nor 3 of them are sure to be left."""
    cluster = {"nodes": 60, "zones": 2, "capacity": 10_000}
    answer = plan(4, cluster=cluster, targets={"tolerate": "zone"}).quorum_systems()
    assert answer._analysis.decision.missed
    assert answer.change == advised_change(answer._analysis.evaluation)


@pytest.mark.parametrize(("store", "why"), [("etcd", "a leader orders"), ("redis", "a primary orders")])
def test_does_not_apply_to_stores_with_a_leader(store, why):
    answer = Plan.of(system=store, workload={"rate": 10}, cluster={"nodes": 6, "capacity": 1000}).quorum_systems()
    assert why in answer.decision.lower()


def test_the_capacity_of_older_nodes_must_be_positive():
    with pytest.raises(ValueError, match="older must be above 0%"):
        plan().quorum_systems(older=0.0)


def test_a_display_label_does_not_rename_its_column():
    table = plan().quorum_systems().table
    assert "requests_per_s" in table.to_frame()
    assert "maximum requests/s" in table._repr_html_()


def test_a_region_gets_all_writes_and_its_share_of_the_cache_misses():
    """Per request, its 30 nodes get 0.2 writes and 0.8 * 0.25 / 2 reads. A majority of five is three."""
    trips = [{"between": ["a", "b"], "seconds": 0.03}]
    answer = plan(
        workload={"rate": 50_000, "peak": 2, "read_fraction": 0.8, "objects": 10**9},
        cluster={"nodes": 60, "regions": ["a", "b"], "round_trips": trips, "zones": 5, "capacity": 10_000},
        placement={"replicas": {"a": 5, "b": 5}},
        cache={"objects": 7.5e8, "policy": "lfu"},
    ).quorum_systems()
    assert answer._analysis.node_requests == pytest.approx((0.1, 0.2))
    majority = answer.to_frame().iloc[0]
    assert majority["requests_per_s"] == pytest.approx(300_000 / (0.1 * 3 + 0.2 * 5), rel=0.005)
    assert majority["node_utilisation_percent"] == pytest.approx(100 * 1.3 / 3, rel=0.005)
    assert answer._analysis.ways.resilience == 1


@pytest.mark.parametrize(("replicas", "failures"), [(3, 1), (4, 1), (5, 2)])
def test_no_quorum_must_tolerate_more_failures_than_a_majority_does(replicas, failures):
    cluster = {"nodes": 60, "zones": 2, "capacity": 10_000}
    assert (
        plan(replicas, cluster=cluster, targets={"tolerate": "zone"}).quorum_systems()._analysis.ways.resilience
        == failures
    )


def test_five_replicas_get_a_write_quorum_of_four_only_where_the_store_has_one():
    """0.7 * 2 + 0.3 * 5 operations in place of 0.7 * 3 + 0.3 * 5. Cassandra has no level FOUR."""
    answer = plan(5).quorum_systems()
    assert answer.change == {"consistency": {"reads": 2, "writes": 4}}
    assert answer._analysis.best.capacity / answer._analysis.majority_rate == pytest.approx(3.6 / 2.9)
    assert "requests fail with 2 nodes" in " ".join(answer.reasons)
    cluster = {"nodes": 5, "zones": 5, "capacity": 200_000}
    assert plan(5, system="cassandra", cluster=cluster).quorum_systems().change == {}


@pytest.mark.slow
@pytest.mark.parametrize("today", ["QUORUM", {"reads": 2, "writes": 4}])
def test_a_write_quorum_of_four_is_not_advised_if_it_misses_the_availability(today):
    """Two of five nodes are down for 10 * 0.005**2 of the time, which is 0.025%."""
    answer = plan(5, consistency=today, targets={"availability": "99.99%"}).quorum_systems()
    assert answer._analysis.best.system.resilience == 2


@pytest.mark.parametrize(("system", "gain"), [("voldemort", 3.6 / 2.9), ("riak", 1)])
def test_reads_from_two_of_five_gain_only_if_the_others_are_not_asked(system, gain):
    ways = plan(5, system=system).quorum_systems()._analysis.ways
    assert ways.best.capacity / ways.all[0].capacity == pytest.approx(gain)


def test_older_nodes_are_judged_with_the_recommended_quorums():
    """Majorities of five take 3.6 operations, and a tenth of the 600,000 per second is lost."""
    answer = plan(5, targets={"availability": "99.99%"}).quorum_systems()
    assert answer.older_zone_per_s == pytest.approx(540_000 / 3.6, rel=0.01)
    assert "fall by 10%" in answer.reasons[-1]


def test_a_plan_that_only_lacks_nodes_keeps_its_small_read_quorum():
    """The nodes are 48% utilised, and would be 60% with majorities."""
    answer = plan(5, consistency={"reads": 2, "writes": 4}, targets={"utilisation": "45%"}).quorum_systems()
    assert answer.quorum == "reads wait for 2, writes for 4"
    assert list(answer.change) == ["cluster.nodes"]


def test_a_plan_that_has_the_advised_quorums_keeps_them():
    answer = plan(5, consistency={"reads": 2, "writes": 4}).quorum_systems()
    assert (answer.quorum, answer.change) == ("reads wait for 2, writes for 4", {})
    assert answer.decision.startswith("Keep the quorums")


@pytest.mark.parametrize(("replicas", "writes"), [(3, 3), (5, 5), (3, "ALL")])
def test_a_plan_that_reads_one_and_writes_all_keeps_its_throughput(replicas, writes):
    answer = plan(replicas, consistency={"reads": 1, "writes": writes}).quorum_systems()
    assert answer.best_per_s == pytest.approx(600_000 / (0.7 + 0.3 * replicas), rel=0.01)
    assert answer.change == {}
    assert answer.decision.startswith(f'Keep the quorums "reads wait for 1, writes for {replicas}"')


@pytest.mark.parametrize(("replicas", "size"), [(3, 1), (4, 2)])
def test_overlapping_quorums_are_no_gain_over_those_that_do_not_overlap(replicas, size):
    answer = plan(replicas, consistency={"reads": size, "writes": size}).quorum_systems()
    assert answer.change == {}
    assert "reads may be stale" in answer.decision


@pytest.mark.parametrize(("replicas", "targets"), [(3, {}), (5, {"tolerate": "zone"})])
def test_writes_to_the_live_replicas_are_not_writes_to_all(replicas, targets):
    """A replica that returns has missed writes, and there is no leader to keep reads away from it."""
    answer = plan(replicas, consistency={"reads": 1, "writes": "IN_SYNC"}, targets=targets).quorum_systems()
    assert answer._analysis.ways.resilience == 1
    assert answer.change == {}
    assert "reads may be stale" in answer.decision


@pytest.mark.parametrize(
    ("reads", "writes", "overlap"),
    [
        ("ONE", "QUORUM", False),
        ("THREE", "ONE", False),
        ("LOCAL_QUORUM", "QUORUM", False),
        ("QUORUM", "QUORUM", True),
        ("LOCAL_QUORUM", "LOCAL_QUORUM", True),
    ],
)
def test_overlap_counts_the_replicas_of_all_regions(reads, writes, overlap):
    """Of the four replicas that acknowledge a write at QUORUM, three can be in the other region."""
    decision = two_regions(reads, writes).quorum_systems().decision
    assert ("Keep majority" if overlap else "within a region is LOCAL_QUORUM") in decision


def test_an_option_at_the_same_cost_is_not_shown_as_a_saving():
    writes_to_all = plan(4, consistency={"reads": "ONE", "writes": "ALL"}, targets={"tolerate": "zone"})
    even_keys = writes_to_all.replace(**{"workload.objects": 10**9, "alpha": 0})
    assert even_keys.quorum_systems().decision.endswith("at the same cost")


@pytest.mark.parametrize("replicas", [(3, 5), (5, 3)])
def test_majorities_are_kept_in_either_order_of_the_regions(replicas):
    assert two_regions("LOCAL_QUORUM", "EACH_QUORUM", replicas).quorum_systems().decision.startswith("Keep majority")


def test_a_read_of_all_replicas_overlaps_any_write():
    assert "stale" not in plan(consistency={"reads": 3, "writes": "IN_SYNC"}).quorum_systems().decision


def test_a_majority_of_both_regions_has_its_own_throughput():
    """Of 1.2 million operations, a request takes 0.7 * 4 + 0.3 * 6, and with local reads 0.7 * 2 + 0.3 * 6."""
    answer = two_regions("QUORUM", "QUORUM").quorum_systems()
    assert "375k requests/s with LOCAL_QUORUM, and at 261k as planned" in answer.reasons[0]


def test_waiting_for_all_writes_is_no_majority_but_has_its_throughput():
    answer = plan(consistency={"reads": 2, "writes": 3}).quorum_systems()
    assert answer.decision.startswith("Majority quorums")
    assert "261k requests/s. " in answer.reasons[0]


def test_the_throughput_of_other_quorums_is_not_given_as_that_of_the_plan():
    """Of 600,000 operations, a request takes 0.7 * 2 + 0.3 * 4."""
    answer = plan(4, consistency="ONE").quorum_systems()
    assert answer.decision.endswith('"reads wait for 2, writes for 3"')
    assert "231k requests/s with that choice" in answer.reasons[0]


@pytest.mark.parametrize(("replicas", "reads", "verb"), [(3, 1, "Majority"), (4, 3, "Keep majority")])
def test_riak_gains_nothing_from_a_smaller_read_quorum(replicas, reads, verb):
    answer = plan(replicas, system="riak", consistency={"reads": reads, "writes": 3}).quorum_systems()
    assert answer.best_per_s == answer.majority_per_s
    assert answer.decision.startswith(verb)
    state = next(iter(answer._analysis.evaluation._decision.states.values()))
    assert f"at {100 / state.utilisation.median:.0f}k" in answer.reasons[0]


def test_writes_to_all_replicas_are_not_kept_if_a_zone_may_fail():
    answer = plan(consistency={"reads": "ONE", "writes": "ALL"}, targets={"tolerate": "zone"}).quorum_systems()
    assert list(answer.change) == ["consistency"]
    assert answer.to_frame()["by writes"].min() == 1
    assert not answer.decision.startswith("Keep")
