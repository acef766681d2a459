"""What all commands share: progress, an immediate exit on Ctrl-C, and the reporting of errors."""

import signal
import sys
import threading
import traceback
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from textwrap import fill
from typing import Any, NoReturn

import click

from .._base.progress import Stage
from .._base.terminal import escaped_lines
from ..errors import BAD_INPUT, reason_of
from .output import echo

LONGEST = 1000
"""Maximum length of an error message."""

BUG_STATUS = 70
"""Exit status for a bug: EX_SOFTWARE in sysexits.h."""

HELP_SETTINGS = {"help_option_names": ["-h", "--help"]}
"""Each command has these itself: click keeps the help option of its first run, which may be without the group."""


class Command(click.Command):
    """A command that reports bad input in one sentence with status 2, and a bug with its traceback."""

    def parse_args(self, context: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments; click fails on a file name with a NUL."""
        for argument in args:
            if "\0" in str(argument):
                refuse(f"the argument {str(argument)[:100]!r} contains a NUL character: remove it")
        with _reporting_errors():
            return super().parse_args(context, args)

    def invoke(self, context: click.Context) -> Any:
        """Run the command."""
        # Python's own handler would wait for compiled kernels and for threads. A command that must clean up installs
        # a handler of its own.
        with _reporting_errors(), on_interrupt(signal.SIG_DFL), Stage(), warnings.catch_warnings():
            warnings.showwarning = _show_warning
            return super().invoke(context)


def _show_warning(message: Warning | str, *_: Any, **__: Any) -> None:
    """Print a warning without its line of Python code."""
    print_problem(f"warning: {message}")


@contextmanager
def _reporting_errors() -> Iterator[None]:
    """Turn an exception into a message and an exit status."""
    try:
        yield
    except click.ClickException, click.Abort, click.exceptions.Exit, BrokenPipeError:  # click handles these
        raise
    except (*BAD_INPUT, OSError, ModuleNotFoundError) as error:  # the last is an extra that is not installed
        refuse(reason_of(error))
    except MemoryError:
        refuse("out of memory: reduce the number of nodes or objects")
    except Exception:
        echo(f"{traceback.format_exc()}scalemodel: this is a bug: please report it with the traceback above", err=True)
        sys.exit(BUG_STATUS)


@contextmanager
def on_interrupt(handler: Any) -> Iterator[None]:
    """Handle Ctrl-C in another way within a block, unless the process ignores it, as a background job does."""
    previous = signal.getsignal(signal.SIGINT)
    if previous in (signal.SIG_IGN, None) or threading.current_thread() is not threading.main_thread():
        yield
        return
    signal.signal(signal.SIGINT, handler)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, previous)


def refuse(sentence: str) -> NoReturn:
    """Print an error about bad input, and exit with status 2."""
    print_problem(sentence)
    sys.exit(2)


def print_problem(sentence: str) -> None:
    """Print an error or a warning."""
    if len(sentence) > LONGEST:  # keep the key at the start and the advice at the end
        sentence = f"{sentence[: LONGEST // 2]} ... {sentence[-LONGEST // 4 :]}"
    message = f"scalemodel: {sentence}"
    if sys.stderr.isatty():  # in a log, an error stays on one line
        message = fill(message, 80, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False)
    echo(escaped_lines(message), err=True)


command: Any = partial(click.command, cls=Command, context_settings=HELP_SETTINGS)
"""Decorator that makes a function a command."""
