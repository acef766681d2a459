"""The `scalemodel` command. Subjects are imported by the commands that need them, so that help is instant."""

import atexit
import gc
import io
import os
import sys
from typing import Any

import click

from .base import HELP_SETTINGS
from .benchmark import bench
from .catalogue import machines
from .comparison import compare
from .designs import explore, optimize, pareto, sensitivity
from .first_plan import init, schema
from .fitting import fit
from .forecasts import forecast
from .monitoring import export, observe
from .pages import notebook, report
from .questions import ask
from .simulation import simulate_system
from .targets import check, evaluate
from .traces import balance, mrc

os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # set before numpy loads; threads slow down small matrices


_COMMANDS_BY_JOB: dict[str, tuple[click.Command, ...]] = {
    "Main commands": (init, evaluate, forecast, ask, check),
    "Choose a design": (compare, optimize, explore, pareto, sensitivity, simulate_system),
    "Share the results": (report, notebook, export),
    "Measure a real system": (observe, bench, fit, balance, mrc),
    "Reference": (machines, schema),
}


_OBJECTS_PER_COLLECTION = 50_000
_REUSED_BLOCK_BYTES = 30_000_000


def _tune_memory() -> None:
    """Spend less time on garbage collection and page faults, which otherwise take a fifth of a command's time."""
    gc.set_threshold(_OBJECTS_PER_COLLECTION)
    atexit.register(gc.freeze)
    bytes(_REUSED_BLOCK_BYTES)  # glibc reuses the memory of arrays up to the size of the largest block that was freed


class _Group(click.Group):
    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Run as a program, which has the process to itself."""
        _tune_memory()
        return super().__call__(*args, **kwargs)

    def list_commands(self, context: click.Context) -> list[str]:
        """Return the commands in the order in which they were added."""
        return list(self.commands)

    def format_commands(self, context: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands by job, in the same columns throughout."""
        name_width = max(map(len, self.commands))
        summary_width = formatter.width - name_width - 4
        for job, commands in _COMMANDS_BY_JOB.items():
            rows = [
                (f"{command.name:{name_width}}", command.get_short_help_str(summary_width))
                for command in commands
                if not command.hidden
            ]
            with formatter.section(job):
                formatter.write_dl(rows)


@click.group(cls=_Group, context_settings=HELP_SETTINGS)
@click.version_option(None, "--version", "-V", package_name="scalemodel")
def main() -> None:
    """Capacity planning for distributed systems.

    To begin, create a plan with `scalemodel init`, enter your own numbers, and run `scalemodel evaluate plan.toml`.
    """
    if isinstance(sys.stdout, io.TextIOWrapper) and not sys.stdout.isatty():
        sys.stdout.reconfigure(encoding="utf-8")  # Windows code pages cannot encode ✓


for _commands in _COMMANDS_BY_JOB.values():
    for _command in _commands:
        main.add_command(_command)
