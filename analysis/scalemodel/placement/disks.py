"""Disk usage per node, before and after a failed node's replicas are rebuilt on the other nodes."""

from dataclasses import dataclass

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from ..display import PALETTE, Shown, axes, format_share
from .placement import Placement, ignored_levels_clause
from .ring_failures import ownership_after_failures
from .sampled_failures import sampled_ownership_after_failures


@dataclass(frozen=True, eq=False, repr=False)
class DiskUse(Shown):
    """Data stored on each node, now and after the failure of any other node.

    Attributes
    ----------
    nodes : tuple of str
        Names of the nodes, in the order of the placement.
    held : float64[nodes]
        Bytes on each node.
    after : float64[nodes, nodes]
        Bytes on each node after re-replication, with one row per failed node. Its own entry in that row is 0.
    disk : float
        Disk capacity of one node, in bytes.
    ignored_levels : tuple of str
        The levels of the topology, such as ``"zone"``, that the replicas ignore because no `spread` is set.
    """

    nodes: tuple[str, ...]
    held: Floats
    after: Floats
    disk: float
    ignored_levels: tuple[str, ...] = ()

    @property
    def fullest(self) -> float:
        """Highest disk usage, as a fraction of the capacity."""
        return float(self.held.max()) / self.disk

    @property
    def worst_failure(self) -> str:
        """The node whose failure causes the highest disk usage on another node."""
        peaks = self.after.max(axis=1)
        return self.nodes[int(np.argmax(np.isclose(peaks, peaks.max(), rtol=1e-10, atol=0)))]

    @property
    def fullest_after(self) -> float:
        """Highest disk usage after the worst failure, as a fraction of the capacity."""
        return float(self.after.max()) / self.disk

    @property
    def gain(self) -> float:
        """Largest relative increase in any node's data after a failure, such as 0.25 for a quarter more.

        It is infinite if an empty node gains any.
        """
        with np.errstate(divide="ignore", invalid="ignore"):
            return float(np.nanmax(self.after / self.held)) - 1

    @property
    def may_fill(self) -> float:
        """Highest average disk usage at which no single failure overfills a disk, as a fraction of the capacity."""
        return float(self.held.mean() / self.after.max())

    @property
    def title(self) -> str:
        """One-line summary."""
        return (
            f"Highest disk usage: {format_share(round(self.fullest, 2))} now, "
            f"{format_share(round(self.fullest_after, 2))} after node {self.worst_failure} fails"
            f"{ignored_levels_clause(self.ignored_levels)}"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return each surviving node's disk usage as a fraction of capacity, highest after the worst failure first.

        Returns
        -------
        DataFrame
            One row per node, except `worst_failure`. The columns are ``node``, ``now`` and ``after_the_death``, which
            is the usage after that node has failed. A usage above 1 means that the data does not fit.
        """
        failed_index = self.nodes.index(self.worst_failure)
        columns = {
            "node": self.nodes,
            "now": self.held / self.disk,
            "after_the_death": self.after[failed_index] / self.disk,
        }
        frame = pd.DataFrame(columns).drop(index=failed_index)
        usage = frame["after_the_death"].to_numpy(np.float32)  # the last bits must not order equal disks
        return frame.iloc[np.argsort(-usage, kind="stable")].reset_index(drop=True)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the disk usage of each node, and the increase after the worst failure.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        frame = self.to_frame()
        x = np.arange(len(frame))
        now = 100 * frame["now"]
        after = 100 * frame["after_the_death"]
        ax.bar(x, np.minimum(now, after), color=PALETTE[0], label="now")
        ax.bar(x, np.maximum(after - now, 0), bottom=now, color=PALETTE[1], label=f"after {self.worst_failure} fails")
        ax.axhline(100, color="black", linewidth=1, linestyle="--", label="disk capacity")
        ax.set(xlabel="nodes, by disk usage", ylabel="disk usage (%)", title="Disk usage after a node failure")
        ax.set_ylim(0, max(115, 1.25 * after.max()))
        ax.legend(ncols=3, loc="upper left")
        return ax


def disk_use(
    placement: Placement, data: float, disk: float, replicas: int = 1, *, spread: str | None = None
) -> DiskUse:
    """Return the disk usage of each node, now and after each single-node failure.

    Parameters
    ----------
    placement : Placement
        A placement that supports removing any node.
    data : float
        Size of the data set in bytes, before replication.
    disk : float
        Disk capacity of one node, in bytes.
    replicas : int
        Replicas per key. The cluster stores ``data * replicas`` bytes.
    spread : str, optional
        Topology level, such as ``"zone"``, across which replicas are spread. With as many domains as replicas, the
        replicas of a failed node move to other nodes in the same domain. By default, the placement's own `spread`.

    Returns
    -------
    DiskUse
        `fullest` is the highest disk usage now, and `fullest_after` is the highest after the node `worst_failure` has
        failed. `may_fill` is the highest average usage at which no single failure overfills a disk. All three are
        fractions of `disk`. `held` has the bytes on each node.

    Examples
    --------
    With four nodes in each of three zones, the three survivors in a zone store a third more data.

    >>> from scalemodel.placement import Rendezvous, Topology
    >>> cluster = Rendezvous(Topology.grid(12, zones=3))
    >>> use = disk_use(cluster, data=2e12, disk=1e12, replicas=3, spread="zone")
    >>> round(use.gain, 2), round(use.may_fill, 2)
    (0.34, 0.75)
    """
    data = _check.positive(data, "data", " of bytes")
    disk = _check.positive(disk, "disk", " of bytes")
    nodes = placement.nodes
    ignored_levels = placement._ignored_levels(replicas, spread)
    spread = placement._measured_spread(spread)
    after = ownership_after_failures(placement, replicas, spread)
    if after is None:
        after = sampled_ownership_after_failures(placement, replicas, spread)
    if after is None:
        after = np.zeros((len(nodes), len(nodes)))
        for i, failed_node in enumerate(nodes):
            after[i, np.arange(len(nodes)) != i] = placement.remove(failed_node).ownership(replicas, spread)
    after *= data
    after *= replicas
    shares = placement.ownership(replicas, spread)
    return DiskUse(nodes=nodes, held=shares * data * replicas, after=after, disk=disk, ignored_levels=ignored_levels)
