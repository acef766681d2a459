"""The numbers with which a lesson estimates the utilisation of a cluster by hand."""

from dataclasses import dataclass
from functools import cached_property

from ...plan import Plan
from .base import BaseNumbers


@dataclass(frozen=True)
class SizedCluster:
    """The inputs of the formula for the utilisation of a node, and the plan that they describe.

    Attributes
    ----------
    plan : Plan
    subject : str
        The name of the plan in a sentence.
    nodes, zones, replicas : int
    node_step : int
        The nodes that are added together, such as one in each zone.
    read_replicas : int
        The replicas for which a read waits.
    read_fraction : float
    capacity : float
        The operations per second of a node.
    """

    plan: Plan
    subject: str
    nodes: int
    zones: int
    replicas: int
    node_step: int
    read_replicas: int
    read_fraction: float
    capacity: float


class SizingNumbers(BaseNumbers):
    """What the size of a cluster follows from."""

    @cached_property
    def is_serverless(self) -> bool:
        """Whether the store has partitions that its provider splits, in place of nodes."""
        return self._plan.design.placing.is_serverless

    @cached_property
    def cluster(self) -> SizedCluster:
        """The cluster of the plan. A serverless store has no nodes, so an example stands in for it."""
        if not self.is_serverless:
            return _sized(self._plan, self.subject)
        example = Plan.of(
            workload={"rate": 40_000, "peak": 2, "read_fraction": 0.7, "objects": 10**9, "alpha": 0},
            cluster={"nodes": 18, "zones": 3, "capacity": 15_000},
            targets={"utilisation": "70%", "tolerate": "zone"},
        )
        return _sized(example, "the example")


def _sized(plan: Plan, subject: str) -> SizedCluster:
    design = plan.design
    return SizedCluster(
        plan=plan,
        subject=subject,
        nodes=design.nodes,
        zones=design.zones,
        replicas=design.replicas,
        node_step=design.step,
        read_replicas=sum(design.needed("reads").values()) or design.replicas,
        read_fraction=plan.workload.read_fraction,
        capacity=design.capacity,
    )
