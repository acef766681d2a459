"""How many bytes cross zones and regions for each byte that is read or written."""

from typing import NamedTuple

import numpy as np

from .._base.array_cache import array_cache
from .tables import Cluster


class Crossed(NamedTuple):
    """Copies of an item that cross from one zone to another, and from one region to another.

    `replicated` is the part of `zones` that travels between replicas, and not between a client and a replica.
    """

    zones: float
    regions: float
    replicated: float = 0.0


@array_cache(maxsize=64)
def crossed(cluster: Cluster) -> tuple[Crossed, Crossed]:
    """Return the copies that cross zones and regions for one read and for one write.

    Clients are spread evenly over the zones of their regions. A read travels once, from the member that responds with
    the item; a write to the member that takes it, and from there to every other. Without a leader, a write crosses
    to another region once, and a member there forwards it, as in Cassandra:
    https://docs.datastax.com/en/cassandra-oss/3.0/cassandra/dml/dmlClientRequestsMultiDCWrites.html
    """
    zone = cluster.nodes.zone[cluster.shards.members]
    region = cluster.region
    zones_per_region = np.array(
        [len(np.unique(cluster.nodes.zone[cluster.nodes.region == i])) for i in range(len(cluster.clients))]
    )
    reads = np.zeros(3)
    writes = np.zeros(3)
    for client, share in enumerate(cluster.clients):
        if not share:
            continue
        for route, crossings in ((cluster.reads, reads), (cluster.writes, writes)):
            is_local = region == client
            entry_member = np.zeros(len(region), np.int64) if route.to == "leader" else is_local.argmax(axis=1)
            rows = np.arange(len(region))
            is_remote = region[rows, entry_member] != client  # the request itself travels
            serving_zones = 1.0
            if route.prefers_own_zone:
                serving_zones = sum((zone == own_zone).any(axis=1).mean() for own_zone in np.unique(zone[is_local]))
            client_crossings = (1 - is_remote.mean()) * (1 - serving_zones / zones_per_region[client])
            crossings += share * np.array([client_crossings, is_remote.mean(), 0.0])
            if route.every:
                senders = entry_member[:, None]
                if route.to != "leader":
                    first_in_region = (region[:, :, None] == region[:, None]).argmax(axis=2)
                    senders = np.where(first_in_region == np.arange(region.shape[1]), senders, first_in_region)
                in_other_region = region != region[rows[:, None], senders]
                in_other_zone = ~in_other_region & (zone != zone[rows[:, None], senders])
                cross_zone_copies = in_other_zone.sum(axis=1).mean()
                crossings += share * np.array(
                    [cross_zone_copies, in_other_region.sum(axis=1).mean(), cross_zone_copies]
                )
    return Crossed(*reads.tolist()), Crossed(*writes.tolist())
