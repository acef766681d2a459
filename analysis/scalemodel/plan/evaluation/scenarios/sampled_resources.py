"""The use of a node's busiest resource in each scenario, from the uses of all resources in the sampled plans.

The maximum over the resources has kinks, so each resource is interpolated alone. Disk reads rise steeply where the
data outgrows the page cache, so each scenario gets its own miss ratio.
"""

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from ...._base.arrays import Floats
from ...._base.mapping import all_keys
from ...cluster_model.moves.machine_loads import DiskUse
from .sample_points import SamplePoints

CPU_OFFSET = 0.25
"""Share of the CPU's use that is added to another use, which can be 0, before its logarithm is interpolated."""


def busiest_resource(samples: SamplePoints, uses: Sequence[Mapping[str, Any]], disks: Sequence[DiskUse] = ()) -> Floats:
    """Return the highest use of any resource, ``float64[machines, scenarios]``.

    Parameters
    ----------
    samples : SamplePoints
    uses : sequence of mapping
        For each sampled plan, the use of each resource on each machine, CPU first.
    disks : sequence of DiskUse
        For each sampled plan, where the plans differ in the share of their data that is in the page cache.
    """
    absent = np.zeros_like(next(iter(uses[0].values())))
    names = all_keys(uses)
    by_resource = {name: np.column_stack([use.get(name, absent) for use in uses]) for name in names}
    cpu = by_resource.pop(names[0])
    cpu_use = highest_use = samples.interpolate(cpu)

    def interpolate(values: Floats) -> Floats:
        return np.maximum(samples.interpolate(values + CPU_OFFSET * cpu) - CPU_OFFSET * cpu_use, 0.0)

    miss_ratios = _miss_ratios(samples, disks) if disks and disks[0].parts else None
    for name, values in by_resource.items():
        if miss_ratios is not None and all(name in disk.parts for disk in disks):
            parts = np.stack([disk.parts[name] for disk in disks], axis=-1)
            sampled_factors = np.stack([disk.factors(disk.cached_shares) for disk in disks], axis=-1)
            sum_of_parts = (parts * sampled_factors).sum(axis=0)  # too high if the parts peak on different nodes
            overlap = np.divide(values, sum_of_parts, out=np.ones_like(values), where=values * sum_of_parts > 0)
            use = (interpolate(parts) * miss_ratios).sum(axis=0) * samples.interpolate(overlap)
            highest_use = np.maximum(highest_use, use)
        elif (values > CPU_OFFSET * cpu).any():
            highest_use = np.maximum(highest_use, interpolate(values))
    return highest_use


def _miss_ratios(samples: SamplePoints, disks: Sequence[DiskUse]) -> Floats:
    """Return the factors of the parts of a disk's use, ``float64[parts, machines, scenarios]``."""
    sampled_shares = np.column_stack([disk.cached_shares for disk in disks])
    distinct_shares, machine_rows = np.unique(sampled_shares, axis=0, return_inverse=True)
    cached_shares = samples.interpolate(distinct_shares)
    weights: dict[Any, Floats] = {}
    example_disks = {}
    for disk, weight in zip(disks, samples.weights.T, strict=True):
        curve = disk.popularity, disk.hits
        weights[curve] = weights.get(curve, 0.0) + weight
        example_disks[curve] = disk
    factors = np.sum([weights[curve] * disk.factors(cached_shares) for curve, disk in example_disks.items()], axis=0)
    return np.clip(factors, 0.0, 1.0)[:, machine_rows.ravel()]
