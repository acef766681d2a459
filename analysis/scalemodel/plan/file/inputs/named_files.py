"""All files that a plan names, including those that only an alternative or a search would read."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...._io.file_lists import existing_files
from ....errors import BAD_INPUT
from .kept_files import kept_files, with_kept_files
from .reading import read_tables


def named_files(tables: Mapping[str, Any], own_file: Path | None) -> set[Path]:
    """Return a plan's own file, and the existing files that it or the plan of one of its stores names.

    The keys of an alternative have many spellings, and are read only in a comparison. So each of its texts counts,
    but not for a page: an earlier report may be in a folder named ``redis``, or match the machines ``r*``.
    """
    files: set[Path] = set()
    pending = [(tables, own_file)]
    while pending:
        tables, file = pending.pop()
        named = [match for name in kept_files(dict(tables)) for match in existing_files(name.place)]
        folders = [Path(), file.parent] if file else [Path()]
        named += [
            match
            for key in ("alternatives", "explore")
            for text in _texts(tables.get(key))
            for folder in folders
            for match in existing_files(folder / text)
            if match.suffix.lower() not in (".html", ".htm")
        ]
        for new_file in {match.resolve() for match in named} - files:
            files.add(new_file)
            if new_file.suffix == ".toml":
                with suppress(OSError, *BAD_INPUT):
                    pending.append((with_kept_files(read_tables(new_file)), new_file))
    return files | {own_file} if own_file and own_file.is_file() else files


def _texts(value: Any) -> Iterator[str]:
    if isinstance(value, Mapping | list | tuple):
        for item in value.values() if isinstance(value, Mapping) else value:
            yield from _texts(item)
    elif isinstance(value, str) and value:
        yield value
