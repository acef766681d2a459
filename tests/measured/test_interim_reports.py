"""Reporting an attack of vegeta more often does not change it."""

import json

import pytest

from scalemodel.measured import read

RATE = 50


def report(seconds, fraction=".586294688"):
    """Return the report of the first seconds of an attack."""
    milliseconds = {"mean": 14, "50th": 12, "90th": 19, "95th": 21, "99th": 26, "max": 35, "min": 10}
    end = f"2026-05-04T10:00:{seconds:02}{fraction}Z"
    fields = {
        "latencies": {"total": 14 * 10**6 * RATE * seconds} | {name: ms * 10**6 for name, ms in milliseconds.items()},
        "bytes_in": {"total": 0, "mean": 0},
        "bytes_out": {"total": 0, "mean": 0},
        "earliest": f"2026-05-04T10:00:00{fraction}Z",
        "latest": end,
        "end": end,
        "duration": seconds * 10**9,
        "wait": 0,
        "requests": RATE * seconds,
        "rate": RATE,
        "throughput": RATE,
        "success": 1,
        "status_codes": {"204": RATE * seconds},
        "errors": [],
    }
    return json.dumps(fields) + "\n"


@pytest.fixture
def measured(tmp_path):
    def read_reports(*reports):
        (tmp_path / "attack.json").write_text("".join(reports), encoding="utf-8")
        return read(tmp_path / "attack.json")

    return read_reports


@pytest.mark.parametrize("seconds", [range(1, 11), (5, 10), (10, 5), (10,)], ids=str)
def test_an_attack_counts_once(seconds, measured):
    measurement = measured(*map(report, seconds))
    assert (measurement.requests, measurement.duration) == pytest.approx((10 * RATE, 10))
    assert any("interim" in note for note in measurement.notes) == (len(seconds) > 1)


def test_simultaneous_attacks_are_added_without_their_interim_reports(measured):
    measurement = measured(report(5), report(5, ".587"), report(10), report(10, ".587"))
    assert (measurement.requests, measurement.duration) == pytest.approx((20 * RATE, 10), rel=1e-3)


def test_a_start_in_whole_seconds_identifies_no_attack(measured):
    assert measured(report(5, ""), report(10, "")).requests == pytest.approx(15 * RATE)


def test_an_exact_copy_keeps_its_note(measured):
    measurement = measured(report(10), report(10))
    assert measurement.requests == pytest.approx(10 * RATE)
    assert measurement.notes == measured(report(10, ""), report(10, "")).notes != ()
