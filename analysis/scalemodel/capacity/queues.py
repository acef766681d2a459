"""Queues: waiting times at a given load, and the behaviour under overload."""

import math
from abc import abstractmethod
from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from ..display import Shown, format_count, format_share, format_time
from ..errors import InputError
from ..latency import Latency
from ..latency.data import LatencyLike, latency_of
from .waiting import burst_stretch, waiting_distribution

_RATE_HINT = " of requests per second"


@dataclass(frozen=True)
class Queue(Shown):
    """A queue with independent arrivals that are served in FIFO order.

    Attributes
    ----------
    arrival_rate : float
        Requests per second.
    """

    arrival_rate: float

    def __post_init__(self) -> None:
        object.__setattr__(self, "arrival_rate", _check.positive(self.arrival_rate, "arrival_rate", _RATE_HINT))

    @property
    @abstractmethod
    def capacity(self) -> float:
        """Requests per second that the servers can serve."""

    @property
    @abstractmethod
    def _service(self) -> Latency:
        """The service time of a request."""

    @property
    @abstractmethod
    def _wait(self) -> Latency:
        """The waiting time, if the queue is not overloaded."""

    @property
    def utilisation(self) -> float:
        """The load divided by the capacity. At 1 or more, the queue grows without bound."""
        return self.arrival_rate / self.capacity

    @property
    def steady(self) -> bool:
        """Whether the servers keep up, so that the queue does not grow without bound."""
        return self.utilisation < 1

    @cached_property
    def waiting(self) -> Latency:
        """How long requests wait before they are served.

        Raises
        ------
        InputError
            If the queue is overloaded. It then has no steady state; use `growth` instead.
        """
        self._refuse_overload()
        return self._wait

    @cached_property
    def response(self) -> Latency:
        """The response time: waiting time plus service time."""
        return self.waiting + self._service

    def _refuse_overload(self) -> None:
        if not self.steady:
            raise InputError(
                f"the queue grows without bound at {self.arrival_rate:g} requests/s: give a rate below the capacity "
                f"of {self.capacity:g}, or more servers; `growth` is the rate at which it grows"
            )

    @property
    def waiting_share(self) -> float:
        """Share of the requests that find no server free."""
        return self.waiting.sf(0.0)

    @property
    def mean_wait(self) -> float:
        """The mean wait in seconds; infinite if the queue is overloaded."""
        return self.waiting.mean() if self.steady else math.inf

    @property
    def mean_queue(self) -> float:
        """Mean number of requests that wait (Little's law)."""
        return self.arrival_rate * self.mean_wait

    @property
    def growth(self) -> float:
        """Requests per second by which the queue grows; 0 if the servers keep up."""
        return max(0.0, self.arrival_rate - self.capacity)

    @property
    def title(self) -> str:
        """The verdict in one line."""
        load_text = f"{format_count(self.arrival_rate)} requests/s, utilisation {format_share(self.utilisation)}"
        if not self.steady:
            return f"Overloaded: {load_text}; the queue grows by {format_count(self.growth)} requests/s"
        return f"{load_text}: p99 {format_time(self.response.quantile(0.99))}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row with the utilisation and the percentiles in milliseconds."""
        row = {"arrival_rate": self.arrival_rate, "utilisation": self.utilisation, "mean_queue": self.mean_queue}
        for name in ("waiting", "response"):
            for p in (0.5, 0.99):
                row[f"{name}_p{100 * p:g}_ms"] = 1e3 * getattr(self, name).quantile(p) if self.steady else math.inf
        return pd.DataFrame([row])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the tail of the response time."""
        return self.response.plot(ax)


@dataclass(frozen=True)
class GGc(Queue):
    """G/G/c queue: `c` servers with any service time, such as a cluster node or a connection pool.

    Parameters
    ----------
    arrival_rate : float
        Requests per second.
    service : Latency
        The service time of a request.
    c : float
        The number of servers. For a node, this is its capacity in requests per second × the mean service time, which
        need not be an integer.
    arrival_cv2 : float
        Squared coefficient of variation of the time between arrivals: 1 is Poisson, and higher values are bursty.

    Notes
    -----
    The results are exact for one server. For more servers, the table shows the largest error of the median and the p99
    response time, compared with simulations of 6 to 24 million requests at 50% and 80% utilisation. `cv2` is the
    squared coefficient of variation of a log-normal service time:

    ===== =========== =========== ===========
    cv2   2 servers   8 servers   32 servers
    ===== =========== =========== ===========
    0.3   1%, 1%      1%, 0.3%    0.1%, 0.1%
    2     1%, 2%      0.4%, 1%    0.1%, 0.1%
    6     1%, 3%      1%, 1%      1%, 0.2%
    10    1%, 2%      2%, 2%      2%, 0.2%
    ===== =========== =========== ===========

    At 95% utilisation the errors are up to 2% and 6% (`cv2` up to 6), which is close to the simulation error. With 32
    servers and a `cv2` of 10, short waits are up to 16% off. Non-Poisson arrivals are modelled by their variance alone.
    The p99 is then up to 13% off and the median up to 38% (`arrival_cv2` 0.25 and 3), so simulate such arrivals
    instead.

    With two narrow groups of requests, such as reads and writes, the p99 is within 10% for 2 to 16 servers if at least
    2% of the requests are slow. With under 1%, the p99 is a wait behind these few, and is up to 25% off. It can be off
    by a factor of 2 at the load at which it starts to rise.

    Examples
    --------
    A node that serves 2,000 requests per second at 4 ms each, and therefore 8 at a time:

    >>> from scalemodel.latency import LogNormal
    >>> disk = LogNormal(0.0025, sigma=0.97)
    >>> [round(1e3 * GGc(rate, disk, c=8).response.quantile(0.99)) for rate in (1000, 1600, 1900)]
    [24, 27, 64]
    """

    service: Latency
    c: float = 1.0
    arrival_cv2: float = 1.0

    def __post_init__(self) -> None:
        super().__post_init__()
        object.__setattr__(self, "service", latency_of(self.service, "service"))
        if not self.service.mean() > 0:
            raise InputError("service must be a latency with a mean above 0 s")
        object.__setattr__(self, "c", _check.positive(self.c, "c", " of servers"))
        object.__setattr__(self, "arrival_cv2", _check.number(self.arrival_cv2, "arrival_cv2"))

    @property
    def capacity(self) -> float:
        """Requests per second that the servers can serve."""
        return self.c / self.service.mean()

    @property
    def _service(self) -> Latency:
        return self.service

    @property
    def mean_wait(self) -> float:
        """The mean wait in seconds; infinite if the queue is overloaded."""
        if self.c > 1 or not self.steady:
            return super().mean_wait
        cv2 = self.service.var() / self.service.mean() ** 2
        burst_factor = burst_stretch(self.service, self.arrival_cv2)
        return burst_factor * (1 + cv2) / 2 * self.utilisation / (self.capacity - self.arrival_rate)

    @property
    def _wait(self) -> Latency:
        return waiting_distribution(self.c, self.utilisation, self.service, self.arrival_cv2)


@dataclass(frozen=True)
class MG1(GGc):
    """M/G/1 queue: one server with any service time. The results are exact (Pollaczek-Khinchine).

    Parameters
    ----------
    arrival_rate, service
        As for `GGc`.

    Examples
    --------
    A constant service time halves the mean wait:

    >>> from scalemodel.latency import Constant, Exponential
    >>> [round(MG1(8, service).mean_wait, 6) for service in (Exponential(0.1), Constant(0.1))]
    [0.4, 0.2]
    """

    def __init__(self, arrival_rate: float, service: LatencyLike) -> None:
        service = latency_of(service, "service")
        super().__init__(arrival_rate, service)
