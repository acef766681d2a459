"""Reprs of a few lines for objects that have many fields."""

import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from numbers import Real
from typing import Any

MAX_REPR_LENGTH = 400

_shows_all_fields = ContextVar("shows_all_fields", default=False)


def short_repr(text: str) -> str:
    """Put a text in angle brackets, and cut it if it is too long for a repr."""
    max_length = MAX_REPR_LENGTH - len("<>")
    return f"<{text}>" if len(text) <= max_length else f"<{text[: max_length - 1]}…>"


def call_text(name: str, arguments: Iterable[float], keywords: Mapping[str, float]) -> str:
    """Write a call with numbers, in the same way for any type of number and any order of the keywords."""
    texts = [str(float(value)) for value in arguments] + [f"{key}={float(keywords[key])}" for key in sorted(keywords)]
    return f"{name}({', '.join(texts)})"


def scipy_repr(value: Any) -> str | None:
    """Return the call that froze one of SciPy's own distributions, which print as an address; otherwise None."""
    if not (type(value).__module__.startswith("scipy.stats") and hasattr(value, "dist")):
        return None
    is_listed = type(getattr(sys.modules["scipy.stats"], value.dist.name, None)) is type(value.dist)
    if is_listed and all(isinstance(number, Real) for number in (*value.args, *value.kwds.values())):
        return call_text(f"scipy.stats.{value.dist.name}", value.args, value.kwds)
    return None


def is_random_variable(value: Any) -> bool:
    """Return whether a value is one of SciPy's random variables, whose base class has no public name."""
    return hasattr(type(value), "iccdf")


def summarised[C: type[Any]](*names: str) -> Callable[[C], C]:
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


def omitting_unset[C: type[Any]](*names: str) -> Callable[[C], C]:
    """Make the repr of a dataclass leave out some later fields while they are None, except within `full_reprs`."""

    def decorate(cls: Any) -> Any:
        full_repr: Callable[[Any], str] = cls.__repr__

        def shorter_repr(self: Any) -> str:
            text = full_repr(self)
            for name in () if _shows_all_fields.get() else names:
                text = text.replace(f", {name}=None", "")
            return text

        cls.__repr__ = shorter_repr
        return cls

    return decorate


@contextmanager
def full_reprs() -> Iterator[None]:
    """Print all fields meanwhile. A sweep tells its arguments apart by their reprs."""
    token = _shows_all_fields.set(True)
    try:
        yield
    finally:
        _shows_all_fields.reset(token)
