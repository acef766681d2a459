"""The note on the error for a missing name of a public module."""

import dis
import re
import sys
from functools import cache, lru_cache
from importlib import import_module
from importlib.util import find_spec
from types import FrameType, ModuleType
from typing import Any

from .declared import declared_names
from .related import example_of, fitted_note, listing, related_names, room_beside, summary_of


def missing_name(module: ModuleType, name: str) -> AttributeError:
    """Return the error for an unknown name, with a note. Call it directly from the module's `__getattr__`."""
    error = AttributeError(f"module {module.__name__!r} has no attribute {name!r}", name=name, obj=module)
    if not name.startswith("_"):
        error.add_note(_note(module, name, room_beside(error), is_written=_is_written_lookup(sys._getframe(1).f_back)))
    return error


def guide_module(name: str) -> None:
    """Have a public module that defines its names itself say what exists, as a subject does."""
    module = sys.modules[name]

    def refuse(missing: str) -> Any:
        raise missing_name(module, missing)

    vars(module)["__getattr__"] = refuse


def _is_written_lookup(frame: FrameType | None) -> bool:
    """Return whether a frame runs ``module.name``. `hasattr` and tools that probe every module must import nothing."""
    return frame is not None and dis.opname[frame.f_code.co_code[frame.f_lasti]] in ("LOAD_ATTR", "LOAD_METHOD")


@lru_cache(maxsize=256)
def _note(module: ModuleType, missing: str, room: int, is_written: bool) -> str:
    """Return the related names, with as much of the module's summary, example and names as there is room for."""
    subject = module.__name__.partition(".")[2]
    own_names = names_by_subject()[subject] if subject else dir(module)
    summaries = {name: summary_of(getattr(module, name)) if subject and is_written else "" for name in own_names}
    elsewhere = {
        f"scalemodel.{other}.{name}": ""
        for other, names in names_by_subject().items()
        for name in names
        if name not in own_names
    }
    if subject:  # another subject's name comes up only if it is the very name, or if nothing here is related
        same_names = [name for name in elsewhere if name.endswith(f".{missing}")]
        related = [*same_names, *related_names(missing, summaries, subject)] or related_names(missing, elsewhere)
    else:
        related = related_names(missing, summaries | elsewhere)
    members = {name: _member(module, name) if is_written else None for name in related}
    summary = re.split(r"\n\n(?:>>>|Examples\n)", module.__doc__ or "")[0].strip()
    overview = [*summary.split("\n\n", 1), example_of(module)] if subject else [_related_subjects(missing)]
    return fitted_note(members, [*overview, listing(own_names)], room)


def _member(module: ModuleType, name: str) -> Any:
    """Return a name of a module, or an object of another subject by its full name."""
    subject, _, last_name = name.rpartition(".")
    return getattr(import_module(subject) if subject else module, last_name)


def _related_subjects(missing: str) -> str:
    """Return a line for each subject that a missing name suggests, with the first line of its docstring."""
    titles = {name: source.partition("\n")[0].strip('"') for name, source in _sources().items()}
    return "\n".join(f"{name}: {titles[name]}" for name in related_names(missing, titles))


@cache
def _sources() -> dict[str, str]:
    specs: dict[str, Any] = {name: find_spec(f"scalemodel.{name}") for name in sys.modules["scalemodel"].__all__}
    return {name: spec.loader.get_source(spec.name) for name, spec in specs.items()}


@cache
def names_by_subject() -> dict[str, list[str]]:
    """Return the public names of each subject, without importing any."""
    return {subject: declared_names(source) for subject, source in _sources().items()}
