"""Measured round trips between the regions of cloud providers."""

import csv
from collections.abc import Collection, Iterable
from functools import cache
from itertools import combinations
from statistics import fmean
from typing import Any

from ...._io.files import shipped
from ...wording.note import Note, assumed

SOURCE = "mean pings between AWS regions in 2020 and Google Cloud regions in 2019: github.com/vitorenesduarte/fantoch"


@cache
def known_round_trips() -> dict[frozenset[str], float]:
    """Return the seconds of a round trip for each known pair of regions, as the mean of both directions.

    Examples
    --------
    >>> round(known_round_trips()[frozenset({"us-east-1", "us-west-2"})], 4)
    0.0725
    """
    pings: dict[frozenset[str], list[float]] = {}
    with shipped("data/cloud_round_trips.csv").open(encoding="utf-8", newline="") as file:
        for row in csv.DictReader(file):
            if row["src"] != row["dst"]:
                pings.setdefault(frozenset((row["src"], row["dst"])), []).append(float(row["rtt_ms"]) / 1000)
    return {pair: round(fmean(seconds), 4) for pair, seconds in pings.items()}


def default_round_trips(regions: Iterable[str], stated_pairs: Collection[frozenset[str]] = ()) -> list[dict[str, Any]]:
    """Return the known round trips between some regions, except the given ones, as `round_trips` lists them."""
    pairs = [pair for pair in combinations(regions, 2) if frozenset(pair) not in stated_pairs]
    return [
        {"between": list(pair), "seconds": known_round_trips()[frozenset(pair)]}
        for pair in pairs
        if frozenset(pair) in known_round_trips()
    ]


def assumed_round_trips(trips: Iterable[dict[str, Any]], key: str) -> Note:
    """Say that some round trips are defaults, and which key replaces them. The text is empty if there are none."""
    milliseconds = sorted({round(1000 * trip["seconds"]) for trip in trips})
    if not milliseconds:
        return Note("")
    span = " to ".join(map(str, dict.fromkeys((milliseconds[0], milliseconds[-1]))))
    return assumed("round-trip times", key, f"{span} ms, measured in 2019 or 2020")
