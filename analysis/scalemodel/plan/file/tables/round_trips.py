"""The round trips that a plan takes by default for known cloud regions."""

from collections.abc import Collection, Iterable
from itertools import combinations
from typing import Any

from ....latency.cloud_round_trips import known_round_trips, known_trips_text
from ...wording.note import Note, assumed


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
    seconds = [trip["seconds"] for trip in trips]
    return assumed("round-trip times", key, known_trips_text(seconds)) if seconds else Note("")
