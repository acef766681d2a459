"""Round trips from a square matrix."""

from collections.abc import Sequence

from numpy.typing import ArrayLike

from scalemodel.topology import RoundTrips


def trips_of(places: Sequence[str], seconds: ArrayLike) -> RoundTrips:
    """Return the round trips from the place of each row to that of each column."""
    rows = zip(places, seconds, strict=True)
    return RoundTrips({(a, b): trip for a, row in rows for b, trip in zip(places, row, strict=True)})
