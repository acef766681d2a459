"""The tables of an answer, and how they are formatted for display.

Column and row names are stable identifiers in frames and JSON. The labels here replace them only on display.
"""

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base.arrays import LazyFrame
from ....availability.loss_causes import DISKS, SIMULTANEOUS_FAILURES
from ....display import MOST_ROWS, Answer, Shown, format_count, format_share, html_table, significant
from ...cluster_model.checks.targets import OVERLOADED, UNTESTED
from ...cluster_model.design.clients import MAX_RECOVERY_TIME
from ...wording.text import counted
from .table_layout import compact_text

MIN_ROWS_SHOWN = 5

COLUMN_LABELS = {
    "5_percent_of_rings_above": "95th percentile",
    "5_percent_of_rings_below": "5th percentile",
    "99_percent_ms": "p99 (ms)",
    "above it": "limiting factor",
    "after_percent_of_the_mean_node": "after (% of average)",
    "after_seconds": "elapsed (s)",
    "available with": "supported by",
    "availability_meanwhile": "availability during the failure",
    "busiest": "busiest component",
    "busiest_percent": "median utilisation (%)",
    "by writes": "failures tolerated by writes",
    "cache_gib": "cache size (GiB)",
    "copied_gib": "data copied (GiB)",
    "done_after_minutes": "duration (min)",
    "down": "failure",
    "downtime_per_loss_ms": "downtime per failover (ms)",
    "downtime_per_year_seconds": "downtime per year (s)",
    "downtime_without_minutes": "downtime without this cause (min/year)",
    "drain_seconds": "time to drain (s)",
    "each_node_has": "tokens per node",
    "failed requests from the outage to 10 min after it": "failed requests, until 10 min after",
    "first": "limiting factor",
    "full_first": "saturates first",
    "fullest_node_to_mean": "fullest node / average",
    "gone_percent": "avoidable downtime (%)",
    "half_ms": "median (ms)",
    "highest_requests_per_s": "maximum requests/s",
    "if_all_keys_were_equally_popular_percent": "with uniform key popularity (%)",
    "keys_without_leader_percent": "keys affected (%)",
    "leader_in": "leader region",
    "loss_without_overload_percent": "share of cache that can be lost without overload (%)",
    "lost": "failure",
    "most_consumers": "maximum consumers",
    "needless_elections_per_year": "false failovers per year",
    "needs_of_each_node_that_holds_it_percent": "share of a node's capacity (%)",
    "needs_of_each_partition_that_holds_it_percent": "share of a partition's capacity (%)",
    "node failures tolerated by reads": "failures tolerated by reads",
    "node_utilisation_percent": "node utilisation at peak (%)",
    "nodes_that_copy": "nodes involved",
    "now_percent_of_the_mean_node": "now (% of average)",
    "old_copies_served": "stale reads",
    "one more replica": "speculative read",
    "p99_without_it_ms": "p99 without the component (ms)",
    "recovers_up_to_utilisation_percent": "maximum utilisation for recovery (%)",
    "recovery_seconds": "recovery time (s)",
    "refreshed_by_requests": "refreshes",
    "replaced": "failover succeeds",
    "replicas_of_a_new_write": "replicas per acknowledged write",
    "requests_that_fail": "failing endpoints",
    "requests_that_wait": "waiting requests",
    "second": "time into the test (s)",
    "shorter_percent": "p99 reduction (%)",
    "split into (1: no split needed)": "sub-keys needed (1 = no split)",
    "times_the_peak": "multiple of peak load",
    "until": "time until",
    "who_refreshes_it": "strategy",
    "with": "option",
    "yearly_downtime_minutes": "downtime (min/year)",
    DISKS: "independent node failures",
    SIMULTANEOUS_FAILURES: "correlated failures",
}
"""Display labels by column name. Any other column is shown with spaces for underscores, and its unit in parentheses."""

ROW_LABELS = {
    "4 tokens a node": "4 tokens per node",
    "a backup": "backups",
    "a member notices": "the failure is detected",
    "as it is": "as planned",
    "caches (cold)": "cold caches",
    "common cause": "common-cause failures",
    "every request that finds it expired": "no coalescing",
    "nothing": "none",
    "popularity less skewed": "less skewed popularity",
    "popularity more skewed": "more skewed popularity",
    "repair in half the time": "re-replication twice as fast",
    "some request shortly before it expires": "probabilistic early refresh",
    "the first, and the others get the old copy": "lease (others get the stale value)",
    "the first, and the others wait": "lock (others wait)",
    "writes go on": "writes resume",
    **{f"no. {rank}": f"#{rank}" for rank in range(1, 11)},
    **{f"writes refresh the copies, policy {name}": f"write-through, {name}" for name in ("lru", "klru")},
}
"""Display labels by the value in the first column."""

UNITS = {
    "_ms": " (ms)",
    "_seconds": " (s)",
    "_minutes": " (min)",
    "_hours": " (h)",
    "_percent": " (%)",
    "_gib": " (GiB)",
    "_per_s": "/s",
    "_per_year": "/year",
}
"""The unit suffixes of column names, and how they are displayed."""


class ExtraTable(Shown):
    """An additional table of an answer, formatted for display."""

    _remarks: Sequence[Mapping[str, str]] = ()
    """Further cells of each row, which are displayed but are not in `to_frame`."""

    @property
    def _formatted(self) -> pd.DataFrame:
        return in_words(self.to_frame().join(pd.DataFrame(self._remarks)))

    def _repr_html_(self) -> str:
        return html_table(self._formatted, self.title)

    def __repr__(self) -> str:
        return self._text()

    def _text(self, max_lines: float = math.inf) -> str:
        """Format the table for a terminal. Drop rows from the end until it fits, and point to `--all` for those."""
        table = self._formatted
        if not len(table):
            return ""
        row_count = min(len(table), MOST_ROWS)
        hint = ""
        while True:
            text = compact_text(table.head(row_count).items())
            if row_count < len(table):
                text += f"\n… {counted(len(table) - row_count, 'more row')}{hint}"
            if text.count("\n") < max_lines or row_count <= MIN_ROWS_SHOWN:
                return text
            row_count -= 1
            hint = " with --all"


@dataclass(frozen=True, eq=False, repr=False)
class TitledTable(ExtraTable):
    """A table with a title."""

    heading: str
    frame: LazyFrame | None = None
    _labels: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """Display labels that apply to this table only, by column name."""
    _figures: Mapping[str, Any] = field(default_factory=dict, kw_only=True)
    """The raw numbers and dates behind formatted columns. Only `to_frame` has them."""
    _is_beyond_bound: bool = field(default=False, kw_only=True)
    """Whether the infinite latencies follow from a lower bound of the capacity, and not from an overload."""

    @property
    def _formatted(self) -> pd.DataFrame:
        cells = in_words(displayed_columns(self).rename(columns=self._labels))
        return cells.replace(OVERLOADED, UNTESTED) if self._is_beyond_bound else cells

    @property
    def title(self) -> str:
        """The title of the table."""
        return self.heading

    def to_frame(self) -> pd.DataFrame:
        """Return the table."""
        if self.frame is None:
            return pd.DataFrame()
        return self.frame.assign(**self._figures)

    def __getitem__(self, column: str) -> pd.Series:
        return self.to_frame()[column]


@dataclass(frozen=True, eq=False, repr=False)
class PlottedTable(TitledTable):
    """A table that is plotted by the model that produced it."""

    source: Any = None

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the chart of the model."""
        chart: Axes = self.source.plot(ax)
        return chart


@dataclass(frozen=True, eq=False, repr=False)
class NotApplicable(Shown):
    """A placeholder for a table or chart that does not apply to the plan."""

    title: str = "Does not apply to this plan"

    def to_frame(self) -> pd.DataFrame:
        """Return an empty table."""
        return pd.DataFrame()

    def plot(self, ax: Axes | None = None) -> None:
        """Draw nothing."""

    def _repr_html_(self) -> str:
        return f"<p>{self.title}.</p>"

    def __repr__(self) -> str:
        return ""


def in_words(frame: pd.DataFrame) -> pd.DataFrame:
    """Format a table for display, with labelled columns, rounded numbers, and words for missing or infinite values.

    Examples
    --------
    >>> in_words(pd.DataFrame({"lost": ["zone"], "read_p99_ms": [math.inf], "rate_per_s": [12345.6]})).to_dict("list")
    {'failure': ['zone'], 'read p99 (ms)': ['overloaded'], 'rate/s': ['12,300']}
    """
    columns = {_heading(str(name)): [_cell(value, str(name)) for value in frame[name]] for name in frame}
    if columns:
        first_heading = next(iter(columns))  # the first column names the rows
        columns[first_heading] = list(map(row_label, columns[first_heading]))
    return pd.DataFrame(columns)


def displayed_columns(table: Shown) -> pd.DataFrame:
    """Return a table without the columns that only repeat another column as numbers."""
    frame = table.to_frame()
    return frame.drop(columns=list(table._figures)) if isinstance(table, TitledTable) else frame


def with_target_column(frame: pd.DataFrame, column: str, limit: float | None) -> pd.DataFrame:
    """Add a column that says whether each row stays within the plan's limit for a column, if it has such a limit."""
    if limit is None:
        return frame
    return frame.assign(target=["met" if value <= limit * (1 + 1e-9) else "missed" for value in frame[column]])


def row_label(name: str) -> str:
    """Return the display label of a row."""
    return ROW_LABELS.get(name, name)


def plain(value: Any) -> Any:
    """Convert a value to a type that JSON can represent."""
    if hasattr(value, "item"):  # a numpy scalar
        value = value.item()
    if isinstance(value, Mapping):
        return {str(name): plain(element) for name, element in value.items()}
    if isinstance(value, list | tuple):
        return [plain(element) for element in value]
    is_missing = value is None or value is pd.NA or (isinstance(value, float) and not math.isfinite(value))
    if is_missing:
        return None
    return value if isinstance(value, bool | int | float | str) else str(value)


def _heading(name: str) -> str:
    name_with_unit = re.sub(f"({'|'.join(UNITS)})$", lambda suffix: UNITS[suffix[0]], name)
    return COLUMN_LABELS.get(name, name_with_unit.replace("_", " "))


def _infinity_text(name: str) -> str:
    """Return the text for infinity in a column of latency percentiles, durations or amounts."""
    is_latency_percentile = re.search(r"(?:^|_)p\d[\d.]*(?:_ms)?$", name)  # such as "p99" or "read_p99.9_ms"
    if is_latency_percentile:
        return OVERLOADED
    if name == "recovery_seconds":  # the end of the simulation
        return f"> {MAX_RECOVERY_TIME:g}"
    return "never" if name.endswith(("_ms", "_seconds", "done_after_minutes")) else "no limit"


def _cell(value: Any, column: str) -> str:
    """Format a value for display. The name of its column gives the unit, and so the precision."""
    if value == math.inf:
        return _infinity_text(column)
    value = plain(value)
    if isinstance(value, bool):
        return "yes" if value else "no"
    if value is None:
        return "unknown"
    if not isinstance(value, float):
        return f"{value:,}" if isinstance(value, int) else str(value)
    value = float(f"{value:.10g}")  # the last bits differ between processors, and must not choose the format
    if abs(value) >= 1e6 and "cost" not in column:
        return format_count(value)
    if abs(value) >= 1000:
        return f"{float(significant(value, 3)):,.0f}"
    if value.is_integer():
        return f"{value:.0f}"
    if 0 < value < 0.001:
        return "< 0.001"
    if column.endswith("_percent"):
        return format_share(value / 100).removesuffix("%")
    return significant(value, 2 if column.endswith("_ms") and value < 100 else 3)


def markdown_table(columns: Mapping[str, Sequence[str]]) -> str:
    """Write formatted cells as a table for a notebook. The cells stay text."""

    def escaped(cell: str) -> str:
        text = re.sub(r"[\\`*_\[\]|<&]", lambda match: f"&#{ord(match[0])};", cell)
        return Answer(text)._repr_markdown_().removeprefix("> ").replace("\n", " ")

    rows = [list(columns), [":--"] * len(columns), *zip(*columns.values(), strict=True)]
    return "\n".join(f"| {' | '.join(map(escaped, row))} |" for row in rows)
