"""Settings of breakers weighed on calls whose outages are known."""

import numpy as np
import pandas as pd
import pytest

from scalemodel.resilience.breaker_tuning import tune
from scalemodel.resilience.breakers import Consecutive, Hystrix, Resilience4j
from scalemodel.resilience.recorded_calls import replay

OUTAGES = [(600, 660), (1800, 1830)]


def recorded(seed=1, seconds=3600, rate=20):
    random = np.random.default_rng(seed)
    time = np.sort(random.integers(0, 1000 * seconds, seconds * rate)) / 1000
    down = np.any([(start <= time) & (time < end) for start, end in OUTAGES], axis=0)
    return {"time": time, "duration": 0.05, "ok": random.random(time.size) > np.where(down, 0.9, 0.02)}


def test_tuning_trades_detection_time_against_false_openings():
    nervous, careful = Consecutive(2, wait=5.0), Resilience4j(size=1000, minimum_calls=1000, wait=5.0)
    tuning = tune(recorded(), OUTAGES, [nervous, Resilience4j(size=20, minimum_calls=20, wait=5.0), careful])
    assert tuning.false_openings[0] > 5
    assert tuning.undetected[0] < tuning.undetected[1] < 3 < tuning.undetected[2]
    assert tuning.best.size == 20
    assert tuning.to_frame().undetected[0] == tuning.undetected[1]


def test_numbers_are_those_of_the_replay():
    calls, breaker = recorded(), Consecutive(2, wait=5.0)
    answer = replay(calls, breaker)
    well = ~np.any([(start <= answer.time) & (answer.time < end) for start, end in OUTAGES], axis=0)
    tuning = tune(calls, OUTAGES, [breaker])
    assert tuning.refused[0] == (~answer.permitted & answer.ok).sum()
    assert tuning.wasted[0] == (answer.permitted & ~answer.ok & ~well).sum()
    assert tuning.false_openings[0] == (answer.permitted & (answer.state == "open") & well).sum()
    first = [answer.time[(answer.time >= start) & (answer.state != "closed")].iloc[0] - start for start, _ in OUTAGES]
    assert tuning.undetected[0] == pytest.approx(np.mean(first))


def test_a_log_with_dates_is_the_same():
    calls, breaker = recorded(seconds=1000), Consecutive(2, wait=5.0)
    begin = pd.Timestamp("2024-01-01", tz="UTC")
    dated = calls | {"time": begin + pd.to_timedelta(calls["time"], unit="s")}
    outage = [begin + pd.Timedelta(at, "s") for at in OUTAGES[0]]
    assert tune(dated, [outage], [breaker]).title == tune(calls, OUTAGES[:1], [breaker]).title


def test_a_longer_wait_rejects_more_good_calls_and_permits_fewer_bad_ones():
    soon, later, late = (Resilience4j(size=20, minimum_calls=20, wait=wait) for wait in (0.5, 5.0, 300.0))
    tuning = tune(recorded(), OUTAGES, [soon, later, late])
    assert tuning.wasted[0] > tuning.wasted[1] > tuning.wasted[2]
    assert tuning.refused[0] < tuning.refused[1] < tuning.refused[2]
    assert tuning.best == later


def test_a_quiet_log_has_only_false_openings():
    tuning = tune(recorded(seconds=500), breakers=[Hystrix(), Consecutive(1)])
    assert tuning.title == "The best of 2 breakers has no false openings"
    assert tuning.best == Hystrix()
    assert len(tune(recorded(seconds=100)).breakers) == 96


@pytest.mark.parametrize(
    ("outages", "breakers", "says"),
    [
        ([(5, 5)], None, r"an outage must start before it ends \(got 5 to 5 s\)"),
        ([5], None, r"an outage must be a pair of start and end in seconds \(got 5\)"),
        ([], [], "there is no breaker to try"),
        ([], ["hystrix"], "there is no breaker to try"),
    ],
)
def test_invalid_input_is_rejected(outages, breakers, says):
    with pytest.raises((TypeError, ValueError), match=says):
        tune(recorded(seconds=1), outages, breakers)
