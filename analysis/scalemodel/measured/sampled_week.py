"""The reading of the last week of monitoring data, and the samples that contradict that reading.

A level counts if it lasts 15 minutes and occurs on two days. A day is a span of 24 hours that is counted back from the
last sample.
"""

from collections.abc import Collection
from dataclasses import dataclass
from functools import cached_property

import numpy as np

from .._base.arrays import Ints
from .._base.lazy import pd
from ..units import days, minutes

DAYS_READ = 7
"""Every weekday is included."""

SUSTAINED_SECONDS = 15 * minutes
"""The span of the rolling median. It drops brief spikes, and keeps a short peak."""

RECENT_BUSY_DAYS = 3
MIN_BUSY_SAMPLES = 3
"""The fewest days and samples that outvote an outlier."""

MIN_DIFFERENCE = 0.07
"""Rates or measurements that differ by a smaller share count as equal. The aim is to catch errors of 10%."""

NOISES_IN_MARGIN = 5
"""Noisy samples may differ by this multiple of their noise instead."""


@dataclass(frozen=True, eq=False)
class SampledWeek:
    """The sustained values of the last seven days.

    Attributes
    ----------
    samples : DataFrame
        Rolling medians by time: the column `rate`, and a column for each other key.
    width : int
        The rows of a rolling median.
    per_request : collection of str
        The keys whose values grow in proportion to the rate.
    context : collection of str
        The keys that describe the load or the design, and measure no use or latency.
    """

    samples: "pd.DataFrame"
    width: int
    per_request: Collection[str]
    context: Collection[str]

    @classmethod
    def of(cls, frame: "pd.DataFrame", per_request: Collection[str], context: Collection[str]) -> "SampledWeek":
        """Smooth the last week of a frame that is indexed by time, and has no missing values."""
        frame = frame.sort_index(kind="stable")
        frame = frame[_days_ago(frame.index) < DAYS_READ]
        width = int(SUSTAINED_SECONDS / _step_of(frame.index)) | 1  # an odd number has a centre
        return cls(frame.rolling(width, center=True, min_periods=1).median(), width, per_request, context)

    @cached_property
    def days_ago(self) -> "pd.Series":
        """The day of each sample; 0 is the last one."""
        return pd.Series(_days_ago(self.samples.index), self.samples.index)

    @property
    def step(self) -> float:
        """Seconds between two samples."""
        return _step_of(self.samples.index)

    @cached_property
    def _is_busy(self) -> "pd.Series":
        rates = self.samples["rate"]
        daily_peaks = rates.groupby(self.days_ago).max()
        near_peak = (1 - MIN_DIFFERENCE) * daily_peaks.loc[second_highest(daily_peaks)]
        return rates >= min(near_peak, rates.nlargest(MIN_BUSY_SAMPLES).min())

    @cached_property
    def _busy_days(self) -> "pd.DataFrame":
        """The medians of the busy samples of each recent day that has some, at the rate of the reading."""
        busy = self.samples[self._is_busy]
        costs = [key for key in busy.columns if key in self.per_request]
        totals = busy.assign(**{key: busy[key] * busy.get("nodes", 1) for key in costs})  # an autoscaler adds nodes
        medians = totals.groupby(self.days_of(busy)).median().head(RECENT_BUSY_DAYS)
        if "nodes" in medians:
            medians["nodes"] = np.ceil(medians["nodes"])
        rates = medians["rate"]
        factors = (rates.loc[second_highest(rates)] / rates).where(rates > 0, 1.0) / medians.get("nodes", 1)
        return medians.assign(**{key: medians[key] * factors for key in costs})

    def day_of(self, key: str) -> int:
        """Return the day that gives the reading of a key.

        The context is that of the CPU's day. If the number of nodes varies, all measurements are of that day too.
        """
        busy_days = self._busy_days
        nodes = busy_days.get("nodes")
        if key != "rate" and (key in self.context or (nodes is not None and nodes.nunique() > 1)):
            work = busy_days["cpu" if "cpu" in busy_days else "rate"]
            return second_highest(work if nodes is None else work * nodes)
        return second_highest(busy_days[key])

    def reading(self, key: str) -> float:
        """Return the level that two of the recent busy days reached."""
        return float(self._busy_days[key].loc[self.day_of(key)])

    def used(self, key: str) -> "pd.Series":
        """Return the samples that give the reading of a key."""
        return self.samples[key][self._is_busy & (self.days_ago == self.day_of(key))]

    def expected(self, key: str, rate: float) -> float:
        """Return the value of a key at a rate up to that of the reading. Only a cost per request falls."""
        return self.reading(key) * (rate / self.reading("rate") if key in self.per_request else 1.0)

    def excess(self, key: str, peak_rate: float, limit: float) -> "pd.Series":
        """Return the samples above a limit, or clearly above the value at a peak rate; none unless two days have some.

        Above the peak rate, that value grows in proportion. Below it, the value stays, because idle use does not fall.
        """
        samples = self._comparable_samples
        values = samples[key]
        min_rate = peak_rate if key in self.per_request else self.reading("rate")
        allowed = self.reading(key) * samples["rate"].clip(lower=min_rate) / self.reading("rate")
        shares = values / allowed
        noise = (2 * shares / (shares.shift(self.width) + shares.shift(-self.width)) - 1).abs().median()
        is_above = values > (allowed * (1 + np.fmax(MIN_DIFFERENCE, NOISES_IN_MARGIN * noise))).clip(upper=limit)
        return values[is_above] if len(set(self.days_of(values[is_above]))) >= 2 else values.iloc[:0]

    def rise(self, key: str) -> float:
        """Return the share by which the last day clearly exceeds the day of the reading at equal rates, or 0."""
        samples = self._comparable_samples
        last_day = samples[self.days_of(samples) == 0]
        reading_day = samples[self.days_of(samples) == self.day_of(key)].sort_values("rate", kind="stable")
        if reading_day.empty:
            return 0.0
        earlier_values = np.interp(last_day["rate"], reading_day["rate"], reading_day[key], left=np.nan, right=np.nan)
        factors = (last_day[key] / earlier_values).replace(np.inf, np.nan).dropna()
        rise = float(factors.median()) - 1 if len(factors) else 0.0
        return rise if rise > MIN_DIFFERENCE else 0.0

    def days_of(self, samples: "pd.Series | pd.DataFrame") -> Ints:
        """Return `days_ago` for some of the samples."""
        return _days_ago(samples.index, self.samples.index[-1])

    @cached_property
    def _comparable_samples(self) -> "pd.DataFrame":
        """The samples without those of fewer nodes than the reading has, each of which had more to do."""
        samples = self.samples
        return samples[samples["nodes"] >= self.reading("nodes")] if "nodes" in samples else samples


def second_highest(levels: "pd.Series") -> int:
    """Return the day whose level two days reached, or the only day."""
    return int(levels.nlargest(2).index[-1])


def _days_ago(times: "pd.Index", end: "pd.Timestamp | None" = None) -> Ints:
    return np.asarray(((end or times[-1]) - pd.DatetimeIndex(times)).total_seconds() // days, int)


def _step_of(times: "pd.Index") -> float:
    distinct_times = pd.DatetimeIndex(times).unique()
    steps = (distinct_times[1:] - distinct_times[:-1]).total_seconds()
    return float(np.median(steps)) if len(steps) else days
