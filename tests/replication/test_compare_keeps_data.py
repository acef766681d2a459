"""`compare_replicas` keeps what the reader stated, and the defaults that the reader did not change."""

import io

import numpy as np
import pandas as pd
import pytest
from replication.test_compare_inputs import MATRIX, TRIPS, frame_of

from scalemodel import Plan
from scalemodel.availability import Failures, replica_counts, replica_quorums, unavailability
from scalemodel.errors import InputError
from scalemodel.replication import compare_replicas
from scalemodel.topology import RoundTrips, Topology
from scalemodel.units import minutes, ms, years

REPLICA = {"p50": "1 ms", "p99": "8 ms"}
STEADY = {"p50": "5 ms", "p99": "8 ms"}
LOOSE_TARGETS = {"stale_reads": "1%", "tolerate": "zone", "availability": "99.99%"}
CSV = "r,NA,EU,AP\nNA,0,65,80\nEU,65,0,140\nAP,80,140,0\n"
CSV_TRIPS = {("NA", "EU"): "65 ms", ("NA", "AP"): "80 ms", ("EU", "AP"): "140 ms"}


def notes_of(*latencies, **options):
    return " ".join(compare_replicas(*latencies, **{"replicas": 3, "levels": "QUORUM"} | options).notes)


def matrix_of(text):
    return pd.read_csv(io.StringIO(text), index_col=0) * ms


# ---- failures


@pytest.mark.parametrize(
    ("options", "downtime"),
    [
        ({"failures": {"node": "0.5%"}, "replicas": 5}, 54),
        ({"failures": {"node": "0.5%", "zone": None}, "replicas": 5}, 54),
        ({"failures": {"region": "0.01%"}, "regions": 3, "round_trips": "80 ms"}, 43),
        ({"failures": "0.1%", "zones": 1}, 56),
        ({"failures": 0.001, "zones": 1}, 56),
    ],
    ids=str,
)
def test_one_stated_rate_keeps_the_others(options, downtime):
    assert round(frame_of(**options)["downtime_min"][0]) == downtime


@pytest.mark.parametrize(
    "failures",
    [Failures(0.001), {"node": 0.001, "zone": 0, "overdispersion": 0}],
    ids=lambda value: type(value).__name__,
)
def test_an_object_is_literal_and_a_zero_means_never(failures):
    textbook = 3 * 0.001**2 - 2 * 0.001**3
    assert frame_of(failures=failures, zones=1)["downtime_min"][0] == pytest.approx(textbook * years / minutes)
    assert replica_counts("99.999%", failures).unavailability(3, 1) == pytest.approx(textbook)


def test_a_number_keeps_the_textbook_figure_in_unavailability():
    nodes = Topology.grid(3, zones=3)
    assert unavailability(replica_quorums(nodes, 3, 2, 2), nodes, 0.001).write == pytest.approx(2.998e-6)


def test_replica_counts_keeps_the_default_of_zones():
    counts = replica_counts("99.999%", 0.001)
    assert counts.title == "5 nines need 3 replicas in 3 zones, spread evenly"
    assert counts.unavailability(7, 1) == pytest.approx(1e-4, rel=0.01)


def test_the_note_marks_the_rates_that_are_defaults():
    assert "a node 0.1%, a zone 0.01% (assumed)." in notes_of(REPLICA, failures="0.1%")
    assert "a node 0.1%, a zone never." in notes_of(REPLICA, failures=Failures(0.001))


def test_an_availability_is_not_taken_for_the_allowed_downtime():
    with pytest.raises(InputError, match=r"for an availability of 99\.99%, pass 0\.0001"):
        replica_counts(0.9999, 0.001)


# ---- the best design


def test_accepting_stale_reads_does_not_accept_lost_writes():
    designs = compare_replicas(REPLICA, replicas=[2, 3, 5], targets=LOOSE_TARGETS)
    assert (designs.best.copies, designs.best.writes) == (3, "QUORUM")
    assert "Fewer copies also meet the targets, but can lose" in designs.notes[0]


def test_a_design_that_risks_writes_wins_if_no_other_passes():
    designs = compare_replicas(REPLICA, replicas=[2, 3, 5], levels="ONE", targets=LOOSE_TARGETS)
    assert designs.best.copies == 2
    assert f"; up to {designs.best.stale_share:.2%} of reads are stale, and acknowledged writes" in designs.title


def test_one_replica_can_be_the_best():
    assert compare_replicas(REPLICA, replicas=[1, 3], targets={"availability": "99%"}).best.copies == 1


@pytest.mark.parametrize(
    ("options", "ending"),
    [
        ({"replicas": 1}, "lost with a node"),
        ({"zones": 1}, "lost with a zone"),
        ({"round_trips": "80 ms"}, "lost with a region"),
        ({"round_trips": "80 ms", "regions": 3}, "per year"),
        ({}, "per year"),
    ],
    ids=str,
)
def test_the_title_names_the_failure_that_loses_writes(options, ending):
    assert compare_replicas(REPLICA, **{"replicas": 3, "levels": "QUORUM"} | options).title.endswith(ending)


def test_a_result_is_true_if_it_has_a_best_design():
    assert compare_replicas(REPLICA, replicas=3, targets={"availability": "99.99%"})
    assert not compare_replicas(REPLICA, replicas=3, targets={"availability": "99.9999%"})
    assert replica_counts("99.99%", 0.001)
    assert not replica_counts("99.9999%", 0.001, zones=[1])


# ---- the hop


@pytest.mark.parametrize(
    ("round_trips", "regions", "median"),
    [
        ("1 ms", 3, 6),
        ("3 ms", 3, 8),
        ("1 ms", 1, 6),
        ({("us", "us"): "0.4 ms"}, 1, 5.4),
        (RoundTrips({}, within="0.4 ms"), None, 5.4),
        ("80 ms", 3, 85),
    ],
    ids=str,
)
def test_the_hop_is_at_most_the_shortest_round_trip(round_trips, regions, median):
    assert frame_of("5 ms", round_trips=round_trips, regions=regions)["read_p50_ms"][0] == pytest.approx(median)


@pytest.mark.parametrize(
    "round_trips", [MATRIX * ms, RoundTrips(TRIPS, within=0), {("us", "us"): 0}], ids=lambda value: type(value).__name__
)
def test_a_zero_does_not_limit_the_hop(round_trips):
    assert frame_of("5 ms", round_trips=round_trips, regions=1)["read_p50_ms"][0] == pytest.approx(10)


def test_a_plan_limits_the_hop_too():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 1},
        cluster={
            "nodes": 6,
            "capacity": 15_000,
            "regions": ["a", "b"],
            "round_trips": [{"between": ["a", "b"], "seconds": "1 ms"}],
        },
        placement={"replicas": 6},
        consistency="LOCAL_QUORUM",
        latency={"read": STEADY},
    )
    row = frame_of(STEADY, replicas={"a": 3, "b": 3}, levels="LOCAL_QUORUM", round_trips="1 ms").iloc[0]
    assert row.read_p50_ms < 7
    assert plan.evaluate().model.under(1).reads.quantile(0.5) == pytest.approx(row.read_p50_ms * ms, rel=0.005)


def test_the_note_names_a_hop_only_if_it_is_guessed():
    assert "hop to a second replica is guessed as 5 ms" in notes_of("5 ms")
    assert "guessed as 1 ms" in notes_of("5 ms", round_trips="1 ms")
    for options in ({"levels": "ONE"}, {"with_coordinator": False}, {"round_trips": {("us", "us"): "0.4 ms"}}):
        assert "guessed" not in notes_of("5 ms", **options)


# ---- regions


@pytest.mark.parametrize(
    "round_trips",
    [
        matrix_of(CSV),
        matrix_of(CSV.replace(",", ", ") + ",,,\n"),
        matrix_of(CSV).reset_index(),
        matrix_of(CSV).iloc[[0, 2, 1]],
        matrix_of(CSV) * np.tri(3),
        matrix_of(CSV) * np.tri(3).T,
        matrix_of("r,EU,AP\nNA,65,80\nEU,,140\n"),
        matrix_of("r,EU,AP\nNA,65,80\nEU,0,140\n"),
        pd.read_csv(io.StringIO("src,dst,rtt_ms\nNA,EU,65\nNA,AP,80\nEU,AP,140\n")),
        pd.read_csv(io.StringIO("src,dst,rtt\nNA,EU,0.065\nNA,AP,0.08\nEU,AP,0.14\n")),
        {"NA": {"EU": 0.065, "AP": 0.08}, "EU": {"NA": 0, "AP": 0.14}},
    ],
    ids=["NA", "spaces", "column", "order", "lower", "upper", "cut", "cut with 0", "rows", "seconds", "mapping"],
)
def test_a_matrix_has_its_own_regions_and_round_trips(round_trips):
    pd.testing.assert_frame_equal(frame_of(round_trips=round_trips), frame_of(round_trips=CSV_TRIPS))


def test_the_rows_of_a_cut_triangle_can_have_another_order():
    triangle = matrix_of("r,EU,AP\nEU,,140\nNA,65,80\n")
    options = {"regions": ["NA", "EU", "AP"]}
    pd.testing.assert_frame_equal(frame_of(round_trips=triangle, **options), frame_of(round_trips=CSV_TRIPS, **options))


def test_the_two_directions_can_differ():
    assert frame_of(round_trips=matrix_of("r,a,b\na,0,60\nb,80,0\n"), regions=2)["read_p50_ms"][0] == pytest.approx(72)


@pytest.mark.parametrize("diagonal", [0, 2])
@pytest.mark.parametrize("order", [[0, 1, 2], [1, 2, 0]], ids=str)
def test_a_row_that_is_spelled_otherwise_than_its_column_is_refused(diagonal, order):
    matrix = ((MATRIX + diagonal * np.eye(3)) * ms).rename(index={"us": "US"}).iloc[order]
    with pytest.raises(InputError, match="a row 'US' but no such column, and a column 'us'"):
        frame_of(round_trips=matrix)


def test_a_matrix_whose_rows_are_all_spelled_otherwise_is_refused():
    matrix = pd.DataFrame([[0.0005, 0.08], [0.08, 0.0005]], ["us", "eu"], ["US", "EU"])
    with pytest.raises(InputError, match="a row 'us' but no such column"):
        frame_of(round_trips=matrix, regions=2)
    with pytest.raises(InputError, match="must name the regions"):
        frame_of(round_trips=matrix.reset_index(), regions=2)
    one_cell = frame_of(round_trips=matrix.loc[["us"], ["EU"]], regions=2)
    pd.testing.assert_frame_equal(one_cell, frame_of(round_trips={("us", "EU"): 0.08}, regions=2))


def test_known_regions_have_the_round_trips_of_a_plan():
    regions = ["us-east-1", "eu-west-1"]
    plan = Plan.of(system="cassandra", workload={"rate": 1}, cluster={"nodes": 6, "capacity": 9, "regions": regions})
    stated = frame_of(regions=regions, round_trips=plan.design.trip("eu-west-1"))
    pd.testing.assert_frame_equal(frame_of(regions=regions), stated)
    assert "measured in 2019 or 2020 (set round_trips)" in notes_of("2 ms", replicas=dict.fromkeys(regions, 3))


def test_a_stated_round_trip_outranks_a_known_one_and_keeps_the_others():
    regions = ["us-east-1", "eu-west-1", "us-west-2"]
    frame = frame_of(regions=regions, levels="ALL", round_trips={("eu-west-1", "us-east-1"): "300 ms"})
    assert frame["read_p50_ms"][0] == pytest.approx(302)


def test_the_note_says_which_regions_a_count_took():
    assert "(us, eu). To choose others, name them, as in regions=['us', 'ap']" in notes_of("2 ms", round_trips=TRIPS)
    for regions in (3, ["us", "eu"]):
        assert "To choose others" not in notes_of("2 ms", round_trips=TRIPS, regions=regions)
