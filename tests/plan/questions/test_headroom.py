"""The headroom agrees with the verdict, and the highest load is one at which the targets are still met."""

import math
import re

import pytest
from inline_snapshot import snapshot
from paths import TEST_PLANS
from shared_plans import shared_plan
from verdicts import advised_change
from wording import starts_with

from scalemodel.plan import Plan

PLANS = sorted((TEST_PLANS / "questions").glob("*.toml"))


def cluster(rate=50_000, **more):
    """A cluster whose keys are all alike: 12 nodes of 10,000 reads/s in 3 zones."""
    return Plan.of(
        workload={"rate": rate, "objects": 10**9},
        cluster={"nodes": 12, "zones": 3, "capacity": 10_000},
        placement={"replicas": 3},
        consistency={"reads": "ONE", "writes": "ONE"},
        targets={"utilisation": 0.5, "tolerate": "zone"},
        **more,
    )


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["cassandra", "etcd"])
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_headroom_agrees_with_the_verdict(path):
    plan = shared_plan(path)
    answer, verdict = plan.headroom(), plan.evaluate()
    assert answer._numbers["headroom"] == pytest.approx(verdict._decision.limit.factor - 1)
    assert answer.change == ({} if verdict.holds else advised_change(verdict))
    assert answer.decision.startswith("No headroom") != verdict.holds
    assert (answer._numbers["headroom"] < 0) != verdict.holds


def test_headroom_matches_a_hand_calculation():
    """8 of 12 nodes are left: half of their 80,000 reads/s is 40,000, and half of 120,000 is 60,000."""
    answer = cluster(rate=20_000).replace(peak=1.6).headroom()
    numbers = answer._numbers
    assert answer.to_frame().iloc[-1].tolist()[1:4] == pytest.approx([32_000, 40_000, 25], rel=0.01)
    assert numbers["headroom"] == pytest.approx(40_000 / 32_000 - 1, rel=0.01)
    assert numbers["alert_rate"] == pytest.approx(40_000, rel=0.01)
    assert numbers["capacity"] == pytest.approx(120_000, rel=0.01)
    assert (numbers["situation"], numbers["first_missed"]) == ("a zone lost", "utilisation")


def test_a_spike_matches_a_hand_calculation():
    """150,000 reads/s for 60 s leave 30,000 x 60 waiting: 15 s of work, which 70,000/s to spare do in 25.7 s."""
    answer = cluster(rate=20_000).replace(peak=2.5).headroom(spike=3, duration=60)
    numbers = answer._numbers
    assert answer._analysis.spike_backlog == pytest.approx(1_800_000, rel=0.01)
    assert numbers["spike_longest_wait"] == pytest.approx(15, rel=0.05)
    assert numbers["spike_overloaded"] == pytest.approx(60 + 1_800_000 / 70_000, rel=0.05)


@pytest.mark.parametrize(("clients", "backlog"), [({}, 210_000 * 60), ({"clients": {"timeout": 30.0}}, 120_000 * 30)])
def test_a_spike_is_followed_until_its_backlog_has_drained(clients, backlog):
    """The nodes have 10,000 reads/s to spare, so the backlog outlasts the spike many times."""
    answer = cluster(rate=110_000, **clients).headroom(spike=3, duration=60)
    assert answer._analysis.spike_queue.overloaded == pytest.approx(60 + backlog / 10_000, rel=0.02)


def test_the_share_of_timeouts_in_a_spike_is_reported():
    text = " ".join(cluster(clients={"timeout": 1.0}).headroom().reasons)
    # a fifth: 30,000 of 150,000/s
    assert float(re.search(r"([\d.]+) ?% of requests time out", text)[1]) == pytest.approx(20, rel=0.05)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["30000-6-clients0", "70000-3-clients1"])
@pytest.mark.parametrize("clients", [{}, {"clients": {"timeout": 1.0, "attempts": 3}}])
@pytest.mark.parametrize(("rate", "spike"), [(30_000, 6), (70_000, 3)])
def test_a_spike_is_described_with_and_without_retries(rate, spike, clients):
    """Three calls for each of 30,000 requests/s are less than the 120,000 that are served, and for 70,000 more."""
    plan = cluster(rate, **clients)
    said = plan.headroom(spike=spike).reasons[-1]
    assert said.startswith("Without retries, a 10 min" if clients else "Without timeouts or retries, a 10 min")
    stays = "`scalemodel ask recovery`"
    assert (stays in said) == math.isinf(plan.recovery()._numbers["recovery"]) == (rate == 70_000)


def test_a_short_spike_does_not_mention_retries():
    """Nobody calls again: 10,000 requests more than the 120,000/s that are served wait less than a second."""
    said = cluster().headroom(spike=2.6, duration=1).reasons[-1]
    assert starts_with(said, snapshot("A {} s spike to {} times the peak load overloads the nodes"), 1, "2.6")
    assert "retries" not in said


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_the_plan_passes_just_below_the_maximum_load_and_fails_just_above(path):
    plan = shared_plan(path).replace(**{"events": {}, "cluster.nodes": shared_plan(path).design.nodes})
    peak, highest = plan.workload.load.peak(), plan.headroom()._numbers["alert_rate"]
    for times, holds in ((0.98, True), (1.02, False)):
        rate = plan.workload.load.mean() * times * highest / peak
        assert plan.replace(**{"workload.rate": rate}).evaluate().holds == holds


def test_a_single_zone_cluster_has_no_headroom_if_it_must_tolerate_a_zone_failure():
    plan = cluster().replace(**{"cluster.zones": 1})
    answer = plan.headroom()
    assert answer.change == {"cluster.zones": 3, "cluster.nodes": 18}
    assert answer.plot() is None
    assert answer._numbers["headroom"] is None


def test_a_spike_factor_below_one_is_refused():
    with pytest.raises(ValueError, match="spike must "):
        cluster().headroom(spike=0.5)
    with pytest.raises(ValueError, match="duration must "):
        cluster().headroom(duration=0)


def test_numbers_are_never_infinite_or_nan():
    numbers = cluster().headroom()._numbers
    assert all(value is None or isinstance(value, str) or math.isfinite(value) for value in numbers.values())


def test_timed_out_requests_leave_the_queue():
    """At most 50 ms of work waits, so that the minutes around a spike are looked at, and not days."""
    plan = Plan.of(
        system="redis",
        workload={"rate": 99_000, "objects": 10**6},
        cluster={"nodes": 3, "capacity": 34_000},
        placement={"replicas": 1},
        clients={"timeout": 0.05},
    )
    spike = plan.headroom(spike=3.0, duration=600)._part("spike").to_frame().set_index("quantity")["value"]
    assert spike["requests"] == pytest.approx(99_000 * (3 * 600 + 1200), rel=0.02)
    assert spike["turned away"] == pytest.approx((297_000 - 102_000) * 600 / spike["requests"], rel=0.05)


def test_the_latency_curve_of_single_workers_is_that_of_their_queues():
    """Three M/M/1 queues that serve 100 reads/s have a p99 of ln(100) / (100 - rate)."""
    plan = Plan.of(
        workload={"rate": 50},
        cluster={"nodes": 3, "capacity": 100},
        placement={"replicas": 1},
        latency={"read": {"law": "exponential", "mean": 0.01}, "contention": 0},
    )
    frame = plan.headroom()._part("latency").to_frame(4)
    assert frame["requests_per_s"].tolist() == pytest.approx([75, 150, 225, 300], rel=0.005)
    expected = [1e3 * math.log(100) / spare_rate for spare_rate in (75, 50, 25)]
    assert frame["all nodes up_ms"].tolist()[:3] == pytest.approx(expected, rel=0.02)
