"""Protocols whose writer is chosen externally: primary-backup, chain replication and Aurora."""

from dataclasses import dataclass
from itertools import pairwise
from typing import ClassVar

from .._base import check as _check
from ..errors import InputError
from ..latency import Latency
from .deployment import wait_for
from .leader_based import Led
from .protocols import Protocol


@dataclass(frozen=True)
class PrimaryBackup(Led):
    """A primary that stores and sends each write to its backups, and waits for some of them.

    Reads: ``"primary"``, or ``"stale"`` at the nearest replica.

    Parameters
    ----------
    leader : str, optional
        The primary. By default, the replica with the lowest mean commit latency.
    acks : int, optional
        The number of backups that must store the write; all by default. 0 is asynchronous replication.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> [PrimaryBackup(Deployment(trips), "us", acks=k).commit_latency("us").mean() for k in (0, 1, 2)]
    [0.001, 0.081, 0.151]

    References
    ----------
    Budhiraja, Marzullo, Schneider, Toueg, "The primary-backup approach", 1993.
    """

    acks: int | None = None

    reads: ClassVar[tuple[str, ...]] = ("primary", "stale")
    _role: ClassVar[str] = "primary"

    def _validate(self) -> None:
        backups = self.n - 1
        acks = backups if self.acks is None else _check.whole(self.acks, f"acks (for {backups} backups)", 0, backups)
        object.__setattr__(self, "acks", acks)

    def round_latency(self) -> Latency:
        """Return the time until the primary and `acks` backups have stored a write."""
        local_write = self.deployment.storage
        if not self.acks:
            return local_write
        acks = [
            self.deployment.between(self.head, replica).stored for replica in self.deployment.up if replica != self.head
        ]
        backup_writes = wait_for(self.acks, acks, "commits of PrimaryBackup")
        return wait_for(2, [local_write, backup_writes], "commits of PrimaryBackup")

    def _read(self, client: str, read: str) -> Latency:
        return self._nearest_round_trip(client) if read == "stale" else self._leader_round_trip(client)

    @property
    def resilience(self) -> int:
        """The number of arbitrary replicas that can fail without losing a committed write."""
        return self.acks or 0

    @property
    def messages_per_commit(self) -> float:
        """Request and reply, and a round with all backups."""
        return 2.0 + 2 * (self.n - 1)


@dataclass(frozen=True)
class Chain(Protocol):
    """Chain replication: a write enters at the head, each replica stores it in turn, and the tail replies.

    The chain follows the order of the deployment's replicas, skipping those that are down.

    Reads: ``"tail"``, or ``"nearest"`` at the nearest replica, which responds directly if it has no write in flight
    (CRAQ's clean read).

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> round(Chain(Deployment(trips, ["eu", "us", "asia"])).commit_latency("eu").mean(), 4)
    0.2255

    References
    ----------
    van Renesse and Schneider, "Chain replication", OSDI 2004; Terrace and Freedman, "Object storage on CRAQ", USENIX
    ATC 2009.
    """

    reads: ClassVar[tuple[str, ...]] = ("tail", "nearest")

    def _commit(self, client: str) -> Latency:
        chain = self.deployment.up
        latency = self.deployment.reach(client, chain[0]).one_way + self.deployment.storage
        for a, b in pairwise(chain):
            latency = latency + self.deployment.between(a, b).one_way + self.deployment.storage
        return latency + self.deployment.reach(client, chain[-1]).one_way

    def _read(self, client: str, read: str) -> Latency:
        if read == "nearest":
            return self._nearest_round_trip(client)
        return self.deployment.reach(client, self.deployment.up[-1]).both_ways

    @property
    def resilience(self) -> int:
        """All but one."""
        return self.n - 1

    @property
    def messages_per_commit(self) -> float:
        """Request, one message per link, reply."""
        return self.n + 1.0


@dataclass(frozen=True)
class Aurora(Protocol):
    """Amazon Aurora's storage: a writer that waits for 4 of 6 replicas, two in each of three zones.

    Requests go through the writer, a database instance that is not itself a storage replica. ``"current"`` reads go to
    the replica nearest to the writer, which knows which replicas are current. ``"recovery"`` reads wait for 3 of 6, as
    a writer must after losing that knowledge.

    Parameters
    ----------
    deployment : Deployment
        Its replicas are the copies of a segment.
    writer : str
        The location of the writer.
    write, read : int
        The quorums for writes and recovery reads, with ``write + read > n`` and ``2 * write > n``.

    Examples
    --------
    >>> from scalemodel.consensus import Deployment
    >>> from scalemodel.topology import RoundTrips
    >>> zones = RoundTrips({("a", "b"): 0.001, ("a", "c"): 0.001, ("b", "c"): 0.001}, within=0.0002)
    >>> volume = Aurora(Deployment(zones, ["a", "a", "b", "b", "c", "c"], ["a"]), writer="a")
    >>> commit, read = volume.commit_latency("a").mean(), volume.read_latency("a").mean()
    >>> round(1e3 * commit, 3), round(1e3 * read, 3), volume.resilience
    (1.2, 0.4, 2)

    References
    ----------
    Verbitski et al., "Amazon Aurora: on avoiding distributed consensus for I/Os, commits, and membership changes",
    SIGMOD 2018.
    """

    writer: str
    write: int = 4
    read: int = 3

    reads: ClassVar[tuple[str, ...]] = ("current", "recovery")

    def __post_init__(self) -> None:
        super().__post_init__()
        n = self.n
        for name in ("write", "read"):
            object.__setattr__(self, name, _check.whole(getattr(self, name), f"{name} (for {n} replicas)", 1, n))
        if self.write + self.read <= n or 2 * self.write <= n:
            raise InputError(
                f"with {n} replicas, write + read must exceed {n} and write must exceed {n / 2:g} (got write = "
                f"{self.write}, read = {self.read})"
            )
        self.deployment.nearest(self.writer)  # raises an error if the location is unknown

    @property
    def _layout_text(self) -> str:
        return f"{self.n} replicas, writer in {self.writer}"

    def _commit(self, client: str) -> Latency:
        acks = [self.deployment.reach(self.writer, copy).stored for copy in self.deployment.up]
        return self._writer_round_trip(client) + wait_for(self.write, acks, "commits of Aurora")

    def _read(self, client: str, read: str) -> Latency:
        if read == "current":
            return self._writer_round_trip(client) + self._nearest_round_trip(self.writer)
        replies = [self.deployment.reach(self.writer, copy).both_ways for copy in self.deployment.up]
        return self._writer_round_trip(client) + wait_for(self.read, replies, "recoveries of Aurora")

    def _writer_round_trip(self, client: str) -> Latency:
        return self.deployment.between_places(client, self.writer).both_ways

    @property
    def resilience(self) -> int:
        """The number of replica failures that writes tolerate."""
        return self.n - self.write

    @property
    def read_resilience(self) -> int:
        """The number of replicas that can fail while the volume stays readable and repairable: a zone plus one."""
        return self.n - self.read

    @property
    def messages_per_commit(self) -> float:
        """Request and reply, and a round with all replicas."""
        return 2.0 + 2 * self.n
