"""What a system's verdict says about consumers that poll their queue."""

from dataclasses import replace

from ..._planner.checks import Check, holds
from ...display import format_time
from ...services.components import Part
from ...services.queue_rules import QueueRules
from ...stores.kinesis import DEFAULT_POLLING_INTERVAL, Kinesis
from ..wording.note import Note, assumed
from .measurements import LAGS, MeasuredSystem
from .model import SystemModel


def _stream_of(part: Part) -> Kinesis | None:
    queue = part.rules.queue if isinstance(part.rules, QueueRules) else None
    return queue if isinstance(queue, Kinesis) else None


def assumed_polling(model: MeasuredSystem) -> list[Note]:
    """Name the default polling interval of each stream that has a lag target."""
    names = dict.fromkeys(target.subject for target in model.targets if target.metric in LAGS)
    return [
        assumed(f"polling every {format_time(DEFAULT_POLLING_INTERVAL)}", f"queues.{name}.polling_interval")
        for name in names
        if (stream := _stream_of(model.system.parts[name])) and stream.polling_interval is None
    ]


def polling_hint(model: SystemModel, missed: Check) -> str:
    """Say that the wait for a poll is why a lag target is missed. Otherwise return an empty text."""
    if missed.target.metric not in LAGS:
        return ""
    part = model.system.parts[missed.target.subject]
    stream = _stream_of(part)
    if stream is None or stream.polling_interval == 0:
        return ""
    if not holds(model.with_parts({part.name: replace(part, delivery_delay=None)}), [missed.target]):
        return ""
    return (
        f"a record waits up to {format_time(stream.max_delivery_delay)} for the next poll. Lower "
        f"queues.{part.name}.polling_interval, or use enhanced fan-out and set it to 0"
    )
