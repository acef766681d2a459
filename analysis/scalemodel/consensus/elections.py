"""Groups that elect a leader: members, timers and rules of Raft, and of Multi-Paxos with leases."""

from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Literal

import numpy as np
lazy import pandas as pd

from .._base import check as _check
from .._base.arrays import Bools, Floats
from .._base.labels import in_order_of_names
from .._base.same_time import SAME_TIME
from ..display import Shown, format_time
from ..errors import InputError, InputTypeError
from ..latency import Latency
from ..latency.data import LatencyLike
from ..latency.families import as_latency
from ..topology import Topology, as_topology, placed_nodes
from ..units import ms, us

MAX_MEMBERS = 63
"""Maximum group size, because random draws are indexed by member."""

TIMER_SLACK = 50 * us
"""The default delay with which Linux may fire a timer (prctl(2), PR_SET_TIMERSLACK)."""

Start = Literal["crash", "cold"]
Until = Literal["leader", "commit"]


@dataclass(frozen=True, init=False, eq=False, repr=False)
class Election(Shown):
    """A group that elects a leader. `RaftElection` and `LeaseElection` add the timers and rules of their protocol."""

    members: Topology
    heartbeat: float
    network: Latency
    disk: Latency
    down: tuple[str, ...]
    leader: str | None
    start: Start
    until: Until

    @property
    def quorum(self) -> int:
        """The votes needed to win: more than half of all members, including those that are down."""
        return len(self.members) // 2 + 1

    @property
    def voters(self) -> tuple[str, ...]:
        """The members that take part in the election: all except the failed leader and those that are down."""
        return tuple(name for name in self.members.nodes if name not in self.down and name != self.leader)

    @property
    @abstractmethod
    def spans(self) -> tuple[Floats, Floats]:
        """Shortest and longest time in seconds after which a member stands for election, ``float64[members]`` each."""

    @property
    @abstractmethod
    def _kernel_rules(self) -> dict[str, Any]:
        """The protocol's parameters for the election kernel, in the order of its arguments."""

    def to_frame(self) -> pd.DataFrame:
        """Return one row of settings."""
        low, high = self.spans
        row = {
            "members": len(self.members),
            "down": len(self.down),
            "heartbeat_ms": 1e3 * self.heartbeat,
            "timeout_low_ms": 1e3 * low.min(),
            "timeout_high_ms": 1e3 * high.max(),
            "network": self.network.description,
            "disk": self.disk.description,
        }
        return pd.DataFrame([row])

    @property
    def delays(self) -> Floats:
        """One-way delays in seconds, ``float64[members, members]``: half the topology's round trips, or 0."""
        n = len(self.members)
        return np.zeros((n, n)) if self.members.round_trips is None else self.members.round_trip_matrix() / 2

    def round_trip(self) -> float:
        """Return the longest typical round trip between two voters in seconds, with the network's median both ways."""
        voter_indices = [self.members.index(name) for name in self.voters]
        delays = self.delays
        return float(
            max((delays + delays.T)[i, j] for i in voter_indices for j in voter_indices)
            + 2 * self.network.quantile(0.5)
        )

    def _set_group(
        self, members: Any, heartbeat: float, network: Any, disk: Any, down: Any, leader: Any, start: Any, until: Any
    ) -> None:
        """Validate and set the fields that all protocols share."""
        members = placed_nodes(members) if _check.is_frame(members) else as_topology(members)
        if len(members) > MAX_MEMBERS:
            raise InputError(f"a group can have at most {MAX_MEMBERS} members (got {len(members)})")
        if start not in ("crash", "cold"):
            raise InputError(
                "start must be 'crash' (the leader fails) or 'cold' (all members start together), not "
                f"{_check.quoted(start)}"
            )
        if until not in ("leader", "commit"):
            raise InputError(
                f"until must be 'leader' or 'commit' (the new leader's first entry), not {_check.quoted(until)}"
            )
        if start == "cold" and leader is not None:
            raise InputError(f"a cold start has no leader: omit leader={leader!r}")
        down_members = _down_members(down, members, leader)
        if start == "crash":
            if leader is None:
                leader = next((name for name in members.nodes if name not in down_members), None)
            else:
                leader = members.nodes[members.index(leader)]
            if leader in down_members:
                raise InputError(f"the leader {leader!r} is already down: remove it from `down`")
        vars(self).update(
            members=members,
            heartbeat=_check.duration(heartbeat, "the heartbeat interval"),
            network=as_latency(network, "the network delay"),
            disk=as_latency(disk, "the disk latency"),
            down=down_members,
            leader=leader,
            start=start,
            until=until,
        )
        if len(self.voters) < self.quorum:
            raise InputError(
                f"only {len(self.voters)} of {len(members)} members can vote and the quorum is {self.quorum}, so no "
                "leader can be elected: list fewer members as down"
            )

    def _check_timeout(self, min_timeout: float, name: str) -> None:
        """Refuse timeouts that end before a heartbeat or a vote can arrive."""
        if self.start == "crash" and min_timeout < self.heartbeat * (1 - SAME_TIME):
            raise InputError(
                f"{name} of {format_time(min_timeout)} is below the heartbeat interval of "
                f"{format_time(self.heartbeat)}, so healthy leaders would be deposed: "
                "give a longer timeout or a shorter interval"
            )
        if min_timeout <= (trip := self.round_trip()):
            raise InputError(
                f"{name} of {format_time(min_timeout)} is not above the round trip of {format_time(trip)}, so "
                "candidates would give up before votes arrive: give a longer timeout"
            )


@dataclass(frozen=True, init=False, eq=False, repr=False)
class RaftElection(Election):
    """A leader election of a Raft group after its leader has failed.

    Parameters
    ----------
    members : int, sequence of str, or Topology
        All voting members, including the failed leader and those that are down. Half of a topology's round trips is
        added to each message.
    timeout : (low, high), or one such pair per member
        The range of election timeouts, inclusive and uniformly distributed, in seconds or, with `tick`, in ticks. A
        member with a shorter timeout has priority.
    heartbeat : float
        Seconds between the leader's heartbeats. The leader fails at a random time between two heartbeats, or just after
        one if this is 0.
    network : float or Latency
        The one-way message delay in seconds, in addition to the topology's.
    disk : float or Latency
        Seconds to persist a vote (and, with ``until="commit"``, an entry). A candidate does so before requesting votes,
        and a voter before responding.
    tick : float
        Seconds per tick of each member's own clock; 0 for continuous clocks.
    timer_slack : float
        The minimum random spread of timers in seconds, regardless of the range of `timeout`. Without it, members that
        time out together would do so again after every split vote. It does not apply with `tick`.
    pre_vote : bool
        Whether candidates first check that they would win. This takes a round trip and avoids needless terms.
    check_quorum : bool
        Whether voters ignore candidates if they have heard from the leader within the minimum timeout. (A leader also
        steps down when it loses its quorum, but this does not affect the remaining members.)
    priorities : sequence of int, optional
        The priority of each member. As in TiKV, a member votes only for an equal or higher priority, unless the
        candidate's log is longer.
    logs : sequence of int, optional
        The index of each member's last log entry. No member votes for a candidate with a shorter log.
    reset : {"vote", "term"}
        What resets a member's timer: granting a vote, as in the paper, or also seeing a later term, as in etcd.
    down : int or sequence of str
        The members that were already down. A number selects the last members.
    leader : str, optional
        The leader that fails; by default, the first member that is up.
    start : {"crash", "cold"}
        Whether the election follows a leader failure, or a cold start of all members.
    until : {"leader", "commit"}
        When the downtime ends: when the election is won, or when a quorum has persisted the first entry.

    Raises
    ------
    InputError
        If no quorum is left, or the timeout is below the heartbeat or not above the round trip.

    Examples
    --------
    >>> from scalemodel.units import ms
    >>> group = RaftElection(5, timeout=(150 * ms, 300 * ms), heartbeat=75 * ms)
    >>> group.quorum, group.voters
    (3, ('n1', 'n2', 'n3', 'n4'))

    References
    ----------
    D. Ongaro, "Consensus: Bridging Theory and Practice", Stanford 2014, chapters 3, 4.2.3 and 9.
    """

    timeout: tuple[tuple[float, float], ...]
    tick: float
    timer_slack: float
    pre_vote: bool
    check_quorum: bool
    priorities: tuple[int, ...]
    logs: tuple[int, ...]
    reset: Literal["vote", "term"]

    def __init__(
        self,
        members: int | Sequence[str] | Topology = 5,
        timeout: Sequence[float] | Sequence[Sequence[float]] = (150 * ms, 300 * ms),
        heartbeat: float = 75 * ms,
        *,
        network: float | LatencyLike = 0.25 * ms,
        disk: float | LatencyLike = 0.0,
        tick: float = 0.0,
        timer_slack: float = TIMER_SLACK,
        pre_vote: bool = False,
        check_quorum: bool = False,
        priorities: Sequence[int] | None = None,
        logs: Sequence[int] | None = None,
        reset: Literal["vote", "term"] = "vote",
        down: int | Sequence[str] = (),
        leader: str | None = None,
        start: Start = "crash",
        until: Until = "leader",
    ) -> None:
        self._set_group(members, heartbeat, network, disk, down, leader, start, until)
        if reset not in ("vote", "term"):
            raise InputError(
                f"reset must be 'vote' (as in the Raft paper) or 'term' (as in etcd), not {_check.quoted(reset)}"
            )
        names = self.members.nodes
        vars(self).update(
            timeout=_timeout_ranges(in_order_of_names(names, timeout, "timeout"), len(names)),
            tick=_check.duration(tick, "the tick"),
            timer_slack=_check.duration(timer_slack, "the timer slack"),
            pre_vote=bool(pre_vote),
            check_quorum=bool(check_quorum),
            priorities=_member_integers(priorities, names, "priorities"),
            logs=_member_integers(logs, names, "logs"),
            reset=reset,
        )
        has_durations = self.tick and _check.typed(timeout, "the timeout").dtype.kind == "m"
        if self.tick and (has_durations or np.mod(self.timeout, 1).any() or min(self.low) < 1):
            raise InputError(
                "with tick set, the timeout must be whole numbers of 1 or more ticks, such as (10, 19) (got "
                f"{timeout!r})"
            )
        self._check_timeout(float(self.spans[0].min()), "the election timeout")

    @classmethod
    def etcd(
        cls,
        members: int | Sequence[str] | Topology = 3,
        heartbeat: float = 100 * ms,
        election: float = 1.0,
        pre_vote: bool = True,
        **settings: Any,
    ) -> RaftElection:
        """Return a group with etcd's timers: a tick is a heartbeat, and a timeout k .. 2k - 1 ticks.

        Parameters
        ----------
        members : int, sequence of str, or Topology
            All members.
        heartbeat, election : float
            ``--heartbeat-interval`` and ``--election-timeout`` in seconds.
        pre_vote : bool
            etcd's ``--pre-vote``, on by default since 3.5.
        **settings
            Further arguments of `RaftElection`.

        Examples
        --------
        >>> group = RaftElection.etcd()
        >>> group.low[0], group.high[0], group.tick
        (10.0, 19.0, 0.1)

        References
        ----------
        etcd raft, ``raft.go``: ``pastElectionTimeout``, ``resetRandomizedElectionTimeout``.
        """
        tick = _check.duration(heartbeat, "the heartbeat interval", may_be_zero=False)
        election = _check.duration(election, "the election timeout", may_be_zero=False)
        ticks = int(election / tick * (1 + 1e-6))  # also for a float32
        if ticks < 1:
            raise InputError(
                f"the election timeout of {format_time(election)} is below the heartbeat interval of "
                f"{format_time(tick)}: etcd requires at least five heartbeat intervals"
            )
        etcd_settings: dict[str, Any] = {"check_quorum": True, "reset": "term"}
        return cls(members, (ticks, 2 * ticks - 1), tick, tick=tick, pre_vote=pre_vote, **(etcd_settings | settings))

    @property
    def title(self) -> str:
        """The group in a few words."""
        low, high = self.spans
        options = [name for name, is_on in (("PreVote", self.pre_vote), ("CheckQuorum", self.check_quorum)) if is_on]
        down_text = f", {len(self.down)} down" if self.down else ""
        shortest = format_time(low.min())
        longest = format_time(high.max())
        return ", ".join([f"Raft, {len(self.members)} members{down_text}, timeouts {shortest} to {longest}", *options])

    @property
    def low(self) -> tuple[float, ...]:
        """Each member's shortest timeout, in seconds or ticks."""
        return tuple(low for low, _ in self.timeout)

    @property
    def high(self) -> tuple[float, ...]:
        """Each member's longest timeout, in seconds or ticks."""
        return tuple(high for _, high in self.timeout)

    @property
    def spans(self) -> tuple[Floats, Floats]:
        """Shortest and longest timeout of each member in seconds, ``float64[members]`` each."""
        unit = self.tick or 1.0
        return np.array(self.low) * unit, np.array(self.high) * unit

    @property
    def _may_get_vote(self) -> Bools:
        """Whether one member can get another's vote, given their logs and priorities."""
        logs = np.array(self.logs)
        priorities = np.array(self.priorities)
        has_longer_log = logs[:, None] > logs
        return (
            has_longer_log
            | ((logs[:, None] == logs) & (priorities[:, None] >= priorities))
            | np.eye(len(logs), dtype=bool)
        )

    @property
    def _kernel_rules(self) -> dict[str, Any]:
        low, high = np.array(self.low), np.array(self.high)
        return {
            "willing": self._may_get_vote,
            "low": low,
            "high": high if self.tick else np.maximum(high, low + self.timer_slack),
            "tick": self.tick,
            "hold": np.array([min(self.low)] if self.check_quorum else []),
            "pre_vote": self.pre_vote,
            "stride": 1,
            "resets_by_term": self.reset == "term",
        }


@dataclass(frozen=True, init=False, eq=False, repr=False)
class LeaseElection(Election):
    """A Multi-Paxos group whose leader holds a lease.

    A member that granted a lease makes no promises to others while the lease may be valid. After it expires, members
    wait a random backoff and request promises with their own ballot. A higher ballot preempts a lower one.

    Parameters
    ----------
    members : int, sequence of str, or Topology
        All members, including the failed leader.
    lease : float
        Seconds that a grant is valid.
    heartbeat : float
        Seconds between renewals.
    backoff : (low, high)
        The range of the uniformly distributed wait after a lease expires, in seconds.
    drift : float
        The relative clock drift. Members extend the lease by this fraction before they act.
    network, disk, down, leader, start, until
        As for `RaftElection`; a promise is saved before it is given. ``until="commit"`` adds phase 2.

    Examples
    --------
    >>> group = LeaseElection(5, lease=10.0, heartbeat=2.0, backoff=(0.0, 1.0))
    >>> group.spans[0][0]
    np.float64(10.0)

    References
    ----------
    T. D. Chandra, R. Griesemer, J. Redstone, "Paxos Made Live", PODC 2007, section 5.2 (master leases).
    """

    lease: float
    backoff: tuple[float, float]
    drift: float

    def __init__(
        self,
        members: int | Sequence[str] | Topology = 5,
        lease: float = 10.0,
        heartbeat: float = 2.0,
        backoff: Sequence[float] = (0.0, 1.0),
        *,
        drift: float = 0.0,
        network: float | LatencyLike = 0.25 * ms,
        disk: float | LatencyLike = 0.0,
        down: int | Sequence[str] = (),
        leader: str | None = None,
        start: Start = "crash",
        until: Until = "leader",
    ) -> None:
        self._set_group(members, heartbeat, network, disk, down, leader, start, until)
        vars(self).update(
            lease=_check.duration(lease, "the lease", may_be_zero=False),
            backoff=_timeout_ranges(backoff, 1)[0],
            drift=_check.share(drift, "the clock drift"),
        )
        self._check_timeout(self.lease, "the lease")

    @property
    def title(self) -> str:
        """The group in a few words."""
        down_text = f", {len(self.down)} down" if self.down else ""
        return f"Multi-Paxos, {len(self.members)} members{down_text}, lease {format_time(self.lease)}"

    @property
    def spans(self) -> tuple[Floats, Floats]:
        """Shortest and longest wait after the last renewal, in seconds, ``float64[members]`` each."""
        safe_lease = self.lease * (1 + self.drift)
        return np.full(len(self.members), safe_lease + self.backoff[0]), np.full(
            len(self.members), safe_lease + self.backoff[1]
        )

    @property
    def _kernel_rules(self) -> dict[str, Any]:
        n = len(self.members)
        low, high = self.spans
        return {
            "willing": np.ones((n, n), bool),
            "low": low,
            "high": high,
            "tick": 0.0,
            "hold": np.array([self.lease * (1 + self.drift)]),
            "pre_vote": False,
            "stride": n,
            "resets_by_term": False,
        }


def _down_members(down: Any, members: Topology, leader: str | None) -> tuple[str, ...]:
    """Return the members that are down, given by name or as a number of last members other than the leader."""
    if isinstance(down, (str, float, bool)):
        raise InputTypeError(f"down must be a number of members or a list of their names (got {_check.quoted(down)})")
    if isinstance(down, (int, np.integer)):
        count = _check.whole(down, "down", 0, len(members))
        candidates = [name for name in members.nodes if name != leader]
        return tuple(candidates[-count:]) if count else ()
    return tuple(members.nodes[members.index(name)] for name in down)


def _timeout_ranges(timeout: Any, n: int) -> tuple[tuple[float, float], ...]:
    """Return the shortest and the longest timeout of each member."""
    try:
        pairs = np.array(_nested_in_seconds(timeout), dtype=np.float64)
    except TypeError, ValueError:
        pairs = np.empty(0)
    if pairs.shape not in ((2,), (n, 2)) or not np.isfinite(pairs).all():
        raise InputError(
            f"the timeout must be (low, high), or one such pair for each of the {n} members (got "
            f"{_check.quoted(timeout)})"
        )
    pairs = np.broadcast_to(pairs, (n, 2))
    if (pairs < 0).any() or (pairs[:, 1] < pairs[:, 0]).any():
        raise InputError(f"the timeout must be (low, high) with 0 <= low <= high (got {_check.quoted(timeout)})")
    return tuple((low, high) for low, high in pairs.tolist())


def _nested_in_seconds(times: Any) -> Any:
    """Convert the durations in nested lists, which may also hold numbers, as in ``(0, timedelta(seconds=1))``."""
    if isinstance(times, list | tuple):
        return [_nested_in_seconds(time) for time in times]
    return _check.seconds(times, "the timeout")


def _member_integers(values: Any, members: Sequence[str], name: str) -> tuple[int, ...]:
    """Return a whole number for each member; 0 where none are given."""
    n = len(members)
    integers = _check.integers([0] * n if values is None else in_order_of_names(members, values, name), name, 2**62)
    if integers.shape != (n,):
        raise InputError(f"{name} must have one number for each of the {n} members (got shape {integers.shape})")
    return tuple(integers.tolist())
