"""CPU time and memory of whole jobs of the core models, each in a new process."""

from harness.commands import Job, measure_python, option_parser, parse_options, publish
from harness.page import README, Table
from harness.results import read_results
from races.replication import quorum_studies
from workloads import trace_files

from scalemodel.display import format_time

REQUESTS = 10**7
RUNS = 2
"""The first run may compile kernels."""

TRACE_JOBS = [
    Job(command, file_format, write, (REQUESTS,), "requests", file_name)
    for command, file_format, write, file_name in [
        ("mrc --miss 30%", "oracleGeneral", trace_files.write_binary, "trace.oracleGeneral.bin"),
        ("mrc", "CSV", trace_files.write_csv, "trace.csv"),
        ("mrc", "Parquet", trace_files.write_parquet, "trace.parquet"),
        ("mrc", "MONITOR", trace_files.write_monitor, "trace.log"),
        ("balance", "text", trace_files.write_text_keys, "trace.txt"),
    ]
]


def race_name(study: str) -> str:
    """Return the name under which `./dev bench` times a study."""
    return f"study: {study}"


def main() -> None:
    rows = [("study", "quorums"), *((job.command, job.input) for job in TRACE_JOBS)]
    options = parse_options(option_parser(__doc__, rows, timeout=120), rows)
    table = Table("job", "in a new process", "in a running notebook")
    if ("study", "quorums") in options.rows:
        race_seconds = {result.race: result.ours_ns / 1e9 for result in read_results()}
        for study in quorum_studies.STUDIES:
            usage = min(measure_python([quorum_studies.__file__, study], options.timeout) for _ in range(RUNS))
            table.add(study, usage, format_time(race_seconds[race_name(study)]))
    for job in TRACE_JOBS:
        if (job.command, job.input) in options.rows:
            table.add(f"`{job.command}`, {job.input} file", job.measure(REQUESTS, options.timeout, RUNS), "")
    publish(table, "jobs", options, README)


if __name__ == "__main__":
    main()
