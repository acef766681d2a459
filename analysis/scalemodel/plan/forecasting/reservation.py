"""The nodes to reserve. Each year has its own decision, and a node is not reserved before it is in service."""

import math
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Ints
from ..._base.mapping import FrozenMapping
from .demand import quantile
from .schedule import Schedule, Size

MONTHS_PER_DECISION = 12


class Reservation(NamedTuple):
    """The nodes to reserve in the first year, and the expected cost of the nodes with reservations and without any.

    Attributes
    ----------
    nodes : int
    cost, on_demand : float, optional
        Of all months.
    by_month : tuple of mapping
        The reserved nodes of each component in each month.
    price_ratio : float
        The on-demand price over the reserved one.
    """

    nodes: int
    cost: float | None
    on_demand: float | None
    by_month: tuple[Mapping[str, int], ...] = ()
    price_ratio: float = 1.0


def best_reservation(
    schedule: Schedule,
    sizes: Sequence[Size],
    median_sizes: Sequence[Size],
    billed_sizes: Sequence[Size],
    lasting_sizes: Sequence[Size],
    price_ratio: float,
) -> Reservation:
    """Return the reservations with the least expected cost.

    Parameters
    ----------
    schedule : Schedule
    sizes : sequence of Size
        What is ordered for each month.
    median_sizes : sequence of Size
        What the median forecast needs. The sizes of the single paths are searched from these and from `sizes`.
    billed_sizes : sequence of Size
        `sizes`, without the capacity that is given back after an event.
    lasting_sizes : sequence of Size
        The same without that capacity in the month of the event too.
    price_ratio : float
    """
    by_month: list[dict[str, int]] = [{} for _ in sizes]
    cost = 0.0
    on_demand_cost = 0.0
    for start in range(0, len(sizes), MONTHS_PER_DECISION):
        months = range(start, min(start + MONTHS_PER_DECISION, len(sizes)))
        if schedule.is_certain:  # each month needs what was ordered for it
            candidates = sizes
            choices = np.array([months])
        else:
            known_sizes = [size for month in months for size in (median_sizes[month], sizes[month])]
            candidates, choices = schedule.least_sizes(months, known_sizes)
        for name in schedule.model.prices:
            needed_nodes = np.array([size.model.nodes[name] for size in candidates])[choices]
            for column, month in enumerate(months):
                if billed_sizes[month] is not sizes[month]:
                    needed_nodes[:, column] = needed_nodes[:, column].clip(max=billed_sizes[month].model.nodes[name])
            earlier_nodes = by_month[start - 1].get(name, 0) if start else 0
            billed_nodes = [
                min(billed_sizes[month].model.nodes[name], lasting_sizes[month].model.nodes[name]) for month in months
            ]
            reserved_nodes = _nodes_to_reserve(needed_nodes, billed_nodes, earlier_nodes, price_ratio)
            for month, nodes, month_nodes in zip(months, reserved_nodes, needed_nodes.T, strict=True):
                prices = billed_sizes[month].model.prices
                if name not in prices:
                    continue
                monthly_price = (prices[name].reserved or math.nan) / 12
                by_month[month][name] = nodes
                cost += monthly_price * (nodes + price_ratio * float(np.maximum(month_nodes - nodes, 0).mean()))
                on_demand_cost += monthly_price * price_ratio * float(month_nodes.mean())
    is_priced = not math.isnan(cost)
    return Reservation(
        nodes=max(sum(nodes.values()) for nodes in by_month[:MONTHS_PER_DECISION]),
        cost=cost if is_priced else None,
        on_demand=on_demand_cost if is_priced else None,
        by_month=tuple(map(FrozenMapping, by_month)),
        price_ratio=price_ratio,
    )


def _nodes_to_reserve(needed_nodes: Ints, billed_nodes: list[int], earlier_nodes: int, price_ratio: float) -> list[int]:
    """Return the reserved nodes of one component in each month of a year, given its need in each path and month.

    One more reserved node pays if it is needed more than 1 / `price_ratio` of the time: the newsvendor's rule.
    A node is reserved only if it stays for the rest of the year.
    """
    best_nodes = int(quantile(needed_nodes.ravel().astype(float), 1 - 1 / price_ratio))
    wanted_nodes = max(best_nodes, min(earlier_nodes, *billed_nodes))
    return [min(wanted_nodes, *billed_nodes[month:]) for month in range(len(billed_nodes))]
