"""The round trips that the calls of a request make between regions, as seen from the region that receives it."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple, Protocol, runtime_checkable

from .burstiness import callers_first
from .components import Call, Level, Part, Rules, Steps, System


@runtime_checkable
class RegionalRules(Protocol):
    """The rules of a store that names its regions, and knows the round trips between them."""

    @property
    def region_names(self) -> Sequence[str]:
        """Its regions, in its own order."""

    def called_from(self, region: int) -> Rules:
        """Return the store with the latencies for callers in one of its regions; itself if it has them."""

    def detours(self, lost: tuple[Level, ...]) -> tuple[float, float]:
        """Return the mean seconds by which a read and a write take longer than from its first region."""


class _Crossing(NamedTuple):
    """A call from one region to another, by their positions."""

    callee: str
    start: int
    end: int


def seen_from(system: System, region: int) -> System:
    """Return a system whose calls have the round trips of the requests that arrive in a region.

    A call stays in its caller's region if the callee runs there, and otherwise goes to the callee's nearest region.
    """
    if region_count(system) == 1:
        return system
    places = _places(system, region)

    def with_trip(call: Call, caller: str) -> Call:
        _, start, end = _crossing(system, call.to, places[caller])
        trip = system._regions.trip(start, end) or 0.0
        return call if trip == call._trip else replace(call, _trip=trip)

    def with_trips(steps: Steps, caller: str) -> Steps:
        return tuple(tuple(with_trip(call, caller) for call in step) for step in steps)

    def placed(part: Part) -> Part:
        calls = with_trips(part.calls, part.name)
        consumer = part.consumer and with_trip(part.consumer, part.name)
        rules = part.rules
        if rules is not None and isinstance(rules, RegionalRules):
            rules = rules.called_from(_regions_of(system, part)[places[part.name]])
        is_same = calls == part.calls and consumer is part.consumer and rules is part.rules
        return part if is_same else replace(part, calls=calls, consumer=consumer, rules=rules)

    parts = {name: placed(part) for name, part in system.parts.items()}
    requests = tuple(replace(request, calls=with_trips(request.calls, request.service)) for request in system.requests)
    is_same = requests == system.requests and all(part is system.parts[name] for name, part in parts.items())
    return system if is_same else replace(system, requests=requests, parts=parts)


def region_count(system: System) -> int:
    """Return the number of regions, also of a system that names none."""
    return max([len(system._regions.names), *(part.regions for part in system.parts.values())])


def entry_regions(system: System, service: str) -> list[int]:
    """Return the positions of the regions in which a component receives requests from clients."""
    return sorted(_regions_of(system, system.parts[service]))


def region_name(system: System, region: int) -> str:
    """Return the name of a region, given its position."""
    names = system._regions.names
    return names[region] if region < len(names) else f"region {region + 1}"


def callees_without_trip(system: System) -> list[str]:
    """Return the components that some call reaches in another named region, over an unknown round trip."""
    named_regions = range(len(system._regions.names))
    crossings = (crossing for region in named_regions for crossing in _crossings(system, region))
    unknown_crossings = (
        callee
        for callee, start, end in crossings
        if start in named_regions and system._regions.trip(start, end) is None
    )
    return list(dict.fromkeys(unknown_crossings))


def _crossings(system: System, region: int) -> Iterator[_Crossing]:
    for name, place in _places(system, region).items():
        for call in system.calls_of(system.parts[name]):
            yield _crossing(system, call.to, place)


def _crossing(system: System, callee: str, start: int) -> _Crossing:
    """Return the way to the nearest region of a component. A region with an unknown round trip comes last."""

    def distance(end: int) -> tuple[bool, float]:
        trip = system._regions.trip(start, end)
        return trip is None, trip or 0.0

    regions = _regions_of(system, system.parts[callee])
    return _Crossing(callee, start, start if start in regions else min(regions, key=distance))


def _places(system: System, region: int) -> dict[str, int]:
    """Return the region in which each component works on the requests of a region. That one wins if there are two."""
    places = {request.service: _crossing(system, request.service, region).end for request in system.requests}
    for name in callers_first(system):
        place = places.setdefault(name, _crossing(system, name, region).end)
        for call in system.calls_of(system.parts[name]):
            end = _crossing(system, call.to, place).end
            if call.to not in places or end == region:
                places[call.to] = end
    return places


def _regions_of(system: System, part: Part) -> dict[int, int]:
    """Return the position of each region of a component in its own order, by the position in the system's.

    A store's regions match by name, and by position if the system lacks that name.
    """
    names = system._regions.names
    if not names or part.rules is None or not isinstance(part.rules, RegionalRules):
        return {position: position for position in range(part.regions)}
    own_names = list(enumerate(part.rules.region_names))
    by_position = {position: position for position, name in own_names if name not in names}
    return by_position | {names.index(name): position for position, name in own_names if name in names} or {0: 0}
