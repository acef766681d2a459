"""The interface of all protocols: client latency, fault tolerance and message count."""

from abc import abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import ClassVar

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from ..display import PALETTE, Shown, axes, plot_text
from ..errors import InputError, InputTypeError
from ..latency import Latency, Mixture
from .deployment import Deployment

PERCENTILES = (0.5, 0.99, 0.999)


@dataclass(frozen=True)
class Protocol(Shown):
    """A replication protocol, with its client latency, fault tolerance and message count.

    Subclasses define `_commit` and `_read`.
    """

    deployment: Deployment

    reads: ClassVar[tuple[str, ...]] = ()
    """The kinds of reads that the protocol has, the default first."""

    def __post_init__(self) -> None:
        if not isinstance(self.deployment, Deployment):
            raise InputTypeError(
                "the deployment must be a Deployment(network, replicas, clients) (got "
                f"{_check.quoted(self.deployment)})"
            )

    @property
    def name(self) -> str:
        """The protocol's name."""
        return type(self).__name__

    @property
    def n(self) -> int:
        """The number of replicas."""
        return self.deployment.n

    def commit_latency(self, client: str | None = None) -> Latency:
        """Return the time from a client's request to the reply that confirms the commit.

        Parameters
        ----------
        client : str, optional
            Any location in the network. By default, a random client, weighted by the deployment's shares.
        """
        return self.latency("commit", client)

    def read_latency(self, client: str | None = None, read: str | None = None) -> Latency:
        """Return the time of a read as a client sees it.

        Parameters
        ----------
        client : str, optional
            Any location in the network. By default, a random client, weighted by the deployment's shares.
        read : str, optional
            One of `reads`; the first by default.
        """
        if not self.reads:
            raise InputError(f"{self.name} has no reads of its own: use one of its parts")
        return self.latency(self.reads[0] if read is None else read, client)

    def latency(self, operation: str, client: str | None = None) -> Latency:
        """Return the latency of ``"commit"`` or of one of `reads`."""
        if operation not in ("commit", *self.reads):
            hint = _check.nearest(operation, self.reads)
            raise InputError(
                f"{self.name} has no read mode {operation!r} (its modes are {', '.join(self.reads)}){hint}"
            )
        if client is None:
            latencies = [self.latency(operation, location) for location in self.deployment.clients]
            return latencies[0] if len(latencies) == 1 else Mixture(latencies, self.deployment.weights)
        if (operation, client) not in self._latency_cache:
            latency = self._commit(client) if operation == "commit" else self._read(client, operation)
            self._latency_cache[operation, client] = latency
        return self._latency_cache[operation, client]

    @cached_property
    def _latency_cache(self) -> dict[tuple[str, str], Latency]:
        return {}

    @abstractmethod
    def _commit(self, client: str) -> Latency:
        """Return the latency of a commit for one place."""

    @abstractmethod
    def _read(self, client: str, read: str) -> Latency:
        """Return the latency of one of `reads` for one place."""

    def _nearest_round_trip(self, client: str) -> Latency:
        """Return the time of a read from the nearest replica, which may be stale."""
        return self.deployment.reach(client, self.deployment.nearest(client)).both_ways

    @property
    def resilience(self) -> int:
        """The number of arbitrary permanent replica failures tolerated without loss or downtime; usually a minority."""
        return (self.n - 1) // 2

    @property
    @abstractmethod
    def messages_per_commit(self) -> float:
        """The number of messages per commit without failures, including the client's request and reply."""

    # ---- display

    @property
    def title(self) -> str:
        """The protocol and where it runs."""
        return f"{self.name}, {self._layout_text}: client latency"

    @property
    def _layout_text(self) -> str:
        return f"{self.n} replicas"

    def to_frame(self, percentiles: Sequence[float] = PERCENTILES) -> pd.DataFrame:
        """Return one row per client location and operation, with times in milliseconds."""
        rows = []
        for client, share in zip(self.deployment.clients, self.deployment.weights, strict=True):
            for operation in ("commit", *self.reads):
                latency = self.latency(operation, client)
                rows.append({"client": client, "share": share, "operation": operation} | latency.summary(percentiles))
        return pd.DataFrame(rows)

    def plot(
        self,
        ax: Axes | None = None,
        operations: Sequence[str] | None = None,
        percentiles: tuple[float, float] = (0.5, 0.99),
    ) -> Axes:
        """Draw commits and reads of each client location: a dot at the first percentile, a line up to the second."""
        ax = axes(ax)
        plotted_operations = ("commit", *self.reads) if operations is None else tuple(operations)
        clients = self.deployment.clients
        for i, operation in enumerate(plotted_operations):
            positions = [j + 0.7 * ((i + 0.5) / len(plotted_operations) - 0.5) for j in range(len(clients))]
            low, high = ([1e3 * self.latency(operation, client).quantile(p) for client in clients] for p in percentiles)
            color = PALETTE[i % len(PALETTE)]
            ax.hlines(positions, low, high, color=color, linewidth=2)
            ax.plot(low, positions, "os^Dv<"[i % 6], color=color, linestyle="none", markersize=5, label=operation)
        ax.set_yticks(range(len(clients)), [plot_text(client) for client in clients])
        ax.set_xlim(left=0)
        x_label = f"latency (ms), p{100 * percentiles[0]:g} to p{100 * percentiles[1]:g}"
        ax.set(ylim=(len(clients) - 0.5, -0.5), xlabel=x_label, title=plot_text(f"{self.name}, {self._layout_text}"))
        ax.legend()
        return ax


def compare_protocols(protocols: Iterable[Protocol], percentiles: Sequence[float] = PERCENTILES) -> pd.DataFrame:
    """Return one row per protocol and operation over all clients: latency in milliseconds, resilience, messages.

    Examples
    --------
    >>> from scalemodel.consensus import Chain, Raft
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> table = compare_protocols([Raft(Deployment(trips), leader="us"), Chain(Deployment(trips))])
    >>> table[table.operation == "commit"][["protocol", "resilience", "mean_ms"]].round(1)
      protocol  resilience  mean_ms
    0     Raft           1    157.0
    6    Chain           2    250.3
    """
    rows = []
    for protocol in protocols:
        for operation in ("commit", *protocol.reads):
            row = {
                "protocol": protocol.name,
                "replicas": protocol.n,
                "leader": getattr(protocol, "leader", None),
                "resilience": protocol.resilience,
                "messages_per_commit": protocol.messages_per_commit,
                "operation": operation,
            }
            rows.append(row | protocol.latency(operation).summary(percentiles))
    return pd.DataFrame(rows)
