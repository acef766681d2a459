"""The cost of sharding for multi-key requests: the nodes involved in a transaction or join."""

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import ArrayLike
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base.arrays import Floats
from .._base.check import number, share, whole
from ..display import Shown, axes, format_bytes, format_share
from ..errors import InputError, InputTypeError
from ..workload import Workload
from ..workload.popularity import PopularityLike
from .evenness import balance
from .occupancy import shares_of, touched_distributions
from .placement import Placement


@dataclass(frozen=True, eq=False)
class FanOut(Shown):
    """Distribution of the number of nodes or tablets that a request touches.

    Attributes
    ----------
    request : str
        Description of the request, such as "5 keys".
    parts : str
        The unit that is counted: "nodes" or "tablets".
    law : float64[most + 1]
        Entry d is the probability that exactly d nodes or tablets are touched.
    """

    request: str
    parts: str
    law: Floats

    @property
    def mean(self) -> float:
        """Expected number of nodes or tablets touched."""
        return float(np.arange(len(self.law)) @ self.law)

    @property
    def alone(self) -> float:
        """Probability that a request touches only one node or tablet, and so needs no two-phase commit."""
        return float(self.law[1]) if len(self.law) > 1 else 0.0

    def quantile(self, p: float) -> int:
        """Return the `p` quantile of the number of nodes or tablets touched.

        Parameters
        ----------
        p : float
            Fraction of the requests, from 0 to 1. With 0.99, at least 99% of the requests touch no more than the
            result.
        """
        return int(np.searchsorted(np.cumsum(self.law)[:-1], max(share(p, "p") * (1 - 1e-12), 1e-300)))

    @property
    def title(self) -> str:
        """One-line summary."""
        return (
            f"Fan-out of {self.request}: {self.mean:.2f} {self.parts} on average; {format_share(self.alone)} of "
            "requests touch only one"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row per possible number of nodes or tablets.

        Returns
        -------
        DataFrame
            The first column is that number, and is named ``nodes`` or ``tablets`` after `parts`. ``probability`` is the
            fraction of requests that touch exactly that number, and ``at_most`` is its cumulative sum.
        """
        possible_counts = np.flatnonzero(self.law > 0)
        return pd.DataFrame(
            {
                self.parts: possible_counts,
                "probability": self.law[possible_counts],
                "at_most": np.cumsum(self.law)[possible_counts],
            }
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the probability of each number of nodes or tablets.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        frame = self.to_frame()
        ax.bar(frame[self.parts], 100 * frame["probability"])
        ax.set(xlabel=f"{self.parts} touched", ylabel="share of requests (%)", title=f"Fan-out of {self.request}")
        return ax


def transaction_fan_out(
    placement: Placement | ArrayLike,
    keys: int,
    workload: Workload | PopularityLike | None = None,
    *,
    together: float = 0.0,
) -> FanOut:
    """Return the exact distribution of the number of nodes that a transaction over independent keys touches.

    Parameters
    ----------
    placement : Placement, array or Series of float, or int
        A placement, each node's share of the keys, or a number of equal nodes. Shares must sum to 1.
    keys : int
        Number of keys per transaction.
    workload : Workload, Popularity, Trace, Series or DataFrame, optional
        If set, keys are sampled by popularity, so hot keys are included more often. By default, all keys are equally
        likely. It can be used only with a Placement. A Series holds the key of each request, or is their
        ``value_counts()``. A DataFrame has one row per request and the column ``key``.
    together : float
        Probability that each additional key is in the same entity group as the first, and so on the same node. Examples
        are the keys of one customer under one hash tag, partition key or key prefix.

    Returns
    -------
    FanOut
        `mean` is the expected number of nodes touched. `alone` is the probability that a transaction touches only one
        node. Entry d of `law` is the probability of exactly d nodes.

    Examples
    --------
    >>> from scalemodel.placement import JumpHash
    >>> scattered = transaction_fan_out(JumpHash(10), keys=3)
    >>> round(scattered.mean, 2), round(scattered.alone, 2)
    (2.71, 0.01)
    >>> round(transaction_fan_out(JumpHash(10), keys=3, together=0.9).alone, 3)
    0.828

    Notes
    -----
    The number of distinct groups is one plus a binomial variable. Given that number, the nodes touched follow the
    balls-into-bins distribution (`touched_law`).
    """
    k = whole(keys, "keys", 1)
    if isinstance(placement, Placement):
        shares = placement.ownership() if workload is None else balance(placement, workload).share
    elif workload is not None:
        raise InputError(
            "workload can only be used with a placement; pass a placement, or pass each node's share of the requests "
            "and omit workload"
        )
    else:
        shares = shares_of(placement)
    distributions = touched_distributions(k, shares)
    group_count_pmf = scipy.stats.binom.pmf(np.arange(k), k - 1, 1 - share(together, "together"))
    return FanOut(f"{k} keys" if k > 1 else "1 key", "nodes", group_count_pmf @ distributions[1:])


def traced_fan_out(
    placement: Placement, transactions: Sequence[Sequence[Any]], group: Callable[[Any], Hashable] | None = None
) -> FanOut:
    """Count how many nodes each of the given transactions touches.

    Parameters
    ----------
    placement : Placement
        The scheme that maps keys to nodes. Only the primary of each key is counted.
    transactions : sequence or Series of sequences of keys
        The keys of each transaction, such as ``frame.groupby("transaction")["key"].agg(list)``. All keys must have the
        same type. Each transaction needs at least one key.
    group : callable, optional
        Maps a key to its partition key, such as the customer it belongs to: ``lambda key: key.split(":")[0]``. By
        default, each key is its own partition key.

    Returns
    -------
    FanOut
        `mean` is the mean number of nodes per transaction. `alone` is the fraction of transactions that touch only one
        node.

    Examples
    --------
    >>> from scalemodel.placement import HashRing
    >>> orders = [["ann:1", "ann:2"], ["bob:1", "bob:2", "bob:3"]]
    >>> ring = HashRing(5)
    >>> traced_fan_out(ring, orders).mean, traced_fan_out(ring, orders, group=lambda key: key.split(":")[0]).mean
    (1.5, 1.0)
    """
    if any(not isinstance(keys, Sequence | np.ndarray) or isinstance(keys, str) for keys in transactions):
        raise InputTypeError("transactions must be a list of lists of keys")
    sizes = np.array([len(keys) for keys in transactions], np.int64)
    if not len(sizes) or not sizes.all():
        raise InputError("transactions must not be empty, and each transaction must have at least one key")
    partition_keys = [key if group is None else group(key) for keys in transactions for key in keys]
    nodes = placement.lookup(partition_keys).astype(np.int64)
    transaction_ids = np.repeat(np.arange(len(sizes)), sizes)
    pairs = np.unique(transaction_ids * len(placement.nodes) + nodes)  # a transaction and a node that it touches
    touched_counts = np.bincount(pairs // len(placement.nodes))
    return FanOut(f"{len(sizes):,} transactions", "nodes", np.bincount(touched_counts) / len(sizes))


_JOIN_LABELS = {
    "sharded alike": "co-partitioned tables",
    "move the right": "shuffling the right table",
    "move both": "shuffling both tables",
    "right to every node": "broadcasting the right table",
    "move the left": "shuffling the left table",
    "left to every node": "broadcasting the left table",
}


@dataclass(frozen=True, eq=False)
class JoinCost(Shown):
    """Network traffic of a distributed join. `rows` holds the rows of `to_frame`.

    Attributes
    ----------
    nodes : int
        Number of nodes that hold a share of the tables.
    rows : tuple of (str, float, float)
        For each strategy: its name, the bytes sent in total, and the most bytes received by one node.
    """

    nodes: int
    rows: tuple[tuple[str, float, float], ...]

    @property
    def title(self) -> str:
        """One-line summary."""
        co_partitioned_row = self.rows[0]
        best_row = min(self.rows[1:], key=lambda row: row[1])
        return (
            f"A join across {self.nodes} nodes transfers at least {format_bytes(best_row[1])} "
            f"({_JOIN_LABELS[best_row[0]]}), or {format_bytes(co_partitioned_row[1])} with "
            f"{_JOIN_LABELS[co_partitioned_row[0]]}"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row per join strategy: total bytes sent, and the most bytes received by any one node.

        Returns
        -------
        DataFrame
            The columns are ``join``, ``sent_bytes`` and ``most_received_bytes``. The strategies in ``join`` are:

            - ``"sharded alike"``: both tables are partitioned by the join key, so nothing is sent.
            - ``"move the right"`` and ``"move the left"``: that table is shuffled, and the other is partitioned by the
              join key.
            - ``"move both"``: both tables are shuffled by the join key.
            - ``"right to every node"`` and ``"left to every node"``: that table is broadcast.
        """
        return pd.DataFrame(list(self.rows), columns=["join", "sent_bytes", "most_received_bytes"])


def join_cost(placement: Placement | ArrayLike, left: float, right: float) -> JoinCost:
    """Return the bytes that a join of two sharded tables sends between nodes, for each join strategy.

    Tables that are co-partitioned by the join key are joined locally. Otherwise, rows are shuffled to the node that
    owns their join key. That node is independent of the current one, so a fraction ``1 - sum(p^2)`` of the rows moves.
    One table moves alone if the other is sharded by the join key. Alternatively, one table is broadcast to every node.

    Parameters
    ----------
    placement : Placement, array or Series of float, or int
        A placement, each node's share of the rows, or a number of equal nodes. Shares must sum to 1, and apply to both
        tables.
    left, right : float
        Size of each table in bytes, after filtering.

    Returns
    -------
    JoinCost
        `to_frame()` has one row per strategy, with the columns ``join``, ``sent_bytes`` (by all nodes together) and
        ``most_received_bytes`` (by any one node).

    Examples
    --------
    >>> from scalemodel.units import GB
    >>> cost = join_cost(10, left=100 * GB, right=1 * GB)
    >>> (cost.to_frame().set_index("join")["sent_bytes"] / GB).round(1).nsmallest(4).to_dict()
    {'sharded alike': 0.0, 'move the right': 0.9, 'right to every node': 9.0, 'move the left': 90.0}
    """
    left, right = number(left, "left", hint=" of bytes"), number(right, "right", hint=" of bytes")
    p = shares_of(placement.ownership() if isinstance(placement, Placement) else placement)
    moved_share = float(p @ (1 - p))
    max_received_share = float((p * (1 - p)).max())
    rows = (
        ("sharded alike", 0.0, 0.0),
        ("move the right", moved_share * right, max_received_share * right),  # the left is sharded by the join key
        ("move both", moved_share * (left + right), max_received_share * (left + right)),
        ("right to every node", (len(p) - 1) * right, float(1 - p.min()) * right),
        ("move the left", moved_share * left, max_received_share * left),
        ("left to every node", (len(p) - 1) * left, float(1 - p.min()) * left),
    )
    return JoinCost(len(p), rows)
