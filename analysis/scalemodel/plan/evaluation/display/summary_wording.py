"""The closing summary, which only the terminal has."""

from collections.abc import Sequence

from ...._planner.checks import Check
from ...._planner.situations import Situation
from ...wording.text import counted
from .check_table import is_plan_wide


def outcome_clauses(
    missed: Sequence[Check], situations: Sequence[Situation], uncovered: Sequence[Situation], *, has_targets: bool
) -> list[str]:
    """Count the missed targets of the whole plan, the situations that miss one, and failures without a target."""
    situation_count = len({check.situation for check in missed if not is_plan_wide(check)})
    target_count = len({check.target for check in missed if is_plan_wide(check)})
    binding_count = sum(situation.binding for situation in situations)
    total = counted(binding_count, "situation")
    clauses = [f"{counted(target_count, 'plan-wide target')} missed"] if target_count else []
    if situation_count == binding_count == 1:
        clauses.append("the only situation misses a target")
    elif situation_count:
        clauses.append(f"{situation_count:,} of {total} {'misses' if situation_count == 1 else 'miss'} a target")
    elif not missed:
        clauses.append(f"{'targets met' if has_targets else 'load served'} in {total}")
    if uncovered:
        follows_count = situation_count or not missed
        noun = "other situation" if follows_count else "situation"
        clauses.append(f"requests fail in {counted(len(uncovered), noun)}")
    return clauses
