"""Choosing the read and write quorum sizes."""

from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, NamedTuple

lazy import pandas as pd
lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Rectangle

from .._base import check as _check
from ..display import PALETTE, Shown, axes, format_share, format_time
from ..errors import InputError
from ..latency import Constant, Latency
from ..latency.data import convert_latencies
from .replication import Replication


class Sizes(NamedTuple):
    """The latency and guarantees of a read quorum of `r` and a write quorum of `w` replicas."""

    r: int
    w: int
    read_p99: float
    write_p99: float
    stale: float
    """Share of the reads that miss the write."""
    may_be_lost: int
    """The number of replicas that can fail without losing acknowledged writes or availability."""


@dataclass(frozen=True)
class QuorumSizes(Shown):
    """All read and write quorum sizes, and the fastest pair that meets two targets. Superseded by `compare_replicas`.

    A write goes to all replicas, a read to as many as it waits for.

    Parameters
    ----------
    replicas : int
        Replicas per key, from 1 to 15.
    answer : Latency, Series of durations or SciPy distribution
        The whole time for one replica to serve a read or acknowledge a write, including the round trip.
    read_fraction : float
        The fraction of requests that are reads, from 0 to 1. It weights the p99 of reads against that of writes.
    stale : float
        Target: the largest fraction of reads that may miss a write, from 0 to 1.
    after : float or duration
        Seconds from the acknowledgement of that write to the read.
    lost : int
        Target: the number of arbitrary replica failures to tolerate without losing acknowledged writes or availability.
        It must be less than half of `replicas`.

    See Also
    --------
    scalemodel.replication.compare_replicas : Prefer it. ``with_coordinator=False`` gives the same latencies.

    Examples
    --------
    >>> from scalemodel.latency import from_percentiles
    >>> answer = from_percentiles({0.5: 0.8e-3, 0.99: 9e-3})
    >>> print(QuorumSizes(3, answer).title)
    Reads wait for 2 of 3 replicas, writes for 2
    >>> print(QuorumSizes(3, answer, after=0.1).title)
    Reads wait for 1 of 3 replicas, writes for 2
    """

    replicas: int
    answer: Latency = field(repr=False)
    read_fraction: float = 0.7
    stale: float = 0.001
    after: float = 0.010
    lost: int = 1

    def __post_init__(self) -> None:
        convert_latencies(self, "answer")
        n = _check.whole(self.replicas, "replicas", 1, 15)
        for name in ("read_fraction", "stale"):
            _check.share(getattr(self, name), name)
        _check.duration_field(self, "after", "after")
        max_lost = (n - 1) // 2
        if _check.whole(self.lost, "lost", 0) > max_lost:
            raise InputError(
                f"lost must be at most {max_lost} with {n} replicas (got {self.lost}); add replicas to tolerate more"
            )

    @cached_property
    def all(self) -> tuple[Sizes, ...]:
        """Every pair of quorum sizes, as named tuples in the order of `r` and then `w`.

        `r` and `w` are the read and write quorum sizes. `read_p99` and `write_p99` are in seconds. `stale` is the
        fraction of reads that miss a write if they start `after` seconds after it. `may_be_lost` is the number of
        replicas that can fail without losing acknowledged writes or availability.
        """
        n = self.replicas
        no_delay = Constant(0.0)
        legs: dict[str, Any] = {"write": self.answer, "ack": no_delay, "read": no_delay, "response": self.answer}
        smallest = Replication(n, 1, 1, **legs, send_to="r")
        simulation = smallest.simulate() if smallest._needs_simulation else None  # one pass covers every r and w
        choices = []
        for r in range(1, n + 1):
            for w in range(1, n + 1):
                store = Replication(n, r, w, **legs, send_to="r")
                read_p99, write_p99 = (
                    float(latency.quantile(0.99)) for latency in (store.read_latency(), store.write_latency())
                )
                choices.append(
                    Sizes(
                        r=r,
                        w=w,
                        read_p99=read_p99,
                        write_p99=write_p99,
                        stale=simulation.staleness(self.after, r, w) if simulation else store.staleness(self.after),
                        may_be_lost=min(n - r, n - w, w - 1),
                    )
                )
        return tuple(choices)

    def keeps(self, sizes: Sizes) -> bool:
        """Return whether both targets are met.

        Parameters
        ----------
        sizes : Sizes
            An item of `all`. Its `stale` must be at most the target `stale`, and its `may_be_lost` at least `lost`.
        """
        return sizes.stale <= self.stale and sizes.may_be_lost >= self.lost

    def wait(self, sizes: Sizes) -> float:
        """Return the p99 of reads and writes in seconds, weighted by their shares.

        This weighted mean of two percentiles ranks the choices. It is not the p99 of all requests together.

        Parameters
        ----------
        sizes : Sizes
            An item of `all`, such as `best`.
        """
        return self.read_fraction * sizes.read_p99 + (1 - self.read_fraction) * sizes.write_p99

    @cached_property
    def best(self) -> Sizes:
        """The fastest choice that meets both targets. Majority quorums always meet them.

        It is the item of `all` with the lowest `wait` among those that meet the targets. Its `r` and `w` are the quorum
        sizes.
        """
        return min(filter(self.keeps, self.all), key=lambda sizes: (round(self.wait(sizes), 9), sizes))

    @property
    def title(self) -> str:
        """The recommended quorum sizes."""
        return f"Reads wait for {self.best.r} of {self.replicas} replicas, writes for {self.best.w}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per choice: those that meet both targets first, ordered by latency.

        Returns
        -------
        DataFrame
            The columns ``reads wait for`` and ``writes wait for`` are the quorum sizes. ``read_p99_ms`` and
            ``write_p99_ms`` are the latencies. ``stale_percent`` is the share of stale reads, from 0 to 100.
            ``replicas that may be lost`` is the number of failures tolerated. ``promises`` is "kept" if both targets
            are met, and otherwise "broken".
        """
        ranked_choices = sorted(self.all, key=lambda sizes: (not self.keeps(sizes), round(self.wait(sizes), 9), sizes))
        return pd.DataFrame(
            {
                "reads wait for": sizes.r,
                "writes wait for": sizes.w,
                "read_p99_ms": 1e3 * sizes.read_p99,
                "write_p99_ms": 1e3 * sizes.write_p99,
                "stale_percent": 100 * sizes.stale,
                "replicas that may be lost": sizes.may_be_lost,
                "promises": "kept" if self.keeps(sizes) else "broken",
            }
            for sizes in ranked_choices
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot a grid of the choices. Those that meet both targets are green, and the fastest is darkest.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, the plot has a new figure.
        """
        ax = axes(ax)
        for sizes in self.all:
            meets_targets = self.keeps(sizes)
            is_best = sizes == self.best
            colour = PALETTE[2] if meets_targets else PALETTE[3]
            corner = (sizes.w - 0.46, sizes.r - 0.46)
            ax.add_patch(Rectangle(corner, 0.92, 0.92, facecolor=colour, alpha=0.45 if is_best else 0.2))
            ax.text(
                sizes.w, sizes.r, self._label(sizes), ha="center", va="center", fontweight="bold" if is_best else None
            )
        quorum_sizes = range(1, self.replicas + 1)
        p99s_by_size = {sizes.r: sizes.read_p99 for sizes in self.all}, {sizes.w: sizes.write_p99 for sizes in self.all}
        read_labels, write_labels = (
            [f"{k}\np99 {format_time(p99_by_size[k])}" for k in quorum_sizes] for p99_by_size in p99s_by_size
        )
        ax.set_yticks(quorum_sizes, read_labels)
        ax.set_xticks(quorum_sizes, write_labels)
        ax.set(xlabel="write quorum (replicas)", ylabel="read quorum (replicas)", title=self.title)
        ax.set(xlim=(0.5, self.replicas + 0.5), ylim=(self.replicas + 0.5, 0.5))
        ax.grid(visible=False)
        return ax

    def _label(self, sizes: Sizes) -> str:
        """Return the short label of a choice."""
        if sizes.may_be_lost < self.lost:
            if sizes.w <= self.lost:
                return "can lose\nwrites"
            return "fails with\n1 down" if self.lost == 1 else f"fails with\n{self.lost} down"
        if sizes.r + sizes.w > self.replicas:
            return "never\nstale"
        return f"{format_share(sizes.stale) if sizes.stale >= 1e-5 else 'under 0.001%'}\nstale"
