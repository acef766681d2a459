"""The chart of a measurement over its last weeks, beside the plan's model of it."""

import math
from collections.abc import Sequence

import numpy as np
lazy import pandas as pd
lazy from matplotlib import dates
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import PALETTE, axes, plot_text
from ....errors import InputError
from ....units import days
from .sample_checks import SampleCheck

READING_COLOUR = PALETTE[0]
EXCESS_COLOUR = PALETTE[3]

MAX_MARKED_SAMPLES = 400
"""With more samples, markers would merge, so only the line has colour."""

MAX_LIMIT_OVER_SAMPLES = 3.0
"""A limit beyond this multiple of the highest sample is left out, because it would flatten the samples."""

MAX_LABELLED_DAYS = 10
"""In a longer chart, only Mondays have a label."""

MAX_BRIDGED_STEPS = 3.5
"""The line is interrupted between samples that are further apart."""


def plot_samples(checks: Sequence[SampleCheck], key: str | None, ax: Axes | None) -> Axes:
    """Draw the samples of a key; by default, of the first that contradicts the plan."""
    if not checks:
        raise InputError("the plan has no samples to draw: pass observed.rate and a measurement as Series with times")
    if key is None:
        return _draw(next((check for check in checks if len(check.excess) or check.rise), checks[0]), ax)
    by_key = {".".join(filter(None, [check.component.name, check.key])): check for check in checks}
    short_key = str(key).replace("observed.", "")
    _check.known(short_key, list(by_key), f"sampled measurement {_check.quoted(key)}")
    return _draw(by_key[short_key], ax)


def _draw(check: SampleCheck, ax: Axes | None) -> Axes:
    ax = axes(ax)
    week = check.week
    measured = week.measured[week.days_of(week.measured) < check.days_covered]
    values = measured[check.key]
    marker_size = 1.5 if len(values) > MAX_MARKED_SAMPLES else 4
    if check.key in week.per_request:
        modelled = _with_breaks(measured["rate"] * week.reading(check.key) / week.reading("rate"), week.step)
        ax.fill_between(modelled.index, modelled, color="0.87", linewidth=0, label="plan, which has no idle use")
    ax.plot(_with_breaks(values, week.step), color="0.2", linewidth=1, linestyle="-", label="measured")
    highlights = [
        (check.excess, EXCESS_COLOUR, "above the plan"),
        (values[week.days_of(values) == 0] if check.rise else values.iloc[:0], EXCESS_COLOUR, "above the plan"),
        (week.used(check.key), READING_COLOUR, "reading"),
    ]
    for samples, colour, label in highlights:
        if len(samples):
            is_new = label not in ax.get_legend_handles_labels()[1]
            runs = _with_breaks(values[values.index.isin(samples.index)], week.step, max_steps=1.5)
            ax.plot(runs, "o-", color=colour, linewidth=2.2, markersize=marker_size, label=label if is_new else None)
    _draw_levels(check, ax, float(values.max()))
    times = pd.DatetimeIndex(values.index)
    spans_days = (times[-1] - times[0]).total_seconds() > 2 * days
    ax.xaxis.set_major_locator(dates.DayLocator(tz=times.tz) if spans_days else dates.AutoDateLocator(times.tz, 3, 7))
    ax.xaxis.set_major_formatter(dates.DateFormatter("%a\n%d" if spans_days else "%a\n%H:%M", times.tz))
    if check.days_covered > MAX_LABELLED_DAYS:
        ax.xaxis.set_major_locator(dates.WeekdayLocator(dates.MO, tz=times.tz))
        ax.xaxis.set_major_formatter(dates.DateFormatter("%a\n%d %b", times.tz))
    ax.yaxis.set_major_formatter(lambda value, _: check.text_of(value) if value else "0")
    ax.margins(x=0)
    ax.set_xlabel(f"time ({times[-1].tzname()})" if times.tz else "time")
    ax.set(ylabel=plot_text(f"observed {check.name}"), title=plot_text(_finding(check)))
    ax.legend(loc="upper left", ncols=2, frameon=False)
    return ax


def _draw_levels(check: SampleCheck, ax: Axes, highest_sample: float) -> None:
    """Draw the peak and the limit, with their labels on the sides that face away from each other."""
    levels = [("planned\npeak" if check.peak_share < 1 else "reading", check.peak_value, ":")]
    if check.limit <= MAX_LIMIT_OVER_SAMPLES * highest_sample:
        levels.append(("planned\ndesign's\nlimit" if check.is_other_design else "limit", check.limit, "--"))
    levels.sort(key=lambda level: level[1])
    for (name, level, linestyle), alignment in zip(levels, ("top", "bottom"), strict=False):
        ax.axhline(level, color="0.3", linestyle=linestyle, linewidth=1)
        label = f"{name} {check.text_of(level)}"
        ax.text(1.01, level, label, va=alignment, fontsize=9, transform=ax.get_yaxis_transform())
    ax.set_ylim(0, 1.3 * ax.dataLim.ymax)  # room for the legend


def _with_breaks(values: pd.Series, step: float, max_steps: float = MAX_BRIDGED_STEPS) -> pd.Series:
    """Return a Series with a missing value in each gap."""
    times = pd.DatetimeIndex(values.index)
    is_before_gap = (times[1:] - times[:-1]).total_seconds() > max_steps * step
    breaks = pd.Series(math.nan, times[np.flatnonzero(is_before_gap)] + pd.Timedelta(seconds=step))
    return pd.concat([values, breaks]).sort_index(kind="stable") if len(breaks) else values


def _finding(check: SampleCheck) -> str:
    if check.rise:
        return f"At equal rates, the {check.name} is {check.rise:.0%} above the reading"
    if len(check.excess):
        return f"The {check.name} was higher than the plan assumes"
    return f"The {check.name} agrees with the plan"
