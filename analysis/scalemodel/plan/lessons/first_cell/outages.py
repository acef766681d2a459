"""The log of outages in the first cell of the lesson on availability."""

import os
from pathlib import Path
from typing import Any

lazy import pandas as pd

from ...._base import check as _check
from ....errors import InputError, malformed_as, missing_file_as_input_error, prefixed
from ....topology import NODE_COLUMN_NAMES
from ...parameters import PLAN_NUMBERS
from ...plan import Plan
from .base import FirstCell
lazy from ...._tables.table import Table
lazy from ....availability import read_outages

OUTAGE_PARAMETERS = ("outages", "period", "fleet", "dates")
FLEET_COLUMNS = [name for role in ("node", "zone", "region") for name in NODE_COLUMN_NAMES[role]]


def read_outage_log(cell: FirstCell) -> None:
    """Estimate the failure rates from `outages`. They replace those of the plan."""
    if cell.question not in ("availability", "replicas-and-zones"):  # another lesson has a count of outages
        return
    source, period, fleet, dates = (cell.typed.pop(name, None) for name in OUTAGE_PARAMETERS)
    if source is None:
        return
    if isinstance(period, str) or not hasattr(period, "__len__") or len(period) != 2:
        raise InputError('a log omits the days without outages: set period, such as ("2026-01-01", "2027-01-01")')
    start, end = period
    try:
        log = read_outages(source, _fleet(fleet, cell), start=start, end=end, dates=dates)
    except InputError as error:
        if " (--dates)" not in str(error):
            raise
        raise InputError(str(error).replace(" (--dates)", " in the first cell")) from None
    cell.typed["outage_log"] = log
    cell.changes["outage_log"] = log


def _fleet(fleet: Any, cell: FirstCell) -> Any:
    """Return the nodes that the log covers: those of `fleet`, or else the count of `nodes` or of the reader's plan."""
    if isinstance(fleet, str) and fleet.strip().isdecimal():
        return int(fleet)
    if isinstance(fleet, str | os.PathLike):
        with missing_file_as_input_error():
            return _read_fleet(Path(fleet).expanduser())
    if fleet is not None:
        return fleet
    planned_nodes = PLAN_NUMBERS["nodes"].of(cell.own_plan) if isinstance(cell.own_plan, Plan) else None
    if count := cell.typed.get("nodes", planned_nodes):
        return count
    raise InputError(
        'a log omits the nodes without outages: set fleet to their count, or to a file such as "fleet.csv"'
    )


def _read_fleet(path: Path) -> pd.DataFrame | list[str]:
    """Read a table with a row for each node, or a file with one name on each line."""
    if path.suffix.lower() == ".parquet":
        with malformed_as(f"{path} is not a readable Parquet file"):
            frame = pd.read_parquet(path)
    else:
        with prefixed(f"{path}: "):
            table = Table(path, FLEET_COLUMNS)
            frame = pd.DataFrame([list(fields.values()) for _, fields in table.rows()], columns=list(table.names))
    if len(frame.columns) == 1:
        return list(frame.iloc[:, 0])
    frame = frame.rename(columns=lambda name: str(name).strip().lower().replace(" ", "_"))
    if not any(name in frame for name in NODE_COLUMN_NAMES["node"]):
        raise InputError(f"{path} needs a header line that names node and zone (got {_check.quoted(list(frame))})")
    return frame[[name for name in FLEET_COLUMNS if name in frame]]
