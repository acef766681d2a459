"""Which notebooks pytest finds in a folder, and what the marks of a cell tell nbval. A refresh follows both."""

from collections.abc import Iterable, Mapping
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

from ...errors import InputError

SKIPPED_FOLDERS = (".*", "*.egg", "_darcs", "build", "CVS", "dist", "node_modules", "venv", "{arch}")
"""The default of pytest's `norecursedirs`."""

ENVIRONMENT_FILES = ("pyvenv.cfg", "conda-meta/history")
"""The files by which pytest recognises a virtual environment."""

SKIP_MARKS = frozenset({"nbval-skip"})
RAISING_MARKS = frozenset({"nbval-raises-exception", "raises-exception"})
IGNORING_MARKS = frozenset({"nbval-ignore-output", "pytest-validate-ignore-output"})


def notebooks_in(paths: Iterable[Path]) -> list[Path]:
    """Return the named notebooks and those below the named folders, each once."""
    notebooks = dict[Path, Path]()
    for path in paths:
        named_notebooks = notebooks_below(path) if path.is_dir() else [path]
        if not named_notebooks:
            raise InputError(
                f"{path} contains no notebooks: name a folder with .ipynb files, or a plan to write them for"
            )
        for notebook in named_notebooks:
            notebooks.setdefault(notebook.resolve(), notebook)
    return list(notebooks.values())


def notebooks_below(folder: Path) -> list[Path]:
    """Return the notebooks in a folder and its subfolders. One that several links lead to is listed once."""
    root = folder.resolve()
    visited = set[Path]()
    paths = dict[Path, Path]()
    for parent, folders, names in folder.walk(on_error=_raise, follow_symlinks=True):
        real_parent = parent.resolve()
        if real_parent in visited or real_parent in root.parents:
            folders.clear()
            continue
        visited.add(real_parent)
        folders[:] = sorted(name for name in folders if not _is_skipped(parent / name))
        for name in sorted(names):
            if name.endswith(".ipynb"):
                paths.setdefault((parent / name).resolve(), parent / name)
    return list(paths.values())


def _raise(error: OSError) -> None:
    raise error


def _is_skipped(folder: Path) -> bool:
    is_environment = any((folder / name).is_file() for name in ENVIRONMENT_FILES)
    return is_environment or any(fnmatch(folder.name, pattern) for pattern in SKIPPED_FOLDERS)


def marks_of(cell: Mapping[str, Any]) -> set[str]:
    r"""Return the tags of a cell, and those that its comments stand for.

    Examples
    --------
    >>> sorted(marks_of({"metadata": {"tags": ["slow"]}, "source": "# NBVAL_SKIP\nrun()  # NBVAL_IGNORE_OUTPUT"}))
    ['nbval-skip', 'slow']
    """
    lines = (line.strip() for line in cell["source"].splitlines())
    comments = (line.lstrip("#").strip() for line in lines if line.startswith("#"))
    markers = (comment for comment in comments if comment.startswith(("NBVAL_", "PYTEST_")) and comment.isupper())
    return {*cell["metadata"].get("tags", ()), *(marker.lower().replace("_", "-") for marker in markers)}
