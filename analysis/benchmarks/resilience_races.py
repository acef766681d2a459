"""Clients with retries, a budget and a circuit breaker during an outage, against the tests' SimPy model."""

import sys
import time
from collections.abc import Callable
from importlib import import_module
from pathlib import Path

import numpy as np
from race import Race, timing

from scalemodel import streams
from scalemodel.latency import Uniform
from scalemodel.latency.draws import quantile_tables
from scalemodel.resilience import Policy, Resilience4j, Retries, TokenBudget, metastability_map, recovery

POLICY = Policy(retries=Retries(3), budget=TokenBudget(), breaker=Resilience4j(wait=5.0))
CAPACITY, RATE, SERVICE, STALL, WITHIN = 100.0, 80.0, (0.005, 0.3), 5.0, 60.0
RUNS = 200


def races() -> list[Race]:
    calls = int(ours(1)[0][:, 1].sum())
    return [
        Race(
            "clients with retries, a budget and a circuit breaker",
            "SimPy",
            lambda: ours(RUNS),
            lambda: in_simpy(len(ours(1)[0])),
            lambda mine, its: mine[0].tolist() == its,
            RUNS * calls,
            calls,
        ),
        timing("recovery map of 40 outage durations × 40 loads", whole_map),
    ]


def ours(runs: int) -> list[np.ndarray]:
    """Repeat the same run."""
    tables = quantile_tables((Uniform(*SERVICE),))
    return [
        recovery.simulate_client(CAPACITY, RATE, tables, POLICY, STALL, WITHIN, 1.0, 0, stable_seconds=1e6)
        for _ in range(runs)
    ]


def in_simpy(seconds: int) -> list[list[int]]:
    tests = str(Path(__file__).parents[2] / "tests")
    if tests not in sys.path:
        sys.path.append(tests)
    draws = int(streams.stream(0).integers(2**64, dtype=np.uint64))
    begin = float(recovery.OUTAGE_START)
    model = import_module("reference.clients_elsewhere")
    counts: list[list[int]] = model.in_simpy(POLICY, RATE, CAPACITY, SERVICE, (begin, begin + STALL), seconds, draws)
    return counts


def whole_map() -> None:
    metastability_map(Policy(retries=Retries(3)), loads=40, stalls=40, progress=False)


def cpu(work: Callable[[], object]) -> float:
    """Return the CPU seconds of the best of three, with all kernels compiled."""
    work()
    times = []
    for _ in range(3):
        start = time.process_time()
        work()
        times.append(time.process_time() - start)
    return min(times)
