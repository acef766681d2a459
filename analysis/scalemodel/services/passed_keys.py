"""The keys that reach each component: those that the caches before it have missed.

One pass, from the requests down, divides the calls of each component by the caches that they have missed. A cache with
a trace then replays the misses of earlier caches with that trace, and a store gets the popularity of the misses.

A cache replays the misses of the nearest earlier cache with its trace, and each region is a separate cache. A store
gets the popularity of the misses, by Che's approximation, if the cache calls it once per miss.
"""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import replace
from typing import NamedTuple

from .burstiness import callers_first
from .components import Call, ClusterRules, MissedCaches, Part, System
from .traced_cache import Feed, TracedCache

MAX_LEVELS = 4
"""The last caches on the way of a call that are told apart. Otherwise the routes could double with each cache."""

SHARE_DIGITS = 6
"""Shares of a component's calls are rounded, so that the same mix at another load reuses its results."""


class _Route(NamedTuple):
    """The caches that some calls have missed. The last `straight` of them have passed on their own keys."""

    caches: tuple[str, ...] = ()
    straight: int = 0

    def after(self, caller: Part, call: Call) -> _Route:
        """Return the route of a call that a component makes. A page's key is not that of the rows which it needs."""
        if not _is_cache(caller):
            return _Route(self.caches)
        is_straight = call.times == 1 and not call.every_node
        caches = (*self.caches, caller.name)[-MAX_LEVELS:]
        return _Route(caches, min(self.straight + 1, MAX_LEVELS) if is_straight else 0)


def with_passed_keys(system: System, *, cold: bool = False) -> System:
    """Return the system in which each cache with a trace, and each store, has the keys that reach it.

    The result is the system itself if it has them already. With `cold`, every cache passes on all its calls.
    """
    if not any(map(_is_cache, system.parts.values())):
        return system
    parts = dict(system.parts)
    rates: dict[str, dict[_Route, float]] = {name: defaultdict(float) for name in parts}

    def send(caller: Part, call: Call, arriving: Mapping[_Route, float], share: float) -> None:
        if call.write and parts[call.to].rules is not None:  # no cache answers a write
            return
        copies = call.times * (parts[call.to].nodes if call.every_node else 1)
        for route, rate in list(arriving.items()):
            rates[call.to][route.after(caller, call)] += rate * share * call.share * copies

    request_rates = _request_rates(system)
    for request in system.requests:
        rates[request.service][_Route()] += request_rates[request.name]
    for name in callers_first(system):
        part = parts[name] = _with_keys(parts[name], _shares(rates[name]), parts, cold=cold)
        miss_ratio = 1.0 if cold else 1 - part.hits
        for call in system.called_by(part):
            send(part, call, rates[name], miss_ratio)
        for request in (request for request in system.requests if request.service == name):
            for call in (call for step in request.calls for call in step):
                send(part, call, {_Route(): request_rates[request.name]}, miss_ratio)
    return system if all(part is system.parts[name] for name, part in parts.items()) else replace(system, parts=parts)


def _is_cache(part: Part) -> bool:
    return part.kind == "cache" or part.hits > 0


def _request_rates(system: System) -> dict[str, float]:
    """Return the rate of each request type. That of users is estimated from their pause and their first component."""
    return {
        request.name: request.users / (request.think_time + system.parts[request.service].latency.mean() or 1.0)
        if request.users
        else request.rate
        for request in system.requests
    }


def _shares(rates: Mapping[_Route, float]) -> dict[_Route, float]:
    total = sum(rates.values())
    return {route: rate / total for route, rate in rates.items() if rate} or {_Route(): 1.0}


def _with_keys(part: Part, shares: Mapping[_Route, float], parts: Mapping[str, Part], *, cold: bool) -> Part:
    """Return a component with the keys of its routes. The caches among `parts` that come before it have theirs."""
    if part._trace is not None:
        return _replayed(part, part._trace, shares, parts, cold=cold)
    if part.kind != "store" or not isinstance(part.rules, ClusterRules):
        return part
    chains: dict[tuple[str, ...], float] = defaultdict(float)
    for route, share in shares.items():
        chains[route.caches[-route.straight :] if route.straight and not cold else ()] += share
    reads = [
        MissedCaches(round(share, SHARE_DIGITS), tuple(parts[name] for name in chain))
        for chain, share in chains.items()
    ]
    rules = part.rules.behind(reads)
    return part if rules is part.rules else replace(part, rules=rules)


def _replayed(
    part: Part, old: TracedCache, shares: Mapping[_Route, float], parts: Mapping[str, Part], *, cold: bool
) -> Part:
    """Return a cache with the hit ratio and the hot key of the requests that reach it."""
    feeds: dict[tuple[TracedCache | None, float], float] = defaultdict(float)
    for route, share in shares.items():
        earlier_caches = (parts[name] for name in reversed(() if cold else route.caches))
        earlier = next((cache for cache in earlier_caches if _has_trace_of(cache, old)), None)
        feeds[(None, 1.0) if earlier is None else (earlier._trace, min(_warm_share(earlier), 1.0))] += share
    if part.routing == "key":
        new = replace(old, copies=part.regions)
    else:
        new = old if part.nodes == old.copies else old.with_copies(part.nodes)
    new = replace(new, feeds=tuple(Feed(round(share, SHARE_DIGITS), *source) for source, share in feeds.items()))
    if new == old and old.hit_ratio is not None:
        return part
    hit_ratio, skew, *_ = new.replay
    return replace(
        part,
        hits=min(_warm_share(part) * hit_ratio, 1.0),
        _trace=replace(new, hit_ratio=hit_ratio),
        _skew=skew if part.routing == "key" else None,
    )


def _has_trace_of(cache: Part, other: TracedCache) -> bool:
    return cache._trace is not None and cache._trace.has_requests_of(other.recording)


def _warm_share(cache: Part) -> float:
    """Return the share of its replayed hits that a cache has. It is below 1 while some of its nodes are empty."""
    replayed_hits = cache._trace and cache._trace.hit_ratio
    return cache.hits / replayed_hits if replayed_hits else 1.0
