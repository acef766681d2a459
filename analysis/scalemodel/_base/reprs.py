"""Reprs of a few lines for objects that have many fields."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TypeVar

C = TypeVar("C", bound=type[Any])

MAX_REPR_LENGTH = 400

_shows_all_fields = ContextVar("shows_all_fields", default=False)


def short_repr(text: str) -> str:
    """Put a text in angle brackets, and cut it if it is too long for a repr."""
    max_length = MAX_REPR_LENGTH - len("<>")
    return f"<{text}>" if len(text) <= max_length else f"<{text[: max_length - 1]}…>"


def summarised(*names: str) -> Callable[[C], C]:
    """Make the repr of a dataclass show only some attributes, except within `full_reprs`."""

    def decorate(cls: Any) -> Any:
        full_repr: Callable[[Any], str] = cls.__repr__

        def summary(self: Any) -> str:
            if _shows_all_fields.get():
                return full_repr(self)
            values = ", ".join(f"{name}={getattr(self, name)!r}" for name in names)
            return short_repr(f"{type(self).__name__} {values}")

        cls.__repr__ = summary
        return cls

    return decorate


@contextmanager
def full_reprs() -> Iterator[None]:
    """Print all fields meanwhile. A sweep tells its arguments apart by their reprs, also those that it has stored."""
    token = _shows_all_fields.set(True)
    try:
        yield
    finally:
        _shows_all_fields.reset(token)
