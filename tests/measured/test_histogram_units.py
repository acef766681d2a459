"""The unit of a Prometheus histogram is named, given or reported as assumed."""

import json

import pytest
from click.testing import CliRunner

from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.measured import read

COUNTS = (100, 600, 900, 1000, 1000)
BOUNDS = (1, 5, 10, 25)
MEAN = (100 * 0.5 + 500 * 3 + 300 * 7.5 + 100 * 17.5) / 1000
"""That of the midpoints."""


def buckets(bounds):
    return zip([*map(str, bounds), "+Inf"], COUNTS, strict=True)


def scrape(name, bounds=BOUNDS):
    lines = [f'{name}_bucket{{le="{le}"}} {count}' for le, count in buckets(bounds)]
    return "\n".join([f"# TYPE {name} histogram", *lines, f"{name}_sum 5500", f"{name}_count 1000", ""])


def openmetrics(name, bounds=BOUNDS):
    return scrape(name, bounds) + "# EOF\n"


def response(name, bounds=BOUNDS):
    labels = {"__name__": f"{name}_bucket"} if name else {}
    factors = (1, 2) if name else (0.125, 0.125)  # a counter, or its rate
    series = [
        {
            "metric": labels | {"le": le},
            "values": [[1790000000 + 60 * step, str(count * factor)] for step, factor in enumerate(factors)],
        }
        for le, count in buckets(bounds)
    ]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": series}})


@pytest.fixture
def saved(tmp_path):
    def save(text):
        (tmp_path / "metrics").write_text(text, encoding="utf-8")
        return tmp_path / "metrics"

    return save


def mean_of(measurement):
    rows = measurement.to_frame().query("count > 0")
    return (rows["latency"] * rows["count"]).sum() / rows["count"].sum()


def unit_notes(measurement):
    return [note for note in measurement.notes if "unit" in note]


each_format = pytest.mark.parametrize("write", [scrape, openmetrics, response])


@each_format
def test_seconds_are_reported_as_assumed(write, saved):
    measurement = read(saved(write("rq_time")))
    assert mean_of(measurement) == pytest.approx(MEAN)
    assert ["--unit" in note for note in unit_notes(measurement)] == [True]


@each_format
@pytest.mark.parametrize(("unit", "seconds"), [("ms", 1e-3), ("ns", 1e-9), ("s", 1), (1e-6, 1e-6)])
def test_a_given_unit_applies(write, unit, seconds, saved):
    measurement = read(saved(write("rq_time")), unit=unit)
    assert mean_of(measurement) / seconds == pytest.approx(MEAN)
    assert not unit_notes(measurement)


@each_format
def test_the_unit_in_a_name_wins(write, saved):
    path = saved(write("took_milliseconds"))
    assert not unit_notes(read(path, unit="ms"))
    measurement = read(path, unit="s")
    assert mean_of(measurement) == pytest.approx(MEAN / 1000)
    assert ["ignored" in note for note in unit_notes(measurement)] == [True]
    with pytest.raises(InputError, match="unknown time unit"):
        read(path, unit="ticks")


@each_format
def test_only_a_bound_that_rules_out_milliseconds_spares_the_note(write, saved):
    assert not unit_notes(read(saved(write("rq_time", (0.005, 0.1, 1, 10)))))
    assert unit_notes(read(saved(write("rq_time", (0.02, 0.1, 1, 10)))))
    assert unit_notes(read(saved(write("rq_time", (0.025, 0.1, 1, 10)))))


@each_format
def test_minutes_in_a_histogram_of_seconds_are_not_questioned(write, saved):
    assert not unit_notes(read(saved(write("backup_seconds", (60, 300, 600, 1200)))))


def test_fit_takes_the_unit_of_a_rate_without_a_name(saved):
    path = str(saved(response("")))
    assert "read as seconds" in " ".join(CliRunner().invoke(main, ["fit", path]).output.replace("#", "").split())
    result = CliRunner().invoke(main, ["fit", path, "--unit", "ms"])
    assert result.exit_code == 0
    assert "--unit" not in result.output


def test_every_histogram_is_offered(saved):
    path = saved(scrape("connect_ms") + scrape("length_ms") + scrape("rq_time"))
    with pytest.raises(InputError, match="connect_ms, length_ms, rq_time"):
        read(path)
    assert "5.5 ms from sum and count" in read(path, metric="rq_time", unit="ms").notes[0]


def test_a_scrape_without_its_final_newline_is_refused_for_that(saved):
    with pytest.raises(InputError, match="newline"):
        read(saved(scrape("took_seconds").rstrip()))
