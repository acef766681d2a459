"""Finders for what makes code hard to change: reads of private members, hooks, and files with several jobs."""

import ast
import re

MEMBERS_OF_OTHER_LIBRARIES = {"_replace", "_asdict", "_fields", "_repr_html_"}
MIN_WORDS_IN_SENTENCE = 5
MIN_SENTENCES = 3


def _name(node):
    return getattr(node, "id", None) or getattr(node, "attr", None)


def _is_private(name):
    return bool(re.match("_[a-z]", name))


def foreign_reads(tree):
    """Yield the uses of a private member that a file does not define, on a named object other than `self`."""
    nodes = list(ast.walk(tree))
    defined = {node.name for node in nodes if isinstance(node, ast.FunctionDef)}
    defined |= {_name(node.target) for node in nodes if isinstance(node, ast.AnnAssign)}
    for node in nodes:
        if isinstance(node, ast.Attribute) and _is_private(node.attr) and not isinstance(node.value, ast.Call):
            is_own = node.attr in defined | MEMBERS_OF_OTHER_LIBRARIES or _name(node.value) in ("self", "cls")
            if not is_own:
                yield node


def draws(tree):
    """Return whether a file calls methods of axes or of seaborn."""
    return any(isinstance(node, ast.Attribute) and _name(node.value) in ("ax", "sns") for node in ast.walk(tree))


def writes_sentences(tree):
    """Return whether a file has several long texts besides its docstrings and its errors."""
    nodes = list(ast.walk(tree))
    docstrings = [node for node in nodes if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)]
    errors = [node for node in nodes if isinstance(node, ast.Raise | ast.Assert)]
    skipped = {part for node in (*docstrings, *errors) for part in ast.walk(node)}
    texts = [node.value for node in nodes if isinstance(node, ast.Constant) and node not in skipped]
    return sum(len(str(text).split()) >= MIN_WORDS_IN_SENTENCE for text in texts) >= MIN_SENTENCES


def overridden_hooks(trees):
    """Return the private methods that a class overrides from a base class in another file."""
    homes = {node.name: (path, node) for path, tree in trees.items() for node in tree.body if hasattr(node, "bases")}

    def ancestors(node):
        for base in filter(homes.__contains__, map(_name, node.bases)):
            yield homes[base]
            yield from ancestors(homes[base][1])

    def private_methods(node):
        return {member.name for member in node.body if isinstance(member, ast.FunctionDef) and _is_private(member.name)}

    return {
        name
        for path, node in homes.values()
        for other_path, ancestor in ancestors(node)
        for name in private_methods(node) & private_methods(ancestor)
        if other_path != path
    }
