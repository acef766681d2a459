"""What the API reference documents, and a pytest plugin that runs its examples as they would be pasted."""

import inspect
import pkgutil
import re
from functools import cache, cached_property
from importlib import import_module

import pytest

import scalemodel as sm

SECTION = re.compile(r"^(\w[\w ]*)\n-{3,}\n", re.MULTILINE)
ENTRY = re.compile(r"^(\S.*?)(?: : (.+))?\n((?:(?: +.*)?\n)*)", re.MULTILINE)


def subjects():
    return [name for name in sm.__all__ if hasattr(getattr(sm, name), "__all__")]


def public_names(subject):
    """What ``from scalemodel.SUBJECT import *`` gives."""
    module = getattr(sm, subject)
    return {name: getattr(module, name) for name in module.__all__}


def taught_classes():
    """Plans and their results. No subject exports the classes of answers."""
    from scalemodel.plan.base_plan import BasePlan
    from scalemodel.plan.evaluation.verdict import Verdict
    from scalemodel.plan.questions import Result
    from scalemodel.plan.search.comparison.comparison import Comparison

    for module in pkgutil.iter_modules(import_module("scalemodel.plan.questions").__path__):
        import_module(f"scalemodel.plan.questions.{module.name}")
    public_names("plan")
    classes = [BasePlan, Verdict, Result, Comparison]
    for base in classes:
        classes += [kind for kind in base.__subclasses__() if kind.__module__.startswith("scalemodel.")]
    return {kind.__name__: kind for kind in classes}


def function_of(member):
    """The function behind a method or a property, or None for any other attribute."""
    if isinstance(member, property):
        return member.fget
    if isinstance(member, cached_property):
        return member.func
    member = getattr(member, "__func__", member)
    return member if inspect.isfunction(member) else None


def members_of(kind):
    """The public methods and properties that the library gives a class."""
    owners = [owner for owner in kind.__mro__ if owner.__module__.startswith("scalemodel.")]
    names = {name for owner in owners for name in vars(owner)}
    names = set(names).difference(getattr(kind, "__dataclass_fields__", ()))  # a default can be a function
    members = {name: inspect.getattr_static(kind, name, None) for name in sorted(names) if not name.startswith("_")}
    return {name: member for name, member in members.items() if function_of(member)}


@cache
def entries_of(subject):
    """The functions and classes of a subject, by name."""
    names = public_names(subject) | (taught_classes() if subject == "plan" else {})
    return {name: entry for name, entry in names.items() if inspect.isfunction(entry) or inspect.isclass(entry)}


def sections_of(docstring):
    _, *parts = SECTION.split(f"{docstring}\n")
    return dict(zip(parts[::2], parts[1::2], strict=True))


def described_names(docstring, *titles):
    """The names that have both a type and a description in these sections."""
    sections = sections_of(docstring)
    rows = [row for title in titles for row in ENTRY.findall(sections.get(title, ""))]
    return {name.strip(r" \*") for names, kind, text in rows if kind and text.strip() for name in names.split(",")}


@cache
def subjects_by_example():
    """The subject under which the site shows each docstring."""
    found = {}
    for subject in subjects():
        for entry in entries_of(subject).values():
            members = members_of(entry).values() if inspect.isclass(entry) else ()
            for documented in (entry, *members):
                if documented.__doc__ not in found or f"scalemodel.{subject}" in getattr(documented, "__module__", ""):
                    found[documented.__doc__] = subject
    return found


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    """Replace the globals of an example's module, which doctest supplies, with the public names of its subject."""
    if isinstance(item, pytest.DoctestItem) and (subject := subjects_by_example().get(item.dtest.docstring)):
        item.dtest.globs = {"__name__": "__main__", **public_names(subject)}
