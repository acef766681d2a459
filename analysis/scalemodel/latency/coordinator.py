"""What the coordinator of a Cassandra request adds to its latency.

The nearest replica coordinates, so no quorum hides its pauses. If it takes X, and the other required replicas take Y:

    read latency  = max(X, hop + Y)
    write latency = X + max(Y − overlap, 0)

`replication.Cassandra` and plans take `hop` and `overlap` from here. `ForwardedWrite` adds two distributions. A plan
has its own sum in `cluster/responses.py`, because there X and Y differ by shard and by load, and all are summed at
once. `tests/replication/test_compare_with_plans.py` checks that the two agree on an idle cluster.
"""

from dataclasses import dataclass
from functools import cached_property

import numpy as np
from numpy.typing import ArrayLike

from .._base.array_cache import array_cache
from .._base.check import floats
from .base import Delegating, Latency
from .bins import point_masses
from .data import Discrete, latency_of
lazy from .sums import DiscretePairSum

OVERLAP_SHARE = 0.2
"""The share of a coordinator's median time for a write that overlaps with the other replicas (an assumption). A pause
or a queue at the coordinator does not overlap, because it delays the forwarding too."""

HOP_QUANTILE = 0.05
"""The quantile of an idle replica's read latency that stands for one hop: the fastest responses are mostly network."""


def coordinator_hop(idle_latency: Latency, round_trips: ArrayLike = ()) -> float:
    """Return a guess of the seconds that a read spends between the coordinator and a replica in its region.

    That way is no longer than any known round trip. A round trip of 0, as on the diagonal of a matrix, states nothing.

    Examples
    --------
    >>> from scalemodel.latency import Constant
    >>> coordinator_hop(Constant(0.005), [0, 0.08]), coordinator_hop(Constant(0.005), [0, 0.001])
    (0.005, 0.001)
    """
    trips = floats(round_trips, "round_trips")
    return float(trips[trips > 0].min(initial=_fastest_reads(latency_of(idle_latency, "idle_latency"))))


@array_cache(maxsize=32)
def _fastest_reads(idle_latency: Latency) -> float:
    return float(idle_latency.quantile(HOP_QUANTILE))


@array_cache(maxsize=32)
def coordinator_overlap(idle_latency: Latency) -> float:
    """Return the seconds that the coordinator still works after it has forwarded a write."""
    return OVERLAP_SHARE * float(idle_latency.quantile(0.5))


@dataclass(frozen=True)
class ForwardedWrite(Delegating):
    """The latency of a write that a coordinator forwards: ``coordinator + max(others - overlap, 0)``.

    Attributes
    ----------
    coordinator : Discrete
        The response time of the coordinator.
    others : Latency
        The time until enough other replicas have responded, as an expression over discrete latencies.
    overlap : float
        The seconds by which the two overlap.
    """

    coordinator: Discrete
    others: Latency
    overlap: float

    description = "a write through a coordinator"

    @cached_property
    def _distribution(self) -> Latency:
        others = point_masses(self.others)
        return DiscretePairSum(self.coordinator, Discrete(np.maximum(others.times - self.overlap, 0.0), others.weights))
