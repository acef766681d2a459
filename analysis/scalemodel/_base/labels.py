"""What the labels of a Series mean: which entries belong together, and whether it holds samples or their summary."""

import re
from typing import Any

lazy import pandas as pd

from ..errors import InputError
from .check import has_row_numbers, is_frame, is_series, quoted, warn

COUNT_NAMES = ("count", "proportion")
"""The names that ``value_counts()`` gives its result."""

_STATISTIC = re.compile(r"count|size|sum|std|var|sem|mean|median|min|max|[\d.]+%|p[\d.]+")
_NUMBERED_NAME = re.compile(r"p\d+")
_USUAL_PERCENTILE = re.compile(r"p(5|10|25|50|75|9\d+|100)")
_NOT_VALUES = ("count", "size", "sum", "std", "var", "sem")


def has_labels(values: Any) -> bool:
    """Return whether a value is a Series or a frame whose index does more than number the rows."""
    return hasattr(type(values), "iloc") and (is_series(values) or is_frame(values)) and not has_row_numbers(values)


def in_order_of(leader: Any, values: Any, name: str) -> Any:
    """Return a column in the order of a parallel one, if both have labels. Return anything else unchanged.

    Examples
    --------
    >>> in_order_of(pd.Series({"hit": 0.001, "miss": 0.1}), pd.Series({"miss": 1, "hit": 9}), "weights").tolist()
    [9, 1]
    """
    return in_order_of_names(leader.index, values, name) if has_labels(leader) else values


def in_one_order(**columns: Any) -> dict[str, Any]:
    """Return parallel columns by name, all in the order of the first that has labels."""
    leader = next(filter(has_labels, columns.values()), None)
    return {name: in_order_of(leader, values, name) for name, values in columns.items()}


def in_order_of_names(names: Any, values: Any, name: str) -> Any:
    """Return a column in the order of the names, if these are its labels. Otherwise, it is read by position."""
    if not has_labels(values) or len(values) != len(names):
        return values
    labels = values.index
    wanted = pd.Index(names)
    if labels.equals(wanted):
        return values
    if labels.nlevels != wanted.nlevels or not (is_shared := labels.isin(wanted)).any():
        return values
    if is_shared.all() and wanted.isin(labels).all():
        if not labels.is_unique:
            raise InputError(
                f"{name} has repeated labels in another order, so they cannot be matched: take the columns from one "
                "frame, or pass x.to_numpy() to match by position"
            )
        return values.iloc[labels.get_indexer(wanted)]
    if not labels[is_shared].equals(wanted[is_shared]):
        warn(f"{name} is read by position, because only some of its labels match: align it, or pass x.to_numpy()")
    return values


def check_samples(values: Any, name: str) -> None:
    """Refuse the result of ``describe()``. Warn about other statistics, which could stand for a rough distribution."""
    if not is_series(values) or values.index.dtype.kind != "O" or len(values) < 2:
        return
    if _are_statistics(values.index) and values.index.is_unique:
        text = f"{name} is a summary with the labels {quoted(list(values.index))}"
        advice = "pass the measured column, or x.to_numpy() if these are samples"
        if values.index.isin(_NOT_VALUES).any():
            raise InputError(f"{text}: {advice}")
        warn(f"{text}, which are read as samples: {advice}")


def _are_statistics(labels: Any) -> bool:
    """Return whether labels name statistics. If all are like ``p2``, as for partitions, only usual percentiles do."""

    def all_match(pattern: re.Pattern[str]) -> bool:
        return all(isinstance(label, str) and pattern.fullmatch(label) for label in labels)

    return all_match(_USUAL_PERCENTILE if all_match(_NUMBERED_NAME) else _STATISTIC)
