"""Output of command results as text, JSON or a chart."""

import json
import math
from pathlib import Path
from shutil import which
from typing import Any

import click

from .._base.progress import paused
from .._base.terminal import wrap
from ..errors import InputError
from .colour import coloured


def echo(text: str, *, nl: bool = True, err: bool = False) -> None:
    """Print text as `click.echo` does, after removing the progress line."""
    with paused():
        click.echo(text, nl=nl, err=err)


def echo_answer(text: str) -> None:
    """Print the text of an answer, in colour on a terminal."""
    echo(coloured(text))


def save(answer: Any, path: Path) -> None:
    """Write the chart of an answer to a file, if it has one."""
    import matplotlib
    from matplotlib.backend_bases import FigureCanvasBase

    matplotlib.use("Agg")
    file_type = path.suffix[1:].lower() or "png"  # without a format, matplotlib appends a suffix
    if file_type not in FigureCanvasBase.get_supported_filetypes() or (file_type == "pgf" and not which("xelatex")):
        raise InputError(f"a chart cannot be saved as {path.name}: use .png, .svg or .pdf")
    if (ax := answer.plot()) is not None:
        ax.figure.savefig(path, format=file_type)


def show(answer: Any, *, as_json: bool, plan: Any = None) -> None:
    """Print an answer that has `to_dict`, as text or as JSON. With its plan, add how the plan's files were read."""
    if as_json:
        echo(json.dumps(answer.to_dict() | _file_fields(plan), indent=2, allow_nan=False))
        return
    lines = [] if hasattr(answer, "files_read") else _file_lines(plan)  # a verdict shows them itself
    echo_answer("\n\n".join(filter(None, [str(answer), "\n".join(wrap(line, others="  ") for line in lines)])))


def json_of(answer: Any, plan: Any = None) -> str:
    """Write the title and the table of an answer as JSON. Unknown and infinite values are null."""
    frame = answer.to_frame().replace([math.inf, -math.inf], math.nan)
    rows = frame.astype(object).where(frame.notna(), None).to_dict("records")
    return json.dumps({"title": answer.title, "designs": rows} | _file_fields(plan), indent=2, allow_nan=False)


def _file_fields(plan: Any) -> dict[str, Any]:
    if plan is None:
        return {}
    readings = [reading.to_dict() for reading in plan._timeline.readings]
    return {"files": readings, "file_warnings": plan.evaluate().file_warnings if readings or plan._calibrated else []}


def _file_lines(plan: Any) -> list[str]:
    if plan is None or not (plan._timeline.readings or plan._calibrated):
        return []
    evaluation = plan.evaluate()
    return [*evaluation.files_read, *evaluation.file_warnings]
