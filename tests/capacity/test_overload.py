"""A queue that grows above capacity: by hand, against requests that stand in line, and with recorded loads."""

import math

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from outside_data import dataset
from reference.overload import one_by_one, stand_in_line

from scalemodel.capacity.overload import fluid_queue, overloaded
from scalemodel.units import days, hours, minutes
from scalemodel.workload import ConstantLoad, DiurnalLoad, EmpiricalLoad, SpikeLoad, Workload

INF = math.inf
HOUR = SpikeLoad(700.0, at=7 * hours, duration=1 * hours, factor=2.0)  # 1400 for an hour


def test_an_hour_above_capacity_by_hand():
    answer = overloaded(HOUR, 1000)
    assert answer.growth == pytest.approx(400)
    assert answer.queue.max() == pytest.approx(400 * hours)
    assert answer.longest_wait == pytest.approx(1440)
    assert answer.recovery == pytest.approx(400 / 300 * hours)
    assert answer.overloaded == pytest.approx((1 + 4 / 3) * hours)
    slow = 1400 * (hours - 1000 / 400) + 700 * (4 / 3 * hours - 1000 / 300)
    assert answer.slow_share == pytest.approx(slow / HOUR.requests(0, days))
    assert answer.refused_share == 0
    assert answer.title == "Overloaded for 2.3 h, including 1.3 h to drain the backlog: the longest wait is 24 min"


def test_the_worst_of_several_peaks_determines_the_recovery():
    twice = SpikeLoad(HOUR, at=20 * hours, duration=5 * minutes, factor=2.0)
    assert overloaded(twice, 1000).recovery == pytest.approx(400 / 300 * hours)


@pytest.mark.parametrize("limits", [{"queue": 5000}, {"timeout": 5.0}, {"queue": 5000, "timeout": 60}])
def test_limits_turn_away_what_is_above_capacity(limits):
    answer = overloaded(HOUR, 1000, **limits)
    assert answer.longest_wait == pytest.approx(5)
    assert answer.refused.sum() == pytest.approx(400 * hours - 5000)
    assert answer.recovery == pytest.approx(5000 / 300)
    assert "including 17 s to drain the backlog: the longest wait is 5 s and " in answer.title


def test_no_queue_below_capacity_and_no_end_above():
    calm = overloaded(Workload(900), 1000)
    assert calm.title == snapshot("The load stays within capacity")
    assert (calm.longest_wait, calm.recovery, calm.slow_share, calm.growth) == (0, 0, 0, 0)
    assert overloaded(1000, 1000).overloaded == 0
    flood = overloaded(1100, 1000, stop=1 * hours)
    assert flood.recovery == INF
    assert flood.longest_wait == pytest.approx(360)
    assert flood.title == "Overloaded for 1 h, with a backlog left at the end: the longest wait is 6 min"


def test_a_wave_above_capacity_equals_its_integral():
    load = DiurnalLoad(1000, 1.5)
    answer = overloaded(load, 1200)
    half = math.acos(0.4) / (2 * math.pi) * days  # the load is above 1200 from 14:00 - half to 14:00 + half
    most = load.requests(14 * hours - half, 14 * hours + half) - 1200 * 2 * half
    assert answer.queue.max() == pytest.approx(most, rel=1e-4)
    assert answer.longest_wait == pytest.approx(most / 1200, rel=1e-4)


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("limits", [(INF, INF), (40.0, INF), (INF, 7.0), (INF, 21.0)])
@pytest.mark.parametrize("seed", range(5))
def test_fluid_queue_matches_discrete_requests_under_changing_capacity(limits, seed):
    """Steps of any load and capacity: here both change every 10 s."""
    rng = np.random.default_rng(seed)
    load, capacity = rng.integers(0, 16, 12).astype(float), rng.integers(4, 12, 12).astype(float)
    times = np.arange(13) * 10.0
    step = 0.02
    ticks = round(10 / step)
    served, lost = stand_in_line(np.repeat(load, ticks).tolist(), np.repeat(capacity, ticks).tolist(), step, *limits)
    answer = fluid_queue(times, load * 10, capacity, *limits, slow=2.0)
    total = load.sum() * 10
    assert answer.refused.sum() == pytest.approx(lost, abs=0.003 * total)
    assert answer.longest_wait == pytest.approx(max(wait for _, wait, _ in served), abs=3 * step)
    slow = sum(amount for _, wait, amount in served if wait > 2)
    assert answer.slow_share == pytest.approx(slow / total, abs=0.01)
    came, waited = (np.array(column) for column in list(zip(*served, strict=True))[:2])
    known = np.interp(came, answer.times, answer.waits)
    assert np.abs(known - waited).mean() < 0.05


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("limits", [(INF, INF), (3000, INF), (INF, 4.0)])
def test_equals_a_simulation_of_many_requests(limits):
    load = SpikeLoad(800.0, at=60, duration=60, factor=1.6, period=300)
    waits = one_by_one(load.arrivals(300, seed=3).tolist(), 1000, *limits)
    answer = overloaded(load, 1000, queue=limits[0], timeout=limits[1], slow=1.0)
    assert answer.refused_share == pytest.approx(waits.count(None) / len(waits), abs=0.004)
    served = [wait for wait in waits if wait is not None]
    assert answer.longest_wait == pytest.approx(max(served), rel=0.05)
    assert answer.slow_share == pytest.approx(sum(wait > 1 for wait in served) / len(waits), abs=0.01)


def test_tables_and_picture():
    answer = overloaded(HOUR, 1000, timeout=30)
    figures = answer.to_frame().set_index("quantity")["value"]
    assert figures["longest wait"] == pytest.approx(30)
    assert answer.refused.sum() / figures["requests"] == pytest.approx(figures["turned away"])
    ax = answer.plot()
    assert [text.get_text() for text in ax.get_legend().get_texts()] == ["load", "capacity", "overloaded"]
    assert len(overloaded(10, 1000).plot().get_legend().get_texts()) == 2


@pytest.mark.weekly
def test_recorded_loads():
    recorded = pd.read_csv(dataset("nab_elb"), parse_dates=["timestamp"])
    load = EmpiricalLoad(recorded["timestamp"].to_numpy(), recorded["value"] / (5 * minutes))
    assert load.peak_to_mean == pytest.approx(10.6, abs=0.1)
    answer = overloaded(load, 3 * load.mean())
    queue = 0.0
    longest = 0.0
    edges = np.append(load.times, load.period)
    for rate, width in zip(load.rates, np.diff(edges), strict=True):
        queue = max(queue + (rate - 3 * load.mean()) * width, 0)
        longest = max(longest, queue)
    assert answer.queue.max() == pytest.approx(longest)


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (lambda: overloaded(1, 0), r"capacity must .*got 0"),
        (lambda: overloaded(0, 1), "no requests arrive between start and stop"),
        (lambda: overloaded(HOUR, 1, start=5, stop=5), r"stop must be later than start \(got start=5, stop=5\)"),
        (lambda: overloaded(HOUR, 1, timeout=-1), r"timeout must .*got -1"),
        (lambda: overloaded(HOUR, 1, queue=math.nan), r"queue must .*got nan"),
        (lambda: overloaded(ConstantLoad(1), 1, slow=-1), r"slow must .*got -1"),
    ],
)
def test_bad_overload(make, says):
    with pytest.raises(ValueError, match=says):
        make()
