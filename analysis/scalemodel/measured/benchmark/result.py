"""What a benchmark measured, and the keys of a plan that follow from it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base import check as _check
from ..._base.arrays import Floats
from ..._io.toml import toml_table
from ...display import Shown, axes, format_count, format_time, plot_text
from ...errors import InputError
from ..cpu_cost import KB, CpuCost, format_duration, toml_comment
from ..load import Estimate

OPERATIONS = ("read", "write")

Z_95 = 1.645
"""Standard deviations from the median of a normal distribution to its 95th percentile."""


@dataclass(frozen=True, eq=False, repr=False)
class Benchmark(Shown):
    """The measurements of one server, as returned by `bench`.

    Attributes
    ----------
    server : str
        Product and version.
    cpu_times : mapping of (str, int) to sequence of float
        CPU seconds per operation in each round, by ``"read"`` or ``"write"`` and by object size in bytes. There are
        two sizes. Empty for a saturation test.
    latency : mapping of str to mapping of str to float
        Percentiles in seconds at low load, such as ``{"read": {"p50": 0.0002, "p99": 0.0009}}``.
    throughput : mapping of int to sequence of float
        For a saturation test, operations per second in each round, by the number of connections.
    notes : tuple of str
        The method, and what limits the result.
    unprepared_cpu_times : mapping of (str, int) to sequence of float
        For PostgreSQL, the same as `cpu_times` at one size, for statements that are parsed and planned each time.

    Examples
    --------
    >>> times = {("read", 1000): [11e-6], ("read", 100_000): [110e-6]}
    >>> times |= {("write", 1000): [21e-6], ("write", 100_000): [120e-6]}
    >>> Benchmark("Redis", times).tables["cluster"]
    {'cpu': {'read': '10 us', 'write': '20 us', 'per_kb': '1 us', 'write_per_kb': '1 us'}}
    """

    server: str
    cpu_times: Mapping[tuple[str, int], Sequence[float]] = field(default_factory=dict)
    latency: Mapping[str, Mapping[str, float]] = field(default_factory=dict)
    throughput: Mapping[int, Sequence[float]] = field(default_factory=dict)
    notes: tuple[str, ...] = ()
    unprepared_cpu_times: Mapping[tuple[str, int], Sequence[float]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        is_complete = len(self._sizes) == 2 and set(self.cpu_times) == {
            (op, s) for op in OPERATIONS for s in self._sizes
        }
        if not (is_complete if self.cpu_times else self.throughput):
            raise InputError("a benchmark needs cpu_times of reads and writes at two object sizes, or throughput")
        if not set(self.unprepared_cpu_times) <= set(self.cpu_times):
            raise InputError("unprepared_cpu_times must have operations and sizes that cpu_times has")
        for name in ("cpu_times", "unprepared_cpu_times", "throughput"):
            for load, values in getattr(self, name).items():
                if np.ndim(values) != 1 or not len(values) or not _check.amounts(values, name).all():
                    raise InputError(f"{name}[{load!r}] must be a list of numbers above 0")
        if len({len(times) for times in self.cpu_times.values()}) > 1:
            raise InputError("cpu_times must have the same number of rounds for every operation and size")

    @property
    def _sizes(self) -> list[int]:
        return sorted({size for _, size in self.cpu_times})

    def _fit_line(self, small_time: Any, large_time: Any) -> tuple[Floats, Floats]:
        """Return the fixed cost and the cost per byte through the times at both sizes. Neither is negative."""
        small_size, large_size = self._sizes
        slope = np.clip((large_time - small_time) / (large_size - small_size), 0.0, 0.99 * small_time / small_size)
        return small_time - slope * small_size, slope

    def _planning_cost(self, operation: str) -> float:
        """Return the most that parsing and planning add to the median CPU time of an operation."""
        costs = [
            _with_spread(float(np.median(times)), np.asarray(times, float)).high
            - float(np.median(self.cpu_times[load]))
            for load, times in self.unprepared_cpu_times.items()
            if load[0] == operation
        ]
        return max(costs, default=0.0)

    @cached_property
    def cpu(self) -> CpuCost | None:
        """The line through the median CPU times, with the spread between rounds; None for a saturation test.

        The upper ends also cover unprepared statements.
        """
        if not self.cpu_times:
            return None
        fixed_costs = []
        per_kb = []
        for operation in OPERATIONS:
            rounds = [np.asarray(self.cpu_times[operation, size], float) for size in self._sizes]
            intercept, slope = self._fit_line(np.median(rounds[0]), np.median(rounds[1]))
            intercepts, slopes = self._fit_line(*rounds)
            fixed_cost = _with_spread(float(intercept), intercepts)
            unprepared_cost = fixed_cost.value + self._planning_cost(operation)
            fixed_costs.append(fixed_cost._replace(high=max(fixed_cost.high, unprepared_cost)))
            per_kb.append(_with_spread(float(slope), slopes).times(KB))
        return CpuCost(read=fixed_costs[0], write=fixed_costs[1], per_kb=per_kb[0], write_per_kb=per_kb[1])

    @property
    def capacity(self) -> Estimate | None:
        """The highest throughput of a saturation test in operations per second, with the spread between rounds."""
        if not self.throughput:
            return None
        rates = max(self.throughput.values(), key=lambda rates: float(np.median(rates)))
        return _with_spread(float(np.median(rates)), np.asarray(rates, float))

    @property
    def tables(self) -> dict[str, dict[str, Any]]:
        """The tables `cluster` and `latency` of a plan."""
        cluster: dict[str, Any] = {}
        if self.cpu is not None:
            cluster["cpu"] = self.cpu.table
        elif self.capacity is not None:
            low, value, high = (max(round(float(f"{rate:.3g}")), 1) for rate in self.capacity)
            cluster["capacity"] = {"p5": low, "p50": value, "p95": high} if low < high else value
        latency = {
            operation: {name: format_duration(seconds) for name, seconds in percentiles.items()}
            for operation, percentiles in self.latency.items()
        }
        return {"cluster": cluster, "latency": latency}

    def to_toml(self) -> str:
        """Return the keys for a plan file, preceded by the method as a comment."""
        tables = self.tables
        parts = [toml_comment(f"{self.title}.", *self.notes)]
        if self.cpu is not None:
            parts.append(self.cpu.to_toml())
        else:
            parts.append(toml_table("cluster", {"capacity": tables["cluster"]["capacity"]}))
        if self.latency:
            parts.append(toml_table("latency", tables["latency"]))
        return "\n\n".join(parts) + "\n"

    @property
    def title(self) -> str:
        """The result in one line."""
        if self.cpu is None:
            assert self.capacity is not None
            return f"{self.server}: {format_count(self.capacity.value)} operations/s"
        read, write, *_ = (format_time(cost.value, digits=3) for cost in self.cpu.estimates.values())
        return f"{self.server}: CPU time of {read} per read and {write} per write"

    def to_frame(self) -> pd.DataFrame:
        """Return the lowest, median and highest result of the rounds, for each load."""
        if self.cpu_times:
            rows = [(*load, *np.quantile(times, (0, 0.5, 1)) * 1e6) for load, times in self.cpu_times.items()]
            column_names = ["operation", "object size (B)", "lowest CPU (µs)", "median CPU (µs)", "highest CPU (µs)"]
            return pd.DataFrame(rows, columns=column_names)
        steps = [(connections, *np.quantile(rates, (0, 0.5, 1))) for connections, rates in self.throughput.items()]
        return pd.DataFrame(steps, columns=["connections", "lowest (1/s)", "median (1/s)", "highest (1/s)"])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot CPU time against object size, or throughput against connections. The band spans the rounds."""
        ax = axes(ax)
        if not self.cpu_times:
            connections, lowest, median, highest = self.to_frame().to_numpy().T
            ax.plot(connections, median, "o-")
            ax.fill_between(connections, lowest, highest, alpha=0.2)
            ax.set(xscale="log", xlabel="connections", ylabel="throughput (operations/s)", ylim=(0, None))
        else:
            sizes = np.geomspace(min(self._sizes), max(self._sizes), 50)
            for operation in OPERATIONS:
                rounds = [np.asarray(self.cpu_times[operation, size]) * 1e6 for size in self._sizes]
                fixed_cost, slope = self._fit_line(*(np.quantile(times, (0, 0.5, 1)) for times in rounds))
                lowest, median, highest = fixed_cost[:, None] + slope[:, None] * sizes
                (line,) = ax.plot(sizes, median, label=operation)
                ax.fill_between(sizes, lowest, highest, alpha=0.2, color=line.get_color(), linewidth=0)
                ax.plot(np.repeat(self._sizes, len(rounds[0])), np.concatenate(rounds), "o", color=line.get_color())
            ax.set(xscale="log", yscale="log", xlabel="object size (bytes)", ylabel="CPU time per operation (µs)")
            ax.yaxis.set_major_formatter("{x:,g}")
            ax.legend()
        ax.xaxis.set_major_formatter(lambda value, _: format_count(value))
        ax.set_title(plot_text(self.title))
        return ax


def _with_spread(value: float, rounds: Floats) -> Estimate:
    """Return a value as the median of a log-normal distribution with the relative spread of the rounds."""
    if len(rounds) < 2 or not value:
        return Estimate(value, value, value)
    factor = float(np.exp(Z_95 * min(float(np.std(rounds, ddof=1)) / value, 1.0)))
    return Estimate(value / factor, value, value * factor)
