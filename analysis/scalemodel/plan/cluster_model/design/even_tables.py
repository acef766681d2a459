"""The tables of a design, before its scheme or its listing gives the nodes unequal shares."""

from typing import TYPE_CHECKING

from ....cluster import Cluster
from ....cluster.tables import HotKey, Need
from ....stores.tables import cluster_tables

if TYPE_CHECKING:
    from .design import Design


def even_tables(design: "Design") -> Cluster:
    """Return the nodes, shards and routes of a design. They tell where the replicas are, but not who holds most."""
    region_names = tuple(design.held)
    region_index = {"any": -1, **{name: i for i, name in enumerate(region_names)}}
    reads, writes = (
        tuple(
            tuple(Need(count, region_index[name]) for name, count in design.needed(side, client_region).items())
            for client_region in region_names
        )
        for side in ("reads", "writes")
    )
    trips = tuple(
        tuple(design.trip(region, client_region) for region in region_names) for client_region in region_names
    )
    client_shares = design.sent_from or (1 / len(region_names),) * len(region_names)
    replicas = tuple(design.held.values())
    placing = design.placing
    listing = design.listed
    hot_keys = tuple(
        HotKey(share, -1 if listing is None else listing.shard_of(key)) for key, share in design.hot_keys.items()
    )
    item_bytes = design.item_bytes if placing.partition else 1.0  # other designs share tables across object sizes
    return cluster_tables(
        placing, design.sizes, replicas, reads, writes, trips, client_shares, item_bytes, listing, hot_keys
    )
