"""The sentences that the page of a comparison has in addition to its text."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import combinations

from ...display import counted, format_share, format_time
from ...units import ms
from .ranking import cost_rank, shown_downtime, slower_p99
from .targets import DesignTargets, Row, failure_text
from .wording import Assumptions, design_name, downtime_text, misses_text, stale_cell

MIN_LATENCY_GAIN = 0.1
"""The model is no more accurate than this share, so a smaller gain is not named."""

MAX_TRIPS_LISTED = 6
"""Four regions have that many pairs. The round trips of more regions are given as a range."""


def tradeoffs(shown: Sequence[Row], rows: Sequence[Row]) -> Iterator[str]:
    """Say what the first design gives up, and which of the other passing designs is fastest and most available."""
    best = shown[0]
    if not best["strict"]:
        yield f"Reads can be stale ({stale_cell(best)})."
    if best["writes_lost_with"] != "none":
        yield f"Acknowledged writes can be lost with a {best['writes_lost_with']}."
    stops = [counted(best["node_failures_survived"] + 1, "node")]
    stops += [f"a {level}" for level in ("zone", "region") if not best[f"survives_{level}"]]
    yield f"Some requests can stop with the failure of {' or '.join(stops)}."
    passing = [row for row in shown if row["holds"]]
    least_downtime = downtime_text(min(passing, key=shown_downtime))
    safest = min((row for row in passing if downtime_text(row) == least_downtime), key=cost_rank)
    if least_downtime != downtime_text(best):
        yield (
            f"With {design_name(safest, rows)}, the downtime would be {least_downtime} per year "
            f"(instead of {downtime_text(best)})."
        )
    fastest = min(passing, key=slower_p99)
    if slower_p99(fastest) < (1 - MIN_LATENCY_GAIN) * slower_p99(best):
        yield (
            f"With {design_name(fastest, rows)}, the slower p99 of reads and writes would be {_p99_text(fastest)} "
            f"(instead of {_p99_text(best)})."
        )


def _p99_text(row: Row) -> str:
    return format_time(slower_p99(row) * ms)


def reasons(shown: Sequence[Row], rows: Sequence[Row], targets: DesignTargets) -> Iterator[str]:
    """Say why each shown design after the first loses, and then the remaining ones."""
    for row in shown[1:]:
        clause = _ranking_clause(row, shown[0]) if row["holds"] else misses_text(row, targets)
        yield f'"{design_name(row, rows)}" {clause}.'
    if others := [row for row in rows if not any(row is other for other in shown)]:
        yield _others_text(others)


def _others_text(rows: Sequence[Row]) -> str:
    """Count the designs that the table leaves out, by the reason for which they lose."""
    misses = Counter(key.replace("_", " ") for row in rows for key in row["misses"].split(", ") if key)
    counts = [f'{count:,} {"misses" if count == 1 else "miss"} "{key}"' for key, count in misses.most_common()]
    if passing_count := sum(row["holds"] for row in rows):
        counts.append(f"{passing_count:,} {'passes but ranks' if passing_count == 1 else 'pass but rank'} lower")
    overlap = " A design can miss several targets." if misses.total() + passing_count > len(rows) else ""
    return f"Of {counted(len(rows), 'further design')}, {', '.join(counts)}.{overlap}"


def _ranking_clause(row: Row, best: Row) -> str:
    """Name the first part of `cost_rank` in which a passing design is behind the best."""
    clauses = (
        "can lose acknowledged writes with a node",
        f"needs {row['copies']} copies (instead of {best['copies']})",
        f"needs {row['regions']} regions (instead of {best['regions']})",
        _more("downtime", f"{downtime_text(row)} per year", f"{downtime_text(best)} per year"),
        _more("stale reads", stale_cell(row), stale_cell(best)),
        _more("latency", f"p99 {_p99_text(row)}", f"p99 {_p99_text(best)}"),
    )
    ranks = zip(clauses, cost_rank(row), cost_rank(best), strict=True)
    clause = next((clause for clause, rank, best_rank in ranks if rank != best_rank), "")
    return f"passes, but {clause}" if clause else "ties in copies, regions, downtime, stale reads and p99"


def _more(figure: str, text: str, best_text: str) -> str:
    return f"has slightly more {figure}" if text == best_text else f"has more {figure} ({text} instead of {best_text})"


def inputs(targets: DesignTargets, assumptions: Assumptions) -> Iterator[str]:
    """State the targets, the latencies and the round trips, which the reader of a page has not seen."""
    limits = [
        f"{side} p{100 * percentile:g} at most {format_time(limit)}"
        for side, percentile, limit in targets.latencies.values()
    ]
    if targets.availability is not None:
        limits.append(f"availability {100 * targets.availability:.10g}%")
    if targets.tolerate:
        limits.append(f"tolerated failure: {failure_text(targets.tolerate)}")
    limits.append(
        f"at most {format_share(targets.stale_reads)} stale reads" if targets.stale_reads else "no stale reads"
    )
    yield f"Targets: {'; '.join(limits)}."
    for side, (median, p99) in assumptions.replica_latencies.items():
        yield f"A {side} at one replica has a p50 of {format_time(median)} and a p99 of {format_time(p99)}."
    all_trips = {pair: assumptions.places.round_trips.get(*pair) for pair in combinations(assumptions.regions, 2)}
    trips = {pair: seconds for pair, seconds in all_trips.items() if seconds is not None}
    if len(trips) > MAX_TRIPS_LISTED:
        ends = dict.fromkeys(map(format_time, (min(trips.values()), max(trips.values()))))
        yield f"Round trips between regions: {' to '.join(ends)}."
    elif trips:
        texts = (f"{format_time(seconds)} between {one} and {other}" for (one, other), seconds in trips.items())
        yield f"Round trips: {'; '.join(texts)}."
