"""What a forecast's advice costs: its orders at the plan's pricing, with unreserved nodes on demand."""

from dataclasses import replace

import numpy as np

from ..cluster_model.state.bill import ON_DEMAND, Bill, combined
from .outlook import Outlook
from .reservation import Reservation

DEFAULT_ON_DEMAND_RATIO = 2.1
"""The default ratio of on-demand to reserved prices, from Snowflake's "Shaved Ice" (2025)."""


def on_demand_ratio(outlook: Outlook) -> float:
    """Return the ratio of on-demand to reserved prices: that of the price list, or else the default."""
    return outlook.listed_on_demand or DEFAULT_ON_DEMAND_RATIO


def budget(
    outlook: Outlook, reservation: Reservation | None, months: int = 0, *, of_median: bool = False
) -> Bill | None:
    """Return the bill of all months or of the first ones; None without prices or where no size is enough.

    It is for the advised orders, or with `of_median` for those that the median forecast needs.
    """
    sizes = outlook._billed_median_sizes if of_median else outlook._billed_sizes
    months = months or outlook.months
    if len(sizes) < months or outlook.model.cost is None:
        return None
    monthly_bills = []
    for month, size in enumerate(sizes[:months]):
        load, data = (float(np.median(paths[:, month])) for paths in (outlook.paths.mean, outlook.paths.data))
        model = size.model.at(load, data, {})
        for name, bill in model.bills.items():
            reserved_price = (
                model.prices[name].reserved if name in model.prices and is_reserved(outlook, name) else None
            )
            if reservation is not None and reserved_price is not None and name in reservation.by_month[month]:
                reserved_nodes = reservation.by_month[month][name]
                reserved_cost = reserved_nodes * _lasting_price(outlook, name, month, reserved_price)
                other_cost = reservation.price_ratio * max(model.nodes[name] * reserved_price - reserved_cost, 0.0)
                bill = _with_node_cost(bill, reserved_cost + other_cost, has_other_nodes=other_cost > 0)
            monthly_bills.append(bill.scaled(1 / 12))
    return combined(monthly_bills)


def is_reserved(outlook: Outlook, name: str) -> bool:
    """Return whether the plan prices the nodes of a component as reserved."""
    return name in outlook.model.prices and ON_DEMAND not in outlook.model.bills[name].basis


def _lasting_price(outlook: Outlook, name: str, month: int, price: float) -> float:
    """Return the price of the machine that stays after an event. The rest of a larger one is paid on demand."""
    later_sizes = zip(outlook._billed_sizes[month:], outlook.sizes[month:], strict=True)
    prices = [billed.model.prices[name].reserved or price for billed, ordered in later_sizes if billed is not ordered]
    return min([price, *prices])


def _with_node_cost(bill: Bill, cost: float, *, has_other_nodes: bool) -> Bill:
    """Return a component's yearly bill with its reserved nodes, used or not, and any others on demand."""
    basis = (*bill.basis, ON_DEMAND) if has_other_nodes else bill.basis
    return replace(bill, parts={**bill.parts, "nodes": cost}, basis=basis)
