"""The curves of a trace in memory: the choice between the exact and the sampled methods, and the work they share."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from typing import Any, Literal, NamedTuple, get_args

import numpy as np

from .._base import check as _check
from .._base.arrays import Ints
from ..errors import InputError
from ..workload import Trace
from ..workload.responses import Uncacheable
from .curve import MissRatioCurve, with_limits
from .exact_curves import (
    LruSteps,
    curve_maker,
    curve_of_reads,
    curve_of_requests,
    default_sizes,
    exact_lru_misses,
    smallest_size,
)
from .policies import PolicyLike, find_policy
from .replay import By, cache_sizes, warmup_length
from .replay_limits import first_reads
from .sample_limits import ObjectSizes, warn_of_large_objects
from .sampled_curves import (
    Samples,
    Sampling,
    adapts_within,
    aet_curve,
    checked_sampling,
    draw_samples,
    estimated_miss_ratios,
    in_place_of_samples,
    resolvable_sizes,
)
from .served import distances_of, logged_rows, served_reads
from .uncacheable import with_uncacheable

Method = Literal["exact", "shards", "aet", "minisim"]


class CurveSettings(NamedTuple):
    """The arguments of `miss_ratio_curve` that are the same for all policies and sizes."""

    method: Method
    by: By
    rate: float
    samples: int | None
    salts: int
    seed: int
    options: dict[str, Any]


def require_sizes(by: By, has_sizes: bool) -> None:
    """Refuse a curve in bytes of a trace without sizes."""
    if by == "bytes" and not has_sizes:
        raise InputError(
            "a curve in bytes needs a trace with object sizes: name their field with --size (size= in Python), or "
            "leave out --bytes (by='bytes')"
        )


@dataclass(frozen=True, eq=False)
class LoadedCurves:
    """Computes curves without warnings, which a search would repeat at each size.

    Stack distances and samples are kept for the next policy and size. A trace that was loaded because its files could
    not be sampled has `may_sample` turned off.
    """

    trace: Trace
    settings: CurveSettings
    may_sample: bool = True

    @property
    def title(self) -> str:
        """One-line summary of the trace."""
        return self.trace.title

    def curve(self, policy: PolicyLike, sizes: Iterable[int] | None) -> MissRatioCurve:
        """Return the curve of a policy, by default at sizes up to the footprint."""
        if (cacheable := self._of_cacheable) is not None:
            uncacheable = Uncacheable.of(self.trace._rows.operations[self._warmup :])
            return with_uncacheable(cacheable.curve(policy, sizes), uncacheable)
        trace = self.trace
        method, by, *_, seed, options = self.settings
        if method not in get_args(Method):
            raise InputError(f"method must be one of {', '.join(get_args(Method))} (got {_check.quoted(method)})")
        require_sizes(by, has_sizes=trace.sizes is not None)
        policy_name = find_policy(policy)[0].name
        requested_sizes = None if sizes is None else cache_sizes(sizes)
        if method in ("shards", "aet") and (policy_name != "lru" or by != "objects" or options):
            raise InputError(
                f"method {method!r} supports only LRU, sized in objects and without options; use 'minisim' or 'exact'"
            )
        sampling = self._sampling
        if (reads := served_reads(trace, options.get("ttl"))) is None:
            curve = self._curve_of_requests(policy, requested_sizes)
            curve = curve if trace.operations is None else with_limits(curve, trace._ignored)
        else:
            curve = curve_of_reads(trace, reads, policy, by, requested_sizes, seed, **options)
            first_rows = first_reads(logged_rows(trace, by), distances_of(trace, by), np.zeros(trace.objects, np.bool_))
            is_counted = first_rows >= self._warmup
            curve = with_limits(in_place_of_samples(curve, sampling), trace._ignored, int(is_counted.sum()))
        is_replayed = curve._misses_at is not None
        if by == "bytes" and (is_replayed or (curve.steps and reads is not None)):
            vars(curve)["_min_size"] = smallest_size(trace, policy, by, options)
        return curve

    def shared_sizes(self, policies: Sequence[PolicyLike]) -> Ints | None:
        """Return default sizes that all policies support, or None if each curve chooses its own."""
        if self._of_cacheable is not None:
            return self._of_cacheable.shared_sizes(policies)
        if self.settings.method != "exact" and self.trace._reads is None:
            return None
        all_sizes = (default_sizes(self.trace, policy, self.settings.by, {}) for policy in policies)
        return max(all_sizes, key=lambda sizes: sizes[0])

    def warn_of_samples(self, policy: PolicyLike, curve: MissRatioCurve, has_default_sizes: bool) -> None:
        """Warn if the samples cannot stand for the trace at the sizes of a curve."""
        if self._of_cacheable is not None:
            self._of_cacheable.warn_of_samples(policy, curve, has_default_sizes)
        elif curve.method == "minisim" and curve.by == "bytes" and self._samples is not None:
            sizes_at = partial(self._sampled_sizes, policy) if has_default_sizes else lambda _: curve.sizes
            objects = ObjectSizes.of(self.trace.object_sizes)
            warn_of_large_objects(objects, self._samples.share, sizes_at, self.settings.options)

    def converted(self, convert: Callable[[Trace], Trace]) -> LoadedCurves:
        """Return the curves of the same requests with other sizes."""
        return replace(self, trace=convert(self.trace))

    def _curve_of_requests(self, policy: PolicyLike, sizes: Ints | None) -> MissRatioCurve:
        method, by, *_, seed, options = self.settings
        if method == "aet":
            return aet_curve(self.trace, sizes)
        if method == "exact" or (samples := self._samples) is None:
            curve = curve_of_requests(self.trace, policy, by, sizes, seed, options, self._lru_steps)
            return in_place_of_samples(curve, self._sampling)
        sizes = self._sampled_sizes(policy, samples.share) if sizes is None else sizes
        ratios, low, high = estimated_miss_ratios(samples, method, policy, by, sizes, seed, options)
        return curve_maker(self.trace, method, policy, by, self._warmup)(sizes, ratios, low=low, high=high)

    def _sampled_sizes(self, policy: PolicyLike, rate: float) -> Ints:
        by = self.settings.by
        size_per_object = 1.0 if by == "objects" else float(self.trace.object_sizes.mean())
        return resolvable_sizes(default_sizes(self.trace, policy, by, self.settings.options), size_per_object, rate)

    @cached_property
    def _warmup(self) -> int:
        return warmup_length(self.settings.options.get("warmup", 0), self.trace.requests)

    @cached_property
    def _of_cacheable(self) -> LoadedCurves | None:
        """The curves of the requests that reach the cache, unless all look their key up."""
        if (reaches_cache := self.trace._reaches_cache) is None:
            return None
        options = self.settings.options
        if self._warmup:
            options = options | {"warmup": int(reaches_cache[: self._warmup].sum())}
        return replace(self, trace=self.trace._cacheable, settings=self.settings._replace(options=options))

    @cached_property
    def _lru_steps(self) -> LruSteps:
        return cache(partial(exact_lru_misses, self.trace, self.settings.by))

    @cached_property
    def _sampling(self) -> Sampling:
        settings = self.settings
        if settings.method not in ("shards", "minisim"):
            return Sampling()
        return checked_sampling(self.trace, settings.rate, settings.samples, settings.salts)

    @cached_property
    def _samples(self) -> Samples | None:
        """None if the exact curve must take their place."""
        if not self.may_sample or adapts_within(self.trace.requests, self.settings.options):
            return None
        return draw_samples(self.trace, self._sampling, self.settings.seed, self._warmup)
