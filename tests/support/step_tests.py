"""Logs of simulated load tests whose limit is known."""

import numpy as np
import pandas as pd

SATURATING_USERS = 12


def step_test(limit, read_fraction=None, users=(2, 4, 8, 16, 32, 64), requests=2500, seed=0):
    """Return the log of a closed-loop test that saturates at `limit`. Without a share of reads, it has no labels."""
    random = np.random.default_rng(seed)
    idle = SATURATING_USERS / limit
    steps = []
    start = 0.0
    for count in users:
        throughput = min(count / idle, limit)
        times = start + np.sort(random.uniform(0, requests / throughput, requests))
        latencies = count / throughput - idle + idle * random.lognormal(-0.125, 0.5, requests)
        steps.append(pd.DataFrame({"time": times, "latency_ms": 1000 * latencies, "concurrency": count}))
        start = times[-1]
    log = pd.concat(steps, ignore_index=True).round(6)
    if read_fraction is None:
        return log
    return log.assign(label=np.where(random.random(len(log)) < read_fraction, "GET /item", "PUT /item"))


def saved(log, folder):
    path = folder / "test.csv"
    log.to_csv(path, index=False)
    return str(path)
