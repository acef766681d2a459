"""Commands do about as much work as the stored table says."""

import json
import os
import re
import subprocess
import sys

import count_work
import pytest

MAX_SHARE_MOVED = 0.25
STORED = count_work.stored_counts()
SMALL = [command for command in STORED if re.search("(evaluate|compare|forecast) (readme|shop)", command)]
"""The commonest commands for one cluster and for one system."""


def has_moved(count, stored):
    return abs(count - stored) > max(MAX_SHARE_MOVED * stored, 1)


@pytest.mark.skipif(not hasattr(os, "fork"), reason="each command runs in a fork")
@pytest.mark.parametrize(
    "commands",
    [
        pytest.param(SMALL, id="usual", marks=pytest.mark.slow),
        pytest.param([command for command in STORED if command not in SMALL], id="large", marks=pytest.mark.weekly),
    ],
)
def test_the_work_of_commands_has_not_moved(commands):
    counted = json.loads(subprocess.check_output([sys.executable, count_work.__file__, *commands]))
    moved = [
        f"{command}: {unit} went from {stored:,} to {counted[command][unit]:,}"
        for command in commands
        for unit, stored in STORED[command].items()
        if has_moved(counted[command][unit], stored)
    ]
    assert not moved, "\n".join(
        [*moved, "If intended, run tests/invariants/tools/count_work.py and commit the reason."]
    )


def test_every_unit_is_counted_by_some_command():
    assert all(any(counts[unit] for counts in STORED.values()) for unit in count_work.UNITS)
