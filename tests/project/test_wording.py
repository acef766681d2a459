"""A phrase in a snapshot fails when its text is reworded, and can then be accepted. Other changes cannot."""

import os

import pytest
from paths import ROOT
from wording import ends_with, says, starts_with

TEXT = "Fails at peak. The busiest node exceeds its limit. Add 13 more nodes."

SUITE = f"""
from inline_snapshot import snapshot
from wording import ends_with, says

def test_reworded():
    assert says({TEXT!r}, snapshot("The busiest node reaches its limit"))
    assert ends_with({TEXT!r}, snapshot("Add {{}} nodes."), 13)

def test_other_figure():
    assert says({TEXT!r}, snapshot("Add {{}} more nodes."), 3)

def test_vanished():
    assert says({TEXT!r}, snapshot("A cold cache overloads the store"))
"""


@pytest.mark.parametrize(
    ("check", "right", "wrong"),
    [
        (says, "node exceeds its limit", "node exceeds the limit"),
        (starts_with, "Fails at peak", "at peak"),
        (ends_with, "more nodes.", "more nodes"),
    ],
)
def test_a_similar_phrase_does_not_pass(check, right, wrong):
    assert check(TEXT, right)
    assert not check(TEXT, wrong)


@pytest.mark.weekly
def test_only_a_reworded_phrase_is_accepted(pytester, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "tests" / "support"), prepend=os.pathsep)
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)
    path = pytester.makepyfile(test_suite=SUITE)
    pytester.runpytest_subprocess("-p", "inline_snapshot", "--inline-snapshot=fix")
    assert "reaches" not in path.read_text(encoding="utf-8")
    result = pytester.runpytest_subprocess("-p", "inline_snapshot", "--inline-snapshot=disable")
    result.assert_outcomes(passed=1, failed=2)
    result.stdout.fnmatch_lines(["FAILED*test_other_figure*", "FAILED*test_vanished*"])
