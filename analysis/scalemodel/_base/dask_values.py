"""Run tasks on a Dask cluster: each one anew, and with a large argument sent to each worker only once."""

import warnings
from collections.abc import Callable
from concurrent.futures import Executor, Future
from typing import Any


class ImpureExecutor(Executor):
    """Dask's executor, which runs every task.

    By default, Dask answers an equal call with the result or error that it still holds, even if a file has changed.
    """

    def __init__(self, executor: Any) -> None:
        self._executor = executor

    def submit[T](self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        """Start a task under a key of its own."""
        future: Future[T] = self._executor.submit(function, *args, pure=False, **kwargs)
        return future


def sending_once(executor: Any, value: Any) -> Any:
    """Return an executor whose tasks share an argument, if given a Dask client. Return any other as it is."""
    is_client = hasattr(executor, "get_executor") and hasattr(executor, "scatter") and not isinstance(executor, type)
    return _SharingExecutor(executor, value) if is_client else executor


class _SharingExecutor(Executor):
    """The value is the result of a task, which the scheduler can repeat. A scattered one is lost with its workers."""

    def __init__(self, client: Any, value: Any) -> None:
        self._executor = ImpureExecutor(client.get_executor())
        self._value = value
        with warnings.catch_warnings():
            warnings.filterwarnings("ignore", "Sending large graph")
            self._remote_value = client.submit(_unchanged, value, pure=False)

    def submit[T](self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        shared_args = (self._remote_value if argument is self._value else argument for argument in args)
        return self._executor.submit(function, *shared_args, **kwargs)


def _unchanged[T](value: T) -> T:
    return value
