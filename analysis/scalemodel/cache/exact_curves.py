"""Miss ratio curves of a whole trace: from stack distances for LRU, and otherwise from a replay at each size."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Any

import numpy as np

from .._base import progress
from .._base.arrays import Bools, Ints
from .._base.threads import in_threads
from ..errors import InputError
from ..workload import Trace
from .curve import MissRatioCurve, changed, size_grid, with_limits
from .policies import PolicyLike, find_policy, find_policy_among
from .replay import By, simulate, smallest_object, warmup_length
from .replay_limits import first_reads
from .served import compulsory_misses, distances_of, follows_sizes, keeps_logged_ttls, served_reads

MIN_REQUESTS_FOR_THREADS = 2**19
"""A shorter trace is replayed within milliseconds."""


@dataclass(frozen=True, eq=False)
class ExactCurves:
    """The curves of a trace or a sample, all of whose requests reach the cache. The `options` are those of `simulate`.

    It keeps the stack distances, because a search asks for one size after another.
    """

    trace: Trace
    by: By
    seed: int
    options: dict[str, Any]

    @cached_property
    def warmup(self) -> int:
        """The number of rows before the first that counts."""
        return warmup_length(self.options.get("warmup", 0), self.trace.requests)

    @cached_property
    def reads(self) -> Bools | None:
        """Which rows count, if the replay needs the operations of a log."""
        return served_reads(self.trace, self.options.get("ttl"))

    @cached_property
    def requests(self) -> int:
        """The number of counted requests."""
        if self.reads is None:
            return self.trace.requests - self.warmup
        if not (read_count := int(np.count_nonzero(self.reads[self.warmup :]))):
            raise InputError(f"warmup must end before the last read of the log (got {self.options['warmup']!r})")
        return read_count

    @cached_property
    def compulsory(self) -> float:
        """The share of the counted requests that miss in a cache of any size."""
        is_renewed = self.reads is None and self.options.get("renew")
        expires = keeps_logged_ttls(self.options.get("ttl")) and not is_renewed
        return compulsory_misses(self.trace, self.warmup, self.by, expires=expires) / self.requests

    def curve(self, policy: PolicyLike, sizes: Ints | None) -> MissRatioCurve:
        """Return the curve of a policy, by default at sizes up to the footprint."""
        policy_name = find_policy(policy)[0].name
        is_log = self.reads is not None
        is_plain_lru = policy_name == "lru" and self.options.keys() <= ({"warmup"} if is_log else set())
        has_stack = is_plain_lru and self._is_stack_exact
        curve_sizes = sizes
        if curve_sizes is None:
            curve_sizes = self._lru_steps() if has_stack else self.default_sizes(policy)
        misses = self.requests - self._lru_hits(curve_sizes) if has_stack else np.full(len(curve_sizes), self.requests)
        # An object that exceeds a cache evicts nothing. Stack distances do not show that, so such caches are replayed.
        is_replayed = (curve_sizes < self._largest_object) | (not has_stack)
        if is_plain_lru:
            is_replayed &= curve_sizes >= smallest_object(self.trace, self.by)
        misses_at = partial(_replayed_misses, self.trace, policy, self.by, self._replay_options)
        misses[is_replayed] = _misses_at_each(misses_at, curve_sizes[is_replayed], self.trace.requests, policy)
        is_exact = not is_log or (is_plain_lru and curve_sizes[0] >= self._largest_object)
        curve = MissRatioCurve(
            sizes=curve_sizes,
            miss_ratios=misses / self.requests,
            policy=policy_name,
            method="exact" if is_exact else "estimated",
            by=self.by,
            requests=self.requests,
            compulsory=self.compulsory,
            misses=misses,
            steps=has_stack and sizes is None,
            count="requests" if self.reads is None or self.reads.all() else "reads",
            _misses_at=misses_at if sizes is None and not has_stack else None,
        )
        if self.by == "bytes" and sizes is None and (is_log or not has_stack):
            curve = changed(curve, _min_size=self.smallest_size(policy))
        return with_limits(
            curve,
            ignored=self.trace._rows.ignored,
            first_reads=self._first_reads if is_log else None,
            unsized=self.trace._unsized_objects if self.by == "bytes" else 0,
        )

    def default_sizes(self, policy: PolicyLike) -> Ints:
        """Return sizes from the smallest that the policy supports up to the footprint."""
        if self.by == "objects":
            return size_grid(self.smallest_size(policy), self.trace.objects)
        object_sizes = self.trace.object_sizes if self.reads is None else self.trace._largest_sizes
        return size_grid(max(self.smallest_size(policy), int(object_sizes.max())), int(object_sizes.sum()))

    def smallest_size(self, policy: PolicyLike) -> int:
        """Return the smallest cache that the policy supports."""
        eviction, policy_options = find_policy_among(policy, self.options)
        return eviction.smallest(policy_options, smallest_object(self.trace, self.by))

    @cached_property
    def _replay_options(self) -> dict[str, Any]:
        options = self.options | {"seed": self.seed}
        if self.reads is not None and keeps_logged_ttls(options.get("ttl")) and self.trace._rows.ttls is not None:
            options.pop("renew", None)  # or each replay would warn
        return options

    @cached_property
    def _largest_object(self) -> int:
        return 1 if self.by == "objects" or self.trace.sizes is None else int(self.trace.sizes.max())

    @cached_property
    def _is_stack_exact(self) -> bool:
        """Whether a copy has the same size and expiry in every cache that holds it."""
        trace = self.trace
        keeps_stored_sizes = self.by == "bytes" and not follows_sizes(trace)
        has_outdated_sizes = keeps_stored_sizes and np.any(trace.sizes != trace.object_sizes[trace.ids])
        return not (has_outdated_sizes or trace._rows.has_fill_ttls)

    @cached_property
    def _first_reads(self) -> int:
        rows = first_reads(self.trace._rows, distances_of(self.trace, self.by), np.zeros(self.trace.objects, np.bool_))
        return int(np.count_nonzero(rows >= self.warmup))

    @cached_property
    def _hit_counts(self) -> tuple[Ints, Ints]:
        """Ascending sizes from 0, and the hits of LRU from each of them on."""
        distances = distances_of(self.trace, self.by)
        if self.reads is not None:
            distances = distances[self.warmup :].compress(self.reads[self.warmup :])
        if self.by == "objects":
            sizes = np.arange(self.trace.objects + 1)
            counts = np.bincount(distances, minlength=len(sizes))
        else:
            sizes, counts = np.unique(np.append(distances, 0), return_counts=True)
        return sizes, np.cumsum(counts) - counts[0]

    def _lru_hits(self, sizes: Ints) -> Ints:
        steps, hits = self._hit_counts
        return hits.take(sizes if self.by == "objects" else np.searchsorted(steps, sizes, "right") - 1, mode="clip")

    def _lru_steps(self) -> Ints:
        """Return all sizes at which the curve of LRU falls. Only a log leaves out those below its largest object."""
        steps = self._hit_counts[0][1:]
        if self.by == "objects":
            return steps.copy()
        if self.reads is not None or not len(steps):
            grid = self.default_sizes("lru")
            return np.union1d(grid, steps[steps > grid[0]])
        grid = size_grid(steps[0], steps[-1])
        return np.union1d(grid[grid < self._largest_object], np.maximum(steps, self._largest_object))


def _misses_at_each(misses_at: Callable[[int], int], sizes: Ints, requests: int, policy: PolicyLike) -> list[int]:
    if isinstance(policy, type):  # Python code gains nothing from threads, and Ctrl-C could not stop them
        return [misses_at(size) for size in progress.steps(sizes.tolist(), "Cache sizes")]
    is_long = requests >= MIN_REQUESTS_FOR_THREADS
    return in_threads(misses_at, sizes.tolist()) if is_long else [*map(misses_at, sizes.tolist())]


def _replayed_misses(trace: Trace, policy: PolicyLike, by: By, options: dict[str, Any], size: int) -> int:
    return simulate(trace, policy, size, by, **options).misses
