"""Load per shard. A shard is the smallest unit of a placement that can be moved."""

from dataclasses import dataclass
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base.arrays import Floats, Ints
from ..display import Shown, axes, format_share
from ..workload import Workload
from ..workload.model import as_workload, popularity_of
from ..workload.popularity import PopularityLike
from .placement import Placement, Positions, common_cells
from .schemes.partitioners import Partitioner

MAX_HOT_KEYS = 100_000
"""Number of most popular objects that are placed individually, because they are what makes a shard hot."""


@dataclass(frozen=True, eq=False)
class ShardLoads(Shown):
    """Each shard's share of the requests, with its primary node and its hottest key.

    Attributes
    ----------
    nodes : tuple of str
        Names of the nodes, in the order of the placement.
    share : float64[shards]
        Share of all requests.
    primary : int32[shards]
        First node in the shard's preference list, as an index into `nodes`.
    hottest_key : float64[shards]
        Share of all requests that goes to the hottest key of each shard.
    """

    nodes: tuple[str, ...]
    share: Floats
    primary: Positions
    hottest_key: Floats

    def __len__(self) -> int:
        """Return the number of shards."""
        return len(self.share)

    @property
    def hottest(self) -> int:
        """Index of the shard with the most requests."""
        return int(self.share.argmax())

    @property
    def title(self) -> str:
        """One-line summary."""
        shard = self.hottest
        return (
            f"The hottest of {len(self):,} shards (on {self.nodes[self.primary[shard]]}) receives "
            f"{format_share(self.share[shard])} of requests; one key causes "
            f"{format_share(self.hottest_key[shard] / self.share[shard])} of its load"
        )

    def to_frame(self, most: int = 10) -> pd.DataFrame:
        """Return the `most` hottest shards: node, share of the requests, and the share of their hottest key.

        Parameters
        ----------
        most : int
            Maximum number of rows. Pass ``len(loads)`` for all shards.

        Returns
        -------
        DataFrame
            One row per shard, hottest first. The columns are ``shard`` (its index), ``node`` (its primary),
            ``requests_share`` and ``hottest_key_share``. Both shares are fractions of all requests.
        """
        order = np.argsort(-self.share, kind="stable")[:most]
        names = [self.nodes[i] for i in self.primary[order]]
        columns = {"shard": order, "node": names, "requests_share": self.share[order]}
        return pd.DataFrame(columns | {"hottest_key_share": self.hottest_key[order]})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the request share of each shard and of its hottest key, hottest shard first.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        order = np.argsort(-self.share, kind="stable")
        rank = np.arange(1, len(order) + 1)
        ax.loglog(rank, 100 * self.share[order], label="shard")
        ax.loglog(
            rank, 100 * np.maximum(self.hottest_key[order], 1e-12), linestyle="--", label="hottest key in the shard"
        )
        ax.set_ylim(bottom=50 * self.share[self.share > 0].min())
        ax.set(xlabel="shards, hottest first", ylabel="share of all requests (%)", title="Load per shard")
        ax.legend()
        return ax


def shard_loads(placement: Placement, workload: Workload | PopularityLike) -> ShardLoads | None:
    """Return the load of each shard, that is, of each key range or slot that is placed as a unit.

    Objects beyond the 100,000 most popular are spread in proportion to each shard's share of the key space.
    The result is None for schemes without shards, such as jump and rendezvous hashing, which place each key
    independently.

    Parameters
    ----------
    placement : Placement
        A scheme with key ranges or slots, such as `RedisSlots` or `HashRing`, or with partitions, such as
        `KafkaPartitioner`.
    workload : Workload, Popularity, Trace, Series or DataFrame
        The requests. Only the popularity of the keys is used. A Series holds the key of each request, or is their
        ``value_counts()``. A DataFrame has one row per request and the column ``key``.

    Returns
    -------
    ShardLoads or None
        `share` has each shard's fraction of all requests. `hottest` is the index of the shard with the most requests.
        `to_frame()` lists the hottest shards with their nodes.

    Examples
    --------
    >>> from scalemodel.placement import PartitionTable
    >>> from scalemodel.workload import Zipf
    >>> print(shard_loads(PartitionTable(8, partitions=256), Zipf(10**6, 1.0)).title)
    The hottest of 256 shards (on n5) receives 7.2% of requests; one key causes 96% of its load
    """
    workload = as_workload(workload)
    popularity = popularity_of(workload)
    head_count = min(popularity.n, MAX_HOT_KEYS)
    shards = _shards(placement, popularity.keys_at(np.arange(head_count)))
    if shards is None:
        return None
    shard_of_key, shard_shares, primaries = shards
    key_shares = popularity.pmf(np.arange(head_count))
    rest_share = max(1 - float(key_shares.sum()), 0.0) if head_count < popularity.n else 0.0
    load = np.bincount(shard_of_key, key_shares, len(primaries)) + rest_share * shard_shares
    hottest_key_shares = np.zeros(len(primaries))
    hottest_key_shares[shard_of_key[::-1]] = key_shares[::-1]  # each shard's most popular key is written last
    return ShardLoads(nodes=placement.nodes, share=load, primary=primaries, hottest_key=hottest_key_shares)


def _shards(placement: Placement, keys: Any) -> tuple[Ints | Positions, Floats, Positions] | None:
    """Return the shard of each key, and each shard's share of the key space and primary node."""
    if isinstance(placement, Partitioner):
        return placement.lookup(keys), placement.ownership(), np.arange(len(placement.nodes), dtype=np.int32)
    cells = common_cells(placement, placement)
    if cells is None:
        return None
    ends, shares = cells
    hashes = placement._hashes(keys, hashed=False)
    if placement._boundaries() is None:
        cell_of_key = (hashes % np.uint64(len(ends))).astype(np.int64)
    else:
        cell_of_key = np.searchsorted(ends, hashes) % len(ends)
    shard_of_cell = placement._shards_of_cells(len(ends))
    shard_shares = np.bincount(shard_of_cell, shares)
    return shard_of_cell[cell_of_key], shard_shares, placement._lookup(ends[: len(shard_shares)])
