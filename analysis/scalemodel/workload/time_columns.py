"""Which columns of a log hold the arrival of its requests.

Names alone do not decide. `time` can be a response time or a time of day, and `created_at` can belong to the object.
The times are the first of these that the first rows show:

1. Full dates or Unix times in a column such as `timestamp` or `time`.
2. A `date` with a time of day, or a clock that counts from any start.
3. Dates under another name, such as `created_at`, unless each key has only one.
4. A `date` alone.
5. Unordered numbers in `time`. If they look like response times, the log keeps its order, with a warning.
"""

import re
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from typing import Any

import numpy as np

from .._base.arrays import Floats
from .._base.check import seconds, warn
from .._base.lazy import pa, pc, pd
from .._tables import dates as date_formats
from .._tables import plain
from .._tables.column_units import epoch_unit
from ..errors import InputError
from ..units import days, minutes
from .time_order import SAMPLED_LINES, OrderingTimes, is_in_order, runs_like_a_clock, warn_of_unread_times

TIME_NAMES = ("time", "time_s", "ts", "timestamp", "clock_time", "time_ms", "date", "datetime")

MIN_UNIX_TIME = 1e8
MIN_ROWS_TO_DOUBT = 100

_DURATION_NAMES = ("time", "times", "timems")
_DAY_NAME = re.compile(r"(?:log|request|event|access)?(?:date|day|dt)")
_ARRIVAL_NAME = re.compile(r"(?:created|received|logged|request|event|access|start)(?:ed)?(?:at|time|timestamp|ts)")


class TimeColumns:
    """The columns that order a log, chosen by its first rows. `read` yields the blocks of some columns.

    Attributes
    ----------
    named : str or None
        The first column with one of the `TIME_NAMES`, if it suffices alone. Each format reads it in its own way.
    inferred : list of str
        Otherwise, the columns for `seconds`: a day and a time of day, or another column.
    """

    def __init__(
        self, names: Iterable[Any], key: Any, read: Callable[[list[Any]], Iterable[Any]], dates: str | None = None
    ) -> None:
        self._read = read
        self._dates = dates
        self._date_formats: dict[Any, str] = {}
        self._units: dict[Any, float] = {}  # one for all blocks
        self._gapless_times = OrderingTimes()
        names = [name for name in names if name != key]
        usual_names = [name for usual in TIME_NAMES for name in names if plain(name) == plain(usual)]
        block = next(iter(read([key, *names])), None) if names else None
        samples = {} if block is None else self._samples(block, names, usual_names)
        chosen_names = usual_names[:1]
        if block is not None and samples and (keys := np.asarray(_first_rows(block[key]))).ndim == 1:
            chosen_names = _choose(samples, usual_names, self._date_formats, pd.Series(keys))
        self.named = usual_names[0] if usual_names and chosen_names == usual_names[:1] else None
        self.inferred = chosen_names if self.named is None else []

    def seconds(self, block: Any) -> Floats:
        """Return the times of a block. The user did not name these columns, so their faults are no reason to refuse."""
        try:
            times = np.sum([self._seconds_of(name, block[name]) for name in self.inferred], axis=0)
        except (InputError, pa.ArrowException) as error:
            warn_of_unread_times(error)
            times = np.full(len(block[self.inferred[0]]), np.nan)
        return self._gapless_times.of(times)

    def _samples(self, block: Any, names: list[Any], usual_names: list[Any]) -> dict[Any, Floats]:
        """Return the first times of each column that has a time in most rows."""
        samples: dict[Any, Floats] = {}
        for name in names:
            with suppress(InputError, pa.ArrowException, OverflowError, IndexError):
                rows = _first_rows(block[name])
                if name in usual_names or _ARRIVAL_NAME.fullmatch(plain(name)) or _are_dates(rows):
                    times = self._seconds_of(name, rows)
                    if 2 * np.isfinite(times).sum() > len(times):
                        gapless_times = pd.Series(times).where(np.isfinite(times)).ffill().bfill()
                        samples[name] = np.asarray(gapless_times, np.float64)
        return samples

    def _seconds_of(self, name: Any, column: Any) -> Floats:
        values = pa.array(column, from_pandas=True)
        if pa.types.is_timestamp(values.type) or pa.types.is_duration(values.type):
            return seconds(values.to_numpy(zero_copy_only=False), "times", dates=True)
        texts = values.cast(pa.string())
        if plain(name) == "date":
            texts = pc.replace_substring_regex(texts, r"^(20\d\d)(\d\d)(\d\d)$", r"\1-\2-\3")
        if not _are_dates(texts):
            numbers = pc.replace_substring(texts, ",", ".").cast(pa.float64()).to_numpy(zero_copy_only=False)
            return to_seconds(numbers, str(name), self._units.setdefault(name, epoch_unit(numbers)))
        if name not in self._date_formats:
            self._date_formats[name] = self._date_format(name, texts)
        return date_formats.seconds(texts, self._date_formats[name])

    def _date_format(self, name: Any, texts: Any) -> str:
        """Return the format of a column. Ambiguous dates are read so that the log covers the fewest days."""
        form = date_formats.form_of(texts.drop_null()[:1].to_pylist(), "day first")
        if form not in date_formats.ORDERS:
            return form
        all_days = set()
        for block in self._read([name]):
            column = pa.array(block[name], from_pandas=True).cast(pa.string()).drop_null()
            all_days.update(pc.replace_substring_regex(column, r"\b,?\s.*", "").unique().to_pylist())
        day_texts = sorted(all_days)
        forms = [date_formats.form_of(day_texts, self._dates or order) for order in date_formats.ORDERS]
        return min(forms, key=lambda form: np.ptp(date_formats.seconds(pa.array(day_texts), form)))


def to_seconds(times: Any, name: str, unit: float | None = None) -> Any:
    """Return times in seconds. By default, values with 12 or more digits are taken as ms, µs or ns since 1970."""
    return times / 1e3 if name.lower().endswith("_ms") else times * (unit or epoch_unit(times))


def _first_rows(column: Any) -> Any:
    return getattr(column, "iloc", column)[:SAMPLED_LINES]


def _are_dates(column: Any) -> bool:
    return any(date_formats.is_date(str(value)) for value in pa.array(column, from_pandas=True).drop_null()[:1])


def _choose(samples: dict[Any, Floats], usual_names: list[Any], text_names: Collection[Any], keys: Any) -> list[Any]:
    """Return the columns whose sum is the time of arrival. The rules go from the surest to the least sure."""
    dates = [name for name, times in samples.items() if np.median(times) > MIN_UNIX_TIME]
    whole_days = [name for name in dates if _DAY_NAME.fullmatch(plain(name)) and _are_midnights(samples[name])]
    clocks = [name for name in usual_names if name in samples and name not in whole_days]
    if full_times := [name for name in clocks if name in dates]:
        return full_times[:1]
    other_dates = [name for name in dates if name not in whole_days and _may_be_arrivals(name, samples[name], keys)]
    other_dates.sort(key=lambda name: (not is_in_order(samples[name]), not _ARRIVAL_NAME.fullmatch(plain(name))))
    if times_of_day := [name for name in clocks if name in text_names]:
        return [whole_days[0], times_of_day[0]] if whole_days else (other_dates or times_of_day)[:1]
    if counters := [name for name in clocks if plain(name) not in (*_DURATION_NAMES, "date")]:
        return counters[:1]
    has_several_days = bool(whole_days and np.ptp(samples[whole_days[0]]))
    for name in clocks:
        times = samples[name]
        may_restart = bool(whole_days) and not _continues_over_days(times, samples[whole_days[0]])
        if may_restart and times.max() <= 1 * days and _may_be_arrivals(name, times, keys):
            return [whole_days[0], name]
        if not (may_restart and has_several_days) and runs_like_a_clock(times) and not _depends_on_key(times, keys):
            return [name]
    if other_dates or has_several_days or not clocks:
        return (other_dates or whole_days or usual_names)[:1]
    return whole_days[:1] if _is_duration(clocks[0], samples[clocks[0]], keys) else whole_days[:1] + clocks[:1]


def _are_midnights(times: Floats) -> bool:
    return not (times % (15 * minutes)).any()  # in any time zone


def _continues_over_days(times: Floats, midnights: Floats) -> bool:
    """Return whether a clock is seen to go on from one day to the next."""
    return bool(np.ptp(midnights)) and is_in_order(times[np.lexsort((times, midnights))])


def _depends_on_key(times: Floats, keys: "pd.Series") -> bool:
    """Return whether most keys that recur have only one value."""
    by_key = pd.Series(times).groupby(keys, sort=False)
    return bool((by_key.nunique()[by_key.size() > 1] == 1).mean() > 0.5)


def _are_sorted(keys: "pd.Series") -> bool:
    readings = (keys, pd.to_numeric(keys, errors="coerce"))
    return any(values.is_monotonic_increasing or values.is_monotonic_decreasing for values in readings)


def _may_be_arrivals(name: Any, times: Floats, keys: "pd.Series") -> bool:
    """Return whether times belong to the requests, rather than to objects or users."""
    has_evidence = _ARRIVAL_NAME.fullmatch(plain(name)) or runs_like_a_clock(times) or _are_sorted(keys)
    return bool(has_evidence) and not _depends_on_key(times, keys)


def _is_duration(name: Any, times: Floats, keys: "pd.Series") -> bool:
    """Return whether numbers are response times, rather than the clock of a shuffled log. Warn if that is a guess."""
    if len(times) < MIN_ROWS_TO_DOUBT or is_in_order(times) or runs_like_a_clock(times) or _are_sorted(keys):
        return False
    low, median, high = np.percentile(times, [1, 50, 99])
    has_long_tail = high - median > 3 * (median - low)
    if has_long_tail or _depends_on_key(times, keys):
        warn(f"the column {name!r} looks like a response time, so it does not order the trace: call a clock 'ts'")
        return True
    gaps = [_median_gap(order) for order in (keys, keys.iloc[np.argsort(times, kind="stable")])]
    if max(gaps) > 2 * min(gaps):
        warn(f"the trace is sorted by the column {name!r}, which changes its hits: rename it if it is a response time")
    return False


def _median_gap(keys: "pd.Series") -> float:
    """Return the typical number of rows between two requests for a key."""
    return float(pd.Series(range(len(keys))).groupby(keys.to_numpy(), sort=False).diff().dropna().median())
