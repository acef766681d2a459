"""Load for Redis and Valkey, through the `redis` client library: GET and SET, without pipelining."""

import os
import signal
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from itertools import cycle
from multiprocessing import get_context
from typing import Any

import numpy as np

from ...display import format_bytes
from ...errors import InputError
from .address import Address
from .process_time import core_wait_seconds
from .server import CLEANUP_TIMEOUT, Deadline, Load, LoadOutcome, object_count, payload, unique_name

try:
    import redis
    from redis.backoff import NoBackoff
    from redis.retry import Retry
except ModuleNotFoundError:
    raise ModuleNotFoundError("bench needs the Redis client library: pip install redis") from None

MAX_MEMORY_SHARE = 0.9
"""Maximum share of `maxmemory` in use, including the benchmark's data and buffers.

The rest is left for other clients.
"""

KEY_OVERHEAD_BYTES = 200
CONNECTION_OVERHEAD_BYTES = 64_000
"""Upper estimates, in bytes."""

EXPIRY_MARGIN = 300
"""Seconds after the deadline at which the keys expire, in case this process is killed."""

ACL_KEYS = "~scalemodel_bench_*"
ACL_COMMANDS = "+info +get +set +del +exists"
"""All that the benchmark needs. Redis rejects a key pattern for a user who has all keys, so they are named apart."""

MAX_DISTINCT_COMMANDS = 1000
"""Commands are packed before a burst, and then repeated."""

CONNECTIONS_PER_PROCESS = 64
"""More connections are spread over several client processes: one Python process is slower than Redis."""


class RedisServer:
    """A Redis or Valkey primary, alone or in a cluster. See `Server` for the methods."""

    connections = 50
    burst_cpu = 0.15
    cpu_resolution = 0.0001

    def __init__(self, address: Address, deadline: Deadline) -> None:
        self.address = address
        self.deadline = deadline
        self.name = unique_name()
        self.version = self.cpu_source = ""
        self.client_wait = 0.0
        self._keys_by_size: dict[int, list[str]] = {}
        self._buffer_bytes = self._initial_evictions = 0
        self._pool: ProcessPoolExecutor | None = None
        self._open_connections: list[Any] = []

    def _command(self, *arguments: object) -> Any:
        """Send one command on the first connection."""
        with _translated_errors(self.address):
            return _call(self._connections(1)[0], self.deadline, *arguments)

    def _connections(self, count: int) -> list[Any]:
        while len(self._open_connections) < count:
            self._open_connections.append(_connect(self.address, self.deadline))
        return self._open_connections[:count]

    def _info(self, section: str) -> dict[str, str]:
        lines = self._command("INFO", section).decode(errors="replace").splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def connect(self) -> None:
        """Connect, and refuse a replica."""
        info = self._info("server")
        product = "Valkey" if "valkey_version" in info else "Redis"
        self.version = f"{product} {info.get('valkey_version') or info.get('redis_version', '')}".strip()
        if self._info("replication").get("role") == "slave":
            raise InputError(f"{self.address.name} is a replica, and bench writes its own keys: give the primary")
        if "cluster" in (info.get("redis_mode"), info.get("server_mode")):
            self.name = self._local_prefix()

    def _local_prefix(self) -> str:
        """Return the name with a hash tag whose slot this node of a cluster serves."""
        for tag in range(16_384):
            prefix = f"{self.name}{{{tag}}}"
            with _translated_errors(self.address):
                try:
                    _call(self._open_connections[0], self.deadline, "EXISTS", prefix)
                except redis.exceptions.AskError, redis.exceptions.ClusterDownError:  # another node's slot, or none's
                    continue
            return prefix
        raise InputError(f"{self.address.name} serves no hash slot: give a primary of a cluster that is up")

    def describe(self) -> str:
        """Name the commands and the keys."""
        return f"GET and SET on new keys {self.name}:*"

    def cpu_seconds(self) -> float | None:
        """Return the CPU time of the thread that executes commands; of the process where that is not reported."""
        try:
            info = self._info("cpu")
        except PermissionError:
            info = {}
        for suffix in ("_main_thread", ""):
            if f"used_cpu_user{suffix}" in info:
                self.cpu_source = "INFO cpu"
                return float(info[f"used_cpu_user{suffix}"]) + float(info[f"used_cpu_sys{suffix}"])
        self.cpu_source = "INFO cpu does not report it"
        return None

    def create(self, sizes: Sequence[int], connections: int) -> None:
        """Write keys that expire, if the server has room for them."""
        count_by_size = {size: object_count(size, connections) for size in sizes}
        # The factor 5/4 allows for allocators, which round sizes up.
        data_bytes = sum(count * (size * 5 // 4 + KEY_OVERHEAD_BYTES) for size, count in count_by_size.items())
        self._buffer_bytes = connections * (3 * max(sizes) + CONNECTION_OVERHEAD_BYTES)
        self._initial_evictions = int(self._info("stats").get("evicted_keys", 0))
        self._check_memory(data_bytes + self._buffer_bytes)
        self._command("DEL", f"{self.name}:absent")  # a user who may not delete is refused before any write
        lifetime = int(self.deadline.seconds_left) + EXPIRY_MARGIN
        for size, count in count_by_size.items():
            value = payload(size)
            keys = self._keys_by_size[size] = [f"{self.name}:{size}:{number}" for number in range(count)]
            batch_size = max(min(CONNECTION_OVERHEAD_BYTES // size, 256), 1)
            with _translated_errors(self.address):
                connection = self._open_connections[0]
                for start in range(0, count, batch_size):
                    commands = [("SET", key, value, "EX", lifetime) for key in keys[start : start + batch_size]]
                    connection.send_packed_command(connection.pack_commands(commands))
                    for _ in commands:
                        _read_response(connection, self.deadline)

    def _check_memory(self, needed_bytes: int) -> None:
        """Refuse to write where that could evict other keys, or make other clients' writes fail."""
        memory = self._info("memory")
        name = self.address.name
        if "maxmemory" not in memory or "used_memory" not in memory:
            raise InputError(f"{name} does not report maxmemory, so writes could evict other keys: use another server")
        limit = int(memory["maxmemory"])
        used_bytes = int(memory["used_memory"])
        if limit and used_bytes + needed_bytes > MAX_MEMORY_SHARE * limit:
            harm = "make other writes fail" if memory.get("maxmemory_policy") == "noeviction" else "evict other keys"
            raise InputError(
                f"{name} uses {format_bytes(used_bytes)} of its maxmemory of {format_bytes(limit)}, and the benchmark "
                f"needs {format_bytes(needed_bytes)}, which could {harm}: use a server with more free memory"
            )
        if int(self._info("stats").get("evicted_keys", 0)) > self._initial_evictions:
            raise InputError(f"{name} is evicting keys, so the benchmark stopped: use a server with more free memory")

    def send(self, load: Load) -> LoadOutcome:
        """Send a load, from several processes if it has many connections."""
        self._check_memory(self._buffer_bytes)
        keys = self._keys_by_size[load.size]
        processes = min(-(-load.connections // CONNECTIONS_PER_PROCESS), os.cpu_count() or 1)
        if processes == 1:
            with _translated_errors(self.address):
                return _send(self._connections(load.connections), keys, load, self.deadline)
        if self._pool is None:
            self._pool = ProcessPoolExecutor(None, get_context("spawn"), signal.signal, (signal.SIGINT, signal.SIG_IGN))
        load_per_process = load._replace(requests=load.requests // processes, connections=load.connections // processes)
        jobs = [
            self._pool.submit(_connect_and_send, self.address, keys, load_per_process, self.deadline)
            for _ in range(processes)
        ]
        requests, seconds, utilisations = zip(*(job.result() for job in jobs), strict=True)
        return LoadOutcome(sum(requests), max(seconds), max(utilisations))

    def latencies(self, load: Load) -> list[float]:
        """Time each request."""
        self._check_memory(self._buffer_bytes)
        seconds = []
        with _translated_errors(self.address):
            (connection,) = self._connections(1)
            commands = _commands(connection, self._keys_by_size[load.size], load)
            wait_before = core_wait_seconds()
            for _ in range(load.requests):
                command = next(commands)
                start = time.perf_counter()
                connection.send_packed_command(command, check_health=False)
                _read_response(connection, self.deadline)
                seconds.append(time.perf_counter() - start)
            self.client_wait += core_wait_seconds() - wait_before
        return seconds

    def close(self) -> None:
        """Delete the keys by name.

        A SET that is still in flight cannot bring one back, because it uses the XX option.
        """
        keys = [key for keys in self._keys_by_size.values() for key in keys]
        try:
            for connection in self._open_connections:
                connection.disconnect()
            if keys:
                deadline = Deadline(time.monotonic() + CLEANUP_TIMEOUT)
                with _translated_errors(self.address):
                    connection = _connect(self.address, deadline)
                    try:
                        _call(connection, deadline, "DEL", *keys)
                    finally:
                        connection.disconnect()
        except OSError as error:
            raise OSError(
                f"could not delete the keys {self.name}:*, which expire {EXPIRY_MARGIN} s after the run: {error}"
            ) from None
        finally:
            if self._pool is not None:
                self._pool.shutdown(cancel_futures=True)


@contextmanager
def _translated_errors(address: Address) -> Iterator[None]:
    """Turn the errors of the client library into built-in ones without the password."""
    try:
        yield
    except redis.AuthenticationError:
        raise PermissionError(
            f"{address.name} rejected the login: set the password in REDISCLI_AUTH, and a user as redis://USER:@HOST"
        ) from None
    except redis.TimeoutError:
        raise TimeoutError(f"{address.name} did not respond in time") from None
    except redis.exceptions.NoPermissionError as error:
        rules = ACL_COMMANDS if "to run" in str(error) else ACL_KEYS
        raise PermissionError(
            f"{address.name} rejected a command ({address.redact(str(error))}): grant the ACL rules {rules}"
        ) from None
    except redis.ResponseError as error:
        raise PermissionError(f"{address.name} rejected a command: {address.redact(str(error))}") from None
    except redis.RedisError as error:
        reason = address.redact(str(error))
        if "CERTIFICATE_VERIFY_FAILED" in reason:
            reason += " For a private certificate authority, add ?ssl_ca_certs=FILE to the URL"
        raise ConnectionError(f"no connection to Redis at {address.name}: {reason}") from None


def _connect(address: Address, deadline: Deadline) -> Any:
    timeout = max(min(deadline.seconds_left, CLEANUP_TIMEOUT), 0.01)
    pool = redis.ConnectionPool.from_url(
        address.url,
        password=address.password or os.environ.get("REDISCLI_AUTH"),
        socket_timeout=timeout,
        socket_connect_timeout=timeout,
        retry=Retry(NoBackoff(), 0),
        protocol=2,
    )
    try:
        connection = pool.connection_class(**pool.connection_kwargs | {"decode_responses": False})
    except TypeError:
        raise InputError("the URL has an option after its ? that the Redis client library does not know") from None
    connection.connect()
    return connection


def _read_response(connection: Any, deadline: Deadline) -> Any:
    """Read one response, waiting no longer than until the deadline."""
    seconds_left = deadline.seconds_left
    if not seconds_left or not connection.can_read(timeout=seconds_left):
        raise redis.TimeoutError
    return connection.read_response()


def _call(connection: Any, deadline: Deadline, *arguments: object) -> Any:
    connection.send_command(*arguments)
    return _read_response(connection, deadline)


def _commands(connection: Any, keys: Sequence[str], load: Load) -> Iterator[Any]:
    """Yield packed commands without end. SET only overwrites the benchmark's keys, and keeps their expiry."""
    value = payload(load.size)
    length = min(load.requests, MAX_DISTINCT_COMMANDS)
    read_mask = np.diff(np.floor(np.arange(length + 1) * load.read_fraction)) > 0  # evenly spread
    commands = [
        ("GET", key) if is_read else ("SET", key, value, "XX", "KEEPTTL")
        for key, is_read in zip(cycle(keys), read_mask)
    ]
    return cycle([connection.pack_command(*command) for command in commands])


def _send(connections: Sequence[Any], keys: Sequence[str], load: Load, deadline: Deadline) -> LoadOutcome:
    """Send one request on every connection, read all responses, and repeat."""
    commands = _commands(connections[0], keys, load)
    rounds = max(load.requests // len(connections), 1)
    start = time.perf_counter()
    client_start = time.thread_time()
    for _ in range(rounds):
        for connection in connections:
            connection.send_packed_command(next(commands), check_health=False)
        responses = [_read_response(connections[0], deadline)]
        responses += [connection.read_response() for connection in connections[1:]]
        if None in responses:
            raise redis.ResponseError("the benchmark's keys were deleted during the run")
    seconds = time.perf_counter() - start
    return LoadOutcome(rounds * len(connections), seconds, (time.thread_time() - client_start) / seconds)


def _connect_and_send(address: Address, keys: Sequence[str], load: Load, deadline: Deadline) -> LoadOutcome:
    """Send a part of a load from a process of its own."""
    connections: list[Any] = []
    try:
        with _translated_errors(address):
            connections.extend(_connect(address, deadline) for _ in range(load.connections))
            return _send(connections, keys, load, deadline)
    finally:
        for connection in connections:
            connection.disconnect()
