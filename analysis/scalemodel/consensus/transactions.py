"""Transactions: Spanner's commit wait, and two-phase commit over replicated groups."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import ClassVar

import numpy as np
from numpy.typing import ArrayLike
lazy import pandas as pd

from .._base import check as _check
from .._base.arrays import Floats, Ints
from .._base.labels import in_one_order
from ..display import Shown
from ..errors import InputError, InputTypeError
from ..latency import Constant, Latency, Mixture, Uniform
from ..units import ms, us
from .deployment import ZERO_LATENCY, Deployment, wait_for
from .leader_based import Led, MultiPaxos
from .protocols import Protocol


@dataclass(frozen=True)
class TrueTime:
    """A clock whose uncertainty is known: it grows between two polls of the time masters.

    Parameters
    ----------
    delay : float
        The uncertainty in seconds just after a poll, which is the delay to the time masters.
    drift : float
        Seconds of uncertainty added per second.
    poll : float
        Seconds between two polls.

    Examples
    --------
    >>> clock = TrueTime()
    >>> round(1e3 * clock.commit_wait.mean(), 3), round(1e3 * clock.commit_wait.quantile(0.99), 2)
    (8.0, 13.88)

    References
    ----------
    Corbett et al., "Spanner: Google's globally-distributed database", OSDI 2012, sections 3 and 4.2.1.
    """

    delay: float = 1 * ms
    drift: float = 200 * us
    poll: float = 30.0

    def __post_init__(self) -> None:
        _check.duration_field(self, "delay", "the delay of the time masters")
        _check.number(self.drift, "the drift", 0.0, 0.5, hint=" seconds per second")
        _check.duration_field(self, "poll", "the poll interval", may_be_zero=False)

    @property
    def commit_wait(self) -> Latency:
        """The time until a timestamp at the late end of the interval is certainly in the past: twice the uncertainty.

        The growth of the uncertainty during the wait, a fraction `drift` of it, is ignored.
        """
        max_drift = 2 * self.drift * self.poll
        return Uniform(2 * self.delay, 2 * self.delay + max_drift) if max_drift > 0 else Constant(2 * self.delay)


@dataclass(frozen=True)
class Spanner(MultiPaxos):
    """One Spanner group: Paxos with a leader that holds locks, and the commit wait of TrueTime.

    A commit takes a round trip to the leader, plus the longer of the commit wait and the Paxos round, which overlap.

    Reads: ``"strong"`` at the nearest replica, which asks the leader how far it must have caught up; ``"stale"`` at
    the nearest replica alone, at a timestamp that it has passed; ``"leader"`` at the leader, with its lease.

    Parameters
    ----------
    overlapped : bool
        Whether the commit wait overlaps the Paxos round or follows it.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> near = RoundTrips({("a", "b"): 0.001, ("a", "c"): 0.001, ("b", "c"): 0.001}, within=0.0002)
    >>> group = Spanner(Deployment(near), leader="a")
    >>> round(1e3 * group.commit_latency("b").mean(), 3), round(1e3 * group.read_latency("b").mean(), 3)
    (9.0, 1.2)

    References
    ----------
    Corbett et al., "Spanner: Google's globally-distributed database", OSDI 2012, section 4.
    """

    clock: TrueTime = field(default=TrueTime(), kw_only=True)
    overlapped: bool = field(default=True, kw_only=True)

    reads: ClassVar[tuple[str, ...]] = ("strong", "stale", "leader")

    def _validate(self) -> None:
        super()._validate()
        if not isinstance(self.clock, TrueTime):
            raise InputTypeError(f"the clock must be a TrueTime(delay, drift, poll) (got {_check.quoted(self.clock)})")

    def round_latency(self) -> Latency:
        """Return the time of a Paxos write and its commit wait."""
        paxos_latency = super().round_latency()
        commit_wait = self.clock.commit_wait
        if not self.overlapped:
            return paxos_latency + commit_wait
        if isinstance(paxos_latency, Constant):
            low, high = commit_wait.support
            if paxos_latency.value >= high:
                return paxos_latency
            if paxos_latency.value > low:
                return Mixture(
                    [paxos_latency, Uniform(paxos_latency.value, high)],
                    [paxos_latency.value - low, high - paxos_latency.value],
                )
        return wait_for(2, [paxos_latency, commit_wait], "commits")

    def prepare_latency(self) -> Latency:
        """Return the time of a participant's prepare record: a Paxos write alone, without a commit wait."""
        return super().round_latency()

    def _read(self, client: str, read: str) -> Latency:
        round_trips = {
            "strong": self._forwarded_round_trip,
            "stale": self._nearest_round_trip,
            "leader": self._leader_round_trip,
        }
        return round_trips[read](client)


@dataclass(frozen=True)
class TwoPhaseCommit(Protocol):
    """A transaction over several replicated groups: all must prepare, then one commits.

    The client contacts the leader of the first group, which is the coordinator. The coordinator contacts the other
    leaders, and each makes a prepare record durable in its group. The coordinator then commits in its own group and
    replies. With one participant there is nothing to prepare. With CockroachDB's parallel commits, the transaction
    record is written at the same time as the others, and the transaction commits once all are durable. This takes one
    round instead of two.

    Parameters
    ----------
    participants : sequence of Led
        Groups with a leader, such as `Raft` or `Spanner`; the first one coordinates, with a commit wait if it is a
        `Spanner`. A group that occurs twice stands for two groups in the same locations.
    parallel : bool
        Whether the two rounds run in parallel. Spanner cannot do this, because it takes its timestamp between them.
    per_participant : float
        Seconds of sequential work by the coordinator per participant.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment, Raft
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> groups = [Raft(Deployment(trips), leader="us"), Raft(Deployment(trips), leader="eu")]
    >>> [round(TwoPhaseCommit(groups, parallel=p).commit_latency("us").mean(), 4) for p in (False, True)]
    [0.241, 0.161]

    References
    ----------
    Corbett et al., OSDI 2012, section 4.2.1; Taft et al., "CockroachDB: the resilient geo-distributed SQL database",
    SIGMOD 2020, section 3.3.
    """

    deployment: Deployment = field(init=False, repr=False)
    participants: tuple[Led, ...] = ()
    parallel: bool = False
    per_participant: float = 0.0

    def __post_init__(self) -> None:
        object.__setattr__(self, "participants", tuple(self.participants))
        if not self.participants:
            raise InputError("a transaction has no participants: give at least one group, with the coordinator first")
        if leaderless_groups := [group for group in self.participants if not isinstance(group, Led)]:
            raise InputTypeError(
                f"each participant must be a protocol with a leader, such as Raft (got {leaderless_groups[0]!r})"
            )
        if self.parallel and isinstance(self.participants[0], Spanner):
            raise InputError("Spanner cannot coordinate a parallel commit: omit `parallel`, or use Raft")
        _check.duration_field(self, "per_participant", "the work per participant")
        object.__setattr__(self, "deployment", self.participants[0].deployment)
        super().__post_init__()

    @property
    def _layout_text(self) -> str:
        n = len(self.participants)
        noun = "participants" if n > 1 else "participant"
        return f"{n} {noun}, coordinator {self._coordinator.head}"

    @property
    def _coordinator(self) -> Led:
        return self.participants[0]

    def _remote_prepare_latency(self, group: Led) -> Latency:
        """Return the time until the coordinator hears that another group has made its record durable."""
        coordinator_place = self._coordinator.deployment.place(self._coordinator.head)
        leader_place = group.deployment.place(group.head)
        return self.deployment.between_places(coordinator_place, leader_place).both_ways + group.prepare_latency()

    def _commit(self, client: str) -> Latency:
        coordinator = self._coordinator
        prepares = [self._remote_prepare_latency(group) for group in self.participants[1:]]
        overhead = (
            self.deployment.reach(client, coordinator.head).both_ways + len(self.participants) * self.per_participant
        )
        if self.parallel:
            return overhead + all_of([coordinator.prepare_latency(), *prepares])
        return overhead + coordinator.round_latency() + (all_of(prepares) if prepares else ZERO_LATENCY)

    def _read(self, client: str, read: str) -> Latency:
        raise AssertionError("a transaction's reads belong to its groups")

    @property
    def resilience(self) -> int:
        """The number of arbitrary replica failures that every group tolerates."""
        return min(group.resilience for group in self.participants)

    @property
    def messages_per_commit(self) -> float:
        """The client's request and reply, three messages per participant, and one round in each group."""
        round_messages = sum(group.messages_per_commit - 2 for group in self.participants)
        return 2 + round_messages + 3.0 * (len(self.participants) - 1)


def all_of(latencies: Sequence[Latency]) -> Latency:
    """Return the time until all have responded."""
    return wait_for(len(latencies), latencies, "transactions")


@dataclass(frozen=True, eq=False)
class TwoPhaseFit(Shown):
    """The costs of two-phase commit, fitted to measured means: ``commit + prepare (n > 1) + per_participant * n``."""

    participants: Ints
    means: Floats
    errors: Floats
    """The standard deviation of each measured mean, in seconds."""
    commit: float
    """The fixed cost of a commit in seconds, excluding the work per participant."""
    prepare: float
    """Seconds of the round in which the others prepare."""
    per_participant: float
    """Seconds of the coordinator's work per participant."""

    def mean(self, participants: ArrayLike) -> Floats:
        """Return the mean latency of the model in seconds."""
        n = np.asarray(participants)
        return self.commit + self.prepare * (n > 1) + self.per_participant * n

    @property
    def residuals(self) -> Floats:
        """The measured minus the modelled latency, in seconds."""
        return self.means - self.mean(self.participants)

    @property
    def title(self) -> str:
        """The two costs."""
        prepare_ms = 1e3 * self.prepare
        per_participant_ms = 1e3 * self.per_participant
        return (
            f"Two-phase commit: a prepare round of {prepare_ms:.1f} ms and {per_participant_ms:.2f} ms per participant"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row per measured mean: the model's value, and the residual, also in standard deviations."""
        return pd.DataFrame(
            {
                "participants": self.participants,
                "measured_ms": 1e3 * self.means,
                "model_ms": 1e3 * self.mean(self.participants),
                "residual_ms": 1e3 * self.residuals,
                "residual_in_deviations": self.residuals / self.errors,
            }
        )


def fit_two_phase_commit(
    participants: ArrayLike, means: ArrayLike, errors: ArrayLike | None = None, commit: float | None = None
) -> TwoPhaseFit:
    """Fit the costs of two-phase commit to measured mean latencies, by weighted least squares.

    Parameters
    ----------
    participants : int[n]
    means : float[n]
        Seconds.
    errors : float[n], optional
        Standard deviations in seconds; one millisecond each by default.
    commit : float, optional
        The known latency in seconds of a transaction with one participant, excluding `per_participant`. By default, it
        is fitted too.

    Raises
    ------
    InputError
        If the measurements cannot separate the costs. The fit needs one measurement with a single participant and two
        with several.

    Examples
    --------
    >>> fit = fit_two_phase_commit([1, 10, 100], [0.0101, 0.021, 0.03])
    >>> round(fit.commit, 4), round(fit.prepare, 4), round(fit.per_participant, 5)
    (0.01, 0.01, 0.0001)
    """
    participants, means, errors = in_one_order(participants=participants, means=means, errors=errors).values()
    participant_counts = _check.integers(participants, "participants", 10**9)
    measured_means = _check.amounts(_check.seconds(means, "means"), "the mean latencies")
    errors = np.full(measured_means.shape, 1 * ms) if errors is None else _check.seconds(errors, "the errors")
    deviations = _check.amounts(errors, "the errors")
    if not participant_counts.shape == measured_means.shape == deviations.shape:
        raise InputError(
            f"participants, means and errors must have the same length (got {participant_counts.size}, "
            f"{measured_means.size} and {deviations.size})"
        )
    if participant_counts.min() < 1 or len(np.unique(participant_counts)) < 2:
        raise InputError("the fit needs at least two different numbers of participants, each 1 or more")
    if not deviations.all():
        raise InputError("errors must be standard deviations above 0 seconds (got 0)")
    known_commit = 0.0 if commit is None else _check.duration(commit, "the commit time")
    design_matrix = np.column_stack(
        [
            participant_counts > 1,
            participant_counts,
            *([] if commit is not None else [np.ones(len(participant_counts))]),
        ]
    )
    if np.linalg.matrix_rank(design_matrix) < design_matrix.shape[1]:
        raise InputError(
            "the measurements cannot separate the costs: measure one participant and several larger transactions, or "
            "give commit= if it is known"
        )
    solution = np.linalg.lstsq(design_matrix / deviations[:, None], (measured_means - known_commit) / deviations)[0]
    prepare, per_participant, *fitted_commit = solution.tolist()
    return TwoPhaseFit(
        participants=participant_counts,
        means=measured_means,
        errors=deviations,
        commit=fitted_commit[0] if fitted_commit else known_commit,
        prepare=prepare,
        per_participant=per_participant,
    )
