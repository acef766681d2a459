"""The command that shows plans side by side."""

import re
import tomllib
from pathlib import Path
from typing import Any

import click

from .arguments import as_json_flag, plan_files
from .base import command
from .output import show

_TOKEN = re.compile(r""""(?:[^"\\]|\\.)*"|'[^']*'|[^\s,=\[\]{}"'][^,=\[\]{}]*(?P<key>=)?""")
"""A quoted string, a key of an inline table, or a bare value."""


def _quoted(token: re.Match[str]) -> str:
    """Put quotes around a bare value that is not TOML, as the shell removes them."""
    if token["key"] or token[0][0] in "\"'":
        return token[0]
    try:
        tomllib.loads(f"value = {token[0].replace('#', '?')}")
    except tomllib.TOMLDecodeError:
        return f"'{token[0].strip()}'"
    return token[0]


def values_to_vary(text: str) -> tuple[str, list[Any]]:
    """Read KEY=V1,V2. The values are TOML, and words need no quotes.

    Examples
    --------
    >>> values_to_vary('regions=[us-east-1, "eu"],[us-east-1]'), values_to_vary("read_p99=20 ms,0.05")
    (('regions', [['us-east-1', 'eu'], ['us-east-1']]), ('read_p99', ['20 ms', 0.05]))
    """
    key, _, values = text.partition("=")
    if re.search(r"\d,0\d\d\b", values):
        raise ValueError(f"--vary separates values with commas: write thousands as 40_000 or 40k (got {text!r})")
    try:
        parsed = tomllib.loads(f"values = [{_TOKEN.sub(_quoted, values)}]")["values"]
    except (tomllib.TOMLDecodeError, RecursionError):
        parsed = []
    if not key.strip() or not parsed:
        raise ValueError(f"--vary must be KEY=V1,V2 with TOML values, such as replicas=3,5 (got {text!r})")
    return key.strip().replace('"', ""), parsed


@command()
@plan_files
@click.option(
    "--vary",
    multiple=True,
    metavar="KEY=V1,V2",
    help="Compare these values of a plan setting, written in TOML syntax. Repeat --vary to compare all combinations.",
)
@click.option("--sized", is_flag=True, help="Resize each option to the fewest nodes that meet its targets.")
@as_json_flag
def compare(paths: tuple[Path, ...], vary: tuple[str, ...], sized: bool, as_json: bool) -> None:
    """Compare plans or alternatives side by side.

    Compares several plans, the [alternatives.NAME] tables of one plan, or the values of --vary. Recommends the
    cheapest option that meets its targets.
    """
    from ..plan import compare, read_plan

    choices: dict[str, Any] = {}
    for key, values in map(values_to_vary, vary):
        choices.setdefault(key, []).extend(values)
    plans = [read_plan(path) for path in paths]
    if len(plans) == 1 and not choices and not plans[0].value("alternatives"):
        raise ValueError(
            f"{paths[0]} has nothing to compare with: add a table [alternatives.NAME] with the keys that differ, name "
            "a second plan, or use --vary KEY=V1,V2"
        )
    show(compare(plans, sized=sized, **choices), as_json=as_json)
