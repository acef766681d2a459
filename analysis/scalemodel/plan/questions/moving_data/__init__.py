"""How much data moves when a node fails or joins, and how long does it take?"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown
from ....placement import DiskUse
from ....units import GiB, minutes
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.base_result import Result
from ..answer.figure import Figure
from ..answer.result import DoesNotApply, question
from ..answer.tables import ExtraTable, NotApplicable
from .analysis import DEFAULT_BANDWIDTH, CopyingAnalysis
from .chart import draw_copying_times, draw_disk_use
from .throttles import CopyingByThrottle
from .wording import WORDING

MAX_DISKS_SHOWN = 5


@dataclass(frozen=True, eq=False, repr=False)
class MovingData(Result):
    """The data that is copied when a node fails permanently, and when the cluster grows.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    bandwidth : float
        The streaming bandwidth of a node, in bytes per second. In Cassandra, it limits only what a node sends.
    """

    plan: ClusterDescription
    bandwidth: float

    _wording = WORDING
    data_bytes = Figure[float | None](
        "The size of one replica of all data, in bytes. None if the plan states no size, and the times then assume 1 "
        "TB."
    )
    failure_seconds = Figure[float | None](
        "The seconds to copy the data of a failed node. None if it had the only copy."
    )
    growth_seconds = Figure[float](
        "The seconds to copy data to a new node, or to a new shard if the store grows by shards."
    )
    fullest_disk = Figure[float | None](
        "The fraction of the fullest disk that is used. None if the size of the data or of a disk is unknown."
    )
    fullest_disk_after_a_failure = Figure[float | None](
        "The used fraction of the fullest disk after a failed node's data has been copied. None if it is unknown."
    )
    disks_may_fill = Figure[float | None](
        "The highest mean disk usage, from 0 to 1, that meets the disk target after a node failure."
    )

    @cached_property
    def _analysis(self) -> CopyingAnalysis:
        return CopyingAnalysis(self.plan, self._question, self.bandwidth)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """Sizes in bytes, durations in seconds, and disk usage as shares. The default data size is 1 TB."""
        analysis = self._analysis
        return {
            "data_bytes": analysis.data if analysis.has_data_size else None,
            "bandwidth": self.bandwidth,
            "failure_seconds": None if analysis.loses_data else analysis.failure.longest,
            "growth_seconds": analysis.growth.longest,
            "fullest_disk": analysis.disk_now,
            "fullest_disk_after_a_failure": analysis.disk_after,
            "disks_may_fill": analysis.max_mean_disk_use,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the amount of data copied and the duration for each change.

        Returns
        -------
        DataFrame
            A row for a node that fails, unless it has the only copy, and one for a node or shard that joins. The
            columns are ``change``, ``copied_gib`` (by all nodes together), ``done_after_minutes`` and
            ``nodes_that_copy``.
        """
        changes = self._analysis.copying_by_event
        return pd.DataFrame(
            {
                "change": changes.keys(),
                "copied_gib": [copying.moved / GiB for copying in changes.values()],
                "done_after_minutes": [copying.longest / minutes for copying in changes.values()],
                "nodes_that_copy": [int((copying.seconds > 0).sum()) for copying in changes.values()],
            }
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"disks"`` has the disk usage of each node before and after a node failure, in percent.
        ``"throttles"`` states the durations, and draws them for half and twice the bandwidth too.
        """
        return {
            "disks": NotApplicable() if self._analysis.disks is None else Disks(self, self._analysis.disks),
            "throttles": CopyingByThrottle(self, self._analysis),
        }

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw how long the copying takes after each change.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_copying_times(self._analysis, ax)


@dataclass(frozen=True, eq=False, repr=False)
class Disks(ExtraTable):
    """The disk usage before and after the node failure that fills another disk the most."""

    answer: MovingData
    use: DiskUse

    @property
    def _unit(self) -> str:
        """The unit of the columns: percent of a disk if the usage is known, or else of the mean data per node."""
        return "percent" if self.answer._analysis.disk_now is not None else "percent_of_the_mean_node"

    @property
    def title(self) -> str:
        """The title, which names the failed node."""
        return f"The fullest nodes after the failure of {self.use.worst_failure}"

    @property
    def _formatted(self) -> pd.DataFrame:
        return super()._formatted.head(MAX_DISKS_SHOWN)

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each node that is left, the fullest first."""
        frame = self.use.to_frame()
        usage_before = 100 * frame["now"]
        usage_after = 100 * frame["after_the_death"]
        return pd.DataFrame(
            {"node": frame["node"], f"now_{self._unit}": usage_before, f"after_{self._unit}": usage_after}
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the disk usage of each node before and after the failure."""
        limit = self.answer._analysis.disk_limit
        return draw_disk_use(self.use, ax, limit=limit, is_share_of_disk=self.answer._analysis.disk_now is not None)


@question("moving-data")
def moving_data(plan: ClusterDescription, bandwidth: float | None) -> Result:
    """Estimate the data that moves when a node fails or joins."""
    placing = plan.design.placing
    if bandwidth is None:
        bandwidth = plan.design.bandwidth or DEFAULT_BANDWIDTH
    _check.positive(bandwidth, "bandwidth", " of bytes per second")
    if placing.is_fully_replicated:
        return DoesNotApply(plan, "every node holds all data, so nothing is rebalanced", instead="failover")
    if placing.provider_places_replicas:
        return DoesNotApply(plan, "the provider rebalances the data", instead="headroom")
    if placing.successors:
        return DoesNotApply(plan, "replacement nodes start empty, so no data moves", instead="headroom")
    return MovingData(plan, bandwidth)
