"""Predictions made before running a real system, compared with its measurements."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from textwrap import fill
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .. import display
from .._base.arrays import LazyFrame
from .._base.check import quoted
from ..display import PALETTE, Shown, format_share
from ..errors import InputError, InputTypeError

COLUMNS = ("experiment", "quantity", "unit", "predicted", "measured", "low", "high", "difference", "remark", "made")
"""The columns of the files.

They hold the prediction; the median, minimum and maximum of repeated runs (empty until measured); the relative error of
the prediction; known differences between model and system; and the setup and date of the measurement.
"""


@dataclass(frozen=True, eq=False, repr=False)
class Predicted(Shown):
    """Predictions for real systems together with their measurements, as returned by `read_predicted`.

    Attributes
    ----------
    table : DataFrame
        With the columns `COLUMNS`.
    """

    table: LazyFrame

    @cached_property
    def measured(self) -> pd.DataFrame:
        """The rows that have been measured."""
        return self.table[self.table["measured"].notna()].reset_index(drop=True)

    @property
    def title(self) -> str:
        """The prediction errors in one line."""
        if self.measured.empty:
            return f"Predictions: {len(self.table)}, none measured yet"
        median, p90 = np.quantile(self.measured["difference"].abs(), [0.5, 0.9])
        deviations_text = f"half are within {format_share(median)}, 90% within {format_share(p90)}"
        return f"{len(self.measured)} predictions checked against real servers: {deviations_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per quantity: the prediction, the measurement and the error."""
        rows = self.table.drop(columns=["difference", "made"])
        rows.insert(len(rows.columns) - 1, "off_%", 100 * self.table["difference"])
        return rows

    def by_experiment(self) -> pd.DataFrame:
        """Return one row per experiment: its prediction errors, and the details of the largest one."""
        rows = self.measured.assign(off=100 * self.measured["difference"].abs())
        groups = rows.groupby("experiment", sort=False)["off"]
        worst_rows = rows.loc[groups.idxmax()].set_index("experiment")
        columns = worst_rows[["quantity", "predicted", "measured", "unit", "remark"]]
        statistics = {"numbers": groups.size(), "typically_off_%": groups.median(), "at_most_off_%": groups.max()}
        return pd.DataFrame(statistics).join(columns).reset_index()

    def plot(self, ax: Axes | None = None, most: int = 50) -> Axes:
        """Plot the prediction errors, with the range of the repeated runs as a line.

        Only the `most` largest errors are shown.
        """
        rows = self.measured
        row_count = len(rows)
        if row_count > most:
            rows = rows.loc[rows["difference"].abs().nlargest(most).index.sort_values()]
        ax = display.axes(ax, height=1.3 + 0.32 * len(rows))
        experiments = list(dict.fromkeys(rows["experiment"]))
        colours = [PALETTE[experiments.index(experiment) % len(PALETTE)] for experiment in rows["experiment"]]
        positions = np.arange(len(rows))
        low, high = (100 * (rows[end] / rows["measured"] - 1).to_numpy() for end in ("low", "high"))
        ax.hlines(positions, low, high, colors=colours, linewidth=5, alpha=0.3)
        ax.scatter(100 * rows["difference"], positions, color=colours, s=25, zorder=3)
        ax.axvline(0, color="black", linewidth=1)
        labels = rows["experiment"].str.removesuffix("_held_out").str.replace("_", " ") + ": " + rows["quantity"]
        ax.set_yticks(positions, [fill(label, 50, break_on_hyphens=False) for label in labels], fontsize=8)
        axis_limit = max(60.0, 110 * rows["difference"].abs().max())
        ax.set(xlabel="prediction error (%)", xlim=(-axis_limit, axis_limit))
        subset_note = f" ({most} largest of {row_count})" if row_count > most else ""
        ax.set_title(f"Prediction errors{subset_note}")
        ax.margins(y=0.02)
        ax.invert_yaxis()
        return ax


def read_predicted(paths: str | Path | Sequence[str | Path]) -> Predicted:
    """Read predictions and measurements from CSV files with the columns `COLUMNS`.

    Parameters
    ----------
    paths : path or sequence of paths
        Files, or a folder of them.

    Examples
    --------
    >>> read_predicted("data/measured").table.columns[0]
    'experiment'
    """
    path_list: Sequence[Any] = paths if isinstance(paths, list | tuple) else [paths]
    if invalid_paths := [path for path in path_list if not isinstance(path, str | Path)]:
        raise InputTypeError(f"a path must name a file or a folder (got {quoted(invalid_paths[0])})")
    files = [
        file for path in map(Path, path_list) for file in (sorted(path.glob("*.csv")) if path.is_dir() else [path])
    ]
    if not files:
        raise InputError(
            f"there is no CSV file in {', '.join(map(str, path_list))}: give a folder with measured results"
        )
    tables = []
    for file in files:
        if not file.is_file():
            raise FileNotFoundError(2, "No such file", str(file))
        table = pd.read_csv(file, keep_default_na=False, na_values={name: [""] for name in COLUMNS[3:8]})
        if tuple(table.columns) != COLUMNS:
            raise InputError(f"{file} must have the columns {', '.join(COLUMNS)} (got {', '.join(table.columns)})")
        tables.append(table)
    return Predicted(pd.concat(tables, ignore_index=True))
