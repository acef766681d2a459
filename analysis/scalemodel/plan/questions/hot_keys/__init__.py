"""Are some keys too hot for the nodes that hold them, and what helps?"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown
from ....workload import Uniform
from ...evaluation.display.wording import keys_text
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.analysis import missed_target_cell
from ..answer.base_result import Result
from ..answer.figure import Figure, from_analysis
from ..answer.result import DoesNotApply, question
from ..answer.tables import ExtraTable
from .analysis import AS_PLANNED, HotKeyAnalysis
from .chart import draw_key_loads, draw_remedies
from .wording import WORDING


@dataclass(frozen=True, eq=False, repr=False)
class HotKeys(Result):
    """The load that the hottest keys put on their nodes, and the remedies that reduce it.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    cached : int
        The number of hot keys that a cache would hold.
    """

    plan: ClusterDescription
    cached: int

    _wording = WORDING
    hottest_key_rate = Figure[float]("The requests per second for the hottest key at peak.")
    hottest_key_utilisation = Figure[float]("The fraction of a node's capacity that the hottest key needs at peak.")
    busiest_utilisation = Figure[float](
        "The utilisation of the busiest node as a fraction of its capacity, in the worst situation in which the "
        "targets apply."
    )
    remedy = Figure[str | None](
        "The recommended remedy, or else the first that clearly relieves the busiest node. It is a key of `ways`, or "
        "None if no remedy helps."
    )
    busiest_utilisation_with_it = Figure[float | None](
        "The value of `busiest_utilisation` with the remedy. None without a remedy."
    )
    ways = from_analysis(HotKeyAnalysis.states_by_remedy)
    pieces = from_analysis(HotKeyAnalysis.sub_keys_needed)

    @cached_property
    def _analysis(self) -> HotKeyAnalysis:
        return HotKeyAnalysis(self.plan, self._question, self.cached)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """Utilisations as shares of a node's capacity, and rates in requests per second."""
        analysis = self._analysis
        utilisation_with_remedy = None if analysis.best is None else self.ways[analysis.best].utilisation.median
        return {
            "hottest_key_rate": analysis.key_rates[0],
            "hottest_key_utilisation": analysis.key_utilisations[0],
            "pieces": self.pieces,
            "busiest_utilisation": self.ways[AS_PLANNED].utilisation.median,
            "remedy": analysis.best,
            "busiest_utilisation_with_it": utilisation_with_remedy,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the peak load of each hot key, and the number of sub-keys that it needs.

        Returns
        -------
        DataFrame
            A row for each of up to ten keys, the hottest first. The columns are ``key`` (its name or rank),
            ``requests_per_s``, ``node_percent`` (of the capacity of each node that holds the key) and ``pieces`` (1 if
            no split is needed). If a provider limits each partition, ``partition_percent`` replaces ``node_percent``.
        """
        analysis = self._analysis
        relative_to_hottest = analysis.key_utilisations / (analysis.key_utilisations[0] or 1.0)
        shares_of_limit = relative_to_hottest * analysis.hottest_key.share_of_limit
        return pd.DataFrame(
            {
                "key": analysis.key_names,
                "requests_per_s": analysis.key_rates,
                f"{analysis.unit}_percent": 100 * analysis.key_utilisations,
                "pieces": np.maximum(np.ceil(shares_of_limit - 1e-9), 1).astype(int),
            }
        )

    @property
    def _heads(self) -> Mapping[str, str]:
        """The columns that `table` renames."""
        return {
            f"{self._analysis.unit}_percent": f"needs_of_each_{self._analysis.unit}_that_holds_it_percent",
            "pieces": "split into (1: no split needed)",
        }

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"remedies"`` has the utilisation of the busiest node with each remedy, in percent.
        """
        hot = self._analysis
        remarks = [  # not in the frame, whose four columns saved notebooks unpack
            {
                "setting": "" if name == AS_PLANNED else keys_text(hot.suggestion(name).change),
                **missed_target_cell(self.plan, state.model.design),
            }
            for name, state in hot.states_by_remedy.items()
        ]
        return {"remedies": Remedies(self, _remarks=remarks)}

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the share of a node's capacity that each hot key uses.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_key_loads(self._analysis, ax)


@dataclass(frozen=True, eq=False, repr=False)
class Remedies(ExtraTable):
    """The utilisation of the busiest node with each remedy, over random hot key placements."""

    answer: HotKeys
    _remarks: Sequence[Mapping[str, str]] = field(default=(), kw_only=True)

    @property
    def title(self) -> str:
        """The title, which names the situation."""
        situation, _ = self.answer._analysis.worst
        return f"Busiest {self.answer._analysis.unit}: {situation.label}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row for each remedy."""
        bands = [state.utilisation for state in self.answer.ways.values()]
        return pd.DataFrame(
            {
                "with": self.answer.ways.keys(),
                "busiest_percent": [100 * band.median for band in bands],
                "5th_percentile_percent": [100 * band.low for band in bands],
                "95th_percentile_percent": [100 * band.high for band in bands],
            }
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the median and the 90% interval over hot key placements."""
        return draw_remedies(self.answer._analysis, self.title, ax)


@question("hot-keys")
def hot_keys(plan: ClusterDescription, cached: int) -> Result:
    """Find whether some keys are too hot."""
    _check.whole(cached, "cached", 1)
    popularity = plan.workload.popularity
    if plan.design.placing.is_fully_replicated:
        return DoesNotApply(plan, "every node holds all keys, so hot keys cause no imbalance", instead="headroom")
    if (popularity is None or isinstance(popularity, Uniform)) and not plan.design.hot_keys:
        reason = "all keys are equally popular in this plan (set workload.alpha if they are not)"
        return DoesNotApply(plan, reason, instead="load-balance", _rests_on_guess=True)
    return HotKeys(plan, cached)
