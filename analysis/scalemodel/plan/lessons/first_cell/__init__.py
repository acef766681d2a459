"""Read the first cell of a notebook: its plan, its amounts, and the files that it names."""

import os
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ...._base import check as _check
from ....errors import InputError, missing_file_as_input_error
from ...parameters import AMOUNTS, PLAN_PARAMETERS, read_parameters
from ...plan import Plan, read_plan
from ...questions import question_of
from .bare_numbers import refuse_bare_numbers
from .base import FirstCell
from .caches import read_requests
from .forecasts import read_other_plans
from .outages import OUTAGE_PARAMETERS, read_outage_log
from .regions import read_regions_and_targets
lazy from ....placement.vnode_target import multiple_of_mean

READERS: Mapping[Callable[[FirstCell], None], tuple[str, ...]] = {
    read_other_plans: ("others",),
    read_requests: (),
    read_outage_log: OUTAGE_PARAMETERS,
    read_regions_and_targets: ("round_trips", "targets"),
}
"""The reader of each subject, with the parameters that only it can read. Each runs for every lesson."""


def read_first_cell(
    plan: str | Path | None, overrides: Mapping[str, Any] | None, question: str | None, parameters: Mapping[str, Any]
) -> FirstCell:
    """Check and read the arguments of `Lesson.read` that come from the first cell."""
    option_amounts = question_of(question).options if question else {}
    subject_amounts = {name: None for names in READERS.values() for name in names}
    amounts = {**subject_amounts, **AMOUNTS, **option_amounts}
    for name in parameters:
        _check.known(name, amounts, f"parameter {_check.quoted(name)}")
    refuse_bare_numbers(parameters)
    if (limit := parameters.get("max_imbalance")) is not None:
        parameters = {**parameters, "max_imbalance": multiple_of_mean(limit)}
    typed = read_parameters(parameters, amounts)
    options = {name: value for name, value in typed.items() if name in option_amounts}
    changes = {name: value for name, value in typed.items() if name in PLAN_PARAMETERS and name not in options}
    own_plan = None if plan is None else _own_plan(plan, overrides)
    cell = FirstCell(question, own_plan, amounts, typed, options, changes)
    for reader in READERS:
        reader(cell)
    return cell


def _own_plan(path: str | Path, overrides: Mapping[str, Any] | None) -> Plan:
    if not isinstance(path, str | os.PathLike) or Path(path).is_dir():
        raise InputError(_check.must_be("plan", 'the path of a file, such as "mine.toml", or None', path))
    with missing_file_as_input_error():
        return read_plan(path, overrides)
