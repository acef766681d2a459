"""Output of command results as text, JSON or a chart."""

import json
import math
from collections.abc import Iterator
from contextlib import contextmanager
from io import BytesIO
from pathlib import Path
from shutil import which
from typing import Any

import click
lazy import matplotlib
lazy from matplotlib.backend_bases import FigureCanvasBase

from .._base.progress import paused
from .._base.terminal import escaped_lines
from ..errors import InputError
from .colour import coloured
lazy from .._io.files import write_whole
lazy from ..plan.evaluation.evaluate import caveats_of


def echo(text: str, *, nl: bool = True, err: bool = False) -> None:
    """Print text as `click.echo` does, after removing the progress line."""
    with paused():
        click.echo(text, nl=nl, err=err)


def echo_answer(text: str) -> None:
    """Print the text of an answer, in colour on a terminal."""
    echo(coloured(escaped_lines(text)))


@contextmanager
def without_windows() -> Iterator[None]:
    """Draw charts off the screen, and then restore the backend. On a desktop, each chart would create a window."""
    backend = matplotlib.get_backend()
    matplotlib.use("Agg")
    try:
        yield
    finally:
        matplotlib.use(backend, force=False)  # MPLBACKEND may name one that only the caller's notebook has


@without_windows()
def save(answer: Any, path: Path) -> None:
    """Write the chart of an answer to a file, if it has one."""
    file_type = path.suffix[1:].lower() or "png"  # without a format, matplotlib appends a suffix
    if file_type not in FigureCanvasBase.get_supported_filetypes() or (file_type == "pgf" and not which("xelatex")):
        raise InputError(f"a chart cannot be saved as {path.name}: use .png, .svg or .pdf")
    if (ax := answer.plot()) is None:
        return
    if file_type == "pgf":  # matplotlib writes the images of this format beside the file, so it needs the path
        ax.figure.savefig(path, format=file_type)
        return
    image = BytesIO()
    ax.figure.savefig(image, format=file_type)
    write_whole(path, image.getvalue())


def show(answer: Any, *, as_json: bool) -> None:
    """Print an answer that has `to_dict`, as text or as JSON."""
    if as_json:
        echo(json.dumps(answer.to_dict(), indent=2, allow_nan=False))
    else:
        echo_answer(str(answer))


def echo_json(fields: dict[str, Any], plan: Any) -> None:
    """Print some fields as JSON, with the files of their plan and the doubts about it."""
    echo(json.dumps(fields | caveats_of(plan).input_fields(), indent=2, allow_nan=False))


def table_fields(answer: Any) -> dict[str, Any]:
    """Return the title and the table of an answer for JSON. Unknown and infinite values are None."""
    frame = answer.to_frame().replace([math.inf, -math.inf], math.nan)
    rows = frame.astype(object).where(frame.notna(), None).to_dict("records")
    return {"title": answer.title, "designs": rows}
