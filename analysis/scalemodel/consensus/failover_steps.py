"""The steps of a failover: detection, election and the first commit."""

from dataclasses import dataclass, replace
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .. import display
from .._base import check as _check
from ..display import PALETTE, Shown, format_time
from ..latency import Constant
from ..topology import Topology
from .elections import RaftElection
from .time_without_leader import ElectionDowntime, election_downtime

STEP_LABELS = ("detection", "election", "first commit")

MEDIAN = 0.5
P99 = 0.99


@dataclass(frozen=True, eq=False, repr=False)
class FailoverTimeline(Shown):
    """The time of each step of a failover, after the leader has failed.

    Attributes
    ----------
    noticed, elected, writing : ElectionDowntime
        The times until a member stands for election, until a leader is elected, and until its first write is committed.
    """

    noticed: ElectionDowntime
    elected: ElectionDowntime
    writing: ElectionDowntime

    def at(self, share: float) -> tuple[float, float, float]:
        """Return the seconds within which each step is done in this share of the failovers."""
        p = _check.share(share, "share")
        detection_time, election_time, commit_time = (
            float(run.quantile(p)) for run in (self.noticed, self.elected, self.writing)
        )
        return detection_time, max(detection_time, election_time), max(detection_time, election_time, commit_time)

    @property
    def title(self) -> str:
        """The verdict in one line."""
        median, p99 = (format_time(self.at(share)[-1]) for share in (MEDIAN, P99))
        return f"A leader failure stops writes for {median} (p99 {p99})"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per step, with the median and the p99 of its completion time."""
        columns: dict[str, Any] = {"until": ["a member notices", "a leader is elected", "writes go on"]}
        for name, share in (("half_ms", MEDIAN), ("99_percent_ms", P99)):
            columns[name] = [1e3 * seconds for seconds in self.at(share)]
        return pd.DataFrame(columns)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the steps as a timeline, for the median and the p99 failover."""
        axes = display.axes(ax, height=2.8)
        for row, share in (("median", MEDIAN), ("p99", P99)):
            step_ends = self.at(share)
            start = 0.0
            for step, end, colour in zip(STEP_LABELS, step_ends, (PALETTE[3], PALETTE[1], PALETTE[0]), strict=True):
                axes.barh(row, end - start, left=start, color=colour, label=step if share == MEDIAN else None)
                start = end
            axes.annotate(format_time(start), (start, row), (4, 0), textcoords="offset points", va="center")
        axes.set(xlabel="time since the leader failed (s)", xlim=(0, 1.12 * start), title="Failover timeline")
        axes.invert_yaxis()
        axes.grid(visible=False, axis="y")
        axes.legend(loc="upper right", fontsize="small")
        return axes


def failover_timeline(election: RaftElection, trials: int = 20_000, seed: int = 0) -> FailoverTimeline:
    """Simulate failovers of a Raft group and time each step.

    The same failovers are simulated three times. The first run has instantaneous messages and disks, which isolates the
    detection time. The second runs until a leader is elected, and the third until its first write is committed.

    Parameters
    ----------
    election : RaftElection
    trials, seed : int
        As for `election_downtime`.

    Examples
    --------
    >>> from scalemodel.latency import Uniform
    >>> from scalemodel.units import ms
    >>> group = RaftElection(3, timeout=(1.0, 2.0), heartbeat=0.1, network=1 * ms, disk=Uniform(0, 8.5 * ms))
    >>> print(failover_timeline(group).title)
    A leader failure stops writes for 1.3 s (p99 2 s)
    """
    members = Topology(election.members.nodes)  # without their round trips
    without_delays = replace(election, members=members, network=Constant(0.0), disk=Constant(0.0), until="leader")
    variants = (without_delays, replace(election, until="leader"), replace(election, until="commit"))
    return FailoverTimeline(*(election_downtime(run, trials, seed) for run in variants))
