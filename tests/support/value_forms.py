"""The forms in which a notebook has a value: those that mean the same, and the usual mistakes."""

import re
from collections.abc import Callable
from numbers import Real
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd

TIME = re.compile(r"(?<!per )\bseconds\b", re.IGNORECASE)
SHARE = re.compile(r"share|probabilit|fraction|ratio\b|availab|quantile of|confidence|0 to 1", re.IGNORECASE)


def is_number(value: Any) -> bool:
    """Return whether a value is a finite number, and no truth value."""
    return isinstance(value, Real) and not isinstance(value, bool) and abs(float(value)) < 2**63


def shuffled(values: list[Any]) -> pd.Series:
    """Return a column in the given order, with the row numbers that sorting a frame leaves."""
    return pd.Series(values, index=np.roll(np.arange(len(values)), 1))


# Each form has the traits that an argument needs (see `traits_of`), and makes the new value from the old one.
Forms = dict[str, tuple[str, Callable[[Any], Any]]]
EQUIVALENT: Forms = {
    "int64": ("number whole", np.int64),
    "whole float": ("number int", float),
    "float64": ("number", np.float64),
    "int16": ("number whole small", np.int16),
    "0-d array": ("number", np.array),
    "Timedelta": ("number short time", lambda x: pd.Timedelta(round(x * 1e9))),
    "numpy bool": ("bool", np.bool_),
    "numpy text": ("text", np.str_),
    "Path": ("text file", Path),
    "list": ("list", list),
    "tuple": ("list", tuple),
    "range": ("list consecutive", lambda x: range(x[0], x[-1] + 1)),
    "generator": ("list", lambda x: (item for item in x)),
    "array": ("list regular", np.array),
    "whole floats": ("list int", lambda x: np.array(x, float)),
    "int16 array": ("list int small", lambda x: np.array(x, np.int16)),
    "Series": ("list", pd.Series),
    "shuffled Series": ("list", shuffled),
    "filtered Series": ("list", lambda x: pd.Series(x, index=np.arange(len(x)) ** 2 + 3)),
    "nullable Series": ("list flat", lambda x: pd.Series(x).convert_dtypes()),
    "arrow Series": ("list flat", lambda x: pd.Series(x).convert_dtypes(dtype_backend="pyarrow")),
    "categorical Series": ("list flat", lambda x: pd.Series(pd.Categorical(x, list(dict.fromkeys(x))[::-1]))),
    "Timedelta Series": ("list short time", lambda x: pd.Series(pd.to_timedelta(x, unit="s"))),
    "Series by name": ("mapping", pd.Series),
    "labelled Series": ("labelled", lambda x: pd.Series(x)[::-1]),
}
MISTAKEN: Forms = {
    "percentage": ("number share", lambda x: 100 * x if x > 0.01 else 5),
    "negative": ("number", lambda x: -x or -1),
    "zero": ("number", lambda x: 0 * x),
    "NaN": ("number", lambda x: np.nan),
    "NA": ("number", lambda x: pd.NA),
    "None": ("", lambda x: None),
    "digits": ("number", str),
    "True": ("number", lambda x: True),
    "fraction": ("number count", lambda x: x + 0.5),
    "text for a bool": ("bool", lambda x: "False"),
    "misspelt": ("text option", lambda x: x + "x"),
    "empty": ("list", lambda x: []),
    "shorter": ("list paired", lambda x: x[:-1]),
    "one item": ("list", lambda x: x[0]),
    "percentages": ("list numbers share", lambda x: [100 * item for item in x]),
    "negative item": ("list numbers", lambda x: [*x[:-1], -x[-1] or -1]),
    "NaN item": ("list flat", lambda x: pd.Series([*x[:-1], np.nan])),
    "NA item": ("list flat", lambda x: pd.Series([*x[:-1], None]).convert_dtypes()),
    "empty mapping": ("mapping", lambda x: {}),
}


def traits_of(value: Any, entry: str) -> set[str]:
    """Describe a value, with the help of its name, annotation and entry in the docstring."""
    items = value if isinstance(value, list) else [value]
    numbers = all(map(is_number, items))
    integers = numbers and all(isinstance(item, int) for item in items)
    holds = {
        "number": is_number(value),
        "numbers": numbers,
        "int": integers,
        "count": integers and "float" not in entry.partition("\n")[0],
        "whole": is_number(value) and value == int(value),
        "short": numbers and all(float(f"{item:.6g}") == item for item in items),
        "small": numbers and all(abs(item) < 2**15 for item in items),
        "consecutive": integers and set(np.diff(items)) <= {1},
        "time": numbers and TIME.search(entry) and max(items) < 1e9,
        "share": numbers and SHARE.search(entry) and not TIME.search(entry) and 0 <= max(items) <= 1,
        "bool": isinstance(value, bool),
        "text": isinstance(value, str),
        "file": "Path" in entry,
        "option": f'"{value}"' in entry or f"'{value}'" in entry,
        "list": isinstance(value, list),
        "flat": all(isinstance(item, str | Real) for item in items),
        "regular": len({len(item) if isinstance(item, list | tuple) else 0 for item in items}) == 1,
        "mapping": isinstance(value, dict),
    }
    return {trait for trait, is_true in holds.items() if is_true}
