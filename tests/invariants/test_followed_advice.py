"""What an answer tells the user to set leaves a passing plan passing, and safe advice is still given."""

import random
import re
import tomllib
from bisect import bisect_left

import pytest
from paths import ROOT

from scalemodel import Plan, read_plan
from scalemodel.plan.questions.tail_latency import analysis

QUESTIONS = {
    "moving-data": [{"bandwidth": 1e6}, {"bandwidth": 1e9}],
    "hot-keys": [{"cached": 1}, {"cached": 10_000}],
    "tail-latency": [{"budget": 0.01, "page_reads": 1}, {"budget": 1, "page_reads": 500}, {"correlation": 0.95}],
    "quorum-systems": [{"older": 0.05}, {"older": 1}],
    "cache-size": [{"object_bytes": 50}, {"object_bytes": 1e6}],
    "cold-cache": [{"lost": 0.01}, {"lost": 1}],
    "data-loss": [dict.fromkeys(("mistakes", "outages", "restore_fails"), share) for share in (0, 0.9)],
    "headroom": [{"spike": 1.1, "duration": 1}, {"spike": 50, "duration": 3600}],
    "recovery": [{"outage": 0.5}, {"outage": 60}],
    **{name: [{}] for name in ("load-balance", "consistency", "availability", "failover", "leader-placement")},
}


def passing_plan(seed, system="cassandra"):
    """Return a plan whose limit is a little above its utilisation with a zone down."""
    rng = random.Random(seed)
    plan = Plan.of(
        system=system,
        workload={"rate": 1000, "peak": 1, "read_fraction": rng.uniform(0.7, 0.95), "objects": 10**6, "alpha": 0.7},
        cluster={"nodes": 6 if system != "etcd" else 3, "zones": 3, "capacity": 10_000, "price": 3000},
        latency={"read": {"p50": "1 ms", "p95": "3 ms", "p99": f"{rng.randint(15, 40)} ms"}},
        targets={"utilisation": 0.7, "tolerate": "zone"},
    )
    return plan.replace(rate=1000 * (1 + plan.evaluate().headroom) * rng.uniform(0.8, 0.97))


def printed_settings(answer):
    """Return the keys that a sentence tells the reader to set."""
    sentences = re.findall(r"\bset ((?:[\w.]+ = (?:\"[^\"]*\"|\w+)(?:, | and )?)+)", " ".join(answer.reasons))
    pairs = re.findall(r"(\w+\.[\w.]+) = (\"[^\"]*\"|\w+)", " ".join(sentences))
    return {key: tomllib.loads(f"value = {value}")["value"] for key, value in pairs}


@pytest.mark.slow
@pytest.mark.weekly(unless=["0-cassandra"])
@pytest.mark.parametrize(("seed", "system"), list(enumerate(["cassandra", "redis", "etcd", "mongodb", "scylladb"])))
def test_the_settings_of_every_question_leave_a_passing_plan_passing(seed, system):
    plan = passing_plan(seed, system)
    assert plan.evaluate().holds
    for question, option_sets in QUESTIONS.items():
        for options in option_sets:
            answer = plan._ask(question, **options)
            for settings in filter(None, [answer.change, printed_settings(answer)]):
                assert plan.replace(**settings).evaluate().holds, (question, options, settings)


@pytest.mark.weekly
@pytest.mark.parametrize("seed", [2, 0, 1, 3])
def test_a_larger_budget_gives_a_hedge_that_passes_and_is_no_slower(seed):
    plan = passing_plan(seed)
    best_p99 = plan.tail_latency().read_p99
    for budget in (0.03, 0.07, 0.15, 1):
        answer = plan.tail_latency(budget=budget)
        hedged = plan.replace(**printed_settings(answer))
        assert hedged.evaluate().holds
        assert hedged.tail_latency().read_p99 == pytest.approx(answer.read_p99_with_one_more or answer.read_p99)
        assert hedged.tail_latency().read_p99 <= 1.01 * best_p99
        best_p99 = hedged.tail_latency().read_p99
    assert best_p99 < 0.97 * answer.read_p99


def test_a_plan_without_room_for_a_hedge_gets_the_failure_and_no_setting():
    plan = passing_plan(0)
    answer = plan.replace(rate=plan.value("rate") * (0.9995 + plan.evaluate().headroom)).tail_latency()
    assert answer._analysis.evaluation.holds
    assert not printed_settings(answer)
    assert "speculative_retry" not in answer.full_text()
    assert re.search(r"not advised.* one zone down", " ".join(answer.reasons))


def with_slow_reads(workload, **targets):
    """Return a plan whose limit is 3,000 requests/s. Even the latest hedge adds 0.5% to the load."""
    return Plan.of(
        system="cassandra",
        workload={"peak": 1, "read_fraction": 1, **workload},
        cluster={"nodes": 3, "zones": 3, "capacity": 10_000},
        latency={"read": {"p50": "1 ms", "p95": "3 ms", "p99": "30 ms"}},
        targets={"utilisation": "20%", **targets},
    )


def test_a_hedge_that_fits_today_but_not_within_the_lead_time_is_not_advised():
    def holds(rate):
        return with_slow_reads({"rate": rate, "growth": "20%"}, lead_time="12 months").evaluate().holds

    rates = range(2300, 2600, 3)
    first_failing = bisect_left(rates, True, key=lambda rate: not holds(rate))
    assert 0 < first_failing < len(rates)
    workload = {"rate": rates[first_failing - 1], "growth": "20%"}
    assert with_slow_reads(workload).tail_latency().ask_one_more_after is not None
    assert with_slow_reads(workload, lead_time="12 months").tail_latency().ask_one_more_after is None


@pytest.mark.parametrize("holds", [True, False])
def test_with_a_confidence_a_hedge_is_advised_only_if_the_changed_plan_holds(holds, monkeypatch):
    """The verdict of the changed plan is given, because its scenarios take seconds."""
    monkeypatch.setattr(analysis, "holds_with", lambda plan, change: holds)
    plan = with_slow_reads({"rate": {"p5": 2400, "p50": 2700, "p95": 2995}}, confidence="95%")
    assert (plan.tail_latency().ask_one_more_after is not None) == holds


@pytest.mark.slow
def test_a_hedge_that_fits_the_median_load_but_not_the_confidence_is_not_advised():
    plan = with_slow_reads({"rate": {"p5": 2400, "p50": 2700, "p95": 2995}}, confidence="95%")
    answer = plan.tail_latency()
    assert answer._analysis.evaluation.holds
    assert answer.ask_one_more_after is None
    assert with_slow_reads({"rate": 2700}).tail_latency().ask_one_more_after is not None


@pytest.mark.weekly
@pytest.mark.parametrize(("nodes", "budget"), [(21, 0.15), (18, 0.05)])
def test_the_exercise_on_hedges_overloads_nothing(nodes, budget):
    plan = read_plan(ROOT / "notebooks" / "timelines.toml").replace(nodes=nodes)
    settings = printed_settings(plan.tail_latency(budget=budget))
    assert "clients.hedge" in settings
    assert plan.replace(**settings).evaluate().holds


def test_the_table_of_delays_has_the_figures_of_the_headline():
    answer = passing_plan(0).replace(rate=5000).tail_latency(budget=0.07)
    rows = answer.parts["one more replica"].to_frame()[["delay_ms", "p99_ms"]].to_numpy().tolist()
    assert pytest.approx([1e3 * answer.ask_one_more_after, 1e3 * answer.read_p99_with_one_more]) in rows


@pytest.mark.weekly
def test_a_headline_with_another_option_than_the_marked_one_names_both_with_their_costs():
    answer = read_plan(ROOT / "notebooks" / "profiles.toml").load_balance()
    assert answer.change != answer.recommended.change
    assert answer.recommended.label in answer.decision
    costs = [float(cost.replace(",", "")) for cost in re.findall(r"\d+,\d{3}", answer.decision)]
    assert costs == pytest.approx([answer.recommended.cost, answer.cost], rel=0.005)
