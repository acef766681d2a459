"""The waiting time for one of `c` servers, with any service time distribution.

One server is exact. With several servers, a service time that is more variable than an exponential is replaced by a
mixture of exponentials, which is solved exactly (`hyperexponential_servers`). A less variable one is approximated
(`regular_service`).
"""

import math
from collections.abc import Iterator
from functools import lru_cache

import numpy as np
from numpy.typing import ArrayLike
lazy import scipy

from .._base import check as _check
from .._base.arrays import Floats
from ..latency import Constant, Exponential, Latency, Mixture
from ..latency.data import LatencyLike, latency_of
from ..latency.table import build
from . import hyperexponential_servers, regular_service
from .erlang import erlang_c

_MAX_STATES = 56  # maximum number of states; limits the exponential phases of a service time
_MAX_SERVERS = 32  # larger server counts are computed as this count
_fit_phases = lru_cache(maxsize=64)(hyperexponential_servers.fit_phases)


def waiting_tail(
    c: float, utilisation: ArrayLike, service: LatencyLike, times: ArrayLike, arrival_cv2: float = 1.0
) -> Floats:
    """Return the shares of requests that wait longer than each time, at each utilisation.

    Parameters
    ----------
    c : float
        The number of servers: the capacity in requests per second × the mean service time. Results are interpolated
        between integers. Below 1, there is one server with the service time ``service / c``.
    utilisation : array of float, shape (u,)
        0 or more. At 1 or more, the queue grows without bound and the shares are 1.
    service : Latency
        The service time of a request.
    times : array of float, shape (t,)
        Seconds.
    arrival_cv2 : float
        Squared coefficient of variation of the time between arrivals; 1 is Poisson, and higher values are bursty.

    Returns
    -------
    float64[u, t]

    Examples
    --------
    The share that waits for more than a millisecond with four servers, at several utilisations:

    >>> from scalemodel.latency import LogNormal
    >>> waiting_tail(4, [0.5, 0.7, 0.9], LogNormal(0.001, sigma=1), [0.001]).round(2)[:, 0]
    array([0.06, 0.23, 0.64])
    """
    service = latency_of(service, "service")
    c = _check.positive(c, "c", " of servers")
    utilisations = _check.amounts(utilisation, "utilisation")
    seconds = _check.amounts(_check.seconds(times, "times"), "times")
    tails = np.zeros((len(utilisations), len(seconds)))
    tails[utilisations >= 1] = 1.0
    is_steady = (utilisations > 0) & (utilisations < 1)
    if is_steady.any():
        stretch = burst_stretch(service, arrival_cv2)
        for servers, share, scaled_service in whole_servers(c, service):
            tails[is_steady] += share * _tail_for_whole_servers(
                servers, utilisations[is_steady], scaled_service, seconds / stretch
            )
    return tails


def waiting_distribution(c: float, utilisation: float, service: Latency, arrival_cv2: float = 1.0) -> Latency:
    """Return the waiting time distribution at one utilisation between 0 and 1; see `waiting_tail`."""
    parts = []
    weights = []
    for servers, share, scaled_service in whole_servers(c, service):
        p_wait = erlang_c(servers, servers * utilisation)
        if _is_regular(servers, scaled_service):
            positive_waits = [_tabulated_positive_wait(servers, utilisation, scaled_service)]
            chances = [p_wait]
        else:
            rates, chances = (rows[0] for rows in _wait_exponentials(servers, np.array([utilisation]), scaled_service))
            is_significant = chances > 1e-12
            positive_waits = [Exponential(1 / rate) for rate in rates[is_significant]]
            chances = list(chances[is_significant])
        parts += [Constant(0.0), *positive_waits]
        weights += [share * max(0.0, 1 - sum(chances)), *(share * chance for chance in chances)]
    return burst_stretch(service, arrival_cv2) * Mixture(parts, weights)


def whole_servers(c: float, service: Latency) -> Iterator[tuple[int, float, Latency]]:
    """Yield the integer server counts whose mixture represents `c`, each with its weight and service time."""
    if c < 1:
        yield 1, 1.0, Exponential(service.mean() / c) if isinstance(service, Exponential) else service / c
        return
    fewer_servers, fraction = divmod(round(c, 9), 1)
    yield int(fewer_servers), 1 - fraction, service
    if fraction > 0:
        yield int(fewer_servers) + 1, fraction, service


def burst_stretch(service: Latency, arrival_cv2: float) -> float:
    """Return the ratio of waits to those with Poisson arrivals, from the variances alone (Allen-Cunneen)."""
    cv2 = service.var() / service.mean() ** 2
    return (arrival_cv2 + cv2) / (1 + cv2) if cv2 < math.inf else 1.0


def _is_regular(c: int, service: Latency) -> bool:
    return not isinstance(service, Exponential) and (c == 1 or service.var() <= service.mean() ** 2)


def _tail_for_whole_servers(c: int, utilisation: Floats, service: Latency, times: Floats) -> Floats:
    if _is_regular(c, service):
        min_time = 1e-6 * service.mean() / c
        tail = regular_service.positive_wait_tail(c, utilisation, service, np.maximum(times, min_time))
        return erlang_c(c, c * utilisation)[:, None] * tail
    rates, weights = _wait_exponentials(c, utilisation, service)
    return np.einsum("us,ust->ut", weights, np.exp(-rates[:, :, None] * times))


def _wait_exponentials(c: int, utilisation: Floats, service: Latency) -> tuple[Floats, Floats]:
    """Return the rates and weights of the exponentials that the wait is a mixture of.

    Queues of many servers with equal ``(1 - utilisation) * sqrt(c)`` differ only by a factor of ``sqrt(c)`` in time
    (Halfin and Whitt, "Heavy-traffic limits for queues with many exponential servers", Operations Research 29, 1981).
    """
    if isinstance(service, Exponential):
        return c * (1 - utilisation)[:, None] / service.mean(), erlang_c(c, c * utilisation)[:, None]
    phases = _fit_phases(service, max(k for k in range(2, 6) if k == 2 or math.comb(c + k - 1, k - 1) <= _MAX_STATES))
    if c <= _MAX_SERVERS:
        return hyperexponential_servers.wait_rates_and_weights(c, utilisation, *phases)
    time_scale = math.sqrt(c / _MAX_SERVERS)
    rates, weights = hyperexponential_servers.wait_rates_and_weights(
        _MAX_SERVERS, np.maximum(1 - (1 - utilisation) * time_scale, 0.1), *phases
    )
    # At a low load, the probability of waiting is below the rounding error, and the weights can add up to exactly 0.
    total_weights = weights.sum(axis=1)
    factors = erlang_c(c, c * utilisation) / np.where(total_weights == 0, 1.0, total_weights)
    return rates * time_scale, weights * factors[:, None]


def _tabulated_positive_wait(c: int, utilisation: float, service: Latency) -> Latency:
    """Return the wait of the requests that wait, by a spline through the logarithm of its tail."""
    times = service.mean() * np.geomspace(1e-3 / c, 1e3 / (1 - utilisation), 160)
    tail = regular_service.positive_wait_tail(c, np.array([utilisation]), service, times)[0]
    times = times[tail > 1e-7]
    tail = tail[tail > 1e-7]
    first, last = times[[0, -1]]
    spline = scipy.interpolate.CubicSpline(np.log(times), np.log(tail))
    middle_index = np.searchsorted(times, last / 2)
    decay_rate = np.log(tail[middle_index] / tail[-1]) / (
        last - times[middle_index]
    )  # of the exponential decay after `last`

    def tails(t: Floats) -> tuple[Floats, Floats]:
        above = np.exp(spline(np.log(np.clip(t, first, last))) - decay_rate * np.maximum(t - last, 0))
        below = np.where(t < first, (1 - tail[0]) * t / first, 1 - above)
        return below, 1 - below if t[-1] < first else np.where(t < first, 1 - below, above)

    no_atoms = np.empty(0)
    return build(tails, np.zeros(1), (no_atoms, no_atoms), False, service.mean() / c, "a wait", error=1e-5)
