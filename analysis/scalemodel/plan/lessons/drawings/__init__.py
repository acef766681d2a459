"""The drawings of the notebooks, by name. They have small fixed numbers, and their code teaches nothing."""

from collections.abc import Callable, Mapping

from ....display import Shown
from .availability import lost_zone
from .failover import election, standby
from .latency import hedged_read, spare_responses
from .placement import ring
from .quorums import overlap
from .replicas import majorities

DRAWINGS: Mapping[str, Callable[[], Shown | None]] = {
    "election": election,
    "standby": standby,
    "ring": ring,
    "hedged read": hedged_read,
    "spare responses": spare_responses,
    "overlap": overlap,
    "majorities": majorities,
    "lost zone": lost_zone,
}
