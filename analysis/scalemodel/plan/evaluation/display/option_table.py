"""The table of a plan's options, for a terminal and as HTML."""

import re
import textwrap
from collections.abc import Callable, Iterator, Sequence
from typing import Protocol

from ...._base.terminal import COLUMN_GAP, WIDTH, wrap
from ....display import html_text
from ...wording.text import money
from ..option import Option
from .table import PADDING, padded_lines

NO_OPTIONS = "No change was found that meets all targets."

RECOMMENDED_MARK = "> "
INDENT = " " * len(RECOMMENDED_MARK)

CLASS_NAMES = {"none": "", "resize": "Trade-off", "migrate": "Migration", "redesign": "Redesign"}
"""The word before an option's trade-offs."""


class OptionRows(Protocol):
    """Some options, with what their table needs besides them."""

    currency: str
    notes: Sequence[str]
    counts_nodes: bool

    def __iter__(self) -> Iterator[Option]: ...

    def __len__(self) -> int: ...


def options_text(options: OptionRows) -> str:
    """Format options for a terminal. A long label takes several lines, with its figures on the last."""
    if not options:
        return NO_OPTIONS
    head, *rows = padded_lines([heading, *cells] for heading, cells in figure_columns(options).items())
    max_label_width = WIDTH - len(INDENT) - len(COLUMN_GAP) - len(head)
    labels = [_label_lines(option.label, max_label_width) for option in options]
    label_width = max(
        map(len, ["option", *(line for label in labels for line in label if len(line) <= max_label_width)])
    )
    lines = [f"{INDENT}{'option':{label_width}}{COLUMN_GAP}{head}"]
    for option, label, row in zip(options, labels, rows, strict=True):
        first_line, *other_lines = *label[:-1], f"{label[-1]:{label_width}}{COLUMN_GAP}{row}"
        lines.append(f"{RECOMMENDED_MARK if option.recommended else INDENT}{first_line}")
        lines += [f"{INDENT}{line}" for line in other_lines]
        if tradeoff := tradeoff_text(option):
            lines.append(wrap(tradeoff, 2 * INDENT, 2 * INDENT))
    lines += [wrap(note, INDENT, INDENT) for note in options.notes]
    return "\n".join(line.rstrip() for line in lines)


def _label_lines(label: str, width: int) -> list[str]:
    """Break a label between its changes. The last line fits a width, and is empty if the last change does not.

    Examples
    --------
    >>> _label_lines("9 nodes for store, 12 nodes for api, 1,200 partitions for events", 45)
    ['9 nodes for store, 12 nodes for api,', '1,200 partitions for events']
    """
    lines: list[str] = []
    for change in re.split("(?<=,) ", label):
        if lines and len(f"{lines[-1]} {change}") <= width:
            lines[-1] += f" {change}"
        else:
            lines += textwrap.wrap(change, WIDTH - len(INDENT), break_on_hyphens=False) or [""]
    return lines if len(lines[-1]) <= width else [*lines, ""]


def options_html(options: OptionRows) -> str:
    """Write options as an HTML table, with the recommended one in bold."""
    if not options:
        return f"<p>{NO_OPTIONS}</p>"
    columns = figure_columns(options)
    headings = [f'<th style="{PADDING}text-align:left">option</th>']
    headings += [f'<th style="{PADDING}text-align:right">{heading}</th>' for heading in columns]
    rows = [f"<tr>{''.join(headings)}</tr>"]
    for option, cells in zip(options, zip(*columns.values(), strict=True), strict=True):
        label = f"<b>{html_text(option.label)}</b> (recommended)" if option.recommended else html_text(option.label)
        if tradeoff := tradeoff_text(option):
            label += f"<br><small>{html_text(tradeoff)}</small>"
        entries = [f'<td style="{PADDING}text-align:left">{label}</td>']
        entries += [
            f'<td style="{PADDING}text-align:right;white-space:nowrap">{html_text(cell)}</td>' for cell in cells
        ]
        rows.append(f"<tr>{''.join(entries)}</tr>")
    notes = f"\n<p><small>{html_text(' '.join(options.notes))}</small></p>" if options.notes else ""
    return f'<table class="options">{"".join(rows)}</table>{notes}'


def tradeoff_text(option: Option) -> str:
    """Write the class of an option and what it gives up. Empty if it gives up nothing."""
    return f"{CLASS_NAMES[option.disruption]}: {'; '.join(option.tradeoffs)}." if option.tradeoffs else ""


def figure_columns(options: OptionRows) -> dict[str, list[str]]:
    """Return the cells of each column of figures. A column in which no option has a value is left out."""
    formats: dict[str, tuple[str, Callable[[float], str], str]] = {
        "nodes": ("nodes", "{:,}".format, ""),
        "cost": ("cost/year", lambda cost: money(cost, options.currency), "unknown"),
        "headroom": ("headroom", _headroom_text, "unlimited"),
        "chance": ("chance", "{:.0%}".format, ""),
        "months": ("months", "{:,}".format, "no limit"),
    }
    if not options.counts_nodes:
        del formats["nodes"]
    columns = {}
    for name, (heading, format_value, missing_text) in formats.items():
        values = [getattr(option, name) for option in options]
        if name == "headroom" or any(value is not None for value in values):
            columns[heading] = [missing_text if value is None else format_value(value) for value in values]
    return columns


def _headroom_text(headroom: float) -> str:
    """Write the extra load that an option can take.

    Examples
    --------
    >>> _headroom_text(0.004), _headroom_text(0.18), _headroom_text(2.8)
    ('< 1%', '18%', '280%')
    """
    return "< 1%" if headroom < 0.01 else f"{headroom:,.0%}"
