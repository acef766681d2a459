"""The result of `compare_replicas`."""

import sys
from dataclasses import dataclass
from pathlib import Path
from textwrap import fill

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...display import Shown, html_table, small
from . import wording
from .ranking import closest_design, rows_to_show
from .targets import DesignTargets, Row
from .wording import TEXT_WIDTH
lazy from ..._io.files import write_whole
lazy from ..._pages.comparison import ComparisonPage
lazy from ..._pages.page import check_page_path, picture
lazy from . import page_wording
lazy from .chart import plot_frontier


@dataclass(frozen=True, eq=False, repr=False)
class ReplicaComparison(Shown):
    """Replication factors, placements and consistency levels, with their latency, staleness, downtime and cost.

    `compare_replicas` returns it. A notebook shows the answer, and up to twelve designs. `to_frame` has all designs and
    all figures, `plot` draws them, and `report` writes a page. The result is true if a design meets the targets, so a
    test can assert it.
    """

    _rows: tuple[Row, ...]
    _targets: DesignTargets
    _assumptions: wording.Assumptions

    def __bool__(self) -> bool:
        """Return whether some design meets the targets."""
        return any(row["holds"] for row in self._rows)

    @property
    def title(self) -> str:
        """The answer in one line: the best design and what it gives up, or the closest one and what it misses."""
        return wording.title(self._rows, self._targets)

    @property
    def best(self) -> pd.Series | None:
        """The row of `to_frame` that meets the targets with the fewest copies and then regions; None if no row does.

        A design with several copies that can lose acknowledged writes with one node ranks last. Ties go to less
        downtime, and then to fewer stale reads.
        """
        row = closest_design(self._rows, self._targets)
        return self.to_frame().iloc[self._rows.index(row)] if row["holds"] else None

    @property
    def notes(self) -> tuple[str, ...]:
        """The paragraphs below the table: how to read it, and what the figures assume."""
        return tuple(wording.notes(self._rows, self._shown_rows, self._targets, self._assumptions))

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each design, with all its figures.

        Returns
        -------
        DataFrame
            The columns are:

            - ``replicas``: the replication factor, or the total of a mapping. ``regions`` and ``zones`` (per region)
              are counts. ``placement`` has the replicas of each region as text, such as "3", "2+2+1" or "2+0+1". All
              rows list the regions in the same order, which `notes` states.
            - ``reads`` and ``writes``: the consistency levels. They are integers if all levels are numbers.
            - ``read_p50_ms``, ``read_p99_ms``, ``read_p99.9_ms`` and the same for writes: the latency for the clients
              of the slowest region. A p90 or p95 with a target has columns too.
            - ``read_p50_zone_down_ms`` and so on: the same with the worst zone down, or NaN if there is then no quorum.
              Another `tolerate` adds columns, such as ``write_p99_region_down_ms`` or ``read_p99_2_nodes_down_ms``.
            - ``stale_share``: an upper bound on the fraction of reads that miss a write, `stale_after` after it. It is
              the mean over all pairs of a writing and a reading region.
            - ``strict``: whether the quorums of any two regions overlap, so that no read is stale. ``strict_locally``
              is the same for reads in the writer's region.
            - ``read_downtime_min`` and ``write_downtime_min``: the minutes per year in which the worst-placed key has
              no quorum. ``downtime_min`` is the larger. Clients leave a region that is down.
            - ``node_failures_survived``, ``survives_zone`` and ``survives_region``: what both reads and writes survive.
            - ``writes_lost_with``: the smallest failure that can lose an acknowledged write, which is "node", "zone",
              "region" or "none".
            - ``copies``, ``read_operations`` and ``write_operations``: the stored copies of a key, and the replicas
              that work for one read and for one write.
            - ``holds``: whether all targets are met. ``misses`` has the keys of the others, separated by commas.
            - ``on_frontier``: whether no other design is at least as good in copies, downtime, the slower p99,
              ``strict`` and ``strict_locally``, and better in one of them. Downtimes under 1 s per year count as equal,
              and so do p99s with the same first two digits.
        """
        return pd.DataFrame(self._rows)

    def query(self, condition: str) -> pd.DataFrame:
        """Return the rows of `to_frame` that meet a condition.

        Parameters
        ----------
        condition : str
            An expression of columns as for ``DataFrame.query``, such as ``"survives_region and write_p99_ms < 100"``.

        Returns
        -------
        DataFrame
            These rows, with all columns.
        """
        return self.to_frame().query(condition, level=_callers_level())

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the downtime of each design against its slower p99. The legend names the frontier and the best design.

        Named designs are coloured by their copies, and are hollow if reads can be stale. The others are grey.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, the plot has a new figure.
        """
        return plot_frontier(self._rows, self._targets, ax)

    def report(self, path: str | Path) -> Path:
        """Write a self-contained HTML page that prints on one or two A4 sheets, and return its path.

        It has the best design, what that gives up, why each other design of the table loses, the table, the chart and
        the assumptions.

        Parameters
        ----------
        path : str or Path
            The HTML file. Its folder must exist. Only an earlier report or an empty file is replaced.
        """
        path = Path(path)
        check_page_path(path)
        shown = self._shown_rows
        legend, model_note = self.notes
        page = ComparisonPage(
            title="Replicas and consistency levels compared",
            decision=[f"{self.title}."],
            is_confirmed=bool(self),
            tradeoffs=list(page_wording.tradeoffs(shown, self._rows)) if self else [],
            reasons_heading=f"Why the other designs {'lose' if self else 'fail'}",
            reasons=list(page_wording.reasons(shown, self._rows, self._targets)),
            table=pd.DataFrame(self._short_table),
            best_row=0 if self else None,
            legend=legend,
            chart=picture(self.plot()),
            chart_description="the downtime of each design against its p99",
            assumptions=[*page_wording.inputs(self._targets, self._assumptions), model_note],
        )
        write_whole(path, page.html())
        return path

    @property
    def _shown_rows(self) -> list[Row]:
        return rows_to_show(self._rows, self._targets)

    @property
    def _short_table(self) -> dict[str, list[str]]:
        return wording.short_table(self._shown_rows, self._targets, with_zones=wording.zones_differ(self._rows))

    def _repr_html_(self) -> str:
        return html_table(pd.DataFrame(self._short_table), self.title) + "".join(map(small, self.notes))

    def __str__(self) -> str:
        table = wording.text_lines(self._short_table)
        heading = (fill(part, TEXT_WIDTH) for part in self.title.replace("; ", ";\n").splitlines())
        return "\n".join([*heading, *table, *(fill(note, TEXT_WIDTH) for note in self.notes)])


def _callers_level() -> int:
    """Return how many frames above `query` its caller is, so that ``@name`` finds the caller's variables."""
    frame = sys._getframe(1)
    level = 0
    while frame.f_back and frame.f_globals.get("__name__", "").startswith("scalemodel."):
        frame = frame.f_back
        level += 1
    return level
