"""The call graph of a system: components from top to bottom in call order, shaded by utilisation."""

import math
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from textwrap import wrap
from typing import Any

lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Rectangle

from ....display import PALETTE, axes, format_share, plot_text
from ....services.components import System

BOX_WIDTH = 0.86
BOX_HEIGHT = 0.6
"""Size of a component's box; boxes are 1 apart."""

Point = tuple[float, float]

MAX_BOXES_PER_ROW = 4
"""Boxes in a row. A wider level continues in the next row, so that names stay readable on a phone."""

PHONE_INCHES = 5.6
"""The width at which a report draws a picture, which a phone shows at about 360 pixels."""

LETTER_WIDTH = 0.74
"""Width of a bold letter, as a share of its size."""


def depths(system: System) -> dict[str, int]:
    """Return the length of the longest call path from a client to each component."""
    depth = dict.fromkeys(system.parts, 0)
    calls = [(request.service, call.to) for request in system.requests for step in request.calls for call in step]
    calls += [(name, call.to) for name, part in system.parts.items() for call in system.called_by(part)]
    for _ in system.parts:
        for caller, callee in calls:
            if caller != callee:
                depth[callee] = min(max(depth[callee], depth[caller] + 1), len(system.parts))
    return depth


def draw(title: str, system: System, utilisations: Mapping[str, float], busiest: str, ax: Axes | None = None) -> Axes:
    """Draw the calls and the utilisation of each component; the busiest has a thick frame."""
    depth = depths(system)
    levels = [[name for name in system.parts if depth[name] == level] for level in sorted(set(depth.values()))]
    for names in levels:  # callers last, so that their arrows pass no row of their own level
        names.sort(key=lambda name: bool(system.called_by(system.parts[name])))
    rows = [
        names[start : start + MAX_BOXES_PER_ROW]
        for names in levels
        for start in range(0, len(names), MAX_BOXES_PER_ROW)
    ]
    columns = max(3, *map(len, rows))
    positions = {
        name: ((columns - len(names)) / 2 + column, float(row))
        for row, names in enumerate(rows)
        for column, name in enumerate(names)
    }
    ax = axes(ax, height=0.9 + 0.95 * len(rows))
    asynchronous_by_call = {
        (name, call.to): part.consumer is not None
        for name, part in system.parts.items()
        for call in system.called_by(part)
    }
    asynchronous_by_call |= {
        (request.service, call.to): False for request in system.requests for step in request.calls for call in step
    }
    arrows_per_gap: Counter[Point] = Counter()
    for (caller, callee), asynchronous in asynchronous_by_call.items():
        x, y = positions[caller]
        to_x, to_y = positions[callee]
        start = (x + BOX_WIDTH / 2, y + BOX_HEIGHT)
        end = (to_x + BOX_WIDTH / 2, to_y)
        path = [start, *_detour(start, end, positions.values(), arrows_per_gap)]
        line_style: dict[str, Any] = {"color": "0.5", "linestyle": ":" if asynchronous else "-", "linewidth": 1.0}
        ax.plot(*zip(*path, strict=True), zorder=0, **line_style)
        ax.annotate(
            "", end, path[-1], arrowprops={"arrowstyle": "->", "shrinkA": 0, "shrinkB": 1, **line_style}, zorder=0
        )
    box_inches = PHONE_INCHES * BOX_WIDTH / columns
    for name, (x, y) in positions.items():
        utilisation = utilisations[name]
        is_busiest = name == busiest
        colour = PALETTE[3] if utilisation >= (system.utilisation or 1.0) else PALETTE[0]
        ax.add_patch(_box(x, y, BOX_WIDTH, "white", colour if is_busiest else "0.55", 2.5 if is_busiest else 0.8))
        ax.add_patch(_box(x, y, BOX_WIDTH * min(utilisation, 1.0), colour, "none", 0.0))
        font_size, wrapped_name = _fit_label(name, box_inches * 72)
        label = plot_text(f"{wrapped_name}\n{'down' if utilisation == float('inf') else format_share(utilisation)}")
        weight = "bold" if is_busiest else "normal"
        middle = (x + BOX_WIDTH / 2, y + BOX_HEIGHT / 2)
        ax.text(*middle, label, ha="center", va="center", linespacing=1.0, fontsize=font_size, fontweight=weight)
    ax.set(xlim=(BOX_WIDTH - 1, columns), ylim=(len(rows) - 0.3, -0.1), xticks=[], yticks=[])
    ax.set_title(plot_text(title))
    ax.grid(visible=False)
    for spine in ax.spines.values():
        spine.set_visible(False)
    return ax


def _detour(start: Point, end: Point, boxes: Collection[Point], arrows_per_gap: Counter[Point]) -> Iterator[Point]:
    """Yield the corners of an arrow that passes between the boxes of each row, so that no box hides it.

    `arrows_per_gap` counts the arrows in each gap, which are drawn side by side.
    """
    margin = (1 - BOX_WIDTH) / 2
    for row in range(math.ceil(start[1]), int(end[1])):
        straight_x = start[0] + (end[0] - start[0]) * (row + BOX_HEIGHT / 2 - start[1]) / (end[1] - start[1])
        gaps = [round(x + offset, 6) for x, y in boxes if y == row for offset in (-margin, BOX_WIDTH + margin)]
        gap = min(gaps, key=lambda x: abs(x - straight_x))
        x = gap + margin * (0.0, 0.5, -0.5)[arrows_per_gap[gap, row] % 3]
        arrows_per_gap[gap, row] += 1
        yield from ((x, row - 0.05), (x, row + BOX_HEIGHT + 0.05))


def _fit_label(name: str, box_points: float) -> tuple[float, str]:
    """Return the font size at which a name fits a box, and the name, in two lines if it is long."""
    font_size = 12.0
    line_length = int(box_points / (12.0 * LETTER_WIDTH))
    if len(name) > line_length:
        font_size = 10.0
        line_length = int(box_points / (10.0 * LETTER_WIDTH))
    return font_size, "\n".join(wrap(name, line_length, max_lines=2, placeholder="…"))


def _box(x: float, y: float, width: float, face: str, edge: str, line_width: float):  # type: ignore[no-untyped-def]
    return Rectangle(
        (x, y),
        width,
        BOX_HEIGHT,
        facecolor=face,
        edgecolor=edge,
        linewidth=line_width,
        alpha=0.45 if edge == "none" else 1,
    )
