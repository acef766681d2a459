"""How evenly is the load spread over the nodes, and would other tokens, slots or partitions help?"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base.forwarded import forwarded
from ....display import Shown, band
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.analysis import missed_target_cell
from ..answer.base_result import Result
from ..answer.figure import Figure, from_analysis
from ..answer.result import DoesNotApply, question
from ..answer.tables import ExtraTable, NotApplicable
from .analysis import BalanceAnalysis
from .chart import draw_token_choices, draw_utilisations
from .token_choices import TokenChoices
from .wording import WORDING


@dataclass(frozen=True, eq=False, repr=False)
class LoadBalance(Result):
    """The utilisation of each node at peak, and the cause of any imbalance.

    A utilisation is a fraction of a node's capacity. Above 1, the node is overloaded.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    """

    plan: ClusterDescription

    _wording = WORDING
    busiest_utilisation = Figure[float]("The utilisation of the busiest node at peak, as a fraction of its capacity.")
    mean_utilisation = Figure[float]("The mean utilisation of the nodes at peak, as a fraction of their capacity.")
    busiest_utilisation_if_keys_were_alike = Figure[float](
        "The value of `busiest_utilisation` if all keys were equally popular."
    )
    fullest_to_mean = Figure[float]("The data on the fullest node, as a multiple of the mean.")
    better_tokens = Figure[str | None]("The name of a token setting that balances the data better, or None.")
    unit = from_analysis(BalanceAnalysis.unit)
    busy = from_analysis(BalanceAnalysis.utilisations)

    @cached_property
    def _analysis(self) -> BalanceAnalysis:
        return BalanceAnalysis(self.plan, self._question)

    @cached_property
    def _tokens(self) -> Tokens | None:
        """Alternative token assignments, or None if the store has no choice of tokens."""
        choices = self._analysis.token_choices
        return None if choices is None else Tokens(self, choices.options_by_name, choices.current)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """Utilisations at peak, and the data on the fullest node as a multiple of the mean."""
        tokens = self._tokens
        data_per_node = self.plan.design.tables.held
        return {
            "busiest_utilisation": self.busy[0],
            "mean_utilisation": self.busy.mean(),
            "busiest_utilisation_if_keys_were_alike": self._analysis.utilisations_with_uniform_keys[0],
            "fullest_to_mean": data_per_node.max() / data_per_node.mean() if tokens is None else tokens.fullest,
            "better_tokens": None if tokens is None else tokens.better,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the utilisation of the two busiest nodes, the median node and the least busy node, in percent.

        Returns
        -------
        DataFrame
            The columns are ``node`` (the rank, such as "busiest"), ``utilisation_percent`` at peak and
            ``if_all_keys_were_equally_popular_percent``. The first column is named after `unit`, so it can also be
            ``primary`` or ``partition``.
        """
        node_count = len(self.busy)
        ranks = {"busiest": 0, "second busiest": 1, "median": node_count // 2, "least busy": node_count - 1}
        name_by_rank: dict[int, str] = {}
        for name, rank in ranks.items():
            if rank < node_count:
                name_by_rank.setdefault(rank, name)  # in a small cluster, several names have the same rank
        positions = list(name_by_rank)
        return pd.DataFrame(
            {
                self.unit: list(name_by_rank.values()),
                "utilisation_percent": 100 * self.busy[positions],
                "if_all_keys_were_equally_popular_percent": 100
                * self._analysis.utilisations_with_uniform_keys[positions],
            }
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"tokens"`` compares token assignments by their fullest and their busiest node. It is empty if the store has no
        choice of tokens.
        """
        return {"tokens": NotApplicable() if self._tokens is None else self._tokens}

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the utilisation of each node, in descending order.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_utilisations(self._analysis, ax)


@dataclass(frozen=True, eq=False, repr=False)
class Tokens(ExtraTable):
    """Token assignments of a ring, each with its fullest and its busiest node.

    Attributes
    ----------
    answer : LoadBalance
    ways : mapping of str to mapping
        The placement options of each token assignment, by its name, such as "16 random tokens".
    now : str
        The name of the plan's token assignment.
    """

    answer: LoadBalance
    ways: Mapping[str, Mapping[str, Any]]
    now: str

    title = "Data imbalance by token assignment"
    data = forwarded("_choices", TokenChoices.fullest_by_name)
    busiest = forwarded("_choices", TokenChoices.busiest_by_name)
    fullest = forwarded("_choices", TokenChoices.fullest)
    better = forwarded("_choices", TokenChoices.better_choice)

    @property
    def _choices(self) -> TokenChoices:
        choices = self.answer._analysis.token_choices
        assert choices is not None
        return choices

    def to_frame(self) -> pd.DataFrame:
        """Return one row for each token assignment."""
        rows = []
        for name, peak in self._choices.peak_by_name.items():
            low, middle, high = band(self.data[name])
            rows.append(
                {
                    "each_node_has": name,
                    "fullest_node_to_mean": middle,
                    "5_percent_of_rings_below": low,
                    "5_percent_of_rings_above": high,
                    "busiest_node_percent": 100 * peak.utilisation.median,
                    **missed_target_cell(self.answer.plan, peak.model.design),
                }
            )
        return pd.DataFrame(rows)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the excess data on the fullest node, over random token assignments."""
        return draw_token_choices(self._choices, self.title, ax)


@question("load-balance")
def load_balance(plan: ClusterDescription) -> Result:
    """Find how evenly the nodes share the load."""
    if plan.design.placing.is_fully_replicated:
        return DoesNotApply(plan, "every node holds all keys", instead="headroom")
    return LoadBalance(plan)
