"""The alert for a plan that runs out because of its data, which an alert on the load would miss."""

import math
from typing import NamedTuple

import numpy as np

from .demand import DATA, RETAINED
from .models import decimal_bytes
from .outlook import Outlook


class DataAlert(NamedTuple):
    """A threshold as a multiple of today's data, and as the plan measures its data, with its reason."""

    multiple: float
    text: str
    reason: str


def data_alert(outlook: Outlook | None) -> DataAlert | None:
    """Return the data of the last month that leaves the lead time. None unless more data ends the plan."""
    if outlook is None or outlook.fails_today or (month := outlook.runs_out()) is None:
        return None
    cause = outlook.cause
    if cause is None or not (cause.of_data or cause.data):
        return None
    levels = np.median(outlook.paths.highest[RETAINED if cause.of_retained else DATA], axis=0)
    multiple = float(levels[: max(month - math.ceil(outlook.lead_months), 0)].max(initial=1.0))
    reason = "the data grows to a limit first" if cause.of_data else "more data lowers the limit of the load"
    return DataAlert(multiple, _threshold_text(outlook, cause.limit.target.subject, multiple), reason)


def _threshold_text(outlook: Outlook, component: str, multiple: float) -> str:
    model = outlook.model
    stored = outlook.timeline.stored
    if stored and not model.has_own_measure(component):
        return f"{decimal_bytes(multiple * stored)} of data as its history counts it"
    size = model.data_text(component, multiple) or f"{multiple:.2f} times today's data"
    return f"{size} in {component}" if component else size


def alert_order(outlook: Outlook | None, load_clause: str) -> str:
    """Advise an alert on the load, after one on the data if the data ends the plan."""
    alert = data_alert(outlook)
    data_clause = "" if alert is None else f"at {alert.text}, because {alert.reason}. Set another "
    return f"Set an alert {data_clause}{load_clause}"
