"""The options of a plan: the changes that are worth a look, with their figures, the recommended one first."""

from collections.abc import Iterable, Sequence
from typing import Any

lazy import pandas as pd

from ..._base.reprs import short_repr
from ..._planner.fix import Search
from .display.option_table import options_html, options_text
from .option import OPTION_FIELDS
from .option import Option as Option


class Options(list[Option]):
    """A list of options, the recommended one first. It prints as a table, also in a notebook.

    Parameters
    ----------
    options : iterable of Option
        The items of the list.

    Attributes
    ----------
    moves : list of str
        The kinds of change that were tried, such as ``"nodes"``, ``"cache"`` and ``"replicas"``.
    search : Search
        The planner's result, with the cheapest change and the reason why there may be none.
    currency : str
        The currency of the costs, such as ``"USD"``. It is empty if the plan's own prices name none.
    notes : sequence of str
        The notes below the printed table, such as the basis of the prices.
    counts_nodes : bool
        Whether the total of the nodes is worth a column. It is not for a system, or for a provider's partitions.

    Examples
    --------
    >>> plan = Plan.of(workload={"rate": 9000}, cluster={"nodes": 3, "capacity": 5000}, targets={"utilisation": 0.7})
    >>> plan.evaluate().options.recommended.label
    '6 nodes'
    """

    def __init__(
        self,
        options: Iterable[Option] = (),
        *,
        moves: Iterable[str] = (),
        search: Search[Any] | None = None,
        currency: str = "",
        notes: Sequence[str] = (),
        counts_nodes: bool = True,
    ) -> None:
        super().__init__(options)
        self.moves = list(moves)
        self.search = Search[Any]() if search is None else search
        self.currency = currency
        self.notes = notes
        self.counts_nodes = counts_nodes

    @property
    def recommended(self) -> Option | None:
        """The first option, or None if there is none."""
        return self[0] if self else None

    def to_dict(self) -> dict[str, Any]:
        """Return the fields `moves` and `options` of an answer's JSON."""
        return {"moves": self.moves, "options": [option.to_dict() for option in self]}

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each option, in base units.

        Returns
        -------
        DataFrame
            The recommended option is the first row. The columns are the attributes of an `Option`: ``label``,
            ``change`` (a dict), ``nodes``, ``cost`` (per year), ``headroom`` (0.18 is 18%), ``chance`` (from 0 to 1),
            ``months``, ``disruption``, ``tradeoffs`` (a list) and ``recommended``.
        """
        return pd.DataFrame([option.to_dict() for option in self], columns=list(OPTION_FIELDS))

    def __repr__(self) -> str:
        return short_repr(f"options: {'; '.join(map(str, self)) or 'none'}")

    def __str__(self) -> str:
        return options_text(self)

    def _repr_pretty_(self, printer: Any, _: bool) -> None:  # a list would show unrounded floats in a notebook
        printer.text(str(self))

    def _repr_html_(self) -> str:
        return options_html(self)


def has_changes(options: Options) -> bool:
    """Return whether any option changes the plan, so that the options are worth a table."""
    return any(option.change for option in options)
