"""Miss ratio curves of a whole trace: from stack distances for LRU, and otherwise from a replay at each size."""

from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np

from .._base import progress
from .._base.arrays import Bools, Ints
from .._base.threads import in_threads
from ..errors import InputError
from ..workload import Trace
from ._kernels import stack
from .curve import GRID_POINTS, MissRatioCurve
from .policies import PolicyLike, find_policy, find_policy_among
from .replay import By, simulate, smallest_object, warmup_length
from .served import distances_of, follows_sizes, keeps_logged_ttls, logged_rows, replay_lru

MIN_REQUESTS_FOR_THREADS = 2**19
"""A shorter trace is replayed within milliseconds."""

LruSteps = Callable[[], tuple[Ints, Ints]]
"""Returns the `exact_lru_misses` of a trace. A search keeps them, because it asks for one size after another."""


def curve_maker(trace: Trace, method: str, policy: PolicyLike, by: By, warmup: int) -> partial[MissRatioCurve]:
    """Return the constructor of a curve that counts every request after the warm-up. It takes sizes and ratios."""
    requests = trace.requests - warmup
    return partial(
        MissRatioCurve,
        policy=find_policy(policy)[0].name,
        method=method,
        by=by,
        requests=requests,
        compulsory=(int(trace.first[warmup:].sum()) if warmup else trace.objects) / requests,
    )


def curve_of_requests(
    trace: Trace,
    policy: PolicyLike,
    by: By,
    sizes: Ints | None,
    seed: int,
    options: dict[str, Any],
    lru_steps: LruSteps,
) -> MissRatioCurve:
    """Return the exact curve of a trace in which every request counts."""
    warmup = warmup_length(options.get("warmup", 0), trace.requests)
    requests = trace.requests - warmup
    make_curve = curve_maker(trace, "exact", policy, by, warmup)
    if find_policy(policy)[0].name == "lru" and not options and _keeps_sizes(trace, by):
        curve_sizes, misses = _lru_misses_at(trace, by, sizes, lru_steps)
        return make_curve(curve_sizes, misses / requests, misses=misses, steps=sizes is None)
    curve_sizes = default_sizes(trace, policy, by, options) if sizes is None else sizes
    misses_at = partial(_replayed_misses, trace, policy, by, options | {"seed": seed})
    misses = _misses_at_each(misses_at, curve_sizes, trace.requests, policy)
    return make_curve(curve_sizes, misses / requests, misses=misses, _misses_at=misses_at if sizes is None else None)


def curve_of_reads(
    trace: Trace,
    reads: Bools,
    policy: PolicyLike,
    by: By,
    sizes: Ints | None,
    seed: int,
    /,
    warmup: float = 0,
    **options: Any,
) -> MissRatioCurve:
    """Return the curve of a log that has `served_reads`."""
    distances = distances_of(trace, by, expires=keeps_logged_ttls(options.get("ttl")))
    is_counted = reads.copy()
    is_counted[: warmup_length(warmup, trace.requests)] = False
    if not (read_count := int(np.count_nonzero(is_counted))):
        raise InputError(f"warmup must end before the last read of the log (got {warmup!r})")
    can_hit = is_counted & (distances > 0)
    certain_misses = read_count - int(np.count_nonzero(can_hit))
    curve_sizes = default_sizes(trace, policy, by, options) if sizes is None else sizes
    policy_name = find_policy(policy)[0].name
    is_plain_lru = policy_name == "lru" and not options
    is_exact = is_plain_lru and (by == "objects" or curve_sizes[0] >= trace._largest_sizes.max())
    has_stack = is_exact and not trace._rows.has_fill_ttls and (follows_sizes(trace) or _keeps_sizes(trace, by))
    misses_at = None
    if has_stack:
        hit_distances = np.sort(distances.compress(can_hit))
        if sizes is None:
            steps = np.sort(np.append(curve_sizes, hit_distances[hit_distances > curve_sizes[0]]), kind="stable")
            curve_sizes = steps[np.diff(steps, prepend=-1) > 0]
        misses = read_count - np.searchsorted(hit_distances, curve_sizes, "right")
    else:
        options |= {"seed": seed, "warmup": int(is_counted.argmax())}
        if keeps_logged_ttls(options.get("ttl")) and trace._rows.ttls is not None:
            options.pop("renew", None)  # or each replay would warn
        lru_misses_at = partial(_lru_read_misses, trace, by, is_counted)
        misses_at = lru_misses_at if is_plain_lru else partial(_replayed_misses, trace, policy, by, options)
        misses = _misses_at_each(misses_at, curve_sizes, trace.requests, policy)
    return MissRatioCurve(
        sizes=curve_sizes,
        miss_ratios=misses / read_count,
        policy=policy_name,
        method="exact" if is_exact else "estimated",
        by=by,
        requests=read_count,
        compulsory=certain_misses / read_count,
        misses=misses,
        steps=has_stack and sizes is None,
        count="requests" if reads.all() else "reads",
        _misses_at=misses_at if sizes is None else None,
    )


def _misses_at_each(misses_at: Callable[[int], int], sizes: Ints, requests: int, policy: PolicyLike) -> Ints:
    if isinstance(policy, type):  # Python code gains nothing from threads, and Ctrl-C could not stop them
        misses = []
        with progress.Stage("Cache sizes", len(sizes)) as stage:
            for size in sizes.tolist():
                misses.append(misses_at(size))
                stage.advance()
        return np.array(misses)
    is_long = requests >= MIN_REQUESTS_FOR_THREADS
    return np.array(in_threads(misses_at, sizes.tolist()) if is_long else [*map(misses_at, sizes.tolist())])


def _replayed_misses(trace: Trace, policy: PolicyLike, by: By, options: dict[str, Any], size: int) -> int:
    return simulate(trace, policy, size, by, **options).misses


def _lru_read_misses(trace: Trace, by: By, is_counted: Bools, size: int) -> int:
    """Return the misses of LRU at any size. `simulate` would refuse one below the smallest object."""
    replay = replay_lru(logged_rows(trace, by), trace.objects, size, resizes=follows_sizes(trace))
    return int(np.count_nonzero(is_counted & (replay.hit == 0)))


def default_sizes(trace: Trace, policy: PolicyLike, by: By, options: dict[str, Any]) -> Ints:
    """Return sizes from the smallest that the policy supports up to the footprint."""
    footprint = trace.objects
    min_size = smallest_size(trace, policy, by, options)
    if by == "bytes":
        object_sizes = trace.object_sizes if trace._reads is None else trace._largest_sizes
        footprint = int(object_sizes.sum())
        min_size = max(min_size, int(object_sizes.max()))
    return np.unique(np.rint(np.geomspace(min(min_size, footprint), footprint, GRID_POINTS)).astype(np.int64))


def smallest_size(trace: Trace, policy: PolicyLike, by: By, options: dict[str, Any]) -> int:
    """Return the smallest cache that the policy supports."""
    eviction, policy_options = find_policy_among(policy, options)
    return eviction.smallest(policy_options, smallest_object(trace, by))


def _keeps_sizes(trace: Trace, by: By) -> bool:
    return by != "bytes" or bool(np.all(trace.sizes == trace.object_sizes[trace.ids]))


def _lru_misses_at(trace: Trace, by: By, sizes: Ints | None, lru_steps: LruSteps) -> tuple[Ints, Ints]:
    """Return some sizes and their misses; by default, the sizes at which the curve falls.

    An object that exceeds a cache evicts nothing. Stack distances do not show that, so such caches are replayed.
    """
    steps, step_misses = lru_steps()
    if sizes is None and by == "objects":
        return steps, step_misses
    largest_object = int(trace.object_sizes.max()) if by == "bytes" else 1
    if sizes is None:
        grid = np.rint(np.geomspace(steps[0], steps[-1], GRID_POINTS)).astype(np.int64)
        sizes = np.union1d(grid[grid < largest_object], np.maximum(steps, largest_object))
    index = np.searchsorted(steps, sizes, side="right") - 1
    misses = np.where(index < 0, trace.requests, step_misses[np.maximum(index, 0)])
    for position in np.flatnonzero((sizes >= smallest_object(trace, by)) & (sizes < largest_object)):
        misses[position] = simulate(trace, "lru", int(sizes[position]), by).misses
    return sizes, misses


def exact_lru_misses(trace: Trace, by: By) -> tuple[Ints, Ints]:
    """Return all sizes at which the curve falls, and the misses there."""
    if by == "objects":
        distance_counts = stack.object_distances(trace.ids, trace.objects)
        return np.arange(1, trace.objects + 1), trace.requests - np.cumsum(distance_counts[1:])
    assert trace.sizes is not None
    distances = stack.byte_distances(trace.ids, trace.sizes, trace.objects)
    sizes, distance_counts = np.unique(distances[distances > 0], return_counts=True)
    if not len(sizes):
        sizes = np.array([trace.footprint_bytes or 1])
        distance_counts = np.array([0])
    return sizes, trace.requests - np.cumsum(distance_counts)
