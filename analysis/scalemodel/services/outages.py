"""The recovery of a system after an outage of one component."""

import math
from collections.abc import Iterable
from concurrent.futures import Executor
from dataclasses import dataclass

import numpy as np
lazy import pandas as pd

from .._base import check as _check
from ..capacity.simulated import Simulated
from ..display import Shown, format_time
from ..errors import InputError
from .components import System
from .losses import nodes_left
from .simulated_tables import Outage
from .simulation import SimulatedSystem, simulate
from .situations import SystemSituation

_LEAD_IN_SHARE = 0.1  # of the simulated time
_MAX_SLOWDOWN = 2.0  # times the median from before the outage
_MIN_GOOD_INTERVALS = 4  # consecutive intervals, out of 128; a later short queue is not a relapse
_MAX_FAILED_SHARE = 0.05  # above this share of failures, a request type has not recovered


@dataclass(frozen=True, eq=False, repr=False)
class AfterOutage(Shown):
    """How a system recovers; `after_outage` simulates it.

    Attributes
    ----------
    outage : Outage
    simulated : SimulatedSystem
        With all figures over time.
    """

    outage: Outage
    simulated: SimulatedSystem

    def seconds(self, name: str) -> float:
        """Return the recovery time of a request type or queue in seconds; infinite if it never recovers.

        It has recovered when it is served with at most twice the median latency from before the outage.
        """
        results = {**self.simulated.lags, **self.simulated.requests}
        _check.known(name, results, f"request or queue {name!r}")
        return self._recovery_time(results[name])

    def _recovery_time(self, result: Simulated) -> float:
        over_time = result.over_time((0.5,))
        times = over_time["time_s"].to_numpy()
        median = over_time["p50_ms"].to_numpy()
        medians_before = median[(times < self.outage.start) & ~np.isnan(median)]
        baseline = float(np.median(medians_before)) if len(medians_before) else math.inf  # none was served
        degraded = (median > _MAX_SLOWDOWN * baseline) | (over_time["timed_out"].to_numpy() > _MAX_FAILED_SHARE)
        interval_seconds = result.duration / len(times)
        outage_end = sum(self.outage[1:])
        # Whether each interval starts a run of healthy intervals.
        healthy_from = np.convolve(~degraded, np.ones(_MIN_GOOD_INTERVALS), "valid") == _MIN_GOOD_INTERVALS
        recovery_times = times[: len(healthy_from)][
            healthy_from & (times[: len(healthy_from)] > outage_end - interval_seconds)
        ]
        return (
            max(float(recovery_times[0]) - interval_seconds / 2 - outage_end, 0.0) if len(recovery_times) else math.inf
        )

    @property
    def title(self) -> str:
        """Whether everything recovers, and how long the slowest takes."""
        recovery_times = {name: self.seconds(name) for name in (*self.simulated.requests, *self.simulated.lags)}
        slowest = max(recovery_times, key=lambda name: recovery_times[name])
        outage_clause = f"{self.simulated.name}, {self.outage.component} down for {format_time(self.outage.seconds)}"
        if math.isfinite(recovery_times[slowest]):
            return f"{outage_clause}: recovers within {format_time(recovery_times[slowest])} ({slowest})."
        results = self.simulated.requests or self.simulated.lags
        seconds_after = next(iter(results.values())).duration - sum(self.outage[1:])
        return f"{outage_clause}: {slowest} has not recovered {format_time(seconds_after)} later."

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each request and queue, with its recovery time and its highest median."""
        rows = []
        for name, result in {**self.simulated.requests, **self.simulated.lags}.items():
            over_time = result.over_time((0.5,))
            rows.append(
                {"request": name, "recovered_after_s": self.seconds(name)}
                | {"slowest_p50_s": over_time["p50_ms"].max() / 1e3, "most_failed": over_time["timed_out"].max()}
            )
        return pd.DataFrame(rows)


def after_outage(
    system: System,
    component: str,
    seconds: float = 60.0,
    situation: SystemSituation | None = None,
    within: float = 600.0,
    seeds: int | Iterable[int] = 1,
    progress: bool = True,
    *,
    executor: Executor | None = None,
) -> AfterOutage:
    """Simulate an outage of a component, and the recovery of the system.

    Parameters
    ----------
    system : System
    component : str
    seconds : float
        Length of the outage. The workers stop, and callers keep calling.
    situation : SystemSituation, optional
        The load and other failures; by default the mean load.
    within : float
        Seconds after the outage that are simulated.
    seeds, progress, executor
        See `simulate`.

    Examples
    --------
    >>> from scalemodel.latency import Exponential
    >>> from scalemodel.services import Part, Request, System
    >>> web = Part("web", "store", nodes=10, latency=Exponential(0.01), timeout=0.1, attempts=3)
    >>> shop = System("Shop", (Request("GET /", 400, "web"),), {"web": web})
    >>> after_outage(shop, "web", seconds=5, within=100).title  # three attempts each: up to 1000 / 3 = 333/s
    'Shop at the mean load, web down for 5 s: GET / has not recovered 1.7 min later.'
    """
    seconds = _check.duration(seconds, "seconds", " of the outage", may_be_zero=False)
    within = _check.duration(within, "within", may_be_zero=False)
    start = max(_LEAD_IN_SHARE * within, seconds / 2)
    outage = Outage(component, start, seconds)
    actual_situation = situation or SystemSituation("today", "mean", 1.0)
    if component in system.parts and not nodes_left(system.parts[component], actual_situation.lost):
        raise InputError(f"{component} has no node left {actual_situation.when}: simulate its outage with all nodes up")
    duration = start + seconds + within
    simulated = simulate(
        system, actual_situation, outage=outage, duration=duration, seeds=seeds, executor=executor, progress=progress
    )
    return AfterOutage(outage, simulated)
