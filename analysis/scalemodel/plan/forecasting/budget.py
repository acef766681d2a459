"""The cost of each month of a forecast. A total is the sum of its months."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import product
from operator import attrgetter
from typing import Any

from ..cluster_model.state.bill import ON_DEMAND, PART_LABELS, Bill, combined
from .models import GrowingModel, on_demand_surcharges
from .reservation import MONTHS_PER_DECISION, Reservation
from .schedule import Size
from .steps import Step
from .table import MonthTable

DEFAULT_ON_DEMAND_RATIO = 2.1
"""The default ratio of on-demand to reserved prices, from Snowflake's "Shaved Ice" (2025)."""

COSTS = ["cost", "cost_p50"]
"""The columns of the high and of the expected cost."""

COST_PARTS = [f"{cost}_{part}" for cost in COSTS for part in PART_LABELS]
"""The columns that add up to each of them."""


@dataclass(frozen=True, eq=False, repr=False)
class MonthlyBudget:
    """The columns of costs: at the plan's pricing, or with a reservation. Events and other nodes are on demand."""

    table: MonthTable
    reservation: Reservation | None = None

    @cached_property
    def bills(self) -> list[Bill]:
        """The bill of each month with the orders. There are none without prices."""
        return self._bills_of(self.table.designs, self.table.lasting)

    @cached_property
    def median_bills(self) -> list[Bill]:
        """The same for the cheapest known orders that are enough in half of the paths, so never above `bills`."""
        bills = self._bills_of(self.table.median_designs, self.table.median_lasting)
        return [
            min([bill, *self.bills[month : month + 1]], key=attrgetter("total")) for month, bill in enumerate(bills)
        ]

    @property
    def has_reservation(self) -> bool:
        """Whether the reservation sets any price. It does not in a plan whose pricing is on demand."""
        return self.reservation is not None and any(map(self._is_reserved, self.table.projection.model.prices))

    @property
    def rents_for_events(self) -> bool:
        """Whether the capacity for some event has a higher price than the plan's."""
        sizes = zip(self.table.designs, self.table.lasting, strict=True)
        return any(on_demand_surcharges(size.model, lasting.model) for size, lasting in sizes)

    def _is_reserved(self, name: str) -> bool:
        model = self.table.projection.model
        return name in model.prices and ON_DEMAND not in model.bills[name].basis

    def bill(self, months: int = 0, *, of_median: bool = False) -> Bill | None:
        """Return the sum of all months or of the first ones; None without prices or where no change is enough."""
        bills = self.median_bills if of_median else self.bills
        months = months or self.table.projection.months
        return combined(bills[:months]) if len(bills) >= months else None

    @property
    def columns(self) -> dict[str, list[Any]]:
        """The `COSTS` and their `COST_PARTS` in each month, and the kinds of prices of the nodes."""
        bills_by_cost = dict(zip(COSTS, (self.bills, self.median_bills), strict=True))
        columns: dict[str, list[Any]] = {name: [bill.total for bill in bills] for name, bills in bills_by_cost.items()}
        for (name, bills), part in product(bills_by_cost.items(), PART_LABELS):
            columns[f"{name}_{part}"] = [bill.parts.get(part, 0.0) for bill in bills]
        return columns | {"price_basis": [", ".join(bill.basis) for bill in self.bills]}

    @property
    def current_cost(self) -> float | None:
        """The cost per year of today's design at today's load."""
        today = self.table.projection.schedule.today
        if not self.has_reservation or today.model.cost is None:
            return today.model.cost
        return self._priced(today.model.bills, today, today, 0, self._reserved_in(0, today)).total

    def with_costs(self, step: Step) -> Step:
        """Return a step with its costs at the prices of this budget. Beyond it, those of the last month apply."""
        if not self.has_reservation or step.added_cost is None:
            return step
        month = min(step.month, len(self.bills) - 1)
        lasting = self._lasting(step.size, month)
        bills = self.table.yearly_bills(step.size, step.month)
        cost = self._priced(bills, step.size, lasting, month, self._reserved_in(month, step.size)).total
        return step._replace(cost=cost, added_cost=cost - self._cost_if_kept(step.previous, step.month, month))

    @property
    def renewals(self) -> dict[int, float]:
        """What each later decision on the reservation adds to the cost per year, by month. A saving is negative."""
        added_costs = {}
        for month in range(MONTHS_PER_DECISION, len(self.bills) if self.has_reservation else 0, MONTHS_PER_DECISION):
            size = self.table.designs[month - 1]
            added_costs[month] = self._cost_if_kept(size, month, month) - self._cost_if_kept(size, month, month - 1)
        return {month: cost for month, cost in added_costs.items() if round(cost, 2)}

    def _cost_if_kept(self, size: Size, month: int, reservation_month: int) -> float:
        """Return the cost per year in a month of the design before it, with the reservation of some month."""
        previous_month = max(month - 1, 0)
        lasting = self._lasting(size, previous_month)
        reserved = self._reserved_in(reservation_month, size, lasting)
        return self._priced(self.table.yearly_bills(size, month), size, lasting, previous_month, reserved).total

    def _lasting(self, size: Size, month: int) -> Size:
        """Return what remains of a design after the event of a month, if it is paid for in that month."""
        return self.table.lasting[month] if size is self.table.designs[month] else size

    def _reserved_in(self, month: int, *sizes: Size) -> dict[str, int]:
        """Return the reserved nodes of each component in a month, but no more than each of some designs has."""
        reserved = {} if self.reservation is None else self.reservation.by_month[month]
        return {
            name: min([nodes, *(size.model.nodes.get(name, 0) for size in sizes)]) for name, nodes in reserved.items()
        }

    def _bills_of(self, sizes: list[Size], lasting_sizes: list[Size]) -> list[Bill]:
        if self.table.projection.model.cost is None:
            return []
        return [self._bill_of(size, lasting_sizes[month], month) for month, size in enumerate(sizes)]

    def _bill_of(self, size: Size, lasting: Size, month: int) -> Bill:
        bills = self.table.yearly_bills(size, month)
        return self._priced(bills, size, lasting, month, self._reserved_in(month)).scaled(1 / 12)

    def _priced(
        self, yearly_bills: Mapping[str, Bill], size: Size, lasting: Size, month: int, reserved: Mapping[str, int]
    ) -> Bill:
        """Return the sum of a design's bills. The nodes for an event or without a reservation are on demand."""
        bills = dict(yearly_bills)
        for name, surcharge in on_demand_surcharges(size.model, lasting.model).items():
            bills[name] = combined([bills[name], Bill({"nodes": surcharge}, basis=(ON_DEMAND,))])
        return combined(self._with_reservation(bill, name, size.model, month, reserved) for name, bill in bills.items())

    def _with_reservation(
        self, bill: Bill, name: str, model: GrowingModel, month: int, reserved: Mapping[str, int]
    ) -> Bill:
        """Return a component's yearly bill with its reserved nodes, used or not, and any others on demand."""
        reservation = self.reservation
        if reservation is None or name not in reserved:
            return bill
        price = model.prices[name].reserved if name in model.prices else None
        if price is None or not self._is_reserved(name):
            return bill
        reserved_cost = reserved[name] * self._lasting_price(name, month, price)
        other_cost = reservation.price_ratio * max(model.nodes[name] * price - reserved_cost, 0.0)
        basis = (*bill.basis, ON_DEMAND) if other_cost > 0 else bill.basis
        return replace(bill, parts={**bill.parts, "nodes": reserved_cost + other_cost}, basis=basis)

    def _lasting_price(self, name: str, month: int, price: float) -> float:
        """Return the price of the machine that stays after an event. The rest of a larger one is paid on demand."""
        later_sizes = zip(self.table.lasting[month:], self.table.ordered[month:], strict=True)
        prices = [size.model.prices[name].reserved or price for size, ordered in later_sizes if size is not ordered]
        return min([price, *prices])
