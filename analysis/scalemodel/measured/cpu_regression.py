"""The CPU time of reads and writes from a node in production: a regression of its CPU use on its request rates."""

from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import ArrayLike, NDArray
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from .._base.labels import in_one_order
from ..display import Shown, axes, format_time
from ..errors import InputError
from .aligned_series import aligned, busiest, names_percent
from .cpu_cost import REMOVE_CAPACITY_ADVICE, SET_CORES_ADVICE, CpuCost, toml_comment
from .load import Estimate

MIN_SAMPLES = 12
RESAMPLES = 400
MAX_BLOCKS = 200

MIN_VARIATION = 0.05
"""Minimum coefficient of variation of a rate. The cost of a steadier rate is indistinguishable from the base load."""

MIN_INDEPENDENT_VARIANCE = 0.01
"""Share of the variance of the write rate that the read rate must leave unexplained, to separate their costs."""

MAX_INTERVAL_RATIO = 4.0
"""Ratio of the ends of an interval. A cost with a wider interval counts as not determined."""

MIN_EXPLAINED_VARIANCE = 0.5
"""Share of the variance of the CPU use. A fit that explains less gets a warning."""

ORDINARY_SHARE = 0.8
"""At least this share of the samples is taken to have no other work, such as a backup."""

TRIMMING_ROUNDS = 3

MIN_OUTLIER_DEVIATIONS = 8.0
MIN_OUTLIER_SHARE = 0.1
"""Other work lifts a sample above the line by so many median deviations, and by this share of the peak."""

MAX_USUAL_CORES = 16
"""A CPU use without a unit that peaks between this and 100 is more likely a percentage."""


@dataclass(frozen=True, eq=False, repr=False)
class CpuFit(Shown):
    """CPU costs that explain the CPU usage of a node, as returned by `fit_cpu`.

    Attributes
    ----------
    cpu : CpuCost
        For the key `cluster.cpu`. Includes the base load, and the bytes of the measured objects, so `per_kb` is 0.
    base_load : float
        Cores that are busy without requests.
    combined : bool
        Whether reads and writes could not be separated, and have the same cost.
    read_fraction : float
        The share of reads over all samples.
    measured, fitted : array
        CPU use of each sample that was used, in cores.
    notes : tuple of str
        What limits the result.
    """

    cpu: CpuCost
    base_load: float
    combined: bool
    read_fraction: float
    measured: Floats
    fitted: Floats
    notes: tuple[str, ...] = ()

    @property
    def explained(self) -> float:
        """Share of the variance of the CPU use that the rates explain, R²."""
        return float(1 - np.var(self.measured - self.fitted) / np.var(self.measured))

    @property
    def _costs(self) -> dict[str, Estimate]:
        costs = {name: cost for name, cost in self.cpu.estimates.items() if name != "per_kb"}
        return {"operation": costs["read"]} if self.combined else costs

    @property
    def title(self) -> str:
        """The result in one line."""
        costs = (f"{format_time(cost.value, digits=3)} per {name}" for name, cost in self._costs.items())
        return f"CPU time of {' and '.join(costs)}, including a base load of {self.base_load:.2f} cores"

    def to_frame(self) -> pd.DataFrame:
        """Return each cost with its 90% interval."""
        rows = [(name, *cost.times(1e6)) for name, cost in self._costs.items()]
        return pd.DataFrame(rows, columns=["CPU time per", "p5 (µs)", "estimate (µs)", "p95 (µs)"])

    def to_toml(self) -> str:
        """Return `cluster.cpu` for a plan file, preceded by the method as a comment."""
        notes = [
            f"{self.title}.",
            f"Regression on {len(self.measured):,} samples with {self.read_fraction:.0%} reads, with 90% intervals. "
            f"The rates explain {self.explained:.0%} of the variance in CPU usage.",
            *self.notes,
        ]
        if self.explained < MIN_EXPLAINED_VARIANCE:
            notes.append("The fit is poor: check for other work on the node, such as compaction or backups.")
        notes += [
            f"The base load is {self.base_load / self.fitted.max():.0%} of peak usage. It is spread over the requests "
            "at peak, except in p5.",
            "per_kb is 0 because the costs include the current object size.",
            REMOVE_CAPACITY_ADVICE,
            SET_CORES_ADVICE,
        ]
        return f"{toml_comment(*notes)}\n\n{self.cpu.to_toml()}\n"

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the measured CPU usage of each sample against the fitted usage."""
        ax = axes(ax)
        ax.plot(self.fitted, self.measured, "o", alpha=0.5, label="samples")
        ax.axline((0, 0), slope=1, color="black", linewidth=1, label="perfect fit")
        ax.set(xlabel="fitted CPU usage (cores)", ylabel="measured CPU usage (cores)", title=self.title)
        ax.legend()
        return ax


def fit_cpu(cores: ArrayLike, reads: ArrayLike, writes: ArrayLike, *, seed: int = 0) -> CpuFit:
    """Fit ``cores = base load + reads x read cost + writes x write cost`` by non-negative least squares.

    The intervals come from a bootstrap of blocks of consecutive samples, because errors of monitoring data persist.
    A plan has no base load, so the costs are scaled up until they explain all CPU use at the highest load. Only the
    lower end of each interval is without the base load.

    Parameters
    ----------
    cores : array
        CPU seconds per second of one node, in time order: a percentage times the vCPUs, divided by 100.
        Series are matched by their times. Samples with a NaN are left out, and so are off-peak outliers.
    reads, writes : array
        Operations per second on that node, including those that it serves as a replica.
    seed : int

    Raises
    ------
    InputError
        If there are too few samples, or the rates do not determine a cost.

    Examples
    --------
    >>> import numpy as np
    >>> reads, writes = np.random.default_rng(0).uniform(0, 5000, (2, 100))
    >>> fit_cpu(0.1 + 80e-6 * reads + 200e-6 * writes, reads, writes)
    <CPU time of 85.8 µs per read and 215 µs per write, including a base load of 0.10 cores>
    """
    seed = _check.whole(seed, "seed", 0)
    inputs: dict[str, Any] = {"cores": cores, "reads": reads, "writes": writes}
    columns = {name: _check.floats(values, name) for name, values in inputs.items()}
    indexes = [values.index for values in inputs.values() if _check.is_series(values)]
    has_zones = [index.tz is not None for index in indexes if isinstance(index, pd.DatetimeIndex)]
    if len(has_zones) == len(inputs) and len(set(has_zones)) == 1:
        frame = aligned({name: pd.Series(column, inputs[name].index) for name, column in columns.items()})
        columns = {name: frame[name].to_numpy() for name in columns}
    else:
        columns = {name: _check.floats(values, name) for name, values in in_one_order(**inputs).items()}
    fit = fit_cores(*columns.values(), seed=seed)
    label = str(getattr(cores, "name", ""))
    if names_percent(label) or ("core" not in label.lower() and MAX_USUAL_CORES < fit.measured.max() <= 100):
        _check.warn(
            f"the CPU use is read as up to {fit.measured.max():.3g} cores, but may be a percentage: pass "
            '(x * VCPUS / 100).rename("cores"), or a Series named "cores" if it is in cores already'
        )
    return fit


def fit_cores(cores: Floats, reads: Floats, writes: Floats, *, seed: int = 0) -> CpuFit:
    """Return the result of `fit_cpu` for simultaneous samples whose unit is known."""
    columns = [cores, reads, writes]
    if len({column.shape for column in columns}) > 1 or columns[0].ndim != 1:
        raise InputError("cores, reads and writes must be sequences of the same length")
    samples = np.column_stack(columns)
    samples = samples[np.isfinite(samples).all(axis=1)]
    if len(samples) < MIN_SAMPLES:
        raise InputError(f"the regression needs at least {MIN_SAMPLES} complete samples (got {len(samples)})")
    if (samples < 0).any():
        raise InputError(f"CPU usage and request rates must be 0 or more (got {samples.min():g})")
    has_other_work = _has_other_work(samples[:, 0], samples[:, 1:])
    cpu_usage = samples[~has_other_work, 0]
    rates = samples[~has_other_work, 1:]
    rate_varies = rates.std(axis=0) > MIN_VARIATION * rates.mean(axis=0)
    if not rate_varies.any():
        raise InputError("the request rates hardly vary: use a period that includes both low and peak load")
    read_fraction = float(rates[:, 0].sum() / rates.sum())
    zero_per_kb = Estimate(0.0, 0.0, 0.0)
    notes = []
    if skipped_count := len(columns[0]) - len(samples):
        notes.append(f"Samples ignored because of a missing value: {skipped_count:,}.")
    if has_other_work.any():
        notes.append(f"Off-peak samples ignored because of other work, such as a backup: {has_other_work.sum():,}.")

    def build_fit(read: Estimate | None, write: Estimate | None, base_load: float, fitted: Floats) -> CpuFit:
        factor = _peak_factor(cpu_usage, fitted, base_load)
        costs = [cost and cost.times(factor)._replace(low=cost.low) for cost in (read, write)]
        cpu = CpuCost(costs[0], costs[1], zero_per_kb)
        return CpuFit(
            cpu=cpu,
            base_load=base_load,
            combined=read is write,
            read_fraction=read_fraction,
            measured=cpu_usage,
            fitted=fitted,
            notes=tuple(notes),
        )

    if not rate_varies.all():
        index = int(rate_varies.argmax())
        (cost,), base_load, fitted = _regress(cpu_usage, rates[:, [index]], seed)
        _require_determined(cost)
        other_operation = ("write", "read")[index]
        reason = "is steady, so it is in the base load and may count twice" if rates[:, 1 - index].any() else "is 0"
        notes.append(f"The cost of a {other_operation} is not known: the {other_operation} rate {reason}.")
        return build_fit(cost, None, base_load, fitted) if index == 0 else build_fit(None, cost, base_load, fitted)

    reason = "Read and write rates always change together"
    if 1 - np.asarray(np.corrcoef(rates.T))[0, 1] ** 2 >= MIN_INDEPENDENT_VARIANCE:
        (read, write), base_load, fitted = _regress(cpu_usage, rates, seed)
        if _is_determined(read) and _is_determined(write):
            return build_fit(read, write, base_load, fitted)
        reason = "Reads and writes do not vary independently enough for separate costs"
    (cost,), base_load, fitted = _regress(cpu_usage, rates.sum(axis=1, keepdims=True), seed)
    _require_determined(cost)
    notes.append(f"{reason}, so this is one combined cost. It is valid only near {read_fraction:.0%} reads.")
    return build_fit(cost, cost, base_load, fitted)


def _has_other_work(cpu_usage: Floats, rates: Floats) -> NDArray[np.bool_]:
    """Return which off-peak samples lie far above the line through the others. Work at peak is part of the peak."""
    design = np.column_stack([rates, np.ones(len(rates))])
    is_ordinary = np.full(len(rates), True)
    if len(rates) < 2 * MIN_SAMPLES:
        return ~is_ordinary
    for _ in range(TRIMMING_ROUNDS):
        fitted = design @ np.linalg.lstsq(design[is_ordinary], cpu_usage[is_ordinary], rcond=None)[0]
        excess = cpu_usage - fitted
        max_excess = MIN_OUTLIER_SHARE * fitted.max()
        is_ordinary = excess <= max(np.quantile(excess, ORDINARY_SHARE), max_excess)
    is_outlier = ~is_ordinary & (excess > MIN_OUTLIER_DEVIATIONS * np.median(np.abs(excess)))
    return np.asarray(is_outlier & (fitted < np.quantile(fitted, ORDINARY_SHARE)))


def _peak_factor(measured: Floats, fitted: Floats, base_load: float) -> float:
    """Return the CPU use at the highest load, as a multiple of what the fitted costs explain without the base load."""
    peak = busiest(fitted)
    # The CPU use may follow a curve, so the busiest samples correct the end of the line.
    peak_usage = fitted.max() + np.median((measured - fitted)[peak])
    return max(float(peak_usage / (fitted.max() - base_load)), 1.0)


def _is_determined(cost: Estimate) -> bool:
    return cost.low > 1e-12 and cost.high <= MAX_INTERVAL_RATIO * cost.low


def _require_determined(cost: Estimate) -> None:
    if not _is_determined(cost):
        raise InputError(
            "CPU usage does not rise clearly with the request rates: check that all series are from the same node, "
            "and use a period that includes both low and peak load"
        )


def _regress(cpu_usage: Floats, rates: Floats, seed: int) -> tuple[list[Estimate], float, Floats]:
    """Return the cost of each column of rates, the base load, and the fitted CPU use."""
    scale = np.append(rates.mean(axis=0), 1.0)
    design = np.column_stack([rates, np.ones(len(cpu_usage))]) / scale
    rows = np.column_stack([design, cpu_usage])
    blocks = np.array_split(rows, min(max(round(np.sqrt(len(cpu_usage))), MIN_SAMPLES), MAX_BLOCKS))
    # a few rows with the same least squares solution
    reduced_blocks = [np.linalg.qr(block, mode="r") for block in blocks]

    def solve(block_indices: ArrayLike) -> Floats:
        stacked = np.concatenate([reduced_blocks[index] for index in np.asarray(block_indices)])
        return np.asarray(scipy.optimize.nnls(stacked[:, :-1], stacked[:, -1])[0] / scale)

    block_count = len(blocks)
    coefficients = solve(np.arange(block_count))
    resampled_coefficients = [
        solve(block_indices)
        for block_indices in np.random.default_rng(seed).integers(0, block_count, (RESAMPLES, block_count))
    ]
    tail_probability = scipy.special.ndtr(
        scipy.special.stdtrit(block_count - design.shape[1], 0.05)
    )  # wider where blocks are few
    low, high = np.quantile(resampled_coefficients, (tail_probability, 1 - tail_probability), axis=0)
    intervals = zip(np.minimum(low, coefficients), coefficients, np.maximum(high, coefficients), strict=True)
    return (
        [Estimate(*map(float, cost)) for cost in intervals][:-1],
        float(coefficients[-1]),
        design @ (coefficients * scale),
    )
