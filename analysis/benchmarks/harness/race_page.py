"""The chart, the frames, the table of lost races and the README's ratios, from races.csv."""

import re
from collections.abc import Sequence
from pathlib import Path

from matplotlib.figure import Figure

from harness.page import FRONT_PAGE, PAGE, README, Table
from harness.results import REFERENCE, Result, against_fastest_peers, format_ratio
from scalemodel.display import format_time

CHART_RACES = {
    "Hashing": [
        "ring look-up, 1,000,000 text keys",
        "ring look-up, 1,000,000 integer keys",
        "jump hash, hashed keys",
        "building a partition table",
    ],
    "Quorums": [
        "latency of the 5th of 9 replicas",
        "availability, majority of 5 unequal nodes",
        "quorum load, majority of 9",
        "time until 99.9% of reads are fresh",
    ],
    "Caches": [
        "one LRU cache, 3 million requests",
        "sweep of 16 caches, 3 million requests",
        "LRU miss ratio curve",
        "LRU miss ratio curve of a cache's log",
    ],
}
"""The races of the chart, by subject."""

HEADLINES = {
    "a ring's look-up of {} text keys": ("ring look-up, {} text keys", ["1,000", "30,000", "1,000,000"]),
    "the latency of the {} unequal replicas": ("latency of the {} replicas", ["2nd of 3", "5th of 9", "51st of 101"]),
    "an LRU cache on a file of {} requests": (
        "one LRU cache, {} requests",
        ["30,000", "300,000", "3 million"],
    ),
}
"""The README's words for some races, with their names and sizes."""

FRAME_RACE = re.compile(r"(?P<work>.*), (?P<size>[\d,]+|\d+ million) rows")
"""The name of a race in frame_races.py."""

WIN_COLOUR = "#0173b2"
LOSS_COLOUR = "#d55e00"


def publish(
    results: Sequence[Result], chart_page: Path = PAGE, page: Path = README, *, keeps_date: bool = False
) -> None:
    """Draw the chart, list every race that we lose, and count the floors that are met."""
    table = Table("benchmark", "fastest peer", "our time", "peer's time", "ratio", left=2, quiet=True)
    for result in sorted(against_fastest_peers(results).values(), key=lambda result: result.ratio):
        if result.ratio < 1:
            times = format_time(result.ours_ns / 1e9), format_time(result.peer_ns / 1e9)
            table.add(result.race, result.peer, *times, format_ratio(result.ratio))
    table.publish("races", page=page, summary=summary(results), keeps_date=keeps_date)
    picture = chart_page.parent / "pictures" / "races.png"
    picture.parent.mkdir(exist_ok=True)
    chart(results).savefig(picture, dpi=110, metadata={"Software": None})
    count = f"{sum(result.met for result in results)} of {len(results)}"
    text = re.sub(r"\d+ of \d+(?= rows meet their floors)", count, page.read_text(encoding="utf-8"))
    page.write_text(text, encoding="utf-8")


def publish_headlines(results: Sequence[Result], page: Path = FRONT_PAGE) -> None:
    """Write the README's ratios at each size, and its count of lost races."""
    fastest = against_fastest_peers(results)
    table = Table("work", "fastest peer", "times as fast", left=2, quiet=True)
    for work, (name, sizes) in HEADLINES.items():
        rows = [fastest[name.format(size)] for size in sizes]
        table.add(work.format(" / ".join(sizes)), rows[0].peer, " / ".join(format_ratio(row.ratio) for row in rows))
    losses = sum(result.ratio < 1 for result in fastest.values())
    table.publish(
        "headlines", page=page, summary=f"Specialised code is faster in {losses} of {len(fastest)} benchmarks."
    )


def publish_frames(results: Sequence[Result], page: Path = README) -> None:
    """Write the ratios of the models on a frame at each size, with our time for the longest."""
    rows_by_work: dict[str, dict[str, Result]] = {}
    for result in against_fastest_peers(results).values():
        if name := FRAME_RACE.fullmatch(result.race):
            rows_by_work.setdefault(name["work"], {})[name["size"]] = result
    fullest_row = max(rows_by_work.values(), key=len)
    sizes = list(fullest_row)
    table = Table("work", "peer", *(f"{size} rows" for size in sizes), "our time per row", left=2, quiet=True)
    for work, rows in rows_by_work.items():
        *_, longest = rows.values()
        ratios = (format_ratio(rows[size].ratio) if size in rows else "" for size in sizes)
        table.add(work, longest.peer, *ratios, format_time(longest.ours_ns / 1e9))
    table.publish("frames", page=page, summary="The last column is for the longest frame.")


def summary(results: Sequence[Result]) -> str:
    """Count the wins and the losses."""
    races = against_fastest_peers(results).values()
    losses = sum(result.ratio < 1 for result in races)
    timings = sum(result.peer == REFERENCE for result in results)
    return (
        f"Against the fastest peer, scalemodel is faster in {len(races) - losses} and slower in {losses}. "
        f"[races.csv](races.csv) also has the slower peers, and {timings} timings of work "
        "without a peer."
    )


def chart(results: Sequence[Result]) -> Figure:
    """Draw each ratio as a line from 1. Labels lie above the lines, so that the chart fits a narrow screen."""
    fastest = against_fastest_peers(results)
    heights = [len(names) for names in CHART_RACES.values()]
    figure = Figure(figsize=(6, 1.6 + 0.55 * sum(heights)), layout="constrained")
    panels = figure.subplots(len(heights), sharex=True, height_ratios=heights)
    for axes, (subject, names) in zip(panels, CHART_RACES.items(), strict=True):
        for row, result in enumerate(fastest[name] for name in names if name in fastest):
            is_lost = result.ratio < 1
            colour = LOSS_COLOUR if is_lost else WIN_COLOUR
            axes.axhline(row + 0.22, color="0.9", linewidth=0.8)
            axes.plot([1, result.ratio], [row, row], color=colour, linewidth=3, marker="o", markevery=[1])
            offset, alignment = (-7, "right") if is_lost else (7, "left")
            position = {"xy": (result.ratio, row), "xytext": (offset, 0), "textcoords": "offset points"}
            axes.annotate(format_ratio(result.ratio), ha=alignment, va="center", color=colour, **position)
            style = {"transform": axes.get_yaxis_transform(), "bbox": {"color": "white", "pad": 0}}
            axes.text(0, row - 0.48, result.race, **style)
            axes.text(0, row - 0.22, f"against {result.peer}", color="0.4", fontsize="small", **style)
        axes.axvline(1, color="0.6", linewidth=1, zorder=0)
        axes.set(xscale="log", yticks=[], ylim=(len(names) - 0.78, -0.75), xmargin=0.15)
        axes.set_title(subject, loc="left", fontweight="bold")
        axes.spines[["left", "top", "right"]].set_visible(False)
    panels[-1].xaxis.set_major_formatter("{x:g}")
    panels[-1].set_xlabel("fastest peer's time ÷ scalemodel's time (below 1, the peer wins)")
    return figure
