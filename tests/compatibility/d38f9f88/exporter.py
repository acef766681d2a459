"""A stand-in for Prometheus with 13 weeks of postgres_exporter: three nodes, whose load and data grow."""

import time

import numpy as np

from scalemodel.measured.prometheus_server import Series

DAY = 86_400
START = time.time() - 91 * DAY

CONSTANTS = {
    "max(count_over_time": 60,
    "group by": 1,
    "count(group by (instance) (pg_replication": 2,
    "count(": 3,
}


def query_range(server, query, start, stop, step, warnings=None):
    times = np.arange(start, stop + step / 2, step)
    times = times[times >= START]
    values = figure(query, (times - START) // DAY, times % DAY // 3600)
    if values is None or not len(times):
        return []
    return [Series({"job": "orders"}, times, values + np.zeros(len(times)))]


def figure(query, day, hour):
    for prefix, value in CONSTANTS.items():
        if query.startswith(prefix):
            return value
    if "pg_database_size_bytes" in query:
        return 1e9 * (200 + day)
    if "max_connections" in query:
        return 400
    if "numbackends" in query or "pg_stat_activity_count" in query:
        return 80
    if "node_disk" in query:
        return 700
    if "cpu" in query:
        return 0.4 if query.startswith("max(") else 8
    if "xact_commit" in query:  # last, because other queries use it to select the nodes
        return (1000 + 2 * day) * np.where((hour >= 12) & (hour < 18), 1.5, 1)
    return None
