"""Protocols in which any replica, or the client itself, may coordinate a write."""

from dataclasses import dataclass
from typing import ClassVar

from .._base import check as _check
from ..latency import Latency, Mixture
from .deployment import wait_for
from .leader_based import Led
from .protocols import Protocol


@dataclass(frozen=True)
class EPaxos(Protocol):
    """Egalitarian Paxos: any replica commits a command in one round, unless it conflicts with a concurrent one.

    The replica nearest to the client coordinates. If too few replicas are up for a fast quorum, every command takes
    two rounds.

    Reads: ``"log"`` as a command, ``"stale"`` at the nearest replica.

    Parameters
    ----------
    conflict_rate : float
        The share of commands that find different dependencies at different replicas, and take a second round.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> paxos = EPaxos(Deployment(trips), conflict_rate=0.02)
    >>> paxos.fast_quorum, round(paxos.commit_latency("eu").mean(), 6)
    (2, 0.0826)

    References
    ----------
    Moraru, Andersen, Kaminsky, "There is more consensus in egalitarian parliaments", SOSP 2013; Tollman, Park,
    Ousterhout, "EPaxos revisited", NSDI 2021: what conflicts do to the tail.
    """

    conflict_rate: float = 0.0

    reads: ClassVar[tuple[str, ...]] = ("log", "stale")

    def __post_init__(self) -> None:
        super().__post_init__()
        _check.share(self.conflict_rate, "the conflict rate")

    @property
    def fast_quorum(self) -> int:
        """Replicas, the coordinator among them, that must agree for a commit in one round."""
        return epaxos_quorum(self.n)

    def path_latency(self, client: str, slow: bool = False) -> Latency:
        """Return the latency of a command that commits in one round, or in two.

        If too few replicas are up for a fast quorum, the first of two rounds waits for a majority.
        """
        coordinator = self.deployment.nearest(client)
        acks = [self.deployment.between(coordinator, replica).stored for replica in self.deployment.up]
        operation = f"commits of {self.name}"
        majority = self.n // 2 + 1
        first_quorum = majority if slow and len(acks) < self.fast_quorum else self.fast_quorum
        latency = self.deployment.reach(client, coordinator).both_ways + wait_for(first_quorum, acks, operation)
        return latency + wait_for(majority, acks, operation) if slow else latency

    def _commit(self, client: str) -> Latency:
        return _fast_or_slow(self, client, self.fast_quorum, self.conflict_rate)

    def _read(self, client: str, read: str) -> Latency:
        return self._nearest_round_trip(client) if read == "stale" else self._commit(client)

    @property
    def messages_per_commit(self) -> float:
        """Request and reply, a round with all other replicas, the commit sent to them, and second rounds."""
        return 2 + (3 + 2 * self.conflict_rate) * (self.n - 1)


def epaxos_quorum(n: int) -> int:
    """Return the fast quorum of `EPaxos` for `n` replicas."""
    f = n // 2
    return max(f + (f + 1) // 2, 1)


@dataclass(frozen=True)
class FastPaxos(Led):
    """Fast Paxos: clients send to all replicas at once; if proposals collide, the leader starts a classic round.

    Replicas send their votes to the client and to the leader. Without a collision the client waits for a fast quorum.
    With one, the leader waits for a classic quorum of votes, which serves as the first phase, has one value accepted by
    a classic quorum, and replies. Every command takes this path if too few replicas are up for a fast quorum.

    Reads: ``"lease"`` at the leader, ``"log"`` as a commit, ``"stale"`` at the nearest replica.

    Parameters
    ----------
    leader : str, optional
        The replica that resolves collisions. By default, the one with the lowest mean commit latency.
    conflict_rate : float
        The share of commands that collide.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> paxos = FastPaxos(Deployment(trips), leader="us", conflict_rate=0.1)
    >>> paxos.fast, paxos.commit_latency("us").quantile(0.5), round(paxos.commit_latency("us").quantile(0.95), 4)
    (3, 0.15, 0.1605)

    References
    ----------
    Lamport, "Fast Paxos", Distributed Computing 19 (2006).
    """

    conflict_rate: float = 0.0

    reads: ClassVar[tuple[str, ...]] = ("lease", "log", "stale")

    def _validate(self) -> None:
        _check.share(self.conflict_rate, "the conflict rate")

    @property
    def classic(self) -> int:
        """The size of a classic quorum: a majority."""
        return self.n // 2 + 1

    @property
    def fast(self) -> int:
        """The smallest size at which any two fast quorums and a classic quorum intersect: about three quarters."""
        return self.n - (self.classic - 1) // 2

    def round_latency(self) -> Latency:
        """Return the time of the classic round that resolves a collision."""
        return self._quorum_write_latency(self.classic)

    def path_latency(self, client: str, slow: bool = False) -> Latency:
        """Return the latency of a command without or with a collision."""
        operation = "commits of FastPaxos"
        routes = {replica: self.deployment.reach(client, replica) for replica in self.deployment.up}
        if not slow:
            return wait_for(self.fast, [route.stored for route in routes.values()], operation)
        store_times = ((replica, route.one_way + self.deployment.storage) for replica, route in routes.items())
        votes = [latency + self.deployment.between(replica, self.head).one_way for replica, latency in store_times]
        return wait_for(self.classic, votes, operation) + self.round_latency() + routes[self.head].one_way

    def _commit(self, client: str) -> Latency:
        return _fast_or_slow(self, client, self.fast, self.conflict_rate)

    def _read(self, client: str, read: str) -> Latency:
        return {"lease": self._leader_round_trip, "log": self._commit, "stale": self._nearest_round_trip}[read](client)

    @property
    def resilience(self) -> int:
        """The number of replica failures that classic rounds tolerate. Fast rounds need `fast` replicas."""
        return self.n - self.classic

    @property
    def messages_per_commit(self) -> float:
        """Requests to all, votes to the client and the leader; after a collision a round and the leader's reply."""
        votes = 2 * self.n + (self.n - 1)
        return votes + self.conflict_rate * (2 * (self.n - 1) + 1)


def _fast_or_slow(protocol: EPaxos | FastPaxos, client: str, fast_quorum: int, slow_rate: float) -> Latency:
    """Return the mixture of the fast and slow paths. Without a live fast quorum, every command takes the slow path."""
    if len(protocol.deployment.up) < fast_quorum or slow_rate == 1:
        return protocol.path_latency(client, slow=True)
    if slow_rate == 0:
        return protocol.path_latency(client)
    paths = [protocol.path_latency(client, slow) for slow in (False, True)]
    return Mixture(paths, [1 - slow_rate, slow_rate])
