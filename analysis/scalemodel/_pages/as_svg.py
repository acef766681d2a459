"""A figure as SVG, drawn once. The layout engines of matplotlib would measure every text several times."""

import re
from collections.abc import Collection
from functools import lru_cache
from io import StringIO
from itertools import pairwise
from typing import Any

import numpy as np
from matplotlib import rc_context
from matplotlib.backends.backend_svg import RendererSVG
from matplotlib.collections import QuadMesh
from matplotlib.font_manager import FontProperties
from matplotlib.textpath import text_to_path

WIDTHS_IN_INCHES = (5.6, 6.4, 7.5)
"""Candidate widths in inches. The narrowest that fits the text is used, so that it stays readable on a phone."""

PAGE_WIDTH_IN_INCHES = 10.5
"""The width of a picture that fills a page on a large screen, with text of the page's size."""

MIN_GAP_POINTS = 6
"""Labels that are closer than this look like one."""

MARGIN_INCHES = 0.1
"""Inches around a picture."""

WIDTH_TOLERANCE = 0.08
"""Allowed relative deviation from the intended width."""

POINTS_PER_INCH = 72
"""SVG measures in points."""

REPRODUCIBLE_SVG: Any = {"svg.fonttype": "path", "svg.hashsalt": "scalemodel"}
"""Texts look alike everywhere, and the same figure gives the same file."""


class Drawing(RendererSVG):
    """An SVG renderer that records the position of each text."""

    def __init__(self, figure: Any) -> None:
        self.file = StringIO()
        self.figure = figure
        self.places: list[tuple[str, tuple[float, float, float, float]]] = []
        """Each line of text with its left, top, right and bottom edges."""
        width, height = (POINTS_PER_INCH * side for side in figure.get_size_inches())
        no_metadata = dict.fromkeys(("Date", "Creator", "Format", "Type"))
        super().__init__(width, height, self.file, image_dpi=POINTS_PER_INCH, metadata=no_metadata)
        figure.draw(self)
        self.finalize()

    def get_text_width_height_descent(self, s: str, prop: FontProperties, ismath: Any) -> tuple[float, float, float]:
        """Return the size of a text, cached because pictures share many texts."""
        return _size(s, prop, ismath)

    def draw_text(
        self, gc: Any, x: float, y: float, s: str, prop: Any, angle: float, ismath: Any = False, mtext: Any = None
    ) -> None:
        """Draw a line of text, and note its place."""
        width, height, descent = _size(s, prop.copy(), ismath)
        corners = np.array([[0, width], [0, width]]) + 1j * np.array([[descent], [descent - height]])
        corners = complex(x, y) + corners * np.exp(-1j * np.radians(angle))
        place = corners.real.min(), corners.imag.min(), corners.real.max(), corners.imag.max()
        self.places.append((s, place))
        super().draw_text(gc, x, y, s, prop, angle, ismath, mtext)

    def extent(self, without: Collection[str] = ()) -> tuple[float, float, float, float]:
        """Return the left, top, right and bottom edges of the axes and texts, ignoring some lines."""
        boxes = [ax.bbox for ax in self.figure.axes]
        places = [(box.x0, self.height - box.y1, box.x1, self.height - box.y0) for box in boxes]
        places += [place for line, place in self.places if line not in without]
        left, top, right, bottom = zip(*places, strict=True)
        return min(left), min(top), max(right), max(bottom)

    @property
    def is_crowded(self) -> bool:
        """Whether the labels of an x axis overlap, or the names of two x axes."""
        name_boxes = [ax.xaxis.label.get_window_extent(self) for ax in self.figure.axes if ax.get_xlabel()]
        if any(left.padded(MIN_GAP_POINTS, 0).overlaps(right) for left, right in pairwise(name_boxes)):
            return True
        for ax in self.figure.axes:
            label_boxes = [
                tick_label.get_window_extent(self) for tick_label in ax.get_xticklabels() if tick_label.get_text()
            ]
            if any(left.x1 > right.x0 for left, right in pairwise(label_boxes)):
                return True
        return False

    def __str__(self) -> str:
        left, top, right, bottom = self.extent()
        margin = POINTS_PER_INCH * MARGIN_INCHES
        width = right - left + 2 * margin
        height = bottom - top + 2 * margin
        view_box = f"{left - margin:.1f} {top - margin:.1f} {width:.1f} {height:.1f}"
        size_attributes = f'width="{width:.0f}pt" height="{height:.0f}pt" viewBox="{view_box}"'
        return re.sub('width=".*?" height=".*?" viewBox=".*?"', size_attributes, self.file.getvalue(), count=1)


def as_svg(figure: Any, *, is_wide: bool = False) -> str:
    """Return a figure as SVG, as narrow as its texts allow or as wide as a page."""
    width, height = figure.get_size_inches()
    figure.set_dpi(POINTS_PER_INCH)
    for artist in (figure, *figure.axes):
        artist.patch.set_alpha(0)
    for mesh in (collection for ax in figure.axes for collection in ax.collections if isinstance(collection, QuadMesh)):
        if not len(mesh.get_edgecolor()):  # otherwise the background shows between the cells
            mesh.set(edgecolor="face", linewidth=0.5)
    with rc_context(REPRODUCIBLE_SVG):
        for inches in (PAGE_WIDTH_IN_INCHES,) if is_wide else WIDTHS_IN_INCHES:
            figure.set_size_inches(inches, height * (1.0 if is_wide else max(inches / width, 0.9)))
            drawing = _draw_to_width(figure, inches)
            if not drawing.is_crowded:
                break
    return str(drawing)


def _draw_to_width(figure: Any, inches: float) -> Drawing:
    """Draw a figure of about the given width, with its title and x label wrapped to that width."""
    if len(figure.axes) > 1:  # for example, a colour bar
        figure.set_layout_engine("constrained")
        return Drawing(figure)
    figure.set_layout_engine("none")
    (ax,) = figure.axes
    side_inches, title_inches = (_side_inches(ax), 0.8) if ax.axison else (0.0, 0.0)
    while True:
        ax.set_position((0.1, 0.1, max(1 - side_inches / inches, 0.2), 1 - title_inches / figure.get_figheight()))
        drawing = Drawing(figure)
        left, _, right, _ = drawing.extent(f"{ax.get_title()}\n{ax.get_xlabel()}".split("\n"))
        excess_inches = (right - left) / POINTS_PER_INCH - inches
        if abs(excess_inches) <= WIDTH_TOLERANCE * inches or side_inches > 0.8 * inches:
            return drawing
        side_inches += excess_inches


def _side_inches(ax: Any) -> float:
    """Estimate the inches that tick labels and a legend take beside the axes."""
    tick_label_width = max((width for tick_label in ax.get_yticklabels() for width in _widths(tick_label)), default=0.0)
    legend = ax.get_legend()
    legend_width = 0.0
    if legend is not None and legend.get_bbox_to_anchor().x0 >= ax.bbox.x1:
        legend_width = 45 + max(width for text in legend.get_texts() for width in _widths(text))
    axis_label_width = 16 if ax.get_ylabel() else 0
    return 0.1 + (tick_label_width + axis_label_width + legend_width) / POINTS_PER_INCH


def _widths(text: Any) -> list[float]:
    """Return the width of each line of a text."""
    return [_size(line, text.get_fontproperties().copy(), ismath=False)[0] for line in text.get_text().split("\n")]


@lru_cache(maxsize=4096)
def _size(text: str, font: FontProperties, ismath: Any) -> tuple[float, float, float]:
    """Return the width of a line of text, its height, and how much of that is below the base line."""
    size: tuple[float, float, float] = text_to_path.get_text_width_height_descent(text, font, ismath)
    return size
