"""The replay of a cache's trace, on those of its requests that reach the cache."""

from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple

import numpy as np

from .. import streams
from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats
from .key_skew import KeySkew
lazy from ..cache.policies import find_policy
lazy from ..cache.replay import MAX_CACHE_SIZE, simulate, smallest_object
lazy from ..cache.traced_hits import as_stored
lazy from ..workload import Trace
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
    """The hit ratio of a cache's reads, the keys of its calls, and masks of the trace's requests that miss and hit."""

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
    trace = recording.trace._with_columns(operations=None)  # a plan has its own warnings
    if cache.by == "bytes":
        trace = as_stored(trace)
    random = streams.stream(0, cache.depth)  # each level decides independently of the earlier ones
    arrives = _arriving(cache.feeds, trace.requests, random)
    hit = np.zeros(trace.requests, bool)
    if cache.copies == 1 and arrives.all():
        hit = _hits(trace, cache)
    else:
        positions = np.flatnonzero(arrives)
        copy_of = random.integers(cache.copies, size=len(positions))
        ends = np.bincount(copy_of).cumsum()[:-1]
        for own_positions in np.split(positions[np.argsort(copy_of, kind="stable")], ends):
            if len(own_positions):
                hit[own_positions] = _hits(trace.take(own_positions), cache)
    is_read = arrives & ~recording.trace.writes if recording.read_fraction else arrives  # type: ignore[operator]
    hit &= is_read
    skew = _skew_of(np.bincount(trace.ids[arrives], minlength=1).astype(float))
    return Replay(int(hit.sum()) / max(int(is_read.sum()), 1), skew, arrives & ~hit, hit)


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


def _hits(trace: Trace, cache: TracedCache) -> Bools:
    """Return which requests hit one copy of a cache."""
    if trace._can_hit is not None and not trace._can_hit.any():
        return np.zeros(trace.requests, bool)
    eviction, options = find_policy(cache.policy)
    smallest_size = eviction.smallest(options, smallest_object(trace._cacheable, cache.by))
    size = min(max(round(cache.size / cache.copies), smallest_size, 1), MAX_CACHE_SIZE)
    return simulate(trace, cache.policy, size, cache.by).hit.astype(bool)
