"""The drawings of the notebooks, by name. They have small fixed numbers, and their code teaches nothing."""

from collections.abc import Callable, Mapping

from ....display import Shown
from .placement import ring
from .replicas import majorities

DRAWINGS: Mapping[str, Callable[[], Shown | None]] = {
    "ring": ring,
    "majorities": majorities,
}
