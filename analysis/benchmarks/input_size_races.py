"""Large inputs in the forms that users have them, where a slow conversion would outweigh the model."""

from functools import cache

import numpy as np
import pandas as pd
from race import Race, timing

from scalemodel.cache import Trace, che, miss_ratio_curve
from scalemodel.latency import Empirical
from scalemodel.placement import HashRing, balance, movement
from scalemodel.replication import Replication

KEYS = 2_000_000


def races() -> list[Race]:
    return [
        timing("simulated t-visibility from 100,000 samples", visibility),
        timing("Trace of 2M categorical keys, 500 objects", lambda: Trace(column(500, "category")), KEYS),
        timing("Trace of 2M categorical keys, 500,000 objects", lambda: Trace(column(500_000, "category")), KEYS),
        timing("miss_ratio_curve of a column of 2M keys", lambda: miss_ratio_curve(column()), KEYS),
        timing("balance of a column of 2M keys", lambda: balance(HashRing(12), column()), KEYS),
        timing("che of a column of 2M keys", lambda: che(column(), size=1000), KEYS),
        timing("movement on a ring of 10,000 nodes", ring_movement),
    ]


generator = np.random.default_rng(0)


def visibility() -> float:
    """Each run has a new distribution, so its time includes sorting the samples and building the quantile table."""
    write = Empirical(generator.lognormal(-6, 0.7, 100_000))
    return Replication(3, 1, 1, write=write).t_visibility(0.999, "monte_carlo")


@cache
def column(objects: int = 100_000, dtype: str = "str") -> pd.Series:
    names = ("user:" + pd.Series(range(objects)).astype(str)).astype(dtype)
    return names.take(generator.zipf(1.1, KEYS) % objects).reset_index(drop=True)


def ring_movement() -> float:
    ring = HashRing(10_000, 256, seed=int(generator.integers(2**31)))
    return movement(ring, ring.add("x")).moved
