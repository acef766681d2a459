"""The example files that ship with the notebooks."""

import os
from pathlib import Path

from ..._io.files import shipped
from ..plan import Plan, read_plan


def file_or_example(path: str, example: str) -> str:
    """Return the path of a notebook's file, or that of the packaged example if the notebook was copied without it.

    Only the notebook's own example is replaced, and a printed line says so. A file with its name in the working
    directory takes precedence over the package. Any other path is returned as it is, even if it is missing.

    Parameters
    ----------
    path : str
        The path in the notebook's first cell.
    example : str
        The path of the notebook's example, relative to the packaged notebooks.

    Returns
    -------
    str
        The path to read. It is `path`, the example's name in the working directory, or the packaged file.

    Examples
    --------
    >>> file_or_example("mine.toml", "orders.toml")
    'mine.toml'
    """
    if str(path) != example or os.path.lexists(example):
        return path
    name = Path(example).name
    if os.path.lexists(name):
        print(f"Using {name} from this folder.")
        return name
    print(f"Using the packaged example, because this folder has no {name}.")
    return os.path.normpath(shipped("notebooks") / example)


def example_plan(name: str) -> Plan:
    """Read a packaged plan. Its name is relative to the notebooks."""
    return read_plan(os.path.normpath(shipped("notebooks") / name))
