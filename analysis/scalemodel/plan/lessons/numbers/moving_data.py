"""The numbers of the lesson on moving data."""

from functools import cached_property

from .placement import PlacementNumbers
lazy from ...questions.moving_data.analysis import DEFAULT_DATA_BYTES


class MovingDataNumbers(PlacementNumbers):
    """The nodes and the disks of the plan's first region."""

    @cached_property
    def zone_sizes(self) -> tuple[int, ...]:
        """The nodes of each zone."""
        return self._plan.design.sizes[0]

    @cached_property
    def node_bytes(self) -> float:
        """The mean data on a node. If the plan states no size, one replica of all data has 1 TB."""
        data_bytes: float = self._answer.data_bytes or DEFAULT_DATA_BYTES
        return data_bytes * self.replicas_in_first_region / sum(self.zone_sizes)

    @cached_property
    def disk_bytes(self) -> float:
        """The size of a disk. It is half full if the plan lacks its size or that of the data."""
        disk = self._plan.design.disk
        return disk if disk and self._answer.data_bytes else 2 * self.node_bytes

    @cached_property
    def disk_limit(self) -> float:
        """The share of a disk that may be used: the plan's target, or else the limit of its store."""
        return self._plan.targets.disk or self._plan.design.placing.max_fill
