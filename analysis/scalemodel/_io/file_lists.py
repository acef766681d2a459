"""The files that a folder or a pattern stands for."""

import os
import re
from collections.abc import Iterator
from glob import glob
from pathlib import Path

from ..errors import InputError

_WILDCARD = re.compile(r"[*?]|\[.+\]")


def matching_files(name: str | os.PathLike[str]) -> list[Path]:
    """Return the files of a folder or a pattern, sorted by name. Any other path is returned alone, even if missing.

    A path that exists is no pattern. Names that begin with ``.`` or ``_`` are left out, such as Spark's ``_SUCCESS``.
    So are subfolders, except for partitions such as ``day=2026-03-02``.
    """
    path = Path(name)
    if os.path.isdir(path):
        candidates = [path]
    elif os.path.exists(path) or not (candidates := _matches(path)):
        return [path]
    else:
        candidates = list(filter(_is_part, candidates))
    files = sorted({file for candidate in candidates for file in _files_in(candidate)}, key=_name_with_numbers)
    if not files:
        raise InputError(
            f"{path} has no files; for those in its subfolders, use a pattern such as '{path / '**' / '*'}'"
        )
    return files


def existing_files(name: str | os.PathLike[str]) -> list[Path]:
    """Return those of the `matching_files` that exist, which can be none."""
    try:
        return list(filter(os.path.isfile, matching_files(name)))
    except OSError, ValueError:  # such as an empty folder, or a NUL character
        return []


def _matches(pattern: Path) -> list[Path]:
    if not _WILDCARD.search(str(pattern)) or not (root := next(filter(os.path.isdir, pattern.parents), None)):
        return []
    rest = pattern.relative_to(root)
    underscores = sum(part.startswith("_") for part in rest.parts)  # those that the pattern spells out
    names = map(Path, glob(str(rest), root_dir=root, recursive=True))
    return [root / name for name in names if sum(part.startswith("_") for part in name.parts) <= underscores]


def _is_part(path: Path) -> bool:
    """Return whether an entry holds data. A broken link counts, so that it is reported as missing."""
    return "=" in path.name if path.is_dir() else path.is_file() or not path.exists()


def _files_in(path: Path) -> Iterator[Path]:
    if not path.is_dir():
        yield path
        return
    for entry in path.iterdir():
        if not entry.name.startswith((".", "_")) and _is_part(entry):
            yield from _files_in(entry)


def _name_with_numbers(path: Path) -> tuple[list[int | str], Path]:
    """Return a key that sorts ``part-2`` before ``part-10``."""
    pieces = re.split(r"(\d+)", path.as_posix())
    return [int(piece) if index % 2 else piece for index, piece in enumerate(pieces)], path
