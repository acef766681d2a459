"""Uncertain inputs: the probability of meeting all targets."""

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ...._base.arrays import Floats
from ....display import Shown, axes, format_share
from ...cluster_model.checks.situations import cannot_lose
from .scenarios import Scenarios, round_up_nodes
lazy from ...file.descriptions.cluster_description import ClusterDescription

DEFAULT_SCENARIO_COUNT = 512

SHARES_OF_RISK = (1.0, 0.5, 0.2, 0.0)
"""The scenarios that are searched in turn, by the share of the allowed failures that are more adverse than they are."""


@dataclass(frozen=True, eq=False, repr=False)
class Odds(Shown):
    """A plan in many scenarios, each with its own draw of the uncertain inputs.

    Attributes
    ----------
    scenarios : dict[str, ndarray]
        The columns of `table`.
    nodes : int
        The plan's node count.
    """

    scenarios: Mapping[str, np.ndarray[Any, Any]]
    nodes: int

    @cached_property
    def table(self) -> pd.DataFrame:
        """A DataFrame with one row per scenario.

        It has a column for each uncertain input, such as ``workload.rate``, in base units. ``broken`` is the name of
        the target that the plan misses most, and is empty if it meets all. ``needed`` is the number of nodes that the
        scenario needs, and is NaN if no number is enough.
        """
        return pd.DataFrame(self.scenarios)

    @property
    def kept(self) -> float:
        """The share of the scenarios in which the plan meets all targets, from 0 to 1."""
        return float((self.scenarios["broken"] == "").mean())

    @property
    def _needed(self) -> Floats:
        """The nodes that each scenario needs, in ascending order; infinite where infeasible."""
        needed_nodes = self.scenarios["needed"]
        return np.sort(np.where(np.isnan(needed_nodes), np.inf, needed_nodes), kind="stable")

    def nodes_for(self, confidence: float = 0.95) -> float:
        """Return the nodes that meet all targets in a share of the scenarios; infinite where infeasible.

        Parameters
        ----------
        confidence : float
            The share of the scenarios, from 0 to 1.
        """
        needed_nodes = self._needed
        return float(needed_nodes[max(math.ceil(_check.share(confidence, "confidence") * len(needed_nodes)), 1) - 1])

    def _share_with(self, nodes: int) -> float:
        """Return the share of the scenarios in which a number of nodes is enough."""
        return float((self._needed <= nodes).mean())

    @property
    def title(self) -> str:
        """The probability of meeting all targets, and the nodes for 95%."""
        needed_nodes = self.nodes_for()
        nodes_are = "node is" if needed_nodes == 1 else "nodes are"
        nodes_clause = (
            "no node count is enough" if math.isinf(needed_nodes) else f"{needed_nodes:,.0f} {nodes_are} enough"
        )
        met_share = format_share(self.kept)
        count = len(self._needed)
        return f"All targets are met in {met_share} of {count:,} scenarios, and {nodes_clause} in 95% of them"

    def to_frame(self) -> pd.DataFrame:
        """Return the nodes that meet all targets in some shares of the scenarios.

        Returns
        -------
        DataFrame
            Seven rows. The column ``share_of_worlds`` is the share of the scenarios, from 0.05 to 0.99. ``nodes`` is
            the number that is enough in that share, and is infinite if none is. `table` has the single scenarios.
        """
        shares = [0.05, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99]
        return pd.DataFrame({"share_of_worlds": shares, "nodes": [self.nodes_for(share) for share in shares]})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the probability of meeting all targets over the node count.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax)
        needed_nodes = self._needed
        ax.step(needed_nodes, np.arange(1, len(needed_nodes) + 1) / len(needed_nodes), where="post")
        ax.axvline(self.nodes, color="black", linewidth=1, label=f"now: {self.nodes:,} nodes")
        ax.legend()
        ax.set(
            xlabel="nodes",
            ylabel="probability of meeting all targets",
            ylim=(0, 1),
            title="Nodes needed under uncertain inputs",
        )
        return ax


def simulate_scenarios(plan: ClusterDescription, worlds: int = DEFAULT_SCENARIO_COUNT, seed: int = 0) -> Odds:
    """Evaluate a plan in many scenarios, drawing each uncertain input independently and reproducibly.

    Parameters
    ----------
    plan : Plan
        The plan of one cluster. At least one input must be uncertain, as in ``{"p5": 30, "p50": 50, "p95": 90}``.
    worlds : int
        The number of scenarios, from 1 to 1,048,576. They are the points of a Sobol sequence, so a power of two covers
        the inputs most evenly.
    seed : int
        The same seed and the same uncertain inputs give the same scenarios, also in another plan.

    Returns
    -------
    Odds
        `kept` is the probability of meeting all targets at today's load, from 0 to 1. ``nodes_for(0.95)`` is the
        number of nodes that is enough in 95% of the scenarios. `table` has a row for each scenario.

    Examples
    --------
    >>> from scalemodel.plan import Plan
    >>> plan = Plan.of(
    ...     workload={"rate": {"p5": 30_000, "p50": 50_000, "p95": 90_000}, "objects": 10**8, "alpha": 0.8},
    ...     cluster={"nodes": 12, "zones": 3, "capacity": 15_000},
    ... )
    >>> simulate_scenarios(plan, worlds=64).nodes_for(0.95)
    15.0
    """
    return odds_of(Scenarios.of(plan, worlds, seed))


def adverse_inputs(scenarios: Scenarios, confidence: float) -> Iterator[dict[str, float]]:
    """Yield ever more adverse scenarios. With several inputs, other hardware ranks them otherwise."""
    uses = np.array([*scenarios.own_uses.values(), scenarios.disk(scenarios.plan.design)])
    order = np.argsort(np.where(np.isfinite(uses), uses, 0.0).max(axis=0), kind="stable")
    ranks = (math.ceil((1 - share * (1 - confidence)) * len(order)) - 1 for share in SHARES_OF_RISK)
    for rank in dict.fromkeys(ranks):
        yield {key: float(values[order[rank]]) for key, values in scenarios.drawn.items()}


def odds_of(scenarios: Scenarios) -> Odds:
    """Evaluate a plan in each of its scenarios."""
    plan = scenarios.plan
    design = plan.design
    needed_nodes = np.maximum(scenarios.needed(scenarios.designs()), scenarios.filled(design))
    if cannot_lose(design, plan.targets):
        needed_nodes = np.maximum(needed_nodes, 2 if plan.targets.tolerate == "node" else math.inf)
    needed_nodes = round_up_nodes(needed_nodes, design.step)
    table = {
        **scenarios.drawn,
        "broken": scenarios.missed,
        "needed": np.where(np.isinf(needed_nodes), np.nan, needed_nodes),
    }
    return Odds(table, design.nodes)
