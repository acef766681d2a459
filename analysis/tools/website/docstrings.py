"""A Sphinx extension that adapts autodoc to the library's docstrings."""

import re
from typing import Any

from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx

ATTRIBUTE_ENTRY = re.compile(r"^:ivar ([^:]+):(.*\n(?:(?: .*)?\n)*):vartype [^:]+:(.*)", re.MULTILINE)
"""The names, the description and the type of an entry under "Attributes", as napoleon writes them."""


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the handlers."""
    app.connect("autodoc-skip-member", _skip_member)
    app.connect("autodoc-process-docstring", _list_references)
    app.connect("autodoc-process-docstring", _keep_summary, priority=100)  # before napoleon
    app.connect("autodoc-process-docstring", _repeat_shared_entries)
    app.connect("doctree-read", _shorten_array_types)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def _skip_member(app: Sphinx, kind: str, name: str, member: Any, skip: bool, options: Any) -> bool | None:
    """Leave out the fields of named tuples, which the docstring of their class describes."""
    is_field = str(getattr(member, "__doc__", "")).startswith("Alias for field number")
    return True if is_field else None


def _list_references(app: Sphinx, kind: str, name: str, member: Any, options: Any, lines: list[str]) -> None:
    """Show numbered references as a list, because footnotes would be numbered across the docstrings of a page."""
    lines[:] = [re.sub(r"^\.\. \[(\d)\] ", r"\1.     ", line) for line in lines]


def _keep_summary(app: Sphinx, kind: str, name: str, member: Any, options: Any, lines: list[str]) -> None:
    """Give a property an empty type, because napoleon takes whatever precedes the first colon for its type."""
    if kind in ("property", "attribute") and lines and lines[0]:
        lines[0] = f": {lines[0]}"


def _repeat_shared_entries(app: Sphinx, kind: str, name: str, member: Any, options: Any, lines: list[str]) -> None:
    """Give each attribute of ``low, high : float`` its own entry, or Sphinx takes the first name for a type."""

    def entries(match: re.Match[str]) -> str:
        return "\n".join(f":ivar {key}:{match[2]}:vartype {key}:{match[3]}" for key in match[1].split(", "))

    lines[:] = ATTRIBUTE_ENTRY.sub(entries, "\n".join(lines)).split("\n")


def _shorten_array_types(app: Sphinx, document: nodes.document) -> None:
    """Show ``ndarray`` in place of numpy's ``ndarray[tuple[Any, ...], dtype[float64]]``."""
    for reference in list(document.findall(addnodes.pending_xref)):
        if reference["reftarget"] != "numpy.ndarray":
            continue
        depth = 0
        for node in reference.parent.children[reference.parent.index(reference) + 1 :]:
            text = node.astext()
            if not depth and text != "[":
                break
            depth += text.count("[") - text.count("]")
            reference.parent.remove(node)
