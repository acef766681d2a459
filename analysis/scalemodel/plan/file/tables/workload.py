"""The [workload] table of a cluster: its requests and its data."""

import math
from collections.abc import Callable, Mapping
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Discriminator, Field, PrivateAttr, Tag

from .... import workload as w
from ...._base import check as _check
from ...._values.amount import KEY_PLACEHOLDER, Amount, Throughput
from ....errors import InputError
from ....units import years
from ...cluster_model.design.guessed_size import DEFAULT_OBJECT_BYTES, GuessedSize, SizeRole
from .events import EventTables, timed_events
from .timeline import DataHistoryTable, Date, GrowthTable, HistoryTable, Timeline
from .trace import TraceKey, read_trace, traced_popularity
from .values import Bytes, Count, Growth, Positive, Share, StrictTable, TextOrData, Times, Whole

Retention = Annotated[float, Amount("seconds", above=True, plain=(3600, math.inf), units=("days", "s"))]


class UniformTable(StrictTable):
    """Uniform popularity."""

    law: Literal["uniform"]
    objects: Whole | None = None

    def build(self, objects: int) -> w.Popularity:
        """Return the popularity."""
        return w.Uniform(objects)


class ZipfTable(StrictTable):
    """Zipf popularity: a power law of the rank."""

    law: Literal["zipf"]
    objects: Whole | None = None
    alpha: Count

    def build(self, objects: int) -> w.Popularity:
        """Return the popularity."""
        return w.Zipf(objects, self.alpha)


class HotSetTable(StrictTable):
    """A share of the objects that gets a share of the requests."""

    law: Literal["hotset"]
    objects: Whole | None = None
    hot_share: Share
    hot_requests: Share

    def build(self, objects: int) -> w.Popularity:
        """Return the popularity."""
        return w.HotSet(objects, self.hot_share, self.hot_requests)


POPULARITY_TABLES: Mapping[str, type[StrictTable]] = {
    "uniform": UniformTable,
    "zipf": ZipfTable,
    "hotset": HotSetTable,
}
"""The table of each law of popularity."""


def _with_known_law(table: Any) -> Any:
    """Refuse a popularity without a known law, because the law decides which other keys it has."""
    if isinstance(table, tuple(POPULARITY_TABLES.values())):
        return table
    if not isinstance(table, Mapping):
        raise InputError(_check.must_be(KEY_PLACEHOLDER, 'a table such as { law = "zipf", alpha = 0.9 }', table))
    laws_text = f"one of {', '.join(POPULARITY_TABLES)}"
    if "law" not in table:
        raise InputError(f"{KEY_PLACEHOLDER}.law is missing: set it to {laws_text}")
    if not isinstance(table["law"], str) or table["law"] not in POPULARITY_TABLES:
        raise InputError(_check.must_be(f"{KEY_PLACEHOLDER}.law", laws_text, table["law"]))
    return table


def _popularity_table_name(table: Any) -> str:
    """Return which table describes a popularity, so that an error is about the stated law alone."""
    return POPULARITY_TABLES[table["law"] if isinstance(table, Mapping) else table.law].__name__


AnyPopularity = Annotated[
    Annotated[UniformTable, Tag("UniformTable")]
    | Annotated[ZipfTable, Tag("ZipfTable")]
    | Annotated[HotSetTable, Tag("HotSetTable")],
    Discriminator(_popularity_table_name),
    BeforeValidator(_with_known_law),
]


class WorkloadTable(StrictTable):
    """The [workload] table."""

    rate: Positive | None = None
    peak: Times = 1.0
    read_fraction: Share = 1.0
    objects: Whole | None = None
    alpha: Count | None = None
    hottest: Share | None = None
    popularity: AnyPopularity | None = None
    trace: TraceKey | None = None
    object_bytes: Bytes | None = None
    growth: Growth | GrowthTable = 0.0
    history: TextOrData | HistoryTable | None = None
    data_history: TextOrData | DataHistoryTable | None = None
    as_of: Date | None = None
    hot_keys: dict[str, Share] = Field(default_factory=dict)  # by name: the other keys follow the popularity
    regions: dict[str, Share] = Field(default_factory=dict)  # share of the requests by region; equal by default
    data: Bytes | None = None  # of one copy, as stored
    ingest: Annotated[float, Throughput("bytes", above=True)] | None = None  # to one copy, before compression
    retention: Retention | None = None
    groups: Whole | None = None
    _size_role: SizeRole | None = PrivateAttr(default=None)
    _is_size_from_retention: bool = PrivateAttr(default=False)

    def with_guessed_size(self, role: SizeRole) -> WorkloadTable:
        """Return the table with the default size of an object, and with what follows from that guess."""
        table = self.model_copy(update={"object_bytes": DEFAULT_OBJECT_BYTES})
        table._size_role = role
        return table

    @property
    def has_guessed_size(self) -> bool:
        """Whether `object_bytes` is only the default."""
        return self._size_role is not None

    def with_retained_objects(self, objects: int) -> WorkloadTable:
        """Return the table with the objects that follow from its retention."""
        table = self.model_copy(update={"objects": objects})
        table._is_size_from_retention = True
        return table

    @property
    def stated_objects(self) -> int | None:
        """The number of objects, which the table of a popularity may hold."""
        return self.objects or (self.popularity.objects if self.popularity else None)

    @property
    def write_rate(self) -> float:
        """The mean writes per second."""
        return (self.rate or 0.0) * (1 - self.read_fraction)

    def with_history(self, timeline: Timeline) -> WorkloadTable:
        """Return the table with the figures of its history, and with its share of reads unless that is stated."""
        figures = timeline.replacing(self)
        read_fraction = timeline.history.read_fraction if timeline.history else None
        if read_fraction is not None and "read_fraction" not in self.model_fields_set:
            figures["read_fraction"] = read_fraction
        return self.model_copy(update=figures)

    def build(
        self, events: EventTables, on_disk: Callable[[float], float] = float, *, has_observed_size: bool = False
    ) -> w.Workload:
        """Return the workload of a table whose rate counts all requests, as that of `stated_load` does.

        `on_disk` returns the bytes that an object of some size adds to the history of the data. That history gives the
        size of the data unless the size was observed, and always gives its growth.
        """
        timeline = Timeline.of(self)
        table = self
        if timeline.stored is not None and not has_observed_size:
            table = self._with_data_size(timeline.stored, on_disk)
        assert table.rate is not None
        if table.peak < 1:
            raise InputError(f"workload.peak must be at least 1, as a multiple of the mean (got {table.peak:g})")
        growth = timeline.yearly_growth(table.growth)
        load_multiples, years_until_event = timed_events(events, timeline, table.peak, growth)
        accumulates = table.ingest is not None and table.retention is None and timeline.data is None
        objects = table.stated_objects
        return w.Workload(
            rate=w.DiurnalLoad(table.rate, table.peak) if table.peak > 1 else w.ConstantLoad(table.rate),
            read_fraction=table.read_fraction,
            popularity=table._popularity(),
            object_size=GuessedSize(DEFAULT_OBJECT_BYTES, self._size_role) if self._size_role else table.object_bytes,
            growth=growth,
            events=load_multiples,
            once=years_until_event,
            ahead=max(years_until_event.values(), default=0.0),
            storage_growth=timeline.data_growth if table.retention is None else None,
            retention=table.retention,
            _accumulation=table.write_rate * years / objects if accumulates and objects else 0.0,
            _is_size_from_retention=table._is_size_from_retention,
        )

    def with_trace(self) -> WorkloadTable:
        """Return the table with the read share and the object size of its trace, where it has none of its own."""
        if self.trace is None:
            return self
        recording = read_trace(self.trace, "workload.trace")
        recorded_values = {"read_fraction": recording.read_fraction, "object_bytes": recording.object_bytes}
        unset_keys = recorded_values.keys() - self.model_fields_set
        return self.model_copy(
            update={key: recorded_values[key] for key in unset_keys if recorded_values[key] is not None}
        )

    def _with_data_size(self, data_bytes: float, to_stored_bytes: Callable[[float], float]) -> WorkloadTable:
        """Return the table with as many objects as make up the measured bytes, or with objects of that size."""
        objects = self.stated_objects
        if objects and self.object_bytes is None:
            size = (data_bytes / objects - to_stored_bytes(0)) / (to_stored_bytes(1) - to_stored_bytes(0))
            return self.model_copy(update={"object_bytes": max(size, 1.0)})
        assert self.object_bytes is not None
        return self.model_copy(update={"objects": max(round(data_bytes / to_stored_bytes(self.object_bytes)), 1)})

    def _popularity(self) -> w.Popularity | None:
        table = self.popularity
        if self.trace is not None:
            for key in ("alpha", "hottest", "popularity", "hot_keys"):
                if getattr(self, key) not in (None, {}):
                    raise InputError(f"workload.trace and workload.{key} both set key popularity: remove one")
            return traced_popularity(read_trace(self.trace, "workload.trace"), self.objects)
        objects = self.stated_objects
        if objects is None:
            if self.alpha is None and table is None and self.hottest is None:
                return None
            raise InputError("workload.objects is missing: set the number of keys, or workload.data")
        alternatives = {"alpha": self.alpha, "hottest": self.hottest, "popularity": table}
        stated_keys = [f"workload.{key}" for key, value in alternatives.items() if value is not None]
        if len(stated_keys) > 1:
            raise InputError(f"{' and '.join(stated_keys)} both set key popularity: remove one")
        if self.hottest is not None:
            return w.HotSet(objects, 1 / objects, self.hottest)
        if table is None:
            return w.Uniform(objects) if self.alpha is None else w.Zipf(objects, self.alpha)
        return table.build(objects)
