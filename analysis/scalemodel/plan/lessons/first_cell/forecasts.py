"""The further plans in the first cell of the lesson on forecasts."""

import os

from ....errors import missing_file_as_input_error
from .base import FirstCell
lazy from ...portfolio.portfolio import forecast


def read_other_plans(cell: FirstCell) -> None:
    """Forecast `others` together with the reader's plan. An example is never added to them."""
    others = cell.typed.pop("others", None)
    if not others:
        return
    others = [others] if isinstance(others, str | os.PathLike) else list(others)
    plans = others if cell.own_plan is None else [cell.own_plan, *others]
    with missing_file_as_input_error():
        portfolio = forecast(plans, cell.options.get("months"), cell.options.get("on_demand"))
    cell.numbers["portfolio"] = portfolio
    cell.typed["others"] = " and ".join(f"`{other}`" for other in others)
