"""Requests whose popular objects change over time."""

import numpy as np

from scalemodel.streams import stream
from scalemodel.workload import Popularity


def churning_keys(popularity: Popularity, requests: int, churn: float, seed: int = 0) -> np.ndarray:
    """Return the key of each request. `churn` new objects per request replace the objects at random ranks."""
    generator = stream(seed, 2**41)
    changes = generator.binomial(requests, churn)
    positions = np.sort(generator.integers(0, requests, changes))
    ranks = popularity.sample(requests, seed)
    keys = ranks.copy()
    for change, rank in enumerate(generator.integers(0, popularity.n, changes)):
        later = slice(positions[change], None)
        keys[later][ranks[later] == rank] = popularity.n + change
    return keys
