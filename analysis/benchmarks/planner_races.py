"""The time of a verdict and of a search, and a race against Netflix's planner on the example in its README.

service-capacity-modeling needs older versions of our dependencies, so it gets its own environment in `build`.
"""

import itertools
import json
import subprocess
import sys
import time
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

from race import Race, timing

from scalemodel.plan import Hedge, Plan, Space, optimize, optimize_robust

BUILD = Path(__file__).parents[2] / "build"
PEER = "service-capacity-modeling==0.3.212"
PEER_HOME = BUILD / "service_capacity_modeling"
PEER_PYTHON = PEER_HOME / "bin" / "python"
SCENARIOS = 512
PEER_SCENARIOS = 32

ORDERS: dict[str, Any] = {
    "system": "cassandra",
    "workload": {"rate": 50_000, "peak": 2.2, "read_fraction": 0.7, "objects": 400_000_000, "alpha": 0.8},
    "cluster": {"nodes": 36, "zones": 3, "machine": "i4i.xlarge"},
    "latency": {"read": {"p50": "0.8 ms", "p99": "9 ms"}},
    "targets": {"read_p99": "20 ms", "write_p99": "20 ms", "utilisation": "70%", "tolerate": "zone"},
}
NODE_COUNTS = range(3, 301, 3)
CHOICES: dict[str, Any] = {
    "machine": ["*"],
    "replicas": [2, 3, 5],
    "consistency": ["ONE", "LOCAL_QUORUM"],
    "cache": [0, 10**4, 10**5, 10**6, 10**7],
}


def races() -> list[Race]:
    combinations = len(Space(Plan.of(**ORDERS).design, **CHOICES))
    designs = f"{combinations * len(NODE_COUNTS):,} designs ({combinations:,} choices × {len(NODE_COUNTS)} node counts)"
    return [
        Figure("verdict for a cluster, repeated", "s", 0.05, lambda: least(lambda _: verdict(Plan.of(**ORDERS)))),
        Figure("verdict for a cluster after a change of rate", "s", 0.005, lambda: least(another_rate)),
        Figure(f"cheapest of {designs}", "s", 1, lambda: least(best_design, runs=2)),
        Race(
            f"optimize_robust over the peer's machine types, {SCENARIOS} scenarios, CPU time per scenario",
            f"{PEER.replace('==', ' ')}, {PEER_SCENARIOS} scenarios",
            ours,
            peer,
            both_found,
            SCENARIOS,
            PEER_SCENARIOS,
            clock=cpu_seconds,
            prepare=install_peer,
        ),
    ]


def least(work: Callable[[int], Any], runs: int = 30) -> float:
    """Return the CPU seconds of the fastest run, after one warm-up run."""
    times = []
    for run in range(runs + 1):
        start = time.process_time()
        work(run)
        times.append(time.process_time() - start)
    return min(times[1:])


def verdict(plan: Plan) -> str:
    return plan.evaluate().verdict


@cache
def orders() -> Plan:
    return Plan.of(**ORDERS)


def another_rate(run: int) -> str:
    return verdict(orders().with_values({"workload.rate": 50_000 + 100 * run}))


def best_design(run: int) -> Any:
    plan = orders().with_values({"workload.rate": 50_000 + 100 * run})
    return optimize(plan.design, plan.workload, plan.targets, nodes=NODE_COUNTS, **CHOICES)


PLANNER = """if True:
    import json
    import sys
    import time
    from service_capacity_modeling.capacity_planner import planner
    from service_capacity_modeling.hardware import shapes
    from service_capacity_modeling.interface import CapacityDesires, DataShape, Interval, QueryPattern
    from service_capacity_modeling.models.org import netflix

    rate = Interval(low=1_000, mid=10_000, high=100_000, confidence=0.9)
    desires = CapacityDesires(
        service_tier=1,
        query_pattern=QueryPattern(estimated_read_per_second=rate, estimated_write_per_second=rate),
        data_shape=DataShape(estimated_state_size_gib=Interval(low=100, mid=100, high=1_000, confidence=0.9)),
    )
    machines = [
        [each.name, each.cpu, each.ram_gib, each.drive.size_gib if each.drive else "", each.annual_cost]
        for each in shapes.region("us-east-1").instances.values()
    ]
    planner.plan("org.netflix.cassandra", "us-east-1", desires, simulations=1, num_results=3)  # warm-up
    print(json.dumps(machines), flush=True)
    for worlds in sys.stdin:
        start = time.process_time()
        plan = planner.plan("org.netflix.cassandra", "us-east-1", desires, simulations=int(worlds), num_results=3)
        print(len(plan.least_regret), time.process_time() - start, flush=True)
"""


peer_seconds: list[float] = []
"""The CPU time of each of the peer's runs, as it reports them."""


def cpu_seconds() -> float:
    return time.process_time() + sum(peer_seconds)


def install_peer() -> None:
    if not PEER_PYTHON.exists():
        subprocess.run([sys.executable, "-m", "venv", PEER_HOME], check=True)
    subprocess.run([PEER_PYTHON, "-m", "pip", "install", "-qq", PEER], check=True)


@cache
def planner() -> "subprocess.Popen[str]":
    """Start the peer, and save its machine types as a price list."""
    process = subprocess.Popen([PEER_PYTHON, "-c", PLANNER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert process.stdout is not None
    rows = [["machine", "vcpu", "memory_gib", "disk_gib", "price"], *json.loads(process.stdout.readline())]
    (PEER_HOME / "machines.csv").write_text("".join(",".join(map(str, row)) + "\n" for row in rows), encoding="utf-8")
    return process


def peer() -> int:
    process = planner()
    assert process.stdin is not None
    assert process.stdout is not None
    print(PEER_SCENARIOS, file=process.stdin, flush=True)
    choices, seconds = process.stdout.readline().split()
    peer_seconds.append(float(seconds))
    return int(choices)


@cache
def readme() -> Plan:
    """Return the peer's example: 1,000 to 100,000 reads/s and as many writes/s, as a total and a read fraction."""
    planner()
    return Plan.of(
        system="cassandra",
        workload={
            "rate": {"p5": 5_076, "p50": 28_418, "p95": 175_868},
            "read_fraction": {"p5": 0.037, "p50": 0.5, "p95": 0.963},
            "objects": 100_000_000,
            "object_bytes": {"p5": 1_074, "p50": 1_074, "p95": 10_737},
        },
        cluster={
            "nodes": 6,
            "zones": 3,
            "machine": "m7a.xlarge",
            "machines": str(PEER_HOME / "machines.csv"),
        },
        targets={"read_p99": "10 ms", "write_p99": "10 ms", "utilisation": "70%", "tolerate": "zone"},
        explore={"machine": ["*"]},
    )


seeds = itertools.count()


def ours() -> Hedge:
    return optimize_robust(readme(), worlds=SCENARIOS, seed=next(seeds))


def both_found(hedged: Hedge, choices: int) -> bool:
    return hedged.found and choices > 0
