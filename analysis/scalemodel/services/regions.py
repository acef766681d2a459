"""The regions of a system: where each component runs, which region a call goes to, and where the clients are.

The nodes of a consumer read the nearest cluster of their queue, and get equal shares of its messages even if their
calls take longer in one region. If they also get direct calls, the messages of a queue without partitions fill up the
least busy regions first.

Each region is tried as the one that fails. Its clients split evenly if several regions are equally near, or if the
round trips are unknown. The loss of a node or a zone is tried in every region.
"""

from collections.abc import Collection

from .components import ClusterRules, Part, System


def region_count(system: System) -> int:
    """Return the number of regions, also of a system that names none."""
    return max([len(system._regions.names), *(part.regions for part in system.parts.values())])


def region_name(system: System, region: int) -> str:
    """Return the name of a region, given its position."""
    names = system._regions.names
    return names[region] if region < len(names) else f"region {region + 1}"


def regions_of(system: System, part: Part) -> dict[int, int]:
    """Return the position of each region of a component in its own order, by the position in the system's.

    A store's regions match by name, and by position if the system lacks that name. A component with fewer nodes than
    regions runs in the first ones.
    """
    names = system._regions.names
    if part.rules is None:
        count = part.regions if part.hosted else min(part.regions, part.nodes)
        return {position: position for position in range(count)}
    if not names or not isinstance(part.rules, ClusterRules):
        return {position: position for position in range(part.regions)}
    own_names = list(enumerate(part.rules.region_names))
    by_position = {position: position for position, name in own_names if name not in names}
    return by_position | {names.index(name): position for position, name in own_names if name in names} or {0: 0}


def nearest(system: System, start: int, regions: Collection[int]) -> list[int]:
    """Return those of some regions that are nearest to another. A region with an unknown round trip comes last."""
    if start in regions:
        return [start]

    def distance(end: int) -> tuple[bool, float]:
        trip = system._regions.trip(start, end)
        return trip is None, trip or 0.0

    shortest = min(map(distance, regions))
    return [end for end in sorted(regions) if distance(end) == shortest]


def client_shares(system: System, service: Part) -> dict[int, float]:
    """Return the share of a service's requests by the region of the clients; by default equal where it runs."""
    if stated_shares := system._regions.clients:
        return {region: share / sum(stated_shares) for region, share in enumerate(stated_shares) if share}
    regions = sorted(regions_of(system, service))
    return dict.fromkeys(regions, 1 / len(regions))


def callees_without_trip(system: System) -> list[str]:
    """Return the components that some call reaches in another named region, over an unknown round trip."""
    entries = [system.parts[request.service] for request in system.requests]
    calls = [(entry, start) for entry in entries for start in client_shares(system, entry)]
    for caller in system.parts.values():
        calls += [
            (system.parts[call.to], start) for call in system.calls_of(caller) for start in regions_of(system, caller)
        ]
        if caller.consumer is not None:  # its consumers fetch the messages
            calls += [(caller, start) for start in regions_of(system, system.parts[caller.consumer.to])]
    callees = (
        callee.name
        for callee, start in calls
        if start < len(system._regions.names)
        and system._regions.trip(start, nearest(system, start, regions_of(system, callee))[0]) is None
    )
    return list(dict.fromkeys(callees))
