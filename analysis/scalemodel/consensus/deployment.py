"""Where replicas and clients are, and how long messages between them take."""

import itertools
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

import numpy as np
lazy import pandas as pd

from .._base import check as _check
from .._base.arrays import ArrayData, Floats
from ..display import Shown
from ..errors import InputError, InputTypeError
from ..latency import Constant, Latency, kth_of
from ..latency.data import LatencyLike, latency_of
from ..topology import LEVELS, RoundTrips, Topology

ZERO_LATENCY = Constant(0.0)


@dataclass(frozen=True)
class Deployment(Shown):
    """The locations of replicas and clients, and the message latencies between them.

    A message takes half the round trip between its two locations, plus an independent draw of `message`. A replica that
    writes durably adds `storage` before it responds.

    Parameters
    ----------
    network : RoundTrips or Topology
        Round trips between locations, or a topology with round trips.
    replicas : sequence of str, optional
        The location of each replica, or nodes of a topology. Several replicas in one location are named ``a-1``,
        ``a-2``. By default, all locations or nodes.
    clients : mapping of str to float, or sequence of str, optional
        The locations or nodes of the clients, with their shares of the requests. By default, equal shares in the
        replicas' locations.
    message : Latency, optional
        The latency of a message beyond half the round trip, such as queueing and serialisation; zero by default.
    storage : Latency, optional
        The time for a replica to store an entry durably; zero by default.
    down : sequence of str, optional
        The replicas that are down, by name or by location.

    Raises
    ------
    InputError
        If a location is unknown or a required round trip is missing.

    Examples
    --------
    >>> from scalemodel.topology import RoundTrips
    >>> trips = RoundTrips({("us", "eu"): 0.08, ("us", "asia"): 0.15, ("eu", "asia"): 0.22}, within=0.001)
    >>> cluster = Deployment(trips, clients={"eu": 3, "asia": 1})
    >>> cluster.replicas, cluster.weights
    (('us', 'eu', 'asia'), (0.75, 0.25))
    >>> cluster.nearest("eu"), cluster.without("eu").nearest("eu")
    ('eu', 'us')
    """

    network: RoundTrips | Topology
    places: tuple[str, ...]
    clients: tuple[str, ...]
    weights: tuple[float, ...]
    message: Latency = field(repr=False)
    storage: Latency = field(repr=False)
    down: tuple[str, ...]

    def __init__(
        self,
        network: RoundTrips | Topology,
        replicas: Sequence[str] | None = None,
        clients: Mapping[str, float] | ArrayData | Sequence[str] | None = None,
        *,
        message: LatencyLike = ZERO_LATENCY,
        storage: LatencyLike = ZERO_LATENCY,
        down: Sequence[str] = (),
    ) -> None:
        message = latency_of(message, "message")
        storage = latency_of(storage, "storage")
        if not isinstance(network, RoundTrips | Topology):
            raise InputTypeError(f"the network must be RoundTrips or a Topology (got {_check.quoted(network)})")
        if isinstance(network, Topology) and network.round_trips is None:
            raise InputError("the topology has no round trips: give round_trips=RoundTrips(...)")
        all_places = network.nodes if isinstance(network, Topology) else network.places
        places = _checked_names(all_places if replicas is None else replicas, "replicas")
        shares = dict.fromkeys(places, 1.0) if clients is None else _check.labelled(clients)
        if not isinstance(shares, Mapping):
            _check_unique(_checked_names(shares, "clients"), "clients lists", "give a mapping of locations to shares")
            shares = dict.fromkeys(shares, 1.0)
        weights = _check.amounts(list(shares.values()), "the shares of the clients")
        if not weights.all():
            empty_location = next(name for name, weight in zip(shares, weights, strict=True) if not weight)
            raise InputError(f"the share of clients in {empty_location!r} is 0: omit this location")
        vars(self).update(network=network, places=places, clients=tuple(shares), message=message, storage=storage)
        vars(self)["weights"] = tuple((weights / weights.sum()).tolist())
        for name in (*places, *shares):
            self._check_place(name)
        if isinstance(network, Topology):
            nodes = [place for place in places if place in network.nodes]
            _check_unique(nodes, "replicas lists the node", "give each replica its own node")
        _check_unique(self.replicas, "the deployment uses the replica name", "rename the locations")
        down_replicas = {replica for name in _checked_names(down, "down", 0) for replica in self._replicas_named(name)}
        vars(self)["down"] = tuple(replica for replica in self.replicas if replica in down_replicas)
        if len(down_replicas) == len(places):
            raise InputError("all replicas are down: leave at least one up")

    # ---- replicas

    @cached_property
    def replicas(self) -> tuple[str, ...]:
        """The name of each replica: its location, with a number if the location has several."""
        replicas_per_place = Counter(self.places)
        numbered_so_far = Counter[str]()
        names = []
        for place in self.places:
            numbered_so_far[place] += 1
            names.append(f"{place}-{numbered_so_far[place]}" if replicas_per_place[place] > 1 else place)
        return tuple(names)

    @property
    def n(self) -> int:
        """The number of replicas, down or not."""
        return len(self.places)

    @cached_property
    def up(self) -> tuple[str, ...]:
        """The replicas that are up."""
        return tuple(name for name in self.replicas if name not in self.down)

    def without(self, *down: str) -> Deployment:
        """Return the deployment with more replicas down. A location stands for all of its replicas."""
        clients = dict(zip(self.clients, self.weights, strict=True))
        all_down = (*self.down, *down)
        return Deployment(self.network, self.places, clients, message=self.message, storage=self.storage, down=all_down)

    def replica(self, name: str) -> str:
        """Return the name of a replica that is up, given its name or its location."""
        live_replicas = [replica for replica in self._replicas_named(name) if replica in self.up]
        if not live_replicas:
            raise InputError(f"replica {name!r} is down: choose one of {', '.join(self.up)}")
        return live_replicas[0]

    def nearest(self, client: str) -> str:
        """Return the replica that is up and has the shortest round trip from a location."""
        return min(self.up, key=lambda replica: self.reach(client, replica).trip)

    # ---- routes

    def reach(self, client: str, replica: str) -> Route:
        """Return the route from a client's location to a replica."""
        return self.between_places(client, self.place(replica))

    def between_places(self, a: str, b: str) -> Route:
        """Return the route between two locations, or within one."""
        return Route(distance(self.network, self._check_place(a), self._check_place(b)), self)

    def between(self, a: str, b: str) -> Route:
        """Return the route between two replicas. A replica sends no message to itself."""
        return Route(0.0 if a == b else distance(self.network, self.place(a), self.place(b)), self, a == b)

    def place(self, replica: str) -> str:
        """Return the location of a replica."""
        return self.places[self.replicas.index(replica)]

    @cached_property
    def _known_places(self) -> dict[str, None]:
        """All places and nodes of the network."""
        if isinstance(self.network, RoundTrips):
            return dict.fromkeys(self.network.places)
        assert self.network.round_trips is not None
        labels = (label for level in self.network.places.values() for label in level)
        return dict.fromkeys((*self.network.nodes, *labels, *self.network.round_trips.places))

    def _check_place(self, name: str) -> str:
        if name not in self._known_places:
            raise InputError(f"there is no location {name!r} in the network{_check.nearest(name, self._known_places)}")
        return name

    def _replicas_named(self, name: str) -> list[str]:
        """Return the replica with this name, or all replicas in the location with this name."""
        matches = [
            replica for replica, place in zip(self.replicas, self.places, strict=True) if name in (replica, place)
        ]
        if not matches:
            listing = ", ".join(self.replicas[:8]) + (", …" if self.n > 8 else "")
            raise InputError(f"there is no replica {name!r} among {listing}{_check.nearest(name, self.replicas)}")
        return matches

    @property
    def title(self) -> str:
        """The numbers of replicas and client locations in one line."""
        down_text = f", {len(self.down)} down" if self.down else ""
        return f"Deployment: {self.n} replicas{down_text}, clients in {len(self.clients)} locations"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per client location and replica: the share of the requests and the round trip."""
        return pd.DataFrame(
            {
                "client": client,
                "share": weight,
                "replica": replica,
                "up": replica not in self.down,
                "round_trip_ms": 1e3 * self.reach(client, replica).trip,
            }
            for client, weight in zip(self.clients, self.weights, strict=True)
            for replica in self.replicas
        )

    @cached_property
    def trips(self) -> Floats:
        """``float64[clients, replicas]``: round trips in seconds."""
        return np.array([[distance(self.network, client, place) for place in self.places] for client in self.clients])

    @cached_property
    def apart(self) -> Floats:
        """``float64[replicas, replicas]``: round trips in seconds, 0 from a replica to itself."""
        places = list(enumerate(self.places))
        return np.array([[0.0 if i == j else distance(self.network, a, b) for j, b in places] for i, a in places])


@dataclass(frozen=True)
class Route:
    """The message latency between two locations: one way, as a round trip, and with a durable write."""

    trip: float
    """The network round trip in seconds, without the additional message latency."""

    deployment: Deployment = field(repr=False)

    local: bool = False
    """Whether both ends are the same replica, so that no message is sent."""

    @property
    def one_way(self) -> Latency:
        """The time of one message."""
        return ZERO_LATENCY if self.local else self.deployment.message + self.trip / 2

    @property
    def both_ways(self) -> Latency:
        """The time of a request and its response."""
        message = self.deployment.message
        return ZERO_LATENCY if self.local else message + message + self.trip

    @property
    def stored(self) -> Latency:
        """The time of an entry, its durable storage and the acknowledgement."""
        message = self.deployment.message
        storage = self.deployment.storage
        return storage if self.local else message + storage + message + self.trip


def wait_for(k: int, response_times: Iterable[Latency], operation: str) -> Latency:
    """Return the k-th fastest response of the replicas that are up."""
    latencies = list(response_times)
    if k > len(latencies):
        raise InputError(f"{operation} need {k} replicas, but only {len(latencies)} are up")
    constants = sorted(latency.value for latency in latencies if isinstance(latency, Constant))
    random_latencies = [latency for latency in latencies if not isinstance(latency, Constant)]
    if not random_latencies:
        return Constant(constants[k - 1])
    earliest_random = min(latency.support[0] for latency in random_latencies)
    # These constants are below every random latency, so they always respond first.
    early_constants = [value for value in constants if value <= earliest_random]
    if k <= len(early_constants):
        return Constant(early_constants[k - 1])
    return kth_of(
        k - len(early_constants), [*(Constant(value) for value in constants[len(early_constants) :]), *random_latencies]
    )


def distance(network: RoundTrips | Topology, a: str, b: str) -> float:
    """Return the round trip in seconds between two locations or nodes, at the innermost level where it is known."""
    if isinstance(network, RoundTrips):
        return network.between(a, b)
    if a in network.nodes and b in network.nodes:
        return network.round_trip(a, b)
    trips = network.round_trips
    assert trips is not None
    for x, y in itertools.product(_enclosing_places(network, a), _enclosing_places(network, b)):
        if (seconds := trips.get(x, y)) is not None:
            return seconds
    raise InputError(f"there is no round trip between {a!r} and {b!r}: add the pair to the table")


def _enclosing_places(topology: Topology, name: str) -> list[str]:
    """Return the places that hold a node or a place, innermost first."""
    columns = [topology.nodes, *(topology.places[level] for level in reversed(LEVELS) if level in topology.places)]
    for depth, names in enumerate(columns):
        if name in names:
            return [outer[names.index(name)] for outer in columns[max(depth, 1) :]]
    return [name]


def _check_unique(names: Sequence[str], subject: str, hint: str) -> None:
    """Refuse a name that occurs twice."""
    if len(set(names)) < len(names):
        raise InputError(f"{subject} {Counter(names).most_common(1)[0][0]!r} more than once: {hint}")


def _checked_names(names: Sequence[str], parameter: str, min_count: int = 1) -> tuple[str, ...]:
    if isinstance(names, str | Iterator) or not all(isinstance(name, str) for name in names):
        raise InputTypeError(f"{parameter} must be a list of names (got {_check.quoted(names)})")
    if len(names) < min_count:
        raise InputError(f"{parameter} is empty: name at least one location")
    return tuple(names)
