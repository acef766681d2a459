"""The curves of a trace in memory: the choice between the exact and the sampled methods, and the work they share."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from typing import get_args

from .._base import check as _check
from .._base.arrays import Ints
from ..errors import InputError
from ..workload import Trace
from ..workload.assumed_sizes import MONITOR_SIZES, OBJECTS_TO_BYTES
from ..workload.responses import Uncacheable
from .curve import MissRatioCurve, changed
from .exact_curves import ExactCurves
from .policies import PolicyLike, find_policy
from .replay import cache_sizes, warmup_length
from .sample_limits import ObjectSizes, warn_of_large_objects
from .sampled_curves import (
    CurveSettings,
    Method,
    Samples,
    Sampling,
    adapts_within,
    aet_curve,
    checked_sampling,
    draw_samples,
    in_place_of_samples,
    resolvable_sizes,
    sampled_curve,
)
from .uncacheable import with_uncacheable


def no_sizes(format: str) -> InputError:
    """Return the refusal of a curve in bytes, for a trace of some format that has no sizes."""
    if format == "redis-monitor":
        return InputError(f"{MONITOR_SIZES}: leave out --bytes (by='bytes'), and {OBJECTS_TO_BYTES}")
    return InputError(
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
        method, by, *_, options = self.settings
        if method not in get_args(Method):
            raise InputError(f"method must be one of {', '.join(get_args(Method))} (got {_check.quoted(method)})")
        if by == "bytes" and self.trace.sizes is None:
            raise no_sizes(self.trace.origin.format)
        policy_name = find_policy(policy)[0].name
        requested_sizes = None if sizes is None else cache_sizes(sizes)
        if method in ("shards", "aet") and (policy_name != "lru" or by != "objects" or options):
            raise InputError(
                f"method {method!r} supports only LRU, sized in objects and without options; use 'minisim' or 'exact'"
            )
        exact = self._exact
        if method == "aet" and exact.reads is None:
            curve = aet_curve(exact.trace, exact.default_sizes(policy) if requested_sizes is None else requested_sizes)
        elif (samples := self._samples) is None:
            curve = in_place_of_samples(exact.curve(policy, requested_sizes), self._sampling)
        else:
            curve_sizes = self._sampled_sizes(policy, samples.share) if requested_sizes is None else requested_sizes
            curve = changed(sampled_curve(samples, self.settings, policy, curve_sizes), compulsory=exact.compulsory)
        if self.trace._reaches_cache is None:
            return curve
        return with_uncacheable(curve, Uncacheable.of(self.trace._rows.operations[self._warmup :]))

    def shared_sizes(self, policies: Sequence[PolicyLike]) -> Ints | None:
        """Return default sizes that all policies support, or None if each curve chooses its own."""
        if self.settings.method != "exact" and self._exact.reads is None:
            return None
        return max(map(self._exact.default_sizes, policies), key=lambda sizes: sizes[0])

    def warn_of_samples(self, policy: PolicyLike, curve: MissRatioCurve, has_default_sizes: bool) -> None:
        """Warn if the samples cannot stand for the trace at the sizes of a curve."""
        if curve.by == "bytes" and self._samples is not None:
            sizes_at = partial(self._sampled_sizes, policy) if has_default_sizes else lambda _: curve.sizes
            objects = ObjectSizes.of(self._exact.trace.object_sizes)
            warn_of_large_objects(objects, self._samples.share, sizes_at, self.settings.options)

    def converted(self, convert: Callable[[Trace], Trace]) -> LoadedCurves:
        """Return the curves of the same requests with other sizes."""
        return replace(self, trace=convert(self.trace))

    def _sampled_sizes(self, policy: PolicyLike, rate: float) -> Ints:
        size_per_object = 1.0 if self.settings.by == "objects" else float(self._exact.trace.object_sizes.mean())
        return resolvable_sizes(self._exact.default_sizes(policy), size_per_object, rate)

    @cached_property
    def _warmup(self) -> int:
        return warmup_length(self.settings.options.get("warmup", 0), self.trace.requests)

    @cached_property
    def _exact(self) -> ExactCurves:
        """The curves of the requests that reach the cache."""
        _, by, *_, seed, options = self.settings
        if self.trace._reaches_cache is not None and self._warmup:
            options = options | {"warmup": int(self.trace._reaches_cache[: self._warmup].sum())}
        return ExactCurves(self.trace._cacheable or self.trace, by, seed, options)

    @cached_property
    def _sampling(self) -> Sampling:
        settings = self.settings
        if settings.method not in ("shards", "minisim"):
            return Sampling()
        return checked_sampling(self._exact.trace, settings.rate, settings.samples, settings.salts)

    @cached_property
    def _samples(self) -> Samples | None:
        """None if the exact curve takes their place."""
        exact = self._exact
        is_sampled = self.may_sample and self.settings.method in ("shards", "minisim") and exact.reads is None
        if not is_sampled or adapts_within(exact.trace.requests, exact.options):
            return None
        return draw_samples(exact.trace, self._sampling, exact.seed, exact.warmup)
