"""The share of the calls that the busiest node receives when they are routed by key."""

import math
from functools import lru_cache
from statistics import NormalDist
from typing import NamedTuple

from .._base.special import root


class KeySkew(NamedTuple):
    """How unequally some calls are spread over their keys.

    Attributes
    ----------
    hottest : float
        The share of the calls for the hottest key.
    other_squares : float
        The sum of the squared shares of all other keys.
    """

    hottest: float
    other_squares: float

    def busiest_share(self, nodes: int, regions: int = 1) -> float:
        """Return the busiest node's share of the calls, in the median placement. Each region has all keys.

        Examples
        --------
        >>> round(KeySkew(0.2, 0.0).busiest_share(4), 3), round(KeySkew(0.2, 0.0).busiest_share(8, regions=2), 3)
        (0.4, 0.2)
        """
        return max(_busiest_share(self, nodes / regions) / regions, 1 / nodes) if nodes > regions else 1 / nodes


@lru_cache(maxsize=1024)
def _busiest_share(skew: KeySkew, nodes: float) -> float:
    """Return the median of the largest share. One node has the hottest key, and the other keys add a normal amount."""
    mean = (1 - skew.hottest) / nodes
    deviation = math.sqrt(skew.other_squares * (nodes - 1)) / nodes
    if not deviation:
        return mean + skew.hottest
    cdf = NormalDist(mean, deviation).cdf

    def excess(share: float) -> float:
        return float(cdf(share - skew.hottest) * cdf(share) ** (nodes - 1) - 0.5)

    return min(root(excess, mean, mean + skew.hottest + 10 * deviation, 0.0, 1e-9), 1.0)
