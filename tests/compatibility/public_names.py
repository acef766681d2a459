"""What programs may use of this library, in lines such as

    latency.fit(samples, family: ['exponential', 'gamma'] = 'gamma', **options)     functions, classes and methods
    latency.Fit is display.Shown                                                    what a class can do besides
    latency.Fit has law distance                                                    fields and attributes
    topology.LEVELS = ('region', 'zone', 'rack')                                    constants
    scalemodel balance has --nodes= --json                                          options of a command

An argument after a colon has these words to choose from; a default that is no plain value is written ``...``.
"""

import inspect
import re
import types
import typing
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any, Literal

import click

import scalemodel
from scalemodel.cli import main

PLAIN = (bool, int, float, str, bytes, types.NoneType)
OPERATORS = re.compile(
    "__(add|radd|sub|mul|rmul|truediv|pow|neg|or|and|lt|len|iter|next|contains|getitem|call|enter|exit|float|int|str)__"
)


class _Written:
    """Shows itself in a signature as the text that it is given."""

    def __init__(self, text: str) -> None:
        self.text = text

    def __repr__(self) -> str:
        return self.text


# ---------------------------------------------------------------- writing the lines


def lines(project: Path) -> Iterator[str]:
    """Write down what the installed release offers; `project` is its checkout, whose examples are read."""
    places = classes()
    looked_at = _returned(project)
    for subject, module, name in _public():
        value, path = getattr(module, name), f"{subject}.{name}"
        if not isinstance(value, type):
            yield _line(path, value)
            continue
        yield path if name in looked_at else _line(path, value)
        bases = [base for base in value.__mro__[1:] if base in places]
        inherited = {member for base in bases for member in members(base)}
        own = [member for member in members(value) if member not in inherited]
        methods = [member for member in own if signature(value, member)]
        yield from (f"{path} is {places[base]}" for base in bases)
        yield from (_line(f"{path}.{member}", value, member) for member in methods)
        if attributes := [member for member in own if member not in methods]:
            yield f"{path} has {' '.join(attributes)}"
    yield from (f"scalemodel {name} has {' '.join(options(name))}" for name in commands())


def classes() -> dict[type, str]:
    """Return the classes that subjects list, with their public names."""
    return {
        getattr(module, name): f"{subject}.{name}" for subject, module, name in _public() if _is_class(module, name)
    }


def _public() -> Iterator[tuple[str, types.ModuleType, str]]:
    """Go through the names of each subject: those it lists, or else those it defines itself."""
    for subject in scalemodel.__all__:
        module = import_module(f"scalemodel.{subject}")
        own = [name for name, value in vars(module).items() if _is_own(module, name, value)]
        yield from ((subject, module, name) for name in getattr(module, "__all__", own))


def _is_own(module: types.ModuleType, name: str, value: Any) -> bool:
    if name.startswith("_") or isinstance(value, types.ModuleType):
        return False
    if isinstance(value, PLAIN):
        return module.__name__ == "scalemodel.units"  # elsewhere these are limits and texts
    words = isinstance(value, tuple | dict) and all(isinstance(each, str) for each in value)
    return words or getattr(value, "__module__", None) == module.__name__


def _is_class(module: types.ModuleType, name: str) -> bool:
    return isinstance(getattr(module, name), type)


def members(kind: type) -> list[str]:
    """Return what the library gives a class: public fields, attributes and methods, and operators."""
    ours = [each for each in reversed(kind.__mro__) if each.__module__.startswith("scalemodel")]
    found = dict.fromkeys(name for each in ours for name in (*inspect.get_annotations(each), *vars(each)))
    return [name for name in found if not name.startswith("_") or OPERATORS.fullmatch(name)]


def _returned(project: Path) -> set[str]:
    """Name the classes that functions return and no example builds: their fields count, but not how they are built."""
    texts = [path.read_text(encoding="utf-8") for path in (project / "README.md", *project.glob("notebooks/*.ipynb"))]
    for path in (project / "analysis" / "scalemodel").rglob("*.py"):
        texts += re.findall(r"^\s*(?:>>>|\.\.\.) (.*)", path.read_text(encoding="utf-8"), re.MULTILINE)
    built = set(re.findall(r"\b([A-Z]\w+)\(", "\n".join(texts)))
    functions = [getattr(module, name) for _, module, name in _public()]
    for kind in [each for each in functions if isinstance(each, type)]:
        parts = [inspect.getattr_static(kind, name) for name in members(kind) if hasattr(kind, name)]
        functions += [getattr(each, "fget", None) or getattr(each, "func", None) or each for each in parts]
    said = [str(getattr(each, "__annotations__", {}).get("return")) for each in functions if not isinstance(each, type)]
    return set(re.findall(r"\b[A-Z]\w+", " ".join(said))) - built - {"CrushMap", "Repair"}  # which users do build


def _line(path: str, value: Any, member: str = "") -> str:
    if found := signature(value, member):
        return f"{path}{found}"
    if isinstance(value, tuple | list | dict | frozenset):
        return f"{path} = {tuple(map(str, value))}"
    if path.startswith("units."):
        return f"{path} = {value!r}"
    return path


def signature(value: Any, member: str = "") -> inspect.Signature | None:
    """Return how a function, a class or a method is called, with words to choose from and plain defaults only."""
    static = inspect.getattr_static(value, member, None) if member else value
    found = getattr(value, member, None) if member else value
    if not callable(found) or (member and not isinstance(static, types.FunctionType | classmethod | staticmethod)):
        return None
    try:
        given = inspect.signature(found)
    except (TypeError, ValueError):
        return None
    where = getattr(
        inspect.unwrap(getattr(found, "__init__", found) if isinstance(found, type) else found), "__globals__", {}
    )
    parameters = list(given.parameters.values())[isinstance(static, types.FunctionType) and bool(member) :]
    return inspect.Signature([_parameter(each, where) for each in parameters])


def _parameter(parameter: inspect.Parameter, where: dict[str, Any]) -> inspect.Parameter:
    words, default = _words(parameter.annotation, where), parameter.default
    if default is not parameter.empty and default is not ... and not isinstance(default, PLAIN):
        default = _Written("...")
    # The library's own class of parameters would print the words without quotes.
    return inspect.Parameter(parameter.name, parameter.kind, annotation=words or parameter.empty, default=default)


def _words(annotation: Any, where: dict[str, Any]) -> list[Any]:
    """Return the choices of a `Literal`, wherever it is in an annotation."""
    if isinstance(annotation, str):
        try:
            annotation = eval(annotation, dict(where))
        except Exception:  # names that are imported for type checkers only
            return []
    inner = typing.get_args(annotation)
    return (
        list(inner)
        if typing.get_origin(annotation) is Literal
        else [word for each in inner for word in _words(each, where)]
    )


# ---------------------------------------------------------------- the command


def commands() -> list[str]:
    """Name the commands of the command line."""
    return main.list_commands(click.Context(main))


def options(name: str) -> list[str]:
    """Return the options of a command, with ``=`` where they take a value; none if there is no such command."""
    context = click.Context(main, **main.context_settings)
    command = main.get_command(context, name)
    given = command.get_params(click.Context(command, parent=context)) if command else []
    found = [each for each in given if isinstance(each, click.Option)]
    return [word + "=" * (not each.is_flag) for each in found for word in (*each.opts, *each.secondary_opts)]
