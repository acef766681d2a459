"""The main table of a comparison: a row for each option, within the width of a terminal."""

import math
import textwrap
from collections.abc import Callable, Iterator, Sequence
from itertools import zip_longest
from typing import NamedTuple

from ...._base.terminal import COLUMN_GAP, WIDTH
from ...._io.toml import printable
from ...._planner.situations import LEVELS, Level
from ....display import format_count, format_share, format_time
from ....units import ms
from ...cluster_model.state.bill import PART_LABELS
from ...cluster_model.state.guarantees import FRESH, Guarantees
from ...evaluation.display.table import UNCONFIRMED_MARK, TableEntry
from ...evaluation.figures import headroom_text
from ...wording.text import joined, listed
from .comparison_rows import (
    NO_SIZE_MARK,
    downtime_text,
    has_regions,
    nodes_text,
    option_cost_text,
    percentile_text,
    run_out_text,
    verdict_entry,
)
from .evaluated_option import EvaluatedOption, main_latencies
from .option_labels import RowLabels, labellings

MIN_STALE_SHARE = 1e-5
"""The least share of stale reads that is written as a number."""


class Column(NamedTuple):
    """A figure of each option. `narrow` is the same column with shorter cells, for a table that is too wide."""

    head: str
    cells: Sequence[TableEntry]
    narrow: Column | None = None
    is_optional: bool = False

    @property
    def texts(self) -> list[str]:
        """The cells with their marks."""
        return [joined(cell.text, cell.mark) for cell in self.cells]

    @property
    def differs(self) -> bool:
        """Whether two options have different cells."""
        return len(set(self.texts)) > 1

    @property
    def label(self) -> str:
        """The head in one line."""
        return self.head.replace("\n/", "/").replace("\n", " ")

    @property
    def width(self) -> int:
        """The characters of the widest line."""
        return max(map(len, [*self.head.splitlines(), *self.texts]))


def columns_of(options: Sequence[EvaluatedOption]) -> list[Column]:
    """Return the columns of the table. The headroom, the month of running out and a hit ratio must differ."""

    def column(head: str, text_of: Callable[[EvaluatedOption], str]) -> Column:
        texts = (text_of(option) if option.has_figures else NO_SIZE_MARK for option in options)
        return Column(head, [TableEntry(printable(text)) for text in texts])

    def latency(subject: str) -> Column:
        head = "p99" if subject not in ("read", "write") else f"{subject}\np99"
        narrow = column(f"{head}\n(ms)", lambda option: percentile_text(option, subject, write=_milliseconds))
        return column(head, lambda option: percentile_text(option, subject))._replace(narrow=narrow)

    cost = column("cost\n/year", option_cost_text)
    downtime = column("downtime\n/year", short_downtime_text)
    columns = [
        column("nodes", nodes_text),
        cost._replace(narrow=column(cost.head, _short_cost_text)),
        downtime._replace(narrow=downtime._replace(head="down\n/year")),
        *map(latency, main_latencies(options)),
    ]
    if any(option.figures.stores for option in options):
        levels = _levels(options)
        columns.append(column("stale\nreads", stale_text))
        lost = column("writes\nlost\nwith", lambda option: _lost_writes_text(option, levels))
        narrow = column(lost.head, lambda option: _lost_writes_text(option, levels).replace(" or a ", ", "))
        columns.append(lost._replace(narrow=narrow))
    columns += [extra._replace(is_optional=True) for extra in _optional_columns(options) if extra.differs]
    verdicts = list(map(verdict_entry, options))
    marks = [verdict._replace(text="") if verdict.mark == UNCONFIRMED_MARK else verdict for verdict in verdicts]
    return [*columns, Column("verdict", verdicts, narrow=Column("verdict", marks))]


def _optional_columns(options: Sequence[EvaluatedOption]) -> Iterator[Column]:
    """Yield the columns that matter only if they differ, the most important first."""

    def column(head: str, texts: Sequence[str]) -> Column:
        known_texts = {text for option, text in zip(options, texts, strict=True) if not option.has_no_size}
        cells = [NO_SIZE_MARK if option.has_no_size else text for option, text in zip(options, texts, strict=True)]
        return Column(head, list(map(TableEntry, cells if len(known_texts) > 1 else [""] * len(cells))))

    caches = dict.fromkeys(cache for option in options for cache in option.hit_ratios)
    for cache in caches:
        head = f"{printable(cache)}\nhit\nratio" if len(caches) > 1 else "hit\nratio"
        yield column(head, [format_share(option.hit_ratios.get(cache, 0.0)) for option in options])
    if any(option.decision.outlook and option.decision.outlook.grows for option in options):
        yield column("runs out", list(map(run_out_text, options)))
    yield column("headroom", [short_headroom_text(option.headroom) for option in options])


def _milliseconds(seconds: float | None, digits: int = 2) -> str:
    if seconds is None:
        return ""
    return f"{float(f'{seconds / ms:.{digits}g}'):,g}" if math.isfinite(seconds) else "∞"


def _short_cost_text(option: EvaluatedOption) -> str:
    cost = option.evaluated_cost
    if cost is None or option.decision.words.currency not in ("USD", ""):
        return option_cost_text(option)
    return f"{'$' if option.decision.words.currency else ''}{format_count(cost)}"


def short_headroom_text(headroom: float) -> str:
    """Write a headroom. An option that fails at any load has none."""
    return "none" if headroom <= -1 else headroom_text(headroom)


def short_downtime_text(option: EvaluatedOption) -> str:
    """Write the downtime of an option per year, without fractions of a second, which would look like a latency."""
    return "<1 s" if 0 < (option.figures.downtime or 0) < 1 else downtime_text(option)


def stale_text(option: EvaluatedOption) -> str:
    """Write the largest share of stale reads among the stores of an option."""
    guarantees = option.guarantees
    if all(guarantees[store].freshness == FRESH for store in option.stale_shares):
        return "never" if option.stale_shares else ""
    return "possible" if option.stale_share is None else stale_share_text(option.stale_share)


def stale_share_text(share: float) -> str:
    """Write the share of reads that are stale where some can be."""
    if share < MIN_STALE_SHARE:
        return f"<{format_share(MIN_STALE_SHARE)}"
    return format_share(share, 1 if share < 0.001 else 2)


def _levels(options: Sequence[EvaluatedOption]) -> Sequence[Level]:
    return LEVELS if has_regions(options) else LEVELS[:-1]


def _weakest_store(option: EvaluatedOption) -> Guarantees:
    stores = (option.guarantees[store] for store in option.figures.stores)
    return min(stores, key=lambda store: (store.min_durable_levels, store.min_write_copies, store.write_copies))


def _lost_writes_text(option: EvaluatedOption, levels: Sequence[Level]) -> str:
    """Write the fewest failed nodes that can lose a write of some store, and the zone or region that can too."""
    return _weakest_store(option).lost_writes_text(levels) if option.figures.stores else ""


def legend_of(options: Sequence[EvaluatedOption]) -> str:
    """Say what the heads of the columns leave out."""
    subjects = main_latencies(options)
    is_system = any(subject not in ("read", "write") for subject in subjects)
    whose = f' of "{subjects[0]}", at peak load' if is_system else " at peak load"
    has_guess = any(percentile_text(option, "write").startswith("~") for option in options if "write" in subjects)
    bills = [option.decision.bill for option in options if option.has_figures]
    parts = [label for part, label in PART_LABELS.items() if any(part in bill.parts for bill in bills)]
    sentences = [
        f"The cost covers {listed(parts)}." if parts else "",
        f"Shown are the {options[0].downtime_label} and the p99{whose}{' (~: assumed)' * has_guess}.",
    ]
    ages = {age for option in options if option.has_figures for age in option.stale_ages}
    if ages:
        sentences.append(f"A stale read misses a write that is {listed(map(format_time, sorted(ages)), 'or')} old.")
    if any(option.decision.unconfirmed for option in options):
        sentences.append(f"{UNCONFIRMED_MARK} marks a pass that is not confirmed: an assumed default can reverse it.")
    if any(option.decision.is_only_beyond_bound for option in options):
        sentences.append(f"{UNCONFIRMED_MARK} marks a load that the lower bound of the capacity does not confirm.")
    return joined(*sentences)


def rows_of_options(options: Sequence[EvaluatedOption]) -> list[list[TableEntry]]:
    """Return the table with its header row, for a page on which every column fits."""
    columns = columns_of(options)
    rows = [
        [TableEntry(printable(option.name)), *(column.cells[row] for column in columns)]
        for row, option in enumerate(options)
    ]
    return [[TableEntry("option"), *(TableEntry(column.label) for column in columns)], *rows]


def table_text(options: Sequence[EvaluatedOption]) -> tuple[str, str]:
    """Format the table for a terminal. Also return a sentence with the equal columns that had to make room.

    Until a row fits beside its label, equal columns are left out, and then cells and gaps get narrower. A label that
    still does not fit gets a line of its own.
    """
    all_columns = columns_of(options)
    choices = labellings(options)
    for labels in choices:
        own_columns = _beside(labels, all_columns)
        for columns, gap in _narrowing(own_columns):
            if labels.width + _width(columns, gap) <= WIDTH:
                return _laid_out(columns, labels), _equal_text(own_columns, columns)
    all_columns = _beside(choices[0], all_columns)
    columns = next(columns for columns, gap in _narrowing(all_columns, drops_optional=True) if _fits(columns, gap))
    return _laid_out(columns, choices[0]), _equal_text(all_columns, columns)


def _beside(labels: RowLabels, columns: Sequence[Column]) -> list[Column]:
    """Return the columns that do not repeat the labels, as that of the nodes does if the nodes are varied."""
    texts = [text for _, text in sorted(item for rows in labels.groups.values() for item in rows.items())]
    return [
        column
        for column in columns
        if column.label != labels.head or [text.replace(",", "") for text in column.texts] != texts
    ]


def _narrowing(all_columns: Sequence[Column], *, drops_optional: bool = False) -> Iterator[tuple[list[Column], int]]:
    """Yield ever narrower columns, with the least gap between them. The last column, the verdict, stays longest."""
    columns = list(all_columns)
    yield columns, len(COLUMN_GAP)
    for equal_column in reversed([column for column in columns[:-1] if not column.differs]):
        columns = [column for column in columns if column is not equal_column]
        yield columns, len(COLUMN_GAP)
    yield columns, 1
    columns = [column.narrow or column for column in columns]
    yield columns, 1
    columns = [column for column in columns if column.differs] or columns
    yield columns, 1
    if drops_optional:
        while len(columns) > 1:
            last = next((column for column in reversed(columns) if column.is_optional), columns[-2])
            columns = [column for column in columns if column is not last]
            yield columns, 1


def _fits(columns: Sequence[Column], gap: int) -> bool:
    return _width(columns, gap) <= WIDTH


def _width(columns: Sequence[Column], gap: int) -> int:
    return sum(column.width + gap for column in columns)


def _equal_text(all_columns: Sequence[Column], shown: Sequence[Column]) -> str:
    omitted = [column for column in all_columns if column not in shown and column.narrow not in shown]
    cells = [f"{column.label} {column.texts[0]}" for column in omitted if not column.differs]
    return f"The same in all options: {', '.join(cells)}." if cells else ""


def _laid_out(columns: Sequence[Column], labels: RowLabels) -> str:
    """Align the cells. Spare width widens the gaps, first those beside the columns whose cells have spaces."""
    room = WIDTH - _width(columns, 1)
    label_width = labels.width if labels.width <= room else max(room - len(columns), 0)
    by_need = sorted(range(len(columns)), key=lambda index: not any(" " in text for text in columns[index].texts))
    wider = by_need[: max(room - label_width, 0)]
    widths = [column.width + 1 + (index in wider) for index, column in enumerate(columns)]

    def lines_of(label: str, cells: Sequence[str]) -> Iterator[str]:
        if len(label) > label_width:
            yield from textwrap.wrap(label, WIDTH)
            label = ""
        yield (label.ljust(label_width) + "".join(map(str.rjust, cells, widths, strict=False))).rstrip()

    heads = [column.head.splitlines() for column in columns]
    if all(len(column.label) <= column.width for column in columns):
        heads = [[column.label] for column in columns]
    *upper_heads, last_head = reversed(list(zip_longest(*map(reversed, heads), fillvalue="")))
    lines = [line for head in upper_heads for line in lines_of("", head)]
    lines += lines_of(labels.head if len(labels.head) <= label_width else "", last_head)
    texts = [column.texts for column in columns]
    for heading, rows in labels.groups.items():
        lines += textwrap.wrap(heading, WIDTH)
        for row, label in rows.items():
            lines += lines_of(f" {label}" if heading else label, [cells[row] for cells in texts])
    return "\n".join(lines)
