"""Load for PostgreSQL, through pgbench: SELECT and UPDATE of one row by its primary key."""

import os
import re
import select
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from ...errors import InputError
from .address import Address
from .process_time import TICK_SECONDS, Reader, core_wait_seconds, family_cpu_seconds, parent_of, read_local
from .psql import Session, environment, find_program
from .server import CLEANUP_TIMEOUT, Deadline, Load, LoadOutcome, object_count, payload, unique_name

_READ_SCRIPT = """\\set id :first + random(0, :objects - 1)
SELECT value FROM {table} WHERE id = :id;
"""

_WRITE_SCRIPT = """\\if :fetch
SELECT value FROM {table} WHERE id = :first \\gset
\\set fetch 0
\\endif
\\set id :first + :client_id + :connections * random(0, :objects / :connections - 1)
UPDATE {table} SET value = :value WHERE id = :id;
"""
"""A client fetches a value once, and sends it with every UPDATE. No two clients wait for the lock of one row."""

_IDS_PER_SIZE = 1_000_000


class PostgresqlServer:
    """A PostgreSQL primary. See `Server` for the methods."""

    connections = 8
    burst_cpu = 0.5
    cpu_resolution = TICK_SECONDS

    def __init__(self, address: Address, deadline: Deadline) -> None:
        self.address = address
        self.deadline = deadline
        self.name = unique_name()
        self.version = ""
        self.cpu_source = "the server is on another machine, and this role cannot read /proc with pg_read_file"
        self.client_wait = 0.0
        self._pgbench = find_program("pgbench")
        self._session: Session | None = None
        self._postmaster: tuple[int, Reader] | None = None
        self._ids_by_size: dict[int, range] = {}
        self._table_created = False

    def _query(self, statement: str) -> str:
        if self._session is None:
            self._session = Session(self.address, self.name, self.deadline)
        return self._session.query(statement)

    def connect(self) -> None:
        """Connect, refuse a standby, and look for the server's processes."""
        version, standby, pid, port = self._query(
            "SELECT current_setting('server_version'), pg_is_in_recovery(), pg_backend_pid(), inet_client_port()"
        ).rsplit("|", 3)
        self.version = f"PostgreSQL {version.split()[0]}"
        if standby == "t":
            raise InputError(f"{self.address.name} is a standby, and bench writes its own table: give the primary")
        (process_title,) = read_local([f"/proc/{int(pid)}/cmdline"])
        is_local = process_title.startswith("postgres") and (f"({port})" if port else "[local]") in process_title
        read = read_local if is_local else self._read_remote
        try:
            parent = parent_of(int(pid), read)
        except PermissionError:
            return
        if parent is None:
            self.cpu_source = "the server's host does not list its processes in /proc"
        else:
            self._postmaster = parent, read
            self.cpu_source = "/proc" if is_local else "/proc, through pg_read_file"

    def _read_remote(self, paths: Sequence[str]) -> list[str]:
        quoted_paths = ", ".join(f"'{path}'" for path in paths if re.fullmatch(r"[\w/]+", path))
        rows = self._query(
            f"SELECT '>' || translate(coalesce(pg_read_file(path, 0, 1000000, true), ''), E'\\n', ' ') "
            f"FROM unnest(ARRAY[{quoted_paths}]) WITH ORDINALITY AS files(path, place) ORDER BY place"
        )
        return [row[1:] for row in rows.splitlines()]

    def describe(self) -> str:
        """Name the statements and the table."""
        return f"SELECT and UPDATE by primary key on a new table {self.name}"

    def cpu_seconds(self) -> float | None:
        """Return the CPU time of all processes of the server."""
        return None if self._postmaster is None else family_cpu_seconds(*self._postmaster)

    def create(self, sizes: Sequence[int], connections: int) -> None:
        """Create and fill the table, unless logical replication would send its rows elsewhere."""
        self._table_created = True  # before the statement: an interrupt may come while it runs
        try:
            self._query(f"CREATE TABLE {self.name} (id integer PRIMARY KEY, value text NOT NULL)")
        except PermissionError:
            self._table_created = False
            raise
        if self._query(f"SELECT 1 FROM pg_publication_tables WHERE tablename = '{self.name}'"):
            raise InputError(
                f"a publication on {self.address.name} includes new tables, and its subscribers would stop at the "
                "benchmark's rows: use another database"
            )
        for size_index, size in enumerate(sizes):
            first_id = size_index * _IDS_PER_SIZE
            rows = self._ids_by_size[size] = range(first_id, first_id + object_count(size, connections))
            self._query(
                f"INSERT INTO {self.name} SELECT generate_series({rows[0]}, {rows[-1]}), '{payload(size).decode()}'"
            )

    def send(self, load: Load) -> LoadOutcome:
        """Run pgbench once."""
        with TemporaryDirectory() as folder:
            return self._run_pgbench(load, Path(folder))

    def latencies(self, load: Load) -> list[float]:
        """Run pgbench with its log of transactions, whose third column is the latency in microseconds."""
        with TemporaryDirectory() as folder:
            self._run_pgbench(
                load._replace(requests=load.requests + 1), Path(folder), "--log", f"--log-prefix={folder}/log"
            )
            lines = next(Path(folder).glob("log.*")).read_text(encoding="utf-8").splitlines()
        return [int(line.split()[2]) * 1e-6 for line in lines[1:]]  # the first prepares the statement

    def _run_pgbench(self, load: Load, folder: Path, *options: str) -> LoadOutcome:
        rows = self._ids_by_size[load.size]
        requests_per_client = max(load.requests // load.connections, 1)
        threads = min(-(-load.connections // self.connections), os.cpu_count() or 1)
        variables = {"first": rows[0], "objects": len(rows), "connections": load.connections, "fetch": 1}
        protocol = "prepared" if load.prepared else "extended"
        command = [self._pgbench, "--no-vacuum", f"--protocol={protocol}", *options]
        command += [f"--client={load.connections}", f"--jobs={threads}", f"--transactions={requests_per_client}"]
        command += [f"--define={name}={value}" for name, value in variables.items()]
        read_weight = round(1000 * load.read_fraction)
        for name, script, weight in (("read", _READ_SCRIPT, read_weight), ("write", _WRITE_SCRIPT, 1000 - read_weight)):
            if weight:
                (folder / name).write_text(script.format(table=self.name), encoding="utf-8")
                command.append(f"--file={folder / name}@{weight}")
        times_before = os.times()
        run = self._run([*command, self.address.url], folder)
        rates = re.findall(r"^tps = ([\d.]+)", run.stdout, re.MULTILINE)  # the last is without connection time
        if run.returncode or not rates:
            reason = next(iter(run.stderr.strip().splitlines()), f"exit status {run.returncode}")
            raise ConnectionError(f"pgbench failed on {self.address.name}: {self.address.redact(reason)}")
        times_after = os.times()
        requests = requests_per_client * load.connections
        seconds = requests / float(rates[-1])
        client_cpu = (
            times_after.children_user
            + times_after.children_system
            - times_before.children_user
            - times_before.children_system
        )
        return LoadOutcome(requests, seconds, client_cpu / threads / seconds)

    def _run(self, command: list[str], folder: Path) -> subprocess.CompletedProcess[str]:
        """Run a client, and kill it at the deadline or at an interrupt.

        Its wait for a core is read after its output has ended, and before its exit status is collected.
        """
        with (
            (folder / "errors").open("w+", errors="replace", encoding="utf-8") as errors,
            subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                env=environment(self.address, self.name),
                start_new_session=True,
            ) as process,
        ):
            assert process.stdout is not None
            output = b""
            try:
                while select.select([process.stdout], [], [], self.deadline.seconds_left)[0]:
                    chunk = os.read(process.stdout.fileno(), 2**16)
                    if not chunk:
                        self.client_wait += core_wait_seconds(process.pid)
                        status = process.wait()
                        errors.seek(0)
                        return subprocess.CompletedProcess(
                            command, status, output.decode(errors="replace"), errors.read()
                        )
                    output += chunk
            finally:
                process.kill()
        raise TimeoutError(f"{self.address.name} did not respond in time")

    def close(self) -> None:
        """Drop the table on a new connection, after ending this run's other sessions."""
        if self._session is not None:
            self._session.close()
        if not self._table_created:
            return
        session = Session(self.address, f"{self.name}_cleanup", Deadline(time.monotonic() + CLEANUP_TIMEOUT))
        try:
            sessions_clause = f"FROM pg_stat_activity WHERE application_name = '{self.name}'"
            # CREATE may still be running
            while session.query(f"SELECT pg_terminate_backend(pid) {sessions_clause}").count("t"):
                time.sleep(0.02)
            session.query(f"DROP TABLE IF EXISTS {self.name}")
        except OSError as error:
            raise OSError(f"could not remove the benchmark's table, so run DROP TABLE {self.name}: {error}") from None
        finally:
            session.close()
