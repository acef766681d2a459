"""Latency histograms against hdrhistogram, Prometheus scrapes against prometheus-client, and a large JTL file."""

from collections import defaultdict
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from time import perf_counter

import numpy as np
from hdrh.histogram import HdrHistogram
from prometheus_client.parser import text_string_to_metric_families
from race import Race, timing

from scalemodel.latency import LogNormal
from scalemodel.measured import read
from scalemodel.measured.exposition import Buckets, parse_histograms
from scalemodel.measured.rows import Rows, gather

LATENCIES, PEERS = 2_000_000, 50_000
SERIES = 500
ENDS = ("0.005", "0.01", "0.025", "0.05", "0.1", "0.25", "0.5", "1.0", "2.5", "5.0", "10.0", "+Inf")


def races() -> list[Race]:
    return [record(), scrape(), timing("writing and reading a JTL file", seconds_per_gigabyte)]


def record() -> Race:
    latencies = np.rint(LogNormal(0.005, 1.0).sample(LATENCIES) * 1e9) / 1e9
    whole = np.rint(latencies[:PEERS] * 1e9).astype(np.int64).tolist()

    def ours(taken: int) -> dict[float, float]:
        held = latencies[:taken]
        table, _, _ = gather([Rows(held, held)], max_rows=taken // 2)
        return dict(zip(table["low"].to_pylist(), table["count"].to_pylist(), strict=True))

    def peer() -> HdrHistogram:
        histogram = HdrHistogram(1, 3600 * 10**9, 3)
        for latency in whole:
            histogram.record_value(latency)
        return histogram

    def agree(_: object, its: HdrHistogram) -> bool:
        """Compare the p99 of the same latencies to three digits."""
        held = sorted(ours(PEERS).items())
        rank = np.searchsorted(np.cumsum([count for _, count in held]), 0.99 * PEERS)
        return bool(np.isclose(held[rank][0], its.get_value_at_percentile(99) / 1e9, rtol=2e-3))

    return Race(
        "latency histogram with three significant digits",
        "hdrhistogram",
        partial(ours, LATENCIES),
        peer,
        agree,
        LATENCIES,
        PEERS,
    )


def scrape() -> Race:
    lines = [
        f'http_request_duration_seconds_bucket{{code="200",handler="/api/{i}",le="{end}",method="GET"}} {i + 3 * k}.0\n'
        for i in range(SERIES)
        for k, end in enumerate(ENDS)
    ]
    text = "# TYPE http_request_duration_seconds histogram\n" + "".join(lines)

    def peer() -> dict[str, Buckets]:
        found: dict[str, Buckets] = {}
        for family in text_string_to_metric_families(text):
            series = defaultdict(list)
            for sample in family.samples:
                others = ",".join(f'{key}="{value}"' for key, value in sample.labels.items() if key != "le")
                series[others].append((float(sample.labels["le"]), sample.value))
            found[family.name] = series
        return found

    return Race(
        f"parsing a Prometheus scrape, {len(lines):,} lines",
        "prometheus-client",
        partial(parse_histograms, text),
        peer,
        lambda ours, its: ours == its,
        len(lines),
        len(lines),
    )


def seconds_per_gigabyte() -> float:
    """Read 200 MB."""
    names = (
        "timeStamp,elapsed,label,responseCode,responseMessage,threadName,dataType,success,bytes,grpThreads,allThreads"
    )
    latencies = LogNormal(50, 1.0).sample(20_000).astype(int)
    rows = "".join(
        f"{1_700_000_000_000 + i},{latency},GET /items,200,OK,Thread Group 1-{i % 100},text,true,{i},100,100\n"
        for i, latency in enumerate(latencies)
    )
    with TemporaryDirectory() as folder:
        path = Path(folder, "run.jtl")
        with path.open("w", encoding="utf-8") as file:
            file.write(names + "\n")
            for _ in range(200_000_000 // len(rows)):
                file.write(rows)
        start = perf_counter()
        read(path)
        return (perf_counter() - start) * 1e9 / path.stat().st_size
