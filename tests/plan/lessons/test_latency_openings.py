"""The results that open the lessons on hedging, consistency levels, leaders and quorum systems."""

from statistics import NormalDist

import matplotlib.pyplot as plt
import numpy as np
import pytest
from paths import ROOT

from scalemodel import Plan, read_plan
from scalemodel.latency import Exponential, LogNormal
from scalemodel.plan import Lesson
from scalemodel.plan.lessons.context import LessonContext
from scalemodel.plan.lessons.framing import framing_of
from scalemodel.plan.questions.tail_latency.idle import IdleHedge
from scalemodel.replication import compare_replicas
from scalemodel.resilience import SpeculativeReads

pytestmark = pytest.mark.slow

SIGMA = np.log(45 / 2) / NormalDist().inv_cdf(0.99)
LONG_TAIL = LogNormal(0.002, SIGMA)


def idle_hedge(replica=LONG_TAIL, *, busy=0.4, **options):
    reads = SpeculativeReads(lambda load: replica * (1 / (1 - load)), busy, read_fraction=1, **options)
    return IdleHedge(replica, reads, page_reads=20)


def cluster(system="cassandra", **tables):
    return Plan.of(
        system=system,
        workload={"rate": 1000, "read_fraction": 0.9},
        cluster={"nodes": 6, "zones": 3, "capacity": 9000},
        latency={"read": {"p50": "23 ms", "p99": "28 ms"}},
        **tables,
    )


@pytest.mark.parametrize("correlation", [0, 0.3, 0.9])
def test_an_idle_hedge_has_the_latencies_of_sampled_replicas(correlation):
    common, *own = np.random.default_rng(0).normal(size=(4, 400_000))
    responses = 2 * np.exp(SIGMA * (correlation**0.5 * common + (1 - correlation) ** 0.5 * np.array(own)))
    plain = responses[:2].max(axis=0)
    delay = np.quantile(plain, 0.9)  # a hedge is half of a read's work, so a budget of 5% hedges a tenth
    hedged = np.median([responses[0], responses[1], responses[2] + delay], axis=0)

    frame = idle_hedge(correlation=correlation, budget=0.05).to_frame()
    assert list(frame["p99_ms"]) == pytest.approx(np.quantile([plain, hedged], 0.99, axis=1), rel=0.02)
    pages = [np.median(reads.reshape(-1, 20).max(axis=1)) for reads in (plain, hedged)]
    assert list(frame["page_p50_ms"]) == pytest.approx(pages, rel=0.02)


@pytest.mark.parametrize(
    ("hedge", "verdict"),
    [
        (idle_hedge(correlation=0), "This hedge pays"),
        (idle_hedge(correlation=0.8, budget=0.25), "This hedge gains little"),
        (idle_hedge(Exponential(0.001), correlation=0.9, busy=0.8), "This hedge does not pay"),
        (idle_hedge(budget=0), "The budget allows no hedge"),
    ],
    ids=["pays", "little", "no gain", "no budget"],
)
def test_the_answer_begins_with_whether_the_hedge_pays(hedge, verdict):
    assert hedge.markdown.startswith(f"**{verdict}.**")


def test_a_hedge_that_overloads_the_nodes_says_so():
    text = idle_hedge(busy=0.9, budget=0.5).markdown
    assert text.startswith("**This hedge does not pay.**")
    assert "one more at once" in text
    assert text.endswith("At 90% utilisation, that overloads the nodes.")


def test_the_part_has_the_options_of_its_question():
    idle = cluster().tail_latency(page_reads=5, correlation=0.6, budget=0.1).parts["idle"]
    assert (idle.page_reads, idle.reads.correlation, idle.reads.budget) == (5, 0.6, 0.1)
    assert cluster(placement={"replicas": 2}).tail_latency().parts["idle"].to_frame().empty


def test_a_quorum_of_cassandra_has_the_second_hop_that_was_measured():
    """On a slow network, a real Cassandra had a p99 of 28 ms at ONE, and of 52 ms at QUORUM."""
    plan = cluster()
    levels = plan.consistency().parts["levels"]
    p99s = levels.to_frame().set_index("level")["p99_ms"]
    assert p99s["ONE"] == pytest.approx(28)
    assert p99s["QUORUM"] == pytest.approx(52, rel=0.1)
    compared = compare_replicas(plan.design.latency.read, replicas=3, levels=[1, 2, 3]).to_frame()
    assert list(p99s) == pytest.approx(list(compared.sort_values("reads")["read_p99_ms"]), rel=0.005)
    assert "**48 ms**, against **28 ms** at ONE. That includes the hop" in levels.markdown


def test_a_store_without_a_coordinator_has_no_second_hop():
    plan = cluster("mongodb")
    levels = plan.consistency().parts["levels"]
    quorum_p99 = levels.to_frame().set_index("level").loc["QUORUM", "p99_ms"] / 1000
    assert plan.design.latency.read.cdf(quorum_p99) ** 2 == pytest.approx(0.99)
    assert "coordinator" not in levels.markdown


def test_a_quorum_is_a_what_if_for_a_plan_that_reads_one_replica():
    def framing(plan):
        answer = plan.consistency()
        return framing_of(answer.parts["levels"], LessonContext(plan, answer, "your plan", is_example=False))

    assert "one replica" in framing(cluster().replace(consistency="ONE")).what_if
    assert cluster().consistency().decision in framing(cluster()).after


def test_the_bars_of_the_leaders_are_the_medians_of_the_answer():
    answer = read_plan(ROOT / "notebooks" / "ledger.toml").leader_placement()
    ax = answer.parts["medians"].plot()
    regions = [label.get_text() for label in ax.get_xticklabels()]
    medians = dict(zip(regions, (bar.get_height() / 1000 for bar in ax.containers[-1]), strict=True))
    plt.close(ax.figure)
    assert medians[answer.region] == pytest.approx(answer.mean_p50)
    assert medians[answer.region_now] == pytest.approx(answer.mean_p50_now)


def test_the_throughputs_follow_the_operations_of_a_request_and_the_older_machines():
    plan = read_plan(ROOT / "notebooks" / "permissions.toml")
    majority, best, older = plan.quorum_systems(older=0.5).parts["throughput"].to_frame()["requests_per_s"]
    assert best / majority == pytest.approx((0.9 * 3 + 0.1 * 5) / (0.9 * 2 + 0.1 * 5), rel=0.01)
    assert plan.quorum_systems(older=0.3).parts["throughput"].to_frame()["requests_per_s"].iloc[-1] < older < best


def test_the_regions_of_a_lesson_are_those_of_its_plan():
    given = Lesson.read(None, "ledger.toml", None).numbers
    design = given.plan.design
    assert list(given.client_shares) == list(design.regions)
    assert sum(given.client_shares.values()) == pytest.approx(1)
    home, other, _ = design.regions
    assert given.network.between(home, other) == design.round_trips.between(home, other)
    assert given.network.matrix([home]).item() == 0


def test_the_larger_clusters_have_whole_zones(tmp_path):
    plan = cluster().replace(**{"nodes": 9, "workload.hot_keys": {"home": 0.2}})
    given = Lesson.read(plan.to_toml(tmp_path / "plan.toml"), "trending.toml", None).numbers
    assert (given.cluster_size, given.larger_sizes, given.named_key_shares) == (9, [15, 18, 27, 36], [0.2])


@pytest.mark.parametrize(
    ("name", "figures"),
    [
        ("hedged read", "4.2 ms with hedging and 25 ms without"),
        ("spare responses", "takes 1.6 ms, and the slowest response 12 ms"),
        ("overlap", "2 4 1"),
    ],
)
def test_a_drawing_states_its_figures(name, figures):
    shown = Lesson.read(None, "timelines.toml", None).show_drawing(name)
    plt.close("all")
    assert figures in " ".join(repr(shown).split())
