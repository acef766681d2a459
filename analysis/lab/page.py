"""The generated sections of `results.md` and of `docs/accuracy.md`.

`python -m lab.page` rewrites them from the recorded results. `./dev measure` does the same after its experiments.
"""

import re
from collections.abc import Hashable, Mapping
from pathlib import Path
from typing import Any

from scalemodel.measured.predicted import Predicted, read_predicted

from .capacity.observations import RUN_SECONDS, RUNS, STEPS, quantity_name
from .harness.findings import read_findings
from .latency.latency_errors import write_errors
from .sections import accuracy_rows, error_sections, java_page, latency_page, path_sections
from .stores.behaviour import QUESTIONS

ROOT = Path(__file__).parents[2]
RESULTS_PAGE = Path(__file__).with_name("results.md")
ACCURACY_PAGE = ROOT / "docs" / "accuracy.md"
PAGES = (RESULTS_PAGE, ACCURACY_PAGE)
RESULTS = ROOT / "data" / "measured"

HEADING = "## Stores and a small system\n"

OBSERVED_HEADING = "## Predictions from an observation\n"

OBSERVED_EXPERIMENTS = ("observed_redis", "observed_postgresql")
"""The experiments that have a section of their own."""

OBSERVED_METHOD = f"""\
`./dev measure observed` reads a server's CPU at one rate, predicts it for another with
[`[observed]`](../../docs/guides/measuring.md#a-running-cluster), and measures that rate in
{RUNS} runs of {RUN_SECONDS:g} s. Arrivals are Poisson, on loopback. The server has one core, and the client another.

"From 1 to 2" predicts twice the rate in the column *observed*. Each cell is the error against the median run, with the
range of the runs.
"""

OBSERVED_LIMITS = """
On these servers, a request costs less CPU at a higher load, probably because of batching and fewer wake-ups.
On large MySQL servers with hyperthreads it costs more, and a store can saturate below its CPU target.

The next table shows how often one reading gives the right cluster size for 70% CPU. It covers three of our own series
of CPU against load, and 41 published ones that are not in this repository.

| observed CPU | readings | within 10% | too few nodes | too many |
|---|---|---|---|---|
| 10 to 35% | 41 | 5 | 28, down to 0.47 times | 8, up to 2.3 times |
| 35 to 70% | 57 | 40 | 12, down to 0.59 | 5, up to 3.5 |
| 70 to 90% | 32 | 25 | 7, down to 0.35 | 0 |

[Let's Encrypt's MariaDB](https://github.com/letsencrypt/website/blob/0ea46ce9/content/en/post/2021-01-21-next-gen-database-servers.md)
moved from 48 threads to 128 of a newer processor, and its CPU fell from over 90% to about 25%. From a reading of 90%, a
plan predicts 34%.

Predictions from an observed disk, network or number of connections were not measured."""


def section(results: Path = RESULTS) -> str:
    """Return the section on the stores and the small system."""
    rows, numbers = read_findings(results / "rules"), read_predicted(results)
    clusters = dict.fromkeys(row["store"].partition(",")[0] for row in rows if row["question"] in QUESTIONS)
    return "\n".join(
        [
            HEADING,
            "In a clone, `./dev measure` records the predictions, and then starts real servers and measures them.",
            "[Notebook 80](../../notebooks/80_why_believe_it.ipynb) shows the errors. `data/measured/` has the data,",
            "with a remark on each large difference. In the tables, a figure in parentheses is the prediction.",
            "",
            f"Besides [Cassandra](#cassandra) and [Kafka](#kafka), the clusters are {', '.join(clusters)}.",
            "Their members are 100 ms apart, and are stopped with SIGKILL. The behaviours are which member responds,",
            "the round trips, the lost writes, and what is served without a member, a zone or a majority.",
            "",
            "The small system has a service, a cache, a store and a queue:",
            "",
            *_system([row for row in rows if row["store"] == "A small system"], numbers),
            "",
            "The largest differences are in failover times, which are random and have few samples, and in latencies",
            "that include disk writes. The model also overrates Redis's LFU, and assumes that NATS JetStream reads",
            "from the nearest replica, although any replica can respond.",
        ]
    )


def _system(rows: list[dict[str, str]], numbers: Predicted) -> list[str]:
    """Return the table of the whole system."""
    out = [_line("figure", "predicted", "measured"), _line(*["---"] * 3)]
    for number in numbers.measured[numbers.measured["experiment"] == "small_system"].to_dict("records"):
        values = (f"{number[side]:.0f} {number['unit']}" for side in ("predicted", "measured"))
        out.append(_line(number["quantity"], *values))
    return out + [_line(row["question"], row["predicted"], row["measured"]) for row in rows]


def observed_section(results: Path = RESULTS) -> str:
    """Return the section on the CPU that a plan with [observed] predicts for other rates."""
    table = read_predicted(results).measured
    rows = {row["quantity"]: row for row in table[table["experiment"].isin(OBSERVED_EXPERIMENTS)].to_dict("records")}
    lines = [_line("load", "observed", *(f"from {step}" for step in STEPS)), _line(*["---"] * (len(STEPS) + 2))]
    for load in dict.fromkeys(quantity.partition(": ")[0] for quantity in rows):
        if any(quantity_name(load, step) not in rows for step in STEPS):
            continue  # its experiment was interrupted
        steps = [rows[quantity_name(load, step)] for step in STEPS]
        observation = steps[0]["remark"].partition(";")[0].removeprefix("observed ")
        lines.append(_line(load, observation, *map(_error_range, steps)))
    conditions = "; ".join(dict.fromkeys(re.sub(r" load \S+ before,", "", row["made"]) for row in rows.values()))
    return "\n".join([OBSERVED_HEADING, OBSERVED_METHOD, *lines, "", f"Measured on {conditions}.", OBSERVED_LIMITS])


def _error_range(row: Mapping[Hashable, Any]) -> str:
    median, lowest, highest = (row["predicted"] / row[column] - 1 for column in ("measured", "high", "low"))
    return f"{median:+.0%} ({100 * lowest:.0f} to {100 * highest:.0f})".replace("-", "−")


def _line(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def generated_sections() -> list[str]:
    """Return the generated sections. A section starts with its heading."""
    sections = [section(), observed_section(), latency_page.section(RESULTS), accuracy_rows.section(RESULTS)]
    return sections + java_page.sections(RESULTS) + error_sections.sections(RESULTS) + path_sections.sections(RESULTS)


def write() -> None:
    """Predict the recorded latencies again, and replace the generated sections."""
    write_errors(RESULTS)
    for page, text in with_sections(generated_sections()).items():
        page.write_text(text, encoding="utf-8")


def with_sections(sections: list[str]) -> dict[Path, str]:
    """Return the text of each page, with these sections below their headings, whose level the page decides."""
    texts = {page: page.read_text(encoding="utf-8") for page in PAGES}
    for new_section in sections:
        title, _, content = new_section.removeprefix("## ").partition("\n")
        pattern = re.compile(rf"^##+ {re.escape(title)}\n(.*?)(?=^##|\Z)", re.DOTALL | re.MULTILINE)
        matches = {page: match for page, text in texts.items() if (match := pattern.search(text))}
        if len(matches) != 1:
            raise LookupError(f"one page must have the heading {title!r}, but {len(matches)} do")
        ((page, match),) = matches.items()
        before, after = match.string[: match.start(1)], match.string[match.end(1) :]
        texts[page] = f"{before}{content}\n\n{after}".rstrip() + "\n"
    return texts


if __name__ == "__main__":
    write()
