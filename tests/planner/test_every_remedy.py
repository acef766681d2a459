"""The verdict's search knows each remedy that a question names: hedges, weaker reads, and other cache sizes."""

import random
import re
from types import SimpleNamespace

import pandas as pd
import pytest
from inline_snapshot import snapshot
from paths import ROOT
from wording import says

from scalemodel._planner.moves import rank_of
from scalemodel._planner.rule import MIN_SHARE_SAVED, TIE_COST_RATIO
from scalemodel.latency import Exponential
from scalemodel.plan import Plan, read_plan
from scalemodel.resilience import SpeculativeReads
from scalemodel.units import GB, years

LOOKUPS = {
    "workload": {"rate": 500},
    "cluster": {"nodes": 3, "capacity": 50_000},
    "consistency": {"reads": 1, "writes": "QUORUM"},
    "latency": {"read": {"p50": "5 ms", "p90": "9 ms", "p95": "11 ms", "p99": "50 ms", "p999": "80 ms"}},
    "clients": {"hedge": "9 ms"},
    "targets": {"read_p999": "30 ms"},
}

RECIPES = {
    "system": "cassandra",
    "workload": {"rate": 92_000, "peak": 1.8, "read_fraction": 0.95, "object_bytes": "2 kB", "growth": "50%"},
    "cluster": {"nodes": 9, "zones": 3, "machine": "i4i.2xlarge"},
    "cache": {"bytes": "26 GB"},
    "observed": {"rate": 153_000, "nodes": 9, "machine": "i4i.2xlarge", "cpu": "38%", "disk": "870 GB"}
    | {"hits": "83%", "cache": {"bytes": "26 GB"}},
    "targets": {"utilisation": "70%", "tolerate": "zone"},
}


def timelines(**values):
    return read_plan(ROOT / "notebooks" / "timelines.toml").replace(tolerate="node").replace(**values)


@pytest.mark.weekly
def test_weaker_reads_alone_are_tried_before_weaker_writes():
    (option,) = timelines(**{"targets.read_p99": "20 ms", "clients.hedge": "17 ms"}).evaluate().options
    assert option.change["consistency"] == {"reads": "LOCAL_ONE", "writes": "LOCAL_QUORUM"}
    assert (option.nodes, option.tradeoffs) == (21, ["reads may be stale"])


@pytest.mark.weekly
def test_the_verdict_lists_the_hedge_that_the_question_names():
    plan = timelines(**{"targets.read_p99": "35 ms"})
    answer = plan.tail_latency()
    options = plan.evaluate().options
    (hedge,) = (option for option in options if option.change == answer.change)
    assert (hedge.change["clients.hedge"], hedge.nodes, hedge.disruption) == ("17 ms", 21, "redesign")
    assert "correlation of 30%" in hedge.tradeoffs[0]
    assert (options[0].disruption, answer.recommended.change) == ("resize", options[0].change)
    assert plan.replace(**answer.change).evaluate().holds


@pytest.mark.slow
@pytest.mark.parametrize("budget", [0.04, 0.05, 0.064])
def test_the_delay_of_a_hedge_spends_its_budget(budget):
    """The extra load slows the nodes down, so that a few more reads are late than without it."""
    plan = timelines()
    answer = plan.tail_latency(budget=budget)
    hedged = answer._analysis.hedged
    assert hedged.cpu.mean_utilisation / answer._analysis.peak.cpu.mean_utilisation - 1 == pytest.approx(
        budget, rel=0.2
    )


def test_speculative_reads_take_any_percentile_and_offer_the_one_that_spends_the_budget():
    reads = SpeculativeReads(lambda load: Exponential(0.001 / (1 - load)), 0.3, 1.0, waits_for=1, budget=0.07)
    assert (reads.best, reads.extra_load[reads.best]) == pytest.approx((0.93, 0.07))
    assert reads.seconds(0.95) < reads.seconds(0.96) < reads.seconds(0.99)


@pytest.mark.weekly
def test_the_correlation_of_a_stated_hedge_is_named_and_obeys_the_option():
    plan = Plan.of(**LOOKUPS)
    assert says(
        " ".join(str(plan.evaluate()).split()), snapshot("a correlation of {} between the latencies of replicas"), "30%"
    )
    answers = [plan.tail_latency(correlation=correlation) for correlation in (0.0, 0.3, 0.9)]
    independent, default, close = (answer.to_frame()["read_p99.9_ms"][0] for answer in answers)
    assert (independent, default) == pytest.approx((23, 41), abs=1)
    assert close > 1.3 * default
    assert "a correlation of 0%" in answers[0].caveats[-1]
    assert answers[0].plan is plan


def test_a_hit_crosses_zones_as_a_miss_does():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 1_000, "read_fraction": 1, "objects": 10**6, "object_bytes": 1_000},
        cluster={"nodes": 6, "zones": 3, "machine": "i4i.large"},
    )
    plans = [plan, plan.replace(**{"cache.objects": 10_000}), plan.replace(**{"cache.objects": 10**6})]
    two_thirds_of_the_reads = 2 / 3 * 1_000 * 1_000 * years * 0.02 / GB
    for variant in plans:
        assert variant.evaluate()._decision.bill.parts["traffic"] == pytest.approx(two_thirds_of_the_reads, rel=0.08)


def test_a_hit_of_a_cache_in_the_clients_crosses_no_zone():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 1_000, "read_fraction": 1, "objects": 10**6, "object_bytes": 1_000, "hot_keys": {"a": 0.5}},
        cluster={"nodes": 6, "zones": 3, "machine": "i4i.large"},
    )
    cached = plan.replace(**{"cache.objects": 10, "cache.policy": "lfu"})
    assert cached.evaluate()._decision.bill.parts["traffic"] == pytest.approx(
        plan.evaluate()._decision.bill.parts["traffic"] / 2, rel=0.01
    )


@pytest.mark.weekly
def test_an_existing_cache_is_resized_where_that_costs_less_than_nodes():
    plan = Plan.of(**RECIPES)
    larger = {"cache.bytes": 104 * GB}
    evaluation = plan.evaluate()
    assert plan.replace(**larger).evaluate().cost - evaluation.cost == pytest.approx(2_400, rel=0.03)
    assert plan.cache_size().change == plan.optimize().change == evaluation.recommended.change == larger
    assert says(evaluation.recommended.tradeoffs, snapshot("the hit ratio of the resized cache is an estimate"))
    assert re.search(r"With the lowest likely hit ratio \([\d.]+%\), the recommended option is not", evaluation.verdict)


def slow_reads(seed):
    """Return a plan whose read p99 misses its target by a little or by much, perhaps behind a cache."""
    rng = random.Random(seed)
    nodes = rng.choice([3, 6, 9])
    plan = Plan.of(
        system=rng.choice(["cassandra", "scylladb", "custom"]),
        workload={"rate": nodes * rng.randint(500, 2_500), "read_fraction": rng.uniform(0.5, 0.95)}
        | {"objects": 10**7, "object_bytes": 1_000, "alpha": rng.uniform(0.5, 0.8)},
        cluster={"nodes": nodes, "zones": 3, "capacity": 10_000, "price": 3_000},
        latency={"read": {"p50": "1 ms", "p95": "3 ms", "p99": f"{rng.randint(8, 30)} ms"}, "contention": 0.5},
        targets={"utilisation": 0.8},
        **({"cache": {"objects": 10**5}} if seed % 3 == 0 else {}),
    )
    p99 = pd.DataFrame(plan.evaluate()._situations())["read_p99"].max()
    return plan.replace(**{"targets.read_p99": rng.uniform(0.5, 0.95) * p99})


def named_options(plan):
    """Yield the changes that questions advise, and larger caches on the same nodes within the sizes that are moves."""
    for name in ("tail-latency", "consistency", "hot-keys"):
        answer = plan._ask(name)
        yield from (option for option in answer.options if option.change == answer.change)
    for factor in (2, 4) if plan.design.cache else ():
        evaluation = plan.replace(**{"cache.objects": factor * plan.design.cache.size}).evaluate()
        if evaluation.holds:
            yield SimpleNamespace(label=f"{factor} times the cache", disruption="redesign", cost=evaluation.cost)


def is_matched(named, options):
    """Return whether an option is less disruptive than a named change, or as disruptive and at most a tie dearer."""
    return any(
        rank_of(option.disruption) < rank_of(named.disruption)
        or (
            option.disruption == named.disruption and option.cost <= TIE_COST_RATIO * named.cost / (1 - MIN_SHARE_SAVED)
        )
        for option in options
    )


@pytest.mark.slow
@pytest.mark.weekly(unless=["1"])
@pytest.mark.parametrize("seed", range(9))
def test_the_verdict_lists_each_named_change_or_one_that_ranks_higher(seed):
    plan = slow_reads(seed)
    options = plan.evaluate().options
    for named in named_options(plan):
        assert is_matched(named, options), f"{named.label} is not among\n{options}"
    hedge = plan.tail_latency()
    if "clients.hedge" in hedge.change:  # weaker reads must not hide it, nor must clearly dearer nodes
        safe_costs = [option.cost for option in options if not any("consistency" in key for key in option.change)]
        assert min(safe_costs) <= TIE_COST_RATIO * hedge.cost / (1 - MIN_SHARE_SAVED)
    writes = plan.design.consistency.writes
    if plan.replace(**{"consistency": {"reads": "ONE", "writes": writes}}).evaluate().holds:
        assert options
        assert all(plan.replace(**option.change).design.consistency.writes == writes for option in options)
