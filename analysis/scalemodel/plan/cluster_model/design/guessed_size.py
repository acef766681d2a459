"""The size of an object in a plan that states none, and what may be derived from it."""

from dataclasses import dataclass
from typing import Literal

from ....workload import ConstantSize, Workload

DEFAULT_OBJECT_BYTES = 1000.0

SizeRole = Literal["objects", "data", "rate", "load"]


@dataclass(frozen=True, repr=False)
class GuessedSize(ConstantSize):
    """A size that the model needs and the plan does not give.

    Attributes
    ----------
    sets : str
        What follows from the size:

        - "objects": the number of objects in data of a known size;
        - "data": the size of the data that a retention keeps;
        - "rate": the writes per second of an ingest, whose bytes are known;
        - "load": the bytes of a log, or the units that a provider counts.
    """

    sets: SizeRole = "objects"


def size_role(workload: Workload) -> SizeRole | None:
    """Return what follows from a guessed object size; None if the size is stated, or not needed."""
    size = workload.object_size
    return size.sets if isinstance(size, GuessedSize) else None
