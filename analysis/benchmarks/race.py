"""A race times our code and a peer's on the same work. Work without a peer is timed against fixed reference work."""

import multiprocessing
import resource
import time
from collections.abc import Callable
from dataclasses import dataclass
from statistics import median
from typing import Any

import numpy as np
from results import REFERENCE, Result

from scalemodel._base import jit as _jit

_jit.PATIENCE = 0.0  # measure the compiled kernels, not their numpy substitutes for small inputs

TIMEOUT_SECONDS = 240
MAX_RUNS = 15
SECONDS_PER_SIDE = 0.5
"""A side is not run again once its timed runs have taken this long."""

SLOW_PEER_SECONDS = 1.0
"""A peer that takes this long needs no warm-up, so its first run is the measurement."""


def cpu_seconds() -> float:
    """Return the CPU time of this process and of its child processes that have ended."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.process_time() + children.ru_utime + children.ru_stime


@dataclass(frozen=True)
class Race:
    """Two implementations of the same work. Races with the same name are one race with several peers.

    `ours` and `peer` return their results for `our_items` and `peer_items` items, so a slow peer can do less work.
    `agree` compares the results.
    """

    name: str
    peer_name: str
    ours: Callable[[], Any]
    peer: Callable[[], Any]
    agree: Callable[[Any, Any], bool]
    our_items: int
    peer_items: int
    clock: Callable[[], float] = cpu_seconds

    def run(self) -> Result:
        """Check the results in a warm-up run, then compare the median times."""
        our_result = self.ours()
        first_seconds, peer_result = self._timed(self.peer)
        if not self.agree(our_result, peer_result):
            raise AssertionError(f"{self.name}: the results differ from those of {self.peer_name}")
        our_times: list[float] = []
        peer_times = [first_seconds] if first_seconds > SLOW_PEER_SECONDS else []
        for _ in range(MAX_RUNS):  # in turns, so that a change in the machine's speed affects both sides
            for work, times in ((self.peer, peer_times), (self.ours, our_times)):
                if sum(times) < SECONDS_PER_SIDE:
                    times.append(self._timed(work)[0])
        ours_ns = 1e9 * median(our_times) / self.our_items
        peer_ns = 1e9 * median(peer_times) / self.peer_items
        return Result(self.name, self.peer_name, ours_ns, peer_ns)

    def _timed(self, work: Callable[[], Any]) -> tuple[float, Any]:
        """Return the seconds that some work takes, and its result."""
        start = self.clock()
        result = work()
        return self.clock() - start, result


def timing(name: str, work: Callable[[], Any], items: int = 1) -> Race:
    """Time work that has no peer. Unlike its seconds, its ratio to the reference work holds on a slower machine."""
    return Race(name, REFERENCE, work, _reference_work, lambda *_: True, items, items)


def _reference_work() -> None:
    """Mix Python and numpy, as the library does. A change here invalidates the floors of all timings."""
    values = np.random.default_rng(0).random(1000)
    for _ in range(100):
        sorted({value: index for index, value in enumerate(np.cumsum(np.exp(values)).tolist())})


def run_alone(race: Race, timeout: float = TIMEOUT_SECONDS) -> Result:
    """Run a race in its own process, so that a crash or a timeout fails only one row."""
    context = multiprocessing.get_context("fork")  # the child inherits the prepared inputs
    receiver, sender = context.Pipe(duplex=False)
    process = context.Process(target=lambda: sender.send(race.run()))
    process.start()
    sender.close()
    if not receiver.poll(timeout):
        process.kill()
        process.join()
        return Result(race.name, race.peer_name, failed=f"stopped after {timeout:g} s")
    try:
        return receiver.recv()
    except EOFError:
        process.join()
        return Result(race.name, race.peer_name, failed=f"exit status {process.exitcode}")
