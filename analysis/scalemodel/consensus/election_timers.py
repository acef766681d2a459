"""Choosing the heartbeat interval and election timeout that minimise the time without a leader."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .. import display, units
from .._base import check as _check
from .._base.arrays import LazyFrame
from ..display import Shown, format_time
from ..errors import InputError
from ..latency.data import LatencyLike, latency_of
from .detectors import FixedTimeout
from .elections import RaftElection
from .time_without_leader import election_downtime

_STALL_TIMES = 64  # number of evenly spaced times within a heartbeat interval at which the leader may stall


@dataclass(frozen=True, eq=False, repr=False)
class ElectionTuning(Shown):
    """The expected time without a leader per year, by heartbeat interval and election timeout.

    Attributes
    ----------
    election : RaftElection
        The group whose timers were varied.
    rows : DataFrame
        One row per heartbeat and timeout: downtime per failure, failures and spurious elections per year, and downtime
        per year.
    """

    election: RaftElection
    rows: LazyFrame

    @property
    def best(self) -> RaftElection:
        """The group with the timers that give the least downtime."""
        row = self.rows.iloc[self.rows.downtime_per_year_s.argmin()]
        timeout = row.timeout_low_ms * units.ms, row.timeout_high_ms * units.ms
        return _with_timers(self.election, row.heartbeat_ms * units.ms, timeout)

    def downtime(self, heartbeat: float, timeout: float) -> float:
        """Return the seconds per year without a leader, for timers that were evaluated."""
        heartbeat = _check.duration(heartbeat, "heartbeat")
        timeout = _check.duration(timeout, "timeout")
        timers = self.rows[["heartbeat_ms", "timeout_low_ms"]].to_numpy()
        is_match = np.isclose(timers, [1e3 * heartbeat, 1e3 * timeout]).all(axis=1)
        if not is_match.any():
            raise InputError(
                f"heartbeats every {format_time(heartbeat)} and timeouts from {format_time(timeout)} were not "
                "evaluated: add them to heartbeats= and timeouts="
            )
        return float(self.rows.downtime_per_year_s.to_numpy()[is_match][0])

    @property
    def title(self) -> str:
        """The best timers."""
        downtime = format_time(self.rows.downtime_per_year_s.min())
        return f"Least downtime ({downtime} per year): {self._best_timers}"

    @property
    def _best_timers(self) -> str:
        best = self.best
        return f"heartbeats every {format_time(best.heartbeat)}, timeouts from {format_time(best.low[0])}"

    def to_frame(self) -> pd.DataFrame:
        """Return a row per heartbeat and timeout."""
        return self.rows.copy()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the yearly downtime against the timeout, with one line per heartbeat interval."""
        axes = display.axes(ax)
        for heartbeat, rows in self.rows.groupby("heartbeat_ms"):
            axes.loglog(rows.timeout_low_ms, rows.downtime_per_year_s, label=f"heartbeat {heartbeat:g} ms")
        best = self.best
        min_downtime = self.rows.downtime_per_year_s.min()
        axes.plot([1e3 * best.low[0]], [min_downtime], "o", color="black")
        axes.set(xlabel="minimum election timeout (ms)", ylabel="time without a leader (seconds per year)")
        axes.set(ylim=(0.5 * min_downtime, 100 * min_downtime), title=self._best_timers.capitalize())
        for axis in (axes.xaxis, axes.yaxis):
            axis.set_major_formatter("{x:g}")
            axis.set_minor_formatter("")
        axes.legend()
        return axes


def tune_election(
    election: RaftElection,
    losses_per_year: float,
    heartbeats: Sequence[float],
    timeouts: Sequence[float],
    *,
    delay: LatencyLike | None = None,
    loss: float = 0.0,
    stalls_per_day: float = 0.0,
    stall: LatencyLike | None = None,
    spread: float = 2.0,
    trials: int = 20_000,
    seed: int = 0,
    disruption: float = 0.0,
) -> ElectionTuning:
    """Find the heartbeat interval and timeout that minimise the expected downtime.

    A short timeout detects a failure quickly, but also deposes healthy leaders. This happens when late or lost
    heartbeats, or a pause of the leader, cause a silence longer than the minimum timeout. A spurious election costs the
    time of an election from its first campaign. With CheckQuorum, a quorum of followers must miss the heartbeats.

    Parameters
    ----------
    election : RaftElection
        The group. Its timers are replaced, and a timeout of `low` becomes ``(low, spread * low)``.
    losses_per_year : float
        The number of real leader failures per year.
    heartbeats, timeouts : sequence of float
        The values to try, in seconds. Pairs whose timeout is below the heartbeat interval or not above the round trip
        are skipped.
    delay : Latency, optional
        The delay of heartbeats; by default, the group's network delay. Use measured delays, because their tail
        determines the result.
    loss : float
        Share of heartbeats that never arrive.
    stalls_per_day : float
        The number of leader pauses per day.
    stall : Latency, optional
        The duration of a pause.
    spread : float
        The ratio of the maximum to the minimum timeout.
    trials, seed
        As for `election_downtime`.
    disruption : float
        The least downtime of a spurious election in seconds, while clients find the new leader and retry.

    Returns
    -------
    ElectionTuning
        With `best`, a `RaftElection`.
    """
    delay = None if delay is None else latency_of(delay, "delay")
    stall = None if stall is None else latency_of(stall, "stall")
    failure_rate = _check.number(losses_per_year, "the number of leader failures per year")
    stall_rate = _check.number(stalls_per_day, "the number of stalls per day")
    spread = _check.number(spread, "the spread of the timeouts", 1.0)
    disruption = _check.duration(disruption, "the disruption of a spurious election")
    if stall_rate and stall is None:
        raise InputError("stalls need a duration: give stall= as a latency")
    if stall is not None and not stall_rate:
        _check.warn("stall has no effect, because stalls_per_day is 0: give the number of stalls per day")
    if election.tick:
        raise InputError("the group counts its timeouts in heartbeat ticks: give a group with timeouts in seconds")
    rows = []
    follower_count = len(election.voters)
    for heartbeat in _check.amounts(_check.seconds(heartbeats, "the heartbeats"), "the heartbeats"):
        for min_timeout in _check.amounts(_check.seconds(timeouts, "the timeouts"), "the timeouts"):
            if min_timeout < heartbeat or min_timeout <= election.round_trip() or heartbeat <= 0:
                continue
            group = _with_timers(election, float(heartbeat), (float(min_timeout), spread * float(min_timeout)))
            downtime = election_downtime(group, trials, seed)
            detector = FixedTimeout(float(heartbeat), float(min_timeout), delay or election.network, loss)
            # This is an upper bound, because most followers draw a timeout above the minimum.
            spurious_elections = follower_count * detector.mistakes_per_year
            if election.check_quorum:  # enough other members must also have timed out
                p_silent = min(1.0, detector.mistake_rate * heartbeat)
                other_votes = election.quorum - 1
                spurious_elections *= min(
                    1.0, math.comb(max(follower_count - 1, 0), other_votes) * p_silent**other_votes
                )
            if stall is not None:
                # The time from the last heartbeat to the start of the stall.
                heartbeat_ages = heartbeat * (np.arange(_STALL_TIMES) + 0.5) / _STALL_TIMES
                spurious_elections += (
                    stall_rate * (units.years / units.days) * float(stall.sf(min_timeout - heartbeat_ages).mean())
                )
            # The mean time from a failure until the first follower's timer expires.
            first_timeout = min_timeout * (1 + (spread - 1) / (follower_count + 1)) - heartbeat / 2
            spurious_downtime = max(downtime.mean - first_timeout, election.round_trip(), disruption)
            rows.append(
                {
                    "heartbeat_ms": 1e3 * heartbeat,
                    "timeout_low_ms": 1e3 * min_timeout,
                    "timeout_high_ms": 1e3 * spread * min_timeout,
                    "downtime_per_loss_ms": 1e3 * downtime.mean,
                    "losses_per_year": failure_rate,
                    "needless_per_year": spurious_elections,
                    "downtime_per_year_s": failure_rate * downtime.mean + spurious_elections * spurious_downtime,
                }
            )
    if not rows:
        raise InputError(
            "no timeout is both at least the heartbeat interval and above the round trip of "
            f"{format_time(election.round_trip())}: give longer timeouts"
        )
    return ElectionTuning(election, pd.DataFrame(rows))


def _with_timers(election: RaftElection, heartbeat: float, timeout: tuple[float, float]) -> RaftElection:
    return replace(election, heartbeat=heartbeat, timeout=(timeout,) * len(election.members))
