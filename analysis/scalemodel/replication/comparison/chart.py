"""The chart of a comparison: downtime against latency, with the frontier marked by letters and named."""

import math
from collections.abc import Iterator, Sequence
from itertools import count, product
from string import ascii_uppercase
from typing import Any

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.lines import Line2D
lazy from matplotlib.ticker import FuncFormatter, LogLocator, NullFormatter
lazy from matplotlib.transforms import offset_copy

from ..._base.arrays import Floats
from ...display import PALETTE, axes, format_time
from ...units import minutes, ms
from .ranking import MIN_DOWNTIME_MINUTES, closest_design, cost_rank, shown_downtime, slower_p99
from .targets import DesignTargets, Row
from .wording import design_name

MAX_NAMED_DESIGNS = 24

_NAMED_SIZE = 15.0  # the diameters of the markers, in points
_BEATEN_SIZE = 5.5
_GREY = "0.7"
_COLOURS = tuple(colour for colour in PALETTE if colour != "#949494")
_PLOT_HEIGHT = 3.9  # inches, as is the next
_LEGEND_ROW_HEIGHT = 0.21
_DOWNTIME_TICKS = (1, 10, 60, 600, 3600, 36_000, 86_400 * 5, 86_400 * 50)  # seconds
_MIN_P99_MS = 1e-3
_SIDEWAYS = ((1.0, 0.0), (-1.0, 0.0))
_ALL_DIRECTIONS = (*_SIDEWAYS, (0.0, 1.0), (0.0, -1.0), *product((0.7, -0.7), repeat=2))


def plot_frontier(rows: Sequence[Row], targets: DesignTargets, ax: Axes | None) -> Axes:
    """Draw every design. Markers that would overlap are moved apart, and a line leads to their true place."""
    closest = closest_design(rows, targets)
    candidates = sorted((row for row in rows if row["on_frontier"] and row is not closest), key=cost_rank)
    named = sorted([closest, *candidates[: MAX_NAMED_DESIGNS - 1]], key=cost_rank)
    beaten = [row for row in rows if not any(row is other for other in named)]
    ax = axes(ax, _PLOT_HEIGHT + _LEGEND_ROW_HEIGHT * math.ceil((len(named) + 2) / 2))
    points = np.array([(max(slower_p99(row), _MIN_P99_MS), shown_downtime(row)) for row in [*named, *beaten]])
    limits = _draw_axes(ax, points, targets)
    copies = sorted({row["copies"] for row in named})
    styles = [_style(row, _COLOURS[copies.index(row["copies"]) % len(_COLOURS)]) for row in named]
    best = closest if closest["holds"] and targets.are_stated else None
    labels = [
        f"{letter}: {design_name(row, rows)}" + (" (best)" if row is best else "")
        for letter, row in zip(ascii_uppercase, named, strict=False)
    ]
    _draw_legend(ax, labels, styles, has_hollow=not all(row["strict"] for row in named), has_beaten=bool(beaten))
    ax.figure.figure.draw_without_rendering()  # the distances between markers depend on the final size of the axes
    sizes = [_NAMED_SIZE] * len(named) + [_BEATEN_SIZE] * len(beaten)
    limit, *centres = ax.transData.transform(np.vstack([limits, points])) * 72 / ax.figure.dpi
    offsets = _offsets(np.array(centres), sizes, limit)
    for index, (point, (right, up)) in enumerate(zip(points.tolist(), offsets.tolist(), strict=True)):
        moved = offset_copy(ax.transData, ax.figure.figure, right, up, units="points")
        if right or up:
            line = {"arrowstyle": "-", "color": "0.6", "linewidth": 0.7, "shrinkA": 0, "shrinkB": 0}
            ax.annotate("", point, (right, up), textcoords="offset points", arrowprops=line, zorder=1)
        if index >= len(named):
            ax.plot(*point, **_beaten_style(), transform=moved, zorder=2, clip_on=False)
            continue
        style: dict[str, Any] = styles[index] | (
            {"markeredgecolor": "black", "markeredgewidth": 2} if named[index] is best else {}
        )
        ax.plot(*point, **style, markersize=_NAMED_SIZE, transform=moved, zorder=4, clip_on=False)
        colour = "white" if named[index]["strict"] else "black"
        ax.text(
            point[0],
            point[1],
            ascii_uppercase[index],
            transform=moved,
            color=colour,
            size=8,
            ha="center",
            va="center_baseline",
            zorder=5,
        )
    return ax


def _style(row: Row, colour: str) -> dict[str, Any]:
    face = colour if row["strict"] else "white"
    return {"marker": "o", "linestyle": "", "markerfacecolor": face, "markeredgecolor": colour, "markeredgewidth": 1.6}


def _beaten_style() -> dict[str, Any]:
    return {"marker": "o", "linestyle": "", "color": _GREY, "markersize": _BEATEN_SIZE, "markeredgewidth": 0}


def _draw_axes(ax: Axes, points: Floats, targets: DesignTargets) -> tuple[float, float]:
    """Draw the axes and the targets. Return the p99 and the downtime of their lines, or else of the upper edges."""
    limits = {}
    p99s = points[:, 0].tolist()
    downtimes = points[:, 1].tolist()
    line: dict[str, Any] = {"color": "black", "linewidth": 1, "linestyle": "--"}
    if targets.availability is not None:
        allowed = max(targets.allowed_minutes, MIN_DOWNTIME_MINUTES)
        downtimes.append(allowed)
        limits["downtime"] = allowed
        ax.axhline(allowed, **line)
        label = f"target {100 * targets.availability:.10g}%"
        ax.annotate(label, (1, allowed), (0, 3), ("axes fraction", "data"), "offset points", size="small", ha="right")
    if {"read_p99", "write_p99"} <= targets.latencies.keys():  # a limit on one side does not bound the slower side
        limit = max(targets.latencies[key].limit for key in ("read_p99", "write_p99"))
        p99s.append(max(limit / ms, _MIN_P99_MS))
        limits["p99"] = p99s[-1]
        ax.axvline(p99s[-1], **line)
        label = f"target {format_time(limit)}"
        ax.annotate(
            label,
            (p99s[-1], 1),
            (-3, -3),
            ("data", "axes fraction"),
            "offset points",
            size="small",
            ha="right",
            va="top",
        )
    margin = max(max(p99s) / min(p99s), 3) ** 0.12
    ax.set(
        xscale="log",
        xlim=(min(p99s) / margin, max(p99s) * margin**2),
        xlabel="p99 of reads or writes, whichever is slower (ms)",
    )
    ax.set(yscale="log", ylim=(min(downtimes) / 5, max(downtimes) * 5), ylabel="downtime per year")
    ax.set_title("Downtime against latency")
    decades = math.log10(max(p99s) / min(p99s))
    steps = (1, 1.5, 2, 3, 5, 7) if decades < 1.3 else (1, 2, 5)
    ax.xaxis.set_major_locator(LogLocator(subs=steps if decades < 3 else (1,)))
    ax.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:,g}"))
    ax.xaxis.set_minor_formatter(NullFormatter())
    low, high = ax.get_ylim()
    ticks = [seconds for seconds in _DOWNTIME_TICKS if low <= seconds / minutes <= high]
    tick_labels = ["1 s or less" if seconds == 1 else format_time(seconds) for seconds in ticks]
    ax.set_yticks([seconds / minutes for seconds in ticks], tick_labels)
    ax.minorticks_off()
    return limits.get("p99", ax.get_xlim()[1]), limits.get("downtime", high)


def _draw_legend(
    ax: Axes, labels: Sequence[str], styles: Sequence[dict[str, Any]], *, has_hollow: bool, has_beaten: bool
) -> None:
    handles = [Line2D([], [], **style, markersize=8, label=label) for label, style in zip(labels, styles, strict=True)]
    if has_hollow:
        handles.append(
            Line2D([], [], **_style({"strict": False}, "0.3"), markersize=8, label="hollow: reads can be stale")
        )
    if has_beaten:
        handles.append(Line2D([], [], **_beaten_style(), label="other designs"))
    below_label = offset_copy(ax.transAxes, ax.figure.figure, y=-34, units="points")
    ax.legend(
        handles=handles,
        title="Unbeaten designs, coloured by their copies. Close markers are moved apart.",
        loc="upper center",
        bbox_to_anchor=(0.5, 0),
        bbox_transform=below_label,
        ncols=2,
        frameon=False,
        fontsize="small",
        title_fontsize="small",
    )


def _offsets(centres: Floats, sizes: Sequence[float], limit: Floats) -> Floats:
    """Return for each marker the shortest move, in points, after which it overlaps none of the earlier ones.

    A marker stays on its side of the target lines, which cross at `limit`. A named one moves only sideways, because the
    axis of downtime is far more compressed.
    """
    placed = centres.copy()
    for index, (centre, size) in enumerate(zip(centres, sizes, strict=True)):
        distances = (np.array(sizes[:index]) + size) / 2 + 1
        for move in _moves(_SIDEWAYS if size == _NAMED_SIZE else _ALL_DIRECTIONS):
            is_free = (np.hypot(*(placed[:index] - centre - move).T) >= distances).all()
            if is_free and ((centre + move > limit) == (centre > limit)).all():
                placed[index] += move
                break
    return placed - centres


def _moves(directions: Sequence[tuple[float, ...]]) -> Iterator[Floats]:
    """Yield no move, and then moves of a growing length in each direction."""
    for length in count(0, 3):
        yield from length * np.array(directions)
