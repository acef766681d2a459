"""A pytest plugin that sorts the tests into three tiers by two marks. tests/README.md says what belongs where.

A mark applies to a module, a test or a single case. On a test with parameters, ``slow(after=2)`` spares the first two
cases, and ``weekly(unless=["redis", "kafka"])`` the cases with these words in their id.
A case with both marks is weekly.
"""

import pytest

MARKS = {
    "slow": "can find a fault in a change, but takes too long for the default run",
    "weekly": "repeats a check with more seeds, plans or values, or costs too much to run before each merge",
}


def pytest_addoption(parser):
    parser.addoption("--all", action="store_true", help="run the slow and the weekly tests too")
    parser.addoption("--quick", action="store_true", help="run the unmarked tests, as by default")


def pytest_configure(config):
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}(after=0, unless=()): {meaning}")
    names_tests = config.args_source is config.ArgsSource.ARGS and all("::" in path for path in config.args)
    if not (config.getoption("all") or names_tests):
        config.option.markexpr = selection(config.option.markexpr)


def tier_of(item):
    return next(filter(item.get_closest_marker, ("weekly", "slow")), "default")


def selection(expression):
    """Return the expression for ``-m``. The weekly tests run only if it names them."""
    if not expression:
        return "not slow and not weekly"
    return expression if "weekly" in expression else f"({expression}) and not weekly"


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem():
    """Take the marks off the cases that they spare, before any selection or reordering."""
    collected = yield
    cases = collected if isinstance(collected, list) else []
    for name in {name for case in cases for mark in case.own_markers for name in mark.kwargs.get("unless", ())}:
        if not any(has_in_id(case, name) for case in cases):
            pytest.fail(f"{cases[0].originalname} has no case {name!r}", pytrace=False)
    for position, case in enumerate(cases):
        case.own_markers[:] = [mark for mark in case.own_markers if not spares(mark, case, position)]
    return collected


def spares(mark, case, position):
    is_named = any(has_in_id(case, name) for name in mark.kwargs.get("unless", ()))
    return mark.name in MARKS and (is_named or position < mark.kwargs.get("after", 0))


def has_in_id(case, name):
    return f"-{name}-" in f"-{case.callspec.id}-"
