"""The sections of `results.md` on Cassandra and Kafka."""

from pathlib import Path

import pandas as pd

from scalemodel.cluster.fetched_writes import PAUSE_OVER_MEDIAN
from scalemodel.measured.predicted import read_predicted
from scalemodel.units import ms

from ..cassandra import cassandra_model
from ..kafka import kafka_model
from .latency_page import markdown_table

CASSANDRA = """\
## Cassandra

`./dev measure cassandra` runs {release} on two shared cores, three times per figure.

**Latency.** A plan is given the latency at ONE, and predicts the p50/p99 in ms at other levels. The slow network takes
20 ms per round trip. Slow storage has a p50 of 20 ms and a p99 of 100 ms. Pauses stop each process for 200 ms, 3% of
the time. No constant of the model was fitted to five replicas.

{levels}

The largest errors are those of writes, so observe writes at the consistency level that you use.

**Speculative reads.** This is the read p99 in ms under pauses, with a speculative read after 20 ms.

{speculation}

**The ring.** Each run has a new ring of six nodes in three racks. Stale reads are counted 10 ms after a slow write.

{ring}

**Failures.** The table shows the work of the busiest of these six nodes, as a multiple of its work before the failure.
The failed node is the one that shares the most keys with another. CPU times are measured under bursts of 600 requests.

{failures}

With five replicas, the healthy nodes served quorum reads unevenly, so a failure added less than predicted.
Replaying the hints for 80 MB of missed writes took {replay} s.

**The CPU time of a write.** Five nodes received writes of 1 kB, with flushes and compaction running, and without the
optimising compiler. [Microsoft's test](../../data/published_replication.csv) found higher ratios: 0.60 for one replica,
and 1.70 for five. The model's cost of one replica was chosen between the two sources, and a plan treats the cost of
another replication factor as uncertain.

{write_costs}"""

KAFKA = """\
## Kafka

`./dev measure kafka` runs {release} in the same way.

**Latency.** A plan is given the latency at `acks=1`, and predicts it for `acks=all`. A quiet partition receives 3
messages per second. The last two rows were not used to tune the model.

{acks}

**Pauses.** Each of three brokers is stopped with SIGSTOP for 1 s in every 20 s. The plan is given six percentiles at
`acks=1`, and predicts `acks=all`. A write that meets each broker's pause once takes over 250 ms in 11% of the cases,
and one that meets the followers' pauses twice in about 18%.
The model takes a response of over {pause_over_median} medians for a pause.
That threshold was fixed before this run.

{pauses}

**Partitions.** Each topic has 36 partitions, and the data is scaled down to megabytes. In the catch-up, Kafka used nine
tenths of its throttle.

{partitions}

**Failures.** The table shows the bytes that the busiest of six brokers sends to followers and two consumer groups, as a
multiple of the ingest. Each cell is the median of seven sets of topics in their worst failure. A broker or rack that is
*back* does not lead yet. Five replicas were not used to tune the model.

{failures}"""

UNIT_SUFFIXES = {"": "", "%": "%", "s": " s", "ms": " ms", "MB": " MB"}


def sections(results: Path) -> list[str]:
    """Return the sections on both stores."""
    table = read_predicted(results).measured
    cassandra = table[table["experiment"].str.startswith("cassandra")].set_index("quantity")
    kafka = table[table["experiment"].str.startswith("kafka")].set_index("quantity")
    ring = cassandra[cassandra["experiment"] == "cassandra_ring"]
    stale_reads = cassandra[cassandra.index.str.startswith("stale")]
    return [
        CASSANDRA.format(
            release=_release(cassandra),
            levels=_levels_table(_predicted_again(cassandra, results)),
            speculation=_speculation_table(cassandra),
            ring=_figures_table(pd.concat([ring, stale_reads])),
            failures=_work_table(cassandra),
            write_costs=_figures_table(_write_costs(table)),
            replay=_cell(cassandra, cassandra_model.HINT_REPLAY),
        ),
        KAFKA.format(
            release=_release(kafka),
            acks=_acks_table(kafka),
            pause_over_median=PAUSE_OVER_MEDIAN,
            pauses=_figures_table(kafka[kafka["experiment"] == "kafka_pauses"]),
            partitions=_figures_table(kafka[kafka["experiment"] == "kafka_partitions"]),
            failures=_bytes_table(kafka),
        ),
    ]


def level_errors(results: Path) -> pd.Series[float]:
    """Return the relative error of each latency in Cassandra's table of levels, by its quantity."""
    table = read_predicted(results).measured
    figures = _predicted_again(table[table["experiment"].str.startswith("cassandra")].set_index("quantity"), results)
    levels = figures.filter(regex=r"^(?!speculation).*: (read|write) (QUORUM|ALL) p\d+$", axis="index")
    return (levels["predicted"] / levels["measured"] - 1).dropna()


def _release(figures: pd.DataFrame) -> str:
    return "version " + str(figures["made"].iloc[0]).rpartition(" ")[2]


def _write_costs(table: pd.DataFrame) -> pd.DataFrame:
    """Return the recorded CPU times of a write, with those that today's model predicts."""
    figures = table[table["experiment"] == "replica_cost"].set_index("quantity")
    for replicas, ratio in cassandra_model.write_cost_ratios().items():
        figures.loc[cassandra_model.WRITE_COST.format(replicas), "predicted"] = ratio
    return figures


def _predicted_again(figures: pd.DataFrame, results: Path) -> pd.DataFrame:
    """Return Cassandra's figures with the latencies that today's model predicts from the recorded readings."""
    files = (results / "readings").glob("cassandra_*.csv")
    readings = pd.concat(pd.read_csv(file, index_col="quantity") for file in files)["measured"] * ms
    figures = figures.copy()
    for condition in cassandra_model.CONDITIONS + cassandra_model.HELD_OUT_CONDITIONS:
        at_one = readings.filter(regex=f"^{condition.name}: .* ONE ")
        reading = {
            kind: {str(quantity).split()[-1]: seconds for quantity, seconds in at_one.filter(like=f" {kind} ").items()}
            for kind in cassandra_model.OPERATIONS
        }
        for level in cassandra_model.LEVELS[1:] if all(reading.values()) else ():
            for kind, percentiles in cassandra_model.level_latencies(reading, condition.replicas, level).items():
                for label, seconds in percentiles.items():
                    figures.loc[f"{condition.name}: {kind} {level} {label}", "predicted"] = seconds / ms
    return figures


def _work_table(figures: pd.DataFrame) -> str:
    columns = [(state, task) for state in ("node down", "rack down") for task in cassandra_model.TASKS]
    return markdown_table(
        [
            {"load": load.name}
            | {
                f"{state}: {task}": _ratio_cell(figures, cassandra_model.FAILURE_RATIO.format(load.name, state, task))
                for state, task in (*columns, ("rack down", "CPU"))
            }
            for load in cassandra_model.COUNTED_LOADS
        ]
    )


def _ratio_cell(figures: pd.DataFrame, quantity: str) -> str:
    if quantity not in figures.index:
        return "not run"
    return f"{figures['measured'][quantity]:.2f} ({figures['predicted'][quantity]:.2f})"


def _levels_table(figures: pd.DataFrame) -> str:
    requests = [f"{kind} {level}" for kind in cassandra_model.OPERATIONS for level in cassandra_model.LEVELS[1:]]
    rows = []
    for condition in cassandra_model.CONDITIONS + cassandra_model.HELD_OUT_CONDITIONS:
        prefixes = {request: f"{condition.name}: {request}" for request in requests}
        cells = {request: _cell(figures, f"{prefix} p50", f"{prefix} p99") for request, prefix in prefixes.items()}
        rows.append({"condition": condition.name} | cells)
    return markdown_table(rows)


def _speculation_table(figures: pd.DataFrame) -> str:
    names = [speculation.name for speculation in cassandra_model.SPECULATIONS]
    return markdown_table(
        [
            {"level": level}
            | {f"by {name}": _cell(figures, f"speculation by {name}: read {level} p99") for name in names}
            for level in cassandra_model.LEVELS[:2]
        ]
    )


def _acks_table(figures: pd.DataFrame) -> str:
    return markdown_table(
        [
            {"brokers": distance.name}
            | {
                f"{label} (ms)": _cell(figures, f"{distance.name}: acks=all {label}")
                for label in kafka_model.PERCENTILES
            }
            for distance in kafka_model.DISTANCES + kafka_model.HELD_OUT_DISTANCES
        ]
    )


def _bytes_table(figures: pd.DataFrame) -> str:
    return markdown_table(
        [
            {"36 partitions in": topics.name}
            | {
                state: _ratio_cell(figures, kafka_model.BYTES_OUT.format(topics.name, state))
                for state in kafka_model.FAILURE_STATES
            }
            for topics in kafka_model.TOPICS
        ]
    )


def _figures_table(figures: pd.DataFrame) -> str:
    """Return a row per figure, with the range of its runs."""
    rows = []
    for quantity, figure in figures.iterrows():
        suffix = UNIT_SUFFIXES[figure["unit"]]
        measured_range = "–".join(dict.fromkeys(f"{float(f'{figure[end]:.3g}'):g}" for end in ("low", "high")))
        predicted = f"{figure['predicted']:.3g}"
        rows.append({"figure": str(quantity), "measured": measured_range + suffix, "predicted": predicted + suffix})
    return markdown_table(rows)


def _cell(figures: pd.DataFrame, *quantities: str) -> str:
    """Return the measured latencies, with their predictions in parentheses."""
    if not set(quantities) <= set(figures.index):  # its experiment was interrupted
        return "not run"
    measured, predicted = (
        "/".join(f"{value:.1f}" if value < 10 else f"{value:.0f}" for value in figures.loc[list(quantities), column])
        for column in ("measured", "predicted")
    )
    return f"{measured} ({predicted})"
