"""The rows of a log of outages, as trackers export them and people type them."""

import pandas as pd
import pytest

from scalemodel.availability import read_outages
from scalemodel.errors import InputError
from scalemodel.units import hours

PERIOD = {"start": "2026-01-01", "end": "2026-07-01"}
TIMES = ("2026-02-03 09:00", "2026-02-03 15:00")
ONE = ("db-3", *TIMES)


def frame(rows):
    return pd.DataFrame(rows, columns=["node", "start", "end"])


def hours_down(log):
    """The downtime of all nodes together."""
    return pytest.approx(log._states.share_down * log.nodes * log.period / hours)


@pytest.fixture(params=["file", "frame"])
def read(request, tmp_path):
    def read(text, nodes=12):
        source = tmp_path / "log.csv"
        source.write_text(text, encoding="utf-8")
        if request.param == "frame":
            source = pd.read_csv(source, sep=";" if ";" in text.splitlines()[0] else ",", keep_default_na=False)
        return read_outages(source, nodes, **PERIOD)

    return read


@pytest.mark.parametrize(
    ("rows", "total_hours", "note"),
    [
        ([("db-3", TIMES[0], None), ONE], 6, None),
        (
            [ONE, ("db-3", "2026-06-10", None)],
            6 + 21 * 24,
            "Rows without an end, which last until the end of the period: 1.",
        ),
        ([("a", "2026-01-05", "2026-03-06"), ("b", "2026-05-22", None)], (60 + 40) * 24, "Rows without an end"),
        (
            [ONE, ("a", "2026-03-01", "2026-04-12")],
            6 + 42 * 24,
            "Most of the downtime is one outage of 'a', which lasted 42",
        ),
        ([ONE, ("a", "2026-03-01", "2027-03-01")], 6 + 122 * 24, "Most of the downtime is one outage of 'a'"),
        ([("a", "2026-03-01", "2026-03-02"), ("b", "2026-04-01", "2026-04-02")], 48, None),
        ([ONE, ("a", TIMES[0], TIMES[0])], 6, "Rows without a length, which were left out: 1."),
        (
            [ONE, ("a", "2025-12-31", "2026-01-01"), ("b", "2026-07-01", None)],
            6,
            "outside the period, which were left out: 2.",
        ),
    ],
    ids=["closed later", "open", "open like a repair", "repair", "wrong year", "days", "instant", "outside"],
)
def test_the_length_that_the_log_shows_counts(rows, total_hours, note):
    log = read_outages(frame(rows), 12, **PERIOD)
    assert hours_down(log) == total_hours
    *notes, defaults = log.notes
    assert "default" in defaults
    assert any(note in line for line in notes) if note else not notes


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        ([ONE, ("db-3", "2026-01-10 22:00", None)], "'db-3' in row 2 has no end, but a later outage of that node"),
        ([("a", "2026-06-20", None), ("a, b", "2026-06-25", "2026-06-26")], "'a' in row 1 has no end, but a later"),
        ([ONE, ("a", "2026-05-31", None)], "'a' in row 2 has had no end for over 30 days"),
        ([ONE, ("a, b", "2025-05-01", None), ("c", "2026-05-01", None)], r"'a' in row 2 .*the log has 2 such rows"),
        (
            [("a", "2026-03-01", "2026-03-02"), ("b", "2026-04-01", "2026-04-01")],
            "'b' in row 2 .* add the times of day",
        ),
        (
            [("a", TIMES[0], TIMES[0]), ("b", TIMES[1], TIMES[1]), ("c", "2025-01-01", "2025-01-02")],
            "ends as it starts",
        ),
        *(([ONE, (name, *TIMES)], "row 2 names a range") for name in ("db[1-6]", "db-[1,3]", "db[01:06]", "db{1..6}")),
        ([("a", "09:00", "15:00")], "times of day, but no dates"),
    ],
)
def test_an_outage_of_unknown_length_or_nodes_is_refused(rows, message):
    with pytest.raises(InputError, match=message):
        read_outages(frame(rows), 12, **PERIOD)


@pytest.mark.parametrize(
    "cell", ["db1, db2", "db1;db2;", "db1\ndb2", ["db1", "db2"], "['db1', 'db2']", "['db1' 'db2']", "[db1, db2]"]
)
def test_a_row_with_several_nodes_is_an_outage_of_each(cell):
    log = read_outages(frame([(cell, *TIMES), ('["db1"]', *TIMES)]), ["db1", "db2", "db3"], **PERIOD)
    assert log.to_frame()["replayed_min"][1] == pytest.approx(360 * 365.25 / 181)
    assert log.notes[0] == "Rows with several nodes, which count for each: 1."


@pytest.mark.parametrize("name", ["db 1", "[fd00::1]:9100", "[2001:db8::1]", "db1 (rack 3, top)", '{host="a",job="b"}'])
def test_a_name_with_signs_is_one_node(name):
    assert hours_down(read_outages(frame([(name, *TIMES)]), 12, **PERIOD)) == 6
    assert hours_down(read_outages(frame([(f"{name}, b", *TIMES)]), [name, "b"], **PERIOD)) == 12


@pytest.mark.parametrize("name", ["rack 1, slot 2", "db[1-6]"])
def test_a_stated_name_is_one_node(name):
    assert hours_down(read_outages(frame([(name, *TIMES)]), [name, "b"], **PERIOD)) == 6


@pytest.mark.parametrize(("node", "other"), [("host", "name"), ("name", "address"), ("name", "cause")])
def test_the_name_of_an_incident_is_no_node(node, other):
    rows = pd.DataFrame({other: "Power loss", node: ["a", "b"], "start": TIMES[0], "end": TIMES[1]})
    assert read_outages(rows, 12, **PERIOD).outages == 2


@pytest.mark.parametrize(
    "text",
    [
        "NodeName,TimeStart,TimeEnd\nb,2026-06-30T00:00:00,Unknown\na,2026-02-03T09:00:00,2026-02-03T15:00:00",
        "Time,Recovery time,Host\n2026-02-03 09:00:00 AM,2026-02-03 03:00:00 PM,a\n2026-06-30 12:00:00 AM,,b",
        "Host,Created,Resolved\nb,30/Jun/26 12:00 AM,ongoing\na,03/Feb/26 9:00 AM,03/Feb/26 3:00 PM",
        "host,opened_at,closed_at\na,2026-02-03 09:00,2026-02-03 15:00\nb,2026-06-30 00:00,Ongoing",
        "host,created,start,end\na,2026-01-01,2026-02-03 09:00,2026-02-03 15:00\nb,2026-01-01,2026-06-30,",
        "node,created,start_date,end_date,closed\na,2026-02-04,2026-02-03 09:00,2026-02-03 15:00,2026-02-09\n"
        "b,2026-06-29,2026-06-30,,",
        "node,date,start,end\na,2026-02-03,09:00,15:00\nb,2026-03-30,00:00,24:00",
        "node,date,start,end\na,2026-02-03,09:00,15:00\nb,2026-06-30,00:00,",
        "node;date;start;end\na;03.02.2026;21:00;03:00\nb;30.06.2026;00:00;",
        "node,Start Date,Start Time,End Date,End Time\na,2026-02-03,9:00,,12:00\nb,2026-06-01,9:00,2026-06-02,12:00",
        "node,start,end\na,2026-02-03 09:00,15:00\nb,2026-06-30 00:00,",
        "node,start,end,comment\na,2026-02-03 09:00,2026-02-03 15:00\nb,2026-06-30 00:00",
        "node,start,end\nb,2026-06-30 00:00\nb,2026-06-30 00:00\na,2026-02-03 09:00,2026-02-03 15:00",
        "node,start,end\na,2026-02-03 09:00,2026-02-03 15:00\nnode,start,end\nb,2026-06-30,\nTotal,,",
    ],
)
def test_an_export_is_read(text, read):
    log = read(text)
    assert (log.outages, hours_down(log)) == (2, 30)


def test_an_end_on_the_next_day_is_counted(read):
    log = read("node,date,start,end\na,2026-02-03,23:00,01:00\nb,2026-02-05,01:00,03:00")
    assert log.notes[0] == "Rows with an earlier time of day as their end, which end on the next day: 1."
    with pytest.raises(InputError, match="row 2 of the log has no date"):
        read("node,date,start,end\na,2026-02-03,23:00,01:00\nb,,01:00,03:00")


@pytest.mark.parametrize("period", [{"start": "10:00", "end": "23:00"}, {"start": 10 * hours, "end": 23 * hours}])
def test_the_period_of_one_day_can_be_times_of_day(period):
    rows = pd.DataFrame({"node": ["a", "b"], "date": "2026-02-03", "start": "09:00", "end": ["12:00", "11:00"]})
    log = read_outages(rows, 12, **period)
    assert (log.period, hours_down(log)) == (13 * hours, 3)
    with pytest.raises(InputError, match="several dates, so start and end need theirs"):
        read_outages(rows.assign(date=["2026-02-03", "2026-02-04"]), 12, **period)


@pytest.mark.parametrize(("nodes", "outages"), [(("1,0", "2,0"), 2), (("1,0", "2"), 3), (("1,2", "3,4"), 4)])
def test_numbers_with_a_decimal_comma_are_no_lists(nodes, outages):
    assert read_outages(frame([(node, *TIMES) for node in nodes]), 12, **PERIOD).outages == outages


def test_the_column_with_the_stated_names_is_the_node(read):
    text = "name,host,start,end\n" + "\n".join(",".join([name, f"10.0.0.{i}", *TIMES]) for i, name in enumerate("ab"))
    assert read(text, ["a", "b", "c"]).outages == read(text, ["10.0.0.0", "10.0.0.1"]).outages == 2


def test_the_rows_of_a_file_keep_their_numbers(tmp_path):
    row = ",".join(ONE)
    (path := tmp_path / "log.csv").write_text(f"node,start,end\n{row},\n{row}, \n```\n", encoding="utf-8")
    assert hours_down(read_outages(path, 12, **PERIOD)) == 6
    path.write_text(f"node,start,end\n{row}\n{row}\n{row},x\n", encoding="utf-8")
    with pytest.raises(InputError, match="row 3 has 4 fields"):
        read_outages(path, 12, **PERIOD)


def test_the_notes_are_shown_as_text():
    log = read_outages(frame([("<b>$a$", *TIMES), ("c", TIMES[0], "2026-02-03 10:00")]), 12, **PERIOD)
    assert str(log).endswith("\n".join(log.notes))
    assert "one outage of '&lt;b&gt;<span>$</span>a" in log._repr_html_().replace("&#x27;", "'")
