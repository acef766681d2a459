"""The load on each resource of the nodes, such as their network or their disks.

A node does a few kinds of tasks, and each resource is a weighted sum of them. The tasks are counted once for a profile,
with its placements of the hot keys, so that another machine or object size costs only that sum.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import product
from typing import Any, NamedTuple

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats, Ints
from .extra_failure import (
    ExtraFailure,
    added_work,
    after_failure,
    handover_of,
    without_each_member,
    worst_failure,
)
from .load import Profile, band_of, node_loads
from .operations import Requests, Work, current_work_by_kind, work
from .tables import Cluster


class ResourceDemand(NamedTuple):
    """What each task of a node uses of one resource.

    Attributes
    ----------
    read, write : float
        A read or a write on a replica.
    response : float
        Sending the object to the client, which one of the replicas of a read does.
    copy : float
        Sending a write on to one other replica.
    cold_read, cold_write : float
        A read or a write on a replica, spread like the data and not like the requests: hot keys are in the page cache.
    acknowledgement : float
        Answering a client's write, which the leader or the coordinator does.
    """

    read: float = 0.0
    write: float = 0.0
    response: float = 0.0
    copy: float = 0.0
    cold_read: float = 0.0
    cold_write: float = 0.0
    acknowledgement: float = 0.0

    def scaled(self, factor: float) -> ResourceDemand:
        """Return the demand in another unit."""
        return ResourceDemand(*(factor * amount for amount in self))


READ_TASKS = ("read", "response", "cold_read")
COLD_TASKS = ("cold_read", "cold_write")

TableProfiles = tuple[tuple[float, Profile], ...]
"""The tables on the same nodes, each with its share of the requests."""

MIX_STEP = 1.1
"""Demands whose mixes of tasks differ by less than this factor usually share one search for the worst failure."""

MAX_SHARE_OF_CPU = 0.8
"""A resource that needs less than this share of the CPU's demand is not the busiest, whichever node is lost."""


def task_work(cluster: Cluster, up: Bools, operations: Work, task: str) -> Work:
    """Return how often each member does a task for one request, given the members' operations."""
    zeros = np.zeros(up.shape)
    if task == "response":
        total_reads = operations.reads.sum(axis=1, keepdims=True) * (cluster.reads.searched or 1.0)
        served_share = 1 - operations.unserved[0][:, None]
        responses = served_share * operations.reads / np.maximum(total_reads, 1e-300)
        return operations._replace(reads=responses, writes=zeros, hot_reads=responses)
    if task in READ_TASKS:
        return operations._replace(writes=zeros)
    writes = operations.writes / cluster.writes.cost
    if task in ("copy", "acknowledgement"):
        total_writes = writes.sum(axis=1, keepdims=True)
        served_share = 1 - operations.unserved[1][:, None]
        receivers = total_writes if cluster.writes.replayed else served_share * up.sum(axis=1, keepdims=True)
        if cluster.writes.feeds_lost_members:
            receivers = served_share * up.shape[1]
        messages = np.maximum(receivers - served_share, 0.0) if task == "copy" else served_share
        if cluster.writes.to == "leader":
            writes = messages * (np.arange(up.shape[1]) == up.argmax(axis=1)[:, None])
        elif task == "acknowledgement" and operations.coordinators is not None:
            writes = messages * operations.coordinators
        else:
            writes = messages * writes / np.maximum(total_writes, 1e-300)
    return operations._replace(reads=zeros, writes=writes, hot_reads=zeros)


def _requests(profile: Profile, *, is_cold: bool) -> tuple[Requests, Ints]:
    """Return the requests of a table, and the shards of their hot keys. Cold tasks have no hot keys."""
    squares = np.zeros(3) if profile.squares is None else profile.squares
    if is_cold:
        no_shards = profile.where[:, :0]
        return Requests(profile.hot[:, :0], profile._request_shares, np.zeros(3), no_shards[0]), no_shards
    return Requests(profile.hot, profile.others, squares, profile.where[0]), profile.where


@array_cache(maxsize=2048)
def _task_loads(profile: Profile, task: str) -> tuple[Floats, Floats]:
    """Count a task of one request, before `profile.lost` fails: by node, and by replica of the hottest key."""
    cluster = profile.cluster
    base_work = task_work(cluster, *current_work_by_kind(cluster), task)
    loads, hot_key_loads = node_loads(cluster, base_work, *_requests(profile, is_cold=task in COLD_TASKS))
    return np.maximum(loads, 0.0), np.asfortranarray(hot_key_loads[:, :1].sum(axis=1))  # for a fast maximum of rows


@array_cache(maxsize=256)
def _task_handover(cluster: Cluster, task: str) -> dict[str, Floats]:
    """Return how much more often each member does a task when another member fails."""
    base_work = task_work(cluster, *current_work_by_kind(cluster), task)
    work_after_loss = [task_work(cluster, up, operations, task) for up, operations in without_each_member(cluster)]
    return added_work(base_work, work_after_loss)


def _extra_failures(tables: TableProfiles, demand: ResourceDemand) -> Iterator[ExtraFailure]:
    """Yield how a failure hands over each table's load on a resource: of tasks with hot keys, and of cold ones."""
    used_tasks = {task: amount for task, amount in demand._asdict().items() if amount}
    for (share, table), is_cold in product(tables, (False, True)):
        cluster = table.cluster
        amounts = {task: share * amount for task, amount in used_tasks.items() if (task in COLD_TASKS) == is_cold}
        if amounts:
            added: dict[str, Any] = {
                name: sum(amount * _task_handover(cluster, task)[name] for task, amount in amounts.items())
                for name in ("reads", "writes", "hot_reads")
            }
            yield ExtraFailure(cluster, handover_of(cluster)._replace(**added), *_requests(table, is_cold=is_cold))


def _loads_before_failure(tables: TableProfiles, demand: ResourceDemand) -> tuple[Floats, float]:
    """Return a resource's load on each node before one more fails, and the load due to the hottest key alone."""
    loads = np.zeros_like(tables[0][1].loads)
    hottest = 0.0
    for share, table in tables:
        hot_key_loads = np.zeros((1, 1))
        for task, amount in zip(ResourceDemand._fields, demand, strict=True):
            if amount:
                node_loads_of_task, replica_loads = _task_loads(table, task)
                loads += share * amount * node_loads_of_task
                hot_key_loads = hot_key_loads + share * amount * replica_loads
        hottest = max(hottest, float(hot_key_loads.max(axis=1).mean()))
    return loads, hottest


def _rounded_mix(demand: ResourceDemand) -> ResourceDemand:
    """Return each task's amount relative to the largest, as a power of `MIX_STEP`."""
    largest = max(demand)
    return ResourceDemand(*(amount and MIX_STEP ** round(math.log(amount / largest, MIX_STEP)) for amount in demand))


@array_cache(maxsize=256)
def _worst_node_for(tables: TableProfiles, mix: ResourceDemand) -> Ints:
    """Return the node whose loss is worst for a mix of tasks, in each placement. The profiles' own node wins ties."""
    main = tables[0][1]
    assert main.lost is not None
    if main._is_eligible is None:
        return main.lost
    loads = _loads_before_failure(tables, mix)[0]
    failures = list(_extra_failures(tables, mix))
    return worst_failure(loads, failures, main._is_eligible, np.ones(loads.shape[1]), known=[main.lost])


@array_cache(maxsize=64)
def _resource_loads(
    tables: TableProfiles, demand: ResourceDemand, worst_for: ResourceDemand
) -> tuple[Floats, float, Ints | None]:
    """Return a resource's load on each node, the load due to the hottest key alone, and the lost node."""
    loads, hottest = _loads_before_failure(tables, demand)
    lost = tables[0][1].lost
    if lost is not None and any(demand):
        lost = _worst_node_for(tables, _rounded_mix(worst_for))
        loads = np.maximum(after_failure(loads, list(_extra_failures(tables, demand)), lost), 0.0)
    return loads, hottest, lost


@array_cache(maxsize=1024)
def resource_profile(profile: Profile, demand: ResourceDemand, worst_for: ResourceDemand | None = None) -> Profile:
    """Return a profile with the loads of one resource in place of the operations.

    If the profile has lost its worst node, the result loses the node that is worst for this resource, or for the
    demand `worst_for`. Only results that lose the same node can be added.
    """
    loads, hottest, lost = _resource_loads(profile.parts or ((1.0, profile),), demand, worst_for or demand)
    busiest = loads.max(axis=1)
    mean = float(loads.sum()) / len(loads) / max(profile.up, 1)
    return replace(profile, busiest=band_of(busiest), mean=mean, hottest=hottest, most=busiest, loads=loads, lost=lost)


@array_cache(maxsize=1024)
def busiest_resource(profiles: Sequence[Profile]) -> Profile:
    """Return a profile in which each node is as busy as its busiest resource.

    Each quantile of the busiest node's load is the largest of that quantile over the resources. Each resource has
    its own worst failure, and the bottleneck's node is the one that counts as lost.
    """
    if len(profiles) == 1:
        return profiles[0]
    bottleneck = max(profiles, key=lambda profile: profile.busiest.median)
    loads = np.maximum.reduce([profile.loads for profile in profiles])
    if bottleneck.lost is not None:
        loads[np.arange(len(loads)), bottleneck.lost] = 0.0
    hottest = max(profile.hottest for profile in profiles)  # a cached key loads the CPU, but not the busier disk
    if np.array_equal(loads, bottleneck.loads):
        return bottleneck if hottest == bottleneck.hottest else replace(bottleneck, hottest=hottest)
    busiest = np.empty_like(bottleneck.most)
    busiest[np.argsort(bottleneck.most, kind="stable")] = np.maximum.reduce(
        [np.sort(profile.most) for profile in profiles]
    )
    return replace(
        bottleneck,
        busiest=band_of(busiest),
        mean=max(profile.mean for profile in profiles),
        hottest=hottest,
        most=busiest,
        loads=loads,
    )


def stays_below_cpu(demand: ResourceDemand, cpu: ResourceDemand | None, operations: Profile) -> bool:
    """Return whether no node can be as busy with a resource as with its CPU, so that its load need not be placed.

    A member responds at most once per read, and copies a write to at most all others. A node without a hot key does
    more cold tasks than operations. If `cpu` is None, the CPU counts operations.
    """
    for _, table in operations.parts or ((1.0, operations),):
        cluster = table.cluster
        fastest_node = float(cluster.nodes.capacity.max())
        table_cpu = cpu or ResourceDemand(read=1.0, write=cluster.writes.cost).scaled(1 / fastest_node)
        cold_reads, cold_writes = (table._request_shares / np.maximum(table.others, 1e-12)).tolist()
        copies = cluster.shards.members.shape[1] - 1
        per_read = demand.read + demand.response + cold_reads * demand.cold_read
        per_write = demand.write + demand.acknowledgement + copies * demand.copy + cold_writes * demand.cold_write
        if per_read > MAX_SHARE_OF_CPU * table_cpu.read or per_write > MAX_SHARE_OF_CPU * table_cpu.write:
            return False
    return True


def total_demand(cluster: Cluster, demand: ResourceDemand, reads: float, writes: float) -> float:
    """Return what all nodes together use of a resource, at the given read and write rates."""
    rates = (reads if task in READ_TASKS else writes for task in ResourceDemand._fields)
    return math.fsum(math.prod(factors) for factors in zip(demand, _tasks_per_request(cluster), rates, strict=True))


@array_cache(maxsize=64)
def _tasks_per_request(cluster: Cluster) -> tuple[float, ...]:
    """Count each task over all nodes, for one read or one write."""
    counts = []
    for task in ResourceDemand._fields:
        tasks = task_work(cluster, cluster.up, work(cluster), task)
        per_shard = tasks.reads * (cluster.reads.searched or 1.0) + tasks.writes
        counts.append(float(cluster.shards.share @ per_shard.sum(axis=1)))
    return tuple(counts)
