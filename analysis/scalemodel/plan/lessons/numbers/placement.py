"""The numbers of the lessons on placing keys."""

from functools import cached_property

from .base import BaseNumbers


class PlacementNumbers(BaseNumbers):
    """What follows from the placement of a plan."""

    @cached_property
    def ring_nodes(self) -> int:
        """The nodes of the largest region, because each region has its own ring."""
        design = self._plan.design
        if design.placing.is_serverless:  # its lesson has the nodes of the example
            return int(self.nodes)
        return max(map(sum, design.sizes))

    @cached_property
    def replicas_in_first_region(self) -> int:
        """The replicas of a key in the region that the plan lists first."""
        return next(iter(self._plan.design.held.values()))

    @cached_property
    def replicas_in_largest_region(self) -> int:
        """The replicas of a key in the region that has the most."""
        return max(self._plan.design.held.values())
