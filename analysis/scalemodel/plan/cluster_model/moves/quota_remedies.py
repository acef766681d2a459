"""Higher values for the quotas that can be raised. An exceeded default fails no plan, but an operator must act."""

import math
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from ...._planner.interface import Remedy
from ...._planner.moves import QUOTA
from ....display import format_bytes
from ....stores import store_of
from ....stores.quotas import QUANTITIES
from ..checks.measurements import MeasuredCluster
from ..design.design import Design
from ..state.resources import RATE_QUOTAS
from .changes import design_remedy

QUOTA_MARGIN = 1.25
"""Multiple of the need that a raised quota allows."""

DATABASE_QUOTA = "advised_data"
"""The key for etcd's quota on the size of its database."""

UNITS = {
    "max_read_units": "read units",
    "max_write_units": "write units",
    "max_cluster_nodes": "nodes",
    "max_item": "per item",
    DATABASE_QUOTA: "for the database",
}
"""The words after the amount of each quota that a store can have."""


def has_raisable_quotas(design: Design) -> bool:
    """Return whether a design's store has a quota that can be raised."""
    return bool(store_of(design.placing.system).quotas or design.placing.advised_data)


def raised_defaults(cluster: MeasuredCluster) -> Iterator[Remedy[Design]]:
    """Yield a higher value for each default quota that a cluster exceeds, unless it needs more than can be granted."""
    placing = cluster.design.placing
    for quota in store_of(placing.system).quotas:
        if getattr(placing, quota.key) is None and quota.default < (need := _need(cluster, quota.key)) <= quota.maximum:
            yield _raised(quota.key, need / (cluster.limits.quota or 1.0), quota.maximum)
    max_size = placing.max_data or math.inf
    if placing.advised_data and placing.advised_data < (size := cluster.model.largest_node or 0.0) <= max_size:
        yield _raised(DATABASE_QUOTA, size, max_size)


def raised_throughput(cluster: MeasuredCluster) -> Iterator[Remedy[Design]]:
    """Yield a higher value for each stated quota on a table's throughput that is too low."""
    placing = cluster.design.placing
    for quota in store_of(placing.system).quotas:
        limit = getattr(placing, quota.key) if quota.key in RATE_QUOTAS else None
        if limit is not None and (need := _need(cluster, quota.key) / (cluster.limits.quota or 1.0)) > limit:
            yield _raised(quota.key, need, quota.maximum)


def _need(cluster: MeasuredCluster, key: str) -> float:
    """Return what counts against a quota. A rate is that of the highest load, which can be an event."""
    return cluster.model.amounts.get(key, 0.0)


def _raised(key: str, need: float, maximum: float) -> Remedy[Design]:
    is_size = key == DATABASE_QUOTA or QUANTITIES[key].format is format_bytes
    limit = int(min(round_quota(QUOTA_MARGIN * need, is_size=is_size), maximum))
    summary = f"a quota of {format_bytes(limit) if is_size else f'{limit:,}'} {UNITS[key]}"
    change = {f"placement.{key}": limit}
    return design_remedy(QUOTA, summary, change, partial(_with_limit, key, limit), detail=f"placement.{key} = {limit}")


def round_quota(amount: float, *, is_size: bool) -> int:
    """Round a size up to a power of two, and a count to two digits.

    Examples
    --------
    >>> round_quota(81_250, is_size=False), round_quota(3e6, is_size=True)
    (82000, 4194304)
    """
    if is_size:
        return int(2 ** math.ceil(math.log2(amount)))
    step = int(10 ** max(math.floor(math.log10(amount)) - 1, 0))
    return step * math.ceil(amount / step - 1e-9)


def _with_limit(key: str, limit: int, design: Design) -> Design:
    return replace(design, placing=replace(design.placing, **{key: limit}))  # type: ignore[arg-type]
