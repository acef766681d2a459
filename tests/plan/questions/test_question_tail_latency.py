"""How slow the slowest requests are: what is said of a cluster that cannot keep up."""

import math
import re

import numpy as np
import pytest
from answer_length import MAX_WORDS_OF_HEDGE_ADVICE
from inline_snapshot import snapshot
from paths import ROOT
from wording import ends_with, says

from scalemodel.plan import Plan, read_plan


def cluster(system: str, rate: float) -> Plan:
    return Plan.of(
        system=system,
        workload={"rate": rate, "objects": 10**6, "read_fraction": 0.5},
        cluster={"nodes": 3, "zones": 3, "capacity": 15_000},
        targets={"read_p99": 0.02, "utilisation": 0.7},
    )


@pytest.mark.slow
def test_more_nodes_are_not_recommended_for_an_overloaded_etcd():
    """Every member takes every write, so more members don't help."""
    found = cluster("etcd", 60_000).tail_latency()
    assert math.isinf(found._numbers["read_p99"])
    assert "overloaded" in found.decision
    said = " ".join((found.decision, *found.reasons))
    assert "misses its targets" in said
    assert "nodes (now" not in said


@pytest.mark.slow
def test_more_nodes_are_recommended_for_an_overloaded_cassandra():
    found = cluster("cassandra", 60_000).tail_latency()
    assert math.isinf(found._numbers["read_p99"])
    assert found.change["cluster.nodes"] > 3


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("system", ["etcd", "cassandra"])
def test_a_cluster_below_saturation_has_a_finite_p99(system):
    found = cluster(system, 1_000).tail_latency()
    assert found._numbers["read_p99"] < 0.02
    assert not any("misses" in reason for reason in found.reasons)


@pytest.mark.weekly
def test_speculative_reads_are_advised_only_where_the_targets_allow_their_load():
    plan = cluster("cassandra", 10_000).replace(**{"latency.read": {"p50": 0.001, "p99": 0.008}})
    assert ends_with(
        plan.tail_latency().decision.partition(". A target may be")[0], snapshot("meets the target of {} ms"), 20
    )
    free = plan.replace(**{"targets.read_p99": None})
    assert says(free.tail_latency().decision, snapshot("Send a speculative read after"))
    full = free.replace(**{"targets.utilisation": 1.001 * free.tail_latency()._numbers["busiest_utilisation"]})
    assert full.evaluate().holds
    for other in (full, plan.replace(**{"targets.read_p99": 0.005})):
        assert "Send" not in other.tail_latency().decision


STALLS = {"latency.read": {"p50": "0.8 ms", "p97": "2.5 ms", "p98": "12 ms", "p99": "25 ms"}, "targets.read_p99": None}


@pytest.mark.slow
@pytest.mark.weekly(unless=["cassandra-ONE-named2-unnamed2", "custom-QUORUM-named3-unnamed3"])
@pytest.mark.parametrize(
    ("system", "level", "named", "unnamed"),
    [
        ("cassandra", "QUORUM", ["driver's speculative execution of idempotent", "speculative_retry = '"], []),
        ("scylladb", "QUORUM", ["driver's speculative execution of idempotent", "speculative_retry = '"], []),
        ("cassandra", "ONE", ["driver's speculative execution of idempotent"], ["speculative_retry = "]),
        ("custom", "QUORUM", ["The client must send"], ["driver", "speculative_retry"]),
    ],
)
def test_the_advice_names_what_sends_the_speculative_reads(system, level, named, unnamed):
    answer = cluster(system, 10_000).replace(**(STALLS | {"consistency.reads": level})).tail_latency()
    text = " ".join(str(answer).split())
    assert all(words in text for words in named)
    assert not any(words in text for words in unnamed)
    assert len(text.partition(" situation ")[0].replace(" - ", " ").split()) <= MAX_WORDS_OF_HEDGE_ADVICE


@pytest.mark.weekly
def test_the_headline_says_that_speculative_reads_do_not_help_without_a_spare_replica():
    plan = cluster("cassandra", 4_000).replace(**(STALLS | {"targets.tolerate": "zone"}))
    answer = plan.tail_latency()
    hedged = _zone_down(plan.replace(**{"clients.hedge": answer.ask_one_more_after})).reads.quantile(0.99)
    assert hedged > answer.worst_read_p99
    assert answer.decision.startswith("Send a speculative read")
    assert f"at peak from {1e3 * answer.read_p99:.0f} ms" in answer.decision
    assert "adds retry budget" not in answer.parts["one more replica"]._repr_html_()
    assert ends_with(answer.decision, snapshot("finds no spare replica with one zone down"))
    assert f"with one zone down is then {1e3 * hedged:.0f} ms" in " ".join(str(answer).split())
    assert "spare" not in plan.replace(**{"consistency.reads": "ONE"}).tail_latency().decision


@pytest.mark.weekly
def test_a_much_greater_gain_just_beyond_the_budget_is_named():
    plan = cluster("cassandra", 10_000).replace(**(STALLS | {"read_fraction": 0.9}))
    p99_ms, budget = re.search(
        r"at peak to ([\d.]+) ms, but add (\d+)% of load \(option `budget`\)", plan.tail_latency().reasons[1]
    ).groups()
    assert 1e3 * plan.tail_latency(budget=int(budget) / 100).read_p99_with_one_more == pytest.approx(
        float(p99_ms), rel=0.05
    )


def test_speculative_reads_are_not_advised_at_each_quorum():
    answer = cluster("cassandra", 10_000).replace(**(STALLS | {"consistency.reads": "EACH_QUORUM"})).tail_latency()
    assert answer.speculative is None


@pytest.mark.weekly
def test_the_unhedged_latency_differs_only_by_the_stated_assumptions():
    """Replicas that are slow by chance only, on nodes that are all as busy, give the latency of the plan."""
    plan = cluster("cassandra", 10_000)
    together, alone = (plan.tail_latency(correlation=share) for share in (0.6, 0.0))
    assert "60% correlation" in together._part("one more replica").title
    usual = [float(found.speculative.choices[1.0][1].quantile(0.5)) for found in (together, alone)]
    planned = float(alone._analysis.peak.reads.quantile(0.5))
    assert usual[1] == pytest.approx(planned, rel=0.01)
    assert usual[0] < 0.97 * planned


@pytest.mark.slow
def test_a_target_missed_only_with_a_zone_down_counts_as_missed():
    """Each of the two zones left does half as much again, and its queues are longer."""
    plan = cluster("cassandra", 9_000).replace(
        **{"latency.read": {"p50": 0.001, "p99": 0.008}, "targets.tolerate": "zone", "targets.utilisation": 1.0}
    )
    before, after = (
        float(state.reads.quantile(0.99)) for state in (plan.tail_latency()._analysis.peak, _zone_down(plan))
    )
    assert before < after
    between = plan.replace(**{"targets.read_p99": (before + after) / 2})
    assert says(between.tail_latency().decision, snapshot("with one zone down, which misses the target"))


def _zone_down(plan: Plan):
    return next(state for situation, state in plan.evaluate()._decision.states.items() if situation.lost == "zone")


@pytest.fixture(scope="module")
def exponential():
    """Return nodes with many workers, whose reads take an exponential time of mean 10 ms / (1 - utilisation)."""
    return Plan.of(
        workload={"rate": 12_000, "peak": 2},
        cluster={"nodes": 6, "zones": 3, "capacity": 10_000},
        consistency="ONE",
        latency={"read": {"law": "exponential", "mean": 0.01}, "contention": 1},
        targets={"read_p99": 0.05 * math.log(100), "tolerate": "zone"},
    ).tail_latency(page_reads=8, correlation=0)


def test_each_situation_has_the_percentiles_of_its_utilisation(exponential):
    assert exponential.busiest_utilisation == pytest.approx(0.4, rel=0.001)
    p99s = [0.01 * math.log(100) / (1 - load) for load in (0.2, 0.4, 0.6)]
    assert (exponential.read_p99, exponential.worst_read_p99) == pytest.approx(p99s[1:], rel=0.01)
    assert exponential.page_p50 == pytest.approx(-0.01 / 0.6 * math.log(1 - 0.5 ** (1 / 8)), rel=0.01)
    assert exponential.max_rate == pytest.approx(0.8 * 40_000, rel=0.01)
    mean_row = exponential.to_frame().iloc[0].tolist()
    assert mean_row[1:4] == pytest.approx([12.5 * math.log(odds) for odds in (2, 100, 1000)], rel=0.01)
    assert exponential._analysis.p99_with_twice_the_nodes == pytest.approx(p99s[0], rel=0.01)
    assert exponential._gist.choice == "meets"


def test_a_speculative_read_halves_the_rest_of_an_exponential_tail(exponential):
    repeated = 0.05  # all requests are reads of one replica, so this is exactly the default budget
    mean = 0.01 / (1 - 0.4 * (1 + repeated))
    delay = mean * math.log(1 / repeated)
    p99 = delay + mean / 2 * math.log(repeated / 0.01)
    assert (exponential.ask_one_more_after, exponential.read_p99_with_one_more) == pytest.approx((delay, p99), rel=0.02)


@pytest.mark.parametrize("load", [0.01, 0.8])
@pytest.mark.parametrize(
    ("latency", "idle_p99"),
    [(0.01, 0.01 * math.log(100)), ({"law": "constant", "value": 0.01}, 0.01), ({"p50": 0.001, "p99": 0.5}, 0.5)],
)
def test_speculative_reads_start_from_the_stretched_latency_of_any_shape(latency, idle_p99, load):
    answer = Plan.of(
        workload={"rate": 60_000 * load},
        cluster={"nodes": 6, "capacity": 10_000},
        consistency="ONE",
        latency={"read": latency, "contention": 1},
    ).tail_latency()
    assert answer.speculative.seconds(1.0) == pytest.approx(idle_p99 / (1 - load), rel=0.01)


@pytest.mark.slow
def test_the_chart_of_speculative_reads_follows_the_model():
    """A page is late unless all of its reads are on time."""
    plan = Plan.of(workload={"rate": 900}, cluster={"nodes": 3, "capacity": 5000})
    answer = plan.tail_latency(page_reads=200)
    latency = plan.replace(hedge=answer.ask_one_more_after).evaluate().model.under(900).reads
    curves = {line.get_label(): line.get_xydata()[::20] for line in answer.plot().get_lines()}
    for label, reads in [("with speculative reads", 1), ("page with speculative reads", 200)]:
        seconds, late_shares = curves[label].T
        assert late_shares == pytest.approx(1 - latency.cdf(seconds) ** reads, rel=0.01)


@pytest.mark.weekly
@pytest.mark.parametrize("budget", [0.07, 0.15])
def test_the_chart_draws_the_advised_hedge(budget):
    answer = read_plan(ROOT / "notebooks/timelines.toml").tail_latency(budget=budget)
    curves = {line.get_label(): line.get_data() for line in answer.plot().lines}
    for label, p99 in [("single read", answer.read_p99), ("with speculative reads", answer.read_p99_with_one_more)]:
        assert np.interp(p99, *curves[label]) == pytest.approx(0.01, rel=0.05)
