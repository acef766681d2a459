"""A plan evaluated for each value of a key."""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice
from typing import Any

from ...._base import check as _check
from ...._base.lazy import Axes, pd
from ...._base.progress import steps
from ...._base.terminal import wrap
from ...._planner.checks import Check
from ....display import MOST_ROWS, Shown, axes, format_count, html_table, plot_text, small
from ....errors import InputError, InputTypeError
from ...evaluation.cell import Cell
from ...evaluation.display.table import TableEntry, text_of
from ...evaluation.evaluate import caveats_of, evaluate
from ...evaluation.verdict import Verdict
from ...file.inputs.editing import BaseDescription
from ...file.inputs.held_data import with_held_data
from ...file.inputs.plain_numbers import question_choices
from ...values.note import texts_of
from ..comparison.comparison_frame import LIFETIME_TYPES

MAX_SHARE_DRAWN = 1.6
"""Top of the chart, as a share of the limit. Higher values are drawn there, and marked."""

MAX_VALUES = 10_000
"""Values in one sweep. The evaluation of each is kept."""


@dataclass(frozen=True, eq=False, repr=False)
class SweepResult(Shown):
    """The evaluations of a plan, one for each value of a key.

    Attributes
    ----------
    key : str
        Such as ``"workload.rate"``.
    values : tuple
    evaluations : tuple of Evaluation
        In the order of the values.
    """

    key: str
    values: tuple[Any, ...]
    evaluations: tuple[Verdict[Any], ...] = field(repr=False)
    _input_notes: tuple[str, ...] = field(default=(), repr=False)

    @cached_property
    def _worst_checks(self) -> list[dict[str, Check]]:
        """For each value, the check of each target that uses most of its limit."""
        worst_checks: list[dict[str, Check]] = []
        for evaluation in self.evaluations:
            checks_by_target: dict[str, list[Check]] = {}
            for check in evaluation.shown:
                if check.binding:
                    checks_by_target.setdefault(evaluation.identifier(check.target), []).append(check)
            worst_checks.append(
                {
                    name: max(target_checks, key=lambda check: check.used)
                    for name, target_checks in checks_by_target.items()
                }
            )
        return worst_checks

    @property
    def worst(self) -> tuple[Mapping[str, Cell], ...]:
        """For each value, the situation of each target in which most of its limit is used."""
        return tuple(
            {name: evaluation.cell(check) for name, check in worst_checks.items()}
            for evaluation, worst_checks in zip(self.evaluations, self._worst_checks, strict=True)
        )

    @property
    def title(self) -> str:
        """The values with which all targets are met."""
        verdicts = [evaluation.holds for evaluation in self.evaluations]
        if all(verdicts) or not any(verdicts):
            return f"{'Every' if any(verdicts) else 'No'} value of {self.key} meets all targets"
        passing_values = [value for value, holds in zip(self.values, verdicts, strict=True) if holds]
        if (
            self._is_numeric
            and sorted(verdicts, reverse=True) in (verdicts, verdicts[::-1])
            and list(self.values) == sorted(self.values)
        ):
            bound = (
                f"up to {_value_text(passing_values[-1])}" if verdicts[0] else f"from {_value_text(passing_values[0])}"
            )
            return f"All targets are met for {self.key} {bound}"
        return f"All targets are met with {self.key} = {', '.join(map(_value_text, passing_values))}"

    @property
    def _is_numeric(self) -> bool:
        return all(isinstance(value, int | float) and not isinstance(value, bool) for value in self.values)

    def to_frame(self) -> "pd.DataFrame":
        """Return a row for each value: the verdict, the worst value of each target, and the main figures."""
        target_names = dict.fromkeys(name for cells in self.worst for name in cells)
        return pd.DataFrame(
            [
                {self.key: value if self._is_numeric else str(value), "holds": evaluation.holds}
                | {name: cells[name].got if name in cells else None for name in target_names}
                | {name: getattr(evaluation, name) for name in ("headroom", "cost", *LIFETIME_TYPES)}
                for value, evaluation, cells in zip(self.values, self.evaluations, self.worst, strict=True)
            ]
        ).astype(LIFETIME_TYPES)

    @property
    def in_words(self) -> "pd.DataFrame":
        """A formatted table with a row for each value."""
        table = self._table
        return table.rename(
            columns={name: name.replace("%", " %") for name in table.columns[2:]}
        )  # released column names have a space before "%"

    @cached_property
    def _table(self) -> "pd.DataFrame":
        rows = []
        for value, evaluation, worst_checks in zip(self.values, self.evaluations, self._worst_checks, strict=True):
            row = {self.key: _value_text(value), "all targets": "met" if evaluation.holds else "missed"}
            rows.append(
                row
                | {
                    evaluation.words.target(check.target): evaluation.words.value(check)
                    for check in worst_checks.values()
                }
            )
        return pd.DataFrame(rows).fillna("")

    def _repr_html_(self) -> str:
        return html_table(self._table, self.title, rows=60) + "".join(map(small, self._input_notes))

    def __str__(self) -> str:
        frame = self._table
        rows = [list(map(TableEntry, row)) for row in (frame.columns, *frame.head(MOST_ROWS).to_numpy())]
        omitted_rows = f"\n… {len(frame) - MOST_ROWS:,} more rows" if len(frame) > MOST_ROWS else ""
        head = "\n".join(map(wrap, [self.title, *self._input_notes]))
        return f"{head}\n\n{text_of(rows)}{omitted_rows}"

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw how much of each limit is used, in the situation that uses most of it."""
        creates_figure = ax is None
        ax = axes(ax)
        positions = list(self.values) if self._is_numeric else list(range(len(self.values)))
        for name in dict.fromkeys(name for worst_checks in self._worst_checks for name in worst_checks):
            shares = [
                worst_checks[name].used if name in worst_checks else math.nan for worst_checks in self._worst_checks
            ]
            (line,) = ax.plot(
                positions,
                [min(share, MAX_SHARE_DRAWN) for share in shares],
                "o-" if self._is_numeric else "o",
                label=plot_text(name.replace("_", " ")),
            )
            clipped_points = [
                (x, MAX_SHARE_DRAWN) for x, share in zip(positions, shares, strict=True) if share > MAX_SHARE_DRAWN
            ]
            if clipped_points:
                ax.plot(*zip(*clipped_points, strict=True), "^", color=line.get_color(), markersize=9, clip_on=False)
        ax.axhline(1.0, color="black", linewidth=1.2)
        if self._is_numeric:
            ax.xaxis.set_major_formatter(lambda value, _: format_count(value))
        else:
            ax.set_xticks(positions, [plot_text(_value_text(value)) for value in self.values])
        ax.set_yticks([0, 0.5, 1.0, 1.5], ["0%", "50%", "limit", "150%"])
        ax.set(ylim=(0, MAX_SHARE_DRAWN), xlabel=plot_text(self.key), ylabel="share of each limit used")
        if creates_figure:  # below the axes, where it covers nothing
            ax.figure.legend(*ax.get_legend_handles_labels(), loc="outside lower center", ncols=3)
        else:
            ax.legend()
        return ax


def _value_text(value: Any) -> str:
    if isinstance(value, bool) or not isinstance(value, int | float):
        return str(value)
    return f"{value:,}" if isinstance(value, int) else f"{value:,.10g}"


def sweep_of(plan: BaseDescription, key: str, values: Iterable[Any]) -> SweepResult:
    """Evaluate a plan for each value of a key.

    Examples
    --------
    >>> from scalemodel.plan import Plan
    >>> plan = Plan.of(workload={"rate": 3000}, cluster={"nodes": 3, "capacity": 2000})
    >>> print(sweep_of(plan, "rate", [2000, 5000, 8000]).title)
    All targets are met for workload.rate up to 2,000
    """
    if not isinstance(key, str):
        raise InputTypeError(_check.must_be("key", 'the name of a key, such as "rate"', key))
    if isinstance(values, str) or not isinstance(values, Iterable):
        raise InputTypeError(f"the values of {key!r} must be a list (got {_check.quoted(values)})")
    name = key
    key = plan.full_key(name)
    values = tuple(with_held_data(value, tuple(key.split("."))) for value in islice(values, MAX_VALUES + 1))
    if len(values) > MAX_VALUES:
        raise InputError(f"a sweep of {_check.quoted(key)} must have at most {MAX_VALUES:,} values")
    if not values:
        raise InputError(f"a sweep of {_check.quoted(key)} must have at least one value")
    values = tuple(plan._by_full_keys({name: value})[key] for value in values)
    evaluations = tuple(evaluate(plan.with_values({key: value})) for value in steps(values, "Evaluating"))
    question_choices(key, values, plan._tables)
    return SweepResult(key, values, evaluations, _input_notes=tuple(texts_of(caveats_of(plan).on_input)))
