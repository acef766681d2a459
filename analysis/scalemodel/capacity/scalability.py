"""Throughput against cluster size: the universal scalability law (USL) and Amdahl's law, fitted to measurements."""

import math
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy.typing import ArrayLike
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from .._base.labels import in_order_of
from ..display import Shown, axes, format_count
from ..errors import InputError
from .usl_fitting import LeastSquares, usl_parameters

CONFIDENCE = 0.95
"""The confidence level of all intervals in this module."""

MAX_RANGE_RATIO = 1e6
"""Maximum ratio of the largest to the smallest load or throughput in a fit."""


@dataclass(frozen=True)
class USL(Shown):
    """The universal scalability law: ``throughput = gamma n / (1 + alpha (n - 1) + beta n (n - 1))``.

    Parameters
    ----------
    alpha : float
        Contention: the share of the work that only one node at a time can do.
    beta : float
        Coordination: what each pair of nodes costs, as a share of a node's work. With 0 this is Amdahl's law.
    gamma : float
        Throughput of one node alone, per second.
    unit : str
        The unit of the load: ``"nodes"``, ``"cores"`` or ``"clients"``.

    Examples
    --------
    >>> law = USL(alpha=0.03, beta=0.0001, gamma=1000)
    >>> round(law.peak_load), round(law.peak_throughput), round(law.efficiency(20), 2)
    (98, 20162, 0.62)
    >>> law.load_for(10_000)
    15
    >>> print(law.title)
    Throughput peaks at 98 nodes; beyond 13, each adds less than half as much as the first

    References
    ----------
    Gunther, "Guerrilla capacity planning", Springer 2007, chapters 4 to 6.
    """

    alpha: float
    beta: float = 0.0
    gamma: float = 1.0
    unit: str = field(default="nodes", kw_only=True)

    def __post_init__(self) -> None:
        _check.number(self.alpha, "alpha")
        _check.number(self.beta, "beta")
        _check.positive(self.gamma, "gamma", ", the throughput of one node")

    def throughput(self, load: Any) -> Any:
        """Requests per second for a given number of nodes, cores or clients."""
        n = _checked_loads(load)
        return _float_if_scalar(_throughput(n, self.alpha, self.beta, self.gamma))

    def efficiency(self, load: Any) -> Any:
        """Throughput per node, relative to a single node."""
        n = _checked_loads(load)
        return _float_if_scalar(_throughput(n, self.alpha, self.beta, 1.0) / n)

    @property
    def peak_load(self) -> float:
        """The load with the highest throughput; ``inf`` if throughput always increases."""
        return float(_peak_load(self.alpha, self.beta))

    @property
    def peak_throughput(self) -> float:
        """The highest throughput, or its limit if throughput always increases."""
        return float(_peak_throughput(self.alpha, self.beta, self.gamma))

    @property
    def half_load(self) -> float:
        """The load beyond which one more unit adds less than half the throughput of the first."""

        def gain_above_half(n: float) -> float:
            slowdown = 1 + self.alpha * (n - 1) + self.beta * n * (n - 1)
            return (1 - self.alpha - self.beta * n * n) / slowdown**2 - 0.5

        if not self.alpha and not self.beta:
            return math.inf
        end = min(self.peak_load, 1 + 1 / self.alpha if self.alpha else math.inf)
        return scipy.optimize.brentq(gain_above_half, 1.0, end) if gain_above_half(1.0) > 0 else 1.0

    def load_for(self, throughput: float, lose: int = 0) -> float:
        """Return the fewest nodes that reach a throughput with `lose` nodes down; ``inf`` if it is unreachable."""
        speedup = _check.positive(throughput, "throughput", " of requests per second") / self.gamma
        spare_nodes = _check.whole(lose, "lose", 0)
        linear_term = 1 - speedup * (self.alpha - self.beta)
        discriminant = linear_term**2 - 4 * self.beta * speedup**2 * (1 - self.alpha)
        min_nodes = 1
        if speedup > 1:
            if linear_term <= 0 or discriminant < 0:
                return math.inf
            min_nodes = math.ceil(2 * speedup * (1 - self.alpha) / (linear_term + math.sqrt(discriminant)) - 1e-9)
        # Beyond the peak, the spare nodes reduce the throughput.
        worst_throughput = min(self.throughput(min_nodes), self.throughput(min_nodes + spare_nodes))
        return min_nodes + spare_nodes if worst_throughput >= throughput * (1 - 1e-9) else math.inf

    @property
    def most_measured(self) -> float:
        """The highest load for which the law is known to hold."""
        return math.inf

    @property
    def title(self) -> str:
        """The decision in one line."""
        if self.half_load == math.inf:
            return f"Throughput scales linearly with the number of {self.unit}"
        if self.peak_load > self.most_measured:
            verdict = f"No peak within the {self.most_measured:,.0f} {self.unit} measured"
        elif self.peak_load == math.inf:
            verdict = f"Throughput rises with more {self.unit}, up to {format_count(self.peak_throughput)}/s"
        else:
            verdict = f"Throughput peaks at {self.peak_load:,.0f} {self.unit}"
        if self.half_load > self.most_measured:
            return f"{verdict}; each adds more than half as much as the first"
        return f"{verdict}; beyond {self.half_load:,.0f}, each adds less than half as much as the first"

    def to_frame(self, loads: ArrayLike | None = None) -> pd.DataFrame:
        """Return throughput and efficiency at the given loads; by default, powers of two up to the peak."""
        if loads is None:
            highest_load = min(self.peak_load, 1024.0)
            loads = np.unique(np.append(2.0 ** np.arange(math.log2(highest_load) + 1e-9), round(highest_load)))
        n = _checked_loads(loads).ravel()
        return pd.DataFrame({"load": n, "throughput": self.throughput(n), "efficiency": self.efficiency(n)})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the throughput against the load, and mark its peak."""
        ax = axes(ax)
        n = np.linspace(1, min(1.3 * self.peak_load, 1024.0), 200)
        ax.plot(n, self.throughput(n))
        return self._add_labels(ax)

    def _add_labels(self, ax: Axes) -> Axes:
        if self.peak_load <= ax.get_xlim()[1]:
            ax.axvline(self.peak_load, color="black", linewidth=1, linestyle=":")
        ax.set(xlabel=self.unit, ylabel="throughput per second", xlim=(0, None), ylim=(0, None), title=self.title)
        return ax


@dataclass(frozen=True, eq=False)
class USLFit(USL):
    """The model that best fits the measurements, with its uncertainty, as returned by `fit_usl`.

    Attributes
    ----------
    loads, measured : float64[n]
        The measurements: loads in increasing order, and the throughput at each.
    alike : float64[m, 3]
        The alpha, beta and gamma of models on the boundary of the confidence region.
    """

    loads: Floats = field(repr=False, kw_only=True)
    measured: Floats = field(repr=False, kw_only=True)
    alike: Floats = field(repr=False, kw_only=True)

    def interval(self, load: ArrayLike) -> tuple[Floats, Floats]:
        """Return the ends of the 95% interval of the mean throughput at each load."""
        throughputs = _throughput(_checked_loads(load)[..., None], *self.alike.T)
        return throughputs.min(axis=-1), throughputs.max(axis=-1)

    @property
    def most_measured(self) -> float:
        """The highest measured load. Results beyond it are extrapolated."""
        return float(self.loads[-1])

    def to_frame(self, loads: ArrayLike | None = None) -> pd.DataFrame:
        """Return throughput, its 95% interval and efficiency at the given loads; by default, the measured ones."""
        frame = super().to_frame(np.unique(self.loads) if loads is None else loads)
        low, high = self.interval(frame["load"])
        frame.insert(2, "throughput_low", low)
        frame.insert(3, "throughput_high", high)
        frame["extrapolated"] = frame["load"] > self.most_measured
        return frame

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the measurements and the model with its 95% band. The extrapolation is dashed."""
        ax = axes(ax)
        n = np.linspace(1, 1.3 * self.most_measured, 200)
        is_measured = n <= self.most_measured
        (line,) = ax.plot(n[is_measured], self.throughput(n[is_measured]), "-", label="fitted")
        ax.plot(n[~is_measured], self.throughput(n[~is_measured]), "--", color=line.get_color(), label="extrapolated")
        ax.fill_between(n, *self.interval(n), alpha=0.2, linewidth=0, color=line.get_color(), label="95% interval")
        ax.plot(self.loads, self.measured, "o", color="black", label="measured")
        ax.legend(loc="lower right")
        return self._add_labels(ax)


def fit_usl(load: ArrayLike, throughput: ArrayLike, *, unit: str = "nodes") -> USLFit:
    """Fit the universal scalability law to a load test, by least squares.

    If the measurements show no coordination cost, the fit reduces to Amdahl's law, with a beta of 0 and no peak.

    Parameters
    ----------
    load : array of float, shape (n,)
        The nodes, cores or clients of each measurement, 1 or more. The fit needs one more measurement than the model
        has parameters.
    throughput : array of float, shape (n,)
        Requests per second, measured at each load.
    unit : str
        The unit of the load, for titles.

    Raises
    ------
    InputError
        If the measurements are too few, or at too few different loads.

    Examples
    --------
    The SPEC SDM benchmark of 1991, from Gunther's book:

    >>> fit = fit_usl([1, 18, 36, 72, 108, 144, 216], [64.9, 995.9, 1652.4, 1853.2, 1828.9, 1775.0, 1702.2])
    >>> print(fit.title)
    Throughput peaks at 97 nodes; beyond 14, each adds less than half as much as the first
    >>> round(fit.peak_load, 1)
    96.5

    Notes
    -----
    An interval spans all models whose sum of squares is at most ``1 + F / (n - p)`` times the minimum, with F of 1 and
    n - p degrees of freedom: profile likelihood (Bates and Watts, "Nonlinear regression analysis and its applications",
    1988, chapter 6).
    """
    n = _checked_loads(load)
    measured = _check.amounts(in_order_of(load, throughput, "throughput"), "throughput")
    if n.shape != measured.shape:
        raise InputError(f"each load needs one throughput (got shapes {n.shape} and {measured.shape})")
    parameter_count = 3
    if len(n) <= parameter_count or len(np.unique(n)) < parameter_count:
        actual_text = f"got {len(n)} at {len(np.unique(n))}"
        requirement = f"at least {parameter_count + 1} measurements at {parameter_count} or more different loads"
        raise InputError(f"the fit needs {requirement} ({actual_text})")
    if not measured.all():
        raise InputError("a measured throughput is 0: leave out runs that failed")
    for values, name in ((n, "load"), (measured, "throughput")):
        if values.max() > MAX_RANGE_RATIO * values.min():
            raise InputError(
                f"{name} ranges from {values.min():g} to {values.max():g}: give measurements of one system, in one unit"
            )
    order = np.argsort(n, kind="stable")
    least_squares = LeastSquares(n[order], measured[order])
    best_parameters = least_squares.best()
    degrees_of_freedom = len(n) - parameter_count
    max_squares = least_squares.sum_of_squares(best_parameters) * (
        1 + scipy.stats.f.ppf(CONFIDENCE, 1, degrees_of_freedom) / degrees_of_freedom
    )
    alpha, beta, gamma = map(float, usl_parameters(best_parameters))
    boundary_models = usl_parameters(least_squares.boundary(max_squares))
    return USLFit(
        alpha, beta, gamma, unit=unit, loads=least_squares.loads, measured=least_squares.measured, alike=boundary_models
    )


def _throughput(n: Any, alpha: Any, beta: Any, gamma: Any) -> Floats:
    return gamma * n / (1 + alpha * (n - 1) + beta * n * (n - 1))


def _peak_load(alpha: Any, beta: Any) -> Floats:
    """Return sqrt((1 - alpha) / beta), at least 1."""
    with np.errstate(divide="ignore", invalid="ignore"):
        return np.fmax(np.sqrt(np.maximum(1 - np.asarray(alpha), 0) / beta), 1.0)


def _peak_throughput(alpha: Any, beta: Any, gamma: Any) -> Floats:
    """Return the throughput at the peak, or its limit where there is none."""
    with np.errstate(divide="ignore"):
        slowdown = alpha - beta + 2 * np.sqrt(beta * np.maximum(1 - np.asarray(alpha), 0))
        return np.where(_peak_load(alpha, beta) > 1, gamma / np.asarray(slowdown), gamma)


def _checked_loads(load: ArrayLike) -> Floats:
    """Return loads of 1 or more, of any shape."""
    n = _check.floats(load, "load")
    if not (np.isfinite(n) & (n >= 1)).all():
        invalid_load = n[~(np.isfinite(n) & (n >= 1))].flat[0]
        raise InputError(f"load must be finite numbers of 1 or more, such as nodes or clients (got {invalid_load:g})")
    return n


def _float_if_scalar(values: Floats) -> Any:
    """Return a float for a scalar."""
    return values if np.ndim(values) else float(values)
