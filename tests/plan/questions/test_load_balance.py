"""How evenly the load is spread: against loads worked by hand, and the closed form of a random ring."""

import numpy as np
import pytest
from inline_snapshot import snapshot
from paths import TEST_PLANS
from wording import says, starts_with

from scalemodel.placement.ring_law import peak_to_mean_quantile
from scalemodel.plan import Plan, read_plan

PLANS = TEST_PLANS / "questions"


def a_ring(**changes):
    tables = {
        "system": "cassandra",
        "workload": {"rate": 20_000, "read_fraction": 0.5, "objects": 10**9},
        "cluster": {"nodes": 12, "zones": 3, "capacity": 10_000},
    }
    return Plan.of(**tables | changes)


def test_partition_utilisation_is_measured_in_capacity_units():
    # 9,600 writes/s of 3 KB are 28,800 units, and 31 partitions allow 1,000 each
    answer = read_plan(PLANS / "dynamodb.toml").load_balance()
    assert answer._numbers["mean_utilisation"] == pytest.approx(28_800 / 31_000, rel=1e-3)
    assert answer._numbers["busiest_utilisation"] == answer._analysis.peak.utilisation.median
    assert answer.unit == "partition"


def test_primaries_share_the_requests_and_replicas_take_no_reads():
    # 120,000 requests/s on three primaries, which do 100,000 operations/s each
    answer = read_plan(PLANS / "redis.toml").load_balance()
    assert len(answer.busy) == 3
    assert answer._numbers["mean_utilisation"] == pytest.approx(0.4, rel=2e-3)


def test_the_imbalance_of_random_tokens_matches_the_closed_form():
    ring = {"allocation": "random", "num_tokens": 8, "replicas": 1}
    answer = a_ring(cluster={"nodes": 12, "capacity": 10_000}, placement=ring).load_balance()
    assert answer._numbers["fullest_to_mean"] == pytest.approx(peak_to_mean_quantile(0.5, 12, 8), rel=0.1)


def test_the_recommended_tokens_give_the_reported_utilisation():
    answer = a_ring(placement={"allocation": "random", "num_tokens": 4}).load_balance()
    assert answer._numbers["better_tokens"] == "16 allocated tokens"
    better = answer.plan.replace(**answer.change).load_balance()
    assert better._numbers["busiest_utilisation"] == pytest.approx(
        answer._tokens.busiest["16 allocated tokens"], rel=0.02
    )
    assert better._numbers["better_tokens"] is None


def test_without_popular_keys_the_load_is_even():
    answer = a_ring().load_balance()
    assert starts_with(answer.decision, snapshot("The load is even"))
    np.testing.assert_allclose(answer.busy, answer._analysis.utilisations_with_uniform_keys, rtol=1e-3)


def test_an_imported_ring_uses_its_actual_tokens(tmp_path):
    half = 2**62
    lines = [f"10.0.0.{node} rack1 Up Normal 1 GiB 50% {token}" for node, token in ((1, -half), (2, 0), (3, half))]
    listed = tmp_path / "ring.txt"
    listed.write_text("Datacenter: dc1\n" + "\n".join(lines) + "\n", "utf-8")
    plan = a_ring(cluster={"from": str(listed), "capacity": 10_000}, placement={"replicas": 1})
    # from the last token to the first is half of the ring, which is 1.5 times a third
    assert plan.load_balance()._numbers["fullest_to_mean"] == pytest.approx(1.5)


def test_there_is_nothing_to_balance_where_every_node_holds_all_keys():
    answer = read_plan(PLANS / "etcd.toml").load_balance()
    assert not answer.applies
    assert says(answer.decision, snapshot("Every node holds all keys"))


@pytest.mark.parametrize(("nodes", "rows"), [(1, ["busiest"]), (2, ["busiest", "second busiest"])])
def test_a_small_cluster_has_no_duplicate_rows(nodes, rows):
    answer = a_ring(cluster={"nodes": nodes, "capacity": 10_000}, placement={"replicas": 1}).load_balance()
    assert answer.to_frame()["node"].tolist() == rows


def test_hot_keys_raise_their_own_nodes_above_the_rest():
    # Of 30,000 reads/s, two keys get 4,500 and 1,500, and each of 12 nodes gets 2,000 of the others.
    workload = {"rate": 20_000, "peak": 1.5, "objects": 10**9, "hot_keys": {"a": 0.15, "b": 0.05}}
    answer = a_ring(system="custom", workload=workload, placement={"replicas": 1}).load_balance()
    frame = answer.to_frame()
    assert frame["node"].tolist() == ["busiest", "second busiest", "median", "least busy"]
    assert frame["utilisation_percent"].tolist() == pytest.approx([65, 35, 20, 20], rel=0.005)
    assert frame["if_all_keys_were_equally_popular_percent"].tolist() == pytest.approx([25] * 4, rel=0.005)
    assert (answer._analysis.excess, answer.mean_utilisation, answer.fullest_to_mean) == pytest.approx(
        (1.6, 0.25, 1), rel=0.005
    )
    assert answer._gist.choice == "hot keys"


def test_a_small_zone_is_busier_whatever_the_keys_and_the_cache():
    # Each zone takes all 4,000 writes/s and a third of the 4,000 misses/s, on 2, 4 and 4 nodes.
    answer = a_ring(
        system="custom",
        workload={"rate": 20_000, "read_fraction": 0.8, "objects": 10**9, "alpha": 0.001},
        cluster={"zones": {"a": 2, "b": 4, "c": 4}, "capacity": 10_000},
        consistency="ONE",
        cache={"objects": 7.5e8, "policy": "lfu"},
    ).load_balance()
    assert answer.busiest_utilisation_if_keys_were_alike == pytest.approx(0.4 * 4 / 3 / 2, rel=0.005)
    assert answer.fullest_to_mean == pytest.approx(0.5 / 0.3)
    assert answer._gist.choice == "uneven"


def test_few_equally_popular_keys_are_uneven_by_chance():
    answer = a_ring(system="custom", workload={"rate": 20_000, "objects": 100}).load_balance()
    assert answer._analysis.is_due_to_chance
    assert answer.busiest_utilisation_if_keys_were_alike == answer.busiest_utilisation


def test_sixteen_times_the_points_are_compared():
    ring = {"scheme": "ring", "vnodes": 8, "replicas": 1}
    answer = a_ring(system="custom", cluster={"nodes": 12, "capacity": 10_000}, placement=ring).load_balance()
    frame = answer._tokens.to_frame()
    ratios = np.array([peak_to_mean_quantile(0.5, 12, points) for points in (8, 128)])
    assert frame["fullest_node_to_mean"].tolist() == pytest.approx(ratios, rel=0.1)
    assert frame["busiest_node_percent"].tolist() == pytest.approx(200 / 12 * ratios, rel=0.05)
    assert a_ring().load_balance()._tokens.ways["256 random tokens"]["num_tokens"] == 256


def test_a_ring_with_many_tokens_is_compared_with_fewer():
    """Sixteen times ScyllaDB's 256 tokens exceed the limit of 1,536."""
    answer = Plan.of(system="scylladb", workload={"rate": 900}, cluster={"nodes": 4, "capacity": 5000}).load_balance()
    assert list(answer._tokens.ways) == ["256 random tokens", "16 random tokens"]


@pytest.mark.parametrize("read_fraction", [0, 0.9])
def test_the_remedy_for_hot_keys_includes_a_cache_only_if_there_are_reads(read_fraction):
    workload = {"rate": 1000, "objects": 1000, "alpha": 1.4, "read_fraction": read_fraction}
    plan = Plan.of(system="redis", workload=workload, cluster={"nodes": 6, "capacity": 10_000})
    decision = plan.load_balance().decision
    assert says(decision.lower(), snapshot("split the most written"))  # a split multiplies the reads
    assert ("Cache" in decision) == (read_fraction > 0)


def test_a_store_without_a_token_allocator_is_not_told_to_use_one():
    workload = {"rate": 1000, "objects": 10**8, "alpha": 1.05, "read_fraction": 0.95}
    placement = {"num_tokens": 16, "allocation": "random"}
    cluster = {"nodes": 24, "zones": 3, "capacity": 10_000}
    decision = (
        Plan.of(system="scylladb", workload=workload, cluster=cluster, placement=placement).load_balance().decision
    )
    assert says(decision, snapshot("both hot keys and data placement"))
    assert "allocated" not in decision


def test_reads_that_must_be_fresh_are_not_sent_to_a_cache():
    workload = {"rate": 1000, "objects": 1000, "alpha": 1.4, "read_fraction": 0.5}
    cluster = {"nodes": 6, "capacity": 10_000}
    plan = Plan.of(system="redis", workload=workload, cluster=cluster, placement={"fresh": True})
    assert says(plan.load_balance().decision, snapshot("Split the most written keys"))
