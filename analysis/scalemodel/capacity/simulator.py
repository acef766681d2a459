"""A simulator for stations in series, with any arrivals and service times, queue limits and timeouts."""

import math
from collections.abc import Iterable, Sequence
from concurrent.futures import Executor

from .._base import check as _check
from ..display import format_count
from ..errors import InputError, InputTypeError
from ..latency.draws import quantile_tables
from .arrivals import Arrivals, Source
from .simulated import Simulated
from .simulated_run import Run, Step, simulated
from .stations import Station, initial_nodes, single_request_kind


def simulate(
    arrivals: Arrivals,
    stations: Station | Sequence[Station],
    duration: float | None = None,
    *,
    timeout: float = math.inf,
    abandon: bool = True,
    seeds: int | Iterable[int] = 1,
    executor: Executor | None = None,
    progress: bool = True,
) -> Simulated:
    """Simulate requests that queue at one station, or at several in series.

    Parameters
    ----------
    arrivals : float, Latency, Load, Trace or array
        A Poisson rate in requests per second, the distribution of inter-arrival times, a time-varying load (starting
        from an empty system), or recorded arrival times in seconds.
    stations : Station or sequence of Station
    duration : float, optional
        Seconds. The default is a million requests on average, one period of a periodic load, or the whole trace. All
        runs together can make up to 10^11 calls, where a request makes one call at each station.
    timeout : float
        Seconds after which a client gives up.
    abandon : bool
        Whether a request that has timed out leaves the queue. Otherwise it is still served, and the work is wasted.
    seeds : int or iterable of int
        The number of runs, or their seeds. The same seeds give identical results on any executor.
    executor : concurrent.futures.Executor, optional
        The executor for the runs.
    progress : bool
        Show a progress bar after one second.

    Raises
    ------
    InputError
        If an argument is invalid, or the arrival rate permanently exceeds the capacity. Use a `Load` to see how the
        queue grows.

    Examples
    --------
    >>> from scalemodel.latency import Exponential
    >>> from scalemodel.units import ms
    >>> busy = simulate(900, Station(Exponential(8 * ms), servers=8))
    >>> low, p99, high = busy.percentile(0.99)
    >>> low < 0.0567 < high  # exactly, by Erlang's formula
    True

    References
    ----------
    Kiefer and Wolfowitz, "On the theory of queues with many servers", Transactions of the AMS 78 (1955).
    """
    station_series = (stations,) if isinstance(stations, Station) else tuple(stations)
    if not station_series or not all(isinstance(station, Station) for station in station_series):
        raise InputTypeError("stations must be a Station(service, servers) or a non-empty list of them")
    timeout = _check.duration(timeout, "timeout", may_be_zero=False, may_be_infinite=True)
    source = Source.of(arrivals, duration)
    for position, station in enumerate(station_series, 1):
        is_queue_bounded = station.queue is not None or (abandon and timeout < math.inf)
        if source.steady and not is_queue_bounded and source.rate >= station.capacity:
            raise InputError(
                f"station {position} gets {format_count(source.rate)} requests/s and can serve "
                f"{format_count(station.capacity)}, so its queue grows without bound: lower the rate, limit the "
                "queue, or use ConstantLoad(rate) with a duration to see the queue grow"
            )
    tables = quantile_tables(tuple(station.service for station in station_series))
    steps = tuple(
        Step(single_request_kind(position), initial_nodes([station])) for position, station in enumerate(station_series)
    )
    run = Run(source=source, steps=steps, tables=tables, timeout=timeout, abandon=abandon, groups=("all",))
    servers = station_series[0].servers
    if len(station_series) > 1:
        name = f"{len(station_series)} stations"
    elif servers > 1:
        name = f"{servers} servers"
    else:
        name = "1 server"
    return simulated(run, name, seeds, executor, progress)
