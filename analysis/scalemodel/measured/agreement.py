"""Comparing the library's figures with published or measured ones."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from ..display import PALETTE, Shown, axes, format_share, html_table
from ..errors import InputError

MIN_PLOTTED_DEVIATION = 1e-3
"""Smaller differences are drawn at this value, because most published figures have three digits."""


@dataclass(frozen=True, eq=False)
class Figures:
    """The figures of one source, together with the library's.

    Parameters
    ----------
    subject, what : str
        Such as "latency" and "p99 of two requests at once".
    published, ours : array of float
        The two sets of figures, in the same order and unit. No published figure may be 0.
    source : str
    reason : str
        Why they differ, if known.
    """

    subject: str
    what: str
    published: Any
    ours: Any
    source: str
    reason: str = ""

    def __post_init__(self) -> None:
        for name in ("published", "ours"):
            object.__setattr__(self, name, np.atleast_1d(_check.floats(getattr(self, name), name)))
        if self.published.shape != self.ours.shape or not self.published.all():
            counts_text = f"{len(self.published)} published and {len(self.ours)} computed"
            raise InputError(
                f"{self.what}: each published figure must be non-zero and have one computed figure (got {counts_text})"
            )

    @property
    def differences(self) -> Floats:
        """The library's figure divided by the published one, minus 1; rounded to remove floating-point noise."""
        differences: Floats = np.round(self.ours / self.published - 1, 9)
        return differences


@dataclass(frozen=True, eq=False, repr=False)
class Agreement(Shown):
    """Published figures compared with the library's.

    Examples
    --------
    >>> ours = Figures("capacity", "calls that are blocked", [0.110, 0.018], [0.1101, 0.0184], "a table")
    >>> print(Agreement([ours]).title)
    2 figures from 1 source: half are within 1.2%, 90% within 2%
    """

    rows: Iterable[Figures] = field()

    def __post_init__(self) -> None:
        object.__setattr__(self, "rows", tuple(self.rows))
        if not self.rows:
            raise InputError("there are no figures to compare: give at least one row")

    @property
    def distances(self) -> Floats:
        """The relative deviation of each figure from the published one."""
        return np.abs(np.concatenate([row.differences for row in self.rows]))

    @property
    def title(self) -> str:
        """The number of figures and their deviations."""
        median, p90 = np.quantile(self.distances, [0.5, 0.9])
        source_count = len({row.source for row in self.rows})
        noun = "sources" if source_count > 1 else "source"
        deviations_text = f"half are within {format_share(median)}, 90% within {format_share(p90)}"
        return f"{len(self.distances)} figures from {source_count} {noun}: {deviations_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per kind of figure: the deviations, and the details of the largest one."""
        rows = []
        for row in self.rows:
            distances = np.abs(row.differences)
            worst_index = int(distances.argmax())
            rows.append(
                {
                    "subject": row.subject,
                    "what": row.what,
                    "figures": len(distances),
                    "typically_off_%": round(100 * float(np.median(distances)), 2),
                    "at_most_off_%": round(100 * float(distances[worst_index]), 2),
                    "published": float(row.published[worst_index]),
                    "ours": float(row.ours[worst_index]),
                    "source": row.source,
                    "reason": row.reason,
                }
            )
        return pd.DataFrame(rows)

    def _repr_html_(self) -> str:  # shows all rows instead of the first 12
        return html_table(self.to_frame(), self.title, len(tuple(self.rows)))

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the deviation of each figure, with one line per kind."""
        rows = tuple(self.rows)
        ax = axes(ax, height=1.3 + 0.27 * len(rows))
        subjects = list(dict.fromkeys(row.subject for row in rows))
        for position, row in enumerate(rows):
            colour = PALETTE[subjects.index(row.subject) % len(PALETTE)]
            ax.plot(100 * row.differences, np.full(len(row.ours), position), "o", color=colour, markersize=5, alpha=0.6)
        ax.axvline(0, color="black", linewidth=1)
        ax.set_xscale("symlog", linthresh=100 * MIN_PLOTTED_DEVIATION)
        ticks = [-10, -1, 0, 1, 10]
        ax.set_xticks(ticks, [f"{tick:+d}%" if tick else "equal" for tick in ticks])
        ax.set_yticks(range(len(rows)), [f"{row.subject}: {row.what}" for row in rows], fontsize=9)
        ax.set(xlabel="deviation from the source", title=self.title.partition(":")[0])
        axis_limit = max(30.0, 130 * float(self.distances.max()))
        ax.set_xlim(-axis_limit, axis_limit)
        ax.invert_yaxis()
        return ax
