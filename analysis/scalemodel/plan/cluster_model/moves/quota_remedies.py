"""Higher values for the quotas that can be raised."""

import math
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from ...._planner.interface import Remedy
from ...._planner.moves import QUOTA
from ....display import format_bytes
from ....stores.quotas import QUANTITIES
from ....stores.systems import quotas_of
from ..checks.measurements import MeasuredCluster
from ..design.design import Design
from ..state.resources import NODE_QUOTA, STATIC_QUOTAS, default_quotas, quota_limits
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
    "max_message": "per message",
    "max_in_flight": "messages in flight",
    "max_groups": "consumer groups",
}
"""The words after the amount of each quota that a store or a queue can have."""


def has_raisable_quotas(design: Design) -> bool:
    """Return whether a design's store has a quota that can be raised."""
    return bool(quotas_of(design.placing.system) or design.placing.advised_data)


def raised_node_quota(cluster: MeasuredCluster) -> Iterator[Remedy[Design]]:
    """Yield a higher quota for the nodes that a change needs, unless they are more than can be granted."""
    quota = default_quotas(cluster.design).get(NODE_QUOTA)
    if quota is not None and quota.default < cluster.design.nodes <= quota.maximum:
        yield _raised(quota.key, cluster.design.nodes, quota.maximum)


def exceeds_default_nodes(design: Design) -> bool:
    """Return whether a plan has more nodes than the default quota allows, although that many can be granted."""
    return any(
        quota.key == NODE_QUOTA and design.placing.max_cluster_nodes == quota.default < design.nodes <= quota.maximum
        for quota in quotas_of(design.placing.system)
    )


def stated_node_quota(design: Design, needed_nodes: int) -> Remedy[Design]:
    """Return a quota for today's nodes, or for the nodes that the other targets need if these are more."""
    maximum = next(quota.maximum for quota in quotas_of(design.placing.system) if quota.key == NODE_QUOTA)
    return _raised(NODE_QUOTA, max(design.nodes, needed_nodes), maximum)


def raised_quotas(cluster: MeasuredCluster) -> Iterator[Remedy[Design]]:
    """Yield a higher value for each quota that is too low, unless a cluster needs more than can be granted."""
    design = cluster.design
    maxima = {quota.key: quota.maximum for quota in quotas_of(design.placing.system)}
    defaults = {quota.key: quota.default for quota in quotas_of(design.placing.system)}
    maxima[DATABASE_QUOTA] = design.placing.max_data or math.inf
    for key, limit in quota_limits(design).items():
        amount = cluster.model.amounts.get(key, 0.0)  # a rate is that of the highest load, which can be an event
        need = amount / (1.0 if key in STATIC_QUOTAS else cluster.limits.quota or 1.0)
        is_raisable = key in maxima and (key not in STATIC_QUOTAS or limit == defaults[key])
        if is_raisable and limit < need and amount <= maxima[key]:
            yield _raised(key, need, maxima[key])


def higher_quota(key: str, need: float, maximum: float) -> tuple[int, str]:
    """Return a round quota with a margin above a need, and its words."""
    is_size = QUANTITIES[key].format is format_bytes
    limit = int(min(round_quota(QUOTA_MARGIN * need, is_size=is_size), maximum))
    return limit, f"a quota of {format_bytes(limit) if is_size else f'{limit:,}'} {UNITS[key]}"


def _raised(key: str, need: float, maximum: float) -> Remedy[Design]:
    limit, summary = higher_quota(key, need, maximum)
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
