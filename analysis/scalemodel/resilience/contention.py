"""Backoff strategies for clients that contend to update the same row."""

from typing import NamedTuple

import numpy as np

from .. import streams
from .._base import check as _check
from ..latency.data import LatencyLike
from ..latency.draws import quantile_tables
from ..latency.families import as_latency
from ._kernels.contention import write_row
from .policy import Policy, Retries


class Contended(NamedTuple):
    """The write attempts and the time until all clients have written a row, as means over the runs."""

    writes: float
    """The number of write attempts until every client has succeeded once."""
    seconds: float
    """The time until the last client has succeeded."""


def contended_writes(
    clients: int, retries: Retries, trip: LatencyLike | float = 0.001, runs: int = 100, seed: int = 0
) -> Contended:
    """Simulate optimistic concurrency control on one contended row, until every client has written it.

    Parameters
    ----------
    clients : int
    retries : Retries
        The backoff strategy. Clients retry until they succeed, regardless of the number of attempts.
    trip : Latency or float
        The one-way delay between a client and the store, in seconds.
    runs : int
        The number of runs to average.
    seed : int

    Examples
    --------
    >>> from scalemodel.resilience import Retries
    >>> at_once = contended_writes(100, Retries(pause="none"), 0.010)
    >>> jitter = contended_writes(100, Retries(pause="full", base=0.010, longest=2.0), 0.010)
    >>> at_once.writes > 4 * jitter.writes, jitter.seconds > at_once.seconds
    (True, True)

    References
    ----------
    M. Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog (2015).
    """
    n = _check.whole(clients, "clients", 1, 10_000)
    rules = Policy(retries=retries)._rules()
    tables = quantile_tables((as_latency(trip, "trip"),))
    run_keys = [
        streams.stream(seed, run).integers(2**64, dtype=np.uint64) for run in range(_check.whole(runs, "runs", 1))
    ]
    writes, seconds = np.mean([write_row(n, rules, tables, key) for key in run_keys], axis=0)
    return Contended(float(writes), float(seconds))
