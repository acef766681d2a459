"""The best design, the designs that no other beats, and the rows that a short table shows."""

from collections.abc import Sequence
from typing import Any

from ...units import minutes
from .targets import DesignTargets, Row

MIN_DOWNTIME_MINUTES = 1 / minutes
"""A downtime below one second per year is far smaller than the causes that the model leaves out."""

MAX_SHOWN_ROWS = 12


def _rounded(figure: float, digits: int = 3) -> float:
    """Round a figure, so that neither bins nor the last bits decide between two designs."""
    return float(f"{figure:.{digits}g}")


def slower_p99(row: Row) -> float:
    """Return the p99 of reads or writes in milliseconds, whichever is longer."""
    return float(max(row["read_p99_ms"], row["write_p99_ms"]))


def shown_downtime(row: Row) -> float:
    """Return the minutes of downtime per year, or the least that a chart shows."""
    return float(max(row["downtime_min"], MIN_DOWNTIME_MINUTES))


def risks_writes(row: Row) -> bool:
    """Return whether a design pays for several copies, but can lose acknowledged writes with one node."""
    return bool(row["copies"] > 1 and row["writes_lost_with"] == "node")


def cost_rank(row: Row) -> tuple[Any, ...]:
    """Return a sort key: the fewest copies and regions, and then the best figures. `risks_writes` ranks last."""
    figures = map(_rounded, (row["downtime_min"], row["stale_share"], slower_p99(row)))
    return risks_writes(row), row["copies"], row["regions"], *figures


def closeness_rank(row: Row) -> tuple[Any, ...]:
    """Return a sort key: the fewest missed targets first, then designs without stale reads, and then the cheapest."""
    misses = row["misses"].split(", ") if row["misses"] else []
    return len(misses), "stale_reads" in misses, *cost_rank(row)


def closest_design(rows: Sequence[Row], targets: DesignTargets) -> Row:
    """Return the best design. If none passes, return the one that misses the fewest targets by the smallest factor."""

    def rank(row: Row) -> tuple[Any, ...]:
        miss_count, is_stale, *cost = closeness_rank(row)
        factors = [_rounded(targets.miss_factor(row, key), digits=2) for key in targets.misses(row)]
        return miss_count, is_stale, sorted(factors, reverse=True), *cost

    return min(rows, key=rank)


def frontier(rows: Sequence[Row]) -> list[bool]:
    """Return whether each design is unbeaten in copies, downtime, the slower p99 and overlapping quorums."""
    scores = [
        (
            row["copies"],
            _rounded(shown_downtime(row)),
            _rounded(slower_p99(row), digits=2),
            -row["strict"] - row["strict_locally"],
        )
        for row in rows
    ]
    return [
        not any(other != score and all(a <= b for a, b in zip(other, score, strict=True)) for other in scores)
        for score in scores
    ]


def rows_to_show(rows: Sequence[Row], targets: DesignTargets) -> list[Row]:
    """Return the design that is closest to the targets, and then the others from the cheapest on.

    A long table is cut to the closest design of each placement. Without targets, the usual LOCAL_QUORUM is kept too. If
    a design passes, one with more copies is kept only if it passes too, and is on the frontier.
    """
    has_targets = targets.are_stated
    first = closest_design(rows, targets)
    others = sorted((row for row in rows if row is not first), key=closeness_rank)
    if len(rows) > MAX_SHOWN_ROWS:
        closest = {(row["placement"], row["zones"]): row for row in reversed([first, *others])}
        others = [
            row
            for row in others
            if closest[row["placement"], row["zones"]] is row
            or (not has_targets and row["reads"] == row["writes"] == "LOCAL_QUORUM")
        ]
        if has_targets and first["holds"]:
            others = [
                row for row in others if row["copies"] <= first["copies"] or (row["holds"] and row["on_frontier"])
            ]
    return [first, *sorted(others, key=lambda row: (row["copies"], row["regions"], rows.index(row)))][:MAX_SHOWN_ROWS]
