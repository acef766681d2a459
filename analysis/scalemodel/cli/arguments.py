"""Arguments that several commands take."""

import json
from functools import partial
from pathlib import Path
from typing import Any

import click

from ..errors import InputError
from .base import refuse
lazy from .._io.files import MAX_TOML_BYTES, check_writable, too_large
lazy from .._values.quantity import quantity


def option_value(text: str) -> tuple[str, Any]:
    """Read NAME=VALUE: the value is JSON, or else a word."""
    name, equals, value = text.partition("=")
    if not equals:
        raise InputError(f"the option {text!r} has no value: write NAME=VALUE, such as probes=21")
    try:
        return name, json.loads(value)
    except ValueError, RecursionError:
        return name, value  # a word


class _Number(click.ParamType):
    """An integer or a share, in notations such as 1,000 or 10%."""

    def __init__(self, whole: bool) -> None:
        self.name = "integer" if whole else "float"
        self._number_type = int if whole else float

    def convert(self, value: Any, parameter: Any, context: Any) -> Any:
        try:
            return self._number_type(value)
        except ValueError:
            try:
                number = quantity(value, "count" if self._number_type is int else "share", "it")
                if self._number_type(number) == number:
                    return self._number_type(number)
            except InputError:
                pass
            self.fail(f"{value!r} is not a valid {self.name}.", parameter, context)


WHOLE = _Number(whole=True)
SHARE = _Number(whole=False)


class _PlanFile(click.Path):
    """A plan file. An oversized file is rejected before the planner is imported."""

    def convert(self, value: Any, parameter: Any, context: Any) -> Any:
        path = Path(str(super().convert(value, parameter, context)))
        if path.suffix != ".ipynb" and path.is_file() and path.stat().st_size > MAX_TOML_BYTES:
            refuse(too_large(path))
        return path


class _OutputFile(click.Path):
    """A file that a command writes when its work is done, and that is checked before the work begins."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        path: Any = super().convert(value, param, ctx)
        check_writable(path)
        return path


plan_file = click.argument("path", type=_PlanFile(path_type=Path), metavar="PLAN.toml")
plan_or_notebooks = click.argument("path", type=_PlanFile(path_type=Path), metavar="PLAN.toml|FOLDER")
plan_files = click.argument("paths", nargs=-1, required=True, type=_PlanFile(path_type=Path), metavar="PLAN.toml...")
as_json_flag = click.option("--json", "as_json", is_flag=True, help="Print JSON.")
plot_option = partial(click.option, "--plot", "picture", type=_OutputFile(dir_okay=False, path_type=Path))


def is_one_file(paths: tuple[Path, ...]) -> bool:
    """Return whether `plan_files` names a single file. A folder stands for several plans, however many it has."""
    return len(paths) == 1 and not paths[0].is_dir()
