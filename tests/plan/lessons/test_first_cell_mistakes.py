"""A mistake in a first cell gets one line, with a remedy that works in that cell."""

import re

import pytest

from scalemodel import Plan
from scalemodel.errors import InputError
from scalemodel.plan import Lesson, with_parameters
from scalemodel.units import ms

PERIOD = ("2026-01-01", "2027-01-01")


@pytest.fixture(autouse=True)
def folder_with_a_log(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    rows = "node,start,end\ndb1,03/05/2026 09:00,03/05/2026 11:00\n"
    (tmp_path / "slashes.csv").write_text(rows, encoding="utf-8")
    (tmp_path / "log.csv").write_text("node,start,end\ndb1,2026-05-03 09:00,2026-05-03 11:00\n", encoding="utf-8")


def tail_latency(**parameters):
    return Lesson.read(None, "timelines.toml", "tail-latency", **parameters).numbers


def availability(plan=None, **parameters):
    return Lesson.read(plan, "baskets.toml", "replicas-and-zones", **parameters).numbers


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ({"node_down": 0.3}, 'node_down is 0.3 without a unit: write "0.3%" or "30'),
        ({"node_down": 0.5}, 'node_down is 0.5 without a unit: write "0.5%"'),
        ({"budget": 7}, 'did you mean "7%"?'),
        ({"p50": 0.8, "p99": 25}, 'p99 is 25 without a unit: write "25 ms" or "25 s"'),
        ({"p50": 0.8, "p99": 25.0}, 'write "25 ms"'),
        ({"p50": 0.4, "p99": 1.5}, 'write "1.5 ms"'),
        ({"p50": 0.02, "p99": 1}, 'write "1 ms"'),
        ({"p50": "200 ms", "p99": 900.0}, 'write "900 ms"'),
    ],
)
def test_a_number_with_two_meanings_is_refused(parameters, message):
    with pytest.raises(InputError, match=re.escape(message)):
        tail_latency(**parameters)


@pytest.mark.parametrize(
    ("parameters", "name", "value"),
    [
        ({"node_down": 0.001}, "node_down", 0.001),
        ({"node_down": "0.1%"}, "node_down", 0.001),
        ({"node_down": "30%"}, "node_down", 0.3),
        ({"budget": 0.07}, "budget", 0.07),
        ({"hit_ratio": 90}, "hit_ratio", 0.9),
        ({"max_imbalance": "10%"}, "max_imbalance", 1.1),
        ({"max_imbalance": "110%"}, "max_imbalance", 1.1),
        ({"max_imbalance": "+150%"}, "max_imbalance", 2.5),
        ({"p50": 400 * ms, "p99": "2 s"}, "p50", 0.4),
        ({"p50": 2 * ms, "p99": 400 * ms}, "p99", 0.4),
        ({"p50": 2 * ms, "p99": 1500 * ms}, "p99", 1.5),
    ],
)
def test_a_number_with_one_meaning_keeps_it(parameters, name, value):
    assert getattr(tail_latency(**parameters), name) == pytest.approx(value)


def test_a_function_still_takes_any_float_as_a_share_or_as_seconds():
    plan = Plan.of(system="cassandra", workload={"rate": 100}, cluster={"nodes": 6, "capacity": 9000})
    design = with_parameters(plan, node_down=0.3, p50=0.5, p99=2.0).design
    assert (design.risks.failures.node, design.latency.read.quantile(0.99)) == pytest.approx((0.3, 2))


def test_an_error_omits_the_line_of_the_folded_cell(tmp_path):
    cell = tmp_path / "cell.py"
    cell.write_text('lesson = Lesson.read(None, "news.toml", "load-balance", nodes=0)\n', encoding="utf-8")
    with pytest.raises(InputError) as raised:
        exec(compile(cell.read_text(encoding="utf-8"), cell, "exec"), {"Lesson": Lesson})
    assert raised.value._render_traceback_() == [f"InputError: {raised.value}"]


def test_the_remedy_for_ambiguous_dates_works():
    with pytest.raises(InputError, match='set dates="day first" or "month first" in the first cell'):
        availability(outages="slashes.csv", period=PERIOD, fleet=12)
    assert availability(outages="slashes.csv", period=PERIOD, fleet=12, dates="day first").outage_log.outages == 1


@pytest.mark.parametrize(
    "text",
    [
        "node,zone\ndb1,a\ndb2,b\ndb3,c\n",
        "Node;Zone;Owner\r\ndb1;a;x\r\ndb2;b;x\r\ndb3;c;y\r\n",
        "Host,Availability Zone\ndb1,a\ndb2,b\ndb3,c\n",
        "hostname\ndb1\ndb2\ndb3\n",
        "node\ndb1\ndb2\ndb3\n",
        "db1\ndb2\ndb3\n",
    ],
)
def test_a_fleet_can_be_a_file(tmp_path, text):
    (tmp_path / "fleet.csv").write_text(text, encoding="utf-8")
    log = availability(outages="log.csv", period=PERIOD, fleet="fleet.csv").outage_log
    assert (log.nodes, log._fleet.has_zones) == (3, "zone" in text.lower())


def test_a_fleet_without_a_header_gets_a_remedy_for_its_file(tmp_path):
    (tmp_path / "fleet.csv").write_text("db1,a\ndb2,b\n", encoding="utf-8")
    with pytest.raises(InputError, match=r"fleet\.csv needs a header line that names node and zone"):
        availability(outages="log.csv", period=PERIOD, fleet="fleet.csv")


def test_the_fleet_is_the_typed_nodes_or_else_those_of_the_plan():
    plan = Plan.of(system="cassandra", workload={"rate": 100}, cluster={"nodes": 15, "zones": 3, "capacity": 9000})
    plan.to_toml("mine.toml")
    assert availability("mine.toml", outages="log.csv", period=PERIOD).outage_log.nodes == 15
    assert availability("mine.toml", outages="log.csv", period=PERIOD, nodes=9).outage_log.nodes == 9


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ({"outages": "log.csv", "period": PERIOD}, "set fleet to their count"),
        ({"outages": "log.csv", "period": "2026", "fleet": 12}, "set period"),
        ({"outages": "log.csv", "period": PERIOD, "fleet": "gone.csv"}, '^there is no file "gone.csv"'),
        ({"round_trips": {("us", "eu"): 80}}, 'write "80 ms"'),
        ({"targets": {"write_p99": 20}}, 'write "20 ms"'),
    ],
)
def test_a_missing_or_unclear_input_is_named(parameters, message):
    with pytest.raises(InputError, match=message):
        availability(**parameters)
