"""The command that benchmarks one server."""

from pathlib import Path
from textwrap import fill
from typing import Any

import click

from ..errors import InputError
from .arguments import WHOLE, plot_option
from .base import command
from .output import echo, save
from .plan_values import load_plan, set_option
lazy from .._values.quantity import quantity
lazy from ..measured.benchmark.run import bench as measure
lazy from ..plan.file.descriptions.plan_type import cluster_plan


@command()
@click.argument("url", metavar="URL")
@click.option(
    "--plan",
    "path",
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="PLAN.toml",
    help="Use the object size and read fraction of this plan (default: 1 kB, 50% reads).",
)
@click.option("--seconds", default="60", show_default=True, metavar="TIME", help="Time limit for the whole run.")
@click.option("--connections", type=WHOLE, help="Client connections (default: 50 for Redis, 8 for PostgreSQL).")
@click.option(
    "--saturate", is_flag=True, help="Load the server to saturation. Use this if it does not report its CPU time."
)
@plot_option(help="Also save a chart of the result.")
@set_option
def bench(
    url: str,
    path: Path | None,
    seconds: str,
    connections: int | None,
    saturate: bool,
    picture: Path | None,
    overrides: dict[str, Any],
) -> None:
    """Measure the capacity of a Redis or PostgreSQL server.

    Prints values for cluster.cpu and [latency] to paste into a plan. URL is redis://HOST:PORT (also for Valkey) or
    postgresql://USER@HOST:PORT/DATABASE. Set a password in REDISCLI_AUTH or PGPASSWORD.

    The load is moderate by default. The benchmark writes only to its own keys or table, and removes them on exit
    or Ctrl-C.
    """
    if overrides and path is None:
        raise InputError("--set overrides keys of a plan: name the plan with --plan")
    result = measure(
        url,
        seconds=_seconds(seconds),
        connections=connections,
        saturate=saturate,
        announce=_announce,
        **({} if path is None else _workload(path, overrides)),
    )
    echo(result.to_toml(), nl=False)
    if picture is not None:
        save(result, picture)


def _seconds(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        return quantity(text, "seconds", "--seconds")


def _announce(text: str) -> None:
    for line in text.splitlines():
        echo(fill(line, 80, subsequent_indent="  ", break_long_words=False), err=True)


def _workload(path: Path, overrides: dict[str, Any]) -> dict[str, Any]:
    """Return the read share of a plan, and its object size if it has one."""
    plan = cluster_plan(load_plan(path, overrides), "bench", "pass the plan of one store to --plan")
    workload = plan.workload
    size = {} if workload.object_size is None else {"object_bytes": workload.mean_object_size}
    return {"read_fraction": workload.read_fraction, **size}
