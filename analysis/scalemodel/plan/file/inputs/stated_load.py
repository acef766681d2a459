"""The conversion of a load as people state it (bytes written, consumer groups, a retention) to requests and objects."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from ...._values.quantity import quantity
from ....display import format_count
from ....errors import InputError
from ....stores import store_of
from ....stores.kafka import DEFAULT_RETENTION
from ....units import days
from ....workload.popularity import MAX_OBJECTS
from ...cluster_model.design.calibration import Calibration
from ...cluster_model.design.design import Design
from ...cluster_model.design.guessed_size import DEFAULT_OBJECT_BYTES, SizeRole
from ...cluster_model.state.resources import bytes_per_object
from ...wording.note import Note, as_notes, assumed
from ...wording.text import counted
from ..tables.cluster_tables import PlanTables
from ..tables.timeline import Timeline
from ..tables.workload import WorkloadTable
from .data_size import ObjectStorage, with_objects


class StatedLoad(NamedTuple):
    """The [workload] table in the terms of the model, and what the conversion assumed.

    Attributes
    ----------
    table : WorkloadTable
        Its `rate` counts all requests. It has a `retention` only if the data grows with the load.
    rates : mapping of str to float
        The keys that set the load, with today's values.
    groups : int
        The consumer groups whose reads were added to the stated load.
    default_retention : bool
        Whether the store is a log, and the plan does not say how much it retains.
    """

    table: WorkloadTable
    rates: Mapping[str, float]
    groups: int = 0
    default_retention: bool = False


def requests_per_stated_request(tables: Mapping[str, Any]) -> int:
    """Return the requests that one unit of a plan's rate stands for. Each consumer group reads a produced message."""
    workload = tables.get("workload", {})
    is_log = store_of(tables.get("system") or "custom").is_log
    if not is_log or not isinstance(workload, Mapping) or "read_fraction" in workload:  # validation comes later
        return 1
    return 1 + round(quantity(workload.get("groups", 1), "count", "workload.groups"))


def stated_load(tables: PlanTables, timeline: Timeline, *, has_disk: bool = False) -> StatedLoad:
    """Convert the [workload] table of a cluster. With `has_disk`, the machine's own disks hold the default retention.

    Raises
    ------
    InputError
        If the load is missing, or keys contradict each other.
    """
    is_log = store_of(tables.system or "custom").is_log
    table = tables.workload.with_history(timeline)
    _check_keys(table, is_log=is_log)
    table = table.with_trace()
    rates = {f"workload.{key}": rate for key in ("rate", "ingest") if (rate := getattr(table, key)) is not None}
    is_produced = is_log and (table.ingest is not None or "read_fraction" not in table.model_fields_set)
    groups = (table.groups or 1) if is_produced else 0
    if is_log and table.rate is not None and table.ingest is not None:
        table = table.model_copy(update={"object_bytes": table.ingest / table.rate})
    role = _role_of_default_size(table, tables, timeline, is_log=is_log, is_produced=is_produced)
    if role is not None:
        table = table.with_guessed_size(role)
    table = with_objects(table, ObjectStorage.of(tables))
    table = _with_all_requests(table, groups)
    states_data = table.stated_objects is not None or timeline.stored is not None
    has_default_retention = is_log and table.retention is None and not states_data and table.read_fraction < 1
    if has_default_retention and (has_disk or tables.cluster.disk is not None or table.ingest is not None):
        table = table.model_copy(update={"retention": DEFAULT_RETENTION})
        table = table if table.object_bytes else table.with_guessed_size("load")
    table = _with_retained_objects(table, timeline, is_log=is_log)
    if timeline.stored is not None:
        table = table.model_copy(update={"retention": None})  # the data follows its own history
    return StatedLoad(table, rates, groups, has_default_retention)


def _role_of_default_size(
    table: WorkloadTable, tables: PlanTables, timeline: Timeline, *, is_log: bool, is_produced: bool
) -> SizeRole | None:
    """Return what follows from the default size of an object; None if the plan gives a size, or needs none."""
    has_data_size = table.data is not None or timeline.stored is not None
    if table.object_bytes is not None or (has_data_size and table.stated_objects is not None):
        return None
    if table.ingest is not None:
        return "rate"
    if not (is_produced or has_data_size or table.retention is not None):
        return None
    if is_log or tables.placement.partition is not None:
        return "load"
    return "objects" if has_data_size else "data"


def _check_keys(table: WorkloadTable, *, is_log: bool) -> None:
    """Refuse a missing load, and keys that say the same thing twice."""
    if table.rate is None and table.ingest is None:
        raise InputError("workload.rate is missing: add it, or set workload.history")
    if table.groups is not None and not is_log:
        raise InputError("workload.groups counts the consumer groups of Kafka, MSK or Redpanda: remove it")
    if "read_fraction" in table.model_fields_set:
        for key in ("ingest", "groups"):
            if getattr(table, key) is not None:
                meaning = "the messages produced" if is_log else "only the reads"
                raise InputError(
                    f"workload.{key} cannot be combined with workload.read_fraction: remove read_fraction, and let "
                    f"rate count {meaning}"
                )
    if is_log and None not in (table.rate, table.ingest, table.object_bytes):
        raise InputError("workload.ingest is workload.rate times workload.object_bytes: remove one of the three")
    if None not in (table.data, table.stated_objects, table.object_bytes):
        raise InputError("workload.data is workload.objects times workload.object_bytes: remove one of the three")
    for key, value in (("data", table.data), ("objects", table.stated_objects)):
        if table.retention is not None and value is not None:
            raise InputError(f"workload.retention and workload.{key} both set the size of the data: remove one")


def _with_all_requests(table: WorkloadTable, groups: int) -> WorkloadTable:
    """Return the table with a rate that includes the writes of `ingest`, and the reads of consumer groups."""
    if table.ingest is not None:
        writes = table.ingest / (table.object_bytes or DEFAULT_OBJECT_BYTES)
    elif groups:
        writes = table.rate or 0.0
    else:
        return table
    reads = groups * writes if groups else table.rate or 0.0
    return table.model_copy(update={"rate": reads + writes, "read_fraction": reads / (reads + writes)})


def _with_retained_objects(table: WorkloadTable, timeline: Timeline, *, is_log: bool) -> WorkloadTable:
    """Return the table with the objects that its retention keeps. The objects of a log imply a retention.

    A log with a retention of less than a day is fullest after the daily peak. A history also shows the busiest days.
    """
    if table.retention is None:
        if is_log and table.stated_objects and table.write_rate:
            return table.model_copy(update={"retention": table.stated_objects / table.write_rate})
        return table
    if not table.write_rate:
        raise InputError(
            "workload.retention needs writes, but all requests are reads: set workload.ingest or workload.read_fraction"
        )
    is_filled_at_peak = is_log and table.retention < days
    multiple = table.peak if is_filled_at_peak else timeline.busiest_mean(table.retention)
    objects = table.write_rate * table.retention * multiple
    if objects > MAX_OBJECTS:
        raise InputError(f"workload.retention must keep at most {MAX_OBJECTS:.2g} objects (got {objects:.2g})")
    return table.with_retained_objects(max(round(objects), 1))


def needs_default_retention(load: StatedLoad, design: Design, calibration: Calibration | None) -> bool:
    """Return whether a log without a retention keeps the default one on the disks of its machine.

    If that would have overfilled the observed cluster, the real retention is shorter.
    """
    table = load.table
    if not load.default_retention or table.retention is not None or design.disk is None:
        return False
    size = bytes_per_object(design, table.object_bytes or DEFAULT_OBJECT_BYTES)
    bytes_per_request = (1 - table.read_fraction) * DEFAULT_RETENTION * size
    observed = calibration and calibration.design
    if observed and observed.machine and observed.machine.disk and observed.nodes:
        return observed.rate * bytes_per_request <= observed.nodes * observed.machine.disk
    return True


def load_notes(load: StatedLoad) -> list[Note]:
    """Say what the request rates count, and whether the retention is a default."""
    table = load.table
    texts = []
    write_rate_text = format_count(table.write_rate)
    total = f"Request rates count both: {format_count(table.rate or 0.0)} per second on average."
    if load.groups:
        texts.append(
            f"{write_rate_text} messages/s are produced, and read by {counted(load.groups, 'consumer group')}. {total}"
        )
    elif table.ingest is not None and table.read_fraction:
        texts.append(f"The ingest adds {write_rate_text} writes/s to the reads. {total}")
    notes = as_notes(texts)
    if load.default_retention and table.retention is not None:
        notes.append(assumed_retention("workload.retention"))
    return notes


def assumed_retention(key: str, *, is_log: bool = True) -> Note:
    """Return the note on a retention that is not set. Only a log expires its data by default."""
    if is_log:
        return assumed(f"{DEFAULT_RETENTION / days:g} days of retention", key, "Kafka's default")
    advice = f"If data expires, set {key} instead of its size. If it is overwritten, set workload.data_history."
    return assumed("all ingest adds to the data", key, advice=advice)
