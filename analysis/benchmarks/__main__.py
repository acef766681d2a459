"""Run the races one at a time, print each result, and save the results as JSON.

A full run rewrites races.csv, the chart in docs/models/performance.md, and the tables of both READMEs.
A run with --record, or of headline_races alone, renews the selected rows in the same places.
A ratio below its floor is marked. The exit status is 1 only if a race fails to run.
"""

import argparse
import importlib
import json
import os
import platform
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

os.environ.setdefault("NUMBA_NUM_THREADS", "1")
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

from harness.page import MISSED
from harness.race import TIMEOUT_SECONDS, Race, run_alone
from harness.results import Result, format_ratio, read_results, renewed, write_results
lazy from harness.race_page import FRAME_RACE, publish, publish_frames, publish_headlines

from scalemodel import __version__
from scalemodel.display import format_time

HERE = Path(__file__).parent
RESULTS = HERE.parents[1] / "build" / "benchmarks.json"
WIDTH = 120
HEADLINE_RACES = "headline_races"


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench", description=__doc__)
    parser.add_argument("words", nargs="*", metavar="WORD", help="part of a race's name, or a file such as queue_races")
    parser.add_argument("--timeout", type=int, default=TIMEOUT_SECONDS, help="seconds per race (default: %(default)s)")
    parser.add_argument("--record", action="store_true", help="renew the selected rows in races.csv and the pages")
    options = parser.parse_args()
    words = options.words
    about = {"scalemodel": __version__, "python": platform.python_version(), "machine": platform.machine()}
    records = read_results()
    results: list[Result] = []
    for race in chosen(words):
        if not results:
            print(line("ours", "peer", "ratio", "floor", "race | peer"))
        results.append(run_alone(race, options.timeout).with_floor(records))
        print(described(results[-1]), flush=True)
        rows = [result.to_dict() for result in results]
        RESULTS.parent.mkdir(exist_ok=True)
        RESULTS.write_text(json.dumps({"about": about, "races": rows}, indent=2) + "\n", encoding="utf-8")
    if not results:
        print(f"no race name contains {' or '.join(words)}", file=sys.stderr)
        return 2
    met = f"{sum(result.met for result in results)} of {len(results)} floors are met"
    print(f"{met}. The results are in {RESULTS.relative_to(HERE.parents[1])}.")
    if options.record or words in ([], [HEADLINE_RACES]):
        write_results(renewed(records, results) if words else results)
        publish(read_results(), keeps_date=bool(words))
        if any(FRAME_RACE.fullmatch(result.race) for result in results):
            publish_frames(read_results())
        publish_headlines(read_results())
    return int(any(result.failed for result in results))


def chosen(words: list[str]) -> Iterator[Race]:
    """Yield the races of the named files, or of all files, whose name contains one of the other words, if any."""
    subjects = {path.stem: path.parent.name for path in HERE.glob("races/*/*_races.py")}
    modules = sorted(subjects)
    name_parts = [word for word in words if word not in modules]
    for module in [module for module in modules if module in words] or modules:
        for race in importlib.import_module(f"races.{subjects[module]}.{module}").races():
            if not name_parts or any(part in race.name for part in name_parts):
                yield race


def described(result: Result) -> str:
    names = f"{result.race} | {result.peer}"
    if result.failed:
        return line("", "", "", MISSED, f"{names}: {result.failed}")
    times = format_time(result.ours_ns / 1e9), format_time(result.peer_ns / 1e9)
    mark = "" if result.met else f" {MISSED}"
    return line(*times, format_ratio(result.ratio), format_ratio(result.floor) + mark, names)


def line(ours: str, peers: str, ratio: str, floor: str, text: str) -> str:
    """Format a row for the terminal, and wrap long text within its column."""
    figures = f"{ours:>9} {peers:>9} {ratio:>8} {floor:>10}  "
    return textwrap.fill(figures + text, WIDTH, subsequent_indent=" " * len(figures), replace_whitespace=False)


if __name__ == "__main__":
    sys.exit(main())
