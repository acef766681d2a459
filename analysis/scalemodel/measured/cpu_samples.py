"""Samples of a node's CPU use and request rates, from a table or from Prometheus."""

import re
import time
from collections.abc import Sequence
from functools import reduce
from typing import Any, NamedTuple

import numpy as np
lazy import pyarrow.compute as pc

from .._base import check as _check
from .._base.arrays import Floats
from .._io.encoding import check_decoded
from .._tables import Table
from .._tables.column_units import ColumnUnit, parse_cells, rate_in_cell, unit_in_name, unit_text
from .._tables.layout import is_value
from ..display import format_count
from ..errors import InputError, prefixed
from .files import File
from .prometheus_server import PrometheusServer, Series
from .tables import find

CPU_UNITS = {"cores": 1.0, "millicores": 0.001, "percent": 0.01, "share": 1.0}
"""The factor of each unit. Percentages and shares refer to all vCPUs of the node."""

MAX_SAMPLES = 5_000_000

_COLUMN_WORDS = {
    "cpu": {"cpu", "cpuutilization", "cores", "millicores"},
    "read-rate": {"read", "reads", "get", "gets", "select", "selects"},
    "write-rate": {"write", "writes", "set", "sets", "put", "puts"},
}
"""One of these is in the name of each column; the keys are the options that name another column."""

_NON_RATE_WORDS = {"latency", "bytes", "ms", "us", "p50", "p95", "p99", "errors", "iops", "idle", "time"}
_EXPECTED_NAMES = ("time", "timestamp", "cpu", "reads", "writes")


class Sources(NamedTuple):
    """The columns or the PromQL queries with the samples, and the unit of the CPU use."""

    cpu: str | None = None
    read_rate: str | None = None
    write_rate: str | None = None
    cpu_unit: str | None = None
    vcpu: float | None = None


def _words(name: str) -> set[str]:
    return set(re.findall(r"[a-z0-9]+|%", name.lower()))


def _candidate_columns(table: Table, role: str) -> list[str]:
    names = [name for name in table.names if _words(name) & _COLUMN_WORDS[role] and not _words(name) & _NON_RATE_WORDS]
    return names if role == "cpu" else [name for name in names if not _words(name) & _COLUMN_WORDS["cpu"]]


def has_cpu_samples(file: File) -> bool:
    """Return whether a file is a table of CPU use and request rates. A table with latencies is a load test."""
    try:
        table = file.table(_EXPECTED_NAMES)
    except InputError:
        return False
    cpu_columns, read_columns, write_columns = (_candidate_columns(table, role) for role in _COLUMN_WORDS)
    return bool(cpu_columns and (read_columns or write_columns)) and "latency" not in find(table, {})


def _column_for_role(table: Table, role: str, requested_name: str | None) -> str | None:
    if requested_name is not None:
        return table.column(requested_name)
    candidates = _candidate_columns(table, role)
    if len(candidates) > 1:
        raise InputError(f"several columns match, {_check.quoted(candidates)}: choose one with --{role}")
    if candidates and "total" in _words(candidates[0]) and _only_rises(table, candidates[0]):
        raise InputError(f"the column {_check.quoted(candidates[0])} is a counter: export its rate per second instead")
    return next(iter(candidates), None)


def _only_rises(table: Table, name: str) -> bool:
    return bool((np.diff(next(table.blocks(numbers=[name]))[name]) >= 0).all())


def _cores_per_unit(unit: str, vcpu: float | None) -> float:
    _check.one_of(unit, "--cpu-unit", CPU_UNITS)
    if unit in ("cores", "millicores"):
        return CPU_UNITS[unit]
    if vcpu is None:
        raise InputError(
            "CPU usage is a share of the whole node: give its vCPUs with --vcpu, or --vcpu 1 if 100% is one core"
        )
    return CPU_UNITS[unit] * _check.positive(vcpu, "--vcpu")


def _unit_of(table: Table, name: str) -> str:
    """Return the unit that the name or the values of a column state."""
    words = _words(name)
    values = table.examples(name)
    if words & {"%", "percent", "pct", "cpuutilization"} or any(value.endswith("%") for value in values):
        return "percent"
    if "millicores" in words or any(value.endswith("m") for value in values):
        return "millicores"
    if words & {"cores", "core", "seconds"}:
        return "cores"
    raise InputError(f"the column {_check.quoted(name)} has no unit: give --cpu-unit {', '.join(CPU_UNITS)}")


def read_cpu_table(files: Sequence[File], sources: Sources) -> Floats:
    """Return three rows from the tables: cores, reads per second and writes per second. A missing rate is 0.

    Each file gets a note on the columns and their units.
    """
    requested_names = (sources.cpu, sources.read_rate, sources.write_rate)
    blocks: list[Floats] = [np.empty((3, 0))]
    for file in files:
        with prefixed(f"{file.path}: "):
            table = file.table([*_EXPECTED_NAMES, *filter(None, requested_names)])
            cpu_column, *rate_columns = (
                _column_for_role(table, role, requested_name)
                for role, requested_name in zip(_COLUMN_WORDS, requested_names, strict=True)
            )
            if cpu_column is None or not any(rate_columns):
                raise InputError(
                    f"cannot find CPU usage and request rates among the columns {_check.quoted(list(table.names))}: "
                    "name them with --cpu, --read-rate and --write-rate"
                )
            rows_read = sum(block.shape[1] for block in blocks)
            blocks.append(_read_columns(file, table, cpu_column, rate_columns, sources, rows_read))
    return np.concatenate(blocks, axis=1)


def _read_columns(
    file: File, table: Table, cpu_column: str, rate_columns: Sequence[str | None], sources: Sources, sample_count: int
) -> Floats:
    """Return the three rows of one table. `sample_count` is the number of samples in earlier tables."""
    cpu_unit = sources.cpu_unit or _unit_of(table, cpu_column)
    cores_per_unit = _cores_per_unit(cpu_unit, sources.vcpu)
    names = [name for name in rate_columns if name]
    formatted_names = [name for name in names if not all(map(is_value, table.examples(name)))]
    plain_names = [name for name in names if name not in formatted_names]
    unit_texts = {}
    blocks = [np.empty((3, 0))]
    check_decoded([cpu_column, *formatted_names])
    for block in table.blocks(texts=[cpu_column, *formatted_names], numbers=plain_names):
        cores = cores_per_unit * table.amounts(cpu_column, pc.utf8_rtrim(block[cpu_column], characters="%m "))
        rates = {}
        for name in names:
            rates[name], unit_texts[name] = _per_second(table, name, block[name])
        blocks.append(np.array([cores, *(rates[name] if name else np.zeros(len(cores)) for name in rate_columns)]))
        sample_count += len(cores)
        if sample_count > MAX_SAMPLES:
            raise InputError(f"more than {MAX_SAMPLES:,} samples: export a shorter period or longer steps")
    samples = np.concatenate(blocks, axis=1)
    readings = [f"{_check.quoted(name)} as {text}" for name, text in {cpu_column: cpu_unit, **unit_texts}.items()]
    mean_rate = format_count(float(np.nansum(samples[1:])) / max(samples.shape[1], 1))
    file.note(f"Read {', '.join(readings)}: {mean_rate} operations/s on average.")
    return samples


def _per_second(table: Table, name: str, column: Any) -> tuple[Floats, str]:
    """Return a column of numbers, or of texts such as "4.2K ops/s", per second, and its unit in words."""
    values = column
    cell_text = ""
    if not isinstance(column, np.ndarray):
        values, cell_text = parse_cells(table, name, column.fill_null("").to_pylist())
    cell_unit = rate_in_cell(cell_text) or ColumnUnit()
    unit = cell_unit if cell_unit.seconds else unit_in_name(name)
    unit = unit._replace(multiple=1.0) if cell_text else unit
    if unit.size is not None:
        raise InputError(f"the column {_check.quoted(name)} counts bytes: export operations per second")
    if unit.is_count or unit.unclear_period:
        raise InputError(
            f"the column {_check.quoted(name)} could hold rates or counts: name its period in the header, as in "
            '"reads per second" or "reads per 5 minutes"'
        )
    text = unit_text(unit, "operations") + ("" if unit.seconds else " per second (assumed)")
    return (values if cell_unit.seconds else values * unit.multiple / (unit.seconds or 1.0)), text


def query_cpu_samples(server: PrometheusServer, sources: Sources, last: float, step: float) -> tuple[Floats, list[str]]:
    """Return the same rows from Prometheus, node by node, and its warnings. CPU usage is in cores by default."""
    if sources.cpu is None or not (sources.read_rate or sources.write_rate):
        raise InputError("--prometheus needs the queries --cpu, and --read-rate or --write-rate or both")
    cores_per_unit = _cores_per_unit(sources.cpu_unit or "cores", sources.vcpu)
    if sources.vcpu is not None and sources.cpu_unit is None:
        raise InputError("--vcpu needs --cpu-unit share or percent; by default the query --cpu returns cores")
    stop = float(int(time.time()))
    warnings = list[str]()
    series_by_query: dict[int, list[Series]] = {}
    for row, (role, query) in enumerate(zip(_COLUMN_WORDS, sources[:3], strict=True)):
        if query is None:
            continue
        if re.search(r"_total\b", query) and not re.search(r"rate|increase|delta|deriv", query):
            raise InputError(f"--{role} queries a counter: give its rate, such as rate(NAME_total[5m])")
        series_by_query[row] = server.query_range(query, stop - last, stop, step, warnings)
        if not series_by_query[row]:
            raise InputError(f"the query --{role} returned no data: {_check.quoted(query)}")

    series_by_node = _key_by_node(series_by_query)
    blocks = [np.empty((3, 0))]
    for node in sorted(set.intersection(*map(set, series_by_node.values()))):
        times = reduce(np.intersect1d, (nodes[node].times for nodes in series_by_node.values()))
        block = np.zeros((3, len(times)))
        for row, nodes in series_by_node.items():
            block[row] = nodes[node].values[np.searchsorted(nodes[node].times, times)]
        blocks.append(block * [[cores_per_unit], [1.0], [1.0]])
    if len(blocks) == 1:
        raise InputError("the queries return different nodes: give them the same labels, with label_replace if needed")
    return np.concatenate(blocks, axis=1), warnings


def _key_by_node(series_by_query: dict[int, list[Series]]) -> dict[int, dict[tuple[str, ...], Series]]:
    """Key the series of each query by the labels that all queries have, and that distinguish the nodes."""
    shared_labels = set.intersection(
        *(set(series.labels) for query_series in series_by_query.values() for series in query_series)
    )
    labels = [
        name
        for name in sorted(shared_labels)
        if any(len({series.labels[name] for series in query_series}) > 1 for query_series in series_by_query.values())
    ]
    series_by_node = {
        row: {tuple(series.labels[name] for name in labels): series for series in query_series}
        for row, query_series in series_by_query.items()
    }
    for row, nodes in series_by_node.items():
        if len(nodes) < len(series_by_query[row]):
            raise InputError(
                f"the series of --{list(_COLUMN_WORDS)[row]} cannot be matched to nodes: write every query as "
                "sum by (instance) (...)"
            )
    return series_by_node
