"""The replay of a cache's trace, on those of its requests that reach the cache."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple

import numpy as np

from .. import streams
from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats, Ints
from .key_skew import KeySkew
lazy from ..cache.traced_hits import as_stored, hits_in
lazy from ..workload import Trace
lazy from ..workload.operations import CLEARS_TTL, DELETES, GET, SETS_TTL, STORES
lazy from ..workload.traced import Recording

type LazyRecording = Recording  # in a field, the name itself would be imported at once


class Feed(NamedTuple):
    """A share of the calls of a cache, and the earlier cache with the same trace that they have missed, if any.

    `warm_share` is the share of its usual hits that the earlier cache has.
    """

    share: float
    cache: TracedCache | None = None
    warm_share: float = 1.0


class Replay(NamedTuple):
    """The hit ratio of a cache's calls, the keys of its calls, and masks of the trace's requests that miss and hit."""

    hit_ratio: float
    skew: KeySkew
    missed: Bools
    hit: Bools


@dataclass(frozen=True)
class TracedCache:
    """A cache whose hits come from a trace.

    Attributes
    ----------
    recording : Recording
    size : float
        Of all nodes together.
    by : {"objects", "bytes"}
    policy : str
    copies : int
        The separate caches that share the size, such as one in each region. A request picks one at random.
    feeds : tuple of Feed
        Where its calls come from.
    hit_ratio : float, optional
        The result of the replay, once it is known.
    """

    recording: LazyRecording
    size: float
    by: Literal["objects", "bytes"] = "objects"
    policy: str = "lru"
    copies: int = 1
    feeds: tuple[Feed, ...] = (Feed(1.0),)
    hit_ratio: float | None = field(default=None, compare=False)

    def has_requests_of(self, recording: Recording) -> bool:
        """Return whether a recording has the same requests as the trace of this cache."""
        return recording is self.recording or _have_same_requests(recording, self.recording)

    def with_copies(self, copies: int) -> TracedCache:
        """Return the cache with another number of copies, each of which brings its own memory."""
        return replace(self, size=self.size * copies / self.copies, copies=copies)

    @property
    def depth(self) -> int:
        """The number of caches with the same trace that a call may have missed before."""
        return max((1 + feed.cache.depth for feed in self.feeds if feed.cache), default=0)

    @property
    def replay(self) -> Replay:
        """The result of replaying the requests that reach the cache. It starts empty."""
        return _replay(self)


@array_cache(maxsize=16)
def _have_same_requests(first: Recording, second: Recording) -> bool:
    return np.array_equal(first.trace.ids, second.trace.ids)


@array_cache(maxsize=256)
def _replay(cache: TracedCache) -> Replay:
    recording = cache.recording
    trace = as_stored(recording.trace) if cache.by == "bytes" else recording.trace
    random = streams.stream(0, cache.depth)  # each level decides independently of the earlier ones
    arrives = _arriving(cache.feeds, trace.requests, random)
    if cache.copies == 1 and arrives.all():
        hit = hits_in(trace, cache.policy, cache.size, cache.by)
    else:
        hit = np.zeros(trace.requests, bool)
        for positions, requests in _requests_of_copies(trace, arrives, cache.copies, random):
            hit[positions] |= hits_in(requests, cache.policy, cache.size / cache.copies, cache.by)
    is_call = arrives if trace._counted is None else arrives & trace._counted
    if trace._has_only_reads and recording.read_fraction and trace.origin.count_option != "requests":
        is_call = arrives & ~trace.writes  # type: ignore[operator]  # a log without operations can mark its writes
    hit &= is_call
    skew = _skew_of(np.bincount(trace.ids[arrives], minlength=1).astype(float))
    return Replay(int(hit.sum()) / max(int(is_call.sum()), 1), skew, arrives & ~hit, hit)


def _requests_of_copies(
    trace: Trace, arrives: Bools, copies: int, random: np.random.Generator
) -> Iterator[tuple[Ints, Trace]]:
    """Yield the requests that reach each copy, after their positions. Every copy learns of deletes and TTLs."""
    positions = np.flatnonzero(arrives)
    copy_of = np.full(trace.requests, -1, np.int32)
    copy_of[positions] = random.integers(copies, size=len(positions))
    operations = trace._rows.operations
    is_shared = np.zeros(trace.requests, bool)
    if trace._reads is not None:
        is_shared = operations & (DELETES if trace._rows.ttls is None else DELETES | SETS_TTL | CLEARS_TTL) > 0
        order = np.argsort(trace.ids, kind="stable")  # a store goes where the last read of its key went, as a fill does
        chooses = (operations & GET != STORES)[order] | trace.first[order] | ~arrives[order]
        chosen = copy_of[order][np.maximum.accumulate(np.arange(len(order)) * chooses)]
        copy_of[order] = np.where(chosen < 0, copy_of[order], chosen)
    ends = np.bincount(copy_of + 1, minlength=copies + 1).cumsum()[:-1]
    shared_positions = np.flatnonzero(is_shared)
    for copy, own_positions in enumerate(np.split(np.argsort(copy_of, kind="stable"), ends)[1:]):
        if len(own_positions) and len(shared_positions):
            positions = np.union1d(own_positions, shared_positions)
            effects = np.where(
                copy_of[positions] == copy, operations[positions], operations[positions] & ~np.uint8(GET)
            )
            yield positions, trace.take(positions)._with_columns(operations=effects)
        elif len(own_positions):
            yield own_positions, trace.take(own_positions)


def _skew_of(counts: Floats) -> KeySkew:
    """Return the skew of some keys, given their requests. Pairs of requests estimate a squared share without bias."""
    requests, hottest = max(float(counts.sum()), 2.0), float(counts.max())
    other_pairs = float(counts @ (counts - 1)) - hottest * (hottest - 1)
    return KeySkew(hottest / requests, other_pairs / (requests * (requests - 1)))


def _arriving(feeds: tuple[Feed, ...], requests: int, random: np.random.Generator) -> Bools:
    """Return as many of the trace's requests as can be chosen so that each feed has its share."""
    weights = np.zeros(requests, np.float32)
    for feed in feeds:
        if feed.cache is None:
            weights += feed.share
            continue
        earlier = feed.cache.replay
        passed = earlier.missed + np.float32(1 - feed.warm_share) * earlier.hit
        weights += passed * (feed.share / max(float(passed.mean()), 1 / requests))
    return random.random(requests, np.float32) * weights.max() < weights
