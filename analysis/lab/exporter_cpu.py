"""The rate and the CPU share that `init --prometheus` reads from real exporters, beside direct measurements.

Redis, PostgreSQL and etcd serve a steady load at the same time, and a Prometheus scrapes their exporters and
node_exporter. The figures of the recent peak count as the prediction. The measurement covers the same window, and comes
from the client's log and from /proc: for Redis its main thread, for etcd its process, and for PostgreSQL the whole
machine, because its exporter has no CPU time.
"""

import os
import time
from pathlib import Path

import numpy as np

from scalemodel.measured import PrometheusServer
from scalemodel.measured.benchmark.process_time import TICK_SECONDS
from scalemodel.plan.file.starters.starters import store_kind
from scalemodel.plan.monitoring.survey import running_nodes, survey_of

from . import scraped_stores as stores
from .journal import Journal
from .servers import Servers

PROGRAMS = stores.PROGRAMS
SECONDS = 90

TITLES = {"redis": "Redis", "postgresql": "PostgreSQL", "etcd": "etcd"}
RATES = {"redis": 2000, "postgresql": 1000, "etcd": 200}
SAMPLING_SECONDS = 80
"""A quarter of this time is the window of a rate, which must be long beside the time between scrapes."""


def run(servers: Servers, journal: Journal) -> None:
    """Load the servers, read their CPU time ten times per second, and compare the survey of each with it."""
    with stores.scraped_stores(servers, RATES) as (prometheus, loaded_stores):
        times = []
        busy_seconds: dict[str, list[float]] = {name: [] for name in RATES}
        end = time.monotonic() + SAMPLING_SECONDS
        while time.monotonic() < end:
            times.append(time.time())
            for name, store in loaded_stores.items():
                busy_seconds[name].append(_busy_seconds(name, store.pid))
            time.sleep(0.1)
        server = PrometheusServer(prometheus.url)
        for name, store in loaded_stores.items():
            kind = store_kind(name)
            survey = survey_of(server, running_nodes(server, kind, "", times[-1]), kind, times[-1])
            window = (survey.peak.time - survey.window, survey.peak.time)
            journal.predict(f"{TITLES[name]}: rate from its exporter", survey.peak.rate, "1/s")
            journal.measure(f"{TITLES[name]}: rate from its exporter", store.sent_rate(*window))
            journal.predict(f"{TITLES[name]}: CPU from its exporter", 100 * (survey.peak.cpu or 0), "%")
            share = float(np.ptp(np.interp(window, times, busy_seconds[name]))) / survey.window
            journal.measure(f"{TITLES[name]}: CPU from its exporter", 100 * share)


def _busy_seconds(name: str, pid: int) -> float:
    """Return the CPU time so far, divided by the cores that the store can use."""
    cores = os.cpu_count() or 1
    if name == "postgresql":
        _, *ticks = Path("/proc/stat").read_text().splitlines()[0].split()
        return (sum(map(int, ticks[:8])) - int(ticks[3])) * TICK_SECONDS / cores
    threads = [Path(f"/proc/{pid}/task/{pid}")] if name == "redis" else Path(f"/proc/{pid}/task").iterdir()
    seconds = sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads) * 1e-9
    return seconds if name == "redis" else seconds / cores
