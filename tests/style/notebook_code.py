"""Find the code that the rules for notebooks rule out. Each finder yields the offending nodes of a syntax tree."""

import ast

from plain_code import packed_assignments

PLANNER_RECORDS = {"design", "placing", "held"}
DRAWING_NAMES = {"ax", "axes", "chart", "plt", "sns"}


def size(tree):
    """Count the expressions and statements, so that longer lines gain nothing."""
    return sum(isinstance(node, ast.expr | ast.stmt) for node in ast.walk(tree))


def branches(tree):
    return (node for node in ast.walk(tree) if isinstance(node, ast.If | ast.IfExp | ast.Match | ast.Try | ast.While))


def uses_of_axes(tree):
    return (node for node in ast.walk(tree) if isinstance(node, ast.Name) and node.id in DRAWING_NAMES)


def more_than_setup(tree):
    """Yield the statements other than imports, the call of `Lesson.read`, and ``given = lesson.numbers``."""
    for statement in tree.body:
        match statement:
            case ast.Import() | ast.ImportFrom():
                pass
            case ast.Assign([ast.Name("lesson")], ast.Call(function)) if ast.unparse(function).endswith("Lesson.read"):
                pass
            case _ if not _names_the_numbers(statement):
                yield statement


def _names_the_numbers(statement):
    return ast.unparse(statement) == "given = lesson.numbers"


def planner_records(tree):
    """Yield the uses of the planner's records and of underscored members."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute):
            is_private = node.attr.startswith("_") and not node.attr.endswith("__")
            if is_private or node.attr in PLANNER_RECORDS:
                yield node


def changes_of_given(tree):
    """Yield the assignments to `given` or to a part of it, except ``given = lesson.numbers``."""
    for statement in tree.body:
        if _names_the_numbers(statement):
            continue
        for node in ast.walk(statement):
            is_assigned = isinstance(getattr(node, "ctx", None), ast.Store | ast.Del)
            if is_assigned and _root_name(node) == "given":
                yield node


def _root_name(node):
    while isinstance(node, ast.Attribute | ast.Subscript):
        node = node.value
    return getattr(node, "id", None)


def multiple_assignments(tree):
    """Yield ``a, b = x, y`` and ``a = b = x``."""
    yield from packed_assignments(tree)
    yield from (node for node in ast.walk(tree) if isinstance(node, ast.Assign) and len(node.targets) > 1)


def patched_strings(tree):
    """Yield the strings that are multiplied, or extended with ``+=``."""
    assignments = (node for node in ast.walk(tree) if isinstance(node, ast.Assign) and _is_text(node.value))
    text_names = {ast.unparse(target) for node in assignments for target in node.targets}
    for node in ast.walk(tree):
        match node:
            case ast.BinOp(left, ast.Mult(), right) if _is_text(left) or _is_text(right):
                yield node
            case ast.AugAssign(target, _, value) if _is_text(value) or ast.unparse(target) in text_names:
                yield node


def _is_text(node):
    match node:
        case ast.JoinedStr() | ast.Constant(str()):
            return True
        case ast.BinOp(left, ast.Add(), right) | ast.IfExp(_, left, right):
            return _is_text(left) or _is_text(right)
    return False


def crowded_fields(tree):
    """Yield the fields of f-strings that have a condition or another f-string."""
    for node in ast.walk(tree):
        if isinstance(node, ast.FormattedValue):
            parts = ast.walk(node.value)
            if any(isinstance(part, ast.IfExp | ast.BoolOp | ast.JoinedStr) for part in parts):
                yield node


def undocumented_functions(tree):
    """Yield the functions and classes without a docstring. That of a class covers its methods."""
    methods = {member for node in ast.walk(tree) if isinstance(node, ast.ClassDef) for member in node.body}
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.ClassDef) and node not in methods and not ast.get_docstring(node):
            yield node
