"""The short table of a plan's checks for a terminal: a marked row for each situation, or for each target."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import product

from ...._base.terminal import WIDTH, wrap
from ...._planner.checks import Check
from ...._planner.situations import Situation
from ...wording.text import counted, joined
from .table import MET_MARK, MISSED_MARK, WARNING_MARK, TableEntry, entry_of, padded_lines, text_of
from .wording import Wording

MAX_ROWS = 10
"""A longer table keeps the rows that miss a target or come closest to one."""

MAX_PLAN_WIDE_ROWS = 5

MIN_QUOTA_SHOWN = 0.5
"""Share of a vendor's limit from which its row is shown."""

NO_TARGET = "no target"

LEGEND = f"No target applies to the rows without {MET_MARK} or {MISSED_MARK}."


def is_plan_wide(check: Check) -> bool:
    """Return whether a check is about the whole plan or the whole year, and not about one situation."""
    return check.target.metric.yearly or not check.target.metric.per_situation


@dataclass(frozen=True, eq=False)
class CheckTable:
    """The checks of a plan, ready to be laid out.

    Attributes
    ----------
    words : Wording
    shown : sequence of Check
        The checks that have a cell.
    missed : sequence of Check
        All missed checks. One without a cell still marks its situation.
    uncovered : sequence of Situation
        The situations in which requests fail and no target applies.
    loads : mapping
        The load of each situation as text, by its unit.
    """

    words: Wording
    shown: Sequence[Check]
    missed: Sequence[Check]
    uncovered: Sequence[Situation]
    loads: Mapping[Situation, Mapping[str, str]]

    @cached_property
    def _checks_by_target(self) -> dict[str, dict[Situation, Check]]:
        checks_by_target: dict[str, dict[Situation, Check]] = {}
        for check in self.shown:
            if not is_plan_wide(check):
                checks_by_target.setdefault(self.words.target(check.target), {})[check.situation] = check
        return checks_by_target

    @property
    def _units(self) -> list[str]:
        return list(next(iter(self.loads.values())))

    def _mark(self, situation: Situation) -> str:
        if not situation.binding:
            return WARNING_MARK if situation in self.uncovered else " "
        is_missed = any(check.situation == situation and not is_plan_wide(check) for check in self.missed)
        return MISSED_MARK if is_missed else MET_MARK

    def _entry(self, check: Check | None) -> TableEntry:
        return TableEntry("") if check is None else entry_of(check, self.words.value(check))

    # ---- a row for each situation

    def by_situation(self) -> str:
        """Write a row for each situation, and then one for each target of the whole plan."""
        situations = _most_urgent(list(self.loads), list(map(self._situation_urgency, self.loads)), MAX_ROWS)
        for marks_cells, has_remarks in product((True, False), repeat=2):  # the fullest layout that fits
            lines = self._situation_lines(situations, marks_cells=marks_cells, has_remarks=has_remarks)
            if max(map(len, lines)) <= WIDTH:
                lines += [*_left_out(len(self.loads) - len(situations), "situation"), *self._plan_wide_lines()]
                needs_legend = not has_remarks and not all(situation.binding for situation in situations)
                return "\n".join([*lines, f"  {LEGEND}"] if needs_legend else lines)
        return self.by_target()

    def _situation_urgency(self, situation: Situation) -> tuple[bool, bool, float]:
        checks = [check for check in self.shown if check.situation == situation and not is_plan_wide(check)]
        mark = self._mark(situation)
        return mark == MISSED_MARK, mark == WARNING_MARK, max((check.used for check in checks), default=0.0)

    def _situation_lines(self, situations: Sequence[Situation], *, marks_cells: bool, has_remarks: bool) -> list[str]:
        labels = [f"{self._mark(situation)} {self.words.situation(situation)}" for situation in situations]
        columns = [[unit, "", *(self.loads[situation][unit] for situation in situations)] for unit in self._units]
        for target, checks in self._checks_by_target.items():
            entries = [self._entry(checks.get(situation)) for situation in situations]
            cells = [*_name_and_limit(target), *(entry.text for entry in entries)]
            if marks_cells and any(entry.mark == MISSED_MARK for entry in entries):
                marks = ["", "", *(entry.mark if entry.mark == MISSED_MARK else "" for entry in entries)]
                cells = [f"{cell} {mark or ' '}" for cell, mark in zip(cells, marks, strict=True)]
            columns.append(cells)
        has_limits = any(column[1] for column in columns)
        label_column = ["", "  target" if has_limits else "", *labels]
        remarks = ["", "", *(NO_TARGET if has_remarks and not situation.binding else "" for situation in situations)]
        lines = padded_lines([label_column, *columns, remarks], left_aligned=(0, len(columns) + 1))
        return list(filter(None, lines))

    # ---- a row for each target

    def by_target(self) -> str:
        """Write a row for each target, with a column for each situation.

        If cells would wrap, the mean load is left out where it meets all targets and the next situation is its peak.
        """
        urgencies = [_urgency(list(checks.values())) for checks in self._checks_by_target.values()]
        targets = _most_urgent(list(self._checks_by_target), urgencies, MAX_ROWS)
        situations = list(self.loads)
        text = self._target_text(targets, situations)
        first, *others = situations
        if others and not others[0].lost and others[0].load >= first.load and self._mark(first) == MET_MARK:
            text_without_mean = self._target_text(targets, others)
            text = min(text, text_without_mean, key=lambda table: table.count("\n"))
        left_out = _left_out(len(self._checks_by_target) - len(targets), "target")
        return "\n".join([text, *left_out, *self._plan_wide_lines()])

    def _target_text(self, targets: Sequence[str], situations: Sequence[Situation]) -> str:
        rows = [[TableEntry(text) for text in ("", *map(self.words.situation, situations))]]
        for unit in self._units:
            rows.append([TableEntry(unit), *(TableEntry(self.loads[situation][unit]) for situation in situations)])
        for target in targets:
            checks = self._checks_by_target[target]
            rows.append([TableEntry(target), *(self._entry(checks.get(situation)) for situation in situations)])
        return text_of(rows)

    # ---- the whole plan

    def _plan_wide_lines(self) -> Iterator[str]:
        """Yield a line for each target of the whole plan or the whole year, with its worst value."""
        checks_by_target: dict[str, list[Check]] = {}
        for check in filter(is_plan_wide, self.shown):
            checks_by_target.setdefault(self.words.target(check.target), []).append(check)
        checks_by_target = {
            target: checks for target, checks in checks_by_target.items() if not _is_remote_quota(checks)
        }
        urgencies = list(map(_urgency, checks_by_target.values()))
        targets = _most_urgent(list(checks_by_target), urgencies, MAX_PLAN_WIDE_ROWS)
        for target in targets:
            checks = [check for check in checks_by_target[target] if check.binding] or checks_by_target[target][:1]
            worst = max(checks, key=lambda check: (check.missed, check.used))
            entry = self._entry(worst)
            depends_on_load = any(self.words.value(check) != entry.text for check in checks)
            text = joined(f"{target}: {entry.text}", worst.situation.when if depends_on_load else "")
            yield wrap(text, f"{MISSED_MARK if worst.missed else entry.mark or ' '} ", "  ")
        yield from _left_out(len(checks_by_target) - len(targets), "target")
        for check in self.missed:
            if is_plan_wide(check) and check.target not in {shown_check.target for shown_check in self.shown}:
                yield wrap(self.words.breach(check), f"{MISSED_MARK} ", "  ")


def _is_remote_quota(checks: Sequence[Check]) -> bool:
    """Return whether some checks are of a vendor's limits, and far from them."""
    return all(check.target.metric.name == "quota" and check.met and check.used < MIN_QUOTA_SHOWN for check in checks)


def _urgency(checks: Sequence[Check]) -> tuple[bool, bool, float]:
    binding_checks = [check for check in checks if check.binding]
    max_used = max((check.used for check in binding_checks), default=0.0)
    return any(check.missed for check in checks), bool(binding_checks), max_used


def _most_urgent[Row](rows: Sequence[Row], urgencies: Sequence[tuple[bool, bool, float]], max_rows: int) -> list[Row]:
    """Return the most urgent rows in their own order. A single row is never left out, as saying so takes a line."""
    if len(rows) <= max_rows + 1:
        return list(rows)
    by_urgency = sorted(range(len(rows)), key=urgencies.__getitem__, reverse=True)
    return [rows[index] for index in sorted(by_urgency[:max_rows])]


def _left_out(count: int, noun: str) -> list[str]:
    return [f"  … and {counted(count, f'more {noun}')}"] if count else []


def _name_and_limit(target: str) -> tuple[str, str]:
    """Divide the heading of a target into two lines.

    Examples
    --------
    >>> _name_and_limit("read p99 ≤ 20 ms"), _name_and_limit("keys without a quorum")
    (('read p99', '≤ 20 ms'), ('keys without', 'a quorum'))
    """
    if limit := re.search(" (?=[≤≥])", target):
        return target[: limit.start()], target[limit.end() :]
    words = target.split()
    middle = (len(words) + 1) // 2
    return " ".join(words[:middle]), " ".join(words[middle:])
