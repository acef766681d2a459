"""Exact models of queues with exponential service times, with unlimited or limited length."""

from dataclasses import dataclass
from functools import cached_property

from .._base import check as _check
from ..latency import Constant, Erlang, Exponential, Latency, Mixture, PhaseType
from .erlang import erlang_b, erlang_c
from .queues import _RATE_HINT, Queue


@dataclass(frozen=True)
class MMc(Queue):
    """M/M/c queue: `c` servers with exponential service times (Erlang's delay system). The results are exact.

    Parameters
    ----------
    arrival_rate : float
        Requests per second.
    service_rate : float
        Requests per second that one server can serve.
    c : int
        Servers.

    Examples
    --------
    >>> queue = MMc(arrival_rate=9, service_rate=10, c=1)
    >>> round(queue.response.quantile(0.99), 7), round(queue.mean_queue, 6)
    (4.6051702, 8.1)
    """

    service_rate: float
    c: int = 1

    def __post_init__(self) -> None:
        super().__post_init__()
        rate = _check.positive(self.service_rate, "service_rate", _RATE_HINT)
        vars(self).update(service_rate=rate, c=_check.whole(self.c, "c", 1))

    @property
    def capacity(self) -> float:
        """Requests per second that the servers can serve."""
        return self.c * self.service_rate

    @property
    def _service(self) -> Latency:
        """The service time of a request."""
        return Exponential(1 / self.service_rate)

    @property
    def waiting_share(self) -> float:
        """Share of the requests that find no server free (Erlang's C)."""
        return erlang_c(self.c, self.arrival_rate / self.service_rate)

    @cached_property
    def response(self) -> Latency:
        """The response time: waiting time plus service time."""
        self._refuse_overload()
        p_wait = self.waiting_share
        spare_capacity = self.capacity - self.arrival_rate
        return PhaseType([p_wait, 1 - p_wait], [[-spare_capacity, spare_capacity], [0.0, -self.service_rate]])

    @property
    def _wait(self) -> Latency:
        positive_wait = Exponential(1 / (self.capacity - self.arrival_rate))
        p_wait = self.waiting_share
        return Mixture([Constant(0.0), positive_wait], [1 - p_wait, p_wait])


@dataclass(frozen=True)
class MMcK(MMc):
    """M/M/c/K queue: arrivals are rejected when it is full. It has a steady state at any load.

    Parameters
    ----------
    arrival_rate, service_rate, c
        As for `MMc`.
    places : int
        The maximum number of waiting requests, excluding those in service.

    Examples
    --------
    At 150% of capacity, a third of the requests are rejected and the others wait in a full queue:

    >>> queue = MMcK(arrival_rate=1500, service_rate=100, c=10, places=100)
    >>> round(queue.turned_away, 4), round(queue.waiting.quantile(0.5), 3)
    (0.3333, 0.098)
    """

    places: int = 0

    def __post_init__(self) -> None:
        super().__post_init__()
        object.__setattr__(self, "places", _check.whole(self.places, "places", 0, 100_000))

    @cached_property
    def _queue_probabilities(self) -> list[float]:
        """The probabilities that all servers are busy, and 0, 1, ... up to `places` requests wait."""
        load_ratio = self.arrival_rate / self.capacity
        p_blocked = erlang_b(self.c, self.arrival_rate / self.service_rate)
        if load_ratio <= 1:
            chances = [p_blocked * load_ratio**n for n in range(self.places + 1)]
            not_all_busy = 1 - p_blocked
        else:  # scale relative to the full queue, because the powers would overflow
            chances = [p_blocked * load_ratio ** (n - self.places) for n in range(self.places + 1)]
            not_all_busy = (1 - p_blocked) * load_ratio**-self.places
        total = not_all_busy + sum(chances)
        return [chance / total for chance in chances]

    @property
    def turned_away(self) -> float:
        """Share of the requests that find the queue full."""
        return self._queue_probabilities[-1]

    @property
    def utilisation(self) -> float:
        """Share of the time that a server is busy."""
        return self.arrival_rate * (1 - self.turned_away) / self.capacity

    @property
    def steady(self) -> bool:
        """Always true, because the queue is finite."""
        return True

    @property
    def growth(self) -> float:
        """Always 0, because the queue is finite."""
        return 0.0

    @property
    def waiting_share(self) -> float:
        """The share of admitted requests that find no server free."""
        return sum(self._queue_probabilities[:-1]) / (1 - self.turned_away)

    @property
    def mean_wait(self) -> float:
        """The mean wait of admitted requests, in seconds."""
        departures_awaited = sum((n + 1) * chance for n, chance in enumerate(self._queue_probabilities[:-1]))
        return departures_awaited / (1 - self.turned_away) / self.capacity

    @property
    def mean_queue(self) -> float:
        """Mean number of requests that wait."""
        return sum(n * chance for n, chance in enumerate(self._queue_probabilities))

    @cached_property
    def response(self) -> Latency:
        """The response time of admitted requests: waiting time plus service time."""
        return self.waiting + self._service

    @property
    def _wait(self) -> Latency:
        admitted_share = 1 - self.turned_away
        chances = {
            n + 1: chance / admitted_share
            for n, chance in enumerate(self._queue_probabilities[:-1])
            if chance > 1e-13 * admitted_share
        }
        positive_waits = [Erlang(n, n / self.capacity) for n in chances]
        return Mixture([Constant(0.0), *positive_waits], [max(0.0, 1 - self.waiting_share), *chances.values()])
