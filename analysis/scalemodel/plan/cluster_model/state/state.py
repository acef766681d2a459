"""The utilisation, latency, availability and cost of a design under a workload, in any situation."""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import zip_longest
from typing import cast

import numpy as np

from ...._base.mapping import without_none
from ....cache import CheResult, ExpiringResult
from ....cluster import Band, Cluster, ClusterLatency, Loaded, Profile, fullest
from ....cluster.load import busiest_of
from ....cluster.loaded import worst_cases
from ....cluster.resources import ResourceDemand, busiest_resource, resource_profile, stays_below_cpu
from ....latency import Constant, Latency
from ....stores.quotas import QuotaUse
from ....workload import ObjectSize, Popularity, Workload
from ..design.connections import CONNECTIONS, POOL
from ..design.design import Design
from ..design.extra_calls import SINGLE_CALLS, CallLoad, SteadyCalls, settled_load
from ..design.failures import Lost
from ..design.kept_imbalance import kept_imbalance
from ..design.load_profiles import FailureProfiles, overall_read_fraction
from .cache_hits import CacheLoad, cache_hits, observed_hits
from .connection_load import ConnectionLoad, missing_connection_keys
from .consistency import stale_share_of_tables
from .costs import costs_of, volume_cost
from .hot_keys import KnownKeys
from .key_availability import unavailable, yearly_unavailability
from .resources import (
    CPU,
    DATABASE_SIZE,
    DISK_SPACE,
    MEMORY,
    PARTITION_THROUGHPUT,
    SLOWEST_SUPPLY,
    STATIC_QUOTAS,
    Resource,
    cpu_demand,
    io_resources,
    missing_resource_keys,
    nodes_if_even,
    quota_amounts,
    quota_uses,
    stored_bytes,
)
from .split_partitions import is_fully_split, split_further, with_further_splits
from .through_cache import ThroughCache

NEGLIGIBLE_SHARE = 1e-6
"""Share of the keys without a quorum that counts as none."""


@dataclass(frozen=True, eq=False)
class Model:
    """A design under a workload.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> design = Design(nodes=36, capacity=15_000, zones=3)
    >>> model = Model(design, Workload(150_000, 0.7, Zipf(400_000_000, 0.99)))
    >>> f"{model.under(150_000).utilisation.median:.0%}, and {model.under(150_000, 'zone').utilisation.median:.0%}"
    '100%, and 130%'
    """

    design: Design
    workload: Workload

    def under(self, rate: float, lost: Lost | None = None, cold: bool = False) -> "State":
        """Return the state at a request rate, with something down or with a cold cache."""
        return State(self, rate, lost, cold or self.design.cache is None)

    @cached_property
    def popularity(self) -> Popularity | None:
        """The popularity of all keys, those that the plan knows by name included."""
        popularity = self.workload.popularity
        hot_shares = tuple(filter(None, self.design.hot_keys.values()))
        return popularity if popularity is None or not hot_shares else KnownKeys(hot_shares, popularity)

    @property
    def hottest(self) -> float:
        """Share of the requests for the hottest key; 0 where that is not known."""
        popularity = self.popularity
        hot_count = len(self.design.hot_keys)
        return 0.0 if popularity is None else float(np.max(popularity.pmf(np.arange(min(hot_count + 1, popularity.n)))))

    def hits(self, rate: float) -> CheResult | None:
        """Return the cache hits at a request rate; None without a cache or without reads."""
        load = self._cache_load(rate)
        return None if load is None else cache_hits(load, observed_hits(self.design))

    def _cache_load(self, rate: float) -> CacheLoad | None:
        workload = self.workload
        cache = self.design.cache
        if cache is None or self.popularity is None or not workload.read_fraction:
            return None
        size = workload.object_size
        return CacheLoad(
            cache=cache,
            popularity=self.popularity,
            read_fraction=1 - (1 - workload.read_fraction) / self.seen,
            rate=rate * self.seen if self.expires else 1.0,
            object_size=size if cache.by == "bytes" and isinstance(size, ObjectSize) else None,
        )

    @property
    def seen(self) -> float:
        """Share of all requests that the cache of one region sees: the reads there, and every write."""
        read_fraction = self.workload.read_fraction
        return 1 - read_fraction + read_fraction / max(len(self.design.regions), 1)

    @property
    def expires(self) -> bool:
        """Whether cache entries expire, in which case the hit ratio depends on the request rate."""
        return self.design.cache is not None and self.design.cache.ttl < math.inf

    @property
    def _reacts_to_latency(self) -> bool:
        """Whether hedges or retries make the load of the nodes grow faster than the request rate."""
        return self.design.clients is not None and self.design.clients._reacts_to_latency

    def _with_call_load(self, load: CallLoad = SINGLE_CALLS) -> "Model":
        """Return the model with a fixed load from hedges and retries; by default, none."""
        clients = self.design.clients
        if clients is None or not clients._reacts_to_latency:
            return self
        return Model(replace(self.design, clients=replace(clients, _fixed_load=load)), self.workload)

    def _with_timeouts(self, downtime: float | None, rate: float, lost: Lost | None = None) -> float | None:
        """Add the requests that time out at a mean rate to an unavailability."""
        clients = self.design.clients
        if downtime is None or clients is None or clients._timeout is None:
            return downtime
        state = self.under(rate, lost)
        return downtime + (1 - downtime) * state._calls.failed_share(state._call_load.granted)

    def clients_can_leave(self, rate: float | None = None) -> bool:
        """Return whether the other regions carry the load of one that can fail; by default, the highest load."""
        failures = self.design.risks.failures
        if len(self.design.regions) < 2 or failures is None or "region" not in failures.levels:
            return False
        load = self.workload.load
        if rate is None:
            rate = max([load.peak(), *(times * load.mean() for times in self.workload.events.values())])
        return Model(split_further(self.design), self.workload).under(rate, "region").utilisation.median <= 1

    @property
    def unavailability(self) -> tuple[float, float] | None:
        """The read and write unavailability of the worst key, due to failures and failovers."""
        return unavailable(self.design, None, can_leave=self.clients_can_leave())

    @property
    def yearly_unavailability(self) -> float | None:
        """The unavailability by which the design is judged. It includes timeouts at the mean load, but no overload."""
        downtime = yearly_unavailability(self.design, self.workload.read_fraction, can_leave=self.clients_can_leave())
        return self._with_timeouts(downtime, self.workload.load.mean())

    @property
    def cost(self) -> float | None:
        """The total yearly cost; None if the node price is unknown."""
        return None if self.costs is None else math.fsum(self.costs.values())

    @cached_property
    def costs(self) -> dict[str, float] | None:
        """The yearly cost by part."""
        hits = self.hits(self.workload.load.mean())
        return costs_of(self.design, self.workload, hits)

    @property
    def volumes(self) -> float:
        """The yearly cost of network volumes for the data, on machines without local disks."""
        return volume_cost(self.design, self.workload)

    @property
    def disks(self) -> float | None:
        """The number of disks that all replicas fill; None if the data size or disk size is unknown."""
        total_bytes = stored_bytes(self.design, self.workload)
        disk = self.design.disk
        return None if total_bytes is None or disk is None else total_bytes / (disk * self.design.placing.usable_share)

    @property
    def disk_use(self) -> float | None:
        """Disk usage of the fullest node, or None if it is unknown."""
        return None if self.disks is None else self.disks * self._fullest_share

    @cached_property
    def _fullest_share(self) -> float:
        return fullest(self.design.tables) * kept_imbalance(self.design, DISK_SPACE)

    @property
    def fullest_disk(self) -> float | None:
        """The disk usage of the fullest node after data growth until the last one-off event."""
        return None if self.disk_use is None else self.disk_use * self.workload.data_growth

    @property
    def space(self) -> str:
        """The resource that holds the data: "memory" or "disk space"."""
        return MEMORY if self.design.placing.in_memory else DISK_SPACE

    @property
    def largest_node(self) -> float | None:
        """Bytes on the fullest node at the last one-off event; None if unknown."""
        total_bytes = stored_bytes(self.design, self.workload)
        return None if total_bytes is None else total_bytes * self._fullest_share * self.workload.data_growth

    @cached_property
    def amounts(self) -> Mapping[str, float]:
        """What counts against each size limit or quota, by the key of the limit."""
        hits = self.hits(self.workload.load.peak()) if self.design.placing.partition else None
        return quota_amounts(self.design, self.workload, self.largest_node, 1.0 if hits is None else hits.miss_ratio)

    @cached_property
    def closest_quota(self) -> QuotaUse | None:
        """The fixed or stated limit of which the largest share is used; None if none applies."""
        uses = [use for use in quota_uses(self.design, self.amounts) if use.key not in STATIC_QUOTAS or use.share > 1]
        return max(uses, key=lambda use: use.share, default=None)

    @property
    def quota_use(self) -> float | None:
        """The used fraction of `closest_quota`."""
        return None if self.closest_quota is None else self.closest_quota.share

    @property
    def database_use(self) -> float | None:
        """Share of the store's size limit that the largest node uses; None without such a limit."""
        limit = self.design.placing.max_data
        return None if limit is None or self.largest_node is None else self.largest_node / limit

    @cached_property
    def unchecked(self) -> Mapping[str, tuple[str, ...]]:
        """The resources that cannot be checked, each with the keys that the plan lacks for it."""
        return missing_resource_keys(self.design, self.workload) | missing_connection_keys(self.design)

    def nodes_if_even(self, rate: float, limit: float) -> float:
        """Return the nodes needed at a rate with perfect balance, which is a lower bound."""
        return nodes_if_even(self.design, self.workload, self.hits(rate), rate, limit)

    @property
    def recovery(self) -> float | None:
        """Seconds until requests are served again after an outage at peak; None if the design has no clients."""
        return None if self.after_stall is None else self.after_stall[0]

    @cached_property
    def after_stall(self) -> tuple[float, str] | None:
        """The recovery time and its explanation."""
        if self.design.clients is None:
            return None
        if self.design.placing.partition:
            return 0.0, "The provider rejects calls above its limits, so an outage leaves no backlog"
        peak, saturation_rate, service = self.at_peak
        if math.isinf(saturation_rate):
            return 0.0, "No request reaches the nodes"
        if self._reacts_to_latency and peak < saturation_rate and self.under(peak).utilisation.median >= 1:
            return math.inf, "Hedges or retries overload the nodes even without an outage"
        return self.design.clients.after_stall(saturation_rate, peak, service)

    @property
    def at_peak(self) -> tuple[float, float, float]:
        """The peak rate, the rate that saturates the busiest node, and the mean response time without queueing."""
        peak = self.workload.load.peak()
        latency = self.design.latency
        seconds = 0.005 if latency.read is None else latency.read.mean() * latency._observed_stretch
        utilisation = self._with_call_load().under(peak).utilisation.median
        return peak, peak / utilisation if utilisation else math.inf, seconds


@dataclass(frozen=True, eq=False)
class State:
    """A design under a load.

    Attributes
    ----------
    model : Model
    rate : float
        Requests per second.
    lost : str or tuple of str, optional
        The failure: "node", "zone" or "region" for the worst one, a name, or a tuple of these.
    cold : bool
        Whether the cache is cold.
    layout : Cluster, optional
        Nodes and shards to use instead of the design's own, in order to compare placements.
    """

    model: Model = field(repr=False)
    rate: float
    lost: Lost | None = None
    cold: bool = False
    layout: Cluster | None = field(default=None, repr=False)
    _min_placements: int = field(default=1, repr=False)

    @cached_property
    def hits(self) -> CheResult | None:
        """The cache hits."""
        return None if self.cold else self.model.hits(self.rate)

    @property
    def hit_ratio(self) -> float:
        """Share of the reads that the cache answers."""
        return 0.0 if self.hits is None else self.hits.hit_ratio

    @cached_property
    def io_resources(self) -> tuple[Resource, ...]:
        """The network and disk resources of the fullest node, with what is known of their demand and supply."""
        design = self.model.design
        if design.node.machine is None and not any(design.node.limits):
            return ()
        resources = io_resources(design, self.model.workload, fullest(self.layout or design.tables), self.hits)
        return tuple(use._replace(demand=self._with_kept_imbalance(use.name, use.demand)) for use in resources)

    def _with_kept_imbalance(self, resource: str, demand: ResourceDemand | None) -> ResourceDemand | None:
        return demand and demand.scaled(kept_imbalance(self.model.design, resource, self.lost))

    @cached_property
    def _failure(self) -> FailureProfiles:
        design = self.model.design
        workload = self.model.workload
        return FailureProfiles(
            design,
            self.layout or design.tables,
            self.lost,
            workload.popularity,
            workload.read_fraction,
            self.hits,
            self._min_placements,
        )

    @property
    def _operations(self) -> tuple[Profile, ...]:
        """The operations of the nodes, after each loss that may be the worst."""
        return self._failure.all

    @cached_property
    def connections(self) -> ConnectionLoad:
        """The calls in flight, against the pools and the connection limit."""
        reads = overall_read_fraction(self.model.design, self.model.workload)
        return ConnectionLoad(self.model.design, self._operations, self.rate, reads * (1 - self.hit_ratio), 1 - reads)

    @cached_property
    def _call_load(self) -> CallLoad:
        """The load from hedges and retries."""
        model = self.model
        if not model._reacts_to_latency:
            return (model.design.clients and model.design.clients._fixed_load) or SINGLE_CALLS
        return settled_load(lambda load: replace(self, model=model._with_call_load(load))._calls.load)

    @property
    def _calls(self) -> SteadyCalls:
        clients = self.model.design.clients
        assert clients is not None
        return SteadyCalls(clients.policy, clients._timeout, self.cases)

    def _profiles_of(self, demand: ResourceDemand, worst_for: ResourceDemand | None = None) -> tuple[Profile, ...]:
        return tuple(resource_profile(operations, demand, worst_for) for operations in self._operations)

    def busiest_use(self, demand: ResourceDemand) -> float:
        """Return how much of a resource the busiest node uses per second, in the unit of the demand."""
        return self.rate * busiest_of(self._profiles_of(self._call_load.applied_to(demand)))

    @cached_property
    def _cpu_demand(self) -> ResourceDemand | None:
        return self._with_kept_imbalance(CPU, cpu_demand(self.model.design, self.model.workload))

    @cached_property
    def _io_demands(self) -> Mapping[str, ResourceDemand]:
        """The demand on each network and disk resource that is checked, scaled so that supply is the design's speed."""
        speed = self.model.design.speed
        return {resource.name: resource.shares().scaled(speed) for resource in self.io_resources if resource.checked}

    def _profiles_with(self, io_demands: Mapping[str, ResourceDemand]) -> Mapping[str, tuple[Profile, ...]]:
        """Return the profiles of the CPU, of some other resources, and of the pool if it limits the calls."""
        design = self.model.design
        base_resource = PARTITION_THROUGHPUT if design.placing.partition else CPU
        calls = self._call_load
        profiles = {base_resource: tuple(calls.of_operations(load, self._cpu_demand) for load in self._operations)}
        profiles |= {name: self._profiles_of(calls.applied_to(demand)) for name, demand in io_demands.items()}
        return profiles | ({POOL: self.connections.pool_profiles()} if design.connections.limits_calls else {})

    @cached_property
    def _by_resource(self) -> Mapping[str, tuple[Profile, ...]]:
        """The profiles of each resource that requests use, CPU first."""
        return self._profiles_with(self._io_demands)

    @cached_property
    def _contenders(self) -> Mapping[str, tuple[Profile, ...]]:
        """The profiles of the resources that can be the busiest on some node, CPU first."""
        demands = {
            name: demand
            for name, demand in self._io_demands.items()
            if not stays_below_cpu(demand, self._cpu_demand, self._operations[0])
        }
        return self._profiles_with(demands)

    def _under_load(self, profiles: Iterable[Profile], node_profiles: Iterable[Profile] = ()) -> tuple[Loaded, ...]:
        design = self.model.design
        latency = design.latency
        hedge = design.clients._hedge(self._call_load.granted) if design.clients else None
        if hedge and design.tables.reads.coordinated and design.consistency.reads == "EACH_QUORUM":
            hedge = hedge._replace(share=0.0)  # it adds load, but a coordinator never asks a spare at this level
        cases = [
            Loaded(
                load,
                self.rate,
                design.speed,
                latency.read,
                latency.write,
                contention=latency.contention,
                node_profile=node_load,
                _hedge=hedge,
            )
            for load, node_load in zip_longest(profiles, node_profiles)
        ]
        return worst_cases(cases, kept=len(self._failure.worst))

    def _node_loads(self, profiles: Iterable[Profile], node_profiles: Iterable[Profile] = ()) -> tuple[Loaded, ...]:
        """Return `_under_load` after the splits that a provider makes beyond the modelled partitions."""
        cases = self._under_load(profiles, node_profiles)
        return tuple(map(with_further_splits, cases)) if is_fully_split(self.model.design) else cases

    @cached_property
    def cases(self) -> tuple[Loaded, ...]:
        """The nodes under this load, after each loss that may be the worst; the busiest first.

        Each node is as busy as its busiest resource.
        """
        profiles = map(busiest_resource, zip(*self._contenders.values(), strict=True))
        cases = self._node_loads(profiles, self._without_pool if POOL in self._contenders else ())
        return self.connections.waiting_for_pool(cases) if self.bottleneck == POOL else cases

    @property
    def _without_pool(self) -> Iterable[Profile]:
        """The load of each node's own busiest resource, after each loss."""
        resources = (profiles for name, profiles in self._contenders.items() if name != POOL)
        return map(busiest_resource, zip(*resources, strict=True))

    @property
    def _node_utilisation(self) -> float:
        """Utilisation of the busiest node, whatever that of its connection pool is."""
        return self._node_loads(self._without_pool)[0].utilisation.median

    @property
    def operations(self) -> Loaded:
        """The nodes under this load if only the number of their operations counted."""
        return self._under_load(self._operations)[0]

    @property
    def cpu(self) -> Loaded:
        """The nodes under this load by their CPU alone, which is what monitoring and autoscalers see."""
        return self._under_load(next(iter(self._contenders.values())))[0]

    @cached_property
    def resources(self) -> Mapping[str, float]:
        """Utilisation of each resource on the node where it is highest; those that cannot be checked are left out."""
        model = self.model
        utilisations = {}
        for name, profiles in self._by_resource.items():
            utilisations[name] = self._node_loads(profiles)[0].utilisation.median
        space_use = {model.space: model.fullest_disk, DATABASE_SIZE: model.database_use}
        shares = space_use | {CONNECTIONS: self.connections.shown_share}
        return utilisations | without_none(shares)

    @property
    def bottleneck(self) -> str:
        """The busiest of the resources that grow with the request rate."""
        return max(self._contenders, key=lambda name: busiest_of(self._contenders[name]))

    @property
    def named_bottleneck(self) -> str:
        """The bottleneck where several resources are checked; empty where a node has only its one speed."""
        return self.bottleneck if self._io_demands or POOL in self._contenders else ""

    @property
    def unknown_bottleneck(self) -> str:
        """A resource whose limit is unknown, and which would be the bottleneck on a slow machine; empty if none."""
        for resource in self.io_resources:
            if resource.demand is not None and resource.lacks_supply:
                demand = resource.shares(SLOWEST_SUPPLY[resource.name]).scaled(self.model.design.speed)
                if self._under_load(self._profiles_of(demand))[0].utilisation.median > self.utilisation.median:
                    return resource.name
        return ""

    @property
    def loaded(self) -> Loaded:
        """The nodes under this load, after the loss that leaves the busiest node."""
        return self.cases[0]

    @property
    def utilisation(self) -> Band:
        """Utilisation of the busiest resource of the busiest node, over random hot key placements."""
        return self.loaded.utilisation

    def utilisation_in(self, confidence: float) -> float:
        """Return a quantile of that utilisation over the placements of hot keys; at 0.5, the median."""
        return max(case.profile.busiest_in(confidence) * case.rate / case.capacity for case in self.cases)

    @cached_property
    def reads(self) -> Latency | None:
        """Read latency, including cache hits."""
        return self._slowest("reads")

    def _with_cache(self, node_latency: ClusterLatency) -> ClusterLatency | ThroughCache:
        """Return the latency of reads through the cache, if there is one. A cold cache still adds its lookup time."""
        design = self.model.design
        if design.cache is None:
            return node_latency
        return ThroughCache(design.latency.hit or Constant(0.0), self.hit_ratio, node_latency)

    def _judged_latencies(self, side: str) -> list[ClusterLatency | ThroughCache]:
        """Return the latency of "reads" or "writes" for each table and loss. A target applies to all of them."""
        latencies = [latency for case in self.cases if (latency := getattr(case, side)) is not None]
        return list(map(self._with_cache, latencies)) if side == "reads" else latencies

    def latencies_from(self, side: str, region: int) -> list[ClusterLatency | ThroughCache]:
        """Return the latency of "reads" or "writes" from a region, after each loss that leaves it with clients."""
        cases = [case for case in self.cases if case.profile.cluster.clients[region] > 0]
        if side == "writes":
            return [latency for case in cases if (latency := case.writes_from(region)) is not None]
        return [self._with_cache(latency) for case in cases if (latency := case.reads_from(region)) is not None]

    @cached_property
    def writes(self) -> ClusterLatency | None:
        """Write latency, until enough replicas have acknowledged the write."""
        return cast("ClusterLatency | None", self._slowest("writes"))

    def _slowest(self, side: str, region: int = 0) -> ClusterLatency | ThroughCache | None:
        """Return the latency of the table and the loss with the highest p99; by default, where targets are judged."""
        latencies = (self.latencies_from(side, region) if region else []) or self._judged_latencies(side)
        if len(latencies) < 2:
            return next(iter(latencies), None)
        return max(latencies, key=lambda latency: latency._interpolated_quantile(np.array([0.01])).item())

    @cached_property
    def unanswered(self) -> float:
        """Share of the reads or of the writes, whichever is more, that get no response.

        These requests have lost their quorum or wait at an overloaded node.
        """
        read_fraction = overall_read_fraction(self.model.design, self.model.workload)
        worst_share = self.without_quorum
        for case in self.cases:
            if case.reads is not None and read_fraction > 0:
                worst_share = max(worst_share, (1 - self.hit_ratio) * case.reads.unserved)
            if case.writes is not None and read_fraction < 1:
                worst_share = max(worst_share, case.writes.unserved)
        return worst_share

    @property
    def without_quorum(self) -> float:
        """Fraction of the keys without a read or write quorum."""
        read_fraction = overall_read_fraction(self.model.design, self.model.workload)
        reads, writes = (max(profile.unserved[side] for profile in self._operations) for side in (0, 1))
        share = max(reads if read_fraction > 0 else 0.0, writes if read_fraction < 1 else 0.0, 0.0)
        return share if share < 1 - 1e-12 else 1.0  # a sum over shards may be off by its rounding

    @property
    def availability(self) -> float | None:
        """The share of the requests for the worst key that are served under this load, which overload lowers."""
        return None if self.uptime is None else self.uptime * (1 - self.unanswered)

    @property
    def uptime(self) -> float | None:
        """The availability of the worst key in this situation, without overload. The target applies to it."""
        model = self.model
        can_leave = model.clients_can_leave(self.rate)
        downtime = yearly_unavailability(model.design, model.workload.read_fraction, self.lost, can_leave=can_leave)
        load = model.workload.load
        mean_rate = max(min(load.mean(), self.rate), self.rate / load.peak_to_mean)  # of a day with this peak
        unavailability = model._with_timeouts(downtime, mean_rate, self.lost)
        if unavailability is None:
            return None
        return 0.0 if self.lost and self.without_quorum > NEGLIGIBLE_SHARE else 1 - unavailability

    def stale_reads(self, after: float) -> float | None:
        """Return the share of the reads that miss a write of a given age; None where it cannot be known."""
        stale_at_nodes = stale_share_of_tables(self.model.design, self.cases, after)
        hits = self.hits
        if hits is None or stale_at_nodes is None:
            return stale_at_nodes
        stale_hits = 0.0
        miss_ratio = hits.miss_ratio
        if isinstance(hits, ExpiringResult):
            stale_hits, miss_ratio = hits.after_write(after * self.rate * self.model.seen)
        return stale_hits + miss_ratio * stale_at_nodes
