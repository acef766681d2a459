"""How answers look, apart from what the examples of `display` show."""

import io
import sys

import matplotlib.pyplot as plt
import pytest

from scalemodel.display import axes, no_bar


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.parametrize(
    ("where", "wanted", "left_out"), [(io.StringIO, True, True), (Terminal, True, False), (Terminal, False, True)]
)
def test_a_log_gets_no_progress_bar(monkeypatch, where, wanted, left_out):
    monkeypatch.delenv("CI", raising=False)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys, "stderr", where())
    assert no_bar(wanted) == left_out


def test_a_title_has_the_house_style():
    ax = axes()
    title = ax.set(title="A question")[0]
    assert (title.get_fontweight(), title.get_horizontalalignment()) == ("bold", "left")
    assert ax.get_title() == "A question"
    plt.close(ax.figure)
