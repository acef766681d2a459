"""What a forecast's advice costs: its orders, with the nodes that it reserves and the others on demand."""

from dataclasses import replace

import numpy as np

from ..cluster_model.state.bill import ON_DEMAND, Bill, combined
from .outlook import Outlook
from .reservation import Reservation
from .schedule import Size

DEFAULT_ON_DEMAND_RATIO = 2.1
"""The default ratio of on-demand to reserved prices, from Snowflake's "Shaved Ice" (2025)."""

RESERVED_BASIS = "3-year reserved"


def on_demand_ratio(outlook: Outlook) -> float:
    """Return the ratio of on-demand to reserved prices: that of the price list, or else the default."""
    return outlook.listed_on_demand or DEFAULT_ON_DEMAND_RATIO


def budget(outlook: Outlook, sizes: list[Size], reservation: Reservation | None, months: int = 0) -> Bill | None:
    """Return the bill of all months or of the first ones; None without prices or where no size is enough."""
    months = months or outlook.months
    if len(sizes) < months or outlook.model.cost is None:
        return None
    monthly_bills = []
    for month, size in enumerate(sizes[:months]):
        load, data = (float(np.median(paths[:, month])) for paths in (outlook.paths.mean, outlook.paths.data))
        model = size.model.at(load, data, {})
        for name, bill in model.bills.items():
            reserved_price = model.prices[name].reserved if name in model.prices else None
            if reservation is not None and reserved_price is not None and name in reservation.by_month[month]:
                reserved_nodes = reservation.by_month[month][name]
                other_nodes = max(model.nodes[name] - reserved_nodes, 0)
                cost = reserved_price * (reserved_nodes + reservation.price_ratio * other_nodes)
                bill = _with_node_cost(bill, cost, has_other_nodes=other_nodes > 0)
            monthly_bills.append(bill.scaled(1 / 12))
    return combined(monthly_bills)


def _with_node_cost(bill: Bill, cost: float, *, has_other_nodes: bool) -> Bill:
    """Return a component's yearly bill with its reserved nodes, used or not, and any others on demand."""
    basis = tuple(RESERVED_BASIS if kind == ON_DEMAND else kind for kind in bill.basis)
    return replace(bill, parts={**bill.parts, "nodes": cost}, basis=(*basis, ON_DEMAND) if has_other_nodes else basis)
