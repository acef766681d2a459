"""Measured round trips between the regions of cloud providers."""

import csv
from collections.abc import Iterable
from functools import cache
from statistics import fmean

from .._io.files import shipped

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


def known_trips_text(seconds: Iterable[float]) -> str:
    """Return the range of some known round trips, and their age.

    Examples
    --------
    >>> known_trips_text([0.0725, 0.068])
    '68 to 72 ms, measured in 2019 or 2020'
    """
    milliseconds = sorted(round(1000 * time) for time in seconds)
    span = " to ".join(map(str, dict.fromkeys((milliseconds[0], milliseconds[-1]))))
    return f"{span} ms, measured in 2019 or 2020"
