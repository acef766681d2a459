"""The tail plot of a latency: logarithmic axes with labelled percentiles."""

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.ticker import FixedFormatter, FixedLocator, FuncFormatter, LogLocator, NullFormatter, NullLocator

from .._base.arrays import Floats
from ..display import axes, format_time
lazy from .base import Latency

LABELLED_TAILS = (0.5, 0.1, 0.01, 1e-3, 1e-4, 1e-5, 1e-6)
"""The tail probabilities that are labelled: p50 to p99.9999."""


def tail_plot(
    distribution: Latency, ax: Axes | None, label: str | None, deepest: float, mark_percentiles: bool = True
) -> Axes:
    """Draw P(T > t) against t; see `Latency.plot`."""
    ax = axes(ax)
    labelled_shares = [q for q in LABELLED_TAILS if q >= deepest]
    ax.set(xscale="log", yscale="log", ylim=(deepest, 1.0), xlabel="latency", ylabel="percentile")
    ax.yaxis.set_major_locator(FixedLocator(labelled_shares))
    ax.yaxis.set_major_formatter(FixedFormatter([f"p{100 * (1 - q):.6g}" for q in labelled_shares]))
    ax.yaxis.set_minor_locator(NullLocator())
    ax.xaxis.set_major_formatter(FuncFormatter(lambda t, _: format_time(t)))
    ax.xaxis.set_minor_formatter(NullFormatter())
    t = curve_times(distribution, deepest)
    tail_before_jump = distribution._tails(t, left=True)[1]
    tail_after_jump = distribution._tails(t)[1]
    tail_shares = np.maximum(np.column_stack([tail_before_jump, tail_after_jump]).ravel(), deepest / 10)
    (line,) = ax.plot(np.repeat(t, 2), tail_shares, label=label)
    first, last = ax.get_xlim()
    ax.xaxis.set_major_locator(LogLocator(subs=(1, 2, 5) if last < 300 * first else (1,), numticks=12))
    if mark_percentiles:
        times = distribution.isf(labelled_shares)
        ax.plot(times, labelled_shares, "o", color=line.get_color(), markersize=4)
        if label is None:
            for time, q in zip(times, labelled_shares, strict=True):
                ax.annotate(format_time(time), (time, q), xytext=(6, 5), textcoords="offset points", fontsize="small")
    if label is not None:
        ax.legend(loc="lower left")
    return ax


def curve_times(distribution: Latency, deepest: float) -> Floats:
    """Return increasing times from the 1st percentile to the tail probability `deepest`, including jumps."""
    quantile_grids = (
        distribution._quantile(*(p := np.linspace(0.01, 0.99, 99), 1 - p)),
        distribution.isf(np.geomspace(0.01, deepest, 100)),
    )
    start, end = quantile_grids[0][0], max(quantile_grids[1][-1], quantile_grids[0][0])
    spaced_times = np.geomspace(start, end, 200) if 0 < start < end else np.linspace(start, end, 200)
    knots = distribution._knots[(distribution._knots >= start) & (distribution._knots <= end)]
    return np.unique(np.concatenate([*quantile_grids, spaced_times, knots[:: len(knots) // 1000 + 1]]))
