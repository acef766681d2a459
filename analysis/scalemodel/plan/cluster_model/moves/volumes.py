"""The size and the speed that the network volumes of a cluster need."""

import math
from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import partial

from ...._planner.checks import holds, without_cost
from ....stores.class_limits import min_disk
from ....units import GB, TiB
from ....workload import Workload
from ..checks.measurements import MeasuredCluster
from ..checks.targets import Targets
from ..design.design import Design
from ..design.node import LOCAL_DISK_TOLERANCE, Node
from ..state.costs import product_volume
from ..state.resources import DISK_BANDWIDTH, DISK_OPERATIONS, quota_limits
from ..state.state import Model
from .changes import keeps_data_on_nodes
from .moves import with_node
from .volume_orders import orderable
from .volume_orders import rounded_up as rounded_up

VOLUME_MARGINS = (1.1, 1.5, 2.0, 4.0)
"""Multiples of the need that a volume gets. The larger ones are for latency targets.

A volume that is too small thus grows by at least 10%, which RDS requires.
"""

SPEED_KEYS = {DISK_OPERATIONS: "iops", DISK_BANDWIDTH: "disk_bandwidth"}
"""The key that states each speed of a volume."""

MAX_VOLUME_BYTES = 64 * TiB
"""The largest gp3 volume, and the largest persistent disk of GCP."""


def has_volumes(design: Design) -> bool:
    """Return whether a design keeps its data on network volumes."""
    return design.node.on_volume and keeps_data_on_nodes(design)


def max_volume_size(limits: Mapping[str, float], stated_size: float | None) -> float:
    """Return the largest volume to propose. A limit is rounded down to whole GB, so that it is printed exactly."""
    limit = limits.get("max_disk")
    if limit is None:
        return MAX_VOLUME_BYTES
    rounded_limit = math.floor(limit / GB) * GB
    return stated_size if stated_size and rounded_limit < stated_size <= limit else rounded_limit


def _max_size(design: Design) -> float:
    return max_volume_size(quota_limits(design), design.node.disk)


def with_best_volumes(design: Design) -> Design:
    """Return a design on volumes that are as large and as fast as the machine allows."""
    machine = design.node.machine
    if machine is None or not has_volumes(design):
        return design
    node = design.node
    has_open_bandwidth = node.volume_throughput is None and (machine.volume_bandwidth or not node.disk_bandwidth)
    return with_node(
        design,
        disk=_max_size(design),
        iops=None if machine.volume_iops or not node.iops else machine.volume.max_iops,
        disk_bandwidth=None if has_open_bandwidth else machine.volume.max_bandwidth,
    )


def with_free_volumes(design: Design) -> Design:
    """Return `with_best_volumes` at a cost that no real volume undercuts: a size or speed stated there is free."""
    if design.node.machine is None or not has_volumes(design):
        return design
    best_design = with_best_volumes(design)
    if design.node.machine.disk is None:  # beside local disks, only a size states a volume
        best_design = with_node(best_design, disk=None)
    node = best_design.node
    return with_node(best_design, price=design.price) if node.disk or node.iops or node.disk_bandwidth else best_design


def with_volumes_for(node: Node, targets: Targets, events: Mapping[str, float], dated: Collection[str]) -> Node:
    """Return a node whose unstated volume speeds are priced for some targets, and for the recurring events."""
    events = {name: load for name, load in events.items() if name not in dated}
    return replace(node, _volume_speeds=partial(_provisioned_speeds, targets, events))


def with_included_speeds(design: Design) -> Design:
    """Return a design that pays for no unstated speed. Its cost is a lower bound, and needs no verdict."""
    return with_node(design, _volume_speeds=_stated_speeds)


def with_least_speeds(design: Design) -> Design:
    """Return a design that pays for the speeds that its requests use. That closer bound needs no verdict either."""
    speeds = design.node._volume_speeds
    return design if speeds is None else with_node(design, _volume_speeds=partial(speeds, is_bound=True))


def least_node_price(design: Design, current: Design) -> float:
    """Return a lower bound of the yearly price of a node. A new volume is never smaller than today's disk."""
    node = design.node
    if node.machine is None or not node.machine.source or node.price is not None or not has_volumes(design):
        return design.price or 0.0
    size = 0.0 if node.has_elastic_storage else min(current.disk or 0.0, _max_size(design))
    return (design.price or 0.0) + size * product_volume(design, node.machine.volume, size).byte_price


def _stated_speeds(design: Design, _: Workload, **__: bool) -> dict[str, float]:
    return {resource: getattr(design.node, key) or 0.0 for resource, key in SPEED_KEYS.items()}


def _provisioned_speeds(
    targets: Targets, events: Mapping[str, float], design: Design, workload: Workload, *, is_bound: bool = False
) -> dict[str, float]:
    """Return the stated speeds of a volume, or else those that a fix would order, by resource.

    A bound leaves out hedges, retries and the margin for latency targets.
    """
    node = design.node
    assert node.machine is not None
    volume = product_volume(design, node.machine.volume, node.disk or 0.0)
    ranges = {
        DISK_OPERATIONS: (volume.included_iops, node.iops_limits[0] or volume.max_iops),
        DISK_BANDWIDTH: (volume.included_bandwidth, node.bandwidth_limits[0] or volume.max_bandwidth),
    }
    workload = replace(workload, events={**events, **workload.events})
    model = Model(design, workload)
    cluster = MeasuredCluster(model._with_call_load() if is_bound else model, targets)
    needs = _needed_speeds(cluster, [resource for resource, key in SPEED_KEYS.items() if getattr(node, key)])
    for margin in (*VOLUME_MARGINS, math.inf):
        speeds = {}
        for resource, need in needs.items():
            included, limit = ranges[resource]
            key = SPEED_KEYS[resource]
            order = need and min(max(rounded_up(min(margin * need, limit), key), included), limit)
            speeds[resource] = getattr(node, key) or order
        if is_bound or _keeps_targets(cluster, speeds):
            break
    return speeds


def _keeps_targets(cluster: MeasuredCluster, speeds: Mapping[str, float]) -> bool:
    """Return whether a cluster still meets its targets on volumes that are fast enough for its median utilisation."""
    settled_names = ("tolerate", "without_quorum", "disk", "quota", "" if cluster.limits.confidence else "utilisation")
    targets = [target for target in without_cost(cluster) if target.metric.name not in settled_names]
    design = with_node(cluster.design, **{SPEED_KEYS[resource]: speed or None for resource, speed in speeds.items()})
    slower = MeasuredCluster(Model(design, cluster.workload), cluster.stated_targets)
    return all(holds(slower, [target]) or not holds(cluster, [target]) for target in targets)


def _needed_speeds(cluster: MeasuredCluster, skipped: Collection[str] = ()) -> dict[str, float]:
    """Return the speeds at which the busiest volume is exactly at the utilisation target; 0 for skipped resources."""
    needs: dict[str, float] = {}
    for _, state in cluster.binding_states:
        for name, demand, *_ in state.io_resources:
            if name in SPEED_KEYS:
                use = 0.0 if demand is None or name in skipped else state.busiest_use(demand)
                needs[name] = max(needs.get(name, 0.0), use / (cluster.limits.utilisation or 1.0))
    return needs


def _needed_bytes(model: Model, targets: Targets) -> float:
    """Return the size of a volume that is exactly as full as the disk target allows; 0 if the data size is unknown."""
    largest = MeasuredCluster(Model(with_node(model.design, disk=MAX_VOLUME_BYTES), model.workload), targets)
    data = (largest.judged_disk or 0.0) * MAX_VOLUME_BYTES
    return max(data / (largest.limits.disk or 1.0), min_disk(model.design.machine_system, data))


def needed_volume(model: Model, targets: Targets, current: Design, margin: float, *, shrink: bool) -> dict[str, int]:
    """Return the keys of a node that must change for its volume to have a margin over the cluster's need.

    A volume gets smaller only if it is too large for today's machine, and slower only with `shrink`. On another machine
    than the current one, a speed that costs extra is stated even if the plan leaves it to the default.
    """
    design = model.design
    node = design.node
    machine = node.machine
    if machine is None or not has_volumes(design):
        return {}
    specifications = {}
    if size := needed_size(model, targets, current, margin):
        specifications["disk"] = size
    needed_speeds = {}
    volume = machine.volume
    fastest_node = replace(node, iops=volume.max_iops, disk_bandwidth=volume.max_bandwidth)
    needs = _needed_speeds(MeasuredCluster(model, targets))
    for key, resource, max_speed, speed, free_speed in (
        ("iops", DISK_OPERATIONS, fastest_node.iops_limits[0], node.iops_limits[0], volume.included_iops),
        (
            "disk_bandwidth",
            DISK_BANDWIDTH,
            fastest_node.bandwidth_limits[0],
            node.bandwidth_limits[0],
            volume.included_bandwidth,
        ),
    ):
        assert max_speed is not None
        need = needs.get(resource, 0.0)
        needed_speeds[key] = margin * need
        order = max(min(rounded_up(margin * need, key), math.floor(max_speed)), math.floor(free_speed))
        is_too_slow = speed is not None and speed < min(need * margin / VOLUME_MARGINS[0], max_speed)
        if getattr(node, key) is None:
            is_included = margin * need <= free_speed or (key == "disk_bandwidth" and node.volume_throughput)
            is_wanted = design.machine != current.machine and not is_included
        else:
            is_wanted = shrink and need > 0 and order < getattr(node, key)
        if is_too_slow or is_wanted:
            specifications[key] = order
    todays_size = design.disk or VOLUME_MARGINS[0] * _needed_bytes(model, targets) or None
    return orderable(design, specifications, needed_speeds, todays_size)


def needed_size(model: Model, targets: Targets, current: Design, margin: float) -> int | None:
    """Return the size of a volume if it must change, or must be stated because it replaces local disks."""
    design = model.design
    if current.disk is None:
        return None
    need = _needed_bytes(model, targets)
    max_size = _max_size(design)
    if current.disk <= _max_size(current):
        max_size = max(max_size, current.disk)
    if design.disk is not None and max(need, current.disk) <= design.disk <= max_size:
        return None
    local_bytes = (design.node.machine.disk if design.node.machine else None) or 0.0
    size = max(min(margin, VOLUME_MARGINS[0]) * need if need > current.disk else 0.0, current.disk)
    return min(rounded_up(max(size, LOCAL_DISK_TOLERANCE * local_bytes + 1), "disk"), int(max_size))
