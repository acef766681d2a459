"""Metastable failures: the loads and outage durations after which a system stays down although the cause is gone."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes
lazy from matplotlib.colors import LogNorm

from .._base import check as _check
from .._base.arrays import Floats
from .._base.progress import steps
from .._base.special import bisected
from ..display import PALETTE, Shown, axes, format_share, format_time
from ..errors import InputError
from ..latency.data import LatencyLike
from .policy import Policy
from .recovery import CAPACITY_PER_CLIENT, simulate_outage


@dataclass(frozen=True, eq=False, repr=False)
class MetastabilityMap(Shown):
    """Recovery times for different outage durations and loads, as returned by `metastability_map`.

    Attributes
    ----------
    policy : Policy
    loads : float64[n]
        The loads as fractions of the capacity.
    stalls : float64[m]
        The outage durations in seconds.
    recovery : float64[n, m]
        Seconds from the end of the outage until recovery; ``inf`` if the system stays down.
    within : float
        The simulated time after the outage, in seconds.
    critical_load : float
        The highest load at which retries cannot keep the servers overloaded, from the closed form.
    """

    policy: Policy
    loads: Floats
    stalls: Floats
    recovery: Floats
    within: float
    critical_load: float

    @property
    def shortest_stall(self) -> Floats:
        """For each load, the shortest outage after which the system stays down; ``inf`` if it always recovers."""
        stays_down = np.isinf(self.recovery)
        return np.where(stays_down.any(axis=1), self.stalls[stays_down.argmax(axis=1)], math.inf)

    @property
    def stable_load(self) -> float:
        """The highest load on the map up to which the system recovers from every outage, or 0."""
        is_vulnerable = np.isfinite(self.shortest_stall)
        stable_count = int(is_vulnerable.argmax()) if is_vulnerable.any() else len(self.loads)
        return float(self.loads[stable_count - 1]) if stable_count else 0.0

    @property
    def title(self) -> str:
        """The verdict in one line."""
        longest_text = format_time(self.stalls[-1])
        if not self.stable_load:
            return f"Does not recover from an outage of {longest_text} at any load"
        if self.stable_load == self.loads[-1]:
            return f"Recovers from an outage of {longest_text} at any load up to {format_share(self.loads[-1])}"
        return f"Recovers from an outage of {longest_text} up to a load of {format_share(self.stable_load)}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per range of loads with the same shortest unrecoverable outage."""
        stays_down = np.isinf(self.recovery)
        first_fatal_stall = np.where(stays_down.any(axis=1), stays_down.argmax(axis=1), len(self.stalls))
        starts = np.flatnonzero(np.diff(first_fatal_stall, prepend=-1))
        ends = np.append(starts[1:], len(first_fatal_stall)) - 1
        longest_recovery = np.maximum.reduceat(np.where(stays_down, 0.0, self.recovery).max(axis=1), starts)
        state = np.where(first_fatal_stall[starts] < len(self.stalls), "vulnerable", "stable")
        columns = {"load from [%]": 100 * self.loads[starts], "to [%]": 100 * self.loads[ends], "state": state}
        time_columns = {
            "stays down after a stall of [s]": self.shortest_stall[starts],
            "otherwise back after [s]": longest_recovery,
        }
        return pd.DataFrame(columns | time_columns)

    def plot(self, ax: Axes | None = None, load: float | None = None, stall: float | None = None) -> Axes:
        """Plot the recovery time, the region without recovery, the critical load, and your own load and outage."""
        ax = axes(ax)
        edges = [np.concatenate([x[:1], 0.5 * (x[1:] + x[:-1]), x[-1:]]) for x in (100 * self.loads, self.stalls)]
        ax.set_facecolor(PALETTE[3])
        recovery_times = np.ma.masked_invalid(np.maximum(self.recovery.T, 1.0))
        mesh = ax.pcolormesh(*edges, recovery_times, cmap="Blues", norm=LogNorm(1, self.within), rasterized=True)
        ax.figure.colorbar(mesh, ax=ax, format="%g", label="recovery time (s); orange: no recovery")
        if self.critical_load < self.loads[-1]:
            ax.axvline(100 * self.critical_load, color="black", linestyle="--", label="critical load")
        if load is not None and stall is not None:
            ax.plot(100 * load, stall, "o", color="white", markeredgecolor="black", markersize=11, label="your system")
        if ax.get_legend_handles_labels()[0]:
            ax.legend(loc="upper right", frameon=True)
        ax.grid(False)
        ax.set_xlabel("load (% of capacity)")
        ax.set_ylabel("outage duration (s)")
        ax.set_title(self.title)
        return ax


def metastability_map(
    policy: Policy,
    service: LatencyLike | float = 0.005,
    *,
    capacity: float = 10_000.0,
    clients: int | None = None,
    loads: int | Sequence[float] = 40,
    stalls: int | Sequence[float] = 40,
    within: float = 300.0,
    seed: int = 0,
    progress: bool = True,
) -> MetastabilityMap:
    """Simulate outages of different durations under different loads, and report whether the servers recover.

    Parameters
    ----------
    policy : Policy
    service : Latency or float
        Seconds from the start of a call's service until its client has the response.
    capacity : float
        Calls per second that can be served.
    clients : int, optional
        As for `simulate_outage`. This and the capacity matter only if each client process has a budget, a limit or a
        breaker.
    loads : int or sequence of float
        Fractions of the capacity, or the number of loads to try up to 98%.
    stalls : int or sequence of float
        Outage durations in seconds, or the number of durations to try up to 20 s.
    within : float
        Seconds after which a system that has not recovered counts as permanently down.
    seed : int
        As for `simulate_outage`.
    progress : bool
        Show a progress bar after one second.

    Examples
    --------
    >>> from scalemodel.resilience import Policy, Retries
    >>> twice = Policy(retries=Retries(2))
    >>> tips = metastability_map(twice, loads=[0.3, 0.45, 0.6], stalls=[0.5, 5, 20])
    >>> tips.recovery
    array([[  0.,   6.,  28.],
           [  0.,  32., 167.],
           [  0.,  inf,  inf]])
    >>> tips.critical_load, tips.title
    (0.5, 'Recovers from an outage of 20 s up to a load of 45%')

    References
    ----------
    L. Huang et al., "Metastable Failures in the Wild", OSDI (2022).
    """
    capacity = _check.positive(capacity, "the capacity", " of calls per second")
    within = _check.duration(within, "the time allowed for recovery", may_be_zero=False)
    load_grid = _increasing_grid(loads, "loads", 0.98)
    stall_grid = _increasing_grid(
        _check.seconds(stalls, "stalls").tolist() if np.ndim(stalls) else stalls, "stalls", 20.0
    )
    if not 0 < load_grid[0] <= load_grid[-1] < 1:
        raise InputError("loads must be fractions of the capacity, above 0 and below 1")
    recovery = np.full((len(load_grid), len(stall_grid)), math.inf)
    for row, load in zip(recovery, steps(load_grid, "Simulating loads", shown=progress), strict=True):
        for i, stall in enumerate(stall_grid):
            outcome = simulate_outage(
                capacity, load * capacity, service, policy, stall=stall, clients=clients, within=within, seed=seed
            )
            row[i] = outcome.seconds
            if not outcome.recovers:
                break  # a longer outage leaves a longer queue, so the system would not recover from it either
    return MetastabilityMap(
        policy=policy,
        loads=load_grid,
        stalls=stall_grid,
        recovery=recovery,
        within=within,
        critical_load=critical_load(policy, capacity, clients),
    )


def critical_load(policy: Policy, capacity: float = 10_000.0, clients: int | None = None) -> float:
    """Return the load above which retries can keep servers overloaded, as a share of the capacity.

    It ignores the policy's `codel` and `late`, and is a lower bound with either. `compare_policies` simulates them.

    Parameters
    ----------
    policy : Policy
    capacity, clients
        As for `simulate_outage`.

    Examples
    --------
    >>> from scalemodel.resilience import Policy, Retries, TokenBudget
    >>> critical_load(Policy(retries=Retries(3)))
    0.3333333333
    >>> critical_load(Policy(retries=Retries(3), budget=TokenBudget()))
    1.0
    """
    capacity = _check.positive(capacity, "capacity", " of requests per second")
    clients = None if clients is None else _check.whole(clients, "clients", 0)
    processes = clients or max(1, round(capacity / CAPACITY_PER_CLIENT))
    _, high = bisected(
        lambda load: policy.calls_when_down(load * capacity, processes) <= capacity, 0.0, 1.0, xtol=1e-12
    )
    return round(high, 10)


def _increasing_grid(values: int | Sequence[float], name: str, highest: float) -> Floats:
    """Return increasing values; evenly spaced ones if only their number is given."""
    if isinstance(values, int | np.integer):
        n = _check.whole(values, f"the number of {name}", 2, 1000)
        return highest * np.arange(1, n + 1) / n
    array = _check.amounts(values, name)
    if not (np.diff(array) > 0).all():
        raise InputError(f"{name} must be strictly increasing")
    return array
