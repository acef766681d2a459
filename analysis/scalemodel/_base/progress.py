"""One line of progress for any wait of more than a second, on a terminal or below the running cell of a notebook.

Work is marked with `Stage`, `steps`, `staged` or `watched`, and these nest. The outermost stage of the main thread
starts a wait. After `DELAY_SECONDS`, a background thread shows the open stages on a terminal or in a notebook, until
the wait is over. rich draws the line, and is imported only then. Logs, pipes, worker processes and batch runs of
notebooks get nothing.
"""

import os
import sys
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Sequence, Sized
from contextlib import contextmanager, suppress
from contextvars import copy_context
from datetime import timedelta
from functools import cache, cached_property, partialmethod, wraps
from time import monotonic, sleep
from types import FunctionType
from typing import Any, Self, TextIO, cast

lazy from rich.console import Console
lazy from rich.control import Control
lazy from rich.live import Live
lazy from rich.progress import BarColumn, Progress, TextColumn
lazy from rich.table import Column

from .callers import is_users_call

BAR_WIDTH = 10

MAX_TEXT_WIDTH = 58
"""With the clock and the bar, a line fits 80 columns."""


class Screen(ABC):
    """A place for one line of progress."""

    joins_waits = False
    """Whether calls that follow each other closely count as one wait, with one line."""

    def __init__(self) -> None:
        self.started = self.silent_since = self.finished = self._now = monotonic()
        self.pauses = 0
        self._counted: Stage | None = None

    def draw(self, stages: Sequence[Stage], now: float) -> None:
        """Show the elapsed time, a bar for the outermost stage that has advanced, and the texts of the stages."""
        counted_stages = [stage for stage in stages if stage.total]
        counted = next((stage for stage in counted_stages if stage.done), next(iter(counted_stages), None))
        self._now = now
        if counted is not self._counted or not self._bar.tasks:
            self._counted = counted
            for task_id in self._bar.task_ids:
                self._bar.remove_task(task_id)
            self._bar.add_task("", total=counted.total if counted else None, completed=counted.done if counted else 0)
        [task] = self._bar.tasks
        self._bar.update(task.id, completed=counted.done if counted else 0)
        remaining = f", {timedelta(seconds=task.time_remaining)} left" if task.time_remaining else ""
        texts = list(dict.fromkeys(stage.text() + (remaining if stage is counted else "") for stage in stages))
        while len(texts) > 2 and len(" > ".join(texts)) > MAX_TEXT_WIDTH:
            del texts[1]
        clock = timedelta(seconds=int(now - self.started))
        self._bar.update(task.id, description=" > ".join(texts) or "Computing", clock=clock)
        self.show(self._bar.make_tasks_table([task]))

    @cached_property
    def _bar(self) -> Any:
        return Progress(
            TextColumn("  {task.fields[clock]}"),  # a terminal echoes ^C into the indent
            BarColumn(BAR_WIDTH, table_column=Column(no_wrap=True)),
            TextColumn("{task.description}", markup=False, table_column=Column(no_wrap=True, ratio=1)),
            expand=True,
            speed_estimate_period=ESTIMATE_SECONDS,
            get_time=lambda: self._now,
            disable=True,  # in a notebook, its own display would leave a widget in the saved cell
        )

    @abstractmethod
    def show(self, line: Any) -> None:
        """Replace the line."""

    @abstractmethod
    def erase(self) -> None:
        """Remove the line."""


class Terminal(Screen):
    """A line of a terminal. The cursor stays at its start, so that a warning overwrites the line."""

    def __init__(self, stream: TextIO) -> None:
        super().__init__()
        self._stream = stream
        self._live: Any = None

    def show(self, line: Any) -> None:
        with suppress(OSError, ValueError, AttributeError):
            if os.tcgetpgrp(self._stream.fileno()) != os.getpgrp():  # a background job
                return
        with suppress(OSError, ValueError):  # the terminal was closed
            if self._live is None:
                self._live = Live(
                    console=Console(file=self._stream),
                    auto_refresh=False,
                    transient=True,
                    redirect_stdout=False,
                    redirect_stderr=False,
                )
                self._live.start()
                self._live.console.show_cursor()  # Ctrl-C ends a command before it could restore the cursor
            with self._live.console as console:  # in one write
                self._live.update(line, refresh=True)
                console.control(Control.move_to_column(0))

    def erase(self) -> None:
        if self._live is not None:
            with suppress(OSError, ValueError):
                self._live.stop()
            self._live = None


class Cell(Screen):
    """An output of a notebook cell. It is emptied when the cell ends, which leaves nothing for nbval to compare."""

    joins_waits = True

    def __init__(self, shell: Any, request: Any) -> None:
        super().__init__()
        self.request = request
        self._shell = shell
        self._context = copy_context()  # identifies the cell to the kernel
        self._id = ""
        self._ended = False
        self._lock = threading.Lock()
        shell.events.register("post_execute", self._end)

    def show(self, line: Any) -> None:
        self._publish(line._repr_mimebundle_(include=(), exclude=()))

    def erase(self) -> None:
        self._publish({})

    def _end(self) -> None:
        self._shell.events.unregister("post_execute", self._end)
        self._publish({}, final=True)

    def _publish(self, data: dict[str, str], *, final: bool = False) -> None:
        with self._lock:
            is_new = not self._id
            skip = self._ended or (is_new and (not data or _widget_captures_output()))
            self._ended |= final
            if not skip:
                self._id = self._id or os.urandom(8).hex()
                publish = self._shell.display_pub.publish
                self._context.run(publish, data, transient={"display_id": self._id}, update=not is_new)


def _widget_captures_output() -> bool:
    """Return whether output goes to an Output widget, as in `interact`. Such a widget could not remove the line."""
    widgets = getattr(sys.modules.get("ipywidgets.widgets.widget"), "_instances", {})
    return any(getattr(widget, "msg_id", "") for widget in list(widgets.values()))


class _ScreenCache:
    """The screens of the previous call. Finding them again would take longer than many calls do."""

    cell: Cell | None = None
    stderr: object = None
    terminal: Terminal | None = None
    silent_stderr: object = None  # the same stream, unless it is a terminal


_screen_cache = _ScreenCache()


def current_screen() -> Screen | None:
    """Return the screen for a wait that begins now, or None if nobody is watching."""
    process_module = sys.modules.get("multiprocessing.process")
    if process_module is not None and process_module.parent_process() is not None:
        return None
    get_ipython = getattr(sys.modules.get("IPython"), "get_ipython", None)
    if get_ipython is not None and hasattr(shell := get_ipython(), "kernel"):
        request = shell.get_parent() if hasattr(shell, "get_parent") else {}
        if not request.get("content", {}).get("allow_stdin"):  # nbval, nbconvert, papermill, or a widget's callback
            return None
        if _screen_cache.cell is None or _screen_cache.cell.request is not request:
            _screen_cache.cell = Cell(shell, request)
        return _screen_cache.cell
    if sys.stderr is not _screen_cache.stderr:
        _screen_cache.stderr = sys.stderr
        _screen_cache.terminal = None
        _screen_cache.silent_stderr = sys.stderr
        with suppress(AttributeError, ValueError):  # there is no stderr, or it is closed
            if sys.stderr.isatty() and not os.environ.get("CI") and os.environ.get("TERM") != "dumb":
                _screen_cache.terminal = Terminal(sys.stderr)
                _screen_cache.silent_stderr = None
    return _screen_cache.terminal


DELAY_SECONDS = 1.0
"""Seconds of a wait before progress is shown."""

REFRESH_SECONDS = 0.2
"""Seconds between updates."""

ESTIMATE_SECONDS = 600.0
"""The remaining time follows from the progress within this period."""

_SPECIAL_METHODS = ("__init__", "__str__", "_repr_html_")

_lock = threading.RLock()
_stages: list[Stage] = []
_screen: Screen | None = None
_timer: threading.Thread | None = None


class Stage:
    """A part of a wait, as a context manager.

    Parameters
    ----------
    label : str, optional
        What is being done, such as "Comparing designs".
    total : float, optional
        The amount of work, if it is known. `advance` counts towards it.
    unit : str, optional
        The unit of that amount, such as "requests".
    done : float
        The amount that was done earlier.
    shown : bool
        The caller's `progress` argument. If the outermost stage is hidden, the stages within it are hidden too.
    """

    def __init__(
        self, label: str = "", total: float | None = None, unit: str = "", *, done: float = 0, shown: bool = True
    ) -> None:
        self.label = label
        self.total = total
        self.unit = unit
        self.shown = shown
        self.done = done

    def __enter__(self) -> Self:
        with _lock:
            if not _stages:
                if threading.current_thread() is not threading.main_thread():
                    return self
                _begin_wait(current_screen() if self.shown else None)
            _stages.append(self)
        return self

    def __exit__(self, *_: object) -> None:
        with _lock:
            if _stages and _stages[0] is self:
                _stages.clear()  # also those of other threads, and of generators that were not finished
                if _screen is not None:
                    _screen.finished = monotonic()
                    if not _screen.joins_waits:
                        _screen.erase()
            elif self in _stages:
                _stages.remove(self)

    def advance(self, amount: float = 1) -> None:
        """Count work that is done."""
        self.done += amount

    def text(self) -> str:
        """Return the label and the count."""
        if not (self.total or self.done):
            return self.label
        count = f"{self.done:,.0f}/{self.total:,.0f}" if self.total else f"{self.done:,.0f}"
        return f"{self.label} {count} {self.unit}".strip()


def steps[T](items: Iterable[T], label: str, total: int | None = None, *, shown: bool = True) -> Iterator[T]:
    """Yield the items within a stage that counts them. A single item is not counted."""
    if total is None and isinstance(items, Sized):
        total = len(items)
    with Stage(label, None if total == 1 else total, shown=shown) as stage:
        for item in items:
            yield item
            stage.advance()


def staged[**P, T](label_of: Callable[[Any], str]) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """Return a decorator that runs a method within a stage. The label depends on the method's object."""

    def decorate(method: Callable[P, T]) -> Callable[P, T]:
        @wraps(method)
        def staged_call(*args: P.args, **kwargs: P.kwargs) -> T:
            with Stage(label_of(args[0])):
                return method(*args, **kwargs)

        return staged_call

    return decorate


@cache
def watched[T](function: Callable[..., T]) -> Callable[..., T]:
    """Make a call of a function a wait, unless one has begun.

    The argument ``progress=False`` hides the wait. So does a false `_progress` attribute of the first argument.
    If the user calls the function, its first argument learns that through its `_before_users_call`, if it has one.
    """
    if unwatched(function) is not function:
        return function

    @wraps(function)
    def watched_call(*args: Any, **kwargs: Any) -> T:
        subject = args[0] if args else next(iter(kwargs.values()), None)
        if hasattr(type(subject), "_before_users_call") and is_users_call(sys._getframe(1)):
            cast(Any, subject)._before_users_call(function.__name__)
        if _stages or sys.stderr is _screen_cache.silent_stderr:
            return function(*args, **kwargs)
        has_setting = args and hasattr(type(args[0]), "_progress")
        shown_by_default = getattr(args[0], "_progress", True) if has_setting else True
        with Stage(shown=kwargs.get("progress", shown_by_default)):
            return function(*args, **kwargs)

    return watched_call


def public_call[F: Callable[..., Any]](function: F) -> F:
    """Apply `watched` to a function that no subject or subclass wraps, and keep its type."""
    return cast(F, watched(function))


def unwatched(function: Any) -> Any:
    """Return the function that was passed to `watched`, or any other function as it is."""
    is_watched = isinstance(function, FunctionType) and function.__code__.co_name == "watched_call"
    return function.__wrapped__ if is_watched else function


def watch_members(cls: type) -> None:
    """Apply `watched` to the public methods and lazy properties of one of the library's classes."""
    if not cls.__module__.startswith("scalemodel."):
        return
    for name, member in list(vars(cls).items()):
        if isinstance(member, cached_property | partialmethod):
            member.func = watched(member.func)
        elif name.startswith("_") and name not in _SPECIAL_METHODS:
            continue
        elif isinstance(member, FunctionType):
            setattr(cls, name, watched(member))
        elif isinstance(member, classmethod):
            setattr(cls, name, classmethod(watched(member.__func__)))


class Watched:
    """An internal object whose lazy properties can take long. Each subclass gets `watch_members`."""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        watch_members(cls)


@contextmanager
def paused() -> Iterator[None]:
    """Remove the progress line while something else is printed. The next second of waiting brings it back."""
    with _lock:
        screen = _screen
        if screen is not None:
            screen.pauses += 1
            screen.erase()
    try:
        yield
    finally:
        if screen is not None:
            with _lock:
                screen.pauses -= 1
                screen.silent_since = monotonic()


def _begin_wait(screen: Screen | None) -> None:
    global _screen, _timer
    if _screen is not None and _screen is not screen:
        _screen.erase()
    _screen = screen
    if screen is None:
        return
    now = monotonic()
    if not screen.joins_waits or now - screen.finished > DELAY_SECONDS:
        screen.started = screen.silent_since = now
    if _timer is None:
        timer = threading.Thread(target=_keep_drawing, name="scalemodel progress", daemon=True)
        with suppress(RuntimeError):  # the process can have no more threads
            timer.start()
            _timer = timer


def _keep_drawing() -> None:
    global _timer
    while True:
        sleep(REFRESH_SECONDS)
        with _lock:
            if _screen is None or (not _stages and monotonic() - _screen.finished > DELAY_SECONDS):
                _timer = None
                _begin_wait(None)
                return
            draw(monotonic())


def draw(now: float) -> None:
    """Show the open stages, if the wait has lasted long enough at this time."""
    with _lock:
        if _screen is None or not _stages or _screen.pauses or now - _screen.silent_since < DELAY_SECONDS:
            return
        _screen.draw([stage for stage in _stages if stage.shown and stage.label], now)


def _reset_in_child() -> None:
    global _screen, _timer, _lock
    _screen = None
    _timer = None
    _lock = threading.RLock()


if hasattr(os, "register_at_fork"):  # a fork in the middle of a line would leave the child's stderr locked
    os.register_at_fork(
        before=lambda: _lock.acquire(), after_in_parent=lambda: _lock.release(), after_in_child=_reset_in_child
    )
