"""A log with a large incident comes back from its model, at the level at which the incident happened."""

import numpy as np
import pandas as pd
import pytest

from scalemodel.availability import read_outages, replica_counts, unavailability
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.parameters import with_parameters
from scalemodel.quorum import Node, majority
from scalemodel.topology import Topology
from scalemodel.units import hours, minutes, years

YEAR = {"start": 0, "end": years}
TWELVE = pd.DataFrame({"node": range(12), "zone": list("aaaabbbbcccc")})
REGIONS = pd.DataFrame(
    {"node": range(18), "region": np.repeat(["NA", "EU", "AP"], 6), "zone": np.repeat(list("abcdefghi"), 2)}
)


def incident(nodes, length=2 * hours):
    return pd.DataFrame({"node": list(nodes), "start": 1000.0, "end": 1000.0 + length})


def minutes_down(log, zones="abc", regions="xxx"):
    """The yearly downtime of a majority, given the place of each replica."""
    topology = Topology([f"n{i}" for i in range(len(zones))], places={"zone": list(zones), "region": list(regions)})
    return unavailability(majority([Node(name) for name in topology]), topology, log.failures).both * years / minutes


@pytest.mark.parametrize(
    ("down", "nodes", "replayed"),
    [
        (range(8), TWELVE, 120),
        (range(10), TWELVE, 120),
        (range(12), 12, 120),
        (range(12), [str(node) for node in range(12)], 120),
        ([0, 1, 4, 5, 8, 9], TWELVE, 60),
        (range(5), TWELVE, 30),
        (range(4), TWELVE, 0),
        (range(2), TWELVE.iloc[[0, 1, 2]].assign(zone=list("abc")), 120),
    ],
)
def test_three_replicas_in_three_zones_are_down_as_long_as_in_the_replay(down, nodes, replayed):
    log = read_outages(incident(down), nodes, **YEAR)
    assert log.to_frame()["replayed_min"][1] == pytest.approx(replayed)
    modelled = replica_counts("99.999%", log.failures).unavailability(3, 3) * years / minutes
    assert modelled == pytest.approx(replayed, rel=0.03, abs=0.6)


@pytest.mark.parametrize("zones", ["aaaabbbbcccc", "aaaaaaaabbcc", "aaaaaaaaaabc", "aaabc", "aabc", "aaaaaaaaaaab"])
def test_three_zones_survive_the_largest(zones):
    nodes = pd.DataFrame({"node": range(len(zones)), "zone": list(zones)})
    log = read_outages(incident(range(zones.count("a")), 10 * hours), nodes, **YEAR)
    assert log.failures.beta == 0
    nodes_with_neighbours = sum(zones.count(zone) > 1 for zone in zones)  # a zone of one node shows no rate
    zone_hours = log.failures.levels["zone"] * years / hours
    assert zone_hours == pytest.approx(10 * zones.count("a") / nodes_with_neighbours, rel=0.02)
    assert minutes_down(log) < 10 < 190 < minutes_down(log, "aaa")


@pytest.mark.parametrize("columns", [["node", "region", "zone"], ["node", "region"]])
def test_three_regions_survive_one(columns):
    log = read_outages(incident(range(6), 3 * hours), REGIONS[columns], **YEAR)
    assert (log.failures.beta, log.failures.levels["zone"]) == (0, 1e-4)
    assert minutes_down(log) == pytest.approx(60, rel=0.01)
    assert minutes_down(log, regions="xyz") < 1
    assert log.to_frame()["replayed_min"].tolist() == pytest.approx([60, 0, 0])
    assert log.to_frame()["modelled_min"][1:].max() < 1
    assert any("outage of their region" in note for note in log.notes) == ("zone" not in columns)


def test_a_region_with_two_witnesses_elsewhere_is_no_common_cause():
    log = read_outages(incident(range(6)), REGIONS.iloc[[*range(7), 12]], **YEAR)
    assert log.failures.beta == 0
    assert minutes_down(log, regions="xyz") < 3 < 100 < minutes_down(log)


@pytest.mark.parametrize(
    ("down", "nodes", "level"),
    [(2, REGIONS, "zone"), (6, REGIONS, "region"), (12, REGIONS, "common"), (6, REGIONS[:6], "common")],
)
def test_an_incident_belongs_to_one_level(down, nodes, level):
    failures = read_outages(incident(range(down), 18 * hours), nodes, **YEAR).failures
    rates = {"region": 0, **failures.levels, "common": failures.node * failures.beta}
    expected = {"zone": 2, "region": 6, "common": 18}[level] * hours / years
    assert rates == pytest.approx({"zone": 1e-4, "region": 0, "common": 0, level: expected}, rel=0.01, abs=3e-6)


def test_five_replicas_count_where_they_were_down_longer_than_three():
    """Three of five nodes stop every majority of five, but only 7 of the 10 majorities of three."""
    log = read_outages(incident(range(3)), 5, **YEAR)
    assert log.to_frame()["replayed_min"][1:].tolist() == pytest.approx([84, 120])
    assert log.to_frame()["modelled_min"][2] == pytest.approx(120, rel=0.01)


def test_the_limits_that_the_manual_states():
    five_zones = pd.DataFrame({"node": range(20), "zone": np.repeat(list("abcde"), 4)})
    assert round(minutes_down(read_outages(incident(range(8)), five_zones, **YEAR), "abcde", "xxxxx")) == 36
    assert round(minutes_down(read_outages(incident(range(4)), 12, **YEAR))) == 28
    assert round(minutes_down(read_outages(incident(range(2), hours), 3, **YEAR), "abcde", "xxxxx")) == 55


@pytest.mark.parametrize("nodes", [12, TWELVE])
def test_a_rolling_restart_is_no_common_cause(nodes):
    starts = (np.arange(52)[:, None] * 168 * hours + np.arange(12) * 600).ravel()
    log = read_outages(pd.DataFrame({"node": [*range(12)] * 52, "start": starts, "end": starts + 600}), nodes, **YEAR)
    assert (log.failures.beta, log.failures.levels["zone"]) == (0, 1e-4)


def test_a_fleet_in_one_stated_zone_gains_from_three():
    log = read_outages(incident(range(12)), TWELVE.assign(zone="a"), **YEAR)
    assert minutes_down(log, "aaa") == pytest.approx(120, rel=0.01)
    assert minutes_down(log) < 1


@pytest.mark.parametrize("form", ["frame", "csv"])
@pytest.mark.parametrize(
    ("nodes", "down", "logged", "places"),
    [
        (TWELVE, range(4), "1 zone", "3 zones"),
        (TWELVE, range(5), "2 zones", "3 zones"),
        (REGIONS, range(6), "1 region and 3 zones", "3 regions and 9 zones"),
    ],
)
def test_the_log_gives_the_places_that_nodes_lacks(nodes, down, logged, places, form, tmp_path):
    rows = incident(down).merge(nodes).rename(columns={"zone": "Availability Zone"})
    if form == "csv":
        rows.to_csv(rows := tmp_path / "log.csv")
    stated = read_outages(incident(down), nodes, **YEAR)
    for fleet in (len(nodes), [str(node) for node in nodes["node"][::-1]]):
        log = read_outages(rows, fleet, **YEAR)
        assert log.to_toml() == stated.to_toml()
        assert log.notes[0] == (
            f"The places are those of the log: {logged}. Nodes without an outage were assumed to fill them and form "
            f"further ones, which makes {places}."
        )


@pytest.mark.parametrize(
    ("nodes", "zones"),
    [([0, 1, 1], ["a", "a", "b"]), ([0, 1], ["a", None]), ([0, 1], ["a", "Unknown"]), (["0, 1"], ["a, b"])],
)
def test_unclear_zones_get_the_safe_reading(nodes, zones):
    log = read_outages(incident(nodes).assign(zone=zones), 3, **YEAR)
    assert minutes_down(log) == pytest.approx(120, rel=0.03)
    assert "The log's zone is not used, because it does not have exactly one value for each node." in log.notes
    assert any(note.startswith("The zones are unknown") for note in log.notes)


def test_stated_places_outrank_those_of_the_log():
    log = read_outages(incident(range(8)).assign(zone="a", region="x"), TWELVE, **YEAR)
    assert minutes_down(log) == pytest.approx(120, rel=0.01)
    assert log.notes[0] == "The log's region is not used, because nodes gives the places."


def test_the_rate_of_a_region_goes_into_a_plan(tmp_path):
    log = read_outages(incident(range(6), 3 * hours), REGIONS, **YEAR)
    text = 'system = "cassandra"\nworkload.rate = 100\ncluster = { nodes = 6, zones = 3, capacity = 9000 }\n'
    (tmp_path / "pasted.toml").write_text(text + log.to_toml(), encoding="utf-8")
    bare = Plan.of(system="cassandra", workload={"rate": 100}, cluster={"nodes": 6, "zones": 3, "capacity": 9000})
    for plan in (
        bare.replace(risks=log.risks),
        with_parameters(bare, outage_log=log),
        read_plan(tmp_path / "pasted.toml"),
    ):
        assert plan.replicas_and_zones().unavailability_now * years / minutes == pytest.approx(60, rel=0.01)
    assert replica_counts("99.9%", log.failures).unavailability(3, 3) * years / minutes == pytest.approx(60, rel=0.01)


def test_the_title_has_all_of_the_downtime_and_the_logged_share():
    """One of three zones is down for 3% of the year. The estimate adds a node-year at 0.5% to about twelve."""
    log = read_outages(incident(range(4), 0.03 * years), TWELVE, **YEAR)
    assert log.failures.node < 0.0005
    assert log.title.startswith("A node is down an estimated 1% of the time (0.19% to 5.8%); the log shows 1%, from 4")


def test_a_default_is_called_a_default():
    quiet = read_outages(incident([]), TWELVE, **YEAR)
    assert "; the log shows 0%," in quiet.title
    assert [line.partition("  # ")[2] for line in quiet.to_toml().splitlines()[1:]] == [
        "mostly one added node-year at the default 0.5%",
        "the default 0.01%",
        "the default 1",
    ]
    assert "The downtime of a zone is the default 0.01%." in str(quiet)

    starts = np.random.default_rng(0).uniform(0, years, 1200)
    many = pd.DataFrame({"node": [*range(12)] * 100, "start": starts, "end": starts + 5 * hours})
    busy = read_outages(pd.concat([many, incident(range(4), 100 * hours)]), TWELVE, **YEAR)
    assert "default" not in busy.to_toml() + str(busy)
