"""The two marks select the tiers, each tier has a budget of work, and a run ends in a few lines."""

from unittest.mock import Mock

import pytest
import skip_summary
import tiers
import work_budget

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

WORKING_SUITE = """
import subprocess
import pytest

subprocess.run("true")  # the collection does not count

@pytest.fixture
def server(): subprocess.run("true")

def test_plain(server): subprocess.run("true")

@pytest.mark.slow
def test_slow(): subprocess.run("true")
"""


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


def run_with_budget(pytester, budget, *arguments):
    pytester.mkdir("tests")
    (pytester.path / work_budget.BUDGET).write_text(budget, encoding="utf-8")
    pytester.makepyfile(test_first=WORKING_SUITE, test_second=WORKING_SUITE)
    return pytester.runpytest_inprocess("--all", *arguments, plugins=[tiers, work_budget])


@pytest.mark.parametrize(
    ("budget", "status"),
    [("default.processes = 4\nslow.processes = 2", 0), ("default.processes = 3", 1), ("slow.processes = 1", 1)],
)
def test_a_tier_fails_only_above_its_own_budget(pytester, budget, status):
    result = run_with_budget(pytester, budget)
    result.assert_outcomes(passed=4)
    assert result.ret == status
    assert ("  test_first.py" in str(result.stdout)) == bool(status)


def test_cold_files_empty_the_caches_between_files_and_print_the_work(pytester, monkeypatch):
    monkeypatch.setattr(work_budget, "empty_caches", Mock())
    result = run_with_budget(pytester, "", "--cold-files")
    result.stdout.fnmatch_lines(["default.processes = 4", "slow.processes = 2"])
    work_budget.empty_caches.assert_called_once()


def test_skipped_tests_take_one_line_unless_they_are_listed(pytester):
    source = "import pytest\n@pytest.mark.parametrize('n', range(9))\ndef test_it(n): pytest.skip(f'no server {n}')"
    pytester.makepyfile(**{"servers/test_suite": source})
    *_, line, totals = pytester.runpytest_inprocess("-q", plugins=[skip_summary]).outlines
    assert line.startswith("Skipped: 9 in servers. Add -rs")
    assert totals.startswith("9 skipped")
    assert str(pytester.runpytest_inprocess("-rs", plugins=[skip_summary]).stdout).count("no server") == 9
