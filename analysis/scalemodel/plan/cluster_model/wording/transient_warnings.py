"""Warnings about what no steady state shows: the rebuild of a lost node, and the refill of a cache."""

import numpy as np

from ...._planner.checks import Target
from ....display import format_share, format_time
from ....stores.systems import provider_failover
from ..checks.measurements import MeasuredCluster
from ..checks.rebuilding import rebuilt_disk
from ..state.cache_refill import overloading_stampede, refill, survives_refill, with_warm_cache
from ..state.state import NEGLIGIBLE_SHARE

MIN_WAIT_FOR_WARNING = 0.01
"""A verdict warns of a cold cache if reads wait longer than this many seconds."""

NEGLIGIBLE_WAIT = 0.001
"""A wait of up to this many seconds is negligible."""

MAX_HARMLESS_REFRESHES = 2
"""Simultaneous refreshes of a key that do not count as a stampede."""


def _rebuilt_level(cluster: MeasuredCluster) -> str:
    """Name the smallest failure that fills the disks most."""
    failures = cluster.stated_targets._failures or (("node",),)
    worst = max(failures, key=lambda lost: round(rebuilt_disk(cluster.model, (lost,)) or 0.0, 9))
    levels = " and ".join(f"{level}s" for level in ("zone", "node") if level in worst)
    return worst[0] if len(worst) == 1 else f"group of {levels}"


def _rebuild_text(cluster: MeasuredCluster, name: str) -> str:
    """Say how far the rebuild of a lost node fills the fullest disk, or return an empty text if it does not."""
    before = cluster.model.fullest_disk
    after = rebuilt_disk(cluster.model, cluster.stated_targets._failures)
    if before is None or after is None or after <= before * (1 + 1e-9):
        return ""
    return (
        f"{name or 'the store'} rebuilds a lost {_rebuilt_level(cluster)} on its other nodes, "
        f"which takes the fullest disk from {format_share(before)} to {format_share(after)}."
    )


def rebuild_clause(store: MeasuredCluster, target: Target) -> str:
    """Say that a disk is judged with the data of a lost node. Empty for any other target."""
    return rebuilt_clause(store) if target.metric.name == "disk" else ""


def rebuilt_clause(store: MeasuredCluster) -> str:
    """Name the failure after which the disks are fullest. Empty if no tolerated failure adds data to them."""
    is_fuller = (store.judged_disk or 0.0) > (store.model.fullest_disk or 0.0) * (1 + 1e-9)
    return f"once a lost {_rebuilt_level(store)} is rebuilt" if is_fuller else ""


def rebuild_note(cluster: MeasuredCluster, name: str = "") -> str:
    """Explain the disk usage of a plan that tolerates a failure. Return an empty text if a failure adds nothing."""
    text = _rebuild_text(cluster, name) if cluster.stated_targets.tolerated else ""
    return text and f"The disk target covers a failure, because {text}"


def rebuild_warnings(cluster: MeasuredCluster, name: str = "") -> list[str]:
    """Warn if a plan tolerates no failure, and meets its disk target only until a node is lost."""
    before = cluster.model.fullest_disk or 0.0
    after = rebuilt_disk(cluster.model) or 0.0
    if cluster.stated_targets.tolerated or not before <= (cluster.limits.disk or 1.0) < after:
        return []
    return [f"Warning: {_rebuild_text(cluster, name)} To plan for this failure, set targets.tolerate."]


def failback_warnings(cluster: MeasuredCluster, name: str = "") -> list[str]:
    """Warn if Redis Cluster tolerates a zone only until a failover has moved too many primaries into another."""
    tables = cluster.design.tables
    fails_over_itself = tables.majority == "leaders" and not provider_failover(cluster.design.placing.system)
    if not fails_over_itself or "zone" not in cluster.stated_targets.tolerated:
        return []
    failure = cluster.model.under(1.0, "zone")
    if failure.without_quorum > NEGLIGIBLE_SHARE:
        return []
    members = tables.shards.members
    new_primaries = members[np.arange(len(members)), failure.loaded.profile.cluster.up.argmax(axis=1)]
    if 2 * np.bincount(tables.nodes.zone[new_primaries]).max() < len(members):
        return []
    return [
        f"After a failover{f' in {name}' if name else ''}, run CLUSTER FAILOVER on each former primary. Until then, "
        "the loss of another zone can stop the cluster."
    ]


def stampede_text(refreshes: float) -> str:
    """Describe the simultaneous refreshes of the hottest key, as the end of a sentence and its remedy."""
    return (
        f"the hottest key expires, {refreshes:,.0f} requests refresh it at the same time. "
        "Coalesce requests to prevent this stampede."
    )


def cache_warnings(cluster: MeasuredCluster) -> list[str]:
    """Warn of a cold cache and of a stampede that overload the nodes for too short a time to fail requests."""
    if cluster.design.cache is None:
        return []
    situation = cluster.demand.cold
    cold = cluster.state(situation)
    warm = with_warm_cache(cold)
    if cold.utilisation.median <= 1 or warm.hits is None or warm.utilisation.median > 1:
        return []
    warnings = []
    warm_up = refill(warm, cold)
    if survives_refill(warm, warm_up) and warm_up.longest_wait > MIN_WAIT_FOR_WARNING:
        wait = f"reads wait up to {format_time(warm_up.longest_wait)}"
        effect = f"overloads the nodes for {format_time(warm_up.overloaded_for)}, and {wait}"
        if cold.is_beyond_bound:
            effect = f"needs {format_share(cold.utilisation.median)} of the tested load. Test with more load"
        warnings.append(f"Warning: a cold cache {effect}.")
    if (refreshes := overloading_stampede(cold) or 0.0) > MAX_HARMLESS_REFRESHES:
        warnings.append(f"Warning: when {stampede_text(refreshes)}")
    return warnings
