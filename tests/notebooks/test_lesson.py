"""A lesson says where each number came from, and gives a verdict only on a plan that somebody has."""

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from paths import ROOT, TEST_PLANS

from scalemodel.errors import InputError
from scalemodel.plan import Lesson, Plan, with_parameters

CASSANDRA = TEST_PLANS / "questions" / "cassandra.toml"
DYNAMODB = TEST_PLANS / "questions" / "dynamodb.toml"
POSTGRESQL = TEST_PLANS / "notebooks" / "postgresql.toml"
SHOP = ROOT / "data" / "systems" / "shop.toml"

pytestmark = pytest.mark.slow


def test_each_number_has_its_origin():
    lesson = Lesson.read(CASSANDRA, "baskets.toml", "availability", uses=["zones"], nodes=12, node_down=None)
    assert lesson.sources == "From the first cell: nodes 12. From your plan: zones 3. By default: node down 0.5%."
    assert (lesson.subject, lesson.plan.design.nodes) == ("your plan", 12)


def test_zones_that_shrink_to_the_nodes_are_not_those_of_the_plan():
    lesson = Lesson.read(CASSANDRA, "baskets.toml", None, nodes=2, zones=None)
    assert lesson.sources == "From the first cell: nodes 2, zones 2."


@pytest.mark.parametrize("shares", [{"a": "20%"}, {"a": "1%", "b": "20%"}])
def test_the_popularity_has_the_named_keys(shares):
    lesson = Lesson.read(CASSANDRA, "news.toml", None, {"workload.hot_keys": shares}, uses=["popularity"])
    assert lesson.sources.endswith("(20% for the hottest).")
    assert lesson.numbers.popularity.head(len(shares)) == pytest.approx(0.19 + 0.01 * len(shares))


def test_an_uptime_without_a_unit_is_not_taken_for_a_downtime():
    with pytest.raises(InputError, match=r'^node_down .*"99\.9%" for uptime'):
        Lesson.read(None, "baskets.toml", None, node_down=0.999)


def test_a_service_without_nodes_takes_those_of_the_example():
    assert Lesson.read(DYNAMODB, "news.toml", "load-balance", nodes=None).sources == "From the example: nodes 24."


@pytest.mark.parametrize(("plan", "why"), [(POSTGRESQL, "every node holds all keys"), (SHOP, "a whole system")])
def test_a_plan_that_does_not_fit_gets_a_reason_and_no_verdict_on_the_example(plan, why, capsys):
    lesson = Lesson.read(plan, "news.toml", "load-balance", nodes=40)
    lesson.show_answer("Use more vnodes.")
    assert "The lesson uses the example" in capsys.readouterr().out
    lesson.show_verdict()
    text = " ".join(capsys.readouterr().out.lower().split())
    assert why in text
    assert "busiest" not in text
    assert (lesson.plan.title, lesson.numbers.nodes) == ("News", 40)
    assert lesson.own_plan.file == plan


def test_a_lesson_that_lists_only_typed_numbers_still_names_the_example(capsys):
    Lesson.read(None, "trending.toml", "hot-keys", cached=5).show_answer("Cache them.")
    assert capsys.readouterr().out == "Cache them.\n- From the first cell: cached 5. All else is from the example.\n"


def test_an_example_keeps_the_latency_of_a_plan_that_it_replaces():
    overrides = {"latency.read": {"p50": "3 ms", "p99": "45 ms"}}
    lesson = Lesson.read(
        POSTGRESQL, "timelines.toml", "tail-latency", overrides, unless=lambda _: "no", p50=None, p99=None
    )
    assert lesson.is_example
    assert (lesson.numbers.p50, lesson.numbers.p99) == pytest.approx((0.003, 0.045))
    assert lesson.sources.startswith("From your plan: p50 3")


@pytest.mark.parametrize(("nodes", "has_verdict"), [(None, True), (40, False)])
def test_only_the_unchanged_example_has_a_verdict(nodes, has_verdict, capsys):
    with mpl.rc_context({"backend": "agg"}):
        Lesson.read(None, "news.toml", "load-balance", nodes=nodes).show_verdict()
    plt.close("all")
    text = capsys.readouterr().out
    assert ("busiest" in text) == has_verdict
    assert "your plan" not in text.lower()


@pytest.mark.parametrize(
    ("example", "question", "name", "typed", "number"),
    [
        ("timelines.toml", "tail-latency", "budget", "7%", 0.07),
        ("listings.toml", "cache-size", "object_bytes", "4 kB", 4000),
        ("listings.toml", "cache-size", "object_bytes", None, 1000),
        ("listings.toml", "cache-size", "hit_ratio", "90%", 0.9),
        ("messages.toml", "moving-data", "bandwidth", "50 MB/s", 50e6),
        ("storefront.toml", "cold-cache", "lost", "10%", 0.1),
        ("baskets.toml", "recovery", "outage", 10, 10),
        ("baskets.toml", "recovery", "outage", "2 min", 120),
        ("baskets.toml", "availability", "node_down", "99.9%", 0.001),
        ("baskets.toml", "availability", "node_down", 99.9, 0.001),
        ("baskets.toml", "availability", "node_down", 0.002, 0.002),
        ("baskets.toml", "availability", "node_down", 0.1, 0.1),
    ],
)
def test_a_value_is_read_as_in_a_plan(example, question, name, typed, number):
    assert vars(Lesson.read(None, example, question, **{name: typed}).numbers) == {name: pytest.approx(number)}


@pytest.mark.parametrize(("p50", "p99"), [("500 ms", 2), (0.02, 1.0), ("0.02", "0.25"), (0.0001, 2.0)])
def test_a_p99_that_cannot_be_milliseconds_is_seconds(p50, p99):
    lesson = Lesson.read(None, "timelines.toml", None, p50=p50, p99=p99)
    assert lesson.numbers.p99 == pytest.approx(float(p99))
    assert with_parameters(lesson.plan, p50=p50, p99=p99).design.latency.read.quantile(0.99) == pytest.approx(
        float(p99)
    )


@pytest.mark.parametrize(("p50", "p99"), [("5 ms", 120), (0.007, 7), (0.001, "2")])
def test_a_p99_that_can_be_milliseconds_needs_its_unit(p50, p99):
    with pytest.raises(InputError, match=f"^p99 is {p99} without a unit"):
        Lesson.read(None, "timelines.toml", None, p50=p50, p99=p99)


@pytest.mark.parametrize("parameters", [{"budget": "much"}, {"page_reads": -1}, {"nodes": 2.5}, {"p50": 3, "p99": 0.1}])
def test_an_error_names_the_parameter(parameters):
    with pytest.raises(InputError, match=f"^{next(iter(parameters))} "):
        Lesson.read(None, "timelines.toml", "tail-latency", **parameters)


@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(("reason", "notice_count"), [("", 0), ("your plan has no spare replica", 1)])
def test_a_notice_is_displayed_only_for_an_example(reason, notice_count, monkeypatch, tmp_path):
    displayed = []
    monkeypatch.setattr("scalemodel.plan.lessons.lesson.display", displayed.append)
    plan = Plan.of(system="cassandra", workload={"rate": 1000}, cluster={"nodes": 6, "capacity": 9000})
    path = tmp_path / "mine.toml"
    plan.to_toml(path)
    Lesson.read(path, "profiles.toml", "load-balance", unless=lambda _: reason)._ipython_display_()
    assert len(displayed) == notice_count
    assert all("describes an example instead" in notice.text for notice in displayed)
