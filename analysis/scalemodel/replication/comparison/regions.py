"""Read the regions of a comparison, and the round trips between them."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations, product
from numbers import Real
from typing import Any, NamedTuple

lazy import pandas as pd

from ..._base import check as _check
from ..._values.arguments import read_amount
from ..._values.targets import SHORT_TIME
from ...errors import InputError, InputTypeError
from ...topology import RoundTrips
from .inputs import several
lazy from ..._tables.column_units import LATENCY_UNITS, split_unit
lazy from ...latency.cloud_round_trips import known_round_trips

MAX_REGIONS = 8

USUAL_REGION_COUNTS = (1, 2, 3)
"""The numbers of regions that are compared if one round trip stands for all."""

type Pairs = dict[tuple[str, str], float]


class Regions(NamedTuple):
    """The regions of a comparison.

    Attributes
    ----------
    sets : list of tuple of str
        The sets of regions over which a replication factor is placed, from the smallest to the largest.
    round_trips : RoundTrips
        The round trips between regions and within each. The latter are 0 unless they are stated.
    listed : tuple of str
        The regions that the argument `round_trips` names.
    are_counted : bool
        Whether each set is the first few regions, because the user gave no names.
    cloud_trips : tuple of float
        The round trips that come from our table of cloud regions.
    """

    sets: list[tuple[str, ...]]
    round_trips: RoundTrips
    listed: tuple[str, ...]
    are_counted: bool
    cloud_trips: tuple[float, ...]


def read_regions(regions: Any, round_trips: Any, named_regions: Sequence[str]) -> Regions:
    """Check the arguments `regions` and `round_trips`. `named_regions` are those that mappings in `replicas` name."""
    stated = _stated_round_trips(round_trips)
    listed = stated.places if isinstance(stated, RoundTrips) else ()
    items = [] if regions is None else several(regions, "regions")
    are_counted = not (items and all(isinstance(item, str) for item in items))
    if are_counted:
        counts = _region_counts(items, listed, has_one_trip=not isinstance(stated, RoundTrips))
        names = listed or (*named_regions, *(f"region {i + 1}" for i in range(len(named_regions), counts[-1])))
        sets = [names[:count] for count in counts]
    else:
        _check.unique_names(items, "region")
        sets = [tuple(items)]
    used_pairs = list(combinations(dict.fromkeys([*sets[-1], *named_regions]), 2))
    if not isinstance(stated, RoundTrips):
        # A single region keeps the round trip too, because it limits the coordinator's hop.
        stated = RoundTrips(dict.fromkeys(used_pairs or [(sets[-1][0], "any other region")], stated))
    cloud_pairs = {
        pair: known_round_trips()[frozenset(pair)]
        for pair in used_pairs
        if stated.get(*pair) is None and frozenset(pair) in known_round_trips()
    }
    trips = RoundTrips({**stated.pairs, **cloud_pairs}, within=stated.within or 0.0)
    for name in (*sets[-1], *named_regions) if listed else ():
        _check.known(name, trips.places, f"region {name!r}, which round_trips lacks")
    return Regions(
        sets=sets, round_trips=trips, listed=listed, are_counted=are_counted, cloud_trips=tuple(cloud_pairs.values())
    )


def _region_counts(items: Sequence[Any], listed: Sequence[str], *, has_one_trip: bool) -> list[int]:
    """Return the numbers of regions to compare, in ascending order."""
    counts = sorted({_check.whole(item, "regions", 1, MAX_REGIONS) for item in items})
    if listed and counts and counts[-1] > len(listed):
        raise InputError(f"regions is {counts[-1]}, but round_trips names only {len(listed)}: add the other pairs")
    if not counts and len(listed) > MAX_REGIONS:
        raise InputError(
            f"round_trips names {len(listed)} regions: choose up to {MAX_REGIONS}, such as regions={list(listed[:3])}"
        )
    return counts or list(USUAL_REGION_COUNTS if has_one_trip else range(1, max(len(listed), 1) + 1))


def between_regions(round_trips: RoundTrips) -> RoundTrips:
    """Return the round trips without those within a region."""
    return RoundTrips({(a, b): time for (a, b), time in round_trips.pairs.items() if a != b}, within=0.0)


def _stated_round_trips(value: Any) -> RoundTrips | float:
    """Return the round trips of pairs of regions, or the seconds between any two."""
    if value is None:
        return RoundTrips({})
    if isinstance(value, RoundTrips):
        return RoundTrips(_read_pairs(value.pairs, floats_are_seconds=True), value.within)
    if _check.is_frame(value):
        return RoundTrips(pairs_of_frame(value))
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
    return RoundTrips(_read_pairs(value))


def _read_pairs(pairs: Mapping[Any, Any], *, floats_are_seconds: bool = False) -> Pairs:
    """Return the seconds of each pair. A 0 takes the opposite direction, as in a triangle that is filled with zeros."""
    seconds = {
        (str(a), str(b)): read_amount(
            time, SHORT_TIME, f"the round trip from {a!r} to {b!r}", floats_are_seconds=floats_are_seconds
        )
        for (a, b), time in pairs.items()
    }
    return {(a, b): time or seconds.get((b, a), 0.0) for (a, b), time in seconds.items()}


def pairs_of_frame(frame: pd.DataFrame) -> Pairs:
    """Read a matrix, which may have empty cells, or a table with two regions and their round trip in each row."""
    if not _check.has_row_numbers(frame) or frame.empty:
        return _pairs_of_matrix(frame)
    first_name, *other_names = frame.columns
    if not set(map(_region_name, frame[first_name])).isdisjoint(map(_region_name, other_names)):
        return _pairs_of_matrix(frame.set_index(first_name))
    has_times_as_names = frame.iloc[:, :2].select_dtypes(["number", "timedelta"]).notna().any(axis=None)
    if len(other_names) != 2 or has_times_as_names:
        raise InputError(
            "round_trips must name the regions in its index and its columns, or have three columns such as src, "
            "dst and rtt_ms"
        )
    second_name, time_name = other_names
    rows = frame.dropna(how="all")
    rows[[first_name, second_name]] = rows[[first_name, second_name]].astype(object).map(_region_name)
    base_name, unit_name = split_unit(time_name)
    if unit := LATENCY_UNITS.get(unit_name or base_name):
        trips = RoundTrips.from_frame(rows, first_name, second_name, time_name, unit=unit)
        return _read_pairs(trips.pairs, floats_are_seconds=True)
    return _read_cells(rows.pivot_table(time_name, first_name, second_name, aggfunc="max", sort=False))


def _region_name(label: Any) -> str:
    """Return the region that a label names. pandas reads NA, which is North America, as a missing value."""
    return "NA" if pd.isna(label) else str(label).strip()


def _pairs_of_matrix(frame: pd.DataFrame) -> Pairs:
    """Read a matrix. A 0 between two regions is an empty cell."""
    matrix = frame.loc[frame.notna().any(axis=1).to_numpy() | ~pd.isna(frame.index)]  # a blank line is no region
    matrix = matrix.set_axis(list(map(_region_name, matrix.index))).rename(columns=_region_name)
    pairs = {(a, b): time for (a, b), time in _read_cells(matrix).items() if time or a == b}
    _refuse_two_spellings(list(matrix.index), list(matrix.columns), pairs)
    return pairs


def _read_cells(matrix: pd.DataFrame) -> Pairs:
    cells = {(source, target): time for source, row in matrix.iterrows() for target, time in row.dropna().items()}
    longest = max((float(time) for time in cells.values() if isinstance(time, Real)), default=0)
    if longest >= SHORT_TIME.plain[1]:
        raise InputError(
            f"round_trips has {longest:g} without a unit: for milliseconds, pass frame * sm.units.ms; for seconds, "
            'pass frame.apply(pd.to_timedelta, unit="s")'
        )
    return _read_pairs(cells)


def _refuse_two_spellings(rows: Sequence[str], columns: Sequence[str], pairs: Pairs) -> None:
    """Refuse a square matrix in which the row of a region is spelled otherwise than its column.

    A triangle without its empty row and column also has a row that is no column. But it has a round trip where these
    two meet, and none from a region to itself. Only a triangle of one cell has no region in both.
    """
    odd_rows = [name for name in rows if name not in columns]
    odd_columns = [name for name in columns if name not in rows]
    if len(rows) != len(columns) or len(rows) == 1 or not (odd_rows and odd_columns):
        return
    has_diagonal = any(pairs.get((name, name)) for name in rows)
    odd_cells_are_filled = all(cell in pairs for cell in product(odd_rows, odd_columns))
    if odd_rows == rows or has_diagonal or not odd_cells_are_filled:
        raise InputError(
            f"round_trips has a row {odd_rows[0]!r} but no such column, and a column {odd_columns[0]!r} but no such "
            "row: spell each region the same in both"
        )
