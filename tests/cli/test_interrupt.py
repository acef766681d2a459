"""Ctrl-C ends a command at once, without a traceback."""

import signal
import subprocess
import sys

import pytest
from click.testing import CliRunner
from paths import TEST_PLANS

from scalemodel.cli import main

STUCK = """
import signal, threading
from concurrent.futures import ThreadPoolExecutor
from scalemodel.cli import main
from scalemodel.cli.base import command

@command()
def stuck():
    with ThreadPoolExecutor() as pool:
        never = pool.submit(threading.Event().wait)
        print("waiting", flush=True)
        never.result()

signal.signal(signal.SIGINT, signal.default_int_handler)  # as in a terminal, even if the tests run in the background
main.add_command(stuck)
main(["stuck"])
"""

ENDLESS_SEARCH = """
import signal, sys, threading
from scalemodel._planner.fix import FixSearch
from scalemodel.cli import main

def wait(*arguments, **options):
    print("searching", file=sys.stderr, flush=True)
    threading.Event().wait()

signal.signal(signal.SIGINT, signal.default_int_handler)
FixSearch.__init__ = wait
main(["evaluate", sys.argv[1]])
"""


@pytest.mark.skipif(sys.platform == "win32", reason="signals are sent differently")
def test_a_command_does_not_wait_for_its_threads():
    with subprocess.Popen([sys.executable, "-c", STUCK], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline() == b"waiting\n"
            process.send_signal(signal.SIGINT)
            assert process.wait(timeout=60) == -signal.SIGINT
        finally:
            process.kill()
        assert process.stderr.read() == b""


@pytest.mark.weekly
@pytest.mark.skipif(sys.platform == "win32", reason="signals are sent differently")
def test_an_interrupted_search_leaves_the_verdict_and_the_table():
    command = [sys.executable, "-c", ENDLESS_SEARCH, TEST_PLANS / "orders.toml"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8") as process:
        try:
            assert process.stderr.readline() == "searching\n"
            process.send_signal(signal.SIGINT)
            assert process.wait(timeout=60) == -signal.SIGINT
        finally:
            process.kill()
        headline, *table = process.stdout.read().splitlines()
        assert "misses its targets" in headline
        assert any(line.startswith("✗") for line in table)
        assert process.stderr.read() == ""


def test_a_program_that_calls_a_command_keeps_its_handler():
    before = signal.getsignal(signal.SIGINT)
    assert CliRunner().invoke(main, ["schema"]).exit_code == 0
    assert signal.getsignal(signal.SIGINT) is before
