"""Name the columns of a log that change its hits in a replay, but not in a simpler model."""

from contextlib import suppress
from typing import Any

import numpy as np

from .._base.check import is_frame, warn
from .._base.worker_warnings import collected_warnings
from ..errors import InputError, InputTypeError
from ..workload.popularity import Popularity, as_popularity
lazy from ..workload.responses import HAS_OTHER_METHOD, MUST_MISS
lazy from ..workload.table_columns import may_change_hits
lazy from ..workload.trace import Trace, as_trace


def popularity_for_formula(value: Any, *, has_ttl: bool = False, read_fraction: float | None = None) -> Popularity:
    """Return the popularity of a `PopularityLike`, and warn if it is a log whose other columns matter.

    The options are the formula's own, which replace the log's TTLs and writes.
    """
    popularity = as_popularity(value)
    if popularity is value:
        return popularity
    if is_frame(value) and any(map(may_change_hits, value.columns)):
        with suppress(InputError, InputTypeError), collected_warnings():  # the keys are all that the formula needs
            value = as_trace(value)
    if isinstance(value, Trace):
        counts_writes = value._has_only_reads if read_fraction is None else read_fraction < 1
        warn_of_unused_columns(value, "the formula", has_ttl=has_ttl, counts_writes=counts_writes)
    return popularity


def warn_of_unused_columns(trace: Trace, model: str, *, has_ttl: bool, counts_writes: bool) -> None:
    """Warn of the TTLs, the uncacheable statuses and the writes of a log, except those that a model has itself."""
    if trace.origin.count_option == "requests":
        return
    kinds = trace._responses
    is_unused = {
        "TTLs": not has_ttl and trace.ttls is not None and np.isfinite(trace.ttls).any(),
        "statuses": kinds is not None and (kinds & (MUST_MISS | HAS_OTHER_METHOD) == MUST_MISS).any(),
        "writes": not counts_writes and trace.writes is not None and trace.writes.any(),
    }
    if names := [name for name, unused in is_unused.items() if unused]:
        warn(
            f"{model} ignores the log's {' and '.join(names)}, so real misses may be higher: replay the log with "
            "cache.simulate, or leave out those columns"
        )
