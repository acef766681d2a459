"""The comparison of a plan with the samples behind its observation, and the warnings where they contradict it."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
lazy import pandas as pd

from ....display import format_bytes, format_count, format_share, format_time
from ....units import days, hours
from ...cluster_model.state.corrections import LATENCY_KEYS
from ...cluster_model.state.resources import OBSERVED_KEYS
from ...cluster_model.state.state import p99_seconds
from ...cluster_model.wording.calibration_notes import CalibratedComponent
from ...wording.text import joined, listed
lazy from ....measured.sampled_week import SampledWeek

type LazySampledWeek = SampledWeek  # in a field, the name itself would be imported at once

MEASUREMENT_NAMES = {
    "cpu": "CPU",
    "read_p99": "read p99",
    "write_p99": "write p99",
    "iops": "IOPS",
    "disk_bandwidth": "disk bandwidth",
    "network": "network traffic",
    "connections": "connection count",
}
"""The measurements whose samples are compared with the plan."""

MAX_NAMED_PERIODS = 2
"""The periods of the day that a warning names."""

MAX_EQUAL_RATIO = 1.02
"""A design whose figure is within this factor of the reading counts as the observed one."""


@dataclass(frozen=True, eq=False)
class SampleCheck:
    """One measurement of a component, over its last weeks.

    Attributes
    ----------
    component : CalibratedComponent
    key : str
        The key of [observed].
    week : SampledWeek
    peak_ratio : float
        The planned peak as a multiple of the observed rate.
    planned_value : float, optional
        The utilisation or the latency of the planned design at the observed rate.
    target : float, optional
        The limit on `planned_value`.
    """

    component: CalibratedComponent
    key: str
    week: LazySampledWeek
    peak_ratio: float
    planned_value: float | None
    target: float | None

    @property
    def name(self) -> str:
        """The measurement, with its component."""
        return MEASUREMENT_NAMES[self.key] + self.component.of_name

    @property
    def peak_share(self) -> float:
        """The `peak_ratio`, as far as the reading covers it."""
        return min(self.peak_ratio, 1.0)

    @property
    def peak_value(self) -> float:
        """What the reading gives for the peak."""
        return self.week.expected(self.key, self.peak_share * self.week.reading("rate"))

    @property
    def limit(self) -> float:
        """The measured value at which the planned design reaches its target."""
        if self.target is None or not self.planned_value:
            return math.inf
        return self.target * self.week.reading(self.key) / self.planned_value

    @property
    def is_other_design(self) -> bool:
        """Whether the plan's figure at the observed rate differs from the reading."""
        if not self.planned_value:
            return False
        return abs(math.log(self.planned_value / self.week.reading(self.key))) > math.log(MAX_EQUAL_RATIO)

    @cached_property
    def excess(self) -> pd.Series:
        """The samples that contradict the plan. A limit that the peak itself exceeds is left to the verdict."""
        planned_peak_value = self.week.expected(self.key, self.peak_ratio * self.week.reading("rate"))
        limit = self.limit if planned_peak_value <= self.limit else math.inf
        return self.week.excess(self.key, self.peak_share * self.week.reading("rate"), limit)

    @property
    def days_covered(self) -> int:
        """The days from the oldest sample that counts."""
        return int(self.week.days_of(self.excess).max(initial=self.week.days_ago.max())) + 1

    @cached_property
    def rise(self) -> float:
        """The share by which the last day exceeds the day of the reading at equal rates, or 0."""
        return self.week.rise(self.key)

    @property
    def has_recurring_excess(self) -> bool:
        """Whether there is an excess that a rise in the last two days does not explain."""
        days_ago = self.week.days_of(self.excess)
        return len(days_ago) > 0 and (not self.rise or bool(days_ago.max() > 1))

    @property
    def level_under_load(self) -> float | None:
        """What the samples above the limit reached on two days, at more than the median rate. None if they did not.

        A job that runs in the quiet hours, such as a nightly backup, therefore does not count.
        """
        if not self.has_recurring_excess:
            return None
        rates = self.week.samples["rate"]
        is_loaded = rates.reindex(self.excess.index) > rates.median()
        samples = self.excess[is_loaded & (self.excess > self.limit)]
        daily_peaks = samples.groupby(self.week.days_of(samples)).max()
        return float(daily_peaks.nlargest(2).iloc[-1]) if len(daily_peaks) >= 2 else None

    @property
    def level_after_rise(self) -> float | None:
        """The reading if the `rise` of the last day lasts; None without one. A CPU is at most saturated."""
        level = (1 + self.rise) * self.week.reading(self.key)
        return min(level, 1.0 if self.key == "cpu" else math.inf) if self.rise else None

    def text_of(self, value: float) -> str:
        """Write a value of the measurement with its unit."""
        if self.key in ("disk_bandwidth", "network"):
            return f"{format_bytes(value, decimal=True)}/s"
        return format_count(value) if self.key in ("iops", "connections") else self._figure_text(value)

    def _figure_text(self, figure: float) -> str:
        if self.key in LATENCY_KEYS:
            return format_time(figure)
        return format_share(round(figure, 2 if figure >= 0.1 else 3))

    @property
    def excess_text(self) -> str:
        """Say when the samples contradict the plan, and what they reached on two days."""
        periods, samples = _usual_periods(self.excess, self.week)
        daily_peaks = samples.groupby(self.week.days_of(samples)).max()
        level = float(daily_peaks.nlargest(2).iloc[-1])
        when = joined(periods, f"on {len(daily_peaks)} of the last {self.days_covered} days")
        peak_rate = format_count(self.peak_share * self.component.calibration.design.rate)
        sentences = [
            f"the {self.name} was higher than the plan assumes {when}.",
            f"It reached {self.text_of(level)}, against {self.text_of(self.peak_value)} at {peak_rate} requests/s.",
        ]
        if self.is_other_design and self.planned_value and math.isfinite(self.planned_value):
            figure = self._figure_text(level * self.planned_value / self.week.reading(self.key))
            quantity = figure if self.key in LATENCY_KEYS else f"a utilisation of {figure}"
            sentences.append(f"In the planned design, that is {quantity}.")
        if self.target is not None and level > self.limit:
            sentences.append(f"That exceeds the limit of {self._figure_text(self.target)}.")
        return joined(*sentences)

    @property
    def rise_text(self) -> str:
        """Say by how much the last day exceeds the day of the reading."""
        day = self.week.used(self.key).index[-1]
        return (
            f"at equal rates, the {self.name} was {self.rise:.0%} higher in the last 24 hours than on "
            f"{day.day_name()}, which gave the reading of {self.text_of(self.week.reading(self.key))}."
        )


def sample_checks(planned: Any, component: CalibratedComponent, peak_rate: float) -> Iterator[SampleCheck]:
    """Yield a check for each measurement in use that was taken from Series with times.

    `planned` is the planner's model of a cluster or of a system, and `peak_rate` is today's peak of the component.
    """
    limits = {target.metric.name: target.limit for target in planned.targets if target.subject == component.name}
    peak_ratio = peak_rate / component.calibration.design.rate
    for key in MEASUREMENT_NAMES:
        value = component.sampled.get(key)
        if value and value.week is not None and component.calibration.of(key) is not None:
            target = limits.get(key) if key in LATENCY_KEYS else limits.get("utilisation") or 1.0
            yield SampleCheck(component, key, value.week, peak_ratio, _planned_value(planned, component, key), target)


def _planned_value(planned: Any, component: CalibratedComponent, key: str) -> float | None:
    rate = component.calibration.design.rate
    if component.model is None:  # a pool, whose utilisation is proportional to its rate
        pool_state = planned.state_of(component.name, planned.demand.at_peak)
        peak_rate = pool_state.rate(component.name)
        return float(pool_state.utilisation(component.name) * rate / peak_rate) if peak_rate else None
    state = component.model.under(rate)
    if key in LATENCY_KEYS:
        seconds = p99_seconds(state, LATENCY_KEYS[key])
        return seconds if math.isfinite(seconds) else None
    return max((use for name, use in state.resources.items() if OBSERVED_KEYS.get(name) == key), default=None)


def sample_warnings(checks: Sequence[SampleCheck]) -> list[str]:
    """Return a warning for each contradiction. The last of each kind says what to do."""
    excesses = [f"Warning: {check.excess_text}" for check in checks if check.has_recurring_excess]
    if excesses:
        excesses[-1] += (
            " The size and the forecast leave this out. If the highest rate is a batch job, pass the rate without it."
            " Check also that the Series have the same time zone."
        )
    rises = [f"Warning: {check.rise_text}" for check in checks if check.rise]
    if rises:
        rises[-1] += " If that will last, pass only the samples since the change."
    return excesses + rises


def _usual_periods(excess: pd.Series, week: SampledWeek) -> tuple[str, pd.Series]:
    """Name the periods of the day with the highest excess, and return the samples in them.

    Hours with an excess on a single day count only if no hour has one on two days.
    """
    if week.step >= days / 2:
        return "", excess
    slot_hours = math.ceil(week.step / hours)
    slot_count = math.ceil(24 / slot_hours)
    first_hour = week.samples.index[-1].hour % slot_hours
    slots = np.asarray((pd.DatetimeIndex(excess.index).hour - first_hour) % 24 // slot_hours)
    day_counts = pd.Series(week.days_of(excess)).groupby(slots).nunique()
    usual_slots = set(day_counts.index[day_counts >= min(day_counts.max(), 2)])
    if len(usual_slots) == slot_count:
        return "at all hours", excess
    periods = []
    for start in sorted(slot for slot in usual_slots if (slot - 1) % slot_count not in usual_slots):
        period = [start]
        while (next_slot := (period[-1] + 1) % slot_count) in usual_slots:
            period.append(next_slot)
        periods.append(period)
    periods.sort(key=lambda period: -excess[np.isin(slots, period)].max())
    periods = sorted(periods[:MAX_NAMED_PERIODS])

    def clock(slot: int) -> str:
        return f"{(first_hour + slot * slot_hours) % 24:02}:00"

    text = listed([f"from {clock(period[0])} to {clock(period[-1] + 1)}" for period in periods])
    return joined(text, excess.index[-1].tzname() or ""), excess[np.isin(slots, np.concatenate(periods))]
