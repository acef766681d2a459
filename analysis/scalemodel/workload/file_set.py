"""The files of one trace: which they are, and what they must have in common."""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from io import IOBase
from pathlib import Path
from typing import Any

import numpy as np

from .._base.arrays import Words
from .._base.check import NoKeyField, is_column, must_be
from .._base.keys import are_uuids, key_column
from .._base.texts import Texts
from .._io.compressed import Decompressed
from .._io.file_lists import matching_files
from .._io.pipe import STANDARD_INPUT, Pipe, is_pipe
from .._tables import plain
from ..errors import BAD_INPUT, InputError, InputTypeError
from ..hashing import hash_keys
from .columns import Columns, NoRequests, ReadAgain, UnreadableRole
from .counted import Counted
from .field_positions import STABLE_FIELDS_ADVICE
from .formats import COMPRESSED_SUFFIXES, blocks
from .origin import Origin
from .time_order import TooLargeToSort

TraceFiles = str | Path | Iterable[str | Path]
"""A file, a folder, a pattern, or a list of these."""

SAMPLING_ADVICE = "sample it while reading, with scalemodel mrc --stream --method minisim"
"""For a trace that is too long to load."""

MAX_IDLE_LOG_BYTES = 1000
_IDLE_LOG = re.compile(rb"(?:(?:\+?OK|(?:Warning|Error): [^\n]*+)?[\r\n])*(?:\+?OK)?")
"""What redis-cli prints before the first command."""


@dataclass(frozen=True)
class FileSet:
    """The files of a trace. They are `is_listed` if the user wrote each name, and so has chosen their order."""

    paths: tuple[Path, ...]
    is_listed: bool
    lone_note: str = ""
    """Says so if a folder or a pattern has only one file."""
    pipe: Pipe | None = None
    """The only file, if that is a pipe. All its readers must share it."""

    def __iter__(self) -> Iterator[Path]:
        return iter(self.paths)


def file_set(names: Any) -> FileSet:
    """Return the files that `TraceFiles` stand for."""
    if isinstance(names, FileSet):
        return names
    is_listed = is_column(names)
    if isinstance(names, str | os.PathLike):
        names = [names]
    elif not (is_listed or isinstance(names, set | frozenset | Iterator)) or isinstance(names, IOBase):
        raise InputTypeError(must_be("path", "a file, a folder, a pattern or a list of them", names))
    groups = [(name, _files_of(name)) for name in names]
    paths = tuple(path for _, group in groups for path in group)
    if not paths:
        raise InputError("the list of files is empty")
    if len(paths) > 1:
        _check_distinct_files(paths)
    elif is_pipe(paths[0]):
        return FileSet(paths, is_listed, pipe=Pipe(paths[0]))
    elif paths[0] != Path(groups[0][0]):
        return FileSet(paths, is_listed, f"{paths[0].name} is the only file that was found.")
    return FileSet(paths, is_listed and len(paths) == len(groups))


def files_of_command(arguments: Sequence[str]) -> FileSet:
    """Return the files of a command. Their order may be that of a shell's pattern, so they do not count as listed."""
    return replace(file_set(arguments), is_listed=False)


def _files_of(name: Any) -> list[Path]:
    if not isinstance(name, str | os.PathLike):
        raise InputTypeError(must_be("each item of path", "a file, a folder or a pattern", name))
    if str(name) == "":  # it would stand for the working directory
        raise InputError("the name of the trace is empty")
    return [STANDARD_INPUT] if str(name) == "-" else matching_files(name)


def _check_distinct_files(paths: Sequence[Path]) -> None:
    path_by_identity: dict[Any, Path] = {}
    for path in paths:
        if is_pipe(path):
            raise InputError(f"{path} cannot be one of several files; save its data to a file first")
        status = path.stat()
        identity = (status.st_dev, status.st_ino) if status.st_ino else path.resolve()  # some mounts have no inodes
        if identity in path_by_identity:
            raise InputError(f"{path_by_identity[identity]} and {path} are the same file; name it only once")
        path_by_identity[identity] = path
    path_by_plain_name: dict[Path, Path] = {}
    for path in paths:
        plain_name = path.with_suffix("") if path.suffix.lower() in (*COMPRESSED_SUFFIXES, ".zip") else path
        if (other := path_by_plain_name.setdefault(plain_name.absolute(), path)) is not path:
            raise InputError(f"{other} and {path} differ only in their compression; leave one of them out")


@contextmanager
def naming(path: Path) -> Iterator[None]:
    """Make an error about bad input name its file."""
    try:
        yield
    except UnreadableRole as error:
        raise UnreadableRole(str(error) if str(path) in str(error) else f"{path}: {error}", error.role) from None
    except Counted as error:
        error.args = (f"{path} {error}",)
        raise
    except (NoRequests, TooLargeToSort) as error:
        raise type(error)(f"{path}: {error}") from None
    except MemoryError:
        raise InputError(f"{path} does not fit in memory; check that it is not corrupt, or {SAMPLING_ADVICE}") from None
    except BAD_INPUT as error:
        if str(path) in str(error):
            raise
        fault, *remedy = error.args if isinstance(error, NoKeyField) else [str(error)]
        fault = f"{path} {fault[3:]}" if fault.startswith("it ") else f"{path}: {fault}"
        raise (NoKeyField(fault, *remedy) if remedy else InputError(fault)) from None


def blocks_of_part(path: Path, format: str, options: dict[str, Any]) -> Iterator[Columns]:
    """Yield the blocks of one of several files. Their keys are in numpy or Arrow, or are a list of UUIDs."""
    if _is_empty(path):
        return
    for block in blocks(path, format, is_part=True, **options):
        if are_uuids(block.keys):
            yield block._replace(keys=list(block.keys))
        elif len(keys := key_column(block.keys)):
            yield block._replace(keys=keys.as_arrow() if isinstance(keys, Texts) else keys)


def hashes_of(keys: Any) -> Words:
    """Hash the keys of a block of `blocks_of_part`."""
    return hash_keys([key.bytes for key in keys] if are_uuids(keys) else keys)


def _is_empty(path: Path) -> bool:
    """Return whether a file has nothing from which to detect its format. MONITOR prints OK even for an idle server."""
    if not path.is_file() or path.stat().st_size > MAX_IDLE_LOG_BYTES:
        return False
    try:
        with Decompressed(path) as file:
            return bool(_IDLE_LOG.fullmatch(file.read(MAX_IDLE_LOG_BYTES + 1)))
    except InputError, OSError:  # the reader reports the damage
        return False


class SharedForm:
    """Checks that all files are written like the first. Their times are left to `file_order`."""

    def __init__(self) -> None:
        self._first_values: dict[str, tuple[str, Path]] = {}

    def check(self, path: Path, form: dict[str, str]) -> None:
        """Compare the `form_of` a file with those of the files before it."""
        for aspect, value in form.items():
            first_value, first_path = self._first_values.setdefault(aspect, (value, path))
            if value == first_value:
                continue
            if aspect == "database":
                raise ReadAgain(first_database="0")
            if aspect == "statuses":
                raise UnreadableRole(f"only one of {first_path} and {path} has that column", "status")
            advice = _ADVICE_BY_ASPECT.get(aspect, "leave one out, or export them in the same way")
            raise InputError(
                f"the files differ in their {aspect}: {first_value} in {first_path}, but {value} in {path}; {advice}"
            )


_ADVICE_BY_ASPECT = {
    "format": "name only the files of the trace, or state their format (--format)",
    "dates": 'set dates="day first", "month first" or "year first" (--dates)',
    "#Fields": "a number selects another field in each, so read them separately",
    "layout of lines": f"a number selects another field in each, so {STABLE_FIELDS_ADVICE}",
}


def form_of(block: Columns) -> dict[str, str]:
    """Return what another file must share with that of a block of `blocks_of_part`."""
    has_column = {
        "keys": True,
        "sizes": block.sizes is not None,
        "writes": block.writes is not None,
        "operations": block.operations is not None,
        "TTLs": block.ttls is not None,
    }
    form = {
        "format": block.origin.format,
        "key column": _key_fields(block.origin),
        "named columns": _named_columns(block.origin),
        "#Fields": block.origin.declared_names,
        "layout of lines": block.origin.positions,
        "columns": ", ".join(name for name, is_present in has_column.items() if is_present),
        "statuses": "present" if block.origin.fields_of("status") else "absent",
        "type of keys": _key_type(block.keys),
        "dates": block.origin.date_order,
        "database": block.origin.database,
    }
    return {aspect: value for aspect, value in form.items() if value}


def _key_fields(origin: Origin) -> str:
    """Return the fields of a table's key. One access log can name a site where another has none."""
    return "" if origin.format == "access-log" else ", ".join(repr(plain(name)) for name in origin.fields_of("key"))


def _named_columns(origin: Origin) -> str:
    """Return the names of the columns that the user has selected, perhaps by their numbers."""
    return ", ".join(repr(plain(name)) for role in origin.roles if not role.is_guessed for name in role.fields)


def _key_type(keys: Any) -> str:
    if isinstance(keys, np.ndarray | Sequence):
        return "UUIDs" if are_uuids(keys) else "integers"
    return "text" if isinstance(keys[0].as_py(), str) else "bytes"
