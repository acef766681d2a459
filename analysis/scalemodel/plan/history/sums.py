"""The sum of several series of an export, and the share of reads among them."""

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Floats
from ..._tables.column_units import words_of
from ...errors import InputError
from ...units import days

MAX_BRIDGED_STEPS = 2.5
"""Values that are fewer steps apart are interpolated, so a single missing row is filled in."""

_READS = re.compile(r"\b(read|get|select|fetch|quer(y|ie)|search)(e?s)?\b")
_WRITES = re.compile(r"\b(write|set|put|post|patch|insert|update|upsert|delete|mutation)(e?s)?\b")


class Values(NamedTuple):
    """A series in base units.

    Attributes
    ----------
    times, values : ndarray
        In ascending order of time.
    step : float
        Seconds between two rows.
    of_peaks : bool
        Whether the rows are peaks.
    in_bytes : bool
        Whether a load is in bytes per second, and not in requests per second.
    """

    times: Floats
    values: Floats
    step: float
    of_peaks: bool = False
    in_bytes: bool = False


def total_of(parts: Sequence[Values]) -> Values:
    """Add series. A series counts as 0 where it has no value, as that of a node does before the node is added.

    Raises
    ------
    InputError
        If the series have different steps or units.
    """
    step = min(part.step for part in parts)
    if max(part.step for part in parts) > 1.5 * step:
        raise InputError("the series have different steps, so they cannot be added: export them with the same step")
    if len({part.in_bytes for part in parts}) > 1:
        raise InputError("some series count bytes and others requests, so they cannot be added: export one kind")
    slot_length = min(step, days)
    start = min(part.times[0] for part in parts)
    slots = [np.floor((part.times - start) / slot_length + 0.5) for part in parts]  # scrapes are not simultaneous
    all_slots = np.unique(np.concatenate(slots))
    totals = np.zeros(len(all_slots))
    series_counts = np.zeros(len(all_slots))
    for part, part_slots in zip(parts, slots, strict=True):
        first = np.searchsorted(all_slots, part_slots[0])
        last = np.searchsorted(all_slots, part_slots[-1], side="right")
        covered_slots = all_slots[first:last]
        next_slots = part_slots[np.searchsorted(part_slots, covered_slots)]
        previous_slots = part_slots[np.searchsorted(part_slots, covered_slots, side="right") - 1]
        is_near = (next_slots - previous_slots) * slot_length < MAX_BRIDGED_STEPS * step
        totals[first:last] += is_near * np.interp(covered_slots, part_slots, part.values)
        series_counts[first:last] += is_near
    row_count = len(totals) - int(series_counts[-1] < series_counts[-2]) if len(totals) > 2 else len(totals)
    times = start + slot_length * all_slots
    return Values(times[:row_count], totals[:row_count], step, any(part.of_peaks for part in parts), parts[0].in_bytes)


def read_fraction_of(parts: Mapping[str, Values], seconds: float) -> float | None:
    """Return the share of reads in the last seconds; None unless each name says whether it counts reads or writes."""
    words = {name: words_of(re.sub(r'[{}"/]', " ", name)) for name in parts}  # here, label values count as words
    read_series = {name for name in parts if _READS.search(words[name])}
    write_series = {name for name in parts if _WRITES.search(words[name])}
    if not read_series or not write_series or read_series ^ write_series != set(parts) or read_series & write_series:
        return None
    start = max(part.times[-1] for part in parts.values()) - seconds
    totals = {name: float(part.values[part.times > start].sum()) for name, part in parts.items()}
    total = sum(totals.values())
    return sum(totals[name] for name in sorted(read_series)) / total if total else None
