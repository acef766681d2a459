"""The values of a plan's uncertain inputs in each scenario, within the range that each key allows."""

import math
from bisect import bisect_left
from fnmatch import fnmatchcase

import numpy as np
lazy import scipy

from ...._base.arrays import Floats
from ....streams import stream
from .sample_points import accepts, takes_whole_numbers
lazy from ...file.descriptions.cluster_description import ClusterDescription

SHARE_KEYS = (
    *("*.read_fraction", "workload.hottest", "workload.popularity.hot_*", "workload.hot_keys.*", "tables.*.share"),
    *("tables.*.data", "placement.*_fill", "risks.down*", "risks.errors", "risks.common_cause", "observed.cpu"),
    *("targets.utilisation", "targets.disk", "targets.availability", "targets.stale_reads", "targets.confidence"),
    *("targets.quota", "targets.connections", "targets.pool", "targets.without_quorum"),
)
"""Patterns of the keys that are shares. A plan would read a value above 1 as a percentage."""

MIN_SHARE = 1e-6

LOAD_KEYS = ("workload.rate", "workload.peak", "workload.growth")
"""Keys that allow any value above their minimum."""


def draw_inputs(plan: ClusterDescription, count: int, seed: int) -> dict[str, Floats]:
    """Draw the uncertain inputs of a plan independently. Plans with the same inputs get the same values."""
    sobol = scipy.stats.qmc.Sobol(len(plan.uncertain), rng=stream(seed))
    uniforms = sobol.random(2 ** math.ceil(math.log2(count)))[:count]
    return {
        key: _valid_values(plan, key, quantiles.quantile(uniforms[:, i]))
        for i, (key, quantiles) in enumerate(plan.uncertain.items())
    }


def _valid_values(plan: ClusterDescription, key: str, values: Floats) -> Floats:
    """Round the values of a count, and replace those that the plan would refuse by the nearest that it accepts."""
    if key in LOAD_KEYS:
        return np.maximum(values, 1.0) if key == "workload.peak" else values
    quantiles = plan.uncertain[key]
    if key == "cluster.compression":  # a number on the other side of 1 would be read as its inverse
        return np.maximum(values, 1.0) if quantiles.p50 >= 1 else np.minimum(values, 1.0)
    if quantiles.p95 <= 1 and any(fnmatchcase(key, pattern) for pattern in SHARE_KEYS):
        values = np.clip(values, min(MIN_SHARE, quantiles.p5), max(1 - MIN_SHARE, quantiles.p50))
    elif takes_whole_numbers(plan, key):
        values = np.maximum(np.round(values), 1.0)
    distinct_values = np.unique(values).tolist()
    lowest = _first_accepted(plan, key, [value for value in distinct_values if value < quantiles.p50])
    highest = _first_accepted(plan, key, [value for value in reversed(distinct_values) if value > quantiles.p50])
    return np.clip(values, lowest, highest)


def _first_accepted(plan: ClusterDescription, key: str, values: list[float]) -> float:
    """Return the first value that a plan accepts, of values that approach the median."""
    values = [*values, plan.uncertain[key].p50]
    if accepts(plan, key, values[0]):
        return values[0]
    return values[bisect_left(values, True, hi=len(values) - 1, key=lambda value: accepts(plan, key, value))]
