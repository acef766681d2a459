"""The interface that `Replication`, `Cassandra` and `DynamoDB` share."""

from abc import abstractmethod
from dataclasses import dataclass
from typing import Literal, NamedTuple

from ..display import Shown
from ..latency import Latency

Side = Literal["reads", "writes"]


class Wait(NamedTuple):
    """What the reads or the writes of a store wait for."""

    level: str
    resilience: int
    """The number of arbitrary replica failures that requests tolerate."""


@dataclass(frozen=True)
class Store(Shown):
    """The interface of replicated stores such as `Replication`, `Cassandra` and `DynamoDB`.

    A write is committed when enough replicas have acknowledged it. A read is stale if it misses a committed write, and
    fresh otherwise.

    Examples
    --------
    >>> from scalemodel.latency import Exponential
    >>> from scalemodel.replication import Replication
    >>> store = Replication(3, r=1, w=2, write=Exponential(0.010))
    >>> store.read_level, store.read_resilience, store.strict
    ('r = 1', 2, False)
    """

    @abstractmethod
    def read_latency(self) -> Latency:
        """Return the read latency.

        Returns
        -------
        Latency
            The distribution of the time until a read has enough responses, in seconds. ``quantile(0.99)`` gives its
            p99.
        """

    @abstractmethod
    def write_latency(self) -> Latency:
        """Return the time until a write is acknowledged by enough replicas: its commit.

        Returns
        -------
        Latency
            The distribution of the time from the start of a write to its commit, in seconds. ``quantile(0.99)`` gives
            its p99.
        """

    @abstractmethod
    def staleness(self, t: float) -> float:
        """Return the probability that a read misses a write, if it starts `t` seconds after the commit.

        Parameters
        ----------
        t : float or duration
            Seconds from the commit of the write to the start of the read, 0 or more.
        """

    @abstractmethod
    def t_visibility(self, p: float) -> float:
        """Return how long after the commit a read must start to see the write with probability `p`, in seconds.

        This time until reads are fresh is called the t-visibility.

        Parameters
        ----------
        p : float
            The required probability that a read sees the write, from 0 to 1, such as 0.999.
        """

    @property
    @abstractmethod
    def strict(self) -> bool:
        """Whether a read always sees the last committed write."""

    @abstractmethod
    def _wait(self, side: Side) -> Wait:
        """Return what reads or writes wait for; the other properties follow from it."""

    @property
    def read_level(self) -> str:
        """What a read waits for, such as "r = 2" or "LOCAL_QUORUM"."""
        return self._wait("reads").level

    @property
    def read_resilience(self) -> int:
        """The number of arbitrary replica failures that reads tolerate, beyond those already down."""
        return self._wait("reads").resilience

    @property
    def write_resilience(self) -> int:
        """The number of arbitrary replica failures that writes tolerate, beyond those already down."""
        return self._wait("writes").resilience
