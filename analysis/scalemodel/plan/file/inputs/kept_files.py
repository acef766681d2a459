"""The names of the files in a plan's tables, which keep what the plan has read from these files."""

from collections.abc import Callable, Iterator, Mapping
from functools import cache, reduce
from operator import getitem
from pathlib import Path
from typing import Any

from ...._base.check import warn
from ...._io.kept_file import KeptFile, kept
from ...wording.text import listed
from .reading import read_tables

FILE_KEYS = ("machines", "from", "history", "data_history", "trace", "file")

STORE_PLAN = "tables of a store"
"""The purpose for which the plan of a store is kept. Its tables can name further files."""

KeyPath = tuple[str | int, ...]


def is_store_file(path: KeyPath) -> bool:
    """Return whether a key names the plan of a store."""
    return path[0] == "stores" and path[2:] in ((), ("plan",))


def is_data_file(path: KeyPath) -> bool:
    """Return whether a key names a file that is read with the plan."""
    name = path[-2] if isinstance(path[-1], int) else path[-1]
    return name in FILE_KEYS and not {"alternatives", "explore"}.intersection(path)


def with_kept_files(tables: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of some tables in which the name of each file is a `KeptFile`."""

    def as_kept(text: str, path: KeyPath) -> str:
        is_new_name = text and not isinstance(text, KeptFile) and (is_store_file(path) or is_data_file(path))
        return KeptFile.of(text) if is_new_name else text

    return dict(_with_texts(dict(tables), as_kept))


def with_plain_names(value: Any) -> Any:
    """Return a value whose file names are plain text, so that a plan that is given it reads the files anew."""
    return _with_texts(value, lambda text, _: str(text) if isinstance(text, KeptFile) else text)


def read_store_tables(name: Any) -> dict[str, Any]:
    """Return a copy of the tables of a store's own plan, as they were when its system was read."""
    return with_kept_files(kept(name, STORE_PLAN, lambda file: with_kept_files(read_tables(Path(str(file))))))


def kept_files(value: Any) -> Iterator[KeptFile]:
    """Yield the files that some tables name, and those that the plans of their stores name."""
    if isinstance(value, KeptFile):
        yield value
        yield from kept_files(value.results.get(STORE_PLAN))
    elif isinstance(value, dict | list | tuple):
        for item in value.values() if isinstance(value, dict) else value:
            yield from kept_files(item)


def has_outdated_files(value: Any) -> bool:
    """Return whether a user's change of some tables reads one of their files again."""
    return any(file.is_outdated for file in kept_files(value))


def changed_files(value: Any) -> list[str]:
    """Return the names of the files that have other content than some tables have read."""
    return list(dict.fromkeys(str(file) for file in kept_files(value) if file.has_changed))


def warn_about_changed_files(value: Any) -> None:
    """Warn once if an answer from some tables rests on the old content of files."""
    if names := changed_files(value):
        warn(
            f"{listed(names)} {'has' if len(names) == 1 else 'have'} changed since the plan was read, but this answer "
            "uses the old content: read the plan again"
        )


def with_current_files(value: Any) -> Any:
    """Return a copy of some tables that has forgotten what it read from outdated files."""

    @cache
    def is_outdated_list(path: KeyPath) -> bool:
        return path[-2:] == ("trace", "file") and has_outdated_files(reduce(getitem, path, value))

    def current(text: str, path: KeyPath) -> str:
        if isinstance(text, KeptFile) and is_outdated_list(path[:-1]):
            return text.renewed()
        if not isinstance(text, KeptFile) or not has_outdated_files(text):
            return text
        if text.is_outdated:
            return text.renewed()
        return text.with_results(text.results | {STORE_PLAN: with_current_files(text.results[STORE_PLAN])})

    return _with_texts(value, current)


def with_files_of(tables: Mapping[str, Any], later_tables: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of some tables with what later tables have read from the same files."""
    later_files = {(file, file.place): file for file in kept_files(dict(later_tables))}

    def later(text: str, _: KeyPath) -> str:
        return later_files.get((text, text.place), text) if isinstance(text, KeptFile) else text

    return dict(_with_texts(dict(tables), later))


def _with_texts(value: Any, convert: Callable[[str, KeyPath], str], path: KeyPath = ()) -> Any:
    """Return a copy of a value in which each text is converted."""
    if isinstance(value, str):
        return convert(value, path)
    if type(value) is dict:
        return {name: _with_texts(item, convert, (*path, name)) for name, item in value.items()}
    if type(value) in (list, tuple):
        return type(value)(_with_texts(item, convert, (*path, index)) for index, item in enumerate(value))
    return value
