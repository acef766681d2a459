"""Read latencies, counts and levels in the forms that users have."""

from collections.abc import Iterable, Mapping
from numbers import Real
from typing import Any

lazy import pandas as pd

from ..._base import check as _check
from ..._values.arguments import read_amount
from ..._values.targets import REPLICA_LATENCY, SHORT_TIME
from ..._values.words import word
from ...errors import InputError, InputTypeError
from ...latency import Constant, Latency
from ...latency.data import MAX_PLAIN_SECONDS, latency_of
from ..cassandra import LEVELS, checked_level
from .layouts import LevelPair

MAX_REPLICAS = 15
MAX_ZONES = 15


def replica_latency(value: Any, name: str) -> Latency:
    """Return the distribution of samples, percentiles or one duration."""
    if isinstance(value, Mapping):
        are_seconds = any(isinstance(time, float) and 0 < time < MAX_PLAIN_SECONDS for time in value.values())
        seconds = {
            percentile: _replica_seconds(time, f"{percentile} of {name}", floats_are_seconds=are_seconds)
            for percentile, time in value.items()
        }
        value = {
            percentile: f"{seconds[percentile]:.15f} s" if isinstance(time, str) else time
            for percentile, time in value.items()
        }
    elif isinstance(value, str) or isinstance(_check.in_seconds(value), Real):
        return Constant(_replica_seconds(value, name, floats_are_seconds=False))
    elif _check.is_frame(value):
        raise InputTypeError(
            f"{name} must be one column, such as frame[{next(iter(value), 'read_ms')!r}] (got a frame)"
        )
    elif isinstance(value, list | tuple):
        value = pd.Series([_check.in_seconds(time) for time in value])
    return latency_of(value, name)


def _replica_seconds(time: Any, name: str, *, floats_are_seconds: bool) -> float:
    amount = REPLICA_LATENCY if isinstance(time, str) else SHORT_TIME
    return float(read_amount(time, amount, name, floats_are_seconds=floats_are_seconds))


def several(value: Any, name: str) -> list[Any]:
    """Return the items of a list, or a single value as a list."""
    is_single = isinstance(value, str | Mapping) or not isinstance(value, Iterable)
    items = [value] if is_single else list(value)
    if not items:
        raise InputError(f"{name} is empty: give at least one value, or leave it out")
    return items


def read_replicas(replicas: Any) -> list[int | dict[str, int]]:
    """Return each replication factor, or the replicas of each region."""
    if _check.is_series(replicas) and replicas.index.dtype.kind not in "iu":
        replicas = replicas.to_dict()
    return [
        _replicas_by_region(item) if isinstance(item, Mapping) else _check.whole(item, "replicas", 1, MAX_REPLICAS)
        for item in several(replicas, "replicas")
    ]


def _replicas_by_region(replicas: Mapping[Any, Any]) -> dict[str, int]:
    counts = {str(name): _check.whole(n, f"replicas in {name!r}", 0, MAX_REPLICAS) for name, n in replicas.items()}
    if not any(counts.values()):
        raise InputError(_check.must_be("replicas", "at least 1 in some region", replicas))
    return {name: count for name, count in counts.items() if count}


def read_zones(zones: Any) -> list[int]:
    """Return the numbers of zones per region. Names are counted."""
    items = several(zones, "zones")
    if all(isinstance(item, str) and not item.isdigit() for item in items):
        items = [len(set(items))]
    return list(dict.fromkeys(_check.whole(item, "zones", 1, MAX_ZONES) for item in items))


def read_levels(levels: Any) -> list[LevelPair]:
    """Return the level of reads and that of writes, for each item."""
    pairs = []
    for item in several(levels, "levels"):
        if isinstance(item, Mapping):
            sides = [item["reads"], item["writes"]] if item.keys() == {"reads", "writes"} else []
        else:
            sides = item.split("/") if isinstance(item, str) else several(item, "a level")
            sides *= 2 if len(sides) == 1 else 1
        if len(sides) != 2:
            allowed = 'a name, a number, or a pair for reads and writes such as ("ONE", "QUORUM")'
            raise InputError(_check.must_be("each level", allowed, item))
        pairs.append(LevelPair(*map(_level, sides)))
    return pairs


def _level(level: Any) -> Any:
    if not isinstance(level, str):
        return checked_level(level, "a level")
    if level.strip().isdigit():
        return checked_level(int(level), "a level")
    name = word(level.upper(), LEVELS)
    _check.known(name, LEVELS, f"level {_check.quoted(level)}")
    return name
