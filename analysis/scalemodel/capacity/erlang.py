"""Erlang's formulas for the probability that all servers are busy, and the number of servers that limits it."""

from bisect import bisect_left
from typing import Any, overload

import numpy as np
from numpy.typing import ArrayLike
lazy import scipy

from .._base import check as _check
from .._base.arrays import Floats
from .._base.labels import in_order_of
from ..errors import InputError

MAX_RECURSION_SERVERS = 100
"""Maximum number of servers for which Erlang's recursion is used, which avoids importing scipy."""


@overload
def erlang_b(c: float, a: float) -> float: ...
@overload
def erlang_b(c: ArrayLike, a: ArrayLike) -> Floats: ...
def erlang_b(c: Any, a: Any) -> Any:
    """Return the blocking probability of `c` servers without a queue (Erlang B, M/G/c/c).

    Parameters
    ----------
    c : float or array
        The number of servers, 0 or more. The formula extends smoothly to non-integer values.
    a : float or array
        Offered load: arrival rate × mean service time, 0 or more; it may exceed `c`.

    Notes
    -----
    The result is the Poisson probability of `c` divided by that of at most `c`, computed with the incomplete gamma
    function. The relative error is below 1e-11, even for a million servers.

    References
    ----------
    Jagerman, "Some properties of the Erlang loss function", Bell System Technical Journal 53 (1974).

    Examples
    --------
    An offered load of 8.108 erlangs on 15 lines gives 1% blocking:

    >>> round(erlang_b(15, 8.108), 4)
    0.01
    """
    a = in_order_of(c, a, "a")
    servers, load = _check.broadcast(
        c=_non_negative_array(c, "c", " of servers"), a=_non_negative_array(a, "a", " of erlangs")
    )
    if (servers <= MAX_RECURSION_SERVERS).all() and (servers % 1 == 0).all():
        p_blocked = _erlang_b_by_recursion(servers, load)
        return p_blocked if p_blocked.ndim else float(p_blocked)
    with np.errstate(divide="ignore", invalid="ignore"):
        p_blocked = _poisson_pmf(servers, load) / scipy.special.gammaincc(servers + 1, load)
    far_overloaded = load > servers + 20 * np.sqrt(servers) + 200  # numerator and denominator both underflow
    if far_overloaded.any():
        p_blocked = np.where(
            far_overloaded,
            _erlang_b_overloaded(np.where(far_overloaded, servers, 0), np.where(far_overloaded, load, 1)),
            p_blocked,
        )
    return p_blocked if p_blocked.ndim else float(p_blocked)


@overload
def erlang_c(c: float, a: float) -> float: ...
@overload
def erlang_c(c: ArrayLike, a: ArrayLike) -> Floats: ...
def erlang_c(c: Any, a: Any) -> Any:
    """Return the probability of waiting for one of `c` servers (Erlang C, M/M/c); 1 if they are overloaded.

    Parameters
    ----------
    c, a : float or array
        Servers and offered load, as for `erlang_b`.

    Examples
    --------
    >>> round(erlang_c(2, 1.8), 6), round(erlang_c(100, 90), 6)
    (0.852632, 0.21694)
    """
    a = in_order_of(c, a, "a")
    p_blocked = np.asarray(erlang_b(c, a))
    servers = np.asarray(c, np.float64)
    load = np.asarray(a, np.float64)
    with np.errstate(divide="ignore", invalid="ignore"):
        p_waiting = np.where(load < servers, p_blocked / (1 - load / servers * (1 - p_blocked)), 1.0)
    return p_waiting if p_waiting.ndim else float(p_waiting)


def servers_for(a: float, waiting: float | None = None, blocked: float | None = None) -> int:
    """Return the fewest servers for which at most the given share of requests finds all of them busy.

    Parameters
    ----------
    a : float
        Offered load: arrival rate × mean service time.
    waiting, blocked : float
        Give either the allowed probability of waiting (`erlang_c`) or of being rejected (`erlang_b`).

    Examples
    --------
    >>> servers_for(100, waiting=0.2), servers_for(8.1, blocked=0.01)
    (111, 15)
    """
    load = _check.positive(a, "a", " of erlangs")
    if (waiting is None) == (blocked is None):
        raise InputError("give either the waiting probability (waiting=) or the blocking probability (blocked=)")
    formula, limit, name = (erlang_b, blocked, "blocked") if waiting is None else (erlang_c, waiting, "waiting")
    max_probability = _check.share(limit, name, ends=False)
    upper_bound = 1
    while formula(upper_bound, load) > max_probability:
        upper_bound *= 2
    return bisect_left(range(upper_bound), True, upper_bound // 2, key=lambda c: formula(c, load) <= max_probability)


def _non_negative_array(values: ArrayLike, name: str, hint: str) -> Floats:
    array = _check.floats(values, name)
    valid = np.isfinite(array) & (array >= 0)
    if not valid.all():
        raise InputError(f"{name} must be finite numbers{hint}, 0 or more (got {float(array[~valid].flat[0]):g})")
    return array


def _erlang_b_by_recursion(servers: Floats, load: Floats) -> Floats:
    """Return Erlang B for a small whole number of servers, by recursion."""
    inverse = np.ones(load.shape)
    with np.errstate(divide="ignore", over="ignore"):  # an infinite inverse is a probability of 0
        for c in range(1, int(servers.max(initial=0)) + 1):
            inverse = np.where(c <= servers, 1 + c / load * inverse, inverse)
    return np.asarray(1 / inverse)


def _poisson_pmf(n: Floats, mean: Floats) -> Floats:
    """Return ``mean^n e^-mean / n!``; for large `n` by Stirling's series, as the logarithms would lose digits."""
    is_small = n < 30
    m = np.where(is_small, 30.0, n)
    deviation = (mean - m) / m
    series = 1 / (12 * m) - 1 / (360 * m**3) + 1 / (1260 * m**5)
    log_stirling = m * (np.log1p(deviation) - deviation) - np.log(2 * np.pi * m) / 2 - series
    return np.exp(np.where(is_small, scipy.special.xlogy(n, mean) - mean - scipy.special.gammaln(n + 1), log_stirling))


def _erlang_b_overloaded(servers: Floats, load: Floats) -> Floats:
    """Return Erlang's B for far more load than servers: 1 / (1 + c/a (1 + (c-1)/a (1 + ...)))."""
    total = np.ones(load.shape)
    term = np.ones(load.shape)
    k = 0
    while (np.abs(term) > 1e-17 * total).any():
        term = term * (servers - k) / load
        total = total + term
        k += 1
    return 1 / total
