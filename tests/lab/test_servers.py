"""The lab without its servers: what lacks is named, and whatever happens, nothing keeps running."""

import os
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import pytest
from lab.__main__ import EXPERIMENTS, main
from lab.harness import servers
from lab.harness.servers import Servers, free_ports, missing
from lab.stores import erlang_names
from lab.systems import worker

SLEEPER = "import time; time.sleep(60)"
STUBBORN = "import signal, time; signal.signal(signal.SIGTERM, signal.SIG_IGN); print('up', flush=True); time.sleep(60)"


@pytest.fixture
def script(tmp_path):
    def write(text):
        path = tmp_path / "script.py"
        path.write_text(text, encoding="utf-8")
        return path

    return write


def runs(pid):
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


def ended(pid):
    """Tell whether a process has ended, and nobody has asked how."""
    state = Path(f"/proc/{pid}/stat")
    return state.exists() and state.read_text(encoding="utf-8").rpartition(")")[2].split()[0] == "Z"


def test_a_missing_server_is_named_with_the_line_that_installs_it(monkeypatch, capsys):
    monkeypatch.setattr(servers, "find", lambda program: None if program in ("etcd", "haproxy") else "/bin/true")
    assert missing(["etcd", "haproxy", "memcached"]) == "sudo apt-get install etcd-server haproxy"
    assert missing(["memcached"]) == ""
    monkeypatch.setattr(servers, "find", lambda program: None)
    assert missing(["mongod"]) == "conda install -c conda-forge mongodb"
    both = missing(["etcd", "mongod", "rabbitmq-server"])
    assert both == "sudo apt-get install etcd-server && conda install -c conda-forge mongodb rabbitmq-server"


def test_an_experiment_without_its_servers_is_left_out(monkeypatch, capsys):
    monkeypatch.setattr(servers, "find", lambda program: None if program in ("etcd", "haproxy") else "/bin/true")
    assert main(["consensus"]) == 0, "the others could still run"
    assert capsys.readouterr().out == (
        "[1/1] consensus: skipped, because its servers are not installed. Run: sudo apt-get install etcd-server\n"
    )


def test_programs_of_condas_active_environment_are_found(tmp_path, monkeypatch):
    program = tmp_path / "bin" / "mongod"
    program.parent.mkdir()
    program.write_text("#!/bin/sh\necho 'db version v8.3.7'\n", encoding="utf-8")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", "/usr/bin:/bin")
    monkeypatch.setenv("CONDA_PREFIX", str(tmp_path))
    assert servers.find("mongod") == str(program)
    assert servers.version("mongod") == "mongod 8.3.7"
    rabbit = tmp_path / "bin" / "rabbitmq-server"
    rabbit.write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
    rabbit.chmod(0o755)
    (tmp_path / "lib" / "plugins" / "rabbit-4.2.5").mkdir(parents=True)
    assert servers.version("rabbitmq-server") == "rabbitmq 4.2.5", "without starting it"


def test_an_unknown_experiment_lists_the_known_ones(capsys):
    assert main(["nothing"]) == 2
    assert ", ".join(EXPERIMENTS) in capsys.readouterr().err


def test_an_exception_ends_the_servers_and_removes_their_folder(script):
    def run():
        with Servers() as here:
            started.extend(here.start(script(SLEEPER)) for _ in range(3))
            started[1].send_signal(signal.SIGSTOP)  # it stands still
            raise ZeroDivisionError(here.folder)

    started = []
    with pytest.raises(ZeroDivisionError) as error:
        run()
    assert not any(runs(process.pid) for process in started)
    assert not error.value.args[0].exists()


@pytest.mark.slow
def test_a_server_that_will_not_end_is_killed(script, monkeypatch):
    with Servers() as here:
        process = here.start(script(STUBBORN))
        here.wait_for(lambda: "up" in (here.folder / "0.log").read_text(encoding="utf-8"), "it to be up")
        monkeypatch.setattr(servers, "PATIENCE", 0.5)
    assert not runs(process.pid)


def test_detached_children_end_with_their_server(script):
    child = "import os, time, sys; open('child.pid', 'w').write(f'{os.getpid()}\\n'); time.sleep(60)"
    starts = f"""
import subprocess, sys, time
subprocess.Popen([sys.executable, "-c", {child!r}], start_new_session=True)
time.sleep(60)
"""
    with Servers() as here:
        here.children.append(here.folder / "child.pid")
        here.start(script(starts))
        here.wait_for(
            lambda: here.children[0].exists() and here.children[0].read_text(encoding="utf-8").endswith("\n"),
            "its child",
        )
        pid = int(here.children[0].read_text(encoding="utf-8"))
        assert runs(pid)
    until = time.monotonic() + 60
    while runs(pid) and not ended(pid) and time.monotonic() < until:
        time.sleep(0.01)
    assert not runs(pid) or ended(pid)


@pytest.mark.weekly
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_an_interrupted_run_ends_its_servers(script, number):
    code = f"""
import signal, time
from pathlib import Path
from lab.__main__ import interrupted
from lab.harness.servers import Servers
signal.signal(signal.SIGTERM, interrupted)
signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell lets its background jobs ignore it
with Servers() as here:
    print(here.start(Path({str(script(SLEEPER))!r})).pid, flush=True)
    for _ in range(600):  # Python handles a signal that arrives just before a sleep only after that sleep
        time.sleep(0.1)
"""
    with subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as run:
        pid = int(run.stdout.readline())
        assert runs(pid)
        run.send_signal(number)
        run.wait(20)
    assert not runs(pid)


def test_a_server_that_does_not_start_says_why(script):
    with Servers() as here, pytest.raises(RuntimeError, match="no such setting"):
        here.start(script("raise SystemExit('no such setting')"), port=free_ports(1)[0])


def test_the_number_of_servers_is_limited(script, monkeypatch):
    monkeypatch.setattr(servers, "MOST", 1)
    with Servers() as here:
        here.start(script(SLEEPER))
        with pytest.raises(RuntimeError, match="1 servers are already running"):
            here.start(script(SLEEPER))


def test_free_ports_differ_and_are_free():
    ports = free_ports(20)
    assert len(set(ports)) == 20
    taken = []
    for port in ports:
        with socket.socket() as each:
            if each.connect_ex(("127.0.0.1", port)) == 0:
                taken.append(port)
    assert len(taken) <= 1, "another program may have begun to listen on one since"


def test_names_of_erlangs_nodes_lead_to_the_ports_that_are_given():
    port, far = free_ports(2)
    with Servers() as here:
        here.start(Path(erlang_names.__file__), port, f"n0:{far}", port=port)

        def ask(request, size):
            with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
                connection.sendall(len(request).to_bytes(2) + request)
                return connection.recv(size, socket.MSG_WAITALL)

        assert ask(b"zn0", 4) == b"w\0" + far.to_bytes(2)
        assert ask(b"zn1", 9) == b"w\1"
        assert ask(b"x\x11\x11M\0\0\6\0\6\0\2n0\0\0", 6) == b"v\0\0\0\0\1"


def test_the_worker_is_busy_for_the_requested_time():
    (port,) = free_ports(1)
    with Servers() as here:
        here.start(Path(worker.__file__), port, port=port)
        with socket.create_connection(("127.0.0.1", port)) as connection:
            start = time.perf_counter()
            connection.sendall(b"GET /0.05 HTTP/1.1\r\nHost: n1\r\n\r\n")
            assert connection.recv(1000).startswith(b"HTTP/1.1 200")
            assert time.perf_counter() - start >= 0.05
            connection.sendall(b"GET /metrics HTTP/1.1\r\nHost: n1\r\n\r\n")
            assert b'worker_busy_seconds_total{node="n1"} 0.' in connection.recv(1000)
