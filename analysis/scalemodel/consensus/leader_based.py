"""Protocols in which one replica, the leader, orders all writes: Paxos with a stable leader, and Raft."""

from abc import abstractmethod
from dataclasses import dataclass, field, replace
from typing import ClassVar, Self

from .._base import check as _check
from ..errors import InputError, InputTypeError
from ..latency import Constant, Latency, Mixture, Uniform
from .deployment import ZERO_LATENCY, wait_for
from .protocols import Protocol


@dataclass(frozen=True)
class Batch:
    """Batching at the leader, so that several requests share one round.

    The first request opens a batch, which is sent `window` seconds later.

    Parameters
    ----------
    window : float
        Seconds, above 0.
    rate : float
        Requests per second, arriving at random (Poisson).

    Examples
    --------
    >>> batch = Batch(window=0.002, rate=2000)
    >>> batch.size, round(1e3 * batch.wait.mean(), 2)
    (5.0, 1.2)
    """

    window: float
    rate: float

    def __post_init__(self) -> None:
        _check.duration_field(self, "window", "the window of a batch", may_be_zero=False)
        _check.positive(self.rate, "the request rate", hint=" of requests per second")

    @property
    def size(self) -> float:
        """The mean number of requests in a batch: the first, and those that arrive within the window."""
        return 1 + self.rate * self.window

    @property
    def wait(self) -> Latency:
        """The time that a request waits for its batch: the whole window for the first request, and less for others."""
        return Mixture([Constant(self.window), Uniform(0.0, self.window)], [1.0, self.rate * self.window])


@dataclass(frozen=True)
class Led(Protocol):
    """A protocol whose writes go through one replica, the leader."""

    leader: str | None = None

    _role: ClassVar[str] = "leader"

    def __post_init__(self) -> None:
        super().__post_init__()
        self._validate()
        if self.leader is None:
            leader = min(self.deployment.up, key=lambda name: self.with_leader(name).commit_latency().mean())
        else:
            leader = self.deployment.replica(self.leader)
        object.__setattr__(self, "leader", leader)

    def _validate(self) -> None:
        """Check the other parameters."""

    @property
    def head(self) -> str:
        """The leader, whether given or chosen automatically."""
        assert self.leader is not None
        return self.leader

    @property
    def _layout_text(self) -> str:
        return f"{self.n} replicas, {self._role} {self.leader}"

    def with_leader(self, leader: str) -> Self:
        """Return the same protocol with another leader."""
        return replace(self, leader=leader)

    @abstractmethod
    def round_latency(self) -> Latency:
        """Return the time from the leader's decision to write until enough replicas have stored it."""

    def prepare_latency(self) -> Latency:
        """Return the time until enough replicas have stored the leader's prepare record for a transaction."""
        return self.round_latency()

    def _leader_round_trip(self, client: str) -> Latency:
        return self.deployment.reach(client, self.head).both_ways

    def _commit(self, client: str) -> Latency:
        return self._leader_round_trip(client) + self.round_latency()

    def _forwarded_round_trip(self, client: str) -> Latency:
        """Return the time to ask the nearest replica, which asks the leader."""
        replica = self.deployment.nearest(client)
        return self._nearest_round_trip(client) + self.deployment.between(replica, self.head).both_ways

    def _quorum_write_latency(self, k: int) -> Latency:
        """Return the time until `k` replicas, the leader among them or not, have stored an entry of the leader."""
        acks = [self.deployment.between(self.head, replica).stored for replica in self.deployment.up]
        return wait_for(k, acks, f"commits of {self.name}")

    def _leadership_check_latency(self, k: int) -> Latency:
        """Return the time until `k` replicas, the leader among them, have confirmed that it leads."""
        replies = [self.deployment.between(self.head, replica).both_ways for replica in self.deployment.up]
        return wait_for(k, replies, f"reads of {self.name}")


@dataclass(frozen=True)
class FlexiblePaxos(Led):
    """Multi-Paxos with different quorum sizes for its two phases: `q1` for elections and `q2` for commits.

    Commits cost one round trip from the client to the leader and one from the leader to the `q2`-th fastest replica,
    the leader's own copy included.

    Read modes: ``"log"`` goes through the log like a commit. ``"index"`` goes to the leader, which confirms its
    leadership with `q2` replicas (they intersect every `q1`). ``"lease"`` goes to the leader, which holds a lease.
    ``"follower"`` goes to the nearest replica, which queries the leader as for ``"index"``; it is linearisable if the
    replica has caught up by then. ``"stale"`` uses only the nearest replica.

    Parameters
    ----------
    leader : str, optional
        A replica or its location. By default, the replica with the lowest mean commit latency.
    q1, q2 : int
        The quorums for elections and commits, with ``q1 + q2 > n``. By default, `q2` is a majority and `q1` is the
        smallest valid size.
    batch : Batch, optional
        How the leader batches requests. By default, there is no batching.

    Raises
    ------
    InputError
        If the two quorums need not intersect, or too few replicas are up.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> paxos = FlexiblePaxos(Deployment(trips), leader="us", q1=3, q2=1)
    >>> paxos.commit_latency("eu").mean(), paxos.resilience
    (0.08, 0)

    References
    ----------
    Howard, Malkhi, Spiegelman, "Flexible Paxos: quorum intersection revisited", OPODIS 2016.
    """

    q1: int | None = None
    q2: int | None = None
    batch: Batch | None = field(default=None, kw_only=True)
    _quorums: tuple[int, int] = field(init=False, repr=False, compare=False)

    reads: ClassVar[tuple[str, ...]] = ("index", "lease", "log", "follower", "stale")

    def _validate(self) -> None:
        n = self.n
        commit_quorum = n // 2 + 1 if self.q2 is None else _check.whole(self.q2, f"q2 (for {n} replicas)", 1, n)
        election_quorum = (
            n - commit_quorum + 1 if self.q1 is None else _check.whole(self.q1, f"q1 (for {n} replicas)", 1, n)
        )
        if election_quorum + commit_quorum <= n:
            raise InputError(
                f"q1 + q2 must exceed the {n} replicas so that quorums intersect "
                f"(got q1 = {election_quorum}, q2 = {commit_quorum})"
            )
        if self.batch is not None and not isinstance(self.batch, Batch):
            raise InputTypeError(f"batch must be a Batch(window, rate) (got {_check.quoted(self.batch)})")
        vars(self).update(q1=election_quorum, q2=commit_quorum, _quorums=(election_quorum, commit_quorum))

    def round_latency(self) -> Latency:
        """Return the time from the leader's decision to write until `q2` replicas have stored it."""
        return self._quorum_write_latency(self._quorums[1])

    def _commit(self, client: str) -> Latency:
        return super()._commit(client) + (ZERO_LATENCY if self.batch is None else self.batch.wait)

    def _read(self, client: str, read: str) -> Latency:
        if read in ("index", "follower"):
            round_trip = self._leader_round_trip if read == "index" else self._forwarded_round_trip
            return round_trip(client) + self._leadership_check_latency(self._quorums[1])
        return {"log": self._commit, "lease": self._leader_round_trip, "stale": self._nearest_round_trip}[read](client)

    @property
    def resilience(self) -> int:
        """The number of replica failures that commits and elections tolerate."""
        return self.n - max(self._quorums)

    @property
    def messages_per_commit(self) -> float:
        """Request and reply, and a round with all other replicas, which a batch shares."""
        return 2 + 2 * (self.n - 1) / (1 if self.batch is None else self.batch.size)


@dataclass(frozen=True)
class MultiPaxos(FlexiblePaxos):
    """Paxos with a stable leader and majority quorums.

    See `FlexiblePaxos` for the kinds of reads.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> paxos = MultiPaxos(Deployment(trips))
    >>> paxos.leader, round(paxos.commit_latency("asia").mean(), 3), paxos.read_latency("asia", "stale").mean()
    ('us', 0.23, 0.001)

    References
    ----------
    Lamport, "Paxos made simple", 2001.
    """

    q1: int | None = field(default=None, init=False)
    q2: int | None = field(default=None, init=False)

    def _validate(self) -> None:
        vars(self).update(q1=self.n // 2 + 1, q2=self.n // 2 + 1)
        super()._validate()


@dataclass(frozen=True)
class Raft(MultiPaxos):
    """Raft: a strong leader and majority quorums; a commit takes the same messages as in `MultiPaxos`.

    ``"index"`` is Raft's ReadIndex, ``"follower"`` is the same through a follower.

    Notes
    -----
    A commit waits for the fastest majority, which need not include the leader's disk. etcd always waits for the
    leader's disk, so its slow writes take longer when disk latency varies (``data/measured/consensus.csv`` in the
    source repository).

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> raft = Raft(Deployment(trips), leader="eu")
    >>> [raft.read_latency("asia", read).mean() for read in raft.reads]
    [0.3, 0.22, 0.3, 0.301, 0.001]

    References
    ----------
    Ongaro and Ousterhout, "In search of an understandable consensus algorithm", USENIX ATC 2014; Ongaro's thesis
    (2014), section 6.4: ReadIndex, leases and reads by followers.
    """
