"""The curves of any policy for files that do not fit in memory, from samples that are drawn while reading."""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import numpy as np

from .._base import check as _check
from .._base.arrays import Ints
from .._base.progress import Stage
from ..display import format_bytes, format_count
from ..errors import InputError, InputTypeError
from ..workload import Trace
from ..workload.columns import Columns, NoRequests
from ..workload.file_set import FileSet, file_set
from ..workload.responses import Uncacheable
from ..workload.roles import ROLES
from ..workload.trace import as_replayed, rows_of
from .admission import as_admission
from .curve import MissRatioCurve, size_grid, with_limits
from .file_sampler import SampleDesign, SampledFiles, read_samples
from .loaded_curves import LoadedCurves, no_sizes
from .policies import PolicyLike, find_policy, policy_with
from .replay import cache_sizes, check_logged_ttls, warmup_length
from .sample_limits import MIN_RELIABLE_KEYS, ObjectSizes, few_keys_text, warn_of_large_objects
from .sampled_curves import (
    MIN_SAMPLE_OBJECTS,
    CurveSettings,
    Samples,
    adapts_within,
    resolvable_sizes,
    sampled_curve,
    sampling_at,
)
from .uncacheable import with_uncacheable

REPLAY_OPTIONS = ("admission", "ttl", "renew", "warmup", "window")
"""The options of `simulate` that are not those of a policy."""

READER_ARGUMENTS = ("format", *ROLES, "order", "count", "dates", "decimal")


class _CannotSample(Exception):
    """The samples cannot give a curve. The message says why."""


def files_named_by(value: Any) -> FileSet | None:
    """Return the files of a path or of several `Path` objects, and None for requests. A list of strings is of keys."""
    if isinstance(value, str | os.PathLike | FileSet):
        return file_set(value)
    if not isinstance(value, list | tuple | set | frozenset | Iterator):
        return None
    items = list(value) if isinstance(value, Iterator) else value  # such as that of `Path.glob`
    if not isinstance(next(iter(items), None), os.PathLike):
        return None
    return file_set(iter(items) if isinstance(value, Iterator) else items)


@dataclass(frozen=True, eq=False)
class FileCurves:
    """Computes curves from the samples of some files, as `LoadedCurves` does from a trace.

    Attributes
    ----------
    requests : int
        The exact number of all requests.
    object_sizes : ObjectSizes or None
        Of the whole trace, with the largest size of each object.
    sampled_bytes : int
        The sum of those sizes within the samples.
    uncacheable : Uncacheable
        The requests of an HTTP log that cannot hit. The samples lack them.
    """

    samples: Samples
    settings: CurveSettings
    requests: int
    files_note: str
    object_sizes: ObjectSizes | None
    sampled_bytes: int
    uncacheable: Uncacheable

    @property
    def trace(self) -> Trace:
        """The longest sample, which shows the columns of the trace and how it was read."""
        return max(self.samples.traces, key=len)

    @property
    def objects(self) -> float:
        """The estimated number of objects."""
        return min(self._sample_objects / self.samples.share, self.requests)

    @property
    def footprint_bytes(self) -> float | None:
        """The estimated bytes of all objects. The samples show how their last sizes compare with their largest."""
        if self.object_sizes is None:
            return None
        last_bytes = sum(trace.footprint_bytes or 0 for trace in self.samples.traces)
        return float(self.object_sizes.cumulative_bytes[-1]) * last_bytes / self.sampled_bytes

    @property
    def title(self) -> str:
        """One-line summary, like that of a `Trace`."""
        size_text = "" if self.footprint_bytes is None else f" and {format_bytes(self.footprint_bytes)}"
        objects_text = f"an estimated {format_count(round(self.objects))} objects{size_text}"
        return f"Trace: {format_count(self.requests)} requests for {objects_text}"

    def curve(self, policy: PolicyLike, sizes: Iterable[int] | None) -> MissRatioCurve:
        """Return the curve of a policy, by default at sizes up to the footprint."""
        curve_sizes = self._default_sizes(self.samples.share) if sizes is None else cache_sizes(sizes)
        curve = sampled_curve(self.samples, self.settings, policy, curve_sizes)
        share_after_warmup = self.samples.counted / (self.requests - self.uncacheable.requests)
        curve = with_uncacheable(curve, self.uncacheable, share_after_warmup)
        return with_limits(curve, files_note=self.files_note, origin=self.trace.origin)

    def shared_sizes(self, policies: Sequence[PolicyLike]) -> Ints:
        """Return the default sizes, which are the same for all policies."""
        return self._default_sizes(self.samples.share)

    def warn_of_samples(self, policy: PolicyLike, curve: MissRatioCurve, has_default_sizes: bool) -> None:
        """Warn if the samples cannot stand for the trace at the sizes of a curve."""
        share = self.samples.share
        if self._sample_objects < MIN_RELIABLE_KEYS and share < 1:
            _check.warn(f"the curve can be several points off, because {few_keys_text(self._sample_objects, share)}")
        if curve.by == "bytes" and self.object_sizes is not None:
            sizes_at = self._default_sizes if has_default_sizes else lambda _: curve.sizes
            warn_of_large_objects(self.object_sizes, share, sizes_at, self.settings.options)

    def converted(self, convert: Callable[[Trace], Trace]) -> FileCurves:
        """Return the curves of the same requests with other sizes."""
        return replace(self, samples=self.samples._replace(traces=[*map(convert, self.samples.traces)]))

    @property
    def _sample_objects(self) -> float:
        return float(np.mean([trace.objects for trace in self.samples.traces]))

    def _default_sizes(self, rate: float) -> Ints:
        footprint = self.objects
        min_size = 1
        if self.settings.by == "bytes" and self.object_sizes is not None:
            largest_bytes = float(self.object_sizes.cumulative_bytes[-1])  # a key's last row can be a short delete
            footprint = max(self.footprint_bytes or 0.0, largest_bytes if self.samples.counts_reads else 0.0)
            min_size = int(self.object_sizes.sizes[-1])
        return resolvable_sizes(size_grid(min_size, footprint), footprint / self.objects, rate)


def curves_of_files(
    files: FileSet, policies: Sequence[PolicyLike], settings: CurveSettings, read_options: Any, executor: Any
) -> FileCurves | LoadedCurves:
    """Read the files once, and keep their samples. If these cannot give a curve, warn and load the trace."""
    _check_before_reading(policies, settings)
    if not isinstance(read_options, Mapping):
        example = 'a dict of arguments of Trace.read, such as {"key": "url"}'
        raise InputTypeError(_check.must_be("read_options", example, read_options))
    design = SampleDesign(
        sampling=sampling_at(settings.rate, settings.salts),
        seed=_check.whole(settings.seed, "seed", 0, 2**63),
        with_spans=bool(settings.options.get("warmup")),
        needs_sizes=settings.by == "bytes",
    )
    check_ttls = partial(check_logged_ttls, ttl=settings.options.get("ttl"), renew=bool(settings.options.get("renew")))
    is_pipe = files.pipe is not None
    if is_pipe:
        _check.warn(f"the whole trace is loaded into memory, because {files.paths[0]} is no file: save it to one first")
    else:
        ordering_roles = ("time",) if len(files.paths) > 1 else ()  # which even `keys_only` needs
        options: dict[str, Any] = {"with_roles": ordering_roles} | dict(read_options)
        format = options.pop("format", "auto")
        gather = partial(_gathered_samples, settings, bool(options.get("keys_only")))
        try:
            curves = read_samples(files, format, design, executor, gather, **options)
        except _CannotSample as reason:
            _check.warn(f"the whole trace is loaded into memory for the exact curve, because {reason}")
        else:
            assert curves is not None
            check_ttls(curves.trace)
            return curves
    with Stage("Reading"):
        trace = Trace.read(files, **read_options)
    check_ttls(trace)
    return LoadedCurves(trace, settings, may_sample=is_pipe)


def _check_before_reading(policies: Sequence[PolicyLike], settings: CurveSettings) -> None:
    if settings.samples is not None:
        raise InputError("samples= needs the number of objects, which files show only at their end: set rate= instead")
    _check.number(settings.options.get("warmup", 0), "warmup")
    if isinstance(ttl := _check.in_seconds(settings.options.get("ttl")), str) and ttl != "trace":
        raise InputError(
            f"ttl must be a number of seconds (got {_check.quoted(ttl)}): for the TTLs in a field, pass ttl='trace' "
            "and name it in read_options"
        )
    as_admission(settings.options.get("admission"))
    for policy in policies:
        for name in READER_ARGUMENTS:
            if name in settings.options and name not in (*REPLAY_OPTIONS, *find_policy(policy)[0].options):
                raise InputError(f"{name} is an argument of the reader: pass read_options={{{name!r}: ...}}")
        policy_with(policy, {name: value for name, value in settings.options.items() if name not in REPLAY_OPTIONS})


def _gathered_samples(settings: CurveSettings, keys_only: bool, files: SampledFiles) -> FileCurves:
    """Split the merged requests into a small trace per sample."""
    requests = files.requests
    if not requests:
        raise NoRequests
    if adapts_within(requests, settings.options):
        raise _CannotSample("AdaptSize adapts within it: SizeLimit and SizeProbability can be sampled")
    counts_reads = files.counts_reads()
    warmup = _Warmup(warmup_length(settings.options.get("warmup", 0), requests))
    sample_count, rate, _ = files.design.sampling
    parts: list[list[Columns]] = [[] for _ in range(sample_count)]
    warmups = np.zeros(sample_count, np.int64)
    uncacheable = files.uncacheable()
    for block, sample_rows in files:
        warmup_rows = warmup.rows_of(block)
        warmups += [np.searchsorted(rows, warmup_rows) for rows in sample_rows]
        block = block._replace(times=None, sizes=None, spans=None) if keys_only else block._replace(spans=None)
        for sample_parts, rows in zip(parts, sample_rows, strict=True):
            if len(rows):
                sample_parts.append(block.take(rows))
    traces = [rows_of(_emptied(sample_parts)) for sample_parts in parts if sample_parts]
    logged_bytes = sum(int(trace._largest_sizes.sum()) for trace in traces)
    traces = [as_replayed(trace) for trace in traces]
    sample_objects = sum(trace.objects for trace in traces) / sample_count
    if len(traces) < sample_count or sample_objects < MIN_SAMPLE_OBJECTS:
        raise _CannotSample(few_keys_text(sample_objects, rate))
    if settings.by == "bytes" and any(trace.sizes is None for trace in traces):
        if files.totals.sizes.sizes.max(initial=1) == 1:  # the sketch has 1 byte for an object without a size
            raise no_sizes(files.origin.format)
        raise _CannotSample("some samples have no object with a size")
    counted = files.totals.reads - warmup.reads if counts_reads else requests - warmup.requests
    counted -= round(uncacheable.requests * counted / requests)
    if not counted:
        raise InputError(f"warmup must end before the last read of the log (got {settings.options['warmup']!r})")
    return FileCurves(
        samples=Samples([trace._cacheable or trace for trace in traces], warmups.tolist(), rate, counted, counts_reads),
        settings=settings,
        requests=requests,
        files_note=files.note(),
        object_sizes=None if traces[0].sizes is None else files.totals.sizes.object_sizes(),
        sampled_bytes=logged_bytes,
        uncacheable=uncacheable,
    )


def _emptied(blocks: list[Columns]) -> Iterator[Columns]:
    """Yield the blocks of a list, and free each."""
    while blocks:
        yield blocks.pop(0)


class _Warmup:
    """Finds the sampled rows within the first `requests` of the whole trace, and counts the `reads` among those."""

    def __init__(self, requests: int) -> None:
        self.requests = requests
        self.reads = 0
        self._position = 0

    def rows_of(self, block: Columns) -> int:
        """Return how many rows of the next block lie within the warm-up."""
        if self._position >= self.requests:
            return 0
        ends = self._position + np.cumsum(block.spans["requests"])
        rows = int(np.searchsorted(ends, self.requests, "right"))
        self.reads += int(block.spans["reads"][:rows].sum())
        self._position = int(ends[-1])
        return rows
