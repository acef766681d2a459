"""The model's figures for a system, compared with those of a simulation."""

import math
from collections.abc import Iterable, Iterator
from concurrent.futures import Executor
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

lazy import pandas as pd

from .._base import check as _check
from .._base.json_values import finite_row
from .._base.terminal import table_text
from .._planner.situations import LEVELS
from ..display import Shown, format_share, format_time
from .components import PERCENTILES, Level, System
from .saturation import overload
from .simulation import SimulatedSystem, simulate
from .situations import SystemSituation
from .state import SystemState

TOLERANCE = 0.05
"""Relative difference that counts as agreement."""


class Pair(NamedTuple):
    """A modelled and a simulated figure: seconds, or the share of requests served."""

    subject: str
    measure: str
    modelled: float
    low: float
    simulated: float
    high: float

    @property
    def differs(self) -> bool:
        """Whether the model is off by more than 5% and by more than the simulation's interval."""
        if self.low <= self.modelled <= self.high or self.modelled == self.simulated:
            return False
        if self.measure == "served":  # relative to the failures, which may be rare
            return abs(self.modelled - self.simulated) > TOLERANCE * max(1 - self.simulated, 0.01)
        return not abs(self.modelled / self.simulated - 1) <= TOLERANCE


@dataclass(frozen=True, eq=False, repr=False)
class CrossCheck(Shown):
    """Whether the model and a simulation of every request agree.

    Attributes
    ----------
    simulated : SimulatedSystem
    state : SystemState
        The model of the same system.
    """

    simulated: SimulatedSystem
    state: SystemState

    @cached_property
    def pairs(self) -> tuple[Pair, ...]:
        """Every figure, modelled and simulated."""
        return tuple(self._pairs())

    def _pairs(self) -> Iterator[Pair]:
        for name in (*self.simulated.requests, *self.simulated.lags):
            response = self.state.response(name) if name in self.simulated.requests else self.state.lag(name)
            for measure, share in PERCENTILES.items():
                yield Pair(name, measure, response.quantile(share), *self.simulated.percentile(name, share))
            if name in self.simulated.requests:
                served = self.simulated.requests[name].served()
                if served[1] > 0.5 and math.isinf(self.simulated.percentile(name, 0.5)[1]):
                    served = 0.0, 0.0, 0.0  # their queue grows as long as the load lasts
                yield Pair(name, "served", response.served, *served)

    @property
    def agrees(self) -> bool:
        """Whether no figure differs."""
        return not any(pair.differs for pair in self.pairs)

    @property
    def title(self) -> str:
        """Whether a component is overloaded, and whether model and simulation agree."""
        differing = [f"{pair.subject} {_LABELS[pair.measure]}" for pair in self.pairs if pair.differs]
        tolerance = format_share(TOLERANCE)
        verdict = f"agree within {tolerance}."
        if differing:
            verdict = f"differ by more than {tolerance} ({', '.join(differing)}). Use the simulated values."
        overload_clause = overload(self.state)
        if overload_clause:
            return f"{self.simulated.name}: {overload_clause}. Model and simulation {verdict}"
        return f"{self.simulated.name}: model and simulation {verdict}"

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each figure in base units, with the bounds of the simulation's 95% interval."""
        return pd.DataFrame(
            {"request": pair.subject, "measure": pair.measure, "simulated": pair.simulated}
            | {"low": pair.low, "high": pair.high, "model": pair.modelled, "differs": pair.differs}
            for pair in self.pairs
        )

    def to_dict(self) -> dict[str, Any]:
        """Return the comparison as plain values for JSON; infinite values are None."""
        components = self.simulated.components.to_dict("records")
        tables = {"requests": self.to_frame().to_dict("records"), "components": components}
        return {"title": self.title, "agrees": self.agrees} | {
            name: [finite_row(row) for row in records] for name, records in tables.items()
        }

    def __str__(self) -> str:
        headings = ["", "", "simulated", "model", ""]
        rows = []
        for pair in self.pairs:
            subject = pair.subject if pair.measure == "p50" else ""
            lag_suffix = " lag" if subject in self.simulated.lags else ""
            mark = "≠" if pair.differs else ""
            rows.append(
                [subject + lag_suffix, _LABELS[pair.measure], _text_with_margin(pair), _text(pair, pair.modelled), mark]
            )
        table = table_text((heading, [row[index] for row in rows]) for index, heading in enumerate(headings))
        utilisation = self.simulated._utilisations
        bottleneck = "No component has a node left."
        if len(utilisation):
            bottleneck = f"Busiest component: {utilisation.idxmax()}, {format_share(utilisation.max())} utilisation."
        return "\n".join([self.title, "", table, "", bottleneck])


def situation_of(system: System, load: str = "peak", down: Iterable[Level] = (), cold: bool = False) -> SystemSituation:
    """Return the situation of a system with the named load and failures.

    Parameters
    ----------
    system : System
    load : str
        "mean", "peak", or an event of the system.
    down : iterable of {"node", "zone", "region"}
        The failures. Each component loses its largest zone or region.
    cold : bool
        Whether all caches are empty.
    """
    loads = {"mean": 1.0, "peak": system.peak, **system.events}
    _check.known(load, loads, f"load {load!r}")
    name = {"mean": "today", "peak": "the peak"}.get(load, load)
    lost = tuple(down)
    for level in lost:
        _check.known(level, LEVELS, f"failure domain {level!r}")
    return SystemSituation(name=name, label=load, load=loads[load], lost=lost, cold=cold)


def cross_check(
    system: System,
    situation: SystemSituation | None = None,
    duration: float | None = None,
    seeds: int | Iterable[int] = 1,
    progress: bool = True,
    *,
    executor: Executor | None = None,
) -> CrossCheck:
    """Simulate every request of a system, and compare with the model.

    Parameters
    ----------
    system : System
    situation : SystemSituation, optional
        By default the peak load without failures.
    duration, seeds, progress, executor
        See `simulate`.
    """
    situation = situation or situation_of(system)
    simulated = simulate(system, situation, duration=duration, seeds=seeds, executor=executor, progress=progress)
    return CrossCheck(simulated, situation.of(system))


_LABELS = {"p50": "p50", "p99": "p99", "p999": "p99.9", "served": "served"}


def _text(pair: Pair, value: float) -> str:
    if pair.measure == "served":
        return f"{100 * value:.6g}%"
    return format_time(value, digits=3) if math.isfinite(value) else "not served"


def _text_with_margin(pair: Pair) -> str:
    """Format a simulated figure with half the width of its confidence interval."""
    margin = (pair.high - pair.low) / 2
    if pair.measure == "served" or not math.isfinite(margin):
        return _text(pair, pair.simulated)
    return f"{_text(pair, pair.simulated)} ± {100 * margin / pair.simulated:.1f}%"
