"""The results, numbers and drawings with which the lessons on failovers, data loss, headroom and retries open."""

import math

import matplotlib.pyplot as plt
import pytest
from notebooks.test_other_clusters import run_for_text
from paths import TEST_PLANS

from scalemodel import Plan, read_plan
from scalemodel.plan import Lesson
from scalemodel.plan.lessons.drawings.failover import draw_election, draw_standby
from scalemodel.plan.lessons.unsuited import why_unsuited

pytestmark = pytest.mark.slow

EVEN = {
    "workload": {"rate": 10_000, "peak": 2, "read_fraction": 0.5, "objects": 10**9, "alpha": 0},
    "cluster": {"nodes": 24, "zones": 3, "capacity": 5_000},
    "targets": {"utilisation": "60%", "tolerate": "zone"},
}
"""A request causes 2.5 operations, or 2 with a zone down. The nodes saturate at 48,000 and 40,000 requests/s."""

WITH_STANDBY = {
    "system": "postgresql",
    "workload": {"rate": 100},
    "cluster": {"nodes": 2, "zones": 2, "capacity": 5_000},
    "placement": {"takeover": "20 s"},
}


@pytest.fixture(autouse=True)
def closed_figures():
    yield
    plt.close("all")


@pytest.fixture
def numbers_of(tmp_path):
    def read(example, question, **tables):
        return Lesson.read(Plan.of(**tables).to_toml(tmp_path / "mine.toml"), example, question).numbers

    return read


@pytest.mark.parametrize("restarts", [0, 0.5, 6, 1000])
def test_the_downtime_is_the_failovers_times_their_duration(restarts):
    part = Plan.of(**WITH_STANDBY).failover(restarts=restarts).parts["downtime"]
    rows = part.to_frame()
    assert list(rows["downtime_seconds"]) == pytest.approx(list(20 * rows["failovers_per_year"]))
    assert rows["failovers_per_year"].min() > 0, "the axis is logarithmic"
    assert "One failover takes 20 s on average" in part.markdown
    marks = [tuple(points.get_offsets()[0]) for points in part.plot().collections]
    assert marks == ([(restarts, 20 * restarts)] if restarts else [])


def test_a_plan_without_an_election_is_taught_with_that_of_etcd(numbers_of):
    given = numbers_of("configuration.toml", "failover", **WITH_STANDBY)
    assert not given.has_election
    assert len(given.election.members) == 3
    assert (given.election.heartbeat, given.election_timeout) == pytest.approx((0.1, 1.0), rel=1e-12, abs=0)


def test_the_drawings_of_a_failover_add_up():
    assert draw_election(2.0).to_frame()["duration (s)"].iloc[-1] == pytest.approx(2.6 - 0.05 + 0.02)
    assert draw_standby(60, 10).to_frame()["duration (s)"].iloc[-1] == 65


def test_the_causes_add_up_to_the_losses_even_if_one_is_absent():
    answer = Plan.of(**EVEN).data_loss(mistakes=0, outages=2)
    losses = answer.parts["causes"].to_frame().set_index("cause")["losses_per_year"]
    assert losses.sum() == pytest.approx(answer.losses_per_year)
    assert losses["mistakes and attacks"] == 0
    assert [bar.get_width() for bar in answer.parts["causes"].plot().patches] == pytest.approx(list(100 * losses))


@pytest.mark.parametrize(("zones", "wiped"), [(1, 1.0), (3, 0.05)])
def test_a_power_cut_wipes_the_memory_of_one_zone(numbers_of, zones, wiped):
    risks = {"failures_per_year": 0.1, "repair": "1 h"}
    tables = {"workload": {"rate": 100}, "cluster": {"nodes": 6, "zones": zones}, "risks": risks}
    given = numbers_of("archive.toml", "data-loss", system="redis", **tables)
    assert (given.failures_per_year, given.wiped_share) == (0.1, wiped)


def test_only_a_plan_without_nodes_of_its_own_is_unsuited_to_the_lesson_on_data_loss():
    assert "provider" in why_unsuited(read_plan(TEST_PLANS / "questions" / "dynamodb.toml").data_loss())
    assert not why_unsuited(Plan.of(**EVEN).data_loss())


def test_the_spare_load_ends_at_the_limit_with_a_zone_down():
    part = Plan.of(**EVEN).headroom().parts["utilisation"]
    limits = part.to_frame().set_index("situation")["requests_per_s_at_limit"]
    assert limits[["all nodes up", "1 zone down"]].tolist() == pytest.approx([0.6 * 48_000, 0.6 * 40_000], rel=0.01)
    assert part.spare_rate == pytest.approx(limits["1 zone down"] - 20_000, rel=0.01)


def test_a_plan_above_its_limit_has_no_spare_load():
    part = Plan.of(**EVEN).replace(rate=13_000).headroom().parts["utilisation"]
    assert part.spare_rate == 0
    assert "spare" not in part.plot().get_legend_handles_labels()[1]


@pytest.mark.parametrize(("attempts", "calls", "successes"), [(1, 20_000, 20_000), (3, 60_000, 0)])
def test_the_chart_of_an_outage_goes_on_until_its_outcome_is_clear(attempts, calls, successes):
    answer = Plan.of(**EVEN, clients={"timeout": "1 s", "attempts": attempts}).recovery(outage=120)
    end = answer.parts["outage"].to_frame().tail(10).mean()
    assert end["time_s"] > 120 + (answer.recovery if math.isfinite(answer.recovery) else 100)
    assert [end["calls_per_s"], end["successes_per_s"]] == pytest.approx([calls, successes], rel=0.1)


def opening(lesson, part):
    return run_for_text("lesson.show(lesson.answer.parts[part])", {"lesson": lesson, "part": part})


def test_the_first_answer_on_failovers_counts_the_false_ones():
    """The election has 11.9 false failovers per year, besides 30 s of real ones."""
    lesson = Lesson.read(None, "configuration.toml", "failover", pauses=20, pause="50 ms", disruption="2 s")
    assert "30 s per year. With false failovers, it is 54 s." in opening(lesson, "downtime")


def test_the_first_answer_lists_no_pauses_for_a_plan_without_an_election(tmp_path):
    plan = Plan.of(**WITH_STANDBY).to_toml(tmp_path / "mine.toml")
    lesson = Lesson.read(plan, "configuration.toml", "failover", restarts=2, pauses=20, pause=0.05, disruption=1)
    assert opening(lesson, "downtime").strip().endswith("From the first cell: restarts 2 per year.")


@pytest.mark.parametrize(("restore_fails", "years"), [(0.1, "200"), (0.01, "2,000")])
def test_the_first_answer_on_data_loss_counts_the_failed_restores(restore_fails, years):
    answer = Plan.of(**EVEN).data_loss(mistakes=0.05, outages=0, restore_fails=restore_fails)
    assert answer.parts["causes"].markdown.endswith(f"any loss is expected once every {years} years.")


def test_the_first_answer_on_retries_names_the_default_clients_only_if_it_rests_on_them():
    def text(**tables):
        return Plan.of(**EVEN | tables).recovery().parts["outage"].markdown

    assert "does not recover by itself" in text()
    assert "the default of 3 attempts with a 1 s timeout" in text()
    assert "assumes a single attempt" in text(clients={"timeout": "1 s"})
    assert "assumes" not in text(clients={"timeout": "1 s", "attempts": 3})
    assert "assumes" not in text(cluster={"nodes": 6, "zones": 3, "capacity": 5_000})  # overloaded anyway


def test_the_advice_for_the_example_has_its_own_line_if_a_plan_has_no_failover(tmp_path):
    plan = Plan.of(system="cassandra", **EVEN).to_toml(tmp_path / "mine.toml")
    notice, advice, *_ = opening(Lesson.read(plan, "configuration.toml", "failover"), "downtime").splitlines()
    assert notice.startswith("**The question does not apply to your plan")
    assert "Configure" not in notice
    assert advice.startswith("- For the example, the answer would be: Configure clients")
