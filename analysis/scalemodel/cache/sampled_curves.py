"""Estimated miss ratio curves: from samples of the objects (SHARDS and miniature simulations), or from reuse times."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, NamedTuple

import numpy as np
lazy import scipy

from .._base import check as _check
from .._base.arrays import Floats, Ints
from .._base.progress import steps
from ..errors import InputError
from ..hashing import hash_keys
from ..workload import Trace
from ..workload.operations import COUNTS
from ._kernels import stack
from .admission import AdaptSize, as_admission
from .curve import MissRatioCurve
from .exact_curves import curve_maker, curve_of_reads, default_sizes, smallest_size
from .policies import PolicyLike
from .replay import MAX_CACHE_SIZE, By, CacheTooSmall, simulate
from .served import served_reads

MIN_SAMPLING_RATE = 1e-9
"""Smallest fraction of the objects that can be sampled."""

MIN_SAMPLE_OBJECTS = 10
"""If a sample is expected to hold fewer objects, the exact curve is computed instead."""

DEFAULT_SAMPLING_RATE = 0.01

SCANNED_REQUESTS = 2**16
"""Number of requests looked up at a time, because numpy first widens their object numbers to 64 bits."""


class Sampling(NamedTuple):
    """The disjoint samples of a curve, each of which has the share `rate` of the objects."""

    sample_count: int = 1
    rate: float = 1.0
    has_fixed_size: bool = False


class Samples(NamedTuple):
    """The samples of a trace, which serve all policies and sizes.

    Attributes
    ----------
    traces : list of Trace
    warmups : list of int
        The number of each sample's requests that lie within the warm-up of the whole trace.
    share : float
        The share of the objects that a sample is expected to have.
    counted : int
        The requests of the whole trace after its warm-up, or only its reads if `counts_reads`.
    """

    traces: list[Trace]
    warmups: list[int]
    share: float
    counted: int
    counts_reads: bool = False


def checked_sampling(trace: Trace, rate: float, samples: int | None, salts: int) -> Sampling:
    """Validate the arguments for sampling, and return the samples that they ask for."""
    if samples is None:
        return sampling_at(rate, salts)
    rate = min(_check.whole(samples, "samples", 1, MAX_CACHE_SIZE) / trace.objects, 1.0)
    return sampling_at(rate, salts)._replace(has_fixed_size=True)


def sampling_at(rate: float, salts: int) -> Sampling:
    """Validate a rate, and return `salts` samples of it, or as many as there is room for."""
    rate = _check.share(rate, "rate")
    if not rate > 0:
        raise InputError("rate, the fraction of objects sampled, must be above 0 (got 0)")
    if rate < MIN_SAMPLING_RATE:
        raise InputError(f"rate must be at least {MIN_SAMPLING_RATE:g} (got {rate:g}); 0.01 is typical")
    return Sampling(min(_check.whole(salts, "salts", 1, 10_000), int(1 / rate + 1e-9)), rate)


def adapts_within(requests: int, options: Mapping[str, Any]) -> bool:
    """Return whether AdaptSize adapts within a trace. To adapt as often, a sample would cost as much."""
    admission = as_admission(options.get("admission"))
    return isinstance(admission, AdaptSize) and admission.interval < requests


def estimated_miss_ratios(
    samples: Samples, method: str, policy: PolicyLike, by: By, sizes: Ints, seed: int, options: dict[str, Any]
) -> tuple[Floats, Floats | None, Floats | None]:
    """Return the mean miss ratios of the samples, with the bounds of their band."""
    if sizes[0] * samples.share < 1:
        problem = f"a cache of {sizes[0]} {by} is too small for a sampling rate of {samples.share:.3g}"
        raise CacheTooSmall(f"{problem}; use sizes of at least {1 / samples.share:.0f}, or a higher rate")
    scaled_sizes = np.maximum(np.rint(sizes * samples.share), 1).astype(np.int64)
    expected_requests = samples.share * samples.counted
    estimates: list[Any] = []
    for trace, warmup in steps(zip(samples.traces, samples.warmups, strict=True), "Samples", len(samples.traces)):
        if samples.counts_reads or served_reads(trace, options.get("ttl")) is not None:
            misses = _read_misses(trace, warmup, policy, by, scaled_sizes, seed, options)
            estimates.append(misses / expected_requests)
        else:
            # The requests that a sample lacks, or has in excess, are those of hot keys, and so are hits (SHARDS_adj).
            missing_requests = expected_requests - (trace.requests - warmup)
            hits = _hits(trace, warmup, method, policy, by, scaled_sizes, seed, options)
            estimates.append(1 - (hits + missing_requests) / expected_requests)
    return mean_with_band(np.array(estimates))


def mean_with_band(estimates: Floats) -> tuple[Floats, Floats | None, Floats | None]:
    """Return the mean of the samples' miss ratios, and its lower and upper bound if there are several samples."""
    ratios = np.clip(estimates.mean(axis=0), 0, 1)
    if len(estimates) == 1:
        return ratios, None, None
    t_quantile = scipy.special.stdtrit(len(estimates) - 1, 0.995)
    half_width = t_quantile * estimates.std(axis=0, ddof=1) / np.sqrt(len(estimates))
    return ratios, np.clip(ratios - half_width, 0, 1), np.clip(ratios + half_width, 0, 1)


def in_place_of_samples(curve: MissRatioCurve, sampling: Sampling) -> MissRatioCurve:
    """Give the curve of a whole trace the columns of a sampled one. Its band has no width."""
    return replace(curve, low=curve.miss_ratios, high=curve.miss_ratios) if sampling.sample_count > 1 else curve


def resolvable_sizes(grid: Ints, size_per_object: float, share: float) -> Ints:
    """Return the grid sizes that hold at least ten sampled objects, or else only the largest."""
    sizes = grid[grid * share >= 10 * size_per_object]
    return sizes if len(sizes) else np.array([max(grid[-1], int(np.ceil(1 / share)))])


def draw_samples(trace: Trace, sampling: Sampling, seed: int, warmup: int) -> Samples | None:
    """Return the samples of a loaded trace, from one pass over it. Return None if they have too few objects."""
    sample_count, share, has_fixed_size = sampling
    hashes = hash_keys(np.arange(trace.objects, dtype=np.int64), seed=_check.whole(seed, "seed", 0, 2**63))
    if not has_fixed_size:
        sample_of_object = np.minimum(hashes / 2.0**64 / share, 2**30).astype(np.int32)
    else:  # fixed-size samples take the objects in order of their hashes
        objects_per_sample = round(share * trace.objects)
        sample_of_object = np.empty(trace.objects, np.int32)
        sample_of_object[np.argsort(hashes)] = (np.arange(trace.objects) // objects_per_sample).astype(np.int32)
        share = objects_per_sample / trace.objects
    if round(share * trace.objects, 6) < MIN_SAMPLE_OBJECTS:
        return None
    is_sampled = sample_of_object < sample_count
    positions = np.concatenate(
        [
            start + np.flatnonzero(is_sampled.take(trace.ids[start : start + SCANNED_REQUESTS]))
            for start in range(0, trace.requests, SCANNED_REQUESTS)
        ]
    )
    groups = [positions[rows] for rows in rows_by_sample(sample_of_object[trace.ids[positions]], sample_count)]
    if not all(map(len, groups)):
        return None
    warmups = [int(np.searchsorted(group, warmup)) for group in groups]
    return Samples([*map(trace.take, groups)], warmups, share, trace.requests - warmup)


def rows_by_sample(sample_indices: Any, sample_count: int) -> list[Ints]:
    """Return the rows of each sample in ascending order, given the sample of each row."""
    indices = sample_indices.astype(np.uint16)  # which numpy sorts in linear time
    ends = np.cumsum(np.bincount(indices, minlength=sample_count))
    return np.split(np.argsort(indices, kind="stable"), ends[:-1])


def _hits(
    sample: Trace, warmup: int, method: str, policy: PolicyLike, by: By, sizes: Ints, seed: int, options: dict[str, Any]
) -> Ints:
    """Return the hits of a sample after its warm-up, at each size."""
    if method == "shards":
        distance_counts = stack.object_distances(sample.ids, sample.objects)
        return np.cumsum(distance_counts[1:])[np.minimum(sizes, sample.objects) - 1]
    min_size = smallest_size(sample, policy, by, options)
    replay_options: dict[str, Any] = options | {"warmup": 0}
    replays = (
        simulate(sample, policy, max(size, min_size), by, seed=seed, **replay_options) for size in sizes.tolist()
    )
    return np.array([np.count_nonzero(replay.hit[warmup:]) for replay in replays])


def _read_misses(
    sample: Trace, warmup: int, policy: PolicyLike, by: By, sizes: Ints, seed: int, options: dict[str, Any]
) -> Ints:
    """Return the reads that miss in a sample of a cache's log after its warm-up, at each size."""
    reads = sample._rows.operations & COUNTS > 0
    if not reads[warmup:].any():
        return np.zeros(len(sizes), np.int64)
    sizes = np.maximum(sizes, smallest_size(sample, policy, by, options))
    misses = curve_of_reads(sample, reads, policy, by, sizes, seed, **options | {"warmup": warmup}).misses
    assert misses is not None
    return misses


def aet_curve(trace: Trace, sizes: Ints | None) -> MissRatioCurve:
    """Return the curve of LRU in the model of the average eviction time."""
    curve_sizes = default_sizes(trace, "lru", "objects", {}) if sizes is None else sizes
    return curve_maker(trace, "aet", "lru", "objects", 0)(curve_sizes, _aet_miss_ratios(trace, curve_sizes))


def _aet_miss_ratios(trace: Trace, sizes: Ints) -> Floats:
    """Average eviction time: find the T for which the probabilities of no reuse within t < T sum to the size."""
    reuse_counts = stack.reuse_times(trace.ids, trace.objects)
    reuse_counts[0] = 0
    no_reuse_shares = (
        1 - np.cumsum(reuse_counts) / trace.requests
    )  # share of requests whose object is not used again within t
    occupancy = np.cumsum(no_reuse_shares)
    return np.interp(sizes, np.append(0.0, occupancy[:-1]), no_reuse_shares)
