"""The command that shows plans side by side."""

from pathlib import Path
from typing import Any

import click

from ..errors import InputError
from .arguments import as_json_flag, plan_files
from .base import command
from .output import echo_answer, show
from .plan_values import load_plan, set_option, values_to_vary
lazy from ..plan.search.comparison.comparing import comparison_of


@command()
@plan_files
@click.option(
    "--vary",
    multiple=True,
    metavar="KEY=V1,V2",
    help="Compare these values of a plan setting, written in TOML syntax. Repeat --vary to compare all combinations.",
)
@click.option("--sized", is_flag=True, help="Resize each option first: nodes, volumes and machine size.")
@click.option("--all", "everything", is_flag=True, help="Also print every reason, figure and note.")
@set_option
@as_json_flag
def compare(
    paths: tuple[Path, ...],
    vary: tuple[str, ...],
    sized: bool,
    everything: bool,
    as_json: bool,
    overrides: dict[str, Any],
) -> None:
    """Compare plans or alternatives side by side.

    Compares several plans, the [alternatives.NAME] tables of one plan, or the values of --vary. Recommends the
    cheapest option that meets its targets.
    """
    choices: dict[str, Any] = {}
    for key, values in map(values_to_vary, vary):
        choices.setdefault(key, []).extend(values)
    plans = [load_plan(path, overrides) for path in paths]
    if len(plans) == 1 and not choices and not plans[0].value("alternatives"):
        raise InputError(
            f"{paths[0]} has nothing to compare with: add a table [alternatives.NAME] with the keys that differ, name "
            "a second plan, or use --vary KEY=V1,V2"
        )
    comparison = comparison_of(plans, choices, sized=sized, is_typed=True)
    if everything and not as_json:
        echo_answer(comparison.full_text())
    else:
        show(comparison, as_json=as_json)
