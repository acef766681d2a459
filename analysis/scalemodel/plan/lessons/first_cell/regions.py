"""The round trips and the targets in the first cell of the lesson on replicas."""

from itertools import combinations

from ....topology import RoundTrips
from ...plan import Plan
from .base import FirstCell
lazy from ....replication.comparison.regions import read_regions
lazy from ....replication.comparison.targets import read_targets


def read_regions_and_targets(cell: FirstCell) -> None:
    """Check both as `compare_replicas` does, so that a mistake shows at once. The cells get them as they were typed.

    Targets without round trips are for the regions of the reader's plan, if it has several.
    """
    if "round_trips" in cell.typed:
        read_regions(None, cell.typed["round_trips"], [])
    if "targets" in cell.typed:
        read_targets(cell.typed["targets"])
        if "round_trips" not in cell.typed and isinstance(cell.own_plan, Plan):
            cell.numbers["round_trips"] = _planned_round_trips(cell.own_plan)


def _planned_round_trips(plan: Plan) -> RoundTrips | None:
    design = plan.design
    if design.round_trips is None:
        return None
    seconds = {pair: design.round_trips.between(*pair) for pair in combinations(design.regions, 2)}
    return RoundTrips(seconds) if seconds else None
