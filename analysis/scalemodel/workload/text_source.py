"""The text of a trace, which can be opened more than once."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from .._tables import Text

Source = Path | Callable[[], Any]
"""A file, or a function that returns a new stream of its bytes."""


def opened(source: Source) -> Text:
    """Return the text from its start."""
    return Text(source if isinstance(source, Path) else source())


def line_blocks(source: Source) -> Iterator[Any]:
    """Yield blocks of lines, as Arrow strings."""
    with opened(source) as text:
        yield from text.blocks()
