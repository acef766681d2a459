"""What the method and the status of each request mean to an HTTP cache, in a log of any format.

Only a GET or a HEAD can hit, and a 5xx is never stored. Such an error counts as a miss, because the client got no
cached copy. Other statuses depend on the cache's settings, so they are assumed to be stored.
"""

import re
from collections.abc import Callable
from typing import Any

import numpy as np
from numpy.typing import NDArray
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._tables.layout import is_empty
from ..errors import InputError
from .origin import Origin, shown

Kinds = NDArray[np.uint8]
"""The kind of each response, as the bits below."""

HAS_CONTENT = 1
"""It answers a GET with the object, or with a part of it."""
IS_RANGE = 2
LACKS_BODY = 4
HAS_OTHER_METHOD = 8
"""The method is neither GET nor HEAD."""
MUST_MISS = 16
"""A cache neither serves nor stores it."""
UNCOUNTED = 32
"""It is a write, and only reads count."""
SHOWS_HTTP = 64
"""It has a status, or a method that no key-value cache has. One such request makes the whole log one of HTTP."""
IS_SPELLED_GET = 128

KIND_COUNT = 256

UNCACHEABLE = "uncacheable"
"""The operation of a request that must miss, in the frame of a trace."""

HTTP_RULE = "only a GET or a HEAD can hit, and a 5xx is never stored"

_STATUS = re.compile(r"(?:\w+/)?(?P<code>\d{3}|0|-1)(?:\.0)?(?: \D+)?")
"""Squid writes TCP_MISS/200. A request without a response has 0, 000 or -1."""

_URL = re.compile(r"(?:^| )(?:https?:/)?/")


def response_kinds(methods: Any, statuses: Any) -> Kinds:
    """Return the kind of each response, given Arrow columns. One of them can be None."""
    kinds = HAS_CONTENT if methods is None else _by_label(methods, kind_of_method)
    if statuses is None:
        return np.asarray(kinds, np.uint8)
    codes = _by_label(statuses, _status_code)
    lacks_content = (codes > 0) & (codes != 200) & (codes != 206)
    kinds = np.where(lacks_content, kinds & ~HAS_CONTENT, kinds)
    kinds |= IS_RANGE * (codes == 206) | LACKS_BODY * (codes == 304) | MUST_MISS * (codes // 100 == 5) | SHOWS_HTTP
    return kinds.astype(np.uint8)


def _by_label(column: Any, number_of: Callable[[str], int]) -> NDArray[np.int16]:
    """Apply a function to each distinct value of a column. A missing value is an empty text."""
    encoded = column.dictionary_encode()
    labels = [*pc.cast(encoded.dictionary, pa.string()).to_pylist(), ""]
    return np.array([*map(number_of, labels)], np.int16)[np.asarray(encoded.indices.fill_null(-1))]


def kind_of_method(label: str) -> int:
    """Return the kind of a response whose status is unknown. A label can have more words, such as REST.GET.OBJECT."""
    method = label.strip().partition(" ")[0]
    words = re.findall(r"[a-z]+", re.sub("(?<=[a-z])(?=[A-Z])", " ", method).lower())
    if method.upper() == "POST" or method in ("CONNECT", UNCACHEABLE):
        return HAS_OTHER_METHOD | MUST_MISS | SHOWS_HTTP
    if "head" in words:
        return LACKS_BODY | (SHOWS_HTTP if len(words) == 1 else 0)
    if "get" in words or not method:
        return HAS_CONTENT | (IS_SPELLED_GET if method == "GET" else 0)
    return HAS_OTHER_METHOD | MUST_MISS


def _status_code(label: str) -> int:
    if is_empty(label):
        return 0
    if (match := _STATUS.fullmatch(label.strip())) is None:
        raise InputError(f"{shown(label)} is not an HTTP status such as 200; select another field for the status")
    return int(match["code"])


def methods_and_statuses(kinds: Kinds) -> dict[str, NDArray]:
    """Return the columns of a log whose responses a cache would treat like some kinds."""
    must_miss = kinds & MUST_MISS > 0
    has_status = [must_miss, kinds & IS_RANGE > 0, kinds & LACKS_BODY > 0, kinds & HAS_CONTENT > 0]
    is_post = must_miss & (kinds & HAS_OTHER_METHOD > 0)
    statuses = np.select([is_post, *has_status], [200, 500, 206, 304, 200], 204)
    return {"operation": np.where(is_post, "POST", "GET"), "status": statuses}


def distinct_kinds(kinds: Kinds) -> Kinds:
    """Return the kinds that occur."""
    return np.flatnonzero(np.bincount(kinds)).astype(np.uint8)


def is_http_log(kinds: Kinds, origin: Origin) -> bool:
    """Return whether a log with some kinds is one of HTTP. GET is a command of Redis too, so the keys must be URLs."""
    has_only_gets = (kinds & IS_SPELLED_GET).all()
    return bool((kinds & SHOWS_HTTP).any() or (has_only_gets and _URL.search(origin.example_key)))


def counted_as(kinds: Kinds, count: str, writes: Any) -> Kinds:
    """Return the kinds under the option `count`, with which every request can hit, or only the reads count."""
    if count == "requests":
        return kinds & ~np.uint8(MUST_MISS)
    if count == "reads" and writes is not None:
        return np.where(writes, kinds | (UNCOUNTED | MUST_MISS), kinds)
    return kinds


class Uncacheable:
    """Counts the requests of an HTTP log that a replay leaves out."""

    def __init__(self, kinds: Kinds | None = None) -> None:
        self.counts = np.zeros(KIND_COUNT, np.int64)
        if kinds is not None:
            self.add(kinds)

    def add(self, kinds: Kinds) -> None:
        """Take more requests, whether or not they can hit."""
        self.counts += np.bincount(kinds, minlength=KIND_COUNT)

    @property
    def kinds(self) -> Kinds:
        """The kinds that have occurred."""
        return np.flatnonzero(self.counts).astype(np.uint8)

    @property
    def requests(self) -> int:
        """The requests that cannot hit."""
        return int(self.counts[np.arange(KIND_COUNT) & MUST_MISS > 0].sum())

    @property
    def misses(self) -> int:
        """Those of them that count."""
        return self.requests - int(self.counts[np.arange(KIND_COUNT) & UNCOUNTED > 0].sum())

    def check_some_can_hit(self) -> None:
        """Refuse a log whose curve would be 100% at every size."""
        if self.requests and self.requests == self.counts.sum():
            raise InputError(
                "no request of the log can hit, because it has no GET or HEAD with a status below 500: if your cache "
                'stores other responses, as for GraphQL, use --count requests (count="requests" in Python or a plan)'
            )
