"""The plan and the histories that `scalemodel init --prometheus` writes."""

import datetime
import math
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple

from ..._io.toml import comment, printable, quoted, toml
from ...display import format_count, format_time
from ...measured.prometheus_server import PrometheusServer
from ...units import days
from ..file.starters.starters import Line, StoreKind, store_kind
from ..file.starters.template import title_line
from ..history.history import MIN_WEEKS, TooShort, daily
from .metrics import Metrics
from .selectors import name_of, selected
from .survey import DATA_STEP, Survey, TimeSeries, other_system_of, running_nodes, survey_of

MARK = "TODO"
"""Marks a line that monitoring cannot fill in."""

EXAMPLE_GROWTH = "40%"
EXAMPLE_READ_FRACTION = 0.8

MIN_POOL_SECONDS_PER_CALL = 0.005
"""Fewer connections than this allows for are probably shared by concurrent calls, so they are no pool."""

ROUNDING_SLACK = 0.1
"""The share of a consumer group or a replica that may be due to the protocol. Larger parts are rounded up."""

MAX_CPU = 0.99
"""Above this, a node is saturated, so its CPU may understate the load."""


class FirstPlan(NamedTuple):
    """The texts of a plan and its histories by path, and sentences on what they hold."""

    files: dict[Path, str]
    findings: list[str]


def plan_from_prometheus(path: Path, system: str, server: PrometheusServer, where: str, now: float) -> FirstPlan:
    """Return the plan of a running cluster for the file `path`, with its histories beside it."""
    kind = store_kind(system)
    nodes = running_nodes(server, kind, Metrics(where=where).where, now)
    findings = []
    if other_system := other_system_of(server, nodes, kind, now):
        findings.append(f'The servers do not run as {kind.store.title}, so the plan has system = "{other_system}".')
        system = other_system
        kind = store_kind(system)
    writer = _PlanWriter(path, system, kind, survey_of(server, nodes, kind, now), where)
    return FirstPlan(writer.files(), [*findings, *writer.findings()])


def _rounded(number: float) -> int | float:
    """Return a measurement with four digits at most."""
    rounded = float(f"{number:.4g}")
    return int(rounded) if rounded.is_integer() else rounded


def _whole(ratio: float) -> int:
    return math.ceil(ratio - ROUNDING_SLACK)


def _bytes_text(size: float) -> str:
    scale, unit = next((pair for pair in ((1e12, "TB"), (1e9, "GB"), (1e6, "MB")) if size >= pair[0]), (1e3, "kB"))
    return f"{_rounded(size / scale)} {unit}"


def _utc(time: float) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(time, datetime.UTC)


def _csv(series: TimeSeries, column: str) -> str:
    rows = (f"{_utc(time):%Y-%m-%dT%H:%M:%SZ},{value:.10g}\n" for time, value in zip(*series, strict=True))
    return f"time,{column}\n{''.join(rows)}"


def _is_long_enough(series: TimeSeries, step: float) -> bool:
    if not series.values.any():
        return False
    try:
        daily(series.times, series.values, step)
    except TooShort:
        return False
    return True


def _marked(key: str, value: Any, advice: str) -> Line:
    """Return a line with an example value, which the plan uses until it is replaced."""
    return Line(key, value, f"{MARK}: {advice}")


def _omitted(key: str, value: Any, advice: str) -> Line:
    """Return a line with an example value as a comment."""
    return _marked(f"# {key}", value, advice)


@dataclass(frozen=True)
class _PlanWriter:
    """Turns a survey into the lines of a plan."""

    path: Path
    system: str
    kind: StoreKind
    survey: Survey
    where: str

    @cached_property
    def load_path(self) -> Path | None:
        """The file of the load history, if it is long enough."""
        if not _is_long_enough(self.survey.load, self.survey.window):
            return None
        return self.path.with_name(f"{self.path.stem}_load.csv")

    @cached_property
    def data_path(self) -> Path | None:
        """The file of the data history. The data of a log follows from its retention instead."""
        if self.load_path is None or self.kind.is_log or not _is_long_enough(self.survey.data, DATA_STEP):
            return None
        return self.path.with_name(f"{self.path.stem}_data.csv")

    def files(self) -> dict[Path, str]:
        """Return the texts of the plan and of its histories."""
        files = {self.path: self._text()}
        if self.load_path:
            load = self.survey.load
            files[self.load_path] = _csv(load._replace(values=load.values.round(3)), "requests per second")
        if self.data_path:
            files[self.data_path] = _csv(self.survey.data, "bytes")
        return files

    def findings(self) -> Iterator[str]:
        """Yield what was read, and why there is no history."""
        survey = self.survey
        nodes_text = "1 node" if survey.nodes == 1 else f"{survey.nodes} nodes"
        unit = "messages" if self.kind.is_log else "requests"
        yield (
            f"{survey.exporter.name} reports {nodes_text}. The recent peak was {format_count(survey.peak.rate)} "
            f"{unit}/s over {format_time(survey.window)}, at {_utc(survey.peak.time):%Y-%m-%d %H:%M} UTC. "
            f"{survey.exporter.caveat}"
        ).strip()
        if self.load_path is None:
            yield self._short_history_text
        marked_keys = [
            f"{table}.{line.key.removeprefix('# ')}"
            for table, lines in self._tables.items()
            for line in lines
            if line.comment.startswith(MARK)
        ]
        yield f"Fill in the lines marked {MARK}: {', '.join(marked_keys)}."

    @property
    def _short_history_text(self) -> str:
        seconds = len(self.survey.load.times) * self.survey.window
        day_text = " That is less than a day, so the daily peak may be higher." if seconds < days else ""
        return (
            f"Prometheus has {format_time(seconds)} of load, and a trend needs {MIN_WEEKS} weeks, so the plan has a "
            f"growth rate instead of a history.{day_text}"
        )

    @cached_property
    def _tables(self) -> dict[str, list[Line]]:
        tables = {
            "observed": self._observed(),
            "workload": self._workload(),
            "cluster": self._cluster(),
            "placement": self._placement(),
            "consistency": self._consistency(),
            "clients": self._clients(),
            "targets": self._targets(),
        }
        return {name: list(lines) for name, lines in tables.items()}

    def _text(self) -> str:
        introduction = comment(f"Read from the metrics of {self.survey.exporter.name}.")
        introduction += [line for finding in self.findings() for line in comment(finding)]
        head = [*introduction, title_line(self.path.stem), str(Line("system", printable(self.system).strip()))]
        if selector := self._selector:
            is_plain = selector.isprintable() and "'" not in selector
            head.append(f"selector = '{selector}'" if is_plain else f"selector = {quoted(selector)}")
        tables = [[f"[{name}]", *map(str, lines)] for name, lines in self._tables.items() if lines]
        return "\n\n".join("\n".join(lines) for lines in (head, *tables)) + "\n"

    @property
    def _selector(self) -> str:
        """The labels of the cluster, after a metric of its exporter unless that is the store's default."""
        if self.survey.exporter == self.kind.store.exporters[0]:
            return self.where.strip()
        return selected(name_of(self.survey.exporter.node), self.where.strip())

    @property
    def _read_fraction(self) -> float:
        """The measured share of reads, or else an example that covers the requests on replicas."""
        if self.survey.read_fraction is None:
            return max(EXAMPLE_READ_FRACTION, self.survey.replica_reads)
        return min(self.survey.read_fraction, 1)

    @property
    def _measured_replicas(self) -> int | None:
        """The copies of each shard, where the exporter shows them and they are not simply all nodes."""
        survey = self.survey
        if self.kind.has_full_copies:
            return None
        if survey.primaries and survey.nodes % survey.primaries == 0:
            return survey.nodes // survey.primaries
        if survey.log.busy is not None:
            return _whole(survey.log.busy.replicas)
        if survey.log.copies_per_byte is not None:  # it includes the copies of reassignments
            return min(1 + _whole(survey.log.copies_per_byte), survey.nodes)
        return None

    @property
    def _replicas_line(self) -> Line | None:
        if self.kind.has_full_copies or self.kind.placement["replicas"] == 1:
            return None
        if self._measured_replicas is not None:
            meaning = "copies per byte written, rounded up" if self.kind.is_log else "copies of the data"
            return Line("replicas", self._measured_replicas, meaning)
        return _marked("replicas", min(self.kind.placement["replicas"], self.survey.nodes), "copies of the data")

    def _machine_line(self) -> Line:
        """Return the machine. Without a measured CPU, the plan has no speed unless it has a machine."""
        vcpus = self.survey.vcpus
        advice = "the machine type" + (f", with {vcpus:g} vCPUs" if vcpus else "")
        make_line = _omitted if self.survey.peak.cpu else _marked
        return make_line("machine", self.kind.example.machine, advice)

    def _observed(self) -> Iterator[Line]:
        peak = self.survey.peak
        measurements = list(self._measurements())
        if all(line.key.startswith("#") for line in measurements):
            return
        yield Line("rate", _rounded(peak.rate), "per second at the peak, in the whole cluster")
        yield Line("nodes", peak.nodes, "at that moment")
        if peak.nodes != self.survey.nodes and isinstance(racks := self._zones_line.value, dict):
            yield Line("zones", len(racks), "their sizes at that moment are unknown")
        yield self._machine_line()
        if self._replicas_line:
            yield self._replicas_line
        yield from measurements

    def _measurements(self) -> Iterator[Line]:
        kind = self.kind
        peak = self.survey.peak
        node_text = "of one core, on the busiest node" if kind.placement.get("one_core") else "of the busiest node"
        if not (self.survey.exporter.cpu or self.survey.exporter.core_percent):
            node_text = "of the busiest node's whole machine or pod"
        if not peak.cpu:
            yield _omitted("cpu", kind.example.cpu, node_text)
        elif peak.cpu > MAX_CPU:
            yield _marked("cpu", f"{MAX_CPU:.0%}", "saturated; observe a lower load")
        else:
            yield Line("cpu", f"{100 * peak.cpu:.3g}%", node_text)
        reads_per_byte = self.survey.log.reads_per_byte
        receives_more = reads_per_byte is not None and reads_per_byte < 1 - ROUNDING_SLACK
        if peak.sent_bytes and not receives_more:  # the key stands for the busier direction
            yield Line("network", f"{_bytes_text(peak.sent_bytes)}/s", "sent by the busiest node")
        for key, seconds in (("read_p99", peak.read_p99), ("write_p99", peak.write_p99)):
            if seconds:
                yield _marked(key, f"{_rounded(1000 * seconds)} ms", "clients wait longer than these coordinators")
        if kind.is_log:
            return
        if peak.iops and kind.has_disks and not kind.is_small:
            yield Line("iops", _rounded(peak.iops), "reads and writes of the busiest disk")
        if kind.has_disks or kind.in_memory:
            data_text = f"{'memory' if kind.in_memory else 'data'} on the fullest node"
            if peak.data:
                yield Line("disk", _bytes_text(peak.data), data_text)
            else:
                yield _omitted("disk", kind.example.data, data_text)
        if peak.connections and kind.connection_limit is not None and not self.survey.has_fixed_pools:
            yield Line("connections", round(peak.connections), "open on the busiest node")

    def _workload(self) -> Iterator[Line]:
        survey = self.survey
        if self.load_path:
            yield Line("history", self.load_path.name)
        else:
            yield Line("rate", _rounded(survey.mean_rate), "mean per second")
            yield Line("peak", _rounded(max(survey.peak.rate / survey.mean_rate, 1)), "as a multiple of the mean")
            yield _marked("growth", EXAMPLE_GROWTH, "per year; this value is an example")
            yield Line("as_of", _utc(survey.load.times[-1]).date(), "date of these figures")
        if self.data_path:
            name = self.data_path.name
            yield Line("data_history", {"file": name, "copies": 1} if self.kind.has_full_copies else name)
        elif not (self.kind.has_disks or self.kind.in_memory) and survey.peak.data:
            yield Line("data", _bytes_text(survey.peak.data), "size of one copy")
        if self.kind.is_log:
            if survey.object_bytes:
                yield Line("object_bytes", max(round(survey.object_bytes), 1), "mean size of a message")
            yield _marked("retention", "7 days", "of the largest topics")
            if groups := _whole(survey.log.reads_per_byte or 0.0):
                yield Line("groups", groups, "bytes out per byte in, rounded up")
            else:
                yield _marked("groups", 1, "consumer groups that read every message")
            for name, share in survey.log.busy.hot_keys if survey.log.busy else ():
                yield Line(f"hot_keys.{toml(name)}", f"{100 * share:.4g}%", "of the bytes")
        elif survey.read_fraction is None:
            yield _marked("read_fraction", f"{self._read_fraction:.0%}", "the exporter does not count reads")
        else:
            yield Line("read_fraction", f"{100 * self._read_fraction:.3g}%")

    def _cluster(self) -> Iterator[Line]:
        survey = self.survey
        if survey.most_nodes > survey.nodes:
            yield _marked("nodes", survey.nodes, f"{survey.most_nodes} reported recently; is one down?")
        else:
            yield Line("nodes", survey.nodes)
        yield self._zones_line
        yield self._machine_line()
        if self.kind.has_disks:
            yield _omitted("disk", self.kind.example.disk, "volume of one node")
        if survey.max_data and survey.evicts:
            yield _omitted("disk", _bytes_text(survey.max_data), "maxmemory, if keys must not be evicted")
        elif survey.max_data:
            yield Line("disk", _bytes_text(survey.max_data), "maxmemory of one node")
        if survey.max_connections and self.kind.connection_limit is not None:
            yield Line("max_connections", round(survey.max_connections), "limit of one node")

    @property
    def _zones_line(self) -> Line:
        sizes = dict(self.survey.zones)
        if sum(sizes.values()) != self.survey.nodes:
            return _marked("zones", len(sizes) or 1, "availability zones")
        return Line("zones", len(sizes) if len(set(sizes.values())) == 1 else sizes, "racks")

    def _consistency(self) -> Iterator[Line]:
        if self.kind.store.has_write_coordinator:
            for side in ("reads", "writes"):
                yield _marked(side, "LOCAL_QUORUM", "the level that the clients use")

    def _placement(self) -> Iterator[Line]:
        if self._replicas_line:
            yield self._replicas_line
        if (busy := self.survey.log.busy) is not None:
            meaning = "of all topics, without Kafka's own"
            if busy.idle_partitions:
                meaning = f"of the busy topics; {busy.idle_partitions:,} idle ones also count towards a broker's limit"
            yield Line("partitions", busy.partitions, meaning)
            yield Line("topics", busy.topics, "assumed to be equally large")
        if self.survey.max_data and not self.survey.evicts and self.kind.store.has_reserve:
            yield Line("max_fill", "100%", "maxmemory already excludes the reserve")
        copies = self.survey.nodes if self.kind.has_full_copies else self._measured_replicas or 1
        default = self.kind.placement.get("reads_from")
        share_by_choice = {"primary": 0.0, "any": 1 - 1 / copies, "replicas": 1.0}
        if copies > 1 and default in share_by_choice and self._read_fraction:
            share = self.survey.replica_reads / self._read_fraction
            choice = min(share_by_choice, key=lambda name: abs(share_by_choice[name] - share))
            if choice != default:
                yield Line("reads_from", choice, f"replicas serve {self.survey.replica_reads:.0%} of the requests")

    def _clients(self) -> Iterator[Line]:
        peak = self.survey.peak
        if not (self.survey.has_fixed_pools and peak.connections and self.kind.connection_limit is not None):
            return
        if peak.connections >= MIN_POOL_SECONDS_PER_CALL * peak.rate / (self.survey.primaries or 1):
            yield _marked("processes", 1, "client processes; divide the pool by them")
            yield Line("pool", round(peak.connections), "connections to a node, whatever the load")

    def _targets(self) -> Iterator[Line]:
        yield Line("utilisation", "70%", "of the busiest resource of the busiest node")
        yield Line("# tolerate", "zone", "meet the targets at peak with one zone down")
        yield Line("lead_time", "1 month", "from an order until it is in service")
