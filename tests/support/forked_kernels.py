"""Start notebook kernels by forking a process that has already imported the large libraries.

Importing them takes longer than most notebooks run. Each notebook still gets a process of its own. Under
`./dev elsewhere`, nothing of scalemodel has been imported in it, so that a fault in the order of imports shows.
"""

import atexit
import gc
import json
import os
import signal
import subprocess
import sys
import time
from functools import cache
from importlib import import_module
from tempfile import gettempdir
from uuid import uuid4

from jupyter_client import KernelManager
from jupyter_client.provisioning import LocalProvisioner
from traitlets.config import Config

LIBRARIES = ["ipykernel.debugger", "pandas.io.formats.style", "scipy.signal", "scipy.stats", "seaborn"]
OWN_MODULES = ["scalemodel.charts", "scalemodel.plan.plan"]


class Kernels(KernelManager):
    """Kernels on named sockets, because two test processes may be given the same free port at once."""

    def __init__(self, **options):
        super().__init__(transport="ipc", ip=f"{gettempdir()}/kernel-{uuid4().hex[:12]}", **options)
        if sys.platform == "linux":  # the system libraries of macOS do not survive a fork
            self.provisioner = Forking(kernel_spec=self.kernel_spec, parent=self)


class Forking(LocalProvisioner):
    async def launch_kernel(self, cmd, cwd=None, **_):
        print(json.dumps([cmd[cmd.index("-f") :], str(cwd or os.getcwd())]), file=server().stdin, flush=True)
        self.process = Forked(int(server().stdout.readline()))
        self.pid = self.pgid = self.process.pid
        return self.connection_info


class Forked:
    """The part of `subprocess.Popen` that Jupyter uses, for a child of the server."""

    stdin = stdout = stderr = None

    def __init__(self, pid):
        self.pid = pid

    def poll(self):
        return None if os.path.exists(f"/proc/{self.pid}") else 0

    def wait(self):
        while self.poll() is None:
            time.sleep(0.01)
        return 0

    def send_signal(self, number):
        os.kill(self.pid, number)

    def kill(self):
        self.send_signal(signal.SIGKILL)


@cache
def server():
    command = [sys.executable, "-Xfrozen_modules=off", __file__]
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    atexit.register(process.communicate)
    return process


def serve():
    """Fork a kernel for each line of the input, and print its process id. Kernels exit when the server does."""
    del sys.path[0]  # the tests; IPython adds the folder of the notebook
    os.environ["JPY_PARENT_PID"] = str(os.getpid())
    os.environ.setdefault("MPLBACKEND", "module://matplotlib_inline.backend_inline")  # as ipykernel does
    gc.set_threshold(50_000, 20, 20)
    is_elsewhere = "ELSEWHERE_SEED" in os.environ
    for name in LIBRARIES if is_elsewhere else LIBRARIES + OWN_MODULES:
        import_module(name)
    import numba
    import pandas
    from ipykernel.kernelapp import launch_new_instance

    pandas.options.display.max_columns = 20  # its default when it is imported in a notebook
    numba.njit(lambda: 0)()  # the first compilation loads most of numba
    gc.freeze()
    signal.signal(signal.SIGCHLD, lambda *_: os.wait())
    for line in sys.stdin:
        if pid := os.fork():
            print(pid, flush=True)
            continue
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        os.setsid()
        for stream in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), stream)
        arguments, folder = json.loads(line)
        os.chdir(folder)
        config = Config()
        if is_elsewhere:  # nbval compares no pictures, and ./dev test has rendered them
            config.InlineBackend.figure_formats = set()
        launch_new_instance(arguments, config=config)
        break
    os._exit(0)


if __name__ == "__main__":
    serve()
