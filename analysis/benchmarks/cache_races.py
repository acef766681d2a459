"""Caches against libcachesim and cachetools, with the same trace and the same misses.

libcachesim reads a memory-mapped file with 24 bytes per request, and we read an array in memory. Its hash table has
2^20 slots, which is faster than its default.
"""

import atexit
import shutil
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from threading import get_ident
from typing import Any

import cachetools
import libcachesim as peer  # type: ignore[import-untyped]
import numpy as np
import pandas as pd
from race import Race

from scalemodel import datasets
from scalemodel.cache import Trace, irm_trace, miss_ratio_curve, simulate, sweep
from scalemodel.streams import random_keys
from scalemodel.workload import Zipf

FOLDER = Path(tempfile.mkdtemp(prefix="scalemodel-races-"))
atexit.register(shutil.rmtree, FOLDER, ignore_errors=True)
RECORD = np.dtype([("time", "<u4"), ("id", "<u8"), ("size", "<u4"), ("next", "<i8")])
PEERS = {
    "lru": "LRU",
    "fifo": "FIFO",
    "clock": "Clock",
    "sieve": "Sieve",
    "s3fifo": "S3FIFO",
    "lfu": "LFU",
    "2q": "TwoQ",
    "arc": "ARC",
    "slru": "SLRU",
    "lruk": "LRUK",
    "belady": "Belady",
    "lirs": "LIRS",
    "gdsf": "GDSF",
    "wtinylfu": "WTinyLFU",
}
ROUGHLY = ("slru", "lirs", "gdsf", "wtinylfu")  # these differ slightly by design; see their descriptions


@cache
def zipf(requests: int) -> Trace:
    """Zipf(1) over a million objects, named by random 64-bit keys."""
    trace = irm_trace(Zipf(10**6, 1.0), requests)
    return Trace._numbered(trace.ids, random_keys(trace.objects))


@cache
def twitter() -> Trace | None:
    name = "twitter_cluster52"
    return Trace.read(datasets.fetch(name)) if datasets.available(name) else None


@cache
def file_of(trace: Trace) -> str:
    path = FOLDER / f"{trace.requests}-{trace.objects}.oracleGeneral.bin"
    following = trace.next_use.astype(np.int64) + 1
    records = np.zeros(trace.requests, RECORD)
    records["id"], records["size"] = trace.names[trace.ids].astype(np.uint64), 1
    records["next"] = np.where(following == 2**31, -1, following)
    unfinished = path.with_suffix(f".{get_ident()}")
    records.tofile(unfinished)
    unfinished.replace(path)  # atomic, so that a second thread never reads a partial file
    return str(path)


def replayed(trace: Trace, policy: str, size: int) -> int:
    reader = peer.TraceReader(file_of(trace), peer.TraceType.ORACLE_GENERAL_TRACE, peer.ReaderInitParam())
    ratio, _ = getattr(peer, PEERS[policy])(size, hashpower=20).process_trace(reader)
    return round(ratio * trace.requests)


def races() -> list[Race]:
    for requests in (10**6, 2 * 10**6, 10**7):
        file_of(zipf(requests))  # written before any race is timed
    found = [replay(zipf, 10**7, policy, 100_000, 15) for policy in list(PEERS)[:5]]
    found += [replay(zipf, 2 * 10**6, policy, 50_000, 5) for policy in list(PEERS)[5:]]
    if twitter() is not None:
        found += [replay(lambda _: twitter(), 10**6, policy, 14_000, 15) for policy in list(PEERS)[:5]]
    return [
        *found,
        with_remap(64),
        with_remap(32),
        numbering(),
        curve(),
        curve_of_a_log(),
        sixteen_sizes(),
        python_caches("lru"),
        python_caches("fifo"),
    ]


def replay(make: Callable[[int], Trace | None], requests: int, policy: str, size: int, target: float) -> Race:
    trace = make(requests)
    assert trace is not None
    exact = policy not in ROUGHLY
    name = "Zipf(1)" if trace.times is None else "Twitter"
    return Race(
        f"{policy} cache of {size:,} objects, {name}, {requests / 1e6:g}M requests",
        "libcachesim",
        lambda: simulate(trace, policy, size).misses,
        lambda: replayed(trace, policy, size),
        lambda ours, its: ours == its if exact else abs(ours - its) < 0.01 * requests,
        requests,
        requests,
    )


def with_remap(bits: int) -> Race:
    trace = zipf(10**7)
    keys = (trace.names >> np.uint64(64 - bits)).astype(f"u{bits // 8}")[trace.ids]
    return Race(
        f"lru cache including the numbering of {bits}-bit keys, Zipf(1), 10M requests",
        "libcachesim",
        lambda: simulate(Trace(keys), "lru", 100_000).misses,
        lambda: replayed(trace, "lru", 100_000),
        lambda ours, its: ours == its if bits == 64 else abs(ours - its) < 1e-3 * its,  # a few 32-bit keys collide
        trace.requests,
        trace.requests,
    )


def numbering() -> Race:
    keys = zipf(10**7).ids.astype(np.uint32)
    return Race(
        "numbering of uint32 keys, Zipf(1), 10M requests",
        "pandas.factorize",
        lambda: Trace(keys).ids,
        lambda: pd.factorize(keys)[0],
        np.array_equal,
        len(keys),
        len(keys),
    )


def curve() -> Race:
    """The peer's exact profiler has no Python binding, so it replays LRU at 16 sizes. We compute all sizes."""
    trace = zipf(2 * 10**6)
    sizes = np.unique(np.geomspace(1000, trace.objects / 2, 16).astype(int)).tolist()
    return Race(
        "exact lru miss ratio curve, Zipf(1), 2M requests",
        "libcachesim, 16 sizes",
        lambda: miss_ratio_curve(trace),
        lambda: [replayed(trace, "lru", size) for size in sizes],
        lambda ours, its: (ours.at(sizes) * trace.requests).round().astype(int).tolist() == its,
        trace.requests,
        trace.requests,
    )


def curve_of_a_log() -> Race:
    """We replay the reads and their fills, with a TTL that outlasts the log. The peer gets only the reads."""
    reads = zipf(2 * 10**6)
    rows = np.repeat(np.arange(reads.requests), 1 + reads.first)
    is_fill = np.diff(rows, prepend=-1) == 0
    log = Trace(reads.ids[rows], times=rows / 1000, writes=is_fill, ttls=3600.0 * is_fill, count="reads")
    sizes = np.unique(np.geomspace(1000, reads.objects / 2, 16).astype(int)).tolist()
    return Race(
        "exact lru miss ratio curve of a cache's log with fills and TTLs, Zipf(1), 2M reads",
        "libcachesim, 16 sizes",
        lambda: miss_ratio_curve(log._with_columns()),  # a new trace, because the distances of each are kept
        lambda: [replayed(reads, "lru", size) for size in sizes],
        lambda ours, its: (ours.at(sizes) * reads.requests).round().astype(int).tolist() == its,
        reads.requests,
        reads.requests,
        clock=time.process_time,
    )


def sixteen_sizes() -> Race:
    trace = zipf(10**6)
    sizes = np.unique(np.geomspace(1000, trace.objects / 2, 16).astype(int)).tolist()
    policies = ["fifo", "lru", "s3fifo"]

    def ours() -> list[int]:
        with ThreadPoolExecutor(2) as threads:
            return sweep(trace, policies, sizes, executor=threads, progress=False)["misses"].tolist()

    def its() -> list[int]:
        with ThreadPoolExecutor(2) as threads:
            return list(threads.map(lambda job: replayed(trace, *job), [(p, size) for p in policies for size in sizes]))

    return Race(
        "fifo, lru and s3fifo caches at 16 sizes, Zipf(1), 1M requests, two threads",
        "libcachesim",
        ours,
        its,
        lambda ours, its: ours == its,
        trace.requests,
        trace.requests,
    )


def python_caches(policy: str) -> Race:
    trace = zipf(10**7)
    few = trace.ids[:300_000].tolist()
    prefix = trace.take(slice(len(few)))
    size = 10_000

    def its() -> int:
        held: Any = {"lru": cachetools.LRUCache, "fifo": cachetools.FIFOCache}[policy](size)
        missed = 0
        for key in few:
            try:
                held[key]
            except KeyError:
                missed += 1
                held[key] = True
        return missed

    return Race(
        f"{policy} cache of {size:,} objects, Zipf(1)",
        "cachetools in a loop",
        lambda: simulate(trace, policy, size).misses,
        its,
        lambda _, missed: simulate(prefix, policy, size).misses == missed,
        trace.requests,
        len(few),
    )
