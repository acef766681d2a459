"""Read latencies, round trips, counts and levels in the forms that users have."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations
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
from ...topology import RoundTrips
from ..cassandra import LEVELS, checked_level
from .layouts import LevelPair
lazy from ..._tables.column_units import LATENCY_UNITS, split_unit

MAX_REPLICAS = 15
MAX_REGIONS = 8
MAX_ZONES = 15

USUAL_REGION_COUNTS = (1, 2, 3)
"""The numbers of regions that are compared if one round trip stands for all."""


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


def read_regions(
    regions: Any, round_trips: Any, named_regions: Sequence[str]
) -> tuple[list[tuple[str, ...]], RoundTrips]:
    """Return the sets of regions to compare, and round trips that include those within each region.

    `named_regions` are the regions that mappings in `replicas` name.
    """
    stated = _stated_round_trips(round_trips)
    items = [] if regions is None else several(regions, "regions")
    names = list(stated.places) if isinstance(stated, RoundTrips) else []
    if items and all(isinstance(item, str) for item in items):
        _check.unique_names(items, "region")
        region_sets = [tuple(items)]
    else:
        counts = sorted({_check.whole(item, "regions", 1, MAX_REGIONS) for item in items})
        if names and counts and counts[-1] > len(names):
            raise InputError(f"regions is {counts[-1]}, but round_trips names only {len(names)}: add the other pairs")
        if names and not counts and len(names) > MAX_REGIONS:
            raise InputError(
                f"round_trips names {len(names)} regions: choose up to {MAX_REGIONS}, such as regions={names[:3]}"
            )
        counts = counts or list(range(1, len(names) + 1)) or ([1] if stated is None else list(USUAL_REGION_COUNTS))
        names = names or [*named_regions, *(f"region {i + 1}" for i in range(len(named_regions), counts[-1]))]
        region_sets = [tuple(names[:count]) for count in counts]
    used_regions = list(dict.fromkeys([*region_sets[-1], *named_regions]))
    if not isinstance(stated, RoundTrips):
        pairs = {} if stated is None else dict.fromkeys(combinations(used_regions, 2), stated)
        return region_sets, RoundTrips(pairs, within=0.0)
    for name in used_regions if stated.places else ():
        _check.known(name, stated.places, f"region {name!r}, which round_trips lacks")
    return region_sets, RoundTrips(stated.pairs, within=stated.within or 0.0)


def between_regions(round_trips: RoundTrips) -> RoundTrips:
    """Return the round trips without those within a region."""
    return RoundTrips({(a, b): time for (a, b), time in round_trips.pairs.items() if a != b}, within=0.0)


def _stated_round_trips(value: Any) -> RoundTrips | float | None:
    """Return the round trips of pairs of regions, or the seconds between any two."""
    if value is None:
        return None
    if isinstance(value, RoundTrips):
        return RoundTrips(_in_seconds(value.pairs, floats_are_seconds=True), value.within)
    if _check.is_frame(value):
        return RoundTrips(_in_seconds(_pairs_of_frame(value)))
    value = _check.labelled(value)
    if not isinstance(value, Mapping):
        if isinstance(value, Iterable) and not isinstance(value, str):
            allowed = 'one duration, a mapping such as {("us", "eu"): "80 ms"}, or a frame with the names of regions'
            raise InputTypeError(_check.must_be("round_trips", allowed, value))
        return float(read_amount(value, SHORT_TIME, "round_trips", floats_are_seconds=False))
    if all(isinstance(row, Mapping) for row in value.values()):
        value = {(source, target): time for source, row in value.items() for target, time in row.items()}
    for pair in value:
        if not (isinstance(pair, tuple) and len(pair) == 2):
            raise InputError(_check.must_be("each key of round_trips", 'two regions, such as ("us", "eu")', pair))
    return RoundTrips(_in_seconds(value))


def _in_seconds(pairs: Mapping[Any, Any], *, floats_are_seconds: bool = False) -> dict[tuple[str, str], float]:
    return {
        (str(a), str(b)): read_amount(
            time, SHORT_TIME, f"the round trip from {a!r} to {b!r}", floats_are_seconds=floats_are_seconds
        )
        for (a, b), time in pairs.items()
    }


def _pairs_of_frame(frame: pd.DataFrame) -> Mapping[tuple[Any, Any], Any]:
    """Read a matrix, which may have empty cells, or a table with two regions and their round trip in each row."""
    if _check.has_row_numbers(frame) and not frame.empty:
        first_name, *other_names = frame.columns
        if not set(frame[first_name]).isdisjoint(other_names):
            frame = frame.set_index(first_name)
        elif len(other_names) == 2 and frame[first_name].dtype.kind not in "iufm":
            base_name, unit_name = split_unit(other_names[1])
            if unit := LATENCY_UNITS.get(unit_name or base_name):
                pairs = RoundTrips.from_frame(frame, first_name, other_names[0], other_names[1], unit=unit).pairs
                return {pair: pd.Timedelta(seconds=seconds) for pair, seconds in pairs.items()}
            frame = frame.pivot_table(other_names[1], first_name, other_names[0], aggfunc="max", sort=False)
        else:
            raise InputError(
                "round_trips must name the regions in its index and its columns, or have three columns such as src, "
                "dst and rtt_ms"
            )
    cells = {(source, target): time for source, row in frame.iterrows() for target, time in row.dropna().items()}
    longest = max((float(time) for time in cells.values() if isinstance(time, Real)), default=0)
    if longest >= SHORT_TIME.plain[1]:
        raise InputError(
            f"round_trips has {longest:g} without a unit: for milliseconds, pass frame * sm.units.ms; for seconds, "
            'pass frame.apply(pd.to_timedelta, unit="s")'
        )
    return cells
