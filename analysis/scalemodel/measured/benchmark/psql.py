"""PostgreSQL's client programs: where they are, how they get the password, and a session of psql."""

import os
import re
import select
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

from .address import Address
from .server import Deadline

_END_MARKER = b"(end of response)\n"


def debian_folders(root: Path = Path("/usr/lib/postgresql")) -> list[str]:
    """Return the folders in which Debian keeps the programs of each version, the newest first."""
    versions = {str(folder): list(map(int, re.findall(r"\d+", folder.parent.name))) for folder in root.glob("*/bin")}
    return sorted(versions, key=lambda folder: versions[folder], reverse=True)


def find_program(name: str) -> str:
    """Return the path of psql or pgbench."""
    folders = [os.environ.get("PATH", ""), *debian_folders()]
    path = shutil.which(name, path=os.pathsep.join(folders))
    if path is None:
        raise FileNotFoundError(
            f"bench needs PostgreSQL's {name}: sudo apt-get install postgresql, brew install libpq, or "
            "conda install -c conda-forge postgresql"
        )
    return path


def environment(address: Address, application: str) -> dict[str, str]:
    """Return the environment of a client: the password is passed here, never on the command line."""
    variables = {name: value for name, value in os.environ.items() if name != "PGHOSTADDR"}  # it overrides the host
    variables |= {"PGAPPNAME": application, "LC_ALL": "C"}
    if address.password:
        variables["PGPASSWORD"] = address.password
    return variables


class Session:
    """One connection, held open by a psql process."""

    def __init__(self, address: Address, application: str, deadline: Deadline) -> None:
        self.address = address
        self.deadline = deadline
        options = ["--no-psqlrc", "--no-password", "--quiet", "--no-align", "--tuples-only", "--set=VERBOSITY=terse"]
        self._process = subprocess.Popen(
            [find_program("psql"), *options, f"--dbname={address.url}"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=environment(address, application),
            start_new_session=True,  # Ctrl-C reaches this process alone, which then cleans up
        )

    def query(self, statement: str) -> str:
        """Run one statement, and return its rows as lines.

        Raises
        ------
        PermissionError
            If the server rejects the statement.
        ConnectionError, TimeoutError
            If the connection fails, or the deadline passes.
        """
        stdin = self._process.stdin
        stdout = self._process.stdout
        server_name = self.address.name
        assert stdin is not None
        assert stdout is not None
        with suppress(BrokenPipeError):  # psql has ended, and its output says why
            stdin.write(f"\\echo (start)\n{statement};\n\\echo :ERROR {_END_MARKER.decode()}".encode())
            stdin.flush()
        output = b""
        while not output.endswith(_END_MARKER):
            if not select.select([stdout], [], [], self.deadline.seconds_left)[0]:
                raise TimeoutError(f"{server_name} did not respond in time")
            chunk = os.read(stdout.fileno(), 2**16)
            if not chunk:
                reason = output.decode(errors="replace").replace("(start)", "").replace("psql: error:", "")
                advice = " (set it in PGPASSWORD or ~/.pgpass)" if "password" in reason else ""
                raise ConnectionError(
                    f"no connection to PostgreSQL at {server_name}: {self.address.redact(reason)}{advice}"
                )
            output += chunk
        response = output.removesuffix(_END_MARKER).decode(errors="replace").partition("(start)\n")[2]
        rows, _, error_flag = response.rstrip().rpartition("\n")
        if error_flag == "true":
            raise PermissionError(f"{server_name} rejected a statement: {self.address.redact(rows)}")
        return rows

    def close(self) -> None:
        """End the process, and with it the connection."""
        with suppress(BrokenPipeError), self._process:
            self._process.kill()
