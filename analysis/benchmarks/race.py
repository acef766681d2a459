"""A race times our code and a peer's on the same work. A figure is a measurement without a peer."""

import multiprocessing
import time
from collections.abc import Callable
from dataclasses import dataclass
from statistics import median
from subprocess import CalledProcessError
from typing import Any

from scalemodel._base import jit as _jit

_jit.PATIENCE = 0.0  # measure the compiled kernels, not their numpy substitutes for small inputs

TIMEOUT_SECONDS = 60
MAX_RUNS = 7
SECONDS_PER_SIDE = 0.5
"""A side is not run again once its timed runs have taken this long."""

SLOW_PEER_SECONDS = 1.0
"""A peer that takes this long needs no warm-up, so its first run is the measurement."""


@dataclass(frozen=True)
class Race:
    """Two implementations of the same work.

    `ours` and `peer` return their results for `our_items` and `peer_items` items, so a slow peer can do less work.
    `agree` compares the results. `target` is the minimum ratio of the peer's time per item to ours.
    `clock` is the elapsed time by default, because CPU time would miss peers that run in another process. `prepare`
    installs such a peer, and does not count towards the timeout.
    """

    name: str
    peer_name: str
    target: float
    ours: Callable[[], Any]
    peer: Callable[[], Any]
    agree: Callable[[Any, Any], bool]
    our_items: int
    peer_items: int
    clock: Callable[[], float] = time.perf_counter
    prepare: Callable[[], None] | None = None

    def run(self) -> dict[str, Any]:
        """Check the results in a warm-up run, then compare the median times."""
        our_result = self.ours()
        first_seconds, peer_result = _timed(self.peer, self.clock)
        if not self.agree(our_result, peer_result):
            raise AssertionError(f"{self.name}: the results differ from those of {self.peer_name}")
        ours = _median_seconds(self.ours, self.clock) / self.our_items
        peer_seconds = first_seconds if first_seconds > SLOW_PEER_SECONDS else _median_seconds(self.peer, self.clock)
        peer = peer_seconds / self.peer_items
        times = {"ours_ns": 1e9 * ours, "peer_ns": 1e9 * peer}
        return {"race": self.name, "peer": self.peer_name, **times, "ratio": peer / ours, "target": self.target}


@dataclass(frozen=True)
class Figure:
    """A measurement in `unit` that should be at most `target`."""

    name: str
    unit: str
    target: float
    measure: Callable[[], float]

    def run(self) -> dict[str, Any]:
        """Measure it once."""
        return {"race": self.name, "value": float(self.measure()), "unit": self.unit, "target": self.target}


def run_alone(race: Race | Figure, timeout: float = TIMEOUT_SECONDS) -> dict[str, Any]:
    """Run a race in its own process, so that a crash or a timeout fails only one row."""
    names = {"race": race.name, "peer": race.peer_name if isinstance(race, Race) else ""}
    if isinstance(race, Race) and race.prepare is not None:
        try:
            race.prepare()
        except CalledProcessError:
            return names | {"failed": "the peer could not be installed"}
    context = multiprocessing.get_context("fork")  # the child inherits the prepared inputs
    receiver, sender = context.Pipe(duplex=False)
    process = context.Process(target=lambda: sender.send(race.run()))
    process.start()
    sender.close()
    if not receiver.poll(timeout):
        process.kill()
        process.join()
        return names | {"failed": f"stopped after {timeout:g} s"}
    try:
        return receiver.recv()
    except EOFError:
        process.join()
        return names | {"failed": f"exit status {process.exitcode}"}


def _timed(work: Callable[[], Any], clock: Callable[[], float]) -> tuple[float, Any]:
    """Return the seconds that some work takes, and its result."""
    start = clock()
    result = work()
    return clock() - start, result


def _median_seconds(work: Callable[[], Any], clock: Callable[[], float]) -> float:
    times: list[float] = []
    while len(times) < MAX_RUNS and sum(times) < SECONDS_PER_SIDE:
        times.append(_timed(work, clock)[0])
    return median(times)
