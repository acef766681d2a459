"""Hedging with feedback: the extra load that slows all requests, and a delay learned from the hedged latency."""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

lazy import pandas as pd

from .._base import check as _check
from .._base.special import bisected
from ..display import Shown, format_share
from ..errors import InputError
from ..latency.base import Latency
from ..latency.data import LatencyLike, latency_of
from ..latency.hedging import Delay, Hedged, HedgesByDelay, Percentile, hedged


@dataclass(frozen=True, eq=False)
class LearnedHedge(HedgesByDelay):
    """A hedging delay that is learned from the hedged latencies themselves, as returned by `learned_hedge`.

    Attributes
    ----------
    laws : tuple of Hedged
        The hedged latency after each update, starting with the initial delay.
    percentile : float
        The percentile that is learned.
    settled : bool
        Whether the last update changed the delay by less than one part in a million.
    """

    percentile: float
    settled: bool

    @property
    def title(self) -> str:
        """What the table shows."""
        return f"Hedging delay learned from the p{100 * self.percentile:g} of the hedged latency"

    def to_frame(self) -> pd.DataFrame:
        """Return a row per update."""
        return super().to_frame().rename_axis("update").reset_index()


def learned_hedge(
    part: LatencyLike,
    percentile: float = 0.99,
    start: float = 0.0,
    backup: LatencyLike | None = None,
    updates: int = 1000,
) -> LearnedHedge:
    """Model a hedging delay that is repeatedly set to a percentile of the hedged latency.

    Hedging does not affect latencies below the delay, so a delay above the percentile of `part` is corrected in one
    step. A lower delay is raised, because a late request completes one backup latency after the delay and that time
    becomes the new delay. The delay therefore creeps up to the percentile of `part`. Once more than ``1 - percentile``
    of requests hit a slow or dead replica, hedging stops just when it is needed (ScyllaDB issues 3746 and 8783).

    Parameters
    ----------
    part, backup
        As for `hedged`.
    percentile : float
        The percentile to learn, between 0 and 1.
    start : float
        The first delay in seconds.
    updates : int
        The maximum number of updates.

    Examples
    --------
    One of three replicas now takes 100 ms instead of 10 ms. Reads go to two replicas, so 2/3 of them wait for it.

    >>> from scalemodel.latency import Constant, Mixture
    >>> read = Mixture([Constant(0.010), Constant(0.100)], weights=[1 / 3, 2 / 3])
    >>> loop = learned_hedge(read, start=0.010, backup=Constant(0.012))
    >>> (1e3 * loop.delays).round().tolist()
    [10.0, 22.0, 34.0, 46.0, 58.0, 70.0, 82.0, 94.0, 100.0]
    >>> loop.extra_load[[0, -1]].round(3).tolist()
    [0.667, 0.0]
    """
    part = latency_of(part, "part")
    backup = None if backup is None else latency_of(backup, "backup")
    p = Percentile(percentile).p
    max_updates = _check.whole(updates, "the number of updates", 1, 10**6)
    latencies = [hedged(part, _check.duration(start, "the first delay of a hedge"), backup)]
    settled = False
    while not settled and len(latencies) <= max_updates:
        delay = latencies[-1].quantile(p)
        settled = math.isclose(delay, latencies[-1].delay, rel_tol=1e-6)
        if settled:
            latencies.pop()
        latencies.append(hedged(part, delay, backup))
    return LearnedHedge(tuple(latencies), p, settled)


@dataclass(frozen=True, eq=False)
class LoadedHedge(Shown):
    """Hedging whose extra requests slow down all requests, as returned by `hedged_under_load`.

    Attributes
    ----------
    utilisation, loaded : float
        The server utilisation without and with hedging.
    plain : Latency
        The latency without hedging.
    law : Hedged
        The latency with hedging.
    """

    utilisation: float
    plain: Latency
    law: Hedged
    loaded: float

    @property
    def title(self) -> str:
        """What the table shows."""
        before_text = format_share(self.utilisation)
        after_text = format_share(self.loaded)
        return f"Hedging raises the utilisation from {before_text} to {after_text}"

    def to_frame(self, percentiles: Sequence[float] = (0.5, 0.9, 0.99, 0.999)) -> pd.DataFrame:
        """Return a row without hedging and one with it."""
        rows = ("no", self.utilisation, self.plain), ("yes", self.loaded, self.law)
        return pd.DataFrame(
            {"hedged": name, "utilisation": load} | latency.summary(percentiles) for name, load, latency in rows
        )


def hedged_under_load(
    response: Callable[[float], Latency], utilisation: float, after: Delay | float | str
) -> LoadedHedge:
    """Return the hedged latency of servers, including the effect of the load that hedging adds.

    Parameters
    ----------
    response : callable
        Maps a utilisation from 0 to below 1 to a `Latency`, which must increase with the load.
    utilisation : float
        The utilisation without hedging, between 0 and 1.
    after
        As for `hedged`. Percentiles refer to the response time under the resulting load.

    Returns
    -------
    LoadedHedge
        With the latency without hedging (`plain`), with it (`law`), and the utilisation that results (`loaded`).

    Raises
    ------
    InputError
        If hedging overloads the servers.

    Examples
    --------
    Hedging M/M/1 servers at their p95 lowers the p99 at 40% utilisation, and raises it at 80%:

    >>> from scalemodel.latency import Exponential, p95
    >>> def server(load):
    ...     return Exponential(0.001 / (1 - load))
    >>> for load in (0.4, 0.8, 0.9):
    ...     hedge = hedged_under_load(server, load, after=p95)
    ...     print(round(hedge.loaded, 3), round(hedge.law.quantile(0.99) / hedge.plain.quantile(0.99), 3))
    0.42 0.854
    0.84 1.032
    0.945 1.5
    """
    hedge = _equilibrium_hedge(response, _check.share(utilisation, "the utilisation", ends=False), after)
    if hedge is None:
        raise InputError(
            f"hedging overloads servers at a utilisation of {utilisation!r}: use a longer delay, or do not hedge"
        )
    return hedge


def _equilibrium_hedge(
    response: Callable[[float], Latency], utilisation: float, after: Delay | float | str
) -> LoadedHedge | None:
    """Return the hedge under the load that it causes, or None if that load diverges."""
    extra_load = 0.0
    while (load := utilisation * (1 + extra_load)) < 1:
        latency = hedged(response(load), after)
        previous_extra_load = extra_load
        extra_load = latency.extra_load
        if abs(extra_load - previous_extra_load) <= 1e-12:
            return LoadedHedge(
                utilisation=utilisation, plain=latency_of(response(utilisation), "response"), law=latency, loaded=load
            )
    return None


def break_even_utilisation(
    response: Callable[[float], Latency], after: Delay | float | str, percentile: float = 0.99
) -> float:
    """Return the highest utilisation at which hedging lowers a percentile, including the load that it adds.

    Parameters
    ----------
    response, after
        As for `hedged_under_load`.
    percentile : float
        The percentile to lower, between 0 and 1.

    Returns
    -------
    float
        Between 0 (it never helps) and 1 (always).

    Examples
    --------
    >>> from scalemodel.latency import Exponential, p95
    >>> round(break_even_utilisation(lambda load: Exponential(0.001 / (1 - load)), after=p95), 3)
    0.778
    """
    p = Percentile(percentile).p

    def helps(utilisation: float) -> bool:
        hedge = _equilibrium_hedge(response, utilisation, after)
        return hedge is not None and hedge.law.quantile(p) < hedge.plain.quantile(p)

    low, high = bisected(helps, 0.0, 1.0, xtol=1e-9)
    return 0.5 * (low + high)
