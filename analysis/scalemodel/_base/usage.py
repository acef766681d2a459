"""How to call a function: its short signature for `?` and `help`, and a note on the error of a wrong call."""

import inspect
import sys
import traceback
import typing
from collections.abc import Callable, Iterable, Mapping
from types import FunctionType, NoneType, UnionType
from typing import Any, Literal, TypeVar

from .._guidance.related import example_of, parameters_of
from ..errors import InputError, InputTypeError
from .callers import WRAPPER_MODULES, is_users_call

F = TypeVar("F", bound=Callable[..., Any])

_UNIONS = (typing.Union, UnionType)


class _ShortParameter(inspect.Parameter):
    """A parameter that has its real annotation, and prints it with the aliases of the module that declares it."""

    module = ""

    def __str__(self) -> str:
        from numpy.typing import ArrayLike  # imported late, because it is slow to load

        name = inspect.Parameter(self.name, self.kind)
        default = "..." if self.default is ... else repr(self.default)
        if self.annotation is self.empty:
            return str(name) if self.default is self.empty else f"{name}={default}"
        names = {"ArrayLike": ArrayLike, **getattr(sys.modules.get(self.module), "__dict__", {})}
        aliases = {key: typing.get_args(union) for key, union in names.items() if typing.get_origin(union) in _UNIONS}
        text = f"{name}: {_short_text(self.annotation, aliases)}"
        return text if self.default is self.empty else f"{text} = {default}"


def _short_text(annotation: Any, aliases: Mapping[str, tuple[Any, ...]]) -> str:
    """Write an annotation without the modules of its classes, and with an alias in place of that alias's members.

    Examples
    --------
    >>> _short_text(Callable[[int], str | bytes | None], {"Text": (str, bytes)})
    'Callable[[int], Text | None]'
    """
    origin = typing.get_origin(annotation)
    members = typing.get_args(annotation)
    if origin in _UNIONS:
        for name in sorted(aliases, key=lambda name: -len(aliases[name])):
            if not name.startswith("_") and all(member in members for member in aliases[name]):
                members = (name, *(member for member in members if member not in aliases[name]))
        return " | ".join(dict.fromkeys(_short_text(member, aliases) for member in members))
    if origin is Literal:
        return f"Literal[{', '.join(map(repr, members))}]"
    if getattr(origin, "__name__", None) == "ndarray":
        return "ndarray"
    if origin is not None and members:
        return _short_text(origin, aliases) + _short_text(list(members), aliases)
    if isinstance(annotation, list):
        return f"[{', '.join(_short_text(member, aliases) for member in annotation)}]"
    if isinstance(annotation, typing.ForwardRef):
        return annotation.__forward_arg__
    if annotation is NoneType or annotation is ...:
        return "None" if annotation is NoneType else "..."
    return getattr(annotation, "__name__", None) or str(annotation)


def shorten_signatures(member: Any) -> None:
    """Give a function, or the public methods of a class, a signature that prints in a few lines."""
    if isinstance(member, type):
        for owner in member.__mro__:
            if owner.__module__.startswith("scalemodel."):
                for name, method in vars(owner).items():
                    if name == "__init__" or not name.startswith("_"):
                        shorten_signatures(method.__func__ if isinstance(method, classmethod) else method)
    elif isinstance(member, FunctionType) and "__signature__" not in vars(member):
        annotations = (annotation for name, annotation in member.__annotations__.items() if name != "return")
        if any(map(typing.get_origin, annotations)):
            vars(member)["__signature__"] = _short_signature(member)


def _short_signature(function: Callable[..., Any]) -> inspect.Signature:
    signature = inspect.signature(function)
    parameters = [
        _ShortParameter(name, parameter.kind, default=parameter.default, annotation=parameter.annotation)
        for name, parameter in signature.parameters.items()
    ]
    for parameter in parameters:
        parameter.module = inspect.unwrap(function).__module__
    return signature.replace(parameters=parameters)


def signature_of_first_overload(function: F) -> F:
    """Have `?`, `help` and a note on usage show the keywords that a function's first overload lists."""
    first = typing.get_overloads(function)[0]
    vars(function)["__signature__"] = _short_signature(getattr(first, "__func__", first))
    return function


def unknown_keyword(text: str) -> InputError:
    """Return the error for a keyword that ``**options`` has taken. `add_usage` treats it as any wrong keyword."""
    error = InputError(text)
    vars(error)["is_about_keyword"] = True
    return error


def add_usage(error: Exception, function: Callable[..., Any], keywords: Iterable[str]) -> None:
    """Say how to call a function, if a wrapper caught its refusal of a user's keywords or types.

    The note has the parameters, the first example, and the other functions that take an unknown keyword.
    """
    is_about_keyword = hasattr(error, "is_about_keyword")
    if not (isinstance(error, TypeError) or is_about_keyword):
        return
    modules = (frame.f_globals.get("__name__") for frame, _ in traceback.walk_tb(error.__traceback__))
    is_unbound = all(module in WRAPPER_MODULES for module in modules)
    has_usage = any(note.startswith("Usage: ") for note in getattr(error, "__notes__", ()))
    is_wrong_call = is_unbound or is_about_keyword or isinstance(error, InputTypeError)
    if has_usage or not is_wrong_call or not is_users_call(sys._getframe(1)):
        return
    function = inspect.unwrap(function)
    parameters = inspect.signature(function).parameters
    if not is_unbound and list(parameters) == ["self"]:  # a lazy property
        return
    owner = function.__qualname__.removesuffix(".__init__")
    documented = function.__globals__.get(owner, function)  # a constructor is documented in its class
    name = owner.rpartition(".")[2]  # a method can belong to an internal class
    lines = [f"Usage: {name}{parameters_of(function)}", example_of(documented)]
    if not any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values()):
        for keyword in keywords:
            if keyword not in parameters and (others := _functions_with(function.__module__, keyword)):
                lines.append(f"`{keyword}` is a parameter of {', '.join(others)}.")
    error.add_note("\n".join(filter(None, lines)))


def _functions_with(module: str, parameter: str) -> list[str]:
    """Return the public functions that have a parameter, in the subject to which a module belongs."""
    subject = sys.modules[".".join(module.split(".")[:2])]
    members = {name: getattr(subject, name) for name in getattr(subject, "__all__", ())}
    return [
        name
        for name, member in members.items()
        if inspect.isfunction(member) and parameter in inspect.signature(member).parameters
    ]
