"""The error of Che's approximation, measured against a trace replay."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .. import streams
from .._base.arrays import Floats, Ints
from ..display import Shown, axes
from ..workload import Trace
from ..workload.trace import TraceLike, as_trace
from .che_model import che
from .replay import cache_sizes, simulate


@dataclass(frozen=True, eq=False)
class ModelError(Shown):
    """Miss ratios by cache size for a trace, for the shuffled trace, and from Che's approximation.

    Attributes
    ----------
    policy : str
        Name of the eviction policy that was replayed and modelled.
    sizes : int64[m]
        Cache sizes in objects, in ascending order.
    simulated, shuffled, modelled : float64[m]
        Miss ratios of the trace, of the same requests in random order, and of Che's approximation. The approximation
        uses the popularity of the trace, and counts the first request for each object as a miss.
    """

    policy: str
    sizes: Ints
    simulated: Floats
    shuffled: Floats
    modelled: Floats

    @property
    def locality(self) -> float:
        """Mean reduction in miss ratio that is due to the request order. Negative if the order adds misses."""
        return float((self.shuffled - self.simulated).mean())

    @property
    def mean_absolute_error(self) -> float:
        """Mean absolute difference between the modelled and the replayed miss ratio."""
        return float(np.abs(self.modelled - self.simulated).mean())

    @property
    def title(self) -> str:
        """One-line summary."""
        effect = "lowers" if self.locality >= 0 else "raises"
        order_text = f"request order {effect} the miss ratio by {100 * abs(self.locality):.2f} points"
        return f"{self.policy}: mean model error {100 * self.mean_absolute_error:.2f} percentage points; {order_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per size.

        The columns are ``size_objects`` and three miss ratios: ``trace`` (`simulated`), ``shuffled`` and ``model``
        (`modelled`).
        """
        ratios = {"trace": self.simulated, "shuffled": self.shuffled, "model": self.modelled}
        return pd.DataFrame({"size_objects": self.sizes} | ratios)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the three miss ratios against the cache size.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        for label, values in (("trace", self.simulated), ("shuffled trace", self.shuffled), ("model", self.modelled)):
            ax.plot(self.sizes, values, marker="o", markersize=3, label=label)
        ax.set(xscale="log", xlabel="cache size (objects)", ylabel="miss ratio", ylim=(0, None))
        ax.set_title(f"Analytical model and trace replay ({self.policy})")
        ax.legend()
        return ax


def model_error(
    trace: TraceLike, sizes: Iterable[int] | None = None, policy: str = "lru", *, seed: int = 0, **options: Any
) -> ModelError:
    """Measure the error of Che's approximation against a trace replay.

    Parameters
    ----------
    trace : Trace, Series of keys or DataFrame
        The requests in arrival order. A DataFrame needs the column ``key``, and can have ``size``, ``time``, ``write``,
        ``status`` and ``ttl``.
    sizes : sequence of int, optional
        Cache sizes in objects. By default, up to twelve sizes from 0.1% to 50% of the objects.
    policy : str
        Eviction policy: "lru", "fifo", "random", "lfu", "qlru" or "klru", as for `che`.
    seed : int
        Seed for shuffling the trace, and for the replay of a randomised policy.
    **options : dict
        ``q`` for qlru, or ``k`` for klru.

    Returns
    -------
    ModelError
        `mean_absolute_error` is the mean difference between the modelled and the replayed miss ratio, so 0.01 is one
        percentage point. `locality` is the mean reduction of the miss ratio that is due to the order of the requests.

    Notes
    -----
    The model describes a steady state, but a replay starts empty. The first request for each object is therefore
    counted as a miss, and the others hit with the modelled probability.

    Examples
    --------
    >>> from scalemodel.cache import irm_trace
    >>> from scalemodel.workload import Zipf
    >>> model_error(irm_trace(Zipf(1000, 0.9), 50_000), [100]).mean_absolute_error < 0.02
    True
    """
    log = as_trace(trace)
    trace = log if log._counted is None else log.take(log._counted)
    if sizes is None:
        grid = np.geomspace(max(1, trace.objects / 1000), max(1, trace.objects / 2), 12)
        sizes = np.unique(grid.astype(int)).tolist()
    checked_sizes = cache_sizes(sizes)
    order = streams.stream(seed, 2**42).permutation(trace.requests)
    shuffled_trace = Trace(trace.ids[order])
    popularity = trace.popularity()
    repeat_shares = (popularity.counts - 1) / trace.requests
    rows = []
    for size in checked_sizes.tolist():
        model = che(popularity, size, policy, **options)
        hits = np.repeat(model.hits, model.counts.astype(np.int64))
        model_ratio = 1 - float(repeat_shares @ hits)
        trace_ratio = simulate(log, policy, size, seed=seed, **options).miss_ratio
        shuffled_ratio = simulate(shuffled_trace, policy, size, seed=seed, **options).miss_ratio
        rows.append((trace_ratio, shuffled_ratio, model_ratio))
    simulated, shuffled, modelled = np.array(rows).T
    return ModelError(policy=policy, sizes=checked_sizes, simulated=simulated, shuffled=shuffled, modelled=modelled)
