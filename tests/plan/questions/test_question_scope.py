"""A question answers only itself, names the adverse end of a guess, and is found by the name of its figure."""

import pytest
from inline_snapshot import snapshot
from paths import ROOT
from wording import ends_with, says

from scalemodel import read_plan
from scalemodel.display import format_share, format_time
from scalemodel.errors import InputError
from scalemodel.plan import Plan

pytestmark = pytest.mark.slow


def example(name):
    return read_plan(ROOT / "notebooks" / f"{name}.toml")


def ring(**targets):
    return Plan.of(
        system="cassandra",
        workload={"rate": 9_000, "objects": 1e8, "object_bytes": "1 kB", "read_fraction": 0.7, "alpha": 0.6},
        cluster={"nodes": 6, "zones": 3, "capacity": 10_000, "disk": "100 GB", "price": 1_000},
        targets=targets,
    )


@pytest.mark.weekly(unless=["consistency"])
@pytest.mark.parametrize(
    "question", ["hot-keys", "tail-latency", "consistency", "quorum-systems", "availability", "durability", "recovery"]
)
def test_full_disks_start_no_search_until_the_fix_is_read(question):
    plan = ring(disk="40%")
    answer = plan._ask(question)
    assert "scalemodel evaluate" in " ".join([str(answer), *answer.reasons])
    assert "search" not in vars(answer._analysis.evaluation._decision)
    assert answer.recommended == plan.evaluate().recommended
    assert plan.replace(**answer.change).evaluate().holds


def test_a_miss_on_the_subject_keeps_its_fix():
    plan = ring(utilisation="30%")
    pointer = "Note that the plan misses its targets: the busiest node exceeds 30% utilisation."
    assert f"{pointer} See `scalemodel evaluate`." in plan.tail_latency().reasons
    assert f"Fix: {plan.evaluate().recommended.label}" in " ".join(plan.headroom().reasons)


@pytest.mark.weekly
def test_a_passing_availability_shows_the_downtime_that_misses_it():
    """Two of three replicas that are each down 1% of the time are down together 0.03% of the time."""
    stated = example("baskets")
    assert "twice the downtime" not in " ".join(stated.replicas_and_zones().reasons)
    caveat = stated.replace(**{"risks.down": None}).replicas_and_zones().reasons[0]
    assert says(
        caveat,
        snapshot("With twice the downtime, the lowest availability of a key is {} and the plan needs {} replicas"),
        "99.969%",
        5,
    )


def test_a_missed_availability_shows_the_downtime_that_meets_it():
    assert says(
        ring(availability="99.999%").replicas_and_zones().reasons[0], snapshot("With a fifth of the downtime of nodes")
    )


@pytest.mark.weekly
def test_a_latency_without_a_target_shows_the_higher_contention():
    plan = example("timelines")
    slower = plan.replace(**{"latency.contention": 2}).tail_latency().worst_read_p99
    caveat = plan.tail_latency().reasons[0]
    assert f"With 3 times the idle latency at 50% utilisation, the read p99 is {format_time(slower)}" in caveat


@pytest.mark.parametrize(("objects", "disk_limits"), [(1e6, False), (2e9, True)])
def test_disk_operations_are_assumed_only_where_the_disk_can_be_the_limit(objects, disk_limits):
    answer = Plan.of(
        system="cockroachdb",
        workload={"rate": 20_000, "read_fraction": 0.8, "objects": objects, "object_bytes": "500 B", "alpha": 0.6},
        cluster={"nodes": 9, "zones": 3, "machine": "m6i.4xlarge", "disk": "1 TB"},
    ).load_balance()
    assert (answer._analysis.peak.bottleneck == "disk operations") == disk_limits
    assert ("observed.iops" in str(answer)) == disk_limits


@pytest.mark.weekly
def test_the_decision_on_hot_keys_opens_with_the_recommended_option():
    answer = example("trending").hot_keys()
    assert answer.decision.startswith(f"Use {answer.recommended.label}")
    assert not answer.to_dict()["estimates"]  # the advice is the same at the ends of the guesses


def test_the_headroom_names_a_past_peak_that_exceeds_it():
    assert ends_with(example("growing").headroom().decision, snapshot("another peak like that of November {}"), 2026)


@pytest.mark.parametrize(
    ("name", "figure"),
    [
        ("availability", "lowest availability of a key is 99.99"),
        ("Replication factor", "3 replicas"),
        ("hit_rate", "has a hit ratio of"),
        ("quorum-latency", "reads and writes have a p99 of"),
        ("durability", "losing all copies to hardware failures"),
    ],
)
def test_the_name_of_a_figure_leads_to_that_figure(name, figure):
    answer = ring()._ask(name)
    assert figure in " ".join([answer.decision, *answer.reasons])


def test_the_hit_rate_is_that_of_the_planned_cache():
    answer = ring().replace(**{"cache.objects": 1e7})._ask("hit-rate")
    assert f"current cache has an estimated hit ratio of {format_share(answer._analysis.peak.hit_ratio)}" in str(
        answer.reasons
    )


def test_a_misspelt_figure_is_suggested():
    with pytest.raises(InputError, match=r"did you mean .?availability"):
        ring()._ask("availabilty")


def test_a_headroom_that_ends_at_the_recovery_names_the_peak_once():
    plan = ring().replace(**{"workload.rate": 2_000, "workload.peak": 2, "clients.attempts": 3})
    assert ends_with(plan.headroom().decision, snapshot("(limit: recovery from a {} s outage at peak)"), 10)
