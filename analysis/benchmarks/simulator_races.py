"""The queue simulator against the tests' SimPy and Ciw models."""

import math
import runpy
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
from race import Race

from scalemodel.capacity.simulated import Simulated
from scalemodel.capacity.simulator import simulate
from scalemodel.capacity.stations import Station
from scalemodel.latency import Exponential

MODELS = Path(__file__).parents[2] / "tests" / "reference" / "queues_elsewhere.py"
OURS, THEIRS, RUNS = 5_000_000, 5000, 8


def races() -> list[Race]:
    return [
        race("simulated M/M/8 queue at 90% utilisation", "SimPy", 150, 7.2, 8),
        race("simulated M/M/8 queue at 90% utilisation", "Ciw", 400, 7.2, 8),
        race("simulated M/M/8 queue with timeouts and a queue limit", "SimPy", 40, 8.8, 8, queue=20, timeout=3.0),
    ]


def race(
    name: str, peer: str, target: float, rate: float, servers: int, queue: int | None = None, timeout: float = math.inf
) -> Race:
    station = Station(Exponential(1.0), servers, queue)
    return Race(
        name,
        peer,
        lambda: simulate(rate, station, OURS / rate, timeout=timeout, progress=False),
        peer_runs(peer, rate, servers, math.inf if queue is None else queue, timeout),
        agree,
        OURS,
        THEIRS * RUNS,
    )


def peer_runs(peer: str, rate: float, servers: int, queue: float, timeout: float) -> Callable[[], Any]:
    """Return a function that makes several runs, so that their standard error is known."""

    def run() -> list[dict[str, float]]:
        models = runpy.run_path(str(MODELS))
        if peer == "Ciw":
            return [models["in_ciw"](rate, servers, THEIRS, queue, seed) for seed in range(RUNS)]
        return [models["in_simpy"](rate, servers, THEIRS, queue, timeout, seed) for seed in range(RUNS)]

    return run


def agree(ours: Simulated, its: list[dict[str, float]]) -> bool:
    """Return whether all our metrics are within four standard errors of the peer's."""
    measures = {"mean": ours.mean()[1], "turned_away": ours.turned_away, "timed_out": ours.timed_out}
    values = {name: np.array([run[name] for run in its]) for name in its[0]}
    return all(
        abs(measures[name] - runs.mean()) <= 4 * runs.std(ddof=1) / math.sqrt(RUNS) for name, runs in values.items()
    )
