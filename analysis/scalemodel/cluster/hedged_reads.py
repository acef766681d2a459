"""The latency of reads that go to one more member when they are late.

This is the model of `scalemodel.resilience.SpeculativeReads`, applied to each shard with the loads of its own members.
"""

import math
from typing import NamedTuple

import numpy as np
lazy import scipy

from .._base.arrays import Floats

CORRELATION = 0.3
"""The correlation between the latencies of replicas. An assumption, as in `SpeculativeReads`."""

MAX_FACTOR = 6.0
"""The standard deviations up to which the common factor of the replicas is integrated."""

MIN_FACTOR_STEP = 0.1
MIN_PROBABILITY = 1e-12


class ReadHedge(NamedTuple):
    """When a read goes to a spare member.

    Attributes
    ----------
    delay : float
        Seconds after the start of the read.
    share : float
        The share of the late reads for which a retry budget allows it.
    correlation : float
        As for `scalemodel.latency.correlated`.
    """

    delay: float
    share: float = 1.0
    correlation: float = CORRELATION

    def rescued(self, p_responded: Floats) -> Floats:
        """Return the share of the late reads that the spare completes, ``float64[shards, times]``.

        Parameters
        ----------
        p_responded : float64[shards, members, times]
            The probability that each member has responded. The last one is the spare, and all others are needed.
        """
        if not p_responded[:, -1].any():
            return np.zeros_like(p_responded[:, -1])
        own = math.sqrt(1 - self.correlation)
        step = max(own, MIN_FACTOR_STEP)
        factors = np.arange(-MAX_FACTOR, MAX_FACTOR + step, step)  # given the common factor, members are independent
        scores = scipy.special.ndtri(np.clip(1 - p_responded, MIN_PROBABILITY, 1 - MIN_PROBABILITY)).swapaxes(0, 1)
        *members_late, spare_late = scipy.special.ndtr(
            (scores[..., None] + math.sqrt(self.correlation) * factors) / own
        )
        any_late = np.zeros_like(spare_late)
        one_late = np.zeros_like(spare_late)
        for member_late in members_late:
            one_late += (1 - any_late - one_late) * member_late
            any_late += (1 - any_late) * member_late
        density = np.exp(-(factors**2) / 2)
        return self.share * (one_late * (1 - spare_late)) @ density / np.maximum(any_late @ density, 1e-300)
