"""The round trips and the targets in the first cell of the lesson on replicas."""

from .base import FirstCell
lazy from ....replication.comparison.regions import read_regions
lazy from ....replication.comparison.targets import read_targets


def read_regions_and_targets(cell: FirstCell) -> None:
    """Check both as `compare_replicas` does, so that a mistake shows at once. The cells get them as they were typed."""
    if "round_trips" in cell.typed:
        read_regions(None, cell.typed["round_trips"], [])
    if "targets" in cell.typed:
        read_targets(cell.typed["targets"])
