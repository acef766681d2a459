"""The title, the short table and the notes of a comparison."""

import math
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ...display import format_share, format_time
from ...failures import Failures
from ...latency.cloud_round_trips import known_trips_text
from ...units import minutes, ms
from .ranking import MIN_DOWNTIME_MINUTES, closest_design, risks_writes
from .regions import Regions
from .targets import DesignTargets, Lost, Row, failure_text, latency_column

TEXT_WIDTH = 80


class Assumptions(NamedTuple):
    """The arguments that a note states."""

    regions: tuple[str, ...]
    failures: Failures
    default_rates: set[str]
    places: Regions
    guessed_hop: float
    send_to: str
    with_coordinator: bool
    spread: str
    replica_latencies: Mapping[str, tuple[float, float]] = frozendict()  # the p50 and p99 of a read and a write


def level_text(row: Row) -> str:
    """Name the levels of a design, with reads first if they differ."""
    if str(row["reads"]).isdigit() and str(row["writes"]).isdigit():
        return f"R={row['reads']}, W={row['writes']}"
    return str(row["reads"]) if row["reads"] == row["writes"] else f"{row['reads']}/{row['writes']}"


def zones_differ(rows: Sequence[Row]) -> bool:
    """Return whether the name of a design needs its zones."""
    return len({row["zones"] for row in rows}) > 1


def placement_text(row: Row, noun: str = "", *, with_zones: bool) -> str:
    """Name the replicas of a design, such as "3+3 replicas in 2 zones each"."""
    words = [row["placement"]]
    if noun:
        words.append(noun if row["copies"] == 1 else f"{noun}s")
    if with_zones:
        words.append("in 1 zone" if row["zones"] == 1 else f"in {row['zones']} zones")
    return " ".join(words)


def design_name(row: Row, rows: Sequence[Row]) -> str:
    """Name one of some designs, such as "3 replicas at QUORUM"."""
    return f"{placement_text(row, 'replica', with_zones=zones_differ(rows))} at {level_text(row)}"


def downtime_text(row: Row) -> str:
    """Write the downtime of a design in one year."""
    is_tiny = row["downtime_min"] < MIN_DOWNTIME_MINUTES
    return "under 1 s" if is_tiny else format_time(row["downtime_min"] * minutes)


def _while_down(lost: Lost) -> str:
    return f"{'a ' if lost.count(lost[0]) == 1 else ''}{failure_text(lost)} down"


def title(rows: Sequence[Row], targets: DesignTargets) -> str:
    """Return the answer in one line."""
    row = closest_design(rows, targets)
    name = design_name(row, rows)
    if row["holds"] or not targets.are_stated:
        if targets.are_stated:
            opening = "Cheapest within the targets"
        else:
            opening = "Cheapest without stale reads" if row["holds"] else "Every design allows stale reads. Cheapest"
        read_p99, write_p99 = (format_time(row[f"{side}_p99_ms"] * ms) for side in ("read", "write"))
        figures = f"p99 {read_p99} for reads and {write_p99} for writes, down {downtime_text(row)} per year"
        return "; ".join(filter(None, [f"{opening}: {name}", figures, _risks_text(row, rows)]))
    return f"No design meets the targets. Closest: {name}, which {misses_text(row, targets)}"


def misses_text(row: Row, targets: DesignTargets) -> str:
    """Say how a design misses its targets, as a predicate."""
    return " and ".join(_miss_text(row, key, targets) for key in row["misses"].split(", "))


def _risks_text(row: Row, rows: Sequence[Row]) -> str:
    """Say what a design gives up. If every design has one region, none could survive its loss, so that is no choice."""
    risks = [] if row["strict"] else [f"{stale_cell(row)} of reads are stale"]
    part = row["writes_lost_with"]
    if part in ("node", "zone") or (part == "region" and any(other["regions"] > 1 for other in rows)):
        risks.append(f"acknowledged writes can be lost with a {part}")
    return ", and ".join(risks)


def _miss_text(row: Row, key: str, targets: DesignTargets) -> str:
    if key == "availability":
        downtime = downtime_text(row)
        allowed = format_time(targets.allowed_minutes * minutes)
        if downtime == allowed:
            return f"is down slightly more than the target of {allowed} per year"
        return f"is down {downtime} per year (target {allowed})"
    if key == "tolerate":
        return f"stops with {_while_down(targets.tolerate)}"
    if key == "stale_reads":
        if targets.stale_reads is None:
            return "allows stale reads (set the target stale_reads to accept some)"
        return f"has up to {format_share(row['stale_share'])} stale reads (target {format_share(targets.stale_reads)})"
    side, percentile, limit = targets.latencies[key]
    seconds, lost = targets.worst_latency(row, key)
    situation = f" with {_while_down(lost)}" if lost else ""
    figure = format_time(seconds, digits=3)
    return f"has a {side} p{100 * percentile:g} of {figure}{situation} (target {format_time(limit)})"


def short_table(shown: Sequence[Row], targets: DesignTargets, *, with_zones: bool) -> dict[str, list[str]]:
    """Return the formatted columns that decide between the designs."""
    latencies = {("read", 0.99), ("write", 0.99), *(target[:2] for target in targets.latencies.values())}
    lost = targets.tolerate or ("zone",)
    columns = {
        "replicas": [placement_text(row, with_zones=with_zones) for row in shown],
        "level": [level_text(row) for row in shown],
    }
    for side, percentile in sorted(latencies):
        columns[f"{side} p{100 * percentile:g} (ms)"] = [_latency_cell(row, side, percentile, lost) for row in shown]
    columns["stale reads"] = [stale_cell(row) for row in shown]
    columns["down per year"] = [downtime_text(row) for row in shown]
    if targets.are_stated:
        columns["missed targets"] = [row["misses"].replace("_", " ") or "none" for row in shown]
    return columns


def _latency_cell(row: Row, side: str, percentile: float, lost: Lost) -> str:
    healthy, degraded = (row[latency_column(side, percentile, situation)] for situation in ((), lost))
    return f"{_milliseconds(healthy)} ({'fails' if math.isnan(degraded) else _milliseconds(degraded)})"


def _milliseconds(value: float) -> str:
    return f"{value:,.0f}" if round(value, 6) >= 9.95 else f"{round(value, 6):.2g}"


def stale_cell(row: Row) -> str:
    """Write the share of a design's reads that can be stale."""
    if row["strict"]:
        return "never"
    return f"up to {format_share(row['stale_share'])}" if row["stale_share"] >= 1e-5 else "under 0.001%"


def notes(rows: Sequence[Row], shown: Sequence[Row], targets: DesignTargets, assumptions: Assumptions) -> list[str]:
    """Return a paragraph on how to read the short table, and one on its assumptions."""
    has_regions = len(assumptions.regions) > 1
    reading = [f"Latencies in brackets are with {_while_down(targets.tolerate or ('zone',))}."]
    if has_regions:
        names = ", ".join(assumptions.regions)
        reading.append(f"A + separates regions ({names}). Each region of a design has clients, and the slowest counts.")
    reading += _first_regions_note(assumptions.places)
    if any("/" in level_text(row) for row in shown):
        reading.append("Two levels are for reads/writes.")
    if not all(row["strict"] for row in shown):
        reading.append(f"Stale reads start {format_time(targets.stale_after)} after a write, and miss it.")
    if targets.are_stated and targets.stale_reads is None and not all(row["strict"] for row in rows):
        reading.append("Levels with stale reads pass only if you set the target stale_reads.")
    if any(row["holds"] and risks_writes(row) and row["copies"] < shown[0]["copies"] for row in rows):
        reading.append("Fewer copies also meet the targets, but can lose acknowledged writes with a node.")
    if len(shown) < len(rows):
        reading.append(f"These are {len(shown)} of {len(rows)} designs; to_frame() has them all.")
    recipients = "all replicas" if assumptions.send_to == "all" else "only the closest replicas that it needs"
    coordinator = "passes through one replica as its" if assumptions.with_coordinator else "has no"
    model = [f"A read asks {recipients}, and a request {coordinator} coordinator. There is no load."]
    if assumptions.guessed_hop:
        model.append(
            f"A read's hop to a second replica is guessed as {format_time(assumptions.guessed_hop)} "
            "(set round_trips from a region to itself)."
        )
    if cloud_trips := assumptions.places.cloud_trips:
        model.append(f"Assumed round trips: {known_trips_text(cloud_trips)} (set round_trips).")
    if assumptions.spread == "ring" and any(_can_crowd(row) for row in rows):
        model.append("As in Cassandra's ring, some keys have all their surplus replicas in one zone (set spread).")
    return [" ".join(reading), " ".join([*model, _failure_note(assumptions, has_regions=has_regions)])]


def _first_regions_note(places: Regions) -> list[str]:
    """Say which regions a count took, if the user could have meant others."""
    partial_sets = [names for names in places.sets if len(names) < len(places.listed)]
    if not places.are_counted or not partial_sets:
        return []
    taken = partial_sets[-1]
    others = [*taken[:-1], places.listed[-1]]
    count, first = ("one region", "first") if len(taken) == 1 else (f"{len(taken)} regions", "first ones")
    return [
        f"A design in {count} takes the {first} of round_trips ({', '.join(taken)}).",
        f"To choose others, name them, as in regions={others}.",
    ]


def _can_crowd(row: Row) -> bool:
    return bool(1 < row["zones"] < max(map(int, row["placement"].split("+"))) - 1)


def _failure_note(assumptions: Assumptions, *, has_regions: bool) -> str:
    failures = assumptions.failures
    levels = ("zone", "region") if has_regions or "region" in failures.levels else ("zone",)
    rates = {"node": failures.node} | {level: failures.levels.get(level, 0.0) for level in levels}
    defaults = assumptions.default_rates
    if defaults == {"node", "zone"} and "region" not in failures.levels:
        shares = ", ".join(f"a {level} {_rate_text(rate)}" for level, rate in rates.items())
        return f"Assumed share of the time down: {shares} (set failures)."
    shares = ", ".join(
        f"a {level} {_rate_text(rate)}{' (assumed)' if level in defaults else ''}" for level, rate in rates.items()
    )
    return f"Share of the time down: {shares}."


def _rate_text(rate: Any) -> str:
    if isinstance(rate, Mapping):
        return f"up to {format_share(max(rate.values()))}"
    return format_share(rate) if rate else "never"


def text_lines(columns: Mapping[str, Sequence[str]]) -> list[str]:
    """Return a table for a terminal. A heading takes two lines, and the last column wraps after a comma."""
    *cells, last_cells = ([*_two_lines(heading), *values] for heading, values in columns.items())
    widths = [max(map(len, column)) + 2 for column in cells]
    if sum(widths) + max(len(part) + 1 for cell in last_cells for part in cell.split(", ")) > TEXT_WIDTH:
        widths = [width - 1 for width in widths]
    indent = " " * sum(widths)
    lines = []
    for *row, last_cell in zip(*cells, last_cells, strict=True):
        line = "".join(map(str.ljust, row, widths, strict=True))
        separator = "\n" + indent if len(line + last_cell) > TEXT_WIDTH else " "
        lines += (line + last_cell.replace(", ", f",{separator}")).rstrip().splitlines()
    return lines


def _two_lines(heading: str) -> tuple[str, str]:
    first_word, _, rest = heading.partition(" ")
    return (first_word, rest) if rest else ("", first_word)
