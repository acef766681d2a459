"""`compare_replicas` takes its input in the forms that users have, and shows the answer first."""

import io
import pickle
import re
from itertools import combinations

import matplotlib.pyplot as plt
import numpy as np
import pandas as pd
import pytest
import scipy
from inline_snapshot import snapshot

from scalemodel.availability import Failures
from scalemodel.errors import InputError, InputTypeError
from scalemodel.latency import Exponential
from scalemodel.replication import compare_replicas
from scalemodel.topology import RoundTrips
from scalemodel.units import ms

TRIPS = {("us", "eu"): "80 ms", ("us", "ap"): "150 ms", ("eu", "ap"): "210 ms"}
NAMES = ["us", "eu", "ap"]
MATRIX = pd.DataFrame([[0, 80, 150], [80, 0, 210], [150, 210, 0]], NAMES, NAMES)
ROWS = pd.DataFrame({"from": ["us", "us", "eu"], "to": ["eu", "ap", "ap"], "RTT (ms)": [80, 150, 210]})
MILLISECONDS = [1.5, 2.0, 2.5, 30.0]


def frame_of(latency="2 ms", **options):
    return compare_replicas(latency, **{"replicas": 3, "levels": "QUORUM"} | options).to_frame()


@pytest.mark.parametrize(
    "round_trips",
    [
        RoundTrips(TRIPS),
        {pair: pd.Timedelta(text) for pair, text in TRIPS.items()},
        {"us": {"eu": 0.08, "ap": 0.15}, "eu": {"ap": "210ms"}},
        pd.Series(TRIPS),
        MATRIX * ms,
        MATRIX.where(np.triu(MATRIX) > 0) * ms,
        MATRIX.astype(str) + " ms",
        MATRIX.apply(pd.to_timedelta, unit="ms"),
        (MATRIX * ms).rename_axis("region").reset_index(),
        ROWS,
        ROWS.set_axis(["a", "b", "rtt"], axis=1).assign(rtt=list(TRIPS.values())),
    ],
    ids=lambda value: type(value).__name__,
)
def test_each_form_of_round_trips_gives_the_same_table(round_trips):
    pd.testing.assert_frame_equal(frame_of(round_trips=round_trips), frame_of(round_trips=TRIPS))


@pytest.mark.parametrize(
    ("form", "plain"),
    [
        (pd.Series(pd.to_timedelta(MILLISECONDS, unit="ms")), np.array(MILLISECONDS) * ms),
        (pd.Series(MILLISECONDS, name="read_ms"), np.array(MILLISECONDS) * ms),
        ([f"{time} ms" for time in MILLISECONDS], np.array(MILLISECONDS) * ms),
        (pd.Series({0.5: 2, 0.99: 9}, name="read_ms"), {"p50": "2 ms", "p99": 0.009}),
        (scipy.stats.expon(scale=0.002), Exponential(0.002)),
        (pd.Timedelta("2 ms"), 0.002),
    ],
    ids=["durations", "named", "list", "percentiles", "scipy", "one time"],
)
def test_each_form_of_a_latency_gives_the_same_table(form, plain):
    pd.testing.assert_frame_equal(frame_of(form), frame_of(plain))


@pytest.mark.parametrize(
    ("options", "placements"),
    [
        ({"replicas": range(1, 4)}, ["1", "2", "3"]),
        ({"round_trips": "80 ms"}, ["3", "2+1", "3+3", "1+1+1", "3+3+3"]),
        ({"round_trips": TRIPS, "regions": 2}, ["2+1", "3+3"]),
        ({"round_trips": TRIPS, "regions": [3, 1]}, ["3", "1+1+1", "3+3+3"]),
        ({"round_trips": "80 ms", "regions": ["x", "y"], "levels": "LOCAL_QUORUM"}, ["3+3"]),
        ({"round_trips": "80 ms", "replicas": [{"x": 3, "y": 2, "z": 0}, {"y": 3}]}, ["0+3", "3+2"]),
        ({"round_trips": TRIPS, "replicas": [{"eu": 2, "us": 1}, {"us": 1, "eu": 2}]}, ["2+1"]),
        ({"round_trips": TRIPS, "regions": 2, "replicas": [{"eu": 2, "us": 1}, 2]}, ["1+2", "1+1", "2+2"]),
        ({"round_trips": "80 ms", "replicas": pd.Series({"x": 2, "y": 1})}, ["2+1"]),
        ({"replicas": np.array([2, 3]), "levels": 3}, ["3"]),
        ({"levels": ["LOCAL_QUORUM", "quorum"]}, ["3"]),
    ],
    ids=str,
)
def test_the_placements_that_are_compared(options, placements):
    assert list(frame_of(**options)["placement"]) == placements


def test_named_regions_have_their_own_round_trips_and_failures():
    failures = Failures(region={"us": 0.1, "eu": 0.02, "ap": 0.03})
    (row,) = frame_of(round_trips=TRIPS, regions=["ap", "eu"], failures=failures).query("copies == 3").itertuples()
    assert (row.read_p50_ms, row.downtime_min) == pytest.approx((212, 0.03 * 525_960))


def test_levels_are_plain_values_of_one_type():
    numbers = frame_of(levels=[2, (1, 3)])
    assert numbers[["reads", "writes"]].to_numpy().tolist() == [[2, 2], [1, 3]]
    mixed = frame_of(levels=[2, "one/all", {"reads": "ALL", "writes": 1}])
    assert mixed[["reads", "writes"]].to_numpy().tolist() == [["2", "2"], ["ONE", "ALL"], ["ALL", "1"]]
    pd.testing.assert_frame_equal(pd.read_parquet(io.BytesIO(mixed.to_parquet())), mixed)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"round_trips": 80}, 'write "80 ms" or "80 s"'),
        ({"round_trips": {("us", "eu"): 80}}, "from 'us' to 'eu' is 80 without a unit"),
        ({"round_trips": MATRIX}, r"210 without a unit: for milliseconds, pass frame \* sm.units.ms; for seconds"),
        ({"targets": {"write_p99": 20}}, 'write_p99 is 20 without a unit: write "20 ms" or "20 s"'),
        ({"latency": {"p50": 1, "p99": 8}}, "p50 of read_latency is 1 without a unit"),
        ({"latency": {"p50": 0.7, "p99": 5.2}}, "p99 of read_latency is 5.2 without a unit"),
        ({"latency": {"p50": 0.005, "p99": 8}}, "p99 of read_latency is 8 without a unit"),
        ({"round_trips": {("us", "eu"): 65.3}}, "65.3 without a unit"),
        ({"round_trips": RoundTrips({("us", "eu"): 80})}, "80 without a unit"),
        ({"targets": {"stale_after": np.int64(10)}}, "stale_after is 10 without a unit"),
        ({"latency": ROWS}, "one column"),
        ({"regions": 2}, "several regions need round_trips"),
        ({"regions": 4, "round_trips": TRIPS}, "names only 3"),
        ({"regions": ["us", "europe"], "round_trips": TRIPS}, "'europe'.*choose from us, eu, ap"),
        ({"round_trips": {("us", "eu"): 0.08, ("us", "ap"): 0.1}}, "between 'eu' and 'ap': add the pair"),
        ({"round_trips": {"us-eu": "80 ms"}}, "two regions"),
        ({"round_trips": MATRIX.to_numpy()}, "names of regions"),
        ({"levels": "QUORM"}, "did you mean 'QUORUM'"),
        ({"levels": 4}, "no design has enough replicas"),
        ({"levels": [(1, 2, 3)]}, "a pair for reads and writes"),
        ({"replicas": []}, "replicas is empty"),
        ({"replicas": 16}, "from 1 to 15"),
        ({"targets": {"p99": "20 ms"}}, "set 'read_p99', 'write_p99' or both"),
        ({"targets": {"cost": 1000}}, "use a plan's compare"),
        ({"targets": {"availability": 99.99}}, 'did you mean "99.99%"'),
        ({"targets": {"availability": 1e-4}}, "requests are served"),
        ({"targets": {"tolerate": "rack"}}, '"node", "zone" or "region"'),
        ({"spread": "racks"}, "'ring' or 'even'"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_mistake_says_what_to_do(options, message):
    with pytest.raises((InputError, InputTypeError), match=message):
        frame_of(**options)


def test_a_time_of_a_second_or_more_passes_with_its_unit():
    assert frame_of("1.5 s", targets={"read_p99": "3 s"})["holds"].all()
    slow_link = frame_of(round_trips=RoundTrips({("ship", "shore"): "1.5 s"}), regions=2)
    assert list(slow_link["read_p99_ms"]) == pytest.approx([1502, 1502])


def test_a_product_with_a_unit_means_what_it_says():
    stale = {"stale_reads": "1%"}
    products, texts = (
        frame_of({"p50": median, "p99": long}, levels="ONE", targets={"read_p99": long, "stale_after": long} | stale)
        for median, long in [(5 * ms, 1500 * ms), ("5 ms", "1.5 s")]
    )
    pd.testing.assert_frame_equal(products, texts)


def test_placements_in_different_regions_have_different_names():
    placements = [{"us": 2, "eu": 1}, {"us": 2, "ap": 1}, {"eu": 2, "us": 1}, {"ap": 3}]
    designs = compare_replicas("2 ms", replicas=placements, round_trips=TRIPS, levels="QUORUM")
    p99s = designs.to_frame().set_index("placement")["read_p99_ms"].to_dict()
    assert p99s == pytest.approx({"2+1": 82, "2+0+1": 152, "1+2": 82, "0+0+3": 4})
    assert "(us, eu, ap)" in designs.notes[0]


@pytest.mark.parametrize(("with_coordinator", "p99s"), [(True, [2, 5]), (False, [2, 2])])
def test_a_trip_within_a_region_is_added_only_behind_a_coordinator(with_coordinator, p99s):
    trips = (MATRIX + 3 * np.eye(3)) * ms
    frame = frame_of(round_trips=trips, regions=1, levels=["ONE", "QUORUM"], with_coordinator=with_coordinator)
    assert list(frame["read_p99_ms"]) == pytest.approx(p99s)


def test_the_closest_design_misses_its_target_by_the_least():
    options = {"replicas": [3, 5], "spread": "even", "targets": {"availability": "99.9999%"}}
    designs = compare_replicas("2 ms", **options)
    assert "Closest: 5 replicas at QUORUM, which is down 2.6 min" in designs.title
    assert re.findall(r"<tr>\s*<td>([^<]*)", designs._repr_html_())[0] == "5"


@pytest.mark.parametrize(
    ("targets", "lines"),
    [
        (
            None,
            snapshot("""\
Cheapest without stale reads: 3 replicas at QUORUM;
p99 4 ms for reads and 3.6 ms for writes, down 41 min per year\
"""),
        ),
        (
            {"availability": "99.99%"},
            snapshot("""\
Cheapest within the targets: 3 replicas at QUORUM;
p99 4 ms for reads and 3.6 ms for writes, down 41 min per year\
"""),
        ),
        (
            {"availability": "99.999%", "write_p99": "3 ms", "tolerate": "zone"},
            snapshot("""\
No design meets the targets. Closest: 3 replicas at ONE, which allows stale
reads (set the target stale_reads to accept some)\
"""),
        ),
        (
            {"tolerate": "region"},
            snapshot("""\
No design meets the targets. Closest: 3 replicas at QUORUM, which stops with a
region down\
"""),
        ),
    ],
)
def test_the_title_is_the_answer(targets, lines):
    designs = compare_replicas("2 ms", targets=targets)
    assert "\n".join(str(designs).splitlines()[:2]) == lines
    assert (designs.best is None) == designs.title.startswith("No design")
    assert max(map(len, str(designs).splitlines())) <= 80


def test_a_notebook_shows_the_answer_and_few_rows():
    designs = compare_replicas("2 ms", round_trips={("<b>", "$eu"): "80 ms"}, targets={"availability": "99.999%"})
    html = designs._repr_html_()
    assert html.startswith("<p><b>Cheapest within the targets: 3+2 replicas at QUORUM")
    assert re.findall(r"<tr>\s*<td>([^<]*)", html)[:4] == ["3+2", "3", "2+1", "5"]
    assert html.count("<tr>") < 10
    assert "&lt;b&gt;" in html
    assert "a node 0.5%, a zone 0.01%, a region never" in html
    assert str(pickle.loads(pickle.dumps(designs))) == str(designs)


def test_a_query_sees_the_variables_of_its_caller():
    limit = 3  # noqa: F841
    assert list(compare_replicas("2 ms", replicas=3).query("read_p99_ms < @limit")["writes"]) == ["ONE", "QUORUM"]


@pytest.mark.parametrize("regions", [1, 2, (1, 2, 3)], ids=str)
def test_equal_designs_do_not_hide_each_other(regions):
    designs = compare_replicas("2 ms", regions=regions, round_trips="80 ms", targets={"availability": "99.99%"})
    ax = designs.plot()
    ax.figure.draw_without_rendering()
    markers = [line for line in ax.lines if line.get_marker() == "o"]
    assert len(markers) == len(designs.to_frame())
    centres = [line.get_transform().transform(line.get_xydata()[0]) * 72 / ax.figure.dpi for line in markers]
    for (a, first), (b, second) in combinations(zip(markers, centres, strict=True), 2):
        assert np.hypot(*(first - second)) >= (a.get_markersize() + b.get_markersize()) / 2
    labels = [text.get_text() for text in ax.get_legend().get_texts()]
    assert sum(" replicas at " in label for label in labels) == designs.to_frame()["on_frontier"].sum()
    assert sum("(best)" in label for label in labels) == 1
    assert ax.figure.bbox.contains(*ax.get_legend().get_window_extent().min)
    plt.close(ax.figure)
