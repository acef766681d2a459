"""Load from hot keys on the busiest node, and its mitigation by replication, key splitting or a front-end cache."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache

import numpy as np
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base.arrays import Floats
from .._base.check import positive, whole
from ..display import Shown, axes, format_share
from ..errors import InputError
from ..workload import Popularity, Workload
from ..workload.model import as_workload, popularity_of
from ..workload.popularity import PopularityLike
from .evenness import MAX_HEAD_KEYS
from .occupancy import expected_fullest, first_satisfying
from .placement import Placement, Positions, ignored_levels_clause

NORMAL_LIMIT_BALLS = 10_000
"""Balls per bin above which the fullest bin is computed by the normal limit (relative error: a few in 100,000)."""

_REMEDY_LABELS = {
    "none": "no mitigation",
    "cache in front": "front-end cache",
    "more copies": "{} replicas",
    "split by suffix": "key split {} ways",
}


@dataclass(frozen=True, eq=False)
class HotKeyRelief(Shown):
    """Load on the busiest node with and without hot-key mitigations.

    Attributes
    ----------
    placement : str
        The `description` of the placement.
    hottest : float
        Share of all requests that go to the hottest key.
    least : float
        Lower bound on the peak-to-mean ratio for any placement of whole keys. One node must hold the hottest key, and
        among the n + 1 hottest keys on n nodes, two must share a node.
    remedies : tuple of (str, int, int, float, float)
        One row per mitigation: its name ("none", "cache in front", "more copies" or "split
        by suffix"), the number of hot keys it covers, the replicas or parts per key, the node requests per client
        request, and the busiest node's load divided by the mean load without mitigation.
    ignored_levels : tuple of str
        The levels of the topology, such as ``"zone"``, that the replicas ignore because no `spread` is set.
    """

    placement: str
    hottest: float
    least: float
    remedies: tuple[tuple[str, int, int, float, float], ...]
    ignored_levels: tuple[str, ...] = ()

    @property
    def title(self) -> str:
        """One-line summary."""
        baseline_row = self.remedies[0]
        best_row = min(self.remedies, key=lambda row: row[-1])
        return (
            f"{self.placement}: the hottest key receives {format_share(self.hottest)} of requests, and the "
            f"peak-to-mean load is {baseline_row[-1]:.2f}. Best mitigation: "
            f"{_REMEDY_LABELS[best_row[0]].format(best_row[2])} for the {best_row[1]:,} hottest keys (peak-to-mean "
            f"{best_row[-1]:.2f}){ignored_levels_clause(self.ignored_levels)}"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row per mitigation.

        Returns
        -------
        DataFrame
            The first row has no mitigation. The columns are:

            - ``remedy``: the name of the mitigation, as in `remedies`.
            - ``keys``: the number of hottest keys that it covers.
            - ``copies``: the replicas or parts of each of those keys.
            - ``reach_nodes_share``: node requests per client request. A cache lowers it, and replicated writes or split
              reads raise it above 1.
            - ``peak_to_mean``: the load of the busiest node divided by the mean load without mitigation. With a cache,
              it can be below 1.
        """
        return pd.DataFrame(self.remedies, columns=["remedy", "keys", "copies", "reach_nodes_share", "peak_to_mean"])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the load of the busiest node against the number of keys that are cached, replicated or split.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        frame = self.to_frame()
        ax.axhline(
            frame["peak_to_mean"].iloc[0], color="black", linewidth=1, linestyle=":", label=_REMEDY_LABELS["none"]
        )
        for (remedy, copies), rows in frame[1:].groupby(["remedy", "copies"], sort=False):
            ax.plot(rows["keys"], rows["peak_to_mean"], marker="o", label=_REMEDY_LABELS[str(remedy)].format(copies))
        ax.set_xscale("log")
        ax.set(
            xlabel="number of hot keys mitigated",
            ylabel="busiest node load / original mean load",
            title="Hot-key mitigations",
        )
        ax.legend()
        return ax


def hot_key_relief(
    placement: Placement,
    workload: Workload | PopularityLike,
    keys: Sequence[int] = (1, 10, 100, 1000),
    copies: Sequence[int] = (2, 3),
    suffixes: Sequence[int] = (),
) -> HotKeyRelief:
    """Compare how caching, replicating or splitting the hottest keys reduces the load on the busiest node.

    Reads of a cached key reach no node, but its writes do. A replicated key is stored on the first nodes of its
    preference list; each read goes to one replica, and each write to all. A split key becomes ``key#0``, ``key#1``, …,
    which are placed independently; each write goes to one part, and each read to all. The loads are computed exactly,
    key by key.

    Parameters
    ----------
    placement : Placement
        The scheme and its nodes. Without a mitigation, the primary of a key serves all its requests. Replicas follow
        its own `spread`.
    workload : Workload, Popularity, Trace, Series or DataFrame
        The requests. Only a Workload has writes; any other form is treated as read-only. A Series holds the key of each
        request, or is their ``value_counts()``. A DataFrame has one row per request and the column ``key``.
    keys : sequence of int
        Numbers of hottest keys to mitigate.
    copies : sequence of int
        Numbers of replicas to try for a replicated key. No number may exceed the number of nodes.
    suffixes : sequence of int
        Numbers of parts to try for a split key.

    Returns
    -------
    HotKeyRelief
        `to_frame()` has one row per mitigation and number of keys. Its column ``peak_to_mean`` is the load of the
        busiest node divided by the mean load without mitigation. `hottest` is the fraction of all requests that go to
        the hottest key.

    Examples
    --------
    >>> from scalemodel.placement import JumpHash
    >>> from scalemodel.workload import Zipf
    >>> relief = hot_key_relief(JumpHash(10), Zipf(100_000, 1.2), keys=[100], copies=[3])
    >>> relief.to_frame().round(2)[["remedy", "peak_to_mean"]].values.tolist()
    [['none', 2.55], ['cache in front', 0.32], ['more copies', 1.79]]
    """
    workload = as_workload(workload)
    popularity = popularity_of(workload)
    read_fraction = workload.read_fraction if isinstance(workload, Workload) else 1.0
    n = len(placement.nodes)
    keys, copies, suffixes = (
        [whole(k, f"an entry of {name}", 1) for k in counts]
        for name, counts in (("keys", keys), ("copies", copies), ("suffixes", suffixes))
    )
    shares, primary, base_load = _key_and_node_loads(placement, popularity)
    hot_key_count = min(max(keys, default=0), len(shares))
    hot_keys = popularity.keys_at(np.arange(hot_key_count))
    spread = placement._measured_spread(None)
    fair_shares = placement.topology.shares

    def peak(load: Floats) -> float:
        return float((load / fair_shares).max())

    def node_loads(nodes: Positions, key_loads: Floats) -> Floats:
        """Sum the load that the keys put on each node."""
        return np.bincount(nodes.ravel(), np.repeat(key_loads, nodes.shape[1]), n).astype(np.float64)

    rows = [("none", 0, 1, 1.0, peak(base_load))]
    key_counts = [min(k, hot_key_count) for k in keys]
    for k in key_counts:
        cached_load = base_load - read_fraction * np.bincount(primary[:k], shares[:k], n)
        rows.append(("cache in front", k, 1, 1 - read_fraction * float(popularity.head(k)), peak(cached_load)))
    for replica_count in copies:
        replica_lists = placement.replicas(hot_keys, replica_count, spread)
        for k in key_counts:
            other_load = base_load - np.bincount(primary[:k], shares[:k], n)
            load_with_writes = other_load + node_loads(replica_lists[:k], (1 - read_fraction) * shares[:k])
            amplification = 1 + (1 - read_fraction) * float(popularity.head(k)) * (replica_count - 1)
            even_load = load_with_writes + node_loads(replica_lists[:k], read_fraction * shares[:k] / replica_count)
            rows.append(("more copies", k, replica_count, amplification, peak(even_load)))
    for parts in suffixes:
        part_keys = [f"{key}#{part}" for key in hot_keys.tolist() for part in range(parts)]
        part_nodes = placement.lookup(part_keys).reshape(hot_key_count, parts)
        for k in key_counts:
            other_load = base_load - np.bincount(primary[:k], shares[:k], n)
            part_loads = shares[:k] * (read_fraction + (1 - read_fraction) / parts)
            amplification = 1 + read_fraction * float(popularity.head(k)) * (parts - 1)
            rows.append(
                ("split by suffix", k, parts, amplification, peak(other_load + node_loads(part_nodes[:k], part_loads)))
            )
    hottest = float(popularity.pmf(0))
    shared_node_load = float(popularity.pmf(n - 1) + popularity.pmf(n)) if popularity.n > n else 0.0
    lower_bound = max(1.0, max(hottest, shared_node_load) / float(fair_shares.max()))
    return HotKeyRelief(
        placement=placement.description,
        hottest=hottest,
        least=lower_bound,
        remedies=tuple(rows),
        ignored_levels=placement._ignored_levels(max(copies, default=1), None),
    )


def cache_entries_for_peak(placement: Placement, workload: Workload | PopularityLike, peak: float) -> int:
    """Return how many of the hottest keys a front-end cache must hold to keep the busiest node at or below `peak`.

    Parameters
    ----------
    placement : Placement
        The scheme and its nodes. The primary of a key serves all requests that the cache does not.
    workload : Workload, Popularity, Trace, Series or DataFrame
        The requests. Reads of a cached key reach no node, but its writes do. Only a Workload has writes. A Series holds
        the key of each request, or is their ``value_counts()``. A DataFrame has one row per request and the column
        ``key``.
    peak : float
        Limit on the busiest node's load, as a multiple of the mean load without a cache. Must be positive.

    Returns
    -------
    int
        The smallest number of cached keys that meets the limit. It is 0 if no cache is needed.

    Raises
    ------
    InputError
        If writes alone exceed the peak.

    Examples
    --------
    >>> from scalemodel.placement import JumpHash
    >>> from scalemodel.workload import Zipf
    >>> cache_entries_for_peak(JumpHash(10), Zipf(100_000, 1.2), peak=1.0)
    5
    """
    workload = as_workload(workload)
    positive(peak, "peak")
    popularity = popularity_of(workload)
    read_fraction = workload.read_fraction if isinstance(workload, Workload) else 1.0
    shares, primary, base_load = _key_and_node_loads(placement, popularity)
    fair_shares = placement.topology.shares

    def meets_peak(k: int) -> bool:
        cached_load = base_load - read_fraction * np.bincount(primary[:k], shares[:k], len(fair_shares))
        return bool((cached_load / fair_shares).max() <= peak + 1e-12)

    entries = first_satisfying(meets_peak, 0, len(shares))
    if entries is None:
        raise InputError(
            f"the busiest node exceeds {peak:g} times the mean load even with all {len(shares):,} keys cached; raise "
            "peak, or spread the writes over more nodes"
        )
    return entries


def worst_peak_with_cache(nodes: int, entries: int) -> float:
    """Return the worst-case peak-to-mean load behind a small front-end cache, for any key popularity.

    Use this when the workload is unknown or expected to change. The cache serves the `entries` most popular keys, and
    no popularity distribution raises the expected load of the busiest node above the returned multiple of the mean. The
    bound depends on the number of nodes, not on the number of keys. `cache_entries_for_any_workload` is the inverse
    function. For a known workload, `cache_entries_for_peak` gives a smaller cache.

    Keys are placed at random. The worst case is a set of equally popular keys, and those that are not cached behave
    like balls thrown into bins (Fan et al., theorem 1). The result is the exact maximum over the size of that set.

    Parameters
    ----------
    nodes : int
        Number of equal nodes behind the cache.
    entries : int
        Number of keys that the cache holds. 0 means no cache.

    Returns
    -------
    float
        Expected load of the busiest node, as a multiple of the mean load without a cache.

    Examples
    --------
    The 85 nodes from the paper, with a cache of 3,000 entries and without a cache:

    >>> round(worst_peak_with_cache(85, 3000), 2), worst_peak_with_cache(85, 0)
    (1.04, 85.0)

    References
    ----------
    Fan, Lim, Andersen and Kaminsky, "Small cache, big effect: provable load balancing for randomly partitioned cluster
    services", SoCC 2011: on the order of n log n entries are necessary and sufficient.
    """
    n = whole(nodes, "nodes", 1)
    entries = whole(entries, "entries", 0)
    if n == 1 or entries == 0:
        return float(n)

    def peak(uncached: int) -> float:
        return n * _expected_fullest_bin(uncached, n) / (uncached + entries)

    # With m uncached keys, the fullest bin has about m/n + a sqrt(m) / n. Start near the m that maximises the peak.
    a = np.sqrt(n) * _largest_normal(n)
    guess = ((entries + np.sqrt(entries**2 + a * a * entries)) / a) ** 2
    grid = np.unique(np.geomspace(1, 3 * guess + 10, 24).astype(np.int64))
    best_index = int(np.argmax([peak(int(uncached)) for uncached in grid]))
    low, high = int(grid[max(best_index - 1, 0)]), int(grid[min(best_index + 1, len(grid) - 1)])
    while high - low > max(2, low // 500):  # ternary search; the curve is flat near its maximum
        left, right = low + (high - low) // 3, high - (high - low) // 3
        low, high = (left, high) if peak(left) < peak(right) else (low, right)
    return max(peak((low + high) // 2), peak(int(grid[best_index])))


def cache_entries_for_any_workload(nodes: int, peak: float) -> int:
    """Return the front-end cache entries needed to keep the busiest node at or below `peak` for any workload.

    This is the smallest cache for which `worst_peak_with_cache` does not exceed `peak`.

    Parameters
    ----------
    nodes : int
        Number of equal nodes behind the cache.
    peak : float
        Limit on the expected load of the busiest node, as a multiple of the mean load without a cache. Must be above 1.

    Returns
    -------
    int
        Number of keys that the cache must hold.

    Examples
    --------
    >>> cache_entries_for_any_workload(10, 1.25)
    22
    """
    n = whole(nodes, "nodes", 1)
    if not peak > 1:
        raise InputError(f"peak must be above 1, because no cache guarantees perfect balance (got {peak})")
    entries = first_satisfying(lambda k: worst_peak_with_cache(n, k) <= peak, 1, 2**40)
    if entries is None:
        raise InputError(f"peak={peak} needs more than 2^40 cache entries; raise peak")
    return entries


def _key_and_node_loads(placement: Placement, popularity: Popularity) -> tuple[Floats, Positions, Floats]:
    """Return the shares of the most popular keys, their nodes, and the total load of each node."""
    head_count = min(popularity.n, MAX_HEAD_KEYS)
    ranks = np.arange(head_count)
    shares = popularity.pmf(ranks)
    primary = placement.lookup(popularity.keys_at(ranks))
    load = np.bincount(primary, shares, len(placement.nodes)).astype(np.float64)
    if head_count < popularity.n:
        load += float(popularity.tail(head_count)) * placement.ownership()
    return shares, primary, load


def _expected_fullest_bin(balls: int, bins: int) -> float:
    """Return the expected size of the fullest bin, using the normal limit for very many balls."""
    if balls < NORMAL_LIMIT_BALLS * bins:
        return expected_fullest(balls, bins)
    return balls / bins + float(np.sqrt(balls / bins)) * _largest_normal(bins)


@cache
def _largest_normal(n: int) -> float:
    """Return the expected largest of n standard normal numbers."""
    cdf = scipy.stats.norm.cdf
    return float(scipy.integrate.quad(lambda x: 1 - cdf(x) ** n - cdf(-x) ** n, 0, 40, points=[2, 5], limit=200)[0])
