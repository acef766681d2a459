"""The nodes of a component that remain when a node, a zone or a region is down."""

import math

from .components import Level, Part


def nodes_left(part: Part, lost: tuple[Level, ...]) -> int:
    """Return the number of nodes that remain without the component's largest node, zone or region.

    Examples
    --------
    >>> web = Part("web", nodes=5)
    >>> [nodes_left(web, lost) for lost in ((), ("node",), ("zone",), ("region",), ("node", "zone"))]
    [5, 4, 3, 0, 2]
    """
    if part.hosted:  # a managed queue is in the system's regions; other providers are not
        return 0 if lost.count("region") >= part.regions and part.consumer is not None else part.nodes
    zones = part.zones * part.regions
    sizes = {"node": 1, "zone": math.ceil(part.nodes / zones), "region": math.ceil(part.nodes / part.regions)}
    return max(part.nodes - sum(sizes[level] for level in lost), 0)


def regions_left(part: Part, lost: tuple[Level, ...]) -> int:
    """Return the number of regions in which a component still has nodes; at least 1."""
    return max(min(part.regions - lost.count("region"), nodes_left(part, lost)), 1)


def busiest_share(part: Part, lost: tuple[Level, ...]) -> float:
    """Return the share of a component's calls that the busiest of its remaining nodes receives."""
    nodes = max(nodes_left(part, lost), 1)
    if part._skew is None or part.routing != "key":
        return 1 / nodes
    return part._skew.busiest_share(nodes, regions_left(part, lost))
