"""What the method and the status of each request mean to an HTTP cache, in a log of any format.

Only a GET or a HEAD can hit, and only with a status that RFC 9110 calls cacheable by default, or with a 304. Any other
request counts as a miss, because the client got no cached copy. A DELETE or a PURGE also removes its key, unless it
has an error status.
"""

import math
import re
from collections.abc import Callable
from typing import Any, NamedTuple
lazy from urllib.request import parse_http_list

import numpy as np
from numpy.typing import NDArray
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Ints
from .._tables.layout import is_empty
from ..errors import InputError
from .operations import COUNTS, DELETES, FOREIGN, GET, PASSES, SET, effect_of, side_of
from .origin import shortened, shown

Kinds = NDArray[np.unsignedinteger]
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
"""It has a status, or a method that no key-value cache has: HEAD, POST or PATCH."""
MAY_BE_HTTP = 128
"""It has another method of HTTP. A trace keeps the bits up to this one, and only its reader needs the others."""
REMOVES = 256
HAS_STATUS = 512
IS_AMONG_PATHS = 1024
"""Most keys of its block are paths or URLs, and its PUTs are no fills."""
IS_COMMAND = 2048
"""Its operation suggests another protocol, as SET does beside the URLs of a page cache."""
IS_TUNNEL = 4096
"""Its method is CONNECT, which an audit log has too."""

KIND_COUNT = 8192

CACHEABLE_STATUSES = (200, 203, 204, 206, 300, 301, 304, 308, 404, 405, 410, 414)

SAMPLED_KEYS = 32

UNCACHEABLE = "uncacheable"
"""The operation of a request that must miss, in the frame of a trace."""

HTTP_RULE = "only a GET or a HEAD with a cacheable status can hit"

UNUSED_STATUS = "the column 'status' is not used as HTTP statuses"
"""The start of the warning about a column that only has the name of statuses."""

_PLAIN_STATUS = re.compile(r"[1-5]\d\d(?:\.0)?")

_STATUS = re.compile(r"(?:\w+/)?(?P<code>\d{3}|0|-1)(?:\.0)?(?: \D+)?")
"""Squid writes TCP_MISS/200. A request without a response has 0, 000 or -1."""

_WITHOUT_LIMIT = re.compile(
    r"public|immutable|no-transform|must-understand|(must|proxy)-revalidate|stale-(if-error|while-revalidate)=.*"
)
"""The directives of Cache-Control that do not say how long a response is fresh."""

_URL = re.compile(r"(?:^| )(?:https?:/|[\w-]+(?:\.[\w-]+)+(?::\d+)?)?/")

_OTHER_METHODS = re.compile(
    "GET|PUT|DELETE|OPTIONS|TRACE|CONNECT|PURGE|PROP(FIND|PATCH)|MKCOL|COPY|MOVE|(UN)?LOCK|REPORT|SEARCH|"
)
"""Those of RFC 9110, of caches and of WebDAV. A missing method is a GET."""


def response_kinds(methods: Any, statuses: Any) -> Kinds:
    """Return the kind of each response, given Arrow columns. One of them can be None."""
    kinds = HAS_CONTENT if methods is None else by_label(methods, kind_of_method)
    if statuses is None:
        return np.asarray(kinds, np.uint16)
    codes = by_label(statuses, _status_code)
    lacks_content = (codes > 0) & (codes != 200) & (codes != 206)
    kinds = np.where(lacks_content, kinds & ~(HAS_CONTENT | LACKS_BODY), kinds)
    kinds = np.where(codes >= 400, kinds & ~REMOVES, kinds)
    kinds |= IS_RANGE * (codes == 206) | LACKS_BODY * (codes == 304) | MUST_MISS * ~np.isin(codes, CACHEABLE_STATUSES)
    return (kinds | SHOWS_HTTP | HAS_STATUS).astype(np.uint16)


def guessed_response_kinds(methods: Any, statuses: Any) -> Kinds:
    """Return the `response_kinds` of a column that nobody has selected. It must have only the numbers 100 to 599.

    The log of a cache or a database can have such numbers too, but the rule of HTTP would let none of its commands hit.
    """
    labels = [label for label in statuses.unique().drop_null().to_pylist() if not is_empty(label)]
    if not labels:  # an empty column is no sign of HTTP
        return np.full(len(statuses), response_kinds(methods, None), np.uint16)
    for label in labels:
        if not _PLAIN_STATUS.fullmatch(label.strip()):
            raise InputError(f"{shown(label)} is not a number from 100 to 599")
    for label in [] if methods is None else methods.unique().drop_null().to_pylist():
        if side_of(label) and kind_of_method(label) & (MUST_MISS | SHOWS_HTTP | MAY_BE_HTTP) == MUST_MISS:
            raise InputError(f"the operation {shown(label)} is not a method of HTTP")
    return response_kinds(methods, statuses)


def by_label(column: Any, number_of: Callable[[str], int]) -> NDArray[np.int16]:
    """Apply a function to each distinct value of a column. A missing value is an empty text."""
    encoded = column.dictionary_encode()
    labels = [*pc.cast(encoded.dictionary, pa.string()).to_pylist(), ""]
    return np.array([*map(number_of, labels)], np.int16)[np.asarray(encoded.indices.fill_null(-1))]


def kind_of_method(label: str) -> int:
    """Return the kind of a response whose status is unknown. A label can have more words, such as REST.GET.OBJECT."""
    method = label.strip().partition(" ")[0]
    words = re.findall(r"[a-z]+", re.sub("(?<=[a-z])(?=[A-Z])", " ", method).lower())
    if method.upper() in ("POST", "PATCH") or method == UNCACHEABLE:
        return HAS_OTHER_METHOD | MUST_MISS | SHOWS_HTTP
    if "head" in words:
        return LACKS_BODY | (SHOWS_HTTP if len(words) == 1 else 0)
    kind = MAY_BE_HTTP if _OTHER_METHODS.fullmatch(method.upper()) else 0
    kind |= IS_TUNNEL * (method == "CONNECT")
    is_known_word = side_of(label) or effect_of(label) != FOREIGN | SET
    if (method.isalpha() and method.islower()) or (not kind and is_known_word):
        kind |= IS_COMMAND
    if "get" in words or not method:
        return kind | HAS_CONTENT
    return kind | HAS_OTHER_METHOD | MUST_MISS | (REMOVES if {"delete", "purge"} & set(words) else 0)


def shared_lifetime(cache_control: str) -> float | None:
    """Return the seconds for which a shared cache may reuse a response, by RFC 9111; None for any other text.

    A header that sets no limit, such as ``public``, says no more than a missing one, so the result is infinite.

    Examples
    --------
    >>> [*map(shared_lifetime, ["max-age=60, public", "max-age=9, s-maxage=60", "private, max-age=60", "public"])]
    [60.0, 60.0, 0.0, inf]
    """
    directives = [directive.strip(' "').lower() for directive in parse_http_list(cache_control)]
    if {"private", "no-cache", "no-store"}.intersection(directives):  # with a value, they only concern some headers
        return 0.0
    for name in ("s-maxage", "max-age"):
        for directive in directives:
            if age := re.fullmatch(rf'{name}="?(-?\d+)', directive):
                return max(float(age[1]), 0.0)
    return math.inf if all(map(_WITHOUT_LIMIT.fullmatch, directives)) else None


def _status_code(label: str) -> int:
    if is_empty(label):
        return 200
    if (match := _STATUS.fullmatch(label.strip())) is None:
        raise InputError(f"{shown(label)} is not an HTTP status such as 200; select another field for the status")
    return int(match["code"])


def methods_and_statuses(kinds: Kinds, operations: NDArray[np.uint8] | None, sizes: Ints | None) -> dict[str, NDArray]:
    """Return the columns of a log whose responses a cache would treat like some kinds, given the bytes sent."""
    if sizes is not None:  # beside a 200, a size that was missing would be that of an empty object
        kinds = np.where((sizes == 0) & (kinds & SHOWS_HTTP == 0), kinds | LACKS_BODY, kinds)
    must_miss = kinds & MUST_MISS > 0
    has_status = [must_miss, kinds & IS_RANGE > 0, kinds & LACKS_BODY > 0, kinds & HAS_CONTENT > 0]
    is_post = must_miss & (kinds & HAS_OTHER_METHOD > 0)
    statuses = np.select([is_post, *has_status], [200, 500, 206, 304, 200], 204)
    is_delete = np.zeros(len(kinds), bool) if operations is None else operations & DELETES > 0
    return {"operation": np.select([is_delete, is_post], ["DELETE", "POST"], "GET"), "status": statuses}


def are_paths(keys: Any) -> bool:
    """Return whether most keys of a block are paths or URLs."""
    examples = np.asarray(getattr(keys, "iloc", keys)[:: max(len(keys) // SAMPLED_KEYS, 1)]).tolist()
    return 2 * sum(bool(_URL.search(shortened(key))) for key in examples) > len(examples)


def counted_as(kinds: Kinds, count: str, writes: Any) -> Kinds:
    """Return the kinds under the option `count`, with which every request can hit, or only the reads count."""
    if count == "requests":
        return np.where(kinds & REMOVES, kinds, kinds & ~np.uint16(MUST_MISS))
    if count == "reads" and writes is not None:
        return np.where(writes, kinds | (UNCOUNTED | MUST_MISS), kinds)
    return kinds


def count_kinds(kinds: Kinds) -> Ints:
    """Return the number of requests of each kind."""
    return np.bincount(kinds, minlength=KIND_COUNT)


def is_http_log(kind_counts: Ints) -> bool:
    """Return whether a log is one of HTTP. A key-value cache has GET, PUT and DELETE too, but no paths as keys.

    Without a status, most operations must be methods. Then paths suffice, unless commands outnumber the HEADs, POSTs
    and PATCHes. Other keys need more of those than commands, or mostly CONNECTs beside the reads, as a proxy has.
    """

    def count_of(bits: int) -> int:
        return int(kind_counts[np.arange(KIND_COUNT) & bits > 0].sum())

    requests = int(kind_counts.sum())
    methods = count_of(SHOWS_HTTP | MAY_BE_HTTP)
    has_paths = 2 * count_of(IS_AMONG_PATHS) > requests
    if count_of(HAS_STATUS) or (has_paths and 2 * methods > requests and count_of(IS_COMMAND) <= count_of(SHOWS_HTTP)):
        return True
    other_commands = count_of(IS_COMMAND | SHOWS_HTTP | MAY_BE_HTTP) - methods
    is_proxy_log = 2 * count_of(IS_TUNNEL) > count_of(HAS_OTHER_METHOD)
    return 2 * methods > requests and (count_of(SHOWS_HTTP) > other_commands or is_proxy_log)


def http_operations(kinds: Kinds) -> NDArray[np.uint8]:
    """Return the effects of the requests of an HTTP log."""
    all_kinds = np.arange(KIND_COUNT)
    effects = np.select([all_kinds & UNCOUNTED > 0, all_kinds & MUST_MISS > 0], [0, PASSES], GET)
    return np.where(all_kinds & REMOVES, effects | DELETES, effects).astype(np.uint8)[kinds]


class Uncacheable(NamedTuple):
    """The `requests` of an HTTP log that look no key up, and the `misses` among them, which count."""

    requests: int = 0
    misses: int = 0

    @classmethod
    def of(cls, operations: NDArray[np.uint8], counts: Ints | None = None) -> Uncacheable:
        """Count some operations, each of which can stand for several requests."""
        masks = operations & COUNTS == 0, operations & PASSES > 0
        return cls(*(int(mask.sum() if counts is None else counts[mask].sum()) for mask in masks))

    @classmethod
    def of_log(cls, kind_counts: Ints) -> Uncacheable:
        """Count the requests of a whole log, and refuse it if none can hit."""
        operations = http_operations(np.arange(KIND_COUNT, dtype=np.uint16))
        check_some_can_hit(operations[kind_counts > 0])
        return cls.of(operations, kind_counts)


def check_some_can_hit(operations: NDArray[np.uint8]) -> None:
    """Refuse an HTTP log whose curve would be 100% at every size."""
    if not (operations & COUNTS).any():
        raise InputError(
            "no request of the log can hit, because it has no GET or HEAD with a cacheable status: if your cache "
            'stores other responses, as for GraphQL, use --count requests (count="requests" in Python or a plan)'
        )
