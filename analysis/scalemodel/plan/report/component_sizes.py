"""The table of a system's components on page 1: the size and the cost of each, today and a year ahead."""

import math
from collections.abc import Mapping

from ..cluster_model.state.bill import Bill
from ..forecasting.outlook import Outlook
from ..forecasting.projection import DEFAULT_MONTHS
from ..forecasting.schedule import Size
from ..wording.text import joined, money


def component_columns(outlook: Outlook) -> dict[str, list[str]]:
    """Return the table by column. Empty for a single cluster. If the orders end earlier, it has their last month."""
    names = list(filter(None, outlook.model.nodes))
    month = min(DEFAULT_MONTHS, len(outlook.table.designs)) - 1
    if not names or month < 0:
        return {}
    size = outlook.table.designs[month]
    when = outlook.calendar.when(month)
    columns = {
        "component": [*names, "total"],
        "nodes today": _size_cells(outlook.schedule.today, names),
        f"nodes {when}": _size_cells(size, names),
    }
    bills_today = outlook.model.bills
    if any(bill.total for bill in bills_today.values()):
        columns["cost/year today"] = _cost_cells(bills_today, names, outlook.model.currency)
        bills = outlook.table.yearly_bills(size, month)
        columns[f"cost/year {when}"] = _cost_cells(bills, names, outlook.model.currency)
    return columns


def _size_cells(size: Size, names: list[str]) -> list[str]:
    """Write the nodes of each component with any new machine, and their total."""
    model = size.model
    cells = []
    for name in names:
        keys = (
            key for key in size.fix.change if key.endswith(".machine") and key.partition(".")[2].startswith(f"{name}.")
        )
        machine = next((f"× {size.fix.change[key]}" for key in keys), "")
        cells.append("managed" if name in model.serverless else joined(f"{model.nodes[name]:,}", machine))
    return [*cells, f"{sum(model.nodes[name] for name in names if name not in model.serverless):,}"]


def _cost_cells(bills: Mapping[str, Bill], names: list[str], currency: str) -> list[str]:
    costs = [None if "nodes" in bills[name].unpriced else bills[name].total for name in names]
    total = money(math.fsum(bills[name].total for name in names), currency)
    return [*(money(cost, currency) for cost in costs), f"at least {total}" if None in costs else total]
