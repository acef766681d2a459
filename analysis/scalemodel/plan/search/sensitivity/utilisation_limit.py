"""The highest utilisation at which read latency stays within its limit, even with a node or a zone down."""

from dataclasses import dataclass
from functools import cached_property

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ...._base.arrays import Floats
from ....display import PALETTE, Shown, axes, format_share, format_time
from ....errors import InputError
from ...cluster_model.checks.highest_rates import highest_rate
from ...cluster_model.checks.targets import Targets
from ...cluster_model.state.state import Lost, Model

LOADS_DRAWN = np.append(np.linspace(0.01, 0.8, 20), np.linspace(0.81, 1.1, 59))
"""Loads to draw, as shares of the load that saturates the busiest node."""

MAX_LATENCY_DRAWN = 4
"""Upper end of the latency axis, as a multiple of the limit."""


@dataclass(frozen=True, eq=False, repr=False)
class Fullness(Shown):
    """Read latency over utilisation, and the highest utilisation within a latency limit.

    Attributes
    ----------
    model : Model
        The design and its workload. The request rate is varied, and the rest of the workload stays the same.
    within : float
        Limit of the read p99, in seconds.
    lost : {"node", "zone"}, optional
        The failure to tolerate. None means that all nodes are up.
    """

    model: Model
    within: float
    lost: Lost | None = "zone"

    @cached_property
    def highest_rate(self) -> float:
        """The most requests per second with the read p99 within the limit during the failure.

        It is 0 if an idle cluster exceeds the limit.
        """
        return highest_rate(self.model, Targets(read_p99=self.within), self.lost)[0]

    @property
    def utilisation(self) -> float:
        """Mean node utilisation at `highest_rate`, as a fraction, with all nodes up."""
        return self.filled(self.highest_rate)

    @property
    def busiest(self) -> float:
        """Utilisation of the busiest node at `highest_rate`, as a fraction, with all nodes up."""
        return self.model.under(self.highest_rate).utilisation.median if self.highest_rate else 0.0

    @property
    def capacity(self) -> float:
        """Load that saturates the busiest node, in requests per second, with all nodes up."""
        return 1 / self.model.under(1.0).utilisation.median

    def filled(self, rate: float) -> float:
        """Return the mean node utilisation at a load, as a fraction, with all nodes up.

        Parameters
        ----------
        rate : float
            Requests per second to the whole cluster.
        """
        return self.model.under(rate).loaded.mean_utilisation

    @property
    def title(self) -> str:
        """The highest mean utilisation, and what happens above it."""
        violation = f"read p99 exceeds {format_time(self.within)}"
        if self.lost:
            violation += f" with one {self.lost} down"
        if not self.highest_rate:
            return f"Infeasible: {violation} at any load"
        return f"{self._rule}. Above that, {violation}"

    @property
    def _rule(self) -> str:
        return f"Keep mean utilisation below {format_share(self.utilisation)}" if self.highest_rate else "Infeasible"

    def to_frame(self) -> pd.DataFrame:
        """Return by mean utilisation: that of the busiest node, and the read p99 of typical keys and of the hottest.

        Returns
        -------
        DataFrame
            Nine rows, with these columns:

            - ``utilisation``: the mean node utilisation with all nodes up, from 0.1 to 0.9.
            - ``requests_per_s``: the load that causes it.
            - ``busiest``: the utilisation of the busiest node, as a fraction.
            - ``typical_p99_ms`` and ``hottest_p99_ms``: the read p99 in milliseconds, infinite in an overload.
            - The same two during the failure, if there is one, such as ``typical_p99_ms_zone_lost``.
        """
        utilisations = np.array([0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9])
        rates = utilisations / self.filled(1.0)
        columns = {"utilisation": utilisations, "requests_per_s": rates}
        columns["busiest"] = np.array([self.model.under(rate).utilisation.median for rate in rates])
        for lost in self._failures:
            for key in ("typical", "hottest"):
                columns[f"{key}_p99_ms{f'_{lost}_lost' if lost else ''}"] = 1e3 * self.p99(rates, key, lost)
        return pd.DataFrame(columns)

    def p99(self, rates: Floats, key: str = "typical", lost: Lost | None = None) -> Floats:
        """Return the read p99 of a ``"typical"`` or the ``"hottest"`` key at each load, in seconds.

        It is infinite where the key's nodes are overloaded. Cache hits are not included.

        Parameters
        ----------
        rates : array, list or Series of float
            Requests per second to the whole cluster.
        key : {"typical", "hottest"}
            The key whose reads are timed.
        lost : {"node", "zone"}, optional
            The failure. By default, all nodes are up, whatever the attribute `lost` is.
        """
        read_latencies = [self.model.under(rate, lost).loaded.reads for rate in rates]
        return np.array([getattr(latency, key).quantile(0.99) for latency in read_latencies])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the read p99 over the utilisation, for typical keys and the hottest, with and without the failure.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax)
        axis_limit = MAX_LATENCY_DRAWN * self.within
        for lost, colour in zip(self._failures, PALETTE, strict=False):
            rates = LOADS_DRAWN / self.model.under(1.0, lost).utilisation.median
            for key, line_style in (("typical", "-"), ("hottest", "--")):
                label = f"{key} key, {f'one {lost} down' if lost else 'all nodes up'}"
                latencies = np.minimum(self.p99(rates, key, lost), 2 * axis_limit)
                ax.plot(100 * self.filled(1.0) * rates, 1e3 * latencies, line_style, color=colour, label=label)
        ax.axhline(1e3 * self.within, color="black", linewidth=1.2, label=f"limit: {format_time(self.within)}")
        peak_percent = 100 * self.filled(self.model.workload.load.peak())
        ax.axvline(peak_percent, color="0.4", linestyle=":", label="peak load")
        ax.set(xlim=(0, max(100, 1.05 * peak_percent)), ylim=(0, 1e3 * axis_limit), title=self._rule)
        ax.set(xlabel="mean node utilisation, all nodes up (%)", ylabel="read p99 (ms)")
        ax.legend(fontsize=9)
        return ax

    @property
    def _failures(self) -> tuple[Lost | None, ...]:
        return (None, self.lost) if self.lost else (None,)


def max_utilisation(model: Model, within: float, lost: Lost | None = "zone") -> Fullness:
    """Find the highest utilisation with the read p99 within a limit, even with a node or a zone down.

    Parameters
    ----------
    model : Model
        Such as ``Model(plan.design, plan.workload)``. Its design needs the read latency of an idle node.
    within : float
        Limit of the read p99, in seconds.
    lost : {"node", "zone"}, optional
        The failure to tolerate. None means that all nodes are up.

    Returns
    -------
    Fullness
        `highest_rate` is the highest load in requests per second, or 0 if an idle cluster exceeds the limit.
        `utilisation` is the mean node utilisation at that load and `busiest` that of the busiest node. Both are
        fractions, with all nodes up.

    Examples
    --------
    >>> from scalemodel.plan import Plan
    >>> plan = Plan.of(
    ...     workload={"rate": 40_000, "peak": 2.2, "read_fraction": 0.7, "objects": 400_000_000, "alpha": 0.99},
    ...     cluster={"nodes": 36, "zones": 3, "capacity": 15_000},
    ...     latency={"read": {"p50": "0.8 ms", "p99": "9 ms"}},
    ... )
    >>> full = max_utilisation(Model(plan.design, plan.workload), within=0.020)
    >>> full.title
    'Keep mean utilisation below 48%. Above that, read p99 exceeds 20 ms with one zone down'
    """
    if model.design.latency.read is None:
        raise InputError("the read latency is unknown: set latency.read")
    if lost is not None:
        _check.one_of(lost, "lost", ("node", "zone"))
    return Fullness(model, _check.positive(within, "within", " of seconds"), lost)
