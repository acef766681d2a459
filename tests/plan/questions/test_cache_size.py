"""The size of a cache: the plan with it is evaluated, and costs are added up by hand."""

import numpy as np
import pytest
from paths import TEST_PLANS

from scalemodel.plan import Plan, read_plan
from scalemodel.plan.questions import QUESTIONS

PLANS = TEST_PLANS / "questions"


def a_store(**changes):
    workload = {"rate": 60_000, "read_fraction": 0.95, "objects": 10**9, "object_bytes": 1024, "alpha": 0.9}
    tables = {
        "system": "cassandra",
        "workload": workload,
        "cluster": {"nodes": 24, "zones": 3, "capacity": 10_000, "price": 1_000},
        "targets": {"utilisation": "60 %", "tolerate": "zone"},
    }
    return Plan.of(**tables | changes)


def test_the_recommended_cache_meets_all_targets_at_the_reported_cost():
    plan = a_store()
    found = plan.cache_size()._numbers
    assert found["pays"]
    cached = plan.replace(**{"cache.objects": found["cache_objects"], "cluster.nodes": found["nodes"]})
    answer = cached.evaluate()
    assert answer.holds
    assert answer.model.cost == pytest.approx(found["cost"], rel=1e-6)
    fewer = cached.replace(**{"cluster.nodes": found["nodes"] - 3})
    assert not fewer.evaluate().holds


def test_the_recommended_size_is_the_cheapest_in_the_table():
    answer = a_store().cache_size()
    assert answer.to_frame()["cost_per_year"].min() == pytest.approx(answer._numbers["cost"])


@pytest.mark.weekly
def test_free_nodes_need_no_cache():
    answer = a_store(
        cluster={"nodes": 24, "zones": 3, "capacity": 10_000, "price": 0, "traffic_prices": {}}
    ).cache_size()
    assert not answer.pays
    assert not any(key.startswith("cache") for key in answer.change)


def test_cache_hits_use_no_read_units():
    # half of the requests are reads: 10,000 a second of half a unit each, for 0.00013 USD an hour
    workload = {"rate": 20_000, "read_fraction": 0.5, "objects": 1_000, "object_bytes": 1_000, "alpha": 0.9}
    plan = Plan.of(system="dynamodb", workload=workload)
    cached = plan.replace(**{"cache.objects": 1_000, "cache.policy": "lfu", "cache.price": 0})
    saved = plan.evaluate().model.cost - cached.evaluate().model.cost
    assert saved == pytest.approx(10_000 * 0.5 * 0.00013 * 8766, rel=1e-3)


@pytest.mark.weekly
def test_object_bytes_overrides_the_default_object_size():
    plan = read_plan(PLANS / "cassandra.toml")
    assert plan.cache_size().object_bytes == 1000
    assert "workload.object_bytes" in plan.cache_size().full_text()
    assert "workload.object_bytes" not in " ".join(plan.cache_size(object_bytes=4096).reasons)
    found = plan.cache_size(object_bytes=4096)._numbers
    assert found["cache_bytes"] == pytest.approx((1.1 * 4096 + 120) * found["cache_objects"])


@pytest.mark.parametrize(
    ("plan", "why"), [("redis", "already keep all data in memory"), ("etcd", "must see the latest write")]
)
def test_some_stores_need_no_cache(plan, why):
    answer = read_plan(PLANS / f"{plan}.toml").cache_size()
    assert not answer.applies
    assert why in answer.decision.lower()


def test_a_missing_node_price_is_reported():
    cluster = {"nodes": 3, "zones": 3, "capacity": 10**9}  # no machine of the list does as much
    answer = a_store(cluster=cluster).cache_size()
    assert not answer.applies
    assert "set cluster.price" in answer.decision


@pytest.mark.slow
def test_the_curve_of_an_uneven_cluster_passes_through_the_best_size():
    """New nodes go where there are fewest: the load does not fall in proportion to their number."""
    cluster = {"zones": {"a": 14, "b": 10, "c": 6}, "capacity": 10_000, "price": 1_000}
    answer = a_store(cluster=cluster, system="cassandra").cache_size()
    near = min(answer._analysis.curve, key=lambda each: abs(each.objects - answer._analysis.best.objects))
    assert near.cost == pytest.approx(answer._analysis.best.cost, rel=0.05)


def even_store(**changes):
    """Return 90,000 reads/s at peak of a million equally popular objects. Each node may serve 5,200."""
    tables = {
        "workload": {"rate": 60_000, "peak": 1.5, "objects": 10**6, "object_bytes": 2000},
        "cluster": {"nodes": 18, "zones": 3, "capacity": 10_000, "price": 1000, "traffic_prices": {}},
        "placement": {"replicas": 1},
        "cache": {"bytes": 4.64e8, "price": 1000},  # a fifth of the objects, at 2,320 B each
        "targets": {"utilisation": 0.52},
    }
    return Plan.of(**tables | changes)


def test_each_size_costs_its_share_of_the_cache_price_and_the_nodes_for_its_misses():
    answer = even_store().cache_size()
    sizes = answer.sizes
    shares = sizes["objects"].to_numpy() / 1e6
    nodes = 3 * np.maximum(np.ceil(90_000 * (1 - shares) / 5200 / 3), 1)
    assert sizes["hit_ratio"].tolist() == pytest.approx(shares, abs=1e-3)
    assert sizes["nodes"].tolist() == nodes.tolist()
    assert sizes["bytes"].tolist() == pytest.approx(2.32e9 * shares)
    assert sizes["cache_cost"].tolist() == pytest.approx(5000 * shares)
    assert sizes["cost"].tolist() == pytest.approx(1000 * nodes + 5000 * shares, abs=0.01)
    assert dict(answer._numbers) == pytest.approx(
        {"pays": True, "cache_objects": 1e6, "cache_bytes": 2.32e9, "hit_ratio": 1, "nodes": 3, "cost": 8000}
        | {"nodes_without_cache": 18, "cost_without_cache": 18_000}
    )
    assert answer.to_frame().iloc[-1].tolist() == pytest.approx([2.32e9 / 2**30, 100, 3, 8000, "cache.price = 5000"])
    assert [option.objects for option in answer._analysis.nearby_sizes] == sizes["objects"].iloc[[-4, -1]].tolist()
    assert answer.change == {"cache.bytes": 2.32e9, "cache.price": 5000, "cluster.nodes": 3}
    assert answer._gist.figure == 2.32e9


def test_more_nodes_share_all_load_but_that_of_the_hottest_key():
    """The key takes 18% of its node, which leaves 3,400 reads/s for its share of the other 88,200: 26 nodes."""
    answer = even_store().replace(**{"cache": None, "workload.hot_keys": {"top": 0.02}}).cache_size()
    assert (
        answer._analysis._likely_nodes(answer._analysis.evaluation._decision.planned)
        == answer._analysis.without_cache.nodes
        == 27
    )


def test_the_doubts_are_the_answers_for_an_exponent_that_is_a_tenth_lower_or_higher():
    plan = even_store().replace(**{"workload.alpha": 0.5, "cache": None, "workload.rate": 20_000})
    for case, alpha in zip(plan.cache_size()._analysis.options_by_skew.values(), (0.4, 0.6), strict=True):
        other = plan.replace(**{"workload.alpha": alpha, "cache.objects": case.objects}).evaluate().model
        assert case.hit_ratio == pytest.approx(other.hits(20_000).hit_ratio)
        assert (case.nodes, case.cost) == pytest.approx((3, 3000 + other.costs["cache"]))


def test_an_assumed_object_size_is_priced_like_a_stated_one():
    plan = even_store().replace(**{"cache": None})
    stated = plan.replace(**{"workload.object_bytes": 5000, "cache.objects": 10**6})
    price = stated.evaluate().model.costs["cache"]
    assert plan.cache_size(object_bytes=5000)._analysis.cache_of(10**6).price == pytest.approx(price, abs=0.01)


@pytest.mark.weekly
def test_no_cache_lets_the_disks_fill_beyond_the_advice_of_the_vendor():
    """3.07 TB fill 12.4 disks of 450 GB to the advised 55%, or 15 in three zones. 9 would meet the limit of 80%."""
    answer = a_store(
        cluster={"nodes": 24, "zones": 3, "capacity": 10_000, "price": 1_000, "disk": "450 GB"}
    ).cache_size()
    nodes = [option.nodes for option in answer._analysis.curve]
    assert nodes[-1] == min(nodes) == 15


def test_the_chart_and_the_sentence_name_the_same_cheapest_size():
    answer = even_store().replace(**{"workload.alpha": 0.8}).cache_size()
    size = answer._analysis.size_label(answer.cache_objects)
    (dot,) = (line for line in answer.plot().lines if line.get_label() == f"cheapest ({size})")
    assert size in answer.decision
    assert dot.get_ydata()[0] == answer.sizes["cost"].min() == answer.sizes.query("not estimated")["cost"].min()


def skewed_store(**changes):
    """Return a store whose main cost is the traffic between zones, which hits in the clients avoid."""
    workload = {"rate": 20_000, "read_fraction": 1, "objects": 10**6, "object_bytes": 2000, "alpha": 1}
    return a_store(workload=workload, cluster={"nodes": 15, "zones": 3, "capacity": 10_000, "price": 1000}, **changes)


@pytest.mark.parametrize("tables", [{}, {"cache": {"objects": 10, "policy": "lfu"}}])
def test_the_best_cache_is_a_service_and_one_in_the_clients_is_offered_as_such(tables):
    plan = skewed_store(**tables)
    answer = plan.cache_size()
    service = {"cache.objects": None, "cache.bytes": answer.cache_bytes, "cluster.nodes": answer.nodes}
    assert plan.replace(**service).evaluate().model.cost == pytest.approx(answer._analysis.best.cost)
    offer = answer._analysis.client_cache_fix
    assert plan.replace(**offer.change).evaluate().model.cost == offer.model.cost < 0.95 * answer._analysis.best.cost
    assert any("inside each client" in reason and "cache.objects = 1000" in reason for reason in answer.reasons)
    assert any("in each client" in size for size in answer.table["cache size"]) == bool(tables)


def test_no_cache_in_the_clients_is_offered_for_equally_popular_keys():
    assert even_store().replace(**{"cache": None}).cache_size()._analysis.client_cache_fix is None


def roomy_store(cache):
    return Plan.of(
        system="postgresql",
        workload={"rate": 8_000, "objects": 1_000_000, "object_bytes": "1 kB", "alpha": 0.9},
        cluster={"nodes": 2, "machine": "r6i.xlarge"},
        cache=cache,
        targets={"utilisation": "70%"},
    )


@pytest.mark.parametrize("cache", [{"bytes": "4 GB"}, {"objects": 5_000_000, "policy": "fifo"}])
def test_a_cache_that_is_larger_than_its_data_has_a_row(cache):
    plan = roomy_store(cache)
    today = plan.cache_size().table.to_frame().iloc[-1]
    assert today["hit_ratio_percent"] == pytest.approx(100)
    assert today["cache_gib"] * 2**30 == pytest.approx(4e9 if "bytes" in cache else 5e6 * 1220)


@pytest.mark.slow
@pytest.mark.parametrize("question", QUESTIONS)
def test_every_question_answers_for_a_cache_that_is_larger_than_its_data(question):
    answer = roomy_store({"objects": 5_000_000})._ask(question)
    assert answer.decision in " ".join(str(answer).split())


def test_the_overhead_alone_applies_to_the_advised_cache():
    plan = even_store().replace(**{"cache": None})
    assert "keys of about 35 bytes (set cache.object_overhead)" in " ".join(plan.cache_size().caveats)
    long_keys = plan.replace(**{"cache.object_overhead": "400 B"})
    answer = long_keys.cache_size()
    assert long_keys.design.cache is None
    assert answer.cache_bytes == pytest.approx(2600 * answer.cache_objects)
    assert long_keys.replace(**answer.change).evaluate().model.cost == pytest.approx(answer._analysis.best.cost)
    assert "35 bytes" not in " ".join(answer.caveats)
