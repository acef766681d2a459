"""Range partitions that split by size and load, also known as tablets, ranges, regions or chunks."""

from collections.abc import Mapping, Sequence, Set, ValuesView
from dataclasses import dataclass, field, fields
from functools import cached_property
from numbers import Real
from typing import Any, Literal, Self, get_args

import numpy as np
from numpy.typing import ArrayLike, NDArray
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base.arrays import Floats, Ints
from ..._base.check import amounts, floats, has_row_numbers, is_series, one_of, quoted, warn, whole
from ..._base.keys import are_counts, key_column
from ...display import Shown, axes, format_bytes, format_count
from ...errors import InputError, InputTypeError
from ...hashing import hash_keys
from ...workload import ObjectSize, Workload
from ...workload._kernels.popularity import cumulative
from ...workload.model import popularity_of
from ._kernels import tablets as kernels
from .tablet_limits import UNITS, HotTablets, Limits

MAX_KEYS = 2**24
"""Maximum number of objects in a workload, because all keys are sorted individually (0.7 GB of tables)."""

MAX_TABLETS = 2**24


Order = Literal["hash", "key"]
Cut = Literal["half", "all"]
Measure = Literal["tablets", "keys", "bytes", "reads", "writes", "requests"]


@dataclass(frozen=True, eq=False, init=False)
class Tablets(Shown):
    """Ordered keys with their sizes and request rates, divided into tablets: ranges that split as they grow.

    A new instance has a single tablet. Splitting returns a new object with the same keys.

    Parameters
    ----------
    keys : sequence or Series of int, str or bytes, shape (n,)
        The keys, in any order. The values of duplicate keys are summed.
    reads, writes : float, array of shape (n,), mapping or Series, optional
        Rates per second of each key, 0 by default. A single number applies to every key. A mapping or a Series can have
        the keys as its labels, in any order.
    bytes : float, array of shape (n,), mapping or Series, optional
        Bytes stored under each key, 0 by default. It takes the same forms as `reads`.
    order : {"hash", "key"}
        Tablets are ranges of hashed keys (XXH64), as in DynamoDB, ScyllaDB or YugabyteDB, or of the keys themselves, as
        in Bigtable, HBase, Spanner, CockroachDB or TiKV.
    seed : int
        Seed for hashing keys.

    Examples
    --------
    Ten counters, one of them hot, on partitions limited to 100 writes per second:

    >>> names = [f"counter:{i}" for i in range(10)]
    >>> counters = Tablets(names, writes=[50, 20, 20, 900, 20, 20, 20, 20, 20, 20], order="key")
    >>> cut = counters.split(Limits(writes=100))
    >>> cut.first.tolist()
    ['counter:0', 'counter:3', 'counter:4', 'counter:7']
    >>> cut.over(Limits(writes=100)).to_frame()[["key", "keys", "times_the_limit"]].values.tolist()
    [['counter:3', 1, 9.0]]

    References
    ----------
    Chang et al., "Bigtable: a distributed storage system for structured data", OSDI 2006.
    Elhemali et al., "Amazon DynamoDB: a scalable, predictably performant, and fully managed NoSQL database service",
    USENIX ATC 2022, section 4 (splitting for consumption, and the keys for which it does not help).
    """

    keys: NDArray[Any] = field(repr=False)
    """The distinct positions in sorted order: ``uint64`` hashes, or the keys themselves."""
    names: NDArray[Any] = field(repr=False)
    """The key at each position."""
    reads: Floats = field(repr=False)
    writes: Floats = field(repr=False)
    bytes: Floats = field(repr=False)
    order: Order
    seed: int
    first: NDArray[Any] = field(repr=False)
    """The start of each tablet, as a ``uint64`` hash or a key. A tablet ends where the next one starts."""

    def __init__(
        self,
        keys: Any,
        reads: ArrayLike | None = None,
        writes: ArrayLike | None = None,
        bytes: ArrayLike | None = None,
        order: Order = "hash",
        seed: int = 0,
    ) -> None:
        one_of(order, "order", get_args(Order))
        names = _as_array(keys)
        if not len(names):
            raise InputError("keys must contain at least one key")
        positions = hash_keys(keys, seed=seed) if order == "hash" else names
        inputs = {"reads": reads, "writes": writes, "bytes": bytes}
        if all(values is None for values in inputs.values()) and _has_loads(keys):
            warn("the numbers in keys are not read as loads: pass a list of keys, with reads=, writes= or bytes=")
        amounts = [
            _amounts_per_key(_in_order(values, keys, names), name, len(names)) for name, values in inputs.items()
        ]
        sort_order = np.argsort(positions, kind="stable")
        positions = positions[sort_order]
        group_starts = np.flatnonzero(np.r_[True, positions[1:] != positions[:-1]])
        summed_amounts = [np.add.reduceat(values[sort_order], group_starts) for values in amounts]
        tablet_starts = np.zeros(1, np.uint64) if order == "hash" else positions[:1]
        self._set_fields(
            positions[group_starts], names[sort_order[group_starts]], *summed_amounts, order, seed, tablet_starts
        )

    def _set_fields(self, *values: Any) -> None:
        for attribute, value in zip(fields(self), values, strict=True):
            if isinstance(value, np.ndarray):
                value.flags.writeable = False
            object.__setattr__(self, attribute.name, value)

    @classmethod
    def of(cls, workload: Workload, order: Order = "hash", seed: int = 0) -> Tablets:
        """Return the keys of a workload as a single tablet, at the workload's peak rate.

        The objects of a popularity distribution are the keys 0, 1, … in order of popularity, so hot keys are adjacent
        with ``order="key"``. `Empirical.from_trace` keeps the keys of the trace. Sizes are sampled deterministically
        from `object_size`.

        Parameters
        ----------
        workload : Workload
            The rate, read fraction and popularity, with at most 2^24 objects. Without an `object_size`, all keys have 0
            bytes.
        order : {"hash", "key"}
            Whether tablets are ranges of hashed keys, or of the keys themselves.
        seed : int
            Seed for hashing keys. It does not affect the sampled sizes.

        Returns
        -------
        Tablets
            One tablet with all keys. Divide it with `split` or `even`.

        Examples
        --------
        >>> from scalemodel.placement import LIMITS
        >>> from scalemodel.workload import Workload, Zipf
        >>> store = Tablets.of(Workload(40_000, 0.9, Zipf(100_000, 0.8), object_size=1000))
        >>> len(store.split(LIMITS["dynamodb"]))
        16
        """
        popularity = popularity_of(workload)
        if popularity.n > MAX_KEYS:
            raise InputError(
                f"tablets support at most {MAX_KEYS:,} objects (got {popularity.n:,}); scale down the objects, rate "
                "and limits by the same factor"
            )
        ranks = np.arange(popularity.n)
        requests = popularity.pmf(ranks) * workload.load.peak()
        sizes = workload.object_size.sample(popularity.n) if isinstance(workload.object_size, ObjectSize) else None
        share = workload.read_fraction
        return cls(popularity.keys_at(ranks), requests * share, requests * (1 - share), sizes, order, seed)

    # --- queries ----------------------------------------------------------------------------------------------------

    def __len__(self) -> int:
        """Return the number of tablets."""
        return len(self.first)

    @cached_property
    def starts(self) -> Ints:
        """Index in `keys` of the first key of each tablet, followed by the total number of keys."""
        inner_starts = np.searchsorted(self.keys, self.first[1:])
        return np.concatenate([[0], inner_starts, [len(self.keys)]]).astype(np.int64)

    def load(self, by: Measure = "requests") -> Floats:
        """Return the load of each tablet, ``float64[tablets]``, such as bytes or requests per second.

        Parameters
        ----------
        by : {"requests", "reads", "writes", "bytes", "keys", "tablets"}
            With "tablets", every tablet counts as 1.
        """
        one_of(by, "by", get_args(Measure))
        if by == "tablets":
            return np.ones(len(self))
        if by == "keys":
            return np.diff(self.starts).astype(np.float64)
        if by == "requests":
            return self.load("reads") + self.load("writes")
        return np.diff(self._cumulative_loads[by][self.starts])

    def used(self, limits: Limits) -> Floats:
        """Return each tablet's highest ratio of demand to limit, ``float64[tablets]``.

        Parameters
        ----------
        limits : Limits
            The size and throughput limits of one tablet, such as ``Limits(writes=1000)`` or ``LIMITS["dynamodb"]``.
        """
        return self._utilisation(limits).max(axis=0)

    def over(self, limits: Limits) -> HotTablets:
        """Return the tablets that exceed their limits. After a `split`, only single-key tablets remain.

        Parameters
        ----------
        limits : Limits
            The size and throughput limits of one tablet, such as ``Limits(writes=1000)`` or ``LIMITS["dynamodb"]``.

        Returns
        -------
        HotTablets
            Its length is the number of tablets that exceed a limit. `which` has their indices, hottest first. `used`
            has their demand divided by the limit.
        """
        utilisation = self._utilisation(limits)
        worst_limit = utilisation.argmax(axis=0)
        max_utilisation = utilisation.max(axis=0)
        hot_tablets = np.flatnonzero(max_utilisation > 1)
        hot_tablets = hot_tablets[np.argsort(-max_utilisation[hot_tablets], kind="stable")]
        names = self.names[self.starts[hot_tablets]]
        resources = tuple(np.array(list(limits.of), dtype=object)[worst_limit[hot_tablets]])
        return HotTablets(
            tablets=len(self),
            which=hot_tablets,
            first_keys=names,
            keys=np.diff(self.starts)[hot_tablets],
            resources=resources,
            used=max_utilisation[hot_tablets],
        )

    # --- splitting --------------------------------------------------------------------------------------------------

    def split(self, limits: Limits, at: Cut = "half") -> Tablets:
        """Split tablets repeatedly until each is within its limits or holds a single key.

        Parameters
        ----------
        limits : Limits
            The size and throughput limits of one tablet, such as ``Limits(writes=1000)`` or ``LIMITS["dynamodb"]``.
        at : {"half", "all"}
            Where to split. "half" splits at the key that best halves the most exceeded resource, like systems that
            track load per key. "all" splits all tablets in the middle of their hash range at once, until they are
            within the limits *on average*. It needs ``order="hash"``.

        Returns
        -------
        Tablets
            The same keys with the new boundaries. Its length is the number of tablets. `over` lists those that still
            exceed a limit.

        Examples
        --------
        >>> even = Tablets(range(1000), writes=[1.0] * 1000)
        >>> [len(even.split(Limits(writes=300), at)) for at in ("half", "all")]
        [4, 4]
        """
        one_of(at, "at", get_args(Cut))
        demand = self._cumulative_demand(limits)
        if at == "half":
            return self._cut(*kernels.halve(demand, self.starts))
        self._require_hash_order(f"splitting at {at!r}")
        tablets = self
        tablets_needed = float(demand[:, -1].max()) * (1 - kernels.ROUNDING)
        if tablets_needed > MAX_TABLETS:
            raise InputError(
                f"these limits would need {tablets_needed:.3g} tablets, but the maximum is {MAX_TABLETS:,}; "
                "raise the limits"
            )
        while tablets_needed > len(tablets):
            tablets = tablets.doubled()
        return tablets

    def doubled(self) -> Tablets:
        """Split every tablet in the middle of its hash range.

        Returns
        -------
        Tablets
            The same keys in twice as many tablets. This needs ``order="hash"``.
        """
        self._require_hash_order("doubling the tablets")
        if 2 * len(self) > MAX_TABLETS:
            raise InputError(f"cannot double {len(self):,} tablets; the maximum is {MAX_TABLETS:,}")
        ends = np.append(self.first[1:], np.uint64(0)) - np.uint64(1)  # uint64: 0 - 1 is the last hash
        middles = self.first + ((ends - self.first) >> np.uint64(1)) + np.uint64(1)
        return self._recut(np.unique(np.concatenate([self.first, middles[ends > self.first]])))

    def even(self, count: int) -> Tablets:
        """Return the same keys in `count` tablets, with equal hash ranges or equal numbers of keys.

        Parameters
        ----------
        count : int
            Number of tablets. With ``order="hash"``, they have equal hash ranges, and there can be up to 2^24. With
            ``order="key"``, they have equal numbers of keys, and there can be up to one per key.

        Returns
        -------
        Tablets
            The same keys with new boundaries, which replace all earlier ones.

        Examples
        --------
        >>> Tablets(range(100), order="key").even(4).first.tolist()
        [0, 25, 50, 75]
        """
        n = whole(count, "count", 1, MAX_TABLETS if self.order == "hash" else len(self.keys))
        if self.order == "key":
            return self._recut(self.keys[[len(self.keys) * i // n for i in range(n)]])
        return self._recut(np.array([2**64 * i // n for i in range(n)], np.uint64))

    def _cut(self, piece_starts: Ints, parents: Ints) -> Tablets:
        """Split at positions in `keys`. The first piece of a tablet keeps the tablet's start."""
        is_first_piece = np.r_[True, parents[1:] != parents[:-1]]
        split_keys = self.keys[np.minimum(piece_starts, len(self.keys) - 1)]
        return self._recut(np.where(is_first_piece, self.first[parents], split_keys))

    def _recut(self, tablet_starts: NDArray[Any]) -> Tablets:
        tablets = object.__new__(Tablets)
        tablets._set_fields(*(getattr(self, attribute.name) for attribute in fields(self)[:-1]), tablet_starts)
        object.__setattr__(tablets, "_cumulative_loads", self._cumulative_loads)
        return tablets

    @cached_property
    def _cumulative_loads(self) -> dict[str, Floats]:
        """Cumulative reads, writes and bytes of the first 0, 1, … keys."""
        return {name: cumulative(getattr(self, name).copy()) for name in ("reads", "writes", "bytes")}

    def _cumulative_demand(self, limits: Limits) -> Floats:
        """Cumulative demand of the keys in units of each limit, ``float64[limits, keys + 1]``."""
        if not isinstance(limits, Limits):
            raise InputTypeError(
                f"limits must be Limits(bytes=..., reads=..., ...) or an entry of LIMITS (got {quoted(limits)})"
            )
        units = {"reads": limits.read_unit, "writes": limits.write_unit}
        rows = []
        for quantity, limit in limits.of.items():
            demand = self.reads + self.writes if quantity == "requests" else getattr(self, quantity)
            if unit := units.get(quantity):
                demand = demand * np.maximum(np.ceil(self.bytes / unit), 1.0)
            rows.append(cumulative(demand / limit))
        return np.array(rows)

    def _utilisation(self, limits: Limits) -> Floats:
        """Return each tablet's demand relative to each limit, ``float64[limits, tablets]``."""
        sums = self._cumulative_demand(limits)[:, self.starts]
        ratios = np.diff(sums)
        multiples = np.maximum(ratios.round(), 1.0)
        return np.where(np.abs(ratios - multiples) <= kernels.ROUNDING * sums[:, 1:], multiples, ratios)

    def _positions(self, keys: Any) -> NDArray[Any]:
        positions = _as_array(keys)
        if len(positions) and not _are_comparable(positions, self.keys):
            raise InputTypeError(
                f"keys must have the same type as the keys of the tablets, {self.keys.dtype} (got {positions.dtype})"
            )
        return positions if positions.dtype.kind == self.keys.dtype.kind else positions.astype(self.keys.dtype)

    def _require_hash_order(self, operation: str) -> None:
        if self.order != "hash":
            raise InputError(f"{operation} needs order='hash'; with order='key', split at 'half'")

    # --- display and saving -----------------------------------------------------------------------------------------

    @property
    def title(self) -> str:
        """One-line summary."""
        requests = float(self.reads.sum() + self.writes.sum())
        noun = "tablet" if len(self) == 1 else "tablets"
        return (
            f"{len(self.keys):,} keys in {len(self):,} {noun}: "
            f"{format_bytes(float(self.bytes.sum()))}, {format_count(requests)} requests/s"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row per tablet, in order; `first` is a hash or a key.

        Returns
        -------
        DataFrame
            The columns are ``first`` (where the tablet starts), ``keys`` (their number), ``bytes``, ``reads_per_s`` and
            ``writes_per_s``.
        """
        columns = {"first": self.first, "keys": np.diff(self.starts), "bytes": self.load("bytes")}
        return pd.DataFrame(columns | {"reads_per_s": self.load("reads"), "writes_per_s": self.load("writes")})

    def plot(self, ax: Axes | None = None, by: Measure = "requests") -> Axes:
        """Plot the load of each tablet, in order.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        by : {"requests", "reads", "writes", "bytes", "keys", "tablets"}
            The load to plot. Requests, reads and writes are per second.
        """
        ax = axes(ax)
        load = self.load(by)
        ax.bar(np.arange(len(self)), load, width=0.9 if len(self) < 60 else 1.0)
        ax.set(
            xlabel="tablets, in order",
            ylabel=UNITS.get(by, by),
            title=f"{by.capitalize()} per tablet ({len(self):,} tablets)",
        )
        return ax

    def state(self) -> dict[str, Any]:
        """Return the tablets as JSON-compatible values. `from_state` reads them back."""
        if self.names.dtype.kind == "S":
            raise InputError("keys of type bytes cannot be saved as JSON; decode them to str first")
        values = {attribute.name: getattr(self, attribute.name) for attribute in fields(self)}
        return {name: value.tolist() if isinstance(value, np.ndarray) else value for name, value in values.items()}

    @classmethod
    def from_state(cls, state: dict[str, Any]) -> Self:
        """Rebuild the tablets from the result of `state`.

        Parameters
        ----------
        state : dict
            The result of `state`, directly or after a round trip through JSON.

        Returns
        -------
        Tablets
            The saved keys, with their loads and tablet boundaries.
        """
        key_dtype = np.uint64 if state["order"] == "hash" else None
        tablets = object.__new__(cls)
        tablets._set_fields(
            np.array(state["keys"], key_dtype),
            np.array(state["names"]),
            *(np.array(state[name], np.float64) for name in ("reads", "writes", "bytes")),
            state["order"],
            state["seed"],
            np.array(state["first"], key_dtype),
        )
        return tablets


def _as_array(keys: Any) -> NDArray[Any]:
    """Return integer, str or bytes keys as an array that compares in their order."""
    if isinstance(keys, np.ndarray) and keys.ndim == 1 and keys.dtype.kind in "iuSU":
        return keys
    column = key_column(list(keys) if isinstance(keys, Set | Mapping | ValuesView) else keys)
    if isinstance(column, np.ndarray):
        return column.astype(np.int64) if column.max(initial=0) < 2**63 else column
    array = np.array(column if isinstance(column, Sequence) else column.to_pylist())
    if array.dtype.kind not in "SU":
        raise InputError(f"keys must all fit in int64, or all in uint64 (got {min(column)} to {max(column)})")
    return array


def _are_comparable(first: NDArray[Any], second: NDArray[Any]) -> bool:
    kinds = {first.dtype.kind, second.dtype.kind}
    if kinds == {"i", "u"}:
        return int(first.min()) >= 0 and max(int(first.max()), int(second.max())) < 2**63
    return len(kinds) == 1


def _has_loads(keys: Any) -> bool:
    """Return whether keys are numbers by label, such as the result of ``value_counts()``."""
    return any(isinstance(value, Real) for value in keys.values()) if isinstance(keys, Mapping) else are_counts(keys)


def _in_order(values: Any, keys: Any, names: NDArray[Any]) -> Any:
    """Return values whose labels are the keys in the order of the keys, and any other values as they are."""
    if not (isinstance(values, Mapping) or (is_series(values) and not has_row_numbers(values))):
        return values
    column = pd.Series(values)
    if is_series(keys) and keys.index.equals(column.index):  # two columns of one frame
        return values
    if len(column) != len(names) or not column.index.is_unique or column.index.nlevels > 1:
        return values
    positions = column.index.get_indexer(pd.Index(names))
    is_permutation = np.array_equal(np.sort(positions), np.arange(len(names)))
    return column.iloc[positions] if is_permutation else values


def _amounts_per_key(values: ArrayLike | None, argument_name: str, n: int) -> Floats:
    if values is None:
        return np.zeros(n)
    array = floats(values, argument_name)
    array = amounts(np.full(n, array) if array.ndim == 0 else array, argument_name)
    if len(array) != n:
        raise InputError(f"{argument_name} must have one value for each of the {n} keys (got {len(array)})")
    return array
