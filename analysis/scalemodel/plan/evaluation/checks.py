"""The checks of an evaluation, as a tuple that is also a table."""

lazy import pandas as pd

from ..._planner.checks import Check
from ..wording.text import counted

COLUMNS = ["component", "target", "situation", "value", "limit", "met"]


class Checks(tuple[Check, ...]):
    """Every target of a plan in every situation."""

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each check, in base units. `met` is missing where a target does not apply or is unknown."""
        rows = [
            (
                check.target.subject,
                check.target.metric.name,
                check.situation.label if check.target.metric.per_situation else "whole plan",
                check.value,
                check.target.limit,
                check.met if check.binding else None,
            )
            for check in self
        ]
        return pd.DataFrame(rows, columns=COLUMNS).astype({"value": float, "limit": float, "met": "boolean"})

    def __repr__(self) -> str:
        return f"<{counted(len(self), 'check')}, {sum(check.missed for check in self):,} missed; see to_frame()>"
