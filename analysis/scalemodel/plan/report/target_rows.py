"""The table of targets and situations, as a report shows it."""

import math
from collections.abc import Iterable
from typing import NamedTuple

from ..evaluation.display import table

CSS_CLASSES = {table.MET_MARK: "good", table.MISSED_MARK: "bad"}


class PageEntry(NamedTuple):
    """A target in a situation, as the page shows it."""

    text: str = ""
    mark: str = ""
    kind: str = "none"
    used: int = 0
    excess: str = ""


class Row(NamedTuple):
    """A situation with its load and its result for each target, or a target with its result in each situation."""

    name: str
    cells: list[PageEntry]


def target_rows(rows: Iterable[list[table.TableEntry]]) -> list[Row]:
    """Return the rows of a verdict's table, those with a missed target first."""
    page_rows = (Row(name.text, list(map(_entry, entries))) for name, *entries in rows)
    return sorted(page_rows, key=lambda row: -max(cell.kind == "bad" for cell in row.cells))


def _entry(entry: table.TableEntry) -> PageEntry:
    text, mark, share_used = entry
    excess = excess_text(share_used) if mark == table.MISSED_MARK and math.isfinite(share_used) else ""
    return PageEntry(
        text=text,
        mark=mark,
        kind=CSS_CLASSES.get(mark, "none" if share_used else ""),
        used=round(100 * min(share_used, 1)),
        excess=excess,
    )


def excess_text(share: float) -> str:
    """Say by how much a limit is exceeded.

    Examples
    --------
    >>> excess_text(1.064), excess_text(3.36), excess_text(508.6)
    ('6% over the limit', '3.4 times the limit', '509 times the limit')
    """
    if share >= 2:
        return f"{share:.{0 if share >= 10 else 1}f} times the limit"
    return f"{share - 1:.0%} over the limit" if share >= 1.01 else "just over the limit"
