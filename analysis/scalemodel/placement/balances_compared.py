"""The balance of several placements side by side."""

from collections.abc import Mapping
from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base.mapping import FrozenMapping
from ..display import Shown, axes, band
from ..errors import InputError
from .evenness import BalanceOverSeeds


@dataclass(frozen=True, eq=False, repr=False)
class BalancesCompared(Shown):
    """Imbalance of several placements: the median and 90% interval over seeds.

    Parameters
    ----------
    ways : mapping of str to BalanceOverSeeds
        The result of `balance_over_seeds` for each placement, keyed by name.

    Examples
    --------
    >>> from scalemodel.placement import HashRing, balance_over_seeds
    >>> ways = {f"{k} vnodes": balance_over_seeds(HashRing(10, vnodes=k), seeds=10) for k in (16, 256)}
    >>> print(BalancesCompared(ways).title)
    Peak-to-mean load: 1.38 with 16 vnodes, 1.11 with 256 vnodes
    """

    ways: Mapping[str, BalanceOverSeeds]

    def __post_init__(self) -> None:
        if not self.ways:
            raise InputError("ways must contain at least one named result of balance_over_seeds")
        object.__setattr__(self, "ways", FrozenMapping(self.ways))

    @property
    def best(self) -> str:
        """Name of the best-balanced placement. Ties go to the first."""
        return min(self.ways, key=lambda name: round(band(self.ways[name].peak_to_mean)[1], 3))

    @property
    def title(self) -> str:
        """One-line summary."""
        medians = [f"{band(way.peak_to_mean)[1]:.2f} with {name}" for name, way in self.ways.items()]
        return f"Peak-to-mean load: {', '.join(medians)}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per placement, with the median, 5th and 95th percentile of its peak-to-mean ratio.

        Returns
        -------
        DataFrame
            The columns are ``way`` (the name of the placement), ``peak_to_mean`` (the median over seeds),
            ``peak_to_mean_low`` and ``peak_to_mean_high``. A ratio of 1 is perfect balance.
        """
        rows = [(name, *band(way.peak_to_mean)) for name, way in self.ways.items()]
        frame = pd.DataFrame(rows, columns=["way", "peak_to_mean_low", "peak_to_mean", "peak_to_mean_high"])
        return frame[["way", "peak_to_mean", "peak_to_mean_low", "peak_to_mean_high"]]

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the load of the busiest node as a percentage above the mean.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax, height=1.4 + 0.45 * len(self.ways))
        frame = self.to_frame()
        low, middle, high = (100 * (frame[f"peak_to_mean{suffix}"].to_numpy() - 1) for suffix in ("_low", "", "_high"))
        ax.barh(frame["way"], middle, xerr=[middle - low, high - middle], error_kw={"capsize": 3, "ecolor": "0.3"})
        for name, value, upper_end in zip(frame["way"], middle, high, strict=True):
            ax.annotate(f"{value:.0f}%", (upper_end, name), (6, 0), textcoords="offset points", va="center")
        ax.margins(x=0.12)
        ax.invert_yaxis()
        ax.set(xlabel="load above the mean (%)", title="Excess load on the busiest node")
        return ax
