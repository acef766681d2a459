"""Size and throughput limits of tablets, their values in real systems, and the tablets that exceed them."""

from dataclasses import dataclass, fields
from typing import Any

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base.arrays import Floats, Ints
from ..._base.check import warn
from ...display import Shown, axes
from ...errors import InputError
from ...units import GB, MB, GiB, KiB, MiB

UNITS = {"bytes": "bytes", "reads": "reads/s", "writes": "writes/s", "requests": "requests/s"}
"""The quantities that can be limited, and their units."""


@dataclass(frozen=True)
class Limits:
    """Size and throughput limits of one tablet.

    Parameters
    ----------
    bytes : float
        Most bytes that a tablet may store. Each limit is infinite by default, and at least one must be set.
    reads, writes, requests : float
        Limits per second. Requests are reads plus writes. Each limit applies independently. With `read_unit` or
        `write_unit`, `reads` or `writes` counts those units and not operations.
    read_unit, write_unit : float, optional
        Bytes covered by one read or write unit. An operation on a key of b bytes uses ``ceil(b / unit)`` units. By
        default, every operation uses one unit.

    Examples
    --------
    >>> from scalemodel.units import MiB
    >>> Limits(bytes=512 * MiB, requests=2500).of["requests"]
    2500
    """

    bytes: float = np.inf
    reads: float = np.inf
    writes: float = np.inf
    requests: float = np.inf
    read_unit: float | None = None
    write_unit: float | None = None

    def __post_init__(self) -> None:
        for field in fields(self):
            value = getattr(self, field.name)
            if value is not None and not value > 0:
                raise InputError(f"{field.name} must be above 0 (got {value})")
        if not self.of:
            raise InputError(f"Limits needs at least one of {', '.join(UNITS)}")
        for name, quantity in (("read_unit", "reads"), ("write_unit", "writes")):
            if getattr(self, name) and "requests" in self.of and quantity not in self.of:
                warn(f"{name} has no effect on the limit of requests: set {quantity}=, or omit {name}")

    @property
    def of(self) -> dict[str, float]:
        """The limits that are set, keyed by quantity."""
        return {quantity: getattr(self, quantity) for quantity in UNITS if np.isfinite(getattr(self, quantity))}


LIMITS = {
    "dynamodb": Limits(bytes=10 * GB, reads=3000, writes=1000, read_unit=4 * KiB, write_unit=1 * KiB),
    "cockroachdb": Limits(bytes=512 * MiB, requests=2500),
    "scylladb": Limits(bytes=10 * GiB),
    "mongodb": Limits(bytes=128 * MB),
}
"""The limits at which real systems split a tablet.

DynamoDB: a partition serves 3,000 read units and 1,000 write units per second, throttled separately, and holds about
10 GB ("Best practices for designing partition keys"; the units are 4 KB and 1 KB, and an eventually consistent read is
half a unit). CockroachDB: a range splits at 512 MiB (``range_max_bytes``) or 2,500 queries per second
(``kv.range_split.load_qps_threshold``). ScyllaDB: all tablets of a table split at once, as in ``split(..., at="all")``,
when their average size reaches twice ``target_tablet_size_in_bytes`` (5 GiB). MongoDB: the balancer's range size is
128 MB.
"""


@dataclass(frozen=True, eq=False, repr=False)
class HotTablets(Shown):
    """Tablets that exceed their limits.

    Attributes
    ----------
    tablets : int
        Total number of tablets.
    which : int64[hot]
        Indices of the hot tablets, hottest first.
    first_keys : array[hot]
        The first key of each hot tablet.
    keys : int64[hot]
        Number of keys in each hot tablet. A tablet with a single key cannot be split.
    resources : tuple of str
        The limit that each hot tablet exceeds most: "bytes", "reads", "writes" or "requests".
    used : float64[hot]
        Demand for that resource, divided by the limit.
    """

    tablets: int
    which: Ints
    first_keys: NDArray[Any]
    keys: Ints
    resources: tuple[str, ...]
    used: Floats

    def __len__(self) -> int:
        """Return the number of hot tablets."""
        return len(self.which)

    @property
    def title(self) -> str:
        """One-line summary."""
        if not len(self):
            return f"All {self.tablets:,} tablets are within their limits"
        single_key_count = int((self.keys == 1).sum())
        suffix = f"; splitting cannot help {single_key_count} of them (single hot key)" if single_key_count else ""
        verb = "tablets exceeds its limits" if len(self) == 1 else "tablets exceed their limits"
        return f"{len(self)} of {self.tablets:,} {verb}{suffix}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per hot tablet, the hottest first.

        Returns
        -------
        DataFrame
            The columns are:

            - ``tablet``: the index of the tablet.
            - ``key`` and ``keys``: its first key and its number of keys.
            - ``limit``: the limit that it exceeds most, which is "bytes", "reads", "writes" or "requests".
            - ``times_the_limit``: its demand divided by that limit.
            - ``pieces``: that ratio, rounded up. For a single hot key, it is the number of separate keys that the key
              must be split into to stay within the limit.
        """
        columns = {"tablet": self.which, "key": self.first_keys, "keys": self.keys, "limit": self.resources}
        return pd.DataFrame(columns | {"times_the_limit": self.used, "pieces": np.ceil(self.used).astype(np.int64)})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the demand of each hot tablet relative to its limit, hottest first.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        ax.bar(np.arange(len(self)), self.used)
        ax.axhline(1, color="black", linewidth=1, linestyle="--")
        ax.set(xlabel="tablets, hottest first", ylabel="demand / limit", title="Tablets that exceed their limits")
        return ax
