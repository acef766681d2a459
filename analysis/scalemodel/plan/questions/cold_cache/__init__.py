"""Can the nodes handle a cold cache?"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....cache import WarmUp
from ....display import Shown, axes
from ...cluster_model.design.design import Design
from ...cluster_model.state.cache_refill import refill
from ...cluster_model.state.state import Model
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.base_result import Result
from ..answer.figure import Figure, from_analysis
from ..answer.result import DoesNotApply, question
from ..answer.tables import ExtraTable, TitledTable, in_words
from ..cache_size import CacheSize, cache_size
from .analysis import WarmUpAnalysis
from .chart import draw_warm_and_cold
from .wording import WORDING, safe_percent

LOSS_COLUMN = "loss_without_overload_percent"


@dataclass(frozen=True, eq=False, repr=False)
class ColdCache(Result):
    """The load on the nodes after the cache loses its contents.

    The figures are for the highest planned load, with all nodes up.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    design : Design
        The plan's design, or the design with the cheapest cache if the plan has none.
    lost : float
        Share of the cache that is lost at once.
    """

    plan: ClusterDescription
    design: Design
    lost: float
    _cache_pays: bool = True

    _wording = WORDING
    nodes = Figure[int]("The number of nodes behind the cache.")
    hit_ratio = Figure[float]("The fraction of the reads that the warm cache serves.")
    busiest_utilisation = Figure[float](
        "The utilisation of the busiest node with a warm cache, as a fraction of its capacity."
    )
    busiest_utilisation_without_cache = Figure[float](
        "The utilisation of the busiest node with a completely cold cache. Above 1, the node is overloaded."
    )
    most_lost = Figure[float]("The fraction of the cache that can be lost without overload, from 0 to 1.")
    overloaded_seconds = Figure[float]("The seconds for which the nodes are overloaded, until their queue is empty.")
    longest_wait = Figure[float]("The longest wait of a request during the overload, in seconds.")
    worst = from_analysis(WarmUpAnalysis.warm_up)
    survives = from_analysis(WarmUpAnalysis.survives)

    @cached_property
    def _analysis(self) -> WarmUpAnalysis:
        return WarmUpAnalysis(self.plan, self._question, self.design, self.lost, self._cache_pays)

    def _refill(self, load: str) -> WarmUp:
        """Return the warm-up of the cache in one region. `load` is a name in the column ``load`` of `to_frame`."""
        return refill(*self._analysis.warm_and_cold[load], self.lost)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """Utilisations, shares and durations in seconds, at the highest load."""
        warm, cold = self._analysis.warm_and_cold[self._analysis.highest_load]
        return {
            "survives": self.survives,
            "nodes": self.design.nodes,
            "hit_ratio": warm.hit_ratio,
            "busiest_utilisation": warm.utilisation.median,
            "busiest_utilisation_without_cache": cold.utilisation.median,
            "most_lost": self.worst.most_lost,
            "overloaded_seconds": self.worst.overloaded_for,
            "longest_wait": self.worst.longest_wait,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the utilisation with a warm and a cold cache, and the tolerable cache loss, for each load.

        Returns
        -------
        DataFrame
            A row for the mean load, the peak and each event. The columns are ``load``, ``requests_per_s``, the
            utilisations ``busiest_node_if_full_percent`` (warm cache) and ``busiest_node_if_empty_percent`` (cold
            cache), and ``may_be_lost_percent``, the part of the cache that can be lost without overload.
        """
        rows = []
        for name, (warm, cold) in self._analysis.warm_and_cold.items():
            utilisations = {"full": warm.utilisation.median, "empty": cold.utilisation.median}
            row: dict[str, Any] = {"load": name, "requests_per_s": warm.rate}
            row |= {f"busiest_node_if_{contents}_percent": 100 * share for contents, share in utilisations.items()}
            rows.append(row | {"may_be_lost_percent": 100 * self._refill(name).most_lost})
        return pd.DataFrame(rows)

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"refill"`` has the hit ratio and the misses per second during the warm-up. ``"expiry"`` has the stampede when
        the hottest key expires, for each refresh strategy.
        """
        return {"refill": Refill(self), "expiry": TitledTable("When the hottest key expires", self._analysis.expiry)}

    @property
    def _heads(self) -> Mapping[str, str]:
        """The columns that `table` renames."""
        return {
            "busiest_node_if_full_percent": "busiest_node,_warm_cache_percent",
            "busiest_node_if_empty_percent": "busiest_node,_cold_cache_percent",
            "may_be_lost_percent": LOSS_COLUMN,
        }

    @property
    def table(self) -> Shown:
        """The main table, formatted for display."""
        return LossTable("", super().table.to_frame())

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the utilisation of the busiest node with a warm and a cold cache, at each load.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_warm_and_cold(self._analysis, ax)


@dataclass(frozen=True, eq=False, repr=False)
class LossTable(TitledTable):
    """A table that displays the tolerable loss rounded down, as the decision does."""

    @property
    def _formatted(self) -> pd.DataFrame:
        frame = self.to_frame()
        return in_words(frame.assign(**{LOSS_COLUMN: (frame[LOSS_COLUMN] / 100).map(safe_percent)}))


@dataclass(frozen=True, eq=False, repr=False)
class Refill(ExtraTable):
    """The reads that reach the nodes while the cache warms up, at the highest load."""

    answer: ColdCache

    @property
    def title(self) -> str:
        """The title, which names the load."""
        return f"Cache misses during warm-up ({self.answer._analysis.highest_load})"

    def to_frame(self) -> pd.DataFrame:
        """Return the hit ratio and the misses over time."""
        frame = self.answer.worst.to_frame()
        return pd.DataFrame(
            {
                "after_seconds": frame["time_s"],
                "hit_ratio_percent": 100 * frame["hit_ratio"],
                "misses_per_s": frame["origin_rate"],
            }
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the misses over time, and the capacity of the nodes."""
        return self.answer.worst.plot(axes(ax, height=2.6))


@question("cold-cache")
def cold_cache(plan: ClusterDescription, lost: float) -> Result:
    """Find whether the nodes can handle the loss of the cache."""
    _check.positive(_check.share(lost, "lost"), "lost")
    if plan.design.cache is not None:
        if plan.workload.popularity is None:
            return DoesNotApply(plan, "the number of objects is unknown (set workload.objects)", instead="headroom")
        if Model(plan.design, plan.workload).hits(plan.workload.load.mean()) is None:
            return DoesNotApply(plan, "no reads reach the cache", instead="headroom")
        return ColdCache(plan, plan.design, lost)
    sizing = cache_size(plan, None)
    answer = _with_advised_cache(sizing, lost)
    if isinstance(sizing, CacheSize):  # `_ask` repeats the question with other values of the uncertain defaults
        object.__setattr__(answer, "_ask", partial(_with_checked_cache, sizing, lost))
    return answer


def _with_checked_cache(sizing: CacheSize, lost: float, plan: ClusterDescription) -> Result:
    """Answer for a variant of the plan, reusing the cache size of `sizing` to avoid a new search."""
    return _with_advised_cache(sizing._rechecked_for(plan), lost)


def _with_advised_cache(sizing: Result, lost: float) -> Result:
    """Answer for a plan without a cache, assuming the cache with which `cache_size` finds the lowest cost."""
    plan = sizing.plan
    if not isinstance(sizing, CacheSize):
        return DoesNotApply(plan, "the plan has no cache", instead="headroom")
    analysis = sizing._analysis
    return ColdCache(plan, analysis.design_with_best_cache, lost, analysis.advises_cache)
