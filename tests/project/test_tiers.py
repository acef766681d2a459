"""The two marks select the tiers, and a run ends in a few lines."""

import pytest
import skip_summary
import tiers

SUITE = """
import pytest

def test_plain(): pass

@pytest.mark.slow
def test_slow(): pass

@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize("seed", range(4))
def test_seeds(seed): pass

@pytest.mark.weekly(unless=["sql"])
@pytest.mark.parametrize("store", ["mysql", "sql"])
def test_stores(store): pass
"""
UNMARKED = {"test_plain", "test_seeds[0]", "test_stores[sql]"}
SLOW = {"test_slow", "test_seeds[1]"}
WEEKLY = {"test_stores[mysql]", "test_seeds[2]", "test_seeds[3]"}


@pytest.fixture(autouse=True)
def without_installed_plugins(pytester, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ([], UNMARKED),
        (["--quick"], UNMARKED),
        (["test_suite.py"], UNMARKED),
        (["-m", "slow"], SLOW),
        (["-m", "weekly"], WEEKLY),
        (["--all"], UNMARKED | SLOW | WEEKLY),
        (["test_suite.py::test_slow", "test_suite.py::test_seeds[3]"], {"test_slow", "test_seeds[3]"}),
    ],
)
def test_the_arguments_select_the_tiers(pytester, arguments, expected):
    pytester.makepyfile(test_suite=SUITE)
    passed, _, _ = pytester.inline_run(*arguments, plugins=[tiers]).listoutcomes()
    assert {report.head_line for report in passed} == expected


def test_a_mark_cannot_spare_a_case_that_is_gone(pytester):
    pytester.makepyfile(test_suite=SUITE.replace('unless=["sql"]', 'unless=["redis"]'))
    result = pytester.runpytest_inprocess(plugins=[tiers])
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["test_stores has no case 'redis'"])


def test_skipped_tests_take_one_line_unless_they_are_listed(pytester):
    source = "import pytest\n@pytest.mark.parametrize('n', range(9))\ndef test_it(n): pytest.skip(f'no server {n}')"
    pytester.makepyfile(**{"servers/test_suite": source})
    *_, line, totals = pytester.runpytest_inprocess("-q", plugins=[skip_summary]).outlines
    assert line.startswith("Skipped: 9 in servers. Add -rs")
    assert totals.startswith("9 skipped")
    assert str(pytester.runpytest_inprocess("-rs", plugins=[skip_summary]).stdout).count("no server") == 9
