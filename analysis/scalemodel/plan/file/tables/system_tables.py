"""The tables of a file with [requests], and the system that they describe."""

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Annotated, Any, Literal, get_args

from pydantic import AfterValidator, ConfigDict, Discriminator, Field, Tag

from ...._values.amount import KEY_PLACEHOLDER
from ....errors import InputError
from ....failures import USUAL_OVERDISPERSION, USUAL_ZONE
from ....services.components import Level, Part, Regions, Request, System
from ....services.passed_keys import with_passed_keys
from ....services.queue_rules import QueueRules
from .cluster import TripTable
from .components import (
    COMPONENT_TABLES,
    CacheComponentTable,
    Calls,
    ComponentTable,
    QueueTable,
    Rate,
    ServiceTable,
    TargetKeys,
    steps_of,
)
from .events import EventTable, timed_events, tolerated_during, with_events
from .limits import MAX_REGIONS
from .round_trips import default_round_trips
from .system_connections import with_connections
from .timeline import DataHistoryTable, Date, GrowthTable, HistoryTable, Months, Timeline
from .tolerated import Tolerated
from .values import Count, Down, Growth, Price, Share, StrictTable, TextOrData, Times, Whole, Within
from .vendor_queues import VendorQueueTable

SERVICE_NODE_DOWN = 1e-3
"""Default unavailability of a node in a system. A store that names its `system` has the default of that store."""


class RequestTable(TargetKeys):
    """A type of request: its rate, its entry service, and the calls that it causes."""

    rate: Rate | None = None
    users: Whole | None = None
    think_time: Within | None = None
    service: str
    calls: Calls = Field(default_factory=list)

    def build(self, name: str, stores: Collection[str]) -> Request:
        """Return the type of request."""
        table_key = f"requests.{name}"
        if self.rate is None and self.users is None:
            raise InputError(
                f"{table_key} has neither rate nor users: set the requests per second, such as rate = 100, or "
                "the concurrent users, such as users = 40"
            )
        if self.rate is not None and self.users is not None:
            raise InputError(f"{table_key} has both rate and users: remove rate, which follows from the users")
        if self.think_time is not None and self.users is None:
            raise InputError(f"{table_key} has a think_time but no users: set users instead of rate")
        calls = steps_of(self.calls, stores)
        think_time = self.think_time or 0.0
        return Request(
            name=name,
            rate=self.rate or 0.0,
            service=self.service,
            calls=calls,
            targets=self.targets,
            users=self.users,
            think_time=think_time,
        )


class SystemLoadTable(StrictTable):
    """Settings that apply to all requests."""

    peak: Times = 1.0
    growth: Growth | GrowthTable = 0.0
    history: TextOrData | HistoryTable | None = None
    data_history: TextOrData | DataHistoryTable | None = None
    as_of: Date | None = None
    regions: dict[str, Share] = Field(default_factory=dict)  # share of the requests by region; equal by default


class SystemTargetsTable(StrictTable):
    """Targets of every component, and of the whole."""

    utilisation: Share | None = None
    disk: Share | None = None
    availability: Share | None = None
    cost: Price | None = None
    lead_time: Months | None = None
    confidence: Share | None = None
    tolerate: Tolerated = ()


class SystemExploreTable(StrictTable):
    """How a search sizes the system. Every other key names a key of a component, and has the values to try."""

    model_config = ConfigDict(extra="allow")

    horizon: Months | None = None


class SystemRisksTable(StrictTable):
    """The unavailability of nodes, zones and regions, and how often leaders are replaced."""

    down: dict[Literal["node", "zone", "region"], Down] = Field(default_factory=dict)  # or the uptime, as in an SLA
    overdispersion: Count = USUAL_OVERDISPERSION
    failovers_per_year: Count | None = None

    @property
    def all_down(self) -> dict[str, float]:
        """The probabilities of being down, with defaults filled in."""
        return {"node": SERVICE_NODE_DOWN, "zone": USUAL_ZONE} | dict(self.down)


def _queue_table_name(table: Any) -> str:
    """Return which table describes a queue: one with `system` has that vendor's limits."""
    return "VendorQueueTable" if isinstance(table, Mapping) and "system" in table else "QueueTable"


AnyQueue = Annotated[
    Annotated[QueueTable, Tag("QueueTable")] | Annotated[VendorQueueTable, Tag("VendorQueueTable")],
    Discriminator(_queue_table_name),
]


def _distinct(regions: tuple[str, ...]) -> tuple[str, ...]:
    if len(set(regions)) < len(regions):
        raise InputError("must name each region only once")
    if len(regions) > MAX_REGIONS:
        raise InputError(f"{KEY_PLACEHOLDER} must have at most {MAX_REGIONS} entries (got {len(regions):,})")
    return regions


class SystemTables(StrictTable):
    """The tables of a system."""

    title: Annotated[str, AfterValidator(lambda title: title.strip() or "This system")] = "This system"
    regions: Annotated[tuple[str, ...], AfterValidator(_distinct)] = ()
    round_trips: tuple[TripTable, ...] = ()
    requests: dict[str, RequestTable]
    services: dict[str, ServiceTable] = Field(default_factory=dict)
    caches: dict[str, CacheComponentTable] = Field(default_factory=dict)
    stores: dict[str, ComponentTable] = Field(default_factory=dict)
    queues: dict[str, AnyQueue] = Field(default_factory=dict)
    workload: SystemLoadTable = SystemLoadTable()
    targets: SystemTargetsTable = SystemTargetsTable()
    risks: SystemRisksTable = SystemRisksTable()
    events: dict[str, Times | EventTable] = Field(default_factory=dict)
    explore: SystemExploreTable = SystemExploreTable()
    alternatives: dict[str, dict[str, Any]] = Field(default_factory=dict)

    def timeline(self) -> Timeline:
        """Return the plan's timeline."""
        timeline = replace(
            Timeline.of(self.workload),
            lead_time=self.targets.lead_time,
            horizon=self.explore.horizon,
            confidence=self.targets.confidence,
        )
        return with_events(timeline, self.events, timeline.replacing(self.workload).get("peak", self.workload.peak))

    @property
    def _trips(self) -> dict[frozenset[str], float]:
        """The stated round trips, and the known ones between the other regions."""
        trips = {frozenset(trip["between"]): trip["seconds"] for trip in default_round_trips(self.regions)}
        stated_trips = sorted(self.round_trips, key=lambda trip: trip.seconds)  # the slower direction counts
        return trips | {frozenset(trip.between): trip.seconds for trip in stated_trips}

    @property
    def _regions(self) -> Regions:
        trips = self._trips
        rows = (tuple(trips.get(frozenset((start, end))) for end in self.regions) for start in self.regions)
        return Regions(self.regions, tuple(rows), self._client_shares)

    @property
    def _client_shares(self) -> tuple[float, ...]:
        shares = self.workload.regions
        if not shares:
            return ()
        if set(shares) - set(self.regions):
            names = ", ".join(self.regions) or "which has none"
            raise InputError(
                f"workload.regions must name the same regions as regions, {names} (got {', '.join(shares)})"
            )
        if not any(shares.values()):
            raise InputError("workload.regions gives no region any requests: set the share of at least one")
        return tuple(shares.get(region, 0.0) for region in self.regions)

    def _with_round_trip(self, part: Part) -> Part:
        """Add to a stretched queue the wait for its replicas in other regions."""
        if not isinstance(part.rules, QueueRules) or part.rules.clusters == part.regions:
            return part
        if len(self.regions) < part.regions:
            raise InputError(f"queues.{part.name} spans {part.regions} regions: name them in `regions`")
        trips = self._trips
        first_region, *other_regions = self.regions[: part.regions]
        if region_without_trip := next(
            (other for other in other_regions if frozenset((first_region, other)) not in trips), None
        ):
            raise InputError(
                f"queues.{part.name} needs the round trip between its regions: set round_trips = "
                f'[{{ between = ["{first_region}", "{region_without_trip}"], seconds = "70 ms" }}]'
            )
        trip_seconds = [trips[frozenset((first_region, other))] for other in other_regions]
        latency = part.latency + part.rules.queue.remote_wait(trip_seconds)
        return replace(part, latency=latency, rules=replace(part.rules, latency=latency))

    def build(self, stores_with_rules: Mapping[str, Part] = frozendict()) -> System:
        """Return the system that the tables describe, given its stores with rules of their own."""
        if not self.requests:
            raise InputError('[requests] is empty: add one, such as page = { rate = 100, service = "web" }')
        parts: dict[str, Part] = dict(stores_with_rules)
        stores = {*self.stores, *stores_with_rules}
        for kind, table in COMPONENT_TABLES.items():
            for name, component in getattr(self, table).items():
                if name in parts:
                    raise InputError(f"{table}.{name} has the same name as a {parts[name].kind}: rename one of them")
                if self.regions and "regions" not in component.model_fields_set:
                    component = component.model_copy(update={"regions": len(self.regions)})
                parts[name] = self._with_round_trip(component.build(name, kind, stores))
        for queue in [part for part in parts.values() if part.consumer and not part.partitions]:
            assert queue.consumer is not None
            if queue.consumer.to in parts:
                parts[queue.consumer.to] = parts[queue.consumer.to].routed("shared")
        parts |= {name: _with_handling_time(part, parts) for name, part in parts.items()}
        if (failovers := self.risks.failovers_per_year) is not None:
            parts |= {
                name: replace(part, rules=replace(part.rules, failovers_per_year=failovers))
                for name, part in parts.items()
                if isinstance(part.rules, QueueRules)
            }
        consumers = {part.consumer.to for part in parts.values() if part.consumer is not None}
        for table in ("services", "caches"):
            for name, component in getattr(self, table).items():
                if name in consumers and "routing" in component.model_fields_set:
                    raise InputError(
                        f"{table}.{name}.routing has no effect, because a consumer takes its messages from its queue: "
                        "remove it"
                    )
        for part in parts.values():
            if part.scale is not None and part.kind != "service" and part.name not in consumers:
                raise InputError(
                    f"{part.kind}s.{part.name}.scale applies only to services and to consumers of a queue: remove it"
                )
        requests = tuple(request.build(name, stores) for name, request in self.requests.items())
        tolerated_failures = self.targets.tolerate
        if self.workload.peak < 1:
            raise InputError(
                f"workload.peak must be at least 1, as a multiple of the mean (got {self.workload.peak:g})"
            )
        timeline = self.timeline()
        load = {"peak": self.workload.peak} | timeline.replacing(self.workload)
        load.setdefault("growth", timeline.yearly_growth(self.workload.growth))
        if "ingest" in load:
            raise InputError("workload.history of a system must count requests, but the file has bytes per second")
        if "rate" in load:
            requests = _scaled_to_rate(requests, load["rate"])
        events, years_until_event = timed_events(self.events, timeline, load["peak"], load["growth"])
        system = System(
            self.title,
            requests,
            parts,
            peak=load["peak"],
            events=events,
            growth=load["growth"],
            once=years_until_event,
            tolerate_during=tolerated_during(self.events),
            tolerate=(tolerated_failures,) if tolerated_failures in get_args(Level) else tolerated_failures,  # type: ignore[arg-type]
            utilisation=self.targets.utilisation,
            disk=self.targets.disk,
            availability=self.targets.availability,
            cost=self.targets.cost,
            down=self.risks.all_down,
            overdispersion=self.risks.overdispersion,
            _regions=self._regions,
        )
        return with_connections(with_passed_keys(system), self._pools)

    @property
    def _pools(self) -> dict[str, int | Mapping[str, int]]:
        """The `pool` key of each component that has one."""
        tables = (getattr(self, table).items() for table in COMPONENT_TABLES.values())
        return {
            name: pool for table in tables for name, component in table if (pool := getattr(component, "pool", None))
        }


def _with_handling_time(part: Part, parts: Mapping[str, Part]) -> Part:
    """Return a vendor's queue with the mean time that its consumer spends on a message."""
    if not isinstance(part.rules, QueueRules) or part.consumer is None or part.consumer.to not in parts:
        return part
    return replace(part, rules=replace(part.rules, handling=parts[part.consumer.to].latency.mean()))


def _scaled_to_rate(requests: tuple[Request, ...], rate: float) -> tuple[Request, ...]:
    """Return requests in the same mix, whose rates add up to that of a history."""
    total = sum(request.rate for request in requests)
    if not total or any(request.users for request in requests):
        raise InputError("workload.history counts requests, so every entry in [requests] needs a rate instead of users")
    return tuple(replace(request, rate=request.rate * rate / total) for request in requests)
