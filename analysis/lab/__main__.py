"""Record the predictions, run real servers, and record the measurements.

`python -m lab [WORD...]` runs the experiments whose names contain one of the words.
"""

import importlib
import os
import signal
import sys
import time
import traceback
from pathlib import Path
from types import FrameType, ModuleType

from scalemodel.measured.predicted import read_predicted

from . import page
from .harness.journal import Journal
from .harness.servers import Servers, missing, version

RESULTS = Path(__file__).parents[2] / "data" / "measured"

EXPERIMENTS = (
    "balance",
    "caches",
    "advised_caches",
    "resized_cache",
    "cache_logs",
    "nginx_cache",
    "varnish_cache",
    "queues",
    "stalls",
    "consensus",
    "whole_plan",
    "redis_cluster",
    "redis_sentinel",
    "etcd_members",
    "patroni",
    "synchronous_standby",
    "memcached_ring",
    "jetstream",
    "mongodb",
    "rabbitmq",
    "small_system",
    "balancers",
    "store_behind_cache",
    "node_capacity",
    "observed_redis",
    "observed_postgresql",
    "exporter_cpu",
    "latency_postgresql",
    "latency_redis",
    "latency_etcd",
    "cassandra_levels",
    "cassandra_ring",
    "cassandra_held_out",
    "cassandra_failures",
    "replica_cost",
    "kafka_acks",
    "kafka_partitions",
    "kafka_held_out",
    "kafka_failures",
    "kafka_pauses",
)


def experiment_module(name: str) -> ModuleType:
    """Import an experiment from the folder of its subject."""
    (path,) = Path(__file__).parent.glob(f"*/{name}.py")
    return importlib.import_module(f"lab.{path.parent.name}.{name}")


def main(words: list[str]) -> int:
    """Run the experiments in sequence. Skip and report those whose servers are not installed."""
    signal.signal(signal.SIGTERM, interrupted)
    if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:  # as under nohup
        signal.signal(signal.SIGHUP, interrupted)
    chosen = [name for name in EXPERIMENTS if not words or any(word in name for word in words)]
    if not chosen:
        print(f"no experiment matches {', '.join(words)}. Experiments: {', '.join(EXPERIMENTS)}", file=sys.stderr)
        return 2
    done, wrong = [], 0
    for number, name in enumerate(chosen, 1):
        experiment = experiment_module(name)
        about = f"[{number}/{len(chosen)}] {name}"
        if line := missing(experiment.PROGRAMS):
            print(f"{about}: skipped, because its servers are not installed. Run: {line}", flush=True)
            continue
        print(f"{about}: {(experiment.__doc__ or '').splitlines()[0]} About {experiment.SECONDS} s.", flush=True)
        start = time.monotonic()
        versions = [*map(version, experiment.PROGRAMS), *getattr(experiment, "RELEASES", ())]
        journal = Journal(RESULTS / f"{name}.csv", versions)
        try:
            with Servers() as servers:
                experiment.run(servers, journal)
        except Exception:  # the other experiments can still run
            traceback.print_exc()
            wrong += 1
            continue
        print(f"    done in {time.monotonic() - start:.0f} s", flush=True)
        done.append(journal)
    if done:
        page.write()
        if paths := [journal.path for journal in done if journal.rows]:
            print(f"\n{read_predicted(paths)}")
        print("\nWritten to data/measured, analysis/lab/results.md and docs. `git diff` shows the changes.")
        if os.getloadavg()[1] > (os.cpu_count() or 1):
            print("The machine was busy, which inflates high percentiles. Repeat the run on an idle machine.")
    return int(wrong > 0)


def interrupted(number: int, frame: FrameType | None) -> None:
    """Treat SIGTERM and a closed terminal like Ctrl-C, so that the servers are stopped too."""
    raise KeyboardInterrupt


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
