"""The page that a comparison hands over: a decision with its reasons, on one or two A4 sheets."""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

lazy import pandas as pd

from .page import SIGNATURE, render


class ComparisonPage(NamedTuple):
    """The parts of the page, as plain text. A part without text is left out.

    Attributes
    ----------
    decision : sequence of str
        The decision, and the paragraphs that complete it.
    is_confirmed : bool
        Whether the decision is a pass that needs no confirmation.
    tradeoffs : sequence of str
        What the best option gives up.
    reasons_heading, reasons : str, sequence of str
        Why each other option loses. Without a best option, the heading says something else.
    table, best_row : DataFrame, int or None
        A formatted row for each option, and the position of the best one.
    chart, wide_chart : str
        Results of `picture`. If there is a wide chart, only a phone shows the other.
    """

    title: str
    decision: Sequence[str]
    is_confirmed: bool
    tradeoffs: Sequence[str]
    reasons_heading: str
    reasons: Sequence[str]
    table: pd.DataFrame
    best_row: int | None
    legend: str
    chart: str
    chart_description: str
    assumptions: Sequence[str]
    warnings: Sequence[str] = ()
    wide_chart: str = ""

    def html(self) -> str:
        """Return the page."""
        return render(Path(__file__).with_name("comparison.html.j2"), source=f"{SIGNATURE}.", **self._asdict())
