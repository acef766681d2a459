"""The inputs that differ between two versions of a plan, including the contents of the files that they name."""

import filecmp
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ..._io.file_lists import existing_files
from ..._io.files import read_toml
from ..._io.toml import printable
from ..file.descriptions.observed_drift import HISTORY_KEYS
from ..file.inputs.differences import KeyValue, differences, flattened, value_text
from ..file.inputs.reading import read_tables
from ..infrastructure.documents import is_infrastructure_file
from .targets import ChangedValue

SHORT_FORMS = {"events": "times", "stores": "plan"}
"""For each table whose entries may be a single value, the key that this value stands for."""


def changed_inputs(old: Mapping[str, KeyValue], new: Mapping[str, KeyValue]) -> Iterator[ChangedValue]:
    """Yield the keys whose values differ, and what differs in the files that the other keys name."""
    old = _in_long_form(old, new)
    new = _in_long_form(new, old)
    changed_values = differences(old, new)
    for key, (before, after) in changed_values.items():
        yield ChangedValue(key, value_text(before), value_text(after), is_deleted=key not in new)
    for key in (key for key in new if key in old and key not in changed_values):
        if key.removesuffix(".file").endswith(".trace"):
            yield from _changed_logs(key, old[key].value, new[key].value)
            continue
        for old_file, new_file in zip(_files(old[key].value), _files(new[key].value), strict=False):
            if new_file.suffix == ".toml" and key.startswith("stores."):
                store_changes = changed_inputs(*(_store_inputs(file) for file in (old_file, new_file)))
                yield from (change._replace(name=f"{new_file.name}, {change.name}") for change in store_changes)
            elif not is_infrastructure_file(new_file) and not filecmp.cmp(old_file, new_file, shallow=False):
                yield ChangedValue(key, new_file.name, "modified file")


def _changed_logs(key: str, old_names: Any, new_names: Any) -> Iterator[ChangedValue]:
    """Yield each file of a trace that is modified, added or deleted. A name can be that of a folder or a pattern."""
    for old_name, new_name in zip(_names(old_names), _names(new_names), strict=False):
        old_files = _logs_by_label(old_name)
        new_files = _logs_by_label(new_name)
        for label in old_files | new_files:
            if label not in old_files:
                yield ChangedValue(key, printable(label), "added file")
            elif label not in new_files:
                yield ChangedValue(key, printable(label), "deleted file")
            elif not filecmp.cmp(old_files[label], new_files[label], shallow=False):
                yield ChangedValue(key, printable(label), "modified file")


def _logs_by_label(name: str) -> dict[str, Path]:
    """Return the files that a name stands for, by their paths from its last folder."""
    folder = next(filter(os.path.isdir, [Path(name), *Path(name).parents]))
    return {file.relative_to(folder).as_posix(): file for file in existing_files(name)}


def _in_long_form(inputs: Mapping[str, KeyValue], other_inputs: Mapping[str, KeyValue]) -> dict[str, KeyValue]:
    """Return the inputs with `events.NAME` as `events.NAME.times`, where the other version has a table."""
    long_form_inputs = {}
    for key, value in inputs.items():
        inner_key = "file" if key in HISTORY_KEYS else SHORT_FORMS.get(key.partition(".")[0])
        is_short = inner_key and key not in other_inputs and any(other.startswith(f"{key}.") for other in other_inputs)
        long_form_inputs[f"{key}.{inner_key}" if is_short else key] = value
    return long_form_inputs


def _store_inputs(path: Path) -> dict[str, KeyValue]:
    """Return the inputs of a store's plan. It may be incomplete, as its system can add keys."""
    typed_values = dict(flattened(read_toml(path)))
    return {key: KeyValue(value, typed_values.get(key, value)) for key, value in flattened(read_tables(path))}


def _files(value: Any) -> list[Path]:
    return [Path(name) for name in _names(value) if os.path.isfile(name)]


def _names(value: Any) -> list[str]:
    return [name for name in (value if isinstance(value, list | tuple) else [value]) if isinstance(name, str)]
