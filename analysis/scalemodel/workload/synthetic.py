"""Generated traces: samples from a popularity distribution, and anonymised real traces."""

import numpy as np

from .. import streams
from .._base import check as _check
from ._kernels.numbering import NEVER
from .popularity import PopularityLike, as_popularity
from .sizes import ConstantSize, ObjectSize
from .trace import MAX_TRACE_REQUESTS, Trace, TraceLike, as_trace

# Auxiliary random streams. Their chunk numbers are multiples of the spacing, far above those of the requests.
_SIZE_STREAM = 1
_ORDER_STREAM = 3
_STREAM_SPACING = 2**40


def irm_trace(
    popularity: PopularityLike,
    requests: int,
    *,
    object_size: ObjectSize | float | None = None,
    rate: float | None = None,
    seed: int = 0,
) -> Trace:
    """Sample independent requests from a popularity distribution (independent reference model).

    Parameters
    ----------
    popularity : Popularity, Trace, Series of keys, Series of counts or DataFrame
        A distribution such as ``Zipf(10**6, 0.9)``, the key of each request, or the ``value_counts()`` of those keys.
        The trace has its keys, or its ranks if it has no keys.
    requests : int
        Number of requests.
    object_size : ObjectSize or float, optional
        Size in bytes, sampled once per object and rounded up to an integer. By default, the trace has no sizes.
    rate : float, optional
        Requests per second of a Poisson process, which gives the timestamps. By default, the trace has none.
    seed : int
        Seed of the random draws. The same seed gives the same trace.

    Returns
    -------
    Trace
        All its requests are reads. Its `objects` counts only the objects that were drawn.

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> irm_trace(Zipf(1000, 1.0), 50_000).title
    'Trace: 50k requests for 1k objects'
    """
    popularity = as_popularity(popularity)
    n = _check.whole(requests, "requests", 1, MAX_TRACE_REQUESTS)
    keys = popularity.sample(n, seed)
    trace = Trace(popularity.keys_at(keys))
    sizes = times = None
    if object_size is not None:
        size_distribution = object_size if isinstance(object_size, ObjectSize) else ConstantSize(object_size)
        sampled_sizes = size_distribution._quantile(
            streams.stream(seed, _STREAM_SPACING * _SIZE_STREAM).random(trace.objects)
        )
        sizes = np.maximum(np.ceil(sampled_sizes), 1).astype(np.int64)[trace.ids]
    if rate is not None:
        rate = _check.positive(rate, "rate", " of requests per second")
        times = np.cumsum(streams.stream(seed, _STREAM_SPACING * _ORDER_STREAM).exponential(1 / rate, n))
    return Trace._numbered(trace.ids, trace.names, sizes=sizes, times=times)


def synthetic_trace(trace: TraceLike, seed: int = 0) -> Trace:
    """Generate an anonymised trace that can be shared: the same popularity and similar reuse, but none of the keys.

    Each object is requested exactly as often as one object of the original. Reuse times and the positions of first
    requests are shuffled among objects of similar popularity (grouped by powers of two). Sizes are shuffled within the
    same groups, and timestamps are kept.

    Parameters
    ----------
    trace : Trace, Series of keys or DataFrame
        The original requests in arrival order. A DataFrame needs the column ``key``, and can have ``size`` and
        ``time``.
    seed : int
        Seed of the random draws. The same seed gives the same trace.

    Returns
    -------
    Trace
        It has as many requests and objects as the original, with keys that count from 0. It has no writes or TTLs, so
        all its requests are reads.

    Notes
    -----
    Request counts per object are preserved exactly. Reuse times, and therefore LRU curves, are preserved approximately,
    because an object's requests can extend past the end. Correlations between objects are not preserved.

    Examples
    --------
    >>> trace = Trace([5, 9, 5, 7, 5, 9])
    >>> sorted(synthetic_trace(trace).counts.tolist()) == sorted(trace.counts.tolist())
    True
    """
    trace = as_trace(trace)
    generator = streams.stream(seed, _STREAM_SPACING * _ORDER_STREAM)
    counts = trace.counts
    classes = np.frexp(counts)[1]  # by powers of two
    gaps = trace._reuse_times
    gap_class = classes[trace.ids[trace.next_use < NEVER]]
    starts = np.flatnonzero(trace.first)
    new_positions = np.empty(trace.requests, np.int64)
    new_ids = np.empty(trace.requests, np.int64)
    sizes = np.empty(trace.objects, np.int64) if trace.sizes is not None else None
    start = 0
    for popularity_class in np.unique(classes):
        members = np.flatnonzero(classes == popularity_class)
        request_counts = counts[members]
        steps = np.zeros(request_counts.sum(), np.int64)
        first_requests = np.cumsum(request_counts) - request_counts
        is_repeat = np.ones(len(steps), bool)
        is_repeat[first_requests] = False
        steps[is_repeat] = generator.permutation(gaps[gap_class == popularity_class])
        steps[first_requests] = generator.permutation(starts[members])
        class_positions = np.cumsum(steps)
        class_positions -= np.repeat(class_positions[first_requests] - steps[first_requests], request_counts)
        end = start + len(steps)
        new_positions[start:end] = class_positions
        new_ids[start:end] = np.repeat(members, request_counts)
        if sizes is not None:
            sizes[members] = generator.permutation(trace.object_sizes[members])
        start = end
    order = np.lexsort((generator.random(trace.requests), new_positions))
    shuffled_ids = new_ids[order]
    renumbered = Trace(shuffled_ids)
    request_sizes = None if sizes is None else sizes[shuffled_ids]
    return Trace._numbered(renumbered.ids, np.arange(renumbered.objects), sizes=request_sizes, times=trace.times)
