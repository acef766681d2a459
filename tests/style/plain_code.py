"""Find the habits of code that CONTRIBUTING.md rules out. Each finder yields the offending nodes of a syntax tree."""

import ast
import re

VAGUE_NAMES = {
    *("each", "found", "said", "told", "given", "asked", "held", "kept", "there", "then", "mine", "ours", "theirs"),
    *("those", "these", "got", "what", "how", "law", "laws", "promise", "promises"),
}

MODE = re.compile(r"[rwax][bt+]*")
BINARY_OPENERS = {"bz2", "gzip", "lzma", "file", "self"}
"""Objects whose `open` is binary by default. In the readers of load tests, `file` and `self` are a `File`."""


def vague_variables(tree):
    """Yield assignments to a name that does not say what it holds. Attributes are released, and are left out."""
    class_lines = [line for node in ast.walk(tree) if isinstance(node, ast.ClassDef) for line in node.body]
    attributes = {line.target for line in class_lines if isinstance(line, ast.AnnAssign)}
    attributes |= {line.targets[0] for line in class_lines if isinstance(line, ast.Assign)}
    for node in ast.walk(tree):
        is_assigned = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
        if is_assigned and node.id in VAGUE_NAMES and node not in attributes:
            yield node


def promise_identifiers(tree):
    """Yield the names, attributes, parameters and keywords that say "promise" for "target"."""
    for node in ast.walk(tree):
        names = [getattr(node, field, None) for field in ("id", "attr", "arg", "name")]
        if any(isinstance(name, str) and "promise" in name.lower() for name in names):
            yield node


def packed_assignments(tree):
    for node in ast.walk(tree):
        match node:
            case ast.Assign(targets=[ast.Tuple()], value=ast.Tuple()):
                yield node


def long_packed_assignments(tree):
    return (node for node in packed_assignments(tree) if len(node.value.elts) > 2)


def nested_conditionals(tree):
    for node in ast.walk(tree):
        if isinstance(node, ast.IfExp) and any(isinstance(part, ast.IfExp) for part in ast.iter_child_nodes(node)):
            yield node


def boolean_products(tree):
    """Yield products such as ``" and more" * (count > 3)``."""
    for node in ast.walk(tree):
        if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Mult):
            factors = (node.left, node.right)
            if any(map(_is_text_or_list, factors)) and any(map(_is_boolean, factors)):
                yield node


def _is_text_or_list(node):
    match node:
        case ast.JoinedStr() | ast.List() | ast.Tuple() | ast.Constant(value=str()):
            return True
    return False


def _is_boolean(node):
    match node:
        case ast.Compare() | ast.BoolOp() | ast.UnaryOp(op=ast.Not()):
            return True
        case ast.Call(func=ast.Name(id="bool" | "any" | "all" | "isinstance")):
            return True
    return False


def implicit_encodings(tree):
    """Yield the calls that open a text file in the encoding of the locale."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and "encoding" not in (keyword.arg for keyword in node.keywords):
            name = getattr(node.func, "attr", None) or getattr(node.func, "id", None)
            if len(node.args) == {"read_text": 0, "write_text": 1}.get(name) or _opens_text(node, name):
                yield node


def _opens_text(call, name):
    arguments = [*call.args, *(keyword.value for keyword in call.keywords if keyword.arg == "mode")]
    modes = [node.value for node in arguments if isinstance(node, ast.Constant) and MODE.fullmatch(str(node.value))]
    if any("b" in mode for mode in modes):
        return False
    if name in ("TemporaryFile", "NamedTemporaryFile"):
        return bool(modes)
    if name != "open":
        return False
    if isinstance(call.func, ast.Name):
        return True
    owner = ast.unparse(call.func.value)
    return any("t" in mode for mode in modes) if owner in BINARY_OPENERS else bool(modes or not call.args)
