"""The data on the fullest node. It follows a listed `Load`, which wide partitions make more uneven than the tokens."""

from collections.abc import Iterator

import numpy as np

from ...._base.arrays import Floats
from ....cluster import fullest
from ....stores import Listing
from .design import Design
from .imbalance import listed_shares


def has_listed_bytes(design: Design) -> bool:
    """Return whether a listing shows how unevenly the nodes of a design are filled."""
    listing = design.listing
    return (
        listing is not None and listing._has_uneven_bytes and any(listing._stored_bytes) and not design.placing.hosted
    )


def load_factors(design: Design) -> list[float]:
    """Return the bytes on the disks of each region as a multiple of the plan's data, which a `Load` can exceed."""
    highest = max(design._load_factors.values(), default=1.0)
    return [design._load_factors.get(region, highest) for region in design.held]


def mean_load_factor(design: Design) -> float:
    """Return the bytes on all disks as a multiple of the plan's data."""
    return float(np.average(load_factors(design), weights=list(design.held.values()))) if design._load_factors else 1.0


def fullest_data_share(design: Design) -> float:
    """Return the share of all stored bytes that is on the fullest node.

    Each region keeps the total of its replicas. With other nodes, the fullest still exceeds its share of the keys by
    the listed factor, because a wide partition is not split.
    """
    if _holds_equal_loads(design):  # the plan's data follows the tokens, and other data fills each node to its Load
        regions = zip(_regional_shares(design), load_factors(design), strict=True)
        highest = max(max(shares.max(), shares.mean() * factor) for shares, factor in regions)
        return float(highest) / mean_load_factor(design)
    if not has_listed_bytes(design) and len(design._load_factors) < 2:
        return fullest(design.tables)
    shares = zip(_fullest_shares(design), load_factors(design), strict=True)
    return float(max(share * factor for share, factor in shares)) / mean_load_factor(design)


def _holds_equal_loads(design: Design) -> bool:
    """Return whether the listed nodes all have the same `Load`, which exceeds the plan's data."""
    listing = design.listing
    if listing is None or not design.listed or design.placing.hosted:
        return False
    return bool(design._load_factors) and not listing._has_uneven_bytes


def _regional_shares(design: Design) -> list[Floats]:
    """Return the shares of the plan's data that the tokens give to the nodes of each region."""
    tables = design.tables
    return [tables.held[tables.nodes.region == i] / tables.held.sum() for i in range(len(design.held))]


def _fullest_shares(design: Design) -> Iterator[float]:
    """Yield the share of the plan's data that is on the fullest node of each region."""
    regional_shares = _regional_shares(design)
    listing = design.listing
    if listing is None or not has_listed_bytes(design):
        yield from (shares.max() for shares in regional_shares)
        return
    region_ends = np.cumsum(list(map(sum, listing.sizes)))[:-1]
    listed_bytes = np.split(np.array(listing._stored_bytes), region_ends)
    listed_keys = None if design.listed else np.split(_key_shares(design, listing), region_ends)
    for region, (shares, stored_bytes) in enumerate(zip(regional_shares, listed_bytes, strict=True)):
        if stored_bytes.any() and listed_keys is None:
            yield shares.mean() * _peak_to_mean(stored_bytes)
        elif stored_bytes.any() and listed_keys is not None and listed_keys[region].any():
            factor = _peak_to_mean(stored_bytes) / _peak_to_mean(listed_keys[region])
            yield np.clip(factor * shares.max(), shares.mean(), shares.sum())
        else:
            yield shares.max()


def _key_shares(design: Design, listing: Listing) -> Floats:
    """Return numbers in proportion to the keys on each listed node."""
    if not listing._has_shares:
        return np.ones(len(listing.members))
    return listed_shares(listing, tuple(design.held.values()), apart=design.placing.spread == "zone")


def _peak_to_mean(values: Floats) -> float:
    return float(values.max() / values.mean())
