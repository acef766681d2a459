"""The requests that pass the cache, and their load on the nodes at one request per second."""

import math
from dataclasses import replace
from functools import lru_cache

from ...._array_cache import array_cache
from ....cache import CheResult
from ....cluster import Cluster, Keys, Profile, together
from ....cluster.load import SharedTable, shared_profiles
from ....workload import Popularity, Workload
from .design import Design

_keys = lru_cache(maxsize=64)(Keys.of)


def overall_read_fraction(design: Design, workload: Workload) -> float:
    """Return the share of reads among the requests to all tables."""
    main = workload.read_fraction
    return main + math.fsum(
        table.share * (table.read_fraction - main) for table in design.others if table.read_fraction is not None
    )


def at_nodes(
    cluster: Cluster, popularity: Popularity | None, read_fraction: float, hits: CheResult | None
) -> tuple[Cluster, Keys]:
    """Return the keys with the requests that reach the nodes, after cache hits.

    The returned cluster has the miss ratios of its named hot keys.
    """
    if hits is None:
        return cluster, _keys(popularity, read_fraction)
    miss_ratios = 1 - hits.hits
    hot_keys = [key for key in cluster.hot_keys if key.share]
    hot_count = len(hot_keys)  # the named hot keys are the first groups
    if hot_keys:
        cached_hot_keys = tuple(
            key._replace(missed=float(miss_ratio))
            for key, miss_ratio in zip(hot_keys, miss_ratios[:hot_count], strict=True)
        )
        cluster = replace(cluster, hot_keys=cached_hot_keys)
    p = hits.probabilities[hot_count:] / (1 - math.fsum(key.share for key in hot_keys))
    return cluster, Keys(
        hits.counts[hot_count:].astype(float), read_fraction * p * miss_ratios[hot_count:], (1 - read_fraction) * p
    )


@array_cache(maxsize=256)
def unit_profile(
    cluster: Cluster,
    popularity: Popularity | None,
    read_fraction: float,
    hits: CheResult | None,
    worst_of: int | None,
    min_placements: int = 1,
) -> Profile:
    """Return the load on the nodes at one request per second."""
    table = SharedTable(1.0, *at_nodes(cluster, popularity, read_fraction, hits))
    return shared_profiles([table], worst_of, min_placements)[0][1]


@array_cache(maxsize=128)
def table_profiles(
    design: Design,
    cluster: Cluster,
    popularity: Popularity | None,
    read_fraction: float,
    hits: CheResult | None,
    worst_of: int | None,
    min_placements: int = 1,
) -> tuple[Profile, ...]:
    """Return the profile of each table, including the load of the others, with the same nodes down."""
    tables = []
    for share, table_design, table_read_fraction in design.parts:
        layout = cluster if table_design is design else table_design.tables
        if table_design is not design and cluster.lost is not None:
            layout = layout.without(cluster.lost)
        share_of_reads = read_fraction if table_read_fraction is None else table_read_fraction
        tables.append(SharedTable(share, *at_nodes(layout, popularity, share_of_reads, hits)))
    return together(shared_profiles(tables, worst_of, min_placements))
