"""Every argument, field and result of the core subjects and of plans can be looked up.

The plugin `reference_entries` runs the examples with only the public names.
"""

import doctest
import inspect
import re
from dataclasses import fields, is_dataclass
from functools import cache
from types import FunctionType

import pandas as pd
import pytest
from paths import ROOT
from reference_entries import described_names, entries_of, function_of, members_of, public_names, sections_of

from scalemodel._sweeps.pickled import OfOneRelease
from scalemodel.placement import Movement

COMPLETE = ("placement", "latency", "replication", "quorum", "cache", "availability", "plan")


@cache
def library_classes():
    sources = (path.read_text(encoding="utf-8") for path in (ROOT / "analysis" / "scalemodel").rglob("*.py"))
    return {name for source in sources for name in re.findall(r"^class ([A-Z]\w*)", source, re.MULTILINE)}


def arguments_of(function):
    return [name for name in inspect.signature(function).parameters if name not in ("self", "cls") and name[0] != "_"]


def returned_words(function):
    text = inspect.formatannotation(function.__annotations__.get("return"))
    return set(re.findall(r"\w+", text)) - {"None"}


def gaps_of_call(function, docstring):
    arguments = arguments_of(function)
    described = described_names(docstring, "Parameters", "Other Parameters")
    yield from (f"no entry for {name}" for name in arguments if name not in described)
    if not inspect.getfullargspec(inspect.unwrap(function)).varkw:
        yield from (f"an entry for the unknown {name}" for name in sorted(described.difference(arguments)))
    returned = returned_words(function)
    named = set(re.findall(r"\w+", sections_of(docstring).get("Returns", "")))
    yield from (f"Returns does not name {name}" for name in sorted((returned & library_classes()) - named))
    if "DataFrame" in returned and not ("column" in docstring and "``" in docstring):
        yield "no columns are named"


def gaps_of_function(function):
    docstring = inspect.getdoc(function) or ""
    yield from gaps_of_call(function, docstring)
    titles = ["Returns", "Examples"] if returned_words(function) else ["Examples"]
    yield from (f"no {title}" for title in titles if title not in sections_of(docstring))


def gaps_of_class(kind):
    docstring = inspect.getdoc(kind) or ""
    if taught := issubclass(kind, OfOneRelease):  # a plan or one of its results
        own_fields = [field.name for field in fields(kind)] if is_dataclass(kind) else []
        inherited = {name for base in kind.__mro__[1:] for name in described_names(inspect.getdoc(base), "Attributes")}
        names = [name for name in own_fields if name[0] != "_" and name not in inherited]
    else:
        names = arguments_of(kind) if inspect.isfunction(kind.__init__) or issubclass(kind, tuple) else []
    described = described_names(docstring, "Parameters", "Attributes")
    yield from (f"no entry for {name}" for name in names if name not in described)
    if not taught and not inspect.getfullargspec(inspect.unwrap(kind.__init__)).varkw:
        unknown_names = described_names(docstring, "Parameters").difference(names)
        yield from (f"an entry for the unknown {name}" for name in sorted(unknown_names))
    if "Parameters" in sections_of(docstring) and "Examples" not in sections_of(docstring):
        yield "no Examples"
    for name, member in members_of(kind).items():
        if not (text := inspect.getdoc(getattr(kind, name)) or inspect.getdoc(function_of(member))):
            yield f"{name}: no docstring"
        elif isinstance(member, FunctionType | classmethod | staticmethod):
            yield from (f"{name}: {gap}" for gap in gaps_of_call(function_of(member), text))


def gaps_of(entry):
    return list(gaps_of_class(entry) if inspect.isclass(entry) else gaps_of_function(entry))


@pytest.mark.parametrize("subject", COMPLETE)
def test_every_argument_and_result_has_an_entry(subject):
    gaps = [f"{name}: {gap}" for name, entry in entries_of(subject).items() for gap in gaps_of(entry)]
    assert not gaps, "\n".join(gaps)


def test_each_kind_of_gap_is_found():
    def moves(before, after, *, spread=None) -> tuple[Movement, pd.DataFrame]:
        """Return what moves.

        Parameters
        ----------
        before : Placement
        after, ring : Placement
            The placement after the change.
        """

    assert gaps_of(moves) == [
        "no entry for before",
        "no entry for spread",
        "an entry for the unknown ring",
        "Returns does not name Movement",
        "no columns are named",
        "no Returns",
        "no Examples",
    ]


@pytest.mark.parametrize(("subject", "name"), [("placement", "movement"), ("plan", "pareto"), ("workload", "Zipf")])
def test_an_example_gets_only_the_public_names_of_its_subject(subject, name, request):
    module = inspect.getmodule(inspect.unwrap(entries_of(subject)[name]))
    (example,) = (test for test in doctest.DocTestFinder().find(module) if test.name.endswith(f".{name}"))
    item = pytest.DoctestItem.from_parent(request.node.parent, name=name, runner=None, dtest=example)
    request.config.pluginmanager.get_plugin("reference_entries").pytest_runtest_setup(item)
    assert item.dtest.globs.keys() - {"__name__"} == public_names(subject).keys()
