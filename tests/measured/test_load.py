import numpy as np
import pytest

from scalemodel.latency import Exponential
from scalemodel.measured import Measurement, together
from scalemodel.measured.load import MeasuredLoad
from scalemodel.measured.rows import Rows
from scalemodel.workload import ConstantLoad, DiurnalLoad

HOUR = 3600.0


def requests(load, duration, seed=0, **more):
    times = load.arrivals(duration, seed=seed)
    return Measurement(Exponential(0.01).sample(len(times), seed=seed), times, **more)


@pytest.mark.weekly
def test_nine_of_ten_intervals_contain_the_true_rate():
    loads = [MeasuredLoad(requests(ConstantLoad(50.0), 400.0, seed)) for seed in range(200)]
    held = sum(load.rate.low <= 50 <= load.rate.high for load in loads)
    assert 165 <= held <= 195, held


def test_a_daily_cycle_gives_a_peak_without_widening_the_rate_interval():
    load = MeasuredLoad(requests(DiurnalLoad(5.0, 2.5), 24 * HOUR))
    assert load.peak.low < 2.5 < load.peak.high
    assert load.rate.low < 5 < load.rate.high
    assert load.rate.high - load.rate.low < 0.2, "the course of the day is no error"


@pytest.mark.weekly
def test_an_even_load_has_no_peak():
    found = [MeasuredLoad(requests(ConstantLoad(50.0), 800.0, seed)).peak for seed in range(100)]
    assert sum(peak is not None for peak in found) <= 10


def test_requests_in_flight_follow_littles_law():
    load = MeasuredLoad(requests(ConstantLoad(1000.0), 100.0))
    assert load.in_flight.mean() == pytest.approx(1000 * 0.01, rel=0.02)


@pytest.mark.parametrize(
    ("label", "reads"),
    [
        ("GET /orders", 1),
        ("getCart", 1),
        ("POST /orders/search", 0),
        ("/orders [PUT]", 0),
        ("SELECT update_time", 1),
        ("HTTP Request update", 0),
    ],
)
def test_the_first_verb_of_a_label_classifies_reads_and_writes(label, reads):
    assert MeasuredLoad(requests(ConstantLoad(10.0), 100.0, label=label)).read_fraction.value == reads


def test_labels_without_a_verb_need_a_reads_pattern():
    measured = requests(ConstantLoad(10.0), 100.0, label="Settings page")
    assert MeasuredLoad(measured).read_fraction is None
    assert MeasuredLoad(measured, reads="page").read_fraction.value == 1


def test_latencies_are_taken_from_the_quiet_time():
    fast, slow = (Measurement(np.full(1000, seconds), np.linspace(*span, 1000)) for seconds, span in
                  ((0.01, (0, 100)), (0.5, (100, 110))))  # fmt: skip
    load = MeasuredLoad(together([fast, slow]))
    assert load.at_low_load().percentile(0.99) == pytest.approx((0.01, 0.01))
    assert load.at_low_load("write") is None


def test_insufficient_measurements_are_rejected():
    with pytest.raises(
        ValueError, match="the requests have no timestamps: give a log that has them, such as a JTL file or"
    ):
        MeasuredLoad(Measurement(np.full(1000, 0.01)))
    with pytest.raises(ValueError, match=r"at least 100 requests over a period of time are needed \(got 5\)"):
        MeasuredLoad(Measurement(np.full(5, 0.01), np.arange(5)))
    with pytest.raises(
        ValueError, match=r"reads must be a regular expression \(got '\('\): missing \), unterminated subpattern at"
    ):
        MeasuredLoad(requests(ConstantLoad(10.0), 100.0), reads="(")


def test_times_that_a_spreadsheet_has_rounded_are_refused():
    with pytest.raises(
        ValueError, match="all 500 requests have the same timestamp, possibly rounded by a spreadsheet: export"
    ):
        MeasuredLoad(Measurement(np.full(500, 0.01), np.full(500, 1.79e9)))


def test_dates_as_numbers_of_days_are_refused():
    with pytest.raises(
        ValueError, match=r"the timestamps are spreadsheet dates \(days since 1900\): export that column as text"
    ):
        MeasuredLoad(Measurement(np.full(500, 0.01), 45_997.24 + np.arange(500) / 864_000))


@pytest.mark.parametrize(("step", "every", "told"), [(60, 0.1, "1 min"), (3600, 20, "1 h"), (10_000, 20, "2.8 h")])
def test_timestamps_rounded_by_a_spreadsheet_still_give_the_rate(step, every, told):
    """10,000 requests, one every 0.1 s, take 16.7 min, and not the 17 s that remain of 17 moments."""
    began = 1_766_000_000 + every * np.arange(10_000)
    load = MeasuredLoad(Measurement(np.full(10_000, 0.01), np.floor(began / step) * step))
    assert load.rate.value == pytest.approx(1 / every, rel=0.02)
    assert not len(load.pauses)
    assert load.notes == (f"the timestamps are rounded to {told}, so rates are averaged over that interval",)


def test_two_timestamps_in_whole_minutes_are_too_coarse_for_a_rate():
    times = np.repeat([60.0, 120.0], 100)
    with pytest.raises(
        ValueError, match="the timestamps are rounded to 1 min, too coarse for such a short test: export that"
    ):
        MeasuredLoad(Measurement(np.full(200, 0.01), times))


@pytest.mark.weekly
def test_many_requests_whose_times_are_whole_minutes():
    """Beyond 2 million they are gathered, and keep their minutes: 2.4 million in 4 min are 10,000 a second."""
    times = 60.0 * (np.arange(2_400_000) // 600_000)
    assert MeasuredLoad(Measurement(np.full(len(times), 0.01), times)).rate.value == pytest.approx(10_000)


@pytest.mark.parametrize("steps", [10, 97, 100, 1000])
def test_a_constant_rate_that_was_counted_in_steps_has_no_peak(steps):
    time = 1_700_000_000 + 60.0 * np.arange(steps)
    counted = Measurement.of([Rows(0.01, 0.01, time, count=6000.0, step=60.0)])
    load = MeasuredLoad(counted)
    assert load.peak is None
    assert load.rates == pytest.approx(np.full(len(load.rates), 100.0))
    assert load.measured.requests >= 0.7 * counted.requests
