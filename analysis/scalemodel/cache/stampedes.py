"""Cache stampedes: the number of requests that refetch an object when it expires, or many that expire together."""

import math
from dataclasses import dataclass
from functools import partial

import numpy as np
lazy import pandas as pd

from .._base import check as _check
from ..display import Shown

_STRATEGIES = ("plain", "lock", "lease", "xfetch")


@dataclass(frozen=True)
class Stampede(Shown):
    """Refreshes, waiting requests and stale responses around the expiry of one hot object.

    Attributes
    ----------
    strategy : str
        The protection: "plain" (none), "lock", "lease" or "xfetch"; see `stampede`.
    rate, ttl, fetch_time, beta : float
        Requests per second for the object, its TTL and refresh time in seconds, and the eagerness of XFetch.
    regenerations : float
        Mean number of refreshes per expiry.
    waiting : float
        Mean number of requests per expiry that wait for a refresh, including those that perform it.
    stale : float
        Mean number of requests per expiry that are served the expired entry.
    expires : float
        Probability that the entry expires before it is refreshed.
    lead : float
        Mean time in seconds by which the first refresh precedes the expiry, counting a later refresh as 0.
    """

    strategy: str
    rate: float
    ttl: float
    fetch_time: float
    beta: float
    regenerations: float
    waiting: float
    stale: float
    expires: float
    lead: float

    @property
    def title(self) -> str:
        """One-line summary."""
        requests_text = f"{self.waiting:.3g} requests wait, {self.stale:.3g} get stale data"
        return f"{self.strategy}: {self.regenerations:.3g} refreshes per expiry, {requests_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return the result as a one-row table.

        The columns are ``strategy``, ``regenerations``, ``waiting`` and ``stale`` (all three per expiry), ``expires``
        (a probability) and ``lead`` (seconds).
        """
        columns = ("strategy", "regenerations", "waiting", "stale", "expires", "lead")
        return pd.DataFrame([{name: getattr(self, name) for name in columns}])


def stampede(rate: float, ttl: float, fetch_time: float, strategy: str = "plain", beta: float = 1.0) -> Stampede:
    """Return how many requests refetch a hot object when it expires: unprotected, or with a lock, lease or XFetch.

    Parameters
    ----------
    rate : float
        Requests per second for the object, a Poisson process.
    ttl : float or duration
        Time to live in seconds.
    fetch_time : float or duration
        Duration of a refresh in seconds.
    strategy : str
        - ``"plain"``: every request that finds the entry expired refreshes it.
        - ``"lock"``: the first request refreshes it, and the others wait.
        - ``"lease"``: the first request refreshes it, and the others get the expired entry.
        - ``"xfetch"``: each request refreshes it early with probability exp(-(time left) / (beta × fetch time)).
    beta : float
        Eagerness of XFetch, above 0. Larger values refresh earlier. Other strategies ignore it.

    Returns
    -------
    Stampede
        `regenerations` is the mean number of refreshes per expiry. `waiting` and `stale` are the mean numbers of
        requests per expiry that wait, and that get the expired entry.

    Notes
    -----
    XFetch does not guarantee a single refresh, because others can start while the first is in progress. The probability
    per request is 0.368 one fetch time before expiry, and 0.0067 five fetch times before.

    Examples
    --------
    >>> print(stampede(1000, 60, 0.1).title)
    plain: 101 refreshes per expiry, 101 requests wait, 0 get stale data
    >>> round(stampede(1000, 60, 0.1, "xfetch").regenerations, 2)
    2.72

    References
    ----------
    - A. Vattani, F. Chierichetti, K. Lowenstein, "Optimal probabilistic cache stampede prevention", VLDB 2015.
    - R. Nishtala et al., "Scaling Memcache at Facebook", NSDI 2013: leases.
    """
    _check.known(strategy, _STRATEGIES, f"stampede strategy {_check.quoted(strategy)}")
    rate = _check.positive(rate, "rate", " of requests per second")
    ttl = _check.duration(ttl, "ttl", may_be_zero=False)
    fetch_seconds = _check.duration(fetch_time, "fetch_time", may_be_zero=False)
    beta = _check.positive(beta, "beta")
    requests_per_fetch = rate * fetch_seconds
    outcome_by_strategy = {  # regenerations, requests that wait, requests that are served stale
        "plain": (1 + requests_per_fetch, 1 + requests_per_fetch, 0.0),
        "lock": (1.0, 1 + requests_per_fetch, 0.0),
        "lease": (1.0, 1.0, requests_per_fetch),
    }
    make_result = partial(Stampede, strategy=strategy, rate=rate, ttl=ttl, fetch_time=fetch_seconds, beta=beta)
    if strategy in outcome_by_strategy:
        regenerations, waiting, stale = outcome_by_strategy[strategy]
        return make_result(regenerations=regenerations, waiting=waiting, stale=stale, expires=1.0, lead=0.0)
    scale = beta * fetch_seconds
    p_expires = math.exp(rate * scale * math.expm1(-ttl / scale))
    # The first refresh comes G seconds before expiry, with
    # P(G <= g) = exp(-rate scale (e^(-g/scale) - e^(-ttl/scale))).
    # Means are taken over evenly spaced quantiles of G.
    u = (np.arange(20_000) + 0.5) / 20_000
    u = p_expires + (1 - p_expires) * u
    lead = -scale * np.log(np.minimum(math.exp(-ttl / scale) - np.log(u) / (rate * scale), 1.0))
    time_before_expiry = np.minimum(fetch_seconds, lead)
    extra_refreshes = rate * scale * np.exp(-lead / scale) * np.expm1(time_before_expiry / scale) + rate * (
        fetch_seconds - time_before_expiry
    )
    regenerations = (1 - p_expires) * float(1 + extra_refreshes.mean()) + p_expires * (1 + requests_per_fetch)
    mean_lead = (1 - p_expires) * float(lead.mean())
    return make_result(regenerations=regenerations, waiting=regenerations, stale=0.0, expires=p_expires, lead=mean_lead)


def expiry_wave(keys: int, rate: float, ttl: float, jitter: float = 0.0) -> float:
    """Return the peak refreshes per second when keys that were cached together expire together.

    Parameters
    ----------
    keys : int
        Number of keys cached at the same moment, for example during a deployment.
    rate : float
        Requests per second for each key.
    ttl : float or duration
        Time to live in seconds.
    jitter : float
        Maximum fraction by which each TTL is shortened at random. With 0.1, TTLs are uniform between 90 and 100%.

    Returns
    -------
    float
        Refreshes per second at the peak, for all keys together. Without jitter, it is ``keys * rate``.

    Examples
    --------
    >>> round(expiry_wave(100_000, rate=2.0, ttl=300)), round(expiry_wave(100_000, rate=2.0, ttl=300, jitter=0.1))
    (200000, 3333)
    """
    keys = _check.whole(keys, "keys", 1, 2**62)
    rate = _check.positive(rate, "rate", " of requests per second")
    spread_seconds = _check.share(jitter, "jitter") * _check.duration(ttl, "ttl", may_be_zero=False)
    return keys * rate if spread_seconds == 0 else keys * -math.expm1(-rate * spread_seconds) / spread_seconds
