"""The chart of a forecast: the history, the band, and the limit as a staircase."""

import math
from typing import Any

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.ticker import EngFormatter, LogLocator

from ..._base.arrays import Floats
from ..._planner.headroom import headroom
from ...display import PALETTE, axes, format_count, plot_text, style
from ..history.months import MONTH_NAMES
from ..history.trend import Trend
from ..wording.text import counted
from .demand import DATA, FIRST_EVENT, PEAK, RETAINED
from .outlook import Outlook
from .schedule import UNLIMITED, Size
from .step_wording import changes, key_steps
from .steps import ScaleDown

DEMAND_COLOUR = PALETTE[0]
EVENT_COLOUR = PALETTE[2]
LIMIT_COLOUR = PALETTE[3]
HISTORY_COLOUR = "0.25"

MAX_PAST_MONTHS = 24

MAX_LINEAR_RANGE = 5
"""An axis that reaches beyond this multiple of the history's highest peak is logarithmic."""

MIN_LABEL_DISTANCE = 0.1
"""Minimum distance between the labels of two steps, as a share of the highest limit."""


def draw(outlook: Outlook, title: str, ax: Axes | None = None, height: float = 4.0) -> Axes:
    """Draw the load. Without axes to draw on, the data get a second panel if they have a history or run out."""
    causes = (outlook.cause, *(step.cause for step in outlook.steps))
    shows_data = outlook.timeline.data is not None or any(cause and cause.of_data for cause in causes)
    panels = [axes(ax, height=1.4 * height if shows_data else height)]
    with style():
        if shows_data and ax is None:
            figure = panels[0].figure
            grid = figure.add_gridspec(2, 1, height_ratios=(3, 2))
            panels[0].set_subplotspec(grid[0])
            panels.append(figure.add_subplot(grid[1], sharex=panels[0]))
            panels[0].tick_params(labelbottom=False)
            _draw_data(outlook, panels[1])
        _draw_load(outlook, panels[0])
        for panel in panels:
            _scale_values(panel, 1.3 if panel is panels[0] else 1.05)  # room for the legend
            _label_months(outlook, panel)
        panels[0].set_title(plot_text(title))
        panels[0].legend(loc="upper left", ncols=3, fontsize="small", columnspacing=1.2, borderaxespad=0.2)
    return panels[0]


def _scale_values(ax: Axes, margin: float) -> None:
    """Start the axis at 0, or make it logarithmic if the band would flatten the history."""
    top = ax.get_ylim()[1]
    history = next((np.asarray(line.get_ydata()) for line in ax.lines if line.get_label() == "history"), None)
    if history is None or top <= MAX_LINEAR_RANGE * np.nanmax(history):
        ax.set_ylim(0, margin * top)
        return
    formatter = ax.yaxis.get_major_formatter()
    bottom = np.nanmin(history) / 1.5
    ax.set(yscale="log", ylim=(bottom, bottom * (top / bottom) ** margin), ylabel=f"{ax.get_ylabel()}, log scale")
    ax.yaxis.set(major_locator=LogLocator(subs=(1, 3)), major_formatter=formatter)
    ax.minorticks_off()


def _months_shown(outlook: Outlook) -> int:
    """Return the months of the forecast. Without steps, go on until today's size reaches its capacity."""
    run_out_month = None if outlook.steps else outlook.runs_out()
    return min(max(outlook.months, (run_out_month or 0) + 2), outlook.paths.peak.shape[1])


def _draw_load(outlook: Outlook, ax: Axes) -> None:
    rate = outlook.model.rate
    paths = outlook.paths
    months = _months_shown(outlook)
    load_trend = outlook.timeline.load
    _draw_series(
        outlook,
        ax,
        load_trend,
        rate * paths.peak[:, :months],
        1.0 if load_trend is None else rate / load_trend.history.recent,
    )
    limits = rate * _limits(outlook, PEAK)
    _draw_staircase(ax, limits, color=LIMIT_COLOUR, label="capacity")
    _label_sizes(outlook, ax, limits)
    _draw_todays_limit(outlook, ax)
    if outlook.steps and outlook.schedule.is_provisional(outlook.steps[-1].month):
        ax.axvline(outlook.schedule.firm_months or 0, ymax=0.8, color="0.4", linestyle=":", label="end of firm orders")
    for kind, group in enumerate(paths.events, FIRST_EVENT):
        loads = rate * np.median(group.load[:, :months], axis=0)
        is_first_group = kind == FIRST_EVENT
        event_months = np.flatnonzero(loads)
        event_limits = rate * _limits(outlook, kind)
        if len(event_months):
            ax.plot(
                event_months + 0.5,
                loads[event_months],
                "D",
                color=EVENT_COLOUR,
                markersize=5,
                label="event" if is_first_group else None,
            )
            label = "capacity for the event" if is_first_group else ""
            ax.hlines(
                event_limits[event_months],
                event_months - 0.1,
                event_months + 1.1,
                EVENT_COLOUR,
                linewidth=1.5,
                label=label,
            )
    if outlook.timeline.lead_time and outlook.steps:
        order_months = [
            max(step.month - outlook.lead_months, 0)
            for step in key_steps(outlook, outlook.table.steps)
            if not isinstance(step, ScaleDown)
        ]
        ax.plot(
            order_months,
            [0.03] * len(order_months),
            "^",
            color=LIMIT_COLOUR,
            transform=ax.get_xaxis_transform(),
            label="order date",
        )
    ax.set_ylabel("peak (requests/s)")
    ax.yaxis.set_major_formatter(lambda value, _: format_count(value))


def _draw_todays_limit(outlook: Outlook, ax: Axes) -> None:
    """Draw the limit of today's size if the staircase starts above it, because the first step is needed at once."""
    today = outlook.schedule.today
    limits = _capacity(outlook, today, PEAK)[: _months_shown(outlook)]
    if outlook.steps and outlook.steps[0].month == 0 and limits.max() < UNLIMITED / 2:
        size = f" ({counted(today.nodes, 'node')})" if outlook.has_nodes else ""
        _draw_staircase(ax, outlook.model.rate * limits, "--", color=LIMIT_COLOUR, label=f"capacity today{size}")


def _staircase(outlook: Outlook) -> list[Size]:
    """Return the size of each month, or only today's if no size is enough."""
    return outlook.table.designs or [outlook.schedule.today]


def _label_sizes(outlook: Outlook, ax: Axes, limits: Floats) -> None:
    """Write the nodes at the start of the staircase, and at each step that is clearly above the last label."""
    if not outlook.has_nodes:
        return
    sizes = _staircase(outlook)
    remedy_labels = {step.month: changes(step)[0] for step in outlook.table.steps if step.remedies}
    highest_limit = np.nan_to_num(limits).max()
    last_labelled_limit = -math.inf
    trend = outlook.timeline.load
    first_alignment = "right" if trend is not None and trend.past_peaks[-6:].max() < limits[0] else "left"
    months = []
    for month in (0, *(step.month for step in key_steps(outlook, outlook.table.steps))):
        if month < len(sizes) and limits[month] > last_labelled_limit + MIN_LABEL_DISTANCE * highest_limit:
            last_labelled_limit = limits[month]
            months.append(month)
    month_with_unit = max(set(months) - set(remedy_labels), default=None)  # the highest label has the most room
    for month in months:
        nodes = sizes[month].nodes
        text = plot_text(remedy_labels.get(month, counted(nodes, "node") if month == month_with_unit else f"{nodes:,}"))
        alignment = "right" if month else first_alignment
        ax.annotate(text, (month, limits[month]), (-1, 3), textcoords="offset points", ha=alignment, color=LIMIT_COLOUR)


def _draw_data(outlook: Outlook, ax: Axes) -> None:
    causes = [cause for cause in (outlook.cause, *(step.cause for step in outlook.steps)) if cause and cause.of_data]
    if causes and causes[0].of_retained:
        retained = outlook.model.retained
        _draw_series(outlook, ax, None, retained * outlook.paths.mean[:, : _months_shown(outlook)])
        _draw_staircase(ax, retained * _limits(outlook, RETAINED), color=LIMIT_COLOUR)
        ax.set_ylabel("retained data")
        ax.yaxis.set_major_formatter(EngFormatter("B"))
        return
    to_axis = outlook.stored_at if outlook.stored else np.asarray
    _draw_series(outlook, ax, outlook.timeline.data, to_axis(outlook.paths.data[:, : _months_shown(outlook)]))
    _draw_staircase(ax, to_axis(_limits(outlook, DATA)), color=LIMIT_COLOUR)
    ax.set_ylabel("stored data" if outlook.stored else "data (today = 1)")
    if outlook.stored:
        ax.yaxis.set_major_formatter(EngFormatter("B"))


def _draw_series(outlook: Outlook, ax: Axes, trend: Trend | None, future: Floats, scale: float = 1.0) -> None:
    """Draw the past peaks of a history times `scale`, and the median and the band of the future."""
    if trend is not None:
        past_months = np.arange(trend.months[0], trend.months[-1] + 1)[-MAX_PAST_MONTHS:]
        peaks_by_month = dict(zip(trend.months.tolist(), (scale * trend.past_peaks).tolist(), strict=True))
        peaks = [peaks_by_month.get(month, math.nan) for month in past_months.tolist()]
        ax.plot(
            past_months - outlook.calendar.first + 0.5,
            peaks,
            ".-",
            color=HISTORY_COLOUR,
            linewidth=1.2,
            label="history",
        )
    middles = np.arange(future.shape[1]) + 0.5
    low, median, high = np.percentile(future, (5, 50, 95), axis=0)
    ax.plot(middles, median, linestyle="-", color=DEMAND_COLOUR, label="forecast")
    if (high > low).any():
        ax.fill_between(middles, low, high, color=DEMAND_COLOUR, alpha=0.2, linewidth=0, label="90% interval")


def _limits(outlook: Outlook, kind: int) -> Floats:
    """Return a limit in each month; NaN where there is none. The last size stays where no change is enough."""
    sizes = _staircase(outlook)
    sizes = [sizes[min(month, len(sizes) - 1)] for month in range(_months_shown(outlook))]
    limits = np.array([_capacity(outlook, size, kind)[month] for month, size in enumerate(sizes)])
    return np.where(limits < UNLIMITED / 2, limits, np.nan)


def _capacity(outlook: Outlook, size: Size, kind: int) -> Floats:
    """Return a limit of a size in each month. A quota that is never reached would only flatten the chart."""
    if kind == PEAK and not outlook.steps and outlook.runs_out() is None:
        target = headroom(outlook.model).target
        if target is not None and target.metric.name == "quota":
            return np.full_like(size.limits[kind], UNLIMITED)
    return _todays_limits(outlook, kind) if size is outlook.schedule.today else size.limits[kind]


def _todays_limits(outlook: Outlook, kind: int) -> Floats:
    """Return a limit of today's size, with its interpolation moved through the exact limits of the named months."""
    schedule = outlook.schedule
    limits: Floats = schedule.today.limits[kind]
    if not schedule.is_certain or kind in (DATA, RETAINED) or limits.max() > UNLIMITED / 2:
        return limits  # the dates of an uncertain forecast are read from these limits
    errors = {0: 0.0, schedule.months - 1: 0.0}
    for named_month in filter(None, [outlook.runs_out()]):
        for month in (named_month - 1, named_month):
            errors[month] = limits[month] - schedule.limits_in(schedule.today, month)[1][kind]
    months = sorted(errors)
    return np.maximum(limits - np.interp(np.arange(len(limits)), months, [errors[month] for month in months]), 0.0)


def _draw_staircase(ax: Axes, limits: Floats, linestyle: str = "-", **line_style: Any) -> None:
    ax.step(np.arange(len(limits) + 1), np.append(limits, limits[-1]), where="post", linestyle=linestyle, **line_style)


def _label_months(outlook: Outlook, ax: Axes) -> None:
    """Label at most seven months."""
    calendar = outlook.calendar
    low, high = ax.get_xlim()
    interval = next(interval for interval in (1, 2, 3, 6, 12, 24, 48) if (high - low) / interval <= 7)
    rows = [row for row in range(math.ceil(low), int(high) + 1) if (calendar.first + row) % interval == 0]
    ax.set_xlim(low, high)
    if calendar.start is None:
        rows = [row for row in rows if row >= 0]
        labels = [f"+{row}" if row else "now" for row in rows]
        if rows:
            labels[-1] = f"+{rows[-1]} months"
        ax.set_xticks([row + 0.5 for row in rows], labels)
    else:
        months = [calendar.first + row for row in rows]
        ax.set_xticks(rows, [f"{MONTH_NAMES[month % 12][:3]}\n{1970 + month // 12}" for month in months])
