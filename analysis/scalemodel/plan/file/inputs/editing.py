"""Reading and changing the tables of a plan by the names of their keys."""

from abc import ABC, abstractmethod
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Self

from ...._progress import watch_members
from ...cluster_model.wording.calibration_notes import CalibratedComponent
from ...values.names import canonical_key
from ...values.quantity import Quantiles
from ..tables.timeline import Timeline, figures_of
from .code_links import CodeLink, unlinked
from .stated_speeds import MachineChange, StatedSpeed, machine_changes, scaled_keys


class AmbiguousKey(ValueError):
    """Several tables have a key of a short name. The message begins with that name."""


class BaseDescription(ABC):
    """Base class of cluster and system descriptions, with the tables that they were built from."""

    title: str
    file: Path | None
    uncertain: Mapping[str, Quantiles]
    _tables: Mapping[str, Any]
    _timeline: Timeline
    _links: tuple[CodeLink, ...]
    _overrides: Mapping[str, Any]

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        watch_members(cls)

    @property
    @abstractmethod
    def _model(self) -> Any:
        """The plan behind the planner's interface."""

    @property
    @abstractmethod
    def _rates(self) -> Mapping[str, float]:
        """The mean request rates by their keys."""

    @property
    @abstractmethod
    def _calibrated(self) -> tuple[CalibratedComponent, ...]:
        """The cluster or the components that have an observation."""

    @property
    @abstractmethod
    def _speeds(self) -> Mapping[str, StatedSpeed]:
        """The speeds that the plan states for its machines, by their tables."""

    @property
    def _code_links(self) -> tuple[CodeLink, ...]:
        """The resources of infrastructure code that the plan names, also through the plans of its stores."""
        return self._links

    @abstractmethod
    def _of_tables(self, tables: Mapping[str, Any]) -> Self:
        """Return a plan of the same kind with other tables."""

    @abstractmethod
    def full_key(self, name: str) -> str:
        """Return the full name of a key, given a short one."""

    def value(self, key: str) -> Any:
        """Return the value of a key, such as ``"workload.rate"``, or None if the plan does not set it."""
        value: Any = self._tables
        for name in path_of(self._tables, canonical_key(key)):
            value = value.get(name) if isinstance(value, Mapping) else None
        return value

    def with_values(self, values: Mapping[str, Any]) -> Self:
        """Return a copy of the plan with some values changed, such as ``{"workload.rate": 80_000}``.

        Setting the rate, peak or growth replaces a history. The other two keep the values derived from the history.
        Changing a machine scales its stated capacity with the usable vCPUs, unless the capacity is set too.
        """
        return self._changed(values)[0]

    def _changed(self, values: Mapping[str, Any]) -> tuple[Self, list[MachineChange]]:
        """Return the plan with some values changed, and the stated speeds that had to follow their machines."""
        tables = unlinked(self._tables, self._links, [canonical_key(key) for key in values])
        trend = self._timeline.load
        if trend is not None and any(
            canonical_key(key).removeprefix("workload.") in figures_of(trend) for key in values
        ):
            figures = {"workload.peak": figures_of(trend)["peak"], "workload.growth": max(trend.growth, 0.0)}
            read_fraction = trend.history.read_fraction if "workload.rate" in self._rates else None
            if read_fraction is not None and self.value("workload.read_fraction") is None:
                figures["workload.read_fraction"] = read_fraction
            tables = edited(tables, {**self._rates, **figures, "workload.as_of": self._timeline.start})
            del tables["workload"]["history"]
        changed_plan = self._of_tables(edited(tables, values))
        keys = [canonical_key(key) for key in values]
        speed_changes = [
            change
            for change in machine_changes(self._speeds, changed_plan._speeds)
            if not any(f"{change.key}.".startswith(f"{key}.") or key == f"{change.table}.plan" for key in keys)
        ]
        if scaled_capacities := scaled_keys(speed_changes):
            changed_plan = self._of_tables(edited(changed_plan._tables, scaled_capacities))
        return changed_plan, speed_changes

    def replace(self, **values: Any) -> Self:
        """Return a copy of the plan with some values changed.

        A short key name is enough if only one table has that key. Otherwise, use the full name.

        Raises
        ------
        ValueError
            If a key is unknown or ambiguous, or a value is not allowed.

        Examples
        --------
        >>> from scalemodel.plan import Plan
        >>> plan = Plan.of(workload={"rate": 1000}, cluster={"nodes": 3, "capacity": 2000})
        >>> plan.replace(rate=5000).workload.load.mean(), plan.replace(**{"cluster.nodes": 6}).design.nodes
        (5000.0, 6)
        """
        return self.with_values({self.full_key(name): value for name, value in values.items()})


def path_of(tables: Mapping[str, Any], key: str) -> list[str]:
    """Split a key at its dots, except within a name that the tables have.

    Examples
    --------
    >>> path_of({"requests": {"GET /v1.2/items": {}}}, "requests.GET /v1.2/items.rate")
    ['requests', 'GET /v1.2/items', 'rate']
    """
    names = [name for name in tables if key == name or key.startswith(f"{name}.")]
    first_name = max(names, key=len, default=key.partition(".")[0])
    if first_name == key:
        return [key]
    inner_table = tables.get(first_name)
    return [first_name, *path_of(inner_table if isinstance(inner_table, Mapping) else {}, key[len(first_name) + 1 :])]


def edited(tables: Mapping[str, Any], values: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of some tables with some values changed."""
    new_tables = _copy(tables)
    for key, value in values.items():
        *parents, name = path_of(new_tables, canonical_key(key))
        table = new_tables
        for depth, parent in enumerate(parents):
            table[parent] = _as_table(table.get(parent, {}), parents[: depth + 1])
            table = table[parent]
        table[name] = _copy(value) if isinstance(value, Mapping) else value
        if isinstance(value, Mapping) and name in ("regions", "zones") and parents[:1] in (["cluster"], ["stores"]):
            table.pop("nodes", None)  # the node count follows from the new sizes
    return new_tables


def _as_table(value: Any, path: list[str]) -> dict[str, Any]:
    """Return a value as a table that can take more keys. Some values are the short form of a table."""
    if isinstance(value, dict):
        return value
    if len(path) == 2 and path[0] in ("stores", "events"):
        return {"plan" if path[0] == "stores" else "times": value}
    raise ValueError(f"{'.'.join(path)} is a single value, not a table: replace the whole value")


def _copy(tables: Mapping[str, Any]) -> dict[str, Any]:
    return {key: _copy(value) if isinstance(value, Mapping) else value for key, value in tables.items()}
