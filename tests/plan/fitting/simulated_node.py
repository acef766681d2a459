"""A load test of one node, simulated. Run as a script, this writes data/step_test.csv.gz."""

import gzip
from pathlib import Path

import numpy as np

from scalemodel.latency import from_percentiles

CLIENTS = {4: 1.0, 8: 0.25, 12: 0.25, 16: 0.25, 20: 0.25, 28: 0.25, 40: 0.25, 60: 0.25}
"""How many ask at once, and for how many seconds."""


def worked(clients, seconds, service, workers):
    """Return when requests begin and how long they take, if each client asks again at once and workers are few."""
    times = service.sample(200_000, seed=clients)
    free, idle, rows = np.zeros(workers), np.zeros(clients), []
    while (start := idle.min()) < seconds:
        client, worker = idle.argmin(), free.argmin()
        free[worker] = idle[client] = max(start, free[worker]) + times[len(rows)]
        rows.append((start, idle[client] - start))
    return np.array(rows)


def main():
    """The node of the notebooks: 20 workers, half of the answers within 0.8 ms, 99% within 9 ms."""
    service, now, lines = from_percentiles({0.5: 0.0008, 0.99: 0.009}), 0.0, ["time,latency,label"]
    rng = np.random.default_rng(0)
    for clients, seconds in CLIENTS.items():
        for start, latency in worked(clients, seconds, service, 20):
            label = "GET /object" if rng.random() < 0.7 else "PUT /object"
            lines.append(f"{now + start:.4f},{latency:.5f},{label}")
        now += seconds
    path = Path(__file__).parents[3] / "data" / "step_test.csv.gz"
    path.write_bytes(gzip.compress("\n".join([*lines, ""]).encode(), mtime=0))


if __name__ == "__main__":
    main()
