"""The table of replication factors from two samples, against a plain simulation of the same requests in numpy."""

import itertools
from functools import cache
from typing import Any

import numpy as np
from harness.race import Race, timing

from scalemodel._base.arrays import Floats
from scalemodel.replication import compare_replicas
from scalemodel.units import ms

SAMPLE_SIZE = 200_000
DRAWS = 2_000_000
"""With 1.2% of stalls, a simulated p99 then has a standard error of about 1.5%. Our bins are off by up to 0.7%."""

PERCENTILES = (0.5, 0.99, 0.999)
REGIONS = ("east", "west", "eu")
TRIPS = np.array([[0, 65, 80], [65, 0, 140], [80, 140, 0]]) * ms
STALE_AFTER = 10 * ms
PEER_DESIGNS = [("3", "ONE", "QUORUM"), ("3+3", "LOCAL_QUORUM", "LOCAL_QUORUM"), ("2+2+1", "QUORUM", "QUORUM")]
"""The peer computes only these rows, and no downtime. With all 60, it could reuse more of its waits."""

COLUMNS = [
    f"{side}_p{100 * p:g}{situation}_ms"
    for situation in ("", "_zone_down")
    for side in ("read", "write")
    for p in PERCENTILES
]


def races() -> list[Race]:
    rng = np.random.default_rng(0)
    reads, writes = (
        (
            rng.lognormal(np.log(median), 0.55, SAMPLE_SIZE)
            + (rng.random(SAMPLE_SIZE) < 0.012) * rng.uniform(20, 120, SAMPLE_SIZE)
        )
        * ms
        for median in (1.4, 0.7)
    )
    round_trips = {(REGIONS[a], REGIONS[b]): TRIPS[a, b] for a, b in itertools.combinations(range(3), 2)}

    def agree(table: Any, simulated: list[list[float]]) -> bool:
        rows = table.set_index(["placement", "reads", "writes"]).loc[PEER_DESIGNS, [*COLUMNS, "stale_share"]]
        return len(table) == 60 and bool(np.allclose(rows, simulated, rtol=0.05, atol=0))

    return [
        Race(
            "60 replication designs from two samples",
            "simulation in numpy (1.5% error)",
            lambda: compare_replicas(reads, writes, round_trips=round_trips).to_frame(),
            lambda: simulated_rows(reads, writes),
            agree,
            60,
            len(PEER_DESIGNS),
        ),
        timing("replication designs for eight regions", eight_regions),
    ]


def eight_regions() -> Any:
    """Compare the default designs for round trips that all differ."""
    pairs = list(itertools.combinations("abcdefgh", 2))
    trips = np.random.default_rng(0).choice(np.arange(10, 250), len(pairs), replace=False) * ms
    return compare_replicas({"p50": "1 ms", "p99": "8 ms"}, round_trips=dict(zip(pairs, trips, strict=True)))


def simulated_rows(reads: Floats, writes: Floats) -> list[list[float]]:
    """Return `COLUMNS` and the stale share of each design. All designs share their draws, and equal waits are kept."""
    rng = np.random.default_rng(1)
    draws = {
        side: rng.choice(sample.astype(np.float32), (6, DRAWS)) for side, sample in (("read", reads), ("write", writes))
    }
    hop = float(np.quantile(reads, 0.05))
    overlap = 0.2 * float(np.median(writes))

    @cache
    def percentiles(side: str, trips: tuple[float, ...], needed: int) -> Floats:
        """The first of the replicas that are up coordinates."""
        own, *others = draws[side][: len(trips)]
        if needed == 1:
            return np.quantile(own + trips[0], PERCENTILES)
        if side == "read":
            waits = [time + max(trip, hop) for time, trip in zip(others, trips[1:needed], strict=False)]
            return np.quantile(np.max([own + trips[0], *waits], axis=0), PERCENTILES)
        acks = np.column_stack([time + trip for time, trip in zip(others, trips[1:], strict=True)])
        return np.quantile(own + np.maximum(np.sort(acks)[:, needed - 2] - overlap, 0), PERCENTILES)

    rows = []
    for placement, *levels in PEER_DESIGNS:
        counts = np.array(placement.split("+"), int)
        places = np.repeat(np.arange(len(counts)), counts)
        row = []
        situations: list[list[list[int]]] = [[[]], [[first] for first in np.cumsum(counts) - counts]]
        for outages in situations:
            for side, level in zip(("read", "write"), levels, strict=True):
                results = []
                for client, down in itertools.product(range(len(counts)), outages):
                    members, needed = quorum(level, places, client)
                    trips = TRIPS[client, places[np.setdiff1d(members, down)]]
                    results.append(percentiles(side, tuple(np.sort(trips).tolist()), needed))
                row += list(np.max(results, axis=0) / ms)
        rows.append([*row, stale_share(draws["write"], places, *levels)])
    return rows


def quorum(level: str, places: Any, client: int) -> tuple[Any, int]:
    """Return the replicas that count for a level, the closest first, and how many must respond."""
    members = np.argsort(TRIPS[client, places], kind="stable")
    if level.startswith("LOCAL"):
        members = members[places[members] == client]
    return members, 1 if level.endswith("ONE") else len(members) // 2 + 1


def stale_share(draws: Any, places: Any, read_level: str, write_level: str) -> float:
    if read_level == write_level == "QUORUM":
        return 0.0
    shares = []
    for writer in np.unique(places):
        ways = (TRIPS[writer, places, None] / 2).astype(np.float32)
        applied = draws[: len(places)] + ways
        members, needed = quorum(write_level, places, writer)
        start = np.sort((applied + ways)[members].T)[:, needed - 1] + STALE_AFTER
        for reader in np.unique(places):
            members, needed = quorum(read_level, places, reader)
            is_stale = [applied[i] > start + float(TRIPS[reader, places[i]]) / 2 for i in members[:needed]]
            shares.append(np.all(is_stale, axis=0).mean())
    return float(np.mean(shares))
