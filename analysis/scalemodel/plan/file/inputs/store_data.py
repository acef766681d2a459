"""The ingest and the retention of a store in a system, whose requests come from the calls to it."""

from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ...._values.amount import KEY_PLACEHOLDER, Throughput
from ....display import format_bytes
from ....errors import InputError
from ....services.components import System
from ....services.queue_rules import QueueRules
from ....stores import store_of
from ....stores.queues import Brokers
from ....workload import Workload
from ...system_model.store_component import StoreRules, loads_of, with_workload
from ...wording.note import Note, as_notes
from .data_size import MAX_SIZE_RATIO
from .misread_values import misreading_notes
from .stated_load import assumed_retention


def workload_keys(store: Mapping[str, Any], load: Mapping[str, float]) -> dict[str, float]:
    """Return the keys of [workload] that the calls to a store add to its own keys.

    With an ingest, the calls that write give the size of an object, unless the store has one.

    Examples
    --------
    >>> workload_keys({"system": "mysql", "ingest": "2 MB/s"}, {"rate": 1000, "read_fraction": 0.5})
    {'rate': 500.0, 'object_bytes': 4000.0}
    """
    if "groups" in store:
        raise InputError("groups is a key of a queue: move the component to [queues]")
    if "ingest" not in store:
        return {"read_fraction": 0.0, **load} if "retention" in store else dict(load)
    reads = load["rate"] * load.get("read_fraction", 1.0)
    writes = load["rate"] - reads
    workload_values = {key: value for key, value in load.items() if key not in ("rate", "read_fraction")}
    if reads and not store_of(store["system"] or "custom").is_log:
        workload_values["rate"] = reads
    if writes and not _has_object_size(store):
        workload_values["object_bytes"] = _ingest_of(store) / writes
    return workload_values


def _has_object_size(store: Mapping[str, Any]) -> bool:
    return "object_bytes" in store or {"data", "objects"} <= store.keys()


def _ingest_of(store: Mapping[str, Any]) -> float:
    try:
        return float(Throughput("bytes", above=True).read(store["ingest"]))
    except InputError as error:
        raise InputError(str(error).replace(KEY_PLACEHOLDER, "ingest")) from None


def with_retained_calls(workload: Workload, load: Mapping[str, float]) -> Workload:
    """Return the workload of a store's own plan with the objects that it retains of the writes of a system."""
    writes = load["rate"] * (1 - load.get("read_fraction", 1.0))
    if workload.retention is None or workload.popularity is None or not writes:
        return workload
    own_writes = workload.write_rate
    return replace(workload, popularity=workload.popularity.grown(writes / own_writes))


def with_busiest_days(system: System, multiple_of: Callable[[float], float], left_out: Container[str]) -> System:
    """Return a system whose queues and stores retain more, by a function of the seconds of their retention."""
    parts = {}
    for name, part in system.parts.items():
        rules = part.rules
        if isinstance(rules, QueueRules) and isinstance(rules.queue, Brokers):
            if (multiple := multiple_of(rules.queue.retention or 0.0)) != 1:
                parts[name] = replace(part, rules=replace(rules, busiest_ratio=multiple * rules.busiest_ratio))
        elif isinstance(rules, StoreRules) and name not in left_out:
            workload = rules.workload
            multiple = multiple_of(workload.retention or 0.0)
            if multiple != 1 and workload._is_size_from_retention and workload.popularity is not None:
                parts[name] = with_workload(part, popularity=workload.popularity.grown(multiple))
    return system.with_parts(parts)


def store_data_notes(system: System, stores: Mapping[str, Any]) -> Iterator[Note]:
    """Say which sizes of the stores of a system are assumed, and which may be misread."""
    for name, store in stores.items():
        rules = system.parts[name].rules
        if isinstance(rules, StoreRules) and rules.workload._accumulation:
            yield assumed_retention(f"stores.{name}.retention", is_log=False)
        if not isinstance(rules, StoreRules) or not isinstance(store, Mapping) or "system" not in store:
            continue
        yield from misreading_notes(rules.design, store.get("replicas"), name)
        if "ingest" in store:
            yield from as_notes(_ingest_warning(system, name, _ingest_of(store), rules.workload), "doubt")
        if rules.workload.retention is not None and not store.keys() & {"retention", "objects", "data"}:
            yield assumed_retention(f"stores.{name}.retention")


def _ingest_warning(system: System, name: str, ingest: float, workload: Workload) -> Iterator[str]:
    """Warn if the calls to a store write much more or much less than its ingest."""
    load = loads_of(system, [name]).get(name, {"rate": 0.0, "read_fraction": 1.0})
    written_bytes_per_second = load["rate"] * (1 - load["read_fraction"]) * workload.mean_object_size
    if not ingest / MAX_SIZE_RATIO <= written_bytes_per_second <= ingest * MAX_SIZE_RATIO:
        yield (
            f"Warning: stores.{name}.ingest is {format_bytes(ingest)}/s, but the calls to {name}.write carry "
            f"{format_bytes(written_bytes_per_second)}/s. The ingest sets the data, and the calls set the load."
        )
