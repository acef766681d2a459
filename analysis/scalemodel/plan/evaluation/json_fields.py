"""The checks and the advice of a decision, with the field names that the JSON outputs document."""

from typing import Any

from ..._base.json_values import finite
from ..._planner.checks import Check
from ..._planner.fix import Fix
from ..wording.tradeoffs import tradeoffs
from .decision import Decision

EVALUATE_FIELDS = {"target": "promise", "situation": "situation", "limit": "asked", "value": "got", "met": "kept"}
"""The name that ``scalemodel evaluate --json`` has for each field of a check."""


def check_fields(decision: Decision[Any], check: Check) -> dict[str, Any]:
    """Return a check as plain values. `met` is None where the target does not apply or cannot be checked."""
    target = check.target
    return {
        "target": decision.words.identifier(target),
        "situation": check.situation.name if target.metric.per_situation else decision.plan_wide_situation,
        "limit": finite(target.limit),
        "value": finite(check.value),
        "met": check.met if check.binding else None,
    }


def checks_json(decision: Decision[Any]) -> list[dict[str, Any]]:
    """Return the field `promises`: each target in each situation in which the targets apply."""
    rows = []
    for check in decision.shown_checks:
        if check.target.limit is not None and check.situation.binding:
            fields = check_fields(decision, check)
            rows.append({EVALUATE_FIELDS[name]: value for name, value in fields.items()})
    return rows


def advice_json(decision: Decision[Any]) -> dict[str, Any]:
    """Return the field `advice`: the change of the nodes alone, or else the recommended one, and the other options."""
    alternatives = [_fix_json(fix) for fix in decision.search.alternatives]
    return _fix_json(decision.fix) | {"alternatives": alternatives}


def _fix_json(fix: Fix[Any] | None) -> dict[str, Any]:
    if fix is None:
        return {"change": {}, "cost": None, "tradeoffs": []}
    return {"change": dict(fix.change), "cost": fix.model.cost, "tradeoffs": tradeoffs(fix)}
