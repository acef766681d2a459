"""The exceptions for bad input. Any other `ValueError` or `TypeError` from the library is a bug.

>>> import scalemodel as sm
>>> try:
...     sm.latency.Exponential(-1)
... except sm.errors.InputError as error:
...     print(error)
the mean must be a positive number of seconds (got -1)
"""

from collections.abc import Iterator
from contextlib import contextmanager
lazy import traceback
lazy from pathlib import Path

__all__ = ["BAD_INPUT", "InputError", "InputTypeError"]


class _ShownBriefly(Exception):
    """An error about input, which a notebook shows without the frames of the library."""

    def _render_traceback_(self) -> list[str]:
        """Return the lines that IPython shows in place of a traceback: the cell's failing line, and the message."""
        frames = traceback.extract_tb(self.__traceback__)
        cell_lines = [f"----> {frame.lineno} {frame.line}" for frame in frames if frame.name == "<module>"]
        if cell_lines and "Lesson.read(" in cell_lines[0]:  # that cell is folded, and the mistake is in the one above
            cell_lines = []
        return [*cell_lines[:1], f"{type(self).__name__}: {self}", *getattr(self, "__notes__", ())]


class InputError(_ShownBriefly, ValueError):
    """A value, a plan or a file is not valid. The message says what is allowed."""


class InputTypeError(_ShownBriefly, TypeError):
    """An argument has the wrong type. The message says which types are allowed."""


class MissingFileError(FileNotFoundError, InputError):
    """A file that the user has named does not exist. The message has the folder in which it was sought."""

    def __str__(self) -> str:
        place = Path(self.filename).absolute()
        return f'there is no file "{place.name}" in {place.parent}: correct its path'


BAD_INPUT = (InputError, InputTypeError)
"""Both exceptions, for ``except BAD_INPUT``."""

PARSER_ERRORS = (ValueError, TypeError, LookupError, AttributeError, ArithmeticError, RecursionError)
"""What a parser raises for a damaged document, as does code that takes fields out of one and converts them."""


@contextmanager
def prefixed(prefix: str) -> Iterator[None]:
    """Begin the message of an `InputError` with the file or the key that it concerns."""
    try:
        yield
    except InputError as error:
        raise InputError(f"{prefix}{error}") from None


@contextmanager
def missing_file_as_input_error() -> Iterator[None]:
    """Make a `FileNotFoundError` an `InputError` too, so that a notebook shows it in one line."""
    try:
        yield
    except FileNotFoundError as error:
        if error.filename is None:
            raise
        raise MissingFileError(error.errno, error.strerror, error.filename) from None


@contextmanager
def malformed_as(message: str) -> Iterator[None]:
    """Turn `PARSER_ERRORS` into an `InputError` with this message.

    Call no model within the block, because its bugs would be reported as bad input.
    """
    try:
        yield
    except InputError:
        raise
    except PARSER_ERRORS as error:
        raise InputError(message) from error


def reason_of(error: Exception) -> str:
    """Return the message of an error about bad input or about a file."""
    if isinstance(error, OSError) and error.strerror and error.filename:
        return f"{error.strerror}: {error.filename}"
    return str(error)
