"""Many small machines or a few large ones: the cheapest way to reach a throughput, with a cost breakdown."""

import math
from collections.abc import Mapping
from dataclasses import dataclass

lazy import pandas as pd

from .._base import check as _check
from ..display import Shown, format_count
from ..errors import InputError, InputTypeError
from .scalability import USL

_PURPOSES = ("work", "coordination", "rounding", "spare")


@dataclass(frozen=True)
class MachineOffer:
    """A number of machines of one type, and their cost; ``nodes`` is ``inf`` if no number is enough.

    Attributes
    ----------
    work : float
        Cost of the machines that the load would need if they did not slow each other down.
    coordination : float
        Cost of the capacity lost to contention and coordination.
    rounding : float
        Cost of rounding up to whole machines.
    spare : float
        Cost of the spare machines that cover failures.
    most : float
        The highest requests per second that this machine type reaches within the utilisation limit.
    extrapolated : bool
        True if the number of nodes is beyond the measured range.
    """

    machine: str
    nodes: float
    work: float
    coordination: float
    rounding: float
    spare: float
    most: float
    extrapolated: bool

    @property
    def cost(self) -> float:
        """The total cost."""
        return self.work + self.coordination + self.rounding + self.spare


@dataclass(frozen=True)
class MachineChoice(Shown):
    """The offers for one load, cheapest first, as returned by `cheapest_machines`."""

    load: float
    lose: int
    """The number of machine failures to tolerate."""
    offers: tuple[MachineOffer, ...]

    @property
    def best(self) -> MachineOffer:
        """The cheapest."""
        return self.offers[0]

    def reason(self, offer: MachineOffer) -> str:
        """Explain why an offer is not the cheapest."""
        if offer.nodes == math.inf:
            return f"infeasible: at most {format_count(offer.most)}/s"
        if offer is self.best:
            return "the cheapest"
        extra_costs = {purpose: getattr(offer, purpose) - getattr(self.best, purpose) for purpose in _PURPOSES}
        purpose = max(extra_costs, key=lambda name: round(extra_costs[name], 6))
        return f"{extra_costs[purpose]:,.2f} more for {purpose}"

    @property
    def title(self) -> str:
        """The decision in one line."""
        best = self.best
        if best.nodes == math.inf:
            fastest = max(self.offers, key=lambda offer: offer.most)
            advice = f"{fastest.machine} reaches {format_count(fastest.most)}; split the load over several clusters"
            return f"No machine type serves {format_count(self.load)} requests/s at any node count: {advice}"
        failure_note = f", {self.lose} of which may fail" if self.lose else ""
        extrapolation_note = "; extrapolated beyond the measured sizes" if best.extrapolated else ""
        return f"Use {best.nodes:,.0f} × {best.machine}{failure_note}: {best.cost:,.2f}{extrapolation_note}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per machine type. Costs have the same currency and period as the prices."""
        return pd.DataFrame(
            {
                "machine": offer.machine,
                "nodes": offer.nodes,
                "cost": offer.cost,
                **{f"cost_of_{purpose}": getattr(offer, purpose) for purpose in _PURPOSES},
                "extrapolated": offer.extrapolated,
                "reason": self.reason(offer),
            }
            for offer in self.offers
        )


def cheapest_machines(
    load: float, machines: Mapping[str, tuple[float, float]], law: USL, utilisation: float = 0.7, *, lose: int = 1
) -> MachineChoice:
    """Compare machine types by the fewest machines that serve a load, and by their cost.

    Small machines lose more to coordination because there are more of them. Large machines lose more capacity per
    failure.

    Parameters
    ----------
    load : float
        Requests per second at the peak.
    machines : mapping of str to (capacity, price)
        For each type, the requests per second of a single machine and its price for any period. To estimate a larger
        machine, run a load test by core count: ``fit_usl(cores, throughput).throughput(64)``.
    law : USL
        The scalability model of the cluster, from `fit_usl`. Its `gamma` is replaced by the machine's capacity.
    utilisation : float
        The highest allowed utilisation of the cluster.
    lose : int
        The number of machine failures to tolerate at full load.

    Examples
    --------
    >>> machines = {"small": (1000, 100.0), "medium": (4000, 390.0), "large": (16_000, 1700.0)}
    >>> choice = cheapest_machines(20_000, machines, USL(alpha=0.02, beta=0.0005))
    >>> print(choice.title)
    Use 10 × medium, 1 of which may fail: 3,900.00
    >>> choice.to_frame()[["nodes", "machine", "reason"]].values.tolist()[1:]
    [[3.0, 'large', '1,310.00 more for spare'], [inf, 'small', 'infeasible: at most 11k/s']]
    """
    peak_load = _check.positive(load, "load", " of requests per second")
    max_utilisation = _check.positive(_check.share(utilisation, "utilisation"), "utilisation")
    spare_machines = _check.whole(lose, "lose", 0)
    if not isinstance(law, USL):
        raise InputTypeError(f"law must be the result of fit_usl, or USL(alpha, beta) (got {_check.quoted(law)})")
    if not machines:
        raise InputError("there are no machines to choose from: give a capacity and a price for each type")
    offers = []
    for name, (capacity, price) in machines.items():
        usable_capacity = max_utilisation * _check.positive(
            capacity, f"the capacity of {name}", " of requests per second"
        )
        _check.positive(price, f"the price of {name}")
        ideal_machines = peak_load / usable_capacity
        nodes = law.load_for(ideal_machines * law.gamma, spare_machines)
        coordination_machines = (
            (nodes - spare_machines) * (1 - law.efficiency(nodes - spare_machines)) if nodes < math.inf else math.inf
        )
        rounding_machines = nodes - spare_machines - ideal_machines - coordination_machines if nodes < math.inf else 0.0
        machines_by_purpose = {
            "work": ideal_machines,
            "coordination": coordination_machines,
            "rounding": rounding_machines,
            "spare": spare_machines,
        }
        costs = {purpose: price * machine_count for purpose, machine_count in machines_by_purpose.items()}
        max_throughput = usable_capacity * law.peak_throughput / law.gamma
        offers.append(MachineOffer(name, nodes, **costs, most=max_throughput, extrapolated=nodes > law.most_measured))
    return MachineChoice(peak_load, spare_machines, tuple(sorted(offers, key=lambda offer: offer.cost)))
