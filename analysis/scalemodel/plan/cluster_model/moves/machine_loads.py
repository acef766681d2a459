"""The utilisation of one cluster on many machines at once, in array arithmetic.

The tasks of the nodes do not depend on the machine. A machine only sets what share of each resource a task uses, and
how many reads miss its page cache.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple, Self

import numpy as np

from ...._base.arrays import Floats, Ints
from ....cache import CheResult
from ....cluster import fullest
from ....cluster.load import busiest_of
from ....cluster.resources import ResourceDemand, total_demand
from ....stores.resources import PAGE_CACHE_SHARE
from ....workload import Popularity, Uniform, Workload
from ....workload.model import EarlierCaches
from ..design.design import Design
from ..design.kept_imbalance import kept_imbalance
from ..design.load_profiles import overall_read_fraction
from ..state.resources import (
    CACHE_SIZES_PER_DECADE,
    CPU,
    cpu_demand,
    io_resources,
    page_cache_misses,
    stored_bytes,
)
from ..state.state import State

TASKS = ResourceDemand._fields
COLD_TASKS = [TASKS.index("cold_read"), TASKS.index("cold_write")]
UNIT_DEMANDS = tuple(ResourceDemand(**{task: 1.0}) for task in TASKS)

MAX_PROBED_MIXES = 5
"""Mixes of tasks for which the busiest node is searched. Machines with other mixes are judged on those nodes."""


MAX_CACHED_SHARE = 1e6
"""The size of the page cache relative to the data, where either is unknown."""


class DiskUse(NamedTuple):
    """The use of the disks of several machines, whatever their page caches hold.

    Attributes
    ----------
    parts : mapping of str to float64[3, machines]
        By resource: the use if all data is in the page cache, and what reads and writes add if none is.
    cached_shares : float64[machines]
        The size of the page cache relative to the data of the fullest node.
    popularity : Popularity, optional
    hits : CheResult, optional
        Of the cache in front of the nodes.
    earlier_caches : tuple
        The caches of a system that the reads have missed.
    """

    parts: Mapping[str, Floats]
    cached_shares: Floats
    popularity: Popularity | None
    hits: CheResult | None
    earlier_caches: EarlierCaches = ()

    def factors(self, cached_shares: Floats) -> Floats:
        """Return what each part counts with page caches of some sizes: 1, and the miss ratios of reads and writes."""
        reads = _page_cache_misses(self.popularity, cached_shares, self.hits, self.earlier_caches)
        writes = _page_cache_misses(self.popularity, cached_shares, None)
        return np.array([np.ones_like(reads), reads, writes])


@dataclass(frozen=True, eq=False)
class MachineLoads:
    """What the tasks of a node use of each of several machines.

    Attributes
    ----------
    shares : mapping of str to float64[machines, tasks]
        By resource, the share of a node that one task per second uses if nothing is in the page cache. It is 0 where
        the limit is unknown.
    page_caches : float64[machines]
        Bytes; infinite where the memory is unknown.

    Examples
    --------
    >>> from scalemodel.plan import Model, Plan
    >>> plan = Plan.of(system="cassandra", workload={"rate": 20_000}, cluster={"nodes": 6, "machine": "i4i.xlarge"})
    >>> designs = [plan.design.on_machine(name) for name in ("i4i.xlarge", "i4i.2xlarge")]
    >>> state = Model(plan.design, plan.workload).under(20_000)
    >>> small, large = MachineLoads.of(designs, plan.workload).utilisation(state)
    >>> round(float(small / large), 2)
    2.0
    """

    shares: Mapping[str, Floats]
    page_caches: Floats

    @classmethod
    def of(cls, designs: Sequence[Design], workload: Workload) -> Self:
        """Read the hardware of designs that differ in nothing else."""
        popularity = workload.popularity
        uncached_workload = workload if popularity is None else replace(workload, popularity=Uniform(popularity.n))
        plain_operations = ResourceDemand(read=1.0, write=designs[0].tables.writes.cost)
        shares = {CPU: np.zeros((len(designs), len(TASKS)))}
        for index, design in enumerate(designs):
            shares[CPU][index] = (cpu_demand(design, workload) or plain_operations).scaled(1 / design.speed)
            for resource in io_resources(design, uncached_workload, data_share=math.inf):
                if resource.checked:
                    if resource.name not in shares:
                        shares[resource.name] = np.zeros_like(shares[CPU])
                    shares[resource.name][index] = resource.shares()
        memories = np.array([design.node.usable_memory or math.inf for design in designs])
        return cls(shares, PAGE_CACHE_SHARE * memories)

    def only(self, machines: Ints) -> Self:
        """Return some of the machines."""
        return type(self)({name: shares[machines] for name, shares in self.shares.items()}, self.page_caches[machines])

    def nodes_if_even(self, state: State) -> Floats:
        """Return the fully used nodes that a load needs with perfect balance, and with all data in the page cache."""
        read_fraction = overall_read_fraction(state.model.design, state.model.workload)
        rates = state.rate * read_fraction * (1 - state.hit_ratio), state.rate * (1 - read_fraction)
        tasks = np.array([total_demand(state.model.design.tables, demand, *rates) for demand in UNIT_DEMANDS])
        tasks[COLD_TASKS] = 0.0
        return np.max([shares @ tasks for shares in self.shares.values()], axis=0)

    def utilisation(self, state: State, confidence: float = 0.5, *, disk_reads: bool = True) -> Floats:
        """Return what `State.utilisation_in` would be on each machine. The result is never higher, and rarely lower.

        Parameters
        ----------
        state : State
            Of the cluster on any of the machines.
        confidence : float
        disk_reads : bool
            Whether misses of the page cache count. Without them, the result falls at most in proportion to the nodes.
        """
        return np.array([*self.by_resource(state, confidence, disk_reads=disk_reads).values()]).max(axis=0)

    def by_resource(self, state: State, confidence: float = 0.5, *, disk_reads: bool = True) -> dict[str, Floats]:
        """Return `utilisation` for each resource, CPU first. Far below the bottleneck, it is that of the mean node.

        All machines lose the node that is worst for the machine with the highest use of the resource.
        """
        task_factors = np.ones((len(self.page_caches), len(TASKS)))
        task_factors[:, COLD_TASKS] = self._miss_ratios(state) if disk_reads else 0.0
        highest_use = np.zeros(len(self.page_caches))
        uses = {}
        for name, uncached_shares in self.shares.items():
            shares = uncached_shares * task_factors * kept_imbalance(state.model.design, name, state.lost)
            resource_use = _use_above(state, shares, highest_use, confidence)
            highest_use = np.maximum(highest_use, resource_use)
            uses[name] = state.rate * resource_use
        return uses

    def hottest_key(self, state: State) -> Floats:
        """Return a lower bound of the utilisation due to the hottest key, which more nodes do not reduce."""
        highest_use = np.zeros(len(self.page_caches))
        for task, demand in enumerate(UNIT_DEMANDS):
            shares = np.max([shares[:, task] for shares in self.shares.values()], axis=0)
            if task not in COLD_TASKS and shares.any():
                hottest = min(profile.hottest for profile in state._loads.profiles_of(demand))
                highest_use = np.maximum(highest_use, shares * hottest)
        return state.rate * highest_use

    def disk_use(self, state: State, confidence: float = 0.5) -> DiskUse:
        """Return the parts of the resources that depend on the page cache."""
        disk_shares = {name: shares for name, shares in self.shares.items() if shares[:, COLD_TASKS].any()}
        cached_uses = replace(self, shares=disk_shares).by_resource(state, confidence, disk_reads=False)
        cold_loads = [
            state.rate * busiest_of(state._loads.profiles_of(UNIT_DEMANDS[task]), confidence)
            for task in (COLD_TASKS if disk_shares else ())
        ]
        parts = {
            name: np.vstack([cached_uses[name], (shares[:, COLD_TASKS] * cold_loads).T])
            for name, shares in disk_shares.items()
        }
        workload = state.model.workload
        return DiskUse(parts, self._cached_shares(state), workload.popularity, state.hits, workload._earlier_caches)

    def _cached_shares(self, state: State) -> Floats:
        design = state.model.design
        total_bytes = stored_bytes(design, state.model.workload)
        if total_bytes is None:
            return np.full(len(self.page_caches), MAX_CACHED_SHARE)
        return np.minimum(self.page_caches / (total_bytes * fullest(design.tables)), MAX_CACHED_SHARE)

    def _miss_ratios(self, state: State) -> Floats:
        """Return the page cache's miss ratios of reads and of writes, ``float64[machines, 2]``."""
        miss_ratios = np.zeros((len(self.page_caches), 2))
        caches_by_task = (state.hits, state.model.workload._earlier_caches), (None, ())
        for column, (task, caches) in enumerate(zip(COLD_TASKS, caches_by_task, strict=True)):
            if any(shares[:, task].any() for shares in self.shares.values()):
                popularity = state.model.workload.popularity
                miss_ratios[:, column] = _page_cache_misses(popularity, self._cached_shares(state), *caches)
        return miss_ratios


def _page_cache_misses(
    popularity: Popularity | None, cached_shares: Floats, hits: CheResult | None, earlier: EarlierCaches = ()
) -> Floats:
    """Return `page_cache_misses` for many sizes, from the same grid."""
    cached_shares = np.minimum(cached_shares, 1.0)
    if popularity is None:
        return np.zeros_like(cached_shares)
    grid_steps = np.unique(np.floor(CACHE_SIZES_PER_DECADE * np.log10(cached_shares)))
    grid = [10 ** (step / CACHE_SIZES_PER_DECADE) for step in np.union1d(grid_steps, grid_steps + 1).tolist()]
    if isinstance(popularity, Uniform) and (hits is not None or earlier):  # its curve has a bend between grid points
        grid = np.unique(cached_shares).tolist()
    return np.interp(cached_shares, grid, [page_cache_misses(popularity, size, hits, earlier) for size in grid])


def _use_above(state: State, shares: Floats, floor: Floats, confidence: float) -> Floats:
    """Return the busiest node's use of a resource on each machine, or the mean node's if no node can exceed `floor`."""
    tasks = np.flatnonzero(shares.any(axis=0))
    if not len(tasks):
        return np.zeros(len(shares))
    task_shares = shares[:, tasks]
    largest_demand = ResourceDemand(*shares[shares.sum(axis=1).round(15).argmax()].tolist())
    losses_by_task = [state._loads.profiles_of(UNIT_DEMANDS[task], worst_for=largest_demand) for task in tasks]
    use: Floats = (task_shares @ [[loss.mean for loss in losses] for losses in losses_by_task]).max(axis=1)
    may_exceed = task_shares @ [max(loss.most.max() for loss in losses) for losses in losses_by_task] > floor
    if may_exceed.any():
        task_loads = np.array([np.hstack([loss.loads for loss in losses]) for losses in losses_by_task])
        use[may_exceed] = _busiest(task_shares[may_exceed], task_loads, confidence)
    return use


def _busiest(shares: Floats, task_loads: Floats, confidence: float) -> Floats:
    """Return a quantile over the placements of the busiest node's use of one resource, for each machine.

    Parameters
    ----------
    shares : float64[machines, tasks]
    task_loads : float64[tasks, placements, nodes]
        The nodes after each of several losses may stand side by side.
    confidence : float
    """
    task_count, placements, nodes = task_loads.shape
    totals = shares.sum(axis=1)
    machine_mixes = shares / totals[:, None]
    mix_keys = np.round(machine_mixes @ np.sqrt(np.arange(task_count)), 12)
    _, first_machines, mix_of_machine = np.unique(mix_keys, return_index=True, return_inverse=True)
    mixes = machine_mixes[first_machines]
    if len(mixes) > MAX_PROBED_MIXES and nodes > MAX_PROBED_MIXES:
        probes = mixes[np.linspace(0, len(mixes) - 1, MAX_PROBED_MIXES).round().astype(int)]
        busiest_nodes = np.tensordot(probes, task_loads, 1).argmax(axis=2)
        loads_by_node = task_loads[:, np.arange(placements), busiest_nodes]
    else:
        loads_by_node = task_loads.transpose(0, 2, 1)
    busiest_loads = np.tensordot(mixes, loads_by_node, 1).max(axis=1)
    rank = round(confidence * (placements - 1))
    return totals * np.partition(busiest_loads, rank, axis=1)[mix_of_machine, rank]
