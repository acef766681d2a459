"""A store of idempotency keys, which prevents repeated requests from repeating their work."""

import json
import sqlite3
import threading
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Self

from .._base import check as _check
from ..errors import InputTypeError

POLL_INTERVAL = 0.01
"""Seconds between polls for another worker's response."""

LOCK_TIMEOUT = 60.0
"""Seconds to wait for other processes that use the file."""


@dataclass(frozen=True)
class IdempotencyStore:
    """Runs the work for each idempotency key once, and returns the same response to every request with that key.

    A request that arrives while the work is in progress waits for the response. Work that raises an error counts as not
    done and can be retried. If a process dies, its claim expires with its lease and the next request runs the work.
    External side effects can then happen twice, so pass the key on to the systems that the work calls. With an infinite
    lease the work is never repeated, and later requests get a ``TimeoutError``.

    Parameters
    ----------
    place : path or Redis client
        An SQLite file shared by the processes of one machine, ``":memory:"`` for the threads of one process, or a
        ``redis.Redis`` for many machines. Each process opens its own store.
    keep : float
        The retention time of responses in seconds; see `key_lifetime` for the minimum.
    lease : float
        Seconds after which a worker is considered dead. This must exceed the longest duration of the work.

    Examples
    --------
    >>> with IdempotencyStore() as store:
    ...     for attempt in range(3):
    ...         store.once("order 17", lambda: {"charged": 42, "attempt": attempt})
    {'charged': 42, 'attempt': 0}
    {'charged': 42, 'attempt': 0}
    {'charged': 42, 'attempt': 0}
    """

    place: Any = ":memory:"
    keep: float = 86400.0
    lease: float = 60.0
    _keys: SQLiteKeys | RedisKeys = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        _check.duration_field(self, "keep", "the retention time of responses", may_be_zero=False)
        _check.duration_field(self, "lease", "the lease of a key", may_be_zero=False, may_be_infinite=True)
        if not isinstance(self.place, str | Path) and not hasattr(self.place, "transaction"):
            raise InputTypeError(f"place must be a path or a Redis client (got {_check.quoted(self.place)})")
        keys = SQLiteKeys(self.place) if isinstance(self.place, str | Path) else RedisKeys(self.place)
        object.__setattr__(self, "_keys", keys)

    def once(self, key: str, work: Callable[[], Any], patience: float = 10.0) -> Any:
        """Return the response for a key, running the work only if it has not been done yet.

        Parameters
        ----------
        key : str
            Chosen by the client, the same for all its retries.
        work : callable
            A function that returns the response, which must be JSON-serialisable.
        patience : float
            Seconds to wait for another worker that holds the key.

        Raises
        ------
        TimeoutError
            If the work is still in progress elsewhere.
        """
        owner = uuid.uuid4().hex
        deadline = time.monotonic() + _check.duration(patience, "patience")
        is_owner, response = self._keys.claim(key, owner, self.lease)
        while not is_owner and response is None:
            if time.monotonic() >= deadline:
                raise TimeoutError(f"the work for {_check.quoted(key)} is still in progress: retry later")
            time.sleep(POLL_INTERVAL)
            is_owner, response = self._keys.claim(key, owner, self.lease)
        if response is None:
            try:
                response = json.dumps(work(), default=str)
            except BaseException:
                self._keys.release(key, owner)
                raise
            self._keys.save_response(key, owner, response, self.keep)
        return json.loads(response)

    def close(self) -> None:
        """Close the connection to the store."""
        self._keys.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class SQLiteKeys:
    """Keys in a table; one statement or transaction for each step, so that threads and processes agree."""

    def __init__(self, path: str | Path) -> None:
        self.lock = threading.Lock()
        self.connection = sqlite3.connect(path, timeout=LOCK_TIMEOUT, isolation_level=None, check_same_thread=False)
        self._enable_wal()
        self.connection.execute(
            "CREATE TABLE IF NOT EXISTS keys (key TEXT PRIMARY KEY, owner TEXT, answer TEXT, ends REAL)"
        )
        self.connection.execute("CREATE INDEX IF NOT EXISTS by_end ON keys (ends)")

    def _enable_wal(self) -> None:
        """Enable write-ahead logging, with retries because SQLite does not wait while others open a new file."""
        deadline = time.monotonic() + LOCK_TIMEOUT
        while True:
            try:
                self.connection.execute("PRAGMA journal_mode = WAL")
                return
            except sqlite3.OperationalError:
                if time.monotonic() >= deadline:
                    raise
                time.sleep(POLL_INTERVAL)

    def claim(self, key: str, owner: str, lease: float) -> tuple[bool, str | None]:
        """Claim a key if it is free. Return whether the owner holds it, and the response if there is one."""
        with self.lock, self.connection:
            self.connection.execute("BEGIN IMMEDIATE")
            now = time.time()
            self.connection.execute("DELETE FROM keys WHERE ends <= ?", (now,))
            self.connection.execute("INSERT OR IGNORE INTO keys VALUES (?, ?, NULL, ?)", (key, owner, now + lease))
            row = self.connection.execute("SELECT owner, answer FROM keys WHERE key = ?", (key,)).fetchone()
        return row[0] == owner, row[1]

    def save_response(self, key: str, owner: str, response: str, retention: float) -> None:
        """Save a response if the owner still holds the key."""
        expires_at = time.time() + retention
        with self.lock:
            statement = "UPDATE keys SET answer = ?, ends = ? WHERE key = ? AND owner = ?"
            self.connection.execute(statement, (response, expires_at, key, owner))

    def release(self, key: str, owner: str) -> None:
        """Delete a key if the owner still holds it."""
        with self.lock:
            self.connection.execute("DELETE FROM keys WHERE key = ? AND owner = ?", (key, owner))

    def close(self) -> None:
        """Close the connection."""
        self.connection.close()


class RedisKeys:
    """Keys in Redis. The value is ``?`` plus the owner during the work, and ``=`` plus the response afterwards."""

    def __init__(self, client: Any) -> None:
        self.client = client

    def claim(self, key: str, owner: str, lease: float) -> tuple[bool, str | None]:
        """Claim a key if it is free. Return whether the owner holds it, and the response if there is one."""
        lease_ms = None if lease == float("inf") else _milliseconds(lease)
        if self.client.set(key, f"?{owner}", nx=True, px=lease_ms):
            return True, None
        entry = _decode(self.client.get(key))
        return False, entry[1:] if entry.startswith("=") else None

    def save_response(self, key: str, owner: str, response: str, retention: float) -> None:
        """Save a response if the owner still holds the key."""
        self._if_owned(key, owner, lambda pipe: pipe.set(key, f"={response}", px=_milliseconds(retention)))

    def release(self, key: str, owner: str) -> None:
        """Delete a key if the owner still holds it."""
        self._if_owned(key, owner, lambda pipe: pipe.delete(key))

    def _if_owned(self, key: str, owner: str, change: Callable[[Any], Any]) -> None:
        def change_if_owned(pipe: Any) -> None:
            is_owned = _decode(pipe.get(key)) == f"?{owner}"
            pipe.multi()
            if is_owned:
                change(pipe)

        self.client.transaction(change_if_owned, key)  # redis-py retries the transaction if the watched key changes

    def close(self) -> None:
        """Close the connection."""
        self.client.close()


def _milliseconds(seconds: float) -> int:
    return max(1, round(1e3 * seconds))


def _decode(reply: bytes | str | None) -> str:
    return reply.decode() if isinstance(reply, bytes) else reply or ""
