"""Work in a process that stays open, such as a notebook's kernel: memory and interrupts.

Each measurement has a process of its own, in which another plan has paid for the imports. The exit status is 1 if a
target is missed.
"""

import resource
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

from harness.commands import option_parser, parse_options
from harness.page import Table, against_limit

WARM_UP_PLAN = Path(__file__).with_name("plans") / "orders.toml"

MEMORY_ROW = ("evaluate", "systems")
INTERRUPT_ROWS = [("interrupt", model) for model in ("hashing", "quorum", "cache")]

SYSTEMS = 2_000
MAX_GROWTH_MEGABYTES = 300
MAX_SECONDS_TO_STOP = 1


def main() -> int:
    rows = [MEMORY_ROW, *INTERRUPT_ROWS]
    options = parse_options(option_parser(__doc__, rows), rows)
    table = Table("work", "input", "figure", "measured", "target", left=3)
    for row in options.rows:
        if row == MEMORY_ROW:
            growth = in_process(memory_growth, SYSTEMS)
            table.add(*row, f"MB gained in {SYSTEMS:,} systems", *limited(growth, MAX_GROWTH_MEGABYTES, decimals=0))
        else:
            delay = in_process(longest_signal_delay, row[1])
            table.add(*row, "longest delay in seconds", *limited(delay, MAX_SECONDS_TO_STOP))
    return int(table.misses_goal)


def limited(value: float, limit: float, decimals: int = 2) -> tuple[str, str]:
    return against_limit(value, limit, f"{value:.{decimals}f}"), f"≤ {limit}"


def in_process(function: Callable[..., float], *arguments: object) -> float:
    """Call a function of this file in a new process."""
    code = f"import long_session; print(long_session.{function.__name__}(*{arguments!r}))"
    return float(subprocess.check_output([sys.executable, "-c", code], cwd=Path(__file__).parent))


def memory_growth(systems: int) -> float:
    """Return the rise of the peak memory in MB. No two systems share a rate or a latency."""
    from scalemodel.plan import Plan, read_plan

    str(read_plan(WARM_UP_PLAN).evaluate())
    start = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    for index in range(systems):
        factor = 1 + index / systems
        store = {"nodes": 3, "capacity": 2_000, "latency": {"p50": f"{2 * factor} ms", "p99": f"{9 * factor} ms"}}
        plan = Plan.of(
            requests={"page": {"rate": 100 * factor, "service": "web", "p99": "500 ms"}},
            services={"web": {"nodes": 3, "workers": 4, "latency": f"{5 * factor} ms", "calls": ["orders"]}},
            stores={"orders": store if index % 10 else store | {"system": "cassandra"}},
        )
        str(plan.evaluate())
    growth = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - start
    return growth * (1 if sys.platform == "darwin" else 1024) / 1e6


def longest_signal_delay(model: str) -> float:
    """Return the most CPU time that a call of several seconds uses without running a signal handler."""
    import numpy as np

    from scalemodel import cache, latency, placement, quorum

    nodes = [quorum.Node(f"n{index}", latency=latency.Exponential(0.001 * (1 + index))) for index in range(60)]
    overlapping_majorities = quorum.QuorumSystem(reads=quorum.majority(nodes[:41]) * quorum.majority(nodes[19:]))
    all_nodes = np.ones((1, len(nodes)), bool)
    strategy = quorum.Strategy(overlapping_majorities, all_nodes, np.ones(1), all_nodes, np.ones(1))
    quorum_latency = strategy.latency_law(1.0)
    calls: dict[str, Callable[[int], object]] = {
        "hashing": lambda size: placement.Rendezvous(2_000).lookup(range(size)),
        "quorum": lambda size: quorum_latency.sf(np.linspace(0, 0.1, size // 20)),
        "cache": lambda size: cache.simulate(np.arange(size) % 100_000, "hyperbolic", 10_000),
    }
    calls[model](100_000)
    times = [time.process_time()]
    signal.signal(signal.SIGALRM, lambda *_: times.append(time.process_time()))
    signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
    calls[model](10_000_000)
    signal.setitimer(signal.ITIMER_REAL, 0)
    return max(later - earlier for earlier, later in pairwise([*times, time.process_time()]))


if __name__ == "__main__":
    sys.exit(main())
