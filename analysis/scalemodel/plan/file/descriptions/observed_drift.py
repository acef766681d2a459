"""Edits of a plan's file that would change its corrections, and the context with which [observed] prevents that."""

import math
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from ...._base.mapping import without_none
from ....display import format_bytes
from ....errors import InputError
from ....stores.any_store import CONTENTION_KEY
from ...cluster_model.design.calibration import Calibration, Correction
from ...cluster_model.wording.calibration_notes import CalibratedComponent
from ...values.names import canonical_key
from ..inputs.defaults import fill_in
from ..inputs.differences import PER_PLACE_KEYS, KeyValue, differences, flattened
from ..inputs.editing import edited
from ..tables.amounts import amount_of
from ..tables.observed import NOT_SET
from .calibrating import data_ratio
from .cluster_description import CALIBRATOR, TRACE_KEY, guesses_popularity, renewed, with_facts_of
from .observed_design import CACHE_SIZE_KEYS, DESIGN_TABLES, LOAD_SHAPE_KEYS, SHORT_CONTEXT, value_of, with_context

MAX_DRIFT = 0.05
"""Share by which a correction may move without a new observation."""

NEGLIGIBLE_DRIFT = 0.005
"""Share below which the move of a correction is not attributed to a key."""

FILE_KEYS = (["cluster", "from"], ["cluster", "machines"], ["workload", "trace"], ["workload", "data_history"])
"""Keys that name files. Their paths differ between two checkouts of one plan, and cannot be written into a context."""

KEYS_WITHOUT_CONTEXT = (*LOAD_SHAPE_KEYS, "workload.rate", CONTENTION_KEY)
"""Keys whose change never makes the observed design another one."""

HISTORY_KEYS = ("workload.history", "workload.data_history")
"""Keys that are a file, or a table with a file and the options for reading it."""

OPTIONAL_TABLES = ("cache", "clients", "quorum")
"""Tables that are invalid when empty, so that a context removes them whole."""


def amended(calibration: Calibration, values: Mapping[str, Any], tables: Mapping[str, Any]) -> Calibration:
    """Calibrate the same design with other values in [observed], for a plan that now has some tables."""
    observed = edited(calibration.observation, values)
    if calibration.design_tables:
        return renewed(calibration, {**tables, "observed": observed})
    from .observed_components import renewed_cache  # imported on use: most plans describe one cluster

    return renewed_cache(calibration, observed) if values else calibration  # no other pool has two measurements


def with_data_of(old: Calibration, new: Calibration) -> Calibration:
    """Calibrate a reading again with the data of an older one, because other corrections depend on its size."""
    if not (old_size := old.value("disk")):
        return new
    size = old_size * data_ratio(old, new.design_tables)
    with suppress(InputError):  # such as a size that the plan now states
        trial = amended(new, {"disk": old.observation["disk"]}, new.plan_tables)
        if (disk := trial.of("disk")) and not math.isclose(disk.amount, size):
            return amended(new, {"disk": disk.observed * size / disk.amount}, new.plan_tables)
        return trial
    return new


def drifts(old: Calibration, new: Calibration) -> dict[str, float]:
    """Return by which share each correction has moved between two calibrations with the same measurements."""
    with suppress(InputError):  # a new fact describes the same nodes, unless it contradicts their measurements
        old = with_facts_of(new.design_tables, old)
    old = old.without(())
    new = new.without(())
    pairs = ((correction, new.of(correction.resource)) for correction in old.corrections)
    shares = {before.resource: _drift(before, after, new) for before, after in pairs if after is not None}
    if "disk" in shares:  # the same bytes may now stand for other objects
        shares["disk"] = max(shares["disk"], abs(data_ratio(old, new.design_tables) - 1))
    old_hits, new_hits = old._hits, new._hits
    if old_hits is not None and new_hits is not None:  # the misses are the load
        shares["hits"] = abs((1 - old_hits.at(new_hits.use)) / (1 - new_hits.hit_ratio) - 1)
    return shares


def _drift(old: Correction, new: Correction, calibration: Calibration) -> float:
    """Return by which share the old correction misses the measurement on the new observed design."""
    if old.kind == "surplus":  # a small surplus can double without any effect
        predicted_use = (new.modelled or 0.0) + old.amount * calibration.design.operations
        return abs(predicted_use / new.observed - 1) if new.observed else 0.0
    if new.kind == "surplus":
        return abs(old.amount * (new.modelled or 0.0) / new.observed - 1) if new.observed else 0.0
    if old.kind != new.kind:
        return math.inf
    return abs(new.amount / old.amount - 1) if old.amount else 0.0


def missing_context(calibration: Calibration, values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the keys that [observed] needs to keep its corrections after some values are written into the file.

    Parameters
    ----------
    calibration : Calibration
        That of a cluster, or of a store with rules of its own.
    values : mapping
        The new values by the full names of their keys. None removes a key.

    Returns
    -------
    dict
        The values of the observed design, by their keys within [observed].
    """
    if not calibration.design_tables:
        return {}
    measurements = {correction.resource: correction.observed for correction in calibration.without(()).corrections}
    old_tables = calibration.design_tables
    changes: dict[str, dict[str, Any]] = {}
    for name, value in _by_named_keys(values, calibration).items():
        key = canonical_key(name)
        if key.startswith(TRACE_KEY) and guesses_popularity(calibration):
            continue
        is_named = any(f"{key}.".startswith(f"{context_key}.") for context_key in calibration.context_keys)
        if key.partition(".")[0] in DESIGN_TABLES and key not in KEYS_WITHOUT_CONTEXT and not is_named:
            changes.setdefault(_group_of(key, old_tables), {})[key] = value

    def moves_correction(change: Mapping[str, Any]) -> bool:
        try:
            new_calibration = CALIBRATOR._replace(earlier_caches=calibration._earlier_caches).measured(
                with_context(old_tables, change), calibration.design.rate, measurements
            )
        except InputError:
            return True
        if new_calibration._raised_limits - calibration._raised_limits:  # a planned size shows no raised quota
            return True
        capped_keys = {cap.resource for cap in calibration.caps + new_calibration.caps}
        cap_drifts = [abs(new_calibration.factor(key) / calibration.factor(key) - 1) for key in capped_keys]
        return max([*drifts(calibration, new_calibration).values(), *cap_drifts], default=0.0) > NEGLIGIBLE_DRIFT

    short_names = {key: name for name, key in SHORT_CONTEXT.items()}
    return {
        short_names.get(key, key): _old_value(calibration, key)
        for key, change in changes.items()
        if key in short_names or moves_correction(change)
    }


def _by_named_keys(values: Mapping[str, Any], calibration: Calibration) -> dict[str, Any]:
    """Return a change with each whole table as its single keys, if the context already names some of them."""
    changes = dict[str, Any]()
    for key, value in values.items():
        has_named_key = any(named_key.startswith(f"{key}.") for named_key in calibration.context_keys)
        old_table = value_of(calibration.design_tables, key) or {}
        if has_named_key and isinstance(old_table, Mapping) and isinstance(value, Mapping | None):
            table = dict.fromkeys(old_table) | dict(value or {})
            changes |= _by_named_keys({f"{key}.{name}": item for name, item in table.items()}, calibration)
        else:
            changes[key] = value
    names_cache_size = "cache" in values and not set(calibration.context_keys).isdisjoint(CACHE_SIZE_KEYS)
    return {key: value for key, value in changes.items() if not (names_cache_size and key in CACHE_SIZE_KEYS)}


def _group_of(key: str, old_tables: Mapping[str, Any]) -> str:
    """Return the key with which a context undoes a change: the key itself, or a table that the change adds."""
    table, *names = key.split(".")
    if table in OPTIONAL_TABLES and table not in old_tables:
        return table
    if table == "tables" and names and value_of(old_tables, f"tables.{names[0]}") is None:
        return f"tables.{names[0]}"
    return key


def _old_value(calibration: Calibration, key: str) -> Any:
    """Return the value of a key in the observed design, as one would type it."""
    value = value_of(calibration.design_tables, key)
    if value is None and key.partition(".")[0] in ("consistency", "placement"):
        value = value_of(fill_in(dict(calibration.design_tables))[0], key)
    if value is None:
        return calibration.design.nodes if key == "cluster.nodes" else NOT_SET
    amount = amount_of(tuple(key.split(".")))
    is_size = amount is not None and amount.kind == "bytes" and isinstance(value, int | float)
    return format_bytes(value) if is_size else value


def changed_design_values(old: Calibration, new: Calibration) -> dict[str, Any]:
    """Return the keys in which two observed designs differ, with their new values. None stands for a removed key."""
    old_values = _design_values(old)
    new_values = _design_values(new)
    changed_keys = (key for key in old_values | new_values if old_values.get(key) != new_values.get(key))
    return {
        key: new_values.get(key) for key in changed_keys if key not in old_values or key.split(".")[:2] not in FILE_KEYS
    }


def _design_values(calibration: Calibration) -> dict[str, Any]:
    """Return the keys of an observed design. A history is one value, whatever options it has."""
    tables = calibration.design_tables
    values = {key: value for key, value in flattened(tables) if not key.startswith(HISTORY_KEYS)}
    return values | without_none({key: value_of(tables, key) for key in HISTORY_KEYS})


def history_options(calibration: Calibration) -> dict[str, Any]:
    """Return the keys that say how the histories of an observed design are read."""
    values = flattened(calibration.design_tables)
    return {key: value for key, value in values if key.rpartition(".")[0] in HISTORY_KEYS and not key.endswith(".file")}


def size_context(
    component: CalibratedComponent, old: Mapping[str, KeyValue], new: Mapping[str, KeyValue]
) -> dict[str, Any]:
    """Return the keys that an observation needs to stay valid, if a plan's size differs between two sets of inputs."""
    size_names = (*SHORT_CONTEXT, *PER_PLACE_KEYS)
    keys = [key for key in differences(old, new) if key.rpartition(".")[2] in size_names]
    change = {key: new[key].value if key in new else None for key in keys}
    return context_of_change([component], change).get(component.observed_table, {})


def context_of_change(
    components: Sequence[CalibratedComponent], change: Mapping[str, Any]
) -> dict[str, dict[str, Any]]:
    """Return the keys that must be written into the file together with a change, by the table of each observation."""
    contexts = {}
    for component in components:
        if not component.calibration.design_tables:  # a pool of identical nodes, whose context has no further keys
            continue
        values = change
        if component.table:
            from .system_defaults import overrides_of  # imported on use: most plans describe one cluster

            prefix = f"{component.table}."
            component_values = {
                key.removeprefix(prefix): value for key, value in change.items() if key.startswith(prefix)
            }
            values = overrides_of(component_values)
        if context := missing_context(component.calibration, values):
            contexts[component.observed_table] = context
    return contexts
